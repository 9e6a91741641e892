package io.openwit.storage.sql;

import static io.openwit.storage.sql.QueryFailedException.Reason.INVALID;
import static io.openwit.storage.sql.SqlTreeEditor.call;
import static io.openwit.storage.sql.SqlTreeEditor.cast;
import static io.openwit.storage.sql.SqlTreeEditor.literal;
import static io.openwit.storage.sql.SqlTreeEditor.text;

import io.openwit.rules.condition.NumberedNames;
import io.openwit.storage.sql.SqlExpressionType.AnyId;
import io.openwit.storage.sql.SqlExpressionType.IdBytes;
import io.openwit.storage.sql.SqlExpressionType.IdText;
import io.openwit.storage.sql.SqlExpressionType.ListOf;
import io.openwit.storage.sql.SqlExpressionType.Local;
import io.openwit.storage.sql.SqlExpressionType.Plain;
import io.openwit.storage.sql.SqlTree.Node;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/// Converts texts where they meet numbers, times or ids. The functions that it inserts are in `sql/macros.sql`.
///
/// | a text meets | the engine would | the text becomes |
/// |---|---|---|
/// | a number | round `0.3` to an integer, and fail at `abc` | a number; if it is none, it differs from all numbers |
/// | a time | ignore its offset or zone | the same point in time |
/// | a time of day | ignore its offset or zone | an error, unless that zone is UTC |
/// | an id | take the bytes of its characters | the bytes that its hex digits stand for |
final class SqlComparisonRewriter {
    /// Each integer below this size has a double of its own.
    private static final double EXACT_DOUBLES = 0x1p53;

    /// A number with a decimal point or an exponent.
    private static final Pattern FRACTION =
            Pattern.compile("\\s*+[+-]?(?=\\.?\\d)[\\d_]*+(?=[.eE])[\\d_.eE+-]++\\s*+");

    /// Maximum number of operands of an `in` that [#compareByEngineType] copies. A longer one is left to the engine.
    private static final int MAX_COPIED_OPERANDS = 1000;

    /// The parameter of inserted lambdas. In `having`, an alias of the query with the same name would hide it.
    static final String ELEMENT = "openwit_element";

    static final String MIXED_COLUMNS = "`columns` may select columns of different types here, so a comparison can"
            + " ignore the offset of a time or miss an id; list columns of one type, as in columns(['a', 'b'])";

    private final SqlTreeEditor edits;
    private final IdentityHashMap<Node, SqlExpressionType> types = new IdentityHashMap<>();

    /// Number of `try` and `try_cast` around the current expression. There, a bad literal does not fail the statement.
    private int tryDepth;

    private Optional<String> warning = Optional.empty();

    SqlComparisonRewriter(SqlTreeEditor edits) {
        this.edits = edits;
    }

    /// Records the type of an expression, which must happen before the expression is compared.
    Node typed(Node expression, SqlExpressionType type) {
        types.put(expression, type);
        return expression;
    }

    SqlExpressionType typeOf(Node expression) {
        return types.getOrDefault(expression, Plain.UNKNOWN);
    }

    SqlExpressionType commonType(List<Node> expressions) {
        return expressions.stream().map(this::typeOf).reduce(Plain.UNKNOWN, SqlExpressionType::or);
    }

    void enterTry() {
        tryDepth++;
    }

    void leaveTry() {
        tryDepth--;
    }

    /// Notes a comparison that cannot be rewritten, and whose result can therefore be wrong.
    void warn(String text) {
        warning = warning.or(() -> Optional.of(text));
    }

    /// The first text that [#warn] got.
    Optional<String> warning() {
        return warning;
    }

    /// Makes the operands of a comparison comparable.
    ///
    /// @param comparison its type in the syntax tree, such as `COMPARE_EQUAL`
    void compare(String comparison, List<Node> operands) throws QueryFailedException {
        int width = SqlTreeEditor.arguments(operands.getFirst()).size();
        String tuple = SqlTreeEditor.isCall(operands.getFirst(), "list_value") ? "list_value" : "row";
        if (operands.stream()
                .allMatch(row -> SqlTreeEditor.isCall(row, tuple) && SqlTreeEditor.arguments(row).size() == width)) {
            for (int i = 0; i < width; i++) {
                int column = i;
                compare(comparison, operands.stream().map(row -> SqlTreeEditor.arguments(row).get(column)).toList());
            }
            return;
        }
        SqlExpressionType type = commonType(operands);
        boolean hasMixed = operands.stream().anyMatch(operand -> typeOf(operand) == Plain.MIXED);
        if (hasMixed && type != Plain.NUMBER && type != Plain.MIXED) {
            warn(MIXED_COLUMNS);
        }
        if (type instanceof AnyId id) {
            toIds(operands, id.digits());
        } else if (type.isTime()) {
            toTimes(operands, type);
        } else if (type == Plain.TIME_OF_DAY) {
            refuseZones(operands);
        } else if (comparesNumbers(operands)) {
            toNumbers(operands, isOrder(comparison));
        } else if (isOrder(comparison) && ordersAttributes(operands)) {
            operands.forEach(operand -> edits.wrap(operand, SqlOrderRewriter.SORT_KEY));
        } else if (tryDepth == 0) {
            refuseNames(operands);
        }
    }

    /// A comparison with a quoted literal compares texts.
    private boolean ordersAttributes(List<Node> operands) {
        return operands.stream().anyMatch(operand -> typeOf(operand).ordersAsNumber())
                && operands.stream().allMatch(operand -> mayBeText(operand) && !SqlTreeEditor.isText(operand));
    }

    /// Fails at `severity = 'ERROR'`, as the engine would, but names the number to write.
    private void refuseNames(List<Node> operands) throws QueryFailedException {
        List<String> columns = operands.stream()
                .filter(operand -> typeOf(operand) == Plain.NUMBER)
                .flatMap(number -> SqlTree.find(number, _ -> true, node -> node.containsKey("column_names")).stream())
                .map(column -> SqlTree.folded(column.texts("column_names").getLast()))
                .toList();
        Optional<String> hint = operands.stream()
                .filter(operand -> !columns.isEmpty() && SqlTreeEditor.isText(operand))
                .flatMap(text -> NumberedNames.hint(columns, literal(text)).stream())
                .findFirst();
        if (hint.isPresent()) {
            throw new QueryFailedException(INVALID, hint.get());
        }
    }

    /// Whether the comparison asks which value is greater.
    private static boolean isOrder(String comparison) {
        return comparison.contains("THAN") || comparison.contains("BETWEEN");
    }

    private List<Node> texts(List<Node> operands) {
        return operands.stream().filter(operand -> typeOf(operand).isText()).toList();
    }

    private boolean comparesNumbers(List<Node> operands) {
        return commonType(operands) == Plain.NUMBER
                && operands.stream().anyMatch(operand -> mayBeText(operand) && mayBeRounded(operand));
    }

    /// The engine converts other literal texts without a loss, or rejects them.
    private static boolean mayBeRounded(Node text) {
        return !SqlTreeEditor.isText(text) || FRACTION.matcher(literal(text)).matches();
    }

    /// Makes an equality of a value of unknown type with literal numbers compare numbers if the value is a text. The
    /// engine knows the type, and drops the other branch when it plans the query. It rejects `<` and `>` for a text.
    ///
    /// @param comparison a comparison or an `in` whose operands have been made comparable
    void compareByEngineType(Node comparison) throws QueryFailedException {
        List<Node> operands = operands(comparison);
        List<Node> unknown = operands.stream().filter(operand -> !SqlTreeEditor.isNumber(operand)).toList();
        if (unknown.size() != 1
                || typeOf(unknown.getFirst()) != Plain.UNKNOWN
                || isNoText(unknown.getFirst())
                || operands.size() < 2
                || operands.size() > MAX_COPIED_OPERANDS
                || isOrder(comparison.text("type"))) {
            return;
        }
        Node ofText = edits.copy(comparison.with("alias", ""));
        for (Node operand : operands(ofText)) {
            edits.wrap(operand, "openwit_exact_or_nan");
        }
        Node isText = Node.of(
                "class", "COMPARISON",
                "type", "COMPARE_EQUAL",
                "left", call("typeof", edits.copy(unknown.getFirst())),
                "right", text("VARCHAR"));
        edits.replace(comparison, old -> call("if", isText, ofText, old));
    }

    private static List<Node> operands(Node comparison) {
        return comparison.containsKey("left")
                ? List.of(comparison.node("left"), comparison.node("right"))
                : comparison.nodes("children");
    }

    /// Whether the form of an expression of unknown type shows that it is a null, a truth value or several columns.
    private static boolean isNoText(Node operand) {
        return Set.of("CONSTANT", "COMPARISON", "CONJUNCTION", "BETWEEN").contains(operand.text("class"))
                || SqlTree.find(operand, _ -> true, SqlTreeEditor::isUnpack).isPresent();
    }

    private boolean mayBeText(Node operand) {
        SqlExpressionType type = typeOf(operand);
        return type.isText() || type == Plain.JSON || type == Plain.MIXED;
    }

    /// As [#compare], for `in`. In `x in (500, 'timeout')`, the number is compared with the number in `x`, and the text
    /// with its text.
    void compareIn(Node in) throws QueryFailedException {
        List<Node> operands = in.nodes("children");
        List<Node> texts = new ArrayList<>(texts(operands.subList(1, operands.size())));
        if (texts.isEmpty() || !typeOf(operands.getFirst()).isText() || !comparesNumbers(operands)) {
            compare(in.text("type"), operands);
            return;
        }
        texts.addFirst(edits.copy(operands.getFirst()));
        List<Node> numbers = new ArrayList<>(operands.subList(1, operands.size()));
        numbers.removeIf(operand -> typeOf(operand).isText());
        numbers.addFirst(operands.getFirst());
        toNumbers(numbers, false);
        edits.replace(in, old -> Node.of(
                "class", "CONJUNCTION",
                "type", "CONJUNCTION_OR",
                "children", List.of(old.with("children", numbers), old.with("children", texts))));
    }

    /// As [#compare], for a value that is looked up in a list.
    void compareWithList(String comparison, Node value, Node list) throws QueryFailedException {
        List<Node> operands = new ArrayList<>(List.of(value));
        if (SqlTreeEditor.isCall(list, "list_value")) {
            operands.addAll(SqlTreeEditor.arguments(list));
            compare(comparison, operands);
            if (commonType(operands).isTime()) {
                // The engine takes a literal text for a time, but not a list of them.
                for (Node operand : texts(operands)) {
                    edits.replace(operand, time -> cast(time, "TIMESTAMP_NS", false));
                }
            }
        } else if (typeOf(list) instanceof ListOf(SqlExpressionType type)) {
            Node element = typed(SqlTreeEditor.column(ELEMENT), type);
            operands.add(element);
            compare(comparison, operands);
            transform(list, element);
        }
    }

    /// As [#compare], for the elements of two lists.
    void compareLists(Node left, Node right) throws QueryFailedException {
        if (typeOf(left) instanceof ListOf(SqlExpressionType one)
                && typeOf(right) instanceof ListOf(SqlExpressionType other)) {
            List<Node> elements =
                    List.of(typed(SqlTreeEditor.column(ELEMENT), one), typed(SqlTreeEditor.column(ELEMENT), other));
            compare("COMPARE_EQUAL", elements);
            transform(left, elements.getFirst());
            transform(right, elements.getLast());
        }
    }

    /// Applies an expression to each element of a list.
    ///
    /// @param element the expression, in which [#ELEMENT] is the element; if it is only that name, nothing changes
    void transform(Node list, Node element) {
        if (!element.containsKey("column_names")) {
            Node lambda = Node.of(
                    "class", "LAMBDA",
                    "type", "LAMBDA",
                    "lhs", SqlTreeEditor.column(ELEMENT),
                    "expr", element,
                    "syntax_type", "LAMBDA_KEYWORD");
            edits.replace(list, old -> call("list_transform", old, lambda));
        }
    }

    /// As [#compare], for `in`, `any` or `all` with a subquery.
    void compareWithQuery(Node node, SqlExpressionType.Row result) throws QueryFailedException {
        String comparison = node.text("comparison_type");
        Node value = node.node("child");
        Node query = node.node("subquery").node("node");
        List<Node> items = query.nodes("select_list");
        // The parser makes such a query of `any([…])`.
        if (query.node("from_table").text("type").equals("EMPTY")
                && items.size() == 1
                && SqlTreeEditor.isCall(items.getFirst(), "unnest")
                && SqlTreeEditor.arguments(items.getFirst()).size() == 1) {
            compareWithList(comparison, value, SqlTreeEditor.arguments(items.getFirst()).getFirst());
            return;
        }
        List<Node> values = SqlTreeEditor.isCall(value, "row") ? SqlTreeEditor.arguments(value) : List.of(value);
        if (values.size() != result.members().size()) {
            return;
        }
        List<String> names = IntStream.range(0, values.size()).mapToObj(i -> "column" + i).toList();
        List<Node> columns = names.stream().map(SqlTreeEditor::column).toList();
        for (int i = 0; i < values.size(); i++) {
            compare(comparison, List.of(values.get(i), typed(columns.get(i), result.at(i))));
        }
        if (!columns.stream().allMatch(column -> column.containsKey("column_names"))) {
            edits.put(node.node("subquery"), "node", SqlTreeEditor.select(columns, SqlTreeEditor.table(query, names)));
        }
    }

    /// As [#compare], for `nullif(value, other)`, which must return its value unchanged.
    void compareInNullif(Node call, Node value, Node other) throws QueryFailedException {
        boolean convertsValue = typeOf(value).isText()
                || typeOf(value) instanceof IdText
                || comparesNumbers(List.of(value, other));
        if (!convertsValue) {
            compare("COMPARE_NOTEQUAL", List.of(value, other));
        } else if (!typeOf(value).or(typeOf(other)).isText()) {
            Node unchanged = edits.copy(value);
            compare("COMPARE_NOTEQUAL", List.of(value, other));
            Node equal = Node.of("class", "COMPARISON", "type", "COMPARE_EQUAL", "left", value, "right", other);
            edits.replace(call, old -> call("if", equal, SqlTreeEditor.constant("NULL_LITERAL", ""), unchanged));
        }
    }

    /// Converts the values of which an expression such as `coalesce` or `case` returns one.
    ///
    /// @return the type of that expression
    SqlExpressionType unite(List<Node> values) throws QueryFailedException {
        SqlExpressionType type = commonType(values);
        if (type.isTime()) {
            toTimes(values, type);
        } else if (type == Plain.TIME_OF_DAY) {
            refuseZones(values);
        }
        return type instanceof AnyId id ? uniteIds(values, id.digits()) : type;
    }

    /// Ids stay bytes unless a text stands in for them, which results must show as it is.
    private AnyId uniteIds(List<Node> values, int digits) {
        boolean hasText = values.stream()
                .anyMatch(value -> typeOf(value) instanceof IdText || (typeOf(value).isText() && !isBytes(value)));
        if (!hasText || values.stream().anyMatch(value -> typeOf(value) == Plain.BYTES)) {
            values.forEach(this::idToBytes);
            return new IdBytes(digits);
        }
        IdText type = new IdText(digits);
        for (Node value : values) {
            idToText(value);
            typed(value, type);
        }
        return type;
    }

    /// Converts all operands, the numbers too, so that both sides have the same type.
    ///
    /// @param ordered whether a text that is no number becomes null; otherwise it differs from all numbers
    private void toNumbers(List<Node> operands, boolean ordered) {
        // Two texts can meet each other, as in `a between 1 and b`, and both can be large integers.
        boolean areDoublesExact = operands.stream().filter(this::mayBeText).count() <= 1
                && operands.stream().allMatch(operand -> mayBeText(operand) || isSmallNumber(operand));
        for (Node operand : operands) {
            if (typeOf(operand) == Plain.JSON) {
                edits.replace(operand, json -> call("json_extract_string", json, text("$")));
            }
            if (!areDoublesExact) {
                edits.wrap(operand, ordered ? "openwit_exact" : "openwit_exact_or_nan");
            } else if (SqlTreeEditor.isNumber(operand)) {
                // The engine parses the literal as it parses the text. As a decimal, it could round to another double.
                edits.replace(operand, number -> cast(text(literal(number)), "DOUBLE", false));
            } else {
                edits.wrap(operand, ordered ? "number" : "openwit_number_or_nan");
            }
        }
    }

    private static boolean isSmallNumber(Node node) {
        String digits = literal(node).replace("_", "");
        return SqlTreeEditor.isNumber(node)
                && SqlLiteralParser.isNumber(digits)
                && Math.abs(Double.parseDouble(digits)) < EXACT_DOUBLES;
    }

    private void toTimes(List<Node> operands, SqlExpressionType type) throws QueryFailedException {
        for (Node operand : texts(operands)) {
            if (SqlTreeEditor.isText(operand)) {
                applyZone(operand, type);
            } else if (!(type instanceof Local)) {
                readTime(operand, "TIMESTAMPTZ_NS", false);
            }
        }
    }

    /// Replaces a literal text that contains a time with a zone by the same time without a zone.
    ///
    /// @param target the type of the times that the literal meets
    /// @return whether the node is such a text
    boolean applyZone(Node node, SqlExpressionType target) throws QueryFailedException {
        Optional<Instant> time = SqlTreeEditor.isText(node) ? readInstant(node) : Optional.empty();
        if (time.isEmpty()) {
            return false;
        }
        ZoneId zone = ZoneOffset.UTC;
        if (target instanceof Local(String name)) {
            if (name.isEmpty()) {
                throw new QueryFailedException(INVALID, "a time with a zone cannot be compared with the local time of a"
                        + " computed zone; compare it with the time before 'at time zone'");
            }
            zone = SqlLiteralParser.zone(name);
        }
        String local = SqlLiteralParser.localText(time.get(), zone);
        edits.replace(node, old -> text(local));
        return true;
    }

    private Optional<Instant> readInstant(Node literal) throws QueryFailedException {
        try {
            return SqlLiteralParser.instant(literal(literal));
        } catch (QueryFailedException e) {
            if (tryDepth == 0) {
                throw e;
            }
            // The engine would ignore a bad zone. It fails at this text, and `try` makes a null of the failure.
            edits.replace(literal, old -> text("bad time " + literal(old)));
            return Optional.empty();
        }
    }

    /// Fails at a literal text with an offset or a zone, which the engine would ignore in a time of day.
    void refuseZones(List<Node> timesOfDay) throws QueryFailedException {
        for (Node time : timesOfDay) {
            if (SqlTreeEditor.isText(time) && SqlLiteralParser.hasZoneOtherThanUtc(literal(time))) {
                if (tryDepth == 0) {
                    throw new QueryFailedException(INVALID, "a time of day cannot have an offset or a zone; write "
                            + SqlLiteralParser.quoted(literal(time)) + " in UTC, or compare local times, as in"
                            + " (event_time at time zone 'Europe/Berlin')::time > '12:30'");
                }
                // As in readInstant.
                edits.replace(time, old -> text("bad time " + literal(old)));
            }
        }
    }

    /// Replaces a text from a row by the time in it, as UTC.
    ///
    /// @param type a type with a zone, which decides on the precision
    /// @param orNull whether a text that is no time becomes null; otherwise the query fails
    void readTime(Node node, String type, boolean orNull) {
        edits.replace(node, value -> cast(call("openwit_time_text", value), type, orNull));
        edits.toUtc(node);
    }

    private void toIds(List<Node> operands, int digits) throws QueryFailedException {
        boolean allowsAnyLiteral =
                tryDepth > 0 || operands.stream().anyMatch(operand -> typeOf(operand) instanceof IdText);
        for (Node operand : operands) {
            if (!typeOf(operand).isText() || isBytes(operand)) {
                idToBytes(operand);
            } else if (SqlTreeEditor.isText(operand) && !allowsAnyLiteral) {
                String bytes = SqlLiteralParser.idBytes(literal(operand), digits);
                edits.replace(operand, old -> cast(text(bytes), "BLOB", false));
            } else {
                readId(operand, digits);
            }
        }
    }

    /// Whether the node is a literal that the engine converts to the right bytes: its own notation, or the empty text.
    private static boolean isBytes(Node node) {
        return SqlTreeEditor.isText(node) && (literal(node).isEmpty() || literal(node).contains("\\x"));
    }

    /// Replaces a text by the bytes of the id in it. Any other text becomes its own bytes.
    void readId(Node text, int digits) {
        edits.replace(text, value -> call("openwit_id", value, SqlTreeEditor.constant("INTEGER", "" + digits)));
    }

    /// Replaces an [IdText] by bytes. Other expressions stay as they are.
    void idToBytes(Node node) {
        if (typeOf(node) instanceof IdText(int digits)) {
            readId(node, digits);
            typed(node, new IdBytes(digits));
        }
    }

    /// The type of `x[from:to]`. The slice of an id counts bytes.
    SqlExpressionType slice(Node value) {
        idToBytes(value);
        return typeOf(value) instanceof AnyId ? new IdBytes(AnyId.ANY_LENGTH) : typeOf(value);
    }

    /// Replaces an id, or a list of ids, by hex digits as results show them. Other expressions stay as they are.
    void idToText(Node node) {
        if (typeOf(node) instanceof IdBytes) {
            edits.wrap(node, "openwit_hex");
        } else if (typeOf(node) instanceof ListOf(IdBytes _)) {
            transform(node, call("openwit_hex", SqlTreeEditor.column(ELEMENT)));
        }
    }
}
