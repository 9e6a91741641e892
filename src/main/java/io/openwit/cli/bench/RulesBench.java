package io.openwit.cli.bench;

import io.openwit.base.model.Clocks;
import io.openwit.base.model.Signal;
import io.openwit.wire.otlp.rules.Normalisation;
import io.openwit.wire.otlp.rules.RowRules;
import io.openwit.wire.otlp.rules.RowSchema;
import io.openwit.wire.otlp.rules.RowSchema.Declared;
import io.openwit.wire.otlp.rules.RowSchema.Type;
import io.openwit.wire.otlp.rules.RowSchema.Unknown;
import io.openwit.wire.otlp.rules.SeenKey;
import io.openwit.wire.otlp.rules.SeenKeys;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/// Measures what the operator's rules add to the CPU time of a row. Readers with and without rules take turns, because
/// the speed of a shared machine changes from second to second.
final class RulesBench {
    /// Number of declared attributes, and of renamed ones.
    private static final int RULES = 20;

    private final Clocks clocks;
    private final Duration time;
    private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();

    /// @param time for the whole measurement
    RulesBench(Clocks clocks, Duration time) {
        this.clocks = clocks;
        this.time = time;
    }

    /// Returns the additional nanoseconds of CPU time for a row.
    ///
    /// @param requests of the load generator
    /// @param rows number of rows in all requests
    double nanosPerRow(Signal signal, byte[][] requests, double rows) {
        SeenKeys seen = new SeenKeys(new AtomicInteger(SeenKeys.MAX_KEYS));
        BenchBatches.Decoder plain = new BenchBatches.Decoder(signal, RowRules.NONE, seen);
        read(plain, requests);
        SeenKeys seenRuled = new SeenKeys(new AtomicInteger(SeenKeys.MAX_KEYS));
        BenchBatches.Decoder ruled = new BenchBatches.Decoder(signal, rules(seen.keys()), seenRuled);
        long plainNanos = 0;
        long ruledNanos = 0;
        int rounds = 0;
        long began = clocks.monotonicNanos();
        for (boolean isWarm = false; clocks.monotonicNanos() - began < time.toNanos();) {
            if (!isWarm && clocks.monotonicNanos() - began > time.toNanos() / 2) {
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
        return (ruledNanos - plainNanos) / rows / rounds;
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
