package io.openwit.node;

import io.openwit.base.job.Job;
import io.openwit.base.keys.NodeSettings;
import io.openwit.base.process.Loops;
import io.openwit.base.process.Wiring;
import io.openwit.cluster.control.ControlPlane;
import io.openwit.cluster.control.ControlStore;
import io.openwit.cluster.control.Thresholds;
import io.openwit.config.ClusterSettings;
import java.time.Duration;

/// The control plane in this process.
record ControlComponent(ControlPlane plane, Job job, Loops.Group thread, GossipComponent gossip) {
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
        Job job = Job.every(ControlPlane.INTERVAL, wiring.clocks(), plane::step);
        Loops.Group thread = wiring.threads();
        thread.start("control", job);
        return new ControlComponent(plane, job, thread, gossip);
    }

    void stop() {
        if (thread.stop()) {
            plane.stop();
            gossip.announce();
        }
    }
}
