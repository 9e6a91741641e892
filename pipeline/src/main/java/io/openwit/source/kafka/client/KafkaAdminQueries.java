package io.openwit.source.kafka.client;

import static java.util.stream.Collectors.toMap;
import static java.util.stream.Collectors.toSet;

import com.google.common.base.Throwables;
import com.google.common.collect.Sets;
import io.openwit.source.kafka.client.KafkaClient.TopicId;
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
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeClusterResult;
import org.apache.kafka.clients.admin.DescribeConsumerGroupsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.MemberToRemove;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;

/// Asks the brokers what a consumer cannot ask: the ids of topics, whether the node may see them, high watermarks, and
/// the assignments of the group.
///
/// It uses Apache's admin client, which connects with the first query. Not thread-safe.
///
/// Design note: librdkafka gives topic ids only from version 2.3 on, so Apache's admin client serves both consumers.
final class KafkaAdminQueries implements BrokerQueries, AutoCloseable {
    private static final Logger LOG = Logger.getLogger(KafkaAdminQueries.class.getName());

    /// The admin client logs each attempt to connect, and the source reports the trouble already.
    private static final String MAX_RECONNECT_MILLIS = "60000";

    /// Limits a lookup of offsets. It is short, because one deleted topic delays the answer for all partitions this
    /// long.
    private static final int OFFSETS_LIMIT_MILLIS = 3_000;

    /// Limits each of the other requests of [#describeTopics].
    private static final int DESCRIBE_LIMIT_MILLIS = 5_000;

    /// Most addresses that [#clusterIds] asks. Each takes a thread for a moment.
    private static final int MAX_ADDRESSES = 16;

    private static final int REMOVE_LIMIT_MILLIS = 2_000;

    private static final String BOOTSTRAP = AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG;

    private static final String CANNOT_ASK = "Apache's admin client, which looks up topic ids, fails: ";

    private static final Duration CLOSE_LIMIT = Duration.ofMillis(1);

    private final Map<String, String> properties;
    private final Optional<KafkaLogin> login;

    /// Null until the first query.
    private @Nullable Admin admin;

    /// The answers to [#clusterIds] by address.
    private final Map<String, String> clusterIds = new ConcurrentSkipListMap<>();

    // The admin client's thread sets these four.
    private volatile @Nullable String clusterId;
    private volatile @Nullable String whyNoTopicIds;
    private volatile boolean hasSeenTopicId;
    private volatile boolean knowsSeveralBrokers;

    /// Set when a query for ids or high watermarks had no answer. The next query opens a new admin client, because the
    /// brokers may have moved, or be back long before its next attempt to connect.
    private volatile boolean isStale;

    private boolean isOffline;

    /// @param properties in librdkafka's names, and all known to Apache's client
    KafkaAdminQueries(Map<String, String> properties, Optional<KafkaLogin> login) {
        this.properties = properties;
        this.login = login;
    }

    /// While the consumer cannot open, no query opens an admin client, which would wait for the same servers.
    void setOffline(boolean offline) {
        isOffline = offline;
    }

    @Override
    public CompletableFuture<Map<String, TopicId>> topicIds(Set<String> topics) {
        Admin admin = admin();
        if (admin == null) {
            return CompletableFuture.completedFuture(Map.of());
        }
        DescribeClusterResult cluster = admin.describeCluster();
        var _ = cluster.nodes().thenApply(brokers -> knowsSeveralBrokers = knowsSeveralBrokers || brokers.size() > 1);
        return gather(topics, admin.describeTopics(topics).topicNameValues()::get,
                (topic, _) -> topic.map(TopicDescription::topicId))
                .thenCombine(cluster.clusterId().toCompletionStage(), this::together)
                .exceptionally(e -> {
                    isStale = true;
                    whyNoTopicIds = CANNOT_ASK + JavaKafkaClient.messages(e);
                    return noAnswer(e, Map.of());
                });
    }

    @Override
    public Optional<String> whyNoTopicIds() {
        return Optional.ofNullable(whyNoTopicIds);
    }

    @Override
    public boolean hasSeenTopicId() {
        return hasSeenTopicId;
    }

    @Override
    public Optional<String> whyNoToken() {
        return login.flatMap(KafkaLogin::failure);
    }

    @Override
    public boolean knowsSeveralBrokers() {
        return knowsSeveralBrokers;
    }

    @Override
    public Optional<String> clusterId() {
        return Optional.ofNullable(clusterId);
    }

    @Override
    public CompletableFuture<Map<String, String>> clusterIds() {
        List<String> addresses = Stream.of(properties.getOrDefault(BOOTSTRAP, "").split(",")).map(String::strip)
                .distinct().limit(MAX_ADDRESSES).toList();
        List<CompletableFuture<?>> answers = new ArrayList<>();
        for (String address : addresses.size() > 1 ? addresses : List.<String>of()) {
            if (clusterIds.containsKey(address)) {
                continue;
            }
            Map<String, String> alone = new HashMap<>(properties);
            alone.put(BOOTSTRAP, address);
            try {
                Admin asked = open(alone);
                answers.add(asked.describeCluster(new DescribeClusterOptions().timeoutMs(DESCRIBE_LIMIT_MILLIS))
                        .clusterId().toCompletionStage().toCompletableFuture()
                        .thenApply(id -> clusterIds.put(address, String.valueOf(id)) == null)
                        .exceptionally(e -> noAnswer(e, false))
                        .thenRun(() -> asked.close(Duration.ZERO)));
            } catch (KafkaFailure | KafkaException e) {
                LOG.log(Level.FINE, "an address of the brokers cannot be asked for its cluster", e);
            }
        }
        return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new)).thenApply(_ -> clusterIds);
    }

    @Override
    public CompletableFuture<Map<KafkaPartition, PartitionProgress>> groupOffsets() {
        Admin admin = admin();
        if (admin == null) {
            return CompletableFuture.completedFuture(Map.of());
        }
        return admin.listConsumerGroupOffsets(properties.getOrDefault("group.id", ""))
                .partitionsToOffsetAndMetadata().toCompletionStage().toCompletableFuture()
                .thenApply(offsets -> offsets.entrySet().stream().filter(each -> each.getValue() != null)
                        .collect(toMap(each -> JavaKafkaClient.fromKafka(each.getKey()),
                                each -> new PartitionProgress(each.getValue().offset(), each.getValue().metadata()))))
                .exceptionally(e -> noAnswer(e, Map.of()));
    }

    @Override
    public Map<KafkaPartition, OptionalLong> truncations(Map<KafkaPartition, PartitionProgress> known)
            throws KafkaFailure {
        return TruncationFinder.find(properties, login, known);
    }

    @Override
    public CompletableFuture<Set<String>> unauthorizedTopics(Set<String> topics) {
        Admin admin = admin();
        if (admin == null) {
            return CompletableFuture.completedFuture(Set.of());
        }
        return gather(topics, admin.describeTopics(topics).topicNameValues()::get,
                (_, failure) -> failure.filter(TopicAuthorizationException.class::isInstance))
                .thenApply(Map::keySet);
    }

    /// Asks for the high watermark of each partition. Does not wait.
    ///
    /// @return completes without the partitions whose leader gave no answer
    CompletableFuture<Map<KafkaPartition, Long>> highWatermarks(Collection<KafkaPartition> partitions) {
        Admin admin = admin();
        if (admin == null) {
            return CompletableFuture.completedFuture(Map.of());
        }
        return highWatermarks(admin, partitions).thenApply(ends -> {
            isStale = isStale || ends.size() < partitions.size();
            return ends;
        });
    }

    private static CompletableFuture<Map<KafkaPartition, Long>> highWatermarks(
            Admin admin, Collection<KafkaPartition> partitions) {
        if (partitions.isEmpty()) {
            return CompletableFuture.completedFuture(Map.of());
        }
        ListOffsetsResult answer = admin.listOffsets(
                partitions.stream().collect(toMap(JavaKafkaClient::toKafka, _ -> OffsetSpec.latest())),
                new ListOffsetsOptions(IsolationLevel.READ_UNCOMMITTED).timeoutMs(OFFSETS_LIMIT_MILLIS));
        return gather(partitions, each -> answer.partitionResult(JavaKafkaClient.toKafka(each)),
                (end, _) -> end.map(its -> its.offset()));
    }

    /// Answers [KafkaClient#describeTopics]. The later steps run on the admin client's thread.
    CompletableFuture<BrokerTopicMetadata> describeTopics(Pattern subscription, Set<KafkaPartition> own) {
        Admin admin = admin();
        if (admin == null) {
            return CompletableFuture.completedFuture(BrokerTopicMetadata.NONE);
        }
        if (clusterId == null) {
            // A failure shows in the requests below, and the next call asks again.
            var _ = admin.describeCluster().clusterId().thenApply(id -> clusterId = id);
        }
        CompletableFuture<Predicate<KafkaPartition>> isUnassigned = unassigned(admin);
        return admin.listTopics(new ListTopicsOptions().timeoutMs(DESCRIBE_LIMIT_MILLIS)).names()
                .toCompletionStage().toCompletableFuture()
                .thenCompose(names -> describe(admin, names.stream().filter(subscription.asMatchPredicate()).toList()))
                .thenCompose(topics -> {
                    Map<String, String> ids = new HashMap<>();
                    topics.forEach((name, topic) -> ids.put(name, topic.topicId().toString()));
                    Map<KafkaPartition, Optional<String>> leaders = leaders(topics.values());
                    // A partition without a leader would delay the answers for the others.
                    List<KafkaPartition> led =
                            own.stream().filter(its -> leaders.getOrDefault(its, Optional.empty()).isPresent())
                                    .toList();
                    return highWatermarks(admin, led).thenCombine(isUnassigned, (ends, test) -> new BrokerTopicMetadata(
                            ids, leaders, ends, leaders.keySet().stream().filter(test).collect(toSet())));
                })
                .exceptionally(e -> noAnswer(e, BrokerTopicMetadata.NONE));
    }

    /// Completes with a test for partitions that no member of the group has. No partition passes if the group's
    /// coordinator gives no answer.
    private CompletableFuture<Predicate<KafkaPartition>> unassigned(Admin admin) {
        String group = properties.getOrDefault("group.id", "");
        return admin
                .describeConsumerGroups(
                        List.of(group), new DescribeConsumerGroupsOptions().timeoutMs(DESCRIBE_LIMIT_MILLIS))
                .all().toCompletionStage().toCompletableFuture()
                .<Predicate<KafkaPartition>>thenApply(groups -> {
                    Set<TopicPartition> assigned = groups.values().stream()
                            .flatMap(its -> its.members().stream())
                            .flatMap(member -> member.assignment().topicPartitions().stream())
                            .collect(toSet());
                    return partition -> !assigned.contains(JavaKafkaClient.toKafka(partition));
                })
                .exceptionally(e -> noAnswer(e, _ -> false));
    }

    private static CompletableFuture<Map<String, TopicDescription>> describe(Admin admin, List<String> topics) {
        DescribeTopicsOptions options = new DescribeTopicsOptions().timeoutMs(DESCRIBE_LIMIT_MILLIS);
        return gather(topics, admin.describeTopics(topics, options).topicNameValues()::get, (topic, _) -> topic);
    }

    private static Map<KafkaPartition, Optional<String>> leaders(Collection<TopicDescription> topics) {
        Map<KafkaPartition, Optional<String>> leaders = new HashMap<>();
        topics.forEach(topic -> topic.partitions().forEach(partition -> leaders.put(
                new KafkaPartition(topic.name(), partition.partition()),
                Optional.ofNullable(partition.leader())
                        .filter(leader -> !leader.isEmpty())
                        .map(leader -> "broker " + leader.id() + " at " + leader.host() + ":" + leader.port()))));
        return leaders;
    }

    /// Removes a closed consumer from its group, if it has an id from [KafkaClientOpener#withInstanceId]. A consumer
    /// cannot leave before its first join has ended, and would get partitions until its session times out.
    void removeMember() {
        if (!KafkaClientOpener.hasOwnInstanceId(properties) || !(admin() instanceof Admin open)) {
            return;
        }
        MemberToRemove member = new MemberToRemove(properties.get(KafkaClientOpener.INSTANCE));
        open.removeMembersFromConsumerGroup(properties.get("group.id"),
                new RemoveMembersFromConsumerGroupOptions(List.of(member)).timeoutMs(REMOVE_LIMIT_MILLIS))
                .all().toCompletionStage().toCompletableFuture()
                .thenApply(_ -> true)
                .exceptionally(e -> noAnswer(e, false)) // most often the group does not know this member
                .join();
    }

    /// The source reports trouble with the brokers by itself. Any other failure is a mistake of ours.
    private static <T> T noAnswer(Throwable failure, T instead) {
        boolean isOfKafka = Throwables.getCausalChain(failure).stream().anyMatch(KafkaException.class::isInstance);
        LOG.log(isOfKafka ? Level.FINE : Level.SEVERE, "a query of Kafka's admin client failed", failure);
        return instead;
    }

    private @Nullable Admin admin() {
        if (isStale) {
            isStale = false;
            close();
            admin = null;
        }
        if (admin == null && !isOffline) {
            admin = tryOpen();
        }
        return admin;
    }

    private Admin open(Map<String, String> properties) throws KafkaFailure {
        Map<String, Object> all = JavaClientProperties.of(properties, login);
        all.keySet().removeAll(Sets.difference(ConsumerConfig.configNames(), AdminClientConfig.configNames()));
        all.putIfAbsent(AdminClientConfig.RECONNECT_BACKOFF_MAX_MS_CONFIG, MAX_RECONNECT_MILLIS);
        // With the default strategy, versions up to 4.4 bootstrap thousands of times a second while no broker answers.
        all.put(AdminClientConfig.METADATA_RECOVERY_STRATEGY_CONFIG, "none");
        return Admin.create(all);
    }

    private @Nullable Admin tryOpen() {
        try {
            return open(properties);
        } catch (KafkaFailure | KafkaException e) {
            whyNoTopicIds = CANNOT_ASK + JavaKafkaClient.messages(e);
            return null;
        }
    }

    /// Completes when each query has an answer or a failure, with what `read` makes of them.
    private static <K, A, V> CompletableFuture<Map<K, V>> gather(
            Collection<K> asked, Function<K, KafkaFuture<A>> answers,
            BiFunction<Optional<A>, Optional<Throwable>, Optional<V>> read) {
        Map<K, V> found = new ConcurrentHashMap<>();
        CompletableFuture<?>[] all = asked.stream()
                .map(key -> answers.apply(key).toCompletionStage().toCompletableFuture()
                        .handle((answer, e) -> read.apply(Optional.ofNullable(answer), Optional.ofNullable(e)))
                        .thenAccept(value -> value.ifPresent(its -> found.put(key, its))))
                .toArray(CompletableFuture<?>[]::new);
        return CompletableFuture.allOf(all).thenApply(_ -> found);
    }

    private Map<String, TopicId> together(Map<String, Uuid> ids, @Nullable String cluster) {
        whyNoTopicIds = ids.containsValue(Uuid.ZERO_UUID) ? "the brokers give no topic ids, as before Kafka 2.8" : null;
        hasSeenTopicId = hasSeenTopicId || ids.values().stream().anyMatch(id -> !id.equals(Uuid.ZERO_UUID));
        String name = String.valueOf(cluster);
        return ids.entrySet().stream().filter(each -> !each.getValue().equals(Uuid.ZERO_UUID))
                .collect(toMap(Map.Entry::getKey, each -> new TopicId(name, each.getValue().toString())));
    }

    @Override
    public void close() {
        if (admin != null) {
            admin.close(CLOSE_LIMIT);
        }
    }
}
