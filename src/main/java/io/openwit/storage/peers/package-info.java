/// Brings the landed rows of the other storage nodes of a lake to a query. [io.openwit.storage.peers.PeerMessages] has
/// the protocol, [io.openwit.storage.peers.Peers] asks, and [io.openwit.storage.peers.LandedService] answers.
@NullMarked
package io.openwit.storage.peers;

import org.jspecify.annotations.NullMarked;
