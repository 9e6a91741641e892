package io.openwit.storage.sql;

import static io.openwit.storage.sql.SqlTree.folded;

import io.openwit.columnar.ArrowSchemas;
import io.openwit.model.Signal;
import io.openwit.rules.condition.Operand;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.vector.types.pojo.ArrowType;
import org.apache.arrow.vector.types.pojo.Field;

/// What [SqlRewriter] knows about the values of an expression, without asking the engine.
sealed interface SqlExpressionType {
    /// A type without details. Values that meet in one expression have the last of their types, in this order.
    enum Plain implements SqlExpressionType {
        /// The rewriter leaves such values to the engine.
        UNKNOWN,
        /// `columns(…)` that may select columns of different types.
        MIXED,
        /// A part of a JSON text. It is compared with numbers as a text is.
        JSON,
        TEXT,
        /// A text that is the value of an attribute, or a field that `->>` has read. See [SqlOrderRewriter].
        ATTRIBUTE,
        /// Bytes that the query makes, as with `unhex`.
        BYTES,
        NUMBER,
        /// The difference of two times.
        INTERVAL,
        /// A time without a date, as from a cast to `time`.
        TIME_OF_DAY,
        /// A time without a zone that the query contains. It is UTC, unless `at time zone` follows.
        WRITTEN_TIME,
        /// A point in time, as UTC.
        UTC
    }

    /// A local time that `at time zone` returned.
    ///
    /// @param zone empty if the zone is not a literal
    record Local(String zone) implements SqlExpressionType {}

    /// The id of a trace or span.
    sealed interface AnyId extends SqlExpressionType {
        /// The length of a part of an id, or of several ids in a row. Texts get no leading zeros for these.
        int ANY_LENGTH = 0;

        /// Its length in hex.
        int digits();
    }

    /// An id as the views have it.
    record IdBytes(int digits) implements AnyId {}

    /// The hex digits of an id, or the text that stands in for it, as from `coalesce(trace_id, 'none')`.
    record IdText(int digits) implements AnyId {}

    record ListOf(SqlExpressionType element) implements SqlExpressionType {}

    /// A map whose keys are texts. If its values are texts too, it is a map of attributes.
    record MapOf(SqlExpressionType value) implements SqlExpressionType {
        public MapOf {
            value = value == Plain.TEXT ? Plain.ATTRIBUTE : value;
        }
    }

    /// A struct, or the row of a table.
    ///
    /// @param inOrder whether the members are complete and in the engine's order, so that their positions can be used
    record Row(List<Member> members, boolean inOrder) implements SqlExpressionType {
        static final Row UNKNOWN = new Row(List.of(), false);

        Optional<SqlExpressionType> find(String name) {
            String wanted = folded(name);
            return members.stream()
                    .filter(member -> member.name().equals(wanted))
                    .map(Member::type)
                    .findFirst();
        }

        /// @param position counted from 0
        SqlExpressionType at(int position) {
            return inOrder && position >= 0 && position < members.size()
                    ? members.get(position).type()
                    : Plain.UNKNOWN;
        }

        /// The row with other names for its first members, as in `t(a, b)`.
        Row renamed(List<String> names) {
            List<Member> renamed = new ArrayList<>();
            for (String name : names) {
                renamed.add(new Member(name, at(renamed.size())));
            }
            renamed.addAll(members.subList(inOrder ? Math.min(names.size(), members.size()) : 0, members.size()));
            return new Row(renamed, inOrder);
        }
    }

    /// A column or a member of a struct. Its name is folded to lower case.
    record Member(String name, SqlExpressionType type) {
        public Member {
            name = folded(name);
        }
    }

    /// The columns of the view that has the name of a table in `from`.
    static Optional<Row> ofView(SqlTree.Node table) {
        return SqlTree.viewOf(table).map(signal -> IncreasesView.isNamedBy(table) ? IncreasesView.COLUMNS : of(signal));
    }

    /// The columns of a signal's view.
    static Row of(Signal signal) {
        List<Member> columns = new ArrayList<>(row(ArrowSchemas.of(signal).getFields()).members());
        columns.add(new Member("batch_id", Plain.TEXT));
        if (signal == Signal.LOGS) {
            columns.add(new Member(ParquetViewSqlBuilder.EVENT_TIME, Plain.UTC));
        }
        if (signal == Signal.TRACES) {
            columns.add(new Member(Operand.Column.DURATION, Plain.NUMBER));
            Operand.Column.OF_EXCEPTION.forEach(name -> columns.add(new Member(name, Plain.TEXT)));
        }
        return new Row(columns, true);
    }

    private static Row row(List<Field> fields) {
        return new Row(fields.stream().map(field -> new Member(field.getName(), of(field))).toList(), true);
    }

    private static SqlExpressionType of(Field field) {
        return switch (field.getType()) {
            case ArrowType.Utf8 _ -> Plain.TEXT;
            case ArrowType.Int _, ArrowType.FloatingPoint _ -> Plain.NUMBER;
            case ArrowType.Timestamp _ -> Plain.UTC;
            case ArrowType.FixedSizeBinary bytes -> new IdBytes(2 * bytes.getByteWidth());
            case ArrowType.Map _ -> new MapOf(Plain.TEXT);
            case ArrowType.List _ -> new ListOf(of(field.getChildren().getFirst()));
            case ArrowType.Struct _ -> row(field.getChildren());
            default -> Plain.UNKNOWN;
        };
    }

    /// The type of an expression that returns a value of this type or of the other one.
    default SqlExpressionType or(SqlExpressionType other) {
        if (this instanceof ListOf(SqlExpressionType one) && other instanceof ListOf(SqlExpressionType two)) {
            return new ListOf(one.or(two));
        }
        if (this instanceof AnyId one && other instanceof AnyId two) {
            // A text that is too long for the shorter id is read as the longer one.
            return one.digits() <= two.digits() ? one : two;
        }
        if (this instanceof Plain one) {
            return other instanceof Plain two && one.compareTo(two) > 0 ? one : other;
        }
        return this;
    }

    default boolean isText() {
        return this == Plain.TEXT || this == Plain.ATTRIBUTE;
    }

    default boolean ordersAsNumber() {
        return this == Plain.ATTRIBUTE || this == Plain.JSON;
    }

    default boolean isTime() {
        return this == Plain.WRITTEN_TIME || this == Plain.UTC || this instanceof Local;
    }

    /// The type of `x[…]`.
    default SqlExpressionType item() {
        return switch (this) {
            case ListOf(SqlExpressionType element) -> element;
            case MapOf(SqlExpressionType value) -> value;
            case Plain plain -> plain.isText() || plain == Plain.JSON || plain.isTime() ? plain : Plain.UNKNOWN;
            case Local local -> local;
            case AnyId _, Row _ -> Plain.UNKNOWN;
        };
    }

    /// The type of `x.name`. If the type of `x` is not known, the names of the views' times, ids and maps decide.
    default SqlExpressionType member(String name) {
        return switch (this) {
            case Row row -> row.find(name).orElse(Plain.UNKNOWN);
            case MapOf(SqlExpressionType value) -> value;
            case Plain plain when plain == Plain.JSON -> plain;
            case Plain plain when plain == Plain.UNKNOWN ->
                of(Signal.TRACES)
                        .find(name)
                        .or(() -> of(Signal.LOGS).find(name))
                        .filter(type -> type != Plain.TEXT && type != Plain.NUMBER)
                        .orElse(Plain.UNKNOWN);
            case Plain _, Local _, AnyId _, ListOf _ -> Plain.UNKNOWN;
        };
    }
}
