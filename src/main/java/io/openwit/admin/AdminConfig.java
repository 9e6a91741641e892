package io.openwit.admin;

import io.openwit.base.tls.ServerTls;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/// Where the admin address listens, and its limits.
///
/// @param port 0 picks a free port
/// @param metrics whether `/metrics` is served
/// @param maxRequests requests in flight; further ones get 503
/// @param maxBodyBytes of a request, such as the text of a query; a larger one gets 413
/// @param idleTimeout after which a silent connection is closed
/// @param metricsToken the present token for `/metrics`; empty if it needs none
/// @param tls empty for an address without TLS
/// @param hosts the names by which browsers may reach the address, besides `localhost`
public record AdminConfig(
        String bind,
        int port,
        boolean metrics,
        int maxRequests,
        int maxBodyBytes,
        Duration idleTimeout,
        Optional<Supplier<String>> metricsToken,
        Optional<ServerTls> tls,
        Set<String> hosts) {
    public static AdminConfig of(String bind, int port, boolean metrics) {
        return new AdminConfig(
                bind, port, metrics, 64, 1 << 20, Duration.ofMinutes(2), Optional.empty(), Optional.empty(), Set.of());
    }

    public AdminConfig with(Optional<Supplier<String>> itsMetricsToken, Optional<ServerTls> itsTls) {
        return new AdminConfig(
                bind, port, metrics, maxRequests, maxBodyBytes, idleTimeout, itsMetricsToken, itsTls, hosts);
    }

    public AdminConfig withHosts(Set<String> itsHosts) {
        return new AdminConfig(
                bind, port, metrics, maxRequests, maxBodyBytes, idleTimeout, metricsToken, tls, itsHosts);
    }
}
