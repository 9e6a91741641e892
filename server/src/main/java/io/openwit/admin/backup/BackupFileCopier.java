package io.openwit.admin.backup;

import io.openwit.admin.backup.BackupManifest.Entry;
import io.openwit.disk.Crc32cCombiner;
import io.openwit.disk.Disk;
import io.openwit.disk.DiskFile;
import io.openwit.system.FileSystemVolume;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.LongConsumer;

/// Moves and compares the bytes of single files. Used by one thread.
final class BackupFileCopier implements Closeable {
    static final int CHUNK_BYTES = 256 << 10;

    /// Limits the unforced bytes of a file, so that no force holds up the node's own on a shared disk.
    private static final long FORCE_BYTES = 16L << 20;

    private final Disk disk;

    /// Forces all files of less than a chunk with one call, if the file system can.
    private final Optional<FileSystemVolume> volume;

    private final LongConsumer progress;
    private final ByteBuffer chunk = ByteBuffer.allocateDirect(CHUNK_BYTES);
    private final ByteBuffer other = ByteBuffer.allocateDirect(CHUNK_BYTES);
    private final ByteBuffer zeros = ByteBuffer.allocateDirect(CHUNK_BYTES);
    private long bytesWritten;

    /// @param progress receives the bytes written so far
    BackupFileCopier(Disk disk, Path backup, LongConsumer progress) {
        this.disk = disk;
        this.progress = progress;
        volume = disk.volume(backup);
    }

    long bytesWritten() {
        return bytesWritten;
    }

    /// Creates `to` with the bytes of the source.
    Entry copy(PinnedBackupSourceFile source, Path to, String stamp) throws IOException {
        try (DiskFile out = disk.create(to)) {
            return transfer(source, out, new Entry(0, 0, stamp), stamp);
        }
    }

    /// Adds the rest of the source to `to`, which has its first bytes.
    Entry append(PinnedBackupSourceFile source, Path to, Entry present, String stamp) throws IOException {
        try (DiskFile out = disk.open(to)) {
            out.truncate(present.length());
            return transfer(source, out, present, stamp);
        }
    }

    private Entry transfer(PinnedBackupSourceFile source, DiskFile out, Entry present, String stamp)
            throws IOException {
        long at = present.length();
        long forced = at;
        int crc = present.crc();
        while (source.read(chunk, at, source.length()).hasRemaining()) {
            int bytes = chunk.limit();
            crc = Crc32cCombiner.join(crc, Crc32cCombiner.of(chunk), bytes);
            // Zeros become a hole. Each backup has a segment of Postgres with nearly 16 MiB of them.
            if (!chunk.equals(zeros.slice(0, bytes))) {
                out.write(new ByteBuffer[] {chunk}, 1, at);
                bytesWritten += bytes;
                progress.accept(bytesWritten);
            }
            at += bytes;
            if (at - forced >= FORCE_BYTES) {
                out.force();
                forced = at;
            }
        }
        if (out.size() < at) {
            out.write(new ByteBuffer[] {zeros.slice(0, 1)}, 1, at - 1); // a hole at the end has no length
        }
        if (volume.isEmpty() || at >= CHUNK_BYTES) {
            out.force();
        }
        return new Entry(at, crc, stamp);
    }

    /// Whether both files have the same bytes in a range.
    boolean isEqual(PinnedBackupSourceFile source, Path copy, long from, long end) throws IOException {
        try (DiskFile in = disk.openForReading(copy)) {
            for (long at = from; at < end; at += CHUNK_BYTES) {
                in.read(other.clear().limit((int) Math.min(CHUNK_BYTES, end - at)), at);
                if (!source.read(chunk, at, end).equals(other.flip())) {
                    return false;
                }
            }
            return true;
        }
    }

    /// The entry of a file that other code has written and forced.
    Entry describe(Path file) throws IOException {
        try (DiskFile in = disk.openForReading(file)) {
            bytesWritten += in.size();
            return new Entry(in.size(), Crc32cCombiner.of(in, in.size(), chunk), Entry.NO_STAMP);
        }
    }

    /// Makes the content of all written files durable.
    void force() throws IOException {
        if (volume.isPresent()) {
            volume.get().force();
        }
    }

    @Override
    public void close() throws IOException {
        if (volume.isPresent()) {
            volume.get().close();
        }
    }
}
