package io.openwit.follower.archive;

import io.openwit.base.disk.Disk;
import io.openwit.base.model.MalformedBatchException;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.follower.archive.ArchiveCatalogueEntry.Archived;
import io.openwit.follower.archive.UnfinishedArchiveStream.Key;
import io.openwit.follower.handoff.BatchIdSet;
import io.openwit.follower.handoff.BatchToResend;
import io.openwit.follower.handoff.FlightEndpoint;
import io.openwit.follower.resend.BatchSource;
import io.openwit.follower.resend.Resend;
import io.openwit.follower.resend.ResendCheckpoint;
import io.openwit.follower.resend.ResendProgress;
import io.openwit.follower.resend.ResendTarget;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/// The selected batches of an archive on a disk. The progress counts rows.
///
/// The batches leave in the order of their arrival. Only a day with more batches than fit into memory is sent in
/// portions of tenants and signals, each in that order.
public record ArchiveBatchSource(ArchiveReader reader, ArchiveSelection selection, Scope scope, ResendTarget to)
        implements
            BatchSource {
    /// Says which of the selected batches belong to the recipient.
    public interface Scope {
        /// Called once for a batch that it declines. A file is opened only for batches that it takes.
        boolean takes(TenantId tenant, Archived batch);

        /// Clears the rows of a batch that must not be sent.
        ///
        /// @return hears what has become of the others
        default Resend.RowListener narrow(Archived batch, BitSet rows) throws IOException {
            return (_, _) -> {};
        }
    }

    private record Placed(CataloguedArchiveFile file, Archived batch) {}

    /// Sends an archive to a Flight endpoint. A run that ends deletes the state file, even if batches were rejected,
    /// because the next restore may be for a storage that has lost everything.
    ///
    /// @param resends gives the loop for the opened state
    /// @throws IOException the endpoint or the archive has failed; call this again to resume
    public static ResendProgress toStorage(
            BatchSource archive, FlightEndpoint address, Disk disk, Path state,
            Function<ResendCheckpoint, Resend> resends)
            throws IOException, InterruptedException {
        try (ResendCheckpoint answered = ResendCheckpoint.open(disk, state, address.toString())) {
            ResendProgress counts = resends.apply(answered).run(archive);
            answered.remove();
            return counts;
        }
    }

    @Override
    public void read(Resend resend) throws IOException, InterruptedException {
        for (LocalDate date : reader.days()) {
            for (Set<Key> portion : reader.portions(date, selection)) {
                BatchIdSet passed = new BatchIdSet();
                ArchiveReader.Day day = reader.read(date, portion);
                day.damages().forEach(damage -> resend.damaged(lineOf(damage)));
                for (int attempt = 1; !restore(day, passed, attempt == ArchiveReader.MAX_ATTEMPTS, resend); attempt++) {
                    // A listed file has disappeared: it was merged into another one, or its day was deleted.
                    day = reader.read(date, portion);
                }
            }
        }
    }

    /// @param passed the batches of this portion that are done. A batch occurs in only one portion
    /// @param isLast whether a missing file counts as damage
    /// @return false if a file is missing and the day has to be read again
    private boolean restore(ArchiveReader.Day day, BatchIdSet passed, boolean isLast, Resend resend)
            throws IOException, InterruptedException {
        try (ArchiveReadFileCache fileCache = new ArchiveReadFileCache(reader.disk())) {
            for (Placed next : inOrderOfArrival(day)) {
                // The archive can contain a batch twice if its state was lost after a crash.
                if (passed.contains(next.batch.id())) {
                    continue;
                }
                CataloguedArchiveFile file = next.file;
                if (to.selection().takes(file.tenant(), file.signal()) && scope.takes(file.tenant(), next.batch)
                        && !offer(file, next.batch, fileCache, isLast, resend)) {
                    return false;
                }
                passed.add(next.batch.id());
                resend.passed(next.batch.rows());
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
    private boolean offer(CataloguedArchiveFile file, Archived batch, ArchiveReadFileCache fileCache, boolean isLast,
            Resend resend)
            throws IOException, InterruptedException {
        ArchiveStreamReader stream = null;
        try {
            stream = resend.isAnswered(batch.id()) ? null : fileCache.of(file.path());
        } catch (NoSuchFileException _) {
            if (!isLast) {
                return false;
            }
            resend.damaged(lineOf(file.path(), 0, file.rows(), "the file is missing"));
        }
        try {
            if (resend.wants(batch.id()) && stream != null) {
                send(resend, to, scope, file.tenant(), file.signal(),
                        fileCache.splitter.read(file.signal(), file.batches(), batch, stream::noted));
            }
        } catch (MalformedBatchException e) {
            resend.damaged(lineOf(ArchiveDamage.of(file, batch, e.getMessage() + "; not sent")));
        }
        return true;
    }

    /// Checks an archived batch, and sends it.
    ///
    /// @throws MalformedBatchException the data differs from what was written; nothing was sent
    public static void send(Resend resend, ResendTarget to, Scope scope, TenantId tenant, Signal signal,
            JoinedBatchSplitter.Single single)
            throws IOException, MalformedBatchException, InterruptedException {
        Archived batch = single.entry();
        ByteBuffer messages = ArchiveStreamReader.messages(batch, single.noted());
        ArchivedBatchOrigin split = ArchivedBatchOrigin.split(messages);
        BatchToResend kept =
                new BatchToResend(batch.id(), split.origin(), tenant, signal, batch.rows(), split.sealed());
        BitSet wanted = kept.allRows();
        resend.send(to, kept, wanted, messages.remaining(), scope.narrow(batch, wanted));
    }

    public static String lineOf(ArchiveDamage damage) {
        return lineOf(damage.file(), damage.offset(), damage.rows(), damage.what());
    }

    /// Describes damage in a file or an object for the operator.
    ///
    /// @param rows -1 if unknown
    public static String lineOf(Object place, long offset, long rows, String what) {
        return place + " at " + offset + (rows < 0 ? "" : ", " + rows + " rows lost") + ": " + what;
    }
}
