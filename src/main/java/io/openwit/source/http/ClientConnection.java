package io.openwit.source.http;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.thread.Scheduler;
import org.jspecify.annotations.Nullable;

/// A TCP connection that can tell whether its client has closed it while an HTTP/1.1 request is being served.
///
/// Design note: Jetty does not read from the connection in that time, and the first write to a closed connection
/// succeeds. Without this class a lost answer would look like a delivered one.
final class ClientConnection extends SocketChannelEndPoint {
    /// With TLS a client says that it closes the connection, in at most this many bytes, and then closes it.
    private static final int MAX_CLOSING_BYTES = 64;

    /// The first bytes after the request, if [#isClosedByClient] has read them. Empty most of the time.
    ///
    /// Without TLS it has room for a single byte. Jetty reads the next request only when the rest of it is in the
    /// socket.
    private final ByteBuffer early;

    /// Called when the client closes the connection; null if the connection is not watched.
    private @Nullable Runnable onClosed;

    ClientConnection(
            SocketChannel channel, ManagedSelector selector, SelectionKey key, Scheduler scheduler,
            boolean isEncrypted) {
        super(channel, selector, key, scheduler);
        early = BufferUtil.allocate(isEncrypted ? MAX_CLOSING_BYTES : 1);
    }

    /// Calls `closed` once, as soon as the client closes the connection, until [#unwatch].
    ///
    /// Call it only between the end of a request's body and the end of its answer.
    void watch(Runnable closed) {
        synchronized (this) {
            onClosed = closed;
        }
        needsFillInterest();
    }

    synchronized void unwatch() {
        onClosed = null;
    }

    @Override
    public @Nullable Runnable onSelected() {
        Runnable task = super.onSelected();
        synchronized (this) {
            Runnable closed = onClosed;
            if (closed == null) {
                return task;
            }
            if (!isClosedByClient()) {
                if (hasRoom()) {
                    needsFillInterest();
                }
                return task;
            }
            onClosed = null;
            closed.run();
        }
        return task;
    }

    /// Call it only between the end of a request's body and the end of its answer.
    synchronized boolean isClosedByClient() {
        try {
            int read = 1;
            while (read > 0 && hasRoom()) {
                read = super.fill(early);
            }
            return read < 0;
        } catch (IOException e) {
            return true; // a connection that cannot be read cannot deliver the answer either
        }
    }

    /// A client that sends more than this does not close the connection, but sends its next request.
    private boolean hasRoom() {
        return early.remaining() < early.capacity();
    }

    @Override
    public synchronized int fill(ByteBuffer buffer) throws IOException {
        return early.hasRemaining() ? BufferUtil.append(buffer, early) : super.fill(buffer);
    }
}
