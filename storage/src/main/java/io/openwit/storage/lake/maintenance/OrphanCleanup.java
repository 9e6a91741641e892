package io.openwit.storage.lake.maintenance;

import com.google.common.hash.BloomFilter;
import io.openwit.model.Signal;
import io.openwit.objects.ObjectStore;
import io.openwit.objects.ObjectUrl;
import io.openwit.storage.lake.LakeTable;
import io.openwit.storage.lake.OtherInstallationCheck;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.logging.Logger;

/// Deletes old objects of a table that nothing names, such as the uploads of a node that died before its publish.
record OrphanCleanup(LakeMaintenanceContext context, Signal signal) {
    /// Far longer than a publish or a merge may take from its upload to its commit.
    static final Duration MIN_AGE = Duration.ofDays(3);

    private static final Logger LOG = Logger.getLogger(OrphanCleanup.class.getName());

    /// Lists the objects of the table, and deletes the orphans.
    ///
    /// @return false, because nothing is left
    boolean delete() throws IOException {
        LakeTable table = context.load(signal);
        if (!UnreferencedObjectSweep.isAllowed(table)) {
            return false;
        }
        // The ledger of another installation may list objects that look like orphans.
        OtherInstallationCheck.check(context.lake());
        Instant limit = Collections.min(List.of(context.now(), timeOfStore(table))).minus(MIN_AGE);
        // The filter only keeps the offers few. The sweep decides, by references that it reads after the listing.
        BloomFilter<ObjectUrl> named = context.newFilter(5_000_000, 0.04); // 4 MiB
        ReferencedObjectFinder.visit(context, signal,
                location -> ReferencedObjectFinder.urlOf(location).ifPresent(named::put),
                (_, _) -> {});
        UnreferencedObjectSweep sweep = new UnreferencedObjectSweep(context, table, "orphans");
        for (ObjectUrl root : sweep.roots()) {
            context.lake().objects().list(root, object -> {
                context.checkGoingOn();
                if (object.modified().isBefore(limit) && !named.mightContain(object.url())) {
                    sweep.offer(object.url());
                }
            });
        }
        long deleted = sweep.finish();
        if (deleted > 0) {
            LOG.info("orphans deleted: table=" + signal.label() + " objects=" + deleted);
        }
        return false;
    }

    /// The time by the clock that dates the objects. If the node's clock were days ahead, an upload that is about to
    /// be published would look old.
    private Instant timeOfStore(LakeTable table) throws IOException {
        ObjectStore objects = context.lake().objects();
        ObjectUrl probes = table.directory().resolve("probes");
        String name = context.lake().node().toString();
        Instant now = objects.now(probes, name);
        objects.delete(probes.resolve(name));
        return now;
    }
}
