package io.openwit.net;

import io.openwit.testing.ReservedPorts;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/// A TCP proxy on loopback that a test can cut: all its connections end at once, and new ones are refused until
/// [#heal]. It can also drop what one side sends. So a test decides what has arrived when a connection ends: the
/// data without its answer, or a part of the data.
public final class CutProxy implements AutoCloseable {
    /// Which side sends: the one that connects, or the one that is connected to.
    public enum Direction {
        DATA,
        ANSWERS
    }

    private final InetAddress address;
    private final int port;
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final Set<Socket> forgotten = ConcurrentHashMap.newKeySet();
    private final AtomicLong bytesLost = new AtomicLong();
    private volatile int target;
    private volatile Direction lost;
    private volatile CompletableFuture<Void> released = CompletableFuture.completedFuture(null);
    private ServerSocket listener;
    private CompletableFuture<Void> acceptLoop;

    /// @param target the port to which connections go
    public CutProxy(int target) throws IOException {
        this(InetAddress.getLoopbackAddress(), target);
    }

    /// @param address at which the proxy listens; the target is on loopback
    public CutProxy(InetAddress address, int target) throws IOException {
        this.address = address;
        this.target = target;
        listener = new ServerSocket(ReservedPorts.next(), 50, address);
        port = listener.getLocalPort();
        accept(listener);
    }

    public int port() {
        return port;
    }

    public void cut() throws IOException {
        listener.close();
        // The port is free only when the virtual thread has left `accept`, and its last connection must end too.
        acceptLoop.join();
        endConnections();
    }

    /// Ends all present connections. New ones work.
    public void endConnections() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        sockets.clear();
        lost = null;
        bytesLost.set(0);
    }

    /// Resets all present connections, as the operating system does when a process is killed. New ones work.
    public void resetConnections() throws IOException {
        for (Socket socket : sockets) {
            if (!socket.isClosed()) {
                socket.setSoLinger(true, 0);
            }
        }
        endConnections();
    }

    /// Drops what one side sends, until the connections end.
    public void lose(Direction direction) {
        lost = direction;
    }

    /// Drops what both sides send on the present connections, without ending them, like a firewall that has forgotten
    /// them. New ones work.
    public void forgetConnections() {
        forgotten.addAll(sockets);
    }

    /// Delays all data until [#release].
    public void hold() {
        if (released.isDone()) {
            released = new CompletableFuture<>();
        }
    }

    /// Whether data has arrived that waits for [#release].
    public boolean isHoldingData() {
        return released.getNumberOfDependents() > 0;
    }

    public void release() {
        released.complete(null);
    }

    /// How much was dropped since the connections last ended.
    public long bytesLost() {
        return bytesLost.get();
    }

    public void heal() throws IOException {
        listener = new ServerSocket(port, 50, address);
        accept(listener);
    }

    /// Sends new connections to another port, as a load balancer does when a node has been replaced.
    public void moveTo(int newTarget) throws IOException {
        target = newTarget;
        endConnections();
    }

    @Override
    public void close() throws IOException {
        release();
        cut();
    }

    private void accept(ServerSocket on) {
        acceptLoop = CompletableFuture.runAsync(() -> {
            while (!on.isClosed()) {
                try {
                    connect(on.accept());
                } catch (IOException e) {
                    return; // it was cut
                }
            }
        }, Thread::startVirtualThread);
    }

    private void connect(Socket near) throws IOException {
        Socket far;
        try {
            far = new Socket(InetAddress.getLoopbackAddress(), target);
        } catch (IOException e) {
            near.close(); // nothing listens at the target
            return;
        }
        sockets.addAll(List.of(near, far));
        Thread.ofVirtual().start(() -> copy(near, far, Direction.DATA));
        Thread.ofVirtual().start(() -> copy(far, near, Direction.ANSWERS));
    }

    private void copy(Socket from, Socket to, Direction direction) {
        byte[] bytes = new byte[1 << 13];
        try (from;
                to;
                InputStream in = from.getInputStream();
                OutputStream out = to.getOutputStream()) {
            for (int length = in.read(bytes); length >= 0; length = in.read(bytes)) {
                released.join();
                if (forgotten.contains(from)) {
                    continue;
                }
                if (lost == direction) {
                    bytesLost.addAndGet(length);
                } else {
                    out.write(bytes, 0, length);
                }
            }
        } catch (IOException e) {
            return; // one side is gone, and so is the other now
        }
    }
}
