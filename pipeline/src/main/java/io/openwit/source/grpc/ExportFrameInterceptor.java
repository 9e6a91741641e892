package io.openwit.source.grpc;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;
import io.openwit.gateway.access.UnauthenticatedClient;
import io.openwit.gateway.limits.QuotaCountedConnection;
import io.openwit.tls.ServerTls;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Takes the `Export` calls out of the frames of one connection, and passes all other frames on to gRPC. So gRPC serves
/// the other methods, and keeps the connection: its limits, its pings and its end. Only the event loop of the
/// connection uses this class.
///
/// Design note: grpc-java's contexts, executors and queues take longer than decoding a small request. This class uses
/// internal classes of grpc-java, and `ExportFramesTest` shows whether a new version still fits.
final class ExportFrameInterceptor extends Http2FrameListenerDecorator {
    /// Saves window updates. It takes no memory, because the windows of the streams limit what gRPC buffers.
    private static final int CONNECTION_WINDOW_BYTES = 8 << 20;

    private final Http2ConnectionHandler http2;
    private final IncomingGrpcExportCall.Source source;
    private final QuotaCountedConnection counted;
    private final GrpcConnectionLimit.Slot slot;
    private final IntObjectMap<IncomingGrpcExportCall> calls = new IntObjectHashMap<>();

    /// Null before the first call.
    private @Nullable Client client;

    private int lastStream;

    /// What all calls of the connection share.
    private record Client(
            String address, Optional<String> certificateName, GrpcExportResponseWriter answers, DelayedPingAcks pings,
            GrpcCallTimeouts timer) {}

    private ExportFrameInterceptor(
            Http2ConnectionHandler http2, IncomingGrpcExportCall.Source source, QuotaCountedConnection counted,
            GrpcConnectionLimit.Slot slot) {
        super(http2.decoder().frameListener());
        this.http2 = http2;
        this.source = source;
        this.counted = counted;
        this.slot = slot;
    }

    static void addTo(
            Http2ConnectionHandler http2, IncomingGrpcExportCall.Source source, QuotaCountedConnection counted,
            GrpcConnectionLimit.Slot slot) {
        ExportFrameInterceptor streams = new ExportFrameInterceptor(http2, source, counted, slot);
        http2.decoder().frameListener(streams);
        http2.connection().addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamClosed(Http2Stream stream) {
                IncomingGrpcExportCall call = streams.calls.remove(stream.id());
                if (call != null) {
                    call.closed();
                }
            }
        });
    }

    /// Netty passes all headers to this one of its two methods.
    @Override
    public void onHeadersRead(
            ChannelHandlerContext context, int id, Http2Headers headers, int dependency, short weight,
            boolean isExclusive, int padding, boolean ends) throws Http2Exception {
        GrpcExportCallHeaders head = id > lastStream ? GrpcExportCallHeaders.of(headers) : null;
        lastStream = Math.max(lastStream, id);
        IncomingGrpcExportCall call = head == null ? calls.get(id) : begin(context, id, head);
        if (call == null) {
            super.onHeadersRead(context, id, headers, dependency, weight, isExclusive, padding, ends);
        } else if (ends) {
            call.end();
        }
    }

    private IncomingGrpcExportCall begin(ChannelHandlerContext context, int id, GrpcExportCallHeaders head)
            throws Http2Exception {
        if (client == null) {
            client = firstCall(context);
        }
        IncomingGrpcExportCall call = new IncomingGrpcExportCall(source, client.answers, client.timer, id, head);
        calls.put(id, call);
        call.begin(
                new UnauthenticatedClient(OtlpGrpcServer.SOURCE, client.address, client.certificateName, head::header),
                counted);
        return call;
    }

    private Client firstCall(ChannelHandlerContext context) throws Http2Exception {
        http2.decoder().flowController().incrementWindowSize(
                http2.connection().connectionStream(), CONNECTION_WINDOW_BYTES - OtlpGrpcServer.FLOW_CONTROL_BYTES);
        DelayedPingAcks pings = new DelayedPingAcks();
        context.pipeline().addBefore(context.name(), null, pings);
        GrpcCallTimeouts timer = new GrpcCallTimeouts(context.executor(), calls.values());
        context.channel().closeFuture().addListener(_ -> timer.stop());
        SslHandler tls = context.pipeline().get(SslHandler.class);
        return new Client(
                String.valueOf(context.channel().remoteAddress()),
                ServerTls.clientName(tls == null ? null : tls.engine().getSession()),
                new GrpcExportResponseWriter(http2, context, pings),
                pings,
                timer);
    }

    /// New settings may shrink the table of headers, which the encoder has to confirm in the next answer.
    @Override
    public void onSettingsRead(ChannelHandlerContext context, Http2Settings settings) throws Http2Exception {
        if (client != null) {
            client.answers.useEncoderOnce();
        }
        super.onSettingsRead(context, settings);
    }

    /// Netty has answered the ping. gRPC only counts the pings since the last answer, and closes a connection with too
    /// many. As it sees only the answers of the encoder, it must not see the ping that follows another answer.
    @Override
    public void onPingRead(ChannelHandlerContext context, long data) throws Http2Exception {
        if (client != null) {
            client.pings.holdLastWrite();
            if (client.answers.takeBypassed()) {
                return;
            }
            client.answers.useEncoderOnce();
        }
        super.onPingRead(context, data);
    }

    /// @return the bytes that the client may send again
    @Override
    public int onDataRead(ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean ends)
            throws Http2Exception {
        slot.use();
        int bytes = data.readableBytes();
        IncomingGrpcExportCall call = calls.get(id);
        if (call == null) {
            // gRPC keeps the buffer, which is only borrowed from [SharedReadBuffer].
            ByteBuf copy = context.alloc().buffer(bytes).writeBytes(data);
            try {
                return super.onDataRead(context, id, copy, padding, ends);
            } finally {
                copy.release();
            }
        }
        // gRPC does not know the stream, and only notes that the client is alive.
        super.onDataRead(context, id, data, padding, ends);
        call.content(data, ends);
        return bytes + padding;
    }
}
