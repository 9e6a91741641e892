package io.openwit.loglines;

import io.openwit.rules.LogSeverities;
import java.time.Instant;
import java.time.Month;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Finds the time and the level in a line of text. Immutable.
///
/// | form | example |
/// |---|---|
/// | syslog | `<34>1 2026-01-31T14:05:06Z host su - - - failed`, `<34>Jan 31 14:05:06 host su: failed` |
/// | time and level, in either order | `2026-01-31 14:05:06,123 [main] WARN slow`, `[WARN] 2026/01/31 14:05:06 slow` |
/// | a time behind other fields | `WARN [main] 2026-01-31 14:05:06,123 slow`, `7:M 31 Jan 2026 14:05:06.123 * ready` |
/// | access log | `10.0.0.1 - - [31/Jan/2026:14:05:06 +0000] "GET / HTTP/1.1" 200 5` |
/// | klog | `W0131 14:05:06.123456 1 main.go:7] slow` |
/// | a level without a date | `WARNING:root:slow`, `14:05:06.123 [main] WARN slow` |
/// | logfmt | `ts=2026-01-31T14:05:06Z level=warn msg=slow` |
///
/// A time behind other fields needs a sign that it is no part of the message. If one of these fields is a name outside
/// brackets, such as `web-1`, a level must follow the time. A time in whole seconds must be followed by a level, a
/// delimiter or a field such as `Store.java:17`.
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

    private static final int MAX_FIELDS_BEFORE_TIME = 4;

    /// The component and the level of Couchbase, the process and the role of Redis, the `<` of a prefix of Postgres,
    /// anything in brackets, a word in capitals, or a name that is no plain word. A delimiter may follow.
    private static final Pattern FIELD_BEFORE_TIME = Pattern.compile(" ?+(?:\\[\\w++:(?<level>[a-z]++),|\\d++:[MSCX] "
            + "|<|\\[[^\\]]{0,200}+]:?|(?<capitals>[A-Z]++) |(?<name>[A-Za-z]*+[\\d_.@/-][\\w.@/-]*+) )"
            + " *+(?:[|-] ++)?");

    private static final Pattern FRACTION = Pattern.compile(":\\d\\d[.,:]\\d{3}");

    /// A delimiter, a place in the source code, or a label of Postgres.
    private static final Pattern FIELD_AFTER_TIME = Pattern.compile("]| ++(?:[-|\\[>]|[\\w.$]++:(?:\\d|  ))");

    private static final List<String> SYSLOG_LEVELS =
            List.of("emerg", "alert", "crit", "err", "warning", "notice", "info", "debug");

    private final ZoneId zone;
    private final LineTimeFinder times;

    /// @param nanos since 1970; 0 if the line has no time
    /// @param level the name of a level, also a translated one; empty if the line has none
    public record Head(long nanos, String level, ImportTimeWarning doubt) {
        public static final Head NONE = new Head(LogTimeParser.NONE, "");

        public Head(long nanos, String level) {
            this(nanos, level, ImportTimeWarning.NONE);
        }

        int severity() {
            return TranslatedWords.severity(level);
        }

        Head withLevel(String other) {
            return new Head(nanos, other, doubt);
        }
    }

    /// @param member the number of the pair in [LoggerSigns]
    private record TimePair(int member, int rank, long neededSign, String value) {}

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
        if (line.indexOf('<') >= 0 && priority.lookingAt()) {
            String level = SYSLOG_LEVELS.get(Integer.parseInt(priority.group(1)) % SYSLOG_LEVELS.size());
            return ofTime(line.substring(priority.end())).withLevel(level);
        }
        Head head = ofTime(line);
        if (head.nanos != LogTimeParser.NONE) {
            return head;
        }
        Matcher access = ACCESS.matcher(line);
        if (line.contains("] \"") && access.lookingAt()) {
            String level = access.group(2).equals("5") ? "ERROR" : access.group(2).equals("4") ? "WARN" : "INFO";
            return LineTimeFinder.ofValue(access.group(1), zone).withLevel(level);
        }
        Matcher klog = KLOG.matcher(line);
        if (klog.lookingAt()) {
            String month = Month.of(Integer.parseInt(klog.group(2))).name().substring(0, 3);
            String level = KLOG_LEVELS.get("IWEF".indexOf(klog.group(1)));
            return times.withYear(month + ' ' + klog.group(3)).withLevel(level);
        }
        Head other = ofOtherLine(line);
        // A later time, a translated time and a translated level all have a colon.
        if (other.nanos != LogTimeParser.NONE || line.indexOf(':') < 0) {
            return other;
        }
        String english = TranslatedWords.withEnglishTime(line);
        if (!english.isEmpty()) {
            return ofTime(english);
        }
        String level = other.level.isEmpty() ? LineLevelFinder.translated(line, 0) : other.level;
        return withLaterTime(line, other.withLevel(level));
    }

    private Head ofOtherLine(String line) {
        Matcher dateless = DATELESS.matcher(line);
        if (dateless.lookingAt()) {
            String word = dateless.group(1);
            return new Head(LogTimeParser.NONE, word == null
                    ? LineLevelFinder.after(line, dateless.end(), false)
                    : LineLevelFinder.after(isLow(word) ? line : word, 0, false));
        }
        return line.indexOf('=') < 0 ? Head.NONE : ofPairs(line);
    }

    /// Finds a time behind the first fields of a line. A message may begin with a time, or with a name and a time. So a
    /// level must follow the time after a name, and any other time without a level must look like a logger's.
    private Head withLaterTime(String line, Head timeless) {
        Matcher field = FIELD_BEFORE_TIME.matcher(line);
        String level = timeless.level;
        boolean hasName = false;
        for (int i = 0; i < MAX_FIELDS_BEFORE_TIME && field.lookingAt(); i++) {
            String word = field.group(field.start("level") < 0 ? "capitals" : "level");
            if (word != null && LogSeverities.ofName(word) <= 0) {
                break;
            }
            // A level below INFO counts only in its clear places, which `timeless` has tried.
            boolean isClear = word != null && (!isLow(word) || field.start("level") >= 0);
            level = level.isEmpty() && isClear ? word : level;
            hasName |= field.start("name") >= 0;
            if (times.findAtStart(line.substring(field.end())) instanceof LineTimeFinder.Found time) {
                int end = field.end() + time.end();
                Head head = withLevel(time, line, end);
                boolean isOfLogger = !head.level.isEmpty() || (!hasName && isTimeOfLogger(line, field.end(), end));
                if (head.nanos != LogTimeParser.NONE && isOfLogger) {
                    return level.isEmpty() ? head : head.withLevel(level);
                }
            }
            field.region(field.end(), line.length());
        }
        return timeless;
    }

    private static boolean isTimeOfLogger(String line, int from, int end) {
        return FRACTION.matcher(line).region(from, end).find()
                || FIELD_AFTER_TIME.matcher(line).region(end, line.length()).lookingAt();
    }

    private Head ofTime(String line) {
        return times.findAtStart(line) instanceof LineTimeFinder.Found time
                ? withLevel(time, line, time.end())
                : Head.NONE;
    }

    /// @param end the position in the line after the time
    private static Head withLevel(LineTimeFinder.Found time, String line, int end) {
        String before = time.head().level();
        if (isLow(before)) {
            return time.head().withLevel(LineLevelFinder.after(before + " | " + line.substring(end), 0, false));
        }
        return before.isEmpty()
                ? time.head().withLevel(LineLevelFinder.afterTime(line, end, time.isYearless()))
                : time.head();
    }

    private static boolean isLow(String level) {
        return !level.isEmpty() && LogSeverities.isLow(LogSeverities.ofName(level));
    }

    private Head ofPairs(String line) {
        LoggerSigns signs = new LoggerSigns();
        List<TimePair> timePairs = new ArrayList<>();
        String level = "";
        for (Matcher pair = PAIR.matcher(line); pair.find();) {
            String value = pair.group(pair.start(2) < 0 ? 3 : 2);
            if (value == null && pair.start() == 0) {
                break;
            }
            String key = LogFieldNames.plain(pair.group(1));
            LogFieldNames.Name name = LogFieldNames.find(key);
            int member = value == null ? LoggerSigns.NO_MEMBER : signs.add(LoggerSigns.of(key), false);
            if (value == null || value.length() > MAX_VALUE_CHARS || name == null) {
                continue;
            }
            if (name.field() == LogFieldNames.Field.TIME) {
                timePairs.add(new TimePair(member, name.rank(), LoggerSigns.neededBy(key, value), value));
            } else if (name.field() == LogFieldNames.Field.SEVERITY && !name.guarded()
                    && (level.isEmpty() || isLow(level))) {
                level = LogSeverities.ofName(value) >= (level.isEmpty() ? 1 : LogSeverities.INFO) ? value : level;
            }
        }
        return bestTime(timePairs, signs).withLevel(level);
    }

    /// The logger's own time wins, and then the name with the lowest rank.
    private Head bestTime(List<TimePair> pairs, LoggerSigns signs) {
        if (pairs.size() > 1) {
            int own = signs.ownMember(LogFieldNames.Field.TIME);
            boolean isKnown = own != LoggerSigns.NO_MEMBER;
            pairs.sort(Comparator.comparingInt(pair -> isKnown && pair.member == own ? -1 : pair.rank));
        }
        Head head = Head.NONE;
        for (TimePair pair : pairs) {
            Head time = signs.allowsTime(pair.neededSign) ? LineTimeFinder.ofValue(pair.value, zone) : Head.NONE;
            if (time.nanos != LogTimeParser.NONE) {
                return time;
            }
            if (LineTimeFinder.seemsToHaveTime(pair.value)) {
                head = new Head(LogTimeParser.NONE, "", ImportTimeWarning.UNKNOWN_FORM);
            }
        }
        return head;
    }
}
