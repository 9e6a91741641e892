package io.openwit.follower.cost;

import io.openwit.base.model.Clocks;
import io.openwit.base.model.MalformedBatchException;
import io.openwit.base.model.Signal;
import io.openwit.follower.archive.ArchiveSelection;
import io.openwit.follower.archive.scan.ArchiveScan;
import io.openwit.follower.archive.scan.ArchiveScan.Joined;
import io.openwit.follower.archive.scan.ArchiveScan.Part;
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
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// Reads a part of an archive once, and makes a [CostReport] of it. Owned by one thread, and used for one run.
public final class CostScan {
    private static final long MINUTE_NANOS = Duration.ofMinutes(1).toNanos();
    private static final int MAX_MISSING_LINES = 20;

    private final ScannedArchive archive;
    private final Request request;
    private final OtlpSizeMeter meter = new OtlpSizeMeter();
    private final CostBreakdown breakdown = new CostBreakdown();
    private final CostSuggestions suggestions;
    private final Optional<Draft> draft;
    private final Set<String> missing = new LinkedHashSet<>();
    private final LongSummaryStatistics arrivals = new LongSummaryStatistics();
    private long unreadRows;

    /// @param output whose selection is tried
    /// @param maxRows beyond so many rows, only evenly spread minutes are read
    /// @param maxTraces how many kept traces each selection remembers at a time
    public record Request(ArchiveSelection part, Optional<Output> output, long maxRows, int maxTraces) {}

    /// @param owner names its sent record
    public record Output(OutputRowSelection selection, SentRecordOwner owner) {}

    /// The counts for one output.
    private final class Draft {
        private final PredictedOutput output;
        private final SentRecord record;
        private final RowTally wouldSend = new RowTally();
        private final RowTally sent = new RowTally();
        private final RowTally unknown = new RowTally();
        private final RowTally errorsLeftOut = new RowTally();
        private final LargestKeys patterns = new LargestKeys("log_pattern", CostBreakdown.MAX_KEYS);
        private final LargestKeys errors = new LargestKeys("error", CostBreakdown.MAX_KEYS);

        Draft(PredictedOutput output, SentRecord record) {
            this.output = output;
            this.record = record;
        }

        /// @return the rows that the output would send
        MeasuredRows add(Joined joined, MeasuredRows all) throws IOException, MalformedBatchException {
            PredictedOutput.Chosen chosen = output.choose(joined, all.rows(), all.counted());
            MeasuredRows sending =
                    all.only(chosen.rows(), meter.measure(chosen.outgoing(all.rows()), joined.parts(), chosen.rows()));
            wouldSend.addAll(sending, chosen.rows());
            if (joined.signal() == Signal.LOGS) {
                sending.countByKind(patterns);
            }
            BitSet lost = (BitSet) all.errors().clone();
            lost.andNot(chosen.rows());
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
            sent.addAll(confirmed.equals(chosen.rows()) ? sending
                    : all.only(confirmed, meter.measure(all.rows(), joined.parts(), confirmed)), confirmed);
            return sending;
        }
    }

    public CostScan(ScannedArchive archive, Request request, RandomGenerator random, Clocks clocks) {
        this.archive = archive;
        this.request = request;
        Function<OutputRowSelection, PredictedOutput> outputs =
                selection -> new PredictedOutput(selection, request.maxTraces, random, clocks);
        suggestions =
                new CostSuggestions(request.output.map(Output::selection).orElse(OutputRowSelection.ALL), outputs);
        draft = request.output.map(own -> new Draft(outputs.apply(own.selection),
                new SentRecord(own.owner, archive.sentRecord(own.owner, random), _ -> true, this::noteMissing)));
    }

    private void noteMissing(String line) {
        if (missing.size() < MAX_MISSING_LINES) {
            missing.add(line);
        }
    }

    /// @param progress takes the number of rows that were just passed
    public CostReport run(LongConsumer progress) throws IOException {
        LongPredicate isRead = minutesToRead();
        List<PredictedTraces> traces = Stream.concat(suggestions.outputs(), draft.stream().map(own -> own.output))
                .flatMap(output -> output.traces.stream()).toList();
        try (ArchiveScan scan = new ArchiveScan(archive, request.part, this::noteMissing);
                TraceLookAhead ahead = new TraceLookAhead(archive, request.part, traces, isRead)) {
            for (Joined joined = scan.next(); joined != null; joined = scan.next()) {
                int rows = joined.rows().cardinality();
                joined.parts().forEach(part -> arrivals.accept(part.batch().arrivalNanos()));
                if (isRead.test(joined.parts().getFirst().batch().arrivalNanos())) {
                    ahead.readFor(joined.parts().getLast().batch().arrivalNanos());
                    add(joined);
                } else {
                    unreadRows += rows;
                }
                progress.accept(rows);
            }
        }
        return report(traces.stream().anyMatch(PredictedTraces::isIncomplete));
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

    private void add(Joined joined) throws IOException {
        DecodedBatchRows rows = joined.open(_ -> true);
        if (rows == null) {
            return;
        }
        try {
            BitSet counted = joined.rows();
            MeasuredRows all = MeasuredRows.of(rows, counted, meter.measure(rows, joined.parts(), counted));
            breakdown.add(all);
            suggestions.add(joined, draft.isPresent() ? draft.get().add(joined, all) : all);
        } catch (MalformedBatchException e) {
            joined.damaged(e);
        }
    }

    private CostReport report(boolean lacksTraces) {
        RowTally total = breakdown.total;
        double scale = unreadRows == 0 ? 1 : 1 + (double) unreadRows / Math.max(1, total.rows);
        List<String> notes = new ArrayList<>();
        if (scale > 1) {
            notes.add(String.format(Locale.ROOT, "All figures are estimates from %.1f %% of the rows, in evenly spread"
                    + " minutes. `openwit cost` reads all rows.", 100 / scale));
        }
        if (lacksTraces) {
            notes.add("More than " + request.maxTraces + " traces would be kept or dropped at a time, so the figures"
                    + " for `keep_traces` and `drop_traces` are rough.");
        }
        Optional<LongSummaryStatistics> times = Optional.of(arrivals).filter(own -> own.getCount() > 0);
        return new CostReport(
                times.map(own -> ArchiveScan.timeOf(own.getMin())), times.map(own -> ArchiveScan.timeOf(own.getMax())),
                1 / scale, total.total(scale), breakdown.largest(scale), breakdown.lines(scale),
                draft.map(own -> own.wouldSend.total(scale)), draft.map(own -> own.sent.total(scale)),
                draft.map(own -> own.unknown.total(scale)), draft.map(own -> own.errorsLeftOut.total(scale)),
                draft.map(own -> own.errors.lines(CostBreakdown.LINES, total, scale, false)),
                suggestions.list(draft.map(own -> own.patterns).orElse(breakdown.patterns), scale),
                List.copyOf(missing), notes);
    }
}
