package io.openwit.admin.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.disk.BackupCollector;
import io.openwit.disk.Disk;
import io.openwit.wal.FollowerPositionFile;
import io.openwit.wal.WalBackupFileFinder;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;

/// Copies the short-term WAL up to the group that is the last when [#take] begins.
///
/// The node overwrites a recycled segment in place, so a pin does not protect it. But the node renames the file first.
/// A copy therefore counts only if the file still has its name afterwards. Otherwise the followers have its rows.
/// Segments are recycled from the oldest on, and copied from the newest on, so the copy has no hole.
final class WalBackup {
    private final Disk disk;
    private final BackupFileCollector collector;
    private final Path directory;
    private final WalBackupFileFinder wal;

    /// The numbers of all heads files that have been taken.
    private final NavigableSet<Long> heads = new TreeSet<>();

    WalBackup(Disk disk, BackupFileCollector collector, Path directory) {
        this.disk = disk;
        this.collector = collector;
        this.directory = directory;
        wal = new WalBackupFileFinder(disk, directory);
    }

    /// Takes the heads files that exist. The copy of Postgres needs those of the batches that it lacks, and the node
    /// may delete them as soon as its own Postgres has these batches.
    void takeHeads() throws IOException {
        for (long number : wal.numbers()) {
            takeHeads(number);
        }
    }

    private void takeHeads(long number) throws IOException {
        if (collector.take(wal.heads(number))) {
            heads.add(number);
        }
    }

    void take() throws IOException {
        long end = takeSegments();
        for (String name : collector.list(directory)) {
            Path file = directory.resolve(name);
            if (WalBackupFileFinder.isPosition(name)) {
                takePosition(file, end);
            }
        }
        collector.takeTree(directory, file -> WalBackupFileFinder.isPlain(String.valueOf(file.getFileName())));
        if (disk.exists(directory)) {
            collector.write(wal.restoredMark(), mark -> disk.replace(mark, UTF_8.encode("this WAL is a backup\n")));
        }
    }

    /// @return the position at which the copy ends
    private long takeSegments() throws IOException {
        long read = wal.farthestPosition();
        for (int attempt = 0; attempt < BackupCollector.MAX_ATTEMPTS; attempt++) {
            NavigableSet<Long> numbers = wal.numbers();
            if (numbers.isEmpty()) {
                return Long.MAX_VALUE;
            }
            takeHeads();
            OptionalLong end = takeLast(numbers.last());
            if (end.isPresent()) {
                // A damaged last group looks unfinished, but no follower reads an unfinished group.
                if (WalBackupFileFinder.isBehind(read, end.getAsLong())) {
                    collector.damaged(wal.segment(numbers.last()) + " is damaged: its groups end at position "
                            + end.getAsLong() + ", but a WAL reader has reached " + read);
                }
                takeOlder(numbers.last(), numbers.first());
                return end.getAsLong();
            }
        }
        throw BackupCollector.restless(directory);
    }

    /// @return where the segment ends; empty if even its heads file is gone
    private OptionalLong takeLast(long number) throws IOException {
        Optional<WalBackupFileFinder.Extent> rows = takeRows(number);
        if (rows.isEmpty()) {
            takeHeads(number);
        }
        // A later heads file would describe batches that the copy lacks.
        for (long later : heads.tailSet(number, rows.isPresent())) {
            collector.forget(wal.heads(later));
        }
        return rows.isPresent() ? OptionalLong.of(rows.get().end()) : wal.endOfHeads(number);
    }

    private void takeOlder(long last, long first) throws IOException {
        long hole = 0;
        for (long number = last - 1; number >= (heads.isEmpty() ? first : Math.min(first, heads.first())); number--) {
            boolean hasRows = takeRows(number).isPresent();
            takeHeads(number);
            if (!hasRows && !collector.has(wal.heads(number))) {
                hole = number;
            } else if (hole > 0 && !hasRows && !disk.exists(wal.heads(number))) {
                // The node has deleted this file and the one behind it. A start would take the hole for damage.
                collector.forget(wal.heads(number));
            } else if (hole > 0) {
                collector.damaged(wal.segment(hole) + " is missing");
                hole = 0;
            }
        }
    }

    /// @return empty if the segment has been recycled
    private Optional<WalBackupFileFinder.Extent> takeRows(long number) throws IOException {
        Path file = wal.segment(number);
        Optional<WalBackupFileFinder.Extent> extent = wal.extent(number);
        if (extent.isPresent() && collector.takePrefix(file, extent.get().bytes(), true, wal::verify)) {
            collector.flush();
            if (disk.exists(file)) {
                return extent;
            }
        }
        collector.forget(file);
        return Optional.empty();
    }

    /// A follower that has passed the end of the copy is moved back to it. The restored node uses the positions behind
    /// that end for new batches.
    private void takePosition(Path file, long end) throws IOException {
        Optional<FollowerPositionFile.Value> value;
        try {
            value = FollowerPositionFile.peek(disk, file);
        } catch (NoSuchFileException _) {
            return;
        }
        if (value.isEmpty()) {
            collector.damaged(file + " cannot be read");
            collector.take(file);
            return;
        }
        collector.writePosition(file,
                new FollowerPositionFile.Value(Math.min(end, value.get().position()), value.get().note()));
    }
}
