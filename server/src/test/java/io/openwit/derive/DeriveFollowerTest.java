package io.openwit.derive;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.summingLong;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.google.protobuf.ByteString;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.proto.collector.logs.v1.ExportLogsServiceRequest;
import io.opentelemetry.proto.collector.metrics.v1.ExportMetricsServiceRequest;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.logs.v1.LogRecord;
import io.opentelemetry.proto.metrics.v1.Metric;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.openwit.columnar.OpenedRows;
import io.openwit.config.check.CrossKeyChecks;
import io.openwit.config.check.DeriveConfigFactory;
import io.openwit.handoff.FollowedWal;
import io.openwit.keys.Config;
import io.openwit.model.Batch;
import io.openwit.model.Outcome;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.otlp.decode.OtlpRequests;
import io.openwit.otlp.decode.Reading;
import io.openwit.simulation.SimulatedDisk;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import io.openwit.testing.Effort;
import io.openwit.testing.TestClocks;
import io.openwit.wal.FollowerCursor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag(Effort.WIDE)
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

    /// The WAL drops a point that it has.
    private final Set<Map<String, @Nullable Object>> known = new HashSet<>();

    private SimulatedDisk disk = new SimulatedDisk(1);
    private FollowedWal wal;
    private DeriveConfig config;
    private DeriveFollower follower;
    private boolean isWalFull;

    /// The WAL takes the points, but does not say so.
    private boolean isCopyLate;

    private long spans;
    private int batches;
    private Consumer<Runnable> answers = Runnable::run;
    private TenantId tenant = ACME;
    private HidingRules rules = new HidingRules(Set.of(), Set.of());

    @BeforeEach
    void open() throws IOException {
        wal = new FollowedWal(directory, clocks);
    }

    @AfterEach
    void close() throws IOException {
        wal.close();
    }

    private Config file(String derive, String others) throws Exception {
        Path file = Files.writeString(directory.resolve("openwit.yaml"), "derive:\n" + derive.indent(2) + others);
        return CrossKeyChecks.read(Optional.of(file), List.of(), Optional.empty(), _ -> null);
    }

    private DeriveConfig config(String derive) throws Exception {
        return DeriveSettings.read(file(derive, ""));
    }

    private void follow(String normalisation) throws Exception {
        String others = "normalisation.hash_algorithm: plain_sha256\nnormalisation: " + normalisation;
        rules = new DeriveConfigFactory(0).wanted(file("spans: {}", others)).rules();
        follower.follow(rules);
    }

    private void start(String derive) throws Exception {
        config = config(derive);
        startAgain();
    }

    /// Nothing is saved before, so this is a start after a crash.
    private void startAgain() throws IOException {
        FollowerCursor cursor = wal.follower(DeriveService.NAME, true);
        follower = new DeriveFollower(config, rules, cursor, wal.wal()::durable, new DeriveFollower.Context(
                FollowedWal.NODE, Reading.KEY, new SeriesFile(disk, FILE), this::take, 16 << 10, clocks, telemetry));
    }

    private void take(Batch batch, boolean isLast, Consumer<Outcome> answer) {
        if (isWalFull) {
            answer.accept(new Outcome.Throttled(false, Duration.ofSeconds(1), "full"));
            return;
        }
        try {
            OpenedRows.of(Signal.METRICS, batch.rows().duplicate()).stream().filter(known::add).forEach(points::add);
            batches++;
            wal.append(batch);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Outcome outcome =
                isCopyLate ? new Outcome.Unavailable("late") : new Outcome.Accepted(batch.header().rows(), 0, 0, "");
        answers.accept(() -> answer.accept(outcome));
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
        Reading reading = new Reading(Signal.TRACES);
        reading.columns.reset(tenant);
        wal.append(reading.read(request.build()).seal());
    }

    /// Every tenth span is an error.
    private void append(String service, int count, IntFunction<String> names) throws Exception {
        List<Span.Builder> all = IntStream.range(0, count).mapToObj(n -> span(names.apply(n), 1)).toList();
        IntStream.range(0, count / 10).forEach(n -> all.get(10 * n).getStatusBuilder().setCodeValue(2));
        append(service, all);
    }

    private void appendUser(String user) throws Exception {
        append("shop", List.of(span("a", 1).addAttributes(text("user", user))));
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

    private static String attribute(Map<String, @Nullable Object> point, String key) {
        return String.valueOf(((Map<?, ?>) point.get("attributes")).get(key));
    }

    /// The sum of the last values of all series that there have been, by these attributes.
    private Map<String, Long> totals(String... keys) {
        return points.stream().filter(point -> point.get("type").equals("sum"))
                .collect(toMap(point -> List.of(point.get("name"), point.get("attributes"), point.get("start_time")),
                        point -> point, (_, later) -> later))
                .values().stream().collect(groupingBy(
                        point -> String.join(" ", List.of(keys).stream().map(key -> attribute(point, key)).toList()),
                        summingLong(point -> (Long) point.get("value_int"))));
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
                                "status.code", "STATUS_CODE_ERROR", "http.route", "/é", "zone", "west",
                                "service.name", "shop", "openwit.tenant", "acme")))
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
        tenant = TenantId.DEFAULT;
        start("""
                counts:
                - {name: slow, signal: traces, where: duration_ms > 100, by: [missing]}
                - {name: points, signal: metrics}
                """);
        append("shop", List.of(span("a", 100), span("b", 101), span("c", 102)));
        Metric.Builder depth = Metric.newBuilder().setName("depth");
        for (int n = 0; n < 3; n++) {
            depth.getGaugeBuilder().addDataPointsBuilder().setTimeUnixNano(Reading.ARRIVAL + n).setAsInt(n);
        }
        wal.append(new Reading(Signal.METRICS).read(OtlpRequests.metrics(depth.build())).seal());
        nextPoints();

        assertThat(nextPoints()).extracting("name", "attributes", "value_int")
                .containsExactly(tuple("points", Map.of("openwit.tenant", "acme"), 3L), tuple("slow", Map.of(), 2L));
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
        for (int turn = Effort.repeats(1_000, 20_000); turn > 0; turn--) {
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

    @Test
    void deltasAddUpToTheRowsThroughCrashesLostAnswersAndFullDisks() throws Exception {
        Random random = new Random(Effort.SEED);
        Map<String, Long> model = new HashMap<>();
        List<Runnable> held = new ArrayList<>();
        answers = held::add;
        start("temporality: delta\nspans: {}");
        for (int turn = Effort.repeats(2_000, 20_000); turn > 0; turn--) {
            switch (random.nextInt(24)) {
                case 0 -> {
                    disk = disk.afterPowerCut(_ -> random.nextBoolean());
                    held.clear();
                    clocks.advanceMillis(10);
                    startAgain();
                }
                case 1 -> disk.failAt(disk.operations() + random.nextInt(8), SimulatedDisk.Failure.values()[0], false);
                case 2 -> isWalFull = random.nextInt(3) == 0;
                case 3 -> isCopyLate = random.nextInt(3) == 0;
                case 4, 5, 6 -> clocks.advanceMillis(random.nextInt(10_000));
                case 7, 8, 9 -> {
                    String name = "" + (char) ('a' + random.nextInt(3));
                    int count = 1 + random.nextInt(9);
                    tenant = new TenantId("t" + random.nextInt(2));
                    append("shop", count, _ -> name);
                    model.merge(tenant + " " + name, (long) count, Long::sum);
                }
                case 10, 11, 12 -> held.stream().findFirst().filter(held::remove).ifPresent(Runnable::run);
                default -> follower.step();
            }
        }
        disk.heal();
        isWalFull = false;
        answers = Runnable::run;
        held.forEach(Runnable::run);
        nextPoints();
        nextPoints();

        assertThat(nextPoints()).as("points of series without rows").isEmpty();
        assertThat(points).extracting("temporality").containsOnly(1);
        for (String column : List.of("value_int", "count")) {
            assertThat(points.stream().filter(point -> point.get(column) != null).collect(groupingBy(
                    point -> attribute(point, "openwit.tenant") + " " + attribute(point, "span.name"),
                    summingLong(point -> ((Number) point.get(column)).longValue()))))
                    .as("%s, seed %d", column, Effort.SEED).isEqualTo(model);
        }
        points.stream().collect(groupingBy(point -> List.of(point.get("name"), point.get("attributes")))).values()
                .forEach(series -> assertThat(series.stream().skip(1).map(point -> point.get("start_time")))
                        .isEqualTo(series.stream().limit(series.size() - 1L).map(point -> point.get("time")).toList()));
    }

    @Test
    void aChangeToDeltasEndsTheCumulativeSeries() throws Exception {
        start("counts: [{name: all, signal: traces}]");
        catchUp();
        append("shop", 3, _ -> "a");
        catchUp();

        follower.change(config("temporality: delta\ncounts: [{name: all, signal: traces}]"));
        append("shop", 2, _ -> "a");
        nextPoints();
        append("shop", 1, _ -> "a");
        nextPoints();

        assertThat(points).extracting("temporality", "value_int")
                .containsExactly(tuple(2, 0L), tuple(2, 3L), tuple(1, 2L), tuple(1, 1L));
    }

    @Test
    void byTakesExpressionsAndTheTypeOfAnException() throws Exception {
        tenant = TenantId.DEFAULT;
        start("""
                counts:
                - name: all
                  signal: traces
                  by: [exception_type, upper(name), "split_part(name, ' ', 1) as http.verb", "resource['zone']", wait(ms)]
                """);
        Span.Builder span = span("get /a", 1).addAttributes(text("wait(ms)", "5"));
        span.addEventsBuilder().setName("exception").addAttributes(text("exception.type", "First"));
        span.addEventsBuilder().setName("exception").addAttributes(text("exception.type", "Last"));
        span.addEventsBuilder().setName("log").addAttributes(text("exception.type", "None"));
        append("shop", List.of(span));

        assertThat(nextSums()).extracting("attributes").containsExactly(Map.of("exception_type", "Last",
                "upper(name)", "GET /A", "http.verb", "get", "resource['zone']", "west", "wait(ms)", "5"));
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

        assertThat(nextSums()).hasSize(4).first().satisfies(point -> assertThat(point).containsEntry("value_int", 8L)
                .containsEntry("attributes", Map.of("otel.metric.overflow", "true", "service.name", "shop",
                        "status.code", "STATUS_CODE_UNSET", "openwit.tenant", "acme")));
        String alarm = telemetry.alarms().standing().get("derive-overflow");
        assertThat(alarm).contains("8 rows", "user of traces.span.metrics.calls has the most values: 3", "acme/shop 8");

        startAgain();
        assertThat(nextSums()).extracting("value_int").containsExactly(8L, 1L, 1L, 1L);
    }

    @ParameterizedTest
    @CsvSource({"20, 1", "5, 1000"})
    void theAlarmStaysWhileALimitIsReached(int names, int length) throws Exception {
        start("max_series: 10\nspans: {}");
        append("shop", names, n -> n + "x".repeat(length));
        nextPoints();
        nextPoints();
        assertThat(telemetry.alarms().standing()).containsOnlyKeys("derive-overflow");

        telemetry.alarms().clear(Alarm.DERIVE_OVERFLOW);
        startAgain();
        clocks.advanceMillis(DeriveFollower.MAX_IDLE.toMillis() / 2);
        nextPoints();
        assertThat(telemetry.alarms().standing()).containsOnlyKeys("derive-overflow");

        follower.change(config("max_series: 100\nspans: {}"));
        nextPoints();
        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    @Test
    void theAlarmAboutLongValuesOutlastsThePausesBetweenThem() throws Exception {
        start("spans: {}");
        append("a (b)\n", 1, _ -> "x".repeat(3_000));
        nextPoints();
        nextPoints();
        String alarm = telemetry.alarms().standing().get("derive-overflow");
        assertThat(alarm).contains("too long", "acme/a ?b??");

        clocks.advanceMillis(Duration.ofMinutes(10).toMillis());
        nextPoints();
        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # tenant of the noise, its services, the length of its names, whether its series have had points
            acme, 1, 1, false
            acme, 1, 1, true
            acme, 1, 1000, true
            acme, 5, 1000, false
            other, 1, 1, true
            other, 150, 1, false
            other, 150, 1000, true
            """)
    void aServiceGetsItsShareAfterOthersHaveTakenAllSeries(String noisy, int services, int length, boolean hasPoints)
            throws Exception {
        start("max_series: 100\nspans: {}");
        catchUp();
        tenant = new TenantId(noisy);
        int each = services > 100 ? 10 : 200;
        for (int round = 0; round < 2; round++) {
            for (int service = 0; service < services; service++) {
                append("noise" + service, each, n -> n + "x".repeat(length));
            }
            if (hasPoints && round == 0) {
                nextPoints();
                startAgain();
            }
        }
        tenant = ACME;
        append("shop", 50, n -> "pay" + n % 2);
        nextPoints();

        assertThat(totals("service.name", "span.name", "status.code")).containsAllEntriesOf(Map.of(
                "shop pay0 STATUS_CODE_ERROR", 5L, "shop pay0 STATUS_CODE_UNSET", 20L,
                "shop pay1 STATUS_CODE_UNSET", 25L));
        assertThat(totals("service.name", "status.code")).as("the overflow keeps both")
                .containsEntry("noise0 STATUS_CODE_ERROR", each / 5L)
                .containsEntry("noise" + (services - 1) + " STATUS_CODE_UNSET", each * 9 / 5L);
        assertThat(nextSums()).filteredOn(point -> !attribute(point, "otel.metric.overflow").equals("true"))
                .hasSizeLessThanOrEqualTo(100);
        assertThat(telemetry.alarms().standing().get("derive-overflow")).contains(noisy + "/noise")
                .doesNotContain("shop");
    }

    @Test
    void seriesThatGiveWayLoseNoRowThroughCrashesAndAFullWal() throws Exception {
        Random random = new Random(Effort.SEED);
        Map<String, Long> model = new HashMap<>();
        start("max_series: 12\nspans: {}");
        for (int turn = Effort.repeats(1_000, 20_000); turn > 0; turn--) {
            switch (random.nextInt(20)) {
                case 0 -> {
                    disk = disk.afterPowerCut(_ -> random.nextBoolean());
                    clocks.advanceMillis(10);
                    startAgain();
                }
                case 1 -> isWalFull = random.nextInt(3) == 0;
                case 2, 3, 4 -> clocks.advanceMillis(random.nextInt(random.nextInt(10) == 0 ? 9_000_000 : 20_000));
                case 5, 6, 7, 8 -> {
                    tenant = new TenantId("t" + random.nextInt(3));
                    String service = "s" + random.nextInt(3);
                    append(service, 20, _ -> "x".repeat(1 + 100 * random.nextInt(8)));
                    model.merge(tenant + " " + service, 20L, Long::sum);
                }
                default -> follower.step();
            }
        }
        isWalFull = false;
        nextPoints();

        assertThat(totals("openwit.tenant", "service.name")).as("seed %d", Effort.SEED).isEqualTo(model);
    }

    @Test
    void aColumnInByMeansThatColumn() throws Exception {
        tenant = TenantId.DEFAULT;
        start("""
                spans: {by: [service_name, status_code, service.name, "attributes['kind']"]}
                counts:
                - {name: logs, signal: logs, by: [severity_text, severity, tenant, trace_id]}
                - {name: spans, signal: traces, by: [duration_ms, span_id]}
                - {name: points, signal: metrics, by: [type, value, monotonic]}
                """);
        var logs = ExportLogsServiceRequest.newBuilder();
        logs.addResourceLogsBuilder().addScopeLogsBuilder().addLogRecords(LogRecord.newBuilder().setSeverityText("WARN")
                .setSeverityNumberValue(13).addAttributes(text("severity", "attribute")));
        wal.append(new Reading(Signal.LOGS).read(logs.build()).seal());
        append("shop", List.of(span("a", 2).addAttributes(text("kind", "toy"))));
        var metrics = ExportMetricsServiceRequest.newBuilder();
        metrics.addResourceMetricsBuilder().addScopeMetricsBuilder().addMetricsBuilder().setName("m").getSumBuilder()
                .setIsMonotonic(true).addDataPointsBuilder().setTimeUnixNano(Reading.ARRIVAL).setAsInt(7);
        wal.append(new Reading(Signal.METRICS).read(metrics.build()).seal());

        assertThat(nextSums()).extracting("attributes").containsExactlyInAnyOrder(
                Map.of("severity_text", "WARN", "severity", "13", "tenant", "acme", "openwit.tenant", "acme"),
                Map.of("service.name", "shop", "span.name", "a", "span.kind", "SPAN_KIND_UNSPECIFIED", "status.code",
                        "STATUS_CODE_UNSET", "kind", "toy"),
                Map.of("duration_ms", "2.0", "span_id", "0000000000000001"),
                Map.of("type", "sum", "value", "7.0", "monotonic", "true", "openwit.tenant", "acme"));
    }

    @Test
    void aCountSeesTheValuesOfTheViews() throws Exception {
        tenant = TenantId.DEFAULT;
        start("""
                counts:
                - {name: errors, signal: logs, where: severity >= 17, by: [severity]}
                - {name: passed, signal: traces, where: status_code != 2, by: [status_code]}
                """);
        ExportLogsServiceRequest.Builder logs = ExportLogsServiceRequest.newBuilder();
        logs.addResourceLogsBuilder().addScopeLogsBuilder().addLogRecordsBuilder().setSeverityText("ERROR");
        wal.append(new Reading(Signal.LOGS).read(logs.build()).seal());
        append("shop", List.of(span("a", 1).clearStatus()));
        nextPoints();

        assertThat(nextPoints()).extracting("name", "attributes", "value_int").containsExactlyInAnyOrder(
                tuple("errors", Map.of("openwit.tenant", "acme", "severity", "17"), 1L),
                tuple("passed", Map.of("status_code", "0"), 1L));
    }

    @Test
    void anEmptyValueCountsAsMissing() throws Exception {
        start("spans: {by: [user, zone]}");
        append("", List.of(span("", 1).addAttributes(text("user", "")).addAttributes(text("zone", "")), span("", 1)));

        assertThat(nextSums()).extracting("attributes", "value_int").containsExactly(tuple(Map.of("zone", "west",
                "span.kind", "SPAN_KIND_UNSPECIFIED", "status.code", "STATUS_CODE_UNSET", "openwit.tenant", "acme"),
                2L));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            spans: {by: [instance]}                                     | Prometheus sets the label instance
            spans: {by: [le]}                                           | Prometheus sets the label le
            counts: [{name: a, signal: logs, by: [job]}]                | Prometheus sets the label job
            counts: [{name: a, signal: logs, by: [a.b, a_b]}]           | a.b and a_b are one label
            spans: {by: [span_name]}                                    | span.name and span_name are one label
            counts: [{name: a.b, signal: logs}, {name: a_b_total, signal: logs}] | a.b and a_b_total are one metric
            counts: [{name: a, signal: logs, by: [time]}]               | cannot use the column time
            spans: {by: [service.name, service_name, status_code, name]} |
            """)
    void namesThatMisleadGetAWarning(String entry, @Nullable String warning) throws Exception {
        assertThat(CrossKeyChecks.warnings(file(entry, ""), Instant.EPOCH)).filteredOn(line -> line.contains("derive."))
                .hasSize(warning == null ? 0 : 1).allSatisfy(line -> assertThat(line).contains(".yaml:2: ", warning));
    }

    @ParameterizedTest
    @CsvSource({"false, 2000, 2000", "true, 20000, 2667"})
    void adjustedSpansCountAsManyAsTheyStandFor(boolean isAdjusted, long tenth, long threeQuarters) throws Exception {
        start("spans: {adjusted: " + isAdjusted + "}");
        for (String state : List.of("a=b,ot=th:e666", "ot=th:4", "ot=th:x", "")) {
            append("shop", IntStream.range(0, 2_000).mapToObj(_ -> span(state, 3).setTraceState(state)).toList());
        }
        List<Map<String, @Nullable Object>> all = nextPoints();

        Map<String, Long> calls = totals("span.name");
        assertThat(calls).containsEntry("ot=th:x", 2_000L).containsEntry("null", 2_000L);
        assertThat(calls.get("a=b,ot=th:e666")).isCloseTo(tenth, withinPercentage(0.1));
        assertThat(calls.get("ot=th:4")).isCloseTo(threeQuarters, withinPercentage(2));
        assertThat(all).filteredOn("type", "histogram").hasSize(4).allSatisfy(point -> {
            long count = calls.get(attribute(point, "span.name"));
            assertThat(point).containsEntry("count", count).containsEntry("sum", 3.0 * count);
        });
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {}                                       | {hash: [user]}                           | true
            {hash: [user]}                           | {drop: [user]}                           | true
            {drop: [user], nested: false}            | {drop: [user]}                           | true
            {drop: [id]}                             | {drop: [id], rename: {user: uid}}        | true
            {}                                       | {redact: {find: [email]}}                | true
            {}                                       | {redact: {patterns: {name: ann}}}        | true
            {redact: {find: [email], except: [user]}} | {redact: {find: [email]}}               | true
            {redact: {find: [email]}}                | {redact: {find: [email], except: [user]}} | false
            {hash: [a, b], drop: [c]}                | {hash: [b, c]}                           | false
            {redact: {find: [email], except: [user]}} | {}                                      | false
            {}                                       | {rename: {a: b}}                         | false
            """)
    void seriesEndWhenTheRulesHideMore(String before, String after, boolean ends) throws Exception {
        start("spans: {by: [user]}");
        follow(before);
        appendUser("ann");
        nextPoints();

        follow(after);
        assertThat(new String(disk.content(FILE), UTF_8).lines().anyMatch(line -> line.startsWith("group")))
                .isEqualTo(!ends);
        startAgain();

        assertThat(nextSums()).hasSize(ends ? 0 : 1);
    }

    @Test
    void rowsFromBeforeARestartWithStricterRulesGetOnePoint() throws Exception {
        start("spans: {by: [user]}");
        appendUser("ann");
        nextPoints();
        appendUser("bob");

        String hashing = "normalisation: {hash: [user], hash_algorithm: plain_sha256}";
        rules = new DeriveConfigFactory(0).wanted(file("spans: {}", hashing)).rules();
        startAgain();
        follower.save();
        startAgain();
        appendUser("hashed");
        points.clear();
        nextPoints();

        assertThat(totals("user")).isEqualTo(Map.of("bob", 1L, "hashed", 1L));
        assertThat(nextSums()).extracting(point -> attribute(point, "user")).containsExactly("hashed");
    }

    @Test
    void aValueFromAGatewayThatGetsTheRulesLateEndsWithinMinutes() throws Exception {
        start("spans: {by: [user]}");
        follow("{hash: [user]}");
        clocks.advanceMillis(60_000);
        appendUser("ann");
        assertThat(nextSums()).hasSize(1);

        clocks.advanceMillis(60_000);
        assertThat(nextSums()).isEmpty();
    }

    @Test
    void theFirstAndTheLastPointWaitForAFullWal() throws Exception {
        start("counts: [{name: old, signal: traces}]");
        isWalFull = true;
        append("shop", 3, _ -> "a");
        nextPoints();
        startAgain();
        DeriveConfig next = config("counts: [{name: new, signal: traces}]");
        assertThatThrownBy(() -> follower.change(next)).hasMessageContaining("last points");
        append("shop", 1, _ -> "a");
        catchUp();

        isWalFull = false;
        follower.change(next);
        append("shop", 2, _ -> "a");
        nextPoints();

        assertThat(points).extracting("name", "value_int").startsWith(tuple("old", 0L), tuple("old", 4L))
                .endsWith(tuple("new", 0L), tuple("new", 2L));
        assertThat(nextSums()).extracting("name").containsExactly("new");
    }

    @Test
    void aChangeWaitsForTheAnswerToItsLastPoints() throws Exception {
        start("counts: [{name: old, signal: traces}]");
        catchUp();
        append("shop", 3, _ -> "a");
        catchUp();
        List<Runnable> held = new ArrayList<>();
        answers = held::add;
        DeriveConfig next = config("counts: [{name: new, signal: traces}]");

        assertThat(follower.change(next)).isFalse();
        append("shop", 2, _ -> "a");
        catchUp();
        assertThat(follower.change(next)).isFalse();
        held.forEach(Runnable::run);
        answers = Runnable::run;
        nextPoints();

        assertThat(follower.change(next)).isTrue();
        assertThat(points).extracting("name", "value_int")
                .containsExactly(tuple("old", 0L), tuple("old", 3L), tuple("new", 0L), tuple("new", 2L));
    }

    @Test
    void pointsThatTakeLongerThanTheIntervalLeaveTimeToCount() throws Exception {
        start("max_series: 1\ncounts: [{name: all, signal: traces}]");
        append("shop", 1, _ -> "a");
        List<Runnable> held = new ArrayList<>();
        answers = held::add;
        catchUp();
        clocks.advanceMillis(INTERVAL_MILLIS);
        for (int batch = 0; batch < 5; batch++) {
            append("shop", 1, _ -> "a");
        }
        clocks.advanceMillis(INTERVAL_MILLIS);
        List.copyOf(held).forEach(Runnable::run);

        assertThat(nextSums()).extracting("value_int").containsExactly(6L);
    }

    @Test
    void theCountsOfATenantShareABatchAndFewBatchesWaitInTheWal() throws Exception {
        start("counts: " + IntStream.range(0, 3).mapToObj(n -> "{name: c" + n + ", signal: traces}").toList());
        catchUp();
        for (int n = 0; n < 130; n++) {
            tenant = new TenantId("t" + n);
            append("shop", 1, _ -> "a");
        }
        List<Runnable> held = new ArrayList<>();
        answers = held::add;
        nextPoints();
        assertThat(batches).isEqualTo(128);

        follower.erase(new TenantId("t99"));
        List.copyOf(held).forEach(Runnable::run);
        catchUp();

        assertThat(batches).isEqualTo(129);
        assertThat(totals("openwit.tenant")).hasSize(129).doesNotContainKey("t99").containsEntry("t98", 3L);
    }

    /// Release 0.5.0 has written this file, for 200 spans.
    @ParameterizedTest
    @CsvSource({"1, false", "120, true"})
    void theCountersOfTheFormerFormatGoOn(int minutesOld, boolean keepsStart) throws Exception {
        long started = 1_798_597_809_976_854_110L;
        disk.createDirectories(FILE.getParent());
        disk.replace(FILE,
                ByteBuffer.wrap(
                        Files.readAllBytes(Path.of("server/src/test/resources/golden/derived-series.v2.txt"))));
        clocks.advanceMillis((started - Reading.ARRIVAL) / 1_000_000 + minutesOld * 60_000L);
        tenant = TenantId.DEFAULT;
        start("spans: {}");
        append("web", List.of(span("work", 3).setKindValue(2)));
        nextPoints();

        assertThat(totals("service.name")).isEqualTo(Map.of("db", 100L, "web", 101L));
        // The points have a new attribute, so a reader must not take their first value for an increase.
        assertThat(points).filteredOn("service_name", "web").first().satisfies(point -> assertThat(point)
                .containsEntry("value_int", 100L)
                .containsEntry("start_time", keepsStart ? started : point.get("time")));
    }

    /// Release 0.6.0 has written this file. Its WAL had taken a delta of 3 spans, and was full for the next one of 2.
    @Test
    void aDeltaThatAReleaseHasLeftInDoubtIsNotLost() throws Exception {
        disk.createDirectories(FILE.getParent());
        disk.replace(FILE,
                ByteBuffer.wrap(
                        Files.readAllBytes(Path.of("server/src/test/resources/golden/derived-series.v4.txt"))));
        clocks.advanceMillis(3 * INTERVAL_MILLIS);
        start("temporality: delta\ncounts: [{name: all, signal: traces}]");

        nextPoints();

        assertThat(points).extracting("temporality", "value_int", "start_time")
                .containsExactly(tuple(1, 2L, 1_790_000_015_123_456_790L));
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

        assertThat(nextSums()).extracting("name", "value_int").containsExactly(tuple("changed", 2L), tuple("same", 3L));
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
            spans: {by: [lowr(name)]}                               | the nearest known one is lower
            spans: {by: [left(name, 3)]}                            | with a comma needs quotes
            spans: {buckets_ms: [5, 1]}                             | rising numbers
            spans: {dimensions: [a]}                                | unknown key dimensions
            spans: true                                             | must be {by, buckets_ms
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
