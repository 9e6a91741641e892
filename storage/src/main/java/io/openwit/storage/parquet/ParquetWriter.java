package io.openwit.storage.parquet;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.github.luben.zstd.ZstdCompressCtx;
import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.read.SealedColumnReader;
import io.openwit.disk.Disk;
import io.openwit.disk.DiskFile;
import io.openwit.model.BatchId;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.parquet.format.ColumnChunk;
import org.apache.parquet.format.ColumnOrder;
import org.apache.parquet.format.FileMetaData;
import org.apache.parquet.format.KeyValue;
import org.apache.parquet.format.PageHeader;
import org.apache.parquet.format.RowGroup;
import org.apache.parquet.format.TypeDefinedOrder;
import org.apache.parquet.format.Util;
import org.jspecify.annotations.Nullable;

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
/// Owned by one thread, which alone writes to the file. [ColumnEncoders] may encode the columns of large row groups,
/// while this thread reads the rows of the next ones.
///
/// Design note: this writer reuses the dictionaries of the sealed rows, so it takes half the CPU time of Arrow's C++
/// writer. The Java interface of that writer also cannot put the list of batches into a file's metadata.
public final class ParquetWriter implements Closeable {
    /// The footer says that the file comes from this writer, and in which version of its layout.
    public static final String CREATED_BY = "OpenWit version 2";

    /// Rows after which a row group should end.
    public static final int GROUP_ROWS = 100_000;

    /// Source: `parquet.thrift`, `FileMetaData.version`.
    private static final int FORMAT_VERSION = 1;

    /// Larger batches, which only other programs send, are encoded in parts of about this size.
    private static final long BYTES_AT_ONCE = 8L << 20;

    /// Most row groups that wait for the encoders while the next one is read. A stop may have to wait for them.
    private static final int MAX_GROUPS_AHEAD = 4;

    private final Disk disk;
    private final Path file;
    private final ParquetSchema schema;
    private final PageWriter out;
    private final Memory memory;
    private final ColumnEncoders encoders;
    private final Deque<Offered> offered = new ArrayDeque<>();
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
        private final IntegersAsValues integers = new IntegersAsValues();
        private final LeafValues values = new LeafValues();

        // Only merges and the threads of the pool need these two, and they call close().
        private @Nullable ColumnPageReader reader;
        private @Nullable ZstdCompressCtx zstd;

        LeafValues values() {
            return values;
        }

        ColumnPageReader reader() {
            reader = reader != null ? reader : new ColumnPageReader();
            return reader;
        }

        byte[] compress(PageHeader header, Bytes content) {
            zstd = zstd != null ? zstd : PageWriter.newCompressor();
            return pages.compress(zstd, header, content);
        }

        /// About its size on the heap. The readers of values have at most twice the size of the values.
        long heldBytes() {
            return columns.heldBytes() + pages.heldBytes() + integers.heldBytes() + 3 * values.heldBytes();
        }

        /// Frees its native memory.
        void close() {
            try (var _ = reader; var _ = zstd) {
                reader = null;
                zstd = null;
            }
        }
    }

    /// A row group whose columns were offered to the encoders, and are not in the file yet.
    ///
    /// @param bytes the compressed size of its source
    /// @param releases free the memory of its rows
    private record Offered(
            RowGroupSource source, long bytes, List<ColumnEncoders.Column> columns, List<Runnable> releases) {}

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

    /// Creates the file, or replaces it. The calling thread encodes all columns.
    public ParquetWriter(Disk disk, Path file, ParquetSchema schema, Memory memory) throws IOException {
        this(disk, file, schema, memory, ColumnEncoders.NONE);
    }

    /// Creates the file, or replaces it.
    public ParquetWriter(Disk disk, Path file, ParquetSchema schema, Memory memory, ColumnEncoders encoders)
            throws IOException {
        this.encoders = encoders;
        this.disk = disk;
        this.file = file;
        this.memory = memory;
        this.schema = schema;
        out = new PageWriter(disk.create(file), memory.pages);
        out.out().write(ParquetFileChecksums.MAGIC);
    }

    /// Writes rows as one row group, in their order. [RowGroupPlanner] chooses them.
    ///
    /// @param slices with at least one row; their batches are borrowed, see [#afterGroups]
    void writeGroup(List<Slice> slices) throws IOException {
        RowGroupExpansion expansion =
                slices.stream().map(Slice::expansion).reduce(RowGroupExpansion.NONE, RowGroupExpansion::plus);
        int allRows = slices.stream().mapToInt(Slice::rows).sum();
        List<Slice> kept = List.copyOf(slices);
        RowGroupSource source = new RowGroupSource(
                allRows, expansion, LeafColumn::hasSealedDictionary, (leaf, its, sink) -> read(kept, leaf, its, sink));
        // An encoder checks its memory between batches, so a large batch would take it far beyond its limit.
        if (slices.stream().anyMatch(slice -> slice.batch.size.openedBytes() > BYTES_AT_ONCE)) {
            writeGroup(source);
        } else {
            offerGroup(source, slices.stream().mapToLong(slice -> slice.batch.columns.sealedBytes()).sum());
        }
    }

    private void read(List<Slice> slices, LeafColumn leaf, Memory its, RowGroupSource.Sink sink) throws IOException {
        for (Slice slice : slices) {
            Batch batch = slice.batch;
            int rowsAtOnce = batch.rowsIn(BYTES_AT_ONCE);
            for (int first = slice.first; first < slice.end; first += rowsAtOnce) {
                int count = Math.min(rowsAtOnce, slice.end - first);
                switch (leaf.content()) {
                    case SEALED -> readSealed(batch, leaf, first, count, its);
                    case BATCH_ID -> its.leaves.repeat(batch.id.toString().getBytes(US_ASCII), count, its.values);
                    case EVENT_TIME -> readEventTimes(batch, first, count, its);
                    case BATCH_DAY -> LakeOnlyColumns.repeat(batch.day, count, its.values);
                }
                sink.take(its.values);
            }
        }
    }

    private void readSealed(Batch batch, LeafColumn leaf, int first, int count, Memory its) {
        its.leaves.read(batch.columns, leaf, first, count, its.values);
        schema.integersOf(leaf).ifPresent(integers -> its.integers.addTo(
                leaf, its.values, into -> its.leaves.read(batch.columns, integers, first, count, into)));
    }

    private void readEventTimes(Batch batch, int first, int count, Memory its) throws IOException {
        its.added.eventTimes(
                schema.signal(), (time, into) -> its.leaves.read(batch.columns, time, first, count, into), count,
                its.values);
    }

    /// Writes a row group on this thread.
    void writeGroup(RowGroupSource source) throws IOException {
        appendOffered();
        append(source, List.of());
        rows += source.rows();
    }

    /// Writes a row group with the help of the encoders. A later call may complete it, and throw its failure.
    ///
    /// @param source several threads read it, until [#finish] or [#close] returns
    /// @param bytes the compressed size of the source
    void offerGroup(RowGroupSource source, long bytes) throws IOException {
        if (offered.isEmpty() && !encoders.takes(source.rows())) {
            writeGroup(source);
            return;
        }
        List<ColumnEncoders.Work> works = schema.leaves()
                .stream().<ColumnEncoders.Work>map(leaf -> (its, pages) -> encode(source, leaf, its, pages))
                .toList();
        offered.add(new Offered(source, bytes, encoders.offer(works), new ArrayList<>()));
        rows += source.rows();
        while (offered.size() > MAX_GROUPS_AHEAD
                || offered.stream().mapToLong(Offered::bytes).sum() > encoders.aheadBytes()) {
            appendOldest();
        }
    }

    /// Runs an action on this thread as soon as no thread reads the row groups so far, also after a failure.
    public void afterGroups(Runnable release) {
        if (offered.isEmpty()) {
            release.run();
        } else {
            offered.getLast().releases.add(release);
        }
    }

    private void appendOffered() throws IOException {
        while (!offered.isEmpty()) {
            appendOldest();
        }
    }

    private void appendOldest() throws IOException {
        // The group stays in the queue until it is written, so that close() finds it after a failure.
        append(offered.getFirst().source, offered.getFirst().columns);
        offered.removeFirst().releases.forEach(Runnable::run);
    }

    /// @param inPool empty if the columns were not offered
    private void append(RowGroupSource source, List<ColumnEncoders.Column> inPool) throws IOException {
        long start = out.position();
        List<ColumnChunk> columns = new ArrayList<>();
        long opened = 0;
        for (LeafColumn leaf : schema.leaves()) {
            Optional<ColumnChunkWriter.Chunk> encoded =
                    inPool.isEmpty() ? Optional.empty() : inPool.get(leaf.number()).appendTo(out);
            ColumnChunkWriter.Chunk chunk = encoded.isPresent() ? encoded.get() : encode(source, leaf, memory, out);
            chunks.add(chunk);
            columns.add(new ColumnChunk(0).setMeta_data(chunk.metadata()));
            opened += chunk.metadata().getTotal_uncompressed_size();
        }
        RowGroup group = new RowGroup(columns, opened, source.rows());
        group.setFile_offset(start).setTotal_compressed_size(out.position() - start);
        group.setOrdinal((short) groups.size());
        source.expansion().writeTo(group);
        groups.add(group);
    }

    private static ColumnChunkWriter.Chunk encode(RowGroupSource source, LeafColumn leaf, Memory its, PageTarget pages)
            throws IOException {
        boolean keepsDictionary = source.expansion().isRepetitive() && source.keepsDictionary().test(leaf);
        ColumnChunkWriter column = new ColumnChunkWriter(leaf, keepsDictionary, pages, its.columns);
        source.columns().read(leaf, its, column::append);
        return column.finish();
    }

    /// Copies a row group of another file byte for byte. The file must have the same columns.
    ///
    /// @param pages memory for a column
    void copyGroup(DiskFile in, Path file, RowGroup original, ColumnPageReader pages) throws IOException {
        appendOffered();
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
        appendOffered();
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
        offered.forEach(group -> group.columns.forEach(ColumnEncoders.Column::cancel));
        offered.forEach(group -> group.releases.forEach(Runnable::run));
        offered.clear();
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
