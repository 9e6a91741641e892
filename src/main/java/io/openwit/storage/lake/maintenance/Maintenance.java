package io.openwit.storage.lake.maintenance;

import io.openwit.base.model.Clocks;
import io.openwit.base.model.Signal;
import io.openwit.base.model.Stepper;
import io.openwit.base.model.Wakeup;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Alarms;
import io.openwit.base.telemetry.LakeMetrics;
import io.openwit.storage.files.OneLine;
import io.openwit.storage.files.Store;
import io.openwit.storage.lake.Lake;
import io.openwit.storage.lake.LakeTables;
import io.openwit.storage.lake.ledger.LakeSetBackException;
import io.openwit.storage.lake.ledger.OldClaims;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.logging.Logger;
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
public final class Maintenance implements Stepper {
    private static final Logger LOG = Logger.getLogger(Maintenance.class.getName());

    /// The pause after a failure. It doubles with each further one, up to the task's period or [#MAX_RETRY].
    private static final Duration RETRY = Duration.ofMinutes(1);

    private static final Duration MAX_RETRY = Duration.ofHours(1);

    /// A single failure raises no alarm, because another engine may have deleted a file that the task was reading.
    private static final int ALARM_AT_FAILURES = 2;

    private final Upkeep upkeep;
    private final OldClaims claims;
    private final boolean isExternal;
    private final Clocks clocks;
    private final Alarms alarms;
    private final RetentionNotice notice;
    private final Wakeup wakeup = new Wakeup();

    /// Empty without the lease. The task that has run last is at the end, so that a busy one holds up no other.
    private final List<Scheduled> schedule = new ArrayList<>();

    private final List<Merging> mergings = new ArrayList<>();
    private volatile boolean isStopping;

    private enum Task {
        MEASURE(Duration.ZERO, Duration.ofMinutes(1)),
        MERGE(Duration.ZERO, Duration.ofMinutes(1)),
        RETENTION(Duration.ZERO, Duration.ofMinutes(10)),
        EXPIRE(Duration.ofMinutes(1), Duration.ofHours(1)),
        ORPHANS(Duration.ofMinutes(30), Duration.ofDays(1));

        private final long delayNanos;
        private final long periodNanos;

        /// @param delay of the first run, after the node has got the lease
        Task(Duration delay, Duration period) {
            delayNanos = delay.toNanos();
            periodNanos = period.toNanos();
        }

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private static final class Scheduled {
        final Task task;
        final String subject;

        /// Returns whether more is due at once.
        final LakeTables.Work<Boolean> work;

        long dueNanos;
        int failures;

        Scheduled(Task task, String tables, LakeTables.Work<Boolean> work, long now) {
            this.task = task;
            this.work = work;
            subject = task.label() + " of " + tables;
            dueNanos = now + task.delayNanos;
        }
    }

    /// @param isExternal whether another program merges, expires and deletes orphans
    /// @param holdsLease thread-safe
    /// @param random for the names of files; no other process draws the same numbers
    public Maintenance(
            Lake lake,
            OldClaims claims,
            Store store,
            boolean isExternal,
            BooleanSupplier holdsLease,
            RandomGenerator random) {
        this.claims = claims;
        this.isExternal = isExternal;
        upkeep = new Upkeep(lake, store, random, () -> isStopping || !holdsLease.getAsBoolean());
        clocks = store.clocks;
        alarms = store.telemetry.alarms();
        notice = new RetentionNotice(upkeep, () -> isStopping);
    }

    /// Runs one task that is due.
    @Override
    public boolean step() {
        notice.giveIfDue();
        if (upkeep.mustEnd().getAsBoolean()) {
            handOver();
            return false;
        }
        long now = clocks.monotonicNanos();
        if (schedule.isEmpty()) {
            takeOver(now);
        }
        Optional<Scheduled> due = schedule.stream().filter(each -> now - each.dueNanos >= 0).findFirst();
        due.ifPresent(next -> {
            schedule.remove(next);
            schedule.add(next);
            long pauseNanos = run(next);
            next.dueNanos = clocks.monotonicNanos() + pauseNanos;
        });
        return due.isPresent();
    }

    @Override
    public void awaitWork(long maxNanos) {
        wakeup.await(maxNanos);
    }

    /// Makes the running task give up. Thread-safe.
    public void stop() {
        isStopping = true;
    }

    private void takeOver(long now) {
        schedule.add(new Scheduled(Task.RETENTION, "the tables", new OldDays(upkeep, claims)::drop, now));
        for (Signal signal : Signal.values()) {
            String table = "the table " + signal.label();
            if (!isExternal) {
                Merging merging = new Merging(upkeep, signal);
                mergings.add(merging);
                schedule.add(new Scheduled(Task.MERGE, table, merging::round, now));
                schedule.add(new Scheduled(Task.EXPIRE, table, new OldSnapshots(upkeep, signal)::expire, now));
                schedule.add(new Scheduled(Task.ORPHANS, table, new Orphans(upkeep, signal)::delete, now));
            }
            schedule.add(new Scheduled(Task.MEASURE, table, () -> measure(signal), now));
        }
    }

    /// What another node maintains is not this node's to report.
    private void handOver() {
        if (schedule.isEmpty()) {
            return;
        }
        schedule.forEach(each -> alarms.clear(Alarm.LAKE_MAINTENANCE_FAILED, each.subject));
        schedule.clear();
        mergings.forEach(Merging::clearAlarm);
        mergings.clear();
        LakeMetrics metrics = upkeep.metrics();
        for (Signal signal : Signal.values()) {
            Stream.of(metrics.tableFiles, metrics.tableBytes, metrics.tableSnapshots, metrics.tableManifests,
                    metrics.mergeDays, metrics.rememberedFiles).forEach(gauge -> gauge.remove(signal.label()));
        }
    }

    /// @return the time until the next run
    private long run(Scheduled next) {
        try {
            boolean hasMore = LakeTables.checked(next.work);
            count(next, "ok");
            next.failures = 0;
            alarms.clear(Alarm.LAKE_MAINTENANCE_FAILED, next.subject);
            return hasMore ? 0 : next.task.periodNanos;
        } catch (LakeSetBackException e) {
            // The committer finds the same, raises the alarm and tells the other nodes.
            count(next, "set_back");
            LOG.fine(next.subject + " waits for the repair: " + e.getMessage());
            return RETRY.toNanos();
        } catch (IOException e) {
            if (upkeep.mustEnd().getAsBoolean()) {
                LOG.fine(next.subject + " is given up: " + e.getMessage());
                return 0;
            }
            count(next, "failed");
            String detail = next.subject + " has failed: " + OneLine.of(String.valueOf(e.getMessage()));
            if (++next.failures >= ALARM_AT_FAILURES) {
                alarms.raise(Alarm.LAKE_MAINTENANCE_FAILED, next.subject, detail);
            } else {
                LOG.info(detail);
            }
            long doubled = RETRY.toNanos() << Math.min(next.failures - 1, Byte.SIZE);
            return Math.min(doubled, Math.min(next.task.periodNanos, MAX_RETRY.toNanos()));
        }
    }

    private void count(Scheduled done, String result) {
        upkeep.metrics().maintenanceRuns.labelValues(done.task.label(), result).inc();
    }

    private boolean measure(Signal signal) throws IOException {
        Table table = upkeep.lake().tables().load(signal).iceberg();
        Snapshot current = table.currentSnapshot();
        Map<String, String> totals = current == null || current.summary() == null ? Map.of() : current.summary();
        LakeMetrics metrics = upkeep.metrics();
        metrics.tableFiles.labelValues(signal.label())
                .set(Double.parseDouble(totals.getOrDefault(SnapshotSummary.TOTAL_DATA_FILES_PROP, "0")));
        metrics.tableBytes.labelValues(signal.label())
                .set(Double.parseDouble(totals.getOrDefault(SnapshotSummary.TOTAL_FILE_SIZE_PROP, "0")));
        metrics.tableSnapshots.labelValues(signal.label()).set(References.metadataOf(table).snapshots().size());
        metrics.tableManifests.labelValues(signal.label())
                .set(current == null ? 0 : current.allManifests(table.io()).size());
        return false;
    }
}
