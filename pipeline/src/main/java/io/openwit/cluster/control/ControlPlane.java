package io.openwit.cluster.control;

import io.openwit.cluster.control.ControlPlaneStore.Lease;
import io.openwit.model.Clocks;
import io.openwit.model.ClusterView;
import io.openwit.model.ClusterView.SeenMember;
import io.openwit.model.Deadline;
import io.openwit.model.DrainCommandRecord;
import io.openwit.model.IngestRoutingExclusions;
import io.openwit.model.Member;
import io.openwit.model.MemberState;
import io.openwit.model.NodeId;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Collectors;

/// The part of one control node in the control plane. It tries to lead, and makes the [IngestRoutingExclusions] while
/// it does.
///
/// One thread calls [#step] after each [#INTERVAL]. [#plan] is thread-safe.
///
/// A leader measures its lease from the moment before it asked for it, so it stops before the store's clock ends the
/// lease. The process can still be paused between the look at its clock and the announcement. Such a late plan has an
/// older term than that of the next leader, and is ignored.
public final class ControlPlane {
    /// Length of the lease. After the leader was killed, no control node leads for so long.
    public static final Duration LEASE = Duration.ofSeconds(10);

    /// Interval between two renewals of the lease, and two looks for drains.
    public static final Duration INTERVAL = Duration.ofSeconds(1);

    /// Limits the nodes in a plan, because the metadata of a member has little room. Drained nodes say so themselves.
    static final int MAX_NODES = 40;

    /// A full plan still has room for so many nodes that are taken back.
    private static final int MIN_UNDRAINED = 1;

    private static final Logger LOG = Logger.getLogger(ControlPlane.class.getName());

    private final String start;
    private final ControlPlaneStore store;
    private final Supplier<ClusterView> view;
    private final NodeOverloadWatch overloadWatch;
    private final Duration lease;
    private final Duration checkInterval;
    private final Clocks clocks;
    private final Telemetry telemetry;

    /// The last order for each member that has one. They outlive a Postgres that loses them.
    private Map<NodeId, DrainCommandRecord> orders = Map.of();

    private Set<NodeId> overloaded = Set.of();
    private final Deadline nextCheck;

    /// Guarded by `this`.
    private IngestRoutingExclusions exclusions = IngestRoutingExclusions.NONE;

    /// The term of the lease; 0 without one. Guarded by `this`.
    private long term;

    /// When to stop, unless the lease is renewed. Guarded by `this`.
    private final Deadline leadEnd = new Deadline(0);

    /// @param start names this start of this control node; no other start has the same name
    /// @param lease usually [#LEASE]
    /// @param checkInterval between two looks at the load of the nodes
    public ControlPlane(
            String start,
            ControlPlaneStore store,
            Supplier<ClusterView> view,
            NodeOverloadThresholds thresholds,
            Duration lease,
            Duration checkInterval,
            Clocks clocks,
            Telemetry telemetry) {
        this.start = start;
        this.store = store;
        this.view = view;
        this.lease = lease;
        this.checkInterval = checkInterval;
        this.clocks = clocks;
        this.telemetry = telemetry;
        overloadWatch = new NodeOverloadWatch(thresholds, telemetry.alarms());
        nextCheck = new Deadline(clocks.monotonicNanos());
    }

    public void step() {
        long asked = clocks.monotonicNanos();
        try {
            Lease held = store.lease(start, highestTerm(), lease);
            if (held.holder().equals(start)) {
                lead(held.term(), asked);
                readOrders();
            } else {
                follow(held);
            }
            telemetry.alarms().clear(Alarm.CONTROL_WITHOUT_POSTGRES);
        } catch (IOException e) {
            telemetry.alarms().raise(Alarm.CONTROL_WITHOUT_POSTGRES,
                    e.getMessage() + "; no control node leads once the lease has ended;"
                            + " then each node can be drained only at its own admin address");
        }
        if (isLeading()) {
            checkMembers();
        } else {
            overloadWatch.stop();
        }
    }

    /// The highest term that any member has announced. Postgres may have been restored from an older copy, and gateways
    /// would ignore the plans of a lower term.
    private long highestTerm() {
        return view.get().members().stream()
                .mapToLong(each -> each.member().plan().term())
                .max()
                .orElse(0);
    }

    private synchronized void lead(long leaseTerm, long asked) {
        if (leaseTerm != term) {
            LOG.log(Level.INFO, "this node leads the control plane: term={0}", Long.toString(leaseTerm));
            term = leaseTerm;
        }
        // A fifth of the lease covers a local clock that is slower than that of the store.
        leadEnd.set(asked, lease.toNanos() * 4 / 5);
        telemetry.metrics().controlLeading.set(1);
    }

    private void readOrders() throws IOException {
        Map<NodeId, DrainCommandRecord> stored = store.orders();
        Map<NodeId, DrainCommandRecord> read = new HashMap<>();
        for (SeenMember seen : view.get().members()) {
            NodeId node = seen.member().node();
            read.put(node, store.reconcile(node, orders.getOrDefault(node, DrainCommandRecord.NONE), stored));
        }
        read.values().removeIf(DrainCommandRecord.NONE::equals);
        orders = read;
    }

    private synchronized void follow(Lease other) {
        if (term != 0) {
            LOG.log(Level.INFO, "another node leads the control plane: leader={0} term={1}",
                    new Object[] {other.holder(), Long.toString(other.term())});
        }
        end();
    }

    public synchronized boolean isLeading() {
        return term != 0 && !leadEnd.isDue(clocks.monotonicNanos());
    }

    private void checkMembers() {
        ClusterView seen = view.get();
        Set<NodeId> draining = orders.keySet().stream().filter(this::drains).collect(Collectors.toSet());
        long now = clocks.monotonicNanos();
        if (nextCheck.renewIfDue(now, checkInterval.toNanos())) {
            overloaded = overloadWatch.findOverloaded(seen, draining);
        }
        Set<NodeId> drained = limited(draining, MAX_NODES);
        Set<NodeId> full = new TreeSet<>(overloaded);
        full.removeAll(drained);
        full = limited(full, MAX_NODES - drained.size());
        // A node without Postgres goes on draining until the plan has its `undrain`.
        Set<NodeId> undrained = limited(seen.alive().stream()
                .filter(member -> member.state() == MemberState.DRAINING)
                .map(Member::node)
                .filter(node -> orders.containsKey(node) && !drains(node))
                .collect(Collectors.toSet()), Math.max(MIN_UNDRAINED, MAX_NODES - drained.size() - full.size()));
        Map<NodeId, DrainCommandRecord> timed = new HashMap<>(orders);
        timed.keySet().removeIf(node -> !drained.contains(node) && !undrained.contains(node));
        timed.values().removeIf(order -> !order.isTimed());
        publish(drained, full, timed);
    }

    private boolean drains(NodeId node) {
        return orders.getOrDefault(node, DrainCommandRecord.NONE).drains();
    }

    private static Set<NodeId> limited(Set<NodeId> nodes, int limit) {
        return nodes.stream().sorted().limit(limit).collect(Collectors.toUnmodifiableSet());
    }

    private synchronized void publish(Set<NodeId> drained, Set<NodeId> full, Map<NodeId, DrainCommandRecord> timed) {
        if (!isLeading()) {
            return;
        }
        if (!exclusions.equals(new IngestRoutingExclusions(term, exclusions.revision(), drained, full, timed))) {
            exclusions = new IngestRoutingExclusions(term, exclusions.term() == term ? exclusions.revision() + 1 : 1,
                    drained, full,
                    timed);
        }
        telemetry.metrics().nodesLeftOut.labelValues("draining").set(drained.size());
        telemetry.metrics().nodesLeftOut.labelValues("overloaded").set(full.size());
    }

    /// The plan to announce; [IngestRoutingExclusions#NONE] if this node does not lead.
    ///
    /// A node cannot know what an operator has changed since its lease ended. So it then announces no plan.
    public synchronized IngestRoutingExclusions plan() {
        if (term != 0 && !isLeading()) {
            end();
        }
        return exclusions;
    }

    private void end() {
        term = 0;
        exclusions = IngestRoutingExclusions.NONE;
        telemetry.metrics().controlLeading.set(0);
        telemetry.metrics().nodesLeftOut.clear();
    }

    /// Gives up the lease. Call it when no thread steps this any more, and announce [#plan] once after it.
    public void stop() {
        boolean led;
        synchronized (this) {
            led = term != 0;
            end();
        }
        overloadWatch.stop();
        if (led) {
            try {
                store.release(start);
            } catch (IOException e) {
                LOG.log(Level.INFO, "the lease was not given back, so the next leader waits until it ends: {0}",
                        e.getMessage());
            }
        }
    }
}
