package io.openwit.admin.console.flow;

import io.openwit.base.model.Clocks;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Alarms;
import io.openwit.base.telemetry.ThrottleAlarm;
import java.util.concurrent.TimeUnit;

/// Raises the alarms that need a look once a second, and whose parts have no thread for that. Owned by the thread of
/// [FlowSampler].
final class SampledAlarms {
    private final Clocks clocks;
    private final Alarms alarms;
    private final ThrottleAlarm fullGateway;

    SampledAlarms(Clocks clocks, Alarms alarms) {
        this.clocks = clocks;
        this.alarms = alarms;
        fullGateway = new ThrottleAlarm(alarms, Alarm.CLIENTS_THROTTLED, "gateway", ThrottleAlarm.LASTING, clocks);
    }

    void look(FlowFigures flow) {
        boolean isFull = flow.gateway().filter(own -> own.refusals().getOrDefault("overload", 0.0) > 0).isPresent();
        fullGateway.look(isFull ? "the gateway's buffer is full of requests that wait for their answers" : null);
        if (flow.wal().isEmpty()) {
            lookAtClock(); // a WAL watches the clock by itself
        }
    }

    private void lookAtClock() {
        long seconds = TimeUnit.NANOSECONDS.toSeconds(clocks.jumpNanos());
        if (seconds == 0) {
            alarms.clear(Alarm.CLOCK_JUMPED);
        } else {
            alarms.raise(Alarm.CLOCK_JUMPED, "the clock is " + seconds
                    + " s from where it should be; if the clock is right now, restart the node");
        }
    }
}
