package io.openwit.source.grpc;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.openwit.gateway.ExportRequest;
import io.openwit.gateway.Gateway;
import io.openwit.gateway.PendingAnswer;
import io.openwit.gateway.RequestEncoding;
import io.openwit.gateway.access.AuthenticationResult;
import io.openwit.gateway.access.Caller;
import io.openwit.gateway.access.UnauthenticatedClient;
import io.openwit.gateway.limits.BodyRejectedException;
import io.openwit.gateway.limits.QuotaCountedConnection;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Accepted;
import io.openwit.model.Outcome.Rejected;
import io.openwit.model.Outcome.Throttled;
import io.openwit.model.Outcome.Unavailable;
import io.openwit.model.TenantId;
import io.openwit.otlp.answer.OtlpResponseEncoder;
import io.openwit.otlp.answer.RpcStatus;
import io.openwit.otlp.answer.RpcStatus.Code;
import io.openwit.source.BodyReader;
import io.openwit.source.BodyReader.Packing;
import io.openwit.source.CorruptBodyException;
import io.openwit.source.LargeBodyException;
import io.openwit.source.SourceRejectionCounter;
import io.openwit.source.grpc.GrpcMessageReceiver.FramingException;
import io.openwit.telemetry.RequestTrace;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/// One call of `Export`: authenticates it, receives its message, submits that to the gateway and answers with the
/// outcome.
///
/// The event loop of the connection calls all methods. A large message is decompressed on a virtual thread, which has
/// the body for that time.
///
/// An error is sent only when the client has ended the call. Clients reset a call that is answered earlier, and 200
/// resets in 30 seconds close the connection.
final class IncomingGrpcExportCall {
    private static final String SOURCE = OtlpGrpcServer.SOURCE;

    /// A message that has used up [Source#patienceNanos] is checked this many times as often from then on.
    private static final int LATE_CHECKS = 30;

    /// Messages reserve their announced size only while less than this share of the gateway's memory is in use. So
    /// calls that stall after their prefixes leave room for others.
    private static final double RESERVED_SHARE = 0.25;

    private final Source source;
    private final GrpcExportResponseWriter answers;
    private final GrpcCallTimeouts timer;
    private final int stream;
    private final GrpcExportCallHeaders head;
    private final GrpcMessageReceiver message;

    /// Null before the call is authenticated.
    private @Nullable TenantId tenant;

    /// Null unless the message is awaited.
    private @Nullable Caller sender;

    /// Null before the first bytes, and when the message is not awaited any more.
    private @Nullable RequestBody body;

    /// Why the gateway has no room for the message. It is sent when the client has ended the call, because a client
    /// resets a call that is answered earlier, and too many resets close its connection.
    private @Nullable Outcome noRoom;

    private RequestTrace trace = RequestTrace.NONE;
    private @Nullable PendingAnswer pending;
    private @Nullable ChannelFuture answer;
    private long deadlineNanos = GrpcCallTimeouts.NEVER;

    /// When a message that is still arriving is checked next.
    private long slowNanos = GrpcCallTimeouts.NEVER;

    /// `Admission.shortages` at the last check of a message that has used up its time; negative before that.
    private long shortages = -1;

    /// Whether the call has its answer, or cannot get one any more.
    private boolean isOver;

    /// What the calls of a server share.
    ///
    /// @param patienceNanos a message that has been arriving for this long is throttled if other requests need room
    record Source(
            Gateway gateway, BodyReader bodies, SourceRejectionCounter rejections, Executor virtualThreads,
            long patienceNanos) {}

    IncomingGrpcExportCall(Source source, GrpcExportResponseWriter answers, GrpcCallTimeouts timer, int stream,
            GrpcExportCallHeaders head) {
        this.source = source;
        this.answers = answers;
        this.timer = timer;
        this.stream = stream;
        this.head = head;
        message = new GrpcMessageReceiver(source.bodies, head.compression());
    }

    /// Admits or refuses the call by its headers alone.
    void begin(UnauthenticatedClient peer, QuotaCountedConnection connection) {
        try {
            trace = source.gateway.trace(SOURCE, peer.header());
            switch (source.gateway.access().authenticate(peer, head.signal(), trace)) {
                case AuthenticationResult.Known(Caller caller) -> admit(caller, peer, connection);
                case AuthenticationResult.Refused refused -> answer(refused.outcome());
            }
        } catch (FramingException | RuntimeException | Error e) {
            fail(e);
        }
    }

    private void admit(Caller caller, UnauthenticatedClient peer, QuotaCountedConnection connection)
            throws FramingException {
        tenant = caller.tenant();
        if (GrpcDryRuns.isAsked(peer)) {
            refuse("dry_run", GrpcDryRuns.REFUSAL);
            return;
        }
        Throttled overQuota =
                source.gateway.admission().enforceConnectionQuota(caller.tenant(), () -> connection, SOURCE);
        if (overQuota != null) {
            answer(overQuota);
            return;
        }
        long timeout = head.timeoutNanos();
        if (timeout == GrpcExportCallHeaders.BAD_TIMEOUT) {
            throw new FramingException(Code.INTERNAL, "grpc-timeout is not a timeout");
        }
        if (timeout != GrpcExportCallHeaders.NO_TIMEOUT) {
            deadlineNanos = timer.checkIn(timeout);
        }
        sender = caller;
    }

    /// @param bytes borrowed until this returns
    void content(ByteBuf bytes, boolean isLast) {
        if (sender != null && bytes.isReadable()) {
            append(sender, bytes);
        }
        if (isLast) {
            end();
        } else if (body != null && slowNanos == GrpcCallTimeouts.NEVER) {
            slowNanos = timer.checkIn(source.patienceNanos);
        }
    }

    private void append(Caller caller, ByteBuf bytes) {
        try {
            if (body == null) {
                body = source.gateway.admission().newBody(caller.tenant(), SOURCE);
            }
            message.append(bytes, body, source.gateway.admission().usedShare() < RESERVED_SHARE);
        } catch (BodyRejectedException e) {
            stopReceiving();
            noRoom = e.outcome();
        } catch (IOException | RuntimeException | Error e) {
            fail(e);
        }
    }

    /// Cancels the call at its deadline, and throttles a slow message if the gateway has lacked room for another
    /// request.
    ///
    /// @return when the call is due next
    long check(long nowNanos) {
        if (nowNanos >= deadlineNanos) {
            closed();
            answers.cancel(stream);
        } else if (nowNanos >= slowNanos) {
            long before = shortages;
            shortages = source.gateway.admission().shortages();
            slowNanos = nowNanos + source.patienceNanos / LATE_CHECKS;
            if (before >= 0 && shortages != before) {
                refuse("overload", GrpcMessageSizeLimiter.TOO_MUCH_AT_ONCE);
            }
        }
        return Math.min(deadlineNanos, slowNanos);
    }

    /// The client has ended its side of the call.
    void end() {
        Caller caller = sender;
        RequestBody whole = body;
        body = null;
        stopReceiving();
        if (noRoom != null) {
            answer(noRoom);
        } else if (caller != null && whole != null) {
            unpack(caller, whole);
        } else if (caller != null) {
            refuse("malformed", new RpcStatus(Code.INVALID_ARGUMENT, "the call has no message"));
        }
    }

    private void unpack(Caller caller, RequestBody whole) {
        try {
            Packing packing = message.end();
            boolean sparesLoop = answers.hasSeveralCalls() && source.bodies.isWorthAThread(packing, whole);
            if (!sparesLoop && source.bodies.decompressQuickly(packing, whole)) {
                submit(caller, whole);
            } else {
                source.virtualThreads.execute(() -> unpackSlowly(caller, whole, packing));
            }
        } catch (IOException | BodyRejectedException | RuntimeException | Error e) {
            finish(whole, null, e);
        }
    }

    /// Runs on a virtual thread.
    private void unpackSlowly(Caller caller, RequestBody whole, Packing packing) {
        try {
            source.bodies.decompress(packing, whole);
            onLoop(whole, () -> submit(caller, whole));
        } catch (IOException | BodyRejectedException | RuntimeException | Error e) {
            onLoop(whole, () -> finish(whole, null, e));
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the callback does not throw
    private void submit(Caller caller, RequestBody whole) {
        try {
            String key = head.header(OtlpGrpcServer.IDEMPOTENCY_KEY);
            pending = source.gateway.submit(
                    new ExportRequest(caller, head.signal(), RequestEncoding.PROTOBUF, whole, key, SOURCE)
                            .traced(trace),
                    isOver);
        } catch (RuntimeException | Error e) {
            finish(whole, null, e);
            return;
        }
        pending.outcome().whenComplete((outcome, error) -> onLoop(whole, () -> finish(whole, outcome, error)));
    }

    /// Any thread may call this.
    private void onLoop(RequestBody whole, Runnable step) {
        try {
            answers.loop().execute(step);
        } catch (RejectedExecutionException _) {
            whole.close(); // the server has stopped, and has closed the connection
        }
    }

    /// @param outcome null if there is a failure
    private void finish(RequestBody whole, @Nullable Outcome outcome, @Nullable Throwable failure) {
        whole.close();
        if (failure != null) {
            fail(failure);
            return;
        }
        try {
            answer(Objects.requireNonNull(outcome));
        } catch (RuntimeException | Error e) {
            fail(e);
        }
    }

    /// The stream is closed. If its answer has not been written, the client has cancelled the call, or the connection
    /// broke. A request in flight goes on, and its rows stay in the WAL.
    void closed() {
        over();
        trace.fail("the call was cancelled");
        if (pending != null && (answer == null || !answer.isSuccess())) {
            pending.undelivered();
        }
    }

    /// The gateway has already counted a refusal.
    private void answer(Outcome outcome) {
        switch (outcome) {
            case Accepted accepted -> accept(OtlpResponseEncoder.responseProtobuf(accepted));
            case Rejected rejected -> refuse(OtlpResponseEncoder.status(rejected));
            case Throttled throttled -> refuse(OtlpResponseEncoder.status(throttled));
            case Unavailable unavailable -> refuse(OtlpResponseEncoder.status(unavailable));
        }
    }

    private void fail(Throwable failure) {
        switch (failure) {
            case BodyRejectedException refused -> answer(refused.outcome());
            case LargeBodyException _ -> refuse("too_large", new RpcStatus(
                    Code.RESOURCE_EXHAUSTED, "the message is larger than " + source.bodies.maxBytes() + " bytes"));
            case CorruptBodyException corrupt ->
                refuse("malformed", new RpcStatus(Code.INVALID_ARGUMENT, corrupt.reason()));
            case FramingException framing -> refuse("malformed", framing.status());
            default -> refuse(source.rejections.of(tenant).internal("signal=" + head.signal().label(), failure));
        }
    }

    /// Refuses the call and counts that, as the gateway does not see this refusal.
    private void refuse(String reason, RpcStatus refusal) {
        source.rejections.of(tenant).count(reason);
        refuse(refusal);
    }

    private void refuse(RpcStatus refusal) {
        if (!isOver) {
            over();
            trace.fail(refusal.message());
            answer = answers.refuse(stream, refusal);
        }
    }

    private void accept(byte[] response) {
        if (!isOver) {
            over();
            trace.end();
            answer = answers.accept(stream, response);
        }
    }

    private void over() {
        isOver = true;
        stopReceiving();
        deadlineNanos = GrpcCallTimeouts.NEVER;
    }

    /// Further bytes of the call are discarded.
    private void stopReceiving() {
        sender = null;
        if (body != null) {
            body.close();
            body = null;
        }
        slowNanos = GrpcCallTimeouts.NEVER;
    }
}
