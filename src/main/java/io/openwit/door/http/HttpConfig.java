package io.openwit.door.http;

import io.openwit.base.tls.ServerTls;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Where the OTLP/HTTP door listens, and its limits.
///
/// @param bind address to listen on: `ingestion.http.bind`
/// @param port `ingestion.http.port`; 0 picks a free port
/// @param maxConcurrentRequests that are being read or wait for their outcome; further ones are answered with 503:
///     `ingestion.http.max_concurrent_requests`
/// @param requestTimeout for the whole body to arrive: `ingestion.http.request_timeout_ms`
/// @param idleTimeout after which a connection is closed if nothing arrives between requests, or within the headers of
///     one. It has to be longer than `requestTimeout`, or the connection of a stalled body is closed before the client
///     gets its 503.
/// @param maxPayloadBytes of one body, both as it arrives and after decompression: `ingestion.http.max_payload_size_mb`
/// @param allowedOrigins of pages in browsers that may send telemetry: `ingestion.http.cors.allowed_origins`
/// @param tls empty for a door without TLS
public record HttpConfig(
        String bind,
        int port,
        int maxConcurrentRequests,
        Duration requestTimeout,
        Duration idleTimeout,
        int maxPayloadBytes,
        List<String> allowedOrigins,
        Optional<ServerTls> tls) {
    /// Without TLS.
    public HttpConfig(
            String bind,
            int port,
            int maxConcurrentRequests,
            Duration requestTimeout,
            Duration idleTimeout,
            int maxPayloadBytes,
            List<String> allowedOrigins) {
        this(
                bind, port, maxConcurrentRequests, requestTimeout, idleTimeout, maxPayloadBytes, allowedOrigins,
                Optional.empty());
    }

    public HttpConfig {
        allowedOrigins = List.copyOf(allowedOrigins);
        if (port < 0 || port > 65_535) {
            throw new IllegalArgumentException("port is not 0 to 65535: " + port);
        }
        if (maxConcurrentRequests < 1 || maxPayloadBytes < 1) {
            throw new IllegalArgumentException("not positive: maxConcurrentRequests=" + maxConcurrentRequests
                    + " maxPayloadBytes=" + maxPayloadBytes);
        }
        if (requestTimeout.toMillis() < 1 || idleTimeout.toMillis() < 1) {
            throw new IllegalArgumentException(
                    "below a millisecond: requestTimeout=" + requestTimeout + " idleTimeout=" + idleTimeout);
        }
    }
}
