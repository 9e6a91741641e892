package io.openwit.source.http;

import io.openwit.gateway.Gateway;
import io.openwit.otlp.answer.OtlpAnswers;
import io.openwit.otlp.answer.RpcStatus;
import io.openwit.otlp.answer.RpcStatus.Code;
import io.openwit.telemetry.Telemetry;
import java.io.IOException;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.eclipse.jetty.alpn.server.ALPNServerConnectionFactory;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.http.UriCompliance.Violation;
import org.eclipse.jetty.http2.server.AbstractHTTP2ServerConnectionFactory;
import org.eclipse.jetty.http2.server.HTTP2ServerConnectionFactory;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.io.WindowRateControl;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.QueuedThreadPool;

/// The OTLP/HTTP door, over HTTP/1.1 and HTTP/2, with or without TLS.
///
/// Source: OTLP specification, "OTLP/HTTP".
public final class OtlpHttpServer implements AutoCloseable {
    private static final int MAX_HEADER_BYTES = 8 << 10;
    private static final int MAX_CONNECTIONS = 4096;
    private static final int MAX_STREAMS_PER_CONNECTION = 128;

    /// Bytes that a client may send on one HTTP/2 stream before the server has read them.
    private static final int STREAM_WINDOW_BYTES = 1 << 20;

    private static final int CONNECTION_WINDOW_BYTES = 8 << 20;

    /// Limits the resets, pings, settings and similar frames of one HTTP/2 connection. Source: CVE-2023-44487, "rapid
    /// reset".
    private static final int MAX_CONTROL_FRAMES_PER_SECOND = 100;

    /// Threads for network I/O. Requests wait on virtual threads.
    private static final int MAX_THREADS = 16;

    private static final int MIN_THREADS = 4;

    private final HttpConfig config;
    private final Server server;
    private final ServerConnector connector;
    private final HttpExportHandler handler;

    /// @param virtualThreads runs each request, which blocks until its rows are durable
    public OtlpHttpServer(HttpConfig config, Gateway gateway, Telemetry telemetry, Executor virtualThreads) {
        this.config = config;
        QueuedThreadPool threads = new QueuedThreadPool(MAX_THREADS, MIN_THREADS);
        threads.setName("otlp-http");
        threads.setDaemon(true);
        server = new Server(threads);

        HttpConfiguration http = new HttpConfiguration();
        http.setRequestHeaderSize(MAX_HEADER_BYTES);
        http.setSendServerVersion(false);
        // [HttpExportHandler] ignores superfluous slashes.
        http.setUriCompliance(UriCompliance.DEFAULT.with("OTLP", Violation.AMBIGUOUS_EMPTY_SEGMENT));
        AbstractHTTP2ServerConnectionFactory http2 =
                config.tls().isPresent() ? new HTTP2ServerConnectionFactory(http) : new PriorKnowledgeHttp2(http);
        http2.setMaxConcurrentStreams(MAX_STREAMS_PER_CONNECTION);
        http2.setInitialStreamRecvWindow(STREAM_WINDOW_BYTES);
        http2.setInitialSessionRecvWindow(CONNECTION_WINDOW_BYTES);
        http2.setRateControlFactory(new WindowRateControl.Factory(MAX_CONTROL_FRAMES_PER_SECOND));
        http2.setStreamIdleTimeout(config.idleTimeout().toMillis());

        connector = new ServerConnector(server, protocols(config, telemetry, new HttpConnectionFactory(http), http2)) {
            @Override
            protected SocketChannelEndPoint newEndPoint(
                    SocketChannel channel, ManagedSelector selector, SelectionKey key) {
                ClientConnection connection =
                        new ClientConnection(channel, selector, key, getScheduler(), config.tls().isPresent());
                connection.setIdleTimeout(getIdleTimeout());
                return connection;
            }
        };
        connector.setHost(config.bind());
        connector.setPort(config.port());
        connector.setIdleTimeout(config.idleTimeout().toMillis());
        // After an outage all clients connect at once. The default queue of 50 would overflow, and the kernel would
        // reset some of the connections later.
        connector.setAcceptQueueSize(MAX_CONNECTIONS);
        server.addConnector(connector);
        server.addBean(new ConnectionLimit(MAX_CONNECTIONS, connector, telemetry.alarms()));

        handler = new HttpExportHandler(config, gateway, telemetry, virtualThreads);
        server.setHandler(
                config.allowedOrigins().isEmpty() ? handler : new BrowserAccess(config.allowedOrigins(), handler));
        server.setErrorHandler(OtlpHttpServer::error);
        server.setStopTimeout(0);
    }

    /// The protocols of a connection. With TLS, client and server agree on HTTP/1.1 or HTTP/2 during the handshake.
    private static ConnectionFactory[] protocols(
            HttpConfig config,
            Telemetry telemetry,
            HttpConnectionFactory http1,
            AbstractHTTP2ServerConnectionFactory http2) {
        if (config.tls().isEmpty()) {
            return new ConnectionFactory[] {http1, http2};
        }
        ALPNServerConnectionFactory agreed = new ALPNServerConnectionFactory();
        // Clients without ALPN speak HTTP/1.1.
        agreed.setDefaultProtocol(http1.getProtocol());
        ConnectionFactory encrypted =
                config.tls().get().forJetty(agreed.getProtocol(), HttpExportHandler.SOURCE, telemetry.audit());
        return new ConnectionFactory[] {encrypted, agreed, http2, http1};
    }

    /// Answers what Jetty refuses by itself, such as headers that are too long, or bytes that are not HTTP.
    private static boolean error(Request request, Response response, Callback callback) {
        int status = response.getStatus();
        RpcStatus refusal = new RpcStatus(Code.INVALID_ARGUMENT, HttpStatus.getMessage(status));
        // Clients drop the data after these two, although a retry may succeed.
        if (status == HttpStatus.INTERNAL_SERVER_ERROR_500 || status == HttpStatus.REQUEST_TIMEOUT_408) {
            refusal = new RpcStatus(Code.UNAVAILABLE, refusal.message(), Optional.of(OtlpAnswers.RETRY_DELAY));
            status = HttpStatus.SERVICE_UNAVAILABLE_503;
        }
        HttpAnswer.refusal(status, refusal, true).send(response, callback);
        return true;
    }

    /// Opens the door.
    ///
    /// @throws IOException the address cannot be bound; the message names it
    public void start() throws IOException {
        try {
            server.start();
        } catch (Exception e) {
            Throwable cause = e instanceof IOException && e.getCause() != null ? e.getCause() : e;
            throw new IOException(
                    "OTLP/HTTP cannot listen on " + config.bind() + ":" + config.port() + ": " + cause.getMessage(), e);
        }
    }

    /// The port that the server listens on. Valid after [#start].
    public int port() {
        return connector.getLocalPort();
    }

    /// Accepts no further connections or requests, waits for those in flight, and cuts off the rest after `drain`.
    ///
    /// @throws InterruptedException the wait was interrupted; the requests in flight have been cut off
    public void close(Duration drain) throws InterruptedException {
        connector.shutdown();
        try {
            handler.drain(drain);
        } finally {
            close();
        }
    }

    /// Cuts off all requests in flight.
    @Override
    public void close() {
        try {
            server.stop();
        } catch (Exception e) {
            throw new IllegalStateException("OTLP/HTTP cannot be stopped", e);
        }
    }
}
