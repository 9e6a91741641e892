package io.openwit.output.otlp;

import io.openwit.model.Clocks;
import io.openwit.model.Deadline;
import java.util.Optional;

/// The `max_rows_per_second` of one output. All senders of that output in a process share it: the handoff, a redrive, a
/// replay or a restore.
///
/// Each request reserves the time that its rows take at the rate, behind all earlier reservations. Its sender sends
/// nothing more until that time has passed, so busy senders take turns. A request counts whatever its answer is, and
/// an idle or failing output saves up only [#SLACK_NANOS].
///
/// A single second can exceed the limit by about one request. A drain and a stop keep to the limit too, so a stop
/// leaves the rest in the WAL after `shutdown.timeout_ms`.
///
/// Thread-safe.
public final class OutputRateLimit {
    private static final long SECOND_NANOS = 1_000_000_000L;

    /// A request to a quick backend has the rows of this time.
    private static final long SHORTEST_REQUEST_NANOS = 50_000_000L;

    /// A busy handoff polls every 20 ms, so it sends each request a little late. This allowance makes up for the delay.
    private static final long SLACK_NANOS = 25_000_000L;

    private static final int UNLIMITED = 0;

    private final Clocks clocks;
    private volatile int rowsPerSecond;

    /// The end of the last reservation, by the monotonic clock. Written with the lock.
    private volatile long reservedUntilNanos;

    /// @param rowsPerSecond empty for no limit
    public OutputRateLimit(Optional<Integer> rowsPerSecond, Clocks clocks) {
        this.clocks = clocks;
        reservedUntilNanos = clocks.monotonicNanos();
        set(rowsPerSecond);
    }

    /// Changes the limit from the next request on.
    public void set(Optional<Integer> newRowsPerSecond) {
        rowsPerSecond = newRowsPerSecond.orElse(UNLIMITED);
    }

    Pacer newPacer() {
        return new Pacer();
    }

    /// @return the end of the reservation
    private synchronized long reserve(long nanos) {
        long earliest = clocks.monotonicNanos() - SLACK_NANOS;
        reservedUntilNanos = earliest + Math.max(0, reservedUntilNanos - earliest) + nanos;
        return reservedUntilNanos;
    }

    /// Tells one sender when its next request may leave, and with how many rows. Owned by the sender's thread.
    final class Pacer {
        private final Deadline nextRequest = new Deadline(reservedUntilNanos);
        private long roundTripNanos;

        /// At least one row, and at most those of a second. A request to a distant backend has the rows of two round
        /// trips, so that one request in flight is enough to reach the rate.
        int maxRows() {
            int rate = rowsPerSecond;
            long nanos = Math.clamp(2 * roundTripNanos, SHORTEST_REQUEST_NANOS, SECOND_NANOS);
            return rate == UNLIMITED ? Integer.MAX_VALUE : (int) Math.max(1, rate * nanos / SECOND_NANOS);
        }

        /// 0 if the next request may leave.
        long waitNanos() {
            return rowsPerSecond == UNLIMITED ? 0 : nextRequest.nanosLeft(clocks.monotonicNanos());
        }

        void onSent(int rows) {
            int rate = rowsPerSecond;
            if (rate != UNLIMITED) {
                // A request that was filled just before the limit was lowered could otherwise reserve hours.
                nextRequest.makeDue(reserve(Math.min(rows, rate) * SECOND_NANOS / rate));
            }
        }

        void onTaken(long afterNanos) {
            roundTripNanos = afterNanos;
        }
    }
}
