package io.openwit.source.kafka;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.function.Function;

/// Makes librdkafka fetch promptly and fairly, although its queue holds only one fetch from each broker. Not
/// thread-safe.
///
/// The library fetches a partition only while that partition's queue is empty, and all partitions share one queue. Two
/// things follow:
///
/// - Before version 2.2, its threads look at the queue only once a second, unless something wakes them. The one call
///   that does so for a consumer sets the credentials, so this class sets the same ones again.
/// - Each fetch lists the partitions in the same order, and in a backlog the first one fills it. So the partitions that
///   have waited longest get a *turn*: an empty queue of their own, which later joins the shared one.
///
/// Source: `rd_kafka_toppar_fetch_decide` and `rd_kafka_broker_active_toppar_add` of librdkafka.
final class LibrdkafkaFetchScheduler implements AutoCloseable {
    /// Most partitions with a turn at a time. Each may hold one fetch.
    private static final int MAX_TURNS = 2;

    /// A partition with unread records gets a turn when the shared queue has been emptied so often without it.
    private static final int MAX_MISSED_ROUNDS = 4;

    private final Librdkafka library;
    private final MemorySegment client;
    private final MemorySegment shared;
    private final MemorySegment user;
    private final MemorySegment password;
    private final Function<KafkaPartition, OptionalLong> ends;

    /// The partitions that are not paused. The one that has waited longest is first.
    private final SequencedMap<KafkaPartition, Served> served = new LinkedHashMap<>();

    /// The queues of the partitions that have their turn.
    private final List<MemorySegment> turns = new ArrayList<>();

    private long round;
    private boolean hasDelivered;

    /// The polls without records since the turns began.
    private int emptyPolls;

    /// @param position the offset after the last record
    private record Served(long position, long round) {}

    /// @param arena outlives this object
    /// @param ends as [KafkaClient#end]
    LibrdkafkaFetchScheduler(Librdkafka library, MemorySegment client, Map<String, String> properties, Arena arena,
            Function<KafkaPartition, OptionalLong> ends) {
        this.library = library;
        this.client = client;
        this.ends = ends;
        shared = (MemorySegment) library.consumerQueue.call(client);
        user = arena.allocateFrom(properties.getOrDefault("sasl.username", ""));
        password = arena.allocateFrom(properties.getOrDefault("sasl.password", ""));
    }

    void resumed(KafkaPartition partition, long position) {
        served.putLast(partition, new Served(position, round));
    }

    void paused(KafkaPartition partition) {
        served.remove(partition);
    }

    /// Notes that a poll has brought the partition's records before this offset.
    void delivered(KafkaPartition partition, long position) {
        hasDelivered = true;
        if (served.containsKey(partition)) {
            resumed(partition, position);
        }
    }

    /// Lets the next fetches begin, because a poll has found the shared queue empty.
    ///
    /// @param hasWaited whether that poll has waited for records
    void onEmptyQueue(boolean hasWaited) {
        if (!hasDelivered && !hasWaited) {
            return;
        }
        if (!turns.isEmpty()) {
            if (hasDelivered || ++emptyPolls > MAX_MISSED_ROUNDS) {
                endTurns();
            }
        } else if (hasDelivered) {
            round++;
            beginTurns();
        }
        hasDelivered = false;
        if (library.setCredentials != null) {
            library.setCredentials.call(client, user, password); // fails only for null
        }
    }

    private void beginTurns() {
        emptyPolls = 0;
        while (turns.size() < MAX_TURNS && !served.isEmpty()) {
            KafkaPartition partition = served.firstEntry().getKey();
            Served last = served.firstEntry().getValue();
            if (round - last.round <= MAX_MISSED_ROUNDS) {
                return;
            }
            resumed(partition, last.position);
            if (ends.apply(partition).orElse(0) > last.position) {
                beginTurn(partition);
            }
        }
    }

    private void beginTurn(KafkaPartition partition) {
        try (Arena call = Arena.ofConfined()) {
            MemorySegment queue = (MemorySegment) library.partitionQueue.call(
                    client, call.allocateFrom(partition.topic()), partition.number());
            if (queue.address() != 0) {
                library.forwardQueue.call(queue, MemorySegment.NULL);
                turns.add(queue);
            }
        }
    }

    /// The records of a turn follow those in the shared queue, so each partition keeps its order.
    private void endTurns() {
        for (MemorySegment queue : turns) {
            library.forwardQueue.call(queue, shared);
            library.destroyQueue.call(queue);
        }
        turns.clear();
    }

    /// The library does not end while a queue is in use.
    @Override
    public void close() {
        endTurns();
        library.destroyQueue.call(shared);
    }
}
