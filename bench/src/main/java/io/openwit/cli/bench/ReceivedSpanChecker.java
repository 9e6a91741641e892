package io.openwit.cli.bench;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnknownFieldSet;
import io.openwit.cli.demo.OtlpRowCounter;
import io.openwit.cli.load.GeneratedRowRange;
import io.openwit.cli.load.LoadOptions;
import io.openwit.encoding.OtlpTags.SpanTag;
import io.openwit.encoding.OtlpTags.StatusTag;
import io.openwit.model.Signal;
import io.openwit.otlp.generate.OtlpGenerator;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/// The spans that have reached a benchmark's sink. Thread-safe.
final class ReceivedSpanChecker implements OtlpRowCounter.RowReader {
    private static final int STATUS_ERROR = 2;

    private final Set<Long> ids = ConcurrentHashMap.newKeySet();

    /// @param incomplete how many of them lack a span in the sink
    record Traces(int all, int incomplete) {}

    /// @param trace the first half of its id
    private record Span(long trace, long id, boolean isError) {
        static Span read(CodedInputStream in) throws IOException {
            long trace = 0;
            long id = 0;
            boolean isError = false;
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                switch (tag) {
                    case SpanTag.TRACE_ID -> trace = in.readByteBuffer().getLong();
                    case SpanTag.SPAN_ID -> id = in.readByteBuffer().getLong();
                    case SpanTag.STATUS -> isError = UnknownFieldSet.parseFrom(in.readBytes())
                            .getField(StatusTag.CODE >>> 3).getVarintList().contains((long) STATUS_ERROR);
                    default -> in.skipField(tag);
                }
            }
            return new Span(trace, id, isError);
        }
    }

    @Override
    public void read(CodedInputStream span) throws IOException {
        ids.add(Span.read(span).id);
    }

    /// The traces that have a span with an error among some rows of a load.
    Traces tracesWithErrors(LoadOptions load, List<GeneratedRowRange> ranges) throws IOException {
        Set<Long> withErrors = new HashSet<>();
        generateAgain(load, ranges, span -> {
            if (span.isError) {
                withErrors.add(span.trace);
            }
        });
        Set<Long> incomplete = new HashSet<>();
        generateAgain(load, ranges, span -> {
            if (withErrors.contains(span.trace) && !ids.contains(span.id)) {
                incomplete.add(span.trace);
            }
        });
        return new Traces(withErrors.size(), incomplete.size());
    }

    private static void generateAgain(LoadOptions load, List<GeneratedRowRange> ranges, Consumer<Span> spans)
            throws IOException {
        OtlpGenerator generator = load.generator(0);
        OtlpRowCounter reader = new OtlpRowCounter(Signal.TRACES, Optional.of(in -> spans.accept(Span.read(in))));
        for (GeneratedRowRange range : ranges) {
            for (long row = range.first(); row <= range.last(); row += 1_000) {
                generator.write(Signal.TRACES, row, (int) Math.min(1_000, range.last() + 1 - row));
                reader.count(CodedInputStream.newInstance(generator.array(), generator.offset(), generator.length()));
            }
        }
    }
}
