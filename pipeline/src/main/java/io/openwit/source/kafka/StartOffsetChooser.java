package io.openwit.source.kafka;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Maps;
import io.openwit.gateway.Gateway;
import io.openwit.gateway.KafkaAssignment;
import io.openwit.keys.ConfigValues;
import io.openwit.model.Clocks;
import io.openwit.model.KafkaRecordHolders;
import io.openwit.source.kafka.AssignedPartition.AwaitingOffset;
import io.openwit.source.kafka.AssignedPartition.CheckingTruncation;
import io.openwit.source.kafka.client.KafkaClient;
import io.openwit.source.kafka.client.KafkaClient.Range;
import io.openwit.source.kafka.client.KafkaFailure;
import io.openwit.source.kafka.client.KafkaPartition;
import io.openwit.source.kafka.client.PartitionProgress;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.IntStream;

/// Decides at which offset the node begins to read a partition: one that the group has just assigned, or one whose next
/// record is gone. Not thread-safe.
///
/// Design note: only the source sets start positions, because the client's `auto.offset.reset` would skip records
/// silently. With `latest`, the first member commits the ends of all partitions, so that a partition without an offset
/// is known to be new.
///
/// With `auto_offset_reset: latest`, the first read of a topic waits until all its partitions have a leader.
final class StartOffsetChooser {
    private static final Logger LOG = Logger.getLogger(StartOffsetChooser.class.getName());

    /// Commit metadata that records where a partition ended when the group began with `auto_offset_reset: latest`.
    static final String AT_LATEST = "openwit:latest";

    private static final long PAUSE_NANOS = 1_000_000_000L;

    /// The longest pause before failed lookups are retried, as a multiple of the time that they took together. The node
    /// reads the other partitions meanwhile.
    private static final int MAX_PAUSE_FACTOR = 10;

    /// Partitions in one lookup.
    private static final int MAX_LOOKUP_SIZE = 1_000;

    private final boolean fromEarliest;
    private final KafkaClient client;
    private final AssignedPartitions partitions;
    private final Gateway gateway;
    private final LostRecordAlarm lost;
    private final ExpiredOffsetDetector expiredOffsets;
    private final Clocks clocks;
    private final Telemetry telemetry;

    /// Records that were not settled when the node stopped reading a partition. They are lost if its topic is
    /// recreated, which also revokes the partition.
    private final Map<KafkaPartition, Range> unread = new HashMap<>();

    /// Size of the next lookup. It halves after a failure, so that a partition without an answer is soon looked up
    /// alone.
    private int lookupSize = MAX_LOOKUP_SIZE;

    /// What a lookup has found out about a partition.
    ///
    /// @param known from the group if `isCommitted`
    /// @param range records that this client may read
    /// @param end the high watermark, which may be after that range
    private record Found(PartitionProgress known, boolean isCommitted, Range range, long end) {}

    StartOffsetChooser(ConfigValues keys, KafkaClient client, AssignedPartitions partitions, Gateway gateway,
            LostRecordAlarm lost, ExpiredOffsetDetector expiredOffsets, Clocks clocks, Telemetry telemetry) {
        fromEarliest = keys.get(KafkaSettings.KAFKA_OFFSET_RESET) == KafkaSettings.OffsetReset.EARLIEST;
        this.client = client;
        this.partitions = partitions;
        this.gateway = gateway;
        this.lost = lost;
        this.expiredOffsets = expiredOffsets;
        this.clocks = clocks;
        this.telemetry = telemetry;
    }

    /// Remembers what was not read of a partition that the node reads no more.
    void rememberUnread(PartitionReadState state) {
        if (state.committed() != null) {
            state.unsettledRange().ifPresent(range -> unread.put(state.partition(), range));
        }
    }

    /// Reports that the brokers have lost a partition's records from `offset` on, and have given these offsets to new
    /// records.
    ///
    /// @param fetchedEnd the offset after the last record that was fetched
    /// @return the progress from which the partition is read again
    PartitionProgress onTruncated(KafkaPartition partition, PartitionProgress known, long offset, long fetchedEnd) {
        LOG.warning("the brokers have lost the end of a partition: " + partition + " read again from=" + offset);
        lost.addUnknown(partition.toString(), "the brokers have lost the end of " + partition + " from offset " + offset
                + " on, and the node reads the new records at these offsets");
        long unsettled = Math.max(offset, known.next());
        if (unsettled < fetchedEnd) {
            String why = "the brokers have lost the partition's end; some of these records may be stored nevertheless";
            lost.add(partition, unsettled, fetchedEnd - 1, why);
        }
        unread.remove(partition);
        return known.before(offset);
    }

    /// Looks up many partitions at once and begins to read them. After a failure the next lookup has fewer partitions,
    /// and a partition that fails alone is tried again later. So it delays the others by one timeout at most.
    void initPositions() {
        long began = clocks.monotonicNanos();
        Map<KafkaPartition, AwaitingOffset> due = partitions.dueForLookup(began, lookupSize);
        if (due.isEmpty()) {
            return;
        }
        try {
            Map<KafkaPartition, Found> found = lookUp(due);
            boolean hasGroupRead = hasGroupRead(found);
            for (Map.Entry<KafkaPartition, AwaitingOffset> each : due.entrySet()) {
                if (found.get(each.getKey()) instanceof Found its) {
                    begin(each.getKey(), each.getValue().rule(), its, hasGroupRead);
                }
            }
            if (due.values().stream().anyMatch(each -> each.failures() > 0)) {
                partitions.retryPlacing(began); // the same broker may answer for the others again
            }
            lookupSize = Math.min(MAX_LOOKUP_SIZE, 2 * lookupSize);
        } catch (KafkaFailure e) {
            lookupSize = Math.max(1, due.size() / 2);
            if (due.size() == 1) {
                due.forEach(
                        (partition, awaiting) -> retryLater(partition, awaiting, e, clocks.monotonicNanos() - began));
            }
        }
    }

    /// @return without the partitions that go to the [TruncationChecker] first
    private Map<KafkaPartition, Found> lookUp(Map<KafkaPartition, AwaitingOffset> due) throws KafkaFailure {
        Map<KafkaPartition, PartitionProgress> committed = findCommitted(
                List.copyOf(Maps.filterValues(due, each -> each.known().equals(AwaitingOffset.NOT_KNOWN)).keySet()));
        Map<KafkaPartition, PartitionProgress> known = new HashMap<>(Maps.transformValues(due, AwaitingOffset::known));
        known.putAll(committed);
        Map<KafkaPartition, Range> ranges = client.ranges(List.copyOf(due.keySet()));
        known.putAll(expiredOffsets.findSaved(startsWithoutOffset(known, ranges)));
        expiredOffsets.onStartsWithoutOffset(startsWithoutOffset(known, ranges));
        // An open transaction hides the records after it, so only the high watermark tells whether a partition has
        // shrunk.
        Map<KafkaPartition, Long> ends = new HashMap<>(Maps.transformValues(ranges, Range::end));
        ends.putAll(client.highWatermarks(List.copyOf(endingEarly(known, ends))));
        Set<KafkaPartition> suspects = new HashSet<>(endingEarly(known, ends));
        suspects.addAll(Maps.filterValues(due, AwaitingOffset::mayBeTruncated).keySet());
        Map<KafkaPartition, Found> found = new HashMap<>();
        known.forEach((partition, progress) -> {
            Range range = requireNonNull(ranges.get(partition));
            long end = requireNonNull(ends.get(partition));
            if (!suspects.contains(partition)) {
                found.put(partition, new Found(progress, committed.containsKey(partition), range, end));
            } else if (progress.lastRecord() == null || progress.topic() == null) {
                found.put(partition, new Found(progress.withNotes(null, progress.holders()), false, range, end));
            } else {
                partitions.setPhase(partition,
                        new CheckingTruncation(requireNonNull(due.get(partition)), progress, range.first()));
            }
        });
        return found;
    }

    private static Map<KafkaPartition, Long> startsWithoutOffset(
            Map<KafkaPartition, PartitionProgress> known, Map<KafkaPartition, Range> ranges) {
        return Maps.transformValues(
                Maps.filterKeys(ranges, each -> AwaitingOffset.NOT_KNOWN.equals(known.get(each))), Range::first);
    }

    private static Set<KafkaPartition> endingEarly(
            Map<KafkaPartition, PartitionProgress> known, Map<KafkaPartition, Long> ends) {
        return Maps.filterEntries(known, each -> each.getValue().end() > requireNonNull(ends.get(each.getKey())))
                .keySet();
    }

    /// Whether a partition without a commit is new. Otherwise the group is, and may be another one under a new name.
    private boolean hasGroupRead(Map<KafkaPartition, Found> found) throws KafkaFailure {
        if (found.values().stream().anyMatch(Found::isCommitted) || !partitions.all().isEmpty()) {
            return true;
        }
        List<KafkaPartition> others = found.keySet().stream().map(each -> new KafkaPartition(each.topic(), 0))
                .filter(first -> !found.containsKey(first)).distinct().toList();
        return gateway.isInCluster() && !client.committed(others).isEmpty();
    }

    /// Asks for the group's offsets. A partition without one is read from its saved offset or its beginning.
    private Map<KafkaPartition, PartitionProgress> findCommitted(List<KafkaPartition> asked)
            throws KafkaFailure {
        Map<KafkaPartition, PartitionProgress> committed = new HashMap<>(client.committed(asked));
        Set<String> checked = new HashSet<>();
        for (KafkaPartition partition : asked) {
            if (!fromEarliest && !committed.containsKey(partition) && checked.add(partition.topic())) {
                committed.putAll(commitEndOffsets(partition.topic()));
            }
        }
        expiredOffsets.onCommitsFound(committed);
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
            try {
                client.commit(offsets, true);
            } catch (KafkaFailure e) {
                if (!e.isTooLong()) {
                    throw e;
                }
                client.commit(Map.copyOf(Maps.transformValues(offsets, PartitionProgress::offsetOnly)), true);
            }
        }
        return offsets;
    }

    /// The first failure may be no more than a rebalance. The pause grows with each further one.
    ///
    /// @param nanos how long the failed lookup has blocked the polling thread
    void retryLater(KafkaPartition partition, AwaitingOffset before, KafkaFailure why, long nanos) {
        long failing = partitions.assigned().stream().filter(each -> !each.id().equals(partition)
                && each.phase() instanceof AwaitingOffset other && other.failures() > 0).count() + 1;
        long pause = Math.max(PAUSE_NANOS, Math.min(before.failures() + 1, MAX_PAUSE_FACTOR) * nanos * failing);
        partitions.setPhase(partition, before.retryAt(clocks.monotonicNanos() + pause));
        telemetry.alarms().raise(Alarm.KAFKA_PARTITION_UNPLACED, partition.toString(),
                partition + " is not read yet: " + why.getMessage());
    }

    /// Begins at the committed offset. If its record is gone, `auto_offset_reset` decides, and lost records are
    /// reported.
    private void begin(KafkaPartition partition, TopicMapping rule, Found found, boolean hasGroupRead)
            throws KafkaFailure {
        PartitionProgress known = found.known;
        Range range = found.range;
        boolean fromFirst = fromEarliest || known.next() < 0;
        boolean isKnown = known.next() >= 0 && !known.metadata().equals(AT_LATEST);
        long wanted = known.next();
        // The broker lacks records that are settled already, so their offsets belong to other records, or soon will.
        boolean hasShrunk = known.end() > found.end;
        boolean isAvailable = wanted >= range.first() && !hasShrunk;
        long begin = isAvailable ? wanted : fromFirst ? range.first() : range.end();
        client.resume(partition, begin);
        Range before = unread.remove(partition);
        // The brokers delete committed offsets together with their topic. A restart has reported the loss already.
        if (before != null && (!isKnown || hasShrunk) && !known.equals(AwaitingOffset.BEGINNING)) {
            String why = "the topic was created again before they were read, or the broker has lost its end";
            lost.add(partition, before.first(), before.end() - 1, why);
        } else if (hasShrunk) {
            String why = "the topic was created again, or the broker has lost its end";
            lost.add(partition, found.end, known.end() - 1, why);
        } else if (isKnown && wanted < range.first()) {
            String why = "the broker deleted them before they were read; its retention is too short";
            lost.add(partition, wanted, known.lastUnsettledBefore(begin), why);
        }
        LOG.log(Level.INFO, "partition assigned: {0} from={1}", new Object[] {partition, begin});
        boolean isProgressValid = isKnown && !hasShrunk;
        if (isProgressValid && found.isCommitted && known.metadata().isEmpty() && begin < found.end) {
            // Kafka's tools commit no metadata. A node does, once it knows the topic's id.
            LOG.info("the group's offset was probably reset: " + partition + " from=" + begin + " end=" + found.end
                    + "; a record that is read again is stored again if it was read more than"
                    + " processing.dedup.request_window_seconds ago, or in another format");
        }
        PartitionProgress progress = isProgressValid ? known : new PartitionProgress(begin, "");
        // A reader commits before it sends, so it cannot have sent records of a partition without a commit. The live
        // nodes are asked all the same, in case the operator has deleted the commit.
        boolean isNew = hasGroupRead && !isKnown && !known.equals(AwaitingOffset.BEGINNING);
        KafkaRecordHolders holders = isNew ? gateway.routedNodes() : progress.holders();
        KafkaAssignment assignment = gateway.newAssignment(found.end, PartitionProgress.MAX_AHEAD, holders);
        PartitionReadState state =
                new PartitionReadState(partition, rule, begin, assignment, progress,
                        isProgressValid && found.isCommitted);
        state.runs().setBacklogEnd(found.end);
        partitions.begin(state).topicIds().onPlaced(hasShrunk && begin == range.first(),
                !isKnown && begin > range.first());
    }
}
