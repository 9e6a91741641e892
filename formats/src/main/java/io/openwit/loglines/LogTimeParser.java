package io.openwit.loglines;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import com.google.common.primitives.Longs;
import io.openwit.columnar.bytes.Slice;
import io.openwit.encoding.ByteSink;
import io.openwit.encoding.JsonTokenizer;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.transcode.LabelFieldWriter;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.Month;
import java.time.Year;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Reads a time in the forms in which loggers write it. Not thread-safe.
///
/// | form | example |
/// |---|---|
/// | date and time | `2026-01-31T14:05:06.123Z`, `2026/01/31 14:05:06,123 +0100` |
/// | day first, and 12 hours | `31.01.2026 14:05:06 UTC+1`, `Jan 31, 2026 2:05:06 PM` |
/// | date with the name of the month | `31/Jan/2026:14:05:06 +0000`, `Sat Jan 31 14:05:06 CET 2026` |
/// | number since 1970, also as a string | `1769868306.123` (s), `1769868306123` (ms), and µs and ns |
/// | .NET's JSON, as PowerShell 5 writes it | `/Date(1769868306123)/` |
/// | object | `{"seconds":1769868306,"nanos":5}`, `{"$date":"2026-01-31T14:05:06Z"}` |
///
/// A time without a zone is in UTC, or in [#zone]. A time whose zone [TimeZoneNameResolver] does not find is no time.
///
/// A number that lies before the year 2000 is no time. The form `1/31/2026 14:05:06` counts only in lines of Azure.
final class LogTimeParser {
    /// The value is no time.
    static final long NONE = 0;

    /// Longer texts are no times.
    private static final int MAX_TEXT_BYTES = 100;

    /// Deepest nesting of objects: `{"$date":{"$numberLong":"1769868306123"}}`.
    private static final int MAX_DEPTH = 2;

    /// Since release 20, Java writes a narrow space before `PM`.
    private static final String CLOCK = "(?<hour>\\d\\d|\\d(?=:)):?(?<minute>\\d\\d)"
            + "(?::?(?<second>\\d\\d)(?:[.,:](?<fraction>\\d+))?)?(?:[ \u202f]?(?<half>[AaPp])(?:\\. ?)?[Mm]\\b\\.?)?";

    /// An offset or the name of a zone. Java appends the region in brackets, and Go appends the name and its own clock.
    private static final String ZONE = " {0,2}(?:\\(?(?:GMT|UTC) ?(?=[+-]))?"
            + "(?<zone>[+-]\\d\\d?(?::?\\d\\d){0,2}|[A-Za-z][\\w/+-]*|[A-Z][\\w. ]+ Time)?"
            + "(?:\\[.*]| (?:[A-Z]{3,5}|[+-]\\d+)(?: m=.*)?| \\(.*\\))?";

    private static final Pattern YEAR_FIRST = Pattern.compile("(?<year>\\d{4})(?<dash>[-/.]?)"
            + "(?<month>\\d\\d|\\d(?=[-/.]))\\k<dash>(?<day>\\d\\d|(?<=[-/.])\\d)(?:[Tt]|  ?)" + CLOCK + ZONE);

    /// A month in digits comes second only between dots. Between slashes or dashes it may also come first.
    private static final Pattern DAY_FIRST = Pattern.compile("(?:[A-Za-z]{3}, )?(?<day>\\d\\d?)[ /.-]"
            + "(?<month>[A-Za-z]{3}|(?<=\\.)\\d\\d?)[ /.-](?<year>\\d{4})(?::|  ?)" + CLOCK + ZONE);

    /// The forms of C, Java and JavaScript, with the year at the end or before the clock.
    private static final Pattern MONTH_FIRST = Pattern.compile(
            "^(?:[A-Za-z]{3} )?([A-Za-z]{3}) +(\\d\\d?),? +(?:(\\d{4}),? (\\d\\d?:.*)|(\\d\\d?:.*) (\\d{4}))");

    private static final Pattern AMERICAN = Pattern.compile("^(\\d\\d?/\\d\\d?)/(\\d{4})");

    /// Milliseconds since 1970 in UTC. The offset only tells the writer's zone.
    private static final Pattern DOT_NET = Pattern.compile("/Date\\((\\d+)(?:[+-]\\d{4})?\\)/");

    /// All moments of these years are positive numbers of nanoseconds.
    private static final int FIRST_YEAR = 1971;

    private static final int LAST_YEAR = 2261;

    /// The usual form up to the second; `0` is any digit.
    private static final String USUAL_SECONDS = "0000-00-00T00:00:00";

    private static final String MONTHS = "janfebmaraprmayjunjulaugsepoctnovdec";

    private static final BigDecimal YEAR_2000 = BigDecimal.valueOf(946_684_800_000_000_000L);
    private static final BigDecimal END = BigDecimal.valueOf(Long.MAX_VALUE);

    private static final long SECOND = 1_000_000_000;

    private final JsonTokenizer json;
    private final JsonToAnyValue values;

    /// A time fills its column even if a pattern of `redact` matches it.
    private final LinePlaceholders placeholders;

    private LastMinuteCache minute = new LastMinuteCache();
    private ZoneId local = ZoneOffset.UTC;

    /// A date and a time as they are written.
    ///
    /// @param zone empty if the text names none
    record Written(LocalDateTime time, String zone) {
        /// @return nanoseconds since 1970, or [#NONE]
        long nanosIn(ZoneId id) {
            long whole = time.atZone(id).toEpochSecond();
            return whole <= 0 || whole >= Long.MAX_VALUE / SECOND ? NONE : whole * SECOND + time.getNano();
        }
    }

    /// @param json the text to read; its owner opens and closes it
    LogTimeParser(JsonTokenizer json, JsonToAnyValue values) {
        this(json, values, new LinePlaceholders());
    }

    LogTimeParser(JsonTokenizer json, JsonToAnyValue values, LinePlaceholders placeholders) {
        this.placeholders = placeholders;
        this.json = json;
        this.values = values;
    }

    ZoneId zone() {
        return local;
    }

    /// Sets the zone of the times that name none.
    void zone(ZoneId next) {
        if (!next.equals(local)) {
            local = next;
            minute = new LastMinuteCache();
        }
    }

    /// Reads a value that is valid JSON. The position in the text is undefined afterwards.
    ///
    /// @param scratch holds strings temporarily
    /// @return nanoseconds since 1970, or [#NONE]
    /// @throws MalformedRequestException the value is no time either
    long read(ByteSink scratch) throws MalformedRequestException {
        return read(scratch, 0);
    }

    private long read(ByteSink scratch, int depth) throws MalformedRequestException {
        int next = json.next();
        if (next == '"') {
            return ofText(string(scratch), local);
        }
        if (next == '{' && depth < MAX_DEPTH) {
            return ofObject(scratch, depth);
        }
        long whole = json.plainInteger();
        if (whole >= 0) {
            return ofWhole(whole);
        }
        return next >= '0' && next <= '9' ? ofNumber(json.numberText()) : NONE;
    }

    /// Like [#ofText]. Most times differ from the one before only in their seconds, and then only those are read.
    ///
    /// @param text a [Slice] of `from`, with the slack of a [ByteSink]
    long ofString(byte[] from, long text) {
        if (placeholders.isPlaceholder(from, text)) {
            return ofText(asSent(LabelFieldWriter.string(from, text)), local);
        }
        long inMinute = minute.find(from, text);
        if (inMinute != NONE || Slice.length(text) > MAX_TEXT_BYTES) {
            return inMinute;
        }
        long nanos = ofText(LabelFieldWriter.string(from, text), local);
        minute.remember(nanos);
        return nanos;
    }

    /// Reads a string such as `1/31/2026 14:05:06`. Only its writer shows that the month comes first.
    long readAmerican(ByteSink scratch) throws MalformedRequestException {
        return ofText(AMERICAN.matcher(string(scratch)).replaceFirst("$2/$1"));
    }

    /// Whether a text is read as UTC because neither it nor [#zone] names another zone.
    boolean assumesUtc(byte[] from, long text) {
        return local.equals(ZoneOffset.UTC)
                && findDate(bare(asSent(LabelFieldWriter.string(from, text)))) instanceof Written date
                && date.zone.isEmpty();
    }

    private String string(ByteSink scratch) throws MalformedRequestException {
        int from = scratch.length();
        json.string(scratch);
        int length = scratch.length() - from;
        String text = length > MAX_TEXT_BYTES ? "" : new String(scratch.array(), from, length, UTF_8);
        scratch.truncate(from);
        return asSent(text);
    }

    private String asSent(String written) {
        String text = placeholders.asSent(written);
        return text.length() > MAX_TEXT_BYTES ? "" : text;
    }

    /// Reads a time that consists of parts: protobuf's Timestamp, log4j's Instant, MongoDB's dates, PHP's DateTime, and
    /// the time of Loguru. Other members are skipped.
    private long ofObject(ByteSink scratch, int depth) throws MalformedRequestException {
        long time = NONE;
        long nanos = 0;
        String date = "";
        String zone = "";
        json.expect('{');
        do {
            String name = string(scratch);
            json.expect(':');
            switch (name) {
                case "seconds", "epochSecond", "timestamp", "$date", "$numberLong" -> time = read(scratch, depth + 1);
                case "nanos", "nanoOfSecond" -> nanos = json.next() == '"'
                        ? requireNonNullElse(Longs.tryParse(string(scratch)), 0L)
                        : json.integer(false, scratch);
                case "date" -> date = string(scratch);
                case "timezone" -> zone = string(scratch);
                default -> values.skip(scratch);
            }
        } while (json.take(','));
        if (time == NONE) {
            return ofText(date + ' ' + zone, local);
        }
        return nanos >= 0 && nanos < SECOND ? time + nanos : time;
    }

    /// Converts a text, which is a date and a time, or a number.
    static long ofText(String written) {
        return ofText(written, ZoneOffset.UTC);
    }

    private static long ofText(String written, ZoneId local) {
        String text = bare(written);
        long usual = ofUsual(text);
        if (usual != NONE || text.isEmpty()) {
            return usual;
        }
        Written date = findDate(text);
        if (date == null) {
            return ofNumber(text.startsWith("/") ? DOT_NET.matcher(text).replaceFirst("$1") : text);
        }
        ZoneId zone = TimeZoneNameResolver.find(date.zone, date.time, local);
        return zone == null ? NONE : date.nanosIn(zone);
    }

    /// Removes white space, and the brackets that Apache writes.
    static String bare(String written) {
        String text = written.strip();
        return text.startsWith("[") && text.endsWith("]") ? text.substring(1, text.length() - 1) : text;
    }

    /// @return null if the text is not a date with a time, or there is no such day
    static @Nullable Written findDate(String text) {
        int blank = text.lastIndexOf(' ');
        String zone = TimeZoneNameResolver.isAbbreviation(text.substring(blank + 1)) ? text.substring(blank + 1) : "";
        long utc = ofUsual((zone.isEmpty() || blank < 0 ? text : text.substring(0, blank)) + 'Z');
        if (utc != NONE) {
            return new Written(LocalDateTime.ofEpochSecond(utc / SECOND, (int) (utc % SECOND), ZoneOffset.UTC), zone);
        }
        Matcher matcher = YEAR_FIRST.matcher(text);
        if (!matcher.matches()) {
            matcher = DAY_FIRST.matcher(MONTH_FIRST.matcher(text).replaceFirst("$2 $1 $3$6 $4$5"));
            if (!matcher.matches()) {
                return null;
            }
        }
        try {
            return new Written(localTime(matcher), Objects.toString(matcher.group("zone"), ""));
        } catch (DateTimeException _) {
            return null;
        }
    }

    /// Reads the form that most loggers write, such as `2026-01-31T14:05:06.123Z`, also with a space and a comma. A
    /// pattern would take a third of the time for a whole line.
    ///
    /// @return [#NONE] if the text has another form
    static long ofUsual(String text) {
        int end = text.length() - 1;
        int fraction = USUAL_SECONDS.length() + 1;
        if (end < fraction - 1 || end > fraction + 9 || end == fraction || text.charAt(end) != 'Z') {
            return NONE;
        }
        for (int i = 0; i < end; i++) {
            char expected = i < USUAL_SECONDS.length() ? USUAL_SECONDS.charAt(i) : i == fraction - 1 ? '.' : '0';
            char c = text.charAt(i);
            boolean isVariant = (expected == 'T' && c == ' ') || (expected == '.' && c == ',');
            if (expected == '0' ? c < '0' || c > '9' : c != expected && !isVariant) {
                return NONE;
            }
        }
        int month = number(text, 5, 7);
        int day = number(text, 8, 10);
        int hour = number(text, 11, 13);
        int minute = number(text, 14, 16);
        int second = number(text, 17, 19);
        int year = number(text, 0, 4);
        // Leap seconds and errors are left to the pattern.
        if (year < FIRST_YEAR || year > LAST_YEAR || month < 1 || month > 12 || hour > 23 || minute > 59 || second > 59
                || day < 1 || day > Month.of(month).length(Year.isLeap(year))) {
            return NONE;
        }
        long nanos = 0;
        for (int i = fraction; i < fraction + 9; i++) {
            nanos = 10 * nanos + (i < end ? text.charAt(i) - '0' : 0);
        }
        long days = LocalDate.of(year, month, day).toEpochDay();
        return (((days * 24 + hour) * 60 + minute) * 60 + second) * SECOND + nanos;
    }

    private static int number(String digits, int from, int to) {
        int number = 0;
        for (int i = from; i < to; i++) {
            number = 10 * number + digits.charAt(i) - '0';
        }
        return number;
    }

    private static LocalDateTime localTime(Matcher matcher) {
        int hour = Integer.parseInt(matcher.group("hour"));
        String half = matcher.group("half");
        if (half != null && hour <= 12) {
            hour = hour % 12 + (half.equalsIgnoreCase("p") ? 12 : 0);
        }
        int second = Integer.parseInt(Objects.toString(matcher.group("second"), "0"));
        int leap = second == 60 ? 1 : 0;
        String fraction = Objects.toString(matcher.group("fraction"), "") + "000000000";
        return LocalDateTime.of(
                Integer.parseInt(matcher.group("year")),
                month(matcher.group("month")),
                Integer.parseInt(matcher.group("day")),
                hour,
                Integer.parseInt(matcher.group("minute")),
                second - leap,
                number(fraction, 0, 9))
                .plusSeconds(leap);
    }

    /// @return 0 if the name is unknown
    private static int month(String written) {
        if (Character.isDigit(written.charAt(0))) {
            return Integer.parseInt(written);
        }
        int at = MONTHS.indexOf(written.toLowerCase(Locale.ROOT));
        return at % 3 == 0 ? at / 3 + 1 : 0;
    }

    /// Like [#ofNumber], without an object.
    private static long ofWhole(long time) {
        long unit = time < 100 * SECOND ? SECOND : time < 100_000 * SECOND ? 1_000_000
                : time < 100_000_000 * SECOND ? 1_000 : 1;
        return time > Long.MAX_VALUE / unit || time * unit < YEAR_2000.longValue() ? NONE : time * unit;
    }

    /// Converts a number since 1970. Its size tells the unit: seconds have 10 digits until 2286, and each smaller unit
    /// has three more. A number before the year 2000 is a duration, or a date without separators.
    static long ofNumber(String text) {
        if (text.length() > MAX_TEXT_BYTES || text.isEmpty() || !Character.isDigit(text.charAt(0))) {
            return NONE;
        }
        BigDecimal time;
        try {
            time = new BigDecimal(text);
        } catch (NumberFormatException e) {
            return NONE;
        }
        int digits = time.precision() - time.scale();
        int toNanos = digits <= 11 ? 9 : digits <= 14 ? 6 : digits <= 17 ? 3 : 0;
        BigDecimal nanos = time.scaleByPowerOfTen(toNanos);
        return nanos.compareTo(YEAR_2000) < 0 || nanos.compareTo(END) > 0
                ? NONE
                : nanos.setScale(0, RoundingMode.DOWN).longValue();
    }
}
