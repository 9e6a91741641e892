package io.openwit.wire.columnar.read;

import io.openwit.base.model.MalformedBatchException;
import io.openwit.wire.columnar.Schemas;
import io.openwit.wire.columnar.Sealer;
import io.openwit.wire.columnar.bytes.Bytes;
import io.openwit.wire.columnar.bytes.Slice;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import org.apache.arrow.vector.types.pojo.Field;

/// Removes rows from a sealed batch, such as duplicates: it copies the other rows and seals them.
public final class RowFilter {
    private RowFilter() {}

    /// Copies the chosen rows. The dictionaries are copied unchanged, including entries that no row uses.
    ///
    /// @param rows dictionaries and a record batch, from position to limit
    /// @param opened the same rows, from a [RowOpener], which has checked their lengths and offsets
    /// @param rowsToKeep indices of the rows in the batch; at least one
    /// @return messages in their own memory, in the same format as `rows`
    /// @throws MalformedBatchException the batch lacks a chosen row
    public static ByteBuffer keep(ByteBuffer rows, SealedRows opened, BitSet rowsToKeep, Sealer sealer)
            throws MalformedBatchException {
        if (rowsToKeep.isEmpty()) {
            throw new IllegalArgumentException("there are no rows to keep");
        }
        if (rowsToKeep.length() > opened.rows()) {
            throw new MalformedBatchException("encoded rows have " + opened.rows()
                    + " rows, but the header refers to row " + (rowsToKeep.length() - 1));
        }
        sealer.begin();
        for (SealedMessages.Message message : SealedMessages.of(rows)) {
            if (message.kind() == SealedMessages.Kind.DICTIONARY) {
                sealer.copy(message.encapsulated());
            }
        }
        int[] kept = rowsToKeep.stream().toArray();
        for (Field field : Schemas.of(opened.signal()).getFields()) {
            copy(opened.column(field.getName()), kept, sealer);
        }
        sealer.endRecord(kept.length);
        return sealer.finish(0);
    }

    /// Writes the chosen values of a column and of its children.
    private static void copy(OpenedColumn column, int[] chosen, Sealer out) {
        int nulls = column.validity().length == 0 ? 0 : (int) Arrays.stream(chosen).filter(column::isNull).count();
        out.node(chosen.length, nulls);
        copyBits(column.validity(), nulls == 0 ? new int[0] : chosen, out);
        switch (column.kind()) {
            case BOOL -> copyBits(column.values(), chosen, out);
            case STRUCT -> column.members().forEach(member -> copy(member, chosen, out));
            case LIST, MAP -> copyLists(column, chosen, out);
            default -> copyValues(column, chosen, out);
        }
    }

    private static void copyBits(byte[] from, int[] chosen, Sealer out) {
        byte[] bits = new byte[(chosen.length + 7) >>> 3];
        for (int i = 0; i < chosen.length; i++) {
            int bit = from[chosen[i] >>> 3] >>> (chosen[i] & 7) & 1;
            bits[i >>> 3] |= (byte) (bit << (i & 7));
        }
        out.buffer(bits, 0, bits.length);
    }

    private static void copyLists(OpenedColumn column, int[] chosen, Sealer out) {
        int[] offsets = column.offsets();
        int[] elements = new int[copyOffsets(offsets, chosen, out)];
        int size = 0;
        for (int list : chosen) {
            for (int at = offsets[list]; at < offsets[list + 1]; at++) {
                elements[size++] = at;
            }
        }
        copy(column.elements(), elements, out);
    }

    /// Writes values of a fixed width, or texts with their offsets.
    private static void copyValues(OpenedColumn column, int[] chosen, Sealer out) {
        int width = column.width();
        Bytes values = new Bytes(width > 0 ? chosen.length * width : copyOffsets(column.offsets(), chosen, out));
        for (int at : chosen) {
            long value = width > 0 ? Slice.of(at * width, width) : column.slice(at);
            values.put(column.values(), Slice.at(value), Slice.length(value));
        }
        out.buffer(values.array, 0, values.size);
    }

    /// @return the number of bytes in the chosen texts, or of elements in the chosen lists
    private static int copyOffsets(int[] from, int[] chosen, Sealer out) {
        Bytes offsets = new Bytes(Integer.BYTES * (chosen.length + 1));
        int end = 0;
        offsets.putInt(end);
        for (int at : chosen) {
            end += from[at + 1] - from[at];
            offsets.putInt(end);
        }
        out.buffer(offsets.array, 0, offsets.size);
        return end;
    }
}
