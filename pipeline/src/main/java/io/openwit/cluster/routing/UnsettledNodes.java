package io.openwit.cluster.routing;

import static io.openwit.cluster.routing.ReroutedDuplicateLookup.RecentlyReroutedTenants.RETRY_WINDOW;

import com.google.common.collect.Maps;
import io.openwit.cluster.control.RoutingPlanner.Fitness;
import io.openwit.model.Batch;
import io.openwit.model.Clocks;
import io.openwit.model.ClusterView;
import io.openwit.model.Deadline;
import io.openwit.model.NodeId;
import io.openwit.model.RoutingHistory;
import io.openwit.model.RoutingTable;
import io.openwit.model.TenantId;
import java.math.BigInteger;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Calculates which ingest nodes can have the rows of a batch.
///
/// A gateway *bypasses* a node when it sends that node's batches elsewhere. The node is then *unsettled* for as long as
/// clients retry.
///
/// Rendezvous hashing gives each resource an order of the nodes, and a gateway sends to the first one that it can use.
/// So a row can be at the first settled node in that order, at an unsettled node before it, or at a stand-in of such an
/// unsettled node. For example, if the order is A, B, C and only A is unsettled, the gateway asks A, B and the
/// stand-ins of A.
///
/// Gateways gossip the nodes that they bypass. A gateway that starts later learns them from [IngestNodeHistory].
///
/// The thread `routing` calls [#follow]. The other methods are thread-safe.
///
/// Design note: the times of rows do not limit the lookups. Clients set those times, so a wrong clock would double
/// rows.
final class UnsettledNodes {
    /// A gateway announces a bypass for this long, so that gossip brings it to every member.
    static final Duration ANNOUNCED = Duration.ofSeconds(15);

    /// How long a node is unsettled after a bypass. A last retry may still wait in a queue when its window ends.
    static final Duration UNSETTLED = RETRY_WINDOW.plusSeconds(30);

    /// After a longer time between two steps, the process has stood still, and its view is stale for [#ANNOUNCED].
    private static final Duration MAX_STEP = Duration.ofSeconds(2);

    private final Clocks clocks;
    private final GossipedBypasses gossiped;

    /// When this gateway has last bypassed each node, by the monotonic clock, for [#ANNOUNCED].
    private final Map<NodeId, Long> ownBypasses = new ConcurrentHashMap<>();

    /// The same for all gateways, by the node's name, for [#UNSETTLED].
    private final Map<String, Long> allBypasses = new ConcurrentHashMap<>();

    /// Until its first batch, a gateway is only getting to know the nodes.
    private volatile boolean hasSent;

    private Set<NodeId> free = Set.of();
    private final Deadline staleEnd;
    private volatile long followedNanos;

    /// Null while any node may have any row.
    private volatile @Nullable Nodes nodes;

    /// @param all also those that are away
    /// @param settled those that take rows, and say that they are settled
    private record Nodes(RoutingTable all, Set<String> settled) {}

    UnsettledNodes(Clocks clocks) {
        this.clocks = clocks;
        gossiped = new GossipedBypasses(clocks);
        followedNanos = clocks.monotonicNanos();
        staleEnd = new Deadline(followedNanos);
    }

    /// Call this before a table that follows from the view takes effect.
    ///
    /// @param isLate whether a node is slow to answer. Gossip then has the bypass before the first batch takes it
    void follow(ClusterView view, Map<NodeId, Fitness> fitness, Predicate<NodeId> isLate) {
        long now = clocks.monotonicNanos();
        Set<NodeId> freeBefore = free;
        free = Set.copyOf(Maps.filterValues(fitness, Fitness.FREE::equals).keySet());
        if (hasSent) {
            fitness.keySet().stream()
                    .filter(node -> !free.contains(node) || !freeBefore.contains(node) || isLate.test(node))
                    .forEach(this::bypass);
        }
        fitness.keySet().stream().filter(gossiped.follow(view)).forEach(node -> allBypasses.put(node.value(), now));
        ownBypasses.values().removeIf(nanos -> now - nanos >= ANNOUNCED.toNanos());
        allBypasses.values().removeIf(nanos -> now - nanos >= UNSETTLED.toNanos());
        Set<String> settled = view.members().stream()
                .filter(seen -> seen.member().health().history().filter(RoutingHistory::isSettled).isPresent())
                .map(seen -> seen.member().node()).filter(free::contains).map(NodeId::value)
                .collect(Collectors.toSet());
        if (hasStoodStill()) {
            staleEnd.set(now, ANNOUNCED.toNanos());
        }
        nodes = staleEnd.isDue(now) && knowsAll(view, fitness.size())
                ? new Nodes(new RoutingTable(fitness.keySet().stream().map(NodeId::value).toList()), settled)
                : null;
        followedNanos = now;
    }

    private boolean hasStoodStill() {
        return clocks.monotonicNanos() - followedNanos > MAX_STEP.toNanos();
    }

    /// The stand-ins of an unknown node cannot be calculated.
    private static boolean knowsAll(ClusterView view, int known) {
        return known > 0 && known <= RoutingTable.MAX_NODES && view.alive().stream()
                .flatMap(member -> member.health().history().stream()).noneMatch(its -> its.ingestNodes() > known);
    }

    void onBatch() {
        hasSent = true;
    }

    void bypass(NodeId node) {
        long now = clocks.monotonicNanos();
        ownBypasses.put(node, now);
        allBypasses.put(node.value(), now);
    }

    BigInteger announced() {
        return ownBypasses.keySet().stream().map(node -> BigInteger.ONE.shiftLeft(RoutingHistory.bitOf(node)))
                .reduce(BigInteger.ZERO, BigInteger::or);
    }

    /// @param to the node to which the batch goes
    Predicate<NodeId> possibleHolders(Batch batch, NodeId to) {
        Nodes known = hasStoodStill() ? null : nodes;
        if (known == null || batch.routingHashes().isEmpty()) {
            return _ -> true;
        }
        Predicate<String> isSettled = node -> known.settled.contains(node) && !allBypasses.containsKey(node);
        TenantId tenant = batch.header().tenant();
        Set<String> holders = new HashSet<>();
        batch.routingHashes().forEach(hash -> holders.addAll(known.all.possibleNodes(tenant, hash, isSettled)));
        for (String owner : holders.stream().filter(isSettled.negate()).toList()) {
            long hash = RoutingTable.standInHash(owner, batch.header().signal().ordinal());
            List<String> first = known.all.possibleNodes(tenant, hash, isSettled);
            // A stand-in can fail under its sudden load, and the retry can arrive before the gossip of that.
            holders.addAll(known.all.possibleNodes(tenant, hash, isSettled.and(node -> !first.contains(node))));
        }
        if (!holders.contains(to.value())) {
            // The batch was routed before the last step, or its node has failed since.
            holders.forEach(node -> bypass(new NodeId(node)));
            return _ -> true;
        }
        return node -> holders.contains(node.value());
    }
}
