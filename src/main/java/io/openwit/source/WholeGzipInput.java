package io.openwit.source;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/// Decompresses a gzip body that has arrived completely. If the first read has room for the length that the body claims
/// in its trailer, [Libdeflate] decompresses all of it in that read. Not thread-safe.
///
/// Design note: libdeflate only ever accepts a body. In every other case (several members, a wrong length, damage)
/// [GzipInput] reads the body from its start, so that one class decides on refusals and their messages.
final class WholeGzipInput extends InputStream {
    /// Header and trailer. Source: RFC 1952.
    private static final int FRAME_BYTES = 18;

    /// Two bits become 258 bytes at most. Source: RFC 1951, section 3.2.5.
    private static final int MAX_RATIO = 1032;

    private final byte[] packed;
    private final int length;

    /// 0 if the body cannot be as long as it claims.
    private final int claimedBytes;

    /// Null before the first read.
    private @Nullable InputStream rest;

    /// @param length at most [Compression#MAX_WHOLE_BYTES]
    WholeGzipInput(byte[] packed, int length) {
        this.packed = packed;
        this.length = length;
        int claimed = length <= FRAME_BYTES
                ? 0
                : ByteBuffer.wrap(packed).order(ByteOrder.LITTLE_ENDIAN).getInt(length - Integer.BYTES);
        claimedBytes = claimed > 0 && claimed <= (long) MAX_RATIO * length ? claimed : 0;
    }

    @Override
    public int available() {
        return rest == null ? claimedBytes : 0;
    }

    @Override
    public int read() throws IOException {
        return rest().read();
    }

    @Override
    public int read(byte[] out, int offset, int count) throws IOException {
        int whole = available();
        if (whole > 0 && whole <= count && Libdeflate.gunzip(packed, length, out, offset, whole)) {
            rest = nullInputStream();
            return whole;
        }
        return rest().read(out, offset, count);
    }

    private InputStream rest() {
        if (rest == null) {
            rest = new GzipInput(new ByteArrayInputStream(packed, 0, length));
        }
        return rest;
    }

    @Override
    public void close() throws IOException {
        if (rest != null) {
            rest.close();
        }
    }
}
