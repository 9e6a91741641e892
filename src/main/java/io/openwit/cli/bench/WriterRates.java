package io.openwit.cli.bench;

import static io.openwit.cli.bench.BenchTable.format;
import static io.openwit.cli.bench.WalNode.ONE_TENANT;

import io.openwit.base.model.Batch;
import io.openwit.base.process.CommandException;
import io.openwit.cli.bench.WalNode.Behind;
import io.openwit.cli.load.Latency;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// Measures the WAL writer with groups of 1 MiB, with recycled segments and without, beside the speed of the disk.
///
/// Design note: machines are noisy. So the three measurements take turns, and each turn gives its own ratio.
final class WriterRates extends Benchmark {
    private static final int ROUNDS = 3;
    private static final long GIB = 1L << 30;
    private static final long LOG_BYTES = 3 * GIB;

    /// Limits the backlog of one turn.
    private static final long BACKLOG_BYTES = 6 * GIB;

    /// Rows in a batch of 1 MiB, by the size of a sealed log record.
    private static final int ROWS = 6_500;

    /// Bytes of a group besides the rows of its one batch: the headers of the group, the frame and the batch.
    private static final int FRAMING_BYTES = 256;

    /// With two producers one batch is forced while the other waits, so each group has one batch.
    private static final int PRODUCERS = 2;

    WriterRates(Setup setup) {
        super(setup);
    }

    void run(BenchTable table) throws IOException, InterruptedException, CommandException {
        directory.require(LOG_BYTES + DiskLimit.FILE_BYTES + 4 * GIB);
        Batch large = BenchBatches.ofNoise(1, DiskLimit.MAX_BLOCK_BYTES - FRAMING_BYTES);
        Batch judged = BenchBatches.ofNoise(ROWS, DiskLimit.MAX_BLOCK_BYTES - FRAMING_BYTES);
        List<Double> limits = new ArrayList<>();
        List<Double> rates = new ArrayList<>();
        List<Double> ofLimit = new ArrayList<>();
        List<Double> judgedRates = new ArrayList<>();
        List<Double> backlogRates = new ArrayList<>();
        List<Double> ofNormal = new ArrayList<>();
        double groupBytes = 0;
        Latency small;
        double smallForces;
        Producers producers = new Producers(PRODUCERS, clocks);
        try (DiskLimit limit = new DiskLimit(directory.resolve("limit"), clocks);
                WalNode normal =
                        WalNode.open(directory.resolve("normal"), Behind.PASSING, LOG_BYTES, false, clocks);
                WalNode judging =
                        WalNode.open(directory.resolve("judging"), Behind.PASSING, LOG_BYTES, true, clocks)) {
            progress("warming up");
            limit.measure(DiskLimit.MAX_BLOCK_BYTES, time);
            producers.run(normal.node(), number -> large, time, Long.MAX_VALUE);
            judging.send(PRODUCERS, judged, ONE_TENANT, time, Long.MAX_VALUE);
            for (int round = 1; round <= ROUNDS; round++) {
                progress("groups of 1 MiB, round " + round + " of " + ROUNDS);
                double most = limit.measure(DiskLimit.MAX_BLOCK_BYTES, time).bytesPerSecond();
                long forces = normal.disk().appends.sum();
                Producers.Result result = producers.run(normal.node(), number -> large, time, Long.MAX_VALUE);
                WalBench.checkAnswered(result);
                groupBytes = result.bytes() / (double) (normal.disk().appends.sum() - forces);
                Producers.Result withVerdicts = judging.send(PRODUCERS, judged, ONE_TENANT, time, Long.MAX_VALUE);
                double backlog = backlog(producers, large);
                limits.add(most);
                rates.add(result.bytesPerSecond());
                ofLimit.add(result.bytesPerSecond() / most);
                judgedRates.add(withVerdicts.bytesPerSecond());
                backlogRates.add(backlog);
                ofNormal.add(backlog / result.bytesPerSecond());
            }
            progress("single forces");
            DiskLimit.Result single = limit.measure(DiskLimit.PAGE_BYTES, time);
            small = single.force();
            smallForces = single.forcesPerSecond();
        }
        table.add("the disk: 1 MiB blocks over a pre-written file, fdatasync after each", rate(limits));
        table.add(
                "the disk: the same with 4 KiB",
                format(
                        "%,.0f forces/s, p50 %.2f ms, p99 %.2f ms",
                        smallForces, small.p50Nanos() / 1e6, small.p99Nanos() / 1e6));
        table.add(
                "WAL writer, 1 MiB groups",
                rate(rates) + format(", %,.0f KiB per force", groupBytes / 1024));
        table.add("  against the disk", share(ofLimit), ">= 70 %", quantile(ofLimit, 0.5) >= 0.7);
        table.add(
                format("  with %,d rows per group checked for duplicates", ROWS),
                rate(judgedRates)
                        + format(
                                ", %,.1f M rows/s",
                                quantile(judgedRates, 0.5) / DiskLimit.MAX_BLOCK_BYTES * ROWS / 1e6));
        table.add("WAL writer with a backlog, nothing recycled", rate(backlogRates));
        table.add("  against its normal rate", share(ofNormal), ">= 60 %", quantile(ofNormal, 0.5) >= 0.6);
    }

    private double backlog(Producers producers, Batch large)
            throws IOException, InterruptedException, CommandException {
        Path path = directory.resolve("backlog");
        long bytes = Math.min(BACKLOG_BYTES, directory.room());
        Producers.Result result;
        try (WalNode node = WalNode.open(path, Behind.STANDING, bytes, false, clocks)) {
            long most = (bytes - 3 * WalNode.SEGMENT_BYTES) / DiskLimit.MAX_BLOCK_BYTES;
            result = producers.run(node.node(), number -> large, time, most);
        }
        WalBench.checkAnswered(result);
        return result.bytesPerSecond();
    }

    private static String rate(List<Double> values) {
        return format(
                "%,.0f MB/s (%,.0f to %,.0f)",
                quantile(values, 0.5) / 1e6, Collections.min(values) / 1e6, Collections.max(values) / 1e6);
    }

    private static String share(List<Double> values) {
        return format(
                "%.0f %% (%.0f to %.0f)",
                quantile(values, 0.5) * 100, Collections.min(values) * 100, Collections.max(values) * 100);
    }
}
