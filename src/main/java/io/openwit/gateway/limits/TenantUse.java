package io.openwit.gateway.limits;

import io.openwit.base.model.Clocks;
import io.openwit.gateway.limits.Quotas.Kind;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/// What a tenant with a quota has used of it. Thread-safe.
public final class TenantUse {
    /// A reached quota is written to the audit file once in this time.
    static final long AUDIT_NANOS = 10_000_000_000L;

    /// The size of a row before the first one was decoded.
    private static final double FIRST_ROW_BYTES = 500;

    /// Weight of a request in the average size of a row.
    private static final double WEIGHT = 0.1;

    final QuotaBucket bytes;
    final QuotaBucket rows;
    final AtomicLong connections = new AtomicLong();

    private final Clocks clocks;
    private final Map<Kind, Long> auditedNanos = new EnumMap<>(Kind.class);
    private volatile Quota quota;
    private volatile double rowBytes = FIRST_ROW_BYTES;
    private volatile boolean isGuess = true;

    TenantUse(Quota quota, Clocks clocks) {
        this.clocks = clocks;
        bytes = new QuotaBucket(clocks);
        rows = new QuotaBucket(clocks);
        this.quota = quota;
        limit(quota);
    }

    public Quota quota() {
        return quota;
    }

    public long openConnections() {
        return connections.get();
    }

    /// Applies a quota that was read again. What was used stays used.
    synchronized void adopt(Quota changed) {
        if (!changed.equals(quota)) {
            limit(changed);
        }
        quota = changed;
    }

    private void limit(Quota to) {
        bytes.limit(to.bytesPerSecond(), to.burstSeconds());
        rows.limit(to.rowsPerSecond(), to.burstSeconds());
    }

    /// How many rows a request probably has, judged by the tenant's earlier ones. Without this estimate, many requests
    /// that come at once would all be taken before the first of them is decoded.
    public long expectedRows(long requestBytes) {
        return Math.max(1, Math.round(requestBytes / rowBytes));
    }

    /// Replaces the expected number of rows by the real one.
    public void decoded(long requestBytes, long expected, long actual) {
        rows.correct(actual - expected);
        if (actual > 0) {
            double measured = Math.max(1, (double) requestBytes / actual);
            rowBytes = isGuess ? measured : rowBytes + WEIGHT * (measured - rowBytes);
            isGuess = false;
        }
    }

    /// Whether the audit file should tell that this quota is reached.
    synchronized boolean isNews(Kind kind) {
        long now = clocks.monotonicNanos();
        Long before = auditedNanos.get(kind);
        if (before != null && now - before < AUDIT_NANOS) {
            return false;
        }
        auditedNanos.put(kind, now);
        return true;
    }
}
