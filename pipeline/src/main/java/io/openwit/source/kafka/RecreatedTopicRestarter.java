package io.openwit.source.kafka;

import static java.util.stream.Collectors.toSet;

import io.openwit.model.Deadline;
import io.openwit.source.kafka.AssignedPartition.AwaitingOffset;
import io.openwit.source.kafka.AssignedPartition.Ignored;
import io.openwit.source.kafka.client.KafkaClient;
import io.openwit.source.kafka.client.KafkaClient.Range;
import io.openwit.source.kafka.client.KafkaClient.TopicId;
import io.openwit.source.kafka.client.KafkaFailure;
import io.openwit.source.kafka.client.KafkaPartition;
import io.openwit.source.kafka.client.PartitionProgress;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Notices topics that were deleted and created again under the same name, and reads them from their beginning. Kafka
/// does not tell consumers about this. They would go on at the old offset, in the middle of other records. Not
/// thread-safe.
///
/// A topic's id is not known yet if the group has read the topic only for a few seconds. Without the id, the node
/// misses a recreated topic that already has as many records as the old one.
///
/// When the node sees a new id, it leaves its group and joins it again, which pauses its other topics for that time.
final class RecreatedTopicRestarter {
    private static final Logger LOG = Logger.getLogger(RecreatedTopicRestarter.class.getName());

    private static final long CHECK_NANOS = 5_000_000_000L;

    private final KafkaClient client;
    private final AssignedPartitions partitions;
    private final TopicIdFile knownTopics;
    private final LostRecordAlarm lost;

    /// The pending answer; null if no query is open.
    private @Nullable CompletableFuture<Map<String, TopicId>> answer;

    private final Deadline nextCheck;

    RecreatedTopicRestarter(
            KafkaClient client, AssignedPartitions partitions, TopicIdFile knownTopics, LostRecordAlarm lost,
            long now) {
        this.client = client;
        this.partitions = partitions;
        this.knownTopics = knownTopics;
        this.lost = lost;
        nextCheck = new Deadline(now);
    }

    /// Asks for the ids from time to time, and handles the answers.
    ///
    /// @throws KafkaFailure the new offset cannot be committed; it is committed when the partition is read again
    void check(long now) throws KafkaFailure {
        if (answer == null && nextCheck.isDue(now) && !partitions.assigned().isEmpty()) {
            nextCheck.set(now, CHECK_NANOS);
            requestTopicIds();
        } else if (answer != null && answer.isDone()) {
            Map<String, TopicId> theirs = answer.join();
            answer = null;
            compareWithLastRun(theirs);
            compareIds(theirs);
        }
    }

    private void requestTopicIds() {
        for (AssignedPartition partition : partitions.assigned()) {
            PartitionReadState state = partition.state();
            partition.topicIds().onQuery(state == null ? null : state.unsettledRange().orElse(null));
        }
        answer = client.queries()
                .topicIds(partitions.assigned().stream().map(each -> each.id().topic()).collect(toSet()));
    }

    /// Reports the topics that were recreated while the node was down, unless the group has committed the new id. In
    /// that case another member has seen the change.
    private void compareWithLastRun(Map<String, TopicId> theirs) {
        partitions.all().stream().collect(Collectors.groupingBy(state -> state.partition().topic()))
                .forEach((topic, states) -> {
                    TopicId id = theirs.get(topic);
                    if (id != null && knownTopics.update(topic, id)
                            && states.stream().noneMatch(state -> id.equals(state.topicId()))) {
                        lost.addUnknown(topic, "topic " + topic
                                + " was deleted and created again while this node did not read it");
                        partitions.assigned().stream()
                                .filter(each -> each.id().topic().equals(topic) && each.topicIds().hasSkipped())
                                .forEach(each -> restart(each, null));
                    }
                });
        knownTopics.save();
    }

    private void compareIds(Map<String, TopicId> theirs) throws KafkaFailure {
        Map<KafkaPartition, PartitionProgress> restarted = new HashMap<>();
        for (AssignedPartition partition : partitions.assigned()) {
            TopicId id = theirs.get(partition.id().topic());
            if (id == null || partition.phase() instanceof Ignored) {
                continue;
            }
            PartitionReadState state = partition.state();
            if (partition.topicIds().onAnswer(id, state == null ? null : state.topicId())) {
                restart(partition, partition.topicIds().unread());
                restarted.put(partition.id(), new PartitionProgress(0, "").withTopicId(id));
            } else if (state != null && partition.topicIds().current() instanceof TopicId current) {
                state.topicId(current);
            }
        }
        if (!restarted.isEmpty()) {
            // Commits at once. Another member that gets a partition before it is read again would go on at the old
            // offset.
            client.commit(restarted, false);
        }
    }

    /// @param unread records of the old topic that were not read when it was last seen; null for none
    private void restart(AssignedPartition partition, @Nullable Range unread) {
        LOG.warning("the topic was deleted and created again, and is read from its beginning: " + partition.id());
        if (unread != null) {
            String why = "the topic was created again; some of these records may have been read";
            lost.add(partition.id(), unread.first(), unread.end() - 1, why);
        }
        partitions.awaitOffset(partition.id(), AwaitingOffset.BEGINNING, false);
    }
}
