package io.openwit.source.grpc;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerCall;
import io.grpc.ServerTransportFilter;
import io.openwit.gateway.limits.CountedConnection;
import java.util.Objects;

/// Gives each connection a [CountedConnection], for the quotas of tenants, and its address as text. Thread-safe.
final class ConnectionCounter extends ServerTransportFilter {
    private static final Attributes.Key<CountedConnection> KEY = Attributes.Key.create("openwit-connection");
    private static final Attributes.Key<String> ADDRESS = Attributes.Key.create("openwit-address");

    /// The connection on which a call came.
    static CountedConnection of(ServerCall<?, ?> call) {
        return Objects.requireNonNull(call.getAttributes().get(KEY), "the connection is not counted");
    }

    /// The address of the client of a call.
    static String address(ServerCall<?, ?> call) {
        return String.valueOf(call.getAttributes().get(ADDRESS));
    }

    @Override
    public Attributes transportReady(Attributes attributes) {
        return attributes.toBuilder()
                .set(KEY, new CountedConnection())
                .set(ADDRESS, String.valueOf(attributes.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)))
                .build();
    }

    @Override
    public void transportTerminated(Attributes attributes) {
        CountedConnection connection = attributes == null ? null : attributes.get(KEY);
        if (connection != null) {
            connection.close();
        }
    }
}
