package io.openwit.source.grpc;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;

/// The event loops of the gRPC source. Thread-safe.
///
/// Design note: gRPC's own loops are two for each core, and each of them would wake for its few answers of a batch.
final class GrpcLoops implements AutoCloseable {
    /// Up to this number there is one event loop for each core, because the loops also decrypt and decompress.
    private static final int MAX_LOOPS = 16;

    /// The loops take tasks for this long after the last one, because a call learns of its end on another thread.
    private static final int QUIET_MILLIS = 100;

    private static final int MAX_CLOSE_MILLIS = 5_000;

    /// Accepts connections. A busy loop would accept only 16 in each of its rounds, and a storm of clients would wait.
    private final MultiThreadIoEventLoopGroup acceptor = loops(1, "otlp-grpc-accept");

    private final MultiThreadIoEventLoopGroup group =
            loops(Math.min(MAX_LOOPS, Runtime.getRuntime().availableProcessors()), "otlp-grpc");

    private static MultiThreadIoEventLoopGroup loops(int count, String name) {
        return new MultiThreadIoEventLoopGroup(
                count,
                new DefaultThreadFactory(name, true),
                Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    }

    /// Lets the server run on these loops.
    void serve(NettyServerBuilder server) {
        server.bossEventLoopGroup(acceptor)
                .workerEventLoopGroup(group)
                .channelType(Epoll.isAvailable() ? EpollServerSocketChannel.class : NioServerSocketChannel.class);
    }

    /// Returns before the threads have ended.
    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // the server has closed its connections
    public void close() {
        acceptor.shutdownGracefully(0, MAX_CLOSE_MILLIS, MILLISECONDS);
        group.shutdownGracefully(QUIET_MILLIS, MAX_CLOSE_MILLIS, MILLISECONDS);
    }
}
