package io.openwit.node;

import io.openwit.admin.console.flow.FollowerPart;
import io.openwit.admin.console.flow.FollowerPart.Kind;
import io.openwit.admin.erase.ArchiveEraser;
import io.openwit.admin.erase.Erasures;
import io.openwit.base.disk.Disk;
import io.openwit.base.disk.PacedScrub;
import io.openwit.base.keys.NodeSettings;
import io.openwit.base.model.Errands;
import io.openwit.base.objects.ObjectStore;
import io.openwit.base.process.StopWatch;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.follower.archive.Archive;
import io.openwit.follower.archive.ArchiveConfig;
import io.openwit.follower.archive.ArchiveIndex;
import io.openwit.follower.archive.ArchiveScrub;
import io.openwit.follower.archive.ArchiveSettings;
import io.openwit.follower.archive.bucket.Shipper;
import io.openwit.follower.archive.bucket.ShipperConfig;
import io.openwit.follower.metastore.ArchiveTables;
import io.openwit.follower.metastore.WatchedPosition;
import io.openwit.wal.Follower;
import io.openwit.wal.LostSectors;
import io.openwit.wal.Wal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.logging.Logger;

/// The archive of this ingest node: its follower, its scrub, its index in Postgres, and its copy in a bucket.
final class ArchiveComponent {
    private static final Logger LOG = Logger.getLogger(ArchiveComponent.class.getName());

    /// The archive's default limit is one part of this many of its volume.
    private static final int VOLUME_PARTS = 5;

    private static final String SHIPPER = "archive-shipper";
    private static final long LOOK_NANOS = 5_000_000L;

    private final Wiring wiring;
    private final Disk disk;
    private final Path directory;
    private final Follower follower;
    private final Archive archive;

    /// Empty without `archive.url`.
    private final Optional<Shipper> shipper;

    /// Empty with `archive.enabled: false`. The WAL then keeps nothing for the archive.
    ///
    /// @param walBytes the limit of the WAL
    static Optional<ArchiveComponent> open(
            Wiring wiring, Disk disk, Wal wal, long walBytes, Optional<ObjectStore> bucket)
            throws IOException {
        if (!wiring.get(ArchiveSettings.ARCHIVE_ENABLED)) {
            wal.followers().release(Archive.NAME);
            return Optional.empty();
        }
        return Optional.of(new ArchiveComponent(wiring, disk, wal, walBytes, bucket));
    }

    static Path directory(Wiring wiring) {
        return wiring.directory().resolve("archive");
    }

    private ArchiveComponent(Wiring wiring, Disk disk, Wal wal, long walBytes, Optional<ObjectStore> bucket)
            throws IOException {
        this.wiring = wiring;
        this.disk = disk;
        directory = directory(wiring);
        try {
            Archive.leaveMissed(directory, wal.followers(), disk, wiring.clocks());
        } catch (IOException e) {
            LOG.warning("the batches that the archive missed while it was off cannot be recorded as a gap: " + e);
        }
        follower = wal.follower(Archive.NAME, true);
        long volume = Files.getFileStore(wiring.directory().path()).getTotalSpace();
        ArchiveConfig config = ArchiveConfig.at(directory, 1)
                .withRetention(
                        wiring.get(ArchiveSettings.ARCHIVE_DAYS),
                        wiring.get(ArchiveSettings.ARCHIVE_MAX_BYTES).orElse(Math.max(1, volume / VOLUME_PARTS)))
                .withLag(
                        wiring.get(ArchiveSettings.ARCHIVE_MAX_LAG).orElse(walBytes / 2),
                        wiring.get(ArchiveSettings.ARCHIVE_ON_LAG));
        archive = new Archive(config, follower, disk, wiring.clocks(), wiring.randomOfOneThread(), wiring.telemetry());
        shipper = bucket.map(this::shipper);
    }

    private Shipper shipper(ObjectStore store) {
        ShipperConfig config = new ShipperConfig(
                directory, wiring.directory().resolve("tmp"), wiring.get(ArchiveSettings.ARCHIVE_URL).orElseThrow(),
                wiring.get(NodeSettings.NODE_ID_KEY), wiring.get(ArchiveSettings.ARCHIVE_DAYS),
                ShipperConfig.DEFAULT_PACK_BYTES);
        Shipper own = new Shipper(
                config, store, new LostSectors(disk),
                new Shipper.Followed(follower::doneBytes, follower::nowNanos, follower::clockSuspect), wiring.clocks(),
                wiring.random(), wiring.telemetry());
        archive.beforeDeletion(own::beforeDeletion);
        return own;
    }

    void start(Erasures erasures) {
        Errands archiving = new Errands("the archive", archive);
        ArchiveEraser eraser = ArchiveEraser.of(disk, directory, archive, archiving);
        erasures.add(shipper.map(eraser::with).orElse(eraser));
        shipper.ifPresent(own -> wiring.loops().start(SHIPPER, own));
        wiring.loops().start("archive", archiving);
        Telemetry telemetry = wiring.telemetry();
        ArchiveScrub scrub = new ArchiveScrub(directory, disk, wiring.randomOfOneThread(), telemetry.alarms());
        wiring.loops().start(
                "archive-scrub", new PacedScrub(scrub, wiring.clocks(), telemetry.metrics().archiveBytesScrubbed::inc));
    }

    void startIndex(ArchiveTables tables) {
        wiring.loops().start(
                "archive-index", new ArchiveIndex(directory, disk, tables, wiring.clocks(), wiring.telemetry()));
    }

    Follower follower() {
        return follower;
    }

    WatchedPosition watched() {
        return new WatchedPosition(WatchedPosition.ARCHIVED, archive::archivedBytes);
    }

    FollowerPart followerPart() {
        boolean holdsWal = wiring.get(ArchiveSettings.ARCHIVE_ON_LAG) == ArchiveConfig.OnLag.BACKPRESSURE;
        return new FollowerPart(Archive.NAME, Kind.ARCHIVE, null, holdsWal);
    }

    boolean isStalled() {
        return archive.isStalled();
    }

    /// Whether the bucket has all that is archived, if there is a bucket. If not, the rest is shipped at once.
    boolean flush() {
        return shipper.map(Shipper::flush).orElse(true);
    }

    /// The bucket, in words, if it lacks archived batches.
    Optional<String> laggard() {
        return shipper.filter(own -> !own.isShipped()).map(_ -> "archive.url");
    }

    /// Ships the rest while the bucket makes progress. Call this after [#close].
    void stopShipper() {
        if (shipper.isEmpty()) {
            return;
        }
        Shipper own = shipper.get();
        StopWatch.Peer bucket =
                wiring.stopWatch().watch("archive.url", () -> !own.isShipped(), own::progress, () -> {});
        // The first failure may be that of an attempt which began before the stop.
        long tooMany = own.failures() + 2;
        while (!own.flush() && own.failures() < tooMany && !bucket.isGivenUp()
                && wiring.stopWatch().timeToFlush().isPositive()) {
            wiring.clocks().pause(LOOK_NANOS);
        }
        bucket.forget();
        if (!own.isShipped()) {
            LOG.warning("archive.url lacks batches until the next start, so keep this disk: dir=" + directory);
        }
        // A request that hangs is not worth the time that the other components need to end.
        wiring.loops().stop(SHIPPER, Collections.min(List.of(wiring.stopTimeout(), StopWatch.CLOSING)));
    }

    /// Whether the follower's thread has ended in time.
    boolean stop() {
        wiring.loops().stop("archive-scrub", wiring.stopTimeout());
        return wiring.loops().stop("archive", wiring.stopTimeout());
    }

    /// Call this after [#stop] has returned true.
    void close() throws IOException {
        archive.close();
    }

    /// The index does not use the WAL's files, so it may end after the WAL.
    void stopIndex() {
        wiring.loops().stop("archive-index", wiring.stopTimeout());
    }
}
