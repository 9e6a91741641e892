package io.openwit.cluster;

import io.openwit.base.model.Clocks;
import io.openwit.base.model.TenantId;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLongArray;

/// Whether a retry of a tenant may reach another ingest node than the first copy did. Thread-safe.
final class RecentlyReroutedTenants {
    /// How long clients repeat a request: the default of the OpenTelemetry Collector, which retries longest.
    static final Duration RETRY_WINDOW = Duration.ofMinutes(5);

    /// Tenants share this many slots, so that memory does not grow with their number. A tenant that shares a slot with
    /// an unsettled one only causes needless questions.
    private static final int SLOTS = 1024;

    private final Clocks clocks;

    /// When the tenants of each slot are settled again, by the monotonic clock.
    private final AtomicLongArray untilNanos = new AtomicLongArray(SLOTS);

    /// All tenants begin unsettled, because a gateway that starts does not know the earlier routing tables.
    RecentlyReroutedTenants(Clocks clocks) {
        this.clocks = clocks;
        beginForAll();
    }

    void beginForAll() {
        long until = clocks.monotonicNanos() + RETRY_WINDOW.toNanos();
        for (int slot = 0; slot < SLOTS; slot++) {
            untilNanos.set(slot, until);
        }
    }

    void beginFor(TenantId tenant) {
        untilNanos.set(slot(tenant), clocks.monotonicNanos() + RETRY_WINDOW.toNanos());
    }

    boolean contains(TenantId tenant) {
        return clocks.monotonicNanos() - untilNanos.get(slot(tenant)) < 0;
    }

    private static int slot(TenantId tenant) {
        return Math.floorMod(tenant.value().hashCode(), SLOTS);
    }
}
