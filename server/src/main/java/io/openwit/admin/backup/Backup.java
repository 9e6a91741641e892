package io.openwit.admin.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.derive.DeriveService;
import io.openwit.disk.Disk;
import io.openwit.model.Clocks;
import io.openwit.process.DataDirectory;
import io.openwit.storage.files.StorageBackup;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongConsumer;

/// Copies a data directory. The node may be running: the backup only reads its files, and holds nothing up.
///
/// Rows move in one direction, and the node deletes them in one place only when the next place has them:
///
/// ```
/// rejected input ─► WAL ─► rejected batches ─► staging files ─► Parquet ─► merged Parquet
///                     └─► archive, outputs
/// ```
///
/// The backup visits the places in this order, so a row can move ahead of the backup but never behind it. A row that is
/// found twice counts once, as after a crash. The positions of the followers are read between the WAL and the places
/// behind it: they are past every segment that was recycled, and claim only what those places will show.
///
/// The embedded Postgres comes before the WAL, because it must not know more batches than the WAL has.
///
/// The backup omits locks, spare segments, unfinished files, `tmp/`, `postgres-binaries/` and the indexes that storage
/// rebuilds, and follows symbolic links. Missing files and wrong checksums in storage, the WAL or the archive fail a
/// run, because the previous backup may have the only good copy; a first backup only warns. Deduplication state, dead
/// letters, Postgres and Parquet files without checksums are copied unchecked. A run also fails if the node starts
/// meanwhile.
///
/// Design note: a hold in the node would let a slow backup fill the WAL. For hard links all writers would have to
/// pause, and a killed backup would keep erased rows.
///
/// Storage and the archive in a backup can have batches that its WAL lacks. Those batches do no harm, because a
/// restored node never uses their ids again.
///
/// @param acceptsDamage whether a complete backup is replaced although the node's files are damaged
/// @param maxOpenFiles how many files of the node may be pinned at once
/// @param progress receives the bytes copied so far
public record Backup(Disk disk, Clocks clocks, boolean acceptsDamage, int maxOpenFiles, LongConsumer progress) {
    /// Names at the top of a data directory that are not copied, or not as plain files. Derived series
    /// begin again after a restore, because older counts would make their counters fall.
    private static final Set<String> NOT_PLAIN = Set.of(
            DataDirectory.LOCK, DataDirectoryId.FILE, "tmp", "postgres-binaries", "postgres", "wal", "storage",
            "archive", DeriveService.NAME);

    /// A complete backup.
    ///
    /// @param bytesKept bytes that the earlier backup had, and that were not copied again
    /// @param damages what is damaged in the node's files, and so in the backup
    public record Summary(Instant began, int files, long bytesCopied, long bytesKept, List<String> damages) {}

    /// Makes the backup. After any failure, `directory` still has the backup that it had, or the new one.
    ///
    /// @throws BackupRefusedException one of the directories is the wrong one
    public Summary run(Path dataDirectory, Path directory) throws IOException {
        Path data = realPath(dataDirectory);
        BackupDirectory backup = new BackupDirectory(disk, realPath(directory));
        refuseWrongDirectories(data, backup.root());
        try (Closeable _ = backup.claim()) {
            DataDirectory.excludeOtherUsers(backup.root());
            BackupManifest present = backup.settle();
            Instant began = Instant.ofEpochSecond(clocks.wallNanos() / 1_000_000_000L);
            BackupManifest next =
                    new BackupManifest(DataDirectoryId.of(disk, data), began, new TreeMap<>(), new TreeMap<>());
            if (backup.isComplete() && !List.of(next.source(), data.toString()).contains(present.source())) {
                throw new BackupRefusedException(backup.root() + " has the backup of another data directory than "
                        + data + "; a node that was restored, or has lost its disk, needs a new backup directory");
            }
            try {
                return replace(data, backup, present, next);
            } catch (IOException e) {
                try {
                    backup.settle(); // gives the room back
                } catch (IOException second) {
                    e.addSuppressed(second);
                }
                throw e;
            }
        }
    }

    private Summary replace(Path data, BackupDirectory backup, BackupManifest present, BackupManifest next)
            throws IOException {
        backup.begin();
        try (BackupFileCopier bytes = new BackupFileCopier(disk, backup.root(), progress);
                BackupFileCollector collector =
                        new BackupFileCollector(disk, clocks, data, backup, present, next, bytes, maxOpenFiles)) {
            takeAll(data, collector);
            collector.finish();
            List<String> damages = collector.damages();
            if (!damages.isEmpty() && backup.isComplete() && !acceptsDamage) {
                throw new IOException("the node's files are damaged, and the earlier backup may have good copies: "
                        + damages.getFirst() + "; repair the node, give another directory, or add --accept-damage");
            }
            backup.commit(present, next);
            return new Summary(next.began(), next.files().size(), bytes.bytesWritten(), collector.bytesKept(), damages);
        }
    }

    private void takeAll(Path data, BackupFileCollector collector) throws IOException {
        Optional<String> start = lastStart(data);
        // A redrive moves dead letters of input to the WAL, and then marks them as done in place.
        collector.takeTree(data.resolve("deadletter"), file -> file.toString().endsWith(".jsonl"));
        collector.flush();
        WalBackup wal = new WalBackup(disk, collector, data.resolve("wal"));
        try (PostgresBackup postgres = PostgresBackup.begin(disk, clocks, collector, data.resolve("postgres"))) {
            wal.takeHeads();
            postgres.end();
        }
        wal.take();
        collector.takeTree(data, path -> isPlain(data.relativize(path).toString()));
        collector.write(data.resolve(RestoredBackupPreparer.ORIGINAL),
                staged -> disk.replace(staged, UTF_8.encode(data.toString())));
        new StorageBackup(disk, collector, data.resolve("storage")).take();
        new ArchiveBackup(disk, collector, data.resolve("archive")).take();
        if (!lastStart(data).equals(start)) {
            // A start repairs files and may rename followers, which the order above does not cover.
            throw new IOException("the node was started during the backup; run the backup again");
        }
    }

    private static boolean isPlain(String name) {
        return !NOT_PLAIN.contains(name) && !LastBackupTime.isFile(name);
    }

    /// Changes with each start of a node, which writes its process id to the lock file.
    private static Optional<String> lastStart(Path data) throws IOException {
        return BackupSourceFileStat.of(data.resolve(DataDirectory.LOCK)).map(BackupSourceFileStat::stamp);
    }

    private void refuseWrongDirectories(Path data, Path backup) throws IOException {
        BackupDirectory source = new BackupDirectory(disk, data);
        if (source.isComplete() || source.isUnsettled()) {
            throw new BackupRefusedException(data + " is a backup itself; copy it with cp -a");
        }
        if (!disk.exists(data.resolve(DataDirectory.LOCK))) {
            throw new BackupRefusedException(data + " is not the data directory of a node; give it with --data-dir,"
                    + " or the node's configuration with --config");
        }
        if (disk.exists(backup) && !disk.isDirectory(backup)) {
            throw new BackupRefusedException(backup + " is not a directory");
        }
        boolean overlaps = backup.startsWith(data) || data.startsWith(backup);
        for (String name : disk.list(data)) {
            overlaps |= backup.startsWith(realPath(data.resolve(name))); // a link may lead to another volume
        }
        if (overlaps) {
            throw new BackupRefusedException(backup + " and the data directory " + data + " overlap; give a directory"
                    + " outside it, best on another disk");
        }
    }

    /// The absolute path without links, also if its last parts do not exist.
    private static Path realPath(Path path) throws IOException {
        Path absolute = path.toAbsolutePath();
        Path parent = absolute.getParent();
        return parent == null || Files.exists(absolute)
                ? absolute.toRealPath()
                : realPath(parent).resolve(absolute.getFileName()).normalize();
    }
}
