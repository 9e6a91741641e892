package io.openwit.follower.archive;

import io.openwit.base.disk.Disk;
import io.openwit.base.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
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
        ArchiveDayCatalogue.Read read = ArchiveDayCatalogue.read(disk, path, ArchiveDayCatalogue.SUMS);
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
            read = ArchiveDayCatalogue.read(disk, path, ArchiveDayCatalogue.SUMS);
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
}
