package io.openwit.gateway.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.opentelemetry.proto.logs.v1.LogRecord;
import io.openwit.model.Signal;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// What `parse` finds in logfmt and in plain text.
class ParsedTextsTest extends ShapingFixture {
    private static final String TRACE = "803b448a0489f84084905d3093480352";
    private static final String SPAN = "3425f23bb2432450";

    private static String hex(@Nullable Object id) {
        return id instanceof byte[] bytes ? HexFormat.of().formatHex(bytes) : String.valueOf(id);
    }

    @ParameterizedTest
    @ValueSource(strings = {"logfmt", "auto"})
    void eachPairIsReadLikeAFieldOfAJsonLine(String format) throws Exception {
        use(Signal.LOGS, "parse: [{format: " + format + "}]");

        Map<String, @Nullable Object> row =
                stored(request("shop", log("level=error msg=\"no \\\"money\\\"\\n\\u00e9\" trace_id="
                        + TRACE + " status=402 url=/a?b=c\\d dir=\"C:\\dir\\u\" none= 名=值\r\n"))).getFirst();

        assertThat(row).containsEntry("severity", 17).containsEntry("body", "no \"money\"\né").containsEntry(
                "attributes", Map.of("status", "402", "url", "/a?b=c\\d", "dir", "C:\\dir\\u", "none", "", "名", "值"));
        assertThat(hex(row.get("trace_id"))).isEqualTo(TRACE);
    }

    @Test
    void aColouredKeyIsReadAndHidden() throws Exception {
        use(Signal.LOGS, "parse: [{format: logfmt}]\ndrop: [password]");

        Map<String, @Nullable Object> row =
                stored(request("shop", log("\033[36mn\033[0m=1 \033[1;36mpassword\033[0m=s3cr3t"))).getFirst();

        assertThat(row).containsEntry("attributes", Map.of("n", "1"));
        assertThat(row.toString()).doesNotContain("s3cr3t");
    }

    /// `text` reads these times too.
    @ParameterizedTest
    @ValueSource(strings = {
        "ts=2026-09-21T10:00:00Z", "time=\"2026-09-21 12:00:00 +0200\"", "t=2026-09-21T12:00:00+0200", "ts=1789984800",
        "ts=1789984800.000", "time=\"2026/09/21 10:00:00\"", "timestamp=\"2026-09-21 10:00:00,000\""})
    void theTimeOfLogfmtFillsItsColumn(String pair) throws Exception {
        use(Signal.LOGS, "parse: [{}]");

        assertThat(stored(request("shop", log(pair + " lvl=warn")))).extracting("time", "severity")
                .containsExactly(tuple(1_789_984_800_000_000_000L, 13));
    }

    @Test
    void aMessageReplacesOnlyABodyThatHasNothingButPairs() throws Exception {
        use(Signal.LOGS, "parse: [{where: \"service_name = 'any'\", format: logfmt}, {}]");
        String[] bodies = {"retry in 5 s: n=1 msg=m", "n=1 msg=m\n\tat A.b", "x=1", "plain", "n=1 msg=\"cut"};
        LogRecord.Builder[] logs = Stream.of(bodies).map(body -> log(body)).toArray(LogRecord.Builder[]::new);
        Map<String, String> both = Map.of("n", "1", "msg", "m");

        assertThat(stored(request("any", logs))).extracting("body", "attributes").containsExactly(
                tuple(bodies[0], both), tuple(bodies[1], both), tuple("x=1", Map.of("x", "1")),
                tuple("plain", Map.of()),
                tuple("cut", Map.of("n", "1")));
        assertThat(stored(request("auto", logs))).extracting("attributes")
                .containsExactly(Map.of(), both, Map.of(), Map.of(), Map.of("n", "1"));
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "ERROR:root:", "[2026-09-21 10:00:00][ERROR]", "[2026-09-21T10:00:00][ERROR]", "[ERROR]", "ERROR]", "<11>",
        "2026-09-21T10:00:00Z|ERROR|", "2026-09-21T10:00:00Z,ERROR,", "ERROR[0000]", "【错误】", "/pay?", "shop(7):"})
    void aPrefixIsNoPartOfAKey(String prefix) throws Exception {
        byte[] request = request("shop", log(prefix + "order=7 state=declined"));
        use(Signal.LOGS, "parse: [{format: text}]");
        Map<String, @Nullable Object> asText = stored(request).getFirst();

        use(Signal.LOGS, "parse: [{}]");
        assertThat(stored(request)).extracting("time", "severity", "attributes")
                .containsExactly(tuple(asText.get("time"), asText.get("severity"), Map.of()));
        use(Signal.LOGS, "parse: [{format: logfmt}]");
        assertThat(stored(request)).extracting("attributes").containsExactly(Map.of("state", "declined"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|',
            textBlock = """
                    auto   | INFO:root:user=bob password=hunter2 email=a@b.c | INFO:root:user=bob password=<password> email=<email> | 9
                    auto   | ERROR:root:password=hunter2 n=1 | ERROR:root:password=<password> n=1 | 17
                    auto   | [api]user=bob password="hunter 2" | [api]user=bob password="<password>" | 0
                    auto   | auth:pin=1234 n=1 | auth:pin=<auth:pin> n=1 | 0
                    logfmt | auth:pin=1234 n=1 | auth:pin=<auth:pin> n=1 | 0
                    logfmt | [api]password=hunter2 | [api]password=<password> | 0
                    """)
    void pairsBehindAPrefixLoseTheirListedValues(String format, String line, String body, int severity)
            throws Exception {
        use(Signal.LOGS, "{parse: [{format: " + format + "}], drop: [password, 'auth:pin'], hash: [email]}");

        assertThat(stored(request("shop", log(line)))).extracting("body", "severity")
                .containsExactly(tuple(body, severity));
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "req.method", "sample#load_avg_1m", "@v", "_id", "2xx", "app.kubernetes.io/name", "user-agent", "tags[0]",
        "items[0].id", "took(ms)", "cpu%", "größe", "नाम", "n=1 aws:region"})
    void theKeysOfLoggersAreNames(String start) throws Exception {
        use(Signal.LOGS, "parse: [{}]");

        assertThat(stored(request("shop", log(start + "=v msg=m"))).getFirst().get("attributes").toString())
                .contains(start.replace("n=1 ", "") + "=v");
    }

    /// The lines have the forms of slog, logrus, Heroku's router, Heroku's metrics and Grafana.
    @ParameterizedTest
    @CsvSource(delimiter = '|',
            textBlock = """
                    time=2026-09-21T10:00:00.000Z level=WARN source=/app/main.go:7 msg=m req.id=7 !BADKEY=x     | 13 | 3
                    time="2026-09-21T10:00:00Z" level=warning msg="a b" fields.level=x func=main.main           | 13 | 2
                    at=info method=GET path="/?a=1" host=a.example fwd="192.0.2.1" connect=1ms service=12ms     | 0  | 7
                    source=web.1 sample#load_avg_1m=2.46 sample#memory_total=21.00MB                            | 0  | 3
                    logger=context userId=0 uname= t=2026-09-21T10:00:00.1Z level=info msg="Request Completed"  | 9  | 3
                    """)
    void autoReadsEachPairOfTheUsualWriters(String line, int severity, int attributes) throws Exception {
        use(Signal.LOGS, "parse: [{}]");

        assertThat(stored(withoutService(line)))
                .extracting(row -> row.get("severity"), row -> ((Map<?, ?>) row.get("attributes")).size(),
                        row -> row.get("service_name"))
                .containsExactly(tuple(severity, attributes, null));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            at=info path=/ service=12ms                  |
            at=error code=H10 service= status=503        |
            at=info service=0.25                         |
            at=info service=1m30.5s                      |
            at=info service="12 ms"                      |
            at=info service=830µs                        |
            db=3ms app=12ms                              |
            {"service":"12ms"}                           |
            at=info service=12                           |
            {"service":"360"}                            | 360
            {"service":"3m"}                             | 3m
            {"app":"10.0.0.7"}                           | 10.0.0.7
            service=12ms app=shop                        | shop
            level=INFO service=3scale                    | 3scale
            level=INFO service=s3                        | s3
            level=INFO service=2fa                       | 2fa
            level=INFO service=支付                       | 支付
            level=INFO service.name=360                  | 360
            """)
    void aMeasurementIsNoService(String line, @Nullable String service) throws Exception {
        use(Signal.LOGS, "parse: [{}]");

        assertThat(stored(withoutService(line))).extracting("service_name").containsExactly(service);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            [json, text]         | level=error msg=m err=e  | level=error msg=m err=e | 17 | 0
            [json, text]         | {"msg":"m","err":"e"}    | m                       | 0  | 1
            [json, logfmt, text] | level=error msg=m err=e  | m                       | 17 | 1
            [json, logfmt, text] | ERROR failed err=e       | ERROR failed err=e      | 17 | 0
            [json, logfmt]       | ERROR failed err=e       | ERROR failed err=e      | 0  | 1
            [logfmt, json]       | {"msg":"a b=c d"}        | a b=c d                 | 0  | 0
            [text, logfmt]       | level=error msg=m err=e  | level=error msg=m err=e | 17 | 0
            """)
    void theFormatsOfAListAreTriedInTurn(String formats, String line, String body, int severity, int attributes)
            throws Exception {
        use(Signal.LOGS, "parse: [{format: " + formats + "}]");

        assertThat(stored(request("shop", log(line))))
                .extracting(row -> row.get("body"), row -> row.get("severity"),
                        row -> ((Map<?, ?>) row.get("attributes")).size())
                .containsExactly(tuple(body, severity, attributes));
    }

    @Test
    void aListedKeyIsHiddenInTheBodyAndInADeadLetter() throws Exception {
        use(Signal.LOGS, "parse: [{}]\ndrop: [pin]\nhash: [user]",
                "validation.schemas: [{tenant: acme, signal: logs, attributes: {n: int}}]");

        List<Map<String, @Nullable Object>> rows = stored(request("shop",
                log("pin=4711 user=\"ann lee\" n=1"), log("pin=4711 msg=m"), log("pin=4711 user=ann n=x")));

        assertThat(rows).extracting("body").containsExactly("pin=<pin> user=\"<user>\" n=1", "m");
        assertThat(withoutTimes(rows.toString()) + new String(letters.kept.getFirst().value(), UTF_8)).contains("n=x")
                .doesNotContain("4711", "ann");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|',
            textBlock = """
                    drop: [req.pin];nested: true                  | req={"pin":"s3cr3t"}          | req=<req>
                    hash: [req.pin];nested: true                  | req="{\\"pin\\":\\"s3cr3t\\"}" | req="<req>"
                    drop: [req.pin];nested: true                  | req=plain                     | req=plain
                    rename: {k: password};redact.find: [secret]   | k=s3cr3t                      | k=<k>
                    """)
    void aSecretThatOnlyAPathOrANewNameRevealsIsHiddenInTheBody(String rules, String pair, String body)
            throws Exception {
        use(Signal.LOGS, "parse: [{}]\n" + rules.replace(';', '\n'),
                "validation.schemas: [{tenant: acme, signal: logs, attributes: {n: int}}]");

        List<Map<String, @Nullable Object>> rows = stored(request("shop", log(pair + " n=1"), log(pair + " n=x")));

        assertThat(rows).extracting("body").containsExactly(body + " n=1");
        assertThat(withoutTimes(rows.toString()) + new String(letters.kept.getFirst().value(), UTF_8)).contains("n=x")
                .doesNotContain("s3cr3t");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|',
            textBlock = """
                    2026-09-21T10:00:00.1Z ERROR 7 --- [shop] [main] [TRACE-SPAN] c.e.Shop : failed           | TRACE | SPAN
                    2026-09-21 10:00:00.100 ERROR [shop,TRACE,SPAN] 7 --- [main] c.e.Shop : failed            | TRACE | SPAN
                    ERROR [shop,SPAN,SPAN,true] failed                                         | 0000000000000000SPAN | SPAN
                    2026-09-21 10:00:00,100 ERROR [a] [a.py:7] [trace_id=TRACE span_id=SPAN trace_sampled=True] - x | TRACE | SPAN
                    failed with traceId=TRACE                                                                 | TRACE | null
                    ERROR [a] [a.py:7] [trace_id=0 span_id=0 trace_sampled=False] - sha SPAN                  | null  | null
                    ERROR commit [TRACE] and [TRACE-a], parent_trace_id=TRACE, trace_id=TRACE0                | null  | null
                    """)
    void aTextHasItsTraceAsSpringAndPythonWriteIt(String line, String trace, String span) throws Exception {
        use(Signal.LOGS, "parse: [{format: text}]");
        UnaryOperator<String> filled = text -> text.replace("TRACE", TRACE).replace("SPAN", SPAN);

        assertThat(stored(request("shop", log(filled.apply(line)))))
                .extracting(row -> hex(row.get("trace_id")), row -> hex(row.get("span_id")), row -> row.get("body"))
                .containsExactly(tuple(filled.apply(trace), filled.apply(span), filled.apply(line)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            true  | drop: [pin] | INFO got {"pin":["a",SPAN,SPAN]}                       | null
            true  | hash: [pin] | INFO got {"pin":"trace_id=TRACE"}                      | null
            true  | drop: [a.b] | INFO got "{\\"a\\":{\\"b\\":\\"trace_id=TRACE\\"}}"   | null
            true  | drop: [pin] | INFO got {"pin":"trace_id=SPAN"} trace_id=TRACE        | TRACE
            true  | drop: [pin] | INFO got {"pin":1,"url":"trace_id=TRACE"}              | TRACE
            false | drop: [pin] | INFO got {"pin":"trace_id=TRACE"}                      | null
            false | drop: [pin] | INFO got {"a":{"pin":"trace_id=TRACE"}}                | TRACE
            """)
    void aMemberThatTheRulesHideInATextGivesNoId(boolean isNested, String rule, String line, String trace)
            throws Exception {
        use(Signal.LOGS, "parse: [{format: text}]\nnested: " + isNested + "\n" + rule);
        UnaryOperator<String> filled = text -> text.replace("TRACE", TRACE).replace("SPAN", SPAN);

        assertThat(stored(request("shop", log(filled.apply(line)))))
                .extracting(row -> hex(row.get("trace_id")), row -> hex(row.get("span_id")),
                        row -> (row.get("body") + "").contains(TRACE))
                .containsExactly(tuple(filled.apply(trace), "null", trace.equals("TRACE")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"[]", "[auto, text]", "[json, xml]", "[[json]]"})
    void aListHasOnlySingleFormats(String list) {
        assertThatThrownBy(() -> config("normalisation.parse: [{format: " + list + "}]")).hasMessageContaining("json");
    }
}
