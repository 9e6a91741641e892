package io.openwit.follower.archive;

import io.openwit.base.disk.Disk;
import io.openwit.base.model.FailureText;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Alarms;
import io.openwit.follower.archive.ArchiveCatalogueEntry.Evicted;
import io.openwit.follower.archive.ArchiveDayCatalogue.Listed;
import io.openwit.follower.archive.ArchiveWriter.Bucket;
import io.openwit.follower.sent.SentFileName;
import io.openwit.follower.sent.SentRecordDirectory;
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

/// Deletes the days that are too old, and then evicts the oldest files while the archive is too large. The newest files
/// of the current day stay, and so do files that wait for the bucket, until their day is too old.
///
/// An eviction closes the day, records its time in [ArchiveReach], appends [Evicted] to the catalogue, deletes the
/// files and trims the catalogue. Each step is durable before the next, so a crash leaves no listed file missing.
///
/// A day that goes as a whole takes foreign files with it. If something cannot be read or deleted, alarm
/// `archive-retention-failing` is active until that succeeds. Owned by the archive's thread.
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
    private final Days writer;

    /// The size of each remaining day.
    private final TreeMap<LocalDate, Long> days = new TreeMap<>();
    private long sentBytes;
    private long nowNanos;
    private Bucket bucket = Bucket.NONE;

    /// Why the current run cannot evict; null if nothing has stopped it.
    private @Nullable String obstacle;

    /// The first error of the current run.
    private @Nullable Exception trouble;

    /// Stops all other work in a day. After an [IOException] the day is kept for now.
    interface Days {
        /// The day is about to be deleted. Nothing is written to it, because the volume may be full.
        void abandon(LocalDate day) throws IOException;

        /// The day is about to be edited, so its streams end.
        void close(LocalDate day) throws IOException;
    }

    ArchiveRetention(ArchiveConfig config, Disk disk, Alarms alarms, ArchiveReach reach, Days writer) {
        this.config = config;
        this.disk = disk;
        this.alarms = alarms;
        this.reach = reach;
        this.writer = writer;
    }

    /// Deletes what is in excess, oldest first.
    ///
    /// @param nowNanos by the WAL's clock
    /// @param byAge false while that clock is uncertain; then only the size limit applies
    /// @return why the archive stays too large, if it does and must take no more batches
    Optional<String> enforce(long nowNanos, boolean byAge, Bucket bucket) {
        this.nowNanos = nowNanos;
        this.bucket = bucket;
        trouble = null;
        obstacle = null;
        LocalDate today = ArchiveWriter.dateOf(nowNanos);
        LocalDate firstKept = today.minusDays(config.retentionDays() - 1L);
        try {
            // An earlier run may have been interrupted.
            removeDropped();
            measure();
            for (LocalDate day : List.copyOf(days.headMap(byAge ? firstKept : LocalDate.MIN).keySet())) {
                drop(day, ArchiveReader.EXPIRED_BEFORE, "retention.days");
            }
            // Days after the current one are from a clock that was ahead, so their rows are older than today's.
            for (LocalDate day : days.keySet().stream().sorted(Comparator.comparing(today::equals)).toList()) {
                if (obstacle == null && bytes() > config.maxBytes()) {
                    shrink(day, today);
                }
            }
        } catch (IOException e) {
            failed(e);
            // Past days that cannot be deleted do not hold up the archive, as long as the current day fits.
            boolean fits = days.getOrDefault(today, 0L) <= config.maxBytes();
            obstacle = fits ? null : "its oldest files cannot be deleted: " + FailureText.of(e);
        }
        try {
            removeDropped();
            reach.refresh(nowNanos, byAge, startOf(firstKept));
            removeSentRecord(today);
        } catch (IOException e) {
            failed(e);
        }
        alarms.set(Alarm.ARCHIVE_RETENTION_FAILING, "", Optional.ofNullable(trouble).map(first -> config.dir() + ": "
                + FailureText.of(first) + "; the files are kept for now, and deletion is retried"));
        return Optional.ofNullable(obstacle).filter(_ -> bytes() > config.maxBytes());
    }

    private void failed(Exception e) {
        trouble = trouble == null ? e : trouble;
    }

    private void measure() throws IOException {
        days.clear();
        for (LocalDate date : ArchiveDayPaths.days(disk, config.dir())) {
            days.put(date, bytesOf(config.dir(), ArchiveDayPaths.folderOf(date)));
        }
        sentBytes = 0;
        for (LocalDate date : SentRecordDirectory.days(disk, config.dir())) {
            sentBytes += bytesOf(SentRecordDirectory.folderOf(config.dir(), date), "");
        }
    }

    /// The size of the archive after the last run. The sent record counts up to half of the limit, so that it never
    /// displaces all rows.
    long bytes() {
        return days.values().stream().mapToLong(Long::longValue).sum() + Math.min(sentBytes, config.maxBytes() / 2);
    }

    private void drop(LocalDate day, String cause, String key) throws IOException {
        LOG.info("deleting archive day: day=" + day + " bytes=" + days.get(day) + " reason=" + key);
        writer.abandon(day);
        bucket.beforeDeletion(day);
        // A day of the future says nothing about how far back the archive reaches.
        long endNanos = startOf(day) <= nowNanos ? startOf(day.plusDays(1)) : 0;
        boolean isRecorded = true;
        try {
            reach.willDeleteBefore(cause, endNanos);
        } catch (IOException _) {
            isRecorded = false; // a full volume may refuse even an empty file, until the day has made room
        }
        // The rename is atomic, so a day is never partly visible, even after a power cut.
        disk.rename(config.dir().resolve(ArchiveDayPaths.folderOf(day)), config.dir().resolve(DROPPED + day));
        days.remove(day);
        disk.syncDirectory(config.dir());
        if (!isRecorded) {
            removeDropped();
            reach.willDeleteBefore(cause, endNanos);
        }
    }

    private void shrink(LocalDate day, LocalDate today) throws IOException {
        long waitingNanos = bucket.oldestWaitingNanos(day);
        boolean mayDrop = waitingNanos == Long.MAX_VALUE && !day.equals(today);
        try {
            if (!day.isAfter(today) && (!mayDrop || excessBytes() < days.getOrDefault(day, 0L))) {
                evict(day, day.equals(today), waitingNanos);
            }
        } catch (IOException e) {
            if (!mayDrop) {
                throw e;
            }
            LOG.warning("archive day cannot be evicted in part: day=" + day + " reason=" + FailureText.of(e));
        }
        if (mayDrop && bytes() > config.maxBytes()) {
            drop(day, ArchiveReader.EVICTED_BEFORE, "retention.max_bytes");
        } else if (waitingNanos < Long.MAX_VALUE) {
            obstacle = "its oldest files wait for archive.url";
        }
    }

    /// Includes half a piece, so that the next eviction is not due at once.
    private long excessBytes() {
        return bytes() - config.maxBytes() + config.pieceBytes() / 2;
    }

    private void evict(LocalDate day, boolean isToday, long waitingNanos) throws IOException {
        Path dir = config.dir().resolve(ArchiveDayPaths.folderOf(day));
        ArchiveDayCatalogue.Read read =
                ArchiveDayCatalogue.read(disk, dir.resolve(ArchiveCatalogueFormat.NAME));
        ArchiveDayCatalogue catalogue = read.catalogue();
        if (!read.whole() || catalogue.withdrawnFiles(dir).stream().anyMatch(disk::exists)) {
            // An earlier eviction was interrupted, or the catalogue is damaged.
            purge(day, OptionalLong.empty());
            catalogue = repaired(dir);
        }
        List<Listed> files = new ArrayList<>(catalogue.files());
        files.sort(Comparator.comparingLong(file -> file.maxArrivalNanos));
        long newestNanos = files.stream().mapToLong(file -> file.maxArrivalNanos).filter(nanos -> nanos <= nowNanos)
                .max().orElse(Long.MIN_VALUE);
        long keptNanos = isToday ? newestNanos : Long.MAX_VALUE;
        OptionalLong before = bytes() > config.maxBytes()
                ? evictionTime(files, Math.min(keptNanos, waitingNanos))
                : OptionalLong.empty();
        if (before.isPresent()) {
            purge(day, before);
        }
    }

    /// Finds the time before which files must go. If it costs no more than two pieces, that is the end of a piece, so
    /// that all tenants reach back equally far.
    ///
    /// @param files ordered by their last arrival
    /// @param keptNanos files with a batch of this time or later stay
    private OptionalLong evictionTime(List<Listed> files, long keptNanos) {
        long[] restBeginsNanos = new long[files.size() + 1];
        restBeginsNanos[files.size()] = Long.MAX_VALUE;
        for (int i = files.size() - 1; i >= 0; i--) {
            restBeginsNanos[i] = Math.min(restBeginsNanos[i + 1], files.get(i).minArrivalNanos);
        }
        OptionalLong before = OptionalLong.empty();
        long missingBytes = excessBytes();
        for (int i = 0; i < files.size() && files.get(i).maxArrivalNanos < keptNanos; i++) {
            Listed file = files.get(i);
            before = OptionalLong.of(file.maxArrivalNanos + 1);
            missingBytes -= file.length + file.batchCount * MIN_ENTRY_BYTES;
            boolean endsPiece = restBeginsNanos[i + 1] >= file.maxArrivalNanos;
            if (missingBytes <= (endsPiece ? 0 : -2 * config.pieceBytes())) {
                break;
            }
        }
        return before;
    }

    /// @param before evicts the files before this time; if empty, only those that are withdrawn already are deleted
    private void purge(LocalDate day, OptionalLong before) throws IOException {
        Path dir = config.dir().resolve(ArchiveDayPaths.folderOf(day));
        writer.close(day);
        ArchiveDayCatalogue catalogue = repaired(dir);
        if (before.isPresent()) {
            reach.willDeleteBefore(ArchiveReader.EVICTED_BEFORE, before.getAsLong());
            Evicted evicted = new Evicted(-1, before.getAsLong());
            PastDayCatalogueEditor.append(disk, dir, evicted);
            catalogue.add(evicted);
        }
        PastDayCatalogueEditor.purge(disk, dir, catalogue);
        days.put(day, bytesOf(dir, ""));
    }

    private ArchiveDayCatalogue repaired(Path dir) throws IOException {
        return PastDayCatalogueEditor.repair(disk, dir, what -> alarms.raise(Alarm.ARCHIVE_DAMAGED, what));
    }

    private static long startOf(LocalDate day) {
        return TimeUnit.DAYS.toNanos(day.toEpochDay());
    }

    private void removeDropped() throws IOException {
        for (String name : disk.list(config.dir())) {
            if (name.startsWith(DROPPED)) {
                deleteTree(config.dir(), name);
            }
        }
    }

    /// An output may write notes on batches after their deletion, so each run looks for them.
    private void removeSentRecord(LocalDate today) throws IOException {
        LocalDate first = days.isEmpty() ? today : days.firstKey();
        for (LocalDate day : SentRecordDirectory.days(disk, config.dir())) {
            if (day.isBefore(first)) {
                disk.deleteTree(SentRecordDirectory.folderOf(config.dir(), day));
            }
        }
        long firstSlot = SentFileName.slotOf(reach.emptyBeforeNanos());
        for (SentFileName name : SentRecordDirectory.names(disk, config.dir(), first)) {
            Path file = SentRecordDirectory.pathOf(config.dir(), name);
            if (name.slot() < firstSlot && bucket.has(name, disk.size(file))) {
                disk.delete(file);
            }
        }
    }

    /// The size of a file, or of all files below a directory, including foreign ones.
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
            failed(e);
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
            failed(e);
        }
    }
}
