package io.openwit.source.http;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;

/// Finds out whether an HTTP/1 client has closed its connection, or only its sending side. Only the event loop of the
/// connection uses it.
///
/// Both look the same to the server until it writes: a closed connection responds with a reset, and the next write
/// fails. So the probe sends the bytes with which every answer begins, one by one, while the request waits for its
/// outcome. A client that still reads gets an ordinary answer.
///
/// Design note: a reset after the whole answer proves nothing, because a client that reads only the status causes one.
final class ClosureProbe {
    /// The pause before each byte of [AnswerBytes#START]. A reset takes one round trip, however long that is.
    private static final int[] PAUSE_MILLIS = {0, 0, 1, 3, 10, 30, 100, 300, 1000};

    private final Channel channel;
    private final Runnable onClosed;
    private int sentBytes;
    private boolean hasEnded;

    private ClosureProbe(Channel channel, Runnable onClosed) {
        this.channel = channel;
        this.onClosed = onClosed;
    }

    /// @param onClosed runs if the client cannot get its answer
    static ClosureProbe start(Channel channel, Runnable onClosed) {
        ClosureProbe probe = new ClosureProbe(channel, onClosed);
        probe.sendByte();
        return probe;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the task does not throw
    private void sendByte() {
        if (hasEnded) {
            return;
        }
        byte[] next = {(byte) AnswerBytes.START.charAt(sentBytes++)};
        channel.writeAndFlush(Unpooled.wrappedBuffer(next)).addListener(write -> {
            if (!write.isSuccess()) {
                onClosed.run();
            } else if (sentBytes < PAUSE_MILLIS.length) {
                channel.eventLoop().schedule(this::sendByte, PAUSE_MILLIS[sentBytes], MILLISECONDS);
            }
        });
    }

    /// Ends the probe, and returns the part of the answer that it has not sent.
    ByteBuf rest(ByteBuf answer) {
        hasEnded = true;
        return answer.skipBytes(sentBytes);
    }
}
