package io.openwit.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.resource.v1.Resource;
import io.openwit.columnar.OpenedRows;
import io.openwit.disk.FileSystemDisk;
import io.openwit.gateway.access.Caller;
import io.openwit.gateway.limits.BodyRejectedException;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.ingest.IngestConfig;
import io.openwit.ingest.SteppedNode;
import io.openwit.model.Batch;
import io.openwit.model.BatchCopy;
import io.openwit.model.BatchHeader;
import io.openwit.model.BatchHeader.SourceRange;
import io.openwit.model.KafkaRecordHolders;
import io.openwit.model.NodeId;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Accepted;
import io.openwit.model.RetentionDays;
import io.openwit.model.Signal;
import io.openwit.nodes.ReleasedData;
import io.openwit.otlp.generate.OtlpGenerator;
import io.openwit.simulation.SimulatedDisk;
import io.openwit.source.SourceFixture;
import io.openwit.testing.Effort;
import io.openwit.testing.ManualClocks;
import io.openwit.wal.WalConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/// A gateway reads random stretches of a partition in random runs, again and again, while its ingest node loses power.
/// The dedup windows in memory hold 64 fingerprints. The model reads each record as a request of its own.
class RecordRunSimulationTest {
    private static final int RECORDS = 400;
    private static final IngestConfig CONFIG = config(Path.of("/data/wal"));

    private static final long EXPIRED = FakeClocks.START_NANOS - Duration.ofDays(100).toNanos();

    private final GatewayFixture at = new GatewayFixture(withRetention());
    private final ManualClocks clocks = new ManualClocks();

    /// The rows that the model or the node was given, by their fingerprints.
    private final Map<Long, String> rows = new ConcurrentHashMap<>();

    private final AtomicLong storedRows = new AtomicLong();
    private SimulatedDisk disk = new SimulatedDisk(1);
    private SteppedNode node;
    private long firstMillis = FakeClocks.START_NANOS / 1_000_000;

    @AfterEach
    void close() throws IOException {
        at.close();
        if (node != null) {
            node.close();
        }
    }

    static Stream<Arguments> cases() {
        return IntStream.of(Effort.seeds(1, Effort.repeats(8, 100))).boxed().flatMap(seed -> Stream.of(
                Arguments.of(seed, Signal.LOGS, RequestEncoding.NDJSON),
                Arguments.of(seed, Signal.LOGS, RequestEncoding.TEXT),
                Arguments.of(seed, Signal.LOGS, RequestEncoding.PROTOBUF),
                Arguments.of(seed, Signal.TRACES, RequestEncoding.PROTOBUF)));
    }

    @ParameterizedTest
    @MethodSource("cases")
    void aRecordHasTheSameVerdictAndIsStoredOnceInAnyRun(int seed, Signal signal, RequestEncoding encoding)
            throws Exception {
        Random random = new Random(seed);
        restart(random);
        for (String life : List.of("first", "created again")) {
            List<byte[]> topic = IntStream.range(0, RECORDS)
                    .mapToObj(offset -> encoding.isLines() ? lines(random, life) : otlp(random, signal, life, offset))
                    .toList();
            rows.clear();
            at.routes = IngestNodeRoutes.lone("model", this::note);
            List<String> verdicts = new ArrayList<>();
            for (int offset = 0; offset < RECORDS; offset++) {
                verdicts.addAll(read(signal, encoding, topic, offset, offset + 1));
            }
            Map<Long, String> expected = Map.copyOf(rows);
            rows.clear();
            storedRows.set(0);
            at.routes = IngestNodeRoutes.lone("node", this::store);

            for (int from = 0, kills = 0; from < RECORDS;) {
                int to = Math.min(RECORDS, from + 1 + random.nextInt(60));
                assertThat(read(signal, encoding, topic, from, to)).isEqualTo(verdicts.subList(from, to));
                from = random.nextInt(4) == 0 && kills++ < 8 ? random.nextInt(to) : to;
                if (from < to && random.nextBoolean()) {
                    restart(random);
                }
            }

            assertThat(rows).isEqualTo(expected).hasSizeGreaterThan(RECORDS / 2);
            assertThat(storedRows).hasValue(expected.size());
        }
        at.assertBooksBalance();
    }

    @ParameterizedTest
    @EnumSource
    void onlyTheRecordsOfTheTopicsSignalAreTakenFromARun(Signal signal) throws Exception {
        at.routes = IngestNodeRoutes.lone("model", this::note);
        OtlpGenerator otlp = new OtlpGenerator("run", 1, FakeClocks.START_NANOS, 1);
        List<Signal> sent = new Random(1).ints(RECORDS, 0, 3).mapToObj(i -> Signal.values()[i]).toList();
        List<byte[]> topic = new ArrayList<>();
        for (Signal each : sent) {
            otlp.write(each, topic.size(), 1);
            topic.add(Arrays.copyOfRange(otlp.array(), otlp.offset(), otlp.offset() + otlp.length()));
        }

        List<String> verdicts = read(signal, RequestEncoding.PROTOBUF, topic, 0, RECORDS);

        assertThat(rows).hasSize(Collections.frequency(sent, signal));
        assertThat(verdicts).map(verdict -> verdict.startsWith("Rejected"))
                .isEqualTo(sent.stream().map(each -> each != signal).toList());
    }

    @Test
    void equalLinesAreSeparateEventsAndAreRecognisedForAnHour() throws Exception {
        restart(new Random(1));
        at.routes = IngestNodeRoutes.lone("node", this::store);
        List<byte[]> topic = Collections.nCopies(200, "same\nsame".getBytes(UTF_8));

        read(Signal.LOGS, RequestEncoding.TEXT, topic, 0, 200);
        clocks.passSeconds(3_590);
        read(Signal.LOGS, RequestEncoding.TEXT, topic, 0, 100);
        assertThat(storedRows).hasValue(400);
        assertThat(at.total("openwit_dedup_evicted_early")).isZero();

        clocks.passSeconds(20);
        read(Signal.LOGS, RequestEncoding.TEXT, topic, 100, 200);
        assertThat(storedRows).hasValue(600);
    }

    @Test
    void equalLinesOfARecreatedTopicAreNewEvents() throws Exception {
        restart(new Random(1));
        at.routes = IngestNodeRoutes.lone("node", this::store);
        List<byte[]> topic = Collections.nCopies(100, "same".getBytes(UTF_8));
        read(Signal.LOGS, RequestEncoding.TEXT, topic, 0, 100);

        firstMillis++;
        read(Signal.LOGS, RequestEncoding.TEXT, topic, 0, 50);

        assertThat(storedRows).hasValue(150);
    }

    @Test
    void aLineThatAnEarlierReleaseHasStoredWithoutItsTimeIsRecognised() throws Exception {
        restart(new Random(1));
        List<byte[]> topic = Collections.nCopies(10, "same".getBytes(UTF_8));
        at.routes = IngestNodeRoutes.lone("earlier", batch -> {
            BatchHeader sealed = batch.header();
            var earlier = new BatchHeader.Writer(Signal.LOGS, sealed.tenant(), 1, 1, sealed.sources());
            earlier.row(sealed.fingerprintHigh(0), sealed.fingerprintLow(0), true).part(1, 2, 1, true);
            return store(new Batch(earlier.finish(), batch.rows()));
        });
        read(Signal.LOGS, RequestEncoding.TEXT, topic, 4, 5);

        at.routes = IngestNodeRoutes.lone("node", this::store);
        read(Signal.LOGS, RequestEncoding.TEXT, topic, 0, 10);

        assertThat(storedRows).hasValue(10);
    }

    /// The WAL of release 7fe71b54 has these fingerprints, so a record is recognised across an upgrade.
    @Test
    void theRowsOfARunHaveTheFingerprintsOfEarlierReleases() throws Exception {
        at.routes = IngestNodeRoutes.lone("model", this::note);
        String line = "{\"msg\":\"m\",\"service\":\"s\"}\n";

        read(Signal.LOGS, RequestEncoding.NDJSON, Collections.nCopies(12, line.repeat(2).getBytes(UTF_8)), 0, 12);

        assertThat(rows.keySet().stream().mapToLong(Long::longValue).sum()).isEqualTo(6008983194307071534L);
    }

    /// The WAL has the offsets 0 to 99, in runs of ten. Every second batch is all-or-nothing.
    @Test
    void theWalOfAReleaseTellsRepeatedLinesFromThoseOfARecreatedTopic(@TempDir Path directory) throws Exception {
        ReleasedData.unpack("300b041-kafka", directory);
        node = SteppedNode.open(config(directory.resolve("data/wal")), new FileSystemDisk(), clocks, new Random(1),
                at.telemetry, () -> {});
        at.routes = IngestNodeRoutes.lone("node", this::store);
        List<byte[]> topic = Collections.nCopies(105, "same".getBytes(UTF_8));

        read(Signal.LOGS, RequestEncoding.TEXT, topic, 0, 105);
        assertThat(storedRows).hasValue(5);

        firstMillis++;
        read(Signal.LOGS, RequestEncoding.TEXT, topic, 0, 100);
        assertThat(storedRows).hasValue(5 + 100);
    }

    private static GatewayFixture.Limits withRetention() {
        GatewayFixture.Limits limits = new GatewayFixture.Limits();
        limits.rows = limits.rows.withRetention(new RetentionDays(30, Map.of()));
        return limits;
    }

    private static IngestConfig config(Path wal) {
        return new IngestConfig(
                new WalConfig(wal, new NodeId("n"), 256 << 10, 64 << 20, 0, true, Duration.ofHours(1), 0),
                true, Map.of(), Duration.ofMinutes(5), 64, Duration.ofHours(1), 64, 16 << 20);
    }

    private static byte[] lines(Random random, String life) {
        String line = "{\"msg\":\"%s ü%d\",\"service\":\"s%d\",\"host\":\"h%d\""
                .formatted(life, random.nextInt(3), random.nextInt(3), random.nextInt(3));
        return (switch (random.nextInt(40)) {
            case 0 -> line;
            case 1 -> "}" + life;
            case 2 -> line + "}\n" + life;
            case 3 -> line + ",\"time\":" + EXPIRED + "}\n" + line + "}";
            case 9 -> line + ",\"time\":\"2200-01-01T00:00:00Z\"}";
            case 4 -> "\1\2\3\4".repeat(50);
            case 5 -> " ";
            case 6, 7, 8 -> (line + "}\n").repeat(3);
            default -> line + "}";
        }).getBytes(UTF_8);
    }

    private static byte[] otlp(Random random, Signal signal, String life, int offset) {
        int flaw = random.nextInt(40);
        long nanos = flaw == 0 ? EXPIRED : flaw == 4 ? Long.MAX_VALUE : FakeClocks.START_NANOS;
        Resource resource = DrawnRequest.resource(life + random.nextInt(4));
        var logs = SourceFixture.logs(1).toBuilder();
        var scope = logs.getResourceLogsBuilder(0).setResource(resource).getScopeLogsBuilder(0);
        scope.getScopeBuilder().setName("scope" + random.nextInt(2));
        scope.getLogRecordsBuilder(0).setTimeUnixNano(nanos);
        var spans = SourceFixture.traces(1).toBuilder();
        spans.getResourceSpansBuilder(0).setResource(resource).getScopeSpansBuilder(0).getSpansBuilder(0)
                .setName("span " + offset).setStartTimeUnixNano(nanos).setEndTimeUnixNano(nanos);
        byte[] value = ((signal == Signal.LOGS) == (flaw == 1) ? spans.build() : logs.build()).toByteArray();
        return switch (flaw) {
            case 2 -> Arrays.copyOf(value, value.length - 3);
            case 3 -> com.google.common.primitives.Bytes.concat(value, new byte[] {'\n', 5});
            default -> value;
        };
    }

    /// @return for each record what became of it, and how many of its rows were rejected
    private List<String> read(Signal signal, RequestEncoding encoding, List<byte[]> topic, int from, int to)
            throws BodyRejectedException {
        KafkaAssignment assignment = new KafkaAssignment(0, 0, KafkaRecordHolders.NONE);
        RecordRun run = at.gateway.newRun(assignment, GatewayFixture.ACME, signal, "kafka");
        try (RequestBody body = run.body()) {
            for (int offset = from; offset < to; offset++) {
                body.write(ByteBuffer.wrap(topic.get(offset)));
                run.add(offset, firstMillis - offset);
            }
            PendingAnswer answer = at.gateway.submit(
                    new ExportRequest(new Caller(GatewayFixture.ACME, "kafka", Set.of(signal)), signal, encoding, body,
                            null, new SourceRange("topic", 3, from, to - 1), 0, false, "kafka"),
                    run);
            at.worker.stopLingering();
            at.run();
            Outcome ofRun = answer.outcome().join();
            return IntStream.range(0, run.size()).mapToObj(record -> run.outcome(record, ofRun))
                    .map(each -> each instanceof Accepted its ? "without " + its.rejected() : each.toString()).toList();
        }
    }

    private Outcome note(Batch batch) {
        BatchHeader header = batch.header();
        try {
            var opened = OpenedRows.of(header.signal(), BatchCopy.of(batch).rows());
            for (int row = 0; row < header.rows(); row++) {
                rows.put(header.fingerprintLow(row), Arrays.deepToString(opened.get(row).values().toArray()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new Accepted(header.rows(), 0, 0, "");
    }

    private synchronized Outcome store(Batch batch) {
        note(batch);
        SteppedNode.Call call = node.offer(batch);
        while (node.stepKeeper() || call.outcome().isEmpty()) {
            node.stepWriter();
        }
        Accepted accepted = (Accepted) call.outcome().orElseThrow();
        storedRows.addAndGet(accepted.rows());
        return accepted;
    }

    private synchronized void restart(Random random) throws IOException {
        disk = disk.afterPowerCut(_ -> random.nextBoolean());
        node = SteppedNode.open(CONFIG, disk, clocks, random, at.telemetry, () -> {});
    }
}
