package io.openwit.deadletter;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.disk.Disk;
import io.openwit.disk.ScrubPacer;
import io.openwit.model.BatchId;
import io.openwit.model.CountText;
import io.openwit.model.ErasedTenants;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Alarms;
import io.openwit.telemetry.Telemetry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Batches that storage or one output has rejected, or that an operator has set aside. Each is forced to disk before it
/// is released from the WAL, and is kept until its recipient has accepted it. Thread-safe.
///
/// ```
/// DATA_DIR/deadletter/
///   n1-5e0f93aa-3-8192.arrows   the rows, as an Arrow stream
///   n1-5e0f93aa-3-8192.txt      the note, with one line per field; written last, to mark a complete dead letter
///   n1-5e0f93aa-3-8192.tmp      empty; exists while the files are written or deleted. Without it, rows that have no
///                               note are damage, and not the remains of a crash
///   n1-5e0f93aa-3-8192.rest     the new rows of a shrinking dead letter, which count if the note describes them
/// ```
///
/// Alarm `dead-letters` is active while there are any. If a note is damaged, the tenant of the rows is unknown. Such a
/// dead letter is kept but cannot be sent, and alarm `dead-letters-damaged` names the file. The same holds for damaged
/// rows.
///
/// Design note: dead letters are plain files, so that the operator can read them without a node. A separate log would
/// need segments, recovery and followers.
public final class BatchDeadLetterStore implements ScrubPacer.Check {
    private static final Logger LOG = Logger.getLogger(BatchDeadLetterStore.class.getName());
    private static final String HANDOFF = "handoff";
    private static final String NOTE = ".txt";
    private static final String ROWS = ".arrows";
    private static final String REST = ".rest";
    private static final String CHANGING = Disk.DRAFT_SUFFIX;
    private static final int MAX_NOTE_BYTES = 16 << 10;

    /// Maximum number of characters of a damaged note that the alarm quotes.
    private static final int MAX_SHOWN = 400;

    /// A dead letter counts as at least this many bytes, which also limits the number of dead letters.
    private static final long MIN_BYTES = 64 << 10;

    private final Disk disk;
    private final Path directory;
    private volatile long maxBytes;
    private final String source;

    /// The name of the output, and the subject of the alarms; empty for the handoff.
    private final String subject;

    private final Telemetry telemetry;

    /// Both maps change only under this object's lock. They are read without it, because it is held while the disk
    /// works.
    private final ConcurrentSkipListMap<BatchId, BatchDeadLetter> deadLetters = new ConcurrentSkipListMap<>();
    private final ConcurrentSkipListMap<BatchId, Damaged> damaged = new ConcurrentSkipListMap<>();

    /// Dead letters that were loaded or written intact, and whose files are damaged; with a description for each.
    private final TreeMap<BatchId, String> spoiled = new TreeMap<>();

    private long usedBytes;
    private ErasedTenants erased = ErasedTenants.NOTHING;

    /// The dead letter that [#checkNext] has checked last; null before a round. Used by the scrub's thread alone.
    private @Nullable BatchId checked;

    /// The last result of [#all]; null if a dead letter has been added or removed since.
    private volatile @Nullable List<BatchDeadLetter> listed;

    /// A dead letter whose note is damaged.
    ///
    /// @param what names the file, and quotes the readable part of it
    /// @param bytes length of the rows
    private record Damaged(String what, long bytes) {}

    /// The dead letters of the handoff.
    public BatchDeadLetterStore(Disk disk, Path directory, long maxBytes, Telemetry telemetry) throws IOException {
        this(disk, directory, maxBytes, HANDOFF, telemetry);
    }

    /// Loads the notes of the existing dead letters.
    ///
    /// @param directory is created with the first dead letter
    /// @param maxBytes limit for the rows of all dead letters, where a small one counts as 64 KiB; those above it are
    ///     not kept
    /// @param source `handoff`, or the follower of an output
    public BatchDeadLetterStore(Disk disk, Path directory, long maxBytes, String source, Telemetry telemetry)
            throws IOException {
        this.source = source;
        subject = source.equals(HANDOFF) ? "" : source.substring(source.indexOf(':') + 1);
        this.disk = disk;
        this.directory = directory;
        this.maxBytes = maxBytes;
        this.telemetry = telemetry;
        List<String> names = disk.exists(directory) ? disk.list(directory) : List.of();
        for (String name : names) {
            if (name.endsWith(NOTE)) {
                learn(directory.resolve(name));
            }
        }
        for (String name : names) {
            if (name.endsWith(REST)) {
                finishShrinking(name.substring(0, name.length() - REST.length()));
            }
        }
        for (String name : names) {
            String batch = name.endsWith(ROWS) ? name.substring(0, name.length() - ROWS.length()) : "";
            if (batch.isEmpty() || names.contains(batch + NOTE)) {
                continue;
            }
            if (names.contains(batch + CHANGING)) {
                disk.delete(directory.resolve(name)); // its batch is still in the WAL, or storage has it
                disk.syncDirectory(directory);
            } else {
                learnDamaged(directory.resolve(batch + NOTE), "", "it is missing");
            }
        }
        for (String name : names) {
            if (name.endsWith(Disk.DRAFT_SUFFIX)) {
                disk.delete(directory.resolve(name));
            }
        }
        updateAlarm();
    }

    public Path directory() {
        return directory;
    }

    /// Changes the limit. The dead letters beyond it stay.
    public void limit(long bytes) {
        maxBytes = bytes;
    }

    /// Call this when the store is not used any more.
    public void clearAlarms() {
        telemetry.alarms().clear(Alarm.DEAD_LETTERS, subject);
        telemetry.alarms().clear(Alarm.DEAD_LETTERS_DAMAGED, subject);
        telemetry.alarms().clear(Alarm.DEAD_LETTERS_DAMAGED, directory.toString());
    }

    /// The intact notes in a directory that no object of this class uses. Changes nothing.
    public static List<BatchDeadLetter> peek(Disk disk, Path directory) throws IOException {
        List<BatchDeadLetter> found = new ArrayList<>();
        for (String name : disk.exists(directory) ? disk.list(directory) : List.<String>of()) {
            if (name.endsWith(NOTE)) {
                intactNote(disk, directory.resolve(name)).ifPresent(found::add);
            }
        }
        return found;
    }

    private static Optional<BatchDeadLetter> intactNote(Disk disk, Path note) {
        try {
            return Optional.of(BatchDeadLetter.parse(read(disk, note)));
        } catch (IOException | IllegalArgumentException e) {
            LOG.warning("note of a dead letter cannot be read: file=" + note + " reason=" + e.getMessage());
            return Optional.empty();
        }
    }

    private void learn(Path note) throws IOException {
        String text = "";
        try {
            text = read(disk, note);
            BatchDeadLetter deadLetter = BatchDeadLetter.parse(text);
            deadLetters.put(deadLetter.batch(), deadLetter);
            usedBytes += room(deadLetter.bytes());
        } catch (IOException | IllegalArgumentException e) {
            learnDamaged(note, text, String.valueOf(e.getMessage()));
        }
    }

    private static String read(Disk disk, Path note) throws IOException {
        return new String(disk.readUpTo(note, MAX_NOTE_BYTES), UTF_8);
    }

    private void learnDamaged(Path note, String text, String why) throws IOException {
        String name = String.valueOf(note.getFileName());
        BatchId batch;
        try {
            batch = BatchId.parse(name.substring(0, name.length() - NOTE.length()));
        } catch (IllegalArgumentException _) {
            LOG.warning("file is not a dead letter and is ignored: file=" + note);
            return;
        }
        Path rows = path(batch, ROWS);
        long bytes = disk.exists(rows) ? disk.size(rows) : 0;
        String left = text.replaceAll("[^\\p{Graph}]+", " ").strip();
        left = left.substring(0, Math.min(MAX_SHOWN, left.length()));
        String what = "its note " + note + " is damaged (" + why + ")"
                + (left.isEmpty() ? "" : "; readable text: " + left);
        damaged.put(batch, new Damaged(what, bytes));
        usedBytes += room(bytes);
    }

    private static long room(long bytes) {
        return Math.max(MIN_BYTES, bytes);
    }

    private void updateAlarm() {
        String whose = subject.isEmpty() ? "" : "output " + subject + ": ";
        String option = subject.isEmpty() ? "" : " --output " + subject;
        String restore = "restore their rows from the archive with `openwit archive restore" + option + "`";
        Alarms alarms = telemetry.alarms();
        alarms.set(Alarm.DEAD_LETTERS, subject, Optional.ofNullable(deadLetters.lastEntry()).map(Map.Entry::getValue)
                .map(last -> whose + CountText.count(deadLetters.size(), "batch was", "batches were")
                        + " rejected, the last " + last.batch() + " by " + last.endpoint() + ": " + last.reason()
                        + "; see `openwit deadletter ls" + option + "`"));
        alarms.set(Alarm.DEAD_LETTERS_DAMAGED, directory.toString(), Optional.ofNullable(spoiled.firstEntry())
                .map(first -> whose + "rejected batches with a damaged file: " + spoiled.size()
                        + ", the first " + first.getKey() + ": " + first.getValue() + "; " + restore));
        alarms.set(Alarm.DEAD_LETTERS_DAMAGED, subject, Optional.ofNullable(damaged.firstEntry())
                .map(first -> whose + "rejected batches that cannot be sent again: " + damaged.size()
                        + ", the first " + first.getKey() + ": " + first.getValue().what() + "; try to " + restore));
    }

    /// Stores a batch as a dead letter. It is durable when this returns `true`. An intact dead letter for the batch
    /// stays unchanged, and an erased batch gets none.
    ///
    /// @param deadLetter the dead letter; its `bytes` and `checksum` are computed here
    /// @param rows the rows as an Arrow stream in pieces, each from position to limit
    /// @return whether there was room
    /// @throws IOException the disk has failed, and no dead letter was stored
    public synchronized boolean keep(BatchDeadLetter deadLetter, ByteBuffer... rows) throws IOException {
        if (erased.covers(deadLetter.tenant(), deadLetter.batch())
                || deadLetters.containsKey(deadLetter.batch()) && !spoiled.containsKey(deadLetter.batch())) {
            return true;
        }
        BatchDeadLetter kept = deadLetter.describing(deadLetter.rows(), rows);
        long others = usedBytes - roomOf(deadLetter.batch());
        if (others + room(kept.bytes()) > maxBytes) {
            return false;
        }
        disk.createDirectories(directory);
        beginChange(kept.batch());
        disk.replace(path(kept.batch(), ROWS), rows);
        disk.replace(path(kept.batch(), NOTE), ByteBuffer.wrap(kept.note().getBytes(UTF_8)));
        disk.delete(path(kept.batch(), CHANGING));
        forget(kept.batch());
        deadLetters.put(kept.batch(), kept);
        usedBytes += room(kept.bytes());
        telemetry.metrics().deadLetters.labelValues(source, kept.stage()).inc();
        updateAlarm();
        return true;
    }

    /// Replaces the rows of a dead letter by some of them. After a crash the dead letter has either the old or the new
    /// rows. Does nothing if the dead letter was removed or replaced meanwhile.
    ///
    /// @param count the number of rows that stay
    /// @param rows as for [#keep]
    public synchronized void shrink(BatchDeadLetter deadLetter, int count, ByteBuffer... rows) throws IOException {
        BatchId batch = deadLetter.batch();
        if (!deadLetter.equals(deadLetters.get(batch))) {
            return;
        }
        BatchDeadLetter rest = deadLetter.describing(count, rows);
        finishShrinking(batch.toString());
        disk.replace(path(batch, REST), rows);
        disk.replace(path(batch, NOTE), ByteBuffer.wrap(rest.note().getBytes(UTF_8)));
        deadLetters.put(batch, rest);
        usedBytes += room(rest.bytes()) - room(deadLetter.bytes());
        listed = null;
        disk.rename(path(batch, REST), path(batch, ROWS));
        disk.syncDirectory(directory);
    }

    /// Completes a [#shrink] that has written its note, and undoes one that has not.
    private void finishShrinking(String batch) throws IOException {
        Path rest = directory.resolve(batch + REST);
        if (!disk.exists(rest)) {
            return;
        }
        Optional<BatchDeadLetter> noted = intactNote(disk, directory.resolve(batch + NOTE));
        if (noted.isPresent() && readDescribed(rest, noted.get()).isPresent()) {
            disk.rename(rest, directory.resolve(batch + ROWS));
        } else {
            disk.delete(rest);
        }
        disk.syncDirectory(directory);
    }

    private void beginChange(BatchId batch) throws IOException {
        disk.create(path(batch, CHANGING)).close();
        disk.syncDirectory(directory);
    }

    private Path path(BatchId batch, String suffix) {
        return directory.resolve(batch + suffix);
    }

    /// The room that the dead letter of a batch takes; 0 if there is none.
    private long roomOf(BatchId batch) {
        BatchDeadLetter deadLetter = deadLetters.get(batch);
        Damaged lost = damaged.get(batch);
        return (deadLetter == null ? 0 : room(deadLetter.bytes())) + (lost == null ? 0 : room(lost.bytes()));
    }

    private void forget(BatchId batch) {
        usedBytes -= roomOf(batch);
        deadLetters.remove(batch);
        damaged.remove(batch);
        spoiled.remove(batch);
        listed = null;
    }

    /// All dead letters, ordered by batch id. Returns the same list object until a dead letter is added or removed.
    public List<BatchDeadLetter> all() {
        List<BatchDeadLetter> known = listed;
        return known == null ? list() : known;
    }

    private synchronized List<BatchDeadLetter> list() {
        List<BatchDeadLetter> known = List.copyOf(deadLetters.values());
        listed = known;
        return known;
    }

    /// The dead letters with damaged notes, each with a description for operators.
    public Map<BatchId, String> damaged() {
        Map<BatchId, String> known = new TreeMap<>();
        damaged.forEach((batch, deadLetter) -> known.put(batch, deadLetter.what()));
        return known;
    }

    public Optional<BatchDeadLetter> find(BatchId batch) {
        return Optional.ofNullable(deadLetters.get(batch));
    }

    /// The rows as they were given to [#keep], in one piece.
    ///
    /// @throws IOException the rows cannot be read, or are damaged; an alarm names the file
    public ByteBuffer rows(BatchDeadLetter deadLetter) throws IOException {
        Path path = path(deadLetter.batch(), ROWS);
        try {
            return readDescribed(path, deadLetter)
                    .orElseThrow(() -> new IOException("it does not match the checksum in its note"));
        } catch (IOException e) {
            throw spoil(deadLetter, path, e);
        }
    }

    /// @return empty if the file has other rows than the dead letter describes
    private Optional<ByteBuffer> readDescribed(Path path, BatchDeadLetter deadLetter) throws IOException {
        // One more byte shows a file that is too long.
        ByteBuffer rows = ByteBuffer.wrap(disk.readUpTo(path, deadLetter.bytes() + 1));
        return deadLetter.describing(deadLetter.rows(), rows).equals(deadLetter) ? Optional.of(rows) : Optional.empty();
    }

    /// Raises the alarm for a damaged file of a dead letter.
    ///
    /// @return an exception that names the file
    private synchronized IOException spoil(BatchDeadLetter deadLetter, Path file, Exception cause) {
        String why = cause instanceof NoSuchFileException ? "it is missing" : cause.getMessage();
        String damage = file + " is damaged: " + why;
        // The dead letter may have been removed or replaced while its files were read.
        if (deadLetter.equals(deadLetters.get(deadLetter.batch()))) {
            spoiled.put(deadLetter.batch(), damage);
            updateAlarm();
        }
        return new IOException(damage, cause);
    }

    /// Checks both files of the next dead letter.
    @Override
    public OptionalLong checkNext() {
        Map.Entry<BatchId, BatchDeadLetter> next =
                checked == null ? deadLetters.firstEntry() : deadLetters.higherEntry(checked);
        checked = next == null ? null : next.getKey();
        if (next == null) {
            return OptionalLong.empty();
        }
        BatchDeadLetter deadLetter = next.getValue();
        try {
            rows(deadLetter);
            checkNote(deadLetter);
            foundIntact(deadLetter);
        } catch (IOException _) {
            // The alarm names the damaged file.
        }
        return OptionalLong.of(deadLetter.bytes());
    }

    private void checkNote(BatchDeadLetter deadLetter) throws IOException {
        Path note = path(deadLetter.batch(), NOTE);
        try {
            if (!BatchDeadLetter.parse(read(disk, note)).equals(deadLetter)) {
                throw new IOException("it differs from what was written");
            }
        } catch (IOException | IllegalArgumentException e) {
            throw spoil(deadLetter, note, e);
        }
    }

    private synchronized void foundIntact(BatchDeadLetter deadLetter) {
        if (spoiled.remove(deadLetter.batch()) != null) {
            updateAlarm();
        }
    }

    /// Deletes the dead letter of a batch that its recipient has accepted.
    ///
    /// @return whether there was a dead letter
    public boolean remove(BatchId batch) throws IOException {
        return has(batch) && removeFiles(batch);
    }

    /// Deletes the dead letters of erased batches, and keeps no further ones.
    public synchronized void erase(ErasedTenants erasures) throws IOException {
        erased = erasures;
        for (BatchDeadLetter deadLetter : all()) {
            if (erased.covers(deadLetter.tenant(), deadLetter.batch())) {
                removeFiles(deadLetter.batch());
            }
        }
    }

    /// Deletes the dead letters of erased batches in a directory that no object of this class uses.
    public static void erase(Disk disk, Path directory, ErasedTenants erased) throws IOException {
        for (BatchDeadLetter deadLetter : peek(disk, directory)) {
            if (erased.covers(deadLetter.tenant(), deadLetter.batch())) {
                // The note goes last, because it tells whose the rows are.
                for (String suffix : List.of(REST, ROWS, NOTE)) {
                    disk.deleteTree(directory.resolve(deadLetter.batch() + suffix));
                }
            }
        }
    }

    private boolean has(BatchId batch) {
        return deadLetters.containsKey(batch) || damaged.containsKey(batch);
    }

    private synchronized boolean removeFiles(BatchId batch) throws IOException {
        if (!has(batch)) {
            return false;
        }
        beginChange(batch);
        disk.delete(path(batch, NOTE));
        disk.delete(path(batch, ROWS));
        disk.syncDirectory(directory);
        disk.delete(path(batch, CHANGING));
        forget(batch);
        updateAlarm();
        return true;
    }
}
