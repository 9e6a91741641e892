package io.openwit.wire.columnar.read;

import io.openwit.base.model.MalformedBatchException;
import io.openwit.base.model.Signal;
import io.openwit.wire.columnar.Sealer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.ipc.ArrowReader;

/// Removes rows from a sealed batch: opens it, copies the other rows and seals them. This is rare: only batches with
/// duplicates need it.
public final class RowFilter {
    private RowFilter() {}

    /// Copies the chosen rows. The dictionaries are copied unchanged, including entries that no row uses.
    ///
    /// @param rows dictionaries and a record batch, from position to limit
    /// @param rowsToKeep indices of the rows in the batch; at least one
    /// @param allocator limits the memory. The memory is released afterwards, but Arrow may keep some of it if the
    ///     batch is malformed
    /// @return messages in their own memory, in the same format as `rows`
    /// @throws MalformedBatchException the rows are not a batch of this signal
    public static ByteBuffer keep(
            Signal signal, ByteBuffer rows, BitSet rowsToKeep, BufferAllocator allocator, Sealer sealer)
            throws MalformedBatchException {
        int[] kept = rowsToKeep.stream().toArray();
        SealedMessages messages = SealedMessages.of(rows);
        if (kept.length == 0) {
            throw new IllegalArgumentException("there are no rows to keep");
        }
        if (kept[kept.length - 1] >= messages.record().rows()) {
            throw new MalformedBatchException("sealed rows have " + messages.record().rows()
                    + " rows, but the header refers to row " + kept[kept.length - 1]);
        }
        sealer.begin();
        for (SealedMessages.Message message : messages) {
            if (message.kind() == SealedMessages.Kind.DICTIONARY) {
                sealer.copy(message.encapsulated());
            }
        }
        try (ArrowReader reader = BatchOpener.open(signal, rows, allocator)) {
            if (!reader.loadNextBatch()) {
                throw new MalformedBatchException("sealed rows contain no batch");
            }
            RowGather gather = new RowGather(sealer);
            for (FieldVector vector : reader.getVectorSchemaRoot().getFieldVectors()) {
                gather.column(vector, kept, kept.length);
            }
        } catch (IOException | RuntimeException | AssertionError e) {
            // Arrow throws various exceptions and assertion errors for invalid bytes.
            throw new MalformedBatchException("a batch of " + signal.label() + " cannot be opened", e);
        }
        sealer.endRecord(kept.length);
        return sealer.finish(0);
    }
}
