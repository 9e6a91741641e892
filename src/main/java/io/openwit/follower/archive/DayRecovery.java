package io.openwit.follower.archive;

import io.openwit.base.disk.Disk;
import io.openwit.base.disk.DiskFile;
import io.openwit.base.model.TenantId;
import io.openwit.follower.archive.ArchiveStream.Key;
import io.openwit.follower.archive.CatalogueEntry.Archived;
import io.openwit.follower.archive.CatalogueEntry.Begun;
import io.openwit.follower.archive.CatalogueEntry.Ended;
import io.openwit.follower.archive.CatalogueEntry.LeftOut;
import io.openwit.follower.archive.CatalogueEntry.Merged;
import io.openwit.follower.archive.CatalogueEntry.TenantErased;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.logging.Logger;

/// Makes the files of a day agree with its catalogue, before an [ArchiveDay] writes to them. Used once, by the
/// archive's thread.
final class DayRecovery {
    private static final Logger LOG = Logger.getLogger(DayRecovery.class.getName());

    private final Disk disk;
    private final Path dir;
    private final DiskFile catalogue;
    private final Consumer<String> damage;

    /// All streams of the catalogue, by the number of their file.
    private final Map<Integer, ArchiveStream> known = new HashMap<>();

    /// The streams that can be continued, the one that was begun first at the front.
    private final Map<Key, ArchiveStream> streams = new LinkedHashMap<>(16, 0.75f, true);

    private final Set<Path> directoriesToSync = new LinkedHashSet<>();
    private int files;

    /// Where the day continues.
    ///
    /// @param files the number of the next file
    /// @param streams those that can be continued
    /// @param directoriesToSync files were deleted in them
    record Found(long catalogueBytes, int files, List<ArchiveStream> streams, Set<Path> directoriesToSync) {}

    /// @param catalogue borrowed
    /// @param damage receives a one-line description of each damage found
    DayRecovery(Disk disk, Path dir, DiskFile catalogue, Consumer<String> damage) {
        this.disk = disk;
        this.dir = dir;
        this.catalogue = catalogue;
        this.damage = damage;
    }

    /// Whether the catalogue at `path` can be read up to its forced length.
    static boolean isWhole(Disk disk, Path path, long sureBytes) throws IOException {
        if (!disk.exists(path)) {
            return false;
        }
        try (DiskFile file = disk.openForReading(path)) {
            long sure = sureBytes == ArchiveDay.ALL ? file.size() : sureBytes;
            return CatalogueReader.read(file, sure, _ -> {}) == sure;
        }
    }

    /// Truncates the catalogue and the streams to what was forced, and deletes the files that were begun later.
    ///
    /// @param sureBytes as for [ArchiveDay#open]
    Found recover(long sureBytes) throws IOException {
        long catalogueBytes = CatalogueReader.read(catalogue, sureBytes, this::learn);
        if (catalogueBytes == 0) {
            catalogue.truncate(0);
            catalogue.write(new ByteBuffer[] {ByteBuffer.wrap(CatalogueFormat.MAGIC)}, 1, 0);
            catalogueBytes = CatalogueFormat.MAGIC.length;
        } else {
            catalogue.truncate(catalogueBytes);
        }
        catalogue.force();
        disk.syncDirectory(dir);
        if (sureBytes == ArchiveDay.ALL) {
            // The day was closed earlier. Its streams stay unchanged, and new ones are begun.
            streams.clear();
            return found(catalogueBytes);
        }
        removeUnknownFiles();
        for (ArchiveStream stream : known.values()) {
            cut(stream);
        }
        return found(catalogueBytes);
    }

    /// Continues with a rebuilt catalogue, in the streams that are complete.
    Found takeOver() throws IOException {
        long catalogueBytes = CatalogueReader.read(catalogue, ArchiveDay.ALL, this::learn);
        for (ArchiveStream stream : List.copyOf(streams.values())) {
            if (disk.size(stream.path) != stream.length) {
                streams.remove(stream.key);
            }
        }
        return found(catalogueBytes);
    }

    private Found found(long catalogueBytes) {
        return new Found(catalogueBytes, files, List.copyOf(streams.values()), directoriesToSync);
    }

    private void learn(CatalogueEntry entry) {
        switch (entry) {
            case Begun begun -> {
                Key key = new Key(begun.tenant(), begun.signal());
                Path path = DayFiles.folderOf(dir, key).resolve(begun.name());
                ArchiveStream stream = new ArchiveStream(key, begun.file(), path, begun.length());
                known.put(begun.file(), stream);
                streams.put(key, stream);
                files = Math.max(files, begun.file() + 1);
            }
            case Archived archived -> {
                ArchiveStream stream = known.get(archived.file());
                if (stream != null) {
                    stream.length = archived.offset() + archived.length();
                }
            }
            case Ended ended -> {
                ArchiveStream stream = known.get(ended.file());
                if (stream != null) {
                    stream.length = ended.length();
                    streams.remove(stream.key);
                }
            }
            case LeftOut _ -> {
                // A gap belongs to no file.
            }
            case TenantErased(TenantId tenant) -> {
                known.values().removeIf(stream -> stream.key.tenant().equals(tenant));
                streams.keySet().removeIf(key -> key.tenant().equals(tenant));
            }
            case Merged merged -> {
                Key key = new Key(merged.tenant(), merged.signal());
                Path path = DayFiles.folderOf(dir, key).resolve(merged.name());
                merged.sources().forEach(known::remove);
                known.put(merged.file(), new ArchiveStream(key, merged.file(), path, merged.length()));
                files = Math.max(files, merged.file() + 1);
            }
        }
    }

    private void cut(ArchiveStream stream) throws IOException {
        try (DiskFile file = disk.open(stream.path)) {
            long size = file.size();
            if (UnlistedBytes.isNoted(disk, stream.path)) {
                streams.remove(stream.key, stream);
            } else if (size < stream.length) {
                damage.accept(stream.path + " has " + size + " bytes, but " + stream.length
                        + " were forced; the file is left unchanged; " + ArchiveScrub.STREAM_REMEDY);
                streams.remove(stream.key, stream);
            } else if (size > stream.length) {
                LOG.info("archive file truncated to its forced length: file=" + stream.path + " from=" + size + " to="
                        + stream.length);
                file.truncate(stream.length);
                file.force();
            }
        } catch (NoSuchFileException _) {
            damage.accept(stream.path + " is missing, but " + stream.length
                    + " bytes of it were forced; " + ArchiveScrub.STREAM_REMEDY);
            streams.remove(stream.key, stream);
        }
    }

    private void removeUnknownFiles() throws IOException {
        Set<Path> names = new HashSet<>();
        known.values().forEach(stream -> names.add(stream.path));
        for (Path path : DayFiles.streams(disk, dir)) {
            if (!names.contains(path) && !UnlistedBytes.isNoted(disk, path)) {
                LOG.info("deleting unforced archive file, its batches are read from the WAL again: file=" + path);
                disk.delete(path);
                directoriesToSync.add(path.getParent());
            }
        }
    }
}
