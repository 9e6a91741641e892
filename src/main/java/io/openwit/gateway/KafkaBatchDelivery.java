package io.openwit.gateway;

import io.openwit.base.model.Batch;
import io.openwit.base.model.BatchHeader;
import io.openwit.base.model.BatchHeader.SourceRange;
import io.openwit.base.model.DuplicateLookup;
import io.openwit.base.model.MalformedBatchException;
import io.openwit.base.model.Outcome;
import io.openwit.base.model.Outcome.Accepted;
import io.openwit.base.model.Outcome.Rejected;
import io.openwit.base.model.Outcome.Throttled;
import io.openwit.base.model.Outcome.Unavailable;
import io.openwit.base.model.RowMask;
import io.openwit.base.model.Signal;
import io.openwit.base.stepper.Backoff;
import io.openwit.base.telemetry.BatchSamplingMark;
import io.openwit.gateway.OpenBatch.Part;
import io.openwit.gateway.limits.Jitter;
import io.openwit.wire.columnar.BatchSealer;
import io.openwit.wire.columnar.read.DecodedBatchRows;
import io.openwit.wire.columnar.read.SealedBatchDecoder;
import io.openwit.wire.columnar.read.SelectedRowsBatchBuilder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Delivers one batch of Kafka records to a cluster, so that each row is stored once. Owned by one virtual thread.
///
/// A batch's *origin* is the id that the gateway gives it. The storage role keeps one batch for each origin.
///
/// - A batch with an unknown outcome keeps its origin, and is sent until a node accepts it or a partition is revoked.
/// - An ingest node stores all rows or none, so all copies are equal. The gateway removes duplicates beforehand.
/// - Records that may have been sent under another origin are first claimed at all ingest nodes.
///
/// `docs/internals/decisions/0046-kafka-waits-for-certainty.md` shows why.
final class KafkaBatchDelivery {
    private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(50), Duration.ofMillis(500));

    /// The memory for a batch that is decoded to remove rows.
    static final long MAX_OPENED_BYTES = 512L << 20;

    private final GatewayDependencies shared;
    private final Jitter jitter;
    private final Supplier<FailedDeliveryAttempts> newAttempts;
    private final List<PendingRequest> requests;
    private final int allRows;

    /// Without the rows that have turned out to be duplicates; null if all have.
    private @Nullable Batch batch;

    /// Whether a node may have the batch although it has not said so.
    private boolean isInDoubt;

    private boolean mustClaim;

    /// Whether a node has refused the batch because it has some of the rows.
    private boolean isPartlyKnown;

    /// See [#keepRepeats].
    private RowMask repeats = RowMask.NONE;

    private int pauses;

    KafkaBatchDelivery(GatewayDependencies shared, Jitter jitter, Supplier<FailedDeliveryAttempts> newAttempts,
            Batch batch, List<Part> parts) {
        this.shared = shared;
        this.jitter = jitter;
        this.newAttempts = newAttempts;
        this.batch = batch;
        requests = parts.stream().map(Part::request).filter(PendingRequest::isFromKafka).toList();
        allRows = batch.header().rows();
        mustClaim = requests.stream().anyMatch(request -> request.assignment().mayRepeat(request.records()));
    }

    /// @param send makes one attempt
    Outcome deliver(IngestNodeRoute first, BiFunction<IngestNodeRoute, Batch, Outcome> send)
            throws MalformedBatchException {
        FailedDeliveryAttempts attempts = newAttempts.get();
        long waitingSinceNanos = shared.clocks().monotonicNanos();
        for (IngestNodeRoute to = first;;) {
            long waitedNanos = shared.clocks().monotonicNanos() - waitingSinceNanos;
            boolean maySend = removeDuplicates(
                    (ClusterIngestNode) to.node(), waitedNanos < ClusterIngestNode.CLAIM_LIMIT.toNanos());
            if (batch == null) {
                return accepted(new Accepted(0, 0, 0, ""));
            }
            if (requests.stream().anyMatch(request -> request.assignment().isRevoked())) {
                return new Unavailable("a partition of the batch was revoked");
            }
            Outcome outcome =
                    maySend ? send.apply(to, new Batch(batch.header().exclusive(repeats), batch.rows())) : null;
            waitingSinceNanos = maySend ? shared.clocks().monotonicNanos() : waitingSinceNanos;
            switch (outcome) {
                case null -> pause();
                case Accepted accepted -> {
                    return accepted(accepted);
                }
                case Rejected rejected -> {
                    return rejected;
                }
                case Throttled refusal when refusal.equals(DuplicateLookup.PARTLY_KNOWN) -> {
                    isPartlyKnown = true;
                    pause();
                }
                case Throttled refusal when refusal.equals(DuplicateLookup.CLAIMED) -> {
                    mustClaim = true;
                    pause();
                }
                case Throttled noRoom -> attempts.refused(to, noRoom);
                case Unavailable _ -> {
                    // The same node is tried until it counts as failing, which spares the outputs a second copy.
                    isInDoubt = true;
                    requests.forEach(PendingRequest::noteMayBeStored);
                    pause();
                }
            }
            Optional<IngestNodeRoute> next = attempts.next();
            if (next.isEmpty() && !isInDoubt) {
                return attempts.outcome();
            }
            if (next.isEmpty()) {
                pause();
                attempts = newAttempts.get();
            } else if (!next.get().name().equals(to.name())) {
                shared.telemetry().metrics().reroutes
                        .labelValues(outcome instanceof Throttled ? "no_room" : "no_answer").inc();
            }
            to = next.orElse(to);
        }
    }

    /// Whether no attempt can still read the memory of the batch.
    boolean hasReleasedBatch() {
        return !isInDoubt;
    }

    private void pause() {
        shared.clocks().pause(jitter.around(BACKOFF.pauseNanos(pauses++)));
    }

    private Accepted accepted(Accepted ofRest) {
        requests.forEach(PendingRequest::noteMayBeStored);
        return ofRest.plus(new Accepted(0, allRows - (batch == null ? 0 : batch.header().rows()), 0, ""));
    }

    /// @return false if the batch has to wait for the answer of a node
    private boolean removeDuplicates(ClusterIngestNode node, boolean mayWait) throws MalformedBatchException {
        Batch before = Objects.requireNonNull(batch);
        RowMask known = RowMask.NONE;
        // Spans and points are also duplicates by their content.
        boolean hasIdentity = before.header().signal() != Signal.LOGS;
        if (mustClaim || isInDoubt && isPartlyKnown) {
            if (!(node.claim(before.header(), mayWait).orElse(null) instanceof ClusterIngestNode.Claim claim)) {
                if (mustClaim || !hasIdentity) {
                    return false;
                }
                keepRepeats(before, node.lookUp(before.header(), true));
                return true;
            }
            mustClaim = false;
            known = claim.known();
            if (claim.isComplete() && known.isEmpty() && before.header().rows() == allRows) {
                requests.forEach(request -> request.assignment().markNotStored(request.records()));
            }
        } else if (!isInDoubt && (hasIdentity || isPartlyKnown)) {
            known = node.lookUp(before.header(), isPartlyKnown);
        }
        isPartlyKnown = false;
        if (!known.isEmpty()) {
            requests.forEach(PendingRequest::noteMayBeStored);
            batch = known.count() == before.header().rows() ? null : without(before, known);
            repeats = RowMask.NONE;
        }
        return true;
    }

    /// Lets the batch be stored whole, although a producer has also sent some of its rows in other records. A silent
    /// node may already have the batch. If the other rows were sent with a new origin, they would be stored twice.
    private void keepRepeats(Batch whole, RowMask known) {
        isPartlyKnown = false;
        if (known.count() == whole.header().rows()) {
            batch = null;
            return;
        }
        int counted = repeats.count();
        repeats = repeats.union(known);
        shared.telemetry().metrics().possibleDuplicates.labelValues("node_not_asked").inc(repeats.count() - counted);
    }

    /// The rest gets a new origin, because storage takes all batches with one origin to have the same rows.
    private Batch without(Batch whole, RowMask duplicates) throws MalformedBatchException {
        BatchHeader header = whole.header();
        BitSet kept = new BitSet();
        IntStream.range(0, header.rows()).filter(row -> !duplicates.contains(row)).forEach(kept::set);
        List<SourceRange> sources = new ArrayList<>(header.sources());
        BatchSamplingMark mark = BatchSamplingMark.of(header.origin().orElseThrow());
        sources.addFirst(SourceRange.ofOrigin(shared.origins().next(mark)));
        int rows = kept.cardinality();
        BatchHeader.Writer rest = new BatchHeader.Writer(header.signal(), header.tenant(), rows, rows, sources)
                .sourceBytes(header.sourceBytes() * rows / header.rows())
                .times(header.minTime(), header.maxTime());
        long[] times = header.recordTimes();
        kept.stream().forEach(row -> rest
                .row(header.fingerprintHigh(row), header.fingerprintLow(row), header.matchesAlone(row))
                .part(times[row], 0, 1, false));
        // Decoded rows are several times as large, so a gateway decodes one batch at a time.
        synchronized (shared) {
            DecodedBatchRows opened =
                    new SealedBatchDecoder(MAX_OPENED_BYTES).open(header.signal(), whole.rows().duplicate());
            return new Batch(rest.finish(),
                    SelectedRowsBatchBuilder.keep(opened, kept, new BatchSealer(BatchSealer.Codec.LZ4_FRAME)));
        }
    }
}
