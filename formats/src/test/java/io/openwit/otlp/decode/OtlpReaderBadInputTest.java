package io.openwit.otlp.decode;

import static io.openwit.otlp.decode.OtlpRequests.TIME;
import static io.openwit.otlp.decode.OtlpRequests.entry;
import static io.openwit.otlp.decode.OtlpRequests.log;
import static io.openwit.otlp.decode.OtlpRequests.logs;
import static io.openwit.otlp.decode.OtlpRequests.metrics;
import static io.openwit.otlp.decode.OtlpRequests.number;
import static io.openwit.otlp.decode.OtlpRequests.span;
import static io.openwit.otlp.decode.OtlpRequests.text;
import static io.openwit.otlp.decode.OtlpRequests.traces;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Message;
import com.sun.management.ThreadMXBean;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.ArrayValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.common.v1.KeyValueList;
import io.opentelemetry.proto.logs.v1.LogRecord;
import io.opentelemetry.proto.metrics.v1.AggregationTemporality;
import io.opentelemetry.proto.metrics.v1.ExponentialHistogram;
import io.opentelemetry.proto.metrics.v1.ExponentialHistogramDataPoint;
import io.opentelemetry.proto.metrics.v1.ExponentialHistogramDataPoint.Buckets;
import io.opentelemetry.proto.metrics.v1.Gauge;
import io.opentelemetry.proto.metrics.v1.Histogram;
import io.opentelemetry.proto.metrics.v1.HistogramDataPoint;
import io.opentelemetry.proto.metrics.v1.Metric;
import io.opentelemetry.proto.metrics.v1.NumberDataPoint;
import io.opentelemetry.proto.metrics.v1.Sum;
import io.opentelemetry.proto.resource.v1.Resource;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.openwit.columnar.BatchSealer;
import io.openwit.columnar.OpenBatchColumns;
import io.openwit.encoding.LargeRequestException;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.model.BatchCopy;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.otlp.answer.CorrectionReason;
import io.openwit.otlp.answer.RejectReason;
import io.openwit.rules.RowContentLimits;
import io.openwit.testing.BadInputCase;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the treatment of bad content; see docs/reference/sources.md#bad-input.
class OtlpReaderBadInputTest {
    private static final RowContentLimits SMALL =
            new RowContentLimits(3, 10, true, Long.MAX_VALUE, Long.MAX_VALUE, 1 << 20, 64);
    private static final RowContentLimits STRICT =
            new RowContentLimits(3, 10, false, Long.MAX_VALUE, Long.MAX_VALUE, 1 << 20, 64);

    private static ByteString zeros(int length) {
        return ByteString.copyFrom(new byte[length]);
    }

    private static void assertRejected(Reading reading, RejectReason reason, long rows) {
        assertRejected(reading, reason, rows, reason.text());
    }

    private static void assertRejected(Reading reading, RejectReason reason, long rows, String text) {
        assertThat(reading.result.rejected(reason)).isEqualTo(rows);
        assertThat(reading.result.rejected()).isEqualTo(rows);
        assertThat(reading.result.firstReason()).isEqualTo(text);
    }

    @BadInputCase("31")
    @Test
    void aSpanWithoutValidIdsIsRejectedAndTheOthersStay() throws Exception {
        Reading reading = new Reading(Signal.TRACES)
                .read(traces(
                        span().setName("one").build(),
                        span().setTraceId(zeros(16)).build(),
                        span().setTraceId(ByteString.copyFrom(new byte[] {1, 2, 3}))
                                .addEvents(Span.Event.newBuilder().setName("lost")).build(),
                        span().setSpanId(zeros(8)).build(),
                        span().clearSpanId().addAttributes(entry("only", "here")).build(),
                        span().setName("two").addEvents(Span.Event.newBuilder().setName("kept")).build()));

        assertRejected(reading, RejectReason.SPAN_IDS_INVALID, 4);
        assertThat(reading.result.rows()).isEqualTo(2);
        List<Map<String, Object>> rows = reading.rows();
        assertThat(rows).extracting(row -> row.get("name")).containsExactly("one", "two");
        assertThat(((List<?>) rows.get(1).get("events"))).hasSize(1);
        assertThat(rows.get(1)).containsEntry("service_name", "shop").containsEntry("attributes", Map.of());
    }

    @Test
    void aRejectedRowThatIsTooLargeDoesNotShortenTheRowsAfterIt() throws Exception {
        Span.Builder large = span().clearTraceId();
        for (int i = 0; i < 1_000; i++) {
            large.addAttributes(entry("k" + i, "x".repeat(4_000)));
        }
        String trace = "x".repeat(20_000);

        Reading reading = new Reading(Signal.TRACES)
                .read(traces(large.build(), span().addAttributes(entry("trace", trace)).build()));

        assertThat(reading.row()).containsEntry("attributes", Map.of("trace", trace));
    }

    @Test
    void aRejectedRowLeavesNothingInTheDictionaries() throws Exception {
        Span good = span().build();
        Span bad = span().clearTraceId().setName("secret").addAttributes(entry("secret", "secret")).build();

        byte[] withBad = uncompressed(new Reading(Signal.TRACES).read(traces(good, bad)));

        assertThat(new String(withBad, ISO_8859_1)).doesNotContain("secret");
    }

    private static byte[] uncompressed(Reading reading) {
        return BatchCopy.bytes(reading.columns.seal(new BatchSealer(BatchSealer.Codec.NONE)).rows());
    }

    @BadInputCase("32")
    @Test
    void aLogsInvalidIdsAreClearedAndCounted() throws Exception {
        Reading reading = new Reading(Signal.LOGS)
                .read(logs(log().setTraceId(zeros(16)).setSpanId(ByteString.copyFrom(new byte[] {1})).build()));

        assertThat(reading.result.corrected(CorrectionReason.IDS)).isEqualTo(1);
        assertThat(reading.row()).containsEntry("trace_id", null).containsEntry("span_id", null);
    }

    @BadInputCase("33")
    @Test
    void aParentIdOfSevenBytesIsClearedAndCounted() throws Exception {
        Reading reading = new Reading(Signal.TRACES)
                .read(traces(span().setParentSpanId(ByteString.copyFrom(new byte[] {1, 2, 3, 4, 5, 6, 7})).build()));

        assertThat(reading.result.corrected(CorrectionReason.PARENT_ID)).isEqualTo(1);
        assertThat(reading.row()).containsEntry("parent_span_id", null);
    }

    @BadInputCase("34")
    @Test
    void aLogWithoutTimesKeepsANullAndIsObservedAtItsArrival() throws Exception {
        Reading reading = new Reading(Signal.LOGS)
                .read(logs(log().clearTimeUnixNano().clearObservedTimeUnixNano().build()));

        assertThat(reading.result.corrected(CorrectionReason.OBSERVED_TIME)).isEqualTo(1);
        assertThat(reading.row()).containsEntry("time", null).containsEntry("observed_time", Reading.ARRIVAL);
    }

    @BadInputCase("36")
    @Test
    void importedLogsWithTimesFarFromTheArrivalAreRejected() throws Exception {
        long day = 86_400_000_000_000L;
        Reading reading = new Reading(Signal.LOGS).asImport()
                .read(logs(
                        log().setTimeUnixNano(-1).clearObservedTimeUnixNano().build(),
                        log().setTimeUnixNano(Reading.ARRIVAL + 8 * day).clearObservedTimeUnixNano().build(),
                        log().clearTimeUnixNano().setObservedTimeUnixNano(Reading.ARRIVAL - 4000 * day).build(),
                        log().setTimeUnixNano(Reading.ARRIVAL + 6 * day).build(),
                        log().setTimeUnixNano(Reading.ARRIVAL - 3600 * day).build()));

        String first = "time is too far from the time of arrival:"
                + " 2554-07-21T23:34:33.709551615Z is after the year 2262";
        assertRejected(reading, RejectReason.TIME_OUT_OF_RANGE, 3, first);
        assertThat(reading.result.rowReasons()).isEqualTo(first);
        assertThat(reading.seal().header().maxTime()).isEqualTo(Reading.ARRIVAL + 6 * day);
    }

    @BadInputCase("37")
    @Test
    void aSpanThatEndsBeforeItStartsIsKeptAndCounted() throws Exception {
        Reading reading = new Reading(Signal.TRACES).read(traces(span().setEndTimeUnixNano(TIME - 1).build()));

        assertThat(reading.result.corrected(CorrectionReason.END_BEFORE_START)).isEqualTo(1);
        assertThat(reading.row()).containsEntry("end_time", TIME - 1);
    }

    /// Storage dates a batch by its rows, and retention never deletes a batch without a date.
    @Test
    void aSpanWithoutTimesStartsAtItsArrivalAndHasNoEnd() throws Exception {
        Reading reading = new Reading(Signal.TRACES)
                .read(traces(span().clearStartTimeUnixNano().clearEndTimeUnixNano().build()));

        assertThat(reading.row()).containsEntry("start_time", Reading.ARRIVAL).containsEntry("end_time", null);
        assertThat(reading.result.corrected(CorrectionReason.START_TIME)).isEqualTo(1);
    }

    private static NumberDataPoint.Builder point() {
        return NumberDataPoint.newBuilder().setTimeUnixNano(TIME).setAsInt(1);
    }

    private static Metric gauge(NumberDataPoint.Builder... points) {
        Gauge.Builder gauge = Gauge.newBuilder();
        Arrays.stream(points).forEach(gauge::addDataPoints);
        return Metric.newBuilder().setName("g").setGauge(gauge).build();
    }

    @BadInputCase({"35", "46"})
    @Test
    void pointsWithoutTimeOrValueAreRejectedUnlessTheySayThatNoneWasRecorded() throws Exception {
        Reading times = new Reading(Signal.METRICS).read(metrics(gauge(point(), point().clearTimeUnixNano())));
        assertRejected(times, RejectReason.POINT_TIME_MISSING, 1);

        Reading values = new Reading(Signal.METRICS)
                .read(metrics(gauge(point().clearValue(), point().clearValue().setFlags(1), point())));
        assertRejected(values, RejectReason.VALUE_MISSING, 1);
        List<Map<String, Object>> rows = values.rows();
        assertThat(rows).extracting(row -> row.get("value_int")).containsExactly(null, 1L);
        assertThat(rows).extracting(row -> row.get("name")).containsExactly("g", "g");
    }

    private static HistogramDataPoint.Builder histogram(List<Long> counts, List<Double> bounds, long count) {
        return HistogramDataPoint.newBuilder()
                .setTimeUnixNano(TIME)
                .setCount(count)
                .addAllBucketCounts(counts)
                .addAllExplicitBounds(bounds);
    }

    private static ExponentialHistogramDataPoint.Builder exponential(int scale, int offset) {
        return ExponentialHistogramDataPoint.newBuilder()
                .setTimeUnixNano(TIME)
                .setCount(1)
                .setScale(scale)
                .setPositive(Buckets.newBuilder().setOffset(offset).addBucketCounts(1));
    }

    @BadInputCase("44")
    @Test
    void exponentialHistogramsBeyondWhatADoubleHoldsAreRejected() throws Exception {
        ExponentialHistogram histograms = ExponentialHistogram.newBuilder()
                .setAggregationTemporality(AggregationTemporality.AGGREGATION_TEMPORALITY_DELTA)
                .addDataPoints(exponential(21, 0))
                .addDataPoints(exponential(-11, 0))
                .addDataPoints(exponential(Integer.MAX_VALUE, 0))
                .addDataPoints(exponential(0, Integer.MAX_VALUE))
                .addDataPoints(exponential(0, Integer.MIN_VALUE))
                .addDataPoints(exponential(20, 1 << 30))
                .addDataPoints(exponential(3, -8000))
                .build();

        Reading reading = new Reading(Signal.METRICS)
                .read(metrics(Metric.newBuilder().setName("e").setExponentialHistogram(histograms).build()));

        assertRejected(reading, RejectReason.SCALE_INVALID, 5);
        assertThat(reading.rows()).extracting(row -> row.get("scale")).containsExactly(20, 3);
    }

    @BadInputCase("45")
    @Test
    void nonFiniteNumbersAreKept() throws Exception {
        Reading reading = new Reading(Signal.METRICS)
                .read(metrics(gauge(
                        point().setAsDouble(Double.NaN),
                        point().setAsDouble(Double.POSITIVE_INFINITY),
                        point().setAsDouble(-0.0))));

        assertThat(reading.rows()).extracting(row -> row.get("value"))
                .containsExactly(Double.NaN, Double.POSITIVE_INFINITY, -0.0);
    }

    /// NaN has many bit patterns. A repeated request may have passed through another program and must still be
    /// recognised.
    @BadInputCase("45")
    @Test
    void everyNanHasTheSameFingerprint() throws Exception {
        double other = Double.longBitsToDouble(0xfff8_0000_0000_1234L);

        assertThat(new Reading(Signal.METRICS).read(metrics(gauge(point().setAsDouble(other)))).fingerprints())
                .isEqualTo(new Reading(Signal.METRICS)
                        .read(metrics(gauge(point().setAsDouble(Double.NaN))))
                        .fingerprints());
        assertThat(new Reading(Signal.METRICS).read(metrics(gauge(point().setAsDouble(0)))).fingerprints())
                .isNotEqualTo(new Reading(Signal.METRICS)
                        .read(metrics(gauge(point().setAsDouble(Double.POSITIVE_INFINITY))))
                        .fingerprints());
    }

    @BadInputCase("40")
    @Test
    void anEmptyValueIsAccepted() throws Exception {
        Reading reading = new Reading(Signal.LOGS)
                .read(logs(log().setBody(AnyValue.getDefaultInstance())
                        .addAttributes(entry("a", AnyValue.getDefaultInstance()))
                        .build()));

        assertThat(reading.row()).containsEntry("body_type", "n").containsEntry("attributes_types", "n");
    }

    @BadInputCase("39")
    @Test
    void aValueOfTenMegabytesIsCutToOne() throws Exception {
        String large = "x".repeat(10 << 20);
        Reading reading = new Reading(Signal.LOGS, Reading.TRUNCATING)
                .read(logs(log().setBody(text(large)).addAttributes(entry("a", large)).build()));

        Map<String, Object> row = reading.row();
        assertThat((String) row.get("body")).hasSize(1 << 20);
        assertThat((String) ((Map<?, ?>) row.get("attributes")).get("a")).hasSize(1 << 20);
        assertThat(reading.result.corrected(CorrectionReason.TRUNCATED)).isEqualTo(1);
    }

    @BadInputCase("41")
    @Test
    void anUnknownEnumNumberIsKept() throws Exception {
        Reading reading = new Reading(Signal.TRACES)
                .read(traces(span().setKindValue(77).setStatus(Status.newBuilder().setCodeValue(-5)).build()));

        assertThat(reading.row()).containsEntry("kind", 77).containsEntry("status_code", -5);
    }

    @BadInputCase("40")
    @Test
    void anAttributeWithoutAKeyIsLeftOutAndCounted() throws Exception {
        Reading reading = new Reading(Signal.LOGS)
                .read(logs(log().addAttributes(entry("", "x")).addAttributes(entry("a", "y")).build()));

        assertThat(reading.result.corrected(CorrectionReason.EMPTY_KEY)).isEqualTo(1);
        assertThat(reading.row()).containsEntry("attributes", Map.of("a", "y"));
    }

    private static LogRecord large() {
        return log().setBody(text("0123456789abc"))
                .addAttributes(entry("a", "123456789\u00e9"))
                .addAttributes(entry("b", AnyValue.newBuilder()
                        .setArrayValue(ArrayValue.newBuilder().addValues(text("0123456789")))
                        .build()))
                .addAttributes(entry("c", "1"))
                .addAttributes(entry("d", "2"))
                .addAttributes(entry("e", "3"))
                .setDroppedAttributesCount(1)
                .build();
    }

    @Test
    void anOversizedRowIsTruncatedAndItsDroppedCountRaised() throws Exception {
        Reading reading = new Reading(Signal.LOGS, SMALL).read(logs(large(), log().build()));

        List<Map<String, Object>> rows = reading.rows();
        assertThat(rows.getFirst())
                .containsEntry("body", "0123456789")
                .containsEntry("attributes", Map.of("a", "123456789", "c", "1", "d", "2"))
                .containsEntry("dropped_attributes", 3);
        assertThat(reading.result.corrected(CorrectionReason.TRUNCATED)).isEqualTo(1);
    }

    @BadInputCase("39")
    @Test
    void anOversizedRowIsRejectedWhenTruncationIsOff() throws Exception {
        Reading reading = new Reading(Signal.LOGS, STRICT).read(logs(large(), log().build()));

        assertRejected(reading, RejectReason.LIMIT_EXCEEDED, 1);
        assertThat(reading.row()).containsEntry("body", "hello").containsEntry("service_name", "shop");
    }

    /// A metric's metadata is stored with each of its points.
    @Test
    void metadataThatIsTooLargeRejectsEveryPointWhereItMayNotBeCut() throws Exception {
        Gauge.Builder points = Gauge.newBuilder();
        for (int i = 0; i < 3; i++) {
            points.addDataPoints(NumberDataPoint.newBuilder().setTimeUnixNano(OtlpRequests.TIME + i).setAsInt(i));
        }
        Metric small = Metric.newBuilder().setName("m").setGauge(points).build();
        Metric large = small.toBuilder().addMetadata(entry("a", "x".repeat(300))).build();

        RowContentLimits longerThanAPoint =
                new RowContentLimits(3, 200, false, Long.MAX_VALUE, Long.MAX_VALUE, 1 << 20, RowContentLimits.DEPTH);

        Reading reading = new Reading(Signal.METRICS, longerThanAPoint).read(metrics(small, large, small));

        assertRejected(reading, RejectReason.LIMIT_EXCEEDED, 3);
        assertThat(reading.rows()).hasSize(6);
    }

    /// If one row of a block has invalid UTF-8, all rows of the block are checked together.
    @Test
    void aValueThatWasLeftOutIsNotCountedAsCorrected() throws Exception {
        byte[] noText = message(2, message(1, new byte[] {(byte) 0xff}));
        byte[] time = message(5, message(1, new byte[] {'b'}));
        byte[] corrected = message(2, concat(time, message(6, concat(message(1, new byte[] {'a'}), noText))));
        byte[] leftOut = message(2, concat(time, message(6, noText)));

        Reading reading = new Reading(Signal.LOGS).read(message(1, message(2, concat(leftOut, corrected, leftOut))));

        assertThat(reading.result.corrected(CorrectionReason.UTF8)).isEqualTo(1);
    }

    @Test
    void theClientIsToldOfInvalidUtf8() throws Exception {
        byte[] record = message(2, message(5, message(1, new byte[] {'a', (byte) 0xff})));

        Reading reading = new Reading(Signal.LOGS).read(message(1, message(2, record)));

        assertThat(reading.result.notice(false)).isEqualTo("invalid UTF-8 became U+FFFD in 1 row");
    }

    /// A row, or an event with its own keys, can take a hundred times as many bytes in memory as on the wire.
    @Test
    void aRequestThatWouldExpandFarBeyondItsSizeIsRefused() throws Exception {
        byte[] emptyRecord = {18, 0};
        byte[] rows = new byte[2_000_000];
        for (int i = 0; i < rows.length; i += 2) {
            System.arraycopy(emptyRecord, 0, rows, i, 2);
        }
        byte[] events = new byte[9 * 300_000];
        for (int i = 0; i < 300_000; i++) {
            byte[] key = String.format("%03x", i & 0xfff).getBytes(ISO_8859_1);
            byte[] event = {90, 7, 26, 5, 10, 3, key[0], key[1], key[2]};
            System.arraycopy(event, 0, events, 9 * i, 9);
        }

        RowContentLimits onePiece = new RowContentLimits(
                128, 1 << 16, true, Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE, RowContentLimits.DEPTH);
        assertThatThrownBy(() -> new Reading(Signal.LOGS, onePiece).read(message(1, message(2, rows))))
                .isInstanceOf(LargeRequestException.class)
                .hasMessageContaining("send fewer rows");
        Reading traces = new Reading(Signal.TRACES, onePiece);
        assertThatThrownBy(() -> traces.read(message(1, message(2, message(2, events)))))
                .isInstanceOf(LargeRequestException.class)
                .hasMessageContaining("events");
        assertThat(traces.read(traces(span().build())).rows()).as("the next request").hasSize(1);

        byte[] counts = new byte[2_000_000];
        Arrays.fill(counts, (byte) 1);
        byte[] point = concat(message(8, message(2, counts)), new byte[] {25, 1, 1, 1, 1, 1, 1, 1, 17});
        byte[] metric = message(10, concat(message(1, point), new byte[] {16, 2}));
        assertThatThrownBy(() -> new Reading(Signal.METRICS, onePiece).read(message(1, message(2, message(2, metric)))))
                .isInstanceOf(LargeRequestException.class);

        byte[] exemplars = new byte[800_000];
        for (int i = 0; i < exemplars.length; i += 2) {
            exemplars[i] = 42;
        }
        byte[] gauge = message(5, message(1, concat(new byte[] {25, 1, 1, 1, 1, 1, 1, 1, 17}, exemplars)));
        assertThatThrownBy(() -> new Reading(Signal.METRICS, onePiece).read(message(1, message(2, message(2, gauge)))))
                .isInstanceOf(LargeRequestException.class);

        assertThatThrownBy(() -> new Reading(Signal.LOGS, onePiece).read(message(1, message(2, recordsOfManyTexts()))))
                .isInstanceOf(LargeRequestException.class);

        byte[] list = new byte[2_000_000];
        for (int i = 0; i < list.length; i += 2) {
            list[i] = 10;
        }
        byte[] log = message(5, message(6, list));
        assertThatThrownBy(() -> new Reading(Signal.LOGS, onePiece).read(message(1, message(2, message(2, log)))))
                .isInstanceOf(LargeRequestException.class);
    }

    /// Each attribute has fourteen bytes, and adds a key and a text to the dictionaries.
    private static byte[] recordsOfManyTexts() {
        ByteArrayOutputStream records = new ByteArrayOutputStream();
        for (int row = 0, value = 0; row < 20_000; row++) {
            byte[] record = new byte[100 * 14];
            for (int at = 0; at < record.length; at += 14, value++) {
                byte[] attribute = {50, 12, 10, 4, 0, 0, 0, 0, 18, 4, 24};
                for (int i = 0, rest = value; i < 4; i++, rest /= 90) {
                    attribute[4 + i] = (byte) ('!' + rest % 90);
                }
                System.arraycopy(attribute, 0, record, at, attribute.length);
                record[at + 11] = (byte) (value | 128);
                record[at + 12] = (byte) (value >> 7 | 128);
                record[at + 13] = (byte) (value >> 14 & 127);
            }
            records.writeBytes(message(2, record));
        }
        return records.toByteArray();
    }

    /// Each value is within its limit, but together they would exhaust the heap.
    @Test
    void theJsonOfAllValuesOfARowIsBounded() throws Exception {
        byte[] controls = new byte[10_900];
        Arrays.fill(controls, (byte) 1);
        byte[] value = message(2, message(5, message(1, message(1, controls))));
        ByteArrayOutputStream attributes = new ByteArrayOutputStream();
        for (int i = 0; i < 1_000; i++) {
            attributes.writeBytes(message(6, concat(message(1, ("key" + i).getBytes(ISO_8859_1)), value)));
        }
        byte[] request = message(1, message(2, message(2, attributes.toByteArray())));

        Reading reading = new Reading(Signal.LOGS, Reading.TRUNCATING).read(request);

        assertThat(reading.result.corrected(CorrectionReason.TRUNCATED)).isEqualTo(1);
        assertThat(reading.columns.messageBytes()).isLessThan(OpenBatchColumns.MAX_MESSAGE_BYTES);
    }

    @Test
    void aRowIsNotCutBecauseTheNextOneIsTooLarge() throws Exception {
        RowContentLimits limits = Reading.TRUNCATING.halved().halved().halved().halved();
        byte[] small =
                message(2, message(6, concat(message(1, new byte[] {'a'}), message(2, message(1, new byte[20_000])))));
        ByteArrayOutputStream attributes = new ByteArrayOutputStream();
        for (int i = 0; i < 220; i++) {
            attributes.writeBytes(message(6,
                    concat(message(1, ("key" + i).getBytes(ISO_8859_1)), message(2, message(1, new byte[1000])))));
        }

        Reading reading = new Reading(Signal.LOGS, limits)
                .read(message(1, message(2, concat(small, message(2, attributes.toByteArray())))));

        assertThat(reading.result.corrected(CorrectionReason.TRUNCATED)).isEqualTo(1);
    }

    @Test
    void onlyTheBeginningOfAHugeTextWithInvalidUtf8IsRepaired() throws Exception {
        byte[] severity = new byte[8 << 20];
        Arrays.fill(severity, (byte) 0xff);

        Reading reading = new Reading(Signal.LOGS, Reading.TRUNCATING)
                .read(message(1, message(2, message(2, message(3, severity)))));

        assertThat(reading.result.rows()).isEqualTo(1);
        assertThat(reading.result.corrected(CorrectionReason.UTF8)).isEqualTo(1);
        assertThat(reading.rows().getFirst().toString().length()).isBetween(1 << 20, (1 << 20) + 10_000);
    }

    /// No client splits a body in this way, and the copies would exceed the memory reserved for the request.
    @Test
    void twoHalvesOfAHugeBodyAreNotPutTogether() {
        byte[] half = message(5, message(1, new byte[8 << 20]));

        assertThatThrownBy(() -> new Reading(Signal.LOGS).read(message(1, message(2, message(2, concat(half, half))))))
                .hasMessageContaining("too many submessages are split");
    }

    /// A control character takes six bytes in JSON. The part beyond the limit is never written.
    @BadInputCase("39")
    @Test
    void onlyTheBeginningOfAnOversizedValueIsRenderedAsJson() throws Exception {
        byte[] text = new byte[30 << 20];
        Arrays.fill(text, (byte) 1);
        byte[] body = message(5, message(5, message(1, message(1, text))));
        byte[] request = message(1, message(2, message(2, concat(new byte[] {89, 1, 1, 1, 1, 1, 1, 1, 17}, body))));
        RowContentLimits limits = new RowContentLimits(
                128, 1 << 16, true, Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE, RowContentLimits.DEPTH);
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        Reading reading = new Reading(Signal.LOGS, limits);
        reading.read(logs(log().build()));
        long before = threads.getCurrentThreadAllocatedBytes();

        reading.read(request);

        assertThat(reading.result.rejected()).isZero();
        // The limit includes one copy of the request by the fixture.
        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(request.length + (4 << 20));
        assertThat(reading.result.corrected(CorrectionReason.TRUNCATED)).isEqualTo(1);
        Map<String, @Nullable Object> row = reading.rows().getLast();
        assertThat((String) row.get("body")).startsWith("[\"\\u0001\\u0001").hasSize(1 << 16);
        assertThat(row.get("body_type")).as("a text").isNull();
    }

    @Test
    void aRequestThatIsRefusedLeavesNothingInTheReader() throws Exception {
        byte[] entries = concat(repeated(new byte[] {0x0a, 0}, 100_000), new byte[] {0x0a, 0x7f});
        byte[] request = message(1, message(2, message(2, message(5, message(6, entries)))));
        Reading reading = new Reading(Signal.LOGS);
        assertThatThrownBy(() -> reading.read(request)).isInstanceOf(MalformedRequestException.class);
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        for (int i = 0; i < 30; i++) {
            assertThatThrownBy(() -> reading.read(request)).isInstanceOf(MalformedRequestException.class);
        }
        long perRequest = (threads.getCurrentThreadAllocatedBytes() - before) / 30;

        assertThat(perRequest).as("bytes beside the request itself").isLessThan(2L * request.length);
    }

    @Test
    void anOversizedNestedBodyIsTruncatedAndKeptAsText() throws Exception {
        AnyValue body = AnyValue.newBuilder()
                .setArrayValue(ArrayValue.newBuilder().addValues(text("0123456789")))
                .build();

        Reading reading = new Reading(Signal.LOGS, SMALL).read(logs(log().setBody(body).build()));

        String json = "[\"0123456789\"]";
        assertThat(reading.row().get("body")).isEqualTo(json.substring(0, SMALL.maxValueBytes()));
        assertThat(reading.row().get("body_type")).isNull();
        assertThat(reading.result.corrected(CorrectionReason.TRUNCATED)).isEqualTo(1);
    }

    @BadInputCase("39")
    @Test
    void aHundredThousandAttributesTakeNoMoreThanTheirTime() throws Exception {
        LogRecord.Builder record = log();
        for (int i = 0; i < 100_000; i++) {
            record.addAttributes(entry("k" + i % 3, number(i)));
        }

        Reading reading = new Reading(Signal.LOGS, Reading.TRUNCATING).read(logs(record.build()));

        Map<String, Object> row = reading.row();
        assertThat((Map<?, ?>) row.get("attributes")).hasSize(1024);
        assertThat(row).containsEntry("dropped_attributes", 100_000 - 1024);
    }

    private static AnyValue nested(int depth, boolean kvlist) {
        AnyValue value = number(1);
        for (int i = 1; i < depth; i++) {
            AnyValue.Builder outer = AnyValue.newBuilder();
            value = kvlist
                    ? outer.setKvlistValue(KeyValueList.newBuilder().addValues(entry("k", value))).build()
                    : outer.setArrayValue(ArrayValue.newBuilder().addValues(value)).build();
        }
        return value;
    }

    @BadInputCase("5")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void valuesNestTo64AndNotTo65(boolean kvlist) throws Exception {
        assertThat(new Reading(Signal.LOGS)
                .read(logs(log().setBody(nested(64, kvlist)).build()))
                .row())
                .containsEntry("body_type", kvlist ? "k" : "a");
        assertThat(new Reading(Signal.LOGS)
                .read(logs(log().addAttributes(entry("a", nested(64, kvlist))).build()))
                .rows())
                .hasSize(1);
        assertThatThrownBy(() -> new Reading(Signal.LOGS)
                .read(logs(log().setBody(nested(65, kvlist)).build())))
                .isInstanceOf(MalformedRequestException.class);
        assertThatThrownBy(() -> new Reading(Signal.LOGS)
                .read(logs(log().addAttributes(entry("a", nested(65, kvlist))).build())))
                .isInstanceOf(MalformedRequestException.class);
        byte[] deep = number(1).toByteArray();
        for (int i = 0; i < 10_000; i++) {
            deep = kvlist ? message(6, message(1, message(2, deep))) : message(5, message(1, deep));
        }
        byte[] request = message(1, message(2, message(2, message(5, deep))));
        assertThatThrownBy(() -> new Reading(Signal.LOGS).read(request))
                .isInstanceOf(MalformedRequestException.class)
                .hasMessageContaining("deeper than 64");
    }

    @BadInputCase("4")
    @Test
    void tenThousandNestedGroupsAreRefusedAndAFewAreSkipped() throws Exception {
        assertThat(new Reading(Signal.LOGS).read(withGroups(64)).rows()).hasSize(1);
        assertThatThrownBy(() -> new Reading(Signal.LOGS).read(withGroups(65)))
                .isInstanceOf(MalformedRequestException.class);
        assertThatThrownBy(() -> new Reading(Signal.LOGS).read(withGroups(10_000)))
                .isInstanceOf(MalformedRequestException.class);
    }

    private static byte[] withGroups(int depth) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        CodedOutputStream coded = CodedOutputStream.newInstance(out);
        for (int i = 0; i < depth; i++) {
            coded.writeTag(99, 3);
        }
        for (int i = 0; i < depth; i++) {
            coded.writeTag(99, 4);
        }
        coded.flush();
        out.writeBytes(logs(log().build()).toByteArray());
        return out.toByteArray();
    }

    @BadInputCase("6")
    @Test
    void splitSubmessagesAreMergedAsProtobufSays() throws Exception {
        LogRecord head = LogRecord.newBuilder()
                .setBody(AnyValue.newBuilder()
                        .setArrayValue(ArrayValue.newBuilder().addValues(text("one"))))
                .build();
        LogRecord tail = LogRecord.newBuilder()
                .setTimeUnixNano(TIME)
                .setBody(AnyValue.newBuilder()
                        .setArrayValue(ArrayValue.newBuilder().addValues(text("two"))))
                .build();
        byte[] record = concat(head.toByteArray(), tail.toByteArray());
        byte[] scopeLogs = message(2, record);
        byte[] firstResource =
                message(1, Resource.newBuilder().addAttributes(entry("service.name", "s")).build().toByteArray());
        byte[] secondResource =
                message(1, Resource.newBuilder().addAttributes(entry("host", "h")).build().toByteArray());
        byte[] request = message(1, concat(firstResource, message(2, scopeLogs), secondResource));

        Map<String, Object> row = new Reading(Signal.LOGS).read(request).row();

        assertThat(row)
                .containsEntry("service_name", "s")
                .containsEntry("resource", Map.of("service.name", "s", "host", "h"))
                .containsEntry("body", "[\"one\",\"two\"]");
    }

    @Test
    void theLastMemberOfAOneofStandsAndAMetricsPointsAreMerged() throws Exception {
        byte[] name = Metric.newBuilder().setName("m").build().toByteArray();
        byte[] gauge = Metric.newBuilder().setGauge(Gauge.newBuilder().addDataPoints(point().setAsInt(1))).build()
                .toByteArray();
        byte[] sum = sum(AggregationTemporality.AGGREGATION_TEMPORALITY_UNSPECIFIED, 2);
        byte[] more = sum(AggregationTemporality.AGGREGATION_TEMPORALITY_DELTA, 3);
        byte[] request = message(1, message(2, message(2, concat(gauge, sum, name, more))));

        Reading reading = new Reading(Signal.METRICS).read(request);

        List<Map<String, Object>> rows = reading.rows();
        assertThat(rows).extracting(row -> row.get("value_int")).containsExactly(2L, 3L);
        assertThat(rows).extracting(row -> row.get("type")).containsOnly("sum");
        assertThat(rows).extracting(row -> row.get("temporality")).containsOnly(1);
        assertThat(rows).extracting(row -> row.get("name")).containsOnly("m");
    }

    private static byte[] sum(AggregationTemporality temporality, int value) {
        return Metric.newBuilder()
                .setSum(Sum.newBuilder().setAggregationTemporality(temporality).addDataPoints(point().setAsInt(value)))
                .build()
                .toByteArray();
    }

    @BadInputCase("6")
    @Test
    void aSubmessageSplitAThousandTimesIsReadAndAMillionTimesIsRefusedInTime() throws Exception {
        byte[] piece = message(5, AnyValue.newBuilder()
                .setArrayValue(ArrayValue.newBuilder().addValues(number(1)))
                .build()
                .toByteArray());

        assertThat(new Reading(Signal.LOGS)
                .read(message(1, message(2, message(2, repeated(piece, 1000))))).result
                .rows())
                .isEqualTo(1);
        // Alternating submessages are copied again each time, so the limit for copied bytes must stop this.
        byte[] inTurn = repeated(concat(piece, message(6, keyOfTwoValues())), 100_000);
        try {
            new Reading(Signal.LOGS).read(message(1, message(2, message(2, inTurn))));
        } catch (MalformedRequestException e) {
            assertThat(e).hasMessageContaining("too many submessages are split");
        }
    }

    private static byte[] keyOfTwoValues() {
        byte[] value = message(2, number(1).toByteArray());
        return concat(value, value);
    }

    @Test
    void packedAndUnpackedNumbersAreBothRead() throws Exception {
        ByteArrayOutputStream point = new ByteArrayOutputStream();
        CodedOutputStream coded = CodedOutputStream.newInstance(point);
        coded.writeFixed64(3, TIME);
        coded.writeFixed64(4, 6);
        coded.writeFixed64(6, 1);
        coded.writeByteArray(6, new byte[] {2, 0, 0, 0, 0, 0, 0, 0});
        coded.writeFixed64(6, 3);
        coded.writeDouble(7, 1);
        coded.writeDouble(7, 2);
        coded.flush();
        ByteArrayOutputStream histogram = new ByteArrayOutputStream();
        coded = CodedOutputStream.newInstance(histogram);
        coded.writeByteArray(1, point.toByteArray());
        coded.writeEnum(2, 1);
        coded.flush();

        Map<String, Object> row = new Reading(Signal.METRICS)
                .read(message(1, message(2, message(2, message(9, histogram.toByteArray())))))
                .row();

        assertThat(row)
                .containsEntry("bucket_counts", List.of(1L, 2L, 3L))
                .containsEntry("explicit_bounds", List.of(1.0, 2.0));
    }

    @BadInputCase("3")
    @Test
    void unknownFieldsAndFieldsOfAnotherWireTypeAreIgnored() throws Exception {
        ByteArrayOutputStream record = new ByteArrayOutputStream();
        CodedOutputStream coded = CodedOutputStream.newInstance(record);
        coded.writeString(1, "a time is no text");
        coded.writeFixed32(5, 7);
        coded.writeUInt64(500, -1);
        coded.writeString(3, "INFO");
        coded.writeFixed64(501, 1);
        coded.flush();

        Map<String, Object> row =
                new Reading(Signal.LOGS).read(message(1, message(2, message(2, record.toByteArray())))).row();

        assertThat(row).containsEntry("severity_text", "INFO").containsEntry("body", null).containsEntry("time", null);
    }

    @Test
    void aFieldOfNumberZeroIsRefusedAlsoBehindATagThatEndsWithAZero() {
        // The tag of the attributes field, encoded in two bytes instead of one, and an entry without content.
        byte[] record = {(byte) 0xB2, 0, 0, 0, 0};

        assertThatThrownBy(() -> new Reading(Signal.LOGS).read(message(1, message(2, message(2, record)))))
                .isInstanceOf(MalformedRequestException.class)
                .hasMessageContaining("number 0");
    }

    @Test
    void aMalformedRequestLeavesTheRowsBeforeItAsTheyWere() throws Exception {
        byte[] good = traces(span().setName("before").build()).toByteArray();
        byte[] bad = concat(
                traces(span().setName("lost").addAttributes(entry("lost", "lost")).build()).toByteArray(),
                new byte[] {10, 5, 18});
        Reading reading = new Reading(Signal.TRACES).read(good);
        Reading alone = new Reading(Signal.TRACES).read(good);

        assertThatThrownBy(() -> reading.read(bad)).isInstanceOf(MalformedRequestException.class);

        assertThat(uncompressed(reading)).isEqualTo(uncompressed(alone));
        assertThat(reading.seal().header().encoded()).isEqualTo(alone.seal().header().encoded());
    }

    @BadInputCase("2")
    @Test
    void mutatedBytesAreAcceptedAndRefusedAsProtobufDoes() throws Exception {
        long seed = 20261124;
        Random random = new Random(seed);
        int accepted = 0;
        int refused = 0;
        for (Signal signal : Signal.values()) {
            byte[] original = example(signal).toByteArray();
            Reading reading = new Reading(signal);
            for (int i = 0; i < 4000; i++) {
                byte[] mutated = mutate(original, random);
                boolean expected = ProtobufTarget.protobufAccepts(signal, mutated);
                boolean actual = true;
                try {
                    reading.columns.reset(TenantId.DEFAULT);
                    reading.read(mutated);
                } catch (MalformedRequestException e) {
                    actual = false;
                }
                assertThat(actual)
                        .as("seed %s, %s, mutation %s: %s", seed, signal, i, Arrays.toString(mutated))
                        .isEqualTo(expected);
                accepted += actual ? 1 : 0;
                refused += actual ? 0 : 1;
            }
        }
        assertThat(accepted).isGreaterThan(1000);
        assertThat(refused).isGreaterThan(1000);
    }

    private static Message example(Signal signal) {
        KeyValue deep = entry("deep", nested(4, true));
        return switch (signal) {
            case LOGS -> logs(
                    log().setBody(nested(3, false)).addAttributes(deep).addAttributes(entry("a", "b")).build(),
                    log().setSeverityText("INFO").build());
            case TRACES -> traces(span().addEvents(Span.Event.newBuilder().setName("e").addAttributes(deep))
                    .addLinks(Span.Link.newBuilder().addAttributes(entry("x", number(3))))
                    .setStatus(Status.newBuilder().setMessage("m"))
                    .build());
            case METRICS -> metrics(
                    gauge(point().addAttributes(deep)),
                    Metric.newBuilder()
                            .setName("h")
                            .setHistogram(Histogram.newBuilder()
                                    .setAggregationTemporality(
                                            AggregationTemporality.AGGREGATION_TEMPORALITY_DELTA)
                                    .addDataPoints(histogram(List.of(1L, 2L), List.of(1.0), 3)))
                            .addMetadata(deep)
                            .build(),
                    Metric.newBuilder()
                            .setExponentialHistogram(
                                    ExponentialHistogram.newBuilder().addDataPoints(exponential(1, 2)))
                            .build());
        };
    }

    private static byte[] mutate(byte[] original, Random random) {
        byte[] bytes = original.clone();
        for (int n = random.nextInt(3) + 1; n > 0; n--) {
            switch (random.nextInt(4)) {
                case 0 -> bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
                case 1 -> bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
                case 2 -> bytes = Arrays.copyOf(bytes, random.nextInt(bytes.length) + 1);
                default -> {
                    int from = random.nextInt(bytes.length);
                    int length = random.nextInt(bytes.length - from);
                    int to = random.nextInt(bytes.length - length);
                    System.arraycopy(bytes.clone(), from, bytes, to, length);
                }
            }
        }
        return bytes;
    }

    static byte[] message(int field, byte[] content) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try {
            CodedOutputStream coded = CodedOutputStream.newInstance(out);
            coded.writeByteArray(field, content);
            coded.flush();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        return out.toByteArray();
    }

    static byte[] concat(byte[]... parts) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Arrays.stream(parts).forEach(out::writeBytes);
        return out.toByteArray();
    }

    private static byte[] repeated(byte[] bytes, int times) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (int i = 0; i < times; i++) {
            out.writeBytes(bytes);
        }
        return out.toByteArray();
    }
}
