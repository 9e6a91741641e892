package io.openwit.source.kafka.client;

import static io.openwit.source.kafka.client.LibrdkafkaInstance.ANSWER_LIMIT_MILLIS;
import static io.openwit.source.kafka.client.LibrdkafkaInstance.failure;
import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import com.google.common.base.Throwables;
import io.openwit.model.FailureText;
import io.openwit.source.kafka.client.LibrdkafkaPartitionList.Element;
import java.lang.foreign.Arena;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandles;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// librdkafka through the foreign-function interface. The node reads records in the library's memory. Not thread-safe.
///
/// Before a commit, the node asks librdkafka for an offset, which waits for a join. A commit during a join would cost
/// the member its partitions. Up to version 2.3, librdkafka can hang while it closes, so closing has a time limit.
final class LibrdkafkaClient implements KafkaClient {
    private static final Logger LOG = Logger.getLogger(LibrdkafkaClient.class.getName());

    /// Records of one poll.
    private static final int MAX_RECORDS = 1_000;

    private static final int QUIET_MILLIS = 50;

    /// A periodic commit waits this long for a join.
    private static final int JOIN_WAIT_MILLIS = 500;

    /// After this many commits that a join has put off, the coordinator counts as slow.
    private static final int MAX_SKIPPED_COMMITS = 50;

    private static final int MAX_LEAVE_WAITS = 4;

    /// Limits [#drainQueue]. It is more than the number of records that the library fetches ahead
    /// (`queued.min.messages`).
    private static final int MAX_LAST_POLLS = 1_000_000;

    /// Limits the wait for a replaced consumer to close. A consumer that hangs keeps its threads and its memory.
    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(10);

    private final Librdkafka library;
    private final Map<String, String> properties;
    private final Pattern topics;
    private final KafkaAdminQueries queries;
    private final Optional<KafkaLogin> login;
    private final LibrdkafkaFetchScheduler fetcher;
    private final Executor platformThreads;

    // These belong to one instance of the library's consumer; see [#replaceInstance].
    private LibrdkafkaInstance instance;
    private MemorySegment client;
    private LibrdkafkaRecord message;
    private LibrdkafkaCommitQueue asyncCommits;
    private SeenTopicIds topicIds;

    /// The assigned partitions that the library reads, paused or not.
    private final Set<KafkaPartition> assigned = new HashSet<>();

    /// Partitions with an error, until a record or the end of the partition comes. The library reports an error only
    /// once.
    private final Set<KafkaPartition> failing = new HashSet<>();

    /// Receiver of the current or last poll. Rebalances and commits during [#close] are reported to it, too.
    private @Nullable Receiver receiver;

    /// Whether a rebalance came since [#drainQueue] polled last.
    private boolean rebalanced;

    private boolean isMember;

    /// Whether the library has given up its session, and has not joined again yet.
    private boolean hasLostSession;

    /// Stays set until a subscription has succeeded.
    private boolean mustRejoin;

    private int skippedCommits;

    /// Why the group refuses this member; empty if it does not. The library reports it only once.
    private String refusal = "";

    /// Set when the client can never read again; each further poll throws it.
    private @Nullable KafkaFailure fatalError;

    /// What a callback has thrown. It cannot pass through native code, so the poll throws it.
    private @Nullable Throwable callbackFailure;

    /// @param login empty if the library needs no tokens, or only its own
    /// @param subscription a regular expression that begins with `^`
    /// @param queries closed with this
    /// @param platformThreads closes replaced consumers; a virtual thread that hangs in the library blocks its carrier
    /// @throws KafkaFailure the properties are wrong
    LibrdkafkaClient(Librdkafka library, Map<String, String> properties, Optional<KafkaLogin> login,
            String subscription, KafkaAdminQueries queries, Executor platformThreads)
            throws KafkaFailure {
        this.library = library;
        this.properties = properties;
        this.queries = queries;
        this.platformThreads = platformThreads;
        topics = Pattern.compile(subscription);
        this.login = login;
        fetcher = new LibrdkafkaFetchScheduler(KafkaClientOpener.fetchBytes(properties), this::end, this::setPaused);
        use(openInstance());
        try {
            subscribe();
        } catch (KafkaFailure | RuntimeException | Error e) {
            asyncCommits.close();
            instance.close();
            throw e;
        }
    }

    private LibrdkafkaInstance openInstance() throws KafkaFailure {
        LibrdkafkaInstance opened = new LibrdkafkaInstance(library, properties, login, this::setCallbacks);
        try {
            opened.check((int) library.pollConsumer.call(opened.client), "rd_kafka_poll_set_consumer");
            return opened;
        } catch (KafkaFailure | RuntimeException | Error e) {
            opened.close();
            throw e;
        }
    }

    private void use(LibrdkafkaInstance opened) {
        instance = opened;
        client = opened.client;
        message = new LibrdkafkaRecord(opened.arena);
        asyncCommits = new LibrdkafkaCommitQueue(library, opened);
        topicIds = new SeenTopicIds();
    }

    private void subscribe() throws KafkaFailure {
        try (LibrdkafkaPartitionList list =
                instance.list(List.of(new KafkaPartition(topics.pattern(), -1)), Librdkafka.OFFSET_INVALID)) {
            instance.check((int) library.subscribe.call(client, list.handle), "subscribe to " + topics);
        }
        mustRejoin = false;
    }

    private void setCallbacks(MemorySegment config, Arena arena) {
        MethodHandles.Lookup lookup = MethodHandles.lookup();
        MemoryLayout[] withError = {ADDRESS, JAVA_INT, ADDRESS, ADDRESS};
        library.onRebalance.call(config, library.callback(this, lookup, "rebalance", arena, withError));
        library.onCommit.call(config, library.callback(this, lookup, "committed", arena, withError));
    }

    @Override
    public String name() {
        return library.name();
    }

    @Override
    public Optional<String> whyNoEpochs() {
        return library.whyNoEpochs().map(Librdkafka::withRemedy);
    }

    // --- called by the library, during a poll or close

    /// Handles the partitions that the group assigns or revokes, and acknowledges them.
    @SuppressWarnings("unused") // called by its name
    private void rebalance(MemorySegment handle, int what, MemorySegment partitions, MemorySegment opaque) {
        if (isReplaced(handle)) {
            // While a consumer closes, this answers any rebalance. Source: `rd_kafka_cgrp_handle_assign_op`.
            library.assign.call(handle, MemorySegment.NULL);
            return;
        }
        rebalanced = true;
        try {
            List<KafkaPartition> affected =
                    LibrdkafkaPartitionList.elements(partitions).stream().map(Element::partition).toList();
            Receiver to = receiver;
            if (what == Librdkafka.ASSIGN_PARTITIONS) {
                refusal = "";
                isMember = true;
                hasLostSession = false;
                // Acknowledges the rebalance with an empty list. [#resume] takes each partition when its offset is
                // known, because a partition that is assigned at once and then moved by a seek may deliver no records.
                assign(List.of(), Librdkafka.OFFSET_INVALID);
                if (to != null) {
                    affected.forEach(to::onPartitionAssigned);
                }
                return;
            }
            boolean lost =
                    what != Librdkafka.REVOKE_PARTITIONS || (int) library.assignmentLost.call(client) != 0;
            isMember &= !lost;
            hasLostSession |= lost;
            try {
                if (to != null) {
                    to.onPartitionsRevoked(affected, lost);
                }
            } finally {
                // Runs even if the receiver fails, as the whole group waits for it.
                unassign(affected.stream().filter(assigned::contains).toList());
                if (what != Librdkafka.REVOKE_PARTITIONS) {
                    library.assign.call(client, MemorySegment.NULL);
                    assigned.clear();
                }
            }
        } catch (Throwable e) {
            noteCallbackFailure("a rebalance failed", e);
        }
    }

    @SuppressWarnings("unused") // called by its name
    private void committed(MemorySegment handle, int error, MemorySegment offsets, MemorySegment opaque) {
        Receiver to = receiver;
        if (to == null || isReplaced(handle)) {
            return;
        }
        try {
            List<Element> elements = offsets.address() == 0 ? List.of() : LibrdkafkaPartitionList.elements(offsets);
            // If a single partition has failed, its element has the same error.
            if (error != Librdkafka.NO_ERROR
                    && elements.stream().allMatch(element -> element.error() == Librdkafka.NO_ERROR)) {
                to.onCommitFailed(failure(error, instance.errorText(error)));
                return;
            }
            for (Element element : elements) {
                if (element.error() != Librdkafka.NO_ERROR) {
                    to.onCommitFailed(
                            failure(element.error(), element.partition() + ": " + instance.errorText(element.error())));
                } else if (element.offset() >= 0) {
                    to.onCommit(element.partition(), element.progress());
                }
            }
        } catch (Throwable e) {
            noteCallbackFailure("the answer to a commit was not handled", e);
        }
    }

    /// A replaced consumer calls back on the thread that closes it, and so must not change this client.
    private boolean isReplaced(MemorySegment handle) {
        return handle.address() != client.address();
    }

    private void noteCallbackFailure(String what, Throwable cause) {
        LOG.log(Level.SEVERE, what, cause);
        callbackFailure = cause instanceof Error ? cause : new KafkaFailure(what + ": " + FailureText.of(cause), cause);
    }

    // --- records

    /// Design note: one call per record. `rd_kafka_consume_batch_queue` returns many, but up to 2.0.2 it loses some of
    /// them if a rebalance comes while it collects them. It also waits until the time is over.
    @Override
    public void poll(Duration limit, Receiver to) throws KafkaFailure {
        if (fatalError != null) {
            throw fatalError;
        }
        receiver = to;
        if (topicIds.isConsumerOutdated() && library.knowsEpochs()) {
            replaceInstance(to);
        }
        if (mustRejoin) {
            pauseAndLeaveGroup();
            subscribe();
        }
        try {
            deliver((int) limit.toMillis(), to);
        } finally {
            message.release();
        }
        Throwable thrown = callbackFailure;
        callbackFailure = null;
        if (thrown != null) {
            Throwables.throwIfUnchecked(thrown);
            throw (KafkaFailure) thrown;
        }
    }

    /// The library never finds the leader of a recreated topic's partition while its epoch is lower than the old one.
    /// Source: `rd_kafka_toppar_leader_update` in `rdkafka_topic.c`.
    private void replaceInstance(Receiver to) throws KafkaFailure {
        // Opens first: if that fails, this member does not make the group rebalance at each attempt.
        LibrdkafkaInstance next = openInstance();
        pauseAndLeaveGroup();
        LibrdkafkaInstance replaced = instance;
        LibrdkafkaCommitQueue replacedCommits = asyncCommits;
        use(next);
        closeWithinLimit(replaced, replacedCommits);
        isMember = false;
        mustRejoin = true;
        if (!assigned.isEmpty()) {
            loseAssignment(to);
        }
        subscribe();
    }

    private void closeWithinLimit(LibrdkafkaInstance replaced, LibrdkafkaCommitQueue commits) {
        boolean isClosed = CompletableFuture.runAsync(() -> closeInstance(replaced, commits), platformThreads)
                .thenApply(_ -> true).completeOnTimeout(false, CLOSE_LIMIT.toMillis(), TimeUnit.MILLISECONDS).join();
        if (!isClosed) {
            LOG.warning("a replaced consumer of " + name() + " does not close, and the node reads on with a new one:"
                    + " waited_ms=" + CLOSE_LIMIT.toMillis());
        }
    }

    /// Records that are dropped while this member leaves must not count as read.
    private void pauseAndLeaveGroup() {
        List.copyOf(assigned).forEach(this::pause);
        leaveGroup();
    }

    /// A fenced consumer gives up its partitions without a rebalance.
    private void loseAssignment(Receiver to) {
        to.onPartitionsRevoked(List.copyOf(assigned), true);
        assigned.clear();
    }

    private void deliver(int limitMillis, Receiver to) throws KafkaFailure {
        KafkaPartition last = null;
        long position = 0;
        long bytes = 0;
        boolean isEmpty = false;
        for (int messages = 0; messages < MAX_RECORDS && to.hasRoom(); messages++) {
            if (!message.next(client, messages == 0 ? limitMillis : 0)) {
                isEmpty = true;
                break;
            }
            if (message.error() != Librdkafka.NO_ERROR) {
                onError(message.error(), message.partition(), to);
                continue;
            }
            if (last != null && last != message.partition()) {
                fetcher.onDelivered(last, position, bytes);
                bytes = 0;
            }
            last = message.partition();
            position = message.offset() + 1;
            bytes += message.valueBytes() + 1;
            onRecord(to);
        }
        if (last != null) {
            fetcher.onDelivered(last, position, bytes);
        }
        if (isEmpty && (fetcher.onEmptyQueue(last == null ? limitMillis : 0) || limitMillis > 0)) {
            instance.wakeFetchers();
        }
    }

    private void onRecord(Receiver to) {
        if (!failing.isEmpty() || !refusal.isEmpty()) {
            failing.remove(message.partition());
            refusal = "";
        }
        to.onRecord(message);
    }

    private void onError(int error, KafkaPartition partition, Receiver to) throws KafkaFailure {
        if (error == Librdkafka.PARTITION_EOF) {
            failing.remove(partition);
            fetcher.onEndReached(partition, message.offset());
            to.onOffsetReached(partition, message.offset());
        } else if (error == Librdkafka.AUTO_OFFSET_RESET) {
            if (assigned.contains(partition)) {
                unassign(List.of(partition));
                to.onOffsetOutOfRange(partition);
            }
        } else if (error == Librdkafka.GROUP_AUTHORIZATION_FAILED) {
            refusal = instance.errorText(error);
        } else if (error == Librdkafka.FATAL) {
            fatalError = KafkaFailure.fenced(message.errorText(),
                    hasLostSession || KafkaClientOpener.hasOwnInstanceId(properties));
            loseAssignment(to);
            throw fatalError;
        } else if (partition.topic().isEmpty()) {
            // The error is one of the whole client: most often the group refuses it, and the library reports that at
            // each attempt.
            throw failure(error, message.errorText());
        } else if (partition.number() < 0) {
            instance.setLastError(error); // an error of one topic; the library reads the others
        } else if (error == Librdkafka.BAD_MESSAGE || error == Librdkafka.INVALID_MESSAGE) {
            to.onDamagedBatch(partition, error == Librdkafka.BAD_MESSAGE ? message.offset() : -1, message.errorText());
        } else {
            failing.add(partition);
            to.onFetchError(partition, instance.errorText(error));
        }
    }

    // --- partitions

    @Override
    public void pause(KafkaPartition partition) {
        fetcher.onPaused(partition);
        if (assigned.contains(partition)) {
            setPaused(List.of(partition), true);
        }
    }

    private void setPaused(Collection<KafkaPartition> partitions, boolean paused) {
        try (LibrdkafkaPartitionList list = instance.list(partitions, Librdkafka.OFFSET_INVALID)) {
            // It fails only for a partition that the group has taken away.
            (paused ? library.pause : library.resume).call(client, list.handle);
        }
    }

    @Override
    public void resume(KafkaPartition partition, long offset) throws KafkaFailure {
        fetcher.onResumed(partition, offset);
        if (!assigned.contains(partition)) {
            assign(List.of(partition), offset);
            return;
        }
        try (LibrdkafkaPartitionList list = instance.list(List.of(partition), offset)) {
            // The seek comes last, as a resume goes back to where the partition was paused.
            instance.check((int) library.resume.call(client, list.handle), "resume " + partition);
            int limit = library.seekLimit(ANSWER_LIMIT_MILLIS);
            instance.check((MemorySegment) library.seek.call(client, list.handle, limit));
            instance.check(list.elements().getFirst().error(), "seek in " + partition);
        }
    }

    @Override
    public void commit(Map<KafkaPartition, PartitionProgress> progress, boolean wait) throws KafkaFailure {
        if (wait && !(asyncCommits.awaitAnswers(ANSWER_LIMIT_MILLIS)
                && instance.awaitJoin(progress.keySet(), ANSWER_LIMIT_MILLIS))) {
            throw new KafkaFailure("commit: the group's coordinator does not answer", null,
                    KafkaFailure.Kind.REBALANCE);
        }
        if (!wait && !instance.awaitJoin(progress.keySet(), JOIN_WAIT_MILLIS)
                && ++skippedCommits <= MAX_SKIPPED_COMMITS) {
            return; // the source repeats a commit until it is confirmed
        }
        skippedCommits = 0;
        try (LibrdkafkaPartitionList list = new LibrdkafkaPartitionList(library, progress.keySet(), progress::get)) {
            if (wait) {
                instance.check((int) library.commit.call(client, list.handle, 0), "commit");
            } else {
                asyncCommits.send(list);
            }
        }
    }

    @Override
    public Map<KafkaPartition, PartitionProgress> committed(Collection<KafkaPartition> partitions) throws KafkaFailure {
        return instance.committed(partitions);
    }

    @Override
    public Map<KafkaPartition, Range> ranges(Collection<KafkaPartition> partitions) throws KafkaFailure {
        return instance.ranges(partitions);
    }

    @Override
    public Map<KafkaPartition, Long> highWatermarks(Collection<KafkaPartition> partitions) throws KafkaFailure {
        return partitions.isEmpty() ? Map.of() : instance.highWatermarks(partitions);
    }

    @Override
    public boolean readsAgain(KafkaPartition partition) {
        return !failing.contains(partition);
    }

    @Override
    public OptionalLong end(KafkaPartition partition) {
        return instance.end(partition);
    }

    @Override
    public BrokerQueries queries() {
        return queries;
    }

    @Override
    public CompletableFuture<BrokerTopicMetadata> describeTopics(Set<KafkaPartition> own) {
        return topicIds.watch(queries.describeTopics(topics, own));
    }

    @Override
    public Duration throttleTime() {
        return instance.throttleTime();
    }

    @Override
    public boolean isMember() {
        return isMember;
    }

    @Override
    public void enforceRebalance() {
        mustRejoin = true;
    }

    @Override
    public int partitionCount(String topic) throws KafkaFailure {
        return instance.partitionCounts(Duration.ofMillis(ANSWER_LIMIT_MILLIS)).getOrDefault(topic, 0);
    }

    @Override
    public List<String> topics(Duration limit) throws KafkaFailure {
        Set<String> names = instance.partitionCounts(limit).keySet();
        if (!refusal.isEmpty()) {
            throw new KafkaFailure(refusal);
        }
        return names.stream().filter(topics.asMatchPredicate()).toList();
    }

    /// May hang, so the caller limits its wait.
    ///
    /// Design note: up to 2.3 `rd_kafka_consumer_close` hangs if an unread rebalance gives this member no partition. So
    /// the client reads all rebalances first. Another one may still come between the two calls. Version 2.0.2 can also
    /// hang after it has left the group, while it waits for one of its own threads.
    @Override
    public void close() {
        drainQueue();
        if (KafkaClientOpener.hasOwnInstanceId(properties) && fatalError == null) {
            leaveGroup();
        }
        closeInstance(instance, asyncCommits);
        if (!isMember && fatalError == null) {
            queries.removeMember();
        }
        queries.close();
    }

    private void closeInstance(LibrdkafkaInstance consumer, LibrdkafkaCommitQueue commits) {
        library.closeConsumer.call(consumer.client);
        commits.close();
        consumer.close();
    }

    /// A member with a `group.instance.id` leaves only if it gives up its subscription before it closes. Source:
    /// `rd_kafka_cgrp_leave_maybe`.
    private void leaveGroup() {
        library.unsubscribe.call(client);
        drainQueue();
        // During a rebalance, the library puts this off until it has joined.
        for (int waits = 0; waits < MAX_LEAVE_WAITS && !assigned.isEmpty(); waits++) {
            instance.awaitJoin(assigned, ANSWER_LIMIT_MILLIS);
            drainQueue();
        }
    }

    /// Drops the fetched records and serves rebalances, until neither has come for [#QUIET_MILLIS].
    private void drainQueue() {
        for (int polls = 0; polls < MAX_LAST_POLLS; polls++) {
            rebalanced = false;
            if (message.next(client, QUIET_MILLIS)) {
                message.release();
            } else if (!rebalanced) {
                return;
            }
        }
    }

    /// Begins to read partitions, from this offset.
    private void assign(List<KafkaPartition> partitions, long offset) throws KafkaFailure {
        try (LibrdkafkaPartitionList list = instance.list(partitions, offset)) {
            instance.check((MemorySegment) library.assignMore.call(client, list.handle));
            assigned.addAll(partitions);
        }
    }

    /// Stops reading partitions.
    private void unassign(List<KafkaPartition> partitions) throws KafkaFailure {
        try (LibrdkafkaPartitionList list = instance.list(partitions, Librdkafka.OFFSET_INVALID)) {
            partitions.forEach(assigned::remove);
            partitions.forEach(fetcher::onPaused);
            partitions.forEach(failing::remove);
            // Otherwise the library would keep the partition paused when the group assigns it again.
            library.resume.call(client, list.handle);
            instance.check((MemorySegment) library.assignFewer.call(client, list.handle));
        }
    }
}
