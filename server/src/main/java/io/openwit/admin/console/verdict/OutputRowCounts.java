package io.openwit.admin.console.verdict;

import io.openwit.telemetry.Metrics;
import io.prometheus.metrics.core.metrics.Counter;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// What an output has done with the accepted rows since the start of the node.
///
/// @param accepted the sum of `sent`, `rejected` and `leftOut`; the backlog and the skipped rows are not among them
/// @param leftOut by the first key of the output that leaves a row out
/// @param sentPerSecond null if it is not known
/// @param inGaps at most this many rows wait for a backfill, also from earlier starts; the count lacks batches whose
///     headers are damaged, and gaps that were recorded without a count
public record OutputRowCounts(long accepted, long sent, long rejected, Map<String, Long> leftOut,
        @Nullable Double sentPerSecond, long inGaps) {
    public static OutputRowCounts of(Metrics metrics, String output, @Nullable Double sentPerSecond) {
        Map<String, Long> results = sums(metrics.outputRows, output, "result");
        return new OutputRowCounts(
                results.values().stream().mapToLong(Long::longValue).sum(), results.getOrDefault("sent", 0L),
                results.getOrDefault("refused", 0L), sums(metrics.outputLeftOutRows, output, "key"), sentPerSecond,
                (long) metrics.outputGapRows.labelValues(output).get());
    }

    private static Map<String, Long> sums(Counter counter, String output, String label) {
        Map<String, Long> sums = new TreeMap<>();
        counter.collect().getDataPoints().stream().filter(point -> output.equals(point.getLabels().get("output")))
                .forEach(point -> sums.merge(point.getLabels().get(label), (long) point.getValue(), Long::sum));
        return sums;
    }
}
