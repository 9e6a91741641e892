package io.openwit.sampling;

import io.openwit.columnar.read.DecodedBatchRows;
import io.openwit.handoff.BatchDelivery;
import io.openwit.handoff.Handoff;
import io.openwit.handoff.HandoffGate;
import io.openwit.handoff.select.KeptTraceSampler;
import io.openwit.handoff.select.OutputRowSelection;
import io.openwit.model.Clocks;
import io.openwit.model.NodeId;
import io.openwit.model.Signal;
import io.openwit.sampling.KeptTraceFinder.Origin;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import io.openwit.wal.FollowerCursor;
import io.openwit.wal.FollowerCursorRegistry;
import io.openwit.wal.Wal;
import io.openwit.wal.WalPosition;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/// Tells the handoff of one output when it may send a batch, and which of its traces. It also raises the alarm
/// `output-keeps-all`. Owned by the handoff's thread, once that has started.
///
/// The output sends all traces if Postgres or another ingest node has been silent for a minute, another node has more
/// than 6 minutes of its WAL left to read, a clock has jumped by more than a second, or the set of kept traces is full.
/// It also does so after a WAL was damaged or lost, Postgres was restored, or the node was away for a day. Outputs
/// share their kept traces if they have the same name, or the same conditions and `tenants`, so an edit may reach the
/// nodes at different times.
public final class OutputSampling implements HandoffGate {
    private static final String CHANGED = "select.keep_traces has changed while rows were waiting";

    private final String output;
    private final OutputRowSelection selection;
    private final FollowerCursor follower;
    private final WalPosition unsampledBefore;
    private final Telemetry telemetry;

    /// Empty without `select.keep_traces`.
    private final Optional<Kept> kept;

    /// What the alarm says at present.
    private Optional<String> cause = Optional.empty();

    /// Why an output is opened.
    public enum Opening {
        START,
        CHANGE,
        /// A change in which it takes the backend of an output with another name that has kept other traces.
        REPLACEMENT
    }

    /// What all outputs of a node share.
    ///
    /// @param stores gives the store for an output's name and its [OutputRowSelection#keepingKey]
    /// @param liveNodes the ingest nodes that gossip knows to be running
    /// @param maxIds how many kept traces an output remembers
    public record Context(
            NodeId node, Wal wal, BiFunction<String, String, KeptTraceStore> stores, Supplier<Set<NodeId>> liveNodes,
            int maxIds, RandomGenerator random, Clocks clocks, Telemetry telemetry) {
        public static final int MAX_IDS = KeptTraceSet.MAX_IDS;
    }

    private record Kept(KeptTraceFinder finder, LongSpanWatch longSpans) implements KeptTraceSampler.KeptTraces {
        @Override
        public boolean test(long id) {
            return finder.gate().keeps(id);
        }

        @Override
        public void check(DecodedBatchRows spans) {
            longSpans.check(spans, this);
        }
    }

    /// Opens the cursor of the finder. A new one begins where the output is.
    ///
    /// @param follower of the output
    /// @param unsampledBefore all traces are sent of the batches before this position
    public OutputSampling(
            String output, OutputRowSelection selection, FollowerCursor follower, WalPosition unsampledBefore,
            Opening opening, Context context) throws IOException {
        this.output = output;
        this.selection = selection;
        this.follower = follower;
        this.unsampledBefore = unsampledBefore;
        telemetry = context.telemetry;
        kept = selection.keptTraces().isPresent() ? Optional.of(open(opening, context)) : Optional.empty();
    }

    private Kept open(Opening opening, Context context) throws IOException {
        String cursor = KeptTraceFinder.PREFIX + output;
        FollowerCursorRegistry cursors = context.wal.followers();
        Origin origin = cursors.positions().containsKey(cursor) ? Origin.REPORTED : switch (opening) {
            case START -> cursors.hasUndelivered(cursor, context.wal.durable()) ? Origin.NEW : Origin.IN_EMPTY_WAL;
            case CHANGE -> Origin.NEW;
            case REPLACEMENT -> Origin.REPLACEMENT;
        };
        cursors.begin(cursor, follower.durable());
        Duration wait = selection.keptTraces().orElseThrow().waitTime();
        return new Kept(
                new KeptTraceFinder(output, selection, context.wal.follower(cursor, true), origin, context),
                new LongSpanWatch(output, wait, context.clocks, telemetry));
    }

    /// A thread has to step it. Empty without `select.keep_traces`.
    public Optional<KeptTraceFinder> finder() {
        return kept.map(Kept::finder);
    }

    /// The output's selection, which knows the kept traces.
    public OutputRowSelection selection() {
        return kept.map(selection::withKeptTraces).orElse(selection);
    }

    /// Call this before the first step of the output's handoff.
    public void guard(Handoff handoff) {
        if (kept.isPresent() || hasUnsampledBacklog()) {
            handoff.waitAt(this, finder().map(KeptTraceFinder::usualDelay).orElse(Duration.ZERO));
        }
    }

    /// As [KeptTraceFinder#close].
    public void close(boolean isNodeStopping) {
        finder().ifPresent(finder -> finder.close(isNodeStopping));
    }

    @Override
    public boolean holds(Signal signal) {
        return signal != Signal.METRICS;
    }

    @Override
    public boolean admits(long arrivalNanos, long oldestUnansweredNanos) {
        boolean admits = kept.isEmpty() || kept.get().finder.gate().admits(arrivalNanos, oldestUnansweredNanos);
        updateAlarms();
        return admits;
    }

    @Override
    public void onIdle(long oldestUnansweredNanos) {
        kept.ifPresent(own -> own.finder.gate().onIdle(oldestUnansweredNanos));
        updateAlarms();
    }

    @Override
    public boolean keepsAllTraces(BatchDelivery batch) {
        return batch.position.bytes() < unsampledBefore.bytes()
                || kept.isPresent() && kept.get().finder.gate().doubts(batch.tenant, batch.arrivalNanos);
    }

    private boolean hasUnsampledBacklog() {
        return follower.doneBytes() < unsampledBefore.bytes();
    }

    private void updateAlarms() {
        kept.ifPresent(own -> own.longSpans.check());
        Optional<String> before = cause;
        cause = hasUnsampledBacklog() ? Optional.of(CHANGED) : kept.flatMap(own -> own.finder.gate().whyInDoubt());
        if (!cause.equals(before)) {
            telemetry.alarms().set(Alarm.OUTPUT_KEEPS_ALL, output,
                    cause.map(why -> "output " + output + " sends all traces, because " + why));
        }
    }
}
