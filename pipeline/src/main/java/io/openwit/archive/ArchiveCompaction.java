package io.openwit.archive;

import static java.util.Objects.requireNonNull;

import io.openwit.archive.ArchiveCatalogueEntry.Merged;
import io.openwit.disk.Disk;
import io.openwit.disk.DiskFile;
import io.openwit.telemetry.Telemetry;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Merges the small files of past days, and rebuilds the catalogue of a past day if it is lost.
///
/// Batches are copied unchanged, one chunk per step. The merged file is forced and renamed. Then a single catalogue
/// entry replaces the small files by it, and then the small files are deleted. A crash before that entry leaves an
/// unknown merged file, and a crash after it leaves obsolete small files. Both are deleted when the day is checked at
/// the next start. So each batch counts exactly once at any time.
///
/// Without twice the size of the small files in free space, their merge waits for the next start. A rebuilt catalogue
/// is ordered by file, and does not list skipped parts.
///
/// Owned by the archive's thread. After an [IOException] the day is checked again.
final class ArchiveCompaction {
    private static final Logger LOG = Logger.getLogger(ArchiveCompaction.class.getName());
    private static final int CHUNK_BYTES = 4 << 20;

    /// Bytes copied between two forces, so that no single force takes long.
    private static final long FORCE_BYTES = 64L << 20;

    private final ArchiveConfig config;
    private final Disk disk;
    private final Telemetry telemetry;
    private final Consumer<String> damage;

    /// Past days that are still to be checked.
    private final TreeSet<LocalDate> days = new TreeSet<>();

    /// Planned merges of the current day.
    private final Deque<List<ArchiveDayCatalogue.ListedFile>> merges = new ArrayDeque<>();

    private @Nullable LocalDate currentDay;
    private boolean arePastDaysEnqueued;
    private int nextFile;
    private @Nullable Merging merging;

    /// A merged file that is being written.
    private final class Merging implements Closeable {
        final List<ArchiveDayCatalogue.ListedFile> sources;
        final int number;
        final Path folder;
        final ArchiveFileName name;
        final Path draft;
        final DiskFile out;
        final ByteBuffer chunk = ByteBuffer.allocateDirect(CHUNK_BYTES);
        int source;
        long at;
        long length;
        long forced;

        Merging(List<ArchiveDayCatalogue.ListedFile> sources, int number) throws IOException {
            this.sources = sources;
            this.number = number;
            ArchiveDayCatalogue.ListedFile first = sources.getFirst();
            folder = ArchiveDayPaths.folderOf(dayDir(), first.key);
            ArchiveFileName firstName = requireNonNull(ArchiveFileName.parse(first.name));
            name = ArchiveFileName.merged(firstName.first(), number);
            draft = folder.resolve(name.text() + Disk.DRAFT_SUFFIX);
            out = disk.create(draft);
        }

        /// @return whether there was data left to copy
        boolean copyChunk() throws IOException {
            if (source == sources.size()) {
                return false;
            }
            ArchiveDayCatalogue.ListedFile from = sources.get(source);
            long left = from.contentEnd() - at;
            chunk.clear().limit((int) Math.min(CHUNK_BYTES, left));
            try (DiskFile in = disk.openForReading(folder.resolve(from.name))) {
                if (in.read(chunk, at) < chunk.limit()) {
                    throw new IOException(folder.resolve(from.name) + " ends before " + from.contentEnd());
                }
            }
            chunk.flip();
            int bytes = chunk.remaining();
            out.write(new ByteBuffer[] {chunk}, 1, length);
            at += bytes;
            length += bytes;
            if (length - forced >= FORCE_BYTES) {
                out.force();
                forced = length;
            }
            if (at == from.contentEnd() && ++source < sources.size()) {
                // The schema message is copied only from the first source.
                at = sources.get(source).schemaBytes;
            }
            return true;
        }

        @Override
        public void close() throws IOException {
            out.close();
        }
    }

    /// @param damage receives a one-line description of each damage found
    ArchiveCompaction(ArchiveConfig config, Disk disk, Telemetry telemetry, Consumer<String> damage) {
        this.config = config;
        this.disk = disk;
        this.telemetry = telemetry;
        this.damage = damage;
    }

    /// Registers the days on the disk that precede the current one, once after a start.
    void enqueuePastDaysOnce(Supplier<LocalDate> today) throws IOException {
        if (!arePastDaysEnqueued) {
            ArchiveDayPaths.days(disk, config.dir()).stream().filter(today.get()::isAfter).forEach(days::add);
            arePastDaysEnqueued = true;
        }
    }

    /// Registers a day that takes no more batches.
    void enqueue(LocalDate date) {
        days.add(date);
    }

    /// Removes a day that takes batches again.
    void cancel(LocalDate date) {
        if (date.equals(currentDay)) {
            abandon();
        }
        days.remove(date);
    }

    /// Does a bounded amount of work.
    ///
    /// @return whether there was work to do
    boolean step() throws IOException {
        try {
            return advance();
        } catch (IOException e) {
            abandon();
            throw e;
        }
    }

    private boolean advance() throws IOException {
        Merging open = merging;
        if (open != null) {
            if (!open.copyChunk()) {
                finish(open);
            }
            return true;
        }
        List<ArchiveDayCatalogue.ListedFile> sources = merges.poll();
        if (sources != null) {
            merging = new Merging(sources, nextFile++);
            return true;
        }
        LocalDate date = currentDay != null ? currentDay : days.pollFirst();
        currentDay = date;
        if (date == null) {
            return false;
        }
        try {
            findCandidates(dayDir());
        } catch (NoSuchFileException e) {
            LOG.info("archive day was deleted and is not compacted: day=" + date + " file=" + e.getFile());
            merges.clear();
        }
        if (merges.isEmpty()) {
            currentDay = null;
        }
        return true;
    }

    /// Abandons the current work. Its day is checked again later.
    void abandon() {
        LocalDate date = currentDay;
        if (date != null) {
            days.add(date);
        }
        currentDay = null;
        merges.clear();
        try (Merging _ = merging) {
            merging = null;
        } catch (IOException e) {
            LOG.warning("archive file cannot be closed cleanly: reason=" + e.getMessage());
        }
    }

    private Path dayDir() {
        return config.dir().resolve(ArchiveDayPaths.folderOf(requireNonNull(currentDay)));
    }

    private void findCandidates(Path dir) throws IOException {
        if (!disk.exists(dir)) {
            return;
        }
        ArchiveDayCatalogue catalogue = ClosedDayCatalogueEditor.repair(disk, dir, damage);
        removeLeftovers(dir, catalogue);
        nextFile = catalogue.nextFile();
        plan(dir, catalogue);
    }

    private void removeLeftovers(Path dir, ArchiveDayCatalogue catalogue) throws IOException {
        for (Path source : catalogue.obsoleteFiles(dir)) {
            if (disk.exists(source)) {
                remove(source);
            }
        }
        for (Path folder : ArchiveDayPaths.folders(disk, dir)) {
            for (String name : disk.list(folder)) {
                ArchiveFileName stream = ArchiveFileName.parse(name);
                boolean unknown = stream != null && stream.merged() && !catalogue.knows(dir, folder.resolve(name));
                if (unknown && !DamagedArchiveFileMarker.isNoted(disk, folder.resolve(name))
                        || name.endsWith(Disk.DRAFT_SUFFIX)) {
                    remove(folder.resolve(name));
                }
            }
        }
    }

    private void remove(Path path) throws IOException {
        LOG.info("deleting archive file left by an interrupted compaction: file=" + path);
        disk.deleteDurably(path);
    }

    /// Plans to merge adjacent small files. A file is small if it has less than half the maximum size, so that copying
    /// is worthwhile. A day of several pieces keeps its files apart, so that it can be evicted piece by piece.
    private void plan(Path dir, ArchiveDayCatalogue catalogue) throws IOException {
        long dayBytes = catalogue.files().stream().mapToLong(file -> file.length).sum();
        long maxBytes = dayBytes > config.pieceBytes() ? 0 : config.fileBytes();
        for (List<ArchiveDayCatalogue.ListedFile> files : catalogue.byStream()) {
            List<ArchiveDayCatalogue.ListedFile> run = new ArrayList<>();
            long bytes = 0;
            for (ArchiveDayCatalogue.ListedFile file : files) {
                boolean fits = bytes + file.length <= maxBytes && run.size() < Merged.MAX_SOURCES;
                boolean small = file.length < maxBytes / 2 || !file.ended;
                if (!small || !fits) {
                    planRun(dir, run);
                    run = new ArrayList<>();
                    bytes = 0;
                }
                if (small) {
                    run.add(file);
                    bytes += file.length;
                }
            }
            planRun(dir, run);
        }
    }

    /// Checks the files only if there is something to merge. Most streams have one file a day.
    private void planRun(Path dir, List<ArchiveDayCatalogue.ListedFile> run) throws IOException {
        if (!isWorthMerging(run)) {
            return;
        }
        List<ArchiveDayCatalogue.ListedFile> whole = new ArrayList<>();
        for (ArchiveDayCatalogue.ListedFile file : run) {
            if (isWhole(dir, file)) {
                whole.add(file);
            } else {
                add(whole);
                whole = new ArrayList<>();
            }
        }
        add(whole);
    }

    /// Whether a merge is worthwhile: there are several files, or one without an end mark.
    private static boolean isWorthMerging(List<ArchiveDayCatalogue.ListedFile> run) {
        return run.size() > 1 || run.stream().anyMatch(file -> !file.ended);
    }

    private void add(List<ArchiveDayCatalogue.ListedFile> run) {
        if (!isWorthMerging(run)) {
            return;
        }
        long bytes = run.stream().mapToLong(file -> file.length).sum();
        if (disk.usableBytes(config.dir()) < 2 * bytes) {
            LOG.info("archive files are not merged because the disk is nearly full: files=" + run.size() + " bytes="
                    + bytes);
            return;
        }
        merges.add(run);
    }

    /// Checks that the file exists and has the expected length. If not, it is reported and left for the operator.
    private boolean isWhole(Path dir, ArchiveDayCatalogue.ListedFile file) throws IOException {
        Path path = file.path(dir);
        String what;
        try (DiskFile in = disk.openForReading(path)) {
            if (in.size() == file.length) {
                return ArchiveFileName.parse(file.name) != null;
            }
            what = "has " + in.size() + " bytes instead of " + file.length;
        } catch (NoSuchFileException _) {
            what = "is missing";
        }
        damage.accept(path + " " + what + " and is not merged, rows=" + file.rows
                + "; `openwit archive verify` lists the lost rows");
        return false;
    }

    private void finish(Merging done) throws IOException {
        done.out.write(new ByteBuffer[] {ByteBuffer.wrap(ArchiveDayWriter.END_MARK)}, 1, done.length);
        done.length += ArchiveDayWriter.END_MARK.length;
        done.out.force();
        merging = null;
        done.close();
        disk.rename(done.draft, done.folder.resolve(done.name.text()));
        disk.syncDirectory(done.folder);
        ArchiveDayCatalogue.ListedFile first = done.sources.getFirst();
        List<Integer> numbers = done.sources.stream().map(source -> source.file).toList();
        ClosedDayCatalogueEditor.append(disk, dayDir(), new Merged(
                done.number,
                first.key.tenant(),
                first.key.signal(),
                done.name.text(),
                first.schemaBytes,
                done.length,
                numbers));
        for (ArchiveDayCatalogue.ListedFile source : done.sources) {
            disk.delete(done.folder.resolve(source.name));
        }
        disk.syncDirectory(done.folder);
        telemetry.metrics().archiveBytesCompacted.inc(done.length);
        LOG.info("archive files merged: file=" + done.folder.resolve(done.name.text()) + " files="
                + done.sources.size() + " bytes=" + done.length);
    }
}
