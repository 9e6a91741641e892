package io.openwit.source.kafka;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Maps;
import io.openwit.source.kafka.AssignedPartition.AwaitingOffset;
import io.openwit.source.kafka.AssignedPartition.CheckingTruncation;
import io.openwit.source.kafka.client.BrokerQueries;
import io.openwit.source.kafka.client.KafkaFailure;
import io.openwit.source.kafka.client.KafkaPartition;
import io.openwit.source.kafka.client.PartitionProgress;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Asks whether the partitions in the phase [CheckingTruncation] have lost their end, and returns them to the
/// [StartOffsetChooser]. One query at a time runs in the background, because it can take seconds. Not thread-safe.
///
/// A partition without an answer waits with an alarm, because its next records may have offsets that the node has read.
///
/// Without the topic's id or leader epochs, the node notices a lost end only if the partition ends before the node's
/// offset, and `auto_offset_reset` then applies. So brokers should keep `unclean.leader.election.enable: false`.
final class TruncationChecker {
    private static final Logger LOG = Logger.getLogger(TruncationChecker.class.getName());

    /// Limits the retries of a lookup if the node [cannot ask][#isGuaranteeOff] these brokers at all.
    private static final int MAX_FAILURES = 3;

    private final BrokerQueries queries;
    private final AssignedPartitions partitions;
    private final StartOffsetChooser startOffsets;
    private final Executor virtualThreads;

    /// The pending answer; null if no query is open.
    private @Nullable CompletableFuture<Answer> pending;

    /// @param firstLost as in [BrokerQueries#truncations]
    /// @param failure why the other partitions have no answer
    private record Answer(Map<KafkaPartition, CheckingTruncation> asked, Map<KafkaPartition, OptionalLong> firstLost,
            KafkaFailure failure) {}

    TruncationChecker(BrokerQueries queries, AssignedPartitions partitions, StartOffsetChooser startOffsets,
            Executor virtualThreads) {
        this.queries = queries;
        this.partitions = partitions;
        this.startOffsets = startOffsets;
        this.virtualThreads = virtualThreads;
    }

    void step() {
        Map<KafkaPartition, CheckingTruncation> waiting = partitions.checkingTruncation();
        if (pending == null && !waiting.isEmpty()) {
            pending = CompletableFuture.supplyAsync(() -> ask(waiting), virtualThreads);
        } else if (pending != null && pending.isDone()) {
            Answer answer = pending.join();
            pending = null;
            waiting.forEach((partition, phase) -> {
                // Another phase, even an equal one, has begun after the query.
                if (answer.asked.get(partition) == phase) {
                    onAnswer(partition, phase, answer);
                }
            });
        }
    }

    private Answer ask(Map<KafkaPartition, CheckingTruncation> asked) {
        try {
            return new Answer(asked, queries.truncations(Maps.transformValues(asked, CheckingTruncation::known)),
                    new KafkaFailure("the brokers give no topic id, or its leader does not answer"));
        } catch (KafkaFailure e) {
            return new Answer(asked, Map.of(), e);
        }
    }

    private void onAnswer(KafkaPartition partition, CheckingTruncation phase, Answer answer) {
        PartitionProgress known = phase.known();
        OptionalLong firstLost = answer.firstLost.get(partition);
        if (firstLost == null && (phase.before().failures() < MAX_FAILURES || !isGuaranteeOff())) {
            // The partition stays suspect, even if new records fill it up to the known offset meanwhile.
            var suspect = new AwaitingOffset(phase.before().rule(), known, true, phase.before().failures(), 0);
            String why = "the partition may have been truncated: " + answer.failure.getMessage();
            startOffsets.retryLater(partition, suspect, new KafkaFailure(why, answer.failure), 0);
            return;
        }
        // The last record must not make the partition suspect again.
        PartitionProgress rest = known.withNotes(null, known.holders());
        if (firstLost == null) {
            LOG.warning("records that replace a lost end may be missed: " + partition + ": "
                    + answer.failure.getMessage());
        } else if (firstLost.isPresent()) {
            rest = startOffsets.onTruncated(partition, known, Math.max(firstLost.getAsLong(), phase.firstOffset()),
                    requireNonNull(known.lastRecord()).offset() + 1);
        }
        partitions.setPhase(partition, new AwaitingOffset(phase.before().rule(), rest, false));
    }

    /// Whether the login or the brokers have never given a topic id, which [GuaranteeWatch] reports. A commit can still
    /// have an id, from another login or from the source of a mirrored topic.
    private boolean isGuaranteeOff() {
        return !queries.hasSeenTopicId() && queries.whyNoTopicIds().isPresent();
    }
}
