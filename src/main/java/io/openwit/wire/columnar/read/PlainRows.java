package io.openwit.wire.columnar.read;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

import io.openwit.base.model.MalformedBatchException;
import io.openwit.wire.columnar.Sealer;
import io.openwit.wire.columnar.codec.CompressionCodecs;
import io.openwit.wire.columnar.codec.Lz4Frame;
import java.nio.ByteBuffer;
import org.apache.arrow.flatbuf.Buffer;
import org.apache.arrow.flatbuf.CompressionType;
import org.apache.arrow.flatbuf.DictionaryBatch;
import org.apache.arrow.flatbuf.FieldNode;
import org.apache.arrow.flatbuf.Message;
import org.apache.arrow.flatbuf.RecordBatch;

/// Converts sealed rows to the same messages without compression, for readers without Arrow's codecs. Reused; not
/// thread-safe.
public final class PlainRows {
    private static final int LENGTH_BYTES = 8;

    private final Sealer out = new Sealer(Sealer.Codec.NONE);
    private byte[] plain = new byte[64 << 10];

    /// @param rows from position to limit
    /// @return messages in their own memory
    /// @throws MalformedBatchException the rows are not valid
    public ByteBuffer of(ByteBuffer rows) throws MalformedBatchException {
        out.begin();
        try {
            for (SealedMessages.Message message : SealedMessages.of(rows)) {
                Message flat = Message.getRootAsMessage(message.metadata().duplicate().order(LITTLE_ENDIAN));
                switch (message.kind()) {
                    case DICTIONARY -> {
                        copy(((DictionaryBatch) flat.header(new DictionaryBatch())).data(), message.body());
                        out.endDictionary(message.dictionaryId(), (int) message.rows());
                    }
                    case RECORD -> {
                        copy((RecordBatch) flat.header(new RecordBatch()), message.body());
                        out.endRecord((int) message.rows());
                    }
                }
            }
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            throw new MalformedBatchException("sealed rows cannot be decompressed: " + e.getMessage(), e);
        }
        return out.finish(0);
    }

    private void copy(RecordBatch batch, ByteBuffer body) {
        for (int i = 0; i < batch.nodesLength(); i++) {
            FieldNode node = batch.nodes(i);
            out.node((int) node.length(), (int) node.nullCount());
        }
        boolean compressed = batch.compression() != null;
        for (int i = 0; i < batch.buffersLength(); i++) {
            Buffer buffer = batch.buffers(i);
            ByteBuffer bytes = body.slice((int) buffer.offset(), (int) buffer.length()).order(LITTLE_ENDIAN);
            int length = compressed && bytes.hasRemaining() ? decompress(batch, bytes) : copy(bytes);
            out.buffer(plain, 0, length);
        }
    }

    private int decompress(RecordBatch batch, ByteBuffer bytes) {
        long length = bytes.getLong(0);
        ByteBuffer content = bytes.slice(LENGTH_BYTES, bytes.remaining() - LENGTH_BYTES);
        if (length < 0) {
            return copy(content);
        }
        int plainLength = CompressionCodecs.bytes(length);
        ensure(plainLength);
        if (batch.compression().codec() != CompressionType.LZ4_FRAME) {
            throw new IllegalArgumentException("unsupported codec: " + batch.compression().codec());
        }
        Lz4Frame.decompress(content, ByteBuffer.wrap(plain, 0, plainLength));
        return plainLength;
    }

    private int copy(ByteBuffer bytes) {
        int length = bytes.remaining();
        ensure(length);
        bytes.get(bytes.position(), plain, 0, length);
        return length;
    }

    private void ensure(int length) {
        if (plain.length < length) {
            plain = new byte[length];
        }
    }
}
