package io.openwit.output.otlp;

import io.openwit.model.BatchId;
import io.openwit.model.Deadline;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.output.otlp.OtlpRequestRowIndices.Piece;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedCollection;
import java.util.SequencedMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Sends the rows of batches to an OTLP backend until it has taken or rejected each. A request holds rows of any number
/// of batches, and a batch may need several requests.
///
/// | the [BackendRequestOutcome] | then the rows of the request |
/// |---|---|
/// | `Taken` | are done, also with a `partial_success` |
/// | `Failed` | are sent again after a pause of their [OutputRowQueue], before any younger rows |
/// | `Failed` and throttled | the same, in requests that the queue's [ThrottledRequestRowLimit] may make smaller |
/// | `TooLarge` or `Invalid` | are sent again in two halves; a single row is rejected |
///
/// For exceptions to the last case, see [BackendMisconfigurationProbe] and [BackendAgeLimit].
/// The [OutputRateLimit] applies to all requests, also to those that are sent again.
///
/// The halving sends good rows several times, and counts against a backend's rate. A failing queue sends one request at
/// a time, and so do a restore, a replay and a redrive of logs. If the requests of several queues hang, they can use up
/// `max_in_flight_bytes`, and the other queues wait until the timeout.
///
/// Times are those of the monotonic clock. Owned by one thread, except for [#beginStop].
///
/// Design note: the bytes of a failed request are not kept. They would take memory for the whole outage, and the WAL
/// has the rows.
final class OtlpSender implements AutoCloseable {
    /// After this many rejected rows in a row, the backend probably rejects all. One random row then decides for each
    /// batch of a rejected request, because halving it to the end takes two requests for each row.
    static final int MAX_REJECTED_IN_A_ROW = 256;

    private static final int MAX_IN_FLIGHT = 32;

    /// A queue may have this many requests in flight, or as many of the default size as `max_in_flight_bytes` holds.
    private static final int MIN_IN_FLIGHT_OF_QUEUE = 4;

    private static final int REQUESTS_PER_STEP = 8;

    /// All failing queues together have so many requests in flight, and send one in [#PROBE_NANOS].
    private static final int MAX_PROBES = 8;

    private static final long PROBE_NANOS = 50_000_000L;

    /// A request is overdue after this part of its timeout.
    private static final int OVERDUE_SHARE = 3;

    /// Queues without rows that are remembered, for their pauses and their rejections.
    private static final int MAX_IDLE_QUEUES = 1024;

    /// Requests in flight at the end get at least this long for their replies, which spares the backend duplicates.
    private static final long CLOSE_NANOS = 5_000_000_000L;

    private static final long CLOSE_POLL_NANOS = 20_000_000L;

    private final OtlpBackendConfig endpoint;
    private final OtlpClient client;
    private final OutputRateLimit.Pacer pacer;
    private final int maxRejectedInARow;
    private final Observer observer;
    private final RandomGenerator random;
    private final Runnable wakeHandoff;
    private final boolean separatesTenants;
    private final OtlpRequestFiller filler = new OtlpRequestFiller();
    private final OtlpRequestPreparer preparer;
    private final RequestCompressor compressor;
    private final OutputRequestSizeLimit limit;
    private final int maxInFlightOfQueue;
    private final BlockingQueue<Ended> ended = new LinkedBlockingQueue<>();

    /// The queues with rows, in the order of their turns.
    private final SequencedMap<OutputRowQueue.Key, OutputRowQueue> active = new LinkedHashMap<>();

    private final SequencedMap<OutputRowQueue.Key, OutputRowQueue> idle = new LinkedHashMap<>();

    /// The queues that the backend does not serve, the latest failure last.
    private final SequencedMap<OutputRowQueue.Key, Trouble> troubles = new LinkedHashMap<>();

    /// The oldest first.
    private final List<Request> inFlight = new ArrayList<>();

    /// Whether a batch was dropped since the backend last worked. A queue without rows then keeps its trouble.
    private boolean hasDropped;

    private long inFlightBatches;
    private long inFlightBytes;
    private int probes;
    private final Deadline nextProbe;
    private long lastNanos;
    private long tooOldNanos = Long.MIN_VALUE;

    /// The time that [#beginStop] has set; null before that.
    private volatile @Nullable Long stopNanos;

    /// Is told of each request, on the sender's thread.
    interface Observer {
        /// @return is told of the reply
        Consumer<BackendRequestOutcome> began(Signal signal, OtlpRequestRowIndices rows, int bytes);
    }

    /// Why a queue stands still.
    ///
    /// @param batch the oldest one of the request that has failed
    record Trouble(OutputRowQueue.Key queue, BatchId batch, String why) {}

    private record Request(
            OutputRowQueue queue, OtlpRequestRowIndices rows, int bytes, boolean isProbe, long sentAtNanos,
            Consumer<BackendRequestOutcome> observer) {}

    /// @param toEmptyRequest the reply in the [BackendMisconfigurationProbe] that `reply` has caused; null before that
    private record Ended(Request request, BackendRequestOutcome reply,
            @Nullable BackendRequestOutcome toEmptyRequest) {}

    /// @param client owned by this from now on
    /// @param maxRejectedInARow as [#MAX_REJECTED_IN_A_ROW]
    /// @param wakeHandoff called by other threads when a request has ended, or is prepared
    OtlpSender(
            OtlpBackendConfig endpoint,
            OtlpClient client,
            OutputRateLimit rateLimit,
            OtlpRequestPool pool,
            int maxRejectedInARow,
            Observer observer,
            RandomGenerator random,
            Runnable wakeHandoff,
            long now) {
        this.endpoint = endpoint;
        this.client = client;
        this.maxRejectedInARow = maxRejectedInARow;
        this.observer = observer;
        this.random = random;
        this.wakeHandoff = wakeHandoff;
        pacer = rateLimit.newPacer();
        separatesTenants = endpoint.separatesTenants();
        preparer = new OtlpRequestPreparer(pool, endpoint, filler, wakeHandoff);
        compressor = new RequestCompressor(endpoint.maxRequestBytes());
        maxInFlightOfQueue = Math.clamp(endpoint.maxInFlightBytes() / OtlpBackendConfig.DEFAULT_MAX_REQUEST_BYTES,
                MIN_IN_FLIGHT_OF_QUEUE, MAX_IN_FLIGHT);
        limit = new OutputRequestSizeLimit(endpoint.maxRequestBytes(), now);
        nextProbe = new Deadline(now);
        lastNanos = now;
    }

    /// Adds a batch behind all others.
    void add(InFlightOtlpBatch batch, long now) {
        OutputRowQueue.Key key =
                new OutputRowQueue.Key(separatesTenants ? batch.tenant : TenantId.DEFAULT, batch.signal);
        OutputRowQueue queue = active.computeIfAbsent(key, _ -> Objects.requireNonNullElseGet(
                idle.remove(key), () -> new OutputRowQueue(key, maxInFlightOfQueue, now)));
        batch.sequence = inFlightBatches++;
        queue.add(batch);
    }

    /// Notes that a batch was withdrawn without an answer, which says nothing about the backend.
    void onBatchDropped() {
        hasDropped = true;
    }

    // --- requests

    /// Sends some requests, one for each queue in turn.
    ///
    /// @return whether any rows were looked at
    /// @throws IOException a batch cannot be read; the call may be repeated
    boolean send(long now) throws IOException {
        retireIdleQueues();
        for (OutputRowQueue queue : active.values()) {
            queue.rateLimitRows = pacer.maxRows();
            preparer.prepare(queue, limit.bytes(now));
        }
        for (int i = 0; i < REQUESTS_PER_STEP; i++) {
            OutputRowQueue queue = firstDue(now);
            if (queue == null) {
                return i > 0;
            }
            active.putLast(queue.key, queue);
            send(queue, now);
            preparer.prepare(queue, limit.bytes(now));
        }
        return true;
    }

    private void retireIdleQueues() {
        for (Iterator<OutputRowQueue> queues = active.values().iterator(); queues.hasNext();) {
            OutputRowQueue queue = queues.next();
            if (queue.isIdle()) {
                queues.remove();
                preparer.dropAll(queue);
                idle.put(queue.key, queue);
            }
        }
        while (idle.size() > MAX_IDLE_QUEUES) {
            troubles.remove(idle.pollFirstEntry().getKey());
        }
        if (!hasDropped) {
            troubles.keySet().retainAll(active.keySet());
        }
    }

    private @Nullable OutputRowQueue firstDue(long now) {
        if (pacer.waitNanos() > 0) {
            return null;
        }
        for (OutputRowQueue queue : active.values()) {
            if (nanosUntilDue(queue, now) == 0) {
                return queue;
            }
        }
        return null;
    }

    /// A queue that has a request in flight leaves room for one of another queue, because its own may hang.
    private boolean hasRoomFor(OutputRowQueue queue) {
        int requests = queue.hasRequests() ? 2 : 1;
        return inFlight.isEmpty()
                || inFlight.size() + requests <= MAX_IN_FLIGHT
                        && inFlightBytes + (long) requests * endpoint.maxRequestBytes() <= endpoint.maxInFlightBytes();
    }

    private long nanosUntilDue(OutputRowQueue queue, long now) {
        if (!hasRoomFor(queue) || stopNanos != null && queue.lastReplyNanos > nanosForReplies(now)) {
            return Long.MAX_VALUE;
        }
        if (!queue.isFailing()) {
            return queue.nanosUntilDue(now);
        }
        return probes >= MAX_PROBES ? Long.MAX_VALUE : Math.max(queue.nanosUntilDue(now), nextProbe.nanosLeft(now));
    }

    private void send(OutputRowQueue queue, long now) throws IOException {
        boolean isProbe = queue.isFailing();
        OtlpRequest next = nextRequest(queue,
                Math.min(limit.bytes(now), isProbe ? OutputRequestSizeLimit.FAILING_BYTES : Integer.MAX_VALUE));
        if (next == null) {
            return;
        }
        OtlpRequestRowIndices rows = next.rows();
        int bytes = next.bytes();
        Optional<BackendRequestOutcome> known =
                rows.pieces().size() == 1 ? rows.first().knownReply(bytes) : Optional.empty();
        if (known.isPresent()) {
            applyReply(new Request(queue, rows, bytes, isProbe, now, _ -> {}), known.get(), now);
            return;
        }
        rows.pieces().forEach(piece -> piece.inFlightBatch().sending(piece.rows()));
        Consumer<BackendRequestOutcome> onOutcome = observer.began(queue.key.signal(), rows, bytes);
        Request request = new Request(queue, rows, bytes, isProbe, now, onOutcome);
        queue.requestBegan(rows, bytes);
        pacer.onSent(rows.rows());
        inFlight.add(request);
        inFlightBytes += bytes;
        if (isProbe) {
            probes++;
            nextProbe.set(now, PROBE_NANOS);
        }
        transmit(queue, next.body().get(), reply -> new Ended(request, reply, null));
    }

    /// @return null if the batches that were looked at have no rows to send
    private @Nullable OtlpRequest nextRequest(OutputRowQueue queue, int maxBytes) throws IOException {
        if (queue.preparedInTurn() != null) {
            return preparer.take(queue, maxBytes);
        }
        OtlpRequestRowIndices rows = filler.fill(queue, maxBytes);
        return rows == null
                ? null
                : new OtlpRequest(rows, filler.request().remaining(), () -> compress(filler.request()));
    }

    private ByteBuffer compress(ByteBuffer request) {
        return compressor.compress(endpoint.compression(), request);
    }

    private void transmit(OutputRowQueue queue, ByteBuffer body, Function<BackendRequestOutcome, Ended> end) {
        client.send(queue.key.signal(), queue.key.tenant(), body, reply -> {
            ended.add(end.apply(reply));
            wakeHandoff.run();
        });
    }

    // --- replies

    /// Acts on the replies that have come.
    ///
    /// @return whether there were any
    boolean pollReplies(long now) {
        lastNanos = now;
        boolean hasProgress = false;
        for (Ended next = ended.poll(); next != null; next = ended.poll()) {
            hasProgress = true;
            onRequestEnd(next, now);
        }
        noteOverdue(now);
        return hasProgress;
    }

    /// A backend that hangs stands still long before the first timeout.
    private void noteOverdue(long now) {
        Duration overdue = Duration.ofNanos(endpoint.timeout().toNanos() / OVERDUE_SHARE);
        for (Request request : inFlight) {
            if (now - request.sentAtNanos > overdue.toNanos() && !troubles.containsKey(request.queue.key)) {
                noteTrouble(request, "no answer within " + overdue.toMillis() + " ms so far; check the backend");
            }
        }
    }

    private void noteTrouble(Request request, String why) {
        OutputRowQueue.Key queue = request.queue.key;
        troubles.putLast(queue, new Trouble(queue, request.rows.first().id, why));
    }

    /// A request whose only row is rejected stays in flight during the check of the set-up.
    private void onRequestEnd(Ended end, long now) {
        OutputRowQueue queue = end.request.queue;
        if (!(end.reply instanceof BackendRequestOutcome.Invalid rejection) || end.request.rows.rows() > 1) {
            finish(end.request, end.reply, now);
        } else if (end.toEmptyRequest != null) {
            finish(end.request, queue.setUpProbe.classify(rejection, end.toEmptyRequest, now), now);
        } else if (queue.setUpProbe.isDue(rejection, now)) {
            transmit(queue, compress(BackendMisconfigurationProbe.emptyRequest()),
                    reply -> new Ended(end.request, rejection, reply));
        } else {
            finish(end.request, rejection, now);
        }
    }

    private void finish(Request request, BackendRequestOutcome reply, long now) {
        request.queue.requestEnded(request.rows);
        request.queue.lastReplyNanos = now - request.sentAtNanos;
        inFlight.removeIf(each -> each == request);
        inFlightBytes -= request.bytes;
        probes -= request.isProbe ? 1 : 0;
        request.observer.accept(reply);
        boolean isUnanswered = reply instanceof BackendRequestOutcome.Failed failed && failed.isUnanswered();
        if (isUnanswered || (reply instanceof BackendRequestOutcome.Invalid && request.rows.rows() > 1)) {
            request.rows.pieces().forEach(piece -> piece.inFlightBatch().mayHaveArrived = true);
        }
        if (!isUnanswered) {
            boolean isTaken = reply instanceof BackendRequestOutcome.Taken;
            request.rows.livePieces().forEach(piece -> piece.inFlightBatch().answered(piece.rows(), isTaken));
        }
        applyReply(request, reply, now);
    }

    private void applyReply(Request request, BackendRequestOutcome reply, long now) {
        boolean isOneRow = request.rows.rows() == 1;
        switch (reply) {
            case BackendRequestOutcome.Taken _ -> taken(request, now);
            case BackendRequestOutcome.Failed failure -> failed(request, failure, now);
            case BackendRequestOutcome.Invalid(_, String why) -> invalid(request, why, now);
            case BackendRequestOutcome.TooLarge large when isOneRow -> {
                request.rows.first().rowIsTooLarge(request.bytes, large);
                refused(request, large.why(), now);
            }
            case BackendRequestOutcome.TooLarge _ -> {
                limit.refused(request.bytes, now);
                request.queue.retries.addAll(request.rows.halves());
            }
        }
    }

    private void taken(Request request, long now) {
        OutputRowQueue queue = request.queue;
        queue.rejectedInARow = 0;
        pacer.onTaken(now - request.sentAtNanos);
        queue.ageLimit.taken(request.rows);
        queue.rowLimit.taken(request.rows.rows());
        queue.retries.addAll(request.rows.represented());
        recovered(queue, now);
        request.rows.livePieces().forEach(piece -> piece.inFlightBatch().taken(piece.rows()));
    }

    private void recovered(OutputRowQueue queue, long now) {
        if (!queue.isPausing(now)) {
            if (queue.isFailing()) {
                nextProbe.makeDue(now);
            }
            queue.recovered();
            hasDropped = false;
            troubles.remove(queue.key);
        }
    }

    private void failed(Request request, BackendRequestOutcome.Failed reply, long now) {
        OutputRowQueue queue = request.queue;
        OtlpRequestRowIndices rows = request.rows;
        queue.failed(request.sentAtNanos, rows.rows(), reply, now, random);
        if (request.isProbe && !reply.isThrottled() && request.bytes > OutputRequestSizeLimit.FAILING_BYTES
                && rows.rows() > 1) {
            queue.retries.addAll(rows.halves());
        } else {
            queue.putBack(rows);
        }
        if (queue.isStalled(request.sentAtNanos)) {
            long seconds = reply.delay().orElse(Duration.ZERO).toSeconds();
            noteTrouble(request, reply.why() + (seconds > 0 ? "; the queue pauses for " + seconds + " s" : ""));
        }
    }

    private void invalid(Request request, String why, long now) {
        if (request.queue.ageLimit.refused(request.rows, why)) {
            tooOldNanos = Math.max(tooOldNanos, request.queue.ageLimit.refusedNanos());
            recovered(request.queue, now);
            refuse(request.rows, why);
        } else {
            refused(request, why, now);
        }
    }

    private void refused(Request request, String why, long now) {
        OutputRowQueue queue = request.queue;
        OtlpRequestRowIndices rows = request.rows;
        recovered(queue, now);
        if (rows.rows() == 1) {
            queue.rejectedInARow = Math.min(maxRejectedInARow, queue.rejectedInARow + 1);
            refuse(rows, why);
            rows.represented().forEach(others -> refuse(others, why));
        } else if (queue.rejectedInARow >= maxRejectedInARow) {
            queue.retries.addAll(rows.pieces().size() > 1
                    ? rows.halvesByBatch()
                    : List.of(rows.sample(random.nextInt(rows.rows()))));
        } else {
            queue.retries.addAll(rows.halves());
        }
    }

    private static void refuse(OtlpRequestRowIndices rows, String why) {
        for (Piece piece : rows.livePieces()) {
            piece.inFlightBatch().refused(piece.rows(), why);
        }
    }

    // --- state

    /// Whether [#pollReplies] has something to do.
    boolean hasPendingEvents() {
        return !ended.isEmpty();
    }

    /// When [#send] has work if no reply comes; `Long.MAX_VALUE` if it has none then.
    long nanosUntilDue(long now) {
        long wait = Long.MAX_VALUE;
        for (OutputRowQueue queue : active.values()) {
            wait = Math.min(wait, nanosUntilDue(queue, now));
        }
        return Math.max(wait, pacer.waitNanos());
    }

    /// The oldest batch with rows that wait, of each queue.
    Stream<InFlightOtlpBatch> waiting() {
        return active.values().stream().map(OutputRowQueue::oldest).filter(Objects::nonNull);
    }

    /// Whether rows wait that can leave as soon as there is room.
    boolean isBusy() {
        for (OutputRowQueue queue : active.values()) {
            if (!queue.isFailing() && queue.oldest() != null) {
                return true;
            }
        }
        return false;
    }

    /// Whether rows wait that a larger `max_in_flight_bytes` would let leave.
    boolean isAtLimitOfBytes() {
        return !inFlight.isEmpty() && inFlight.size() + 2 <= MAX_IN_FLIGHT && active.values().stream().anyMatch(
                queue -> queue.key.signal() != Signal.METRICS && !queue.isFailing() && queue.oldest() != null
                        && !(queue.hasRoom() && hasRoomFor(queue)));
    }

    /// Whether rows wait while `max_rows_per_second` lets no request leave.
    boolean isAtRateLimit() {
        return pacer.waitNanos() > 0 && isBusy();
    }

    /// Whether a request could leave if the pool had written it.
    boolean waitsForPool() {
        return active.values().stream().anyMatch(queue -> queue.waitsForPool() && queue.hasRoom() && hasRoomFor(queue));
    }

    /// The queues that stand still, the latest failure last.
    SequencedCollection<Trouble> stalledQueues() {
        return troubles.sequencedValues();
    }

    /// The time of the newest row that the backend has rejected for its age; empty if there is none.
    Optional<Instant> tooOld() {
        return tooOldNanos == Long.MIN_VALUE ? Optional.empty() : Optional.of(Instant.EPOCH.plusNanos(tooOldNanos));
    }

    long inFlightBytes() {
        return inFlightBytes;
    }

    // --- the end

    /// Lets [#close(long)] wait for replies until this time. From here on, a queue starts no request if its last reply
    /// has taken longer than the sender would wait. Thread-safe.
    void beginStop(long untilNanos) {
        stopNanos = untilNanos;
    }

    /// How long the sender waits for replies if its last step is at this time.
    private long nanosForReplies(long now) {
        Long until = stopNanos;
        return until == null ? CLOSE_NANOS : Math.max(CLOSE_NANOS, until - now);
    }

    @Override
    public void close() {
        close(lastNanos);
    }

    /// Waits for the replies that are missing, and then ends their requests. The wait counts from the last step, so the
    /// waits of several outputs do not add up.
    void close(long now) {
        try {
            for (long left = nanosForReplies(lastNanos) - (now - lastNanos);
                    !inFlight.isEmpty() && (left > 0 || hasPendingEvents());) {
                Ended next = ended.poll(CLOSE_POLL_NANOS, TimeUnit.NANOSECONDS);
                if (next == null) {
                    left -= CLOSE_POLL_NANOS;
                } else {
                    onRequestEnd(next, lastNanos);
                }
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        client.close();
        active.values().forEach(preparer::dropAll);
        filler.close();
        compressor.close();
    }
}
