package io.openwit.admin;

import io.openwit.base.net.HeadDeadline;
import io.openwit.base.net.LargeHeaders;
import io.openwit.base.telemetry.Telemetry;
import java.io.IOException;
import java.util.concurrent.Executor;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.thread.QueuedThreadPool;

/// The admin address: `/metrics`, `/health/live`, `/health/ready`, `/api/batches/ID`, `/api/deadletters`,
/// `/api/sources/kafka` and `/api/query`, over HTTP/1.1, with or without TLS.
public final class AdminServer implements AutoCloseable {
    private static final int MAX_CONNECTIONS = 256;
    private static final int MAX_THREADS = 8;
    private static final int MIN_THREADS = 3;

    private final Server server;
    private final ServerConnector connector;
    private final AdminHandler handler;

    /// @param virtualThreads runs each request, which may wait for a query or for Postgres
    public AdminServer(AdminConfig config, AdminApi api, Telemetry telemetry, Executor virtualThreads) {
        this(config, telemetry, new AdminHandler(config, api, telemetry, virtualThreads));
        serve(api);
    }

    /// A server that answers only for metrics and health, and with 503 for all other paths, until [#serve] is called.
    public static AdminServer ofStartingNode(
            AdminConfig config, AdminApi api, Telemetry telemetry, Executor virtualThreads) {
        return new AdminServer(config, telemetry, new AdminHandler(config, api, telemetry, virtualThreads));
    }

    private AdminServer(AdminConfig config, Telemetry telemetry, AdminHandler handler) {
        this.handler = handler;
        QueuedThreadPool threads = new QueuedThreadPool(MAX_THREADS, MIN_THREADS);
        threads.setName("admin");
        threads.setDaemon(true);
        server = new Server(threads);
        HttpConfiguration http = new HttpConfiguration();
        http.setRequestHeaderSize(LargeHeaders.MAX_BYTES);
        http.setSendServerVersion(false);
        connector = new ServerConnector(server, 1, 1, protocols(config, telemetry, new HttpConnectionFactory(http)));
        connector.setHost(config.bind());
        connector.setPort(config.port());
        connector.setIdleTimeout(config.idleTimeout().toMillis());
        server.addConnector(connector);
        server.addBean(new NetworkConnectionLimit(MAX_CONNECTIONS, connector));
        server.setHandler(new SlowHeads(connector, HeadDeadline.LIMIT, handler));
        server.setStopTimeout(0);
    }

    private static ConnectionFactory[] protocols(AdminConfig config, Telemetry telemetry, HttpConnectionFactory http) {
        if (config.tls().isEmpty()) {
            return new ConnectionFactory[] {http};
        }
        ConnectionFactory encrypted =
                config.tls().get().forJetty(http.getProtocol(), AdminHandler.DOOR, telemetry.audit());
        return new ConnectionFactory[] {encrypted, http};
    }

    /// @throws IOException the address cannot be bound
    public void start() throws IOException {
        try {
            server.start();
        } catch (Exception e) {
            Throwable cause = e instanceof IOException && e.getCause() != null ? e.getCause() : e;
            throw new IOException("the admin address cannot be bound: " + cause.getMessage(), e);
        }
    }

    /// Serves all paths from here on.
    public void serve(AdminApi api) {
        handler.endStart(api);
    }

    /// The port that the server listens on. Valid after [#start].
    public int port() {
        return connector.getLocalPort();
    }

    /// Cuts off all requests in flight.
    @Override
    public void close() {
        try {
            server.stop();
        } catch (Exception e) {
            throw new IllegalStateException("the admin address cannot be closed", e);
        }
    }
}
