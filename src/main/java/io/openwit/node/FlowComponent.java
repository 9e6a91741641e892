package io.openwit.node;

import io.openwit.admin.AdminPath;
import io.openwit.admin.console.flow.FlowPage;
import io.openwit.admin.console.flow.FlowParts;
import io.openwit.admin.console.flow.FlowWatch;
import io.openwit.admin.console.flow.HistoryPage;
import io.openwit.admin.console.flow.NodesPage;
import io.openwit.admin.console.flow.TenantsPage;
import io.openwit.base.keys.NodeSettings;
import io.openwit.base.model.TenantId;
import io.openwit.base.postgres.PostgresSettings;
import io.openwit.base.process.Release;
import io.openwit.base.process.Wiring;
import io.openwit.door.DoorSettings;
import io.openwit.door.http.HttpSettings;
import io.openwit.door.kafka.KafkaSettings;
import io.openwit.follower.Following;
import io.openwit.gateway.Gateway;
import io.openwit.gateway.access.AccessSettings;
import io.openwit.gateway.limits.Quota;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/// Samples the flow of rows through this process, and shows it on the admin port.
///
/// The gateway starts after the pages, so it can be shown at any time. The ingest node is shown before [#start].
final class FlowComponent {
    private static final String LOOP = "flow-watch";

    private final Wiring wiring;
    private final Supplier<Map<TenantId, Quota>> quotas;
    private final Instant started;
    private Optional<IngestComponent> ingest = Optional.empty();
    private volatile Optional<Gateway> gateway = Optional.empty();

    FlowComponent(Wiring wiring, Supplier<Map<TenantId, Quota>> quotas) {
        this.wiring = wiring;
        this.quotas = quotas;
        started = Instant.EPOCH.plusNanos(wiring.clocks().wallNanos());
    }

    void show(IngestComponent own) {
        ingest = Optional.of(own);
    }

    void show(GatewayComponent own) {
        gateway = Optional.of(own.gateway());
    }

    /// @param postgres empty if this node uses none
    void start(AdminComponent admin, ClusterComponent cluster, Optional<MetadataComponent> postgres) {
        boolean hasGateway = wiring.role().hasGateway();
        FlowParts parts = new FlowParts(
                hasGateway,
                ingest.map(own -> own.node().wal()),
                ingest.map(own -> own.followers().collect(Following::parts)).orElse(List.of()),
                admin.hasStorage(),
                quotas,
                tenant -> gateway.map(own -> own.connections(tenant)).orElse(0L));
        FlowWatch watch = new FlowWatch(parts, cluster.state()::state, wiring.clocks(), wiring.telemetry());
        FlowPage.Facts facts = new FlowPage.Facts(
                Release.version(),
                started,
                wiring.get(AccessSettings.AUTHENTICATION),
                wiring.get(KafkaSettings.KAFKA_BROKERS).filter(_ -> hasGateway && wiring.get(DoorSettings.KAFKA_ENABLED)),
                ingest.isPresent(),
                hasGateway || ingest.isPresent(),
                wiring.tls().door(HttpSettings.HTTP_TLS).isPresent());
        admin.show(AdminPath.FLOW, new FlowPage(watch, facts, () -> admin.status(cluster)));
        admin.show(AdminPath.FLOW_HISTORY, new HistoryPage(watch));
        admin.show(AdminPath.FLOW_NODES, new NodesPage(otherNodes(postgres), wiring.clocks()));
        if (hasGateway) {
            admin.show(AdminPath.TENANTS, new TenantsPage(watch));
        }
        wiring.loops().start(LOOP, watch);
    }

    /// An embedded Postgres has no other nodes.
    private NodesPage.Source otherNodes(Optional<MetadataComponent> postgres) {
        return postgres.isEmpty() || wiring.get(PostgresSettings.POSTGRES).isEmpty()
                ? List::of
                : () -> postgres.get().backlogs().except(wiring.get(NodeSettings.NODE_ID_KEY));
    }

    void stop() {
        wiring.loops().stop(LOOP, wiring.stopTimeout());
    }
}
