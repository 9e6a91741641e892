package io.openwit.base.deadletter;

import io.openwit.base.job.Job;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.FailureText;
import io.openwit.base.stepper.OnDemandStepper;
import io.openwit.base.stepper.Wakeup;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Telemetry;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/// Writes dead letters of input to disk on a separate thread, so that requests are not delayed. All queued dead letters
/// are written together. They are forced if a caller waits for one of them. Any thread may add dead letters; one thread
/// calls [#step].
///
/// Dead letters without a waiting caller are dropped and counted if the queue or the disk has no room. Dead letters
/// with a waiting caller need no limit of their own, because a request keeps its permits until it is answered.
public final class InputDeadLetterWriteQueue implements OnDemandStepper {
    /// Maximum size of one write, and of the queue for dead letters without a waiting caller.
    private static final long MAX_BYTES = 16 << 20;

    /// Estimated size of a dead letter without its payload.
    private static final int LETTER_BYTES = 1 << 10;

    /// How often the directory is checked, because an operator may have moved files away.
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(10);

    private final InputDeadLetterStore deadLetters;
    private final Job looking;
    private final Telemetry telemetry;
    private final Queue<Waiting> queue = new ConcurrentLinkedQueue<>();
    private final AtomicLong queuedBytes = new AtomicLong();
    private final AtomicLong added = new AtomicLong();
    private final AtomicLong settled = new AtomicLong();
    private final Wakeup wakeup = new Wakeup();
    private volatile boolean full;

    private record Waiting(InputDeadLetter letter, boolean awaited, long bytes, CompletableFuture<Boolean> kept) {}

    public InputDeadLetterWriteQueue(InputDeadLetterStore deadLetters, Clocks clocks, Telemetry telemetry) {
        this.deadLetters = deadLetters;
        this.telemetry = telemetry;
        looking = Job.every(POLL_INTERVAL, clocks, this::refresh);
    }

    /// Whether the queue has room for a dead letter without a waiting caller.
    public boolean hasRoom() {
        return !full && queuedBytes.get() < MAX_BYTES;
    }

    /// @param awaited whether the caller needs the dead letter to be durable
    /// @return completes with true if the dead letter was stored; if it is not awaited, completes immediately
    public CompletableFuture<Boolean> add(InputDeadLetter letter, boolean awaited) {
        long bytes = LETTER_BYTES + letter.payload().bytes();
        if (!awaited && !hasRoom()) {
            drop(letter.source());
            return CompletableFuture.completedFuture(true);
        }
        queuedBytes.addAndGet(bytes);
        CompletableFuture<Boolean> kept = new CompletableFuture<>();
        added.incrementAndGet();
        queue.add(new Waiting(letter, awaited, bytes, kept));
        wakeup.wake();
        return awaited ? kept : CompletableFuture.completedFuture(true);
    }

    /// Gives a test of whether all dead letters that are queued at this moment have been written or dropped.
    public BooleanSupplier flush() {
        long queued = added.get();
        return () -> settled.get() >= queued;
    }

    public InputDeadLetterStore letters() {
        return deadLetters;
    }

    /// Counts a dead letter that is lost because it was not stored.
    public void drop(String source) {
        telemetry.metrics().deadLettersDropped.labelValues(source).inc();
    }

    @Override
    public boolean step() {
        looking.step();
        List<Waiting> taken = new ArrayList<>();
        long bytes = 0;
        while (bytes < MAX_BYTES) {
            Waiting next = queue.poll();
            if (next == null) {
                break;
            }
            taken.add(next);
            bytes += next.bytes;
        }
        if (taken.isEmpty()) {
            return false;
        }
        BitSet kept = new BitSet();
        try {
            kept = keep(taken);
        } finally {
            // Every waiting caller gets an answer, even after an error.
            queuedBytes.addAndGet(-bytes);
            settled.addAndGet(taken.size());
            for (int i = 0; i < taken.size(); i++) {
                Waiting waiting = taken.get(i);
                waiting.kept.complete(kept.get(i));
                if (!kept.get(i) && !waiting.awaited) {
                    drop(waiting.letter.source());
                }
            }
        }
        return true;
    }

    @Override
    public Rest rest() {
        return new Rest(looking.rest().nanos(), wakeup);
    }

    private BitSet keep(List<Waiting> taken) {
        boolean awaited = taken.stream().anyMatch(Waiting::awaited);
        try {
            BitSet kept = deadLetters.keep(taken.stream().map(Waiting::letter).toList(), awaited);
            full = kept.cardinality() < taken.size();
            if (full) {
                telemetry.alarms().raise(Alarm.DEAD_LETTERS_FULL, deadLetters.toString(), deadLetters
                        + " have reached their size limit: redrive them or raise deadletter.max_bytes");
            } else {
                telemetry.alarms().clear(Alarm.DEAD_LETTERS_FULL, deadLetters.toString());
            }
            return kept;
        } catch (IOException e) {
            telemetry.alarms().raise(Alarm.DEAD_LETTERS_FULL, deadLetters.toString(),
                    deadLetters + " cannot be written: " + FailureText.of(e));
            return new BitSet();
        }
    }

    private void refresh() {
        try {
            deadLetters.refresh();
            if (full && deadLetters.room() > 0) {
                full = false;
                telemetry.alarms().clear(Alarm.DEAD_LETTERS_FULL, deadLetters.toString());
            }
        } catch (IOException e) {
            telemetry.alarms().raise(Alarm.DEAD_LETTERS_FULL, deadLetters.toString(),
                    deadLetters + " cannot be read: " + FailureText.of(e));
        }
    }
}
