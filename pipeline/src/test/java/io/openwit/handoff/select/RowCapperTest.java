package io.openwit.handoff.select;

import static io.openwit.otlp.decode.OtlpRequests.entry;
import static io.openwit.otlp.decode.OtlpRequests.log;
import static io.openwit.otlp.decode.OtlpRequests.logs;
import static io.openwit.otlp.decode.OtlpRequests.number;
import static io.openwit.otlp.decode.OtlpRequests.text;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.opentelemetry.proto.collector.logs.v1.ExportLogsServiceRequest;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.logs.v1.LogRecord;
import io.opentelemetry.proto.metrics.v1.AggregationTemporality;
import io.opentelemetry.proto.metrics.v1.Metric;
import io.opentelemetry.proto.metrics.v1.NumberDataPoint;
import io.opentelemetry.proto.metrics.v1.Sum;
import io.openwit.columnar.BatchSealer;
import io.openwit.columnar.read.DecodedBatchRows;
import io.openwit.columnar.read.SealedBatchDecoder;
import io.openwit.columnar.read.SelectedRowsBatchBuilder;
import io.openwit.encoding.ByteSink;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.otlp.decode.OtlpRequests;
import io.openwit.otlp.decode.Reading;
import io.openwit.otlp.write.OtlpWriter;
import io.openwit.rules.condition.Condition;
import io.openwit.rules.condition.ValueExpression;
import io.openwit.testing.TestClocks;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RowCapperTest {
    private static final long MINUTE = 60_000_000_000L;
    private static final TenantId ACME = new TenantId("acme");

    private final TestClocks clocks = new TestClocks(0);

    @Test
    void theFirstRowsOfEachGroupTenantAndMinutePass() throws Exception {
        RowCapper capper = capper(cap("body != 'free'", 2, "service_name", "log_pattern(body)"));
        DecodedBatchRows rows = open("try 1", "try 2", "rare", "try 3", "free", "free", "free");

        RowChoice first = choose(capper, rows, ACME, MINUTE);

        assertThat(first.rows()).hasToString("{0, 1, 2, 4, 5, 6}");
        assertThat(first.lastBeforeCap()).hasToString("{1}");
        assertThat(first.leftOut()).isEqualTo(Map.of("cap", 1));
        assertThat(choose(capper, rows, ACME, 2 * MINUTE - 1).rows()).hasToString("{2, 4, 5, 6}");
        assertThat(choose(capper, rows, TenantId.DEFAULT, MINUTE).rows()).isEqualTo(first.rows());
        assertThat(choose(capper, rows, ACME, 2 * MINUTE).rows()).isEqualTo(first.rows());
        assertThat(capper.counter().capped()).extracting(CapCounter.Capped::tenant).containsOnly(ACME,
                TenantId.DEFAULT);
        assertThat(capper.counter().capped()).allMatch(capped -> capped.group().endsWith(" · try *"));
        clocks.advanceMillis(121_000);
        assertThat(capper.counter().capped()).isEmpty();
    }

    @Test
    void cappedGroupsAreListedByTheirRowsAlsoIfTheLargestComesLast() throws Exception {
        RowCapper capper = capper(cap("body != ''", 1, "body"));
        for (int group = 0; group < 100; group++) {
            choose(capper, open("small" + group, "small" + group), ACME, 0);
        }
        for (int batch = 0; batch < 50; batch++) {
            choose(capper, open("medium", "storm", "storm", "storm"), ACME, 0);
        }
        for (int tenant = 0; tenant < 300; tenant++) {
            choose(capper, open("small", "small"), new TenantId("t" + tenant), 0);
        }
        choose(capper, open("storm", "storm", "storm", "storm"), ACME, MINUTE);

        List<CapCounter.Capped> capped = capper.counter().capped();

        assertThat(capped).hasSizeLessThanOrEqualTo(256).map(each -> each.group() + " " + each.members())
                .startsWith("storm 150", "medium 50").doesNotContain("storm 4");
    }

    @Test
    void theLastRowGetsItsMarkAmongItsAttributesWhateverTheirTypes() throws Exception {
        List<List<KeyValue>> attributes = List.of(
                List.of(), List.of(entry("a", "x"), entry("z", "y")), List.of(entry("a", number(1)), entry("z", "y")),
                List.of(entry("openwit.capped", "earlier")));
        ExportLogsServiceRequest request = logs(IntStream.range(0, 4).mapToObj(
                n -> log().setBody(text("row " + n)).clearAttributes().addAllAttributes(attributes.get(n)).build())
                .toArray(LogRecord[]::new));
        DecodedBatchRows rows = DecodedBatchRows.open(new Reading(Signal.LOGS).read(request).seal(), 1 << 20);
        RowChoice choice = choose(capper(cap("body != ''", 1, "body")), rows, ACME, 0);

        ByteBuffer forFlight = SelectedRowsBatchBuilder.keep(choice.outgoing(rows), choice.rows(), new BatchSealer());

        KeyValue mark = entry("openwit.capped", AnyValue.newBuilder().setBoolValue(true).build());
        for (DecodedBatchRows sent : List.of(choice.outgoing(rows),
                new SealedBatchDecoder(1 << 20).open(Signal.LOGS, forFlight))) {
            ByteSink bytes = new ByteSink(1 << 20);
            new OtlpWriter(sent).write(bytes);
            assertThat(ExportLogsServiceRequest.parseFrom(ByteBuffer.wrap(bytes.array(), 0, bytes.length()))
                    .getResourceLogs(0).getScopeLogs(0).getLogRecordsList()).map(LogRecord::getAttributesList)
                    .containsExactly(List.of(mark), List.of(entry("a", "x"), mark, entry("z", "y")),
                            List.of(entry("a", number(1)), mark, entry("z", "y")), attributes.getLast());
        }
    }

    @Test
    void theLastPointOfAMetricStaysInItsSeries() throws Exception {
        NumberDataPoint point = NumberDataPoint.newBuilder().setTimeUnixNano(OtlpRequests.TIME).setAsInt(1).build();
        Metric counter = Metric.newBuilder().setName("requests").setSum(Sum.newBuilder().setIsMonotonic(true)
                .setAggregationTemporality(AggregationTemporality.AGGREGATION_TEMPORALITY_CUMULATIVE)
                .addAllDataPoints(List.of(point, point, point))).build();
        DecodedBatchRows rows =
                DecodedBatchRows.open(new Reading(Signal.METRICS).read(OtlpRequests.metrics(counter)).seal(), 1 << 20);
        RowCapper capper = new RowCapper(new OutputRowSelection(Set.of(Signal.METRICS), Set.of(),
                List.of(new RowCap(Signal.METRICS, Optional.empty(), List.of(), 2))), clocks);

        RowChoice choice = choose(capper, rows, ACME, 0);

        assertThat(choice.rows()).hasToString("{0, 1}");
        assertThat(choice.leftOut()).isEqualTo(Map.of("cap", 1));
        assertThat(choice.outgoing(rows)).isSameAs(rows);
    }

    @Test
    void rowsOfKeptTracesAreExemptAlsoInDoubt() throws Exception {
        DecodedBatchRows rows = open("a", "a", "a");
        OutputRowSelection selection = new OutputRowSelection(Set.of(Signal.LOGS), Set.of(), List.of(
                new KeptTraceSampler(Map.of(Signal.LOGS, Condition.parse(Signal.LOGS, "severity > 16")), Duration.ZERO,
                        new TraceSampler(1)),
                cap("body != ''", 1)));

        assertThat(choose(new RowCapper(selection.withKeptTraces(_ -> true), clocks), rows, ACME, 0).rows())
                .hasToString("{0, 1, 2}");
        RowCapper keepingNone = new RowCapper(selection.withKeptTraces(_ -> false), clocks);
        assertThat(choose(keepingNone, rows, ACME, 0).rows()).hasToString("{0}");
        assertThat(keepingNone.choose(rows, all(rows), ACME, 0, true).rows()).hasToString("{0, 1, 2}");
    }

    @Test
    void aTenantWithEverNewGroupsCountsByServiceAndLeavesRoomForOthers() throws Exception {
        RowCapper capper = capper(cap("body != ''", 5, "body"));
        int passed = 0;
        for (int batch = 0; batch < 40; batch++) {
            int first = batch * 1_000;
            DecodedBatchRows rows =
                    open(IntStream.range(first, first + 1_000).mapToObj(n -> "n" + n).toArray(String[]::new));
            passed += choose(capper, rows, ACME, 0).rows().cardinality();
        }
        DecodedBatchRows few = open("a", "b", "c", "d", "e", "f", "g");

        assertThat(passed).isEqualTo(CapCounter.MAX_GROUPS / 2 + 5);
        assertThat(capper.counter().capped()).singleElement()
                .matches(capped -> capped.group().startsWith("further groups"));
        assertThat(choose(capper, few, TenantId.DEFAULT, 0).rows().cardinality()).isEqualTo(7);
        assertThat(choose(capper, few, ACME, MINUTE).rows().cardinality()).isEqualTo(7);
    }

    private static RowCap cap(String where, int perMinute, String... by) {
        return new RowCap(Signal.LOGS, Optional.of(Condition.parse(Signal.LOGS, where)),
                Stream.of(by).map(key -> ValueExpression.ofKey(Signal.LOGS, key)).toList(), perMinute);
    }

    private RowCapper capper(RowCap cap) {
        return new RowCapper(new OutputRowSelection(Set.of(Signal.LOGS), Set.of(), List.of(cap)), clocks);
    }

    private static RowChoice choose(RowCapper capper, DecodedBatchRows rows, TenantId tenant, long arrivalNanos) {
        return capper.choose(rows, all(rows), tenant, arrivalNanos, false);
    }

    private static BitSet all(DecodedBatchRows rows) {
        BitSet all = new BitSet();
        all.set(0, rows.rows());
        return all;
    }

    private static DecodedBatchRows open(String... bodies) throws Exception {
        LogRecord[] records = Stream.of(bodies)
                .map(body -> log().setBody(text(body)).setTraceId(ByteString.copyFrom(OtlpRequests.TRACE)).build())
                .toArray(LogRecord[]::new);
        return DecodedBatchRows.open(new Reading(Signal.LOGS).read(logs(records)).seal(), 1 << 24);
    }
}
