package io.openwit.node;

import io.openwit.base.keys.NodeSettings;
import io.openwit.base.postgres.MetastoreConfigException;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.Wiring;
import io.openwit.config.rules.LakeRules;
import io.openwit.storage.LakeThreads;
import io.openwit.storage.config.LakeSettings;
import io.openwit.storage.files.Store;
import io.openwit.storage.lake.Lake;
import io.openwit.storage.lake.LakeConfig;
import io.openwit.storage.lake.LakeTables;
import io.openwit.storage.lake.ledger.PostgresLedger;
import java.io.IOException;
import java.net.URI;
import java.util.Optional;
import java.util.logging.Logger;

/// The lake of this process's storage, and the threads that keep its tables.
final class LakeComponent {
    private static final Logger LOG = Logger.getLogger(LakeComponent.class.getName());

    private final Lake lake;
    private final LakeThreads threads;

    /// Ends the start if the warehouse, Postgres or the catalog refuses this node, but not if they are only away.
    ///
    /// @param metadata the caller stops it, after this component
    LakeComponent(Wiring wiring, ObjectsComponent objects, MetadataComponent metadata) throws CommandException {
        LakeConfig config = LakeRules.lake(wiring.config());
        lake = Lake.open(
                wiring.get(NodeSettings.NODE_ID_KEY), config, objects.open(LakeSettings.LAKE_WAREHOUSE),
                metadata.database(), wiring.clocks());
        if (!metadata.isStarting()) {
            checkLedger(lake.postgres());
        }
        if (config.catalog().isPresent()) {
            checkCatalog(lake.tables(), config.catalog().get());
        }
        threads = new LakeThreads(wiring, lake);
    }

    private static void checkLedger(PostgresLedger ledger) throws CommandException {
        try {
            ledger.prepare();
        } catch (MetastoreConfigException e) {
            if (!e.mayBeOutage()) {
                throw MetadataComponent.misconfigured(e);
            }
            LOG.warning("the node starts although Postgres refuses the ledger of the lake: " + e.getMessage());
        } catch (IOException e) {
            LOG.warning("the node starts although the ledger of the lake is out of reach: " + e.getMessage());
        }
    }

    private static void checkCatalog(LakeTables tables, URI address) throws CommandException {
        try {
            Optional<String> refusal = tables.findRefusal();
            if (refusal.isPresent()) {
                throw CommandException.usage("the catalog at " + address + " refuses this node: " + refusal.get()
                        + "; correct lake.catalog.properties");
            }
        } catch (IOException e) {
            LOG.warning("the node starts although the catalog at " + address + " is out of reach: " + e.getMessage());
        }
    }

    Lake lake() {
        return lake;
    }

    void start() {
        threads.start();
    }

    Runnable maintainWith(Store store, ErasureComponent erasure) {
        return threads.maintainWith(store, erasure::add);
    }

    void stop() throws IOException {
        threads.stop();
    }
}
