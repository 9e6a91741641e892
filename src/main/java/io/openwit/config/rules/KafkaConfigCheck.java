package io.openwit.config.rules;

import io.openwit.base.keys.Config;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.source.kafka.KafkaPayloadFormat;
import io.openwit.source.kafka.KafkaSettings;
import io.openwit.source.kafka.TopicMapping;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Reads and checks the section `ingestion.kafka` of the configuration.
public final class KafkaConfigCheck {
    private static final Set<String> FIELDS =
            Set.of("pattern", "format", "signal", "tenant", "service", "from_header", "on_error");

    /// Properties that are set elsewhere, with the advice to give.
    private static final Map<String, String> ELSEWHERE = Map.of(
            "bootstrap.servers", "set ingestion.kafka.brokers",
            "metadata.broker.list", "set ingestion.kafka.brokers",
            "group.id", "set ingestion.kafka.group_id",
            "auto.offset.reset", "set ingestion.kafka.auto_offset_reset",
            "enable.auto.commit", "remove it, because offsets are committed when their records are in the WAL");

    private KafkaConfigCheck() {}

    /// The mistakes in `ingestion.kafka.properties` that can be found without a client, one line each.
    static List<String> mistakes(Map<String, String> properties) {
        List<String> mistakes = new ArrayList<>();
        properties.forEach((name, value) -> {
            String instead = ELSEWHERE.get(name);
            if (instead != null) {
                mistakes.add("ingestion.kafka.properties." + name + " has no effect: " + instead);
            } else if (name.equals(KafkaSettings.COMMIT_INTERVAL) && !value.matches("[0-9]{1,8}")) {
                mistakes.add("ingestion.kafka.properties." + name
                        + " must be a number of milliseconds, such as 5000, not " + value);
            }
        });
        return mistakes;
    }

    /// The properties of the Kafka client, with those that have keys of their own.
    public static Map<String, String> properties(Config config) {
        Map<String, String> all = new TreeMap<>(config.all(KafkaSettings.KAFKA_PROPERTIES));
        all.putIfAbsent(KafkaSettings.COMMIT_INTERVAL, Long.toString(KafkaSettings.commitInterval(config).toMillis()));
        all.put("bootstrap.servers", config.get(KafkaSettings.KAFKA_BROKERS).orElseThrow());
        all.put("group.id", config.get(KafkaSettings.KAFKA_GROUP_ID));
        return all;
    }

    /// Reads the rules in `ingestion.kafka.topics`.
    ///
    /// @throws IllegalArgumentException a rule has a mistake; the message says which one
    public static List<TopicMapping> topics(Config config) {
        List<TopicMapping> rules = new ArrayList<>();
        for (Map<String, String> fields : config.get(KafkaSettings.KAFKA_TOPICS)) {
            String pattern = fields.getOrDefault("pattern", "");
            for (String field : fields.keySet()) {
                if (!FIELDS.contains(field)) {
                    throw new IllegalArgumentException(
                            "a topic has no field " + field + "; its fields are " + String.join(", ", FIELDS));
                }
            }
            String signal = fields.get("signal");
            String tenant = fields.get("tenant");
            rules.add(new TopicMapping(
                    pattern,
                    format(fields.getOrDefault("format", KafkaPayloadFormat.OTLP_PROTO.label())),
                    signal == null ? null : Signal.ofLabel(signal),
                    tenant == null ? null : new TenantId(tenant),
                    fields.get("service"),
                    readsHeaders(fields.getOrDefault("from_header", "false")),
                    stops(fields.getOrDefault("on_error", "dead_letter"))));
        }
        return rules;
    }

    private static KafkaPayloadFormat format(String label) {
        return Arrays.stream(KafkaPayloadFormat.values())
                .filter(format -> format.label().equals(label))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("format must be one of "
                        + Arrays.stream(KafkaPayloadFormat.values())
                                .map(KafkaPayloadFormat::label)
                                .collect(Collectors.joining(", "))
                        + ", not " + label));
    }

    /// A word that is silently taken as false would give the rows to the wrong tenant.
    private static boolean readsHeaders(String fromHeader) {
        return switch (fromHeader.toLowerCase(Locale.ROOT)) {
            case "true" -> true;
            case "false", "no", "off", "0", "" -> false;
            default -> throw new IllegalArgumentException("from_header must be true or false, not " + fromHeader);
        };
    }

    private static boolean stops(String onError) {
        return switch (onError.toLowerCase(Locale.ROOT)) {
            case "stop" -> true;
            case "dead_letter" -> false;
            default -> throw new IllegalArgumentException("on_error must be dead_letter or stop, not " + onError);
        };
    }
}
