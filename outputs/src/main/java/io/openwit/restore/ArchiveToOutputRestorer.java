package io.openwit.restore;

import io.openwit.archive.ArchiveSelection;
import io.openwit.archive.scan.ArchivedRowFilter;
import io.openwit.archive.scan.ScannedArchive;
import io.openwit.disk.Disk;
import io.openwit.handoff.resend.Resend;
import io.openwit.handoff.resend.ResendCheckpoint;
import io.openwit.handoff.resend.ResendTarget;
import io.openwit.handoff.select.OutputRowSelection;
import io.openwit.model.Clocks;
import io.openwit.output.OutputConfig;
import io.openwit.output.OutputDirectory;
import io.openwit.output.OutputGap;
import io.openwit.restore.FilledOutputGapFinder.Obstacle;
import io.openwit.stepper.BacklogPool;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/// Sends archived rows to an output, and deletes the files of the gaps that this fills. The node may be running.
///
/// An OTLP backend stores a duplicate. So the answers stay in a state file until everything has arrived, and the next
/// run sends only the rest. The answers to the batches of gaps stay in a state of their own, whichever part of the
/// archive a run selects, so that several runs fill a gap together.
///
/// A restore of single rows has no state, and fills no gap. With `--left-out`, the sent record says what is left.
///
/// A backfill sends the oldest rows first, and applies no rate limit. After a restored backup, the sent record may lack
/// the backfills that ran after that backup.
///
/// Owned by one thread.
public final class ArchiveToOutputRestorer {
    private final Disk disk;
    private final ScannedArchive archive;
    private final Request request;
    private final Clocks clocks;
    private final RandomGenerator random;

    /// What to send.
    ///
    /// @param part of the archive
    /// @param selection the output's, as far as it applies
    public record Request(
            OutputConfig output, ArchiveSelection part, OutputRowSelection selection, Kind kind,
            ArchivedRowFilter filter, boolean isDryRun) {
        /// Which of the selected rows are sent.
        public enum Kind {
            ALL,
            GAPS,
            LEFT_OUT,
            LEFT_OUT_AND_REJECTED
        }

        public boolean isLeftOut() {
            return kind == Kind.LEFT_OUT || kind == Kind.LEFT_OUT_AND_REJECTED;
        }

        /// Otherwise the batches leave under their own ids.
        public boolean isOfSingleRows() {
            return isLeftOut() || !filter.isEmpty();
        }
    }

    /// Is told how a run goes.
    public interface Listener {
        /// The loop of the run.
        ///
        /// @param recordedGaps of the output; those that the node leaves later are not part of the run
        Resend begin(Optional<ResendCheckpoint> state, int recordedGaps);

        /// Called for a damaged sent record, and once if it cannot be used, unless the run depends on it.
        void warn(String line);
    }

    /// What has become of the gaps of the output.
    ///
    /// @param filled gaps whose files were deleted
    /// @param staying one line for each reason why gaps stay
    /// @param lacksAsked whether one of these was asked for
    public record Gaps(int recorded, int filled, List<String> staying, boolean lacksAsked) {
        private static final Gaps NONE = new Gaps(0, 0, List.of(), false);
    }

    public record Result(RestoreResult restored, OutputRestoreScope.Found found, Gaps gaps) {
        /// Whether the backend has confirmed all that was asked for, apart from rows that the output has not reached.
        public boolean isComplete() {
            return restored.isComplete() && !gaps.lacksAsked && found.rejected().isEmpty() && found.unknown().isEmpty();
        }
    }

    public ArchiveToOutputRestorer(
            Disk disk, ScannedArchive archive, Request request, Clocks clocks, RandomGenerator random) {
        this.disk = disk;
        this.archive = archive;
        this.request = request;
        this.clocks = clocks;
        this.random = random;
    }

    /// Sends the rows, waits for the answers, and reviews the gaps.
    ///
    /// @param to has [Request#selection]; in a dry run, it ends in a [DryRunResender]
    /// @param state empty for the usual file. Requests that send other rows have other files
    /// @throws IOException the backend or the disk failed; the same request continues
    public Result run(ResendTarget to, Optional<Path> state, BacklogPool pool, Listener listener)
            throws IOException, InterruptedException {
        boolean gapsOnly = request.kind == Request.Kind.GAPS;
        boolean fillsGaps = !request.isDryRun && !request.isOfSingleRows();
        Path file = state.orElse(usualState(gapsOnly));
        boolean hasState = fillsGaps || !request.isOfSingleRows() && disk.exists(file);
        Set<String> damages = new LinkedHashSet<>();
        try (RestoreNotes notes = new RestoreNotes(archive, request.output, clocks, random,
                request.isLeftOut() ? damages::add : listener::warn,
                request.isLeftOut() ? Optional.empty() : Optional.of(listener::warn));
                // Both files are locked before anything is sent.
                ResendCheckpoint answered = hasState ? open(file, gapsOnly) : null;
                ResendCheckpoint ofGaps = fillsGaps && !gapsOnly && !notes.gaps().gaps().isEmpty() && ownsGaps()
                        ? open(usualState(true), true)
                        : null) {
            Optional<ResendCheckpoint> opened = Optional.ofNullable(answered);
            OutputRestoreScope scope =
                    new OutputRestoreScope(request, notes, opened.filter(_ -> request.isDryRun), random, pool);
            // A bucket cannot tell idle nodes from slow ones, so only `--from` makes it reach up to now.
            boolean bucketEndsNow = request.part.fromArrivalNanos() != Long.MIN_VALUE;
            RestoreResult restored = new ArchiveRestore(archive, request.part, scope, to, clocks)
                    .run(listener.begin(opened.filter(_ -> fillsGaps), notes.gaps().gaps().size()), bucketEndsNow);
            if (gapsOnly) {
                // Only the times of the gaps are asked for, and their review says what the archive lacks of them.
                restored = new RestoreResult(restored.counts(), List.of(), Optional.empty(), restored.isUnmatched());
            }
            Gaps gaps = Gaps.NONE;
            if (fillsGaps && answered != null) {
                gaps = review(notes.gaps(), answered, ofGaps == null ? answered : ofGaps);
                if (restored.isComplete() && !gapsOnly) {
                    answered.remove();
                }
            }
            return new Result(restored.lacking(damages), scope.found(), gaps);
        }
    }

    private Path usualState(boolean ofGaps) {
        return switch (archive) {
            case ScannedArchive.OnDisk own -> own.reader().directory()
                    .resolve("restore-output-" + request.output.name() + "-" + key(ofGaps) + ".state");
            case ScannedArchive.InBucket bucket -> ArchiveRestore.usualState(bucket, "output " + key(ofGaps));
        };
    }

    private String key(boolean ofGaps) {
        return request.output.keyOf(request.selection, ofGaps ? "gaps" : request.part.toString());
    }

    private ResendCheckpoint open(Path state, boolean ofGaps) throws IOException {
        return ResendCheckpoint.open(disk, state, "output " + key(ofGaps));
    }

    /// Whether the gaps belong to this backend and have these rows.
    private boolean ownsGaps() throws IOException {
        return archive instanceof ScannedArchive.OnDisk own
                && directoryOf(own, request.output).ownerOfGaps().map(request.output::deliversAs).orElse(true);
    }

    /// The output's directory beside the archive. It may not exist.
    public static OutputDirectory directoryOf(ScannedArchive.OnDisk archive, OutputConfig output) {
        return OutputDirectory.of(archive.disk(), archive.reader().dataDirectory(), output.name());
    }

    /// Deletes the files of the gaps that are filled.
    ///
    /// @param ofGaps takes the answered batches of the gaps, and is deleted with the last gap
    private Gaps review(GapBatchFinder batches, ResendCheckpoint answered, ResendCheckpoint ofGaps) throws IOException {
        List<OutputGap> gaps = batches.gaps().stream().map(GapBatchFinder.Known::gap).toList();
        boolean gapsOnly = request.kind == Request.Kind.GAPS;
        Map<OutputGap, Set<Obstacle>> staying = new LinkedHashMap<>();
        if (!(archive instanceof ScannedArchive.OnDisk own) || !ownsGaps()) {
            gaps.forEach(gap -> staying.put(gap, Set.of(Obstacle.OTHER_OUTPUT)));
            return new Gaps(gaps.size(), 0, linesOf(staying), gapsOnly && !gaps.isEmpty());
        }
        FilledOutputGapFinder finder = new FilledOutputGapFinder(own, batches);
        staying.putAll(finder.run(request.selection, request.part, id -> {
            if (answered.contains(id) && !ofGaps.contains(id)) {
                ofGaps.add(id);
            }
            return ofGaps.contains(id);
        }));
        for (OutputGap gap : gaps) {
            if (staying.remove(gap, Set.of())) {
                gap.remove(disk);
            }
        }
        if (staying.isEmpty() && (gapsOnly || !gaps.isEmpty())) {
            ofGaps.remove();
        }
        List<String> lines = linesOf(staying);
        long later = OutputGap.list(directoryOf(own, request.output)).stream()
                .filter(Predicate.not(Set.copyOf(gaps)::contains)).count();
        if (later > 0) {
            lines.add(later + " that the node has left meanwhile; --gaps sends them");
        }
        // A restore of one part of the archive is not asked for the gaps in other parts.
        boolean wantsAllGaps = gapsOnly || request.part.equals(ArchiveSelection.ALL);
        return new Gaps(gaps.size(), gaps.size() - staying.size(), lines,
                wantsAllGaps ? !lines.isEmpty() : staying.keySet().stream().anyMatch(finder::isTouched));
    }

    private static List<String> linesOf(Map<OutputGap, Set<Obstacle>> staying) {
        List<String> lines = new ArrayList<>();
        for (Obstacle obstacle : Obstacle.values()) {
            List<OutputGap> found = staying.entrySet().stream()
                    .filter(gap -> gap.getValue().contains(obstacle))
                    .map(Map.Entry::getKey)
                    .toList();
            if (!found.isEmpty()) {
                String others = found.size() == 1 ? "" : " and " + (found.size() - 1) + " more";
                lines.add(found.getFirst().file() + others + ": " + obstacle.words);
            }
        }
        return lines;
    }
}
