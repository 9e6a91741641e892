package io.openwit.storage.lake.maintenance;

import io.openwit.storage.files.StorageOnDisk;
import io.openwit.storage.lake.Lake;
import io.openwit.storage.lake.LakeTable;
import java.io.IOException;
import java.util.List;
import java.util.random.RandomGenerator;
import org.apache.iceberg.Snapshot;
import org.apache.iceberg.Table;

/// Gives an erasure the checks that an [UnreferencedObjectSweep] makes before it deletes.
public final class LakeMetadataCheck {
    private LakeMetadataCheck() {}

    /// Checks the table's location, and the newest snapshot of each branch and tag. An erasure expires all other
    /// snapshots, and they may name a file that the operator has removed from the table and deleted.
    ///
    /// @throws IOException the metadata shows a sign of damage; the message names the object and the remedy
    public static void run(Lake lake, StorageOnDisk store, RandomGenerator random, LakeTable table) throws IOException {
        LakeMaintenanceContext context = new LakeMaintenanceContext(lake, store, random, store::isStopping);
        Table iceberg = table.iceberg();
        List<Snapshot> heads = iceberg.refs().values().stream().map(ref -> iceberg.snapshot(ref.snapshotId())).toList();
        new UnreferencedObjectSweep(context, table, "erase").checkReferences(
                check -> ReferencedObjectFinder.visitSnapshots(context, iceberg, heads, _ -> {}, check));
    }
}
