package io.openwit.wire.columnar.codec;

import io.openwit.wire.columnar.bytes.Bytes;
import java.nio.ByteBuffer;
import org.apache.arrow.memory.ArrowBuf;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.compression.CompressionCodec;
import org.apache.arrow.vector.compression.CompressionUtil;
import org.apache.arrow.vector.compression.NoCompressionCodec;

/// Makes OpenWit's codecs available to Arrow, through `META-INF/services`. Arrow uses the first factory on the class
/// path, so arrow-compression must not be there. [#checkInstalled] checks that.
public final class CompressionCodecs implements CompressionCodec.Factory {
    private static final int ZSTD_LEVEL = 1;

    /// @throws IllegalStateException Arrow found another factory first
    public static void checkInstalled() {
        CompressionCodec codec = CompressionCodec.Factory.INSTANCE.createCodec(CompressionUtil.CodecType.LZ4_FRAME);
        if (!(codec instanceof Lz4FrameCodec)) {
            throw new IllegalStateException("Arrow uses the LZ4 codec " + codec.getClass().getName()
                    + " instead of OpenWit's: remove arrow-compression from the class path");
        }
    }

    @Override
    public CompressionCodec createCodec(CompressionUtil.CodecType type) {
        return createCodec(type, ZSTD_LEVEL);
    }

    @Override
    public CompressionCodec createCodec(CompressionUtil.CodecType type, int level) {
        return switch (type) {
            case NO_COMPRESSION -> NoCompressionCodec.INSTANCE;
            case LZ4_FRAME -> new Lz4FrameCodec();
            case ZSTD -> new ZstdCodec(level);
        };
    }

    /// @throws IllegalArgumentException no sealed buffer can have this length
    public static int bytes(long length) {
        if (length < 0 || length > Bytes.MAX_BYTES) {
            throw new IllegalArgumentException("a compressed buffer has an invalid length: " + length);
        }
        return (int) length;
    }

    /// The compressed bytes, which follow their uncompressed length.
    static ByteBuffer frame(ArrowBuf compressed) {
        long prefix = CompressionUtil.SIZE_OF_UNCOMPRESSED_LENGTH;
        return compressed.nioBuffer(prefix, bytes(compressed.writerIndex() - prefix));
    }

    /// Returns a buffer with the compressed bytes, and room for the uncompressed length, which Arrow writes.
    static ArrowBuf behindLength(BufferAllocator allocator, byte[] compressed, int length) {
        long prefix = CompressionUtil.SIZE_OF_UNCOMPRESSED_LENGTH;
        ArrowBuf buffer = allocator.buffer(prefix + length);
        buffer.setBytes(prefix, compressed, 0, length);
        buffer.writerIndex(prefix + length);
        return buffer;
    }
}
