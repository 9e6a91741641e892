package io.openwit.source.kafka;

import io.openwit.model.Clocks;
import io.openwit.model.Deadline;
import io.openwit.source.kafka.client.KafkaClient;
import io.openwit.source.kafka.client.KafkaFailure;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Checks whether Kafka can be read at all, and reports why not. Not thread-safe.
///
/// A broker never delivers a batch that exceeds about 10 seconds of the quota `consumer_byte_rate`. If the machine of
/// the group's coordinator freezes, records wait about 20 seconds for another broker, and the alarm comes only if no
/// broker answers for 40 seconds.
final class BrokerHealthChecker {
    static final String THROTTLED = "the brokers throttle this node: raise its quota consumer_byte_rate, which must"
            + " also let the largest batch pass within the quota's window";

    private static final Logger LOG = Logger.getLogger(BrokerHealthChecker.class.getName());

    /// Time between two checks. If no record has come in between, the check asks the brokers why.
    private static final long CHECK_NANOS = 10_000_000_000L;

    private static final Duration CHECK_LIMIT = Duration.ofSeconds(5);

    /// Time between two searches for missing topics while records come, between two questions to an address that has
    /// not named its cluster yet, and between two log lines about a problem.
    private static final long LOG_NANOS = 60_000_000_000L;

    /// After this many checks without a record, a quota counts as a failure.
    private static final int MAX_THROTTLED_CHECKS = 6;

    /// How long the node may be outside its group before that is a failure.
    private static final long OUTSIDE_NANOS = 60_000_000_000L;

    /// While one of several brokers is frozen, another one answers a refresh of the metadata within this time.
    private static final long TAKEOVER_NANOS = 40_000_000_000L;

    /// Refused logins count as a failure only when they have gone on for this long.
    private static final long REFUSED_NANOS = 5_000_000_000L;

    /// Limits the log line of an alarm, which may name thousands of partitions.
    private static final int MAX_DETAIL = 1_000;

    private final KafkaClient client;
    private final List<TopicMapping> topics;
    private final TopicMetadataRefresher metadata;
    private final Telemetry telemetry;
    private final Deadline nextCheck;
    private final Deadline nextLog;
    private boolean hasRecords;

    /// The consecutive checks without a record.
    private int quietChecks;

    /// Until when a quota of the brokers counts as the cause of delays.
    private final Deadline throttlingEnd;

    private final Deadline nextComparison;

    /// When the node was last seen in its group, or began to join it.
    private long memberNanos;

    /// When the first login was refused since the last check that has passed.
    private OptionalLong refusedNanos = OptionalLong.empty();

    /// Why nothing is read; null if Kafka can be read.
    private @Nullable String failure;

    BrokerHealthChecker(KafkaClient client, List<TopicMapping> topics, TopicMetadataRefresher metadata, Clocks clocks,
            Telemetry telemetry) {
        this.client = client;
        this.topics = topics;
        this.metadata = metadata;
        this.telemetry = telemetry;
        memberNanos = clocks.monotonicNanos();
        nextLog = new Deadline(memberNanos);
        nextComparison = new Deadline(memberNanos);
        nextCheck = new Deadline(memberNanos + CHECK_NANOS / 2);
        throttlingEnd = new Deadline(memberNanos);
    }

    @Nullable
    String failure() {
        return failure;
    }

    /// Notes that a record has come.
    void onRecord() {
        hasRecords = true;
    }

    /// Returns whether a quota of the brokers has delayed a fetch lately. Call this about once a second.
    boolean checkThrottling(long now) {
        long delayNanos = client.throttleTime().toNanos();
        if (delayNanos > 0) {
            throttlingEnd.set(now, delayNanos + CHECK_NANOS);
        }
        return !throttlingEnd.isDue(now);
    }

    /// Checks from time to time why no record comes.
    ///
    /// @throws KafkaFailure the brokers do not answer, do not show this node any of its topics, or do not let it join
    ///     its group
    void check(long now) throws KafkaFailure {
        if (client.isMember()) {
            memberNanos = now;
        }
        if (!nextCheck.renewIfDue(now, CHECK_NANOS)) {
            return;
        }
        quietChecks = hasRecords ? 0 : quietChecks + 1;
        hasRecords = false;
        boolean isMinuteOver = nextLog.isDue(now);
        // A broker that throttles a connection also delays every other request on it.
        boolean isThrottled = checkThrottling(now);
        if (isThrottled && quietChecks >= MAX_THROTTLED_CHECKS) {
            throw new KafkaFailure("no record has come for a minute, because " + THROTTLED);
        }
        if (!isThrottled && (quietChecks > 0 || isMinuteOver)) {
            askForTopics(now);
        }
        if (now - memberNanos >= OUTSIDE_NANOS) {
            throw new KafkaFailure("this node has been outside its consumer group for a minute or longer: check that"
                    + " the brokers have a quorum, and that the node can reach the group's coordinator");
        }
        failure = null;
        refusedNanos = OptionalLong.empty();
        telemetry.alarms().clear(Alarm.KAFKA_UNREACHABLE);
        if (isMinuteOver) {
            nextLog.set(now, LOG_NANOS);
            logUnreadParts();
        }
        if (nextComparison.renewIfDue(now, LOG_NANOS)) {
            var _ = client.queries().clusterIds().thenAccept(this::compareClusters);
        }
    }

    private void askForTopics(long now) throws KafkaFailure {
        try {
            findMissing(client.topics(CHECK_LIMIT));
        } catch (KafkaFailure e) {
            // A client may keep asking a frozen broker, although the others have taken over.
            boolean othersAnswer = e.isTimeout() && client.queries().knowsSeveralBrokers()
                    && metadata.hasAnswerWithin(TAKEOVER_NANOS, now);
            if (quietChecks == 0 || othersAnswer) {
                LOG.log(Level.FINE, "the topics are not known, although a broker answers", e);
                return;
            }
            memberNanos = now; // The node cannot join without brokers or topics.
            throw e;
        }
    }

    /// Runs on an admin client's thread.
    private void compareClusters(Map<String, String> ids) {
        if (Set.copyOf(ids.values()).size() > 1) {
            telemetry.alarms().raise(Alarm.KAFKA_CLUSTERS_DIFFER, "ingestion.kafka.brokers has addresses of different"
                    + " Kafka clusters, and at most one of them is read; their ids are " + ids);
        }
    }

    private void logUnreadParts() {
        Map<String, String> standing = telemetry.alarms().standing();
        for (Alarm alarm : List.of(Alarm.KAFKA_TOPIC_MISSING, Alarm.KAFKA_PARTITION_UNREADABLE,
                Alarm.KAFKA_PARTITION_UNPLACED, Alarm.KAFKA_PARTITION_STALLED)) {
            String detail = standing.get(alarm.label());
            if (detail != null) {
                String shown = detail.substring(0, Math.min(MAX_DETAIL, detail.length()));
                LOG.log(Level.WARNING, "a part of Kafka is not read: {0}", shown);
            }
        }
    }

    private void findMissing(List<String> there) throws KafkaFailure {
        List<TopicMapping> missing =
                topics.stream().filter(rule -> there.stream().noneMatch(rule::matches)).toList();
        topics.stream()
                .filter(rule -> !missing.contains(rule))
                .forEach(rule -> telemetry.alarms().clear(Alarm.KAFKA_TOPIC_MISSING, rule.toString()));
        if (missing.isEmpty()) {
            return;
        }
        Set<String> names = missing.stream().flatMap(rule -> rule.topic().stream()).collect(Collectors.toSet());
        Set<String> hidden = client.queries().unauthorizedTopics(names)
                .completeOnTimeout(Set.of(), CHECK_LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                .join();
        missing.forEach(rule -> telemetry.alarms().raise(Alarm.KAFKA_TOPIC_MISSING, rule.toString(),
                whyMissing(rule, hidden) + (there.isEmpty() ? "" : "; the other topics are read")));
        if (there.isEmpty()) {
            throw new KafkaFailure(
                    missing.stream().map(rule -> whyMissing(rule, hidden)).collect(Collectors.joining("; ")));
        }
    }

    /// Explains why no topic matches a rule. For a pattern both reasons are possible, because the brokers list only the
    /// topics that this node may see.
    private static String whyMissing(TopicMapping rule, Set<String> hidden) {
        return rule.topic()
                .map(name -> hidden.contains(name)
                        ? "this node has no permission to see topic " + name + ": it needs READ"
                        : "topic " + name + " does not exist")
                .orElse("no topic matches " + rule + " of ingestion.kafka.topics, or this node may not see it");
    }

    void failed(KafkaFailure e, long now) {
        // Not every poll of a client that the group refuses fails. The trouble is over when no poll has failed for
        // [#CHECK_NANOS].
        nextCheck.set(now, CHECK_NANOS);
        if (e.isLoginRefused()) {
            if (refusedNanos.isEmpty()) {
                refusedNanos = OptionalLong.of(now);
                LOG.log(Level.INFO, "the Kafka client tries again: {0}", e.getMessage());
            }
            if (now - refusedNanos.getAsLong() < REFUSED_NANOS) {
                return;
            }
        }
        // Without a token, librdkafka reports only that the brokers do not answer.
        String reported = String.valueOf(e.getMessage());
        boolean isSilent = e.isTimeout() || (reported.contains("Connection refused") && !e.isOutage());
        String remedy = isSilent ? "; check that the brokers run, and that ingestion.kafka.brokers names them" : "";
        failure = client.queries().whyNoToken()
                .map(why -> "the node cannot log in: " + why + (reported.contains(why) ? "" : "; " + reported))
                .orElse(reported + remedy);
        if (!e.needsNewClient()) {
            telemetry.alarms().raise(Alarm.KAFKA_UNREACHABLE,
                    "Kafka cannot be read: " + failure + "; the other sources keep working; see docs/kafka.md");
        }
        if (nextLog.renewIfDue(now, LOG_NANOS)) {
            LOG.log(Level.WARNING, "Kafka cannot be read: {0}", failure);
        }
    }
}
