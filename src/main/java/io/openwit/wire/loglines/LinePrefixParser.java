package io.openwit.wire.loglines;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.openwit.wire.rules.LogSeverities;
import java.time.Instant;
import java.time.Month;
import java.time.ZoneId;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Finds the time and the level in a line of text. Immutable.
///
/// | form | example |
/// |---|---|
/// | syslog | `<34>1 2026-01-31T14:05:06Z host su - - - failed`, `<34>Jan 31 14:05:06 host su: failed` |
/// | time and level, in either order | `2026-01-31 14:05:06,123 [main] WARN slow`, `[WARN] 2026/01/31 14:05:06 slow` |
/// | access log | `10.0.0.1 - - [31/Jan/2026:14:05:06 +0000] "GET / HTTP/1.1" 200 5` |
/// | klog | `W0131 14:05:06.123456 1 main.go:7] slow` |
/// | a level without a date | `WARNING:root:slow`, `14:05:06.123 [main] WARN slow` |
/// | logfmt | `ts=2026-01-31T14:05:06Z level=warn msg=slow` |
///
/// Source: RFC 5424; RFC 3164; Apache HTTP Server, "Log Files".
public final class LinePrefixParser {
    /// No time or level is longer.
    static final int MAX_VALUE_CHARS = 100;

    private static final String CLOCK = LineTimeFinder.CLOCK;
    private static final Pattern KLOG = Pattern.compile("([IWEF])(0[1-9]|1[0-2])(\\d\\d " + CLOCK + ") ");
    private static final List<String> KLOG_LEVELS = List.of("INFO", "WARN", "ERROR", "FATAL");
    private static final Pattern DATELESS = Pattern.compile("(?:[\\d/-]{5,8} )?" + CLOCK + " |\\[?([A-Z]{4,8})[]: ]");
    private static final Pattern PRIORITY = Pattern.compile("(?:\\d{1,5} )?<(1[0-8]\\d|19[01]|\\d\\d?)>(?:1 )?");
    private static final Pattern ACCESS = Pattern.compile(
            "(?:\\S++ ){3,6}?\\[(\\d\\d/[^\\]]{17,30})] \"(?:[^\"\\\\]++|\\\\.)*+\" (\\d)\\d\\d\\b", Pattern.DOTALL);
    private static final Pattern PAIR = Pattern.compile(
            "\\G\\s*+([^\\s=\"]++)(?:=(?:\"((?:[^\"\\\\]++|\\\\.)*+)\"|(\\S*+)))?", Pattern.DOTALL);
    private static final Pattern COLOUR = Pattern.compile("\u001b\\[[\\d;]*+m");

    private static final List<String> SYSLOG_LEVELS =
            List.of("emerg", "alert", "crit", "err", "warning", "notice", "info", "debug");

    private final ZoneId zone;
    private final LineTimeFinder times;

    /// @param nanos since 1970; 0 if the line has no time
    /// @param level a name that [LogSeverities] knows; empty if the line has none
    public record Head(long nanos, String level, ImportTimeWarning doubt) {
        public static final Head NONE = new Head(LogTimeParser.NONE, "");

        public Head(long nanos, String level) {
            this(nanos, level, ImportTimeWarning.NONE);
        }

        Head withLevel(String other) {
            return new Head(nanos, other, doubt);
        }
    }

    /// @param zone of the times that name none
    /// @param written when the last line was written. A time without a year lies in the year before it
    public LinePrefixParser(ZoneId zone, Instant written) {
        this.zone = zone;
        times = new LineTimeFinder(zone, written);
    }

    /// @param written has a character for each byte
    public Head read(String written) {
        String plain = written.indexOf('\u001b') < 0 ? written : COLOUR.matcher(written).replaceAll("");
        String line = LineTimeFinder.withPlainSpaces(plain);
        Head head = ofLine(line);
        boolean hasMissedTime = head.nanos == LogTimeParser.NONE && LineTimeFinder.seemsToHaveTime(line);
        return hasMissedTime ? new Head(LogTimeParser.NONE, head.level, ImportTimeWarning.UNKNOWN_FORM) : head;
    }

    /// Reads the time that a container runtime has given a line.
    ///
    /// @return nanoseconds since 1970; 0 if the text is no time
    public static long ofRuntime(String time) {
        return time.length() > MAX_VALUE_CHARS ? LogTimeParser.NONE : LogTimeParser.ofText(time);
    }

    private Head ofLine(String line) {
        Matcher priority = PRIORITY.matcher(line);
        if (priority.lookingAt()) {
            String level = SYSLOG_LEVELS.get(Integer.parseInt(priority.group(1)) % SYSLOG_LEVELS.size());
            return ofTime(line.substring(priority.end())).withLevel(level);
        }
        Head head = ofTime(line);
        if (head.nanos != LogTimeParser.NONE) {
            return head;
        }
        Matcher access = ACCESS.matcher(line);
        if (access.lookingAt()) {
            String level = access.group(2).equals("5") ? "ERROR" : access.group(2).equals("4") ? "WARN" : "INFO";
            return LineTimeFinder.ofValue(access.group(1), zone).withLevel(level);
        }
        Matcher klog = KLOG.matcher(line);
        if (klog.lookingAt()) {
            String month = Month.of(Integer.parseInt(klog.group(2))).name().substring(0, 3);
            String level = KLOG_LEVELS.get("IWEF".indexOf(klog.group(1)));
            return times.withYear(month + ' ' + klog.group(3)).withLevel(level);
        }
        Matcher dateless = DATELESS.matcher(line);
        if (dateless.lookingAt()) {
            String word = dateless.group(1);
            return new Head(LogTimeParser.NONE, word == null
                    ? LineLevelFinder.after(line, dateless.end(), false)
                    : LineLevelFinder.after(isLow(word) ? line : word, 0, false));
        }
        return ofPairs(line);
    }

    private Head ofTime(String line) {
        LineTimeFinder.Found time = times.findAtStart(line);
        if (time == null) {
            return Head.NONE;
        }
        String before = time.head().level();
        if (isLow(before)) {
            return time.head().withLevel(LineLevelFinder.after(before + " | " + line.substring(time.end()), 0, false));
        }
        return before.isEmpty()
                ? time.head().withLevel(LineLevelFinder.after(line, time.end(), time.isYearless()))
                : time.head();
    }

    private static boolean isLow(String level) {
        return !level.isEmpty() && LogSeverities.isLow(LogSeverities.ofName(level));
    }

    private Head ofPairs(String line) {
        Head head = Head.NONE;
        int timeRank = Integer.MAX_VALUE;
        String level = "";
        for (Matcher pair = PAIR.matcher(line); pair.find();) {
            String value = pair.group(pair.start(2) < 0 ? 3 : 2);
            if (value == null && pair.start() == 0) {
                break;
            }
            LogFieldNames.Name name = LogFieldNames.find(plain(pair.group(1)));
            if (value == null || value.length() > MAX_VALUE_CHARS || name == null) {
                continue;
            }
            if (name.field() == LogFieldNames.Field.TIME && name.rank() < timeRank) {
                Head time = LineTimeFinder.ofValue(value, zone);
                if (time.nanos != LogTimeParser.NONE) {
                    head = time;
                    timeRank = name.rank();
                } else if (head.nanos == LogTimeParser.NONE && LineTimeFinder.seemsToHaveTime(value)) {
                    head = new Head(LogTimeParser.NONE, "", ImportTimeWarning.UNKNOWN_FORM);
                }
            } else if (name.field() == LogFieldNames.Field.SEVERITY && !name.guarded()
                    && (level.isEmpty() || isLow(level))) {
                level = LogSeverities.ofName(value) >= (level.isEmpty() ? 1 : LogSeverities.INFO) ? value : level;
            }
        }
        return head.withLevel(level);
    }

    static String plain(String key) {
        byte[] bytes = key.getBytes(ISO_8859_1);
        return LogFieldNames.plain("", bytes, 0, bytes.length);
    }
}
