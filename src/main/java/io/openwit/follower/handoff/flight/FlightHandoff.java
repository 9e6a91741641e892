package io.openwit.follower.handoff.flight;

import static java.util.Objects.requireNonNull;

import io.openwit.base.deadletter.BatchDeadLetter;
import io.openwit.base.deadletter.BatchDeadLetterStore;
import io.openwit.base.model.BatchId;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.NodeId;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.follower.handoff.DeliveryBacklog;
import io.openwit.follower.handoff.Handoff;
import io.openwit.follower.handoff.HandoffConfig;
import io.openwit.follower.handoff.HandoffProtocol;
import io.openwit.follower.handoff.Recipient;
import io.openwit.follower.handoff.SetAsideResult;
import io.openwit.follower.handoff.flight.NextBatchChooser.Prepared;
import io.openwit.wal.FollowerCursor;
import io.openwit.wal.Frame;
import io.openwit.wire.flight.SenderEpoch;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/// Sends batches to an Arrow Flight endpoint, many of them on one stream. The endpoint knows a batch by its id, so a
/// batch may be sent again at any time.
///
/// | a stream ended with | then its unanswered batches |
/// |---|---|
/// | OK, and `acknowledge: per_stream` | are answered |
/// | UNAVAILABLE, DEADLINE_EXCEEDED, refused credentials | are sent again after a pause; alarm `storage-unreachable` |
/// | silence, or an answer to an unknown batch | the same |
/// | ABORTED | the same with alarm `stale-sender`: the endpoint knows a later start of this node |
/// | any other status | are sent again, each alone |
///
/// [RejectedBatchPolicy] decides what happens to a batch that the endpoint does not take when it is sent alone.
///
/// Owned by the handoff's thread.
public final class FlightHandoff implements HandoffProtocol {
    private static final int MAX_STEP = 256;

    /// New batches that are read for each one that is sent, so that a tenant's batches are found behind the flood of
    /// another tenant.
    private static final int AHEAD_PER_BATCH = 8;

    /// New batches that are read at once. Reading ahead in small pieces would read each part of the WAL many times.
    private static final int MAX_AHEAD = 256;

    /// Fewer unread bytes are no flood. While the endpoint takes them without delay, they are sent in WAL order, which
    /// reads each batch only once.
    private static final long FLOOD_BYTES = 8 << 20;

    /// A batch that no stream takes for this long makes way for batches of other signals.
    private static final long MAX_HELD_NANOS = 1_000_000_000L;

    private final DeliveryBacklog<FlightDelivery> backlog;
    private final RejectedBatchPolicy refusals;
    private final SignalSendQueues lanes;
    private final NextBatchChooser outbox;

    /// New batches to read ahead for those that were sent.
    private int owedAhead;

    /// The handoff to a storage endpoint.
    ///
    /// @param follower of the WAL, with rows; owned by the handoff from now on
    /// @param share the batches that go to this endpoint; the others are passed over
    /// @param letters take the batches that the endpoint refuses
    /// @param sender this node
    /// @param senderEpoch the node's present epoch
    public static Handoff handoff(
            HandoffConfig config,
            FollowerCursor follower,
            Predicate<Frame> share,
            BatchDeadLetterStore letters,
            Executor letterThreads,
            NodeId sender,
            long senderEpoch,
            Clocks clocks,
            RandomGenerator random,
            Telemetry telemetry) {
        Recipient storage = new Recipient.Storage(config.endpoint().toString(), share);
        DeliveryBacklog<FlightDelivery> backlog = new DeliveryBacklog<>(
                follower, storage, config.maxBatches(), letters, letterThreads, clocks, random, telemetry);
        return new Handoff(backlog, new FlightHandoff(config, backlog, new SenderEpoch(sender, senderEpoch)));
    }

    /// @param start the present start of this node
    public FlightHandoff(HandoffConfig config, DeliveryBacklog<FlightDelivery> backlog, SenderEpoch start) {
        this(new FlightConnection(config), backlog, start);
    }

    /// @param connection to the endpoint; owned by this from now on
    FlightHandoff(FlightConnection connection, DeliveryBacklog<FlightDelivery> backlog, SenderEpoch start) {
        this.backlog = backlog;
        refusals = new RejectedBatchPolicy(backlog);
        lanes = new SignalSendQueues(connection, backlog, refusals, start.sender());
        outbox = new NextBatchChooser(backlog, new FlightMessageEncoder(connection.config), start, lanes, refusals);
    }

    @Override
    public boolean hear(long now) {
        boolean heard = lanes.hear(now);
        lanes.checkSilence(now);
        return heard;
    }

    @Override
    public boolean send(long now) throws IOException {
        boolean worked;
        try {
            worked = sendPrepared(now);
        } finally {
            lanes.flush();
        }
        if (!backlog.window.full()) {
            refusals.blockedBy(null);
        } else if (outbox.prepared() == null && lanes.areIdle()) {
            refusals.blockedBy(backlog.window.oldest());
        }
        return worked;
    }

    private boolean sendPrepared(long now) throws IOException {
        boolean worked = false;
        for (int i = 0; i < MAX_STEP; i++) {
            Prepared next = outbox.prepare(now);
            if (next == null) {
                break;
            }
            SignalSendQueue lane = next.lane();
            if (lane.taking() == null && lane.mayOpen(now)) {
                lanes.open(lane, now);
            }
            boolean hasRoom = lanes.haveRoom(next.bytes());
            BatchStream stream = hasRoom ? lane.taking() : null;
            if (stream != null) {
                outbox.sent();
                lanes.send(stream, next.delivery(), next.messages(), next.bytes(), now);
                owedAhead = Math.min(MAX_AHEAD, owedAhead + AHEAD_PER_BATCH);
                if (owedAhead >= MAX_AHEAD && isFlooded()) {
                    owedAhead = 0;
                    outbox.lookAhead(MAX_AHEAD, now);
                }
            } else if (lane.backingOff(now) || now - next.sinceNanos() > MAX_HELD_NANOS) {
                outbox.putBack();
            } else {
                lanes.askForAnswers(lane, now);
                // A stream is often not ready for a moment, while gRPC writes its buffer to the socket.
                if (!hasRoom || isFlooded() || now - next.sinceNanos() >= Handoff.LOOK_NANOS) {
                    outbox.lookAhead(MAX_AHEAD, now);
                }
                return worked;
            }
            worked = true;
        }
        if (outbox.prepared() == null) {
            lanes.forEach(lane -> lanes.askForAnswers(lane, now));
        }
        boolean passedOver = outbox.takePassedOver();
        return worked || passedOver;
    }

    private boolean isFlooded() {
        return backlog.follower.unreadBytes() > FLOOD_BYTES;
    }

    @Override
    public boolean hasNews() {
        return lanes.hasNews();
    }

    @Override
    public boolean isBusy() {
        return isCongested() || lanes.haveWaiting();
    }

    @Override
    public boolean isCongested() {
        return outbox.prepared() != null;
    }

    @Override
    public long nanosUntilDue(long now) {
        long wait = Long.MAX_VALUE;
        for (SignalSendQueue lane : lanes) {
            // A batch that waits for the writer of the letters holds up its lane, and that writer sends news.
            FlightDelivery due = lane.firstDue(now);
            if (due == null || due.history.finalRefusal == null || backlog.letters.hasRoom()) {
                wait = Math.min(wait, lane.nanosUntilDue(now));
            }
        }
        return wait;
    }

    @Override
    public long firstWaitingBytes() {
        Prepared next = outbox.prepared();
        long first = next == null ? Long.MAX_VALUE : next.delivery().position.bytes();
        for (SignalSendQueue lane : lanes) {
            first = Math.min(first, lane.firstReadyBytes());
        }
        return first;
    }

    @Override
    public void committed() {
        outbox.committed();
    }

    @Override
    public void setAside(Frame frame, CompletableFuture<SetAsideResult> result) throws IOException {
        FlightDelivery delivery = recall(frame.id());
        if (!(delivery.state() instanceof FlightDelivery.Waiting waiting)) {
            result.complete(SetAsideResult.LEAVING);
            return;
        }
        String why = SetAsideResult.reason(delivery.history.finalRefusal);
        outbox.giveUp(waiting.lane(), delivery, frame, BatchDeadLetter.SET_ASIDE, why, result);
    }

    @Override
    public void drop(BatchId batch) {
        FlightDelivery delivery = recall(batch);
        refusals.settle(delivery);
        ((FlightDelivery.Waiting) delivery.state()).lane().take(delivery, new FlightDelivery.Skipped());
    }

    /// Lets a batch wait in its lane again, unless it is being written to the dead letters.
    private FlightDelivery recall(BatchId batch) {
        FlightDelivery delivery = requireNonNull(backlog.window.find(batch));
        outbox.putBack();
        if (delivery.state() instanceof FlightDelivery.InFlight) {
            lanes.recall(delivery);
        }
        return delivery;
    }

    @Override
    public void close() {
        lanes.close();
    }
}
