package io.openwit.otlp.answer;

/// Determines from the times of a request's stored rows whether they identify the request. Not thread-safe.
///
/// Clocks that tick in milliseconds or microseconds give the same time to different events. Linux's coarse clock ticks
/// every 4 ms, although its values have nanosecond digits. So one time is never enough. A request needs two different
/// times with digits below the microsecond, or [#MIN_FRACTIONAL_TIMES] rows with different times that have a fraction
/// of a second.
///
/// Rejected and discarded rows count too. Whole seconds and absurd times never count, because a device without a clock
/// writes the same lines with the same times at each start.
public final class TimeUniquenessChecker {
    /// Equal processes that react to the same event can write the same number of lines in each of a few ticks.
    private static final int MIN_FRACTIONAL_TIMES = 8;

    private static final int MICROSECOND_NANOS = 1_000;
    private static final int SECOND_NANOS = 1_000_000_000;

    /// How well the times distinguish a request from others with the same content.
    public enum Precision {
        /// No row has a time. Equal requests may be any time apart.
        NONE,
        /// Equal requests happened at about the same time, but may contain different events.
        COARSE,
        /// The times identify the request. Equal requests are the same request.
        EXACT
    }

    private final DifferentTimes belowMicrosecond = new DifferentTimes(2);
    private final DifferentTimes belowSecond = new DifferentTimes(MIN_FRACTIONAL_TIMES);
    private boolean hasTimes;

    /// Begins a request.
    public void clear() {
        belowMicrosecond.count = 0;
        belowSecond.count = 0;
        hasTimes = false;
    }

    /// Adds the two times of each stored row.
    public void see(long[] times, long[] otherTimes, int count) {
        for (int i = 0; i < count && !hasNanoseconds(); i++) {
            see(times[i], otherTimes[i]);
        }
    }

    /// Adds the two times of a row, in nanoseconds since 1970; 0 means no time.
    public void see(long time, long otherTime) {
        hasTimes |= (time | otherTime) != 0;
        belowMicrosecond.add(withDigitsBelow(MICROSECOND_NANOS, time));
        belowMicrosecond.add(withDigitsBelow(MICROSECOND_NANOS, otherTime));
        if (!belowSecond.isFull()) {
            // A row counts once, because a client reads both of its times at almost the same moment.
            belowSecond.add(time % SECOND_NANOS != 0 ? time : withDigitsBelow(SECOND_NANOS, otherTime));
        }
    }

    private static long withDigitsBelow(int unitNanos, long time) {
        return time % unitNanos == 0 ? 0 : time;
    }

    /// Whether two different times have digits below the microsecond.
    public boolean hasNanoseconds() {
        return belowMicrosecond.isFull();
    }

    public boolean isExact() {
        return belowMicrosecond.isFull() || belowSecond.isFull();
    }

    /// Whether the times of both checkers together identify a request.
    public boolean isExactWith(TimeUniquenessChecker other) {
        return belowMicrosecond.isFullWith(other.belowMicrosecond) || belowSecond.isFullWith(other.belowSecond);
    }

    public Precision precision() {
        return isExact() ? Precision.EXACT : hasTimes ? Precision.COARSE : Precision.NONE;
    }

    /// The first different times, up to the number that identifies a request.
    private static final class DifferentTimes {
        private final long[] times;
        private int count;

        DifferentTimes(int needed) {
            times = new long[needed];
        }

        /// Ignores 0.
        void add(long time) {
            if (time != 0 && !isFull() && !contains(time)) {
                times[count++] = time;
            }
        }

        boolean isFull() {
            return count == times.length;
        }

        boolean isFullWith(DifferentTimes other) {
            int together = count;
            for (int i = 0; i < other.count; i++) {
                together += contains(other.times[i]) ? 0 : 1;
            }
            return together >= times.length;
        }

        private boolean contains(long time) {
            for (int i = 0; i < count; i++) {
                if (times[i] == time) {
                    return true;
                }
            }
            return false;
        }
    }
}
