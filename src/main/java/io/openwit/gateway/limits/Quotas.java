package io.openwit.gateway.limits;

import io.openwit.base.model.Clocks;
import io.openwit.base.model.Outcome.Throttled;
import io.openwit.base.model.TenantId;
import io.openwit.base.telemetry.Telemetry;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Applies the quotas of the tenants. Each gateway counts for itself. Thread-safe.
///
/// A request passes three checks: [#refuse] before its body is read, [#take] when its size is known, and
/// [TenantUse#decoded] when its rows are known, which never refuses but may leave a debt.
public final class Quotas {
    private final Supplier<Map<TenantId, Quota>> quotas;
    private final Clocks clocks;
    private final Telemetry telemetry;
    private final Jitter jitter;

    /// The use of each tenant that has, or had, a quota.
    private final Map<TenantId, TenantUse> uses = new ConcurrentHashMap<>();

    /// A quota of a tenant.
    public enum Kind {
        BYTES_PER_SECOND,
        ROWS_PER_SECOND,
        CONNECTIONS;

        /// The key in the tokens file, which is also the value of the metric label `quota`.
        private final String key = name().toLowerCase(Locale.ROOT);
    }

    /// @param quotas the present quotas; a tenant that is not in the map has none
    public Quotas(Supplier<Map<TenantId, Quota>> quotas, Clocks clocks, Telemetry telemetry, Jitter jitter) {
        this.quotas = quotas;
        this.clocks = clocks;
        this.telemetry = telemetry;
        this.jitter = jitter;
    }

    /// The use of a tenant's quota; null if the tenant has none.
    public @Nullable TenantUse of(TenantId tenant) {
        Quota quota = quotas.get().get(tenant);
        if (quota == null) {
            return null;
        }
        TenantUse use = uses.get(tenant);
        if (use == null) {
            use = uses.computeIfAbsent(tenant, _ -> new TenantUse(quota, clocks));
        }
        if (use.quota() != quota) {
            use.adopt(quota);
        }
        return use;
    }

    /// Refuses a request before its body is read, if its tenant has used up its bytes or rows.
    ///
    /// @return null if the request may come
    public @Nullable Throttled refuse(TenantId tenant, String source) {
        TenantUse use = of(tenant);
        if (use == null) {
            return null;
        }
        long bytesWait = use.bytes.waitNanos();
        long rowsWait = use.rows.waitNanos();
        return bytesWait == 0 && rowsWait == 0 ? null : reached(tenant, use, source, bytesWait, rowsWait);
    }

    /// Takes the bytes of a request, and the rows that it probably has.
    ///
    /// @param rows as returned by [TenantUse#expectedRows]
    /// @return null if the request was taken
    public @Nullable Throttled take(TenantId tenant, TenantUse use, long bytes, long rows, String source) {
        long rowsWait = use.rows.take(rows);
        long bytesWait = rowsWait > 0 ? 0 : use.bytes.take(bytes);
        if (rowsWait == 0 && bytesWait == 0) {
            return null;
        }
        if (rowsWait == 0) {
            use.rows.correct(-rows);
        }
        return reached(tenant, use, source, bytesWait, rowsWait);
    }

    private Throttled reached(TenantId tenant, TenantUse use, String source, long bytesWait, long rowsWait) {
        return bytesWait >= rowsWait
                ? reached(tenant, use, source, Kind.BYTES_PER_SECOND, use.quota().bytesPerSecond(), bytesWait)
                : reached(tenant, use, source, Kind.ROWS_PER_SECOND, use.quota().rowsPerSecond(), rowsWait);
    }

    /// Counts a reached quota, and creates the answer to the client.
    ///
    /// @param waitNanos until the quota allows more
    public Throttled reached(TenantId tenant, TenantUse use, String source, Kind kind, long limit, long waitNanos) {
        telemetry.metrics().requestRefused(source, tenant, "quota");
        telemetry.metrics().quotaRefused.labelValues(telemetry.metrics().tenant(tenant), kind.key).inc();
        if (use.isNews(kind)) {
            telemetry.audit().quotaReached(tenant.value(), kind.key, source);
        }
        // Clients that were refused together must not come back together.
        long nanos = Math.max(Permits.MIN_DELAY.toNanos(), waitNanos + jitter.around(waitNanos) / 4);
        return new Throttled(
                true,
                Duration.ofNanos(nanos),
                "tenant " + tenant + " has reached its quota: " + kind.key + "=" + limit);
    }
}
