package io.openwit.wal.ingest;

import io.openwit.base.model.BatchHeader;
import io.openwit.base.model.BatchHeader.SourceRange;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.wal.BatchHeaderReader.Groups;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.SequencedMap;

/// Knows which groups of the WAL may have rows of given Kafka offsets. Owned by the thread `wal-writer`.
///
/// A full index merges neighbouring ranges. It then names more groups than necessary, but forgets no offset.
final class KafkaOffsetIndex {
    /// Beyond this many ranges, about half of them are merged. They take 8 MiB of the heap.
    static final int MAX_RANGES = 1 << 17;

    /// Beyond this many streams, the one that has had no rows for the longest time is evicted.
    static final int MAX_STREAMS = MAX_RANGES / 4;

    /// The stream that had rows last is the last one.
    private final SequencedMap<Stream, Ranges> streams = new LinkedHashMap<>();

    private int size;
    private long evicted;

    /// The records of one partition that can share a batch.
    private record Stream(TenantId tenant, Signal signal, String topic, int partition) {
        Stream(BatchHeader header, SourceRange source) {
            this(header.tenant(), header.signal(), source.topic(), source.partition());
        }
    }

    /// @param logAgeNanos of the last group
    private record Range(long firstOffset, long lastOffset, long firstGroup, long lastGroup, long logAgeNanos) {
        Range with(Range later) {
            return new Range(Math.min(firstOffset, later.firstOffset), Math.max(lastOffset, later.lastOffset),
                    firstGroup, later.lastGroup, later.logAgeNanos);
        }
    }

    /// The ranges of one stream, in WAL order.
    private static final class Ranges {
        private Deque<Range> all = new ArrayDeque<>(1);
        private long highestOffset = -1;
    }

    /// Adds a batch. Batches come in WAL order.
    ///
    /// @param group where its group begins
    void add(BatchHeader header, long group, long logAgeNanos) {
        for (SourceRange source : header.sources()) {
            Stream stream = new Stream(header, source);
            Ranges ranges = Objects.requireNonNullElseGet(streams.get(stream), Ranges::new);
            streams.putLast(stream, ranges);
            ranges.all.add(new Range(source.first(), source.last(), group, group, logAgeNanos));
            ranges.highestOffset = Math.max(ranges.highestOffset, source.last());
            size++;
        }
        while (streams.size() > MAX_STREAMS) {
            size -= streams.pollFirstEntry().getValue().all.size();
            evicted++;
        }
        if (size > MAX_RANGES) {
            streams.values().forEach(this::merge);
        }
    }

    /// Leaves about half of the ranges at most. A merged range spans up to four times their mean distance in the WAL.
    private void merge(Ranges ranges) {
        long maxBytes = 4 * (ranges.all.getLast().lastGroup - ranges.all.getFirst().firstGroup) / ranges.all.size();
        Deque<Range> merged = new ArrayDeque<>(1);
        for (Range range : ranges.all) {
            boolean joins = !merged.isEmpty() && range.lastGroup - merged.getLast().firstGroup <= maxBytes;
            merged.add(joins ? merged.removeLast().with(range) : range);
        }
        size -= ranges.all.size() - merged.size();
        ranges.all = merged;
    }

    /// The groups that may have records of this batch, in WAL order. Empty for records that are read the first time.
    List<Groups> find(BatchHeader header) {
        List<Groups> found = new ArrayList<>();
        for (SourceRange source : header.sources()) {
            Ranges ranges = streams.get(new Stream(header, source));
            if (ranges == null || source.first() > ranges.highestOffset) {
                continue;
            }
            for (Range range : ranges.all) {
                if (range.firstOffset <= source.last() && source.first() <= range.lastOffset) {
                    found.add(new Groups(range.firstGroup, range.lastGroup));
                }
            }
        }
        found.sort(Comparator.comparingLong(Groups::first));
        return found;
    }

    /// Removes the ranges with a lower WAL age.
    void expire(long sinceNanos) {
        for (Ranges ranges : streams.values()) {
            while (!ranges.all.isEmpty() && ranges.all.getFirst().logAgeNanos < sinceNanos) {
                ranges.all.removeFirst();
                size--;
            }
        }
        streams.values().removeIf(ranges -> ranges.all.isEmpty());
    }

    int size() {
        return size;
    }

    /// How many streams were evicted since the last call.
    long takeEvicted() {
        long taken = evicted;
        evicted = 0;
        return taken;
    }
}
