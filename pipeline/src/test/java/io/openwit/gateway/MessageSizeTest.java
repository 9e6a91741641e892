package io.openwit.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.opentelemetry.proto.collector.logs.v1.ExportLogsServiceRequest;
import io.opentelemetry.proto.collector.metrics.v1.ExportMetricsServiceRequest;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.logs.v1.LogRecord;
import io.opentelemetry.proto.logs.v1.ResourceLogs;
import io.opentelemetry.proto.logs.v1.ScopeLogs;
import io.opentelemetry.proto.metrics.v1.Metric;
import io.opentelemetry.proto.metrics.v1.NumberDataPoint;
import io.opentelemetry.proto.resource.v1.Resource;
import io.opentelemetry.proto.trace.v1.Span;
import io.openwit.columnar.MessageSizes;
import io.openwit.columnar.OpenedRows;
import io.openwit.gateway.GatewayFixture.Limits;
import io.openwit.gateway.access.Caller;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.model.Batch;
import io.openwit.model.BatchCopy;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Accepted;
import io.openwit.model.Outcome.Rejected;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.otlp.decode.Reading;
import io.openwit.testing.BadInputCase;
import io.openwit.testing.Effort;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// All data is sealed into messages that gRPC servers accept with their default limit, even without compression.
class MessageSizeTest {
    private static final long MAX_BYTES = 4 << 20;
    private static final int MIB = 1 << 20;
    private static final ByteString TRACE = ByteString.copyFromUtf8("0123456789abcdef");
    private static final ByteString SPAN = ByteString.copyFromUtf8("01234567");

    private final Random random = new Random(18);
    private final List<Batch> batches = new ArrayList<>();
    private GatewayFixture at;

    @BeforeEach
    void open() {
        Limits limits = new Limits();
        limits.rows = Reading.TRUNCATING;
        limits.batchRows = 8192;
        limits.batchBytes = 4 * MIB;
        limits.maxRequestBytes = 64 * MIB;
        limits.maxBufferBytes = 256 * MIB;
        limits.maxOpenBytes = 256 * MIB;
        at = new GatewayFixture(limits);
        at.node().answerBy(batch -> {
            synchronized (batches) {
                batches.add(BatchCopy.of(batch));
            }
            return new Accepted(batch.header().rows(), 0, 0, "");
        });
    }

    @AfterEach
    void close() {
        at.close();
    }

    /// Sends a request and checks the size of each resulting message.
    private Outcome send(Signal signal, MessageLite request) throws Exception {
        return send(signal, request.toByteArray());
    }

    private Outcome send(Signal signal, byte[] bytes) throws Exception {
        Outcome outcome;
        try (RequestBody body = at.gateway.admission().newBody(TenantId.DEFAULT, "grpc")) {
            body.write(bytes, 0, bytes.length);
            Caller caller = new Caller(GatewayFixture.ACME, "test", EnumSet.allOf(Signal.class));
            PendingAnswer answer =
                    at.gateway.submit(new ExportRequest(caller, signal, RequestEncoding.PROTOBUF, body, null, "grpc"));
            at.run();
            at.clocks.advance(GatewayFixture.TIMEOUT);
            at.run();
            outcome = answer.outcome().join();
        }
        checkSizes();
        return outcome;
    }

    private void checkSizes() throws Exception {
        for (Batch batch : batches) {
            assertThat(MessageSizes.largest(batch)).isLessThan(MAX_BYTES);
            assertThat(MessageSizes.largestPlain(batch)).isLessThan(MAX_BYTES);
        }
    }

    /// The answer to a request in which something was too large.
    private static Accepted cut(long rows, String cutRows) {
        return new Accepted(rows, 0, 0, "values or attributes beyond a limit were cut in " + cutRows);
    }

    /// Returns text that cannot be compressed.
    private String noise(int length) {
        byte[] bytes = new byte[length * 3 / 4 + 3];
        random.nextBytes(bytes);
        return Base64.getEncoder().encodeToString(bytes).substring(0, length);
    }

    private static KeyValue entry(String key, String value) {
        return KeyValue.newBuilder().setKey(key).setValue(AnyValue.newBuilder().setStringValue(value)).build();
    }

    private static ExportLogsServiceRequest logs(Resource resource, Iterable<LogRecord> records) {
        return ExportLogsServiceRequest.newBuilder()
                .addResourceLogs(ResourceLogs.newBuilder()
                        .setResource(resource)
                        .addScopeLogs(ScopeLogs.newBuilder().addAllLogRecords(records)))
                .build();
    }

    private static LogRecord.Builder log(String body) {
        return LogRecord.newBuilder()
                .setObservedTimeUnixNano(FakeClocks.START_NANOS)
                .setBody(AnyValue.newBuilder().setStringValue(body));
    }

    @Test
    void manyRowsThatCannotBeCompressed() throws Exception {
        List<LogRecord> records = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            records.add(log(noise(30_000)).build());
        }

        assertThat(send(Signal.LOGS, logs(Resource.getDefaultInstance(), records)))
                .isEqualTo(new Accepted(300, 0, 0, ""));
        assertThat(batches.stream().mapToInt(batch -> batch.header().rows()).sum()).isEqualTo(300);
    }

    @Test
    void manyRowsWithoutContent() throws Exception {
        List<LogRecord> records = new ArrayList<>();
        for (int i = 0; i < 200_000; i++) {
            records.add(LogRecord.getDefaultInstance());
        }

        assertThat(send(Signal.LOGS, logs(Resource.getDefaultInstance(), records)))
                .isEqualTo(new Accepted(200_000, 0, 0, ""));
    }

    @Test
    void manySmallPoints() throws Exception {
        ExportMetricsServiceRequest.Builder request = ExportMetricsServiceRequest.newBuilder();
        var gauge = request.addResourceMetricsBuilder().addScopeMetricsBuilder().addMetricsBuilder().getGaugeBuilder();
        for (int i = 0; i < 50_000; i++) {
            gauge.addDataPointsBuilder().setTimeUnixNano(FakeClocks.START_NANOS + i).setAsInt(i);
        }

        assertThat(send(Signal.METRICS, request.build())).isEqualTo(new Accepted(50_000, 0, 0, ""));
    }

    @Test
    void rowsOfAResourceWithManyAttributesThatShareABatch() throws Exception {
        Resource.Builder resource = Resource.newBuilder();
        for (int i = 0; i < 1000; i++) {
            resource.addAttributes(entry("key." + i, "value"));
        }
        List<LogRecord> short1 = Collections.nCopies(300, log("short").build());
        List<LogRecord> long1 =
                List.of(log(noise(900_000)).build(), log(noise(900_000)).build(), log(noise(900_000)).build());

        GatewayFixture.Call first = at.send(logs(Resource.getDefaultInstance(), long1).toByteArray());
        GatewayFixture.Call second = at.send(logs(resource.build(), short1).toByteArray());
        at.finish();

        assertThat(first.outcome()).isEqualTo(new Accepted(3, 0, 0, ""));
        assertThat(second.outcome()).isEqualTo(new Accepted(300, 0, 0, ""));
        checkSizes();
    }

    @Test
    void smallRequestsThatShareABatch() throws Exception {
        for (int i = 0; i < 20; i++) {
            assertThat(send(Signal.LOGS, logs(Resource.getDefaultInstance(), List.of(log(noise(900_000)).build()))))
                    .isEqualTo(new Accepted(1, 0, 0, ""));
        }
    }

    @BadInputCase("39")
    @Test
    void theLongestValuesOfAnOversizedRowAreTruncated() throws Exception {
        LogRecord.Builder large = log(noise(MIB)).addAttributes(entry("short", "kept"));
        for (int i = 0; i < 7; i++) {
            large.addAttributes(entry("long." + i, noise(MIB)));
        }
        large.addAttributes(entry("medium", noise(100_000)));

        assertThat(send(Signal.LOGS,
                logs(Resource.getDefaultInstance(),
                        List.of(log("before").build(), large.build(), log(noise(MIB)).build()))))
                .isEqualTo(cut(3, "1 row"));

        List<Map<String, Object>> rows = new ArrayList<>();
        for (Batch batch : batches) {
            rows.addAll(OpenedRows.of(Signal.LOGS, batch.rows()));
        }
        Map<?, ?> attributes = (Map<?, ?>) rows.get(1).get("attributes");
        assertThat(attributes.get("short")).hasToString("kept");
        assertThat(attributes.get("medium").toString()).hasSize(100_000);
        long bytes = rows.get(1).get("body").toString().length();
        for (Object value : attributes.values()) {
            bytes += value.toString().length();
        }
        assertThat(bytes).isBetween(3L * MIB - 100, 3L * MIB);
        assertThat(rows.get(2).get("body").toString()).as("another row").hasSize(MIB);
        assertThat(at.total("openwit_rows_mended")).isEqualTo(1);
    }

    @Test
    void aResourceThatIsTooLarge() throws Exception {
        Resource.Builder resource = Resource.newBuilder().addAttributes(entry("service.name", "shop"));
        for (int i = 0; i < 10; i++) {
            resource.addAttributes(entry("long." + i, noise(MIB)));
        }

        assertThat(send(Signal.LOGS, logs(resource.build(), List.of(log(noise(MIB)).build(), log("short").build()))))
                .isEqualTo(cut(2, "2 rows"));
    }

    private static Resource manyAttributes(int count) {
        Resource.Builder resource = Resource.newBuilder();
        for (int i = 0; i < count; i++) {
            resource.addAttributes(entry("k" + i, "v" + i));
        }
        return resource.build();
    }

    private List<Map<String, Object>> rows(Signal signal) throws Exception {
        List<Map<String, Object>> rows = new ArrayList<>();
        for (Batch batch : batches) {
            rows.addAll(OpenedRows.of(signal, batch.rows()));
        }
        return rows;
    }

    /// Dropping attributes of a resource or a point would merge different resources or time series.
    @BadInputCase("39")
    @Test
    void resourcesAndPointsKeepAttributesBeyondTheLimitOfRows() throws Exception {
        ExportMetricsServiceRequest.Builder request = ExportMetricsServiceRequest.newBuilder();
        var metrics = request.addResourceMetricsBuilder().setResource(manyAttributes(5_000));
        metrics.addScopeMetricsBuilder()
                .addMetricsBuilder()
                .getGaugeBuilder()
                .addDataPointsBuilder()
                .setTimeUnixNano(FakeClocks.START_NANOS)
                .setAsInt(1)
                .addAllAttributes(manyAttributes(20_000).getAttributesList());

        assertThat(send(Signal.METRICS, request.build())).isEqualTo(new Accepted(1, 0, 0, ""));

        Map<String, Object> row = rows(Signal.METRICS).getFirst();
        assertThat(((Map<?, ?>) row.get("resource")).size()).isEqualTo(5_000);
        assertThat(((Map<?, ?>) row.get("attributes")).size()).isEqualTo(20_000);
    }

    @Test
    void attributesOfAResourceAreCutIfTheyFitInNoMessage() throws Exception {
        Outcome outcome = send(Signal.LOGS, logs(manyAttributes(300_000), List.of(log("kept").build())));

        assertThat(outcome).isEqualTo(cut(1, "1 row"));
        assertThat(rows(Signal.LOGS).getFirst()).containsEntry("body", "kept");
    }

    @BadInputCase("39")
    @Test
    @Tag(Effort.WIDE)
    void attributesOfAResourceAreCutIfItsRowsWouldTakeTooMuchMemory() throws Exception {
        List<LogRecord> records = Collections.nCopies(10_000, log("kept").build());

        Outcome outcome = send(Signal.LOGS, logs(manyAttributes(3_000), records));

        assertThat(outcome).isEqualTo(cut(10_000, "10000 rows"));
        assertThat(((Map<?, ?>) rows(Signal.LOGS).getFirst().get("resource")).size()).isEqualTo(128);
    }

    @Test
    void valuesThatGrowWhenTheyAreStored() throws Exception {
        LogRecord.Builder record = LogRecord.newBuilder();
        for (int i = 0; i < 3; i++) {
            record.addAttributes(entry("a" + i, "x".repeat(MIB)));
        }
        // Invalid UTF-8: each byte is replaced by a character of three bytes.
        byte[] request = logs(Resource.getDefaultInstance(), List.of(record.build())).toByteArray();
        for (int at = 0; at < request.length; at++) {
            request[at] = request[at] == 'x' ? (byte) 0xFF : request[at];
        }

        assertThat(send(Signal.LOGS, request)).isEqualTo(new Accepted(1, 0, 0, "invalid UTF-8 became U+FFFD in 1 row"));
    }

    @Test
    void aSpanWithALongName() throws Exception {
        ExportTraceServiceRequest.Builder request = ExportTraceServiceRequest.newBuilder();
        request.addResourceSpansBuilder()
                .addScopeSpansBuilder()
                .addSpans(Span.newBuilder()
                        .setTraceId(ByteString.copyFromUtf8("0123456789abcdef"))
                        .setSpanId(ByteString.copyFromUtf8("01234567"))
                        .setName(noise(10 * MIB)));

        assertThat(send(Signal.TRACES, request.build())).isEqualTo(cut(1, "1 row"));
    }

    @Test
    void aLargeSpanIsNotCutBecauseOthersHaveToBeReadInSmallerPieces() throws Exception {
        ExportTraceServiceRequest.Builder request = ExportTraceServiceRequest.newBuilder();
        var scope = request.addResourceSpansBuilder().addScopeSpansBuilder();
        scope.addSpansBuilder()
                .setTraceId(TRACE)
                .setSpanId(SPAN)
                .setStartTimeUnixNano(FakeClocks.START_NANOS)
                .setEndTimeUnixNano(FakeClocks.START_NANOS)
                .addAttributes(entry("one", noise(MIB)))
                .addAttributes(entry("other", noise(MIB)));
        for (int i = 0; i < 10_000; i++) {
            Span.Builder span = scope.addSpansBuilder()
                    .setTraceId(TRACE)
                    .setSpanId(SPAN)
                    .setStartTimeUnixNano(FakeClocks.START_NANOS)
                    .setEndTimeUnixNano(FakeClocks.START_NANOS + i);
            for (int link = 0; link < 10; link++) {
                span.addLinksBuilder();
            }
        }

        assertThat(send(Signal.TRACES, request.build())).isEqualTo(new Accepted(10_001, 0, 0, ""));
        assertThat(at.total("openwit_rows_mended")).isZero();
    }

    @Test
    void aPointWithMoreBucketsThanAMessageHoldsIsRefused() throws Exception {
        ExportMetricsServiceRequest.Builder request = ExportMetricsServiceRequest.newBuilder();
        Metric.Builder metric = request.addResourceMetricsBuilder().addScopeMetricsBuilder().addMetricsBuilder();
        metric.getGaugeBuilder()
                .addDataPoints(NumberDataPoint.newBuilder().setTimeUnixNano(FakeClocks.START_NANOS).setAsInt(1));
        send(Signal.METRICS, request.build());
        var point = metric.getHistogramBuilder().setAggregationTemporalityValue(2).addDataPointsBuilder();
        point.setTimeUnixNano(FakeClocks.START_NANOS).setCount(0).addBucketCounts(0);
        for (int i = 0; i < 500_000; i++) {
            point.addExplicitBounds(i).addBucketCounts(0);
        }

        assertThat(send(Signal.METRICS, request.build()))
                .isInstanceOfSatisfying(Rejected.class, refused -> assertThat(refused.cause())
                        .isEqualTo(Outcome.Rejected.Cause.TOO_LARGE));
    }
}
