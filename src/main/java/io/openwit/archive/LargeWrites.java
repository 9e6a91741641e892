package io.openwit.archive;

import static io.openwit.disk.DiskFile.BLOCK_BYTES;
import static java.util.Objects.requireNonNull;

import io.openwit.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;

/// Appends bytes to streams. It gathers the large batches of a few streams, and writes them past the page cache in
/// pieces of [#PIECE_BYTES]. That takes a quarter of the CPU time of a write through the cache.
///
/// Owned by the archive's thread. After an [IOException] the object is unusable.
final class LargeWrites {
    /// A stream begins to gather with a batch of this size.
    static final int LARGE_BYTES = 64 << 10;

    static final int PIECE_BYTES = 1 << 20;

    /// The most streams that gather at the same time. The others write each batch at once.
    static final int MAX_STREAMS = 4;

    private final Map<ArchiveStream, Piece> pieces = new HashMap<>();
    private final Deque<ByteBuffer> spareMemory = new ArrayDeque<>();

    /// Appends the buffers at the stream's length, and adds their bytes to it. The stream's file stays open until
    /// [#finish].
    ///
    /// @param buffers each from position to limit; borrowed until this returns
    void append(ArchiveStream stream, ByteBuffer... buffers) throws IOException {
        long bytes = 0;
        for (ByteBuffer buffer : buffers) {
            bytes += buffer.remaining();
        }
        DiskFile file = requireNonNull(stream.handle);
        Piece piece = pieces.get(stream);
        if (piece == null && bytes >= LARGE_BYTES && pieces.size() < MAX_STREAMS) {
            piece = new Piece(file, stream.length, spareMemory.isEmpty() ? newMemory() : spareMemory.pop());
            pieces.put(stream, piece);
        }
        if (piece == null) {
            file.write(buffers, buffers.length, stream.length);
        } else {
            for (ByteBuffer buffer : buffers) {
                piece.put(buffer);
            }
        }
        stream.length += bytes;
    }

    private static ByteBuffer newMemory() {
        return ByteBuffer.allocateDirect(PIECE_BYTES + BLOCK_BYTES).alignedSlice(BLOCK_BYTES).slice(0, PIECE_BYTES);
    }

    /// Writes all gathered bytes, so that the files have the lengths of their streams.
    void finish() throws IOException {
        for (Piece piece : pieces.values()) {
            piece.writeCached(piece.memory.position());
            spareMemory.push(piece.memory);
        }
        pieces.clear();
    }

    /// The unwritten end of one file. Its memory mirrors the file from the beginning of a block.
    private static final class Piece {
        private final DiskFile file;
        private final ByteBuffer memory;

        /// Offset in the file of the memory's first byte.
        private long offset;

        /// The unwritten bytes reach from this index to the memory's position.
        private int from;

        Piece(DiskFile file, long length, ByteBuffer memory) {
            this.file = file;
            from = (int) (length % BLOCK_BYTES);
            offset = length - from;
            this.memory = memory.clear().position(from);
        }

        void put(ByteBuffer bytes) throws IOException {
            for (int at = bytes.position(); at < bytes.limit();) {
                int count = Math.min(bytes.limit() - at, memory.remaining());
                memory.put(memory.position(), bytes, at, count).position(memory.position() + count);
                at += count;
                if (!memory.hasRemaining()) {
                    writeAll();
                }
            }
        }

        private void writeAll() throws IOException {
            if (from > 0) {
                writeCached(BLOCK_BYTES); // the file has the beginning of this block already
            }
            file.writeBlocks(memory.slice(from, PIECE_BYTES - from), offset + from);
            offset += PIECE_BYTES;
            from = 0;
            memory.clear();
        }

        void writeCached(int to) throws IOException {
            if (to > from) {
                file.write(new ByteBuffer[] {memory.slice(from, to - from)}, 1, offset + from);
                from = to;
            }
        }
    }
}
