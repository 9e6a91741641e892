package io.openwit.base.deadletter;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.base.disk.Disk;
import io.openwit.base.disk.PacedScrub;
import io.openwit.base.model.BatchId;
import io.openwit.base.model.ErasedTenants;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Alarms;
import io.openwit.base.telemetry.Telemetry;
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

/// Batches that storage or one output has refused, or that an operator has set aside. Each is forced to disk before it
/// is released from the WAL, and is kept until its recipient has accepted it. Thread-safe.
///
/// ```
/// DATA_DIR/deadletter/
///   n1-5e0f93aa-3-8192.arrows   the rows, as an Arrow stream
///   n1-5e0f93aa-3-8192.txt      the note, with one line per field; written last, so that it marks a complete letter
///   n1-5e0f93aa-3-8192.tmp      empty; exists while the letter is written or deleted. Without it, rows that have no
///                               note are damage, and not the remains of a crash
///   n1-5e0f93aa-3-8192.rest     exists while the letter shrinks: its new rows, which count if the note describes them
/// ```
///
/// Alarm `dead-letters` is active while there are any. If a note is damaged, the tenant of the rows is unknown. Such a
/// letter is kept but cannot be sent, and alarm `dead-letters-damaged` names the file. The same holds for damaged rows.
public final class BatchDeadLetterStore implements PacedScrub.Check {
    private static final Logger LOG = Logger.getLogger(BatchDeadLetterStore.class.getName());
    private static final String HANDOFF = "handoff";
    private static final String NOTE = ".txt";
    private static final String ROWS = ".arrows";
    private static final String REST = ".rest";
    private static final String CHANGING = Disk.DRAFT_SUFFIX;
    private static final int MAX_NOTE_BYTES = 16 << 10;

    /// Maximum number of characters of a damaged note that the alarm quotes.
    private static final int MAX_SHOWN = 400;

    /// A letter counts as at least this many bytes, which also limits the number of letters.
    private static final long MIN_BYTES = 64 << 10;

    private final Disk disk;
    private final Path directory;
    private final long maxBytes;
    private final String source;

    /// The name of the output, and the subject of the alarms; empty for the handoff.
    private final String subject;

    private final Telemetry telemetry;

    /// Both maps change only under this object's lock. They are read without it, because it is held while the disk
    /// works.
    private final ConcurrentSkipListMap<BatchId, BatchDeadLetter> letters = new ConcurrentSkipListMap<>();
    private final ConcurrentSkipListMap<BatchId, Damaged> damaged = new ConcurrentSkipListMap<>();

    /// Letters that were loaded or written intact, and whose files are damaged; with a description for each.
    private final TreeMap<BatchId, String> spoiled = new TreeMap<>();

    private long usedBytes;
    private ErasedTenants erased = ErasedTenants.NOTHING;

    /// The letter that [#checkNext] has checked last; null before a round. Used by the scrub's thread alone.
    private @Nullable BatchId checked;

    /// The last result of [#all]; null if a letter has been added or removed since.
    private volatile @Nullable List<BatchDeadLetter> listed;

    /// A letter whose note is damaged.
    ///
    /// @param what names the file, and quotes the readable part of it
    /// @param bytes length of the rows
    private record Damaged(String what, long bytes) {}

    /// The letters of the handoff.
    public BatchDeadLetterStore(Disk disk, Path directory, long maxBytes, Telemetry telemetry) throws IOException {
        this(disk, directory, maxBytes, HANDOFF, telemetry);
    }

    /// Loads the notes of the existing letters.
    ///
    /// @param directory is created with the first letter
    /// @param maxBytes limit for the rows of all letters, where a small letter counts as 64 KiB; letters above it are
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
        sayWhatIsThere();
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
            BatchDeadLetter letter = BatchDeadLetter.parse(text);
            letters.put(letter.batch(), letter);
            usedBytes += room(letter.bytes());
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

    private void sayWhatIsThere() {
        String whose = subject.isEmpty() ? "" : "output " + subject + ": ";
        String option = subject.isEmpty() ? "" : " --output " + subject;
        String restore = "restore their rows from the archive with `openwit archive restore" + option + "`";
        Alarms alarms = telemetry.alarms();
        alarms.set(Alarm.DEAD_LETTERS, subject, Optional.ofNullable(letters.lastEntry()).map(Map.Entry::getValue)
                .map(last -> whose + letters.size() + (letters.size() == 1 ? " batch was" : " batches were")
                        + " rejected, the last " + last.batch() + " by " + last.endpoint() + ": " + last.reason()
                        + "; see `openwit deadletter ls" + option + "`"));
        alarms.set(Alarm.DEAD_LETTERS_DAMAGED, directory.toString(), Optional.ofNullable(spoiled.firstEntry())
                .map(first -> whose + "rejected batches with a damaged file: " + spoiled.size()
                        + ", the first " + first.getKey() + ": " + first.getValue() + "; " + restore));
        alarms.set(Alarm.DEAD_LETTERS_DAMAGED, subject, Optional.ofNullable(damaged.firstEntry())
                .map(first -> whose + "rejected batches that cannot be sent again: " + damaged.size()
                        + ", the first " + first.getKey() + ": " + first.getValue().what() + "; try to " + restore));
    }

    /// Stores a batch as a dead letter. It is durable when this returns `true`. An intact letter for the batch stays
    /// unchanged, and an erased batch gets none.
    ///
    /// @param letter the letter; its `bytes` and `checksum` are computed here
    /// @param rows the rows as an Arrow stream in pieces, each from position to limit
    /// @return whether there was room
    /// @throws IOException the disk has failed, and no letter was stored
    public synchronized boolean keep(BatchDeadLetter letter, ByteBuffer... rows) throws IOException {
        if (erased.covers(letter.tenant(), letter.batch())
                || letters.containsKey(letter.batch()) && !spoiled.containsKey(letter.batch())) {
            return true;
        }
        BatchDeadLetter kept = letter.describing(letter.rows(), rows);
        long others = usedBytes - roomOf(letter.batch());
        if (others + room(kept.bytes()) > maxBytes) {
            return false;
        }
        disk.createDirectories(directory);
        beginChange(kept.batch());
        disk.replace(path(kept.batch(), ROWS), rows);
        disk.replace(path(kept.batch(), NOTE), ByteBuffer.wrap(kept.note().getBytes(UTF_8)));
        disk.delete(path(kept.batch(), CHANGING));
        forget(kept.batch());
        letters.put(kept.batch(), kept);
        usedBytes += room(kept.bytes());
        telemetry.metrics().deadLetters.labelValues(source, kept.stage()).inc();
        sayWhatIsThere();
        return true;
    }

    /// Replaces the rows of a letter by some of them. After a crash the letter has either the old or the new rows. Does
    /// nothing if the letter was removed or replaced meanwhile.
    ///
    /// @param count the number of rows that stay
    /// @param rows as for [#keep]
    public synchronized void shrink(BatchDeadLetter letter, int count, ByteBuffer... rows) throws IOException {
        BatchId batch = letter.batch();
        if (!letter.equals(letters.get(batch))) {
            return;
        }
        BatchDeadLetter rest = letter.describing(count, rows);
        finishShrinking(batch.toString());
        disk.replace(path(batch, REST), rows);
        disk.replace(path(batch, NOTE), ByteBuffer.wrap(rest.note().getBytes(UTF_8)));
        letters.put(batch, rest);
        usedBytes += room(rest.bytes()) - room(letter.bytes());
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

    /// The room that the letter of a batch takes; 0 if there is none.
    private long roomOf(BatchId batch) {
        BatchDeadLetter letter = letters.get(batch);
        Damaged lost = damaged.get(batch);
        return (letter == null ? 0 : room(letter.bytes())) + (lost == null ? 0 : room(lost.bytes()));
    }

    private void forget(BatchId batch) {
        usedBytes -= roomOf(batch);
        letters.remove(batch);
        damaged.remove(batch);
        spoiled.remove(batch);
        listed = null;
    }

    /// All letters, ordered by batch id. Returns the same list object until a letter is added or removed.
    public List<BatchDeadLetter> all() {
        List<BatchDeadLetter> known = listed;
        return known == null ? list() : known;
    }

    private synchronized List<BatchDeadLetter> list() {
        List<BatchDeadLetter> known = List.copyOf(letters.values());
        listed = known;
        return known;
    }

    /// The letters with damaged notes, each with a description for operators.
    public Map<BatchId, String> damaged() {
        Map<BatchId, String> known = new TreeMap<>();
        damaged.forEach((batch, letter) -> known.put(batch, letter.what()));
        return known;
    }

    public Optional<BatchDeadLetter> find(BatchId batch) {
        return Optional.ofNullable(letters.get(batch));
    }

    /// The rows as they were given to [#keep], in one piece.
    ///
    /// @throws IOException the rows cannot be read, or are damaged; an alarm names the file
    public ByteBuffer rows(BatchDeadLetter letter) throws IOException {
        Path path = path(letter.batch(), ROWS);
        try {
            return readDescribed(path, letter)
                    .orElseThrow(() -> new IOException("it does not match the checksum in its note"));
        } catch (IOException e) {
            throw spoil(letter, path, e);
        }
    }

    /// @return empty if the file has other rows than the letter describes
    private Optional<ByteBuffer> readDescribed(Path path, BatchDeadLetter letter) throws IOException {
        // One more byte shows a file that is too long.
        ByteBuffer rows = ByteBuffer.wrap(disk.readUpTo(path, letter.bytes() + 1));
        return letter.describing(letter.rows(), rows).equals(letter) ? Optional.of(rows) : Optional.empty();
    }

    /// Raises the alarm for a damaged file of a letter.
    ///
    /// @return an exception that names the file
    private synchronized IOException spoil(BatchDeadLetter letter, Path file, Exception cause) {
        String why = cause instanceof NoSuchFileException ? "it is missing" : cause.getMessage();
        String damage = file + " is damaged: " + why;
        // The letter may have been removed or replaced while its files were read.
        if (letter.equals(letters.get(letter.batch()))) {
            spoiled.put(letter.batch(), damage);
            sayWhatIsThere();
        }
        return new IOException(damage, cause);
    }

    /// Checks both files of the next letter.
    @Override
    public OptionalLong checkNext() {
        Map.Entry<BatchId, BatchDeadLetter> next = checked == null ? letters.firstEntry() : letters.higherEntry(checked);
        checked = next == null ? null : next.getKey();
        if (next == null) {
            return OptionalLong.empty();
        }
        BatchDeadLetter letter = next.getValue();
        try {
            rows(letter);
            checkNote(letter);
            foundIntact(letter);
        } catch (IOException _) {
            // The alarm names the damaged file.
        }
        return OptionalLong.of(letter.bytes());
    }

    private void checkNote(BatchDeadLetter letter) throws IOException {
        Path note = path(letter.batch(), NOTE);
        try {
            if (!BatchDeadLetter.parse(read(disk, note)).equals(letter)) {
                throw new IOException("it differs from what was written");
            }
        } catch (IOException | IllegalArgumentException e) {
            throw spoil(letter, note, e);
        }
    }

    private synchronized void foundIntact(BatchDeadLetter letter) {
        if (spoiled.remove(letter.batch()) != null) {
            sayWhatIsThere();
        }
    }

    /// Deletes the letter of a batch that its recipient has accepted.
    ///
    /// @return whether there was a letter
    public boolean remove(BatchId batch) throws IOException {
        return has(batch) && removeFiles(batch);
    }

    /// Deletes the letters of erased batches, and keeps no further ones.
    public synchronized void erase(ErasedTenants erasures) throws IOException {
        erased = erasures;
        for (BatchDeadLetter letter : all()) {
            if (erased.covers(letter.tenant(), letter.batch())) {
                removeFiles(letter.batch());
            }
        }
    }

    /// Deletes the letters of erased batches in a directory that no object of this class uses.
    public static void erase(Disk disk, Path directory, ErasedTenants erased) throws IOException {
        for (BatchDeadLetter letter : peek(disk, directory)) {
            if (erased.covers(letter.tenant(), letter.batch())) {
                // The note goes last, because it tells whose the rows are.
                for (String suffix : List.of(REST, ROWS, NOTE)) {
                    disk.deleteTree(directory.resolve(letter.batch() + suffix));
                }
            }
        }
    }

    private boolean has(BatchId batch) {
        return letters.containsKey(batch) || damaged.containsKey(batch);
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
        sayWhatIsThere();
        return true;
    }
}
