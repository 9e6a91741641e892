package io.openwit.follower.derive;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.openwit.base.model.Batch;
import io.openwit.base.model.Outcome;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.config.rules.CrossKeyChecks;
import io.openwit.follower.handoff.FollowedWal;
import io.openwit.follower.handoff.TestClocks;
import io.openwit.guards.Effort;
import io.openwit.pipeline.Otlp;
import io.openwit.simulation.SimulatedDisk;
import io.openwit.wal.FollowerCursor;
import io.openwit.wire.columnar.OpenedRows;
import io.openwit.wire.otlp.Reading;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeriveFollowerTest {
    private static final TenantId ACME = new TenantId("acme");
    private static final Path FILE = Path.of("/data/derive/series.txt");
    private static final long INTERVAL_MILLIS = 15_000;

    @TempDir
    private Path directory;

    private final TestClocks clocks = new TestClocks(Reading.ARRIVAL);
    private final Telemetry telemetry = new Telemetry(clocks, OpenTelemetry.noop());

    /// The points that the WAL has accepted, in order.
    private final List<Map<String, @Nullable Object>> points = new ArrayList<>();

    private SimulatedDisk disk = new SimulatedDisk(1);
    private FollowedWal wal;
    private DeriveConfig config;
    private DeriveFollower follower;
    private boolean isWalFull;
    private long spans;

    @BeforeEach
    void open() throws IOException {
        wal = new FollowedWal(directory, clocks);
    }

    @AfterEach
    void close() throws IOException {
        wal.close();
    }

    private DeriveConfig config(String derive) throws Exception {
        Path file = Files.writeString(directory.resolve("openwit.yaml"), "derive:\n" + derive.indent(2));
        return DeriveSettings.read(CrossKeyChecks.read(Optional.of(file), List.of(), Optional.empty(), _ -> null));
    }

    private void start(String derive) throws Exception {
        config = config(derive);
        startAgain();
    }

    /// Nothing is saved before, so this is a start after a crash.
    private void startAgain() throws IOException {
        FollowerCursor cursor = wal.follower(DeriveService.NAME, true);
        follower = new DeriveFollower(config, cursor, wal.wal().durable(), new DeriveFollower.Surroundings(
                FollowedWal.NODE, Reading.KEY, new SeriesFile(disk, FILE), this::take, 16 << 10, clocks, telemetry));
    }

    private void take(Batch batch, boolean isLast, Consumer<Outcome> answer) {
        if (isWalFull) {
            answer.accept(new Outcome.Throttled(false, Duration.ofSeconds(1), "full"));
            return;
        }
        try {
            points.addAll(OpenedRows.of(Signal.METRICS, batch.rows().duplicate()));
            wal.append(batch);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        answer.accept(new Outcome.Accepted(batch.header().rows(), 0, 0, ""));
    }

    private Span.Builder span(String name, long millis) {
        spans++;
        return Span.newBuilder().setName(name)
                .setTraceId(ByteString.copyFrom(ByteBuffer.allocate(16).putLong(8, spans)))
                .setSpanId(ByteString.copyFrom(ByteBuffer.allocate(8).putLong(0, spans)))
                .setStartTimeUnixNano(Reading.ARRIVAL).setEndTimeUnixNano(Reading.ARRIVAL + millis * 1_000_000);
    }

    private void append(String service, List<Span.Builder> all) throws Exception {
        ExportTraceServiceRequest.Builder request = ExportTraceServiceRequest.newBuilder();
        ResourceSpans.Builder resource = request.addResourceSpansBuilder();
        resource.getResourceBuilder().addAttributes(text("service.name", service)).addAttributes(text("zone", "west"));
        all.forEach(resource.addScopeSpansBuilder()::addSpans);
        wal.append(new Reading(Signal.TRACES).read(request.build()).seal());
    }

    private static KeyValue text(String key, String value) {
        return KeyValue.newBuilder().setKey(key).setValue(AnyValue.newBuilder().setStringValue(value)).build();
    }

    private void catchUp() {
        while (follower.step()) {
            // Each step counts one batch.
        }
    }

    /// Counts all rows, and returns the points of the next interval.
    private List<Map<String, @Nullable Object>> nextPoints() {
        catchUp();
        clocks.advanceMillis(INTERVAL_MILLIS);
        int before = points.size();
        catchUp();
        long latest = points.stream().mapToLong(point -> (Long) point.get("time")).max().orElse(0);
        return points.stream().skip(before).filter(point -> point.get("time").equals(latest)).toList();
    }

    private List<Map<String, @Nullable Object>> nextSums() {
        return nextPoints().stream().filter(point -> point.get("type").equals("sum")).toList();
    }

    @Test
    void spansBecomeTheTwoMetricsOfTheConnector() throws Exception {
        start("spans: {by: [http.route, zone], buckets_ms: [10, 100]}");
        catchUp();
        List<Span.Builder> all = LongStream.of(-1, 10, 11, 500).mapToObj(millis -> span("GET", millis)).toList();
        for (Span.Builder span : all) {
            span.setKindValue(2).addAttributes(text("http.route", "/é")).getStatusBuilder().setCodeValue(2);
        }
        append("shop", all);

        assertThat(nextPoints())
                .allSatisfy(point -> assertThat(point).containsEntry("tenant", "acme").containsEntry("temporality", 2)
                        .containsEntry("resource", Map.of("service.name", "shop", "service.instance.id", "n1"))
                        .containsEntry("attributes", Map.of("span.name", "GET", "span.kind", "SPAN_KIND_SERVER",
                                "status.code", "STATUS_CODE_ERROR", "http.route", "/é", "zone", "west")))
                .extracting("name", "unit", "value_int", "count", "sum", "bucket_counts", "explicit_bounds")
                .containsExactly(
                        tuple("traces.span.metrics.calls", null, 4L, null, null, null, null),
                        tuple("traces.span.metrics.duration", "ms", null, 4L, 521.0, List.of(2L, 1L, 1L),
                                List.of(10.0, 100.0)));
        assertThat(points.getFirst()).as("a series begins with 0")
                .containsEntry("value_int", 0L).containsEntry("time", points.getLast().get("start_time"));
    }

    @Test
    void theSpansCanBeTurnedOnWithoutAFile() throws Exception {
        List<String> sets = List.of("derive.spans={by: [a]}");

        assertThat(DeriveSettings.read(CrossKeyChecks.read(Optional.empty(), sets, Optional.empty(), _ -> null)))
                .isEqualTo(config("spans: {by: [a]}"));
    }

    @Test
    void aCountHasTheRowsOfItsConditionButNoDerivedPoints() throws Exception {
        start("""
                counts:
                - {name: slow, signal: traces, where: duration_ms > 100, by: [missing]}
                - {name: points, signal: metrics}
                """);
        append("shop", List.of(span("a", 100), span("b", 101), span("c", 102)));
        wal.append(new Reading(Signal.METRICS).read(Otlp.metrics("shop", 0, 3)).seal());
        nextPoints();

        assertThat(nextPoints()).extracting("name", "attributes", "value_int")
                .containsExactly(tuple("slow", Map.of(), 2L), tuple("points", Map.of(), 3L));
    }

    @Test
    void noCounterFallsAndTheLastIsExactThroughCrashesRetriesAndFullDisks() throws Exception {
        Random random = new Random(Effort.SEED);
        Map<List<Object>, Long> model = new HashMap<>();
        List<Span.Builder> last = List.of(span("a", 1));
        model.put(List.of("shop", "a"), 1L);
        start("spans: {}");
        append("shop", last);
        String service = "shop";
        for (int turn = Effort.of(1_000, 20_000); turn > 0; turn--) {
            switch (random.nextInt(20)) {
                case 0 -> {
                    disk = disk.afterPowerCut(_ -> random.nextBoolean());
                    clocks.advanceMillis(10); // a start takes time
                    startAgain();
                }
                case 1 -> disk.failAt(disk.operations() + random.nextInt(8), SimulatedDisk.Failure.values()[0], false);
                case 2 -> isWalFull = random.nextInt(3) == 0;
                case 3, 4 -> clocks.advanceMillis(random.nextInt(10_000));
                case 5, 6, 7, 8 -> {
                    // A retry repeats some spans of the last request, beside new ones.
                    List<Span.Builder> all = new ArrayList<>(last.subList(0, random.nextInt(last.size())));
                    service = all.isEmpty() ? List.of("shop", "bank").get(random.nextInt(2)) : service;
                    for (int left = 1 + random.nextInt(30); left > 0; left--) {
                        all.add(span("" + (char) ('a' + random.nextInt(4)), left));
                        model.merge(List.of(service, all.getLast().getName()), 1L, Long::sum);
                    }
                    append(service, all);
                    last = all;
                }
                default -> follower.step();
            }
        }
        disk.heal();
        isWalFull = false;
        nextPoints();

        assertThat(nextSums().stream().collect(toMap(DeriveFollowerTest::seriesOf, point -> point.get("value_int"))))
                .as("seed %d", Effort.SEED).isEqualTo(model);
        points.stream().filter(point -> point.get("type").equals("sum"))
                .collect(groupingBy(DeriveFollowerTest::seriesOf)).values().forEach(series -> {
                    assertThat(series).extracting(point -> (Long) point.get("value_int")).isSorted();
                    assertThat(series).extracting(point -> (Long) point.get("time") / 1_000_000).isSorted()
                            .doesNotHaveDuplicates();
                    assertThat(series).extracting("start_time").containsOnly(series.getFirst().get("start_time"));
                });
        assertThat(telemetry.alarms().standing()).doesNotContainKey("derive-overflow");
    }

    private static List<Object> seriesOf(Map<String, @Nullable Object> point) {
        return List.of(point.get("service_name"), ((Map<?, ?>) point.get("attributes")).get("span.name"));
    }

    @Test
    void countsThatCannotBeSavedAreNoPointsButAnAlarm() throws Exception {
        start("spans: {}");
        catchUp();
        append("shop", List.of(span("a", 1)));
        disk.capacity(0);

        assertThat(nextPoints()).isEmpty();
        assertThat(telemetry.alarms().standing()).containsOnlyKeys("derive-failing");

        disk.capacity(Long.MAX_VALUE);
        assertThat(nextSums()).extracting("value_int").containsExactly(1L);
        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    @Test
    void rowsBeyondTheLimitsCountAsOverflowAndAnAlarmNamesTheCause() throws Exception {
        start("max_series: 3\nspans: {by: [user]}");
        catchUp();
        append("shop", List.of(span("x".repeat(3_000), 1)));
        append("shop",
                IntStream.range(0, 10).mapToObj(n -> span("a", 1).addAttributes(text("user", "u" + n))).toList());

        assertThat(nextSums()).hasSize(4).first().satisfies(point -> assertThat(point)
                .containsEntry("attributes", Map.of("otel.metric.overflow", "true")).containsEntry("value_int", 8L));
        assertThat(telemetry.alarms().standing().get("derive-overflow"))
                .contains("8 rows", "user of traces.span.metrics.calls has the most values: 3");

        startAgain();
        assertThat(nextSums()).extracting("value_int").containsExactly(8L, 1L, 1L, 1L);
        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    @Test
    void twentyThousandSeriesFitIntoTheSmallestSegments() throws Exception {
        start("counts: [{name: all, signal: traces, by: [id]}]");
        for (int batch = 0; batch < 20; batch++) {
            append("shop", IntStream.range(0, 1_000)
                    .mapToObj(_ -> span("a", 1).addAttributes(text("id", UUID.randomUUID().toString().repeat(5))))
                    .toList());
        }

        assertThat(nextSums()).hasSize(20_000).extracting("value_int").containsOnly(1L);
    }

    @Test
    void aSeriesEndsAfterAnHourButNotBeforeItsLastPointAndNotWhileTheNodeIsDown() throws Exception {
        start("spans: {}");
        catchUp();
        append("shop", List.of(span("a", 1)));
        isWalFull = true;
        nextPoints();
        clocks.advanceMillis(2 * DeriveFollower.MAX_IDLE.toMillis());
        nextPoints();
        isWalFull = false;

        assertThat(points).isEmpty();
        catchUp();
        clocks.advanceMillis(INTERVAL_MILLIS);
        catchUp();
        assertThat(points).extracting("value_int").contains(1L);
        Object firstStart = points.getLast().get("start_time");
        assertThat(nextPoints()).isEmpty();

        append("shop", List.of(span("a", 1)));
        nextPoints();
        clocks.advanceMillis(2 * DeriveFollower.MAX_IDLE.toMillis());
        startAgain();
        nextPoints();

        assertThat(nextSums()).singleElement().satisfies(
                point -> assertThat(point).containsEntry("value_int", 1L).doesNotContainEntry("start_time",
                        firstStart));
    }

    @Test
    void anEntryThatChangesEndsWithALastPointAndTheOthersGoOn() throws Exception {
        String counts = "counts: [{name: same, signal: traces}, {name: changed, signal: traces, by: [%s]}]";
        start(counts.formatted("a"));
        catchUp();
        append("shop", List.of(span("a", 1)));
        catchUp();

        config = config(counts.formatted("b"));
        follower.change(config);
        assertThat(points).extracting("name", "value_int").contains(tuple("changed", 1L));
        startAgain();
        append("shop", List.of(span("a", 1), span("a", 1)));

        assertThat(nextSums()).extracting("name", "value_int").containsExactly(tuple("same", 3L), tuple("changed", 2L));
    }

    @Test
    void theSeriesOfAnErasedTenantLeaveTheDisk() throws Exception {
        start("spans: {}");
        append("shop", List.of(span("a", 1)));
        nextPoints();
        assertThat(follower.seriesOf(ACME)).isOne();

        follower.erase(ACME);

        assertThat(new String(disk.content(FILE), UTF_8)).doesNotContain("acme");
        assertThat(nextPoints()).isEmpty();
    }

    @Test
    void theCountsGoOnWithANewWalAndBeginAgainAfterDamageToTheirFile() throws Exception {
        start("spans: {}");
        for (int batch = 0; batch < 5; batch++) {
            append("shop", List.of(span("a", 1)));
        }
        nextPoints();

        wal.lose();
        startAgain();
        append("shop", List.of(span("a", 1)));
        assertThat(nextSums()).extracting("value_int").containsExactly(6L);

        disk.flip(FILE, 40, 1);
        startAgain();
        append("shop", List.of(span("a", 1)));
        assertThat(nextSums()).extracting("value_int").containsExactly(1L);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            spans: {by: [span.name]}                                | by repeats a key
            spans: {buckets_ms: [5, 1]}                             | rising numbers
            spans: {dimensions: [a]}                                | unknown key dimensions
            spans: true                                             | must be {by, buckets_ms}
            counts: [{signal: logs}]                                | a count needs name
            counts: [{name: a}]                                     | a count needs signal
            counts: [{name: a b, signal: logs}]                     | name must be a letter
            counts: [{name: a, signal: logs, where: sevrity > 1}]   | the nearest known one is severity
            counts: [{name: a, signal: logs}, {name: a, signal: traces}] | another derived metric has the name a
            """)
    void aMistakeIsReportedWithItsLine(String entry, String message) {
        assertThatThrownBy(() -> config(entry)).hasMessageContainingAll("openwit.yaml:2: ", message);
    }
}
