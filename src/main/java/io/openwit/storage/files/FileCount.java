package io.openwit.storage.files;

import io.openwit.telemetry.Metrics;
import java.util.HashMap;
import java.util.Map;

/// The number of Parquet files, for its metric. The files of earlier runs are counted after the start, partition by
/// partition, while others come and go. Thread-safe.
public final class FileCount {
    private final Metrics metrics;

    /// By how many files each partition has changed the total. Empty once all partitions have been counted.
    private final Map<DayPartition, Integer> changes = new HashMap<>();

    private boolean isCounting = true;
    private long total;

    FileCount(Metrics metrics) {
        this.metrics = metrics;
    }

    /// @param files negative for files that have gone
    synchronized void add(DayPartition partition, int files) {
        if (isCounting) {
            changes.merge(partition, files, Integer::sum);
        }
        found(files);
    }

    /// Takes back the changes of a partition whose files are counted at this moment.
    synchronized void reset(DayPartition partition) {
        found(-changes.getOrDefault(partition, 0));
        changes.remove(partition);
    }

    public synchronized void found(int files) {
        total += files;
        metrics.storageParquetFiles.set((double) Math.max(0, total));
    }

    public synchronized void allCounted() {
        isCounting = false;
        changes.clear();
    }
}
