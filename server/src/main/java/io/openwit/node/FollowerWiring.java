package io.openwit.node;

import io.openwit.admin.api.SourceTokenChecker;
import io.openwit.admin.erase.BucketErasureCoordinator;
import io.openwit.admin.erase.WalEraser;
import io.openwit.archive.ArchiveSettings;
import io.openwit.archive.service.ArchiveService;
import io.openwit.cluster.StartEpochFinder;
import io.openwit.config.check.ConfiguredOutputs;
import io.openwit.config.check.DeriveConfigFactory;
import io.openwit.config.check.LakeConfigCheck;
import io.openwit.config.check.MemoryPlan;
import io.openwit.config.check.ResendConnectionOptions;
import io.openwit.config.check.StorageEndpointConfigReader;
import io.openwit.derive.DeriveService;
import io.openwit.disk.Disk;
import io.openwit.disk.FileSystemDisk;
import io.openwit.erase.ErasureBucket;
import io.openwit.flight.LostRowsNotice;
import io.openwit.handoff.NamedStorageEndpoint;
import io.openwit.handoff.deadletter.RecipientDeadLetterService;
import io.openwit.handoff.deadletter.RecipientDeadLetters;
import io.openwit.handoff.service.StorageHandoffService;
import io.openwit.ingest.IngestConfig;
import io.openwit.ingest.IngestNode;
import io.openwit.keys.Config;
import io.openwit.loss.LossWatchService;
import io.openwit.metastore.ArchiveTables;
import io.openwit.metastore.MetastoreService;
import io.openwit.metastore.MetastoreWriter;
import io.openwit.metastore.NodeBatchQuery;
import io.openwit.metastore.NodeStartRecord;
import io.openwit.metastore.PostgresEraser;
import io.openwit.model.NodeId;
import io.openwit.objects.ObjectStore;
import io.openwit.output.OutputService;
import io.openwit.process.CommandException;
import io.openwit.process.Wiring;
import io.openwit.stepper.TaskMailbox;
import io.openwit.wal.FollowerCursor;
import io.openwit.wal.Wal;
import io.openwit.wal.follower.FollowerLifecycle;
import io.openwit.wal.follower.FollowerService;
import io.openwit.wal.follower.ReportedFollowerPosition;
import io.openwit.wal.follower.SuspendedFollowerService;
import io.openwit.walcopy.WalCopyService;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.logging.Logger;

/// Builds the [FollowerService]s of a node from its configuration, and connects them with each other. It is the one
/// place that lists them.
///
/// Design note: the followers are joined by hand. The copy needs the recipients, and Postgres needs all positions; a
/// registry would hide that order.
final class FollowerWiring {
    private static final Logger LOG = Logger.getLogger(FollowerWiring.class.getName());

    private final Wiring wiring;
    private final Supplier<Config> present;
    private final Supplier<Set<NodeId>> liveIngestNodes;
    private final Disk disk = new FileSystemDisk();
    private final PostgresComponent metadata;
    private final StorageHandoffService.Target target;
    private final Optional<ObjectStore> ofArchive;
    private final Optional<WalCopyService.Context> ofCopy;

    /// The followers of an open WAL.
    ///
    /// @param deadLetters the batches that the followers could not deliver
    /// @param replacedBy and `askedNanos` tell what Postgres knows of a later start of this node, and since when
    record Open(
            FollowerLifecycle all, Supplier<List<RecipientDeadLetters>> deadLetters,
            Supplier<List<OutputService.Open>> outputs,
            Supplier<Optional<String>> replacedBy, LongSupplier askedNanos, Supplier<LostRowsNotice> lostRows) {}

    /// Opens the buckets, which a start asks before it opens the WAL.
    ///
    /// @param present gives the configuration with the outputs of the file
    /// @param storage empty if batches go to the configured endpoints
    FollowerWiring(
            Wiring wiring, Supplier<Config> present, PostgresComponent metadata, Optional<StorageComponent> storage,
            BucketErasureCoordinator buckets, ObjectStoreComponent objects, Supplier<Set<NodeId>> liveIngestNodes)
            throws CommandException, IOException {
        this.wiring = wiring;
        this.present = present;
        this.liveIngestNodes = liveIngestNodes;
        this.metadata = metadata;
        target = new StorageHandoffService.Target(
                storage.map(own -> List.of(new NamedStorageEndpoint(NamedStorageEndpoint.ONLY, own.endpoint())))
                        .orElseGet(() -> StorageEndpointConfigReader.of(wiring.config())),
                storage.map(StorageComponent::inside));
        ofArchive = buckets.open(ErasureBucket.Kind.ARCHIVE, objects::open);
        Supplier<OptionalLong> oldestStaging =
                () -> storage.map(own -> own.node().oldestStagingNanos()).orElse(OptionalLong.empty());
        ofCopy = buckets.open(ErasureBucket.Kind.COPY, objects::open)
                .map(store -> new WalCopyService.Context(store, oldestStaging));
        if (ofCopy.isPresent() && storage.isPresent() && !LakeConfigCheck.isOn(wiring.config())) {
            LOG.warning("storage is on the disk of the WAL, so processing.wal.copy.url saves only the rows of the last"
                    + " processing.wal.copy.keep_seconds; set lake.warehouse or archive.url to save the others");
        }
    }

    /// The highest epoch of this node that any place behind the followers knows.
    long lastEpoch(NodeId node, boolean hasWal) throws CommandException, IOException, InterruptedException {
        long known = new StartEpochFinder(wiring.config(), disk, ArchiveService.directory(wiring), wiring.clocks())
                .floor(hasWal, metadata.lastEpoch(node, hasWal), () -> epochsInStorage(node));
        return Math.max(known, ofCopy.isPresent() ? WalCopyService.lastEpoch(wiring, ofCopy.get()) : 0);
    }

    List<OptionalLong> epochsInStorage(NodeId node) throws InterruptedException {
        return StorageHandoffService.epochs(wiring, target, node);
    }

    /// Opens the followers, before the writer's first step.
    ///
    /// @param writer runs tasks between the groups of the WAL's writer
    Open open(IngestNode node, IngestConfig config, boolean hadWal, TaskMailbox writer, ErasureComponent erasure)
            throws IOException, CommandException {
        Wal wal = node.wal();
        RecipientDeadLetterService deadLetters = new RecipientDeadLetterService(wiring, disk, erasure.erasures());
        OutputService outputs = new OutputService(
                wiring, disk, node,
                () -> new ConfiguredOutputs(present.get(), wiring.clocks(), wiring.telemetry()), deadLetters,
                metadata.database(), liveIngestNodes);
        Optional<StorageHandoffService> storage = StorageHandoffService.open(
                wiring, disk, node, target, deadLetters, wiring.get(ArchiveSettings.ARCHIVE_ENABLED));
        ArchiveTables index = new ArchiveTables(metadata.database(), node.node(), node.epoch());
        FollowerService archive = ArchiveService.open(wiring, disk, wal, ofArchive, index);
        Optional<WalCopyService> copy = WalCopyService.open(wiring, disk, ofCopy, node, storage, outputs);
        FollowerCursor toPostgres = wal.follower(MetastoreService.NAME, false);
        LossWatchService losses = new LossWatchService(
                wiring, disk, node, hadWal, new NodeBatchQuery(metadata.database(), node.node(), node.epoch()),
                copy.map(WalCopyService::recovery));
        if (storage.isPresent()) {
            Optional<Path> ownToken = Optional.of(wiring.directory().resolve(SourceTokenChecker.OWN_TOKEN_FILE));
            losses.watchStorage(
                    storage.get(), toPostgres, Optional.of(index).filter(_ -> !metadata.isNew()),
                    ResendConnectionOptions.of(wiring.config(), ownToken.filter(disk::exists)));
            storage.get().knownEndpoints().forEach(to -> erasure.add(storage.get().config(to)));
        }
        if (!outputs.started().isEmpty()) {
            losses.watchOutputs();
        }

        // They stop in this order: the dead letters after the handoffs that write them, and the metastore last, because
        // it reports the positions of the others.
        List<FollowerService> all = new ArrayList<>();
        copy.ifPresent(all::add);
        storage.ifPresent(all::add);
        DeriveConfigFactory ofDerive = new DeriveConfigFactory(MemoryPlan.heapOfProcess());
        DeriveService derive =
                new DeriveService(wiring, disk, node, config.wal().segmentBytes(), ofDerive.wanted(wiring.config()));
        outputs.alsoRun(() -> derive.follow(ofDerive.wanted(present.get())));
        all.addAll(List.of(outputs, deadLetters, archive, derive, losses));
        Supplier<List<ReportedFollowerPosition>> positions =
                () -> all.stream().flatMap(each -> each.positions().stream()).toList();
        MetastoreWriter metastore = new MetastoreWriter(
                metadata.batches(), toPostgres,
                new NodeStartRecord(
                        node.node(), node.epoch(), node.incarnation(), !hadWal, wal.durable().bytes(),
                        outputs.started()),
                positions.get(),
                frame -> storage.map(own -> own.followerOf(frame)).orElse(ReportedFollowerPosition.ALL_OUTPUTS),
                deadLetters::failed, outputs.gaps(), wiring.clocks(), wiring.randomOfOneThread(), wiring.telemetry());
        outputs.observe(walEnd -> metastore
                .recordOutputs(new MetastoreWriter.ChangedOutputs(outputs.started(), walEnd, positions.get(),
                        outputs.gaps())));
        all.add(new MetastoreService(
                wiring, metastore, new PostgresEraser(metadata.database(), wal, toPostgres), metadata::isStarting));
        if (wiring.config().isIsolated()) {
            all.add(SuspendedFollowerService.besides(all, wal));
        }

        WalEraser ofWal = new WalEraser(node, writer, copy.map(WalCopyService::sweeper));
        erasure.erasures().cutAt(ofWal);
        erasure.erasures().add(ofWal);
        return new Open(
                new FollowerLifecycle(all, wiring.shutdownDeadline(), wiring.clocks()), deadLetters::kinds,
                outputs::open,
                metastore::replacedBy, metastore::askedNanos, losses::lostRows);
    }
}
