package io.openwit.follower.handoff.otlp.client;

import io.openwit.base.model.Clocks;
import io.openwit.base.tls.ClientTls;
import io.openwit.follower.handoff.otlp.OtlpClient;
import io.openwit.follower.handoff.otlp.OtlpEndpoint;
import java.util.Optional;
import java.util.function.Supplier;

/// Creates the client for a backend.
public final class OtlpClients {

    private OtlpClients() {}

    /// Connects with the first request. Proxy settings of the environment and of the JVM are not used.
    ///
    /// @param tls used if the URL begins with `https://`; empty for the CAs of the JVM
    public static OtlpClient to(OtlpEndpoint endpoint, Optional<ClientTls> tls, Clocks clocks) {
        return following(() -> endpoint, tls, clocks);
    }

    /// As [#to], for a backend whose headers change.
    ///
    /// @param current called for each request; its results differ only in their headers
    public static OtlpClient following(Supplier<OtlpEndpoint> current, Optional<ClientTls> tls, Clocks clocks) {
        OtlpEndpoint endpoint = current.get();
        BackendAddress address = BackendAddress.of(endpoint.url(), tls);
        Transport transport = switch (endpoint.protocol()) {
            case HTTP -> new HttpTransport(endpoint, address, clocks);
            case GRPC -> new GrpcTransport(endpoint, address, clocks);
        };
        return new BackendClient(current, transport);
    }
}
