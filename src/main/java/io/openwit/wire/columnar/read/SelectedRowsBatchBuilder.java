package io.openwit.wire.columnar.read;

import io.openwit.base.model.MalformedBatchException;
import io.openwit.wire.columnar.BatchSealer;
import io.openwit.wire.columnar.StringDictionary;
import io.openwit.wire.columnar.ValidityBitmap;
import io.openwit.wire.columnar.bytes.Bytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Makes a batch of rows from other batches of one signal. Its dictionaries have only the texts of these rows.
///
/// Not thread-safe.
public final class SelectedRowsBatchBuilder {
    private final List<Copy> columns = new ArrayList<>();

    /// In the order of the schema, which is the order of their ids.
    private final List<StringDictionary> dictionaries = new ArrayList<>();

    /// Removes rows from a batch, such as duplicates.
    ///
    /// @param rowsToKeep indices of the rows in the batch; at least one
    /// @throws MalformedBatchException the batch lacks a chosen row
    public static ByteBuffer keep(DecodedBatchRows rows, BitSet rowsToKeep, BatchSealer sealer)
            throws MalformedBatchException {
        if (rowsToKeep.isEmpty()) {
            throw new IllegalArgumentException("there are no rows to keep");
        }
        SelectedRowsBatchBuilder copy = new SelectedRowsBatchBuilder();
        for (int from = rowsToKeep.nextSetBit(0); from >= 0;) {
            int end = rowsToKeep.nextClearBit(from);
            copy.add(rows, from, end);
            from = rowsToKeep.nextSetBit(end);
        }
        return copy.seal(sealer);
    }

    /// Appends the rows from `from` to before `end`.
    ///
    /// @param rows from a [SealedBatchDecoder], which has checked their lengths and offsets; borrowed until this
    ///     returns
    /// @throws MalformedBatchException the batch lacks one of these rows
    public void add(DecodedBatchRows rows, int from, int end) throws MalformedBatchException {
        if (end > rows.rows()) {
            throw new MalformedBatchException(
                    "encoded rows have " + rows.rows() + " rows, but the header refers to row " + (end - 1));
        }
        if (columns.isEmpty()) {
            rows.columns().forEach(column -> columns.add(new Copy(column)));
        }
        for (int i = 0; i < columns.size(); i++) {
            columns.get(i).add(rows.columns().get(i), from, end);
        }
    }

    /// @return dictionaries and a record batch in their own memory, from position to limit
    public ByteBuffer seal(BatchSealer sealer) {
        sealer.begin();
        for (int id = 0; id < dictionaries.size(); id++) {
            dictionaries.get(id).layOut(sealer);
            sealer.endDictionary(id, dictionaries.get(id).size());
        }
        columns.forEach(column -> column.layOut(sealer));
        sealer.endRecord(columns.getFirst().count);
        return sealer.finish(0);
    }

    /// Begins another batch of the same signal in the same memory.
    public void reset() {
        dictionaries.forEach(StringDictionary::reset);
        columns.forEach(Copy::reset);
    }

    /// The memory that stays after a [#reset].
    public long heldBytes() {
        return dictionaries.stream().mapToLong(StringDictionary::heldBytes).sum()
                + columns.stream().mapToLong(Copy::heldBytes).sum();
    }

    /// The copied values of a column and of its children.
    private final class Copy {
        private final DecodedColumn.Kind kind;
        private final ValidityBitmap validity = new ValidityBitmap();
        private final Bytes offsets = new Bytes(0);
        private final Bytes values = new Bytes(0);
        private final List<Copy> members = new ArrayList<>();
        private final @Nullable StringDictionary dictionary;
        private int count;

        /// The dictionary of the last rows, and for each of its texts 1 + its index in [#dictionary], or 0.
        private @Nullable DecodedColumn source;
        private int[] indices = {};

        Copy(DecodedColumn like) {
            kind = like.kind();
            dictionary = like.dictionary() == null ? null : StringDictionary.ofBytes();
            if (dictionary != null) {
                dictionaries.add(dictionary);
            }
            if (like.offsets().length > 0) {
                offsets.putInt(0);
            }
            like.members().forEach(member -> members.add(new Copy(member)));
        }

        void reset() {
            validity.reset();
            offsets.truncate(Math.min(offsets.size, Integer.BYTES));
            values.truncate(0);
            members.forEach(Copy::reset);
            count = 0;
            source = null;
        }

        long heldBytes() {
            return offsets.array.length + values.array.length + members.stream().mapToLong(Copy::heldBytes).sum();
        }

        void add(DecodedColumn column, int from, int end) {
            addValidity(column, from, end);
            if (dictionary != null) {
                addIndices(column, from, end, dictionary);
            } else if (offsets.size > 0) {
                addSized(column, from, end);
            } else if (kind == DecodedColumn.Kind.BOOL) {
                addBits(column, from, end);
            } else if (kind == DecodedColumn.Kind.STRUCT) {
                for (int i = 0; i < members.size(); i++) {
                    members.get(i).add(column.members().get(i), from, end);
                }
            } else {
                values.put(column.values(), from * column.width(), (end - from) * column.width());
            }
            count += end - from;
        }

        private void addValidity(DecodedColumn column, int from, int end) {
            if (column.validity().length == 0) {
                validity.fill(count, true, end - from);
                return;
            }
            for (int at = from; at < end; at++) {
                validity.fill(count + at - from, !column.isNull(at), 1);
            }
        }

        @SuppressWarnings("ReferenceEquality") // an opener reuses its arrays, so equal columns can have other texts
        private void addIndices(DecodedColumn column, int from, int end, StringDictionary texts) {
            if (source != column.dictionary()) {
                source = column.dictionary();
                indices = new int[column.dictionarySize()];
            }
            for (int at = from; at < end; at++) {
                if (column.isNull(at)) {
                    values.putInt(0);
                    continue;
                }
                int index = column.dictionaryIndex(at);
                if (indices[index] == 0) {
                    indices[index] = 1 + texts.index(column.bytes(), column.from(at), column.length(at));
                }
                values.putInt(indices[index] - 1);
            }
        }

        /// Copies texts, lists or maps.
        private void addSized(DecodedColumn column, int from, int end) {
            int[] ends = column.offsets();
            int shift = (members.isEmpty() ? values.size : members.getFirst().count) - ends[from];
            for (int at = from; at < end; at++) {
                offsets.putInt(ends[at + 1] + shift);
            }
            if (members.isEmpty()) {
                values.put(column.values(), ends[from], ends[end] - ends[from]);
            } else {
                members.getFirst().add(column.elements(), ends[from], ends[end]);
            }
        }

        private void addBits(DecodedColumn column, int from, int end) {
            for (int at = from, to = count; at < end; at++, to++) {
                if (to % Byte.SIZE == 0) {
                    values.put((byte) 0);
                }
                values.array[to / Byte.SIZE] |= (byte) (column.bool(at) ? 1 << to % Byte.SIZE : 0);
            }
        }

        void layOut(BatchSealer out) {
            validity.layOut(count, out);
            if (offsets.size > 0) {
                out.buffer(offsets.array, 0, offsets.size);
            }
            if (members.isEmpty()) {
                out.buffer(values.array, 0, values.size);
            }
            members.forEach(member -> member.layOut(out));
        }
    }
}
