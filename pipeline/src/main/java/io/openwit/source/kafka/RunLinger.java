package io.openwit.source.kafka;

import io.openwit.gateway.GatewaySettings;
import io.openwit.gateway.RecordRun;
import io.openwit.gateway.limits.Admission;
import io.openwit.keys.ConfigValues;

/// Decides which open runs wait for further records, up to a `batch_timeout_ms` that the operator has set. Not
/// thread-safe.
///
/// The runs wait in the source and not in the gateway's batches, so a stop or a rebalance can submit them at once.
///
/// While few records arrive, a run waits 100 ms by default, and its records count as lag meanwhile.
final class RunLinger {
    /// The waiting runs may take this fraction of the source's bytes, and of the gateway's requests.
    private static final int SHARE = 8;

    /// A run that fills within this time shows a backlog. Its partition then does not wait for as long.
    static final long BACKLOG_NANOS = 500_000_000L;

    /// A larger record may have many rows, so it waits only after an answer has shown how many.
    private static final int SMALL_RECORD_BYTES = 2 << 10;

    /// 0 or less if no run waits.
    private final long timeoutNanos;
    private final int batchRows;
    private final int maxRuns;
    private final FetchLimiter limiter;
    private final Admission admission;

    /// The runs that [#keepsOpen] has kept since [#recount].
    private int runs;
    private long bytes;

    RunLinger(ConfigValues keys, FetchLimiter limiter, Admission admission) {
        this.limiter = limiter;
        this.admission = admission;
        boolean isSet = !keys.where(GatewaySettings.BATCH_TIMEOUT_MS).isEmpty();
        // A record may have waited in the client while the source did not poll.
        timeoutNanos =
                isSet ? keys.get(GatewaySettings.BATCH_TIMEOUT_MS) * 1_000_000L - KafkaSource.LINGER.toNanos() : 0;
        batchRows = keys.get(GatewaySettings.BATCH_SIZE);
        maxRuns = keys.get(GatewaySettings.BUFFER_MESSAGES) / SHARE;
    }

    /// Begins a pass over all open runs.
    void recount() {
        runs = 0;
        bytes = 0;
    }

    /// The bytes of the runs that waited in the last pass.
    long bytes() {
        return bytes;
    }

    boolean keepsOpen(PartitionReadState state, FetchedRun run, long now) {
        boolean waits = now - run.openedNanos() < timeoutNanos && !mayFillBatch(state, run)
                && !state.runs().isOfBacklog(run) && !state.paused() && !limiter.isFull(state)
                && runs < maxRuns && bytes + run.bytes() <= limiter.maxBytes() / SHARE && !admission.isHalfFull();
        if (waits) {
            runs++;
            bytes += run.bytes();
        }
        return waits;
    }

    /// The records are not decoded yet, so their rows are estimated from the partition's last answer.
    private boolean mayFillBatch(PartitionReadState state, FetchedRun run) {
        RecordRun records = run.records();
        double rowsPerRecord = state.runs().rowsPerRecord();
        return run.isFull() || records.size() * Math.max(1, rowsPerRecord) >= batchRows
                || rowsPerRecord == 0 && records.body().length() > records.size() * SMALL_RECORD_BYTES;
    }
}
