package io.openwit.source.kafka.client;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A consumer in a group, as far as the Kafka source needs it. Owned by the thread that polls.
///
/// Design note: there are two clients, because librdkafka needs no copy on the heap, and the Java client no
/// installation.
public interface KafkaClient extends AutoCloseable {
    /// The client and its version, for people: `librdkafka 2.0.2`.
    String name();

    /// Why this client cannot report the [leader epochs][KafkaRecord#leaderEpoch] of records; empty if it can.
    default Optional<String> whyNoEpochs() {
        return Optional.empty();
    }

    /// Asks the brokers for the topics that exist and match the subscription.
    ///
    /// @throws KafkaFailure the brokers cannot be reached, or refuse the client; the message says which
    List<String> topics(Duration limit) throws KafkaFailure;

    /// Closed with this client.
    BrokerQueries queries();

    /// Asks the brokers about all subscribed topics and about the group. Does not wait.
    ///
    /// @param own the partitions whose ends are wanted
    /// @return never fails; completes with [BrokerTopicMetadata#NONE] if the brokers do not answer
    CompletableFuture<BrokerTopicMetadata> describeTopics(Set<KafkaPartition> own);

    /// Whether the consumer has joined its group, with or without partitions, and has not lost its place since.
    boolean isMember();

    /// Makes the next poll leave the group and join it again, which starts a rebalance.
    void enforceRebalance();

    /// Asks how many partitions a topic has.
    int partitionCount(String topic) throws KafkaFailure;

    /// Waits for records, for at most `limit`, and passes them to `to`. The caller polls again within
    /// `max.poll.interval.ms`, also while every partition is paused, or the group takes the partitions away.
    ///
    /// @throws KafkaFailure the brokers cannot be reached, or refuse the client; a later poll may succeed, unless the
    ///     message rules it out
    void poll(Duration limit, Receiver to) throws KafkaFailure;

    /// Stops the records of a partition until [#resume].
    void pause(KafkaPartition partition);

    /// Lets the records of a partition come again, from `offset` on.
    void resume(KafkaPartition partition, long offset) throws KafkaFailure;

    /// Commits the progress of each partition. No earlier commit overwrites one for which the caller has waited.
    ///
    /// @param wait whether to return only when the broker has confirmed it; otherwise a later poll calls
    ///     [Receiver#onCommit] or [Receiver#onCommitFailed]
    void commit(Map<KafkaPartition, PartitionProgress> progress, boolean wait) throws KafkaFailure;

    /// Asks for the progress that was committed last. One request asks for all partitions, as it may wait behind a
    /// fetch that the broker holds back.
    ///
    /// @return without the partitions of which nothing was ever committed
    Map<KafkaPartition, PartitionProgress> committed(Collection<KafkaPartition> partitions)
            throws KafkaFailure;

    /// Asks which records of each partition this client may read. One request, as in [#committed].
    ///
    /// With `isolation.level: read_committed`, the default, a range ends where the oldest open transaction begins: at
    /// the last stable offset. The partition goes on after it, up to the high watermark, and the group may have
    /// committed an offset there.
    Map<KafkaPartition, Range> ranges(Collection<KafkaPartition> partitions) throws KafkaFailure;

    /// Asks where each partition ends, whatever the isolation level. One request, as in [#committed].
    ///
    /// @return for each partition the offset after its last replicated record
    /// @throws KafkaFailure the leader of a partition gives no answer
    Map<KafkaPartition, Long> highWatermarks(Collection<KafkaPartition> partitions) throws KafkaFailure;

    /// The longest delay that a quota of the brokers has imposed lately; zero for none. Does not wait.
    Duration throttleTime();

    /// Whether a partition can be read again after [Receiver#onFetchError]. The caller asks some seconds after
    /// [#resume], as a client may report a trouble only once.
    boolean readsAgain(KafkaPartition partition);

    /// The partition's end as the last fetch gave it, however long ago. Does not wait. With `read_committed`, Apache's
    /// client gives the last stable offset instead of the high watermark.
    ///
    /// @return empty while the client has no metadata of the partition
    OptionalLong end(KafkaPartition partition);

    /// Leaves the group. The next owner of a partition reads again what was not committed.
    @Override
    void close();

    /// Distinguishes topics of the same name.
    ///
    /// @param cluster id of the cluster; a mirrored topic has another id there, and may go on at the same offsets
    /// @param topic changes when a topic is deleted and created again
    record TopicId(String cluster, String topic) {}

    /// @param first inclusive
    /// @param end exclusive
    record Range(long first, long end) {}

    /// Called by [KafkaClient#poll], on its thread. After the first trouble with a partition, calls for that partition
    /// have no meaning until [KafkaClient#resume].
    interface Receiver {
        /// The next record of a partition. An offset lower than the one before means that the brokers have truncated
        /// its log, and that its offsets belong to new records from here on.
        void onRecord(KafkaRecord record);

        /// Whether this poll may bring a further record. The client keeps the others for the next poll.
        boolean hasRoom();

        /// The partition has no record for consumers between the last one, or [KafkaClient#resume], and `offset`.
        /// Called at least at the end of a partition, where control records and aborted transactions may stand.
        void onOffsetReached(KafkaPartition partition, long offset);

        /// The group has assigned the partition to this consumer. No record of it comes until [KafkaClient#resume].
        void onPartitionAssigned(KafkaPartition partition);

        /// The group takes partitions away. This consumer can still commit during the call.
        ///
        /// @param lost whether the partitions have another owner already, so that a commit fails
        void onPartitionsRevoked(Collection<KafkaPartition> partitions, boolean lost);

        /// The broker has confirmed a commit.
        void onCommit(KafkaPartition partition, PartitionProgress progress);

        /// A commit has failed.
        void onCommitFailed(KafkaFailure why);

        /// The next records of the partition cannot be read at this time. No record of it comes until
        /// [KafkaClient#resume].
        void onFetchError(KafkaPartition partition, @Nullable String why);

        /// The next records of the partition have a wrong checksum. No record of it comes until [KafkaClient#resume].
        ///
        /// @param batch the first offset of the damaged batch; negative if the client does not report it
        void onDamagedBatch(KafkaPartition partition, long batch, String why);

        /// The broker does not have the offset that the client asked for, or has given it to another record. No record
        /// of the partition comes until [KafkaClient#resume].
        void onOffsetOutOfRange(KafkaPartition partition);
    }
}
