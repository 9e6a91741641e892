package io.openwit.source.kafka.client;

import io.openwit.source.kafka.client.KafkaClient.TopicId;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/// The questions that neither consumer can ask the brokers. Owned by the thread that polls.
public interface BrokerQueries {
    /// Asks for the ids of topics. Does not wait.
    ///
    /// @return completes without the topics that the brokers do not know or give no id
    CompletableFuture<Map<String, TopicId>> topicIds(Set<String> topics);

    /// Why the last call of [#topicIds] has brought none, if the login or the brokers are the cause.
    Optional<String> whyNoTopicIds();

    /// Whether an answer to [#topicIds] has ever had an id.
    boolean hasSeenTopicId();

    /// Why the login has no valid token; empty if it has one, or needs none.
    Optional<String> whyNoToken();

    /// Whether an answer to [#topicIds] has ever listed more than one broker.
    boolean knowsSeveralBrokers();

    /// Asks which of these topics the node has no permission to see, whether they exist or not. Does not wait.
    CompletableFuture<Set<String>> unauthorizedTopics(Set<String> topics);

    /// Asks each address of `bootstrap.servers` for the id of its cluster, unless it has answered before. Does not
    /// wait.
    ///
    /// @return never fails; completes with the addresses that have answered so far
    CompletableFuture<Map<String, String>> clusterIds();

    /// The id of the cluster that is read; empty until a broker has named it. Any thread may call this.
    Optional<String> clusterId();

    /// Asks for the group's commits in all partitions. Does not wait.
    ///
    /// @return never fails; completes empty if the brokers do not answer
    CompletableFuture<Map<KafkaPartition, PartitionProgress>> groupOffsets();

    /// Asks whether the leaders still have the [last record][PartitionProgress#lastRecord] of each partition. It
    /// waits for seconds, so any thread may call it.
    ///
    /// @return the first offset of the lost records, or empty if none is lost; without the partitions for which the
    ///     brokers give no answer
    Map<KafkaPartition, OptionalLong> truncations(Map<KafkaPartition, PartitionProgress> known) throws KafkaFailure;
}
