package io.openwit.handoff;

import io.openwit.columnar.read.DecodedBatchRows;
import io.openwit.deadletter.BatchDeadLetter;
import io.openwit.deadletter.BatchDeadLetterStore;
import io.openwit.handoff.select.CapCounter;
import io.openwit.handoff.select.OutputRowSelection;
import io.openwit.handoff.select.RowCapper;
import io.openwit.handoff.select.RowChoice;
import io.openwit.handoff.select.RowChooser;
import io.openwit.handoff.sent.SentRecordStore;
import io.openwit.model.BatchHeader;
import io.openwit.model.BatchId;
import io.openwit.model.Clocks;
import io.openwit.model.Signal;
import io.openwit.stepper.Wakeup;
import io.openwit.telemetry.LimitEvidence.DeliveryTimes;
import io.openwit.telemetry.Telemetry;
import io.openwit.wal.FollowerCursor;
import io.openwit.wal.Frame;
import io.openwit.wal.WalPosition;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// What a [Handoff] shares with its [HandoffProtocol]: the batches of the WAL that one recipient has not answered, the
/// dead letters for those that it rejects, and the clocks, random numbers and telemetry of its thread.
///
/// Owned by the handoff's thread, except for [#wakeHandoff].
///
/// @param <D> what the protocol keeps of a batch
public final class HandoffDeliveryContext<D extends BatchDelivery> {
    /// A batch can be read about so long after its arrival.
    private static final long SYNC_NANOS = 2_000_000_000L;

    public final FollowerCursor follower;
    public final HandoffRecipient recipient;
    public final HandoffBatchReader reader;
    public final DeliveryWindow<D> window;
    public final DeadLetterWriter deadLetters;
    public final Clocks clocks;
    public final RandomGenerator random;
    public final Telemetry telemetry;
    public final DeliveryTimes times;

    private final RowCapper capper;
    private OutputSentNotes sent;
    private final Wakeup wakeup = new Wakeup();

    /// The batches that have left the window with a gap ([BatchDelivery#leavesGap]), until that gap is recorded.
    final List<WalRange> rejected = new ArrayList<>();

    /// The selected rows of the batches in [#rejected].
    long rejectedRows;

    /// Whether the last batch that has left the window was such a batch.
    private boolean hasLastLeftGap;

    /// Null if batches are sent as soon as possible.
    @Nullable
    HandoffGate gate;

    /// The arrival of the batch that waits at the gate.
    private long heldNanos;

    /// No batch from this position on passes the gate.
    volatile long endBytes = Long.MAX_VALUE;

    private Predicate<BatchId> isWithheld = _ -> false;

    /// @param follower of the WAL, with rows; owned by this from now on
    /// @param maxBatches the size of the window
    /// @param deadLetterThreads write the dead letters, which waits for the disk several times
    public HandoffDeliveryContext(
            FollowerCursor follower, HandoffRecipient recipient, int maxBatches, BatchDeadLetterStore deadLetters,
            Executor deadLetterThreads,
            Clocks clocks, RandomGenerator random, Telemetry telemetry) {
        this.follower = follower;
        this.recipient = recipient;
        this.clocks = clocks;
        this.random = random;
        this.telemetry = telemetry;
        times = telemetry.metrics().evidence.newDelivery(follower.name());
        reader = new HandoffBatchReader(follower);
        capper = new RowCapper(recipient.selection(), clocks);
        sent = new OutputSentNotes(Optional.empty(), false, clocks);
        window = new DeliveryWindow<>(maxBatches, follower, this::onLeaving);
        this.deadLetters = new DeadLetterWriter(deadLetters, deadLetterThreads, this::wakeHandoff);
    }

    private void onLeaving(BatchDelivery batch) {
        sent.passed(batch.id, batch.tenant, batch.signal, batch.arrivalNanos, batch.position);
        if (batch.leavesGap()) {
            rejectedRows += batch.chosenRows().cardinality();
            boolean continuesRange = hasLastLeftGap && !rejected.isEmpty();
            long first = continuesRange ? rejected.removeLast().first() : batch.position.bytes();
            rejected.add(new WalRange(first, batch.end().bytes()));
        }
        hasLastLeftGap = batch.leavesGap();
    }

    /// Reads the next new batch. The caller passes it to [#enter].
    ///
    /// @return null if there is none yet, if the window is full, or if the batch is withheld or at the gate
    /// @throws IOException the WAL cannot be read; the call may be repeated
    public @Nullable Frame next() throws IOException {
        if (window.full()) {
            return null;
        }
        WalPosition before = reader.readTo();
        Frame frame = gate == null ? reader.next(recipient::takes) : nextThrough(gate);
        if (frame != null && isWithheld.test(frame.id()) && recipient.takes(frame)) {
            heldNanos = frame.arrivalNanos();
            reader.putBack(frame, before);
            return null;
        }
        return frame;
    }

    /// Keeps a new batch, and all batches behind it, in the WAL while a condition holds. Call this before the first
    /// step.
    public void withhold(Predicate<BatchId> condition) {
        isWithheld = condition;
    }

    private @Nullable Frame nextThrough(HandoffGate through) throws IOException {
        long oldestNanos = window.isEmpty() ? Long.MAX_VALUE : window.oldest().arrivalNanos;
        if (reader.isHolding() && !through.admits(heldNanos, oldestNanos)) {
            follower.holdsSince(Math.min(heldNanos, oldestNanos));
            return null;
        }
        long unreadNanos = follower.nowNanos() - SYNC_NANOS;
        WalPosition before = reader.readTo();
        Frame frame = reader.next(recipient::takes);
        if (frame == null) {
            through.onIdle(Math.min(oldestNanos, unreadNanos));
        } else if (recipient.takes(frame) && through.holds(frame.header().signal())
                && !through.admits(frame.arrivalNanos(), oldestNanos) || frame.position().bytes() >= endBytes) {
            heldNanos = frame.arrivalNanos();
            reader.putBack(frame, before);
            return null;
        }
        return frame;
    }

    /// Lets the output note which rows it has sent. Call this before the first step.
    ///
    /// @param store owned by this from now on
    public void noteIn(SentRecordStore store) {
        sent = new OutputSentNotes(Optional.of(store), !recipient.selection().equals(OutputRowSelection.ALL), clocks);
    }

    public OutputSentNotes sent() {
        return sent;
    }

    /// That of `select.cap`.
    public CapCounter counter() {
        return capper.counter();
    }

    /// Chooses the rows of a batch that the recipient gets, the same ones at each call.
    public RowChooser selectionOf(BatchDelivery batch) {
        return new RowChooser() {
            @Override
            public boolean inspectsRows(Signal signal) {
                return recipient.selection().inspectsRows(signal);
            }

            @Override
            public RowChoice choose(DecodedBatchRows rows, BitSet wanted) {
                if (!inspectsRows(batch.signal)) {
                    return RowChoice.of(wanted);
                }
                if (batch.choice == null) {
                    batch.choice = capper.choose(rows, batch.uniqueRows(), batch.tenant, batch.arrivalNanos,
                            gate != null && gate.keepsAllTraces(batch));
                    if (!recipient.selection().caps().isEmpty()) {
                        telemetry.metrics().outputCapGroups.labelValues(recipient.subject()).set(counter().groups());
                    }
                }
                RowChoice first = batch.choice;
                wanted.and(first.rows());
                return first.withRows(wanted);
            }
        };
    }

    /// Takes a new batch into the window.
    ///
    /// @return null if it need not be sent
    public @Nullable D enter(Frame frame, Function<Frame, D> deliveryOf) {
        if (frame.headerOnly() || frame.isErased() || window.find(frame.id()) != null) {
            window.skipUnsent(frame.end());
            return null;
        }
        if (!recipient.takes(frame)) {
            BatchHeader header = frame.header();
            recipient.countLeftOut(header.signal(),
                    Map.of(recipient.selection().keyAgainst(header.signal()), header.rows() - frame.duplicates()));
            sent.passed(frame.id(), header.tenant(), header.signal(), frame.arrivalNanos(), frame.position());
            window.skipUnsent(frame.end());
            return null;
        }
        D delivery = deliveryOf.apply(frame);
        window.add(delivery);
        return delivery;
    }

    /// Begins to write a dead letter, and counts its rows as `refused` when it is durable.
    ///
    /// @param rows of the frame; copied before this returns
    /// @param stage as in [BatchDeadLetter]
    /// @param ageNanos the time since the first rejection
    public void writeDeadLetter(
            Frame frame, SelectedRows rows, String stage, String why, long ageNanos,
            DeadLetterWriter.Listener listener) {
        BatchDeadLetter deadLetter = new BatchDeadLetter(
                frame.id(), frame.origin(), frame.header().tenant(), frame.header().signal(), rows.count(),
                Instant.ofEpochSecond(0, clocks.wallNanos() - ageNanos), stage, recipient.endpoint(), why, 0, 0);
        deadLetters.write(deadLetter, rows.sealed(), (whyNot, now) -> {
            if (whyNot.isEmpty()) {
                recipient.count(deadLetter.signal(), HandoffRecipient.Result.REFUSED, deadLetter.rows());
            }
            listener.written(whyNot, now);
        });
    }

    /// Wakes the handoff's thread. Thread-safe.
    public void wakeHandoff() {
        wakeup.wake();
        follower.wake();
    }

    /// Waits for [#wakeHandoff], whatever the WAL has.
    void awaitWakeup(long maxNanos) {
        wakeup.await(maxNanos);
    }
}
