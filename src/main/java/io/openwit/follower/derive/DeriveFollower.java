package io.openwit.follower.derive;

import io.openwit.base.disk.DamagedFileException;
import io.openwit.base.model.Batch;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.FailureText;
import io.openwit.base.model.FingerprintKey;
import io.openwit.base.model.MalformedBatchException;
import io.openwit.base.model.NodeId;
import io.openwit.base.model.Outcome;
import io.openwit.base.model.TenantId;
import io.openwit.base.stepper.Stepper;
import io.openwit.base.stepper.Wakeup;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.follower.handoff.FrameDuplicateRemover;
import io.openwit.wal.FollowerCursor;
import io.openwit.wal.Frame;
import io.openwit.wal.WalPosition;
import io.openwit.wire.columnar.read.DecodedBatchRows;
import io.openwit.wire.columnar.read.SealedBatchDecoder;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.logging.Logger;
import java.util.stream.Collectors;

/// Counts the rows of the WAL, and appends the counts to it as points.
///
/// ```
/// count ─► save the counts with their position ─► commit the cursor ─► append the points
/// ```
///
/// A start continues from the saved counts. Points never run ahead of those, so no counter falls after a crash. Points
/// are cumulative, so the next ones make up for any that the WAL has not accepted.
///
/// One thread steps this class. Its lock guards the series, for the methods that other threads call.
final class DeriveFollower implements Stepper {
    private static final Logger LOG = Logger.getLogger(DeriveFollower.class.getName());

    /// A series without a row for so long ends.
    static final Duration MAX_IDLE = Duration.ofHours(1);

    private static final Duration RETRY = Duration.ofSeconds(1);

    /// Points that are due wait at most so long for the batches that are not counted yet.
    private static final long MAX_CATCHING_UP_NANOS = 500_000_000;

    /// Prometheus keeps milliseconds, and rejects a second value for one of them.
    private static final long TICK_NANOS = 1_000_000;

    /// A clock that is set back by more than this takes the points with it.
    private static final long MAX_AHEAD_NANOS = Duration.ofMinutes(1).toNanos();

    private final FollowerCursor cursor;
    private final Surroundings around;
    private final SeriesTable table;
    private final SeriesCounter counter;
    private final DerivedPointWriter points;
    private final SealedBatchDecoder decoder = new SealedBatchDecoder(FrameDuplicateRemover.MAX_BYTES);
    private final AtomicInteger unanswered = new AtomicInteger();
    private final Wakeup drain = new Wakeup();
    private DeriveConfig config;

    /// The counts include all rows before this position.
    private long position;

    private long savedPosition;
    private boolean hasUnsavedSeries;

    /// The latest time that a point or a start has got.
    private long pointsNanos;

    /// The start time of series that begin before the next points; 0 until the first does.
    private long startNanos;

    /// By the monotonic clock: when the next points are due, and the earliest time for points or after a failure.
    private long dueNanos;

    private long pausedUntilNanos;
    private boolean hasFailed;

    /// Grows whenever a count does.
    private volatile long version;

    /// The last points that the WAL has accepted completely.
    private volatile Appended appended = new Appended(0, 0);

    private volatile boolean isFlushing;

    private record Appended(long version, long nanos) {}

    /// Takes points into the WAL. It answers each batch once, on any thread.
    interface Target {
        /// @param isLast whether a draining node must take the batch
        void submit(Batch batch, boolean isLast, Consumer<Outcome> answer);
    }

    /// @param maxUnsavedBytes the counts are saved early when the cursor holds so much of the WAL
    record Surroundings(
            NodeId node, FingerprintKey key, SeriesFile file, Target target, long maxUnsavedBytes, Clocks clocks,
            Telemetry telemetry) {}

    /// @param walEnd the durable end of the WAL
    DeriveFollower(DeriveConfig config, FollowerCursor cursor, WalPosition walEnd, Surroundings around)
            throws IOException {
        this.config = config;
        this.cursor = cursor;
        this.around = around;
        table = new SeriesTable(config.maxSeries());
        counter = new SeriesCounter(table, () -> startNanos = startNanos == 0 ? tick() : startNanos);
        points = new DerivedPointWriter(around.node, around.key);
        position = cursor.durable().bytes();
        try {
            around.file.read(config.metrics(), table, cursor.nowNanos()).ifPresent(head -> {
                pointsNanos = head.pointsNanos();
                // A position behind the end belongs to a WAL that is lost. The counts go on with the new one.
                position = head.position() > walEnd.bytes() ? position : Math.max(position, head.position());
            });
        } catch (DamagedFileException e) {
            LOG.warning("derived series begin again at 0: " + e.getMessage());
        }
        cursor.rewind(new WalPosition(position));
        cursor.advance(new WalPosition(position));
        savedPosition = position;
        hasUnsavedSeries = true;
        version = table.size();
        pausedUntilNanos = around.clocks.monotonicNanos();
        dueNanos = pausedUntilNanos;
    }

    @Override
    public synchronized boolean step() {
        long now = around.clocks.monotonicNanos();
        boolean isPaused = now - pausedUntilNanos < 0;
        if (hasFailed && isPaused) {
            return false;
        }
        try {
            boolean hasRead = countNext();
            boolean isLast = isFlushing && !hasRead && appended.version != version;
            boolean isDue = now - dueNanos >= (hasRead ? MAX_CATCHING_UP_NANOS : 0);
            if (!isPaused && unanswered.get() == 0 && (isLast || isDue)) {
                isFlushing = false;
                append(isLast);
                dueNanos = now + config.interval().toNanos();
                pausedUntilNanos = now + RETRY.toNanos();
            } else if (hasFailed || position - savedPosition >= around.maxUnsavedBytes) {
                save();
            }
            if (hasFailed) {
                hasFailed = false;
                around.telemetry.alarms().clear(Alarm.DERIVE_FAILING);
            }
            return hasRead;
        } catch (IOException e) {
            hasFailed = true;
            pausedUntilNanos = now + RETRY.toNanos();
            around.telemetry.alarms().raise(Alarm.DERIVE_FAILING, "derived metrics stand still: " + FailureText.of(e));
            return false;
        }
    }

    @Override
    public boolean polls() {
        return false;
    }

    /// New batches do not wake the thread. To count a second's batches together takes half the time, because the series
    /// then stay in the processor's cache.
    @Override
    public void awaitWork(long maxNanos) {
        long untilDue = Math.max(dueNanos - around.clocks.monotonicNanos(), POLL_NANOS);
        drain.await(Math.min(maxNanos, hasFailed ? RETRY.toNanos() : untilDue));
    }

    /// @return whether there was a batch
    private boolean countNext() throws IOException {
        if (hasFailed) {
            cursor.rewind(new WalPosition(position));
        }
        Frame frame = cursor.next(this::isWanted);
        if (frame == null) {
            return false;
        }
        if (isWanted(frame)) {
            count(frame);
        }
        position = frame.end().bytes();
        cursor.advance(frame.end());
        return true;
    }

    private boolean isWanted(Frame frame) {
        return !frame.headerOnly() && !frame.isErased()
                && config.metrics().stream().anyMatch(metric -> metric.signal() == frame.header().signal());
    }

    private void count(Frame frame) throws IOException {
        TenantId tenant = frame.header().tenant();
        DecodedBatchRows rows;
        try {
            Set<String> read = config.metrics().stream().flatMap(SeriesCounter::columnsOf).collect(Collectors.toSet());
            rows = decoder.open(frame.header().signal(), frame.lentRows(), read::contains);
        } catch (MalformedBatchException e) {
            LOG.warning("batch is not counted: id=" + frame.id() + " reason=" + e.getMessage());
            return;
        }
        BitSet wanted = frame.keep();
        for (DerivedMetric metric : config.metrics()) {
            if (metric.signal() == rows.signal()
                    && counter.count(new SeriesTable.Group(tenant, metric), rows, wanted, cursor.nowNanos())) {
                hasUnsavedSeries = true;
                version = version + 1;
            }
        }
    }

    /// A time after that of all earlier points.
    private long tick() {
        long now = cursor.nowNanos();
        pointsNanos = pointsNanos - now > MAX_AHEAD_NANOS ? now : Math.max(now, pointsNanos + TICK_NANOS);
        return pointsNanos;
    }

    /// Makes the counts durable, and lets the WAL recycle their rows.
    synchronized void save() throws IOException {
        if (hasUnsavedSeries) {
            around.file.write(new SeriesFile.Head(position, pointsNanos), table, cursor.nowNanos());
            hasUnsavedSeries = false;
        }
        cursor.commit();
        savedPosition = position;
    }

    private void append(boolean isLast) throws IOException {
        Appended next = new Appended(version, tick());
        startNanos = 0;
        // A series ends only after the WAL has accepted its last count.
        long idleBefore = Math.min(next.nanos - MAX_IDLE.toNanos(), appended.nanos);
        around.telemetry.alarms().set(Alarm.DERIVE_OVERFLOW, "", table.takeOverflow());
        end((_, series) -> series.lastRowNanos < idleBefore);
        List<Batch> batches = new ArrayList<>();
        table.groups().forEach((group, all) -> batches.addAll(points.write(group, all, next.nanos)));
        submit(batches, isLast, next);
    }

    private void submit(List<Batch> batches, boolean isLast, Appended next) {
        AtomicInteger missing = new AtomicInteger(batches.size());
        appended = batches.isEmpty() ? next : appended;
        unanswered.addAndGet(batches.size());
        for (Batch batch : batches) {
            int rows = batch.header().rows();
            around.target.submit(batch, isLast, outcome -> {
                boolean isAccepted = outcome instanceof Outcome.Accepted;
                around.telemetry.metrics().derivedPoints.labelValues(isAccepted ? "accepted" : "skipped").inc(rows);
                if (isAccepted && missing.decrementAndGet() == 0) {
                    appended = next;
                }
                unanswered.decrementAndGet();
            });
        }
    }

    /// Removes series, and saves the others.
    private void end(BiPredicate<SeriesTable.Group, Series> ends) throws IOException {
        hasUnsavedSeries |= table.end(ends);
        around.telemetry.metrics().derivedSeries.set(table.size());
        save();
    }

    /// Follows new settings. The series of an entry that has changed end with a last point.
    synchronized void change(DeriveConfig next) throws IOException {
        if (!next.metrics().containsAll(config.metrics())) {
            append(false);
            end((group, _) -> !next.metrics().contains(group.metric()));
        }
        config = next;
        table.limit(next.maxSeries());
        dueNanos = Math.min(dueNanos, around.clocks.monotonicNanos() + next.interval().toNanos());
    }

    /// Hurries the last points of a drain. Thread-safe.
    ///
    /// @return whether the WAL has the present counts
    boolean flush() {
        boolean isDone = appended.version == version;
        isFlushing = !isDone;
        if (!isDone) {
            drain.wake();
        }
        return isDone;
    }

    synchronized int seriesOf(TenantId tenant) {
        return table.groups().entrySet().stream().filter(group -> group.getKey().tenant().equals(tenant))
                .mapToInt(group -> group.getValue().size()).sum();
    }

    /// The tenant must be paused, so that the series count none of its later rows.
    synchronized void erase(TenantId tenant) throws IOException {
        end((group, _) -> group.tenant().equals(tenant));
    }
}
