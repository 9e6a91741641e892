package io.openwit.follower.handoff.flight;

import io.openwit.base.telemetry.Telemetry;
import io.openwit.follower.handoff.Delivery;
import io.openwit.wal.Frame;

/// A batch on its way to a Flight endpoint. [#allows] has all transitions between its states. Owned by the handoff's
/// thread.
public final class FlightDelivery extends Delivery {
    /// Where a delivery is.
    sealed interface State {}

    /// The header has just been read.
    record Read() implements State {}

    /// The batch waits in a lane. It may have been sent before.
    sealed interface Waiting extends State {
        SignalSendQueue lane();
    }

    /// The batch goes as soon as a stream takes it.
    record Ready(SignalSendQueue lane) implements Waiting {}

    /// The batch waits for a time of the monotonic clock.
    record Postponed(SignalSendQueue lane, long retryAtNanos) implements Waiting {}

    /// The rows are read, and the [NextBatchChooser] holds them for the next stream that has room.
    record Held() implements State {}

    /// The batch was sent, and has no answer yet.
    ///
    /// @param transfer ends with the answer, or with the stream
    record InFlight(long sentAtNanos, int bytes, Telemetry.Timing transfer) implements State {}

    /// The batch is being written to the dead letters.
    record Leaving() implements State {}

    /// The endpoint has the batch.
    record Stored() implements State {}

    /// The endpoint will not get the batch from this delivery: the dead letters have it, it is damaged in the WAL,
    /// it has no selected row, or it lies in a gap.
    record Skipped() implements State {}

    /// The batch's turn among those that wait. The lowest goes first.
    final long turn;

    final FailureHistory history = new FailureHistory();

    /// The number of rows that are sent; 0 before the batch is first prepared.
    int rows;

    private State state = new Read();
    private boolean wasSent;

    FlightDelivery(Frame frame, long turn) {
        super(frame);
        this.turn = turn;
    }

    State state() {
        return state;
    }

    /// Changes the state. A batch that leaves [Waiting] does so through [SignalSendQueue#take].
    ///
    /// @throws IllegalStateException there is no such transition
    void moveTo(State next) {
        if (!allows(state, next)) {
            throw new IllegalStateException("batch " + id + " cannot go from " + state + " to " + next);
        }
        wasSent |= next instanceof InFlight;
        state = next;
    }

    private static boolean allows(State from, State to) {
        return switch (to) {
            case Read _ -> false;
            // After it was read, from another lane, for lack of a stream, or because its stream has ended.
            case Ready _ -> !(from instanceof Leaving || isFinal(from));
            // After a refusal or a broken stream, or because the dead letters have no room.
            case Postponed _ -> from instanceof Waiting || from instanceof InFlight || from instanceof Leaving;
            case Held _,Leaving _ -> from instanceof Waiting;
            case InFlight _ -> from instanceof Held;
            case Stored _ -> from instanceof InFlight;
            case Skipped _ -> from instanceof Waiting || from instanceof Leaving;
        };
    }

    @Override
    public boolean isDone() {
        return isFinal(state);
    }

    @Override
    public boolean isStored() {
        return state instanceof Stored;
    }

    private static boolean isFinal(State state) {
        return state instanceof Stored || state instanceof Skipped;
    }

    /// The state of a batch that is in flight.
    InFlight inFlight() {
        return (InFlight) state;
    }

    /// Whether the batch has been in flight at any time.
    boolean wasSent() {
        return wasSent;
    }
}
