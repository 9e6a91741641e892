package io.openwit.node;

import io.openwit.base.keys.NodeSettings;
import io.openwit.base.postgres.MetastoreConfigException;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.Wiring;
import io.openwit.config.rules.LakeRules;
import io.openwit.storage.config.LakeSettings;
import io.openwit.storage.config.MaintainedBy;
import io.openwit.storage.files.Store;
import io.openwit.storage.lake.Committer;
import io.openwit.storage.lake.Lake;
import io.openwit.storage.lake.LakeConfig;
import io.openwit.storage.lake.LakeTables;
import io.openwit.storage.lake.erase.LakeErasure;
import io.openwit.storage.lake.erase.Rewriter;
import io.openwit.storage.lake.erase.TenantDays;
import io.openwit.storage.lake.erase.WatchedSteps;
import io.openwit.storage.lake.ledger.OldClaims;
import io.openwit.storage.lake.ledger.PostgresErasingLedger;
import io.openwit.storage.lake.ledger.PostgresLedger;
import io.openwit.storage.lake.ledger.PostgresOldClaims;
import io.openwit.storage.lake.maintenance.Maintenance;
import io.openwit.storage.sql.rewrite.SqlRowRemoval;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.logging.Logger;

/// The lake of this process's storage, and the threads that keep its tables.
final class LakeComponent {
    private static final Logger LOG = Logger.getLogger(LakeComponent.class.getName());
    private static final String COMMIT = "lake-commit";
    private static final String MAINTAIN = "lake-maintenance";
    private static final String TENANT_DAYS = "lake-tenant-days";

    private final Wiring wiring;
    private final Lake lake;
    private final Committer committer;
    private final OldClaims oldClaims;
    private final PostgresLedger ledger;

    /// Ends the start if the warehouse, Postgres or the catalog refuses this node, but not if they are only away.
    ///
    /// @param metadata the caller stops it, after this component
    LakeComponent(Wiring wiring, ObjectsComponent objects, MetadataComponent metadata) throws CommandException {
        this.wiring = wiring;
        LakeConfig config = LakeRules.lake(wiring.config());
        lake = Lake.open(
                wiring.get(NodeSettings.NODE_ID_KEY), config, objects.open(LakeSettings.LAKE_WAREHOUSE),
                metadata.database(), wiring.clocks());
        ledger = new PostgresLedger(metadata.database(), config.toString());
        if (!metadata.isStarting()) {
            checkLedger(ledger);
        }
        oldClaims = new PostgresOldClaims(metadata.database());
        if (config.catalog().isPresent()) {
            checkCatalog(lake.tables(), config.catalog().get());
        }
        committer = new Committer(lake, wiring.clocks(), wiring.random(), wiring.telemetry());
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
        wiring.loops().start(COMMIT, committer);
    }

    /// Starts the maintenance of the tables.
    ///
    /// @return ends the maintenance; the caller runs it before the store is closed
    Runnable maintainWith(Store store, ErasureComponent erasure) {
        Maintenance maintenance = new Maintenance(
                lake, oldClaims, store, wiring.get(LakeSettings.LAKE_MAINTENANCE) == MaintainedBy.EXTERNAL,
                committer::holdsLease, wiring.random());
        Rewriter rewriter = new Rewriter(
                lake, committer, store, new SqlRowRemoval(store.layout.disk(), store.layout.temporary()),
                wiring.random());
        WatchedSteps tasks = new WatchedSteps(maintenance);
        WatchedSteps days = new WatchedSteps(new TenantDays(rewriter, committer::holdsLease, store.retention::dropped));
        erasure.add(new LakeErasure.Parts(rewriter, new PostgresErasingLedger(ledger), List.of(tasks, days)));
        wiring.loops().start(MAINTAIN, tasks);
        wiring.loops().start(TENANT_DAYS, days);
        return () -> {
            maintenance.stop();
            wiring.loops().stop(TENANT_DAYS, wiring.stopTimeout());
            wiring.loops().stop(MAINTAIN, wiring.stopTimeout());
        };
    }

    void stop() throws IOException {
        if (wiring.loops().stop(COMMIT, wiring.stopTimeout())) {
            committer.stop();
            lake.tables().close();
        }
    }
}
