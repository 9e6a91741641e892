package io.openwit.deadletter;

import io.openwit.job.Job;
import io.openwit.model.Clocks;
import io.openwit.model.FailureText;
import io.openwit.stepper.OnDemandStepper;
import io.openwit.stepper.Wakeup;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Alarms;
import io.openwit.telemetry.Telemetry;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/// Writes dead letters of input to disk on a separate thread, so that the gateway's workers do not wait for it. All
/// queued dead letters are written and forced together. Any thread may add dead letters; one thread calls [#step].
///
/// The queue needs no limit of its own, because each request keeps its permits until its dead letters are settled.
///
/// A recognised retry adds no dead letter if its gateway has synced those of the first attempt. Otherwise both attempts
/// have dead letters, and their rows are stored once if both are redriven within the window of requests.
public final class InputDeadLetterWriteQueue implements OnDemandStepper {
    /// No further request joins a write of this size.
    private static final long MAX_BYTES = 16 << 20;

    /// How often the directory is checked, because an operator may have moved files away.
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(10);

    private final InputDeadLetterStore deadLetters;
    private final Job looking;
    private final Alarms alarms;
    private final Queue<Waiting> queue = new ConcurrentLinkedQueue<>();
    private final AtomicLong added = new AtomicLong();
    private final AtomicLong settled = new AtomicLong();
    private final Wakeup wakeup = new Wakeup();

    /// Whether a dead letter has found no room, and none has been freed since.
    private boolean isFull;

    private long lastRoom;

    /// The dead letters of one request.
    private record Waiting(List<InputDeadLetter> letters, boolean isAllOrNothing, CompletableFuture<Boolean> kept) {
        long bytes() {
            return letters.stream().mapToLong(InputDeadLetter::lineBytes).sum();
        }
    }

    public InputDeadLetterWriteQueue(InputDeadLetterStore deadLetters, Clocks clocks, Telemetry telemetry) {
        this.deadLetters = deadLetters;
        alarms = telemetry.alarms();
        looking = Job.every(POLL_INTERVAL, clocks, this::refresh);
    }

    /// Queues the dead letters of one request.
    ///
    /// @param isAllOrNothing whether the request comes again unless all are kept. Otherwise those that fit are kept
    /// @return completes with true when all are durable, and with false while the alarm `dead-letters-full` stands
    public CompletableFuture<Boolean> add(List<InputDeadLetter> letters, boolean isAllOrNothing) {
        CompletableFuture<Boolean> kept = new CompletableFuture<>();
        added.incrementAndGet();
        queue.add(new Waiting(letters, isAllOrNothing, kept));
        wakeup.wake();
        return kept;
    }

    /// Gives a test of whether all dead letters that are queued at this moment have been written or dropped.
    public BooleanSupplier flush() {
        long queued = added.get();
        return () -> settled.get() >= queued;
    }

    public InputDeadLetterStore letters() {
        return deadLetters;
    }

    @Override
    public boolean step() {
        looking.step();
        List<Waiting> taken = new ArrayList<>();
        for (long bytes = 0; bytes < MAX_BYTES && queue.poll() instanceof Waiting next; bytes += next.bytes()) {
            taken.add(next);
        }
        if (taken.isEmpty()) {
            return false;
        }
        BitSet kept = new BitSet();
        try {
            kept = keep(taken);
        } finally {
            // Every waiting caller gets an answer, even after an error.
            settled.addAndGet(taken.size());
            for (int i = 0; i < taken.size(); i++) {
                taken.get(i).kept.complete(kept.get(i));
            }
        }
        return true;
    }

    @Override
    public Rest rest() {
        return new Rest(looking.rest().nanos(), wakeup);
    }

    /// @return the indexes in `taken` of the requests whose dead letters are all stored
    private BitSet keep(List<Waiting> taken) {
        try {
            checkRoom();
            long room = lastRoom;
            List<InputDeadLetter> letters = new ArrayList<>();
            int[] starts = new int[taken.size() + 1];
            for (int i = 0; i < taken.size(); i++) {
                Waiting next = taken.get(i);
                if (!next.isAllOrNothing || next.letters.size() == 1 || next.bytes() <= room) {
                    letters.addAll(next.letters);
                    room -= next.bytes();
                }
                starts[i + 1] = letters.size();
            }
            BitSet written = deadLetters.keep(letters);
            BitSet kept = new BitSet();
            for (int i = 0; i < taken.size(); i++) {
                kept.set(i, written.get(starts[i], starts[i + 1]).cardinality() == taken.get(i).letters.size());
            }
            checkRoom();
            isFull |= kept.cardinality() < taken.size();
            reportFull();
            return kept;
        } catch (IOException e) {
            alarms.raise(Alarm.DEAD_LETTERS_FULL, deadLetters.toString(),
                    deadLetters + " cannot be written: " + FailureText.of(e));
            return new BitSet();
        }
    }

    private void refresh() {
        try {
            deadLetters.refresh();
            checkRoom();
        } catch (IOException e) {
            alarms.raise(Alarm.DEAD_LETTERS_FULL, deadLetters.toString(),
                    deadLetters + " cannot be read: " + FailureText.of(e));
        }
    }

    /// A small dead letter may still fit when larger ones are dropped, so only freed room ends the state of being full.
    private void checkRoom() {
        long room = deadLetters.room();
        if (isFull && room > lastRoom) {
            isFull = false;
            reportFull();
        }
        lastRoom = room;
        alarms.set(Alarm.DEAD_LETTERS_FILLING, deadLetters.toString(), room >= deadLetters.maxBytes() / 2
                ? Optional.empty()
                : Optional.of(deadLetters + " take more than half of their share of deadletter.max_bytes"));
    }

    private void reportFull() {
        alarms.set(Alarm.DEAD_LETTERS_FULL, deadLetters.toString(), !isFull
                ? Optional.empty()
                : Optional.of(
                        deadLetters + " have reached their size limit: redrive them or raise deadletter.max_bytes"));
    }
}
