package io.openwit.follower.output;

import io.openwit.base.model.Clocks;
import io.openwit.base.model.Stepper;
import io.openwit.base.model.Wakeup;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Alarms;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Raises and clears the alarms that stand as long as files exist: `output-gap` and `output-removed`. Operators and
/// `archive restore` delete these files while the node runs.
///
/// Owned by the thread that steps it.
public final class OutputWatch implements Stepper {
    private static final Logger LOG = Logger.getLogger(OutputWatch.class.getName());
    private static final long LOOK_NANOS = 500_000_000L;

    private final List<OutputDirectory> outputs;
    private final Path data;
    private final boolean hasArchive;
    private final Predicate<OutputDirectory> isRepaired;
    private final Clocks clocks;
    private final Alarms alarms;
    private final Wakeup pause = new Wakeup();
    private long nextLookNanos;

    /// @param outputs the configured ones, and those that were removed
    /// @param data the data directory
    /// @param isRepaired whether the node is filling gaps of an output from the copy of the WAL
    public OutputWatch(
            List<OutputDirectory> outputs, Path data, boolean hasArchive, Predicate<OutputDirectory> isRepaired,
            Clocks clocks, Alarms alarms) {
        this.isRepaired = isRepaired;
        this.outputs = List.copyOf(outputs);
        this.data = data;
        this.hasArchive = hasArchive;
        this.clocks = clocks;
        this.alarms = alarms;
        nextLookNanos = clocks.monotonicNanos();
    }

    @Override
    public boolean step() {
        long now = clocks.monotonicNanos();
        if (now - nextLookNanos >= 0) {
            nextLookNanos = now + LOOK_NANOS;
            outputs.forEach(this::look);
        }
        return false;
    }

    private void look(OutputDirectory output) {
        try {
            showGaps(output);
            if (!output.isInUse() && output.hasLetters()) {
                alarms.raise(Alarm.OUTPUT_REMOVED, output.name(), "output " + output.name()
                        + " is not configured any more, and has dead letters in " + output.letters());
            } else {
                alarms.clear(Alarm.OUTPUT_REMOVED, output.name());
            }
        } catch (IOException e) {
            LOG.log(Level.FINE, "the files of an output cannot be listed, so its alarms stay as they are", e);
        }
    }

    private void showGaps(OutputDirectory output) throws IOException {
        List<OutputGap> gaps = OutputGap.list(output);
        if (gaps.isEmpty()) {
            alarms.clear(Alarm.OUTPUT_GAP, output.name());
            return;
        }
        long bytes = gaps.stream().mapToLong(gap -> gap.span().bytes()).sum();
        String what = output.isInUse() ? " has skipped" : " was removed before it had sent";
        String remedy = hasArchive
                ? "`openwit archive restore " + data + " --output " + output.name()
                        + " --config FILE --gaps` sends them"
                : "archive.enabled is false, so they are probably lost for this output";
        if (isRepaired.test(output)) {
            remedy = "the node sends the damaged batches from the copy of the WAL, so wait for that";
        }
        alarms.raise(Alarm.OUTPUT_GAP, output.name(), "output " + output.name() + what + " up to " + bytes
                + " bytes of the WAL; " + remedy + "; to give them up, delete the files in " + output.gaps());
    }

    @Override
    public void awaitWork(long maxNanos) {
        pause.await(maxNanos);
    }
}
