package io.openwit.loglines;

import static com.google.common.base.Preconditions.checkState;

import io.openwit.loglines.LogFieldNames.Field;
import io.openwit.loglines.LogFieldNames.Name;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Tells the members that a logger writes itself from those of its caller, by the names in a line and their order.
/// Reused; not thread-safe.
///
/// A *sign* is a bit that stands for a name, or for a group of names.
///
/// If the logger's member and the caller's have the same time or level, the order of [LogFieldNames] decides. That
/// order also decides if the logger's time has no zone and is less than a day from the other time.
final class LoggerSigns {
    /// The order of so many members of a line is noted.
    static final int MAX_MEMBERS = 64;

    static final int NO_MEMBER = -1;

    /// The sign of each name or group, as it is written here.
    private static final Map<String, Long> GROUPS = new HashMap<>();

    /// The signs of each name, by the result of [LogFieldNames#plain].
    private static final Map<String, Long> SIGNS = new HashMap<>();

    /// The sign that a name needs in its line to give the time.
    private static final Map<String, Long> NEEDED = new HashMap<>();

    /// For each field, the first layout that fits the line and has a member of that field decides.
    private static final List<Layout> LAYOUTS = new ArrayList<>();

    /// How Python writes `created`. The records of applications have a date or whole seconds under that name.
    private static final Pattern SECONDS_WITH_FRACTION = Pattern.compile("\"?\\d{10}\\.\\d");

    private static final long LEVEL = sign("level");
    private static final long NUMBERED_LEVEL = sign("level#");
    private static final long MESSAGE = sign("msg message");

    /// A line with one of these names belongs to an access log, unless it has a level or a message.
    private static final long REQUEST = sign("method http_method request_method protocol user_agent status_code");

    // A name in parentheses is only a sign; any other is the logger's own. `level#` is a level that is a number, and
    // `msg|message` is the last member with one of these names.
    static {
        inAnyOrder("@t @l", "@t @m", "@t @mt"); // Serilog
        inAnyOrder("@timestamp @level @message"); // HashiCorp
        inAnyOrder("@timestamp level (level_value)"); // logstash-logback-encoder
        inAnyOrder("@timestamp log.level (ecs.version)"); // the loggers of Elastic Common Schema
        inAnyOrder("instant level (logger_fqcn)", "asctime levelname", "t lvl (msg)"); // log4j2, Python, log15
        inOrder("level# time msg|message", "level# time"); // pino
        inOrder("(level) (time) (pid) msg|message"); // pino with the names of its levels
        inOrder("level time (ts)"); // the same without `pid`, which would otherwise look like zap
        inOrder("level ts msg (message)", "level ts (msg)", "level ts (message) (time)"); // zap
        inOrder("level (time) time (message)", "level (message) time message", "level time (message)"); // zerolog
        inOrder("time level msg (message)", "time level (msg)", "level time (msg)"); // slog, pino
        inOrder("ts (caller) level"); // go-kit
        inOrder("level (message) msg time", "level (msg) time"); // bunyan, and logrus, which sorts its names

        timeBeside("created", "levelname levelno msecs relative_created pathname lineno func_name"); // Python
        timeBeside("start_time", "response_code response_flags upstream_host upstream_cluster" // Envoy
                + " upstream_service_time category_name"); // Envoy, log4js
        timeBeside("started_at", "latencies upstream_uri"); // Kong
        timeBeside("request_time", "request_id http_method route_key resource_path remote_addr"); // API Gateway
        timeBeside("server_time", "status_code request"); // Django
    }

    /// @param field null if the member is only a sign
    private record Part(long sign, @Nullable Field field) {}

    /// @param signs those of all parts
    private record Layout(List<Part> parts, long signs, boolean isOrdered) {}

    private final long[] members = new long[MAX_MEMBERS];
    private int count;
    private long seen;
    private int lastMessage;

    /// No logger with a known order writes its message before its level.
    private boolean isMessageBeforeLevel;

    private static void inOrder(String... layouts) {
        Arrays.stream(layouts).forEach(layout -> enter(layout, true));
    }

    private static void inAnyOrder(String... layouts) {
        Arrays.stream(layouts).forEach(layout -> enter(layout, false));
    }

    private static void enter(String layout, boolean isOrdered) {
        List<Part> parts = new ArrayList<>();
        for (String word : layout.split(" ", -1)) {
            String names = word.replaceAll("[()]", "").replace('|', ' ');
            String first = names.split("[# ]", -1)[0];
            Name name = word.startsWith("(") ? null : LogFieldNames.find(LogFieldNames.plain(first));
            parts.add(new Part(sign(names), name == null ? null : name.field()));
        }
        LAYOUTS.add(new Layout(parts, parts.stream().mapToLong(Part::sign).reduce(0, (a, b) -> a | b), isOrdered));
    }

    /// Enters the name of a time that applications use for their data too, and the other names of its loggers.
    private static void timeBeside(String time, String others) {
        NEEDED.put(LogFieldNames.plain(time), sign(others));
    }

    /// Returns the sign of a group of names, or of a single name.
    private static long sign(String names) {
        return GROUPS.computeIfAbsent(names, _ -> {
            checkState(GROUPS.size() < Long.SIZE, "too many signs");
            long sign = 1L << GROUPS.size();
            for (String name : names.split(" ", -1)) {
                SIGNS.merge(LogFieldNames.plain(name), sign, (a, b) -> a | b);
            }
            return sign;
        });
    }

    /// The signs of a name; 0 if it is none.
    static long of(String plain) {
        return SIGNS.getOrDefault(plain, 0L);
    }

    /// The sign that a name needs in its line to give the time; 0 if it needs none.
    static long neededBy(String plain) {
        return NEEDED.getOrDefault(plain, 0L);
    }

    /// Like [#neededBy(String)], for a name with this value.
    static long neededBy(String plain, String value) {
        return plain.equals("created") && SECONDS_WITH_FRACTION.matcher(value).lookingAt() ? 0 : neededBy(plain);
    }

    void clear() {
        count = 0;
        seen = 0;
        isMessageBeforeLevel = false;
    }

    /// Notes the next member of the line, and returns its number or [#NO_MEMBER].
    int add(long signs, boolean isNumber) {
        long all = isNumber && signs == LEVEL ? LEVEL | NUMBERED_LEVEL : signs;
        seen |= all;
        if (count == MAX_MEMBERS) {
            return NO_MEMBER;
        }
        if ((signs & MESSAGE) != 0) {
            isMessageBeforeLevel |= !has(LEVEL);
            lastMessage = count;
        }
        members[count] = all;
        return count++;
    }

    /// Whether a member gives the time. The names other than `created` give it in any line of an access log.
    ///
    /// @param needed results of [#neededBy(String, String)], of which one is enough
    boolean allowsTime(long needed) {
        boolean isAccessLog = (seen & (REQUEST | LEVEL | MESSAGE)) == REQUEST;
        return needed == 0 || (seen & needed) != 0 || (isAccessLog && needed != neededBy("created"));
    }

    private boolean has(long signs) {
        return (seen & signs) == signs;
    }

    /// The number of the member that the line's logger has written for a field; [#NO_MEMBER] without a sign.
    int ownMember(Field field) {
        for (Layout layout : LAYOUTS) {
            boolean mayFit = has(layout.signs) && !(layout.isOrdered && isMessageBeforeLevel);
            int own = mayFit ? ownMember(field, layout) : NO_MEMBER;
            if (own != NO_MEMBER) {
                return own;
            }
        }
        return NO_MEMBER;
    }

    private int ownMember(Field field, Layout layout) {
        int own = NO_MEMBER;
        int member = 0;
        for (Part part : layout.parts) {
            while (member < count && (members[member] & part.sign) == 0) {
                member++;
            }
            if (member == count) {
                return NO_MEMBER;
            }
            if (part.field == field) {
                own = part.sign == MESSAGE ? lastMessage : member;
            }
            member = layout.isOrdered ? member + 1 : 0;
        }
        return own;
    }
}
