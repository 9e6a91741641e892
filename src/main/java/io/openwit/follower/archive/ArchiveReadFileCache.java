package io.openwit.follower.archive;

import io.openwit.base.disk.Disk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/// The files that a restore has open. It reads the batches of all tenants and signals in turns. Owned by one thread.
final class ArchiveReadFileCache implements Closeable {
    /// Beyond this number, the file that was used least recently is closed.
    private static final int MAX_OPEN = 64;

    private final Disk disk;
    private final SequencedMap<Path, ArchiveStreamReader> open = new LinkedHashMap<>();

    ArchiveReadFileCache(Disk disk) {
        this.disk = disk;
    }

    /// @return valid until the next call
    /// @throws java.nio.file.NoSuchFileException the file does not exist
    ArchiveStreamReader of(Path path) throws IOException {
        ArchiveStreamReader stream = open.get(path);
        if (stream == null) {
            if (open.size() == MAX_OPEN) {
                open.pollFirstEntry().getValue().close();
            }
            stream = ArchiveStreamReader.open(disk, path);
        }
        open.putLast(path, stream);
        return stream;
    }

    @Override
    public void close() throws IOException {
        while (!open.isEmpty()) {
            open.pollFirstEntry().getValue().close();
        }
    }
}
