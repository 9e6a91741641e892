package io.openwit.source.kafka.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Ints;
import io.openwit.source.kafka.client.AutoClientChoice.Library;
import io.openwit.source.kafka.client.AutoClientChoice.NoLibrary;
import io.openwit.source.kafka.client.AutoClientChoice.WeakLibrary;
import io.openwit.system.OperatingSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Opens the Kafka client that the configuration asks for.
///
/// Design note: a node derives its `group.instance.id` from its directory's inode and the kernel's boot id. A stored id
/// would be copied with the directory, and displace a running node.
public enum KafkaClientOpener {
    /// As [AutoClientChoice] decides.
    AUTO,
    LIBRDKAFKA,
    JAVA;

    private static final Logger LOG = Logger.getLogger(KafkaClientOpener.class.getName());

    /// How long a new topic waits at most before it is read. The default of both clients is 5 minutes.
    private static final String NEW_TOPICS_MILLIS = "30000";

    /// Limits a fetch from one broker, unless its first batch is larger. The limit counts compressed bytes, and
    /// librdkafka unpacks a whole fetch at once.
    private static final int FETCH_BYTES = 512 << 10;

    /// Properties that an operator may have set above [#FETCH_BYTES]. librdkafka accepts no limit of a fetch below the
    /// first, and the others would have no effect.
    private static final List<String> WITHIN_A_FETCH =
            List.of("message.max.bytes", "max.partition.fetch.bytes", "fetch.message.max.bytes");

    private static final String FETCH_LIMIT = "fetch.max.bytes";
    private static final String SESSION = "session.timeout.ms";
    private static final String HEARTBEAT = "heartbeat.interval.ms";

    /// A member learns of a rebalance with its next heartbeat, and a partition needs two rebalances to move.
    private static final int HEARTBEAT_MILLIS = 1_000;

    /// The partitions of a dead member wait this long in a cluster. The default of both clients is 45 seconds.
    private static final int SHORT_SESSION_MILLIS = 10_000;

    static final String INSTANCE = "group.instance.id";

    /// The start of the ids that the node chooses itself.
    private static final String OWN_INSTANCE = "openwit-directory-";

    private static final String STRATEGY = "partition.assignment.strategy";

    /// A rebalance interrupts only the partitions that move.
    private static final String COOPERATIVE = "cooperative-sticky";

    static final String PROTOCOL = "group.protocol";

    /// The protocol of groups that has [#STRATEGY]. It is set so that a client with another default keeps it.
    private static final String CLASSIC = "classic";

    /// @param pattern a regular expression for the names of the topics
    /// @param rules the same for people
    public record Subscription(String pattern, String rules) {}

    /// Gives a node a `group.instance.id`, so that it gets its partitions back at once after a kill.
    ///
    /// The id names the directory on the running kernel, where its lock admits one process. So a copy of the directory
    /// or of the machine displaces no node. It also names the topics, because the group would not notice new ones.
    public static Map<String, String> withInstanceId(
            Map<String, String> properties, Path directory, Subscription topics) throws IOException {
        String boot = OperatingSystem.CURRENT.kernelText("sys/kernel/random/boot_id");
        String place = boot + Files.readAttributes(directory, BasicFileAttributes.class).fileKey() + topics.rules;
        Map<String, String> all = new TreeMap<>(properties);
        if (!boot.isEmpty()) {
            all.putIfAbsent(INSTANCE, OWN_INSTANCE + UUID.nameUUIDFromBytes(place.getBytes(UTF_8)));
        }
        all.remove(INSTANCE, "");
        return all;
    }

    /// Lets the group move a dead member's partitions soon, unless the operator has set a session or slow heartbeats.
    /// This is safe only in a cluster, where the next reader finds the records that the dead one has stored.
    public static Map<String, String> withShortSession(Map<String, String> properties) {
        Map<String, String> all = new TreeMap<>(properties);
        if (number(all, HEARTBEAT).orElse(0) <= SHORT_SESSION_MILLIS / 3) {
            all.putIfAbsent(SESSION, Integer.toString(SHORT_SESSION_MILLIS));
        }
        return all;
    }

    /// The limit of a fetch from one broker.
    public static int fetchBytes(Map<String, String> properties) {
        return number(properties, FETCH_LIMIT).orElseGet(() -> WITHIN_A_FETCH.stream()
                .flatMap(name -> number(properties, name).stream()).reduce(FETCH_BYTES, Math::max));
    }

    /// Empty also if the value is no number, which the client reports.
    private static Optional<Integer> number(Map<String, String> properties, String name) {
        return Optional.ofNullable(Ints.tryParse(properties.getOrDefault(name, "").strip()));
    }

    /// Whether the member has an id from [#withInstanceId]. Unlike one with the operator's id, it leaves its group at a
    /// clean stop.
    static boolean hasOwnInstanceId(Map<?, ?> properties) {
        return properties.get(INSTANCE) instanceof String id && id.startsWith(OWN_INSTANCE);
    }

    /// Opens a client on the calling thread. Its login must need no tokens of a [KafkaLogin].
    public KafkaClient open(Map<String, String> properties, Subscription topics) throws KafkaFailure {
        return open(properties, Optional.empty(), topics, Runnable::run);
    }

    /// @param properties in librdkafka's names; `bootstrap.servers` and `group.id` are among them
    /// @param platformThreads runs the attempts to open Apache's client, and closes librdkafka's replaced consumers
    /// @throws KafkaFailure librdkafka is asked for but not installed, or the client does not support a property; the
    ///     message says what to do
    public KafkaClient open(Map<String, String> properties, Optional<KafkaLogin> login, Subscription topics,
            Executor platformThreads) throws KafkaFailure {
        Map<String, String> all = new TreeMap<>(properties);
        all.putIfAbsent("client.id", "openwit");
        all.putIfAbsent("check.crcs", "true");
        all.putIfAbsent(FETCH_LIMIT, Integer.toString(fetchBytes(all)));
        all.putIfAbsent(HEARTBEAT, Integer.toString(HEARTBEAT_MILLIS));
        // Skips the records of aborted transactions.
        all.putIfAbsent("isolation.level", "read_committed");
        all.putIfAbsent("topic.metadata.refresh.interval.ms", NEW_TOPICS_MILLIS);
        fix(all, STRATEGY, COOPERATIVE);
        fix(all, PROTOCOL, CLASSIC);
        KafkaClient client = open(all, login, topics.pattern, platformThreads);
        LOG.log(Level.INFO, "Kafka is read by {0}: topics={1}", new Object[] {client.name(), topics.rules});
        return client;
    }

    /// Checks that no property needs a library that [#AUTO] does not take. Asks no server.
    public void check(Map<String, String> properties) throws KafkaFailure {
        if (this == AUTO && !JavaClientProperties.unsupported(properties).isEmpty()) {
            var _ = AutoClientChoice.of(properties);
        }
    }

    /// As [KafkaClient#whyNoEpochs], for the client that [#open] would choose on this machine.
    public Optional<String> whyNoEpochs() {
        return namedLibrary().flatMap(Librdkafka::whyNoEpochs).map(Librdkafka::withRemedy);
    }

    /// Why Kafka 4 refuses the login of the client that [#open] would choose on this machine; empty if it does not.
    public Optional<String> whyNoLogin(Map<String, String> properties) {
        return namedLibrary().flatMap(library -> library.whyNoLogin(properties)).map(Librdkafka::withRemedy);
    }

    private Optional<Librdkafka> namedLibrary() {
        return this == LIBRDKAFKA ? Librdkafka.find() : Optional.empty();
    }

    /// Sets a property that the operator cannot change.
    private static void fix(Map<String, String> all, String name, String value) throws KafkaFailure {
        if (!all.getOrDefault(name, value).equalsIgnoreCase(value)) {
            throw new KafkaFailure("ingestion.kafka.properties." + name + " is always " + value + ": remove it");
        }
        all.put(name, value);
    }

    private KafkaClient open(Map<String, String> all, Optional<KafkaLogin> login, String subscription,
            Executor platformThreads) throws KafkaFailure {
        return switch (this) {
            case AUTO -> openChoice(all, login, subscription, platformThreads);
            case LIBRDKAFKA -> openLibrdkafka(Librdkafka.load(), all, login, subscription, platformThreads);
            case JAVA -> new JavaKafkaClient(
                    JavaClientProperties.of(all, login), subscription, new KafkaAdminQueries(all, login),
                    platformThreads);
        };
    }

    private static KafkaClient openChoice(Map<String, String> all, Optional<KafkaLogin> login, String subscription,
            Executor platformThreads) throws KafkaFailure {
        return switch (AutoClientChoice.of(all)) {
            case Library(Librdkafka library) -> {
                LOG.info("auto takes librdkafka, because " + library.name() + " keeps all guarantees with this login");
                yield openLibrdkafka(library, all, login, subscription, platformThreads);
            }
            case NoLibrary(String why) -> {
                LOG.info("auto takes Apache's Java client, because " + why);
                yield JAVA.open(all, login, subscription, platformThreads);
            }
            case WeakLibrary weak -> {
                LOG.info("auto takes Apache's Java client instead of librdkafka, because " + weak.weakness());
                try {
                    yield JAVA.open(all, login, subscription, platformThreads);
                } catch (KafkaFailure e) {
                    throw weak.refusal(String.valueOf(e.getMessage()));
                }
            }
        };
    }

    private static KafkaClient openLibrdkafka(Librdkafka library, Map<String, String> all, Optional<KafkaLogin> login,
            String subscription, Executor platformThreads) throws KafkaFailure {
        Map<String, String> withDefaults = new TreeMap<>(library.defaults());
        withDefaults.putAll(login.map(its -> its.propertiesFor(library, all)).orElse(all));
        if (all.containsKey("reconnect.backoff.ms") && !all.containsKey(Librdkafka.MAX_RECONNECT)) {
            withDefaults.remove(Librdkafka.MAX_RECONNECT); // the library refuses a maximum below the first pause
        }
        return new LibrdkafkaClient(library, withDefaults, login, subscription,
                new KafkaAdminQueries(JavaClientProperties.sharedWithLibrdkafka(all), login), platformThreads);
    }
}
