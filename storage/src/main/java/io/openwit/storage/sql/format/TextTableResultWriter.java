package io.openwit.storage.sql.format;

import io.openwit.columnar.Column;
import io.openwit.model.TextTable;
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

    private final Appendable out;
    private final boolean cuts;
    private final TextTable table = new TextTable();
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
        for (Column column : names) {
            if (column.type().matches("U?(TINY|SMALL|BIG|HUGE)?INT(EGER)?|DOUBLE|FLOAT|DECIMAL.*+|INTERVAL")) {
                table.right(column.name());
            } else {
                table.left(column.name());
            }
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
            out.append(table.line(cells)).append('\n');
            return;
        }
        table.add(cells.toArray());
        sampleChars += cells.stream().mapToLong(String::length).sum();
        if (rows == SAMPLE_ROWS || sampleChars >= SAMPLE_CHARS) {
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
        List<String> lines = new ArrayList<>(table.takeLines());
        lines.add(1, table.rule());
        out.append(String.join("\n", lines)).append('\n');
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
