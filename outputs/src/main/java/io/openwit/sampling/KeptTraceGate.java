package io.openwit.sampling;

import io.openwit.model.Clocks;
import io.openwit.model.TenantId;
import io.openwit.stepper.Wakeup;
import io.openwit.telemetry.Telemetry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Holds each batch of an output until the kept traces of all nodes are known up to `wait` after it, and then says
/// which those are, or that they are in doubt. Times are by the WAL's clock.
///
/// `openwit_follower_oldest_seconds` leaves out the planned wait, and throttling does not lengthen the wait. `drain`
/// waits for the held rows; without another node, traces that clients are still sending then arrive incomplete.
///
/// Owned by the handoff's thread, except for the methods that the finder's thread calls.
final class KeptTraceGate {
    /// A trace stays kept for so long after the row that has made it so: the promised ten minutes, and a margin.
    static final long KEPT_NANOS = Duration.ofSeconds(605).toNanos();

    /// The output does not wait longer for a node or a Postgres that is silent.
    static final Duration MAX_SILENCE = Duration.ofMinutes(1);

    /// While the set is half full, the unanswered batches span at most this time, so that old ids can be forgotten.
    private static final long MAX_SPAN_NANOS = Duration.ofMinutes(1).toNanos();

    /// A batch that is overdue by this much belongs to a backlog, for which the loader must not wait for its next
    /// round.
    private static final long LATE_NANOS = Duration.ofSeconds(5).toNanos();

    /// If more tenants are in doubt, all are.
    static final int MAX_DOUBTED_TENANTS = 16;

    private static final long NO_TIME = Long.MIN_VALUE;
    private static final String SILENT = "Postgres has not answered for a minute";

    /// Wakes the finder's thread when the output waits for a page.
    final Wakeup pageWanted = new Wakeup();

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

    /// By the monotonic clock: when the finder has last completed a round with the store.
    private volatile long lastSeenNanos;

    private volatile int room;

    /// The last page, without its blocks.
    private Page last = new Page(List.of(), NO_TIME, 0);

    private Doubt doubt = new Doubt(NO_TIME, "");
    private final Map<TenantId, Doubt> tenantDoubts = new TreeMap<>();

    /// Blocks that the gate has not had yet.
    ///
    /// @param completeNanos with them, it has all blocks up to this time
    /// @param bootNanos as in [StoreClock]; after a step of the WAL's clock, `completeNanos` means nothing
    record Page(List<KeptTraceBlock> blocks, long completeNanos, long bootNanos) {}

    /// All traces are kept in the batches that have arrived up to a time.
    private record Doubt(long untilNanos, String why) {
        Doubt orLater(Doubt other) {
            return other.untilNanos > untilNanos ? other : this;
        }
    }

    /// @param walNanos the clock that gives the arrival times
    KeptTraceGate(
            String output, Duration wait, KeptTraceSet kept, LongSupplier walNanos, Clocks clocks,
            Telemetry telemetry) {
        this.output = output;
        this.kept = kept;
        this.walNanos = walNanos;
        this.clocks = clocks;
        this.telemetry = telemetry;
        waitNanos = wait.toNanos() + StoreClock.MAX_STEP_NANOS;
        lastSeenNanos = clocks.monotonicNanos();
        room = kept.room();
    }

    /// Whether the rows of a trace are sent, in a batch that is not in doubt.
    boolean keeps(long id) {
        return kept.has(id);
    }

    /// Whether any trace of an admitted batch may be kept.
    boolean doubts(TenantId tenant, long arrivalNanos) {
        return arrivalNanos <= tenantDoubts.getOrDefault(tenant, doubt).orLater(doubt).untilNanos
                || isInFuture(arrivalNanos);
    }

    /// Why the oldest batch without an answer, or the next one, is in doubt; empty if it is not.
    Optional<String> whyInDoubt() {
        List<String> causes = new ArrayList<>();
        if (isSilent()) {
            causes.add(SILENT);
        } else if (isInFuture(oldestNanos)) {
            causes.add("the clock was set back");
        } else if (oldestNanos != NO_TIME && oldestNanos <= doubt.untilNanos) {
            causes.add(doubt.why);
        }
        tenantDoubts.values().forEach(each -> causes.add(each.why));
        return causes.isEmpty() ? Optional.empty() : Optional.of(String.join(", and ", causes));
    }

    /// As [io.openwit.handoff.HandoffGate#admits].
    boolean admits(long arrivalNanos, long oldestUnansweredNanos) {
        wantedNanos = arrivalNanos;
        onIdle(Math.min(arrivalNanos, oldestUnansweredNanos));
        if (arrivalNanos - oldestNanos > MAX_SPAN_NANOS && kept.isHalfFull()) {
            return false;
        }
        long now = walNanos.getAsLong();
        long endNanos = arrivalNanos + waitNanos;
        if (isInFuture(arrivalNanos)
                || endNanos <= last.completeNanos && !StoreClock.isStep(last.bootNanos, bootNanos())) {
            return true;
        }
        if (isSilent() && endNanos <= now) {
            doubt = doubt.orLater(new Doubt(arrivalNanos, SILENT));
            return true;
        }
        if (endNanos < now - LATE_NANOS) {
            pageWanted.wake();
        }
        return false;
    }

    /// As [io.openwit.handoff.HandoffGate#onIdle].
    void onIdle(long oldestUnansweredNanos) {
        oldestNanos = oldestUnansweredNanos;
        kept.forgetBefore(oldestUnansweredNanos);
        Page page = delivered.getAndSet(null);
        if (page != null) {
            page.blocks.forEach(this::add);
            last = new Page(List.of(), page.completeNanos, page.bootNanos);
            telemetry.metrics().keptTraces.labelValues(output).set(kept.size());
        }
        tenantDoubts.values().removeIf(each -> each.untilNanos < oldestUnansweredNanos);
        room = kept.room();
    }

    private void add(KeptTraceBlock block) {
        long until = block.toNanos() + KEPT_NANOS;
        if (block.tenant().isPresent() && tenantDoubts.size() < MAX_DOUBTED_TENANTS) {
            tenantDoubts.merge(block.tenant().get(), new Doubt(until, block.doubt()), Doubt::orLater);
        } else if (!block.doubt().isEmpty()) {
            doubt = doubt.orLater(new Doubt(until, block.doubt()));
        }
        for (int i = 0; i < block.ids().length(); i++) {
            if (!kept.add(block.ids().get(i), until)) {
                doubt = doubt.orLater(new Doubt(until, "more than " + kept.size() + " traces are kept at a time"));
                return;
            }
        }
    }

    private boolean isSilent() {
        return clocks.monotonicNanos() - lastSeenNanos > MAX_SILENCE.toNanos();
    }

    private boolean isInFuture(long arrivalNanos) {
        return arrivalNanos > walNanos.getAsLong() + MAX_SILENCE.toNanos();
    }

    // --- for the finder's thread

    /// As in [StoreClock].
    long bootNanos() {
        return walNanos.getAsLong() - clocks.monotonicNanos();
    }

    /// How many more ids fit.
    int room() {
        return room;
    }

    /// The blocks that end before this time are of no use.
    long neededNanos() {
        long oldest = oldestNanos;
        return oldest == NO_TIME ? NO_TIME : Math.min(oldest, walNanos.getAsLong()) - KEPT_NANOS;
    }

    /// The time up to which the gate needs the blocks; empty if no batch has come to it.
    OptionalLong wantedNanos() {
        return wantedNanos == NO_TIME ? OptionalLong.empty() : OptionalLong.of(wantedNanos + waitNanos);
    }

    /// Says that the store answers.
    void onStoreAnswer() {
        lastSeenNanos = clocks.monotonicNanos();
    }

    /// Whether the last page has been taken.
    boolean hasRoom() {
        return delivered.get() == null;
    }

    void deliver(Page page) {
        delivered.set(page);
    }
}
