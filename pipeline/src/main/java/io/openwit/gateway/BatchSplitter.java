package io.openwit.gateway;

import io.openwit.columnar.BatchSealer;
import io.openwit.columnar.read.SelectedRowsBatchBuilder;
import io.openwit.model.Batch;
import io.openwit.model.BatchHeader;
import io.openwit.model.BatchHeader.SourceRange;
import io.openwit.model.BatchId;
import io.openwit.model.MalformedBatchException;
import io.openwit.model.RowMask;
import io.openwit.telemetry.BatchCloseReason;
import io.openwit.telemetry.BatchSamplingMark;
import io.openwit.telemetry.Stage;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/// Splits a sealed batch into slices of at most `batch_size` rows, a few at a time. Owned by one virtual thread.
///
/// A part is cut only at multiples of that size from its own first row. So a retry has the same fingerprints, whatever
/// shares its batch. The last cut keeps the fingerprint of the part, and is sent when the others are durable. So a
/// retry is also recognised after `batch_size` has changed, if the ingest node answers a lookup.
///
/// Design note: the reader cannot cut by rows, because each piece holds its own columns until the request is read.
///
/// Splitting encodes the rows a second time, and `batch_bytes` already limits the memory, so batches are not split by
/// default.
final class BatchSplitter {
    private static final int MAX_SLICES_IN_FLIGHT = 64;

    /// The slices of Kafka records share their offsets, so the ingest node compares each with all earlier ones.
    private static final int MAX_KAFKA_SLICES = 1_024;

    /// Odd, so that different cuts of a part get different fingerprints. Stored fingerprints depend on it.
    private static final long CUT_FACTOR = 0x9E3779B97F4A7C15L;

    private final GatewayDependencies shared;
    private final Batch whole;
    private final BatchHeader header;
    private final int maxRows;

    /// The rows that an ingest node had before the first slice.
    private final RowMask stored;

    /// The first row that is in no slice yet, its part, and its position in that part.
    private int row;
    private int part;
    private int rowInPart;
    private boolean isPartStored;

    private record Cut(long high, long low, int rows, boolean matches) {}

    BatchSplitter(GatewayDependencies shared, Batch whole, int batchSize, IngestNodeRoute route) {
        this.shared = shared;
        this.whole = whole;
        header = whole.header();
        boolean isFromKafka = !header.sources().isEmpty();
        maxRows = isFromKafka ? Math.max(batchSize, Math.ceilDiv(header.rows(), MAX_KAFKA_SLICES)) : batchSize;
        stored = isFromKafka ? RowMask.NONE : route.lookUp(whole);
    }

    /// The next slices in the order of their rows. They end when they take as much memory as the whole batch.
    /// Call it again only after all of them are accepted.
    ///
    /// @param isOrdered whether later batches wait for the last slice, so that each further call costs them a round
    ///     trip. Then the slices may take twice the bytes of their OTLP
    List<Batch> next(boolean isOrdered) throws MalformedBatchException {
        return shared.opener().open(whole, opened -> {
            List<Batch> slices = new ArrayList<>();
            BatchSealer sealer = new BatchSealer(BatchSealer.Codec.LZ4_FRAME, shared.buffers()::room);
            SelectedRowsBatchBuilder copy = new SelectedRowsBatchBuilder();
            long bytesLeft = Math.max(whole.rows().array().length, isOrdered ? 2L * header.sourceBytes() : 0);
            do {
                long beganNanos = shared.clocks().monotonicNanos();
                BatchHeader next = nextHeader();
                copy.reset();
                copy.add(opened, row - next.rows(), row);
                slices.add(new Batch(next, copy.seal(sealer)).routedBy(whole.routingHashes()));
                // The whole batch was counted when it closed, and stands for the first slice.
                if (row > next.rows()) {
                    shared.telemetry().record(Stage.BATCH, shared.clocks().monotonicNanos() - beganNanos);
                    shared.telemetry().metrics().batchesClosed.labelValues(BatchCloseReason.ROWS.label()).inc();
                }
                bytesLeft -= slices.getLast().rows().array().length;
            } while (row < header.rows() && bytesLeft > 0 && slices.size() < MAX_SLICES_IN_FLIGHT && !isAtLastCut());
            return slices;
        });
    }

    private boolean isAtLastCut() {
        return rowInPart > 0 && header.partMatches(part) && header.partRows(part) - rowInPart <= maxRows;
    }

    private BatchHeader nextHeader() {
        int from = row;
        List<Cut> cuts = new ArrayList<>();
        while (row < header.rows()) {
            int rows = Math.min(maxRows, header.partRows(part) - rowInPart);
            if (row - from + rows > maxRows) {
                break;
            }
            cuts.add(nextCut(rows));
            row += rows;
            rowInPart += rows;
            if (rowInPart == header.partRows(part)) {
                part++;
                rowInPart = 0;
            }
        }
        // The whole batch is never sent, so the first slice takes its origin.
        BatchId first = header.origin().orElseThrow();
        BatchId origin = from == 0 ? first : shared.origins().next(BatchSamplingMark.of(first));
        List<SourceRange> sources = new ArrayList<>(header.sources());
        sources.addFirst(SourceRange.ofOrigin(origin));
        var slice = new BatchHeader.Writer(header.signal(), header.tenant(), row - from, cuts.size(), sources)
                .sourceBytes(header.sourceBytes() * row / header.rows() - header.sourceBytes() * from / header.rows())
                .times(header.minTime(), header.maxTime());
        for (int i = from; i < row; i++) {
            slice.row(header.fingerprintHigh(i), header.fingerprintLow(i), header.matchesAlone(i));
        }
        cuts.forEach(cut -> slice.part(cut.high, cut.low, cut.rows, cut.matches));
        return slice.finish();
    }

    private Cut nextCut(int rows) {
        if (rowInPart == 0) {
            isPartStored = IntStream.range(row, row + header.partRows(part)).allMatch(stored::contains);
        }
        boolean keepsName = isPartStored || !header.partMatches(part) || rowInPart + rows == header.partRows(part);
        long change = keepsName ? 0 : ((long) rowInPart << Integer.SIZE | rows) * CUT_FACTOR;
        change ^= change >>> Integer.SIZE;
        return new Cut(header.partHigh(part) + change, header.partLow(part) ^ change, rows, header.partMatches(part));
    }
}
