package io.openwit.otlp.generate;

import io.openwit.model.Signal;

/// Writes OTLP export requests with unique rows as protobuf. It makes no message objects, and reuses its memory. Not
/// thread-safe.
///
/// A row is a log record (about 513 bytes, 8 attributes), a span (about 469 bytes, 10 attributes) or a metric point of
/// one of the five kinds (about 326 bytes, 6 attributes). Each row has the string `load.run` and the integer
/// `load.seq`, its number in its signal, so that SQL can tell which rows have arrived. The bytes depend only on the
/// constructor's values, the signal, the first row and the number of rows.
///
/// Rows repeat one another about as much as captured telemetry does. `CapturedTelemetryTest` measures how much that is.
public final class OtlpGenerator {
    public static final int SPANS_PER_ERROR = 32;

    private static final int MAX_RESOURCES_PER_REQUEST = 4;
    private static final int ROWS_PER_RESOURCE = 50;
    private static final int MAX_ROW_BYTES = 2_048;
    private static final int ENVELOPE_BYTES = 2_048;

    private final RowRandom random;
    private final LogGenerator logs;
    private final SpanGenerator spans;
    private final MetricPointGenerator points;
    private final ReverseProtobufWriter out;

    /// The times of the rows. Rows follow one another at equal distances, with a jitter below the distance. All times
    /// are odd, so that each has digits below the microsecond, and a node recognises a request that is sent again.
    ///
    /// @param startNanos of row 0, since 1970
    /// @param nanosPerRow 1 or more
    record Timeline(long startNanos, long nanosPerRow) {
        long of(long row, RowRandom random) {
            return startNanos + row * nanosPerRow + Math.unsignedMultiplyHigh(random.next(), nanosPerRow) | 1;
        }
    }

    /// @param runId value of `load.run` in every row; ASCII
    /// @param startNanos time of row 0, since 1970
    /// @param nanosPerRow distance between two rows, 1 or more
    public OtlpGenerator(String runId, long seed, long startNanos, long nanosPerRow) {
        this(runId, seed, startNanos, nanosPerRow, SPANS_PER_ERROR);
    }

    public OtlpGenerator(String runId, long seed, long startNanos, long nanosPerRow, int spansPerError) {
        long seedOfRun = seed ^ (long) runId.hashCode() << 32;
        random = new RowRandom(seedOfRun);
        byte[] run = GeneratedAttributeWriter.prepared("load.run", runId);
        Timeline timeline = new Timeline(startNanos | 1, Math.max(nanosPerRow, 1));
        GeneratedTrace trace = new GeneratedTrace(new RowRandom(~seedOfRun));
        logs = new LogGenerator(run, timeline, random, trace);
        spans = new SpanGenerator(run, timeline, random, trace, spansPerError);
        points = new MetricPointGenerator(run, timeline, random);
        out = new ReverseProtobufWriter(64 * 1_024);
    }

    /// Writes one export request, and overwrites the last one.
    ///
    /// @param firstRow number of its first row; the others follow
    /// @param rows 1 or more
    public void write(Signal signal, long firstRow, int rows) {
        out.clear();
        out.ensure(ENVELOPE_BYTES + rows * 700);
        int resources = Math.clamp(rows / ROWS_PER_RESOURCE, 1, MAX_RESOURCES_PER_REQUEST);
        for (int i = resources - 1; i >= 0; i--) {
            long from = firstRow + (long) rows * i / resources;
            long to = firstRow + (long) rows * (i + 1) / resources;
            writeResource(signal, from, to);
        }
    }

    /// The array that contains the request. Valid until the next [#write]; must not be changed.
    public byte[] array() {
        return out.array();
    }

    /// The start of the request in [#array].
    public int offset() {
        return out.offset();
    }

    /// The length of the request in bytes.
    public int length() {
        return out.length();
    }

    /// Writes a `ResourceLogs`, `ResourceSpans` or `ResourceMetrics`. They have the same field numbers: resource = 1,
    /// scope = 2 { scope = 1, rows = 2 }.
    private void writeResource(Signal signal, long from, long to) {
        int mark = out.mark();
        int resource = (int) Long.remainderUnsigned(random.numberOf(from), GeneratedTexts.RESOURCES.length);
        switch (signal) {
            case LOGS -> {
                for (long row = to - 1; row >= from; row--) {
                    out.ensure(MAX_ROW_BYTES);
                    logs.write(out, row);
                }
            }
            case TRACES -> {
                for (long row = to - 1; row >= from; row--) {
                    out.ensure(MAX_ROW_BYTES);
                    spans.write(out, row);
                }
            }
            case METRICS -> {
                points.collect(from, resource);
                for (long last = to - 1; last >= from;) {
                    long first = Math.max(from, MetricPointGenerator.firstOfMetric(last));
                    out.ensure(MAX_ROW_BYTES * (int) (last - first + 1));
                    points.writeMetric(out, first, last);
                    last = first - 1;
                }
            }
        }
        out.ensure(ENVELOPE_BYTES);
        out.string(1, GeneratedTexts.SCOPE);
        out.nested(2, mark);
        out.string(1, GeneratedTexts.RESOURCES[resource]);
        out.nested(1, mark);
    }
}
