package io.openwit.node;

import static java.util.Objects.requireNonNull;

import io.openwit.admin.api.RefusedBatches;
import io.openwit.admin.console.flow.FollowerPart;
import io.openwit.admin.console.flow.FollowerPart.Kind;
import io.openwit.admin.erase.ArchiveEraser;
import io.openwit.admin.erase.Erasures;
import io.openwit.admin.erase.PostgresEraser;
import io.openwit.admin.erase.WalEraser;
import io.openwit.base.disk.Disk;
import io.openwit.base.disk.DiskError;
import io.openwit.base.disk.FileDisk;
import io.openwit.base.keys.NodeSettings;
import io.openwit.base.model.ClusterView;
import io.openwit.base.model.Errands;
import io.openwit.base.model.NodeId;
import io.openwit.base.model.Stepper;
import io.openwit.base.model.TenantId;
import io.openwit.base.objects.ObjectStore;
import io.openwit.base.postgres.MetadataDatabase;
import io.openwit.base.postgres.PostgresSettings;
import io.openwit.base.process.AccessWatch;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.Loops;
import io.openwit.base.process.StopWatch;
import io.openwit.cluster.Replacement;
import io.openwit.cluster.StartEpoch;
import io.openwit.cluster.SuccessorWatch;
import io.openwit.follower.archive.Archive;
import io.openwit.follower.copy.AfterRecovery;
import io.openwit.follower.copy.CopyFollower;
import io.openwit.follower.handoff.HandoffSettings;
import io.openwit.follower.loss.OutputLossWatch;
import io.openwit.follower.metastore.Metastore;
import io.openwit.follower.metastore.NodeStart;
import io.openwit.follower.metastore.WatchedPosition;
import io.openwit.wal.Follower;
import io.openwit.wal.LostSectors;
import io.openwit.wal.Wal;
import io.openwit.wal.backlog.FollowerBacklogs;
import io.openwit.wal.ingest.IngestConfig;
import io.openwit.wal.ingest.IngestNode;
import io.openwit.wal.ingest.IngestSettings;
import io.openwit.wal.ingest.WalOpening;
import io.openwit.wire.bulk.BulkServer;
import io.openwit.wire.bulk.BulkServerConfig;
import io.openwit.wire.bulk.BulkSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.logging.Level;
import java.util.logging.Logger;

/// The ingest node of this process: its WAL, the followers of the WAL, and the door for gateways.
final class IngestComponent {
    private static final Logger LOG = Logger.getLogger(IngestComponent.class.getName());

    /// Limits the bytes of batches that wait for the WAL writer. Further requests are throttled, which keeps the
    /// latency flat.
    private static final long MAX_QUEUE_BYTES = 32L << 20;

    /// Room for the largest group of batches. The default reserve of the volume is this and two segments.
    private static final long LARGEST_GROUP_BYTES = 64L << 20;

    /// How long a start waits until Postgres has its epoch.
    private static final Duration TELL_POSTGRES = Duration.ofSeconds(MetadataDatabase.CONNECT_SECONDS);

    private static final String METASTORE = "metastore";
    private static final int MIN_SEGMENTS = 4;
    private static final long LOOK_MILLIS = 5;

    private final Wiring wiring;
    private final Disk disk;
    private final MetadataComponent metadata;
    private final HandoffComponent.Target target;
    private final IngestNode node;

    /// Empty with `handoff.enabled: false`, like the watch for lost rows.
    private final Optional<HandoffComponent> handoff;

    private final OutputsComponent outputs;
    private final LetterComponent letters;
    private final Optional<ArchiveComponent> archive;
    private final Optional<CopyComponent> copy;
    private final Metastore metastore;
    private final Optional<LossComponent> losses;

    /// Empty without outputs.
    private final Optional<OutputLossWatch> outputLosses;

    private final List<Follower> followers;
    private final Map<Follower, StopWatch.Peer> awaitedAtStop = new HashMap<>();
    private final BulkServer bulk;

    /// Whether [#replacePredecessor] was called.
    private boolean hasReplaced;

    /// Whether the directory already has a WAL.
    static boolean hasWal(Wiring wiring) throws IOException {
        return Wal.isIn(new FileDisk(), config(wiring).walDirectory());
    }

    /// Opens the WAL, and starts its threads. Opens no door yet.
    ///
    /// @param metadata the caller stops it, after this component
    /// @param bucket the store of `archive.url`, if that is set
    /// @param ofCopy empty without `processing.wal.copy.url`
    static IngestComponent start(Wiring wiring, MetadataComponent metadata, HandoffComponent.Target target,
            Predicate<String> gateways,
            ErasureComponent erasure, Optional<ObjectStore> bucket,
            Optional<CopyComponent.Surroundings> ofCopy)
            throws IOException, CommandException, InterruptedException {
        Disk disk = new FileDisk();
        IngestConfig config = config(wiring);
        boolean hasWal = hasWal(wiring);
        long known = new StartEpoch(wiring.config(), disk, ArchiveComponent.directory(wiring), wiring.clocks())
                .floor(hasWal, metadata.lastEpoch(config.node(), hasWal),
                        () -> HandoffComponent.epochs(wiring, target, config.node()));
        long ofStore = ofCopy.isPresent() ? CopyComponent.lastEpoch(wiring, ofCopy.get()) : 0;
        // A restored directory can have a cut of a later start, below which new batches would count as erased.
        long epochFloor = Math.max(Math.max(known, ofStore), erasure.erasures().lastEpochOf(config.node()));
        if (!hasWal) {
            IngestNode.adoptKey(config, disk, metadata.sharedKey());
        }
        String failed = "the WAL in " + config.walDirectory()
                + " failed: data that was not forced was not acknowledged; repair the disk and start again";
        Runnable onPoison = () -> wiring.fatal().accept(failed);
        IngestNode node;
        try {
            Disk walDisk = new LostSectors(disk, config.walDirectory(), wiring.clocks());
            Wal wal = WalOpening.retry(wiring.clocks(), () -> IngestNode.openWal(
                    config, walDisk, wiring.clocks(), wiring.random(), wiring.telemetry(), () -> epochFloor));
            wal.obey(erasure.erasures());
            try {
                node = WalOpening.retry(wiring.clocks(), () -> IngestNode.over(
                        wal, config, walDisk, wiring.clocks(), wiring.random(), wiring.telemetry(), onPoison));
            } catch (IOException | RuntimeException | InterruptedException e) {
                wal.close();
                throw e;
            }
        } catch (IOException e) {
            if (DiskError.isBroken(e)) {
                throw CommandException.poisoned(failed + ": " + e.getMessage(), e);
            }
            throw e;
        }
        return new IngestComponent(wiring, disk, metadata, node, hasWal, target, gateways, erasure, bucket, ofCopy);
    }

    /// The bytes of the volume that the WAL keeps free.
    static long reserveBytes(Wiring wiring) {
        long segment = wiring.get(IngestSettings.WAL_SEGMENT_BYTES);
        return wiring.get(IngestSettings.WAL_RESERVE_BYTES).orElse(2 * segment + Math.min(segment, LARGEST_GROUP_BYTES));
    }

    private static IngestConfig config(Wiring wiring) throws IOException {
        Path directory = wiring.directory().path();
        long volume = Files.getFileStore(directory).getTotalSpace();
        long segment = wiring.get(IngestSettings.WAL_SEGMENT_BYTES);
        Map<TenantId, Boolean> dedupOfTenant = new HashMap<>();
        wiring.config()
                .all(IngestSettings.DEDUP_TENANTS)
                .forEach((tenant, enabled) -> dedupOfTenant.put(new TenantId(tenant), enabled));
        return new IngestConfig(
                directory,
                wiring.get(NodeSettings.NODE_ID_KEY),
                segment,
                wiring.get(IngestSettings.WAL_MAX_BYTES).orElse(Math.max(MIN_SEGMENTS * segment, volume / 2)),
                reserveBytes(wiring),
                wiring.get(IngestSettings.WAL_SYNC),
                wiring.get(IngestSettings.DEDUP_ENABLED),
                dedupOfTenant,
                Duration.ofSeconds(wiring.get(IngestSettings.DEDUP_WINDOW_SECONDS)),
                wiring.memory().dedupRows(),
                Duration.ofSeconds(wiring.get(IngestSettings.DEDUP_REQUEST_WINDOW_SECONDS)),
                wiring.memory().dedupRequests(),
                MAX_QUEUE_BYTES,
                wiring.memory().tailBytes());
    }

    private IngestComponent(
            Wiring wiring,
            Disk disk,
            MetadataComponent metadata,
            IngestNode node,
            boolean hadWal,
            HandoffComponent.Target target,
            Predicate<String> gateways,
            ErasureComponent erasure,
            Optional<ObjectStore> bucket,
            Optional<CopyComponent.Surroundings> ofCopy)
            throws IOException, CommandException {
        this.wiring = wiring;
        this.disk = disk;
        this.metadata = metadata;
        this.target = target;
        this.node = node;
        Wal wal = node.wal();
        followers = new ArrayList<>();
        IngestConfig config = config(wiring);
        letters = new LetterComponent(wiring, disk);
        outputs = new OutputsComponent(wiring, disk, node, config.maxBytes(), letters);
        followers.addAll(outputs.followers());
        handoff = wiring.get(HandoffSettings.HANDOFF_ENABLED)
                ? Optional.of(new HandoffComponent(wiring, disk, node, config.walDirectory(), target, letters))
                : Optional.empty();
        handoff.ifPresent(storage -> followers.addAll(storage.followers()));
        if (handoff.isEmpty()) {
            letters.openWithoutStorage();
        }
        archive = ArchiveComponent.open(wiring, disk, wal, config.maxBytes(), bucket);
        archive.ifPresent(own -> followers.add(own.follower()));
        copy = ofCopy.isPresent()
                ? Optional.of(new CopyComponent(wiring, disk, ofCopy.get(), node, handoff, outputs))
                : Optional.empty();
        copy.ifPresent(own -> followers.add(own.follower()));
        if (copy.isEmpty()) {
            CopyComponent.switchOff(wiring, disk, wal);
        }
        Follower toPostgres = wal.follower(METASTORE, false);
        followers.add(toPostgres);
        if (wiring.config().isIsolated()) {
            // The WAL keeps rows only for open followers, so those that are cut off stay open and never move.
            for (String name : wal.followers().positions().keySet()) {
                if (followers.stream().noneMatch(open -> open.name().equals(name))) {
                    followers.add(wal.follower(name, true));
                }
            }
        }
        metastore = metastore(toPostgres, hadWal);
        losses = handoff.isPresent()
                ? Optional.of(new LossComponent(wiring, disk, node, hadWal, handoff.get(), toPostgres, metadata))
                : Optional.empty();
        outputLosses = outputs.followers().isEmpty()
                ? Optional.empty()
                : Optional.of(new OutputLossWatch(
                        wiring.directory().path().toAbsolutePath(), node.epoch(), hadWal ? wal.durable().bytes() : 0,
                        metadata.history(node.node(), node.epoch()), disk, wiring.clocks(),
                        wiring.telemetry().alarms()));
        bulk = new BulkServer(
                BulkServerConfig.of(wiring.get(BulkSettings.INGEST_BIND), wiring.get(BulkSettings.INGEST_PORT))
                        .withTls(wiring.tls().door(BulkSettings.INGEST_TLS)),
                wal.node(),
                node.fingerprintKey(),
                node,
                node,
                gateways,
                wiring.telemetry(),
                wiring.virtualThreads());
        Errands writer = new Errands("the writer of the WAL", node.writeLoop());
        addPlaces(erasure, writer, toPostgres);
        Loops loops = wiring.loops();
        loops.start("wal-backlog", FollowerBacklogs.of(wal, wiring.clocks(), wiring.telemetry().metrics()));
        loops.startCritical("wal-writer", writer, thrown -> {
            LOG.log(Level.SEVERE, "the WAL writer failed", thrown);
            wiring.fatal().accept("the WAL writer failed: " + thrown + "; start the node again, and report this");
        });
        loops.start("wal-keeper", node.keeper());
        loops.start("wal-watch", node.queueWatch());
        copy.ifPresent(CopyComponent::start);
        archive.ifPresent(own -> own.start(erasure.erasures()));
    }

    private void addPlaces(ErasureComponent erasure, Errands writer, Follower toPostgres) {
        Erasures erasures = erasure.erasures();
        WalEraser wal = new WalEraser(node, writer, copy.map(CopyComponent::sweeper));
        erasures.cutAt(wal);
        erasures.add(wal);
        erasures.add(letters.eraser(erasures));
        erasures.add(new PostgresEraser(metadata.tenantRows(), node.wal(), toPostgres));
        if (archive.isEmpty()) {
            erasures.add(ArchiveEraser.ofUnused(disk, ArchiveComponent.directory(wiring), wiring.telemetry().alarms()));
        }
        handoff.ifPresent(erasure::add);
    }

    /// Starts the followers that tell storage and Postgres the epoch of this start, which ends earlier starts of the
    /// node. Called when all doors are open, because a start that fails must not end a process that works.
    void replacePredecessor() throws InterruptedException {
        hasReplaced = true;
        followers.forEach(follower -> awaitedAtStop.put(follower, watchAtStop(follower)));
        Loops loops = wiring.loops();
        handoff.ifPresent(HandoffComponent::start);
        outputs.start(output -> copy.filter(own -> own.isRepairing(output)).isPresent());
        letters.start();
        archive.ifPresent(own -> own.startIndex(metadata.archive(node.node(), node.epoch())));
        loops.start("metastore", metastore);
        startLossWatches();
        // A predecessor that resumes asks Postgres, so Postgres must know this start before the node says `ready`.
        if (wiring.get(PostgresSettings.POSTGRES).isPresent() && !metastore.awaitFirstAttempt(TELL_POSTGRES)) {
            LOG.warning("the node starts although Postgres has not confirmed its epoch yet");
        }
    }

    /// Rows that the copy of the WAL brings back are not lost.
    private void startLossWatches() {
        copy.ifPresent(CopyComponent::replacePredecessor);
        UnaryOperator<Stepper> delay =
                watch -> copy.isEmpty() ? watch : new AfterRecovery(copy.get().recovery(), watch);
        losses.ifPresent(watch -> watch.start(delay));
        outputLosses.ifPresent(watch -> {
            copy.ifPresent(own -> watch.leaveOut(own.recovery()::hasDelivered));
            wiring.loops().start("output-loss-watch", delay.apply(watch));
        });
    }

    /// The archive has no peer that could be away, and a stop has to wait for the start of an embedded Postgres anyway.
    private StopWatch.Peer watchAtStop(Follower follower) {
        BooleanSupplier isAwaited = switch (follower.name()) {
            case Archive.NAME -> () -> false;
            case METASTORE -> () -> follower.lagBytes() > 0 && !metadata.isStarting();
            default -> () -> follower.lagBytes() > 0;
        };
        return wiring.stopWatch().watch("follower " + follower.name(), isAwaited, follower::doneBytes, () -> {});
    }

    private Metastore metastore(Follower follower, boolean hadWal) {
        NodeId name = node.node();
        List<WatchedPosition> watched = new ArrayList<>(outputs.watched());
        handoff.ifPresent(storage -> watched.addAll(storage.watched()));
        archive.ifPresent(own -> watched.add(own.watched()));
        return new Metastore(
                metadata.batches(),
                follower,
                new NodeStart(
                        name, node.epoch(), node.incarnation(), !hadWal, node.wal().durable().bytes(),
                        outputs.started()),
                watched,
                frame -> handoff.map(storage -> storage.followerOf(frame)).orElse(WatchedPosition.ALL_OUTPUTS),
                letters::failed,
                outputs.gaps(),
                wiring.clocks(),
                wiring.randomOfOneThread(),
                wiring.telemetry());
    }

    IngestNode node() {
        return node;
    }

    /// Starts to watch for a later start of this node.
    ///
    /// @param members empty if this node belongs to no cluster
    /// @param leave called when a later start has replaced this one
    void watchForSuccessor(Optional<Supplier<ClusterView>> members, Runnable leave) {
        Replacement replacement = new Replacement(
                node.node(),
                node.epoch(),
                new Replacement.Sources(
                        members, metastore::replacedBy, () -> HandoffComponent.epochs(wiring, target, node.node())),
                wiring.directory().resolve("wal"),
                leave,
                wiring.clocks(),
                wiring.telemetry().alarms());
        wiring.loops().start("successor", new SuccessorWatch(
                node.fencing(), replacement::findSuccessor, metastore::askedNanos, replacement::yieldTo,
                wiring.clocks()));
    }

    void stopWatchingForSuccessor() {
        wiring.loops().stop("successor", wiring.stopTimeout());
    }

    /// Whether no batch waits for the writer, a follower or the bucket, and Postgres knows that.
    boolean isEmpty() {
        return node.waiting() == 0 && lagBytes() == 0 && !metastore.hasPositionsToTell()
                && archive.map(ArchiveComponent::flush).orElse(true) && !isRecovering();
    }

    private boolean isRecovering() {
        return copy.filter(own -> !own.recovery().isDone()).isPresent();
    }

    /// Bytes of the WAL that the slowest follower has not processed yet.
    long lagBytes() {
        return followers.stream().mapToLong(Follower::lagBytes).max().orElse(0);
    }

    /// The followers for the console, in the order of their kinds.
    List<FollowerPart> followerParts() {
        List<FollowerPart> parts = new ArrayList<>();
        wiring.get(IngestSettings.WAL_COPY_URL)
                .ifPresent(url -> parts.add(new FollowerPart(CopyFollower.NAME, Kind.COPY, url.toString(), true)));
        handoff.ifPresent(storage -> storage.forEachEndpoint((to, _, follower) -> parts
                .add(new FollowerPart(follower.name(), Kind.HANDOFF, to.endpoint().toString(), true))));
        parts.addAll(outputs.followerParts());
        archive.ifPresent(own -> parts.add(own.followerPart()));
        parts.add(new FollowerPart(METASTORE, Kind.METASTORE, null, false));
        return parts;
    }

    /// The outputs and the bucket that keep the node from being empty, in words.
    List<String> laggards() {
        List<String> laggards = new ArrayList<>(outputs.laggards());
        archive.flatMap(ArchiveComponent::laggard).ifPresent(laggards::add);
        if (isRecovering()) {
            laggards.add("the recovery from the copy of the WAL");
        }
        return laggards;
    }

    List<RefusedBatches> letters() {
        return letters.kinds();
    }

    MetadataComponent metadata() {
        return metadata;
    }

    /// Opens the door for gateways.
    void openDoor() throws CommandException {
        String host = wiring.get(BulkSettings.INGEST_BIND);
        wiring.doors().open("bulk", BulkSettings.INGEST_PORT, host, wiring.get(BulkSettings.INGEST_PORT), () -> {
            bulk.start();
            return bulk.port();
        });
        wiring.loops().start("bulk-access", new AccessWatch(wiring.clocks(), bulk::checkAccess));
    }

    void closeDoor() {
        wiring.loops().stop("bulk-access", wiring.stopTimeout());
        // A gateway that hangs never confirms the end of its connection.
        StopWatch.Peer gateways = wiring.stopWatch()
                .watch("gateways", () -> node.waiting() == 0, () -> node.wal().durable().bytes(), bulk::close);
        bulk.close(wiring.stopWatch().timeToFlush());
        gateways.forget();
    }

    /// Accepts no further batches, and lets the followers catch up while they make progress. Then ends the
    /// threads and seals the WAL.
    void stop() throws IOException {
        node.stopAdmission();
        losses.ifPresent(LossComponent::beginStop);
        outputLosses.ifPresent(OutputLossWatch::stop);
        // Storage and Postgres refuse a process that was replaced, so its followers never catch up.
        if (hasReplaced && !node.fencing().hasEnded()) {
            awaitFollowers();
        }
        Loops loops = wiring.loops();
        Supplier<Duration> limit = wiring::stopTimeout;
        loops.stop("wal-backlog", limit.get());
        boolean ended = (copy.isEmpty() || copy.get().stop())
                & handoff.map(storage -> storage.stop(limit.get())).orElse(true)
                & outputs.stop(limit.get())
                & letters.stop(limit.get()) & archive.map(ArchiveComponent::stop).orElse(true)
                & loops.stop("metastore", limit.get())
                & loops.stop("wal-keeper", limit.get()) & loops.stop("wal-watch", limit.get())
                & loops.stop("wal-writer", limit.get());
        if (!ended) {
            // Files that a thread still uses must not be closed. The next start recovers the WAL as after a crash.
            LOG.warning("the WAL gets no end mark, because a thread did not end");
            return;
        }
        if (handoff.isPresent()) {
            handoff.get().close();
        }
        outputs.close();
        if (copy.isPresent()) {
            copy.get().close();
        }
        if (archive.isPresent()) {
            archive.get().close();
        }
        node.close();
        // Stopped last, because they do not use the WAL's files and need not delay its end.
        archive.ifPresent(ArchiveComponent::stopShipper);
        archive.ifPresent(ArchiveComponent::stopIndex);
        losses.ifPresent(watch -> watch.awaitStop(limit.get()));
        loops.stop("output-loss-watch", limit.get());
    }

    private void awaitFollowers() {
        try {
            while (followers.stream().anyMatch(this::isWorthWaitingFor)
                    && wiring.stopWatch().timeToFlush().isPositive()) {
                TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        followers.stream()
                .filter(follower -> follower.lagBytes() > 0)
                .forEach(follower -> LOG.log(
                        Level.INFO,
                        "follower continues at the next start: follower={0} lag_bytes={1}",
                        new Object[] {follower.name(), follower.lagBytes()}));
    }

    /// A stalled archive needs an operator or the next day, so a stop does not wait for it, nor for a failing output.
    private boolean isWorthWaitingFor(Follower follower) {
        boolean isStalled = archive.filter(own -> own.follower().equals(follower) && own.isStalled()).isPresent();
        boolean isGivenUp = requireNonNull(awaitedAtStop.get(follower)).isGivenUp();
        return follower.lagBytes() > 0 && !isStalled && !isGivenUp && !outputs.isFailing(follower);
    }
}
