package io.openwit.storage.lake.erase;

import io.openwit.model.Signal;
import io.openwit.objects.ObjectUrl;
import io.openwit.storage.lake.LakeTable;
import io.openwit.storage.lake.OtherInstallationCheck;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.iceberg.ExpireSnapshots;
import org.apache.iceberg.FileScanTask;
import org.apache.iceberg.ManifestFile;
import org.apache.iceberg.Snapshot;
import org.apache.iceberg.SnapshotRef;
import org.apache.iceberg.Table;
import org.apache.iceberg.io.CloseableIterable;

/// Deletes objects that the current snapshot of a table does not have, after all that names them: the ledger's files,
/// and the earlier snapshots. The objects go last, so that a [LakeTableErasure] finds them again after a crash.
///
/// @param affected none of them can join the table any more
record LakeErasurePurge(LakeDataFileRewriter rewriter, Signal signal, DiskUrlSet affected) {
    void run() throws IOException {
        OtherInstallationCheck.check(rewriter.lake);
        LakeTable table = rewriter.current(signal);
        Table iceberg = table.iceberg();
        // Damage can make a live file look like an orphan, and that file has the rows of other tenants too.
        rewriter.checkMetadata(table);
        checkNotHeld(table);
        rewriter.lake.ledger().prune(signal, table.mark(), Duration.ZERO);
        dropDeletedEntries(iceberg);
        Set<String> unneeded = manifestsOf(iceberg);
        expire(iceberg);

        // Writes the hint, so that no reader is led to an expired snapshot, and looks again for an outdated ledger.
        LakeTable expired = rewriter.current(signal);
        for (Snapshot snapshot : expired.iceberg().snapshots()) {
            if (affectedIn(expired.iceberg(), snapshot).isPresent()) {
                throw new IOException("snapshot " + snapshot.snapshotId() + " of " + rewriter.nameOf(table)
                        + " still has its rows");
            }
        }
        unneeded.removeAll(manifestsOf(expired.iceberg()));
        for (String manifest : unneeded) {
            delete(table, ObjectUrl.parse(manifest));
        }
        affected.visit(url -> delete(table, url));
    }

    private void delete(LakeTable table, ObjectUrl url) throws IOException {
        if (table.directory().contains(url)) {
            rewriter.lake.objects().delete(url);
        }
    }

    /// A tag or a branch is the operator's, and may be the only copy of other rows.
    private void checkNotHeld(LakeTable table) throws IOException {
        String name = rewriter.nameOf(table);
        for (Map.Entry<String, SnapshotRef> ref : table.iceberg().refs().entrySet()) {
            Optional<ObjectUrl> held =
                    affectedIn(table.iceberg(), table.iceberg().snapshot(ref.getValue().snapshotId()));
            if (held.isPresent() && ref.getKey().equals(SnapshotRef.MAIN_BRANCH)) {
                throw new IOException(name + " still has " + held.get());
            }
            if (held.isPresent()) {
                String kind = ref.getValue().isTag() ? "TAG" : "BRANCH";
                throw new IOException("the " + kind.toLowerCase(Locale.ROOT) + " " + ref.getKey() + " of " + name
                        + " has its rows; run `ALTER TABLE " + name + " DROP " + kind + " " + ref.getKey()
                        + "` in Spark");
            }
        }
    }

    private Optional<ObjectUrl> affectedIn(Table table, Snapshot snapshot) throws IOException {
        try (CloseableIterable<FileScanTask> tasks = table.newScan().useSnapshot(snapshot.snapshotId()).planFiles()) {
            for (FileScanTask task : tasks) {
                ObjectUrl url = ObjectUrl.parse(task.file().location());
                if (affected.contains(url)) {
                    return Optional.of(url);
                }
            }
            return Optional.empty();
        }
    }

    /// A manifest keeps the entry of a file that has left the table, and its bounds may have the tenant's name.
    private void dropDeletedEntries(Table table) {
        Snapshot current = table.currentSnapshot();
        if (current != null && current.dataManifests(table.io()).stream().anyMatch(ManifestFile::hasDeletedFiles)) {
            rewriter.commit(table.rewriteManifests().rewriteIf(ManifestFile::hasDeletedFiles).clusterBy(_ -> 0));
        }
    }

    /// Names each snapshot, because the table's rules for their number and age must not keep one.
    private static void expire(Table table) {
        Set<Long> heads = table.refs().values().stream().map(SnapshotRef::snapshotId).collect(Collectors.toSet());
        ExpireSnapshots expiry =
                table.expireSnapshots().expireOlderThan(0).cleanupLevel(ExpireSnapshots.CleanupLevel.NONE);
        for (Snapshot snapshot : table.snapshots()) {
            if (!heads.contains(snapshot.snapshotId())) {
                expiry.expireSnapshotId(snapshot.snapshotId());
            }
        }
        expiry.commit();
    }

    /// The manifests of all snapshots, and their lists.
    private static Set<String> manifestsOf(Table table) {
        Set<String> locations = new HashSet<>();
        for (Snapshot snapshot : table.snapshots()) {
            locations.add(snapshot.manifestListLocation());
            LakeTable.manifestsOf(table, snapshot).forEach(manifest -> locations.add(manifest.path()));
        }
        return locations;
    }
}
