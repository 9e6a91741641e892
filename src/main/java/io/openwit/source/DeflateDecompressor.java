package io.openwit.source;

import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.util.zip.Inflater;
import java.util.zip.InflaterInputStream;

/// Decompresses a zlib stream (RFC 1950) or raw deflate (RFC 1951). Not thread-safe.
final class DeflateDecompressor extends InflaterInputStream {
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
