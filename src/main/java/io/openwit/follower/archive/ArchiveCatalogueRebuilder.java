package io.openwit.follower.archive;

import io.openwit.base.disk.DirectIoAppender;
import io.openwit.base.disk.Disk;
import io.openwit.base.disk.DiskFile;
import io.openwit.base.model.BatchId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Consumer;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Rebuilds a lost or damaged catalogue from the day's streams. Data is removed from the streams only if it is a known
/// duplicate, or will be read from the WAL again.
///
/// Owned by the archive's thread.
final class ArchiveCatalogueRebuilder {
    private static final Logger LOG = Logger.getLogger(ArchiveCatalogueRebuilder.class.getName());

    private ArchiveCatalogueRebuilder() {}

    /// Renames the existing catalogue to `batches.catalogue.damaged-N` and writes a new one. The new catalogue is
    /// durable when this returns.
    ///
    /// @param last see [ArchiveDayScanner]
    /// @param damage receives a one-line description of each damage found
    static void run(Disk disk, Path dir, @Nullable BatchId last, Consumer<String> damage) throws IOException {
        Path path = dir.resolve(ArchiveCatalogueFormat.NAME);
        Path draft = dir.resolve(ArchiveCatalogueFormat.NAME + ".tmp");
        ArchiveDayScanner scan;
        try (DiskFile file = disk.create(draft)) {
            DirectIoAppender writer = new DirectIoAppender(file, 0);
            writer.append(new ByteBuffer[] {ByteBuffer.wrap(ArchiveCatalogueFormat.MAGIC)}, 1);
            scan = new ArchiveDayScanner(
                    disk, dir, _ -> true, last,
                    entry -> writer.append(new ByteBuffer[] {ArchiveCatalogueFormat.encode(entry)}, 1),
                    found -> damage.accept(found.file() + " is damaged at " + found.offset() + ": " + found.what()));
            scan.run();
            writer.flush();
            file.force();
        }
        for (Map.Entry<Path, Long> cut : scan.cuts.entrySet()) {
            try (DiskFile stream = disk.open(cut.getKey())) {
                LOG.info("archive file truncated to its synced length: file=" + cut.getKey() + " from="
                        + stream.size() + " to=" + cut.getValue());
                stream.truncate(cut.getValue());
                stream.force();
            }
        }
        // The data in these files may never have been forced. From here on the catalogue covers it, so it must be
        // durable.
        for (Path stream : ArchiveDayPaths.streams(disk, dir)) {
            try (DiskFile file = disk.open(stream)) {
                file.force();
            }
        }
        DamagedArchiveFileMarker.note(disk, dir, scan.unlisted);
        if (disk.exists(path)) {
            int number = 1;
            while (disk.exists(dir.resolve(ArchiveCatalogueFormat.NAME + ".damaged-" + number))) {
                number++;
            }
            disk.rename(path, dir.resolve(ArchiveCatalogueFormat.NAME + ".damaged-" + number));
        }
        disk.rename(draft, path);
        disk.syncDirectory(dir);
        for (Path stream : scan.redundant) {
            LOG.info("deleting archive file whose batches are all in a merged file: file=" + stream);
            disk.deleteDurably(stream);
        }
    }
}
