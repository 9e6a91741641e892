package io.openwit.cli.terminal;

import io.openwit.admin.console.flow.UnitFormat;
import io.openwit.follower.cost.CostReport;
import io.openwit.follower.cost.CostReport.Line;
import io.openwit.follower.cost.CostReport.Suggestion;
import io.openwit.follower.cost.CostReport.Total;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;

/// Writes a [CostReport] for a terminal. Each key stays on its line, and cannot steer the terminal.
public final class CostText {
    private static final int LINES = 10;

    private CostText() {}

    public static List<String> lines(CostReport report) {
        if (report.total().rows() == 0) {
            return List.of("no rows have arrived in this time range; change it with --from");
        }
        List<String> lines = new ArrayList<>();
        lines.add(sizeOf(report.total()) + " as uncompressed OTLP, from " + report.from().orElseThrow() + " to "
                + report.to().orElseThrow() + "; ~ marks an estimate");
        table("largest", report.largest(), line -> wordsOf(line.dimension()) + ": " + keyOf(line), lines);
        report.by().forEach((dimension, largest) -> table("by " + wordsOf(dimension), largest, CostText::keyOf, lines));
        if (report.wouldSend().isPresent()) {
            lines.add("");
            lines.add("the output would send " + shareOf(report.wouldSend().get(), report));
            lines.add("it has sent " + shareOf(report.sent().orElseThrow(), report) + report.sentUnknown()
                    .filter(unknown -> unknown.rows() > 0)
                    .map(unknown -> String.format(Locale.ROOT, "; it is unknown whether it has sent %,d more"
                            + " rows", unknown.rows()))
                    .orElse(""));
            lines.add(String.format(Locale.ROOT, "it would leave out %,d error logs and failed spans",
                    report.errorsLeftOut().orElseThrow().rows()));
            table("errors left out", report.errorsLeftOutBy().orElseThrow(), CostText::keyOf, lines);
        }
        if (!report.suggestions().isEmpty()) {
            lines.addAll(List.of("", "suggestions for select; the savings overlap"));
        }
        for (Suggestion entry : report.suggestions()) {
            lines.add(String.format(Locale.ROOT, "  # %s: saves ~%s (%s), %s", entry.title(),
                    sizeOf(new Total(entry.rows(), entry.bytes())), UnitFormat.percent(entry.share()),
                    droppedErrors(entry.errors())));
            entry.yaml().lines().forEach(line -> lines.add("  " + line));
        }
        lines.addAll(report.notes());
        return lines;
    }

    private static String droppedErrors(long errors) {
        return errors == 0
                ? "and drops no errors"
                : String.format(Locale.ROOT, "but drops %,d %s", errors, errors == 1 ? "error" : "errors");
    }

    private static void table(String title, List<Line> largest, Function<Line, String> label, List<String> into) {
        if (!largest.isEmpty()) {
            into.addAll(List.of("", title));
        }
        largest.stream().limit(LINES).forEach(line -> into.add(String.format(
                Locale.ROOT, "  %5.1f %% %11s %,13d rows  %s", 100 * line.share(),
                (line.estimate() ? "~" : "") + UnitFormat.bytes((double) line.bytes()), line.rows(),
                label.apply(line))));
    }

    private static String wordsOf(String dimension) {
        return dimension.replace('_', ' ');
    }

    private static String keyOf(Line line) {
        String series = line.series().map(count -> " (~" + count + " series"
                + line.widestAttribute().map(key -> ", ~" + line.values().orElseThrow() + " values of " + key)
                        .orElse("")
                + ")").orElse("");
        return ((line.key().isEmpty() ? "(none)" : line.key()) + series).replaceAll("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]",
                " ");
    }

    private static String sizeOf(Total total) {
        return String.format(Locale.ROOT, "%,d rows, %s", total.rows(), UnitFormat.bytes((double) total.bytes()));
    }

    private static String shareOf(Total part, CostReport report) {
        return sizeOf(part) + " (" + UnitFormat.percent((double) part.bytes() / report.total().bytes()) + ")";
    }
}
