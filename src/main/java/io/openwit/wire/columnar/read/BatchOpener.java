package io.openwit.wire.columnar.read;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
import io.netty.buffer.Unpooled;
import io.openwit.base.model.Signal;
import io.openwit.wire.columnar.Schemas;
import io.openwit.wire.columnar.codec.CompressionCodecs;
import java.nio.ByteBuffer;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.ipc.ArrowReader;
import org.apache.arrow.vector.ipc.ArrowStreamReader;

/// Opens sealed rows as an Arrow stream with one batch, in any codec.
public final class BatchOpener {
    private BatchOpener() {}

    /// Returns a reader for the schema message, the rows and the end marker. Its vectors contain dictionary indices.
    /// The dictionaries are in [ArrowReader#getDictionaryVectors] after a batch has been loaded.
    ///
    /// @param rows dictionaries and a record batch, from position to limit; borrowed until the reader is closed
    /// @param allocator limits the memory; the caller closes it after the reader
    public static ArrowReader open(Signal signal, ByteBuffer rows, BufferAllocator allocator) {
        ByteBuf stream = Unpooled.wrappedBuffer(
                ByteBuffer.wrap(Schemas.schemaMessage(signal)), rows.slice(), ByteBuffer.wrap(Schemas.endMark()));
        return new ArrowStreamReader(new ByteBufInputStream(stream), allocator, new CompressionCodecs());
    }
}
