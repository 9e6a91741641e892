package io.openwit.cli.bench;

import static io.openwit.cli.bench.BenchTable.format;
import static java.util.Objects.requireNonNull;

import com.sun.management.ThreadMXBean;
import io.openwit.base.keys.ConfigException;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.base.process.CommandException;
import io.openwit.base.telemetry.JvmMetrics;
import io.openwit.cli.demo.DemoLoadStarter;
import io.openwit.cli.demo.KafkaBrokerProcess;
import io.openwit.cli.load.LoadOptions;
import io.openwit.cli.load.LoadOptions.Protocol;
import io.openwit.cli.load.LoadRun;
import io.openwit.node.KafkaComponent;
import io.openwit.node.NodeRuntime;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The benchmark of `bench kafka`: the cost of a row for a node that gets it over HTTP, or from a topic through one of
/// the two clients.
///
/// Only the node runs in this process while it is measured. The topics are filled before, and the load over HTTP comes
/// from another process. The endpoint answers every batch and forgets it. Each source has a new node in each round, and
/// the cheapest round counts, because other processes and the compiler can only add to the cost.
public final class KafkaBench extends DiskWritingBench {
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    private static final int ROWS_PER_REQUEST = 1_000;
    private static final int CONNECTIONS = 8;
    private static final int PARTITIONS = 4;
    private static final int ROUNDS = 3;
    private static final long ROWS_IN_TOPIC = 1_000_000;

    /// The first rows of a topic do not count, because the node still allocates its buffers.
    private static final long FIRST_ROWS = 200_000;

    private static final double SHARE_OF_HTTP = 0.8;
    private static final int BYTES_A_ROW = 50;
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final long LOOK_MILLIS = 50;

    private final Class<?> program;

    private enum Source {
        HTTP("OTLP/HTTP"),
        LIBRDKAFKA("Kafka, librdkafka"),
        JAVA("Kafka, Java client");

        private final String label;

        Source(String label) {
            this.label = label;
        }
    }

    /// Counters at one moment, or their difference between two.
    ///
    /// @param nanos when the last of the rows was forced
    /// @param cpuNanos of this process
    /// @param bytes allocated on the heap
    /// @param sourceBytes the part of `bytes` that the thread that reads Kafka has allocated
    private record Reading(long rows, long nanos, long cpuNanos, long bytes, long sourceBytes) {
        static Reading now(long rows, long nanos) {
            return new Reading(
                    rows, nanos, (long) JvmMetrics.cpuNanos(), THREADS.getTotalThreadAllocatedBytes(),
                    LinuxProcessStats.allocatedBy(KafkaComponent.LOOP));
        }

        Reading since(Reading begin) {
            return new Reading(
                    rows - begin.rows,
                    nanos - begin.nanos,
                    cpuNanos - begin.cpuNanos,
                    bytes - begin.bytes,
                    sourceBytes - begin.sourceBytes);
        }

        double rowsPerCpuSecond() {
            return rows * 1e9 / cpuNanos;
        }
    }

    /// @param program the class with the command `load`
    public KafkaBench(Setup setup, Class<?> program) {
        super(setup);
        this.program = program;
    }

    public BenchTable run() throws CommandException, ConfigException, IOException, InterruptedException {
        progress("starting a Kafka broker");
        Map<Source, Reading> costs = new EnumMap<>(Source.class);
        try (KafkaBrokerProcess broker = new KafkaBrokerProcess(Files.createDirectory(directory.resolve("broker")), "");
                DiscardingFlightServer storage = new DiscardingFlightServer()) {
            for (int round = 1; round <= ROUNDS; round++) {
                for (Source source : Source.values()) {
                    progress(source.label + ", round " + round + " of " + ROUNDS);
                    Reading cost = measure(source, round, broker, storage);
                    costs.merge(source, cost,
                            (one, other) -> one.rowsPerCpuSecond() > other.rowsPerCpuSecond() ? one : other);
                }
            }
        }
        return table(costs);
    }

    private static BenchTable table(Map<Source, Reading> costs) {
        BenchTable table = new BenchTable(format(
                "a node that sends to a Flight server that only answers; logs, %,d per request", ROWS_PER_REQUEST));
        double http = requireNonNull(costs.get(Source.HTTP)).rowsPerCpuSecond();
        costs.forEach((source, cost) -> {
            table.add(source.label, "%,.0f rows/s", cost.rows * 1e9 / cost.nanos);
            String cpu = format(
                    "%,.0f rows per CPU second, %.2f µs a row",
                    cost.rowsPerCpuSecond(), cost.cpuNanos / 1e3 / cost.rows);
            long bytes = cost.bytes / cost.rows;
            if (source == Source.HTTP) {
                table.add("  CPU of the node", cpu);
                table.add("  allocated on its heap", "%d B a row", bytes);
                return;
            }
            double share = cost.rowsPerCpuSecond() / http;
            table.add("  CPU of the node", cpu + format(", %.0f %% of HTTP's", share * 100))
                    .target(format("%.0f %%", SHARE_OF_HTTP * 100), share >= SHARE_OF_HTTP);
            table.add("  allocated on its heap", "%d B a row, %d of them by the consumer",
                    bytes, cost.sourceBytes / cost.rows);
            if (source == Source.LIBRDKAFKA) {
                table.target(BYTES_A_ROW + " B", bytes <= BYTES_A_ROW);
            }
        });
        return table;
    }

    private Reading measure(Source source, int round, KafkaBrokerProcess broker, DiscardingFlightServer storage)
            throws CommandException, ConfigException, IOException, InterruptedException {
        String name = source.name().toLowerCase(Locale.ROOT) + "-" + round;
        List<String> settings = new ArrayList<>(List.of(DiscardingFlightServer.asStorage(storage.port())));
        if (source != Source.HTTP) {
            fill(broker, new TenantId(name));
            settings.addAll(broker.asSource(name, "otlp_{signal}_" + name));
            settings.add("ingestion.kafka.client=" + source.name().toLowerCase(Locale.ROOT));
        }
        try (BenchNode node = new BenchNode(directory.resolve(name), settings)) {
            node.start();
            if (source != Source.HTTP) {
                return watch(node.runtime(), null);
            }
            Process load = node.loadFromProcess(
                    program,
                    Protocol.HTTP,
                    "--rows-per-request=" + ROWS_PER_REQUEST,
                    "--connections=" + CONNECTIONS,
                    "--duration=" + time.toSeconds() + "s");
            try {
                return watch(node.runtime(), load);
            } finally {
                load.destroyForcibly();
            }
        } finally {
            BenchDirectory.remove(directory.resolve(name));
        }
    }

    private static void fill(KafkaBrokerProcess broker, TenantId tenant) throws IOException, InterruptedException {
        broker.create("otlp_logs_" + tenant, PARTITIONS);
        LoadOptions options = LoadOptions.to(broker.address(), Protocol.KAFKA)
                .signals(Signal.LOGS)
                .tenant(tenant)
                .rowsPerRequest(ROWS_PER_REQUEST)
                .connections(CONNECTIONS)
                .maxRequests(ROWS_IN_TOPIC / ROWS_PER_REQUEST)
                .duration(LIMIT);
        try (LoadRun load = DemoLoadStarter.start(options)) {
            load.await(LIMIT);
        }
    }

    /// Waits until all rows are in the WAL and sent on.
    ///
    /// @param load the process that sends the rows; null if they are in a topic
    private static Reading watch(NodeRuntime node, @Nullable Process load)
            throws CommandException, InterruptedException {
        long begun = System.nanoTime();
        Reading begin = null;
        long rows = 0;
        long last = begun;
        boolean whole = false;
        while (!whole || node.followerLagBytes() > 0) {
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
            whole = load == null ? rows >= ROWS_IN_TOPIC : !load.isAlive();
            long now = System.nanoTime();
            long accepted = node.acceptedRows(Signal.LOGS);
            if (accepted > rows) {
                rows = accepted;
                last = now;
            }
            if (begin == null && rows >= (load == null ? FIRST_ROWS : 1)) {
                begin = Reading.now(rows, now);
            }
            if (now - begun > LIMIT.toNanos()) {
                break;
            }
        }
        if (begin == null || rows == begin.rows || !whole) {
            long millis = (System.nanoTime() - begun) / 1_000_000;
            throw CommandException.failed("the node got only " + rows + " rows within " + millis + " ms");
        }
        return Reading.now(rows, last).since(begin);
    }
}
