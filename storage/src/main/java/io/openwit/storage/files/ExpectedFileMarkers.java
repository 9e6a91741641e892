package io.openwit.storage.files;

import io.openwit.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;
import java.util.logging.Level;
import java.util.logging.Logger;

/// An empty mark below `expected/` for each staging file, Parquet file and page of `known/`. A mark without its file
/// shows that the file has disappeared. Thread-safe.
///
/// A mark is made only when its file is on disk, and is off the disk before its file is deleted. So a crash can leave a
/// file without a mark, but never a mark without a file.
public record ExpectedFileMarkers(Disk disk, Path root) {
    private static final Logger LOG = Logger.getLogger(ExpectedFileMarkers.class.getName());
    private static final String SUFFIX = ".mark";

    /// The directory with the marks of a directory of storage.
    Path mirror(Path directory) {
        return root.resolve("expected").resolve(root.relativize(directory));
    }

    /// The name of the file that a mark stands for; any other name is returned as it is.
    static String fileName(String mark) {
        return mark.endsWith(SUFFIX) ? mark.substring(0, mark.length() - SUFFIX.length()) : mark;
    }

    public boolean has(Path file) {
        return disk.exists(mark(file));
    }

    /// Marks a file. The mark is on disk when this returns.
    public void add(Path file) throws IOException {
        disk.createDirectories(StorageLayout.directoryOf(mark(file)));
        disk.create(mark(file)).close();
        disk.syncDirectory(StorageLayout.directoryOf(mark(file)));
    }

    /// Marks a file without a force, and ignores a failure. [ParquetFileFinder#markAll] adds missing marks later.
    public void addLoosely(Path file) {
        try {
            if (!has(file)) {
                disk.createUnsyncedDirectories(StorageLayout.directoryOf(mark(file)));
                disk.create(mark(file)).close();
            }
        } catch (IOException e) {
            LOG.log(Level.FINE, "{0} cannot be marked: {1}", new Object[] {file, e.getMessage()});
        }
    }

    /// Removes the marks of files. They are off the disk when this returns.
    public void remove(Collection<Path> files) throws IOException {
        Set<Path> directories = new TreeSet<>();
        for (Path file : files) {
            disk.delete(mark(file));
            directories.add(StorageLayout.directoryOf(mark(file)));
        }
        for (Path directory : directories) {
            if (disk.exists(directory)) {
                disk.syncDirectory(directory);
            }
        }
    }

    private Path mark(Path file) {
        return mirror(StorageLayout.directoryOf(file)).resolve(StorageLayout.nameOf(file) + SUFFIX);
    }
}
