package io.openwit.door.kafka;

import static java.util.stream.Collectors.toMap;

import io.openwit.door.kafka.KafkaClient.TopicId;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;

/// Asks the brokers what a consumer cannot ask: the ids of topics, whether the node may see them, and high watermarks.
///
/// It uses Apache's admin client, which connects with the first question. Not thread-safe.
final class BrokerQueries implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(BrokerQueries.class.getName());

    /// The admin client logs each attempt to connect, and the source reports the trouble already.
    private static final String MAX_RECONNECT_MILLIS = "60000";

    /// Limits a lookup of offsets. It is short, because one deleted topic delays the answer for all partitions this
    /// long.
    private static final int OFFSETS_LIMIT_MILLIS = 3_000;

    private static final Duration CLOSE_LIMIT = Duration.ofMillis(1);

    private final Map<String, String> properties;

    /// Null until the first question.
    private @Nullable Admin admin;

    private boolean hasComplained;

    /// Set when a question for ids had no answer. The next question opens a new admin client, in case the brokers have
    /// moved.
    private volatile boolean isStale;

    /// @param properties in librdkafka's names
    BrokerQueries(Map<String, String> properties) {
        this.properties = properties;
    }

    /// Answers [KafkaClient#topicIds].
    CompletableFuture<Map<String, TopicId>> topicIds(Set<String> topics) {
        Admin admin = admin();
        if (admin == null) {
            return CompletableFuture.completedFuture(Map.of());
        }
        Map<String, Uuid> ids = new ConcurrentHashMap<>();
        CompletableFuture<String> cluster =
                admin.describeCluster().clusterId().toCompletionStage().toCompletableFuture();
        CompletableFuture<?>[] answers = admin.describeTopics(topics).topicNameValues().values().stream()
                .map(answer -> answer.toCompletionStage().thenAccept(topic -> note(topic, ids)).toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new);
        return CompletableFuture.allOf(answers)
                .handle((_, _) -> ids)
                .thenCombine(cluster, BrokerQueries::together)
                .exceptionally(_ -> {
                    isStale = true;
                    return Map.of();
                });
    }

    /// Answers [KafkaClient#hidden].
    CompletableFuture<Set<String>> hidden(Set<String> topics) {
        Admin admin = admin();
        if (admin == null) {
            return CompletableFuture.completedFuture(Set.of());
        }
        Set<String> hidden = ConcurrentHashMap.newKeySet();
        CompletableFuture<?>[] answers = admin.describeTopics(topics).topicNameValues().entrySet().stream()
                .map(answer -> answer.getValue().toCompletionStage().toCompletableFuture().handle(
                        (_, failure) -> failure instanceof TopicAuthorizationException && hidden.add(answer.getKey())))
                .toArray(CompletableFuture<?>[]::new);
        return CompletableFuture.allOf(answers).thenApply(_ -> hidden);
    }

    /// Asks for the high watermark of each partition. Does not wait.
    ///
    /// @return completes without the partitions whose leader gave no answer
    CompletableFuture<Map<TopicPartition, Long>> highWatermarks(Collection<TopicPartition> partitions) {
        Admin admin = admin();
        if (admin == null || partitions.isEmpty()) {
            return CompletableFuture.completedFuture(Map.of());
        }
        ListOffsetsResult answer = admin.listOffsets(
                partitions.stream().collect(toMap(each -> each, _ -> OffsetSpec.latest())),
                new ListOffsetsOptions(IsolationLevel.READ_UNCOMMITTED).timeoutMs(OFFSETS_LIMIT_MILLIS));
        Map<TopicPartition, Long> ends = new ConcurrentHashMap<>();
        CompletableFuture<?>[] answers = partitions.stream()
                .map(partition -> answer.partitionResult(partition)
                        .toCompletionStage()
                        .thenAccept(end -> ends.put(partition, end.offset()))
                        .toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new);
        return CompletableFuture.allOf(answers).handle((_, _) -> ends);
    }

    private @Nullable Admin admin() {
        if (isStale) {
            isStale = false;
            close();
            admin = null;
        }
        if (admin == null) {
            admin = open();
        }
        return admin;
    }

    private @Nullable Admin open() {
        Map<String, String> theirs = new HashMap<>(properties);
        theirs.keySet().removeIf(name -> !JavaProperties.isKnown(name)); // most of these say how records are fetched
        Properties all = new Properties();
        try {
            all.putAll(JavaProperties.of(theirs));
            all.keySet().retainAll(AdminClientConfig.configNames());
            all.putIfAbsent(AdminClientConfig.RECONNECT_BACKOFF_MAX_MS_CONFIG, MAX_RECONNECT_MILLIS);
            // With the default strategy, versions up to 4.4 bootstrap thousands of times a second while no broker
            // answers.
            all.put(AdminClientConfig.METADATA_RECOVERY_STRATEGY_CONFIG, "none");
            return Admin.create(all);
        } catch (KafkaFailure | KafkaException e) {
            if (!hasComplained) {
                hasComplained = true;
                String what = "topic ids cannot be looked up, so a recreated topic is noticed only by its end";
                LOG.log(Level.WARNING, what, e);
            }
            return null;
        }
    }

    private static void note(TopicDescription topic, Map<String, Uuid> ids) {
        // Brokers before 2.8 have no topic ids.
        if (!topic.topicId().equals(Uuid.ZERO_UUID)) {
            ids.put(topic.name(), topic.topicId());
        }
    }

    private static Map<String, TopicId> together(Map<String, Uuid> ids, @Nullable String cluster) {
        String name = String.valueOf(cluster);
        return ids.entrySet().stream()
                .collect(toMap(Map.Entry::getKey, each -> new TopicId(name, each.getValue().toString())));
    }

    @Override
    public void close() {
        if (admin != null) {
            admin.close(CLOSE_LIMIT);
        }
    }
}
