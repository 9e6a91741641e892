package io.openwit.source.kafka;

import io.openwit.base.deadletter.InputDeadLetterStore;
import io.openwit.base.keys.Settings;
import io.openwit.base.model.BatchHeader.SourceRange;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.FailureText;
import io.openwit.base.model.Invariant;
import io.openwit.base.model.Outcome;
import io.openwit.base.model.Outcome.Accepted;
import io.openwit.base.model.Outcome.Rejected;
import io.openwit.base.model.Outcome.Throttled;
import io.openwit.base.model.Outcome.Unavailable;
import io.openwit.base.model.TenantId;
import io.openwit.base.stepper.Stepper;
import io.openwit.base.telemetry.LoopTimes.State;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.gateway.ExportRequest;
import io.openwit.gateway.Gateway;
import io.openwit.gateway.GatewaySettings;
import io.openwit.gateway.limits.BodyRejectedException;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.source.BodyReader;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Reads the partitions that the group assigns to this node. Each record is one request. Its offset is committed only
/// when its rows are in the WAL. Stepped by one thread.
///
/// [#record] checks whether a record is new, and [#take] submits it to the gateway, which answers on its own threads.
/// [#hear] settles the record. If the gateway had no room, the partition pauses and reads the record again, because
/// nothing keeps its bytes. A refused record is read again, too, to become a dead letter ([RejectedRecords]).
///
/// Records are settled in any order, but committed in the order of their offsets. A record that is read again after a
/// crash is dropped as a duplicate, because topic, partition and offset identify it.
public final class KafkaSource implements Stepper, KafkaClient.Receiver, AutoCloseable {
    static final String SOURCE = "kafka";

    private static final Logger LOG = Logger.getLogger(KafkaSource.class.getName());

    private static final Duration IDLE_POLL = Duration.ofMillis(100);

    private static final String FULL = "the limit of bytes in flight is reached";

    /// The timeout of a poll while answers are awaited. It is short, because answers are handled only between polls.
    private static final Duration BUSY_POLL = Duration.ofMillis(5);

    private static final long STATUS_NANOS = 1_000_000_000L;
    private static final Duration UNAVAILABLE_PAUSE = Duration.ofSeconds(1);

    /// How long a partition pauses when too many records wait behind an unsettled one. That one is usually settled
    /// soon.
    private static final Duration TOO_FAR_PAUSE = Duration.ofMillis(250);
    private static final Duration END_LIMIT = Duration.ofSeconds(10);

    /// Limits the wait for dead letters in a rebalance, because the whole group waits for it.
    private static final Duration LETTERS_LIMIT = Duration.ofSeconds(2);

    /// How often a record on which our own code fails is tried before `on_error` decides.
    private static final int MAX_TRIES = 4;

    /// Records may take this fraction of the buffer for requests, because the other sources need the rest.
    static final int BUFFER_SHARE = 3;

    private final KafkaClient client;
    private final Gateway gateway;
    private final Clocks clocks;
    private final Telemetry telemetry;
    private final BrokerHealth brokers;
    private final AssignedPartitions partitions;
    private final StartOffsetChooser placement;
    private final DamagedBatchFetcher damagedBatches;
    private final RejectedRecords refusedRecords;
    private final InFlightRecords underWay;
    private final OffsetCommitter commits;
    private final RecreatedTopics recreatedTopics;
    private final PartitionWatch watch;

    /// The internal error that was logged last. All records of a batch have the same one.
    private @Nullable Throwable loggedMistake;

    /// An invariant that broke in a rebalance. The next step throws it, because [#revoked] runs inside the client,
    /// and an error cannot pass through librdkafka's native code.
    private Invariant.@Nullable Broken broken;

    /// Whether partitions were assigned or revoked during this poll.
    private boolean rebalanced;

    private long nextStatusNanos;
    private volatile KafkaStatus status;

    /// @param topics the first rule that matches a topic applies to it
    /// @param client already subscribed; closed with this source
    /// @param virtualThreads runs the writes of dead letters
    public KafkaSource(
            Settings keys,
            List<TopicRule> topics,
            KafkaClient client,
            Gateway gateway,
            InputDeadLetterStore letters,
            KnownTopics knownTopics,
            Clocks clocks,
            Telemetry telemetry,
            Executor virtualThreads) {
        this.client = client;
        this.gateway = gateway;
        this.clocks = clocks;
        this.telemetry = telemetry;
        LostRecords lost = new LostRecords(telemetry);
        brokers = new BrokerHealth(client, topics, clocks, telemetry);
        partitions = new AssignedPartitions(client, clocks, telemetry);
        placement = new StartOffsetChooser(keys, topics, client, lost, clocks, telemetry);
        damagedBatches = new DamagedBatchFetcher(client, partitions, lost, clocks);
        refusedRecords = new RejectedRecords(partitions, gateway, letters, clocks, telemetry, virtualThreads);
        underWay = new InFlightRecords(gateway, keys.get(GatewaySettings.BUFFER_BYTES) / BUFFER_SHARE);
        commits = new OffsetCommitter(client, KafkaSettings.commitInterval(keys), clocks, telemetry);
        nextStatusNanos = clocks.monotonicNanos();
        recreatedTopics = new RecreatedTopics(client, partitions, placement, knownTopics, lost, nextStatusNanos);
        watch = new PartitionWatch(client, partitions, telemetry);
        status = new KafkaStatus(client.name(), null, List.of());
    }

    /// The status of this source, at most one step and one second old. Any thread may call this.
    public KafkaStatus status() {
        return status;
    }

    @Override
    public boolean step() {
        throwIfBroken();
        long now = clocks.monotonicNanos();
        try {
            // Polls first, and even if everything else fails: the group removes a member that does not poll.
            poll(underWay.isEmpty() && !refusedRecords.isWriting() ? IDLE_POLL : BUSY_POLL);
            refusedRecords.keep();
            hearAnswers();
            damagedBatches.step();
            placement.place(partitions::begin);
            holdOrGoOn();
            commits.look(now);
            if (commits.isDue(now)) {
                commits.tell(partitions.all(), false);
                partitions.lookAtUnreadable();
            }
            recreatedTopics.look(now);
            brokers.look(now);
        } catch (KafkaFailure e) {
            brokers.failed(e, now);
            return false;
        } finally {
            showStatus(now);
        }
        return true;
    }

    private void throwIfBroken() {
        if (broken != null) {
            throw broken;
        }
    }

    private void poll(Duration limit) throws KafkaFailure {
        boolean whole = false;
        try {
            // The poll waits for records, or for the answers to those under way. [#record] ends the wait.
            telemetry.loopTimes().enter(underWay.isEmpty() && !isHeldBack() ? State.IDLE : State.BLOCKED);
            client.poll(limit, this);
            whole = true;
        } finally {
            telemetry.loopTimes().enter(State.BUSY);
            if (!whole) {
                // The client may count records as read that never came here, so each partition goes back to its
                // position.
                partitions.pauseAll(Duration.ZERO, "a poll failed");
            }
            if (rebalanced) {
                rebalanced = false;
                telemetry.metrics().kafkaRebalances.inc();
            }
        }
    }

    /// Called after a step that failed.
    @Override
    public void awaitWork(long maxNanos) {
        telemetry.loopTimes().enter(State.BLOCKED);
        LockSupport.parkNanos(this, maxNanos);
    }

    /// Whether a partition is paused, so that its records wait in Kafka.
    private boolean isHeldBack() {
        return partitions.all().stream().anyMatch(PartitionReader::paused);
    }

    private void showStatus(long now) {
        if (now - nextStatusNanos >= 0) {
            nextStatusNanos = now + STATUS_NANOS;
            watch.look(now);
            List<PartitionStatus> all = new ArrayList<>(placement.statuses());
            partitions.all().forEach(work -> all.add(work.status(watch.end(work.partition()))));
            String failure = brokers.failure() == null ? partitions.failure() : brokers.failure();
            status = new KafkaStatus(client.name(), failure, all);
        }
    }

    // --- records

    @Override
    public void record(KafkaRecord record) {
        telemetry.loopTimes().enter(State.BUSY);
        PartitionReader work = partitions.findReading(record.partition());
        if (work == null) {
            return; // the record is read again when the partition resumes
        }
        brokers.heard();
        if (damagedBatches.hear(work)) {
            return;
        }
        if (record.offset() < work.position()) {
            // The brokers have lost the partition's end, so the offsets from here on belong to new records.
            client.pause(work.partition());
            partitions.remove(work.partition());
            placement.goBack(work, record.offset());
            return;
        }
        if (underWay.isFull(work, partitions.all().size())) {
            partitions.pause(work, Duration.ZERO, FULL); // one poll may bring many times the limit
            return;
        }
        partitions.readable(work.partition());
        work.came(record.offset());
        try {
            sort(work, record);
        } catch (RuntimeException e) {
            hearMistake(work, record.offset(), e);
        }
    }

    @Override
    public void reached(Partition partition, long offset) {
        PartitionReader work = partitions.findReading(partition);
        if (work != null && work.damagedBatch() == null) {
            work.reached(offset);
        }
    }

    private void sort(PartitionReader work, KafkaRecord record) {
        long offset = record.offset();
        switch (work.stateOf(offset)) {
            case SETTLED, UNDER_WAY -> {
            }
            case REFUSED -> refusedRecords.add(work, record, work.refusal(offset));
            case WAITING -> take(work, record);
            case NEW -> {
                if (work.isTooFar(offset)) {
                    partitions.pause(work, TOO_FAR_PAUSE, "too many records wait behind an unsettled one");
                } else {
                    take(work, record);
                }
            }
        }
    }

    private void take(PartitionReader work, KafkaRecord record) {
        long offset = record.offset();
        ByteBuffer value = record.value();
        if (value == null || !value.hasRemaining()) {
            settle(work, offset, "empty");
            return;
        }
        TopicRule.Stream stream;
        try {
            stream = work.rule().streamOf(work.partition().topic(), record.headers());
        } catch (IllegalArgumentException e) {
            refusedRecords.add(work, record, String.valueOf(e.getMessage()));
            return;
        }
        try {
            submit(work, record, stream, body(stream.tenant(), value));
        } catch (BodyRejectedException e) {
            if (e.outcome() instanceof Rejected(_, String detail)) {
                refusedRecords.add(work, record, detail);
            } else {
                hear(work, offset, e.outcome());
            }
        }
    }

    private RequestBody body(TenantId tenant, ByteBuffer value) throws BodyRejectedException {
        RequestBody body = gateway.newBody(tenant, SOURCE);
        try {
            body.expect(value.remaining());
            body.write(value);
            BodyReader.unpackValue(body);
            return body;
        } catch (BodyRejectedException | RuntimeException | Error e) {
            body.close();
            throw e;
        }
    }

    private void submit(PartitionReader work, KafkaRecord record, TopicRule.Stream stream, RequestBody body) {
        long offset = record.offset();
        Partition partition = work.partition();
        SourceRange place = new SourceRange(partition.topic(), partition.number(), offset, offset);
        // A record that has failed before gets a batch of its own, so that no record is refused because of another.
        boolean apart = work.hasFailed(offset);
        ExportRequest request = work.rule().request(stream, body, place, record.timeMillis(), apart);
        underWay.submit(work, offset, request.traced(gateway.trace(SOURCE, record::header)));
    }

    private void hearAnswers() {
        underWay.takeAnswers(answer -> hear(answer.work(), answer.offset(), answer.outcome()));
    }

    private void hear(PartitionReader work, long offset, Outcome outcome) {
        switch (outcome) {
            case Accepted accepted -> settle(work, offset, "accepted");
            case Rejected rejected -> {
                // The bytes of the record are gone. It is read again to be kept as a dead letter.
                work.refused(offset, rejected.detail());
                partitions.pause(work, Duration.ZERO, "a rejected record is read again");
            }
            case Throttled throttled -> {
                work.waits(offset);
                partitions.pause(work, throttled.retryAfter(), throttled.detail());
            }
            case Unavailable(_, Throwable mistake) when mistake != null -> hearMistake(work, offset, mistake);
            case Unavailable unavailable -> {
                work.waits(offset);
                partitions.pause(work, UNAVAILABLE_PAUSE, unavailable.detail());
            }
        }
    }

    /// Tries a record again on which our own code has failed. After [#MAX_TRIES] the record counts as refused.
    private void hearMistake(PartitionReader work, long offset, Throwable mistake) {
        int tries = work.failed(offset);
        if (tries == 1 && mistake != loggedMistake) {
            loggedMistake = mistake;
            String what = "internal error, record not accepted: " + work.partition() + " offset " + offset;
            LOG.log(Level.SEVERE, what, mistake);
        }
        String reason = "internal error in OpenWit: " + FailureText.of(mistake);
        if (tries < MAX_TRIES) {
            work.waits(offset);
        } else {
            work.refused(offset, reason);
        }
        partitions.pause(work, UNAVAILABLE_PAUSE, reason);
    }

    private void settle(PartitionReader work, long offset, String result) {
        telemetry.metrics().kafkaRecords.labelValues(work.partition().topic(), result).inc();
        work.settled(offset);
    }

    private void holdOrGoOn() {
        int count = partitions.all().size();
        for (PartitionReader work : partitions.all()) {
            if (underWay.isFull(work, count)) {
                partitions.pause(work, Duration.ZERO, FULL);
            }
        }
        partitions.goOn(work -> underWay.hasRoom(work, count));
    }

    // --- partitions

    @Override
    public void assigned(Partition partition) {
        rebalanced = true;
        placement.add(partition);
        watch.assigned(partition);
    }

    @Override
    public void revoked(Collection<Partition> gone, boolean lost) {
        rebalanced = true;
        hearAnswers();
        refusedRecords.keepAll(LETTERS_LIMIT);
        gone.forEach(placement::remove);
        recreatedTopics.forget(gone);
        watch.revoked(gone);
        List<PartitionReader> works = gone.stream().map(partitions::remove).filter(Objects::nonNull).toList();
        works.forEach(placement::left);
        LOG.log(Level.INFO, "partitions revoked: {0}", gone);
        if (lost) {
            return;
        }
        try {
            commits.tell(works, true);
        } catch (KafkaFailure e) {
            LOG.log(
                    Level.WARNING,
                    "offsets not committed, so records are read again: partitions={0}: {1}",
                    new Object[] {gone, e.getMessage()});
        } catch (Invariant.Broken e) {
            broken = e;
        }
    }

    @Override
    public void committed(Partition partition, CommittedProgress progress) {
        PartitionReader work = partitions.find(partition);
        if (work != null) {
            commits.confirmed(work, progress);
        }
    }

    @Override
    public void notCommitted(KafkaFailure why) {
        commits.failed(why);
    }

    @Override
    public void unreadable(Partition partition, @Nullable String why) {
        PartitionReader work = partitions.findReading(partition);
        if (work != null) {
            partitions.unreadable(work, why);
        }
    }

    @Override
    public void damaged(Partition partition, long batch, String why) {
        PartitionReader work = partitions.findReading(partition);
        if (work != null) {
            damagedBatches.add(work, batch, why);
        }
    }

    @Override
    public void outOfRange(Partition partition) {
        PartitionReader work = partitions.findReading(partition);
        if (work != null) {
            partitions.remove(partition);
            placement.left(work);
            placement.add(partition, work.progress());
        }
    }

    /// Waits for the records in flight, commits them and leaves the group. Call this after the last step, and before
    /// the gateway is closed.
    @Override
    public void close() {
        long end = clocks.monotonicNanos() + END_LIMIT.toNanos();
        partitions.pauseAll(END_LIMIT, "the node is stopping");
        try {
            while (!underWay.isEmpty() && clocks.monotonicNanos() - end < 0) {
                poll(BUSY_POLL);
                hearAnswers();
            }
            refusedRecords.keepAll(Duration.ofNanos(Math.max(0, end - clocks.monotonicNanos())));
            throwIfBroken();
            commits.tell(partitions.all(), true);
        } catch (KafkaFailure e) {
            LOG.log(Level.WARNING, "the last records are not committed, and will be read again: {0}", e.getMessage());
        } finally {
            // The partitions are removed first, so that [#revoked] does not commit them a second time.
            List.copyOf(partitions.all()).forEach(work -> partitions.remove(work.partition()));
            watch.close();
            client.close();
        }
    }
}
