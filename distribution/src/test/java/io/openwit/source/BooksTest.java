package io.openwit.source;

import static io.openwit.testing.Patience.HANG_LIMIT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.openwit.model.Signal;
import io.openwit.nodes.Ended;
import io.openwit.nodes.NodeProcess;
import io.openwit.nodes.Otlp;
import io.openwit.nodes.Shape;
import io.openwit.nodes.Sql;
import io.openwit.source.BookedRows.Kind;
import io.openwit.source.BookedRows.Row;
import io.openwit.source.kafka.KafkaBroker;
import io.openwit.testing.Effort;
import io.openwit.testing.Guarantee;
import io.openwit.testing.PlainBytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/// Sends good, bad, oversized and misdated rows through every source of a node with default settings, with kills and
/// retries. Each row must then be whole in storage or among the dead letters, and a redrive must store it only once.
@Tag(Effort.SLOW)
@Isolated
class BooksTest {
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final int ROUNDS = Effort.of(1, 4);

    /// The bad rows of such a request need several dead letters.
    private static final int MANY_ROWS = 4_000;

    private static final Pattern TEXT = Pattern.compile("row-(\\d++):(x*+):end");
    private static final String PROTOBUF = "application/x-protobuf";
    private static final String JSON = "application/json";

    /// The id of each stored row, the length of its text, and the number of its own attributes.
    private static final String STORED = """
            select regexp_extract(text, '^row-(\\d+)', 1)::int as id, length(text) as length,
                len(list_filter(map_keys(attributes), lambda key: key like 'key%')) as wide
            from (select body as text, attributes from logs union all select name, attributes from traces
                union all select attributes['text'], attributes from metrics)""";

    private enum Source {
        GRPC_LOGS,
        GRPC_SPANS,
        ARROW,
        HTTP_PROTOBUF,
        HTTP_JSON,
        LINES,
        TEXT,
        LOKI,
        ELASTICSEARCH,
        REMOTE_WRITE,
        KAFKA_PROTOBUF,
        KAFKA_LINES
    }

    private record Request(Source source, List<Row> rows, String key) {}

    private final Random random = new Random(Effort.SEED);
    private final long nanos = Instant.now().getEpochSecond() * 1_000_000_000L;
    private final List<Row> sent = new ArrayList<>();

    /// The ids of the rows that must be dead letters while the schema applies.
    private final List<Integer> rejected = new ArrayList<>();

    @TempDir
    Path directory;

    private NodeProcess node;
    private KafkaProducer<byte[], byte[]> producer;

    @Test
    @Timeout(1800)
    @Guarantee("Each row of an acknowledged request is accounted for")
    void eachRowIsWholeInStorageOrAmongTheDeadLetters() throws Exception {
        System.out.println("seed " + Effort.SEED);
        Path config = Files.writeString(directory.resolve("openwit.yaml"), """
                validation:
                  schemas: [{tenant: "*", signal: logs, attributes: {code: int}},
                    {tenant: "*", signal: traces, attributes: {code: int}},
                    {tenant: "*", signal: metrics, attributes: {code: int}}]""");
        try (KafkaBroker broker = KafkaBroker.shared();
                KafkaProducer<byte[], byte[]> opened = broker.producer("zstd");
                NodeProcess started = start(broker, config)) {
            producer = opened;
            node = started;
            for (int round = 0; round < ROUNDS; round++) {
                sendRound();
            }
            assertBooks(rejected);

            Files.writeString(config, "validation: {schemas: []}");
            node.kill();
            node.startAgain();
            Ended.openwit(directory, "deadletter", "redrive", "--url", node.url("admin", "").toString());

            assertBooks(rejected.stream().filter(id -> sent.get(id).kind() != Kind.BAD).toList());
        }
    }

    private NodeProcess start(KafkaBroker broker, Path config) throws Exception {
        broker.create("books-protobuf", 1);
        broker.create("books-lines", 1);
        Map<String, String> settings = Shape.common(directory.resolve("data"), "n1");
        settings.keySet().removeIf(key -> key.contains("_size"));
        // Each round rejects over 100 MiB of rows, and by default they may take 256 MiB.
        settings.put("deadletter.max_bytes", ROUNDS + "GiB");
        settings.put("ingestion.sources.kafka.enabled", "true");
        settings.put("ingestion.kafka.group_id", "books-" + UUID.randomUUID());
        settings.put("ingestion.kafka.brokers", broker.address());
        settings.put("ingestion.kafka.properties.session.timeout.ms", "6000");
        settings.put("ingestion.kafka.topics", "[{pattern: books-protobuf, signal: logs, tenant: default},"
                + " {pattern: books-lines, signal: logs, tenant: default, format: ndjson}]");
        return NodeProcess.startWithOptions(directory, List.of("--config", config.toString()), settings);
    }

    /// Sends through each source. The node is killed once at about the time of an answer, and then gets a retry.
    private void sendRound() throws Exception {
        List<Request> requests = new ArrayList<>();
        for (Source source : Source.values()) {
            requests.addAll(requestsOf(source));
        }
        Collections.shuffle(requests, random);
        for (Request request : requests) {
            send(request);
            if (random.nextBoolean() && !isKafka(request.source)) {
                send(request);
            }
        }
        Request answered = request(Source.LINES, List.of(Kind.BAD, Kind.GOOD));
        Request retried = request(Source.HTTP_PROTOBUF, Collections.nCopies(MANY_ROWS, Kind.BAD));
        Request inFlight = request(Source.GRPC_LOGS, List.of(Kind.BAD, Kind.GOOD, Kind.LARGE));
        send(retried);
        FutureTask<Request> attempt = new FutureTask<>(() -> send(inFlight));
        Thread client = Thread.ofVirtual().start(attempt);
        send(answered);
        node.kill();
        client.join();
        node.startAgain();
        send(inFlight);
        send(retried);
    }

    private List<Request> requestsOf(Source source) {
        List<Kind> kinds = new ArrayList<>(source == Source.TEXT
                ? List.of(Kind.GOOD, Kind.LARGE, Kind.OVERSIZED)
                : List.of(Kind.values()));
        if (source == Source.ARROW) {
            return kinds.stream().map(kind -> request(source, List.of(kind))).toList();
        }
        for (int i = 0; i < MANY_ROWS && source != Source.TEXT; i++) {
            kinds.add(random.nextInt(4) == 0 ? Kind.GOOD : Kind.BAD);
        }
        Collections.shuffle(kinds, random);
        return List.of(request(source, kinds), request(source, List.of(Kind.OVERSIZED)));
    }

    private Request request(Source source, List<Kind> kinds) {
        boolean areLogs = source != Source.GRPC_SPANS && source != Source.REMOTE_WRITE;
        List<Row> rows = new ArrayList<>();
        for (Kind kind : kinds) {
            Row row = new Row(sent.size(), kind, nanos);
            if (kind == Kind.BAD || kind == Kind.OVERSIZED || kind == Kind.MISDATED && !areLogs) {
                rejected.add(row.id());
            }
            rows.add(row);
            sent.add(row);
        }
        return new Request(source, rows, "request-" + rows.getFirst().id());
    }

    private static boolean isKafka(Source source) {
        return source == Source.KAFKA_PROTOBUF || source == Source.KAFKA_LINES;
    }

    private Request send(Request request) throws Exception {
        List<Row> rows = request.rows;
        switch (request.source) {
            case GRPC_LOGS -> call(request, "logs.v1.LogsService", BookedRows.logs(rows));
            case GRPC_SPANS -> call(request, "trace.v1.TraceService", BookedRows.spans(rows));
            case ARROW -> call(request, "", ArrowRow.of(Signal.LOGS, BookedRows.logs(rows)));
            case HTTP_PROTOBUF -> post(request, "/v1/logs", PROTOBUF, BookedRows.logs(rows));
            case HTTP_JSON -> post(request, "/v1/logs", JSON, BookedRows.otlpJson(rows));
            case LINES -> post(request, "/v1/logs", "application/x-ndjson", BookedRows.lines(rows));
            case TEXT -> post(request, "/v1/logs", "text/plain", BookedRows.text(rows));
            case LOKI -> post(request, "/loki/api/v1/push", JSON, BookedRows.loki(rows));
            case ELASTICSEARCH -> post(request, "/es/_bulk", JSON, BookedRows.elasticsearch(rows));
            case REMOTE_WRITE -> post(request, "/api/v1/write", PROTOBUF, BookedRows.remoteWrite(rows));
            case KAFKA_PROTOBUF -> producer.send(new ProducerRecord<>("books-protobuf", BookedRows.logs(rows))).get();
            case KAFKA_LINES -> producer.send(new ProducerRecord<>("books-lines", BookedRows.lines(rows))).get();
        }
        return request;
    }

    /// Loki's protocol and remote write answer 400 if rows are rejected, although the others are stored.
    private void post(Request request, String path, String type, byte[] body) {
        int answer = await().atMost(LIMIT).pollDelay(Duration.ZERO).until(
                () -> Otlp.post(node.url("http", path), type, body, "Idempotency-Key", request.key).statusCode(),
                status -> status != 503);
        assertThat(answer).as(path).isIn(200, 204, path.contains("/api/v1/") ? 400 : 200);
    }

    /// @param service empty for the Arrow API
    private void call(Request request, String service, byte[] body) throws Exception {
        ManagedChannel channel = NettyChannelBuilder.forAddress("127.0.0.1", node.port("grpc")).usePlaintext().build();
        try {
            if (service.isEmpty()) {
                ArrowClient client = ArrowClient.open(channel, "", "idempotency-key", request.key);
                client.send(ArrowClient.request(Signal.LOGS, body));
                assertThat(client.answer().kind()).isEqualTo(ArrowClient.ACCEPTED);
                return;
            }
            Metadata key = new Metadata();
            key.put(Metadata.Key.of("idempotency-key", Metadata.ASCII_STRING_MARSHALLER), request.key);
            Channel keyed = ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(key));
            ClientCalls.blockingUnaryCall(keyed,
                    PlainBytes.method("opentelemetry.proto.collector." + service + "/Export", MethodType.UNARY),
                    CallOptions.DEFAULT.withDeadlineAfter(HANG_LIMIT), body);
        } finally {
            channel.shutdownNow();
        }
    }

    /// Compares the ids of the rows that are not as they should be, so that a failure is short.
    private void assertBooks(List<Integer> deadLetters) {
        Set<Integer> expected = Set.copyOf(deadLetters);
        await().atMost(LIMIT).pollInterval(Duration.ofSeconds(1)).ignoreException(IOException.class)
                .untilAsserted(() -> {
                    Map<Integer, String> found = stored();
                    deadLetters().forEach((id, place) -> found.merge(id, place, (one, other) -> one + ", " + other));
                    Map<String, Integer> wrong = new TreeMap<>();
                    for (Row row : sent) {
                        String place = found.getOrDefault(row.id(), "nowhere");
                        if (!place.equals(expected.contains(row.id()) ? "dead letter" : "stored")) {
                            wrong.merge(row.kind() + " rows: " + place, 1, Integer::sum);
                        }
                    }
                    assertThat(wrong).as("of %d rows", sent.size()).isEmpty();
                });
    }

    private Map<Integer, String> stored() throws Exception {
        Map<Integer, String> places = new HashMap<>();
        for (JsonNode stored : new Sql(node.url("admin", ""), "").rows(STORED)) {
            Row row = sent.get(stored.get("id").asInt());
            boolean isWhole = stored.get("length").asInt() == row.text().length()
                    && stored.get("wide").asInt() == row.attributes().size() - 1;
            places.merge(row.id(), isWhole ? "stored" : "stored in part", (one, other) -> one + ", " + other);
        }
        return places;
    }

    /// A retry after a kill may leave a row in two dead letters.
    private Map<Integer, String> deadLetters() throws IOException {
        Map<Integer, String> places = new HashMap<>();
        try (Stream<Path> files = Files.list(directory.resolve("data/deadletter"))) {
            for (Path file : files.filter(each -> each.toString().endsWith(".jsonl")).toList()) {
                for (String line : Files.readAllLines(file)) {
                    JsonNode letter = line.endsWith("}") ? new ObjectMapper().readTree(line) : null;
                    if (letter != null && letter.get("open").asInt() == 1 && letter.get("value").isTextual()) {
                        TEXT.matcher(new String(letter.get("value").binaryValue(), ISO_8859_1)).results()
                                .forEach(text -> places.put(Integer.parseInt(text.group(1)), "dead letter"));
                    }
                }
            }
        }
        return places;
    }
}
