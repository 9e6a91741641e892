package io.openwit.gateway.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.opentelemetry.proto.logs.v1.LogRecord;
import io.openwit.gateway.RequestEncoding;
import io.openwit.model.BatchHeader;
import io.openwit.model.Signal;
import io.openwit.otlp.decode.Reading;
import io.openwit.rules.RowContentLimits;
import io.openwit.source.SourceFixture;
import io.openwit.testing.Effort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The expressions and columns of `set`, from the configuration to the batches of a gateway.
class ComputedValuesTest extends CheckedShapingFixture {
    private static final String ROUTES =
            "set: [{signal: traces, columns: {name: {sql: \"regexp_replace(name, '/[0-9]+', '/{id}', 'g')\"}}}]";

    private List<Map<String, @Nullable Object>> spans(String... names) throws Exception {
        var request = SourceFixture.traces(names.length).toBuilder();
        for (int i = 0; i < names.length; i++) {
            request.getResourceSpansBuilder(0).getScopeSpansBuilder(0).getSpansBuilder(i).setName(names[i]);
        }
        source.batches.clear();
        source.export(ACME, Signal.TRACES, RequestEncoding.PROTOBUF, request.build().toByteArray());
        return rows();
    }

    @Test
    void aSpanGetsANewNameAndKeepsItsFingerprint() throws Exception {
        String[] names = {"GET /users/7/orders/12", "GET /users/8/orders/1", "tick", ""};
        spans(names);
        BatchHeader asSent = source.batches.getFirst().header().copy();
        use(Signal.TRACES, ROUTES);

        assertThat(spans(names)).extracting("name")
                .containsExactly("GET /users/{id}/orders/{id}", "GET /users/{id}/orders/{id}", "tick", null);
        for (int row = 0; row < names.length; row++) {
            assertThat(source.batches.getFirst().header().fingerprintLow(row)).isEqualTo(asSent.fingerprintLow(row));
        }
    }

    @Test
    void theExampleOfTheManualReplacesWholeIds() throws Exception {
        String example = Files.readAllLines(Path.of("docs/rules.md")).stream()
                .filter(line -> line.contains("regexp_replace(name")).findFirst().orElseThrow();
        use(Signal.TRACES, "set:\n    - signal: traces\n" + example);

        assertThat(spans("GET /orders/3f2b8c1e-77aa-4c10-9d55-0a1b2c3d4e5f", "/a/AF2B8C1E77AA4C10/b", "/a/7/b/12",
                "/a/2026/12", "/auth/2fa", "/v2/2-step/feed")).extracting("name").containsExactly(
                        "GET /orders/{id}", "/a/{id}/b", "/a/{id}/b/{id}", "/a/{id}", "/auth/2fa", "/v2/2-step/feed");
    }

    @Test
    void equalPointsOfTwoMetricsThatGetOneNameStayTwoEvents() throws Exception {
        use(Signal.METRICS, "set: [{signal: metrics, columns: {name: {sql: \"split_part(name, '.', 1)\"}}}]");
        var request = SourceFixture.metrics(1).toBuilder();
        var scope = request.getResourceMetricsBuilder(0).getScopeMetricsBuilder(0);
        scope.addMetrics(scope.getMetricsBuilder(0).setName("queue.a").build().toBuilder().setName("queue.b"));

        source.export(ACME, Signal.METRICS, RequestEncoding.PROTOBUF, request.build().toByteArray());

        assertThat(rows()).extracting("name").containsExactly("queue", "queue");
        BatchHeader header = source.batches.getFirst().header();
        assertThat(header.fingerprintLow(0)).isNotEqualTo(header.fingerprintLow(1));
    }

    @Test
    void theSeverityFollowsItsText() throws Exception {
        use(Signal.LOGS, """
                set:
                - {signal: logs, columns: {severity_text: {sql: "attributes['level']"}}}
                - {signal: logs, where: "severity = 13", attributes: {loud: "yes"}}
                """);

        assertThat(stored(request("shop", log("a", "level", "warn").setSeverityNumberValue(9),
                log("b", "level", "AUDIT").setSeverityNumberValue(10), log("c").setSeverityText("INFO"))))
                .extracting("severity_text", "severity", "attributes").containsExactly(
                        tuple("warn", 13, Map.of("level", "warn", "loud", "yes")),
                        tuple("AUDIT", 10, Map.of("level", "AUDIT")), tuple("INFO", 0, Map.of()));
    }

    @Test
    void theSeverityOfAReplacedTextStaysIfTheNewTextIsNoLevel() throws Exception {
        use(Signal.LOGS, """
                set:
                - {signal: logs, columns: {severity_text: {sql: "attributes['level']"}}}
                - {signal: logs, where: "severity = 17", attributes: {loud: "yes"}}
                """);

        assertThat(stored(request("shop", log("a", "level", "AUDIT").setSeverityText("ERROR"))))
                .extracting("severity_text", "severity", "attributes")
                .containsExactly(tuple("AUDIT", 17, Map.of("level", "AUDIT", "loud", "yes")));
    }

    @Test
    void anEntrySeesTheRowAsTheEntriesBeforeItHaveLeftIt() throws Exception {
        use(Signal.LOGS, """
                set:
                - {attributes: {a: {sql: "attributes['b']"}, b: {sql: "attributes['a']"}, c: first}, overwrite: true}
                - {attributes: {c: second, none: {sql: "attributes['x']"}}, resource: {service.name: {sql: "'no'"}}}
                - {resource: {service.name: {sql: "service_name || '-' || attributes['a']"}}, overwrite: true}
                - signal: logs
                  where: "attributes['c'] = 'first'"
                  attributes: {all: {sql: "concat(attributes['a'], attributes['b'], attributes['c'], service_name)"}}
                - {signal: logs, where: "attributes['a'] = '2'", attributes: {computed: seen}}
                - {signal: logs, where: "attributes['c'] = 'first'", attributes: {constant: seen}}
                """);

        assertThat(stored(request("shop", log("m", "a", "1", "b", "2"), log("n"))))
                .extracting("service_name", "attributes")
                .containsExactly(
                        tuple("shop-2",
                                Map.of("a", "2", "b", "1", "c", "first", "all", "21firstshop-2", "computed", "seen")),
                        tuple("shop", Map.of("c", "first", "all", "firstshop")));
    }

    @Test
    @Tag(Effort.WIDE)
    void manyRowsKeepTheirOwnValuesAlsoBesideRejectedOnes() throws Exception {
        use(Signal.LOGS, """
                set:
                - signal: logs
                  attributes: {copy: {sql: "upper(body)"}}
                  resource: {ten: {sql: "left(body, -301)"}}
                  columns: {severity_text: {sql: "left(body, -300)"}}
                """, "validation.schemas: [{tenant: acme, signal: logs, attributes: {n: int}}]");
        String tail = "x".repeat(300);

        assertThat(stored(request("shop", IntStream.range(0, 2_000)
                .mapToObj(n -> log(n + tail, "n", n % 7 == 0 ? "no" : "1")).toArray(LogRecord.Builder[]::new))))
                .extracting("severity_text", "attributes", "resource")
                .containsExactlyInAnyOrderElementsOf(IntStream.range(0, 2_000).filter(n -> n % 7 != 0)
                        .mapToObj(n -> tuple("" + n, Map.of("n", "1", "copy", n + "X".repeat(300)),
                                Map.of("service.name", "shop", "ten", n < 10 ? "" : "" + n / 10)))
                        .toList());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            drop: [pin]                                    | lower(attributes['pin'])          | pin
            hash: ["user.*"]                               | left(resource['user.id'], 3)      | user.id
            drop: [pin], rename: {code: pin}               | attributes['code']                | code
            drop: [pin], keys: lowercase, nested: false    | scope['PIN']                      | PIN
            drop: [pin]                                    | attributes['Req']->>'$.User.PIN'  | PIN
            hash: [url.full], semantic_conventions: true   | attributes['http.url']            | http.url
            hash: [service.name]                           | service_name                      | service.name
            drop: [exception.message]                      | exception_message                 | exception.message
            drop: [pin], nested: true                      | attributes['req']->>'$.user.pin'  | pin
            hash: [req.a.b], nested: true                  | attributes['req']->>'a'->>'b'     | b
            """)
    void aValueFromAHiddenAttributeIsAMistake(String rules, String sql, String key) {
        assertThatThrownBy(
                () -> config("normalisation: {" + rules + ",\n  set: [{signal: traces, columns: {name: {sql: \""
                        + sql + "\"}}}]}"))
                .hasMessageContainingAll("openwit.yaml:2: ", "set entry 1 makes a value from " + key + ",");
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "body", "attributes['text']", "attributes['map']", "attributes['db.password']", "attributes['value']",
        "attributes['api_key']", "attributes['earlier']", "severity_text", "service_name", "resource['service.name']"})
    void noFunctionRevealsWhatTheRulesHideInsideAValue(String operand) throws Exception {
        use(Signal.LOGS, """
                set:
                - {attributes: {earlier: ann4711@example.org}}
                - {signal: logs, attributes: {out: {sql: "regexp_replace(%s, '\\\\W', ' ', 'g')"}}}
                drop: [pin]
                hash: [user]
                nested: true
                redact.find: [email, secret]
                """.formatted(operand));
        String text = "{\"pin\":4711,\"user\":\"4711\"} to ann4711@example.org, password=4711";
        LogRecord.Builder log = log(text, "text", text, "db.password", "4711", "name", "DB_PASSWORD", "value", "4711")
                .setSeverityText("ann4711@example.org");
        log.addAttributesBuilder().setKey("api_key").getValueBuilder().setIntValue(47114711);
        log.addAttributesBuilder().setKey("map").getValueBuilder().getKvlistValueBuilder()
                .addAllValues(log("", "pin", "4711", "pin", "4711", "to", "ann4711@example.org").getAttributesList());

        assertThat(stored(request("ann4711@example.org", log))).singleElement().extracting("attributes").asString()
                .containsPattern("out=[^,}]*(email|secret)").doesNotContainPattern("\\b(ann)?4711");
    }

    @Test
    void aResultIsRedactedAndEachHitCountsOnce() throws Exception {
        use(Signal.LOGS, """
                set: [{signal: logs, attributes: {to: {sql: "attributes['who'] || '@example.org ' || body"}}}]
                redact.find: [email]
                """);

        assertThat(stored(request("shop", log("bob@example.org", "who", "ann")))).extracting("attributes")
                .containsExactly(Map.of("who", "ann", "to", "<email> <email>"));
        assertThat(source.telemetry.metrics().redactions.collect().getDataPoints()).extracting("value")
                .containsOnly(0.0, 2.0);
    }

    @Test
    @Timeout(30)
    void aRowDoesNotGrowPastItsLimits() throws Exception {
        source.close();
        source = SourceFixture.truncating(letters);
        String huge = "replace(".repeat(12) + "name" + ", 'é', 'éééééééééé')".repeat(12);
        use(Signal.TRACES, "set: [{signal: traces, columns: {name: {sql: \"%s\"}}}, {signal: traces, attributes: {%s}}]"
                .formatted(huge,
                        IntStream.range(0, 20).mapToObj(n -> "a" + n + ": {sql: name}").collect(joining(", "))));

        List<Map<String, @Nullable Object>> rows = spans("a", "é", "b");

        assertThat(rows).extracting("name").containsExactlyInAnyOrder(
                "a", "é".repeat(Reading.TRUNCATING.maxValueBytes() / 2), "b");
        assertThat(rows.toString().getBytes(UTF_8).length).isLessThan(RowContentLimits.MAX_ROW_BYTES);
    }

    @Test
    @Timeout(120)
    void aPatternThatReadsToTheEndForEachMatchTakesNoQuadraticTime() throws Exception {
        use(Signal.TRACES,
                "set: [{signal: traces, columns: {name: {sql: \"regexp_replace(name, 'a.*b|a', '', 'g')\"}}}]");

        assertThat(spans("a".repeat(50_000), "xaya")).extracting("name").containsExactly(null, "xy");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            {signal: logs, attributes: {a: {sql: "lowr(body)"}}}    | the nearest known one is lower
            {signal: logs, attributes: {a: {sql: "body + 1"}}}      | only functions of texts
            {signal: traces, attributes: {a: {sql: duration_ms}}}   | a text or a whole number
            {attributes: {a: {sql: body}}}                          | the entry has no signal
            {attributes: {a: {sq: body}}}                           | KEY: {sql: EXPRESSION}
            {columns: {name: a}}                                    | columns takes name with signal: traces
            {signal: logs, columns: {body: a}}                      | severity_text with signal: logs
            """)
    void aMistakeIsReportedWithItsLine(String entry, String message) {
        assertThatThrownBy(() -> config("normalisation:\n  set:\n  - " + entry + "\n"))
                .hasMessageContainingAll("openwit.yaml:3: ", message);
    }
}
