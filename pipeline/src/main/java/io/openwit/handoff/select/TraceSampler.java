package io.openwit.handoff.select;

import static io.openwit.encoding.SamplingThreshold.NONE;
import static io.openwit.encoding.SamplingThreshold.RANDOM_VALUES;

import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.bytes.LittleEndian;
import io.openwit.columnar.read.DecodedBatchRows;
import io.openwit.columnar.read.DecodedColumn;
import io.openwit.encoding.SamplingThreshold;
import io.openwit.model.Signal;
import java.util.BitSet;
import java.util.function.IntPredicate;

/// Keeps a share of the traces, each with all its spans and log records. Rows without a trace id are kept.
///
/// The trace id gives the randomness R, and a row is kept if R is at least the rejection threshold
/// T = (1 - share) × 2^56. So a smaller share keeps a subset of the traces of a larger one. An explicit randomness in
/// the tracestate does not decide, because log records have no tracestate and would part from their spans.
///
/// Behind a consistent sampler that uses the trace id, `sample_by: trace_id` sends its share of the original traces,
/// and so all that it gets if both shares are equal. A change of `sample_by` chooses other traces, so traces in
/// progress arrive incomplete.
///
/// Nodes in a row compute the same hash, so together they send the smallest of their shares. A later node cannot choose
/// by another hash, because a log record does not tell it that an earlier node has sampled.
///
/// Source: OpenTelemetry specification, "TraceState: Probability Sampling". T has all 56 bits, as in
/// `ProbabilityToThreshold` of the Collector's `pkg/sampling`.
///
/// @param share 0 to 1
public record TraceSampler(double share, By by) implements RowCondition {
    /// Where the randomness comes from. All nodes and all releases must agree on it, or traces are cut.
    public enum By {
        /// The last 7 bytes of the trace id, which OpenTelemetry's consistent samplers use too.
        TRACE_ID,

        /// A hash of the whole trace id, which is independent of what an SDK or a Collector has chosen.
        HASH
    }

    public TraceSampler {
        if (!(share >= 0 && share <= 1)) {
            throw new IllegalArgumentException("not a share from 0 to 1: " + share);
        }
    }

    public TraceSampler(double share) {
        this(share, By.HASH);
    }

    /// Whether the hash decides about any trace. With a share of 0 or 1, [#by] makes no difference.
    public boolean choosesByHash() {
        return by == By.HASH && share > 0 && share < 1;
    }

    /// Part of the stored identity of an output, and so equal for samplers that choose the same traces.
    @Override
    public String toString() {
        return "TraceSample[share=" + share + (choosesByHash() ? ", by=hash]" : "]");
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
        long threshold = threshold();
        return row -> ids.isNull(row) || randomness(ids, row) >= threshold;
    }

    @Override
    public SampledSpans sampledAmong(DecodedBatchRows spans, BitSet wanted) {
        return share == 1 ? SampledSpans.NONE : new SampledSpans(this, (BitSet) wanted.clone());
    }

    /// Appends the tracestate with which a span leaves this sampler.
    ///
    /// If the earlier samplers have compared the same randomness, the greater threshold includes the other one.
    /// Otherwise the two choices are independent, and their probabilities multiply. The threshold of the hash is noted
    /// separately, so that a later node does not apply the same choice to the weight again.
    void writeTraceState(DecodedColumn ids, DecodedColumn states, int row, Bytes out) {
        byte[] state = states.bytes();
        int from = states.from(row);
        int end = states.isNull(row) ? from : from + states.length(row);
        long arrived = Math.max(0, SamplingThreshold.of(state, from, end));
        long explicit = SamplingThreshold.randomnessOf(state, from, end);
        long earlier = explicit == NONE ? lastBytes(ids, row) : explicit;
        if (earlier == randomness(ids, row)) {
            SamplingThreshold.write(state, from, end, Math.max(arrived, threshold()), NONE, NONE, out);
        } else {
            long passed = by == By.HASH ? Math.max(0, SamplingThreshold.ofHash(state, from, end)) : 0;
            double kept = passed >= threshold() ? 1 : share * SamplingThreshold.adjustedCount(passed);
            // A later sampler drops a span whose randomness is below its threshold, so the two are scaled alike. The
            // specification does not allow a change of an explicit randomness.
            SamplingThreshold.write(
                    state, from, end, scaled(arrived, kept), explicit == NONE ? scaled(earlier, kept) : NONE,
                    by == By.HASH ? Math.max(passed, threshold()) : NONE, out);
        }
    }

    private long threshold() {
        return RANDOM_VALUES - Math.round(share * RANDOM_VALUES);
    }

    /// The threshold that keeps a share of what another threshold keeps.
    private static long scaled(long threshold, double share) {
        return RANDOM_VALUES - Math.max(1, Math.round(share * (RANDOM_VALUES - threshold)));
    }

    private long randomness(DecodedColumn ids, int row) {
        return switch (by) {
            case TRACE_ID -> lastBytes(ids, row);
            case HASH -> mix(mix(half(ids, row, 0)) + half(ids, row, 1)) & (RANDOM_VALUES - 1);
        };
    }

    private static long lastBytes(DecodedColumn ids, int row) {
        return half(ids, row, 1) & (RANDOM_VALUES - 1);
    }

    private static long half(DecodedColumn ids, int row, int half) {
        return Long.reverseBytes(LittleEndian.getLong(ids.bytes(), ids.from(row) + half * Long.BYTES));
    }

    /// The finalizer of SplitMix64.
    private static long mix(long bits) {
        long mixed = (bits ^ bits >>> 30) * 0xbf58476d1ce4e5b9L;
        mixed = (mixed ^ mixed >>> 27) * 0x94d049bb133111ebL;
        return mixed ^ mixed >>> 31;
    }
}
