package io.openwit.source.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.ByteToMessageDecoder.Cumulator;

/// Lets the decoders of TLS and HTTP/2 keep an incomplete record or frame in a buffer of its own size. Netty's buffer
/// grows to four times that size, and a client that stalls would hold it. Thread-safe.
final class Leftovers implements Cumulator {
    static final Leftovers CUMULATOR = new Leftovers();

    /// The decoder gets this as its input when the reads of a round are done.
    static final ByteBuf SHRINK = Unpooled.EMPTY_BUFFER;

    private Leftovers() {}

    @Override
    public ByteBuf cumulate(ByteBufAllocator allocator, ByteBuf kept, ByteBuf in) {
        if (in.isReadable() || !kept.isReadable()) {
            return ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(allocator, kept, in);
        }
        ByteBuf exact = allocator.buffer(kept.readableBytes()).writeBytes(kept);
        kept.release();
        in.release();
        return exact;
    }
}
