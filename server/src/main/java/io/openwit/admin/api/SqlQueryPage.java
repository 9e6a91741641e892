package io.openwit.admin.api;

import static io.openwit.storage.sql.QueryFailedException.Reason.BUSY;
import static io.openwit.storage.sql.QueryFailedException.Reason.FAILED;
import static io.openwit.storage.sql.QueryFailedException.Reason.TOO_LARGE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.admin.AdminRequest;
import io.openwit.admin.AdminRoute;
import io.openwit.admin.AdminRouteException;
import io.openwit.columnar.Column;
import io.openwit.storage.sql.QueryFailedException;
import io.openwit.storage.sql.QueryResultSink;
import io.openwit.storage.sql.SqlQueryRunner;
import io.openwit.storage.sql.VisibleTenants;
import io.openwit.storage.sql.format.QueryResultFormat;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.eclipse.jetty.http.HttpStatus;
import org.jspecify.annotations.Nullable;

/// Runs SQL for the admin port, and writes the answer in the format that the caller wants. Thread-safe.
///
/// @param otherNodes the warning for every answer that reads rows, if other storage nodes have rows too
public record SqlQueryPage(SqlQueryRunner store, Supplier<Optional<String>> otherNodes) implements AdminRoute {
    private static final String ASK_EACH_NODE =
            "; ask each node, or let the nodes share a lake (docs/storage.md#the-lake)";

    @Override
    public Streamed answer(AdminRequest request) {
        boolean cuts = !request.given("cut").equals(Optional.of("false"));
        QueryResultFormat format = QueryResultFormat.ofLabel(request.given("format").orElse("json"));
        VisibleTenants visible = visibleTo(request);
        boolean isStrict = isStrict(request);
        return new Streamed(format.contentType(), (out, warnings) -> {
            Writer text = new OutputStreamWriter(out, UTF_8);
            QueryResultSink rows = format.writer(text, cuts);
            try {
                query(request.body(), visible, rows, isStrict, warnings);
            } catch (RefusedWarningException e) {
                throw e.refusal();
            } catch (QueryFailedException e) {
                throw refusal(e);
            }
            rows.finish();
            text.flush();
        });
    }

    static boolean isStrict(AdminRequest request) {
        return switch (request.given("strict").orElse("true")) {
            case "true" -> true;
            case "false" -> false;
            default -> throw new IllegalArgumentException("strict must be true or false");
        };
    }

    /// @throws RefusedWarningException the query is strict, and has a warning
    void query(String sql, VisibleTenants visible, QueryResultSink rows, boolean isStrict, Consumer<String> warnings)
            throws QueryFailedException, IOException {
        store.query(sql, visible, new Warned(rows, otherNodes, new ArrayList<>(), isStrict, warnings));
    }

    /// Ends a strict query before its first row.
    static final class RefusedWarningException extends IOException {
        private static final long serialVersionUID = 1;

        RefusedWarningException(String warning) {
            super(warning);
        }

        AdminRouteException refusal() {
            return new AdminRouteException(HttpStatus.CONFLICT_409, MAY_BE_WRONG + getMessage()
                    + ". To get it anyway, add --partial to the command, or strict=false to the URL");
        }
    }

    /// Passes a result to its format, and all warnings as one text to the caller.
    ///
    /// @param found the warnings so far; the engine adds its own before the columns
    private record Warned(QueryResultSink rows, Supplier<Optional<String>> otherNodes, List<String> found,
            boolean isStrict, Consumer<String> warnings) implements QueryResultSink {
        @Override
        public void readsRows() {
            otherNodes.get().ifPresent(text -> found.add(text + ASK_EACH_NODE));
        }

        @Override
        public void warning(String text) {
            found.add(text);
        }

        @Override
        public void columns(List<Column> columns) throws IOException {
            if (isStrict && !found.isEmpty()) {
                throw new RefusedWarningException(String.join("; and ", found));
            }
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

    static VisibleTenants visibleTo(AdminRequest request) {
        return request.caller().tenant().map(VisibleTenants::only).orElse(VisibleTenants.ALL);
    }

    static AdminRouteException refusal(QueryFailedException e) {
        return new AdminRouteException(status(e), String.valueOf(e.getMessage()));
    }

    private static int status(QueryFailedException e) {
        return switch (e.reason()) {
            case INVALID -> HttpStatus.BAD_REQUEST_400;
            case FORBIDDEN -> HttpStatus.FORBIDDEN_403;
            case TOO_LARGE -> HttpStatus.PAYLOAD_TOO_LARGE_413;
            case BUSY -> HttpStatus.SERVICE_UNAVAILABLE_503;
            case FAILED -> HttpStatus.INTERNAL_SERVER_ERROR_500;
        };
    }
}
