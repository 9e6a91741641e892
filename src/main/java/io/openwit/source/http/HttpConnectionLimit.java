package io.openwit.source.http;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Alarms;
import io.openwit.base.telemetry.Telemetry;
import io.prometheus.metrics.core.datapoints.GaugeDataPoint;

/// Limits the number of open connections. Further clients wait in the kernel's queue and get no answer, so an alarm
/// stands as long as the limit is reached. In that time [EventLoopConnections] closes idle connections early, to make
/// room.
///
/// It is a handler of the listening socket, whose event loop counts the connections. Netty accepts up to 16 of them
/// in one step, so a few more than the limit may be open.
final class HttpConnectionLimit extends ChannelInboundHandlerAdapter {
    private final int max;
    private final Alarms alarms;
    private final GaugeDataPoint gauge;
    private int open;
    private volatile boolean isReached;

    HttpConnectionLimit(int max, Telemetry telemetry) {
        this.max = max;
        alarms = telemetry.alarms();
        gauge = telemetry.metrics().connections.labelValues(HttpExportHandler.SOURCE);
    }

    /// Any thread may call this.
    boolean isReached() {
        return isReached;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object accepted) {
        gauge.set(++open);
        if (open >= max) {
            isReached = true;
            context.channel().config().setAutoRead(false);
            alarms.raise(Alarm.HTTP_CONNECTIONS_FULL,
                    "the OTLP/HTTP port has reached its limit of " + max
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
        gauge.set(--open);
        if (open < max && isReached) {
            isReached = false;
            alarms.clear(Alarm.HTTP_CONNECTIONS_FULL);
            context.channel().config().setAutoRead(true);
        }
    }
}
