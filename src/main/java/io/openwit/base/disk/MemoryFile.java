package io.openwit.base.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// A file whose content is in memory, and ends with the process at the latest. All code of this process can open it by
/// a symbolic link. Such a link needs no data block, so a full disk usually takes it. Used by one thread at a time.
public final class MemoryFile implements Closeable {
    private final LinuxFile file;
    private final Path link;

    private MemoryFile(LinuxFile file, Path link) {
        this.file = file;
        this.link = link;
    }

    /// Creates an empty file.
    ///
    /// @param link does not exist yet. After a crash it is left behind, and must be deleted before it is opened again
    public static MemoryFile create(Path link) throws IOException {
        MemoryFile created = new MemoryFile(LinuxFile.inMemory(), link);
        try {
            Files.createSymbolicLink(link, created.target());
            return created;
        } catch (IOException e) {
            created.file.close();
            throw e;
        }
    }

    private Path target() {
        return Path.of("/proc/self/fd/" + file.number());
    }

    public long bytes() throws IOException {
        return Files.size(target());
    }

    /// Deletes the link, and frees the memory.
    @Override
    public void close() throws IOException {
        try (file) {
            Files.deleteIfExists(link);
        }
    }
}
