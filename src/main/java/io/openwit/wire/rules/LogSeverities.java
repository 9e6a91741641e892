package io.openwit.wire.rules;

import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Translates the levels of loggers to the severity numbers of OpenTelemetry: 1 to 24, and 0 for none.
///
/// Source: OpenTelemetry logs data model, "Mapping of SeverityNumber" and appendix B; the documentation of each logger.
public final class LogSeverities {
    /// The level has no severity number.
    public static final int UNKNOWN = -1;

    public static final int INFO = 9;

    /// The highest severity number.
    public static final int MAX = 24;

    /// Names of levels in lower case, by their severity number.
    private static final Map<String, Integer> NAMES = names(
            0, "default unspecified",
            1, "trace trc finest verbose vrb silly",
            5, "debug dbug dbg d finer",
            6, "fine",
            7, "config http",
            9, "info inf i information informational log note",
            10, "notice success",
            13, "warn warning wrn w",
            17, "error eror err e severe",
            18, "dpanic",
            21, "critical crit fatal ftl f",
            22, "alert panic",
            23, "emergency emerg");

    /// `verbose` is the lowest level of most loggers. Winston, which writes it in lower case, has two levels below it.
    private static final String WINSTON_VERBOSE = "verbose";

    private static final int WINSTON_VERBOSE_NUMBER = 6;

    /// A name with a distance: `WARN+1` of Go's slog, `INFO2` of OpenTelemetry, `DEBUG5` of Postgres, `D2` of MongoDB.
    private static final Pattern DISTANCE = Pattern.compile("([a-z]+)([+-]?)(\\d{1,2})");

    /// Colours, which some loggers write for a terminal.
    private static final Pattern COLOUR = Pattern.compile("\u001b\\[[\\d;]*m");

    private static final String OTLP_PREFIX = "severity_number_";

    private static final int MAX_NAME = 40;

    /// What the numbers of a logger mean.
    public enum Scale {
        /// Severity numbers of OpenTelemetry.
        OTEL,
        /// 0 (emergency) to 7 (debug).
        SYSLOG,
        /// The levels of Windows events: 1 (critical) to 5 (verbose). Windows shows 0 as information.
        WINDOWS,
        /// The levels of Python's `logging`: 10 (debug) to 50 (critical).
        PYTHON,
        /// The size tells the logger: 10 to 60 in steps of 10 are the levels of pino and bunyan, 100 to 600 of Monolog,
        /// 5000 to 50000 of log4j and logback. Other numbers are those of OpenTelemetry.
        ANY
    }

    private static final int[] SYSLOG = {23, 22, 21, 17, 13, 10, 9, 5};
    private static final int[] WINDOWS = {9, 21, 17, 13, 9, 5};
    private static final int[] PYTHON = {1, 5, 9, 13, 17, 21};
    private static final int[] PINO = {0, 1, 5, 9, 13, 17, 21};
    private static final Map<Integer, Integer> LARGE = Map.ofEntries(
            Map.entry(100, 5),
            Map.entry(200, 9),
            Map.entry(250, 10),
            Map.entry(300, 13),
            Map.entry(400, 17),
            Map.entry(500, 21),
            Map.entry(550, 22),
            Map.entry(600, 23),
            Map.entry(5_000, 1),
            Map.entry(10_000, 5),
            Map.entry(20_000, 9),
            Map.entry(30_000, 13),
            Map.entry(40_000, 17),
            Map.entry(50_000, 21));

    /// The results of [#ofAnyName] for [#NAMES] in small and in capital letters.
    private static final Map<String, Integer> USUAL = NAMES.keySet().stream()
            .flatMap(name -> Stream.of(name, name.toUpperCase(Locale.ROOT)))
            .collect(Collectors.toMap(name -> name, LogSeverities::ofAnyName));

    private LogSeverities() {}

    /// @param pairs a severity number and its names, again and again
    private static Map<String, Integer> names(Object... pairs) {
        Map<String, Integer> names = new HashMap<>();
        for (int i = 0; i < pairs.length; i += 2) {
            for (String name : ((String) pairs[i + 1]).split(" ")) {
                names.put(name, (Integer) pairs[i]);
            }
        }
        return Map.copyOf(names);
    }

    /// Whether a severity number is one of TRACE or DEBUG. Rules discard such rows, so a doubtful level gets none.
    public static boolean isLow(int severity) {
        return severity > 0 && severity < INFO;
    }

    /// The severity number of a level that has a name; [#UNKNOWN] if no logger is known to use that name.
    public static int ofName(String written) {
        Integer usual = USUAL.get(written);
        return usual != null ? usual : ofAnyName(written);
    }

    private static int ofAnyName(String written) {
        if (written.length() > MAX_NAME) {
            return UNKNOWN;
        }
        String plain = written.indexOf('\u001b') < 0 ? written : COLOUR.matcher(written).replaceAll("");
        String name = plain.strip();
        if (name.equals(WINSTON_VERBOSE)) {
            return WINSTON_VERBOSE_NUMBER;
        }
        name = name.toLowerCase(Locale.ROOT);
        if (name.startsWith(OTLP_PREFIX)) {
            name = name.substring(OTLP_PREFIX.length());
        }
        if (name.equals("d") && !plain.contains("D")) {
            return UNKNOWN;
        }
        Integer number = NAMES.get(name);
        return number != null ? number : ofDistance(name);
    }

    private static int ofDistance(String name) {
        Matcher matcher = DISTANCE.matcher(name);
        Integer base = matcher.matches() ? NAMES.get(matcher.group(1)) : null;
        if (base == null || base == 0) {
            return UNKNOWN;
        }
        int distance = Integer.parseInt(matcher.group(3));
        return switch (matcher.group(2)) {
            case "+" -> Math.min(base + distance, MAX);
            // Go writes a minus only after DEBUG, so `ERROR-42` is rather a code.
            case "-" -> Math.max(base - distance, isLow(base) ? 1 : INFO);
            // A name has four numbers, of which the first is written without a digit.
            default -> base + Math.clamp(distance - 1, 0, 3);
        };
    }

    /// The severity number of a level that is a number; [#UNKNOWN] if the scale has no such level.
    public static int ofNumber(int level, Scale scale) {
        return switch (scale) {
            case OTEL -> level >= 0 && level <= MAX ? level : UNKNOWN;
            case SYSLOG -> level >= 0 && level < SYSLOG.length ? SYSLOG[level] : UNKNOWN;
            case WINDOWS -> level >= 0 && level < WINDOWS.length ? WINDOWS[level] : UNKNOWN;
            case PYTHON -> ofTens(level, PYTHON);
            case ANY -> {
                boolean otel = level <= MAX && (level % 10 != 0 || level == 0);
                yield otel ? ofNumber(level, Scale.OTEL)
                        : level < 100 ? ofTens(level, PINO)
                        : LARGE.getOrDefault(level, UNKNOWN);
            }
        };
    }

    /// Whether [#ofNumber] gives a level below INFO, and a logger uses the same number for a higher one: 3 is syslog's
    /// error, 4 is Serilog's and 8 is slog's, 20 is Python's INFO, and 100 is log4j2's FATAL.
    public static boolean isDoubtful(int level, Scale scale) {
        return isLow(ofNumber(level, scale)) && switch (scale) {
            case SYSLOG, WINDOWS -> false;
            case OTEL, PYTHON, ANY -> level < 10 || (level >= 20 && level <= 100);
        };
    }

    /// A level between two others counts as the lower one.
    private static int ofTens(int level, int[] severities) {
        return level >= 0 && level / 10 < severities.length ? severities[level / 10] : UNKNOWN;
    }
}
