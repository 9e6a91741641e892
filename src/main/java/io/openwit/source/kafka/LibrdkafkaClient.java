package io.openwit.source.kafka;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import com.google.common.base.Throwables;
import io.openwit.base.model.FailureText;
import io.openwit.base.natives.CFunction;
import io.openwit.source.kafka.LibrdkafkaPartitionList.Element;
import java.lang.foreign.Arena;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandles;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// librdkafka through the foreign-function interface. The node reads records in the library's memory. Not thread-safe.
final class LibrdkafkaClient implements KafkaClient {
    private static final Logger LOG = Logger.getLogger(LibrdkafkaClient.class.getName());

    /// Records of one poll.
    private static final int MAX_RECORDS = 1_000;

    private static final int ERROR_BYTES = 512;
    private static final int ANSWER_LIMIT_MILLIS = 3_000;

    private static final int QUIET_MILLIS = 50;

    /// A periodic commit waits this long in [#awaitJoin]. After this many skipped ones, the coordinator counts as slow.
    private static final int JOIN_WAIT_MILLIS = 500;

    private static final int MAX_SKIPPED_COMMITS = 50;
    private static final int MAX_LEAVE_WAITS = 4;

    /// Limits [#drainQueue]. It is more than the number of records that the library fetches ahead
    /// (`queued.min.messages`).
    private static final int MAX_LAST_POLLS = 1_000_000;

    private final Librdkafka library;
    private final Map<String, String> properties;
    private final Pattern topics;
    private final KafkaAdminQueries queries;
    private final Arena arena = Arena.ofShared();
    private final MemorySegment client;
    private final LibrdkafkaRecord message = new LibrdkafkaRecord(arena);
    private final LibrdkafkaFetchScheduler fetcher;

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
    private boolean mustRejoin;
    private int skippedCommits;

    /// Why the group refuses this member; empty if it does not. The library reports it only once.
    private String refusal = "";

    /// Set when the client can never read again; each further poll throws it.
    private @Nullable KafkaFailure fatalError;

    /// What a callback has thrown. It cannot pass through native code, so the poll throws it.
    private @Nullable Throwable callbackFailure;

    /// The longest delay by a quota since the last [#throttleTime].
    private final AtomicInteger throttleMillis = new AtomicInteger();

    /// The last error that the library reported of its connections.
    private volatile String lastError = "";

    /// @param subscription a regular expression that begins with `^`
    /// @param queries closed with this
    /// @throws KafkaFailure the properties are wrong
    LibrdkafkaClient(Librdkafka library, Map<String, String> properties, String subscription, KafkaAdminQueries queries)
            throws KafkaFailure {
        this.library = library;
        this.properties = properties;
        this.queries = queries;
        topics = Pattern.compile(subscription);
        try {
            client = open(properties, arena);
            int error = (int) library.pollConsumer.call(client);
            check(error, "rd_kafka_poll_set_consumer");
            subscribe();
            fetcher = new LibrdkafkaFetchScheduler(
                    KafkaClientOpener.fetchBytes(properties), this::end, this::setPaused);
        } catch (KafkaFailure | RuntimeException | Error e) {
            arena.close();
            throw e;
        }
    }

    private void subscribe() throws KafkaFailure {
        try (LibrdkafkaPartitionList list =
                list(List.of(new KafkaPartition(topics.pattern(), -1)), Librdkafka.OFFSET_INVALID)) {
            check((int) library.subscribe.call(client, list.handle), "subscribe to " + topics);
        }
    }

    /// @param arena outlives the client that this opens
    private MemorySegment open(Map<String, String> properties, Arena arena) throws KafkaFailure {
        // These come last, because a property may have a second name.
        SequencedMap<String, String> all = new LinkedHashMap<>(properties);
        all.putLast("enable.auto.commit", "false");
        all.putLast("enable.auto.offset.store", "false");
        all.putLast("auto.offset.reset", "error");
        all.putLast("enable.partition.eof", "true"); // calls Receiver.onOffsetReached at the end of a partition
        MemorySegment why = arena.allocate(ERROR_BYTES);
        MemorySegment config = library.newConfig(all, why);
        MethodHandles.Lookup lookup = MethodHandles.lookup();
        MemoryLayout[] withError = {ADDRESS, JAVA_INT, ADDRESS, ADDRESS};
        library.onRebalance.call(config, library.callback(this, lookup, "rebalance", arena, withError));
        library.onCommit.call(config, library.callback(this, lookup, "committed", arena, withError));
        library.onError.call(config, library.callback(this, lookup, "noteError", arena, withError));
        library.onThrottle.call(config,
                library.callback(this, lookup, "noteThrottle", arena, ADDRESS, ADDRESS, JAVA_INT, JAVA_INT, ADDRESS));
        library.onLog.call(config, MemorySegment.NULL); // the error callback has the same messages
        MemorySegment opened =
                (MemorySegment) library.newClient.call(Librdkafka.CONSUMER, config, why, (long) ERROR_BYTES);
        if (opened.address() == 0) {
            library.destroyConfig.call(config);
            throw new KafkaFailure(why.getString(0));
        }
        return opened;
    }

    @Override
    public String name() {
        return "librdkafka " + Librdkafka.text((MemorySegment) library.versionText.call());
    }

    // --- called by the library, during a poll or close

    /// Handles the partitions that the group assigns or revokes, and acknowledges them.
    @SuppressWarnings("unused") // called by its name
    private void rebalance(MemorySegment handle, int what, MemorySegment partitions, MemorySegment opaque) {
        rebalanced = true;
        try {
            List<KafkaPartition> affected =
                    LibrdkafkaPartitionList.elements(partitions).stream().map(Element::partition).toList();
            Receiver to = receiver;
            if (what == Librdkafka.ASSIGN_PARTITIONS) {
                refusal = "";
                isMember = true;
                // Acknowledges the rebalance with an empty list. [#resume] takes each partition when its offset is
                // known: some partitions that were taken at once and moved by a seek brought no records.
                assign(List.of(), Librdkafka.OFFSET_INVALID);
                if (to != null) {
                    affected.forEach(to::onPartitionAssigned);
                }
                return;
            }
            boolean lost =
                    what != Librdkafka.REVOKE_PARTITIONS || (int) library.assignmentLost.call(client) != 0;
            isMember &= !lost;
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
        if (to == null) {
            return;
        }
        try {
            List<Element> elements = offsets.address() == 0 ? List.of() : LibrdkafkaPartitionList.elements(offsets);
            // If a single partition has failed, its element has the same error.
            if (error != Librdkafka.NO_ERROR
                    && elements.stream().allMatch(element -> element.error() == Librdkafka.NO_ERROR)) {
                to.onCommitFailed(failure(error, errorText(error)));
                return;
            }
            for (Element element : elements) {
                if (element.error() != Librdkafka.NO_ERROR) {
                    to.onCommitFailed(
                            failure(element.error(), element.partition() + ": " + errorText(element.error())));
                } else if (element.offset() >= 0) {
                    to.onCommit(element.partition(), element.progress());
                }
            }
        } catch (Throwable e) {
            noteCallbackFailure("the answer to a commit was not handled", e);
        }
    }

    @SuppressWarnings("unused") // called by its name
    private void noteError(MemorySegment handle, int error, MemorySegment reason, MemorySegment opaque) {
        lastError = Librdkafka.text(reason);
    }

    @SuppressWarnings("unused") // called by its name
    private void noteThrottle(MemorySegment handle, MemorySegment broker, int id, int millis, MemorySegment opaque) {
        throttleMillis.accumulateAndGet(millis, Math::max);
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
        if (mustRejoin) {
            mustRejoin = false;
            // Records that are dropped while this member leaves must not count as read.
            List.copyOf(assigned).forEach(this::pause);
            leaveGroup();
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
            wakeFetchers();
        }
    }

    /// Versions 2.0 and 2.1 look at a full queue only once a second, and lack `fetch.queue.backoff.ms`. A call that
    /// sets the same credentials again wakes their threads. That effect is not documented, so only these two versions
    /// get the call, and only the speed depends on it.
    ///
    /// Source: `rd_kafka_sasl_set_credentials` in `rdkafka_sasl.c`.
    private void wakeFetchers() {
        if (library.setCredentials instanceof CFunction set) {
            try (Arena call = Arena.ofConfined()) {
                set.call(client, call.allocateFrom(properties.getOrDefault("sasl.username", "")),
                        call.allocateFrom(properties.getOrDefault("sasl.password", ""))); // fails only for null
            }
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
            refusal = errorText(error);
        } else if (error == Librdkafka.FATAL) {
            fatalError = KafkaFailure.fenced(message.errorText(), properties);
            // The library has given up its partitions without a rebalance.
            to.onPartitionsRevoked(List.copyOf(assigned), true);
            assigned.clear();
            throw fatalError;
        } else if (partition.topic().isEmpty()) {
            // The error is one of the whole client: most often the group refuses it, and the library reports that at
            // each attempt.
            throw failure(error, message.errorText());
        } else if (partition.number() < 0) {
            lastError = errorText(error); // an error of one topic; the library reads the others
        } else if (error == Librdkafka.BAD_MESSAGE || error == Librdkafka.INVALID_MESSAGE) {
            to.onDamagedBatch(partition, error == Librdkafka.BAD_MESSAGE ? message.offset() : -1, message.errorText());
        } else {
            failing.add(partition);
            to.onFetchError(partition, errorText(error));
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
        try (LibrdkafkaPartitionList list = list(partitions, Librdkafka.OFFSET_INVALID)) {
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
        try (LibrdkafkaPartitionList list = list(List.of(partition), offset)) {
            // The seek comes last, as a resume goes back to where the partition was paused.
            check((int) library.resume.call(client, list.handle), "resume " + partition);
            int limit = library.seekLimit(ANSWER_LIMIT_MILLIS);
            check((MemorySegment) library.seek.call(client, list.handle, limit));
            check(list.elements().getFirst().error(), "seek in " + partition);
        }
    }

    @Override
    public void commit(Map<KafkaPartition, PartitionProgress> progress, boolean wait) throws KafkaFailure {
        if (wait && !awaitJoin(progress.keySet(), ANSWER_LIMIT_MILLIS)) {
            throw new KafkaFailure("commit: the group's coordinator does not answer", null,
                    KafkaFailure.Kind.REBALANCE);
        }
        if (!wait && !awaitJoin(progress.keySet(), JOIN_WAIT_MILLIS) && ++skippedCommits <= MAX_SKIPPED_COMMITS) {
            return; // the source repeats a commit until it is confirmed
        }
        skippedCommits = 0;
        try (LibrdkafkaPartitionList list = new LibrdkafkaPartitionList(library, progress.keySet(), progress::get)) {
            check((int) library.commit.call(client, list.handle, wait ? 0 : 1), "commit");
        }
    }

    /// Waits while the library joins the group, which it does without notice. A commit would queue behind the join with
    /// the old generation. The library would then give up all partitions, and their next owner would read the
    /// uncommitted records again. A query for offsets queues in the same way, but does no harm.
    ///
    /// Source: `rd_kafka_cgrp_op_handle_OffsetCommit`.
    ///
    /// @return whether the group's coordinator has answered within the limit
    private boolean awaitJoin(Set<KafkaPartition> partitions, int limitMillis) {
        try (LibrdkafkaPartitionList list = list(partitions.stream().limit(1).toList(), Librdkafka.OFFSET_INVALID)) {
            return (int) library.committed.call(client, list.handle, limitMillis) != Librdkafka.TIMED_OUT;
        }
    }

    @Override
    public Map<KafkaPartition, PartitionProgress> committed(Collection<KafkaPartition> partitions)
            throws KafkaFailure {
        return query(client, library.committed, partitions, Librdkafka.OFFSET_INVALID, "committed offsets").stream()
                .filter(element -> element.offset() >= 0)
                .collect(Collectors.toMap(Element::partition, Element::progress));
    }

    @Override
    public Map<KafkaPartition, Range> ranges(Collection<KafkaPartition> partitions) throws KafkaFailure {
        Iterator<Element> firsts =
                query(client, library.offsetsForTimes, partitions, Librdkafka.EARLIEST, "first offsets").iterator();
        Map<KafkaPartition, Range> ranges = new HashMap<>();
        for (Element end : query(client, library.offsetsForTimes, partitions, Librdkafka.LATEST, "last offsets")) {
            ranges.put(end.partition(), new Range(firsts.next().offset(), end.offset()));
        }
        return ranges;
    }

    /// Opens a second client for the request, outside the group, with `isolation.level: read_uncommitted`. With
    /// `read_committed` the library answers with the last stable offset, and the isolation level belongs to a whole
    /// client.
    ///
    /// Source: librdkafka's `CHANGELOG.md`, 1.8.0.
    @Override
    public Map<KafkaPartition, Long> highWatermarks(Collection<KafkaPartition> partitions) throws KafkaFailure {
        if (partitions.isEmpty()) {
            return Map.of();
        }
        Map<String, String> uncommitted = new HashMap<>(properties);
        uncommitted.keySet().removeAll(Set.of("group.id", "group.instance.id"));
        uncommitted.put("isolation.level", "read_uncommitted");
        try (Arena clientArena = Arena.ofShared()) {
            MemorySegment secondClient = open(uncommitted, clientArena);
            try {
                library.poll.call(secondClient, 0); // fetches the token for a login with OAUTHBEARER
                return query(secondClient, library.offsetsForTimes, partitions, Librdkafka.LATEST, "high watermarks")
                        .stream()
                        .collect(Collectors.toMap(Element::partition, Element::offset));
            } finally {
                library.destroyClient.call(secondClient);
            }
        }
    }

    /// Asks the brokers for an offset of each partition.
    ///
    /// @param query takes the client, a list of partitions and a limit, and writes the answers into the list
    /// @param offset value of each partition in the list before the call
    /// @param what names the request in messages
    /// @return in the order of the partitions
    private List<Element> query(
            MemorySegment client, CFunction query, Collection<KafkaPartition> partitions, long offset, String what)
            throws KafkaFailure {
        return query(client, query, partitions, offset, what, true);
    }

    private List<Element> query(MemorySegment client, CFunction query, Collection<KafkaPartition> partitions,
            long offset, String what, boolean mayRefresh) throws KafkaFailure {
        if (partitions.isEmpty()) {
            return List.of();
        }
        try (LibrdkafkaPartitionList list = list(partitions, offset)) {
            int error = (int) query.call(client, list.handle, ANSWER_LIMIT_MILLIS);
            if (error == Librdkafka.UNKNOWN_PARTITION && mayRefresh) {
                // The group's leader can assign a new partition before this member's next refresh of the metadata.
                partitionCounts(Duration.ofMillis(ANSWER_LIMIT_MILLIS));
                return query(client, query, partitions, offset, what, false);
            }
            check(error, what + " of " + partitions);
            List<Element> answers = list.elements();
            for (Element element : answers) {
                check(element.error(), what + " of " + element.partition());
            }
            return answers;
        }
    }

    @Override
    public boolean readsAgain(KafkaPartition partition) {
        return !failing.contains(partition);
    }

    @Override
    public OptionalLong end(KafkaPartition partition) {
        try (Arena call = Arena.ofConfined()) {
            MemorySegment low = call.allocate(JAVA_LONG);
            MemorySegment high = call.allocate(JAVA_LONG);
            int error = (int) library.knownRange.call(
                    client, call.allocateFrom(partition.topic()), partition.number(), low, high);
            long end = high.get(JAVA_LONG, 0);
            return error == Librdkafka.NO_ERROR && end >= 0 ? OptionalLong.of(end) : OptionalLong.empty();
        }
    }

    @Override
    public CompletableFuture<Map<String, TopicId>> topicIds(Set<String> asked) {
        return queries.topicIds(asked);
    }

    @Override
    public CompletableFuture<Set<String>> unauthorizedTopics(Set<String> asked) {
        return queries.unauthorizedTopics(asked);
    }

    @Override
    public CompletableFuture<BrokerTopicMetadata> describeTopics(Set<KafkaPartition> own) {
        return queries.describeTopics(topics, own);
    }

    @Override
    public Map<KafkaPartition, Long> truncations(Map<KafkaPartition, PartitionProgress> known) throws KafkaFailure {
        return queries.truncations(known);
    }

    @Override
    public CompletableFuture<Map<String, String>> clusterIds() {
        return queries.clusterIds();
    }

    @Override
    public Duration throttleTime() {
        return Duration.ofMillis(throttleMillis.getAndSet(0));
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
        return partitionCounts(Duration.ofMillis(ANSWER_LIMIT_MILLIS)).getOrDefault(topic, 0);
    }

    @Override
    public List<String> topics(Duration limit) throws KafkaFailure {
        Set<String> names = partitionCounts(limit).keySet();
        if (!refusal.isEmpty()) {
            throw new KafkaFailure(refusal);
        }
        return names.stream().filter(topics.asMatchPredicate()).toList();
    }

    /// Asks the brokers for all topics.
    private Map<String, Integer> partitionCounts(Duration limit) throws KafkaFailure {
        try (Arena call = Arena.ofConfined()) {
            MemorySegment found = call.allocate(ADDRESS);
            int millis = (int) limit.toMillis();
            int error = (int) library.metadata.call(client, 1, MemorySegment.NULL, found, millis);
            check(error, "the brokers do not answer");
            lastError = ""; // the connection works again
            return library.takePartitionCounts(found.get(ADDRESS, 0));
        }
    }

    /// May hang, so the caller limits its wait.
    ///
    /// Design note: up to 2.3 `rd_kafka_consumer_close` hangs if an unread rebalance gives this member no partition. So
    /// the client reads all rebalances first. Another one may still come between the two calls, and 2.0.2 was seen to
    /// wait for one of its own threads after it had left the group.
    @Override
    public void close() {
        drainQueue();
        if (KafkaClientOpener.hasOwnInstanceId(properties) && fatalError == null) {
            leaveGroup();
        }
        library.closeConsumer.call(client);
        library.destroyClient.call(client);
        arena.close();
        if (!isMember && fatalError == null) {
            queries.removeMember();
        }
        queries.close();
    }

    /// A member with a `group.instance.id` leaves only if it gives up its subscription before it closes. Source:
    /// `rd_kafka_cgrp_leave_maybe`.
    private void leaveGroup() {
        library.unsubscribe.call(client);
        drainQueue();
        // During a rebalance, the library puts this off until it has joined.
        for (int waits = 0; waits < MAX_LEAVE_WAITS && !assigned.isEmpty(); waits++) {
            awaitJoin(assigned, ANSWER_LIMIT_MILLIS);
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
        try (LibrdkafkaPartitionList list = list(partitions, offset)) {
            check((MemorySegment) library.assignMore.call(client, list.handle));
            assigned.addAll(partitions);
        }
    }

    /// Stops reading partitions.
    private void unassign(List<KafkaPartition> partitions) throws KafkaFailure {
        try (LibrdkafkaPartitionList list = list(partitions, Librdkafka.OFFSET_INVALID)) {
            partitions.forEach(assigned::remove);
            partitions.forEach(fetcher::onPaused);
            partitions.forEach(failing::remove);
            // Otherwise the library would keep the partition paused when the group assigns it again.
            library.resume.call(client, list.handle);
            check((MemorySegment) library.assignFewer.call(client, list.handle));
        }
    }

    private LibrdkafkaPartitionList list(Collection<KafkaPartition> partitions, long offset) {
        return new LibrdkafkaPartitionList(library, partitions, offset);
    }

    // --- errors

    private void check(int error, String what) throws KafkaFailure {
        if (error != Librdkafka.NO_ERROR) {
            throw failure(error, what + ": " + errorText(error) + (lastError.isEmpty() ? "" : ": " + lastError));
        }
    }

    private static KafkaFailure failure(int error, String text) {
        return new KafkaFailure(text, null, switch (error) {
            case Librdkafka.OFFSET_METADATA_TOO_LARGE -> KafkaFailure.Kind.TOO_LONG;
            case Librdkafka.REBALANCE_IN_PROGRESS, Librdkafka.ILLEGAL_GENERATION -> KafkaFailure.Kind.REBALANCE;
            case Librdkafka.INVALID_SESSION_TIMEOUT -> KafkaFailure.Kind.SESSION_REFUSED;
            default -> KafkaFailure.Kind.OTHER;
        });
    }

    private void check(MemorySegment error) throws KafkaFailure {
        if (error.address() != 0) {
            String text = Librdkafka.text((MemorySegment) library.errorText.call(error));
            library.destroyError.call(error);
            throw new KafkaFailure(text);
        }
    }

    private String errorText(int error) {
        return Librdkafka.text((MemorySegment) library.errorWords.call(error));
    }
}
