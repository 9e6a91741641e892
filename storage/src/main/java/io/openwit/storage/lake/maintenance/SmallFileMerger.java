package io.openwit.storage.lake.maintenance;

import io.openwit.disk.CrashCounter.Advice;
import io.openwit.model.Signal;
import io.openwit.storage.files.CrashLoopGuard;
import io.openwit.storage.lake.LakeCommitMarker;
import io.openwit.storage.lake.LakeTable;
import io.openwit.storage.lake.ledger.LakePartition;
import io.openwit.storage.lake.maintenance.LakeFileMerge.Merged;
import io.openwit.storage.parquet.MergeFileSelector;
import io.openwit.telemetry.Alarm;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.RewriteFiles;
import org.apache.iceberg.Snapshot;
import org.apache.iceberg.Table;
import org.apache.iceberg.exceptions.ValidationException;
import org.apache.iceberg.util.SnapshotUtil;

/// Merges the small files of a table in rounds, each with one commit. Owned by the thread `lake-maintenance`.
///
/// The commit fails if a source has left the table or has got a delete file since the round began. So no row is doubled
/// or brought back, whatever other nodes and engines do.
///
/// Merges cost a GET and later a DELETE for each uploaded file, and a PUT for every seven files. They share one thread
/// with the other maintenance, so they can fall behind in a busy lake.
final class SmallFileMerger {
    /// Older uploads are not committed, so that they cannot have been deleted as orphans.
    static final Duration MAX_ATTEMPT = Duration.ofHours(1);

    /// A partition that has got no file for this long is quiet; see [MergeFileSelector].
    static final Duration QUIET = Duration.ofHours(1);

    private static final Logger LOG = Logger.getLogger(SmallFileMerger.class.getName());

    /// A round begins no further merge after this time, or after this many failures.
    private static final Duration MAX_ROUND = Duration.ofMinutes(1);

    private static final int MAX_FAILURES = 3;

    private final LakeMaintenanceContext context;
    private final Signal signal;
    private final String subject;
    private final LakeMergeCandidateFinder candidates;
    private final LakeFileFindings findings = new LakeFileFindings();

    SmallFileMerger(LakeMaintenanceContext context, Signal signal) {
        this.context = context;
        this.signal = signal;
        subject = "merge of the table " + signal.label();
        candidates = new LakeMergeCandidateFinder(context);
    }

    /// Plans, merges and commits.
    ///
    /// @return whether more is due at once
    boolean round() throws IOException {
        Instant began = context.now();
        LakeTable table = context.load(signal);
        if (table.iceberg().currentSnapshot() == null) {
            return false;
        }
        LakeMergeCandidateFinder.Found found = candidates.find(table);
        // The alarm follows a round after the finding, because an erasure may have just removed a missing file.
        findings.keepDamageIn(found);
        int damaged = findings.damage().size();
        reportDamage();
        Round round = new Round(table, began);
        found.files().forEach(round::mergeIn);
        if (!round.merged.isEmpty()) {
            round.commit();
        }
        findings.damage().forEach(damage -> round.unsettled.add(damage.day()));
        if (!found.isCut() && !found.isBehind()) {
            found.days().stream().filter(day -> !round.unsettled.contains(day)).forEach(candidates::settle);
        }
        context.metrics().mergeDays.labelValues(signal.label()).set(candidates.dueDays());
        context.metrics().rememberedFiles.labelValues(signal.label()).set(findings.size());
        if (!round.failures.isEmpty()) {
            throw round.failures.getFirst();
        }
        return found.isBehind() || round.isCut || findings.damage().size() > damaged
                || (found.isCut() && !round.merged.isEmpty());
    }

    private void reportDamage() {
        List<LakeFileFindings.Damage> damage = findings.damage();
        if (damage.isEmpty()) {
            clearAlarm();
        } else {
            context.store().telemetry.alarms().raise(Alarm.LAKE_FILE_DAMAGED, subject, damage.getFirst().finding()
                    + (damage.size() > 1 ? "; the log names " + (damage.size() - 1) + " more" : ""));
        }
    }

    void clearAlarm() {
        context.store().telemetry.alarms().clear(Alarm.LAKE_FILE_DAMAGED, subject);
    }

    private final class Round {
        final List<Merged> merged = new ArrayList<>();
        final List<IOException> failures = new ArrayList<>();

        /// The days on which a later round may find work although no file is added.
        final Set<LocalDate> unsettled = new HashSet<>();

        /// Whether a merge was left to the next round.
        boolean isCut;

        private final LakeTable table;
        private final Instant began;
        private final long endNanos = context.store().clocks.monotonicNanos() + MAX_ROUND.toNanos();
        private final long snapshotId;

        /// Files from this sequence number on are younger than [#QUIET].
        private final long firstRecent;

        Round(LakeTable table, Instant began) {
            this.table = table;
            this.began = began;
            snapshotId = table.iceberg().currentSnapshot().snapshotId();
            firstRecent = LakeTable.metadataOf(table.iceberg()).snapshots().stream()
                    .filter(snapshot -> snapshot.timestampMillis() > began.minus(QUIET).toEpochMilli())
                    .mapToLong(Snapshot::sequenceNumber)
                    .min()
                    .orElse(Long.MAX_VALUE);
        }

        /// @param files oldest first
        void mergeIn(LakePartition partition, List<DataFile> files) {
            List<DataFile> left = new ArrayList<>(files);
            left.removeIf(file -> !MergeFileSelector.isSmall(findings.weightOf(file)));
            if (left.size() < 2) {
                return;
            }
            boolean isQuiet = LakeMergeCandidateFinder.sequenceOf(left.getLast()) < firstRecent;
            CrashLoopGuard crashGuard = context.store().crashLoopGuard;
            String work = "a merge of " + partition + " in the lake";
            Advice advice = crashGuard.advice(work);
            if (advice != Advice.GIVE_UP) {
                unsettled.add(partition.day());
            }
            List<DataFile> chosen = MergeFileSelector.choose(left, findings::weightOf, isQuiet);
            while (advice == Advice.RUN && !chosen.isEmpty() && mayContinue()) {
                List<DataFile> sources = chosen;
                try (LakeFileMerge merge = new LakeFileMerge(context, table, partition, findings)) {
                    crashGuard.run(work, () -> merge.run(sources)).ifPresent(done -> {
                        merged.add(done);
                        left.removeAll(done.sources());
                    });
                } catch (IOException e) {
                    // One partition that fails again and again must not hold up the others.
                    failures.add(e);
                    return;
                }
                chosen = MergeFileSelector.choose(left, findings::weightOf, isQuiet);
            }
        }

        private boolean mayContinue() {
            isCut |= failures.size() >= MAX_FAILURES || context.store().clocks.monotonicNanos() - endNanos >= 0
                    || context.mustEnd().getAsBoolean();
            return !isCut;
        }

        /// After any failure but a rejected validation, the commit may have had its effect, so the uploads stay.
        void commit() throws IOException {
            LakeTable newest = context.load(signal);
            LakeCommitMarker name = LakeCommitMarker.draw(context.random());
            RewriteFiles rewrite = newest.iceberg().newRewrite().validateFromSnapshot(snapshotId);
            for (Merged each : merged) {
                each.sources().forEach(rewrite::deleteFile);
                rewrite.addFile(newest.entryOf(each.file()));
            }
            try {
                name.commit(rewrite, () -> context.now().isBefore(began.plus(MAX_ATTEMPT)));
            } catch (ValidationException e) {
                LOG.log(Level.FINE, "a round of merges begins again: {0}", e.getMessage());
                context.metrics().mergeConflicts.labelValues(signal.label()).inc();
                discardUnlessCommitted(name);
                return;
            }
            for (Merged each : merged) {
                each.sources().forEach(findings::forget);
                context.metrics().mergedFiles.labelValues(signal.label()).inc(each.sources().size());
                context.store().telemetry.metrics().storageBytesWritten.labelValues("compacted")
                        .inc(each.file().bytes());
            }
            context.moveHint(signal);
        }

        /// The uploads may have rows that an erasure has just removed, so they do not wait for [OrphanCleanup]. But
        /// Iceberg repeats a commit whose answer was lost, and that then conflicts with itself.
        private void discardUnlessCommitted(LakeCommitMarker name) throws IOException {
            Table newest = context.load(signal).iceberg();
            // Without all snapshots since the round began, that of the commit may have expired already.
            boolean hasAllSnapshots = SnapshotUtil.currentAncestorIds(newest).stream()
                    .anyMatch(id -> id == snapshotId || Objects.equals(newest.snapshot(id).parentId(), snapshotId));
            if (hasAllSnapshots && !name.isAmong(newest.snapshots())) {
                for (Merged each : merged) {
                    context.lake().objects().delete(each.file().url());
                }
            }
        }
    }
}
