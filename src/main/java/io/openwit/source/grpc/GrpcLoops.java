package io.openwit.source.grpc;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.Channel;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import io.openwit.source.ConnectionLimit;
import io.openwit.source.LeftoverLimit;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The event loops of the gRPC door, with the limits on their connections. Thread-safe.
///
/// Design note: gRPC's own loops are two for each core, and each of them would wake for its few answers of a batch.
final class GrpcLoops implements AutoCloseable {
    /// Up to this number there is one event loop for each core, because the loops also decrypt and decompress.
    private static final int MAX_LOOPS = 16;

    /// The loops take tasks for this long after the last one, because a call learns of its end on another thread.
    private static final int QUIET_MILLIS = 100;

    private static final int MAX_CLOSE_MILLIS = 5_000;

    private final MultiThreadIoEventLoopGroup group = new MultiThreadIoEventLoopGroup(
            Math.min(MAX_LOOPS, Runtime.getRuntime().availableProcessors()),
            new DefaultThreadFactory("otlp-grpc", true),
            Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());

    private final ConnectionLimit limit;
    private final long crowdedIdleNanos;
    private final Map<EventExecutor, Connections> byLoop = new HashMap<>();

    /// Those of one loop. Only that loop uses them.
    private record Connections(Set<BoundedConnection> open, LeftoverLimit leftovers) {}

    /// @param crowdedIdleNanos while the limit is reached, connections that are idle for this long are closed
    GrpcLoops(ConnectionLimit limit, long crowdedIdleNanos) {
        this.limit = limit;
        this.crowdedIdleNanos = crowdedIdleNanos;
        for (EventExecutor loop : group) {
            LeftoverLimit leftovers = new LeftoverLimit(OtlpGrpcServer.SOURCE, group.executorCount());
            byLoop.put(loop, new Connections(new HashSet<>(), leftovers));
        }
    }

    /// Lets the server run on these loops.
    void serve(NettyServerBuilder server) {
        server.bossEventLoopGroup(group).workerEventLoopGroup(group).channelFactory(this::listen);
    }

    /// The threads begin here, when the server starts.
    @SuppressWarnings("FutureReturnValueIgnored") // the check does not throw
    private ServerChannel listen() {
        byLoop.forEach((loop, connections) -> loop.scheduleWithFixedDelay(
                () -> makeRoom(connections), crowdedIdleNanos, crowdedIdleNanos, NANOSECONDS));
        ServerChannel socket = Epoll.isAvailable() ? new EpollServerSocketChannel() : new NioServerSocketChannel();
        socket.pipeline().addLast(limit);
        return socket;
    }

    private void makeRoom(Connections connections) {
        if (limit.isReached()) {
            List.copyOf(connections.open).forEach(BoundedConnection::leaveIfIdle);
        }
    }

    /// Subjects a new connection to the limits. Only its loop may call this.
    ///
    /// @param plainReads null for a connection with TLS
    void add(Channel channel, Http2ConnectionHandler http2, @Nullable SharedReads plainReads) {
        Connections connections = Objects.requireNonNull(byLoop.get(channel.eventLoop()));
        BoundedConnection connection = new BoundedConnection(channel, http2, plainReads, connections.leftovers);
        channel.pipeline().addFirst(connection);
        connections.open.add(connection);
        channel.closeFuture().addListener(_ -> {
            connections.open.remove(connection);
            connections.leftovers.release(connection);
        });
    }

    /// Returns before the threads have ended.
    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // the server has closed its connections
    public void close() {
        group.shutdownGracefully(QUIET_MILLIS, MAX_CLOSE_MILLIS, MILLISECONDS);
    }
}
