package io.openwit.admin.backup;

import static java.util.Objects.requireNonNull;

import io.openwit.admin.backup.BackupManifest.Entry;
import io.openwit.disk.BackupCollector;
import io.openwit.disk.CopiedFileVerifier;
import io.openwit.disk.DamagedFileException;
import io.openwit.disk.Disk;
import io.openwit.model.Clocks;
import io.openwit.wal.FollowerPositionFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Collects the files of the next backup. All paths are those of the node.
///
/// To *take* a file is quick: either the present backup has it, or it is pinned ([PinnedBackupSourceFile]). The pinned
/// files are copied by [#flush], and earlier if too many are open. Used by one thread.
///
/// Each file takes up to 1 KiB of heap, so a backup of more than 400,000 files needs a higher `-Xmx` in
/// `OPENWIT_JAVA_OPTS`. If the node deletes a pinned file, its space stays in use until it is copied.
final class BackupFileCollector implements BackupCollector, Closeable {
    /// A file that changed this recently may change again without getting another stamp.
    private static final long STAMP_TICK_NANOS = 2_000_000_000L;

    /// The present copy of an append-only file is continued if this many bytes at both of its ends are unchanged.
    private static final int COMPARED_BYTES = 64 << 10;

    private static final int OWNER_WRITES = 0600;

    private final Disk disk;
    private final Clocks clocks;
    private final Path data;
    private final BackupDirectory backup;
    private final BackupManifest present;
    private final BackupManifest next;
    private final BackupFileCopier bytes;
    private final int maxPinned;
    private final SequencedMap<String, Waiting> pinned = new LinkedHashMap<>();
    private final Set<String> damages = new LinkedHashSet<>();

    /// What [CopiedFileVerifier]s have found, by the name of the file.
    private final Map<String, String> damagedCopies = new LinkedHashMap<>();

    private long bytesKept;

    private record Waiting(PinnedBackupSourceFile file, String stamp, int mode, boolean isAppendOnly,
            CopiedFileVerifier check) {}

    /// Creates and forces a file.
    interface Writer {
        void write(Path file) throws IOException;
    }

    /// @param next receives the files and directories
    /// @param bytes borrowed
    BackupFileCollector(Disk disk, Clocks clocks, Path data, BackupDirectory backup, BackupManifest present,
            BackupManifest next, BackupFileCopier bytes,
            int maxPinned) {
        this.disk = disk;
        this.clocks = clocks;
        this.data = data;
        this.backup = backup;
        this.present = present;
        this.next = next;
        this.bytes = bytes;
        this.maxPinned = maxPinned;
    }

    // --- taking files

    @Override
    public List<String> list(Path directory) throws IOException {
        try {
            return disk.list(directory);
        } catch (NoSuchFileException _) {
            return List.of();
        }
    }

    @Override
    public boolean take(Path file, CopiedFileVerifier check) throws IOException {
        return has(file) || take(file, Long.MAX_VALUE, false, check);
    }

    /// Takes the first bytes of a file, in place of what has been taken of it before.
    ///
    /// @param isAppendOnly whether the node never changes these bytes, so that the next backup can continue the copy
    /// @return false if there is no such file, or if it is shorter
    boolean takePrefix(Path file, long length, boolean isAppendOnly, CopiedFileVerifier check) throws IOException {
        forget(file);
        return BackupSourceFileStat.of(file).filter(status -> status.size() >= length).isPresent()
                && take(file, length, isAppendOnly, check);
    }

    private boolean take(Path file, long maxLength, boolean isAppendOnly, CopiedFileVerifier check)
            throws IOException {
        // The stamp is read before the bytes. If the file changes in between, the next backup finds another stamp.
        long now = clocks.wallNanos();
        BackupSourceFileStat status = BackupSourceFileStat.of(file).filter(BackupSourceFileStat::isFile).orElse(null);
        if (status == null) {
            return false;
        }
        String name = nameOf(file);
        Entry copied = presentCopy(name);
        if (copied != null && copied.stamp().equals(status.stamp())
                && copied.length() == Math.min(maxLength, status.size())) {
            keep(name, copied, copied.length());
            return true;
        }
        String stamp = now - status.changedNanos() < STAMP_TICK_NANOS ? Entry.NO_STAMP : status.stamp();
        try {
            PinnedBackupSourceFile open = PinnedBackupSourceFile.open(disk, file, maxLength);
            pinned.put(name, new Waiting(open, stamp, status.mode(), isAppendOnly, check));
        } catch (NoSuchFileException _) {
            return false;
        }
        if (pinned.size() >= maxPinned) {
            flush();
        }
        return true;
    }

    @Override
    public void takeTree(Path directory, Predicate<Path> wanted) throws IOException {
        for (String name : list(directory)) {
            Path path = directory.resolve(name);
            if (name.endsWith(Disk.DRAFT_SUFFIX) || name.equals(BackupDirectory.LOST_AND_FOUND) || !wanted.test(path)) {
                continue;
            }
            if (isDirectory(path)) {
                takeTree(path, wanted);
            } else {
                take(path);
            }
        }
    }

    @Override
    public boolean isDirectory(Path path) throws IOException {
        return BackupSourceFileStat.of(path).filter(BackupSourceFileStat::isDirectory).isPresent();
    }

    /// Takes a directory, which the backup then has even if it is empty.
    void takeDirectory(Path directory) throws IOException {
        String name = nameOf(directory);
        if (!directory.equals(data) && !next.directories().containsKey(name)) {
            next.directories().put(name, BackupSourceFileStat.of(directory).map(BackupSourceFileStat::mode).orElse(0));
            takeDirectory(requireNonNull(directory.getParent()));
        }
    }

    /// Gives the backup a file that the node does not have in this form.
    void write(Path file, Writer writer) throws IOException {
        forget(file);
        String name = nameOf(file);
        writer.write(backup.staged(name));
        next.files().put(name, bytes.describe(backup.staged(name)));
    }

    void writePosition(Path file, FollowerPositionFile.Value value) throws IOException {
        write(file, staged -> {
            try (FollowerPositionFile position = FollowerPositionFile.open(disk, staged)) {
                position.write(value.position(), value.note());
            }
        });
    }

    @Override
    public boolean has(Path file) {
        String name = nameOf(file);
        return pinned.containsKey(name) || next.files().containsKey(name);
    }

    @Override
    public void forget(Path file) throws IOException {
        String name = nameOf(file);
        damagedCopies.remove(name); // a segment that is recycled during its copy looks damaged
        Waiting waiting = pinned.remove(name);
        if (waiting != null) {
            waiting.file.close();
        }
        if (next.files().remove(name) != null) {
            disk.delete(backup.staged(name));
        }
    }

    @Override
    public void damaged(String what) {
        damages.add(what);
    }

    List<String> damages() {
        return Stream.concat(damages.stream(), damagedCopies.values().stream()).toList();
    }

    // --- copying

    /// Copies the pinned files.
    void flush() throws IOException {
        while (!pinned.isEmpty()) {
            Map.Entry<String, Waiting> first = pinned.pollFirstEntry();
            try (PinnedBackupSourceFile _ = first.getValue().file) {
                copy(first.getKey(), first.getValue());
            }
        }
    }

    private void copy(String name, Waiting source) throws IOException {
        Path to = backup.root().resolve(name);
        Entry copied = presentCopy(name);
        if (copied != null && source.isAppendOnly && canContinue(source.file, to, copied.length())) {
            keep(name, bytes.append(source.file, to, copied, source.stamp), copied.length());
            verify(name, source.check, to, copied.length());
        } else if (copied != null && copied.length() == source.file.length()
                && bytes.isEqual(source.file, to, 0, copied.length())) {
            keep(name, new Entry(copied.length(), copied.crc(), source.stamp), copied.length());
        } else {
            Path staged = backup.staged(name);
            next.files().put(name, bytes.copy(source.file, staged, source.stamp));
            BackupSourceFileStat.setMode(staged, source.mode | OWNER_WRITES);
            verify(name, source.check, staged, 0);
        }
    }

    /// A copy with a second name is not continued, because that name may belong to an older backup.
    private boolean canContinue(PinnedBackupSourceFile source, Path copy, long length) throws IOException {
        return length <= source.length()
                && BackupSourceFileStat.of(copy).filter(status -> status.links() == 1).isPresent()
                && bytes.isEqual(source, copy, 0, Math.min(length, COMPARED_BYTES))
                && bytes.isEqual(source, copy, Math.max(0, length - COMPARED_BYTES), length);
    }

    private void verify(String name, CopiedFileVerifier check, Path copy, long from) throws IOException {
        try {
            check.verify(data.resolve(name), copy, from);
        } catch (DamagedFileException e) {
            damagedCopies.put(name, String.valueOf(e.getMessage()));
        }
    }

    /// Null if the present backup does not have the file, or has lost it.
    private @Nullable Entry presentCopy(String name) throws IOException {
        Entry entry = present.files().get(name);
        Optional<BackupSourceFileStat> copy =
                entry == null ? Optional.empty() : BackupSourceFileStat.of(backup.root().resolve(name));
        return entry != null && copy.isPresent() && copy.get().size() >= entry.length() ? entry : null;
    }

    private void keep(String name, Entry entry, long keptBytes) {
        next.files().put(name, entry);
        bytesKept += keptBytes;
    }

    /// Copies and forces what is left. The next backup can then be committed.
    void finish() throws IOException {
        flush();
        for (String name : next.files().keySet()) {
            takeDirectory(requireNonNull(data.resolve(name).getParent()));
        }
        bytes.force();
    }

    /// Bytes that were not copied, because the present backup has them.
    long bytesKept() {
        return bytesKept;
    }

    private String nameOf(Path path) {
        return data.relativize(path).toString();
    }

    @Override
    public void close() throws IOException {
        while (!pinned.isEmpty()) {
            pinned.pollFirstEntry().getValue().file.close();
        }
    }
}
