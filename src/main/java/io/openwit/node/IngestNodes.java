package io.openwit.node;

import io.openwit.bulk.BulkClient;
import io.openwit.cluster.ClusterRoutes;
import io.openwit.config.ConfigKeys;
import io.openwit.config.HostPort;
import io.openwit.gateway.Routes;
import io.openwit.model.ClusterView;
import io.openwit.model.FingerprintKey;
import io.openwit.model.RoutingTable;
import io.openwit.process.CommandException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/// The ingest nodes of a gateway: those that `gateway.ingest_nodes` lists, or all of the cluster if it lists none.
///
/// @param key computes the fingerprints of all rows
/// @param closing ends the connections
record IngestNodes(Supplier<Routes> routes, FingerprintKey key, Runnable closing) {
    private static final Logger LOG = Logger.getLogger(IngestNodes.class.getName());
    private static final String LOOP = "routing";

    /// How long one round of asking the listed nodes takes.
    private static final Duration HELLO_LOOK = Duration.ofMillis(500);

    private static final long LOOK_MILLIS = 20;

    void close() {
        closing.run();
    }

    /// Connects, and waits until an ingest node has told the key.
    ///
    /// @param cluster the members that gossip knows; empty if this node belongs to no cluster
    static IngestNodes open(Wiring wiring, Optional<Supplier<ClusterView>> cluster)
            throws CommandException, InterruptedException {
        List<HostPort> listed = wiring.get(ConfigKeys.INGEST_NODES);
        if (listed.isEmpty() && cluster.isEmpty()) {
            throw CommandException.usage("gateway.ingest_nodes is required, because this node belongs to no cluster");
        }
        IngestLinks links = new IngestLinks(wiring);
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
        Runnable close = () -> {
            // If the loop does not end, it may still open connections. They end with the process.
            wiring.loops().stop(LOOP, wiring.stopTimeout());
            links.closeAll();
        };
        wiring.loops().start(LOOP, routes);
        try {
            for (long waited = 0; routes.current() == null || routes.key() == null; waited += LOOK_MILLIS) {
                if (waited == HELLO_LOOK.toMillis()) {
                    LOG.warning("the gateway waits for an ingest node of the cluster");
                }
                TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
            }
        } catch (InterruptedException e) {
            close.run();
            throw e;
        }
        return new IngestNodes(
                () -> Objects.requireNonNull(routes.current()), Objects.requireNonNull(routes.key()), close);
    }
}
