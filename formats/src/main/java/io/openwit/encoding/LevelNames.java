package io.openwit.encoding;

import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Translates the names of levels to the severity numbers of OpenTelemetry.
///
/// Source: OpenTelemetry logs data model, "Mapping of SeverityNumber" and appendix B; the documentation of each logger.
public final class LevelNames {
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

    /// The results of [#ofAnyName] for [#NAMES] in small and in capital letters.
    private static final Map<String, Integer> USUAL = NAMES.keySet().stream()
            .flatMap(name -> Stream.of(name, name.toUpperCase(Locale.ROOT)))
            .collect(Collectors.toMap(name -> name, LevelNames::ofAnyName));

    /// The levels of [#ofText] in lower case: the names from INFO upwards, and the distances of OpenTelemetry and slog.
    /// It is a table, so that `severity.sql` can have the same one.
    public static final Map<String, Integer> TEXTS = Stream.concat(NAMES.keySet().stream(),
            Stream.of("info", "warn", "error", "fatal")
                    .flatMap(name -> Stream.of("2 3 4 +1 +2 +3 +4 +5 +6 +7 +8".split(" ")).map(name::concat)))
            .filter(name -> ofAnyName(name) >= INFO)
            .collect(Collectors.toUnmodifiableMap(name -> name, LevelNames::ofAnyName));

    private LevelNames() {}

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

    /// The severity of a record that has this text and no number. It is 0 for a level below INFO, because a log line
    /// keeps the text of a doubtful level, and rules discard the rows below INFO.
    public static int ofText(String written) {
        // A Turkish locale writes `İNFO`, which SQL's `lower` turns into `info`, but Java's does not.
        return written.length() > MAX_NAME ? 0 : TEXTS.getOrDefault(folded(plain(written).replace('İ', 'i')), 0);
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
        String plain = plain(written);
        if (plain.equals(WINSTON_VERBOSE)) {
            return WINSTON_VERBOSE_NUMBER;
        }
        String name = folded(plain);
        if (name.equals("d") && !plain.contains("D")) {
            return UNKNOWN;
        }
        Integer number = NAMES.get(name);
        boolean endsInDigit = !name.isEmpty() && Character.isDigit(name.charAt(name.length() - 1));
        return number != null ? number : endsInDigit ? ofDistance(name) : UNKNOWN;
    }

    private static String plain(String written) {
        return (written.indexOf('\u001b') < 0 ? written : COLOUR.matcher(written).replaceAll("")).strip();
    }

    private static String folded(String plain) {
        String name = plain.toLowerCase(Locale.ROOT);
        return name.startsWith(OTLP_PREFIX) ? name.substring(OTLP_PREFIX.length()) : name;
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
            case "-" -> Math.max(base - distance, base < INFO ? 1 : INFO);
            // A name has four numbers, of which the first is written without a digit.
            default -> base + Math.clamp(distance - 1, 0, 3);
        };
    }
}
