package io.openwit.wire.otlp;

import io.openwit.wire.otlp.wire.LargeRequestException;
import java.util.Arrays;

/// Slices of submessages that are found while the fields of a message are read, and are read afterwards. Reused; not
/// thread-safe.
final class Positions {
    private final ArrayLimits arrayLimits;
    private long[] slices = new long[32];
    private int count;

    Positions(ArrayLimits arrayLimits) {
        this.arrayLimits = arrayLimits;
    }

    void clear() {
        count = 0;
    }

    void add(long slice) throws LargeRequestException {
        if (count == slices.length) {
            slices = Arrays.copyOf(slices, arrayLimits.ofValues(count));
        }
        slices[count++] = slice;
    }

    int count() {
        return count;
    }

    long slice(int i) {
        return slices[i];
    }
}
