package io.openwit.storage;

import io.openwit.model.BatchId;
import io.openwit.storage.BatchRanges.Range;
import io.openwit.storage.BatchRanges.Run;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.zip.CRC32C;

/// The exact set of stored batches. A watermark would lose batches that arrive late and store repeated ones twice.
/// Thread-safe.
///
/// A batch is in the set under each of its [LandedBatch#names]. An origin has the form of a batch id, so it takes one
/// bit too, and is known as long as the rows are stored.
///
/// Ids of landed batches are in memory. Their number is limited by the rows that may wait for conversion. Batches in
/// Parquet have one bit each, in pages of 32,768 bits. The most recently used pages are cached. A page is written to the
/// disk when it is evicted. Memory use therefore does not grow with the amount of stored data.
///
/// ```
/// known/n1-5e0f93aa-3-0     CRC32C of the rest, then one bit for each sequence number of the run from 0 to 32,767
/// ```
///
/// [StorageRecovery] rebuilds the pages at every start from the metadata of the Parquet files. So the pages need no
/// force, and after a crash they always match the stored rows.
final class KnownBatches {
    static final int PAGES_IN_MEMORY = 256;

    private static final int PAGE_SHIFT = 15;
    private static final int PAGE_MASK = (1 << PAGE_SHIFT) - 1;

    private final Path directory;
    private final Set<BatchId> landed = new HashSet<>();

    /// The page that was not used for the longest time comes first.
    private final SequencedMap<PageName, Page> pages = new LinkedHashMap<>(16, 0.75f, true);

    private int mostPages = PAGES_IN_MEMORY;

    /// For each run of a node, the highest sequence number that was removed.
    private final Map<Run, Long> dropped = new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<Run, Long> eldest) {
            return size() > PAGES_IN_MEMORY;
        }
    };

    private record PageName(Run run, long number) {
        static PageName of(Run run, long sequence) {
            return new PageName(run, sequence >>> PAGE_SHIFT);
        }
    }

    private static final class Page {
        /// Has its full size from the beginning. A set that grows can take twice as much memory.
        private final BitSet bits = new BitSet(1 << PAGE_SHIFT);

        /// Whether the page differs from its file.
        private boolean isChanged;

        Page(BitSet saved) {
            bits.or(saved);
        }
    }

    /// @param directory an empty directory that only this object uses
    KnownBatches(Path directory) {
        this.directory = directory;
    }

    /// @throws IOException the batch's page cannot be read, so the answer is unknown
    synchronized boolean contains(BatchId id) throws IOException {
        return landed.contains(id)
                || page(PageName.of(Run.of(id), id.sequence())).bits.get((int) id.sequence() & PAGE_MASK);
    }

    /// Whether all of these batches are known.
    synchronized boolean containsAll(BatchRanges ids) throws IOException {
        for (Range range : ids.ranges()) {
            for (long sequence = range.first(); sequence >= 0 && sequence <= range.last(); sequence++) {
                Run run = range.run();
                if (!contains(new BatchId(run.node(), run.incarnation(), run.epoch(), sequence))) {
                    return false;
                }
            }
        }
        return true;
    }

    /// Whether any batch of this run is known. Reads the run's pages until one contains a batch.
    synchronized boolean containsAny(Run run) throws IOException {
        if (landed.stream().anyMatch(id -> Run.of(id).equals(run))) {
            return true;
        }
        Set<Path> inMemory = new HashSet<>();
        for (Map.Entry<PageName, Page> page : pages.entrySet()) {
            if (page.getKey().run().equals(run)) {
                if (!page.getValue().bits.isEmpty()) {
                    return true;
                }
                inMemory.add(file(page.getKey()));
            }
        }
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, run + "-*")) {
            for (Path file : files) {
                if (!inMemory.contains(file) && !read(file).isEmpty()) {
                    return true;
                }
            }
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
        return false;
    }

    /// Whether the batch is stored, or a whole copy of it that came from another ingest node.
    ///
    /// @throws IOException as [#contains]
    boolean contains(BatchId id, Optional<BatchId> origin) throws IOException {
        return contains(id) || origin.isPresent() && contains(origin.get());
    }

    /// Adds a batch that is in a landing file.
    synchronized void addLanded(LandedBatch batch) {
        landed.addAll(batch.names());
    }

    /// Adds batches that are in Parquet or in quarantine.
    ///
    /// @throws IOException only some of the batches may have been added
    synchronized void addStored(BatchRanges ids) throws IOException {
        mark(ids, true);
    }

    /// Removes batches whose Parquet files are deleted, so that they can be restored.
    ///
    /// @throws IOException only some of the batches may have been removed
    synchronized void removeStored(BatchRanges ids) throws IOException {
        for (Range range : ids.ranges()) {
            dropped.merge(range.run(), range.last(), Math::max);
        }
        mark(ids, false);
    }

    /// Whether [#removeStored] has removed this batch, or a later one of the same run, since the process started.
    synchronized boolean isForgotten(BatchId id) {
        return id.sequence() <= dropped.getOrDefault(Run.of(id), -1L);
    }

    /// Removes the batches of a landing file that is deleted. Batches that are not also in Parquet or in quarantine
    /// become unknown.
    synchronized void removeLanded(Collection<LandedBatch> batches) {
        batches.forEach(batch -> batch.names().forEach(landed::remove));
    }

    /// Number of ids and pages in memory.
    synchronized int held() {
        return landed.size() + pages.size();
    }

    /// Sets how many pages may be in memory, and moves the others to the disk.
    synchronized void limitPages(int most) throws IOException {
        mostPages = most;
        evictDownTo(most);
    }

    private void mark(BatchRanges ids, boolean stored) throws IOException {
        for (Range range : ids.ranges()) {
            // After the largest possible sequence number, `first` overflows and becomes negative.
            for (long first = range.first(); first >= 0 && first <= range.last(); first = (first | PAGE_MASK) + 1) {
                Page page = page(PageName.of(range.run(), first));
                long last = Math.min(range.last(), first | PAGE_MASK);
                page.bits.set((int) first & PAGE_MASK, ((int) last & PAGE_MASK) + 1, stored);
                page.isChanged = true;
            }
        }
    }

    private Page page(PageName name) throws IOException {
        Page page = pages.get(name);
        if (page == null) {
            evictDownTo(Math.max(0, mostPages - 1));
            page = new Page(read(file(name)));
            pages.put(name, page);
        }
        return page;
    }

    /// A page that cannot be saved stays in memory.
    private void evictDownTo(int most) throws IOException {
        while (pages.size() > most) {
            Map.Entry<PageName, Page> eldest = pages.firstEntry();
            if (eldest.getValue().isChanged) {
                save(eldest.getKey(), eldest.getValue().bits);
            }
            pages.pollFirstEntry();
        }
    }

    private Path file(PageName name) {
        return directory.resolve(name.run() + "-" + name.number());
    }

    private static BitSet read(Path file) throws IOException {
        if (!Files.exists(file)) {
            return new BitSet();
        }
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
        if (bytes.remaining() < Integer.BYTES || bytes.getInt() != checksum(bytes)) {
            throw new IOException(file + " is damaged; restart storage to rebuild it");
        }
        return BitSet.valueOf(bytes);
    }

    /// Replaces a page atomically, so that a full disk leaves the old page intact.
    private void save(PageName name, BitSet page) throws IOException {
        byte[] bits = page.toByteArray();
        ByteBuffer bytes = ByteBuffer.allocate(Integer.BYTES + bits.length);
        bytes.putInt(checksum(ByteBuffer.wrap(bits))).put(bits);
        Path draft = directory.resolve("draft");
        Files.write(draft, bytes.array());
        Files.move(draft, file(name), StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }

    private static int checksum(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate());
        return (int) crc.getValue();
    }
}
