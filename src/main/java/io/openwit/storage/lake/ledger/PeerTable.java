package io.openwit.storage.lake.ledger;

import io.openwit.base.model.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// The storage nodes that may have landed rows, and how a query reaches them. Thread-safe.
public interface PeerTable {
    /// One start of a storage node.
    ///
    /// @param port 0 while the node has none
    /// @param secret lets its holder read the node's landed rows
    record Peer(NodeId node, String host, int port, boolean tls, String secret) {
        @Override
        public String toString() {
            return node + " at " + (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
        }
    }

    /// Enters a node in place of its earlier start, and notes that it is alive.
    void announce(Peer peer) throws IOException;

    /// Removes a node, unless a later start has taken its place.
    void withdraw(Peer peer) throws IOException;

    /// Removes the nodes that have not announced themselves for this long.
    void forget(Duration silence) throws IOException;

    /// In the order of their names.
    List<Peer> all() throws IOException;
}
