package io.openwit.source.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.gateway.Encoding;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Accepted;
import io.openwit.model.Outcome.Refusal;
import io.openwit.model.Outcome.Rejected;
import io.openwit.model.Outcome.Throttled;
import io.openwit.model.Outcome.Unavailable;
import io.openwit.model.Signal;
import io.openwit.otlp.answer.OtlpAnswers;
import io.openwit.otlp.answer.RpcStatus;
import java.nio.ByteBuffer;
import java.util.Map;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/// An answer to a client: a status, and a body in the content type of the request. Immutable.
///
/// Source: OTLP specification, "OTLP/HTTP Response".
record HttpAnswer(int status, boolean json, byte[] body, HttpFields headers) {
    static final String PROTOBUF_TYPE = "application/x-protobuf";
    static final String JSON_TYPE = "application/json";

    /// Only requests have these types. The answer to them is JSON.
    static final String NDJSON_TYPE = "application/x-ndjson";

    static final String TEXT_TYPE = "text/plain";

    /// The content types of requests. Lines of JSON have no registered type, so each client has its own.
    static final Map<String, Encoding> ENCODINGS = Map.of(
            PROTOBUF_TYPE, Encoding.PROTOBUF,
            JSON_TYPE, Encoding.JSON,
            NDJSON_TYPE, Encoding.NDJSON,
            "application/ndjson", Encoding.NDJSON,
            "application/jsonl", Encoding.NDJSON,
            "application/x-jsonl", Encoding.NDJSON,
            "application/jsonlines", Encoding.NDJSON,
            "application/x-jsonlines", Encoding.NDJSON,
            TEXT_TYPE, Encoding.TEXT);

    /// The answer for an outcome of the gateway.
    static HttpAnswer of(Outcome outcome, Signal signal, boolean json) {
        return switch (outcome) {
            case Accepted accepted ->
                new HttpAnswer(
                        HttpStatus.OK_200,
                        json,
                        json ? OtlpAnswers.responseJson(signal, accepted) : OtlpAnswers.responseProtobuf(accepted),
                        HttpFields.EMPTY);
            case Rejected rejected -> refusal(status(rejected.refusal()), OtlpAnswers.status(rejected), json);
            case Throttled throttled ->
                refusal(
                        throttled.overQuota() ? HttpStatus.TOO_MANY_REQUESTS_429 : HttpStatus.SERVICE_UNAVAILABLE_503,
                        OtlpAnswers.status(throttled),
                        json);
            case Unavailable unavailable ->
                refusal(HttpStatus.SERVICE_UNAVAILABLE_503, OtlpAnswers.status(unavailable), json);
        };
    }

    /// An answer with this JSON, for a request that was accepted.
    static HttpAnswer ofJson(String json) {
        return new HttpAnswer(HttpStatus.OK_200, true, json.getBytes(UTF_8), HttpFields.EMPTY);
    }

    private static int status(Refusal refusal) {
        return switch (refusal) {
            case MALFORMED -> HttpStatus.BAD_REQUEST_400;
            case UNAUTHENTICATED -> HttpStatus.UNAUTHORIZED_401;
            case FORBIDDEN -> HttpStatus.FORBIDDEN_403;
            case TOO_LARGE -> HttpStatus.PAYLOAD_TOO_LARGE_413;
        };
    }

    /// A refusal whose body is a `google.rpc.Status`. If the refusal has a delay, `Retry-After` gives it in whole
    /// seconds.
    static HttpAnswer refusal(int status, RpcStatus refusal, boolean json) {
        HttpFields.Mutable headers = HttpFields.build();
        refusal.retryAfter().ifPresent(delay -> {
            long seconds = delay.toSeconds() + (delay.getNano() > 0 ? 1 : 0);
            headers.put(HttpHeader.RETRY_AFTER, Math.max(1, seconds));
        });
        if (status == HttpStatus.UNAUTHORIZED_401) {
            headers.put(HttpHeader.WWW_AUTHENTICATE, "Bearer");
        }
        byte[] body = json ? OtlpAnswers.statusJson(refusal) : OtlpAnswers.statusProtobuf(refusal);
        return new HttpAnswer(status, json, body, headers.asImmutable());
    }

    /// The same answer with one more header.
    HttpAnswer with(HttpHeader header, String value) {
        return new HttpAnswer(
                status, json, body, HttpFields.build(headers).add(new HttpField(header, value)).asImmutable());
    }

    /// Sends this answer. `callback` completes when it has been sent, or cannot be sent.
    void send(Response response, Callback callback) {
        response.setStatus(status);
        response.getHeaders()
                .put(HttpHeader.CONTENT_TYPE, json ? JSON_TYPE : PROTOBUF_TYPE)
                .put(HttpHeader.CONTENT_LENGTH, body.length)
                .add(headers);
        response.write(true, ByteBuffer.wrap(body), callback);
    }
}
