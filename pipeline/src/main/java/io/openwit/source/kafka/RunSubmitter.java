package io.openwit.source.kafka;

import io.openwit.encoding.ByteSink;
import io.openwit.gateway.ExportRequest;
import io.openwit.gateway.Gateway;
import io.openwit.gateway.RecordRun;
import io.openwit.gateway.limits.BodyRejectedException;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.model.Clocks;
import io.openwit.model.FailureText;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Accepted;
import io.openwit.model.Outcome.Rejected;
import io.openwit.model.Outcome.Throttled;
import io.openwit.model.Outcome.Unavailable;
import io.openwit.model.Signal;
import io.openwit.source.BodyReader;
import io.openwit.source.RequestBodyCompression;
import io.openwit.source.kafka.client.KafkaRecord;
import io.openwit.stepper.Wakeup;
import io.openwit.telemetry.Metrics;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Collects fetched records in runs, submits the runs to the gateway, and settles each record by its outcome.
///
/// A *rejected* record is invalid, and is not retried. A *refused* run was throttled or found no ingest node, and is
/// submitted again.
///
/// Owned by the thread that polls Kafka. The gateway answers on its own threads, and [#settleAnswers] takes the answers
/// over.
///
/// Design note: shippers write one line into each record, and a request costs several times as much as a line. A record
/// with a flaw is read as a request of its own, so that its verdict and its dead letter do not depend on the run.
///
/// If a record causes an internal error, or an ingest node rejects its batch, the record is retried three times in a
/// batch of its own, and then counts as undecodable.
final class RunSubmitter {
    private static final Logger LOG = Logger.getLogger(RunSubmitter.class.getName());

    private static final Duration UNAVAILABLE_PAUSE = Duration.ofSeconds(1);

    /// A record that causes an internal error is tried this often. Then `on_error` applies.
    private static final int MAX_TRIES = 4;

    /// A process that has stood still for this long may have lost its partitions. Source: the broker's default of
    /// `group.min.session.timeout.ms`.
    private static final Duration MIN_SESSION = Duration.ofSeconds(6);

    /// While the source waits for its last answers, it looks this often for batches that wait for a commit.
    private static final long DRAIN_POLL_NANOS = 10_000_000L;

    private final Gateway gateway;
    private final AssignedPartitions partitions;
    private final FetchLimiter limiter;
    private final RunLinger linger;
    private final RejectedRecordWriter rejectedRecords;
    private final RecordAuthenticator tokens;
    private final Clocks clocks;
    private final Metrics metrics;
    private final Queue<Answer> answers = new ConcurrentLinkedQueue<>();
    private final Wakeup answered = new Wakeup();
    private final ByteSink scratch = new ByteSink(ByteSink.MAX_BYTES);
    private volatile boolean expectsAnswers = true;

    /// The partitions that hold runs, including those that have been revoked or given a new start offset.
    private final Set<PartitionReadState> partitionsWithRuns = new LinkedHashSet<>();

    /// The internal error that was logged last. All records in one batch of the gateway have the same one.
    private @Nullable Throwable loggedError;

    /// When [#submitDue] last ran. A long gap means that the process was paused.
    private long lastSubmitCheckNanos;

    private volatile boolean isClosed;

    private record Answer(PartitionReadState state, FetchedRun run, Outcome outcome) {}

    RunSubmitter(Gateway gateway, AssignedPartitions partitions, FetchLimiter limiter, RunLinger linger,
            RejectedRecordWriter rejectedRecords, Clocks clocks, Metrics metrics) {
        this.gateway = gateway;
        this.partitions = partitions;
        this.limiter = limiter;
        this.linger = linger;
        this.rejectedRecords = rejectedRecords;
        tokens = new RecordAuthenticator(gateway.access());
        this.clocks = clocks;
        this.metrics = metrics;
        lastSubmitCheckNanos = clocks.monotonicNanos();
    }

    /// Adds a record to the open run of its partition, tenant and signal.
    void add(PartitionReadState state, KafkaRecord fetched) {
        KafkaRecord record = fetched;
        try {
            ByteBuffer value = record.value();
            if (value == null || !value.hasRemaining()) {
                skipEmpty(state, record);
            } else {
                record = state.rule().requiresToken() ? tokens.authenticate(state.streams(), fetched) : fetched;
                add(state, record, value);
            }
        } catch (BodyRejectedException e) {
            switch (e.outcome()) {
                case Rejected(_, String why) -> rejectedRecords.add(state, record, why);
                case Throttled(_, Duration pause, String why, _) -> fetchLater(state, record.offset(), pause, why);
                case Accepted _,Unavailable _ -> onError(state, record, e);
            }
        } catch (RuntimeException e) {
            onError(state, record, e);
        }
    }

    private void skipEmpty(PartitionReadState state, KafkaRecord record) {
        metrics.kafkaRecords.labelValues(state.partition().topic(), "empty").inc();
        state.markSettled(record.offset());
    }

    private void add(PartitionReadState state, KafkaRecord record, ByteBuffer value) throws BodyRejectedException {
        List<KafkaRecord.Header> headers = record.headers();
        TopicMapping.Stream stream;
        try {
            stream = state.streamOf(headers,
                    record instanceof AuthenticatedRecord known ? known.caller().tenant() : null);
        } catch (IllegalArgumentException e) {
            rejectedRecords.add(state, record, String.valueOf(e.getMessage()));
            return;
        }
        if (RequestBodyCompression.detect(value) == RequestBodyCompression.IDENTITY) {
            addPayload(state, stream, record, headers, value, value);
            return;
        }
        // The buffer for requests must hold both `plain` and the run's copy, each rounded up to a power of two.
        // So a large value is moved to the heap, and `plain` is closed before the run copies it.
        byte[] large;
        try (RequestBody plain = gateway.admission().newBodyDespiteQuota(stream.tenant(), KafkaSource.SOURCE)) {
            plain.write(value.duplicate());
            BodyReader.unpackValue(plain);
            if (plain.length() <= plain.maxReplaceableBytes() / 2) {
                addPayload(state, stream, record, headers, ByteBuffer.wrap(plain.array(), 0, plain.length()), value);
                return;
            }
            large = Arrays.copyOf(plain.array(), plain.length());
        }
        addPayload(state, stream, record, headers, ByteBuffer.wrap(large), value);
    }

    /// @param plain the value without compression
    private void addPayload(PartitionReadState state, TopicMapping.Stream stream, KafkaRecord record,
            List<KafkaRecord.Header> headers, ByteBuffer plain, ByteBuffer asSent) throws BodyRejectedException {
        ByteBuffer payload;
        try {
            payload = state.rule().format().payloadOf(plain, headers);
        } catch (IllegalArgumentException e) {
            rejectedRecords.add(state, record, String.valueOf(e.getMessage()));
            return;
        }
        if (payload != plain && !payload.hasRemaining()) {
            skipEmpty(state, record);
        } else {
            add(state, stream, record, headers, payload, payload == asSent ? null : asSent);
        }
    }

    private void add(PartitionReadState state, TopicMapping.Stream stream, KafkaRecord record,
            List<KafkaRecord.Header> headers, ByteBuffer value, @Nullable ByteBuffer asSent)
            throws BodyRejectedException {
        long offset = record.offset();
        // The gateway batches a record alone if it has failed before, so no record is rejected because of another.
        boolean needsOwnBatch = state.hasFailed(offset);
        FetchedRun run = state.runs().findOpen(stream);
        // A run is probably as large as the one before it, and its body would be copied whenever it grows.
        int expectedBytes = run == null ? 0 : Math.min(run.records().body().length(), RecordRun.MAX_BYTES);
        boolean isNew = false;
        if (run == null || needsOwnBatch || !run.hasRoomFor(offset, value)) {
            RecordRun records =
                    gateway.newRun(state.assignment(), stream.tenant(), stream.signal(), KafkaSource.SOURCE);
            run = new FetchedRun(state.partition(), stream, records, needsOwnBatch, clocks.monotonicNanos());
            isNew = true;
        }
        long before = run.bytes();
        try {
            if (isNew) {
                run.records().body().expect(expectedBytes);
            }
            run.add(record, headers, value, asSent, state.rule().attributes(), scratch);
        } finally {
            if (run.records().size() == 0) {
                run.records().body().close();
            }
        }
        limiter.addHeldBytes(state, run.bytes() - before);
        state.markInFlight(offset);
        if (isNew) {
            partitionsWithRuns.add(state);
            state.runs().open(run);
        }
    }

    /// Submits the runs that are due, and drops those of partitions that this node reads no more.
    ///
    /// @param closeOpenRuns whether the open runs take no further records, unless [RunLinger] keeps them
    void submitDue(boolean closeOpenRuns) {
        tokens.forget(); // after each poll, so that a change of the tokens file applies to the next one
        long now = clocks.monotonicNanos();
        if (now - lastSubmitCheckNanos >= MIN_SESSION.toNanos() && gateway.isInCluster()) {
            partitions.all().forEach(state -> state.assignment().requireCommit());
        }
        lastSubmitCheckNanos = now;
        if (closeOpenRuns) {
            linger.recount();
        }
        for (PartitionReadState state : partitionsWithRuns) {
            if (partitions.find(state.partition()) != state) {
                dropUnsentRuns(state);
            } else if (closeOpenRuns && !state.runs().isBackingOff()) {
                state.runs().queueOpenExcept(run -> linger.keepsOpen(state, run, now));
            }
            while (state.runs().takeDue(now) instanceof FetchedRun run) {
                submit(state, run);
                settleAnswers(); // a quota refuses at once, and would refuse the next runs too
            }
        }
        partitionsWithRuns.removeIf(state -> state.heldBytes() == 0);
        metrics.kafkaHeldBytes.set(limiter.bytes());
    }

    /// Submits the runs of these partitions that wait for `batch_timeout_ms`.
    void submitLingering(Collection<PartitionReadState> states) {
        if (linger.bytes() > 0 && expectsAnswers) {
            states.forEach(state -> state.runs().queueOpenExcept(_ -> false));
            submitDue(false);
        }
    }

    /// The bytes of the runs that wait for the gateway, and not for `batch_timeout_ms`.
    long busyBytes() {
        return Math.max(0, limiter.bytes() - linger.bytes());
    }

    private void submit(PartitionReadState state, FetchedRun run) {
        ExportRequest request = run.request(state.rule(), gateway);
        gateway.submit(request, run.records()).outcome().thenAccept(outcome -> {
            request.trace().end(outcome);
            answers.add(new Answer(state, run, outcome));
            answered.wake();
            dropAnswers();
        });
    }

    /// Drops the runs of a partition that are not in flight. Their records are fetched again.
    void dropUnsentRuns(PartitionReadState state) {
        for (FetchedRun run : state.runs().takeUnsent()) {
            run.forEachOffset(state::markForRefetch);
            release(state, run);
            partitions.pause(state, UNAVAILABLE_PAUSE, "other partitions need the memory of its refused records");
        }
    }

    private void release(PartitionReadState state, FetchedRun run) {
        limiter.addHeldBytes(state, -run.bytes());
        run.records().body().close();
    }

    /// Waits until the gateway answers, but no longer than the limit.
    void awaitAnswer(Duration limit) {
        answered.await(limit.toNanos());
    }

    /// Waits until these partitions have no run in flight, but no longer than the limit.
    ///
    /// @param meanwhile makes the commits that batches wait for
    void awaitAnswers(Collection<PartitionReadState> states, Duration limit, Runnable meanwhile) {
        long end = clocks.monotonicNanos() + limit.toNanos();
        settleAnswers();
        while (expectsAnswers && clocks.monotonicNanos() - end < 0
                && states.stream().anyMatch(state -> state.runs().hasInFlight())) {
            meanwhile.run();
            answered.await(Math.min(DRAIN_POLL_NANOS, end - clocks.monotonicNanos()));
            settleAnswers();
        }
    }

    /// Ends the present and every later [#awaitAnswers]. Thread-safe.
    void abandonAnswers() {
        expectsAnswers = false;
        answered.wake();
    }

    void settleAnswers() {
        for (Answer answer = answers.poll(); answer != null; answer = answers.poll()) {
            settle(answer.state, answer.run, answer.outcome);
        }
    }

    private void settle(PartitionReadState state, FetchedRun run, Outcome runOutcome) {
        RecordRun records = run.records();
        if (runOutcome instanceof Accepted answer && state.runs().onAccepted(run, answer)) {
            // Spans and points also match by their content.
            LOG.info("records were read again" + (run.stream().signal() == Signal.LOGS ? "" : " or produced twice")
                    + ", first in the batch with " + state.partition() + " offset " + records.offset(0)
                    + ": their rows are dropped as duplicates, and the stored rows stay as they are");
        }
        Outcome refusal = null;
        int accepted = 0;
        int end;
        for (int i = records.next(0); i < records.size(); i = records.next(end)) {
            end = i + 1;
            Outcome outcome = records.outcome(i, runOutcome);
            switch (outcome) {
                case Accepted _ -> {
                    end = records.endOfSameOutcome(i);
                    state.markSettled(records.offset(i), records.offset(end - 1));
                    accepted += end - i;
                }
                case Rejected(_, String why) -> rejectedRecords.add(state, run.record(i), why);
                case Unavailable(_, Throwable error) when error != null -> onError(state, run.record(i), error);
                case Throttled _,Unavailable _ -> {
                    refusal = outcome;
                    continue;
                }
            }
            records.remove(i, end);
        }
        metrics.kafkaRecords.labelValues(state.partition().topic(), "accepted").inc(accepted);
        if (refusal instanceof Throttled(_, Duration pause, String why, _)) {
            retry(state, run, pause, why, true);
        } else if (refusal instanceof Unavailable(String why, _)) {
            retry(state, run, UNAVAILABLE_PAUSE, why, false);
        } else {
            state.runs().finish(run);
            release(state, run);
        }
    }

    private void retry(PartitionReadState state, FetchedRun run, Duration pause, String why, boolean isThrottled) {
        if (!state.runs().isBackingOff()) {
            metrics.kafkaPauses.labelValues(state.partition().topic()).inc();
        }
        state.runs().retry(run, clocks.monotonicNanos() + pause.toNanos(), isThrottled);
        state.setWaitReason(why, clocks.wallNanos());
    }

    /// Tries a record again on which our own code has failed. After [#MAX_TRIES] the record counts as rejected.
    private void onError(PartitionReadState state, KafkaRecord record, Throwable error) {
        int tries = state.countInternalError(record.offset());
        if (tries == 1 && error != loggedError) {
            loggedError = error;
            String what = "internal error, record not accepted: " + state.partition() + " offset " + record.offset();
            LOG.log(Level.SEVERE, what, error);
        }
        String reason = "internal error in OpenWit: " + FailureText.of(error);
        if (tries < MAX_TRIES) {
            fetchLater(state, record.offset(), UNAVAILABLE_PAUSE, reason);
        } else {
            rejectedRecords.add(state, record, reason);
        }
    }

    private void fetchLater(PartitionReadState state, long offset, Duration pause, String why) {
        state.markForRefetch(offset);
        partitions.pause(state, pause, why);
    }

    /// Frees all runs, also those that the gateway answers later.
    void close() {
        partitionsWithRuns.forEach(this::dropUnsentRuns);
        metrics.kafkaHeldBytes.set(0);
        isClosed = true;
        dropAnswers();
    }

    private void dropAnswers() {
        while (isClosed && answers.poll() instanceof Answer late) {
            late.run.records().body().close();
        }
    }
}
