package io.openwit.follower.handoff.flight;

import java.util.SequencedCollection;

/// One open [PutStream] of a [Lane], with the times by which a silent endpoint is recognised. Owned by the handoff's
/// thread.
final class BatchStream {
    final Lane lane;

    private final PutStream<FlightDelivery> call;

    /// When the endpoint last made progress, or when it began to owe some.
    private long progressAtNanos;

    /// When the youngest batch was sent that this stream has answered.
    private long answeredSentAtNanos;

    /// @param nowNanos the monotonic clock
    BatchStream(Lane lane, PutStream<FlightDelivery> call, long nowNanos) {
        this.lane = lane;
        this.call = call;
        progressAtNanos = nowNanos;
        answeredSentAtNanos = nowNanos;
    }

    PutStream<FlightDelivery> call() {
        return call;
    }

    SequencedCollection<FlightDelivery> inFlight() {
        return call.inFlight();
    }

    /// How many batches were sent on this stream.
    int sent() {
        return call.sent();
    }

    /// Whether no batch was sent yet, and one may be as soon as the connection stands.
    boolean isUnused() {
        return sent() == 0 && !call.isFinishing();
    }

    /// Whether a batch may be sent on this stream at once.
    boolean takes() {
        return !call.isFinishing() && (!lane.isAlone || sent() == 0) && call.ready();
    }

    /// Sends a batch.
    void send(FlightDelivery delivery, OutgoingBatch messages, long now) {
        if (inFlight().isEmpty()) {
            progressAtNanos = now;
        }
        call.send(delivery.idText, delivery, messages);
    }

    /// Notes that the endpoint has answered a batch of this stream.
    void answered(FlightDelivery delivery, long now) {
        progressAtNanos = now;
        long sentAtNanos = delivery.inFlight().sentAtNanos();
        if (sentAtNanos - answeredSentAtNanos > 0) {
            answeredSentAtNanos = sentAtNanos;
        }
    }

    /// Tells the endpoint that no more batches follow on this stream.
    void finish(long now) {
        if (!call.isFinishing()) {
            progressAtNanos = now;
            call.finish();
        }
    }

    /// By how much the oldest batch in flight has been overtaken: the endpoint has answered one that was sent so much
    /// later.
    ///
    /// @return nanoseconds; 0 or less where no younger batch was answered
    long overtakenNanos() {
        return inFlight().isEmpty() ? 0 : answeredSentAtNanos - inFlight().getFirst().inFlight().sentAtNanos();
    }

    /// For how long the endpoint has owed an answer, the end of the stream, or a connection.
    ///
    /// @return nanoseconds; 0 while the endpoint owes nothing
    long silentNanos(long now) {
        boolean owes = !inFlight().isEmpty() || call.isFinishing() || sent() == 0 && !call.ready();
        return owes ? now - progressAtNanos : 0;
    }
}
