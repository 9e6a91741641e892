package io.openwit.gateway.limits;

import io.openwit.model.Clocks;
import io.openwit.model.Deadline;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Counts the unanswered requests of each tenant, signal and source. Clients that wait for their answers have a fixed
/// number of them, so a batch need not wait for more. Thread-safe.
public final class UnansweredRequests {
    /// The highest count is remembered for one to two of these periods.
    private static final long PERIOD_NANOS = 1_000_000_000L;

    /// Clients have waited for the gateway if they have sent in a short burst, have been silent for at least this long
    /// until an answer, and resume right after it.
    private static final long MIN_SILENCE_NANOS = 20_000_000L;

    /// After so many such waits in a row, no further requests are expected for [#NO_WAIT_NANOS].
    private static final int MAX_CLIENT_WAITS = 4;
    private static final long NO_WAIT_NANOS = 10 * PERIOD_NANOS;

    /// Tenants that share a slot wait for each other's requests, which only delays their small batches.
    private static final int SLOTS = 4_093;

    private final Clocks clocks;
    private final Map<Integer, Count> counts = new ConcurrentHashMap<>();

    public UnansweredRequests(Clocks clocks) {
        this.clocks = clocks;
    }

    public Count of(TenantId tenant, Signal signal, String source) {
        int hash = (31 * tenant.hashCode() + source.hashCode()) * 3 + signal.ordinal();
        return counts.computeIfAbsent(Math.floorMod(hash, SLOTS), _ -> new Count());
    }

    public final class Count {
        private int present;
        private long period;
        private int peak;
        private int peakBefore;
        private int clientWaits;
        private long arrivedNanos = clocks.monotonicNanos();
        private long answeredNanos = arrivedNanos;
        private long resumedNanos = arrivedNanos;
        private final Deadline noWaitEnd = new Deadline(arrivedNanos);

        public synchronized void onArrival() {
            countClientWaits(clocks.monotonicNanos());
            long now = Math.floorDiv(arrivedNanos, PERIOD_NANOS);
            if (now != period) {
                peakBefore = now == period + 1 ? peak : 0;
                peak = 0;
                period = now;
            }
            peak = Math.max(peak, ++present);
        }

        /// An occasional request raises the peak above the number of clients that wait for their answers.
        private void countClientWaits(long now) {
            long silence = answeredNanos - arrivedNanos;
            if (silence >= MIN_SILENCE_NANOS) {
                boolean hasWaited = now - answeredNanos < silence / 4 && arrivedNanos - resumedNanos < silence / 2;
                clientWaits = hasWaited ? clientWaits + 1 : 0;
                resumedNanos = now;
            }
            if (clientWaits == MAX_CLIENT_WAITS) {
                clientWaits = 0;
                noWaitEnd.set(now, NO_WAIT_NANOS);
            }
            arrivedNanos = now;
        }

        /// Call this before the client gets the answer.
        public synchronized void onAnswer() {
            present--;
            answeredNanos = clocks.monotonicNanos();
        }

        /// Whether more requests were lately unanswered at the same time.
        public synchronized boolean expectsMore() {
            return present < Math.max(peak, peakBefore) && noWaitEnd.isDue(arrivedNanos);
        }
    }
}
