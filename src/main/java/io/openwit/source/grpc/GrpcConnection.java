package io.openwit.source.grpc;

import io.grpc.Attributes;
import io.grpc.ServerCall;
import io.grpc.ServerCredentials;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiator.ServerFactory;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.AsciiString;
import io.openwit.gateway.limits.CountedConnection;
import java.util.Objects;

/// Sets up a new connection: puts [ExportStreams] before gRPC's listener of frames, and gives both the same
/// [CountedConnection] for the quotas of tenants. Then it leaves the pipeline.
///
/// Design note: gRPC's public interfaces do not show its HTTP/2 handler. This class uses the ones that gRPC has for
/// other transports.
final class GrpcConnection extends ChannelInboundHandlerAdapter {
    private static final Attributes.Key<CountedConnection> COUNTED = Attributes.Key.create("openwit-connection");

    private final GrpcHttp2ConnectionHandler http2;
    private final ChannelHandler negotiation;
    private final ExportCall.Door door;
    private final boolean hasTls;
    private final CountedConnection counted = new CountedConnection();

    private GrpcConnection(
            GrpcHttp2ConnectionHandler http2, ChannelHandler negotiation, ExportCall.Door door, boolean hasTls) {
        this.http2 = http2;
        this.negotiation = negotiation;
        this.door = door;
        this.hasTls = hasTls;
    }

    /// Credentials that negotiate as the given ones do, and set up each connection.
    static ServerCredentials around(ServerCredentials credentials, ExportCall.Door door, boolean hasTls) {
        ServerFactory negotiators = InternalNettyServerCredentials.toNegotiator(credentials);
        return InternalNettyServerCredentials.create((ServerFactory) executors -> {
            ProtocolNegotiator negotiator = negotiators.newNegotiator(executors);
            return new ProtocolNegotiator() {
                @Override
                public ChannelHandler newHandler(GrpcHttp2ConnectionHandler http2) {
                    return new GrpcConnection(http2, negotiator.newHandler(http2), door, hasTls);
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

    /// The connection on which a call came.
    static CountedConnection of(ServerCall<?, ?> call) {
        return Objects.requireNonNull(call.getAttributes().get(COUNTED), "the connection is not counted");
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        context.channel().closeFuture().addListener(_ -> counted.close());
        ExportStreams.addTo(http2, door, counted);
        context.pipeline().addAfter(context.name(), null, negotiation);
        if (!hasTls) {
            SharedReads.addBehind(context, http2);
        }
    }

    /// gRPC begins the negotiation with an event, whose attributes become those of the calls.
    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof ProtocolNegotiationEvent begin) {
            Attributes attributes =
                    InternalProtocolNegotiationEvent.getAttributes(begin).toBuilder().set(COUNTED, counted).build();
            context.fireUserEventTriggered(InternalProtocolNegotiationEvent.withAttributes(begin, attributes));
            context.pipeline().remove(this);
        } else {
            context.fireUserEventTriggered(event);
        }
    }
}
