package io.openwit.archive;

import io.openwit.archive.ArchiveCatalogueEntry.Evicted;
import io.openwit.archive.ArchiveDayCatalogue.ListedFile;
import io.openwit.archive.ArchiveWriter.Bucket;
import io.openwit.disk.Disk;
import io.openwit.handoff.sent.SentFileName;
import io.openwit.handoff.sent.SentRecordDirectory;
import io.openwit.model.FailureText;
import io.openwit.model.Invariant;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Alarms;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Keeps the archive within its two limits. Days older than `archive.retention.days` *expire*. Then, while the archive
/// is larger than `archive.retention.max_bytes`, its oldest files are *evicted*.
///
/// Eviction spares today's newest files, and files that are not yet uploaded to the [Bucket]. Expiry spares nothing.
///
/// A day is a directory with Arrow files and a catalogue, which is the log that lists them. [#deleteDay] deletes the
/// whole directory, including files that OpenWit did not write. [#evictFiles] deletes the files whose batches all
/// arrived before a time, the *cutoff*. Times are in ns since 1970, by the WAL's clock.
///
/// While a file cannot be read or deleted, alarm `archive-retention-failing` is active. Owned by the archive's thread.
///
/// The cutoff is recorded before a file is deleted, because a restore must never take an evicted time for a quiet one.
/// All streams end together at each sixteenth of the limit, so that eviction leaves one time from which the archive is
/// complete for all tenants.
final class ArchiveRetention {
    private static final Logger LOG = Logger.getLogger(ArchiveRetention.class.getName());

    /// Prefix of a day's directory while it is being deleted.
    static final String DROPPED = "dropped=";

    /// The catalogue has at least this many bytes for each batch.
    private static final int MIN_ENTRY_BYTES = 80;

    private final ArchiveConfig config;
    private final Disk disk;
    private final Alarms alarms;
    private final ArchiveReach reach;
    private final Writer writer;

    private final TreeMap<LocalDate, Long> bytesByDay = new TreeMap<>();

    /// The size of the *sent record*: the files in which outputs record what they have sent of each batch.
    private long sentRecordBytes;

    private long nowNanos;
    private Bucket bucket = Bucket.NONE;

    /// Why the current pass of [#enforce] cannot evict; null if nothing has stopped it.
    private @Nullable String blockedReason;

    /// The error of the current pass that the alarm reports.
    private @Nullable Exception firstError;

    /// The archive's writer, which must release a day before files of it are deleted. If that fails, the day is kept.
    interface Writer {
        /// The day whose files are open for appending.
        Optional<LocalDate> openDay();

        /// Releases a day without writing to its files, because the volume may be full.
        void abandonDay(LocalDate day) throws IOException;

        /// Completes and commits the files of a day, and releases it. A later batch of that day begins a new file.
        void closeDay(LocalDate day) throws IOException;
    }

    ArchiveRetention(ArchiveConfig config, Disk disk, Alarms alarms, ArchiveReach reach, Writer writer) {
        this.config = config;
        this.disk = disk;
        this.alarms = alarms;
        this.reach = reach;
        this.writer = writer;
    }

    /// Deletes the expired days, and then evicts until the archive fits.
    ///
    /// @param isClockTrusted false while the clock may be wrong; then no day expires
    /// @return the reason if eviction is blocked and the archive is too large; it must then take no more batches
    Optional<String> enforce(long nowNanos, boolean isClockTrusted, Bucket bucket) {
        this.nowNanos = nowNanos;
        this.bucket = bucket;
        firstError = null;
        blockedReason = null;
        LocalDate today = ArchiveDayPaths.dateAt(nowNanos);
        LocalDate firstKept = today.minusDays(config.retentionDays() - 1L);
        LocalDate expireBefore = isClockTrusted ? firstKept : LocalDate.MIN;
        try {
            // An earlier pass may have been interrupted.
            deleteRenamedDays();
            measureSizes();
            for (LocalDate day : List.copyOf(bytesByDay.headMap(expireBefore).keySet())) {
                deleteDay(day, startOf(firstKept), ArchiveReader.EXPIRED_BEFORE, "retention.days");
            }
            // Days are evicted by date, but today comes last: a future day was written earlier, by a wrong clock.
            for (LocalDate day : bytesByDay.keySet().stream().sorted(Comparator.comparing(today::equals)).toList()) {
                if (blockedReason == null && isOverLimit()) {
                    evict(day, today);
                }
            }
        } catch (IOException e) {
            recordError(e);
            // Past days that cannot be deleted do not hold up the archive, as long as the current day fits.
            boolean fits = bytesByDay.getOrDefault(today, 0L) <= config.maxBytes();
            blockedReason = fits ? null : "its oldest files cannot be deleted: " + FailureText.of(e);
        }
        try {
            deleteRenamedDays();
            reach.refresh(nowNanos, isClockTrusted, startOf(firstKept));
            deleteStaleSentRecord(expireBefore);
        } catch (IOException e) {
            recordError(e);
        }
        alarms.set(Alarm.ARCHIVE_RETENTION_FAILING, "", Optional.ofNullable(firstError).map(first -> config.dir() + ": "
                + FailureText.of(first) + "; the files are kept for now, and deletion is retried"));
        return Optional.ofNullable(blockedReason).filter(_ -> isOverLimit());
    }

    private void recordError(Exception e) {
        firstError = firstError == null ? e : firstError;
    }

    private void measureSizes() throws IOException {
        bytesByDay.clear();
        for (LocalDate date : ArchiveDayPaths.days(disk, config.dir())) {
            bytesByDay.put(date, bytesOf(config.dir(), ArchiveDayPaths.folderOf(date)));
        }
        sentRecordBytes = 0;
        for (LocalDate date : SentRecordDirectory.days(disk, config.dir())) {
            sentRecordBytes += bytesOf(SentRecordDirectory.folderOf(config.dir(), date), "");
        }
    }

    /// The size of the archive after the last pass. The sent record counts up to half of the limit, so that it never
    /// displaces all rows.
    long bytes() {
        return bytesByDay.values().stream().mapToLong(Long::longValue).sum()
                + Math.min(sentRecordBytes, config.maxBytes() / 2);
    }

    private boolean isOverLimit() {
        return bytes() > config.maxBytes();
    }

    /// Takes a whole day out of the archive by renaming its directory. [#deleteRenamedDays] then frees the space.
    ///
    /// @param keepFromNanos batches from this time on must be kept; used only by [#checkCutoff]
    /// @param markerPrefix see [ArchiveReach#recordCutoff]
    /// @param key the configuration key of the limit, for the log
    private void deleteDay(LocalDate day, long keepFromNanos, String markerPrefix, String key) throws IOException {
        LOG.info("deleting archive day: day=" + day + " bytes=" + bytesByDay.get(day) + " reason=" + key);
        writer.abandonDay(day);
        checkReleased(day);
        bucket.beforeDeletion(day);
        // A future day records no cutoff, because that would declare today's rows deleted.
        long cutoffNanos = startOf(day) <= nowNanos ? startOf(day.plusDays(1)) : 0;
        checkCutoff(cutoffNanos, keepFromNanos);
        boolean isRecorded = true;
        try {
            reach.recordCutoff(markerPrefix, cutoffNanos);
        } catch (IOException _) {
            isRecorded = false; // a full volume may refuse even an empty file, so this is retried after the deletion
        }
        // The rename is atomic, so a day is never partly visible, even after a power cut.
        disk.rename(directoryOf(day), config.dir().resolve(DROPPED + day));
        bytesByDay.remove(day);
        disk.syncDirectory(config.dir());
        if (!isRecorded) {
            deleteRenamedDays();
            reach.recordCutoff(markerPrefix, cutoffNanos);
        }
    }

    /// Evicts the oldest files of a day, or the whole day if a part of it does not free enough.
    private void evict(LocalDate day, LocalDate today) throws IOException {
        long notUploadedFromNanos = bucket.notUploadedFromNanos(day);
        boolean isUploaded = notUploadedFromNanos == Long.MAX_VALUE;
        boolean mayDeleteDay = isUploaded && !day.equals(today);
        boolean isPartEnough = bytesToFree() < bytesByDay.getOrDefault(day, 0L);
        try {
            // A future day is evicted only as a whole, because its cutoff would declare today's rows deleted.
            if (!day.isAfter(today) && (!mayDeleteDay || isPartEnough)) {
                evictFiles(day, day.equals(today), notUploadedFromNanos);
            }
        } catch (IOException e) {
            if (!mayDeleteDay) {
                throw e;
            }
            LOG.warning("archive day cannot be evicted in part: day=" + day + " reason=" + FailureText.of(e));
        }
        if (mayDeleteDay && isOverLimit()) {
            deleteDay(day, notUploadedFromNanos, ArchiveReader.EVICTED_BEFORE, "retention.max_bytes");
        } else if (!isUploaded) {
            blockedReason = "its oldest files are not yet uploaded to archive.url";
        }
    }

    /// The excess over the size limit, plus headroom so that the next eviction is not due at once.
    private long bytesToFree() {
        return bytes() - config.maxBytes() + config.pieceBytes() / 2;
    }

    private void evictFiles(LocalDate day, boolean isToday, long notUploadedFromNanos) throws IOException {
        List<ListedFile> files = new ArrayList<>(recoverCatalogue(day).files());
        files.sort(Comparator.comparingLong(file -> file.maxArrivalNanos));
        long newestNanos = files.stream().mapToLong(file -> file.maxArrivalNanos).filter(nanos -> nanos <= nowNanos)
                .max().orElse(Long.MIN_VALUE);
        long keepFromNanos = isToday ? Math.min(newestNanos, notUploadedFromNanos) : notUploadedFromNanos;
        OptionalLong cutoff = isOverLimit() ? findCutoff(files, keepFromNanos) : OptionalLong.empty();
        if (cutoff.isEmpty()) {
            return;
        }
        checkCutoff(cutoff.getAsLong(), keepFromNanos);
        // Each step is durable before the next, so after a crash the catalogue lists no file that is missing.
        ArchiveDayCatalogue catalogue = closeAndRepair(day);
        reach.recordCutoff(ArchiveReader.EVICTED_BEFORE, cutoff.getAsLong());
        Evicted evicted = new Evicted(ArchiveCatalogueEntry.NO_FILE, cutoff.getAsLong());
        ClosedDayCatalogueEditor.append(disk, directoryOf(day), evicted);
        catalogue.add(evicted);
        deleteWithdrawnFiles(day, catalogue);
    }

    /// Reads a day's catalogue. Repairs it if it is damaged, and finishes an eviction that was interrupted.
    private ArchiveDayCatalogue recoverCatalogue(LocalDate day) throws IOException {
        Path dir = directoryOf(day);
        ArchiveDayCatalogue.Read read = ArchiveDayCatalogue.read(disk, dir.resolve(ArchiveCatalogueFormat.NAME));
        if (read.isIntact() && read.catalogue().withdrawnFiles(dir).stream().noneMatch(disk::exists)) {
            return read.catalogue();
        }
        deleteWithdrawnFiles(day, closeAndRepair(day));
        return repairCatalogue(dir);
    }

    /// Finds the earliest cutoff that frees [#bytesToFree], or else the latest that is allowed; empty if none is.
    ///
    /// The writer begins new files for all tenants each time the day has grown by a *piece*, a fixed share of the size
    /// limit. A cutoff between two pieces leaves all tenants the same time range, so up to two pieces more are evicted
    /// to reach such a cutoff.
    ///
    /// @param files ordered by their last arrival
    /// @param keepFromNanos files with a batch of this time or later are kept
    private OptionalLong findCutoff(List<ListedFile> files, long keepFromNanos) {
        // Element i is the earliest arrival in file i and all files after it.
        long[] earliestNanos = new long[files.size() + 1];
        earliestNanos[files.size()] = Long.MAX_VALUE;
        for (int i = files.size() - 1; i >= 0; i--) {
            earliestNanos[i] = Math.min(earliestNanos[i + 1], files.get(i).minArrivalNanos);
        }
        OptionalLong cutoff = OptionalLong.empty();
        long targetBytes = bytesToFree();
        long freedBytes = 0;
        for (int i = 0; i < files.size() && files.get(i).maxArrivalNanos < keepFromNanos; i++) {
            ListedFile file = files.get(i);
            cutoff = OptionalLong.of(file.maxArrivalNanos + 1);
            freedBytes += file.length + file.batchCount * MIN_ENTRY_BYTES;
            boolean endsPiece = earliestNanos[i + 1] >= file.maxArrivalNanos;
            if (freedBytes >= targetBytes + (endsPiece ? 0 : 2 * config.pieceBytes())) {
                break;
            }
        }
        return cutoff;
    }

    private static void checkCutoff(long cutoffNanos, long keepFromNanos) {
        Invariant.check(cutoffNanos <= keepFromNanos,
                "the archive would delete batches before %d ns, but must keep those from %d ns",
                cutoffNanos, keepFromNanos);
    }

    /// Batches that the writer appended to a deleted file would be lost.
    private void checkReleased(LocalDate day) {
        Invariant.check(!writer.openDay().equals(Optional.of(day)),
                "the archive would delete files of epoch day %d (%d bytes), which is open for appending",
                day.toEpochDay(), bytesByDay.getOrDefault(day, 0L));
    }

    private ArchiveDayCatalogue closeAndRepair(LocalDate day) throws IOException {
        writer.closeDay(day);
        checkReleased(day);
        return repairCatalogue(directoryOf(day));
    }

    /// A file is *withdrawn* once the catalogue marks it as evicted, or as erased with its tenant.
    private void deleteWithdrawnFiles(LocalDate day, ArchiveDayCatalogue catalogue) throws IOException {
        ClosedDayCatalogueEditor.deleteWithdrawnFiles(disk, directoryOf(day), catalogue);
        bytesByDay.put(day, bytesOf(directoryOf(day), ""));
    }

    private ArchiveDayCatalogue repairCatalogue(Path dir) throws IOException {
        return ClosedDayCatalogueEditor.repair(disk, dir, what -> alarms.raise(Alarm.ARCHIVE_DAMAGED, what));
    }

    private Path directoryOf(LocalDate day) {
        return config.dir().resolve(ArchiveDayPaths.folderOf(day));
    }

    private static long startOf(LocalDate day) {
        return TimeUnit.DAYS.toNanos(day.toEpochDay());
    }

    private void deleteRenamedDays() throws IOException {
        for (String name : disk.list(config.dir())) {
            if (name.startsWith(DROPPED)) {
                deleteTree(config.dir(), name);
            }
        }
    }

    /// Deletes those files of the sent record that are about deleted batches, once they are uploaded or expired. Every
    /// pass does so, because an output may record a batch late.
    private void deleteStaleSentRecord(LocalDate expireBefore) throws IOException {
        // Each file of the sent record covers one slot, which is a fixed interval of arrival times.
        long firstSlot = SentFileName.slotOf(reach.emptyBeforeNanos());
        for (LocalDate day : SentRecordDirectory.days(disk, config.dir())) {
            for (SentFileName name : SentRecordDirectory.names(disk, config.dir(), day)) {
                Path file = SentRecordDirectory.pathOf(config.dir(), name);
                if (name.slot() < firstSlot && bucket.isSentRecordUploaded(name, disk.size(file))) {
                    disk.delete(file);
                }
            }
            boolean isEmptied = startOf(day.plusDays(1)) <= reach.emptyBeforeNanos()
                    && SentRecordDirectory.names(disk, config.dir(), day).isEmpty();
            if (isEmptied || (day.isBefore(expireBefore) && !disk.exists(directoryOf(day)))) {
                disk.deleteTree(SentRecordDirectory.folderOf(config.dir(), day));
            }
        }
    }

    /// The size of a file, or of all files below a directory, including those that OpenWit did not write.
    private long bytesOf(Path parent, String name) {
        long sum = 0;
        try {
            Path path = parent.resolve(name);
            if (disk.isDirectory(path)) {
                for (String below : disk.list(path)) {
                    sum += bytesOf(path, below);
                }
            } else {
                sum = disk.size(path);
            }
        } catch (IOException | InvalidPathException e) {
            // The path is invalid if this process cannot encode the file's name.
            recordError(e);
        }
        return sum;
    }

    private void deleteTree(Path parent, String name) {
        try {
            Path path = parent.resolve(name);
            if (disk.isDirectory(path)) {
                for (String below : disk.list(path)) {
                    deleteTree(path, below);
                }
            }
            disk.delete(path);
        } catch (IOException | InvalidPathException e) {
            recordError(e);
        }
    }
}
