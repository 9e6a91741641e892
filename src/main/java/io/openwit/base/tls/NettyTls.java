package io.openwit.base.tls;

import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import java.util.concurrent.Executor;

/// The TLS of a Netty server, which passes its handshakes to [Handshakes]. Thread-safe.
public final class NettyTls {
    private final SslContext context;
    private final Handshakes handshakes;
    private final Executor computations;

    NettyTls(SslContext context, Handshakes handshakes, Executor computations) {
        this.context = context;
        this.handshakes = handshakes;
        this.computations = computations;
    }

    /// Adds TLS at the end of the pipeline of a new connection. The caller limits the time of the handshake.
    public SslHandler addTo(Channel channel) {
        HandshakeTasks tasks = new HandshakeTasks(channel, computations);
        SslHandler tls = context.newHandler(channel.alloc(), tasks);
        tls.setHandshakeTimeoutMillis(0);
        channel.pipeline().addLast(tasks, tls);
        NettyLink link = new NettyLink(channel, channel.remoteAddress());
        // Netty calls this before it passes on any bytes of a request.
        tls.handshakeFuture().addListener(handshake -> {
            if (handshake.isSuccess()) {
                link.admitOrCut(handshakes, tls);
            } else {
                handshakes.failed(link.client(), handshake.cause());
            }
        });
        return tls;
    }
}
