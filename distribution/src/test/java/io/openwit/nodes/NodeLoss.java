package io.openwit.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.testing.Effort;
import java.time.Duration;

/// How an ingest node is lost, and how soon the gateways leave it out according to
/// docs/reference/operation.md#the-cluster.
enum NodeLoss {
    /// The node refuses connections.
    KILLED(Duration.ofSeconds(1)),
    /// The node hangs, or has lost its network.
    SILENT(Duration.ofSeconds(3));

    /// For the next batch to the node, the next look of the routing, and the test's own look at the metrics.
    private static final Duration ALLOWANCE = Duration.ofSeconds(2);

    private final Duration documented;

    NodeLoss(Duration documented) {
        this.documented = documented;
    }

    /// Checks the real time in a nightly run. A build must not depend on the speed of its machine, and checks these
    /// times with test clocks.
    void assertLeftOutInTime(Duration measured) {
        if (Effort.isNightly()) {
            assertThat(measured)
                    .as("time until a node gets no rows: " + this)
                    .isLessThanOrEqualTo(documented.plus(ALLOWANCE));
        }
    }
}
