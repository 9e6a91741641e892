package io.openwit.storage.receive;

import io.openwit.fairness.TenantFairWaitQueue;
import io.openwit.flight.FlightBatchMetadata;
import io.openwit.flight.SenderEpochAnnouncement;
import io.openwit.model.BatchId;
import io.openwit.model.ErasedTenants;
import io.openwit.model.FailureText;
import io.openwit.model.GatewayBatchName;
import io.openwit.model.Invariant;
import io.openwit.model.NodeId;
import io.openwit.model.TenantId;
import io.openwit.stepper.Stepper;
import io.openwit.stepper.Wakeup;
import io.openwit.storage.config.StorageConfig;
import io.openwit.storage.files.DayPartition;
import io.openwit.storage.files.DroppedDays;
import io.openwit.storage.files.FileVisibilityTracker;
import io.openwit.storage.files.RetentionDecider;
import io.openwit.storage.files.RetentionDropReason;
import io.openwit.storage.files.StagedBatchLocation;
import io.openwit.storage.files.StagingFileAppender.Arrival;
import io.openwit.storage.files.StorageOnDisk;
import io.openwit.storage.files.StoredBatchIndex;
import io.openwit.storage.files.StoredBatchIndex.Copy;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Metrics;
import io.openwit.telemetry.Telemetry;
import io.openwit.telemetry.ThreadLoopTimes.State;
import java.io.IOException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/// Writes batches to disk and acknowledges them. All batches that queue up during one force are written as one group,
/// with one force.
///
/// Only this class decides whether a batch is new and its sender current, and only it writes staging files. Its steps
/// run on the thread `storage-lander`. The streams' threads call [#offer].
///
/// Design note: storage has staging files even beside a WAL. Without them, it would need a second way to receive,
/// recover and query batches, and millions of rows would be in flight until their Parquet file is written.
public final class StagingWriter implements Stepper, AutoCloseable {
    private static final long MAX_GROUP_BYTES = 32L << 20;
    private static final int MAX_GROUP_BATCHES = 1024;

    /// Limits the nodes that wait for the answer to their epoch. Each node tells it once, when it starts.
    private static final int MAX_ANNOUNCEMENTS = 1024;

    private static final long STREAM_LOOKS_UP_NANOS = 100_000_000;

    private final StorageConfig config;
    private final Path directory;
    private final FileVisibilityTracker visibility;
    private final StoredBatchIndex known;
    private final SenderEpochs senders;

    /// The epochs that nodes have told when they started. Apart from [#senders], which shows whether storage has lost
    /// batches of an epoch.
    private final SenderEpochs started;

    private final RetentionDecider retention;
    private final LostBatchDetector lost;
    private final Optional<LakeLostBatchDetector> lostInLake;
    private final StagingFileRoller stagingFiles;
    private final Telemetry telemetry;
    private final Wakeup wakeup;
    private final BlockingQueue<Announcement> announcements = new ArrayBlockingQueue<>(MAX_ANNOUNCEMENTS);

    /// Limited by [#bytesInFlight]. Any thread may add to the queue, but only one at a time may take from it.
    private final Queue<Waiting> queue = new ConcurrentLinkedQueue<>();

    private final ReentrantLock lock = new ReentrantLock();
    private final TenantFairWaitQueue waitQueue = new TenantFairWaitQueue(lock);
    private final Condition converted = lock.newCondition();
    private long bytesInFlight;

    /// Streams that wait until rows have been converted to Parquet.
    private final AtomicInteger awaitingParquet = new AtomicInteger();

    private volatile ErasedTenants erased = ErasedTenants.NOTHING;

    /// The result for one batch.
    public sealed interface Verdict {}

    /// The rows of the batch are on disk.
    public record Stored(Copy copy) implements Verdict {}

    /// A sender with a higher epoch has replaced the batch's sender; nothing was stored.
    record StaleSender(NodeId sender, long epoch, long highest) implements Verdict {}

    /// Retention has dropped the days of the batch's rows; nothing was stored.
    ///
    /// @param key the configuration key that drops them, or another cause
    public record Dropped(LocalDate day, LocalDate firstKept, String key) implements Verdict {}

    /// Nothing was stored; the client can send the batch again.
    record NotNow(String detail) implements Verdict, EpochAnswer {}

    private record Waiting(Arrival arrival, Consumer<Verdict> answer) {}

    /// The answer to a node that tells its epoch.
    public sealed interface EpochAnswer permits Highest, NotNow {}

    /// The highest epoch of the node. It is on disk.
    record Highest(long epoch) implements EpochAnswer {}

    private record Announcement(SenderEpochAnnouncement sender, Consumer<EpochAnswer> answer) {}

    /// @param random for the nonces of staging files
    public StagingWriter(StorageOnDisk store, RandomGenerator random) throws IOException {
        config = store.config;
        directory = store.layout.staging();
        visibility = store.catalogue;
        wakeup = visibility.stagingWriterWakeup;
        known = store.known;
        retention = store.retention;
        telemetry = store.telemetry;
        senders = new SenderEpochs(store, "senders");
        started = new SenderEpochs(store, "started");
        lost = new LostBatchDetector(known, senders, retention, telemetry);
        lostInLake = known.published().map(lake -> new LakeLostBatchDetector(known, lake, telemetry.alarms()));
        stagingFiles = new StagingFileRoller(store, random);
    }

    /// Waits until there is room for this many bytes, and reserves them. All streams together may hold
    /// `Limits.bytesInFlight`, and tenants take turns. They also share the limit for rows that may wait for
    /// conversion to Parquet. The caller returns the bytes with [#giveBack] when the batch is answered.
    ///
    /// @param gone polled while waiting: whether the stream has ended
    /// @return false if the stream ended before there was room
    boolean awaitRoom(TenantId tenant, long bytes, BooleanSupplier gone) throws InterruptedException {
        lock.lockInterruptibly();
        try {
            // A tenant that waits for Parquet is not in the line yet, so that others can pass it.
            while (!poisoned() && !visibility.admits(tenant, config.limits().pendingRows())) {
                if (gone.getAsBoolean()) {
                    return false;
                }
                awaitParquet();
            }
            return takeRoom(tenant, bytes, gone);
        } finally {
            lock.unlock();
        }
    }

    private void awaitParquet() throws InterruptedException {
        awaitingParquet.incrementAndGet();
        try {
            converted.awaitNanos(STREAM_LOOKS_UP_NANOS);
        } finally {
            awaitingParquet.decrementAndGet();
        }
    }

    private boolean takeRoom(TenantId tenant, long bytes, BooleanSupplier gone) throws InterruptedException {
        try (TenantFairWaitQueue.Place place = waitQueue.enter(tenant, bytes)) {
            while (!poisoned() && !(place.isFirst() && hasRoom(bytes))) {
                if (gone.getAsBoolean()) {
                    return false;
                }
                place.awaitNanos(STREAM_LOOKS_UP_NANOS);
            }
            bytesInFlight += bytes;
            return true;
        }
    }

    private boolean hasRoom(long bytes) {
        return bytesInFlight == 0 || bytesInFlight + bytes <= config.limits().bytesInFlight();
    }

    /// Returns bytes reserved by [#awaitRoom], after the batch has been answered or if it is not offered.
    void giveBack(long bytes) {
        lock.lock();
        try {
            bytesInFlight -= bytes;
            waitQueue.wakeFirst();
        } finally {
            lock.unlock();
        }
    }

    /// Queues a checked batch. Its bytes are already reserved by [#awaitRoom].
    ///
    /// @param answer called once, on the staging writer's thread; the answers of one stream keep the order of its
    ///     offers
    public void offer(Arrival arrival, Consumer<Verdict> answer) {
        queue.add(new Waiting(arrival, answer));
        wakeup.wake();
    }

    /// Learns the epoch of a node that has started. Batches of its earlier starts that are offered later are rejected.
    ///
    /// @param answer called once, on the staging writer's thread, or at once if too many nodes wait
    public void learn(SenderEpochAnnouncement sender, Consumer<EpochAnswer> answer) {
        if (announcements.offer(new Announcement(sender, answer))) {
            wakeup.wake();
        } else {
            answer.accept(new NotNow(MAX_ANNOUNCEMENTS + " nodes tell their epoch, which is the limit"));
        }
    }

    /// Call this before the first batch is offered.
    public void setErasures(ErasedTenants erasures) {
        erased = erasures;
    }

    /// The nodes that have ever sent batches to this storage. Called by the staging writer's thread.
    public Set<NodeId> senders() {
        return senders.names();
    }

    /// Looks in the lake for the batches that senders have named as acknowledged. It waits for Postgres, so any thread
    /// but the staging writer's calls it.
    public void checkSettledInLake() {
        lostInLake.ifPresent(LakeLostBatchDetector::check);
    }

    public boolean poisoned() {
        return stagingFiles.poison().isPresent();
    }

    @Override
    public boolean step() {
        learn();
        List<Waiting> group = takeGroup();
        boolean closed = stagingFiles.closeIfDue(group.isEmpty());
        visibility.publishAge();
        if (group.isEmpty()) {
            return closed;
        }
        stage(group);
        return true;
    }

    /// While a file waits for its conversion, streams can begin to wait too, which counts as blocked.
    @Override
    public boolean polls() {
        return visibility.oldestClosed().isPresent();
    }

    @Override
    public void awaitWork(long maxNanos) {
        if (awaitingParquet.get() > 0 || poisoned()) {
            telemetry.loopTimes().enter(State.BLOCKED);
        }
        wakeup.await(Math.clamp(stagingFiles.nanosUntilClose(), 0, maxNanos));
    }

    private void learn() {
        List<Announcement> all = new ArrayList<>();
        announcements.drainTo(all);
        for (Announcement each : all) {
            NodeId sender = each.sender.sender();
            EpochAnswer answer;
            try {
                if (each.sender.epoch() > started.epochOf(sender)) {
                    started.raise(Map.of(sender, each.sender.epoch()));
                }
                answer = new Highest(Math.max(started.epochOf(sender), senders.epochOf(sender)));
            } catch (IOException e) {
                answer = cannotWrite(e);
            }
            each.answer.accept(answer);
        }
    }

    private List<Waiting> takeGroup() {
        List<Waiting> group = new ArrayList<>();
        long bytes = 0;
        while (!queue.isEmpty() && group.size() < MAX_GROUP_BATCHES && bytes < MAX_GROUP_BYTES) {
            Waiting next = queue.remove();
            bytes += next.arrival().bytes();
            group.add(next);
        }
        return group;
    }

    private void stage(List<Waiting> group) {
        List<Verdict> verdicts = new ArrayList<>(group.size());
        List<Arrival> fresh = new ArrayList<>();
        Map<BatchId, LocalDate> secondCopies = new HashMap<>();
        Set<BatchId> inGroup = new HashSet<>();
        Map<NodeId, Long> newSenders = new HashMap<>();
        for (Waiting waiting : group) {
            Verdict verdict = decide(waiting.arrival(), inGroup, newSenders);
            if (verdict instanceof Stored(Copy copy) && copy == Copy.FIRST) {
                fresh.add(waiting.arrival());
            } else if (verdict instanceof Stored(Copy copy) && copy != Copy.AGAIN) {
                // An erased or dropped batch counts as taken too, so that its sender does not report it as lost.
                secondCopies.put(waiting.arrival().metadata().id(), waiting.arrival().partition().day());
            }
            verdicts.add(verdict);
        }
        long forcedBefore = stagingFiles.forcedBatches();
        Optional<NotNow> failure = store(fresh, secondCopies, newSenders);
        long forced = stagingFiles.forcedBatches() - forcedBefore;
        Invariant.check(failure.isPresent() || forced == fresh.size(),
                "%d new batches would be acknowledged, but %d are synced", fresh.size(), forced);
        lost.clearWhatIsBack();
        for (int i = 0; i < group.size(); i++) {
            boolean failed = failure.isPresent() && verdicts.get(i) instanceof Stored;
            Verdict verdict = failed ? failure.get() : verdicts.get(i);
            count(group.get(i).arrival().metadata(), verdict);
            group.get(i).answer().accept(verdict);
        }
    }

    /// The result for the batch, provided that the group is written successfully.
    private Verdict decide(Arrival arrival, Set<BatchId> inGroup, Map<NodeId, Long> newSenders) {
        FlightBatchMetadata metadata = arrival.metadata();
        Optional<StaleSender> stale = checkSender(metadata, newSenders);
        if (stale.isPresent()) {
            return stale.get();
        }
        try {
            if (isErased(metadata)) {
                return new Stored(Copy.ERASED);
            }
        } catch (IOException e) {
            return throttleWithAlarm("storage cannot check whether the batch was erased: " + FailureText.of(e));
        }
        if (!erased.mayStage(metadata.tenant(), metadata.id())) {
            return new NotNow("the earlier rows of " + metadata.tenant() + " are being erased");
        }
        DayPartition partition = arrival.partition();
        if (metadata.rows() > 0 && retention.drops(partition)) {
            return decideForDroppedDay(metadata, partition);
        }
        if (lostInLake.isPresent() && metadata.senderEpoch() == FlightBatchMetadata.REPLAY && metadata.rows() > 0) {
            // The batch would be acknowledged, and then discarded because of its claim.
            Optional<LocalDate> firstKept = retention.former().firstKeptAfterClaimed(partition);
            if (firstKept.isPresent()) {
                return new Dropped(partition.day(), firstKept.get(), "under a former retention; a lake cannot restore"
                        + " a day of which it has kept other tenants or signals");
            }
        }
        metadata.settled().ifPresent(settled -> lostInLake.ifPresentOrElse(
                lake -> lake.note(settled, metadata.settledOrigin()),
                () -> lost.check(settled, metadata.settledOrigin())));
        try {
            return new Stored(copyOf(arrival, inGroup));
        } catch (IOException e) {
            return throttleWithAlarm("storage cannot check whether it already has the batch: " + FailureText.of(e));
        }
    }

    /// In doubt, a batch counts as erased only if storage has had it. A node that knows the cut sends no batch from
    /// before it, so any other doubtful batch comes from a restored or new disk, and may have new rows.
    ///
    /// With a lake, a doubtful batch that was published is staged again, and its claim keeps it out of queries and
    /// tables.
    private boolean isErased(FlightBatchMetadata metadata) throws IOException {
        if (!erased.covers(metadata.tenant(), metadata.id())) {
            return false;
        }
        if (!erased.mayCoverWrongly(metadata.tenant(), metadata.id(), metadata.senderEpoch())) {
            return true;
        }
        if (!known.remembersAll()) {
            throw new IOException("its index of batches is being rebuilt");
        }
        return known.hasTaken(metadata.id());
    }

    /// The result for a batch of a dropped day.
    private Verdict decideForDroppedDay(FlightBatchMetadata metadata, DayPartition partition) {
        DroppedDays dropped = retention.dropped();
        // The ports do not know the days that a size limit has dropped, and go on accepting rows for them. If these
        // batches were rejected, they would fill the sender's dead letters, and then hold its WAL for all tenants.
        if (metadata.senderEpoch() != FlightBatchMetadata.REPLAY
                && dropped.reason(partition) != RetentionDropReason.DAYS) {
            return new Stored(Copy.DROPPED);
        }
        return new Dropped(partition.day(), dropped.firstKept(partition.tenant(), partition.signal()),
                retention.keyThatDrops(partition));
    }

    /// @param inGroup the names of the new batches in this group; those of this batch are added
    private Copy copyOf(Arrival arrival, Set<BatchId> inGroup) throws IOException {
        BatchId id = arrival.metadata().id();
        Optional<GatewayBatchName> origin = arrival.metadata().origin();
        if (arrival.metadata().rows() == 0 || inGroup.contains(id)) {
            return Copy.AGAIN;
        }
        Copy copy = known.copyOf(id, origin, arrival.partition());
        if (copy != Copy.FIRST) {
            return copy;
        }
        if (origin.isPresent() && inGroup.contains(origin.get().name())) {
            return Copy.OTHER_NODE;
        }
        inGroup.addAll(StagedBatchLocation.names(id, origin));
        return Copy.FIRST;
    }

    private Optional<StaleSender> checkSender(FlightBatchMetadata metadata, Map<NodeId, Long> newSenders) {
        if (metadata.senderEpoch() == 0 || metadata.sender().isEmpty()) {
            return Optional.empty();
        }
        NodeId sender = metadata.sender().get();
        long known = Math.max(senders.epochOf(sender), newSenders.getOrDefault(sender, 0L));
        long highest = Math.max(known, started.epochOf(sender));
        if (metadata.senderEpoch() < highest) {
            return Optional.of(new StaleSender(sender, metadata.senderEpoch(), highest));
        }
        if (metadata.senderEpoch() > known) {
            newSenders.put(sender, metadata.senderEpoch());
        }
        return Optional.empty();
    }

    /// Writes and forces the batches. After that they are known and visible to queries.
    private Optional<NotNow> store(
            List<Arrival> fresh, Map<BatchId, LocalDate> secondCopies, Map<NodeId, Long> newSenders) {
        if (poisoned()) {
            return stagingFiles.poison().map(NotNow::new);
        }
        try {
            if (!newSenders.isEmpty()) {
                senders.raise(newSenders);
            }
            if (!fresh.isEmpty()) {
                stagingFiles.store(fresh);
                telemetry.alarms().clear(Alarm.STORAGE_WRITE_FAILED);
            }
            if (!secondCopies.isEmpty()) {
                known.addSecondCopies(secondCopies);
                telemetry.alarms().clear(Alarm.STORAGE_WRITE_FAILED);
            }
            return Optional.empty();
        } catch (IOException e) {
            return stagingFiles.poison().map(NotNow::new).or(() -> Optional.of(cannotWrite(e)));
        }
    }

    /// Used when the group must be sent again and a later group can still succeed.
    private NotNow cannotWrite(IOException e) {
        return throttleWithAlarm(
                "storage cannot write " + directory + ": " + FailureText.of(e));
    }

    private NotNow throttleWithAlarm(String detail) {
        telemetry.alarms().raise(Alarm.STORAGE_WRITE_FAILED,
                detail + "; storage accepts no batches until this succeeds");
        return new NotNow(detail);
    }

    private void count(FlightBatchMetadata metadata, Verdict verdict) {
        Metrics metrics = telemetry.metrics();
        String signal = metadata.signal().label();
        String result =
                switch (verdict) {
                    case Stored(Copy copy) ->
                        switch (copy) {
                            case FIRST -> "stored";
                            case AGAIN -> "again";
                            case OTHER_NODE -> "other-node";
                            case ERASED -> "erased";
                            case DROPPED -> "dropped";
                        };
                    case StaleSender stale -> "stale-sender";
                    case Dropped dropped -> "dropped";
                    case NotNow notNow -> "unavailable";
                };
        metrics.storageBatches.labelValues(signal, result).inc();
        if (verdict instanceof Stored(Copy copy) && copy == Copy.FIRST) {
            metrics.storageRows.labelValues(signal).inc(metadata.rows());
        }
    }

    /// Rejects the queued batches as retryable, and closes the open file. Call this after the staging writer's thread
    /// has ended.
    @Override
    public void close() throws IOException {
        learn();
        for (List<Waiting> group = takeGroup(); !group.isEmpty(); group = takeGroup()) {
            group.forEach(waiting -> waiting.answer().accept(new NotNow("storage is stopping")));
        }
        stagingFiles.close("shutdown");
    }

    /// Wakes the streams that wait in [#awaitRoom]. Called after each conversion.
    public void roomMade() {
        lock.lock();
        try {
            converted.signalAll();
        } finally {
            lock.unlock();
        }
    }
}
