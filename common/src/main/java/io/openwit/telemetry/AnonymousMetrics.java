package io.openwit.telemetry;

import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.DataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.ToDoubleFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// The metrics for a reader that must not learn about single tenants. Thread-safe.
///
/// The series of all tenants are summed, and so are those of the topics that are not shared. An output that is not
/// shared gets a number in place of its name, because its ages and its thread's times have no meaningful sum.
///
/// A topic is not shared if its rule or name gives a tenant, if it has `require_token`, or if its pattern has
/// `from_header`. An output is not shared if it has `tenants`, and its number can change at a restart. A tenant's token
/// and a wrong token get these metrics too.
public final class AnonymousMetrics {
    /// The value of the label `tenant` or `topic` in a sum. No tenant and no topic can have this name.
    private static final String SUM = "(all)";

    /// The name of an output within that of a follower, a thread, an alarm or a source of dead letters.
    private static final Pattern OUTPUT_IN_NAME =
            Pattern.compile("^((?:loop-)?(?:output:|traces:|headers-file-|certificates-|[a-z-]+@))(.+)");

    private final Set<String> sharedTopics = new HashSet<>();
    private final Set<String> sharedOutputs = new HashSet<>();
    private final Map<String, String> outputNumbers = new HashMap<>();

    /// Lets a topic keep its series. Call this before it is counted, or the sums would fall.
    public synchronized void shareTopic(String topic) {
        sharedTopics.add(topic);
    }

    /// @param isShared whether the output gets the rows of all tenants
    public synchronized void setOutput(String output, boolean isShared) {
        if (isShared) {
            sharedOutputs.add(output);
        } else {
            sharedOutputs.remove(output);
        }
    }

    public MetricSnapshots of(MetricSnapshots all) {
        return new MetricSnapshots(all.stream().map(this::anonymous).toList());
    }

    /// The name of an alarm, a follower or a thread, without the name of an output that is not shared.
    public String name(String name) {
        return OUTPUT_IN_NAME.matcher(name).replaceFirst(parts -> parts.group(1) + output(parts.group(2)));
    }

    private MetricSnapshot anonymous(MetricSnapshot metric) {
        return switch (metric) {
            case CounterSnapshot counter -> new CounterSnapshot(metric.getMetadata(), sums(
                    counter.getDataPoints(), CounterDataPointSnapshot::getValue,
                    (labels, sum) -> CounterDataPointSnapshot.builder().labels(labels).value(sum).build()));
            case GaugeSnapshot gauge -> new GaugeSnapshot(metric.getMetadata(), sums(
                    gauge.getDataPoints(), GaugeDataPointSnapshot::getValue,
                    (labels, sum) -> GaugeDataPointSnapshot.builder().labels(labels).value(sum).build()));
            // No histogram has a tenant or a topic, and the other types have only fixed labels.
            case HistogramSnapshot histogram -> new HistogramSnapshot(metric.getMetadata(), histogram.getDataPoints()
                    .stream().map(series -> new HistogramDataPointSnapshot(series.getClassicBuckets(), series.getSum(),
                            labelsOf(series), series.getExemplars(), series.getCreatedTimestampMillis()))
                    .toList());
            default -> metric;
        };
    }

    private <S extends DataPointSnapshot> List<S> sums(
            List<S> series, ToDoubleFunction<S> value, BiFunction<Labels, Double, S> newSeries) {
        return series.stream().collect(Collectors.toMap(this::labelsOf, value::applyAsDouble, Double::sum))
                .entrySet().stream().map(sum -> newSeries.apply(sum.getKey(), sum.getValue())).toList();
    }

    private synchronized Labels labelsOf(DataPointSnapshot series) {
        Labels.Builder labels = Labels.builder();
        series.getLabels().forEach(label -> labels.label(label.getName(), switch (label.getName()) {
            case "tenant" -> SUM;
            case "topic" -> sharedTopics.contains(label.getValue()) ? label.getValue() : SUM;
            case "output" -> output(label.getValue());
            default -> name(label.getValue());
        }));
        return labels.build();
    }

    private synchronized String output(String name) {
        return sharedOutputs.contains(name)
                ? name
                : outputNumbers.computeIfAbsent(name, _ -> "(" + (outputNumbers.size() + 1) + ")");
    }
}
