package io.openwit.columnar;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

import com.github.luben.zstd.Zstd;
import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.bytes.Ints;
import io.openwit.columnar.bytes.Longs;
import io.openwit.columnar.codec.Lz4Frame;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import java.nio.ByteBuffer;
import java.nio.IntBuffer;
import java.nio.LongBuffer;
import java.util.Arrays;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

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

    /// Up to this size, [#scratch] doubles when it grows.
    private static final int MAX_SPARE_BYTES = 4 << 20;

    private final Codec codec;
    private final IntFunction<byte[]> memory;
    private final Lz4Frame lz4 = new Lz4Frame();
    private final Bytes out = new Bytes(64 << 10);
    private final Bytes body = new Bytes(64 << 10);

    /// Numbers in the byte order in which they are sealed.
    private byte[] scratch = {};
    private IntBuffer scratchInts = IntBuffer.allocate(0);
    private LongBuffer scratchLongs = LongBuffer.allocate(0);

    private final MessageMetadata metadata;
    private final PoorBuffers poorBuffers = new PoorBuffers();

    /// Number of buffers in the open batch, without those of [#noBuffer].
    private int buffers;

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
        metadata = new MessageMetadata(codec);
    }

    /// Begins a batch that is compressed without regard to earlier ones.
    public void begin() {
        begin(null, null);
    }

    /// Begins a batch that is probably like the last one, if it has the same tenant and signal.
    void begin(@Nullable TenantId tenant, @Nullable Signal signal) {
        poorBuffers.begin(tenant, signal);
        buffers = 0;
        out.truncate(0);
        beginMessage();
    }

    private void beginMessage() {
        body.truncate(0);
        metadata.begin();
    }

    /// Adds the next column to the message.
    public void node(int length, int nulls) {
        metadata.node(length, nulls);
    }

    /// Adds a copy of the next buffer to the message.
    void buffer(Ints values) {
        int length = values.size * Integer.BYTES;
        scratchFor(length);
        scratchInts.put(0, values.array, 0, values.size);
        buffer(scratch, 0, length);
    }

    void buffer(Longs values) {
        int length = values.size * Long.BYTES;
        scratchFor(length);
        scratchLongs.put(0, values.array, 0, values.size);
        buffer(scratch, 0, length);
    }

    private void scratchFor(int bytes) {
        if (scratch.length < bytes) {
            scratch = new byte[Math.max(bytes, 2 * Math.min(scratch.length, MAX_SPARE_BYTES / 2))];
            scratchInts = ByteBuffer.wrap(scratch).order(LITTLE_ENDIAN).asIntBuffer();
            scratchLongs = ByteBuffer.wrap(scratch).order(LITTLE_ENDIAN).asLongBuffer();
        }
    }

    /// Adds an empty buffer, which means that no value is null.
    void noBuffer() {
        metadata.buffer(body.size(), 0);
    }

    public void buffer(byte[] bytes, int from, int length) {
        int at = body.size();
        if (length > 0) {
            switch (codec) {
                case NONE -> body.put(bytes, from, length);
                case LZ4_FRAME, ZSTD -> compress(bytes, from, length);
            }
        }
        metadata.buffer(at, body.size() - at);
        buffers++;
        pad(body);
    }

    private void compress(byte[] bytes, int from, int length) {
        body.putLong(length);
        int at = body.size();
        if (length >= MIN_COMPRESSED_BYTES && !poorBuffers.skip(buffers, length)) {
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
            poorBuffers.compressed(buffers, length, body.size() - at);
        }
        int compressed = body.size() - at;
        if (compressed == 0 || compressed >= length) {
            body.truncate(at - 8);
            body.putLong(-1);
            body.put(bytes, from, length);
        }
    }

    public void endDictionary(long id, int rows) {
        message(metadata.ofDictionary(id, rows, body.size()));
    }

    public void endRecord(int rows) {
        message(metadata.ofRecord(rows, body.size()));
    }

    private void message(byte[] flatbuffer) {
        out.putInt(CONTINUATION);
        out.putInt((flatbuffer.length + PREFIX_BYTES - 1) & -PREFIX_BYTES);
        out.put(flatbuffer, 0, flatbuffer.length);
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
