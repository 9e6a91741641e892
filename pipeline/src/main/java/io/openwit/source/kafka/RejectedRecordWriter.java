package io.openwit.source.kafka;

import io.openwit.deadletter.InputDeadLetter;
import io.openwit.deadletter.InputDeadLetterStore;
import io.openwit.gateway.Gateway;
import io.openwit.model.Clocks;
import io.openwit.model.FailureText;
import io.openwit.source.kafka.client.KafkaPartition;
import io.openwit.source.kafka.client.KafkaRecord;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/// Keeps rejected records as dead letters, or stops their partition. The records of one poll are written together. Not
/// thread-safe.
///
/// A virtual thread does the writing. If the thread that polls Kafka waited for the disk, the group would take its
/// partitions away. Only the rare record that is too large to copy makes that thread wait.
///
/// After a kill, an uncommitted record can become a dead letter twice.
final class RejectedRecordWriter {
    private static final Duration NO_ROOM_PAUSE = Duration.ofSeconds(10);
    private static final Duration WAIT_FOR_OTHERS = Duration.ofSeconds(1);
    private static final Duration WAIT_FOR_DISK = Duration.ofMillis(100);

    /// Limits the bytes of the records that wait for the next write. The last record may exceed the limit.
    private static final int MAX_BYTES = 4 << 20;

    private final AssignedPartitions partitions;
    private final Gateway gateway;
    private final InputDeadLetterStore deadLetters;
    private final Clocks clocks;
    private final Telemetry telemetry;
    private final Executor virtualThreads;
    private final UnkeptRefusalAlarm unkeptRefusals;
    private List<Waiting> waiting = new ArrayList<>();
    private long waitingBytes;
    private @Nullable Write write;

    /// The partitions with an alarm, and the record that could not be kept. The alarm ends when the partition is past
    /// that record.
    private final Map<KafkaPartition, Long> withoutRoom = new HashMap<>();

    /// @param isRefused whether the record's token was refused, so that its dead letter has no content
    private record Waiting(PartitionReadState state, long offset, InputDeadLetter deadLetter, boolean isRefused) {}

    /// @param kept indexes in `records` of those that there was room for; completes when they are forced
    private record Write(List<Waiting> records, Future<BitSet> kept) {}

    RejectedRecordWriter(
            AssignedPartitions partitions,
            Gateway gateway,
            InputDeadLetterStore deadLetters,
            Clocks clocks,
            Telemetry telemetry,
            Executor virtualThreads) {
        this.gateway = gateway;
        this.partitions = partitions;
        this.deadLetters = deadLetters;
        this.clocks = clocks;
        this.telemetry = telemetry;
        this.virtualThreads = virtualThreads;
        unkeptRefusals = new UnkeptRefusalAlarm(telemetry.alarms(), clocks.monotonicNanos());
    }

    /// @param record copied within the limits of [KafkaDeadLetterConverter]
    void add(PartitionReadState state, KafkaRecord record, String reason) {
        long offset = record.offset();
        if (partitions.find(state.partition()) != state) {
            return; // the next owner of the partition fetches the record again
        }
        if (state.rule().stopsOnError()) {
            state.markForRefetch(offset);
            if (state.firstUnsettledOffset() == offset) {
                partitions.stop(state, offset, reason);
            } else {
                // The operator may move the group past this record, so all earlier records have to be settled first.
                partitions.pause(state, WAIT_FOR_OTHERS, "records before a rejected one are in flight");
            }
            return;
        }
        if (waitingBytes >= MAX_BYTES) {
            state.markForRefetch(offset);
            partitions.pause(state, WAIT_FOR_DISK, "dead letters wait for the disk");
            return;
        }
        InputDeadLetter asSent = KafkaDeadLetterConverter.of(record, state.rule(), reason, clocks.wallNanos());
        InputDeadLetter deadLetter = KafkaDeadLetterConverter.redacted(asSent, state.rule(), gateway.rules());
        state.markDeadLetterPending(offset);
        boolean isRefused =
                state.rule().requiresToken() && !(record instanceof AuthenticatedRecord) && !state.hasFailed(offset);
        Waiting next = new Waiting(state, offset, deadLetter, isRefused);
        if (record.value() instanceof ByteBuffer value && !isRefused && needsFragments(value)) {
            FutureTask<BitSet> kept = new FutureTask<>(() -> keepFragments(deadLetter, reason, value));
            kept.run();
            settle(new Write(List.of(next), kept));
            return;
        }
        waiting.add(next);
        waitingBytes += deadLetter.payload().bytes();
    }

    /// The rules cannot search a large value for secrets, and a partition would wait for ever for room that the dead
    /// letters do not have. Only the broker has such a value.
    private boolean needsFragments(ByteBuffer value) {
        return value.remaining() > KafkaDeadLetterConverter.MAX_VALUE_BYTES && !gateway.rules().hidesSecrets()
                && storedBytes(value) <= deadLetters.maxBytes();
    }

    /// Base64 adds a third, and each fragment repeats the key and the headers.
    private static long storedBytes(ByteBuffer value) {
        return value.remaining() * 3L / 2;
    }

    /// Runs on the thread that polls Kafka, because the value is too large to copy, and is valid only until the next
    /// poll.
    private BitSet keepFragments(InputDeadLetter whole, String reason, ByteBuffer value) throws IOException {
        boolean isKept = storedBytes(value) <= deadLetters.room();
        for (int i = 0; isKept && i < KafkaDeadLetterConverter.fragments(value); i++) {
            isKept = deadLetters.keep(KafkaDeadLetterConverter.fragment(whole, reason, value, i));
        }
        BitSet kept = new BitSet();
        kept.set(0, isKept);
        return kept;
    }

    /// Whether a write is in progress.
    boolean isWriting() {
        return write != null;
    }

    /// Calls [#step] until all records are settled, or the time is up.
    void flush(Duration limit) {
        long end = clocks.monotonicNanos() + limit.toNanos();
        step();
        for (Write open = write; open != null; open = write) {
            try {
                open.kept.get(end - clocks.monotonicNanos(), TimeUnit.NANOSECONDS);
            } catch (TimeoutException e) {
                return; // the next owner of the partition reads them again
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            } catch (ExecutionException e) {
                // [#step] reports the failure.
            }
            step();
        }
    }

    /// Settles the records whose dead letters are forced, and starts the next write. If there is no room for a dead
    /// letter, its partition pauses. A refused record is only counted then, because a producer whose token has expired
    /// would otherwise stop the other producers' records within a minute or two.
    void step() {
        Write done = write;
        if (done != null && done.kept.isDone()) {
            write = null;
            settle(done);
        }
        if (write == null && !waiting.isEmpty()) {
            write = begin(waiting);
            waiting = new ArrayList<>();
            waitingBytes = 0;
        }
        withoutRoom.entrySet().removeIf(entry -> clearAlarmIfPassed(entry.getKey(), entry.getValue()));
        unkeptRefusals.check(clocks.monotonicNanos());
    }

    /// Call this after the last [#flush].
    void close() {
        unkeptRefusals.close();
    }

    private Write begin(List<Waiting> records) {
        List<InputDeadLetter> written = records.stream().map(Waiting::deadLetter).toList();
        FutureTask<BitSet> kept = new FutureTask<>(() -> deadLetters.keep(written));
        try {
            virtualThreads.execute(kept);
            return new Write(records, kept);
        } catch (RejectedExecutionException e) {
            return new Write(records, CompletableFuture.failedFuture(e)); // the node is stopping
        }
    }

    private void settle(Write done) {
        boolean failed = done.kept.state() == Future.State.FAILED;
        BitSet kept = failed ? new BitSet() : done.kept.resultNow();
        String cause = failed
                ? "dead letters cannot be written, so partitions wait: " + FailureText.of(done.kept.exceptionNow())
                : "there is no room for dead letters, so partitions wait: raise deadletter.max_bytes, or redrive or"
                        + " discard some of them";
        for (int i = 0; i < done.records.size(); i++) {
            Waiting each = done.records.get(i);
            each.state.clearDeadLetterPending(each.offset);
            if (kept.get(i)) {
                markSettled(each, "dead_letter");
            } else if (each.isRefused && !failed) {
                markSettled(each, "refused");
                unkeptRefusals.add(each.state.partition(), each.offset, clocks.monotonicNanos());
            } else {
                pauseAndRefetch(each, cause);
            }
        }
    }

    private void markSettled(Waiting each, String result) {
        each.state.markSettled(each.offset);
        telemetry.metrics().kafkaRecords.labelValues(each.state.partition().topic(), result).inc();
    }

    private void pauseAndRefetch(Waiting each, String cause) {
        KafkaPartition partition = each.state.partition();
        each.state.markForRefetch(each.offset);
        partitions.pause(each.state, NO_ROOM_PAUSE, "a record cannot be kept as a dead letter");
        if (withoutRoom.putIfAbsent(partition, each.offset) == null) {
            String what = partition + " offset " + each.offset + ": " + each.deadLetter.reason();
            telemetry.alarms().raise(Alarm.KAFKA_DEAD_LETTERS_FULL, partition.toString(), cause + ": " + what);
        }
    }

    private boolean clearAlarmIfPassed(KafkaPartition partition, long offset) {
        PartitionReadState state = partitions.find(partition);
        boolean isPassed = state == null || state.firstUnsettledOffset() > offset;
        if (isPassed) {
            telemetry.alarms().clear(Alarm.KAFKA_DEAD_LETTERS_FULL, partition.toString());
        }
        return isPassed;
    }
}
