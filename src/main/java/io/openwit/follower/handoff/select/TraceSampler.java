package io.openwit.follower.handoff.select;

import io.openwit.base.model.Signal;
import io.openwit.wire.columnar.bytes.LittleEndian;
import io.openwit.wire.columnar.read.DecodedBatchRows;
import io.openwit.wire.columnar.read.DecodedColumn;
import java.util.function.IntPredicate;

/// Keeps a share of the traces, each with all its spans and log records. Rows without a trace id are kept.
///
/// The last 7 bytes of the trace id are the randomness R, and a row is kept if R is at least the rejection threshold
/// T = (1 - share) × 2^56. So a smaller share keeps a subset of the traces of a larger one. An explicit randomness in
/// the tracestate is ignored, because log records have no tracestate and would part from their spans.
///
/// Source: OpenTelemetry specification, "TraceState: Probability Sampling". T has all 56 bits, as in
/// `ProbabilityToThreshold` of the Collector's `pkg/sampling`.
///
/// @param share 0 to 1
public record TraceSampler(double share) implements RowCondition {
    private static final long RANDOM_VALUES = 1L << 56;

    public TraceSampler {
        if (!(share >= 0 && share <= 1)) {
            throw new IllegalArgumentException("not a share from 0 to 1: " + share);
        }
    }

    @Override
    public String toString() {
        return "TraceSample[share=" + share + "]";
    }

    @Override
    public String key() {
        return "sample";
    }

    @Override
    public boolean appliesTo(Signal signal) {
        return signal != Signal.METRICS;
    }

    @Override
    public IntPredicate isMetIn(DecodedBatchRows rows) {
        DecodedColumn ids = rows.column("trace_id");
        long threshold = RANDOM_VALUES - Math.round(share * RANDOM_VALUES);
        return row -> ids.isNull(row) || randomness(ids, row) >= threshold;
    }

    private static long randomness(DecodedColumn ids, int row) {
        long lastBytes = LittleEndian.getLong(ids.bytes(), ids.from(row) + ids.length(row) - Long.BYTES);
        return Long.reverseBytes(lastBytes) & (RANDOM_VALUES - 1);
    }
}
