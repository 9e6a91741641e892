package io.openwit.derive;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.summingLong;

import io.openwit.model.CountText;
import io.openwit.model.Deadline;
import io.openwit.telemetry.Alarms;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Decides whether the alarm `derive-overflow` stands, and writes its detail. Not thread-safe.
///
/// The alarm stands while the table has no room for the key that last lacked it, also if no further row arrives.
final class DeriveOverflowAlarm {
    /// The alarm stands for so long after a row whose values are too long for any series.
    private static final long TOO_LONG_NANOS = Duration.ofMinutes(10).toNanos();

    private static final int MAX_NAMED_SERVICES = 5;

    /// The length of the key that last lacked room; 0 if there has been room since.
    private int lackingBytes;

    private final Deadline tooLongEnd = new Deadline(0);
    private boolean isFirstCheck = true;

    /// These three describe the rows since the last [#detail].
    private boolean hasLackedRoom;

    private boolean hasTooLongRows;
    private long uncountedRows;

    void lackedRoom(int keyBytes) {
        lackingBytes = keyBytes;
        hasLackedRoom = true;
    }

    void overflowed(boolean isTooLong, boolean isUncounted) {
        hasTooLongRows |= isTooLong;
        uncountedRows += isUncounted ? 1 : 0;
    }

    /// @return empty if the alarm does not stand
    Optional<String> detail(SeriesTable table, long nowNanos) {
        if (isFirstCheck && !hasLackedRoom && table.members().anyMatch(member -> member.key().isOverflow())) {
            // Rows have overflowed before this start. Their keys were probably like those that have got a series.
            lackingBytes = table.members().mapToInt(member -> member.key().length()).max().orElseThrow();
        }
        lackingBytes = hasLackedRoom || !table.hasRoomFor(lackingBytes) ? lackingBytes : 0;
        if (hasTooLongRows || isFirstCheck) {
            tooLongEnd.set(nowNanos, hasTooLongRows ? TOO_LONG_NANOS : 0);
        }
        boolean stands = (lackingBytes > 0 || !tooLongEnd.isDue(nowNanos)) && table.size() > 0;
        Optional<String> detail = stands ? Optional.of(describe(table)) : Optional.empty();
        isFirstCheck = false;
        hasLackedRoom = false;
        hasTooLongRows = false;
        uncountedRows = 0;
        return detail;
    }

    private String describe(SeriesTable table) {
        Map<String, Long> rows = table.members().filter(member -> member.key().isOverflow())
                .collect(groupingBy(DeriveOverflowAlarm::ownerOf,
                        summingLong(member -> member.series().published.total() + member.series().fresh.total())));
        String largest = rows.entrySet().stream().sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                .limit(MAX_NAMED_SERVICES).map(each -> each.getKey() + " " + each.getValue()).collect(joining(", "));
        String cause = lackingBytes > 0 && !table.hasRoomFor(0)
                ? "the node has derive.max_series (" + table.maxSeries() + ") series"
                : "the values of their attributes are too long";
        return CountText.count(rows.values().stream().mapToLong(Long::longValue).sum(), "row counts", "rows count")
                + " only as overflow, because "
                + cause + widestAttribute(table)
                + (uncountedRows == 0 ? "" : "; " + uncountedRows + " are not counted, because too many tenants send")
                + " (services: " + rows.size() + Alarms.rowsByTenant(largest) + ")";
    }

    /// A client chooses the name of a service, which must not end the line or the part that names tenants.
    private static String ownerOf(SeriesTable.Member member) {
        return member.group().tenant() + member.key().values().getFirst()
                .map(service -> "/" + service.replaceAll("[()\\p{C}\\p{Zl}\\p{Zp}]", "?")).orElse("");
    }

    /// Names the attribute with the most values in the largest group.
    private static String widestAttribute(SeriesTable table) {
        SeriesTable.Group largest =
                Collections.max(table.groups(), Comparator.comparingInt(group -> table.of(group).size()));
        List<String> keys = Stream.concat(Stream.of(DerivedMetric.SERVICE), largest.metric().keys().stream()).toList();
        List<Set<Optional<String>>> values = keys.stream().<Set<Optional<String>>>map(_ -> new HashSet<>()).toList();
        table.of(largest).keySet().stream().filter(key -> !key.isOverflow()).map(SeriesKey::values)
                .forEach(own -> IntStream.range(0, own.size()).forEach(place -> values.get(place).add(own.get(place))));
        int widest = values.indexOf(Collections.max(values, Comparator.comparingInt(Set::size)));
        return values.get(widest).size() < 2
                ? ""
                : "; " + keys.get(widest) + " of " + largest.metric().name() + " has the most values: "
                        + values.get(widest).size();
    }
}
