package io.openwit.node;

import io.openwit.base.keys.HostPort;
import io.openwit.base.model.ClusterView;
import io.openwit.base.model.FingerprintKey;
import io.openwit.base.model.NodeId;
import io.openwit.base.model.RoutingTable;
import io.openwit.base.model.Stepper;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.Wiring;
import io.openwit.cluster.ClusterRoutes;
import io.openwit.cluster.DirectConnection;
import io.openwit.cluster.StandaloneRoutes;
import io.openwit.cluster.control.Routing;
import io.openwit.config.rules.StandaloneRules;
import io.openwit.gateway.Routes;
import io.openwit.wal.ingest.IngestNode;
import io.openwit.wire.bulk.BulkClient;
import io.openwit.wire.bulk.BulkSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/// The ingest nodes of a gateway: those that `gateway.ingest_nodes` lists, all of the cluster, or the one in its own
/// process.
///
/// @param key computes the fingerprints of all rows
/// @param clockSuspect whether the WAL of this process casts doubt on the wall clock
/// @param outOfReach the ingest nodes of the cluster that get no rows from here because of how they are set up
/// @param closing ends the connections
record IngestNodes(
        Supplier<Routes> routes,
        FingerprintKey key,
        BooleanSupplier clockSuspect,
        Predicate<NodeId> outOfReach,
        Runnable closing) {
    private static final Logger LOG = Logger.getLogger(IngestNodes.class.getName());
    private static final String LOOP = "routing";

    /// How long one round of asking the listed nodes takes.
    private static final Duration HELLO_LOOK = Duration.ofMillis(500);

    /// How long the start of a standalone member waits at most for its first connections. Rows that arrive before a
    /// connection is open stay here, and not on the node that gets their retries.
    private static final Duration FIRST_CONNECTIONS = Duration.ofSeconds(2);

    private static final long LOOK_MILLIS = 20;

    /// For a process without a WAL.
    private IngestNodes(Supplier<Routes> routes, FingerprintKey key, Runnable closing) {
        this(routes, key, () -> false, _ -> false, closing);
    }

    void close() {
        closing.run();
    }

    /// The ingest nodes of a standalone node. Call this when the door for gateways is open.
    ///
    /// @param cluster the members that gossip knows; empty if this node belongs to no cluster
    static IngestNodes ofStandalone(Wiring wiring, IngestNode own, Optional<Supplier<ClusterView>> cluster)
            throws InterruptedException {
        BooleanSupplier clockSuspect = own.wal().clock()::suspect;
        if (cluster.isEmpty() || !StandaloneRules.routesByResource(wiring.config())) {
            String name = own.node().value();
            Routes routes = cluster.isEmpty()
                    ? Routes.lone(name, own)
                    : Routes.fixed(new RoutingTable(List.of(name)), List.of(own));
            return new IngestNodes(
                    () -> routes, own.fingerprintKey(), clockSuspect, node -> !node.equals(own.node()), () -> {});
        }
        IngestLinks links = new IngestLinks(wiring);
        HostPort door = HostPort.parse(Objects.requireNonNull(wiring.doors().addresses().get(Routing.DOOR)));
        StandaloneRoutes routes = new StandaloneRoutes(
                new StandaloneRoutes.Own(own.node(), door, new DirectConnection(own), own.fencing()::hasEnded),
                links, cluster.get(), wiring.clocks(), wiring.telemetry());
        Runnable close = start(wiring, routes, links);
        awaitRoutes(waited -> routes.hasTriedAll() || waited >= FIRST_CONNECTIONS.toMillis(), close);
        return new IngestNodes(routes::current, own.fingerprintKey(), clockSuspect, routes::isOutOfReach, close);
    }

    /// Connects, and waits until an ingest node has told the key.
    ///
    /// @param cluster the members that gossip knows; empty if this node belongs to no cluster
    static IngestNodes open(Wiring wiring, Optional<Supplier<ClusterView>> cluster)
            throws CommandException, InterruptedException {
        List<HostPort> listed = wiring.get(BulkSettings.INGEST_NODES);
        if (listed.isEmpty() && cluster.isEmpty()) {
            throw CommandException.usage("gateway.ingest_nodes is required, because this node belongs to no cluster");
        }
        IngestLinks links = new IngestLinks(wiring);
        links.checkToken();
        return listed.isEmpty() ? ofCluster(wiring, links, cluster.get()) : listed(listed, links);
    }

    private static IngestNodes listed(List<HostPort> addresses, IngestLinks links) throws InterruptedException {
        List<BulkClient> clients = new ArrayList<>();
        try {
            addresses.forEach(address -> clients.add(links.open(address, Optional.empty())));
            Routes routes = Routes.fixed(
                    new RoutingTable(addresses.stream().map(HostPort::toString).toList()), clients);
            return new IngestNodes(() -> routes, awaitKey(clients), links::closeAll);
        } catch (InterruptedException | RuntimeException e) {
            links.closeAll();
            throw e;
        }
    }

    private static FingerprintKey awaitKey(List<BulkClient> clients) throws InterruptedException {
        boolean said = false;
        while (true) {
            for (BulkClient client : clients) {
                if (client.awaitHello(HELLO_LOOK.dividedBy(clients.size()))) {
                    return client.fingerprintKey();
                }
            }
            if (!said) {
                LOG.log(Level.WARNING, "the gateway waits for an ingest node: nodes={0}", clients.size());
                said = true;
            }
        }
    }

    private static IngestNodes ofCluster(Wiring wiring, IngestLinks links, Supplier<ClusterView> cluster)
            throws InterruptedException {
        ClusterRoutes routes = new ClusterRoutes(links, cluster, wiring.clocks(), wiring.telemetry());
        Runnable close = start(wiring, routes, links);
        awaitRoutes(waited -> {
            boolean isKnown = routes.current() != null && routes.key() != null;
            if (!isKnown && waited == HELLO_LOOK.toMillis()) {
                LOG.warning("the gateway waits for an ingest node of the cluster");
            }
            return isKnown;
        }, close);
        return new IngestNodes(
                () -> Objects.requireNonNull(routes.current()), Objects.requireNonNull(routes.key()), close);
    }

    /// Starts the thread that follows the cluster.
    ///
    /// @return ends the thread and the connections
    private static Runnable start(Wiring wiring, Stepper routes, IngestLinks links) {
        wiring.loops().start(LOOP, routes);
        return () -> {
            // If the loop does not end, it may still open connections. They end with the process.
            wiring.loops().stop(LOOP, wiring.stopTimeout());
            links.closeAll();
        };
    }

    /// @param isEnough gets the milliseconds that have been waited
    /// @param close runs if the wait is interrupted
    private static void awaitRoutes(LongPredicate isEnough, Runnable close) throws InterruptedException {
        try {
            for (long waited = 0; !isEnough.test(waited); waited += LOOK_MILLIS) {
                TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
            }
        } catch (InterruptedException e) {
            close.run();
            throw e;
        }
    }
}
