package io.openwit.storage.publish.move;

import com.google.common.collect.Iterables;
import io.openwit.model.BatchId;
import io.openwit.objects.ObjectUrl;
import io.openwit.storage.files.BatchIdRanges;
import io.openwit.storage.files.DayPartition;
import io.openwit.storage.files.FileVisibilityTracker;
import io.openwit.storage.files.OneLineText;
import io.openwit.storage.files.ParquetFileSummary;
import io.openwit.storage.files.StorageOnDisk;
import io.openwit.storage.lake.Lake;
import io.openwit.storage.lake.LakeTable;
import io.openwit.storage.lake.LakeTableSchema;
import io.openwit.storage.lake.ledger.LakeFile;
import io.openwit.storage.lake.ledger.LakePartition;
import io.openwit.storage.parquet.LakeFileWriter;
import io.openwit.storage.publish.LakeUploader;
import io.openwit.storage.publish.StagedBatchPublisher;
import java.io.IOException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.random.RandomGenerator;

/// One publish of an import: it collects local files, copies their unclaimed batches, and publishes the copies.
/// Used once, on the housekeeper's thread, so that no file is merged, dropped or erased meanwhile.
///
/// The import recognises a batch only by its id. If two ingest nodes have sent the same rows to two storage nodes, the
/// lake gets both copies. A file of an earlier release stays behind if one column of a row group exceeds a sixth of the
/// heap; a higher `memory.max_memory_gb` lets the import copy it.
final class LakeImportRound {
    /// Names in one query of the ledger.
    private static final int NAMES_AT_ONCE = 20_000;
    /// A file of the lake takes no further local file at this number of row groups, whose metadata is in memory.
    private static final int MAX_GROUPS = 128;

    private final StorageOnDisk store;
    private final Lake lake;
    private final StagedBatchPublisher publisher;
    private final LakeImportRoundLimits limits;
    private final Map<Path, String> rejected;
    private final long beganWallNanos;
    private final Map<LakePartition, Deque<Source>> sources = new LinkedHashMap<>();
    private final Map<BatchId, LocalDate> claims = new HashMap<>();
    private final List<ParquetFileSummary> finished = new ArrayList<>();
    private int files;
    private long bytes;

    /// @param listed the names in the file's footer
    /// @param fresh those of them that this round claims
    private record Source(ParquetFileSummary file, BatchIdRanges listed, BatchIdRanges fresh) {
        boolean takes(BatchId batch) throws IOException {
            // Such rows would be in no publish, and the file would be deleted all the same.
            if (!listed.contains(batch)) {
                throw new IOException(file.path() + " has rows of " + batch + ", which its footer does not list");
            }
            return fresh.contains(batch);
        }
    }

    /// @param rejected the files to leave out, with the reasons; gets each further file that cannot be copied
    LakeImportRound(StorageOnDisk store, Lake lake, StagedBatchPublisher publisher, LakeImportRoundLimits limits,
            Map<Path, String> rejected) {
        this.store = store;
        this.lake = lake;
        this.publisher = publisher;
        this.limits = limits;
        this.rejected = rejected;
        beganWallNanos = store.clocks.wallNanos();
    }

    /// Takes the files of a partition, as far as there is room. Damaged ones become gaps.
    ///
    /// @return whether the round has all that can be imported of the partition
    boolean add(DayPartition partition) throws IOException {
        try (FileVisibilityTracker.View view = store.catalogue.view(partition::equals)) {
            for (ParquetFileSummary file : store.parquet.list(partition, view)) {
                if (!rejected.containsKey(file.path()) && (isFull() || !add(file))) {
                    return false;
                }
            }
        }
        return true;
    }

    private boolean isFull() {
        return files >= limits.files() || bytes >= limits.bytes() || claims.size() >= limits.names();
    }

    /// @return false if batches of the file are left for a later round
    private boolean add(ParquetFileSummary file) throws IOException {
        Optional<BatchIdRanges> listed = verifiedNames(file);
        if (listed.isEmpty()) {
            return true;
        }
        files++;
        bytes += file.bytes();
        BatchIdRanges fresh = new BatchIdRanges();
        int claimsBefore = claims.size();
        boolean isWhole = claimFresh(listed.get(), file.partition().day(), fresh);
        if (claims.size() > claimsBefore) {
            DayPartition local = file.partition();
            sources.computeIfAbsent(
                    new LakePartition(local.signal(), local.day(), LakeTableSchema.bucketOf(local.tenant())),
                    _ -> new ArrayDeque<>())
                    .add(new Source(file, listed.get(), fresh));
        }
        if (isWhole) {
            finished.add(file);
        }
        return isWhole;
    }

    /// The copy gets new checksums, which must not cover old damage.
    ///
    /// @return empty if the file has become a gap, or is rejected
    private Optional<BatchIdRanges> verifiedNames(ParquetFileSummary file) {
        try {
            return store.parquet.verifiedBatches(file);
        } catch (IOException e) {
            reject(file, e);
            return Optional.empty();
        }
    }

    private void reject(ParquetFileSummary file, IOException cause) {
        String reason = OneLineText.of(cause);
        rejected.put(file.path(), reason.contains(file.path().toString()) ? reason : file.path() + ": " + reason);
    }

    /// @param fresh gets the names that have no claim yet
    /// @return whether there was room for all of them
    private boolean claimFresh(BatchIdRanges listed, LocalDate day, BatchIdRanges fresh) throws IOException {
        for (List<BatchId> some : Iterables.partition(listed.ids(), NAMES_AT_ONCE)) {
            Set<BatchId> claimed = lake.ledger().claimed(some);
            for (BatchId name : some) {
                if (!claimed.contains(name) && !claims.containsKey(name)) {
                    if (claims.size() >= limits.names()) {
                        return false;
                    }
                    claims.put(name, day);
                    fresh.add(name);
                }
            }
        }
        return true;
    }

    /// The files whose rows are all in the lake after [#publish].
    List<ParquetFileSummary> finished() {
        return finished;
    }

    /// @return the number of published rows; empty if nothing is published, because a file was rejected or another
    ///     publish has claimed a batch
    OptionalLong publish(RandomGenerator random) throws IOException {
        if (files == 0) {
            return OptionalLong.of(0);
        }
        List<LakeFile> copies = new ArrayList<>();
        boolean isComplete = true;
        try (LakeUploader uploads = publisher.uploads()) {
            for (Map.Entry<LakePartition, Deque<Source>> each : sources.entrySet()) {
                while (isComplete && !each.getValue().isEmpty()) {
                    isComplete = copy(each.getKey(), each.getValue(), random, uploads, copies);
                }
            }
        }
        if (!isComplete) {
            publisher.discard(copies);
            return OptionalLong.empty();
        }
        // Even without claims, so that no file is deleted on the word of a ledger that was restored from an older copy.
        return publisher.publish(beganWallNanos, claims.keySet(), claims, copies)
                ? OptionalLong.of(copies.stream().mapToLong(LakeFile::rows).sum())
                : OptionalLong.empty();
    }

    /// Takes the first sources, and begins the upload of one file with their rows.
    ///
    /// @param copies gets that file, unless the sources have only origins to claim
    /// @return false if a source was rejected
    private boolean copy(
            LakePartition partition, Deque<Source> left, RandomGenerator random, LakeUploader uploads,
            List<LakeFile> copies)
            throws IOException {
        LakeTable table = lake.tables().recent(partition.signal());
        ObjectUrl url = table.newFile(partition, random);
        Path draft = store.layout.temporary().resolve(url.name());
        try (LakeFileWriter copy = new LakeFileWriter(
                store.layout.disk(), draft, table.columns(), partition.day(), limits.columnBytes(),
                store::checkGoingOn)) {
            BatchIdRanges names = new BatchIdRanges();
            for (int groups = 0; groups < MAX_GROUPS && !left.isEmpty();) {
                Source source = left.remove();
                try {
                    copy.add(source.file.path(), source::takes);
                } catch (LakeFileWriter.SourceException e) {
                    reject(source.file, e);
                    return false;
                }
                names.addAll(source.fresh);
                groups += source.file.groups();
            }
            if (copy.rows() == 0) {
                return true;
            }
            copies.add(
                    LakeFile.of(partition, url, copy.finish(ParquetFileSummary.metadata(partition.signal(), names))));
        }
        uploads.move(draft, url);
        return true;
    }
}
