package io.openwit.node;

import io.openwit.config.check.KafkaConfigCheck;
import io.openwit.deadletter.InputDeadLetterStore;
import io.openwit.disk.FileSystemDisk;
import io.openwit.gateway.Gateway;
import io.openwit.job.Job;
import io.openwit.model.Invariant;
import io.openwit.process.CommandException;
import io.openwit.process.StepperThreads;
import io.openwit.process.Wiring;
import io.openwit.source.kafka.KafkaSettings;
import io.openwit.source.kafka.KafkaSource;
import io.openwit.source.kafka.TopicIdFile;
import io.openwit.source.kafka.TopicMapping;
import io.openwit.source.kafka.client.KafkaClient;
import io.openwit.source.kafka.client.KafkaClientOpener;
import io.openwit.source.kafka.client.KafkaFailure;
import io.openwit.source.kafka.client.KafkaLogin;
import io.openwit.telemetry.Alarm;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Reads Kafka while the node takes work. A node that drains or is cut off leaves its consumer group, so that others
/// read its partitions. Thread-safe.
public final class KafkaComponent {
    private static final Logger LOG = Logger.getLogger(KafkaComponent.class.getName());

    /// The name of the thread that reads Kafka.
    public static final String LOOP = "kafka";

    private static final Duration REJOIN_INTERVAL = Duration.ofSeconds(10);

    private final Wiring wiring;
    private final Gateway gateway;
    private final InputDeadLetterStore deadLetters;
    private final Optional<KafkaLogin> login;

    /// Of the last client, so that no caller waits while a client closes.
    private volatile Supplier<Optional<String>> clusterId = Optional::empty;

    /// Null while the node drains. Guarded by `this`.
    private @Nullable Reader reader;

    /// Guarded by `this`.
    private boolean isStopped;
    private boolean drains;
    private boolean isCutOff;
    private boolean wantsShortSession;

    private record Reader(KafkaSource source, StepperThreads.Group thread) {}

    /// @throws CommandException the configuration has an error; the message says what to change
    KafkaComponent(Wiring wiring, Gateway gateway, InputDeadLetterStore deadLetters, boolean drains)
            throws CommandException {
        this.wiring = wiring;
        this.gateway = gateway;
        this.deadLetters = deadLetters;
        this.drains = drains;
        wantsShortSession = gateway.isInCluster();
        try {
            login = KafkaLogin.of(KafkaConfigCheck.properties(wiring.config()), wiring.clocks());
        } catch (KafkaFailure e) {
            throw refusal(e);
        }
        login.ifPresent(tokens -> wiring.loops().start("kafka-login", tokens.renewal(wiring.telemetry().alarms())));
        synchronized (this) {
            reader = drains ? null : join();
        }
        wiring.loops().start("kafka-rejoin", Job.every(REJOIN_INTERVAL, wiring.clocks(), this::update));
    }

    synchronized void drain(boolean wanted) {
        drains = wanted;
        update();
    }

    /// The id of the Kafka cluster; empty until a broker has named it.
    Optional<String> clusterId() {
        return clusterId.get();
    }

    synchronized void setCutOff(boolean cutOff) {
        isCutOff = cutOff;
        update();
    }

    private synchronized void update() {
        boolean reads = !drains && !isCutOff && !isStopped;
        Reader open = reader;
        if (open != null && (!reads || open.source.needsReplacement())) {
            reader = null;
            leave(open);
        }
        if (reads && reader == null) {
            try {
                reader = join();
            } catch (CommandException e) {
                wiring.telemetry().alarms().raise(
                        Alarm.KAFKA_UNREACHABLE, "Kafka is not read, and the node tries again: " + e.getMessage());
            }
        }
    }

    private synchronized void useLongSession() {
        if (wantsShortSession && reader instanceof Reader open) {
            wantsShortSession = false;
            LOG.warning("the brokers refuse a short session, so the partitions of a dead node wait longer");
            reader = null;
            leave(open);
            update();
        }
    }

    /// Empty while the node drains.
    synchronized Optional<KafkaSource.Status> status() {
        return Optional.ofNullable(reader).map(open -> open.source.status());
    }

    synchronized void stop() {
        isStopped = true;
        update();
    }

    private Reader join() throws CommandException {
        List<TopicMapping> topics = KafkaConfigCheck.topics(wiring.config());
        try {
            KafkaClientOpener.Subscription subscription = TopicMapping.subscriptionOf(topics);
            Map<String, String> properties = KafkaClientOpener.withInstanceId(
                    KafkaConfigCheck.properties(wiring.config()), wiring.directory().path(), subscription);
            Map<String, String> used = wantsShortSession ? KafkaClientOpener.withShortSession(properties) : properties;
            KafkaClient client = wiring.get(KafkaSettings.KAFKA_CLIENT).open(used, login, subscription,
                    task -> Thread.ofPlatform().daemon().name("kafka-client").start(task));
            KafkaSource source = new KafkaSource(
                    wiring.config(),
                    topics,
                    client,
                    gateway,
                    deadLetters,
                    new TopicIdFile(new FileSystemDisk(), wiring.directory().path()),
                    wiring.clocks(),
                    wiring.telemetry(),
                    wiring.virtualThreads());
            if (!used.equals(properties)) {
                source.onSessionRefused(() -> wiring.virtualThreads().execute(this::useLongSession));
            }
            StepperThreads.Group thread = wiring.threads();
            clusterId = client.queries()::clusterId;
            thread.start(LOOP, source);
            return new Reader(source, thread);
        } catch (KafkaFailure | IOException e) {
            throw refusal(e);
        }
    }

    private static CommandException refusal(Exception e) {
        return CommandException.usage("ingestion.kafka: " + e.getMessage(), e).see("docs/kafka.md");
    }

    /// Settles the records in flight and leaves the group. If the client does not end in time, the node ends without
    /// it, and the group notices that after a while.
    private void leave(Reader open) {
        if (isCutOff) {
            open.source.abandonRecordsInFlight();
        }
        // A broker that is away must leave time for the other sources and for the followers of the WAL.
        Duration limit = wiring.stopTimeout().dividedBy(2);
        if (!open.thread.stop(limit)) {
            return;
        }
        Thread closing = Thread.ofPlatform().daemon().name("stop-kafka").start(() -> close(open.source));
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

    /// A node that only drains would go on after a broken invariant in the last commit.
    private void close(KafkaSource source) {
        try {
            source.close();
        } catch (Invariant.Broken e) {
            LOG.log(Level.SEVERE, "the last Kafka commit failed its check", e);
            wiring.fatal().accept(e.getMessage() + "; start the node again, and report this");
        }
    }
}
