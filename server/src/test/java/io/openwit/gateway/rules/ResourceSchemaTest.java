package io.openwit.gateway.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import io.opentelemetry.proto.collector.logs.v1.ExportLogsServiceRequest;
import io.opentelemetry.proto.logs.v1.ResourceLogs;
import io.openwit.columnar.ArrowSchemas;
import io.openwit.config.DraftRulesReader;
import io.openwit.config.RowRulesYamlWriter;
import io.openwit.config.check.KafkaConfigCheck;
import io.openwit.config.check.SharedSettings;
import io.openwit.gateway.RequestEncoding;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.model.BatchHeader.SourceRange;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Accepted;
import io.openwit.model.Signal;
import io.openwit.source.SourceFixture;
import io.openwit.source.kafka.TopicMapping;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The key `resource` of a schema, from the configuration to the batches and dead letters of a gateway.
class ResourceSchemaTest extends CheckedShapingFixture {
    private static final String REQUIRED = "{type: string, required: true}";
    private static final String NEEDS_SERVICE = "resource: {service.name: " + REQUIRED + "}";
    private static final String NO_SERVICE = "resource attribute service.name: expected string, found none";
    private static final String IN_RESOURCE = " (the resource has it: declare it under resource, not under attributes)";

    private static String schema(Signal signal, String fields) {
        return "validation.schemas: [{tenant: acme, signal: " + signal.label() + ", " + fields + "}]";
    }

    private void declare(String fields) throws Exception {
        declare(fields, "");
    }

    private void declare(String fields, String normalisation) throws Exception {
        use(Signal.LOGS, normalisation, schema(Signal.LOGS, fields));
    }

    /// A request with one log. Requests can be joined.
    ///
    /// @param resource keys and values in turns
    private static byte[] logOf(String body, Object... resource) {
        ExportLogsServiceRequest.Builder request = ExportLogsServiceRequest.newBuilder();
        ResourceLogs.Builder entry = request.addResourceLogsBuilder();
        for (int i = 0; i < resource.length; i += 2) {
            var value = entry.getResourceBuilder().addAttributesBuilder().setKey((String) resource[i])
                    .getValueBuilder();
            if (resource[i + 1] instanceof Integer number) {
                value.setIntValue(number);
            } else {
                value.setStringValue((String) resource[i + 1]);
            }
        }
        entry.addScopeLogsBuilder().addLogRecords(log(body));
        return request.build().toByteArray();
    }

    private Outcome sendLines(String... lines) throws Exception {
        source.batches.clear();
        return source.export(ACME, Signal.LOGS, RequestEncoding.NDJSON, String.join("\n", lines).getBytes(UTF_8));
    }

    private List<String> reasons() {
        return letters.kept.stream().map(letter -> letter.reason()).toList();
    }

    @Test
    void onlyTheRowsOfAResourceThatDoesNotFitAreRejected() throws Exception {
        declare("resource: {env: {type: string, required: true, values: [prod, test]}, cpus: int}");
        byte[] request = Bytes.concat(logOf("a", "env", "prod", "cpus", "8"), logOf("b", "env", "dev"), logOf("c"),
                logOf("d", "env", "test", "cpus", "many"), logOf("e", "env", "test"));

        // The decoder remembers the resources of the first request.
        for (int i = 0; i < 2; i++) {
            letters.kept.clear();
            assertThat(stored(request)).extracting("body", "resource_types")
                    .containsExactly(tuple("a", "is"), tuple("e", null));
            assertThat(reasons()).containsExactly("resource attribute env: expected string, found none;"
                    + " resource attribute cpus: expected int, found string;"
                    + " resource attribute env: expected one of prod, test, found another string");
        }
    }

    @Test
    void resourcesThatTakeTurnsKeepTheirVerdictsBesideThoseOfRows() throws Exception {
        declare(NEEDS_SERVICE + ", attributes: {n: int}");
        byte[] round = Bytes.concat(request("shop", log("kept", "n", "1"), log("bad row", "n", "x"), log("kept")),
                withoutService("a", "b"), request("cart", log("kept")));

        Outcome outcome = send(Bytes.concat(IntStream.range(0, 50).mapToObj(_ -> round).toArray(byte[][]::new)));

        assertThat(((Accepted) outcome).rejected()).isEqualTo(150);
        assertThat(rows()).hasSize(150).extracting("body", "service_name")
                .containsOnly(tuple("kept", "shop"), tuple("kept", "cart"));
    }

    @ParameterizedTest
    @EnumSource
    void eachSignalHasItsResourceChecked(Signal signal) throws Exception {
        use(signal, "", schema(signal, "resource: {env: " + REQUIRED + "}"));

        assertThat(source.export(ACME, signal, RequestEncoding.PROTOBUF, SourceFixture.request(signal, 70)))
                .isEqualTo(new Accepted(0, 0, 70, "resource attribute env: expected string, found none"));
    }

    @Test
    void aNumberThatBecomesTheNameOfTheServiceFillsItsColumn() throws Exception {
        declare(NEEDS_SERVICE);

        assertThat(stored(logOf("a", "service.name", 42))).extracting("service_name", "resource_types")
                .containsExactly(tuple("42", null));
    }

    @ParameterizedTest
    @ValueSource(strings = {"unknown: drop", "unknown: reject", "unknown: drop, resource: {env: string}",
        "unknown: reject, resource: {env: string}"})
    void unknownLeavesTheResourceAlone(String fields) throws Exception {
        declare(fields);

        assertThat(stored(logOf("a", "env", "prod", "other", "x"))).extracting("resource")
                .containsExactly(Map.of("env", "prod", "other", "x"));
    }

    @Test
    void theReasonSaysThatTheResourceHasARequiredAttribute() throws Exception {
        declare("attributes: {service.name: " + REQUIRED + "}");
        String missing = "attribute service.name: expected string, found none";

        send(request("shop", log("a")));
        send(request("shop", log("the resource is remembered")));
        send(Bytes.concat(logOf("a", "env", "prod"), request("shop", log("b", "service.name", "shop"))));

        assertThat(reasons()).containsExactly(missing + IN_RESOURCE, missing + IN_RESOURCE, missing);
    }

    @Test
    void theReasonAlsoKnowsWhatSetAddsToTheResource() throws Exception {
        declare("attributes: {env: " + REQUIRED + "}", "set: [{resource: {env: prod}}]");

        send(logOf("a"));

        assertThat(reasons()).containsExactly("attribute env: expected string, found none" + IN_RESOURCE);
    }

    @Test
    void theCheckComesAfterParseAndSetAndBeforeRename() throws Exception {
        declare("resource: {service.name: " + REQUIRED + ", env: {type: string, required: true, values: [prod]}}", """
                parse: [{format: json}]
                set: [{signal: logs, where: "attributes['env'] = 'live'", resource: {env: prod}, overwrite: true}]
                rename: {env: deployment.environment.name}
                """);

        assertThat(stored(Bytes.concat(
                withoutService("{\"msg\":\"a\",\"service\":\"shop\",\"env\":\"live\"}",
                        "{\"msg\":\"b\",\"service\":\"shop\"}", "{\"msg\":\"c\",\"env\":\"live\"}"),
                logOf("{\"msg\":\"d\",\"service\":\"shop\",\"env\":\"live\"}", "env", "overwritten"),
                logOf("e", "service.name", "shop", "env", "prod"))))
                .extracting("body", "resource")
                .containsExactlyElementsOf(List.of("a", "d", "e").stream().map(
                        body -> tuple(body, Map.of("service.name", "shop", "deployment.environment.name", "prod")))
                        .toList());
    }

    @Test
    void setCopiesAFieldOfEachLineToItsResource() throws Exception {
        declare("resource: {env: {type: string, required: true, values: [prod]}}",
                "set: [{signal: logs, resource: {env: {sql: \"attributes['env']\"}}}]");
        String lines = "{\"msg\":\"a\",\"env\":\"prod\"}\n{\"msg\":\"b\"}\n{\"msg\":\"c\",\"env\":\"dev\"}\n";

        // So many values fill the room for computed ones several times.
        assertThat(((Accepted) sendLines(lines.repeat(5_000))).rejected()).isEqualTo(10_000);
        assertThat(rows()).hasSize(5_000).extracting("body", "resource")
                .containsOnly(tuple("a", Map.of("env", "prod")));
    }

    @ParameterizedTest
    @EnumSource(names = "KAFKA_WRONG_FORMAT", mode = EnumSource.Mode.EXCLUDE)
    void eachSourceOfLinesGivesTheSameVerdict(LineSource way) throws Exception {
        declare("resource: {service.name: {type: string, required: true, values: [shop]}}", "parse: [{format: json}]");

        way.send(source.gateway, List.of("{\"msg\":\"a\",\"service\":\"shop\"}", "{\"msg\":\"b\"}"));

        assertThat(rows()).extracting("body", "service_name").containsExactly(tuple("a", "shop"));
        assertThat(reasons()).containsExactly(NO_SERVICE);
    }

    @Test
    void theLabelsOfALokiStreamAreItsResource() throws Exception {
        declare("resource: {env: {type: string, required: true, values: [prod]}}");

        LineSource.LOKI.send(source.gateway, List.of("with env"));
        LineSource.LOKI_JSON.send(source.gateway, List.of("without labels"));

        assertThat(rows()).extracting("body").containsExactly("with env");
        assertThat(reasons()).containsExactly("resource attribute env: expected string, found none");
    }

    @Test
    void theResourceOfArrowRowsIsChecked() throws Exception {
        send(Bytes.concat(request("shop", log("a")), logOf("b")));
        byte[] batch = ByteString.copyFrom(source.batches.getFirst().rows().duplicate()).toByteArray();
        byte[] stream = Bytes.concat(ArrowSchemas.schemaMessage(Signal.LOGS), batch, ArrowSchemas.endMark());
        declare(NEEDS_SERVICE);

        assertThat(source.export(ACME, Signal.LOGS, RequestEncoding.ARROW, stream))
                .isEqualTo(new Accepted(1, 0, 1, NO_SERVICE));
    }

    @Test
    void theServiceOfAKafkaTopicCounts() throws Exception {
        declare(NEEDS_SERVICE);
        TopicMapping topic = KafkaConfigCheck
                .topics(config("ingestion.kafka.topics: [{pattern: '{service}', format: text}]")).getFirst();

        try (RequestBody body = source.gateway.admission().newBody(ACME, "kafka")) {
            body.write(new byte[] {'a'}, 0, 1);
            SourceRange place = new SourceRange("cart", 0, 7, 7);
            source.gateway.submit(topic.request(topic.streamOf("cart", List.of()), body, place, 0, false))
                    .outcome().join();
        }

        assertThat(rows()).extracting("service_name").containsExactly("cart");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            service.name       | "service":"x"
            service.name       | "app":"x"
            host.name          | "host":"x"
            k8s.namespace.name | "kubernetes":{"namespace_name":"x","pod_name":"dropped"}
            """)
    void aFieldOfALineReachesItsDeclaredKeyAlthoughUnknownAttributesAreDropped(String key, String member)
            throws Exception {
        declare("unknown: drop, resource: {" + key + ": " + REQUIRED + "}");

        sendLines("{\"msg\":\"a\"," + member + "}");

        assertThat(rows()).extracting("resource", "attributes").containsExactly(tuple(Map.of(key, "x"), Map.of()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "hash: [user]"})
    void aDeadLetterIsAcceptedAfterTheSchemaIsRelaxed(String normalisation) throws Exception {
        declare("resource: {user: {type: int, values: [7]}, env: " + REQUIRED + "}", normalisation);
        send(Bytes.concat(logOf("a", "user", 7, "env", "prod"), logOf("b", "user", 7)));
        var letter = letters.kept.getFirst();
        declare("resource: {user: {type: int, values: [7]}}", normalisation);

        source.export(ACME, Signal.LOGS, letter.encoding(), letter.value());

        assertThat(rows()).extracting("body").containsExactly("a", "b");
        assertThat(rows().stream().map(row -> ((Map<?, ?>) row.get("resource")).get("user")).distinct()).hasSize(1);
    }

    @Test
    void redactLeavesAKeyThatTheSchemaSpellsOut() throws Exception {
        declare("resource: {ann@example.org: " + REQUIRED + "}", "redact.find: [email]");

        assertThat(stored(logOf("a", "ann@example.org", "x"))).extracting("resource")
                .containsExactly(Map.of("ann@example.org", "x"));
    }

    @Test
    void theDraftOfTheRulesInForceHasTheResource() throws Exception {
        var rules = config(schema(Signal.LOGS, NEEDS_SERVICE));

        assertThat(DraftRulesReader.apply(RowRulesYamlWriter.of(rules), config("")).get(RowRuleSettings.SCHEMAS))
                .isEqualTo(rules.get(RowRuleSettings.SCHEMAS));
    }

    @Test
    void aMistakeNamesTheKey() {
        assertThatThrownBy(() -> declare("resource: [service.name]")).hasMessageContaining("resource must be {");
    }

    /// Gateways compare the digest of this text, also with gateways of other releases.
    @Test
    void theSharedTextNamesTheResourceOnlyIfItDeclaresAKey() throws Exception {
        String text = "validation.schemas: [{tenant: acme, signal: logs, attributes: {n: int}, %sunknown: keep}]\n";

        assertThat(sharedText("attributes: {n: int}")).isEqualTo(text.formatted(""));
        assertThat(sharedText("attributes: {n: int}, resource: {}")).isEqualTo(text.formatted(""));
        assertThat(sharedText("attributes: {n: int}, resource: {m: int}"))
                .isEqualTo(text.formatted("resource: {m: int}, "));
    }

    private String sharedText(String fields) throws Exception {
        return SharedSettings.rules(config(schema(Signal.LOGS, fields)));
    }
}
