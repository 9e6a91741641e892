package io.openwit.base.model;

import java.util.function.Consumer;

/// A consumer that also takes batches without a thread that waits for each of them. The ingest node of this process is
/// one.
public interface AsyncBatchConsumer extends BatchConsumer {
    /// As [#consume], but returns at once. Thread-safe.
    ///
    /// @param batch borrowed until it has its outcome
    /// @param answer gets the outcome once, on any thread, unless this call throws. It must neither wait nor throw,
    ///     because it may hold up the next batches
    void submit(Batch batch, Consumer<Outcome> answer);
}
