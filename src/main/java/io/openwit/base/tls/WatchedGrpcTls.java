package io.openwit.base.tls;

import io.grpc.ServerCredentials;
import io.grpc.internal.ObjectPool;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiator.ServerFactory;
import io.grpc.netty.NettySslContextServerCredentials;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AsciiString;
import java.util.concurrent.Executor;

/// The TLS of a gRPC server, which passes its handshakes to [Handshakes].
///
/// Design note: gRPC's public interfaces show only connections whose handshake has succeeded. This class uses the ones
/// that gRPC has for other transports, and leaves the handshake itself to gRPC.
final class WatchedGrpcTls implements ServerFactory {
    private final ServerFactory tls;
    private final Handshakes handshakes;

    static ServerCredentials of(SslContext context, Handshakes handshakes) {
        ServerCredentials unwatched = NettySslContextServerCredentials.create(context);
        return InternalNettyServerCredentials.create(
                new WatchedGrpcTls(InternalNettyServerCredentials.toNegotiator(unwatched), handshakes));
    }

    private WatchedGrpcTls(ServerFactory tls, Handshakes handshakes) {
        this.tls = tls;
        this.handshakes = handshakes;
    }

    @Override
    public ProtocolNegotiator newNegotiator(ObjectPool<? extends Executor> executors) {
        ProtocolNegotiator negotiator = tls.newNegotiator(executors);
        return new ProtocolNegotiator() {
            @Override
            public AsciiString scheme() {
                return negotiator.scheme();
            }

            @Override
            public ChannelHandler newHandler(GrpcHttp2ConnectionHandler http2) {
                return new Watch(negotiator.newHandler(http2), handshakes);
            }

            @Override
            public void close() {
                negotiator.close();
            }
        };
    }

    /// Stands before gRPC's handler until the first bytes arrive. By then gRPC has added the handler of TLS.
    private static final class Watch extends ChannelInboundHandlerAdapter {
        private final ChannelHandler negotiation;
        private final Handshakes handshakes;

        Watch(ChannelHandler negotiation, Handshakes handshakes) {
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
}
