package io.openwit.source.kafka;

import io.openwit.model.Clocks;
import io.openwit.model.Deadline;
import io.openwit.source.kafka.client.KafkaClient;
import io.openwit.source.kafka.client.KafkaFailure;
import io.openwit.source.kafka.client.KafkaPartition;
import io.openwit.source.kafka.client.PartitionProgress;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/// Commits the progress of each partition until the broker has confirmed it. Not thread-safe.
///
/// The property `auto.commit.interval.ms` sets the time between commits, one second by default. With a longer time,
/// more records are read again after a crash, and dropped as duplicates.
final class OffsetCommitter {
    /// Limits one commit. Brokers write a commit as one batch, and accept no batch above 1 MB (`message.max.bytes`).
    private static final int MAX_CHARS = 512 << 10;

    /// Room for what a partition has besides its metadata: the names of topic and group, and numbers.
    private static final int PARTITION_CHARS = 500;

    /// If the broker confirms nothing for this long, an alarm is raised.
    private static final long CONFIRM_LIMIT_NANOS = 60_000_000_000L;

    private static final long DELAY_AFTER_REVOKE_NANOS = 1_000_000_000L;

    /// [#commitAwaited] blocks the source. So it pauses for three times as long as a commit took, up to this limit.
    /// After a failure it pauses for this long, or as long as the attempt took.
    private static final long AWAITED_PAUSE_NANOS = 250_000_000L;

    private final KafkaClient client;
    private final Duration interval;
    private final Clocks clocks;
    private final Telemetry telemetry;
    private final CommitShortener shortener = new CommitShortener();
    private final Deadline nextCommit;

    /// When the oldest unconfirmed commit was sent. Valid only while [#hasUnconfirmedCommit].
    private long sentNanos;

    private boolean hasUnconfirmedCommit;

    private final Deadline nextAwaitedCommit;

    /// Set when the brokers refuse an asynchronous commit as too long. Their answer does not say which commit, so the
    /// next one is awaited.
    private boolean mustAwaitNext;

    /// Why the last failed commit failed.
    private String failure = "the broker does not answer";

    /// The most that a commit has dropped, because the brokers refuse long metadata.
    enum Shortening {
        NONE,
        /// Some of the settled records after the committed offset.
        SETTLED_RECORDS,
        /// Also the last record's leader epoch, and perhaps the list of nodes or the topic's id.
        ID_OR_NODES
    }

    OffsetCommitter(KafkaClient client, Duration interval, Clocks clocks, Telemetry telemetry) {
        this.client = client;
        this.interval = interval;
        this.clocks = clocks;
        this.telemetry = telemetry;
        long now = clocks.monotonicNanos();
        nextCommit = new Deadline(now);
        nextAwaitedCommit = new Deadline(now);
    }

    Shortening shortening() {
        return shortener.shortening();
    }

    /// Returns whether the next commit is due. If so, it also schedules the one after it.
    boolean rescheduleIfDue(long now) {
        return nextCommit.renewIfDue(now, interval.toNanos());
    }

    /// Puts off the next commit, because a member joins its group again after it has given up partitions. A commit
    /// during that join would carry the old generation of the group, and fail.
    void postpone() {
        long now = clocks.monotonicNanos();
        nextCommit.set(now, Math.max(nextCommit.nanosLeft(now), DELAY_AFTER_REVOKE_NANOS));
    }

    /// Commits the partitions whose batches wait for a commit, as [KafkaAssignment] describes. It waits for the answer,
    /// because a later answer could belong to an earlier commit.
    ///
    /// @return the partitions whose commit has failed
    Set<PartitionReadState> commitAwaited(Collection<PartitionReadState> states) {
        Map<PartitionReadState, Long> awaited = new HashMap<>();
        states.forEach(state -> state.assignment().awaitedCommit().ifPresent(number -> awaited.put(state, number)));
        long began = clocks.monotonicNanos();
        if (awaited.isEmpty() || !nextAwaitedCommit.isDue(began)) {
            return Set.of();
        }
        try {
            commit(awaited.keySet(), true, true);
            awaited.forEach((state, number) -> state.assignment().onCommitConfirmed(number));
            long now = clocks.monotonicNanos();
            nextAwaitedCommit.set(now, Math.min(AWAITED_PAUSE_NANOS, 3 * (now - began)));
            return Set.of();
        } catch (KafkaFailure e) {
            onFailure(e);
            long now = clocks.monotonicNanos();
            nextAwaitedCommit.set(now, Math.max(AWAITED_PAUSE_NANOS, now - began));
            awaited.keySet().forEach(
                    state -> state.setWaitReason("its records wait for a commit: " + failure, clocks.wallNanos()));
            return awaited.keySet();
        }
    }

    /// Commits the progress that the broker has not confirmed yet.
    ///
    /// @param wait whether to return only when the broker has confirmed it
    /// @throws Invariant.Broken a partition's progress fails [PartitionReadState#checkCommit], and is not sent
    void commit(Collection<PartitionReadState> states, boolean wait) throws KafkaFailure {
        if (wait || !mustAwaitNext) {
            commit(states, wait, false);
            return;
        }
        mustAwaitNext = false;
        try {
            commit(states, true, false);
        } catch (KafkaFailure e) {
            onFailure(e);
        }
    }

    /// @param evenIfKnown whether to commit also the progress that the broker has confirmed before
    private void commit(Collection<PartitionReadState> states, boolean wait, boolean evenIfKnown) throws KafkaFailure {
        Map<PartitionReadState, PartitionProgress> chunk = new HashMap<>();
        int chars = 0;
        for (PartitionReadState state : states) {
            state.assignment().dropUnusedNodes(state.firstUnsettledOffset(), clocks.monotonicNanos());
            PartitionProgress progress = shortener.progressOf(state);
            if (!evenIfKnown && progress.equals(state.committed())) {
                continue;
            }
            int partitionChars = PARTITION_CHARS + progress.metadata().length();
            if (chars + partitionChars > MAX_CHARS) {
                send(chunk, wait);
                chunk.clear();
                chars = 0;
            }
            chunk.put(state, progress);
            chars += partitionChars;
        }
        if (!chunk.isEmpty()) {
            send(chunk, wait);
        } else if (!wait) {
            clearUnconfirmedCommit(); // an unconfirmed commit can only be for partitions that were revoked since
        }
    }

    private void send(Map<PartitionReadState, PartitionProgress> states, boolean wait) throws KafkaFailure {
        states.forEach(PartitionReadState::checkCommit);
        if (!hasUnconfirmedCommit) {
            hasUnconfirmedCommit = true;
            sentNanos = clocks.monotonicNanos();
        }
        Map<KafkaPartition, PartitionProgress> offsets = new HashMap<>();
        states.forEach((state, progress) -> offsets.put(state.partition(), progress));
        try {
            client.commit(offsets, wait);
        } catch (KafkaFailure e) {
            if (!e.isTooLong() || !shortener.onRefused(offsets.values())) {
                throw e;
            }
            states.replaceAll((state, _) -> shortener.progressOf(state));
            send(states, wait);
            return;
        }
        if (wait) {
            states.forEach(this::onConfirmed);
        }
    }

    /// Notes that the broker has confirmed the progress of a partition.
    void onConfirmed(PartitionReadState state, PartitionProgress progress) {
        state.setCommitted(progress);
        shortener.onAccepted(progress);
        if (hasUnconfirmedCommit) {
            telemetry.metrics().kafkaCommitSeconds.observe((clocks.monotonicNanos() - sentNanos) / 1e9);
            clearUnconfirmedCommit();
        }
    }

    private void clearUnconfirmedCommit() {
        hasUnconfirmedCommit = false;
        telemetry.alarms().clear(Alarm.KAFKA_COMMITS_FAIL);
    }

    void onFailure(KafkaFailure why) {
        failure = String.valueOf(why.getMessage());
        if (why.isTooLong()) {
            mustAwaitNext = true;
            nextCommit.makeDue(clocks.monotonicNanos());
        }
    }

    /// Raises the alarm when nothing has been confirmed for too long.
    void checkTimeout(long now) {
        if (hasUnconfirmedCommit && now - sentNanos >= CONFIRM_LIMIT_NANOS) {
            telemetry.alarms().raise(Alarm.KAFKA_COMMITS_FAIL,
                    "Kafka has confirmed no offset for a minute or longer: " + failure
                            + "; a restart reads the records again");
        }
    }
}
