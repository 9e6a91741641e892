package io.openwit.storage.lake.erase;

import io.openwit.disk.DamagedFileException;
import io.openwit.disk.Disk;
import io.openwit.disk.DiskFile;
import io.openwit.model.Clocks;
import io.openwit.model.Signal;
import io.openwit.objects.ObjectUploadBody;
import io.openwit.objects.ObjectUrl;
import io.openwit.storage.files.ParquetFileSummary;
import io.openwit.storage.files.StorageOnDisk;
import io.openwit.storage.lake.Lake;
import io.openwit.storage.lake.LakeCommitMarker;
import io.openwit.storage.lake.LakeCommitter;
import io.openwit.storage.lake.LakeTable;
import io.openwit.storage.lake.LakeTables;
import io.openwit.storage.lake.ledger.LakeFile;
import io.openwit.storage.lake.ledger.LakePartition;
import io.openwit.storage.lake.maintenance.LakeMetadataCheck;
import io.openwit.storage.lake.scan.LakeFileDownload;
import io.openwit.storage.parquet.LakeFileRowRemover;
import io.openwit.storage.parquet.LakeFileRowRemover.Choice;
import io.openwit.storage.parquet.ParquetFooter;
import io.openwit.storage.parquet.ParquetRowRemover;
import io.openwit.storage.sql.ForeignFileRowRemover;
import io.openwit.telemetry.Alarms;
import io.openwit.telemetry.LakeMetrics;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.FileFormat;
import org.apache.iceberg.FileScanTask;
import org.apache.iceberg.RewriteFiles;
import org.apache.iceberg.SnapshotUpdate;

/// Reads the data files of the tables, and replaces them by files without some rows. It needs no lease: of two commits
/// that replace the same file, one fails.
///
/// Thread-safe. It works on one file at a time, so the local disk needs room for that file and its replacement.
public final class LakeDataFileRewriter {
    /// A commit replaces this many files at most, or the first ones that reach [#MAX_COMMIT_BYTES].
    static final int MAX_COMMIT_FILES = 32;

    private static final long MAX_COMMIT_BYTES = 256L << 20;

    final Lake lake;
    final Clocks clocks;
    final Alarms alarms;
    private final StorageOnDisk store;

    private final LakeCommitter committer;
    private final RandomGenerator random;
    private final LakeMetrics metrics;

    /// A data file of a snapshot.
    ///
    /// @param file without its statistics
    /// @param hasDeletes whether a delete file of another engine applies to it
    /// @param choice makes the choice of its rows that go
    record Live(DataFile file, boolean hasDeletes, Supplier<Choice> choice) {
        static Live of(FileScanTask task, Supplier<Choice> choice) {
            return new Live(task.file().copyWithoutStats(), !task.deletes().isEmpty(), choice);
        }

        ObjectUrl url() {
            return ObjectUrl.parse(file.location());
        }
    }

    /// What has become of a data file.
    sealed interface Result {
        record Unaffected() implements Result {}

        /// @param by empty if no row is left
        record Replaced(Optional<DataFile> by) implements Result {}

        /// @param advice what the operator must do
        record Blocked(String advice) implements Result {}
    }

    public LakeDataFileRewriter(Lake lake, LakeCommitter committer, StorageOnDisk store, RandomGenerator random) {
        this.lake = lake;
        this.committer = committer;
        this.store = store;
        this.random = random;
        clocks = store.clocks;
        alarms = store.telemetry.alarms();
        metrics = store.telemetry.metrics().lake;
    }

    /// The table with all that was published before this call. The hint of the table is then up to date too.
    ///
    /// @throws OutdatedLedgerException nothing may be changed or deleted
    LakeTable current(Signal signal) throws IOException {
        boolean isBehind = true;
        while (isBehind) {
            isBehind = committer.commit(signal);
        }
        return lake.tables().load(signal);
    }

    /// See [LakeMetadataCheck#run].
    void checkMetadata(LakeTable table) throws IOException {
        LakeMetadataCheck.run(lake, store, random, table);
    }

    /// Takes files from the head of a queue, and replaces those that have chosen rows in one commit.
    ///
    /// @param table as it was when the queue was planned; a commit brings it up to date
    /// @param deletion a condition in SQL for the same rows, for the operator
    /// @throws IOException also if another commit has removed one of the files; the caller then plans again
    Map<Live, Result> replaceSome(LakeTable table, long plannedSnapshot, Queue<Live> queue, String deletion)
            throws IOException {
        Map<Live, Result> results = new LinkedHashMap<>();
        for (long bytes = 0; !queue.isEmpty() && results.size() < MAX_COMMIT_FILES && bytes < MAX_COMMIT_BYTES;) {
            Live live = queue.remove();
            results.put(live, rewrite(table, live, live.choice.get(), deletion));
            bytes += live.file.fileSizeInBytes();
        }
        long replaced = results.values().stream().filter(Result.Replaced.class::isInstance).count();
        if (replaced > 0) {
            commit(table, plannedSnapshot, results);
            metrics.filesRewritten.inc(replaced);
        }
        return results;
    }

    /// After a failure the new files stay as orphans, because the commit may have succeeded all the same.
    private void commit(LakeTable table, long plannedSnapshot, Map<Live, Result> results) throws IOException {
        var _ = LakeTables.checked(() -> {
            RewriteFiles rewrite = table.iceberg().newRewrite().validateFromSnapshot(plannedSnapshot);
            results.forEach((live, result) -> {
                if (result instanceof Result.Replaced(Optional<DataFile> by)) {
                    rewrite.deleteFile(live.file);
                    by.ifPresent(rewrite::addFile);
                }
            });
            commit(rewrite);
            return true;
        });
    }

    /// Commits under a name, so that a retry after a lost answer cannot undo later commits.
    void commit(SnapshotUpdate<?> update) {
        LakeCommitMarker.draw(random).commit(update, () -> true);
    }

    private synchronized Result rewrite(LakeTable table, Live live, Choice choice, String deletion) throws IOException {
        String name = nameOf(table);
        String delete = "; run `DELETE FROM " + name + " WHERE " + deletion + "` in the engine that has added it,"
                + " with copy-on-write";
        if (live.file.format() != FileFormat.PARQUET) {
            return new Result.Blocked(live.url() + " is no Parquet file" + delete);
        }
        try (Scratch source = new Scratch(); Scratch target = new Scratch()) {
            LakeFileRowRemover removal = download(table, live.url(), source.path);
            if (removal.find(source.path, choice).isEmpty()) {
                return new Result.Unaffected();
            }
            if (!table.directory().contains(live.url())) {
                return new Result.Blocked(live.url() + " is outside of the directory of its table" + delete
                        + ", and delete the file");
            }
            if (live.hasDeletes) {
                return new Result.Blocked(live.url() + " has delete files; apply them with `CALL"
                        + " system.rewrite_data_files(table => '" + name + "', options => map('delete-file-threshold',"
                        + " '1'))` in Spark, or `ALTER TABLE " + name + " EXECUTE optimize` in Trino");
            }
            ParquetFooter footer = removal.rewrite(source.path, target.path, choice);
            return new Result.Replaced(
                    footer.rows() == 0 ? Optional.empty() : Optional.of(upload(table, live, target.path, footer)));
        }
    }

    /// An empty set. It replaces the file of an abandoned set with this name.
    DiskUrlSet newSet(String name) {
        // In a directory, because an erasure waits for the files that lie directly in the temporary one.
        return new DiskUrlSet(store.layout.disk(), store.layout.temporary().resolve("lake-erase").resolve(name));
    }

    String nameOf(LakeTable table) {
        return lake.config().namespace() + "." + table.signal().label();
    }

    /// The new file stands beside the old one, and in its partition, which another engine may have chosen.
    private DataFile upload(LakeTable table, Live old, Path file, ParquetFooter footer) throws IOException {
        String key = old.url().key();
        ObjectUrl url = new ObjectUrl(
                old.url().bucket(), key.substring(0, key.lastIndexOf('/') + 1) + newName() + ParquetFileSummary.SUFFIX);
        lake.objects().put(url, ObjectUploadBody.of(store.layout.disk(), file));
        LakePartition any = new LakePartition(table.signal(), LocalDate.EPOCH, 0);
        return table.entryOf(LakeFile.of(any, url, footer), old.file.specId(), old.file.partition());
    }

    /// The batch of a chosen row in any object.
    ///
    /// @throws NoSuchFileException there is no such object
    /// @throws DamagedFileException it is no complete Parquet file
    synchronized Optional<String> find(LakeTable table, ObjectUrl url, Choice choice) throws IOException {
        try (Scratch copy = new Scratch()) {
            return download(table, url, copy.path).find(copy.path, choice);
        }
    }

    /// @return what can read the file
    private LakeFileRowRemover download(LakeTable table, ObjectUrl url, Path to) throws IOException {
        Disk disk = store.layout.disk();
        try (InputStream in = lake.objects().read(url, 0); DiskFile out = disk.create(to)) {
            LakeFileDownload.copy(in, out, Long.MAX_VALUE, () -> {});
        }
        metrics.filesSearched.inc();
        try {
            return ParquetFooter.read(disk, to).isMergeable(table.columns())
                    ? new ParquetRowRemover(disk, table.columns(), store::isStopping)
                    : new ForeignFileRowRemover(disk, store.layout.temporary());
        } catch (DamagedFileException e) {
            throw new DamagedFileException(url + " cannot be read: " + e.getMessage(), e);
        }
    }

    private String newName() {
        return new UUID(random.nextLong(), random.nextLong()).toString();
    }

    /// A local file that is deleted after its use, or by the next start.
    private final class Scratch implements Closeable {
        final Path path = store.layout.temporary().resolve("rewrite-" + newName() + ParquetFileSummary.SUFFIX);

        @Override
        public void close() throws IOException {
            store.layout.disk().delete(path);
        }
    }
}
