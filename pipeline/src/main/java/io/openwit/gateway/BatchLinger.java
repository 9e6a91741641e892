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
///
/// With [many][IngestNodeRoutes#areMany] ingest nodes, each gets few rows in that time. If the worker seals many
/// batches, each then waits up to [#WAIT_PER_NODE] for each node, but only until the gateway has as many unanswered
/// requests as it had lately.
///
/// Design note: a batch costs about as much as a hundred rows, so small requests must share batches. But a fixed wait
/// slows down a client that waits for each answer.
final class BatchLinger {
    /// A batch with this many rows waits for no further request.
    static final int WORTH_SEALING_ROWS = 1000;

    /// Most keys whose last batch is remembered. Beyond it, the oldest one is forgotten.
    static final int MAX_REMEMBERED = 1 << 14;

    /// The longest wait is this fraction of the batch timeout.
    private static final int TIMEOUT_SHARE = 20;

    /// In this time, a gateway with 100,000 rows a second gets 600. So it sends fewer than 200 small batches a second.
    private static final Duration WAIT_PER_NODE = Duration.ofMillis(6);

    /// Keeps the answer within 200 ms, however many nodes there are.
    private static final Duration MAX_WAIT = Duration.ofMillis(180);

    /// Batches that are this far apart on average cost little, so they do not wait that long.
    private static final Duration CHEAP_INTERVAL = Duration.ofMillis(8);

    /// The waits begin at the first of these values of [#excessNanos], which the second limits.
    private static final Duration ALLOWED_EXCESS = Duration.ofMillis(250);
    private static final Duration MAX_EXCESS = Duration.ofSeconds(2);

    /// The last expected request may reach another worker, which does not wake this one.
    private static final Duration RECHECK = Duration.ofMillis(5);

    private final long longestWaitNanos;

    /// The oldest one is first.
    private final LinkedHashMap<Key, LastBatch> lastBatches = new LinkedHashMap<>();

    /// How far the worker was ahead of one batch in each [#CHEAP_INTERVAL] when it sealed the last one.
    private long excessNanos;
    private long sealedNanos;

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

    /// The moment from which the batch may wait for no further request, by the monotonic clock.
    ///
    /// @param nodes how many take new rows
    long endNanos(OpenBatch batch, int nodes, long now) {
        if (batch.columns().rows() >= WORTH_SEALING_ROWS) {
            return batch.firstNanos();
        }
        long end = batch.firstNanos() + Math.min(nodes * WAIT_PER_NODE.toNanos(), MAX_WAIT.toNanos());
        boolean isBusy = excessAt(batch.firstNanos()) > ALLOWED_EXCESS.toNanos();
        return isBusy && now - end < 0 && batch.parts().getLast().request().expectsOthers()
                ? Math.min(end, now + RECHECK.toNanos())
                : batch.expectsUntilNanos();
    }

    /// Notes that the batch, which has rows, is sealed.
    void sealed(OpenBatch batch, long now) {
        excessNanos = Math.min(excessAt(now) + CHEAP_INTERVAL.toNanos(), MAX_EXCESS.toNanos());
        sealedNanos = now;
        Future<?> answer = batch.parts().getFirst().request().outcome();
        lastBatches.putLast(batch.key(), new LastBatch(now, batch.parts().size(), answer));
        if (lastBatches.size() > MAX_REMEMBERED) {
            lastBatches.pollFirstEntry();
        }
    }

    private long excessAt(long nanos) {
        return Math.clamp(excessNanos - (nanos - sealedNanos), 0, excessNanos);
    }
}
