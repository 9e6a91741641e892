package io.openwit.output.otlp;

import static com.google.common.base.Preconditions.checkState;

import com.google.common.collect.Iterables;
import io.openwit.model.Deadline;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.output.otlp.OtlpRequestRowIndices.Piece;
import io.openwit.stepper.Backoff;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.PriorityQueue;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The rows that may share requests, and that pause together: those of one signal, and of one tenant if a header names
/// it. They leave oldest first. Times are those of the monotonic clock.
///
/// Owned by the sender's thread.
final class OutputRowQueue {
    /// A log record does not leave while a request is in flight with a record that is older by more than this. It might
    /// overtake that request, and Loki rejects a line that is far behind the newest one of its stream. For the
    /// exception, see [LogResourceCheckpoints].
    ///
    /// Source: `validateEntries` in Loki's `pkg/ingester/stream.go`, which allows half of `max_chunk_age`.
    static final long MAX_OVERTAKING_NANOS = Duration.ofMinutes(5).toNanos();

    record Key(TenantId tenant, Signal signal) {}

    private record Cut(OtlpRequestRowIndices whole, OtlpRequestRowIndices rest) {}

    final Key key;

    /// Batches with rows that were in no request yet, the oldest first.
    final ArrayDeque<InFlightOtlpBatch> fresh = new ArrayDeque<>();

    /// Rows that have to be sent again. They are older than those of [#fresh].
    final TreeSet<OtlpRequestRowIndices> retries = new TreeSet<>(OtlpRequestRowIndices.OLDEST_FIRST);

    /// What the pool writes for batches of [#fresh], in their order.
    final ArrayDeque<PreparedRequests> prepared = new ArrayDeque<>();

    /// The [InFlightOtlpBatch#offset] after the last batch that went to the pool.
    long preparedOffset;

    /// The average size of a row in the last request; 0 before the first one.
    double rowBytes;

    /// Single rows that the backend has rejected since it last took a request.
    int rejectedInARow;

    /// How long the last request has waited for its reply.
    long lastReplyNanos;

    /// The rows that the [OutputRateLimit] allows in one request.
    int rateLimitRows = Integer.MAX_VALUE;

    final ThrottledRequestRowLimit rowLimit = new ThrottledRequestRowLimit();
    final BackendMisconfigurationProbe setUpProbe = new BackendMisconfigurationProbe();
    final BackendAgeLimit ageLimit = new BackendAgeLimit();

    /// Null unless the [#rowLimit] has cut the last request out of a group.
    private @Nullable Cut cut;

    /// For each request in flight, the time of its oldest row.
    private final PriorityQueue<Long> inFlight = new PriorityQueue<>();

    /// For each request in flight, the [InFlightOtlpBatch#sequence] of its first batch.
    private final PriorityQueue<Long> inFlightSequences = new PriorityQueue<>();

    /// The time of the newest log record so far, since 1970.
    private long newestNanos;

    /// Batches get a coverage until [#newestNanos] reaches this time. Traffic without late records saves that work.
    private long coverUntilNanos;

    private final int maxInFlight;
    private long endOffset;

    /// As [InFlightOtlpBatch#isMostlyLeftOut], for the first batch of the last request.
    private boolean isMostlyLeftOut;

    private int failures;
    private long failedAtNanos;
    private final Deadline nextAttempt;

    /// @param maxInFlight requests of logs or spans. Metrics get one, because backends reject a point that is older
    ///     than the last one of its series
    OutputRowQueue(Key key, int maxInFlight, long now) {
        this.key = key;
        this.maxInFlight = key.signal == Signal.METRICS ? 1 : maxInFlight;
        failedAtNanos = now;
        nextAttempt = new Deadline(now);
    }

    void add(InFlightOtlpBatch batch) {
        batch.offset = endOffset;
        endOffset += batch.sealedBytes();
        fresh.addLast(batch);
        if (key.signal == Signal.LOGS && batch.newestNanos() != Long.MAX_VALUE) {
            newestNanos = Math.max(newestNanos, batch.newestNanos());
            if (batch.oldestNanos() < newestNanos - MAX_OVERTAKING_NANOS) {
                coverUntilNanos = newestNanos + MAX_OVERTAKING_NANOS;
            }
            batch.needsCoverage = newestNanos < coverUntilNanos;
        }
    }

    /// The oldest batch with rows that wait; null if there is none.
    @Nullable
    InFlightOtlpBatch oldest() {
        while (!fresh.isEmpty() && fresh.getFirst().isWithdrawn()) {
            fresh.removeFirst();
        }
        while (!retries.isEmpty()) {
            for (Piece piece : retries.getFirst().pieces()) {
                if (!piece.inFlightBatch().isWithdrawn()) {
                    return piece.inFlightBatch();
                }
            }
            retries.addAll(retries.removeFirst().represented());
        }
        return fresh.peekFirst();
    }

    boolean isIdle() {
        return inFlight.isEmpty() && oldest() == null;
    }

    /// When the next request may leave; `Long.MAX_VALUE` if no rows wait, or if the backend or the pool comes first.
    long nanosUntilDue(long now) {
        boolean mayLeave = hasRoom() && oldest() != null && !waitsForPool() && nextBatches().allMatch(this::mayLeave);
        return mayLeave ? nextAttempt.nanosLeft(now) : Long.MAX_VALUE;
    }

    boolean hasRoom() {
        boolean triesLargerSize = cut != null && !rowLimit.isSteady();
        return inFlight.size() < (isFailing() || triesLargerSize || ageLimit.isProbing() ? 1 : maxInFlight);
    }

    /// The batches that the next request certainly has.
    private Stream<InFlightOtlpBatch> nextBatches() {
        PreparedRequests next = preparedInTurn();
        OtlpRequest request = next == null ? null : next.requests.peek();
        OtlpRequestRowIndices rows = request != null ? request.rows() : retries.isEmpty() ? null : retries.getFirst();
        return rows == null ? Stream.of(fresh.getFirst()) : rows.pieces().stream().map(Piece::inFlightBatch);
    }

    /// Whether rows of the batch may overtake the requests in flight; see [#MAX_OVERTAKING_NANOS]. A batch that needs
    /// its coverage passes, so that the filler opens it and asks again.
    boolean mayLeave(InFlightOtlpBatch batch) {
        if (key.signal != Signal.LOGS || inFlight.isEmpty() || batch.needsCoverage) {
            return true;
        }
        boolean areCheckpointsDelivered = batch.coverage.sequence() < inFlightSequences.element();
        long nanos = areCheckpointsDelivered ? batch.coverage.uncoveredNanos() : batch.newestNanos();
        return nanos <= inFlight.element() + MAX_OVERTAKING_NANOS;
    }

    boolean hasRequests() {
        return !inFlight.isEmpty();
    }

    // --- the pool

    /// Whether the next requests will probably be taken as they are, and cost much more than the choice of their rows.
    boolean suitsPool(int maxBytes) {
        return !isFailing() && retries.isEmpty() && !isMostlyLeftOut && maxRows() * rowBytes >= maxBytes;
    }

    /// The size of the [#unprepared] batches in the WAL.
    long unpreparedBytes() {
        return fresh.isEmpty() ? 0 : endOffset - Math.max(preparedOffset, fresh.getFirst().offset);
    }

    Iterable<InFlightOtlpBatch> unprepared() {
        return Iterables.filter(fresh, batch -> batch.offset >= preparedOffset);
    }

    /// Whether the filler has to stop before this batch.
    boolean isPrepared(InFlightOtlpBatch batch) {
        return !prepared.isEmpty() && batch.offset >= prepared.getFirst().firstOffset;
    }

    /// Null if other rows leave first.
    @Nullable
    PreparedRequests preparedInTurn() {
        return retries.isEmpty() && !fresh.isEmpty() && isPrepared(fresh.getFirst()) ? prepared.getFirst() : null;
    }

    boolean waitsForPool() {
        PreparedRequests next = preparedInTurn();
        return next != null && !next.isFinished();
    }

    /// Takes the rows of a prepared request out of [#fresh].
    void remove(OtlpRequestRowIndices rows) {
        cut = null;
        for (Piece piece : rows.pieces()) {
            checkState(piece.inFlightBatch().equals(oldest()), "a prepared request is out of turn");
            piece.inFlightBatch().unsent().andNot(piece.rows());
            if (piece.inFlightBatch().unsent().isEmpty()) {
                fresh.removeFirst();
            }
        }
    }

    // --- requests and their failures

    /// The most rows of the next request.
    int maxRows() {
        return Math.min(rowLimit.maxRows(), rateLimitRows);
    }

    /// Cuts the oldest group of [#retries] to [#maxRows]. Called before each request.
    void cutOldestRetry() {
        cut = null;
        if (!retries.isEmpty() && retries.getFirst().rows() > maxRows()) {
            OtlpRequestRowIndices whole = retries.removeFirst();
            List<OtlpRequestRowIndices> parts = whole.cutAt(maxRows());
            retries.addAll(parts);
            cut = rowLimit.maxRows() <= rateLimitRows ? new Cut(whole, parts.getLast()) : null;
        }
    }

    /// Takes the rows of the last request back in parts, before it has left.
    void putBackParts(List<OtlpRequestRowIndices> parts) {
        cut = null;
        retries.addAll(parts);
    }

    /// Takes the rows of a failed request back. Those of the last request join the rest of their group, so that
    /// requests can grow again.
    void putBack(OtlpRequestRowIndices rows) {
        if (cut != null && OtlpRequestRowIndices.OLDEST_FIRST.compare(rows, cut.whole) == 0) {
            retries.remove(cut.rest);
            retries.add(cut.whole);
        } else {
            retries.add(rows);
        }
    }

    void requestBegan(OtlpRequestRowIndices rows, int bytes) {
        rowBytes = (double) bytes / rows.rows();
        isMostlyLeftOut = rows.first().isMostlyLeftOut;
        inFlight.add(rows.oldestNanos());
        inFlightSequences.add(rows.first().sequence);
    }

    void requestEnded(OtlpRequestRowIndices rows) {
        inFlight.remove(rows.oldestNanos());
        inFlightSequences.remove(rows.first().sequence);
    }

    /// Begins a pause, which is longer after each failure. Requests that were in flight together fail as one.
    ///
    /// @param reply its delay is the least pause
    void failed(long sentAtNanos, int rows, BackendRequestOutcome.Failed reply, long now, RandomGenerator random) {
        if (failures == 0 || sentAtNanos - failedAtNanos >= 0) {
            failures++;
            failedAtNanos = now;
            if (reply.isThrottled()) {
                rowLimit.throttled(rows);
            }
        }
        Duration delay = reply.delay().orElse(Duration.ZERO);
        long pause = Math.max(delay.toNanos(), Backoff.USUAL.randomPauseNanos(failures - 1, random));
        nextAttempt.set(now, Math.max(pause, nextAttempt.nanosLeft(now)));
    }

    /// Notes that the backend works. A pause that it has asked for goes on.
    void recovered() {
        failures = 0;
    }

    boolean isFailing() {
        return failures > 0;
    }

    /// Whether the last failure is worth an alarm: it has recurred, or it costs more time than the longest usual pause.
    boolean isStalled(long sentAtNanos) {
        return failures > 1 || nextAttempt.nanosLeft(sentAtNanos) > Backoff.USUAL.longest().toNanos();
    }

    boolean isPausing(long now) {
        return !nextAttempt.isDue(now);
    }
}
