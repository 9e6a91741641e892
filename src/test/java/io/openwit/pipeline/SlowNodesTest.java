package io.openwit.pipeline;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Maps;
import com.google.common.collect.Table;
import com.google.common.io.Closer;
import io.openwit.base.model.Signal;
import io.openwit.cli.load.LoadGeneratorReport;
import io.openwit.cli.load.LoadOptions;
import io.openwit.cli.load.LoadOptions.Protocol;
import io.openwit.cli.load.LoadRun;
import io.openwit.follower.handoff.CutProxy;
import io.openwit.follower.handoff.CutProxy.Direction;
import io.openwit.guards.Effort;
import io.openwit.pipeline.Cluster.Place;
import io.openwit.pipeline.Cluster.Site;
import io.openwit.pipeline.KafkaLoad.Balance;
import io.openwit.pipeline.ProcessFaults.Fault;
import io.openwit.source.kafka.KafkaBroker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/// A cluster of processes takes rows from Kafka and over HTTP while its nodes are slow, half reachable or killed.
///
/// The tests share one cluster. A fault lasts until the cluster has reacted to it, so a slow machine only changes the
/// waits that the tests print.
@Tag(Effort.NIGHTLY)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SlowNodesTest {
    private static final Duration LIMIT = Duration.ofMinutes(5);
    private static final String GROUP = "slow-nodes";
    private static final List<String> GATEWAYS = List.of("g1", "g2");
    private static final List<String> INGEST = List.of("n1", "n2", "n3");
    private static final List<String> NODES = List.of("s1", "c1", "c2", "n1", "n2", "n3", "g1", "g2");
    private static final int ALL_PARTITIONS = 2 * KafkaLoad.PARTITIONS;
    private static final String ROUTING_CHANGES = "openwit_routing_changes_total";
    private static final String UNDELIVERED = "openwit_follower_lag_rows{follower=\"handoff\"}";
    private static final String NOT_ASKED = "openwit_possible_duplicates_total{reason=\"node_not_asked\"}";

    private final Closer resources = Closer.create();
    private final Random random = new Random(Effort.SEED);

    /// By the node that connects, and by its peer.
    private final Table<String, String, CutProxy> links = HashBasedTable.create();

    private final List<CutProxy> lossyLinks = new ArrayList<>();

    /// By gateway.
    private final Map<String, LoadRun> clients = new TreeMap<>();

    private Path directory;
    private ProcessFaults faults;
    private KafkaBroker broker;
    private Cluster cluster;
    private KafkaLoad kafka;
    private Loads loads;
    private long earlierRoutingChanges;

    /// A gateway that reads logs, which only their offsets identify, and the other gateway.
    private String victim;
    private String survivor;

    /// When the test's fault began or ended. The printed waits count from here.
    private long sinceNanos;

    @BeforeAll
    void startCluster(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path temporary) throws Exception {
        directory = temporary;
        faults = new ProcessFaults(directory.resolve("faults"));
        broker = new KafkaBroker(Files.createDirectory(directory.resolve("kafka")));
        resources.register(broker::close);
        broker.create(KafkaLoad.LOGS, KafkaLoad.PARTITIONS);
        broker.create(KafkaLoad.SPANS, KafkaLoad.PARTITIONS);
        Map<String, Map<String, String>> settings = new HashMap<>();
        settings.put("g1", kafkaSource("auto"));
        settings.put("g2", kafkaSource("java"));
        settings.put("s1", Map.of("storage_node.flight.bind_addr", "127.0.0.1:" + link(List.of("n3"), "s1")));
        for (String name : INGEST) {
            settings.put(name, Map.of("ingest_node.port", Integer.toString(link(GATEWAYS, name))));
        }
        Map<String, Place> places = new HashMap<>();
        for (String name : NODES) {
            places.put(name, new Place("127.0.0.1", faults.wrapper(name)));
        }
        cluster = new Cluster(directory, new Site("127.0.0.1", places), settings, NODES.toArray(String[]::new));
        resources.register(cluster::close);
    }

    private Map<String, String> kafkaSource(String client) {
        return Map.of(
                "ingestion.sources.kafka.enabled", "true",
                "ingestion.kafka.client", client,
                "ingestion.kafka.group_id", GROUP,
                "ingestion.kafka.brokers", broker.address(),
                "ingestion.kafka.topics", "[{pattern: \"otlp_{signal}_{tenant}\"}]",
                "ingestion.kafka.properties.session.timeout.ms", "10000");
    }

    /// Chooses the port of a node, and gives each of its callers a proxy.
    private int link(List<String> callers, String node) throws IOException {
        int port = ReservedPorts.next();
        for (String caller : callers) {
            CutProxy proxy = faults.proxy(caller, port);
            resources.register(proxy::close);
            links.put(caller, node, proxy);
        }
        return port;
    }

    @BeforeEach
    void startLoad(TestInfo test) throws Exception {
        earlierRoutingChanges = sumOfGateways(ROUTING_CHANGES);
        kafka = new KafkaLoad(broker);
        loads = new Loads(random);
        cluster.awaitRouted(3);
        for (String gateway : GATEWAYS) {
            until(() -> partitions(gateway) == ALL_PARTITIONS / 2);
            clients.put(gateway, loads.start(LoadOptions.to("http://" + node(gateway).server("http"), Protocol.HTTP)
                    .signals(Signal.LOGS).rowsPerRequest(10).rowsPerSecond(20).connections(8).grace(LIMIT)));
        }
        until(progress(GATEWAYS));
        boolean firstReadsLogs = node("g1").admin("/metrics").lines()
                .anyMatch(line -> line.startsWith("openwit_kafka_lag") && line.contains(KafkaLoad.LOGS));
        victim = firstReadsLogs ? "g1" : "g2";
        survivor = firstReadsLogs ? "g2" : "g1";
        print(test.getDisplayName() + " at " + Instant.now());
        sinceNanos = System.nanoTime();
    }

    @AfterEach
    void stopLoad() throws Exception {
        kafka.close();
        loads.close();
        repair();
    }

    @AfterAll
    void stopCluster() throws IOException {
        resources.close();
    }

    @Test
    void spansThatAProducerRepeatsAreStoredOnce() throws Exception {
        kafka.send(500);

        Balance balance = assertStoredOnce();
        // On a slow machine a gateway may leave the node that has the first copy.
        if (sumOfGateways(ROUTING_CHANGES) == earlierRoutingChanges) {
            assertThat(balance.repeatsStored()).isZero();
        }
    }

    @Test
    void aBacklogIsStoredOnceAlthoughAnswersAreLost() throws Exception {
        INGEST.forEach(name -> links.column(name).values().forEach(link -> lose(link, Direction.ANSWERS)));
        kafka.send(500);
        SECONDS.sleep(10);
        for (String gateway : GATEWAYS) {
            links.get(gateway, "n1").endConnections();
            links.get(gateway, "n2").endConnections();
        }
        SECONDS.sleep(10);

        assertStoredOnce();
    }

    @Test
    void aBacklogIsStoredOnceByColdNodesThatRunForAnEighthOfTheTime() throws Exception {
        List<String> cold = Stream.concat(GATEWAYS.stream(), INGEST.stream()).toList();
        for (String name : cold) {
            node(name).stop();
        }
        kafka.send(500);
        Callable<Boolean> isRead = kafka.mark(GROUP);

        List<Future<?>> starts = new ArrayList<>();
        cold.forEach(name -> starts.add(inBackground(() -> node(name).startAgain())));
        until(() -> cold.stream().allMatch(name -> node(name).isAlive()));
        Future<?> read = inBackground(() -> measure("the backlog is read", isRead));
        signal("STOP", cold);
        // A slow machine does the rest at its full speed.
        for (int turn = 0; !read.isDone() && elapsed().toSeconds() < 90; turn++) {
            List<String> running = cold.stream().skip(turn % 8).limit(1).toList();
            signal("CONT", running);
            MILLISECONDS.sleep(100);
            signal("STOP", running);
        }
        signal("CONT", cold);
        for (Future<?> start : starts) {
            start.get();
        }
        read.get();

        print("routing_changes=" + sumOfGateways(ROUTING_CHANGES));
        assertStoredOnce();
    }

    @Test
    void rowsArriveWhileEachIngestNodeStandsStillForFourSecondsOfSix() throws Exception {
        signal("STOP", INGEST);
        Future<?> served = inBackground(() -> measure("rows arrive from all sources", progress(GATEWAYS)));
        for (int turn = 0; turn < 12 || !served.isDone(); turn++) {
            List<String> running = List.of(INGEST.get(turn % INGEST.size()));
            signal("CONT", running);
            SECONDS.sleep(2);
            signal("STOP", running);
        }

        served.get();
        print("routing_changes=" + (sumOfGateways(ROUTING_CHANGES) - earlierRoutingChanges));
        assertStoredOnce();
    }

    @Test
    void anIngestNodeIsLeftOutUntilItsFsyncEnds() throws Exception {
        faults.begin("n2", Fault.FSYNC_HANGS);

        measure("n2 is left out", () -> sumOfGateways("openwit_routed_nodes") == 4);
        measure("the table says why", () -> tableHas("n2 +ingest +failing .* 0.0 % .*wal-stalled"));
        measure("rows arrive from all sources", progress(GATEWAYS));
        for (int second = 0; second < 10; second++) {
            assertThat(sumOfGateways("openwit_routed_nodes")).as("nodes in both routing tables").isLessThan(5);
            SECONDS.sleep(1);
        }
        assertStoredOnce();
        measure("the alarm has ended", () -> !tableHas("wal-stalled"));
    }

    @Test
    void aGatewayThatIsCutOffIsNotReadyAndGivesUpItsPartitions() throws Exception {
        links.row(victim).values().forEach(CutProxy::hold);

        measure(victim + " is not ready", () -> !isReady(victim));
        measure(survivor + " has all partitions", () -> partitions(survivor) == ALL_PARTITIONS);
        measure(survivor + " serves Kafka and its clients", progress(List.of(survivor)));
        until(() -> tableHas(victim + " +gateway +cut off .*gateway-cut-off"));
        // The proxies deliver the old batches of the victim after the survivor has stored their records.
        assertStoredOnce();
        measure(victim + " reads Kafka again", () -> isReady(victim) && partitions(victim) > 0);
    }

    @Test
    void gatewaysThatAreAllCutOffStayReadyAndGiveARetryableAnswer() throws Exception {
        GATEWAYS.forEach(gateway -> links.row(gateway).values().forEach(CutProxy::hold));

        measure("a client gets 503", () -> Otlp.post(node("g1"), "logs", Otlp.logs("cut", 0, 2)).statusCode() == 503);
        until(() -> tableHas("g1 .*gateway-cut-off") && tableHas("g2 .*gateway-cut-off"));
        measure("both are ready", () -> isReady("g1") && isReady("g2"));
        assertStoredOnce();
    }

    @Test
    void theTableShowsNoShareForAnIngestNodeThatNoGatewayReaches() throws Exception {
        links.column("n1").values().forEach(CutProxy::hold);

        measure("the table shows it", () -> tableHas("n1 +ingest +failing .* 0.0 % "));
        until(() -> tableHas("n2 +ingest +ready .* 50.0 % "));
        measure("rows arrive from all sources", progress(GATEWAYS));
        assertStoredOnce();
    }

    @Test
    void theDrainOfANodeThatFallsSilentWithUndeliveredRowsFails() throws Exception {
        links.get("n3", "s1").hold();
        until(() -> node("n3").metric(UNDELIVERED) > 100);
        try {
            Future<?> silenced = inBackground(() -> {
                until(() -> node("n3").admin("/health/ready").contains("draining"));
                faults.begin("n3", Fault.UDP_IS_LOST);
            });
            Ended drain = command("drain", "n3");
            silenced.get();

            assertThat(drain.code()).as(drain.out()).isEqualTo(1);
            assertThat(drain.errors()).contains("n3 does not answer, and has not reported that it is drained");
            repair();
            measure("a second drain succeeds", () -> command("drain", "n3").out().contains("n3 is empty"));
        } finally {
            command("undrain", "n3");
        }
        assertStoredOnce();
    }

    @Test
    void aNodeLogsHowManyUndeliveredRowsItReplays() throws Exception {
        lose(links.get("n3", "s1"), Direction.DATA);
        kafka.send(300);
        until(() -> node("n3").metric(UNDELIVERED) > 100);
        kafka.close();
        loads.finish();
        until(() -> broker.isReadBy(GROUP));
        List.of("n1", "n2").forEach(name -> node(name).awaitDone("handoff", LIMIT));
        long undelivered = (long) node("n3").metric(UNDELIVERED);
        int logged = node("n3").errors().length();

        node("n3").kill();
        node("n3").startAgain();

        until(() -> node("n3").errors().indexOf("WAL replay: rows=", logged) >= 0);
        print("undelivered=" + undelivered);
        assertThat(node("n3").errors().substring(logged)).containsOnlyOnce("WAL replay: rows=" + undelivered + " ");
        assertStoredOnce();
    }

    @Test
    void theRecordsOfAKilledGatewayAreStoredOnce() throws Exception {
        storeWithoutCommitAndKill(victim);

        measure(survivor + " serves Kafka and its clients", progress(List.of(survivor)));
        assertStoredOnce();
    }

    @Test
    void theRecordsOfAGatewayThatWakesAfterItHasLostItsPartitionsAreStoredOnce() throws Exception {
        signal("STOP", List.of(victim));
        measure(survivor + " serves Kafka and its clients", progress(List.of(survivor)));
        // The two gateways then send the same records to different nodes.
        links.get(survivor, "n1").hold();
        until(() -> node(survivor).metric("openwit_routed_nodes") == 2);
        kafka.send(200);
        until(kafka.mark(GROUP));

        assertStoredOnce();
    }

    @Test
    void possibleDuplicatesAreCountedIfAnIngestNodeDiesWithAGatewayAndStaysAway() throws Exception {
        double before = node(survivor).metric(NOT_ASKED);

        storeWithoutCommitAndKill(victim, "n3");

        measure("the alarm is on", () -> node(survivor).admin("/health/ready").contains("kafka-duplicates-possible"));
        measure(survivor + " serves Kafka and its clients", progress(List.of(survivor)));
        assertThat(elapsed()).as("Kafka's wait for n3").isGreaterThan(Duration.ofMinutes(1));
        Balance balance = repairAndCount();
        long counted = (long) (node(survivor).metric(NOT_ASKED) - before);
        print("possible_duplicates=" + counted);
        assertThat(counted).isPositive().isGreaterThanOrEqualTo(balance.doubled());
    }

    /// Kills the nodes when the victim has sent records whose answers are lost.
    private void storeWithoutCommitAndKill(String... names) throws Exception {
        links.row(victim).values().forEach(link -> lose(link, Direction.ANSWERS));
        kafka.send(200);
        SECONDS.sleep(2);
        for (String name : names) {
            node(name).kill();
        }
        sinceNanos = System.nanoTime();
    }

    private void lose(CutProxy link, Direction direction) {
        link.lose(direction);
        lossyLinks.add(link);
    }

    private Balance assertStoredOnce() throws Exception {
        Balance balance = repairAndCount();
        assertThat(balance.doubled()).as("rows from Kafka that are stored twice").isZero();
        return balance;
    }

    /// Ends the faults and then the load, and checks that storage has all rows.
    private Balance repairAndCount() throws Exception {
        repair();
        measure("after the repair, all nodes take rows", () -> sumOfGateways("openwit_routed_nodes") == 6);
        kafka.close();
        measure("after the repair, Kafka is read", () -> broker.isReadBy(GROUP));
        loads.finish();
        INGEST.forEach(name -> node(name).awaitDone("handoff", LIMIT));
        Balance balance = kafka.balance(sql());
        print("Kafka: " + balance);
        for (String gateway : GATEWAYS) {
            checkClient(gateway);
        }
        assertThat(balance.lost()).as("rows from Kafka that are lost").isZero();
        return balance;
    }

    private void checkClient(String gateway) throws Exception {
        LoadGeneratorReport report = clients.get(gateway).report();
        String ofRun = " from logs where attributes['load.run'] = '" + report.runId() + "'";
        long stored = sql().number("select count(distinct attributes['load.seq']::bigint)" + ofRun);
        long doubled = sql().number("select count(*)" + ofRun) - stored;
        long retried = report.total().requestsRetried();
        print("client of %s: rows=%d doubled=%d retried=%d max_ms=%d"
                .formatted(gateway, stored, doubled, retried, report.latency().maxNanos() / 1_000_000));
        assertThat(stored).as(report.text()).isEqualTo(report.total().rowsAcknowledged());
        assertThat(report.total().rowsRefused()).as(report.text()).isZero();
        // A client's retry is stored again if the node with the first copy is out of reach.
        if (retried == 0) {
            assertThat(doubled).as(report.text()).isZero();
        }
    }

    private void repair() throws Exception {
        sinceNanos = System.nanoTime();
        links.values().forEach(CutProxy::release);
        while (!lossyLinks.isEmpty()) {
            lossyLinks.removeLast().endConnections();
        }
        for (String name : NODES) {
            faults.endAll(name);
            if (!node(name).isAlive()) {
                node(name).startAgain();
            }
            signal("CONT", List.of(name));
        }
    }

    /// The condition that all partitions and the clients of these gateways have had new rows accepted.
    private Callable<Boolean> progress(List<String> gateways) {
        Map<String, Long> before = Maps.toMap(gateways, this::acknowledged);
        Callable<Boolean> isRead = kafka.mark(GROUP);
        return () -> gateways.stream().allMatch(name -> acknowledged(name) > before.get(name)) && isRead.call();
    }

    private long acknowledged(String gateway) {
        return clients.get(gateway).progress().counts().rowsAcknowledged();
    }

    private boolean isReady(String name) throws Exception {
        return node(name).admin("/health/ready").contains("\"ready\" : true");
    }

    private int partitions(String gateway) throws Exception {
        return (int) node(gateway).metric("openwit_kafka_partitions");
    }

    private long sumOfGateways(String metric) throws Exception {
        return (long) (node("g1").metric(metric) + node("g2").metric(metric));
    }

    /// Whether `openwit cluster` prints a line with this pattern.
    private boolean tableHas(String pattern) throws Exception {
        return Pattern.compile(pattern).matcher(command("cluster").out()).find();
    }

    private Ended command(String... words) throws Exception {
        Stream<String> url = Stream.of("--url", node("c1").url("admin", "").toString());
        return Ended.openwit(directory, Stream.concat(Stream.of(words), url).toArray(String[]::new));
    }

    private void signal(String signal, List<String> names) throws Exception {
        for (String name : names) {
            PostgresProcess.signal(signal, node(name).pid());
        }
    }

    private NodeProcess node(String name) {
        return cluster.process(name);
    }

    private Sql sql() {
        return Sql.of(node("s1"));
    }

    private void measure(String what, Callable<Boolean> condition) {
        until(condition);
        print(what + ": waited_ms=" + elapsed().toMillis());
    }

    private Duration elapsed() {
        return Duration.ofNanos(System.nanoTime() - sinceNanos);
    }

    private static void until(Callable<Boolean> condition) {
        await().atMost(LIMIT).pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(250)).until(condition);
    }

    private static Future<?> inBackground(ClusterEvents.Event event) {
        FutureTask<Void> task = new FutureTask<>(() -> {
            event.happen();
            return null;
        });
        Thread.ofPlatform().daemon().start(task);
        return task;
    }

    private static void print(String line) {
        System.out.println("cluster: " + line);
    }
}
