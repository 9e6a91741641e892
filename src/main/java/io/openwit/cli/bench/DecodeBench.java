package io.openwit.cli.bench;

import static io.openwit.cli.bench.BenchTable.format;

import com.sun.management.ThreadMXBean;
import io.openwit.base.model.Batch;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.Signal;
import io.openwit.wire.columnar.bytes.Bytes;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.function.Consumer;

/// The benchmark of `bench decode`.
public final class DecodeBench {
    private static final int REQUESTS = 8;
    private static final int ROWS_PER_REQUEST = 1_000;
    private static final double ROWS = REQUESTS * ROWS_PER_REQUEST;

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
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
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
        double rules = new RulesBench(clocks, time.multipliedBy(2)).nanosPerRow(signal, requests, ROWS);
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
}
