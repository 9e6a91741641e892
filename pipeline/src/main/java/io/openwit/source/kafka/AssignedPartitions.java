package io.openwit.source.kafka;

import static java.util.Objects.requireNonNull;

import io.openwit.model.Clocks;
import io.openwit.source.kafka.AssignedPartition.AwaitingOffset;
import io.openwit.source.kafka.AssignedPartition.CheckingTruncation;
import io.openwit.source.kafka.AssignedPartition.Ignored;
import io.openwit.source.kafka.AssignedPartition.Phase;
import io.openwit.source.kafka.AssignedPartition.Reading;
import io.openwit.source.kafka.client.KafkaClient;
import io.openwit.source.kafka.client.KafkaFailure;
import io.openwit.source.kafka.client.KafkaPartition;
import io.openwit.source.kafka.client.PartitionProgress;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The partitions that the group has assigned to this node, with their pauses, alarms and gauges. Not thread-safe.
///
/// The client polls for a paused partition as well, or the group would take the partition away. Records that come
/// during a pause are dropped and read again.
final class AssignedPartitions {
    private static final Logger LOG = Logger.getLogger(AssignedPartitions.class.getName());

    private static final Duration UNREADABLE_PAUSE = Duration.ofSeconds(1);

    /// If a partition has no new error for this long after it resumed, it can be read again. Longer than one fetch
    /// takes.
    private static final long QUIET_NANOS = 5_000_000_000L;

    private final List<TopicMapping> rules;
    private final KafkaClient client;
    private final TopicMetadataRefresher topics;
    private final Clocks clocks;
    private final Telemetry telemetry;
    private final Map<KafkaPartition, AssignedPartition> assigned = new TreeMap<>();

    /// How many partitions are being read.
    private int reading;

    /// The result of [#all]; null if a phase has changed since.
    private @Nullable List<PartitionReadState> states;

    /// The last result and argument of [#findReading], because a fetch brings many records of one partition.
    private @Nullable PartitionReadState recent;
    private @Nullable KafkaPartition recentKey;

    /// @param rules the first one that matches a topic applies to it
    AssignedPartitions(List<TopicMapping> rules, KafkaClient client, TopicMetadataRefresher topics, Clocks clocks,
            Telemetry telemetry) {
        this.rules = rules;
        this.client = client;
        this.topics = topics;
        this.clocks = clocks;
        this.telemetry = telemetry;
    }

    // --- phases

    void assign(KafkaPartition partition) {
        revoke(partition);
        Optional<TopicMapping> rule = rules.stream().filter(each -> each.matches(partition.topic())).findFirst();
        if (rule.isEmpty()) {
            LOG.warning("partition not read, because the topic's name has no valid tenant: " + partition);
        }
        if (rule.isPresent() && isShared(partition.topic(), rule.get())) {
            telemetry.metrics().anonymous.shareTopic(partition.topic());
        }
        Phase first =
                rule.<Phase>map(its -> new AwaitingOffset(its, AwaitingOffset.NOT_KNOWN, false)).orElse(new Ignored());
        assigned.put(partition, new AssignedPartition(partition, first, clocks.monotonicNanos()));
        topics.refreshSoon();
    }

    /// Whether a topic belongs to no single tenant. A pattern may match a topic for each tenant, although its rule
    /// takes the tenants from headers.
    private static boolean isShared(String topic, TopicMapping rule) {
        boolean mayBeOfOne = rule.requiresToken() || rule.streams(topic).namedTenant(List.of()).isPresent();
        return !mayBeOfOne && (rule.topic().isPresent() || rule.findStream(topic, List.of()).isPresent());
    }

    AssignedPartition begin(PartitionReadState state) {
        telemetry.alarms().clear(Alarm.KAFKA_PARTITION_UNPLACED, state.partition().toString());
        return setPhase(state.partition(), new Reading(state));
    }

    /// Stops reading a partition until [StartOffsetChooser] has found its offset, as in [AwaitingOffset].
    void awaitOffset(KafkaPartition id, PartitionProgress known, boolean mayBeTruncated) {
        TopicMapping rule = rules.stream().filter(each -> each.matches(id.topic())).findFirst().orElseThrow();
        client.pause(id);
        setPhase(id, new AwaitingOffset(rule, known, mayBeTruncated)).evidence().forgetEnd();
        topics.refreshSoon();
    }

    /// Stops reading a partition, and removes it with its alarms and its lag. Does nothing if it is not assigned.
    void revoke(KafkaPartition partition) {
        if (isAssigned(partition)) {
            setPhase(partition, new Ignored());
            assigned.remove(partition);
            telemetry.alarms().clear(Alarm.KAFKA_PARTITION_UNPLACED, partition.toString());
        }
    }

    AssignedPartition setPhase(KafkaPartition id, Phase next) {
        AssignedPartition partition = requireNonNull(assigned.get(id));
        reading += next instanceof Reading ? 1 : 0;
        if (partition.state() instanceof PartitionReadState ended) {
            reading--;
            ended.assignment().revoke();
            telemetry.metrics().kafkaLag.remove(id.topic(), Integer.toString(id.number()));
            telemetry.alarms().clear(Alarm.KAFKA_PARTITION_STOPPED, id.toString());
            clearUnreadableAlarm(ended);
        }
        partition.setPhase(next);
        states = null;
        recent = null;
        telemetry.metrics().kafkaPartitions.set(reading);
        return partition;
    }

    /// The partitions that await their offset and no retry, up to the limit.
    Map<KafkaPartition, AwaitingOffset> dueForLookup(long now, int limit) {
        if (reading == assigned.size()) {
            return Map.of();
        }
        Map<KafkaPartition, AwaitingOffset> due = new TreeMap<>();
        assigned.forEach((id, partition) -> {
            if (due.size() < limit && partition.phase() instanceof AwaitingOffset its
                    && (its.failures() == 0 || now - its.retryNanos() >= 0)) {
                due.put(id, its);
            }
        });
        return due;
    }

    Map<KafkaPartition, CheckingTruncation> checkingTruncation() {
        if (reading == assigned.size()) {
            return Map.of();
        }
        Map<KafkaPartition, CheckingTruncation> checking = new TreeMap<>();
        assigned.forEach((id, partition) -> {
            if (partition.phase() instanceof CheckingTruncation its) {
                checking.put(id, its);
            }
        });
        return checking;
    }

    /// Makes all partitions that await their offset due.
    void retryPlacing(long now) {
        for (AssignedPartition partition : assigned.values()) {
            if (partition.phase() instanceof AwaitingOffset its && its.failures() > 0) {
                partition.setPhase(
                        new AwaitingOffset(its.rule(), its.known(), its.mayBeTruncated(), its.failures(), now));
            }
        }
    }

    boolean isAssigned(KafkaPartition partition) {
        return assigned.containsKey(partition);
    }

    /// All partitions of this node, also those that it has not begun to read.
    Collection<AssignedPartition> assigned() {
        return assigned.values();
    }

    /// The partitions that are being read.
    List<PartitionReadState> all() {
        if (states == null) {
            states = assigned.values().stream().map(AssignedPartition::state).filter(Objects::nonNull).toList();
        }
        return states;
    }

    /// @return null if the partition is not read, or not yet
    @Nullable
    PartitionReadState find(KafkaPartition partition) {
        return assigned.get(partition) instanceof AssignedPartition its ? its.state() : null;
    }

    /// @return null if the partition is paused or not read, so that its records are ignored
    @Nullable
    PartitionReadState findReading(KafkaPartition partition) {
        if (recent == null || recentKey != partition) {
            recentKey = partition;
            recent = find(partition);
        }
        return recent == null || recent.paused() ? null : recent;
    }

    // --- pauses

    void pause(PartitionReadState state, Duration time, String why) {
        if (find(state.partition()) != state) {
            return; // the partition has been revoked or given a new start offset
        }
        if (!state.paused()) {
            client.pause(state.partition());
            telemetry.metrics().kafkaPauses.labelValues(state.partition().topic()).inc();
        }
        state.pauseUntil(clocks.monotonicNanos() + time.toNanos(), why, clocks.wallNanos());
    }

    void pauseAll(Duration time, String why) {
        all().forEach(state -> pause(state, time, why));
    }

    /// Resumes the partitions whose pause is over.
    ///
    /// @param hasRoom whether more records of a partition can be submitted
    void resumeDue(Predicate<PartitionReadState> hasRoom) {
        long now = clocks.monotonicNanos();
        for (PartitionReadState state : all()) {
            if (state.isDue(now) && hasRoom.test(state)) {
                resume(state);
            }
        }
    }

    /// Fetches the partitions anew that have reported no end for a while.
    void fetchQuietOnesAgain(long now) {
        for (AssignedPartition partition : assigned.values()) {
            if (partition.evidence().takeNeedsFetch(now)
                    && findReading(partition.id()) instanceof PartitionReadState state) {
                resume(state);
            }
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
        clearUnreadableAlarm(state);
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
        state.setUnreadable(partition + " cannot be read: " + why);
        telemetry.alarms()
                .raise(Alarm.KAFKA_PARTITION_UNREADABLE, partition.toString(),
                        partition + " cannot be read at offset " + state.resumeOffset()
                                + ", and is tried again: " + why);
    }

    /// Clears the alarms of partitions that can be read again, even if no record comes.
    void clearRecoveredAlarms() {
        long now = clocks.monotonicNanos();
        for (PartitionReadState state : all()) {
            if (state.unreadable() != null && !state.paused()
                    && state.damagedBatch() == null
                    && now - state.resumedNanos() >= QUIET_NANOS
                    && client.readsAgain(state.partition())) {
                clearUnreadableAlarm(state);
            }
        }
    }

    void clearUnreadableAlarm(PartitionReadState state) {
        if (state.unreadable() != null) {
            state.setUnreadable(null);
            telemetry.alarms().clear(Alarm.KAFKA_PARTITION_UNREADABLE, state.partition().toString());
        }
    }

    /// Why nothing is read; null if at least one partition can be read, or none is assigned.
    @Nullable
    String failure() {
        boolean isAnyReadable = all().stream().anyMatch(state -> state.unreadable() == null);
        return isAnyReadable || all().isEmpty() ? null : all().getFirst().unreadable();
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
