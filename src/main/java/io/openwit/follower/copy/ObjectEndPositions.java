package io.openwit.follower.copy;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Finds the objects that lie wholly before a position of the WAL. Thread-safe.
final class ObjectEndPositions {
    /// At this many ends, every second one is dropped. Some objects are then kept longer than they must be.
    static final int MAX_ENDS = 4096;

    /// The number of the last object with each end.
    private final TreeMap<Long, Long> numbers = new TreeMap<>();

    /// Adds an object that is in the store, like all objects before it.
    ///
    /// @param end as in [WalCopyHeader]
    synchronized void add(long number, long end) {
        if (numbers.size() >= MAX_ENDS) {
            List<Long> ends = List.copyOf(numbers.keySet());
            for (int i = 1; i < ends.size(); i += 2) {
                numbers.remove(ends.get(i));
            }
        }
        numbers.put(end, number);
    }

    /// The first object that may have a batch from the position on.
    synchronized long firstFrom(long position) {
        Map.Entry<Long, Long> before = numbers.floorEntry(position);
        return before == null ? 1 : before.getValue() + 1;
    }

    /// Says that no earlier position is asked for any more.
    synchronized void forgetBefore(long position) {
        Long kept = numbers.floorKey(position);
        if (kept != null) {
            numbers.headMap(kept).clear();
        }
    }

    synchronized int size() {
        return numbers.size();
    }
}
