package io.openwit.storage.sql.format;

import com.google.common.base.CharMatcher;
import com.google.common.base.Strings;
import io.openwit.columnar.Column;
import io.openwit.storage.sql.QueryResultSink;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Writes a query result with one line for each column, and an empty line after each row. Nothing is cut.
///
/// The further lines of a value, such as a stack trace, are indented, so they cannot be taken for a column.
final class VerticalResultWriter implements QueryResultSink {
    /// A longer name shifts its value, so that it does not lengthen all lines.
    private static final int MAX_NAME_WIDTH = 32;

    private static final CharMatcher HIDDEN = QueryValueFormatter.CONTROLS.and(CharMatcher.isNot('\t')).precomputed();

    private final Appendable out;
    private List<Column> columns = List.of();
    private int width;
    private long rows;

    /// @param out not closed by this class
    VerticalResultWriter(Appendable out) {
        this.out = out;
    }

    @Override
    public void columns(List<Column> names) {
        columns = List.copyOf(names);
        width = Math.min(columns.stream().mapToInt(column -> column.name().length()).max().orElse(0), MAX_NAME_WIDTH);
    }

    @Override
    public void row(List<@Nullable Object> values) throws IOException {
        rows++;
        for (int i = 0; i < values.size(); i++) {
            var lines = QueryValueFormatter.forPeople(values.get(i)).lines().iterator();
            writeLine(columns.get(i).name(), lines.hasNext() ? lines.next() : "");
            while (lines.hasNext()) {
                writeLine("", lines.next());
            }
        }
        out.append('\n');
    }

    @Override
    public void finish() throws IOException {
        out.append(QueryValueFormatter.lastLine(rows));
    }

    private void writeLine(String name, String text) throws IOException {
        String line = Strings.padEnd(name, width, ' ') + (text.isEmpty() ? " |" : " | " + text);
        out.append(HIDDEN.replaceFrom(line, '.')).append('\n');
    }
}
