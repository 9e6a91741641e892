package io.openwit.bench;

import io.openwit.config.Config;
import io.openwit.config.ConfigException;
import io.openwit.config.ConfigKeys;
import io.openwit.config.rules.ConfigRules;
import io.openwit.load.LoadOptions;
import io.openwit.load.LoadOptions.Protocol;
import io.openwit.load.LoadReport;
import io.openwit.load.LoadRun;
import io.openwit.model.Signal;
import io.openwit.node.NodeRuntime;
import io.openwit.process.CommandException;
import io.openwit.process.ExitCode;
import io.openwit.process.SystemClocks;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// The benchmark of `bench pipeline`: a whole node, first with as much load as it takes, and then with a load that it
/// should sustain.
public final class PipelineBench implements AutoCloseable {
    private static final int ROWS_PER_REQUEST = 1_000;
    private static final int CONNECTIONS = 8;
    private static final Duration FOLLOWER_LIMIT = Duration.ofMinutes(2);
    private static final long LOOK_MILLIS = 20;

    private final BenchDirectory directory;
    private final Config config;
    private final NodeRuntime node;
    private final Duration time;
    private final Consumer<String> progress;

    /// @param settings of the node, as `KEY=VALUE`
    public PipelineBench(
            BenchDirectory directory, List<String> settings, Duration time, Consumer<String> progress)
            throws ConfigException {
        this.directory = directory;
        this.time = time;
        this.progress = progress;
        List<String> all = new ArrayList<>(settings);
        all.addAll(List.of(
                "node.id=bench",
                "node.data_dir=" + directory.resolve("node"),
                "ingestion.grpc.port=0",
                "ingestion.http.port=0",
                "ingest_node.port=0",
                "storage_node.flight.bind_addr=127.0.0.1:0",
                "admin.port=0"));
        config = ConfigRules.read(Optional.empty(), all, Optional.empty(), System::getenv);
        node = new NodeRuntime(config, ExitCode::poisoned);
    }

    public BenchTable run() throws CommandException, IOException, InterruptedException {
        BenchTable table = new BenchTable(WalBench.format(
                "a whole node and its load in one process; logs, %,d per request, %d connections", ROWS_PER_REQUEST,
                CONNECTIONS));
        progress.accept("starting a node");
        node.start();
        for (Protocol protocol : List.of(Protocol.HTTP, Protocol.GRPC)) {
            String door = protocol == Protocol.HTTP ? "http" : "grpc";
            progress.accept("warming up, " + door);
            load(protocol, door);
            awaitFollowers();
            progress.accept("load over " + door);
            LoadReport report = load(protocol, door);
            progress.accept("storage");
            Duration behind = awaitFollowers();
            double rows = report.total().rowsAcknowledged();
            String name = "OTLP/" + (protocol == Protocol.HTTP ? "HTTP" : "gRPC");
            table.add(name, WalBench.format("%,.0f rows/s, each forced before its answer", report.rowsPerSecond()));
            table.add(
                    "  p50, p99",
                    WalBench.format(
                            "%.1f ms, %.1f ms",
                            report.latency().p50Nanos() / 1e6, report.latency().p99Nanos() / 1e6));
            table.add(
                    "  CPU of node and load during the load",
                    WalBench.format("%.2f s per million rows", report.cpu().toNanos() / 1e3 / Math.max(1, rows)));
            table.add(
                    "  time until storage and archive caught up",
                    WalBench.format("%.1f s", behind.toMillis() / 1e3));
            if (!report.lastTrouble().isEmpty()) {
                table.add("  refused during the load", report.lastTrouble());
            }
        }
        return table;
    }

    /// Measures what the node sustains. Call [#run] before, which starts the node and warms it up.
    ///
    /// @param length of the measurement
    public BenchTable sustain(Duration length, SteadyLoad steady) throws IOException, InterruptedException {
        progress.accept("load for " + length.toSeconds() + " s, with storage");
        int rowsPerFile = config.get(ConfigKeys.STORAGE_FLUSH_ROWS);
        return new SustainedBench(node, directory, length, steady, rowsPerFile).run();
    }

    private LoadReport load(Protocol protocol, String door) throws InterruptedException {
        SecureRandom random = new SecureRandom();
        LoadOptions options = LoadOptions.to(protocol.label() + "://" + node.doors().get(door), protocol)
                .signals(Signal.LOGS)
                .rowsPerRequest(ROWS_PER_REQUEST)
                .connections(CONNECTIONS)
                .duration(time)
                .seed(random.nextLong())
                .build();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
                LoadRun run = new LoadRun(options, new SystemClocks(), threads, random)) {
            run.start();
            while (!run.finished()) {
                run.await(time);
            }
            return run.report();
        }
    }

    private Duration awaitFollowers() throws InterruptedException, CommandException {
        long began = System.nanoTime();
        while (node.followerLagBytes() > 0) {
            if (System.nanoTime() - began > FOLLOWER_LIMIT.toNanos()) {
                throw CommandException.failed("storage or archive did not reach the end of the WAL within "
                        + FOLLOWER_LIMIT.toSeconds() + " s");
            }
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        }
        return Duration.ofNanos(System.nanoTime() - began);
    }

    /// Stops the node. If storage is behind, the node first gives it the usual time to catch up.
    @Override
    public void close() {
        progress.accept("stopping the node");
        node.stop();
    }
}
