package io.openwit.wire.columnar.read;

import io.openwit.base.model.Signal;
import io.openwit.wire.columnar.Schemas;
import io.openwit.wire.columnar.codec.CompressionCodecs;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.ipc.ArrowReader;
import org.apache.arrow.vector.ipc.ArrowStreamReader;

/// Opens sealed rows as an Arrow stream with one batch, in any codec.
public final class BatchOpener {
    /// The end of an Arrow stream: the continuation marker and a length of 0.
    private static final byte[] END = {-1, -1, -1, -1, 0, 0, 0, 0};

    private BatchOpener() {}

    /// Returns a reader for the schema message, the rows and the end marker. Its vectors contain dictionary indices.
    /// The dictionaries are in [ArrowReader#getDictionaryVectors] after a batch has been loaded.
    ///
    /// @param rows dictionaries and a record batch, from position to limit; borrowed until the reader is closed
    /// @param allocator limits the memory; the caller closes it after the reader
    public static ArrowReader open(Signal signal, ByteBuffer rows, BufferAllocator allocator) {
        List<InputStream> parts = List.of(
                stream(ByteBuffer.wrap(Schemas.schemaMessage(signal))), stream(rows), stream(ByteBuffer.wrap(END)));
        InputStream in = new SequenceInputStream(Collections.enumeration(parts));
        return new ArrowStreamReader(in, allocator, new CompressionCodecs());
    }

    private static InputStream stream(ByteBuffer bytes) {
        ByteBuffer left = bytes.duplicate();
        return new InputStream() {
            @Override
            public int read() {
                return left.hasRemaining() ? left.get() & 0xff : -1;
            }

            @Override
            public int read(byte[] into, int at, int length) {
                if (length == 0) {
                    return 0;
                }
                int count = Math.min(length, left.remaining());
                if (count == 0) {
                    return -1;
                }
                left.get(into, at, count);
                return count;
            }
        };
    }
}
