package io.openwit.storage.sql;

import static io.openwit.storage.sql.SqlTree.folded;
import static io.openwit.storage.sql.SqlTreeEditor.arguments;
import static io.openwit.storage.sql.SqlTreeEditor.call;

import io.openwit.storage.sql.SqlExpressionType.ListOf;
import io.openwit.storage.sql.SqlExpressionType.Member;
import io.openwit.storage.sql.SqlExpressionType.Plain;
import io.openwit.storage.sql.SqlExpressionType.Row;
import io.openwit.storage.sql.SqlTree.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Orders attribute values as numbers, before all other texts. Ties go by the text, so only equal texts are peers.
///
/// Wherever the engine would order such values, it gets their sort keys instead, from the macro [#SORT_KEY]. A key
/// contains its text, so `max` can return the text as it is stored.
///
/// If the columns come from `columns(…)`, a pivot, or `*` of a join with `using`, and one is an attribute value,
/// `order by` a position or `all` has two limits. A second column of the same name gets a suffix, as in `n_1`. With
/// `distinct on`, or with an attribute value in a list or a struct, the query fails and must name its columns.
final class SqlOrderRewriter {
    static final String SORT_KEY = "openwit_sort_key";

    static final String UNKNOWN_POSITIONS = "the positions of the columns are not known here, so an attribute is sorted"
            + " as a text, in which 9 is greater than 100; write the names of the columns";

    private final SqlTreeEditor edits;
    private final SqlComparisonRewriter comparisons;

    SqlOrderRewriter(SqlTreeEditor edits, SqlComparisonRewriter comparisons) {
        this.edits = edits;
        this.comparisons = comparisons;
    }

    /// Rewrites a call that orders its arguments or its rows, after all other changes to the call.
    ///
    /// @param name in lower case
    /// @param result the type that the call has without this step
    /// @return the type of the rewritten call
    SqlExpressionType rewriteCall(Node call, String name, SqlExpressionType result) {
        List<Node> arguments = arguments(call);
        List<Node> keys = new ArrayList<>(call.node("order_bys").nodes("orders"));
        keys.addAll(call.nodes("arg_orders"));
        keys.replaceAll(order -> order.node("expression"));
        call.nodes("orders").forEach(order -> toSortKey(order.node("expression")));
        // `within group (order by x)` has the values of the aggregate in its order.
        boolean isWithinGroup = !keys.isEmpty()
                && (name.contains("quantile") && arguments.size() == 1 || name.equals("mode") && arguments.isEmpty());
        if (!isWithinGroup) {
            keys.forEach(this::toSortKey);
        }
        List<Node> values = isWithinGroup ? keys : arguments;
        switch (values.isEmpty() ? "" : name) {
            case "min", "max", "list_min", "list_max", "list_sort", "array_sort", "list_reverse_sort",
                    "array_reverse_sort", "quantile", "quantile_disc" ->
                callWithSortKeys(call, values.subList(0, 1), comparisons.typeOf(values.getFirst()), result);
            case "greatest", "least" -> callWithSortKeys(call, values, result, result);
            case "grade_up", "list_grade_up", "array_grade_up" -> toSortKey(values.getFirst());
            case "arg_max", "arg_min", "argmax", "argmin", "max_by", "min_by", "arg_max_null", "arg_min_null",
                    "arg_max_nulls_last", "arg_min_nulls_last" ->
                values.stream().skip(1).limit(1).forEach(this::toSortKey);
            case "median", "list_median", "quantile_cont", "approx_quantile", "reservoir_quantile" -> {
                SqlExpressionType type = comparisons.typeOf(values.getFirst());
                if (hasAttribute(type)) {
                    replaceEach(values.getFirst(), type, (text, _) -> call("openwit_number_or_error", text));
                    return result instanceof ListOf ? new ListOf(Plain.NUMBER) : Plain.NUMBER;
                }
            }
            default -> {
            }
        }
        return result;
    }

    /// For a function that returns some of its values. A sort key also keeps the order of numbers and times, which
    /// `columns(…)` may select beside attributes.
    private void callWithSortKeys(Node call, List<Node> values, SqlExpressionType type, SqlExpressionType result) {
        if (hasAttribute(result) || result == Plain.MIXED) {
            values.forEach(value -> replaceEach(value, type, this::sortKey));
            replaceEach(call, result, (key, _) -> call("struct_extract", key, SqlTreeEditor.text("text")));
        }
    }

    /// Rewrites the `order by` of a query, whose expressions have been rewritten.
    ///
    /// @param sources an expression for each column of the result. The engine knows the names and positions of these
    ///     columns only if they are a whole key
    void rewriteQuery(Node query, Row result, List<Node> sources) throws QueryFailedException {
        if (hasUnknownPositions(query, result)) {
            sortAround(query, result, sources);
            return;
        }
        for (Node modifier : query.nodes("modifiers")) {
            List<Node> orders = spelledOut(modifier.nodes("orders"), result);
            List<Node> written = orders.stream().map(SqlTree::copy).toList();
            List<Node> sortKeys = new ArrayList<>();
            for (Node order : orders) {
                int column = columnOf(order.node("expression"), result, sources);
                SqlExpressionType type = column < 0 ? Plain.UNKNOWN : result.members().get(column).type();
                if (hasAttribute(type)) {
                    order.put("expression", comparisons.typed(edits.copy(sources.get(column)).with("alias", ""), type));
                }
                if ((column < 0 || hasAttribute(type)) && toSortKey(order.node("expression"))) {
                    sortKeys.add(order.node("expression"));
                    modifier.put("orders", orders);
                }
            }
            if (!sortKeys.isEmpty() && query.text("aggregate_handling").equals("FORCE_AGGREGATES")) {
                // The written keys change no order, but the engine still rejects those that are no groups.
                modifier.put("orders", Stream.concat(orders.stream(), written.stream()).toList());
                selectAndHide(query, sortKeys);
            }
        }
    }

    /// Whether the query is ordered by positions, at which only the engine knows the columns and may find an attribute.
    private static boolean hasUnknownPositions(Node query, Row result) {
        return !result.inOrder() && hasAttribute(result) && query.nodes("modifiers").stream()
                .flatMap(modifier -> modifier.nodes("orders").stream())
                .anyMatch(order -> isPositional(order.node("expression")));
    }

    /// Moves `order by` and `limit` to a query around this one, in which an expression can have the result's positions.
    private void sortAround(Node query, Row result, List<Node> sources) {
        List<Node> distinct = new ArrayList<>(query.nodes("modifiers"));
        List<Node> moved = distinct.stream().filter(each -> !each.text("type").equals("DISTINCT_MODIFIER")).toList();
        distinct.removeAll(moved);
        boolean picksRows = distinct.stream().anyMatch(each -> !each.nodes("distinct_on_targets").isEmpty());
        if (picksRows || result.members().stream()
                .anyMatch(column -> hasAttribute(column.type()) && !column.type().ordersAsNumber())) {
            comparisons.warn(UNKNOWN_POSITIONS);
            return;
        }
        List<Node> otherKeys = new ArrayList<>();
        for (Node order : moved.getFirst().nodes("orders")) {
            Node key = order.node("expression");
            int column = columnOf(key, result, sources);
            if (isPositional(key)) {
                edits.replace(key, all -> sortable(isAll(all) ? all : SqlTreeEditor.columnAt(position(key)), result));
            } else if (column >= 0) {
                toSortKey(comparisons.typed(key, result.members().get(column).type()));
            } else {
                toSortKey(key);
                otherKeys.add(key);
            }
        }
        query.put("modifiers", distinct);
        selectAndHide(query, otherKeys);
        query.put("modifiers", moved);
    }

    /// Makes `summarize` find the least and the greatest value of each attribute.
    void rewriteSummary(Node summary, Row columns) {
        if (columns.members().stream().anyMatch(column -> column.type().ordersAsNumber())) {
            Node star = Node.of("class", "STAR", "type", "STAR");
            Node items = sortable(star.with("columns", true), columns);
            edits.put(summary, "query", selectFrom(items, summary.node("query")));
            List<Node> texts = Stream.of("min", "max")
                    .map(name -> Node.of("key", name, "value", call("openwit_stored", SqlTreeEditor.column(name))))
                    .toList();
            // The engine ignores the items of a `select` that reads a summary directly.
            Node query = selectFrom(
                    star.with("replace_list", texts), SqlTreeEditor.select(List.of(star), new Node(summary)));
            summary.clear();
            summary.putAll(SqlTreeEditor.table(query, List.of()));
        }
    }

    /// Lets the engine tell by its name whether a column is an attribute, and order it accordingly.
    private static Node sortable(Node column, Row columns) {
        List<String> others = new ArrayList<>(columns.members().stream().map(Member::name).toList());
        columns.members().stream().filter(each -> each.type().ordersAsNumber()).map(Member::name)
                .forEach(attribute -> others.removeIf(attribute::equals));
        Node names = call("list_value", others.stream().map(SqlTreeEditor::text).toArray(Node[]::new));
        return call("openwit_sortable", column, names);
    }

    private static boolean isPositional(Node key) {
        return isAll(key) || position(key) >= 0;
    }

    private static boolean isAll(Node key) {
        return SqlStarColumnFinder.isColumnsCall(key) && key.get("expr") == null;
    }

    /// Replaces `order by all` by the positions of the columns.
    private static List<Node> spelledOut(List<Node> orders, Row result) {
        return orders.size() == 1 && isAll(orders.getFirst().node("expression")) && result.inOrder()
                ? IntStream.range(0, result.members().size())
                        .mapToObj(i -> orders.getFirst().with("expression", SqlTreeEditor.columnAt(i))).toList()
                : orders;
    }

    /// The column of the result that a key names or numbers, from 0; negative for other keys.
    private static int columnOf(Node key, Row result, List<Node> sources) {
        List<String> path = key.texts("column_names");
        if (path.size() == 1) {
            String name = folded(path.getFirst());
            int alias = sources.stream().map(source -> folded(source.text("alias"))).toList().lastIndexOf(name);
            return alias >= 0 ? alias : result.members().stream().map(Member::name).toList().indexOf(name);
        }
        return result.inOrder() && position(key) < result.members().size() ? position(key) : -1;
    }

    private static int position(Node key) {
        return SqlExpressionRewriter.position(
                SqlTreeEditor.isNumber(key) ? SqlTreeEditor.literal(key) : key.digits("index"));
    }

    /// Makes the query select its sort keys too, and a query around it leave them out. After `group by all`, the engine
    /// orders only by aggregates and by selected groups.
    private void selectAndHide(Node query, List<Node> sortKeys) {
        List<Node> items = new ArrayList<>(query.nodes("select_list"));
        List<String> names = new ArrayList<>();
        for (Node key : sortKeys) {
            names.add(SORT_KEY + names.size());
            items.add(key.with("alias", names.getLast()));
            edits.replace(key, _ -> SqlTreeEditor.column(names.getLast()));
        }
        Node others = Node.of("class", "STAR", "type", "STAR", "exclude_list", names);
        Node around = selectFrom(others, query.with("select_list", items));
        query.clear();
        query.putAll(around);
    }

    private static Node selectFrom(Node item, Node query) {
        return SqlTreeEditor.select(List.of(item), SqlTreeEditor.table(query, List.of()));
    }

    /// Replaces the attribute values in an expression by their sort keys.
    ///
    /// @return whether the expression has such values
    private boolean toSortKey(Node value) {
        SqlExpressionType type = comparisons.typeOf(value);
        if (hasAttribute(type)) {
            replaceEach(value, type, this::sortKey);
        }
        return hasAttribute(type);
    }

    /// The key of a struct has the keys of its members, followed by the struct.
    private Node sortKey(Node value, SqlExpressionType type) {
        if (!(type instanceof Row struct)) {
            return call(SORT_KEY, value);
        }
        if (!struct.inOrder()) {
            comparisons.warn(UNKNOWN_POSITIONS);
        }
        Node element = SqlTreeEditor.column(SqlComparisonRewriter.ELEMENT);
        Node[] keys = new Node[struct.members().size()];
        for (int i = 0; i < keys.length; i++) {
            keys[i] = call("struct_extract_at", element, SqlTreeEditor.constant("INTEGER", "" + (i + 1)));
            toSortKey(comparisons.typed(keys[i], struct.at(i)));
        }
        // The lambda of a list evaluates the value only once.
        Node list = call("list_value", value);
        comparisons.transform(list, call("openwit_struct_key", element, call("row", keys)));
        return call("list_extract", list, SqlTreeEditor.constant("INTEGER", "1"));
    }

    /// Whether the type is that of an attribute value, or has one in its lists and structs.
    private static boolean hasAttribute(SqlExpressionType type) {
        return switch (type) {
            case ListOf(SqlExpressionType element) -> hasAttribute(element);
            case Row struct -> struct.members().stream().anyMatch(member -> hasAttribute(member.type()));
            default -> type.ordersAsNumber();
        };
    }

    /// Replaces a value, or each element if the value is a list.
    private void replaceEach(Node value, SqlExpressionType type, BiFunction<Node, SqlExpressionType, Node> change) {
        if (type instanceof ListOf(SqlExpressionType elementType)) {
            Node element = SqlTreeEditor.column(SqlComparisonRewriter.ELEMENT);
            replaceEach(element, elementType, change);
            comparisons.transform(value, element);
        } else {
            edits.replace(value, old -> change.apply(old, type));
        }
    }
}
