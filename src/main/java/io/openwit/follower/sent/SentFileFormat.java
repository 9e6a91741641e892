package io.openwit.follower.sent;

import static java.util.Objects.requireNonNull;

import com.google.common.io.ByteArrayDataOutput;
import com.google.common.io.ByteStreams;
import io.openwit.base.disk.Crc32cCombiner;
import io.openwit.base.model.BatchId;
import io.openwit.base.model.NodeId;
import io.openwit.wire.encoding.ByteSink;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Encodes one file of the sent record, which grows by blocks, and decodes files. Not thread-safe.
///
/// ```
/// block   length │ entries │ CRC32C of the entries u32
/// entry   0x10 │ version u8 │ name │ address │ account │ restore u8     the owner; the first entry of a file
///         0x11 │ node │ incarnation u32 │ epoch                         the start to which the next batches belong
///         kind u8 │ step of the sequence number │ rows                  a note; PASSED has no rows
/// rows    first │ 2 × (end - first), + 1 if a row between them is missing │ then a bit for each
/// ```
///
/// Numbers without a width are varints, the step is zigzag-encoded, and a text is as [DataOutput#writeUTF] writes it.
final class SentFileFormat {
    private static final int OWNER = 0x10;
    private static final int START = 0x11;
    private static final int VERSION = 1;
    private static final List<SentNote.Kind> KINDS = List.of(SentNote.Kind.values());

    private final SentRecordOwner owner;
    private @Nullable BatchId last;

    SentFileFormat(SentRecordOwner owner) {
        this.owner = owner;
    }

    /// The next bytes of the file.
    ///
    /// @param notes at least one
    byte[] block(List<SentNote> notes) {
        ByteArrayDataOutput out = ByteStreams.newDataOutput();
        if (last == null) {
            out.write(OWNER);
            out.write(VERSION);
            List.of(owner.name(), owner.address(), owner.account()).forEach(out::writeUTF);
            out.writeBoolean(owner.isRestore());
        }
        notes.forEach(note -> write(note, out));
        byte[] entries = out.toByteArray();
        ByteArrayDataOutput block = ByteStreams.newDataOutput();
        writeNumber(entries.length, block);
        block.write(entries);
        block.writeInt(Crc32cCombiner.of(ByteBuffer.wrap(entries)));
        return block.toByteArray();
    }

    private void write(SentNote note, ByteArrayDataOutput out) {
        BatchId id = note.batch();
        BatchId before = last;
        if (before == null || !numbered(before, id.sequence()).equals(id)) {
            out.write(START);
            out.writeUTF(id.node().value());
            out.writeInt(id.incarnation());
            writeNumber(id.epoch(), out);
            before = numbered(id, 0);
        }
        last = id;
        long step = id.sequence() - before.sequence();
        out.write(KINDS.indexOf(note.kind()));
        writeNumber(step << 1 ^ step >> 63, out);
        if (note.kind() != SentNote.Kind.PASSED) {
            int first = Math.max(0, note.rows().nextSetBit(0));
            int span = note.rows().length() - first;
            boolean hasHoles = note.rows().cardinality() < span;
            writeNumber(first, out);
            writeNumber(2L * span + (hasHoles ? 1 : 0), out);
            if (hasHoles) {
                out.write(note.rows().get(first, first + span).toByteArray());
            }
        }
    }

    private static BatchId numbered(BatchId start, long sequence) {
        return new BatchId(start.node(), start.incarnation(), start.epoch(), sequence);
    }

    private static void writeNumber(long number, ByteArrayDataOutput out) {
        byte[] varint = new byte[10];
        out.write(varint, 0, ByteSink.putVarint(varint, 0, number));
    }

    /// The entries of a file, up to a torn end or damage.
    static final class Content {
        /// Empty if the file has no whole block.
        final Optional<SentRecordOwner> owner;

        /// Whether a block before the last one is damaged.
        final boolean isDamaged;

        private final DataInputStream in;
        private final long slot;

        /// @throws IOException a later release has written the file
        Content(byte[] file, long slot) throws IOException {
            this.slot = slot;
            ByteArrayOutputStream entries = new ByteArrayOutputStream();
            isDamaged = !copyEntries(new DataInputStream(new ByteArrayInputStream(file)), entries);
            in = new DataInputStream(new ByteArrayInputStream(entries.toByteArray()));
            if (entries.size() > 0 && (in.read() != OWNER || in.read() != VERSION)) {
                throw new IOException("a later release has written it");
            }
            owner = entries.size() == 0 ? Optional.empty()
                    : Optional.of(new SentRecordOwner(in.readUTF(), in.readUTF(), in.readUTF(), in.readBoolean()));
        }

        /// @return false at damage
        private static boolean copyEntries(DataInputStream file, ByteArrayOutputStream entries) throws IOException {
            try {
                // A power cut can leave zeros at the end.
                for (long length = readNumber(file); length > 0 && length < file.available();
                        length = readNumber(file)) {
                    byte[] block = file.readNBytes((int) length);
                    if (file.readInt() != Crc32cCombiner.of(ByteBuffer.wrap(block))) {
                        return file.available() == 0;
                    }
                    entries.write(block);
                }
            } catch (EOFException _) {
                // The file ends here, or its last block is being written.
            }
            return true;
        }

        /// Call this once.
        void forEach(Consumer<SentNote> notes) throws IOException {
            BatchId id = null;
            for (int kind = in.read(); kind >= 0; kind = in.read()) {
                if (kind == START) {
                    id = new BatchId(new NodeId(in.readUTF()), in.readInt(), readNumber(in), 0);
                } else {
                    long step = readNumber(in);
                    id = numbered(requireNonNull(id), id.sequence() + (step >>> 1 ^ -(step & 1)));
                    BitSet rows = KINDS.get(kind) == SentNote.Kind.PASSED ? new BitSet(0) : readRows();
                    notes.accept(new SentNote(KINDS.get(kind), id, slot * SentFileName.SLOT_NANOS, rows));
                }
            }
        }

        private BitSet readRows() throws IOException {
            int first = (int) readNumber(in);
            long form = readNumber(in);
            int span = (int) (form >>> 1);
            BitSet rows = new BitSet(first + span);
            if ((form & 1) == 0) {
                rows.set(first, first + span);
            } else {
                BitSet.valueOf(in.readNBytes(Math.ceilDiv(span, Byte.SIZE))).stream()
                        .forEach(row -> rows.set(first + row));
            }
            return rows;
        }

        private static long readNumber(DataInputStream from) throws IOException {
            long number = 0;
            for (int shift = 0;; shift += 7) {
                int part = from.readUnsignedByte();
                number |= (long) (part & 0x7f) << shift;
                if (part < 0x80) {
                    return number;
                }
            }
        }
    }
}
