package io.openwit.storage.sql.format;

import io.openwit.storage.sql.QueryResultSink;
import java.util.Locale;
import java.util.stream.Stream;

/// The forms of text in which a caller can get the result of a query.
public enum QueryResultFormat {
    JSON("application/json"),
    CSV("text/csv; charset=utf-8"),
    SPREADSHEET("text/csv; charset=utf-8"),
    TABLE("text/plain; charset=utf-8"),
    VERTICAL("text/plain; charset=utf-8");

    private final String contentType;

    QueryResultFormat(String contentType) {
        this.contentType = contentType;
    }

    /// @throws IllegalArgumentException no format has this name in lower case
    public static QueryResultFormat ofLabel(String label) {
        return Stream.of(values())
                .filter(format -> format.name().toLowerCase(Locale.ROOT).equals(label))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        "format must be json, csv, spreadsheet, table or vertical"));
    }

    public String contentType() {
        return contentType;
    }

    /// @param cuts whether a table cuts long values
    public QueryResultSink writer(Appendable out, boolean cuts) {
        return switch (this) {
            case JSON -> new JsonResultWriter(out);
            case CSV -> new CsvResultWriter(out);
            case SPREADSHEET -> new SpreadsheetCsvResultWriter(out);
            case TABLE -> new TextTableResultWriter(out, cuts);
            case VERTICAL -> new VerticalResultWriter(out);
        };
    }
}
