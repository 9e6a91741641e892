package io.openwit.follower.handoff.flight;

import io.grpc.Metadata;
import java.util.Queue;

/// One open [PutStream] of a [SignalSendQueue], with the times by which a silent endpoint is recognised. Owned by the
/// handoff's thread.
final class BatchStream extends PutStream<FlightDelivery> {
    final SignalSendQueue lane;

    /// When the endpoint last made progress, or when it began to owe some.
    private long progressAtNanos;

    /// When the youngest batch was sent that this stream has answered.
    private long answeredSentAtNanos;

    /// @param nowNanos the monotonic clock
    BatchStream(
            FlightConnection connection, Metadata headers, SignalSendQueue lane, Queue<Event<FlightDelivery>> events,
            Runnable news, long nowNanos) {
        super(connection, headers, lane.signal, events, news);
        this.lane = lane;
        progressAtNanos = nowNanos;
        answeredSentAtNanos = nowNanos;
    }

    /// Whether no batch was sent yet, and one may be as soon as the connection stands.
    boolean isUnused() {
        return sent() == 0 && !isFinishing();
    }

    /// Whether a batch may be sent on this stream at once.
    boolean takes() {
        return !isFinishing() && (!lane.isAlone || sent() == 0) && ready();
    }

    /// Sends a batch.
    void send(FlightDelivery delivery, OutgoingBatch messages, long now) {
        if (inFlight().isEmpty()) {
            progressAtNanos = now;
        }
        send(delivery.idText, delivery, messages);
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
        if (!isFinishing()) {
            progressAtNanos = now;
            finish();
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
        boolean owes = !inFlight().isEmpty() || isFinishing() || sent() == 0 && !ready();
        return owes ? now - progressAtNanos : 0;
    }
}
