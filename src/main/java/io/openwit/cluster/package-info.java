/// One node's side of the cluster: routing, drain and fencing. The classes create no threads and open no connections,
/// so tests run them without a process.
///
/// - Routing: [IngestNodeRouteUpdater] keeps a gateway's routes up to date.
/// - Drain: [DrainState] follows the operator's commands. [LocalMemberState] and [LocalMemberDescription] say what the
///   node announces.
/// - Fencing: [StartEpochFinder] finds the epoch of a start, and [DuplicateNodeCheck] refuses a second process of a
///   node. [ReplacedProcessWatch] and [ReplacedProcessCheck] end the work of a process that a later start has replaced.
///
/// | sub-package | has |
/// |---|---|
/// | `gossip` | membership: which nodes are alive, and what they say about themselves |
/// | `control` | the control plane, its tables in Postgres, and the routing table |
@NullMarked
package io.openwit.cluster;

import org.jspecify.annotations.NullMarked;
