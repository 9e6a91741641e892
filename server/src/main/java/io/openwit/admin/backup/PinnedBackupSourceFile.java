package io.openwit.admin.backup;

import io.openwit.disk.BackupCollector;
import io.openwit.disk.Disk;
import io.openwit.disk.DiskFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/// An open file of the node. It stays readable when the node deletes or replaces it, and what the node appends later
/// is left out. The pin ends with the process, so a killed backup leaves nothing behind.
///
/// The first bytes are read at once, because the node rewrites them in place: the header of a staging file, which must
/// not claim more than [#length], and the control file of Postgres.
record PinnedBackupSourceFile(DiskFile file, ByteBuffer head, long length) implements Closeable {
    private static final int HEAD_BYTES = 512;

    /// @param maxLength bytes behind it are left out
    /// @throws java.nio.file.NoSuchFileException the node has deleted the file
    static PinnedBackupSourceFile open(Disk disk, Path path, long maxLength) throws IOException {
        DiskFile file = disk.openForReading(path);
        try {
            // A read beside a write can mix old and new bytes, so two reads have to agree.
            ByteBuffer head = head(file);
            for (int attempt = 0; attempt < BackupCollector.MAX_ATTEMPTS; attempt++) {
                ByteBuffer again = head(file);
                if (again.equals(head)) {
                    return new PinnedBackupSourceFile(file, head, Math.min(maxLength, file.size()));
                }
                head = again;
            }
            throw BackupCollector.restless(path);
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    private static ByteBuffer head(DiskFile file) throws IOException {
        ByteBuffer head = ByteBuffer.allocate(HEAD_BYTES);
        file.read(head, 0);
        return head.flip();
    }

    /// Fills the buffer from its beginning, and flips it. It gets fewer bytes if the node has truncated the file.
    ///
    /// @param end not behind [#length]
    ByteBuffer read(ByteBuffer buffer, long offset, long end) throws IOException {
        file.read(buffer.clear().limit((int) Math.min(buffer.capacity(), end - offset)), offset);
        buffer.flip();
        return offset == 0 ? buffer.put(0, head, 0, Math.min(head.limit(), buffer.limit())) : buffer;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
