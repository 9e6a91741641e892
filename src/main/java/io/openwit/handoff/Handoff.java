package io.openwit.handoff;

import io.openwit.deadletter.BatchLetters;
import io.openwit.handoff.Outbox.Prepared;
import io.openwit.model.Backoff;
import io.openwit.model.BatchId;
import io.openwit.model.Clocks;
import io.openwit.model.NodeId;
import io.openwit.model.Pace;
import io.openwit.model.Stepper;
import io.openwit.model.TenantId;
import io.openwit.model.Wakeup;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import io.openwit.wal.Follower;
import io.openwit.wal.Frame;
import java.io.IOException;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/// Follows the WAL and sends every batch to an Arrow Flight endpoint until the endpoint has answered it.
///
/// The *window* holds each batch from the oldest unanswered one to the last that was read, in WAL order, at most
/// [#MAX_WINDOW]. Many batches are in flight, bounded by their bytes, and are answered in any order. The follower's
/// durable position is the end of the prefix that is answered. When a stream breaks, the batches that were in flight on
/// it are read from the WAL and sent again.
///
/// | a stream ended with | then its unanswered batches |
/// |---|---|
/// | OK, and `acknowledge: per_stream` | are answered |
/// | UNAVAILABLE, DEADLINE_EXCEEDED, refused credentials | are sent again after a pause; alarm `storage-unreachable` |
/// | silence, or an answer to an unknown batch | the same |
/// | ABORTED | the same with alarm `stale-sender`: the endpoint knows a later start of this node |
/// | any other status | are sent again, each alone |
///
/// [Refusals] decides what happens to a batch that the endpoint does not take when it is sent alone.
///
/// Owned by the thread that steps it, except for [#storedBytes], [#sentBytes] and [#setAside].
public final class Handoff implements Stepper, AutoCloseable {
    /// The largest number of batches from the oldest unanswered one to the last that was read. Storage must remember
    /// the ids of so many.
    public static final int MAX_WINDOW = 65_536;

    private static final int MAX_STEP = 256;

    /// New batches that are read for each one that is sent, so that a tenant's batches are found behind the flood of
    /// another tenant.
    private static final int AHEAD_PER_BATCH = 8;

    /// New batches that are read at once. Reading ahead in small pieces would read each part of the WAL many times.
    private static final int MAX_AHEAD = 256;

    /// Fewer unread bytes are no flood. While the endpoint takes them without delay, they are sent in WAL order, which
    /// reads each batch only once.
    private static final long FLOOD_BYTES = 8 << 20;

    private static final int BATCHES_PER_COMMIT = 1_000;
    private static final long COMMIT_NANOS = 200_000_000L;

    /// A batch that no stream takes for this long makes way for batches of other signals.
    private static final long MAX_HELD_NANOS = 1_000_000_000L;

    /// The longest wait for news while there are more batches than may be sent.
    private static final long LOOK_NANOS = 20_000_000L;

    /// Without a backlog, each round takes the batches and the answers of this time.
    private static final Duration GATHER = Duration.ofMillis(20);

    private final Follower follower;
    private final Refusals refusals;
    private final Clocks clocks;
    private final Telemetry telemetry;
    private final String endpoint;
    private final BatchReader reader;

    private final Wakeup wakeup = new Wakeup();
    private final Pace pace;
    private final DeliveryWindow window;
    private final Lanes lanes;
    private final RandomGenerator random;
    private final LetterWriter letterWriter;
    private final Outbox outbox;
    private final Queue<Request> requests = new ConcurrentLinkedQueue<>();

    /// New batches to read ahead for those that were sent.
    private int owedAhead;

    private int readFailures;
    private long readRetryAtNanos;
    private long committed;
    private long nextCommitNanos;
    private volatile long storedBytes;
    private volatile long sentBytes;

    /// An operator's request to move a batch to the dead letters.
    ///
    /// @param maySetAside whether the tenant's batches may be moved
    private record Request(BatchId batch, Predicate<TenantId> maySetAside, CompletableFuture<SetAside> result) {}

    /// @param follower of the WAL, with rows; owned by this from now on
    /// @param share the batches that go to this endpoint; the others are passed over
    /// @param letters take the batches that the endpoint refuses
    /// @param letterThreads write the letters, which waits for the disk several times
    /// @param sender this node
    /// @param senderEpoch the node's present epoch
    public Handoff(
            HandoffConfig config,
            Follower follower,
            Predicate<Frame> share,
            BatchLetters letters,
            Executor letterThreads,
            NodeId sender,
            long senderEpoch,
            Clocks clocks,
            RandomGenerator random,
            Telemetry telemetry) {
        this(
                config,
                new FlightConnection(config),
                follower,
                share,
                letters,
                letterThreads,
                sender,
                senderEpoch,
                clocks,
                random,
                telemetry);
    }

    /// @param connection to the endpoint; owned by this from now on
    Handoff(
            HandoffConfig config,
            FlightConnection connection,
            Follower follower,
            Predicate<Frame> share,
            BatchLetters letters,
            Executor letterThreads,
            NodeId sender,
            long senderEpoch,
            Clocks clocks,
            RandomGenerator random,
            Telemetry telemetry) {
        this.follower = follower;
        this.clocks = clocks;
        this.telemetry = telemetry;
        endpoint = config.endpoint().toString();
        window = new DeliveryWindow(config.maxBatches(), follower);
        refusals = new Refusals(config, letters, clocks, random, telemetry);
        long now = clocks.monotonicNanos();
        lanes = new Lanes(
                config, connection, window, refusals, sender, follower.name(), now, random, telemetry, this::news);
        this.random = random;
        readRetryAtNanos = now;
        nextCommitNanos = now;
        pace = new Pace(GATHER, now);
        reader = new BatchReader(
                follower, sender, senderEpoch, new SentRows(config.compression(), config.inside()));
        letterWriter = new LetterWriter(refusals, window, lanes, letterThreads, this::news);
        outbox = new Outbox(share, reader, window, lanes, refusals, letterWriter, endpoint, telemetry);
        storedBytes = reader.readTo().bytes();
        sentBytes = storedBytes;
    }

    /// The position up to which the endpoint has answered everything, and that is forced; in bytes since the WAL began.
    /// Thread-safe.
    public long storedBytes() {
        return storedBytes;
    }

    /// The position up to which everything was sent at least once, in bytes since the WAL began. Thread-safe.
    public long sentBytes() {
        return sentBytes;
    }

    /// Moves a batch that waits for the endpoint to the dead letters. Thread-safe.
    ///
    /// @param maySetAside tells whether the tenant's batches may be moved; a batch of another tenant counts as unknown
    /// @return completes when the handoff's thread has done it
    public CompletableFuture<SetAside> setAside(BatchId batch, Predicate<TenantId> maySetAside) {
        CompletableFuture<SetAside> result = new CompletableFuture<>();
        requests.add(new Request(batch, maySetAside, result));
        news();
        return result;
    }

    @Override
    public boolean step() {
        long now = clocks.monotonicNanos();
        boolean worked = lanes.hear(now);
        lanes.checkSilence(now);
        worked |= letterWriter.hear(now);
        try {
            worked |= serveRequests(now);
            worked |= send(now);
            lanes.flush(); // before the commit, which waits for the disk
            commit(now);
            if (readFailures > 0) {
                readFailures = 0;
                telemetry.alarms().clear(Alarm.HANDOFF_CANNOT_READ, endpoint);
            }
        } catch (IOException e) {
            readRetryAtNanos = now + Backoff.USUAL.randomPauseNanos(readFailures++, random);
            telemetry.alarms().raise(Alarm.HANDOFF_CANNOT_READ, endpoint, "the handoff to " + endpoint
                    + " cannot read the WAL, or force its position: " + e.getMessage());
        } finally {
            lanes.flush();
        }
        if (!window.full()) {
            refusals.blockedBy(null);
        } else if (outbox.prepared() == null && lanes.areIdle()) {
            refusals.blockedBy(window.oldest());
        }
        publishSent();
        return worked && !isCaughtUp();
    }

    @Override
    public void awaitWork(long maxNanos) {
        long now = clocks.monotonicNanos();
        if (isCaughtUp() && pace.rest(now, maxNanos)) {
            return;
        }
        if (lanes.hasNews() || !requests.isEmpty() || letterWriter.hasNews()) {
            return;
        }
        long wait = maxNanos;
        if (window.done() > committed) {
            wait = Math.min(wait, Math.max(0, nextCommitNanos - now));
        }
        if (now - readRetryAtNanos < 0) {
            wakeup.await(Math.min(wait, readRetryAtNanos - now));
        } else if (outbox.prepared() != null || !reader.caughtUp()) {
            // There are more batches than may be sent now. The endpoint will have news, or a pause will end.
            wakeup.await(Math.min(wait, LOOK_NANOS));
        } else {
            for (Lane lane : lanes) {
                wait = Math.min(wait, lane.nanosUntilDue(now));
            }
            follower.awaitMore(wait);
        }
    }

    /// Ends the streams without waiting for answers. The next start sends the unanswered batches again.
    ///
    /// Call this when no thread steps any more.
    @Override
    public void close() throws IOException {
        for (Request request = requests.poll(); request != null; request = requests.poll()) {
            request.result.complete(new SetAside.Refused("as the node is stopping"));
        }
        lanes.close();
        reader.close();
        if (window.done() > committed) {
            follower.commit();
        }
    }

    /// Whether every batch of the WAL was sent, and no operator waits.
    private boolean isCaughtUp() {
        return outbox.prepared() == null && reader.caughtUp() && !lanes.haveWaiting() && requests.isEmpty();
    }

    /// Called by gRPC's threads.
    private void news() {
        wakeup.wake();
        follower.wake();
    }

    private boolean send(long now) throws IOException {
        boolean worked = false;
        for (int i = 0; i < MAX_STEP; i++) {
            Prepared next = now - readRetryAtNanos < 0 ? outbox.prepared() : outbox.prepare(now);
            if (next == null) {
                break;
            }
            Lane lane = next.lane();
            if (lane.taking() == null && lane.mayOpen(now)) {
                lanes.open(lane, now);
            }
            boolean hasRoom = lanes.haveRoom(next.bytes());
            BatchStream stream = hasRoom ? lane.taking() : null;
            if (stream != null) {
                outbox.sent();
                pace.worked(now);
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
                if (!hasRoom || isFlooded() || now - next.sinceNanos() >= LOOK_NANOS) {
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
        return follower.unreadBytes() > FLOOD_BYTES;
    }

    private boolean serveRequests(long now) throws IOException {
        Request request = requests.poll();
        if (request == null) {
            return false;
        }
        try {
            setAside(request, now);
        } catch (IOException e) {
            request.result.complete(new SetAside.Refused("as the WAL cannot be read"));
            throw e;
        }
        return true;
    }

    private void setAside(Request request, long now) throws IOException {
        outbox.putBack();
        Delivery delivery = window.find(request.batch.toString());
        Frame frame = delivery == null || delivery.isDone() ? null : reader.again(delivery);
        if (delivery == null || frame == null || !request.maySetAside.test(frame.header().tenant())) {
            request.result.complete(new SetAside.NotWaiting());
            return;
        }
        if (delivery.state() instanceof Delivery.InFlight) {
            lanes.recall(delivery);
        }
        if (!(delivery.state() instanceof Delivery.Waiting waiting)) {
            request.result.complete(new SetAside.Refused("as it is being written to the dead letters already"));
            return;
        }
        String refusal = delivery.history.finalRefusal();
        String why = "set aside by an operator" + (refusal == null ? "" : ": " + refusal);
        letterWriter.write(
                waiting.lane(), delivery, frame, Refusals.SET_ASIDE, why, reader.stream(frame), request.result);
    }

    private void commit(long now) throws IOException {
        long uncommitted = window.done() - committed;
        if (uncommitted == 0 || (uncommitted < BATCHES_PER_COMMIT && now - nextCommitNanos < 0)) {
            return;
        }
        nextCommitNanos = now + COMMIT_NANOS;
        follower.commit();
        committed = window.done();
        reader.settled(window.lastStored());
        storedBytes = follower.durable().bytes();
        telemetry.metrics().followerLagBytes.labelValues(follower.name()).set(follower.lagBytes());
    }

    private void publishSent() {
        long sent = reader.readTo().bytes();
        Prepared next = outbox.prepared();
        if (next != null) {
            sent = Math.min(sent, next.delivery().position.bytes());
        }
        for (Lane lane : lanes) {
            sent = Math.min(sent, lane.firstReadyBytes());
        }
        // A batch that was sent once counts as sent, even if it has to be sent again.
        sentBytes = Math.max(sentBytes, sent);
    }
}
