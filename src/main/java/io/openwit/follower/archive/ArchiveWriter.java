package io.openwit.follower.archive;

import static java.util.Objects.requireNonNull;

import io.openwit.base.disk.Disk;
import io.openwit.base.job.Job;
import io.openwit.base.model.BatchId;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.MalformedBatchException;
import io.openwit.base.stepper.Backoff;
import io.openwit.base.stepper.FollowerPacer;
import io.openwit.base.stepper.Stepper;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.base.telemetry.ThreadLoopTimes.State;
import io.openwit.follower.handoff.BacklogSkipPolicy;
import io.openwit.follower.handoff.FrameDuplicateRemover;
import io.openwit.follower.sent.SentFileName;
import io.openwit.wal.FollowerCursor;
import io.openwit.wal.FollowerCursorRegistry;
import io.openwit.wal.FollowerPositionFile;
import io.openwit.wal.Frame;
import io.openwit.wal.WalPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.logging.Logger;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Copies the batches of the short-term WAL into the archive, which is the long-term WAL:
/// `archive/day=YYYY-MM-DD/tenant=T/signal=S/*.arrows`.
///
/// Each file is an Arrow stream. It has the schema message, then a note ([ArchivedBatchHeader]) and the sealed messages
/// of each batch without duplicate rows, and an end mark once the file is complete. A batch belongs to the UTC day of
/// its arrival. The archive writes to one day at a time.
///
/// About once a second the archive forces everything it has written: the streams, their directory entries, the
/// catalogue, and then the note `archive/state`. Only then does the follower's position advance. Each written stream
/// costs a force. With thousands of streams, forces are less frequent, so that they take a fifth of the time at most.
/// After a crash, data that the note does not cover is truncated and read from the WAL again. A batch that is covered
/// and read again is recognised by its id and not written twice.
///
/// If the disk fails, only unforced data is lost. The archive closes the day, rewinds the follower and retries after a
/// pause ([ArchiveStallAlarms]).
///
/// [BacklogSkipPolicy] decides when a lagging archive skips a part of the WAL. Each skipped part is recorded as an
/// [ArchiveGap], whose file is forced before the position advances, with alarm `archive-gap`.
///
/// [ArchiveCompaction] compacts past days in small steps, while no batches are waiting.
///
/// Owned by the thread that steps it, except for [#archivedBytes] and [#isStalled].
public final class ArchiveWriter implements Stepper, AutoCloseable {
    private static final Logger LOG = Logger.getLogger(ArchiveWriter.class.getName());

    /// Name of the archive's follower of the WAL.
    public static final String NAME = "archive";

    /// Name of the file that holds the [ArchiveCheckpoint].
    static final String STATE = "state";

    private static final long SECOND_NANOS = 1_000_000_000L;
    private static final long COMMIT_NANOS = SECOND_NANOS;
    private static final long COMMIT_BYTES = 64L << 20;

    /// After a commit, the next one waits for this many times the duration of the last one.
    private static final int COMMIT_PAUSE = 4;

    /// Unforced data is limited to this many times [#COMMIT_BYTES].
    private static final int MOST_COMMIT_BYTES = 4;

    /// Retention runs at least this often.
    private static final long RETENTION_NANOS = 600 * SECOND_NANOS;

    /// While the archive is full, the next run waits for a second and this many times the duration of the last one.
    private static final int FULL_PAUSE = 10;

    private static final long DAY_NANOS = 86_400 * SECOND_NANOS;
    private static final Backoff COMPACTION_RETRY = new Backoff(Duration.ofMinutes(1), Duration.ofMinutes(1));
    private static final int FRAMES_PER_STEP = 64;
    private static final int FRAMES_PER_COMMIT = 65_536;

    /// How often the lag is checked while the archive waits after a failure.
    private static final long POLL_NANOS = SECOND_NANOS / 10;

    /// Without a backlog, each round takes the batches of this time.
    private static final Duration GATHER = Duration.ofMillis(50);

    private static final Duration LONGEST_GATHER = Duration.ofNanos(COMMIT_NANOS);

    /// Enough for several joins. The first one of a round finds the processor's caches cold, and takes twice as long.
    private static final long LARGE_ROUND_BYTES = 8L * ArchiveSmallBatchJoiner.MAX_JOINED_BYTES;

    private final ArchiveConfig config;
    private final FollowerCursor follower;
    private final Disk disk;
    private final Clocks clocks;
    private final Telemetry telemetry;
    private final ArchiveRetention retention;
    private final ArchiveReach reach;
    private final ArchiveCompaction compaction;
    private final ArchiveGaps gaps;
    private final ArchiveStallAlarms stall;
    private final BacklogSkipPolicy gapPolicy;
    private final FrameDuplicateRemover duplicateRemover = new FrameDuplicateRemover();

    private final FollowerPacer pace;
    /// Batches that are written but not yet forced.
    private final List<Arrived> uncommittedBatches = new ArrayList<>();

    private record Arrived(BatchId id, long arrivalNanos) {}

    /// A gap whose file is forced while the follower's position is not. Null except for a short moment, or after a
    /// failure.
    private @Nullable ArchiveGap leaving;

    private @Nullable FollowerPositionFile state;
    private @Nullable ArchiveDayWriter day;
    private final ArchiveStreamAppender appender = new ArchiveStreamAppender();
    private @Nullable BatchId last;
    private @Nullable BatchId sureLast;
    private WalPosition readTo;
    private WalPosition advanced;
    private long uncommittedBytes;
    private long bytesSinceRetention;

    /// The time of the last retention run, by the WAL's clock.
    private long retentionNanos = Long.MIN_VALUE / 2;

    private long fullPauseNanos;
    private boolean pastDaysNoted;
    private final Job compacting;
    private long commitAtNanos;
    private long nextCommitNanos;
    private volatile long archivedBytes;
    private Bucket bucket = Bucket.NONE;

    /// The archive's copy at `archive.url`, as retention sees it. The defaults are those of a node without a bucket.
    public interface Bucket {
        Bucket NONE = new Bucket() {};

        /// The earliest arrival of the day's batches that the bucket lacks; `Long.MAX_VALUE` if it has all.
        default long oldestWaitingNanos(LocalDate day) throws IOException {
            return Long.MAX_VALUE;
        }

        /// Whether the bucket has this much of a file of the sent record.
        default boolean has(SentFileName name, long bytes) {
            return true;
        }

        /// Asks for an early upload, because the archive fills quickly.
        default void requestEarlyUpload() {}

        /// Is told of each day before retention deletes it.
        default void beforeDeletion(LocalDate day) {}
    }

    /// @param follower follower of the WAL with the name `archive`, which reads rows; owned by this object
    /// @param random randomizes the pauses after failures
    public ArchiveWriter(
            ArchiveConfig config,
            FollowerCursor follower,
            Disk disk,
            Clocks clocks,
            RandomGenerator random,
            Telemetry telemetry) {
        this.config = config;
        this.follower = follower;
        this.disk = disk;
        this.clocks = clocks;
        this.telemetry = telemetry;
        reach = new ArchiveReach(config, disk, telemetry);
        retention = new ArchiveRetention(config, disk, telemetry.alarms(), reach, new RetainedDays());
        compaction = new ArchiveCompaction(config, disk, telemetry, this::damaged);
        compacting = Job.inRounds(Duration.ZERO, clocks, compaction::step).retrying(COMPACTION_RETRY).alarm(
                telemetry.alarms(), Alarm.ARCHIVE_COMPACTION_FAILING, "", 1, e -> config.dir() + ": " + e.getMessage()
                        + "; the small files of past days are kept, and compaction is retried");
        gaps = new ArchiveGaps(config.dir(), disk, telemetry.alarms());
        stall = new ArchiveStallAlarms(config, clocks, random, telemetry.alarms());
        gapPolicy = new BacklogSkipPolicy(config.maxLagBytes(), follower, stall::isStalled, clocks);
        if (config.onLag() == ArchiveConfig.OnLag.GAP) {
            follower.givesWay();
        }
        readTo = follower.durable();
        advanced = readTo;
        archivedBytes = readTo.bytes();
        commitAtNanos = clocks.monotonicNanos();
        nextCommitNanos = commitAtNanos;
        pace = new FollowerPacer(GATHER, LONGEST_GATHER, LARGE_ROUND_BYTES, commitAtNanos);
    }

    /// Records as a gap the part of the WAL that was recycled while the archive was disabled. Call this before the
    /// archive's follower is opened.
    ///
    /// @param dir the directory `archive`
    public static void recordMissedAsGap(Path dir, FollowerCursorRegistry followers, Disk disk, Clocks clocks)
            throws IOException {
        Optional<FollowerCursorRegistry.Missed> missed = followers.missed(NAME);
        if (missed.isPresent()) {
            ArchiveGap gap = ArchiveGap.create(
                    disk, dir, missed.get().first().bytes(), missed.get().end().bytes(), clocks);
            LOG.warning("archive skipped rows: file=" + gap.file() + " bytes=" + gap.bytes()
                    + " reason=the archive was disabled");
        }
    }

    /// Call this before the first step.
    public void uploadsTo(Bucket copy) {
        bucket = copy;
    }

    /// The WAL position up to which everything is forced in the archive, in bytes since the WAL began. Thread-safe.
    public long archivedBytes() {
        return archivedBytes;
    }

    /// Whether the archive takes no batches, because it is full or its disk fails repeatedly. Thread-safe.
    public boolean isStalled() {
        return stall.isStalled();
    }

    @Override
    public boolean step() {
        long now = clocks.monotonicNanos();
        boolean worked = false;
        reach.updateMetrics(follower.nowNanos());
        try {
            boolean due = stall.pauseNanos(now) == 0;
            if (due && leaving == null) {
                worked = work(now);
            }
            // Checked after the work, and also during a pause, because the WAL continues to grow. Unforced batches are
            // committed first.
            if (leaving == null ? uncommittedBatches.isEmpty() && isGapDue() : due) {
                skipBacklog();
                worked = true;
            }
            // A full archive commits no batches, so a step without a failure shows that the disk works.
            if (due && stall.isFull()) {
                stall.succeeded();
            }
        } catch (IOException e) {
            failed(e);
        } catch (RuntimeException | Error e) {
            // A batch may have been read but not written, so the follower rewinds.
            failed(e);
            throw e;
        }
        return worked;
    }

    private boolean work(long now) throws IOException {
        // If opening the day has failed, retention runs first, because the cause may be a full disk.
        if (state == null && (!stall.isFailing() || !isRetentionDue())) {
            recover();
        }
        // Runs only after a commit, so that the archive makes progress even with a very small size limit.
        if (uncommittedBatches.isEmpty() && isRetentionDue()) {
            retain();
        }
        long bytesBefore = uncommittedBytes;
        int followed = stall.isFull() || pace.isResting(now) ? 0 : follow(now);
        if (followed > 0) {
            pace.worked(now, uncommittedBytes - bytesBefore);
            if (followed < FRAMES_PER_STEP && commitAtNanos - now < pace.intervalNanos()) {
                commitAtNanos = now; // no further round would come before the commit
            }
        }
        if (!uncommittedBatches.isEmpty() && isCommitDue(now)) {
            commit();
            long done = clocks.monotonicNanos();
            nextCommitNanos = done + COMMIT_PAUSE * (done - now);
        }
        // Compaction runs only when the archive has no backlog.
        boolean compacted = followed < FRAMES_PER_STEP && compacting.step();
        return followed == FRAMES_PER_STEP || compacted;
    }

    private boolean isCommitDue(long now) {
        boolean due = now - commitAtNanos >= 0 || uncommittedBytes >= COMMIT_BYTES;
        return due && now - nextCommitNanos >= 0
                || uncommittedBytes >= MOST_COMMIT_BYTES * COMMIT_BYTES
                || uncommittedBytes >= config.pieceBytes()
                || uncommittedBatches.size() >= FRAMES_PER_COMMIT
                || isGapDue();
    }

    /// Retention runs when the archive exceeds its size limit, after each piece, when a new day begins, and at regular
    /// intervals. It also runs when no batches arrive.
    private boolean isRetentionDue() {
        long now = follower.nowNanos();
        return now - retentionNanos >= (stall.isFull() ? fullPauseNanos : RETENTION_NANOS)
                || Math.floorDiv(now, DAY_NANOS) != Math.floorDiv(retentionNanos, DAY_NANOS)
                || bytesSinceRetention >= config.pieceBytes()
                || bytesSinceRetention > 0 && retention.bytes() + bytesSinceRetention > config.maxBytes();
    }

    private void retain() throws IOException {
        // Read before the time, because reading the time can clear the suspicion.
        boolean byAge = !follower.clockSuspect();
        long now = follower.nowNanos();
        long began = clocks.monotonicNanos();
        if (bytesSinceRetention >= config.pieceBytes()) {
            bucket.requestEarlyUpload();
        }
        Optional<String> obstacle = retention.enforce(now, byAge, bucket);
        if (state == null) {
            recover();
        }
        bytesSinceRetention = 0;
        retentionNanos = now;
        fullPauseNanos = SECOND_NANOS + FULL_PAUSE * (clocks.monotonicNanos() - began);
        stall.retained(retention.bytes(), obstacle);
        gaps.updateAlarm();
    }

    /// The next batch opens a day again, as one that was closed earlier.
    private final class RetainedDays implements ArchiveRetention.Days {
        @Override
        public void abandon(LocalDate date) throws IOException {
            compaction.abandon();
            if (day != null && day.date().equals(date)) {
                note(null, 0);
                note(null, 0); // to both slots, as in noteForced
                forget();
            }
        }

        @Override
        public void close(LocalDate date) throws IOException {
            try {
                if (state == null) {
                    recover();
                }
                if (day != null && day.date().equals(date)) {
                    day.end();
                    commit();
                }
                // The note must not name a length that the trimmed catalogue lacks.
                abandon(date);
            } catch (IOException e) {
                forget();
                throw e;
            }
        }
    }

    @Override
    public boolean polls() {
        return false;
    }

    @Override
    public void awaitWork(long maxNanos) {
        long now = clocks.monotonicNanos();
        long wait = maxNanos;
        if (!uncommittedBatches.isEmpty()) {
            wait = Math.min(wait, Math.max(0, Math.max(commitAtNanos - now, nextCommitNanos - now)));
        }
        if (stall.pauseNanos(now) > 0) {
            telemetry.loopTimes().enter(State.BLOCKED);
            // During this pause no batches are read; only the lag is checked.
            Stepper.super.awaitWork(Math.min(Math.min(maxNanos, POLL_NANOS), stall.pauseNanos(now)));
        } else if (stall.isFull()) {
            telemetry.loopTimes().enter(State.BLOCKED);
            Stepper.super.awaitWork(Math.min(wait, POLL_NANOS));
        } else if (!pace.rest(now, wait)) {
            follower.awaitMore(wait);
        }
    }

    /// Forces all written data and closes the files. The next start continues the same streams.
    ///
    /// Call this when no thread calls [#step] any more.
    @Override
    public void close() throws IOException {
        try {
            if (!uncommittedBatches.isEmpty()) {
                commit();
            }
        } finally {
            forget();
            compaction.abandon();
        }
    }

    /// Erases a tenant in one of its [TenantArchiveFiles#days]. Called between two steps.
    public void erase(TenantArchiveFiles files, String name) throws IOException {
        compaction.abandon();
        ArchiveDayWriter open = day;
        if (open != null && name.equals(ArchiveDayPaths.folderOf(open.date()))) {
            try {
                commit();
            } catch (IOException e) {
                failed(e);
                throw e;
            }
            // The next step opens the day again.
            forget();
        }
        files.erase(name, this::damaged);
        if (stall.isFull()) {
            // Retention runs at once, and finds the room that was made.
            retentionNanos = Long.MIN_VALUE / 2;
        }
    }

    private void recover() throws IOException {
        readTo = follower.durable();
        follower.rewind(readTo);
        disk.createDirectories(config.dir());
        Path path = config.dir().resolve(STATE);
        FollowerPositionFile file = FollowerPositionFile.open(disk, path);
        boolean isRebuilt = false;
        try {
            if (file.damaged()) {
                damaged(path + " cannot be read; the archive continues in new files and may contain some batches twice,"
                        + " with the same ids");
            }
            ArchiveCheckpoint checkpoint =
                    file.damaged() ? ArchiveCheckpoint.NOTHING : ArchiveCheckpoint.of(file.read());
            last = checkpoint.last();
            sureLast = last;
            gaps.recover(checkpoint.gapsTo(), readTo.bytes());
            LocalDate date = checkpoint.day();
            if (date != null) {
                compaction.dayGoesOn(date);
                day = ArchiveDayWriter.open(
                        config, disk, appender, date, checkpoint.catalogueBytes(), last, !stall.isFailing(),
                        this::damaged);
                isRebuilt = checkpoint.catalogueBytes() > 0 && day.catalogueBytes() != checkpoint.catalogueBytes();
            }
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
        state = file;
        if (isRebuilt) {
            // The note still has the length of the old catalogue, by which the new one would be checked.
            noteForced(requireNonNull(day));
        }
        notePastDays();
    }

    /// Registers the past days for compaction, once after a start.
    private void notePastDays() throws IOException {
        if (!pastDaysNoted) {
            LocalDate today = day == null ? dateOf(follower.nowNanos()) : day.date();
            ArchiveDayPaths.days(disk, config.dir()).stream().filter(today::isAfter).forEach(compaction::dayOver);
            pastDaysNoted = true;
        }
    }

    private boolean isGapDue() {
        return config.onLag() == ArchiveConfig.OnLag.GAP && gapPolicy.isGapDue();
    }

    /// Skips the part of the WAL that [BacklogSkipPolicy] names. Called when no batches wait for a force, or after a
    /// failure that discarded them.
    private void skipBacklog() throws IOException {
        ArchiveGap gap = leaving;
        if (gap == null) {
            long first = follower.durable().bytes();
            long end = gapPolicy.gapEnd(first);
            if (end <= first || end < advanced.bytes()) {
                return;
            }
            gap = ArchiveGap.create(disk, config.dir(), first, end, clocks);
            // From here on the gap is final. If the position cannot be forced at once, that is retried.
            leaving = gap;
            advanced = new WalPosition(end);
            follower.advance(advanced);
        }
        follower.commit();
        leaving = null;
        gapPolicy.gapLeft();
        gaps.add(gap);
        readTo = advanced;
        archivedBytes = follower.durable().bytes();
        telemetry.metrics().archiveGapBytes.inc(gap.bytes());
        // This comes last, because the WAL may recycle everything that the cursor has passed.
        follower.rewind(readTo);
        gaps.updateAlarm();
    }

    private void damaged(String what) {
        telemetry.alarms().raise(Alarm.ARCHIVE_DAMAGED, what);
    }

    /// @return number of frames read; [#FRAMES_PER_STEP] also if fewer have filled a piece
    private int follow(long now) throws IOException {
        for (int i = 0; i < FRAMES_PER_STEP; i++) {
            Frame frame = follower.next();
            if (frame == null) {
                return i;
            }
            BatchId before = last;
            boolean known = before != null
                    && before.node().equals(frame.id().node())
                    && frame.id().compareTo(before) <= 0;
            if (!known) {
                if (!frame.headerOnly() && !frame.isErased()) {
                    append(frame);
                }
                last = frame.id();
            }
            uncommittedBatches.add(new Arrived(frame.id(), frame.arrivalNanos()));
            readTo = frame.end();
            if (uncommittedBatches.size() == 1) {
                // The longer the batch has gathered, the sooner it is forced.
                commitAtNanos = now + COMMIT_NANOS + GATHER.toNanos() - pace.intervalNanos();
            }
            if (uncommittedBytes >= config.pieceBytes()) {
                break;
            }
        }
        return FRAMES_PER_STEP;
    }

    private void append(Frame frame) throws IOException {
        ByteBuffer rows;
        try {
            rows = duplicateRemover.of(frame);
        } catch (MalformedBatchException e) {
            // The duplicates in the batch cannot be removed, so it is archived as it is. Duplicate rows are better than
            // missing ones.
            telemetry.alarms().raise(Alarm.ARCHIVE_CANNOT_READ,
                    "batch " + frame.id() + " cannot be opened and is archived with its "
                            + frame.duplicates() + " duplicate rows: " + e.getMessage());
            rows = frame.rows();
        }
        ArchiveDayWriter open = dayOf(frame);
        gaps.listIn(open);
        open.append(frame, rows);
        reach.archived(frame.arrivalNanos());
        uncommittedBytes += rows.remaining();
    }

    static LocalDate dateOf(long nanos) {
        return Instant.ofEpochSecond(Math.floorDiv(nanos, SECOND_NANOS)).atOffset(ZoneOffset.UTC).toLocalDate();
    }

    private ArchiveDayWriter dayOf(Frame frame) throws IOException {
        LocalDate date = dateOf(frame.arrivalNanos());
        ArchiveDayWriter open = day;
        if (open != null && open.date().equals(date)) {
            return open;
        }
        if (open != null) {
            open.end();
            commit();
            open.close();
            day = null;
            compaction.dayOver(open.date());
        }
        compaction.dayGoesOn(date);
        Path folder = config.dir().resolve(ArchiveDayPaths.folderOf(date));
        boolean fresh = !disk.exists(folder)
                || (!disk.exists(folder.resolve(ArchiveCatalogueFormat.NAME))
                        && ArchiveDayPaths.streams(disk, folder).isEmpty());
        if (fresh) {
            // The note is written before the first file is created. After a crash, recovery then knows that the files
            // of this day are not covered.
            note(date, 0);
        }
        ArchiveDayWriter opened = ArchiveDayWriter.open(
                config, disk, appender, date, fresh ? 0 : ArchiveDayWriter.ALL, sureLast, !stall.isFailing(),
                this::damaged);
        day = opened;
        note(date, opened.catalogueBytes());
        return opened;
    }

    private void note(@Nullable LocalDate date, long catalogueBytes) throws IOException {
        FollowerPositionFile file = state;
        if (file != null) {
            file.write(archivedBytes,
                    new ArchiveCheckpoint(sureLast, date, catalogueBytes, gaps.surelyListedTo()).encoded());
        }
    }

    /// Writes the note to both slots of the file. If one slot were damaged later, an older note in the other would make
    /// recovery truncate batches that the WAL does not deliver again.
    private void noteForced(ArchiveDayWriter open) throws IOException {
        note(open.date(), open.catalogueBytes());
        note(open.date(), open.catalogueBytes());
    }

    private void commit() throws IOException {
        ArchiveDayWriter open = day;
        if (open != null) {
            open.force();
            telemetry.metrics().archiveBytesWritten.inc(open.takeAppendedBytes());
            bytesSinceRetention += open.takeGrownBytes();
            sureLast = last;
            gaps.forced();
            noteForced(open);
        }
        if (readTo.compareTo(advanced) > 0) {
            advanced = readTo;
            follower.advance(readTo);
        }
        follower.commit();
        archivedBytes = follower.durable().bytes();
        uncommittedBytes = 0;
        uncommittedBatches.forEach(batch -> telemetry.followed(NAME, batch.id, batch.arrivalNanos));
        uncommittedBatches.clear();
        stall.succeeded();
    }

    private void failed(Throwable e) {
        forget();
        stall.failed(e);
    }

    /// Closes the files and discards unforced data, which is read from the WAL again.
    private void forget() {
        uncommittedBytes = 0;
        uncommittedBatches.clear();
        try (ArchiveDayWriter _ = day; FollowerPositionFile _ = state) {
            day = null;
            state = null;
        } catch (IOException e) {
            LOG.warning("archive files cannot be closed cleanly: dir=" + config.dir() + " reason=" + e.getMessage());
        }
    }
}
