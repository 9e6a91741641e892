package io.openwit.source.kafka;

import io.openwit.base.model.Clocks;
import io.openwit.base.model.FailureText;
import io.openwit.base.model.Outcome;
import io.openwit.base.model.Outcome.Accepted;
import io.openwit.base.model.Outcome.Rejected;
import io.openwit.base.model.Outcome.Throttled;
import io.openwit.base.model.Outcome.Unavailable;
import io.openwit.base.stepper.Wakeup;
import io.openwit.base.telemetry.Metrics;
import io.openwit.gateway.ExportRequest;
import io.openwit.gateway.Gateway;
import io.openwit.gateway.RecordRun;
import io.openwit.gateway.limits.BodyRejectedException;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.source.BodyReader;
import io.openwit.source.RequestBodyCompression;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Collects fetched records in runs, submits the runs to the gateway, and settles each record by its outcome.
///
/// Owned by the thread that polls Kafka. The gateway answers on its own threads, and [#settleAnswers] takes the answers
/// over.
final class RunSubmitter {
    private static final Logger LOG = Logger.getLogger(RunSubmitter.class.getName());

    private static final Duration UNAVAILABLE_PAUSE = Duration.ofSeconds(1);

    /// How often a record on which our own code fails is tried before `on_error` decides.
    private static final int MAX_TRIES = 4;

    /// A process that has stood still for this long may have lost its partitions. Source: the broker's default of
    /// `group.min.session.timeout.ms`.
    private static final Duration MIN_SESSION = Duration.ofSeconds(6);

    /// Its client fetches on until it learns that, which takes less than this.
    private static final Duration LOSS_DETECTION_LIMIT = Duration.ofSeconds(30);

    private final Gateway gateway;
    private final AssignedPartitions partitions;
    private final FetchLimiter limiter;
    private final RejectedRecordWriter rejectedRecords;
    private final Clocks clocks;
    private final Metrics metrics;
    private final Queue<Answer> answers = new ConcurrentLinkedQueue<>();
    private final Wakeup answered = new Wakeup();
    private volatile boolean expectsAnswers = true;

    /// The partitions that hold runs, including those that have been revoked or given a new start offset.
    private final Set<PartitionReadState> holders = new LinkedHashSet<>();

    /// The internal error that was logged last. All records of a batch have the same one.
    private @Nullable Throwable loggedError;

    private long submittedNanos;
    private long suspectUntilNanos;

    private volatile boolean isClosed;

    private record Answer(PartitionReadState reader, FetchedRun run, Outcome outcome) {}

    RunSubmitter(Gateway gateway, AssignedPartitions partitions, FetchLimiter limiter,
            RejectedRecordWriter rejectedRecords, Clocks clocks, Metrics metrics) {
        this.gateway = gateway;
        this.partitions = partitions;
        this.limiter = limiter;
        this.rejectedRecords = rejectedRecords;
        this.clocks = clocks;
        this.metrics = metrics;
        submittedNanos = clocks.monotonicNanos();
        suspectUntilNanos = submittedNanos;
    }

    /// Adds a record to the open run of its partition, tenant and signal.
    void add(PartitionReadState reader, KafkaRecord record) {
        try {
            ByteBuffer value = record.value();
            if (value == null || !value.hasRemaining()) {
                metrics.kafkaRecords.labelValues(reader.partition().topic(), "empty").inc();
                reader.markSettled(record.offset());
            } else {
                add(reader, record, value);
            }
        } catch (BodyRejectedException e) {
            switch (e.outcome()) {
                case Rejected(_, String why) -> rejectedRecords.add(reader, record, why);
                case Throttled(_, Duration pause, String why) -> fetchLater(reader, record.offset(), pause, why);
                case Accepted _,Unavailable _ -> onError(reader, record, e);
            }
        } catch (RuntimeException e) {
            onError(reader, record, e);
        }
    }

    private void add(PartitionReadState reader, KafkaRecord record, ByteBuffer value) throws BodyRejectedException {
        List<KafkaRecord.Header> headers = record.headers();
        TopicMapping.Stream stream;
        try {
            stream = reader.streamOf(headers);
        } catch (IllegalArgumentException e) {
            rejectedRecords.add(reader, record, String.valueOf(e.getMessage()));
            return;
        }
        if (RequestBodyCompression.ofStart(value) == RequestBodyCompression.IDENTITY) {
            add(reader, stream, record, headers, value, null);
            return;
        }
        byte[] large; // the buffer may never have room for such a value twice
        try (RequestBody plain = gateway.admission().newBodyDespiteQuota(stream.tenant(), KafkaSource.SOURCE)) {
            plain.write(value.duplicate());
            BodyReader.unpackValue(plain);
            if (plain.length() <= plain.maxReplaceableBytes() / 2) {
                add(reader, stream, record, headers, ByteBuffer.wrap(plain.array(), 0, plain.length()), value);
                return;
            }
            large = Arrays.copyOf(plain.array(), plain.length());
        }
        add(reader, stream, record, headers, ByteBuffer.wrap(large), value);
    }

    private void add(PartitionReadState reader, TopicMapping.Stream stream, KafkaRecord record,
            List<KafkaRecord.Header> headers, ByteBuffer value, @Nullable ByteBuffer packed)
            throws BodyRejectedException {
        long offset = record.offset();
        // A record that has failed before gets a batch of its own, so that no record is rejected because of another.
        boolean isApart = reader.hasFailed(offset);
        FetchedRun run = reader.runs().findOpen(stream);
        // A run is probably as large as the one before it, and its body would be copied whenever it grows.
        int expectedBytes = run == null ? 0 : Math.min(run.records().body().length(), RecordRun.MAX_BYTES);
        boolean isNew = false;
        if (run == null || isApart || !run.hasRoomFor(offset, value)) {
            RecordRun records = gateway.newRun(reader.assignment(), stream.tenant(), KafkaSource.SOURCE);
            run = new FetchedRun(reader.partition(), stream, records, isApart);
            isNew = true;
        }
        long before = run.bytes();
        try {
            if (isNew) {
                run.records().body().expect(expectedBytes);
            }
            run.add(record, headers, value, packed);
        } finally {
            if (run.records().size() == 0) {
                run.records().body().close();
            }
        }
        limiter.hold(reader, run.bytes() - before);
        reader.inFlight(offset);
        if (isNew) {
            holders.add(reader);
            reader.runs().open(run);
        }
    }

    /// Submits the runs that are due, and drops those of partitions that this node reads no more.
    ///
    /// @param withOpen whether the open runs take no further records
    void submitDue(boolean withOpen) {
        long now = clocks.monotonicNanos();
        if (now - submittedNanos >= MIN_SESSION.toNanos()) {
            suspectUntilNanos = now + LOSS_DETECTION_LIMIT.toNanos();
        }
        submittedNanos = now;
        for (PartitionReadState reader : holders) {
            if (partitions.find(reader.partition()) != reader) {
                dropUnsentRuns(reader);
            } else if (withOpen && !reader.runs().isRefused()) {
                reader.runs().queueOpen();
            }
            while (reader.runs().takeDue(now) instanceof FetchedRun run) {
                submit(reader, run);
                settleAnswers(); // a quota refuses at once, and would refuse the next runs too
            }
        }
        holders.removeIf(reader -> reader.heldBytes() == 0);
        metrics.kafkaHeldBytes.set(limiter.bytes());
    }

    private void submit(PartitionReadState reader, FetchedRun run) {
        ExportRequest request = run.request(reader.rule(), gateway);
        if (submittedNanos - suspectUntilNanos < 0) {
            reader.assignment().markPossiblyStored(Objects.requireNonNull(request.record()));
        }
        gateway.submit(request, run.records()).outcome().thenAccept(outcome -> {
            request.trace().end(outcome);
            answers.add(new Answer(reader, run, outcome));
            answered.wake();
            dropAnswers();
        });
    }

    /// Drops the runs of a partition that are not in flight. Their records are fetched again.
    void dropUnsentRuns(PartitionReadState reader) {
        for (FetchedRun run : reader.runs().takeUnsent()) {
            run.forEachOffset(reader::refetch);
            release(reader, run);
            partitions.pause(reader, UNAVAILABLE_PAUSE, "other partitions need the memory of its refused records");
        }
    }

    private void release(PartitionReadState reader, FetchedRun run) {
        limiter.hold(reader, -run.bytes());
        run.records().body().close();
    }

    /// Waits until the gateway answers, but no longer than the limit.
    void awaitAnswer(Duration limit) {
        answered.await(limit.toNanos());
    }

    /// Waits until these partitions have no run in flight, but no longer than the limit.
    void awaitAnswers(Collection<PartitionReadState> readers, Duration limit) {
        long end = clocks.monotonicNanos() + limit.toNanos();
        settleAnswers();
        while (expectsAnswers && clocks.monotonicNanos() - end < 0
                && readers.stream().anyMatch(reader -> reader.runs().hasInFlight())) {
            answered.await(end - clocks.monotonicNanos());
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
            settle(answer.reader, answer.run, answer.outcome);
        }
    }

    private void settle(PartitionReadState reader, FetchedRun run, Outcome ofRun) {
        RecordRun records = run.records();
        Outcome refusal = null;
        int accepted = 0;
        int end;
        for (int i = records.next(0); i < records.size(); i = records.next(end)) {
            end = i + 1;
            Outcome outcome = records.outcome(i, ofRun);
            switch (outcome) {
                case Accepted _ -> {
                    end = records.endOfSameOutcome(i);
                    reader.markSettled(records.offset(i), records.offset(end - 1));
                    accepted += end - i;
                }
                case Rejected(_, String why) -> rejectedRecords.add(reader, run.record(i), why);
                case Unavailable(_, Throwable error) when error != null -> onError(reader, run.record(i), error);
                case Throttled _,Unavailable _ -> {
                    refusal = outcome;
                    continue;
                }
            }
            records.remove(i, end);
        }
        metrics.kafkaRecords.labelValues(reader.partition().topic(), "accepted").inc(accepted);
        if (refusal instanceof Throttled(_, Duration pause, String why)) {
            retry(reader, run, pause, why, true);
        } else if (refusal instanceof Unavailable(String why, _)) {
            retry(reader, run, UNAVAILABLE_PAUSE, why, false);
        } else {
            reader.runs().finish(run);
            release(reader, run);
        }
    }

    private void retry(PartitionReadState reader, FetchedRun run, Duration pause, String why, boolean isThrottled) {
        if (!reader.runs().isRefused()) {
            metrics.kafkaPauses.labelValues(reader.partition().topic()).inc();
        }
        reader.runs().retry(run, clocks.monotonicNanos() + pause.toNanos(), isThrottled);
        reader.setWaitReason(why, clocks.wallNanos());
    }

    /// Tries a record again on which our own code has failed. After [#MAX_TRIES] the record counts as rejected.
    private void onError(PartitionReadState reader, KafkaRecord record, Throwable error) {
        int tries = reader.countInternalError(record.offset());
        if (tries == 1 && error != loggedError) {
            loggedError = error;
            String what = "internal error, record not accepted: " + reader.partition() + " offset " + record.offset();
            LOG.log(Level.SEVERE, what, error);
        }
        String reason = "internal error in OpenWit: " + FailureText.of(error);
        if (tries < MAX_TRIES) {
            fetchLater(reader, record.offset(), UNAVAILABLE_PAUSE, reason);
        } else {
            rejectedRecords.add(reader, record, reason);
        }
    }

    private void fetchLater(PartitionReadState reader, long offset, Duration pause, String why) {
        reader.refetch(offset);
        partitions.pause(reader, pause, why);
    }

    /// Frees all runs, also those that the gateway answers later.
    void close() {
        holders.forEach(this::dropUnsentRuns);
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
