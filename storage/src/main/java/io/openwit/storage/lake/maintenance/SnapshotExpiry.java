package io.openwit.storage.lake.maintenance;

import io.openwit.job.Job;
import io.openwit.model.Signal;
import io.openwit.objects.ObjectUrl;
import io.openwit.storage.lake.LakeTable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.iceberg.ExpireSnapshots;
import org.apache.iceberg.ManifestFile;
import org.apache.iceberg.Snapshot;
import org.apache.iceberg.Table;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.exceptions.NotFoundException;
import org.apache.iceberg.util.SnapshotUtil;

/// Expires the snapshots of a table, and deletes the objects that only they have named.
///
/// Design note: an [UnreferencedObjectSweep] deletes, and not Iceberg. Iceberg holds all names in memory, knows nothing
/// of the ledger, and deletes a file that another engine has removed and added again.
///
/// The expiry of a busy table costs about 3,000 GETs plus one for each older manifest, 200 DELETEs, 2 PUTs, and a LIST
/// for each 1,000 objects. The search for orphans costs the same GETs and LISTs, twice if there are orphans.
final class SnapshotExpiry {
    /// A reader may use a snapshot for this long after the next one has replaced it.
    static final Duration KEEP = Duration.ofHours(6);

    private static final Logger LOG = Logger.getLogger(SnapshotExpiry.class.getName());

    private final LakeMaintenanceContext context;
    private final Signal signal;

    /// Whether the last sweep has failed.
    private boolean isInDoubt;

    SnapshotExpiry(LakeMaintenanceContext context, Signal signal) {
        this.context = context;
        this.signal = signal;
    }

    /// If this fails after its commit, [OrphanCleanup] deletes the rest.
    ///
    /// @return false, because nothing is left
    boolean expire() throws IOException {
        LakeTable loaded = context.load(signal);
        Table table = loaded.iceberg();
        if (!UnreferencedObjectSweep.isAllowed(loaded) || table.currentSnapshot() == null) {
            return false;
        }
        TableMetadata before = LakeTable.metadataOf(table);
        ExpireSnapshots expiry = table.expireSnapshots()
                .expireOlderThan(firstKeptMillis(table))
                .cleanupLevel(ExpireSnapshots.CleanupLevel.NONE);
        if (expiry.apply().isEmpty()) {
            // The commit of the failed run has left nothing to expire, and a success would hide the damage.
            if (isInDoubt) {
                new UnreferencedObjectSweep(context, loaded, "expire").checkReferences();
                isInDoubt = false;
            }
            return false;
        }
        expiry.commit();
        Table after = context.load(signal).iceberg();
        List<Snapshot> expired =
                before.snapshots().stream().filter(each -> after.snapshot(each.snapshotId()) == null).toList();
        context.metrics().expiredSnapshots.labelValues(signal.label()).inc(expired.size());
        UnreferencedObjectSweep sweep = new UnreferencedObjectSweep(context, loaded, "expire");
        isInDoubt = true;
        offerFiles(after, expired, sweep);
        List<String> rest = new ArrayList<>(expired.stream().map(Snapshot::manifestListLocation).toList());
        ReferencedObjectFinder.visitStatistics(before, rest::add);
        offer(rest, sweep);
        long deleted = sweep.finish();
        isInDoubt = false;
        LOG.fine("snapshots expired: table=" + signal.label() + " snapshots=" + expired.size() + " objects=" + deleted);
        return false;
    }

    /// The time of the snapshot that was current [#KEEP] ago. In a table with few commits it is much older.
    private long firstKeptMillis(Table table) {
        long limit = context.now().minus(KEEP).toEpochMilli();
        for (Snapshot snapshot : SnapshotUtil.currentAncestors(table)) {
            if (snapshot.timestampMillis() <= limit) {
                return snapshot.timestampMillis();
            }
        }
        return limit;
    }

    private void offerFiles(Table table, List<Snapshot> expired, UnreferencedObjectSweep sweep) throws IOException {
        Set<String> passed = new HashSet<>();
        table.currentSnapshot().allManifests(table.io()).forEach(manifest -> passed.add(manifest.path()));
        for (Snapshot snapshot : expired) {
            context.checkGoingOn();
            List<ManifestFile> manifests = new ArrayList<>();
            unlessDeleted(() -> manifests.addAll(LakeTable.manifestsOf(table, snapshot)));
            for (ManifestFile manifest : manifests) {
                if (passed.add(manifest.path())) {
                    context.checkGoingOn();
                    List<String> locations = new ArrayList<>();
                    unlessDeleted(() -> ReferencedObjectFinder.visitFiles(table, manifest, locations::add));
                    locations.add(manifest.path());
                    offer(locations, sweep);
                }
            }
        }
    }

    private static void unlessDeleted(Job.Task reading) throws IOException {
        try {
            reading.run();
        } catch (NotFoundException e) {
            LOG.log(Level.FINE, "another node or engine has expired the same snapshot: {0}", e.getMessage());
        }
    }

    private static void offer(List<String> locations, UnreferencedObjectSweep sweep) throws IOException {
        for (ObjectUrl url : locations.stream().map(ReferencedObjectFinder::urlOf).flatMap(Optional::stream).toList()) {
            sweep.offer(url);
        }
    }
}
