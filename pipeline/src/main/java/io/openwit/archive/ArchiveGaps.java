package io.openwit.archive;

import io.openwit.disk.Disk;
import io.openwit.handoff.BacklogSkipPolicy;
import io.openwit.model.Clocks;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import io.openwit.wal.FollowerCursor;
import io.openwit.wal.WalPosition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.logging.Logger;

/// Skips a part of the WAL when [BacklogSkipPolicy] says that the archive lags too far, and records it as a gap.
///
/// The file of an [ArchiveGap] is forced before the follower's position advances. The gap is listed in the catalogue
/// before the next batch. While any such file exists, alarm `archive-gap` is active. Owned by the archive's thread.
///
/// Rows that left the WAL while `archive.enabled` was `false` count as skipped too. If the file of a gap cannot be
/// written, nothing is skipped.
final class ArchiveGaps {
    private static final Logger LOG = Logger.getLogger(ArchiveGaps.class.getName());

    private final ArchiveConfig config;
    private final FollowerCursor follower;
    private final Disk disk;
    private final Clocks clocks;
    private final Telemetry telemetry;
    private final BacklogSkipPolicy policy;
    private final List<ArchiveGap> unlisted = new ArrayList<>();

    /// Gaps that begin before this WAL position are in a catalogue.
    private long listedTo;

    /// As [#listedTo], but the catalogue is forced.
    private long forcedTo;

    /// The gap between [#beginSkip] and a successful [#commitSkip].
    private Optional<ArchiveGap> uncommitted = Optional.empty();

    ArchiveGaps(
            ArchiveConfig config, FollowerCursor follower, Disk disk, Clocks clocks, Telemetry telemetry,
            ArchiveHealth health) {
        this.config = config;
        this.follower = follower;
        this.disk = disk;
        this.clocks = clocks;
        this.telemetry = telemetry;
        policy = new BacklogSkipPolicy(config.maxLagBytes(), follower, health::isStalled, clocks);
        if (config.onLag() == ArchiveConfig.OnLag.GAP) {
            follower.allowSkipping();
        }
    }

    /// Loads the gaps after a start. A crash can leave the file of a gap that the archive's position has not passed.
    /// Nothing was skipped in this case, so the file is deleted.
    ///
    /// @param checkpointed the value of [#forcedTo] in the [ArchiveCheckpoint]
    /// @param readTo the WAL position from which the archive continues
    void recover(long checkpointed, long readTo) throws IOException {
        listedTo = checkpointed;
        forcedTo = checkpointed;
        unlisted.clear();
        for (ArchiveGap gap : ArchiveGap.list(disk, config.dir())) {
            if (gap.first() >= checkpointed && gap.first() >= readTo) {
                LOG.info("archive takes skipped rows after all: file=" + gap.file()
                        + " reason=the WAL still has this part");
                gap.remove(disk);
            } else if (gap.first() >= checkpointed) {
                unlisted.add(gap);
            }
        }
        updateAlarm();
    }

    boolean isSkipDue() {
        return config.onLag() == ArchiveConfig.OnLag.GAP && policy.isGapDue();
    }

    boolean isSkipping() {
        return uncommitted.isPresent();
    }

    /// Forces the file of a new gap, which is final from then on. No batch may be uncommitted.
    ///
    /// @return where the gap ends, to which the caller advances the follower; empty if there is nothing to skip
    Optional<WalPosition> beginSkip(WalPosition advancedTo) throws IOException {
        long first = follower.durable().bytes();
        long end = policy.gapEnd(first);
        if (end <= first || end < advancedTo.bytes()) {
            return Optional.empty();
        }
        uncommitted = Optional.of(ArchiveGap.create(disk, config.dir(), first, end, clocks));
        return Optional.of(new WalPosition(end));
    }

    /// Forces the follower's position, which makes the gap effective. After a failure, call this again.
    void commitSkip() throws IOException {
        ArchiveGap gap = uncommitted.orElseThrow();
        follower.commit();
        uncommitted = Optional.empty();
        policy.onGapCommitted();
        telemetry.metrics().archiveGapBytes.inc(gap.bytes());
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

    void onCatalogueForced() {
        forcedTo = listedTo;
    }

    long forcedTo() {
        return forcedTo;
    }

    /// Raises or clears the alarm. An operator may have deleted the files.
    void updateAlarm() throws IOException {
        List<ArchiveGap> left = ArchiveGap.list(disk, config.dir());
        if (left.isEmpty()) {
            telemetry.alarms().clear(Alarm.ARCHIVE_GAP);
            return;
        }
        telemetry.alarms().raise(Alarm.ARCHIVE_GAP, "parts of the WAL missing from the archive: " + left.size()
                + " with " + left.stream().mapToLong(ArchiveGap::bytes).sum() + " bytes, the last one "
                + left.getLast().file() + "; delete these files to accept the loss");
    }
}
