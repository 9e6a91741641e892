package io.openwit.storage.lake.ledger;

import io.openwit.model.NodeId;
import io.openwit.postgres.SqlWithParameters;
import java.io.IOException;
import java.util.List;

/// The table `openwit_lake_peers`: the storage nodes that may have staged rows, and how a query reaches them.
/// Thread-safe.
public record StoragePeerTable(PostgresLakeLedger ledger) {
    /// One start of a storage node.
    ///
    /// @param port 0 while the node has none
    /// @param secret lets its holder read the node's staged rows
    public record Peer(NodeId node, String host, int port, boolean tls, String secret) {
        @Override
        public String toString() {
            return node + " at " + (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
        }
    }

    /// Enters a node in place of its earlier start, and notes that it is alive.
    public void announce(Peer peer) throws IOException {
        ledger.update("""
                insert into openwit_lake_peers values (?, ?, ?, ?, ?, clock_timestamp())
                on conflict (node) do update set host = excluded.host, port = excluded.port, tls = excluded.tls,
                    secret = excluded.secret, seen_at = excluded.seen_at""",
                peer.node.toString(), peer.host, peer.port, peer.tls, peer.secret);
    }

    /// Removes a node, unless a later start has taken its place.
    public void withdraw(Peer peer) throws IOException {
        ledger.update(
                "delete from openwit_lake_peers where node = ? and secret = ?", peer.node.toString(), peer.secret);
    }

    /// Removes a node that the operator has declared gone. A time in the future stems from a clock that was ahead.
    ///
    /// @throws IllegalArgumentException the node is unknown or may be running; queries would silently lack its rows
    public void forget(NodeId node) throws IOException {
        long silence = LedgerNodeProgressTable.SILENCE.toSeconds();
        String delete = """
                delete from openwit_lake_peers
                where node = ? and abs(extract(epoch from clock_timestamp() - seen_at)) >= ?""";
        if (ledger.update(delete, node.toString(), silence) == 0) {
            throw new IllegalArgumentException(all().stream().anyMatch(peer -> peer.node.equals(node))
                    ? node + " was running within the last " + silence + " seconds: stop it, and try again"
                    : "the lake knows no storage node " + node);
        }
    }

    /// In the order of their names.
    public List<Peer> all() throws IOException {
        String select = "select node, host, port, tls, secret from openwit_lake_peers order by node";
        return ledger.transaction(connection -> SqlWithParameters.of(connection, select).list(row -> new Peer(
                new NodeId(row.getString(1)), row.getString(2), row.getInt(3), row.getBoolean(4), row.getString(5))));
    }
}
