package io.openwit.storage.sql;

import io.openwit.base.model.Signal;
import io.openwit.storage.sql.SqlTree.Node;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.duckdb.DuckDBConnection;
import org.jspecify.annotations.Nullable;

/// A statement that [SqlGuard] has accepted.
///
/// @param views the views that it reads
/// @param text what the engine runs; see [SqlRewriter]
/// @param localTimes names of the columns in the result that contain local times, in lower case
/// @param times conditions on the times of the views
/// @param orders the places at which it orders texts
/// @param comparisonWarning see [SqlRewriter#warning]
record SqlStatement(
        Set<Signal> views,
        String text,
        Set<String> localTimes,
        TimeFilters times,
        TextOrders orders,
        Optional<String> comparisonWarning) {
    private static final Logger LOG = Logger.getLogger(SqlStatement.class.getName());

    /// Maximum number of different places whose texts are checked. Each check is a query.
    private static final int MAX_CHECKED_ORDERS = 64;

    /// Maximum length of the expression that a warning names.
    private static final int MAX_SUBJECT_CHARS = 120;

    private static final String UNCHECKED = "the query orders texts, and the check whether they are all numbers did not"
            + " finish; number(x) orders the numbers in a text x";

    /// The parser returns no syntax tree for EXPLAIN, so the guard checks the query that follows it. EXPLAIN ANALYZE is
    /// refused.
    private static final Pattern EXPLAIN = Pattern.compile("(?i)^\\s*explain\\s+(?!analyze\\b)");

    private static final Pattern DESCRIBE = Pattern.compile("(?i)^\\s*(describe|desc|show)\\s");

    /// @param sql the statement as the user wrote it
    /// @throws QueryFailedException the statement is not valid SQL, uses something that is not allowed, or grows too
    ///     much
    static SqlStatement read(DuckDBConnection connection, String sql) throws SQLException, QueryFailedException {
        Matcher explain = EXPLAIN.matcher(sql);
        String prefix = explain.find() ? explain.group() : "";
        SqlText.checkCopies(sql);
        Node tree = parse(connection, sql.substring(prefix.length()));
        Set<Signal> views = SqlGuard.viewsOf(tree);
        SqlCopies.check(tree);
        SqlRewriter rewriter = new SqlRewriter(expression -> nameOf(connection, expression));
        Set<String> localTimes =
                rewriter.rewrite(tree.nodes("statements").getFirst().node("node"));
        TimeFilters times = TimeFilters.of(tree);
        TextOrders orders = rewriter.orders();
        if (!prefix.isEmpty()) {
            // EXPLAIN does not run its query.
            orders.keepFirst(0);
        }
        if (!rewriter.hasChanged()) {
            return new SqlStatement(views, sql, localTimes, times, orders, rewriter.warning());
        }
        SqlCopies.check(tree);
        String text = write(connection, tree);
        // The guard also checks the new text, so that an error in the engine's translation cannot open a way around it.
        Set<Signal> viewsOfText = SqlGuard.viewsOf(parse(connection, text));
        return new SqlStatement(viewsOfText, prefix + text, localTimes, times, orders, rewriter.warning());
    }

    /// Whether the result is the plan of a query, and not its rows.
    boolean isExplain() {
        return EXPLAIN.matcher(text).find();
    }

    /// Whether the result is a list of columns, for which no row is read.
    boolean isDescribe() {
        return DESCRIBE.matcher(text).find();
    }

    /// Which times the statement needs of each view.
    ///
    /// @param connection in the transaction in which the statement will run, so that both have the same current time
    Map<Signal, NeededTimes> needed(DuckDBConnection connection) throws SQLException {
        List<@Nullable Long> values = new ArrayList<>();
        if (times.constants().isEmpty()) {
            return times.needed(values);
        }
        try (Statement query = connection.createStatement();
                ResultSet result = query.executeQuery(write(connection, select(times.constants())))) {
            result.next();
            for (int i = 1; i <= times.constants().size(); i++) {
                long value = result.getLong(i);
                values.add(result.wasNull() ? null : value);
            }
        } catch (SQLException e) {
            if (Engine.isFatal(e)) {
                throw e;
            }
            // If the constant is a mistake, the statement itself fails too, with a message that fits it.
            connection.rollback();
            return Map.of();
        }
        return times.needed(values);
    }

    /// Whether [#warning] has anything to check.
    boolean ordersTexts() {
        return orders.count() > 0;
    }

    /// A warning if the statement orders texts that are all numbers, or if a check for that fails.
    ///
    /// @param connection with the views of the statement; a failed check aborts its transaction
    /// @param nanosLeft until the query's time limit; the checks together take about half of it at most
    /// @throws SQLException the engine has become unusable
    Optional<String> warning(DuckDBConnection connection, LongSupplier nanosLeft)
            throws SQLException, QueryFailedException {
        long reserved = nanosLeft.getAsLong() / 2;
        Set<String> checked = new HashSet<>();
        for (int i = 0; i < orders.count(); i++) {
            TextOrders.Order order = orders.order(i);
            String texts = write(connection, statement(order.query()));
            boolean isNew = checked.add(texts);
            if (checked.size() > MAX_CHECKED_ORDERS || nanosLeft.getAsLong() < reserved) {
                return Optional.of(UNCHECKED);
            }
            if (!isNew) {
                continue;
            }
            SqlGuard.viewsOf(parse(connection, texts));
            try {
                if (areAllNumbers(connection, texts, () -> nanosLeft.getAsLong() - reserved)) {
                    String subject = subject(connection, order);
                    String numbers = order.isList()
                            ? "[number(x) for x in " + subject + "]"
                            : "number(" + subject + ")";
                    return Optional.of("all values of " + subject + " are numbers, but they were ordered as texts,"
                            + " in which 9 is greater than 100; write " + numbers + " to order the numbers");
                }
            } catch (SQLException e) {
                if (Engine.isFatal(e)) {
                    throw e;
                }
                // The answer is complete, and a failed check must not take it away.
                LOG.log(Level.FINE, "ordered texts cannot be checked: {0}", e.getMessage());
                return Optional.of(UNCHECKED);
            }
        }
        return Optional.empty();
    }

    private static String subject(DuckDBConnection connection, TextOrders.Order order) throws SQLException {
        String subject = nameOf(connection, order.subject().with("alias", ""));
        return subject.length() <= MAX_SUBJECT_CHARS ? subject : subject.substring(0, MAX_SUBJECT_CHARS) + "...";
    }

    /// Ordinary texts cost little: the first of them ends the check.
    private static boolean areAllNumbers(DuckDBConnection connection, String query, LongSupplier nanosLeft)
            throws SQLException {
        String texts = " from (select unnest(" + TextOrders.TEXTS + ") as t from (" + query + ")) where t is not null";
        return isTrue(connection, "select number(t) is not null" + texts + " limit 1", nanosLeft)
                && !isTrue(connection, "select true" + texts + " and number(t) is null limit 1", nanosLeft);
    }

    private static boolean isTrue(DuckDBConnection connection, String sql, LongSupplier nanosLeft) throws SQLException {
        try (Statement query = connection.createStatement()) {
            query.setQueryTimeout((int) Math.max(1, TimeUnit.NANOSECONDS.toSeconds(nanosLeft.getAsLong())));
            try (ResultSet result = query.executeQuery(sql)) {
                return result.next() && result.getBoolean(1);
            }
        }
    }

    /// An unnamed column is named by the text of its expression.
    private static String nameOf(DuckDBConnection connection, Node expression) throws SQLException {
        return write(connection, select(List.of(expression))).substring("SELECT ".length());
    }

    private static Node select(List<Node> expressions) {
        return statement(SqlEdits.select(expressions, Node.of("type", "EMPTY")));
    }

    private static Node statement(Node query) {
        return Node.of("statements", List.of(Node.of("node", query)));
    }

    private static Node parse(DuckDBConnection connection, String sql) throws SQLException, QueryFailedException {
        return SqlTree.parse(evaluate(connection, "select json_serialize_sql(?::varchar)", sql));
    }

    private static String write(DuckDBConnection connection, Node tree) throws SQLException {
        return evaluate(connection, "select json_deserialize_sql(?::json)", SqlTree.write(tree));
    }

    private static String evaluate(DuckDBConnection connection, String call, String argument) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(call)) {
            statement.setString(1, argument);
            try (ResultSet result = statement.executeQuery()) {
                result.next();
                return result.getString(1);
            }
        }
    }
}
