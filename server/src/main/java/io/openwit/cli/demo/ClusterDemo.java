package io.openwit.cli.demo;

import static io.openwit.cli.demo.DemoCluster.GATEWAY;
import static io.openwit.cli.demo.DemoCluster.INGEST_1;
import static io.openwit.cli.demo.DemoCluster.INGEST_2;
import static io.openwit.cli.demo.DemoCluster.STEP_LIMIT;
import static io.openwit.cli.demo.DemoCluster.STORAGE;
import static io.openwit.model.CountText.grouped;
import static java.util.stream.Collectors.joining;

import com.google.common.base.Stopwatch;
import io.openwit.admin.api.ClusterPage;
import io.openwit.cli.client.AdminClient;
import io.openwit.cli.load.LoadCounts;
import io.openwit.cli.load.LoadGeneratorReport;
import io.openwit.cli.load.LoadOptions;
import io.openwit.cli.load.LoadOptions.Protocol;
import io.openwit.cli.load.LoadRun;
import io.openwit.model.Signal;
import io.openwit.model.TextTable;
import io.openwit.process.CommandException;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// Shows a failover. It kills an ingest node under load, starts it again, and compares the acknowledged rows with those
/// that SQL finds. Used by one thread.
///
/// Design note: storage is stopped before the kill, because it otherwise gets each row within milliseconds. A pause
/// would not be enough: storage could read the rows from its socket afterwards, and would not need the WAL.
public final class ClusterDemo {
    private static final int ROWS_PER_SECOND_OF_A_SOURCE = 1_000;
    private static final int ROWS_PER_REQUEST = 100;
    private static final int WARM_UP_REQUESTS = 30;

    /// The ingest node is killed when it has taken so many rows since storage stopped.
    private static final int UNDELIVERED_ROWS = 2_000;

    private static final String BACKLOG_ROWS = "openwit_follower_lag_rows{follower=\"handoff\"}";
    private static final String BACKLOG_BYTES = "openwit_follower_lag_bytes{follower=\"handoff\"}";
    private static final String REPLAY_LINE = "WAL replay: .*}";

    private final DemoCluster cluster;
    private final PrintWriter out;
    private final List<LoadRun> loads = new ArrayList<>();

    /// @param lost acknowledged rows that storage lacks
    /// @param doubled stored copies beyond the first of each row
    private record Balance(long sent, long acknowledged, long stored, long lost, long doubled) {
        boolean isExact() {
            return sent == acknowledged && lost == 0 && doubled == 0;
        }
    }

    private record Found(long stored, long different, long acknowledged) {}

    /// @param cluster not started yet; the caller closes it
    public ClusterDemo(DemoCluster cluster, PrintWriter out) {
        this.cluster = cluster;
        this.out = out;
    }

    /// @param traffic how long the load runs before the failure
    /// @return whether every row was acknowledged, and is stored exactly once
    public boolean run(Duration traffic) throws CommandException, IOException, InterruptedException {
        print("starting Postgres, storage, a control node, two ingest nodes and a gateway …");
        print("  Kafka, gRPC, HTTP -> gateway -> bulk gRPC -> ingest nodes with WALs -> Arrow Flight -> storage");
        Stopwatch start = Stopwatch.createStarted();
        cluster.start();
        print("the nodes have found each other by gossip (%.1f s); warming up …", seconds(start));
        printPage();
        try {
            finish(send(options -> options.maxRequests(WARM_UP_REQUESTS)));
            awaitDelivery(INGEST_1, INGEST_2);
            print("sending logs, spans and points over gRPC, HTTP and Kafka for %d s …", traffic.toSeconds());
            List<LoadRun> healthy = send(options -> options.duration(traffic));
            Thread.sleep(traffic);
            List<LoadGeneratorReport> before = finish(healthy);
            List<LoadRun> failover = send(options -> options);
            killIngestNode();
            failover.forEach(LoadRun::stop);
            printWaits(before, finish(failover));
            recover();
            return printBalance();
        } finally {
            loads.forEach(LoadRun::close);
        }
    }

    /// Starts one load for each source.
    private List<LoadRun> send(UnaryOperator<LoadOptions> amount) throws IOException {
        int first = loads.size();
        for (Protocol protocol : Protocol.values()) {
            String address = Objects.requireNonNull(cluster.sources().get(protocol.label()));
            loads.add(DemoLoadStarter.start(amount.apply(LoadOptions.to(address, protocol)
                    .rowsPerSecond(ROWS_PER_SECOND_OF_A_SOURCE)
                    .rowsPerRequest(ROWS_PER_REQUEST)
                    .connections(protocol == Protocol.GRPC ? 1 : LoadRun.WORKERS_AT_A_RATE)
                    // A producer that times out on a slow machine could write its Kafka record twice.
                    .requestTimeout(STEP_LIMIT).grace(STEP_LIMIT).duration(STEP_LIMIT))));
        }
        return List.copyOf(loads.subList(first, loads.size()));
    }

    private List<LoadGeneratorReport> finish(List<LoadRun> runs)
            throws CommandException, IOException, InterruptedException {
        cluster.await("the answers to the producers", () -> runs.stream().allMatch(LoadRun::finished));
        return runs.stream().map(LoadRun::report).toList();
    }

    private void awaitDelivery(String... ingestNodes) throws CommandException, IOException, InterruptedException {
        cluster.await("the gateway to read Kafka", () -> cluster.broker.isReadBy(Demo.GROUP));
        for (String name : ingestNodes) {
            cluster.await(name + " to deliver its rows", () -> cluster.node(name).metric(BACKLOG_BYTES) == 0);
        }
    }

    private void killIngestNode() throws CommandException, IOException, InterruptedException {
        DemoNodeProcess storage = cluster.node(STORAGE);
        DemoNodeProcess ingest = cluster.node(INGEST_1);
        print("\nstopping storage under load, so that acknowledged rows wait in the WALs …");
        storage.stop();
        cluster.await("storage to stop", () -> !storage.process().isAlive());
        long backlog = ingest.metric(BACKLOG_ROWS) + UNDELIVERED_ROWS;
        cluster.await("a backlog in " + INGEST_1, () -> ingest.metric(BACKLOG_ROWS) >= backlog);
        print("kill -9 %d: %s dies while the producers keep sending", ingest.process().pid(), INGEST_1);
        Stopwatch sinceKill = Stopwatch.createStarted();
        ingest.kill();
        cluster.awaitRoutes(1);
        print("  after %4.1f s   the gateway sends all rows to %s", seconds(sinceKill), INGEST_2);
        cluster.await("gossip to notice the kill",
                () -> cluster.node(GATEWAY).admin.get("/api/cluster", ClusterPage.Members.class).members().stream()
                        .noneMatch(member -> member.node().equals(INGEST_1) && member.alive()));
        print("  after %4.1f s   gossip reports %s as lost", seconds(sinceKill), INGEST_1);
    }

    private void printWaits(List<LoadGeneratorReport> before, List<LoadGeneratorReport> during) {
        print("\nthe longest wait of a producer for its acknowledgement:");
        TextTable table = new TextTable().left("").right("before", "in the failover", "retries").left("");
        for (int source = 0; source < during.size(); source++) {
            LoadGeneratorReport report = during.get(source);
            table.add(report.protocol().label(), longestWait(before.get(source)), longestWait(report),
                    grouped(report.total().requestsRetried()),
                    report.protocol() == Protocol.KAFKA ? "(the broker acknowledges)" : "");
        }
        print(table);
    }

    private static String longestWait(LoadGeneratorReport report) {
        return grouped(Math.round(report.latency().maxNanos() / 1e6)) + " ms";
    }

    private void recover() throws CommandException, IOException, InterruptedException {
        DemoNodeProcess storage = cluster.node(STORAGE);
        DemoNodeProcess ingest = cluster.node(INGEST_1);
        print("\nthe producers have finished; starting storage again …");
        storage.restart();
        cluster.await("the restart of storage", storage::isReady);
        awaitDelivery(INGEST_2);
        print("%s has delivered its WAL, and storage still lacks %,d acknowledged rows",
                INGEST_2, balance(Protocol.values()).lost());
        print("starting %s again …", INGEST_1);
        Stopwatch sinceStart = Stopwatch.createStarted();
        ingest.restart();
        cluster.await("the restart of " + INGEST_1, ingest::isReady);
        print("  after %4.1f s   %s is ready", seconds(sinceStart), INGEST_1);
        awaitDelivery(INGEST_1);
        print("  after %4.1f s   %s has replayed its WAL; storage drops any batch that it has already",
                seconds(sinceStart), INGEST_1);
        cluster.awaitRoutes(2);
        print("  its log says   %s", ingest.findInLog(REPLAY_LINE).orElse("nothing about a replay"));
    }

    /// Compares the rows that producers have sent with those that SQL finds. Each row has its own number, so a doubled
    /// row cannot hide a lost one.
    private Balance balance(Protocol... sources) throws CommandException, InterruptedException {
        List<LoadGeneratorReport> reports = loads.stream().map(LoadRun::report)
                .filter(report -> List.of(sources).contains(report.protocol())).toList();
        AdminClient storage = cluster.node(STORAGE).admin;
        String rows = Stream.of(Signal.values()).map(signal -> rowsOf(signal, reports)).collect(joining(" union all "));
        Found found = storage.rows("select count(*) as stored, count(distinct (signal, run, seq)) as different,"
                + " count(distinct (signal, run, seq)) filter (is_acknowledged) as acknowledged from (" + rows + ")",
                Found.class, true, _ -> {}).getFirst();
        LoadCounts counts = reports.stream().map(LoadGeneratorReport::total).reduce(LoadCounts.NONE, LoadCounts::plus);
        return new Balance(counts.rowsSent(), counts.rowsAcknowledged(), found.stored,
                counts.rowsAcknowledged() - found.acknowledged, found.stored - found.different);
    }

    private static String rowsOf(Signal signal, List<LoadGeneratorReport> reports) {
        String runs = reports.stream().map(report -> "'" + report.runId() + "'").collect(joining(", "));
        String ranges = reports.stream()
                .flatMap(report -> Objects.requireNonNull(report.signals().get(signal)).acknowledged().stream()
                        .map(range -> " or run = '%s' and seq between %d and %d"
                                .formatted(report.runId(), range.first(), range.last())))
                .collect(joining());
        return """
                select '%1$s' as signal, attributes['load.run'] as run, attributes['load.seq']::bigint as seq,
                false%2$s as is_acknowledged from %1$s where run in (%3$s)""".formatted(signal.label(), ranges, runs);
    }

    private boolean printBalance() throws CommandException, InterruptedException {
        print("\nthe producers' rows, and those that SQL finds:");
        TextTable table = new TextTable().left("").right("sent", "acknowledged", "stored", "lost", "stored twice");
        boolean isExact = true;
        for (Protocol source : Protocol.values()) {
            Balance rows = balance(source);
            table.add(source.label(), grouped(rows.sent()), grouped(rows.acknowledged()), grouped(rows.stored()),
                    grouped(rows.lost()), grouped(rows.doubled()));
            isExact &= rows.isExact();
        }
        print(table);
        print("\n%s",
                isExact ? "every acknowledged row is stored exactly once" : "the counts do not agree: see the table");
        return isExact;
    }

    /// Prints what the user needs to try other faults.
    public void printProcesses() throws IOException {
        TextTable table =
                new TextTable().left("").right("pid").left("console", "configuration, with the log beside it");
        for (DemoNodeProcess node : cluster.nodes()) {
            table.add(node.name, node.process().pid(), node.admin.url(), node.configuration);
        }
        table.add("Kafka", cluster.broker.process().pid(), "", "");
        table.add("Postgres", cluster.postgresPid(), "", "");
        print("");
        print(table);
        print("\nin another terminal:");
        print("  ./openwit query --config %s 'select count(*) from logs'", cluster.node(STORAGE).configuration);
        print("  kill -9 %d", cluster.node(INGEST_2).process().pid());
        print("  ./openwit cluster --config %s", cluster.node(GATEWAY).configuration);
        print("  ./openwit run --config %s   # end this node yourself", cluster.node(INGEST_2).configuration);
        printPage();
    }

    private void printPage() {
        print("the cluster's page: %s/#/cluster", cluster.node(DemoCluster.CONTROL).admin.url());
    }

    private static double seconds(Stopwatch watch) {
        return watch.elapsed().toMillis() / 1e3;
    }

    private void print(TextTable table) {
        table.takeLines().forEach(line -> print("%s", line));
    }

    private void print(String form, Object... values) {
        out.println(String.format(Locale.ROOT, form, values));
        out.flush();
    }
}
