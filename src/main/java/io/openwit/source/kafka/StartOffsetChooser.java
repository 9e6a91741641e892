package io.openwit.source.kafka;

import static java.util.Objects.requireNonNull;

import io.openwit.base.keys.ConfigValues;
import io.openwit.base.model.Clocks;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.source.kafka.KafkaClient.Range;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Decides at which offset the node begins to read a partition: one that the group has just assigned, or one whose next
/// record is gone. Not thread-safe.
final class StartOffsetChooser {
    private static final Logger LOG = Logger.getLogger(StartOffsetChooser.class.getName());

    /// Progress of a partition whose committed offset has to be looked up.
    private static final PartitionProgress NOT_KNOWN = new PartitionProgress(-1, "");

    /// Progress of a partition that is read from its first record, whatever the group has committed.
    private static final PartitionProgress BEGINNING = new PartitionProgress(-2, "");

    /// Commit metadata that records where a partition ended when the group began with `auto_offset_reset: latest`.
    private static final String AT_LATEST = "openwit:latest";

    private static final long PAUSE_NANOS = 1_000_000_000L;

    /// The longest pause before failed lookups are retried, as a multiple of the time that they took together. The node
    /// reads the other partitions meanwhile.
    private static final int MAX_PAUSE_FACTOR = 10;

    /// Partitions in one lookup.
    private static final int MAX_TOGETHER = 1_000;

    private final List<TopicMapping> topics;
    private final boolean fromEarliest;
    private final KafkaClient client;
    private final LostRecordAlarm lost;
    private final Clocks clocks;
    private final Telemetry telemetry;

    /// Assigned partitions that the node does not read yet, with the progress known of each.
    private final Map<KafkaPartition, PartitionProgress> unplaced = new TreeMap<>();

    /// Records that were not settled when the node stopped reading a partition. They are lost if its topic is
    /// recreated.
    private final Map<KafkaPartition, Range> unread = new HashMap<>();

    /// Partitions that were restarted since the last [#takeReadAnew], because they ended before the committed offset.
    private final Set<KafkaPartition> readAnew = new HashSet<>();

    /// Partitions without a committed offset that began after their first record, because `auto_offset_reset` is
    /// `latest`.
    private final Set<KafkaPartition> skipped = new HashSet<>();

    /// Partitions whose last lookup failed.
    private final Map<KafkaPartition, Retry> retries = new HashMap<>();

    /// Size of the next lookup. It halves after a failure, so that a partition without an answer is soon looked up
    /// alone.
    private int together = MAX_TOGETHER;

    /// @param failures consecutive ones
    /// @param nanos monotonic time of the next lookup
    private record Retry(int failures, long nanos) {}

    StartOffsetChooser(
            ConfigValues keys, List<TopicMapping> topics, KafkaClient client, LostRecordAlarm lost, Clocks clocks,
            Telemetry telemetry) {
        this.topics = topics;
        fromEarliest = keys.get(KafkaSettings.KAFKA_OFFSET_RESET) == KafkaSettings.OffsetReset.EARLIEST;
        this.client = client;
        this.lost = lost;
        this.clocks = clocks;
        this.telemetry = telemetry;
    }

    /// Adds a partition that the group has just assigned.
    void add(KafkaPartition partition) {
        if (ruleOf(partition).isPresent()) {
            unplaced.put(partition, NOT_KNOWN);
        } else {
            LOG.warning("partition not read, because the topic's name has no valid tenant: " + partition);
        }
    }

    /// Adds a partition whose next record the broker does not have.
    void add(KafkaPartition partition, PartitionProgress known) {
        unplaced.put(partition, known);
    }

    /// Remembers what was not read of a partition that the node reads no more.
    void onRemoved(PartitionReadState state) {
        skipped.remove(state.partition());
        if (state.committed() != null) {
            state.unsettledRange().ifPresent(range -> unread.put(state.partition(), range));
        }
    }

    /// Reads a partition again from `offset`, because the brokers have lost its end and given the offsets to new
    /// records.
    void seekBack(PartitionReadState state, long offset) {
        KafkaPartition partition = state.partition();
        LOG.log(Level.WARNING, "the brokers have lost the end of a partition: {0} read again from={1}", new Object[] {
            partition, Long.toString(offset)
        });
        long unsettled = Math.max(offset, state.firstUnsettledOffset());
        if (unsettled < state.position()) {
            String why = "the brokers have lost the partition's end; some of these records may be stored nevertheless";
            lost.add(partition, unsettled, state.position() - 1, why);
        }
        unplaced.put(partition, new PartitionProgress(offset, "").withTopicId(state.topicId()));
    }

    /// Reads a partition of a recreated topic from its beginning, whatever the group has committed.
    ///
    /// @param before records of the old topic that were not read when it was last seen; null for none
    void restart(KafkaPartition partition, @Nullable Range before) {
        LOG.warning("the topic was deleted and created again, and is read from its beginning: " + partition);
        if (before != null) {
            String why = "the topic was created again; some of these records may have been read";
            lost.add(partition, before.first(), before.end() - 1, why);
        }
        unread.remove(partition);
        unplaced.put(partition, BEGINNING);
    }

    /// Partitions that were restarted since the last call, because they ended before the committed offset.
    Set<KafkaPartition> takeReadAnew() {
        Set<KafkaPartition> taken = Set.copyOf(readAnew);
        readAnew.clear();
        return taken;
    }

    boolean hasSkipped(KafkaPartition partition) {
        return skipped.contains(partition);
    }

    void remove(KafkaPartition partition) {
        unplaced.remove(partition);
        retries.remove(partition);
        telemetry.alarms().clear(Alarm.KAFKA_PARTITION_UNPLACED, partition.toString());
    }

    /// Assigned partitions that the node does not read yet.
    Set<KafkaPartition> unplaced() {
        return unplaced.keySet();
    }

    /// The status of each partition in [#unplaced].
    List<PartitionStatus> statuses() {
        return unplaced.entrySet().stream().map(entry -> status(entry.getKey(), entry.getValue())).toList();
    }

    private PartitionStatus status(KafkaPartition partition, PartitionProgress known) {
        Optional<TopicMapping> rule = ruleOf(partition);
        return new PartitionStatus(
                partition,
                rule.map(TopicMapping::toString).orElse(""),
                rule.flatMap(its -> its.findStream(partition.topic(), List.of())).map(TopicMapping.Stream::tenant),
                known.next(),
                -1,
                OptionalLong.empty(),
                Optional.empty());
    }

    private Optional<TopicMapping> ruleOf(KafkaPartition partition) {
        return topics.stream().filter(each -> each.matches(partition.topic())).findFirst();
    }

    /// Looks up many partitions at once and begins to read them. After a failure the next lookup has fewer partitions,
    /// and a partition that fails alone is tried again later. So it delays the others by one timeout at most.
    ///
    /// @param begun takes each partition that the node reads from this call on
    void initPositions(Consumer<PartitionReadState> begun) {
        List<KafkaPartition> due = due();
        if (due.isEmpty()) {
            return;
        }
        long began = clocks.monotonicNanos();
        try {
            Map<KafkaPartition, PartitionProgress> committed =
                    findCommitted(due.stream().filter(partition -> known(partition).equals(NOT_KNOWN)).toList());
            Map<KafkaPartition, Range> ranges = client.ranges(due);
            // An open transaction hides the records after it, so only the high watermark tells whether a partition has
            // shrunk.
            Map<KafkaPartition, Long> ends = client.highWatermarks(due.stream()
                    .filter(each -> {
                        PartitionProgress known = committed.getOrDefault(each, known(each));
                        return known.end() > requireNonNull(ranges.get(each)).end();
                    })
                    .toList());
            for (KafkaPartition partition : due) {
                Range range = requireNonNull(ranges.get(partition));
                long end = ends.getOrDefault(partition, range.end());
                PartitionReadState state = begin(partition, range, end, committed.get(partition));
                if (retries.containsKey(partition)) {
                    retries.clear(); // the same broker may answer for the others again
                }
                remove(partition);
                begun.accept(state);
            }
            together = Math.min(MAX_TOGETHER, 2 * together);
        } catch (KafkaFailure e) {
            together = Math.max(1, due.size() / 2);
            if (due.size() == 1) {
                later(due.getFirst(), e, clocks.monotonicNanos() - began);
            }
        }
    }

    /// Asks for the group's offsets. A partition without one is read from its beginning.
    private Map<KafkaPartition, PartitionProgress> findCommitted(List<KafkaPartition> asked)
            throws KafkaFailure {
        Map<KafkaPartition, PartitionProgress> committed = new HashMap<>(client.committed(asked));
        Set<String> checked = new HashSet<>();
        for (KafkaPartition partition : asked) {
            if (!fromEarliest && !committed.containsKey(partition) && checked.add(partition.topic())) {
                committed.putAll(commitEndOffsets(partition.topic()));
            }
        }
        committed.keySet().retainAll(Set.copyOf(asked));
        return committed;
    }

    /// Commits the ends of all partitions of a topic that the group has never read, also for the other members. So a
    /// partition without an offset was added later, and has no history to skip.
    ///
    /// @return the group's offsets in the topic
    private Map<KafkaPartition, PartitionProgress> commitEndOffsets(String topic) throws KafkaFailure {
        List<KafkaPartition> all = IntStream.range(0, client.partitionCount(topic))
                .mapToObj(number -> new KafkaPartition(topic, number)).toList();
        Map<KafkaPartition, PartitionProgress> known = client.committed(all);
        if (!known.isEmpty()) {
            return known;
        }
        // Reads the group's offsets again: if another member has begun meanwhile, these ends would skip its records.
        Map<KafkaPartition, Range> ranges = client.ranges(all);
        Map<KafkaPartition, PartitionProgress> offsets = new HashMap<>(client.committed(all));
        if (offsets.isEmpty()) {
            ranges.forEach((each, range) -> offsets.put(each, new PartitionProgress(range.end(), AT_LATEST)));
            client.commit(offsets, true);
        }
        return offsets;
    }

    private PartitionProgress known(KafkaPartition partition) {
        return unplaced.getOrDefault(partition, NOT_KNOWN);
    }

    /// The partitions of the next lookup.
    private List<KafkaPartition> due() {
        long now = clocks.monotonicNanos();
        return unplaced.keySet().stream()
                .filter(each -> !(retries.get(each) instanceof Retry retry) || now - retry.nanos >= 0)
                .limit(together)
                .toList();
    }

    /// The first failure may be no more than a rebalance. The pause grows with each further one.
    private void later(KafkaPartition partition, KafkaFailure why, long nanos) {
        Retry before = retries.remove(partition);
        int failures = before == null ? 1 : before.failures + 1;
        long pause = Math.max(PAUSE_NANOS, Math.min(failures, MAX_PAUSE_FACTOR) * nanos * (retries.size() + 1));
        retries.put(partition, new Retry(failures, clocks.monotonicNanos() + pause));
        telemetry.alarms().raise(Alarm.KAFKA_PARTITION_UNPLACED, partition.toString(),
                partition + " is not read yet: " + why.getMessage());
    }

    /// Begins at the committed offset. If its record is gone, `auto_offset_reset` decides, and lost records are
    /// reported.
    ///
    /// @param range records that this client may read
    /// @param end the high watermark, which may be after that range
    private PartitionReadState begin(KafkaPartition partition, Range range, long end,
            @Nullable PartitionProgress committed)
            throws KafkaFailure {
        PartitionProgress known = committed == null ? known(partition) : committed;
        boolean fromFirst = fromEarliest || known.next() < 0;
        boolean isKnown = known.next() >= 0 && !known.metadata().equals(AT_LATEST);
        long wanted = known.next();
        // The broker lacks records that are settled already, so their offsets belong to other records, or soon will.
        boolean hasShrunk = known.end() > end;
        boolean there = wanted >= range.first() && !hasShrunk;
        long begin = there ? wanted : fromFirst ? range.first() : range.end();
        client.resume(partition, begin);
        if (hasShrunk && begin == range.first()) {
            readAnew.add(partition);
        }
        if (!isKnown && begin > range.first()) {
            skipped.add(partition);
        }
        Range before = unread.remove(partition);
        // The brokers delete committed offsets together with their topic.
        if (before != null && (!isKnown || hasShrunk)) {
            String why = "the topic was created again before they were read, or the broker has lost its end";
            lost.add(partition, before.first(), before.end() - 1, why);
        } else if (hasShrunk) {
            lost.add(partition, end, known.end() - 1, "the topic was created again, or the broker has lost its end");
        } else if (isKnown && wanted < range.first()) {
            String why = "the broker deleted them before they were read; its retention is too short";
            lost.add(partition, wanted, known.lastUnsettledBefore(begin), why);
        }
        LOG.log(Level.INFO, "partition assigned: {0} from={1}", new Object[] {partition, begin});
        boolean isProgressValid = isKnown && !hasShrunk;
        PartitionProgress progress = isProgressValid ? known : new PartitionProgress(begin, "");
        return new PartitionReadState(
                partition, ruleOf(partition).orElseThrow(), begin, end, progress, isProgressValid && committed != null);
    }
}
