package io.openwit.storage.sql.format;

import io.openwit.columnar.Column;
import io.openwit.storage.sql.QueryResultSink;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Writes a query result as CSV with a header line, as defined by RFC 4180. A null is an empty field; an empty string
/// is `""`.
final class CsvResultWriter implements QueryResultSink {
    private final Appendable out;

    /// @param out not closed by this class
    CsvResultWriter(Appendable out) {
        this.out = out;
    }

    @Override
    public void columns(List<Column> columns) throws IOException {
        row(columns.stream().<@Nullable Object>map(Column::name).toList());
    }

    @Override
    public void row(List<@Nullable Object> values) throws IOException {
        StringBuilder line = new StringBuilder();
        String separator = "";
        for (Object value : values) {
            line.append(separator).append(value == null ? "" : field(QueryValueFormatter.plain(value)));
            separator = ",";
        }
        out.append(line.append('\n'));
    }

    private static String field(String text) {
        boolean plain = !text.isEmpty()
                && !text.contains(",") && !text.contains("\"") && !text.contains("\n") && !text.contains("\r");
        return plain ? text : '"' + text.replace("\"", "\"\"") + '"';
    }
}
