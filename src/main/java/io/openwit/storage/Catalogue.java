package io.openwit.storage;

import io.openwit.model.Bell;
import io.openwit.model.Clocks;
import io.openwit.model.FairShares;
import io.openwit.model.TenantId;
import io.openwit.telemetry.Metrics;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// The landing files that are not yet converted, and the Parquet files. At any moment each stored row is in exactly one
/// of the two. Thread-safe.
final class Catalogue {
    private final TreeMap<Long, LandedFile> pending = new TreeMap<>();
    private final Map<Path, ParquetFile> files = new LinkedHashMap<>();
    private final Metrics metrics;
    private final Clocks clocks;
    private final Bell closedBell = new Bell();
    private final FairShares pendingOfTenants;
    private long pendingRows;
    private long pendingBatches;

    /// The sum of [LandedBatch#countedRows] of all landed batches.
    private long countedRows;

    /// The batches of the open landing file. Its entry in [#pending] gets them when it is closed.
    private final List<LandedBatch> openBatches = new ArrayList<>();

    /// A consistent snapshot of everything that is stored.
    record View(List<LandedFile> pending, List<ParquetFile> files) {}

    Catalogue(Metrics metrics, Clocks clocks) {
        this.metrics = metrics;
        this.clocks = clocks;
        pendingOfTenants = new FairShares(clocks);
    }

    /// Adds a landing file, either a new one without batches, or a closed one left by an earlier run.
    synchronized void add(LandedFile segment) {
        pending.put(segment.number(), segment);
        countPending(segment.batches());
    }

    synchronized void add(ParquetFile file) {
        addFiles(List.of(file));
    }

    /// Adds batches to the open landing file. The batches must already be forced to disk.
    synchronized void landed(long number, List<LandedBatch> batches) {
        LandedFile segment = pending.get(number);
        if (segment == null || segment.closed()) {
            throw new IllegalStateException("batches landed in a closed file: " + number);
        }
        openBatches.addAll(batches);
        countPending(batches);
    }

    synchronized void close(long number) {
        pending.computeIfPresent(number, (key, open) -> withOpenBatches(open, true));
        openBatches.clear();
        closedBell.ring();
    }

    private LandedFile withOpenBatches(LandedFile open, boolean closed) {
        return new LandedFile(open.number(), open.file(), List.copyOf(openBatches), open.openedNanos(), closed);
    }

    /// Waits until a landing file is closed, for at most `maxNanos`. Called only by the converter's thread.
    void awaitClosed(long maxNanos) {
        closedBell.await(maxNanos);
    }

    /// The oldest closed landing file. Files are converted in this order because a batch can be in two of them after a
    /// crash. The copy in the older file counts, and it must be in Parquet before the younger file is deleted.
    synchronized Optional<LandedFile> oldestClosed() {
        return pending.values().stream().findFirst().filter(LandedFile::closed);
    }

    /// Replaces a landing file by its Parquet files in one atomic step.
    synchronized void converted(long number, List<ParquetFile> parquet) {
        LandedFile segment = pending.remove(number);
        if (segment == null) {
            throw new IllegalStateException("converted twice: " + number);
        }
        addFiles(parquet);
        for (LandedBatch batch : segment.batches()) {
            pendingOfTenants.give(batch.tenant(), batch.countedRows());
            countedRows -= batch.countedRows();
        }
        setPending(pendingRows - segment.rows(), pendingBatches - segment.batches().size());
    }

    /// Replaces Parquet files by their successors in one atomic step.
    synchronized void replace(Collection<ParquetFile> old, Collection<ParquetFile> successors) {
        old.forEach(file -> files.remove(file.path()));
        addFiles(successors);
    }

    private void addFiles(Collection<ParquetFile> added) {
        added.forEach(file -> files.put(file.path(), file));
        metrics.storageParquetFiles.set((double) files.size());
    }

    synchronized View view() {
        List<LandedFile> landed = pending.values().stream()
                .map(segment -> segment.closed() ? segment : withOpenBatches(segment, false))
                .toList();
        return new View(landed, List.copyOf(files.values()));
    }

    /// Rows that are on disk but not yet in Parquet.
    synchronized long pendingRows() {
        return pendingRows;
    }

    /// Whether more rows of the tenant may land. Tenants share the limit, so that the flood of one does not make the
    /// others wait until it is in Parquet.
    ///
    /// @param maxRows that may wait for conversion to Parquet, counted as in [LandedBatch#countedRows]
    synchronized boolean admits(TenantId tenant, long maxRows) {
        long free = maxRows - countedRows;
        return free >= 0 && pendingOfTenants.admits(tenant, 0, free);
    }

    /// Updates the metric for the age of the oldest landing file. The caller repeats this, because the age grows most
    /// while nothing else happens.
    synchronized void publishAge() {
        long nanos = pending.isEmpty() ? 0 : clocks.monotonicNanos() - pending.firstEntry().getValue().openedNanos();
        metrics.storagePendingSeconds.set(nanos / 1e9);
    }

    private void countPending(List<LandedBatch> batches) {
        for (LandedBatch batch : batches) {
            pendingOfTenants.take(batch.tenant(), batch.countedRows());
            countedRows += batch.countedRows();
        }
        setPending(
                pendingRows + batches.stream().mapToLong(LandedBatch::rows).sum(), pendingBatches + batches.size());
    }

    private void setPending(long rows, long batches) {
        pendingRows = rows;
        pendingBatches = batches;
        metrics.storagePendingRows.set((double) rows);
        metrics.storagePendingBatches.set((double) batches);
    }
}
