package io.openwit.cost;

import static java.util.Objects.requireNonNull;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.Uninterruptibles;
import io.openwit.archive.ArchiveSelection;
import io.openwit.archive.ArchivedRows;
import io.openwit.archive.scan.ArchiveSample;
import io.openwit.archive.scan.ArchiveScan;
import io.openwit.archive.scan.ArchiveScan.Joined;
import io.openwit.archive.scan.MissingTimes;
import io.openwit.archive.scan.OtlpSizeMeter;
import io.openwit.archive.scan.ScannedArchive;
import io.openwit.columnar.read.DecodedBatchRows;
import io.openwit.handoff.select.OutputRowSelection;
import io.openwit.handoff.sent.SentRecord;
import io.openwit.handoff.sent.SentRecordOwner;
import io.openwit.model.BatchId;
import io.openwit.model.Clocks;
import io.openwit.model.MalformedBatchException;
import io.openwit.sampling.PredictedTraces;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/// Makes a [CostReport] of a part of an archive. A first pass counts the rows, and a second one tries the suggestions
/// that the counts have led to. Each pass reads several parts of the time side by side.
///
/// A sample has up to 400 evenly spread runs of 150 rows, and each row has the same chance. A share of a tenth of the
/// rows is usually right within two points, but rare errors and series can be missing, and a few very large rows can be
/// missing or count too much. A sample has only parts of minutes and traces, so it is rough for `cap` and
/// `drop_traces`. From a bucket, a sample still reads the index of each pack.
///
/// Owned by one thread, and used for one run.
public final class CostScan {
    /// Both passes over so many rows take a few seconds.
    public static final long QUICK_ROWS = 200_000;

    /// A sample has fewer, because it opens a batch for each run.
    private static final long SAMPLE_ROWS = 60_000;

    private static final int MAX_MISSING_LINES = 20;

    private final ScannedArchive archive;
    private final Request request;
    private final RandomGenerator random;
    private final Clocks clocks;
    private final OutputRowSelection selection;
    private final MissingTimes lacked;
    private final ArchiveSample sample;
    private final boolean isSampled;

    /// Guarded by this object while the parts are read.
    private final Set<String> missing = new LinkedHashSet<>();
    private volatile boolean lacksTraces;
    private volatile boolean hasFailed;

    /// @param output whose selection is tried
    /// @param maxRows beyond so many rows, only an [ArchiveSample] is read
    /// @param maxTraces how many kept traces each selection remembers at a time
    public record Request(ArchiveSelection part, Optional<Output> output, long maxRows, int maxTraces) {}

    /// @param owner names its sent record
    /// @param maxNoteBytes of the heap, for the notes of that record
    public record Output(OutputRowSelection selection, SentRecordOwner owner, long maxNoteBytes) {
        public Output(OutputRowSelection selection, SentRecordOwner owner) {
            this(selection, owner, Long.MAX_VALUE);
        }
    }

    /// Counts the selected rows by the catalogues.
    public CostScan(ScannedArchive archive, Request request, RandomGenerator random, Clocks clocks) throws IOException {
        this.archive = archive;
        this.request = request;
        this.random = random;
        this.clocks = clocks;
        selection = request.output.map(Output::selection).orElse(OutputRowSelection.ALL);
        lacked = new MissingTimes(archive, request.part, clocks.wallNanos() - archive.delay().toNanos());
        sample = new ArchiveSample(
                archive, request.part, Math.min(request.maxRows, SAMPLE_ROWS), lacked, this::noteMissing);
        isSampled = sample.allRows() > request.maxRows;
    }

    /// About the rows that each of the two passes reads.
    public long rowsToRead() {
        return isSampled ? sample.rows() : sample.allRows();
    }

    /// Reads all on the calling thread.
    public CostReport run(LongConsumer progress) throws IOException {
        return run(1, Runnable::run, progress);
    }

    /// @param progress takes the number of rows that were just passed, in each pass and on any of the threads
    public CostReport run(int threads, Executor executor, LongConsumer progress) throws IOException {
        List<ArchiveSelection> parts = sample.divide(threads);
        CostCounts counts = read(parts, lacked.ofLaterScans(), this::newCounts, executor, progress);
        long rows = counts.received.total.rows;
        double scale = isSampled ? (double) sample.allRows() / Math.max(1, rows) : 1;
        counts.arrivals.combine(sample.arrivals());
        lacked.skipped().forEach(this::noteMissing);
        CostReport report = counts.report(scale, missing, notes(counts.logsWithoutLevel(), scale));
        if (rows == 0) {
            return report;
        }
        // A tenant must not see the operator's conditions, which an edit repeats if it replaces them.
        List<SelectEdits.Edit> edits = new SelectEdits(selection, counts.candidates).list().stream()
                .filter(edit -> !edit.replaces() || request.part.tenant().isEmpty()).toList();
        // The archive may have grown since the first pass.
        parts.add(request.part.between(parts.removeLast().fromArrivalNanos(), counts.arrivals.getMax() + 1));
        long sentBytes = counts.candidates.sentBytes();
        CostSuggestions suggestions = read(
                parts, ArchivedRows.Observer.NONE, () -> new CostSuggestions(newOutput(), edits), executor, progress);
        return report.with(suggestions.list(sentBytes, scale), !lacksTraces ? List.of()
                : List.of("More than " + request.maxTraces + " traces would be kept or dropped at a time, so the"
                        + " figures for `keep_traces` and `drop_traces` are rough."));
    }

    private CostCounts newCounts() {
        Predicate<BatchId> isAsked = isSampled ? sample.batches()::contains : _ -> true;
        return new CostCounts(selection, newOutput(), request.output.map(own -> new SentRecord(
                own.owner, archive.sentRecord(own.owner, random), isAsked, this::noteMissing)
                .limitedTo(own.maxNoteBytes)));
    }

    private PredictedOutput newOutput() {
        RandomGenerator ofPart = new SplittableRandom(random.nextLong());
        return new PredictedOutput(selection, Optional.empty(),
                own -> new PredictedTraces(own, request.maxTraces, ofPart, clocks), new OtlpSizeMeter(),
                isSampled ? sample.scaleInMinute() : 1, clocks);
    }

    private synchronized void noteMissing(String line) {
        if (missing.size() < MAX_MISSING_LINES) {
            missing.add(line);
        }
    }

    private <P extends CostPass<P>> P read(List<ArchiveSelection> parts, ArchivedRows.Observer observer,
            Supplier<P> passes, Executor executor, LongConsumer progress) throws IOException {
        List<Future<P>> results = new ArrayList<>();
        for (ArchiveSelection part : parts) {
            P pass = passes.get();
            results.add(Futures.submit(() -> read(part, observer, pass, progress), executor));
        }
        P all = resultOf(results.removeFirst());
        for (Future<P> result : results) {
            all.merge(resultOf(result));
        }
        return all;
    }

    private static <P> P resultOf(Future<P> part) throws IOException {
        try {
            return requireNonNull(Uninterruptibles.getUninterruptibly(part));
        } catch (ExecutionException e) {
            Throwables.throwIfInstanceOf(requireNonNull(e.getCause()), IOException.class);
            throw new IllegalStateException(e.getCause());
        }
    }

    private <P extends CostPass<P>> P read(ArchiveSelection part, ArchivedRows.Observer observer, P pass,
            LongConsumer progress) throws IOException {
        List<PredictedTraces> traces =
                pass.outputs().stream().flatMap(output -> output.traces.stream()).distinct().toList();
        // Only the first scan reports the damage.
        try (ArchiveScan scan = scanOf(part, observer, this::noteMissing);
                TraceLookAhead ahead = new TraceLookAhead(archive, request.part, part, traces,
                        wider -> scanOf(wider, ArchivedRows.Observer.NONE, _ -> {}))) {
            for (Joined joined = scan.next(); joined != null && !hasFailed; joined = scan.next()) {
                ahead.readFor(joined);
                add(joined, pass);
                progress.accept(joined.rows().cardinality());
            }
        } catch (IOException | RuntimeException e) {
            hasFailed = true;
            throw e;
        }
        if (traces.stream().anyMatch(PredictedTraces::isIncomplete)) {
            lacksTraces = true;
        }
        return pass;
    }

    private ArchiveScan scanOf(ArchiveSelection part, ArchivedRows.Observer observer, Consumer<String> damages)
            throws IOException {
        return isSampled ? sample.scan(part, damages) : new ArchiveScan(archive, part, observer, damages);
    }

    private static void add(Joined joined, CostPass<?> pass) throws IOException {
        DecodedBatchRows rows = joined.open(_ -> true);
        try {
            if (rows != null) {
                pass.add(joined, rows);
            }
        } catch (MalformedBatchException e) {
            joined.damaged(e);
        }
    }

    private List<String> notes(long logsWithoutLevel, double scale) throws IOException {
        // A healthy archive may begin later than the selected time, and an idle bucket ends earlier.
        List<String> notes = new ArrayList<>();
        lacked.deleted().ifPresent(notes::add);
        lacked.notReached().ifPresent(notes::add);
        if (isSampled) {
            notes.add(String.format(Locale.ROOT, "All figures are estimates from %.3g %% of the rows. Such a sample"
                    + " can miss rare errors, series and very large rows. It gives no figure for `keep_traces`, and"
                    + " is rough for `cap` and `drop_traces`. `openwit cost` without `--sample` reads all rows.",
                    100 / scale));
        }
        if (logsWithoutLevel > 0) {
            notes.add(String.format(Locale.ROOT, "Logs without a level: %,d. They may be errors, so the suggestions"
                    + " keep them. `normalisation.parse` can read the level from the line.",
                    Math.round(logsWithoutLevel * scale)));
        }
        return notes;
    }
}
