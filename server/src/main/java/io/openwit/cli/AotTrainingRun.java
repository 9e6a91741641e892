package io.openwit.cli;

import io.openwit.cli.demo.BenchNode;
import io.openwit.cli.demo.DemoLoadStarter;
import io.openwit.cli.demo.DiscardingFlightServer;
import io.openwit.cli.load.KafkaTopicWriter;
import io.openwit.cli.load.KafkaTopicWriter.Content;
import io.openwit.cli.load.LoadGeneratorReport;
import io.openwit.cli.load.LoadOptions;
import io.openwit.cli.load.LoadOptions.Protocol;
import io.openwit.cli.load.LoadRun;
import io.openwit.keys.ConfigException;
import io.openwit.model.FailureText;
import io.openwit.model.TenantId;
import io.openwit.process.CommandException;
import io.openwit.source.kafka.broker.KafkaBrokerProcess;
import io.openwit.source.kafka.client.Librdkafka;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.logging.Logger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The run from which the JVM makes the AOT cache. It sends each kind of request to a node that hands off over Flight
/// and has an OTLP output, to one with storage inside, and to a cluster. Further nodes read Kafka, one with each
/// client. All ports are free ones of loopback.
///
/// The amounts are counts and not times, because the JVM keeps the profile of a method only after enough calls.
///
/// Design note: the package has no cache, because a cache fits only one build of the JDK. It does not train by itself
/// either: that would delay each upgrade and container, or double the memory beside a node.
///
/// Source: JEP 483 and JEP 515.
final class AotTrainingRun {
    private static final Logger LOG = Logger.getLogger(AotTrainingRun.class.getName());

    /// Generous, because the machine may be busy.
    private static final Duration ROUND_LIMIT = Duration.ofMinutes(5);

    private static final List<TenantId> TENANTS =
            IntStream.range(0, 4).mapToObj(number -> new TenantId("tenant" + number)).toList();

    /// Each round goes through both sources at once, with all signals in turn.
    private static final List<Round> TO_FLIGHT = List.of(
            new Round(100, 30, 2, options -> options.gzip(true).duplicates(0.2).tenants(TENANTS)),
            new Round(1_000, 120, 4, options -> options),
            new Round(10, 600, 32, options -> options));

    private static final List<Round> TO_STORAGE = List.of(
            new Round(1_000, 30, 4, options -> options),
            new Round(50, 60, 8, options -> options.duplicates(0.05)));

    private static final List<Round> TO_CLUSTER = List.of(new Round(100, 150, 2, options -> options));

    /// Each has a topic with this many rows.
    private static final Map<Content, Integer> KAFKA_ROWS = Map.of(
            Content.LINE, 40_000, Content.OTLP_SPAN, 20_000, Content.OTLP_LOG, 5_000, Content.OTLP_POINT, 5_000,
            Content.OTLP_500_SPANS, 20_000, Content.OTLP_500_LOGS, 10_000);

    private static final int PARTITIONS = 2;

    /// @param requests for each source
    private record Round(int rowsPerRequest, int requests, int connections, UnaryOperator<LoadOptions> more) {}

    private AotTrainingRun() {}

    /// Returns when all nodes have stopped.
    ///
    /// @param directory for the data of the nodes; the caller deletes it
    /// @param commands runs commands against the admin port with this URL
    /// @throws CommandException a node did not take all rows
    static void run(Path directory, Consumer<String> commands)
            throws CommandException, ConfigException, IOException, InterruptedException {
        // The broker takes many seconds to start. If the training fails, the broker ends with this process.
        FutureTask<KafkaBrokerProcess> starting =
                new FutureTask<>(() -> new KafkaBrokerProcess(Files.createDirectory(directory.resolve("broker")), ""));
        Thread.ofPlatform().daemon().name("start-broker").start(starting);
        try (DiscardingFlightServer endpoint = new DiscardingFlightServer();
                BenchNode node = node(
                        directory.resolve("flight"),
                        DiscardingFlightServer.asStorage(endpoint.port()),
                        DiscardingFlightServer.asOutput(endpoint.port()))) {
            train(node, TO_FLIGHT);
        }
        try (BenchNode node = node(directory.resolve("storage"), "storage_node.parquet.flush_rows=20000")) {
            train(node, TO_STORAGE);
            commands.accept("http://" + node.runtime().ports().get("admin"));
        }
        trainCluster(directory);
        try (KafkaBrokerProcess broker = starting.get()) {
            readKafka(directory, broker);
        } catch (ExecutionException | IOException e) {
            // An installation may lack the broker's jars. The cache is still worth having.
            LOG.warning("the cache lacks the code for Kafka and log lines: " + FailureText.of(e));
        }
    }

    private static BenchNode node(Path directory, String... settings) throws ConfigException {
        // A written ceiling keeps the plan from being refused in a small container.
        Stream<String> common =
                Stream.of("memory.max_memory_gb=2", "processing.wal.segment_bytes=16MiB", "shutdown.timeout_ms=2000");
        return new BenchNode(
                directory.getFileName().toString(), directory, 0, Stream.concat(Stream.of(settings), common).toList());
    }

    /// The ingest node is a standalone one, because only that has an embedded Postgres.
    private static void trainCluster(Path directory)
            throws CommandException, ConfigException, IOException, InterruptedException {
        String gossip = "networking.gossip.listen_addr=127.0.0.1:0";
        try (BenchNode storage = node(directory.resolve("remote"), "deployment.role=storage", gossip)) {
            storage.runtime().start();
            String seeds = "networking.gossip.seeds=[" + storage.runtime().ports().get("gossip") + "]";
            try (BenchNode ingest = node(directory.resolve("ingest"), gossip, seeds,
                    "handoff.flight.endpoint=grpc://" + storage.runtime().ports().get("flight"));
                    BenchNode gateway = node(directory.resolve("gateway"), "deployment.role=gateway", gossip, seeds)) {
                ingest.runtime().start();
                train(gateway, TO_CLUSTER);
            }
        }
    }

    private static void train(BenchNode node, List<Round> rounds)
            throws CommandException, IOException, InterruptedException {
        node.runtime().start();
        for (Round round : rounds) {
            try (LoadRun http = load(node, Protocol.HTTP, round); LoadRun grpc = load(node, Protocol.GRPC, round)) {
                awaitAcknowledged(http, round);
                awaitAcknowledged(grpc, round);
            }
        }
        try {
            node.runtime().awaitEmbeddedPostgres();
        } catch (CommandException e) {
            // For example as root in the build of a container image. The cache is still worth having.
            LOG.warning("the cache lacks the code for Postgres: " + e.getMessage());
        }
    }

    private static void readKafka(Path directory, KafkaBrokerProcess broker)
            throws CommandException, ConfigException, IOException, InterruptedException {
        List<String> topics = new ArrayList<>();
        Instant start = Instant.now().truncatedTo(ChronoUnit.MILLIS);
        for (Map.Entry<Content, Integer> topic : KAFKA_ROWS.entrySet()) {
            Content content = topic.getKey();
            broker.create(content.name(), PARTITIONS);
            try (var writer = new KafkaTopicWriter(broker.address(), content.name(), content, start)) {
                writer.writeUpTo(topic.getValue() / content.rowsPerRecord());
            }
            topics.add(content.asSource(content.name()));
            start = start.plusSeconds(1);
        }
        // A node's login decides which client it takes, so the cache needs the code of both.
        readTopics(directory.resolve("flight"), broker, topics, "java");
        if (Librdkafka.find().isPresent()) {
            // In the same data directory, these records would be duplicates.
            readTopics(directory.resolve("librdkafka"), broker, topics, "librdkafka");
        }
    }

    private static void readTopics(Path directory, KafkaBrokerProcess broker, List<String> topics, String client)
            throws CommandException, ConfigException, IOException, InterruptedException {
        long rows = KAFKA_ROWS.values().stream().mapToLong(Integer::longValue).sum();
        try (DiscardingFlightServer endpoint = new DiscardingFlightServer();
                BenchNode node = node(directory,
                        DiscardingFlightServer.asStorage(endpoint.port()),
                        DiscardingFlightServer.asOutput(endpoint.port()),
                        "ingestion.sources.kafka.enabled=true",
                        "ingestion.kafka.client=" + client,
                        "ingestion.kafka.group_id=" + client,
                        "ingestion.kafka.brokers=" + broker.address(),
                        "ingestion.kafka.topics=" + topics)) {
            node.runtime().start();
            // Each row arrives twice: for storage, and for the output.
            if (!BenchNode.await(() -> endpoint.rows() >= 2 * rows, ROUND_LIMIT)) {
                throw CommandException.failed("the node of the training did not read its Kafka topic");
            }
        }
    }

    private static LoadRun load(BenchNode node, Protocol protocol, Round round) {
        LoadOptions options = node.loadOver(protocol)
                .rowsPerRequest(round.rowsPerRequest())
                .maxRequests(round.requests())
                .connections(round.connections())
                .duration(ROUND_LIMIT);
        return DemoLoadStarter.start(round.more().apply(options));
    }

    private static void awaitAcknowledged(LoadRun load, Round round) throws CommandException, InterruptedException {
        LoadGeneratorReport report = load.awaitReport();
        long rows = report.total().rowsAcknowledged();
        LOG.info("round ended: rows=" + rows + " seconds=" + report.elapsed().toMillis() / 1e3);
        if (rows < (long) round.rowsPerRequest() * round.requests()) {
            throw CommandException.failed(
                    "the node of the training took only " + rows + " rows: " + report.firstRefusal()
                            + report.lastTrouble());
        }
    }
}
