package io.openwit.storage.lake.maintenance;

import io.openwit.model.Signal;
import io.openwit.storage.files.DroppedDays;
import io.openwit.storage.lake.LakeCommitMarker;
import io.openwit.storage.lake.LakeTable;
import io.openwit.storage.parquet.LakeTableColumns;
import java.io.IOException;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.logging.Logger;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.DeleteFiles;
import org.apache.iceberg.FileScanTask;
import org.apache.iceberg.Table;
import org.apache.iceberg.expressions.Expression;
import org.apache.iceberg.expressions.Expressions;
import org.apache.iceberg.expressions.StrictMetricsEvaluator;
import org.apache.iceberg.io.CloseableIterable;

/// Removes the days that all tenants have dropped from each table. [SnapshotExpiry] deletes the files later. The claims
/// of a day do not name their signals, so they leave the ledger when all tables have dropped that day.
///
/// A file of such a day that is still in the ledger is committed as any other, and a later run removes it. The claims
/// of its day stay until then, so a batch is claimed as long as its rows are stored.
///
/// One tenant with `days: 0` keeps all days in the table. Tenants with fewer days lose their rows earlier, by a rewrite
/// of the files. A file in which another engine has mixed days stays until its last day is dropped.
record LakeDayExpiry(LakeMaintenanceContext context) {
    private static final Logger LOG = Logger.getLogger(LakeDayExpiry.class.getName());

    /// Files that one commit removes. More take several commits in a row.
    private static final int MAX_FILES = 10_000;

    /// @param whole files that have only rows of dropped days
    /// @param hasMixed whether another engine has written a file with dropped and kept days
    private record Found(List<DataFile> whole, boolean hasMixed) {}

    /// Removes some files or some claims.
    ///
    /// @return whether more is due at once
    boolean drop() throws IOException {
        DroppedDays days = context.store().retention.dropped();
        Map<Signal, Long> marks = new EnumMap<>(Signal.class);
        boolean hasRemoved = false;
        boolean hasMixed = false;
        for (Signal signal : Signal.values()) {
            LocalDate firstKept = days.ofTable(signal).firstKeptOfAny();
            if (!firstKept.isAfter(LocalDate.EPOCH)) {
                continue;
            }
            // Rows without a time are stored under 1970-01-01. They have no age, so they are always kept.
            Expression dropped = Expressions.and(
                    Expressions.greaterThan(LakeTableColumns.BATCH_DAY, 0),
                    Expressions.lessThan(LakeTableColumns.BATCH_DAY, Math.toIntExact(firstKept.toEpochDay())));
            LakeTable table = context.load(signal);
            marks.put(signal, table.mark());
            Found found = find(table.iceberg(), dropped);
            hasMixed |= found.hasMixed;
            if (!found.whole.isEmpty()) {
                remove(signal, found, dropped, firstKept);
                hasRemoved = true;
            }
        }
        if (hasRemoved || hasMixed || !days.firstKeptOfAny().isAfter(LocalDate.EPOCH)) {
            return hasRemoved;
        }
        context.checkGoingOn();
        int pages = context.lake().postgres().deleteClaimsBefore(days.firstKeptOfAny(), marks);
        context.metrics().droppedClaims.inc(pages);
        return pages > 0;
    }

    private Found find(Table table, Expression dropped) throws IOException {
        StrictMetricsEvaluator bounds = new StrictMetricsEvaluator(table.schema(), dropped);
        List<DataFile> whole = new ArrayList<>();
        boolean hasMixed = false;
        try (CloseableIterable<FileScanTask> tasks =
                table.newScan().filter(dropped).includeColumnStats(List.of(LakeTableColumns.BATCH_DAY)).planFiles()) {
            for (FileScanTask task : tasks) {
                context.checkGoingOn();
                if (task.residual().op() == Expression.Operation.TRUE || bounds.eval(task.file())) {
                    whole.add(task.file().copyWithoutStats());
                } else {
                    hasMixed = true;
                }
                if (whole.size() == MAX_FILES) {
                    break;
                }
            }
        }
        return new Found(whole, hasMixed);
    }

    private void remove(Signal signal, Found found, Expression dropped, LocalDate firstKept) throws IOException {
        DeleteFiles removal = context.load(signal).iceberg().newDelete();
        if (found.hasMixed || found.whole.size() == MAX_FILES) {
            found.whole.forEach(removal::deleteFile);
        } else {
            // This also removes the delete files of those days.
            removal.deleteFromRowFilter(dropped);
        }
        LakeCommitMarker.draw(context.random()).commit(removal, () -> true);
        context.metrics().droppedFiles.labelValues(signal.label()).inc(found.whole.size());
        LOG.info("days dropped from the lake: table=" + signal.label() + " before=" + firstKept + " files="
                + found.whole.size() + " bytes=" + found.whole.stream().mapToLong(DataFile::fileSizeInBytes).sum());
        context.moveHint(signal);
    }
}
