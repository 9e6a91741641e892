package io.openwit.follower.archive;

import io.openwit.base.disk.Disk;
import io.openwit.base.model.MalformedBatchException;
import io.openwit.follower.archive.ArchiveStream.Key;
import io.openwit.follower.archive.CatalogueEntry.Archived;
import io.openwit.follower.handoff.AnsweredBatches;
import io.openwit.follower.handoff.BatchIds;
import io.openwit.follower.handoff.Resender;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/// Sends archived batches to storage or to an output again, each with its original id.
///
/// The batches leave in the order of their arrival. Only a day with more batches than fit into memory is sent in
/// portions of tenants and signals, each in that order. Acknowledged batches are recorded in a file, so that an
/// interrupted restore can resume.
///
/// Owned by one thread.
public final class ArchiveRestore {
    private final ArchiveReader reader;
    private final ArchiveSelection selection;
    private final Scope scope;
    private final Listener listener;
    private final Consumer<ArchiveDamage> damages;

    /// Batches already processed in the current portion of a day. A batch occurs in only one portion.
    private final BatchIds chosen = new BatchIds();
    /// The files that were reported as missing.
    private final Set<Path> missing = new HashSet<>();

    /// The progress of a restore.
    ///
    /// @param batches number of batches selected so far, without those of other endpoints
    /// @param answered batches acknowledged in this run
    /// @param answeredBefore batches acknowledged in an earlier run, which are not sent again
    /// @param refused batches of which the endpoint has refused rows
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

    /// Says which of the selected batches belong to the endpoint.
    public interface Scope {
        /// Called once for a batch that it declines. A file is opened only for batches that it takes.
        boolean takes(ArchivedFile file, Archived batch);
    }

    /// Is told what happens.
    public interface Listener {
        /// Called at the start if earlier runs have delivered batches.
        void resumed(long batches);

        /// Called for each damage that prevents a batch from being sent.
        void damaged(ArchiveDamage damage);

        /// Called with a line for each batch whose content the endpoint refuses.
        void refused(String why);

        /// Called after each batch that belongs to the endpoint.
        void sent(Counts counts);

        /// Called once after each selected batch, also if it belongs to another endpoint.
        default void passed(Archived batch) {}
    }

    private record Placed(ArchivedFile file, Archived batch) {}

    public ArchiveRestore(ArchiveReader reader, ArchiveSelection selection, Scope scope, Listener listener) {
        this.reader = reader;
        this.selection = selection;
        this.scope = scope;
        this.listener = listener;
        damages = ArchiveDamage.once(listener::damaged);
    }

    /// Sends all selected batches to a Flight endpoint. A run that ends deletes the state file, even if batches were
    /// refused, because the next restore may be for a storage that has lost everything.
    ///
    /// @param state file that records the acknowledged batches; created if missing
    /// @throws IOException the endpoint or the disk failed; call this again to resume
    public Counts run(Resender endpoint, Disk disk, Path state) throws IOException, InterruptedException {
        try (AnsweredBatches restored = AnsweredBatches.open(disk, state, endpoint.endpoint())) {
            Counts counts = run(endpoint, restored);
            restored.remove();
            return counts;
        }
    }

    /// Sends all selected batches and waits for the acknowledgements.
    ///
    /// @param endpoint owned by the caller
    /// @param restored the batches that are not sent again; takes those that the endpoint has taken completely
    /// @throws IOException the endpoint or the disk failed; call this again to resume
    public Counts run(Resender endpoint, AnsweredBatches restored) throws IOException, InterruptedException {
        Resending resending = new Resending(endpoint, restored, listener);
        try {
            for (LocalDate date : reader.days()) {
                for (Set<Key> portion : reader.portions(date, selection)) {
                    restore(date, portion, resending);
                }
            }
            endpoint.awaitAnswers();
        } catch (IOException e) {
            throw endpoint.giveUpAfter(e);
        }
        return resending.counts();
    }

    private void restore(LocalDate date, Set<Key> portion, Resending resending)
            throws IOException, InterruptedException {
        chosen.clear();
        ArchiveReader.Day day = reader.read(date, portion);
        day.damages().forEach(damages);
        for (int attempt = 1; !restore(day, attempt == ArchiveReader.MAX_ATTEMPTS, resending); attempt++) {
            // A listed file has disappeared: it was merged into another one, or its day was deleted.
            day = reader.read(date, portion);
        }
    }

    /// @param isLast whether a missing file counts as damage
    /// @return false if a file is missing and the day has to be read again
    private boolean restore(ArchiveReader.Day day, boolean isLast, Resending resending)
            throws IOException, InterruptedException {
        try (OpenStreams streams = new OpenStreams(reader.disk())) {
            for (Placed next : inOrderOfArrival(day)) {
                // The archive can contain a batch twice if its state was lost after a crash.
                if (!chosen.contains(next.batch.id()) && scope.takes(next.file, next.batch)
                        && !resending.skipsAnswered(next.batch) && !send(next, streams, isLast, resending)) {
                    return false;
                }
                if (!chosen.contains(next.batch.id())) {
                    listener.passed(next.batch);
                }
                chosen.add(next.batch.id());
            }
        }
        return true;
    }

    private List<Placed> inOrderOfArrival(ArchiveReader.Day day) {
        return day.files().stream()
                .flatMap(file -> file.batches().stream().filter(selection::holds).map(batch -> new Placed(file, batch)))
                .sorted(Comparator.comparingLong((Placed placed) -> placed.batch.arrivalNanos())
                        .thenComparingLong(placed -> placed.batch.position()))
                .toList();
    }

    /// @return false if the file is missing, unless that counts as damage
    private boolean send(Placed placed, OpenStreams streams, boolean isLast, Resending resending)
            throws IOException, InterruptedException {
        ArchivedFile file = placed.file;
        Archived batch = placed.batch;
        ArchivedStream stream;
        try {
            stream = streams.of(file.path());
        } catch (NoSuchFileException _) {
            if (isLast) {
                if (missing.add(file.path())) {
                    damages.accept(new ArchiveDamage(file.path(), 0, file.rows(), "the file is missing"));
                }
                resending.countDamaged();
            }
            return isLast;
        }
        try {
            resending.send(file.tenant(), file.signal(), batch, stream.noted(batch));
        } catch (MalformedBatchException e) {
            damages.accept(new ArchiveDamage(file.path(), batch.offset(), batch.rows(), e.getMessage() + "; not sent"));
            resending.countDamaged();
        }
        return true;
    }
}
