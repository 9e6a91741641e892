package io.openwit.storage.parquet;

import io.openwit.base.disk.DamagedFileException;
import io.openwit.wire.columnar.bytes.LittleEndian;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.FileMetaData;
import org.apache.parquet.format.LogicalType;
import org.apache.parquet.format.RowGroup;
import org.apache.parquet.format.SchemaElement;
import org.apache.parquet.format.Statistics;
import org.jspecify.annotations.Nullable;

/// What the metadata of a Parquet file says about its times.
///
/// @param zoned whether the times have a zone, which is UTC. Times in the files of earlier releases are UTC without a
///     zone.
/// @param ranges the values of each time column. Columns without statistics are missing, and those inside lists.
public record FileTimes(boolean zoned, Map<String, Range> ranges) {
    public FileTimes {
        ranges = Map.copyOf(ranges);
    }

    /// The values of a column, in nanoseconds since 1970.
    ///
    /// @param first the earliest value; greater than `last` if there is no value
    /// @param complete whether each row has a value
    public record Range(long first, long last, boolean complete) {
        private static final Range OF_NO_ROWS = new Range(Long.MAX_VALUE, Long.MIN_VALUE, true);

        /// Whether a value may be in this period, which includes its ends.
        public boolean meets(long from, long to) {
            return first <= last && first <= to && last >= from;
        }

        /// Whether no value is outside of this period, which includes its ends.
        public boolean isWithin(long from, long to) {
            return first > last || first >= from && last <= to;
        }

        private Range and(Range other) {
            return new Range(Math.min(first, other.first), Math.max(last, other.last), complete && other.complete);
        }
    }

    /// @param file names the file in messages
    /// @throws IOException the metadata is incomplete
    public static FileTimes of(Path file, ParquetFooter footer) throws IOException {
        try {
            return of(footer.content());
        } catch (RuntimeException e) {
            // The library leaves missing parts null.
            throw new DamagedFileException(file + " has incomplete metadata: " + e, e);
        }
    }

    private static FileTimes of(FileMetaData metadata) {
        // The columns of a row group are the leaves of the schema, in the same order.
        List<SchemaElement> leaves = metadata.getSchema().stream()
                .filter(element -> !element.isSetNum_children())
                .toList();
        boolean zoned = false;
        Map<String, Range> ranges = new HashMap<>();
        for (int i = 0; i < leaves.size(); i++) {
            LogicalType type = leaves.get(i).getLogicalType();
            if (type == null || !type.isSetTIMESTAMP()) {
                continue;
            }
            zoned |= type.getTIMESTAMP().isIsAdjustedToUTC();
            Range range = type.getTIMESTAMP().getUnit().isSetNANOS() ? range(metadata.getRow_groups(), i) : null;
            if (range != null) {
                ranges.put(leaves.get(i).getName(), range);
            }
        }
        return new FileTimes(zoned, ranges);
    }

    private static @Nullable Range range(List<RowGroup> groups, int column) {
        Range all = Range.OF_NO_ROWS;
        for (RowGroup group : groups) {
            ColumnMetaData values = group.getColumns().get(column).getMeta_data();
            Range range = values.getPath_in_schema().size() == 1 ? range(values) : null;
            if (range == null) {
                return null;
            }
            all = all.and(range);
        }
        return all;
    }

    private static @Nullable Range range(ColumnMetaData values) {
        Statistics statistics = values.getStatistics();
        if (statistics == null) {
            return null;
        }
        if (statistics.isSetNull_count() && statistics.getNull_count() == values.getNum_values()) {
            return new Range(Long.MAX_VALUE, Long.MIN_VALUE, values.getNum_values() == 0);
        }
        byte[] first = statistics.getMin_value();
        byte[] last = statistics.getMax_value();
        if (first == null || last == null || first.length != Long.BYTES || last.length != Long.BYTES) {
            return null;
        }
        boolean complete = statistics.isSetNull_count() && statistics.getNull_count() == 0;
        return new Range(LittleEndian.getLong(first, 0), LittleEndian.getLong(last, 0), complete);
    }
}
