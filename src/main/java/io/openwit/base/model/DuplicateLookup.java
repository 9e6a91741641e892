package io.openwit.base.model;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/// Tells which rows of a batch an ingest node would drop as duplicates. A gateway makes this lookup before it sends
/// the batch to another node, and makes the same call whether the node runs in this process or in another one.
@FunctionalInterface
public interface DuplicateLookup {
    /// The result if the node cannot be asked, or must not answer.
    Future<Optional<RowMask>> NO_ANSWER = CompletableFuture.completedFuture(Optional.empty());

    /// Asks the node, without waiting for it. The lookup changes nothing on the node. Thread-safe.
    ///
    /// @param header its bytes must stay unchanged until the result is there, also if the caller stops waiting
    /// @return the rows that repeat a durable row, or empty if there is no answer. The future never fails. It has no
    ///     time limit, but it completes when the node or the connection ends
    Future<Optional<RowMask>> recognise(BatchHeader header);
}
