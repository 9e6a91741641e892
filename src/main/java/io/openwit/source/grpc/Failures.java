package io.openwit.source.grpc;

import io.openwit.model.Signal;
import io.openwit.otlp.answer.OtlpAnswers;
import io.openwit.otlp.answer.RpcStatus;
import io.openwit.otlp.answer.RpcStatus.Code;
import io.openwit.telemetry.Metrics;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Counts the calls that this door refuses itself, and reports internal errors: it logs each one, and tells the client
/// that there was one. Thread-safe.
///
/// @param source the service, as in metrics
record Failures(String source, Metrics metrics) {
    private static final Logger LOG = Logger.getLogger(Failures.class.getName());

    void count(String reason) {
        metrics.requestsRefused.labelValues(source, reason).inc();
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
