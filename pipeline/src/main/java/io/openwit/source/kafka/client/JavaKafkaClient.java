package io.openwit.source.kafka.client;

import static java.util.Objects.requireNonNull;

import io.openwit.model.FailureText;
import io.openwit.source.kafka.client.KafkaClient.Range;
import io.openwit.source.kafka.client.KafkaRecord.Header;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Properties;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.errors.InvalidSessionTimeoutException;
import org.apache.kafka.common.errors.OffsetMetadataTooLarge;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.jspecify.annotations.Nullable;

/// Apache's own client. Not thread-safe.
final class JavaKafkaClient implements KafkaClient {
    private static final Logger LOG = Logger.getLogger(JavaKafkaClient.class.getName());

    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(3);
    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(5);

    /// Matches the messages of a wrong checksum. The group is the first offset of the batch, if the message has it.
    private static final Pattern DAMAGED = Pattern.compile("at offset (\\d+) is invalid, cause: |corrupt message");

    private static final String NAME = "Apache's Java client " + version();

    private final Properties properties = new Properties();
    private final JavaConsumerOpener opener;
    private final Pattern topics;
    private final KafkaAdminQueries queries;
    private KafkaConsumer<ByteBuffer, ByteBuffer> consumer;

    private SeenTopicIds topicIds = new SeenTopicIds();

    /// Whether the next poll calls [#replaceConsumer].
    private boolean isOutdated;

    private boolean isMember;

    /// Receiver of the current or last poll. Rebalances and commits during [#close] are reported to it, too.
    private @Nullable Receiver receiver;

    /// What the last poll of [#consumer] has brought and the receiver has not got yet.
    private final SequencedMap<KafkaPartition, Polled> polled = new LinkedHashMap<>();

    /// @param next the offset after the records
    private record Polled(Iterator<ConsumerRecord<ByteBuffer, ByteBuffer>> records, long next) {}

    /// What [#end] has caught for the next poll. The consumer would report it again only after 30 seconds.
    private @Nullable OffsetOutOfRangeException outOfRange;

    /// Set when the client can never read again; each further poll throws it.
    private @Nullable KafkaFailure fatalError;

    /// @param subscription a regular expression
    /// @param queries closed with this
    /// @throws KafkaFailure the properties are wrong
    JavaKafkaClient(Map<String, Object> properties, String subscription, KafkaAdminQueries queries,
            Executor platformThreads) throws KafkaFailure {
        opener = new JavaConsumerOpener(this.properties, platformThreads);
        this.queries = queries;
        topics = Pattern.compile(subscription);
        this.properties.putAll(properties);
        this.properties.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, "false");
        this.properties.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none");
        try {
            consumer = open();
        } catch (KafkaFailure e) {
            consumer = openDuringOutage(e);
        }
    }

    /// Opens a consumer, which joins the group with its first poll.
    private KafkaConsumer<ByteBuffer, ByteBuffer> open() throws KafkaFailure {
        KafkaConsumer<ByteBuffer, ByteBuffer> opened = opener.open();
        opened.subscribe(topics, new Rebalances());
        queries.setOffline(false);
        return opened;
    }

    /// Returns a consumer that is never polled. Each poll reports the outage instead, until it can replace it.
    private KafkaConsumer<ByteBuffer, ByteBuffer> openDuringOutage(KafkaFailure failure) throws KafkaFailure {
        try {
            if (!failure.isOutage()) {
                throw failure;
            }
            isOutdated = true;
            queries.setOffline(true);
            return opener.openOffline();
        } catch (KafkaFailure mistake) {
            opener.close();
            throw mistake;
        }
    }

    private static String version() {
        Properties build = new Properties();
        try (InputStream written = KafkaConsumer.class.getResourceAsStream("/kafka/kafka-version.properties")) {
            build.load(requireNonNull(written));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return build.getProperty("version");
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public List<String> topics(Duration limit) throws KafkaFailure {
        return callClient(() -> consumer.listTopics(limit)).keySet().stream().filter(topics.asMatchPredicate())
                .toList();
    }

    @Override
    public BrokerQueries queries() {
        return queries;
    }

    @Override
    public CompletableFuture<BrokerTopicMetadata> describeTopics(Set<KafkaPartition> own) {
        return topicIds.watch(queries.describeTopics(topics, own));
    }

    /// Source: Kafka's documentation, "Consumer Fetch Metrics". The metric covers the last 30 to 60 seconds.
    @Override
    public Duration throttleTime() {
        return Duration.ofMillis(consumer.metrics().entrySet().stream()
                .filter(metric -> metric.getKey().name().equals("fetch-throttle-time-max"))
                .mapToLong(metric -> ((Number) metric.getValue().metricValue()).longValue()).max().orElse(0));
    }

    @Override
    public boolean isMember() {
        return isMember;
    }

    @Override
    public void enforceRebalance() {
        isOutdated = true;
    }

    @Override
    public int partitionCount(String topic) throws KafkaFailure {
        return callClient(() -> consumer.partitionsFor(topic, ANSWER_LIMIT)).size();
    }

    @Override
    public void poll(Duration limit, Receiver to) throws KafkaFailure {
        if (fatalError != null) {
            throw fatalError;
        }
        receiver = to;
        if (isOutdated || topicIds.isConsumerOutdated()) {
            replaceConsumer();
        }
        try {
            if (outOfRange instanceof OffsetOutOfRangeException earlier) {
                outOfRange = null;
                throw earlier;
            }
            if (polled.isEmpty()) {
                ConsumerRecords<ByteBuffer, ByteBuffer> records = opener.poll(consumer, limit);
                records.nextOffsets().forEach((partition, next) -> polled.put(
                        fromKafka(partition), new Polled(records.records(partition).iterator(), next.offset())));
            }
            deliver(to);
        } catch (UnsupportedVersionException e) {
            if (!KafkaClientOpener.hasOwnInstanceId(properties)) {
                throw failure(e);
            }
            properties.remove(KafkaClientOpener.INSTANCE); // brokers before 2.3 know no such ids
            isOutdated = true;
        } catch (OffsetOutOfRangeException e) {
            Map<TopicPartition, OffsetAndMetadata> kept =
                    e instanceof LogTruncationException lostEnd ? lostEnd.divergentOffsets() : Map.of();
            for (TopicPartition partition : e.offsetOutOfRangePartitions().keySet()) {
                OffsetAndMetadata next = kept.get(partition);
                if (next != null) {
                    consumer.seek(partition, next.offset()); // the source sees the lower offset of the next record
                } else {
                    consumer.pause(Set.of(partition));
                    to.onOffsetOutOfRange(fromKafka(partition));
                }
            }
        } catch (FencedInstanceIdException e) {
            fatalError = KafkaFailure.fenced(messages(e), KafkaClientOpener.hasOwnInstanceId(properties));
            // The client would go on reading partitions that belong to another member.
            to.onPartitionsRevoked(consumer.assignment().stream().map(JavaKafkaClient::fromKafka).toList(), true);
            throw fatalError;
        } catch (TopicAuthorizationException e) {
            List<KafkaPartition> forbidden = consumer.assignment().stream()
                    .filter(partition -> e.unauthorizedTopics().contains(partition.topic()))
                    .map(JavaKafkaClient::fromKafka)
                    .toList();
            if (forbidden.isEmpty()) {
                throw failure(e);
            }
            forbidden.forEach(partition -> to.onFetchError(partition, messages(e)));
        } catch (KafkaException e) {
            TopicPartition partition = unread(e).orElseThrow(() -> failure(e));
            forget(partition);
            String messages = messages(e);
            Matcher damaged = DAMAGED.matcher(messages);
            if (damaged.find()) {
                to.onDamagedBatch(fromKafka(partition),
                        damaged.group(1) == null ? -1 : Long.parseLong(damaged.group(1)),
                        messages);
            } else {
                to.onFetchError(fromKafka(partition), messages);
            }
        }
    }

    /// The receiver may pause a partition, which drops its further records.
    private void deliver(Receiver to) {
        while (!polled.isEmpty() && to.hasRoom()) {
            Map.Entry<KafkaPartition, Polled> first = polled.firstEntry();
            if (first.getValue().records.hasNext()) {
                to.onRecord(new JavaRecord(first.getKey(), first.getValue().records.next()));
            } else {
                polled.pollFirstEntry();
                to.onOffsetReached(first.getKey(), first.getValue().next);
            }
        }
    }

    /// Leaves the group and joins it with a new consumer, after [#enforceRebalance] or because a topic was recreated.
    ///
    /// A consumer keeps the leader epochs of the old topic's partitions, and resets only those that the new topic has
    /// when it first sees it. It ignores partitions that are added later, because their epochs are lower. It then
    /// neither reads them nor, as the group's leader, assigns them. Source: Kafka's `Metadata.updateLatestMetadata`.
    private void replaceConsumer() throws KafkaFailure {
        KafkaConsumer<ByteBuffer, ByteBuffer> next = open();
        try {
            // A member with a `group.instance.id` has to leave as well, or the group would keep its assignments.
            consumer.close(CloseOptions.timeout(CLOSE_LIMIT)
                    .withGroupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP));
        } catch (KafkaException e) {
            throw failure(e);
        } finally {
            consumer = next;
            polled.clear();
            outOfRange = null;
            topicIds = new SeenTopicIds();
            isOutdated = false;
            isMember = false;
        }
    }

    /// The partition whose next record cannot be read. Only the message of the exception names it.
    private Optional<TopicPartition> unread(KafkaException e) {
        String messages = String.valueOf(e.getMessage());
        return consumer.assignment().stream()
                .filter(partition -> messages.contains(" from " + partition + ". ")
                        || messages.endsWith(" topic-partition " + partition))
                .findFirst();
    }

    /// Drops the fetched bytes of a partition. The client would keep them until the position changes, and fail on them
    /// again, though the bytes at the broker may be intact.
    private void forget(TopicPartition partition) {
        Set<TopicPartition> others = new HashSet<>(consumer.assignment());
        others.removeAll(consumer.paused());
        others.remove(partition);
        consumer.pause(others);
        consumer.seek(partition, consumer.position(partition, ANSWER_LIMIT) + 1);
        try {
            opener.poll(consumer, Duration.ZERO); // drops the bytes, as the position has changed
        } catch (KafkaException e) {
            LOG.log(Level.FINE, "a poll failed; the next one reports it again if it lasts", e);
        }
        others.retainAll(consumer.assignment());
        consumer.resume(others);
    }

    private record JavaRecord(KafkaPartition partition,
            ConsumerRecord<ByteBuffer, ByteBuffer> record) implements KafkaRecord {
        @Override
        public long offset() {
            return record.offset();
        }

        @Override
        public long timeMillis() {
            return record.timestamp();
        }

        @Override
        public int leaderEpoch() {
            return record.leaderEpoch().orElse(-1);
        }

        @Override
        public @Nullable ByteBuffer value() {
            return record.value();
        }

        @Override
        public @Nullable ByteBuffer key() {
            return record.key();
        }

        @Override
        public List<Header> headers() {
            List<Header> headers = new ArrayList<>();
            record.headers().forEach(header -> headers.add(
                    new Header(header.key(), header.value() == null ? new byte[0] : header.value())));
            return headers;
        }
    }

    private final class Rebalances implements ConsumerRebalanceListener {
        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            isMember = true;
            consumer.pause(partitions);
            // A later call of resume sets the position. Without one the client would look for it in every poll, and
            // bring no records of other partitions.
            partitions.forEach(partition -> consumer.seek(partition, 0));
            Receiver to = receiver;
            if (to != null) {
                partitions.forEach(partition -> to.onPartitionAssigned(fromKafka(partition)));
            }
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            revoke(partitions, false);
        }

        @Override
        public void onPartitionsLost(Collection<TopicPartition> partitions) {
            isMember = false;
            revoke(partitions, true);
        }

        private void revoke(Collection<TopicPartition> partitions, boolean lost) {
            Receiver to = receiver;
            if (to != null) {
                to.onPartitionsRevoked(partitions.stream().map(JavaKafkaClient::fromKafka).toList(), lost);
            }
        }
    }

    @Override
    public void pause(KafkaPartition partition) {
        polled.remove(partition);
        consumer.pause(Set.of(toKafka(partition)));
    }

    @Override
    public void resume(KafkaPartition partition, long offset) throws KafkaFailure {
        try {
            polled.remove(partition);
            consumer.seek(toKafka(partition), offset);
            consumer.resume(Set.of(toKafka(partition)));
        } catch (IllegalStateException e) {
            throw new KafkaFailure(partition + " is not assigned to this node", e);
        }
    }

    @Override
    public void commit(Map<KafkaPartition, PartitionProgress> progress, boolean wait) throws KafkaFailure {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        progress.forEach(
                (partition, its) -> offsets.put(toKafka(partition), new OffsetAndMetadata(its.next(), its.metadata())));
        try {
            if (wait) {
                consumer.commitSync(offsets, ANSWER_LIMIT);
            } else {
                consumer.commitAsync(offsets, this::committed);
            }
        } catch (KafkaException e) {
            throw failure(e);
        }
    }

    /// Called by the client during a poll.
    private void committed(Map<TopicPartition, OffsetAndMetadata> offsets, @Nullable Exception failure) {
        Receiver to = receiver;
        if (to == null) {
            return;
        }
        if (failure == null) {
            offsets.forEach((partition, next) -> to.onCommit(fromKafka(partition), progress(next)));
        } else {
            to.onCommitFailed(failure(failure));
        }
    }

    @Override
    public Map<KafkaPartition, PartitionProgress> committed(Collection<KafkaPartition> partitions)
            throws KafkaFailure {
        Map<KafkaPartition, PartitionProgress> committed = new HashMap<>();
        callClient(() -> consumer.committed(toKafka(partitions), ANSWER_LIMIT)).forEach((partition, next) -> {
            if (next != null) {
                committed.put(fromKafka(partition), progress(next));
            }
        });
        return committed;
    }

    @Override
    public Map<KafkaPartition, Range> ranges(Collection<KafkaPartition> partitions) throws KafkaFailure {
        Set<TopicPartition> theirs = toKafka(partitions);
        Map<KafkaPartition, Range> ranges = new HashMap<>();
        Map<TopicPartition, Long> firsts = callClient(() -> consumer.beginningOffsets(theirs, ANSWER_LIMIT));
        Map<TopicPartition, Long> ends = callClient(() -> consumer.endOffsets(theirs, ANSWER_LIMIT));
        for (TopicPartition partition : theirs) {
            ranges.put(fromKafka(partition), new Range(value(firsts, partition), value(ends, partition)));
        }
        return ranges;
    }

    @Override
    public Map<KafkaPartition, Long> highWatermarks(Collection<KafkaPartition> partitions) throws KafkaFailure {
        Map<KafkaPartition, Long> ends = queries.highWatermarks(partitions)
                .completeOnTimeout(Map.of(), ANSWER_LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                .join();
        if (ends.size() < partitions.size()) {
            throw new KafkaFailure("the brokers do not give the high watermarks of " + partitions);
        }
        return ends;
    }

    /// This client reports a trouble at each fetch.
    @Override
    public boolean readsAgain(KafkaPartition partition) {
        return true;
    }

    @Override
    public OptionalLong end(KafkaPartition partition) {
        TopicPartition its = toKafka(partition);
        try {
            OptionalLong lag = consumer.currentLag(its);
            return lag.isEmpty() ? lag : OptionalLong.of(consumer.position(its, Duration.ZERO) + lag.getAsLong());
        } catch (OffsetOutOfRangeException e) {
            outOfRange = e;
            return OptionalLong.empty();
        } catch (KafkaException e) {
            return OptionalLong.empty(); // the client has not heard from a new leader yet
        }
    }

    private static long value(Map<TopicPartition, Long> offsets, TopicPartition partition) throws KafkaFailure {
        Long offset = offsets.get(partition);
        if (offset == null) {
            throw new KafkaFailure("the broker gives no offsets of " + partition);
        }
        return offset;
    }

    @Override
    public void close() {
        opener.close();
        consumer.close(CloseOptions.timeout(CLOSE_LIMIT).withGroupMembershipOperation(
                KafkaClientOpener.hasOwnInstanceId(properties)
                        ? CloseOptions.GroupMembershipOperation.LEAVE_GROUP
                        : CloseOptions.GroupMembershipOperation.DEFAULT));
        if (!isMember && fatalError == null) {
            queries.removeMember();
        }
        queries.close();
    }

    private static PartitionProgress progress(OffsetAndMetadata next) {
        return new PartitionProgress(next.offset(), next.metadata());
    }

    static KafkaPartition fromKafka(TopicPartition partition) {
        return new KafkaPartition(partition.topic(), partition.partition());
    }

    private static Set<TopicPartition> toKafka(Collection<KafkaPartition> partitions) {
        return partitions.stream().map(JavaKafkaClient::toKafka).collect(Collectors.toSet());
    }

    static TopicPartition toKafka(KafkaPartition partition) {
        return new TopicPartition(partition.topic(), partition.number());
    }

    private static KafkaFailure failure(Exception e) {
        String what = e instanceof SaslAuthenticationException ? "the login fails: " : "";
        return new KafkaFailure(what + messages(e), e, switch (e) {
            case OffsetMetadataTooLarge _ -> KafkaFailure.Kind.TOO_LONG;
            case RebalanceInProgressException _ -> KafkaFailure.Kind.REBALANCE;
            case InvalidSessionTimeoutException _ -> KafkaFailure.Kind.SESSION_REFUSED;
            case TimeoutException _ -> KafkaFailure.Kind.TIMED_OUT;
            case SaslAuthenticationException _ -> KafkaFailure.Kind.LOGIN_REFUSED;
            default -> KafkaFailure.Kind.OTHER;
        });
    }

    private static <T> T callClient(Supplier<T> query) throws KafkaFailure {
        try {
            return query.get();
        } catch (KafkaException e) {
            throw failure(e);
        }
    }

    /// The messages of an exception and its causes, which most often say more.
    static String messages(Throwable e) {
        return Stream.iterate(e, cause -> cause != null, Throwable::getCause)
                .map(FailureText::of)
                .distinct()
                .collect(Collectors.joining(": "));
    }
}
