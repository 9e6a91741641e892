package io.openwit.source;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;

/// Limits the open connections of a door. Further clients wait in the kernel's queue and get no answer, so an alarm
/// stands as long as the limit is reached. In that time the door closes idle connections early, to make room.
///
/// It is a handler of the listening socket, whose event loop counts the connections. Netty accepts up to 16 of them
/// in one step, so a few more than the limit may be open.
public final class ConnectionLimit extends ChannelInboundHandlerAdapter {
    private final String source;
    private final int max;
    private final Alarm alarm;
    private final Telemetry telemetry;
    private int open;
    private volatile boolean isReached;

    /// @param source the label of the door in metrics
    public ConnectionLimit(String source, int max, Alarm alarm, Telemetry telemetry) {
        this.source = source;
        this.max = max;
        this.alarm = alarm;
        this.telemetry = telemetry;
        telemetry.metrics().doorConnections.labelValues(source, "limit").set(max);
        count(0);
    }

    /// Any thread may call this.
    public boolean isReached() {
        return isReached;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object accepted) {
        count(1);
        if (open >= max) {
            isReached = true;
            context.channel().config().setAutoRead(false);
            telemetry.alarms().raise(alarm,
                    "the " + source + " door has reached its limit of " + max
                            + " connections: further clients wait without an answer; let a Collector gather what they"
                            + " send, or start another gateway");
        }
        context.fireChannelRead(accepted);
        ((Channel) accepted).closeFuture().addListener(_ -> {
            if (!context.executor().isShuttingDown()) {
                context.executor().execute(() -> closed(context));
            }
        });
    }

    private void closed(ChannelHandlerContext context) {
        count(-1);
        if (open < max && isReached) {
            isReached = false;
            telemetry.alarms().clear(alarm);
            context.channel().config().setAutoRead(true);
        }
    }

    private void count(int more) {
        open += more;
        telemetry.metrics().doorConnections.labelValues(source, "open").set(open);
    }
}
