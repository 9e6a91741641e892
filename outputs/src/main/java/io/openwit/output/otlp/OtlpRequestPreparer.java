package io.openwit.output.otlp;

import io.openwit.output.otlp.OtlpBackendConfig.Encoding;
import io.openwit.output.otlp.OtlpRequestPool.Buffers;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// Divides the backlog of a sender's queues into [PreparedRequests] for the pool. It reads the batches and chooses
/// their rows, in their order. Each batch goes to the pool at most once.
///
/// An output uses only one core if `select` leaves out over three quarters of the rows, or if `max_request_bytes`
/// exceeds its default.
///
/// Owned by the sender's thread.
final class OtlpRequestPreparer {
    /// Rows differ in size, so the estimate for a request stays a little below its limit.
    private static final double FILLED_SHARE = 0.95;

    private final OtlpRequestPool pool;
    private final OtlpRequestFiller filler;
    private final Encoding encoding;
    private final Runnable wakeHandoff;

    /// One more than the pool has threads, so that an output with a slow backend leaves buffers to the others.
    private final int maxHeld;
    private int held;

    /// @param wakeHandoff called by a thread of the pool when it has finished requests
    OtlpRequestPreparer(OtlpRequestPool pool, OtlpBackendConfig endpoint, OtlpRequestFiller filler,
            Runnable wakeHandoff) {
        this.pool = pool;
        this.filler = filler;
        this.wakeHandoff = wakeHandoff;
        encoding = endpoint.compression();
        // The memory of the pool does not hold larger requests.
        boolean fits = endpoint.maxRequestBytes() <= OtlpBackendConfig.DEFAULT_MAX_REQUEST_BYTES;
        maxHeld = fits ? pool.threads.threads() + 1 : 0;
    }

    /// Drops what the queue has no more use for, and gives the pool further batches. Ends the loan of [#take].
    ///
    /// @throws IOException a batch cannot be read; the call may be repeated
    void prepare(OutputRowQueue queue, int maxBytes) throws IOException {
        while (!queue.prepared.isEmpty() && (queue.isFailing() || queue.prepared.getFirst().isUsedUp())) {
            dropFirst(queue);
        }
        while (held < maxHeld && hasBacklog(queue) && queue.suitsPool(maxBytes)) {
            Buffers buffers = pool.takeBuffers();
            if (buffers == null || !startNext(queue, buffers, maxBytes)) {
                return;
            }
        }
    }

    private boolean hasBacklog(OutputRowQueue queue) {
        return queue.unpreparedBytes() >= (queue.prepared.isEmpty() ? 2L : 1L) * pool.minBacklogBytes;
    }

    /// @return false if the next batch is too large for the buffers
    private boolean startNext(OutputRowQueue queue, Buffers buffers, int maxBytes) throws IOException {
        PreparedRequests next = null;
        long rows = 0;
        try {
            for (InFlightOtlpBatch batch : queue.unprepared()) {
                long taken = next == null ? 0 : batch.offset - next.firstOffset;
                long withBatch = taken + batch.sealedBytes();
                boolean fillsRequest = taken >= pool.minBacklogBytes
                        && rows * queue.rowBytes * withBatch > FILLED_SHARE * maxBytes * taken;
                if (fillsRequest || withBatch > Buffers.MAX_SEALED_BYTES) {
                    break;
                }
                ByteBuffer sealed = filler.choose(batch);
                next = next == null ? new PreparedRequests(pool, buffers, batch.offset) : next;
                if (sealed != null) {
                    next.add(batch, sealed);
                    rows += batch.unsent().cardinality();
                }
                queue.preparedOffset = batch.offset + batch.sealedBytes();
            }
        } finally {
            if (next == null) {
                pool.recycle(buffers);
            } else {
                held++;
                queue.prepared.add(next);
                next.start(maxBytes, encoding, wakeHandoff);
            }
        }
        return next != null;
    }

    /// Takes the rows of the next request out of a queue that is due, and whose prepared requests have their turn.
    ///
    /// @return null if they are left to the filler; the body is valid until the next [#prepare]
    @Nullable
    OtlpRequest take(OutputRowQueue queue, int maxBytes) {
        OtlpRequest request = queue.prepared.getFirst().requests.poll();
        // Since the request was written, the backend may have lowered a limit, or a batch may have been withdrawn.
        if (request == null || request.bytes() > maxBytes || request.rows().rows() > queue.maxRows()
                || request.rows().livePieces().size() < request.rows().pieces().size()) {
            dropFirst(queue);
            return null;
        }
        queue.remove(request.rows());
        return request;
    }

    void dropAll(OutputRowQueue queue) {
        while (!queue.prepared.isEmpty()) {
            dropFirst(queue);
        }
    }

    private void dropFirst(OutputRowQueue queue) {
        queue.prepared.removeFirst().drop();
        held--;
    }
}
