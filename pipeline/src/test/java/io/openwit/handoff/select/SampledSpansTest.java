package io.openwit.handoff.select;

import static io.openwit.otlp.decode.OtlpRequests.log;
import static io.openwit.otlp.decode.OtlpRequests.logs;
import static io.openwit.otlp.decode.OtlpRequests.span;
import static io.openwit.otlp.decode.OtlpRequests.traces;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.opentelemetry.proto.logs.v1.LogRecord;
import io.opentelemetry.proto.trace.v1.Span;
import io.openwit.columnar.read.DecodedBatchRows;
import io.openwit.columnar.read.DecodedColumn;
import io.openwit.columnar.read.SealedBatchDecoder;
import io.openwit.encoding.SamplingThreshold;
import io.openwit.handoff.FrameDuplicateRemover;
import io.openwit.handoff.SelectedRows;
import io.openwit.handoff.select.TraceSampler.By;
import io.openwit.model.Signal;
import io.openwit.otlp.decode.Reading;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Which spans leave a sampling output, and with which tracestate.
class SampledSpansTest {
    private static final long RANDOM_VALUES = 1L << 56;
    private static final long HIGH = 0xF8_0000_0000_0000L;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0.1  | ''                        | ot=th:e6666666666666
            0.25 | ot=th:8                   | ot=th:c
            0.25 | ot=th:e666                | ot=th:e666
            0.25 | a=b,ot=th:0;x:y           | ot=x:y;th:c,a=b
            0.25 | ot=th:nonsense            | ot=th:c
            0.25 | ot=th:8;rv:f8000000000000 | ot=rv:f8000000000000;th:c
            0.25 | ot=th:8;rv:90000000000000 | ot=rv:90000000000000;th:e
            1    | a=b                       | a=b
            """)
    void aSpanGetsTheGreaterThresholdOrTheProductIfItHasAnotherRandomness(double share, String state, String expected)
            throws Exception {
        assertThat(states(sent(new TraceSampler(share, By.TRACE_ID), spanOf(1, HIGH, state))))
                .containsExactly(expected);
    }

    @Test
    void aKeptTraceKeepsItsOwnThresholdEvenIfTheShareHasItToo() throws Exception {
        Span[] spans = {spanOf(1, HIGH, "ot=th:8"), spanOf(2, HIGH, ""), spanOf(3, 1, "a=b"), spanOf(4, 1, "left=out"),
            spanOf(5, HIGH, "ot=th:8"), spanOf(6, HIGH, "")};
        DecodedColumn ids = sent(new TraceSampler(1), spans).column("trace_id");
        List<Long> kept = IntStream.range(0, 3).mapToObj(row -> KeptTraceSampler.idOf(ids, row)).toList();
        TraceSampler quarter = new TraceSampler(0.25, By.TRACE_ID);

        assertThat(states(
                sent(new KeptTraceSampler(Map.of(), Duration.ZERO, quarter, Optional.empty(), kept::contains), spans)))
                .containsExactly("ot=th:8", "", "a=b", "ot=th:c", "ot=th:c");
        assertThat(states(sent(new KeptTraceSampler(Map.of(), Duration.ZERO, quarter), spans))).as("all are kept")
                .containsExactly("ot=th:8", "", "a=b", "left=out", "ot=th:8", "");
    }

    /// Each sampler has kept 8,000 traces.
    @ParameterizedTest
    @CsvSource({
        "none, TRACE_ID, 800, 8000", "consistent, TRACE_ID, 8000, 80000", "explicit, TRACE_ID, 800, 80000",
        "none, HASH, 800, 8000", "consistent, HASH, 800, 80000", "explicit, HASH, 800, 80000",
        "smallIds, HASH, 800, 8000", "shortIds, HASH, 800, 8000", "counter, HASH, 800, 8000"
    })
    void theWeightsAddUpToThoseThatArrivedBehindAnySampler(String before, By by, int sent, double weight)
            throws Exception {
        Random random = new Random(76);
        long tenth = 0xE6_6666_6666_6666L;
        Span[] spans = IntStream.range(1, 8_001).mapToObj(number -> switch (before) {
            case "none" -> spanOf(random.nextLong(), random.nextLong(), "");
            case "consistent" -> spanOf(random.nextLong(), random.nextLong(tenth, RANDOM_VALUES), "ot=th:e666");
            case "explicit" -> spanOf(random.nextLong(), random.nextLong(),
                    "ot=th:e666;rv:" + Long.toHexString(random.nextLong(tenth, RANDOM_VALUES)));
            case "smallIds" -> spanOf(random.nextLong(), random.nextLong(RANDOM_VALUES / 2), "");
            case "shortIds" -> spanOf(0, random.nextLong(), "");
            default -> spanOf(number, 7, "");
        }).toArray(Span[]::new);

        List<String> states = states(sent(new TraceSampler(0.1, by), spans));

        assertThat(states.size()).isCloseTo(sent, withinPercentage(10));
        assertThat(states.stream().map(state -> state.getBytes(UTF_8))
                .mapToDouble(state -> SamplingThreshold.adjustedCount(SamplingThreshold.of(state, 0, state.length)))
                .sum()).isCloseTo(weight, withinPercentage(10));
    }

    /// An SDK has kept 8,000 traces, and each share is that of a node which forwards to the next one.
    @ParameterizedTest
    @CsvSource({
        "'', 0.2 0.2, 1600, 8000", "'', 0.2 0.5, 1600, 8000", "'', 0.5 0.2, 1600, 8000",
        "'', 0.4 0.8 0.2, 1600, 8000", "ot=th:c, 0.5 0.2, 1600, 32000",
        "ot=th:c;rv:d0000000000000, 0.2 0.2, 1600, 32000"
    })
    void nodesInARowSendTheSmallestShareWithTheWeightsThatArrived(String before, String shares, int sent, double weight)
            throws Exception {
        Random random = new Random(76);
        Span[] spans = IntStream.range(0, 8_000)
                .mapToObj(_ -> spanOf(random.nextLong(), random.nextLong(3 * RANDOM_VALUES / 4, RANDOM_VALUES), before))
                .toArray(Span[]::new);

        for (String share : shares.split(" ", -1)) {
            DecodedBatchRows rows = sent(new TraceSampler(Double.parseDouble(share)), spans);
            DecodedColumn ids = rows.column("trace_id");
            List<String> states = states(rows);
            spans = IntStream.range(0, rows.rows()).mapToObj(row -> span().setTraceState(states.get(row))
                    .setTraceId(ByteString.copyFrom(ids.bytes(), ids.from(row), 16)).build()).toArray(Span[]::new);
        }

        assertThat(spans.length).isCloseTo(sent, withinPercentage(10));
        assertThat(Stream.of(spans).map(span -> span.getTraceState().getBytes(UTF_8))
                .mapToDouble(state -> SamplingThreshold.adjustedCount(SamplingThreshold.of(state, 0, state.length)))
                .sum()).isCloseTo(weight, withinPercentage(10));
    }

    /// Otherwise the Collector's `probabilistic_sampler` takes the threshold for false, and drops the span.
    @Test
    void aHashGivesASpanARandomnessThatReachesItsThreshold() throws Exception {
        assertThat(states(sent(new TraceSampler(0.25, By.HASH), spanOf(1, 3, ""))))
                .containsExactly("ot=rv:c0000000000000;th:c,openwit=th:c");
        assertThat(states(sent(new TraceSampler(0.25, By.HASH), IntStream.range(1, 40)
                .mapToObj(first -> spanOf(first, 0xC0_0000_0000_0000L, "ot=th:8")).toArray(Span[]::new))))
                .containsOnly("ot=rv:f0000000000000;th:e,openwit=th:c");
    }

    /// Nodes of different releases must choose the same traces.
    @Test
    void theHashNeverChangesAndLogsFollowTheirSpans() throws Exception {
        TraceSampler quarter = new TraceSampler(0.25, By.HASH);
        Span[] spans = LongStream.range(0, 24).mapToObj(last -> spanOf(1, last, "")).toArray(Span[]::new);
        LogRecord[] records =
                Stream.of(spans).map(span -> log().setTraceId(span.getTraceId()).build()).toArray(LogRecord[]::new);

        for (DecodedBatchRows rows : List.of(sent(quarter, spans), sent(quarter, Signal.LOGS, logs(records), 24))) {
            DecodedColumn ids = rows.column("trace_id");
            assertThat(IntStream.range(0, rows.rows()).map(row -> ids.bytes()[ids.from(row) + 15]))
                    .containsExactly(3, 6, 7, 11, 16, 19, 20);
        }
    }

    private static Span spanOf(long first, long last, String state) {
        byte[] id = ByteBuffer.allocate(16).putLong(first).putLong(last).array();
        return span().setTraceId(ByteString.copyFrom(id)).setTraceState(state).build();
    }

    private static DecodedBatchRows sent(RowCondition sampler, Span... spans) throws Exception {
        return sent(sampler, Signal.TRACES, traces(spans), spans.length);
    }

    private static DecodedBatchRows sent(RowCondition sampler, Signal signal, MessageLite request, int rows)
            throws Exception {
        BitSet wanted = new BitSet();
        wanted.set(0, rows);
        SelectedRows selected = new FrameDuplicateRemover().of(
                signal, new Reading(signal).read(request).seal().rows(), wanted,
                new OutputRowSelection(Set.of(signal), Set.of(), List.of(sampler)));
        return new SealedBatchDecoder(64 << 20).open(signal, selected.sealed());
    }

    private static List<String> states(DecodedBatchRows rows) {
        DecodedColumn states = rows.column("trace_state");
        return IntStream.range(0, rows.rows())
                .mapToObj(row -> states.isNull(row)
                        ? ""
                        : new String(states.bytes(), states.from(row), states.length(row), UTF_8))
                .toList();
    }
}
