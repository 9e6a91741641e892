package io.openwit.door.kafka;

import java.util.BitSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/// The state of the records of one partition. Records are settled in any order, but the committed offset moves only up
/// to the first one that is not settled. Offsets may have gaps, left by compaction and transactions. Not thread-safe.
final class Offsets {
    enum State {
        /// The record has not come yet.
        NEW,
        /// The record is on its way to the WAL, or to the dead letters.
        UNDER_WAY,
        /// The gateway had no room for the record. It has to be read again.
        WAITING,
        /// The record was refused for its content. It has to be read again to be kept as a dead letter.
        REFUSED,
        /// The record is in the WAL or in the dead letters, or it was empty.
        SETTLED
    }

    /// The records that have come and are not settled, by their offsets.
    private final NavigableMap<Long, State> open = new TreeMap<>();

    /// The offset after the last record that came.
    private long end;

    /// The first offset of [#open], or [#end] if no record is open.
    private long next;

    /// The settled records as distances from [#next]. Those from [#end] on were settled before the partition was
    /// assigned.
    private BitSet settled;

    /// @param begin first offset to read; not before the offset of `known`
    /// @param known progress of the group when the partition was assigned
    Offsets(long begin, Progress known) {
        end = begin;
        next = known.next();
        settled = known.settled();
        advance();
    }

    /// The offset to commit. All records before it are settled.
    long next() {
        return next;
    }

    /// The offset to read next: the first record that has to be read again, or the one after the last.
    long toRead() {
        return toReadAgain(open).findFirst().orElse(end);
    }

    /// Whether a record that came is not settled yet.
    boolean isOpen() {
        return !open.isEmpty();
    }

    /// Whether a record is so far behind the first unsettled one that a commit could not tell that it is settled.
    boolean isTooFar(long offset) {
        return isOpen() && offset - next >= Progress.MAX_BEHIND;
    }

    /// The progress to commit.
    Progress progress() {
        return Progress.of(next, settled);
    }

    /// Notes that a record has come, for the first time or again.
    void came(long offset) {
        if (offset >= end && isMarked(offset)) {
            set(offset, State.SETTLED);
        }
    }

    State stateOf(long offset) {
        return offset >= end ? State.NEW : open.getOrDefault(offset, State.SETTLED);
    }

    /// Sets the state of a record. A new record is added after all others.
    void set(long offset, State state) {
        if (offset < end && !open.containsKey(offset) && !isMarked(offset)) {
            throw new IllegalArgumentException("offset " + offset + " is settled, or never came");
        }
        end = Math.max(end, offset + 1);
        if (state == State.SETTLED) {
            open.remove(offset);
        } else {
            open.put(offset, state);
        }
        advance();
        if (offset >= next) {
            settled.set(Math.toIntExact(offset - next), state == State.SETTLED);
        }
    }

    /// Skips the offsets between `from` and `to`, because they have no records. A record there that had to be read
    /// again counts as settled.
    void pass(long from, long to) {
        toReadAgain(open.subMap(from, Math.max(from, to))).toList().forEach(offset -> set(offset, State.SETTLED));
        if (to > end) {
            settled.clear(index(end), index(to));
            end = to;
        }
        advance();
    }

    private static Stream<Long> toReadAgain(Map<Long, State> records) {
        return records.entrySet().stream().filter(each -> each.getValue() != State.UNDER_WAY).map(Map.Entry::getKey);
    }

    private boolean isMarked(long offset) {
        return offset >= next && settled.get(index(offset));
    }

    /// The place of an offset in [#settled]; at most the length of that set.
    private int index(long offset) {
        return Math.clamp(offset - next, 0, settled.length());
    }

    /// Moves [#next] to the first record that is not settled.
    private void advance() {
        while (open.isEmpty() && isMarked(end)) {
            end++;
        }
        long first = open.isEmpty() ? end : open.firstKey();
        if (first != next && !settled.isEmpty()) {
            settled = settled.get(index(first), settled.length());
        }
        next = first;
    }
}
