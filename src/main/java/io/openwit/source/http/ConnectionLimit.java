package io.openwit.source.http;

import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Alarms;
import java.time.Duration;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.NetworkConnectionLimit;

/// Limits the number of open connections. Further clients wait in the kernel's queue and get no answer, so an alarm
/// stands as long as the limit is reached. In that time idle connections are closed early, to make room.
final class ConnectionLimit extends NetworkConnectionLimit {
    /// How long a connection may be idle while the limit is reached.
    private static final Duration MAX_IDLE = Duration.ofSeconds(2);

    private final Alarms alarms;

    ConnectionLimit(int max, Connector connector, Alarms alarms) {
        super(max, connector);
        setEndPointIdleTimeout(MAX_IDLE.toMillis());
        this.alarms = alarms;
    }

    @Override
    protected void limit() {
        super.limit();
        alarms.raise(Alarm.HTTP_CONNECTIONS_FULL,
                "the OTLP/HTTP door has reached its limit of " + getMaxNetworkConnectionCount()
                        + " connections: further clients wait without an answer; let a Collector gather what they send,"
                        + " or start another gateway");
    }

    @Override
    protected void unlimit() {
        super.unlimit();
        alarms.clear(Alarm.HTTP_CONNECTIONS_FULL);
    }
}
