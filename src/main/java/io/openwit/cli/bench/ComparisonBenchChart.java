package io.openwit.cli.bench;

import static io.openwit.cli.bench.BenchTable.format;

import io.openwit.cli.bench.ComparisonBenchResults.Sample;
import java.util.List;
import java.util.Optional;

/// Draws the CPU time for a row as a pair of bars for each shape. Each pair has its own scale, because the shapes
/// differ by a factor of ten. A shape that only OpenWit got is left out of a comparison.
///
/// The chart has no background. Its colours have enough contrast on a white page and on a dark one.
final class ComparisonBenchChart {
    private static final String TEXT = "#737b86";
    private static final String OURS = "#2f7fe0";
    private static final String THEIRS = "#9aa3ad";

    private static final int WIDTH = 680;
    private static final int HEAD_HEIGHT = 58;
    private static final int PAIR_HEIGHT = 48;
    private static final int BAR_LEFT = 150;
    private static final int BAR_HEIGHT = 16;
    private static final int BAR_STEP = 18;
    private static final int LONGEST_BAR = 390;

    private final StringBuilder svg = new StringBuilder();

    private ComparisonBenchChart() {}

    /// @param conditions plain text without `<` and `&`
    static String svg(String conditions, ComparisonBenchResults openWit, Optional<ComparisonBenchResults> peer) {
        List<BenchClientKind> shapes = peer.orElse(openWit).shapes();
        ComparisonBenchChart chart = new ComparisonBenchChart();
        chart.text(0, 16, 15, "bold", "CPU time for a row, in µs: shorter is better");
        chart.text(0, 36, 12, "normal", conditions + "; each shape has its own scale");
        for (int i = 0; i < shapes.size(); i++) {
            chart.pair(HEAD_HEIGHT + i * PAIR_HEIGHT, shapes.get(i), openWit, peer);
        }
        int height = HEAD_HEIGHT + shapes.size() * PAIR_HEIGHT;
        return format("<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%d\" height=\"%d\" viewBox=\"0 0 %1$d %2$d\""
                + " role=\"img\" font-family=\"system-ui, sans-serif\" fill=\"%s\">\n"
                + "<title>CPU time for a row</title>\n%s</svg>\n", WIDTH, height, TEXT, chart.svg);
    }

    private void pair(int top, BenchClientKind shape, ComparisonBenchResults openWit,
            Optional<ComparisonBenchResults> peer) {
        double ours = cpuMicros(openWit, shape);
        double longest = Math.max(ours, peer.map(other -> cpuMicros(other, shape)).orElse(0.0));
        text(0, top + 13, 14, "bold", shape.label());
        text(0, top + BAR_STEP + 12, 12, "normal", shape.caption());
        bar(top, OURS, openWit.name(), ours, longest);
        peer.ifPresent(other -> bar(top + BAR_STEP, THEIRS, other.name(), cpuMicros(other, shape), longest));
    }

    private static double cpuMicros(ComparisonBenchResults figures, BenchClientKind shape) {
        return figures.median(shape, Sample::cpuMicros).orElseThrow();
    }

    private void bar(int top, String colour, String name, double micros, double longest) {
        int width = (int) Math.round(LONGEST_BAR * micros / longest);
        svg.append(format("<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\" rx=\"2\" fill=\"%s\"/>\n",
                BAR_LEFT, top, width, BAR_HEIGHT, colour));
        text(BAR_LEFT + width + 6, top + 13, 13, "normal",
                "<tspan font-weight=\"bold\">" + ComparisonBenchReport.number(micros) + "</tspan> " + name);
    }

    private void text(int left, int baseline, int size, String weight, String content) {
        svg.append(format("<text x=\"%d\" y=\"%d\" font-size=\"%d\" font-weight=\"%s\">%s</text>\n",
                left, baseline, size, weight, content));
    }
}
