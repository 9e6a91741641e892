package io.openwit.gateway;

import static io.openwit.gateway.GatewayFixture.ACME;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.collector.logs.v1.ExportLogsServiceRequest;
import io.opentelemetry.proto.logs.v1.ScopeLogs;
import io.openwit.gateway.GatewayFixture.Call;
import io.openwit.gateway.GatewayFixture.Limits;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.gateway.rules.RowRuleSettings;
import io.openwit.gateway.rules.RowRulesReader;
import io.openwit.keys.Config;
import io.openwit.keys.NodeSettings;
import io.openwit.keys.TestConfig;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Accepted;
import io.openwit.model.Outcome.Rejected;
import io.openwit.model.Outcome.Throttled;
import io.openwit.model.Signal;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// What a worker makes of a request needs permits: its columns, and the work of the rules on a long line. A request is
/// taken if they fit, throttled if they do not fit at the moment, and too large if they never can.
class WorkMemoryTest {
    private static final int MIB = 1 << 20;
    private static final int MAX_REQUEST_BYTES = 4 * MIB;

    /// Rows of 20 bytes, which take many times as much in columns.
    private static byte[] tinyRows(int resources) {
        ExportLogsServiceRequest.Builder request = ExportLogsServiceRequest.newBuilder();
        for (int resource = 0; resource < resources; resource++) {
            var logs = request.addResourceLogsBuilder();
            logs.getResourceBuilder().addAttributesBuilder().setKey("host").getValueBuilder().setIntValue(resource);
            ScopeLogs.Builder scope = logs.addScopeLogsBuilder();
            for (int row = 0; row < 120_000 / resources; row++) {
                scope.addLogRecordsBuilder().getBodyBuilder().setStringValue("row " + resource + ' ' + row);
            }
        }
        return request.build().toByteArray();
    }

    private static String lineOfNumbers() {
        return "{\"user\":\"ann@example.com\",\"values\":[" + "1,".repeat(250_000) + "1]}";
    }

    private static String wrapped(String line) {
        return "{\"log\":\"" + line.replace("\\", "\\\\").replace("\"", "\\\"") + "\"}";
    }

    private static GatewayFixture gateway(int bufferBytes, int workBytes, String... rules) throws Exception {
        Limits limits = new Limits();
        limits.maxRequestBytes = MAX_REQUEST_BYTES;
        limits.maxBufferBytes = bufferBytes;
        limits.workBytes = workBytes;
        GatewayFixture at = new GatewayFixture(limits);
        Config config = TestConfig.of(List.of(rules), NodeSettings.SECTION, RowRuleSettings.SECTION);
        at.rules = RowRulesReader.book(config).of(ACME, Signal.LOGS);
        return at;
    }

    private static Outcome outcomeOf(GatewayFixture at, byte[] request, RequestEncoding encoding) {
        Call call = at.send(request, ACME, "http", encoding);
        at.finish();
        assertThat(at.gateway.admission().usedShare()).isZero();
        return call.outcome();
    }

    private static void assertTooLarge(Outcome outcome) {
        assertThat(outcome).isInstanceOfSatisfying(Rejected.class,
                rejected -> assertThat(rejected.detail()).contains("larger than the memory for requests"));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 200})
    void aRequestWhoseColumnsCanNeverFitIsTooLargeAndLeavesNothingBehind(int resources) throws Exception {
        try (GatewayFixture at = gateway(MAX_REQUEST_BYTES, 2 * MIB)) {
            assertTooLarge(outcomeOf(at, tinyRows(resources), RequestEncoding.PROTOBUF));

            assertThat(at.nothingMoreWasSealed()).isTrue();
            assertThat(outcomeOf(at, LogsRequest.of(3), RequestEncoding.PROTOBUF)).isEqualTo(new Accepted(3, 0, 0, ""));
        }
    }

    @Test
    void theWorkMemoryHoldsTheColumnsOfOneRequestAfterAnother() throws Exception {
        byte[] request = tinyRows(1);
        try (GatewayFixture at = gateway(MAX_REQUEST_BYTES, 40 * MIB)) {
            for (int i = 0; i < 5; i++) {
                assertThat(outcomeOf(at, request, RequestEncoding.PROTOBUF)).isInstanceOf(Accepted.class);
            }
        }
    }

    @Test
    void aRequestWhoseColumnsFindNoRoomAtTheMomentIsThrottled() throws Exception {
        byte[] request = tinyRows(1);
        try (GatewayFixture at = gateway(10 * MAX_REQUEST_BYTES, 0)) {
            List<RequestBody> others = new ArrayList<>();
            for (int i = 0; i < 9; i++) {
                others.add(at.gateway.admission().newBody(ACME, "http"));
                others.getLast().write(new byte[MAX_REQUEST_BYTES], 0, MAX_REQUEST_BYTES);
            }

            Call early = at.send(request);
            at.run();
            assertThat(early.outcome()).isInstanceOf(Throttled.class);

            others.forEach(RequestBody::close);
            assertThat(outcomeOf(at, request, RequestEncoding.PROTOBUF)).isInstanceOf(Accepted.class);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"normalisation.redact.find=[email]", "normalisation.parse=[{format: json}]"})
    void theWorkOfARuleOnALongLineTakesPermits(String rule) throws Exception {
        RequestEncoding encoding = rule.contains("parse") ? RequestEncoding.TEXT : RequestEncoding.NDJSON;
        byte[] line = wrapped(lineOfNumbers()).getBytes(UTF_8);

        try (GatewayFixture small = gateway(6 * MIB, 0, rule);
                GatewayFixture withoutRule = gateway(6 * MIB, 0);
                GatewayFixture large = gateway(8 * MIB, 16 * MIB, rule)) {
            assertTooLarge(outcomeOf(small, line, encoding));
            assertThat(outcomeOf(withoutRule, line, encoding)).isInstanceOf(Accepted.class);
            assertThat(outcomeOf(large, line, encoding)).isInstanceOf(Accepted.class);
            assertThat(outcomeOf(large, line, encoding)).isInstanceOf(Accepted.class);
        }
    }

    @Test
    void eachWrapperAroundALongLineTakesFurtherPermits() throws Exception {
        byte[] line = wrapped(wrapped(wrapped(wrapped(lineOfNumbers())))).getBytes(UTF_8);

        try (GatewayFixture at = gateway(8 * MIB, 16 * MIB, "normalisation.redact.find=[email]")) {
            assertTooLarge(outcomeOf(at, line, RequestEncoding.NDJSON));
        }
    }
}
