package io.openwit.storage.publish.move;

import io.openwit.model.CountText;
import io.openwit.model.Deadline;
import io.openwit.model.ErasedTenants;
import io.openwit.stepper.Stepper;
import io.openwit.storage.files.DayPartition;
import io.openwit.storage.files.OneLineText;
import io.openwit.storage.files.ParquetFileSummary;
import io.openwit.storage.files.StorageOnDisk;
import io.openwit.storage.files.TenantDiskUsage;
import io.openwit.storage.lake.Lake;
import io.openwit.storage.publish.StagedBatchPublisher;
import io.openwit.telemetry.Alarm;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Moves the Parquet files of this disk into the lake when the operator orders it, one [LakeImportRound] in each step.
///
/// A local file is deleted only when all of its batches are claimed. The import keeps no state on the disk: after a
/// crash, the next one finds claimed what was published. A restart ends an import, so no file can cause a crash loop.
///
/// Design note: its steps alternate with those of the housekeeper, on the thread `storage-keeper`. That thread also
/// merges, drops and erases the local files, so none of this happens between the reading of a file and its publish.
///
/// An import matches batches by id alone, because a local file does not say which origin belongs to which rows.
public final class LakeImport implements Stepper {

    private static final Logger LOG = Logger.getLogger(LakeImport.class.getName());
    private static final Duration RETRY_AFTER = Duration.ofSeconds(2);
    /// The import gives up when this many files cannot be copied.
    private static final int MAX_REJECTED = 100;

    private final StorageOnDisk store;
    private final Lake lake;
    private final StagedBatchPublisher publisher;
    private final LakeImportRoundLimits limits;
    private final RandomGenerator random;
    private final Stepper housekeeper;
    /// Any thread may begin an import. While one runs, only the housekeeper's thread changes this.
    private final AtomicReference<LakeImportProgress> progress = new AtomicReference<>(LakeImportProgress.NONE);
    private final Map<Path, String> rejected = new LinkedHashMap<>();
    /// The partitions of the last round. The housekeeper deletes their files before the next one.
    private final List<DayPartition> visited = new ArrayList<>();
    private volatile ErasedTenants erased = ErasedTenants.NOTHING;
    /// Null unless an import runs.
    private @Nullable LocalPartitionIterator walk;
    private final Deadline nextRetry;
    private boolean isAlarmRaised;

    /// @param publisher shares the number of this node's last publish
    /// @param housekeeper gets a step before each step of the import
    public LakeImport(
            StorageOnDisk store, Lake lake, StagedBatchPublisher publisher, LakeImportRoundLimits limits,
            RandomGenerator random,
            Stepper housekeeper) {
        this.store = store;
        this.lake = lake;
        this.publisher = publisher;
        this.limits = limits;
        this.random = random;
        this.housekeeper = housekeeper;
        nextRetry = new Deadline(store.clocks.monotonicNanos());
    }

    public void setErasures(ErasedTenants erasures) {
        erased = erasures;
    }

    /// Begins an import, unless one runs. May be called by any thread.
    public void order() {
        progress.updateAndGet(last -> last.isRunning() ? last : LakeImportProgress.BEGUN);
    }

    /// May be called by any thread.
    public LakeImportProgress progress() {
        return Objects.requireNonNull(progress.get());
    }

    /// The local files, as far as the housekeeper has counted them. May be called by any thread.
    public TenantDiskUsage.Held left() {
        return store.catalogue.usage().ofTenants().values().stream().reduce(TenantDiskUsage.Held.NOTHING,
                TenantDiskUsage.Held::plus);
    }

    @Override
    public boolean step() {
        boolean hasWorked = housekeeper.step();
        showAlarm();
        if (!progress().isRunning() || store.isStopping() || !nextRetry.isDue(store.clocks.monotonicNanos())) {
            return hasWorked;
        }
        try {
            advance();
            return true;
        } catch (IOException e) {
            nextRetry.set(store.clocks.monotonicNanos(), RETRY_AFTER.toNanos());
            String reason = OneLineText.of(e);
            if (progress().failure().isEmpty() && !store.isStopping()) {
                LOG.warning("the import into the lake waits, and tries again: " + reason);
            }
            progress.set(progress().failed(reason));
            return hasWorked;
        }
    }

    @Override
    public boolean polls() {
        return housekeeper.polls() || progress().isRunning();
    }

    @Override
    public void awaitWork(long maxNanos) {
        housekeeper.awaitWork(maxNanos);
    }

    private void showAlarm() {
        boolean hasFiles = store.catalogue.usage().files() > 0;
        if (hasFiles && !isAlarmRaised) {
            store.telemetry.alarms().raise(Alarm.LAKE_IMPORT_NEEDED,
                    store.layout.parquet() + " has rows that are not in the lake: run `openwit lake import`");
        } else if (!hasFiles && isAlarmRaised) {
            store.telemetry.alarms().clear(Alarm.LAKE_IMPORT_NEEDED);
        }
        isAlarmRaised = hasFiles;
    }

    private void advance() throws IOException {
        for (DayPartition partition : visited) {
            store.layout.deleteIfEmpty(partition);
        }
        visited.clear();
        LocalPartitionIterator partitions = walk != null ? walk : new LocalPartitionIterator(store.layout);
        walk = partitions;
        if (rejected.size() >= MAX_REJECTED) {
            progress.set(progress().failed(
                    "it has given up, because " + CountText.count(rejected.size(), "file") + " cannot be copied"));
            end();
            return;
        }
        List<DayPartition> taken = new ArrayList<>();
        boolean isPublished = false;
        try {
            isPublished = runRound(partitions, taken);
        } finally {
            if (!isPublished) {
                partitions.putBack(taken);
            }
        }
        progress.set(progress().rejected(rejected.values()));
        if (taken.isEmpty()) {
            end();
        }
    }

    /// @param taken gets the partitions that the round visits
    /// @return false if the round must be repeated
    private boolean runRound(LocalPartitionIterator partitions, List<DayPartition> taken) throws IOException {
        LakeImportRound round = new LakeImportRound(store, lake, publisher, limits, rejected);
        boolean hasRoom = true;
        while (hasRoom && taken.size() < limits.files() && rejected.size() < MAX_REJECTED) {
            Optional<DayPartition> next = partitions.take();
            if (next.isEmpty()) {
                break;
            }
            taken.add(next.get());
            hasRoom = isLeaving(next.get()) || round.add(next.get());
        }
        OptionalLong rows = round.publish(random);
        if (rows.isEmpty()) {
            return false;
        }
        List<ParquetFileSummary> moved = round.finished();
        moved.forEach(file -> store.catalogue.remove(file.partition(), List.of(file.path())));
        visited.addAll(taken);
        if (!hasRoom) {
            partitions.putBack(List.of(taken.getLast()));
        }
        store.telemetry.metrics().lake.filesImported.inc(moved.size());
        progress.set(
                progress().plus(moved.size(), moved.stream().mapToLong(ParquetFileSummary::bytes).sum(),
                        rows.getAsLong()));
        return true;
    }

    /// Whether the housekeeper is about to delete the partition's rows.
    private boolean isLeaving(DayPartition partition) {
        return erased.isLeavingStorage(partition.tenant()) || store.retention.drops(partition);
    }

    private void end() {
        LakeImportProgress result = progress().ended();
        LOG.log(Level.INFO, "import into the lake ended: files={0} rows={1} refused={2}", new Object[] {
            Long.toString(result.files()), Long.toString(result.rows()), rejected.size()
        });
        walk = null;
        rejected.clear();
        progress.set(result);
    }
}
