package io.openwit.walcopy;

import io.openwit.model.Clocks;
import io.openwit.model.CountText;
import io.openwit.objects.ObjectStore;
import io.openwit.objects.ObjectUploadBody;
import io.openwit.objects.ObjectUrl;
import io.openwit.stepper.Backoff;
import io.openwit.stepper.Stepper;
import io.openwit.stepper.Wakeup;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import io.openwit.wal.WalPosition;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// Lists the node's objects, and deletes those that no recipient can need after their [WalCopyDeletionDelay].
///
/// A mark is stored before the objects below it are deleted, so that a replay can tell them from missing ones. An
/// earlier start goes as a whole, when the [WalCopyRecovery] has delivered it, the recipients have passed the batches
/// that the WAL had at this start, and its listing has not changed during the grace. Its mark goes one grace later,
/// because a process that was replaced may still finish an upload. The [LiveEpochProbe] says which starts are earlier
/// ones. Nothing is deleted while a [DamagedWalBatchResender] waits.
///
/// Owned by the thread that steps it, except for the methods that say otherwise.
public final class WalCopySweeper implements Stepper {
    /// The most objects that are deleted at the same time.
    private static final int MAX_DELETIONS = 8;

    /// The most moments that wait for the end of their grace. A further one replaces the last.
    private static final int MAX_MOMENTS = 64;

    private static final long HURRIED_NANOS = 500_000_000L;

    /// Sweeps that have failed for this long raise the alarm.
    private static final long ALARM_NANOS = 60_000_000_000L;

    private static final String VANISHED = "vanished objects";

    private final ObjectStore store;
    private final WalCopyWriter follower;
    private final WalCopyRecovery recovery;
    private final LiveEpochProbe liveEpochs;
    private final WalPosition walEnd;
    private final WalCopyDeletionDelay deletionDelay;
    private final Executor executor;
    private final Clocks clocks;
    private final Telemetry telemetry;
    private final Wakeup wakeup = new Wakeup();

    private final ArrayDeque<Moment> moments = new ArrayDeque<>();
    private long floor = 1;
    private final Map<WalCopyEpochDirectory, Settled> settled = new HashMap<>();

    /// An erasure waits until the earlier starts are gone, and the objects of this one before this number.
    private final AtomicLong unwantedEnd = new AtomicLong();

    /// The same number for what the last listing has found gone; 0 while an earlier start has objects.
    private volatile long goneEnd;

    /// The most objects that a listing has had of each earlier start whose batches wait in the WAL.
    private final Map<WalCopyEpochDirectory, Long> undeliveredObjects = new HashMap<>();

    private long liveEpochChanges;
    private long lastSweepNanos;
    private boolean hasSwept;
    private int failures;
    private long failingSinceNanos;
    private volatile boolean isStopped;

    /// No recipient has needed the objects of this start below `floor` since `nanos`.
    private record Moment(long floor, long nanos) {}

    /// No recipient has needed an earlier start with this listing since `nanos`.
    private record Settled(WalCopyListing start, long nanos) {}

    /// @param walEnd where the WAL ended at this start
    /// @param executor runs the deletions
    WalCopySweeper(
            ObjectStore store,
            WalCopyWriter follower,
            WalCopyRecovery recovery,
            LiveEpochProbe liveEpochs,
            WalPosition walEnd,
            WalCopyDeletionDelay deletionDelay,
            Executor executor,
            Clocks clocks,
            Telemetry telemetry) {
        this.store = store;
        this.follower = follower;
        this.recovery = recovery;
        this.liveEpochs = liveEpochs;
        this.walEnd = walEnd;
        this.deletionDelay = deletionDelay;
        this.executor = executor;
        this.clocks = clocks;
        this.telemetry = telemetry;
    }

    /// Has all objects that are stored by now deleted as early as possible, for an erasure. Thread-safe.
    ///
    /// @return gives what is left of them, in words; empty when they are gone
    public Supplier<Optional<String>> dropStored() {
        long end = follower.storedEnd();
        unwantedEnd.accumulateAndGet(end, Math::max);
        wakeup.wake();
        return () -> goneEnd >= end
                ? Optional.empty()
                : Optional.of("the earlier objects in " + follower.place().node() + " are not deleted yet");
    }

    /// Ends a sweep after its current deletions. Thread-safe.
    public void stop() {
        isStopped = true;
    }

    @Override
    public boolean step() {
        long now = clocks.monotonicNanos();
        if (isStopped || nanosUntilSweep(now) > 0) {
            return false;
        }
        try {
            sweep();
            failures = 0;
            telemetry.alarms().clear(Alarm.WAL_COPY_NOT_SWEPT);
        } catch (IOException e) {
            failingSinceNanos = failures++ == 0 ? now : failingSinceNanos;
            if (now - failingSinceNanos >= ALARM_NANOS) {
                telemetry.alarms().raise(Alarm.WAL_COPY_NOT_SWEPT, String.valueOf(e.getMessage()));
            }
        }
        hasSwept = true;
        lastSweepNanos = clocks.monotonicNanos();
        return false;
    }

    @Override
    public void awaitWork(long maxNanos) {
        wakeup.await(maxNanos);
    }

    private long nanosUntilSweep(long now) {
        long usual = isHurried() ? HURRIED_NANOS : deletionDelay.sweepNanos();
        long pause = failures > 0 ? Backoff.USUAL.pauseNanos(failures) : usual;
        return hasSwept && liveEpochChanges == liveEpochs.changes() ? pause - (now - lastSweepNanos) : 0;
    }

    private boolean isHurried() {
        return unwantedEnd.get() > goneEnd;
    }

    private void sweep() throws IOException {
        WalCopyEpochDirectory epochDirectory = follower.place();
        liveEpochChanges = liveEpochs.changes();
        passMoments();
        long storedEnd = follower.storedEnd();
        List<ObjectUrl> drafts = new ArrayList<>();
        ObjectUrl node = epochDirectory.node();
        List<WalCopyListing> starts = WalCopyListing.list(store, node, node, object -> {
            if (object.isDraft() && !epochDirectory.url().contains(object.url())) {
                drafts.add(object.url());
            }
        });
        telemetry.metrics().walCopy.objects.set((double) starts.stream().mapToLong(WalCopyListing::objects).sum());
        telemetry.metrics().walCopy.objectBytes.set((double) starts.stream().mapToLong(WalCopyListing::bytes).sum());
        WalCopyListing own = starts.stream().filter(start -> start.place().equals(epochDirectory)).findFirst()
                .orElse(WalCopyListing.empty(epochDirectory));
        List<WalCopyListing> others = starts.stream().filter(start -> !start.place().equals(epochDirectory)).toList();
        reportVanished(own, storedEnd, others);
        deleteDrafts(drafts, others);
        boolean hasOthers = others.stream().anyMatch(start -> start.objects() > 0);
        goneEnd = hasOthers ? 0 : own.objects() > 0 ? Math.min(own.next(0), storedEnd) : storedEnd;
        Optional<List<WalCopyListing>> earlier = liveEpochs.endedOf(others);
        earlier.ifPresent(recovery::found);
        deleteBefore(own, floor);
        settled.keySet().retainAll(others.stream().map(WalCopyListing::place).toList());
        for (WalCopyListing start : earlier.orElse(List.of())) {
            sweepEarlier(start);
        }
    }

    /// Deletes what killed uploads have left in other starts. The drafts of a start with objects stay, because that
    /// start may belong to a running node. An erasure waits for those objects, and so for the drafts too.
    private void deleteDrafts(List<ObjectUrl> drafts, List<WalCopyListing> others) throws IOException {
        for (ObjectUrl draft : drafts) {
            if (others.stream().noneMatch(start -> start.objects() > 0 && start.place().url().contains(draft))) {
                store.delete(draft);
            }
        }
    }

    /// Raises [#floor] to the last moment whose grace is over.
    private void passMoments() {
        long needed = follower.firstNeeded();
        // Read after the position, so that a staging file with these batches was opened before this time.
        long now = clocks.monotonicNanos();
        if (recovery.isRepairing()) {
            moments.clear();
        } else if (needed > (moments.isEmpty() ? floor : moments.getLast().floor)) {
            if (moments.size() == MAX_MOMENTS) {
                moments.removeLast();
            }
            moments.add(new Moment(needed, now));
        }
        while (!moments.isEmpty() && deletionDelay.isOver(moments.getFirst().nanos, now, floor < unwantedEnd.get())) {
            floor = moments.removeFirst().floor;
        }
    }

    private void sweepEarlier(WalCopyListing start) throws IOException {
        if (!recovery.isDelivered(start) || !follower.isPassed(walEnd) || recovery.isRepairing()) {
            settled.remove(start.place());
            return;
        }
        long now = clocks.monotonicNanos();
        Settled since = settled.merge(
                start.place(), new Settled(start, now), (known, fresh) -> known.start.equals(start) ? known : fresh);
        if (start.objects() == 0) {
            if (deletionDelay.isOver(since.nanos, now, false)) {
                deleteAll(start.marks().stream().map(start.place()::mark).iterator());
            }
        } else if (start.end() == start.floor() || deletionDelay.isOver(since.nanos, now, isHurried())) {
            deleteBefore(start, start.end());
        }
    }

    /// Raises an alarm while the store lacks objects whose batches are not delivered.
    private void reportVanished(WalCopyListing own, long storedEnd, List<WalCopyListing> others) {
        long missing = own.missing(follower.firstNeeded(), storedEnd);
        Map<WalCopyEpochDirectory, Long> present = new HashMap<>();
        others.forEach(start -> present.put(start.place(), start.objects()));
        present.forEach((epochDirectory, objects) -> undeliveredObjects.merge(epochDirectory, objects, Math::max));
        undeliveredObjects.keySet()
                .removeIf(epochDirectory -> follower.isPassed(new WalPosition(recovery.node().keptOf(epochDirectory))));
        for (Map.Entry<WalCopyEpochDirectory, Long> undelivered : undeliveredObjects.entrySet()) {
            missing += undelivered.getValue() - present.getOrDefault(undelivered.getKey(), 0L);
        }
        if (missing > 0) {
            telemetry.alarms().raise(Alarm.WAL_COPY_SHARED, VANISHED,
                    CountText.count(missing, "object has", "objects have") + " vanished from " + own.place().node()
                            + ", so acknowledged rows that are not delivered yet are only on this node's"
                            + " disk; look for another node with this node.id, or for a lifecycle rule of the bucket");
        } else {
            telemetry.alarms().clear(Alarm.WAL_COPY_SHARED, VANISHED);
        }
    }

    private void deleteBefore(WalCopyListing start, long end) throws IOException {
        WalCopyEpochDirectory epochDirectory = start.place();
        if (end > start.floor()) {
            store.put(epochDirectory.mark(end), ObjectUploadBody.of(new byte[0]));
        }
        deleteAll(Stream.concat(
                LongStream.iterate(start.next(0), number -> number < Math.min(end, start.end()),
                        number -> start.next(number + 1)).mapToObj(epochDirectory::object),
                start.marks().headSet(end, false).stream().map(epochDirectory::mark)).iterator());
    }

    private void deleteAll(Iterator<ObjectUrl> objects) throws IOException {
        ArrayDeque<FutureTask<Boolean>> running = new ArrayDeque<>();
        while (!running.isEmpty() || (objects.hasNext() && !isStopped)) {
            if (objects.hasNext() && !isStopped && running.size() < MAX_DELETIONS) {
                ObjectUrl object = objects.next();
                running.add(new FutureTask<>(() -> {
                    store.delete(object);
                    return true;
                }));
                executor.execute(running.getLast());
            } else {
                var _ = ObjectStoreCallWaiter.await(running.remove());
            }
        }
    }
}
