package io.openwit.node;

import io.openwit.config.ConfigKeys;
import io.openwit.config.HostPort;
import io.openwit.config.Role;
import io.openwit.config.rules.FlightEndpoints;
import io.openwit.config.rules.GossipRules;
import io.openwit.control.gossip.Membership;
import io.openwit.model.ClusterView;
import io.openwit.model.ClusterView.Sighting;
import io.openwit.model.Member;
import io.openwit.model.MemberRole;
import io.openwit.model.MemberState;
import io.openwit.model.RoutingPlan;
import io.openwit.telemetry.Metrics;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// What this process says about itself to the other members of the cluster. Thread-safe.
final class OwnMember {
    /// What the parts of the node tell at each moment.
    ///
    /// @param waiting requests without an answer; for a draining node 0 only if it has nothing left
    record Now(MemberState state, int waiting, RoutingPlan plan) {}

    private final Wiring wiring;
    private final LongSupplier epoch;
    private final Supplier<Now> parts;

    /// Guarded by itself.
    private final Fullness fullness = new Fullness();

    /// @param epoch higher than at any earlier start of this node, or 0 while it is not known
    OwnMember(Wiring wiring, LongSupplier epoch, Supplier<Now> parts) {
        this.wiring = wiring;
        this.epoch = epoch;
        this.parts = parts;
    }

    /// This node before it has a door.
    Member joining() {
        return member(Map.of(), new Now(MemberState.JOINING, 0, RoutingPlan.NONE), 0);
    }

    Member now() {
        Map<String, String> doors = new HashMap<>();
        wiring.doors().addresses().forEach((name, address) -> doors.put(name, reachable(HostPort.parse(address))));
        return member(doors, parts.get(), capacity());
    }

    /// The cluster of a node that belongs to none.
    ClusterView alone() {
        return new ClusterView(List.of(new Sighting(now(), true, wiring.clocks().wallNanos())));
    }

    private Member member(Map<String, String> doors, Now now, int capacity) {
        return new Member(
                wiring.get(ConfigKeys.NODE_ID_KEY), epoch.getAsLong(), roles(), doors, now.state(), capacity,
                rounded(now.waiting(), now.state()), now.plan(), Membership.PROTOCOL, version());
    }

    Set<MemberRole> roles() {
        Role role = wiring.role();
        Set<MemberRole> roles = switch (role) {
            case STANDALONE -> EnumSet.of(MemberRole.GATEWAY, MemberRole.INGEST, MemberRole.STORAGE);
            case GATEWAY -> EnumSet.of(MemberRole.GATEWAY);
            case INGEST -> EnumSet.of(MemberRole.INGEST);
            case STORAGE -> EnumSet.of(MemberRole.STORAGE);
            case CONTROL -> EnumSet.of(MemberRole.CONTROL);
        };
        if (!FlightEndpoints.isStorageInside(wiring.config())) {
            roles.remove(MemberRole.STORAGE);
        }
        if (GossipRules.canLead(wiring.config())) {
            roles.add(MemberRole.CONTROL);
        }
        return roles;
    }

    private static String version() {
        String version = OwnMember.class.getPackage().getImplementationVersion();
        return version == null ? "unreleased" : version;
    }

    /// A door on loopback stays there. The others are reached at the advertised host.
    private String reachable(HostPort door) {
        boolean isElsewhere = wiring.get(ConfigKeys.ADVERTISE).isPresent() && !HostPort.isLoopback(door.host());
        return (isElsewhere
                        ? new HostPort(GossipRules.advertised(wiring.config(), door).host(), door.port())
                        : door)
                .toString();
    }

    /// The free share of the fullest buffer, in steps of 5, so that it is not announced all the time.
    private int capacity() {
        Metrics metrics = wiring.telemetry().metrics();
        double used = 0;
        if (wiring.role().hasGateway()) {
            double limit = metrics.memoryPermitsBytes.labelValues("limit").get();
            used = limit == 0 ? 0 : metrics.memoryPermitsBytes.labelValues("used").get() / limit;
        }
        if (wiring.role().hasIngest()) {
            used = Math.max(used, metrics.walQueueBytes.get() / IngestPart.MAX_QUEUE_BYTES);
        }
        int free = Math.clamp(Member.IDLE - (long) Math.floor(used * 20) * 5, 0, Member.IDLE);
        synchronized (fullness) {
            return fullness.announced(free);
        }
    }

    /// Keeps only the first digit, and nothing below 10, so that the number is not announced all the time. A node that
    /// still drains never says 0.
    static int rounded(int waiting, MemberState state) {
        int unit = 10;
        while (waiting / unit >= 10) {
            unit *= 10;
        }
        int rounded = waiting / unit * unit;
        return rounded == 0 && waiting > 0 && state == MemberState.DRAINING ? 1 : rounded;
    }
}
