package io.openwit.gateway;

import static io.openwit.telemetry.BatchCloseReason.ALONE;
import static io.openwit.telemetry.BatchCloseReason.BYTES;
import static io.openwit.telemetry.BatchCloseReason.IDLE;
import static io.openwit.telemetry.BatchCloseReason.MEMORY;
import static io.openwit.telemetry.BatchCloseReason.ROWS;
import static io.openwit.telemetry.BatchCloseReason.TIMEOUT;

import io.openwit.columnar.BatchSealer;
import io.openwit.columnar.BatchSealer.Codec;
import io.openwit.encoding.NoBufferMemoryException;
import io.openwit.gateway.OpenBatch.Key;
import io.openwit.gateway.limits.BufferPool;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.gateway.limits.WorkPermits;
import io.openwit.model.Batch;
import io.openwit.model.BatchId;
import io.openwit.model.Clocks;
import io.openwit.model.Deadline;
import io.openwit.model.Outcome.Unavailable;
import io.openwit.model.TenantId;
import io.openwit.telemetry.BatchCloseReason;
import io.openwit.telemetry.Metrics;
import io.openwit.telemetry.OwnSpanSampler;
import io.openwit.telemetry.Stage;
import io.openwit.telemetry.StageSpanAttribute;
import io.openwit.telemetry.Telemetry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The open batches of a worker. Each is sealed and sent when it is closed. Owned by that worker.
///
/// A batch is closed:
///
/// - at [#batchRows] rows or [#batchBytes] of OTLP, after the whole request or ordered run has been read;
/// - before a request that would exceed `batchBytes` or [#maxBatchRows], or that needs its own batch, and after a
///   request with its own batch;
/// - [#batchTimeout] after its first row;
/// - early, if no request of its tenant is waiting and [BatchLinger] expects none;
/// - if there are too many open batches, or too many bytes in them: the least recently used batch first.
///
/// So a part is never distributed over two batches by chance. A part larger than `batchBytes` is split, and each piece
/// gets its own batch.
final class OpenBatches {
    /// Up to this number of open batches, each is checked after every request that a busy worker reads.
    private static final int FEW_BATCHES = 64;

    /// The columns of a part may grow by this much without permits.
    private static final int MAX_UNCOVERED_BYTES = 1 << 20;

    /// The collector gives whole regions to a large array, which adds up to this fraction to the columns.
    private static final int ROUNDING_SHARE = 4;

    private static final Logger LOG = Logger.getLogger(OpenBatches.class.getName());

    private final GatewayConfig.Limits limits;
    private final int batchRows;
    private final int maxBatchRows;
    private final long batchBytes;
    private final Duration batchTimeout;
    private final IngestNodeDelivery delivery;
    private final Supplier<IngestNodeRoutes> routes;
    private final Clocks clocks;
    private final BatchOriginGenerator origins;
    private final Telemetry telemetry;
    private final Metrics metrics;
    private final BufferPool buffers;
    private final WorkPermits permits;
    private final ColumnsPool pool;
    private final BatchLinger linger;

    /// The open batches; the least recently used one is first.
    private final LinkedHashMap<Key, OpenBatch> open = new LinkedHashMap<>();

    private BatchSealer sealer;
    private long openBytes;

    /// The earliest timeout of an open batch, or an earlier moment. Undefined if no batch is open.
    private final Deadline firstTimeout = new Deadline(0);

    /// When an idle worker must check its open batches again. Undefined if no batch is open.
    private final Deadline nextCheck = new Deadline(0);

    OpenBatches(GatewayDependencies shared, IngestNodeDelivery delivery) {
        GatewayConfig config = shared.config();
        limits = config.limits();
        batchRows = config.keys().get(GatewaySettings.BATCH_SIZE);
        maxBatchRows = config.maxBatchRows();
        batchBytes = config.keys().get(GatewaySettings.BATCH_BYTES);
        batchTimeout = Duration.ofMillis(config.keys().get(GatewaySettings.BATCH_TIMEOUT_MS));
        this.delivery = delivery;
        routes = shared.routes();
        origins = shared.origins();
        pool = new ColumnsPool(limits.workers());
        linger = new BatchLinger(batchTimeout);
        buffers = shared.buffers();
        permits = new WorkPermits(shared.permits(), buffers);
        sealer = newSealer();
        clocks = shared.clocks();
        telemetry = shared.telemetry();
        metrics = telemetry.metrics();
    }

    /// The permits of the worker.
    WorkPermits permits() {
        return permits;
    }

    // --- filling ---

    /// Returns the batch for a part: the open one, or a new one if it has no room.
    ///
    /// @param bytes size of the part's request as OTLP
    /// @param needsOwnBatch whether the request needs its own batch
    OpenBatch join(Key key, int bytes, boolean needsOwnBatch) {
        OpenBatch batch = open.get(key);
        BatchCloseReason reason = batch == null ? null : needsOwnBatch ? ALONE : whyNoRoom(batch, bytes);
        if (batch != null && reason != null) {
            close(batch, reason);
            batch = null;
        }
        if (bytes > WorkPermits.MAX_USUAL_BYTES) {
            // Reused columns keep the memory of earlier rows, which could make this request seem too large for good.
            pool.clear();
        }
        if (batch == null) {
            batch = begin(key);
            if (open.isEmpty()) {
                firstTimeout.set(batch.firstNanos(), batchTimeout.toNanos());
            }
        }
        open.putLast(key, batch);
        if (needsOwnBatch) {
            batch.markFull(ALONE);
        }
        return batch;
    }

    /// The rows of the request are estimated from its size, so that few batches have to be split.
    ///
    /// Among many nodes, a small batch expects only its share of the request. If it gets all, it exceeds `batch_bytes`
    /// by a quarter at most.
    ///
    /// @return null if the batch has room
    private @Nullable BatchCloseReason whyNoRoom(OpenBatch batch, int requestBytes) {
        IngestNodeRoutes all = routes.get();
        boolean getsShare = all.areMany() && batch.bytes() <= batchBytes / 4;
        long bytes = batch.bytes() + requestBytes;
        if ((getsShare ? batch.bytes() + requestBytes / all.nodes().size() : bytes) > batchBytes) {
            return BYTES;
        }
        return batch.columns().rows() * bytes / Math.max(1, batch.bytes()) > maxBatchRows ? ROWS : null;
    }

    /// Creates a batch for a piece of a split part.
    OpenBatch openOwn(Key key) {
        OpenBatch batch = begin(key);
        batch.markFull(BYTES);
        return batch;
    }

    private OpenBatch begin(Key key) {
        OpenBatch batch = new OpenBatch(
                key,
                pool.take(key.signal(), key.tenant()),
                clocks.monotonicNanos(),
                telemetry.begin(Stage.BATCH));
        metrics.openBatches.inc();
        return batch;
    }

    /// Takes permits for the columns of a batch until its part ends. All parts of a request stay in memory until it has
    /// been read, and they can be several times its size.
    ///
    /// @throws NoBufferMemoryException there is no room
    void cover(OpenBatch batch) {
        long held = batch.columns().heldBytes();
        long more = Math.max(0, held + held / ROUNDING_SHARE - batch.coveredBytes);
        permits.take(more);
        batch.coveredBytes += more;
        if (permits.isLarge()) {
            pool.clear();
        }
    }

    /// As [#cover], but cheap enough for each resource. A request for many nodes can be large without a full piece.
    void coverIfGrown(OpenBatch batch) {
        if (batch.columns().partBytes() > batch.coveredBytes + MAX_UNCOVERED_BYTES) {
            cover(batch);
        }
    }

    private void uncover(OpenBatch batch) {
        permits.release(batch.coveredBytes);
        batch.coveredBytes = 0;
    }

    /// Counts the bytes that a part has added to its batch.
    void grow(OpenBatch batch) {
        openBytes += batch.grow();
    }

    /// Handles the end of a part. The batch is closed if it is full.
    void partEnded(OpenBatch batch) {
        if (batch.parts().isEmpty()) {
            partAbandoned(batch);
        } else if (batch.whyFull() instanceof BatchCloseReason reason) {
            close(batch, reason);
        } else if (hasEnoughRows(batch)) {
            close(batch, ROWS);
        } else if (batch.bytes() >= batchBytes) {
            close(batch, BYTES);
        } else {
            linger.joined(batch);
        }
        uncover(batch);
    }

    /// An ordered run gets as few batches as possible, because each takes a round trip to a remote node.
    private boolean hasEnoughRows(OpenBatch batch) {
        return batch.columns().rows() >= (batch.parts().getLast().request().isContinued() ? maxBatchRows : batchRows);
    }

    /// Handles a part that left no rows. The batch is dropped if it is empty.
    void partAbandoned(OpenBatch batch) {
        uncover(batch);
        if (batch.parts().isEmpty()) {
            forget(batch);
            batch.timing().close();
            pool.release(batch.columns());
        }
    }

    /// Drops a batch whose columns may be corrupt. All its requests are answered with *Unavailable*.
    void discard(OpenBatch batch) {
        uncover(batch);
        forget(batch);
        batch.timing().close();
        delivery.settle(batch.key(), batch.parts(), new Unavailable("the gateway failed to fill the batch"));
    }

    // --- closing ---

    boolean isEmpty() {
        return open.isEmpty();
    }

    /// How long an idle worker may wait until a batch must be closed.
    long nanosUntilDue(long maxNanos) {
        return open.isEmpty() ? maxNanos : Math.min(maxNanos, nextCheck.nanosLeft(clocks.monotonicNanos()));
    }

    /// Closes the batches that are due.
    ///
    /// While other requests wait, the batch of a tenant without waiting requests closes as early as on an idle worker.
    /// Otherwise the flood of one tenant would delay the others by the timeout. With many open batches that would cost
    /// too much.
    ///
    /// @param waits whether requests of a tenant are waiting
    /// @param idle whether no request is waiting
    /// @param grown whether a request was read after the last call
    /// @param hurry whether an idle worker closes all batches
    /// @return whether a batch was closed
    boolean closeDue(Predicate<TenantId> waits, boolean idle, boolean grown, boolean hurry) {
        if (open.isEmpty()) {
            return false;
        }
        long now = clocks.monotonicNanos();
        boolean early = idle || open.size() <= FEW_BATCHES;
        boolean mayBeDue = early ? grown || hurry || nextCheck.isDue(now) : firstTimeout.isDue(now);
        return mayBeDue && closeDue(now, tenant -> idle || early && !waits.test(tenant), idle && hurry);
    }

    /// Closes the batches that are due, and calculates when the next ones will be.
    private boolean closeDue(long now, Predicate<TenantId> idle, boolean all) {
        long timeout = batchTimeout.toNanos();
        int nodes = routes.get().nodes().size();
        List<OpenBatch> due = new ArrayList<>();
        long nextTimeout = now + timeout;
        long nextDue = now + timeout;
        for (OpenBatch batch : open.values()) {
            long timesOut = batch.firstNanos() + timeout;
            long dueAt =
                    idle.test(batch.key().tenant()) ? Math.min(timesOut, linger.endNanos(batch, nodes, now)) : timesOut;
            if (now - dueAt >= 0 || all) {
                due.add(batch);
            } else {
                nextTimeout = Math.min(nextTimeout, timesOut);
                nextDue = Math.min(nextDue, dueAt);
            }
        }
        firstTimeout.makeDue(nextTimeout);
        nextCheck.makeDue(nextDue);
        due.forEach(batch -> close(batch, now - batch.firstNanos() >= timeout ? TIMEOUT : IDLE));
        return !due.isEmpty();
    }

    /// Closes the least recently used batches while there are too many, or too many bytes in them.
    void closeSurplus() {
        while (open.size() > limits.maxOpenBatches() || openBytes > limits.maxOpenBytes()) {
            close(open.values().iterator().next(), MEMORY);
        }
    }

    /// Returns the memory that earlier batches have left behind.
    void clearPool() {
        pool.clear();
        sealer = newSealer();
    }

    /// The pool would round each piece of a large request up to a power of two.
    private BatchSealer newSealer() {
        return new BatchSealer(Codec.LZ4_FRAME,
                bytes -> permits.isLarge() ? new byte[bytes + RequestBody.SLACK_BYTES] : buffers.room(bytes));
    }

    /// Seals a batch and sends it.
    private void close(OpenBatch batch, BatchCloseReason reason) {
        forget(batch);
        linger.sealed(batch, clocks.monotonicNanos());
        Batch sealed;
        try (var timing = batch.timing()) {
            OwnSpanSampler spans = telemetry.spans();
            BatchId origin = origins.next(spans.mark(!batch.traces().isEmpty()));
            timing.rootOf(spans.batch(Optional.of(origin), null, batch.key().signal()), batch.traces())
                    .with(StageSpanAttribute.TENANT, batch.key().tenant().value())
                    .with(StageSpanAttribute.SIGNAL, batch.key().signal().label())
                    .with(StageSpanAttribute.ROWS, batch.columns().rows())
                    .with(StageSpanAttribute.REQUESTS, batch.parts().size());
            sealed = batch.columns().seal(sealer, batch.sources(origin));
        } catch (RuntimeException | Error e) {
            if (!isForContent(e) || !OpenBatch.haveRecords(batch.parts())) {
                LOG.log(Level.SEVERE, "batch not encoded: key=" + batch.key() + " requests=" + batch.parts().size(), e);
            }
            Throwable error = isForContent(e) ? e : null;
            delivery.settle(
                    batch.key(), batch.parts(), new Unavailable("the gateway failed to encode the batch", error));
            return;
        }
        pool.release(batch.columns());
        coverUntilAnswer(batch, sealed);
        metrics.batchesClosed.labelValues((sealed.header().rows() > maxBatchRows ? ROWS : reason).label()).inc();
        delivery.send(batch.key(), sealed.routedBy(batch.routingHashes(sealed.header())), batch.parts());
    }

    /// The sealed pieces of a large request can be larger than its body, whose permits cover those of other requests.
    private void coverUntilAnswer(OpenBatch batch, Batch sealed) {
        if (permits.isLarge()) {
            long bytes = Math.min(batch.coveredBytes, sealed.rows().array().length);
            permits.releaseAfter(batch.parts().getLast().request().outcome(), bytes);
            batch.coveredBytes -= bytes;
        }
    }

    /// Removes a batch from the open batches.
    private void forget(OpenBatch batch) {
        if (open.remove(batch.key(), batch)) {
            openBytes -= batch.bytes();
        }
        batch.markClosed();
        metrics.openBatches.dec();
    }

    /// Whether an error may be caused by the content of a request. Other errors, such as a full heap, can happen with
    /// any request.
    static boolean isForContent(Throwable error) {
        return error instanceof RuntimeException || error instanceof StackOverflowError;
    }
}
