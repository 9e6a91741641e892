package io.openwit.source.grpc;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import org.jspecify.annotations.Nullable;

/// Holds the answer to a ping back until the connection writes something else, for twice [#CHECK_MILLIS] at most.
/// Only the event loop of the connection uses it.
///
/// Design note: gRPC's clients ping after each response, to measure the connection. An answer of its own would double
/// the writes of a connection with small calls.
@SuppressWarnings("FutureReturnValueIgnored") // the promises report failures, and the timer does not throw
final class LatePingAnswers extends ChannelOutboundHandlerAdapter {
    private static final int CHECK_MILLIS = 50;

    /// Length, type and flags, which are the first five bytes of the frame.
    private static final long ANSWER = (long) Http2CodecUtil.PING_FRAME_PAYLOAD_LENGTH << 16
            | Http2FrameTypes.PING << 8
            | Http2Flags.ACK;

    private static final int FRAME_BYTES =
            Http2CodecUtil.FRAME_HEADER_LENGTH + Http2CodecUtil.PING_FRAME_PAYLOAD_LENGTH;

    private @Nullable Held held;
    private boolean hasTimer;

    private record Held(ByteBuf frame, ChannelPromise promise) {}

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        writeHeld(context);
        if (!(message instanceof ByteBuf frame && isAnswer(frame))) {
            context.write(message, promise);
            return;
        }
        held = new Held(frame, promise);
        if (!hasTimer) {
            checkLater(context, held);
        }
    }

    /// The order of the bytes never changes, so it is harmless if a part of another frame looks like an answer.
    private static boolean isAnswer(ByteBuf frame) {
        return frame.readableBytes() == FRAME_BYTES && frame.getLong(frame.readerIndex()) >>> 24 == ANSWER;
    }

    /// Sends this answer if it is still held after a while. One timer serves all answers, which is cheaper.
    private void checkLater(ChannelHandlerContext context, Held answer) {
        hasTimer = true;
        Runnable check = () -> {
            hasTimer = false;
            if (held != null && held.promise.equals(answer.promise)) {
                writeHeld(context);
                context.flush();
            } else if (held != null) {
                checkLater(context, held);
            }
        };
        context.executor().schedule(check, CHECK_MILLIS, MILLISECONDS);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        writeHeld(context);
    }

    private void writeHeld(ChannelHandlerContext context) {
        Held answer = held;
        if (answer != null) {
            held = null;
            context.write(answer.frame, answer.promise);
        }
    }
}
