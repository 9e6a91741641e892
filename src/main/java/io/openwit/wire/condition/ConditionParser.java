package io.openwit.wire.condition;

import static io.openwit.wire.condition.Comparison.EQUAL;
import static io.openwit.wire.condition.Comparison.GREATER;
import static io.openwit.wire.condition.Comparison.LESS;

import com.google.re2j.Pattern;
import io.openwit.base.keys.NameSuggester;
import io.openwit.base.model.Signal;
import io.openwit.wire.columnar.ScalarType;
import io.openwit.wire.condition.ConditionTokens.Kind;
import io.openwit.wire.redact.CustomRedactionPattern;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/// Parses one condition. It refuses what SQL could not answer for every row.
///
/// ```
/// any      all { or all }
/// all      one { and one }
/// one      not one │ ( any ) │ function ( operand , operand ) │ operand [ test ]
/// test     sign operand │ is [not] null │ [not] ( between operand and operand │ in ( operand , … ) │ like 'text' )
/// operand  column │ map [ 'key' ] │ 'text' │ number │ true │ false
/// ```
final class ConditionParser {
    static final int MAX_CHARS = 4_096;
    static final int MAX_LEVELS = 32;

    /// The integers of SQL have so many digits.
    private static final int MAX_INTEGER_DIGITS = 38;

    private static final List<String> FUNCTIONS = List.of("regexp_matches", "contains", "starts_with");
    private static final Map<String, Integer> SIGNS = Map.of(
            "=", EQUAL, "==", EQUAL, "<>", LESS | GREATER, "!=", LESS | GREATER,
            "<", LESS, "<=", LESS | EQUAL, ">", GREATER, ">=", GREATER | EQUAL);

    /// The patterns that [#parse] has come across.
    final List<CustomRedactionPattern> patterns = new ArrayList<>();

    private final Signal signal;
    private final Map<String, ScalarType> columns;
    private final ConditionTokens tokens;

    ConditionParser(Signal signal, String text) {
        if (text.length() > MAX_CHARS) {
            throw new IllegalArgumentException("it has more than " + MAX_CHARS + " characters");
        }
        this.signal = signal;
        columns = ConditionColumns.of(signal);
        tokens = new ConditionTokens(text);
    }

    Expression parse() {
        Expression root = any(0);
        if (tokens.kind() != Kind.END) {
            throw tokens.expected("`and`, `or` or the end");
        }
        return root;
    }

    private Expression any(int level) {
        return junction("or", Expression.TRUE, () -> junction("and", Expression.FALSE, () -> one(level)));
    }

    private Expression junction(String word, int decisive, Supplier<Expression> part) {
        List<Expression> parts = new ArrayList<>();
        do {
            parts.add(part.get());
        } while (tokens.take(word));
        return parts.size() == 1 ? parts.getFirst() : new Expression.Junction(parts, decisive);
    }

    private Expression one(int level) {
        int position = tokens.position();
        if (level > MAX_LEVELS) {
            throw tokens.mistake(position, "the condition has more than " + MAX_LEVELS + " levels");
        }
        if (tokens.take("not")) {
            return new Expression.Not(one(level + 1));
        }
        if (tokens.take("(")) {
            Expression inner = any(level + 1);
            tokens.expect(")");
            return inner;
        }
        for (String function : FUNCTIONS) {
            if (tokens.take(function)) {
                return call(function, position);
            }
        }
        return test(operand(), position);
    }

    private Expression call(String function, int position) {
        tokens.expect("(");
        Operand text = operand();
        tokens.expect(",");
        Expression call;
        if (function.equals("regexp_matches")) {
            String pattern = tokens.expect(Kind.TEXT, "a regular expression in single quotes");
            call = made(position, () -> ValueTests.regexp(text, pattern(pattern)));
        } else {
            Operand part = operand();
            call = made(position, () -> ValueTests.part(text, part, function.equals("starts_with")));
        }
        tokens.expect(")");
        return call;
    }

    private Expression test(Operand left, int position) {
        Integer orders = tokens.kind() == Kind.SIGN ? SIGNS.get(tokens.text()) : null;
        if (orders != null) {
            tokens.advance();
            Operand right = operand();
            return made(position, () -> ValueTests.comparison(left, orders, right));
        }
        if (tokens.take("is")) {
            boolean isNegated = tokens.take("not");
            tokens.expect("null");
            return isNegated ? new Expression.Not(ValueTests.isNull(left)) : ValueTests.isNull(left);
        }
        if (left.type() == ScalarType.BOOLEAN && List.of("not", "between", "in").stream().noneMatch(tokens::is)) {
            return ValueTests.comparison(left, EQUAL, truth(true));
        }
        return tokens.take("not") ? new Expression.Not(wordTest(left, position)) : wordTest(left, position);
    }

    private Expression wordTest(Operand left, int position) {
        if (tokens.take("between")) {
            Operand low = operand();
            tokens.expect("and");
            Operand high = operand();
            return made(position, () -> ValueTests.between(left, low, high));
        }
        if (tokens.take("in")) {
            List<Operand> operands = new ArrayList<>(List.of(left));
            tokens.expect("(");
            do {
                operands.add(operand());
            } while (tokens.take(","));
            tokens.expect(")");
            return made(position, () -> ValueTests.in(operands));
        }
        boolean ignoresCase = tokens.take("ilike");
        if (!ignoresCase && !tokens.take("like")) {
            throw tokens.expected("=, <>, <, <=, >, >=, `between`, `in`, `like`, `ilike` or `is null`");
        }
        String pattern = tokens.expect(Kind.TEXT, "a pattern in single quotes");
        return made(position, () -> ValueTests.like(left, TextPattern.like(pattern, ignoresCase)));
    }

    /// Gives the mistake of a test its place.
    private Expression made(int position, Supplier<Expression> test) {
        try {
            return test.get();
        } catch (IllegalArgumentException e) {
            throw tokens.mistake(position, String.valueOf(e.getMessage()));
        }
    }

    private Operand operand() {
        if (tokens.is("null")) {
            throw tokens.mistake(tokens.position(), "no value equals null: write `is null` or `is not null`");
        }
        if (tokens.take("true")) {
            return truth(true);
        }
        if (tokens.take("false")) {
            return truth(false);
        }
        if (tokens.take("-")) {
            return number("-");
        }
        return switch (tokens.kind()) {
            case TEXT -> new Operand.Literal(OperandValue.ofText(tokens.expect(Kind.TEXT, "a text")), ScalarType.TEXT);
            case NUMBER -> number("");
            case WORD, NAME -> column();
            case SIGN, END -> throw tokens.expected("a column, a number, or a text in single quotes");
        };
    }

    private static Operand truth(boolean isTrue) {
        return new Operand.Literal(OperandValue.ofText(isTrue ? "1" : "0"), ScalarType.BOOLEAN);
    }

    /// SQL reads a number with an exponent as a double, and others exactly. Within the limits, a fraction has a double
    /// of its own, so it can be compared like an integer.
    private Operand number(String sign) {
        int position = tokens.position();
        String digits = tokens.expect(Kind.NUMBER, "a number");
        boolean isDouble = digits.contains("e");
        int limit = digits.contains(".") ? OperandValue.EXACT_DIGITS : MAX_INTEGER_DIGITS;
        if (isDouble ? Double.isInfinite(Double.parseDouble(digits)) : digitsOf(new BigDecimal(digits)) > limit) {
            throw tokens.mistake(position, "the number is too large, or has more than " + limit + " digits");
        }
        return new Operand.Literal(OperandValue.ofText(sign + digits),
                isDouble ? ScalarType.DOUBLE : ScalarType.INTEGER);
    }

    private static int digitsOf(BigDecimal number) {
        return Math.max(number.precision(), number.scale());
    }

    private Pattern pattern(String written) {
        try {
            patterns.add(CustomRedactionPattern.of(written));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("not a valid pattern of RE2: " + e.getMessage(), e);
        }
        return patterns.getLast().pattern();
    }

    private Operand column() {
        int position = tokens.position();
        String name = tokens.text();
        if (ConditionColumns.MAPS.contains(name)) {
            tokens.advance();
            if (!tokens.take("[")) {
                throw tokens.mistake(position, "write " + name + "['KEY']");
            }
            String key = tokens.expect(Kind.TEXT, "a key in single quotes");
            tokens.expect("]");
            return new Operand.Entry(name, key);
        }
        ScalarType type = columns.get(name);
        if (type == null) {
            throw tokens.mistake(position, tokens.isBeforeBracket()
                    ? "a condition has no function " + name + "; the nearest known one is "
                            + NameSuggester.of(name, FUNCTIONS).orElseThrow()
                    : ConditionColumns.whyNot(signal, name + tokens.restOfPath()));
        }
        tokens.advance();
        return new Operand.Column(name, type);
    }
}
