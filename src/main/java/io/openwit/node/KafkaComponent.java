package io.openwit.node;

import io.openwit.base.deadletter.InputLetters;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.Loops;
import io.openwit.base.process.Wiring;
import io.openwit.config.rules.KafkaRules;
import io.openwit.door.kafka.KafkaClient;
import io.openwit.door.kafka.KafkaFailure;
import io.openwit.door.kafka.KafkaSettings;
import io.openwit.door.kafka.KafkaSource;
import io.openwit.door.kafka.KafkaStatus;
import io.openwit.door.kafka.TopicRule;
import io.openwit.gateway.Gateway;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;

/// The Kafka door of this process.
public final class KafkaComponent {
    private static final Logger LOG = Logger.getLogger(KafkaComponent.class.getName());

    /// The name of the thread that reads Kafka.
    public static final String LOOP = "kafka";

    private final Wiring wiring;
    private final KafkaSource source;
    private final Loops.Group thread;
    private boolean isStopped;

    /// Starts to read.
    ///
    /// @throws CommandException the configuration has a mistake; the message says what to change
    KafkaComponent(Wiring wiring, Gateway gateway, InputLetters letters) throws CommandException {
        this.wiring = wiring;
        List<TopicRule> topics = KafkaRules.topics(wiring.config());
        Map<String, String> properties = KafkaRules.properties(wiring.config());
        try {
            KafkaClient client = wiring.get(KafkaSettings.KAFKA_CLIENT).open(properties, topics);
            source = new KafkaSource(
                    wiring.config(),
                    topics,
                    client,
                    gateway,
                    letters,
                    wiring.clocks(),
                    wiring.telemetry(),
                    wiring.virtualThreads());
        } catch (KafkaFailure e) {
            throw CommandException.usage("ingestion.kafka: " + e.getMessage(), e);
        }
        thread = wiring.threads();
        thread.start(LOOP, source);
    }

    KafkaStatus status() {
        return source.status();
    }

    /// Settles the records in flight and leaves the group. If the client does not end in time, the node ends without
    /// it, and the group notices that after a while. A second call does nothing.
    void stop() {
        // A broker that is away must leave time for the other doors and for the followers of the WAL.
        Duration limit = wiring.stopTimeout().dividedBy(2);
        if (isStopped || !thread.stop(limit)) {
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
