package io.openwit.follower.output;

import io.openwit.base.model.BatchId;
import io.openwit.base.model.MalformedBatchException;
import io.openwit.follower.archive.ArchiveCatalogueEntry.Archived;
import io.openwit.follower.archive.ArchiveSelection;
import io.openwit.follower.archive.scan.ArchiveScan;
import io.openwit.follower.archive.scan.ArchiveScan.Part;
import io.openwit.follower.archive.scan.ArchivedRowFilter;
import io.openwit.follower.archive.scan.OtlpSizeMeter;
import io.openwit.follower.archive.scan.ScannedArchive;
import io.openwit.follower.handoff.BatchToResend;
import io.openwit.follower.handoff.select.OutputRowSelection;
import io.openwit.follower.resend.BatchSource;
import io.openwit.follower.resend.Resend;
import io.openwit.follower.resend.ResendTarget;
import io.openwit.follower.sent.SentRecord;
import io.openwit.wire.columnar.BatchSealer;
import io.openwit.wire.columnar.read.DecodedBatchRows;
import io.openwit.wire.columnar.read.SelectedRowsBatchBuilder;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/// The archived rows that an operator fetches for an output: those that it has left out, or those of a condition or a
/// trace. The progress counts rows.
///
/// A Flight server drops a batch whose id or origin it knows. So the rows leave without an origin, and under ids with
/// an incarnation that is new for each run.
///
/// Owned by one thread, and used for one run.
public final class ArchivedRowFetcher implements BatchSource {
    /// Further times without a record extend the last one.
    private static final int MAX_UNKNOWN_TIMES = 20;
    private static final long SAME_TIME_NANOS = Duration.ofMinutes(1).toNanos();

    private final ScannedArchive archive;
    private final Request request;
    private final RestoreNotes notes;
    private final Optional<ResendTarget> to;
    private final int incarnationMask;
    private final OtlpSizeMeter meter = new OtlpSizeMeter();
    private final BatchSealer sealer = new BatchSealer(BatchSealer.Codec.LZ4_FRAME);

    private final List<Unknown> unknown = new ArrayList<>();
    private Optional<Unknown> ahead = Optional.empty();
    private boolean hasMatches;
    private boolean hasProbed;
    private long rows;
    private long bytes;
    private long sentBefore;
    private long rejectedBefore;

    /// @param selection the output's, as far as it applies
    /// @param leftOutOnly whether the rows that the output has sent are passed over
    public record Request(
            ArchiveSelection part, ArchivedRowFilter filter, OutputRowSelection selection, boolean leftOutOnly) {}

    /// Rows about which the record says nothing, with the first and the last arrival.
    public record Unknown(long rows, long fromNanos, long toNanos) {
        Unknown plus(Unknown later) {
            return new Unknown(rows + later.rows, Math.min(fromNanos, later.fromNanos),
                    Math.max(toNanos, later.toNanos));
        }

        @Override
        public String toString() {
            return rows + " rows that arrived from " + ArchiveScan.timeOf(fromNanos) + " to "
                    + ArchiveScan.timeOf(toNanos);
        }
    }

    /// @param rows that were sent, or would be; `bytes` is their size as OTLP
    /// @param sentBefore matching rows that the backend has
    /// @param rejectedBefore matching rows that are dead letters, or were in a request with a partial success
    /// @param unknown matching rows without a record
    /// @param ahead matching rows that the output has not reached yet
    public record Result(
            long rows, long bytes, long sentBefore, long rejectedBefore, List<Unknown> unknown,
            Optional<Unknown> ahead, boolean hasMatches) {}

    /// @param to takes all rows; empty for a dry run
    public ArchivedRowFetcher(
            ScannedArchive archive, Request request, RestoreNotes notes, Optional<ResendTarget> to,
            RandomGenerator random) {
        this.archive = archive;
        this.request = request;
        this.notes = notes;
        this.to = to;
        incarnationMask = random.nextInt() | 1;
    }

    public Result result() {
        return new Result(rows, bytes, sentBefore, rejectedBefore, List.copyOf(unknown), ahead, hasMatches);
    }

    @Override
    public void read(Resend resend) throws IOException, InterruptedException {
        try (ArchiveScan scan = new ArchiveScan(archive, request.part, resend::damaged)) {
            for (ArchiveScan.Joined joined = scan.next(); joined != null; joined = scan.next()) {
                if (Thread.interrupted()) {
                    throw new InterruptedException("interrupted while the archive was read");
                }
                if (request.selection.takes(joined.tenant(), joined.signal())) {
                    fetch(joined, resend);
                }
                resend.passed(joined.rows().cardinality());
            }
            scan.lacksTimeBefore().ifPresent(day -> resend.damaged("the archive lacks the time before " + day));
        }
    }

    private void fetch(ArchiveScan.Joined joined, Resend resend) throws IOException, InterruptedException {
        BitSet wanted = request.filter.rowsOf(joined);
        hasMatches |= !wanted.isEmpty();
        for (Part part : request.leftOutOnly ? joined.parts() : List.<Part>of()) {
            keepLeftOut(part, wanted);
        }
        DecodedBatchRows stored = wanted.isEmpty() ? null : joined.open(_ -> true);
        if (stored == null) {
            return;
        }
        DecodedBatchRows outgoing = request.selection.choose(stored, wanted).outgoing(stored);
        try {
            bytes += IntStream.of(meter.measure(outgoing, joined.parts(), wanted)).asLongStream().sum();
            rows += wanted.cardinality();
            for (Part part : joined.parts()) {
                if (to.isPresent() && !part.among(wanted).isEmpty()) {
                    send(joined, part, outgoing, wanted, resend);
                }
            }
        } catch (MalformedBatchException e) {
            joined.damaged(e);
        }
    }

    /// Clears the rows of a batch that the backend has, or may have.
    private void keepLeftOut(Part part, BitSet wanted) throws IOException {
        int matching = part.among(wanted).cardinality();
        if (matching == 0) {
            return;
        }
        Optional<SentRecord.Rows> known = notes.of(part.batch());
        if (known.isEmpty()) {
            wanted.clear(part.from(), part.end());
            noteUnknown(part.batch(), matching);
            return;
        }
        sentBefore += clear(part.shifted(known.get().sent()), wanted);
        rejectedBefore += clear(part.shifted(known.get().rejected()), wanted);
        if (to.isPresent() && !hasProbed && !part.among(wanted).isEmpty()) {
            // Rows that cannot be noted would be sent again by the next call.
            notes.passed(part.batch());
            hasProbed = true;
        }
    }

    private static int clear(IntStream rows, BitSet wanted) {
        int before = wanted.cardinality();
        rows.forEach(wanted::clear);
        return before - wanted.cardinality();
    }

    private void noteUnknown(Archived batch, int matching) {
        Unknown own = new Unknown(matching, batch.arrivalNanos(), batch.arrivalNanos());
        if (notes.isAhead(batch)) {
            ahead = Optional.of(ahead.map(own::plus).orElse(own));
        } else if (!unknown.isEmpty() && (unknown.size() == MAX_UNKNOWN_TIMES
                || own.fromNanos - unknown.getLast().toNanos < SAME_TIME_NANOS)) {
            unknown.add(unknown.removeLast().plus(own));
        } else {
            unknown.add(own);
        }
    }

    private void send(ArchiveScan.Joined joined, Part part, DecodedBatchRows outgoing, BitSet wanted, Resend resend)
            throws IOException, MalformedBatchException, InterruptedException {
        BatchId id = part.batch().id();
        BitSet ofBatch = wanted.get(part.from(), part.end());
        BatchToResend batch = new BatchToResend(
                new BatchId(id.node(), id.incarnation() ^ incarnationMask, id.epoch(), id.sequence()), Optional.empty(),
                joined.tenant(), joined.signal(), ofBatch.cardinality(),
                SelectedRowsBatchBuilder.keep(outgoing, part.among(wanted), sealer));
        if (resend.wants(batch.id())) {
            resend.send(to.orElseThrow(), batch, batch.allRows(), batch.sealed().remaining(),
                    (answer, _) -> notes.answered(part.batch(), answer, ofBatch));
        }
    }
}
