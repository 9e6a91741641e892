package io.openwit.source.kafka;

import io.openwit.base.model.Clocks;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Telemetry;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The partitions that this node reads, with their pauses, alarms and gauges. Not thread-safe.
///
/// The client polls for a paused partition as well, or the group would take the partition away. Records that come
/// during a pause are dropped and read again.
final class AssignedPartitions {
    private static final Duration UNREADABLE_PAUSE = Duration.ofSeconds(1);

    /// If a partition has no new error for this long after it resumed, it can be read again. Longer than one fetch
    /// takes.
    private static final long QUIET_NANOS = 5_000_000_000L;

    private final KafkaClient client;
    private final Clocks clocks;
    private final Telemetry telemetry;
    private final Map<KafkaPartition, PartitionReadState> states = new TreeMap<>();

    /// The partitions with an alarm, and why they cannot be read. The alarm ends when a partition is read again.
    private final Map<KafkaPartition, String> unreadable = new TreeMap<>();

    /// The last result and argument of [#findReading], because a fetch brings many records of one partition.
    private @Nullable PartitionReadState recent;
    private @Nullable KafkaPartition recentKey;

    AssignedPartitions(KafkaClient client, Clocks clocks, Telemetry telemetry) {
        this.client = client;
        this.clocks = clocks;
        this.telemetry = telemetry;
    }

    void begin(PartitionReadState state) {
        recent = null;
        states.put(state.partition(), state);
        telemetry.metrics().kafkaPartitions.set(states.size());
    }

    /// @return the state of the partition; null if it was not read
    @Nullable
    PartitionReadState remove(KafkaPartition partition) {
        recent = null;
        PartitionReadState state = states.remove(partition);
        if (state != null) {
            state.assignment().revoke();
        }
        telemetry.metrics().kafkaPartitions.set(states.size());
        telemetry.metrics().kafkaLag.remove(partition.topic(), Integer.toString(partition.number()));
        telemetry.alarms().clear(Alarm.KAFKA_PARTITION_STOPPED, partition.toString());
        clearUnreadableAlarm(partition);
        return state;
    }

    /// @return null if the partition is not read, or not yet
    @Nullable
    PartitionReadState find(KafkaPartition partition) {
        return states.get(partition);
    }

    /// @return null if the partition is paused or not read, so that its records are ignored
    @Nullable
    PartitionReadState findReading(KafkaPartition partition) {
        if (recent == null || recentKey != partition) {
            recentKey = partition;
            recent = states.get(partition);
        }
        return recent == null || recent.paused() ? null : recent;
    }

    Collection<PartitionReadState> all() {
        return states.values();
    }

    // --- pauses

    void pause(PartitionReadState state, Duration time, String why) {
        if (states.get(state.partition()) != state) {
            return; // the partition has been revoked or given a new start offset
        }
        if (!state.paused()) {
            client.pause(state.partition());
            telemetry.metrics().kafkaPauses.labelValues(state.partition().topic()).inc();
        }
        state.pauseUntil(clocks.monotonicNanos() + time.toNanos(), why, clocks.wallNanos());
    }

    void pauseAll(Duration time, String why) {
        states.values().forEach(state -> pause(state, time, why));
    }

    /// Resumes the partitions whose pause is over.
    ///
    /// @param hasRoom whether more records of a partition can be submitted
    void resumeDue(Predicate<PartitionReadState> hasRoom) {
        long now = clocks.monotonicNanos();
        for (PartitionReadState state : states.values()) {
            if (state.isDue(now) && hasRoom.test(state)) {
                resume(state);
            }
        }
    }

    /// Makes the client drop what it has fetched of a partition and fetch it again, unless the partition is paused.
    void seekToPosition(PartitionReadState state) {
        if (!state.paused()) {
            resume(state);
        }
    }

    private void resume(PartitionReadState state) {
        try {
            long from = state.resumeOffset();
            client.resume(state.partition(), from);
            // Marked as resumed only after the seek, because records that come before it have to be read again.
            state.resumed(from, clocks.monotonicNanos());
        } catch (KafkaFailure e) {
            unreadable(state, e.getMessage());
        }
    }

    /// Stops a partition at a record until the operator has dealt with it.
    void stop(PartitionReadState state, long offset, String reason) {
        KafkaPartition partition = state.partition();
        client.pause(partition);
        state.stop("on_error: stop: " + reason, clocks.wallNanos());
        clearUnreadableAlarm(partition);
        telemetry.alarms().raise(Alarm.KAFKA_PARTITION_STOPPED, partition.toString(), partition + " offset " + offset
                + ": " + reason
                + "; the partition is stopped, because on_error is stop: restart the node when the record can be read,"
                + " or set on_error to dead_letter to skip the record");
    }

    // --- trouble with reading

    /// Pauses a partition that cannot be read, and tries it again later.
    void unreadable(PartitionReadState state, @Nullable String why) {
        KafkaPartition partition = state.partition();
        pause(state, UNREADABLE_PAUSE, "it cannot be read: " + why);
        unreadable.put(partition, partition + " cannot be read: " + why);
        telemetry.alarms()
                .raise(Alarm.KAFKA_PARTITION_UNREADABLE, partition.toString(),
                        partition + " cannot be read at offset " + state.resumeOffset()
                                + ", and is tried again: " + why);
    }

    /// Clears the alarms of partitions that can be read again, even if no record comes.
    void clearRecoveredAlarms() {
        long now = clocks.monotonicNanos();
        for (KafkaPartition partition : Set.copyOf(unreadable.keySet())) {
            PartitionReadState state = findReading(partition);
            if (state != null
                    && state.damagedBatch() == null
                    && now - state.resumedNanos() >= QUIET_NANOS
                    && client.readsAgain(partition)) {
                clearUnreadableAlarm(partition);
            }
        }
    }

    void clearUnreadableAlarm(KafkaPartition partition) {
        if (!unreadable.isEmpty() && unreadable.remove(partition) != null) {
            telemetry.alarms().clear(Alarm.KAFKA_PARTITION_UNREADABLE, partition.toString());
        }
    }

    /// Why nothing is read; null if at least one partition can be read, or none is assigned.
    @Nullable
    String failure() {
        return states.isEmpty() || unreadable.size() < states.size() ? null : unreadable.values().iterator().next();
    }

    // --- status

    /// @param end empty if it is not known, which removes the lag
    void updateLagMetric(PartitionReadState state, OptionalLong end) {
        String[] labels = {state.partition().topic(), Integer.toString(state.partition().number())};
        end.ifPresentOrElse(
                offset -> telemetry.metrics().kafkaLag.labelValues(labels)
                        .set(Math.max(0, offset - state.firstUnsettledOffset())),
                () -> telemetry.metrics().kafkaLag.remove(labels));
    }
}
