package io.openwit.source.prometheus;

import io.openwit.wire.columnar.bytes.Slice;
import io.openwit.wire.otlp.answer.RejectedPositions;
import io.openwit.wire.otlp.answer.RequestRowOutcomes;
import java.util.BitSet;

/// Counts what a request has written. Each sample, histogram and exemplar sets the bit of a position inside its point
/// in the OTLP request, because the decoder names rejected points by their positions.
public final class WrittenSampleCounter {
    final BitSet samples = new BitSet();
    final BitSet histograms = new BitSet();
    final BitSet exemplars = new BitSet();

    public record Counts(int samples, int histograms, int exemplars) {
        public static final Counts NONE = new Counts(0, 0, 0);
    }

    Counts without(RequestRowOutcomes result) {
        RejectedPositions rejected = result.rejectedRows();
        for (int i = 0; i < rejected.count(); i++) {
            int from = Slice.at(rejected.slice(i));
            int to = Slice.end(rejected.slice(i));
            samples.clear(from, to);
            histograms.clear(from, to);
            exemplars.clear(from, to);
        }
        // Only the first positions are known. Further rejected points count as samples.
        long further = result.rejected() - rejected.count();
        return new Counts(
                (int) Math.max(0, samples.cardinality() - further), histograms.cardinality(), exemplars.cardinality());
    }
}
