package io.openwit.base.tls;

import java.net.SocketAddress;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ssl.SslHandshakeListener;

/// Passes the handshakes of a Jetty server to [HandshakeListener]. Thread-safe.
final class WatchedJettyTls implements SslHandshakeListener {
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
