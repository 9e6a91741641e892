package io.openwit.storage.parquet;

import io.openwit.columnar.StringDictionary;
import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.bytes.LittleEndian;
import io.openwit.storage.parquet.LeafValues.Place;
import io.openwit.storage.parquet.PageWriter.Written;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.apache.parquet.format.BoundaryOrder;
import org.apache.parquet.format.ColumnIndex;
import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.CompressionCodec;
import org.apache.parquet.format.DataPageHeader;
import org.apache.parquet.format.DictionaryPageHeader;
import org.apache.parquet.format.Encoding;
import org.apache.parquet.format.OffsetIndex;
import org.apache.parquet.format.PageEncodingStats;
import org.apache.parquet.format.PageHeader;
import org.apache.parquet.format.PageLocation;
import org.apache.parquet.format.PageType;
import org.apache.parquet.format.Statistics;

/// Writes the values of one column in a row group: its column chunk.
///
/// Texts and ids begin with a dictionary, as long as it pays. Its page comes first in the file, so the ids wait in
/// memory until all values are there, or the dictionary becomes too large. Everything else is written page by page. Not
/// thread-safe.
///
/// A column never returns to its dictionary, because readers do not expect that. So the caller says in advance whether
/// the values are so repetitive that they must stay in it.
///
/// Dictionary ids take whole bytes, because zstd compresses bit-packed ids less well. Random ids have no bounds, which
/// would exclude nothing.
final class ColumnChunkWriter {
    /// A page ends with the first batch that reaches this number of rows.
    private static final int PAGE_ROWS = 20_000;

    /// A page of texts ends with the first row that reaches this size, and a page of numbers with the first batch.
    private static final int PAGE_BYTES = 1 << 20;

    /// The dictionary is left when it is larger, or when it has more than half as many entries as there are values.
    private static final int MAX_DICTIONARY_BYTES = 8 << 20;

    /// The dictionary is left when it has more texts. Each needs about 70 bytes of memory besides its characters.
    private static final int MAX_DICTIONARY_TEXTS = 1 << 18;

    /// A dictionary that is kept beyond [#MAX_DICTIONARY_TEXTS] takes shorter texts without a look-up, which needs a
    /// third of the memory.
    private static final int SHORT_TEXT_BYTES = 64;

    private static final int MIN_VALUES_JUDGED = 4096;
    private static final int UNUSED = -1;

    private final LeafColumn leaf;
    private final PageTarget out;
    private final Memory memory;
    private final StringDictionary dictionary;
    private final Bytes page;
    private final boolean keepsDictionary;
    private boolean usesDictionary;
    private final List<Page> waiting = new ArrayList<>();

    // What is not written yet.
    private int slots;
    private int values;
    private final Bytes plain;

    // The page that is being filled.
    private int pageRows;
    private int pageSlots;
    private int pageValues;
    private MinMaxStatistics pageBounds;
    private int pagesBegun = 1;

    // The whole column.
    private final ColumnMetaData metadata = new ColumnMetaData();
    private final ColumnIndex columnIndex =
            new ColumnIndex(new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), BoundaryOrder.UNORDERED);
    private final OffsetIndex offsetIndex = new OffsetIndex(new ArrayList<>());
    private final MinMaxStatistics bounds;

    /// Number of data pages.
    private final Map<Encoding, Integer> pages = new EnumMap<>(Encoding.class);

    private long rowsWritten;
    private long nulls;

    /// Memory that one column uses after another. Not thread-safe.
    static final class Memory {
        private final StringDictionary texts = StringDictionary.ofTexts();
        private final StringDictionary binaries = StringDictionary.ofBytes();
        private final Bytes page = new Bytes(0);
        private final Bytes plain = new Bytes(0);
        private byte[] definitions = {};
        private byte[] repetitions = {};
        private int[] ids = {};

        /// For each text of a batch its number in the dictionary, or [ColumnChunkWriter#UNUSED].
        private int[] numbers = {};

        /// For each entry of the dictionary, the last page whose bounds include it.
        private int[] boundedIn = {};

        long heldBytes() {
            return texts.heldBytes() + binaries.heldBytes() + page.array().length + plain.array().length
                    + definitions.length + repetitions.length
                    + ((long) ids.length + numbers.length + boundedIn.length) * Integer.BYTES;
        }
    }

    /// A page whose ids wait for the dictionary.
    private record Page(int rows, int slots, int values, MinMaxStatistics bounds) {}

    /// A finished column.
    ///
    /// @param columnIndex without pages if the column has no bounds
    record Chunk(ColumnMetaData metadata, ColumnIndex columnIndex, OffsetIndex offsetIndex) {}

    /// @param keepsDictionary whether the dictionary is never left
    ColumnChunkWriter(LeafColumn leaf, boolean keepsDictionary, PageTarget out, Memory memory) {
        this.leaf = leaf;
        this.keepsDictionary = keepsDictionary;
        this.out = out;
        this.memory = memory;
        dictionary = leaf.kind() == LeafColumn.Kind.FIXED ? memory.binaries : memory.texts;
        // Only the entries of the last column are set, so that a small file costs little after a large one.
        Arrays.fill(memory.boundedIn, 0, Math.min(dictionary.size(), memory.boundedIn.length), 0);
        dictionary.reset();
        page = memory.page;
        plain = memory.plain;
        plain.truncate(0);
        usesDictionary = leaf.isText() || leaf.kind() == LeafColumn.Kind.FIXED;
        pageBounds = new MinMaxStatistics(leaf);
        bounds = new MinMaxStatistics(leaf);
        columnIndex.setNull_counts(new ArrayList<>());
        metadata.setType(leaf.type()).setPath_in_schema(leaf.path()).setCodec(CompressionCodec.ZSTD);
    }

    private void beginPage() {
        pageRows = 0;
        pageSlots = 0;
        pageValues = 0;
        pageBounds = new MinMaxStatistics(leaf);
        pagesBegun++;
    }

    /// Adds the values of the next rows.
    void append(LeafValues next) throws IOException {
        Place from = Place.START;
        while (from.rows() < next.rows) {
            out.checkRoom();
            Place to;
            if (usesDictionary) {
                to = appendIds(next);
            } else if (leaf.isText()) {
                to = appendTexts(next, from);
            } else {
                to = appendNumbers(next, from);
            }
            appendLevels(next, from, to);
            if (usesDictionary && (isDictionaryFull() || isDictionaryWasteful())) {
                endPage();
                writeWaiting();
                usesDictionary = false;
            } else if (pageRows >= PAGE_ROWS || plain.size() >= PAGE_BYTES) {
                endPage();
            }
            from = to;
        }
    }

    private boolean isDictionaryFull() {
        return !keepsDictionary
                && (dictionary.texts().size() > MAX_DICTIONARY_BYTES || dictionary.size() > MAX_DICTIONARY_TEXTS);
    }

    private boolean isDictionaryWasteful() {
        return !keepsDictionary && values >= MIN_VALUES_JUDGED && dictionary.size() > values / 2;
    }

    private void appendLevels(LeafValues next, Place from, Place to) {
        int moreSlots = to.slots() - from.slots();
        int moreValues = to.values() - from.values();
        if (leaf.maxDefinition() > 0) {
            memory.definitions = appended(memory.definitions, next.definitions, from.slots(), moreSlots);
        }
        if (leaf.maxRepetition() > 0) {
            memory.repetitions = appended(memory.repetitions, next.repetitions, from.slots(), moreSlots);
        }
        slots += moreSlots;
        values += moreValues;
        pageSlots += moreSlots;
        pageRows += to.rows() - from.rows();
        pageValues += moreValues;
        nulls += moreSlots - moreValues;
    }

    private byte[] appended(byte[] levels, byte[] more, int from, int count) {
        byte[] all = levels.length >= slots + count + Bytes.SLACK
                ? levels
                : Arrays.copyOf(levels, Math.max(slots + count, levels.length * 2) + Bytes.SLACK);
        System.arraycopy(more, from, all, slots, count);
        return all;
    }

    /// Enters values from the first one on.
    ///
    /// @return their end, or that of the row with which the dictionary became full
    private Place appendIds(LeafValues next) {
        if (memory.ids.length < values + next.count) {
            memory.ids = Arrays.copyOf(memory.ids, Math.max(values + next.count, memory.ids.length * 2));
        }
        int[] ids = memory.ids;
        boolean hasIds = leaf.isText() && !next.eachOnce;
        if (hasIds && (keepsDictionary || next.count == 0 || fitsIntoDictionary(next))) {
            translate(next, ids, values);
            return next.endOfRow(leaf, Place.START, next.count);
        }
        if (hasIds) {
            forgetNumbers(next);
        }
        int i = 0;
        for (; i < next.count && !isDictionaryFull(); i++) {
            ids[values + i] = numberOfValue(next, i);
        }
        Place end = next.endOfRow(leaf, Place.START, i);
        for (; i < end.values(); i++) {
            ids[values + i] = numberOfValue(next, i);
        }
        return end;
    }

    /// Whether the dictionary stays within twice its limits if it takes all of these texts.
    private static boolean fitsIntoDictionary(LeafValues next) {
        return next.texts <= MAX_DICTIONARY_TEXTS && next.textOffsets[next.texts] <= MAX_DICTIONARY_BYTES;
    }

    private void forgetNumbers(LeafValues next) {
        if (memory.numbers.length < next.texts) {
            memory.numbers = new int[Math.max(next.texts, memory.numbers.length * 2)];
        }
        Arrays.fill(memory.numbers, 0, next.texts, UNUSED);
    }

    /// The number of a value in the dictionary of this column.
    private int numberOfValue(LeafValues next, int value) {
        if (leaf.kind() == LeafColumn.Kind.FIXED) {
            return dictionary.index(next.numbers, value * leaf.width(), leaf.width());
        }
        if (next.eachOnce) {
            return number(next, value);
        }
        int text = next.ids[value];
        if (memory.numbers[text] == UNUSED) {
            memory.numbers[text] = number(next, text);
        }
        return memory.numbers[text];
    }

    /// Turns the ids of a batch into those of this column. Texts that no value uses stay out of the dictionary.
    ///
    /// Design note: the loops over the values call nothing. A call would make the compiler keep the loop's variables on
    /// the stack.
    private void translate(LeafValues next, int[] into, int at) {
        forgetNumbers(next);
        int[] numbers = memory.numbers;
        int[] ids = next.ids;
        int count = next.count;
        for (int i = 0; i < count; i++) {
            numbers[ids[i]] = 0;
        }
        dictionary.prefetch(next.textBytes, next.textOffsets, next.texts);
        for (int text = 0; text < next.texts; text++) {
            if (numbers[text] != UNUSED) {
                numbers[text] = number(next, text);
            }
        }
        for (int i = 0; i < count; i++) {
            into[at + i] = numbers[ids[i]];
        }
    }

    /// The number of a text in the dictionary of this column. The bounds of the page then include it.
    private int number(LeafValues next, int text) {
        int from = next.textOffsets[text];
        int length = next.textOffsets[text + 1] - from;
        int number = dictionary.size() > MAX_DICTIONARY_TEXTS && length < SHORT_TEXT_BYTES
                ? dictionary.enter(next.textBytes, from, length)
                : dictionary.index(next.textBytes, from, length);
        if (pageBounds.isUseful()) {
            if (memory.boundedIn.length <= number) {
                memory.boundedIn = Arrays.copyOf(memory.boundedIn, Math.max(256, (number + 1) * 2));
            }
            if (memory.boundedIn[number] != pagesBegun) {
                memory.boundedIn[number] = pagesBegun;
                pageBounds.add(dictionary, number);
            }
        }
        return number;
    }

    /// Writes texts out.
    ///
    /// @return the end of the values, or that of the row with which the page became full
    private Place appendTexts(LeafValues next, Place from) {
        pageBounds.giveUp();
        int i = from.values();
        for (; i < next.count && plain.size() < PAGE_BYTES; i++) {
            appendText(next, i);
        }
        Place end = next.endOfRow(leaf, from, i);
        for (; i < end.values(); i++) {
            appendText(next, i);
        }
        return end;
    }

    private void appendText(LeafValues next, int value) {
        int text = next.eachOnce ? value : next.ids[value];
        int from = next.textOffsets[text];
        int length = next.textOffsets[text + 1] - from;
        plain.putInt(length);
        plain.put(next.textBytes, from, length);
    }

    /// @param from the start, unless a column of ids has just left its dictionary; such a column has no bounds
    private Place appendNumbers(LeafValues next, Place from) {
        int width = leaf.width();
        if (leaf.hasIdLengths()) {
            for (int i = from.values(); i < next.count; i++) {
                plain.putInt(width);
                plain.put(next.numbers, i * width, width);
            }
        } else {
            plain.put(next.numbers, from.values() * width, (next.count - from.values()) * width);
        }
        pageBounds.add(next.numbers, next.count);
        return next.endOfRow(leaf, from, next.count);
    }

    private void endPage() throws IOException {
        if (pageRows == 0) {
            return;
        }
        waiting.add(new Page(pageRows, pageSlots, pageValues, pageBounds));
        beginPage();
        if (!usesDictionary) {
            writeWaiting();
        }
    }

    /// Writes the last pages, and returns the metadata of the column.
    Chunk finish() throws IOException {
        endPage();
        writeWaiting();
        setEncodings();
        metadata.setStatistics(new Statistics().setNull_count(nulls));
        if (!bounds.isUseful()) {
            return new Chunk(metadata, new ColumnIndex(), offsetIndex);
        }
        metadata.getStatistics()
                .setMin_value(bounds.least())
                .setMax_value(bounds.most())
                .setIs_min_value_exact(bounds.isExact())
                .setIs_max_value_exact(bounds.isExact());
        return new Chunk(metadata, columnIndex, offsetIndex);
    }

    /// Readers look for a value in the dictionary first if all pages use it.
    private void setEncodings() {
        metadata.setEncodings(List.of(Encoding.RLE, Encoding.PLAIN));
        if (metadata.isSetDictionary_page_offset()) {
            metadata.setEncodings(List.of(Encoding.RLE, Encoding.PLAIN, Encoding.RLE_DICTIONARY));
            metadata.addToEncoding_stats(new PageEncodingStats(PageType.DICTIONARY_PAGE, Encoding.PLAIN, 1));
        }
        pages.forEach((encoding, count) -> metadata
                .addToEncoding_stats(new PageEncodingStats(PageType.DATA_PAGE, encoding, count)));
    }

    private void writeWaiting() throws IOException {
        if (usesDictionary && values > 0) {
            writeDictionary();
        }
        int slot = 0;
        int value = 0;
        for (Page each : waiting) {
            write(each, slot, value);
            slot += each.slots;
            value += each.values;
        }
        waiting.clear();
        slots = 0;
        values = 0;
        plain.truncate(0);
    }

    private void writeDictionary() throws IOException {
        page.truncate(0);
        byte[] texts = dictionary.texts().array();
        for (int i = 0; i < dictionary.size(); i++) {
            int from = dictionary.from(i);
            int length = dictionary.from(i + 1) - from;
            if (leaf.isText() || leaf.hasIdLengths()) {
                page.putInt(length);
            }
            page.put(texts, from, length);
        }
        PageHeader header = new PageHeader(PageType.DICTIONARY_PAGE, 0, 0);
        header.setDictionary_page_header(new DictionaryPageHeader(dictionary.size(), Encoding.PLAIN));
        Written written = out.page(header, page);
        metadata.setDictionary_page_offset(written.offset());
        count(written, 0);
    }

    private void write(Page each, int slot, int value) throws IOException {
        page.truncate(0);
        writeLevels(memory.repetitions, leaf.maxRepetition(), slot, each.slots);
        writeLevels(memory.definitions, leaf.maxDefinition(), slot, each.slots);
        boolean hasIds = usesDictionary && values > 0;
        if (hasIds) {
            int width = idWidth(dictionary.size());
            page.put((byte) (width * 8));
            RleBitPackedWriter.writeIds(memory.ids, value, value + each.values, width, page);
        } else if (leaf.kind() == LeafColumn.Kind.BOOLEAN) {
            writeBits(value, each.values);
        } else {
            page.put(plain.array(), 0, plain.size());
        }
        Encoding encoding = hasIds ? Encoding.RLE_DICTIONARY : Encoding.PLAIN;
        pages.merge(encoding, 1, Integer::sum);
        PageHeader header = new PageHeader(PageType.DATA_PAGE, 0, 0);
        header.setData_page_header(new DataPageHeader(each.slots, encoding, Encoding.RLE, Encoding.RLE));
        Written written = out.page(header, page);
        if (!metadata.isSetData_page_offset()) {
            metadata.setData_page_offset(written.offset());
        }
        count(written, each.slots);
        offsetIndex.addToPage_locations(new PageLocation(written.offset(), written.bytes(), rowsWritten));
        rowsWritten += each.rows;
        bounds.add(each.bounds);
        index(each);
    }

    private void index(Page each) {
        byte[] least = each.bounds.least();
        byte[] most = each.bounds.most();
        columnIndex.addToNull_pages(each.values == 0);
        columnIndex.addToMin_values(ByteBuffer.wrap(least == null ? new byte[0] : least));
        columnIndex.addToMax_values(ByteBuffer.wrap(most == null ? new byte[0] : most));
        columnIndex.addToNull_counts(each.slots - each.values);
    }

    private void count(Written written, int slotsOfPage) {
        metadata.setTotal_compressed_size(metadata.getTotal_compressed_size() + written.bytes());
        metadata.setTotal_uncompressed_size(metadata.getTotal_uncompressed_size() + written.openedBytes());
        metadata.setNum_values(metadata.getNum_values() + slotsOfPage);
    }

    private void writeLevels(byte[] levels, int max, int from, int count) {
        if (max == 0) {
            return;
        }
        int lengthAt = page.size();
        page.putInt(0);
        RleBitPackedWriter.writeLevels(levels, from, from + count, Integer.SIZE - Integer.numberOfLeadingZeros(max),
                page);
        LittleEndian.putInt(page.array(), lengthAt, page.size() - lengthAt - Integer.BYTES);
    }

    private static int idWidth(int texts) {
        return Math.max(1, (Integer.SIZE - Integer.numberOfLeadingZeros(texts - 1) + 7) / 8);
    }

    private void writeBits(int from, int count) {
        byte[] bits = plain.array();
        for (int i = 0; i < count; i += 8) {
            int eight = 0;
            for (int k = i; k < Math.min(count, i + 8); k++) {
                eight |= bits[from + k] << k - i;
            }
            page.put((byte) eight);
        }
    }
}
