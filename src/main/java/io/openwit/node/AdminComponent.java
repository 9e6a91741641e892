package io.openwit.node;

import io.openwit.admin.AdminPath;
import io.openwit.admin.AdminServer;
import io.openwit.admin.NodeStatus;
import io.openwit.admin.api.BatchPages;
import io.openwit.admin.api.Credentials;
import io.openwit.admin.api.ImportPages;
import io.openwit.admin.api.KafkaPages;
import io.openwit.admin.api.KeptLetters;
import io.openwit.admin.api.LetterPages;
import io.openwit.admin.api.LetterPrinter;
import io.openwit.admin.api.RefusedBatches;
import io.openwit.admin.api.RefusedInput;
import io.openwit.admin.api.RepairPage;
import io.openwit.admin.api.SchemaPage;
import io.openwit.admin.api.SqlAnswers;
import io.openwit.admin.console.flow.FlowPage;
import io.openwit.admin.console.flow.FlowParts;
import io.openwit.admin.console.flow.FlowWatch;
import io.openwit.admin.console.flow.HistoryPage;
import io.openwit.admin.console.flow.NodesPage;
import io.openwit.admin.console.flow.TenantsPage;
import io.openwit.admin.console.rejects.RejectPages;
import io.openwit.admin.console.tail.TailPage;
import io.openwit.base.keys.NodeSettings;
import io.openwit.base.model.MemberState;
import io.openwit.base.model.NodeId;
import io.openwit.base.model.TenantId;
import io.openwit.base.postgres.PostgresSettings;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.Loops;
import io.openwit.base.process.Wiring;
import io.openwit.cluster.OtherStorage;
import io.openwit.config.AdminSettings;
import io.openwit.door.http.HttpSettings;
import io.openwit.follower.Following;
import io.openwit.follower.metastore.BatchFinder;
import io.openwit.gateway.Gateway;
import io.openwit.gateway.limits.Quota;
import io.openwit.storage.StorageNode;
import io.openwit.storage.lake.Lake;
import io.openwit.storage.lake.repair.LakeRepair;
import io.openwit.storage.publish.LakeWatch;
import io.openwit.wal.ingest.IngestSettings;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/// Connects the admin port to the components of this process, and samples the flow of rows through them.
///
/// [#open] comes first. The gateway and Kafka are shown after [#endStart], and all other components before it.
final class AdminComponent {
    private final Wiring wiring;
    private final NodeId self;
    private final Instant started;
    private final List<KeptLetters> letters = new ArrayList<>();
    private Optional<AdminServer> server = Optional.empty();
    private Optional<RejectPages> rejects = Optional.empty();
    private Optional<IngestComponent> ingest = Optional.empty();
    private volatile Optional<Gateway> gateway = Optional.empty();
    private boolean hasStorage;

    AdminComponent(Wiring wiring) {
        this.wiring = wiring;
        self = wiring.get(NodeSettings.NODE_ID_KEY);
        started = Instant.EPOCH.plusNanos(wiring.clocks().wallNanos());
    }

    /// Opens the port. Until [#endStart] it serves only metrics and health.
    void open(Credentials credentials, ClusterComponent cluster) throws CommandException {
        AdminServer opening = new AdminServer(
                wiring.config(), credentials.ofAdminPort(), () -> status(cluster), wiring.telemetry(),
                wiring.virtualThreads());
        server = Optional.of(opening);
        String host = wiring.get(AdminSettings.ADMIN_BIND);
        wiring.doors().open("admin", AdminSettings.ADMIN_PORT, host, wiring.get(AdminSettings.ADMIN_PORT), () -> {
            opening.start();
            return opening.port();
        });
    }

    AdminServer routes() {
        return server.orElseThrow();
    }

    void show(StorageNode storage, ClusterComponent cluster) {
        hasStorage = true;
        OtherStorage others = new OtherStorage(self, cluster.members(), storage::otherEndpoints);
        routes().add(
                AdminPath.QUERY, new SqlAnswers(storage.sql(), storage.hasLake() ? Optional::empty : others::warning));
        new ImportPages(storage.lakeImport(), wiring.telemetry()).addTo(routes());
    }

    void show(StorageNode storage, Lake lake) {
        LakeRepair repair = new LakeRepair(lake, storage.foreignBatches(), wiring.virtualThreads(), wiring.clocks());
        routes().add(AdminPath.LAKE_REPAIR, question -> {
            // The event comes first, because a repair that fails halfway has had an effect too.
            wiring.telemetry().audit().repairOrdered(question.client());
            // This node may not have noticed the restore yet.
            storage.lakeWatch().ifPresent(LakeWatch::round);
            return RepairPage.of(repair.run());
        });
    }

    void show(IngestComponent own) {
        ingest = Optional.of(own);
        BatchFinder finder = new BatchFinder(own.metadata().database());
        new BatchPages(finder::find, finder::search).addTo(routes());
        LetterPrinter printer = new LetterPrinter();
        own.letters().forEach(kind -> letters.add(new RefusedBatches(kind, printer)));
        routes().add(AdminPath.TAIL, new TailPage(own.node().wal(), own.node().fingerprintKey(), wiring.clocks(),
                Runtime.getRuntime().availableProcessors()));
    }

    void show(RefusedInput refused) {
        letters.addAll(refused.letters());
    }

    void show(GatewayComponent own) {
        gateway = Optional.of(own.gateway());
        routes().add(AdminPath.SCHEMAS, new SchemaPage(own.gateway().schemas()::of));
        rejects.orElseThrow().follow(own.gateway().dryRun(), own::config, routes());
    }

    void show(KafkaDoor door) {
        routes().add(AdminPath.KAFKA, new KafkaPages(wiring.config(), door::status));
    }

    /// @param postgres empty if this node uses none
    /// @return the thread that takes the samples
    Loops.Group watchFlow(
            ClusterComponent cluster, Optional<MetadataComponent> postgres, Supplier<Map<TenantId, Quota>> quotas) {
        FlowParts parts = new FlowParts(
                wiring.role().hasGateway(),
                ingest.map(own -> own.node().wal()),
                ingest.map(own -> own.followers().collect(Following::parts)).orElse(List.of()),
                hasStorage,
                quotas,
                tenant -> gateway.map(own -> own.connections(tenant)).orElse(0L));
        FlowWatch watch = new FlowWatch(parts, cluster.state()::state, wiring.clocks(), wiring.telemetry());
        boolean hasHttpTls = wiring.tls().door(HttpSettings.HTTP_TLS).isPresent();
        routes().add(AdminPath.FLOW, new FlowPage(watch, wiring.config(), started, hasHttpTls, () -> status(cluster)));
        routes().add(AdminPath.FLOW_HISTORY, new HistoryPage(watch));
        routes().add(AdminPath.FLOW_NODES, new NodesPage(otherNodes(postgres), wiring.clocks()));
        if (parts.hasGateway()) {
            routes().add(AdminPath.TENANTS, new TenantsPage(watch));
        }
        Loops.Group thread = wiring.threads();
        thread.start("flow-watch", watch.job());
        return thread;
    }

    /// An embedded Postgres has no other nodes.
    private NodesPage.Source otherNodes(Optional<MetadataComponent> postgres) {
        return postgres.isEmpty() || wiring.get(PostgresSettings.POSTGRES).isEmpty()
                ? List::of
                : () -> postgres.get().backlogs().except(self);
    }

    /// Serves all paths from here on.
    void endStart(ClusterComponent cluster) {
        if (!letters.isEmpty()) {
            new LetterPages(List.copyOf(letters)).addTo(routes());
            rejects = Optional.of(new RejectPages(letters, wiring.config(), wiring.clocks()));
            rejects.get().addTo(routes());
        }
        cluster.addPagesTo(routes());
        routes().endStart();
    }

    /// A second call does nothing.
    void close() {
        server.ifPresent(AdminServer::close);
    }

    private NodeStatus status(ClusterComponent cluster) {
        MemberState state = cluster.state().state();
        return new NodeStatus(
                state == MemberState.READY,
                state.label(),
                cluster.drain().explain(),
                self.value(),
                wiring.role().label(),
                wiring.doors().addresses(),
                wiring.get(IngestSettings.WAL_SYNC),
                NodeStatus.standing(wiring.telemetry().alarms()));
    }
}
