package io.openwit.storage.maintenance;

import io.openwit.disk.Disk;
import io.openwit.disk.DiskFile;
import io.openwit.model.Signal;
import io.openwit.parquet.ParquetFooter;
import io.openwit.parquet.ParquetMerge;
import io.openwit.parquet.ParquetSchema;
import io.openwit.storage.files.BatchRanges;
import io.openwit.storage.files.Catalogue;
import io.openwit.storage.files.DayPartition;
import io.openwit.storage.files.Drafts;
import io.openwit.storage.files.ParquetFile;
import io.openwit.storage.files.ParquetFiles;
import io.openwit.storage.files.Store;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Merges small Parquet files of the same tenant, signal and day. Owned by the thread `storage-keeper`.
///
/// Eight files of similar size are merged into one, so a row is rewritten only once each time its file grows eightfold.
/// When no file of a day has changed for a while, all small files of that day are merged. Files that the SQL engine
/// of the first release wrote stay as they are.
///
/// A crash at any point leaves each row stored once. The merged file is forced and renamed, queries switch to it, and
/// then [ParquetKeeper] deletes the sources. If a source is still there after the next start, [ParquetFiles] hides
/// it, because younger files contain all of its batches.
public final class Compaction {
    public static final int ENOUGH = 8;

    private static final Logger LOG = Logger.getLogger(Compaction.class.getName());

    /// Target size of a merged file. Files of at least half this size are not merged.
    private static final long FULL_BYTES = 128L << 20;

    /// Maximum number of files in one merge.
    private static final int MAX_SOURCES = 256;

    /// Each range of batch ids counts as this many bytes of file size. This limits the file's metadata, which is read
    /// into memory as a whole.
    private static final long RANGE_BYTES = 1 << 10;

    /// The same for each row group after the first. Files of repetitive rows are small, but have many row groups.
    private static final long GROUP_BYTES = 256 << 10;

    private final Store store;
    private final Disk disk;

    public Compaction(Store store) {
        this.store = store;
        disk = store.layout.disk();
    }

    /// Whether a partition with these files is worth a look at their metadata: a small file is not the youngest.
    boolean mayFindWork(List<Path> files) {
        for (Path file : files.subList(0, Math.max(0, files.size() - 1))) {
            try (DiskFile in = disk.openForReading(file)) {
                if (in.size() < FULL_BYTES / 2) {
                    return true;
                }
            } catch (IOException e) {
                // The look at the metadata reports the file.
                return true;
            }
        }
        return false;
    }

    /// Does one merge in the partition.
    ///
    /// @param isQuiet whether the partition has got no file for a while
    /// @return false if there was nothing to merge
    public boolean mergeSome(DayPartition partition, boolean isQuiet) throws IOException {
        try (Catalogue.View view = store.catalogue.view(partition::equals)) {
            List<ParquetFile> sources = choose(store.parquet.list(partition, view), isQuiet);
            BatchRanges batches = new BatchRanges();
            for (ParquetFile source : sources) {
                // Otherwise the new file would give damaged bytes a valid checksum.
                Optional<ParquetFiles.Described> described = store.parquet.verify(source, true)
                        ? store.parquet.describe(partition, source.path())
                        : Optional.empty();
                if (described.isEmpty()) {
                    return true;
                }
                batches.addAll(described.get().batches());
            }
            if (!sources.isEmpty()) {
                merge(partition, sources, batches);
            }
            return !sources.isEmpty();
        }
    }

    /// Chooses the files of one partition that are merged next, oldest first; none if no merge is due.
    static List<ParquetFile> choose(List<ParquetFile> files, boolean isQuiet) {
        List<ParquetFile> small = files.stream()
                .filter(file -> file.mergeable() && weight(file) < FULL_BYTES / 2)
                .toList();
        if (isQuiet) {
            return first(small, 2);
        }
        Map<Integer, List<ParquetFile>> bySize = new TreeMap<>();
        for (ParquetFile file : small) {
            int size = (Long.SIZE - Long.numberOfLeadingZeros(weight(file))) / 3;
            bySize.computeIfAbsent(size, absent -> new ArrayList<>()).add(file);
        }
        return bySize.values().stream()
                .map(alike -> first(alike, ENOUGH))
                .filter(chosen -> !chosen.isEmpty())
                .findFirst()
                .orElse(List.of());
    }

    /// The oldest files that together fit into one merged file; none if there are fewer than `enough`.
    private static List<ParquetFile> first(List<ParquetFile> files, int enough) {
        List<ParquetFile> chosen = new ArrayList<>();
        if (files.size() < enough) {
            return chosen;
        }
        long bytes = 0;
        for (ParquetFile file : files.stream().sorted(Comparator.comparing(ParquetFile::path)).toList()) {
            bytes += weight(file);
            if (chosen.size() == MAX_SOURCES || bytes > FULL_BYTES) {
                break;
            }
            chosen.add(file);
        }
        return chosen;
    }

    private static long weight(ParquetFile file) {
        return file.bytes() + file.ranges() * RANGE_BYTES + Math.max(0, file.groups() - 1) * GROUP_BYTES;
    }

    /// Writes the rows of all sources into a new file, forces it, and lets it replace them; see [ParquetMerge].
    private void merge(DayPartition partition, List<ParquetFile> replaced, BatchRanges batches) throws IOException {
        List<Path> sources = replaced.stream().map(ParquetFile::path).toList();
        Signal signal = partition.signal();
        Path file = store.parquet.reserve(partition);
        try (Drafts drafts = new Drafts(disk, store.layout.temporary(), 1)) {
            ParquetFooter footer = ParquetMerge.merge(
                    disk, drafts.of(file), ParquetSchema.of(signal), sources, ParquetFile.metadata(signal, batches),
                    store::isStopping);
            if (!sources.stream().allMatch(disk::exists)) {
                throw new IOException("a file has become a gap during the merge");
            }
            drafts.publish();
            ParquetFile merged = ParquetFile.of(file, partition, footer, batches);
            store.layout.expected().addLoosely(file);
            store.catalogue.merged(replaced, merged);
            store.parquet.remember(merged);
            store.telemetry.metrics().storageBytesWritten.labelValues("compacted").inc(merged.bytes());
            LOG.log(Level.FINE, "Parquet files merged: file={0} files={1} bytes={2}", new Object[] {
                file, sources.size(), merged.bytes()
            });
        } finally {
            store.catalogue.abandon(file);
        }
    }
}
