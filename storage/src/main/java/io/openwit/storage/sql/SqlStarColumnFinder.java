package io.openwit.storage.sql;

import static io.openwit.storage.sql.QueryFailedException.Reason.INVALID;
import static io.openwit.storage.sql.SqlTree.folded;
import static io.openwit.storage.sql.SqlTreeEditor.arguments;
import static io.openwit.storage.sql.SqlTreeEditor.literal;

import io.openwit.storage.sql.SqlExpressionType.Member;
import io.openwit.storage.sql.SqlExpressionType.Plain;
import io.openwit.storage.sql.SqlExpressionType.Row;
import io.openwit.storage.sql.SqlTree.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Finds the columns that a query does not list one by one: those of `*`, `columns(…)`, `pivot` and `unpivot`.
///
/// The expressions inside them must have been rewritten, so that `types` knows them.
final class SqlStarColumnFinder {
    /// Maximum number of columns in one `select`, with the members of their structs. `select *, *` and
    /// `select {p: a, q: a} as a` double them at each level.
    private static final int MAX_COLUMNS = 4096;

    /// The patterns of `columns(…)` that are evaluated here. Others could keep Java's matcher busy for hours.
    private static final Pattern SIMPLE_PATTERN = Pattern.compile("[\\w.|^$]{0,200}");

    private SqlStarColumnFinder() {}

    /// @throws QueryFailedException the type has more than [#MAX_COLUMNS] columns or members
    static void checkWidth(SqlExpressionType type) throws QueryFailedException {
        if (width(type) > MAX_COLUMNS) {
            throw new QueryFailedException(
                    INVALID, "a `select` has more than " + MAX_COLUMNS + " columns and members of structs");
        }
    }

    private static long width(SqlExpressionType type) {
        return switch (type) {
            case Row row -> Math.max(1, row.members().stream().mapToLong(member -> width(member.type())).sum());
            case SqlExpressionType.ListOf(SqlExpressionType element) -> width(element);
            case SqlExpressionType.MapOf(SqlExpressionType value) -> width(value);
            case Plain _,SqlExpressionType.Local _,SqlExpressionType.AnyId _ -> 1;
        };
    }

    static boolean isColumnsCall(Node node) {
        return node.text("class").equals("STAR") && Boolean.TRUE.equals(node.get("columns"));
    }

    /// The columns of `*` or `columns(…)`. Of the latter, the result can have more than the engine selects.
    static Row ofStar(Node star, SqlNameScope scope, Function<Node, SqlExpressionType> types) {
        String table = star.text("relation_name");
        Row all = scope.columns(table);
        if (!table.isEmpty()
                && all.members().isEmpty()
                && scope.find(List.of(table)).orElse(all) instanceof Row struct) {
            all = struct;
        }
        List<String> excluded = star.texts("exclude_list").stream().map(SqlTree::folded).toList();
        List<Member> columns = new ArrayList<>();
        for (Member column : all.members()) {
            String name = column.name();
            SqlExpressionType type = column.type();
            for (Node replacement : star.nodes("replace_list")) {
                if (folded(replacement.text("key")).equals(column.name())) {
                    type = types.apply(replacement.node("value"));
                }
            }
            for (Node rename : star.nodes("rename_list")) {
                if (folded(rename.node("key").text("column")).equals(column.name())) {
                    name = rename.text("value");
                }
            }
            if (!excluded.contains(column.name()) && maySelect(star.node("expr"), column.name())) {
                columns.add(new Member(name, type));
            }
        }
        boolean selects = star.get("expr") != null || !star.nodes("qualified_exclude_list").isEmpty();
        return new Row(columns, all.inOrder() && !selects);
    }

    /// An expression for a column that an item of a `select` stands for, among others.
    static Node sourceOf(Node item, String name) {
        String table = item.nodes("rename_list").isEmpty() ? item.text("relation_name") : "";
        Node column = SqlTreeEditor.column(name);
        return item.nodes("replace_list").stream()
                .filter(replacement -> folded(replacement.text("key")).equals(name))
                .map(replacement -> replacement.node("value"))
                .findFirst()
                .orElse(table.isEmpty() ? column : column.with("column_names", List.of(table, name)));
    }

    /// @param selector the argument of `columns(…)`: a pattern, a list of names or a lambda
    /// @param name empty if only the engine knows it
    private static boolean maySelect(Node selector, String name) {
        if (name.isEmpty()) {
            return true;
        }
        if (SqlTreeEditor.isCall(selector, "list_value")) {
            return arguments(selector).stream()
                    .anyMatch(item -> !SqlTreeEditor.isText(item) || folded(literal(item)).equals(name));
        }
        String pattern = folded(literal(selector));
        return !SIMPLE_PATTERN.matcher(pattern).matches() || Pattern.compile(pattern).matcher(name).find();
    }

    /// The type that all columns have, or [Plain#MIXED].
    static SqlExpressionType sharedType(Row columns) {
        List<SqlExpressionType> types = columns.members().stream().map(Member::type).distinct().toList();
        if (types.size() == 1) {
            return types.getFirst();
        }
        if (!types.isEmpty() && types.stream().allMatch(SqlExpressionType::isText)) {
            return Plain.ATTRIBUTE;
        }
        // The rewriter converts nothing for such columns.
        boolean arePlain = types.stream()
                .allMatch(type -> type == Plain.UNKNOWN || type == Plain.NUMBER || type == Plain.TIME_OF_DAY);
        return arePlain ? Plain.UNKNOWN : Plain.MIXED;
    }

    /// The columns of an item of a `select` that the engine repeats for several columns, such as `max(columns('a|b'))`
    /// or `* like 'a%'`; empty for other items.
    static Optional<Row> ofRepeated(Node item, SqlNameScope scope, Function<Node, SqlExpressionType> types) {
        List<Node> arguments = arguments(item);
        if (arguments.size() == 2
                && arguments.getFirst().text("class").equals("STAR")
                && !isColumnsCall(arguments.getFirst())) {
            return Optional.of(new Row(ofStar(arguments.getFirst(), scope, types).members(), false));
        }
        String alias = item.text("alias");
        return SqlTree
                .find(item, node -> !SqlTree.isQuery(node) && !SqlTreeEditor.isUnpack(node),
                        SqlStarColumnFinder::isColumnsCall)
                .map(star -> ofStar(star, scope, types).members().stream()
                        .map(column -> new Member(alias.isEmpty() ? column.name() : alias, types.apply(item)))
                        .toList())
                .map(columns -> new Row(columns, false));
    }

    /// The columns that a `pivot` or `unpivot` makes, followed by all columns of its source.
    ///
    /// @param scope has the tables of the source
    static Row ofPivot(Node pivot, SqlNameScope scope, Function<Node, SqlExpressionType> types) {
        List<Member> columns = pivot.texts("unpivot_names").isEmpty()
                ? pivoted(pivot, types)
                : unpivoted(pivot, scope, types);
        columns.addAll(scope.columns("").members());
        return new Row(columns, false);
    }

    /// The engine names a column by its values and the alias of its aggregate, as in `acme_17_errors`.
    private static List<Member> pivoted(Node pivot, Function<Node, SqlExpressionType> types) {
        List<String> prefixes = List.of("");
        for (Node key : pivot.nodes("pivots")) {
            prefixes = prefixes.stream()
                    .flatMap(prefix -> key.nodes("entries").stream().map(entry -> prefix + nameOf(entry) + "_"))
                    .limit(MAX_COLUMNS)
                    .toList();
        }
        return prefixes.stream()
                .flatMap(prefix -> pivot.nodes("aggregates").stream().map(aggregate -> {
                    String alias = aggregate.text("alias");
                    String name = alias.isEmpty() ? prefix.replaceFirst("_$", "") : prefix + alias;
                    return new Member(name, types.apply(aggregate));
                }))
                .limit(MAX_COLUMNS)
                .collect(Collectors.toCollection(ArrayList::new));
    }

    private static String nameOf(Node entry) {
        if (!entry.text("alias").isEmpty()) {
            return entry.text("alias");
        }
        // A value can be written without quotes, like a column.
        return valuesOf(entry).stream()
                .map(value -> literal(value) + String.join(".", value.texts("column_names")))
                .collect(Collectors.joining("_"));
    }

    private static List<Member> unpivoted(Node unpivot, SqlNameScope scope, Function<Node, SqlExpressionType> types) {
        List<Member> columns = new ArrayList<>();
        List<String> names = unpivot.texts("unpivot_names");
        for (Node key : unpivot.nodes("pivots")) {
            key.texts("unpivot_names").forEach(name -> columns.add(new Member(name, Plain.TEXT)));
            for (int i = 0; i < names.size(); i++) {
                SqlExpressionType type = Plain.UNKNOWN;
                for (Node entry : key.nodes("entries")) {
                    List<Node> values = valuesOf(entry);
                    Node value = i < values.size() ? values.get(i) : new Node();
                    boolean isStar = value.text("class").equals("STAR");
                    type = type.or(isStar ? sharedType(ofStar(value, scope, types)) : types.apply(value));
                }
                columns.add(new Member(names.get(i), type));
            }
        }
        return columns;
    }

    /// One item of the list after `in` or `on`: `a`, or `(a, b)`.
    private static List<Node> valuesOf(Node entry) {
        Node value = entry.node("star_expr");
        return SqlTreeEditor.isCall(value, "row") ? arguments(value) : List.of(value);
    }
}
