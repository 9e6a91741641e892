package io.openwit.door.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.openwit.door.BodyReader;
import io.openwit.door.CorruptBodyException;
import io.openwit.door.LargeBodyException;
import io.openwit.gateway.Encoding;
import io.openwit.gateway.ExportRequest;
import io.openwit.gateway.Gateway;
import io.openwit.gateway.PendingAnswer;
import io.openwit.gateway.limits.BodyRefusedException;
import java.io.IOException;
import java.nio.charset.Charset;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// An admitted request: receives its body, submits it to the gateway and answers with the outcome.
///
/// The event loop of the connection calls all methods. Slow work runs on a virtual thread, which has the body for that
/// time and then passes the request back to the loop.
final class HttpExport {
    private final Door door;
    private final HttpExchange exchange;
    private final ExportRequest request;
    private final BodyReader.Packing packing;
    private final Charset charset;
    private final boolean isDryRun;
    private final boolean json;

    private boolean isReceiving = true;
    private boolean hasClientGone;
    private @Nullable PendingAnswer pending;

    /// What the requests of a door share.
    ///
    /// @param leave takes back what a request holds; called once for each, by any thread
    record Door(
            Gateway gateway,
            BodyReader bodies,
            HttpDryRuns dryRuns,
            HttpRefusals refusals,
            Executor virtualThreads,
            Consumer<ExportRequest> leave) {}

    /// @param request with an empty body
    HttpExport(
            Door door,
            HttpExchange exchange,
            ExportRequest request,
            BodyReader.Packing packing,
            Charset charset,
            boolean isDryRun) {
        this.door = door;
        this.exchange = exchange;
        this.request = request;
        this.packing = packing;
        this.charset = charset;
        this.isDryRun = isDryRun;
        json = request.encoding() != Encoding.PROTOBUF;
    }

    /// Whether more of the body is awaited. Only then may [#content], [#end] and [#stalled] be called.
    boolean isReceiving() {
        return isReceiving;
    }

    /// @param bytes borrowed until this returns
    void content(ByteBuf bytes) {
        try {
            door.bodies.append(bytes, request.body());
        } catch (IOException | BodyRefusedException | RuntimeException | Error e) {
            finish(refusal(e));
        }
    }

    /// The body is complete.
    void end() {
        isReceiving = false;
        try {
            boolean isPlain = door.bodies.decompressQuickly(packing, request.body());
            if (isPlain && !isDryRun && charset.equals(UTF_8) && !BodyReader.isPacked(request.body())) {
                submit();
            } else {
                door.virtualThreads.execute(() -> backToLoop(workSlowly(isPlain)));
            }
        } catch (IOException | BodyRefusedException | RuntimeException | Error e) {
            finish(refusal(e));
        }
    }

    /// Runs on a virtual thread, and returns the next step.
    private Runnable workSlowly(boolean isPlain) {
        try {
            if (!isPlain) {
                door.bodies.decompress(packing, request.body());
            }
            door.bodies.unpack(request.body());
            if (!charset.equals(UTF_8)) {
                DeclaredCharset.toUtf8(charset, request.body(), door.bodies);
            }
            if (!isDryRun) {
                return this::submit;
            }
            HttpAnswer shown = door.dryRuns.answer(request);
            return () -> finish(shown);
        } catch (IOException | BodyRefusedException | RuntimeException | Error e) {
            return () -> finish(refusal(e));
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the callback does not throw
    private void submit() {
        PendingAnswer submitted;
        try {
            submitted = door.gateway.submit(request);
        } catch (RuntimeException | Error e) {
            finish(refusal(e));
            return;
        }
        pending = submitted;
        if (hasClientGone) {
            submitted.undelivered();
        }
        submitted.outcome().whenComplete((outcome, mistake) -> backToLoop(
                () -> finish(mistake == null ? HttpAnswer.of(outcome, request.signal(), json) : refusal(mistake))));
    }

    /// Any thread may call this. Netty wakes a sleeping loop once, however many steps come.
    private void backToLoop(Runnable step) {
        try {
            exchange.client().executor().execute(step);
        } catch (RejectedExecutionException _) {
            // The door has stopped, and has closed the connection.
            door.leave.accept(request);
        }
    }

    /// The body did not arrive in time.
    void stalled() {
        // Not 408, after which OTLP clients drop the data.
        finish(refusals().unavailable("timeout", "the body did not arrive in time", json).closing());
    }

    /// The client cannot complete its request, or get the answer. The gateway hears of that at once, because the
    /// client may retry at once. May be called at any time.
    void clientGone() {
        hasClientGone = true;
        if (isReceiving) {
            finish(refusals().malformed("the body did not arrive completely", json).closing());
        } else if (pending != null) {
            pending.undelivered();
        }
    }

    private HttpAnswer refusal(Throwable failure) {
        return switch (failure) {
            case BodyRefusedException refused -> HttpAnswer.of(refused.outcome(), request.signal(), json);
            case LargeBodyException _ -> refusals().bodyTooLarge(door.bodies.maxBytes(), json);
            case CorruptBodyException corrupt -> refusals().malformed(corrupt.reason(), json);
            case IOException _ -> refusals().malformed("the body cannot be decompressed", json);
            default -> refusals().internal(request.signal(), failure, json);
        };
    }

    private void finish(HttpAnswer answer) {
        isReceiving = false;
        // The slot is free before the client can send its next request. A door that stops closes the connection on
        // this thread, and so after the answer.
        door.leave.accept(request);
        exchange.answer(answer);
    }

    private HttpRefusals refusals() {
        return door.refusals.of(request.caller());
    }
}
