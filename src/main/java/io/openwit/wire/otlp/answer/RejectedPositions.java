package io.openwit.wire.otlp.answer;

import java.util.Arrays;

/// Positions of the rejected rows or lines of a request. Reused; not thread-safe.
public final class RejectedPositions {
    /// Most positions that are noted; later ones are ignored.
    public static final int MAX = 1 << 16;

    private long[] slices = {};
    private int count;

    void truncate(int to) {
        count = to;
    }

    public void add(long slice) {
        if (count == MAX) {
            return;
        }
        if (count == slices.length) {
            slices = Arrays.copyOf(slices, Math.max(16, 2 * count));
        }
        slices[count++] = slice;
    }

    /// Puts the positions in ascending order. A row that does not fit the operator's schema is noted later than the
    /// rows after it that are rejected while they are read.
    public void sort() {
        Arrays.sort(slices, 0, count);
    }

    public int count() {
        return count;
    }

    public long slice(int i) {
        return slices[i];
    }
}
