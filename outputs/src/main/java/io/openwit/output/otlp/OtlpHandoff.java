package io.openwit.output.otlp;

import static java.util.Objects.requireNonNull;

import io.openwit.columnar.read.DecodedBatchRows;
import io.openwit.deadletter.BatchDeadLetter;
import io.openwit.handoff.DeadLetterMoveResult;
import io.openwit.handoff.Handoff;
import io.openwit.handoff.HandoffDeliveryContext;
import io.openwit.handoff.HandoffProtocol;
import io.openwit.handoff.HandoffRecipient;
import io.openwit.handoff.SelectedRows;
import io.openwit.handoff.select.RowChoice;
import io.openwit.handoff.sent.SentNote;
import io.openwit.model.BatchId;
import io.openwit.model.Clocks;
import io.openwit.model.Deadline;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import io.openwit.wal.Frame;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Gives the batches of the WAL to an [OtlpSender], and records their progress. The rows that the backend rejects
/// with an error become one dead letter for each batch.
///
/// If a `partial_success` rejects a whole request, its batches become a gap. The cause is often a quota, which would
/// soon fill the dead letters and then throttle clients. A batch that gets a dead letter anyway has these rows in it.
///
/// Owned by the handoff's thread.
///
/// Design note: rejected rows become dead letters at once, because after an outage Loki and Mimir rightly reject old
/// rows, and fresh rows wait behind them. These dead letters are not retried automatically, because each attempt may
/// store a part twice.
public final class OtlpHandoff implements HandoffProtocol {
    private static final Logger LOG = Logger.getLogger(OtlpHandoff.class.getName());

    /// New batches and their bytes that are read at once. Their rows are read again when a request needs them.
    private static final int MAX_AHEAD = 1024;

    private static final long MAX_AHEAD_BYTES = 4 << 20;

    /// While the dead letters have no room, one batch with rejected rows is sent again in this time.
    private static final long POSTPONED_NANOS = 1_000_000_000L;

    private final HandoffDeliveryContext<OtlpDelivery> context;
    private final HandoffRecipient recipient;
    private final OutputProgressFile progress;
    private final Clocks clocks;
    private final Telemetry telemetry;
    private final OutputTelemetry outputTelemetry;
    private final OtlpSender sender;

    private final ArrayDeque<Rejection> rejections = new ArrayDeque<>();
    private final SequencedSet<OtlpDelivery> postponed = new LinkedHashSet<>();

    /// Batches of the window whose dead letter could not be kept.
    private int rejectedBatches;

    /// What the sent record says of the rows of the last reply; empty if the backend has none of them. The sender tells
    /// its batches directly after the reply.
    private Optional<SentNote.Kind> lastNote = Optional.empty();

    private final Deadline nextPostponed;
    private final Deadline nextReadAhead;

    /// A batch whose dead letter is yet to be written.
    ///
    /// @param stage as in [BatchDeadLetter]
    private record Rejection(OtlpDelivery delivery, String stage, String why) {}

    /// @param client to the endpoint; owned by this from now on, like `progress`
    public OtlpHandoff(OtlpBackendConfig endpoint, OtlpClient client, OutputRateLimit rateLimit, OtlpRequestPool pool,
            HandoffDeliveryContext<OtlpDelivery> context, OutputProgressFile progress) {
        this.context = context;
        this.progress = progress;
        clocks = context.clocks;
        telemetry = context.telemetry;
        recipient = context.recipient;
        outputTelemetry = new OutputTelemetry(context, endpoint.separatesTenants());
        long now = clocks.monotonicNanos();
        nextPostponed = new Deadline(now);
        nextReadAhead = new Deadline(now);
        OtlpSender.Observer observer = (signal, rows, bytes) -> {
            writeProgress(clocks.monotonicNanos()); // before the request leaves, so that a kill cannot hide it
            return outputTelemetry.began(signal, rows, bytes).andThen(reply -> lastNote = noteOn(reply, rows.rows()));
        };
        sender = new OtlpSender(
                endpoint, client, rateLimit, pool, OtlpSender.MAX_REJECTED_IN_A_ROW, observer, context.random,
                context::wakeHandoff, now);
        progress.forgetBefore(context.follower.durable());
    }

    private static Optional<SentNote.Kind> noteOn(BackendRequestOutcome reply, int rows) {
        return reply instanceof BackendRequestOutcome.Taken(long rejected, _) && rejected < rows
                ? Optional.of(rejected > 0 ? SentNote.Kind.REJECTED : SentNote.Kind.TAKEN)
                : Optional.empty();
    }

    @Override
    public boolean pollAnswers(long now) {
        boolean hasProgress = sender.pollReplies(now);
        writeProgress(now);
        outputTelemetry.update(sender, context.window.full(), now);
        return hasProgress;
    }

    /// The sent record comes first, because rows that the progress shows as taken are not noted again after a kill.
    private void writeProgress(long now) {
        context.sent().write();
        progress.write(now);
    }

    @Override
    public boolean send(long now) throws IOException {
        boolean worked = writeDeadLetters();
        if (!postponed.isEmpty() && nextPostponed.renewIfDue(now, POSTPONED_NANOS)) {
            begin(postponed.getFirst(), now);
        }
        // While rows wait, reading on only finds work for other queues, and moves the cursor away from these rows.
        if (!sender.isBusy() || nextReadAhead.isDue(now)) {
            nextReadAhead.set(now, Handoff.CONGESTED_POLL_NANOS);
            worked |= readAhead(now);
        }
        worked |= sender.send(now);
        outputTelemetry.update(sender, context.window.full(), now);
        return worked;
    }

    private boolean readAhead(long now) throws IOException {
        long bytes = 0;
        for (int i = 0; i < MAX_AHEAD && bytes < MAX_AHEAD_BYTES; i++) {
            Frame frame = context.next();
            if (frame == null) {
                break;
            }
            bytes += frame.end().bytes() - frame.position().bytes();
            OtlpDelivery delivery = context.enter(frame, OtlpDelivery::new);
            if (delivery != null && progress.isDone(delivery)) {
                end(delivery);
            } else if (delivery != null) {
                begin(delivery, now);
            }
        }
        return bytes > 0;
    }

    private void begin(OtlpDelivery delivery, long now) {
        InFlightOtlpBatch inFlightBatch = new WalBatch(delivery);
        sender.add(inFlightBatch, now);
        delivery.state = new OtlpDelivery.Sending(inFlightBatch);
        postponed.remove(delivery);
    }

    private void end(OtlpDelivery delivery) {
        progress.done(delivery);
        leave(delivery, new OtlpDelivery.Done());
    }

    private void leave(OtlpDelivery delivery, OtlpDelivery.State last) {
        delivery.leave(last);
        postponed.remove(delivery);
        if (delivery.isRejected && --rejectedBatches == 0) {
            telemetry.alarms().clear(Alarm.BATCH_REFUSED, recipient.subject());
        }
        context.window.slide();
    }

    /// Reads a batch again.
    ///
    /// @return null if it was damaged in the WAL meanwhile, which ends its delivery. The WAL has raised an alarm
    private @Nullable Frame read(OtlpDelivery delivery) throws IOException {
        Frame frame = context.reader.reread(delivery);
        if (frame == null) {
            LOG.warning("batch was damaged in the WAL before it was sent: batch=" + delivery.id + " position="
                    + delivery.position + " output=" + recipient.subject());
            end(delivery);
        }
        return frame;
    }

    // --- dead letters

    private boolean writeDeadLetters() throws IOException {
        boolean worked = false;
        while (!rejections.isEmpty() && context.deadLetters.hasRoom()) {
            Rejection next = rejections.getFirst();
            Frame frame = next.delivery.isDone() ? null : read(next.delivery);
            if (frame != null) {
                writeDeadLetter(next, frame, new CompletableFuture<>());
            }
            rejections.removeFirst();
            worked = true;
        }
        return worked;
    }

    /// The dead letter has all selected rows that the backend has not taken.
    private void writeDeadLetter(Rejection rejection, Frame frame, CompletableFuture<DeadLetterMoveResult> result)
            throws IOException {
        OtlpDelivery delivery = rejection.delivery;
        BitSet undelivered = frame.newRowBits();
        progress.removeTaken(delivery, undelivered);
        SelectedRows rows = context.reader.forDeadLetter(frame, undelivered, context.selectionOf(delivery));
        if (rows.count() == 0) {
            end(delivery);
            result.complete(new DeadLetterMoveResult.Done());
            return;
        }
        delivery.leave(new OtlpDelivery.Leaving());
        postponed.remove(delivery);
        context.writeDeadLetter(frame, rows, rejection.stage, rejection.why, 0, (whyNot, now) -> {
            if (whyNot.isEmpty()) {
                context.sent().note(SentNote.Kind.REJECTED, delivery, undelivered);
                nextPostponed.makeDue(now);
                end(delivery);
                result.complete(new DeadLetterMoveResult.Done());
            } else {
                postpone(rejection, whyNot, now);
                result.complete(new DeadLetterMoveResult.Refused(whyNot));
            }
        });
    }

    private void postpone(Rejection rejection, String whyNot, long now) {
        OtlpDelivery delivery = rejection.delivery;
        delivery.state = new OtlpDelivery.Postponed();
        if (postponed.isEmpty()) {
            nextPostponed.set(now, POSTPONED_NANOS);
        }
        postponed.add(delivery);
        rejectedBatches += delivery.isRejected ? 0 : 1;
        delivery.isRejected = true;
        telemetry.alarms().raise(Alarm.BATCH_REFUSED, recipient.subject(), recipient + " rejects rows of batch "
                + delivery.id + ": " + rejection.why + "; they stay in the WAL and are sent again, " + whyNot
                + "; " + recipient.howToSetAside(delivery.id) + ". Batches that wait like this: " + rejectedBatches);
    }

    @Override
    public void setAside(Frame frame, CompletableFuture<DeadLetterMoveResult> result) throws IOException {
        OtlpDelivery delivery = requireNonNull(context.window.find(frame.id()));
        if (delivery.state instanceof OtlpDelivery.Leaving) {
            result.complete(DeadLetterMoveResult.LEAVING);
        } else {
            writeDeadLetter(new Rejection(delivery, BatchDeadLetter.SET_ASIDE, DeadLetterMoveResult.reason(null)),
                    frame,
                    result);
        }
    }

    @Override
    public void drop(BatchId batch) {
        // The batch is not noted as done: a crash before the position is forced cancels the gap, and it is undelivered
        // again.
        leave(requireNonNull(context.window.find(batch)), new OtlpDelivery.Done());
        sender.onBatchDropped();
    }

    // --- state

    @Override
    public boolean hasPendingEvents() {
        return sender.hasPendingEvents();
    }

    @Override
    public boolean isBusy() {
        return sender.isBusy() || !rejections.isEmpty();
    }

    /// Rows that wait make larger requests, so new batches can wait for the next reply too.
    @Override
    public boolean isCongested() {
        return sender.isBusy();
    }

    @Override
    public boolean waitsForPool() {
        return sender.waitsForPool();
    }

    @Override
    public long nanosUntilDue(long now) {
        return rejections.isEmpty() || !context.deadLetters.hasRoom() ? sender.nanosUntilDue(now) : 0;
    }

    @Override
    public long firstWaitingBytes() {
        return sender.waiting()
                .mapToLong(batch -> ((WalBatch) batch).delivery.position.bytes())
                .min()
                .orElse(Long.MAX_VALUE);
    }

    @Override
    public void committed() {
        progress.forgetBefore(context.follower.durable());
    }

    @Override
    public void beginStop(long untilNanos) {
        sender.beginStop(untilNanos);
    }

    @Override
    public void close() {
        sender.close(clocks.monotonicNanos());
        writeProgress(clocks.monotonicNanos());
        progress.close();
    }

    /// A batch of the WAL for the sender.
    private final class WalBatch extends InFlightOtlpBatch {
        private final OtlpDelivery delivery;

        /// The rows that are no duplicates; set from [#sealed] until [#wanted].
        private @Nullable BitSet unique;

        private @Nullable RowChoice choice;

        /// The rows in requests that a `partial_success` has rejected whole.
        private int rejectedRows;

        WalBatch(OtlpDelivery delivery) {
            super(delivery.id, delivery.origin, delivery.tenant, delivery.signal);
            this.delivery = delivery;
        }

        @Override
        long oldestNanos() {
            return delivery.oldestNanos;
        }

        @Override
        long newestNanos() {
            return delivery.newestNanos;
        }

        @Override
        int sealedBytes() {
            return delivery.frameBytes;
        }

        @Override
        @Nullable
        ByteBuffer sealed() throws IOException {
            Frame frame = read(delivery);
            if (frame == null) {
                return null;
            }
            unique = choice == null ? frame.newRowBits() : null;
            return frame.lentRows();
        }

        @Override
        BitSet wanted(DecodedBatchRows rows) {
            return wanted(context.selectionOf(delivery).choose(rows, requireNonNull(unique)));
        }

        @Override
        Optional<BitSet> wantedUnopened() {
            return recipient.selection().inspectsRows(signal)
                    ? Optional.empty()
                    : Optional.of(wanted(RowChoice.of(requireNonNull(unique))));
        }

        private BitSet wanted(RowChoice made) {
            unique = null;
            choice = made;
            if (!delivery.isRejected) {
                recipient.countLeftOut(delivery.signal, made.leftOut());
            }
            progress.removeTaken(delivery, made.rows());
            return made.rows();
        }

        @Override
        DecodedBatchRows outgoing(DecodedBatchRows rows) {
            return requireNonNull(choice).outgoing(rows);
        }

        @Override
        void sending(BitSet rows) {
            outputTelemetry.resent(progress.sending(delivery, rows));
        }

        @Override
        void answered(BitSet rows, boolean isTaken) {
            boolean isRejectedWhole = isTaken && lastNote.isEmpty();
            rejectedRows += isRejectedWhole ? rows.cardinality() : 0;
            progress.answered(delivery, rows, isTaken && !isRejectedWhole);
            lastNote.ifPresent(kind -> context.sent().note(kind, delivery, rows));
        }

        @Override
        void finished(int refused, String why) {
            if (refused > 0) {
                giveUp(BatchDeadLetter.TRANSFER, why);
            } else if (rejectedRows > 0) {
                recipient.count(signal, HandoffRecipient.Result.REFUSED, rejectedRows);
                // The batch is not noted as done, because its gap is recorded only when the position passes it.
                leave(delivery, new OtlpDelivery.LeftAsGap());
            } else {
                context.deadLetters.withdraw(delivery.id);
                telemetry.followed(context.follower.name(), delivery.id, delivery.arrivalNanos);
                end(delivery);
            }
        }

        @Override
        void unreadable(String why) {
            giveUp(BatchDeadLetter.READ, why);
        }

        private void giveUp(String stage, String why) {
            delivery.leave(new OtlpDelivery.Leaving());
            rejections.add(new Rejection(delivery, stage, why));
        }
    }
}
