package io.openwit.cli.bench;

import static io.openwit.cli.bench.BenchTable.format;

import io.openwit.cli.load.LoadCounts;
import io.openwit.cli.load.LoadReport;
import java.util.List;
import java.util.function.ToLongFunction;

/// Makes the table of [PipelineBench#sustain].
///
/// @param load the load up to the last reading
/// @param hadRoom whether the volume had room for the whole measurement
record SustainedTable(SteadyLoad steady, Readings readings, LoadReport load, boolean hadRoom) {
    /// What a node on two cores should sustain.
    private static final double TARGET_ROWS_PER_SECOND = 200_000;

    private static final double TARGET_STORAGE_BYTES_PER_BYTE = 0.6;

    /// A rate that misses its target by no more than this share has reached it, because files are finished in steps.
    private static final double TOLERANCE = 0.02;

    BenchTable table() {
        BenchTable table = new BenchTable(format(
                "the same node with its storage over %.0f s; logs over OTLP/HTTP, %s",
                readings.seconds(), steady.words()));
        rates(table);
        refusals(table);
        if (!hadRoom) {
            table.add("ended early", "the volume is full: choose another one with --dir");
        }
        long rows = readings.growth(NodeReading::acknowledgedRows);
        table.add("CPU of node and load",
                rows == 0 ? "no rows" : format("%.2f µs per row", readings.growth(NodeReading::cpuNanos) / 1e3 / rows));
        bytes(table);
        bounds(table);
        return table;
    }

    private void rates(BenchTable table) {
        double acknowledged = readings.perSecond(NodeReading::acknowledgedRows);
        double stored = readings.perSecond(NodeReading::parquetRows);
        double growth = readings.perSecond(NodeReading::backlogRows);
        double target = steady.hasNoRate() ? TARGET_ROWS_PER_SECOND : steady.rowsPerSecond();
        NodeReading last = readings.last();
        table.add(
                "acknowledged",
                format("%,.0f rows/s", acknowledged),
                format("%,.0f rows/s", target),
                acknowledged >= target * (1 - TOLERANCE));
        table.add(
                "  p50, p99",
                format("%.1f ms, %.1f ms", load.latency().p50Nanos() / 1e6, load.latency().p99Nanos() / 1e6));
        table.add("written to Parquet files", format("%,.0f rows/s", stored));
        table.add(
                "backlog: acknowledged, but not in Parquet files",
                format("%+,.0f rows/s", growth),
                "flat",
                growth <= acknowledged * TOLERANCE);
        table.add(
                "  at the end",
                format("%,d rows", last.backlogRows())
                        + (stored > 0 ? format(", %.1f s of work for storage", last.backlogRows() / stored) : ""));
        table.add(
                "  of these only in the WAL",
                format("%,d rows", Math.max(0, last.acknowledgedRows() - last.landedRows())));
        table.add("  bytes of the WAL that a follower still needs", format("%,.0f MB", last.walLagBytes() / 1e6));
    }

    private void refusals(BenchTable table) {
        LoadCounts counts = load.total();
        long refused = counts.requestsRefused() + counts.requestsThrottled();
        if (refused > 0) {
            table.add("requests that the node refused", format("%,d", refused));
        }
        for (String why : List.of(load.firstRefusal(), load.lastTrouble())) {
            if (!why.isEmpty()) {
                table.add("  the reason", why);
            }
        }
    }

    private void bytes(BenchTable table) {
        double landing = perByte(NodeReading::landingBytes, NodeReading::landedRows);
        double parquet = perByte(NodeReading::parquetBytes, NodeReading::parquetRows);
        double merged = perByte(NodeReading::mergedBytes, NodeReading::parquetRows);
        double storage = landing + parquet + merged;
        if (Double.isFinite(storage)) {
            table.add(
                    "storage writes per byte of OTLP",
                    format("%.2f bytes", storage),
                    format("%.1f", TARGET_STORAGE_BYTES_PER_BYTE),
                    storage <= TARGET_STORAGE_BYTES_PER_BYTE);
            table.add(
                    "  landing files, Parquet files, merged files",
                    format("%.2f, %.2f, %.2f", landing, parquet, merged));
        } else {
            table.add("storage writes per byte of OTLP", "no Parquet file was finished: measure for longer");
        }
        table.add(
                "WAL, its preparation, and archive per byte of OTLP",
                readings.growth(NodeReading::acknowledgedRows) == 0
                        ? "no rows"
                        : format(
                                "%.2f, %.2f, %.2f",
                                perByte(NodeReading::walBytes, NodeReading::acknowledgedRows),
                                perByte(NodeReading::zeroBytes, NodeReading::acknowledgedRows),
                                perByte(NodeReading::archiveBytes, NodeReading::acknowledgedRows)));
        table.add(
                "written to disks, as Linux and as the metrics count",
                format(
                        "%,.0f MB, %,.0f MB",
                        readings.growth(NodeReading::writtenBytes) / 1e6,
                        readings.growth(NodeReading::countedBytes) / 1e6));
    }

    private void bounds(BenchTable table) {
        table.add("memory of the process, at most", format("%,d MiB", readings.most(NodeReading::residentBytes) >> 20));
        table.add("open files and sockets, at most", format("%,d", readings.most(NodeReading::openFiles)));
        table.add("Parquet files, at most", format("%,d", readings.most(NodeReading::parquetFiles)));
        table.add(
                "time from a landing file to Parquet, at most",
                format("%.1f s", readings.most(NodeReading::pendingMillis) / 1e3));
    }

    /// Bytes that were written for each byte of OTLP, of the rows that came as far as the bytes.
    private double perByte(ToLongFunction<NodeReading> written, ToLongFunction<NodeReading> rows) {
        double bytesPerRow = load.total().bytesAcknowledged() / (double) load.total().rowsAcknowledged();
        return readings.growth(written) / (bytesPerRow * readings.growth(rows));
    }
}
