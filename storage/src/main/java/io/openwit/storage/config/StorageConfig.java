package io.openwit.storage.config;

import io.openwit.keys.Config;
import io.openwit.keys.ConfigKey;
import io.openwit.tls.ServerTls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/// What a storage node runs with: the keys of [StorageSettings], and what the node derives from other sections.
///
/// The batches of one sender and signal share a stream. So at the limit of pending rows, one tenant's flood delays the
/// other tenants until the next conversion.
///
/// @param dir data directory, used by this node alone; created if missing
/// @param sqlMemoryBytes memory for queries; larger data spills to `tmp/`
/// @param tls empty for a Flight server without TLS. A client certificate is as good as a token
/// @param peers used only with a lake
public record StorageConfig(
        Config keys, Path dir, long sqlMemoryBytes, RetentionConfig retention, Limits limits, Optional<ServerTls> tls,
        QueryPeerConfig peers) {
    /// The limits that have no key.
    ///
    /// @param flushBytes size, as sent, at which a staging file is closed
    /// @param pendingRows rows that may wait for conversion to Parquet; above this, streams are not read
    /// @param batchBytes size of a message in a stream
    /// @param streams open streams; further ones get UNAVAILABLE
    /// @param bytesInFlight received but not yet answered, over all streams
    /// @param queries running queries; others wait for at most the timeout of a query
    public record Limits(
            long flushBytes, long pendingRows, int batchBytes, int streams, long bytesInFlight, int queries) {
        /// A staging file becomes a Parquet file for each of its tenants. With a lower limit for its bytes, the small
        /// batches of 1,000 tenants would close it every few seconds.
        public static Limits of(Config keys) {
            long pendingRows = Math.max(1_000_000, keys.get(StorageSettings.STORAGE_FLUSH_ROWS));
            return new Limits(256L << 20, pendingRows, 64 << 20, 64, 256L << 20, 4);
        }
    }

    public <T> T get(ConfigKey<T> key) {
        return keys.get(key);
    }

    public Duration queryTimeout() {
        return Duration.ofSeconds(get(StorageSettings.STORAGE_SQL_TIMEOUT));
    }
}
