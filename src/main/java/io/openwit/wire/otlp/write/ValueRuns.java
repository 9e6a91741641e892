package io.openwit.wire.otlp.write;

import io.openwit.wire.columnar.read.OpenedColumn;
import java.util.List;

/// Finds where the values of some columns change, such as those of the resource. Not thread-safe.
///
/// Design note: most rows have the resource of the row before them. Comparing the columns row by row would take as
/// long as writing several attributes, so each column looks ahead for its next change.
final class ValueRuns {
    /// Limits the work that is lost when one part of a map stays the same and another part changes with each row.
    private static final int LOOK_AHEAD_ROWS = 64;

    private final OpenedColumn[] columns;

    /// For each column: the rows from the last call up to before this one are equal.
    private final int[] ends;

    /// The smallest of [#ends].
    private int end;

    ValueRuns(List<OpenedColumn> shared) {
        columns = shared.toArray(OpenedColumn[]::new);
        ends = new int[columns.length];
    }

    /// Whether a row has other values than the row before it. Called for each written row, in ascending order.
    ///
    /// @param before the row of the last call; negative in the first call
    boolean changes(int before, int row) {
        if (before >= 0 && row < end) {
            return false;
        }
        boolean changes = before < 0;
        end = Integer.MAX_VALUE;
        for (int i = 0; i < columns.length; i++) {
            if (before < 0 || row >= ends[i]) {
                OpenedColumn column = columns[i];
                changes = changes || !column.same(before, row);
                ends[i] = column.endOfRun(row, Math.min(row + LOOK_AHEAD_ROWS, column.count()));
            }
            end = Math.min(end, ends[i]);
        }
        return changes;
    }
}
