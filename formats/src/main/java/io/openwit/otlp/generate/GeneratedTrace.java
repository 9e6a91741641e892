package io.openwit.otlp.generate;

/// The trace of a row, with the values that its log records and spans share. Holds one trace at a time. Not
/// thread-safe.
///
/// Every sixth row begins a trace, as its root. Each row in between joins one of the eight traces that began last, so
/// traces mix as on a server that handles several requests at once. A log record and a span with the same number belong
/// to the same trace.
final class GeneratedTrace {
    private static final int ROWS = 6;
    private static final int OPEN = 8;

    private final RowRandom random;
    private long root;
    private long idHigh;
    private long idLow;
    private int client;

    /// @param random used only by this object
    GeneratedTrace(RowRandom random) {
        this.random = random;
    }

    /// Switches to the trace of `row`.
    void turnTo(long row) {
        long newest = row / ROWS;
        if (row == newest * ROWS) {
            root = row;
        } else {
            // The first rows of a run have fewer traces to join.
            random.row(row);
            root = (newest - random.below((int) Math.min(newest + 1, OPEN))) * ROWS;
        }
        random.row(root);
        idHigh = random.next() | 1;
        idLow = random.next();
        client = random.below(1 << 24);
    }

    /// The row that began the trace.
    long root() {
        return root;
    }

    /// Numbers that are equal for every row of the trace, if each row draws them in the same order.
    RowRandom random() {
        return random;
    }

    /// The id of the span in `row`. No two rows of a run have the same id, because [RowRandom#mix] is reversible.
    long spanId(long row) {
        return random.numberOf(row);
    }

    void writeId(ReverseProtobufWriter out, int field) {
        out.id16(field, idHigh, idLow);
    }

    void writeClientAddress(ReverseProtobufWriter out, int field) {
        int mark = out.mark();
        GeneratedTexts.writeAddress(out, client);
        GeneratedAttributeWriter.text(out, field, GeneratedTexts.CLIENT_ADDRESS, mark);
    }
}
