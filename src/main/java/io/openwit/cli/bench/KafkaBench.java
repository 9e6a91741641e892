package io.openwit.cli.bench;

import static io.openwit.cli.bench.BenchTable.format;
import static io.openwit.cli.bench.ComparisonBench.STALL_LIMIT;
import static io.openwit.cli.bench.ComparisonBenchReport.line;
import static io.openwit.cli.bench.ComparisonBenchReport.number;

import com.google.common.math.Quantiles;
import io.openwit.base.process.CommandException;
import io.openwit.cli.demo.DelayingRelay;
import io.openwit.cli.demo.KafkaBrokerProcess;
import io.openwit.cli.load.KafkaTopicWriter;
import io.openwit.cli.load.KafkaTopicWriter.Content;
import io.openwit.node.KafkaComponent;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToDoubleFunction;

/// The benchmark of `bench kafka`: OpenWit and other programs read the same topics, in rounds that alternate.
///
/// Each run has a new process in a new consumer group. The measurement begins when the group has its partitions. The
/// rate counts until the last row has arrived, and the CPU time until the process is at rest. The paced case runs
/// twice, and the second time counts. So does the case of metrics, whose first time is shorter.
public final class KafkaBench extends DiskWritingBench implements AutoCloseable {
    private static final int PACED_RECORDS_PER_SECOND = 5_000;
    private static final Duration DISTANT_ROUND_TRIP = Duration.ofMillis(30);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    /// For the threads' times and the page of metrics, which are costly to read.
    private static final Duration RARE_POLL = Duration.ofMillis(250);

    private static final String HEAD = """
            | case | program | CPU time for a row, µs | rows/s | fetches of each byte | peak memory, MiB \
            | consumer's thread, µs a record |
            |---|---|---:|---:|---:|---:|---:|
            """;
    private static final List<ToDoubleFunction<Sample>> COLUMNS = List.of(
            Sample::cpuMicros, Sample::rowsPerSecond, Sample::fetches, Sample::residentMib, Sample::consumerMicros);

    private final Plan plan;
    private final DelayingRelay relay;
    private final KafkaBrokerProcess broker;
    private final Set<String> filledTopics = new HashSet<>();

    /// The option `--cases` describes each case.
    public enum Case {
        P1(Content.LINE, 1),
        P12(Content.LINE, 12),
        P200(Content.LINE, 200),
        JAVA(Content.LINE, 12),
        PARQUET(Content.LINE, 12),
        PACED(Content.LINE, 12),
        BAD(Content.LINE_OR_BAD, 12),
        SPANS(Content.OTLP_SPAN, 12),
        LARGE(Content.OTLP_LOGS, 12),
        METRICS(Content.OTLP_POINTS, 1, 160),
        DISTANT(Content.OTLP_LOGS_UNCOMPRESSED, 12, 500),
        DISTANT_JAVA(Content.OTLP_LOGS_UNCOMPRESSED, 12, 500);

        private final Content content;
        private final int partitions;

        /// Lets a build that waits a round trip for each record or fetch end in about 20 seconds.
        private final int maxRecords;

        Case(Content content, int partitions) {
            this(content, partitions, Integer.MAX_VALUE);
        }

        Case(Content content, int partitions, int maxRecords) {
            this.content = content;
            this.partitions = partitions;
            this.maxRecords = maxRecords;
        }

        /// Whether a warm node reads the records while they are written. So few would mostly measure the JVM's start.
        private boolean isLive() {
            return this == PACED || this == METRICS;
        }

        private boolean isDistant() {
            return this == DISTANT || this == DISTANT_JAVA;
        }

        private boolean hasCollector() {
            return this != JAVA && this != PARQUET && this != METRICS && !isDistant();
        }

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /// @param rows most rows in a backlog
    /// @param script the script `openwit` of this build
    /// @param against the scripts of other builds
    public record Plan(
            List<Case> cases, int rows, int rounds, Path script, List<Path> against, Optional<Path> collector) {}

    private record Run(Case benchCase, String group, BenchedProgram program) {}

    /// @param fetches the bytes that the broker's process wrote, divided by the size of the topic
    /// @param consumerMicros for a record; NaN for a Collector
    private record Sample(
            double cpuMicros, double rowsPerSecond, double fetches, double residentMib, double consumerMicros) {}

    /// Starts a broker. It has a second listener, which clients reach through the relay.
    ///
    /// @param brokerSettings one per line
    public KafkaBench(Setup setup, Plan plan, String brokerSettings) throws IOException, InterruptedException {
        super(setup);
        this.plan = plan;
        Path files = Files.createDirectory(directory.resolve("broker"));
        int port = KafkaBrokerProcess.freePort();
        relay = new DelayingRelay(port, DISTANT_ROUND_TRIP);
        try {
            broker = new KafkaBrokerProcess(files, ",DISTANT://127.0.0.1:" + port, ",DISTANT://" + distantAddress(),
                    "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,DISTANT:PLAINTEXT\n"
                            + brokerSettings);
        } catch (IOException | InterruptedException e) {
            relay.close();
            throw e;
        }
    }

    private String distantAddress() {
        return "127.0.0.1:" + relay.port();
    }

    /// Prints a table in Markdown case by case, so that a failure keeps the earlier results.
    public void run(PrintWriter out) throws CommandException, IOException, InterruptedException {
        out.print(format("Measured with backlogs of up to %,d rows and %d cores; rounds for each median: %d.\n\n",
                plan.rows, Runtime.getRuntime().availableProcessors(), plan.rounds) + HEAD);
        for (Case benchCase : plan.cases) {
            Map<String, List<Sample>> samplesByProgram = new LinkedHashMap<>();
            for (int round = 1; round <= plan.rounds; round++) {
                for (Run run : runs(benchCase, round)) {
                    Sample sample = measure(run);
                    samplesByProgram.computeIfAbsent(run.program.name(), _ -> new ArrayList<>()).add(sample);
                    progress(format("round %d of %d, %s, %s: %s us a row, %s rows/s", round, plan.rounds,
                            run.program.name(), benchCase.label(), number(sample.cpuMicros),
                            number(sample.rowsPerSecond)));
                }
            }
            samplesByProgram.forEach((program, samples) -> out.print(medians(benchCase, program, samples)));
            out.flush();
        }
    }

    private List<Run> runs(Case benchCase, int round) {
        String prefix = benchCase.label() + "-" + round;
        List<Run> runs = new ArrayList<>(List.of(nodeRun(benchCase, prefix + "-own", "OpenWit", plan.script)));
        for (int i = 1; i <= plan.against.size(); i++) {
            String name = plan.against.size() == 1 ? "other build" : "other build " + i;
            runs.add(nodeRun(benchCase, prefix + "-other-" + i, name, plan.against.get(i - 1)));
        }
        if (plan.collector.isPresent() && benchCase.hasCollector()) {
            String group = prefix + "-collector";
            runs.add(new Run(benchCase, group, new BenchedProgram.KafkaCollector(
                    plan.collector.get(), broker.address(), group, topic(benchCase, group), benchCase.content)));
        }
        return runs;
    }

    private Run nodeRun(Case benchCase, String group, String name, Path script) {
        boolean isJava = benchCase == Case.JAVA || benchCase == Case.DISTANT_JAVA;
        List<String> settings = new ArrayList<>(List.of(
                "ingestion.sources.kafka.enabled=true",
                "ingestion.kafka.brokers=" + (benchCase.isDistant() ? distantAddress() : broker.address()),
                "ingestion.kafka.group_id=" + group,
                "ingestion.kafka.client=" + (isJava ? "java" : "librdkafka"),
                format("ingestion.kafka.topics=[{pattern: %s, signal: %s, format: %s}]", topic(benchCase, group),
                        benchCase.content.signal().label(), benchCase.content.isOtlp() ? "otlp_proto" : "ndjson")));
        if (benchCase == Case.METRICS) {
            Path copy = directory.resolve(group + "-copy").toAbsolutePath().normalize();
            settings.add("processing.wal.copy.url=file://" + copy);
        }
        // With gzip, the output would limit the rate before a distant broker does.
        BenchDestination destination = benchCase == Case.PARQUET ? BenchDestination.STORAGE
                : benchCase.isDistant() ? BenchDestination.FLIGHT : BenchDestination.GZIP;
        return new Run(benchCase, group, new BenchedProgram.OpenWit(name, script, destination, settings));
    }

    /// Cases with the same backlog share a topic. Each live run needs an empty one.
    private static String topic(Case benchCase, String group) {
        return benchCase.isLive() ? group : benchCase.content + "-" + benchCase.partitions;
    }

    private Sample measure(Run run) throws CommandException, IOException, InterruptedException {
        Content content = run.benchCase.content;
        String topic = topic(run.benchCase, run.group);
        boolean isPaced = run.benchCase == Case.PACED;
        long records = isPaced
                ? PACED_RECORDS_PER_SECOND * time.toSeconds()
                : Math.min(run.benchCase.maxRecords, Math.ceilDiv(plan.rows, content.rowsPerRecord()));
        long rows = content.validRowsIn(records);
        boolean isLive = run.benchCase.isLive();
        fillOnce(topic, run.benchCase, isLive ? 0 : records);
        long bytesBefore = LinuxProcessStats.outputBytes(broker.process());
        try (DiscardingFlightServer sink = new DiscardingFlightServer();
                BenchedProcess process = new BenchedProcess(run.program, directory.resolve(run.group), sink.port())) {
            while (!broker.hasAssigned(run.group)) {
                process.pauseDuringStart("did not join its consumer group");
            }
            long warmRecords = !isLive ? 0 : isPaced ? records : records / 4;
            long warmRows = content.validRowsIn(warmRecords);
            if (isLive) {
                writeLive(topic, run.benchCase, warmRecords);
                process.awaitCount(sink::rows, warmRows, POLL_INTERVAL, STALL_LIMIT);
            }
            long cpuBefore = (isLive ? process.awaitRest() : process.cpuTime()).nanos();
            long began = System.nanoTime();
            try (ThreadCpuSampler threads = new ThreadCpuSampler(process::threads, RARE_POLL)) {
                if (isLive) {
                    writeLive(topic, run.benchCase, records);
                }
                process.awaitCount(() -> process.arrivedRows(sink::rows) - warmRows, rows,
                        run.benchCase == Case.PARQUET ? RARE_POLL : POLL_INTERVAL, STALL_LIMIT);
                long nanos = System.nanoTime() - began;
                long cpuNanos = process.awaitRest().nanos() - cpuBefore;
                long arrived = process.arrivedRows(sink::rows) - warmRows;
                if (arrived != rows) {
                    throw process.failure(format("delivered %,d rows instead of %,d in the case %s", arrived, rows,
                            run.benchCase.label()));
                }
                double bytes = LinuxProcessStats.outputBytes(broker.process()) - bytesBefore;
                // During a live run, the broker also writes each byte to its own log.
                double fetches = bytes / broker.sizeBytes(topic) - (isLive ? 1 : 0);
                return new Sample(cpuNanos / 1e3 / rows, rows * 1e9 / nanos, fetches,
                        process.peakResidentBytes() / (double) (1 << 20),
                        threads.microsPerRow(records).getOrDefault(KafkaComponent.LOOP, Double.NaN));
            }
        }
    }

    private void fillOnce(String topic, Case benchCase, long records) throws IOException, InterruptedException {
        if (filledTopics.add(topic)) {
            progress("preparing the topic for " + benchCase.label());
            broker.create(topic, benchCase.partitions);
            try (KafkaTopicWriter writer = writer(topic, benchCase.content)) {
                writer.writeUpTo(records);
            }
        }
    }

    private void writeLive(String topic, Case benchCase, long records) throws IOException, InterruptedException {
        try (KafkaTopicWriter writer = writer(topic, benchCase.content)) {
            long began = System.nanoTime();
            long due = 0;
            while (due < records) {
                Thread.sleep(POLL_INTERVAL);
                due = Math.min(records, (System.nanoTime() - began) * PACED_RECORDS_PER_SECOND / 1_000_000_000);
                due = benchCase == Case.PACED ? due : records;
                writer.writeUpTo(due);
            }
        }
    }

    private KafkaTopicWriter writer(String topic, Content content) {
        return new KafkaTopicWriter(broker.address(), topic, content, Instant.ofEpochMilli(System.currentTimeMillis()));
    }

    private static String medians(Case benchCase, String program, List<Sample> samples) {
        List<String> cells = new ArrayList<>(List.of("`" + benchCase.label() + "`", program));
        for (ToDoubleFunction<Sample> column : COLUMNS) {
            cells.add(number(Quantiles.median().compute(samples.stream().mapToDouble(column).toArray())));
        }
        return line(cells);
    }

    @Override
    public void close() throws IOException {
        broker.close();
        relay.close();
    }
}
