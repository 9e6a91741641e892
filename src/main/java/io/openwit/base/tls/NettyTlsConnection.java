package io.openwit.base.tls;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.net.SocketAddress;

/// A connection of a gRPC server, or of another Netty server.
record NettyTlsConnection(Channel channel, SocketAddress client) implements HandshakeListener.Link {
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
