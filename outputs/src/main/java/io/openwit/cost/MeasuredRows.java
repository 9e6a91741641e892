package io.openwit.cost;

import io.openwit.archive.scan.ArchiveScan.Part;
import io.openwit.columnar.read.DecodedBatchRows;
import io.openwit.columnar.read.DecodedColumn;
import io.openwit.handoff.select.MinSeverityCondition;
import io.openwit.model.Signal;
import io.openwit.rules.condition.Condition;
import io.openwit.rules.condition.OperandValue;
import io.openwit.rules.condition.ValueExpression;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;

/// Opened rows of the archive, with their sizes.
///
/// A resource counts once for the consecutive rows that share it. A vendor that counts the resource again for each row
/// can bill four times as many bytes for the logs of a JVM.
///
/// @param counted the rows that count
/// @param sizes the bytes of each of these as OTLP
/// @param errors the error logs and failed spans
record MeasuredRows(DecodedBatchRows rows, List<Part> parts, BitSet counted, int[] sizes, BitSet errors) {
    /// Source: OpenTelemetry logs data model, "Error Semantics"; `Status.StatusCode`.
    private static final int ERROR_SEVERITY = 17;
    private static final int ERROR_STATUS = 2;

    /// The tags and lengths of a short attribute.
    private static final int ATTRIBUTE_BYTES = 8;

    private static final ValueExpression PATTERN = ValueExpression.parse(Signal.LOGS, "log_pattern(body)");

    static MeasuredRows of(DecodedBatchRows rows, List<Part> parts, BitSet counted, int[] sizes) {
        BitSet errors = new BitSet();
        IntPredicate isError = switch (rows.signal()) {
            case LOGS -> {
                IntUnaryOperator severity = MinSeverityCondition.severities(rows);
                yield row -> severity.applyAsInt(row) >= ERROR_SEVERITY;
            }
            case TRACES -> {
                DecodedColumn status = rows.column("status_code");
                yield row -> !status.isNull(row) && status.number(row) == ERROR_STATUS;
            }
            case METRICS -> _ -> false;
        };
        counted.stream().filter(isError).forEach(errors::set);
        return new MeasuredRows(rows, parts, counted, sizes, errors);
    }

    long bytes() {
        return counted.stream().mapToLong(row -> sizes[row]).sum();
    }

    /// Some of these rows, with other sizes.
    MeasuredRows only(BitSet some, int[] theirSizes) {
        return new MeasuredRows(rows, parts, some, theirSizes, errors);
    }

    MeasuredRows meeting(Condition condition) {
        BitSet some = new BitSet();
        counted.stream().filter(condition.on(rows)).forEach(some::set);
        return only(some, sizes);
    }

    /// Adds each row to the line of its log pattern, or else of its name.
    void countByKind(LargestKeys keys) {
        if (rows.signal() != Signal.LOGS) {
            countBy(rows.column("name"), keys);
            return;
        }
        IntFunction<OperandValue> patterns = PATTERN.on(rows);
        for (int row = counted.nextSetBit(0); row >= 0; row = counted.nextSetBit(row + 1)) {
            keys.of(patterns.apply(row)).add(this, row);
        }
        keys.prune();
    }

    /// Adds each attribute of each row to the line of its key.
    void countKeys(LargestKeys keys) {
        DecodedColumn attributes = rows.column("attributes");
        IntFunction<LargestKeys.Entry> entries = keys.of(attributes.keys());
        counted.stream().forEach(row -> countKeys(attributes, row, 1, entries));
        keys.prune();
    }

    /// Adds the attributes of the resources. Consecutive rows of a batch share the bytes of one resource.
    void countResourceKeys(LargestKeys keys) {
        DecodedColumn resources = rows.column("resource");
        IntFunction<LargestKeys.Entry> entries = keys.of(resources.keys());
        for (Part part : parts) {
            int[] own = part.among(counted).stream().toArray();
            for (int first = 0, end = 0; first < own.length; first = end) {
                while (end < own.length && resources.same(own[first], own[end])) {
                    end++;
                }
                countKeys(resources, own[first], end - first, entries);
            }
        }
        keys.prune();
    }

    /// A number counts with the length of its digits.
    private static void countKeys(DecodedColumn map, int row, int sharing, IntFunction<LargestKeys.Entry> entries) {
        DecodedColumn names = map.keys();
        DecodedColumn values = map.mapValues();
        for (int at = map.first(row); at < map.end(row); at++) {
            LargestKeys.Entry entry = entries.apply(at);
            entry.rows += sharing;
            entry.values++;
            entry.bytes += ATTRIBUTE_BYTES + names.length(at) + (values.isNull(at) ? 0 : values.length(at));
        }
    }

    /// Adds each row to the line of its text in a column.
    void countBy(DecodedColumn column, LargestKeys keys) {
        IntFunction<LargestKeys.Entry> entries = keys.of(column);
        for (int row = counted.nextSetBit(0); row >= 0; row = counted.nextSetBit(row + 1)) {
            entries.apply(row).add(this, row);
        }
        keys.prune();
    }
}
