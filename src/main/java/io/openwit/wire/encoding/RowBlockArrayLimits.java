package io.openwit.wire.encoding;

/// Limits the arrays in which a reader holds a block of rows, and notes whether they have become too large to keep.
///
/// A block is stored before it is large, so only an extreme row reaches a limit: for example one with very many
/// two-byte attributes, events or bucket counts, which take a hundred times their size in memory.
public final class RowBlockArrayLimits {
    /// Most numbers, attributes or entries of one kind in a block.
    private static final int MAX_VALUES = 1 << 19;

    /// Most events, links, exemplars or attribute lists in a block. Each list may have its own keys.
    private static final int MAX_LISTS = 1 << 17;

    private static final int KEPT_VALUES = 1 << 15;
    private static final int KEPT_LISTS = 1 << 12;
    private static final int KEPT_TEXT_BYTES = 1 << 20;

    private boolean large;

    /// The next capacity of a full array of values.
    ///
    /// @throws LargeRequestException the array has reached its limit
    public int ofValues(int capacity) throws LargeRequestException {
        large |= capacity >= KEPT_VALUES;
        return next(capacity, MAX_VALUES);
    }

    /// The next capacity of a full array with one element for each list.
    ///
    /// @throws LargeRequestException the array has reached its limit
    public int ofLists(int capacity) throws LargeRequestException {
        large |= capacity >= KEPT_LISTS;
        return next(capacity, MAX_LISTS);
    }

    private static int next(int capacity, int max) throws LargeRequestException {
        if (capacity >= max) {
            throw new LargeRequestException(
                    "a row of the request has more than " + max + " attributes, events or other values of one kind");
        }
        return capacity * 2;
    }

    /// Notes how many bytes of text a reader holds: the JSON of the nested values in a block.
    public void ofText(int bytes) {
        large |= bytes > KEPT_TEXT_BYTES;
    }

    /// Whether the reader holds so much memory that its owner should replace it.
    public boolean isLarge() {
        return large;
    }
}
