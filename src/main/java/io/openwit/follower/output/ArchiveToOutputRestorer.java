package io.openwit.follower.output;

import io.openwit.base.disk.Disk;
import io.openwit.follower.archive.ArchiveBatchSource;
import io.openwit.follower.archive.ArchiveReader;
import io.openwit.follower.archive.ArchiveSelection;
import io.openwit.follower.handoff.select.OutputRowSelection;
import io.openwit.follower.output.FilledOutputGapFinder.Obstacle;
import io.openwit.follower.resend.Resend;
import io.openwit.follower.resend.ResendCheckpoint;
import io.openwit.follower.resend.ResendProgress;
import io.openwit.follower.resend.ResendTarget;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/// Sends archived batches to an output, and deletes the files of the gaps that this fills. The node may be running.
///
/// An OTLP backend stores a duplicate. So the answers stay in a state file until everything has arrived, and the next
/// run sends only the rest. The answers to the batches of gaps stay in a state of their own, whichever part of the
/// archive a run selects, so that several runs fill a gap together.
///
/// Owned by one thread.
public final class ArchiveToOutputRestorer {
    private final Disk disk;
    private final ArchiveReader archive;
    private final Request request;
    private final Path data;
    private final OutputDirectory directory;
    private final List<OutputGap> gaps;

    /// What to send.
    ///
    /// @param part of the archive
    /// @param allRows whether the output's `select` is ignored
    /// @param gapsOnly whether only the batches of the output's gaps are sent
    public record Request(OutputConfig output, ArchiveSelection part, boolean allRows, boolean gapsOnly) {
        /// The rows to send.
        public OutputRowSelection selection() {
            return allRows ? output.selection().withAllRows() : output.selection();
        }
    }

    /// What a restore has achieved.
    ///
    /// @param filledGaps gaps whose files were deleted
    /// @param stayingGaps one line for each reason why gaps stay
    /// @param isComplete whether the backend has all batches that were asked for
    public record Result(ResendProgress counts, int filledGaps, List<String> stayingGaps, boolean isComplete) {}

    /// Lists the gaps. Those that the node leaves later are not part of this restore.
    public ArchiveToOutputRestorer(Disk disk, ArchiveReader archive, Request request) throws IOException {
        this.disk = disk;
        this.archive = archive;
        this.request = request;
        data = dataOf(archive);
        directory = OutputDirectory.of(disk, data, request.output.name());
        gaps = OutputGap.list(directory);
    }

    /// The data directory of the archive's node.
    static Path dataOf(ArchiveReader archive) {
        return archive.directory().toAbsolutePath().resolve("..").normalize();
    }

    /// The output's directory beside the archive. It may not exist.
    public Path directory() {
        return directory.path();
    }

    public int gaps() {
        return gaps.size();
    }

    /// The state file in the archive. Requests that send other rows have other files.
    public Path usualState() {
        return stateOf(key(request.gapsOnly));
    }

    private Path stateOf(String key) {
        return archive.directory().resolve("restore-output-" + request.output.name() + "-" + key + ".state");
    }

    private String key(boolean ofGaps) {
        return request.output.keyOf(request.selection(), ofGaps ? "gaps" : request.part.toString());
    }

    /// Sends the batches, waits for the answers, and reviews the gaps.
    ///
    /// @param to has [Request#selection]
    /// @param resends gives the loop for the opened state
    /// @throws IOException the backend or the disk failed; the same request continues
    public Result run(ResendTarget to, Path state, Function<ResendCheckpoint, Resend> resends, RestoreNotes notes)
            throws IOException, InterruptedException {
        GapBatchFinder gapBatches = GapBatchFinder.read(disk, archive, gaps);
        FilledOutputGapFinder finder = new FilledOutputGapFinder(disk, data, archive, gapBatches);
        ArchiveBatchSource source = new ArchiveBatchSource(
                archive, request.part,
                notes.scope(batch -> !request.gapsOnly || !gapBatches.gapsOf(batch).isEmpty(), request.gapsOnly), to);
        boolean fillsGaps = directory.ownerOfGaps().map(request.output::deliversAs).orElse(true);
        boolean fillsGapsInPassing = fillsGaps && !request.gapsOnly && !gaps.isEmpty();
        // Both files are locked before anything is sent.
        try (ResendCheckpoint answered = open(state, request.gapsOnly);
                ResendCheckpoint ofGaps = fillsGapsInPassing ? open(stateOf(key(true)), true) : null) {
            ResendProgress counts = resends.apply(answered).run(source);
            Result result = fillsGaps
                    ? result(counts, finder, removeFilled(finder, answered, ofGaps == null ? answered : ofGaps))
                    : resultForOtherOutput(counts);
            if (counts.allAnswered() && !request.gapsOnly) {
                answered.remove();
            }
            return result;
        }
    }

    private ResendCheckpoint open(Path state, boolean ofGaps) throws IOException {
        return ResendCheckpoint.open(disk, state, "output " + key(ofGaps));
    }

    /// @param ofGaps takes the answered batches of the gaps, and is deleted with the last gap
    /// @return the gaps that stay
    private Map<OutputGap, Set<Obstacle>> removeFilled(
            FilledOutputGapFinder finder, ResendCheckpoint answered, ResendCheckpoint ofGaps) throws IOException {
        FilledOutputGapFinder.Answers answers = id -> {
            if (answered.contains(id) && !ofGaps.contains(id)) {
                ofGaps.add(id);
            }
            return ofGaps.contains(id);
        };
        Map<OutputGap, Set<Obstacle>> staying =
                new LinkedHashMap<>(finder.run(request.selection(), request.part, answers));
        for (OutputGap gap : gaps) {
            if (staying.remove(gap, Set.of())) {
                gap.remove(disk);
            }
        }
        if (staying.isEmpty() && (request.gapsOnly || !gaps.isEmpty())) {
            ofGaps.remove();
        }
        return staying;
    }

    private Result result(ResendProgress counts, FilledOutputGapFinder finder, Map<OutputGap, Set<Obstacle>> staying)
            throws IOException {
        List<String> lines = linesOf(staying);
        long later = OutputGap.list(directory).stream().filter(Predicate.not(Set.copyOf(gaps)::contains)).count();
        if (later > 0) {
            lines.add(later + " that the node has left meanwhile; --gaps sends them");
        }
        // A restore of one part of the archive is not asked for the gaps in other parts.
        boolean wantsAllGaps = request.gapsOnly || request.part.equals(ArchiveSelection.ALL);
        boolean lacksGaps = wantsAllGaps ? !lines.isEmpty() : staying.keySet().stream().anyMatch(finder::isTouched);
        return new Result(counts, gaps.size() - staying.size(), lines, counts.complete() && !lacksGaps);
    }

    /// The gaps belong to another backend, or have other rows, so they all stay.
    private Result resultForOtherOutput(ResendProgress counts) {
        Map<OutputGap, Set<Obstacle>> staying = new LinkedHashMap<>();
        gaps.forEach(gap -> staying.put(gap, Set.of(Obstacle.OTHER_OUTPUT)));
        return new Result(counts, 0, linesOf(staying), counts.complete() && (!request.gapsOnly || gaps.isEmpty()));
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
