package io.openwit.archive;

import io.openwit.archive.JoinedBatchHeader.Member;
import io.openwit.archive.UnfinishedArchiveStream.Key;
import io.openwit.columnar.BatchSealer;
import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.read.DecodedBatchRows;
import io.openwit.columnar.read.SealedBatchDecoder;
import io.openwit.columnar.read.SelectedRowsBatchBuilder;
import io.openwit.model.MalformedBatchException;
import io.openwit.model.Signal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;

/// Holds the small batches of each stream until the next force, and joins them. Alone, such a batch is mostly Arrow's
/// metadata, and hardly compresses.
///
/// Owned by the archive's thread.
///
/// Design note: joining at the end of a day would rewrite the only copy, and move the offsets that readers of the
/// catalogue hold. Most Arrow readers could not open a file that is compressed as a whole.
final class ArchiveSmallBatchJoiner {
    /// A batch that has more bytes without compression is not joined.
    static final int MAX_OPENED_BYTES = 128 << 10;

    private static final int MAX_SEALED_BYTES = 32 << 10;

    /// A join of more sealed bytes hardly compresses better, and its dictionaries outgrow the processor's cache.
    static final int MAX_JOINED_BYTES = 512 << 10;

    /// When all streams together hold this much, their batches are written.
    static final int MAX_HELD_BYTES = 4 << 20;

    /// A builder with more memory is not used again.
    private static final int MAX_BUILDER_BYTES = 8 << 20;

    /// To grow a new builder for each join would be most of what a node allocates under a steady load.
    private final Map<Signal, SelectedRowsBatchBuilder> builders = new EnumMap<>(Signal.class);

    private final SequencedMap<Key, List<Held>> held = new LinkedHashMap<>();
    private final SealedBatchDecoder decoder = new SealedBatchDecoder(MAX_OPENED_BYTES);
    private final BatchSealer sealer = new BatchSealer(BatchSealer.Codec.ZSTD);
    private final Writer writer;
    private int heldBytes;

    /// Has the held batches up to the size of one join, and is used again when all are written. Each further batch gets
    /// an array of its own.
    private final Bytes copies = new Bytes(0);

    private record Held(Member member, ByteBuffer rows) {}

    interface Writer {
        /// @param rows one Arrow batch with the rows of all members
        void write(Key key, List<Member> members, ByteBuffer rows) throws IOException;
    }

    ArchiveSmallBatchJoiner(Writer writer) {
        this.writer = writer;
    }

    /// @param rows borrowed until this returns
    /// @return false if the batch is large; the earlier batches of its stream are then written
    boolean offer(Key key, Member member, ByteBuffer rows) throws IOException {
        if (rows.remaining() > MAX_SEALED_BYTES) {
            flush(key);
            return false;
        }
        Held batch = new Held(member, copyOf(rows));
        List<Held> batches = held.computeIfAbsent(key, _ -> new ArrayList<>());
        batches.add(batch);
        heldBytes += rows.remaining();
        if (heldBytes >= MAX_HELD_BYTES) {
            flush();
        } else if (batches.size() == JoinedBatchHeader.MAX_MEMBERS || bytesOf(batches) >= MAX_JOINED_BYTES) {
            flush(key);
        }
        return true;
    }

    void flush() throws IOException {
        while (!held.isEmpty()) {
            flush(held.firstEntry().getKey());
        }
    }

    private ByteBuffer copyOf(ByteBuffer rows) {
        if (held.isEmpty()) {
            copies.truncate(0);
        }
        Bytes into = copies.size() < MAX_JOINED_BYTES ? copies : new Bytes(rows.remaining());
        int at = into.room(rows.remaining());
        return ByteBuffer.wrap(into.array()).slice(at, rows.remaining()).put(rows.duplicate()).flip();
    }

    private void flush(Key key) throws IOException {
        List<Held> batches = held.remove(key);
        if (batches == null) {
            return;
        }
        heldBytes -= bytesOf(batches);
        for (int done = 0; done < batches.size();) {
            SelectedRowsBatchBuilder copy = builders.computeIfAbsent(key.signal(), _ -> new SelectedRowsBatchBuilder());
            copy.reset();
            int end = done;
            while (batches.size() > 1 && end < batches.size() && add(key.signal(), batches.get(end), copy)) {
                end++;
            }
            List<Held> some = batches.subList(done, Math.max(end, done + 1));
            writer.write(key, some.stream().map(Held::member).toList(),
                    some.size() > 1 ? copy.seal(sealer) : some.getFirst().rows);
            done += some.size();
            if (copy.heldBytes() > MAX_BUILDER_BYTES) {
                builders.remove(key.signal());
            }
        }
    }

    private static int bytesOf(List<Held> batches) {
        int bytes = 0;
        for (Held batch : batches) {
            bytes += batch.rows.remaining();
        }
        return bytes;
    }

    /// @return false if the batch expands beyond the limit, or differs from its header; it is then written as it is
    private boolean add(Signal signal, Held batch, SelectedRowsBatchBuilder copy) {
        try {
            DecodedBatchRows rows = decoder.open(signal, batch.rows.duplicate());
            if (rows.rows() != batch.member.note().rows()) {
                return false;
            }
            copy.add(rows, 0, rows.rows());
            return true;
        } catch (MalformedBatchException _) {
            return false;
        }
    }
}
