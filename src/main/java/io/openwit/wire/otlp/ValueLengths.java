package io.openwit.wire.otlp;

import io.openwit.wire.columnar.bytes.Slice;
import java.util.Arrays;

/// The lengths of a row's values. If the row is too large for a message, the longest values are cut. Reused; not
/// thread-safe.
final class ValueLengths {
    private int[] lengths = new int[64];
    private int count;

    void clear() {
        count = 0;
    }

    void add(long slice) {
        if (count == lengths.length) {
            lengths = Arrays.copyOf(lengths, count * 2);
        }
        lengths[count++] = Slice.length(slice);
    }

    /// The largest length, at least 1, for which all values take at most `bytes` together if longer ones are cut to it.
    int longest(long bytes) {
        Arrays.sort(lengths, 0, count);
        long left = Math.max(bytes, 0);
        for (int i = 0; i < count; i++) {
            long share = left / (count - i);
            if (lengths[i] > share) {
                return (int) Math.max(share, 1);
            }
            left -= lengths[i];
        }
        return Integer.MAX_VALUE;
    }
}
