package io.openwit.loglines;

import io.openwit.loglines.LinePrefixParser.Head;
import java.time.Instant;
import java.time.ZoneId;
import java.util.concurrent.TimeUnit;

/// Places the local times of the hour that repeats at the end of summer time, by the order of a file's lines. A time
/// belongs to the second pass if it would otherwise lie before the previous line. Not thread-safe.
public final class RepeatedHourResolver {
    /// Threads write their lines a little out of order, and some access logs have the time at which a request began.
    private static final long MAX_DISORDER_NANOS = TimeUnit.MINUTES.toNanos(5);

    private long previousNanos;

    /// @param time of the next line; a repeated time is in the first pass, as the parsers read it
    /// @return nanoseconds since 1970; 0 if the line has no time
    public long resolve(Head time) {
        long nanos = time.nanos();
        long earliest = previousNanos - MAX_DISORDER_NANOS;
        if (time.doubt().kind() == ImportTimeWarning.Kind.CLOCK_CHANGE && nanos < earliest) {
            long second = inSecondPass(nanos, ZoneId.of(time.doubt().zone()));
            nanos = second >= earliest ? second : nanos;
        }
        previousNanos = nanos == LogTimeParser.NONE ? previousNanos : nanos;
        return nanos;
    }

    private static long inSecondPass(long nanos, ZoneId zone) {
        Instant first = Instant.EPOCH.plusNanos(nanos);
        return nanos + first.until(first.atZone(zone).withLaterOffsetAtOverlap().toInstant()).toNanos();
    }
}
