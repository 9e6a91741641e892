package io.openwit.rules;

import com.google.common.collect.Maps;
import io.openwit.model.Signal;
import io.openwit.rules.condition.Condition;
import io.openwit.rules.condition.ValueExpression;
import io.openwit.rules.redact.CustomRedactionPattern;
import java.time.ZoneId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;

/// The rules that take a row as a whole: `parse`, `discard` and `set`, in this order. They run before the schema and
/// the rules for keys.
///
/// `discard` does not apply again to a dead letter that was kept under `drop`, `hash` or `redact`. In `set`, an
/// expression of an entry without a signal must fit all three signals, and an empty result removes a name.
public record RowShaping(List<ParseRule> parse, List<DiscardRule> discard, List<SetRule> set) {
    public static final RowShaping NONE = new RowShaping(List.of(), List.of(), List.of());

    /// Each of the three lists has at most so many rules. A `long` has a bit for each.
    public static final int MAX_RULES = Long.SIZE;

    /// These rules of `set`, and no others.
    public static RowShaping ofSet(List<SetRule> set) {
        return new RowShaping(List.of(), List.of(), set);
    }

    /// The rows to which a rule applies.
    ///
    /// @param signal empty for all signals
    /// @param where of that signal; empty for all rows
    public record Rows(Optional<Signal> signal, Optional<Condition> where) {
        boolean areOf(Signal other) {
            return signal.isEmpty() || signal.get() == other;
        }

        private Map<String, Object> written() {
            Map<String, Object> fields = new LinkedHashMap<>();
            signal.ifPresent(own -> fields.put("signal", own.label()));
            where.ifPresent(own -> fields.put("where", own.toString()));
            return fields;
        }
    }

    /// The readers that `parse` tries on a body.
    public enum Format {
        AUTO,
        JSON,
        LOGFMT,
        TEXT
    }

    /// The `format` of an entry of `parse`.
    ///
    /// @param readers in the order in which they are tried; without [Format#AUTO]
    /// @param written a name, or a list of names
    public record Formats(List<Format> readers, Object written) {
        public static final Formats AUTO = new Formats(List.of(Format.JSON, Format.LOGFMT, Format.TEXT), "auto");

        public static Formats of(Format one) {
            return one == Format.AUTO ? AUTO : new Formats(List.of(one), one.name().toLowerCase(Locale.ROOT));
        }

        public static Formats ofList(List<Format> readers) {
            return new Formats(readers, readers.stream().map(reader -> of(reader).written).toList());
        }
    }

    /// An entry of one of the lists.
    public sealed interface Rule {
        Rows rows();

        /// Names the entry in metrics and messages.
        String label();

        default List<CustomRedactionPattern> patterns() {
            return rows().where().map(Condition::patterns).orElse(List.of());
        }

        /// The fields of the entry in the configuration. Each value is a text, a list, or a map of such values.
        Map<String, Object> written();
    }

    /// @param number its place in the list, from 1
    /// @param pattern with named groups; it takes the place of `format`
    /// @param zone of the times that name none; empty for UTC
    public record ParseRule(
            int number, Rows rows, Formats format, Optional<CustomRedactionPattern> pattern,
            Optional<ZoneId> zone) implements Rule {
        @Override
        public String label() {
            return "parse entry " + number;
        }

        @Override
        public List<CustomRedactionPattern> patterns() {
            return Stream.concat(Rule.super.patterns().stream(), pattern.stream()).toList();
        }

        @Override
        public Map<String, Object> written() {
            Map<String, Object> fields = rows.written();
            pattern.ifPresentOrElse(
                    own -> fields.put("pattern", own.written()),
                    () -> fields.put("format", format.written()));
            zone.ifPresent(own -> fields.put("zone", own.getId()));
            return fields;
        }
    }

    public record DiscardRule(String name, Rows rows) implements Rule {
        @Override
        public String label() {
            return "discard " + name;
        }

        @Override
        public Map<String, Object> written() {
            Map<String, Object> fields = new LinkedHashMap<>(Map.of("name", name));
            fields.putAll(rows.written());
            return fields;
        }
    }

    /// What `set` gives a key or a column.
    public sealed interface SetValue {
        record Constant(String text) implements SetValue {}

        /// @param bySignal for each signal of the entry
        record Computed(String sql, Map<Signal, ValueExpression> bySignal) implements SetValue {}

        private Object written() {
            return switch (this) {
                case Constant constant -> constant.text;
                case Computed computed -> Map.of("sql", computed.sql);
            };
        }
    }

    /// @param number its place in the list, from 1
    /// @param columns at most the [#columnOf] its signal
    public record SetRule(
            int number, Rows rows, SortedMap<String, SetValue> resource, SortedMap<String, SetValue> attributes,
            SortedMap<String, SetValue> columns, boolean overwrite) implements Rule {
        /// The one column that `set` can replace.
        public static String columnOf(Signal signal) {
            return signal == Signal.LOGS ? "severity_text" : "name";
        }

        @Override
        public String label() {
            return "set entry " + number;
        }

        public List<ValueExpression> expressions() {
            return Stream.of(resource, attributes, columns).flatMap(part -> part.values().stream())
                    .flatMap(value -> value instanceof SetValue.Computed computed
                            ? computed.bySignal.values().stream().limit(1)
                            : Stream.empty())
                    .toList();
        }

        /// Whether it only adds constant attributes.
        public boolean isConstant() {
            return columns.isEmpty() && expressions().isEmpty();
        }

        @Override
        public List<CustomRedactionPattern> patterns() {
            return Stream.concat(Rule.super.patterns().stream(),
                    expressions().stream().flatMap(each -> each.patterns().stream())).toList();
        }

        @Override
        public Map<String, Object> written() {
            Map<String, Object> fields = rows.written();
            fields.put("resource", Maps.transformValues(resource, SetValue::written));
            fields.put("attributes", Maps.transformValues(attributes, SetValue::written));
            if (!columns.isEmpty()) {
                fields.put("columns", Maps.transformValues(columns, SetValue::written));
            }
            fields.put("overwrite", Boolean.toString(overwrite));
            return fields;
        }
    }

    /// In the order in which they run.
    public List<Rule> all() {
        return Stream.of(parse, discard, set).<Rule>flatMap(List::stream).toList();
    }

    /// The rules that can apply to rows of a signal.
    public RowShaping of(Signal signal) {
        return new RowShaping(
                parse.stream().filter(rule -> rule.rows.areOf(signal)).toList(),
                discard.stream().filter(rule -> rule.rows.areOf(signal)).toList(),
                set.stream().filter(rule -> rule.rows.areOf(signal)).toList());
    }
}
