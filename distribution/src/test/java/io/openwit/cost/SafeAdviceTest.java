package io.openwit.cost;

import static io.openwit.cost.Traffic.DEBUG;
import static io.openwit.cost.Traffic.ERROR;
import static io.openwit.cost.Traffic.INFO;
import static io.openwit.cost.Traffic.failed;
import static io.openwit.otlp.decode.OtlpRequests.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.google.protobuf.ByteString;
import io.opentelemetry.proto.metrics.v1.Metric;
import io.opentelemetry.proto.trace.v1.Span;
import io.openwit.cost.CostReport.Suggestion;
import io.openwit.cost.CostReport.Total;
import io.openwit.cost.Traffic.Sdk;
import io.openwit.cost.Traffic.Shape;
import io.openwit.model.Signal;
import io.openwit.otlp.decode.OtlpRequests;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The suggestions of `openwit cost` and the examples of the manual let through the errors of the next incident. The
/// errors arrive in the minute of the calm rows, so the caps are used up.
class SafeAdviceTest {
    /// Each of these lets through all rows of the incident.
    private static final List<String> SELECTS = List.of(
            "",
            "sample: 1\nkeep_traces: {spans: status_code = 2, wait: 10s, per_minute: 50}",
            "where: {logs: \"body != 'noise'\", metrics: \"name != 'noise'\"}",
            "sample: 0.5",
            "drop_traces: {spans: \"name = 'noise'\", wait: 8s}",
            "cap: [{signal: logs, where: \"starts_with(body, 'tick')\", per_minute: 20}]\nomit: [thread.dump]",
            "sample: 0.5\nkeep_traces: {spans: \"duration_ms > 2000 or status_code = 2\", logs: severity >= 17}");

    @TempDir
    Path data;

    private final Random random = new Random(Effort.SEED);
    private final Traffic traffic = new Traffic(random);
    private CostArchive archive;

    @BeforeEach
    void open() throws IOException {
        archive = new CostArchive(data, random);
    }

    @AfterEach
    void close() throws IOException {
        archive.close();
    }

    static IntStream draws() {
        return IntStream.range(0, 2 * SELECTS.size());
    }

    @ParameterizedTest
    @MethodSource("draws")
    @Tag(Effort.WIDE)
    void suggestionsSaveWhatTheyPromiseAndLetThroughTheNextErrors(int draw) throws Exception {
        random.setSeed(Effort.SEED * 1_000 + draw);
        String select = SELECTS.get(draw % SELECTS.size());
        sendCalmRows();
        CostReport present = archive.costWith(select);
        Total before = present.wouldSend().orElseThrow();
        Map<String, Long> calmRows = new LinkedHashMap<>();
        for (Suggestion suggestion : present.suggestions()) {
            String pasted = CostArchive.pasted(select, suggestion.yaml());
            CostReport tried = archive.costWith(pasted);
            Total after = tried.wouldSend().orElseThrow();
            assertThat(before.rows() - after.rows()).as("seed %d: %s", Effort.SEED, pasted)
                    .isEqualTo(suggestion.rows());
            assertThat(before.bytes() - after.bytes()).as(pasted).isCloseTo(suggestion.bytes(), withinPercentage(2));
            assertThat(suggestion.errors()).isZero();
            assertThat(tried.suggestions()).map(Suggestion::yaml).doesNotContain(suggestion.yaml());
            calmRows.put(pasted, after.rows());
        }
        assertThat(calmRows).hasSizeGreaterThan(1);

        addErrors();
        addErrorsThatOnlyTheirTextShows();
        int errors = traffic.sendTo(archive);

        for (String pasted : calmRows.keySet()) {
            assertThat(sentWith(pasted) - calmRows.get(pasted)).as("seed %d: %s", Effort.SEED, pasted)
                    .isEqualTo(errors);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"cost#Rate-limit repeated logs", "cost#Tail sampling", "collector"})
    @Tag(Effort.WIDE)
    void exampleOfTheManualLetsThroughTheNextErrors(String page) throws Exception {
        for (Shape shape : Shape.values()) {
            repeat(150, () -> List.of(traffic.log(shape, INFO, 200), traffic.log(shape, 0, 200)));
        }
        repeat(20, () -> traffic.request(Sdk.JAVA, "/healthz", 200));
        int calm = traffic.sendTo(archive);
        long before = sentWithExample(page);

        addErrors();
        int errors = traffic.sendTo(archive);

        assertThat(before).isLessThan(calm);
        assertThat(sentWithExample(page) - before).isEqualTo(errors);
    }

    @Test
    @Tag(Effort.WIDE)
    void capOfTheGuideSendsAHundredLinesAndAllTraces() throws Exception {
        repeat(300, () -> traffic.log(Shape.LOGFMT, INFO, 200));
        repeat(50, () -> traffic.request(Sdk.JAVA, "/cart", 200));
        traffic.sendTo(archive);

        assertThat(sentWithExample("cost#Rate-limit repeated logs")).isEqualTo(100 + 50);
    }

    @ParameterizedTest
    @CsvSource({"cost#Tail sampling, JAVA", "cost#Tail sampling, PYTHON", "collector, JAVA", "collector, PYTHON"})
    @Tag(Effort.WIDE)
    void manualDropsAHealthCheckButNoOrderThatCallsOne(String page, Sdk sdk) throws Exception {
        traffic.child(traffic.luckyRequest(sdk, "/healthz", 200), sdk, "/db", 200);
        traffic.sendTo(archive);
        assertThat(sentWithExample(page)).isZero();

        traffic.child(traffic.luckyRequest(sdk, "/orders", 200), sdk, "/healthz", 200);
        traffic.sendTo(archive);

        assertThat(sentWithExample(page)).isEqualTo(2);
    }

    @Test
    void suggestedWhereLetsThroughFailedRequests() throws Exception {
        repeat(1_000, () -> traffic.log(Shape.ACCESS_LINE, INFO, 200));
        traffic.sendTo(archive);
        String where = suggested("where:");

        repeat(40, () -> traffic.log(Shape.ACCESS_LINE, ERROR, 500));
        traffic.sendTo(archive);

        assertThat(sentWith(where)).isEqualTo(40);
    }

    @ParameterizedTest
    @EnumSource(Shape.class)
    @Tag(Effort.WIDE)
    void suggestedCapLetsThroughErrorsOfAFullPattern(Shape shape) throws Exception {
        repeat(300, () -> traffic.log(shape, INFO, 200));
        traffic.sendTo(archive);
        String cap = suggested("cap:");

        repeat(5, () -> traffic.log(shape, ERROR, 200));
        traffic.sendTo(archive);

        assertThat(sentWith(cap)).isEqualTo(100 + 5);
    }

    @Test
    @Tag(Effort.WIDE)
    void noSuggestionLimitsErrorsHoweverManyThereAre() throws Exception {
        repeat(600, () -> traffic.log(Shape.ACCESS_LINE, ERROR, 404));
        traffic.sendTo(archive);

        assertThat(archive.cost().suggestions()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "request completed | res.statusCode | 200 | request completed | res.statusCode | 500",
        "job finished | outcome | ok | job finished | outcome | Failed",
        "finished call | grpc.code | OK | finished call | grpc.code | Internal",
        "finished call | rpc.grpc.status_code | 0 | finished call | rpc.grpc.status_code | 14",
        "job finished | outcome | ok | job finished | outcome | TIMEOUT",
        "job finished result=ok | job | 7 | job finished result=FAILED | job | 7",
        "GET /o/1 \033[32m200\033[0m ms | job | 7 | GET /o/1 \033[31m500\033[0m ms | job | 7",
        "request completed | job | 7 | request completed | err | reset",
        "request completed | job | 7 | request completed | exception.message | reset"})
    @Tag(Effort.WIDE)
    void failureThatIsLoggedAtInfoArrives(
            String calm, String calmKey, String calmValue, String failed, String key, String value) throws Exception {
        repeat(600, () -> traffic.log(calm, INFO).addAttributes(entry(calmKey, calmValue)));
        traffic.sendTo(archive);
        String where = suggested("where:\n");
        String cap = suggested("cap:");

        repeat(20, () -> traffic.log(failed, INFO).addAttributes(entry(key, value)));
        traffic.sendTo(archive);

        assertThat(sentWith(where)).isEqualTo(20);
        assertThat(sentWith(cap)).isEqualTo(100 + 20);
    }

    @ParameterizedTest
    @CsvSource({"exception.message, reset", "error.type, timeout", "rpc.grpc.status_code, 14"})
    @Tag(Effort.WIDE)
    void failedSpanWithoutAStatusArrives(String key, String value) throws Exception {
        repeat(300, () -> traffic.request(Sdk.JAVA, "/cart", 200));
        traffic.sendTo(archive);
        String sample = suggested("sample:");
        long calm = sentWith(sample);

        repeat(20, () -> key.startsWith("exception")
                ? traffic.request(Sdk.JAVA, "/cart", 200)
                        .addEvents(Span.Event.newBuilder().setName("exception").addAttributes(entry(key, value)))
                : traffic.request(Sdk.JAVA, "/cart", 200).addAttributes(entry(key, value)));
        traffic.sendTo(archive);

        assertThat(sentWith(sample) - calm).isEqualTo(20);
    }

    @Test
    void attributeThatHoldsTheMessageIsNotSuggested() throws Exception {
        repeat(50, () -> traffic.log("", INFO).addAttributes(entry("output", "x".repeat(200))));
        repeat(50, () -> traffic.log("polled", INFO).addAttributes(entry("log", "x".repeat(200))));
        traffic.sendTo(archive);

        assertThat(archive.cost().suggestions()).map(Suggestion::yaml).noneMatch(yaml -> yaml.startsWith("omit"));
    }

    @ParameterizedTest
    @EnumSource(Sdk.class)
    @Tag(Effort.WIDE)
    void requestWhosePathOnlyEndsLikeAHealthCheckArrives(Sdk sdk) throws Exception {
        Stream.of("/healthz", "/actuator/health/liveness", "/-/ready", "/orders/7/ready", "/streams/live")
                .forEach(path -> repeat(20, () -> traffic.request(sdk, path, 200)));
        traffic.sendTo(archive);

        assertThat(sentWith(suggested("drop_traces:"))).isEqualTo(40);
    }

    @Test
    void logsWithoutALevelAreCountedAndGetNoSuggestion() throws Exception {
        repeat(300, () -> traffic.log("2026-12-30 22:52:14 ERROR pool: connection 4 refused", 0));
        repeat(300, () -> traffic.log("pool: connection 4 refused", 0));
        traffic.sendTo(archive);

        CostReport report = archive.cost();

        assertThat(report.suggestions()).isEmpty();
        assertThat(report.notes()).singleElement().asString().contains("without a level: 600", "parse");
    }

    @Test
    void patternThatIsCutOrHasNoWordGetsNoWhere() throws Exception {
        repeat(100, () -> traffic.log(Shape.LONG_JSON, INFO, 200));
        repeat(900, () -> traffic.log(Shape.NO_WORD, INFO, 200));
        repeat(30, () -> traffic.log("token " + "a1".repeat(600) + " accepted", INFO));
        traffic.sendTo(archive);

        assertThat(archive.cost().suggestions()).map(Suggestion::yaml).noneMatch(yaml -> yaml.startsWith("where"));
    }

    @Test
    void levelInTheTextAloneCounts() throws Exception {
        repeat(100, () -> traffic.log("polled", 0).setSeverityText("Debug"));
        repeat(3, () -> traffic.log("polled", 0).setSeverityText("SEVERE"));
        traffic.sendTo(archive);

        assertThat(sentWith(suggested("where:"))).isEqualTo(3);
    }

    @ParameterizedTest
    @EnumSource(Sdk.class)
    @Tag(Effort.WIDE)
    void suggestionForHealthChecksLetsThroughThoseThatFail(Sdk sdk) throws Exception {
        repeat(100, () -> traffic.request(sdk, "/healthz", 200));
        traffic.sendTo(archive);
        String drop = suggested("drop_traces:");

        repeat(5, () -> List.of(traffic.request(sdk, "/healthz", 503), traffic.request(sdk, "/healthz", 404),
                failed(traffic.request(sdk, "/healthz", 200))));
        traffic.sendTo(archive);

        assertThat(sentWith(drop)).isEqualTo(15);
    }

    @Test
    @Tag(Effort.WIDE)
    void tracesThatOnlySeemToFailDoNotDisplaceFailedOnes() throws Exception {
        repeat(700, () -> traffic.log("sent 512 bytes", INFO)
                .setTraceId(traffic.request(Sdk.JAVA, "/cart", 200).getTraceId()));
        repeat(700, () -> traffic.request(Sdk.JAVA, "/cart", 200));
        traffic.sendTo(archive);
        String sample = suggested("sample: 0.1");
        long before = sentWith(sample);

        repeat(5, () -> failed(traffic.unluckyRequest(Sdk.JAVA, "/cart", 500)));
        traffic.sendTo(archive);

        assertThat(sample).doesNotContain("per_minute");
        assertThat(sentWith(sample) - before).isEqualTo(5);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "sample: 1\nkeep_traces: {spans: status_code = 2, per_minute: 50}"})
    @Tag(Effort.WIDE)
    void failedSpansArriveAfterNewLinesThatOnlySeemToFail(String select) throws Exception {
        repeat(300, () -> traffic.request(Sdk.JAVA, "/cart", 200));
        traffic.sendTo(archive);
        Suggestion sample = archive.costWith(select).suggestions().getFirst();
        repeat(700, () -> traffic.log("showed order in 537 ms", INFO)
                .setTraceId(traffic.unluckyRequest(Sdk.JAVA, "/cart", 200).getTraceId()));
        traffic.sendTo(archive);
        long before = sentWith(sample.yaml());

        repeat(40, () -> failed(traffic.unluckyRequest(Sdk.JAVA, "/cart", 500)));
        traffic.sendTo(archive);

        assertThat(sentWith(sample.yaml()) - before).isEqualTo(40);
        assertThat(sample.title().contains("without the present per_minute")).isEqualTo(!select.isEmpty());
    }

    @Test
    @Tag(Effort.WIDE)
    void largeKeysOfRowsAndResourcesAreSuggestedButNoExceptionOrIdentity() throws Exception {
        String large = "x".repeat(200);
        Stream.of("process.command_args", "k8s.pod.uid", "host.name").forEach(
                key -> traffic.resource.add(entry(key, large.repeat(10))));
        repeat(10, () -> traffic.log("polled", INFO).addAttributes(entry("log.file.path", large))
                .addAttributes(entry("exception.stacktrace", large)).addAttributes(entry("url.full", large)));
        traffic.sendTo(archive);

        assertThat(suggested("omit:")).isEqualTo("omit: [\"log.file.path\", \"process.command_args\"]");
        assertThat(archive.cost().by().get("resource_key")).extracting("key", "rows", "bytes")
                .contains(tuple("process.command_args", 10L, 2_028L));
    }

    private void sendCalmRows() throws Exception {
        List<Shape> shapes = new ArrayList<>(List.of(Shape.values()));
        Collections.shuffle(shapes, random);
        traffic.resource.add(entry("process.command_args", "-Dx=y ".repeat(random.nextInt(1, 900))));
        for (Shape shape : shapes.subList(0, random.nextInt(1, 4))) {
            int severity = shape == shapes.getFirst() ? INFO : List.of(0, DEBUG, INFO, 13).get(random.nextInt(4));
            repeat(random.nextInt(150, 500), () -> traffic.log(shape, severity, 200)
                    .addAttributes(entry("log.file.path", "/var/log/pods/shop_cart/cart/0.log")));
            traffic.sendTo(archive);
        }
        repeat(random.nextInt(200),
                () -> traffic.log("tick", INFO).addAttributes(entry("thread.dump", "x".repeat(60))));
        repeat(random.nextInt(200), () -> traffic.log("cache hit", DEBUG));
        Sdk sdk = Sdk.values()[random.nextInt(2)];
        repeat(random.nextInt(50, 200), () -> traffic.child(traffic.request(sdk, "/healthz", 200), sdk, "/db", 200));
        repeat(random.nextInt(100, 300), () -> traffic.log(shapes.getFirst(), INFO, 200)
                .setTraceId(traffic.request(sdk, "/cart", 200).getTraceId()));
        traffic.sendTo(archive);
        Metric.Builder metric = Metric.newBuilder().setName("cart.size");
        repeat(random.nextInt(1, 200), () -> metric.getGaugeBuilder().addDataPointsBuilder().setAsInt(1)
                .setTimeUnixNano(OtlpRequests.TIME + random.nextInt(1 << 30)));
        archive.append(Signal.METRICS, OtlpRequests.metrics(metric.build()));
    }

    /// Errors by level, by span status and by HTTP status, and the other rows of failed traces.
    private void addErrors() {
        for (Shape shape : Shape.values()) {
            traffic.log(shape, ERROR, 200);
            traffic.log(shape, 0, 200).setSeverityText("ERROR");
            Stream.of(0, DEBUG, INFO, 13, ERROR).forEach(severity -> traffic.log(shape, severity, 503));
            ByteString trace = failed(traffic.unluckyRequest(Sdk.JAVA, "/cart", 200)).getTraceId();
            Stream.of(DEBUG, INFO).forEach(severity -> traffic.log(shape, severity, 200).setTraceId(trace));
        }
        for (Sdk sdk : Sdk.values()) {
            for (String path : List.of("/healthz", "/cart")) {
                traffic.child(traffic.unluckyRequest(sdk, path, 503), sdk, "/db", 200);
                failed(traffic.child(traffic.unluckyRequest(sdk, path, 200), sdk, "/db", 200));
                traffic.log("timeout", ERROR).setTraceId(traffic.unluckyRequest(sdk, path, 200).getTraceId());
                traffic.log("timeout", 0).setTraceId(traffic.unluckyRequest(sdk, path, 200).getTraceId());
            }
        }
    }

    private void addErrorsThatOnlyTheirTextShows() {
        for (Shape shape : Shape.values()) {
            traffic.log(shape, INFO, 200).addAttributes(entry("exception.type", "Timeout"));
            traffic.log(shape, INFO, 500).setTraceId(traffic.unluckyRequest(Sdk.JAVA, "/cart", 200).getTraceId());
        }
        traffic.log("msg=failed path=/cart status=200 took=1ms", INFO);
        traffic.log("cache hit\njava.io.IOException: closed", DEBUG);
    }

    private String suggested(String part) throws Exception {
        List<String> all = archive.cost().suggestions().stream().map(Suggestion::yaml).toList();
        return all.stream().filter(yaml -> yaml.contains(part)).findFirst()
                .orElseThrow(() -> new AssertionError("no " + part + " in " + all));
    }

    private long sentWith(String select) throws Exception {
        return archive.costWith(select).wouldSend().orElseThrow().rows();
    }

    /// Runs the output `vendor` of the page's first configuration that has one.
    ///
    /// @param page its name, or `NAME#HEADING` to begin at that section
    private long sentWithExample(String page) throws Exception {
        String[] nameAndHeading = page.split("#");
        String text = Files.readString(Path.of("docs", nameAndHeading[0] + ".md"));
        int start = nameAndHeading.length == 1 ? 0 : text.indexOf("\n## " + nameAndHeading[1] + "\n");
        assertThat(start).as(page).isNotNegative();
        String example = Pattern.compile("(?s)```yaml\n(.*?)```")
                .matcher(text.substring(start))
                .results().map(found -> found.group(1)).filter(yaml -> yaml.contains("name: vendor")).findFirst()
                .orElseThrow();
        Path file = Files.writeString(data.resolve("example.yaml"), example);
        return archive.cost("--config", file.toString(), "--output", "vendor").wouldSend().orElseThrow().rows();
    }

    private static void repeat(int times, Supplier<?> adding) {
        Stream.generate(adding).limit(times).forEach(_ -> {});
    }
}
