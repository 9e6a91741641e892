package io.openwit.nodes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.openwit.net.CutProxy;
import io.openwit.nodes.NodeProcess.How;
import io.openwit.testing.Effort;
import io.openwit.testing.ReservedPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// A whole cluster of real nodes that find each other by gossip: 2 gateways, 3 ingest nodes, 1 storage node, 2 control
/// nodes, and a Postgres. In a nightly run each node is a process. In a build only the nodes that a test will kill are
/// processes, and the others run in the test's JVM.
final class Cluster implements AutoCloseable {
    static final Duration LIMIT = Duration.ofMinutes(2);

    /// Long enough for the gateways to read the last answers of a stopped node, and too short for them to leave it out.
    private static final Duration FROZEN = Duration.ofSeconds(1);

    /// The roles of the nodes, in the order in which they start: a gateway waits for an ingest node.
    private static final Map<String, String> ROLES = new LinkedHashMap<>();

    static {
        ROLES.put("s1", "storage");
        ROLES.put("c1", "control");
        ROLES.put("c2", "control");
        ROLES.put("n1", "ingest");
        ROLES.put("n2", "ingest");
        ROLES.put("n3", "ingest");
        ROLES.put("g1", "gateway");
        ROLES.put("g2", "gateway");
    }

    /// Where the nodes run.
    ///
    /// @param address of all nodes that are not elsewhere
    /// @param elsewhere nodes that have an address of their own, by name
    record Site(String address, Map<String, Place> elsewhere) {
        static final Site LOOPBACK = new Site("127.0.0.1", Map.of());

        private String addressOf(String node) {
            Place place = elsewhere.get(node);
            return place == null ? address : place.address();
        }
    }

    /// @param wrapper a command that runs the node at this address
    record Place(String address, List<String> wrapper) {}

    final PostgresProcess postgres;
    private final CutProxy toPostgres;
    private final Site site;
    private final Map<String, Map<String, String>> overrides;
    private final Path directory;
    private final Path secret;
    private final String seeds;
    private final Map<String, String> gossip = new LinkedHashMap<>();
    private final Set<String> processes;
    private final Map<String, RunningNode> nodes = new LinkedHashMap<>();

    /// Starts all nodes, and waits until both gateways send rows to all ingest nodes.
    ///
    /// @param victims the nodes that the test kills or pauses, or that run elsewhere
    Cluster(Path directory, Site site, String... victims) throws IOException {
        this(directory, site, Map.of(), victims);
    }

    /// @param overrides further settings, by the name of the node
    Cluster(Path directory, Site site, Map<String, Map<String, String>> overrides, String... victims)
            throws IOException {
        this.overrides = overrides;
        processes = Effort.isNightly() ? ROLES.keySet() : Set.of(victims);
        this.directory = directory;
        this.site = site;
        secret = Files.writeString(directory.resolve("gossip.secret"), "0123456789abcdef".repeat(4));
        for (String name : ROLES.keySet()) {
            gossip.put(name, site.addressOf(name) + ":" + ReservedPorts.next());
        }
        seeds = "[" + gossip.get("n1") + ", " + gossip.get("n2") + "]";
        postgres = new PostgresProcess(directory.resolve("postgres"));
        // Postgres listens on loopback alone.
        toPostgres = new CutProxy(
                InetAddress.getByName(site.address()), URI.create(postgres.connectionString()).getPort());
        try {
            start("s1");
            start("c1", "n1", "n2", "n3");
            awaitLeading("c1");
            start("c2", "g1", "g2");
            awaitRouted(3);
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    private void start(String... names) throws IOException {
        List<NodeProcess> starting = new ArrayList<>();
        for (String name : names) {
            if (processes.contains(name)) {
                Place place = site.elsewhere().get(name);
                How how = place == null ? How.plain() : How.plain().in(place.wrapper());
                starting.add(NodeProcess.launch(how, directory, ROLES.get(name), settings(name)));
                nodes.put(name, starting.getLast());
            }
        }
        for (String name : names) {
            if (!processes.contains(name)) {
                nodes.put(name, NodeInJvm.start(directory, ROLES.get(name), settings(name)));
            }
        }
        for (NodeProcess node : starting) {
            node.awaitReady();
        }
    }

    private Map<String, String> settings(String name) {
        Map<String, String> settings = Shape.withoutPostgres(directory.resolve(name), name);
        settings.put("networking.gossip.listen_addr", String.valueOf(gossip.get(name)));
        settings.put("networking.gossip.seeds", seeds);
        settings.put("networking.gossip.secret_file", secret.toString());
        settings.put("storage_node.sql.memory_bytes", "256MiB");
        settings.put("processing.dedup.max_entries", "65536");
        if (!site.equals(Site.LOOPBACK)) {
            settings.put("security.allow_unauthenticated", "true");
            settings.put("ingest_node.bind", site.addressOf(name));
            settings.put("storage_node.flight.bind_addr", site.addressOf(name) + ":0");
            settings.put("admin.bind", site.addressOf(name));
        }
        String role = ROLES.get(name);
        if ("ingest".equals(role) || "control".equals(role)) {
            settings.put("metastore.postgres.connection_string", postgres.connectionString()
                    .replaceFirst("@[^/]+", "@" + site.address() + ":" + toPostgres.port()));
        }
        if ("ingest".equals(role)) {
            settings.put("handoff.flight.endpoint", "grpc://" + node("s1").server("flight"));
        }
        settings.putAll(overrides.getOrDefault(name, Map.of()));
        return settings;
    }

    /// A victim, until it has been started again.
    NodeProcess process(String name) {
        return (NodeProcess) node(name);
    }

    /// Kills an ingest node while a batch waits for its answer. Otherwise the gateways' probes may find the node dead
    /// before any batch is offered to it.
    void killDuringBatch(String name) throws IOException, InterruptedException {
        long pid = process(name).pid();
        String inFlight = "openwit_bulk_in_flight_bytes{node=\"" + process(name).server("bulk") + "\"}";
        await("a batch waits for " + name).atMost(LIMIT).until(() -> {
            awaitRouted(3);
            PostgresProcess.signal("STOP", pid);
            Thread.sleep(FROZEN);
            for (RunningNode gateway : of("gateway")) {
                if (gateway.metric(inFlight) > 0) {
                    return true;
                }
            }
            PostgresProcess.signal("CONT", pid);
            return false;
        });
        process(name).kill();
    }

    /// Starts a victim after its end.
    void startAgain(String name) throws IOException {
        if (Effort.isNightly()) {
            node(name).startAgain();
        } else {
            nodes.put(name, process(name).startAgainInJvm());
        }
    }

    private RunningNode node(String name) {
        RunningNode node = nodes.get(name);
        if (node == null) {
            throw new IllegalStateException("not started: " + name);
        }
        return node;
    }

    List<RunningNode> of(String role) {
        return nodes.entrySet().stream()
                .filter(node -> role.equals(ROLES.get(node.getKey())))
                .map(Map.Entry::getValue)
                .toList();
    }

    /// Waits until each gateway sends new rows to this many ingest nodes.
    ///
    /// @return how long that took
    Duration awaitRouted(int count) {
        long start = System.nanoTime();
        for (RunningNode gateway : of("gateway")) {
            await().atMost(LIMIT)
                    .pollInterval(Duration.ofMillis(100))
                    .until(() -> gateway.metric("openwit_routed_nodes") == count);
        }
        return Duration.ofNanos(System.nanoTime() - start);
    }

    /// Lets `c1` lead. It starts first, but on a busy machine its lease may have passed to `c2`.
    void letFirstLead() throws IOException, InterruptedException {
        if (node("c1").metric("openwit_control_leading") != 1) {
            node("c2").stop();
            awaitLeading("c1");
            node("c2").startAgain();
        }
    }

    void awaitLeading(String controlNode) {
        await().atMost(LIMIT)
                .pollInterval(Duration.ofMillis(200))
                .until(() -> node(controlNode).metric("openwit_control_leading") == 1);
    }

    /// Batches that the gateways have offered to an ingest node in vain, and then to another one.
    long batchesWithoutAnswer() throws IOException, InterruptedException {
        long batches = 0;
        for (RunningNode gateway : of("gateway")) {
            batches += Math.max(0, (long) gateway.metric("openwit_reroutes_total{reason=\"no_answer\"}"));
        }
        return batches;
    }

    /// Restarts each node in turn as docs/cluster.md describes it.
    void restartAll() throws IOException, InterruptedException {
        for (String name : ROLES.keySet()) {
            RunningNode node = node(name);
            boolean drains = "ingest".equals(ROLES.get(name));
            if (drains) {
                command(node, "drain");
                await().atMost(LIMIT).until(() -> node.admin("/api/cluster").contains("\"state\" : \"drained\""));
            }
            node.stop();
            node.startAgain();
            if (drains) {
                command(node, "undrain");
                awaitRouted(3);
            }
        }
    }

    static void command(RunningNode node, String what) throws IOException, InterruptedException {
        URI uri = node.url("admin", "/api/cluster/" + what);
        var answer = Otlp.HTTP.send(
                HttpRequest.newBuilder(uri).POST(HttpRequest.BodyPublishers.noBody()).build(),
                BodyHandlers.ofString(UTF_8));
        assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
    }

    /// Stops all nodes after storage has everything.
    ///
    /// @return the data directory of storage
    Path finish() throws InterruptedException {
        of("ingest").forEach(node -> node.awaitDone("handoff", LIMIT));
        for (RunningNode node : new ArrayList<>(nodes.values()).reversed()) {
            node.stop();
        }
        return directory.resolve("s1");
    }

    @Override
    public void close() throws IOException {
        new ArrayList<>(nodes.values()).reversed().forEach(RunningNode::close);
        toPostgres.close();
        postgres.close();
    }
}
