package io.openwit.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.collector.logs.v1.ExportLogsServiceRequest;
import io.opentelemetry.proto.logs.v1.LogRecord;
import io.openwit.base.model.Outcome;
import io.openwit.base.model.Outcome.Accepted;
import io.openwit.base.model.Outcome.Throttled;
import io.openwit.base.model.Outcome.Unavailable;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.door.DoorFixture;
import io.openwit.gateway.access.Caller;
import io.openwit.gateway.limits.BodyRefusedException;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.wire.otlp.find.Sensitive;
import io.openwit.wire.otlp.rules.Normalisation;
import io.openwit.wire.otlp.rules.Redaction;
import io.openwit.wire.otlp.rules.RowRules;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Tests rejected rows in requests whose other rows are accepted.
class RejectsTest {
    private final FakeRejects rejects = new FakeRejects();
    private final List<Rejects.Rows> kept = rejects.kept;
    private final DoorFixture door = new DoorFixture(rejects);

    @AfterEach
    void close() {
        door.close();
    }

    private Outcome export(Encoding encoding, byte[] bytes) throws BodyRefusedException {
        return door.export(new TenantId("acme"), Signal.LOGS, encoding, bytes);
    }

    private static byte[] request(long... times) {
        ExportLogsServiceRequest.Builder request = ExportLogsServiceRequest.newBuilder();
        var scope = request.addResourceLogsBuilder().addScopeLogsBuilder();
        for (long time : times) {
            scope.addLogRecords(LogRecord.newBuilder().setTimeUnixNano(time));
        }
        return request.build().toByteArray();
    }

    @Test
    void rejectedRowsAreKeptOnlyOnceTheOtherRowsAreAccepted() throws Exception {
        door.node = _ -> new Unavailable("away");
        assertThat(export(Encoding.PROTOBUF, request(DoorFixture.TIME, -1, -2))).isInstanceOf(Unavailable.class);
        assertThat(kept).as("the request comes again").isEmpty();

        door.node = batch -> new Accepted(batch.header().rows(), 0, 0, "");
        assertThat(export(Encoding.PROTOBUF, request(DoorFixture.TIME, -1, -2))).isInstanceOf(Accepted.class);

        assertThat(kept).hasSize(1);
        assertThat(kept.getFirst().rejected()).isEqualTo(2);
        assertThat(kept.getFirst().value()).isNotEmpty();
        assertThat(ExportLogsServiceRequest.parseFrom(kept.getFirst().value()))
                .isEqualTo(ExportLogsServiceRequest.parseFrom(request(-1, -2)));
    }

    @Test
    void aRequestIsThrottledWhenItsRejectedRowsMustBeKeptButDoNotFit() throws Exception {
        rejects.hasRoom = false;

        assertThat(export(Encoding.PROTOBUF, request(DoorFixture.TIME, -1))).isInstanceOf(Throttled.class);
        assertThat(export(Encoding.PROTOBUF, request(DoorFixture.TIME))).isInstanceOf(Accepted.class);
    }

    @Test
    void linesThatAreNoObjectsAreKeptAsTheyCame() throws Exception {
        export(Encoding.NDJSON,
                "{\"message\":\"good\"}\nno json\n{\"time\":\"1970-01-01T00:00:01Z\"}\n[1]".getBytes(UTF_8));

        assertThat(kept).extracting(Rejects.Rows::encoding).containsExactly(Encoding.NDJSON, Encoding.PROTOBUF);
        assertThat(kept).extracting(Rejects.Rows::rejected).containsExactly(2L, 1L);
        assertThat(new String(kept.getFirst().value(), UTF_8)).isEqualTo("no json\n[1]\n");
    }

    @Test
    void theLimitAlsoHoldsForTheResourcesAroundThemAndTheReasonSaysWhatIsKept() throws Exception {
        ExportLogsServiceRequest.Builder request = ExportLogsServiceRequest.newBuilder();
        for (int i = 0; i < 20; i++) {
            var resource = request.addResourceLogsBuilder();
            resource.getResourceBuilder().addAttributesBuilder().setKey("k").getValueBuilder()
                    .setStringValue("v".repeat(100_000));
            resource.addScopeLogsBuilder().addLogRecordsBuilder().setTimeUnixNano(-1);
        }

        export(Encoding.PROTOBUF, request.build().toByteArray());

        assertThat(kept.getFirst().value().length).isLessThanOrEqualTo(1 << 20);
        assertThat(ExportLogsServiceRequest.parseFrom(kept.getFirst().value()).getResourceLogsList())
                .isEqualTo(request.build().getResourceLogsList().subList(0, 10));
        assertThat(kept.getFirst().reason()).contains("only 10 rows are kept");
    }

    @Test
    void aCopyThatIsLargerThanItsRequestHoldsPermitsUntilTheAnswer() throws Exception {
        byte[] lines =
                "{\"time\":\"1970-01-01T00:00:01Z\",\"a\":1.5,\"b\":1.5,\"c\":1.5,\"d\":1.5}\n"
                        .repeat(1_000).getBytes(UTF_8);

        try (RequestBody body = door.gateway.newBody(TenantId.DEFAULT, "kafka")) {
            body.write(lines, 0, lines.length);
            Caller caller = new Caller(TenantId.DEFAULT, "test", Set.of(Signal.LOGS));
            door.gateway.submit(new ExportRequest(caller, Signal.LOGS, Encoding.NDJSON, body, null, "kafka"))
                    .outcome()
                    .join();

            assertThat(kept.getFirst().value().length).isGreaterThan(lines.length);
            assertThat(usedPermits()).isGreaterThanOrEqualTo(kept.getFirst().value().length);
        }
        assertThat(usedPermits()).isZero();
    }

    @Test
    void equalPointsOfTwoRedactedLettersAreTwoEvents() throws Exception {
        byte[] point = DoorFixture.request(Signal.METRICS, 1);
        Caller caller = new Caller(TenantId.DEFAULT, "test", Set.of(Signal.METRICS));

        for (String letter : List.of("first", "second", "first")) {
            try (RequestBody body = door.gateway.newBody(TenantId.DEFAULT, "http")) {
                body.write(point, 0, point.length);
                door.gateway
                        .submit(new ExportRequest(caller, Signal.METRICS, Encoding.PROTOBUF_REDACTED, body, letter,
                                "http"))
                        .outcome().join();
            }
        }

        List<Long> rows = door.batches.stream().map(batch -> batch.header().fingerprintLow(0)).toList();
        assertThat(rows.getFirst()).isNotEqualTo(rows.get(1)).isEqualTo(rows.getLast());
    }

    @Test
    void aRefusedRecordKeepsNothingThatRedactWouldHide() {
        Redaction all = Redaction.of(Set.of(Sensitive.values()));
        door.rules = new RowRules(Optional.empty(), false, Normalisation.NONE.with(Optional.empty(), all));
        byte[] json = "[{\"key\":\"password\",\"value\":{\"stringValue\":\"leak\"}},\"leak@a.de".getBytes(UTF_8);
        byte[] cutProtobuf = Arrays.copyOf(request(DoorFixture.TIME), 10);

        assertThat(door.gateway.redact(json).orElseThrow().value()).asString(UTF_8)
                .contains("password").doesNotContain("leak");
        assertThat(door.gateway.redact(cutProtobuf).orElseThrow().value()).isEmpty();
    }

    private double usedPermits() {
        return door.telemetry.metrics().memoryPermitsBytes.labelValues("used").get();
    }
}
