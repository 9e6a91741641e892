package io.openwit.columnar;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

import com.github.luben.zstd.Zstd;
import com.google.flatbuffers.FlatBufferBuilder;
import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.bytes.Ints;
import io.openwit.columnar.bytes.Longs;
import io.openwit.columnar.codec.Lz4Frame;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.IntFunction;
import org.apache.arrow.flatbuf.BodyCompression;
import org.apache.arrow.flatbuf.BodyCompressionMethod;
import org.apache.arrow.flatbuf.Buffer;
import org.apache.arrow.flatbuf.CompressionType;
import org.apache.arrow.flatbuf.DictionaryBatch;
import org.apache.arrow.flatbuf.FieldNode;
import org.apache.arrow.flatbuf.Message;
import org.apache.arrow.flatbuf.MessageHeader;
import org.apache.arrow.flatbuf.MetadataVersion;
import org.apache.arrow.flatbuf.RecordBatch;

/// Writes the columns of a batch as encapsulated Arrow IPC messages: the dictionaries, then one record batch.
///
/// ```
/// 0xFFFFFFFF u32 │ length of the flatbuffer and its padding u32 │ flatbuffer │ padding to 8 │ body
/// body:  for each buffer, aligned to 8 bytes:
///        length before compression i64, or -1 if the bytes are not compressed │ bytes
/// ```
///
/// It reuses its memory from batch to batch. Not thread-safe.
public final class Sealer {
    /// The compression of a batch's buffers.
    public enum Codec {
        LZ4_FRAME,
        ZSTD,
        NONE
    }

    private static final int CONTINUATION = 0xFFFFFFFF;
    private static final int PREFIX_BYTES = 8;
    private static final int ZSTD_LEVEL = 1;

    /// Smaller buffers are not compressed, because the compressed frame has a header and an end of its own.
    private static final int MIN_COMPRESSED_BYTES = 64;

    private final Codec codec;
    private final IntFunction<byte[]> memory;
    private final Lz4Frame lz4 = new Lz4Frame();
    private final Bytes out = new Bytes(64 << 10);
    private final Bytes body = new Bytes(64 << 10);

    /// Numbers in the byte order in which they are sealed.
    private final Bytes scratch = new Bytes(64 << 10);

    private final FlatBufferBuilder flat = new FlatBufferBuilder(8192);

    /// Of the open message: length and null count of each node, offset and length of each buffer.
    private long[] nodes = new long[256];

    private int nodeCount;
    private long[] buffers = new long[512];
    private int bufferCount;

    /// Creates a sealer with LZ4, the default in all components.
    public Sealer() {
        this(Codec.LZ4_FRAME);
    }

    public Sealer(Codec codec) {
        this(codec, byte[]::new);
    }

    /// @param memory allocates an array of the given size for each sealed batch, which then owns it
    public Sealer(Codec codec, IntFunction<byte[]> memory) {
        this.codec = codec;
        this.memory = memory;
    }

    public void begin() {
        out.truncate(0);
        beginMessage();
    }

    private void beginMessage() {
        body.truncate(0);
        nodeCount = 0;
        bufferCount = 0;
    }

    /// Adds the next column to the message.
    public void node(int length, int nulls) {
        if (nodeCount == nodes.length) {
            nodes = Arrays.copyOf(nodes, nodeCount * 2);
        }
        nodes[nodeCount++] = length;
        nodes[nodeCount++] = nulls;
    }

    /// Adds a copy of the next buffer to the message.
    void buffer(Ints values) {
        int length = values.size * Integer.BYTES;
        scratch.truncate(0);
        scratch.room(length);
        ByteBuffer.wrap(scratch.array).order(LITTLE_ENDIAN).asIntBuffer().put(values.array, 0, values.size);
        buffer(scratch.array, 0, length);
    }

    void buffer(Longs values) {
        int length = values.size * Long.BYTES;
        scratch.truncate(0);
        scratch.room(length);
        ByteBuffer.wrap(scratch.array).order(LITTLE_ENDIAN).asLongBuffer().put(values.array, 0, values.size);
        buffer(scratch.array, 0, length);
    }

    /// Adds an empty buffer, which means that no value is null.
    void noBuffer() {
        buffer(scratch.array, 0, 0);
    }

    public void buffer(byte[] bytes, int from, int length) {
        int at = body.size();
        if (length > 0) {
            switch (codec) {
                case NONE -> body.put(bytes, from, length);
                case LZ4_FRAME, ZSTD -> compress(bytes, from, length);
            }
        }
        if (bufferCount == buffers.length) {
            buffers = Arrays.copyOf(buffers, bufferCount * 2);
        }
        buffers[bufferCount++] = at;
        buffers[bufferCount++] = (long) body.size() - at;
        pad(body);
    }

    private void compress(byte[] bytes, int from, int length) {
        body.putLong(length);
        int at = body.size();
        if (length >= MIN_COMPRESSED_BYTES) {
            if (codec == Codec.ZSTD) {
                int room = Math.toIntExact(Zstd.compressBound(length));
                body.room(room);
                long bytesOut = Zstd.compressByteArray(body.array, at, room, bytes, from, length, ZSTD_LEVEL);
                if (Zstd.isError(bytesOut)) {
                    throw new IllegalStateException("zstd: " + Zstd.getErrorName(bytesOut));
                }
                body.truncate(at + (int) bytesOut);
            } else {
                lz4.compress(bytes, from, length, body);
            }
        }
        int compressed = body.size() - at;
        if (compressed == 0 || compressed >= length) {
            body.truncate(at - 8);
            body.putLong(-1);
            body.put(bytes, from, length);
        }
    }

    public void endDictionary(long id, int rows) {
        flat.clear();
        int batch = recordBatch(rows);
        message(MessageHeader.DictionaryBatch, DictionaryBatch.createDictionaryBatch(flat, id, batch, false));
    }

    public void endRecord(int rows) {
        flat.clear();
        message(MessageHeader.RecordBatch, recordBatch(rows));
    }

    private int recordBatch(int rows) {
        RecordBatch.startNodesVector(flat, nodeCount / 2);
        for (int i = nodeCount - 2; i >= 0; i -= 2) {
            FieldNode.createFieldNode(flat, nodes[i], nodes[i + 1]);
        }
        int nodesAt = flat.endVector();
        RecordBatch.startBuffersVector(flat, bufferCount / 2);
        for (int i = bufferCount - 2; i >= 0; i -= 2) {
            Buffer.createBuffer(flat, buffers[i], buffers[i + 1]);
        }
        int buffersAt = flat.endVector();
        int compressionAt =
                switch (codec) {
                    case LZ4_FRAME -> compression(CompressionType.LZ4_FRAME);
                    case ZSTD -> compression(CompressionType.ZSTD);
                    case NONE -> 0;
                };
        RecordBatch.startRecordBatch(flat);
        RecordBatch.addLength(flat, rows);
        RecordBatch.addNodes(flat, nodesAt);
        RecordBatch.addBuffers(flat, buffersAt);
        if (compressionAt != 0) {
            RecordBatch.addCompression(flat, compressionAt);
        }
        return RecordBatch.endRecordBatch(flat);
    }

    private int compression(byte type) {
        return BodyCompression.createBodyCompression(flat, type, BodyCompressionMethod.BUFFER);
    }

    private void message(byte type, int headerAt) {
        Message.startMessage(flat);
        Message.addHeader(flat, headerAt);
        Message.addHeaderType(flat, type);
        Message.addVersion(flat, MetadataVersion.V5);
        Message.addBodyLength(flat, body.size());
        flat.finish(Message.endMessage(flat));
        ByteBuffer metadata = flat.dataBuffer();
        int length = metadata.remaining();
        int padded = (length + PREFIX_BYTES - 1) & -PREFIX_BYTES;
        out.putInt(CONTINUATION);
        out.putInt(padded);
        int at = out.room(length);
        metadata.get(out.array, at, length);
        pad(out);
        out.put(body.array, 0, body.size());
        beginMessage();
    }

    private static void pad(Bytes bytes) {
        bytes.putZeros(-bytes.size() & PREFIX_BYTES - 1);
    }

    /// Appends messages that were sealed before, unchanged.
    public void copy(ByteBuffer messages) {
        int length = messages.remaining();
        int at = out.room(length);
        messages.duplicate().get(out.array, at, length);
    }

    /// Returns the messages written after [#begin], in their own memory from position to limit.
    ///
    /// @param headBytes number of zero bytes before them
    public ByteBuffer finish(int headBytes) {
        byte[] sealed = memory.apply(headBytes + out.size);
        Arrays.fill(sealed, 0, headBytes, (byte) 0);
        System.arraycopy(out.array, 0, sealed, headBytes, out.size);
        return ByteBuffer.wrap(sealed, headBytes, out.size);
    }
}
