package io.openwit.derive;

import io.openwit.columnar.read.DecodedBatchRows;
import io.openwit.columnar.read.SealedBatchDecoder;
import io.openwit.disk.DamagedFileException;
import io.openwit.handoff.FrameDuplicateRemover;
import io.openwit.model.Clocks;
import io.openwit.model.Deadline;
import io.openwit.model.FailureText;
import io.openwit.model.FingerprintKey;
import io.openwit.model.MalformedBatchException;
import io.openwit.model.NodeId;
import io.openwit.model.TenantId;
import io.openwit.stepper.Stepper;
import io.openwit.stepper.Wakeup;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import io.openwit.wal.FollowerCursor;
import io.openwit.wal.Frame;
import io.openwit.wal.WalPosition;
import java.io.IOException;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.logging.Logger;
import java.util.stream.Collectors;

/// Counts the rows of the WAL, and appends the counts to it as points.
///
/// ```
/// count ─► save the counts with their position ─► commit the cursor ─► append the points
/// ```
///
/// A start continues from the saved counts. Points never run ahead of those, so no counter falls after a crash. The
/// next points make up for any that the WAL has not accepted; for deltas, [DeltasInDoubt] tells which those are. A
/// series ends only after the WAL has accepted its last count.
///
/// An entry counts from the moment that it is added. If an entry changes while the node is down, its series lack the
/// rows since their last points. While the WAL is full, a change of an entry waits. A retention lowers no counter.
///
/// One thread steps this class. Its lock guards the series, for the methods that other threads call.
///
/// Backups leave the counts out, because an older count would look like a reset to a high value, and so like a spike.
final class DeriveFollower implements Stepper {
    private static final Logger LOG = Logger.getLogger(DeriveFollower.class.getName());

    /// A series without a row for so long ends.
    static final Duration MAX_IDLE = Duration.ofHours(1);

    /// For so long after the rules have become stricter, [#MAX_IDLE_AFTER_TIGHTENING] applies. Requests in flight, and
    /// gateways that get the rules later, still bring values in clear.
    private static final Duration TIGHTENING = Duration.ofMinutes(10);

    private static final Duration MAX_IDLE_AFTER_TIGHTENING = Duration.ofMinutes(1);

    /// The view `increases` takes the first value of a series for an increase if the series has started within this
    /// time.
    private static final Duration YOUNG = Duration.ofMinutes(65);

    private static final Duration RETRY = Duration.ofSeconds(1);

    /// Points that are due wait at most so long for the batches that are not counted yet.
    private static final long MAX_CATCHING_UP_NANOS = 500_000_000;

    /// Prometheus keeps milliseconds, and rejects a second value for one of them.
    private static final long TICK_NANOS = 1_000_000;

    /// A clock that is set back by more than this takes the points with it.
    private static final long MAX_AHEAD_NANOS = Duration.ofMinutes(1).toNanos();

    private final FollowerCursor cursor;
    private final Supplier<WalPosition> walEnd;
    private final Context context;
    private final SeriesTable table;
    private final SeriesCounter counter;
    private final DerivedPointSender sender;
    private final SealedBatchDecoder decoder = new SealedBatchDecoder(FrameDuplicateRemover.MAX_BYTES);
    private final DeltasInDoubt deltas = new DeltasInDoubt();
    private final Wakeup wakeup = new Wakeup();
    private DeriveConfig config;
    private HidingRules rules;
    private SeriesFile.Tightening tightening = SeriesFile.Tightening.NEVER;

    /// The settings that apply as soon as the WAL has accepted the last points of the series that they end.
    private Optional<DeriveConfig> pending = Optional.empty();

    private boolean areLastPointsRefused;

    /// The counts include all rows before this position.
    private long position;

    private long savedPosition;
    private boolean hasUnsavedSeries;

    /// Whether the file says of a series that its point of 0 must be sent again, although the WAL has it.
    private boolean hasUnsavedFirstPoints;

    /// Whether the saved counts must become points before any row is counted.
    private boolean sendsFirst;

    /// The latest time that a point or a start has got.
    private long pointsNanos;

    /// The start time of series that begin before the next points; 0 until the first does.
    private long startNanos;

    private final Deadline nextPoints;

    /// The earliest time for points, and for the next attempt after a failure.
    private final Deadline pauseEnd;

    private boolean hasFailed;

    private boolean isFlushing;

    /// @param maxUnsavedBytes the counts are saved early when the cursor holds so much of the WAL
    record Context(
            NodeId node, FingerprintKey key, SeriesFile file, DerivedPointSender.Target target, long maxUnsavedBytes,
            Clocks clocks, Telemetry telemetry) {}

    /// @param walEnd gives the durable end of the WAL
    DeriveFollower(
            DeriveConfig config, HidingRules rules, FollowerCursor cursor, Supplier<WalPosition> walEnd,
            Context context)
            throws IOException {
        this.config = config;
        this.rules = rules;
        this.cursor = cursor;
        this.walEnd = walEnd;
        this.context = context;
        table = new SeriesTable(config.maxSeries(), () -> startNanos = startNanos == 0 ? tick() : startNanos);
        counter = new SeriesCounter(table);
        sender = new DerivedPointSender(
                new DerivedPointWriter(context.node, context.key), context.target, context.telemetry.metrics(),
                wakeup::wake);
        position = cursor.durable().bytes();
        try {
            context.file.read(config.metrics(), table, cursor.nowNanos()).ifPresent(this::resume);
        } catch (DamagedFileException e) {
            LOG.warning("derived series begin again at 0: " + e.getMessage());
        }
        cursor.rewind(new WalPosition(position));
        cursor.advance(new WalPosition(position));
        savedPosition = position;
        hasUnsavedSeries = true;
        long now = context.clocks.monotonicNanos();
        pauseEnd = new Deadline(now);
        nextPoints = new Deadline(now);
    }

    private void resume(SeriesFile.Head head) {
        long end = walEnd.get().bytes();
        pointsNanos = head.pointsNanos();
        // A position behind the end belongs to a WAL that is lost. The counts go on with the new one.
        position = head.position() > end ? position : Math.max(position, head.position());
        tightening = new SeriesFile.Tightening(Math.min(head.tightening().position(), end), head.tightening().nanos());
        if (head.rules().filter(rules::hidesMoreThan).isPresent()) {
            tighten();
        }
        // A series cannot give way to another while its last point is in doubt.
        sendsFirst = (table.isCrowded() || head.rules().isEmpty())
                && config.metrics().stream().noneMatch(DerivedMetric::isDelta);
        deltas.add(table.members());
        if (head.rules().isEmpty()) {
            // The points of version 2 of the file lack attributes, so a reader takes the next ones for other series.
            table.members().map(SeriesTable.Member::series)
                    .filter(series -> cursor.nowNanos() - series.startNanos <= YOUNG.toNanos())
                    .forEach(series -> series.startNanos = Series.UNKNOWN_START);
        }
    }

    @Override
    public synchronized boolean step() {
        long now = context.clocks.monotonicNanos();
        boolean isPaused = !pauseEnd.isDue(now);
        if (hasFailed && isPaused) {
            return false;
        }
        try {
            if (sendsFirst) {
                append(_ -> true, false);
                sendsFirst = false;
                pauseEnd.set(now, RETRY.toNanos());
                return true;
            }
            if (sender.isBusy()) {
                // Points that take longer than the interval must leave time to count.
                nextPoints.set(now, Math.max(nextPoints.nanosLeft(now), config.interval().toNanos() / 2));
            }
            boolean isSending = proceed();
            if (isSending && (pending.isPresent() || table.isCrowded())) {
                return false; // the answers decide which series may end
            }
            boolean hasRead = countNext();
            boolean isLast = isFlushing && !hasRead;
            boolean isDue = nextPoints.isDue(hasRead ? now - MAX_CATCHING_UP_NANOS : now);
            if (!isPaused && !isSending && (isLast || isDue) && deltas.areResolved(cursor.doneBytes(), walEnd)) {
                isFlushing = false;
                append(_ -> true, isLast);
                nextPoints.set(now, config.interval().toNanos());
                pauseEnd.set(now, RETRY.toNanos());
            } else if (hasFailed || position - savedPosition >= context.maxUnsavedBytes) {
                save();
            }
            if (hasFailed) {
                hasFailed = false;
                context.telemetry.alarms().clear(Alarm.DERIVE_FAILING);
            }
            return hasRead;
        } catch (IOException e) {
            hasFailed = true;
            pauseEnd.set(now, RETRY.toNanos());
            context.telemetry.alarms().raise(Alarm.DERIVE_FAILING, "derived metrics stand still: " + FailureText.of(e));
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
        long untilDue = Math.max(nextPoints.nanosLeft(context.clocks.monotonicNanos()), POLL_NANOS);
        wakeup.await(Math.min(maxNanos, hasFailed ? RETRY.toNanos() : untilDue));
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
        hasUnsavedSeries |= deltas.see(frame.header());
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
        BitSet wanted = frame.newRowBits();
        long rowNanos = frame.end().bytes() <= tightening.position() ? Series.EXPIRED : cursor.nowNanos();
        for (DerivedMetric metric : config.metrics()) {
            if (metric.signal() == rows.signal()
                    && counter.count(new SeriesTable.Group(tenant, metric), rows, wanted, rowNanos)) {
                hasUnsavedSeries = true;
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
            context.file.write(
                    new SeriesFile.Head(position, pointsNanos, tightening, Optional.of(rules)), table,
                    cursor.nowNanos());
            hasUnsavedSeries = false;
            hasUnsavedFirstPoints = false;
        }
        cursor.commit();
        savedPosition = position;
    }

    /// Makes points of some series. The sender must not be busy, and no delta may be in doubt.
    private void append(Predicate<SeriesTable.Member> isWanted, boolean isLast) throws IOException {
        long nanos = tick();
        startNanos = 0;
        context.telemetry.alarms().set(Alarm.DERIVE_OVERFLOW, "", table.describeOverflow(nanos));
        endIdle();
        List<List<SeriesTable.Member>> batches = DerivedPointWriter.divide(table.members().filter(isWanted)
                .filter(member -> !member.group().metric().isDelta() || !member.series().isSettled()).toList());
        for (int i = 0; i < batches.size(); i++) {
            for (SeriesTable.Member member : batches.get(i)) {
                hasUnsavedSeries |= !member.series().isSettled();
                if (member.group().metric().isDelta()) {
                    member.series().publishDelta(nanos + i);
                } else {
                    member.series().publish(nanos);
                }
            }
        }
        save();
        deltas.add(batches.stream().flatMap(List::stream));
        sender.begin(batches, nanos, isLast);
        proceed();
    }

    /// Sends the points that wait, and acts on the answers.
    ///
    /// @return whether any points still lack an answer
    private boolean proceed() throws IOException {
        sender.proceed(series -> {
            hasUnsavedSeries |= series.isInDoubt();
            hasUnsavedFirstPoints |= series.state == Series.State.FIRST_SENT;
            series.accept();
        });
        if (sender.isBusy()) {
            return true;
        }
        if (pending.isPresent()) {
            DeriveConfig next = pending.get();
            pending = Optional.empty();
            areLastPointsRefused = table.members().anyMatch(member -> needsLastPoint(member, next));
            if (!areLastPointsRefused) {
                apply(next);
            }
        }
        if (hasUnsavedFirstPoints) {
            save();
        }
        return false;
    }

    private void endIdle() {
        long now = cursor.nowNanos();
        Duration maxIdle = now - tightening.nanos() < TIGHTENING.toNanos() ? MAX_IDLE_AFTER_TIGHTENING : MAX_IDLE;
        end(member -> member.series().lastRowNanos < now - maxIdle.toNanos() && member.series().isSettled());
    }

    private void end(Predicate<SeriesTable.Member> ends) {
        hasUnsavedSeries |= table.end(ends);
        context.telemetry.metrics().derivedSeries.set(table.size());
    }

    /// Follows the rules for rows. If they hide more, each series ends unless it counts a row that arrives later.
    synchronized void follow(HidingRules next) throws IOException {
        if (next.hidesMoreThan(rules)) {
            tighten();
            nextPoints.makeDue(context.clocks.monotonicNanos());
            wakeup.wake();
        }
        hasUnsavedSeries |= !next.equals(rules);
        rules = next;
        save();
    }

    private void tighten() {
        tightening = new SeriesFile.Tightening(walEnd.get().bytes(), cursor.nowNanos());
        table.members().forEach(member -> member.series().lastRowNanos = Series.EXPIRED);
        endIdle();
    }

    /// Follows new settings. The series of an entry that has changed end with a last point.
    ///
    /// @return false if these points have no answer yet; call again until it is true
    /// @throws IOException the WAL has refused them, or the counts cannot be saved; the next call tries again
    synchronized boolean change(DeriveConfig next) throws IOException {
        pending = pending.filter(next::equals);
        boolean isSending = proceed();
        if (table.members().noneMatch(member -> needsLastPoint(member, next))) {
            apply(next);
            return true;
        }
        if (!isSending && deltas.areResolved(cursor.doneBytes(), walEnd)) {
            pending = Optional.of(next);
            append(member -> needsLastPoint(member, next), true);
        }
        if (areLastPointsRefused) {
            throw new IOException("the WAL does not accept their last points");
        }
        return config.equals(next);
    }

    private static boolean needsLastPoint(SeriesTable.Member member, DeriveConfig next) {
        return !member.series().isSettled() && !next.metrics().contains(member.group().metric());
    }

    private void apply(DeriveConfig next) throws IOException {
        pending = Optional.empty();
        areLastPointsRefused = false;
        config = next;
        table.limit(next.maxSeries());
        long now = context.clocks.monotonicNanos();
        if (nextPoints.nanosLeft(now) > next.interval().toNanos()) {
            nextPoints.set(now, next.interval().toNanos());
        }
        end(member -> !next.metrics().contains(member.group().metric()));
        save();
    }

    /// Hurries the last points of a drain.
    ///
    /// @return whether the WAL has the present counts
    synchronized boolean flush() {
        isFlushing = table.members().anyMatch(member -> !member.series().isSettled());
        if (isFlushing) {
            wakeup.wake();
        }
        return !isFlushing;
    }

    synchronized int seriesOf(TenantId tenant) {
        return (int) table.members().filter(member -> member.group().tenant().equals(tenant)).count();
    }

    /// The tenant must be paused, so that the series count none of its later rows.
    synchronized void erase(TenantId tenant) throws IOException {
        sender.cancel(tenant);
        end(member -> member.group().tenant().equals(tenant));
        save();
    }
}
