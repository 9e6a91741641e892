package io.openwit.output.otlp.client;

import io.grpc.Status;
import io.openwit.model.FailureText;
import io.openwit.output.otlp.BackendRequestOutcome;
import io.openwit.output.otlp.OtlpBackendConfig;
import io.openwit.tls.TlsFailureExplainer;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Says what the end of one request means for its rows, in words without the request's secrets. Thread-safe.
///
/// Source: OTLP specification, "Failures" and "Throttling" of both protocols.
///
/// Design note: the specification lets a client drop a request for most errors. Here only a rejection of the content is
/// final. Any other error keeps the rows, because an operator can repair its cause.
final class BackendReplyClassifier {

    private static final String ACCESS = "check token_file and headers";
    private static final String PATH =
            "check the path of endpoint, paths, and that the backend takes all of signals";
    private static final String PROTOCOL = "check endpoint and protocol";
    private static final String COMPRESSION = "check compression";
    private static final String SIZE = "check max_request_bytes";
    private static final String LIMITS = "check the backend's limits";
    private static final String BACKEND = "check the backend";
    private static final String ADDRESSEE = "check endpoint, headers and the backend";
    private static final String HA_TRACKER = "turn off the backend's HA tracker (accept_ha_samples: false), because"
            + " it judges a request by its first series, and a request joins the series of several senders";
    private static final String FIREWALL = "a firewall may block the content of a row, so check its rules, or take the"
            + " batch out of the queue with `openwit deadletter set-aside`; otherwise " + ACCESS;
    private static final String UNCOUNTED = " (no count was given, so 1 row is counted)";

    /// The words of Go with which a Collector says that its own backend has not answered, and so may have the rows.
    private static final Pattern STOPPED_WAITING =
            Pattern.compile("context (deadline exceeded|canceled)|Client.Timeout");

    /// OTLP defines a `partial_success` without rejected rows as a warning, but some releases of Mimir give no count
    /// for the points that they have dropped.
    ///
    /// Source: `handlePartialOTLPPush` and the package `globalerror` of Mimir.
    private static final Pattern DROPPED_POINTS = Pattern.compile("\\(err-mimir-(sample|max-series)-");

    private final OtlpBackendConfig endpoint;
    private final BackendErrorSecretMasker masker;

    BackendReplyClassifier(OtlpBackendConfig endpoint, BackendErrorSecretMasker masker) {
        this.endpoint = endpoint;
        this.masker = masker;
    }

    /// @param hasLeft whether the whole request may have reached the backend
    static BackendRequestOutcome closed(boolean hasLeft) {
        return new BackendRequestOutcome.Failed("the output is closed", Optional.empty(), hasLeft);
    }

    /// For an answer of OTLP/HTTP.
    ///
    /// @param retryAfter from the header of that name
    BackendRequestOutcome ofHttp(int status, Optional<Duration> retryAfter, BackendAnswerBody body) {
        if (status == 200 || status == 201 || status == 202 || status == 204) {
            return taken("HTTP " + status, body);
        }
        String words = body.words();
        if (status == 403 && body.isPage()) {
            return ofForbiddingPage(words, retryAfter);
        }
        String what = describeReply("HTTP " + status, words);
        Optional<Duration> delay = retryAfter.or(body::retryDelay);
        BackendErrorKind errorKind = BackendErrorKind.in(words);
        if (status == 400 || status == 422 || (status == 500 && errorKind == BackendErrorKind.POINT)) {
            // A page comes from a proxy or a web server, which has not read the rows.
            return errorKind == BackendErrorKind.OTHER && body.isPage()
                    ? failed(what, "check endpoint and headers", false)
                    : refused("HTTP " + status, what, errorKind);
        }
        if (status / 100 == 5 && STOPPED_WAITING.matcher(words).find()) {
            return failed(what, BACKEND, delay, true);
        }
        return errorKind == BackendErrorKind.MESSAGE_SIZE && delay.isEmpty()
                ? new BackendRequestOutcome.TooLarge(what)
                : ofStatus(status, what, delay);
    }

    /// For an HTTP status without a body that could blame the rows: the body is cut, or a proxy has answered a gRPC
    /// call.
    BackendRequestOutcome ofBareStatus(int status, String words, Optional<Duration> delay) {
        return ofStatus(status, describeReply("HTTP " + status, words), delay);
    }

    /// For a 403 that comes from a proxy or a web server. Smaller requests bring the rows in front of a blocked one
    /// through, so that the alarm names the right batch.
    BackendRequestOutcome ofForbiddingPage(String words, Optional<Duration> delay) {
        return throttled(describeReply("HTTP 403 with a web page", words), FIREWALL, delay);
    }

    /// For a status that a gRPC backend has sent.
    ///
    /// @param body the response if the status is OK, and otherwise the `google.rpc.Status` of the trailers
    BackendRequestOutcome ofGrpc(Status status, BackendAnswerBody body) {
        if (status.isOk()) {
            return taken("OK", body);
        }
        String words = Objects.requireNonNullElseGet(status.getDescription(), body::words);
        String what = describeReply(status.getCode().name(), words);
        Optional<Duration> delay = body.retryDelay();
        BackendErrorKind errorKind = BackendErrorKind.in(words);
        if (errorKind == BackendErrorKind.MESSAGE_SIZE && delay.isEmpty()) {
            return new BackendRequestOutcome.TooLarge(what);
        }
        return switch (status.getCode()) {
            case INVALID_ARGUMENT -> refused(status.getCode().name(), what, errorKind);
            case RESOURCE_EXHAUSTED -> throttled(what, LIMITS, delay);
            case UNAUTHENTICATED, PERMISSION_DENIED -> failed(what, ACCESS, delay, false);
            case UNIMPLEMENTED, NOT_FOUND -> failed(
                    what,
                    errorKind == BackendErrorKind.COMPRESSION ? COMPRESSION
                            : "check that the backend takes all of signals",
                    delay,
                    false);
            // The backend has stopped waiting for its own work, which may still succeed.
            case DEADLINE_EXCEEDED, CANCELLED -> failed(what, "check the backend and timeout", delay, true);
            default -> failed(what, BACKEND, delay, STOPPED_WAITING.matcher(words).find());
        };
    }

    /// @param hasLeft whether the whole request may have reached the backend
    BackendRequestOutcome timedOut(boolean hasLeft) {
        String time = " within " + endpoint.timeout().toMillis() + " ms";
        return hasLeft
                ? failed("no answer" + time, "check the backend and timeout", true)
                : failed("the request could not be sent" + time, "check endpoint, the network and the backend", false);
    }

    /// For a connection that could not be made, or has ended before the answer.
    ///
    /// @param words of the library, for a failure without a cause
    /// @param hasLeft whether the whole request may have reached the backend
    BackendRequestOutcome broken(String words, @Nullable Throwable failure, boolean hasLeft) {
        Optional<String> certificate = TlsFailureExplainer.words(failure);
        if (certificate.isPresent()) {
            // With TLS 1.3 a client writes its request before it learns that the server refuses its certificate.
            return failed(
                    describeReply("TLS", certificate.get()),
                    "check the scheme of endpoint, ca_path, cert_path and key_path",
                    false);
        }
        String detail = words;
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof UnknownHostException) {
                return failed(describeReply("unknown host", Objects.requireNonNullElse(cause.getMessage(), detail)),
                        "check endpoint and DNS", false);
            }
            detail = cause.getMessage() == null ? detail : FailureText.of(cause);
            if (cause instanceof ConnectException || cause instanceof NoRouteToHostException) {
                return failed(describeReply("cannot connect", detail), "check endpoint, and that the backend runs",
                        false);
            }
        }
        // A server of TLS may close without a word if a client has no certificate, or speaks plain text.
        String tls = "https".equalsIgnoreCase(endpoint.url().getScheme()) ? "cert_path" : "the scheme of endpoint";
        return failed(describeReply("no answer", detail), "check the backend, protocol and " + tls, hasLeft);
    }

    /// For a status of success. If its body confirms nothing, the backend may still have stored the rows.
    private BackendRequestOutcome taken(String status, BackendAnswerBody body) {
        Optional<BackendRequestOutcome.Taken> response = OtlpExportResponseParser.read(body.bytes());
        if (response.isPresent()) {
            long rejected = response.get().rejectedRows();
            String message = response.get().message();
            return rejected == 0 && DROPPED_POINTS.matcher(message).find()
                    ? new BackendRequestOutcome.Taken(1, masker.line(message) + UNCOUNTED)
                    : new BackendRequestOutcome.Taken(rejected, masker.line(message));
        }
        if (BackendErrorKind.in(body.words()) == BackendErrorKind.REPLICA) {
            return failed(describeReply(status, body.words()), HA_TRACKER, true);
        }
        return body.isPage()
                ? failed(describeReply(status + " with a web page", body.words()), PATH, false)
                : failed(describeReply(status + " without an OTLP answer", body.quote()), ADDRESSEE, true);
    }

    /// For a status that normally blames the content.
    private static BackendRequestOutcome refused(String status, String what, BackendErrorKind errorKind) {
        return switch (errorKind) {
            case MESSAGE_SIZE, BODY_SIZE -> new BackendRequestOutcome.TooLarge(what);
            case SCHEME -> failed(what, "begin endpoint with https://", false);
            case COMPRESSION -> failed(what, COMPRESSION, false);
            case PATH -> failed(what, PATH, false);
            case HEADERS -> failed(what, "check headers and endpoint", false);
            case SETTING -> failed(what, "check the backend's settings", false);
            case REPLICA -> failed(what, HA_TRACKER, false);
            case POINT, OTHER -> new BackendRequestOutcome.Invalid(status, what);
        };
    }

    private static BackendRequestOutcome ofStatus(int status, String what, Optional<Duration> delay) {
        if (status == 413) {
            return new BackendRequestOutcome.TooLarge(what);
        }
        if (status == 429) {
            return throttled(what, LIMITS, delay);
        }
        String advice = switch (status) {
            case 401, 403, 407 -> ACCESS;
            case 404, 405, 410, 501 -> PATH;
            case 408 -> SIZE + " and the network";
            case 415 -> "check compression and protocol";
            case 431 -> "check headers";
            default -> switch (status / 100) {
                case 3 -> "redirects are not followed, so check endpoint";
                case 5 -> BACKEND;
                default -> PROTOCOL;
            };
        };
        // A gateway sends 502 and 504 when the answer of the backend behind it is missing.
        return failed(what, advice, delay, status == 502 || status == 504);
    }

    private String describeReply(String status, String words) {
        String line = masker.line(words);
        return line.isEmpty() ? status : status + ": " + line;
    }

    private static BackendRequestOutcome throttled(String what, String advice, Optional<Duration> delay) {
        return new BackendRequestOutcome.Failed(what + "; " + advice, delay, false, true);
    }

    private static BackendRequestOutcome failed(String what, String advice, boolean isUnanswered) {
        return failed(what, advice, Optional.empty(), isUnanswered);
    }

    private static BackendRequestOutcome failed(String what, String advice, Optional<Duration> delay,
            boolean isUnanswered) {
        return new BackendRequestOutcome.Failed(what + "; " + advice, delay, isUnanswered);
    }
}
