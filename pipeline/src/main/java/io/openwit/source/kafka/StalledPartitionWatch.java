package io.openwit.source.kafka;

import io.openwit.source.kafka.client.KafkaClient;
import io.openwit.source.kafka.client.KafkaPartition;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/// Shows the lag of each partition, and raises an alarm for each partition that is not being read. Not thread-safe.
///
/// Both clients retry most faults in silence, so this class asks for [ReadEvidence] instead of waiting for errors. It
/// also names the partitions that no member of the group has. Without a recent end, a partition has no lag.
///
/// The partitions of a dead member raise no alarm until its `session.timeout.ms` has passed. If Apache's admin client
/// cannot log in, the alarm names no broker, and does not cover partitions that no member has.
final class StalledPartitionWatch {
    /// Limits the lines of the alarm, and the partitions that one line names.
    private static final int MAX_NAMED = 10;

    /// Alarms that name a partition together with a more exact cause.
    private static final List<Alarm> MORE_EXACT =
            List.of(Alarm.KAFKA_PARTITION_STOPPED, Alarm.KAFKA_PARTITION_UNREADABLE, Alarm.KAFKA_DEAD_LETTERS_FULL);

    private final KafkaClient client;
    private final AssignedPartitions partitions;
    private final TopicMetadataRefresher topics;
    private final Telemetry telemetry;

    /// Whether the source has waited for room since the last check.
    private boolean isSaturated;

    StalledPartitionWatch(
            KafkaClient client, AssignedPartitions partitions, TopicMetadataRefresher topics, Telemetry telemetry) {
        this.client = client;
        this.partitions = partitions;
        this.topics = topics;
        this.telemetry = telemetry;
    }

    /// Notes that the source has had no room for further records.
    void onNoRoom() {
        isSaturated = true;
    }

    /// Updates the lag and the alarm. Call this about once a second, also while the client fails.
    ///
    /// @param ends those that a refresh of the metadata has just brought
    /// @param isThrottled whether a quota of the brokers delays the fetches
    void check(Map<KafkaPartition, Long> ends, boolean isThrottled, long now) {
        Map<String, List<KafkaPartition>> stalled = new LinkedHashMap<>();
        BiConsumer<KafkaPartition, String> report = (partition, cause) -> {
            if (!hasOtherAlarm(partition)) {
                stalled.computeIfAbsent(cause, _ -> new ArrayList<>()).add(partition);
            }
        };
        for (AssignedPartition partition : partitions.assigned()) {
            if (partition.state() instanceof PartitionReadState state) {
                partition.evidence().update(state, reportedEnd(state, ends), isSaturated, now);
                partitions.updateLagMetric(state, partition.evidence().end());
            }
            if (partition.evidence().isStalled(now)) {
                report.accept(partition.id(), cause(partition, isThrottled));
            }
        }
        topics.unassignedNanos().forEach((partition, since) -> {
            if (now - since >= ReadEvidence.LIMIT_NANOS && !partitions.isAssigned(partition)) {
                report.accept(partition, "not assigned to any member of the group");
            }
        });
        telemetry.alarms().set(Alarm.KAFKA_PARTITION_STALLED, "", describe(stalled));
        isSaturated = false;
    }

    /// The client keeps a partition's last end for ever, so it counts only after a fetch.
    private OptionalLong reportedEnd(PartitionReadState state, Map<KafkaPartition, Long> ends) {
        OptionalLong fetched = client.end(state.partition());
        fetched.ifPresent(state::setEndOffset);
        long end = Math.max(ends.getOrDefault(state.partition(), -1L), state.takeFetched() ? fetched.orElse(-1) : -1);
        return end < 0 ? OptionalLong.empty() : OptionalLong.of(end);
    }

    private boolean hasOtherAlarm(KafkaPartition partition) {
        return telemetry.alarms().isRaised(Alarm.KAFKA_UNREACHABLE, "")
                || MORE_EXACT.stream().anyMatch(its -> telemetry.alarms().isRaised(its, partition.toString()));
    }

    private String cause(AssignedPartition partition, boolean isThrottled) {
        Optional<String> leader = topics.metadata().leaders().getOrDefault(partition.id(), Optional.of("unknown"));
        if (partition.evidence().end().isEmpty() && !topics.metadata().ends().containsKey(partition.id())) {
            return leader.map(its -> "no answer from the leader (" + its + ")").orElse("no leader");
        }
        PartitionReadState state = partition.state();
        if (state == null) {
            return "not begun; the log says why";
        }
        if (state.status(OptionalLong.empty()).pause().orElse(null) instanceof PartitionStatus.Pause pause) {
            return "paused: " + pause.why();
        }
        if (state.heldBytes() > 0) {
            return "records wait for the WAL, or for the answer of an ingest node";
        }
        return isThrottled
                ? BrokerHealthChecker.THROTTLED
                : "no records come from the leader (" + leader.orElse("none") + "); a transaction may be open";
    }

    /// One line for each cause; empty if no partition is stalled.
    private static Optional<String> describe(Map<String, List<KafkaPartition>> stalled) {
        return stalled.entrySet().stream()
                .limit(MAX_NAMED)
                .map(line -> names(line.getValue()) + ": not read for a minute or longer: " + line.getKey())
                .reduce((above, below) -> above + "\n" + below);
    }

    private static String names(List<KafkaPartition> all) {
        return all.stream().limit(MAX_NAMED).map(KafkaPartition::toString).collect(Collectors.joining(", "))
                + (all.size() > MAX_NAMED ? " and " + (all.size() - MAX_NAMED) + " more" : "");
    }

    /// Ends the alarm, because other members take over the partitions.
    void close() {
        telemetry.alarms().clear(Alarm.KAFKA_PARTITION_STALLED);
    }
}
