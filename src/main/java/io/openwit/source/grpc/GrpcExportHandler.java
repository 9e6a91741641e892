package io.openwit.source.grpc;

import io.grpc.HasByteBuffer;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.util.internal.ThreadExecutorMap;
import io.openwit.gateway.Encoding;
import io.openwit.gateway.ExportRequest;
import io.openwit.gateway.Gateway;
import io.openwit.gateway.PendingAnswer;
import io.openwit.gateway.access.Caller;
import io.openwit.gateway.limits.BodyRefusedException;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Accepted;
import io.openwit.model.Outcome.Rejected;
import io.openwit.model.Outcome.Throttled;
import io.openwit.model.Outcome.Unavailable;
import io.openwit.model.Signal;
import io.openwit.otlp.answer.OtlpAnswers;
import io.openwit.otlp.answer.RpcStatus;
import io.openwit.source.CorruptBodyException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// The `Export` method of one signal: copies the message into a [RequestBody], submits it to the gateway and answers
/// with the outcome. Thread-safe; each call has its own listener.
final class GrpcExportHandler implements ServerCallHandler<InputStream, byte[]> {
    private static final String IDEMPOTENCY_KEY = "idempotency-key";

    private final Gateway gateway;
    private final Signal signal;
    private final int maxMessageBytes;
    private final Failures failures;

    /// @param maxMessageBytes of one message after decompression
    GrpcExportHandler(Gateway gateway, Signal signal, int maxMessageBytes, Failures failures) {
        this.gateway = gateway;
        this.maxMessageBytes = maxMessageBytes;
        this.signal = signal;
        this.failures = failures;
    }

    @Override
    public ServerCall.Listener<InputStream> startCall(ServerCall<InputStream, byte[]> call, Metadata headers) {
        Caller caller = Objects.requireNonNull(
                AuthenticationInterceptor.CALLER.get(), "the call was not authenticated");
        Reception reception = Reception.current();
        Export export = new Export(call, reception, caller, AuthenticationInterceptor.header(headers, IDEMPOTENCY_KEY));
        reception.belongsTo(caller.tenant());
        reception.onExcess(export);
        // Asks for a second message as well, so that a client that sends two gets an error.
        call.request(2);
        return export;
    }

    /// One call. gRPC calls the methods of the listener one after the other, and only they use [#body]. They run on the
    /// connection's thread and must not block, or on virtual threads if the message is compressed. The methods of
    /// [Reception.Excess] run on the connection's thread. A second message can trigger them while the first is still
    /// being decompressed.
    private final class Export extends ServerCall.Listener<InputStream> implements Reception.Excess {
        private final ServerCall<InputStream, byte[]> call;
        private final Reception reception;
        private final Caller caller;
        private final @Nullable String idempotencyKey;

        /// Null again when the gateway has the body.
        private @Nullable RequestBody body;

        private @Nullable PendingAnswer pending;

        /// Set by the thread that answers the call, so that only one does.
        private final AtomicBoolean closed = new AtomicBoolean();

        Export(
                ServerCall<InputStream, byte[]> call,
                Reception reception,
                Caller caller,
                @Nullable String idempotencyKey) {
            this.call = call;
            this.reception = reception;
            this.caller = caller;
            this.idempotencyKey = idempotencyKey;
        }

        @Override
        public void onMessage(InputStream message) {
            try {
                take(message);
            } finally {
                reception.taken();
            }
        }

        private void take(InputStream message) {
            if (closed.get()) {
                return;
            }
            if (body != null) {
                refuse("malformed", new RpcStatus(RpcStatus.Code.INVALID_ARGUMENT, "the call has two messages"));
                return;
            }
            try {
                body = gateway.newBody(caller.tenant(), OtlpGrpcServer.SOURCE);
                copy(message, body);
            } catch (BodyRefusedException e) {
                giveBack();
                answer(e.outcome());
            } catch (CorruptBodyException e) {
                refuse("malformed", new RpcStatus(RpcStatus.Code.INVALID_ARGUMENT, e.reason()));
            } catch (StatusRuntimeException e) {
                // Thrown by the size limits in [Codecs] and [#copy].
                messageTooLarge();
            } catch (IOException | RuntimeException | Error e) {
                close(failures.refusal(signal, e));
            }
        }

        @Override
        public void onHalfClose() {
            if (closed.get()) {
                return;
            }
            RequestBody whole = body;
            if (whole == null) {
                refuse("malformed", new RpcStatus(RpcStatus.Code.INVALID_ARGUMENT, "the call has no message"));
                return;
            }
            try {
                pending = gateway.submit(new ExportRequest(
                        caller, signal, Encoding.PROTOBUF, whole, idempotencyKey, OtlpGrpcServer.SOURCE));
            } catch (RuntimeException | Error e) {
                close(failures.refusal(signal, e));
                return;
            }
            body = null;
            answerLater(pending, whole);
        }

        /// Answers on the connection's thread if this is it. The answers of one batch then leave in one write, and the
        /// thread that delivers batches only wakes it.
        @SuppressWarnings("FutureReturnValueIgnored") // the callback does not throw
        private void answerLater(PendingAnswer submitted, RequestBody whole) {
            Executor loop = ThreadExecutorMap.currentExecutor();
            submitted.outcome().whenComplete((outcome, mistake) -> {
                Runnable reply = () -> reply(whole, outcome, mistake);
                try {
                    Objects.<Executor>requireNonNullElse(loop, Runnable::run).execute(reply);
                } catch (RejectedExecutionException _) {
                    whole.close(); // the server has stopped, and has cancelled the call
                }
            });
        }

        private void reply(RequestBody whole, Outcome outcome, @Nullable Throwable mistake) {
            whole.close();
            try {
                if (mistake == null) {
                    answer(outcome);
                } else {
                    end(failures.refusal(signal, mistake));
                }
            } catch (RuntimeException | Error e) {
                end(failures.refusal(signal, e));
            }
        }

        @Override
        public void messageTooLarge() {
            refuse(
                    "too_large",
                    new RpcStatus(
                            RpcStatus.Code.RESOURCE_EXHAUSTED,
                            "the message is larger than " + maxMessageBytes + " bytes"));
        }

        @Override
        public void tooMuchAtOnce() {
            refuse(
                    "overload",
                    new RpcStatus(
                            RpcStatus.Code.UNAVAILABLE,
                            Reception.TOO_MUCH,
                            Optional.of(OtlpAnswers.RETRY_DELAY)));
        }

        /// The client has cancelled the call, its deadline has passed, or the connection broke before the answer was
        /// written. A request in flight goes on, and its rows stay in the WAL.
        @Override
        public void onCancel() {
            closed.set(true);
            giveBack();
            if (pending != null) {
                pending.undelivered();
            }
        }

        @Override
        public void onComplete() {
            giveBack();
        }

        /// Answers with the gateway's outcome. The gateway has already counted a refusal.
        private void answer(Outcome outcome) {
            switch (outcome) {
                case Accepted accepted -> accept(OtlpAnswers.responseProtobuf(accepted));
                case Rejected rejected -> end(OtlpAnswers.status(rejected));
                case Throttled throttled -> end(OtlpAnswers.status(throttled));
                case Unavailable unavailable -> end(OtlpAnswers.status(unavailable));
            }
        }

        private void accept(byte[] response) {
            if (closed.compareAndSet(false, true)) {
                call.sendHeaders(new Metadata());
                call.sendMessage(response);
                call.close(Status.OK, new Metadata());
            }
        }

        /// Refuses the call and counts that, as the gateway does not see this refusal. Any thread may call this. The
        /// body is released when the call is over.
        private void refuse(String reason, RpcStatus refusal) {
            failures.count(reason);
            end(refusal);
        }

        private void close(RpcStatus refusal) {
            giveBack();
            end(refusal);
        }

        private void end(RpcStatus refusal) {
            if (closed.compareAndSet(false, true)) {
                call.close(GrpcStatuses.status(refusal), GrpcStatuses.trailers(refusal));
            }
        }

        private void giveBack() {
            RequestBody given = body;
            body = null;
            if (given != null) {
                given.close();
            }
        }
    }

    /// Copies the message straight from gRPC's buffers, or decompresses it into the body.
    private void copy(InputStream message, RequestBody body) throws IOException, BodyRefusedException {
        if (message instanceof KnownLength) {
            body.expect(message.available());
        }
        if (message instanceof HasByteBuffer buffers && buffers.byteBufferSupported()) {
            for (ByteBuffer next; (next = buffers.getByteBuffer()) != null;) {
                int count = next.remaining();
                body.write(next);
                message.skipNBytes(count);
            }
        } else if (!body.readAll(message, maxMessageBytes)) {
            throw Reception.tooLarge(maxMessageBytes);
        }
    }
}
