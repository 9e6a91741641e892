package io.openwit.source.kafka;

import io.openwit.base.deadletter.InputDeadLetterStore;
import io.openwit.base.keys.ConfigValues;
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
import io.openwit.base.telemetry.Telemetry;
import io.openwit.base.telemetry.ThreadLoopTimes.State;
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
/// nothing keeps its bytes. A rejected record is read again, too, to become a dead letter ([RejectedRecordWriter]).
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
    private static final Duration DEAD_LETTERS_LIMIT = Duration.ofSeconds(2);

    /// How often a record on which our own code fails is tried before `on_error` decides.
    private static final int MAX_TRIES = 4;

    /// Records may take this fraction of the buffer for requests, because the other sources need the rest.
    static final int BUFFER_SHARE = 3;

    private final KafkaClient client;
    private final Gateway gateway;
    private final Clocks clocks;
    private final Telemetry telemetry;
    private final BrokerHealthChecker brokers;
    private final AssignedPartitions partitions;
    private final StartOffsetChooser startOffsets;
    private final DamagedKafkaBatchRefetcher damagedBatches;
    private final RejectedRecordWriter rejectedRecords;
    private final InFlightRecords inFlight;
    private final OffsetCommitter commits;
    private final RecreatedTopicWatch recreatedTopics;
    private final StalledPartitionWatch watch;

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
            ConfigValues keys,
            List<TopicMapping> topics,
            KafkaClient client,
            Gateway gateway,
            InputDeadLetterStore deadLetters,
            TopicIdFile knownTopics,
            Clocks clocks,
            Telemetry telemetry,
            Executor virtualThreads) {
        this.client = client;
        this.gateway = gateway;
        this.clocks = clocks;
        this.telemetry = telemetry;
        LostRecordAlarm lost = new LostRecordAlarm(telemetry);
        brokers = new BrokerHealthChecker(client, topics, clocks, telemetry);
        partitions = new AssignedPartitions(client, clocks, telemetry);
        startOffsets = new StartOffsetChooser(keys, topics, client, lost, clocks, telemetry);
        damagedBatches = new DamagedKafkaBatchRefetcher(client, partitions, lost, clocks);
        rejectedRecords = new RejectedRecordWriter(partitions, gateway, deadLetters, clocks, telemetry, virtualThreads);
        inFlight = new InFlightRecords(gateway, keys.get(GatewaySettings.BUFFER_BYTES) / BUFFER_SHARE);
        commits = new OffsetCommitter(client, KafkaSettings.commitInterval(keys), clocks, telemetry);
        nextStatusNanos = clocks.monotonicNanos();
        recreatedTopics = new RecreatedTopicWatch(client, partitions, startOffsets, knownTopics, lost, nextStatusNanos);
        watch = new StalledPartitionWatch(client, partitions, telemetry);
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
            poll(inFlight.isEmpty() && !rejectedRecords.isWriting() ? IDLE_POLL : BUSY_POLL);
            rejectedRecords.keep();
            hearAnswers();
            damagedBatches.step();
            startOffsets.place(partitions::begin);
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
            // The poll waits for records, or for the answers to those in flight. [#record] ends the wait.
            telemetry.loopTimes().enter(inFlight.isEmpty() && !isHeldBack() ? State.IDLE : State.BLOCKED);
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
        return partitions.all().stream().anyMatch(PartitionReadState::paused);
    }

    private void showStatus(long now) {
        if (now - nextStatusNanos >= 0) {
            nextStatusNanos = now + STATUS_NANOS;
            watch.look(now);
            List<PartitionStatus> all = new ArrayList<>(startOffsets.statuses());
            partitions.all().forEach(reader -> all.add(reader.status(watch.end(reader.partition()))));
            String failure = brokers.failure() == null ? partitions.failure() : brokers.failure();
            status = new KafkaStatus(client.name(), failure, all);
        }
    }

    // --- records

    @Override
    public void record(KafkaRecord record) {
        telemetry.loopTimes().enter(State.BUSY);
        PartitionReadState reader = partitions.findReading(record.partition());
        if (reader == null) {
            return; // the record is read again when the partition resumes
        }
        brokers.heard();
        if (damagedBatches.hear(reader)) {
            return;
        }
        if (record.offset() < reader.position()) {
            // The brokers have lost the partition's end, so the offsets from here on belong to new records.
            client.pause(reader.partition());
            partitions.remove(reader.partition());
            startOffsets.goBack(reader, record.offset());
            return;
        }
        if (inFlight.isFull(reader, partitions.all().size())) {
            partitions.pause(reader, Duration.ZERO, FULL); // one poll may bring many times the limit
            return;
        }
        partitions.readable(reader.partition());
        reader.came(record.offset());
        try {
            sort(reader, record);
        } catch (RuntimeException e) {
            hearMistake(reader, record.offset(), e);
        }
    }

    @Override
    public void reached(KafkaPartition partition, long offset) {
        PartitionReadState reader = partitions.findReading(partition);
        if (reader != null && reader.damagedBatch() == null) {
            reader.reached(offset);
        }
    }

    private void sort(PartitionReadState reader, KafkaRecord record) {
        long offset = record.offset();
        switch (reader.stateOf(offset)) {
            case SETTLED, IN_FLIGHT -> {
            }
            case REJECTED -> rejectedRecords.add(reader, record, reader.rejection(offset));
            case WAITING -> take(reader, record);
            case NEW -> {
                if (reader.isTooFar(offset)) {
                    partitions.pause(reader, TOO_FAR_PAUSE, "too many records wait behind an unsettled one");
                } else {
                    take(reader, record);
                }
            }
        }
    }

    private void take(PartitionReadState reader, KafkaRecord record) {
        long offset = record.offset();
        ByteBuffer value = record.value();
        if (value == null || !value.hasRemaining()) {
            settle(reader, offset, "empty");
            return;
        }
        TopicMapping.Stream stream;
        try {
            stream = reader.rule().streamOf(reader.partition().topic(), record.headers());
        } catch (IllegalArgumentException e) {
            rejectedRecords.add(reader, record, String.valueOf(e.getMessage()));
            return;
        }
        try {
            submit(reader, record, stream, body(stream.tenant(), value));
        } catch (BodyRejectedException e) {
            if (e.outcome() instanceof Rejected(_, String detail)) {
                rejectedRecords.add(reader, record, detail);
            } else {
                hear(reader, offset, e.outcome());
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

    private void submit(PartitionReadState reader, KafkaRecord record, TopicMapping.Stream stream, RequestBody body) {
        long offset = record.offset();
        KafkaPartition partition = reader.partition();
        SourceRange place = new SourceRange(partition.topic(), partition.number(), offset, offset);
        // A record that has failed before gets a batch of its own, so that no record is rejected because of another.
        boolean apart = reader.hasFailed(offset);
        ExportRequest request = reader.rule().request(stream, body, place, record.timeMillis(), apart);
        inFlight.submit(reader, offset, request.traced(gateway.trace(SOURCE, record::header)));
    }

    private void hearAnswers() {
        inFlight.takeAnswers(answer -> hear(answer.reader(), answer.offset(), answer.outcome()));
    }

    private void hear(PartitionReadState reader, long offset, Outcome outcome) {
        switch (outcome) {
            case Accepted accepted -> settle(reader, offset, "accepted");
            case Rejected rejected -> {
                // The bytes of the record are gone. It is read again to be kept as a dead letter.
                reader.rejected(offset, rejected.detail());
                partitions.pause(reader, Duration.ZERO, "a rejected record is read again");
            }
            case Throttled throttled -> {
                reader.waits(offset);
                partitions.pause(reader, throttled.retryAfter(), throttled.detail());
            }
            case Unavailable(_, Throwable mistake) when mistake != null -> hearMistake(reader, offset, mistake);
            case Unavailable unavailable -> {
                reader.waits(offset);
                partitions.pause(reader, UNAVAILABLE_PAUSE, unavailable.detail());
            }
        }
    }

    /// Tries a record again on which our own code has failed. After [#MAX_TRIES] the record counts as rejected.
    private void hearMistake(PartitionReadState reader, long offset, Throwable mistake) {
        int tries = reader.failed(offset);
        if (tries == 1 && mistake != loggedMistake) {
            loggedMistake = mistake;
            String what = "internal error, record not accepted: " + reader.partition() + " offset " + offset;
            LOG.log(Level.SEVERE, what, mistake);
        }
        String reason = "internal error in OpenWit: " + FailureText.of(mistake);
        if (tries < MAX_TRIES) {
            reader.waits(offset);
        } else {
            reader.rejected(offset, reason);
        }
        partitions.pause(reader, UNAVAILABLE_PAUSE, reason);
    }

    private void settle(PartitionReadState reader, long offset, String result) {
        telemetry.metrics().kafkaRecords.labelValues(reader.partition().topic(), result).inc();
        reader.settled(offset);
    }

    private void holdOrGoOn() {
        int count = partitions.all().size();
        for (PartitionReadState reader : partitions.all()) {
            if (inFlight.isFull(reader, count)) {
                partitions.pause(reader, Duration.ZERO, FULL);
            }
        }
        partitions.goOn(reader -> inFlight.hasRoom(reader, count));
    }

    // --- partitions

    @Override
    public void assigned(KafkaPartition partition) {
        rebalanced = true;
        startOffsets.add(partition);
        watch.assigned(partition);
    }

    @Override
    public void revoked(Collection<KafkaPartition> gone, boolean lost) {
        rebalanced = true;
        hearAnswers();
        rejectedRecords.keepAll(DEAD_LETTERS_LIMIT);
        gone.forEach(startOffsets::remove);
        recreatedTopics.forget(gone);
        watch.revoked(gone);
        List<PartitionReadState> readers = gone.stream().map(partitions::remove).filter(Objects::nonNull).toList();
        readers.forEach(startOffsets::left);
        LOG.log(Level.INFO, "partitions revoked: {0}", gone);
        if (lost) {
            return;
        }
        try {
            commits.tell(readers, true);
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
    public void committed(KafkaPartition partition, CommittedPartitionProgress progress) {
        PartitionReadState reader = partitions.find(partition);
        if (reader != null) {
            commits.confirmed(reader, progress);
        }
    }

    @Override
    public void notCommitted(KafkaFailure why) {
        commits.failed(why);
    }

    @Override
    public void unreadable(KafkaPartition partition, @Nullable String why) {
        PartitionReadState reader = partitions.findReading(partition);
        if (reader != null) {
            partitions.unreadable(reader, why);
        }
    }

    @Override
    public void damaged(KafkaPartition partition, long batch, String why) {
        PartitionReadState reader = partitions.findReading(partition);
        if (reader != null) {
            damagedBatches.add(reader, batch, why);
        }
    }

    @Override
    public void outOfRange(KafkaPartition partition) {
        PartitionReadState reader = partitions.findReading(partition);
        if (reader != null) {
            partitions.remove(partition);
            startOffsets.left(reader);
            startOffsets.add(partition, reader.progress());
        }
    }

    /// Waits for the records in flight, commits them and leaves the group. Call this after the last step, and before
    /// the gateway is closed.
    @Override
    public void close() {
        long end = clocks.monotonicNanos() + END_LIMIT.toNanos();
        partitions.pauseAll(END_LIMIT, "the node is stopping");
        try {
            while (!inFlight.isEmpty() && clocks.monotonicNanos() - end < 0) {
                poll(BUSY_POLL);
                hearAnswers();
            }
            rejectedRecords.keepAll(Duration.ofNanos(Math.max(0, end - clocks.monotonicNanos())));
            throwIfBroken();
            commits.tell(partitions.all(), true);
        } catch (KafkaFailure e) {
            LOG.log(Level.WARNING, "the last records are not committed, and will be read again: {0}", e.getMessage());
        } finally {
            // The partitions are removed first, so that [#revoked] does not commit them a second time.
            List.copyOf(partitions.all()).forEach(reader -> partitions.remove(reader.partition()));
            watch.close();
            client.close();
        }
    }
}
