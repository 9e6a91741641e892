package io.openwit.rules.condition;

import io.openwit.columnar.ScalarType;
import io.openwit.columnar.read.DecodedBatchRows;
import io.openwit.model.Signal;
import io.openwit.rules.redact.CustomRedactionPattern;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A condition on the rows of one signal. A row meets it if `openwit query` would find the row with this `where`
/// clause. Immutable.
///
/// Design note: the SQL engine is not loaded for conditions, because a node that only forwards has no memory for it.
/// `ConditionAgainstSqlTest` holds the two against each other.
///
/// Unlike in a query, classes such as `\p{So}` lack recent emoji and letters, and `\B` may match differently outside
/// ASCII.
public final class Condition {
    private final Signal signal;
    private final String text;
    private final Expression root;
    private final List<CustomRedactionPattern> patterns;

    private Condition(Signal signal, String text) {
        this.signal = signal;
        this.text = text;
        ConditionParser parser = new ConditionParser(signal, text);
        root = parser.parse();
        patterns = parser.patterns();
    }

    /// @throws IllegalArgumentException the message names the error and its place in the text
    public static Condition parse(Signal signal, String text) {
        return new Condition(signal, text);
    }

    /// Tells whether the row that the readers stand at meets the condition. The result belongs to one thread.
    public BooleanSupplier on(OperandReader.Source readers) {
        return root.bind(readers);
    }

    /// Tells whether a row of a batch meets the condition. The result belongs to one thread.
    public IntPredicate on(DecodedBatchRows rows) {
        ColumnOperands columns = new ColumnOperands(rows);
        Expression.Check check = root.bind(columns);
        return row -> {
            columns.moveTo(row);
            return check.run() == Expression.TRUE;
        };
    }

    /// Those of `regexp_matches` and the other functions.
    public List<CustomRedactionPattern> patterns() {
        return patterns;
    }

    /// Whether it has a pattern or a function, which can take long with a long text.
    public boolean mayBeSlow() {
        return !patterns.isEmpty()
                || root.leaves().flatMap(leaf -> leaf.operands().stream()).anyMatch(Operand.Call.class::isInstance);
    }

    /// Its columns, attributes and literals.
    public List<Operand> operands() {
        return root.leaves().flatMap(leaf -> leaf.operands().stream()).flatMap(Operand::leaves).toList();
    }

    /// Whether a test asks for large values of a column: it fails for 0, and has a number of at least this size.
    public boolean asksForAtLeast(String column, double least) {
        OperandValue zero = new OperandValue();
        zero.setDouble(0);
        return root.leaves().anyMatch(leaf -> {
            OperandValue[] values = leaf.operands().stream().flatMap(each -> switch (each) {
                case Operand.Column(String name, _) when name.equals(column) -> Stream.of(zero);
                case Operand.Literal(OperandValue value, ScalarType type) when type.isNumber() -> Stream.of(value);
                case Operand.Column _,Operand.Literal _,Operand.Entry _,Operand.Call _ -> Stream.<OperandValue>empty();
            }).toArray(OperandValue[]::new);
            return values.length == leaf.operands().size() && leaf.test().of(values) == Expression.FALSE
                    && Stream.of(values).anyMatch(value -> value.number() >= least);
        });
    }

    /// The columns of a batch that [#on(DecodedBatchRows)] reads.
    public Set<String> columns() {
        return operands().stream().flatMap(ColumnOperands::columnsOf).collect(Collectors.toSet());
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Condition condition && signal == condition.signal && text.equals(condition.text);
    }

    @Override
    public int hashCode() {
        return text.hashCode();
    }

    /// The condition as it was written.
    @Override
    public String toString() {
        return text;
    }
}
