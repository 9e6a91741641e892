package io.openwit.storage.sql.format;

import io.openwit.columnar.Column;
import io.openwit.storage.sql.QueryResultSink;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Writes a query result as a text table: aligned columns, numbers to the right, and a last line with the number of
/// rows.
///
/// The first [#SAMPLE_ROWS] rows determine the column widths. A wider value in a later row shifts the rest of its line.
/// Control characters are shown as dots.
final class TextTableResultWriter implements QueryResultSink {
    static final int SAMPLE_ROWS = 200;
    static final int CUT_WIDTH = 60;

    /// The sample also ends at this size, because whole values can be large.
    static final int SAMPLE_CHARS = 1 << 20;

    /// No column is wider, so that one large value does not lengthen all lines.
    static final int MAX_WIDTH = 200;

    private final Appendable out;
    private final boolean cuts;
    private final List<List<String>> sample = new ArrayList<>();
    private List<Column> columns = List.of();
    private boolean[] right = {};
    private int[] widths = {};
    private boolean sampling = true;
    private long sampleChars;
    private long rows;

    /// @param out not closed by this class
    /// @param cuts whether values are cut at [#CUT_WIDTH] characters
    TextTableResultWriter(Appendable out, boolean cuts) {
        this.out = out;
        this.cuts = cuts;
    }

    @Override
    public void columns(List<Column> names) {
        columns = List.copyOf(names);
        widths = new int[columns.size()];
        right = new boolean[columns.size()];
        for (int i = 0; i < widths.length; i++) {
            widths[i] = columns.get(i).name().length();
            right[i] =
                    columns.get(i).type()
                            .matches("U?(TINY|SMALL|BIG|HUGE)?INT(EGER)?|DOUBLE|FLOAT|DECIMAL.*+|INTERVAL");
        }
    }

    @Override
    public void row(List<@Nullable Object> values) throws IOException {
        rows++;
        List<String> cells = new ArrayList<>(values.size());
        for (Object value : values) {
            cells.add(cell(value));
        }
        if (!sampling) {
            writeLine(cells);
            return;
        }
        sample.add(cells);
        sampleChars += cells.stream().mapToLong(String::length).sum();
        if (sample.size() == SAMPLE_ROWS || sampleChars >= SAMPLE_CHARS) {
            writeSample();
        }
    }

    @Override
    public void finish() throws IOException {
        if (sampling) {
            writeSample();
        }
        out.append(QueryValueFormatter.lastLine(rows));
    }

    private void writeSample() throws IOException {
        sampling = false;
        for (List<String> cells : sample) {
            for (int i = 0; i < widths.length; i++) {
                widths[i] = Math.max(widths[i], Math.min(cells.get(i).length(), MAX_WIDTH));
            }
        }
        writeLine(columns.stream().map(Column::name).toList());
        StringBuilder rule = new StringBuilder();
        for (int i = 0; i < widths.length; i++) {
            rule.append(i == 0 ? "" : "  ").repeat("-", widths[i]);
        }
        out.append(rule.append('\n'));
        for (List<String> cells : sample) {
            writeLine(cells);
        }
        sample.clear();
    }

    private void writeLine(List<String> cells) throws IOException {
        StringBuilder line = new StringBuilder();
        for (int i = 0; i < cells.size(); i++) {
            String cell = cells.get(i);
            int padding = Math.max(0, widths[i] - cell.length());
            line.append(i == 0 ? "" : "  ");
            if (right[i]) {
                line.repeat(" ", padding).append(cell);
            } else {
                line.append(cell).repeat(" ", padding);
            }
        }
        out.append(line.toString().stripTrailing()).append('\n');
    }

    private String cell(@Nullable Object value) {
        String text = QueryValueFormatter.CONTROLS.replaceFrom(QueryValueFormatter.forPeople(value), '.');
        if (!cuts || text.length() <= CUT_WIDTH) {
            return text;
        }
        int end = CUT_WIDTH - 1;
        return text.substring(0, Character.isLowSurrogate(text.charAt(end)) ? end - 1 : end) + "…";
    }
}
