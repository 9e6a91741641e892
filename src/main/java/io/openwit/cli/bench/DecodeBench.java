package io.openwit.cli.bench;

import static io.openwit.cli.bench.BenchTable.format;

import com.sun.management.ThreadMXBean;
import io.openwit.base.model.Batch;
import io.openwit.base.model.Signal;
import io.openwit.wire.columnar.bytes.Bytes;
import io.openwit.wire.redact.SensitiveKind;
import io.openwit.wire.rules.AttributeNormalisation;
import io.openwit.wire.rules.AttributeTypeCounts;
import io.openwit.wire.rules.DeclaredAttributeSchema;
import io.openwit.wire.rules.DeclaredAttributeSchema.Declared;
import io.openwit.wire.rules.DeclaredAttributeSchema.Type;
import io.openwit.wire.rules.DeclaredAttributeSchema.Unknown;
import io.openwit.wire.rules.RedactionRules;
import io.openwit.wire.rules.RowRules;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// The benchmark of `bench decode`.
public record DecodeBench(Duration time, Consumer<String> progress) {
    private static final int REQUESTS = 8;
    private static final int ROWS_PER_REQUEST = 1_000;
    private static final double ROWS = REQUESTS * ROWS_PER_REQUEST;

    /// Number of declared attributes, and of renamed ones.
    private static final int RULES = 20;

    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    /// The time and the allocated bytes for one row.
    private record Cost(double nanos, double bytes) {}

    public BenchTable run() {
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

    /// Measures what the operator's rules add to the CPU time of a row. Readers with and without rules take turns,
    /// because the speed of a shared machine changes from second to second.
    ///
    /// @param requests of the load generator
    private double nanosOfRules(Signal signal, byte[][] requests, Function<List<AttributeTypeCounts>, RowRules> rules) {
        BenchBatches.Decoder plain = new BenchBatches.Decoder(signal, RowRules.NONE);
        plain.read(requests);
        BenchBatches.Decoder ruled = new BenchBatches.Decoder(signal, rules.apply(plain.seen.keys()));
        double nanos = afterWarmUp(() -> {
            LongSummaryStatistics added = new LongSummaryStatistics();
            cost(() -> added.accept(read(ruled, requests) - read(plain, requests)));
            return added.getAverage() / ROWS;
        });
        if (ruled.rejected() > 0) {
            throw new IllegalStateException("the rules reject " + ruled.rejected() + " rows of the generator");
        }
        return nanos;
    }

    /// @return the CPU time
    private long read(BenchBatches.Decoder decoder, byte[][] requests) {
        long before = THREADS.getCurrentThreadCpuTime();
        decoder.read(requests);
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
}
