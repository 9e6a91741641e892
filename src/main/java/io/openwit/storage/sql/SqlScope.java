package io.openwit.storage.sql;

import static io.openwit.storage.sql.SqlTree.folded;

import io.openwit.storage.sql.SqlTree.Node;
import io.openwit.storage.sql.SqlType.Member;
import io.openwit.storage.sql.SqlType.Plain;
import io.openwit.storage.sql.SqlType.Row;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The names that an expression can refer to: those of one `with`, `select` or lambda, then those of the scopes around
/// it. Not thread-safe.
final class SqlScope {
    /// What has opened a scope.
    sealed interface Origin {}

    /// A common table expression.
    ///
    /// @param entry its name and query, as in the syntax tree
    record With(Node entry, Row columns) implements Origin {}

    private record Select(List<Table> tables) implements Origin {}

    record Lambda(Row parameters) implements Origin {}

    /// A table in `from`.
    record Table(String name, Row columns) {}

    private final @Nullable SqlScope outer;
    private final Origin origin;
    private final Map<String, SqlType> aliases = new HashMap<>();

    SqlScope() {
        this(null, new Select(List.of()));
    }

    private SqlScope(@Nullable SqlScope outer, Origin origin) {
        this.outer = outer;
        this.origin = origin;
    }

    SqlScope open(Origin inner) {
        return new SqlScope(this, inner);
    }

    /// The scope of expressions that can refer to these tables.
    SqlScope reading(List<Table> tables) {
        return open(new Select(List.copyOf(tables)));
    }

    /// This scope and those around it, from the inside out.
    private List<SqlScope> outwards() {
        List<SqlScope> scopes = new ArrayList<>();
        for (SqlScope scope = this; scope != null; scope = scope.outer) {
            scopes.add(scope);
        }
        return scopes;
    }

    /// Adds the name of a column in the result. A column of a table with the same name goes first.
    void addAlias(String name, SqlType type) {
        aliases.put(folded(name), type);
    }

    Optional<Row> findCommonTable(String name) {
        for (SqlScope scope : outwards()) {
            if (scope.origin instanceof With with && folded(with.entry().text("key")).equals(folded(name))) {
                return Optional.of(with.columns());
            }
        }
        return Optional.empty();
    }

    /// The columns of the tables of this `select`.
    ///
    /// @param table the name of one table; empty for all
    Row columns(String table) {
        List<Member> columns = new ArrayList<>();
        boolean inOrder = true;
        for (Table candidate : origin instanceof Select select ? select.tables() : List.<Table>of()) {
            if (table.isEmpty() || folded(candidate.name()).equals(folded(table))) {
                columns.addAll(candidate.columns().members());
                inOrder &= candidate.columns().inOrder();
            }
        }
        return new Row(columns, inOrder && !columns.isEmpty());
    }

    /// The type of a name such as `body`, `l.body` or `l.attributes.size`; empty if no scope knows its first part.
    Optional<SqlType> find(List<String> path) {
        for (SqlScope scope : outwards()) {
            Optional<SqlType> type = scope.findHere(path);
            if (type.isPresent()) {
                return type;
            }
        }
        return Optional.empty();
    }

    private Optional<SqlType> findHere(List<String> path) {
        String first = path.getFirst();
        if (origin instanceof Lambda lambda) {
            return lambda.parameters().find(first).map(type -> members(type, path, 1));
        }
        Row table = columns(first);
        Optional<SqlType> ofTable = path.size() > 1 ? table.find(path.get(1)) : Optional.empty();
        return ofTable.map(type -> members(type, path, 2))
                .or(() -> columns("").find(first).map(type -> members(type, path, 1)))
                .or(() -> Optional.ofNullable(aliases.get(folded(first))).map(type -> members(type, path, 1)))
                .or(() -> table.members().isEmpty()
                        ? Optional.empty()
                        : Optional.of(path.size() == 1 ? table : members(Plain.UNKNOWN, path, 1)));
    }

    /// The type of the member that the path names from this position on.
    static SqlType members(SqlType owner, List<String> path, int from) {
        SqlType type = owner;
        for (String name : path.subList(from, path.size())) {
            type = type.member(name);
        }
        return type;
    }
}
