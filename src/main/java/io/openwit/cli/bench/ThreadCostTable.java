package io.openwit.cli.bench;

import static io.openwit.cli.bench.ComparisonBenchReport.line;
import static io.openwit.cli.bench.ComparisonBenchReport.number;

import io.openwit.cli.bench.ComparisonBenchResults.Sample;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/// The CPU time of one build of OpenWit by stage, and the ceiling that its busiest single thread sets.
record ThreadCostTable(ComparisonBenchResults build) {
    /// A table in Markdown, with a column for each shape.
    String markdown() {
        StringBuilder out = new StringBuilder(row(build.name() + ", µs a row", shape -> "`" + shape.label() + "`"))
                .append("|---|" + "---:|".repeat(build.shapes().size()) + "\n");
        for (CpuByStage stage : CpuByStage.values()) {
            out.append(row(stage.label(), shape -> number(median(shape, sample -> stage.sum(sample.threadMicros())))));
        }
        return out + row("other threads", shape -> number(median(shape, ThreadCostTable::otherMicros)))
                + row("the busiest single thread", shape -> "`" + busiest(shape) + "`")
                + row("its time", shape -> number(micros(shape, busiest(shape))))
                + row("its share of the node without Postgres, %",
                        shape -> number(100 * micros(shape, busiest(shape)) / median(shape, Sample::ownMicros)))
                + row("the rows/s that it allows, calculated", shape -> number(1e6 / micros(shape, busiest(shape))));
    }

    private String row(String title, Function<BenchClientKind, String> cell) {
        return line(Stream.concat(Stream.of(title), build.shapes().stream().map(cell)).toList());
    }

    private static double otherMicros(Sample sample) {
        double ofStages = Stream.of(CpuByStage.values()).mapToDouble(stage -> stage.sum(sample.threadMicros())).sum();
        // Linux counts the time of a process more coarsely than that of its threads.
        return Math.max(0, sample.ownMicros() - ofStages);
    }

    private String busiest(BenchClientKind shape) {
        return build.samples().getOrDefault(shape, List.of()).stream()
                .flatMap(sample -> sample.threadMicros().keySet().stream())
                .filter(CpuByStage::isSingle)
                .max(Comparator.comparingDouble(thread -> micros(shape, thread)))
                .orElse("unknown");
    }

    private double micros(BenchClientKind shape, String thread) {
        return median(shape, sample -> sample.threadMicros().getOrDefault(thread, 0.0));
    }

    private double median(BenchClientKind shape, ToDoubleFunction<Sample> figure) {
        return build.median(shape, figure).orElseThrow();
    }
}
