package io.openwit.cluster.routing;

import com.google.common.collect.Maps;
import io.openwit.base.keys.HostPort;
import io.openwit.base.model.BatchConsumer;
import io.openwit.base.model.BatchHeader;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.ClusterView;
import io.openwit.base.model.ClusterView.SeenMember;
import io.openwit.base.model.DuplicateLookup;
import io.openwit.base.model.FingerprintKey;
import io.openwit.base.model.Member;
import io.openwit.base.model.MemberRole;
import io.openwit.base.model.MemberState;
import io.openwit.base.model.NodeId;
import io.openwit.base.model.RoutingTable;
import io.openwit.base.model.RowMask;
import io.openwit.base.stepper.Stepper;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.cluster.control.RoutingPlanner;
import io.openwit.cluster.control.RoutingPlanner.Fitness;
import io.openwit.gateway.IngestNodeRoute;
import io.openwit.gateway.IngestNodeRoutes;
import java.math.BigInteger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Finds the ingest nodes through gossip, keeps a connection to each, and decides which of them take new rows.
///
/// The thread `routing` steps it. The other public methods are thread-safe.
public final class IngestNodeRouteUpdater implements Stepper {
    /// How long a change in the cluster waits at most until it takes effect.
    static final long POLL_NANOS = 250_000_000L;

    /// A node that gossip has not seen for this long is left even if it answers, because new gateways do not know it.
    static final Duration MAX_UNSEEN = Duration.ofSeconds(30);

    private static final Logger LOG = Logger.getLogger(IngestNodeRouteUpdater.class.getName());

    private final Connector connector;
    private final Supplier<ClusterView> cluster;
    private final Telemetry telemetry;
    private final ReroutedDuplicateLookup formerOwners;
    private final KafkaOffsetClaimer claimer;
    private final Clocks clocks;
    private final Map<NodeId, Link> links = new TreeMap<>();
    private long steppedNanos;

    private volatile Map<NodeId, Fitness> fitness = Map.of();
    private volatile Duration silence = Duration.ZERO;
    private volatile @Nullable IngestNodeRoutes routes;
    private volatile @Nullable FingerprintKey key;

    /// Connects to an ingest node, without waiting for it.
    @FunctionalInterface
    public interface Connector {
        Connection open(HostPort address, NodeId expected);
    }

    /// The connection to one ingest node.
    public interface Connection {
        BatchConsumer consumer();

        /// Asks the node which rows of a batch it has, as [DuplicateLookup#recognise] describes. A connection that
        /// cannot ask gives no answer.
        default Future<Optional<RowMask>> recognise(BatchHeader header) {
            return DuplicateLookup.NO_ANSWER;
        }

        /// Whether the node does not answer the requests of this gateway. Thread-safe, and asked for each batch.
        boolean isFailing();

        /// Whether a stream to the node is open.
        default boolean isConnected() {
            return true;
        }

        /// Whether the node is not set up for this gateway, so that it is useless to wait for it.
        default boolean isMisconfigured() {
            return false;
        }

        /// Empty until the node has told the key.
        Optional<FingerprintKey> fingerprintKey();

        /// Answers the batches in flight with *Unavailable*, because the node hangs.
        default void abandon(String why) {}

        /// Does nothing for the ingest node of this process, which is stopped after the gateway.
        default void close() {}
    }

    /// One ingest node as this gateway knows it.
    ///
    /// @param alive whether the node counts as seen by gossip
    private record Link(
            HostPort address, Connection connection, IngestNodeProbe probe, IngestNodeRoute route, boolean alive) {}

    public IngestNodeRouteUpdater(Connector connector, Supplier<ClusterView> cluster, Clocks clocks,
            Telemetry telemetry) {
        this.connector = connector;
        this.cluster = cluster;
        this.telemetry = telemetry;
        formerOwners = new ReroutedDuplicateLookup(clocks, telemetry.metrics());
        claimer = new KafkaOffsetClaimer(clocks, telemetry);
        this.clocks = clocks;
        steppedNanos = clocks.monotonicNanos();
    }

    /// The present routes; null until an ingest node takes rows.
    public @Nullable IngestNodeRoutes current() {
        return routes;
    }

    /// The key of all fingerprints; null until an ingest node has said it.
    public @Nullable FingerprintKey key() {
        return key;
    }

    public KafkaOffsetClaimer claimer() {
        return claimer;
    }

    /// The ingest nodes that do not answer this gateway.
    public Set<NodeId> failing() {
        return Set.copyOf(Maps.filterValues(fitness, Fitness.FAILING::equals).keySet());
    }

    /// As in [Member.Health].
    public long reroutedTenants() {
        return formerOwners.rerouted().ownSlots();
    }

    /// As in [RoutingHistory].
    public BigInteger bypassedNodes() {
        return formerOwners.unsettled().announced();
    }

    /// How long none of the ingest nodes that take rows has answered.
    public Duration silence() {
        return silence;
    }

    @Override
    public boolean step() {
        List<Connection> lost = probe();
        ClusterView gossiped = cluster.get();
        ClusterView view = new ClusterView(gossiped.members().stream().map(this::keepWhileItAnswers).toList());
        lost.addAll(connect(view));
        disconnect(view);
        if (key == null) {
            links.values().stream()
                    .flatMap(link -> link.connection().fingerprintKey().stream())
                    .findFirst()
                    .ifPresent(announced -> key = announced);
        }
        Set<NodeId> failing = new HashSet<>(links.keySet());
        failing.removeIf(node -> !route(node).failing().getAsBoolean());
        Map<NodeId, Fitness> nodes = RoutingPlanner.fitness(view, RoutingPlanner.plan(view), failing);
        nodes.keySet().retainAll(links.keySet());
        fitness = nodes;
        claimer.updateNodes(view, Maps.transformValues(links, Link::connection), node -> link(node).probe().isHung());
        updateLookups(gossiped, failing);
        RoutingPlanner.table(nodes).ifPresent(table -> publish(table, nodes));
        // Clients wait for these answers. The new table comes first, so that no further batch takes their place.
        lost.forEach(connection -> connection.abandon("the node does not answer"));
        report(nodes);
        return false;
    }

    @Override
    public void awaitWork(long maxNanos) {
        LockSupport.parkNanos(this, POLL_NANOS);
    }

    /// Goes by gossip alone, because another gateway may have left a node that this one keeps.
    private void updateLookups(ClusterView gossiped, Set<NodeId> failing) {
        Map<NodeId, Fitness> nodes = RoutingPlanner.fitness(gossiped, RoutingPlanner.plan(gossiped), failing);
        Map<NodeId, Connection> recent = new TreeMap<>();
        gossiped.members().stream().filter(formerOwners.rerouted()::isRecent).map(seen -> seen.member().node())
                .filter(links::containsKey).forEach(node -> recent.put(node, link(node).connection()));
        formerOwners.unsettled().follow(gossiped, nodes,
                node -> links.containsKey(node) && link(node).probe().isLate());
        formerOwners.rerouted().follow(gossiped);
        formerOwners.updateNodes(nodes, recent);
    }

    /// @return the connections to the nodes that have been found to hang
    private List<Connection> probe() {
        long passedNanos = clocks.monotonicNanos() - steppedNanos;
        steppedNanos += passedNanos;
        links.forEach((node, link) -> {
            if (link.probe().step(passedNanos)) {
                claimer.onAnswer(node);
            }
        });
        silence = links.keySet().stream()
                .filter(node -> fitness.get(node) != Fitness.DRAINING && fitness.get(node) != Fitness.CLOSED)
                .map(node -> link(node).probe().silence()).min(Duration::compareTo).orElse(Duration.ZERO);
        List<Connection> hung = new ArrayList<>();
        links.forEach((node, link) -> {
            if (link.probe().silence().isPositive() && link.probe().detectHang(standInsFor(node))) {
                hung.add(link.connection());
            }
        });
        return hung;
    }

    private List<IngestNodeProbe> standInsFor(NodeId node) {
        return links.keySet().stream()
                .filter(other -> !other.equals(node))
                .filter(other -> fitness.get(other) == Fitness.FREE || fitness.get(other) == Fitness.FULL)
                .map(other -> link(other).probe()).toList();
    }

    /// Gossip also loses nodes that are only slow, so the probe alone decides at first.
    private SeenMember keepWhileItAnswers(SeenMember seen) {
        Link link = links.get(seen.member().node());
        boolean isKept = !seen.alive() && link != null && link.connection().isConnected()
                && !link.route().failing().getAsBoolean()
                && clocks.wallNanos() - seen.lastSeenNanos() < MAX_UNSEEN.toNanos();
        return isKept ? new SeenMember(seen.member(), true, seen.lastSeenNanos()) : seen;
    }

    /// Connects to new nodes, and to those with another address than before.
    ///
    /// @return the connections to the nodes that gossip has lost since the last check
    private List<Connection> connect(ClusterView view) {
        List<Connection> lost = new ArrayList<>();
        for (SeenMember seen : view.members()) {
            Member member = seen.member();
            Optional<HostPort> address = address(member);
            if (address.isEmpty() || hasLeft(seen)) {
                continue;
            }
            Link known = links.get(member.node());
            if (known != null && known.address().equals(address.get())) {
                if (known.alive() && !seen.alive()) {
                    lost.add(known.connection());
                }
                links.put(member.node(),
                        new Link(known.address(), known.connection(), known.probe(), known.route(), seen.alive()));
                continue;
            }
            if (known != null) {
                known.connection().close();
            }
            Connection connection = connector.open(address.get(), member.node());
            IngestNodeProbe probe = new IngestNodeProbe(connection);
            IngestNodeLink node = new IngestNodeLink(member.node(), connection, probe, formerOwners, claimer);
            IngestNodeRoute route = new IngestNodeRoute(member.node().value(), node, node::isFailing);
            links.put(member.node(), new Link(address.get(), connection, probe, route, seen.alive()));
        }
        return lost;
    }

    private static Optional<HostPort> address(Member member) {
        String server = member.ports().get(RoutingPlanner.PORT_NAME);
        if (server == null || !member.roles().contains(MemberRole.INGEST)) {
            return Optional.empty();
        }
        try {
            return Optional.of(HostPort.parse(server));
        } catch (IllegalArgumentException e) {
            LOG.warning("a node is ignored, because its address is malformed: node=" + member.node() + " reason="
                    + e.getMessage());
            return Optional.empty();
        }
    }

    /// A stopping node has left when its port has closed, although gossip sees it until it has emptied its WAL.
    private boolean hasLeft(SeenMember seen) {
        Link link = links.get(seen.member().node());
        return seen.member().state() == MemberState.LEAVING
                && (!seen.alive() || link == null || link.connection().isFailing());
    }

    /// Closes the connections to nodes that have left or are forgotten. Those in the present table stay, because it
    /// remains in force if no other node is known.
    private void disconnect(ClusterView view) {
        Set<NodeId> kept = new HashSet<>();
        view.members().stream()
                .filter(seen -> !hasLeft(seen))
                .forEach(seen -> kept.add(seen.member().node()));
        IngestNodeRoutes present = routes;
        List<IngestNodeRoute> used = present == null ? List.of() : present.nodes();
        links.values().removeIf(link -> {
            boolean isForgotten = !kept.contains(new NodeId(link.route().name())) && !used.contains(link.route());
            if (isForgotten) {
                link.connection().close();
            }
            return isForgotten;
        });
    }

    private void publish(RoutingTable table, Map<NodeId, Fitness> nodes) {
        IngestNodeRoutes fresh = new IngestNodeRoutes(
                table,
                table.nodes().stream().map(name -> route(new NodeId(name))).toList(),
                true,
                true,
                table.nodes().stream()
                        .filter(name -> nodes.get(new NodeId(name)) == Fitness.FULL)
                        .collect(Collectors.toSet()));
        IngestNodeRoutes before = routes;
        if (fresh.equals(before)) {
            return;
        }
        routes = fresh;
        if (before != null && before.nodes().equals(fresh.nodes())) {
            return;
        }
        telemetry.metrics().routedNodes.set(table.nodes().size());
        if (before != null && !before.table().equals(table)) {
            telemetry.metrics().routingChanges.inc();
        }
        Map<NodeId, String> out = new TreeMap<>(Maps.transformValues(nodes, Fitness::label));
        out.keySet().removeIf(node -> table.nodes().contains(node.value()));
        LOG.log(Level.INFO, "routing changed: nodes={0} left_out={1}", new Object[] {table.nodes(), out});
    }

    private IngestNodeRoute route(NodeId node) {
        return link(node).route();
    }

    private Link link(NodeId node) {
        return Objects.requireNonNull(links.get(node), () -> "no connection to " + node);
    }

    private void report(Map<NodeId, Fitness> nodes) {
        if (routes == null || nodes.containsValue(Fitness.FREE)) {
            telemetry.alarms().clear(Alarm.NO_FREE_INGEST_NODE);
            return;
        }
        telemetry.alarms().raise(Alarm.NO_FREE_INGEST_NODE,
                "no ingest node is free, so clients may be told to retry: "
                        + Maps.transformValues(nodes, Fitness::label));
    }
}
