package io.openwit.cluster;

import io.openwit.archive.ArchiveReader;
import io.openwit.disk.Disk;
import io.openwit.handoff.HandoffSettings;
import io.openwit.ingest.IngestSettings;
import io.openwit.keys.Config;
import io.openwit.keys.NodeSettings;
import io.openwit.model.Clocks;
import io.openwit.model.FailureText;
import io.openwit.postgres.PostgresSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.logging.Logger;

/// Finds the epoch that a start of an ingest node has to exceed.
///
/// The WAL may be lost, or restored from an older copy. If the node then started with an epoch that was in use before,
/// storage and Postgres would take it for a process that has been replaced. So all that know epochs of the node are
/// asked. The clock stands in for those that cannot be asked, because it is ahead of every earlier start.
///
/// Design note: the epoch does not always come from the clock, because every restart would then depend on a correct
/// clock.
public final class StartEpochFinder {
    private static final Logger LOG = Logger.getLogger(StartEpochFinder.class.getName());

    private final Config config;
    private final Disk disk;
    private final Path archive;
    private final Clocks clocks;

    /// @param archive the directory of the node's archive
    public StartEpochFinder(Config config, Disk disk, Path archive, Clocks clocks) {
        this.config = config;
        this.disk = disk;
        this.archive = archive;
        this.clocks = clocks;
    }

    /// The highest epoch of the node outside its WAL.
    ///
    /// @param ofPostgres the last epoch that Postgres knows; empty if it does not answer
    public long floor(boolean hasWal, OptionalLong ofPostgres, StorageEpochLookup storage) throws InterruptedException {
        long known = Math.max(ofPostgres.orElse(0), archived());
        boolean isPostgresShared = config.get(PostgresSettings.POSTGRES).isPresent();
        // The other members of a cluster remember epochs, and Postgres has the same ones if the nodes share it.
        boolean isClustered = ClusterSettings.gossipAddress(config).isPresent();
        // The copy of the WAL knows epochs too, but it may be away, and a start does not wait long for a bucket.
        boolean hasCopy = config.get(IngestSettings.WAL_COPY_URL).isPresent();
        if (ofPostgres.isEmpty() || isClustered && !isPostgresShared || hasCopy) {
            known = Math.max(known, ofClock(clocks));
        }
        if (hasWal && HandoffSettings.isStorageInside(config)) {
            return known; // the storage was lost or restored together with the WAL
        }
        for (OptionalLong ofStorage : storage.fetchEpochs()) {
            known = Math.max(known, ofStorage.orElseGet(() -> ofClock(clocks)));
        }
        return known;
    }

    /// The last epoch in the archive. If the archive cannot be read, the clock gives the epoch, because the archive may
    /// be readable later, and would then know old batches.
    private long archived() {
        try {
            return new ArchiveReader(disk, archive).lastEpoch(config.get(NodeSettings.NODE_ID_KEY));
        } catch (IOException e) {
            long epoch = ofClock(clocks);
            LOG.warning("the archive cannot be read, so this start takes its number from the clock: dir=" + archive
                    + " epoch=" + epoch + " reason=" + FailureText.of(e));
            return epoch;
        }
    }

    /// The seconds since 1970.
    public static long ofClock(Clocks clocks) {
        return clocks.wallNanos() / 1_000_000_000L;
    }
}
