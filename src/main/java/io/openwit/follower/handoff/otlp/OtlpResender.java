package io.openwit.follower.handoff.otlp;

import io.openwit.base.model.BatchId;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.Origin;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.base.model.Wakeup;
import io.openwit.follower.handoff.AnsweredBatches;
import io.openwit.follower.handoff.OutputResender;
import io.openwit.follower.handoff.Recipient;
import io.openwit.follower.handoff.Resender;
import io.openwit.follower.handoff.select.Selection;
import io.openwit.wire.columnar.read.SealedRows;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/// The [Resender] for an OTLP backend. It retries, halves and narrows down as the output itself does. A batch is answered
/// if the backend has taken all of its selected rows.
///
/// Owned by one thread, which waits in here.
public final class OtlpResender implements OutputResender {
    /// The sealed batches that are held in memory; a larger one is held alone.
    private static final long MAX_HELD_BYTES = 4 << 20;

    private static final long LOOK_NANOS = 50_000_000L;

    /// A backend that throttles gets this many times the patience.
    private static final int THROTTLED_PATIENCES = 6;

    private final String endpoint;
    private final Selection selection;
    private final Duration patience;
    private final Clocks clocks;
    private final Wakeup wakeup = new Wakeup();
    private final OtlpSender sender;
    private final Queue<HeldBatch> finished = new ArrayDeque<>();
    private final Set<HeldBatch> held = new LinkedHashSet<>();

    private AnswerListener onAnswer = AnswerListener.NONE;
    private Consumer<String> onRefusal = _ -> {};
    private Optional<PartListener> onPart = Optional.empty();
    private Optional<AnsweredBatches> state = Optional.empty();
    private Optional<Recipient.Output> counted = Optional.empty();
    private boolean countsRejectedAsRefused;
    private long heldBytes;
    private long takenRows;
    private long refusedRows;
    private long rejectedRows;
    private String rejection = "";

    /// Whether the last reply has rejected rows. The sender tells its batches directly after it.
    private boolean hasLastRejected;

    /// Whether it has rejected all rows of its request, which names them.
    private boolean hasLastRejectedAll;

    /// When the backend last judged a request.
    private long progressNanos;

    /// How long after [#progressNanos] the last pause ends that the backend has asked for.
    private long throttledNanos;

    /// Why the last request has failed; empty if the backend has judged one since.
    private String failure = "";

    private boolean isClosed;
    private volatile boolean isAborted;

    /// @param client owned by this from now on
    /// @param patience the work ends with an [IOException] if the backend fails for this long
    public OtlpResender(
            OtlpEndpoint endpoint,
            OtlpClient client,
            Selection selection,
            Duration patience,
            Clocks clocks,
            RandomGenerator random) {
        this.endpoint = endpoint.toString();
        this.selection = selection;
        this.patience = patience;
        this.clocks = clocks;
        progressNanos = clocks.monotonicNanos();
        OtlpSender.Observer observer = (signal, rows, _) -> reply -> replied(signal, rows.rows(), reply);
        // An operator asks for these rows, so the search for the refused ones takes no short cut.
        sender = new OtlpSender(endpoint, client, Integer.MAX_VALUE, observer, random, wakeup::wake, progressNanos);
    }

    private void replied(Signal signal, int rows, Reply reply) {
        long now = clocks.monotonicNanos();
        hasLastRejected = reply instanceof Reply.Taken taken && taken.rejectedRows() > 0;
        hasLastRejectedAll = reply instanceof Reply.Taken taken && taken.rejectedRows() >= rows;
        switch (reply) {
            case Reply.Taken(long claimed, String message) -> {
                long rejected = Math.clamp(claimed, 0, rows);
                takenRows += rows - rejected;
                rejectedRows += rejected;
                rejection = rejected > 0 ? message : rejection;
                counted.ifPresent(output -> {
                    output.count(signal, Recipient.Result.SENT, rows - rejected);
                    output.metrics().outputRejectedRows.labelValues(output.name()).inc(rejected);
                    output.count(signal, Recipient.Result.REFUSED, countsRejectedAsRefused ? rejected : 0);
                });
                progressed(now);
            }
            case Reply.Failed(String why, Optional<Duration> delay, _, boolean isThrottled) -> {
                failure = why;
                // The sender needs time to halve a throttled request down to one row.
                if (delay.isPresent() || (isThrottled && rows > 1)) {
                    throttledNanos = now - progressNanos + delay.orElse(Duration.ZERO).toNanos();
                }
            }
            case Reply.Invalid _,Reply.TooLarge _ -> progressed(now);
        }
    }

    private void progressed(long now) {
        progressNanos = now;
        throttledNanos = 0;
        failure = "";
    }

    @Override
    public String endpoint() {
        return endpoint;
    }

    @Override
    public void listen(AnswerListener answers, Consumer<String> refusals) {
        onAnswer = answers;
        onRefusal = refusals;
    }

    @Override
    public void listenToParts(PartListener parts) {
        onPart = Optional.of(parts);
    }

    @Override
    public void resume(AnsweredBatches answered) {
        state = Optional.of(answered);
    }

    /// Counts the rows that are taken, rejected or repeated in the metrics of an output.
    public OtlpResender countingFor(Recipient.Output output) {
        counted = Optional.of(output);
        return this;
    }

    /// Also counts the rejected rows as refused. This is for rows that the output has never counted.
    public OtlpResender countingRejectedAsRefused() {
        countsRejectedAsRefused = true;
        return this;
    }

    /// Lets the owner's thread fail with an [IOException] at its next wait. Thread-safe.
    public void abort() {
        isAborted = true;
        wakeup.wake();
    }

    /// Rows that the backend has taken so far.
    public long takenRows() {
        return takenRows;
    }

    @Override
    public RowResults results() {
        return new RowResults(takenRows, refusedRows, rejectedRows, rejection);
    }

    /// One line about the rows that a `partial_success` has rejected; empty if there are none.
    public Optional<String> rejections() {
        return rejectedRows == 0
                ? Optional.empty()
                : Optional.of(endpoint + " has rejected " + rejectedRows + " rows without naming them: " + rejection);
    }

    @Override
    public void send(BatchId id, Optional<Origin> origin, TenantId tenant, Signal signal, int rows, ByteBuffer messages)
            throws IOException, InterruptedException {
        await(() -> heldBytes == 0 || heldBytes + messages.remaining() <= MAX_HELD_BYTES);
        long now = clocks.monotonicNanos();
        if (heldBytes == 0) {
            progressed(now);
        }
        heldBytes += messages.remaining();
        HeldBatch batch = new HeldBatch(id, tenant, signal, messages);
        held.add(batch);
        sender.add(batch, now);
    }

    @Override
    public void awaitAnswers() throws IOException, InterruptedException {
        await(() -> heldBytes == 0);
    }

    private void await(BooleanSupplier condition) throws IOException, InterruptedException {
        while (!condition.getAsBoolean()) {
            if (Thread.interrupted()) {
                throw new InterruptedException("interrupted while " + endpoint + " was to answer");
            }
            if (isAborted) {
                throw new IOException("the node is stopping");
            }
            long now = clocks.monotonicNanos();
            boolean worked = sender.hear(now);
            if (hasWaitedEnough(now)) {
                throw new IOException(endpoint + " takes nothing: " + failure);
            }
            worked |= sender.send(now);
            report();
            if (!worked) {
                wakeup.await(Math.min(LOOK_NANOS, sender.nanosUntilDue(now)));
            }
        }
    }

    private boolean hasWaitedEnough(long now) {
        long limit = patience.toNanos();
        return !failure.isEmpty()
                && (now - progressNanos > throttledNanos + limit || throttledNanos > THROTTLED_PATIENCES * limit);
    }

    private void report() throws IOException {
        for (HeldBatch batch = finished.poll(); batch != null; batch = finished.poll()) {
            heldBytes -= batch.messages.remaining();
            held.remove(batch);
            if (!batch.refusal.isEmpty()) {
                onRefusal.accept(batch.refusal);
                reportPart(batch);
            } else if (batch.mayLackRows) {
                onAnswer.answeredInPart(batch.id);
                recordOwed(batch);
            } else {
                onAnswer.answered(batch.id);
            }
        }
    }

    private void reportPart(HeldBatch batch) throws IOException {
        if (onPart.isPresent() && !batch.taken.isEmpty()) {
            onPart.get().takenInPart(batch.id, batch.sealed(), batch.taken);
        }
        recordOwed(batch);
    }

    private void recordOwed(HeldBatch batch) throws IOException {
        if (state.isPresent() && !batch.taken.isEmpty() && !batch.owed.isEmpty()) {
            state.get().owe(batch.id, batch.owed);
        }
    }

    @Override
    public void giveUp() throws IOException {
        close(); // it waits for the answers that are on their way
        report();
        for (HeldBatch batch : held) {
            reportPart(batch);
        }
        held.clear();
    }

    @Override
    public void close() {
        if (!isClosed) {
            isClosed = true;
            sender.close();
        }
    }

    private final class HeldBatch implements OwedBatch {
        private final BatchId id;
        private final TenantId tenant;
        private final Signal signal;
        private final ByteBuffer messages;
        private final BitSet taken = new BitSet();

        /// The wanted rows that the backend may lack. A `partial_success` names none, so its whole request stays owed.
        private final BitSet owed = new BitSet();

        /// The rows whose last request has no answer.
        private final BitSet unanswered = new BitSet();

        /// Empty if the backend has taken all rows.
        private String refusal = "";

        private boolean mayLackRows;

        HeldBatch(BatchId id, TenantId tenant, Signal signal, ByteBuffer messages) {
            this.id = id;
            this.tenant = tenant;
            this.signal = signal;
            this.messages = messages;
        }

        @Override
        public BatchId id() {
            return id;
        }

        @Override
        public TenantId tenant() {
            return tenant;
        }

        @Override
        public Signal signal() {
            return signal;
        }

        @Override
        public boolean isOld() {
            return true;
        }

        @Override
        public ByteBuffer sealed() {
            return messages.duplicate();
        }

        @Override
        public BitSet wanted(SealedRows rows) {
            BitSet wanted = new BitSet();
            wanted.set(0, selection.takes(tenant, signal) ? rows.rows() : 0);
            selection.narrow(rows, wanted);
            state.flatMap(known -> known.owedRows(id)).ifPresent(wanted::and);
            owed.or(wanted);
            return wanted;
        }

        @Override
        public void sending(BitSet rows) {
            int both = rows.cardinality() + unanswered.cardinality();
            unanswered.or(rows);
            int resent = both - unanswered.cardinality();
            counted.ifPresent(output -> output.metrics().outputResentRows.labelValues(output.name()).inc(resent));
        }

        @Override
        public void answered(BitSet rows, boolean isTaken) {
            mayLackRows |= hasLastRejected;
            unanswered.andNot(rows);
            if (isTaken && !hasLastRejected) {
                owed.andNot(rows);
            }
            if (hasLastRejectedAll && onPart.isPresent()) {
                refusal = endpoint + " rejects rows of batch " + id + ": " + rejection; // the listener keeps them
            } else if (isTaken) {
                taken.or(rows);
            }
        }

        @Override
        public void finished(BitSet refused, String why) {
            refusedRows += refused.cardinality();
            if (!refused.isEmpty()) {
                refusal = endpoint + " refuses " + refused.cardinality() + " rows of batch " + id + ": " + why;
            }
            finished.add(this);
        }

        @Override
        public void unreadable(String why) {
            refusal = "batch " + id + ": " + why;
            finished.add(this);
        }
    }
}
