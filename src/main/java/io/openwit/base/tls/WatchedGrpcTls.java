package io.openwit.base.tls;

import io.grpc.ServerCredentials;
import io.grpc.netty.NettySslContextServerCredentials;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.openwit.base.net.GrpcPort;

/// Passes the handshakes of a gRPC server to [Handshakes]. It stands before gRPC's handler until the first bytes
/// arrive. By then gRPC has added the handler of TLS.
///
/// Design note: gRPC's public interfaces show only connections whose handshake has succeeded.
final class WatchedGrpcTls extends ChannelInboundHandlerAdapter {
    private final ChannelHandler negotiation;
    private final Handshakes handshakes;

    static ServerCredentials of(SslContext context, Handshakes handshakes) {
        return GrpcPort.around(
                NettySslContextServerCredentials.create(context),
                (_, negotiation) -> new WatchedGrpcTls(negotiation, handshakes));
    }

    private WatchedGrpcTls(ChannelHandler negotiation, Handshakes handshakes) {
        this.negotiation = negotiation;
        this.handshakes = handshakes;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        context.pipeline().addAfter(context.name(), null, negotiation);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
        NettyLink link = new NettyLink(context.channel(), context.channel().remoteAddress());
        SslHandler tls = context.pipeline().get(SslHandler.class);
        // Netty calls this before it passes on any bytes of a request.
        tls.handshakeFuture().addListener(handshake -> {
            if (!handshake.isSuccess()) {
                handshakes.failed(link.client(), handshake.cause());
            } else if (!ApplicationProtocolNames.HTTP_2.equals(tls.applicationProtocol())) {
                // gRPC closes such a connection.
                handshakes.refused(link.client(), "the client does not offer HTTP/2 (ALPN h2), which gRPC needs");
            } else {
                link.admitOrCut(handshakes, tls);
            }
        });
        context.fireChannelRead(bytes);
        context.pipeline().remove(this);
    }
}
