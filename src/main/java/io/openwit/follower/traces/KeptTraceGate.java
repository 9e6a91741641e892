package io.openwit.follower.traces;

import io.openwit.base.model.Clocks;
import io.openwit.base.model.Signal;
import io.openwit.base.stepper.Wakeup;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.follower.handoff.HandoffGate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Holds each batch of an output until the kept traces of all nodes are known up to `wait` after it, and then says
/// which those are. In doubt, all traces are kept, and an alarm says why.
///
/// Owned by the handoff's thread, except for the methods that the [KeptTraceLoader] calls.
public final class KeptTraceGate implements HandoffGate {
    /// A trace stays kept for so long after the row that has made it so: the promised ten minutes, and a margin.
    static final long KEPT_NANOS = Duration.ofSeconds(605).toNanos();

    /// The output does not wait longer for a node or a Postgres that is silent.
    static final Duration MAX_SILENCE = Duration.ofMinutes(1);

    /// While the set is half full, the unanswered batches span at most this time, so that old ids can be forgotten.
    private static final long MAX_SPAN_NANOS = Duration.ofMinutes(1).toNanos();

    /// A batch that is overdue by this much belongs to a backlog, for which the loader must not wait for its next
    /// round.
    private static final long LATE_NANOS = Duration.ofSeconds(5).toNanos();

    private static final long NO_TIME = Long.MIN_VALUE;

    /// Wakes the loader's thread.
    final Wakeup hunger = new Wakeup();

    private final String output;
    private final long waitNanos;
    private final LongSupplier walNanos;
    private final Clocks clocks;
    private final Telemetry telemetry;
    private final KeptTraceSet kept;

    /// The page that the loader has read last, until the handoff's thread takes it.
    private final AtomicReference<@Nullable Page> delivered = new AtomicReference<>();

    /// The arrival times of the last batch that has come to the gate, and of the oldest one without an answer.
    private volatile long wantedNanos = NO_TIME;

    private volatile long oldestNanos = NO_TIME;

    /// By the monotonic clock: when the loader has last reached the store.
    private volatile long heardNanos;

    private volatile Downtime downtime = new Downtime(NO_TIME, NO_TIME);

    /// The set has the kept traces up to this time.
    private long completeNanos = NO_TIME;

    /// All traces are kept in the batches that have arrived up to this time.
    private long doubtNanos = NO_TIME;

    private String doubt = "";
    private boolean keepsAll;

    /// Blocks that the gate has not had yet.
    ///
    /// @param completeNanos with them, it has all blocks up to this time
    record Page(List<KeptTraceBlock> blocks, long completeNanos) {}

    /// The time between this node's last report before its start, and its first one after it.
    private record Downtime(long fromNanos, long toNanos) {}

    /// @param walNanos the clock that gives the arrival times
    KeptTraceGate(
            String output, Duration wait, KeptTraceSet kept, LongSupplier walNanos, Clocks clocks,
            Telemetry telemetry) {
        this.output = output;
        this.kept = kept;
        this.walNanos = walNanos;
        this.clocks = clocks;
        this.telemetry = telemetry;
        waitNanos = wait.toNanos();
        heardNanos = clocks.monotonicNanos();
    }

    /// Whether the rows of a trace are sent.
    public boolean keeps(long id) {
        return keepsAll || kept.has(id);
    }

    @Override
    public boolean holds(Signal signal) {
        return signal != Signal.METRICS;
    }

    @Override
    public boolean admits(long arrivalNanos, long oldestUnansweredNanos) {
        wantedNanos = arrivalNanos;
        long now = walNanos.getAsLong();
        boolean isSilent = clocks.monotonicNanos() - heardNanos > MAX_SILENCE.toNanos();
        look(Math.min(arrivalNanos, oldestUnansweredNanos));
        if (arrivalNanos - oldestNanos > MAX_SPAN_NANOS && kept.isHalfFull()) {
            return false;
        }
        long endNanos = endOfWait(arrivalNanos);
        if (endNanos <= completeNanos) {
            return true;
        }
        if (isSilent && endNanos <= now) {
            doubt(arrivalNanos, "Postgres has not answered for a minute");
        } else if (arrivalNanos - now > MAX_SILENCE.toNanos()) {
            doubt(arrivalNanos, "the clock was set back");
        } else {
            if (endNanos < now - LATE_NANOS) {
                hunger.wake();
            }
            return false;
        }
        report();
        return true;
    }

    /// A wait that the downtime has interrupted begins again, because clients can send the rest of a trace only then.
    private long endOfWait(long arrivalNanos) {
        Downtime down = downtime;
        return (arrivalNanos + waitNanos > down.fromNanos ? Math.max(arrivalNanos, down.toNanos) : arrivalNanos)
                + waitNanos;
    }

    @Override
    public void look(long oldestUnansweredNanos) {
        oldestNanos = oldestUnansweredNanos;
        kept.forgetBefore(oldestUnansweredNanos);
        Page page = delivered.getAndSet(null);
        if (page != null) {
            page.blocks.forEach(this::add);
            completeNanos = page.completeNanos;
            telemetry.metrics().keptTraces.labelValues(output).set(kept.size());
        }
        report();
    }

    private void add(KeptTraceBlock block) {
        long until = block.toNanos() + KEPT_NANOS;
        if (!block.doubt().isEmpty()) {
            doubt(until, block.doubt());
        }
        for (int i = 0; i < block.ids().length(); i++) {
            if (!kept.add(block.ids().get(i), until)) {
                doubt(until, "more than " + kept.size() + " traces are kept at a time");
                return;
            }
        }
    }

    private void doubt(long untilNanos, String why) {
        if (untilNanos > doubtNanos) {
            doubtNanos = untilNanos;
            doubt = why;
        }
    }

    private void report() {
        boolean before = keepsAll;
        keepsAll = oldestNanos <= doubtNanos;
        if (keepsAll != before) {
            telemetry.alarms().set(Alarm.OUTPUT_KEEPS_ALL, output,
                    Optional.of("output " + output + " sends all traces, because " + doubt).filter(_ -> keepsAll));
        }
    }

    // --- for the loader

    /// The blocks that end before this time are of no use.
    long neededNanos() {
        return oldestNanos == NO_TIME ? NO_TIME : oldestNanos - KEPT_NANOS;
    }

    /// The time up to which the gate needs the blocks; empty if no batch has come to it.
    OptionalLong wantedNanos() {
        return wantedNanos == NO_TIME ? OptionalLong.empty() : OptionalLong.of(endOfWait(wantedNanos));
    }

    void resume(long stoppedNanos, long startedNanos) {
        downtime = new Downtime(stoppedNanos, startedNanos);
    }

    /// Says that the store answers.
    void hear() {
        heardNanos = clocks.monotonicNanos();
    }

    /// Whether the last page has been taken.
    boolean hasRoom() {
        return delivered.get() == null;
    }

    void deliver(Page page) {
        delivered.set(page);
    }
}
