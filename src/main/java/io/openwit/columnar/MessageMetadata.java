package io.openwit.columnar;

import com.google.flatbuffers.FlatBufferBuilder;
import io.openwit.columnar.Sealer.Codec;
import io.openwit.columnar.bytes.Ints;
import java.util.Arrays;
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
import org.jspecify.annotations.Nullable;

/// Collects the nodes and buffers of one Arrow message after the other, and encodes them as a flatbuffer. Not
/// thread-safe.
///
/// Design note: most dictionaries are empty or have the same few entries in every batch. Their flatbuffers are kept,
/// because encoding them would take a quarter of the time that sealing a small batch takes.
final class MessageMetadata {
    /// Dictionaries whose ids differ by a multiple of this number share a place in [#last].
    private static final int KEPT_DICTIONARIES = 64;

    private final Codec codec;
    private final FlatBufferBuilder flat = new FlatBufferBuilder(8192);

    /// Of the open message: length and null count of each node, offset and length of each buffer.
    private final Ints nodes = new Ints(256);
    private final Ints buffers = new Ints(512);

    private final @Nullable Encoded[] last = new @Nullable Encoded[KEPT_DICTIONARIES];

    /// The flatbuffer of a dictionary, with everything that it was made of.
    private final class Encoded {
        private final long id;
        private final int rows;
        private final int bodyBytes;
        private final int[] itsNodes = Arrays.copyOf(nodes.array, nodes.size);
        private final int[] itsBuffers = Arrays.copyOf(buffers.array, buffers.size);
        private final byte[] flatbuffer;

        Encoded(long id, int rows, int bodyBytes) {
            this.id = id;
            this.rows = rows;
            this.bodyBytes = bodyBytes;
            flat.clear();
            int header = DictionaryBatch.createDictionaryBatch(flat, id, recordBatch(rows), false);
            flatbuffer = message(MessageHeader.DictionaryBatch, header, bodyBytes);
        }

        boolean isOpenMessage(long otherId, int otherRows, int otherBodyBytes) {
            return id == otherId
                    && rows == otherRows
                    && bodyBytes == otherBodyBytes
                    && Arrays.equals(itsNodes, 0, itsNodes.length, nodes.array, 0, nodes.size)
                    && Arrays.equals(itsBuffers, 0, itsBuffers.length, buffers.array, 0, buffers.size);
        }
    }

    MessageMetadata(Codec codec) {
        this.codec = codec;
    }

    /// Opens the next message.
    void begin() {
        nodes.truncate(0);
        buffers.truncate(0);
    }

    void node(int length, int nulls) {
        nodes.put(length);
        nodes.put(nulls);
    }

    /// @param offset in the body of the message
    void buffer(int offset, int length) {
        buffers.put(offset);
        buffers.put(length);
    }

    /// The flatbuffer of the open message as a dictionary. The caller must not change the array.
    byte[] ofDictionary(long id, int rows, int bodyBytes) {
        int place = Math.floorMod(id, KEPT_DICTIONARIES);
        Encoded encoded = last[place];
        if (encoded == null || !encoded.isOpenMessage(id, rows, bodyBytes)) {
            encoded = new Encoded(id, rows, bodyBytes);
            last[place] = encoded;
        }
        return encoded.flatbuffer;
    }

    /// The flatbuffer of the open message as a record batch.
    byte[] ofRecord(int rows, int bodyBytes) {
        flat.clear();
        return message(MessageHeader.RecordBatch, recordBatch(rows), bodyBytes);
    }

    private int recordBatch(int rows) {
        RecordBatch.startNodesVector(flat, nodes.size / 2);
        for (int i = nodes.size - 2; i >= 0; i -= 2) {
            FieldNode.createFieldNode(flat, nodes.array[i], nodes.array[i + 1]);
        }
        int nodesAt = flat.endVector();
        RecordBatch.startBuffersVector(flat, buffers.size / 2);
        for (int i = buffers.size - 2; i >= 0; i -= 2) {
            Buffer.createBuffer(flat, buffers.array[i], buffers.array[i + 1]);
        }
        int buffersAt = flat.endVector();
        int compressionAt = switch (codec) {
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

    private byte[] message(byte type, int headerAt, int bodyBytes) {
        Message.startMessage(flat);
        Message.addHeader(flat, headerAt);
        Message.addHeaderType(flat, type);
        Message.addVersion(flat, MetadataVersion.V5);
        Message.addBodyLength(flat, bodyBytes);
        flat.finish(Message.endMessage(flat));
        return flat.sizedByteArray();
    }
}
