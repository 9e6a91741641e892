package io.openwit.storage.sql;

import static io.openwit.storage.sql.QueryFailedException.Reason.INVALID;
import static io.openwit.storage.sql.SqlTree.folded;

import io.openwit.storage.files.OneLineText;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Reads the numbers, times, zones and ids that a query contains as texts.
///
/// Design note: the engine cannot read the zones. Its casts to a time without a zone ignore whatever follows the time.
/// Its casts to a time with a zone reject `CEST` and a blank before an offset, drop the minutes of `UTC+5:30`, and take
/// `BST` for Bangladesh.
final class SqlLiteralParser {
    private static final Pattern WITH_ZONE = Pattern.compile(
            "(?<year>\\d{4})[-/\\\\ ](?<month>\\d\\d?)[-/\\\\ ](?<day>\\d\\d?)(?:[Tt]|\\s++)"
                    + "(?<hour>[01]?\\d|2[0-4]):(?<minute>[0-5]?\\d)"
                    + "(?::(?<second>[0-5]?\\d)(?:\\.(?<fraction>\\d*+))?)?"
                    + "\\s*+(?<zone>[-+A-Za-z].*+)");

    /// A time of day with a zone other than UTC, with or without a date before it.
    private static final Pattern TIME_OUTSIDE_UTC = Pattern.compile(
            "(?i)[-/\\\\\\d\\sT]*+:[\\d:.]++\\s*+(?!(?:Z|UTC|GMT)?(?:[-+][0:]++)?$)[-+A-Z].*+");

    /// A name after the offset, as in `+0200 CEST` or `+02:00[Europe/Berlin]`, adds nothing.
    private static final Pattern OFFSET = Pattern.compile(
            "(?i)(?:UTC|GMT)?([-+])(\\d\\d?)(?::?(\\d\\d)(?::?(\\d\\d))?)?(?: [A-Z]++|\\[[\\w/+-]++])?");

    private static final Pattern NUMBER = Pattern.compile("[-+]?(?:\\d++\\.?\\d*+|\\.\\d++)(?:[eE][-+]?\\d++)?");
    private static final int TRACE_ID_DIGITS = 32;
    private static final Pattern ID = Pattern.compile("(?:0[xX])?(\\p{XDigit}++)");
    private static final Pattern UUID = Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    /// Abbreviations that have only one common meaning, with their offsets in hours.
    private static final Map<String, Integer> ABBREVIATIONS = Map.ofEntries(
            Map.entry("z", 0),
            Map.entry("west", 1),
            Map.entry("cest", 2),
            Map.entry("eest", 3),
            Map.entry("msk", 3),
            Map.entry("jst", 9),
            Map.entry("kst", 9),
            Map.entry("aest", 10),
            Map.entry("aedt", 11),
            Map.entry("edt", -4),
            Map.entry("est", -5),
            Map.entry("cdt", -5),
            Map.entry("mdt", -6),
            Map.entry("mst", -7),
            Map.entry("pdt", -7),
            Map.entry("pst", -8),
            Map.entry("hst", -10));

    /// The names of the time zone database, by their lower case.
    private static final Map<String, String> REGIONS = new HashMap<>();

    static {
        ZoneId.getAvailableZoneIds().forEach(name -> REGIONS.put(folded(name), name));
    }

    private SqlLiteralParser() {}

    static boolean isNumber(String text) {
        return NUMBER.matcher(text.strip()).matches();
    }

    /// The point in time that a text such as `2026-07-01 12:00 +02:00` names; empty if it is no time with a zone.
    ///
    /// @throws QueryFailedException the day does not exist, or the zone is unknown
    static Optional<Instant> instant(String text) throws QueryFailedException {
        Matcher time = WITH_ZONE.matcher(text.strip());
        if (!time.matches()) {
            return Optional.empty();
        }
        ZoneId zone = zone(time.group("zone"));
        String fraction = time.group("fraction") == null ? "" : time.group("fraction");
        try {
            LocalDateTime local = LocalDate.of(number(time, "year"), number(time, "month"), number(time, "day"))
                    .atStartOfDay()
                    .plusHours(number(time, "hour"))
                    .withMinute(number(time, "minute"))
                    .withSecond(number(time, "second"))
                    .withNano(Integer.parseInt((fraction + "000000000").substring(0, 9)));
            // The engine's `at time zone` also takes the second of two hours with the same local time.
            return Optional.of(local.atZone(zone).withLaterOffsetAtOverlap().toInstant());
        } catch (DateTimeException e) {
            throw new QueryFailedException(INVALID, quoted(text) + " is not a time: " + e.getMessage(), e);
        }
    }

    /// Whether a text is a time such as `12:30+02:00`, whose zone matters.
    static boolean hasZoneOtherThanUtc(String text) {
        return TIME_OUTSIDE_UTC.matcher(text.strip()).matches();
    }

    private static int number(Matcher time, String group) {
        return time.group(group) == null ? 0 : Integer.parseInt(time.group(group));
    }

    /// The time that clocks in the zone show, as the engine reads it.
    static String localText(Instant time, ZoneId zone) {
        return DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(time.atZone(zone));
    }

    /// @throws QueryFailedException the text is neither an offset nor the name of a zone
    static ZoneId zone(String text) throws QueryFailedException {
        Optional<ZoneOffset> offset = offset(text);
        if (offset.isPresent()) {
            return offset.get();
        }
        String region = REGIONS.get(folded(text));
        if (region == null) {
            throw new QueryFailedException(INVALID, "the time zone " + quoted(text)
                    + " is unknown or ambiguous; write an offset such as +02:00, or a name such as Europe/Berlin");
        }
        return ZoneId.of(region);
    }

    /// The offset that the text names; empty if it is none, like the name of a region.
    ///
    /// @throws QueryFailedException the offset is out of range
    static Optional<ZoneOffset> offset(String text) throws QueryFailedException {
        Matcher offset = OFFSET.matcher(text);
        if (!offset.matches()) {
            return Optional.ofNullable(ABBREVIATIONS.get(folded(text))).map(ZoneOffset::ofHours);
        }
        int[] parts = new int[3];
        for (int i = 0; i < parts.length; i++) {
            parts[i] = offset.group(i + 2) == null ? 0 : Integer.parseInt(offset.group(1) + offset.group(i + 2));
        }
        try {
            return Optional.of(ZoneOffset.ofHoursMinutesSeconds(parts[0], parts[1], parts[2]));
        } catch (DateTimeException e) {
            throw new QueryFailedException(INVALID, quoted(text) + " is not an offset: " + e.getMessage(), e);
        }
    }

    /// The text that the engine converts to the bytes of an id. The macro `openwit_id` reads the same forms from rows.
    ///
    /// @param text hex digits, whose leading zeros may be missing, or a UUID
    /// @param digits length of a complete id, or [SqlExpressionType.AnyId#ANY_LENGTH]
    /// @throws QueryFailedException the text cannot be an id
    static String idBytes(String text, int digits) throws QueryFailedException {
        String bare = text.strip();
        Matcher id = ID.matcher(UUID.matcher(bare).matches() ? bare.replace("-", "") : bare);
        boolean isAnyLength = digits == SqlExpressionType.AnyId.ANY_LENGTH;
        if (!id.matches() || (id.group(1).length() > TRACE_ID_DIGITS && !isAnyLength)) {
            throw new QueryFailedException(
                    INVALID, quoted(text) + " is not an id: an id has 1 to " + TRACE_ID_DIGITS + " hex digits");
        }
        int length = id.group(1).length();
        // A trace id may be compared with a span id, as in a search of both columns. It then equals none.
        int zeros = isAnyLength ? length % 2 : (length > digits ? TRACE_ID_DIGITS : digits) - length;
        return ("0".repeat(zeros) + id.group(1)).replaceAll("..", "\\\\x$0");
    }

    static String quoted(String text) {
        return "'" + OneLineText.of(text) + "'";
    }
}
