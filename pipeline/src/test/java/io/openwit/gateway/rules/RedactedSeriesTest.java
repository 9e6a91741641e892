package io.openwit.gateway.rules;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import io.opentelemetry.proto.collector.metrics.v1.ExportMetricsServiceRequest;
import io.opentelemetry.proto.metrics.v1.Gauge;
import io.opentelemetry.proto.metrics.v1.NumberDataPoint;
import io.opentelemetry.proto.metrics.v1.ResourceMetrics;
import io.openwit.gateway.RequestEncoding;
import io.openwit.model.BatchHeader;
import io.openwit.model.Signal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The texts of a metric point identify its series, so `redact` must not make different texts equal.
class RedactedSeriesTest extends ShapingFixture {
    private static final String MASK_IP = "redact: {find: [ip]}";
    private static final String REPLACED = ".*<ip:[0-9a-f]{64}>:9100.*";

    @Test
    void differentAddressesStayDifferentInTheResourceTheAttributesAndTheName() throws Exception {
        use(Signal.METRICS, MASK_IP);

        var rows = points(RequestEncoding.PROTOBUF, gauges("10.0.0.1", "10.0.0.2", "10.0.0.3"));

        assertThat(rows.toString()).doesNotContain("10.0.0.");
        for (String column : List.of("resource", "attributes", "name")) {
            assertThat(rows).extracting(row -> String.valueOf(row.get(column))).hasSize(3).doesNotHaveDuplicates()
                    .allMatch(text -> text.matches(REPLACED));
        }
    }

    @Test
    void differentNumbersAndKeysStayDifferent() throws Exception {
        use(Signal.METRICS, "redact: {find: [ip, card]}");
        ExportMetricsServiceRequest.Builder request = ExportMetricsServiceRequest.newBuilder();
        Gauge.Builder gauge =
                request.addResourceMetricsBuilder().addScopeMetricsBuilder().addMetricsBuilder().setName("up")
                        .getGaugeBuilder();
        for (long card : new long[] {4111111111111111L, 5555555555554444L}) {
            for (String key : List.of("10.0.0.1", "10.0.0.2")) {
                gauge.addDataPointsBuilder().setTimeUnixNano(TIME).setAsInt(card).addAttributesBuilder().setKey(key)
                        .getValueBuilder().setIntValue(card);
            }
        }

        var rows = points(RequestEncoding.PROTOBUF, request.build().toByteArray());

        assertThat(rows).extracting(row -> String.valueOf(row.get("attributes"))).hasSize(4).doesNotHaveDuplicates()
                .allMatch(text -> text.matches("\\{<ip:\\w{64}>=<card:\\w{64}>}"));
        assertThat(rows.getFirst()).containsEntry("value_int", 4111111111111111L);
    }

    @Test
    void theHashIsNotOneThatAGuessConfirms() throws Exception {
        use(Signal.METRICS, MASK_IP);

        assertThat(points(RequestEncoding.PROTOBUF, gauges("10.0.0.1")).toString())
                .doesNotContain(Hashing.sha256().hashString("10.0.0.1", UTF_8).toString());
    }

    @Test
    void theOperatorsKeyGivesTheSameSeriesAsWithHash(@TempDir Path keys) throws Exception {
        String key = "0123456789abcdef0123";
        use(Signal.METRICS, MASK_IP + "\nhash_key_file: " + Files.writeString(keys.resolve("key"), key));

        assertThat(points(RequestEncoding.PROTOBUF, gauges("10.0.0.1")).getFirst()).containsEntry("name",
                "up <ip:" + Hashing.hmacSha256(key.getBytes(UTF_8)).hashString("10.0.0.1", UTF_8) + ">:9100");
    }

    @Test
    void logsKeepThePlainMaskAfterMetrics() throws Exception {
        use(Signal.METRICS, MASK_IP);
        points(RequestEncoding.PROTOBUF, gauges("10.0.0.1"));

        assertThat(stored(request("shop", log("from 10.0.0.1"))).getFirst()).containsEntry("body", "from <ip>");
    }

    @Test
    void redrivenPointsJoinTheirSeries() throws Exception {
        use(Signal.METRICS, MASK_IP);
        byte[] request = gauges("10.0.0.1");
        var live = points(RequestEncoding.PROTOBUF, request).getFirst();
        use(Signal.METRICS, MASK_IP, "validation.schemas: [{tenant: acme, signal: metrics, unknown: reject}]");
        points(RequestEncoding.PROTOBUF, request);
        byte[] ofKafka = source.gateway.rules().redact(request, false).orElseThrow().value();
        use(Signal.METRICS, MASK_IP);

        for (byte[] letter : List.of(letters.kept.getFirst().value(), ofKafka)) {
            assertThat(letter).asString(ISO_8859_1).doesNotContain("10.0.0.");
            assertThat(points(RequestEncoding.PROTOBUF_REDACTED, letter).getFirst())
                    .containsEntry("name", live.get("name")).containsEntry("attributes", live.get("attributes"))
                    .containsEntry("resource", live.get("resource"));
        }
    }

    @Test
    void pointsThatDifferOnlyInADroppedAttributeAreNoDuplicates() throws Exception {
        use(Signal.METRICS, "drop: [instance, service.instance.id]");
        ExportMetricsServiceRequest.Builder request = ExportMetricsServiceRequest.newBuilder();
        for (String resourceId : List.of("a", "b")) {
            ResourceMetrics.Builder resource = request.addResourceMetricsBuilder();
            resource.getResourceBuilder().addAttributesBuilder().setKey("service.instance.id").getValueBuilder()
                    .setStringValue(resourceId);
            Gauge.Builder gauge = resource.addScopeMetricsBuilder().addMetricsBuilder().setName("up").getGaugeBuilder();
            for (String instance : List.of("x", "y")) {
                gauge.addDataPointsBuilder().setTimeUnixNano(TIME).setAsInt(1).addAttributesBuilder().setKey("instance")
                        .getValueBuilder().setStringValue(instance);
            }
        }

        var rows = points(RequestEncoding.PROTOBUF, request.build().toByteArray());

        assertThat(rows).extracting("attributes").hasSize(4).containsOnly(Map.of());
        BatchHeader header = source.batches.iterator().next().header();
        assertThat(IntStream.range(0, 4).mapToObj(header::fingerprintLow)).doesNotHaveDuplicates();
    }

    private List<Map<String, @Nullable Object>> points(RequestEncoding encoding, byte[] request) throws Exception {
        source.batches.clear();
        source.export(ACME, Signal.METRICS, encoding, request);
        return rows();
    }

    private static byte[] gauges(String... addresses) {
        ExportMetricsServiceRequest.Builder request = ExportMetricsServiceRequest.newBuilder();
        for (String address : addresses) {
            String instance = address + ":9100";
            ResourceMetrics.Builder resource = request.addResourceMetricsBuilder();
            resource.getResourceBuilder().addAttributesBuilder().setKey("service.instance.id").getValueBuilder()
                    .setStringValue(instance);
            NumberDataPoint.Builder point = resource.addScopeMetricsBuilder().addMetricsBuilder()
                    .setName("up " + instance).getGaugeBuilder().addDataPointsBuilder().setTimeUnixNano(TIME)
                    .setAsInt(1);
            point.addAttributesBuilder().setKey("instance").getValueBuilder().setStringValue(instance);
        }
        return request.build().toByteArray();
    }
}
