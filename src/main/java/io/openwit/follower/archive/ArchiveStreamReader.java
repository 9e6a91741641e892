package io.openwit.follower.archive;

import io.openwit.base.disk.Disk;
import io.openwit.base.disk.DiskFile;
import io.openwit.base.model.MalformedBatchException;
import io.openwit.follower.archive.ArchiveCatalogueEntry.Archived;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/// A file of the archive, opened for reading. Owned by one thread.
record ArchiveStreamReader(DiskFile file) implements Closeable {
    /// Maximum length of a batch. A greater length means damage.
    static final long MAX_BATCH_BYTES = 512L << 20;

    /// @throws java.nio.file.NoSuchFileException the file does not exist
    static ArchiveStreamReader open(Disk disk, Path path) throws IOException {
        return new ArchiveStreamReader(disk.openForReading(path));
    }

    /// Reads bytes from `offset` into a new buffer; fewer if the file ends before.
    ByteBuffer bytes(long offset, int length) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        file.read(bytes, offset);
        return bytes.flip();
    }

    /// Reads the note and the messages of a batch into a new buffer, without checking them.
    ByteBuffer noted(Archived entry) throws IOException, MalformedBatchException {
        if (entry.length() > MAX_BATCH_BYTES) {
            throw new MalformedBatchException("batch " + entry.id() + " has " + entry.length()
                    + " bytes, the limit is " + MAX_BATCH_BYTES);
        }
        return bytes(entry.offset(), (int) entry.length());
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
