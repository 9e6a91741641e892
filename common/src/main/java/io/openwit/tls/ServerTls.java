package io.openwit.tls;

import io.grpc.InsecureServerCredentials;
import io.grpc.ServerCredentials;
import io.grpc.netty.NettySslContextServerCredentials;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.http2.Http2SecurityUtil;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import io.netty.util.ReferenceCountUtil;
import io.openwit.net.GrpcServerLimits;
import io.openwit.telemetry.Audit;
import java.net.SocketAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.regex.Pattern;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.security.auth.x500.X500Principal;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ssl.SslHandshakeListener;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.jspecify.annotations.Nullable;

/// The TLS of one port. Thread-safe.
///
/// Design note: all ports use the TLS of the JDK. BoringSSL costs half as much, but the admin port's Jetty cannot use
/// it, so the code that reports failed handshakes and withdraws certificates would be needed twice.
public final class ServerTls {
    static final String[] PROTOCOLS = {"TLSv1.3", "TLSv1.2"};

    private static final ApplicationProtocolConfig HTTP = new ApplicationProtocolConfig(
            Protocol.ALPN,
            SelectorFailureBehavior.NO_ADVERTISE,
            SelectedListenerFailureBehavior.ACCEPT,
            ApplicationProtocolNames.HTTP_2,
            ApplicationProtocolNames.HTTP_1_1);

    /// Ciphers with SHA-1 or without forward secrecy, which Jetty refuses on the admin port, too.
    private static final Pattern WEAK_CIPHERS = Pattern.compile("(TLS_RSA|SSL)_.*|.*_(MD5|SHA)|.*_(NULL|anon)_.*");

    static {
        // A second handshake of TLS 1.2 could replace a certificate that the port has checked. Netty has no setting for
        // this, and the JDK reads the property at the first handshake of a server.
        System.setProperty("jdk.tls.rejectClientInitiatedRenegotiation", "true");
    }

    /// Under this name a connection keeps what [#clientName] has found.
    private static final String NAME = "openwit.client-name";

    private final SSLContext context;
    private final ClientCertificates clients;
    private final ClientCertificateRechecker rechecker;

    /// What a port does about certificates of its clients. A certificate of an unknown CA always ends the handshake.
    public enum ClientCertificates {
        /// The port does not ask for one.
        UNUSED,
        /// A client may have one.
        ASKED,
        /// A client without one cannot connect.
        DEMANDED
    }

    private record Found(Optional<String> name) {}

    /// @param context takes new certificates over by itself
    ServerTls(SSLContext context, ClientCertificates clients, ClientCertificateRechecker rechecker) {
        this.context = context;
        this.clients = clients;
        this.rechecker = rechecker;
    }

    SSLContext context() {
        return context;
    }

    ClientCertificates clients() {
        return clients;
    }

    /// For a gRPC server.
    ///
    /// @param portName the name of the port in the audit file, which gets the refused handshakes
    public ServerCredentials forGrpc(String portName, Audit audit) {
        HandshakeListener handshakes = new HandshakeListener(portName, audit, rechecker);
        // gRPC's public interfaces show only connections whose handshake has succeeded.
        return GrpcServerLimits.atFirstBytes(
                NettySslContextServerCredentials.create(netty(Http2SecurityUtil.CIPHERS, ClientTls.HTTP2)),
                (_, first) -> () -> NettyTlsConnection.watch(first.channel(), handshakes, true));
    }

    /// As [#forGrpc(String, Audit)], for a port that may have no TLS.
    public static ServerCredentials forGrpc(Optional<ServerTls> tls, String portName, Audit audit) {
        return tls.map(its -> its.forGrpc(portName, audit)).orElseGet(InsecureServerCredentials::create);
    }

    /// For a Netty server of HTTP/1.1 and HTTP/2.
    ///
    /// @param portName the name of the port in the audit file, which gets the refused handshakes
    /// @param computations runs the slow steps of handshakes
    public NettyServerTls forNetty(String portName, Audit audit, Executor computations) {
        List<String> ciphers = Arrays.stream(context.getDefaultSSLParameters().getCipherSuites())
                .filter(WEAK_CIPHERS.asMatchPredicate().negate())
                .toList();
        SslContext settings = netty(ciphers, HTTP);
        HandshakeListener handshakes = new HandshakeListener(portName, audit, rechecker);
        return channel -> {
            HandshakeTasks tasks = new HandshakeTasks(channel, computations);
            SslHandler tls = settings.newHandler(channel.alloc(), tasks);
            tls.setHandshakeTimeoutMillis(0);
            channel.pipeline().addLast(tasks, tls);
            NettyTlsConnection.watch(channel, handshakes, false);
            return tls;
        };
    }

    private SslContext netty(List<String> ciphers, ApplicationProtocolConfig applications) {
        ClientAuth asked = switch (clients) {
            case UNUSED -> ClientAuth.NONE;
            case ASKED -> ClientAuth.OPTIONAL;
            case DEMANDED -> ClientAuth.REQUIRE;
        };
        return new JdkSslContext(
                context, false, ciphers, SupportedCipherSuiteFilter.INSTANCE, applications, asked, PROTOCOLS, false);
    }

    /// For a Jetty server.
    ///
    /// @param next the protocol inside TLS
    /// @param portName the name of the port in the audit file, which gets the refused handshakes
    public ConnectionFactory forJetty(String next, String portName, Audit audit) {
        SslContextFactory.Server settings = new SslContextFactory.Server();
        settings.setSslContext(context);
        settings.setWantClientAuth(clients == ClientCertificates.ASKED);
        settings.setNeedClientAuth(clients == ClientCertificates.DEMANDED);
        SslConnectionFactory encrypted = new SslConnectionFactory(settings, next);
        // It would refuse clients that name the server differently than its certificate does.
        encrypted.setEnsureSecureRequestCustomizer(false);
        encrypted.addBean(new WatchedJettyTls(new HandshakeListener(portName, audit, rechecker)));
        return encrypted;
    }

    /// The common name in the client's certificate, which the handshake has verified; an empty text if the certificate
    /// has no common name.
    ///
    /// @param session null for a connection without TLS
    /// @return empty if the client has shown no certificate
    public static Optional<String> clientName(@Nullable SSLSession session) {
        if (session == null) {
            return Optional.empty();
        }
        // Kept with the connection, because a missing certificate is an exception each time.
        if (session.getValue(NAME) instanceof Found known) {
            return known.name;
        }
        Optional<String> name;
        try {
            name = Optional.of(
                    session.getPeerPrincipal() instanceof X500Principal subject ? commonName(subject) : "");
        } catch (SSLPeerUnverifiedException e) {
            name = Optional.empty();
        }
        session.putValue(NAME, new Found(name));
        return name;
    }

    /// The most specific common name; empty if there is none.
    private static String commonName(X500Principal subject) {
        try {
            List<Rdn> parts = new LdapName(subject.getName()).getRdns();
            for (Rdn part : parts.reversed()) {
                if (part.getType().equalsIgnoreCase("CN") && part.getValue() instanceof String name) {
                    return name;
                }
            }
            return "";
        } catch (InvalidNameException e) {
            return "";
        }
    }

    /// Passes the handshakes of a Jetty server to [HandshakeListener]. Thread-safe.
    private static final class WatchedJettyTls implements SslHandshakeListener {
        private final HandshakeListener handshakes;

        WatchedJettyTls(HandshakeListener handshakes) {
            this.handshakes = handshakes;
        }

        @Override
        public void handshakeFailed(Event event, Throwable failure) {
            handshakes.failed(event.getEndPoint().getRemoteSocketAddress(), failure);
        }

        /// @throws SSLException makes Jetty close the connection before it reads a request
        @Override
        public void handshakeSucceeded(Event event) throws SSLException {
            // The connection inside TLS is replaced when the protocol is agreed. That of the socket stays.
            EndPoint socket = event.getEndPoint();
            while (socket instanceof EndPoint.Wrapper wrapper) {
                socket = wrapper.unwrap();
            }
            JettyLink link = new JettyLink(socket, socket.getRemoteSocketAddress());
            if (!handshakes.admits(link, event.getSSLEngine().getSession())) {
                throw new SSLHandshakeException("the client's certificate is refused");
            }
        }

        private record JettyLink(EndPoint socket, SocketAddress client) implements HandshakeListener.Link {
            @Override
            public void cut() {
                socket.close();
            }

            @Override
            public void whenClosed(Runnable task) {
                socket.getConnection().addEventListener(new Connection.Listener() {
                    @Override
                    public void onClosed(Connection connection) {
                        task.run();
                    }
                });
                if (!socket.isOpen()) {
                    task.run();
                }
            }
        }
    }

    /// Runs the slow steps of one connection's handshake outside its event loop, and holds back the end of the input
    /// meanwhile. At that end, Netty's handler of TLS discards what it has not decrypted yet, such as a request that
    /// came with the client's last message of the handshake. Only the event loop of the connection calls it.
    private static final class HandshakeTasks extends ChannelInboundHandlerAdapter implements Executor {
        private final Channel channel;
        private final Executor threads;
        private int running;

        /// Set while the end of the input is held back.
        private @Nullable ChannelHandlerContext ended;

        HandshakeTasks(Channel channel, Executor threads) {
            this.channel = channel;
            this.threads = threads;
        }

        @Override
        public void execute(Runnable task) {
            threads.execute(() -> {
                // The task passes the handshake back to the loop, so the loop continues it before it calls `done`.
                task.run();
                try {
                    channel.eventLoop().execute(this::done);
                } catch (RejectedExecutionException _) {
                    // The server has stopped, and has closed the connection.
                }
            });
            running++;
        }

        private void done() {
            ChannelHandlerContext context = ended;
            if (--running == 0 && context != null) {
                ended = null;
                context.fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
            }
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) {
            if (running > 0 && event instanceof ChannelInputShutdownEvent) {
                ended = context;
            } else {
                context.fireUserEventTriggered(event);
            }
        }
    }

    /// A connection of a gRPC server, or of another Netty server.
    private record NettyTlsConnection(Channel channel, SocketAddress client) implements HandshakeListener.Link {
        /// Passes the result of a connection's handshake on, and closes the connection if the port refuses its client.
        static void watch(Channel channel, HandshakeListener handshakes, boolean isGrpc) {
            NettyTlsConnection link = new NettyTlsConnection(channel, channel.remoteAddress());
            ChannelPipeline pipeline = channel.pipeline();
            SslHandler tls = pipeline.get(SslHandler.class);
            // Netty calls this before it passes on any bytes of a request.
            tls.handshakeFuture().addListener(handshake -> {
                if (!handshake.isSuccess()) {
                    handshakes.failed(link.client, handshake.cause());
                } else if (isGrpc && !ApplicationProtocolNames.HTTP_2.equals(tls.applicationProtocol())) {
                    // gRPC closes such a connection.
                    handshakes.refused(link.client, "the client does not offer HTTP/2 (ALPN h2), which gRPC needs");
                } else if (!handshakes.admits(link, tls.engine().getSession())) {
                    pipeline.addAfter(pipeline.context(tls).name(), null, new Discard());
                    link.cut();
                }
            });
        }

        /// Closes at the handler of TLS. A close that passes gRPC's handler waits for the open streams without a limit.
        @Override
        public void cut() {
            ChannelHandlerContext tls = channel.pipeline().context(SslHandler.class);
            if (tls != null) { // a closed connection has no handlers
                tls.close().addListener(ChannelFutureListener.FIRE_EXCEPTION_ON_FAILURE);
            }
        }

        @Override
        public void whenClosed(Runnable task) {
            channel.closeFuture().addListener(_ -> task.run());
        }

        /// Drops the requests that have arrived together with the end of a refused handshake.
        private static final class Discard extends ChannelInboundHandlerAdapter {
            @Override
            public void channelRead(ChannelHandlerContext context, Object bytes) {
                ReferenceCountUtil.release(bytes);
            }
        }
    }
}
