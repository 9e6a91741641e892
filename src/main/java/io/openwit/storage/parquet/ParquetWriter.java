package io.openwit.storage.parquet;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.openwit.base.disk.Disk;
import io.openwit.base.disk.DiskFile;
import io.openwit.base.model.BatchId;
import io.openwit.wire.columnar.read.SealedColumnReader;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.parquet.format.ColumnChunk;
import org.apache.parquet.format.ColumnOrder;
import org.apache.parquet.format.FileMetaData;
import org.apache.parquet.format.KeyValue;
import org.apache.parquet.format.RowGroup;
import org.apache.parquet.format.TypeDefinedOrder;
import org.apache.parquet.format.Util;

/// Writes a Parquet file with the rows of one signal.
///
/// ```
/// "PAR1"
/// row groups     for each column: the dictionary's page, then data pages (version 1, zstd, with checksums)
/// column indexes with the bounds of each page
/// offset indexes with the place and the first row of each page
/// large pages    their places, and a checksum of all other bytes; see [LargePageChecksums]
/// checksums      of the whole file; see [ParquetFileChecksums]
/// footer         schema, places of everything, bounds of each column, and the caller's metadata
/// footer length u32 │ "PAR1"
/// ```
///
/// Owned by one thread.
public final class ParquetWriter implements Closeable {
    /// The footer says that the file comes from this writer, and in which version of its layout.
    public static final String CREATED_BY = "OpenWit version 2";

    /// Rows after which a row group should end.
    public static final int GROUP_ROWS = 100_000;

    /// Source: `parquet.thrift`, `FileMetaData.version`.
    private static final int FORMAT_VERSION = 1;

    /// Larger batches, which only other programs send, are encoded in parts of about this size.
    private static final long BYTES_AT_ONCE = 8L << 20;

    private final Disk disk;
    private final Path file;
    private final ParquetSchema schema;
    private final PageWriter out;
    private final Memory memory;
    private final List<RowGroup> groups = new ArrayList<>();
    private final List<ColumnChunkWriter.Chunk> chunks = new ArrayList<>();
    private long rows;
    private boolean isFinished;

    /// Memory for one column of a row group. Writers can use it one after another. Not thread-safe.
    public static final class Memory {
        private final ColumnChunkWriter.Memory columns = new ColumnChunkWriter.Memory();
        private final PageWriter.Memory pages = new PageWriter.Memory();
        private final SealedLeafValueReader leaves = new SealedLeafValueReader();
        private final LakeOnlyColumns added = new LakeOnlyColumns();
        private final LeafValues values = new LeafValues();
    }

    /// A batch whose rows are written.
    ///
    /// @param day the UTC day of its newest row
    public record Batch(BatchId id, LocalDate day, SealedColumnReader columns, DictionaryExpandedSize size) {
        /// Number of average rows that have this many bytes after decompression; at least one, and at most all.
        int rowsIn(long bytes) {
            int rows = columns.rows();
            return Math.clamp(rows * bytes / Math.max(1, size.openedBytes()), 1, rows);
        }
    }

    /// Consecutive rows of a batch.
    record Slice(Batch batch, int first, int end) {
        int rows() {
            return end - first;
        }

        RowGroupExpansion expansion() {
            return batch.size.of(first, end);
        }
    }

    /// Creates the file, or replaces it.
    public ParquetWriter(Disk disk, Path file, ParquetSchema schema, Memory memory) throws IOException {
        this.disk = disk;
        this.file = file;
        this.memory = memory;
        this.schema = schema;
        out = new PageWriter(disk.create(file), memory.pages);
        out.out().write(ParquetFileChecksums.MAGIC);
    }

    /// Writes rows as one row group, in their order. [RowGroupPlanner] chooses them.
    ///
    /// @param slices with at least one row
    void writeGroup(List<Slice> slices) throws IOException {
        RowGroupExpansion expansion =
                slices.stream().map(Slice::expansion).reduce(RowGroupExpansion.NONE, RowGroupExpansion::plus);
        int allRows = slices.stream().mapToInt(Slice::rows).sum();
        writeGroup(new RowGroupSource(allRows, expansion, LeafColumn::hasSealedDictionary, (leaf, sink) -> {
            LeafValues values = memory.values;
            for (Slice slice : slices) {
                Batch batch = slice.batch;
                int rowsAtOnce = batch.rowsIn(BYTES_AT_ONCE);
                for (int first = slice.first; first < slice.end; first += rowsAtOnce) {
                    int count = Math.min(rowsAtOnce, slice.end - first);
                    switch (leaf.content()) {
                        case SEALED -> memory.leaves.read(batch.columns, leaf, first, count, values);
                        case BATCH_ID ->
                            memory.leaves.repeat(batch.id.toString().getBytes(US_ASCII), count, values);
                        case EVENT_TIME -> readEventTimes(batch, first, count);
                        case BATCH_DAY -> LakeOnlyColumns.repeat(batch.day, count, values);
                    }
                    sink.take(values);
                }
            }
        }));
    }

    private void readEventTimes(Batch batch, int first, int count) throws IOException {
        memory.added.eventTimes(
                schema.signal(), (time, into) -> memory.leaves.read(batch.columns, time, first, count, into), count,
                memory.values);
    }

    void writeGroup(RowGroupSource source) throws IOException {
        long start = out.position();
        List<ColumnChunk> columns = new ArrayList<>();
        long opened = 0;
        for (LeafColumn leaf : schema.leaves()) {
            boolean keepsDictionary = source.expansion().isRepetitive() && source.keepsDictionary().test(leaf);
            ColumnChunkWriter builder = new ColumnChunkWriter(leaf, keepsDictionary, out, memory.columns);
            source.columns().read(leaf, builder::append);
            ColumnChunkWriter.Chunk chunk = builder.finish();
            chunks.add(chunk);
            columns.add(new ColumnChunk(0).setMeta_data(chunk.metadata()));
            opened += chunk.metadata().getTotal_uncompressed_size();
        }
        RowGroup group = new RowGroup(columns, opened, source.rows());
        group.setFile_offset(start).setTotal_compressed_size(out.position() - start);
        group.setOrdinal((short) groups.size());
        source.expansion().writeTo(group);
        groups.add(group);
        rows += source.rows();
    }

    /// Copies a row group of another file byte for byte. The file must have the same columns.
    ///
    /// @param pages memory for a column
    void copyGroup(DiskFile in, Path file, RowGroup original, ColumnPageReader pages) throws IOException {
        CopiedRowGroup copy = CopiedRowGroup.copy(in, file, original, pages, out);
        copy.group().setOrdinal((short) groups.size());
        groups.add(copy.group());
        chunks.addAll(copy.chunks());
        rows += original.getNum_rows();
    }

    /// Number of rows so far.
    public long rows() {
        return rows;
    }

    /// Writes the footer. The caller must force the file after [#close].
    public ParquetFooter finish(Map<String, String> metadata) throws IOException {
        List<ColumnChunk> columns = groups.stream().flatMap(group -> group.getColumns().stream()).toList();
        for (int i = 0; i < columns.size(); i++) {
            if (chunks.get(i).columnIndex().isSetNull_pages()) {
                long at = out.position();
                Util.writeColumnIndex(chunks.get(i).columnIndex(), out.out());
                columns.get(i).setColumn_index_offset(at).setColumn_index_length((int) (out.position() - at));
            }
        }
        for (int i = 0; i < columns.size(); i++) {
            long at = out.position();
            Util.writeOffsetIndex(chunks.get(i).offsetIndex(), out.out());
            columns.get(i).setOffset_index_offset(at).setOffset_index_length((int) (out.position() - at));
        }
        FileMetaData footer = new FileMetaData(FORMAT_VERSION, schema.elements(), rows, groups);
        footer.setCreated_by(CREATED_BY);
        metadata.forEach((key, value) -> footer.addToKey_value_metadata(new KeyValue(key).setValue(value)));
        schema.leaves()
                .forEach(leaf -> footer.addToColumn_orders(ColumnOrder.TYPE_ORDER(new TypeDefinedOrder())));
        ByteArrayOutputStream encoded = new ByteArrayOutputStream();
        Util.writeFileMetaData(footer, encoded);
        out.out().write(ParquetFileChecksums.encode(out.finishBody(), encoded.toByteArray()));
        isFinished = true;
        return new ParquetFooter(footer, out.position(), true);
    }

    /// Closes the file, and deletes it if it is incomplete. On a full disk it would take the room of others.
    @Override
    public void close() throws IOException {
        boolean isComplete = false;
        try {
            out.close();
            isComplete = isFinished;
        } finally {
            if (!isComplete) {
                disk.delete(file);
            }
        }
    }
}
