package io.openwit.follower.cost;

import io.openwit.base.model.Clocks;
import io.openwit.base.model.MalformedBatchException;
import io.openwit.follower.archive.ArchiveSelection;
import io.openwit.follower.archive.ArchivedRows;
import io.openwit.follower.archive.scan.ArchiveScan;
import io.openwit.follower.archive.scan.ArchiveScan.Joined;
import io.openwit.follower.archive.scan.ArchiveScan.Part;
import io.openwit.follower.archive.scan.MissingTimes;
import io.openwit.follower.archive.scan.OtlpSizeMeter;
import io.openwit.follower.archive.scan.ScannedArchive;
import io.openwit.follower.handoff.select.OutputRowSelection;
import io.openwit.follower.sent.SentRecord;
import io.openwit.follower.sent.SentRecordOwner;
import io.openwit.follower.traces.PredictedTraces;
import io.openwit.wire.columnar.read.DecodedBatchRows;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import java.util.random.RandomGenerator;

/// Makes a [CostReport] of a part of an archive. A first pass counts the rows, and a second one tries the suggestions
/// that the counts have led to. Owned by one thread, and used for one run.
public final class CostScan {
    private static final long MINUTE_NANOS = Duration.ofMinutes(1).toNanos();
    private static final int MAX_MISSING_LINES = 20;

    private final ScannedArchive archive;
    private final Request request;
    private final RandomGenerator random;
    private final Clocks clocks;
    private final OutputRowSelection selection;
    private final OtlpSizeMeter meter = new OtlpSizeMeter();
    private final SavingCandidates candidates = new SavingCandidates();
    private final Set<String> missing = new LinkedHashSet<>();
    private final LongSummaryStatistics arrivals = new LongSummaryStatistics();
    private boolean lacksTraces;

    /// @param output whose selection is tried
    /// @param maxRows beyond so many rows, only evenly spread minutes are read
    /// @param maxTraces how many kept traces each selection remembers at a time
    public record Request(ArchiveSelection part, Optional<Output> output, long maxRows, int maxTraces) {}

    /// @param owner names its sent record
    /// @param maxNoteBytes of the heap, for the notes of that record
    public record Output(OutputRowSelection selection, SentRecordOwner owner, long maxNoteBytes) {
        public Output(OutputRowSelection selection, SentRecordOwner owner) {
            this(selection, owner, Long.MAX_VALUE);
        }
    }

    private interface RowCounter {
        void add(Joined joined, DecodedBatchRows rows) throws IOException, MalformedBatchException;
    }

    /// The counts for one output.
    private final class Draft {
        private final PredictedOutput output = newOutput();
        private final SentRecord record;
        private final CostBreakdown wouldSend = new CostBreakdown();
        private final RowTally sent = new RowTally();
        private final RowTally sentWithoutOmit = new RowTally();
        private final RowTally unknown = new RowTally();
        private final RowTally errorsLeftOut = new RowTally();
        private final LargestKeys errors = new LargestKeys("error", CostBreakdown.MAX_KEYS);

        Draft(SentRecordOwner owner, long maxNoteBytes) {
            record = new SentRecord(owner, archive.sentRecord(owner, random), _ -> true, CostScan.this::noteMissing)
                    .limitedTo(maxNoteBytes);
        }

        /// @return the rows that the output would send
        MeasuredRows add(Joined joined, MeasuredRows all) throws IOException, MalformedBatchException {
            MeasuredRows sending = output.measure(joined, all.rows(), output.choose(joined, all.rows()));
            if (!sending.counted().isEmpty()) {
                wouldSend.add(sending);
            }
            BitSet lost =
                    selection.takes(joined.tenant(), joined.signal()) ? (BitSet) all.errors().clone() : new BitSet();
            lost.andNot(sending.counted());
            errorsLeftOut.addAll(all, lost);
            all.only(lost, all.sizes()).countByKind(errors);
            BitSet confirmed = new BitSet();
            for (Part part : joined.parts()) {
                SentRecord.Rows noted = record.of(part.batch().id(), part.batch().arrivalNanos());
                part.shifted(noted.sent()).forEach(confirmed::set);
                if (!noted.isPassed()) {
                    unknown.addAll(all, part.among(all.counted()));
                }
            }
            sent.addAll(confirmed.equals(sending.counted()) ? sending
                    : all.only(confirmed, meter.measure(sending.rows(), joined.parts(), confirmed)), confirmed);
            if (omits()) {
                sentWithoutOmit.addAll(
                        all.only(confirmed, meter.measure(all.rows(), joined.parts(), confirmed)), confirmed);
            }
            return sending;
        }
    }

    public CostScan(ScannedArchive archive, Request request, RandomGenerator random, Clocks clocks) {
        this.archive = archive;
        this.request = request;
        this.random = random;
        this.clocks = clocks;
        selection = request.output.map(Output::selection).orElse(OutputRowSelection.ALL);
    }

    private PredictedOutput newOutput() {
        return new PredictedOutput(selection, Optional.empty(),
                own -> new PredictedTraces(own, request.maxTraces, random, clocks), meter, clocks);
    }

    private boolean omits() {
        return !selection.omitted().keys().isEmpty();
    }

    private void noteMissing(String line) {
        if (missing.size() < MAX_MISSING_LINES) {
            missing.add(line);
        }
    }

    /// @param progress takes the number of rows that were just passed, in each pass
    public CostReport run(LongConsumer progress) throws IOException {
        LongPredicate isRead = minutesToRead();
        CostReport counts = count(isRead, progress);
        if (arrivals.getCount() == 0) {
            return counts;
        }
        // A tenant must not see the operator's conditions, which an edit repeats if it replaces them.
        CostSuggestions suggestions = new CostSuggestions(newOutput(), new SelectEdits(selection, candidates).list()
                .stream().filter(edit -> !edit.replaces() || request.part.tenant().isEmpty()).toList());
        // The archive may have grown since the first pass.
        read(request.part.between(request.part.fromArrivalNanos(), arrivals.getMax() + 1), ArchivedRows.Observer.NONE,
                suggestions.outputs(), isRead, progress, suggestions::add);
        return counts.with(suggestions.list(candidates.sentBytes(), 1 / counts.readShare()), !lacksTraces ? List.of()
                : List.of("More than " + request.maxTraces + " traces would be kept or dropped at a time, so the"
                        + " figures for `keep_traces` and `drop_traces` are rough."));
    }

    /// Whole minutes are read, so that caps and traces behave as they do with all rows.
    private LongPredicate minutesToRead() throws IOException {
        if (request.maxRows == Long.MAX_VALUE) {
            return _ -> true;
        }
        long rows = 0;
        LongSummaryStatistics minutes = new LongSummaryStatistics();
        try (ArchiveScan scan = new ArchiveScan(archive, request.part, _ -> {})) {
            for (Joined joined = scan.next(); joined != null; joined = scan.next()) {
                rows += joined.rows().cardinality();
                minutes.accept(joined.parts().getFirst().batch().arrivalNanos() / MINUTE_NANOS);
            }
        }
        long every = Math.max(1, Math.ceilDiv(rows, request.maxRows));
        long first = minutes.getMin();
        return arrivalNanos -> every == 1 || (arrivalNanos / MINUTE_NANOS - first) % every == 0;
    }

    /// @return the number of rows in the minutes that were not read
    private long read(ArchiveSelection part, ArchivedRows.Observer observer, List<PredictedOutput> outputs,
            LongPredicate isRead, LongConsumer progress, RowCounter counter) throws IOException {
        List<PredictedTraces> traces = outputs.stream().flatMap(output -> output.traces.stream()).distinct().toList();
        long unreadRows = 0;
        try (ArchiveScan scan = new ArchiveScan(archive, part, observer, this::noteMissing);
                TraceLookAhead ahead = new TraceLookAhead(archive, part, traces, isRead)) {
            for (Joined joined = scan.next(); joined != null; joined = scan.next()) {
                int rows = joined.rows().cardinality();
                joined.parts().forEach(each -> arrivals.accept(each.batch().arrivalNanos()));
                if (isRead.test(joined.parts().getFirst().batch().arrivalNanos())) {
                    ahead.readFor(joined);
                    add(joined, counter);
                } else {
                    unreadRows += rows;
                }
                progress.accept(rows);
            }
        }
        lacksTraces |= traces.stream().anyMatch(PredictedTraces::isIncomplete);
        return unreadRows;
    }

    private static void add(Joined joined, RowCounter counter) throws IOException {
        DecodedBatchRows rows = joined.open(_ -> true);
        try {
            if (rows != null) {
                counter.add(joined, rows);
            }
        } catch (MalformedBatchException e) {
            joined.damaged(e);
        }
    }

    /// The first pass. Its report has no suggestions.
    private CostReport count(LongPredicate isRead, LongConsumer progress) throws IOException {
        CostBreakdown received = new CostBreakdown();
        Optional<Draft> draft = request.output.map(own -> new Draft(own.owner, own.maxNoteBytes));
        List<PredictedOutput> outputs = draft.stream().map(own -> own.output).toList();
        MissingTimes lacked = new MissingTimes(archive, request.part, clocks.wallNanos() - archive.delay().toNanos());
        long unreadRows = read(request.part, lacked, outputs, isRead, progress, (joined, rows) -> {
            BitSet counted = joined.rows();
            MeasuredRows all =
                    MeasuredRows.of(rows, joined.parts(), counted, meter.measure(rows, joined.parts(), counted));
            received.add(all);
            candidates.add(all, draft.isPresent() ? draft.get().add(joined, all) : all);
        });
        lacked.skipped().forEach(this::noteMissing);
        // A healthy archive may begin later than the selected time, and an idle bucket ends earlier.
        List<String> notes = new ArrayList<>();
        lacked.deleted().ifPresent(notes::add);
        lacked.notReached().ifPresent(notes::add);
        RowTally total = received.total;
        double scale = unreadRows == 0 ? 1 : 1 + (double) unreadRows / Math.max(1, total.rows);
        Optional<LongSummaryStatistics> times = Optional.of(arrivals).filter(own -> own.getCount() > 0);
        Optional<CostBreakdown> wouldSend = draft.map(own -> own.wouldSend);
        notes.addAll(notes(wouldSend.orElse(received).logsWithoutLevel(), scale));
        return new CostReport(
                times.map(own -> ArchiveScan.timeOf(own.getMin())), times.map(own -> ArchiveScan.timeOf(own.getMax())),
                1 / scale, total.total(scale), received.largest(scale), received.lines(scale),
                wouldSend.map(own -> own.total.total(scale)), wouldSend.map(own -> own.largest(scale)),
                wouldSend.map(own -> own.lines(scale)), draft.map(own -> own.sent.total(scale)),
                draft.filter(_ -> omits()).map(own -> own.sentWithoutOmit.total(scale)),
                draft.map(own -> own.unknown.total(scale)), draft.map(own -> own.errorsLeftOut.total(scale)),
                draft.map(own -> own.errors.lines(CostBreakdown.LINES, total, scale, false)), List.of(),
                List.copyOf(missing), notes);
    }

    private List<String> notes(long logsWithoutLevel, double scale) {
        List<String> notes = new ArrayList<>();
        if (scale > 1) {
            notes.add(String.format(Locale.ROOT, "All figures are estimates from %.1f %% of the rows, in evenly spread"
                    + " minutes. `openwit cost` reads all rows.", 100 / scale));
        }
        if (logsWithoutLevel > 0) {
            notes.add(String.format(Locale.ROOT, "Logs without a level: %,d. They may be errors, so the suggestions"
                    + " keep them. `normalisation.parse` can read the level from the line.",
                    Math.round(logsWithoutLevel * scale)));
        }
        return notes;
    }
}
