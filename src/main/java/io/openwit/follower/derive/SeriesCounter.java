package io.openwit.follower.derive;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Doubles;
import io.openwit.base.model.Signal;
import io.openwit.wire.columnar.read.DecodedBatchRows;
import io.openwit.wire.columnar.read.DecodedColumn;
import io.openwit.wire.columnar.read.MapKeyFinder;
import io.openwit.wire.condition.Condition;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.IntToDoubleFunction;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/// Counts the rows of a batch in their series. Not thread-safe.
final class SeriesCounter {
    private static final List<byte[]> KINDS =
            names("SPAN_KIND_", "UNSPECIFIED", "INTERNAL", "SERVER", "CLIENT", "PRODUCER", "CONSUMER");
    private static final List<byte[]> STATUS_CODES = names("STATUS_CODE_", "UNSET", "OK", "ERROR");
    private static final byte[] OWN_SCOPE = DerivedMetric.SCOPE.getBytes(UTF_8);
    private static final double NANOS_PER_MILLI = 1e6;

    private final SeriesTable table;
    private final LongSupplier startNanos;
    private final SeriesKey key = new SeriesKey();

    /// Adds one value of a row to [#key].
    private interface KeyPart {
        void add(int row);
    }

    /// @param startNanos gives the start time of a new series
    SeriesCounter(SeriesTable table, LongSupplier startNanos) {
        this.table = table;
        this.startNanos = startNanos;
    }

    private static List<byte[]> names(String prefix, String... names) {
        return Stream.of(names).map(name -> (prefix + name).getBytes(UTF_8)).toList();
    }

    /// The columns that [#count] reads.
    static Stream<String> columnsOf(DerivedMetric metric) {
        return Stream.of(List.of("service_name", "scope_name"),
                metric.isOfSpans() ? List.of("name", "kind", "status_code", "start_time", "end_time")
                        : List.<String>of(),
                metric.by().isEmpty() ? List.<String>of() : List.of("attributes", "resource"),
                metric.where().map(Condition::columns).orElse(Set.of())).flatMap(Collection::stream);
    }

    /// @param wanted the rows that are no duplicates
    /// @return whether any row has met the metric's condition
    boolean count(SeriesTable.Group group, DecodedBatchRows rows, BitSet wanted, long nowNanos) {
        IntPredicate counts = condition(group.metric(), rows);
        KeyPart[] parts = keyParts(group.metric(), rows);
        IntToDoubleFunction millis = group.metric().isOfSpans() ? durations(rows) : _ -> 0;
        double[] bounds = Doubles.toArray(group.metric().boundsMillis().orElse(List.of()));
        Map<SeriesKey, Series> known = table.of(group);
        boolean hasCounted = false;
        for (int row = wanted.nextSetBit(0); row >= 0; row = wanted.nextSetBit(row + 1)) {
            if (!counts.test(row)) {
                continue;
            }
            hasCounted = true;
            key.clear();
            for (KeyPart part : parts) {
                part.add(row);
            }
            Series series = key.length() > SeriesKey.MAX_BYTES ? null : known.get(key);
            if (series == null) {
                series = table.admit(group, key, startNanos);
                known = known.isEmpty() ? table.of(group) : known;
            }
            if (series != null) {
                add(series, millis.applyAsDouble(row), bounds);
                series.lastRowNanos = nowNanos;
            }
        }
        return hasCounted;
    }

    /// A bucket includes its upper bound.
    private static void add(Series series, double millis, double[] bounds) {
        int bucket = 0;
        for (double bound : bounds) {
            bucket += bound < millis ? 1 : 0;
        }
        series.counts[bucket]++;
        series.sumMillis += millis;
    }

    private static IntPredicate condition(DerivedMetric metric, DecodedBatchRows rows) {
        IntPredicate where = metric.where().map(own -> own.on(rows)).orElse(_ -> true);
        DecodedColumn scopes = rows.column("scope_name");
        return metric.signal() == Signal.METRICS
                ? where.and(row -> scopes.isNull(row) || !scopes.isText(row, OWN_SCOPE))
                : where;
    }

    /// A span that lacks a time, or ends before its start, has taken no time.
    private static IntToDoubleFunction durations(DecodedBatchRows rows) {
        DecodedColumn starts = rows.column("start_time");
        DecodedColumn ends = rows.column("end_time");
        return row -> starts.isNull(row) || ends.isNull(row)
                ? 0
                : Math.max(0, ends.number(row) - starts.number(row)) / NANOS_PER_MILLI;
    }

    private KeyPart[] keyParts(DerivedMetric metric, DecodedBatchRows rows) {
        List<KeyPart> parts = new ArrayList<>(List.of(text(rows.column("service_name"))));
        if (metric.isOfSpans()) {
            parts.add(text(rows.column("name")));
            parts.add(named(rows.column("kind"), KINDS));
            parts.add(named(rows.column("status_code"), STATUS_CODES));
        }
        metric.by().forEach(name -> parts.add(attribute(rows, name)));
        return parts.toArray(KeyPart[]::new);
    }

    private KeyPart text(DecodedColumn column) {
        return row -> key.add(column, row);
    }

    /// A missing or unknown number counts as 0.
    private KeyPart named(DecodedColumn numbers, List<byte[]> names) {
        return row -> {
            long number = numbers.isNull(row) ? 0 : numbers.number(row);
            key.add(names.get(number < 0 || number >= names.size() ? 0 : (int) number));
        };
    }

    private KeyPart attribute(DecodedBatchRows rows, String name) {
        MapKeyFinder ofRow = new MapKeyFinder(rows.column("attributes"), name);
        MapKeyFinder ofResource = new MapKeyFinder(rows.column("resource"), name);
        return row -> {
            int at = ofRow.find(row);
            if (at == MapKeyFinder.ABSENT) {
                key.add(ofResource.values(), ofResource.find(row));
            } else {
                key.add(ofRow.values(), at);
            }
        };
    }
}
