package io.openwit.cluster;

import io.openwit.base.keys.Config;
import io.openwit.base.keys.HostPort;
import io.openwit.base.keys.NodeSettings;
import io.openwit.base.keys.Role;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.ClusterView;
import io.openwit.base.model.ClusterView.Sighting;
import io.openwit.base.model.Member;
import io.openwit.base.model.MemberRole;
import io.openwit.base.model.MemberState;
import io.openwit.base.model.RoutingPlan;
import io.openwit.base.process.Release;
import io.openwit.cluster.control.Thresholds;
import io.openwit.cluster.gossip.Membership;
import io.openwit.config.ClusterSettings;
import io.openwit.config.rules.FlightEndpoints;
import io.openwit.config.rules.GossipRules;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/// What this process says about itself to the other members of the cluster. Thread-safe.
public final class OwnMember {
    private final Config config;
    private final OwnState own;
    private final Supplier<Map<String, String>> openDoors;
    private final Clocks clocks;

    /// Guarded by `this`.
    private boolean isFull;

    /// @param openDoors maps the name of each open door to its HOST:PORT
    public OwnMember(Config config, OwnState own, Supplier<Map<String, String>> openDoors, Clocks clocks) {
        this.config = config;
        this.own = own;
        this.openDoors = openDoors;
        this.clocks = clocks;
    }

    /// This node before it has a door.
    public Member joining() {
        return member(Map.of(), MemberState.JOINING, 0, 0, RoutingPlan.NONE);
    }

    public Member now() {
        Map<String, String> doors = new HashMap<>();
        openDoors.get().forEach((name, address) -> doors.put(name, reachable(HostPort.parse(address))));
        MemberState state = own.state();
        return member(doors, state, capacity(), rounded(own.waiting(state), state), own.plan());
    }

    /// The cluster of a node that belongs to none.
    public ClusterView alone() {
        return new ClusterView(List.of(new Sighting(now(), true, clocks.wallNanos())));
    }

    private Member member(Map<String, String> doors, MemberState state, int capacity, int waiting, RoutingPlan plan) {
        return new Member(
                config.get(NodeSettings.NODE_ID_KEY), own.epoch(), roles(), doors, state, capacity, waiting, plan,
                Membership.PROTOCOL, Release.version());
    }

    public Set<MemberRole> roles() {
        Role role = config.get(NodeSettings.DEPLOYMENT_ROLE);
        Set<MemberRole> roles = switch (role) {
            case STANDALONE -> EnumSet.of(MemberRole.GATEWAY, MemberRole.INGEST, MemberRole.STORAGE);
            case GATEWAY -> EnumSet.of(MemberRole.GATEWAY);
            case INGEST -> EnumSet.of(MemberRole.INGEST);
            case STORAGE -> EnumSet.of(MemberRole.STORAGE);
            case CONTROL -> EnumSet.of(MemberRole.CONTROL);
        };
        if (!FlightEndpoints.isStorageInside(config)) {
            roles.remove(MemberRole.STORAGE);
        }
        if (GossipRules.canLead(config)) {
            roles.add(MemberRole.CONTROL);
        }
        return roles;
    }

    /// A door on loopback stays there. The others are reached at the advertised host. Without one, a door on all
    /// addresses is reached where gossip is.
    private String reachable(HostPort door) {
        if (config.get(ClusterSettings.ADVERTISE).isEmpty() && GossipRules.isAnyAddress(door.host())) {
            return GossipRules.listen(config).map(at -> new HostPort(at.host(), door.port())).orElse(door).toString();
        }
        boolean isElsewhere = config.get(ClusterSettings.ADVERTISE).isPresent() && !HostPort.isLoopback(door.host());
        return (isElsewhere
                ? new HostPort(GossipRules.advertised(config, door).host(), door.port())
                : door)
                .toString();
    }

    /// The free share of the fullest buffer, in steps of 5, so that it is not announced all the time. A full node says
    /// 0.
    private synchronized int capacity() {
        int usedPercent = Math.clamp((long) Math.floor(own.usedShare() * 20) * 5, 0, Member.IDLE);
        isFull = Thresholds.OWN.isFull(usedPercent, 0, isFull);
        return isFull ? 0 : Member.IDLE - usedPercent;
    }

    /// Keeps only the first digit, and nothing below 10, so that the number is not announced all the time. A node that
    /// still drains never says 0.
    private static int rounded(int waiting, MemberState state) {
        int unit = 10;
        while (waiting / unit >= 10) {
            unit *= 10;
        }
        int rounded = waiting / unit * unit;
        return rounded == 0 && waiting > 0 && state == MemberState.DRAINING ? 1 : rounded;
    }
}
