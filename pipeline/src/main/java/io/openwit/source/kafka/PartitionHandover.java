package io.openwit.source.kafka;

import io.openwit.model.Clocks;
import io.openwit.model.Invariant;
import io.openwit.source.kafka.client.KafkaFailure;
import io.openwit.source.kafka.client.KafkaPartition;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Gives partitions up, in a rebalance or at a stop: waits for their records in flight, and commits them. So their next
/// reader has nothing to ask the ingest nodes. Owned by the thread that polls Kafka.
final class PartitionHandover {
    private static final Logger LOG = Logger.getLogger(PartitionHandover.class.getName());

    /// Limits the wait for the records in flight when the node stops or loses partitions.
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(10);

    /// Limits the wait for dead letters in a rebalance, because the whole group waits for it.
    private static final Duration DEAD_LETTER_FLUSH_TIMEOUT = Duration.ofSeconds(2);

    private final AssignedPartitions partitions;
    private final StartOffsetChooser startOffsets;
    private final RunSubmitter runs;
    private final RejectedRecordWriter rejectedRecords;
    private final OffsetCommitter commits;
    private final Clocks clocks;
    private final Poller poller;

    /// An invariant that broke in a rebalance. The next step throws it, because [#revoke] runs inside
    /// the client, and an error cannot pass through librdkafka's native code.
    private Invariant.@Nullable Broken broken;

    /// Lets a rebalance go on.
    interface Poller {
        void poll() throws KafkaFailure;
    }

    PartitionHandover(AssignedPartitions partitions, StartOffsetChooser startOffsets, RunSubmitter runs,
            RejectedRecordWriter rejectedRecords, OffsetCommitter commits, Clocks clocks, Poller poller) {
        this.partitions = partitions;
        this.startOffsets = startOffsets;
        this.runs = runs;
        this.rejectedRecords = rejectedRecords;
        this.commits = commits;
        this.clocks = clocks;
        this.poller = poller;
    }

    void throwIfBroken() {
        if (broken != null) {
            throw broken;
        }
    }

    /// @param lost whether the partitions have another owner already
    void revoke(Collection<KafkaPartition> revoked, boolean lost) {
        List<PartitionReadState> states = revoked.stream().map(partitions::find).filter(Objects::nonNull).toList();
        try {
            // The next owner may have another WAL, so it must not read a record that this node is still storing.
            drain(states, lost ? Duration.ZERO : DRAIN_TIMEOUT, false);
            rejectedRecords.flush(DEAD_LETTER_FLUSH_TIMEOUT);
        } finally {
            revoked.forEach(partitions::revoke); // the client gives them up even if this call fails
        }
        states.forEach(startOffsets::rememberUnread);
        LOG.log(Level.INFO, "partitions revoked: {0}", revoked);
        if (lost) {
            LOG.log(Level.WARNING, "partitions lost, so their uncommitted records are read again: {0}", revoked);
            return;
        }
        commitRemoved(states, true);
        commits.postpone();
    }

    void commitRemoved(List<PartitionReadState> states, boolean wait) {
        try {
            commits.commit(states, wait);
        } catch (KafkaFailure e) {
            LOG.log(
                    Level.WARNING,
                    "offsets not committed, so records may be read again: partitions={0}: {1}",
                    new Object[] {states.stream().map(PartitionReadState::partition).toList(), e.getMessage()});
        } catch (Invariant.Broken e) {
            broken = e;
        }
    }

    /// Waits for the last answers of partitions that this node gives up.
    ///
    /// @param mayPoll false within a poll. In a rebalance, the group refuses commits until this thread polls again
    private void drain(List<PartitionReadState> states, Duration limit, boolean mayPoll) {
        states.forEach(state -> state.assignment().beginEnd());
        if (limit.isPositive()) {
            runs.submitLingering(states);
        }
        runs.awaitAnswers(states, limit, () -> {
            try {
                Set<PartitionReadState> failed = commits.commitAwaited(partitions.all());
                if (!failed.isEmpty() && !(mayPoll && tryPoll())) {
                    failed.stream().filter(states::contains).forEach(state -> state.assignment().revoke());
                }
            } catch (Invariant.Broken e) {
                broken = e;
                runs.abandonAnswers();
            }
        });
        states.forEach(PartitionReadState::finish);
    }

    private boolean tryPoll() {
        try {
            poller.poll();
            return true;
        } catch (KafkaFailure e) {
            LOG.log(Level.WARNING, "the last records are not sent, and will be read again: {0}", e.getMessage());
            return false;
        }
    }

    /// Gives all partitions up, because the source stops.
    void revokeAll() {
        long end = clocks.monotonicNanos() + DRAIN_TIMEOUT.toNanos();
        partitions.pauseAll(DRAIN_TIMEOUT, "the node is stopping");
        try {
            drain(partitions.all(), DRAIN_TIMEOUT, true);
            rejectedRecords.flush(Duration.ofNanos(Math.max(0, end - clocks.monotonicNanos())));
            throwIfBroken();
            commitLast(end);
        } catch (KafkaFailure e) {
            LOG.log(Level.WARNING, "the last records are not committed, and will be read again: {0}", e.getMessage());
        } finally {
            // The partitions are removed first, so that [#revoke] does not commit them a second time.
            List.copyOf(partitions.assigned()).forEach(partition -> partitions.revoke(partition.id()));
        }
    }

    /// The group refuses commits during a rebalance, which ends only if this member polls.
    private void commitLast(long endNanos) throws KafkaFailure {
        while (true) {
            try {
                commits.commit(partitions.all(), true);
                return;
            } catch (KafkaFailure e) {
                if (!e.isRebalance() || clocks.monotonicNanos() - endNanos >= 0) {
                    throw e;
                }
                poller.poll();
            }
        }
    }
}
