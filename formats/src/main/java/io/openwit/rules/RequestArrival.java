package io.openwit.rules;

import io.openwit.model.Signal;
import io.openwit.model.TenantId;

/// When a request arrived, and how far the clock can be trusted.
///
/// @param nanos since 1970
/// @param firstNanos the same, or the arrival of the request from which a dead letter stems. It becomes the
///     `observed_time` of log records without one, and the `start_time` of spans without times
/// @param jumpNanos as [io.openwit.model.Clocks#jumpNanos]. A time is accepted if it is in range by the clock
///     before or after the jump
/// @param checksTimes whether the times of rows are checked by their distance from the arrival
public record RequestArrival(long nanos, long firstNanos, long jumpNanos, boolean checksTimes) {
    /// The times that rows may have, in nanoseconds since 1970.
    ///
    /// @param earliest an earlier time is out of range; 0 or later
    /// @param latest a later time is out of range
    /// @param oldestKept an earlier time is older than the retention; 0 if no time is
    public record AcceptedTimes(long earliest, long latest, long oldestKept) {
        public static final AcceptedTimes ALL = new AcceptedTimes(0, Long.MAX_VALUE, 0);

        /// Whether a row with this time is stored with it.
        public boolean contains(long time) {
            return time >= earliest && time <= latest && time >= oldestKept;
        }
    }

    public static RequestArrival at(long nanos) {
        return new RequestArrival(nanos, nanos, 0, true);
    }

    public static RequestArrival withoutTimeCheck(long nanos) {
        return new RequestArrival(nanos, nanos, 0, false);
    }

    public AcceptedTimes acceptedTimes(RowContentLimits limits, TenantId tenant, Signal signal) {
        if (!checksTimes) {
            return AcceptedTimes.ALL;
        }
        long early = nanos - Math.max(0, jumpNanos);
        long latest = nanos - Math.min(0, jumpNanos) + limits.maxFutureNanos();
        boolean overflows = latest < nanos;
        return new AcceptedTimes(Math.max(0, early - limits.maxPastNanos()), overflows ? Long.MAX_VALUE : latest,
                limits.oldestKept(tenant, signal, early));
    }
}
