package io.openwit.source.kafka;

import com.google.common.collect.Maps;
import io.openwit.disk.FileSystemDisk;
import io.openwit.gateway.KafkaAssignment;
import io.openwit.model.KafkaRecordHolders;
import io.openwit.source.kafka.client.BrokerQueries;
import io.openwit.source.kafka.client.BrokerTopicMetadata;
import io.openwit.source.kafka.client.KafkaClient;
import io.openwit.source.kafka.client.KafkaFailure;
import io.openwit.source.kafka.client.KafkaPartition;
import io.openwit.source.kafka.client.PartitionProgress;
import io.openwit.telemetry.Telemetry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/// A fake client without a broker, which records all calls.
class PlayedClient implements KafkaClient, BrokerQueries {
    /// The commits, in order.
    final List<Map<KafkaPartition, PartitionProgress>> told = new ArrayList<>();

    /// The committed state of the group.
    final Map<KafkaPartition, PartitionProgress> committed = new HashMap<>();

    /// The range of records in every partition.
    Range range = new Range(0, Long.MAX_VALUE);

    /// The ids of topics by name.
    final Map<String, TopicId> ids = new HashMap<>();

    BrokerTopicMetadata survey = BrokerTopicMetadata.NONE;
    boolean isMember = true;
    boolean hasSeveralBrokers;
    Optional<String> whyNoTopicIds = Optional.empty();
    Duration throttle = Duration.ZERO;

    /// Maximum length of a commit's metadata; a longer text is refused.
    int maxChars = Integer.MAX_VALUE;

    @Override
    public String name() {
        return "played";
    }

    @Override
    public BrokerQueries queries() {
        return this;
    }

    @Override
    public List<String> topics(Duration limit) throws KafkaFailure {
        return List.of();
    }

    @Override
    public CompletableFuture<Map<String, TopicId>> topicIds(Set<String> topics) {
        return CompletableFuture.completedFuture(Map.copyOf(ids));
    }

    @Override
    public CompletableFuture<Set<String>> unauthorizedTopics(Set<String> topics) {
        return CompletableFuture.completedFuture(Set.of());
    }

    @Override
    public CompletableFuture<BrokerTopicMetadata> describeTopics(Set<KafkaPartition> own) {
        return CompletableFuture.completedFuture(survey);
    }

    @Override
    public boolean isMember() {
        return isMember;
    }

    @Override
    public void enforceRebalance() {}

    @Override
    public int partitionCount(String topic) {
        return 1;
    }

    @Override
    public void poll(Duration limit, Receiver to) {}

    @Override
    public void pause(KafkaPartition partition) {}

    @Override
    public void resume(KafkaPartition partition, long offset) throws KafkaFailure {}

    @Override
    public void commit(Map<KafkaPartition, PartitionProgress> progress, boolean wait) throws KafkaFailure {
        if (progress.values().stream().anyMatch(each -> each.metadata().length() > maxChars)) {
            throw new KafkaFailure("too long", null, KafkaFailure.Kind.TOO_LONG);
        }
        told.add(progress);
        committed.putAll(progress);
    }

    @Override
    public Map<KafkaPartition, PartitionProgress> committed(Collection<KafkaPartition> partitions) {
        Map<KafkaPartition, PartitionProgress> asked = new HashMap<>(committed);
        asked.keySet().retainAll(partitions);
        return asked;
    }

    @Override
    public Map<KafkaPartition, Range> ranges(Collection<KafkaPartition> partitions) {
        Map<KafkaPartition, Range> ranges = new HashMap<>();
        partitions.forEach(partition -> ranges.put(partition, range));
        return ranges;
    }

    @Override
    public Map<KafkaPartition, Long> highWatermarks(Collection<KafkaPartition> partitions) {
        Map<KafkaPartition, Long> ends = new HashMap<>();
        partitions.forEach(partition -> ends.put(partition, range.end()));
        return ends;
    }

    @Override
    public CompletableFuture<Map<KafkaPartition, PartitionProgress>> groupOffsets() {
        return CompletableFuture.completedFuture(Map.copyOf(committed));
    }

    @Override
    public Map<KafkaPartition, OptionalLong> truncations(Map<KafkaPartition, PartitionProgress> known)
            throws KafkaFailure {
        return Maps.transformValues(known, _ -> OptionalLong.empty());
    }

    @Override
    public Optional<String> whyNoTopicIds() {
        return whyNoTopicIds;
    }

    @Override
    public Optional<String> whyNoToken() {
        return Optional.empty();
    }

    @Override
    public boolean hasSeenTopicId() {
        return !ids.isEmpty();
    }

    @Override
    public boolean knowsSeveralBrokers() {
        return hasSeveralBrokers;
    }

    @Override
    public Duration throttleTime() {
        return throttle;
    }

    @Override
    public Optional<String> clusterId() {
        return Optional.empty();
    }

    @Override
    public CompletableFuture<Map<String, String>> clusterIds() {
        return CompletableFuture.completedFuture(Map.of());
    }

    /// A detector of expired offsets whose file is never written.
    ExpiredOffsetDetector withoutEarlierOffsets(AssignedPartitions partitions, Telemetry telemetry) {
        GroupOffsetFile file = new GroupOffsetFile(new FileSystemDisk(), Path.of("nowhere"), "group", _ -> {}, 0);
        return new ExpiredOffsetDetector(this, partitions, file, new LostRecordAlarm(telemetry), 0);
    }

    /// The assignment of a partition that no earlier reader has had.
    static KafkaAssignment firstAssignment() {
        return new KafkaAssignment(0, PartitionProgress.MAX_AHEAD, KafkaRecordHolders.NONE);
    }

    @Override
    public boolean readsAgain(KafkaPartition partition) {
        return true;
    }

    @Override
    public OptionalLong end(KafkaPartition partition) {
        return OptionalLong.empty();
    }

    @Override
    public void close() {}
}
