package io.openwit.base.tls;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/// Runs the slow steps of one connection's handshake outside its event loop, and holds back the end of the input
/// meanwhile. At that end, Netty's handler of TLS discards what it has not decrypted yet, such as a request that came
/// with the client's last message of the handshake. Only the event loop of the connection calls it.
final class HandshakeTasks extends ChannelInboundHandlerAdapter implements Executor {
    private final Channel channel;
    private final Executor threads;
    private int running;

    /// Set while the end of the input is held back.
    private @Nullable ChannelHandlerContext ended;

    HandshakeTasks(Channel channel, Executor threads) {
        this.channel = channel;
        this.threads = threads;
    }

    @Override
    public void execute(Runnable task) {
        threads.execute(() -> {
            // The task passes the handshake back to the loop, so the loop continues it before it calls `done`.
            task.run();
            try {
                channel.eventLoop().execute(this::done);
            } catch (RejectedExecutionException _) {
                // The server has stopped, and has closed the connection.
            }
        });
        running++;
    }

    private void done() {
        ChannelHandlerContext context = ended;
        if (--running == 0 && context != null) {
            ended = null;
            context.fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (running > 0 && event instanceof ChannelInputShutdownEvent) {
            ended = context;
        } else {
            context.fireUserEventTriggered(event);
        }
    }
}
