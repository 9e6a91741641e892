package io.openwit.follower.handoff.otlp;

import io.openwit.base.model.BatchId;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.wire.columnar.read.SealedRows;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A batch as the [OtlpSender] sees it: where its rows come from, and where their fate goes. Rows are known by their
/// index in the sealed batch. The sender's thread calls all methods.
interface OwedBatch {
    BatchId id();

    /// The name that the gateway gave to the batch; empty if it is not known.
    default Optional<BatchId> origin() {
        return Optional.empty();
    }

    TenantId tenant();

    Signal signal();

    /// Whether the rows are so old that no younger ones may overtake them.
    boolean isOld();

    /// The sealed rows. They may be read several times, and are borrowed until another batch is asked.
    ///
    /// @return null if they are lost; the sender then forgets the batch
    /// @throws IOException they cannot be read at present
    @Nullable
    ByteBuffer sealed() throws IOException;

    /// The rows to send. Called once, directly after [#sealed].
    BitSet wanted(SealedRows rows);

    /// A request with these rows is about to leave.
    default void sending(BitSet rows) {}

    /// The backend has answered a request with these rows, or has certainly not received it.
    default void answered(BitSet rows, boolean isTaken) {}

    /// The backend has taken or refused each row.
    ///
    /// @param refused empty if it has taken all rows
    /// @param why its words about the first refused row
    void finished(BitSet refused, String why);

    /// The rows cannot be opened or written as OTLP. The sender forgets the batch.
    void unreadable(String why);
}
