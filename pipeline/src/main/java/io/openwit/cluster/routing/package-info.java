/// A gateway's choice among the ingest nodes. `docs/internals/decisions.md#routing` has its rules.
///
/// - [IngestNodeRouteUpdater] keeps the routing table, and [StandaloneMemberRoutes] adapts it for a standalone node.
/// - [IngestNodeLinks] has a connection and an [IngestNodeProbe] for each node.
/// - [ReroutedDuplicateLookup] asks the [UnsettledNodes] for duplicates after resources have moved.
/// - [KafkaOffsetClaimer] claims offsets at the nodes that may have their records.
@NullMarked
package io.openwit.cluster.routing;

import org.jspecify.annotations.NullMarked;
