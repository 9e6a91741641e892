package io.openwit.cli.bench;

import io.openwit.model.TextTable;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// The results of a benchmark, line by line. A result with a target shows the target beside it. Not thread-safe.
final class BenchTable {
    private final String title;
    private final List<List<String>> lines = new ArrayList<>();

    BenchTable(String title) {
        this.title = title;
    }

    /// Formats a text of a table. Its numbers look the same in every locale.
    static String format(String form, Object... values) {
        return String.format(Locale.ROOT, form, values);
    }

    /// Adds a result. Without a [#target] it is a limit of the machine, or a value to compare with.
    BenchTable add(String what, String figure) {
        lines.add(List.of(what, figure));
        return this;
    }

    BenchTable add(String what, String form, Object... values) {
        return add(what, format(form, values));
    }

    /// Gives the last result a target.
    void target(String target, boolean isReached) {
        List<String> last = lines.removeLast();
        lines.add(List.of(last.get(0), last.get(1), target, isReached ? "reached" : "MISSED"));
    }

    void print(PrintWriter out) {
        TextTable table = new TextTable().left("", "measured", "target", "");
        lines.forEach(cells -> table.add(cells.toArray()));
        out.println(title);
        table.takeLines().forEach(out::println);
        out.println();
        out.flush();
    }
}
