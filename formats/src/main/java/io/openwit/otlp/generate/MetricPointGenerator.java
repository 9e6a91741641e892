package io.openwit.otlp.generate;

import static io.openwit.otlp.generate.GeneratedTexts.utf8;

import java.util.Arrays;
import java.util.Collections;
import java.util.stream.Stream;

/// Writes metrics and their points, with their fields from last to first. Of every 20 rows, 5 are points of a gauge, 6
/// of a sum, 6 of a histogram, 2 of an exponential histogram and 1 of a summary. Not thread-safe.
///
/// The points that a resource collects at one time share that time, their pod and their server. A metric has a dozen
/// series in each pod.
final class MetricPointGenerator {
    private static final int METRIC = 2;
    private static final int TIME = 3;
    private static final int START = 2;
    private static final int COUNT = 4;
    private static final int SUM_OF_VALUES = 5;
    private static final int DELTA = 1;
    private static final int CUMULATIVE = 2;
    private static final int PERIOD = 20;
    private static final int NAMES_PER_KIND = 4;
    private static final int SERIES = 12;

    private static final Kind[] KIND_OF_ROW = Stream.of(Kind.values())
            .flatMap(kind -> Collections.nCopies(kind.behind - kind.first, kind).stream())
            .toArray(Kind[]::new);

    private static final byte[][] HISTOGRAM_BOUNDS = {
        packed(5, 10, 25, 50, 75, 100, 250, 500, 1_000, 2_500),
        packed(0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5),
    };
    private static final int HISTOGRAM_BUCKETS = 11;
    private static final int EXPONENTIAL_BUCKETS = 24;
    private static final int MAX_FILLED_BUCKETS = 6;
    private static final double[] QUANTILES = {0.5, 0.9, 0.99};

    /// The five kinds of metric. `field` is the kind's field number in `Metric`, and `attributes` is the number of the
    /// attributes in its point.
    private enum Kind {
        GAUGE(0, 5, 5, 7, "system.memory.usage", "process.open_file_descriptors", "jvm.memory.used", "queue.depth"),
        SUM(5, 11, 7, 7, "http.server.requests", "process.cpu.time", "network.io", "orders.placed"),
        HISTOGRAM(11, 17, 9, 9, "http.server.request.duration", "db.client.operation.duration", "rpc.server.duration",
                "messaging.process.duration"),
        EXPONENTIAL(17, 19, 10, 1, "http.client.request.duration", "cache.load.duration", "payment.duration",
                "checkout.duration"),
        SUMMARY(19, 20, 11, 7, "gc.pause", "legacy.request.latency", "batch.duration", "render.time");

        private final int first;
        private final int behind;
        private final int field;
        private final int attributes;
        private final byte[][] names;

        Kind(int first, int behind, int field, int attributes, String... names) {
            this.first = first;
            this.behind = behind;
            this.field = field;
            this.attributes = attributes;
            this.names = Stream.of(names).map(GeneratedTexts::utf8).toArray(byte[][]::new);
        }
    }

    private static final byte[] DESCRIPTION = utf8("Measured by the load that OpenWit makes for itself");
    private static final byte[] UNIT = utf8("ms");

    private final byte[] run;
    private final OtlpGenerator.Timeline timeline;
    private final RowRandom random;
    private final long[] buckets = new long[Math.max(HISTOGRAM_BUCKETS, EXPONENTIAL_BUCKETS)];

    // The resource and the time of the points that are being collected.
    private int resource;
    private long collectedNanos;

    MetricPointGenerator(byte[] run, OtlpGenerator.Timeline timeline, RowRandom random) {
        this.run = run;
        this.timeline = timeline;
        this.random = random;
    }

    /// The first row of the metric that `row` is a point of.
    static long firstOfMetric(long row) {
        int inPeriod = (int) (row % PERIOD);
        return row - inPeriod + KIND_OF_ROW[inPeriod].first;
    }

    /// Starts the points that one resource collects at one time.
    ///
    /// @param firstRow number of the first point
    /// @param resource index in [GeneratedTexts#RESOURCES]
    void collect(long firstRow, int resource) {
        this.resource = resource;
        random.row(firstRow);
        collectedNanos = timeline.of(firstRow, random);
    }

    /// Writes one metric with the points that are being collected.
    ///
    /// @param first and `last` are rows of the same metric, both inclusive
    void writeMetric(ReverseProtobufWriter out, long first, long last) {
        Kind kind = KIND_OF_ROW[(int) (first % PERIOD)];
        int mark = out.mark();
        switch (kind) {
            case GAUGE, SUMMARY -> {
            }
            case SUM -> {
                out.number(3, 1);
                out.number(2, CUMULATIVE);
            }
            case HISTOGRAM -> out.number(2, CUMULATIVE);
            case EXPONENTIAL -> out.number(2, DELTA);
        }
        int name = (int) (first / PERIOD % NAMES_PER_KIND);
        for (long row = last; row >= first; row--) {
            writePoint(out, kind, name, row);
        }
        out.nested(kind.field, mark);
        out.string(3, UNIT);
        out.string(2, DESCRIPTION);
        out.string(1, kind.names[name]);
        out.nested(METRIC, mark);
    }

    private void writePoint(ReverseProtobufWriter out, Kind kind, int name, long row) {
        random.row(row);
        int mark = out.mark();
        writeAttributes(out, kind.attributes, row);
        switch (kind) {
            case GAUGE -> out.real(4, random.below(10) < 3 ? 0 : random.logUniform(30));
            case SUM -> out.fixed64(6, row * 3 + random.below(3));
            case HISTOGRAM -> writeHistogram(out, HISTOGRAM_BOUNDS[name % HISTOGRAM_BOUNDS.length]);
            case EXPONENTIAL -> writeExponential(out);
            case SUMMARY -> writeSummary(out);
        }
        out.fixed64(TIME, collectedNanos);
        out.fixed64(START, timeline.startNanos());
        out.nested(1, mark);
    }

    private void writeAttributes(ReverseProtobufWriter out, int field, long row) {
        GeneratedAttributeWriter.integer(out, field, GeneratedTexts.LOAD_SEQ, row);
        out.string(field, run);
        out.string(field, GeneratedTexts.SERVER_ADDRESS[resource % GeneratedTexts.SERVER_ADDRESS.length]);
        out.string(field, GeneratedTexts.POD[resource]);
        int series = (int) (row % SERIES);
        out.string(field, GeneratedTexts.ROUTE[series]);
        out.string(field, GeneratedTexts.METHOD[series % GeneratedTexts.METHOD.length]);
    }

    private void writeHistogram(ReverseProtobufWriter out, byte[] bounds) {
        long count = drawBuckets(HISTOGRAM_BUCKETS);
        out.real(12, 4_000 + random.below(1_000));
        out.real(11, random.below(5_000) / 1_000.0);
        if (random.below(4) == 0) {
            int exemplar = out.mark();
            out.id16(5, random.next() | 1, random.next());
            out.id8(4, random.next() | 1);
            out.real(3, random.below(5_000));
            out.fixed64(2, collectedNanos);
            out.nested(8, exemplar);
        }
        out.string(7, bounds);
        int packed = out.mark();
        for (int i = HISTOGRAM_BUCKETS - 1; i >= 0; i--) {
            out.fixed64Bytes(buckets[i]);
        }
        out.nested(6, packed);
        out.real(SUM_OF_VALUES, count * 37.5);
        out.fixed64(COUNT, count);
    }

    private void writeExponential(ReverseProtobufWriter out) {
        long zeros = random.below(10);
        long count = drawBuckets(EXPONENTIAL_BUCKETS);
        out.real(14, 0.001);
        out.real(13, 4_000 + random.below(1_000));
        out.real(12, 0);
        int positive = out.mark();
        for (int i = EXPONENTIAL_BUCKETS - 1; i >= 0; i--) {
            out.varint(buckets[i]);
        }
        out.nested(2, positive);
        out.zigzag(1, random.below(40) - 20);
        out.nested(8, positive);
        out.fixed64(7, zeros);
        out.zigzag(6, 3);
        out.real(SUM_OF_VALUES, count * 12.25);
        out.fixed64(COUNT, count + zeros);
    }

    private void writeSummary(ReverseProtobufWriter out) {
        for (int i = QUANTILES.length - 1; i >= 0; i--) {
            int quantile = out.mark();
            out.real(2, (i + 1) * 10 + random.below(10_000) / 1_000.0);
            out.real(1, QUANTILES[i]);
            out.nested(6, quantile);
        }
        out.real(SUM_OF_VALUES, random.below(1_000_000));
        out.fixed64(COUNT, 1 + random.below(10_000));
    }

    /// Fills a few neighbouring buckets and leaves the others at zero, because real measurements lie close together.
    private long drawBuckets(int number) {
        Arrays.fill(buckets, 0);
        int filled = 1 + random.below(MAX_FILLED_BUCKETS);
        int first = random.below(number - filled + 1);
        long sum = 0;
        for (int i = first; i < first + filled; i++) {
            buckets[i] = 1 + random.logUniform(12);
            sum += buckets[i];
        }
        return sum;
    }

    private static byte[] packed(double... values) {
        ReverseProtobufWriter out = new ReverseProtobufWriter(values.length * 8);
        for (int i = values.length - 1; i >= 0; i--) {
            out.fixed64Bytes(Double.doubleToRawLongBits(values[i]));
        }
        return out.array();
    }
}
