package io.openwit.storage.sql;

import static io.openwit.storage.sql.SqlTreeEditor.literal;

import io.openwit.storage.sql.SqlExpressionType.AnyId;
import io.openwit.storage.sql.SqlExpressionType.IdBytes;
import io.openwit.storage.sql.SqlExpressionType.ListOf;
import io.openwit.storage.sql.SqlExpressionType.Local;
import io.openwit.storage.sql.SqlExpressionType.MapOf;
import io.openwit.storage.sql.SqlExpressionType.Member;
import io.openwit.storage.sql.SqlExpressionType.Plain;
import io.openwit.storage.sql.SqlExpressionType.Row;
import io.openwit.storage.sql.SqlTree.Node;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Rewrites the call of a function or operator whose arguments have been rewritten, and finds the type of its result.
///
/// The time columns contain UTC, and their type `TIMESTAMP_NS` has no zone. The engine refuses to compare them with
/// `now()`, whose type has a zone, and would take them for local times before `at time zone`. Therefore:
///
/// - Each value with a zone becomes a UTC time without one, by `timezone('UTC', value)`.
/// - `x at time zone 'Europe/Berlin'` converts from UTC to local time if `x` comes from a row or from `now()`, and from
///   local time to UTC if `x` is a literal or already local.
final class SqlCallRewriter {
    static final String MISSING_BRACKETS = "`->>` reads a field of a literal or of the result of `||`, which is null"
            + " unless that is JSON; if brackets are missing, write (x->>'a') || (x->>'b')";

    /// Functions that get the bytes of an id. Other functions for texts get its hex digits.
    private static final Set<String> TAKE_BYTES = Set.of(
            "hex", "to_hex", "base64", "to_base64", "decode", "md5", "md5_number", "sha1", "sha256", "hash",
            "octet_length", "typeof");

    /// Functions whose last arguments are times. The engine cannot choose among their forms if it gets only texts.
    private static final Set<String> TAKE_TIMES = Set.of(
            "+", "-", "age", "date_diff", "datediff", "date_sub", "datesub", "date_trunc", "datetrunc", "date_part",
            "datepart", "time_bucket", "epoch", "epoch_ms", "epoch_us", "epoch_ns", "year", "month", "day", "hour",
            "minute", "strftime", "timezone", "range", "generate_series");

    private final SqlTreeEditor edits;
    private final SqlComparisonRewriter comparisons;

    SqlCallRewriter(SqlTreeEditor edits, SqlComparisonRewriter comparisons) {
        this.edits = edits;
        this.comparisons = comparisons;
    }

    /// @param name in lower case
    SqlExpressionType rewrite(Node call, String name, List<Node> arguments) throws QueryFailedException {
        if (TAKE_BYTES.contains(name)) {
            arguments.forEach(comparisons::idToBytes);
        }
        if (name.equals("->>") && !arguments.isEmpty()) {
            readAsJson(arguments.getFirst());
        }
        Optional<SqlExpressionType> passed = arguments.isEmpty() ? Optional.empty() : passOn(call, name, arguments);
        if (passed.isPresent()) {
            return passed.get();
        }
        Optional<SqlExpressionType> ofTexts = withTexts(call, name, arguments);
        return ofTexts.isPresent() ? ofTexts.get() : withTimes(call, name, arguments);
    }

    /// Makes a text that is no JSON null, because it would fail the query. That failure also showed missing brackets.
    void readAsJson(Node text) {
        if (!comparisons.typeOf(text).isText()) {
            return;
        }
        if (SqlTreeEditor.isCall(text, "||") || SqlTreeEditor.isText(text) && !literal(text).matches("(?s)[{\\[].*")) {
            comparisons.warn(MISSING_BRACKETS);
        }
        edits.replace(text, old -> SqlTreeEditor.cast(old, "JSON", true));
    }

    /// For the functions that return their arguments or parts of them; empty for others.
    private Optional<SqlExpressionType> passOn(Node call, String name, List<Node> arguments)
            throws QueryFailedException {
        SqlExpressionType first = comparisons.typeOf(arguments.getFirst());
        SqlExpressionType last = comparisons.typeOf(arguments.getLast());
        return Optional.ofNullable(
                switch (name) {
                    case "any_value", "arbitrary", "first", "last", "first_value", "last_value", "nth_value", "mode",
                            "median", "fill", "list_sort", "array_sort", "list_reverse_sort", "array_reverse_sort",
                            "list_reverse", "list_distinct", "array_distinct", "list_filter", "array_filter", "filter",
                            "list_concat", "list_cat", "array_concat", "array_cat", "list_append", "array_append",
                            "array_push_back", "array_push_front", "array_pop_back", "array_pop_front", "array_reverse",
                            "list_select", "array_select", "list_where", "array_where", "list_intersect",
                            "array_intersect", "map_concat", "invoke", "constant_or_null", "bit_and", "bit_or",
                            "bit_xor" ->
                        first;
                    case "list_prepend", "array_prepend", "cast_to_type" -> last;
                    case "switch" -> {
                        // The results are the second list of the map.
                        List<Node> lists = arguments.size() > 1 ? SqlTreeEditor.arguments(arguments.get(1)) : List.of();
                        yield lists.isEmpty() ? Plain.UNKNOWN : comparisons.typeOf(lists.getLast()).item();
                    }
                    case "flatten" -> first.item();
                    case "map" -> first.item().isText() ? new MapOf(last.item()) : Plain.UNKNOWN;
                    case "json_keys", "struct_keys", "parse_path" -> new ListOf(Plain.TEXT);
                    case "list_has_any", "list_has_all", "array_has_any", "array_has_all", "&&", "@>", "<@" -> {
                        comparisons.compareLists(arguments.getFirst(), arguments.getLast());
                        yield Plain.UNKNOWN;
                    }
                    case "list_slice", "array_slice" -> comparisons.slice(arguments.getFirst());
                    case "unhex", "from_hex", "from_base64", "encode" -> Plain.BYTES;
                    case "min", "max" -> arguments.size() > 1 ? new ListOf(first) : first;
                    case "arg_max", "arg_min", "argmax", "argmin", "max_by", "min_by", "arg_max_null", "arg_min_null",
                            "arg_max_nulls_last", "arg_min_nulls_last" ->
                        arguments.size() > 2 ? new ListOf(first) : first;
                    case "quantile", "quantile_disc", "quantile_cont", "approx_quantile", "reservoir_quantile" -> {
                        // `percentile_disc(0.5) within group (order by x)` has its values in the order.
                        List<Node> orders = call.node("order_bys").nodes("orders");
                        SqlExpressionType value = arguments.size() == 1 && !orders.isEmpty()
                                ? comparisons.typeOf(orders.getFirst().node("expression"))
                                : first;
                        yield last instanceof ListOf ? new ListOf(value) : value;
                    }
                    case "lag", "lead" ->
                        arguments.size() > 2
                                ? comparisons.unite(List.of(arguments.getFirst(), arguments.get(2)))
                                : first;
                    case "greatest", "least" -> comparisons.unite(arguments);
                    case "if" -> comparisons.unite(arguments.subList(1, arguments.size()));
                    case "nullif" -> {
                        if (arguments.size() == 2) {
                            comparisons.compareInNullif(call, arguments.getFirst(), arguments.getLast());
                        }
                        yield first;
                    }
                    case "list_value", "list_pack", "array_value" -> new ListOf(comparisons.unite(arguments));
                    case "list", "array_agg", "approx_top_k" -> new ListOf(first);
                    case "list_transform", "array_transform", "list_apply", "array_apply", "apply" -> new ListOf(last);
                    case "unnest" -> first instanceof Row ? first : first.item();
                    case "list_extract", "list_element", "array_extract", "list_first", "list_last", "list_min",
                            "list_max", "list_median", "list_mode", "list_any_value", "map_extract_value" ->
                        first.item();
                    case "map_values", "map_extract", "element_at" -> new ListOf(first.item());
                    case "map_keys" -> new ListOf(first instanceof MapOf ? Plain.TEXT : Plain.UNKNOWN);
                    case "map_entries" -> new ListOf(first instanceof MapOf(SqlExpressionType value)
                            ? new Row(List.of(new Member("key", Plain.TEXT), new Member("value", value)), true)
                            : Plain.UNKNOWN);
                    case "map_from_entries" ->
                        first.item() instanceof Row entry && entry.at(0).isText()
                                ? new MapOf(entry.at(1))
                                : Plain.UNKNOWN;
                    case "json_extract", "json_extract_path", "json_value" ->
                        last instanceof ListOf ? new ListOf(Plain.JSON) : Plain.JSON;
                    case "json" -> Plain.JSON;
                    case "struct_extract" -> first.member(literal(arguments.getLast()));
                    case "struct_pack", "row" -> new Row(
                            arguments.stream()
                                    .map(value -> new Member(value.text("alias"), comparisons.typeOf(value)))
                                    .toList(),
                            true);
                    case "contains", "list_contains", "array_contains", "list_has", "array_has", "list_position",
                            "array_position", "list_indexof", "array_indexof" -> {
                        if (first instanceof ListOf) {
                            comparisons.compareWithList("COMPARE_EQUAL", arguments.getLast(), arguments.getFirst());
                        } else {
                            arguments.forEach(comparisons::idToText);
                        }
                        yield AllowedSqlFunctions.returnsNumber(name) ? Plain.NUMBER : Plain.UNKNOWN;
                    }
                    default -> null;
                });
    }

    /// For the functions that work on texts; empty for others.
    private Optional<SqlExpressionType> withTexts(Node call, String name, List<Node> arguments) {
        if (name.equals("||") && arguments.size() == 2) {
            SqlExpressionType left = comparisons.typeOf(arguments.getFirst());
            SqlExpressionType right = comparisons.typeOf(arguments.getLast());
            if (isBinary(left) && isBinary(right)) {
                arguments.forEach(comparisons::idToBytes);
                return Optional.of(left.or(right) instanceof AnyId ? new IdBytes(AnyId.ANY_LENGTH) : Plain.BYTES);
            }
            if (left instanceof ListOf || right instanceof ListOf || left.or(right) == Plain.UNKNOWN) {
                return Optional.of(left.or(right));
            }
        }
        Optional<SqlExpressionType> type = Optional.ofNullable(
                switch (name) {
                    case "||", "list_string_agg" -> Plain.TEXT;
                    case "->>", "json_extract_string", "json_extract_path_text" ->
                        arguments.stream().anyMatch(path -> comparisons.typeOf(path) instanceof ListOf)
                                ? new ListOf(Plain.ATTRIBUTE)
                                : Plain.ATTRIBUTE;
                    case "split", "str_split", "string_split", "string_to_array", "str_split_regex",
                            "string_split_regex", "regexp_split_to_array", "regexp_extract_all" ->
                        new ListOf(Plain.TEXT);
                    case "regexp_extract" ->
                        arguments.stream().anyMatch(argument -> comparisons.typeOf(argument) instanceof ListOf)
                                ? new MapOf(Plain.TEXT)
                                : Plain.TEXT;
                    case "~~", "!~~", "~~*", "!~~*", "~~~", "^@", "like_escape", "not_like_escape", "ilike_escape",
                            "not_ilike_escape", "starts_with", "ends_with", "prefix", "suffix", "regexp_matches",
                            "regexp_full_match" ->
                        Plain.UNKNOWN;
                    case "to_json", "json_quote", "json_object", "json_array", "json_group_array",
                            "json_group_object" ->
                        Plain.JSON;
                    case "instr", "strpos", "position", "len", "length", "strlen", "char_length" -> Plain.NUMBER;
                    // Its arguments are times.
                    case "strftime" -> null;
                    default -> AllowedSqlFunctions.returnsText(name) ? Plain.TEXT : null;
                });
        if (type.isPresent() && !TAKE_BYTES.contains(name)) {
            arguments.forEach(comparisons::idToText);
            // With `distinct`, the engine demands that an aggregate is ordered by its arguments.
            call.node("order_bys").nodes("orders").forEach(order -> comparisons.idToText(order.node("expression")));
        }
        return type;
    }

    private static boolean isBinary(SqlExpressionType type) {
        return type instanceof AnyId || type == Plain.BYTES;
    }

    /// For all functions that [#passOn] and [#withTexts] do not know.
    private SqlExpressionType withTimes(Node call, String name, List<Node> arguments) throws QueryFailedException {
        if (name.equals("strptime") || name.equals("try_strptime")) {
            // The last argument is a format or a list of formats.
            String formats = arguments.isEmpty() ? "" : SqlTree.write(arguments.getLast());
            return formats.contains("%z") || formats.contains("%Z") ? withoutZone(call) : Plain.WRITTEN_TIME;
        }
        SqlExpressionType time = applyZones(name, arguments);
        return switch (name) {
            case "now", "get_current_timestamp", "transaction_timestamp", "to_timestamp", "make_timestamptz",
                    "uuid_extract_timestamp", "ago" ->
                withoutZone(call);
            case "today", "current_date", "make_date" -> Plain.WRITTEN_TIME;
            case "current_localtimestamp" -> Plain.UTC;
            case "epoch_ms" ->
                time.isTime() || comparisons.commonType(arguments) == Plain.INTERVAL ? Plain.NUMBER : Plain.UTC;
            case "make_timestamp", "make_timestamp_ms", "make_timestamp_ns" ->
                arguments.size() == 1 ? Plain.UTC : Plain.WRITTEN_TIME;
            case "timezone" -> arguments.size() == 2 ? atTimeZone(call, arguments) : Plain.NUMBER;
            // With a decimal point, the text needs its type, or the engine would round it.
            case "strftime" ->
                arguments.stream().anyMatch(format -> literal(format).contains(".")) ? Plain.TEXT : Plain.UNKNOWN;
            case "age" -> Plain.INTERVAL;
            case "range", "generate_series" -> new ListOf(time.isTime() ? time : Plain.NUMBER);
            case "+", "-", "*", "/", "&", "|", "<<", ">>", "~", "xor", "add", "subtract", "multiply", "avg", "mean",
                    "mad" ->
                calculated(name, arguments, time);
            default -> AllowedSqlFunctions.returnsNumber(name) ? Plain.NUMBER : time;
        };
    }

    private SqlExpressionType withoutZone(Node call) {
        edits.toUtc(call);
        return Plain.UTC;
    }

    /// Converts the arguments that are texts with a time and a zone.
    ///
    /// @return the common type of the arguments that are times; unknown if there are none
    private SqlExpressionType applyZones(String name, List<Node> arguments) throws QueryFailedException {
        SqlExpressionType time = arguments.stream()
                .map(comparisons::typeOf)
                .map(type -> type instanceof ListOf(SqlExpressionType element) ? element : type)
                .filter(SqlExpressionType::isTime)
                .reduce(Plain.UNKNOWN, SqlExpressionType::or);
        SqlExpressionType common = time;
        for (Node argument : time.isTime() || TAKE_TIMES.contains(name) ? arguments : List.<Node>of()) {
            if (comparisons.applyZone(argument, time)) {
                if (!time.isTime() || name.equals("-")) {
                    edits.replace(argument, text -> SqlTreeEditor.cast(text, "TIMESTAMP_NS", false));
                }
                common = common.or(Plain.UTC);
                comparisons.typed(argument, common);
            }
        }
        return common;
    }

    /// The type of a calculation with numbers, times or intervals.
    ///
    /// @param time the common type of the arguments that are times; unknown if there are none
    private SqlExpressionType calculated(String name, List<Node> arguments, SqlExpressionType time) {
        List<SqlExpressionType> types = arguments.stream().map(comparisons::typeOf).toList();
        if (types.stream().allMatch(type -> type == Plain.NUMBER)) {
            return Plain.NUMBER;
        }
        if (!time.isTime() && types.contains(Plain.TIME_OF_DAY)) {
            return Plain.TIME_OF_DAY;
        }
        boolean isInterval = time.isTime()
                ? name.equals("-") && types.stream().allMatch(SqlExpressionType::isTime)
                : types.contains(Plain.INTERVAL) && !types.contains(Plain.UNKNOWN);
        return isInterval ? Plain.INTERVAL : time;
    }

    private SqlExpressionType atTimeZone(Node call, List<Node> arguments) throws QueryFailedException {
        String zone = literal(arguments.getFirst());
        Optional<ZoneOffset> offset = SqlLiteralParser.offset(zone);
        if (offset.isPresent()) {
            // The engine reads the minutes of an offset only in the form `GMT+05:30`.
            String name = offset.get().equals(ZoneOffset.UTC) ? "UTC" : "GMT" + offset.get().getId();
            edits.replace(arguments.getFirst(), old -> SqlTreeEditor.text(name));
        }
        Node time = arguments.getLast();
        SqlExpressionType type = comparisons.typeOf(time);
        if (type == Plain.UTC) {
            edits.toUtc(time);
            return literal(arguments.getFirst()).equalsIgnoreCase("UTC") ? Plain.UTC : new Local(zone);
        }
        if (SqlTreeEditor.isText(time)) {
            edits.replace(time, text -> SqlTreeEditor.cast(text, "TIMESTAMP", false));
        } else if (!type.isTime()) {
            return Plain.UNKNOWN;
        }
        return withoutZone(call);
    }
}
