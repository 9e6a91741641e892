package io.openwit.storage.files;

import io.openwit.disk.BackupCollector;
import io.openwit.disk.Disk;
import io.openwit.disk.DiskFile;
import io.openwit.storage.parquet.ParquetFileChecksums;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Takes the files of storage: the staging files, then each partition as it is at one moment, then the rest.
///
/// The restored storage makes `expected/` again, and completes `known/`. Both describe the files of the original, which
/// goes on, so a whole copy of them would promise batches and files that the backup lacks.
public final class StorageBackup {
    private static final int CHUNK_BYTES = 256 << 10;

    private final Disk disk;
    private final BackupCollector collector;
    private final StorageLayout layout;
    private final ByteBuffer chunk = ByteBuffer.allocateDirect(CHUNK_BYTES);

    public StorageBackup(Disk disk, BackupCollector collector, Path directory) {
        this.disk = disk;
        this.collector = collector;
        layout = new StorageLayout(disk, directory);
    }

    public void take() throws IOException {
        Path root = layout.root();
        // Only these bits tell that storage has taken the batches that retention or an erasure has deleted. They are
        // taken first, so that the backup finds every other batch that has a bit.
        collector.takeTree(layout.known(), path -> !path.equals(ConvertedBatchBitmap.completeMark(layout)));
        takeStagingFiles();
        takePartitions(layout.parquet());
        takeMarksOfLost(layout.staging());
        takeMarksOfLost(layout.parquet());
        // A start would count the running conversion in `attempts` as the cause of a crash.
        Set<Path> notPlain = Set.of(layout.staging(), layout.parquet(), layout.known(), layout.temporary(),
                layout.expected().mirror(root).normalize(), root.resolve("lock"), root.resolve("attempts"));
        collector.takeTree(root, path -> !notPlain.contains(path));
        for (String name : collector.list(layout.quarantine())) {
            if (name.endsWith(MissingRowsTracker.SUFFIX)) {
                collector.damaged("storage lacks the rows that " + layout.quarantine().resolve(name) + " describes");
            }
        }
    }

    private void takeStagingFiles() throws IOException {
        for (String name : collector.list(layout.staging())) {
            if (StagingFileSnapshot.isFileName(name)) {
                collector.take(layout.staging().resolve(name),
                        (file, copy, _) -> StagingFileAppender.verify(disk, file, copy));
            }
        }
    }

    private void takePartitions(Path directory) throws IOException {
        if (StorageLayout.nameOf(directory).startsWith("day=")) {
            takePartition(directory);
            return;
        }
        for (String name : collector.list(directory)) {
            if (collector.isDirectory(directory.resolve(name))) {
                takePartitions(directory.resolve(name));
            }
        }
    }

    /// A merge creates its file before it deletes the sources, but a listing beside it can miss both. So the listing is
    /// repeated until it stays the same. A further round takes only the files that are new.
    private void takePartition(Path directory) throws IOException {
        Set<String> taken = new HashSet<>();
        List<String> names = collector.list(directory);
        for (int attempt = 0; attempt < BackupCollector.MAX_ATTEMPTS; attempt++) {
            for (String name : names) {
                if (name.endsWith(ParquetFileSummary.SUFFIX)
                        && collector.take(directory.resolve(name), this::verifyParquet)) {
                    taken.add(name);
                }
            }
            List<String> again = collector.list(directory);
            if (again.equals(names)) {
                names.forEach(taken::remove);
                for (String merged : taken) {
                    collector.forget(directory.resolve(merged));
                }
                return;
            }
            names = again;
        }
        throw BackupCollector.restless(directory);
    }

    private void verifyParquet(Path original, Path copy, long from) throws IOException {
        try (DiskFile in = disk.openForReading(copy)) {
            ParquetFileChecksums checksums = ParquetFileChecksums.read(in, original);
            if (checksums.areThere()) {
                checksums.verifyBody(in, chunk);
            }
        }
    }

    /// Finds files that have disappeared, even if storage has not noticed yet. Their marks tell the restored storage.
    private void takeMarksOfLost(Path directory) throws IOException {
        Path marks = layout.expected().mirror(directory);
        for (String name : collector.list(marks)) {
            Path file = directory.resolve(ExpectedFileMarkers.fileName(name));
            if (disk.isDirectory(marks.resolve(name))) {
                takeMarksOfLost(file);
            } else if (!collector.has(file) && !disk.exists(file) && collector.take(marks.resolve(name))) {
                // Storage removes a mark before it deletes the file.
                collector.damaged(file + " has disappeared");
            }
        }
    }
}
