package io.openwit.output;

import io.openwit.disk.Disk;
import io.openwit.handoff.NamedStorageEndpoint;
import io.openwit.handoff.WalRange;
import io.openwit.handoff.select.KeptTraceSampler;
import io.openwit.handoff.select.OutputRowSelection;
import io.openwit.metastore.OutputGapSource;
import io.openwit.model.WalEpochStart;
import io.openwit.output.otlp.OutputProgressFile;
import io.openwit.process.CommandException;
import io.openwit.wal.FollowerCursorRegistry;
import io.openwit.wal.Wal;
import io.openwit.wal.WalPosition;
import io.openwit.wal.WalVerifier;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.logging.Logger;
import java.util.stream.LongStream;

/// Brings the directories and positions of the outputs in line with the configuration, before their followers open.
///
/// | an output | then |
/// |---|---|
/// | is new | it begins at the end of the WAL |
/// | has a new name, and the [OutputConfig#identity] of a removed one | it takes over position, gaps and dead letters |
/// | is gone, and has undelivered batches | these become a gap; without the archive, the change is refused |
/// | waits less for its traces than before, or has only dropped traces so far | it sends all traces of the backlog |
///
/// A crash between two steps may leave a gap of batches that were delivered, but never loses a batch.
///
/// When storage is turned on again after `handoff.enabled: false`, it gets what the WAL still has, and
/// `archive restore` sends the rest.
///
/// Design note: the WAL keeps no rows for a removed output, because it would fill and throttle clients hours after the
/// change.
public final class OutputReconciler {
    private static final Logger LOG = Logger.getLogger(OutputReconciler.class.getName());

    private final Disk disk;
    private final Path data;
    private final Wal wal;
    private final FollowerCursorRegistry followers;

    /// @param data the data directory, which has the WAL
    public OutputReconciler(Disk disk, Path data, Wal wal) {
        this.disk = disk;
        this.data = data;
        this.wal = wal;
        followers = wal.followers();
    }

    /// The steps that bring the files of the outputs up to date.
    public interface Plan {
        void apply() throws IOException;
    }

    /// Changes nothing yet.
    ///
    /// @param outputs the configured ones that are not open
    /// @param open the names of the others; their files stay as they are
    /// @param end gives, for an output's name, the position from which the change holds: a new output begins there, and
    ///     a removed one needs no later batch
    /// @param hasArchive whether the archive is enabled
    /// @throws CommandException the change would lose rows of an output that is gone
    public Plan plan(List<OutputConfig> outputs, Set<String> open, Function<String, WalPosition> end,
            boolean hasArchive) throws IOException, CommandException {
        Set<OutputDirectory> gone = gone(outputs, open);
        OutputRenames renames = OutputRenames.find(disk, data, outputs, gone);
        gone.removeAll(renames.targets().keySet());
        for (OutputDirectory output : hasArchive ? Set.<OutputDirectory>of() : gone) {
            refuseLoss(output, end.apply(output.name()));
        }
        return () -> {
            renames.apply(followers);
            for (OutputDirectory output : gone) {
                remove(output, end.apply(output.name()));
            }
            for (OutputConfig output : outputs) {
                resume(output, end.apply(output.name()));
            }
        };
    }

    /// The directories that [#plan] would give new names.
    Set<OutputDirectory> renamed(List<OutputConfig> outputs, Set<String> open) throws IOException {
        return OutputRenames.find(disk, data, outputs, gone(outputs, open)).targets().keySet();
    }

    private Set<OutputDirectory> gone(List<OutputConfig> outputs, Set<String> open) throws IOException {
        Set<OutputDirectory> gone = new LinkedHashSet<>(OutputDirectory.all(disk, data));
        for (String follower : followers.positions().keySet()) {
            if (follower.startsWith(OutputDirectory.FOLLOWER_PREFIX)) {
                gone.add(directory(follower.substring(OutputDirectory.FOLLOWER_PREFIX.length())));
            }
        }
        open.forEach(name -> gone.remove(directory(name)));
        outputs.forEach(output -> gone.remove(directory(output.name())));
        return gone;
    }

    /// Lets the WAL keep nothing for storage, for `handoff.enabled: false`.
    ///
    /// @throws CommandException storage has undelivered batches
    public void releaseHandoff() throws IOException, CommandException {
        List<String> handoffs =
                followers.positions().keySet().stream().filter(NamedStorageEndpoint::isFollower).toList();
        for (String handoff : handoffs) {
            if (followers.hasUndelivered(handoff, wal.durable())) {
                throw CommandException.usage("handoff.enabled is false, but the WAL has batches that storage has not"
                        + " answered: run the node with it enabled until `openwit drain` ends, or use another"
                        + " node.data_dir; to give these batches up, delete " + followers.path(handoff));
            }
        }
        for (String handoff : handoffs) {
            followers.release(handoff);
        }
    }

    private OutputDirectory directory(String name) {
        return OutputDirectory.of(disk, data, name);
    }

    private void refuseLoss(OutputDirectory output, WalPosition end) throws IOException, CommandException {
        WalPosition position = followers.positions().get(output.follower());
        if (position != null && followers.hasUndelivered(output.follower(), end)) {
            throw CommandException.usage("output " + output.name() + " is not configured any more, but has not sent "
                    + (end.bytes() - position.bytes()) + " bytes of the WAL, and there is no archive to keep them:"
                    + " configure it again until it has caught up; to give these rows up, stop the node and delete "
                    + followers.path(output.follower()));
        }
    }

    private void remove(OutputDirectory output, WalPosition end) throws IOException {
        WalPosition position = followers.positions().get(output.follower());
        if (position != null && followers.hasUndelivered(output.follower(), end)) {
            removeUnusedGaps(output, position);
            List<WalRange> undelivered = List.of(new WalRange(position.bytes(), end.bytes()));
            WalVerifier batches = new WalVerifier(disk, data);
            WalRange backlog = OutputGap.fromFirstBatch(batches, undelivered).getFirst();
            try (OutputProgressFile progress = new OutputProgressFile(disk, output.progress())) {
                OutputGap gap = OutputGap.leave(output, wal.start(), progress.withoutDone(backlog));
                OutputGapRows.store(disk, gap, batches, OutputRowSelection.ALL);
            }
        }
        if (position != null) {
            LOG.info("output was removed: name=" + output.name());
        }
        // The directory goes first: one that is in use, and has no position, would begin at the oldest segment.
        output.retire();
        followers.forget(output.finder());
        followers.forget(output.follower());
    }

    private void resume(OutputConfig config, WalPosition end) throws IOException {
        OutputDirectory output = directory(config.name());
        WalPosition position = followers.positions().get(output.follower());
        if (position != null) {
            removeUnusedGaps(output, position);
            if (output.hasOtherIdentity(config) && followers.hasUndelivered(output.follower(), end)) {
                LOG.warning("output has a new address, account or selection, which apply to its backlog too: name="
                        + output.name() + " lag_bytes=" + (end.bytes() - position.bytes()));
            }
        } else if (output.isInUse()) {
            LOG.warning("output has lost its position, and gets all that the WAL has: name=" + output.name());
            followers.begin(output.follower(), WalPosition.BEGINNING);
        } else {
            LOG.info("output is new, and begins at the end of the WAL: name=" + output.name());
            followers.begin(output.follower(), end);
        }
        output.use(config.identity());
        resumeWait(output, config.selection().keptTraces(), end);
    }

    private void resumeWait(OutputDirectory output, Optional<KeptTraceSampler> kept, WalPosition end)
            throws IOException {
        Duration wait = kept.map(KeptTraceSampler::waitTime).orElse(Duration.ZERO);
        boolean onlyDrops = kept.filter(own -> own.keeping().isEmpty()).isPresent();
        OutputWaitFile before = OutputWaitFile.read(output);
        // If the output has a finder but no wait file, it has waited for traces for an unknown time.
        boolean isShorter = wait.compareTo(before.waitTime()) < 0
                || wait.isZero() && followers.positions().containsKey(output.finder());
        WalPosition unsampled =
                isShorter || before.onlyDrops() && !onlyDrops || before.unsampledBefore().bytes() > end.bytes()
                        ? end
                        : before.unsampledBefore();
        OutputWaitFile after = new OutputWaitFile(
                wait, followers.hasUndelivered(output.follower(), unsampled) ? unsampled : WalPosition.BEGINNING,
                onlyDrops);
        if (!after.equals(before)) {
            after.write(output);
        }
        if (wait.isZero()) {
            followers.forget(output.finder());
        }
    }

    /// A crash can leave the file of a gap that the position has not passed. The WAL still has these batches.
    private void removeUnusedGaps(OutputDirectory output, WalPosition position) throws IOException {
        long kept = Math.max(position.bytes(), wal.oldest().bytes());
        for (OutputGap gap : OutputGap.list(output)) {
            if (gap.span().first() >= kept && gap.span().end() <= wal.durable().bytes() && !isOfLostWal(gap)) {
                gap.remove(disk);
            }
        }
    }

    /// The gaps of these outputs that lie in the present WAL, for the metastore.
    public OutputGapSource gapsOf(List<OutputDirectory> outputs) throws IOException {
        Set<OutputGap> ofLostWal = new HashSet<>();
        for (OutputDirectory output : outputs) {
            for (OutputGap gap : OutputGap.list(output)) {
                if (isOfLostWal(gap)) {
                    ofLostWal.add(gap);
                }
            }
        }
        return new GapFiles(outputs, ofLostWal);
    }

    private boolean isOfLostWal(OutputGap gap) throws IOException {
        Optional<WalEpochStart> start = gap.start(disk);
        return start.isPresent() && new WalVerifier(disk, data).isReplaced(start.get(), gap.span().end());
    }

    /// Shows the metastore the gaps that outputs have on the disk.
    ///
    /// @param ofLostWal are left out, because other batches have their positions
    private record GapFiles(List<OutputDirectory> outputs, Set<OutputGap> ofLostWal) implements OutputGapSource {
        @Override
        public List<Gap> list() throws IOException {
            List<Gap> gaps = new ArrayList<>();
            for (OutputDirectory output : outputs) {
                for (OutputGap gap : OutputGap.list(output)) {
                    if (!ofLostWal.contains(gap)) {
                        gaps.add(new Gap(output.name(), gap.span().first(), gap.span().end(),
                                () -> bounds(output, gap)));
                    }
                }
            }
            return gaps;
        }

        /// A file that was deleted since it was listed stands for its whole span.
        private static long[] bounds(OutputDirectory output, OutputGap gap) throws IOException {
            List<WalRange> ranges = gap.ranges(output.disk());
            return (ranges.isEmpty() ? List.of(gap.span()) : ranges).stream()
                    .flatMapToLong(range -> LongStream.of(range.first(), range.end()))
                    .toArray();
        }
    }
}
