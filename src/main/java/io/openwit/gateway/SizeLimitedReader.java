package io.openwit.gateway;

import io.openwit.base.model.Clocks;
import io.openwit.base.model.FingerprintKey;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.wire.columnar.Columns;
import io.openwit.wire.otlp.OtlpReader;
import io.openwit.wire.otlp.answer.ReadResult;
import io.openwit.wire.otlp.answer.RequestTimes;
import io.openwit.wire.otlp.rules.ReaderLimits;
import io.openwit.wire.otlp.rules.RowRules;
import io.openwit.wire.otlp.rules.SeenKeys;
import io.openwit.wire.otlp.wire.LargeRequestException;
import io.openwit.wire.otlp.wire.MalformedRequestException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// Reads requests into columns that fit in messages. Usually one pass is enough. A request whose rows become too large
/// in columns is read again with narrower limits. Owned by one worker.
final class SizeLimitedReader {
    /// Smallest limit to which rows are cut. A row that still does not fit in a message is refused.
    private static final int MIN_ROW_BYTES = 64 << 10;

    private final ReaderLimits limits;
    private final FingerprintKey key;
    private final Clocks clocks;
    private final BooleanSupplier clockSuspect;
    private final ReadResult result;
    private OtlpReader usual;

    /// The reader that has read the request.
    private OtlpReader last;

    private RowRules rules = RowRules.NONE;
    private SeenKeys seen = SeenKeys.NONE;
    private boolean keepsHashes;
    private long recordNanos;
    private TenantId tenant = TenantId.DEFAULT;

    /// @param result receives the counts of each request
    SizeLimitedReader(
            ReaderLimits limits, FingerprintKey key, Clocks clocks, BooleanSupplier clockSuspect, ReadResult result) {
        this.limits = limits;
        this.key = key;
        this.clocks = clocks;
        this.clockSuspect = clockSuspect;
        this.result = result;
        usual = new OtlpReader(limits, key);
        last = usual;
    }

    /// Sets the next request, and the operator's rules for it.
    ///
    /// @param counters for the attributes of its rows
    void prepare(ExportRequest request, RowRules next, SeenKeys counters) {
        keepsHashes = request.encoding().isRedacted();
        tenant = request.caller().tenant();
        recordNanos = TimeUnit.MILLISECONDS.toNanos(request.recordMillis());
        rules = next;
        seen = counters;
    }

    /// Reads a request in protobuf.
    ///
    /// @return how well the times of the rows identify the request
    RequestTimes.Precision read(Signal signal, byte[] bytes, int length, Reading reading)
            throws MalformedRequestException {
        ReaderLimits narrower = limits;
        RequestTimes.Precision times;
        try {
            times = read(usual, signal, bytes, length, reading);
        } catch (LargeRequestException _) {
            // Each row repeats the attributes of its resource. With fewer of them the rows may fit in memory.
            narrower = limits.withFewSharedAttributes();
            reading.standApart();
            result.backToMark();
            times = read(new OtlpReader(narrower, key), signal, bytes, length, reading);
        }
        if (!reading.fits()) {
            readInPieces(narrower, signal, bytes, length, reading);
        }
        last.count();
        if (last != usual) {
            last.publish();
        }
        return times;
    }

    /// Adds the attributes of the requests to the counters of their tenants.
    void publishCounts() {
        usual.publish();
    }

    /// Releases the memory that an unusually large request needed.
    void trim() {
        if (usual.isLarge()) {
            usual.publish();
            usual = new OtlpReader(limits, key);
        }
        last = usual;
    }

    private RequestTimes.Precision read(OtlpReader with, Signal signal, byte[] bytes, int length, Reading reading)
            throws MalformedRequestException {
        last = with;
        with.rules(rules, seen);
        with.keepHashes(keepsHashes);
        with.recordTime(recordNanos);
        with.tenant(tenant);
        with.judgeTimes(!clockSuspect.getAsBoolean());
        with.clockJump(clocks.jumpNanos());
        with.read(signal, bytes, 0, length, clocks.wallNanos(), reading, result);
        return with.times();
    }

    /// Reads a request again whose rows do not fit in messages. The rows first get their own batches, and then smaller
    /// and smaller pieces. The longest values are cut only if a single row does not fit, because it grows in columns.
    private void readInPieces(ReaderLimits whole, Signal signal, byte[] bytes, int length, Reading reading)
            throws MalformedRequestException {
        ReaderLimits smaller = whole;
        do {
            boolean hasLargeRow = reading.hasLargeRow();
            // Narrower limits cut the sections elsewhere. So they apply only if a section does not fit by itself, which
            // does not depend on the routes.
            boolean hasHalved = reading.halveLargePieces();
            if (reading.standApart() && !hasHalved) {
                smaller = hasLargeRow
                        ? smaller.halved()
                        : smaller.withPartBytes(Math.max(smaller.maxPartBytes() / 2, 1));
            }
            if (smaller.maxRowBytes() < MIN_ROW_BYTES) {
                throw new LargeRequestException(
                        "a row takes more than " + Columns.MAX_MESSAGE_BYTES + " bytes in columns");
            }
            result.backToMark();
            read(new OtlpReader(smaller, key), signal, bytes, length, reading);
        } while (!reading.fits());
    }
}
