package io.openwit.otlp.generate;

import static io.openwit.otlp.generate.GeneratedTexts.utf8;

/// Writes log records, with their fields from last to first. Not thread-safe.
record LogGenerator(byte[] run, OtlpGenerator.Timeline timeline, RowRandom random, GeneratedTrace trace) {
    private static final int RECORD = 2;
    private static final int TIME = 1;
    private static final int SEVERITY_NUMBER = 2;
    private static final int SEVERITY_TEXT = 3;
    private static final int BODY = 5;
    private static final int ATTRIBUTES = 6;
    private static final int FLAGS = 8;
    private static final int TRACE_ID = 9;
    private static final int SPAN_ID = 10;
    private static final int OBSERVED_TIME = 11;
    private static final int DEBUG = 5;
    private static final int INFO = 9;
    private static final int WARN = 13;
    private static final int ERROR = 17;
    private static final byte[] DEBUG_TEXT = utf8("DEBUG");
    private static final byte[] INFO_TEXT = utf8("INFO");
    private static final byte[] WARN_TEXT = utf8("WARN");
    private static final byte[] ERROR_TEXT = utf8("ERROR");

    void write(ReverseProtobufWriter out, long row) {
        random.row(row);
        trace.turnTo(row);
        int mark = out.mark();
        long time = timeline.of(row, random);
        // An SDK observes a record when the record is made. Source: OpenTelemetry specification, "Field:
        // ObservedTimestamp".
        out.fixed64(OBSERVED_TIME, time);
        if (trace.random().below(4) != 0) {
            out.id8(SPAN_ID, trace.spanId(random.below(4) == 0 ? row : trace.root()));
            trace.writeId(out, TRACE_ID);
            out.fixed32(FLAGS, 1);
        }
        writeAttributes(out, row);
        writeBody(out);
        writeSeverity(out);
        out.fixed64(TIME, time);
        out.nested(RECORD, mark);
    }

    /// All records of a trace have the same request attributes. Only the duration differs.
    private void writeAttributes(ReverseProtobufWriter out, long row) {
        RowRandom request = trace.random();
        GeneratedAttributeWriter.integer(out, ATTRIBUTES, GeneratedTexts.LOAD_SEQ, row);
        out.string(ATTRIBUTES, run);
        GeneratedAttributeWriter.real(out, ATTRIBUTES, GeneratedTexts.DURATION, random.logUniform(11));
        int user = out.mark();
        out.hex(RowRandom.mix(request.below(1_000_000)));
        GeneratedAttributeWriter.text(out, ATTRIBUTES, GeneratedTexts.USER_ID, user);
        trace.writeClientAddress(out, ATTRIBUTES);
        out.string(ATTRIBUTES, GeneratedTexts.STATUS_CODE[request.skewedBelow(GeneratedTexts.STATUS_CODE.length)]);
        out.string(ATTRIBUTES, GeneratedTexts.ROUTE[request.skewedBelow(GeneratedTexts.ROUTE.length)]);
        out.string(ATTRIBUTES, GeneratedTexts.METHOD[request.below(GeneratedTexts.METHOD.length)]);
    }

    private void writeBody(ReverseProtobufWriter out) {
        GeneratedTexts.Line line = GeneratedTexts.LINES[random.skewedBelow(GeneratedTexts.LINES.length)];
        int mark = out.mark();
        out.raw(line.ending());
        out.decimal(random.skewedBelow(1_000_000));
        out.raw(line.middle());
        out.hex(trace.random().next());
        out.raw(line.opening());
        out.nested(1, mark);
        out.nested(BODY, mark);
    }

    private void writeSeverity(ReverseProtobufWriter out) {
        int drawn = random.below(32);
        int severity = drawn < 24 ? INFO : drawn < 27 ? DEBUG : drawn < 31 ? WARN : ERROR;
        out.string(SEVERITY_TEXT, severity == INFO ? INFO_TEXT
                : severity == DEBUG ? DEBUG_TEXT : severity == WARN ? WARN_TEXT : ERROR_TEXT);
        out.number(SEVERITY_NUMBER, severity);
    }
}
