package io.openwit.ingest;

import io.openwit.model.BatchHeader;
import io.openwit.model.BatchId;
import io.openwit.model.Clocks;
import io.openwit.model.FailureText;
import io.openwit.model.Invariant;
import io.openwit.model.Outcome;
import io.openwit.model.RowMask;
import io.openwit.stepper.Stepper;
import io.openwit.stepper.Wakeup;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.BatchTrace;
import io.openwit.telemetry.Metrics;
import io.openwit.telemetry.Stage;
import io.openwit.telemetry.StageSpanAttribute;
import io.openwit.telemetry.Telemetry;
import io.openwit.telemetry.ThreadLoopTimes.State;
import io.openwit.wal.Wal;
import io.openwit.wal.WalClock;
import io.openwit.wal.WalFullException;
import io.openwit.wal.WithdrawnGroupException;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Takes all batches that wait, deduplicates their rows, writes them as one group, forces once, and answers them.
///
/// There is no timer: batches that arrive during a force are the next group. Stepped by the thread `wal-writer`, a
/// platform thread that is never interrupted.
///
/// Design note: the writer has a thread of its own. If a gateway worker or an event loop forced the WAL, a disk that
/// hangs would stall that thread's requests, and the gateway could not throttle them.
final class WriteLoop implements Stepper {
    private static final Logger LOG = Logger.getLogger(WriteLoop.class.getName());

    /// After this time without a group the WAL gets an end mark.
    private static final long IDLE_NANOS = 1_000_000_000L;

    private final Wal wal;
    private final Deduplicator deduplicator;
    private final WriteQueue queue;
    private final TenantWalShares shares;
    private final IngestThrottleAlarms throttles;
    private final ReplacedProcessGuard processGuard;
    private final Clocks clocks;
    private final Telemetry telemetry;
    private final Runnable onPoison;
    private final Wakeup wakeup = new Wakeup();
    private final PendingDuplicateLookups lookups = new PendingDuplicateLookups();
    private final CommitGroup group;
    private long lastWriteNanos;

    /// Null unless answers wait for a copy of the WAL.
    private @Nullable WalCopyBarrier copy;

    /// The position behind the last batch.
    private long writtenEnd;
    private volatile boolean poisoned;

    /// The size of the last batch for which the WAL had no room; 0 if it has room again.
    private volatile long lackingBytes;

    WriteLoop(
            Wal wal,
            Deduplicator deduplicator,
            WriteQueue queue,
            TenantWalShares shares,
            IngestThrottleAlarms throttles,
            ReplacedProcessGuard processGuard,
            Clocks clocks,
            Telemetry telemetry,
            Runnable onPoison) {
        this.wal = wal;
        this.deduplicator = deduplicator;
        this.queue = queue;
        this.shares = shares;
        this.throttles = throttles;
        this.processGuard = processGuard;
        this.clocks = clocks;
        this.telemetry = telemetry;
        this.onPoison = onPoison;
        group = new CommitGroup(wal);
        writtenEnd = wal.durable().bytes();
        lastWriteNanos = clocks.monotonicNanos();
    }

    /// Makes all answers wait for the copy. Call this before the first step.
    void setCopyBarrier(WalCopyBarrier newCopy) {
        copy = newCopy;
    }

    /// Tells the writer that a batch waits in the queue. Thread-safe.
    void wake() {
        wakeup.wake();
    }

    /// Passes the duplicate lookup of a gateway to the writer. Thread-safe.
    Future<Optional<RowMask>> submitLookup(BatchHeader header) {
        Future<Optional<RowMask>> answer = lookups.add(header);
        wakeup.wake();
        return answer;
    }

    /// Leaves all open and later duplicate lookups without an answer. Thread-safe.
    void endLookups() {
        lookups.close();
    }

    /// Notes that a batch was throttled for lack of room. The loop counts as blocked until it would fit. Thread-safe.
    void lacksRoom(long frameBytes) {
        lackingBytes = frameBytes;
    }

    boolean poisoned() {
        return poisoned;
    }

    @Override
    public boolean step() {
        if (poisoned) {
            failAll();
            return false;
        }
        throttles.writerProgresses();
        try {
            wal.room().refreshFreeBytes();
            if (!lookups.isEmpty()) {
                lookups.answer(this::answer);
            }
            queue.take(group, wal.erased());
            if (group.isEmpty()) {
                // This takes no stamp, because a stamp can end the suspicion of the clock without any evidence.
                deduplicator.moveTo(wal.clock().ageAt(clocks.monotonicNanos()));
                deduplicator.report();
                return markEndIfIdle();
            }
            write();
            return true;
        } catch (Throwable e) {
            // After any failure it is unknown which bytes are durable.
            poison(e);
            return false;
        } finally {
            throttles.writerProgresses();
        }
    }

    @Override
    public boolean polls() {
        return !wal.hasEndMark() || lackingBytes > 0;
    }

    @Override
    public void awaitWork(long maxNanos) {
        long needed = lackingBytes;
        if (needed > 0 && wal.room().whyNone(needed) != null) {
            telemetry.loopTimes().enter(State.BLOCKED);
        } else if (needed > 0) {
            lackingBytes = 0;
        }
        wakeup.await(wal.hasEndMark() ? maxNanos : Math.min(maxNanos, IDLE_NANOS));
    }

    /// Runs between two groups, when every fingerprint in the windows belongs to a forced frame.
    private void answer(BatchHeader header, Consumer<Optional<RowMask>> answer) {
        if (header.rows() > 0) {
            // A node that drains writes no group, and its fingerprints must expire nevertheless.
            deduplicator.moveTo(wal.stamp().logAgeNanos());
        }
        if (header.isClaim()) {
            if (queue.sharesOffsetsWith(header)) {
                answer.accept(Optional.empty()); // the answer would be outdated at once, so the gateway asks again
                return;
            }
            deduplicator.claim(header);
        }
        // The WAL of a replaced process may never reach storage.
        Optional<RowMask> known =
                processGuard.whyNot() == null ? Optional.of(deduplicator.recognise(header)) : Optional.empty();
        if (copy == null || known.map(RowMask::isEmpty).orElse(true)) {
            answer.accept(known);
        } else if (copy.whyNoMore() != null) {
            answer.accept(Optional.empty());
        } else {
            // Another node acknowledges these rows as duplicates, so their originals must have their copy.
            copy.hold(writtenEnd, 1, whyNot -> answer.accept(whyNot == null ? known : Optional.empty()));
        }
    }

    private void write() throws IOException {
        String whyNot = processGuard.whyNot();
        if (whyNot != null) {
            // The clients of batches that waited during a pause have sent them to the successor meanwhile.
            answerAll(new Outcome.Unavailable(whyNot));
            finish(0);
            return;
        }
        long began = clocks.monotonicNanos();
        if (wal.clock().suspect()) {
            group.batches().forEach(pending -> wal.clock().observeRowTime(pending.batch().header().maxTime()));
        }
        WalClock.Stamp stamp = wal.stamp();
        Deduplicator.Mark before = deduplicator.mark();
        group.deduplicate(deduplicator, stamp);
        deduplicator.report();
        if (group.isEmpty()) {
            finish(0);
            return;
        }
        try {
            // If a pause has begun since the check above, a successor's copy of this disk may lack the group.
            writtenEnd = wal.append(stamp, group.entries(), processGuard::whyNot).bytes();
            deduplicator.written(wal.lastGroup());
        } catch (WithdrawnGroupException e) {
            deduplicator.withdraw(before);
            answerAll(new Outcome.Unavailable(String.valueOf(e.getMessage())));
            finish(0);
            return;
        } catch (WalFullException e) {
            deduplicator.withdraw(before);
            refuse(e);
            return;
        }
        try (Telemetry.Timing timing = telemetry.begin(Stage.FORCE)) {
            long forcing = clocks.monotonicNanos();
            wal.force();
            telemetry.metrics().walForceSeconds.observe((clocks.monotonicNanos() - forcing) / 1e9);
            trace(timing);
        }
        shares.wrote(group.entries());
        lastWriteNanos = clocks.monotonicNanos();
        accept(lastWriteNanos);
        finish(lastWriteNanos - began);
    }

    /// Tells each batch of the group its trace, and adds the force to the traces that are sampled.
    private void trace(Telemetry.Timing force) {
        if (!telemetry.spans().isOn()) {
            return;
        }
        List<PendingWalAppend> batches = group.batches();
        BatchId last = wal.lastId();
        int later = batches.size();
        for (PendingWalAppend pending : batches) {
            BatchTrace trace = telemetry.spans().batch(pending.batch().header(), last.minus(--later));
            pending.appended(trace);
            if (trace.isSampled()) {
                telemetry.share(force, trace).with(StageSpanAttribute.BATCHES, batches.size()).close();
            }
        }
    }

    private void refuse(WalFullException cause) {
        LOG.log(Level.FINE, "batches throttled: batches={0} {1}", new Object[] {
            group.batches().size(), cause.getMessage()
        });
        throttles.noRoom("the WAL is full: " + cause.getMessage(), group.bytes());
        answerAll(new Outcome.Throttled(false, wal.room().retryAfter(), "the WAL is full"));
        finish(0);
    }

    private void answerAll(Outcome outcome) {
        for (PendingWalAppend pending : group.batches()) {
            pending.answer(outcome);
        }
    }

    private void accept(long now) {
        long durable = wal.durable().bytes();
        Invariant.check(writtenEnd <= durable, "an answer needs %d, but the WAL is synced to %d", writtenEnd, durable);
        countBatches();
        for (PendingWalAppend pending : group.batches()) {
            telemetry.metrics().walWriteMillis.observe((now - pending.offeredNanos()) / 1e6);
        }
        GroupAcknowledgements acknowledgements = new GroupAcknowledgements(group, wal.lastId());
        if (copy == null) {
            acknowledgements.send(telemetry, now);
        } else {
            acknowledgements.sendAfterCopy(copy, writtenEnd, telemetry, clocks);
        }
    }

    /// Counts consecutive batches of one tenant and signal with one update of the metric.
    private void countBatches() {
        List<PendingWalAppend> batches = group.batches();
        int from = 0;
        for (int i = 1; i <= batches.size(); i++) {
            BatchHeader first = batches.get(from).batch().header();
            BatchHeader next = i < batches.size() ? batches.get(i).batch().header() : null;
            if (next == null || !next.tenant().equals(first.tenant()) || next.signal() != first.signal()) {
                Metrics metrics = telemetry.metrics();
                metrics.batches.labelValues(metrics.tenant(first.tenant()), first.signal().label()).inc(i - from);
                from = i;
            }
        }
    }

    /// @param nanos the time that it took to write the group; 0 if it was not written
    private void finish(long nanos) {
        queue.answered(group.bytes(), nanos);
        group.clear();
    }

    private boolean markEndIfIdle() throws IOException {
        if (wal.clock().needsStamp()) {
            // A jump of the clock and the operator's confirmation take effect with the next stamp. While the WAL is
            // idle or full, no group brings one.
            wal.stamp();
        }
        if (wal.hasEndMark() || clocks.monotonicNanos() - lastWriteNanos < IDLE_NANOS) {
            return false;
        }
        wal.markEnd(wal.stamp());
        return wal.hasEndMark();
    }

    private void poison(Throwable cause) {
        poisoned = true;
        endLookups();
        LOG.log(Level.SEVERE, "the WAL writer failed, and the node has to stop: " + FailureText.of(cause),
                cause instanceof IOException ? null : cause);
        telemetry.alarms().raise(Alarm.WAL_POISONED, "the WAL could not be written: " + FailureText.of(cause));
        failAll();
        if (cause instanceof Invariant.Broken error) {
            throw error; // ends the process too, but does not blame the disk
        }
        onPoison.run();
    }

    /// Answers every batch that has no answer: those of the group, and those in the queue.
    private void failAll() {
        do {
            answerAll(new Outcome.Unavailable("the WAL of this node failed"));
            finish(0);
            queue.take(group, wal.erased());
        } while (!group.isEmpty());
    }
}
