package io.openwit.archive.bucket;

import io.openwit.objects.ObjectUrl;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The name of an object of the archive:
///
/// ```
/// URL/n1/day=2026-11-24/101530-5f3a9c0e12d4b678-17.pack    a pack: first arrival, series, number
/// URL/n1/day=2026-11-24/5f3a9c0e12d4b678.series            the summary of that series
/// ```
///
/// @param folder `URL/NODE`
/// @param number of a pack within its series, from 1; 0 for the summary
record ArchiveObjectName(ObjectUrl folder, LocalDate day, String series, int number) {
    private static final Pattern FORM = Pattern.compile("(.+)/day=(\\d{4}-\\d\\d-\\d\\d)/"
            + "(?:\\d{6}-([0-9a-f]{16})-([1-9]\\d{0,8})\\.pack|([0-9a-f]{16})\\.series)");
    private static final Pattern IN_A_DAY = Pattern.compile("(.+)/day=[^/]+/[^/]+");
    static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("HHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);

    /// Empty for any other object.
    static Optional<ArchiveObjectName> parse(ObjectUrl url) {
        Matcher name = FORM.matcher(url.key());
        if (!name.matches()) {
            return Optional.empty();
        }
        try {
            ObjectUrl folder = new ObjectUrl(url.bucket(), name.group(1));
            LocalDate day = LocalDate.parse(name.group(2));
            return Optional.of(name.group(5) != null
                    ? new ArchiveObjectName(folder, day, name.group(5), 0)
                    : new ArchiveObjectName(folder, day, name.group(3), Integer.parseInt(name.group(4))));
        } catch (DateTimeException _) {
            return Optional.empty();
        }
    }

    /// `URL/NODE` for an object of any name in the directory of a day; empty for any other object.
    static Optional<ObjectUrl> folderOf(ObjectUrl url) {
        Matcher name = IN_A_DAY.matcher(url.key());
        return name.matches() ? Optional.of(new ObjectUrl(url.bucket(), name.group(1))) : Optional.empty();
    }

    /// @return empty if the digits are not a day and a time
    static Optional<Instant> timeOf(String day, String time) {
        try {
            return Optional.of(LocalDate.parse(day).atTime(LocalTime.parse(time, TIME)).toInstant(ZoneOffset.UTC));
        } catch (DateTimeException _) {
            return Optional.empty();
        }
    }

    /// The second in which the first batch of a pack arrived; empty for any other object.
    static Optional<Instant> beginningOf(ObjectUrl pack) {
        return parse(pack).filter(ArchiveObjectName::isPack)
                .flatMap(name -> timeOf(name.day.toString(), pack.name().split("-", 2)[0]));
    }

    static ObjectUrl dayOf(ObjectUrl folder, LocalDate day) {
        return folder.resolve("day=" + day);
    }

    boolean isPack() {
        return number > 0;
    }

    ArchiveObjectName withNumber(int other) {
        return new ArchiveObjectName(folder, day, series, other);
    }

    ObjectUrl summary() {
        return dayOf(folder, day).resolve(series + ".series");
    }

    ObjectUrl pack(long firstArrivalNanos) {
        return pack(TIME.format(Instant.ofEpochSecond(0, firstArrivalNanos)));
    }

    ObjectUrl pack(String time) {
        return dayOf(folder, day).resolve(time + "-" + series + "-" + number + ".pack");
    }
}
