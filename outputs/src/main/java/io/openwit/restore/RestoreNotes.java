package io.openwit.restore;

import com.google.common.io.Closer;
import io.openwit.archive.ArchiveCatalogueEntry.Archived;
import io.openwit.archive.scan.ScannedArchive;
import io.openwit.disk.Disk;
import io.openwit.handoff.Resender.Answer;
import io.openwit.handoff.resend.Resend;
import io.openwit.handoff.select.KeptTraceSampler;
import io.openwit.handoff.sent.SentNote;
import io.openwit.handoff.sent.SentRecord;
import io.openwit.handoff.sent.SentRecordStore;
import io.openwit.model.Clocks;
import io.openwit.model.Deadline;
import io.openwit.model.FailureText;
import io.openwit.output.OutputConfig;
import io.openwit.output.OutputDirectory;
import io.openwit.output.OutputGap;
import io.openwit.wal.WalPosition;
import io.openwit.wal.WalVerifier;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// The sent record of an output during a restore: says what the backend has, and notes what it takes. The node may be
/// running. Owned by one thread.
final class RestoreNotes implements Closeable {
    private static final long FORCE_NANOS = 1_000_000_000L;

    private final List<SentRecordStore> stores;
    private final SentRecord record;
    private final Clocks clocks;
    private final GapBatchFinder gaps;
    private final Predicate<Archived> isAhead;

    /// Whether any present output of the node may yet reach a batch. A bucket does not know that.
    private final Predicate<Archived> isAheadOfAny;
    private final Optional<Consumer<String>> warnings;
    private final Deadline nextForce;
    private boolean hasFailed;

    /// @param damages takes a line for each damaged file of the record
    /// @param warnings is told once if the record cannot be read or written; without it, the restore fails then
    RestoreNotes(
            ScannedArchive archive, OutputConfig output, Clocks clocks, RandomGenerator random,
            Consumer<String> damages,
            Optional<Consumer<String>> warnings)
            throws IOException {
        this.warnings = warnings;
        this.clocks = clocks;
        nextForce = new Deadline(clocks.monotonicNanos() + FORCE_NANOS);
        stores = archive.sentRecord(output.recordOwner().asRestore(), random);
        record = new SentRecord(output.recordOwner(), stores, _ -> true, damages);
        switch (archive) {
            case ScannedArchive.OnDisk own -> {
                Disk disk = own.disk();
                Path data = own.reader().dataDirectory();
                OutputDirectory directory = OutputDirectory.of(disk, data, output.name());
                // The output writes its notes and its gaps before it moves its position, so this is read first.
                Map<String, Optional<WalPosition>> followers = new WalVerifier(disk, data).followers();
                long position = followers.getOrDefault(directory.follower(), Optional.empty())
                        .map(WalPosition::bytes).orElse(Long.MAX_VALUE);
                long slowest = followers.entrySet().stream()
                        .filter(follower -> follower.getKey().startsWith(OutputDirectory.FOLLOWER_PREFIX))
                        .flatMap(follower -> follower.getValue().stream()).mapToLong(WalPosition::bytes)
                        .min().orElse(Long.MAX_VALUE);
                gaps = GapBatchFinder.read(own, OutputGap.list(directory), Long.MIN_VALUE);
                isAhead = batch -> batch.position() >= position;
                isAheadOfAny = batch -> batch.position() >= slowest;
            }
            case ScannedArchive.InBucket _ -> {
                Duration wait = output.selection().keptTraces().map(KeptTraceSampler::waitTime).orElse(Duration.ZERO);
                long passedNanos = clocks.wallNanos() - wait.plus(archive.delay()).toNanos();
                gaps = GapBatchFinder.NONE;
                isAhead = batch -> batch.arrivalNanos() > passedNanos;
                isAheadOfAny = _ -> false;
            }
        }
    }

    /// What the output has done with a batch; empty if that is not known, or not yet.
    Optional<SentRecord.Rows> of(Archived batch) throws IOException {
        try {
            return hasFailed ? Optional.empty() : Optional.of(record.of(batch.id(), batch.arrivalNanos()))
                    .filter(_ -> !record.isDamaged(batch.id(), batch.arrivalNanos()))
                    .filter(rows -> rows.isPassed() || isInGap(batch) && !isAhead.test(batch));
        } catch (IOException e) {
            failed(e);
            return Optional.empty();
        }
    }

    /// Whether the output, or another one of its account, may yet reach a batch for which [#of] is empty.
    boolean isAhead(Archived batch) throws IOException {
        return isAhead.test(batch)
                || !hasFailed && isAheadOfAny.test(batch) && record.of(batch.id(), batch.arrivalNanos()).isAwaited();
    }

    /// The gaps of the output when the restore began. A bucket knows none.
    GapBatchFinder gaps() {
        return gaps;
    }

    private boolean isInGap(Archived batch) {
        return !gaps.gapsOf(batch).isEmpty();
    }

    /// Notes that the output is done with a batch, which also shows that the record can be written.
    void passed(Archived batch) throws IOException {
        write(List.of(new SentNote(SentNote.Kind.PASSED, batch.id(), batch.arrivalNanos(), new BitSet())));
        force();
    }

    /// A restore from a disk writes to the bucket too, because a node that is stopped uploads nothing.
    private void write(List<SentNote> notes) throws IOException {
        for (SentRecordStore store : stores) {
            store.write(notes);
        }
    }

    private void force() throws IOException {
        for (SentRecordStore store : stores) {
            store.force();
        }
    }

    /// As [Resend.RowListener#answered].
    ///
    /// @return the number of rows that were in a request of which the backend has rejected a part
    int answered(Archived batch, Answer answer, BitSet sentRows) throws IOException {
        BitSet all = answer.batch().allRows();
        List<SentNote> notes = new ArrayList<>(switch (answer) {
            case Answer.Taken _ -> notes(batch, sentRows, all, new BitSet());
            case Answer.TakenInPart part -> notes(batch, sentRows, all, part.undelivered());
            case Answer.Refused refusal -> notes(batch, sentRows, refusal.taken(), refusal.undelivered());
            case Answer.Unfinished rest -> notes(batch, sentRows, rest.taken(), rest.undelivered());
        });
        if (isInGap(batch)) {
            notes.add(new SentNote(SentNote.Kind.PASSED, batch.id(), batch.arrivalNanos(), new BitSet()));
        }
        try {
            write(notes);
            if (nextForce.renewIfDue(clocks.monotonicNanos(), FORCE_NANOS)) {
                force();
            }
        } catch (IOException e) {
            failed(e);
        }
        return notes.stream().filter(note -> note.kind() == SentNote.Kind.REJECTED)
                .mapToInt(note -> note.rows().cardinality()).sum();
    }

    private void failed(IOException cause) throws IOException {
        if (!hasFailed) {
            warnings.orElseThrow(() -> cause)
                    .accept("the sent rows are not noted, so --left-out may repeat them: " + FailureText.of(cause));
        }
        hasFailed = true;
    }

    /// @param taken and `undelivered` as in an [Answer]
    private static List<SentNote> notes(Archived batch, BitSet sentRows, BitSet taken, BitSet undelivered) {
        int[] indexes = sentRows.stream().toArray();
        BitSet confirmed = new BitSet();
        BitSet inDoubt = new BitSet();
        taken.stream().forEach(row -> (undelivered.get(row) ? inDoubt : confirmed).set(indexes[row]));
        return Stream.of(new SentNote(SentNote.Kind.TAKEN, batch.id(), batch.arrivalNanos(), confirmed),
                new SentNote(SentNote.Kind.REJECTED, batch.id(), batch.arrivalNanos(), inDoubt))
                .filter(note -> !note.rows().isEmpty()).toList();
    }

    @Override
    public void close() throws IOException {
        try (Closer closer = Closer.create()) {
            stores.forEach(closer::register);
            force();
        } catch (IOException e) {
            failed(e);
        }
    }
}
