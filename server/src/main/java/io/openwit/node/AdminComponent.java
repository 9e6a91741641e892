package io.openwit.node;

import io.openwit.admin.AdminPath;
import io.openwit.admin.AdminRouteException;
import io.openwit.admin.AdminServer;
import io.openwit.admin.NodeReadiness;
import io.openwit.admin.api.BatchDeadLetterService;
import io.openwit.admin.api.BatchLookupPages;
import io.openwit.admin.api.BatchTraceLookup;
import io.openwit.admin.api.DeadLetterPages;
import io.openwit.admin.api.DeadLettersOfKind;
import io.openwit.admin.api.KafkaStatusPages;
import io.openwit.admin.api.LakeForgetPage;
import io.openwit.admin.api.LakeImportPages;
import io.openwit.admin.api.LakeRepairPage;
import io.openwit.admin.api.RejectedBatchPrinter;
import io.openwit.admin.api.RejectedInputRecorder;
import io.openwit.admin.api.SearchPages;
import io.openwit.admin.api.SeenSchemaPage;
import io.openwit.admin.api.SourceTokenChecker;
import io.openwit.admin.api.SqlQueryPage;
import io.openwit.admin.console.cost.CostPages;
import io.openwit.admin.console.health.ClusterHealthPage;
import io.openwit.admin.console.health.ClusterMonitor;
import io.openwit.admin.console.health.ConfigDigests;
import io.openwit.admin.console.health.NodeReporter;
import io.openwit.admin.console.rejects.DeadLetterConsolePages;
import io.openwit.admin.console.tail.TailPage;
import io.openwit.admin.console.verdict.ClusterFlowPage;
import io.openwit.admin.console.verdict.FlowHistoryPage;
import io.openwit.admin.console.verdict.FlowPage;
import io.openwit.admin.console.verdict.FlowSampler;
import io.openwit.admin.console.verdict.PipelineStages;
import io.openwit.admin.console.verdict.TenantTrafficPage;
import io.openwit.cluster.OtherStorageNodes;
import io.openwit.cluster.gossip.ReportExchange;
import io.openwit.config.AdminSettings;
import io.openwit.config.check.ContainerMemoryLimit;
import io.openwit.config.check.KeyAdvice;
import io.openwit.config.check.UnusedCores;
import io.openwit.gateway.Gateway;
import io.openwit.gateway.access.ReloadedTokensFile;
import io.openwit.gateway.limits.Quota;
import io.openwit.handoff.HandoffSettings;
import io.openwit.ingest.IngestSettings;
import io.openwit.job.Job;
import io.openwit.keys.Config;
import io.openwit.keys.NodeSettings;
import io.openwit.metastore.PostgresBatchLookup;
import io.openwit.model.MemberState;
import io.openwit.model.NodeId;
import io.openwit.model.TenantId;
import io.openwit.postgres.PostgresSettings;
import io.openwit.process.CommandException;
import io.openwit.process.StepperThreads;
import io.openwit.process.TaskThread;
import io.openwit.process.Wiring;
import io.openwit.source.SourceSettings;
import io.openwit.source.http.HttpSettings;
import io.openwit.storage.StorageNode;
import io.openwit.storage.lake.ledger.StoragePeerTable;
import io.openwit.wal.follower.FollowerService;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Connects the admin port to the components of this process, and samples the flow of rows through them.
///
/// [#open] comes first. The gateway and Kafka are shown after [#endStart], and all other components before it.
final class AdminComponent {
    private static final Duration COUNT_INTERVAL = Duration.ofSeconds(1);

    private final Wiring wiring;
    private final Supplier<Config> present;
    private final Optional<ReloadedTokensFile> tokens;
    private final RejectedBatchPrinter printer = new RejectedBatchPrinter();
    private final NodeId self;
    private final Instant started;
    private final List<DeadLettersOfKind> ofInput = new ArrayList<>();
    private final List<TaskThread> scanThreads = new ArrayList<>();
    private Optional<AdminServer> server = Optional.empty();
    private Optional<DeadLetterConsolePages> rejects = Optional.empty();
    private volatile Optional<IngestComponent> ingest = Optional.empty();
    private volatile Optional<Gateway> gateway = Optional.empty();
    private volatile Optional<KafkaComponent> kafka = Optional.empty();
    private Runnable lastReport = () -> {};
    private boolean hasStorage;

    /// @param present gives the configuration with the rules and the outputs that are in force
    /// @param tokens of the clients; empty if this node reads none
    AdminComponent(Wiring wiring, Supplier<Config> present, Optional<ReloadedTokensFile> tokens) {
        this.wiring = wiring;
        this.present = present;
        this.tokens = tokens;
        self = wiring.get(NodeSettings.NODE_ID_KEY);
        started = Instant.EPOCH.plusNanos(wiring.clocks().wallNanos());
    }

    /// Opens the port. Until [#endStart] it serves only metrics and health.
    void open(SourceTokenChecker credentials, ClusterComponent cluster) throws CommandException {
        AdminServer opening = new AdminServer(
                wiring.config(), credentials.ofAdminPort(), () -> status(cluster), wiring.telemetry(),
                wiring.virtualThreads());
        server = Optional.of(opening);
        String host = wiring.get(AdminSettings.ADMIN_BIND);
        wiring.ports().open("admin", AdminSettings.ADMIN_PORT, host, wiring.get(AdminSettings.ADMIN_PORT), () -> {
            opening.start();
            return opening.port();
        });
    }

    AdminServer routes() {
        return server.orElseThrow();
    }

    void show(StorageNode storage, ClusterComponent cluster) {
        hasStorage = true;
        OtherStorageNodes others = new OtherStorageNodes(self, cluster.members(), storage::otherEndpoints);
        SqlQueryPage sql = new SqlQueryPage((statement, visible, sink) -> {
            // The alarm of this process counts at once, and not only after the next lookup.
            ingest.ifPresent(own -> storage.noteLostRows(own.lostRows()));
            storage.sql().query(statement, visible, sink);
        }, () -> storage.hasLake() ? Optional.empty() : others.warning());
        routes().add(AdminPath.QUERY, sql);
        new SearchPages(sql, storage.slicer(), wiring.clocks()).addTo(routes());
        new LakeImportPages(storage.lakeImport(), wiring.telemetry()).addTo(routes());
    }

    /// @param storage has a lake
    void showLake(StorageNode storage, StoragePeerTable peers) {
        routes().add(AdminPath.LAKE_REPAIR, question -> {
            // The event comes first, because a repair that fails halfway has had an effect too.
            wiring.telemetry().audit().repairOrdered(question.client());
            return LakeRepairPage.of(storage.repairLake());
        });
        routes().add(AdminPath.LAKE_FORGET, question -> {
            NodeId node = new NodeId(question.body().strip());
            peers.forget(node);
            wiring.telemetry().audit().lakeNodeForgotten(node.value(), question.client());
            return new LakeForgetPage(node.value());
        });
    }

    void show(IngestComponent own) {
        ingest = Optional.of(own);
        PostgresBatchLookup finder = new PostgresBatchLookup(own.metadata().database());
        BatchTraceLookup traces = new BatchTraceLookup(own.node().wal(), wiring.telemetry().spans());
        new BatchLookupPages(finder::find, finder::search, traces::find).addTo(routes());
        new CostPages(wiring, own::outputs, finder::find, name -> {
            scanThreads.add(new TaskThread(name));
            return scanThreads.getLast();
        }).addTo(routes());
        routes().add(AdminPath.TAIL, new TailPage(own.node().wal(), own.node().fingerprintKey(), wiring.clocks(),
                Runtime.getRuntime().availableProcessors()));
    }

    void show(RejectedInputRecorder rejected) {
        ofInput.addAll(rejected.letters());
    }

    /// The kinds of dead letters change with the outputs.
    private List<DeadLettersOfKind> deadLetters() {
        List<DeadLettersOfKind> all = new ArrayList<>();
        ingest.ifPresent(own -> own.letters().forEach(kind -> all.add(new BatchDeadLetterService(kind, printer))));
        all.addAll(ofInput);
        return all;
    }

    void show(GatewayComponent own) {
        gateway = Optional.of(own.gateway());
        routes().add(AdminPath.SCHEMAS, new SeenSchemaPage(own.gateway().rules().schemas()::of));
        rejects.orElseThrow().follow(own.gateway().rules().dryRun(), own.gateway().rules().watch(), present, routes());
    }

    void show(KafkaComponent source) {
        kafka = Optional.of(source);
        routes().add(AdminPath.KAFKA, new KafkaStatusPages(wiring.config(), source::status));
    }

    /// @param postgres empty if this node uses none
    /// @return the thread that takes the samples
    StepperThreads.Group watchFlow(
            ClusterComponent cluster, Optional<PostgresComponent> postgres, Supplier<Map<TenantId, Quota>> quotas) {
        PipelineStages parts = new PipelineStages(
                wiring.role().hasGateway(),
                ingest.map(own -> own.node().wal()),
                () -> ingest.map(own -> own.followers().collect(FollowerService::descriptions)).orElse(List.of()),
                hasStorage,
                quotas,
                tenant -> gateway.map(own -> own.admission().connections(tenant)).orElse(0L));
        OptionalLong container = ContainerMemoryLimit.limitBytes();
        int processors = Runtime.getRuntime().availableProcessors();
        Optional<UnusedCores> unusedCores = UnusedCores.ofProcess(wiring.config());
        FlowSampler sampler =
                new FlowSampler(parts, () -> new KeyAdvice(present.get(), container, processors, unusedCores),
                        cluster.state()::state, wiring.clocks(), wiring.telemetry());
        Optional<ReportExchange> reports = cluster.reports();
        ClusterMonitor monitor = new ClusterMonitor(
                cluster.page()::members, node -> reports.flatMap(others -> others.find(node)),
                (text, isLast) -> reports.ifPresent(others -> others.send(text, isLast)),
                wiring.tls().server(AdminSettings.ADMIN_TLS).isPresent(), wiring.clocks());
        ClusterHealthPage health = show(monitor);
        boolean hasHttpTls = wiring.tls().server(HttpSettings.HTTP_TLS).isPresent();
        routes().add(AdminPath.FLOW,
                new FlowPage(sampler, wiring.config(), started, hasHttpTls,
                        unusedCores.map(UnusedCores::note).stream().toList(), () -> status(cluster),
                        caller -> reports.map(_ -> health.verdict(caller))));
        routes().add(AdminPath.FLOW_HISTORY, new FlowHistoryPage(sampler));
        routes().add(AdminPath.FLOW_NODES, new ClusterFlowPage(otherNodes(postgres), wiring.clocks()));
        if (parts.hasGateway()) {
            routes().add(AdminPath.TENANTS, new TenantTrafficPage(sampler));
        }
        StepperThreads.Group thread = wiring.threads();
        NodeReporter reporter =
                new NodeReporter(monitor, () -> sharedSettings(cluster), wiring.clocks(), wiring.telemetry().alarms());
        thread.start("flow-watch", sampler.job(() -> reporter.report(sampler.summary(sources()), false)));
        if (reports.isPresent() && !deadLetters().isEmpty()) {
            thread.start("dead-letter-count",
                    Job.every(COUNT_INTERVAL, wiring.clocks(), () -> reporter.countDeadLetters(deadLetters())));
        }
        lastReport = () -> reports.ifPresent(_ -> {
            sampler.sample();
            reporter.report(sampler.summary(sources()), true);
        });
        return thread;
    }

    private Optional<ConfigDigests.Inputs> sharedSettings(ClusterComponent cluster) {
        Optional<String> kafkaCluster = kafka.flatMap(KafkaComponent::clusterId);
        return cluster.secret().map(secret -> new ConfigDigests.Inputs(
                present.get(), tokens.map(ReloadedTokensFile::current), kafkaCluster, secret));
    }

    private ClusterHealthPage show(ClusterMonitor monitor) {
        ClusterHealthPage health = new ClusterHealthPage(monitor);
        routes().add(AdminPath.CLUSTER_HEALTH, health);
        if (ingest.isEmpty()) {
            List.of(AdminPath.BATCH, AdminPath.BATCHES).forEach(path -> routes().add(path, request -> {
                throw health.referToIngestNode(request);
            }));
        }
        if (!hasStorage) {
            List.of(AdminPath.QUERY, AdminPath.SLICES, AdminPath.TRACE).forEach(path -> routes().add(path, _ -> {
                throw explainNoStorage(health);
            }));
        }
        return health;
    }

    /// Tells a query which setting has turned storage off on a node with a WAL, or else which node has storage.
    private AdminRouteException explainNoStorage(ClusterHealthPage health) {
        Config config = wiring.config();
        if (ingest.isEmpty() || config.get(HandoffSettings.HANDOFF_ENABLED)) {
            return health.referToStorageNode();
        }
        String cause = config.where(HandoffSettings.HANDOFF_ENABLED).startsWith("--forward")
                ? "it was started with --forward; add --set handoff.enabled=true to store its rows too"
                : "handoff.enabled is false";
        return AdminRouteException.unknown("this node has no storage, because " + cause);
    }

    private List<String> sources() {
        boolean hasKafka = wiring.role().hasGateway() && wiring.get(SourceSettings.KAFKA_ENABLED);
        return Stream.of("grpc", "http", "kafka")
                .filter(name -> name.equals("kafka") ? hasKafka : wiring.ports().addresses().containsKey(name))
                .toList();
    }

    /// Tells the other members which rows stay in the WAL. Call this when its followers have stopped.
    void sendLastReport() {
        lastReport.run();
    }

    /// An embedded Postgres has no other nodes.
    private ClusterFlowPage.Source otherNodes(Optional<PostgresComponent> postgres) {
        return postgres.isEmpty() || wiring.get(PostgresSettings.POSTGRES).isEmpty()
                ? List::of
                : () -> postgres.get().backlogs().except(self);
    }

    /// Serves all paths from here on.
    void endStart(ClusterComponent cluster) {
        if (!deadLetters().isEmpty()) {
            new DeadLetterPages(this::deadLetters).addTo(routes());
            rejects = Optional.of(new DeadLetterConsolePages(this::deadLetters, wiring.config(), wiring.clocks()));
            rejects.get().addTo(routes());
        }
        cluster.addPagesTo(routes());
        routes().endStart();
    }

    /// A second call does nothing.
    void close() {
        server.ifPresent(AdminServer::close);
        // A scan only reads, and ends by itself when its viewer has gone.
        scanThreads.forEach(thread -> thread.stop(Duration.ZERO));
    }

    private NodeReadiness status(ClusterComponent cluster) {
        MemberState state = cluster.state().state();
        boolean isReady = state == MemberState.READY && cluster.state().isReady();
        return new NodeReadiness(
                isReady,
                state == MemberState.READY && !isReady ? "cut off" : state.label(),
                cluster.drain().explain(),
                self.value(),
                wiring.role().label(),
                wiring.ports().addresses(),
                wiring.get(IngestSettings.WAL_SYNC),
                NodeReadiness.standing(wiring.telemetry().alarms()));
    }
}
