package io.openwit.source.grpc;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.ssl.SslHandler;
import io.openwit.source.LeftoverLimit;
import io.openwit.source.Leftovers;
import org.jspecify.annotations.Nullable;

/// The first handler of a connection: reports to the [LeftoverLimit] what the decoders keep between reads, and gives
/// way to other clients if it is idle. Only the event loop of the connection uses it.
@SuppressWarnings("FutureReturnValueIgnored") // the socket is released in any case
final class BoundedConnection extends ChannelInboundHandlerAdapter implements LeftoverLimit.Holder {
    private final Channel channel;
    private final Http2ConnectionHandler http2;
    private final LeftoverLimit limit;
    private final Leftovers leftovers = new Leftovers();

    /// Null for a connection with TLS.
    private final @Nullable SharedReads plainReads;

    /// Whether bytes have arrived, or a call was open, since the last [#leaveIfIdle].
    private boolean wasActive = true;

    BoundedConnection(
            Channel channel, Http2ConnectionHandler http2, @Nullable SharedReads plainReads, LeftoverLimit limit) {
        this.channel = channel;
        this.http2 = http2;
        this.plainReads = plainReads;
        this.limit = limit;
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) throws Exception {
        wasActive = true;
        int keptBytes = plainReads != null
                ? plainReads.keptBytes()
                : shrink(context.pipeline().get(SslHandler.class)) + shrink(http2);
        context.fireChannelReadComplete();
        limit.hold(this, keptBytes);
    }

    /// Returns the bytes that a decoder keeps. gRPC adds the decoders to the pipeline while it negotiates.
    private int shrink(@Nullable ByteToMessageDecoder decoder) throws Exception {
        ChannelHandlerContext context = decoder == null ? null : channel.pipeline().context(decoder);
        if (decoder != null && context != null) {
            decoder.setCumulator(leftovers);
            decoder.channelRead(context, Leftovers.SHRINK);
        }
        return leftovers.takeCount();
    }

    /// Lets gRPC end the connection if it was idle since the last call of this method. gRPC sends GOAWAY first, so a
    /// call that is on its way is still served. A connection in its handshake has gRPC's time limit instead.
    void leaveIfIdle() {
        boolean isBusy = !http2.decoder().prefaceReceived() || http2.connection().numActiveStreams() > 0;
        if (!isBusy && !wasActive && !http2.connection().goAwaySent()) {
            channel.close();
        }
        wasActive = isBusy;
    }

    @Override
    public Channel channel() {
        return channel;
    }

    /// Closes the socket at once. gRPC would first wait for the stalled client to answer a ping.
    @Override
    public void close() {
        ChannelHandlerContext first = channel.pipeline().context(this);
        if (first != null) {
            first.close();
        }
    }
}
