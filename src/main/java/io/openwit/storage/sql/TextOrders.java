package io.openwit.storage.sql;

import static io.openwit.storage.sql.SqlEdits.arguments;
import static io.openwit.storage.sql.SqlEdits.call;
import static io.openwit.storage.sql.SqlEdits.column;
import static io.openwit.storage.sql.SqlEdits.select;
import static io.openwit.storage.sql.SqlEdits.table;
import static io.openwit.storage.sql.SqlTree.folded;

import io.openwit.storage.sql.SqlTree.Node;
import io.openwit.storage.sql.SqlType.ListOf;
import io.openwit.storage.sql.SqlType.Plain;
import io.openwit.storage.sql.SqlType.Row;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// The places at which a statement orders texts, each with a query for those texts. [SqlStatement] runs the queries to
/// find texts that are all numbers, whose order as texts (`100` before `9`) is almost never what the user wants.
///
/// A query for the texts is the `select` around the place, without its order and limit, and without the conditions that
/// order texts themselves. It also leaves out the grouping where the texts do not depend on it. The engine can then
/// stop at the first text that is no number.
///
/// Design note: a function that watches the values inside the statement would save the second reading. But the engine
/// skips rows that cannot reach the top of a result, so the function would not see all texts.
final class TextOrders {
    /// Maximum number of places that are remembered. Later ones are not checked.
    private static final int MAX_PLACES = 1024;

    /// The column that has the texts of one row, as a list.
    static final String TEXTS = "openwit_texts";

    /// When a `select` evaluates an expression.
    enum Stage {
        /// For each row of its tables: in `where`, in `group by` and inside aggregates.
        ROWS,
        /// For each group, or for each row if it has no groups.
        GROUPS
    }

    /// @param subject the expression that a warning names
    /// @param texts the expression for [#TEXTS]
    /// @param filter the condition of an aggregate that sees only some rows
    private record Place(Node subject, Node texts, @Nullable Object filter, SqlScope scope, Stage stage) {}

    /// @param subject the expression that is ordered, as the user wrote it
    /// @param isList whether the subject is a list of texts, and not one text
    /// @param query has the column [#TEXTS]
    record Order(Node subject, boolean isList, Node query) {}

    private final SqlEdits edits;
    private final Function<Node, SqlType> types;
    private final List<Place> places = new ArrayList<>();

    /// The expressions that are ordered. [#relaxed] leaves out the conditions that contain one.
    private final Set<Node> ordered = Collections.newSetFromMap(new IdentityHashMap<>());

    TextOrders(SqlEdits edits, Function<Node, SqlType> types) {
        this.edits = edits;
        this.types = types;
    }

    int count() {
        return places.size();
    }

    /// Forgets the places that were noted after the first ones.
    void keepFirst(int count) {
        places.subList(count, places.size()).clear();
    }

    /// Notes values that are ordered among each other, if they are texts.
    void note(List<Node> values, SqlScope scope, Stage stage) {
        note(values, null, scope, stage);
    }

    private void note(List<Node> values, @Nullable Object filter, SqlScope scope, Stage stage) {
        if (values.size() == 1) {
            noteParts(values.getFirst(), filter, scope, stage);
        }
        List<Node> ofRows = values.stream().filter(value -> !SqlEdits.isText(value)).toList();
        boolean mayBeNumbers = values.stream()
                .allMatch(value -> types.apply(value) == Plain.TEXT
                        && (!SqlEdits.isText(value) || SqlLiterals.isNumber(SqlEdits.literal(value))));
        if (mayBeNumbers && !ofRows.isEmpty()) {
            Node[] unnamed = ofRows.stream().map(value -> value.with("alias", "")).toArray(Node[]::new);
            ordered.addAll(ofRows);
            add(new Place(ofRows.getFirst(), call("list_value", unnamed), filter, scope, stage));
        }
    }

    /// Lists and structs are ordered by their parts.
    private void noteParts(Node value, @Nullable Object filter, SqlScope scope, Stage stage) {
        if (types.apply(value).equals(new ListOf(Plain.TEXT))) {
            ordered.add(value);
            add(new Place(value, value.with("alias", ""), filter, scope, stage));
        } else if (SqlEdits.isCall(value, "row") || SqlEdits.isCall(value, "struct_pack")) {
            arguments(value).forEach(part -> note(List.of(part), filter, scope, stage));
        }
    }

    private void add(Place place) {
        if (place.scope().origin() instanceof SqlScope.Lambda lambda) {
            // The texts of a place in a lambda are those that it gets for all elements of the list.
            if (types.apply(lambda.list()) instanceof ListOf) {
                Node lists = call("list_transform", lambda.list(), lambda.node().with("expr", place.texts()));
                SqlScope outer = place.scope().outwards().get(1);
                add(new Place(place.subject(), call("flatten", lists), place.filter(), outer, place.stage()));
            }
        } else if (places.size() < MAX_PLACES) {
            places.add(place);
        }
    }

    /// Notes what a function, an aggregate or a window orders.
    ///
    /// @param name of the function, in lower case
    void noteCall(Node call, String name, SqlScope scope, Stage stage) {
        List<Node> arguments = arguments(call);
        Object filter = call.containsKey("filter_expr") ? call.get("filter_expr") : call.get("filter");
        switch (arguments.isEmpty() ? "" : name) {
            case "min", "max", "median", "quantile", "quantile_disc" ->
                note(List.of(arguments.getFirst()), filter, scope, stage);
            case "arg_max", "arg_min", "argmax", "argmin", "max_by", "min_by", "arg_max_null", "arg_min_null",
                    "arg_max_nulls_last", "arg_min_nulls_last" ->
                note(arguments.stream().skip(1).limit(1).toList(), filter, scope, stage);
            case "greatest", "least" -> note(arguments, scope, stage);
            case "list_min", "list_max", "list_median", "list_sort", "array_sort", "list_reverse_sort",
                    "array_reverse_sort", "list_grade_up", "array_grade_up", "grade_up", "list_quantile",
                    "list_quantile_disc" -> noteParts(arguments.getFirst(), null, scope, stage);
            default -> {}
        }
        List<Node> orders = new ArrayList<>(call.node("order_bys").nodes("orders"));
        orders.addAll(call.nodes("arg_orders"));
        orders.forEach(order -> note(List.of(order.node("expression")), filter, scope, stage));
        call.nodes("orders").forEach(order -> note(List.of(order.node("expression")), scope, stage));
    }

    /// Notes the `order by` of a query, which can name the columns of the result by name, by position or as `all`.
    ///
    /// @param scope of the expressions in the order
    void noteOrderBy(Node query, Row result, SqlScope scope) {
        for (Node modifier : query.nodes("modifiers")) {
            for (Node order : modifier.nodes("orders")) {
                Node key = order.node("expression");
                List<String> path = key.texts("column_names");
                List<Node> named = query.nodes("select_list").stream()
                        .filter(item -> path.size() == 1 && folded(item.text("alias")).equals(folded(path.getFirst())))
                        .toList();
                if (key.text("class").equals("STAR")) {
                    IntStream.range(0, result.members().size()).forEach(i -> noteColumn(query, result, i, scope));
                } else if (SqlEdits.isNumber(key) || key.containsKey("index")) {
                    noteColumn(query, result, position(SqlEdits.literal(key) + key.digits("index")), scope);
                } else {
                    note(List.of(named.isEmpty() ? key : named.getLast()), scope, Stage.GROUPS);
                }
            }
        }
    }

    /// The position from 0 for one that SQL counts from 1; negative if the digits are no position.
    static int position(String digits) {
        return digits.matches("\\d{1,9}") ? Integer.parseInt(digits) - 1 : -1;
    }

    private void noteColumn(Node query, Row result, int position, SqlScope scope) {
        if (result.at(position) != Plain.TEXT) {
            return;
        }
        List<Node> items = query.nodes("select_list");
        if (items.size() == result.members().size()
                && items.stream().noneMatch(item -> item.text("class").equals("STAR"))) {
            note(List.of(items.get(position)), scope, Stage.GROUPS);
        } else {
            noteResult(unordered(query), result, position, scope.outwards().get(1));
        }
    }

    /// Notes the columns of a query whose minimum and maximum `summarize` shows.
    void noteSummary(Node query, Row result, SqlScope outer) {
        for (int i = 0; i < result.members().size(); i++) {
            if (result.at(i) == Plain.TEXT) {
                noteResult(query, result, i, outer);
            }
        }
    }

    /// Notes a column of a query's result that has no expression of its own, such as one of `*`.
    ///
    /// @param outer the scope around the query
    private void noteResult(Node query, Row result, int position, SqlScope outer) {
        if (places.size() == MAX_PLACES) {
            return;
        }
        List<String> names = IntStream.rangeClosed(0, position).mapToObj(i -> "openwit_column" + i).toList();
        Node rows = select(List.of(), table(query, names));
        String name = result.members().get(position).name();
        add(new Place(
                column(name.isEmpty() ? "column " + (position + 1) : name),
                call("list_value", column(names.getLast())),
                null,
                outer.open(new SqlScope.Select(rows, List.of())),
                Stage.ROWS));
    }

    /// The query without its order and limit, and without its common table expressions, which the scopes have.
    static Node unordered(Node query) {
        return query.with("modifiers", List.of()).with("cte_map", Node.of("map", List.of()));
    }

    /// The query for one of the places. Call this after the whole statement has been rewritten.
    Order order(int index) {
        Place place = places.get(index);
        List<SqlScope> scopes = place.scope().outwards();
        Node query = texts(place);
        int first = place.scope().origin() instanceof SqlScope.Select ? 1 : 0;
        for (SqlScope scope : scopes.subList(first, scopes.size())) {
            if (scope.origin() instanceof SqlScope.With with) {
                query = select(List.of(column(TEXTS)), table(query, List.of()))
                        .with("cte_map", Node.of("map", List.of(with.entry())));
            } else if (scope.origin() instanceof SqlScope.Select outer && scope.isCorrelated()) {
                Node both = Node.of(
                        "type", "JOIN",
                        "left", relaxedJoins(outer.query().node("from_table")),
                        "right", table(query, List.of()),
                        "join_type", "INNER",
                        "ref_type", "CROSS");
                query = select(List.of(column(TEXTS)), both)
                        .with("where_clause", relaxed(outer.query().get("where_clause")));
            }
        }
        Node subject = place.subject();
        Node named = SqlEdits.isUnpack(subject) ? subject.nodes("children").getFirst() : subject;
        return new Order(edits.original(named), types.apply(subject) instanceof ListOf, query);
    }

    /// The `select` around a place, changed so that it returns the place's texts.
    private Node texts(Place place) {
        Node around = place.scope().origin() instanceof SqlScope.Select select
                ? select.query()
                : select(List.of(), Node.of("type", "EMPTY"));
        List<Node> items = new ArrayList<>();
        Set<String> ofGroups = new HashSet<>();
        for (Node item : around.nodes("select_list")) {
            if (needsGroups(item, ofGroups)) {
                ofGroups.add(folded(item.text("alias")));
            } else if (!item.text("alias").isEmpty()) {
                items.add(item);
            }
        }
        Node texts = place.filter() instanceof Node filter
                ? call("if", filter, place.texts(), SqlEdits.constant("NULL_LITERAL", ""))
                : place.texts();
        Node from = relaxedJoins(around.node("from_table"));
        Node query = select(items, from);
        if (place.stage() == Stage.GROUPS && (around.get("having") != null || needsGroups(texts, ofGroups))) {
            items = new ArrayList<>(around.nodes("select_list"));
            query = unordered(around)
                    .with("from_table", from)
                    .with("having", relaxed(around.get("having")))
                    .with("qualify", null);
        }
        items.add(texts.with("alias", TEXTS));
        return query.with("select_list", items).with("where_clause", relaxed(around.get("where_clause")));
    }

    /// Whether an expression contains an aggregate or a window.
    ///
    /// @param aliases of such expressions
    private static boolean needsGroups(Node expression, Set<String> aliases) {
        Predicate<Node> isOfGroups = node -> {
            List<String> path = node.texts("column_names");
            return node.text("class").equals("WINDOW")
                    || node.text("type").equals("GROUPING_FUNCTION")
                    || SqlFunctions.isAggregate(folded(node.text("function_name")))
                    || (path.size() == 1 && aliases.contains(folded(path.getFirst())));
        };
        return SqlTree.find(expression, node -> !SqlTree.isQuery(node), isOfGroups).isPresent();
    }

    /// The condition with `true` for each part that orders texts. Such a part would hide some of the texts.
    private @Nullable Node relaxed(@Nullable Object condition) {
        if (!(condition instanceof Node node)) {
            return null;
        }
        if (node.text("class").equals("CONJUNCTION")) {
            return node.with("children", node.nodes("children").stream().map(this::relaxed).toList());
        }
        boolean ordersTexts = SqlTree.find(node, _ -> true, ordered::contains).isPresent();
        return ordersTexts ? SqlEdits.constant("BOOLEAN", "true") : node;
    }

    /// The tables with [#relaxed] conditions in their joins.
    private Node relaxedJoins(Node from) {
        // The engine refuses an `asof` join without its inequality.
        return from.text("type").equals("JOIN") && !from.text("ref_type").equals("ASOF")
                ? from.with("left", relaxedJoins(from.node("left"))).with("condition", relaxed(from.get("condition")))
                : from;
    }
}
