package io.openwit.storage.lake.maintenance;

import io.openwit.disk.IoTask;
import io.openwit.job.Job;
import io.openwit.model.Signal;
import io.openwit.stepper.Backoff;
import io.openwit.stepper.Stepper;
import io.openwit.storage.files.OneLineText;
import io.openwit.storage.files.StorageOnDisk;
import io.openwit.storage.lake.Lake;
import io.openwit.storage.lake.LakeTable;
import io.openwit.storage.lake.LakeTables;
import io.openwit.storage.lake.ledger.OutdatedLedgerException;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Alarms;
import io.openwit.telemetry.LakeMetrics;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.apache.iceberg.Snapshot;
import org.apache.iceberg.SnapshotSummary;
import org.apache.iceberg.Table;

/// Runs the tasks that keep the tables healthy, while this node holds the lease. Its steps run on the thread
/// `lake-maintenance`.
///
/// The lease only avoids wasted work. Each commit is validated against the newest table, and each deletion against its
/// references, so two nodes and other engines may do the same at the same time.
///
/// The tasks run one after another, so merges wait during an expiry or a search for orphans. No task changes or deletes
/// anything while `lake-set-back` is active.
public final class LakeMaintenance implements Stepper {
    /// The pause after a failure. It doubles with each further one, up to the task's period or [#MAX_RETRY].
    private static final Duration RETRY = Duration.ofMinutes(1);

    private static final Duration MAX_RETRY = Duration.ofHours(1);

    /// A single failure raises no alarm, because another engine may have deleted a file that the task was reading.
    private static final int ALARM_AT_FAILURES = 2;

    private final LakeMaintenanceContext context;
    private final boolean isExternal;
    private final Alarms alarms;
    private final Job notice;

    /// Empty without the lease. The task that has run last is at the end, so that a busy one holds up no other.
    private final List<Scheduled> schedule = new ArrayList<>();

    private final List<SmallFileMerger> mergings = new ArrayList<>();
    private volatile boolean isStopping;

    private enum Task {
        MEASURE(Duration.ZERO, Duration.ofMinutes(1)),
        MERGE(Duration.ZERO, Duration.ofMinutes(1)),
        RETENTION(Duration.ZERO, Duration.ofMinutes(10)),
        EXPIRE(Duration.ofMinutes(1), Duration.ofHours(1)),
        ORPHANS(Duration.ofMinutes(30), Duration.ofDays(1));

        private final Duration delay;
        private final Duration period;

        /// @param delay of the first run, after the node has got the lease
        Task(Duration delay, Duration period) {
            this.delay = delay;
            this.period = period;
        }

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private record Scheduled(String subject, Job job) {}

    /// @param isExternal whether another program merges, expires and deletes orphans
    /// @param holdsLease thread-safe
    /// @param random for the names of files; no other process draws the same numbers
    public LakeMaintenance(Lake lake, StorageOnDisk store, boolean isExternal, BooleanSupplier holdsLease,
            RandomGenerator random) {
        this.isExternal = isExternal;
        context = new LakeMaintenanceContext(lake, store, random, () -> isStopping || !holdsLease.getAsBoolean());
        alarms = store.telemetry.alarms();
        notice = Job.every(RETRY, store.clocks, new LakeRetentionWarner(context, () -> isStopping)::giveOnce);
    }

    /// Runs one task that is due.
    @Override
    public boolean step() {
        notice.step();
        if (context.mustEnd().getAsBoolean()) {
            handOver();
            return false;
        }
        if (schedule.isEmpty()) {
            takeOver();
        }
        Optional<Scheduled> due = schedule.stream().filter(each -> each.job.isDue()).findFirst();
        due.ifPresent(next -> {
            schedule.remove(next);
            schedule.add(next);
            next.job.step();
        });
        return due.isPresent();
    }

    /// Makes the running task give up. Thread-safe.
    public void stop() {
        isStopping = true;
    }

    private void takeOver() {
        add(Task.RETENTION, "the tables", new LakeDayExpiry(context)::drop);
        for (Signal signal : Signal.values()) {
            String table = "the table " + signal.label();
            if (!isExternal) {
                SmallFileMerger merger = new SmallFileMerger(context, signal);
                mergings.add(merger);
                add(Task.MERGE, table, merger::round);
                add(Task.EXPIRE, table, new SnapshotExpiry(context, signal)::expire);
                add(Task.ORPHANS, table, new OrphanCleanup(context, signal)::delete);
            }
            add(Task.MEASURE, table, () -> measure(signal));
        }
    }

    /// @param work returns whether more is due at once
    private void add(Task task, String tables, IoTask<Boolean> work) {
        String subject = task.label() + " of " + tables;
        schedule.add(new Scheduled(subject, Job.inRounds(task.period, context.store().clocks, () -> run(task, work))
                .after(task.delay)
                .retrying(new Backoff(RETRY, Collections.min(List.of(task.period, MAX_RETRY))))
                .alarm(alarms, Alarm.LAKE_MAINTENANCE_FAILED, subject, ALARM_AT_FAILURES,
                        e -> subject + " has failed: " + OneLineText.of(e))));
    }

    /// What another node maintains is not this node's to report.
    private void handOver() {
        if (schedule.isEmpty()) {
            return;
        }
        schedule.forEach(each -> alarms.clear(Alarm.LAKE_MAINTENANCE_FAILED, each.subject));
        schedule.clear();
        mergings.forEach(SmallFileMerger::clearAlarm);
        mergings.clear();
        LakeMetrics metrics = context.metrics();
        for (Signal signal : Signal.values()) {
            Stream.of(metrics.tableFiles, metrics.tableBytes, metrics.tableSnapshots, metrics.tableManifests,
                    metrics.mergeDays, metrics.rememberedFiles).forEach(gauge -> gauge.remove(signal.label()));
        }
    }

    private boolean run(Task task, IoTask<Boolean> work) throws IOException {
        try {
            boolean hasMore = LakeTables.checked(work);
            count(task, "ok");
            return hasMore;
        } catch (OutdatedLedgerException e) {
            // The committer finds the same, raises the alarm and tells the other nodes.
            count(task, "set_back");
            throw new Job.PutOffException(RETRY, e);
        } catch (IOException e) {
            if (context.mustEnd().getAsBoolean()) {
                throw new Job.PutOffException(Duration.ZERO, e);
            }
            count(task, "failed");
            throw e;
        }
    }

    private void count(Task task, String result) {
        context.metrics().maintenanceRuns.labelValues(task.label(), result).inc();
    }

    private boolean measure(Signal signal) throws IOException {
        Table table = context.lake().tables().load(signal).iceberg();
        Snapshot current = table.currentSnapshot();
        Map<String, String> totals = current == null || current.summary() == null ? Map.of() : current.summary();
        LakeMetrics metrics = context.metrics();
        metrics.tableFiles.labelValues(signal.label())
                .set(Double.parseDouble(totals.getOrDefault(SnapshotSummary.TOTAL_DATA_FILES_PROP, "0")));
        metrics.tableBytes.labelValues(signal.label())
                .set(Double.parseDouble(totals.getOrDefault(SnapshotSummary.TOTAL_FILE_SIZE_PROP, "0")));
        metrics.tableSnapshots.labelValues(signal.label()).set(LakeTable.metadataOf(table).snapshots().size());
        metrics.tableManifests.labelValues(signal.label())
                .set(current == null ? 0 : current.allManifests(table.io()).size());
        return false;
    }
}
