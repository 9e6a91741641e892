package io.openwit.cluster;

import io.openwit.ingest.ReplacedProcessGuard;
import io.openwit.model.Clocks;
import io.openwit.stepper.OnDemandStepper;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Notices that another process has replaced this one: a later start of the same node, from another directory.
///
/// This process then accepts nothing more. What it still sends is rejected by storage and Postgres, which know the
/// epoch of its successor.
///
/// Outside a cluster, a start cannot ask for a running process with its name, so the later start always wins.
public final class ReplacedProcessWatch implements OnDemandStepper {
    /// After a pause, batches are throttled at most this long while Postgres does not answer.
    private static final long MAX_HOLD_NANOS = 5_000_000_000L;

    /// The pause of a node without a cluster and with its own Postgres. Only storage can know its successor.
    private static final Rest REST_ALONE = new Rest(ReplacedProcessCheck.ASK_STORAGE_NANOS);

    private final ReplacedProcessGuard processGuard;
    private final boolean isAlone;
    private final Supplier<Optional<String>> successor;
    private final LongSupplier askedNanos;
    private final Consumer<String> onReplaced;
    private final Clocks clocks;
    private long steppedNanos;
    private long resumedNanos;
    private boolean isHeld;
    private boolean isReplaced;

    /// @param successor how the successor was noticed, in words; empty if there is none
    /// @param askedNanos when Postgres was last asked for a successor, by the monotonic clock
    /// @param onReplaced called once, with the words of `successor`
    public ReplacedProcessWatch(
            ReplacedProcessGuard processGuard,
            boolean isAlone,
            Supplier<Optional<String>> successor,
            LongSupplier askedNanos,
            Consumer<String> onReplaced,
            Clocks clocks) {
        this.processGuard = processGuard;
        this.isAlone = isAlone;
        this.successor = successor;
        this.askedNanos = askedNanos;
        this.onReplaced = onReplaced;
        this.clocks = clocks;
        steppedNanos = clocks.monotonicNanos();
        processGuard.confirm(steppedNanos);
    }

    @Override
    public boolean step() {
        if (isReplaced) {
            return false;
        }
        long now = clocks.monotonicNanos();
        if (now - steppedNanos > ReplacedProcessGuard.MAX_SILENCE.toNanos()) {
            isHeld = true;
            resumedNanos = now;
        }
        steppedNanos = now;
        // Read before the successor, because an answer of Postgres that arrives in between may name one.
        boolean hasAsked = askedNanos.getAsLong() - resumedNanos >= 0;
        Optional<String> found = successor.get();
        if (found.isPresent()) {
            isReplaced = true;
            processGuard.end(found.get());
            onReplaced.accept(found.get());
            return false;
        }
        if (isHeld && (hasAsked || now - resumedNanos > MAX_HOLD_NANOS)) {
            isHeld = false;
        }
        if (!isHeld) {
            // Not the present time, because the process may have been paused in this step.
            processGuard.confirm(now);
        }
        return false;
    }

    @Override
    public Rest rest() {
        return isAlone && !isHeld ? REST_ALONE : Rest.POLL;
    }
}
