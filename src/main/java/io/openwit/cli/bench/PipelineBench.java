package io.openwit.cli.bench;

import static io.openwit.cli.bench.BenchTable.format;

import io.openwit.base.keys.ConfigException;
import io.openwit.base.model.Signal;
import io.openwit.base.process.CommandException;
import io.openwit.cli.load.LoadOptions;
import io.openwit.cli.load.LoadOptions.Protocol;
import io.openwit.cli.load.LoadReport;
import io.openwit.cli.load.LoadRun;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/// The benchmark of `bench pipeline`: a whole node, first with as much load as it takes, and then with a load that it
/// should sustain.
public final class PipelineBench implements AutoCloseable {
    private static final int ROWS_PER_REQUEST = 1_000;
    private static final int CONNECTIONS = 8;

    /// It reads the rows of all tenants.
    private static final String QUERY = "select service_name, count(*) from logs where severity >= 17 group by 1";

    private final BenchDirectory directory;
    private final WholeNode node;
    private final Duration time;
    private final Consumer<String> progress;

    /// @param settings of the node, as `KEY=VALUE`
    public PipelineBench(
            BenchDirectory directory, List<String> settings, Duration time, Consumer<String> progress)
            throws ConfigException {
        this.directory = directory;
        this.time = time;
        this.progress = progress;
        node = new WholeNode(directory.resolve("node"), settings);
    }

    public BenchTable run() throws CommandException, IOException, InterruptedException {
        BenchTable table = new BenchTable(format(
                "a whole node and its load in one process; logs, %,d per request, %d connections", ROWS_PER_REQUEST,
                CONNECTIONS));
        progress.accept("starting a node");
        node.start();
        for (Protocol protocol : List.of(Protocol.HTTP, Protocol.GRPC)) {
            String door = protocol.label();
            progress.accept("warming up, " + door);
            load(protocol);
            node.awaitFollowers();
            progress.accept("load over " + door);
            LoadReport report = load(protocol);
            progress.accept("storage");
            Duration behind = node.awaitFollowers();
            double rows = report.total().rowsAcknowledged();
            String name = "OTLP/" + (protocol == Protocol.HTTP ? "HTTP" : "gRPC");
            table.add(name, format("%,.0f rows/s, each forced before its answer", report.rowsPerSecond()));
            table.add(
                    "  p50, p99",
                    format(
                            "%.1f ms, %.1f ms",
                            report.latency().p50Nanos() / 1e6, report.latency().p99Nanos() / 1e6));
            table.add(
                    "  CPU of node and load during the load",
                    format("%.2f s per million rows", report.cpu().toNanos() / 1e3 / Math.max(1, rows)));
            table.add(
                    "  time until storage and archive caught up",
                    format("%.1f s", behind.toMillis() / 1e3));
            if (!report.lastTrouble().isEmpty()) {
                table.add("  refused during the load", report.lastTrouble());
            }
        }
        return table;
    }

    /// Measures what the node sustains. Call [#run] before, which starts the node and warms it up.
    ///
    /// @param length of the measurement
    /// @param queryInterval from one query to the next; empty for no queries
    public BenchTable sustain(Duration length, SteadyLoad steady, Optional<Duration> queryInterval)
            throws IOException, InterruptedException {
        progress.accept("load for " + length.toSeconds() + " s, with storage");
        SustainedBench bench = new SustainedBench(node, directory, length, steady);
        if (queryInterval.isEmpty()) {
            return bench.run();
        }
        String admin = "http://" + node.runtime().doors().get("admin");
        try (RepeatedQuery queries = RepeatedQuery.start(admin, QUERY, queryInterval.get())) {
            BenchTable table = bench.run();
            queries.addTo(table);
            return table;
        }
    }

    private LoadReport load(Protocol protocol) throws InterruptedException {
        LoadOptions.Builder options = node.loadOver(protocol)
                .signals(Signal.LOGS)
                .rowsPerRequest(ROWS_PER_REQUEST)
                .connections(CONNECTIONS)
                .duration(time);
        try (BenchLoad load = new BenchLoad(options, Executors.newVirtualThreadPerTaskExecutor())) {
            LoadRun run = load.run();
            run.start();
            while (!run.finished()) {
                run.await(time);
            }
            return run.report();
        }
    }

    /// Stops the node. If storage is behind, the node first gives it the usual time to catch up.
    @Override
    public void close() {
        progress.accept("stopping the node");
        node.close();
    }
}
