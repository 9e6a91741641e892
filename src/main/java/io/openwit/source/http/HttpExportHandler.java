package io.openwit.source.http;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.openwit.fairness.FairShares;
import io.openwit.gateway.DryRun;
import io.openwit.gateway.DryRunJson;
import io.openwit.gateway.Encoding;
import io.openwit.gateway.ExportRequest;
import io.openwit.gateway.Gateway;
import io.openwit.gateway.PendingAnswer;
import io.openwit.gateway.TooLargeToShowException;
import io.openwit.gateway.access.Authentication;
import io.openwit.gateway.access.Caller;
import io.openwit.gateway.access.Peer;
import io.openwit.gateway.limits.BodyRefusedException;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Throttled;
import io.openwit.model.Signal;
import io.openwit.otlp.answer.OtlpAnswers;
import io.openwit.otlp.answer.RpcStatus;
import io.openwit.otlp.answer.RpcStatus.Code;
import io.openwit.source.CorruptBodyException;
import io.openwit.telemetry.Telemetry;
import io.openwit.tls.ServerTls;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Pattern;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Scheduler;
import org.jspecify.annotations.Nullable;

/// Serves `POST /v1/{logs,traces,metrics}`: checks the headers, copies the body into a [RequestBody], submits it to the
/// gateway and answers with the outcome. Thread-safe.
///
/// Jetty's threads only hand each request to a virtual thread, which reads it and waits for the outcome.
final class HttpExportHandler extends Handler.Abstract.NonBlocking {
    private static final Logger LOG = Logger.getLogger(HttpExportHandler.class.getName());

    /// The label of this door in metrics.
    static final String SOURCE = "http";

    private static final String IDEMPOTENCY_KEY = "Idempotency-Key";
    private static final String DRY_RUN = "X-OpenWit-Dry-Run";

    /// How long the rest of a refused body is read, so that the client gets to read the answer. Exporters with default
    /// settings wait no longer than this.
    private static final Duration LINGER = Duration.ofSeconds(10);

    /// Most answers are ready within this time. Only after it does the handler watch the client's connection.
    private static final Duration UNWATCHED = Duration.ofMillis(20);

    private static final Map<String, Signal> SIGNALS = OtlpPath.signals();

    /// How the `User-Agent` of log shippers begins that may post a single log line as `application/json`: Fluent Bit
    /// with the format `gelf`, and Logstash, whose HTTP client is Manticore. OTLP requests of theirs are read, too.
    private static final List<String> LOG_SHIPPERS = List.of("Fluent-Bit", "Manticore");

    /// Slashes at the end of a path, and all but the last of several others.
    private static final Pattern SLASHES = Pattern.compile("/+$|/+(/)");

    private final HttpConfig config;
    private final Gateway gateway;
    private final Telemetry telemetry;
    private final Executor virtualThreads;
    private final BodyReader bodies;
    private final Semaphore slots;
    private final FairShares shares;
    private volatile boolean closing;

    HttpExportHandler(HttpConfig config, Gateway gateway, Telemetry telemetry, Executor virtualThreads) {
        this.config = config;
        this.gateway = gateway;
        this.telemetry = telemetry;
        this.virtualThreads = virtualThreads;
        bodies = new BodyReader(config.maxPayloadBytes());
        slots = new Semaphore(config.maxConcurrentRequests());
        shares = gateway.newShares();
    }

    /// Refuses further requests, and waits for those in flight, for at most `drain`.
    void drain(Duration drain) throws InterruptedException {
        closing = true;
        slots.tryAcquire(config.maxConcurrentRequests(), drain.toMillis(), MILLISECONDS);
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        virtualThreads.execute(() -> {
            try {
                serve(request, response, callback);
            } catch (RuntimeException | Error e) {
                LOG.log(Level.SEVERE, "request failed: source=http", e);
                callback.failed(e);
            }
        });
        return true;
    }

    private void serve(Request request, Response response, Callback callback) {
        // Nothing moves on the connection while the request waits for its outcome. It must not be closed as idle.
        request.addIdleTimeoutListener(timeout -> false);
        BodyInput body = new BodyInput(request, config.maxPayloadBytes());
        boolean json = !HttpAnswer.PROTOBUF_TYPE.equals(contentType(request));
        Signal signal = signal(Request.getPathInContext(request));
        if (signal == null) {
            RpcStatus status = new RpcStatus(
                    Code.NOT_FOUND, "no such path: POST to /v1/logs, /v1/traces or /v1/metrics");
            HttpAnswer answer = refusal("not_found", HttpStatus.NOT_FOUND_404, status, json);
            send(answer, request, body, response, callback);
        } else if (!HttpMethod.POST.is(request.getMethod())) {
            RpcStatus status = new RpcStatus(Code.UNIMPLEMENTED, "only POST is served here");
            HttpAnswer answer = refusal("method", HttpStatus.METHOD_NOT_ALLOWED_405, status, json)
                    .with(HttpHeader.ALLOW, "POST");
            send(answer, request, body, response, callback);
        } else if (isTextOfForeignPage(request, response)) {
            RpcStatus status = new RpcStatus(
                    Code.PERMISSION_DENIED,
                    "pages of " + request.getHeaders().get(HttpHeader.ORIGIN)
                            + " may not send: see ingestion.http.cors.allowed_origins");
            send(refusal("origin", HttpStatus.FORBIDDEN_403, status, json), request, body, response, callback);
        } else if (closing) {
            HttpAnswer answer = unavailable("stopping", "the server is stopping", json)
                    .with(HttpHeader.CONNECTION, "close");
            send(answer, request, body, response, callback);
        } else if (!slots.tryAcquire()) {
            send(unavailable("overload", "too many requests are in flight", json), request, body, response, callback);
        } else {
            try {
                HttpAnswer answer = exportOrFail(request, body, signal, json);
                send(answer, request, body, response, callback);
            } finally {
                slots.release();
            }
        }
    }

    /// Whether a page that may not send does so. Browsers send plain text without a preflight request, so otherwise any
    /// page that an operator opens could write logs to a node without authentication.
    private static boolean isTextOfForeignPage(Request request, Response response) {
        return HttpAnswer.TEXT_TYPE.equals(contentType(request))
                && request.getHeaders().contains(HttpHeader.ORIGIN)
                && !response.getHeaders().contains(HttpHeader.ACCESS_CONTROL_ALLOW_ORIGIN);
    }

    /// The signal of a path; null if the path is not served. Superfluous slashes are ignored: an SDK whose endpoint
    /// ends with a slash posts to `//v1/logs`.
    private static @Nullable Signal signal(String path) {
        Signal signal = SIGNALS.get(path);
        return signal != null ? signal : SIGNALS.get(SLASHES.matcher(path).replaceAll("$1"));
    }

    /// Sends the answer, then reads and discards the rest of a refused body for up to [#LINGER]. A client whose
    /// connection is closed while it is sending does not read the answer.
    private void send(HttpAnswer answer, Request request, BodyInput body, Response response, Callback callback) {
        if (answer.status() == HttpStatus.OK_200) {
            answer.send(response, callback);
            return;
        }
        Runnable linger = () -> virtualThreads.execute(() -> {
            discard(request, body);
            callback.succeeded();
        });
        answer.send(response, Callback.from(linger, callback::failed));
    }

    private static void discard(Request request, BodyInput body) {
        Scheduler.Task timeout = expireAfter(LINGER, request, body);
        try (body) {
            body.discard();
        } catch (IOException e) {
            // The client is too slow, or has gone.
            LOG.log(Level.FINE, "refused body not read to its end", e);
        } finally {
            timeout.cancel();
        }
    }

    private static Scheduler.Task expireAfter(Duration time, Request request, BodyInput body) {
        return request.getComponents().getScheduler().schedule(body::expire, time.toMillis(), MILLISECONDS);
    }

    private HttpAnswer exportOrFail(Request request, BodyInput in, Signal signal, boolean json) {
        try {
            return export(request, in, signal, json);
        } catch (RuntimeException | Error e) {
            LOG.log(Level.SEVERE, "export failed: source=http signal=" + signal.label(), e);
            return unavailable("internal", "internal error; the server has logged it", json);
        }
    }

    private HttpAnswer export(Request request, BodyInput in, Signal signal, boolean json) {
        return switch (gateway.authenticate(peer(request), signal)) {
            case Authentication.Refused refused -> HttpAnswer.of(refused.outcome(), signal, json);
            case Authentication.Known(Caller caller) -> exportWithinShare(request, in, signal, caller, json);
        };
    }

    /// Refuses a request if its tenant has too many connections, or more than its share of the requests in flight.
    private HttpAnswer exportWithinShare(Request request, BodyInput in, Signal signal, Caller caller, boolean json) {
        Throttled overQuota = gateway.count(caller, () -> ConnectionCounts.of(request), SOURCE);
        if (overQuota != null) {
            return HttpAnswer.of(overQuota, signal, json).with(HttpHeader.CONNECTION, "close");
        }
        if (!shares.admits(caller.tenant(), 0, slots.availablePermits())) {
            return unavailable("overload", "the tenant has too many requests in flight", json);
        }
        shares.take(caller.tenant(), 1);
        try {
            return export(request, in, signal, caller);
        } finally {
            shares.give(caller.tenant(), 1);
        }
    }

    private static Peer peer(Request request) {
        String address = String.valueOf(request.getConnectionMetaData().getRemoteSocketAddress());
        EndPoint.SslSessionData tls =
                request.getConnectionMetaData().getConnection().getEndPoint().getSslSessionData();
        Optional<String> certificateName = ServerTls.clientName(tls == null ? null : tls.sslSession());
        return new Peer(SOURCE, address, certificateName, name -> request.getHeaders().get(name));
    }

    private HttpAnswer export(Request request, BodyInput in, Signal signal, Caller caller) {
        Encoding encoding = HttpAnswer.ENCODINGS.get(contentType(request));
        if (encoding == null) {
            String types = signal == Signal.LOGS
                    ? ", " + HttpAnswer.JSON_TYPE + ", " + HttpAnswer.NDJSON_TYPE + " or " + HttpAnswer.TEXT_TYPE
                    : " or " + HttpAnswer.JSON_TYPE;
            return unsupported("Content-Type must be " + HttpAnswer.PROTOBUF_TYPE + types, true);
        }
        if (!OtlpPath.takes(signal, encoding)) {
            return unsupported(contentType(request) + " is for logs: POST it to /v1/logs", true);
        }
        boolean json = encoding != Encoding.PROTOBUF;
        if (!BodyReader.knowsEncoding(request)) {
            return unsupported("Content-Encoding must be one of " + BodyReader.ENCODINGS + ", identity", json)
                    .with(HttpHeader.ACCEPT_ENCODING, BodyReader.ENCODINGS);
        }
        if (request.getLength() > config.maxPayloadBytes()) {
            return tooLarge(json);
        }
        try (RequestBody body = gateway.newBody(caller.tenant(), SOURCE)) {
            HttpAnswer refused = read(request, in, body, json);
            if (refused != null) {
                return refused;
            }
            if (isDryRun(request)) {
                return dryRun(caller, signal, meant(request, signal, encoding), body);
            }
            String idempotencyKey = request.getHeaders().get(IDEMPOTENCY_KEY);
            ExportRequest export = new ExportRequest(
                    caller, signal, meant(request, signal, encoding), body, idempotencyKey, SOURCE);
            return HttpAnswer.of(await(gateway.submit(export), request), signal, json);
        } catch (BodyRefusedException e) {
            return HttpAnswer.of(e.outcome(), signal, json);
        }
    }

    /// The encoding that the client means. It differs from the content type if a log shipper posts a log line as JSON.
    private static Encoding meant(Request request, Signal signal, Encoding encoding) {
        String agent = request.getHeaders().get(HttpHeader.USER_AGENT);
        boolean isLogShipper = agent != null && LOG_SHIPPERS.stream().anyMatch(agent::startsWith);
        return encoding == Encoding.JSON && signal == Signal.LOGS && isLogShipper ? Encoding.NDJSON : encoding;
    }

    /// Waits for the outcome. Tells the gateway as soon as the client has gone, because the client may retry at once.
    private static Outcome await(PendingAnswer pending, Request request) {
        // Jetty calls the listener for HTTP/2 only, because it keeps reading those connections.
        request.addFailureListener(_ -> pending.undelivered());
        ClientConnection client = http1Connection(request);
        if (client == null) {
            return pending.outcome().join();
        }
        Optional<Outcome> soon = pending.outcome()
                .thenApply(Optional::of)
                .completeOnTimeout(Optional.empty(), UNWATCHED.toMillis(), MILLISECONDS)
                .join();
        if (soon.isEmpty()) {
            client.watch(pending::undelivered);
        }
        Outcome outcome = soon.orElseGet(pending.outcome()::join);
        client.unwatch();
        if (client.isClosedByClient()) {
            pending.undelivered();
        }
        return outcome;
    }

    /// Null if the request came over HTTP/2.
    private static @Nullable ClientConnection http1Connection(Request request) {
        ConnectionMetaData connection = request.getConnectionMetaData();
        EndPoint endPoint = connection.getConnection().getEndPoint();
        if (endPoint instanceof EndPoint.Wrapper encrypted) {
            endPoint = encrypted.unwrap();
        }
        return connection.getHttpVersion().getVersion() < HttpVersion.HTTP_2.getVersion()
                && endPoint instanceof ClientConnection client
                        ? client
                        : null;
    }

    /// Whether the client asks for a dry run. Rows of such a request must not reach storage.
    private static boolean isDryRun(Request request) {
        String asked = request.getHeaders().get(DRY_RUN);
        return asked != null && !asked.strip().equalsIgnoreCase("false");
    }

    /// Answers with what would be stored. The answer is JSON for every encoding, because people read it.
    private HttpAnswer dryRun(Caller caller, Signal signal, Encoding encoding, RequestBody body) {
        if (body.length() > DryRun.MAX_BYTES) {
            RpcStatus status = new RpcStatus(
                    Code.RESOURCE_EXHAUSTED, "a dry run takes at most " + DryRun.MAX_BYTES + " bytes: send fewer rows");
            return refusal("too_large", HttpStatus.PAYLOAD_TOO_LARGE_413, status, true);
        }
        try {
            return gateway.dryRun()
                    .run(caller, signal, encoding, body.array(), body.length(), result -> shown(signal, result));
        } catch (TooLargeToShowException e) {
            RpcStatus status = new RpcStatus(Code.RESOURCE_EXHAUSTED, String.valueOf(e.getMessage()));
            return refusal("too_large", HttpStatus.PAYLOAD_TOO_LARGE_413, status, true);
        }
    }

    private HttpAnswer shown(Signal signal, DryRun.Result result) {
        if (result.outcome() instanceof Outcome.Accepted accepted) {
            return HttpAnswer.ofJson(DryRunJson.all(signal, result, accepted));
        }
        telemetry.metrics().requestsRefused.labelValues(SOURCE, "dry_run").inc();
        return HttpAnswer.of(result.outcome(), signal, true);
    }

    /// Reads the whole body into `body`.
    ///
    /// @return the answer if the body cannot be read; null if it was read
    private @Nullable HttpAnswer read(Request request, BodyInput in, RequestBody body, boolean json)
            throws BodyRefusedException {
        Scheduler.Task timeout = expireAfter(config.requestTimeout(), request, in);
        try (in) {
            bodies.read(request, in, body);
            return null;
        } catch (StalledBodyException e) {
            // Not 408, after which OTLP clients drop the data.
            return unavailable("timeout", "the body did not arrive in time", json)
                    .with(HttpHeader.CONNECTION, "close");
        } catch (LargeBodyException e) {
            return tooLarge(json);
        } catch (CorruptBodyException e) {
            RpcStatus status = new RpcStatus(Code.INVALID_ARGUMENT, e.reason());
            return refusal("malformed", HttpStatus.BAD_REQUEST_400, status, json);
        } catch (IOException e) {
            RpcStatus status = new RpcStatus(Code.INVALID_ARGUMENT, "the body did not arrive completely");
            return refusal("malformed", HttpStatus.BAD_REQUEST_400, status, json)
                    .with(HttpHeader.CONNECTION, "close");
        } finally {
            timeout.cancel();
        }
    }

    /// The media type without its parameters, in lower case; empty if there is none.
    private static String contentType(Request request) {
        String header = request.getHeaders().get(HttpHeader.CONTENT_TYPE);
        if (header == null) {
            return "";
        }
        int parameters = header.indexOf(';');
        return (parameters < 0 ? header : header.substring(0, parameters)).strip().toLowerCase(Locale.ROOT);
    }

    private HttpAnswer unsupported(String what, boolean json) {
        RpcStatus status = new RpcStatus(Code.INVALID_ARGUMENT, what);
        return refusal("unsupported", HttpStatus.UNSUPPORTED_MEDIA_TYPE_415, status, json);
    }

    private HttpAnswer tooLarge(boolean json) {
        RpcStatus status = new RpcStatus(
                Code.RESOURCE_EXHAUSTED, "the body is larger than " + config.maxPayloadBytes() + " bytes");
        return refusal("too_large", HttpStatus.PAYLOAD_TOO_LARGE_413, status, json);
    }

    private HttpAnswer unavailable(String reason, String what, boolean json) {
        RpcStatus status = new RpcStatus(Code.UNAVAILABLE, what, Optional.of(OtlpAnswers.RETRY_DELAY));
        return refusal(reason, HttpStatus.SERVICE_UNAVAILABLE_503, status, json);
    }

    /// Refuses the request and counts that, as the gateway does not see this refusal.
    private HttpAnswer refusal(String reason, int status, RpcStatus refusal, boolean json) {
        telemetry.metrics().requestsRefused.labelValues(SOURCE, reason).inc();
        return HttpAnswer.refusal(status, refusal, json);
    }
}
