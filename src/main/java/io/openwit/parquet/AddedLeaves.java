package io.openwit.parquet;

import io.openwit.columnar.bytes.LittleEndian;
import io.openwit.columnar.read.SealedColumns;
import io.openwit.model.Signal;
import java.time.LocalDate;

/// Computes the two columns that only the lake has. It reuses its memory. Not thread-safe.
final class AddedLeaves {
    private static final int NANOS_PER_MICRO = 1_000;

    private final LeafValues own = new LeafValues();
    private final LeafValues instead = new LeafValues();

    /// The time of each row in microseconds, or null if it has none.
    void eventTimes(Signal signal, SealedLeaves leaves, SealedColumns rows, int first, int count, LeafValues into) {
        RowTime columns = RowTime.of(signal);
        Leaf ownLeaf = ParquetSchema.of(signal).leaf(columns.own());
        Leaf insteadLeaf = ParquetSchema.of(signal).leaf(columns.instead());
        leaves.read(rows, ownLeaf, first, count, own);
        boolean isComplete = own.count == count;
        if (!isComplete) {
            leaves.read(rows, insteadLeaf, first, count, instead);
        }
        begin(count, Long.BYTES, into);
        int nextOwn = 0;
        int nextInstead = 0;
        for (int row = 0; row < count; row++) {
            boolean hasOwn = own.definitions[row] == ownLeaf.maxDefinition();
            boolean hasInstead = !isComplete && instead.definitions[row] == insteadLeaf.maxDefinition();
            into.definitions[row] = (byte) (hasOwn || hasInstead ? 1 : 0);
            if (hasOwn || hasInstead) {
                long nanos = hasOwn
                        ? LittleEndian.getLong(own.numbers, nextOwn * Long.BYTES)
                        : LittleEndian.getLong(instead.numbers, nextInstead * Long.BYTES);
                LittleEndian.putLong(into.numbers, into.count++ * Long.BYTES, Math.floorDiv(nanos, NANOS_PER_MICRO));
            }
            nextOwn += hasOwn ? 1 : 0;
            nextInstead += hasInstead ? 1 : 0;
        }
    }

    /// Makes the same day the value of all rows.
    static void repeat(LocalDate day, int count, LeafValues into) {
        begin(count, Integer.BYTES, into);
        int number = Math.toIntExact(day.toEpochDay());
        for (; into.count < count; into.count++) {
            LittleEndian.putInt(into.numbers, into.count * Integer.BYTES, number);
        }
    }

    private static void begin(int rows, int width, LeafValues into) {
        into.rows = rows;
        into.slots = rows;
        into.count = 0;
        into.ensureSlots(rows);
        if (into.numbers.length < rows * width) {
            into.numbers = new byte[rows * width];
        }
    }
}
