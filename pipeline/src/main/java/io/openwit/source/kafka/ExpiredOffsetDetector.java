package io.openwit.source.kafka;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.toSet;

import com.google.common.collect.Maps;
import io.openwit.model.Deadline;
import io.openwit.source.kafka.client.BrokerQueries;
import io.openwit.source.kafka.client.KafkaClient.TopicId;
import io.openwit.source.kafka.client.KafkaFailure;
import io.openwit.source.kafka.client.KafkaPartition;
import io.openwit.source.kafka.client.PartitionProgress;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Saves the group's offsets for the case that the brokers forget them. It then finds the offsets at which partitions
/// can go on, and reports the records that the other partitions skip or read again. Not thread-safe.
///
/// It also saves the offsets of the other members, because the first node that returns gets all partitions. A saved
/// offset can be stale, but all records before it are settled, so a partition that goes on there misses none.
///
/// The saved offsets are up to about 10 seconds old after a kill. With `latest`, the alarm can therefore name records
/// that are in fact stored, and several nodes can report the same records.
final class ExpiredOffsetDetector {
    private static final Logger LOG = Logger.getLogger(ExpiredOffsetDetector.class.getName());

    private static final String CAUSE =
            "the group was deleted, or its offsets have expired (the brokers' offsets.retention.minutes)";

    /// The time between two queries for the offsets of the other members.
    private static final long QUERY_NANOS = 10_000_000_000L;

    /// Limits the wait for the ids of topics.
    private static final long TOPIC_IDS_LIMIT_MILLIS = 3_000;

    private final BrokerQueries queries;
    private final AssignedPartitions partitions;
    private final GroupOffsetFile file;
    private final LostRecordAlarm lost;

    /// The pending answer; null if no query is open.
    private @Nullable CompletableFuture<Map<KafkaPartition, PartitionProgress>> answer;

    private final Deadline nextQuery;

    ExpiredOffsetDetector(
            BrokerQueries queries, AssignedPartitions partitions, GroupOffsetFile file, LostRecordAlarm lost,
            long now) {
        this.queries = queries;
        this.partitions = partitions;
        this.file = file;
        this.lost = lost;
        nextQuery = new Deadline(now + QUERY_NANOS);
    }

    /// Remembers the group's offsets. Call this about once a second.
    void refresh(long now) {
        if (answer == null && nextQuery.renewIfDue(now, QUERY_NANOS)) {
            answer = queries.groupOffsets();
        } else if (answer != null && answer.isDone()) {
            onCommitsFound(Maps.filterKeys(answer.join(), partition -> !partitions.isAssigned(partition)));
            answer = null;
        }
        remember(partitions.all());
        file.saveIfDue(now);
    }

    private void remember(Collection<PartitionReadState> states) {
        for (PartitionReadState state : states) {
            // The commit itself may lack the topic's id and the leader epoch, if the brokers limit its metadata.
            if (state.committed() != null) {
                file.put(state.partition(), state.progress());
            }
        }
    }

    /// Notes commits of the group. The operator's reset of the offsets is an ordinary commit.
    void onCommitsFound(Map<KafkaPartition, PartitionProgress> commits) {
        onStartsWithoutOffset(Maps.transformValues(
                Maps.filterValues(commits, commit -> commit.metadata().equals(StartOffsetChooser.AT_LATEST)),
                PartitionProgress::next));
        commits.forEach(file::put);
    }

    /// Finds the saved progress that stands in for a commit: it belongs to the same topic, and spares records.
    ///
    /// @param starts the first offsets of the partitions for which the group has no offset
    /// @throws KafkaFailure the brokers have not given the topics' ids in time
    Map<KafkaPartition, PartitionProgress> findSaved(Map<KafkaPartition, Long> starts) throws KafkaFailure {
        Map<KafkaPartition, PartitionProgress> found = new TreeMap<>();
        starts.forEach((partition, start) -> {
            if (file.get(partition) instanceof PartitionProgress saved && saved.topic() != null
                    && saved.end() > start) {
                found.put(partition, saved);
            }
        });
        if (!found.isEmpty()) {
            Map<String, TopicId> ids = askForTopicIds(found.keySet()).orElseThrow(
                    () -> new KafkaFailure("the group has no offset, and the brokers give no topic id in time"));
            found.entrySet().removeIf(each -> !Objects.equals(each.getValue().topic(), ids.get(each.getKey().topic())));
        }
        found.forEach((partition, saved) -> LOG.info(
                "the saved offset replaces the group's: " + partition + " offset=" + saved.next() + ": " + CAUSE));
        return found;
    }

    /// Notes where partitions begin for which the group had no offset. If that differs from what this node remembers,
    /// it waits for the topics' ids, because the brokers also delete the offsets of a deleted topic.
    void onStartsWithoutOffset(Map<KafkaPartition, Long> starts) {
        Map<KafkaPartition, PartitionProgress> forgotten = new TreeMap<>();
        starts.forEach((partition, start) -> {
            if (file.put(partition, new PartitionProgress(start, "")) instanceof PartitionProgress before
                    && before.next() != start) {
                forgotten.put(partition, before);
            }
        });
        if (forgotten.isEmpty()) {
            return;
        }
        // Without an answer, a topic counts as the same as before.
        Map<String, TopicId> ids = askForTopicIds(forgotten.keySet()).orElse(Map.of());
        forgotten.forEach((partition, before) -> {
            TopicId id = ids.get(partition.topic());
            if (id == null || before.topic() == null || id.equals(before.topic())) {
                report(partition, before.next(), requireNonNull(starts.get(partition)));
            }
        });
    }

    /// @return empty if the brokers do not answer in time
    private Optional<Map<String, TopicId>> askForTopicIds(Set<KafkaPartition> asked) {
        return queries.topicIds(asked.stream().map(KafkaPartition::topic).collect(toSet())).thenApply(Optional::of)
                .completeOnTimeout(Optional.empty(), TOPIC_IDS_LIMIT_MILLIS, TimeUnit.MILLISECONDS).join();
    }

    private void report(KafkaPartition partition, long committed, long start) {
        if (start > committed) {
            lost.add(partition, committed, start - 1, CAUSE + "; some of these records may be stored nevertheless,"
                    + " if this node was killed or another one has read on");
        } else {
            LOG.warning("records are stored again if they were read more than processing.dedup.request_window_seconds"
                    + " ago: partition=" + partition + " first=" + start + " last=" + (committed - 1) + ": " + CAUSE);
        }
    }

    /// @param states the partitions that the node has read until its stop
    void close(Collection<PartitionReadState> states) {
        remember(states);
        file.close();
    }
}
