package io.openwit.cli.bench;

import static io.openwit.cli.bench.BenchTable.format;

import io.openwit.base.process.CommandException;
import io.openwit.cli.bench.BenchedProcess.CpuTime;
import io.openwit.cli.bench.BenchedProgram.RowCounter;
import io.openwit.cli.bench.ComparisonBenchResults.Sample;
import io.openwit.cli.bench.OtlpSinkResponder.Mode;
import io.openwit.cli.demo.DemoLoadStarter;
import io.openwit.cli.load.LoadCounts;
import io.openwit.cli.load.LoadGeneratorReport;
import io.openwit.cli.load.LoadRun;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/// Sends loads to one process, and measures what each costs. Not thread-safe.
///
/// A measurement ends when every acknowledged row has reached the sink or storage, and the process has come to rest. So
/// the CPU time includes the work that a program puts off.
final class LoadCostMeter {
    /// The process is at rest while it uses less than this share of a core.
    private static final double RESTING_CORES = 0.1;

    private static final Duration REST_LOOK = Duration.ofMillis(500);
    private static final int CALM_LOOKS = 1;

    /// Storage starts its merges by timers, so it has to be calm for longer.
    private static final int CALM_LOOKS_OF_STORAGE = 8;

    private static final Duration REST_LIMIT = Duration.ofMinutes(5);
    private static final Duration LOOK = Duration.ofMillis(50);
    private static final Duration THREAD_LOOK = Duration.ofMillis(250);

    private final BenchedProcess process;
    private final ComparisonBenchPlan plan;
    private final LongSupplier sinkRows;
    private final Duration stallLimit;

    /// The rows that must have arrived when all acknowledged ones have.
    private long rowsDue;

    private interface RowCount {
        long read() throws CommandException, IOException, InterruptedException;
    }

    /// @param process has not got any rows yet
    /// @param stallLimit rows count as lost if none arrives for this long
    LoadCostMeter(BenchedProcess process, ComparisonBenchPlan plan, LongSupplier sinkRows, Duration stallLimit) {
        this.process = process;
        this.plan = plan;
        this.stallLimit = stallLimit;
        long earlier = sinkRows.getAsLong();
        this.sinkRows = () -> sinkRows.getAsLong() - earlier;
    }

    /// @throws CommandException the process has ended, has not acknowledged a request, or has lost rows
    Sample measure(BenchClientKind shape, Duration time) throws CommandException, IOException, InterruptedException {
        try (ThreadCpuSampler threads = new ThreadCpuSampler(process::threads, THREAD_LOOK)) {
            CpuTime before = process.cpuTime();
            LoadGeneratorReport report = send(shape, time);
            Duration untilArrival = report.elapsed().plus(awaitArrival(shape, report.total().rowsAcknowledged()));
            return sample(report, untilArrival, before, awaitRest(), threads);
        }
    }

    /// Sends rows for this time while the sink refuses them, and measures how the node's output catches up. Only the
    /// latencies are those of the load. The node counts the rows, because the sink would need much of a core for that.
    Sample measureBacklog(OtlpSinkResponder sink, Duration time)
            throws CommandException, IOException, InterruptedException {
        long sentEarlier = read(process.outputRows());
        sink.enter(Mode.REFUSE);
        LoadGeneratorReport report = send(BenchClientKind.BACKLOG, time);
        long rows = report.total().rowsAcknowledged();
        CpuTime before = awaitRest();
        try (ThreadCpuSampler threads = new ThreadCpuSampler(process::threads, THREAD_LOOK)) {
            sink.enter(Mode.DISCARD);
            awaitCount(BenchClientKind.BACKLOG, rows, sentEarlier + rows, () -> {
                // The page of metrics costs the node CPU time, so it is not read during the drain.
                awaitRest();
                return read(process.outputRows());
            });
            return sample(report, sink.busyTime(), before, process.cpuTime(), threads);
        } finally {
            sink.enter(Mode.COUNT);
        }
    }

    private Sample sample(LoadGeneratorReport report, Duration untilArrival, CpuTime before, CpuTime after,
            ThreadCpuSampler threads) {
        long rows = report.total().rowsAcknowledged();
        return new Sample(
                (after.nanos() - before.nanos()) / 1e3 / rows,
                (after.postgresNanos() - before.postgresNanos()) / 1e3 / rows,
                rows * 1e9 / untilArrival.toNanos(),
                report.latency().p50Millis(),
                report.latency().p99Millis(),
                process.peakResidentBytes() / (double) (1 << 20),
                threads.microsPerRow(rows));
    }

    private LoadGeneratorReport send(BenchClientKind shape, Duration time)
            throws CommandException, IOException, InterruptedException {
        try (LoadRun load = DemoLoadStarter.start(
                shape.applyTo(process.loadOver(plan.protocolOf(shape))).signals(plan.signal()).duration(time))) {
            while (!load.await(LOOK)) {
                process.requireAlive();
            }
            LoadGeneratorReport report = load.report();
            LoadCounts counts = report.total();
            if (counts.rowsAcknowledged() == 0 || counts.rowsAcknowledged() < counts.rowsSent()) {
                throw process.failure(format("acknowledged only %,d of %,d rows of the shape %s: %s",
                        counts.rowsAcknowledged(), counts.rowsSent(), shape.label(),
                        report.firstRefusal().isEmpty() ? report.lastTrouble() : report.firstRefusal()));
            }
            return report;
        }
    }

    /// Waits until these further rows have arrived, and returns how long that took.
    Duration awaitArrival(BenchClientKind shape, long rows) throws CommandException, IOException, InterruptedException {
        long began = System.nanoTime();
        // Rows that arrived twice must not make up for lost rows of the next load.
        rowsDue = awaitCount(shape, rows, rowsDue + rows, this::arrivedRows);
        return Duration.ofNanos(System.nanoTime() - began);
    }

    /// Returns the count when it is `due` or more.
    private long awaitCount(BenchClientKind shape, long rows, long due, RowCount count)
            throws CommandException, IOException, InterruptedException {
        long arrived = count.read();
        long lastProgress = System.nanoTime();
        while (arrived < due) {
            process.requireAlive();
            if (System.nanoTime() - lastProgress > stallLimit.toNanos()) {
                throw process.failure(format("acknowledged %,d rows of the shape %s, but %,d of them did not reach %s",
                        rows, shape.label(), due - arrived, plan.stores() ? "its storage" : "the sink"));
            }
            Thread.sleep(LOOK);
            long before = arrived;
            arrived = count.read();
            if (arrived > before) {
                lastProgress = System.nanoTime();
            }
        }
        return arrived;
    }

    private long arrivedRows() throws IOException {
        Optional<RowCounter> counter = process.storedRows();
        return counter.isPresent() ? read(counter.get()) : sinkRows.getAsLong();
    }

    /// The sum over all labels.
    private long read(RowCounter counter) throws IOException {
        URLConnection page =
                URI.create("http://127.0.0.1:" + counter.port() + "/metrics").toURL().openConnection(Proxy.NO_PROXY);
        page.setReadTimeout((int) stallLimit.toMillis());
        try (InputStream in = page.getInputStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> line.startsWith(counter.metric() + "{"))
                    .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                    .sum();
        }
    }

    /// Returns the CPU time of the process when it has come to rest.
    CpuTime awaitRest() throws CommandException, IOException, InterruptedException {
        long began = System.nanoTime();
        CpuTime used = process.cpuTime();
        int calmLooks = 0;
        while (calmLooks < (plan.stores() ? CALM_LOOKS_OF_STORAGE : CALM_LOOKS)) {
            if (System.nanoTime() - began > REST_LIMIT.toNanos()) {
                throw process.failure("did not come to rest within " + REST_LIMIT.toSeconds() + " s");
            }
            Thread.sleep(REST_LOOK);
            long before = used.nanos();
            used = process.cpuTime();
            process.requireAlive();
            calmLooks = used.nanos() - before < RESTING_CORES * REST_LOOK.toNanos() ? calmLooks + 1 : 0;
        }
        return used;
    }
}
