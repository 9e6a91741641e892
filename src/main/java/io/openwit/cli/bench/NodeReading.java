package io.openwit.cli.bench;

import io.openwit.base.model.Signal;
import io.openwit.base.telemetry.JvmReadings;
import io.openwit.base.telemetry.Metrics;
import io.openwit.node.NodeRuntime;

/// What a node with storage has done since its start, up to one moment.
///
/// @param nanos the moment, by the monotonic clock
/// @param acknowledgedRows rows in the WAL, of one signal like all rows here
/// @param landedRows rows that storage has taken
/// @param parquetRows rows in Parquet files
/// @param landingBytes bytes of landing files
/// @param parquetBytes bytes of Parquet files made of landing files
/// @param mergedBytes bytes of Parquet files made of smaller ones
/// @param walBytes bytes of the short-term WAL, with its heads files
/// @param zeroBytes zeros that were written to prepare segments of the WAL
/// @param archiveBytes bytes of the archive, with those of merged files
/// @param writtenBytes bytes that this process wrote to disks as Linux counts them
/// @param cpuNanos CPU time of this process
/// @param walLagBytes bytes of the WAL that its slowest follower has not processed at this moment
/// @param residentBytes memory that this process occupies at this moment
/// @param openFiles files and sockets that this process has open at this moment
/// @param parquetFiles Parquet files at this moment
/// @param pendingMillis age of the oldest landing file at this moment
record NodeReading(
        long nanos,
        long acknowledgedRows,
        long landedRows,
        long parquetRows,
        long landingBytes,
        long parquetBytes,
        long mergedBytes,
        long walBytes,
        long zeroBytes,
        long archiveBytes,
        long writtenBytes,
        long cpuNanos,
        long walLagBytes,
        long residentBytes,
        long openFiles,
        long parquetFiles,
        long pendingMillis) {
    static NodeReading of(NodeRuntime node, Signal signal) {
        Metrics metrics = node.metrics();
        return new NodeReading(
                System.nanoTime(),
                node.acceptedRows(signal),
                node.storedRows(signal),
                parquetRows(node, signal),
                storageBytes(metrics, "landing"),
                storageBytes(metrics, "parquet"),
                storageBytes(metrics, "compacted"),
                (long) (metrics.walBytesWritten.get() + metrics.walHeadsBytesWritten.get()),
                (long) metrics.walBytesPrewritten.get(),
                (long) (metrics.archiveBytesWritten.get() + metrics.archiveBytesCompacted.get()),
                LinuxProcess.writtenBytes(),
                (long) JvmReadings.cpuNanos(),
                node.followerLagBytes(),
                (long) JvmReadings.residentBytes(),
                (long) JvmReadings.openFiles(),
                (long) metrics.storageParquetFiles.get(),
                (long) (metrics.storagePendingSeconds.get() * 1_000));
    }

    private static long storageBytes(Metrics metrics, String kind) {
        return (long) metrics.storageBytesWritten.labelValues(kind).get();
    }

    private static long parquetRows(NodeRuntime node, Signal signal) {
        return node.storedRows(signal) - (long) node.metrics().storagePendingRows.get();
    }

    /// [#backlogRows()] at this moment, without the other numbers.
    static long backlogRows(NodeRuntime node, Signal signal) {
        return node.acceptedRows(signal) - parquetRows(node, signal);
    }

    /// Rows that were acknowledged and are not in Parquet files yet.
    long backlogRows() {
        return acknowledgedRows - parquetRows;
    }

    /// Bytes that the metrics count as written to disks.
    long countedBytes() {
        return landingBytes + parquetBytes + mergedBytes + walBytes + zeroBytes + archiveBytes;
    }
}
