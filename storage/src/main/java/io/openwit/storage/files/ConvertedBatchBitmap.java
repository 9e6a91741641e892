package io.openwit.storage.files;

import io.openwit.disk.Crc32cCombiner;
import io.openwit.disk.Disk;
import io.openwit.disk.DiskFile;
import io.openwit.model.BatchId;
import io.openwit.storage.files.BatchIdRanges.Range;
import io.openwit.storage.files.BatchIdRanges.Run;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Predicate;

/// One bit for each batch that was converted, so that a new batch is recognised as new without a look at the Parquet
/// files. A bit is on disk before the batch's file is, and may outlive it. So a clear bit is a certain answer, and a
/// set bit is only a reason to look. Thread-safe.
///
/// ```
/// known/n1-5e0f93aa-3/0     a page: the bits of the run's sequence numbers from 0 to 262,143
///                           CRC32C of the rest u32 │ newest day i64 │ first bit u32 │ bits from there on
/// known/complete            exists if every converted batch has its bit
/// ```
///
/// The filter is incomplete after an upgrade, and when a page is damaged or gone. Then every batch is looked up, until
/// [io.openwit.storage.maintenance.ParquetScrubber] has set the bits again from the files.
public final class ConvertedBatchBitmap {
    /// 2 MiB.
    static final int PAGES_IN_MEMORY = 64;

    private static final String COMPLETE = "complete";
    private static final int PAGE_SHIFT = 18;
    private static final int PAGE_MASK = (1 << PAGE_SHIFT) - 1;
    private static final int HEAD_BYTES = Integer.BYTES + Long.BYTES + Integer.BYTES;

    /// Pages that are changed with one force: at most 24 MiB, or a day of 1,000 batches a second.
    private static final int MAX_ADDED_PAGES = 768;

    private final StorageLayout layout;
    private final Disk disk;
    private final Telemetry telemetry;

    /// Held while pages are written or deleted. Look-ups do not wait for it.
    private final Object writing = new Object();

    /// The page that was not used for the longest time comes first. Pages are replaced, and never changed.
    private final SequencedMap<PageName, Page> pages = new LinkedHashMap<>(16, 0.75f, true);

    private boolean isComplete;

    /// How often the filter was found to lack bits.
    private long generation;

    private record PageName(Run run, long number) {
        static PageName of(Run run, long sequence) {
            return new PageName(run, sequence >>> PAGE_SHIFT);
        }
    }

    /// @param newestDay days since 1970; the page is needed until retention has deleted this day
    private record Page(BitSet bits, long newestDay) {
        static Page empty() {
            return new Page(new BitSet(), Long.MIN_VALUE);
        }
    }

    ConvertedBatchBitmap(StorageLayout layout, Telemetry telemetry) throws IOException {
        this.layout = layout;
        this.disk = layout.disk();
        this.telemetry = telemetry;
        isComplete = disk.exists(completeMark(layout));
        if (!isComplete && layout.tenants().isEmpty()) {
            complete(generation);
        }
    }

    /// The file that exists if every converted batch has its bit.
    static Path completeMark(StorageLayout layout) {
        return layout.known().resolve(COMPLETE);
    }

    /// False if the batch is certainly in no Parquet file.
    public synchronized boolean mayContain(BatchId name) throws IOException {
        boolean isSet = isComplete
                && page(PageName.of(Run.of(name), name.sequence())).bits.get((int) name.sequence() & PAGE_MASK);
        // Reading the page may have shown that it is damaged.
        return isSet || !isComplete;
    }

    public synchronized boolean isComplete() {
        return isComplete;
    }

    /// Whether a batch of the run has a bit.
    boolean hasPages(Run run) throws IOException {
        return !pageNumbers(directory(run)).isEmpty();
    }

    /// Whether [#check] may have deleted the batch's page. The last page of a run is never deleted.
    boolean mayHaveDeleted(BatchId name) throws IOException {
        PageName page = PageName.of(Run.of(name), name.sequence());
        List<Long> numbers = pageNumbers(directory(page.run));
        return !numbers.isEmpty() && numbers.getLast() > page.number && !numbers.contains(page.number);
    }

    public Additions additions() {
        return new Additions();
    }

    /// Bits that are set together. Not thread-safe.
    public final class Additions {
        private final Map<PageName, Page> added = new LinkedHashMap<>();

        public void add(BatchIdRanges batches, LocalDate day) throws IOException {
            // Rows without a time are never dropped.
            long keptUntil = day.equals(LocalDate.EPOCH) ? Long.MAX_VALUE : day.toEpochDay();
            for (Range range : batches.ranges()) {
                // After the largest possible sequence number, `first` overflows and becomes negative.
                for (long first = range.first(); first >= 0 && first <= range.last(); first = (first | PAGE_MASK) + 1) {
                    PageName name = PageName.of(range.run(), first);
                    if (added.size() == MAX_ADDED_PAGES && !added.containsKey(name)) {
                        save();
                    }
                    Page page = added.get(name);
                    if (page == null || page.newestDay < keptUntil) {
                        page = new Page(page == null ? new BitSet() : page.bits, keptUntil);
                        added.put(name, page);
                    }
                    long last = Math.min(range.last(), first | PAGE_MASK);
                    page.bits.set((int) first & PAGE_MASK, ((int) last & PAGE_MASK) + 1);
                }
            }
        }

        /// The bits are on disk when this returns.
        public void save() throws IOException {
            synchronized (writing) {
                write(added);
            }
            added.clear();
        }
    }

    /// Writes a page even if it has the bits, because an earlier process may have ended before it was on disk.
    private void write(Map<PageName, Page> added) throws IOException {
        try (DraftFiles drafts = new DraftFiles(disk, layout.temporary(), added.size())) {
            for (Map.Entry<PageName, Page> each : added.entrySet()) {
                Page old = page(each.getKey());
                BitSet bits = each.getValue().bits;
                bits.or(old.bits);
                try (DiskFile out = disk.create(drafts.of(file(each.getKey())))) {
                    Page both = new Page(bits, Math.max(old.newestDay, each.getValue().newestDay));
                    out.write(new ByteBuffer[] {encode(both)}, 1, 0);
                }
            }
            drafts.publish();
            added.keySet().forEach(name -> layout.expected().addLoosely(file(name)));
        } finally {
            evict(added.keySet());
        }
    }

    private synchronized void evict(Set<PageName> names) {
        pages.keySet().removeAll(names);
    }

    /// Notes that the filter lacks bits, so that they are set again.
    public synchronized void distrust(String finding) throws IOException {
        isComplete = false;
        generation++;
        telemetry.alarms().raise(Alarm.STORAGE_INDEX_DAMAGED,
                finding + "; no row is lost, and storage rebuilds the index by itself");
        disk.createDirectories(layout.known());
        disk.delete(completeMark(layout));
        disk.syncDirectory(layout.known());
    }

    /// The value to pass to [#complete] when the bits of all files that exist at this moment have been added.
    public synchronized long generation() {
        return generation;
    }

    /// Makes the filter complete, unless more bits were lost since `generation`.
    public synchronized void complete(long generation) throws IOException {
        if (generation == this.generation) {
            disk.replace(completeMark(layout));
            isComplete = true;
            telemetry.alarms().clear(Alarm.STORAGE_INDEX_DAMAGED);
        }
    }

    /// The names of the runs that have pages. Pages of earlier releases are deleted on the way.
    public List<String> runs() throws IOException {
        List<String> runs = new ArrayList<>();
        for (String name : layout.names(layout.known())) {
            if (disk.isDirectory(layout.known().resolve(name))) {
                runs.add(name);
            } else if (!name.startsWith(COMPLETE)) {
                disk.delete(layout.known().resolve(name));
            }
        }
        return runs;
    }

    /// The numbers of the pages of a run, ascending.
    ///
    /// @param run one of [#runs]
    public List<Long> pageNumbers(String run) throws IOException {
        return pageNumbers(layout.known().resolve(run));
    }

    /// Verifies a page, and deletes it if all its batches have been deleted.
    public void check(String run, long number, boolean isLast, Predicate<LocalDate> isDeleted) throws IOException {
        Path file = layout.known().resolve(run).resolve(Long.toString(number));
        synchronized (writing) {
            long day = read(file).newestDay;
            boolean hasDay = day != Long.MIN_VALUE && day != Long.MAX_VALUE;
            if (!isLast && hasDay && isDeleted.test(LocalDate.ofEpochDay(day))) {
                delete(file);
            }
        }
    }

    /// Number of pages in memory.
    synchronized int held() {
        return pages.size();
    }

    private synchronized Page page(PageName name) throws IOException {
        Page page = pages.get(name);
        if (page == null) {
            page = read(file(name));
            pages.put(name, page);
            if (pages.size() > PAGES_IN_MEMORY) {
                pages.pollFirstEntry();
            }
        }
        return page;
    }

    /// A page that is missing or damaged is empty.
    private synchronized Page read(Path file) throws IOException {
        ByteBuffer bytes;
        try (DiskFile in = disk.openForReading(file)) {
            bytes = ByteBuffer.allocate((int) Math.min(in.size(), HEAD_BYTES + (1 << PAGE_SHIFT) / Byte.SIZE));
            in.read(bytes, 0);
        } catch (NoSuchFileException e) {
            if (layout.expected().has(file)) {
                distrust(file + " has disappeared");
                delete(file);
            }
            return Page.empty();
        }
        if (bytes.flip().remaining() < HEAD_BYTES || bytes.getInt() != Crc32cCombiner.of(bytes)) {
            distrust(file + " is damaged");
            delete(file);
            return Page.empty();
        }
        long newestDay = bytes.getLong();
        int skipped = bytes.getInt() / Byte.SIZE;
        ByteBuffer all = ByteBuffer.allocate(skipped + bytes.remaining());
        return new Page(BitSet.valueOf(all.put(skipped, bytes, bytes.position(), bytes.remaining())), newestDay);
    }

    private void delete(Path page) throws IOException {
        layout.expected().remove(List.of(page));
        disk.delete(page);
    }

    private static ByteBuffer encode(Page page) {
        int first = page.bits.nextSetBit(0) / Byte.SIZE * Byte.SIZE;
        byte[] bits = page.bits.get(first, page.bits.length()).toByteArray();
        ByteBuffer bytes = ByteBuffer.allocate(HEAD_BYTES + bits.length);
        bytes.putInt(0).putLong(page.newestDay).putInt(first).put(bits);
        return bytes.putInt(0, Crc32cCombiner.of(bytes.slice(Integer.BYTES, bytes.position() - Integer.BYTES)))
                .flip();
    }

    private List<Long> pageNumbers(Path run) throws IOException {
        return layout.names(run).stream()
                .filter(name -> name.matches("[0-9]{1,15}"))
                .map(Long::valueOf)
                .sorted()
                .toList();
    }

    private Path directory(Run run) {
        return layout.known().resolve(run.toString());
    }

    private Path file(PageName name) {
        return directory(name.run).resolve(Long.toString(name.number));
    }
}
