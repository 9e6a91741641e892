package io.openwit.source.kafka;

import io.openwit.source.kafka.client.BrokerQueries;
import io.openwit.source.kafka.client.BrokerTopicMetadata;
import io.openwit.source.kafka.client.KafkaClient;
import io.openwit.source.kafka.client.KafkaFailure;
import io.openwit.source.kafka.client.KafkaPartition;
import io.openwit.source.kafka.client.KafkaRecord;
import io.openwit.source.kafka.client.PartitionProgress;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/// A real client with overridable calls, to simulate faults that a single broker does not cause.
class TroubledClient implements KafkaClient, BrokerQueries {
    private final KafkaClient inner;

    TroubledClient(KafkaClient inner) {
        this.inner = inner;
    }

    @Override
    public String name() {
        return inner.name();
    }

    @Override
    public Optional<String> whyNoEpochs() {
        return inner.whyNoEpochs();
    }

    @Override
    public Optional<String> whyNoTopicIds() {
        return inner.queries().whyNoTopicIds();
    }

    @Override
    public Optional<String> whyNoToken() {
        return inner.queries().whyNoToken();
    }

    @Override
    public boolean hasSeenTopicId() {
        return inner.queries().hasSeenTopicId();
    }

    @Override
    public boolean knowsSeveralBrokers() {
        return inner.queries().knowsSeveralBrokers();
    }

    @Override
    public BrokerQueries queries() {
        return this;
    }

    @Override
    public List<String> topics(Duration limit) throws KafkaFailure {
        return inner.topics(limit);
    }

    @Override
    public CompletableFuture<Map<String, TopicId>> topicIds(Set<String> topics) {
        return inner.queries().topicIds(topics);
    }

    @Override
    public CompletableFuture<Set<String>> unauthorizedTopics(Set<String> topics) {
        return inner.queries().unauthorizedTopics(topics);
    }

    @Override
    public CompletableFuture<BrokerTopicMetadata> describeTopics(Set<KafkaPartition> own) {
        return inner.describeTopics(own);
    }

    @Override
    public boolean isMember() {
        return inner.isMember();
    }

    @Override
    public void enforceRebalance() {
        inner.enforceRebalance();
    }

    @Override
    public int partitionCount(String topic) throws KafkaFailure {
        return inner.partitionCount(topic);
    }

    @Override
    public void poll(Duration limit, Receiver to) throws KafkaFailure {
        inner.poll(limit, proxy(Receiver.class, to, (method, arguments) -> {
            if (method.equals("onPartitionsRevoked")) {
                revoking();
            }
            if (method.equals("onOffsetReached")) {
                reachedEnd();
            }
            if (method.equals("onRecord") && arguments[0] instanceof KafkaRecord record) {
                arguments[0] = proxy(KafkaRecord.class, record, (asked, _) -> {
                    if (asked.equals("value")) {
                        reading(record);
                    }
                });
            }
        }));
    }

    /// Called before the source reads a record's value; can throw to simulate a bug.
    void reading(KafkaRecord record) {}

    /// Called before the source learns that a partition has no further record.
    void reachedEnd() {}

    /// Called before the source learns that it loses partitions.
    void revoking() {}

    private static <T> T proxy(Class<T> type, T real, BiConsumer<String, Object[]> before) {
        return type
                .cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (_, method, arguments) -> {
                    before.accept(method.getName(), arguments);
                    try {
                        return method.invoke(real, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }

    @Override
    public void pause(KafkaPartition partition) {
        inner.pause(partition);
    }

    @Override
    public void resume(KafkaPartition partition, long offset) throws KafkaFailure {
        inner.resume(partition, offset);
    }

    @Override
    public void commit(Map<KafkaPartition, PartitionProgress> progress, boolean wait) throws KafkaFailure {
        inner.commit(progress, wait);
    }

    @Override
    public Map<KafkaPartition, PartitionProgress> committed(Collection<KafkaPartition> partitions)
            throws KafkaFailure {
        return inner.committed(partitions);
    }

    @Override
    public Map<KafkaPartition, Range> ranges(Collection<KafkaPartition> partitions) throws KafkaFailure {
        return inner.ranges(partitions);
    }

    @Override
    public Map<KafkaPartition, Long> highWatermarks(Collection<KafkaPartition> partitions) throws KafkaFailure {
        return inner.highWatermarks(partitions);
    }

    @Override
    public CompletableFuture<Map<KafkaPartition, PartitionProgress>> groupOffsets() {
        return inner.queries().groupOffsets();
    }

    @Override
    public Map<KafkaPartition, OptionalLong> truncations(Map<KafkaPartition, PartitionProgress> known)
            throws KafkaFailure {
        return inner.queries().truncations(known);
    }

    @Override
    public Duration throttleTime() {
        return inner.throttleTime();
    }

    @Override
    public Optional<String> clusterId() {
        return inner.queries().clusterId();
    }

    @Override
    public CompletableFuture<Map<String, String>> clusterIds() {
        return inner.queries().clusterIds();
    }

    @Override
    public boolean readsAgain(KafkaPartition partition) {
        return inner.readsAgain(partition);
    }

    @Override
    public OptionalLong end(KafkaPartition partition) {
        return inner.end(partition);
    }

    @Override
    public void close() {
        inner.close();
    }
}
