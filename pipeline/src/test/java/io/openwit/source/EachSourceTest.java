package io.openwit.source;

import static io.openwit.source.SourceFixture.TIME;
import static io.openwit.source.SourceFixture.TOKEN;
import static io.openwit.testing.Patience.HANG_LIMIT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.ArrayValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.logs.v1.LogRecord;
import io.opentelemetry.proto.metrics.v1.ExponentialHistogram;
import io.opentelemetry.proto.metrics.v1.ExponentialHistogramDataPoint;
import io.opentelemetry.proto.metrics.v1.Gauge;
import io.opentelemetry.proto.metrics.v1.Histogram;
import io.opentelemetry.proto.metrics.v1.HistogramDataPoint;
import io.opentelemetry.proto.metrics.v1.Metric;
import io.opentelemetry.proto.metrics.v1.NumberDataPoint;
import io.opentelemetry.proto.metrics.v1.Sum;
import io.opentelemetry.proto.trace.v1.Span;
import io.openwit.model.Outcome.Accepted;
import io.openwit.model.Outcome.Rejected;
import io.openwit.model.Outcome.Rejected.Cause;
import io.openwit.model.Signal;
import io.openwit.source.grpc.OtlpGrpcServer;
import io.openwit.source.http.OtlpHttpServer;
import io.openwit.source.kafka.KafkaPayloadFormat;
import io.openwit.source.kafka.PlayedTopic;
import io.openwit.source.kafka.TopicMapping;
import io.openwit.testing.BadInputCase;
import io.openwit.testing.PlainBytes;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Sends the same bad input to every source, and expects the same result behind each. Each case has the number of its
/// line in `docs/reference/sources.md#bad-input`.
@TestInstance(Lifecycle.PER_CLASS)
public class EachSourceTest {
    private static final String REFUSED = "refused";
    private static final String REJECTED = "rejected";
    private static final String STORED = "stored";
    private static final String NOTHING = "nothing";

    /// The first line about rows. The lines before it are about the encoding of a request.
    private static final int FIRST_ROW = 30;

    /// Stands in a text for [#NOT_UTF8], which protobuf's own classes do not write.
    private static final String MARK = "<@@>";

    private static final String NOT_UTF8 = "<\u00c3(>";

    private final SourceFixture behind = new SourceFixture();
    private final OtlpGrpcServer grpc = new OtlpGrpcServer(
            SourceKeys.grpc(0, SourceFixture.MAX_REQUEST_BYTES), Optional.empty(),
            behind.gateway, behind.telemetry, behind.virtualThreads);
    private final OtlpHttpServer http = new OtlpHttpServer(
            SourceKeys.http(0, 8, Duration.ofSeconds(10), SourceFixture.MAX_REQUEST_BYTES), Optional.empty(),
            behind.gateway, behind.telemetry, behind.clocks, behind.virtualThreads);

    @TempDir
    private Path letters;

    private int letterDirectories;
    private ManagedChannel channel;

    /// @param line number in `docs/reference/sources.md#bad-input`
    /// @param isJson whether the body is OTLP/JSON, which gRPC does not take
    /// @param expected [#REFUSED], [#REJECTED], [#STORED], [#NOTHING] if the request has no row, or the reason for
    ///     which the row is corrected
    record Case(int line, Signal signal, boolean isJson, byte[] body, String expected) {
        /// The row as Arrow; null if the case is about the encoding of OTLP.
        private byte @Nullable [] arrow() throws IOException {
            return line < FIRST_ROW
                    ? null
                    : replaced(ArrowRow.of(signal, replaced(body, NOT_UTF8, MARK)), MARK, NOT_UTF8);
        }

        @Override
        public String toString() {
            return line + ": " + signal.label() + (isJson ? " in JSON " : " ") + expected;
        }
    }

    /// Whether the cases of a line are sent to the Arrow API as well.
    public static boolean reachesBulkService(int line) {
        return line >= FIRST_ROW;
    }

    /// The lines of `docs/reference/sources.md#bad-input` that have a case here, and whether it is in JSON, which gRPC
    /// does not take.
    public static Map<Integer, Boolean> lines() throws IOException {
        Map<Integer, Boolean> lines = new TreeMap<>();
        cases().forEach(each -> lines.merge(each.line, each.isJson, Boolean::logicalAnd));
        return lines;
    }

    @BeforeAll
    void open() throws IOException {
        grpc.start();
        http.start();
        channel = NettyChannelBuilder.forAddress("127.0.0.1", grpc.port()).usePlaintext().build();
    }

    @AfterAll
    void close() throws Exception {
        channel.shutdownNow();
        grpc.close();
        http.close(Duration.ofSeconds(1));
        behind.close();
    }

    @ParameterizedTest
    @MethodSource("cases")
    void everySourceGivesTheSameResult(Case each) throws Exception {
        Signal signal = each.signal;
        if (!each.isJson) {
            assertThat(result(() -> isRefusedByGrpc(signal, each.body))).as("gRPC").isEqualTo(each.expected);
        }
        byte[] arrow = each.arrow();
        if (arrow != null) {
            assertThat(result(() -> isRefusedByBulkService(signal, arrow))).as("bulk").isEqualTo(each.expected);
        }
        assertThat(result(() -> isRefusedByHttp(each))).as("HTTP").isEqualTo(each.expected);
        KafkaPayloadFormat format = each.isJson ? KafkaPayloadFormat.OTLP_JSON : KafkaPayloadFormat.OTLP_PROTO;
        assertThat(result(() -> PlayedTopic.refuses(behind, letters.resolve("" + letterDirectories++), signal, format,
                each.body)))
                .as("Kafka")
                .isEqualTo(each.expected);
    }

    @FunctionalInterface
    private interface Sending {
        /// @return whether the source refused the whole request
        boolean isRefused() throws Exception;
    }

    private String result(Sending sending) throws Exception {
        int stored = behind.rows();
        Set<String> correctedBefore = counts(behind.telemetry.metrics().rowsCorrected.collect());
        Set<String> rejectedBefore = counts(behind.telemetry.metrics().rowsRejected.collect());
        boolean refused = sending.isRefused();
        Set<String> corrected = counts(behind.telemetry.metrics().rowsCorrected.collect());
        corrected.removeAll(correctedBefore);
        Set<String> rejected = counts(behind.telemetry.metrics().rowsRejected.collect());
        rejected.removeAll(rejectedBefore);
        if (refused) {
            return REFUSED;
        }
        if (!rejected.isEmpty()) {
            return REJECTED;
        }
        if (behind.rows() == stored) {
            return NOTHING;
        }
        return corrected.isEmpty()
                ? STORED
                : corrected.stream().map(each -> each.substring(0, each.indexOf(' '))).sorted()
                        .collect(Collectors.joining(" "));
    }

    /// `reason count` of each reason.
    private static Set<String> counts(CounterSnapshot snapshot) {
        return snapshot.getDataPoints().stream()
                .map(point -> point.getLabels().get("reason") + " " + point.getValue())
                .collect(Collectors.toSet());
    }

    /// A client may send the name of a tenant in a header.
    @BadInputCase("19")
    @Test
    void aTenantThatIsNoNameIsMalformed() throws Exception {
        for (String tenant : List.of("../x", "%252e", "x".repeat(100))) {
            Case request = new Case(19, Signal.LOGS, false, SourceFixture.request(Signal.LOGS, 1), REFUSED);
            assertThat(isRefusedByGrpc(request.signal, request.body, "x-openwit-tenant", tenant)).isTrue();
            assertThat(isRefusedByHttp(request, "x-openwit-tenant", tenant)).isTrue();
            assertThat(ArrowClient.open(channel, TOKEN, "x-openwit-tenant", tenant).status().getCode())
                    .isEqualTo(Status.Code.INVALID_ARGUMENT);
        }
        assertThatThrownBy(
                () -> new TopicMapping("otlp_{signal}_{tenant}", KafkaPayloadFormat.OTLP_PROTO, null, null, false,
                        false)
                        .streamOf("otlp_logs_.x", List.of()))
                .isInstanceOf(IllegalArgumentException.class);
    }

    /// gRPC clients refuse an answer of more than 4 MiB.
    @BadInputCase("47")
    @Test
    void anAnswerFitsWhatClientsTake() throws Exception {
        behind.node = batch -> new Rejected(Cause.MALFORMED, "x".repeat(5 << 20));
        try {
            Case request = new Case(47, Signal.LOGS, false, SourceFixture.request(Signal.LOGS, 1), REFUSED);
            assertThat(codeOfGrpc(request.signal, request.body)).isEqualTo(Status.Code.UNAVAILABLE);
            assertThat(post(request).body()).hasSizeBetween(1, 4 << 20);
            ArrowClient exporter = ArrowClient.open(channel, TOKEN);
            exporter.send(ArrowClient.request(Signal.LOGS, ArrowRow.of(Signal.LOGS, request.body)));
            assertThat(exporter.answer().text()).hasSizeBetween(1, 4 << 20);
        } finally {
            behind.node = batch -> new Accepted(batch.header().rows(), 0, 0, "");
        }
    }

    @Test
    void eachSourceContinuesTheTraceOfItsClient() throws Exception {
        Case request = new Case(47, Signal.LOGS, false, SourceFixture.request(Signal.LOGS, 1), REFUSED);
        Case broken = new Case(47, Signal.LOGS, false, new byte[] {10, 100}, REFUSED);
        String[] header = {"traceparent", SourceFixture.TRACEPARENT};
        for (Case each : List.of(request, broken)) {
            String root = each == request ? "request UNSET" : "request ERROR";

            List<String> ofHttp = behind.spansOfClient();
            post(each, header);
            await().until(() -> ofHttp, List.of("authenticate UNSET", "decode UNSET", root)::equals);

            List<String> ofGrpc = behind.spansOfClient();
            codeOfGrpc(each.signal, each.body, header);
            assertThat(ofGrpc).containsExactly("authenticate UNSET", "decode UNSET", root);
        }

        List<String> ofStream = behind.spansOfClient();
        ArrowClient exporter = ArrowClient.open(channel, TOKEN, header);
        exporter.send(ArrowClient.request(Signal.LOGS, ArrowRow.of(Signal.LOGS, request.body)));
        exporter.answer();
        exporter.call.halfClose();
        ArrowClient.open(channel, "wrong", header).status();
        assertThat(ofStream).containsExactly("decode UNSET", "request UNSET", "authenticate ERROR", "request ERROR");
    }

    /// The HTTP source speaks HTTP/2 as well, so a gRPC client can reach it.
    @BadInputCase("15")
    @Test
    void aConnectionToTheHttpSourceThatResetsItsCallsHarmsNoOther() throws Exception {
        ManagedChannel flood =
                NettyChannelBuilder.forAddress("127.0.0.1", http.port()).usePlaintext().build();
        try {
            CountDownLatch closed = new CountDownLatch(2000);
            for (int i = 0; i < 2000; i++) {
                ClientCall<byte[], byte[]> call = flood.newCall(export(Signal.LOGS), CallOptions.DEFAULT);
                call.start(
                        new ClientCall.Listener<>() {
                            @Override
                            public void onClose(Status status, Metadata trailers) {
                                closed.countDown();
                            }
                        },
                        new Metadata());
                call.cancel("on purpose", null);
            }
            assertThat(closed.await(HANG_LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
        } finally {
            flood.shutdownNow();
        }

        assertThat(isRefusedByHttp(new Case(15, Signal.LOGS, false, new byte[0], NOTHING))).isFalse();
    }

    private boolean isRefusedByGrpc(Signal signal, byte[] body, String... header) {
        Status.Code code = codeOfGrpc(signal, body, header);
        assertThat(code).isIn(Status.Code.OK, Status.Code.INVALID_ARGUMENT, Status.Code.RESOURCE_EXHAUSTED);
        return code != Status.Code.OK;
    }

    private boolean isRefusedByBulkService(Signal signal, byte[] arrow) throws Exception {
        ArrowClient exporter = ArrowClient.open(channel, TOKEN);
        exporter.send(ArrowClient.request(signal, arrow));
        ArrowClient.Answer answer = exporter.answer();
        exporter.call.halfClose();
        assertThat(answer.kind()).isIn(ArrowClient.ACCEPTED, ArrowClient.REJECTED);
        return answer.kind() == ArrowClient.REJECTED;
    }

    private Status.Code codeOfGrpc(Signal signal, byte[] body, String... header) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), "Bearer " + TOKEN);
        if (header.length > 0) {
            headers.put(Metadata.Key.of(header[0], Metadata.ASCII_STRING_MARSHALLER), header[1]);
        }
        try {
            ClientCalls.blockingUnaryCall(
                    io.grpc.ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers)),
                    export(signal),
                    CallOptions.DEFAULT,
                    body);
            return Status.Code.OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode();
        }
    }

    private static MethodDescriptor<byte[], byte[]> export(Signal signal) {
        String service = switch (signal) {
            case LOGS -> "logs.v1.LogsService";
            case TRACES -> "trace.v1.TraceService";
            case METRICS -> "metrics.v1.MetricsService";
        };
        return PlainBytes.method("opentelemetry.proto.collector." + service + "/Export", MethodType.UNARY);
    }

    private boolean isRefusedByHttp(Case each, String... headers) throws Exception {
        int status = post(each, headers).statusCode();
        assertThat(status).isIn(200, 400, 413);
        return status != 200;
    }

    private HttpResponse<String> post(Case each, String... headers) throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:" + http.port() + "/v1/" + each.signal.label()))
                .header("authorization", "Bearer " + TOKEN)
                .header("content-type", each.isJson ? "application/json" : "application/x-protobuf")
                .POST(BodyPublishers.ofByteArray(each.body));
        if (headers.length > 0) {
            request.headers(headers);
        }
        try (HttpClient client = HttpClient.newHttpClient()) {
            return client.send(request.build(), BodyHandlers.ofString());
        }
    }

    static List<Case> cases() throws IOException {
        List<Case> cases = new ArrayList<>();
        cases.add(bytes(1, new byte[0], NOTHING));
        byte[] whole = SourceFixture.logs(1).toByteArray();
        cases.add(bytes(2, java.util.Arrays.copyOf(whole, whole.length - 1), REFUSED));
        cases.add(log(3, log().setUnknownFields(unknown()), STORED));
        cases.add(bytes(4, nestedGroups(10_000), REFUSED));
        cases.add(log(5, log().setBody(nested(64)), STORED));
        cases.add(log(5, log().setBody(nested(65)), REFUSED));
        cases.add(bytes(6, bodyTwice(), STORED));
        cases.add(log(7, log().setBody(text("x".repeat(SourceFixture.MAX_REQUEST_BYTES))), REFUSED));
        json(cases);
        rows(cases);
        return cases;
    }

    private static void json(List<Case> cases) {
        String time = "\"timeUnixNano\":\"" + TIME + "\"";
        cases.add(json(23, time + "," + time, REFUSED));
        cases.add(json(24, "\"time_unix_nano\":\"" + TIME + "\",\"severityNumber\":\"SEVERITY_NUMBER_INFO\"",
                "observed_time"));
        cases.add(json(25, "\"timeUnixNano\":" + TIME, "observed_time"));
        cases.add(json(25, time + ",\"flags\":1.5", "observed_time"));
        cases.add(json(25, "\"timeUnixNano\":" + TIME + "000,\"observedTimeUnixNano\":" + TIME, "time_out_of_range"));
        cases.add(json(25, time + ",\"flags\":\"one\"", REFUSED));
        cases.add(json(26, time + ",\"body\":{\"doubleValue\":1e999999}", REFUSED));
        cases.add(json(27, time + ",\"observedTimeUnixNano\":" + TIME + ",\"body\":{\"stringValue\":\"\\ud800\"}",
                "utf8"));
        cases.add(json(28, time + ",\"body\":{\"doubleValue\":NaN}", REFUSED));
        cases.add(json(29, time + ",\"traceId\":\"xyz\"", REFUSED));
    }

    private static void rows(List<Case> cases) {
        ByteString zeros = ByteString.copyFrom(new byte[16]);
        cases.add(bytes(30, replaced(logs(log().setBody(text(MARK))), MARK, NOT_UTF8), "utf8"));
        cases.add(span(31, span().setTraceId(zeros), REJECTED));
        cases.add(log(32, log().setTraceId(zeros), "ids"));
        cases.add(span(33, span().setParentSpanId(ByteString.copyFromUtf8("1234567")), "parent_id"));
        cases.add(log(34, log().setTimeUnixNano(0), STORED));
        cases.add(log(34, log().setObservedTimeUnixNano(0), "observed_time"));
        cases.add(gauge(35, point().setTimeUnixNano(0), REJECTED));
        cases.add(log(36, log().setTimeUnixNano(1), "time_out_of_range"));
        cases.add(log(36, log().setTimeUnixNano(-1).setObservedTimeUnixNano(-1), "observed_time time_out_of_range"));
        cases.add(span(36, span().setStartTimeUnixNano(-1).setEndTimeUnixNano(-1), REJECTED));
        cases.add(span(37, span().setEndTimeUnixNano(TIME - 1), "end_before_start"));
        cases.add(log(38, log().addAttributes(attribute("a")).addAttributes(attribute("a")), "duplicate_key"));
        cases.add(log(
                39,
                log().addAllAttributes(IntStream.range(0, 5000)
                        .mapToObj(i -> attribute("k" + i))
                        .toList()),
                REJECTED));
        cases.add(log(40, log().addAttributes(attribute("")), "empty_key"));
        cases.add(log(41, log().setSeverityNumberValue(99), STORED));
        cases.add(metric(
                42, Metric.newBuilder().setName("m").setSum(Sum.newBuilder().addDataPoints(point())),
                "temporality_unspecified"));
        cases.add(metric(
                43,
                Metric.newBuilder()
                        .setName("m")
                        .setHistogram(Histogram.newBuilder()
                                .setAggregationTemporalityValue(2)
                                .addDataPoints(HistogramDataPoint.newBuilder()
                                        .setTimeUnixNano(TIME)
                                        .setCount(5)
                                        .addBucketCounts(1)
                                        .addExplicitBounds(1)
                                        .addExplicitBounds(2))),
                "buckets_invalid"));
        cases.add(metric(
                44,
                Metric.newBuilder()
                        .setName("m")
                        .setExponentialHistogram(ExponentialHistogram.newBuilder()
                                .setAggregationTemporalityValue(2)
                                .addDataPoints(ExponentialHistogramDataPoint.newBuilder()
                                        .setTimeUnixNano(TIME)
                                        .setScale(Integer.MIN_VALUE))),
                REJECTED));
        cases.add(gauge(45, point().setAsDouble(Double.NaN), STORED));
        cases.add(gauge(46, point().clearValue(), REJECTED));
    }

    private static Case log(int line, LogRecord.Builder log, String expected) {
        return bytes(line, logs(log), expected);
    }

    private static Case bytes(int line, byte[] body, String expected) {
        return new Case(line, Signal.LOGS, false, body, expected);
    }

    private static Case json(int line, String fields, String expected) {
        String body = "{\"resourceLogs\":[{\"scopeLogs\":[{\"logRecords\":[{" + fields + "}]}]}]}";
        return new Case(line, Signal.LOGS, true, body.getBytes(UTF_8), expected);
    }

    private static Case span(int line, Span.Builder span, String expected) {
        var request = SourceFixture.traces(1).toBuilder();
        request.getResourceSpansBuilder(0).getScopeSpansBuilder(0).setSpans(0, span);
        return new Case(line, Signal.TRACES, false, request.build().toByteArray(), expected);
    }

    private static Case gauge(int line, NumberDataPoint.Builder point, String expected) {
        return metric(line, Metric.newBuilder().setName("m").setGauge(Gauge.newBuilder().addDataPoints(point)),
                expected);
    }

    private static Case metric(int line, Metric.Builder metric, String expected) {
        var request = SourceFixture.metrics(1).toBuilder();
        request.getResourceMetricsBuilder(0).getScopeMetricsBuilder(0).setMetrics(0, metric);
        return new Case(line, Signal.METRICS, false, request.build().toByteArray(), expected);
    }

    private static LogRecord.Builder log() {
        return LogRecord.newBuilder().setTimeUnixNano(TIME).setObservedTimeUnixNano(TIME).setBody(text("body"));
    }

    private static Span.Builder span() {
        return SourceFixture.traces(1).getResourceSpans(0).getScopeSpans(0).getSpans(0).toBuilder();
    }

    private static NumberDataPoint.Builder point() {
        return NumberDataPoint.newBuilder().setTimeUnixNano(TIME).setAsInt(1);
    }

    private static byte[] logs(LogRecord.Builder log) {
        var request = SourceFixture.logs(1).toBuilder();
        request.getResourceLogsBuilder(0).getScopeLogsBuilder(0).setLogRecords(0, log);
        return request.build().toByteArray();
    }

    private static AnyValue text(String text) {
        return AnyValue.newBuilder().setStringValue(text).build();
    }

    private static KeyValue attribute(String key) {
        return KeyValue.newBuilder().setKey(key).setValue(text("v")).build();
    }

    /// An array of arrays; a plain body has depth 1.
    private static AnyValue nested(int depth) {
        AnyValue value = text("innermost");
        for (int i = 1; i < depth; i++) {
            value = AnyValue.newBuilder().setArrayValue(ArrayValue.newBuilder().addValues(value)).build();
        }
        return value;
    }

    private static UnknownFieldSet unknown() {
        return UnknownFieldSet.newBuilder()
                .addField(999, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                .build();
    }

    private static byte[] nestedGroups(int depth) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        for (int i = 0; i < depth; i++) {
            out.writeTag(100, 3);
        }
        for (int i = 0; i < depth; i++) {
            out.writeTag(100, 4);
        }
        out.flush();
        return bytes.toByteArray();
    }

    /// A request whose log record has its body twice. Protobuf merges the two.
    private static byte[] bodyTwice() throws IOException {
        byte[] record = log().build().toByteArray();
        byte[] body = LogRecord.newBuilder().setBody(text("again")).build().toByteArray();
        ByteArrayOutputStream both = new ByteArrayOutputStream();
        both.write(record);
        both.write(body);
        // Field 2 of ScopeLogs, field 2 of ResourceLogs and field 1 of the request.
        return within(1, within(2, within(2, both.toByteArray())));
    }

    private static byte[] within(int field, byte[] message) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        out.writeByteArray(field, message);
        out.flush();
        return bytes.toByteArray();
    }

    /// @param to has as many characters as `from`, each for one byte
    private static byte[] replaced(byte[] bytes, String from, String to) {
        return new String(bytes, ISO_8859_1).replace(from, to).getBytes(ISO_8859_1);
    }
}
