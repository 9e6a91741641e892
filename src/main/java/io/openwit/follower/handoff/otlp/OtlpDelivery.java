package io.openwit.follower.handoff.otlp;

import io.openwit.base.model.Signal;
import io.openwit.follower.handoff.BatchDelivery;
import io.openwit.wal.Frame;

/// A batch on its way to an OTLP backend. Owned by the handoff's thread.
public final class OtlpDelivery extends BatchDelivery {
    /// Where a delivery is.
    sealed interface State {}

    /// The batch waits to be given to the sender.
    record Postponed() implements State {}

    record Sending(InFlightOtlpBatch inFlightBatch) implements State {}

    /// The rows that the backend has not taken wait for the dead letters, or are being written there.
    record Leaving() implements State {}

    record Done() implements State {}

    /// When the batch arrived, or the time of its oldest log record if that is earlier. Nanoseconds since 1970.
    final long oldestNanos;

    State state = new Postponed();

    /// Whether the backend has rejected rows, and their dead letter could not be kept.
    boolean isRejected;

    OtlpDelivery(Frame frame) {
        super(frame);
        oldestNanos = signal == Signal.LOGS ? Math.min(arrivalNanos, frame.header().minTime()) : arrivalNanos;
    }

    @Override
    public boolean isDone() {
        return state instanceof Done;
    }

    /// Changes the state, and ends the sending if there is one.
    void leave(State next) {
        if (state instanceof Sending(InFlightOtlpBatch inFlightBatch)) {
            inFlightBatch.withdraw();
        }
        state = next;
    }
}
