package io.openwit.bench;

import io.openwit.config.Config;
import io.openwit.config.ConfigException;
import io.openwit.config.rules.ConfigRules;
import io.openwit.gateway.access.Token;
import io.openwit.load.Latency;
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
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// The benchmark of `bench tenants`: what a tenant with a steady rate notices while another one sends as much as it
/// can. Both have tokens and no quota.
///
/// Design note: the flood comes from a process of its own, and the steady load runs on platform threads. On virtual
/// threads it would wait for the node's own work on the flood, which no client of a real node does.
public final class TenantsBench implements AutoCloseable {
    private static final String STEADY = "steady";
    private static final String FLOOD = "flood";
    private static final Signal STEADY_SIGNAL = Signal.TRACES;
    private static final int STEADY_ROWS_PER_SECOND = 5_000;
    private static final int STEADY_ROWS_PER_REQUEST = 100;
    private static final int STEADY_CONNECTIONS = 16;
    private static final int FLOOD_ROWS_PER_REQUEST = 1_000;
    private static final int FLOOD_CONNECTIONS = 256;

    /// The flood may cost the other tenant at most this part of its rate.
    private static final double MAX_LOSS = 0.1;

    /// After this many rows the flood is at its full rate.
    private static final long FIRST_ROWS = 100_000;

    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final long LOOK_MILLIS = 20;

    private final Class<?> program;
    private final NodeRuntime node;
    private final Duration time;
    private final Consumer<String> progress;

    /// What the steady tenant got in one measurement.
    ///
    /// @param storedPerSecond rows that came into SQL
    /// @param untilStored milliseconds until its newest row was in SQL, at regular moments
    /// @param floodRowsPerSecond rows of the other tenant
    private record Result(
            LoadReport steady, double storedPerSecond, List<Long> untilStored, double floodRowsPerSecond) {}

    /// @param program the class with the command `load`
    public TenantsBench(Class<?> program, BenchDirectory directory, Duration time, Consumer<String> progress)
            throws ConfigException, IOException {
        this.program = program;
        this.time = time;
        this.progress = progress;
        Path tokens = Files.writeString(
                directory.resolve("tokens.yaml"), "tokens:\n" + entry(STEADY) + entry(FLOOD));
        Config config = ConfigRules.read(
                Optional.empty(),
                List.of(
                        "node.id=bench",
                        "node.data_dir=" + directory.resolve("node"),
                        "ingestion.grpc.port=0",
                        "ingestion.http.port=0",
                        "ingest_node.port=0",
                        "storage_node.flight.bind_addr=127.0.0.1:0",
                        "admin.port=0",
                        "security.authentication.enabled=true",
                        "security.authentication.tokens_file=" + tokens),
                Optional.empty(),
                System::getenv);
        node = new NodeRuntime(config, ExitCode::poisoned);
    }

    /// The name of each tenant is its token.
    private static String entry(String tenant) {
        return "  - {id: " + tenant + ", sha256: " + Token.sha256Of(tenant) + ", tenant: " + tenant + "}\n";
    }

    public BenchTable run() throws CommandException, IOException, InterruptedException {
        progress.accept("starting a node");
        node.start();
        progress.accept("warming up");
        measure(true);
        awaitStorage();
        progress.accept("one tenant alone");
        Result alone = measure(false);
        awaitStorage();
        progress.accept("the same during a flood");
        Result flooded = measure(true);
        BenchTable table = new BenchTable(WalBench.format(
                "a tenant sends %,d spans/s over gRPC, %d per request; no quotas",
                STEADY_ROWS_PER_SECOND,
                STEADY_ROWS_PER_REQUEST));
        add(table, "alone", alone);
        add(table, "while another tenant sends as many log records as it can", flooded);
        addKept(table, "  acknowledged rate that is left", flooded.steady.rowsPerSecond() / alone.steady.rowsPerSecond());
        addKept(table, "  stored rate that is left", flooded.storedPerSecond / alone.storedPerSecond);
        table.add(
                "  rate of the other tenant",
                WalBench.format("%,.0f rows/s", flooded.floodRowsPerSecond));
        return table;
    }

    private static void addKept(BenchTable table, String what, double kept) {
        table.add(
                what,
                WalBench.format("%.1f %%", 100 * kept),
                WalBench.format("%.0f %%", 100 * (1 - MAX_LOSS)),
                kept >= 1 - MAX_LOSS);
    }

    private static void add(BenchTable table, String when, Result result) {
        table.add(when, WalBench.format("%,.0f rows/s", result.steady.rowsPerSecond()));
        Latency latency = result.steady.latency();
        table.add(
                "  until acknowledged, p50, p99",
                WalBench.format("%,.0f ms, %,.0f ms", latency.p50Nanos() / 1e6, latency.p99Nanos() / 1e6));
        table.add(
                "  until in SQL, p50, p99",
                WalBench.format(
                        "%,d ms, %,d ms", quantile(result.untilStored, 0.5), quantile(result.untilStored, 0.99)));
    }

    private static long quantile(List<Long> values, double share) {
        return values.stream()
                .sorted()
                .skip((long) (share * (values.size() - 1)))
                .findFirst()
                .orElse(0L);
    }

    private Result measure(boolean withFlood) throws CommandException, IOException, InterruptedException {
        Process flood = withFlood ? flood() : null;
        SecureRandom random = new SecureRandom();
        LoadOptions options = LoadOptions.to("grpc://" + node.doors().get("grpc"), Protocol.GRPC)
                .signals(STEADY_SIGNAL)
                .token(STEADY)
                .rowsPerRequest(STEADY_ROWS_PER_REQUEST)
                .connections(STEADY_CONNECTIONS)
                .rowsPerSecond(STEADY_ROWS_PER_SECOND)
                .duration(time)
                .seed(random.nextLong())
                .build();
        try (ExecutorService threads = Executors.newCachedThreadPool();
                LoadRun steady = new LoadRun(options, new SystemClocks(), threads, random)) {
            long rows = node.acceptedRows(Signal.LOGS);
            long stored = node.storedRows(STEADY_SIGNAL);
            long began = System.nanoTime();
            steady.start();
            List<Long> untilStored = watch();
            double seconds = (System.nanoTime() - began) / 1e9;
            double floodRowsPerSecond = (node.acceptedRows(Signal.LOGS) - rows) / seconds;
            double storedPerSecond = (node.storedRows(STEADY_SIGNAL) - stored) / seconds;
            steady.await(LIMIT);
            return new Result(steady.report(), storedPerSecond, untilStored, floodRowsPerSecond);
        } finally {
            if (flood != null) {
                flood.destroyForcibly().waitFor();
            }
        }
    }

    /// Starts the flood, and returns when it is at its full rate.
    private Process flood() throws CommandException, IOException, InterruptedException {
        long enough = node.acceptedRows(Signal.LOGS) + FIRST_ROWS;
        Process flood = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        program.getName(),
                        "load",
                        "--target=grpc://" + node.doors().get("grpc"),
                        "--token=" + FLOOD,
                        "--rows-per-request=" + FLOOD_ROWS_PER_REQUEST,
                        "--connections=" + FLOOD_CONNECTIONS,
                        "--duration=" + 2 * LIMIT.toSeconds() + "s")
                .redirectErrorStream(true)
                .redirectOutput(Redirect.DISCARD)
                .start();
        long began = System.nanoTime();
        while (node.acceptedRows(Signal.LOGS) < enough) {
            if (System.nanoTime() - began > LIMIT.toNanos()) {
                flood.destroyForcibly();
                throw CommandException.failed("the flood did not begin within " + LIMIT.toSeconds() + " s");
            }
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        }
        return flood;
    }

    /// Looks how long the steady tenant's newest stored row took, as long as its load lasts.
    ///
    /// Its signal has no other rows, and the load sends each row at its time. So the number of stored rows tells when
    /// the last of them was due.
    private List<Long> watch() throws InterruptedException {
        List<Long> millis = new ArrayList<>();
        long before = node.storedRows(STEADY_SIGNAL);
        long began = System.nanoTime();
        for (long nanos = 0; nanos < time.toNanos(); nanos = System.nanoTime() - began) {
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
            long rows = node.storedRows(STEADY_SIGNAL) - before;
            long due = rows * 1_000 / STEADY_ROWS_PER_SECOND;
            millis.add(Math.max(0, (System.nanoTime() - began) / 1_000_000 - due));
        }
        return millis;
    }

    private void awaitStorage() throws InterruptedException, CommandException {
        long began = System.nanoTime();
        while (node.followerLagBytes() > 0) {
            if (System.nanoTime() - began > LIMIT.toNanos()) {
                throw CommandException.failed(
                        "storage did not reach the end of the WAL within " + LIMIT.toSeconds() + " s");
            }
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        }
    }

    @Override
    public void close() {
        node.stop();
    }
}
