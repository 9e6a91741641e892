package io.openwit.gateway;

import io.openwit.columnar.BatchSealer;
import io.openwit.columnar.read.SelectedRowsBatchBuilder;
import io.openwit.gateway.OpenBatch.Part;
import io.openwit.gateway.limits.Jitter;
import io.openwit.model.Batch;
import io.openwit.model.BatchHeader;
import io.openwit.model.BatchHeader.SourceRange;
import io.openwit.model.Invariant;
import io.openwit.model.KafkaRecordHolders;
import io.openwit.model.MalformedBatchException;
import io.openwit.model.NodeId;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Accepted;
import io.openwit.model.Outcome.Rejected;
import io.openwit.model.Outcome.Throttled;
import io.openwit.model.Outcome.Unavailable;
import io.openwit.model.RowMask;
import io.openwit.model.Signal;
import io.openwit.stepper.Backoff;
import io.openwit.telemetry.BatchSamplingMark;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/// Delivers one batch of Kafka records to a cluster, so that each row is stored once. Owned by one virtual thread.
///
/// A batch's *origin* is the id that the gateway gives it. The storage role keeps one batch for each origin.
///
/// - A batch with an unknown outcome keeps its origin, and is sent until a node accepts it or a partition is revoked.
/// - An ingest node stores all rows or none, so all copies are equal. The gateway removes duplicates beforehand.
/// - Records that may have been sent under another origin are first claimed at the nodes that may have them.
///
/// `docs/internals/decisions.md#kafka-waits-until-the-cluster-is-certain` shows why.
final class KafkaBatchDelivery {
    private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(50), Duration.ofMillis(500));

    /// A commit usually takes a few milliseconds.
    private static final Backoff COMMIT_BACKOFF = new Backoff(Duration.ofMillis(4), Duration.ofMillis(200));

    /// What the batch does next. It begins with `Claim` if a node may have its records, and otherwise with `LookUp`.
    /// It ends in any state if one of its partitions is revoked, or if all its rows are duplicates.
    ///
    /// | state | event | next state |
    /// |---|---|---|
    /// | `Claim` | a node is silent | `Claim`, up to [ClusterIngestNode#CLAIM_LIMIT]; `End` if a partition is ending |
    /// | `Claim` | the nodes have answered | `LookUp` |
    /// | `LookUp`, `FindRepeats` | the nodes have answered | `Send` |
    /// | `FindRepeats` | a node that may have this batch of logs is silent | `FindRepeats` |
    /// | `Send` | no confirmed commit lists the node | `Send` |
    /// | `Send` | accepted or rejected | `End` |
    /// | `Send` | another gateway has claimed the offsets | `Claim` |
    /// | `Send` | the node has some of the rows | `FindRepeats` |
    /// | `Send` | no answer, or no room | `LookUp`; `End` if no node has room and none may have the batch |
    private sealed interface State {}

    /// Claims the offsets, and removes the rows that the nodes have.
    private record Claim(long sinceNanos) implements State {}

    /// Removes the spans and points that other nodes have, while resources may have moved.
    private record LookUp() implements State {}

    /// Removes the rows for which a node has refused the batch.
    private record FindRepeats(long sinceNanos) implements State {}

    /// @param waits how often the batch has waited for the commit
    private record Send(int waits) implements State {}

    private record End(Outcome outcome) implements State {}

    private final GatewayDependencies shared;
    private final Jitter jitter;
    private final Supplier<FailedDeliveryAttempts> newAttempts;
    private final BiFunction<IngestNodeRoute, Batch, Outcome> send;
    private final List<PendingRequest> requests;
    private final int allRows;

    /// The nodes that may have the batch although they have not said so.
    private final Set<NodeId> inDoubt = new HashSet<>();

    /// Without the rows that have turned out to be duplicates.
    private Batch batch;

    /// See [#keepRepeats].
    private RowMask repeats = RowMask.NONE;

    private FailedDeliveryAttempts attempts;
    private IngestNodeRoute to;
    private int pauses;

    /// @param send makes one attempt
    KafkaBatchDelivery(GatewayDependencies shared, Jitter jitter, Supplier<FailedDeliveryAttempts> newAttempts,
            BiFunction<IngestNodeRoute, Batch, Outcome> send, IngestNodeRoute first, Batch batch, List<Part> parts) {
        this.shared = shared;
        this.jitter = jitter;
        this.newAttempts = newAttempts;
        this.send = send;
        this.batch = batch;
        requests = parts.stream().map(Part::request).filter(PendingRequest::isFromKafka).toList();
        allRows = batch.header().rows();
        attempts = newAttempts.get();
        to = first;
    }

    Outcome deliver() throws MalformedBatchException {
        State state = holders().equals(KafkaRecordHolders.NONE) ? new LookUp() : new Claim(now());
        while (!(state instanceof End(Outcome outcome))) {
            state = isAny(KafkaAssignment::isRevoked) ? revoked() : switch (state) {
                case Claim claim -> claim(claim);
                case LookUp _ -> lookUp();
                case FindRepeats find -> findRepeats(find);
                case Send waiting -> send(waiting);
                case End end -> end;
            };
        }
        return outcome;
    }

    /// Whether no attempt can still read the memory of the batch.
    boolean mayReuseMemory() {
        return inDoubt.isEmpty();
    }

    private State claim(Claim state) throws MalformedBatchException {
        if (tryClaim(state.sinceNanos).orElse(null) instanceof RowMask known) {
            return remove(known, new LookUp());
        }
        return isAny(KafkaAssignment::isEnding) ? revoked() : retry(state);
    }

    /// @return the rows that the nodes have; empty if the batch has to wait for a node
    private Optional<RowMask> tryClaim(long sinceNanos) {
        boolean mayWait = now() - sinceNanos < ClusterIngestNode.CLAIM_LIMIT.toNanos();
        return node().claim(batch.header(), holders(), mayWait).map(claim -> {
            if (claim.known().count() < batch.header().rows()) {
                // A reader that has been replaced could have undone the claim of its successor.
                requests.forEach(request -> request.assignment().requireCommit());
            }
            if (claim.isComplete() && claim.known().isEmpty() && batch.header().rows() == allRows) {
                requests.forEach(request -> request.assignment().markNotStored(request.records()));
            }
            return claim.known();
        });
    }

    /// The nodes that may have the records, from this batch or from another.
    private KafkaRecordHolders holders() {
        return requests.stream().map(request -> request.assignment().earlierHolders(request.records()))
                .reduce(KafkaRecordHolders.of(inDoubt), KafkaRecordHolders::union);
    }

    private State lookUp() throws MalformedBatchException {
        return inDoubt.isEmpty() && hasIdentity() ? removeUnclaimed(node().lookUp(batch, false)) : new Send(0);
    }

    private State findRepeats(FindRepeats state) throws MalformedBatchException {
        if (inDoubt.isEmpty()) {
            return removeUnclaimed(node().lookUp(batch, true));
        }
        if (tryClaim(state.sinceNanos).orElse(null) instanceof RowMask known) {
            return remove(known, new Send(0));
        }
        return hasIdentity() ? keepRepeats(node().lookUp(batch, true)) : retry(state);
    }

    /// Spans and points are also duplicates by their content.
    private boolean hasIdentity() {
        return batch.header().signal() != Signal.LOGS;
    }

    private State send(Send state) {
        NodeId node = new NodeId(to.name());
        boolean isListed = true;
        for (PendingRequest request : requests) {
            isListed &= request.assignment().maySend(request.records(), node, now());
        }
        if (!isListed) {
            long began = now();
            shared.clocks().pause(jitter.around(COMMIT_BACKOFF.pauseNanos(state.waits)));
            shared.telemetry().metrics().kafkaCommitWaitSeconds.inc((now() - began) / 1e9);
            return new Send(state.waits + 1);
        }
        return switch (send.apply(to, new Batch(batch.header().allOrNothing(repeats), batch.rows()))) {
            case Accepted accepted -> accepted(accepted, batch.header().rows());
            case Rejected rejected -> new End(rejected);
            case Throttled refusal -> switch (refusal.reason()) {
                case CLAIMED -> retry(new Claim(now()));
                case PARTLY_KNOWN -> retry(new FindRepeats(now()));
                case NO_ROOM -> {
                    attempts.refused(to, refusal);
                    yield chooseNode(new LookUp(), "no_room");
                }
            };
            case Unavailable _ -> {
                // The same node is tried until it counts as failing, which spares the outputs a second copy.
                inDoubt.add(node);
                requests.forEach(PendingRequest::noteMayBeStored);
                yield retry(new LookUp());
            }
        };
    }

    private State retry(State next) {
        pause();
        return chooseNode(next, "no_answer");
    }

    /// @param reason the label under which a change of the node is counted
    private State chooseNode(State next, String reason) {
        Optional<IngestNodeRoute> route = attempts.next();
        if (route.isEmpty() && inDoubt.isEmpty()) {
            return new End(attempts.outcome());
        }
        if (route.isEmpty()) {
            pause();
            attempts = newAttempts.get();
        } else if (!route.get().name().equals(to.name())) {
            shared.telemetry().metrics().reroutes.labelValues(reason).inc();
        }
        to = route.orElse(to);
        return next;
    }

    private void pause() {
        shared.clocks().pause(jitter.around(BACKOFF.pauseNanos(pauses++)));
    }

    /// @param sentRows the rows that `ofSent` counts; the others are duplicates
    private End accepted(Accepted ofSent, int sentRows) {
        requests.forEach(PendingRequest::noteMayBeStored);
        return new End(ofSent.plus(new Accepted(0, allRows - sentRows, 0, "")));
    }

    private static End revoked() {
        return new End(new Unavailable("a partition of the batch was revoked"));
    }

    /// Only a claim shows that no node has the batch under its present origin.
    private State removeUnclaimed(RowMask known) throws MalformedBatchException {
        Invariant.check(inDoubt.isEmpty(), "a Kafka batch of %d rows would change although %d nodes may have it",
                batch.header().rows(), inDoubt.size());
        return remove(known, new Send(0));
    }

    private State remove(RowMask known, State next) throws MalformedBatchException {
        if (known.count() == batch.header().rows()) {
            return accepted(new Accepted(0, 0, 0, ""), 0);
        }
        if (!known.isEmpty()) {
            requests.forEach(PendingRequest::noteMayBeStored);
            batch = without(batch, known).routedBy(batch.routingHashes());
            repeats = RowMask.NONE;
        }
        return next;
    }

    /// Lets the batch be stored whole, although a producer has also sent some of its rows in other records. A silent
    /// node may already have the batch. If the other rows were sent with a new origin, they would be stored twice.
    private State keepRepeats(RowMask known) {
        if (known.count() == batch.header().rows()) {
            return accepted(new Accepted(0, 0, 0, ""), 0);
        }
        int counted = repeats.count();
        repeats = repeats.union(known);
        shared.telemetry().metrics().possibleDuplicates.labelValues("node_not_asked").inc(repeats.count() - counted);
        return new Send(0);
    }

    private boolean isAny(Predicate<KafkaAssignment> test) {
        return requests.stream().map(PendingRequest::assignment).anyMatch(test);
    }

    private ClusterIngestNode node() {
        return to.member().orElseThrow();
    }

    private long now() {
        return shared.clocks().monotonicNanos();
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
        return new Batch(rest.finish(), shared.opener().open(whole,
                opened -> SelectedRowsBatchBuilder.keep(opened, kept, new BatchSealer(BatchSealer.Codec.LZ4_FRAME))));
    }
}
