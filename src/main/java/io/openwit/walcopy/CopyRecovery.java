package io.openwit.walcopy;

import io.openwit.handoff.Destination;
import io.openwit.model.Backoff;
import io.openwit.model.Clocks;
import io.openwit.model.Erased;
import io.openwit.model.Stepper;
import io.openwit.model.Wakeup;
import io.openwit.objects.ObjectStore;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import io.openwit.walcopy.CopyHead.OutputMark;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Sends storage and the outputs the batches of earlier starts that the node's WAL lacks. After a restart on the same
/// disk there are none, and only one head of each start is read.
///
/// The [CopySweeper] finds the starts, and deletes them when this has delivered them. A start with damage is never
/// deleted, so that its alarm outlasts a restart.
///
/// Owned by the thread that steps it, except for the methods that say otherwise.
public final class CopyRecovery implements Stepper {
    private static final Logger LOG = Logger.getLogger(CopyRecovery.class.getName());
    private static final Backoff BACKOFF = new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(15));

    private final ObjectStore store;
    private final Node node;
    private final Executor executor;
    private final Clocks clocks;
    private final Telemetry telemetry;
    private final Wakeup wakeup = new Wakeup();

    /// The earlier starts in the last listing; null before the first.
    private volatile @Nullable List<CopiedStart> found;

    /// Each start as it was listed when all of it had been sent.
    private final Map<CopyPlace, CopiedStart> sent = new ConcurrentHashMap<>();

    /// The first damage of each start.
    private final Map<CopyPlace, String> damaged = new ConcurrentHashMap<>();

    /// For each start and recipient, the first object that is still owed.
    private final Map<CopyPlace, Map<String, Long>> reached = new HashMap<>();

    private final Set<Long> deliveredEpochs = ConcurrentHashMap.newKeySet();

    private volatile boolean isDone;
    private int failures;
    private long retryAtNanos;
    private volatile boolean isStopped;

    /// The node that recovers.
    public interface Node {
        /// The position up to which the node's WAL has, or has had, the batches of an earlier start; 0 if it has none.
        long keptOf(CopyPlace start);

        Erased erased();

        /// The present way to an endpoint of an earlier start.
        CopyTarget endpoint(Destination earlier) throws IOException;

        CopyTarget output(String name) throws IOException;

        /// Called when the store has no earlier start any more.
        void forgetAnswers() throws IOException;
    }

    /// @param executor runs the downloads
    public CopyRecovery(ObjectStore store, Node node, Executor executor, Clocks clocks, Telemetry telemetry) {
        this.store = store;
        this.node = node;
        this.executor = executor;
        this.clocks = clocks;
        this.telemetry = telemetry;
        retryAtNanos = clocks.monotonicNanos();
    }

    /// Takes the earlier starts of a listing. Thread-safe.
    void found(List<CopiedStart> starts) {
        found = starts;
        wakeup.wake();
    }

    /// Whether all that could be read of the earlier starts was sent. Thread-safe.
    public boolean isDone() {
        return isDone;
    }

    /// Whether this start has found an earlier one with the epoch, and has sent all its batches. Thread-safe.
    public boolean hasDelivered(long epoch) {
        return deliveredEpochs.contains(epoch);
    }

    /// Whether no object of the start is needed any more, apart from the batches that the WAL has too. Thread-safe.
    boolean isDelivered(CopiedStart start) {
        return isSent(start) && !damaged.containsKey(start.place());
    }

    private boolean isSent(CopiedStart start) {
        return start.end() == start.floor() || start.equals(sent.get(start.place()));
    }

    /// Ends a replay after its current round. Thread-safe.
    public void stop() {
        isStopped = true;
    }

    @Override
    public boolean step() {
        List<CopiedStart> starts = found;
        if (starts == null || isStopped || clocks.monotonicNanos() - retryAtNanos < 0) {
            return false;
        }
        List<String> whyNot = new ArrayList<>();
        try {
            forgetAllBut(starts, whyNot);
            for (CopiedStart start : starts) {
                if (!isSent(start)) {
                    recover(start, whyNot);
                }
            }
        } catch (InterruptedException _) {
            return false; // the node is stopping, and its next start goes on
        }
        starts.stream().filter(this::isDelivered).forEach(start -> deliveredEpochs.add(start.place().epoch()));
        isDone = starts.stream().allMatch(this::isSent);
        if (whyNot.isEmpty()) {
            failures = 0;
            telemetry.alarms().clear(Alarm.WAL_COPY_RECOVERY_FAILING);
        } else {
            retryAtNanos = clocks.monotonicNanos() + BACKOFF.pauseNanos(failures++);
        }
        return false;
    }

    /// Raises the alarm at once, because the replays to the other recipients can take hours.
    private void fail(List<String> whyNot, String why) {
        whyNot.add(why);
        if (!isStopped) {
            telemetry.alarms().raise(Alarm.WAL_COPY_RECOVERY_FAILING, whyNot.getFirst());
        }
    }

    @Override
    public void awaitWork(long maxNanos) {
        wakeup.await(maxNanos);
    }

    private void forgetAllBut(List<CopiedStart> starts, List<String> whyNot) {
        Set<CopyPlace> places = starts.stream().map(CopiedStart::place).collect(Collectors.toSet());
        for (CopyPlace place : List.copyOf(damaged.keySet())) {
            if (!places.contains(place)) {
                damaged.remove(place);
                telemetry.alarms().clear(Alarm.WAL_COPY_DAMAGED, place.name());
            }
        }
        sent.keySet().retainAll(places);
        reached.keySet().retainAll(places);
        try {
            if (places.isEmpty()) {
                node.forgetAnswers();
            }
        } catch (IOException e) {
            fail(whyNot, "the record of the recovery cannot be deleted: " + e.getMessage());
        }
    }

    /// A recipient that fails does not keep the others from getting their batches.
    private void recover(CopiedStart start, List<String> whyNot) throws InterruptedException {
        CopyPlace place = start.place();
        CopyReader reader;
        try {
            reader = new CopyReader(store, executor, start);
            reader.whyNoHead().ifPresent(line -> noteDamage(place, line));
        } catch (IOException e) {
            fail(whyNot, place.url() + " may have batches that this node lacks: " + e.getMessage());
            return;
        }
        int before = whyNot.size();
        if (reader.head().isPresent()) {
            CopyHead head = reader.head().get();
            long kept = node.keptOf(place);
            long first = head.end() <= kept ? head.number() + 1 : start.floor();
            Predicate<CopiedBatch> isLost =
                    batch -> batch.position() >= kept && !node.erased().covers(batch.tenant(), batch.id());
            for (CopyDebt debt : CopyDebt.all(head)) {
                try {
                    replay(reader, debt, first, isLost);
                } catch (IOException e) {
                    fail(whyNot, "the batches in " + place.url() + " do not reach " + debt + ": " + e.getMessage());
                }
            }
        }
        if (whyNot.size() == before) {
            sent.put(place, start);
        }
    }

    private void replay(CopyReader reader, CopyDebt debt, long first, Predicate<CopiedBatch> isLost)
            throws IOException, InterruptedException {
        CopyPlace place = reader.start().place();
        Map<String, Long> numbers = reached.computeIfAbsent(place, _ -> new HashMap<>());
        long from = Math.max(Math.max(first, debt.firstObject()), numbers.getOrDefault(debt.toString(), 0L));
        if (from >= reader.start().end()) {
            return;
        }
        CopyTarget target = switch (debt) {
            case CopyDebt.ToEndpoint(Destination endpoint) -> node.endpoint(endpoint);
            case CopyDebt.ToOutput(OutputMark output) -> node.output(output.name());
        };
        Progress progress = new Progress(place, number -> numbers.merge(debt.toString(), number, Math::max));
        LOG.info("recovery from the copy of the WAL begins: from=" + place.object(from) + " to=" + debt);
        try (CopyReplay replay = new CopyReplay(target, isLost.and(debt::includes), progress, clocks)) {
            replay.run(reader, from);
        }
        LOG.info("recovered from the copy of the WAL: from=" + place.url() + " to=" + debt + " batches="
                + progress.batches + " rows=" + progress.rows);
    }

    private void noteDamage(CopyPlace place, String line) {
        LOG.warning("the copy of the WAL is damaged: " + line);
        telemetry.alarms().raise(Alarm.WAL_COPY_DAMAGED, place.name(), damaged.computeIfAbsent(place, _ -> line)
                + "; the intact batches are sent; to accept the loss, delete " + place.url());
    }

    private final class Progress implements CopyReplay.Listener {
        private final CopyPlace place;
        private final LongConsumer onReached;
        private long batches;
        private long rows;

        Progress(CopyPlace place, LongConsumer onReached) {
            this.place = place;
            this.onReached = onReached;
        }

        @Override
        public void answered(int answeredRows) {
            batches++;
            rows += answeredRows;
            telemetry.metrics().walCopy.replayedRows.inc(answeredRows);
        }

        @Override
        public void refused(String why) {
            LOG.warning("a batch of the copy of the WAL is kept as a dead letter: " + why);
        }

        @Override
        public void damaged(String line) {
            noteDamage(place, line);
        }

        @Override
        public void reached(long number) throws InterruptedException {
            onReached.accept(number);
            if (isStopped) {
                throw new InterruptedException("the node is stopping");
            }
        }
    }
}
