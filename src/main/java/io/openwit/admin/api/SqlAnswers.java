package io.openwit.admin.api;

import static io.openwit.storage.sql.QueryFailedException.Reason.BUSY;
import static io.openwit.storage.sql.QueryFailedException.Reason.FAILED;
import static io.openwit.storage.sql.QueryFailedException.Reason.TOO_LARGE;

import io.openwit.admin.AdminApi;
import io.openwit.admin.AdminApi.Format;
import io.openwit.admin.AdminApi.Viewer;
import io.openwit.admin.QueryRefusedException;
import io.openwit.storage.sql.QueryCsv;
import io.openwit.storage.sql.QueryFailedException;
import io.openwit.storage.sql.QueryJson;
import io.openwit.storage.sql.QuerySpreadsheet;
import io.openwit.storage.sql.QueryTable;
import io.openwit.storage.sql.RowSink;
import io.openwit.storage.sql.SqlQuery;
import io.openwit.storage.sql.Visible;
import io.openwit.wire.columnar.Column;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Runs SQL for the admin port, and writes the answer in the format that the caller wants. Thread-safe.
///
/// @param otherStorage a warning for every answer, if other storage nodes have rows too
public record SqlAnswers(SqlQuery store, Supplier<Optional<String>> otherStorage) implements AdminApi.Queries {
    @Override
    public void query(String sql, Viewer viewer, Format format, Appendable out, Consumer<String> warnings)
            throws QueryRefusedException, IOException {
        Visible visible = viewer.tenant().map(Visible::only).orElse(Visible.ALL);
        List<String> found = new ArrayList<>(otherStorage.get().stream().toList());
        try {
            switch (format) {
                case JSON -> {
                    QueryJson rows = new QueryJson(out);
                    store.query(sql, visible, new Warned(rows, found, warnings));
                    rows.finish();
                }
                case CSV -> store.query(sql, visible, new Warned(new QueryCsv(out), found, warnings));
                case SPREADSHEET -> store.query(sql, visible, new Warned(new QuerySpreadsheet(out), found, warnings));
                case TABLE -> {
                    QueryTable rows = new QueryTable(out);
                    store.query(sql, visible, new Warned(rows, found, warnings));
                    rows.finish();
                }
            }
        } catch (QueryFailedException e) {
            throw new QueryRefusedException(kind(e), String.valueOf(e.getMessage()), e);
        }
    }

    /// Passes a result to its format, and all warnings as one text to the caller.
    ///
    /// @param found the warnings so far; the engine adds its own before the columns
    private record Warned(RowSink rows, List<String> found, Consumer<String> warnings) implements RowSink {
        @Override
        public void warning(String text) {
            found.add(text);
        }

        @Override
        public void columns(List<Column> columns) throws IOException {
            if (!found.isEmpty()) {
                warnings.accept(String.join("; and ", found));
            }
            rows.columns(columns);
        }

        @Override
        public void row(List<@Nullable Object> values) throws IOException {
            rows.row(values);
        }
    }

    private static QueryRefusedException.Kind kind(QueryFailedException e) {
        return switch (e.reason()) {
            case INVALID -> QueryRefusedException.Kind.INVALID;
            case FORBIDDEN -> QueryRefusedException.Kind.FORBIDDEN;
            case TOO_LARGE -> QueryRefusedException.Kind.TOO_LARGE;
            case BUSY -> QueryRefusedException.Kind.BUSY;
            case FAILED -> QueryRefusedException.Kind.FAILED;
        };
    }
}
