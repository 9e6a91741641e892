package io.openwit.handoff.sent;

import io.openwit.disk.Disk;
import io.openwit.disk.DiskFile;
import io.openwit.job.Job;
import io.openwit.model.NodeId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.random.RandomGenerator;

/// The sent record on a node's disk, in `archive/sent/2026-11-24/`. No other writer touches the files of this one.
///
/// A file is part of a backup, and is deleted with its batches, but an eviction spares it until it is uploaded. It has
/// only batch ids and a bit for each row, so an erasure finds nothing in it to delete. A power cut can lose the last
/// entries, but only for an output without `signals`, `tenants` and `select`.
public final class SentRecordDirectory implements SentRecordStore {
    private static final String FOLDER = "sent";

    /// If notes come for more slots, the file that was used least recently is closed for good.
    private static final int MAX_OPEN = 4;
    private static final int MAX_FILE_BYTES = 1 << 30;

    private final Disk disk;
    private final Path archive;
    private final SentRecordOwner owner;
    private final RandomGenerator random;

    /// By slot.
    private final SequencedMap<Long, OpenFile> open = new LinkedHashMap<>();

    private static final class OpenFile {
        private final Path path;
        private final DiskFile file;
        private final SentFileFormat format;
        private long length;
        private long forcedLength;

        OpenFile(Path path, DiskFile file, SentFileFormat format) {
            this.path = path;
            this.file = file;
            this.format = format;
        }

        void force() throws IOException {
            if (forcedLength < length) {
                file.force();
                forcedLength = length;
            }
        }
    }

    /// Creates nothing before the first note.
    ///
    /// @param archive the directory `archive`
    /// @param random names the files, so it must differ between starts
    public SentRecordDirectory(Disk disk, Path archive, SentRecordOwner owner, RandomGenerator random) {
        this.disk = disk;
        this.archive = archive;
        this.owner = owner;
        this.random = random;
    }

    /// Whether an output has ever written to this archive.
    public static boolean exists(Disk disk, Path archive) {
        return disk.exists(archive.resolve(FOLDER));
    }

    /// The days that have files, the oldest first.
    public static List<LocalDate> days(Disk disk, Path archive) throws IOException {
        return disk.listIfExists(archive.resolve(FOLDER)).stream()
                .filter(name -> name.matches("\\d{4}-(0[1-9]|1[012])-(0[1-9]|[12]\\d|3[01])")).map(LocalDate::parse)
                .toList();
    }

    public static Path folderOf(Path archive, LocalDate day) {
        return archive.resolve(FOLDER).resolve(day.toString());
    }

    public static List<SentFileName> names(Disk disk, Path archive, LocalDate day) throws IOException {
        return disk.listIfExists(folderOf(archive, day)).stream()
                .flatMap(name -> SentFileName.parse(day, name).stream()).toList();
    }

    public static Path pathOf(Path archive, SentFileName name) {
        return folderOf(archive, name.day()).resolve(name.toString());
    }

    public static byte[] read(Disk disk, Path file) throws IOException {
        return disk.readUpTo(file, MAX_FILE_BYTES);
    }

    @Override
    public void write(List<SentNote> notes) throws IOException {
        orStartAgain(() -> {
            for (int from = 0, end = 0; from < notes.size(); from = end) {
                long slot = SentFileName.slotOf(notes.get(from).arrivalNanos());
                while (end < notes.size() && SentFileName.slotOf(notes.get(end).arrivalNanos()) == slot) {
                    end++;
                }
                OpenFile to = fileOf(slot);
                byte[] block = to.format.block(notes.subList(from, end));
                to.file.write(new ByteBuffer[] {ByteBuffer.wrap(block)}, 1, to.length);
                to.length += block.length;
            }
        });
    }

    private OpenFile fileOf(long slot) throws IOException {
        OpenFile known = open.get(slot);
        if (known != null && disk.exists(known.path)) {
            open.putLast(slot, known);
            return known;
        }
        if (known != null) {
            // The archive has evicted this slot, but the bucket still needs the notes.
            open.remove(slot);
            known.file.close();
        }
        if (open.size() == MAX_OPEN) {
            OpenFile oldest = open.pollFirstEntry().getValue();
            try (DiskFile _ = oldest.file) {
                oldest.force();
            }
        }
        SentFileName name = new SentFileName(slot, random.nextLong());
        disk.createDirectories(folderOf(archive, name.day()));
        Path path = pathOf(archive, name);
        OpenFile created = new OpenFile(path, disk.create(path), new SentFileFormat(owner));
        open.put(slot, created);
        disk.syncDirectory(folderOf(archive, name.day()));
        return created;
    }

    @Override
    public void force() throws IOException {
        orStartAgain(() -> {
            for (OpenFile each : open.values()) {
                each.force();
            }
        });
    }

    /// After a failure, the end of a file is unknown, so later notes go to new files.
    private void orStartAgain(Job.Task work) throws IOException {
        try {
            work.run();
        } catch (IOException e) {
            try {
                close();
            } catch (IOException second) {
                e.addSuppressed(second);
            }
            throw e;
        }
    }

    @Override
    public List<StoredFile> files(NodeId node, long slot) throws IOException {
        return names(disk, archive, SentFileName.dayOf(slot)).stream().filter(name -> name.slot() == slot)
                .map(name -> pathOf(archive, name))
                .map(path -> new StoredFile(path.toString(), () -> read(disk, path))).toList();
    }

    @Override
    public void close() throws IOException {
        while (!open.isEmpty()) {
            open.pollFirstEntry().getValue().file.close();
        }
    }
}
