package io.openwit.follower.archive;

import static java.util.Objects.requireNonNull;

import io.openwit.base.disk.DirectIoAppender;
import io.openwit.base.disk.Disk;
import io.openwit.base.disk.DiskFile;
import io.openwit.follower.archive.ArchiveCatalogueEntry.Evicted;
import io.openwit.follower.archive.ArchiveCatalogueEntry.Trimmed;
import io.openwit.follower.archive.ArchiveCatalogueTailReader.Mark;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.logging.Logger;

/// Changes the catalogue of a day that no [ArchiveDayWriter] has open. Used by the archive's thread.
final class PastDayCatalogueEditor {
    private static final Logger LOG = Logger.getLogger(PastDayCatalogueEditor.class.getName());

    private PastDayCatalogueEditor() {}

    /// Reads a catalogue, after it has truncated a torn last entry, or rebuilt a damaged catalogue.
    ///
    /// @param dir the day's directory
    /// @param damage receives a one-line description of each damage found
    static ArchiveDayCatalogue repair(Disk disk, Path dir, Consumer<String> damage) throws IOException {
        Path path = dir.resolve(ArchiveCatalogueFormat.NAME);
        ArchiveDayCatalogue.Read read = ArchiveDayCatalogue.read(disk, path);
        if (!read.whole() || read.catalogue().isCutShort(disk, dir)) {
            if (!read.whole() && read.tornMerge(disk, dir)) {
                LOG.info("archive catalogue truncated after its last valid entry: file=" + path + " from="
                        + read.fileBytes() + " to=" + read.wholeBytes());
                try (DiskFile catalogue = disk.open(path)) {
                    catalogue.truncate(read.wholeBytes());
                    catalogue.force();
                }
            } else {
                damage.accept(path + " is damaged or missing; it is rebuilt from the files of the day");
                ArchiveCatalogueRebuilder.run(disk, dir, null, damage);
            }
            read = ArchiveDayCatalogue.read(disk, path);
        }
        return read.catalogue();
    }

    /// Appends an entry to an intact catalogue, and forces it.
    static void append(Disk disk, Path dir, ArchiveCatalogueEntry entry) throws IOException {
        try (DiskFile catalogue = disk.open(dir.resolve(ArchiveCatalogueFormat.NAME))) {
            catalogue.write(new ByteBuffer[] {ArchiveCatalogueFormat.encode(entry)}, 1, catalogue.size());
            catalogue.force();
        }
    }

    /// Deletes the files that an intact catalogue has withdrawn, and then replaces it by one without their entries.
    static void purge(Disk disk, Path dir, ArchiveDayCatalogue catalogue) throws IOException {
        Set<Path> files = new LinkedHashSet<>(catalogue.withdrawnFiles(dir));
        // A batch that is read from the WAL again can give a new file the name of a deleted one.
        catalogue.files().forEach(file -> files.remove(file.path(dir)));
        Set<Path> folders = new LinkedHashSet<>();
        for (Path file : files) {
            disk.delete(DamagedArchiveFileMarker.noteOf(file));
            disk.delete(file);
            folders.add(requireNonNull(file.getParent()));
        }
        for (Path folder : folders.stream().filter(disk::exists).toList()) {
            disk.syncDirectory(folder);
        }
        Path path = dir.resolve(ArchiveCatalogueFormat.NAME);
        Path draft = dir.resolve(ArchiveCatalogueFormat.NAME + Disk.DRAFT_SUFFIX);
        try (DiskFile in = disk.openForReading(path); DiskFile out = disk.create(draft)) {
            TrimmedCopy copy = new TrimmedCopy(catalogue, out);
            if (ArchiveCatalogueReader.read(in, in.size(), copy::add) != in.size()) {
                throw new IOException(path + " is damaged");
            }
            copy.finish();
            out.force();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        disk.rename(draft, path);
        disk.syncDirectory(dir);
    }

    /// Copies a catalogue, with one [Trimmed] in place of each run of entries that are not needed.
    private static final class TrimmedCopy {
        private final ArchiveDayCatalogue catalogue;
        private final DirectIoAppender out;
        private final ByteBuffer encoded = ByteBuffer.allocate(ArchiveCatalogueFormat.MAX_ENTRY_BYTES);
        private Mark mark = Mark.START;
        private boolean isInRun;

        TrimmedCopy(ArchiveDayCatalogue catalogue, DiskFile file) throws IOException {
            this.catalogue = catalogue;
            out = new DirectIoAppender(file, 0);
            write(ByteBuffer.wrap(ArchiveCatalogueFormat.MAGIC));
        }

        void add(ArchiveCatalogueEntry entry) {
            Mark before = mark;
            mark = mark.after(entry, encoded);
            if (entry instanceof Trimmed || entry instanceof Evicted || catalogue.isWithdrawn(entry.file())) {
                isInRun = true;
                return;
            }
            try {
                endRun(before);
                write(encoded.flip());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        void finish() throws IOException {
            endRun(mark);
            out.flush();
        }

        private void endRun(Mark end) throws IOException {
            if (isInRun) {
                write(ArchiveCatalogueFormat.encode(new Trimmed(-1, end)));
                isInRun = false;
            }
        }

        private void write(ByteBuffer bytes) throws IOException {
            out.append(new ByteBuffer[] {bytes}, 1);
        }
    }
}
