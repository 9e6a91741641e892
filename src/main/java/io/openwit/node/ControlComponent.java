package io.openwit.node;

import io.openwit.base.keys.NodeSettings;
import io.openwit.base.model.RoutingPlan;
import io.openwit.base.process.Wiring;
import io.openwit.cluster.control.ControlPlane;
import io.openwit.cluster.control.ControlStore;
import io.openwit.cluster.control.Thresholds;
import io.openwit.config.ClusterSettings;
import java.time.Duration;

/// The control plane in this process.
final class ControlComponent {
    private static final String LOOP = "control";

    private final Wiring wiring;
    private final GossipComponent gossip;
    private final ControlPlane plane;

    /// @param epoch of this start of the node
    static ControlComponent start(Wiring wiring, ControlStore store, GossipComponent gossip, long epoch) {
        String start = wiring.get(NodeSettings.NODE_ID_KEY) + "." + epoch + "."
                + Integer.toHexString(wiring.random().nextInt());
        ControlPlane plane = new ControlPlane(
                start,
                store,
                gossip::view,
                new Thresholds(
                        wiring.get(ClusterSettings.QUEUE_WARNING),
                        wiring.get(ClusterSettings.QUEUE_CRITICAL),
                        wiring.get(ClusterSettings.MEMORY_PERCENT)),
                ControlPlane.LEASE,
                Duration.ofSeconds(wiring.get(ClusterSettings.CONTROL_INTERVAL)),
                wiring.clocks(),
                wiring.telemetry());
        wiring.loops().start(LOOP, plane);
        return new ControlComponent(wiring, gossip, plane);
    }

    private ControlComponent(Wiring wiring, GossipComponent gossip, ControlPlane plane) {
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
