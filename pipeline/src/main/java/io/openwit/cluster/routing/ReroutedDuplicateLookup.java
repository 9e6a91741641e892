package io.openwit.cluster.routing;

import com.google.common.collect.Maps;
import io.openwit.cluster.control.RoutingPlanner.Fitness;
import io.openwit.cluster.routing.IngestNodeRouteUpdater.Connection;
import io.openwit.model.Batch;
import io.openwit.model.BatchConsumer;
import io.openwit.model.BatchHeader;
import io.openwit.model.Clocks;
import io.openwit.model.ClusterView;
import io.openwit.model.ClusterView.SeenMember;
import io.openwit.model.DuplicateLookup;
import io.openwit.model.NodeId;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Throttled;
import io.openwit.model.RowMask;
import io.openwit.model.TenantId;
import io.openwit.telemetry.Metrics;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/// Recognises the retries of rows whose resource has moved to another ingest node.
///
/// While a tenant is [RecentlyReroutedTenants], the gateway asks other ingest nodes which rows of a batch they have,
/// and sends their answers with the batch. [UnsettledNodes] says which nodes can have any. A node that does not answer
/// costs duplicates, never rows. `docs/internals/decisions.md#duplicate-lookups` shows why.
///
/// The thread `routing` calls [#updateNodes]. The other methods are thread-safe.
final class ReroutedDuplicateLookup {
    /// How long a batch waits for all answers together.
    static final Duration TIMEOUT = Duration.ofSeconds(1);

    private final Clocks clocks;
    private final Metrics metrics;
    private final RecentlyReroutedTenants rerouted;
    private final UnsettledNodes unsettled;
    private Map<NodeId, Fitness> seen = Map.of();
    private volatile Map<NodeId, Connection> owners = Map.of();

    /// The last duplicate lookup at each node whose answer took longer than [#TIMEOUT]. The node is not asked again
    /// before that lookup has ended, so that a node with a blocked disk does not hold up every batch of the other
    /// nodes.
    private final Map<Connection, Future<?>> overdue = new ConcurrentHashMap<>();

    private record Lookup(Connection owner, Future<Optional<RowMask>> answer) {}

    ReroutedDuplicateLookup(Clocks clocks, Metrics metrics) {
        this.clocks = clocks;
        this.metrics = metrics;
        rerouted = new RecentlyReroutedTenants(clocks);
        unsettled = new UnsettledNodes(clocks);
    }

    UnsettledNodes unsettled() {
        return unsettled;
    }

    RecentlyReroutedTenants rerouted() {
        return rerouted;
    }

    /// Takes note of the ingest nodes. Call it before a table that follows from them takes effect.
    ///
    /// Any change of a node's fitness counts, also one that leaves this gateway's table as it is: another gateway may
    /// have seen the next change already.
    ///
    /// @param connections to the nodes that are [recent][RecentlyReroutedTenants#isRecent]
    void updateNodes(Map<NodeId, Fitness> nodes, Map<NodeId, Connection> connections) {
        owners = connections;
        overdue.keySet().retainAll(connections.values());
        if (!nodes.equals(seen)) {
            seen = Map.copyOf(nodes);
            rerouted.beginForAll();
        }
    }

    /// Sends a batch with the rows that the other nodes have. An all-or-nothing batch uses [#lookUp] instead.
    Outcome send(Batch batch, NodeId to, BatchConsumer node) {
        unsettled.onBatch();
        TenantId tenant = batch.header().tenant();
        boolean asks = rerouted.contains(tenant) && !batch.header().isAllOrNothing();
        Outcome outcome = node.consume(asks ? withAnswers(batch, to) : batch);
        boolean hasNoRoom = outcome instanceof Throttled refusal && refusal.reason() != Throttled.Reason.PARTLY_KNOWN;
        if (hasNoRoom || outcome instanceof Outcome.Unavailable) {
            // The batch may go to a stand-in next, while a retry of its rows comes here again.
            unsettled.bypass(to);
            rerouted.beginFor(tenant);
        }
        return outcome;
    }

    /// As [ClusterIngestNode#lookUp]. The batch's own node gets more time, because it refuses a batch with duplicates.
    RowMask lookUp(Batch batch, NodeId to, Connection own, boolean isRefused) {
        BatchHeader header = batch.header();
        if (!isRefused && !rerouted.contains(header.tenant())) {
            return RowMask.NONE;
        }
        List<Connection> others = othersFor(batch, to);
        if (!isRefused && others.isEmpty()) {
            return RowMask.NONE;
        }
        Future<Optional<RowMask>> ofOwn = own.recognise(header.copy());
        return lookUpAt(others, header)
                .union(DuplicateLookup.await(ofOwn, IngestNodeProbe.MAX_TIMEOUT.toNanos()).orElse(RowMask.NONE));
    }

    private Batch withAnswers(Batch batch, NodeId to) {
        return new Batch(batch.header(), batch.rows(), lookUpAt(othersFor(batch, to), batch.header()));
    }

    private List<Connection> othersFor(Batch batch, NodeId to) {
        Predicate<NodeId> mayHaveRows = unsettled.possibleHolders(batch, to);
        return List.copyOf(Maps.filterKeys(owners, node -> !node.equals(to) && mayHaveRows.test(node)).values());
    }

    private RowMask lookUpAt(List<Connection> others, BatchHeader lent) {
        if (others.isEmpty()) {
            return RowMask.NONE;
        }
        long deadlineNanos = clocks.monotonicNanos() + TIMEOUT.toNanos();
        // A lookup can outlast the batch, whose memory is reused.
        BatchHeader header = lent.copy();
        List<Lookup> lookups = new ArrayList<>();
        // A node that counts as failing is asked too, because throttled batches make it so when a drain begins. Without
        // a connection its lookup ends at once.
        for (Connection owner : others) {
            if (overdue.getOrDefault(owner, DuplicateLookup.NO_ANSWER).isDone()) {
                lookups.add(new Lookup(owner, owner.recognise(header)));
            }
        }
        RowMask elsewhere = RowMask.NONE;
        int answers = 0;
        for (Lookup lookup : lookups) {
            Optional<RowMask> answer = DuplicateLookup.await(lookup.answer(), deadlineNanos - clocks.monotonicNanos());
            if (!lookup.answer().isDone()) {
                overdue.put(lookup.owner(), lookup.answer());
            }
            answers += answer.isPresent() ? 1 : 0;
            elsewhere = elsewhere.union(answer.orElse(RowMask.NONE));
        }
        metrics.questions.labelValues("answered").inc(answers);
        if (answers < others.size()) {
            metrics.questions.labelValues("unanswered").inc(others.size() - answers);
            metrics.possibleDuplicates.labelValues("retry_not_checked").inc(header.rows() - elsewhere.count());
        }
        metrics.rowsFoundElsewhere.inc(elsewhere.count());
        return elsewhere;
    }

    /// Whether a retry of a tenant may reach another ingest node than the first copy did. Thread-safe.
    static final class RecentlyReroutedTenants {
        /// How long clients retry a request: the default of the OpenTelemetry Collector, which retries longest.
        static final Duration RETRY_WINDOW = Duration.ofMinutes(5);

        /// Tenants share this many slots, so that gossip carries them in one number. A tenant that shares a slot with
        /// a rerouted one only causes needless duplicate lookups.
        private static final int SLOTS = Long.SIZE;

        private final Clocks clocks;

        /// When the tenants of each slot are settled again, by the monotonic clock.
        private final AtomicLongArray untilNanos = new AtomicLongArray(SLOTS);

        /// The slots of all gateways, because a retry may come through any of them.
        private volatile long gossipedSlots;

        /// All tenants count as rerouted at first, because a gateway that starts does not know the earlier routing
        /// tables.
        RecentlyReroutedTenants(Clocks clocks) {
            this.clocks = clocks;
            beginForAll();
        }

        void beginForAll() {
            long until = clocks.monotonicNanos() + RETRY_WINDOW.toNanos();
            for (int slot = 0; slot < SLOTS; slot++) {
                untilNanos.set(slot, until);
            }
        }

        void beginFor(TenantId tenant) {
            untilNanos.set(slot(tenant), clocks.monotonicNanos() + RETRY_WINDOW.toNanos());
        }

        /// Whether gossip has seen the member so recently that its rows may still be retried.
        boolean isRecent(SeenMember seen) {
            return seen.wasSeenWithin(RETRY_WINDOW, clocks);
        }

        void follow(ClusterView view) {
            gossipedSlots = view.members().stream().filter(this::isRecent)
                    .mapToLong(seen -> seen.member().health().reroutedTenants()).reduce(0, (all, its) -> all | its);
        }

        long ownSlots() {
            return IntStream.range(0, SLOTS).filter(this::isOwn).mapToLong(slot -> 1L << slot).sum();
        }

        boolean contains(TenantId tenant) {
            return isOwn(slot(tenant)) || (gossipedSlots >>> slot(tenant) & 1) != 0;
        }

        private boolean isOwn(int slot) {
            return clocks.monotonicNanos() - untilNanos.get(slot) < 0;
        }

        private static int slot(TenantId tenant) {
            return Math.floorMod(tenant.value().hashCode(), SLOTS);
        }
    }
}
