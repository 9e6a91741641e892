package io.openwit.handoff;

import io.openwit.columnar.Schemas;
import io.openwit.flight.BatchMetadata;
import io.openwit.model.BatchId;
import io.openwit.model.MalformedBatchException;
import io.openwit.model.NodeId;
import io.openwit.wal.Follower;
import io.openwit.wal.Frame;
import io.openwit.wal.WalPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Reads batches from the WAL, new ones and those that are sent again, and makes Flight messages of them. Owned by the
/// handoff's thread.
final class BatchReader implements AutoCloseable {
    private final Follower follower;
    private final NodeId sender;
    private final long senderEpoch;
    private final UniqueRows uniqueRows = new UniqueRows();

    /// Whether the caller still needs the last messages, which share the rows that the follower lends.
    private boolean isLent;

    private final SentRows sentRows;
    private Optional<BatchId> settled = Optional.empty();
    private Optional<BatchId> settledOrigin = Optional.empty();
    private WalPosition readTo;
    private WalPosition cursor;
    private boolean caughtUp;

    BatchReader(Follower follower, NodeId sender, long senderEpoch, SentRows sentRows) {
        this.sentRows = sentRows;
        this.follower = follower;
        this.sender = sender;
        this.senderEpoch = senderEpoch;
        readTo = follower.durable();
        cursor = readTo;
    }

    /// The end of the last new batch.
    WalPosition readTo() {
        return readTo;
    }

    /// Whether the follower is at the end of the WAL, so that it can wait for more there.
    boolean caughtUp() {
        return caughtUp && cursor.equals(readTo);
    }

    /// Reads the next new batch.
    ///
    /// @param wanted tells which batches are sent; the rows of the others are not read
    /// @return null if there is none yet
    /// @throws IOException the WAL cannot be read; the call may be repeated
    @Nullable
    Frame next(Predicate<Frame> wanted) throws IOException {
        caughtUp = false;
        leaveLastRows();
        if (!cursor.equals(readTo)) {
            follower.rewind(readTo);
            cursor = readTo;
        }
        Frame frame = follower.next(wanted);
        if (frame == null) {
            caughtUp = true;
            return null;
        }
        cursor = frame.end();
        readTo = cursor;
        return frame;
    }

    /// Reads a batch again.
    ///
    /// @return null if the batch was damaged in the WAL meanwhile
    /// @throws IOException the WAL cannot be read; the call may be repeated
    @Nullable
    Frame again(Delivery delivery) throws IOException {
        leaveLastRows();
        if (!cursor.equals(delivery.position)) {
            follower.rewind(delivery.bookmark);
            cursor = delivery.position;
        }
        Frame frame = follower.next();
        if (frame == null) {
            throw new IOException("the WAL ends before " + delivery.position + ", where " + delivery.id + " was read");
        }
        cursor = frame.end();
        return frame.id().equals(delivery.id) ? frame : null;
    }

    /// Sets what the next messages say in [BatchMetadata#settled].
    void settled(@Nullable Delivery lastStored) {
        settled = Optional.ofNullable(lastStored).map(delivery -> delivery.id);
        settledOrigin = Optional.ofNullable(lastStored).flatMap(delivery -> delivery.origin);
    }

    /// Makes messages of the rows, as [SentRows#messages] does. They are valid until [#release].
    ///
    /// @throws IOException the WAL cannot be read; the call may be repeated
    /// @throws MalformedBatchException the rows are not what was sealed
    OutgoingBatch messages(Frame frame) throws IOException, MalformedBatchException {
        BatchMetadata metadata = new BatchMetadata(
                frame.id(),
                frame.header().tenant(),
                frame.header().signal(),
                frame.header().rows() - frame.duplicates(),
                Optional.of(sender),
                senderEpoch,
                settled,
                frame.origin(),
                settledOrigin);
        OutgoingBatch messages = sentRows.messages(uniqueRows.of(frame), metadata);
        isLent = true;
        return messages;
    }

    /// Says that no messages are needed any more, so that their rows may be overwritten.
    void release() {
        isLent = false;
        follower.returnRows();
    }

    /// Keeps the last rows unchanged if their messages are still needed.
    private void leaveLastRows() {
        if (isLent) {
            follower.leaveRows();
            isLent = false;
        }
    }

    /// The rows of a batch without duplicates, as an Arrow stream in pieces. If the rows cannot be opened, the pieces
    /// have the bytes that are in the WAL.
    ///
    /// @throws IOException the WAL cannot be read; the call may be repeated
    ByteBuffer[] stream(Frame frame) throws IOException {
        ByteBuffer rows;
        try {
            rows = uniqueRows.of(frame);
        } catch (MalformedBatchException _) {
            rows = frame.rows(); // opening them shows an operator the same error
        }
        ByteBuffer schema = ByteBuffer.wrap(Schemas.schemaMessage(frame.header().signal()));
        return new ByteBuffer[] {schema, rows, ByteBuffer.wrap(Schemas.endMark())};
    }

    @Override
    public void close() {
        uniqueRows.close();
    }
}
