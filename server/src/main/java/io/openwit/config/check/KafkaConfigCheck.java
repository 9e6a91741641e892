package io.openwit.config.check;

import io.openwit.gateway.access.AccessSettings;
import io.openwit.gateway.access.PresentedToken;
import io.openwit.keys.Config;
import io.openwit.keys.NodeSettings;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.source.SourceSettings;
import io.openwit.source.kafka.KafkaPayloadFormat;
import io.openwit.source.kafka.KafkaSettings;
import io.openwit.source.kafka.RecordAttributes;
import io.openwit.source.kafka.TopicMapping;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Reads and checks the section `ingestion.kafka` of the configuration.
public final class KafkaConfigCheck {
    private static final Set<String> FIELDS =
            Set.of("pattern", "format", "signal", "tenant", "service", "from_header", "on_error", "attributes",
                    "headers", "require_token");

    /// Properties that are set elsewhere, with the advice to give.
    private static final Map<String, String> ELSEWHERE = Map.of(
            "bootstrap.servers", "set ingestion.kafka.brokers",
            "metadata.broker.list", "set ingestion.kafka.brokers",
            "group.id", "set ingestion.kafka.group_id",
            "auto.offset.reset", "set ingestion.kafka.auto_offset_reset",
            "enable.auto.commit", "remove it, because offsets are committed when their records are in the WAL");

    /// The default topics of the Collector's Kafka exporter.
    private static final Map<String, Signal> COLLECTOR_TOPICS =
            Map.of("otlp_logs", Signal.LOGS, "otlp_spans", Signal.TRACES, "otlp_metrics", Signal.METRICS);

    private KafkaConfigCheck() {}

    /// The errors in `ingestion.kafka.properties` that can be found without a client, one line each.
    static List<String> errors(Map<String, String> properties) {
        List<String> errors = new ArrayList<>();
        properties.forEach((name, value) -> {
            String instead = ELSEWHERE.get(name);
            if (instead != null) {
                errors.add("ingestion.kafka.properties." + name + " has no effect: " + instead);
            } else if (name.equals(KafkaSettings.COMMIT_INTERVAL) && !value.matches("[0-9]{1,8}")) {
                errors.add("ingestion.kafka.properties." + name
                        + " must be a number of milliseconds, such as 5000, not " + value);
            }
        });
        if (!properties.containsKey("security.protocol")) {
            // The names are sorted, so a login with SASL is found before its certificates.
            properties.keySet().stream().filter(name -> name.matches("(sasl|ssl)\\..+")).sorted().findFirst()
                    .ifPresent(name -> errors.add("ingestion.kafka.properties." + name + " is set, but the client uses"
                            + " neither TLS nor a login: set ingestion.kafka.properties.security.protocol: "
                            + (name.startsWith("sasl") ? "SASL_SSL" : "SSL") + ", or PLAINTEXT if you want that"));
        }
        return errors;
    }

    /// Warns of topics that the node ignores because the source is disabled by default.
    static Optional<String> warning(Config config) {
        if (config.isWritten(SourceSettings.KAFKA_ENABLED) || config.get(KafkaSettings.KAFKA_TOPICS).isEmpty()
                || !config.get(NodeSettings.DEPLOYMENT_ROLE).hasGateway()) {
            return Optional.empty();
        }
        return Optional.of(config.about(KafkaSettings.KAFKA_TOPICS)
                + " is set, but the node reads no topic: set ingestion.sources.kafka.enabled to true, or to false to"
                + " end this warning");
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
    /// @throws IllegalArgumentException a rule has an error; the message says which one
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
            KafkaPayloadFormat format = format(fields.getOrDefault("format", KafkaPayloadFormat.OTLP_PROTO.label()));
            boolean fromHeader = readsHeaders(fields.getOrDefault("from_header", "false"));
            boolean isOtlp = format == KafkaPayloadFormat.OTLP_PROTO || format == KafkaPayloadFormat.OTLP_JSON;
            if (signal == null && isOtlp && !fromHeader && !pattern.contains("{signal}")) {
                signal = signalOfCollectorTopic(pattern).label();
            }
            boolean isTenantOpen = fromHeader && tenant == null && !pattern.contains("{tenant}");
            if (isTenantOpen && config.get(AccessSettings.AUTHENTICATION) && !fields.containsKey("require_token")) {
                throw new IllegalArgumentException("pattern \"" + pattern + "\": authentication is enabled, but"
                        + " from_header lets any producer name any tenant: add require_token: true, or"
                        + " require_token: false if you trust all producers of the topic");
            }
            rules.add(new TopicMapping(
                    pattern,
                    format,
                    signal == null ? null : Signal.ofLabel(signal),
                    tenant == null ? null : new TenantId(tenant),
                    fields.get("service"),
                    fromHeader,
                    config.get(AccessSettings.TENANT_HEADER).orElse(null),
                    requiresToken(fields, config),
                    stops(fields.getOrDefault("on_error", "dead_letter")),
                    new RecordAttributes(names(fields, "attributes"), names(fields, "headers"))));
        }
        return rules;
    }

    private static List<String> names(Map<String, String> fields, String list) {
        return Stream.of(fields.getOrDefault(list, "").replaceAll("^\\[|]$", "").split(",")).map(String::strip)
                .filter(name -> !name.isEmpty()).toList();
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

    private static boolean requiresToken(Map<String, String> fields, Config config) {
        String value = fields.getOrDefault("require_token", "false");
        if (value.equalsIgnoreCase("false")) {
            return false;
        }
        if (!value.equalsIgnoreCase("true")) {
            throw new IllegalArgumentException("require_token must be true or false, not " + value);
        }
        if (!config.get(AccessSettings.AUTHENTICATION)) {
            throw new IllegalArgumentException("require_token needs security.authentication.enabled and a tokens file");
        }
        for (String header : names(fields, "headers")) {
            if (PresentedToken.mayBeIn(header, config.get(AccessSettings.TOKEN_HEADER))) {
                throw new IllegalArgumentException(
                        "with require_token, headers must not list " + header + ", because rows would keep the token");
            }
        }
        return true;
    }

    private static Signal signalOfCollectorTopic(String pattern) {
        Signal signal = COLLECTOR_TOPICS.get(pattern);
        if (signal == null) {
            String entry = "{pattern: \"" + pattern + "\", ";
            throw new IllegalArgumentException("pattern \"" + pattern + "\" names no signal: write " + entry
                    + "signal: logs} for OTLP (or traces, or metrics), or " + entry + "format: ndjson} for log lines"
                    + " (or text); {signal} in the pattern and from_header: true also name a signal");
        }
        return signal;
    }

    private static boolean stops(String onError) {
        return switch (onError.toLowerCase(Locale.ROOT)) {
            case "stop" -> true;
            case "dead_letter" -> false;
            default -> throw new IllegalArgumentException("on_error must be dead_letter or stop, not " + onError);
        };
    }
}
