package io.openwit.storage.sql.format;

import io.openwit.columnar.Column;
import io.openwit.model.JsonStrings;
import io.openwit.storage.sql.QueryResultSink;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Writes a query result as a JSON array with one object per line. Integers become numbers; maps and structs become
/// objects.
final class JsonResultWriter implements QueryResultSink {
    private final Appendable out;
    private List<Column> columns = List.of();
    private boolean first = true;

    /// @param out not closed by this class
    JsonResultWriter(Appendable out) {
        this.out = out;
    }

    @Override
    public void columns(List<Column> names) {
        columns = List.copyOf(names);
    }

    @Override
    public void row(List<@Nullable Object> values) throws IOException {
        StringBuilder line = new StringBuilder(first ? "[\n{" : ",\n{");
        first = false;
        for (int i = 0; i < columns.size(); i++) {
            if (i > 0) {
                line.append(',');
            }
            JsonStrings.append(line, columns.get(i).name());
            line.append(':');
            QueryValueFormatter.appendJson(values.get(i), line);
        }
        out.append(line.append('}'));
    }

    @Override
    public void finish() throws IOException {
        out.append(first ? "[]\n" : "\n]\n");
    }
}
