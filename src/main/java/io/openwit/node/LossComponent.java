package io.openwit.node;

import io.openwit.admin.api.Credentials;
import io.openwit.base.disk.Disk;
import io.openwit.base.model.Stepper;
import io.openwit.config.rules.SenderOptions;
import io.openwit.follower.archive.ArchiveReader;
import io.openwit.follower.archive.ArchiveSettings;
import io.openwit.follower.handoff.flight.StorageLookup;
import io.openwit.follower.loss.LossWatch;
import io.openwit.follower.loss.OwnArchive;
import io.openwit.follower.loss.WatchedEndpoint;
import io.openwit.follower.loss.WatchedNode;
import io.openwit.follower.metastore.ArchiveTables;
import io.openwit.follower.metastore.FailedBatch;
import io.openwit.wal.Follower;
import io.openwit.wal.ingest.IngestNode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/// The watch for lost rows, with its thread and a connection to each endpoint.
final class LossComponent {
    private static final String LOOP = "loss-watch";

    private final Wiring wiring;
    private final List<StorageLookup> lookups = new ArrayList<>();
    private final LossWatch watch;

    /// Call this before the handoff and the index of the archive start.
    ///
    /// @param metastore the follower that writes to Postgres
    LossComponent(
            Wiring wiring,
            Disk disk,
            IngestNode node,
            boolean hadWal,
            HandoffComponent handoff,
            Follower metastore,
            MetadataComponent metadata)
            throws IOException {
        this.wiring = wiring;
        List<WatchedEndpoint> endpoints = new ArrayList<>();
        handoff.forEachEndpoint((to, config, follower) -> {
            StorageLookup lookup = new StorageLookup(config);
            lookups.add(lookup);
            endpoints.add(new WatchedEndpoint(to, follower::doneBytes, lookup::ask));
        });
        OwnArchive archive = new OwnArchive(
                new ArchiveReader(disk, wiring.directory().resolve("archive")), wiring.get(ArchiveSettings.ARCHIVE_ENABLED),
                wiring.get(ArchiveSettings.ARCHIVE_URL).filter(_ -> wiring.get(ArchiveSettings.ARCHIVE_ENABLED))
                        .map(url -> url.resolve(node.node().value()).toString()));
        Optional<ArchiveTables> index =
                metadata.isNew() ? Optional.empty() : Optional.of(metadata.archive(node.node(), node.epoch()));
        WatchedNode.Start start = hadWal
                ? WatchedNode.Start.withWal(node.epoch(), node.wal().durable().bytes())
                : WatchedNode.Start.withoutWal(node.epoch(), archive, index);
        WatchedNode watched = new WatchedNode(
                wiring.directory().path().toAbsolutePath(),
                start,
                endpoints,
                handoff.history(),
                SenderOptions.of(
                        wiring.config(),
                        Optional.of(wiring.directory().resolve(Credentials.OWN_TOKEN_FILE)).filter(disk::exists)),
                () -> node.wal().durable().bytes(),
                metastore::doneBytes,
                () -> handoff.letters().failed().stream().map(FailedBatch::id).toList(),
                archive,
                node.wal().erased());
        watch = new LossWatch(
                watched, metadata.history(node.node(), node.epoch()), disk, wiring.clocks(),
                wiring.telemetry().alarms());
    }

    /// @param delay may hold the watch back
    void start(UnaryOperator<Stepper> delay) {
        wiring.loops().start(LOOP, delay.apply(watch));
    }

    /// Lets the watch end its work. Does not wait for its thread, which may be waiting for Postgres.
    void beginStop() {
        watch.stop();
        lookups.forEach(StorageLookup::close);
    }

    void awaitStop(Duration limit) {
        wiring.loops().stop(LOOP, limit);
    }
}
