package io.openwit.storage.sql;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.opentelemetry.proto.collector.logs.v1.ExportLogsServiceRequest;
import io.opentelemetry.proto.collector.metrics.v1.ExportMetricsServiceRequest;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.logs.v1.ScopeLogs;
import io.opentelemetry.proto.metrics.v1.Exemplar;
import io.opentelemetry.proto.metrics.v1.Gauge;
import io.opentelemetry.proto.metrics.v1.ScopeMetrics;
import io.opentelemetry.proto.metrics.v1.SummaryDataPoint.ValueAtQuantile;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.openwit.columnar.read.SealedBatchDecoder;
import io.openwit.encoding.LevelNames;
import io.openwit.model.Signal;
import io.openwit.otlp.decode.Reading;
import io.openwit.rules.AttributeNormalisation;
import io.openwit.rules.RowShaping;
import io.openwit.rules.RowShaping.DiscardRule;
import io.openwit.rules.RowShaping.Rows;
import io.openwit.rules.condition.Condition;
import io.openwit.storage.RunningStorage;
import io.openwit.storage.StoredFiles;
import io.openwit.storage.StoredIncident;
import io.openwit.testing.Effort;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The values that a view shows in the place of the stored ones, in queries and in conditions.
///
/// Storage has each request twice: in a Parquet file, and staged.
@Tag(Effort.SLOW)
class ViewValuesTest {
    private static final int COPIES = 2;
    private static final long NOW = Reading.ARRIVAL;

    @TempDir
    static Path dir;

    private static RunningStorage storage;

    @BeforeAll
    static void store() throws Exception {
        storage = RunningStorage.start(RunningStorage.eager(dir));
        storeEachSignal(10);
        storage.convertAll();
        storage.keep();
        storeEachSignal(20);
    }

    private static void storeEachSignal(int sequence) throws Exception {
        for (Signal signal : Signal.values()) {
            StoredIncident.put(storage, signal, sequence + signal.ordinal(),
                    new Reading(signal).read(request(signal)).seal());
        }
    }

    @AfterAll
    static void stop() throws Exception {
        storage.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            TRACES  | status_code != 2          | 3
            TRACES  | status_code = 0           | 3
            TRACES  | status_code is null       | 0
            LOGS    | severity >= 17            | 1
            LOGS    | severity = 9              | 1
            LOGS    | severity = 13             | 1
            LOGS    | severity between 1 and 8  | 1
            LOGS    | severity = 0              | 3
            LOGS    | severity < 13             | 5
            METRICS | value > 1                 | 1
            METRICS | value != 0.2              | 2
            METRICS | type = 'gauge' and value is null | 1
            METRICS | sum > 0                   | 0
            METRICS | min > 0 or max > 0        | 0
            """)
    void queriesOutputsAndRulesFindTheSameRows(Signal signal, String where, int rows) throws Exception {
        Condition condition = Condition.parse(signal, where);
        Reading all = new Reading(signal).read(request(signal));
        int sent = all.columns.rows();
        DiscardRule rule = new DiscardRule("r", new Rows(Optional.of(signal), Optional.of(condition)));
        Reading kept = new Reading(signal)
                .with(AttributeNormalisation.NONE.with(new RowShaping(List.of(), List.of(rule), List.of())))
                .read(request(signal));

        assertThat(List.of(
                storage.number("select count(*) from " + signal.label() + " where " + where),
                storage.number("select count(*) filter (" + where + ") from " + signal.label())))
                .as("query").containsOnly((long) COPIES * rows);
        assertThat(IntStream.range(0, sent).filter(condition
                .on(new SealedBatchDecoder(1 << 24).open(signal, all.seal().rows(), condition.columns()::contains))))
                .as("output").hasSize(rows);
        assertThat(sent - kept.columns.rows()).as("discard").isEqualTo(rows);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            avg((status_code = 2)::int) as v from traces                                | 0.25
            max(value) as v from metrics where value_int is null                        | 0.4
            max(q.value) as v from (select unnest(quantiles) as q from metrics)         | 0.3
            max(e.value) as v from (select unnest(exemplars) as e from metrics)         | 4200
            sum(e.value) as v from (select unnest(exemplars) as e from metrics)         | 8425
            """)
    void anAggregateHasTheTrueValue(String query, double value) throws Exception {
        assertThat(new ObjectMapper().readTree(storage.json("select " + query)).get(0).get("v").asDouble())
                .isEqualTo(value);
    }

    @Test
    void anotherEngineFindsIntegersInTheValuesOfAParquetFile() throws Exception {
        Path file = RunningStorage.files(dir, ".parquet").stream()
                .filter(each -> each.toString().contains("signal=metrics")).findFirst().orElseThrow();
        try (Connection duckDb = DriverManager.getConnection("jdbc:duckdb:");
                Statement query = duckDb.createStatement();
                ResultSet row = query.executeQuery("select list(value)::text, list(value_int)::text,"
                        + " flatten(list([e.value for e in exemplars]))::text from " + StoredFiles.rows(file)
                        + " where type = 'gauge'")) {
            row.next();

            assertThat(row.getString(1)).isEqualTo("[0.2, nan, 100.0, 0.4]");
            assertThat(row.getString(2)).isEqualTo("[NULL, NULL, 100, NULL]");
            assertThat(row.getString(3)).isEqualTo("[4200.0, nan, 12.5]");
        }
    }

    @Test
    void theIntegersInAFileOfAnEarlierReleaseHaveAValue() throws Exception {
        String point = "select null::double as value, 100 as value_int, 0e0 as sum, 0e0 as min, 0e0 as max,"
                + " [{value: 0e0}] as quantiles, [{value: null::double, value_int: 4200}] as exemplars";
        try (Connection duckDb = DriverManager.getConnection("jdbc:duckdb:");
                Statement query = duckDb.createStatement();
                ResultSet row = query.executeQuery("select value, exemplars[1].value from (select * replace ("
                        + ViewColumnExpressions.OF_METRICS + ") from (" + point + "))")) {
            row.next();

            assertThat(List.of(row.getDouble(1), row.getDouble(2))).containsExactly(100.0, 4200.0);
        }
    }

    @ParameterizedTest
    @CsvSource({"Error, 17", "SEVERITY_NUMBER_FATAL, 21", "WARN2, 14", "ERROR+4, 21", "notice, 10", "DEBUG, 0",
        "DEBUG+4, 0", "errors, 0"})
    void aKnownLevelFromInfoUpwardsGivesTheSeverity(String text, int severity) {
        assertThat(LevelNames.ofText(text)).isEqualTo(severity);
    }

    @Test
    void theViewKnowsEachLevelThatConditionsKnow(@TempDir Path other) throws Exception {
        List<String> texts = Stream.concat(LevelNames.TEXTS.keySet().stream(), Stream.of("", "7", "errors", "debug"))
                .flatMap(name -> Stream.of(name, name.toUpperCase(Locale.ROOT), name.toUpperCase(Locale.of("tr"))))
                .flatMap(name -> Stream.of("#", " #\t", "SEVERITY_NUMBER_#", "\u001b[1;31m#\u001b[0m", "#9", "#-2",
                        "no #").map(form -> form.replace("#", name)))
                .filter(text -> text.length() <= 40).toList();
        ExportLogsServiceRequest.Builder request = ExportLogsServiceRequest.newBuilder();
        ScopeLogs.Builder logs = request.addResourceLogsBuilder().addScopeLogsBuilder();
        texts.forEach(text -> logs.addLogRecordsBuilder().setSeverityText(text));

        try (RunningStorage own = RunningStorage.start(RunningStorage.eager(other))) {
            StoredIncident.put(own, Signal.LOGS, 1, new Reading(Signal.LOGS).read(request.build()).seal());

            JsonNode rows = new ObjectMapper().readTree(own.json("select severity, severity_text from logs"));

            assertThat(rows.size()).isEqualTo(texts.size());
            assertThat(rows.valueStream()).filteredOn(
                    row -> row.get("severity").asInt() != LevelNames.ofText(row.get("severity_text").asText()))
                    .isEmpty();
        }
    }

    private static Message request(Signal signal) {
        return switch (signal) {
            case LOGS -> logs();
            case TRACES -> spans();
            case METRICS -> points();
        };
    }

    private static Message logs() {
        ExportLogsServiceRequest.Builder request = ExportLogsServiceRequest.newBuilder();
        ScopeLogs.Builder logs = request.addResourceLogsBuilder().addScopeLogsBuilder();
        Stream.of("ERROR", "INFO", "Warning", "DEBUG", "loud", "")
                .forEach(text -> logs.addLogRecordsBuilder().setSeverityText(text));
        logs.addLogRecordsBuilder().setSeverityText("ERROR").setSeverityNumberValue(5);
        return request.build();
    }

    private static Message spans() {
        ExportTraceServiceRequest.Builder request = ExportTraceServiceRequest.newBuilder();
        ScopeSpans.Builder spans = request.addResourceSpansBuilder().addScopeSpansBuilder();
        for (int i = 0; i < 4; i++) {
            spans.addSpans(Span.newBuilder().setTraceId(ByteString.copyFromUtf8("trace-of-16-byte"))
                    .setSpanId(ByteString.copyFromUtf8("span-00" + i)).setStartTimeUnixNano(NOW)
                    .setEndTimeUnixNano(NOW));
        }
        spans.getSpansBuilder(0).getStatusBuilder().setCodeValue(2);
        return request.build();
    }

    private static Message points() {
        ExportMetricsServiceRequest.Builder request = ExportMetricsServiceRequest.newBuilder();
        ScopeMetrics.Builder metrics = request.addResourceMetricsBuilder().addScopeMetricsBuilder();
        Gauge.Builder gauge = metrics.addMetricsBuilder().setName("wait").getGaugeBuilder();
        gauge.addDataPointsBuilder().setTimeUnixNano(NOW).setAsDouble(0.2)
                .addExemplars(Exemplar.newBuilder().setAsInt(4200))
                .addExemplars(Exemplar.newBuilder().setAsDouble(Double.NaN));
        gauge.addDataPointsBuilder().setTimeUnixNano(NOW + 1).setAsDouble(Double.NaN);
        gauge.addDataPointsBuilder().setTimeUnixNano(NOW + 2).setAsInt(100)
                .addExemplars(Exemplar.newBuilder().setAsDouble(12.5));
        gauge.addDataPointsBuilder().setTimeUnixNano(NOW + 3).setAsDouble(0.4);
        metrics.addMetricsBuilder().setName("idle").getSummaryBuilder().addDataPointsBuilder().setTimeUnixNano(NOW)
                .addQuantileValues(ValueAtQuantile.newBuilder().setQuantile(0.5).setValue(0.3))
                .addQuantileValues(ValueAtQuantile.newBuilder().setQuantile(0.99).setValue(Double.NaN));
        metrics.addMetricsBuilder().setName("size").getHistogramBuilder().addDataPointsBuilder().setTimeUnixNano(NOW)
                .setSum(Double.NaN).setMin(Double.NaN).setMax(Double.NaN);
        return request.build();
    }
}
