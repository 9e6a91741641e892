package io.openwit.net;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.grpc.ServerCredentials;
import io.grpc.Status;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiator.ServerFactory;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AsciiString;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.function.BiFunction;

/// The limits that all gRPC servers share.
///
/// A client that sends more than 100 frames a second without a request, or more than 16 KiB of compressed headers, gets
/// GOAWAY.
///
/// Design note: gRPC's public interfaces do not show its HTTP/2 handler. This class uses the ones that gRPC has for
/// other transports.
public final class GrpcServerLimits {
    /// A connection is closed if its client resets more streams than this within [#RESETS_WINDOW_SECONDS]. Source:
    /// CVE-2023-44487, "rapid reset".
    public static final int MAX_RESETS = 200;
    public static final int RESETS_WINDOW_SECONDS = 30;

    /// A connection without calls is closed after this time, so that it gives its place to a waiting client.
    private static final Duration MAX_IDLE = Duration.ofMinutes(2);

    private GrpcServerLimits() {}

    /// A server whose connections have a [RequestHeadDeadline] and an [Http2FloodGuard].
    ///
    /// @param loops the caller closes them after the server
    public static NettyServerBuilder builder(
            InetSocketAddress address, ServerCredentials credentials, GrpcServerLoops loops) {
        return loops.serve(NettyServerBuilder.forAddress(address, atFirstBytes(credentials, GrpcServerLimits::guard)))
                .maxConnectionIdle(MAX_IDLE.toNanos(), NANOSECONDS)
                .maxInboundMetadataSize(Http2HeaderSizeLimiter.ANNOUNCED_BYTES)
                .handshakeTimeout(RequestHeadDeadline.LIMIT.toNanos(), NANOSECONDS);
    }

    /// Credentials that prepare each connection when its first bytes arrive. By then gRPC has added the handler of TLS.
    ///
    /// @param setup gets a new connection's HTTP/2 handler and a place before TLS; returns the task for the first bytes
    public static ServerCredentials atFirstBytes(
            ServerCredentials credentials,
            BiFunction<GrpcHttp2ConnectionHandler, ChannelHandlerContext, Runnable> setup) {
        return around(credentials, (http2, negotiation) -> new ChannelInboundHandlerAdapter() {
            private Runnable task = () -> {};

            @Override
            public void handlerAdded(ChannelHandlerContext context) {
                task = setup.apply(http2, context);
                context.pipeline().addAfter(context.name(), null, negotiation);
            }

            @Override
            public void channelRead(ChannelHandlerContext context, Object bytes) {
                task.run();
                context.fireChannelRead(bytes);
                context.pipeline().remove(this);
            }
        });
    }

    /// Credentials that negotiate as the given ones do, but give each connection another first handler.
    ///
    /// @param first gets gRPC's HTTP/2 handler and the handler of the negotiation, which it has to add behind itself
    public static ServerCredentials around(
            ServerCredentials credentials,
            BiFunction<GrpcHttp2ConnectionHandler, ChannelHandler, ChannelHandler> first) {
        ServerFactory negotiators = InternalNettyServerCredentials.toNegotiator(credentials);
        return InternalNettyServerCredentials.create((ServerFactory) executors -> {
            ProtocolNegotiator negotiator = negotiators.newNegotiator(executors);
            return new ProtocolNegotiator() {
                @Override
                public ChannelHandler newHandler(GrpcHttp2ConnectionHandler http2) {
                    return first.apply(http2, negotiator.newHandler(http2));
                }

                @Override
                public void close() {
                    negotiator.close();
                }

                @Override
                public AsciiString scheme() {
                    return negotiator.scheme();
                }
            };
        });
    }

    /// It has no `RetryInfo`, so OTLP clients do not retry. Source: OTLP specification, "Failures".
    private static Http2Headers tooLarge() {
        return new DefaultHttp2Headers()
                .status("200")
                .add("content-type", "application/grpc")
                .addInt("grpc-status", Status.Code.RESOURCE_EXHAUSTED.value())
                .add("grpc-message", "the metadata is larger than " + Http2HeaderSizeLimiter.MAX_BYTES + " bytes");
    }

    private static Runnable guard(GrpcHttp2ConnectionHandler http2, ChannelHandlerContext first) {
        RequestHeadDeadline deadline = new RequestHeadDeadline();
        first.pipeline().addBefore(first.name(), null, deadline);
        return () -> {
            ChannelHandlerContext tls = first.pipeline().context(SslHandler.class);
            Http2FloodGuard guard = new Http2FloodGuard(http2, deadline, GrpcServerLimits::tooLarge, false);
            first.pipeline().addAfter((tls == null ? first : tls).name(), null, guard);
        };
    }
}
