package io.openwit.cli.bench;

import static io.openwit.cli.bench.BenchTable.format;

import com.sun.management.ThreadMXBean;
import io.openwit.columnar.bytes.Bytes;
import io.openwit.encoding.ByteSink;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.loglines.NdjsonTranscoder;
import io.openwit.model.Batch;
import io.openwit.model.Signal;
import io.openwit.otlp.answer.RequestRowOutcomes;
import io.openwit.otlp.generate.LoadRequestFormat;
import io.openwit.rules.AttributeNormalisation;
import io.openwit.rules.AttributeTypeCounts;
import io.openwit.rules.DeclaredAttributeSchema;
import io.openwit.rules.DeclaredAttributeSchema.Declared;
import io.openwit.rules.DeclaredAttributeSchema.Type;
import io.openwit.rules.DeclaredAttributeSchema.Unknown;
import io.openwit.rules.RedactionRules;
import io.openwit.rules.RowRules;
import io.openwit.rules.RowShaping;
import io.openwit.rules.RowShaping.DiscardRule;
import io.openwit.rules.RowShaping.ParseRule;
import io.openwit.rules.RowShaping.Rows;
import io.openwit.rules.RowShaping.SetRule;
import io.openwit.rules.RowShaping.SetValue;
import io.openwit.rules.condition.Condition;
import io.openwit.rules.redact.SensitiveKind;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// The benchmark of `bench decode`.
record DecodeBench(Duration time, Consumer<String> progress) {
    private static final int REQUESTS = 8;
    private static final int ROWS_PER_REQUEST = 1_000;
    private static final double ROWS = REQUESTS * ROWS_PER_REQUEST;

    private static final int ROOM = 128 << 10;

    /// Two equal decoders differ by up to 30 ns a row, so the cost of rules is the median of so many pairs.
    private static final int PAIRS = 7;

    /// Number of declared attributes, and of renamed ones.
    private static final int RULES = 20;

    private static final Rows ALL_ROWS = new Rows(Optional.empty(), Optional.empty());

    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    /// The time and the allocated bytes for one row.
    private record Cost(double nanos, double bytes) {}

    BenchTable run() {
        BenchTable table = new BenchTable(
                "from OTLP to batches on one thread; a row is a log record, a span or a metric point");
        for (Signal signal : Signal.values()) {
            progress.accept("reading " + signal.label());
            run(table, signal);
        }
        return table;
    }

    private void run(BenchTable table, Signal signal) {
        byte[][] requests = BenchBatches.requests(signal, REQUESTS, ROWS_PER_REQUEST);
        double otlp = Stream.of(requests).mapToInt(request -> request.length - Bytes.SLACK).sum();
        BenchBatches.Decoder decoder = new BenchBatches.Decoder(signal, RowRules.NONE);
        Cost reading = afterWarmUp(() -> cost(() -> decoder.read(requests)));
        Cost sealing = afterWarmUp(() -> cost(decoder::seal));
        Batch sealed = decoder.seal();
        double target = signal == Signal.METRICS ? 230 : 300;
        String name = signal.label();
        table.add(name + ": read into columns, fingerprints included", "%,.0f ns a row, %,.0f rows/s",
                reading.nanos, 1e9 / reading.nanos)
                .target(format("<= %,.0f ns", target), reading.nanos <= target);
        table.add("  allocated", "%.2f B a row", reading.bytes).target("<= 1 B", reading.bytes <= 1);
        double rules = nanosOfRules(signal, requests, DecodeBench::rules);
        table.add("  more with 20 declared and 20 renamed attributes", "%.0f ns of CPU time a row", rules)
                .target("<= 60 ns", rules <= 60);
        AttributeNormalisation all =
                AttributeNormalisation.NONE.with(Optional.empty(), RedactionRules.of(Set.of(SensitiveKind.values())));
        double redaction = nanosOfRules(signal, requests, _ -> new RowRules(Optional.empty(), false, all));
        table.add("  more with all built-in kinds of redact", "%,.0f ns of CPU time a row", redaction)
                .target("<= 1,000 ns", redaction <= 1_000);
        double conditions = nanosOfRules(signal, requests, _ -> discardRules(signal));
        table.add("  more with three conditions of discard", "%.0f ns of CPU time a row", conditions)
                .target("<= 60 ns", conditions <= 60);
        double set = nanosOfRules(signal, requests, _ -> setRules());
        table.add("  more with set, for the resource and the row", "%.0f ns of CPU time a row", set)
                .target("<= 30 ns", set <= 30);
        if (signal == Signal.LOGS) {
            addParse(table);
        }
        table.add("  compressed with LZ4", "%,.0f ns a row", sealing.nanos);
        table.add("  compressed, of " + format("%,.0f B of OTLP a row", otlp / ROWS), "%.1f times smaller",
                otlp / sealed.rows().remaining());
    }

    private static <T> T afterWarmUp(Supplier<T> measurement) {
        var _ = measurement.get();
        return measurement.get();
    }

    private Cost cost(Runnable batch) {
        long bytes = THREADS.getCurrentThreadAllocatedBytes();
        long began = System.nanoTime();
        double rows = 0;
        for (; System.nanoTime() - began < time.toNanos(); rows += ROWS) {
            batch.run();
        }
        return new Cost((System.nanoTime() - began) / rows, (THREADS.getCurrentThreadAllocatedBytes() - bytes) / rows);
    }

    /// Measures what the operator's rules add to the CPU time of a row.
    ///
    /// @param requests of the load generator
    private double nanosOfRules(Signal signal, byte[][] requests, Function<List<AttributeTypeCounts>, RowRules> rules) {
        double[] nanos = new double[PAIRS];
        for (int pair = 0; pair < PAIRS; pair++) {
            BenchBatches.Decoder plain = new BenchBatches.Decoder(signal, RowRules.NONE);
            plain.read(requests);
            BenchBatches.Decoder ruled = new BenchBatches.Decoder(signal, rules.apply(plain.seen.keys()));
            nanos[pair] = new DecodeBench(time.dividedBy(PAIRS), progress)
                    .addedNanos(reading(plain, requests), reading(ruled, requests));
            if (ruled.rejected() > 0) {
                throw new IllegalStateException("the rules reject " + ruled.rejected() + " rows of the generator");
            }
        }
        Arrays.sort(nanos);
        return nanos[PAIRS / 2];
    }

    /// The arrays have room behind the requests, as most of a gateway's have. Rules write there.
    private static Runnable reading(BenchBatches.Decoder decoder, byte[][] requests) {
        List<byte[]> roomy = Stream.of(requests).map(request -> Arrays.copyOf(request, request.length + ROOM)).toList();
        return () -> {
            decoder.begin();
            roomy.forEach(request -> decoder.add(request, request.length - ROOM - Bytes.SLACK));
        };
    }

    /// Compares what `parse` adds to records with a JSON line as their body with what a source takes for these lines.
    private void addParse(BenchTable table) {
        NdjsonTranscoder transcoder = new NdjsonTranscoder();
        ByteSink protobuf = new ByteSink(ByteSink.MAX_BYTES);
        RequestRowOutcomes outcomes = new RequestRowOutcomes();
        byte[][] lines = new byte[REQUESTS][];
        byte[][] bodies = new byte[REQUESTS][];
        for (int i = 0; i < REQUESTS; i++) {
            byte[] text = lines[i] = BenchBatches.requestOf(LoadRequestFormat.JSON_LINES, i);
            transcode(protobuf, () -> transcoder.plainToProtobuf(text, 0, text.length - Bytes.SLACK, protobuf,
                    new RequestRowOutcomes()));
            bodies[i] = Arrays.copyOf(protobuf.array(), protobuf.length() + Bytes.SLACK);
        }
        BenchBatches.Decoder plain = new BenchBatches.Decoder(Signal.LOGS, RowRules.NONE);
        Runnable asLines = () -> {
            plain.begin();
            for (byte[] text : lines) {
                transcode(protobuf,
                        () -> transcoder.toProtobuf(text, 0, text.length - Bytes.SLACK, protobuf, outcomes));
                plain.add(protobuf.array(), protobuf.length());
            }
        };
        Runnable unparsed = reading(plain, bodies);
        Runnable parsed = reading(new BenchBatches.Decoder(Signal.LOGS, parseRules()), bodies);
        double beyondLines = addedNanos(() -> {
            asLines.run();
            unparsed.run();
        }, parsed);
        table.add("  more with parse of a JSON body", "%,.0f ns of CPU time a row", addedNanos(unparsed, parsed));
        table.add("    beyond the cost of the same line at a source", "%+,.0f ns", beyondLines)
                .target("<= 0 ns", beyondLines <= 0);
    }

    private interface Transcoding {
        void run() throws MalformedRequestException;
    }

    private static void transcode(ByteSink into, Transcoding transcoding) {
        into.clear();
        try {
            transcoding.run();
        } catch (MalformedRequestException e) {
            throw new IllegalStateException("a line of the generator cannot be read: " + e.getMessage(), e);
        }
    }

    /// The median of what a row costs more in `other`. Both take turns, because the speed of a shared machine changes
    /// from second to second.
    private double addedNanos(Runnable plain, Runnable other) {
        return afterWarmUp(() -> {
            List<Long> added = new ArrayList<>();
            cost(() -> added.add(cpuNanos(other) - cpuNanos(plain)));
            return added.stream().sorted().toList().get(added.size() / 2) / ROWS;
        });
    }

    private static long cpuNanos(Runnable batch) {
        long before = THREADS.getCurrentThreadCpuTime();
        batch.run();
        return THREADS.getCurrentThreadCpuTime() - before;
    }

    /// Declares and renames all attributes that the rows have, and others up to [#RULES].
    private static RowRules rules(List<AttributeTypeCounts> keys) {
        Map<String, Declared> declared = new HashMap<>();
        Map<String, String> rename = new HashMap<>();
        for (AttributeTypeCounts key : keys) {
            if (key.types().size() == 1 && declared.size() < RULES) {
                Type type = Type.valueOf(key.firstType().toUpperCase(Locale.ROOT));
                declared.put(key.name(), new Declared(type, false, List.of()));
                rename.put(key.name(), "renamed." + key.name());
            }
        }
        for (int i = 0; declared.size() < RULES; i++) {
            declared.put("other." + i, new Declared(Type.STRING, false, List.of()));
            rename.put("other." + i, "renamed.other." + i);
        }
        return new RowRules(
                Optional.of(new DeclaredAttributeSchema(declared, Unknown.KEEP)),
                false,
                new AttributeNormalisation(List.of(), List.of(), rename, AttributeNormalisation.KeyCase.KEEP));
    }

    /// Conditions on a column, a resource and an attribute. No generated row meets one, so each row pays for all.
    private static RowRules discardRules(Signal signal) {
        String ofColumn = switch (signal) {
            case LOGS -> "severity between 1 and 4";
            case TRACES -> "duration_ms > 600000";
            case METRICS -> "regexp_matches(name, '^go_(gc|memstats)_')";
        };
        List<DiscardRule> rules = Stream
                .of(ofColumn, "resource['k8s.namespace.name'] = 'kube-system'",
                        "attributes['http.route'] like '/ping%'")
                .map(text -> Optional.of(Condition.parse(signal, text)))
                .map(where -> new DiscardRule("bench", new Rows(Optional.of(signal), where)))
                .toList();
        return rulesOf(new RowShaping(List.of(), rules, List.of()));
    }

    /// One constant for the resource, and one for the row.
    private static RowRules setRules() {
        SetRule rule = new SetRule(
                1, ALL_ROWS, constant("cloud.region", "eu"), constant("team", "money"), new TreeMap<>(), false);
        return rulesOf(new RowShaping(List.of(), List.of(), List.of(rule)));
    }

    private static SortedMap<String, SetValue> constant(String key, String text) {
        return new TreeMap<>(Map.of(key, new SetValue.Constant(text)));
    }

    private static RowRules parseRules() {
        RowShaping.Formats json = RowShaping.Formats.of(RowShaping.Format.JSON);
        ParseRule rule = new ParseRule(1, ALL_ROWS, json, Optional.empty(), Optional.empty());
        return rulesOf(new RowShaping(List.of(rule), List.of(), List.of()));
    }

    private static RowRules rulesOf(RowShaping shaping) {
        return new RowRules(Optional.empty(), false, AttributeNormalisation.NONE.with(shaping));
    }
}
