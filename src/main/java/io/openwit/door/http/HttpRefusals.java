package io.openwit.door.http;

import static io.netty.handler.codec.http.HttpResponseStatus.BAD_REQUEST;
import static io.netty.handler.codec.http.HttpResponseStatus.SERVICE_UNAVAILABLE;
import static io.netty.handler.codec.http.HttpResponseStatus.UNSUPPORTED_MEDIA_TYPE;

import io.netty.handler.codec.http.HttpResponseStatus;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.base.telemetry.Metrics;
import io.openwit.gateway.access.Caller;
import io.openwit.wire.otlp.answer.OtlpAnswers;
import io.openwit.wire.otlp.answer.RpcStatus;
import io.openwit.wire.otlp.answer.RpcStatus.Code;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Makes the refusals of the door itself and counts them, as the gateway does not see them. Thread-safe.
///
/// @param tenant null before the tenant of a request is known
record HttpRefusals(Metrics metrics, @Nullable TenantId tenant) {
    private static final Logger LOG = Logger.getLogger(HttpRefusals.class.getName());

    /// The refusals of one client's requests.
    HttpRefusals of(Caller caller) {
        return new HttpRefusals(metrics, caller.tenant());
    }

    HttpAnswer unsupported(String what, boolean json) {
        return refusal("unsupported", UNSUPPORTED_MEDIA_TYPE, new RpcStatus(Code.INVALID_ARGUMENT, what), json);
    }

    HttpAnswer malformed(String what, boolean json) {
        return refusal("malformed", BAD_REQUEST, new RpcStatus(Code.INVALID_ARGUMENT, what), json);
    }

    HttpAnswer bodyTooLarge(int maxBytes, boolean json) {
        return tooLarge("the body is larger than " + maxBytes + " bytes", json);
    }

    HttpAnswer tooLarge(String what, boolean json) {
        return refusal("too_large", HttpAnswer.TOO_LARGE, new RpcStatus(Code.RESOURCE_EXHAUSTED, what), json);
    }

    /// Logs a mistake of OpenWit. The client may retry, which it would not do after a 500.
    HttpAnswer internal(Signal signal, Throwable mistake, boolean json) {
        LOG.log(Level.SEVERE, "export failed: source=http signal=" + signal.label(), mistake);
        return unavailable("internal", "internal error; the server has logged it", json);
    }

    HttpAnswer unavailable(String reason, String what, boolean json) {
        RpcStatus status = new RpcStatus(Code.UNAVAILABLE, what, Optional.of(OtlpAnswers.RETRY_DELAY));
        return refusal(reason, SERVICE_UNAVAILABLE, status, json);
    }

    HttpAnswer refusal(String reason, HttpResponseStatus status, RpcStatus refusal, boolean json) {
        count(reason);
        return HttpAnswer.refusal(status, refusal, json);
    }

    void count(String reason) {
        metrics.requestRefused(HttpExportHandler.SOURCE, tenant, reason);
    }
}
