package io.openwit.source.grpc;

import io.grpc.Attributes;
import io.grpc.ServerCall;
import io.grpc.ServerTransportFilter;
import io.openwit.gateway.limits.CountedConnection;
import java.util.Objects;

/// Gives each connection a [CountedConnection], for the quotas of tenants. Thread-safe.
final class ConnectionCounter extends ServerTransportFilter {
    private static final Attributes.Key<CountedConnection> KEY = Attributes.Key.create("openwit-connection");

    /// The connection on which a call came.
    static CountedConnection of(ServerCall<?, ?> call) {
        return Objects.requireNonNull(call.getAttributes().get(KEY), "the connection is not counted");
    }

    @Override
    public Attributes transportReady(Attributes attributes) {
        return attributes.toBuilder().set(KEY, new CountedConnection()).build();
    }

    @Override
    public void transportTerminated(Attributes attributes) {
        CountedConnection connection = attributes == null ? null : attributes.get(KEY);
        if (connection != null) {
            connection.close();
        }
    }
}
