package io.openwit.storage.sql;

import static io.openwit.storage.sql.QueryFailedException.Reason.INVALID;
import static io.openwit.storage.sql.SqlTree.folded;

import io.openwit.storage.sql.SqlTree.Node;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Rejects a parsed statement of which the engine would copy too much while it plans the query.
///
/// Plans are outside the engine's memory limit, and copies of copies grow exponentially. The engine copies an argument
/// that a macro mentions twice, the left side of `between` and `in`, the body of a lambda, the source of a pivot, the
/// expression behind an alias, and a common table expression that is `not materialized`. It computes other common table
/// expressions once. [SqlParserExpansionLimit] counts the copies that the parser makes.
///
/// Joins have no such limit, so the planning of over a thousand joins can exceed the time limit by seconds.
final class SqlPlannerExpansionLimit {
    /// Maximum number of expressions that the copies add to a statement.
    static final int MAX_COPIED_EXPRESSIONS = 50_000;

    /// Maximum number of grouping sets in a statement: a `cube` of nine columns. The engine's time to plan them grows
    /// faster than their number, and the time limit of a query does not end it.
    private static final int MAX_GROUPING_SETS = 512;

    /// A table counts as this many expressions. A view has dozens of columns, and each table adds a join to the plan.
    private static final int TABLE_SIZE = 200;

    /// The engine copies the left side of `between` once, and its work grows with the square of those copies.
    private static final int BETWEEN_USES = 4;

    /// The engine makes a comparison of each value of `in`, unless there are more than this many and all are constant.
    private static final int MAX_COMPARED_CONSTANTS = 6;

    /// The sizes of the aliases of the current `select`, by their folded names.
    private Map<String, Long> aliases = new HashMap<>();

    /// The sizes of the visible common table expressions that are `not materialized`, by their folded names.
    private Map<String, Long> tables = new HashMap<>();

    private long copiedExpressions;
    private int groupingSets;

    private SqlPlannerExpansionLimit() {}

    /// @throws QueryFailedException the copies would exceed [#MAX_COPIED_EXPRESSIONS] or [#MAX_GROUPING_SETS]
    static void check(Node tree) throws QueryFailedException {
        new SqlPlannerExpansionLimit().size(tree);
    }

    /// The number of expressions in a part of the tree, with their copies.
    private long size(@Nullable Object value) throws QueryFailedException {
        return switch (value) {
            case Node node -> SqlTree.isQuery(node) ? sizeOfQuery(node) : sizeOfNode(node);
            case Iterable<?> parts -> {
                long size = 0;
                for (Object part : parts) {
                    size += size(part);
                }
                yield size;
            }
            case null, default -> 0;
        };
    }

    private long sizeOfQuery(Node query) throws QueryFailedException {
        countGroupingSets(query);
        Map<String, Long> outerAliases = aliases;
        Map<String, Long> outerTables = tables;
        aliases = new HashMap<>(aliases);
        tables = new HashMap<>(tables);
        long size = 0;
        for (Node entry : query.node("cte_map").nodes("map")) {
            long ofTable = size(entry);
            boolean isCopied = entry.node("value").text("materialized").equals("CTE_MATERIALIZE_NEVER");
            tables.put(folded(entry.text("key")), isCopied ? ofTable : 0);
            size += ofTable;
        }
        size += size(query.get("from_table"));
        for (Node item : query.nodes("select_list")) {
            long ofItem = size(item);
            // A column without an alias has the empty name, to which nothing refers.
            aliases.merge(folded(item.text("alias")), ofItem - 1, Math::max);
            size += ofItem;
        }
        size += size(query.with("cte_map", null).with("from_table", null).with("select_list", null).values());
        aliases = outerAliases;
        tables = outerTables;
        return size;
    }

    private void countGroupingSets(Node query) throws QueryFailedException {
        // An ordinary `group by` is one set.
        if (query.get("group_sets") instanceof List<?> sets && sets.size() > 1) {
            groupingSets += sets.size();
        }
        if (groupingSets > MAX_GROUPING_SETS) {
            throw new QueryFailedException(INVALID, "the statement has more than " + MAX_GROUPING_SETS
                    + " grouping sets; use `rollup`, or list the sets that you need in `grouping sets`");
        }
    }

    private long sizeOfNode(Node node) throws QueryFailedException {
        String type = node.text("type");
        if (type.equals("COLUMN_REF")) {
            List<String> path = node.texts("column_names");
            // `alias.x` names the alias x explicitly.
            String name = folded(folded(path.getFirst()).equals("alias") ? path.getLast() : path.getFirst());
            return 1 + copy(aliases.getOrDefault(name, 0L), "each use of an alias repeats its expression");
        }
        if (type.equals("BASE_TABLE")) {
            long ofTable = tables.getOrDefault(folded(node.text("table_name")), 0L);
            return TABLE_SIZE + copy(ofTable, "each use of a table that is `not materialized` repeats its query");
        }
        if (node.text("class").equals("BETWEEN")) {
            return sizeWithRepeated(node, "input", BETWEEN_USES, "`between` repeats its left side");
        }
        return switch (type) {
            case "COMPARE_IN", "COMPARE_NOT_IN" -> sizeOfIn(node.nodes("children"));
            case "LAMBDA" -> sizeWithRepeated(node, "expr", 2, "the engine repeats the body of a lambda");
            case "PIVOT" -> sizeWithRepeated(node, "source", 2, "`pivot` and `unpivot` repeat their source");
            default -> node.containsKey("function_name")
                    ? sizeOfCall(node)
                    : (node.containsKey("class") ? 1 : 0) + size(node.values());
        };
    }

    private long sizeOfIn(List<Node> operands) throws QueryFailedException {
        List<Node> values = operands.subList(1, operands.size());
        boolean areCompared = values.size() <= MAX_COMPARED_CONSTANTS
                || SqlTree.find(values, _ -> true, node -> node.containsKey("column_names")).isPresent();
        return 1
                + repeated(operands.getFirst(), areCompared ? values.size() : 1, "`in` repeats its left side")
                + size(values);
    }

    private long sizeOfCall(Node call) throws QueryFailedException {
        String name = folded(call.text("function_name"));
        List<Node> arguments = SqlTreeEditor.arguments(call);
        if (name.equals("switch") && arguments.size() > 1) {
            // The engine makes a `case` of the call. The map has more expressions than keys.
            long ofCases = size(arguments.subList(1, arguments.size()));
            return ofCases + repeated(arguments.getFirst(), ofCases, "`switch` repeats its first argument");
        }
        int uses = name.equals("__between") ? BETWEEN_USES : AllowedSqlFunctions.usesOfArguments(name);
        return sizeWithRepeated(call, "arguments", uses, "`" + name + "` repeats its arguments");
    }

    /// The size of a node of which the engine uses one member several times.
    private long sizeWithRepeated(Node node, String member, int uses, String cause) throws QueryFailedException {
        return 1 + repeated(node.get(member), uses, cause) + size(node.with(member, null).values());
    }

    private long repeated(@Nullable Object value, long uses, String cause) throws QueryFailedException {
        long size = size(value);
        return size + copy(size * (uses - 1), cause);
    }

    private long copy(long expressions, String cause) throws QueryFailedException {
        copiedExpressions += expressions;
        if (copiedExpressions > MAX_COPIED_EXPRESSIONS) {
            throw new QueryFailedException(INVALID, "the statement would grow by more than " + MAX_COPIED_EXPRESSIONS
                    + " expressions, because " + cause + "; split it into steps with `with`");
        }
        return expressions;
    }
}
