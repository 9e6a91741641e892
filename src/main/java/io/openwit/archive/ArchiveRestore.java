package io.openwit.archive;

import io.openwit.archive.ArchiveStream.Key;
import io.openwit.archive.CatalogueEntry.Archived;
import io.openwit.disk.Disk;
import io.openwit.handoff.AnsweredBatches;
import io.openwit.handoff.BatchIds;
import io.openwit.handoff.Resender;
import io.openwit.model.MalformedBatchException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// Sends archived batches to a Flight endpoint again, each with its original id.
///
/// Acknowledged batches are recorded in a file, so that an interrupted restore can resume. A completed restore deletes
/// the file, even if batches were refused, because the next restore may be for a storage that has lost everything. A
/// batch may be sent twice: the endpoint drops ids that it already has.
///
/// Owned by one thread.
public final class ArchiveRestore {
    private final ArchiveReader reader;
    private final ArchiveSelection selection;
    private final RestoreShare share;
    private final Consumer<ArchiveDamage> damages;
    private final Consumer<Counts> progress;

    /// Batches already processed in the current portion of a day. A batch occurs in only one portion.
    private final BatchIds chosen = new BatchIds();
    private long batches;
    private long answered;
    private long answeredBefore;
    private long refused;
    private long damaged;
    private long rows;
    private long bytes;

    /// The progress of a restore.
    ///
    /// @param batches number of batches selected so far, without those of other endpoints
    /// @param answered batches acknowledged in this run
    /// @param answeredBefore batches acknowledged in an earlier run, which are not sent again
    /// @param refused batches refused by the endpoint
    /// @param damaged batches that are damaged in the archive and were not sent
    /// @param rows number of rows sent in this run
    /// @param bytes size of the batches sent in this run
    public record Counts(
            long batches, long answered, long answeredBefore, long refused, long damaged, long rows, long bytes) {
        /// Whether the endpoint has acknowledged all selected batches.
        public boolean complete() {
            return answered + answeredBefore == batches;
        }
    }

    /// @param share says which of the selected batches belong to the endpoint
    /// @param damages receives damage that prevents a batch from being sent
    /// @param progress called after each batch that was sent
    public ArchiveRestore(
            ArchiveReader reader,
            ArchiveSelection selection,
            RestoreShare share,
            Consumer<ArchiveDamage> damages,
            Consumer<Counts> progress) {
        this.reader = reader;
        this.selection = selection;
        this.share = share;
        this.damages = ArchiveDamage.once(damages);
        this.progress = progress;
    }

    /// Sends all selected batches and waits for the acknowledgements.
    ///
    /// @param endpoint owned by the caller
    /// @param state file that records the acknowledged batches; created if missing
    /// @param resumed receives the number of batches acknowledged by an earlier run, if there are any
    /// @param refusals receives a line for each batch whose content the endpoint refuses
    /// @throws IOException the endpoint or the disk failed; call this again to resume
    public Counts run(
            Resender endpoint, Disk disk, Path state, LongConsumer resumed, Consumer<String> refusals)
            throws IOException, InterruptedException {
        try (AnsweredBatches restored = AnsweredBatches.open(disk, state, endpoint.endpoint())) {
            if (restored.size() > 0) {
                resumed.accept(restored.size());
            }
            endpoint.listen(id -> {
                restored.add(id);
                answered++;
            }, why -> {
                refused++;
                refusals.accept(why);
            });
            for (LocalDate date : reader.days()) {
                for (Set<Key> portion : reader.portions(date, selection)) {
                    restore(date, portion, endpoint, restored);
                }
            }
            endpoint.awaitAnswers();
            restored.remove();
        }
        return counts();
    }

    private Counts counts() {
        return new Counts(batches, answered, answeredBefore, refused, damaged, rows, bytes);
    }

    private void restore(LocalDate date, Set<Key> portion, Resender endpoint, AnsweredBatches restored)
            throws IOException, InterruptedException {
        Set<Path> done = new HashSet<>();
        chosen.clear();
        ArchiveReader.Day day = reader.read(date, portion);
        day.damages().forEach(damages);
        for (int attempt = 1;; attempt++) {
            boolean last = attempt == ArchiveReader.MAX_ATTEMPTS;
            if (restore(day, done, last, endpoint, restored) || last) {
                return;
            }
            // A listed file has disappeared: it was merged into another one, or its day was deleted.
            day = reader.read(date, portion);
        }
    }

    private boolean restore(
            ArchiveReader.Day day, Set<Path> done, boolean last, Resender endpoint, AnsweredBatches restored)
            throws IOException, InterruptedException {
        for (ArchivedFile file : day.files()) {
            if (file.batches().stream().noneMatch(selection::holds) || done.contains(file.path())) {
                continue;
            }
            try (ArchivedStream stream = ArchivedStream.open(reader.disk(), file.path())) {
                for (Archived batch : file.batches()) {
                    if (choose(file, batch)) {
                        batches++;
                        restore(file, stream, batch, endpoint, restored);
                    }
                }
            } catch (NoSuchFileException _) {
                if (!last) {
                    return false;
                }
                long lost = file.batches().stream().filter(batch -> choose(file, batch)).count();
                batches += lost;
                damaged += lost;
                if (lost > 0) {
                    damages.accept(new ArchiveDamage(file.path(), 0, file.rows(), "the file is missing"));
                }
            }
            done.add(file.path());
        }
        return true;
    }

    private boolean choose(ArchivedFile file, Archived batch) {
        // The archive can contain a batch twice if its state was lost after a crash.
        return selection.holds(batch) && chosen.add(batch.id()) && share.takes(file.tenant(), batch);
    }

    private void restore(
            ArchivedFile file, ArchivedStream stream, Archived batch, Resender endpoint, AnsweredBatches restored)
            throws IOException, InterruptedException {
        if (restored.contains(batch.id())) {
            answeredBefore++;
            return;
        }
        try {
            ByteBuffer messages = stream.messages(batch);
            OriginNote split = OriginNote.split(messages);
            endpoint.send(
                    batch.id(), split.origin(), file.tenant(), file.signal(), batch.rows(), split.sealed());
            rows += batch.rows();
            bytes += messages.remaining();
            progress.accept(counts());
        } catch (MalformedBatchException e) {
            damaged++;
            damages.accept(new ArchiveDamage(file.path(), batch.offset(), batch.rows(), e.getMessage() + "; not sent"));
        }
    }
}
