package io.openwit.gateway;

import io.openwit.gateway.OpenBatch.Key;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.concurrent.Future;

/// Decides how long a small batch waits for further requests. Owned by one worker.
///
/// A batch waits for as many requests as were recently without an answer at the same time: those of the batch before
/// it, and those that arrived while that batch was in flight.
///
/// | clients | their batches |
/// |---|---|
/// | one that waits for each answer | close at once |
/// | several that wait for their answers | close when the last client has sent again |
/// | many that send independently | grow until one closes in each [#longestWait] |
///
/// The wait counts from the end of the batch before, so the first request after a pause never waits.
final class BatchLinger {
    /// A batch with this many rows waits for no further request.
    static final int WORTH_SEALING_ROWS = 1000;

    /// Most keys whose last batch is remembered. Beyond it, the oldest one is forgotten.
    static final int MAX_REMEMBERED = 1 << 14;

    /// The longest wait is this fraction of the batch timeout.
    private static final int TIMEOUT_SHARE = 20;

    private final long longestWaitNanos;

    /// The oldest one is first.
    private final LinkedHashMap<Key, LastBatch> lastBatches = new LinkedHashMap<>();

    /// @param answer of the batch's first request, which is answered before the others
    private record LastBatch(long sealedNanos, int requests, Future<?> answer) {}

    BatchLinger(Duration batchTimeout) {
        longestWaitNanos = longestWait(batchTimeout).toNanos();
    }

    /// The longest time from one small batch to the next, if a request waits for the next.
    static Duration longestWait(Duration batchTimeout) {
        return batchTimeout.dividedBy(TIMEOUT_SHARE);
    }

    /// Notes that a request has joined the batch.
    void joined(OpenBatch batch) {
        LastBatch last = lastBatches.get(batch.key());
        if (last != null) {
            int overlapping = last.answer.isDone() ? 0 : batch.parts().size();
            batch.expect(last.requests + overlapping, last.sealedNanos + longestWaitNanos);
        }
    }

    /// The moment from which the batch waits for no further request, by the monotonic clock.
    long endNanos(OpenBatch batch) {
        return batch.columns().rows() >= WORTH_SEALING_ROWS ? batch.firstNanos() : batch.expectsUntilNanos();
    }

    /// Notes that the batch, which has rows, is sealed.
    void sealed(OpenBatch batch, long now) {
        Future<?> answer = batch.parts().getFirst().request().outcome();
        lastBatches.putLast(batch.key(), new LastBatch(now, batch.parts().size(), answer));
        if (lastBatches.size() > MAX_REMEMBERED) {
            lastBatches.pollFirstEntry();
        }
    }
}
