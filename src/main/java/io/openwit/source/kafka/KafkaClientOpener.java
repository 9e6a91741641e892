package io.openwit.source.kafka;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Collectors;

/// Opens the Kafka client that the configuration asks for.
public enum KafkaClientOpener {
    /// librdkafka if its library is installed, otherwise Apache's client.
    AUTO,
    LIBRDKAFKA,
    JAVA;

    private static final Logger LOG = Logger.getLogger(KafkaClientOpener.class.getName());

    /// How long a new topic waits at most before it is read. The default of both clients is 5 minutes.
    private static final String NEW_TOPICS_MILLIS = "30000";

    private static final String STRATEGY = "partition.assignment.strategy";

    /// A rebalance interrupts only the partitions that move.
    private static final String COOPERATIVE = "cooperative-sticky";

    static final String PROTOCOL = "group.protocol";

    /// The protocol of groups that has [#STRATEGY]. It is set so that a client with another default keeps it.
    private static final String CLASSIC = "classic";

    /// @param properties in librdkafka's names; `bootstrap.servers` and `group.id` are among them
    /// @throws KafkaFailure librdkafka is asked for but not installed, or a property is unknown; the message says what
    ///     to do
    public KafkaClient open(Map<String, String> properties, List<TopicMapping> topics) throws KafkaFailure {
        Map<String, String> all = new TreeMap<>(properties);
        all.putIfAbsent("client.id", "openwit");
        all.putIfAbsent("check.crcs", "true");
        // Skips the records of aborted transactions.
        all.putIfAbsent("isolation.level", "read_committed");
        all.putIfAbsent("topic.metadata.refresh.interval.ms", NEW_TOPICS_MILLIS);
        fix(all, STRATEGY, COOPERATIVE);
        fix(all, PROTOCOL, CLASSIC);
        String subscription =
                topics.stream().map(TopicMapping::subscription).collect(Collectors.joining("|", "^(", ")$"));
        KafkaClient client = open(all, subscription);
        LOG.log(Level.INFO, "Kafka is read by {0}: topics={1}", new Object[] {client.name(), topics});
        return client;
    }

    /// Sets a property that the operator cannot change.
    private static void fix(Map<String, String> all, String name, String value) throws KafkaFailure {
        if (!all.getOrDefault(name, value).equalsIgnoreCase(value)) {
            throw new KafkaFailure("ingestion.kafka.properties." + name + " is always " + value + ": remove it");
        }
        all.put(name, value);
    }

    private KafkaClient open(Map<String, String> all, String subscription) throws KafkaFailure {
        Librdkafka library = null;
        try {
            library = this == JAVA ? null : Librdkafka.load();
        } catch (KafkaFailure e) {
            if (this == LIBRDKAFKA) {
                throw e;
            }
            LOG.info(e.getMessage() + "; using Apache's Java client, which needs more memory");
        }
        if (library == null) {
            return new JavaKafkaClient(JavaClientProperties.of(all), subscription, new KafkaAdminQueries(all));
        }
        Map<String, String> withDefaults = new TreeMap<>(library.defaults());
        withDefaults.putAll(all);
        return new LibrdkafkaClient(library, withDefaults, subscription, new KafkaAdminQueries(all));
    }
}
