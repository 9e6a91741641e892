package io.openwit.storage.parquet;

import io.openwit.disk.Disk;
import io.openwit.disk.DiskFile;
import io.openwit.model.Signal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.apache.parquet.format.ColumnChunk;
import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.RowGroup;
import org.apache.parquet.format.Type;

/// Looks for words in the text pages of a Parquet file, without decoding rows. That takes a fraction of a query's time.
///
/// Storage skips a file if one of the words occurs nowhere in it, so common words rule out few files. Storage skips
/// nothing for a tenant in a lake, or for a file whose rows are late by more than a slice of the search; a rare word
/// then takes two to four times as long.
///
/// @param fromNanos the first time of the rows that count, and `toNanos` the last
/// @param hasTime asked before each row group
public record ParquetWordSearch(List<CaselessWord> words, Signal signal, long fromNanos, long toNanos,
        BooleanSupplier hasTime) {
    /// The heap for a compressed chunk, and again for an opened page.
    private static final int MAX_BYTES = 16 << 20;

    /// False only if no row of the time has all words in its texts. Ids do not count as texts.
    ///
    /// @throws IOException the file is damaged, or has a page that this class does not read
    public boolean mayMatch(Disk disk, Path file) throws IOException {
        try (DiskFile in = disk.openForReading(file); ColumnPageReader pages = new ColumnPageReader()) {
            ParquetFooter footer = ParquetFooter.read(in, file);
            if (!footer.hasChecksums()) {
                return true;
            }
            List<RowGroup> groups = footer.content().getRow_groups().stream()
                    .filter(group -> timesOf(group).meets(fromNanos, toNanos)).toList();
            // A very late row puts its group into many slices of a search. The engine reads little more than its times.
            if (groups.stream().map(this::timesOf)
                    .anyMatch(times -> times.first() < fromNanos && times.last() > toNanos)) {
                return true;
            }
            for (RowGroup group : groups) {
                if (!hasTime.getAsBoolean() || mayMatch(group, in, file, pages)) {
                    return true;
                }
            }
            return false;
        }
    }

    private ParquetTimeRanges.Range timesOf(RowGroup group) {
        RowTimeColumns columns = RowTimeColumns.of(signal);
        Map<String, ParquetTimeRanges.Range> ranges = new HashMap<>();
        for (String column : List.of(columns.own(), columns.instead())) {
            ColumnBounds.of(List.of(group), column)
                    .or(() -> ColumnBounds.of(List.of(group), column + LakeTableColumns.NANOS_SUFFIX))
                    .ifPresent(bounds -> ranges.put(column, ParquetTimeRanges.Range.of(bounds)));
        }
        return new ParquetTimeRanges(true, ranges).ofRows(signal);
    }

    private boolean mayMatch(RowGroup group, DiskFile in, Path file, ColumnPageReader pages) throws IOException {
        List<CaselessWord> missing = new ArrayList<>(words);
        for (ColumnChunk chunk : group.getColumns()) {
            ColumnMetaData column = chunk.getMeta_data();
            if (column.getType() != Type.BYTE_ARRAY || column.getPath_in_schema().getLast().endsWith("_id")) {
                continue;
            }
            if (missing.isEmpty() || column.getTotal_compressed_size() > MAX_BYTES) {
                return true;
            }
            pages.open(in, file, column);
            while (!missing.isEmpty() && pages.nextWithValues(MAX_BYTES)) {
                missing.removeIf(word -> word.mayBeIn(pages.page, pages.from, pages.end));
            }
        }
        return missing.isEmpty();
    }
}
