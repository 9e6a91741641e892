package io.openwit.wire.bulk;

import io.grpc.ServerCall;
import io.grpc.Status;
import io.openwit.base.model.MalformedBatchException;
import io.openwit.base.model.Outcome.Refusal;
import io.openwit.base.model.Outcome.Rejected;
import io.openwit.base.model.Outcome.Unavailable;
import io.openwit.base.model.UnknownVersionException;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Alarms;
import io.openwit.wire.bulk.AnsweredStream.Slot;
import io.openwit.wire.bulk.AppendResponse.Answer;
import io.openwit.wire.bulk.AppendResponse.Hello;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;

/// One gateway's stream at the ingest node. Its batches or questions are served in parallel, and answered in the order
/// in which they arrived. No more are read while the [ReadBudget] has no room.
final class ServerStream extends ServerCall.Listener<byte[]> {
    private static final Logger LOG = Logger.getLogger(ServerStream.class.getName());

    private final AnsweredStream<AppendResponse> answers;
    private final BooleanSupplier hasAccess;
    private final Service service;
    private final Executor virtualThreads;
    private final ReadBudget budget;
    private final Alarms alarms;

    /// The gateway's address.
    private final String client;

    private final Consumer<ServerStream> onEnd;

    /// Decodes a request and returns its response. Blocks the calling thread, which is a virtual thread.
    @FunctionalInterface
    interface Service {
        AppendResponse respond(byte[] message) throws MalformedBatchException;
    }

    /// @param client the gateway's address
    /// @param hasAccess whether the token or certificate of the gateway is valid
    /// @param onEnd called once, when the stream has ended
    ServerStream(
            ServerCall<byte[], AppendResponse> call,
            String client,
            BooleanSupplier hasAccess,
            Service service,
            Executor virtualThreads,
            ReadBudget budget,
            Alarms alarms,
            Consumer<ServerStream> onEnd) {
        answers = new AnsweredStream<>(call, () -> budget.admits(this));
        this.hasAccess = hasAccess;
        this.service = service;
        this.virtualThreads = virtualThreads;
        this.budget = budget;
        this.alarms = alarms;
        this.client = client;
        this.onEnd = onEnd;
    }

    String client() {
        return client;
    }

    boolean hasAccess() {
        return hasAccess.getAsBoolean();
    }

    /// Sends the hello, and requests the first message.
    void begin(Hello hello) {
        answers.begin(hello);
    }

    /// Requests the next message, if it may be read now.
    void readOn() {
        answers.readOn();
    }

    /// Reads no more messages, answers those that have arrived, and ends the stream.
    ///
    /// @return false if the stream was already ending
    boolean finish(Status status) {
        return answers.finish(status);
    }

    @Override
    public void onReady() {
        readOn();
    }

    @Override
    public void onMessage(byte[] message) {
        budget.take(message.length);
        Slot<AppendResponse> slot = answers.arrived();
        try {
            virtualThreads.execute(() -> settle(slot, respond(message), message.length));
        } catch (RejectedExecutionException e) {
            settle(slot, new Answer(new Unavailable("the ingest node is stopping")), message.length);
        }
        answers.copied();
    }

    private void settle(Slot<AppendResponse> slot, AppendResponse response, long bytes) {
        answers.answer(slot, response);
        budget.give(bytes);
    }

    @Override
    public void onHalfClose() {
        answers.halfClosed();
    }

    @Override
    public void onCancel() {
        answers.cancelled();
        leave();
    }

    @Override
    public void onComplete() {
        leave();
    }

    private void leave() {
        alarms.clear(Alarm.GATEWAY_OF_ANOTHER_RELEASE, "gateway " + client);
        onEnd.accept(this);
    }

    private AppendResponse respond(byte[] message) {
        try {
            return service.respond(message);
        } catch (UnknownVersionException e) {
            // The rows are fine. They wait in the client, or in Kafka, until both ends run the same release.
            String why = "gateway and ingest node are of different releases: " + e.getMessage();
            String gateway = "gateway " + client;
            alarms.raise(Alarm.GATEWAY_OF_ANOTHER_RELEASE, gateway,
                    gateway + ": " + why + "; upgrade the older of them");
            return new Answer(new Unavailable(why));
        } catch (MalformedBatchException e) {
            return new Answer(new Rejected(Refusal.MALFORMED, String.valueOf(e.getMessage())));
        } catch (RuntimeException | Error e) {
            // The gateway waits for an answer to this batch and to those after it, so a failure needs one too.
            LOG.log(Level.SEVERE, "batch not taken: bytes=" + message.length, e);
            return new Answer(new Unavailable("the ingest node failed to take the batch"));
        }
    }
}
