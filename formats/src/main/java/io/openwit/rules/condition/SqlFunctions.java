package io.openwit.rules.condition;

import com.google.re2j.Pattern;
import io.openwit.columnar.ScalarType;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;

/// The functions and operators of expressions. Each gives what `query` gives, and refuses the arguments with which SQL
/// would fail.
///
/// Source: DuckDB 2.0, "Text Functions" and "Regular Expressions"; `RE2::GlobalReplace`.
///
/// Unlike in a query, a function cuts its result after 4,194,304 characters, or `regexp_replace` after as many bytes,
/// and JSON with more than 256 levels counts as no JSON.
final class SqlFunctions {
    /// The call of each function. A `number` is whole, a parameter in quotes is a literal, and any other is a text.
    private static final List<String> USAGES = List.of(
            "coalesce(value, …)", "nullif(value, other)", "concat(text, …)", "lower(text)", "upper(text)",
            "trim(text[, characters])", "left(text, number)", "length(text)", "replace(text, part, replacement)",
            "split_part(text, separator, number)", "regexp_replace(text, 'pattern', 'replacement'[, 'options'])",
            "regexp_extract(text, 'pattern'[, number][, 'options'])", "log_pattern(text)");

    static final List<String> NAMES = USAGES.stream().map(usage -> usage.substring(0, usage.indexOf('('))).toList();

    private SqlFunctions() {}

    /// @param name one of [#NAMES]
    /// @param patterns compiles a pattern, and takes note of its replacement
    /// @throws IllegalArgumentException the arguments do not fit
    static Operand.Call named(String name, List<Operand> arguments, BiFunction<String, String, Pattern> patterns) {
        check(USAGES.get(NAMES.indexOf(name)), arguments);
        return switch (name) {
            case "coalesce" -> coalesce(arguments);
            case "nullif" -> nullif(arguments);
            case "concat" -> call(printed(arguments), ScalarType.TEXT, SqlFunctions::concat);
            case "length" -> new Operand.Call(arguments, ScalarType.INTEGER, unlessNull(SqlFunctions::length));
            case "log_pattern" ->
                call(arguments, ScalarType.TEXT, unlessNull((values, into) -> LogPattern.write(values[0], into)));
            case "lower" ->
                call(arguments, ScalarType.TEXT, unlessNull((values, into) -> SqlTexts.lower(values[0], into)));
            case "upper" -> text(arguments, values -> SqlTexts.upper(values[0].string()));
            case "trim" -> text(arguments, values -> values.length == 1
                    ? SqlTexts.trim(values[0].string())
                    : SqlTexts.trim(values[0].string(), values[1].string()));
            case "left" -> text(arguments, values -> SqlTexts.left(values[0].string(), (int) values[1].number()));
            case "replace" ->
                text(arguments, values -> SqlTexts.replace(values[0].string(), values[1].string(), values[2].string()));
            case "split_part" -> text(arguments,
                    values -> SqlTexts.splitPart(values[0].string(), values[1].string(), (int) values[2].number()));
            case "regexp_replace" -> search(arguments, PatternFunctions.replace(
                    patterns.apply(pattern(arguments, "gis"), literal(arguments, 2)), literal(arguments, 2),
                    literal(arguments, 3).contains("g")));
            case "regexp_extract" -> search(arguments,
                    PatternFunctions.extract(patterns.apply(pattern(arguments, "is"), ""), group(arguments)));
            default -> throw new IllegalStateException("no such function: " + name);
        };
    }

    /// `a || b || …`
    static Operand.Call join(List<Operand> parts) {
        return new Operand.Call(printed(parts), ScalarType.TEXT, unlessNull(SqlFunctions::concat));
    }

    /// `json ->> path`
    static Operand.Call member(Operand json, JsonPath path) {
        check("->>(text)", List.of(json));
        return new Operand.Call(List.of(json), ScalarType.TEXT, path);
    }

    /// Whether an operand can stand for a text: it is one, or a whole number.
    static boolean isPrintable(Operand operand) {
        return operand.type() == ScalarType.TEXT || isWhole(operand);
    }

    private static boolean isWhole(Operand operand) {
        return operand.type() == ScalarType.INTEGER
                && !(operand instanceof Operand.Literal(OperandValue value, _) && value.string().contains("."));
    }

    private static void check(String usage, List<Operand> arguments) {
        if (usage.contains("…") || usage.startsWith("nullif") && arguments.size() == 2) {
            return;
        }
        String[] parameters = usage.replaceAll(".*\\(|[\\[\\])]", "").split(", ", -1);
        long optional = usage.chars().filter(each -> each == '[').count();
        boolean fits = arguments.size() <= parameters.length && arguments.size() >= parameters.length - optional;
        for (int i = 0; fits && i < arguments.size(); i++) {
            Operand argument = arguments.get(i);
            fits = parameters[i].equals("number")
                    ? isWhole(argument)
                    : argument.type() == ScalarType.TEXT
                            && (argument instanceof Operand.Literal || !parameters[i].startsWith("'"));
        }
        if (!fits) {
            throw new IllegalArgumentException(usage.startsWith("->>") ? "->> needs a text on its left"
                    : "write " + usage + (usage.contains("'") ? ", with texts in quotes where it shows them" : ""));
        }
    }

    private static List<Operand> printed(List<Operand> parts) {
        for (Operand part : parts) {
            if (!isPrintable(part)) {
                throw new IllegalArgumentException("only texts and whole numbers can be joined");
            }
        }
        return parts;
    }

    private static Operand.Call coalesce(List<Operand> arguments) {
        ScalarType type = arguments.stream().filter(each -> !(each instanceof Operand.Literal)).findFirst()
                .orElse(arguments.getFirst()).type();
        for (Operand each : arguments) {
            boolean fits = switch (type) {
                case INTEGER -> isWhole(each);
                case DOUBLE -> each.type() == type || each instanceof Operand.Literal && each.type().isNumber();
                case TEXT, BOOLEAN, ID -> each.type() == type;
            };
            if (!fits) {
                throw new IllegalArgumentException("the values of coalesce must have one type; the value of an"
                        + " attribute is a text, so write '0' in single quotes beside it");
            }
        }
        return choice(arguments, type, arguments.stream().anyMatch(Operand::isAttributeValue), (values, into) -> {
            int first = 0;
            while (first < values.length - 1 && values[first].isNull()) {
                first++;
            }
            into.set(values[first]);
        });
    }

    private static Operand.Call nullif(List<Operand> arguments) {
        Comparison comparison = Comparison.of(arguments);
        Operand first = arguments.getFirst();
        ScalarType type = first.type() == ScalarType.INTEGER && !isWhole(first) ? ScalarType.DOUBLE : first.type();
        return choice(arguments, type, first.isAttributeValue(), (values, into) -> {
            into.set(values[0]);
            if (comparison.test(values[0], Comparison.EQUAL, values[1]) == Expression.TRUE) {
                into.setNull();
            }
        });
    }

    private static void concat(OperandValue[] values, OperandValue into) {
        StringBuilder all = new StringBuilder();
        for (int i = 0; i < values.length && !SqlTexts.isFull(all); i++) {
            all.append(values[i].isNull() ? "" : values[i].printed());
        }
        into.setText(SqlTexts.cut(all));
    }

    private static void length(OperandValue[] values, OperandValue into) {
        String text = values[0].string();
        into.setInteger(text.codePointCount(0, text.length()));
    }

    private static Operand.Call call(List<Operand> arguments, ScalarType type, Operand.Evaluation evaluation) {
        return new Operand.Call(arguments, type, evaluation);
    }

    private static Operand.Call choice(
            List<Operand> arguments, ScalarType type, boolean isAttributeValue, Operand.Evaluation evaluation) {
        return call(arguments, type, isAttributeValue ? (Operand.AttributeChoice) evaluation::apply : evaluation);
    }

    private static Operand.Call text(List<Operand> arguments, Function<OperandValue[], String> function) {
        return new Operand.Call(
                arguments, ScalarType.TEXT, unlessNull((values, into) -> into.setText(function.apply(values))));
    }

    private static Operand.Call search(List<Operand> arguments, Operand.Computation function) {
        return new Operand.Call(arguments.subList(0, 1), ScalarType.TEXT, function);
    }

    private static Operand.Evaluation unlessNull(Operand.Evaluation evaluation) {
        return (values, into) -> {
            for (OperandValue value : values) {
                if (value.isNull()) {
                    into.setNull();
                    return;
                }
            }
            evaluation.apply(values, into);
        };
    }

    /// Empty if the call lacks this argument.
    private static String literal(List<Operand> arguments, int place) {
        return place < arguments.size() && arguments.get(place) instanceof Operand.Literal(OperandValue value, _)
                ? value.string()
                : "";
    }

    /// The pattern of a call, with its options as flags.
    private static String pattern(List<Operand> arguments, String known) {
        String options = literal(arguments, 3);
        if (!options.matches("[" + known + "]*")) {
            throw new IllegalArgumentException("the options are letters of '" + known + "'");
        }
        return (options.contains("i") ? "(?i)" : "") + (options.contains("s") ? "(?s)" : "") + literal(arguments, 1);
    }

    private static int group(List<Operand> arguments) {
        String group = arguments.size() > 2 ? literal(arguments, 2) : "0";
        if (!group.matches("\\d")) {
            throw new IllegalArgumentException("the group is a digit from 0 to 9");
        }
        return Integer.parseInt(group);
    }
}
