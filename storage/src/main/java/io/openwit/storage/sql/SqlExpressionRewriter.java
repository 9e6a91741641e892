package io.openwit.storage.sql;

import static io.openwit.storage.sql.SqlTree.folded;
import static io.openwit.storage.sql.SqlTreeEditor.arguments;
import static io.openwit.storage.sql.SqlTreeEditor.literal;

import io.openwit.model.Signal;
import io.openwit.storage.sql.SqlExpressionType.AnyId;
import io.openwit.storage.sql.SqlExpressionType.ListOf;
import io.openwit.storage.sql.SqlExpressionType.Plain;
import io.openwit.storage.sql.SqlExpressionType.Row;
import io.openwit.storage.sql.SqlTree.Node;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Finds the types of a query's expressions, and rewrites them from the inside out. [SqlCallRewriter] does that for
/// functions.
final class SqlExpressionRewriter {
    /// Keywords that look like columns.
    private static final Map<String, SqlExpressionType> KEYWORDS =
            Map.of("current_timestamp", Plain.UTC, "localtimestamp", Plain.UTC, "current_date", Plain.WRITTEN_TIME);

    private static final Pattern WITH_ZONE = Pattern.compile("timestamptz(_ns)?|timestamp with time zone");
    private static final Pattern WITHOUT_ZONE = Pattern.compile("date|datetime|timestamp(_[num]?s)?");
    private static final Pattern TIMES_OF_DAY = Pattern.compile("time(_ns)?");
    private static final Pattern TEXTS = Pattern.compile("n?varchar|text|string|(bp)?char");
    private static final Pattern NUMBERS = Pattern.compile(
            "u?(tiny|small|big|huge)?int(eger|\\d++)?|long|short|signed"
                    + "|double|real|float\\d?|dec(imal)?|numeric|bignum");
    private static final Pattern BYTES = Pattern.compile("blob|bytea|(var)?binary");

    private static final Set<String> LIST_AGGREGATES =
            Set.of("list_aggregate", "list_aggr", "array_aggregate", "array_aggr", "aggregate");

    private static final String ZERO_COUNT = "zero_count";

    /// Rewrites a subquery, and returns its columns.
    interface Subqueries {
        Row rewrite(Node query, SqlNameScope scope) throws SQLException, QueryFailedException;
    }

    private final SqlTreeEditor edits;
    private final SqlComparisonRewriter comparisons;
    private final SqlCallRewriter calls;
    private final SqlOrderRewriter orders;
    private final Subqueries subqueries;

    /// Whether `zero_count` in a subquery may be missing, or may be another column than that of `metrics`.
    private boolean doubtsZeroCount;

    SqlExpressionRewriter(SqlTreeEditor edits, SqlComparisonRewriter comparisons, Subqueries subqueries) {
        this.edits = edits;
        this.comparisons = comparisons;
        this.calls = new SqlCallRewriter(edits, comparisons);
        this.orders = new SqlOrderRewriter(edits, comparisons);
        this.subqueries = subqueries;
    }

    /// Called before any part of the query is rewritten.
    void begin(Node query) {
        doubtsZeroCount = SqlTree.find(query, _ -> true, node -> SqlTree.mayDefine(node, ZERO_COUNT)
                || SqlStarColumnFinder.isColumnsCall(node)).isPresent();
    }

    /// Rewrites all expressions in a part of the syntax tree.
    void visit(@Nullable Object value, SqlNameScope scope) throws SQLException, QueryFailedException {
        switch (value) {
            case Node node when node.containsKey("class") -> expression(node, scope);
            case Node node when SqlTree.isQuery(node) -> subqueries.rewrite(node, scope);
            case Node node -> visit(new ArrayList<>(node.values()), scope);
            case List<?> list -> {
                for (Object item : list) {
                    visit(item, scope);
                }
            }
            case null, default -> {
            }
        }
    }

    /// Rewrites one expression, and returns its type.
    SqlExpressionType expression(Node node, SqlNameScope scope) throws SQLException, QueryFailedException {
        boolean isTry = node.text("type").equals("OPERATOR_TRY") || Boolean.TRUE.equals(node.get("try_cast"));
        if (isTry) {
            comparisons.enterTry();
        }
        SqlExpressionType type =
                switch (node.text("class")) {
                    case "COLUMN_REF" -> column(node, scope);
                    case "FUNCTION", "WINDOW" -> function(node, scope);
                    case "SUBQUERY" -> subquery(node, scope);
                    case "LAMBDA" -> arrow(node, scope);
                    default -> {
                        visit(new ArrayList<>(node.values()), scope);
                        yield fromParts(node, scope);
                    }
                };
        if (isTry) {
            comparisons.leaveTry();
        }
        SqlStarColumnFinder.checkWidth(type);
        comparisons.typed(node, type);
        return type;
    }

    private SqlExpressionType column(Node node, SqlNameScope scope) {
        List<String> path = node.texts("column_names");
        Optional<SqlExpressionType> known = scope.find(path);
        if (known.isPresent() || path.size() > 1) {
            return known.orElseGet(() -> SqlNameScope.members(Plain.UNKNOWN, path, 1));
        }
        String name = folded(path.getFirst());
        if (name.equals("current_timestamp")) {
            // As a column, the keyword would refer to the column of the result that has its name.
            edits.replace(node, keyword -> SqlTreeEditor.call("get_current_timestamp"));
            edits.toUtc(node);
        }
        return KEYWORDS.getOrDefault(name, Plain.UNKNOWN);
    }

    private SqlExpressionType function(Node node, SqlNameScope scope) throws SQLException, QueryFailedException {
        String name = folded(node.text("function_name"));
        List<Node> arguments = arguments(node);
        if (LIST_AGGREGATES.contains(name) && arguments.size() > 1) {
            // `list_aggregate(x, 'max')` is `list_max(x)`.
            name = "list_" + folded(literal(arguments.get(1)));
        }
        for (Node argument : arguments) {
            if (argument.text("syntax_type").equals("LAMBDA_KEYWORD")) {
                lambda(argument, arguments.getFirst(), scope);
            } else {
                expression(argument, scope);
            }
        }
        visit(new ArrayList<>(node.with("arguments", null).values()), scope);
        if (name.equals("histogram_quantile") && arguments.size() == 3) {
            refuseExponentialPoints(arguments.get(1), arguments.get(2), scope);
        }
        return orders.rewriteCall(node, name, calls.rewrite(node, name, arguments));
    }

    /// Makes `histogram_quantile` of `bucket_counts` fail at an exponential histogram, which it would pass over.
    private void refuseExponentialPoints(Node counts, Node bounds, SqlNameScope scope) {
        List<String> path = counts.texts("column_names");
        if (!path.isEmpty() && folded(path.getLast()).equals("bucket_counts")) {
            scope.findTable(path)
                    .filter(table -> !doubtsZeroCount || table.columns().equals(SqlExpressionType.of(Signal.METRICS)))
                    .flatMap(table -> scope.pathOf(table, ZERO_COUNT))
                    .map(zeroCount -> SqlTreeEditor.column("").with("column_names", zeroCount))
                    .ifPresent(zeroCount -> edits.replace(bounds, old -> SqlTreeEditor.call(
                            "openwit_explicit_bounds", old, SqlTree.copy(counts), zeroCount)));
        }
    }

    /// Rewrites the body of a lambda, and records its type as that of the lambda.
    ///
    /// @param list the first argument of the call, whose elements the first parameter takes
    private void lambda(Node lambda, Node list, SqlNameScope scope) throws SQLException, QueryFailedException {
        SqlExpressionType element = comparisons.typeOf(list).item();
        Node left = lambda.node("lhs");
        List<Node> parameters = left.containsKey("column_names") ? List.of(left) : arguments(left);
        SqlNameScope inside = scope.reading(List.of());
        for (int i = parameters.size() - 1; i >= 0; i--) {
            String name = String.join(".", parameters.get(i).texts("column_names"));
            inside.addAlias(name, i == 0 ? element : Plain.UNKNOWN);
        }
        comparisons.typed(lambda, expression(lambda.node("expr"), inside));
    }

    /// The parser takes the operator `->` for a lambda.
    private SqlExpressionType arrow(Node node, SqlNameScope scope) throws SQLException, QueryFailedException {
        SqlExpressionType json = expression(node.node("lhs"), scope);
        expression(node.node("expr"), scope);
        if (json.isText() || json == Plain.JSON) {
            calls.readAsJson(node.node("lhs"));
            // As the argument of a macro such as `number`, the operator would remain a lambda.
            edits.replace(node, old -> SqlTreeEditor.call("json_extract", old.node("lhs"), old.node("expr")));
        }
        return Plain.JSON;
    }

    private SqlExpressionType subquery(Node node, SqlNameScope scope) throws SQLException, QueryFailedException {
        visit(node.get("child"), scope);
        Row columns = subqueries.rewrite(node.node("subquery").node("node"), scope);
        if (node.text("subquery_type").equals("ANY")) {
            comparisons.compareWithQuery(node, columns);
        }
        return node.text("subquery_type").equals("SCALAR") ? columns.at(0) : Plain.UNKNOWN;
    }

    /// For an expression whose parts have been rewritten.
    private SqlExpressionType fromParts(Node node, SqlNameScope scope) throws QueryFailedException {
        List<Node> children = node.nodes("children");
        return switch (node.text("class")) {
            case "CONSTANT" ->
                SqlTreeEditor.isText(node) ? Plain.TEXT : SqlTreeEditor.isNumber(node) ? Plain.NUMBER : Plain.UNKNOWN;
            case "POSITIONAL_REFERENCE" -> scope.columns("").at(position(node.digits("index")));
            case "STAR" ->
                SqlStarColumnFinder.isColumnsCall(node)
                        ? SqlStarColumnFinder.sharedType(SqlStarColumnFinder.ofStar(node, scope, comparisons::typeOf))
                        : Plain.UNKNOWN;
            case "COLLATE" ->
                comparisons.typeOf(node.node("child")).isText() ? Plain.TEXT : comparisons.typeOf(node.node("child"));
            case "CAST" -> cast(node);
            case "COMPARISON" -> compare(node, List.of(node.node("left"), node.node("right")));
            case "BETWEEN" -> compare(node, List.of(node.node("input"), node.node("lower"), node.node("upper")));
            case "CASE" -> {
                List<Node> results = new ArrayList<>(List.of(node.node("else_expr")));
                node.nodes("case_checks").forEach(check -> results.add(check.node("then_expr")));
                yield comparisons.unite(results);
            }
            case "OPERATOR" -> operator(node, children);
            default -> Plain.UNKNOWN;
        };
    }

    /// The position from 0 for one that SQL counts from 1; negative if the digits are no position.
    static int position(String digits) {
        return digits.matches("\\d{1,9}") ? Integer.parseInt(digits) - 1 : -1;
    }

    private SqlExpressionType compare(Node node, List<Node> operands) throws QueryFailedException {
        comparisons.compare(node.text("type"), operands);
        comparisons.compareByEngineType(node);
        return Plain.UNKNOWN;
    }

    private SqlExpressionType operator(Node node, List<Node> children) throws QueryFailedException {
        SqlExpressionType first = children.isEmpty() ? Plain.UNKNOWN : comparisons.typeOf(children.getFirst());
        return switch (node.text("type")) {
            case "COMPARE_IN", "COMPARE_NOT_IN" -> {
                comparisons.compareIn(node);
                comparisons.compareByEngineType(node);
                yield Plain.UNKNOWN;
            }
            case "OPERATOR_COALESCE" -> comparisons.unite(children);
            case "ARRAY_CONSTRUCTOR" -> new ListOf(comparisons.unite(children));
            case "STRUCT_EXTRACT" -> first.member(literal(children.getLast()));
            case "ARRAY_EXTRACT" -> first instanceof Row ? first.member(literal(children.getLast())) : first.item();
            case "ARRAY_SLICE" -> comparisons.slice(children.getFirst());
            case "OPERATOR_TRY", "OPERATOR_UNPACK" -> first;
            default -> Plain.UNKNOWN;
        };
    }

    /// Rewrites a cast, and returns its type. A text that is cast to a time keeps the effect of its zone.
    private SqlExpressionType cast(Node node) throws QueryFailedException {
        Node value = node.node("child");
        SqlExpressionType from = comparisons.typeOf(value);
        Node type = node.node("type_expr");
        String name = folded(type.text("type_name"));
        if (name.equals("list") && type.nodes("children").size() == 1) {
            String element = folded(type.nodes("children").getFirst().text("type_name"));
            List<Node> values = SqlTreeEditor.isCall(value, "list_value") ? arguments(value) : List.of();
            for (Node item : WITHOUT_ZONE.matcher(element).matches() ? values : List.<Node>of()) {
                comparisons.applyZone(item, Plain.UTC);
            }
            return new ListOf(plainCast(value, element));
        }
        if (name.equals("uuid") && from.isText()) {
            // Like the text that it comes from, a UUID can stand for an id.
            return Plain.TEXT;
        }
        if (TIMES_OF_DAY.matcher(name).matches()) {
            comparisons.refuseZones(List.of(value));
            return Plain.TIME_OF_DAY;
        }
        boolean zoned = WITH_ZONE.matcher(name).matches();
        if (!zoned && !WITHOUT_ZONE.matcher(name).matches()) {
            return plainCast(value, name);
        }
        boolean hadZone = comparisons.applyZone(value, Plain.UTC);
        if (from == Plain.JSON) {
            edits.replace(value, json -> SqlTreeEditor.call("json_extract_string", json, SqlTreeEditor.text("$")));
        }
        if (from == Plain.JSON || (from.isText() && !SqlTreeEditor.isText(value))) {
            String precision = name.endsWith("_ns") ? "TIMESTAMPTZ_NS" : "TIMESTAMPTZ";
            comparisons.readTime(value, precision, Boolean.TRUE.equals(node.get("try_cast")));
        }
        if (zoned) {
            edits.toUtc(node);
        }
        return zoned || hadZone ? Plain.UTC : from.isTime() ? from : Plain.WRITTEN_TIME;
    }

    /// For a cast to a type that is not a time.
    private SqlExpressionType plainCast(Node value, String type) {
        if (TEXTS.matcher(type).matches()) {
            comparisons.idToText(value);
            return Plain.TEXT;
        }
        if (BYTES.matcher(type).matches()) {
            comparisons.idToBytes(value);
            return comparisons.typeOf(value) instanceof AnyId id ? id : Plain.BYTES;
        }
        if (type.equals("json")) {
            return Plain.JSON;
        }
        return NUMBERS.matcher(type).matches() ? Plain.NUMBER : Plain.UNKNOWN;
    }
}
