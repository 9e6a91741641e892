package io.openwit.archive.bucket;

import io.openwit.archive.ArchiveCatalogueTailReader;
import io.openwit.archive.ArchiveCatalogueTailReader.Located;
import io.openwit.archive.ArchiveCatalogueTailReader.Slice;
import io.openwit.archive.ArchiveReader;
import io.openwit.archive.ArchiveWriter;
import io.openwit.disk.Disk;
import io.openwit.handoff.StorageEndpointHistory;
import io.openwit.handoff.sent.SentFileName;
import io.openwit.handoff.sent.SentRecordDirectory;
import io.openwit.job.Job;
import io.openwit.model.Clocks;
import io.openwit.model.FailureText;
import io.openwit.model.TenantId;
import io.openwit.objects.ObjectStore;
import io.openwit.objects.ObjectUploadBody;
import io.openwit.stepper.Backoff;
import io.openwit.stepper.Stepper;
import io.openwit.stepper.Wakeup;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Alarms;
import io.openwit.telemetry.Metrics;
import io.openwit.telemetry.Telemetry;
import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.logging.Logger;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// Copies what the archive has forced to `archive.url`. The backlog stays in the archive's files, so the archive
/// waits for the uploader only if it would have to evict them.
///
/// Every [#ROUND] it reads the new entries of each catalogue, and puts their batches as [ArchivePackReader]s, the
/// oldest day first. The mark of a day is forced after its pack is in the bucket, so a kill can only upload batches
/// twice.
///
/// The packs of a day are numbered within a *series*, whose name is random. Each start, and each failed put of a pack,
/// begins a new series. So no name gets other batches later: not by a successor with the same node id, and not by a
/// delayed request.
///
/// Retention and erasures in the bucket run on the same thread, so they never meet a pack in flight.
///
/// Each installation needs its own URL. The first start uploads all days, and new rows wait behind them. Rows that are
/// skipped or damaged on the disk are missing in the bucket too, and `archive.retention.max_bytes` does not apply to
/// the bucket.
///
/// Owned by the thread that steps it, except for the methods that say otherwise.
public final class ArchiveUploader implements Stepper, ArchiveWriter.Bucket {
    private static final Logger LOG = Logger.getLogger(ArchiveUploader.class.getName());

    /// The time between the beginnings of two rounds, and the longest pause after a failure.
    public static final Duration ROUND = Duration.ofSeconds(30);

    /// The time between two rounds while a stop or a drain waits, and the first pause after a failure.
    private static final Duration SHORT_ROUND = Duration.ofSeconds(1);

    /// A greater lag raises the alarm, even if nothing fails.
    private static final Duration LATE = Duration.ofMinutes(5);

    private static final String UPLOADING = "shipping";
    private static final String LAG = "lag";
    private static final String CATALOGUE = "catalogue";

    private final ArchiveUploadConfig config;
    private final ObjectStore store;
    private final Disk disk;
    private final Followed wal;
    private final Clocks clocks;
    private final RandomGenerator random;
    private final Alarms alarms;
    private final Metrics metrics;
    private final ArchiveReader archive;
    private final ArchiveUploadProgress marks;
    private final MissedArchiveUploads notUploaded;
    private final SentRecordUploader sentRecord;
    private final Job uploading;
    private final ArchiveBucketRetention retention;
    private final Map<TenantId, ArchiveBucketEraser> erasures = new ConcurrentHashMap<>();
    private final Wakeup wakeup = new Wakeup();

    /// The days that are open, or have entries to upload.
    private final SortedMap<LocalDate, ArchiveCatalogueTailReader> tails = new TreeMap<>();

    /// The length that the catalogue of each other day had when it was read last.
    private final Map<LocalDate, Long> settled = new HashMap<>();

    /// The last pack of the current series; null if the next pack begins a series.
    private @Nullable ArchiveObjectName last;

    private boolean isSummaryDue;
    private StorageEndpointHistory endpoints = StorageEndpointHistory.NONE;
    private boolean isInRound;
    private long roundBeganNanos;

    /// Failures since the last success.
    private int failed;

    /// The position of the archive in the WAL when the current round began.
    private long roundTarget;

    private volatile long uploadedTo = -1;
    private volatile boolean isHurried;

    /// Set when the outputs have stopped, until a round that began later has ended.
    private volatile boolean isLastRoundDue;
    private boolean isInLastRound;

    private final AtomicLong progress = new AtomicLong();
    private final AtomicLong failures = new AtomicLong();

    /// The archive's follower of the WAL. All three are thread-safe.
    ///
    /// @param archivedBytes the WAL position before which the archive has forced everything
    /// @param nowNanos the clock of the WAL
    public record Followed(LongSupplier archivedBytes, LongSupplier nowNanos, BooleanSupplier isClockSuspect) {}

    /// Reads the marks of earlier starts.
    ///
    /// @param random names the series, so it must differ between starts
    public ArchiveUploader(
            ArchiveUploadConfig config,
            ObjectStore store,
            Disk disk,
            Followed wal,
            Clocks clocks,
            RandomGenerator random,
            Telemetry telemetry) {
        this.config = config;
        this.store = store;
        this.disk = disk;
        this.wal = wal;
        this.clocks = clocks;
        this.random = random;
        alarms = telemetry.alarms();
        metrics = telemetry.metrics();
        archive = new ArchiveReader(disk, config.archive());
        marks = new ArchiveUploadProgress(disk, config.archive(), config.folder());
        notUploaded = new MissedArchiveUploads(disk, config.archive(), alarms);
        sentRecord = new SentRecordUploader(config, store, disk);
        retention = new ArchiveBucketRetention(config, store, wal, clocks, alarms);
        // A file can vanish by a merge or an erasure while its batches are read, so one failure is no alarm.
        uploading = Job.inRounds(ROUND, clocks, this::shipSome).retrying(new Backoff(SHORT_ROUND, ROUND)).alarm(
                alarms, Alarm.ARCHIVE_BUCKET_FAILING, UPLOADING, 2, e -> failed > 1
                        ? "batches wait on this disk: " + FailureText.of(e)
                        : "the archive cannot be shipped, and the node tries again: " + FailureText.of(e));
    }

    /// Whether the bucket has all that the archive has forced. If not, the next round begins early. Thread-safe.
    public boolean flush() {
        boolean isUploaded = isUploaded();
        if (!isUploaded) {
            isHurried = true;
            wakeup.wake();
        }
        return isUploaded;
    }

    /// Whether the bucket has all that the archive has forced. Thread-safe.
    public boolean isUploaded() {
        return !isLastRoundDue && uploadedTo >= wal.archivedBytes().getAsLong();
    }

    /// Says that the outputs have written their last notes, so that [#flush] waits for them too. Thread-safe.
    public void outputsStopped() {
        isLastRoundDue = SentRecordDirectory.exists(disk, config.archive());
    }

    /// Changes while a pack is on its way. Thread-safe.
    public long progress() {
        return progress.get();
    }

    /// The number of rounds that have failed. Thread-safe.
    public long failures() {
        return failures.get();
    }

    /// Begins to remove a tenant from the bucket, in place of an earlier erasure. Call this when the node's archive
    /// has none of its batches. Thread-safe.
    public ArchiveBucketEraser erase(ArchiveBucketEraser.Order order) {
        ArchiveBucketEraser erasure = new ArchiveBucketEraser(config, store, disk, clocks, order);
        erasures.put(order.tenant(), erasure);
        wakeup.wake();
        return erasure;
    }

    /// Thread-safe.
    @Override
    public long notUploadedFromNanos(LocalDate day) throws IOException {
        ArchiveCatalogueTailReader tail = new ArchiveCatalogueTailReader(archive, day, marks.of(day));
        tail.refresh();
        if (tail.isDamaged()) {
            return Long.MIN_VALUE;
        }
        return tail.bytesLeft() > 0 ? tail.oldestNanos() : Long.MAX_VALUE;
    }

    /// Thread-safe.
    @Override
    public boolean isSentRecordUploaded(SentFileName name, long bytes) {
        return sentRecord.has(name, bytes);
    }

    /// Thread-safe.
    @Override
    public void requestEarlyUpload() {
        flush();
    }

    /// Raises an alarm if the bucket lacks rows of a day that the node's retention is about to delete. Thread-safe.
    @Override
    public void beforeDeletion(LocalDate day) {
        ArchiveCatalogueTailReader tail = new ArchiveCatalogueTailReader(archive, day, marks.of(day));
        String deleted = "retention has deleted " + day + " on the node, and ";
        try {
            tail.refresh();
        } catch (IOException e) {
            notUploaded.add(day, deleted + config.folder() + " may lack rows of it: " + FailureText.of(e));
            return;
        }
        long now = wal.nowNanos().getAsLong();
        // With one day of retention, the last seconds before midnight expire before their round.
        boolean wasNotDue = day.isBefore(retention.firstKept(Instant.ofEpochSecond(0, now)))
                && now - tail.oldestNanos() < LATE.toNanos();
        if (tail.rowsLeft() > 0 && !wasNotDue) {
            notUploaded.add(day,
                    deleted + "up to " + tail.rowsLeft() + " of its rows never reached " + config.folder());
        }
    }

    @Override
    public boolean step() {
        boolean worked = ship();
        for (ArchiveBucketEraser erasure : erasures.values()) {
            worked |= erasure.job.step();
        }
        erasures.values().removeIf(erasure -> erasure.waitsFor().isEmpty());
        // A stop does not wait for deletions, and a bucket that is away is not asked twice.
        if (!isHurried && failed == 0) {
            worked |= retention.step();
        }
        return worked;
    }

    @Override
    public void awaitWork(long maxNanos) {
        wakeup.await(maxNanos);
    }

    private boolean ship() {
        if (isHurried && (failed == 0 || clocks.monotonicNanos() - roundBeganNanos >= SHORT_ROUND.toNanos())) {
            uploading.runSoon();
        }
        if (!isInRound && !uploading.isDue()) {
            return false;
        }
        // A round goes on after an unchecked exception, for which the job would wait a whole period.
        uploading.runSoon();
        if (!uploading.step() && failed == 0) {
            uploading.after(ROUND.minusNanos(clocks.monotonicNanos() - roundBeganNanos));
        }
        return isInRound;
    }

    private boolean shipSome() throws IOException {
        try {
            if (!isInRound) {
                beginRound(clocks.monotonicNanos());
            }
            putDueSummary();
            Optional<LocalDate> day = tails.entrySet().stream()
                    .filter(tail -> tail.getValue().hasMore()).map(Map.Entry::getKey).findFirst();
            if (day.isPresent()) {
                ship(day.get(), Objects.requireNonNull(tails.get(day.get())));
            } else {
                endRound();
            }
            failed = 0;
            return isInRound;
        } catch (IOException e) {
            isInRound = false;
            failed++;
            failures.incrementAndGet();
            throw e;
        } finally {
            updateLagMetric();
        }
    }

    private void beginRound(long now) throws IOException {
        isHurried = false;
        isInLastRound = isLastRoundDue;
        roundBeganNanos = now;
        roundTarget = wal.archivedBytes().getAsLong();
        notUploaded.updateAlarm();
        List<LocalDate> days = archive.exists() ? archive.days() : List.of();
        tails.keySet().retainAll(days);
        settled.keySet().retainAll(days);
        marks.keepOnly(days);
        for (LocalDate day : days) {
            ArchiveCatalogueTailReader tail =
                    tails.computeIfAbsent(day, _ -> new ArchiveCatalogueTailReader(archive, day, marks.of(day)));
            long bytes = tail.catalogueBytes();
            if (!Objects.equals(settled.get(day), bytes)) {
                settled.remove(day);
                tail.refresh();
                progress.incrementAndGet();
            }
            if (!tail.hasMore() && !tail.isOpen() && !tail.isDamaged()) {
                settled.put(day, bytes);
                tails.remove(day);
            }
        }
        isInRound = true;
    }

    private void ship(LocalDate day, ArchiveCatalogueTailReader tail) throws IOException {
        Slice slice = tail.next(config.packBytes());
        // These come first, so that no restore finds the later rows without the gap before them.
        if (slice.lacks().getCount() > 0) {
            for (long nanos : LongStream.of(slice.lacks().getMin(), slice.lacks().getMax()).distinct().toArray()) {
                store.put(new BucketGap(config.folder(), Instant.ofEpochSecond(0, nanos)).url(),
                        ObjectUploadBody.of(new byte[0]));
            }
        }
        if (!slice.batches().isEmpty()) {
            put(day, tail, slice.batches());
        }
        if (slice.missingRows() > 0) {
            notUploaded.add(day, "files of " + day + " are missing or too short on the node, so " + slice.missingRows()
                    + " or more rows never reached " + config.folder());
        }
        tail.advancePast(slice);
        marks.set(day, tail.mark());
        putDueSummary();
        try {
            marks.save();
        } catch (IOException e) {
            // The bucket matters most when the disk fails, so the round goes on. Its end reports the failure.
            LOG.fine(() -> "the marks of the shipped batches cannot be saved: " + FailureText.of(e));
        }
    }

    private void put(LocalDate day, ArchiveCatalogueTailReader tail, List<Located> batches) throws IOException {
        ArchiveObjectName before = last;
        if (before == null || !before.day().equals(day)) {
            before = new ArchiveObjectName(config.folder(), day, HexFormat.of().toHexDigits(random.nextLong()), 0);
            endpoints = StorageEndpointHistory.read(disk, config.archive(), LOG::warning);
            new ArchiveSeriesPackCount(0, endpoints).put(store, before.summary());
        }
        ArchiveObjectName name = before.withNumber(before.number() + 1);
        byte[] head = ArchivePackReader.head(
                batches.stream()
                        .map(batch -> new ArchivePackReader.Entry(batch.tenant(), batch.signal(), batch.entry()))
                        .toList());
        long bytes = head.length + batches.stream().mapToLong(batch -> batch.entry().length()).sum();
        last = null;
        store.put(name.pack(batches.getFirst().entry().arrivalNanos()), new ObjectUploadBody(
                bytes, () -> counted(new SequenceInputStream(new ByteArrayInputStream(head), tail.open(batches)))));
        last = name;
        isSummaryDue = true;
        metrics.archiveShippedBytes.inc(bytes);
    }

    private InputStream counted(InputStream content) {
        return new FilterInputStream(content) {
            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                progress.incrementAndGet();
                return in.read(into, offset, length);
            }
        };
    }

    private void putDueSummary() throws IOException {
        ArchiveObjectName name = last;
        if (isSummaryDue && name != null) {
            new ArchiveSeriesPackCount(name.number(), endpoints).put(store, name.summary());
            isSummaryDue = false;
        }
    }

    private void endRound() throws IOException {
        sentRecord.upload(isInLastRound, progress::incrementAndGet);
        if (isInLastRound) {
            isLastRoundDue = false;
        }
        Optional<ArchiveCatalogueTailReader> damaged =
                tails.values().stream().filter(ArchiveCatalogueTailReader::isDamaged).findFirst();
        if (damaged.isPresent()) {
            alarms.raise(Alarm.ARCHIVE_BUCKET_FAILING, CATALOGUE, damaged.get().catalogue()
                    + " is damaged, so its later batches are not shipped; restart the node, which rebuilds it");
            failures.incrementAndGet();
        } else {
            alarms.clear(Alarm.ARCHIVE_BUCKET_FAILING, CATALOGUE);
            uploadedTo = roundTarget;
        }
        marks.save();
        isInRound = false;
    }

    private void updateLagMetric() {
        long now = wal.nowNanos().getAsLong();
        long bytes = tails.values().stream().mapToLong(ArchiveCatalogueTailReader::bytesLeft).sum();
        Duration lag = Duration.ofNanos(tails.values().stream()
                .filter(tail -> tail.bytesLeft() > 0)
                .mapToLong(tail -> Math.max(0, now - tail.oldestNanos()))
                .max().orElse(0));
        metrics.archiveUnshippedBytes.set((double) bytes);
        metrics.archiveUnshippedSeconds.set((double) lag.toSeconds());
        if (lag.compareTo(LATE) > 0) {
            alarms.raise(Alarm.ARCHIVE_BUCKET_FAILING, LAG, config.folder() + " lacks " + bytes
                    + " bytes of the archive, the oldest for " + lag.toMinutes() + " minutes");
        } else {
            alarms.clear(Alarm.ARCHIVE_BUCKET_FAILING, LAG);
        }
    }
}
