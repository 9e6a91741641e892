package io.openwit.gateway.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.openwit.config.check.KafkaConfigCheck;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.model.BatchHeader;
import io.openwit.model.BatchHeader.SourceRange;
import io.openwit.model.Signal;
import io.openwit.source.SourceFixture;
import io.openwit.source.kafka.TopicMapping;
import io.openwit.testing.Effort;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// The service that an entry of `ingestion.kafka.topics` gives to rows without one.
class TopicServiceTest extends CheckedShapingFixture {
    private static final String TEXT = "{pattern: '{service}', format: text}";

    /// Reads one record of the topic `cart`.
    private List<Map<String, @Nullable Object>> read(String entry, byte[] value) throws Exception {
        TopicMapping rule = KafkaConfigCheck.topics(config("ingestion.kafka.topics: [" + entry + "]")).getFirst();
        source.batches.clear();
        try (RequestBody body = source.gateway.admission().newBody(ACME, "kafka")) {
            body.write(value, 0, value.length);
            SourceRange place = new SourceRange("cart", 0, 7, 7);
            source.gateway.submit(rule.request(rule.streamOf("cart", List.of()), body, place, 0, false))
                    .outcome().join();
        }
        return rows();
    }

    private List<Map<String, @Nullable Object>> read(String entry, String value) throws Exception {
        return read(entry, value.getBytes(UTF_8));
    }

    @Test
    void theServiceOfTheRecordComesFirstThenThatOfTheEntryThenThatOfTheName() throws Exception {
        String lines = "{\"msg\":\"a\"}\n{\"msg\":\"b\",\"service\":\"own\"}\n{\"msg\":\"c\"}";

        assertThat(read("{pattern: '{service}', format: ndjson}", lines)).extracting("service_name")
                .containsExactly("cart", "own", "cart");
        assertThat(read("{pattern: '{service}', format: ndjson, service: 购物车}", lines)).extracting("service_name")
                .containsExactly("购物车", "own", "购物车");
        assertThat(read("{pattern: '*', format: ndjson}", lines)).extracting("service_name")
                .containsExactly(null, "own", null);
        assertThat(read("{pattern: '{service}', format: ndjson}", lines)).extracting("resource")
                .contains(Map.of("service.name", "own"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            "processName":"Main"                                   | cart | Main
            "process.name":"Main"                                  | cart | Main
            "process_name":"Main"                                  | cart | Main
            "ProcessName":"Main"                                   | cart | Main
            "process":{"name":"Main"}                              | cart | Main
            "log_processed":{"processName":"Main"}                 | cart | Main
            "processName":"Main","app":"own"                       | own  | Main
            "app":"own","processName":"Main"                       | own  | Main
            "processName":"Main","ident":"own"                     | own  | own
            "processName":"Main","service":"own"                   | own  | own
            "processName":"Main","container_name":"own"            | own  | own
            "processName":"Main","kubernetes.labels.app":"own"     | own  | own
            """)
    void onlyTheNameOfAProcessRanksBelowTheServiceOfTheTopic(String members, String withService, String without)
            throws Exception {
        String line = "{\"level\":\"INFO\",\"message\":\"order placed\"," + members + "}";

        assertService("ndjson", line, withService, without);
        use(Signal.LOGS, "parse: [{}]");
        assertService("text", line, withService, without);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ndjson | {"stream":"stdout","log":"{\\"level\\":\\"info\\",\\"processName\\":\\"Main\\"}\\n"}
            ndjson | TIME stdout F {"level":"info","msg":"a","processName":"Main"}
            text   | TIME stdout F {"level":"info","msg":"a","processName":"Main"}
            text   | level=info msg=a process_name=Main
            """)
    void theNameOfAProcessRanksAsLowInAWrappedLineAndInLogfmt(String format, String line) throws Exception {
        use(Signal.LOGS, "parse: [{}]");

        assertService(format, line.replace("TIME", Instant.EPOCH.plusNanos(TIME).toString()), "cart", "Main");
    }

    /// Reads a line in a topic with the service `cart`, and then in a topic without a service.
    private void assertService(String format, String line, String withService, String without) throws Exception {
        Map<String, @Nullable Object> row = read("{pattern: '{service}', format: " + format + "}", line).getFirst();

        assertThat(row).containsEntry("service_name", withService);
        assertThat(read("{pattern: cart, format: " + format + "}", line).getFirst())
                .containsEntry("service_name", without).containsEntry("attributes", row.get("attributes"));
    }

    /// The manual names this exception to the rule that a new service causes no duplicates.
    @Test
    void theFirstServiceOfATopicChangesTheFingerprintOfAJsonLineWithAProcessName() throws Exception {
        String line = "{\"level\":\"INFO\",\"message\":\"a\",\"processName\":\"Main\"}";
        use(Signal.LOGS, "parse: [{}]");

        assertThat(fingerprint("format: ndjson, service: shop", line))
                .isEqualTo(fingerprint("format: ndjson, service: till", line))
                .isNotEqualTo(fingerprint("format: ndjson", line));
        assertThat(fingerprint("format: text, service: shop", line)).isEqualTo(fingerprint("format: text", line));
    }

    private long fingerprint(String keys, String line) throws Exception {
        read("{pattern: cart, " + keys + "}", line);
        return source.batches.getFirst().header().fingerprintHigh(0);
    }

    @ParameterizedTest
    @EnumSource
    void eachSignalGetsTheServiceAndIsStillRecognised(Signal signal) throws Exception {
        byte[] value = SourceFixture.request(signal, 1);
        read("{pattern: cart, signal: " + signal.label() + "}", value);
        BatchHeader before = source.batches.getFirst().header();

        assertThat(read("{pattern: cart, service: shop, signal: " + signal.label() + "}", value).getFirst())
                .containsEntry("service_name", "shop").containsEntry("resource", Map.of("service.name", "shop"));
        BatchHeader after = source.batches.getFirst().header();
        assertThat(after.fingerprintHigh(0)).isEqualTo(before.fingerprintHigh(0));
        assertThat(after.partHigh(0)).isEqualTo(before.partHigh(0));
    }

    @Test
    void aRecordWithItsOwnServiceGivesTheSameRowAndIsStillRecognised() throws Exception {
        byte[] value = request("own", log("a", "k", "v"));
        List<Map<String, @Nullable Object>> rows = read("{pattern: cart, signal: logs}", value);
        BatchHeader before = source.batches.getFirst().header();

        assertThat(read("{pattern: cart, signal: logs, service: shop}", value)).isEqualTo(rows);
        assertThat(source.batches.getFirst().header().fingerprintHigh(0)).isEqualTo(before.fingerprintHigh(0));
    }

    @Test
    void otlpInJsonGetsTheService() throws Exception {
        String value = "{\"resourceLogs\":[{\"scopeLogs\":[{\"logRecords\":[{\"body\":{\"stringValue\":\"a\"}}]}]}]}";

        assertThat(read("{pattern: '{service}', signal: logs, format: otlp_json}", value)).extracting("service_name")
                .containsExactly("cart");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            set: [{resource: {env: prod}}]                                             | cart cart cart
            set: [{resource: {service.name: other}}]                                   | cart cart cart
            set: [{resource: {service.name: other}, overwrite: true}]                  | other other other
            set: [{resource: {env: {sql: service_name}}, signal: logs}]                | cart cart cart
            discard: [{name: d, signal: logs, where: "body = 'a'"}]                    | cart cart
            parse: [{}]                                                                | cart own cart
            parse: [{}];redact.find: [email]                                           | cart own cart
            parse: [{where: "service_name = 'cart'"}]                                  | cart own cart
            parse: [{}];discard: [{name: d, signal: logs, where: "service_name = 'cart'"}] | own
            """)
    void rulesSeeTheService(String rules, String services) throws Exception {
        use(Signal.LOGS, rules.replace(';', '\n'));
        String lines = "a\n{\"msg\":\"b\",\"service\":\"own\"}\n"
                + "{\"msg\":\"by ann@example.com\",\"resource\":{\"host.name\":\"h\"}}";

        assertThat(read(TEXT, lines)).extracting("service_name").containsExactly((Object[]) services.split(" "));
    }

    @Test
    @Tag(Effort.WIDE)
    void aLongRecordKeepsTheServiceAndTheNextRequestHasNone() throws Exception {
        use(Signal.LOGS, "parse: [{}]");

        assertThat(read(TEXT, "level=info msg=m n=1\n".repeat(20_000))).extracting("service_name")
                .hasSize(20_000).containsOnly("cart");
        assertThat(stored(SourceFixture.request(Signal.LOGS, 1)).getFirst().get("service_name")).isNull();
    }

    @Test
    void anEmptyServiceIsAMistake() {
        assertThatThrownBy(() -> read("{pattern: cart, format: text, service: ''}", "a"))
                .hasMessageContaining("service is empty");
    }
}
