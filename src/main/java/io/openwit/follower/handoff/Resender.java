package io.openwit.follower.handoff;

import io.openwit.base.model.BatchId;
import io.openwit.base.model.MalformedBatchException;
import io.openwit.base.model.Origin;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.Optional;
import java.util.function.Consumer;

/// Sends batches that the WAL no longer has: archived ones, those of a lost node, dead letters.
///
/// Owned by one thread, which waits in here.
public interface Resender extends AutoCloseable {
    /// Is told of each batch that the endpoint has taken.
    interface AnswerListener {
        /// Stands in until [Resender#listen] is called.
        AnswerListener NONE = new AnswerListener() {
            @Override
            public void answered(BatchId id) {}

            @Override
            public void answeredInPart(BatchId id) {}
        };

        /// @throws IOException the listener has failed; nothing more is sent
        void answered(BatchId id) throws IOException;

        /// Called in place of [#answered] if a `partial_success` has rejected rows that may belong to this batch.
        void answeredInPart(BatchId id) throws IOException;
    }

    /// Is told of each batch of which the endpoint has taken some rows, but not all.
    interface PartListener {
        /// @param messages as given to [#send]
        /// @param taken the indexes of the rows
        /// @throws IOException the listener has failed; nothing more is sent
        void takenInPart(BatchId id, ByteBuffer messages, BitSet taken) throws IOException;
    }

    /// Where batches go, such as `grpc://host:9401`.
    String endpoint();

    /// Sets the listeners. They are called in [#send] and [#awaitAnswers].
    ///
    /// @param refusals takes a line for each batch that is refused
    void listen(AnswerListener answers, Consumer<String> refusals);

    /// Sets the listener for an endpoint that does not take a batch as a whole. It is also called in [#giveUp].
    default void listenToParts(PartListener parts) {}

    /// Lets an endpoint that does not take a batch as a whole skip the rows that earlier runs have delivered, and
    /// record what this run leaves of a batch. The record is complete after [#awaitAnswers] or [#giveUp].
    default void resume(AnsweredBatches state) {}

    /// Sends a batch, and waits before that while too much is in flight.
    ///
    /// @param origin the name that the gateway gave to the batch
    /// @param rows of the batch
    /// @param messages its dictionaries and its record batch, from position to limit; not changed any more
    /// @throws IOException the endpoint has failed, or is silent; the caller sends unanswered batches again
    /// @throws MalformedBatchException the bytes are no such messages; nothing was sent
    void send(BatchId id, Optional<Origin> origin, TenantId tenant, Signal signal, int rows, ByteBuffer messages)
            throws IOException, MalformedBatchException, InterruptedException;

    /// Returns when every batch is answered, or refused.
    ///
    /// @throws IOException as [#send]
    void awaitAnswers() throws IOException, InterruptedException;

    /// Sends nothing more, and tells the listeners what the endpoint has taken of the batches that are left. Call this
    /// after a failure.
    ///
    /// @throws IOException a listener has failed
    default void giveUp() throws IOException {}

    /// As [#giveUp], without hiding the failure behind another.
    ///
    /// @return `failure`
    default IOException giveUpAfter(IOException failure) {
        try {
            giveUp();
        } catch (IOException e) {
            failure.addSuppressed(e);
        }
        return failure;
    }

    @Override
    void close();
}
