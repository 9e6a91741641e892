package io.openwit.node;

import io.openwit.admin.AdminApi.BatchPage;
import io.openwit.admin.AdminApi.KafkaPage;
import io.openwit.config.ConfigKeys;
import io.openwit.config.ConfigKeys.OffsetReset;
import io.openwit.config.rules.KafkaRules;
import io.openwit.deadletter.InputLetters;
import io.openwit.gateway.Gateway;
import io.openwit.process.CommandException;
import io.openwit.source.kafka.KafkaClient;
import io.openwit.source.kafka.KafkaConfig;
import io.openwit.source.kafka.KafkaFailure;
import io.openwit.source.kafka.KafkaSource;
import io.openwit.source.kafka.KafkaStatus;
import io.openwit.source.kafka.PartitionStatus;
import io.openwit.source.kafka.TopicRule;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The Kafka door of this process.
public final class KafkaPart {
    private static final Logger LOG = Logger.getLogger(KafkaPart.class.getName());

    /// The name of the thread that reads Kafka.
    public static final String LOOP = "kafka";

    /// Records may take this fraction of the buffer for requests, because the other doors need the rest.
    private static final int BUFFER_SHARE = 3;

    private final Wiring wiring;
    private final KafkaSource source;
    private boolean isStopped;

    /// Starts to read.
    ///
    /// @throws CommandException the configuration has a mistake; the message says what to change
    KafkaPart(Wiring wiring, Gateway gateway, InputLetters letters) throws CommandException {
        this.wiring = wiring;
        List<TopicRule> topics = KafkaRules.topics(wiring.config());
        Map<String, String> properties = KafkaRules.properties(wiring.config());
        try {
            KafkaClient client = wiring.get(ConfigKeys.KAFKA_CLIENT).open(properties, topics);
            source = new KafkaSource(
                    new KafkaConfig(
                            topics,
                            wiring.get(ConfigKeys.KAFKA_OFFSET_RESET) == OffsetReset.EARLIEST,
                            wiring.get(ConfigKeys.BUFFER_BYTES) / BUFFER_SHARE,
                            KafkaRules.commitInterval(properties)),
                    client,
                    gateway,
                    letters,
                    wiring.clocks(),
                    wiring.telemetry(),
                    wiring.virtualThreads());
        } catch (KafkaFailure e) {
            throw CommandException.usage("ingestion.kafka: " + e.getMessage(), e);
        }
        wiring.loops().start(LOOP, source);
    }

    /// The status of the Kafka door, for the admin address.
    KafkaPage page() {
        KafkaStatus status = source.status();
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("client", status.client());
        fields.put("brokers", wiring.get(ConfigKeys.KAFKA_BROKERS).orElseThrow());
        fields.put("group", wiring.get(ConfigKeys.KAFKA_GROUP_ID));
        String reading = status.partitions().isEmpty() ? "waiting" : "reading";
        fields.put("state", status.failure() != null ? "failing" : reading);
        fields.put("failure", status.failure());
        return new KafkaPage(fields, status.partitions().stream().map(KafkaPart::page).toList());
    }

    private static BatchPage page(PartitionStatus partition) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("topic", partition.partition().topic());
        fields.put("partition", partition.partition().number());
        fields.put("rule", partition.rule());
        fields.put("position", known(partition.position()));
        fields.put("committed", known(partition.committed()));
        fields.put("end", partition.end().isPresent() ? partition.end().getAsLong() : null);
        fields.put("lag", partition.end().isPresent() && partition.committed() >= 0
                ? Math.max(0, partition.end().getAsLong() - partition.committed())
                : null);
        fields.put("paused_since", partition.pause().map(pause -> pause.since().toString()).orElse(null));
        fields.put("paused_why", partition.pause().map(PartitionStatus.Pause::why).orElse(null));
        return new BatchPage(partition.tenant().orElse(null), fields);
    }

    private static @Nullable Long known(long offset) {
        return offset < 0 ? null : offset;
    }

    /// Settles the records in flight and leaves the group. If the client does not end in time, the node ends without
    /// it, and the group notices that after a while. A second call does nothing.
    void stop() {
        Duration limit = wiring.stopTimeout();
        if (isStopped || !wiring.loops().stop(LOOP, limit)) {
            return;
        }
        isStopped = true;
        Thread closing = Thread.ofPlatform().daemon().name("stop-kafka").start(source::close);
        try {
            if (!closing.join(limit)) {
                LOG.log(
                        Level.WARNING,
                        "the Kafka client does not end: waited_ms={0}; the group reassigns its partitions after"
                                + " session.timeout.ms",
                        limit.toMillis());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
