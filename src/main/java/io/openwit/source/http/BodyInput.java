package io.openwit.source.http;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;
import org.jspecify.annotations.Nullable;

/// Reads the body of a request as it arrives. Reads block the one virtual thread that uses this stream.
///
/// Design note: Jetty's own stream times out only if nothing at all arrives, so a client that sends a byte now and then
/// could keep it open for ever. This stream also ends at [#expire].
final class BodyInput extends InputStream {
    private final Request request;
    private final byte[] single = new byte[1];

    /// Has a permit when there may be something to read, or when the time is up.
    private final Semaphore arrived = new Semaphore(0);

    private volatile boolean expired;
    private long maxBytes;
    private Content.@Nullable Chunk chunk;
    private long bytesRead;

    /// Set when nothing more can be read.
    private boolean broken;

    /// @param maxBytes of the body as it arrives, before decompression
    BodyInput(Request request, int maxBytes) {
        this.request = request;
        this.maxBytes = maxBytes;
    }

    /// Ends the current wait and all later ones. Any thread may call it.
    void expire() {
        expired = true;
        arrived.release();
    }

    /// Returns the next bytes in Jetty's own buffer, which is valid until the next call.
    ///
    /// @return null at the end of the body
    /// @throws StalledBodyException the bytes did not arrive in time
    /// @throws LargeBodyException the body exceeds the limit
    /// @throws IOException the connection broke, or the client does not send valid HTTP
    @Nullable
    ByteBuffer next() throws IOException {
        Content.Chunk previous = chunk;
        if (previous != null && previous.isLast()) {
            release();
            chunk = Content.Chunk.EOF;
            return null;
        }
        release();
        Content.Chunk next = await();
        if (Content.Chunk.isFailure(next)) {
            broken = true;
            throw failure(next.getFailure());
        }
        chunk = next;
        bytesRead += next.remaining();
        if (bytesRead > maxBytes) {
            throw new LargeBodyException();
        }
        if (next.isLast() && !next.hasRemaining()) {
            return null;
        }
        return next.getByteBuffer();
    }

    private Content.Chunk await() throws StalledBodyException {
        while (!expired) {
            Content.Chunk next = request.read();
            if (next != null) {
                return next;
            }
            request.demand(arrived::release);
            arrived.acquireUninterruptibly();
        }
        broken = true;
        throw new StalledBodyException();
    }

    /// Reads and discards the rest of the body, until [#expire].
    ///
    /// @throws IOException as [#next]
    void discard() throws IOException {
        maxBytes = Long.MAX_VALUE;
        while (!broken && next() != null) {
            continue;
        }
    }

    private static IOException failure(Throwable failure) {
        return failure instanceof TimeoutException
                ? new StalledBodyException()
                : new IOException("the body cannot be read: " + failure.getMessage(), failure);
    }

    @Override
    public int read() throws IOException {
        return read(single, 0, 1) < 0 ? -1 : single[0] & 0xFF;
    }

    @Override
    public int read(byte[] out, int offset, int count) throws IOException {
        if (count == 0) {
            return 0;
        }
        ByteBuffer bytes = chunk == null ? next() : chunk.getByteBuffer();
        while (bytes != null && !bytes.hasRemaining()) {
            bytes = next();
        }
        if (bytes == null) {
            return -1;
        }
        int taken = Math.min(count, bytes.remaining());
        bytes.get(out, offset, taken);
        return taken;
    }

    /// Releases the current buffer. Jetty deals with the bytes that have not arrived yet.
    @Override
    public void close() {
        release();
    }

    private void release() {
        Content.Chunk held = chunk;
        chunk = null;
        if (held != null) {
            held.release();
        }
    }
}
