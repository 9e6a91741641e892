package io.openwit.gateway;

import io.openwit.base.model.Outcome;
import java.util.concurrent.CompletableFuture;

/// The answer to a request, which a door receives later. Thread-safe.
public interface PendingAnswer {
    /// Completes when each row of the request is durable or has failed. The completing thread delivers batches, so
    /// callbacks must not block it.
    CompletableFuture<Outcome> outcome();

    /// Says that the client will not receive the answer, because its connection broke or its deadline passed. If the
    /// rows have times, the gateway treats the next request with the same content as a retry. May be called at any time
    /// and more than once.
    void undelivered();
}
