package io.openwit.source.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.netty.buffer.ByteBuf;
import io.openwit.gateway.ExportRequest;
import io.openwit.gateway.Gateway;
import io.openwit.gateway.PendingAnswer;
import io.openwit.gateway.RequestEncoding;
import io.openwit.gateway.limits.BodyRejectedException;
import io.openwit.model.BatchId;
import io.openwit.model.Deadline;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Accepted;
import io.openwit.model.Outcome.Throttled;
import io.openwit.model.Signal;
import io.openwit.source.BodyReader;
import io.openwit.source.CorruptBodyException;
import io.openwit.source.LargeBodyException;
import java.io.IOException;
import java.nio.charset.Charset;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// An admitted request: receives its body, submits it to the gateway and answers with the outcome.
///
/// The event loop of the connection calls all methods. Slow work runs on a virtual thread, which has the body for that
/// time and then passes the request back to the loop.
///
/// Many shippers drop what is throttled. So a throttled request can wait here with its body and be submitted again,
/// which the gateway treats as a client's retry.
final class IncomingHttpExportCall {
    /// A request with a longer answer keeps its permits until that is sent, so that unread answers are bounded too.
    private static final int MAX_FREE_ANSWER_BYTES = 16 << 10;

    /// A waiting request is submitted again at least this often, because a retry delay is only an estimate.
    private static final long MAX_PAUSE_NANOS = 1_000_000_000L;

    private final Source source;
    private final HttpExchange exchange;
    private final ExportRequest request;
    private final HttpIngestProtocol.Plan plan;
    private final Charset charset;
    private final boolean isDryRun;
    private final boolean json;
    private final Duration throttleWait;

    /// Whether the body is kept, so that the request can wait for room until [#waitEnd].
    private boolean canWait;
    private final Deadline waitEnd = new Deadline(0);

    private boolean isReceiving = true;
    private boolean hasClientGone;
    private boolean leavesWithAnswer;
    private @Nullable PendingAnswer pending;

    /// Null unless [RepeatedBodies] lists the request.
    private @Nullable Long checksum;

    /// What the requests of a source share.
    ///
    /// @param leave takes back what a request holds; called once for each, by any thread
    record Source(
            Gateway gateway,
            BodyReader bodies,
            HttpDryRuns dryRuns,
            HttpRejections rejections,
            RepeatedBodies repeats,
            Executor virtualThreads,
            Consumer<ExportRequest> leave) {}

    /// @param request with an empty body
    /// @param throttleWait how long the request may wait for room before it is throttled
    IncomingHttpExportCall(
            Source source,
            HttpExchange exchange,
            ExportRequest request,
            HttpIngestProtocol.Plan plan,
            Charset charset,
            boolean isDryRun,
            Duration throttleWait) {
        this.throttleWait = throttleWait;
        this.source = source;
        this.exchange = exchange;
        this.request = request;
        this.plan = plan;
        this.charset = charset;
        this.isDryRun = isDryRun;
        json = request.encoding() != RequestEncoding.PROTOBUF;
    }

    /// Whether more of the body is awaited. Only then may [#content], [#end] and [#stalled] be called.
    boolean isReceiving() {
        return isReceiving;
    }

    /// @param bytes borrowed until this returns
    void content(ByteBuf bytes) {
        try {
            source.bodies.append(bytes, request.body());
        } catch (IOException | BodyRejectedException | RuntimeException | Error e) {
            finish(refusal(e));
        }
    }

    /// The body is complete.
    void end() {
        isReceiving = false;
        try {
            boolean sparesLoop =
                    exchange.sharesConnection() && source.bodies.isWorthAThread(plan.packing(), request.body());
            boolean isPlain = !sparesLoop && source.bodies.decompressQuickly(plan.packing(), request.body());
            if (isPlain && !isDryRun && charset.equals(UTF_8) && !BodyReader.isPacked(request.body())) {
                submit();
            } else {
                source.virtualThreads.execute(() -> backToLoop(workSlowly(isPlain)));
            }
        } catch (IOException | BodyRejectedException | RuntimeException | Error e) {
            finish(refusal(e));
        }
    }

    /// Runs on a virtual thread, and returns the next step.
    private Runnable workSlowly(boolean isPlain) {
        try {
            if (!isPlain) {
                source.bodies.decompress(plan.packing(), request.body());
            }
            source.bodies.unpack(request.body());
            if (!charset.equals(UTF_8)) {
                CharsetConverter.toUtf8(charset, request.body(), source.bodies);
            }
            if (!isDryRun) {
                return this::submit;
            }
            HttpAnswer shown = source.dryRuns.answer(request);
            return () -> finish(shown);
        } catch (IOException | BodyRejectedException | RuntimeException | Error e) {
            return () -> finish(refusal(e));
        }
    }

    private void submit() {
        canWait = throttleWait.isPositive() && request.body().keep();
        waitEnd.set(exchange.client().loop().nowNanos(), throttleWait.toNanos());
        // Spans and requests with a key are recognised without a lost answer.
        if (request.signal() != Signal.TRACES && request.idempotencyKey() == null && !hasClientGone) {
            checksum = request.body().checksum();
            if (source.repeats.holdBack(checksum, exchange, () -> backToLoop(this::attempt))) {
                return;
            }
        }
        attempt();
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the callback does not throw
    private void attempt() {
        PendingAnswer submitted;
        try {
            submitted = source.gateway.submit(request, hasClientGone);
        } catch (RuntimeException | Error e) {
            finish(refusal(e));
            return;
        }
        pending = submitted;
        submitted.outcome().whenComplete((outcome, error) -> backToLoop(() -> {
            if (canWait && outcome instanceof Throttled throttled) {
                waitForRoom(throttled);
            } else if (error == null && submitted.needsLostAnswer()) {
                // A write to a connection that the client has closed succeeds, and would count as a delivery.
                exchange.checkClient(() -> finish(answer(outcome)));
            } else {
                finish(error == null ? answer(outcome) : refusal(error));
            }
        }));
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the attempt does not throw
    private void waitForRoom(Throttled throttled) {
        EventLoopConnections loop = exchange.client().loop();
        long leftNanos = waitEnd.nanosLeft(loop.nowNanos());
        if (leftNanos == 0 || loop.exports().isClosing()) {
            finish(plan.throttled().apply(request.body()).orElseGet(() -> answer(throttled)));
            return;
        }
        long nanos = Math.min(throttled.retryAfter().toNanos(), Math.min(leftNanos, MAX_PAUSE_NANOS));
        // A client that has left may send the request again, so its first copy must not be stored.
        exchange.client().channel().eventLoop().schedule(() -> {
            if (hasClientGone) {
                finish(answer(throttled));
            } else {
                attempt();
            }
        }, nanos, NANOSECONDS);
    }

    private HttpAnswer answer(Outcome outcome) {
        if (!(outcome instanceof Accepted accepted)) {
            return HttpAnswer.of(outcome, request.signal(), json);
        }
        HttpAnswer answer = plan.answer().apply(accepted);
        if (accepted.batch() instanceof BatchId batch) {
            answer = answer.with(Map.of("X-OpenWit-Batch-Id", batch.toString()));
        }
        if (!request.needsOwnBatch()) {
            return accepted.duplicates() > 0 && pending != null && pending.hasExactDuplicates()
                    ? answer.with(Map.of("X-OpenWit-Rows-Duplicate", Long.toString(accepted.duplicates())))
                    : answer;
        }
        return answer.with(Map.of(
                "X-OpenWit-Rows-Accepted", Long.toString(accepted.rows()),
                "X-OpenWit-Rows-Duplicate", Long.toString(accepted.duplicates()),
                "X-OpenWit-Rows-Rejected", Long.toString(accepted.rejected())))
                .with(pending == null ? Map.of() : pending.firstRejections().toHeaders());
    }

    /// Any thread may call this. Netty wakes a sleeping loop once, however many steps come.
    private void backToLoop(Runnable step) {
        try {
            exchange.client().executor().execute(step);
        } catch (RejectedExecutionException _) {
            // The source has stopped, and has closed the connection.
            source.leave.accept(request);
        }
    }

    /// The body did not arrive in time.
    void stalled() {
        // Not 408, after which OTLP clients drop the data.
        finish(rejections().unavailable("timeout", "the body did not arrive in time", json).closing());
    }

    /// The client cannot complete its request, or get the answer. The gateway is notified at once, because the
    /// client may retry at once. May be called at any time.
    void clientGone() {
        hasClientGone = true;
        answerLeft();
        if (isReceiving) {
            finish(rejections().malformed("the body did not arrive completely", json).closing());
        } else if (pending != null) {
            pending.undelivered();
        }
        unlist();
    }

    private void unlist() {
        if (checksum != null) {
            source.repeats.remove(checksum, exchange);
            checksum = null;
        }
    }

    /// The answer takes no memory any more.
    void answerLeft() {
        if (leavesWithAnswer) {
            leavesWithAnswer = false;
            source.leave.accept(request);
        }
    }

    private HttpAnswer refusal(Throwable failure) {
        return switch (failure) {
            case BodyRejectedException refused -> HttpAnswer.of(refused.outcome(), request.signal(), json);
            case LargeBodyException _ -> rejections().bodyTooLarge(source.bodies.maxBytes(), json);
            case CorruptBodyException corrupt -> rejections().malformed(corrupt.reason(), json);
            case IOException _ -> rejections().malformed("the body cannot be decompressed", json);
            default -> rejections().internal(request.signal(), failure, json);
        };
    }

    private void finish(HttpAnswer answer) {
        isReceiving = false;
        unlist();
        // The slot is free before the client can send its next request. A source that stops closes the connection on
        // this thread, and so after the answer.
        leavesWithAnswer = !hasClientGone && answer.body().length > MAX_FREE_ANSWER_BYTES;
        if (!leavesWithAnswer) {
            source.leave.accept(request);
        }
        exchange.answer(answer);
    }

    private HttpRejections rejections() {
        return source.rejections.of(request.caller());
    }
}
