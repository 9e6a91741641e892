package io.openwit.node;

import io.openwit.config.ConfigKeys;
import io.openwit.telemetry.Alarm;
import java.util.Optional;

/// Ends the work of this process when another one has replaced it as the same node. The process stays to say so, and
/// takes nothing more.
final class Replacement {
    private static final String LOOP = "successor";

    private final Wiring wiring;
    private final IngestPart ingest;
    private final ClusterPart cluster;
    private final ClusterPart.Parts parts;
    private final Runnable leave;

    /// @param leave tells the clients and the other members that this process takes no work
    Replacement(Wiring wiring, IngestPart ingest, ClusterPart cluster, ClusterPart.Parts parts, Runnable leave) {
        this.wiring = wiring;
        this.ingest = ingest;
        this.cluster = cluster;
        this.parts = parts;
        this.leave = leave;
    }

    void start() {
        wiring.loops().start(LOOP, new SuccessorWatch(
                ingest.node().tenure(), this::successor, ingest::askedNanos, this::replaced, wiring.clocks()));
    }

    void stop() {
        wiring.loops().stop(LOOP, wiring.stopTimeout());
    }

    private Optional<String> successor() {
        return cluster.members()
                .flatMap(view -> SecondNode.later(
                        view.get(), wiring.get(ConfigKeys.NODE_ID_KEY), ingest.node().epoch()))
                .or(ingest::successor);
    }

    private void replaced(String why) {
        leave.run();
        wiring.telemetry()
                .alarms()
                .raise(Alarm.NODE_REPLACED, "this process accepts nothing more, because another one has replaced it as node "
                        + wiring.get(ConfigKeys.NODE_ID_KEY) + "; stop this process, and send the rows that only it has"
                        + " with `openwit wal replay " + wiring.directory().resolve("wal") + "`: " + why);
        // The partitions go to other members of the group. Here their records would wait for ever.
        wiring.virtualThreads().execute(
                () -> Optional.ofNullable(parts.kafka().get()).ifPresent(KafkaDoor::stop));
    }
}
