package io.openwit.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Maps;
import com.google.common.collect.Table;
import com.google.common.io.Closer;
import io.openwit.cli.load.LoadGeneratorReport;
import io.openwit.cli.load.LoadOptions;
import io.openwit.cli.load.LoadOptions.Protocol;
import io.openwit.cli.load.LoadRun;
import io.openwit.model.Signal;
import io.openwit.net.CutProxy;
import io.openwit.net.CutProxy.Direction;
import io.openwit.nodes.Cluster.Place;
import io.openwit.nodes.Cluster.Site;
import io.openwit.nodes.KafkaLoad.Balance;
import io.openwit.source.kafka.KafkaBroker;
import io.openwit.source.kafka.KafkaClients;
import io.openwit.testing.Effort;
import io.openwit.testing.ReservedPorts;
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
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/// A [Cluster] of processes whose links, disks and gossip can fail. The tests of a subclass share the cluster, and each
/// test has its own load from Kafka and over HTTP.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ClusterUnderLoad {
    static final Duration LIMIT = Duration.ofMinutes(5);
    static final String GROUP = "slow-nodes";
    static final List<String> GATEWAYS = List.of("g1", "g2");
    static final List<String> INGEST = List.of("n1", "n2", "n3");
    static final List<String> NODES = List.of("s1", "c1", "c2", "n1", "n2", "n3", "g1", "g2");
    static final int ALL_PARTITIONS = 2 * KafkaLoad.PARTITIONS;
    static final String ROUTING_CHANGES = "openwit_routing_changes_total";

    private final Closer resources = Closer.create();
    private final Random random = new Random(Effort.SEED);

    /// By the node that connects, and by its peer.
    final Table<String, String, CutProxy> links = HashBasedTable.create();

    private final List<CutProxy> lossyLinks = new ArrayList<>();

    /// By gateway.
    private final Map<String, LoadRun> clients = new TreeMap<>();

    private Path directory;
    ProcessFaults faults;
    KafkaBroker broker;
    private Cluster cluster;
    KafkaLoad kafka;
    Loads loads;
    long earlierRoutingChanges;

    /// A gateway that reads logs, which only their offsets identify, and the other gateway.
    String victim;
    String survivor;

    /// When the test's fault began or ended. The printed waits count from here.
    long sinceNanos;

    @BeforeAll
    void startCluster(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path temporary) throws Exception {
        directory = temporary;
        faults = new ProcessFaults(directory.resolve("faults"));
        broker = new KafkaBroker(Files.createDirectory(directory.resolve("kafka")));
        resources.register(broker::close);
        broker.create(KafkaLoad.LOGS, KafkaLoad.PARTITIONS);
        broker.create(KafkaLoad.SPANS, KafkaLoad.PARTITIONS);
        Map<String, Map<String, String>> settings = new HashMap<>();
        settings.put("g1", kafkaSource(KafkaClients.librdkafkaIfInstalled()));
        settings.put("g2", kafkaSource("java"));
        settings.put("s1", Map.of("storage_node.flight.bind_addr", "127.0.0.1:" + link(INGEST, "s1")));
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

    void lose(CutProxy link, Direction direction) {
        link.lose(direction);
        lossyLinks.add(link);
    }

    Balance assertStoredOnce() throws Exception {
        Balance balance = repairAndCount();
        assertThat(balance.doubled()).as("rows from Kafka that are stored twice").isZero();
        return balance;
    }

    /// Ends the faults and then the load, and checks that storage has all rows.
    Balance repairAndCount() throws Exception {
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

    void repair() throws Exception {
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
    Callable<Boolean> progress(List<String> gateways) {
        Map<String, Long> before = Maps.toMap(gateways, this::acknowledged);
        Callable<Boolean> isRead = kafka.mark(GROUP);
        return () -> gateways.stream().allMatch(name -> acknowledged(name) > before.get(name)) && isRead.call();
    }

    private long acknowledged(String gateway) {
        return clients.get(gateway).progress().counts().rowsAcknowledged();
    }

    boolean isReady(String name) throws Exception {
        return node(name).admin("/health/ready").contains("\"ready\" : true");
    }

    int partitions(String gateway) throws Exception {
        return (int) node(gateway).metric("openwit_kafka_partitions");
    }

    long sumOfGateways(String metric) throws Exception {
        return (long) (node("g1").metric(metric) + node("g2").metric(metric));
    }

    /// Whether `openwit cluster` prints a line with this pattern.
    boolean tableHas(String pattern) throws Exception {
        return Pattern.compile(pattern).matcher(command("cluster").out()).find();
    }

    Ended command(String... words) throws Exception {
        Stream<String> url = Stream.of("--url", node("c1").url("admin", "").toString());
        return Ended.openwit(directory, Stream.concat(Stream.of(words), url).toArray(String[]::new));
    }

    void signal(String signal, List<String> names) throws Exception {
        for (String name : names) {
            PostgresProcess.signal(signal, node(name).pid());
        }
    }

    NodeProcess node(String name) {
        return cluster.process(name);
    }

    private Sql sql() {
        return Sql.of(node("s1"));
    }

    void measure(String what, Callable<Boolean> condition) {
        until(condition);
        print(what + ": waited_ms=" + elapsed().toMillis());
    }

    Duration elapsed() {
        return Duration.ofNanos(System.nanoTime() - sinceNanos);
    }

    static void until(Callable<Boolean> condition) {
        await().atMost(LIMIT).pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(250)).until(condition);
    }

    static Future<?> inBackground(ClusterEvents.Event event) {
        FutureTask<Void> task = new FutureTask<>(() -> {
            event.happen();
            return null;
        });
        Thread.ofPlatform().daemon().start(task);
        return task;
    }

    static void print(String line) {
        System.out.println("cluster: " + line);
    }
}
