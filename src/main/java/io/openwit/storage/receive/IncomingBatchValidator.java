package io.openwit.storage.receive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.base.model.FailureText;
import io.openwit.base.model.MalformedBatchException;
import io.openwit.storage.parquet.DictionaryExpandedSize;
import io.openwit.wire.columnar.read.ArrowIpcBoundsChecker;
import io.openwit.wire.columnar.read.SealedArrowMessages;
import io.openwit.wire.columnar.read.SealedBatchArrowOpener;
import io.openwit.wire.columnar.read.SealedColumnReader;
import io.openwit.wire.flight.FlightBatchMetadata;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.Semaphore;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.IntVector;
import org.apache.arrow.vector.VarCharVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.dictionary.Dictionary;
import org.apache.arrow.vector.ipc.ArrowReader;

/// Decompresses and validates a batch before storage acknowledges it. An acknowledged batch must always be readable
/// later, so every offset and index is checked here. Thread-safe.
///
/// Batches that the gateway of this process has sealed need no check, see [io.openwit.wire.flight.LocalBatchMessage].
public final class IncomingBatchValidator {
    /// Limits how many batches are decompressed at the same time. A large batch is decompressed alone.
    private static final int MAX_OPEN = 4;

    /// A batch may decompress to at most this many times `maxBatchBytes`. Writing it as Parquet needs this much heap.
    private static final int MAX_GROWTH = 2;

    /// A batch that decompresses to more is measured, because its rows and dictionaries may be too large for the writer
    /// of Parquet. The batches of a gateway are smaller.
    private static final long LARGE_BATCH_BYTES = 8L << 20;

    /// Limits a row with all of its texts written out.
    private static final long MAX_ROW_BYTES = 32L << 20;

    /// Limits the dictionaries of a batch whose texts cannot be written out, because they repeat so often.
    private static final long MAX_REPEATED_DICTIONARY_BYTES = 16L << 20;

    private final BufferAllocator allocator;
    private final long maxOpenedBytes;
    private final Semaphore open = new Semaphore(MAX_OPEN, true);

    public IncomingBatchValidator(BufferAllocator allocator, int maxBatchBytes) {
        this.allocator = allocator;
        this.maxOpenedBytes = (long) MAX_GROWTH * maxBatchBytes;
    }

    /// Decompresses and checks the whole batch.
    ///
    /// @param sealed dictionaries, then a record batch; not changed
    /// @return the time of the newest row, in ns since 1970; 0 if no row has a time
    /// @throws MalformedBatchException the batch contradicts its metadata, or cannot be read
    long newestNanos(FlightBatchMetadata metadata, ByteBuffer sealed)
            throws MalformedBatchException, InterruptedException {
        // This loop also limits the number of dictionaries. Arrow's reader recurses once for each dictionary, so a
        // batch with too many would overflow the stack.
        for (SealedArrowMessages.Message message : SealedArrowMessages.of(sealed)) {
            byte[] header = new byte[message.metadata().remaining()];
            message.metadata().duplicate().get(header);
            ArrowIpcBoundsChecker.message(header, message.body().remaining());
        }
        long openedBytes = ArrowIpcBoundsChecker.openedBytes(sealed);
        if (openedBytes > maxOpenedBytes) {
            throw new MalformedBatchException(
                    "it decompresses to " + openedBytes + " bytes, the limit is " + maxOpenedBytes);
        }
        boolean isLarge = openedBytes > LARGE_BATCH_BYTES;
        int places = isLarge ? MAX_OPEN : 1;
        open.acquire(places);
        // The limit allows for Arrow rounding buffers up to powers of two and keeping the compressed buffers in memory.
        long maxMemoryBytes = 4 * (openedBytes + sealed.remaining()) + (1 << 20);
        try (BatchDecompressionAllocator memory = new BatchDecompressionAllocator(allocator.getEmpty(), maxMemoryBytes);
                ArrowReader reader =
                        SealedBatchArrowOpener.open(metadata.signal(), sealed.duplicate(), memory.allocator())) {
            if (!reader.loadNextBatch()) {
                throw new MalformedBatchException("it has no record batch");
            }
            check(metadata, reader);
            SealedColumnReader columns = SealedColumnReader.of(metadata.signal(), sealed);
            columns.check();
            if (isLarge) {
                check(new DictionaryExpandedSize.Meter().measure(metadata.signal(), columns, openedBytes));
            }
            return NewestRowTimeReader.of(metadata, sealed);
        } catch (IOException | RuntimeException | AssertionError e) {
            // Arrow throws many kinds of exceptions and errors on malformed input. All of them mean that the batch is
            // malformed.
            throw new MalformedBatchException("it cannot be opened: " + FailureText.of(e), e);
        } finally {
            open.release(places);
        }
    }

    private static void check(DictionaryExpandedSize size) throws MalformedBatchException {
        if (size.largestRowBytes() > MAX_ROW_BYTES) {
            throw new MalformedBatchException(
                    "a row expands to " + size.largestRowBytes() + " bytes, the limit is " + MAX_ROW_BYTES);
        }
        if (size.isRepetitive() && size.dictionaryBytes() > MAX_REPEATED_DICTIONARY_BYTES) {
            throw new MalformedBatchException("its rows repeat the texts of dictionaries of " + size.dictionaryBytes()
                    + " bytes, the limit is " + MAX_REPEATED_DICTIONARY_BYTES + "; send smaller batches");
        }
    }

    private static void check(FlightBatchMetadata metadata, ArrowReader reader)
            throws IOException, MalformedBatchException {
        VectorSchemaRoot root = reader.getVectorSchemaRoot();
        if (root.getRowCount() != metadata.rows()) {
            throw new MalformedBatchException(
                    "it has " + root.getRowCount() + " rows, its metadata says " + metadata.rows());
        }
        ArrowVectorValidator vectors = new ArrowVectorValidator(reader);
        for (FieldVector vector : root.getFieldVectors()) {
            vectors.check(vector, metadata.rows());
        }
        checkTenant(metadata, reader, root);
    }

    private static void checkTenant(FlightBatchMetadata metadata, ArrowReader reader, VectorSchemaRoot root)
            throws MalformedBatchException {
        IntVector tenant = (IntVector) root.getVector("tenant");
        Dictionary names = reader.lookup(tenant.getField().getDictionary().getId());
        byte[] expected = metadata.tenant().value().getBytes(UTF_8);
        int seen = -1;
        for (int row = 0; row < metadata.rows(); row++) {
            int index = tenant.isNull(row) ? -1 : tenant.get(row);
            if (index == seen && row > 0) {
                continue;
            }
            if (index < 0 || !Arrays.equals(((VarCharVector) names.getVector()).get(index), expected)) {
                throw new MalformedBatchException("row " + row + " is not of tenant " + metadata.tenant());
            }
            seen = index;
        }
    }
}
