package io.openwit.restore;

import io.openwit.archive.ArchiveCatalogueEntry.Archived;
import io.openwit.archive.ArchiveSelection;
import io.openwit.archive.ArchivedRows;
import io.openwit.archive.scan.ArchiveScan;
import io.openwit.archive.scan.ArchiveScan.Joined;
import io.openwit.archive.scan.ArchiveScan.Part;
import io.openwit.archive.scan.MissingTimes;
import io.openwit.archive.scan.ScannedArchive;
import io.openwit.disk.Disk;
import io.openwit.handoff.BatchToResend;
import io.openwit.handoff.FlightEndpoint;
import io.openwit.handoff.resend.Resend;
import io.openwit.handoff.resend.ResendCheckpoint;
import io.openwit.handoff.resend.ResendProgress;
import io.openwit.handoff.resend.ResendTarget;
import io.openwit.model.Clocks;
import io.openwit.model.CountText;
import io.openwit.model.MalformedBatchException;
import io.openwit.process.DataDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Function;

/// Sends the batches of every kind of restore, from a disk or a bucket, the oldest first, and finds the times that the
/// archive lacks. The progress counts rows.
///
/// A restore is complete if the recipient has confirmed all rows, and the archive lacks no part of the time range.
///
/// A restore sends each tenant's batches of a signal in the order of arrival, reports damaged and rejected batches, and
/// sends the rest. It does not refill the node's own archive. Without a lake, a storage node recognises only its own
/// batches as duplicates, so each one gets only the batches that it originally got, even if their tenant has moved
/// since.
///
/// Owned by one thread, and used for one run.
public final class ArchiveRestore {
    /// The archive has joined batches together, so those of different streams wait for their turn, up to this size.
    private static final int MAX_WAITING_BYTES = 8 << 20;

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private final ScannedArchive archive;
    private final ArchiveSelection part;
    private final Scope scope;
    private final ResendTarget to;
    private final Clocks clocks;
    private final PriorityQueue<Waiting> waiting = new PriorityQueue<>(Comparator
            .comparingLong((Waiting each) -> each.entry.arrivalNanos())
            .thenComparingLong(each -> each.entry.position()));
    private long waitingBytes;
    private boolean hasMatches;

    /// Says what the recipient gets of the selected batches.
    public interface Scope {
        /// Called once for each batch. A file is read only for batches that it takes.
        boolean takes(Joined joined, Archived batch) throws IOException;

        /// The source to scan in place of this one, so that [#rowsOf] can be prepared.
        default ArchivedRows.Source prepare(ArchivedRows.Source source) {
            return source;
        }

        /// The rows that are asked for, as a new set.
        default BitSet rowsOf(Joined joined) throws IOException {
            return joined.rows();
        }

        /// Clears the rows of a batch that must not be sent.
        ///
        /// @return false if the batch is passed over. Otherwise a batch without rows counts as delivered
        default boolean narrow(Archived batch, BitSet rows) throws IOException {
            return true;
        }

        /// The batch with the names under which it leaves.
        default BatchToResend named(BatchToResend batch) {
            return batch;
        }

        /// Called before a batch is sent.
        default Resend.RowListener listenerOf(Archived batch) throws IOException {
            return (_, _) -> {};
        }
    }

    private record Waiting(Archived entry, BatchToResend batch, BitSet rows, String place) {}

    public ArchiveRestore(ScannedArchive archive, ArchiveSelection part, Scope scope, ResendTarget to, Clocks clocks) {
        this.archive = archive;
        this.part = part;
        this.scope = scope;
        this.to = to;
        this.clocks = clocks;
    }

    /// The state file of a restore from a bucket, in the working directory.
    public static Path usualState(ScannedArchive.InBucket bucket, String target) {
        return Path.of("restore-" + HexFormat.of().toHexDigits((bucket.reader().url() + " " + target).hashCode())
                + ".state").toAbsolutePath();
    }

    /// Sends the batches to a Flight endpoint. A run that ends deletes the state file, even if batches were rejected,
    /// because the next restore may be for a storage that has lost everything.
    ///
    /// @param resends gives the loop for the opened state
    /// @throws IOException the endpoint or the archive has failed; call this again to resume
    public RestoreResult toStorage(
            FlightEndpoint address, Disk disk, Path state, Function<ResendCheckpoint, Resend> resends)
            throws IOException, InterruptedException {
        try (ResendCheckpoint answered = ResendCheckpoint.open(disk, state, address.toString())) {
            // A bucket refills storage after its node was lost, so it has no rows up to now.
            RestoreResult result = run(resends.apply(answered), false);
            answered.remove();
            return result;
        }
    }

    /// Sends the batches, and waits for the answers.
    ///
    /// @param bucketEndsNow whether a range without an end reaches up to now in a bucket, as it always does on a disk;
    ///     otherwise the range ends with the bucket's last row
    public RestoreResult run(Resend resend, boolean bucketEndsNow) throws IOException, InterruptedException {
        boolean asksForEnd =
                archive instanceof ScannedArchive.OnDisk || bucketEndsNow || part.toArrivalNanos() != Long.MAX_VALUE;
        MissingTimes times = new MissingTimes(archive, part,
                archive instanceof ScannedArchive.OnDisk own ? awaitArchive(own) : expectedNanos());
        ResendProgress counts = resend.run(loop -> read(times, loop));
        List<String> missing = new ArrayList<>(times.skipped());
        times.deleted().ifPresent(missing::addFirst);
        times.notReached().filter(_ -> asksForEnd).ifPresent(missing::add);
        return new RestoreResult(counts, missing, times.notReached().filter(_ -> !asksForEnd),
                !hasMatches && counts.damaged() == 0);
    }

    /// A healthy archive has the rows before this time. A range that begins later is checked as a whole, because its
    /// restore would otherwise succeed without any row.
    private long expectedNanos() {
        long expected = clocks.wallNanos() - archive.delay().toNanos();
        return part.fromArrivalNanos() < expected ? expected : clocks.wallNanos();
    }

    /// Waits until the archive has the batches that have arrived so far, or has stood still for its usual delay.
    ///
    /// @return the time of the call
    private long awaitArchive(ScannedArchive.OnDisk own) throws IOException, InterruptedException {
        long now = clocks.wallNanos();
        long lackedBefore = Long.MIN_VALUE;
        long idlePolls = 0;
        while (idlePolls < own.delay().dividedBy(POLL_INTERVAL)) {
            long lacked = own.firstUnarchived().orElse(Long.MAX_VALUE);
            if (lacked >= Math.min(now, part.toArrivalNanos())
                    || lacked < now - own.delay().toNanos() && !DataDirectory.isHeld(own.reader().dataDirectory())) {
                break;
            }
            idlePolls = lacked > lackedBefore ? 0 : idlePolls + 1;
            lackedBefore = Math.max(lackedBefore, lacked);
            Thread.sleep(POLL_INTERVAL);
        }
        return now;
    }

    private void read(MissingTimes times, Resend resend) throws IOException, InterruptedException {
        try (ArchiveScan scan =
                new ArchiveScan(scope.prepare(archive.rows(part, times, resend::damaged)), part, resend::damaged)) {
            for (Joined joined = scan.next(); joined != null; joined = scan.next()) {
                if (Thread.interrupted()) {
                    throw new InterruptedException("interrupted while the archive was read");
                }
                hasMatches = true;
                if (to.selection().takes(joined.tenant(), joined.signal())) {
                    queue(joined, resend);
                }
                sendBeyond(MAX_WAITING_BYTES, resend);
                resend.passed(joined.rows().cardinality());
            }
        }
        sendBeyond(-1, resend);
    }

    private void queue(Joined joined, Resend resend) throws IOException {
        BitSet asked = null;
        for (Part each : joined.parts()) {
            if (!scope.takes(joined, each.batch())) {
                continue;
            }
            asked = asked == null ? scope.rowsOf(joined) : asked;
            BitSet rows = asked.get(each.from(), each.end());
            BatchToResend batch = scope.narrow(each.batch(), rows) && resend.wants(each.batch().id())
                    ? joined.alone(each)
                    : null;
            if (batch != null) {
                waiting.add(new Waiting(each.batch(), batch, rows, joined.place()));
                waitingBytes += batch.sealed().remaining();
            }
        }
    }

    private void sendBeyond(long bytes, Resend resend) throws IOException, InterruptedException {
        while (waitingBytes > bytes && !waiting.isEmpty()) {
            Waiting next = waiting.remove();
            int size = next.batch.sealed().remaining();
            waitingBytes -= size;
            try {
                resend.send(to, scope.named(next.batch), next.rows, size, scope.listenerOf(next.entry));
            } catch (MalformedBatchException e) {
                resend.damaged(
                        next.place + ", " + CountText.count(next.entry.rows(), "row") + " lost: " + e.getMessage());
            }
        }
    }
}
