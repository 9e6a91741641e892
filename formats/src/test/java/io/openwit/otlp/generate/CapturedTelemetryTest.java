package io.openwit.otlp.generate;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.logs.v1.LogRecord;
import io.opentelemetry.proto.metrics.v1.HistogramDataPoint;
import io.opentelemetry.proto.metrics.v1.Metric;
import io.opentelemetry.proto.metrics.v1.NumberDataPoint;
import io.opentelemetry.proto.trace.v1.Span;
import io.openwit.model.Signal;
import io.openwit.testing.Effort;
import java.io.ByteArrayOutputStream;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Generated rows repeat one another as much as captured telemetry, measured over 8,000 rows. The limits are close to
/// the values of the captures, and comments mark the differences.
///
/// Sources: spans and points of the OpenTelemetry demo and the hipster shop in splunk/stef, `benchmarks/testdata`; log
/// lines with trace ids in IntelligentDDS/Nezha, `rca_data`; the HTTP access log in elastic/examples; log lines in
/// logpai/loghub; histograms of an API server in newrelic/nri-kubernetes.
@Tag(Effort.WIDE)
final class CapturedTelemetryTest {
    private static final int ROWS = 8_000;
    private static final int ROWS_PER_REQUEST = 1_000;

    /// Eight requests as one: concatenated protobuf messages are read as their union.
    private static byte[] rows(Signal signal) {
        OtlpGenerator generator = new OtlpGenerator("run-7f3a", 42, 1_790_000_000_000_000_000L, 10_000);
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (int row = 0; row < ROWS; row += ROWS_PER_REQUEST) {
            generator.write(signal, row, ROWS_PER_REQUEST);
            all.write(generator.array(), generator.offset(), generator.length());
        }
        return all.toByteArray();
    }

    @Test
    void logRecordsOfOneRequestStandNearOneAnotherAndShareTheirSpans() throws Exception {
        List<LogRecord> traced = OtlpGeneratorTest.logs(rows(Signal.LOGS)).stream()
                .filter(record -> !record.getTraceId().isEmpty())
                .toList();
        List<ByteString> traces = traced.stream().map(LogRecord::getTraceId).toList();
        List<ByteString> spans = traced.stream().map(LogRecord::getSpanId).toList();

        assertThat(repeatedWithin(50, traces)).isBetween(0.80, 0.86);
        assertThat(rowsPerValue(traces)).isBetween(5.5, 10.0);
        assertThat(rowsPerValue(spans)).isBetween(2.3, 3.5);
    }

    @Test
    void logRecordsNameTraceAndSpanOfSpansThatExist() throws Exception {
        Set<ByteString> spans = OtlpGeneratorTest.spans(rows(Signal.TRACES)).stream()
                .map(span -> span.getTraceId().concat(span.getSpanId()))
                .collect(Collectors.toSet());

        assertThat(OtlpGeneratorTest.logs(rows(Signal.LOGS)))
                .filteredOn(record -> !record.getTraceId().isEmpty())
                .allMatch(record -> spans.contains(record.getTraceId().concat(record.getSpanId())));
    }

    @Test
    void fewLogLinesAreCommonAndFewAreNotAscii() throws Exception {
        List<String> bodies = OtlpGeneratorTest.logs(rows(Signal.LOGS)).stream()
                .map(record -> record.getBody().getStringValue())
                .toList();
        Map<String, Long> templates = bodies.stream()
                .collect(Collectors.groupingBy(
                        body -> body.replaceAll("[0-9a-f]{16}|[0-9]+;", "*"), Collectors.counting()));

        long inTheTenCommonest = templates.values().stream()
                .sorted(Comparator.reverseOrder())
                .limit(10)
                .mapToLong(count -> count)
                .sum();
        assertThat((double) inTheTenCommonest / ROWS).isBetween(0.4, 0.8);
        assertThat(share(bodies, body -> !body.chars().allMatch(letter -> letter < 128))).isBetween(0.01, 0.04);
    }

    /// `load.seq` is excluded. It is always unique, so that rows can be distinguished.
    @ParameterizedTest
    @CsvSource({"LOGS, 0.6", "TRACES, 0.36", "METRICS, 0.05"})
    void newAttributeValuesAreSeldom(Signal signal, double mostPerRow) throws Exception {
        Set<KeyValue> values = new HashSet<>();
        OtlpGeneratorTest.attributes(signal, rows(signal)).forEach(row -> values.addAll(withoutNumber(row)));

        assertThat((double) values.size() / ROWS).isLessThan(mostPerRow);
    }

    @Test
    void spansOfSeveralTracesAreMixed() throws Exception {
        List<Span> spans = OtlpGeneratorTest.spans(rows(Signal.TRACES));
        List<ByteString> traces = spans.stream().map(Span::getTraceId).toList();

        assertThat(repeatedWithin(1, traces)).isBetween(0.06, 0.35);
        // Slightly above the 0.44 to 0.80 of the captures, in which some traces have a single span.
        assertThat(repeatedWithin(50, traces)).isBetween(0.75, 0.85);
        assertThat(rowsPerValue(traces)).isBetween(4.8, 9.6);
        assertThat(spans.stream().map(Span::getName).distinct().count()).isBetween(31L, 62L);
        assertThat(share(spans, span -> span.getStartTimeUnixNano() % 1_000 == 0)).isBetween(0.81, 0.99);
    }

    @Test
    void pointsThatAreCollectedTogetherHaveOneTimeAndSeriesComeAgain() throws Exception {
        byte[] request = rows(Signal.METRICS);
        List<Long> times = OtlpGeneratorTest.metrics(request).stream()
                .flatMap(metric -> Stream.concat(
                        numbers(metric).map(NumberDataPoint::getTimeUnixNano),
                        metric.getHistogram().getDataPointsList().stream().map(HistogramDataPoint::getTimeUnixNano)))
                .toList();
        Set<List<KeyValue>> series = new HashSet<>();
        OtlpGeneratorTest.attributes(Signal.METRICS, request).forEach(row -> series.add(withoutNumber(row)));

        assertThat(times.stream().distinct().count()).isLessThan((long) (0.03 * times.size()));
        assertThat(times).isSorted();
        assertThat(1 - (double) series.size() / ROWS).isBetween(0.93, 0.985);
    }

    @Test
    void gaugesAreWholeNumbersAndOftenZero() throws Exception {
        List<Double> values = OtlpGeneratorTest.metrics(rows(Signal.METRICS)).stream()
                .flatMap(metric -> metric.getGauge().getDataPointsList().stream())
                .map(NumberDataPoint::getAsDouble)
                .toList();

        assertThat(values).allMatch(value -> value == Math.rint(value));
        assertThat(share(values, value -> value == 0)).isBetween(0.25, 0.7);
    }

    @Test
    void histogramsFillFewNeighbouringBucketsAndKeepTheBoundsOfTheirMetric() throws Exception {
        Map<String, List<HistogramDataPoint>> histograms = OtlpGeneratorTest.metrics(rows(Signal.METRICS)).stream()
                .filter(Metric::hasHistogram)
                .collect(Collectors.groupingBy(Metric::getName, Collectors.flatMapping(
                        metric -> metric.getHistogram().getDataPointsList().stream(), Collectors.toList())));
        List<List<Long>> counts = histograms.values().stream()
                .flatMap(List::stream)
                .map(HistogramDataPoint::getBucketCountsList)
                .toList();

        assertThat(histograms.values()).allSatisfy(points -> assertThat(points)
                .map(HistogramDataPoint::getExplicitBoundsList)
                .containsOnly(points.getFirst().getExplicitBoundsList()));
        assertThat(counts).allSatisfy(buckets -> {
            int[] filled = IntStream.range(0, buckets.size()).filter(i -> buckets.get(i) > 0).toArray();
            assertThat(filled).hasSizeBetween(1, 6);
            assertThat(filled[filled.length - 1] - filled[0]).isEqualTo(filled.length - 1);
        });
        assertThat(share(counts.stream().flatMap(List::stream).toList(), count -> count == 0)).isBetween(0.6, 0.9);
    }

    private static Stream<NumberDataPoint> numbers(Metric metric) {
        return Stream.concat(
                metric.getGauge().getDataPointsList().stream(), metric.getSum().getDataPointsList().stream());
    }

    private static List<KeyValue> withoutNumber(List<KeyValue> row) {
        return row.stream().filter(attribute -> !attribute.getKey().equals("load.seq")).toList();
    }

    /// Share of rows whose value also occurs in one of the previous `distance` rows.
    private static double repeatedWithin(int distance, List<ByteString> values) {
        List<Integer> rows = IntStream.range(0, values.size()).boxed().toList();
        return share(rows, row -> values.subList(Math.max(row - distance, 0), row).contains(values.get(row)));
    }

    private static double rowsPerValue(List<ByteString> values) {
        return (double) values.size() / new HashSet<>(values).size();
    }

    private static <T> double share(List<T> of, Predicate<T> such) {
        return (double) of.stream().filter(such).count() / of.size();
    }
}
