package io.openwit.door.grpc;

import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.base.telemetry.Metrics;
import io.openwit.wire.otlp.answer.OtlpAnswers;
import io.openwit.wire.otlp.answer.RpcStatus;
import io.openwit.wire.otlp.answer.RpcStatus.Code;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Counts the calls that this door refuses itself, and reports internal errors: it logs each one, and tells the client
/// that there was one. Thread-safe.
///
/// @param source the service, as in metrics
/// @param tenant null before the tenant of a call is known
record Failures(String source, Metrics metrics, @Nullable TenantId tenant) {
    private static final Logger LOG = Logger.getLogger(Failures.class.getName());

    Failures(String source, Metrics metrics) {
        this(source, metrics, null);
    }

    /// The failures of one tenant's calls.
    Failures of(@Nullable TenantId sender) {
        return new Failures(source, metrics, sender);
    }

    void count(String reason) {
        metrics.requestRefused(source, tenant, reason);
    }

    RpcStatus refusal(Signal signal, Throwable mistake) {
        return refusal("signal=" + signal.label(), mistake);
    }

    /// @param what was being done, for the log
    RpcStatus refusal(String what, Throwable mistake) {
        LOG.log(Level.SEVERE, "export failed: source=" + source + " " + what, mistake);
        count("internal");
        // Clients do not retry after INTERNAL.
        return new RpcStatus(
                Code.UNAVAILABLE, "internal error; the server has logged it", Optional.of(OtlpAnswers.RETRY_DELAY));
    }
}
