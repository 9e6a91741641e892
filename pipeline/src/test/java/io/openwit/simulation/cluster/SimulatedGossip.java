package io.openwit.simulation.cluster;

import io.openwit.model.ClusterView;
import io.openwit.model.ClusterView.SeenMember;
import io.openwit.model.Member;
import io.openwit.model.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/// What the members have said about themselves, and when. Each member sees the others as they were some time ago.
final class SimulatedGossip {
    /// A member that has been silent for this long is lost. Source: docs/reference/operation.md#the-cluster, "What
    /// happens when".
    private static final Duration LOST_AFTER = Duration.ofSeconds(4);

    private final Timeline timeline;
    private final Map<NodeId, NavigableMap<Long, Member>> said = new TreeMap<>();

    SimulatedGossip(Timeline timeline) {
        this.timeline = timeline;
    }

    void announce(Member member) {
        said.computeIfAbsent(member.node(), _ -> new TreeMap<>()).put(timeline.now(), member);
    }

    /// @param lag how late the observer hears of other members
    ClusterView view(NodeId observer, Duration lag) {
        List<SeenMember> members = new ArrayList<>();
        said.forEach((node, history) -> {
            long then = timeline.now() - (node.equals(observer) ? 0 : lag.toNanos());
            Map.Entry<Long, Member> last = history.floorEntry(then);
            if (last != null) {
                boolean isAlive = then - last.getKey() < LOST_AFTER.toNanos();
                members.add(
                        new SeenMember(last.getValue(), isAlive, SimulatedProcess.FIRST_WALL_NANOS + last.getKey()));
            }
        });
        return new ClusterView(members);
    }
}
