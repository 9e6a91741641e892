package io.openwit.storage.files;

import io.openwit.disk.ChecksummedTextFormat;
import io.openwit.disk.Disk;
import io.openwit.disk.DiskErrorClassifier;
import io.openwit.disk.DiskFile;
import io.openwit.model.Clocks;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.storage.config.RetentionConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Decides which days of each tenant and signal are kept: the last days including today, less those that a size limit
/// has cut off. Only the thread `storage-keeper` changes that; every thread may ask.
///
/// The wall clock is trusted after it has advanced with the monotonic clock for ten minutes. Before that, and after a
/// jump, no further days are dropped or rejected. A clock that has skipped a whole day needs six hours. Days that have
/// been dropped stay rejected, unless the clock goes back. They are forced to the file `retention` before any Parquet
/// file is deleted, unless the disk is full.
///
/// A new node cannot tell that its clock is days ahead, so it rejects good rows as too old. The sources reject rows by
/// their exact age, so they still accept some rows of the last dropped day. A standalone node with separate storage
/// does not reject old rows at all. Storage rejects such batches, and they become dead letters.
public final class RetentionDecider {
    public static final long TRUST_NANOS = 600_000_000_000L;

    private static final Logger LOG = Logger.getLogger(RetentionDecider.class.getName());
    private static final String KIND = "retention";
    private static final long MAX_JUMP_NANOS = 300_000_000_000L;

    /// A long stop looks like a clock that is days ahead, so the operator gets this long to correct the clock.
    private static final long TRUST_AFTER_LEAP_NANOS = 36 * TRUST_NANOS;

    private static final int SECTOR_BYTES = 512;

    private final Disk disk;
    private final Path file;
    private final RetentionConfig config;
    private final boolean isLimited;
    private final Clocks clocks;
    private final FormerRetentions former;
    private final long behindAtStartNanos;
    private long wallNanos;
    private long monotonicNanos;
    private long steadySinceNanos;
    private boolean isSaved = true;
    private volatile DroppedDays dropped;
    private volatile LocalDate deletedBefore = LocalDate.MIN;

    private RetentionDecider(Disk disk, Path file, RetentionConfig config, Clocks clocks, DroppedDays dropped,
            FormerRetentions former) {
        this.former = former;
        this.disk = disk;
        this.file = file;
        this.config = config;
        this.isLimited = !config.days().isUnlimited() || config.limitsSize();
        this.clocks = clocks;
        this.wallNanos = clocks.wallNanos();
        this.behindAtStartNanos = Math.max(0, TimeUnit.DAYS.toNanos(dropped.today().toEpochDay()) - wallNanos);
        this.dropped = untrusted(dropped, StagedBatchLocation.dayOf(wallNanos));
        this.monotonicNanos = clocks.monotonicNanos();
        this.steadySinceNanos = monotonicNanos;
    }

    /// @throws IOException the file cannot be read, or has another format
    static RetentionDecider open(StorageLayout layout, StorageQuarantine quarantine, RetentionConfig config,
            Clocks clocks)
            throws IOException {
        Path file = layout.root().resolve(KIND);
        DroppedDays saved = quarantine
                .readOrKeep(file, KIND, lines -> DroppedDays.parse(lines, config.days().general()),
                        "dropped days are taken again until retention drops them anew")
                .orElse(DroppedDays.NONE);
        FormerRetentions former = FormerRetentions.open(layout, quarantine,
                Optional.of(saved).filter(before -> config.days().exceeds(before.days())));
        if (config.days().isUnlimited() && !config.limitsSize()) {
            layout.disk().delete(file);
            saved = DroppedDays.NONE;
        }
        RetentionDecider retention =
                new RetentionDecider(layout.disk(), file, config, clocks, saved.under(config), former);
        retention.isSaved = !retention.isLimited || retention.dropped.equals(saved);
        return retention;
    }

    public RetentionConfig config() {
        return config;
    }

    public DroppedDays dropped() {
        return dropped;
    }

    public FormerRetentions former() {
        return former;
    }

    /// Whether any day may have been dropped.
    public boolean hasDropped() {
        return !dropped.isEmpty();
    }

    /// Whether rows of this partition are dropped and rejected.
    ///
    /// Rows without a time are stored under 1970-01-01. They have no age, so they are always kept.
    public boolean drops(DayPartition partition) {
        return isBefore(partition.day(), dropped.firstKept(partition.tenant(), partition.signal()));
    }

    /// Whether storage is meant to keep these rows of this day. Unlike [#drops], it does not wait until the clock is
    /// trusted.
    public boolean keeps(TenantId tenant, Signal signal, LocalDate day) {
        LocalDate first =
                DroppedDays.firstKept(StagedBatchLocation.dayOf(clocks.wallNanos()), config.days().of(tenant, signal));
        return !isBefore(day, first) && !isBefore(day, dropped.firstKept(tenant, signal));
    }

    private static boolean isBefore(LocalDate day, LocalDate firstKept) {
        return day.isBefore(firstKept) && !day.equals(LocalDate.EPOCH);
    }

    /// The configuration key because of which a partition is dropped.
    public String keyThatDrops(DayPartition partition) {
        return dropped.reason(partition).key(partition, config.days());
    }

    /// Notes that the Parquet files of all dropped days before this one are deleted.
    public void deletedBefore(LocalDate day) {
        deletedBefore = day;
    }

    /// Whether the day is dropped for all tenants and signals, and has no Parquet files left.
    public boolean hasDeleted(LocalDate day) {
        return isBefore(day, deletedBefore) && day.isBefore(dropped.firstKeptOfAny());
    }

    /// How often [#TRUST_NANOS] have passed without a jump of the clock, until the last [#refresh]. The clock is trusted
    /// from 1 on.
    public long steadyPeriods() {
        return (monotonicNanos - steadySinceNanos) / TRUST_NANOS;
    }

    /// Reads the clocks, and drops the days that have expired.
    ///
    /// @throws IOException the change cannot be saved, and has no effect
    public void refresh() throws IOException {
        long wall = clocks.wallNanos();
        long monotonic = clocks.monotonicNanos();
        if (Math.abs((wall - wallNanos) - (monotonic - monotonicNanos)) > MAX_JUMP_NANOS) {
            steadySinceNanos = monotonic;
        }
        wallNanos = wall;
        monotonicNanos = monotonic;
        // A jump ahead is followed only as far as it makes up for a clock that was behind the saved day at the start.
        LocalDate today = StagedBatchLocation.dayOf(wall - Math.max(0, clocks.jumpNanos() - behindAtStartNanos));
        boolean hasLeapt = today.isAfter(dropped.today().plusDays(1));
        boolean isTrusted = monotonic - steadySinceNanos >= (hasLeapt ? TRUST_AFTER_LEAP_NANOS : TRUST_NANOS);
        change(isTrusted ? dropped.asOf(today, config.days()) : untrusted(dropped, today));
    }

    /// A clock that is not trusted drops nothing. It gives a new storage its first day, and takes back what a clock
    /// that was ahead has dropped, so that current rows are not rejected.
    private static DroppedDays untrusted(DroppedDays dropped, LocalDate today) {
        return dropped.today().equals(LocalDate.EPOCH) || today.isBefore(dropped.today())
                ? dropped.asOf(today, dropped.days())
                : dropped;
    }

    /// Drops days because of a size limit.
    ///
    /// @throws IOException the change cannot be saved, and has no effect
    public void cut(Map<TenantId, RetentionSizeCutoff> cuts) throws IOException {
        change(dropped.with(cuts));
    }

    /// Forgets which days of an erased tenant a size limit has dropped, so that its name is not kept, and a later
    /// tenant of that name starts afresh.
    void forgetCut(TenantId tenant) throws IOException {
        change(dropped.withoutCut(tenant));
    }

    private void change(DroppedDays next) throws IOException {
        boolean isNew = !next.equals(dropped);
        if (!isSaved || (isNew && isLimited)) {
            isSaved = save(ChecksummedTextFormat.encode(KIND, next.lines()));
        }
        if (isNew) {
            dropped = next;
        }
    }

    /// A full disk has no room for a new file, and only dropping days makes room. So the old file is overwritten then,
    /// if one sector holds the change. Otherwise the days are dropped first. After a crash storage then takes their
    /// batches again, which stores no row twice: a batch is known exactly as long as its rows are there.
    ///
    /// @return false if the disk has no room
    private boolean save(ByteBuffer text) throws IOException {
        try {
            disk.replace(file, text);
            return true;
        } catch (IOException e) {
            if (!DiskErrorClassifier.isFull(e)) {
                throw e;
            }
        }
        if (text.remaining() > SECTOR_BYTES || !disk.exists(file) || disk.size(file) != text.remaining()) {
            LOG.log(isSaved ? Level.WARNING : Level.FINE, "{0} is saved when the disk has room again", file);
            return false;
        }
        try (DiskFile old = disk.open(file)) {
            old.write(new ByteBuffer[] {text}, 1, 0);
            old.force();
        }
        disk.syncDirectory(StorageLayout.directoryOf(file));
        return true;
    }
}
