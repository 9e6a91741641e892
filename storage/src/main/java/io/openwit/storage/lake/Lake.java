package io.openwit.storage.lake;

import io.openwit.model.Clocks;
import io.openwit.model.NodeId;
import io.openwit.objects.ObjectStore;
import io.openwit.postgres.MetadataDatabase;
import io.openwit.postgres.MetastoreConfigException;
import io.openwit.process.CommandException;
import io.openwit.storage.lake.ledger.LakeLedger;
import io.openwit.storage.lake.ledger.PostgresLakeLedger;
import java.io.IOException;
import java.net.URI;
import java.util.Optional;
import java.util.logging.Logger;

/// One node's access to the lake. All parts are thread-safe.
///
/// @param postgres the same ledger, with the calls for repair, erasure and retention, which no simulation replaces
public record Lake(
        NodeId node, LakeConfig config, ObjectStore objects, LakeLedger ledger, PostgresLakeLedger postgres,
        LakeTables tables) {
    private static final Logger LOG = Logger.getLogger(Lake.class.getName());

    /// With the ledger, and by default the catalog, in this Postgres. Connects to nothing yet.
    public static Lake open(
            NodeId node, LakeConfig config, ObjectStore objects, MetadataDatabase database, Clocks clocks) {
        PostgresLakeLedger ledger = new PostgresLakeLedger(database, config.toString());
        return new Lake(
                node, config, objects, ledger, ledger,
                new LakeTables(config, () -> IcebergCatalogs.open(config, objects, database, clocks), objects, clocks));
    }

    /// Creates the ledger's tables if they are missing, and only warns if Postgres may be away.
    ///
    /// @throws MetastoreConfigException Postgres refuses this node
    public void checkLedger() throws MetastoreConfigException {
        try {
            postgres.prepare();
        } catch (MetastoreConfigException e) {
            if (!e.mayBeOutage()) {
                throw e;
            }
            LOG.warning("the node starts although Postgres rejects the lake's tables: " + e.getMessage());
        } catch (IOException e) {
            LOG.warning("the node starts although the lake's state in Postgres is out of reach: " + e.getMessage());
        }
    }

    /// Asks the catalog if it is outside Postgres, and only warns if it is away.
    ///
    /// @throws CommandException the catalog refuses this node
    public void checkCatalog() throws CommandException {
        if (config.catalog().isEmpty()) {
            return;
        }
        URI address = config.catalog().get();
        try {
            Optional<String> refusal = tables.findRefusal();
            if (refusal.isPresent()) {
                throw CommandException.usage("the catalog at " + address + " rejects this node: " + refusal.get()
                        + "; correct lake.catalog.properties").see("docs/storage.md#the-lake");
            }
        } catch (IOException e) {
            LOG.warning("the node starts although the catalog at " + address + " is out of reach: " + e.getMessage());
        }
    }
}
