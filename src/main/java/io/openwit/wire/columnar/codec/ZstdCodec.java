package io.openwit.wire.columnar.codec;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import java.nio.ByteBuffer;
import org.apache.arrow.memory.ArrowBuf;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.compression.AbstractCompressionCodec;
import org.apache.arrow.vector.compression.CompressionUtil;

/// The codec ZSTD for Arrow's own readers and writers. Thread-safe.
public final class ZstdCodec extends AbstractCompressionCodec {
    private final int level;

    ZstdCodec(int level) {
        this.level = level;
    }

    @Override
    protected ArrowBuf doCompress(BufferAllocator allocator, ArrowBuf uncompressed) {
        byte[] bytes = new byte[CompressionCodecs.bytes(uncompressed.writerIndex())];
        uncompressed.getBytes(0, bytes);
        byte[] compressed = Zstd.compress(bytes, level);
        return CompressionCodecs.behindLength(allocator, compressed, compressed.length);
    }

    /// Reads frames between arrays. They must fill `frame`, and their content must fill `content`, each from position
    /// to limit.
    ///
    /// @throws IllegalArgumentException the bytes are not frames, or their content has another length
    public static void decompress(ByteBuffer frame, ByteBuffer content) {
        long done;
        try {
            done = Zstd.decompressByteArray(
                    content.array(),
                    content.arrayOffset() + content.position(),
                    content.remaining(),
                    frame.array(),
                    frame.arrayOffset() + frame.position(),
                    frame.remaining());
        } catch (ZstdException e) {
            throw new IllegalArgumentException("zstd frame: " + e.getMessage(), e);
        }
        check(done, content.remaining());
    }

    private static void check(long done, int length) {
        if (Zstd.isError(done) || done != length) {
            String problem = Zstd.isError(done)
                    ? Zstd.getErrorName(done)
                    : "content has " + done + " bytes, but " + length + " are expected";
            throw new IllegalArgumentException("zstd frame: " + problem);
        }
    }

    @Override
    protected ArrowBuf doDecompress(BufferAllocator allocator, ArrowBuf compressed) {
        int length = CompressionCodecs.bytes(readUncompressedLength(compressed));
        ArrowBuf content = allocator.buffer(length);
        long done = Zstd.decompressUnsafe(
                content.memoryAddress(),
                length,
                compressed.memoryAddress() + CompressionUtil.SIZE_OF_UNCOMPRESSED_LENGTH,
                compressed.writerIndex() - CompressionUtil.SIZE_OF_UNCOMPRESSED_LENGTH);
        try {
            check(done, length);
        } catch (IllegalArgumentException e) {
            content.close();
            throw e;
        }
        content.writerIndex(length);
        return content;
    }

    @Override
    public CompressionUtil.CodecType getCodecType() {
        return CompressionUtil.CodecType.ZSTD;
    }
}
