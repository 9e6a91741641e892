package io.openwit.follower.archive;

import io.openwit.base.disk.Disk;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Alarms;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Logger;

/// The gaps of an archive: their files, and the gaps that are not yet in a catalogue. While there are any files, alarm
/// `archive-gap` is active. Owned by the archive's thread.
final class ArchiveGaps {
    private static final Logger LOG = Logger.getLogger(ArchiveGaps.class.getName());

    private final Path dir;
    private final Disk disk;
    private final Alarms alarms;
    private final List<ArchiveGap> unlisted = new ArrayList<>();

    /// Gaps that begin before this WAL position are in a catalogue.
    private long listedTo;

    private long surelyListedTo;

    /// @param dir the directory `archive`
    ArchiveGaps(Path dir, Disk disk, Alarms alarms) {
        this.dir = dir;
        this.disk = disk;
        this.alarms = alarms;
    }

    /// Loads the gaps after a start. A crash can leave the file of a gap that the archive's position has not passed.
    /// Nothing was skipped in this case, so the file is deleted.
    ///
    /// @param noted the value of [#surelyListedTo] in the archive's note
    /// @param readTo the WAL position from which the archive continues
    void recover(long noted, long readTo) throws IOException {
        listedTo = noted;
        surelyListedTo = noted;
        unlisted.clear();
        for (ArchiveGap gap : ArchiveGap.list(disk, dir)) {
            if (gap.first() >= noted && gap.first() >= readTo) {
                LOG.info("archive takes skipped rows after all: file=" + gap.file()
                        + " reason=the WAL still has this part");
                gap.remove(disk);
            } else if (gap.first() >= noted) {
                unlisted.add(gap);
            }
        }
        updateAlarm();
    }

    /// Called when the archive's position has passed the gap, which makes it effective.
    void add(ArchiveGap gap) {
        unlisted.add(gap);
        LOG.warning("archive skipped rows: file=" + gap.file() + " bytes=" + gap.bytes()
                + " reason=the archive cannot keep up with the WAL");
    }

    /// Writes the gaps that are not yet in a catalogue into the catalogue of this day.
    void listIn(ArchiveDayWriter day) throws IOException {
        for (ArchiveGap gap : unlisted) {
            day.recordGap(gap);
            listedTo = Math.max(listedTo, gap.end());
        }
        unlisted.clear();
    }

    /// Called after the catalogue of the day has been forced.
    void forced() {
        surelyListedTo = listedTo;
    }

    long surelyListedTo() {
        return surelyListedTo;
    }

    /// Raises or clears the alarm. An operator may have deleted the files.
    void updateAlarm() throws IOException {
        List<ArchiveGap> left = ArchiveGap.list(disk, dir);
        if (left.isEmpty()) {
            alarms.clear(Alarm.ARCHIVE_GAP);
            return;
        }
        alarms.raise(Alarm.ARCHIVE_GAP, "parts of the WAL missing from the archive: " + left.size() + " with "
                + left.stream().mapToLong(ArchiveGap::bytes).sum() + " bytes, the last one " + left.getLast().file()
                + "; delete these files to accept the loss");
    }
}
