package io.openwit.storage;

import io.openwit.flight.BatchMetadata;
import io.openwit.flight.SenderEpoch;
import io.openwit.model.BatchId;
import io.openwit.model.Bell;
import io.openwit.model.Clocks;
import io.openwit.model.FairLine;
import io.openwit.model.NodeId;
import io.openwit.model.Origin;
import io.openwit.model.Stepper;
import io.openwit.model.TenantId;
import io.openwit.storage.LandingFile.Arrival;
import io.openwit.telemetry.Metrics;
import io.openwit.telemetry.Telemetry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Writes batches to disk and acknowledges them. All batches that queue up during one force are written as one group,
/// with one force.
///
/// Only this class decides whether a batch is new and its sender current, and only it writes landing files. Its steps
/// run on the thread `storage-lander`. The streams' threads call [#offer].
final class Lander implements Stepper, AutoCloseable {
    private static final String DISK_ALARM = "storage-disk-failed";
    private static final String WRITE_ALARM = "storage-write-failed";

    private static final Logger LOG = Logger.getLogger(Lander.class.getName());
    private static final long MAX_GROUP_BYTES = 32L << 20;
    private static final int MAX_GROUP_BATCHES = 1024;

    /// A landing file with this many batches is closed, even if they have few rows. So conversion can begin before the
    /// batches reach the limit of [Catalogue#admits].
    private static final int MAX_FILE_BATCHES = 50_000;

    /// Limits the nodes that wait for the answer to their epoch. Each node tells it once, when it starts.
    private static final int MAX_TOLD = 1024;

    private static final long STREAM_LOOKS_UP_NANOS = 100_000_000;

    private final StorageConfig config;
    private final Path directory;
    private final Catalogue catalogue;
    private final KnownBatches known;
    private final Senders senders;

    /// The epochs that nodes have told when they started. Apart from [#senders], which shows whether storage has lost
    /// batches of an epoch.
    private final Senders started;

    private final Retention retention;
    private final LostBatches lost;
    private final AtomicLong numbers;
    private final Clocks clocks;
    private final RandomGenerator random;
    private final Telemetry telemetry;
    private final Bell bell = new Bell();

    private final ReentrantLock lock = new ReentrantLock();
    private final FairLine line = new FairLine(lock);
    private final Condition converted = lock.newCondition();
    private final ArrayDeque<Waiting> queue = new ArrayDeque<>();
    private final ArrayDeque<Told> told = new ArrayDeque<>();
    private long bytesInFlight;

    private @Nullable LandingFile open;
    private long openNumber;
    private long openRows;
    private int openBatches;
    private long openedNanos;
    private volatile @Nullable String poison;

    /// The result for one batch.
    sealed interface Verdict {}

    /// The rows of the batch are on disk.
    record Stored(Copy copy) implements Verdict {}

    /// Whether storage had the batch before.
    enum Copy {
        /// The batch was new.
        FIRST,
        /// The batch has come again with the same id.
        AGAIN,
        /// The batch has come from another ingest node before.
        OTHER_NODE
    }

    /// A sender with a higher epoch has replaced the batch's sender; nothing was stored.
    record StaleSender(NodeId sender, long epoch, long highest) implements Verdict {}

    /// Retention has dropped the days of the batch's rows; nothing was stored.
    record Dropped(LocalDate day, LocalDate firstKept) implements Verdict {}

    /// Nothing was stored; the client can send the batch again.
    record NotNow(String detail) implements Verdict, EpochAnswer {}

    private record Waiting(Arrival arrival, Consumer<Verdict> answer) {}

    /// The answer to a node that tells its epoch.
    sealed interface EpochAnswer permits Highest, NotNow {}

    /// The highest epoch of the node. It is on disk.
    record Highest(long epoch) implements EpochAnswer {}

    private record Told(SenderEpoch sender, Consumer<EpochAnswer> answer) {}

    /// @param known the batches that are already stored
    /// @param numbers supplies the number of the next landing or Parquet file
    Lander(
            StorageConfig config,
            Path directory,
            Catalogue catalogue,
            KnownBatches known,
            Senders senders,
            Senders started,
            Retention retention,
            AtomicLong numbers,
            Clocks clocks,
            RandomGenerator random,
            Telemetry telemetry) {
        this.config = config;
        this.directory = directory;
        this.catalogue = catalogue;
        this.known = known;
        this.senders = senders;
        this.started = started;
        this.retention = retention;
        lost = new LostBatches(known, senders, retention, telemetry);
        this.numbers = numbers;
        this.clocks = clocks;
        this.random = random;
        this.telemetry = telemetry;
    }

    /// Waits until there is room for this many bytes, and reserves them. All streams together may hold
    /// `maxBytesInFlight`, and tenants take turns. They also share `maxPendingRows`, the rows that may wait for
    /// conversion to Parquet. The caller returns the bytes with [#giveBack] when the batch is answered.
    ///
    /// @param gone polled while waiting: whether the stream has ended
    /// @return false if the stream ended before there was room
    boolean awaitRoom(TenantId tenant, long bytes, BooleanSupplier gone) throws InterruptedException {
        lock.lockInterruptibly();
        try {
            // A tenant that waits for Parquet is not in the line yet, so that others can pass it.
            while (poison == null && !catalogue.admits(tenant, config.maxPendingRows())) {
                if (gone.getAsBoolean()) {
                    return false;
                }
                converted.awaitNanos(STREAM_LOOKS_UP_NANOS);
            }
            return takeRoom(tenant, bytes, gone);
        } finally {
            lock.unlock();
        }
    }

    private boolean takeRoom(TenantId tenant, long bytes, BooleanSupplier gone) throws InterruptedException {
        try (FairLine.Place place = line.enter(tenant, bytes)) {
            while (poison == null && !(place.isFirst() && hasRoom(bytes))) {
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
        return bytesInFlight == 0 || bytesInFlight + bytes <= config.maxBytesInFlight();
    }

    /// Returns bytes reserved by [#awaitRoom], after the batch has been answered or if it is not offered.
    void giveBack(long bytes) {
        lock.lock();
        try {
            bytesInFlight -= bytes;
            line.wakeFirst();
        } finally {
            lock.unlock();
        }
    }

    /// Queues a checked batch. Its bytes are already reserved by [#awaitRoom].
    ///
    /// @param answer called once, on the lander's thread; the answers of one stream keep the order of its offers
    void offer(Arrival arrival, Consumer<Verdict> answer) {
        lock.lock();
        try {
            queue.add(new Waiting(arrival, answer));
        } finally {
            lock.unlock();
        }
        bell.ring();
    }

    /// Learns the epoch of a node that has started. Batches of its earlier starts that are offered later are refused.
    ///
    /// @param answer called once, on the lander's thread, or at once if too many nodes wait
    void learn(SenderEpoch sender, Consumer<EpochAnswer> answer) {
        lock.lock();
        try {
            if (told.size() < MAX_TOLD) {
                told.add(new Told(sender, answer));
                bell.ring();
                return;
            }
        } finally {
            lock.unlock();
        }
        answer.accept(new NotNow(MAX_TOLD + " nodes tell their epoch, which is the limit"));
    }

    boolean poisoned() {
        return poison != null;
    }

    @Override
    public boolean step() {
        learn();
        List<Waiting> group = takeGroup();
        boolean closed = closeIfDue();
        catalogue.publishAge();
        if (group.isEmpty()) {
            return closed;
        }
        land(group);
        return true;
    }

    @Override
    public void awaitWork(long maxNanos) {
        long untilClose = open == null
                ? maxNanos
                : openedNanos + config.flushAfter().toNanos() - clocks.monotonicNanos();
        bell.await(Math.clamp(untilClose, 0, maxNanos));
    }

    private void learn() {
        List<Told> all;
        lock.lock();
        try {
            all = List.copyOf(told);
            told.clear();
        } finally {
            lock.unlock();
        }
        for (Told each : all) {
            NodeId sender = each.sender.sender();
            EpochAnswer answer;
            try {
                if (each.sender.epoch() > started.epochOf(sender)) {
                    started.raise(Map.of(sender, each.sender.epoch()));
                }
                answer = new Highest(Math.max(started.epochOf(sender), senders.epochOf(sender)));
            } catch (IOException e) {
                answer = cannotWrite(directory, e);
            }
            each.answer.accept(answer);
        }
    }

    private List<Waiting> takeGroup() {
        List<Waiting> group = new ArrayList<>();
        lock.lock();
        try {
            long bytes = 0;
            while (!queue.isEmpty() && group.size() < MAX_GROUP_BATCHES && bytes < MAX_GROUP_BYTES) {
                Waiting next = queue.remove();
                bytes += next.arrival().bytes();
                group.add(next);
            }
        } finally {
            lock.unlock();
        }
        return group;
    }

    private void land(List<Waiting> group) {
        List<Verdict> verdicts = new ArrayList<>(group.size());
        List<Arrival> fresh = new ArrayList<>();
        Set<BatchId> inGroup = new HashSet<>();
        Map<NodeId, Long> newSenders = new HashMap<>();
        for (Waiting waiting : group) {
            Verdict verdict = judge(waiting.arrival(), inGroup, newSenders);
            if (verdict instanceof Stored(Copy copy) && copy == Copy.FIRST) {
                fresh.add(waiting.arrival());
            }
            verdicts.add(verdict);
        }
        Optional<NotNow> failure = store(fresh, newSenders);
        for (int i = 0; i < group.size(); i++) {
            boolean failed = failure.isPresent() && verdicts.get(i) instanceof Stored;
            Verdict verdict = failed ? failure.get() : verdicts.get(i);
            count(group.get(i).arrival().metadata(), verdict);
            group.get(i).answer().accept(verdict);
        }
    }

    /// The result for the batch, provided that the group is written successfully.
    private Verdict judge(Arrival arrival, Set<BatchId> inGroup, Map<NodeId, Long> newSenders) {
        BatchMetadata metadata = arrival.metadata();
        Optional<StaleSender> stale = judgeSender(metadata, newSenders);
        if (stale.isPresent()) {
            return stale.get();
        }
        LocalDate day = LandedBatch.dayOf(arrival.newestNanos());
        if (metadata.rows() > 0 && retention.drops(day)) {
            return new Dropped(day, retention.firstKept());
        }
        metadata.settled().ifPresent(settled -> lost.look(settled, metadata.settledOrigin()));
        try {
            return new Stored(copyOf(metadata, inGroup));
        } catch (IOException e) {
            return refuse("storage cannot check whether it already has the batch: " + e.getMessage());
        }
    }

    /// @param inGroup the names of the new batches in this group; those of this batch are added
    private Copy copyOf(BatchMetadata metadata, Set<BatchId> inGroup) throws IOException {
        BatchId id = metadata.id();
        if (metadata.rows() == 0 || known.contains(id) || inGroup.contains(id)) {
            return Copy.AGAIN;
        }
        Optional<Origin> origin = metadata.origin();
        if (origin.isPresent() && (known.contains(origin.get().name()) || inGroup.contains(origin.get().name()))) {
            return Copy.OTHER_NODE;
        }
        inGroup.addAll(LandedBatch.names(id, origin));
        return Copy.FIRST;
    }

    private Optional<StaleSender> judgeSender(BatchMetadata metadata, Map<NodeId, Long> newSenders) {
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
    private Optional<NotNow> store(List<Arrival> fresh, Map<NodeId, Long> newSenders) {
        String poisonedBy = poison;
        if (poisonedBy != null) {
            return Optional.of(new NotNow(poisonedBy));
        }
        LandingFile file;
        List<LandedBatch> landed;
        try {
            if (!newSenders.isEmpty()) {
                senders.raise(newSenders);
            }
            if (fresh.isEmpty()) {
                return Optional.empty();
            }
            file = openFile();
        } catch (IOException e) {
            return Optional.of(cannotWrite(directory, e));
        }
        try {
            try {
                landed = file.append(fresh);
            } catch (IOException e) {
                file.takeBack();
                closeOpen("write-failed");
                return Optional.of(cannotWrite(file.path(), e));
            }
            file.force();
            telemetry.metrics().storageForces.inc();
        } catch (IOException e) {
            poison(e);
            return Optional.of(new NotNow("storage's disk failed: " + e.getMessage()));
        }
        telemetry.alarms().clear(WRITE_ALARM);
        landed.forEach(known::addLanded);
        openRows += landed.stream().mapToLong(LandedBatch::rows).sum();
        openBatches += landed.size();
        catalogue.landed(openNumber, landed);
        long bytes = fresh.stream().mapToLong(Arrival::bytes).sum();
        telemetry.metrics().storageBytesWritten.labelValues("landing").inc(bytes);
        return Optional.empty();
    }

    /// Used when none of the group is on disk and a later group can still succeed.
    private NotNow cannotWrite(Path path, IOException e) {
        return refuse("storage cannot write " + path + ": " + e.getClass().getSimpleName() + ": " + e.getMessage());
    }

    private NotNow refuse(String detail) {
        telemetry.alarms().raise(WRITE_ALARM, detail + "; batches are refused until this succeeds");
        return new NotNow(detail);
    }

    /// After a failed force the content of the disk is unknown. This process acknowledges nothing more until it is
    /// restarted.
    private void poison(IOException e) {
        poison = "storage's disk failed: " + e.getMessage();
        telemetry.alarms().raise(DISK_ALARM, e.getMessage() + "; storage accepts no batches until it is restarted");
        try {
            closeOpen("disk-failed");
        } catch (IOException second) {
            LOG.log(Level.WARNING, "landing file cannot be closed: {0}", second.getMessage());
        }
    }

    private LandingFile openFile() throws IOException {
        LandingFile file = open;
        if (file == null) {
            long number = numbers.getAndIncrement();
            Path path = directory.resolve(LandedFile.fileName(number));
            file = LandingFile.create(path, random.nextLong());
            open = file;
            openNumber = number;
            openRows = 0;
            openBatches = 0;
            openedNanos = clocks.monotonicNanos();
            catalogue.add(new LandedFile(number, path, List.of(), openedNanos, false));
        }
        return file;
    }

    private boolean closeIfDue() {
        LandingFile file = open;
        if (file == null || poison != null) {
            return false;
        }
        String reason = openRows >= config.flushRows()
                ? "rows"
                : openBatches >= MAX_FILE_BATCHES
                        ? "batches"
                        : file.bytes() >= config.flushBytes()
                                ? "bytes"
                                : clocks.monotonicNanos() - openedNanos >= config.flushAfter().toNanos() ? "age" : null;
        if (reason == null) {
            return false;
        }
        try {
            closeOpen(reason);
        } catch (IOException e) {
            poison(e);
        }
        return true;
    }

    private void closeOpen(String reason) throws IOException {
        LandingFile file = open;
        if (file != null) {
            open = null;
            file.close();
            catalogue.close(openNumber);
            LOG.log(Level.FINE, "landing file closed: file={0} bytes={1} rows={2} reason={3}", new Object[] {
                file.path().getFileName(), file.bytes(), openRows, reason
            });
        }
    }

    private void count(BatchMetadata metadata, Verdict verdict) {
        Metrics metrics = telemetry.metrics();
        String signal = metadata.signal().label();
        String result =
                switch (verdict) {
                    case Stored(Copy copy) ->
                        switch (copy) {
                            case FIRST -> "stored";
                            case AGAIN -> "again";
                            case OTHER_NODE -> "other-node";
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

    /// Rejects the queued batches as retryable, and closes the open file. Call this after the lander's thread has
    /// ended.
    @Override
    public void close() throws IOException {
        learn();
        for (Waiting waiting : takeAll()) {
            waiting.answer().accept(new NotNow("storage is stopping"));
        }
        closeOpen("shutdown");
    }

    private List<Waiting> takeAll() {
        lock.lock();
        try {
            List<Waiting> all = new ArrayList<>(queue);
            queue.clear();
            return all;
        } finally {
            lock.unlock();
        }
    }

    /// Wakes the streams that wait in [#awaitRoom]. Called after each conversion.
    void roomMade() {
        lock.lock();
        try {
            converted.signalAll();
        } finally {
            lock.unlock();
        }
    }
}
