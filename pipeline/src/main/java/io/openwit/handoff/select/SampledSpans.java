package io.openwit.handoff.select;

import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.read.DecodedBatchRows;
import io.openwit.columnar.read.DecodedColumn;
import java.util.BitSet;

/// The spans of one batch that only `select.sample` lets through. Each stands for others that were left out, and the
/// threshold in its tracestate tells the backend for how many. Immutable.
///
/// The threshold is also in the output's dead letters, restores and replays, while storage, the WAL and the archive
/// keep the span as it came. The other entries of the tracestate stay, up to its limit of 32. If `ot` would exceed 256
/// bytes, the span leaves without a threshold. If an earlier sampler has written no threshold, the weights add up only
/// to the spans that the node has received.
///
/// Design note: a sender keeps this from the selection until its last retry, because the kept traces change meanwhile.
public final class SampledSpans {
    public static final SampledSpans NONE = new SampledSpans(new TraceSampler(1), new BitSet());

    private final TraceSampler sampler;
    private final BitSet spans;

    SampledSpans(TraceSampler sampler, BitSet spans) {
        this.sampler = sampler;
        this.spans = spans;
    }

    public boolean isEmpty() {
        return spans.isEmpty();
    }

    /// The rows of the batch, with the new thresholds in these spans.
    ///
    /// @param rows as they are in the WAL; they stay unchanged, and the result is valid as long as they are
    public DecodedBatchRows withThresholds(DecodedBatchRows rows) {
        if (spans.isEmpty()) {
            return rows;
        }
        DecodedColumn ids = rows.column("trace_id");
        DecodedColumn states = rows.column("trace_state");
        byte[] validity = states.validity().clone();
        int[] offsets = new int[rows.rows() + 1];
        Bytes texts = new Bytes(0);
        for (int row = 0; row < rows.rows(); row++) {
            if (spans.get(row)) {
                sampler.writeTraceState(ids, states, row, texts);
                if (states.isNull(row)) {
                    validity[row / Byte.SIZE] |= (byte) (1 << row % Byte.SIZE);
                }
            } else if (!states.isNull(row)) {
                texts.put(states.bytes(), states.from(row), states.length(row));
            }
            offsets[row + 1] = texts.size();
        }
        return rows.with(
                DecodedColumn.sized(states.name(), states.kind(), rows.rows(), validity, texts.array(), offsets));
    }
}
