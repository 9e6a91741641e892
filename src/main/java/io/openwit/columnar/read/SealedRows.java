package io.openwit.columnar.read;

import io.openwit.model.Batch;
import io.openwit.model.MalformedBatchException;
import io.openwit.model.Signal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.ipc.ArrowReader;

/// The opened rows of a sealed batch: columns by name and values by row, without dictionaries. It is the reverse of
/// [io.openwit.columnar.Columns].
///
/// Design note: all values are copied from Arrow's memory once. Opened rows are rarely needed (for a dump, a dead
/// letter or a restore). With copies, the caller has nothing to close and need not know Arrow's types. Immutable.
public final class SealedRows {
    private final Signal signal;
    private final int rows;
    private final List<OpenedColumn> columns;

    /// Opens a batch. Its header has been decoded, so the version of its schema is known.
    ///
    /// @param maxBytes most uncompressed bytes of the rows in Arrow's memory
    /// @throws MalformedBatchException the rows cannot be opened
    public static SealedRows open(Batch batch, long maxBytes) throws MalformedBatchException {
        BufferAllocator allocator = new RootAllocator(maxBytes);
        SealedRows opened = open(batch.header().signal(), batch.rows(), allocator);
        // Not closed after a failure: Arrow may keep memory of a malformed batch, and then closing fails too.
        allocator.close();
        return opened;
    }

    /// Opens rows with the current version of their signal's schema.
    ///
    /// @param rows dictionaries and a record batch, from position to limit
    /// @param allocator limits the memory. The memory is released afterwards, but Arrow may keep some of it if the
    ///     batch is malformed
    /// @throws MalformedBatchException the rows are not a batch of this signal
    public static SealedRows open(Signal signal, ByteBuffer rows, BufferAllocator allocator)
            throws MalformedBatchException {
        // Checks the lengths first, because Arrow allocates whatever length a message claims.
        SealedMessages.of(rows);
        try (ArrowReader reader = BatchOpener.open(signal, rows, allocator)) {
            if (!reader.loadNextBatch()) {
                throw new MalformedBatchException("sealed rows of " + signal.label() + " contain no batch");
            }
            return loaded(signal, reader);
        } catch (IOException | RuntimeException e) {
            // Arrow throws various exceptions for invalid bytes.
            throw new MalformedBatchException("a batch of " + signal.label() + " cannot be opened", e);
        }
    }

    /// Returns the rows that a reader has loaded, from any source. The columns must have the names and contents of the
    /// signal's schema. Their order does not matter, and dictionaries are optional.
    ///
    /// @param reader stays open, but is not needed afterwards
    /// @throws IllegalArgumentException no schema of OpenWit has a column of this type
    public static SealedRows loaded(Signal signal, ArrowReader reader) throws IOException {
        VectorSchemaRoot root = reader.getVectorSchemaRoot();
        List<OpenedColumn> columns = new ArrayList<>();
        for (FieldVector vector : root.getFieldVectors()) {
            columns.add(OpenedColumn.of(vector.getName(), vector, reader));
        }
        return new SealedRows(signal, root.getRowCount(), columns);
    }

    public SealedRows(Signal signal, int rows, List<OpenedColumn> columns) {
        this.signal = signal;
        this.rows = rows;
        this.columns = List.copyOf(columns);
        for (OpenedColumn column : columns) {
            if (column.count() != rows) {
                throw new IllegalArgumentException(
                        "column " + column.name() + " has " + column.count() + " values for " + rows + " rows");
            }
        }
    }

    public Signal signal() {
        return signal;
    }

    public int rows() {
        return rows;
    }

    /// @throws IllegalArgumentException there is no column with this name
    public OpenedColumn column(String name) {
        for (OpenedColumn column : columns) {
            if (column.name().equals(name)) {
                return column;
            }
        }
        throw new IllegalArgumentException("rows of " + signal.label() + " have no column " + name);
    }
}
