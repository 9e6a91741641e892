package io.openwit.base.postgres;

import io.openwit.base.model.FingerprintKey;
import java.io.IOException;
import java.sql.PreparedStatement;
import java.sql.ResultSet;

/// The key of the fingerprints. All nodes that share a Postgres use the same one. Thread-safe.
public final class SharedKey {
    private final MetadataDatabase database;

    public SharedKey(MetadataDatabase database) {
        this.database = database;
    }

    /// Returns the shared key, after storing `drawn` as the key if there is none yet.
    ///
    /// @throws IOException Postgres cannot be reached, or failed
    public FingerprintKey agree(FingerprintKey drawn) throws IOException {
        return database.changeAndAsk(connection -> {
            try (PreparedStatement insert = connection.prepareStatement(
                    "insert into openwit_fingerprint_key (high, low) values (?, ?) on conflict do nothing")) {
                insert.setLong(1, drawn.high());
                insert.setLong(2, drawn.low());
                insert.executeUpdate();
            }
            try (PreparedStatement select =
                    connection.prepareStatement("select high, low from openwit_fingerprint_key");
                    ResultSet rows = select.executeQuery()) {
                rows.next();
                return new FingerprintKey(rows.getLong(1), rows.getLong(2));
            }
        });
    }
}
