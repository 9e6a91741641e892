package io.openwit.gateway.limits;

import io.openwit.base.model.Clocks;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Counts the unanswered requests of each tenant, signal and source. Clients that wait for their answers have a fixed
/// number of them, so a batch need not wait for more. Thread-safe.
public final class UnansweredRequests {
    /// The highest count is remembered for one to two of these periods.
    private static final long PERIOD_NANOS = 1_000_000_000L;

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

        public synchronized void onArrival() {
            long now = Math.floorDiv(clocks.monotonicNanos(), PERIOD_NANOS);
            if (now != period) {
                peakBefore = now == period + 1 ? peak : 0;
                peak = 0;
                period = now;
            }
            peak = Math.max(peak, ++present);
        }

        /// Call this before the client gets the answer.
        public synchronized void onAnswer() {
            present--;
        }

        /// Whether more requests were lately unanswered at the same time.
        public synchronized boolean expectsMore() {
            return present < Math.max(peak, peakBefore);
        }
    }
}
