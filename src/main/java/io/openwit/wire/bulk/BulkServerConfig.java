package io.openwit.wire.bulk;

import io.openwit.base.tls.ServerTls;
import java.util.Optional;

/// Where and how an ingest node takes batches.
///
/// @param bind the address, such as `127.0.0.1`: `ingest_node.bind`
/// @param port 0 for a free one: `ingest_node.port`
/// @param maxMessageBytes the largest batch, at most [#MAX_MESSAGE_BYTES]
/// @param maxQueuedBytes the size of all batches without an answer, over all streams. Beyond it no stream reads on, but
///     each may finish the message that it is reading
/// @param tls empty for a door without TLS. A client certificate is as good as a node's token
public record BulkServerConfig(
        String bind, int port, int maxMessageBytes, long maxQueuedBytes, Optional<ServerTls> tls) {
    public static final int MAX_MESSAGE_BYTES = AppendRequest.MAX_BYTES;
    public static final long DEFAULT_MAX_QUEUED_BYTES = 64L << 20;

    public BulkServerConfig {
        if (maxMessageBytes < 1 || maxMessageBytes > MAX_MESSAGE_BYTES) {
            throw new IllegalArgumentException("maxMessageBytes is 1 to " + MAX_MESSAGE_BYTES + ": " + maxMessageBytes);
        }
        if (maxQueuedBytes < 1) {
            throw new IllegalArgumentException("maxQueuedBytes is not positive: " + maxQueuedBytes);
        }
    }

    /// Without TLS.
    public BulkServerConfig(String bind, int port, int maxMessageBytes, long maxQueuedBytes) {
        this(bind, port, maxMessageBytes, maxQueuedBytes, Optional.empty());
    }

    /// With the default limits.
    public static BulkServerConfig of(String bind, int port) {
        return new BulkServerConfig(bind, port, MAX_MESSAGE_BYTES, DEFAULT_MAX_QUEUED_BYTES);
    }

    public BulkServerConfig withTls(Optional<ServerTls> its) {
        return new BulkServerConfig(bind, port, maxMessageBytes, maxQueuedBytes, its);
    }
}
