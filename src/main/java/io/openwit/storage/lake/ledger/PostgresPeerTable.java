package io.openwit.storage.lake.ledger;

import io.openwit.base.model.NodeId;
import io.openwit.gateway.access.Peer;
import java.io.IOException;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// The table `openwit_lake_peers`.
record PostgresPeerTable(PostgresLedger ledger) implements PeerTable {
    @Override
    public void announce(Peer peer) throws IOException {
        update("""
                insert into openwit_lake_peers values (?, ?, ?, ?, ?, clock_timestamp())
                on conflict (node) do update set host = excluded.host, port = excluded.port, tls = excluded.tls,
                    secret = excluded.secret, seen_at = excluded.seen_at""",
                peer.node().toString(), peer.host(), peer.port(), peer.tls(), peer.secret());
    }

    @Override
    public void withdraw(Peer peer) throws IOException {
        update("delete from openwit_lake_peers where node = ? and secret = ?", peer.node().toString(), peer.secret());
    }

    @Override
    public void forget(Duration silence) throws IOException {
        update("delete from openwit_lake_peers where 1000 * abs(extract(epoch from clock_timestamp() - seen_at)) >= ?",
                silence.toMillis());
    }

    private void update(String sql, Object... parameters) throws IOException {
        var _ = ledger.transaction(connection -> Statements.update(connection, sql, parameters));
    }

    @Override
    public List<Peer> all() throws IOException {
        return ledger.transaction(connection -> {
            List<Peer> peers = new ArrayList<>();
            try (PreparedStatement select = connection.prepareStatement(
                    "select node, host, port, tls, secret from openwit_lake_peers order by node");
                    ResultSet row = select.executeQuery()) {
                while (row.next()) {
                    peers.add(new Peer(new NodeId(row.getString(1)), row.getString(2), row.getInt(3),
                            row.getBoolean(4), row.getString(5)));
                }
            }
            return peers;
        });
    }
}
