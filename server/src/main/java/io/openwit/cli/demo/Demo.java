package io.openwit.cli.demo;

import static io.openwit.model.CountText.grouped;

import io.openwit.admin.console.verdict.OutputRowCounts;
import io.openwit.cli.client.AdminClient;
import io.openwit.cli.load.LoadCounts;
import io.openwit.cli.load.LoadGeneratorReport;
import io.openwit.cli.load.LoadGeneratorReport.SignalReport;
import io.openwit.cli.load.LoadOptions;
import io.openwit.cli.load.LoadOptions.Protocol;
import io.openwit.cli.load.LoadRun;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.model.TextTable;
import io.openwit.node.NodeRuntime;
import io.openwit.process.CommandException;
import io.openwit.source.kafka.broker.KafkaBrokerProcess;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Shows what a node does. It sends real OTLP to the node's sources, some of it twice, and waits until storage has
/// everything. Then it compares the clients' counts with the rows that SQL finds.
///
/// @param node not started yet; the caller stops it
/// @param output the name of its output with [#SAMPLING]
/// @param broker the node reads from it; null to send nothing through Kafka
/// @param lake the node stores its rows there
public record Demo(
        NodeRuntime node, String output, @Nullable KafkaBrokerProcess broker, Optional<DemoLake> lake, PrintWriter out,
        Duration traffic) {
    /// The consumer group of the node.
    public static final String GROUP = "demo";

    /// The pattern of the topics to which the load writes.
    public static final String TOPICS = "otlp_{signal}_{tenant}";

    /// The keys of the node's one output.
    public static final String SAMPLING =
            "signals: [traces], select: {sample: 0.1, keep_traces: {spans: status_code = 2, wait: 1s}}";

    /// The stages that the rows pass, as the README names them. Bulk gRPC is absent, because one process has both the
    /// gateway and the ingest node.
    private static final String STAGES = """
              %s -> gateway -> ingest node with deduplication -> short-term WAL
              short-term WAL -> Arrow Flight -> storage
              short-term WAL -> long-term WAL (archive)
              short-term WAL -> Postgres (batch ids and WAL offsets)
              short-term WAL -> an output with tail sampling\
            """;

    private static final int PARTITIONS = 2;
    private static final int ROWS_PER_REQUEST = 200;
    private static final int GRPC_CONNECTIONS = 2;

    /// Gives HTTP as many requests in flight as gRPC, because its connections have one request each.
    private static final int OTHER_CONNECTIONS = GRPC_CONNECTIONS * LoadRun.WORKERS_AT_A_RATE;

    /// The highest rate of all sources together.
    private static final int MAX_ROWS_PER_SECOND = 30_000;

    /// For each source. They run the code of the node and of the clients once, and show what the machine can take.
    private static final int WARM_UP_REQUESTS = 120;

    /// The share of the warm-up's rate that the demo sends. The rest is left to the JIT compiler and to storage.
    private static final double SUSTAINED = 0.75;

    private static final double DUPLICATES = 0.05;
    private static final Duration LIVE = Duration.ofMillis(500);
    private static final Duration STORED_LIMIT = Duration.ofMinutes(2);
    private static final long POLL_MILLIS = 100;

    private static final List<String> QUERIES = List.of(
            "select service_name, count(*) as records, max(event_time) as latest\n"
                    + "from logs group by 1 order by 2 desc, 1 limit 5",
            "select name, count(*) as spans, round(quantile_cont(duration_ms, 0.99), 1) as p99_ms\n"
                    + "from traces group by 1 order by 2 desc, 1 limit 5",
            "select name, type, count(*) as points from metrics group by 1, 2 order by 3 desc, 1 limit 5");

    private static final boolean IS_TERMINAL = System.console() != null && System.console().isTerminal();

    /// The counts of one signal. `sent` includes duplicates.
    ///
    /// @param stored rows that SQL finds
    /// @param distinct different rows among them
    /// @param dropped rows that the node counted as duplicates
    private record Books(Signal signal, LoadCounts counts, long stored, long distinct, long dropped) {
        long sent() {
            return counts.rowsSent() + counts.duplicateRows();
        }

        long acknowledged() {
            return counts.rowsAcknowledged() + counts.duplicateRows();
        }

        long lost() {
            return Math.max(0, counts.rowsAcknowledged() - distinct);
        }

        long twice() {
            return stored - distinct;
        }

        /// Whether nothing is lost or stored twice, and all counts agree. If a request had to be retried, the node may
        /// have counted more duplicates than the client knows of.
        boolean right() {
            boolean balanced = sent() == acknowledged() && acknowledged() == stored + dropped;
            return lost() == 0 && twice() == 0 && (balanced || counts.requestsRetried() > 0);
        }
    }

    /// @return whether every acknowledged row is stored exactly once
    public boolean run() throws CommandException, IOException, InterruptedException {
        long begun = System.nanoTime();
        if (broker != null) {
            createTopics(broker);
        }
        printLine("starting a node with these stages …");
        printLine(STAGES, broker == null ? "gRPC, HTTP" : "Kafka, gRPC, HTTP");
        node.start();
        printLine("%s   (%.1f s)", node.readyLine(), (System.nanoTime() - begun) / 1e9);
        try (AdminClient admin = new AdminClient(
                String.valueOf(node.ports().get("admin")), Optional.empty(), Optional.empty())) {
            printLine("warming up …");
            node.awaitEmbeddedPostgres();
            // The first query waits until the SQL engine is loaded.
            row(admin, "select count(*) as stored from logs");
            List<LoadGeneratorReport> warmUp =
                    send(options -> options.maxRequests(WARM_UP_REQUESTS).duration(STORED_LIMIT), false);
            double rowsPerSecond = sustainedRate(warmUp);
            printLine("sending %,.0f logs, spans and points a second for %d s over %s; %.0f %% of the gRPC and HTTP"
                    + " requests are sent twice",
                    rowsPerSecond,
                    traffic.toSeconds(),
                    broker == null ? "gRPC and HTTP" : "gRPC, HTTP and Kafka",
                    DUPLICATES * 100);
            List<LoadGeneratorReport> measured =
                    send(options -> options.rowsPerSecond(rowsPerSecond / warmUp.size()).duration(traffic), true);
            List<LoadGeneratorReport> reports = Stream.concat(warmUp.stream(), measured.stream()).toList();
            boolean complete = awaitStored(admin, reports);
            List<Books> books = books(admin, reports);
            printLine("\nsent %,d rows: %,d to warm up, %,d in the %d s, and %,d a second time",
                    books.stream().mapToLong(Books::sent).sum(), total(warmUp).rowsSent(), total(measured).rowsSent(),
                    traffic.toSeconds(), total(reports).duplicateRows());
            print(books, measured);
            OutputRowCounts spans = OutputRowCounts.of(node.metrics(), output, null);
            printLine("an output got %,d of %,d spans: all traces with an error, and a tenth of the others",
                    spans.sent(), spans.sent() + spans.leftOut().getOrDefault("keep_traces", 0L));
            DemoCost.lines(node.config()).forEach(this::printLine);
            for (String query : QUERIES) {
                printLine("\n" + query.replace("\n", "\n  ") + ";");
                admin.query(query, "format=table", true, System.out);
            }
            Map<Signal, Long> stored = books.stream().collect(Collectors.toMap(Books::signal, Books::stored));
            return verdict(books, complete) && (lake.isEmpty() || lake.get().show(stored, out));
        }
    }

    static void createTopics(KafkaBrokerProcess broker) throws IOException, InterruptedException {
        for (Signal signal : Signal.values()) {
            broker.create("otlp_" + signal.label() + "_" + TenantId.DEFAULT, PARTITIONS);
        }
    }

    private void printLine(String line) {
        out.println(line);
        out.flush();
    }

    private void printLine(String form, Object... values) {
        printLine(String.format(Locale.ROOT, form, values));
    }

    private static LoadCounts total(List<LoadGeneratorReport> reports) {
        return reports.stream().flatMap(report -> report.signals().values().stream())
                .map(SignalReport::counts)
                .reduce(LoadCounts.NONE, LoadCounts::plus);
    }

    /// Whole thousands of rows a second, for all sources together.
    private static double sustainedRate(List<LoadGeneratorReport> warmUp) {
        double slowest = warmUp.stream().mapToDouble(LoadGeneratorReport::rowsPerSecond).min().orElseThrow();
        return Math.clamp(Math.floor(slowest * warmUp.size() * SUSTAINED / 1000) * 1000, 1000, MAX_ROWS_PER_SECOND);
    }

    /// Sends through all sources at once.
    ///
    /// @param amount sets how much each source gets
    /// @param isShown whether the progress is printed
    private List<LoadGeneratorReport> send(UnaryOperator<LoadOptions> amount, boolean isShown)
            throws InterruptedException {
        Map<String, String> targets = new HashMap<>(node.ports());
        if (broker != null) {
            targets.put(Protocol.KAFKA.label(), broker.address());
        }
        List<LoadRun> runs = new ArrayList<>();
        try {
            for (Protocol protocol : Protocol.values()) {
                if (targets.get(protocol.label()) instanceof String address) {
                    runs.add(DemoLoadStarter.start(amount.apply(load(protocol, address))));
                }
            }
            watch(runs, isShown);
            return runs.stream().map(LoadRun::report).toList();
        } finally {
            runs.forEach(LoadRun::close);
        }
    }

    private void watch(List<LoadRun> runs, boolean isShown) throws InterruptedException {
        long before = 0;
        for (LoadRun run : runs) {
            while (!run.finished()) {
                run.await(LIVE);
                LoadCounts now = runs.stream()
                        .map(each -> each.progress().counts())
                        .reduce(LoadCounts.NONE, LoadCounts::plus);
                // The last interval is cut short, so its rate would be too low.
                if (isShown && !run.finished()) {
                    live(runs.getFirst().progress().elapsed(), now, now.rowsAcknowledged() - before);
                }
                before = now.rowsAcknowledged();
            }
        }
        if (IS_TERMINAL && isShown) {
            printLine("");
        }
    }

    private static LoadOptions load(Protocol protocol, String address) {
        return LoadOptions.to(address, protocol)
                .rowsPerRequest(ROWS_PER_REQUEST)
                .connections(protocol == Protocol.GRPC ? GRPC_CONNECTIONS : OTHER_CONNECTIONS)
                // Two equal Kafka records are two events, so none is sent twice.
                .duplicates(protocol == Protocol.KAFKA ? 0 : DUPLICATES);
    }

    /// Prints the progress. On a terminal, each line replaces the last one.
    private void live(Duration elapsed, LoadCounts counts, long rows) {
        String line = String.format(
                Locale.ROOT,
                "%5.1f s   %,9.0f rows/s   acknowledged %,d   sent twice %,d   backlog %,d KiB",
                elapsed.toMillis() / 1e3,
                rows / (LIVE.toMillis() / 1e3),
                counts.rowsAcknowledged(),
                counts.duplicateRows(),
                node.followerLagBytes() >> 10);
        if (IS_TERMINAL) {
            out.print("\r" + line + "\u001b[K");
            out.flush();
        } else {
            printLine(line);
        }
    }

    /// Waits until storage has all acknowledged rows, and the followers have caught up.
    private boolean awaitStored(AdminClient admin, List<LoadGeneratorReport> reports)
            throws CommandException, IOException, InterruptedException {
        long end = System.nanoTime() + STORED_LIMIT.toNanos();
        while (System.nanoTime() - end < 0) {
            boolean allRead = broker == null || broker.isReadBy(GROUP);
            boolean followed = allRead && node.followerLagBytes() == 0;
            if (followed && books(admin, reports).stream().allMatch(book -> book.lost() == 0)) {
                return true;
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
        return false;
    }

    private List<Books> books(AdminClient admin, List<LoadGeneratorReport> reports)
            throws CommandException, IOException, InterruptedException {
        String runs = reports.stream().map(report -> "'" + report.runId() + "'").collect(Collectors.joining(", "));
        List<Books> books = new ArrayList<>();
        for (Signal signal : Signal.values()) {
            LoadCounts counts = reports.stream()
                    .map(report -> report.signals().get(signal))
                    .map(SignalReport::counts)
                    .reduce(LoadCounts.NONE, LoadCounts::plus);
            Counted found = row(admin, "select count(*) as stored,"
                    + " count(distinct attributes['load.run'] || '/' || attributes['load.seq']) as different from "
                    + signal.label() + " where attributes['load.run'] in (" + runs + ")");
            books.add(new Books(signal, counts, found.stored, found.different, node.duplicateRows(signal)));
        }
        return books;
    }

    private static Counted row(AdminClient admin, String sql) throws CommandException, InterruptedException {
        return admin.rows(sql, Counted.class, true, _ -> {}).getFirst();
    }

    private record Counted(long stored, long different) {}

    private void print(List<Books> books, List<LoadGeneratorReport> reports) {
        TextTable table =
                new TextTable().left("").right("sent", "acknowledged", "stored", "duplicates", "lost", "stored twice");
        for (Books book : books) {
            table.add(book.signal().label(), grouped(book.sent()), grouped(book.acknowledged()), grouped(book.stored()),
                    grouped(book.dropped()), grouped(book.lost()), grouped(book.twice()));
        }
        table.takeLines().forEach(this::printLine);
        for (LoadGeneratorReport report : reports) {
            printLine("%s: %,.0f rows/s acknowledged, %s; p50 %.1f ms, p99 %.1f ms",
                    report.protocol().label(),
                    report.rowsPerSecond(),
                    report.protocol() == Protocol.KAFKA ? "by the broker" : "synced to disk before each answer",
                    report.latency().p50Millis(),
                    report.latency().p99Millis());
            if (!report.firstRefusal().isEmpty()) {
                printLine("rejected: " + report.firstRefusal());
            }
        }
        printLine("these latencies are of a new JVM that still compiles and also runs the clients;"
                + " docs/performance.md measures warm nodes");
    }

    private boolean verdict(List<Books> books, boolean complete) {
        boolean right = complete && books.stream().allMatch(Books::right);
        printLine("");
        printLine(right
                ? "every acknowledged row is stored exactly once: sent = acknowledged = stored + duplicates"
                : complete
                        ? "the counts do not agree: see the table"
                        : "storage did not have everything within " + STORED_LIMIT.toSeconds() + " s");
        return right;
    }
}
