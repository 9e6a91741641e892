package io.openwit.storage.sql.format;

import io.openwit.columnar.Column;
import io.openwit.storage.sql.QueryResultSink;
import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Writes a query result as CSV for a spreadsheet, like `csv.js` of the console: a text that the spreadsheet would run
/// as a formula gets an apostrophe in front. Every text is quoted, because a semicolon separates cells in some locales.
///
/// @param out not closed by this class
record SpreadsheetCsvResultWriter(Appendable out) implements QueryResultSink {
    /// Tells Excel that the file is UTF-8.
    private static final char BYTE_ORDER_MARK = 0xFEFF;

    private static final Pattern FORMULA = Pattern.compile("[\\t\\r\\n]|[\\s\\p{Z}\\x{FEFF}]*+[=+\\-@＝＋－＠]");
    private static final Pattern NUMBER = Pattern.compile("-?\\d++(\\.\\d++)?");

    @Override
    public void columns(List<Column> columns) throws IOException {
        out.append(BYTE_ORDER_MARK);
        row(columns.stream().<@Nullable Object>map(Column::name).toList());
    }

    @Override
    public void row(List<@Nullable Object> values) throws IOException {
        out.append(values.stream().map(SpreadsheetCsvResultWriter::cell).collect(Collectors.joining(",", "", "\r\n")));
    }

    private static String cell(@Nullable Object value) {
        String text = QueryValueFormatter.plain(value);
        if (value == null || (value instanceof Number number && Double.isFinite(number.doubleValue()))) {
            return text;
        }
        boolean isFormula = FORMULA.matcher(text).lookingAt() && !NUMBER.matcher(text).matches();
        return (isFormula ? "\"'" : "\"") + text.replace("\"", "\"\"") + '"';
    }
}
