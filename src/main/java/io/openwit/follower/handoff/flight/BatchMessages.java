package io.openwit.follower.handoff.flight;

import io.openwit.base.model.BatchId;
import io.openwit.base.model.MalformedBatchException;
import io.openwit.base.model.NodeId;
import io.openwit.follower.handoff.ChosenRows;
import io.openwit.wal.Frame;
import io.openwit.wire.flight.BatchMetadata;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Makes Flight messages of the batches of the WAL. Owned by the handoff's thread.
final class BatchMessages {
    private final NodeId sender;
    private final long senderEpoch;
    private final SentRows sentRows;
    private Optional<BatchId> settled = Optional.empty();
    private Optional<BatchId> settledOrigin = Optional.empty();

    BatchMessages(NodeId sender, long senderEpoch, SentRows sentRows) {
        this.sender = sender;
        this.senderEpoch = senderEpoch;
        this.sentRows = sentRows;
    }

    /// Sets what the next messages say in [BatchMetadata#settled].
    void settled(@Nullable FlightDelivery lastStored) {
        settled = Optional.ofNullable(lastStored).map(delivery -> delivery.id);
        settledOrigin = Optional.ofNullable(lastStored).flatMap(delivery -> delivery.origin);
    }

    /// @param rows the messages may share their bytes
    /// @throws MalformedBatchException the rows are not what was sealed
    OutgoingBatch of(Frame frame, ChosenRows rows) throws MalformedBatchException {
        BatchMetadata metadata = new BatchMetadata(
                frame.id(),
                frame.header().tenant(),
                frame.header().signal(),
                rows.count(),
                Optional.of(sender),
                senderEpoch,
                settled,
                frame.origin(),
                settledOrigin);
        return sentRows.messages(rows.sealed(), metadata);
    }
}
