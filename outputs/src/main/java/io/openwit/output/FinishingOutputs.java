package io.openwit.output;

import io.openwit.model.Clocks;
import io.openwit.wal.FollowerCursorRegistry;
import io.openwit.wal.WalPosition;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.logging.Logger;

/// The outputs with `select.keep_traces` that are removed, or have a new selection that keeps no more traces. They
/// first send the rows that were waiting, so these are judged by the selection under which they arrived. Owned by the
/// thread of [OutputList].
///
/// An output stops sending by its former selection if its backend fails, if the node stops, or when its time is up.
/// The new selection then applies to the rows that are left, and those of a removed output become a gap.
final class FinishingOutputs {
    private static final Logger LOG = Logger.getLogger(FinishingOutputs.class.getName());

    /// An output has this long, and twice its usual delay because a start renews the wait. Then the change goes on.
    private static final Duration MAX_OVERTIME = Duration.ofSeconds(70);

    private final FollowerCursorRegistry cursors;
    private final Clocks clocks;
    private final Map<RunningOutput, End> ends = new HashMap<>();

    /// @param successor the entry with the output's name; empty if the output is removed
    private record End(WalPosition position, Optional<OutputConfigEntry> successor, long deadlineNanos) {}

    FinishingOutputs(FollowerCursorRegistry cursors, Clocks clocks) {
        this.cursors = cursors;
        this.clocks = clocks;
    }

    /// Lets an output send no batch from a position on. Only a further edit of the output moves that position, because
    /// the settings in between have never judged a row.
    void begin(RunningOutput output, WalPosition position, OutputSource source) {
        if (endUnder(output, source).isEmpty()) {
            long deadline = clocks.monotonicNanos() + 2 * output.follower.plannedDelayNanos() + MAX_OVERTIME.toNanos();
            ends.put(output, new End(position, successor(output, source), deadline));
            output.handoff.endAt(Optional.of(position));
            LOG.info("output sends its waiting rows first, and is changed then: name=" + output.name());
        }
    }

    /// Lets an output go on without an end, because its edit was taken back.
    void cancel(RunningOutput output) {
        if (ends.remove(output) != null) {
            output.handoff.endAt(Optional.empty());
        }
    }

    /// Whether the change of an output has to wait.
    boolean isAtWork(RunningOutput output, OutputSource source) throws IOException {
        Optional<End> end = endUnder(output, source);
        return end.isPresent() && !output.isClosing() && !output.isFailing()
                && clocks.monotonicNanos() - end.get().deadlineNanos < 0
                && cursors.hasUndelivered(output.follower.name(), end.get().position);
    }

    /// The position from which the change of an output holds; empty if the output was given none.
    Optional<WalPosition> end(String name, OutputSource source) {
        return ends.keySet().stream().filter(output -> output.name().equals(name)).findAny()
                .flatMap(output -> endUnder(output, source)).map(End::position);
    }

    void retain(List<RunningOutput> running) {
        ends.keySet().retainAll(running);
    }

    private Optional<End> endUnder(RunningOutput output, OutputSource source) {
        return Optional.ofNullable(ends.get(output)).filter(end -> end.successor.equals(successor(output, source)));
    }

    private static Optional<OutputConfigEntry> successor(RunningOutput output, OutputSource source) {
        return source.entries().stream().filter(entry -> entry.name().equals(output.name())).findAny();
    }
}
