package io.openwit.handoff.sent;

import io.openwit.objects.ObjectUrl;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The name of a file of the sent record, such as `1405-5f3a9c0e12d4b678.sent`. It has notes on the batches that
/// arrived in the five minutes from 14:05 UTC, and belongs to one writer.
///
/// Design note: each writer has its own files, so that a restore can write while the node runs. A file covers five
/// minutes, so that a reader holds only some minutes in memory.
///
/// @param slot the number of those five minutes since 1970
public record SentFileName(long slot, long writer) {
    static final long SLOT_NANOS = Duration.ofMinutes(5).toNanos();

    private static final Pattern FORM = Pattern.compile("([01]\\d|2[0-3])([0-5]\\d)-([0-9a-f]{16})\\.sent");
    private static final Pattern DAY = Pattern.compile("day=([\\d-]{10})/[^/]+$");

    public static long slotOf(long arrivalNanos) {
        return Math.floorDiv(arrivalNanos, SLOT_NANOS);
    }

    static LocalDate dayOf(long slot) {
        return startOf(slot).toLocalDate();
    }

    private static LocalDateTime startOf(long slot) {
        return LocalDateTime.ofInstant(Instant.ofEpochSecond(0, slot * SLOT_NANOS), ZoneOffset.UTC);
    }

    /// Empty for any other name.
    public static Optional<SentFileName> parse(LocalDate day, String name) {
        Matcher parts = FORM.matcher(name);
        if (!parts.matches()) {
            return Optional.empty();
        }
        long seconds = day.atTime(Integer.parseInt(parts.group(1)), Integer.parseInt(parts.group(2)))
                .toEpochSecond(ZoneOffset.UTC);
        return Optional.of(new SentFileName(
                slotOf(TimeUnit.SECONDS.toNanos(seconds)), HexFormat.fromHexDigitsToLong(parts.group(3))));
    }

    /// The reverse of [#in]; empty for any other object.
    public static Optional<SentFileName> of(ObjectUrl object, ObjectUrl folder) {
        Matcher day = DAY.matcher(object.key());
        try {
            return day.find()
                    ? parse(LocalDate.parse(day.group(1)), object.name()).filter(name -> name.in(folder).equals(object))
                    : Optional.empty();
        } catch (DateTimeException _) {
            return Optional.empty();
        }
    }

    public LocalDate day() {
        return dayOf(slot);
    }

    /// @param folder `URL/NODE`
    public ObjectUrl in(ObjectUrl folder) {
        return folder.resolve("day=" + day()).resolve(toString());
    }

    @Override
    public String toString() {
        return String.format(Locale.ROOT, "%1$tH%1$tM-%2$016x.sent", startOf(slot), writer);
    }
}
