package io.openwit.source.http;

import io.openwit.gateway.limits.CountedConnection;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Request;

/// Finds the [CountedConnection] of a request, for the quotas of tenants.
final class ConnectionCounts {
    private static final String ATTRIBUTE = CountedConnection.class.getName();

    private ConnectionCounts() {}

    static CountedConnection of(Request request) {
        ConnectionMetaData data = request.getConnectionMetaData();
        // Requests of one HTTP/2 connection may come here at the same time.
        synchronized (data) {
            if (data.getAttribute(ATTRIBUTE) instanceof CountedConnection known) {
                return known;
            }
            CountedConnection counted = new CountedConnection();
            data.setAttribute(ATTRIBUTE, counted);
            Connection connection = data.getConnection();
            connection.addEventListener(new Connection.Listener() {
                @Override
                public void onClosed(Connection closed) {
                    counted.close();
                }
            });
            if (!connection.getEndPoint().isOpen()) {
                counted.close(); // the listener may have come too late
            }
            return counted;
        }
    }
}
