package io.openwit.columnar;

import io.openwit.columnar.bytes.Ints;
import org.jspecify.annotations.Nullable;

/// Writes a column of 32-bit numbers to a [Sealer], with the copies that its [Repeats] ask for. It reuses its memory
/// from column to column. Not thread-safe.
final class Expander {
    private final Sealer out;
    private final Ints numbers = new Ints(1024);
    private final Validity validity = new Validity();

    Expander(Sealer out) {
        this.out = out;
    }

    /// Writes the node, the validity and the numbers of a column.
    ///
    /// @param starts if the numbers are the entries of maps, and the maps are repeated: where each map begins
    void layOut(Ints values, Validity present, Repeats repeats, @Nullable Ints starts) {
        if (repeats.runs() == 0) {
            out.node(values.size, present.nulls());
            present.layOut(values.size, out);
            out.buffer(values);
            return;
        }
        numbers.truncate(0);
        validity.reset();
        int done = 0;
        for (int run = 0; run < repeats.runs(); run++) {
            int index = repeats.index(run);
            int from = starts == null ? index : starts.array[index];
            int end = starts == null ? index + 1 : starts.array[index + 1];
            append(values, present, done, end);
            repeat(end - from, repeats.copies(run), present.nulls() > 0);
            done = end;
        }
        append(values, present, done, values.size);
        out.node(numbers.size, validity.nulls());
        validity.layOut(numbers.size, out);
        out.buffer(numbers);
    }

    private void append(Ints values, Validity present, int from, int end) {
        int at = numbers.room(end - from);
        System.arraycopy(values.array, from, numbers.array, at, end - from);
        for (int i = from; i < end && present.nulls() > 0; i++) {
            validity.fill(at + i - from, !present.isMissing(i), 1);
        }
    }

    /// Appends copies of the last `length` numbers.
    private void repeat(int length, int times, boolean hasNulls) {
        int at = numbers.size;
        if (length == 1) {
            numbers.fill(numbers.array[at - 1], times);
            validity.fill(at, !validity.isMissing(at - 1), times);
            return;
        }
        numbers.repeat(at - length, length, times);
        for (int i = at; i < numbers.size && hasNulls; i++) {
            validity.fill(i, !validity.isMissing(i - length), 1);
        }
    }

    /// Writes where each map begins, and the end of the last one.
    ///
    /// @return number of entries, with those of the copies
    int layOutStarts(Ints starts, Repeats repeats) {
        numbers.truncate(0);
        numbers.room(starts.size + repeats.allCopies());
        int[] to = numbers.array;
        int at = 0;
        int copiedEntries = 0;
        int run = 0;
        for (int i = 0; i < starts.size; i++) {
            int start = starts.array[i];
            to[at++] = start + copiedEntries;
            if (run < repeats.runs() && repeats.index(run) == i) {
                int entries = starts.array[i + 1] - start;
                for (int left = repeats.copies(run++); left > 0; left--) {
                    copiedEntries += entries;
                    to[at++] = start + copiedEntries;
                }
            }
        }
        out.buffer(numbers);
        return to[at - 1];
    }
}
