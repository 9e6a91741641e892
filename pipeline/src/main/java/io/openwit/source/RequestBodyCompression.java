package io.openwit.source;

import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import io.openwit.gzip.Libdeflate;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.zip.Inflater;
import java.util.zip.InflaterInputStream;
import net.jpountz.lz4.LZ4FrameInputStream;

/// A compression of request bodies that can be undone while the body arrives. [SnappyBlock] cannot.
public enum RequestBodyCompression {
    IDENTITY("identity"),
    GZIP("gzip", "x-gzip"),
    ZSTD("zstd"),
    /// A zlib stream or raw deflate, because clients mean either by `deflate`.
    DEFLATE("deflate", "zlib"),
    SNAPPY_FRAMED("x-snappy-framed"),
    /// Frames with independent blocks, as the Collector writes them. Reading takes up to 8 MiB of the heap, because a
    /// block has up to 4 MiB.
    LZ4("lz4");

    /// The largest compressed body that is decompressed in one step. The step cannot be interrupted, so this limits how
    /// long it holds its thread, and the garbage collector unless that is G1.
    public static final int MAX_WHOLE_BYTES = 1 << 21;

    /// Most compressions that are undone without being declared, one within the other.
    public static final int MAX_LAYERS = 3;

    private static final RequestBodyCompression[] ALL = values();

    private final List<String> labels;

    RequestBodyCompression(String... labels) {
        this.labels = List.of(labels);
    }

    /// The names in `Content-Encoding`, the preferred one first.
    public List<String> labels() {
        return labels;
    }

    /// Finds the compression with this name, ignoring case. Empty if OpenWit does not support it.
    public static Optional<RequestBodyCompression> ofLabel(String label) {
        return Arrays.stream(ALL)
                .filter(compression -> compression.labels.stream().anyMatch(label::equalsIgnoreCase))
                .findFirst();
    }

    /// Recognises gzip and zstd by their first bytes, with which no text and no OTLP request begins. Any other body is
    /// [#IDENTITY]. Source: RFC 1952; RFC 8878, also for the skippable frame with which `pzstd` begins.
    public static RequestBodyCompression detect(byte[] body, int length) {
        return detect(ByteBuffer.wrap(body, 0, length));
    }

    /// The same for the remaining bytes of a big-endian buffer.
    public static RequestBodyCompression detect(ByteBuffer body) {
        int start = body.remaining() < Integer.BYTES ? 0 : body.getInt(body.position());
        if (start >>> 16 == 0x1F8B) {
            return GZIP;
        }
        return start == 0x28B52FFD || (start & 0xF0FFFFFF) == 0x502A4D18 ? ZSTD : IDENTITY;
    }

    /// Returns the decompressed bytes of `in`, in limited memory. Closing the stream frees native memory and closes
    /// `in`.
    ///
    /// Reads throw [CorruptBodyException] if the bytes are corrupt, truncated, or followed by other bytes. Exceptions
    /// of `in` pass through. The reader has to limit how much it reads.
    public InputStream decompress(InputStream in) throws IOException {
        return switch (this) {
            case IDENTITY -> in;
            case GZIP -> new GzipDecompressor(in);
            case ZSTD -> new LibraryStreamDecompressor(
                    in, "zstd", body -> new ZstdInputStreamNoFinalizer(body).setLongMax(ZstdFrameDecompressor.MAX_WINDOW_LOG));
            case DEFLATE -> new LibraryStreamDecompressor(in, "deflate", DeflateDecompressor::open);
            case SNAPPY_FRAMED -> new LibraryStreamDecompressor(in, "framed snappy", SnappyFrames::open);
            case LZ4 -> new LibraryStreamDecompressor(in, "lz4 with independent blocks", LZ4FrameInputStream::new);
        };
    }

    /// Whether a body of up to [#MAX_WHOLE_BYTES] is decompressed faster from an array than from a stream.
    public boolean isFasterWhole() {
        return this == ZSTD || (this == GZIP && Libdeflate.isLoaded());
    }

    /// As [#decompress(InputStream)], for a body that has arrived completely. It is fastest if the first read has room
    /// for [InputStream#available] bytes. That number is the sender's claim, and the reader has to limit it.
    ///
    /// @param packed has the body from 0 to `length`; borrowed until the stream is closed
    public InputStream decompress(byte[] packed, int length) throws IOException {
        if (!isFasterWhole() || length > MAX_WHOLE_BYTES) {
            return decompress(new ByteArrayInputStream(packed, 0, length));
        }
        return this == GZIP
                ? new WholeBodyDecompressor(this, packed, length, Libdeflate.neededBytes(packed, length), Libdeflate::gunzip)
                : new WholeBodyDecompressor(this, packed, length, ZstdFrameDecompressor.neededBytes(packed, length), ZstdFrameDecompressor::decompress);
    }

    /// Decompresses a zlib stream (RFC 1950) or raw deflate (RFC 1951). Not thread-safe.
    private static final class DeflateDecompressor extends InflaterInputStream {
        private static final int BUFFER_BYTES = 1 << 14;
        private static final int METHOD = 0x0F;
        private static final int DEFLATE = 8;

        /// The two bytes of a zlib header are a multiple of this number.
        private static final int HEADER_CHECK = 31;

        private DeflateDecompressor(InputStream in, boolean raw) {
            super(in, new Inflater(raw), BUFFER_BYTES);
        }

        static DeflateDecompressor open(InputStream in) throws IOException {
            PushbackInputStream body = new PushbackInputStream(in, 2);
            byte[] head = body.readNBytes(2);
            body.unread(head);
            // Raw deflate never begins like this: it would be a stored block with padding that is not zero.
            boolean isZlib = head.length == 2
                    && (head[0] & METHOD) == DEFLATE
                    && ((head[0] & 0xFF) << 8 | head[1] & 0xFF) % HEADER_CHECK == 0;
            return new DeflateDecompressor(body, !isZlib);
        }

        @Override
        public int read(byte[] out, int offset, int count) throws IOException {
            int read = super.read(out, offset, count);
            if (read < 0 && !inf.finished()) {
                throw new IOException("it needs a preset dictionary");
            }
            if (read < 0 && inf.getRemaining() > 0) {
                throw new IOException("other bytes follow it");
            }
            return read;
        }

        @Override
        public void close() throws IOException {
            inf.end();
            super.close();
        }
    }
}
