package io.openwit.follower.handoff.select;

import io.openwit.wire.columnar.read.DecodedBatchRows;
import java.util.BitSet;
import java.util.Map;

/// The rows of one batch that an output gets, and how they change on their way.
///
/// @param leftOut the numbers of the other rows, by the first key of `select` that leaves them out
/// @param lastBeforeCap rows that get the attribute [CappedRowMarker#KEY]
public record RowChoice(BitSet rows, Map<String, Integer> leftOut, SampledSpans sampled, BitSet lastBeforeCap) {
    /// Whether [#outgoing] differs from the batch.
    public boolean changesRows() {
        return !sampled.isEmpty() || !lastBeforeCap.isEmpty();
    }

    /// All rows of the batch, as the recipient gets them.
    ///
    /// @param stored they stay unchanged, and the result is valid as long as they are
    public DecodedBatchRows outgoing(DecodedBatchRows stored) {
        return CappedRowMarker.mark(sampled.withThresholds(stored), lastBeforeCap);
    }
}
