package io.openwit.source.kafka;

import static io.openwit.base.keys.ConfigValueType.TABLE;
import static io.openwit.base.keys.ConfigValueType.TEXT;
import static io.openwit.base.keys.ConfigValueType.choice;
import static io.openwit.base.keys.ConfigValueType.optional;
import static io.openwit.base.keys.ConfigValueType.secret;

import io.openwit.base.keys.ConfigKey;
import io.openwit.base.keys.ConfigKeySection;
import io.openwit.base.keys.ConfigValues;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The keys for the Kafka source.
public final class KafkaSettings {
    public static final ConfigKeySection SECTION = new ConfigKeySection();

    public static final ConfigKey<Optional<String>> KAFKA_BROKERS = SECTION.key(
            "ingestion.kafka.brokers", optional(TEXT), Optional.empty(),
            "HOST:PORT of the brokers, separated by commas");
    public static final ConfigKey<String> KAFKA_GROUP_ID = SECTION.key(
            "ingestion.kafka.group_id", TEXT, "openwit", "the consumer group");
    public static final ConfigKey<List<Map<String, String>>> KAFKA_TOPICS = SECTION.key(
            "ingestion.kafka.topics", TABLE, List.of(),
            "topics to read: {pattern, format, signal, tenant, service, from_header, on_error}; format is"
                    + " otlp_proto, otlp_json, ndjson or text; on_error is dead_letter or stop");
    public static final ConfigKey<KafkaClientOpener> KAFKA_CLIENT = SECTION.key(
            "ingestion.kafka.client", choice(KafkaClientOpener.class), KafkaClientOpener.AUTO,
            "librdkafka, java, or auto: librdkafka if its library is installed, otherwise java");
    public static final ConfigKey<OffsetReset> KAFKA_OFFSET_RESET = SECTION.key(
            "ingestion.kafka.auto_offset_reset", choice(OffsetReset.class), OffsetReset.EARLIEST,
            "earliest or latest: where to start if the group has no committed offset, or if the record at that offset"
                    + " is gone");
    public static final ConfigKey<String> KAFKA_PROPERTIES = SECTION.key(
            "ingestion.kafka.properties.<name>", secret(TEXT), "",
            "further settings of the Kafka client by librdkafka's names, such as {security.protocol: SASL_SSL}; their"
                    + " values are never shown");

    /// The time between two commits. Kafka's clients know this property and check its value, but the source commits.
    public static final String COMMIT_INTERVAL = "auto.commit.interval.ms";

    /// `ingestion.kafka.auto_offset_reset`.
    public enum OffsetReset {
        EARLIEST,
        LATEST
    }

    private KafkaSettings() {}

    public static Duration commitInterval(ConfigValues keys) {
        return Duration.ofMillis(Long.parseLong(keys.all(KAFKA_PROPERTIES).getOrDefault(COMMIT_INTERVAL, "1000")));
    }
}
