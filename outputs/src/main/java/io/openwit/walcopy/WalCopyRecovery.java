package io.openwit.walcopy;

import io.openwit.deadletter.BatchDeadLetter;
import io.openwit.handoff.BatchToResend;
import io.openwit.handoff.NamedStorageEndpoint;
import io.openwit.handoff.Resender.Answer;
import io.openwit.handoff.Resender.RowResults;
import io.openwit.handoff.resend.Resend;
import io.openwit.handoff.service.WalCopyReplayTarget;
import io.openwit.job.Job;
import io.openwit.model.BatchId;
import io.openwit.model.Clocks;
import io.openwit.model.CountText;
import io.openwit.model.Deadline;
import io.openwit.model.ErasedTenants;
import io.openwit.model.TenantId;
import io.openwit.objects.ObjectStore;
import io.openwit.stepper.Backoff;
import io.openwit.stepper.Stepper;
import io.openwit.stepper.Wakeup;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import io.openwit.walcopy.WalCopyReplay.Part;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Sends storage and the outputs the batches of earlier starts that the node's WAL lacks. After a restart on the same
/// disk there are none, and only one head of each start is read. Afterwards it runs the [DamagedWalBatchResender].
///
/// The [WalCopySweeper] finds the starts, and deletes them when this has delivered them. A start with damage is never
/// deleted, so that its alarm outlasts a restart.
///
/// The node accepts new rows meanwhile, and both a drain and the loss check wait for the end. Recovered batches do not
/// enter the archive, and Postgres does not mark those of a lost disk as stored. The loss of a start's newest objects
/// goes unnoticed, because no later object names them. An OTLP backend gets rows twice if the node stops during a
/// recovery, or if a disk is lost while objects of an earlier start still exist.
///
/// Owned by the thread that steps it, except for the methods that say otherwise.
public final class WalCopyRecovery implements Stepper {
    private static final Logger LOG = Logger.getLogger(WalCopyRecovery.class.getName());
    private static final Backoff BACKOFF = new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(15));

    /// The alarm for rejected rows stands this long after the last of them, as it does for the output itself.
    private static final Duration REJECTED_TIME = Duration.ofMinutes(10);

    private final ObjectStore store;
    private final Node node;
    private final DamagedWalBatchResender repair;
    private final Executor executor;
    private final Clocks clocks;
    private final Telemetry telemetry;
    private final Wakeup wakeup = new Wakeup();

    /// The earlier starts in the last listing; null before the first.
    private volatile @Nullable List<WalCopyListing> found;

    /// Each start as it was listed when all of it had been sent.
    private final Map<WalCopyEpochDirectory, WalCopyListing> sent = new ConcurrentHashMap<>();

    /// The first damage of each start.
    private final Map<WalCopyEpochDirectory, String> damaged = new ConcurrentHashMap<>();

    /// For each start and recipient, the first object that is still undelivered.
    private final Map<WalCopyEpochDirectory, Map<String, Long>> reached = new HashMap<>();

    private final Set<Long> deliveredEpochs = ConcurrentHashMap.newKeySet();

    /// The rows that each output has rejected in a `partial_success`, while its alarm stands.
    private final Map<String, Long> rejectedRows = new HashMap<>();
    private final Job rejectionsEnd;

    private volatile boolean isDone;
    private int failures;
    private final Deadline nextRetry;
    private volatile boolean isStopped;

    /// The node that recovers.
    public interface Node {
        /// The position up to which the node's WAL has, or has had, the batches of an earlier start; 0 if it has none.
        long keptOf(WalCopyEpochDirectory start);

        ErasedTenants erased();

        /// The batches that the node has erased on a disk that it may have lost, by the notes in the store.
        BiPredicate<TenantId, BatchId> erasedEarlier(ObjectStore store) throws IOException;

        /// The present way to an endpoint of an earlier start.
        WalCopyReplayTarget endpoint(NamedStorageEndpoint earlier) throws IOException;

        WalCopyReplayTarget output(String name) throws IOException;

        /// Called when the store has no earlier start any more, and nothing is being repaired.
        void forgetAnswers() throws IOException;
    }

    /// @param executor runs the downloads
    WalCopyRecovery(
            ObjectStore store, Node node, DamagedWalBatchResender repair, Executor executor, Clocks clocks,
            Telemetry telemetry) {
        this.store = store;
        this.node = node;
        this.repair = repair;
        this.executor = executor;
        this.clocks = clocks;
        this.telemetry = telemetry;
        nextRetry = new Deadline(clocks.monotonicNanos());
        rejectionsEnd = Job.every(REJECTED_TIME, clocks, () -> {
            rejectedRows.keySet().forEach(output -> telemetry.alarms().clear(Alarm.OUTPUT_PARTIAL_SUCCESS, output));
            rejectedRows.clear();
        });
    }

    /// Takes the earlier starts of a listing. Thread-safe.
    void found(List<WalCopyListing> starts) {
        found = starts;
        wakeup.wake();
    }

    /// Whether all that could be read of the earlier starts was sent, and no repair waits. Thread-safe.
    public boolean isDone() {
        return isDone && !isRepairing();
    }

    /// As [DamagedWalBatchResender#isPending].
    boolean isRepairing() {
        return repair.isPending();
    }

    Node node() {
        return node;
    }

    /// Whether this start has found an earlier one with the epoch, and has sent all its batches. Thread-safe.
    public boolean hasDelivered(long epoch) {
        return deliveredEpochs.contains(epoch);
    }

    /// Whether no object of the start is needed any more, apart from the batches that the WAL has too. Thread-safe.
    boolean isDelivered(WalCopyListing start) {
        return isSent(start) && !damaged.containsKey(start.place());
    }

    private boolean isSent(WalCopyListing start) {
        return start.end() == start.floor() || start.equals(sent.get(start.place()));
    }

    /// Ends a replay after its current round. Thread-safe.
    public void stop() {
        isStopped = true;
    }

    @Override
    public boolean step() {
        rejectionsEnd.step();
        List<WalCopyListing> starts = found;
        if (starts == null || isStopped || !nextRetry.isDue(clocks.monotonicNanos())) {
            return false;
        }
        List<String> whyNot = new ArrayList<>();
        try {
            forgetAllBut(starts, whyNot);
            for (WalCopyListing start : starts) {
                if (!isSent(start)) {
                    recover(start, whyNot);
                }
            }
            if (whyNot.isEmpty()) {
                repair.run(this, starts, why -> fail(whyNot, why));
            }
        } catch (InterruptedException _) {
            return false; // the node is stopping, or the start has turned out to be another node's
        }
        starts.stream().filter(this::isDelivered).forEach(start -> deliveredEpochs.add(start.place().epoch()));
        isDone = starts.stream().allMatch(this::isSent);
        if (whyNot.isEmpty()) {
            failures = 0;
            telemetry.alarms().clear(Alarm.WAL_COPY_RECOVERY_FAILING);
        } else {
            nextRetry.set(clocks.monotonicNanos(), BACKOFF.pauseNanos(failures++));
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

    private void forgetAllBut(List<WalCopyListing> starts, List<String> whyNot) {
        Set<WalCopyEpochDirectory> places = starts.stream().map(WalCopyListing::place).collect(Collectors.toSet());
        for (WalCopyEpochDirectory epochDirectory : List.copyOf(damaged.keySet())) {
            if (!places.contains(epochDirectory)) {
                damaged.remove(epochDirectory);
                telemetry.alarms().clear(Alarm.WAL_COPY_DAMAGED, epochDirectory.name());
            }
        }
        sent.keySet().retainAll(places);
        reached.keySet().retainAll(places);
        try {
            repair.forgetPassed();
            if (places.isEmpty() && !isRepairing()) {
                node.forgetAnswers();
            }
        } catch (IOException e) {
            fail(whyNot, "the record of the recovery cannot be deleted: " + e.getMessage());
        }
    }

    /// A recipient that fails does not keep the others from getting their batches.
    private void recover(WalCopyListing start, List<String> whyNot) throws InterruptedException {
        WalCopyEpochDirectory epochDirectory = start.place();
        WalCopyReader reader;
        BiPredicate<TenantId, BatchId> erased;
        try {
            erased = node.erasedEarlier(store);
            reader = open(start);
            reader.whyNoHead().ifPresent(line -> noteDamage(epochDirectory, line));
        } catch (IOException e) {
            fail(whyNot,
                    epochDirectory.url() + " may have acknowledged rows that are not delivered: " + e.getMessage());
            return;
        }
        int before = whyNot.size();
        if (reader.head().isPresent()) {
            WalCopyHeader head = reader.head().get();
            long kept = node.keptOf(epochDirectory);
            long first = head.end() <= kept ? head.number() + 1 : start.floor();
            Predicate<WalCopyBatch> isLost =
                    batch -> batch.position() >= kept && !erased.test(batch.tenant(), batch.id());
            for (WalCopyReplaySelection undeliveredBatches : WalCopyReplaySelection.all(head)) {
                try {
                    replay(reader, undeliveredBatches, first, isLost);
                } catch (IOException e) {
                    fail(whyNot,
                            "acknowledged rows in " + epochDirectory.url() + " do not reach " + undeliveredBatches
                                    + ": "
                                    + e.getMessage());
                }
            }
        }
        if (whyNot.size() == before) {
            sent.put(epochDirectory, start);
        }
    }

    private void replay(WalCopyReader reader, WalCopyReplaySelection undeliveredBatches, long first,
            Predicate<WalCopyBatch> isLost)
            throws IOException, InterruptedException {
        WalCopyEpochDirectory epochDirectory = reader.start().place();
        Map<String, Long> numbers = reached.computeIfAbsent(epochDirectory, _ -> new HashMap<>());
        long from = Math.max(Math.max(first, undeliveredBatches.firstObject()),
                numbers.getOrDefault(undeliveredBatches.toString(), 0L));
        if (from >= reader.start().end()) {
            return;
        }
        WalCopyReplayTarget target =
                undeliveredBatches.endpoint().isPresent() ? node.endpoint(undeliveredBatches.endpoint().get())
                        : node.output(undeliveredBatches.name());
        Part part = new Part(from, Long.MAX_VALUE, isLost.and(undeliveredBatches::includes));
        LOG.info("recovery from the copy of the WAL begins: from=" + epochDirectory.object(from) + " to="
                + undeliveredBatches);
        Sending sending =
                new Sending(reader, target, undeliveredBatches.toString(), line -> noteDamage(epochDirectory, line));
        sending.run(part, number -> numbers.merge(undeliveredBatches.toString(), number, Math::max));
        LOG.info("recovered from the copy of the WAL: from=" + epochDirectory.url() + " to=" + undeliveredBatches
                + " batches="
                + sending.batches + " rows=" + sending.rows);
    }

    WalCopyReader open(WalCopyListing start) throws IOException {
        return new WalCopyReader(store, executor, start);
    }

    /// Lists a start, and opens it.
    WalCopyReader open(WalCopyEpochDirectory epochDirectory) throws IOException {
        return open(WalCopyListing.empty(epochDirectory).listAgain(store));
    }

    private boolean isOwn(WalCopyEpochDirectory epochDirectory) {
        List<WalCopyListing> starts = found;
        return epochDirectory.equals(repair.place())
                || (starts != null && starts.stream().anyMatch(start -> start.place().equals(epochDirectory)));
    }

    private void noteDamage(WalCopyEpochDirectory epochDirectory, String line) {
        LOG.warning("the copy of the WAL is damaged: " + line);
        telemetry.alarms().raise(Alarm.WAL_COPY_DAMAGED, epochDirectory.name(),
                damaged.computeIfAbsent(epochDirectory, _ -> line)
                        + "; the intact batches are sent; to accept the loss, delete " + epochDirectory.url());
    }

    /// One replay to one recipient. Rejected rows become dead letters at the end of their round.
    final class Sending implements Resend.Listener {
        private final WalCopyReader reader;
        private final WalCopyReplayTarget target;
        private final String recipient;
        private final Consumer<String> onDamage;
        private final List<Answer.Refused> rejections = new ArrayList<>();
        private long batches;
        private long rows;
        private long reportedRejectedRows;

        /// @param recipient its name in messages
        Sending(WalCopyReader reader, WalCopyReplayTarget target, String recipient, Consumer<String> onDamage) {
            this.reader = reader;
            this.target = target;
            this.recipient = recipient;
            this.onDamage = onDamage;
        }

        /// Sends the batches whose tenants are not erased, and waits for the answers.
        ///
        /// @param onReached takes the numbers of objects before which all batches are delivered
        void run(Part part, LongConsumer onReached) throws IOException, InterruptedException {
            Part unerased = new Part(
                    part.first(), part.end(),
                    part.isUndelivered().and(batch -> !node.erased().covers(batch.tenant(), batch.id())));
            Resend resend = new Resend(target.answered(), this);
            try {
                resend.run(new WalCopyReplay(reader, unerased, target.way(), number -> {
                    reportRejected(resend.results());
                    keepRejected();
                    onReached.accept(number);
                    if (isStopped || !isOwn(reader.start().place())) {
                        throw new InterruptedException("the replay is not wanted any more");
                    }
                }));
            } finally {
                reportRejected(resend.results());
            }
        }

        @Override
        public void answered(Answer answer) throws IOException {
            switch (answer) {
                case Answer.Taken _ -> count(answer.batch());
                // As on the live path, the rows are not sent again, because the backend would store the others twice.
                case Answer.TakenInPart _ -> {
                    count(answer.batch());
                    settle(answer.batch());
                }
                case Answer.Refused refusal -> rejections.add(refusal);
                case Answer.Unfinished _ -> {
                } // the next attempt sends the rest
            }
        }

        private void count(BatchToResend batch) {
            batches++;
            rows += batch.rows();
            telemetry.metrics().walCopy.replayedRows.inc(batch.rows());
        }

        /// Records that no later replay sends the batch.
        private void settle(BatchToResend batch) throws IOException {
            if (target.answered().isPresent()) {
                target.answered().get().add(batch.id());
            }
        }

        private void keepRejected() throws IOException {
            for (Answer.Refused refusal : rejections) {
                BatchToResend rest = refusal.batch().without(refusal.taken());
                BatchDeadLetter deadLetter = new BatchDeadLetter(
                        rest.id(), rest.origin(), rest.tenant(), rest.signal(), rest.rows(),
                        Instant.ofEpochSecond(0, clocks.wallNanos()), BatchDeadLetter.TRANSFER, refusal.endpoint(),
                        refusal.why(), 0, 0);
                target.rejections().keep(deadLetter, rest.sealed());
                settle(rest);
                LOG.warning("a batch of the copy of the WAL is kept as a dead letter: " + deadLetter.reason());
            }
            rejections.clear();
        }

        private void reportRejected(RowResults results) {
            if (results.rejected() > reportedRejectedRows) {
                long sum = rejectedRows.merge(recipient, results.rejected() - reportedRejectedRows, Long::sum);
                reportedRejectedRows = results.rejected();
                rejectionsEnd.after(REJECTED_TIME);
                telemetry.alarms().raise(Alarm.OUTPUT_PARTIAL_SUCCESS, recipient, recipient + " has rejected "
                        + CountText.count(sum, "row") + " from " + reader.start().place().url()
                        + ", which the archive may lack: "
                        + (results.rejection().isEmpty() ? "it gave no reason" : results.rejection()));
            }
        }

        @Override
        public void damaged(String line) {
            onDamage.accept(line);
        }

        @Override
        public void undelivered(String why) {
            throw new IllegalStateException("a replay to one recipient has gone on after a failure: " + why);
        }
    }
}
