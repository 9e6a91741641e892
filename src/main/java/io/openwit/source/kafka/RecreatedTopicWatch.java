package io.openwit.source.kafka;

import io.openwit.source.kafka.KafkaClient.Range;
import io.openwit.source.kafka.KafkaClient.TopicId;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Notices topics that were deleted and created again under the same name, and reads them from their beginning. Kafka
/// does not tell consumers about this. They would go on at the old offset, in the middle of other records. Not
/// thread-safe.
final class RecreatedTopicWatch {
    private static final long CHECK_NANOS = 5_000_000_000L;

    private final KafkaClient client;
    private final AssignedPartitions partitions;
    private final StartOffsetChooser startOffsets;
    private final TopicIdFile knownTopics;
    private final LostRecordAlarm lost;

    /// The topic's id for each assigned partition, once the brokers have given it.
    private final Map<KafkaPartition, Known> ids = new HashMap<>();

    /// Ids that the brokers have given once, although the group has committed another id.
    private final Map<KafkaPartition, TopicId> doubtful = new HashMap<>();

    /// Partitions that were restarted because their end showed that the topic is another one. They stay here until the
    /// brokers have confirmed it.
    private final Set<KafkaPartition> readAnew = new HashSet<>();

    /// The partitions of [#readAnew] when the ids were asked for.
    private Set<KafkaPartition> readAnewBefore = Set.of();

    /// The unread records of each partition when the ids were asked for.
    private Map<KafkaPartition, Range> asked = Map.of();

    /// The unread records of each partition when the last answered query was asked.
    private Map<KafkaPartition, Range> known = Map.of();

    /// The pending answer; null if no query is open.
    private @Nullable CompletableFuture<Map<String, TopicId>> answer;

    private long nextNanos;

    /// @param now the topic's id
    /// @param before its id before it was created again; a broker that lags behind may still give it
    private record Known(TopicId now, @Nullable TopicId before) {}

    RecreatedTopicWatch(
            KafkaClient client, AssignedPartitions partitions, StartOffsetChooser startOffsets, TopicIdFile knownTopics,
            LostRecordAlarm lost,
            long now) {
        this.client = client;
        this.partitions = partitions;
        this.startOffsets = startOffsets;
        this.knownTopics = knownTopics;
        this.lost = lost;
        nextNanos = now;
    }

    /// Forgets partitions that were revoked. Another member may read them before they come back.
    void forget(Collection<KafkaPartition> gone) {
        gone.forEach(ids::remove);
        gone.forEach(doubtful::remove);
        gone.forEach(readAnew::remove);
    }

    /// Asks for the ids from time to time, and handles the answers.
    ///
    /// @throws KafkaFailure the new offset cannot be committed; it is committed when the partition is read again
    void check(long now) throws KafkaFailure {
        if (answer == null && now - nextNanos >= 0) {
            requestTopicIds(now);
        } else if (answer != null && answer.isDone()) {
            Map<String, TopicId> theirs = answer.join();
            answer = null;
            compareIds(theirs);
        }
    }

    private Set<KafkaPartition> assigned() {
        Set<KafkaPartition> all = new HashSet<>(startOffsets.unplaced());
        partitions.all().forEach(state -> all.add(state.partition()));
        return all;
    }

    private void requestTopicIds(long now) {
        Set<String> topics = assigned().stream().map(KafkaPartition::topic).collect(Collectors.toSet());
        if (topics.isEmpty()) {
            return;
        }
        nextNanos = now + CHECK_NANOS;
        readAnew.addAll(startOffsets.takeReadAnew());
        readAnewBefore = Set.copyOf(readAnew);
        asked = new HashMap<>();
        partitions.all()
                .forEach(state -> state.unsettledRange().ifPresent(range -> asked.put(state.partition(), range)));
        answer = client.topicIds(topics);
    }

    private void compareIds(Map<String, TopicId> theirs) throws KafkaFailure {
        readAnew.addAll(startOffsets.takeReadAnew());
        compareWithLastRun(theirs);
        Map<KafkaPartition, PartitionProgress> restarted = new HashMap<>();
        for (KafkaPartition partition : assigned()) {
            TopicId id = theirs.get(partition.topic());
            if (id == null) {
                continue;
            }
            PartitionReadState state = partitions.find(partition);
            Known its = lastKnown(partition, state, id);
            if (its == null) {
                continue;
            }
            if (id.equals(its.now) || id.equals(its.before)) {
                if (readAnewBefore.contains(partition)) {
                    readAnew.remove(partition);
                }
            } else {
                boolean isElsewhere = !id.cluster().equals(its.now.cluster());
                its = new Known(id, its.now);
                if (!readAnew.remove(partition) && !isElsewhere) {
                    restart(partition, known.get(partition));
                    restarted.put(partition, new PartitionProgress(0, "").withTopicId(id));
                }
            }
            ids.put(partition, its);
            if (state != null) {
                state.topicId(its.now);
            }
        }
        known = asked;
        if (!restarted.isEmpty()) {
            // Commits at once. Another member that gets a partition before it is read again would go on at the old
            // offset.
            client.commit(restarted, false);
        }
    }

    /// Reports the topics that were recreated while the node was down, unless the group has committed the new id. In
    /// that case another member has seen the change.
    private void compareWithLastRun(Map<String, TopicId> theirs) {
        partitions.all().stream().collect(Collectors.groupingBy(state -> state.partition().topic()))
                .forEach((topic, states) -> {
                    TopicId id = theirs.get(topic);
                    if (id != null && knownTopics.update(topic, id)
                            && states.stream().noneMatch(state -> id.equals(state.topicId()))) {
                        lost.addUnknown(topic, "was deleted and created again while this node did not read it");
                        states.stream().map(PartitionReadState::partition).filter(startOffsets::hasSkipped)
                                .forEach(partition -> restart(partition, null));
                    }
                });
        knownTopics.save();
    }

    private void restart(KafkaPartition partition, @Nullable Range unread) {
        client.pause(partition);
        partitions.remove(partition);
        startOffsets.restart(partition, unread);
    }

    /// The id that was known until now. For a partition that was just assigned, it is the id that the previous member
    /// committed. Null if the brokers contradict that id for the first time, because a broker may lag behind.
    private @Nullable Known lastKnown(KafkaPartition partition, @Nullable PartitionReadState state, TopicId id) {
        Known its = ids.get(partition);
        TopicId committedId = state == null ? null : state.topicId();
        if (committedId == null || its != null && (committedId.equals(its.now) || committedId.equals(its.before))) {
            return its == null ? new Known(id, null) : its;
        }
        if (id.equals(committedId)) {
            return new Known(committedId, doubtful.get(partition));
        }
        return id.equals(doubtful.put(partition, id)) ? new Known(committedId, null) : null;
    }
}
