package io.openwit.wal;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

import io.openwit.disk.OffHeapMemory;
import io.openwit.telemetry.Metrics;
import io.prometheus.metrics.core.datapoints.CounterDataPoint;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The latest groups of the WAL in memory, with the same bytes as in their segments. The writer lays a group out here
/// and writes it from here, and followers that keep up read it here without a copy.
///
/// A follower reads no further than the durable end, verifies the same checksums as in a file, and reads from the file
/// what this cache lacks.
///
/// The memory consists of *chunks*. Each mirrors a run of whole groups of one segment, and only grows at its end. A
/// chunk begins with a large group, so a WAL with small groups allocates none. At the limit, the writer reuses the
/// oldest chunk that no [Loan] holds. If loans hold all chunks, groups bypass the tail: the writer never waits.
///
/// Thread-safe: the monitor guards the list of chunks and their borrowers.
///
/// A batch that is damaged in its file is still delivered whole while this cache has it. Recovery and `wal verify` read
/// only files.
public final class WalTailCache {
    /// Bytes of a chunk, unless segments are smaller. A larger group bypasses the tail.
    public static final int CHUNK_BYTES = 4 << 20;

    /// Enough for a round of the archive, 50 ms, at 500 MB/s.
    public static final long MAX_BYTES = 32 << 20;

    /// A group begins a chunk only if it fills 1/32 of it. Smaller ones are cheap to read from the page cache.
    static final int LARGE_GROUP_SHARE = 32;

    private final int chunkBytes;
    private final long maxChunks;
    private final CounterDataPoint readHere;
    private final CounterDataPoint readFromFiles;

    /// The oldest first. The writer appends to the last.
    private final List<Chunk> chunks = new ArrayList<>();

    private final class Chunk {
        private final ByteBuffer memory = OffHeapMemory.buffer(chunkBytes);

        private long segment;

        /// Offset in the segment of the first byte of [#memory].
        private long from;

        /// Offset in the segment behind the last written group.
        private volatile long to;

        private int borrowers;

        private boolean holds(long number, long offset, int length) {
            return segment == number && offset >= from && offset + length <= to;
        }

        private boolean canAppend(long number, long offset, long bytes) {
            return segment == number && offset == to && offset + bytes <= from + chunkBytes;
        }

        private ByteBuffer slice(long offset, int length) {
            return memory.slice((int) (offset - from), length).order(LITTLE_ENDIAN);
        }
    }

    /// @param maxBytes rounded down to whole chunks; with 0 every group bypasses the tail
    WalTailCache(long maxBytes, long segmentBytes, Metrics metrics) {
        readHere = metrics.walRowsReadBytes.labelValues("tail_cache");
        readFromFiles = metrics.walRowsReadBytes.labelValues("file");
        chunkBytes = (int) Math.min(CHUNK_BYTES, segmentBytes);
        maxChunks = maxBytes / chunkBytes;
    }

    // --- the writer

    /// Memory for the group that will stand at `offset` of a segment. No follower sees it before [#written].
    ///
    /// @param bytes of the group with its padding
    /// @return null if the group bypasses the tail
    synchronized @Nullable ByteBuffer reserve(long segment, long offset, long bytes) {
        Chunk chunk = chunks.isEmpty() ? null : chunks.getLast();
        if (chunk == null || !chunk.canAppend(segment, offset, bytes)) {
            chunk = bytes < chunkBytes / LARGE_GROUP_SHARE || bytes > chunkBytes ? null : takeChunk();
            if (chunk == null) {
                return null;
            }
            chunk.segment = segment;
            chunk.from = offset;
            chunk.to = offset;
            chunks.add(chunk);
        }
        return chunk.slice(offset, (int) bytes);
    }

    private @Nullable Chunk takeChunk() {
        if (chunks.size() < maxChunks) {
            return new Chunk();
        }
        for (int i = 0; i < chunks.size(); i++) {
            if (chunks.get(i).borrowers == 0) {
                return chunks.remove(i);
            }
        }
        return null;
    }

    /// Adds the group of the last [#reserve] to the tail, after it was written to its segment.
    synchronized void written(long bytes) {
        Chunk chunk = chunks.getLast();
        chunk.to = chunk.to + bytes;
    }

    // --- followers

    /// Lends bytes of the tail to one cursor, and keeps the writer from reusing their memory. Owned by one thread.
    final class Loan {
        private @Nullable Chunk current;
        private final List<Chunk> kept = new ArrayList<>();

        /// A view of a segment's bytes, which is valid until the next call. The caller must not change them.
        ///
        /// @return null if the tail lacks any of them
        @Nullable
        ByteBuffer bytes(long segment, long offset, int length) {
            Chunk chunk = current;
            if (chunk == null || !chunk.holds(segment, offset, length)) {
                chunk = exchange(segment, offset, length);
            }
            return chunk == null ? null : chunk.slice(offset, length);
        }

        private @Nullable Chunk exchange(long segment, long offset, int length) {
            synchronized (WalTailCache.this) {
                returnCurrent();
                for (Chunk chunk : chunks) {
                    if (chunk.holds(segment, offset, length)) {
                        chunk.borrowers++;
                        current = chunk;
                        return chunk;
                    }
                }
                return null;
            }
        }

        private void returnCurrent() {
            if (current != null) {
                current.borrowers--;
                current = null;
            }
        }

        /// Counts rows that the cursor has just read, here or in their file.
        void count(long segment, long offset, int length) {
            (current != null && current.holds(segment, offset, length) ? readHere : readFromFiles).inc(length);
        }

        /// Keeps the last view valid until [#returnKept].
        void keep() {
            if (current != null) {
                kept.add(current);
                current = null;
            }
        }

        void returnKept() {
            if (!kept.isEmpty()) {
                synchronized (WalTailCache.this) {
                    kept.forEach(chunk -> chunk.borrowers--);
                }
                kept.clear();
            }
        }

        /// Ends all views.
        void returnAll() {
            keep();
            returnKept();
        }
    }
}
