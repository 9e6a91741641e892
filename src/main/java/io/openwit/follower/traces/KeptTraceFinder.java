package io.openwit.follower.traces;

import static java.util.Objects.requireNonNull;

import com.google.common.primitives.ImmutableLongArray;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.FailureText;
import io.openwit.base.model.MalformedBatchException;
import io.openwit.base.model.NodeId;
import io.openwit.base.stepper.Stepper;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.follower.handoff.FrameDuplicateRemover;
import io.openwit.follower.handoff.select.KeptTraceSampler;
import io.openwit.follower.handoff.select.OutputRowSelection;
import io.openwit.follower.traces.KeptTraceStore.Member;
import io.openwit.follower.traces.KeptTraceStore.Progress;
import io.openwit.wal.FollowerCursor;
import io.openwit.wal.Frame;
import io.openwit.wire.columnar.bytes.LongArrayList;
import io.openwit.wire.columnar.read.DecodedBatchRows;
import io.openwit.wire.columnar.read.DecodedColumn;
import io.openwit.wire.columnar.read.SealedBatchDecoder;
import io.openwit.wire.condition.Condition;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.logging.Logger;
import java.util.random.RandomGenerator;

/// Reads the WAL ahead of an output, and reports the traces to keep to the [KeptTraceStore], once a second. Its thread
/// also runs the [KeptTraceLoader].
///
/// The cursor is committed after each report, so a start finds the unreported traces again. While the store is away
/// for long, the cursor is committed all the same, or the WAL would fill. If the node then crashes, the next start sees
/// that its last report is older than its cursor, and reports doubt for the time in between.
///
/// Owned by one thread.
public final class KeptTraceFinder implements Stepper {
    private static final Logger LOG = Logger.getLogger(KeptTraceFinder.class.getName());

    /// The name of the cursor is this and the name of the output.
    public static final String PREFIX = "traces:";

    /// The memory of the ids of one output, while their table is copied, and of one opened batch.
    public static final long HEAP_BYTES = 64 << 20;

    /// A block with so many ids is reported at once. If the store is away, the block takes further ones up to
    /// [#MAX_BLOCK_IDS], and then stands for all traces.
    private static final int USUAL_BLOCK_IDS = 1 << 14;

    private static final int MAX_BLOCK_IDS = 1 << 18;
    private static final long REPORT_NANOS = 1_000_000_000L;

    /// A batch gets its arrival time before it is synced, and the cursor sees it only afterwards.
    private static final long SYNC_NANOS = 1_000_000_000L;

    private static final long FORGET_NANOS = Duration.ofMinutes(1).toNanos();

    private final String output;
    private final OutputRowSelection selection;
    private final KeptTraceSampler sampler;
    private final FollowerCursor cursor;
    private final KeptTraceStore store;
    private final Clocks clocks;
    private final KeptTraceGate gate;
    private final KeptTraceLoader loader;
    private final SealedBatchDecoder decoder = new SealedBatchDecoder(FrameDuplicateRemover.MAX_BYTES);

    /// The store must have this node's traces up to here; empty before the first report of a new cursor.
    private OptionalLong reportedPosition;

    /// The block that is not reported yet.
    private LongArrayList ids = new LongArrayList(USUAL_BLOCK_IDS);

    private String doubt = "";
    private long fromNanos = Long.MAX_VALUE;
    private long toNanos = Long.MIN_VALUE;

    /// All rows that have arrived before this time have been read.
    private long notedNanos;

    /// The nodes at the last report, and what this one has said.
    private List<Member> members = List.of();

    private long reportedNotedNanos;
    private boolean isFailing;

    /// By the monotonic clock.
    private long reportDueNanos;

    private long reportedNanos;
    private long forgetDueNanos;

    /// @param liveNodes the ingest nodes that gossip knows to be running
    /// @param maxIds how many kept traces the output remembers
    public record Surroundings(
            NodeId node, KeptTraceStore store, Supplier<Set<NodeId>> liveNodes, int maxIds, RandomGenerator random,
            Clocks clocks, Telemetry telemetry) {
        public Surroundings(
                NodeId node, KeptTraceStore store, Supplier<Set<NodeId>> liveNodes, RandomGenerator random,
                Clocks clocks, Telemetry telemetry) {
            this(node, store, liveNodes, KeptTraceSet.MAX_IDS, random, clocks, telemetry);
        }
    }

    /// @param selection of the output; it has a [KeptTraceSampler]
    /// @param isNew whether the cursor has had no position
    public KeptTraceFinder(
            String output, OutputRowSelection selection, FollowerCursor cursor, boolean isNew, Surroundings around) {
        this.output = output;
        this.selection = selection;
        this.cursor = cursor;
        sampler = selection.keptTraces().orElseThrow();
        store = around.store;
        clocks = around.clocks;
        gate = new KeptTraceGate(
                output, sampler.waitTime(), new KeptTraceSet(around.maxIds, around.random), cursor::nowNanos, clocks,
                around.telemetry);
        loader = new KeptTraceLoader(around.node, store, around.liveNodes, gate, clocks);
        reportedPosition = isNew ? OptionalLong.empty() : OptionalLong.of(cursor.durable().bytes());
        reportDueNanos = clocks.monotonicNanos();
        reportedNanos = reportDueNanos;
        forgetDueNanos = reportDueNanos + FORGET_NANOS;
        cursor.listen((_, _) -> noteDoubt(notedNanos, cursor.nowNanos(), "the WAL is damaged"));
    }

    public FollowerCursor cursor() {
        return cursor;
    }

    /// How long a batch waits at the gate if all is well: `wait`, the sync, and a report of each of two nodes.
    public Duration usualDelay() {
        return sampler.waitTime().plusNanos(SYNC_NANOS + 3 * REPORT_NANOS);
    }

    public KeptTraceGate gate() {
        return gate;
    }

    @Override
    public boolean step() {
        long now = clocks.monotonicNanos();
        boolean isDue = now - reportDueNanos >= 0;
        try {
            boolean hasRead = (!isFailing || isDue || hasLostHope(now)) && readNext();
            if (isDue || !isFailing && ids.size >= USUAL_BLOCK_IDS) {
                exchange(now);
            } else if (!isFailing && loader.isBehind(reportedNotedNanos)) {
                loader.load(members, reportedNotedNanos);
            }
            return hasRead;
        } catch (IOException e) {
            if (!isFailing) {
                LOG.warning("kept traces cannot be noted: output=" + output + " reason=" + FailureText.of(e));
            }
            isFailing = true;
            reportDueNanos = clocks.monotonicNanos() + REPORT_NANOS;
            return false;
        }
    }

    /// Whether the store has been away so long that the output goes on without it.
    private boolean hasLostHope(long now) {
        return now - reportedNanos > KeptTraceGate.MAX_SILENCE.toNanos();
    }

    private void exchange(long now) throws IOException {
        if (hasLostHope(now)) {
            cursor.commit();
        }
        report(false);
        loader.load(members, reportedNotedNanos);
        if (now - forgetDueNanos >= 0) {
            forgetDueNanos = now + FORGET_NANOS;
            store.forget();
        }
    }

    @Override
    public boolean polls() {
        return false;
    }

    @Override
    public void awaitWork(long maxNanos) {
        // New batches do not wake the thread: the output is at least a second behind anyway.
        gate.hunger.await(Math.clamp(reportDueNanos - clocks.monotonicNanos(), 1, maxNanos));
    }

    /// @return whether there was a batch
    private boolean readNext() throws IOException {
        long now = cursor.nowNanos();
        Frame frame = cursor.next(this::isWanted);
        if (frame == null) {
            notedNanos = now - SYNC_NANOS;
            return false;
        }
        if (isWanted(frame)) {
            note(frame);
        }
        // The next batch may be of the same group, and so have the same time.
        notedNanos = frame.arrivalNanos() - 1;
        cursor.advance(frame.end());
        return true;
    }

    private boolean isWanted(Frame frame) {
        return !frame.headerOnly() && !frame.isErased() && selection.takes(frame.header().tenant())
                && sampler.keeping().containsKey(frame.header().signal());
    }

    private void note(Frame frame) {
        long arrival = frame.arrivalNanos();
        Condition condition = requireNonNull(sampler.keeping().get(frame.header().signal()));
        DecodedBatchRows rows;
        try {
            Predicate<String> isRead = Predicate.<String>isEqual("trace_id").or(condition.columns()::contains);
            rows = decoder.open(frame.header().signal(), frame.lentRows(), isRead);
        } catch (IOException | MalformedBatchException e) {
            noteDoubt(arrival, arrival, "batch " + frame.id() + " cannot be read: " + FailureText.of(e));
            return;
        }
        IntPredicate keeps = condition.on(rows);
        DecodedColumn traces = rows.column("trace_id");
        long last = 0;
        for (int row = 0; row < rows.rows(); row++) {
            if (!traces.isNull(row) && keeps.test(row) && KeptTraceSampler.idOf(traces, row) != last) {
                last = KeptTraceSampler.idOf(traces, row);
                if (ids.size == MAX_BLOCK_IDS) {
                    noteDoubt(arrival, arrival, "too many traces were kept while Postgres was away");
                    return;
                }
                ids.put(last);
            }
        }
        if (last != 0) {
            widen(arrival, arrival);
        }
    }

    private void noteDoubt(long from, long to, String why) {
        doubt = why;
        widen(from, to);
    }

    private void widen(long from, long to) {
        fromNanos = Math.min(fromNanos, from);
        toNanos = Math.max(toNanos, to);
    }

    private void report(boolean hasStopped) throws IOException {
        Optional<Progress> last = store.own();
        checkLastReport(last);
        if (members.isEmpty()) {
            last.ifPresent(before -> gate.resume(before.notedNanos(), cursor.nowNanos()));
        }
        Optional<KeptTraceBlock> block =
                Optional.of(doubt).filter(_ -> fromNanos <= toNanos).map(why -> new KeptTraceBlock(fromNanos, toNanos,
                        ImmutableLongArray.copyOf(Arrays.stream(ids.array, 0, ids.size)), why));
        Progress progress = new Progress(cursor.doneBytes(), notedNanos, gate.neededNanos(), hasStopped);
        members = store.report(block, progress);
        reportedPosition = OptionalLong.of(progress.position());
        ids = ids.size > USUAL_BLOCK_IDS ? new LongArrayList(USUAL_BLOCK_IDS) : ids;
        ids.size = 0;
        doubt = "";
        fromNanos = Long.MAX_VALUE;
        toNanos = Long.MIN_VALUE;
        reportedNotedNanos = notedNanos;
        reportedNanos = clocks.monotonicNanos();
        reportDueNanos = reportedNanos + REPORT_NANOS;
        isFailing = false;
        gate.hear();
        cursor.commit();
    }

    /// Finds out whether the store lacks traces: after a loss of the WAL or of Postgres, or an unreported commit.
    private void checkLastReport(Optional<Progress> last) {
        boolean isComplete = reportedPosition.isEmpty()
                ? last.map(Progress::hasStopped).orElse(true)
                : last.filter(its -> its.position() >= reportedPosition.getAsLong()).isPresent();
        if (!isComplete) {
            noteDoubt(last.map(Progress::notedNanos).orElse(0L), cursor.nowNanos(), "Postgres lacks some kept traces");
            loader.readAgain();
        }
    }

    /// Makes a last report, after which other nodes do not wait for this one. Call this when no thread steps any more.
    public void close() {
        try {
            while (!isFailing && ids.size < USUAL_BLOCK_IDS && !cursor.isFarBehind() && readNext()) {
                // These are the batches since the last report.
            }
            if (!isFailing && !members.isEmpty()) {
                report(cursor.lagBytes() == 0);
            }
        } catch (IOException e) {
            LOG.warning("the last kept traces wait for the next start: output=" + output + " reason="
                    + FailureText.of(e));
        }
    }
}
