package io.openwit.lake;

import io.openwit.lake.ledger.Ledger;
import io.openwit.lake.ledger.PostgresLedger;
import io.openwit.lake.ledger.PostgresQueryLedger;
import io.openwit.lake.ledger.QueryLedger;
import io.openwit.metastore.MetadataDatabase;
import io.openwit.model.Clocks;
import io.openwit.model.NodeId;
import io.openwit.objects.ObjectStore;

/// One node's access to the lake. All parts are thread-safe.
public record Lake(
        NodeId node, LakeConfig config, ObjectStore objects, Ledger ledger, QueryLedger queries, LakeTables tables) {
    /// With the ledger, and by default the catalog, in this Postgres. Connects to nothing yet.
    public static Lake open(
            NodeId node, LakeConfig config, ObjectStore objects, MetadataDatabase database, Clocks clocks) {
        PostgresLedger ledger = new PostgresLedger(database, config.toString());
        return new Lake(
                node, config, objects, ledger, new PostgresQueryLedger(ledger),
                new LakeTables(config, () -> Catalogs.open(config, objects, database, clocks), objects, clocks));
    }
}
