package io.openwit.handoff;

import io.openwit.handoff.select.CapCounter;
import io.openwit.model.BatchId;
import io.openwit.model.Deadline;
import io.openwit.model.ErasedTenants;
import io.openwit.model.TenantId;
import io.openwit.stepper.Backoff;
import io.openwit.stepper.FollowerPacer;
import io.openwit.stepper.Stepper;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import io.openwit.telemetry.ThreadLoopTimes.State;
import io.openwit.wal.FollowerCursor;
import io.openwit.wal.Frame;
import io.openwit.wal.WalPosition;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/// Follows the WAL and sends every batch to one recipient until the recipient has answered it. This loop serves storage
/// and all outputs; a [HandoffProtocol] speaks the protocol and decides what each answer means.
///
/// The *window* holds each batch from the oldest unanswered one to the last that was read, in WAL order, at most
/// [#MAX_WINDOW]. Many batches are in flight, bounded by their bytes, and are answered in any order. The follower's
/// durable position is the end of the prefix that is answered. A batch that has to be sent again is read from the WAL
/// again.
///
/// Owned by the thread that steps it, except for [#storedBytes], [#sentBytes] and [#setAside].
///
/// Design note: retries belong to the protocol. Flight answers for one batch and drops duplicates; OTLP answers for
/// parts of several batches and stores duplicates.
public final class Handoff implements Stepper, AutoCloseable {
    /// The largest number of batches from the oldest unanswered one to the last that was read. Storage must remember
    /// the ids of so many.
    public static final int MAX_WINDOW = 65_536;

    /// The longest wait for an answer while there are more batches than may be sent.
    public static final long CONGESTED_POLL_NANOS = 20_000_000L;

    private static final int BATCHES_PER_COMMIT = 1_000;
    private static final long COMMIT_NANOS = 200_000_000L;

    /// Without a backlog, each round takes the batches and the answers of this time.
    private static final Duration GATHER = Duration.ofMillis(20);

    /// The longest time for which light traffic gathers. Source: the Collector's default `flush_timeout`.
    private static final Duration LONGEST_GATHER = Duration.ofMillis(200);

    /// A caught-up handoff counts as blocked when a batch has no answer this long after it has gathered.
    private static final long BLOCKED_NANOS = 100_000_000L;

    private final HandoffDeliveryContext<?> context;
    private final FollowerCursor follower;
    private final HandoffBatchReader reader;
    private final DeliveryWindow<?> window;
    private final HandoffProtocol protocol;
    private final Telemetry telemetry;
    private final FollowerPacer pace;
    private final Queue<Request> requests = new ConcurrentLinkedQueue<>();

    /// Without a copy of the WAL, storage keeps no gaps. The WAL's own alarm tells of its damage.
    private final List<BacklogSkipper.Recorder> damageRecorders = new ArrayList<>();

    /// See [#keepRejectedIn]. Only an OTLP output needs one.
    private BacklogSkipper.Recorder rejectionRecorder = _ -> {
        throw new IllegalStateException("a rejected batch cannot be recorded");
    };

    /// Empty if no batch is ever skipped.
    private Optional<BacklogSkipper> skipping = Optional.empty();

    private int readFailures;
    private final Deadline readRetry;
    private long committed;
    private long erasuresSeen;
    private final Deadline nextCommit;
    private volatile long storedBytes;
    private volatile long sentBytes;

    /// An operator's request to move a batch to the dead letters.
    ///
    /// @param maySetAside whether the tenant's batches may be moved
    private record Request(BatchId batch, Predicate<TenantId> maySetAside,
            CompletableFuture<DeadLetterMoveResult> result) {}

    /// @param protocol over the same backlog; owned by this from now on
    public Handoff(HandoffDeliveryContext<?> context, HandoffProtocol protocol) {
        this.context = context;
        this.protocol = protocol;
        telemetry = context.telemetry;
        follower = context.follower;
        reader = context.reader;
        window = context.window;
        long now = context.clocks.monotonicNanos();
        readRetry = new Deadline(now);
        nextCommit = new Deadline(now);
        pace = new FollowerPacer(GATHER, LONGEST_GATHER, now);
        storedBytes = reader.readTo().bytes();
        sentBytes = storedBytes;
    }

    public FollowerCursor follower() {
        return follower;
    }

    /// Lets the handoff leave gaps, as [BacklogSkipPolicy] decides. Call this before the first step.
    public void skipBeyond(LongSupplier maxLagBytes, BacklogSkipper.Recorder recorder) {
        skipping = Optional.of(new BacklogSkipper(context, maxLagBytes, recorder));
    }

    /// Lets new batches wait at a gate. Call this before the first step.
    ///
    /// @param usual how long they wait there; this time counts as no backlog
    public void waitAt(HandoffGate gate, Duration usual) {
        context.gate = gate;
        follower.plansDelay(usual);
    }

    /// Lets no batch from this position on pass the gate of [#waitAt]. Thread-safe.
    ///
    /// @param end empty to let all batches pass again
    public void endAt(Optional<WalPosition> end) {
        context.endBytes = end.map(WalPosition::bytes).orElse(Long.MAX_VALUE);
    }

    /// Changes the size of the window, which all outputs of a node share. Thread-safe.
    public void limitWindow(int batches) {
        window.limit(batches);
    }

    /// Adds a recorder for the batches that are damaged in the WAL. The archive or the copy may have read them before.
    /// Call this before the first step.
    public void keepDamageIn(BacklogSkipper.Recorder recorder) {
        damageRecorders.addFirst(recorder);
    }

    /// Sets the recorder for each batch that [BatchDelivery#leavesGap]. Call this before the first step.
    public void keepRejectedIn(BacklogSkipper.Recorder recorder) {
        rejectionRecorder = recorder;
    }

    /// The rows in the ranges that the recorder of [#keepRejectedIn] is getting.
    public long rejectedRows() {
        return context.rejectedRows;
    }

    /// The position up to which the recipient has answered everything, and that is forced; in bytes since the WAL
    /// began. Thread-safe.
    public long storedBytes() {
        return storedBytes;
    }

    /// The position up to which everything was sent at least once, in bytes since the WAL began. Thread-safe.
    public long sentBytes() {
        return sentBytes;
    }

    /// That of `select.cap`.
    public CapCounter counter() {
        return context.counter();
    }

    /// Moves a batch that waits for the recipient to the dead letters. Thread-safe.
    ///
    /// @param maySetAside tells whether the tenant's batches may be moved; a batch of another tenant counts as unknown
    /// @return completes when the handoff's thread has done it
    public CompletableFuture<DeadLetterMoveResult> setAside(BatchId batch, Predicate<TenantId> maySetAside) {
        CompletableFuture<DeadLetterMoveResult> result = new CompletableFuture<>();
        requests.add(new Request(batch, maySetAside, result));
        context.wakeHandoff();
        return result;
    }

    @Override
    public boolean step() {
        long now = context.clocks.monotonicNanos();
        boolean worked = protocol.pollAnswers(now);
        worked |= context.deadLetters.pollResults(now);
        dropErased();
        if (skipping.isPresent() && skipping.get().skipIfDue(protocol, now)) {
            worked = true;
            nextCommit.makeDue(now);
        }
        boolean mayRead = readRetry.isDue(now);
        try {
            worked |= serveRequests();
            long readBefore = reader.readTo().bytes();
            if (mayRead && !isGathering(now) && protocol.send(now)) {
                worked = true;
                pace.worked(now, reader.readTo().bytes() - readBefore);
            }
            commit(now);
            if (mayRead && readFailures > 0) {
                readFailures = 0;
                telemetry.alarms().clear(Alarm.HANDOFF_CANNOT_READ, context.recipient.subject());
            }
        } catch (IOException e) {
            readRetry.set(now, Backoff.USUAL.randomPauseNanos(readFailures++, context.random));
            telemetry.alarms().raise(Alarm.HANDOFF_CANNOT_READ, context.recipient.subject(), "delivery to "
                    + context.recipient + " cannot read the WAL, or sync its position: " + e.getMessage());
        }
        // A batch that was sent once counts as sent, even if it has to be sent again.
        sentBytes = Math.max(sentBytes, Math.min(reader.readTo().bytes(), protocol.firstWaitingBytes()));
        return worked && !isCaughtUp();
    }

    @Override
    public boolean polls() {
        return !window.isEmpty();
    }

    @Override
    public void awaitWork(long maxNanos) {
        long now = context.clocks.monotonicNanos();
        if (protocol.waitsForPool()) {
            telemetry.loopTimes().enter(State.BUSY);
        } else if (isBlocked(now)) {
            telemetry.loopTimes().enter(State.BLOCKED);
        }
        // Answers are polled during a long rest too, so that the rest does not count as the recipient's latency.
        if (isCaughtUp() && pace.rest(now, window.isEmpty() ? maxNanos : Math.min(maxNanos, CONGESTED_POLL_NANOS))) {
            return;
        }
        if (protocol.hasPendingEvents() || !requests.isEmpty() || context.deadLetters.hasPendingEvents()) {
            return;
        }
        long wait = maxNanos;
        if (window.done() > committed) {
            wait = Math.min(wait, nextCommit.nanosLeft(now));
        }
        if (!readRetry.isDue(now)) {
            context.awaitWakeup(Math.min(wait, readRetry.nanosLeft(now)));
        } else if (reader.isHolding() && !protocol.isCongested()) {
            context.awaitWakeup(Math.min(Math.min(wait, POLL_NANOS), protocol.nanosUntilDue(now)));
        } else if (protocol.isCongested() || !reader.caughtUp()) {
            // There are more batches than may be sent now. The recipient will answer, or a pause will end.
            context.awaitWakeup(Math.min(wait, CONGESTED_POLL_NANOS));
        } else {
            follower.awaitMore(Math.min(wait, protocol.nanosUntilDue(now)));
        }
    }

    /// As [HandoffProtocol#beginStop], for this long from now. Thread-safe.
    public void beginStop(Duration forAnswers) {
        protocol.beginStop(context.clocks.monotonicNanos() + forAnswers.toNanos());
    }

    /// Closes the protocol. The next start sends the unanswered batches again.
    ///
    /// Call this when no thread steps any more.
    @Override
    public void close() throws IOException {
        for (Request request = requests.poll(); request != null; request = requests.poll()) {
            request.result.complete(new DeadLetterMoveResult.Refused("as its delivery is stopping"));
        }
        protocol.close();
        context.sent().close();
        reader.recordDamage(damageRecorders);
        if (window.done() > committed) {
            recordRejected();
            follower.commit();
            storedBytes = follower.durable().bytes();
        }
    }

    /// Whether every batch of the WAL was sent, and no operator waits.
    private boolean isCaughtUp() {
        return reader.caughtUp() && !protocol.isBusy() && requests.isEmpty();
    }

    /// Whether new batches wait for the next round. A retry that is due does not wait for it.
    private boolean isGathering(long now) {
        return pace.isResting(now) && isCaughtUp() && protocol.nanosUntilDue(now) > 0;
    }

    /// Ends the delivery of the batches whose tenant was erased after they had entered the window.
    private void dropErased() {
        ErasedTenants erased = follower.erased();
        long changes = erased.changes();
        if (changes == erasuresSeen || !context.deadLetters.isIdle()) {
            return;
        }
        erasuresSeen = changes;
        for (BatchDelivery delivery : window.unansweredBefore(Long.MAX_VALUE)) {
            if (!delivery.isDone() && erased.covers(delivery.tenant, delivery.id)) {
                protocol.drop(delivery.id);
            }
        }
        window.slide();
    }

    /// Whether a wait is one for the recipient or for a retry, and not for new batches.
    private boolean isBlocked(long now) {
        long usualNanos = pace.intervalNanos() + BLOCKED_NANOS + follower.plannedDelayNanos();
        return !isCaughtUp() && (protocol.isBusy() || !reader.isHolding())
                || !readRetry.isDue(now)
                || (!window.isEmpty() && follower.nowNanos() - window.oldest().arrivalNanos > usualNanos);
    }

    private boolean serveRequests() throws IOException {
        Request request = requests.poll();
        if (request == null) {
            return false;
        }
        try {
            BatchDelivery delivery = window.find(request.batch);
            Frame frame = delivery == null || delivery.isDone() ? null : reader.reread(delivery);
            if (frame == null || !request.maySetAside.test(frame.header().tenant())) {
                request.result.complete(new DeadLetterMoveResult.NotWaiting());
            } else {
                protocol.setAside(frame, request.result);
            }
        } catch (IOException e) {
            request.result.complete(new DeadLetterMoveResult.Refused("as the WAL cannot be read"));
            throw e;
        }
        return true;
    }

    private void commit(long now) throws IOException {
        reader.recordDamage(damageRecorders);
        long uncommitted = window.done() - committed;
        boolean hasMoved = uncommitted > 0 || reader.hasUnforcedDamage();
        if (!hasMoved || (uncommitted < BATCHES_PER_COMMIT && !nextCommit.isDue(now))) {
            return;
        }
        nextCommit.set(now, COMMIT_NANOS);
        context.sent().force();
        recordRejected();
        follower.commit();
        committed = window.done();
        protocol.committed();
        storedBytes = follower.durable().bytes();
    }

    /// The gap must be durable before the position passes its batches.
    private void recordRejected() throws IOException {
        if (!context.rejected.isEmpty()) {
            rejectionRecorder.record(List.copyOf(context.rejected));
            context.rejected.clear();
            context.rejectedRows = 0;
        }
    }
}
