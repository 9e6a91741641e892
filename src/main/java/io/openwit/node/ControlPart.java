package io.openwit.node;

import io.openwit.config.ConfigKeys;
import io.openwit.control.ControlPlane;
import io.openwit.control.ControlStore;
import io.openwit.control.Thresholds;
import io.openwit.model.RoutingPlan;
import java.time.Duration;

/// The control plane in this process.
final class ControlPart {
    private static final String LOOP = "control";

    private final Wiring wiring;
    private final GossipPart gossip;
    private final ControlPlane plane;

    /// @param epoch of this start of the node
    static ControlPart start(Wiring wiring, ControlStore store, GossipPart gossip, long epoch) {
        String start = wiring.get(ConfigKeys.NODE_ID_KEY) + "." + epoch + "."
                + Integer.toHexString(wiring.random().nextInt());
        ControlPlane plane = new ControlPlane(
                start,
                store,
                gossip::view,
                new Thresholds(
                        wiring.get(ConfigKeys.QUEUE_WARNING),
                        wiring.get(ConfigKeys.QUEUE_CRITICAL),
                        wiring.get(ConfigKeys.MEMORY_PERCENT)),
                ControlPlane.LEASE,
                Duration.ofSeconds(wiring.get(ConfigKeys.CONTROL_INTERVAL)),
                wiring.clocks(),
                wiring.telemetry());
        wiring.loops().start(LOOP, plane);
        return new ControlPart(wiring, gossip, plane);
    }

    private ControlPart(Wiring wiring, GossipPart gossip, ControlPlane plane) {
        this.wiring = wiring;
        this.gossip = gossip;
        this.plane = plane;
    }

    /// What this node announces for the routing.
    RoutingPlan plan() {
        return plane.plan();
    }

    /// Makes the plane look for a changed drain at once.
    void wake() {
        plane.wake();
    }

    void stop() {
        if (wiring.loops().stop(LOOP, wiring.stopTimeout())) {
            plane.stop();
            gossip.announce();
        }
    }
}
