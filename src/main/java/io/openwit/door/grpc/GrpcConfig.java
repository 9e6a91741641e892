package io.openwit.door.grpc;

import io.openwit.base.tls.ServerTls;
import java.util.Optional;

/// Where the OTLP/gRPC door listens, and how large a message may be.
///
/// @param bind address to listen on: `ingestion.grpc.bind`
/// @param port `ingestion.grpc.port`; 0 picks a free port
/// @param maxMessageBytes of one message after decompression: `ingestion.grpc.max_message_size`
/// @param maxConnections beyond it a new connection evicts another one: `ingestion.grpc.max_connections`
/// @param tls empty for a door without TLS
public record GrpcConfig(String bind, int port, int maxMessageBytes, int maxConnections, Optional<ServerTls> tls) {
    public static final int DEFAULT_MAX_CONNECTIONS = 16_384;

    public GrpcConfig {
        if (port < 0 || port > 65_535) {
            throw new IllegalArgumentException("port is not 0 to 65535: " + port);
        }
        if (maxMessageBytes < 1 || maxConnections < 1) {
            throw new IllegalArgumentException(
                    "not positive: maxMessageBytes=" + maxMessageBytes + " maxConnections=" + maxConnections);
        }
    }

    /// Without TLS.
    public GrpcConfig(String bind, int port, int maxMessageBytes) {
        this(bind, port, maxMessageBytes, DEFAULT_MAX_CONNECTIONS, Optional.empty());
    }
}
