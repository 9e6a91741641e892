package io.openwit.archive;

import io.openwit.disk.Disk;
import io.openwit.handoff.sent.SentFileName;
import io.openwit.job.Job;
import io.openwit.model.Clocks;
import io.openwit.model.Deadline;
import io.openwit.stepper.Backoff;
import io.openwit.stepper.FollowerPacer;
import io.openwit.stepper.Stepper;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import io.openwit.telemetry.ThreadLoopTimes.State;
import io.openwit.wal.FollowerCursor;
import io.openwit.wal.FollowerCursorRegistry;
import io.openwit.wal.Frame;
import io.openwit.wal.WalPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.util.Optional;
import java.util.logging.Logger;
import java.util.random.RandomGenerator;

/// Copies the batches of the short-term WAL into the archive, which is the long-term WAL:
/// `archive/day=YYYY-MM-DD/tenant=T/signal=S/*.arrows`.
///
/// Each file is an Arrow stream. It has the schema message, then an [ArchivedBatchHeader] and the Arrow IPC messages
/// of each batch without duplicate rows, and an end mark once the file is complete. A batch belongs to the UTC day of
/// its arrival. The archive writes to one day at a time. The files are streams, because Arrow's file format does not
/// let a batch replace a dictionary.
///
/// This class decides when each job runs, and other classes do the work:
///
/// - [ArchiveAppender] appends, commits and recovers. A commit is due about once a second. Each written stream costs a
///   force, so with thousands of streams commits are less frequent, and take a fifth of the time at most.
/// - [ArchiveRetention] deletes expired days, and evicts files while the archive is too large. It works in
///   *pieces* of [ArchiveConfig#pieceBytes]. The archive is *full*, and takes no batches, while it is too large
///   and eviction is blocked.
/// - [ArchiveGaps] skips a part of the WAL if the archive lags too far.
/// - [ArchiveCompaction] compacts past days in small steps, while no batches are waiting.
/// - [TenantArchiveFiles] erases a tenant.
///
/// If the disk fails, only unforced data is lost. The archive closes the day, rewinds the follower and retries after a
/// pause ([ArchiveHealth]).
///
/// Owned by the thread that steps it, except for [#archivedBytes] and [#isStalled].
public final class ArchiveWriter implements Stepper, AutoCloseable {
    private static final Logger LOG = Logger.getLogger(ArchiveWriter.class.getName());

    /// Name of the archive's follower of the WAL.
    public static final String NAME = "archive";

    private static final long SECOND_NANOS = 1_000_000_000L;
    private static final long COMMIT_NANOS = SECOND_NANOS;
    private static final long COMMIT_BYTES = 64L << 20;

    /// After a commit, the next one waits for this many times the duration of the last one.
    private static final int COMMIT_PAUSE_FACTOR = 4;

    /// Unforced data is limited to this many times [#COMMIT_BYTES].
    private static final int MAX_UNCOMMITTED_FACTOR = 4;

    /// Retention runs at least this often.
    private static final long RETENTION_INTERVAL_NANOS = 600 * SECOND_NANOS;

    /// While the archive is full, retention pauses for a second plus this many times the duration of its last run.
    private static final int FULL_PAUSE_FACTOR = 10;

    private static final long DAY_NANOS = 86_400 * SECOND_NANOS;
    private static final Backoff COMPACTION_RETRY = new Backoff(Duration.ofMinutes(1), Duration.ofMinutes(1));
    private static final int FRAMES_PER_STEP = 64;
    private static final int FRAMES_PER_COMMIT = 65_536;

    /// How often the lag is checked while the archive waits after a failure.
    private static final long POLL_NANOS = SECOND_NANOS / 10;

    /// Without a backlog, the WAL is read in *rounds*, with a pause between these two limits. See [FollowerPacer].
    private static final Duration MIN_READ_INTERVAL = Duration.ofMillis(50);

    private static final Duration MAX_READ_INTERVAL = Duration.ofNanos(COMMIT_NANOS);

    /// Enough for [ArchiveSmallBatchJoiner] to build several combined batches in a round. The first one finds the
    /// processor's caches cold, and takes twice as long.
    private static final long LARGE_ROUND_BYTES = 8L * ArchiveSmallBatchJoiner.MAX_JOINED_BYTES;

    private final ArchiveConfig config;
    private final FollowerCursor follower;
    private final Clocks clocks;
    private final Telemetry telemetry;
    private final ArchiveAppender appender;
    private final ArchiveRetention retention;
    private final ArchiveReach reach;
    private final ArchiveCompaction compaction;
    private final Job compactionJob;
    private final ArchiveGaps gaps;
    private final ArchiveHealth health;
    private final FollowerPacer pace;
    private Bucket bucket = Bucket.NONE;

    /// When the oldest uncommitted batch is due for its commit, and when the pause after the last commit ends.
    private final Deadline nextCommit;
    private final Deadline commitPauseEnd;

    /// The time of the last retention run, by the WAL's clock.
    private long lastRetentionNanos = Long.MIN_VALUE / 2;

    private long fullPauseNanos;

    /// The archive's copy at `archive.url`, as retention sees it. The defaults are those of a node without a bucket.
    public interface Bucket {
        Bucket NONE = new Bucket() {};

        /// The earliest arrival of the day's batches that the bucket lacks; `Long.MAX_VALUE` if it has all.
        default long notUploadedFromNanos(LocalDate day) throws IOException {
            return Long.MAX_VALUE;
        }

        /// Whether the first `bytes` bytes of this file are uploaded. The file lists the rows that were forwarded to an
        /// *output*, which is a backend outside OpenWit.
        default boolean isSentRecordUploaded(SentFileName name, long bytes) {
            return true;
        }

        /// Asks for an early upload, because the archive fills quickly.
        default void requestEarlyUpload() {}

        /// Called before retention deletes a whole day.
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
        this.clocks = clocks;
        this.telemetry = telemetry;
        reach = new ArchiveReach(config, disk, telemetry);
        compaction = new ArchiveCompaction(config, disk, telemetry, this::reportDamage);
        compactionJob = Job.inRounds(Duration.ZERO, clocks, compaction::step).retrying(COMPACTION_RETRY).alarm(
                telemetry.alarms(), Alarm.ARCHIVE_COMPACTION_FAILING, "", 1, e -> config.dir() + ": " + e.getMessage()
                        + "; the small files of past days are kept, and compaction is retried");
        health = new ArchiveHealth(config, clocks, random, telemetry.alarms());
        gaps = new ArchiveGaps(config, follower, disk, clocks, telemetry, health);
        appender = new ArchiveAppender(config, follower, disk, telemetry, gaps, compaction, reach, health);
        retention = new ArchiveRetention(config, disk, telemetry.alarms(), reach, appender);
        long now = clocks.monotonicNanos();
        nextCommit = new Deadline(now);
        commitPauseEnd = new Deadline(now);
        pace = new FollowerPacer(MIN_READ_INTERVAL, MAX_READ_INTERVAL, LARGE_ROUND_BYTES, now);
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
    public void setBucket(Bucket copy) {
        bucket = copy;
    }

    /// The WAL position up to which everything is forced in the archive, in bytes since the WAL began. Thread-safe.
    public long archivedBytes() {
        return appender.archivedBytes();
    }

    /// Whether the archive takes no batches, because it is full or its disk fails repeatedly. Thread-safe.
    public boolean isStalled() {
        return health.isStalled();
    }

    @Override
    public boolean step() {
        long now = clocks.monotonicNanos();
        boolean worked = false;
        reach.updateMetrics(follower.nowNanos());
        try {
            boolean due = health.pauseNanos(now) == 0;
            if (due && !gaps.isSkipping()) {
                worked = work(now);
            }
            // Checked after the work, and also during a pause, because the WAL continues to grow. Unforced batches are
            // committed first.
            if (gaps.isSkipping() ? due : appender.uncommittedBatches() == 0 && gaps.isSkipDue()) {
                skipBacklog();
                worked = true;
            }
            // A full archive commits no batches, so a step without a failure shows that the disk works.
            if (due && health.isFull()) {
                health.succeeded();
            }
        } catch (IOException e) {
            onFailure(e);
        } catch (RuntimeException | Error e) {
            // A batch may have been read but not written, so the follower rewinds.
            onFailure(e);
            throw e;
        }
        return worked;
    }

    private boolean work(long now) throws IOException {
        // After a failure, retention runs before recovery, because the cause may be a full disk.
        if (!health.isFailing() || !isRetentionDue()) {
            appender.recoverIfClosed();
        }
        // Runs only while no batch is uncommitted, so that the archive makes progress even with a tiny size limit.
        if (appender.uncommittedBatches() == 0 && isRetentionDue()) {
            enforceRetention();
        }
        long bytesBefore = appender.uncommittedBytes();
        int frames = health.isFull() || pace.isResting(now) ? 0 : appendFrames(now);
        if (frames > 0) {
            pace.worked(now, appender.uncommittedBytes() - bytesBefore);
            if (frames < FRAMES_PER_STEP && nextCommit.nanosLeft(now) < pace.intervalNanos()) {
                nextCommit.makeDue(now); // no further round would come before the commit
            }
        }
        if (appender.uncommittedBatches() > 0 && isCommitDue(now)) {
            long began = clocks.monotonicNanos();
            appender.commit();
            long done = clocks.monotonicNanos();
            commitPauseEnd.set(done, COMMIT_PAUSE_FACTOR * (done - began));
        }
        // Compaction runs only when the archive has no backlog.
        boolean compacted = frames < FRAMES_PER_STEP && compactionJob.step();
        return frames == FRAMES_PER_STEP || compacted;
    }

    /// @return the number of frames read, or [#FRAMES_PER_STEP] if reading stopped early because the uncommitted bytes
    ///     reached [ArchiveConfig#pieceBytes]
    private int appendFrames(long now) throws IOException {
        appender.recoverIfClosed();
        for (int i = 0; i < FRAMES_PER_STEP; i++) {
            Frame frame = follower.next();
            if (frame == null) {
                return i;
            }
            appender.append(frame);
            if (appender.uncommittedBatches() == 1) {
                // The longer the batch has waited for this round, the sooner it is forced.
                nextCommit.set(now, COMMIT_NANOS + MIN_READ_INTERVAL.toNanos() - pace.intervalNanos());
            }
            if (appender.uncommittedBytes() >= config.pieceBytes()) {
                break;
            }
        }
        return FRAMES_PER_STEP;
    }

    private boolean isCommitDue(long now) {
        boolean due = nextCommit.isDue(now) || appender.uncommittedBytes() >= COMMIT_BYTES;
        return due && commitPauseEnd.isDue(now)
                || appender.uncommittedBytes() >= MAX_UNCOMMITTED_FACTOR * COMMIT_BYTES
                || appender.uncommittedBytes() >= config.pieceBytes()
                || appender.uncommittedBatches() >= FRAMES_PER_COMMIT
                || gaps.isSkipDue();
    }

    /// Retention runs when the archive exceeds its size limit, when it has grown by [ArchiveConfig#pieceBytes], when a
    /// new day begins, and at regular intervals. It also runs when no batches arrive.
    private boolean isRetentionDue() {
        long now = follower.nowNanos();
        return now - lastRetentionNanos >= (health.isFull() ? fullPauseNanos : RETENTION_INTERVAL_NANOS)
                || Math.floorDiv(now, DAY_NANOS) != Math.floorDiv(lastRetentionNanos, DAY_NANOS)
                || appender.grownBytes() >= config.pieceBytes()
                || appender.grownBytes() > 0 && retention.bytes() + appender.grownBytes() > config.maxBytes();
    }

    private void enforceRetention() throws IOException {
        // This flag is read before the time, because reading the time can change it.
        boolean isClockTrusted = !follower.clockSuspect();
        long now = follower.nowNanos();
        long began = clocks.monotonicNanos();
        if (appender.grownBytes() >= config.pieceBytes()) {
            bucket.requestEarlyUpload();
        }
        Optional<String> blockedReason = retention.enforce(now, isClockTrusted, bucket);
        appender.recoverIfClosed();
        appender.resetGrownBytes();
        lastRetentionNanos = now;
        fullPauseNanos = SECOND_NANOS + FULL_PAUSE_FACTOR * (clocks.monotonicNanos() - began);
        health.updateFull(retention.bytes(), blockedReason);
        gaps.updateAlarm();
    }

    /// Begins to skip a part of the WAL, or finishes the skip that a failure has interrupted.
    private void skipBacklog() throws IOException {
        if (!gaps.isSkipping()) {
            Optional<WalPosition> end = gaps.beginSkip(appender.advancedTo());
            if (end.isEmpty()) {
                return;
            }
            appender.advance(end.get());
        }
        gaps.commitSkip();
        // This comes last, because the WAL may recycle everything that the cursor has passed.
        appender.resumeAfterGap();
        gaps.updateAlarm();
    }

    @Override
    public boolean polls() {
        return false;
    }

    @Override
    public void awaitWork(long maxNanos) {
        long now = clocks.monotonicNanos();
        long wait = maxNanos;
        if (appender.uncommittedBatches() > 0) {
            wait = Math.min(wait, Math.max(nextCommit.nanosLeft(now), commitPauseEnd.nanosLeft(now)));
        }
        if (health.pauseNanos(now) > 0) {
            telemetry.loopTimes().enter(State.BLOCKED);
            // During this pause no batches are read; only the lag is checked.
            Stepper.super.awaitWork(Math.min(Math.min(maxNanos, POLL_NANOS), health.pauseNanos(now)));
        } else if (health.isFull()) {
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
            if (appender.uncommittedBatches() > 0) {
                appender.commit();
            }
        } finally {
            appender.closeFiles();
            compaction.abandon();
        }
    }

    /// Erases a tenant in one of its [TenantArchiveFiles#days]. Called between two steps.
    public void erase(TenantArchiveFiles files, String dayFolderName) throws IOException {
        compaction.abandon();
        if (appender.openDay().map(ArchiveDayPaths::folderOf).equals(Optional.of(dayFolderName))) {
            try {
                appender.commit();
            } catch (IOException e) {
                onFailure(e);
                throw e;
            }
            // The next step opens the day again.
            appender.closeFiles();
        }
        files.erase(dayFolderName, this::reportDamage);
        if (health.isFull()) {
            // Retention runs at once, and finds the room that was made.
            lastRetentionNanos = Long.MIN_VALUE / 2;
        }
    }

    private void reportDamage(String what) {
        telemetry.alarms().raise(Alarm.ARCHIVE_DAMAGED, what);
    }

    private void onFailure(Throwable e) {
        appender.closeFiles();
        health.failed(e);
    }
}
