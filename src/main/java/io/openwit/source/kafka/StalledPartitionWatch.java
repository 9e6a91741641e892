package io.openwit.source.kafka;

import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Telemetry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Shows the lag of each partition, and raises an alarm for each partition that is not being read. Not thread-safe.
///
/// Both clients retry most faults in silence, so this class asks for evidence instead of waiting for errors. A
/// partition is being read if its first unsettled record advances, or if it is at an end that its leader just reported.
/// The rule applies to the partitions of this node, and to those that no member of the group has.
///
/// An end comes from a fetch or from a [BrokerTopicMetadata], and expires. Without an end, a partition has no lag.
final class StalledPartitionWatch {
    /// How long an end is valid, and how long a partition may lack evidence that it is being read.
    private static final long LIMIT_NANOS = 60_000_000_000L;

    private static final long REFRESH_NANOS = 10_000_000_000L;

    /// After this time without an end, a partition is fetched anew, so that librdkafka reports its end again. An idle
    /// partition needs that if there is no metadata, because Apache's client cannot log in with the properties.
    private static final long FETCH_AGAIN_NANOS = 20_000_000_000L;

    /// Limits the lines of the alarm, and the partitions that one line names.
    private static final int MAX_NAMED = 10;

    /// Alarms that name a partition together with a more exact cause.
    private static final List<Alarm> MORE_EXACT =
            List.of(Alarm.KAFKA_PARTITION_STOPPED, Alarm.KAFKA_PARTITION_UNREADABLE, Alarm.KAFKA_DEAD_LETTERS_FULL);

    private final KafkaClient client;
    private final AssignedPartitions partitions;
    private final Telemetry telemetry;

    /// All partitions of this node, including those that it has not begun to read.
    private final Set<KafkaPartition> assigned = new HashSet<>();

    private final Map<KafkaPartition, Evidence> watched = new TreeMap<>();

    /// The last metadata; [BrokerTopicMetadata#NONE] when it has expired.
    private BrokerTopicMetadata metadata = BrokerTopicMetadata.NONE;

    private long refreshedNanos;
    private long nextRefreshNanos;

    /// Set when a partition is assigned, whose lag should not wait for the next regular refresh.
    private boolean needsRefresh = true;

    /// The pending refresh; null if there is none.
    private @Nullable CompletableFuture<BrokerTopicMetadata> answer;

    /// Whether the source has waited for room since the last check.
    private boolean isSaturated;

    /// The partitions that have had no member since this node joined its group; null before the first refresh.
    private @Nullable Set<KafkaPartition> neverAssigned;

    private long joinedNanos;

    /// What is known of one partition. All times are monotonic.
    private static final class Evidence {
        /// When the partition was last known to be read.
        private long readNanos;

        /// The state in which the partition was read at the last check; null before it has begun.
        private @Nullable PartitionReadState state;

        /// The first unsettled record at the last check.
        private long next = -1;

        /// The end that the last fetch gave; negative if there is none, or if it has expired.
        private long fetchedEnd = -1;

        private long fetchedNanos;

        /// When an end came last, or was asked for by a new fetch.
        private long quietSinceNanos;

        private Evidence(long now) {
            readNanos = now;
            quietSinceNanos = now;
        }
    }

    StalledPartitionWatch(KafkaClient client, AssignedPartitions partitions, Telemetry telemetry) {
        this.client = client;
        this.partitions = partitions;
        this.telemetry = telemetry;
    }

    void assigned(KafkaPartition partition) {
        assigned.add(partition);
        needsRefresh = true;
    }

    void revoked(Collection<KafkaPartition> gone) {
        gone.forEach(assigned::remove);
    }

    /// Notes that the source has had no room for further records.
    void onNoRoom() {
        isSaturated = true;
    }

    /// The partition's high watermark; empty if its leader has not reported it lately.
    OptionalLong end(KafkaPartition partition) {
        Evidence evidence = watched.get(partition);
        long end = Math.max(metadata.ends().getOrDefault(partition, -1L), evidence == null ? -1 : evidence.fetchedEnd);
        return end < 0 ? OptionalLong.empty() : OptionalLong.of(end);
    }

    /// Updates the lag and the alarm. Call this about once a second, also while the client fails.
    void check(long now) {
        refreshMetadata(now);
        Set<KafkaPartition> wanted = new HashSet<>(assigned);
        wanted.addAll(metadata.unassigned());
        watched.keySet().retainAll(wanted);
        wanted.forEach(partition -> watched.computeIfAbsent(partition, _ -> new Evidence(now)));

        Map<String, List<KafkaPartition>> stalled = new LinkedHashMap<>();
        watched.forEach((partition, evidence) -> {
            PartitionReadState state = partitions.find(partition);
            if (now - evidence.fetchedNanos >= LIMIT_NANOS) {
                evidence.fetchedEnd = -1;
            }
            if (state != null) {
                gather(state, evidence, now);
                partitions.updateLagMetric(state, end(partition));
            }
            if (now - evidence.readNanos >= LIMIT_NANOS && !hasOtherAlarm(partition)) {
                stalled.computeIfAbsent(cause(partition, state), _ -> new ArrayList<>()).add(partition);
            }
        });
        telemetry.alarms().set(Alarm.KAFKA_PARTITION_STALLED, "", describe(stalled));
        isSaturated = false;
    }

    private boolean hasOtherAlarm(KafkaPartition partition) {
        return telemetry.alarms().isRaised(Alarm.KAFKA_UNREACHABLE, "")
                || MORE_EXACT.stream().anyMatch(its -> telemetry.alarms().isRaised(its, partition.toString()));
    }

    private void refreshMetadata(long now) {
        if (answer != null && answer.isDone()) {
            metadata = answer.join();
            refreshedNanos = now;
            answer = null;
            rejoinIfPartitionsAreLeftOut(now);
        } else if (now - refreshedNanos >= LIMIT_NANOS) {
            metadata = BrokerTopicMetadata.NONE;
        }
        if (answer == null && (needsRefresh || now - nextRefreshNanos >= 0)) {
            needsRefresh = false;
            nextRefreshNanos = now + REFRESH_NANOS;
            answer = client.describeTopics(Set.copyOf(assigned));
        }
    }

    /// A node that returns after a kill gets its former partitions without a rebalance. Partitions that were added
    /// meanwhile then have no member, and the clients do not notice that.
    private void rejoinIfPartitionsAreLeftOut(long now) {
        if (!client.isMember() || metadata.equals(BrokerTopicMetadata.NONE)) {
            return;
        }
        if (neverAssigned == null) {
            neverAssigned = new HashSet<>(metadata.unassigned());
            joinedNanos = now;
        }
        neverAssigned.retainAll(metadata.unassigned());
        if (!neverAssigned.isEmpty() && now - joinedNanos >= REFRESH_NANOS / 2) {
            neverAssigned.clear();
            client.enforceRebalance();
        }
    }

    private void gather(PartitionReadState state, Evidence evidence, long now) {
        KafkaPartition partition = state.partition();
        if (evidence.state != null && evidence.state != state) {
            // The topic was recreated or the partition truncated, so the known ends are wrong.
            evidence.fetchedEnd = -1;
            metadata = BrokerTopicMetadata.NONE;
            needsRefresh = true;
        }
        evidence.state = state;
        OptionalLong fetched = client.end(partition);
        fetched.ifPresent(state::setEndOffset);
        boolean hasFetchedEnd = state.takeFetched() && fetched.isPresent();
        if (hasFetchedEnd) {
            evidence.fetchedEnd = fetched.getAsLong();
            evidence.fetchedNanos = now;
        }
        boolean hasNewEnd = hasFetchedEnd || (refreshedNanos == now && metadata.ends().containsKey(partition));
        // In a backlog of many partitions, each waits for its turn to be fetched.
        boolean awaitsTurn =
                isSaturated && hasNewEnd && !state.paused() && state.firstUnsettledOffset() == state.position();
        if (state.firstUnsettledOffset() != evidence.next || awaitsTurn
                || (hasNewEnd && state.firstUnsettledOffset() >= end(partition).orElseThrow())) {
            evidence.next = state.firstUnsettledOffset();
            evidence.readNanos = now;
        }
        if (hasNewEnd) {
            evidence.quietSinceNanos = now;
        } else if (now - evidence.quietSinceNanos >= FETCH_AGAIN_NANOS) {
            evidence.quietSinceNanos = now;
            partitions.seekToPosition(state);
        }
    }

    private String cause(KafkaPartition partition, @Nullable PartitionReadState state) {
        if (!assigned.contains(partition)) {
            return "not assigned to any member of the group";
        }
        Optional<String> leader = metadata.leaders().getOrDefault(partition, Optional.of("unknown"));
        if (end(partition).isEmpty()) {
            return leader.map(its -> "no answer from the leader (" + its + ")").orElse("no leader");
        }
        if (state == null) {
            return "not begun; the log says why";
        }
        return state.status(OptionalLong.empty()).pause()
                .map(pause -> "paused: " + pause.why())
                .orElse(state.heldBytes() > 0
                        ? "records wait for the WAL, or for the answer of an ingest node"
                        : "no records come from the leader (" + leader.orElse("none") + "); a transaction may be open");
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
