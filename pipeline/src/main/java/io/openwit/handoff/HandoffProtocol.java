package io.openwit.handoff;

import io.openwit.model.BatchId;
import io.openwit.wal.Frame;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/// The way of batches from a [HandoffDeliveryContext] to their recipient, in one protocol. It takes new batches into
/// the backlog's window, and ends their delivery there. All times are those of the monotonic clock.
///
/// Owned by the handoff's thread. Other threads report to it through [HandoffDeliveryContext#wakeHandoff].
public interface HandoffProtocol extends AutoCloseable {
    /// Acts on the answers that have come, and on those that are overdue.
    ///
    /// @return whether there were answers
    boolean pollAnswers(long now);

    /// Sends a bounded number of batches.
    ///
    /// @return whether a batch was sent or passed over
    /// @throws IOException the WAL cannot be read; the call may be repeated
    boolean send(long now) throws IOException;

    /// Whether [#pollAnswers] has something to do.
    boolean hasPendingEvents();

    /// Whether batches of the window could be sent soon, so that the loop must not rest.
    boolean isBusy();

    /// Whether a batch is ready and waits for the connection, so that new batches are no reason to wake up.
    boolean isCongested();

    /// Whether the next rows wait for a thread of the backlog pool, and not for the recipient.
    default boolean waitsForPool() {
        return false;
    }

    /// When [#send] has work if no answer and no new batch comes; `Long.MAX_VALUE` if it has none then.
    long nanosUntilDue(long now);

    /// The position of the first batch of the window that waits to be sent; `Long.MAX_VALUE` if none does.
    long firstWaitingBytes();

    /// Called after the follower's position was forced.
    default void committed() {}

    /// Moves a batch of the window to the dead letters, and completes `result` then.
    ///
    /// @throws IOException the WAL cannot be read
    void setAside(Frame frame, CompletableFuture<DeadLetterMoveResult> result) throws IOException;

    /// Ends the delivery of a batch without an answer, for a gap or an erasure. No dead letter is being written then.
    void drop(BatchId batch);

    /// Announces the stop of the node. If the recipient would store a batch twice, [#close] waits for its answers until
    /// this time. Thread-safe.
    default void beginStop(long untilNanos) {}

    /// Ends the connection. The next start sends the unanswered batches again.
    @Override
    void close();
}
