package io.openwit.follower.archive;

import io.openwit.base.disk.Disk;
import io.openwit.base.model.FailureText;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Alarms;
import io.openwit.follower.sent.SentRecordDirectory;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Deletes whole days from the archive: first the days that are too old, then the oldest ones while the archive is too
/// large. The current day, by the WAL's clock, is never deleted.
///
/// All files in a day's directory are deleted, including foreign ones. If something cannot be read or deleted, alarm
/// `archive-retention-failing` is active until that succeeds, and the archive continues. Owned by the archive's thread.
final class ArchiveRetention {
    private static final Logger LOG = Logger.getLogger(ArchiveRetention.class.getName());

    /// Prefix of a day's directory while it is being deleted.
    static final String DROPPED = "dropped=";

    private final ArchiveConfig config;
    private final Disk disk;
    private final Alarms alarms;

    private long bytes;

    /// The first error of the current run.
    private @Nullable Exception trouble;

    ArchiveRetention(ArchiveConfig config, Disk disk, Alarms alarms) {
        this.config = config;
        this.disk = disk;
        this.alarms = alarms;
    }

    /// Called before days are deleted.
    interface Leaving {
        /// @throws IOException the days are kept for now; deletion is retried
        void leave(List<LocalDate> days) throws IOException;
    }

    /// Deletes excess days, oldest first. An error in one file does not prevent the deletion of others.
    ///
    /// @param byAge false while `today` is uncertain; then only the size limit applies
    /// @param leaving stops all other work in the given days before it returns
    void enforce(LocalDate today, boolean byAge, Leaving leaving) {
        trouble = null;
        try {
            // An earlier run may have been interrupted.
            removeDropped();
            List<LocalDate> excess = excess(today, byAge);
            if (!excess.isEmpty()) {
                leaving.leave(excess);
            }
            for (LocalDate day : excess) {
                // The rename is atomic, so a day is never partly visible, even if the node is killed.
                disk.rename(config.dir().resolve(ArchiveDayPaths.folderOf(day)), config.dir().resolve(DROPPED + day));
            }
            removeDropped();
            removeSentRecord(today);
        } catch (IOException e) {
            failed(e);
        }
        Exception first = trouble;
        if (first == null) {
            alarms.clear(Alarm.ARCHIVE_RETENTION_FAILING);
        } else {
            alarms.raise(Alarm.ARCHIVE_RETENTION_FAILING, config.dir() + ": " + FailureText.of(first)
                    + "; the days are kept for now, and deletion is retried");
        }
    }

    private void failed(Exception e) {
        trouble = trouble == null ? e : trouble;
    }

    private List<LocalDate> excess(LocalDate today, boolean byAge) throws IOException {
        TreeMap<LocalDate, Long> days = new TreeMap<>();
        for (LocalDate date : ArchiveDayPaths.days(disk, config.dir())) {
            days.put(date, bytesOf(config.dir(), ArchiveDayPaths.folderOf(date)));
        }
        long total = days.values().stream().mapToLong(Long::longValue).sum();
        List<LocalDate> excess = new ArrayList<>();
        LocalDate firstKept = today.minusDays(config.retentionDays() - 1L);
        for (Map.Entry<LocalDate, Long> day : days.entrySet()) {
            boolean old = byAge && day.getKey().isBefore(firstKept);
            if (!day.getKey().equals(today) && (old || total > config.maxBytes())) {
                LOG.info("deleting archive day: day=" + day.getKey() + " bytes=" + day.getValue() + " reason="
                        + (old ? "retention.days" : "retention.max_bytes"));
                excess.add(day.getKey());
                total -= day.getValue();
            }
        }
        bytes = total;
        return excess;
    }

    private void removeDropped() throws IOException {
        for (String name : disk.list(config.dir())) {
            if (name.startsWith(DROPPED)) {
                deleteTree(config.dir(), name);
            }
        }
    }

    /// An output may write notes on a day after its deletion, so each run looks for them.
    private void removeSentRecord(LocalDate today) throws IOException {
        LocalDate first = ArchiveDayPaths.days(disk, config.dir()).stream().findFirst().orElse(today);
        for (LocalDate day : SentRecordDirectory.days(disk, config.dir())) {
            if (day.isBefore(first)) {
                disk.deleteTree(SentRecordDirectory.folderOf(config.dir(), day));
            }
        }
    }

    /// The size of the remaining days at the last run. It exceeds `maxBytes` if the current day alone does.
    long bytes() {
        return bytes;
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
