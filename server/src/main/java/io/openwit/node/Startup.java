package io.openwit.node;

import io.openwit.admin.api.RejectedInputRecorder;
import io.openwit.admin.api.SourceTokenChecker;
import io.openwit.admin.erase.BucketErasureCoordinator;
import io.openwit.cluster.DrainState;
import io.openwit.cluster.StartEpochFinder;
import io.openwit.config.check.LakeConfigCheck;
import io.openwit.config.check.MemoryPlan;
import io.openwit.config.check.ReloadedConfig;
import io.openwit.erase.ErasureBucket;
import io.openwit.gateway.access.ReloadedTokensFile;
import io.openwit.gateway.access.TokenLookup;
import io.openwit.gateway.limits.Quota;
import io.openwit.handoff.HandoffSettings;
import io.openwit.keys.NodeSettings;
import io.openwit.model.TenantId;
import io.openwit.postgres.MetastoreConfigException;
import io.openwit.process.CommandException;
import io.openwit.process.ProcessSettings;
import io.openwit.process.ShutdownSteps;
import io.openwit.process.StepperThreads;
import io.openwit.process.Wiring;
import io.openwit.reload.InvalidConfigFileException;
import io.openwit.source.SourceSettings;
import io.openwit.storage.LakeThreads;
import io.openwit.storage.config.LakeSettings;
import io.openwit.storage.lake.Lake;
import io.openwit.storage.lake.LakeConfig;
import io.openwit.wal.follower.FollowerService;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Starts the components of a node, with one method for each role. Each step adds the step that stops it, so a node
/// stops in reverse order, also after a start that has failed halfway. Used once, by one thread.
final class Startup {
    private final Wiring wiring;
    private final MemoryPlan memory;
    private final ShutdownSteps announcementSteps;
    private final ShutdownSteps shutdownSteps;
    private final ReloadedConfig reloaded;
    private final SourceTokenChecker credentials;
    private final Optional<TokenLookup> clients;
    private final Supplier<Map<TenantId, Quota>> quotas;
    private final Predicate<String> gateways;
    private final AdminComponent admin;
    private final ErasureComponent erasure;
    private final BucketErasureCoordinator buckets;
    private final ObjectStoreComponent objects;
    private volatile BooleanSupplier readiness = () -> false;
    private LongSupplier followerLag = () -> 0;
    private Optional<PostgresComponent> postgres = Optional.empty();

    /// Reads the configuration file again, the tokens files, and the erasures of earlier starts.
    ///
    /// @param announcementSteps run before all of `shutdownSteps`, and announce the stop
    Startup(Wiring wiring, MemoryPlan memory, ShutdownSteps announcementSteps, ShutdownSteps shutdownSteps)
            throws CommandException, IOException {
        this.wiring = wiring;
        this.memory = memory;
        this.announcementSteps = announcementSteps;
        this.shutdownSteps = shutdownSteps;
        reloaded = new ReloadedConfig(wiring.config(), wiring.telemetry());
        try {
            reloaded.watch(wiring.clocks()).ifPresent(watch -> wiring.loops().start("config-file", watch));
        } catch (InvalidConfigFileException e) {
            throw CommandException.usage(String.valueOf(e.getMessage()), e);
        }
        credentials = new SourceTokenChecker(wiring);
        clients = credentials.ofClients();
        Optional<ReloadedTokensFile> file = credentials.fileOfClients();
        quotas = file.isEmpty() ? Map::of : () -> file.get().current().quotas();
        gateways = credentials.ofGateways();
        erasure = new ErasureComponent(wiring, reloaded::config);
        buckets = new BucketErasureCoordinator(wiring, erasure.erasures());
        admin = new AdminComponent(wiring, reloaded::config, file);
        objects = new ObjectStoreComponent(wiring);
        shutdownSteps.add("objects", objects::stop);
    }

    /// Returns when the node is ready.
    void run() throws CommandException, IOException, InterruptedException {
        ClusterComponent cluster = switch (wiring.role()) {
            case STANDALONE -> standaloneNode();
            case GATEWAY -> gatewayNode();
            case INGEST -> ingestNode();
            case STORAGE -> storageNode();
            case CONTROL -> controlNode();
        };
        cluster.drain().awaitFirstStep();
        cluster.state().markReady();
        announcementSteps.add("readiness", () -> leave(cluster));
    }

    /// Whether the node takes work. Thread-safe, and never blocks.
    boolean isReady() {
        return readiness.getAsBoolean();
    }

    /// Says that the node is not ready, and keeps its ports open for `shutdown.delay_ms`.
    private void leave(ClusterComponent cluster) {
        cluster.announceStop();
        try {
            Thread.sleep(wiring.get(ProcessSettings.SHUTDOWN_DELAY_MS));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /// Gives the bytes of the WAL that the slowest follower has not processed yet; 0 if there is no WAL.
    LongSupplier followerLag() {
        return followerLag;
    }

    /// Empty if this node uses no Postgres.
    Optional<PostgresComponent> postgres() {
        return postgres;
    }

    private ClusterComponent standaloneNode() throws CommandException, IOException, InterruptedException {
        PostgresComponent metadata = beginMetadata();
        ClusterComponent cluster = joinCluster();
        Optional<StorageComponent> storage = Optional.empty();
        if (HandoffSettings.isStorageInside(wiring.config())) {
            Optional<String> ownToken = credentials.drawOwn();
            storage = Optional.of(startStorage(cluster, ownToken));
            if (ownToken.isPresent()) {
                credentials.writeOwn(ownToken.get());
            }
        }
        IngestComponent ingest = startIngest(cluster, metadata, storage);
        RejectedInputRecorder rejected = openRejectedInput();
        showAdminPages(cluster);
        shutdownSteps.add("refused input", rejected::stop);
        // This port closes after the gateway, so the other members have time to learn of the stop.
        openArrowApi(ingest);
        GatewayComponent gateway =
                startGateway(GatewayIngestNodes.ofStandalone(wiring, ingest.node(), cluster.members()), cluster,
                        rejected);
        storage.ifPresent(own -> own.receiveFrom(gateway.gateway()));
        Optional<KafkaComponent> kafka = openClientSources(cluster, gateway, rejected);
        metadata.embedded().ifPresent(EmbeddedPostgresStarter::begin);
        replacePredecessor(cluster, ingest);
        startControl(cluster);
        watchForSuccessor(cluster, ingest, kafka);
        return cluster;
    }

    private ClusterComponent gatewayNode() throws CommandException, IOException, InterruptedException {
        ClusterComponent cluster = joinCluster();
        cluster.refuseSecondNode();
        shutdownSteps.add("drain", cluster.follow(Optional.empty())::stop);
        RejectedInputRecorder rejected = openRejectedInput();
        showAdminPages(cluster);
        shutdownSteps.add("refused input", rejected::stop);
        GatewayIngestNodes nodes = GatewayIngestNodes.open(wiring, cluster.members());
        GatewayComponent gateway = startGateway(nodes, cluster, rejected);
        cluster.drain().waitFor(() -> gateway.gateway().admission().waiting() == 0);
        Optional<KafkaComponent> kafka = openClientSources(cluster, gateway, rejected);
        nodes.updater().ifPresent(routes -> shutdownSteps.add("cut-off", cluster.watchForCutOff(routes, kafka)::stop));
        replacePredecessor(cluster);
        return cluster;
    }

    private ClusterComponent ingestNode() throws CommandException, IOException, InterruptedException {
        PostgresComponent metadata = beginMetadata();
        ClusterComponent cluster = joinCluster();
        IngestComponent ingest = startIngest(cluster, metadata, Optional.empty());
        showAdminPages(cluster);
        openArrowApi(ingest);
        replacePredecessor(cluster, ingest);
        watchForSuccessor(cluster, ingest, Optional.empty());
        return cluster;
    }

    private ClusterComponent storageNode() throws CommandException, IOException, InterruptedException {
        if (LakeConfigCheck.isOn(wiring.config())) {
            var _ = beginMetadata();
        }
        ClusterComponent cluster = joinCluster();
        startStorage(cluster, Optional.empty()).openSql();
        cluster.refuseSecondNode();
        shutdownSteps.add("drain", cluster.follow(Optional.empty())::stop);
        showAdminPages(cluster);
        replacePredecessor(cluster);
        return cluster;
    }

    private ClusterComponent controlNode() throws CommandException, IOException, InterruptedException {
        PostgresComponent metadata = beginMetadata();
        ClusterComponent cluster = joinCluster();
        cluster.refuseSecondNode();
        shutdownSteps.add("drain", cluster.follow(Optional.of(metadata))::stop);
        showAdminPages(cluster);
        if (cluster.canLead()) {
            metadata.awaitPostgres();
        }
        replacePredecessor(cluster);
        startControl(cluster);
        return cluster;
    }

    private PostgresComponent beginMetadata() throws CommandException {
        PostgresComponent metadata = new PostgresComponent(wiring);
        shutdownSteps.add("metadata", metadata::stop);
        postgres = Optional.of(metadata);
        return metadata;
    }

    private ClusterComponent joinCluster() throws CommandException, IOException {
        ClusterComponent cluster = new ClusterComponent(wiring);
        announcementSteps.add("cluster", cluster::announceStop);
        shutdownSteps.add("cluster", cluster::stop);
        readiness = cluster.state()::isReady;
        openAdmin(cluster);
        return cluster;
    }

    /// Announces the epoch, from which on the members ignore earlier starts of this node. Called when the start cannot
    /// fail any more, because an earlier start may only be paused.
    private void replacePredecessor(ClusterComponent cluster, IngestComponent ingest) throws InterruptedException {
        cluster.announceEpoch(ingest.node().epoch());
        ingest.followers().takeOver();
    }

    /// The same for a node without a WAL, which takes its epoch from the clock.
    private void replacePredecessor(ClusterComponent cluster) {
        cluster.announceEpoch(StartEpochFinder.ofClock(wiring.clocks()));
    }

    /// @param ownToken operators restore batches to the storage of this process with it
    private StorageComponent startStorage(ClusterComponent cluster, Optional<String> ownToken)
            throws CommandException, IOException {
        if (!LakeConfigCheck.isOn(wiring.config())) {
            return openStorage(cluster, ownToken, Optional.empty());
        }
        Lake lake = openLake(postgres.orElseThrow());
        LakeThreads threads = new LakeThreads(wiring, lake);
        shutdownSteps.add("lake", threads::stop);
        buckets.turnOn(ErasureBucket.Kind.LAKE, lake.objects());
        threads.start();
        StorageComponent storage = openStorage(cluster, ownToken, Optional.of(lake));
        shutdownSteps.add("lake-maintenance", threads.maintainWith(storage.node(), erasure::add)::run);
        admin.showLake(storage.node(), lake.ledger().peers());
        return storage;
    }

    /// Ends the start if the warehouse, Postgres or the catalog refuses this node, but not if they are only away.
    private Lake openLake(PostgresComponent metadata) throws CommandException {
        Lake lake = Lake.open(wiring.get(NodeSettings.NODE_ID_KEY), new LakeConfig(wiring.config()),
                objects.open(LakeSettings.LAKE_WAREHOUSE), metadata.database(), wiring.clocks());
        if (!metadata.isStarting()) {
            try {
                lake.checkLedger();
            } catch (MetastoreConfigException e) {
                throw PostgresComponent.misconfigured(e);
            }
        }
        lake.checkCatalog();
        return lake;
    }

    private StorageComponent openStorage(ClusterComponent cluster, Optional<String> ownToken, Optional<Lake> lake)
            throws CommandException, IOException {
        StorageComponent storage = new StorageComponent(wiring, memory, lake, credentials.ofSenders(ownToken), erasure);
        shutdownSteps.add("storage", storage::stop);
        admin.show(storage.node(), cluster);
        return storage;
    }

    /// @param storage empty if batches go to the configured endpoints
    private IngestComponent startIngest(ClusterComponent cluster, PostgresComponent metadata,
            Optional<StorageComponent> storage)
            throws CommandException, IOException, InterruptedException {
        cluster.refuseSecondNode();
        FollowerWiring followers = new FollowerWiring(
                wiring, reloaded::config, metadata, storage, buckets, objects, cluster::liveIngestNodes);
        buckets.applyNotes();
        IngestComponent ingest = new IngestComponent(wiring, memory, metadata, followers, gateways, erasure);
        shutdownSteps.add("ingest node", () -> ingest.stop(admin::sendLastReport));
        metadata.noteEpoch(ingest.node().epoch());
        followerLag = ingest.followers()::lagBytes;
        admin.show(ingest);
        cluster.state().countWaiting(ingest.node()::waiting);
        cluster.state().countUse(ingest.node()::usedShare);
        cluster.drain().onChange(ingest.node()::drain);
        cluster.drain().waitFor(() -> ingest.node().waiting() == 0 && ingest.followers().areDrained());
        cluster.drain().nameLaggards(() -> ingest.followers().collect(FollowerService::laggards));
        shutdownSteps.add("drain", cluster.follow(Optional.of(metadata))::stop);
        return ingest;
    }

    private RejectedInputRecorder openRejectedInput() throws IOException {
        RejectedInputRecorder rejected = new RejectedInputRecorder(
                wiring.config(), wiring.deadLetters(), wiring.clocks(), wiring.telemetry(), wiring.threads());
        admin.show(rejected);
        erasure.add(rejected);
        return rejected;
    }

    /// The admin port opens before the start waits for anything, so that it shows the metrics and the alarms meanwhile.
    private void openAdmin(ClusterComponent cluster) throws CommandException {
        shutdownSteps.add("admin address", admin::close);
        admin.open(credentials, cluster);
    }

    /// The other pages come before the gateway, which may wait for its ingest nodes. The port closes after the gateway,
    /// so that an operator can watch the last requests, and before the components that the pages use.
    private void showAdminPages(ClusterComponent cluster) throws IOException {
        buckets.endRestore();
        erasure.start();
        shutdownSteps.add("erasures", erasure::stop);
        shutdownSteps.add("flow", admin.watchFlow(cluster, postgres, quotas)::stop);
        erasure.pages().addTo(admin.routes());
        admin.endStart(cluster);
        shutdownSteps.add("admin pages", admin::close);
    }

    private GatewayComponent startGateway(GatewayIngestNodes nodes, ClusterComponent cluster,
            RejectedInputRecorder rejected)
            throws CommandException {
        // Steps run in reverse order, so the connections close after the gateway, and also if its start fails.
        shutdownSteps.add("gateway", nodes.closing()::run);
        GatewayComponent gateway = new GatewayComponent(wiring, memory, clients, quotas, reloaded, rejected, nodes);
        shutdownSteps.add("gateway", gateway::stop);
        rejected.redriveThrough(gateway.gateway());
        admin.show(gateway);
        cluster.state().countWaiting(gateway.gateway().admission()::waiting);
        cluster.state().countUse(gateway.gateway().admission()::usedShare);
        cluster.state().onReadiness(gateway::ready);
        nodes.updater().ifPresent(cluster.state()::announceRoutes);
        cluster.showOutOfReach(nodes.outOfReach());
        return gateway;
    }

    private void openArrowApi(IngestComponent ingest) throws CommandException {
        ingest.openArrowApi();
        shutdownSteps.add("Arrow API", ingest::closeArrowApi);
    }

    /// @return empty if this node reads no Kafka
    private Optional<KafkaComponent> openClientSources(ClusterComponent cluster, GatewayComponent gateway,
            RejectedInputRecorder rejected)
            throws CommandException {
        gateway.openSources();
        if (!wiring.get(SourceSettings.KAFKA_ENABLED)) {
            return Optional.empty();
        }
        DrainState drain = cluster.drain();
        KafkaComponent source = new KafkaComponent(wiring, gateway.gateway(), rejected.records(), drain.drains());
        shutdownSteps.add("kafka", source::stop);
        admin.show(source);
        drain.onChange(source::drain);
        // An operator may have changed the drain meanwhile.
        source.drain(drain.drains());
        return Optional.of(source);
    }

    private void startControl(ClusterComponent cluster) {
        if (cluster.canLead()) {
            shutdownSteps.add("control plane", cluster.startControl());
        }
    }

    private void watchForSuccessor(ClusterComponent cluster, IngestComponent ingest, Optional<KafkaComponent> kafka) {
        StepperThreads.Group watch = ingest.watchForSuccessor(cluster.members(), () -> {
            cluster.state().leave();
            // The partitions go to other members of the group. Here their records would wait for ever.
            kafka.ifPresent(source -> wiring.virtualThreads().execute(source::stop));
        });
        shutdownSteps.add("successor", watch::stop);
    }
}
