package io.openwit.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.Span;
import io.openwit.cli.load.GeneratedRowRange;
import io.openwit.cli.load.LoadOptions;
import io.openwit.model.Signal;
import io.openwit.otlp.generate.OtlpGenerator;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReceivedSpanCheckerTest {
    private static final int ROWS = 3_000;

    private final LoadOptions load = LoadOptions.to("127.0.0.1:1", LoadOptions.Protocol.HTTP).seed(7);
    private final ReceivedSpanChecker sent = new ReceivedSpanChecker();

    @Test
    void aTraceWithAnErrorIsIncompleteUntilItsLastSpanHasArrived() throws Exception {
        OtlpGenerator generator = load.generator(1);
        generator.write(Signal.TRACES, 0, ROWS);
        List<Span> spans = ExportTraceServiceRequest
                .parseFrom(ByteBuffer.wrap(generator.array(), generator.offset(), generator.length()))
                .getResourceSpansList().stream().flatMap(each -> each.getScopeSpans(0).getSpansList().stream())
                .toList();
        List<Span> failed = spans.stream().filter(span -> span.getStatus().getCodeValue() == 2).toList();
        int traces = (int) failed.stream().map(Span::getTraceId).distinct().count();
        List<GeneratedRowRange> all = List.of(new GeneratedRowRange(0, ROWS - 1));

        for (Span span : spans) {
            if (!span.equals(failed.getFirst())) {
                sent.read(span.toByteString().newCodedInput());
            }
        }
        assertThat(sent.tracesWithErrors(load, all)).isEqualTo(new ReceivedSpanChecker.Traces(traces, 1));

        sent.read(failed.getFirst().toByteString().newCodedInput());
        assertThat(sent.tracesWithErrors(load, all)).isEqualTo(new ReceivedSpanChecker.Traces(traces, 0));
    }
}
