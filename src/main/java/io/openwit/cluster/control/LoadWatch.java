package io.openwit.cluster.control;

import io.openwit.base.model.ClusterView;
import io.openwit.base.model.Member;
import io.openwit.base.model.MemberRole;
import io.openwit.base.model.MemberState;
import io.openwit.base.model.NodeId;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Alarms;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/// Chooses the ingest nodes that are too full for new work, and raises alarms for them. Not thread-safe.
///
/// At most half of the nodes that take work are left out, the fullest first. Otherwise the rest would get the work of
/// all, and be full next. So the last node is never left out.
final class LoadWatch {
    private final Thresholds thresholds;
    private final Alarms alarms;
    private final Set<NodeId> busy = new HashSet<>();
    private final Set<NodeId> full = new HashSet<>();
    private Set<NodeId> leftOut = Set.of();

    LoadWatch(Thresholds thresholds, Alarms alarms) {
        this.thresholds = thresholds;
        this.alarms = alarms;
    }

    /// @param draining nodes that get no new work in any case
    /// @return the nodes to leave out because of their load
    Set<NodeId> look(ClusterView view, Set<NodeId> draining) {
        List<Member> alive = view.alive();
        alive.forEach(this::judge);
        Set<NodeId> names = alive.stream().map(Member::node).collect(Collectors.toSet());
        forget(names);
        List<Member> working = alive.stream()
                .filter(member -> member.roles().contains(MemberRole.INGEST)
                        && member.state() == MemberState.READY
                        && !draining.contains(member.node()))
                .toList();
        // Nodes that are left out already come first, so that two nodes with the same load do not take turns.
        leftOut = working.stream()
                .filter(member -> full.contains(member.node()))
                .sorted(Comparator.comparing((Member member) -> !leftOut.contains(member.node()))
                        .thenComparing(Member::capacity)
                        .thenComparing(Member::waiting, Comparator.reverseOrder())
                        .thenComparing(Member::node))
                .limit(working.size() / 2)
                .map(Member::node)
                .collect(Collectors.toUnmodifiableSet());
        return leftOut;
    }

    private void judge(Member member) {
        NodeId node = member.node();
        int usedPercent = Member.IDLE - member.capacity();
        String load = node + " has " + member.waiting() + " waiting requests, and uses "
                + usedPercent + " % of its buffers";
        if (thresholds.isBusy(member.waiting(), busy.contains(node))) {
            busy.add(node);
            alarms.raise(Alarm.NODE_BUSY, node.value(), load);
        } else if (busy.remove(node)) {
            alarms.clear(Alarm.NODE_BUSY, node.value());
        }
        if (member.roles().contains(MemberRole.INGEST)
                && thresholds.isFull(usedPercent, member.waiting(), full.contains(node))) {
            full.add(node);
            alarms.raise(Alarm.NODE_OVERLOADED, node.value(), load);
        } else if (full.remove(node)) {
            alarms.clear(Alarm.NODE_OVERLOADED, node.value());
        }
    }

    /// Clears the alarms of all nodes except these.
    private void forget(Set<NodeId> except) {
        for (NodeId node : Set.copyOf(busy)) {
            if (!except.contains(node) && busy.remove(node)) {
                alarms.clear(Alarm.NODE_BUSY, node.value());
            }
        }
        for (NodeId node : Set.copyOf(full)) {
            if (!except.contains(node) && full.remove(node)) {
                alarms.clear(Alarm.NODE_OVERLOADED, node.value());
            }
        }
    }

    /// Forgets everything, because another node leads.
    void stop() {
        forget(Set.of());
        leftOut = Set.of();
    }
}
