package io.openwit.wire.transcode;

import io.openwit.wire.encoding.LargeRequestException;
import java.util.Arrays;

/// Numbers or slices of a request, up to a limit. Not thread-safe.
public final class LongList {
    private final int limit;
    private final String what;
    private long[] values = new long[32];
    private int size;

    /// @param what the elements, for the client whose request has too many
    public LongList(int limit, String what) {
        this.limit = limit;
        this.what = what;
    }

    public void add(long value) throws LargeRequestException {
        if (size == values.length) {
            grow();
        }
        values[size++] = value;
    }

    private void grow() throws LargeRequestException {
        if (size >= limit) {
            throw new LargeRequestException("the request has more than " + limit + " " + what);
        }
        values = Arrays.copyOf(values, Math.min(limit, 2 * size));
    }

    public long get(int i) {
        return values[i];
    }

    public void set(int i, long value) {
        values[i] = value;
    }

    public int size() {
        return size;
    }

    public void clear() {
        size = 0;
    }
}
