package io.openwit.otlp.generate;

import static io.openwit.otlp.generate.GeneratedTexts.utf8;

import java.util.stream.Stream;

/// Writes spans, with their fields from last to first. All spans of a trace are children of its root. Not thread-safe.
record SpanGenerator(byte[] run, OtlpGenerator.Timeline timeline, RowRandom random, GeneratedTrace trace,
        int spansPerError) {
    private static final int SPAN = 2;
    private static final int TRACE_ID = 1;
    private static final int SPAN_ID = 2;
    private static final int PARENT_SPAN_ID = 4;
    private static final int NAME = 5;
    private static final int KIND = 6;
    private static final int START = 7;
    private static final int END = 8;
    private static final int ATTRIBUTES = 9;
    private static final int EVENTS = 11;
    private static final int STATUS = 15;
    private static final int FLAGS = 16;
    private static final byte[] EVENT_NAME = utf8("exception");
    private static final byte[] EVENT_ATTRIBUTE =
            GeneratedAttributeWriter.prepared("exception.type", "java.net.SocketTimeoutException");
    private static final byte[] ERROR_MESSAGE = utf8("upstream did not answer in time");
    private static final byte[] PATH = utf8("/api/v2/customers/current/orders/");
    private static final byte[] PATH_END = utf8("/payments");

    /// The most common names come first.
    private static final byte[][] NAMES = Stream.of(
            "GET /products/{product}", "HGETALL session", "oteldemo.Currency/Convert", "SELECT products",
            "GET /", "oteldemo.Cart/GetCart", "publish events", "oteldemo.Catalog/GetProduct", "GET /cart",
            "SELECT orders", "GET /search", "oteldemo.Ads/GetAds", "render page", "EXPIRE session",
            "oteldemo.Catalog/ListProducts", "GET /recommendations", "POST /cart", "resolve feature flag",
            "oteldemo.Cart/AddItem", "GET /orders/{order}", "SELECT prices", "process events",
            "oteldemo.Recommendation/List", "POST /checkout", "INSERT order_items", "oteldemo.Payment/Charge",
            "oteldemo.Shipping/GetQuote", "UPDATE inventory", "POST /login", "SELECT users",
            "authorise payment", "oteldemo.Email/SendConfirmation", "INSERT orders", "GET /users/{user}",
            "POST /payments", "oteldemo.Shipping/ShipOrder", "DELETE /cart/{item}", "DEL session",
            "GET /health", "COMMIT")
            .map(GeneratedTexts::utf8)
            .toArray(byte[][]::new);

    void write(ReverseProtobufWriter out, long row) {
        random.row(row);
        trace.turnTo(row);
        int mark = out.mark();
        long start = timeline.of(row, random);
        long end = start + 50_000 + random.skewedBelow(500_000_000);
        // The clocks of most SDKs count in microseconds.
        if (random.below(8) != 0) {
            start -= start % 1_000;
            end -= end % 1_000;
        }
        boolean failed = random.below(spansPerError) == 0;
        out.fixed32(FLAGS, 0x101);
        if (failed) {
            int status = out.mark();
            out.number(3, 2);
            out.string(2, ERROR_MESSAGE);
            out.nested(STATUS, status);
            int event = out.mark();
            out.string(3, EVENT_ATTRIBUTE);
            out.string(2, EVENT_NAME);
            out.fixed64(1, end - 1_000);
            out.nested(EVENTS, event);
        }
        writeAttributes(out, row);
        out.fixed64(END, end);
        out.fixed64(START, start);
        out.number(KIND, 1 + random.below(5));
        out.string(NAME, NAMES[random.skewedBelow(NAMES.length)]);
        if (row != trace.root()) {
            out.id8(PARENT_SPAN_ID, trace.spanId(trace.root()));
        }
        out.id8(SPAN_ID, trace.spanId(row));
        trace.writeId(out, TRACE_ID);
        out.nested(SPAN, mark);
    }

    private void writeAttributes(ReverseProtobufWriter out, long row) {
        GeneratedAttributeWriter.integer(out, ATTRIBUTES, GeneratedTexts.LOAD_SEQ, row);
        out.string(ATTRIBUTES, run);
        out.string(ATTRIBUTES, GeneratedTexts.PROTOCOL_VERSION[random.below(GeneratedTexts.PROTOCOL_VERSION.length)]);
        trace.writeClientAddress(out, ATTRIBUTES);
        out.string(ATTRIBUTES, GeneratedTexts.USER_AGENT[random.below(GeneratedTexts.USER_AGENT.length)]);
        int path = out.mark();
        out.raw(PATH_END);
        out.decimal(trace.random().below(1_000_000_000));
        out.raw(PATH);
        GeneratedAttributeWriter.text(out, ATTRIBUTES, GeneratedTexts.URL_PATH, path);
        out.string(ATTRIBUTES, GeneratedTexts.SERVER_ADDRESS[random.below(GeneratedTexts.SERVER_ADDRESS.length)]);
        out.string(ATTRIBUTES, GeneratedTexts.STATUS_CODE[random.skewedBelow(GeneratedTexts.STATUS_CODE.length)]);
        out.string(ATTRIBUTES, GeneratedTexts.ROUTE[random.skewedBelow(GeneratedTexts.ROUTE.length)]);
        out.string(ATTRIBUTES, GeneratedTexts.METHOD[random.below(GeneratedTexts.METHOD.length)]);
    }
}
