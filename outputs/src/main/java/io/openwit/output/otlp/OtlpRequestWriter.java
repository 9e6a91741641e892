package io.openwit.output.otlp;

import io.openwit.columnar.read.DecodedBatchRows;
import io.openwit.columnar.read.SealedBatchDecoder;
import io.openwit.encoding.ByteSink;
import io.openwit.model.MalformedBatchException;
import io.openwit.model.Signal;
import io.openwit.otlp.write.OtlpWriter;
import java.nio.ByteBuffer;
import java.util.BitSet;

/// Builds one export request at a time from rows of sealed batches. Owned by one thread.
///
/// It keeps up to 8 MiB for the next batch, and as much for the next request. The rows of a batch are never expanded
/// as a whole: writing ends with the first row that does not fit.
///
/// Design note: an output does not forward the bytes that a client has sent. Those bytes lack the effects of rules and
/// deduplication, and the WAL would hold each row twice.
public final class OtlpRequestWriter implements AutoCloseable {
    /// A batch with more bytes is damaged. Those of a gateway have at most 4 MiB without compression.
    private static final int MAX_OPENED_BYTES = 64 << 20;

    /// A row with more bytes is damaged. A gateway accepts at most 3 MiB for a row with its resource and scope.
    private static final int MAX_ROW_BYTES = 32 << 20;

    private static final int MAX_KEPT_BYTES = 8 << 20;

    private final SealedBatchDecoder decoder = new SealedBatchDecoder(MAX_OPENED_BYTES);
    private final ByteSink request = new ByteSink(ByteSink.MAX_BYTES);

    /// Opens a batch of the WAL, the archive or the dead letters.
    ///
    /// @param sealed dictionaries and a record batch, from position to limit; borrowed until this returns
    /// @return valid until the next call
    public DecodedBatchRows open(Signal signal, ByteBuffer sealed) throws MalformedBatchException {
        return decoder.open(signal, sealed);
    }

    /// Begins an empty request.
    public void begin() {
        if (request.array().length > MAX_KEPT_BYTES) {
            request.release();
        }
        request.clear();
    }

    /// Appends the wanted rows in their order, as far as they fit. An empty request takes one row of any size.
    ///
    /// @param maxBytes for the whole request
    /// @return the row before which all wanted rows were written; 0 if none was
    /// @throws MalformedBatchException the request is as it was before the call
    public int append(DecodedBatchRows rows, BitSet wanted, int maxBytes) throws MalformedBatchException {
        long fitting = Math.max(maxBytes, request.length());
        request.growUpTo((int) Math.min(fitting + MAX_ROW_BYTES, ByteSink.MAX_BYTES));
        return new OtlpWriter(rows).write(wanted, Math.min(maxBytes, ByteSink.MAX_BYTES - MAX_ROW_BYTES), request);
    }

    /// The request so far; valid until this writer is used again.
    public ByteBuffer request() {
        return ByteBuffer.wrap(request.array(), 0, request.length());
    }

    @Override
    public void close() {
        request.release();
    }
}
