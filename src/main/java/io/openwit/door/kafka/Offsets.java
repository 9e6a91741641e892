package io.openwit.door.kafka;

import java.util.BitSet;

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

    /// A ring of the offsets from the first unsettled record to the last record that came.
    private long[] offsets = new long[16];

    private State[] states = new State[16];
    private int first;
    private int count;

    /// The offset after the last record that came.
    private long end;

    /// The offset from which [#known] counts. The records in [#known] were settled before the partition was assigned.
    /// Those from [#end] on still count as settled.
    private final long knownFrom;

    private final BitSet known;

    /// @param begin first offset to read
    /// @param known progress of the group when the partition was assigned
    Offsets(long begin, Progress known) {
        end = begin;
        knownFrom = known.next();
        this.known = known.settled();
        passKnown();
    }

    /// If no record is open, skips the next records that are known to be settled.
    private void passKnown() {
        int distance = nextKnown(end);
        if (count == 0 && distance >= 0 && distance == end - knownFrom) {
            end = knownFrom + known.nextClearBit(distance);
        }
    }

    /// The offset to commit. All records before it are settled.
    long next() {
        return count == 0 ? end : offsets[first];
    }

    /// The offset to read next: the first record that has to be read again, or the one after the last.
    long toRead() {
        for (int i = 0; i < count; i++) {
            State state = states[at(i)];
            if (state == State.WAITING || state == State.REFUSED) {
                return offsets[at(i)];
            }
        }
        return end;
    }

    /// Whether a record that came is not settled yet.
    boolean isOpen() {
        return count > 0;
    }

    /// Whether a record is so far behind the first unsettled one that a commit could not tell that it is settled.
    boolean isTooFar(long offset) {
        return count > 0 && offset - next() >= Progress.MAX_BEHIND;
    }

    /// The progress to commit.
    Progress progress() {
        BitSet settled = new BitSet();
        for (int i = 0; i < count; i++) {
            if (states[at(i)] == State.SETTLED) {
                settled.set((int) (offsets[at(i)] - next()));
            }
        }
        for (int i = nextKnown(end); i >= 0; i = known.nextSetBit(i + 1)) {
            settled.set((int) (knownFrom + i - next()));
        }
        return Progress.of(next(), settled);
    }

    /// Notes that a record has come, for the first time or again.
    void came(long offset) {
        if (offset >= end && nextKnown(offset) == offset - knownFrom) {
            set(offset, State.SETTLED);
        }
    }

    /// @return index in [#known] of the first settled record from `offset` on; negative if there is none
    private int nextKnown(long offset) {
        return known.nextSetBit(Math.clamp(offset - knownFrom, 0, Integer.MAX_VALUE));
    }

    State stateOf(long offset) {
        if (offset >= end) {
            return State.NEW;
        }
        int index = find(offset);
        return index < 0 ? State.SETTLED : states[at(index)];
    }

    /// Sets the state of a record. A new record is added after all others.
    void set(long offset, State state) {
        if (offset >= end) {
            add(offset);
        }
        int index = find(offset);
        if (index < 0) {
            throw new IllegalArgumentException("offset " + offset + " is settled, or never came");
        }
        states[at(index)] = state;
        dropSettled();
    }

    /// Skips the offsets between `from` and `to`, because they have no records. A record there that had to be read
    /// again counts as settled.
    void pass(long from, long to) {
        int index = find(from);
        for (int i = index < 0 ? -1 - index : index; i < count && offsets[at(i)] < to; i++) {
            if (states[at(i)] == State.WAITING || states[at(i)] == State.REFUSED) {
                states[at(i)] = State.SETTLED;
            }
        }
        end = Math.max(end, to);
        dropSettled();
    }

    private void dropSettled() {
        while (count > 0 && states[first] == State.SETTLED) {
            first = first + 1 & offsets.length - 1;
            count--;
        }
        passKnown();
    }

    private void add(long offset) {
        if (count == offsets.length) {
            grow();
        }
        offsets[at(count)] = offset;
        states[at(count)] = State.NEW;
        count++;
        end = offset + 1;
    }

    private void grow() {
        long[] largerOffsets = new long[2 * count];
        State[] largerStates = new State[2 * count];
        for (int i = 0; i < count; i++) {
            largerOffsets[i] = offsets[at(i)];
            largerStates[i] = states[at(i)];
        }
        offsets = largerOffsets;
        states = largerStates;
        first = 0;
    }

    private int at(int index) {
        return first + index & offsets.length - 1;
    }

    /// @return index counted from [#first]; if the offset is missing, -1 minus the index of the next one
    private int find(long offset) {
        int low = 0;
        int high = count - 1;
        while (low <= high) {
            int middle = low + high >>> 1;
            long found = offsets[at(middle)];
            if (found == offset) {
                return middle;
            }
            if (found < offset) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return -1 - low;
    }
}
