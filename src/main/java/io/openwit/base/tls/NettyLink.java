package io.openwit.base.tls;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.net.SocketAddress;

/// A connection of a gRPC server, or of another Netty server.
record NettyLink(Channel channel, SocketAddress client) implements Handshakes.Link {
    /// Closes the connection if the door refuses the client of a handshake that has succeeded.
    void admitOrCut(Handshakes handshakes, SslHandler tls) {
        if (!handshakes.admits(this, tls.engine().getSession())) {
            ChannelPipeline pipeline = channel.pipeline();
            pipeline.addAfter(pipeline.context(tls).name(), null, new Discard());
            cut();
        }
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
