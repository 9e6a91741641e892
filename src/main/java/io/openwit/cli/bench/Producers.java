package io.openwit.cli.bench;

import io.openwit.base.model.Batch;
import io.openwit.base.model.BatchConsumer;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.Outcome;
import io.openwit.cli.load.Latency;
import io.openwit.cli.load.LatencyHistogram;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongFunction;

/// Callers that each send a batch, wait for the answer, and send the next. Each caller is a virtual thread, as behind a
/// door.
public final class Producers {
    private static final Duration REFUSED_PAUSE = Duration.ofMillis(5);
    private static final Duration END_LIMIT = Duration.ofMinutes(1);

    private final int count;
    private final Clocks clocks;

    /// @param refused answers other than *Accepted*; a throttled batch is sent again
    /// @param firstRefusal empty if there was none
    public record Result(long batches, long bytes, long refused, String firstRefusal, long nanos, Latency latency) {
        double bytesPerSecond() {
            return bytes * 1e9 / nanos;
        }

        double batchesPerSecond() {
            return batches * 1e9 / nanos;
        }
    }

    public Producers(int count, Clocks clocks) {
        this.count = count;
        this.clocks = clocks;
    }

    /// Sends until the time is up or all batches are sent, and returns when all are answered.
    ///
    /// @param batches returns the batch with a number, from 0; called by many threads at once
    /// @param maxBatches the number of batches to send
    public Result run(BatchConsumer node, LongFunction<Batch> batches, Duration time, long maxBatches)
            throws InterruptedException {
        LatencyHistogram latencies = new LatencyHistogram();
        AtomicLong next = new AtomicLong();
        LongAdder sent = new LongAdder();
        LongAdder bytes = new LongAdder();
        LongAdder refused = new LongAdder();
        AtomicReference<String> firstRefusal = new AtomicReference<>("");
        long began = clocks.monotonicNanos();
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        try {
            for (int i = 0; i < count; i++) {
                threads.execute(() -> {
                    long now = clocks.monotonicNanos();
                    while (now - began < time.toNanos()) {
                        long number = next.getAndIncrement();
                        if (number >= maxBatches) {
                            return;
                        }
                        Batch batch = batches.apply(number);
                        long sending = clocks.monotonicNanos();
                        Outcome outcome = node.consume(batch);
                        while (!(outcome instanceof Outcome.Accepted)) {
                            refused.increment();
                            firstRefusal.compareAndSet("", outcome.toString());
                            if (!(outcome instanceof Outcome.Throttled)
                                    || clocks.monotonicNanos() - began >= time.toNanos()) {
                                return;
                            }
                            LockSupport.parkNanos(REFUSED_PAUSE.toNanos());
                            outcome = node.consume(batch);
                        }
                        now = clocks.monotonicNanos();
                        latencies.record(now - sending);
                        sent.increment();
                        bytes.add(batch.bytes());
                    }
                });
            }
            threads.shutdown();
            if (!threads.awaitTermination(time.plus(END_LIMIT).toMillis(), TimeUnit.MILLISECONDS)) {
                throw new IllegalStateException("the WAL gave no answer for " + END_LIMIT.toSeconds() + " s");
            }
        } finally {
            threads.shutdownNow();
        }
        long nanos = clocks.monotonicNanos() - began;
        return new Result(sent.sum(), bytes.sum(), refused.sum(), firstRefusal.toString(), nanos, latencies.snapshot());
    }
}
