package io.openwit.sampling;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.columnar.read.DecodedColumn;
import io.openwit.fairness.TenantCapacityLimiter;
import io.openwit.model.Clocks;
import io.openwit.model.TenantId;
import io.openwit.telemetry.Alarms;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;

/// Divides the room for kept traces among the tenants, so that the errors of one do not end the sampling of all. Only
/// tenants that hold ids are remembered. Owned by the finder's thread.
///
/// Services have no shares. A trace crosses services, so doubt about one service would cut traces.
final class KeptTraceShares {
    private static final long SLOT_NANOS = Duration.ofMinutes(1).toNanos();
    private static final int MAX_SERVICE_BYTES = 128;

    private final TenantCapacityLimiter limiter;
    private final Clocks clocks;
    private final long heldNanos;

    /// The ids that the tenants have taken, the oldest first.
    private final Deque<Slot> slots = new ArrayDeque<>();

    private final Map<TenantId, BusiestService> services = new HashMap<>();

    private record Slot(long fromNanos, Map<TenantId, Long> ids) {}

    /// The service that has found most of a tenant's ids, if there is one. Source: Boyer and Moore, "MJRTY".
    private static final class BusiestService {
        /// Limits how long a service stays the answer after another one has overtaken it.
        private static final int MAX_LEAD = 1 << 12;

        private byte[] name = {};
        private int lead;

        void count(DecodedColumn names, int row) {
            int from = names.isNull(row) ? 0 : names.from(row);
            int end = names.isNull(row) ? 0 : from + Math.min(names.length(row), MAX_SERVICE_BYTES);
            if (Arrays.equals(name, 0, name.length, names.bytes(), from, end)) {
                lead = Math.min(MAX_LEAD, lead + 1);
            } else if (lead > 0) {
                lead--;
            } else {
                name = Arrays.copyOfRange(names.bytes(), from, end);
            }
        }
    }

    KeptTraceShares(Duration wait, Clocks clocks) {
        this.clocks = clocks;
        limiter = new TenantCapacityLimiter(clocks);
        heldNanos = KeptTraceGate.KEPT_NANOS + wait.toNanos();
    }

    /// Whether the tenant may take more ids. Call this for each batch, so that no other tenant counts as alone.
    boolean admits(TenantId tenant, int room) {
        while (!slots.isEmpty() && clocks.monotonicNanos() - slots.getFirst().fromNanos > heldNanos + SLOT_NANOS) {
            slots.removeFirst().ids.forEach(limiter::give);
            services.keySet().removeIf(each -> limiter.held(each) == 0);
        }
        return limiter.admits(tenant, 0, room) && room > 0;
    }

    void take(TenantId tenant, int ids) {
        long now = clocks.monotonicNanos();
        if (slots.isEmpty() || now - slots.getLast().fromNanos > SLOT_NANOS) {
            slots.add(new Slot(now, new HashMap<>()));
        }
        slots.getLast().ids.merge(tenant, (long) ids, Long::sum);
        limiter.take(tenant, ids);
    }

    /// Counts a row that makes its trace kept, whether or not there is room for its id.
    void count(TenantId tenant, DecodedColumn serviceNames, int row) {
        services.computeIfAbsent(tenant, _ -> new BusiestService()).count(serviceNames, row);
    }

    /// Why the traces of a tenant that [#admits] has refused are in doubt.
    String refusal(TenantId tenant) {
        byte[] service = services.getOrDefault(tenant, new BusiestService()).name;
        return "a tenant has used up its share of the kept traces (only its own traces are affected"
                + Alarms.rowsByTenant(tenant + ", most of them of the service "
                        + new String(service, UTF_8).replaceAll("[\\p{C})]", "?"))
                + ")";
    }
}
