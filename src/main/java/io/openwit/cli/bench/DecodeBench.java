package io.openwit.cli.bench;

import static io.openwit.cli.bench.BenchTable.format;

import com.sun.management.ThreadMXBean;
import io.openwit.base.model.Batch;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.Signal;
import io.openwit.wire.columnar.bytes.Bytes;
import io.openwit.wire.otlp.rules.Normalisation;
import io.openwit.wire.otlp.rules.RowRules;
import io.openwit.wire.otlp.rules.RowSchema;
import io.openwit.wire.otlp.rules.RowSchema.Declared;
import io.openwit.wire.otlp.rules.RowSchema.Type;
import io.openwit.wire.otlp.rules.RowSchema.Unknown;
import io.openwit.wire.otlp.rules.SeenKey;
import io.openwit.wire.otlp.rules.SeenKeys;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/// The benchmark of `bench decode`.
public final class DecodeBench {
    private static final int REQUESTS = 8;
    private static final int ROWS_PER_REQUEST = 1_000;
    private static final double ROWS = REQUESTS * ROWS_PER_REQUEST;

    /// Number of declared attributes, and of renamed ones.
    private static final int RULES = 20;

    private final ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private final Clocks clocks;
    private final Duration time;
    private final Consumer<String> progress;

    /// The total number of batches that [#nanosPerRow] has run.
    private long counted;

    public DecodeBench(Clocks clocks, Duration time, Consumer<String> progress) {
        this.clocks = clocks;
        this.time = time;
        this.progress = progress;
    }

    public BenchTable run() {
        BenchTable table = new BenchTable(
                "from OTLP to sealed batches on one thread; a row is a log record, a span or a metric point");
        for (Signal signal : Signal.values()) {
            progress.accept("reading " + signal.label());
            run(table, signal);
        }
        return table;
    }

    private void run(BenchTable table, Signal signal) {
        byte[][] requests = BenchBatches.requests(signal, REQUESTS, ROWS_PER_REQUEST);
        double otlp = 0;
        for (byte[] request : requests) {
            otlp += request.length - Bytes.SLACK;
        }
        BenchBatches.Decoder decoder = new BenchBatches.Decoder(signal);
        Runnable read = () -> decoder.read(requests);
        nanosPerRow(read);
        long before = threads.getCurrentThreadAllocatedBytes();
        long batches = counted;
        double reading = nanosPerRow(read);
        double allocated = (threads.getCurrentThreadAllocatedBytes() - before) / ROWS / (counted - batches);
        nanosPerRow(decoder::seal);
        double sealing = nanosPerRow(decoder::seal);
        Batch sealed = decoder.seal();
        double target = signal == Signal.METRICS ? 230 : 300;
        String name = signal.label();
        table.add(
                name + ": read into columns, fingerprints included",
                format("%,.0f ns a row, %,.0f rows/s", reading, 1e9 / reading),
                format("<= %,.0f ns", target),
                reading <= target);
        table.add("  allocated", format("%.2f B a row", allocated), "<= 1 B", allocated <= 1);
        double rules = nanosOfRules(signal, requests);
        table.add(
                "  more with 20 declared and 20 renamed attributes",
                format("%.0f ns of CPU time a row", rules),
                "<= 60 ns",
                rules <= 60);
        table.add("  sealed with LZ4", format("%,.0f ns a row", sealing));
        table.add(
                "  sealed, of " + format("%,.0f B of OTLP a row", otlp / ROWS),
                format("%.1f times smaller", otlp / sealed.rows().remaining()));
    }

    private double nanosPerRow(Runnable batch) {
        long began = clocks.monotonicNanos();
        long now = began;
        long batches = 0;
        while (now - began < time.toNanos()) {
            batch.run();
            batches++;
            now = clocks.monotonicNanos();
        }
        counted += batches;
        return (now - began) / ROWS / batches;
    }

    /// Measures what the operator's rules add to the CPU time of a row. Readers with and without rules take turns,
    /// because the speed of a shared machine changes from second to second.
    ///
    /// @param requests of the load generator
    private double nanosOfRules(Signal signal, byte[][] requests) {
        SeenKeys seen = new SeenKeys(new AtomicInteger(SeenKeys.MAX_KEYS));
        BenchBatches.Decoder plain = new BenchBatches.Decoder(signal, RowRules.NONE, seen);
        read(plain, requests);
        SeenKeys seenRuled = new SeenKeys(new AtomicInteger(SeenKeys.MAX_KEYS));
        BenchBatches.Decoder ruled = new BenchBatches.Decoder(signal, rules(seen.keys()), seenRuled);
        long plainNanos = 0;
        long ruledNanos = 0;
        int rounds = 0;
        long began = clocks.monotonicNanos();
        for (boolean isWarm = false; clocks.monotonicNanos() - began < 2 * time.toNanos();) {
            if (!isWarm && clocks.monotonicNanos() - began > time.toNanos()) {
                isWarm = true;
                plainNanos = 0;
                ruledNanos = 0;
                rounds = 0;
            }
            plainNanos += read(plain, requests);
            ruledNanos += read(ruled, requests);
            rounds++;
        }
        if (ruled.rejected() > 0) {
            throw new IllegalStateException("the rules reject " + ruled.rejected() + " rows of the generator");
        }
        return (ruledNanos - plainNanos) / ROWS / rounds;
    }

    /// @return the CPU time
    private long read(BenchBatches.Decoder decoder, byte[][] requests) {
        long before = threads.getCurrentThreadCpuTime();
        decoder.read(requests);
        return threads.getCurrentThreadCpuTime() - before;
    }

    /// Declares and renames all attributes that the rows have, and others up to [#RULES].
    private static RowRules rules(List<SeenKey> keys) {
        Map<String, Declared> declared = new HashMap<>();
        Map<String, String> rename = new HashMap<>();
        for (SeenKey key : keys) {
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
                Optional.of(new RowSchema(declared, Unknown.KEEP)),
                false,
                new Normalisation(List.of(), List.of(), rename, Normalisation.KeyCase.KEEP));
    }
}
