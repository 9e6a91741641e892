package io.openwit.otlp.decode;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.opentelemetry.proto.collector.logs.v1.ExportLogsServiceRequest;
import io.opentelemetry.proto.collector.metrics.v1.ExportMetricsServiceRequest;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.common.v1.KeyValueList;
import io.opentelemetry.proto.logs.v1.LogRecord;
import io.opentelemetry.proto.logs.v1.ResourceLogs;
import io.opentelemetry.proto.logs.v1.ScopeLogs;
import io.opentelemetry.proto.metrics.v1.Exemplar;
import io.opentelemetry.proto.metrics.v1.ExponentialHistogramDataPoint;
import io.opentelemetry.proto.metrics.v1.HistogramDataPoint;
import io.opentelemetry.proto.metrics.v1.Metric;
import io.opentelemetry.proto.metrics.v1.NumberDataPoint;
import io.opentelemetry.proto.metrics.v1.ResourceMetrics;
import io.opentelemetry.proto.metrics.v1.ScopeMetrics;
import io.opentelemetry.proto.metrics.v1.SummaryDataPoint;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.openwit.model.Signal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;

/// The expected result for a request. It implements the rules for rejected, repaired and dropped content on protobuf's
/// own messages, independently of the decoder.
///
/// Requests are compared row by row. Each row becomes a separate request with its resource, scope and metric, so the
/// grouping of rows does not matter. A metric without points, and a scope or resource without rows, disappear. The
/// payload bits of a NaN are ignored, as in protobuf's comparison of doubles.
public final class CanonicalOtlp {
    private static final long DAY_NANOS = 86_400_000_000_000L;

    /// The zero value of a time in Go and .NET, as nanoseconds since 1970, modulo 2^64.
    private static final long YEAR_ONE = -6_795_364_578_871_345_152L;

    private static final Comparator<KeyValue> BY_KEY_BYTES =
            Comparator.comparing(KeyValue::getKeyBytes, ByteString.unsignedLexicographicalComparator());

    private CanonicalOtlp() {}

    /// The rows of a request in their expected form.
    public static List<Message> rows(Signal signal, Message request) {
        List<Message> rows = new ArrayList<>();
        for (Message row : split(signal, request)) {
            if (accepted(row)) {
                rows.add(corrected(row.toBuilder()).build());
            }
        }
        return rows;
    }

    /// Each row as a separate request, otherwise unchanged.
    public static List<Message> split(Signal signal, Message request) {
        return switch (signal) {
            case LOGS -> splitLogs((ExportLogsServiceRequest) request);
            case TRACES -> splitSpans((ExportTraceServiceRequest) request);
            case METRICS -> splitPoints((ExportMetricsServiceRequest) request);
        };
    }

    private static List<Message> splitLogs(ExportLogsServiceRequest request) {
        List<Message> rows = new ArrayList<>();
        for (ResourceLogs resource : request.getResourceLogsList()) {
            for (ScopeLogs scope : resource.getScopeLogsList()) {
                for (LogRecord record : scope.getLogRecordsList()) {
                    ScopeLogs one = scope.toBuilder().clearLogRecords().addLogRecords(record).build();
                    rows.add(ExportLogsServiceRequest.newBuilder()
                            .addResourceLogs(resource.toBuilder().clearScopeLogs().addScopeLogs(one))
                            .build());
                }
            }
        }
        return rows;
    }

    private static List<Message> splitSpans(ExportTraceServiceRequest request) {
        List<Message> rows = new ArrayList<>();
        for (ResourceSpans resource : request.getResourceSpansList()) {
            for (ScopeSpans scope : resource.getScopeSpansList()) {
                for (Span span : scope.getSpansList()) {
                    ScopeSpans one = scope.toBuilder().clearSpans().addSpans(span).build();
                    rows.add(ExportTraceServiceRequest.newBuilder()
                            .addResourceSpans(resource.toBuilder().clearScopeSpans().addScopeSpans(one))
                            .build());
                }
            }
        }
        return rows;
    }

    private static List<Message> splitPoints(ExportMetricsServiceRequest request) {
        List<Message> rows = new ArrayList<>();
        for (ResourceMetrics resource : request.getResourceMetricsList()) {
            for (ScopeMetrics scope : resource.getScopeMetricsList()) {
                for (Metric metric : scope.getMetricsList()) {
                    for (Metric point : splitPoints(metric)) {
                        ScopeMetrics one = scope.toBuilder().clearMetrics().addMetrics(point).build();
                        rows.add(ExportMetricsServiceRequest.newBuilder()
                                .addResourceMetrics(resource.toBuilder().clearScopeMetrics().addScopeMetrics(one))
                                .build());
                    }
                }
            }
        }
        return rows;
    }

    private static List<Metric> splitPoints(Metric metric) {
        FieldDescriptor dataField = metric.getOneofFieldDescriptor(Metric.getDescriptor().getOneofs().getFirst());
        List<Metric> rows = new ArrayList<>();
        if (dataField != null) {
            Message data = (Message) metric.getField(dataField);
            FieldDescriptor points = data.getDescriptorForType().findFieldByName("data_points");
            for (Object point : (List<?>) data.getField(points)) {
                Message one = data.toBuilder().clearField(points).addRepeatedField(points, point).build();
                rows.add(metric.toBuilder().setField(dataField, one).build());
            }
        }
        return rows;
    }

    // --- rejected content

    private static boolean accepted(Message row) {
        return switch (row) {
            case ExportLogsServiceRequest _ -> true;
            case ExportTraceServiceRequest spans ->
                accepted(spans.getResourceSpans(0).getScopeSpans(0).getSpans(0));
            case ExportMetricsServiceRequest metrics ->
                accepted(metrics.getResourceMetrics(0).getScopeMetrics(0).getMetrics(0));
            default -> throw new AssertionError(row);
        };
    }

    private static boolean accepted(Span span) {
        return isId(span.getTraceId(), 16)
                && isId(span.getSpanId(), 8)
                && placed(span.getStartTimeUnixNano(), span.getEndTimeUnixNano());
    }

    private static boolean accepted(Metric metric) {
        return switch (metric.getDataCase()) {
            case GAUGE -> accepted(metric.getGauge().getDataPoints(0));
            case SUM -> accepted(metric.getSum().getDataPoints(0));
            case HISTOGRAM -> hasTime(metric.getHistogram().getDataPoints(0).getTimeUnixNano());
            case EXPONENTIAL_HISTOGRAM -> accepted(metric.getExponentialHistogram().getDataPoints(0));
            case SUMMARY -> hasTime(metric.getSummary().getDataPoints(0).getTimeUnixNano());
            case DATA_NOT_SET -> throw new AssertionError(metric);
        };
    }

    private static boolean accepted(NumberDataPoint point) {
        boolean valued = point.getValueCase() != NumberDataPoint.ValueCase.VALUE_NOT_SET;
        return hasTime(point.getTimeUnixNano()) && (valued || noRecordedValue(point.getFlags()));
    }

    private static boolean accepted(ExponentialHistogramDataPoint point) {
        return hasTime(point.getTimeUnixNano())
                && point.getScale() >= -10
                && point.getScale() <= 20
                && representable(point.getScale(), point.getPositive())
                && representable(point.getScale(), point.getNegative());
    }

    /// Whether the exponents of the first and the last bound are in the range of doubles.
    private static boolean representable(int scale, ExponentialHistogramDataPoint.Buckets buckets) {
        double perBucket = Math.pow(2, -scale);
        double last = (double) buckets.getOffset() + Math.max(0, buckets.getBucketCountsCount() - 1);
        return (buckets.getOffset() + 1.0) * perBucket >= -1075 && last * perBucket <= 1024;
    }

    /// Whether two times are in range, or one of them is and says when the row happened.
    private static boolean placed(long one, long other) {
        return inRange(one) && inRange(other) || hasTime(one) || hasTime(other);
    }

    private static boolean hasTime(long nanos) {
        return nanos != 0 && inRange(nanos);
    }

    /// Whether a time is at most ten years old and seven days ahead. 0 means that there is no time.
    private static boolean inRange(long nanos) {
        return nanos == 0
                || nanos >= Reading.ARRIVAL - 3653 * DAY_NANOS && nanos <= Reading.ARRIVAL + 7 * DAY_NANOS;
    }

    private static boolean noRecordedValue(int flags) {
        return (flags & 1) != 0;
    }

    private static boolean isId(ByteString id, int length) {
        return id.size() == length && !id.equals(ByteString.copyFrom(new byte[length]));
    }

    // --- repaired and dropped content

    private static <M extends Message.Builder> M corrected(M message) {
        for (Map.Entry<FieldDescriptor, Object> entry : message.getAllFields().entrySet()) {
            FieldDescriptor field = entry.getKey();
            if (field.getJavaType() != FieldDescriptor.JavaType.MESSAGE) {
                continue;
            }
            if (field.isRepeated()) {
                for (int i = 0; i < message.getRepeatedFieldCount(field); i++) {
                    Message element = (Message) message.getRepeatedField(field, i);
                    message.setRepeatedField(field, i, corrected(element.toBuilder()).build());
                }
                if (field.getMessageType().equals(KeyValue.getDescriptor())) {
                    inCanonicalOrder(message, field);
                }
            } else {
                message.setField(field, corrected(((Message) entry.getValue()).toBuilder()).build());
            }
        }
        switch (message) {
            case KeyValue.Builder attribute -> correct(attribute);
            case AnyValue.Builder value -> correct(value);
            case LogRecord.Builder record -> correct(record);
            case Span.Builder span -> {
                clearUnless(isId(span.getParentSpanId(), 8), span, "parent_span_id");
                clearUnless(inRange(span.getStartTimeUnixNano()), span, "start_time_unix_nano");
                clearUnless(inRange(span.getEndTimeUnixNano()), span, "end_time_unix_nano");
                if (span.getStartTimeUnixNano() == 0 && span.getEndTimeUnixNano() == 0) {
                    span.setStartTimeUnixNano(Reading.ARRIVAL);
                }
            }
            case Span.Event.Builder event ->
                clearUnless(event.getTimeUnixNano() >= 0, event, "time_unix_nano");
            case NumberDataPoint.Builder point ->
                clearUnless(inRange(point.getStartTimeUnixNano()), point, "start_time_unix_nano");
            case HistogramDataPoint.Builder point ->
                clearUnless(inRange(point.getStartTimeUnixNano()), point, "start_time_unix_nano");
            case ExponentialHistogramDataPoint.Builder point ->
                clearUnless(inRange(point.getStartTimeUnixNano()), point, "start_time_unix_nano");
            case SummaryDataPoint.Builder point ->
                clearUnless(inRange(point.getStartTimeUnixNano()), point, "start_time_unix_nano");
            case Span.Link.Builder link -> {
                clearUnless(isId(link.getTraceId(), 16), link, "trace_id");
                clearUnless(isId(link.getSpanId(), 8), link, "span_id");
            }
            case Exemplar.Builder exemplar -> {
                clearUnless(isId(exemplar.getTraceId(), 16), exemplar, "trace_id");
                clearUnless(isId(exemplar.getSpanId(), 8), exemplar, "span_id");
                clearUnless(exemplar.getTimeUnixNano() >= 0, exemplar, "time_unix_nano");
            }
            default -> {
            }
        }
        return message;
    }

    /// Attributes and kvlist entries are sorted by the unsigned bytes of their keys; equal keys keep their order. An
    /// attribute without a key is dropped, a kvlist entry without a key is kept.
    private static void inCanonicalOrder(Message.Builder message, FieldDescriptor field) {
        List<KeyValue> entries = new ArrayList<>();
        for (Object entry : (List<?>) message.getField(field)) {
            entries.add((KeyValue) entry);
        }
        if (!(message instanceof KeyValueList.Builder)) {
            entries.removeIf(entry -> entry.getKey().isEmpty());
        }
        entries.sort(BY_KEY_BYTES);
        message.setField(field, entries);
    }

    /// An index into a string table is dropped, because receivers must treat it as absent. A key without a value equals
    /// a key with an empty value.
    private static void correct(KeyValue.Builder attribute) {
        attribute.clearKeyStrindex();
        if (!attribute.hasValue()) {
            attribute.setValue(AnyValue.getDefaultInstance());
        }
    }

    /// As for keys, an index instead of a string is dropped, and the value is then empty.
    private static void correct(AnyValue.Builder value) {
        if (value.hasStringValueStrindex()) {
            value.clear();
        }
    }

    /// Times out of range and invalid ids are cleared. An observed time of 0 is replaced by the arrival time.
    private static void correct(LogRecord.Builder record) {
        LongStream.of(record.getTimeUnixNano(), record.getObservedTimeUnixNano())
                .filter(nanos -> nanos != 0 && nanos != YEAR_ONE)
                .limit(1)
                .filter(nanos -> !inRange(nanos))
                .forEach(nanos -> keepSentTime(record, nanos));
        clearUnless(inRange(record.getTimeUnixNano()), record, "time_unix_nano");
        clearUnless(inRange(record.getObservedTimeUnixNano()), record, "observed_time_unix_nano");
        if (record.getObservedTimeUnixNano() == 0) {
            record.setObservedTimeUnixNano(Reading.ARRIVAL);
        }
        clearUnless(isId(record.getTraceId(), 16), record, "trace_id");
        clearUnless(isId(record.getSpanId(), 8), record, "span_id");
    }

    private static void keepSentTime(LogRecord.Builder record, long nanos) {
        String text = nanos == -1 ? "before 1970 or after 2262" : Instant.EPOCH.plusNanos(nanos).toString();
        record.addAttributes(OtlpRequests.entry("openwit.sent_time", text));
        inCanonicalOrder(record, LogRecord.getDescriptor().findFieldByName("attributes"));
    }

    private static void clearUnless(boolean valid, Message.Builder message, String field) {
        if (!valid) {
            message.clearField(message.getDescriptorForType().findFieldByName(field));
        }
    }
}
