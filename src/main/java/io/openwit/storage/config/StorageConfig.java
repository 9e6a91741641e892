package io.openwit.storage.config;

import io.openwit.base.tls.ServerTls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/// Limits and settings of a storage node.
///
/// @param dir data directory, used by this node alone; created if missing
/// @param bindHost host name or address of the Flight server
/// @param port port of the Flight server; 0 selects a free port
/// @param flushAfter age at which a landing file is closed and converted to Parquet
/// @param flushRows number of rows at which a landing file is closed
/// @param flushBytes size, as sent, at which a landing file is closed
/// @param maxPendingRows rows that may wait for conversion to Parquet; above this, streams are not read
/// @param maxBatchBytes maximum size of a message in a stream
/// @param maxStreams maximum number of open streams; further ones get UNAVAILABLE
/// @param maxBytesInFlight maximum bytes received but not yet answered, over all streams
/// @param sqlMemoryBytes memory for queries; larger data spills to `tmp/`
/// @param sqlThreads number of threads for queries
/// @param queryTimeout time after which a query is stopped
/// @param maxQueryRows maximum number of rows in a result
/// @param maxQueries maximum number of running queries; others wait for at most `queryTimeout`
/// @param retention which rows are deleted
/// @param tls empty for a Flight server without TLS. A client certificate is as good as a token
/// @param peers used only with a lake
public record StorageConfig(
        Path dir,
        String bindHost,
        int port,
        Duration flushAfter,
        int flushRows,
        long flushBytes,
        long maxPendingRows,
        int maxBatchBytes,
        int maxStreams,
        long maxBytesInFlight,
        long sqlMemoryBytes,
        int sqlThreads,
        Duration queryTimeout,
        long maxQueryRows,
        int maxQueries,
        RetentionConfig retention,
        Optional<ServerTls> tls,
        PeerConfig peers) {

    public StorageConfig {
        if (flushRows < 1 || flushBytes < 1 || maxPendingRows < flushRows) {
            throw new IllegalArgumentException(
                    "flushRows and flushBytes must be at least 1, and maxPendingRows at least flushRows");
        }
        if (maxBatchBytes < 1 || maxStreams < 1 || maxBytesInFlight < maxBatchBytes) {
            throw new IllegalArgumentException(
                    "maxBatchBytes and maxStreams must be at least 1, and maxBytesInFlight at least maxBatchBytes");
        }
        if (sqlThreads < 1 || sqlMemoryBytes < 64L << 20 || maxQueries < 1 || maxQueryRows < 1) {
            throw new IllegalArgumentException(
                    "SQL needs at least one thread, 64 MiB of memory, one query and one row per result");
        }
    }

    /// The production defaults. A landing file is closed at 250,000 rows, 256 MiB or 30 s; SQL has 1 GiB and two
    /// threads.
    ///
    /// A landing file becomes a Parquet file for each of its tenants. With a lower limit for its bytes, the small
    /// batches of 1,000 tenants would close it every few seconds.
    public static StorageConfig of(Path dir, String bindHost, int port) {
        return new StorageConfig(
                dir,
                bindHost,
                port,
                Duration.ofSeconds(30),
                250_000,
                256L << 20,
                1_000_000,
                64 << 20,
                64,
                256L << 20,
                1L << 30,
                2,
                Duration.ofSeconds(60),
                1_000_000,
                4,
                RetentionConfig.ofDays(0),
                Optional.empty(),
                new PeerConfig(bindHost, 0, Optional.empty(), PeerConfig.SILENCE));
    }

    public StorageConfig withFlush(Duration after, int rows) {
        return new StorageConfig(
                dir,
                bindHost,
                port,
                after,
                rows,
                flushBytes,
                Math.max(maxPendingRows, rows),
                maxBatchBytes,
                maxStreams,
                maxBytesInFlight,
                sqlMemoryBytes,
                sqlThreads,
                queryTimeout,
                maxQueryRows,
                maxQueries,
                retention,
                tls,
                peers);
    }

    public StorageConfig withSql(long memoryBytes, int threads, Duration timeout, long maxRows) {
        return new StorageConfig(
                dir,
                bindHost,
                port,
                flushAfter,
                flushRows,
                flushBytes,
                maxPendingRows,
                maxBatchBytes,
                maxStreams,
                maxBytesInFlight,
                memoryBytes,
                threads,
                timeout,
                maxRows,
                maxQueries,
                retention,
                tls,
                peers);
    }

    public StorageConfig withRetention(RetentionConfig kept) {
        return new StorageConfig(
                dir,
                bindHost,
                port,
                flushAfter,
                flushRows,
                flushBytes,
                maxPendingRows,
                maxBatchBytes,
                maxStreams,
                maxBytesInFlight,
                sqlMemoryBytes,
                sqlThreads,
                queryTimeout,
                maxQueryRows,
                maxQueries,
                kept,
                tls,
                peers);
    }

    public StorageConfig withTls(Optional<ServerTls> serverTls) {
        return new StorageConfig(
                dir,
                bindHost,
                port,
                flushAfter,
                flushRows,
                flushBytes,
                maxPendingRows,
                maxBatchBytes,
                maxStreams,
                maxBytesInFlight,
                sqlMemoryBytes,
                sqlThreads,
                queryTimeout,
                maxQueryRows,
                maxQueries,
                retention,
                serverTls,
                peers);
    }

    public StorageConfig withPeers(PeerConfig reach) {
        return new StorageConfig(
                dir,
                bindHost,
                port,
                flushAfter,
                flushRows,
                flushBytes,
                maxPendingRows,
                maxBatchBytes,
                maxStreams,
                maxBytesInFlight,
                sqlMemoryBytes,
                sqlThreads,
                queryTimeout,
                maxQueryRows,
                maxQueries,
                retention,
                tls,
                reach);
    }
}
