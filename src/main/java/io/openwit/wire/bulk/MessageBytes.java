package io.openwit.wire.bulk;

import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.netty.buffer.ByteBufInputStream;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/// Several buffers as one message, which gRPC reads in place.
public final class MessageBytes extends ByteBufInputStream implements Drainable, KnownLength {
    private static final int CHUNK_BYTES = 1 << 14;

    public MessageBytes(ByteBuffer... pieces) {
        super(Unpooled.wrappedBuffer(pieces));
    }

    /// gRPC would copy even the smallest message through a new array of 8 KiB.
    @Override
    public int drainTo(OutputStream target) throws IOException {
        int bytes = available();
        byte[] chunk = new byte[Math.min(bytes, CHUNK_BYTES)];
        while (available() > 0) {
            target.write(chunk, 0, read(chunk));
        }
        return bytes;
    }
}
