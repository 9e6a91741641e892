package io.openwit.storage.files;

import io.openwit.disk.CheckedText;
import io.openwit.disk.Disk;
import io.openwit.disk.DiskError;
import io.openwit.disk.DiskFile;
import io.openwit.model.Clocks;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.List;

/// Decides which days of data are kept: the last `days` days including today, or all.
///
/// The wall clock is trusted after it has advanced with the monotonic clock for ten minutes. Before that, and after a
/// jump, no further days are dropped or refused. Days that have been dropped stay refused. The first day to keep is
/// forced to the file `retention` before any Parquet file is deleted.
public final class Retention {
    static final long TRUST_NANOS = 600_000_000_000L;

    private static final String KIND = "retention";
    private static final long MAX_JUMP_NANOS = 300_000_000_000L;
    private static final long DAY_NANOS = 86_400_000_000_000L;

    private final Disk disk;
    private final Path file;
    private final int days;
    private final Clocks clocks;
    private long wallNanos;
    private long monotonicNanos;
    private long trustedSinceNanos;
    private volatile LocalDate firstKept;
    private volatile LocalDate deletedBefore = LocalDate.MIN;

    private Retention(Disk disk, Path file, int days, Clocks clocks, LocalDate firstKept) {
        this.disk = disk;
        this.file = file;
        this.days = days;
        this.clocks = clocks;
        this.firstKept = firstKept;
        this.wallNanos = clocks.wallNanos();
        this.monotonicNanos = clocks.monotonicNanos();
        this.trustedSinceNanos = monotonicNanos;
    }

    /// @param days 0 keeps all days, and deletes the record of dropped days, so that they can be restored
    /// @throws IOException the file cannot be read, or has another format
    static Retention open(Layout layout, StorageQuarantine quarantine, int days, Clocks clocks) throws IOException {
        Path file = layout.root().resolve(KIND);
        if (days == 0) {
            layout.disk().delete(file);
        }
        LocalDate firstKept = quarantine
                .readOrKeep(file, KIND, lines -> LocalDate.parse(lines.get(0)), "for ten minutes no day is refused")
                .orElse(LocalDate.MIN);
        return new Retention(layout.disk(), file, days, clocks, firstKept);
    }

    public LocalDate firstKept() {
        return firstKept;
    }

    /// Whether any day may have been dropped.
    public boolean hasDropped() {
        return !firstKept.equals(LocalDate.MIN);
    }

    /// Whether rows of this day are dropped and refused. Thread-safe.
    ///
    /// Rows without a time are stored under 1970-01-01. They have no age, so they are always kept.
    public boolean drops(LocalDate day) {
        return day.isBefore(firstKept) && !day.equals(LocalDate.EPOCH);
    }

    /// Whether storage is meant to keep rows of this day. Unlike [#drops], it does not wait until the clock is trusted.
    /// Thread-safe.
    public boolean keeps(LocalDate day) {
        return days == 0 || day.equals(LocalDate.EPOCH) || !(drops(day) || day.isBefore(firstDay(clocks.wallNanos())));
    }

    private LocalDate firstDay(long wall) {
        return LocalDate.ofEpochDay(Math.floorDiv(wall, DAY_NANOS)).minusDays(days - 1L);
    }

    /// Notes that the Parquet files of all dropped days before this one are deleted.
    public void deletedBefore(LocalDate day) {
        deletedBefore = day;
    }

    /// Whether the day is dropped and has no Parquet files left. Thread-safe.
    public boolean hasDeleted(LocalDate day) {
        return drops(day) && day.isBefore(deletedBefore);
    }

    /// Reads the clocks and updates the first day to keep. Called only by the thread `storage-keeper`.
    ///
    /// @throws IOException the new first day cannot be saved; the old one stays in effect
    public void look() throws IOException {
        long wall = clocks.wallNanos();
        long monotonic = clocks.monotonicNanos();
        if (Math.abs((wall - wallNanos) - (monotonic - monotonicNanos)) > MAX_JUMP_NANOS) {
            trustedSinceNanos = monotonic;
        }
        wallNanos = wall;
        monotonicNanos = monotonic;
        if (days == 0 || monotonic - trustedSinceNanos < TRUST_NANOS) {
            return;
        }
        LocalDate first = firstDay(wall);
        if (!first.equals(firstKept)) {
            save(first);
            firstKept = first;
        }
    }

    /// A full disk has no room for a new file, and only dropping days makes room. So the old file is overwritten then.
    /// It keeps its length, and has less than one sector.
    private void save(LocalDate first) throws IOException {
        ByteBuffer text = CheckedText.encode(KIND, List.of(first.toString()));
        try {
            disk.replace(file, text);
        } catch (IOException e) {
            if (!DiskError.isFull(e) || !disk.exists(file)) {
                throw e;
            }
            try (DiskFile old = disk.open(file)) {
                old.write(new ByteBuffer[] {text}, 1, 0);
                old.force();
            }
            disk.syncDirectory(Layout.directoryOf(file));
        }
    }
}
