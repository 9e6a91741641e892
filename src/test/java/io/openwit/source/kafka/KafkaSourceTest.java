package io.openwit.source.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.github.luben.zstd.Zstd;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.opentelemetry.proto.collector.logs.v1.ExportLogsServiceRequest;
import io.opentelemetry.proto.logs.v1.ResourceLogs;
import io.openwit.base.deadletter.InputDeadLetter;
import io.openwit.base.deadletter.InputDeadLetterStore;
import io.openwit.base.deadletter.InputDeadLetterStore.Kind;
import io.openwit.base.disk.DelegatingDisk;
import io.openwit.base.disk.Disk;
import io.openwit.base.disk.DiskFile;
import io.openwit.base.disk.FileSystemDisk;
import io.openwit.base.model.Batch;
import io.openwit.base.model.BatchHeader;
import io.openwit.base.model.BatchHeader.SourceRange;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.Outcome;
import io.openwit.base.model.Outcome.Refusal;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.faults.Needs;
import io.openwit.gateway.limits.Quota;
import io.openwit.guards.Effort;
import io.openwit.source.SourceFixture;
import io.openwit.wire.columnar.OpenedRows;
import io.openwit.wire.condition.Condition;
import io.openwit.wire.redact.SensitiveKind;
import io.openwit.wire.rules.AttributeNormalisation;
import io.openwit.wire.rules.RedactionRules;
import io.openwit.wire.rules.RowRules;
import io.openwit.wire.rules.RowShaping;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.ResourceLockTarget;

/// Runs with a real broker, a real gateway and a fake ingest node. Each Kafka client has its own subclass.
///
/// Tests run in parallel, each with its own topic and group, except those that kill the broker.
@Execution(ExecutionMode.CONCURRENT)
@ResourceLock(value = KafkaSourceTest.BROKER, mode = ResourceAccessMode.READ, target = ResourceLockTarget.CHILDREN)
@Tag(Effort.WIDE)
abstract class KafkaSourceTest {
    static final String BROKER = "broker";

    /// Marks the tests of what a client itself does. A build runs them with both clients.
    private static final String EACH_CLIENT = "each-kafka-client";

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(20);
    private static final int MAX_BYTES = 8 << 20;
    private static final int POLL_INTERVAL_MILLIS = 7_000;
    private static final byte[] LARGE_RECORD = SourceFixture.request(Signal.LOGS, 20_000);

    /// So many large records are more than may be in flight.
    private static final int LARGE_RECORDS = Effort.of(MAX_BYTES * 3 / 2 / LARGE_RECORD.length, 60);

    @TempDir
    private Path directory;

    private static final AtomicInteger TOPICS = new AtomicInteger();

    private static KafkaBroker broker;

    private final KafkaClientOpener client;
    private final SourceFixture server = new SourceFixture();
    private final List<Running> running = new ArrayList<>();
    private final Time time = new Time();
    private boolean stopsOnError;
    private boolean fromHeader;
    private @Nullable String alsoWanted;

    /// Additional or changed properties of the client.
    private Map<String, String> properties = Map.of();

    private KafkaPayloadFormat format = KafkaPayloadFormat.OTLP_PROTO;
    private boolean fromEarliest = true;

    /// Wraps the client, for tests that change its behaviour.
    private UnaryOperator<KafkaClient> around = UnaryOperator.identity();

    /// Number of records that are deleted before they are read, or that the group never sees.
    private int elsewhere;

    private int partsOfARecord = 1;

    private String topic;
    private InputDeadLetterStore letters;

    KafkaSourceTest(KafkaClientOpener client) {
        this.client = client;
    }

    @BeforeAll
    static void start() throws Exception {
        broker = KafkaBroker.shared();
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    @BeforeEach
    void name() throws IOException {
        topic = "otlp_logs_t" + TOPICS.getAndIncrement();
        letters = new InputDeadLetterStore(new FileSystemDisk(), directory.resolve(topic), Kind.RECORDS, 1 << 20,
                server.telemetry);
    }

    @AfterEach
    void close() throws Exception {
        running.forEach(Running::stop);
        server.close();
        assertEachRecordIsKeptOnce();
    }

    /// Runs after every test. Invariants I1 and I11: every committed record is in the node or in the dead letters, or
    /// was reported as lost. Invariant I3: no record had two names, which would store it twice.
    private void assertEachRecordIsKeptOnce() throws Exception {
        List<SourceRange> kept = new ArrayList<>(server.records);
        letters().forEach(letter -> kept.add(letter.record()));
        long written = 0;
        long settled = 0;
        int missing = 0;
        for (var group : broker.admin().listConsumerGroupOffsets("g-" + topic).partitionsToOffsetAndMetadata().get()
                .entrySet()) {
            TopicPartition partition = group.getKey();
            BitSet committed = new BitSet();
            committed.set(0, (int) group.getValue().offset());
            kept.stream()
                    .filter(range -> range.topic().equals(partition.topic())
                            && range.partition() == partition.partition())
                    .forEach(range -> committed.clear((int) range.first(), (int) range.last() + 1));
            missing += committed.cardinality();
            settled += group.getValue().offset();
            written += broker.admin()
                    .listOffsets(Map.of(partition, OffsetSpec.latest()))
                    .partitionResult(partition)
                    .get()
                    .offset();
        }
        double passed = 0;
        for (String each : List.of(topic, topic.replace("logs", "traces"))) {
            passed += server.telemetry.metrics().kafkaRecordsLost.labelValues(each).get();
            passed += server.telemetry.metrics().kafkaRecords.labelValues(each, "empty").get();
        }
        assertThat((double) missing).as("records that are committed and not kept")
                .isLessThanOrEqualTo(passed + elsewhere);
        int stored = storedRecords();
        assertThat((double) settled)
                .as("records that are committed")
                .isLessThanOrEqualTo((double) stored / partsOfARecord + letters().size() + passed + elsewhere);
        assertThat(stored / partsOfARecord)
                .as("different records that the node was given")
                .isLessThanOrEqualTo((int) written + elsewhere);
    }

    /// The number of different records that the node has accepted, by the fingerprints of their last rows. The records
    /// of a run all end with the same body.
    private int storedRecords() throws IOException {
        return storedRecords(_ -> true);
    }

    private int storedRecords(Predicate<String> lastBody) throws IOException {
        Set<Long> lastRows = new HashSet<>();
        for (Batch batch : server.accepted) {
            BatchHeader header = batch.header();
            List<String> bodies = OpenedRows.of(header.signal(), batch.rows()).stream()
                    .map(row -> String.valueOf(row.get("body"))).toList();
            for (int part = 0, row = 0; part < header.parts(); part++) {
                for (int last = row + header.partRows(part) - 1; row <= last; row++) {
                    if (bodies.get(row).equals(bodies.get(last)) && lastBody.test(bodies.get(last))) {
                        lastRows.add(header.fingerprintLow(row));
                    }
                }
            }
        }
        return lastRows.size();
    }

    private static final class Time implements Clocks {
        /// Time at which the clock was stopped; 0 while it runs.
        private volatile long standsAt;

        @Override
        public long wallNanos() {
            return System.currentTimeMillis() * 1_000_000;
        }

        @Override
        public long monotonicNanos() {
            return standsAt == 0 ? System.nanoTime() : standsAt;
        }

        /// Stops the clock, so that no pause ends.
        private void stop() {
            standsAt = System.nanoTime();
        }

        private void probeNext() {
            standsAt = 0;
        }

        /// Advances the stopped clock.
        private synchronized void pass(Duration time) {
            standsAt += time.toNanos();
        }
    }

    /// A source with its own thread.
    private static final class Running {
        private final KafkaSource source;
        private final Thread thread;
        private volatile boolean stopping;
        private boolean stopped;

        private Running(KafkaSource source) {
            this.source = source;
            thread = Thread.ofPlatform().start(() -> {
                while (!stopping) {
                    if (!source.step()) {
                        source.awaitWork(100_000_000);
                    }
                }
            });
        }

        /// Ends the thread without leaving the group, like a killed process.
        private void abandon() {
            stopping = true;
            try {
                thread.join();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
            stopped = true;
        }

        private void stop() {
            if (!stopped) {
                abandon();
                Thread closing = Thread.ofPlatform().daemon().start(source::close);
                // Waits only for a limited time, as a node does, because librdkafka can wait forever for one of its own
                // threads.
                Uninterruptibles.joinUninterruptibly(closing, CLOSE_LIMIT);
            }
        }
    }

    private Running run() throws KafkaFailure {
        return run(broker.address());
    }

    final void needClient() {
        try {
            if (client == KafkaClientOpener.LIBRDKAFKA) {
                Librdkafka.load();
            }
        } catch (KafkaFailure e) {
            Needs.need(false, e.getMessage());
        }
    }

    private List<TopicMapping> rules() {
        String name =
                format.isLogLines() ? topic : "otlp_{signal}_" + topic.substring("otlp_logs_".length());
        List<TopicMapping> rules =
                new ArrayList<>(List.of(new TopicMapping(name, format, null, null, fromHeader, stopsOnError)));
        if (alsoWanted != null) {
            rules.add(new TopicMapping(alsoWanted, KafkaPayloadFormat.OTLP_PROTO, Signal.LOGS, null, false, false));
        }
        return rules;
    }

    private KafkaClient open(String brokers) throws KafkaFailure {
        needClient();
        Map<String, String> all = new HashMap<>(Map.of(
                "bootstrap.servers", brokers,
                "group.id", "g-" + topic,
                "session.timeout.ms", "6000",
                "heartbeat.interval.ms", "300",
                "topic.metadata.refresh.interval.ms", "1000",
                // A client that is no longer polled stays in the group for this time, because its own threads keep
                // running.
                "max.poll.interval.ms", Integer.toString(POLL_INTERVAL_MILLIS)));
        all.putAll(properties);
        return client.open(all, rules());
    }

    private Running run(String brokers) throws KafkaFailure {
        KafkaClient kafka = around.apply(open(brokers));
        Running started = new Running(new KafkaSource(
                KafkaKeys.of(fromEarliest, MAX_BYTES, Duration.ofMillis(100)),
                rules(),
                kafka,
                server.gateway,
                letters,
                new TopicIdFile(new FileSystemDisk(), directory),
                time,
                server.telemetry,
                server.virtualThreads));
        running.add(started);
        return started;
    }

    private List<InputDeadLetter> letters() throws IOException {
        List<InputDeadLetter> kept = new ArrayList<>();
        for (long file : letters.files()) {
            letters.read(file, true).forEach(each -> kept.add(each.letter()));
        }
        return kept;
    }

    private long committed(int partition) throws ExecutionException, InterruptedException {
        Map<TopicPartition, OffsetAndMetadata> offsets = broker.admin()
                .listConsumerGroupOffsets("g-" + topic)
                .partitionsToOffsetAndMetadata()
                .get();
        OffsetAndMetadata offset = offsets.get(new TopicPartition(topic, partition));
        return offset == null ? -1 : offset.offset();
    }

    @Test
    @Tag(EACH_CLIENT)
    void recordsOfEveryCodecReachTheNodeAndAreCommitted() throws Exception {
        broker.create(topic, 3);
        run();
        int sent = 0;
        for (String codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
            try (KafkaProducer<byte[], byte[]> producer = broker.producer(codec)) {
                for (int i = 0; i < 30; i++) {
                    producer.send(new ProducerRecord<>(topic, i % 3, null, SourceFixture.request(Signal.LOGS, 7)));
                    sent += 7;
                }
            }
        }
        int rows = sent;

        await().atMost(LIMIT).untilAsserted(() -> assertThat(server.rows()).isEqualTo(rows));
        await().atMost(LIMIT).until(() -> server.telemetry.metrics().kafkaLag.labelValues(topic, "0").get() == 0);
        await().atMost(LIMIT).until(() -> committed(0) == 50 && committed(1) == 50 && committed(2) == 50);
        List<SourceRange> sources =
                server.batches.stream().map(Batch::header).flatMap(header -> header.sources().stream()).toList();
        assertThat(sources).allMatch(source -> source.topic().equals(topic) && source.last() < 50);
        assertThat(letters()).isEmpty();
    }

    @Test
    void anUndecodableRecordBecomesADeadLetterAndBlocksNothing() throws Exception {
        broker.create(topic, 1);
        int records = Effort.of(1_000, 10_000);
        List<byte[]> values = new ArrayList<>();
        for (int i = 0; i < records; i++) {
            values.add(i % 100 == 99 ? ("\n\177poison " + i).getBytes(UTF_8) : SourceFixture.request(Signal.LOGS, 1));
        }
        values.add(null);
        broker.send(topic, 0, values);
        run();

        await().atMost(LIMIT).until(() -> committed(0) == records + 1);
        assertThat(letters()).hasSize(records / 100)
                .allMatch(letter -> letter.reason().startsWith("not an OTLP request")
                        && letter.record().first() % 100 == 99 && letter.tenant() != null);
        assertThat(server.rows()).isEqualTo(records - records / 100);
    }

    /// Old Collectors send a scope as `instrumentationLibrary`, in field 1000.
    @Test
    void aRecordOfAnotherFormatThatHasNoRowsBecomesADeadLetter() throws Exception {
        format = KafkaPayloadFormat.OTLP_JSON;
        assertLostToOthers(List.of(
                "{\"ResourceLogs\":[{}]}".getBytes(UTF_8),
                "{\"resourceSpans\":[{\"scopeSpans\":[{\"spans\":[{\"name\":\"x\"}]}]}]}".getBytes(UTF_8),
                "{\"resourceLogs\":[{\"instrumentationLibraryLogs\":[{\"logRecords\":[{}]}]}]}".getBytes(UTF_8)));
    }

    @Test
    void aRecordOfNothingButUnknownFieldsBecomesADeadLetter() throws Exception {
        assertLostToOthers(List.of(
                new byte[] {15 << 3 | 2, 1, 'x'},
                ExportLogsServiceRequest.newBuilder()
                        .addResourceLogs(ResourceLogs.newBuilder()
                                .setUnknownFields(UnknownFieldSet.newBuilder()
                                        .addField(1000,
                                                UnknownFieldSet.Field.newBuilder()
                                                        .addLengthDelimited(ByteString.copyFromUtf8("x")).build())
                                        .build()))
                        .build()
                        .toByteArray()));
    }

    private void assertLostToOthers(List<byte[]> values) throws Exception {
        broker.create(topic, 1);
        broker.send(topic, 0, values);
        run();

        await().atMost(LIMIT).until(() -> committed(0) == values.size());
        assertThat(letters()).hasSize(values.size())
                .allMatch(letter -> letter.reason().contains("the record has no logs"));
    }

    /// Exporters and Collectors may send empty requests.
    @Test
    void aRequestThatIsEmptyIsPassed() throws Exception {
        format = KafkaPayloadFormat.OTLP_JSON;
        List<String> values = List.of(
                "", "{}", "{\"resourceLogs\":[]}",
                "{\"resourceLogs\":[{\"resource\":{\"attributes\":[]},\"scopeLogs\":[{\"scope\":{\"name\":\"x\"}}]}]}");
        broker.create(topic, 1);
        broker.send(topic, 0, values.stream().map(value -> value.getBytes(UTF_8)).toList());
        elsewhere = values.size();
        run();

        await().atMost(LIMIT).until(() -> committed(0) == values.size());
        assertThat(letters()).isEmpty();
    }

    /// The broker's limit applies to compressed data. Decompressing such a record must not exhaust the node's heap.
    @Test
    void aRecordContinuesTheTraceInItsHeader() throws Exception {
        broker.create(topic, 1);
        List<String> spans = server.spansOfClient();
        RecordHeader header = new RecordHeader("traceparent", SourceFixture.TRACEPARENT.getBytes(UTF_8));
        try (KafkaProducer<byte[], byte[]> producer = broker.producer("none")) {
            producer.send(new ProducerRecord<>(
                    topic, 0, new byte[0], SourceFixture.request(Signal.LOGS, 1), List.of(header)));
        }
        run();

        await().atMost(LIMIT).until(() -> spans, List.of("decode UNSET", "request UNSET")::equals);
    }

    @Test
    void aRecordThatIsTooLargeToBeKeptLeavesALetterThatSaysSo() throws Exception {
        broker.create(topic, 1);
        try (KafkaProducer<byte[], byte[]> producer = broker.producer("zstd")) {
            producer.send(new ProducerRecord<>(
                    topic,
                    0,
                    new byte[1 << 20],
                    new byte[20 << 20],
                    List.of(new RecordHeader("large", new byte[1 << 20]),
                            new RecordHeader("from", "x".getBytes(UTF_8)))));
        }
        run();

        await().atMost(LIMIT).until(() -> committed(0) == 1);
        InputDeadLetter letter = letters().getFirst();
        assertThat(letter.reason()).contains("larger than", "the value of 20971520 bytes is too large to keep");
        assertThat(letter.payload().value()).isNull();
        assertThat(letter.payload().key()).hasSizeLessThan(100_000);
        assertThat(letter.payload().headers()).extracting(Map.Entry::getKey).containsExactly("from");
    }

    @Test
    @Tag(EACH_CLIENT)
    void aThrottledPartitionPausesAloneAndNothingOfItIsLost() throws Exception {
        fromHeader = true;
        broker.create(topic, 3);
        TenantId slow = new TenantId("slow");
        AtomicBoolean hasRoom = new AtomicBoolean();
        server.node = batch -> batch.header().tenant().equals(slow) && !hasRoom.get()
                ? new Outcome.Throttled(false, Duration.ofMillis(POLL_INTERVAL_MILLIS + 2_000), "busy")
                : new Outcome.Accepted(batch.header().rows(), 0, 0, "");
        try (KafkaProducer<byte[], byte[]> producer = broker.producer("none")) {
            for (int partition = 0; partition < 3; partition++) {
                String tenant = partition == 0 ? "slow" : "fast";
                for (int i = 0; i < 20; i++) {
                    producer.send(new ProducerRecord<>(
                            topic,
                            partition,
                            null,
                            null,
                            SourceFixture.request(Signal.LOGS, 5),
                            List.of(new RecordHeader("tenant", tenant.getBytes(UTF_8)))));
                }
            }
        }
        run();

        await().atMost(LIMIT).until(() -> committed(1) == 20 && committed(2) == 20);
        assertThat(committed(0)).isLessThanOrEqualTo(0);
        hasRoom.set(true);
        await().atMost(LIMIT).until(() -> committed(0) == 20);
        assertThat(storedRecords()).isEqualTo(60);
        assertThat(server.telemetry.metrics().kafkaRebalances.get()).as("the one that begins").isEqualTo(1);
        assertThat(server.batches).extracting(batch -> batch.header().tenant().value()).containsOnly("slow", "fast");
    }

    @Test
    void aTenantOverItsQuotaIsReadMoreSlowlyAndTheOthersAreNot() throws Exception {
        fromHeader = true;
        broker.create(topic, 2);
        server.quotas = Map.of(new TenantId("slow"), new Quota(Quota.UNLIMITED, 20, 1, Quota.UNLIMITED));
        // From the first record the gateway learns how many rows to expect.
        sendToSlowAndFast(0, 2);
        run();
        await().atMost(LIMIT).until(() -> committed(0) == 1 && committed(1) == 1);
        long began = System.nanoTime();
        sendToSlowAndFast(2, 40);

        await().atMost(LIMIT).until(() -> committed(0) == 20 && committed(1) == 20);
        // 95 rows at 20 a second, of which 20 and those of one record may come at once.
        assertThat(System.nanoTime() - began).isGreaterThan(3_000_000_000L);
        assertThat(storedRecords()).isEqualTo(40);
        assertThat(server.batches.subList(0, server.batches.size() / 2))
                .extracting(batch -> batch.header().tenant().value())
                .contains("fast");
        assertThat(server.batches.getLast().header().tenant().value()).isEqualTo("slow");
    }

    private void sendToSlowAndFast(int from, int to) {
        try (KafkaProducer<byte[], byte[]> producer = broker.producer("none")) {
            for (int i = from; i < to; i++) {
                String tenant = i % 2 == 0 ? "slow" : "fast";
                producer.send(new ProducerRecord<>(
                        topic,
                        i % 2,
                        null,
                        null,
                        SourceFixture.request(Signal.LOGS, 5),
                        List.of(new RecordHeader("tenant", tenant.getBytes(UTF_8)))));
            }
        }
    }

    /// The ingest node that receives the rows of one partition can be slow while another one is fast.
    @Test
    void aPartitionWhoseRecordsAreAnsweredLateStopsNoOther() throws Exception {
        partsOfARecord = 3; // A record has more rows than fit into one part.
        fromHeader = true;
        broker.create(topic, 2);
        CountDownLatch slow = new CountDownLatch(1);
        server.node = batch -> {
            if (batch.header().tenant().value().equals("slow")) {
                Uninterruptibles.awaitUninterruptibly(slow);
            }
            return new Outcome.Accepted(batch.header().rows(), 0, 0, "");
        };
        sendLargeRecords(0, "slow");
        run();
        await().atMost(LIMIT).until(() -> server.telemetry.metrics().kafkaPauses.labelValues(topic).get() > 0);
        sendLargeRecords(1, "fast");

        await().atMost(LIMIT).until(() -> committed(1) == LARGE_RECORDS);
        assertThat(committed(0)).isLessThanOrEqualTo(0);
        slow.countDown();
        await().atMost(LIMIT).until(() -> committed(0) == LARGE_RECORDS);
    }

    /// The node is slow, and throttles its first batches.
    @Test
    @Tag(EACH_CLIENT)
    void aBacklogIsReadOnceAndInRunsAndEachPartitionGetsItsTurn() throws Exception {
        format = KafkaPayloadFormat.TEXT;
        int records = 8_000;
        broker.create(topic, 3);
        for (int partition = 0; partition < 3; partition++) {
            broker.send(topic, partition, Collections.nCopies(records, "x".repeat(2_000).getBytes(UTF_8)));
        }
        List<Integer> read = Collections.synchronizedList(new ArrayList<>());
        around = inner -> new TroubledClient(inner) {
            @Override
            void reading(KafkaRecord record) {
                read.add(record.partition().number());
            }
        };
        server.node = batch -> server.batches.size() < 5
                ? new Outcome.Throttled(false, Duration.ofMillis(1), "busy")
                : new Outcome.Accepted(batch.header().rows(), 0, 0, "");

        run();

        await().atMost(LIMIT).until(() -> committed(0) + committed(1) + committed(2) == 3 * records);
        assertThat(read.size()).isEqualTo(3 * records);
        assertThat(Set.copyOf(read.subList(0, records))).containsOnly(0, 1, 2);
        assertThat(server.telemetry.metrics().requestSeconds.collect().getDataPoints().stream()
                .mapToLong(source -> source.getCount()).sum()).isBetween(1L, records / 4L);
    }

    @Test
    void aThrottledBacklogOfManyPartitionsHoldsUpNoOtherTenant() throws Exception {
        fromHeader = true;
        partsOfARecord = 3;
        int slowPartitions = 24;
        broker.create(topic, slowPartitions + 1);
        server.quotas = Map.of(new TenantId("slow"), new Quota(1, Quota.UNLIMITED, 1, Quota.UNLIMITED));
        try (KafkaProducer<byte[], byte[]> producer = broker.producer("lz4")) {
            for (int i = 0; i < 2 * slowPartitions; i++) {
                producer.send(new ProducerRecord<>(topic, i / 2, null, null, LARGE_RECORD,
                        List.of(new RecordHeader("tenant", "slow".getBytes(UTF_8)))));
            }
        }
        run();
        await().atMost(LIMIT)
                .until(() -> server.telemetry.metrics().kafkaPauses.labelValues(topic).get() >= slowPartitions);

        sendLargeRecords(slowPartitions, "fast");

        await().atMost(LIMIT).until(() -> committed(slowPartitions) == LARGE_RECORDS);
        assertThat(server.telemetry.metrics().kafkaHeldBytes.get()).isLessThan(MAX_BYTES * 1.25);
    }

    @Test
    @Tag(EACH_CLIENT)
    void aPartitionMovesOnlyWhenItsRecordsInFlightAreCommitted() throws Exception {
        properties = Map.of("max.poll.interval.ms", "60000");
        broker.create(topic, 2);
        sendToEach(2);
        CountDownLatch revoking = new CountDownLatch(1);
        around = inner -> new TroubledClient(inner) {
            @Override
            void revoking() {
                revoking.countDown();
            }
        };
        server.node = batch -> {
            Uninterruptibles.awaitUninterruptibly(revoking);
            LockSupport.parkNanos(200_000_000); // a source that does not wait has committed by then
            return new Outcome.Accepted(batch.header().rows(), 0, 0, "");
        };
        run();
        await().atMost(LIMIT).until(() -> server.rows() == 2);

        run();

        await().atMost(LIMIT).until(() -> committed(0) + committed(1) == 2);
        assertThat(server.rows()).isEqualTo(2);
    }

    /// The clock stands still, so the wait for the answers has no other end.
    @Test
    void aCutOffGatewayDoesNotHoldUpARebalance() throws Exception {
        properties = Map.of("max.poll.interval.ms", "120000");
        broker.create(topic, 2);
        sendToEach(2);
        CountDownLatch revoking = new CountDownLatch(1);
        CountDownLatch healed = new CountDownLatch(1);
        around = inner -> new TroubledClient(inner) {
            @Override
            void revoking() {
                time.stop();
                revoking.countDown();
            }
        };
        server.node = batch -> {
            Uninterruptibles.awaitUninterruptibly(healed);
            return new Outcome.Accepted(batch.header().rows(), 0, 0, "");
        };
        Running cutOff = run();
        await().atMost(LIMIT).until(() -> server.rows() == 2);
        Thread.ofVirtual().start(() -> {
            Uninterruptibles.awaitUninterruptibly(revoking);
            cutOff.source.abandonRecordsInFlight();
        });

        try (KafkaConsumer<byte[], byte[]> healthy = joinAndStopPolling()) {
            assertThat(healthy.assignment()).hasSize(1);
            assertThat(List.of(committed(0), committed(1))).allMatch(offset -> offset <= 0);
        } finally {
            healed.countDown();
        }
    }

    /// Another member holds up the rebalance for longer than the client waits for an answer.
    @Test
    @Tag(EACH_CLIENT)
    void aMemberThatStopsDuringItsFirstJoinLeaves() throws Exception {
        broker.create(topic, 2);
        properties = KafkaClientOpener.withInstanceId(
                Map.of("session.timeout.ms", "120000", "max.poll.interval.ms", "120000"), directory, rules());
        try (KafkaConsumer<byte[], byte[]> slow = joinAndStopPolling()) {
            Running stopping = run();
            await().atMost(LIMIT).until(() -> memberCount() == 2);

            stopping.stop();

            await().atMost(LIMIT).until(() -> slow.poll(Duration.ZERO) != null && memberCount() == 1);
        }
    }

    private int memberCount() throws Exception {
        return broker.admin().describeConsumerGroups(List.of("g-" + topic)).all().get().get("g-" + topic).members()
                .size();
    }

    /// The next rebalance lasts until this member polls or closes.
    private KafkaConsumer<byte[], byte[]> joinAndStopPolling() {
        Map<String, Object> ofPeer = Map.of("bootstrap.servers", broker.address(), "group.id", "g-" + topic,
                "partition.assignment.strategy", CooperativeStickyAssignor.class.getName(),
                "enable.auto.commit", "false");
        var slow = new KafkaConsumer<>(ofPeer, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        slow.subscribe(List.of(topic));
        await().atMost(LIMIT).until(() -> slow.poll(Duration.ZERO) != null && !slow.assignment().isEmpty());
        return slow;
    }

    @Test
    @Tag(EACH_CLIENT)
    void aMemberThatStopsDuringALongRebalanceCommitsAndLeaves() throws Exception {
        broker.create(topic, 2);
        properties = KafkaClientOpener.withInstanceId(
                Map.of("session.timeout.ms", "120000", "max.poll.interval.ms", "120000"), directory, rules());
        time.stop(); // so only the last commit is made
        Running stopping = run();
        sendToEach(2);
        await().atMost(LIMIT).until(() -> server.rows() == 2);
        try (var _ = joinAndStopPolling()) {
            properties = Map.of();
            run();
            await().atMost(LIMIT).during(Duration.ofSeconds(1)).until(() -> partitionsByMember().isEmpty());
            Thread stop = Thread.ofPlatform().start(stopping::stop);
            stop.join(Duration.ofSeconds(5));
        }

        await().atMost(LIMIT).until(() -> partitionsByMember().equals(List.of(2)) && committed(0) + committed(1) == 2);
        assertThat(server.rows()).isEqualTo(2);
    }

    @Test
    @Tag(EACH_CLIENT)
    void latestSkipsTheHistoryOfATopicButNotTheBeginningOfItsNewPartitions() throws Exception {
        fromEarliest = false;
        broker.create(topic, 2);
        sendToEach(2);
        elsewhere = 2;
        Running first = run();
        await().atMost(LIMIT).until(() -> committed(0) == 1 && committed(1) == 1);
        first.stop();
        broker.admin().createPartitions(Map.of(topic, NewPartitions.increaseTo(4))).all().get();
        sendToEach(4);

        run();

        await().atMost(LIMIT).until(() -> committed(0) + committed(1) + committed(2) + committed(3) == 6);
        assertThat(server.rows()).isEqualTo(4);
    }

    /// The node throttles every third batch.
    @Test
    void thePointsOfAPartitionReachTheNodeInOrder() throws Exception {
        String points = topic.replace("logs", "metrics");
        broker.create(points, 1);
        broker.send(points, 0, Collections.nCopies(120, SourceFixture.request(Signal.METRICS, 500)));
        elsewhere = 500; // equal points have equal fingerprints
        AtomicInteger batches = new AtomicInteger();
        server.node = batch -> batches.getAndIncrement() % 3 == 0
                ? new Outcome.Throttled(false, Duration.ofMillis(1), "busy")
                : new Outcome.Accepted(batch.header().rows(), 0, 0, "");

        run();

        await().atMost(LIMIT)
                .until(() -> server.telemetry.metrics().kafkaRecords.labelValues(points, "accepted").get() == 120);
        assertThat(server.records.stream().map(SourceRange::first)).isSorted();
    }

    /// Sends more than may be in flight.
    private void sendLargeRecords(int partition, String tenant) {
        try (KafkaProducer<byte[], byte[]> producer = broker.producer("none")) {
            for (int i = 0; i < LARGE_RECORDS; i++) {
                producer.send(new ProducerRecord<>(
                        topic, partition, null, null, LARGE_RECORD,
                        List.of(new RecordHeader("tenant", tenant.getBytes(UTF_8)))));
            }
        }
    }

    @Test
    void linesOfJsonAreRead() throws Exception {
        format = KafkaPayloadFormat.NDJSON;
        broker.create(topic, 1);
        broker.send(topic, 0, List.of("{\"body\":\"a\"}\n{\"body\":\"b\"}\n".getBytes(UTF_8)));
        run();

        await().atMost(LIMIT).until(() -> committed(0) == 1);
        assertThat(server.rows()).isEqualTo(2);
    }

    @Test
    void linesOfTextAreRowsWithTheTimeOfTheirRecordAndWithoutSecrets() throws Exception {
        format = KafkaPayloadFormat.TEXT;
        RedactionRules all = RedactionRules.of(Set.of(SensitiveKind.values()));
        server.rules = new RowRules(Optional.empty(), false, AttributeNormalisation.NONE.with(Optional.empty(), all));
        long millis = SourceFixture.TIME / 1_000_000 - Duration.ofHours(5).toMillis();
        broker.create(topic, 1);
        try (KafkaProducer<byte[], byte[]> producer = broker.producer("none")) {
            for (String value : List.of("started\r\n\nlogin password=leak", " \n", "\1\2\3\4".repeat(50))) {
                producer.send(new ProducerRecord<>(topic, 0, millis, null, value.getBytes(UTF_8)));
            }
        }
        elsewhere = 1; // the blank record
        run();

        await().atMost(LIMIT).until(() -> committed(0) == 3);
        assertThat(OpenedRows.of(Signal.LOGS, server.batches.getFirst().rows()))
                .allSatisfy(row -> assertThat(row).containsEntry("time", millis * 1_000_000))
                .extracting(row -> String.valueOf(row.get("body")))
                .satisfiesExactly(
                        body -> assertThat(body).isEqualTo("started"),
                        body -> assertThat(body).startsWith("login password=").doesNotContain("leak"));
        assertThat(letters()).extracting(letter -> letter.record().first()).containsExactly(2L);
    }

    @Test
    void aRecordWhoseRowsAreDiscardedIsCommittedAndIsNoDeadLetter() throws Exception {
        RowShaping.Rows first =
                new RowShaping.Rows(Optional.of(Signal.LOGS),
                        Optional.of(Condition.parse(Signal.LOGS, "body = 'row 0'")));
        RowShaping discard = new RowShaping(List.of(), List.of(new RowShaping.DiscardRule("first", first)), List.of());
        server.rules = new RowRules(Optional.empty(), false, AttributeNormalisation.NONE.with(discard));
        broker.create(topic, 1);
        broker.send(topic, 0, Stream.of(1, 3, 1).map(rows -> SourceFixture.request(Signal.LOGS, rows)).toList());
        elsewhere = 2; // no batch has the first and the last record
        run();

        await().atMost(LIMIT).until(() -> committed(0) == 3);
        assertThat(server.rows()).isEqualTo(2);
        assertThat(letters()).isEmpty();
    }

    @Test
    void aRecordWithoutALineOfJsonIsUndecodable() throws Exception {
        format = KafkaPayloadFormat.NDJSON;
        broker.create(topic, 1);
        broker.send(topic, 0, List.of("plain\ntext".getBytes(UTF_8), "plain\n{\"msg\":\"m\"}".getBytes(UTF_8)));
        run();

        await().atMost(LIMIT).until(() -> committed(0) == 2);
        assertThat(server.telemetry.metrics().kafkaRecords.labelValues(topic, "accepted").get()).isEqualTo(1);
        assertThat(letters()).singleElement().satisfies(letter -> {
            assertThat(letter.reason()).contains("line 1 is not a JSON object", "format: text");
            assertThat(letter.payload().value()).asString(UTF_8).isEqualTo("plain\ntext");
        });
    }

    @Test
    void aRecordWithoutALineOfJsonStopsItsPartitionWhereThatIsWanted() throws Exception {
        format = KafkaPayloadFormat.NDJSON;
        stopsOnError = true;
        broker.create(topic, 1);
        broker.send(topic, 0, List.of("plain text".getBytes(UTF_8)));
        run();

        await().atMost(LIMIT).until(() -> server.telemetry.alarms().standing().containsKey("kafka-partition-stopped"));
        assertThat(committed(0)).isLessThanOrEqualTo(0);
    }

    @Test
    void aCompressedValueIsUnpackedOrBecomesADeadLetter() throws Exception {
        byte[] packed = Zstd.compress(SourceFixture.request(Signal.LOGS, 2));
        byte[] bomb = Zstd.compress(new byte[SourceFixture.MAX_REQUEST_BYTES + 1]);
        broker.create(topic, 1);
        broker.send(topic, 0, List.of(bomb, Arrays.copyOf(packed, packed.length - 1), packed));
        run();

        await().atMost(LIMIT).until(() -> committed(0) == 3);
        assertThat(server.rows()).isEqualTo(2);
        assertThat(letters()).satisfiesExactlyInAnyOrder(
                letter -> assertThat(letter.reason()).contains("larger than"),
                letter -> assertThat(letter.reason()).contains("not valid zstd"));
    }

    @Test
    @Tag(EACH_CLIENT)
    void aLineWithoutATimeTakesThatOfItsRecord() throws Exception {
        partsOfARecord = 2; // The line without a time has a part of its own.
        format = KafkaPayloadFormat.NDJSON;
        long millis = SourceFixture.TIME / 1_000_000 - Duration.ofHours(5).toMillis();
        byte[] lines = ("{\"msg\":\"a\"}\n{\"msg\":\"b\",\"ts\":" + SourceFixture.TIME + "}").getBytes(UTF_8);
        broker.create(topic, 1);
        try (KafkaProducer<byte[], byte[]> producer = broker.producer("none")) {
            producer.send(new ProducerRecord<>(topic, 0, millis, null, lines));
        }
        run();

        await().atMost(LIMIT).until(() -> committed(0) == 1);
        assertThat(OpenedRows.of(Signal.LOGS, server.batches.getFirst().rows()))
                .extracting(row -> row.get("time"))
                .containsExactly(millis * 1_000_000, SourceFixture.TIME);
    }

    @Test
    void aRefusedRecordIsKeptWithItsTimeAndWithoutItsSecrets() throws Exception {
        format = KafkaPayloadFormat.NDJSON;
        fromHeader = true;
        server.rules = new RowRules(
                Optional.empty(), false,
                new AttributeNormalisation(List.of("pin"), List.of(), Map.of(), AttributeNormalisation.KeyCase.KEEP));
        long millis = SourceFixture.TIME / 1_000_000;
        broker.create(topic, 1);
        try (KafkaProducer<byte[], byte[]> producer = broker.producer("none")) {
            producer.send(new ProducerRecord<>(topic, 0, millis, null, "{\"pin\":1234,\"a\":1}".getBytes(UTF_8)));
        }
        run();

        await().atMost(LIMIT).until(() -> committed(0) == 1);
        assertThat(letters().getFirst().payload().value()).asString(UTF_8).isEqualTo("{\"a\":1}");
        assertThat(letters().getFirst().recordMillis()).isEqualTo(millis);
    }

    @Test
    @Tag(EACH_CLIENT)
    void aDeadLetterHasTheKeyAndTheHeadersOfItsRecord() throws Exception {
        broker.create(topic, 1);
        try (KafkaProducer<byte[], byte[]> producer = broker.producer("none")) {
            producer.send(new ProducerRecord<>(
                    topic,
                    0,
                    "key".getBytes(UTF_8),
                    "\n\177poison".getBytes(UTF_8),
                    List.of(new RecordHeader("from", "x".getBytes(UTF_8)), new RecordHeader("empty", null))));
        }
        run();

        await().atMost(LIMIT).until(() -> committed(0) == 1);
        InputDeadLetter.Payload kept = letters().getFirst().payload();
        assertThat(kept.key()).asString(UTF_8).isEqualTo("key");
        assertThat(kept.headers()).extracting(Map.Entry::getKey).containsExactly("from", "empty");
        assertThat(kept.headers().getFirst().getValue()).asString(UTF_8).isEqualTo("x");
    }

    @Test
    @Tag(EACH_CLIENT)
    void aGroupThatMayNotBeJoinedIsNamedUntilItMay() throws Exception {
        broker.create(topic, 1);
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1)));
        allowNothingBut(AclOperation.DELETE, ResourceType.GROUP, "g-" + topic);
        run();

        await().atMost(LIMIT).until(() -> {
            String why =
                    server.telemetry.alarms().standing().getOrDefault("kafka-unreachable", "").toLowerCase(Locale.ROOT);
            return why.contains("group") && why.contains("authoriz");
        });
        allowEverything(ResourceType.GROUP, "g-" + topic);

        await().atMost(LIMIT).until(() -> committed(0) == 1 && server.telemetry.alarms().standing().isEmpty());
    }

    @Test
    @Tag(EACH_CLIENT)
    void aGroupWithAnotherAssignorIsNamedUntilItIsLeft() throws Exception {
        broker.create(topic, 1);
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1)));
        Map<String, Object> eager = Map.of("bootstrap.servers", broker.address(), "group.id", "g-" + topic,
                "partition.assignment.strategy", RangeAssignor.class.getName(), "enable.auto.commit", "false");
        try (var other = new KafkaConsumer<>(eager, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            other.subscribe(List.of(topic));
            await().atMost(LIMIT).until(() -> {
                other.poll(Duration.ofMillis(100));
                return !other.assignment().isEmpty();
            });
            run();

            // This is longer than the interval between two checks of the brokers.
            await().atMost(LIMIT).during(Duration.ofSeconds(12)).until(() -> server.telemetry.alarms().standing()
                    .getOrDefault("kafka-unreachable", "").contains("protocol"));
        }

        await().atMost(LIMIT).until(() -> committed(0) == 1 && server.telemetry.alarms().standing().isEmpty());
    }

    /// If the member joined again, it would displace the other one, and so on.
    @Test
    @Tag(EACH_CLIENT)
    void aMemberWhoseNameAnotherTakesSaysThatItReadsNoMore() throws Exception {
        broker.create(topic, 2);
        properties = Map.of("group.instance.id", "a");
        KafkaSource first = run().source;
        await().atMost(LIMIT).until(() -> server.telemetry.metrics().kafkaPartitions.get() == 2);
        run();

        await().atMost(LIMIT).until(() -> String.valueOf(first.status().failure()).contains("until it is restarted"));
        assertThat(first.status().failure()).contains("group.instance.id");
        await().atMost(LIMIT).until(() -> first.status().partitions().isEmpty());
        sendToEach(2);
        await().atMost(LIMIT).until(() -> committed(0) == 1 && committed(1) == 1);
        assertThat(first.status().failure()).contains("until it is restarted");
    }

    @Test
    void commitsThatFailForAMinuteAreAnAlarmUntilOneDoesNot() throws Exception {
        broker.create(topic, 1);
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1)));
        AtomicBoolean fails = new AtomicBoolean(true);
        around = inner -> new TroubledClient(inner) {
            @Override
            public void commit(Map<KafkaPartition, PartitionProgress> progress, boolean wait)
                    throws KafkaFailure {
                super.commit(
                        fails.get() ? Map.of(new KafkaPartition("nowhere", 0), new PartitionProgress(1, ""))
                                : progress,
                        wait);
            }
        };
        time.stop();
        KafkaSource source = run().source;
        await().atMost(LIMIT)
                .until(() -> server.telemetry.metrics().kafkaRecords.labelValues(topic, "accepted").get() == 1);
        letPass(source, Duration.ofSeconds(2));
        letPass(source, Duration.ofSeconds(55));
        assertThat(server.telemetry.alarms().standing()).isEmpty();
        letPass(source, Duration.ofSeconds(6));
        await().atMost(LIMIT).until(
                () -> server.telemetry.alarms().standing().getOrDefault("kafka-commits-fail", "")
                        .contains("partition"));
        fails.set(false);

        await().atMost(LIMIT).until(() -> {
            time.pass(Duration.ofMillis(100));
            return server.telemetry.alarms().standing().isEmpty();
        });
        assertThat(committed(0)).isEqualTo(1);
    }

    /// The other sources need the rest of the buffer.
    @Test
    void recordsTakeNoMoreOfTheBufferThanTheyMay() throws Exception {
        partsOfARecord = 3; // A record has more rows than fit into one part.
        broker.create(topic, 1);
        CountDownLatch slow = new CountDownLatch(1);
        server.node = batch -> {
            Uninterruptibles.awaitUninterruptibly(slow);
            return new Outcome.Accepted(batch.header().rows(), 0, 0, "");
        };
        broker.send(topic, 0, Collections.nCopies(LARGE_RECORDS, LARGE_RECORD));
        run();

        await().atMost(LIMIT).until(() -> server.telemetry.metrics().kafkaPauses.labelValues(topic).get() > 0);
        // The array of each record is slightly larger than the record.
        assertThat(server.telemetry.metrics().memoryPermitsBytes.labelValues("used").get())
                .isBetween((double) MAX_BYTES, MAX_BYTES * 1.25);
        slow.countDown();
        await().atMost(LIMIT).until(() -> committed(0) == LARGE_RECORDS);
    }

    @Test
    @Tag(EACH_CLIENT)
    void nothingIsCommittedBeforeTheNodeHasIt() throws Exception {
        broker.create(topic, 1);
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1), SourceFixture.request(Signal.LOGS, 1)));
        server.node = _ -> new Outcome.Unavailable("away");
        Running first = run();
        await().atMost(LIMIT).until(() -> server.batches.size() > 1);
        assertThat(committed(0)).isLessThanOrEqualTo(0);
        await().atMost(LIMIT)
                .until(() -> first.source.status().partitions().stream().anyMatch(partition -> partition.position() == 0
                        && partition.pause().map(PartitionStatus.Pause::why).equals(Optional.of("away"))));
        first.abandon();
        assertThat(committed(0)).isLessThanOrEqualTo(0);

        server.node = batch -> new Outcome.Accepted(batch.header().rows(), 0, 0, "");
        run();
        await().atMost(LIMIT).until(() -> committed(0) == 2);
    }

    /// This happens if the coordinator of the group fails at the same time.
    @Test
    void aCommitThatTheBrokerNeverHeardOfIsSaidAgain() throws Exception {
        broker.create(topic, 1);
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1)));
        CountDownLatch isBack = new CountDownLatch(1);
        around = inner -> new TroubledClient(inner) {
            @Override
            public void commit(Map<KafkaPartition, PartitionProgress> progress, boolean wait)
                    throws KafkaFailure {
                if (isBack.getCount() == 0) {
                    super.commit(progress, wait);
                }
            }
        };
        KafkaSource source = run().source;
        await().atMost(LIMIT)
                .until(() -> server.telemetry.metrics().kafkaRecords.labelValues(topic, "accepted").get() == 1);
        KafkaStatus before = source.status();
        await().atMost(LIMIT).until(() -> source.status() != before);
        assertThat(source.status().partitions()).allMatch(partition -> partition.committed() < 1);
        isBack.countDown();

        await().atMost(LIMIT).until(() -> committed(0) == 1);
    }

    @Test
    @Tag(EACH_CLIENT)
    void recordsThatAreGoneBeforeTheyWereReadAreNamed() throws Exception {
        broker.create(topic, 1);
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1)));
        run();
        await().atMost(LIMIT).until(() -> committed(0) == 1);
        running.getFirst().stop();
        List<byte[]> more = new ArrayList<>();
        for (int i = 0; i < 9; i++) {
            more.add(SourceFixture.request(Signal.LOGS, 1));
        }
        broker.send(topic, 0, more);
        broker.admin()
                .deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(6)))
                .all()
                .get();
        run();

        await().atMost(LIMIT).until(() -> committed(0) == 10);
        assertThat(server.rows()).isEqualTo(1 + 4);
        assertThat(server.telemetry.alarms().standing().get("kafka-records-lost")).contains("offsets 1 to 5 are lost");
    }

    /// If the group continues at the end, the records that the broker still has are skipped too.
    @Test
    void recordsSkippedByAResetToLatestAreReportedAsLost() throws Exception {
        broker.create(topic, 1);
        broker.send(topic, 0, Collections.nCopies(10, SourceFixture.request(Signal.LOGS, 1)));
        broker.admin()
                .alterConsumerGroupOffsets("g-" + topic, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(1)))
                .all()
                .get();
        broker.admin()
                .deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(6)))
                .all()
                .get();
        elsewhere = 1;
        fromEarliest = false;
        run();

        await().atMost(LIMIT).until(() -> committed(0) == 10);
        assertThat(server.telemetry.alarms().standing().get("kafka-records-lost")).contains("offsets 1 to 9 are lost");
    }

    /// A new topic with the same name starts at offset 0 again, so old offsets do not apply to it.
    @Test
    @Tag(EACH_CLIENT)
    void aTopicThatIsMadeAnewIsReadFromItsBeginning() throws Exception {
        broker.create(topic, 1);
        broker.send(topic, 0, Collections.nCopies(20, SourceFixture.request(Signal.LOGS, 1)));
        run();
        await().atMost(LIMIT).until(() -> committed(0) == 20);
        server.node = _ -> new Outcome.Throttled(false, Duration.ofMillis(1), "busy");
        broker.send(topic, 0, Collections.nCopies(4, SourceFixture.request(Signal.LOGS, 1)));
        await().atMost(LIMIT).until(() -> server.telemetry.metrics().kafkaLag.labelValues(topic, "0").get() == 4);
        broker.admin().deleteTopics(List.of(topic)).all().get();
        elsewhere = 20;
        await().atMost(LIMIT).until(() -> !broker.admin().listTopics().names().get().contains(topic));
        server.node = batch -> batch.header().sources().getFirst().last() >= 20
                ? new Outcome.Throttled(false, Duration.ofMillis(1), "busy")
                : new Outcome.Accepted(batch.header().rows(), 0, 0, "");
        broker.create(topic, 1);
        broker.send(topic, 0, Collections.nCopies(3, SourceFixture.request(Signal.LOGS, 1)));

        await().atMost(LIMIT).until(() -> committed(0) == 3);
        assertThat(server.telemetry.alarms().standing().get("kafka-records-lost"))
                .contains("offsets 20 to 23 are lost");
    }

    /// Only the topic's id shows that it is a new topic, because no member reads the partition while it has fewer
    /// records than the old one.
    @Test
    void aTopicThatIsMadeAnewAndFilledAtOnceIsReadFromItsBeginning() throws Exception {
        broker.create(topic, 1);
        broker.send(topic, 0, Collections.nCopies(4, SourceFixture.request(Signal.LOGS, 1)));
        AtomicInteger answers = new AtomicInteger();
        around = inner -> new TroubledClient(inner) {
            @Override
            public CompletableFuture<Map<String, KafkaClient.TopicId>> topicIds(Set<String> topics) {
                return super.topicIds(topics).whenComplete((ids, _) -> answers.addAndGet(ids.size()));
            }
        };
        if (client == KafkaClientOpener.LIBRDKAFKA) { // the other one asks at once where a partition is missing
            properties = Map.of("topic.metadata.refresh.interval.ms", "300000");
        }
        run();
        await().atMost(LIMIT).until(() -> committed(0) == 4 && answers.get() > 0);
        server.node = _ -> new Outcome.Throttled(false, Duration.ofSeconds(5), "busy");
        broker.send(topic, 0, Collections.nCopies(2, SourceFixture.request(Signal.LOGS, 1)));
        await().atMost(LIMIT).until(() -> server.telemetry.metrics().kafkaPauses.labelValues(topic).get() > 0);
        broker.admin().deleteTopics(List.of(topic)).all().get();
        elsewhere = 4;
        await().atMost(LIMIT).until(() -> !broker.admin().listTopics().names().get().contains(topic));
        broker.create(topic, 1);
        broker.send(topic, 0, Collections.nCopies(20, SourceFixture.request(Signal.LOGS, 2)));
        server.node = batch -> new Outcome.Accepted(batch.header().rows(), 0, 0, "");
        elsewhere = 4 + 2; // the source may still have the two throttled records

        await().atMost(LIMIT).until(() -> storedRecords("row 1"::equals) == 20 && committed(0) == 20);
    }

    /// The member that has read the old topic commits its offset too late.
    @Test
    void aTopicThatIsMadeAnewWhileNobodyReadsItIsReadFromItsBeginning() throws Exception {
        broker.create(topic, 1);
        broker.send(topic, 0, Collections.nCopies(4, SourceFixture.request(Signal.LOGS, 1)));
        Running first = run();
        await().atMost(LIMIT).until(() -> committed(0) == 4 && !told().metadata().isEmpty());
        OffsetAndMetadata old = told();
        first.stop();
        broker.admin().deleteTopics(List.of(topic)).all().get();
        elsewhere = 4;
        await().atMost(LIMIT).until(() -> !broker.admin().listTopics().names().get().contains(topic));
        broker.create(topic, 1);
        broker.send(topic, 0, Collections.nCopies(20, SourceFixture.request(Signal.LOGS, 2)));
        broker.admin()
                .alterConsumerGroupOffsets("g-" + topic, Map.of(new TopicPartition(topic, 0), old))
                .all()
                .get();
        run();

        await().atMost(LIMIT).until(() -> storedRecords() == 4 + 20 && committed(0) == 20);
    }

    /// A restart raises the leader epochs, and the partitions of the new topic begin with lower ones.
    @Test
    @Tag(Effort.NIGHTLY)
    @ResourceLock(BROKER)
    void aRecreatedTopicThatGrowsToItsOldSizeIsReadInAllItsPartitions() throws Exception {
        List<byte[]> one = List.of(SourceFixture.request(Signal.LOGS, 1));
        broker.create(topic, 6);
        run();
        await().atMost(LIMIT).until(() -> committed(5) == 0 && !told().metadata().isEmpty());
        broker.kill();
        broker.restart();
        broker.send(topic, 5, one);
        await().atMost(LIMIT).ignoreExceptions().until(() -> committed(5) == 1);
        broker.admin().deleteTopics(List.of(topic)).all().get();
        elsewhere = 1;
        await().atMost(LIMIT).until(() -> !broker.admin().listTopics().names().get().contains(topic));
        broker.create(topic, 1);
        broker.send(topic, 0, one);
        await().atMost(LIMIT).until(() -> committed(0) == 1);

        broker.admin().createPartitions(Map.of(topic, NewPartitions.increaseTo(6))).all().get();
        for (int partition = 1; partition < 6; partition++) {
            broker.send(topic, partition, List.of(SourceFixture.request(Signal.LOGS, 2)));
        }

        await().atMost(LIMIT).untilAsserted(() -> assertThat(storedRecords()).isEqualTo(1 + 6));
    }

    /// The group's committed offset and metadata of the first partition.
    private OffsetAndMetadata told() throws ExecutionException, InterruptedException {
        return broker.admin()
                .listConsumerGroupOffsets("g-" + topic)
                .partitionsToOffsetAndMetadata()
                .get()
                .get(new TopicPartition(topic, 0));
    }

    @Test
    @Tag(EACH_CLIENT)
    void brokersThatCannotBeReachedAreAnAlarm() throws Exception {
        run("127.0.0.1:1");

        await().atMost(LIMIT).until(() -> server.telemetry.alarms().standing().containsKey("kafka-unreachable"));
    }

    @Test
    @Tag(Effort.NIGHTLY)
    @ResourceLock(BROKER)
    void brokersThatGoAwayAreAnAlarmForAsLongAsTheyAre() throws Exception {
        broker.create(topic, 1);
        time.stop();
        KafkaSource source = run().source;
        await().atMost(LIMIT).until(() -> server.telemetry.metrics().kafkaPartitions.get() == 1);
        broker.kill();
        try {
            for (int i = 0; i < 3; i++) {
                letPass(source, Duration.ofSeconds(11));
                assertThat(server.telemetry.alarms().standing()).containsOnlyKeys("kafka-unreachable");
                assertThat(source.status().failure()).isNotNull();
            }
        } finally {
            broker.restart();
        }

        await().atMost(LIMIT).until(() -> {
            letPass(source, Duration.ofSeconds(11));
            return server.telemetry.alarms().standing().isEmpty();
        });
    }

    @Test
    void waitingForAPartitionThatNobodyAnswersForTakesLittleOfTheTime() throws Exception {
        broker.create(topic, 1);
        time.stop();
        AtomicInteger asked = new AtomicInteger();
        AtomicInteger askedAtPoll = new AtomicInteger();
        around = inner -> new TroubledClient(inner) {
            /// Time that passed during a lookup would lengthen the pause, so it passes on the source's thread.
            @Override
            public void poll(Duration limit, Receiver to) throws KafkaFailure {
                time.pass(Duration.ofSeconds(asked.get() >= 2 && asked.get() < 10 ? 5 : 0));
                askedAtPoll.set(asked.get());
                super.poll(limit, to);
            }

            @Override
            public Map<KafkaPartition, Range> ranges(Collection<KafkaPartition> partitions) throws KafkaFailure {
                asked.incrementAndGet();
                time.pass(Duration.ofSeconds(3));
                throw new KafkaFailure("played");
            }
        };
        KafkaSource source = run().source;
        await().atMost(LIMIT).until(() -> server.telemetry.alarms().standing().containsKey("kafka-partition-unplaced"));
        letPass(source, Duration.ofSeconds(4));
        await().atMost(LIMIT).until(() -> asked.get() >= 2); // The first time could be an ordinary change of the group.
        await().atMost(LIMIT).until(() -> askedAtPoll.get() == 10);

        letPass(source, Duration.ofSeconds(15));
        assertThat(asked).hasValue(10);
        letPass(source, Duration.ofSeconds(20));
        await().atMost(LIMIT).until(() -> asked.get() == 11);
    }

    /// A request for offsets waits until the broker answers a pending fetch. Separate requests for all partitions would
    /// take longer than the group allows.
    @Test
    void manyPartitionsAreAskedForTogether() throws Exception {
        int partitions = 48;
        broker.create(topic, partitions);
        try (KafkaProducer<byte[], byte[]> producer = broker.producer("none")) {
            for (int partition = 0; partition < partitions; partition++) {
                producer.send(new ProducerRecord<>(topic, partition, null, SourceFixture.request(Signal.LOGS, 1)));
            }
        }
        AtomicInteger questions = new AtomicInteger();
        around = inner -> new TroubledClient(inner) {
            @Override
            public Map<KafkaPartition, Range> ranges(Collection<KafkaPartition> asked) throws KafkaFailure {
                questions.incrementAndGet();
                return super.ranges(asked);
            }
        };
        run();

        await().atMost(LIMIT).until(() -> server.rows() == partitions);
        assertThat(questions).hasValueLessThan(10);
    }

    @Test
    @Tag(Effort.NIGHTLY)
    @ResourceLock(BROKER)
    void aNodeStopsSoonWhileTheBrokersAreAway() throws Exception {
        int partitions = 24;
        broker.create(topic, partitions);
        try (KafkaProducer<byte[], byte[]> producer = broker.producer("none")) {
            for (int partition = 0; partition < partitions; partition++) {
                producer.send(new ProducerRecord<>(topic, partition, null, SourceFixture.request(Signal.LOGS, 1)));
            }
        }
        CountDownLatch slow = new CountDownLatch(1);
        server.node = batch -> {
            Uninterruptibles.awaitUninterruptibly(slow);
            return new Outcome.Accepted(batch.header().rows(), 0, 0, "");
        };
        Running node = run();
        await().atMost(LIMIT).until(() -> server.rows() == partitions);
        broker.kill();
        try {
            slow.countDown();
            long began = System.nanoTime();
            node.stop();
            assertThat(Duration.ofNanos(System.nanoTime() - began)).isLessThan(Duration.ofSeconds(40));
        } finally {
            broker.restart();
        }
    }

    /// Versions of librdkafka up to 2.3 can wait forever in this situation.
    @Test
    @Tag(EACH_CLIENT)
    void aNodeStopsThatHasNotHeardThatItGetsNoPartition() throws Exception {
        broker.create(topic, 1);
        run();
        await().atMost(LIMIT).until(() -> partitionsByMember().equals(List.of(1)));
        KafkaClient second = open(broker.address());
        // The Java client joins only when it is polled, and receives everything at once.
        if (client == KafkaClientOpener.LIBRDKAFKA) {
            await().atMost(LIMIT).until(() -> partitionsByMember().stream().sorted().toList().equals(List.of(0, 1)));
            TimeUnit.MILLISECONDS.sleep(200); // until the answer has arrived
        }

        assertTimeoutPreemptively(LIMIT, second::close);
    }

    /// librdkafka has ways to log in that Apache's client lacks, which makes the surveys.
    @Test
    void withoutMetadataAnIdlePartitionIsStillKnownToBeRead() throws Exception {
        assumeTrue(client == KafkaClientOpener.LIBRDKAFKA, "Apache's client logs in as its admin client does");
        broker.create(topic, 1);
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1)));
        Semaphore ends = new Semaphore(0);
        around = inner -> new TroubledClient(inner) {
            @Override
            public CompletableFuture<BrokerTopicMetadata> describeTopics(Set<KafkaPartition> own) {
                return CompletableFuture.completedFuture(BrokerTopicMetadata.NONE);
            }

            @Override
            void reachedEnd() {
                ends.release();
            }
        };
        time.stop();
        KafkaSource source = run().source;

        for (int round = 0; round < 5; round++) {
            assertThat(ends.tryAcquire(LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
            letPass(source, Duration.ofSeconds(1));
            letPass(source, Duration.ofSeconds(20));
        }
        assertThat(server.telemetry.alarms().standing()).isEmpty();
        assertThat(source.status().partitions().getFirst().end()).hasValue(1);
        assertThat(server.rows()).isEqualTo(1);
    }

    @Test
    @Tag(EACH_CLIENT)
    void theMetadataHasLeadersEndsAndThePartitionsOfNoMember() throws Exception {
        KafkaPartition first = new KafkaPartition(topic, 0);
        broker.create(topic, 2);
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1)));
        Running member = run();
        await().atMost(LIMIT).until(() -> committed(0) == 1);
        try (var queries =
                new KafkaAdminQueries(Map.of("bootstrap.servers", broker.address(), "group.id", "g-" + topic))) {
            Supplier<BrokerTopicMetadata> survey =
                    () -> queries.describeTopics(Pattern.compile(topic), Set.of(first)).join();

            await().atMost(LIMIT).untilAsserted(() -> assertThat(survey.get()).satisfies(
                    its -> assertThat(its.ends()).isEqualTo(Map.of(first, 1L)),
                    its -> assertThat(its.leaders().values())
                            .containsOnly(Optional.of("broker 1 at " + broker.address())),
                    its -> assertThat(its.unassigned()).isEmpty()));
            member.stop();
            await().atMost(LIMIT)
                    .until(() -> survey.get().unassigned().equals(Set.of(first, new KafkaPartition(topic, 1))));
        }
    }

    /// Advances the clock, and returns when the source has done everything that is due.
    private void letPass(KafkaSource source, Duration duration) {
        KafkaStatus before = source.status();
        time.pass(duration);
        await().atMost(LIMIT).until(() -> source.status() != before);
    }

    /// This happens if a partition has no leader.
    @Test
    void aPartitionOfWhichNobodyTellsWhereItBeginsHoldsUpNoOther() throws Exception {
        broker.create(topic, 2);
        AtomicInteger polls = new AtomicInteger();
        around = inner -> new TroubledClient(inner) {
            @Override
            public void poll(Duration limit, Receiver to) throws KafkaFailure {
                polls.incrementAndGet();
                super.poll(limit, to);
            }

            @Override
            public Map<KafkaPartition, Range> ranges(Collection<KafkaPartition> partitions) throws KafkaFailure {
                if (partitions.contains(new KafkaPartition(topic, 0))) {
                    throw new KafkaFailure("played");
                }
                return super.ranges(partitions);
            }
        };
        broker.send(topic, 1, List.of(SourceFixture.request(Signal.LOGS, 1)));
        run();

        await().atMost(LIMIT).until(() -> committed(1) == 1);
        assertThat(server.telemetry.alarms().standing()).containsOnlyKeys("kafka-partition-unplaced");
        assertThat(polls).as("a poll waits for records, whatever stands still").hasValueLessThan(1_000);
    }

    @Test
    @Tag(EACH_CLIENT)
    void aPropertyThatTheClientDoesNotKnowIsNamed() {
        needClient();

        assertThatThrownBy(() -> client.open(
                Map.of("bootstrap.servers", broker.address(), "group.id", "g", "no.such.thing", "1"), rules()))
                .isInstanceOf(KafkaFailure.class)
                .hasMessageContaining("no.such.thing")
                .hasMessageContaining("librdkafka")
                .hasMessageContaining("Apache's Java client");
    }

    @Test
    @ResourceLock(BROKER)
    void aBrokerThatIsKilledAndComesBackLosesNothing() throws Exception {
        broker.create(topic, 1);
        broker.send(topic, 0, Collections.nCopies(50, SourceFixture.request(Signal.LOGS, 1)));
        run();
        await().atMost(LIMIT).until(() -> server.rows() > 0);
        broker.kill();
        broker.restart();
        broker.send(topic, 0, Collections.nCopies(50, SourceFixture.request(Signal.LOGS, 1)));

        await().atMost(LIMIT).ignoreExceptions().until(() -> committed(0) == 100);
        assertThat(storedRecords()).isEqualTo(100);
    }

    /// If the node lost the partition in the meantime, its records would be read again.
    @Test
    void aNodeThatIsSlowForLongerThanThePollIntervalKeepsItsPartitions() throws Exception {
        broker.create(topic, 1);
        CountDownLatch slow = new CountDownLatch(1);
        server.node = batch -> {
            Uninterruptibles.awaitUninterruptibly(slow);
            return new Outcome.Accepted(batch.header().rows(), 0, 0, "");
        };
        broker.send(topic, 0, Collections.nCopies(30, SourceFixture.request(Signal.LOGS, 1)));
        run();
        await().atMost(LIMIT).until(() -> server.rows() == 30);
        TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MILLIS + 2_000);
        assertThat(committed(0)).isLessThanOrEqualTo(0);
        slow.countDown();

        await().atMost(LIMIT).until(() -> committed(0) == 30);
        assertThat(server.rows()).isEqualTo(30);
        assertThat(server.telemetry.metrics().kafkaRebalances.get()).as("the one that begins").isEqualTo(1);
    }

    /// Versions of librdkafka up to 2.0.2 lose records if they are fetched in batches while the group changes.
    @Test
    @Tag(EACH_CLIENT)
    void partitionsThatMoveUnderLoadGoOnWhereTheyWere() throws Exception {
        broker.create(topic, 4);
        run();
        await().atMost(LIMIT).until(() -> partitionsByMember().equals(List.of(4)));
        AtomicInteger sent = new AtomicInteger();
        int changes = Effort.of(2, 4);
        AtomicBoolean enough = new AtomicBoolean();
        byte[] request = SourceFixture.request(Signal.LOGS, 1);
        try (KafkaProducer<byte[], byte[]> producer = broker.producer("none")) {
            Thread load = Thread.ofPlatform().start(() -> {
                while (!enough.get()) {
                    producer.send(new ProducerRecord<>(topic, sent.getAndIncrement() % 4, null, request));
                    LockSupport.parkNanos(1_000_000);
                }
            });
            for (int change = 0; change < changes; change++) {
                run();
                await().atMost(LIMIT).until(() -> partitionsByMember().equals(List.of(2, 2)));
                running.get(change).stop();
                await().atMost(LIMIT).until(() -> partitionsByMember().equals(List.of(4)));
            }
            enough.set(true);
            load.join();
        }

        await().atMost(LIMIT).until(() -> committed(0) + committed(1) + committed(2) + committed(3) == sent.get());
        // The name of a record contains its position, so a record that was read twice cannot hide a missing one.
        assertThat(storedRecords()).isEqualTo(sent.get());
        // Each new member received partitions, and each time another member lost some.
        assertThat(server.telemetry.metrics().kafkaRebalances.get()).isGreaterThanOrEqualTo(2 * changes);
    }

    /// Simulates a long pause of the machine. The group assigns the member's partitions to another one, which reads the
    /// uncommitted records.
    @Test
    void aMemberThatAsksForNothingTooLongLosesItsPartitionsAndNoRecord() throws Exception {
        broker.create(topic, 4);
        AtomicBoolean stalls = new AtomicBoolean();
        CountDownLatch goesOn = new CountDownLatch(1);
        around = inner -> new TroubledClient(inner) {
            @Override
            public void poll(Duration limit, Receiver to) throws KafkaFailure {
                if (stalls.get()) {
                    var _ = Uninterruptibles.awaitUninterruptibly(goesOn, LIMIT);
                }
                super.poll(limit, to);
            }
        };
        run();
        around = UnaryOperator.identity();
        run();
        await().atMost(LIMIT).until(() -> partitionsByMember().equals(List.of(2, 2)));
        sendToEach(4);
        stalls.set(true);
        sendToEach(4);
        await().atMost(LIMIT).until(() -> partitionsByMember().equals(List.of(4)));
        sendToEach(4);
        await().atMost(LIMIT).until(() -> committed(0) + committed(1) + committed(2) + committed(3) == 12);
        goesOn.countDown();
        await().atMost(LIMIT).until(() -> partitionsByMember().equals(List.of(2, 2)));
        sendToEach(4);

        await().atMost(LIMIT).until(() -> committed(0) + committed(1) + committed(2) + committed(3) == 16);
        assertThat(storedRecords()).isEqualTo(16);
    }

    private void sendToEach(int partitions) {
        for (int partition = 0; partition < partitions; partition++) {
            broker.send(topic, partition, List.of(SourceFixture.request(Signal.LOGS, 1)));
        }
    }

    @Test
    @Tag(EACH_CLIENT)
    void aMemberWithANameThatRestartsMovesNoPartition() throws Exception {
        broker.create(topic, 4);
        properties = Map.of("group.instance.id", "a");
        run();
        properties = Map.of("group.instance.id", "b");
        Running restarts = run();
        await().atMost(LIMIT).until(() -> partitionsByMember().equals(List.of(2, 2)));
        sendToEach(4);
        await().atMost(LIMIT).until(() -> committed(0) + committed(1) + committed(2) + committed(3) == 4);
        double before = server.telemetry.metrics().kafkaRebalances.get();
        restarts.stop();
        run();
        sendToEach(4);

        await().atMost(LIMIT).until(() -> committed(0) + committed(1) + committed(2) + committed(3) == 8);
        assertThat(server.telemetry.metrics().kafkaRebalances.get()).as("the one that restarts gets its own")
                .isEqualTo(before + 1);
    }

    /// Simulates a flipped bit on the broker's disk. The broker still returns the record, but every client rejects it.
    @Test
    @Tag(EACH_CLIENT)
    void aDamagedBatchIsNamedAsLostAndPassed() throws Exception {
        broker.create(topic, 2);
        broker.send(topic, 0, Collections.nCopies(2, SourceFixture.request(Signal.LOGS, 1)));
        broker.send(topic, 0, Collections.nCopies(5, SourceFixture.request(Signal.LOGS, 1)));
        broker.send(topic, 0, Collections.nCopies(3, SourceFixture.request(Signal.LOGS, 1)));
        broker.send(topic, 1, Collections.nCopies(4, SourceFixture.request(Signal.LOGS, 1)));
        KafkaClient.Range damaged = broker.damage(topic, 0, 2);
        run();

        await().atMost(LIMIT).until(() -> committed(0) == 10 && committed(1) == 4);
        long lost = damaged.end() - damaged.first();
        assertThat(server.rows()).isEqualTo(14 - (int) lost);
        assertThat(server.telemetry.metrics().kafkaRecordsLost.labelValues(topic).get()).isEqualTo(lost);
        assertThat(server.telemetry.alarms().standing().get("kafka-records-lost"))
                .contains(
                        topic + "/0: offsets " + damaged.first() + " to " + (damaged.end() - 1) + " are lost: damaged");
        assertThat(server.telemetry.alarms().standing()).doesNotContainKey("kafka-partition-unreadable");
    }

    /// The number of records in the batch is unknown. Trying each offset would take an hour.
    @Test
    void aLargeDamagedBatchIsPassedSoon() throws Exception {
        broker.create(topic, 1);
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1)));
        broker.sendTogether(topic, 0, Collections.nCopies(5_000, new byte[1]));
        broker.sendTogether(topic, 0, Collections.nCopies(7, new byte[1]));
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1)));
        broker.sendTogether(topic, 0, Collections.nCopies(300, new byte[1]));
        assertThat(broker.damage(topic, 0, 1)).isEqualTo(new KafkaClient.Range(1, 5_001));
        assertThat(broker.damage(topic, 0, 5_001)).isEqualTo(new KafkaClient.Range(5_001, 5_008));
        assertThat(broker.damage(topic, 0, 5_009)).isEqualTo(new KafkaClient.Range(5_009, 5_309));
        run();

        await().atMost(LIMIT).until(() -> committed(0) == 5_309);
        assertThat(server.rows()).isEqualTo(2);
        assertThat(server.telemetry.metrics().kafkaRecordsLost.labelValues(topic).get()).isEqualTo(5_307);
        assertThat(server.telemetry.alarms().standing()).containsOnlyKeys("kafka-records-lost");
    }

    @Test
    void aDamagedBatchStopsItsPartitionAloneWhereThatIsWanted() throws Exception {
        stopsOnError = true;
        broker.create(topic, 2);
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1)));
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1)));
        broker.damage(topic, 0, 1);
        run();
        await().atMost(LIMIT).until(() -> server.telemetry.alarms().standing().containsKey("kafka-partition-stopped"));
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1)));
        broker.send(topic, 1, Collections.nCopies(4, SourceFixture.request(Signal.LOGS, 1)));

        await().atMost(LIMIT).until(() -> committed(0) == 1 && committed(1) == 4);
        assertThat(server.telemetry.alarms().standing().get("kafka-partition-stopped"))
                .contains(topic + "/0 offset 1: damaged");
        assertThat(server.rows()).isEqualTo(5);
    }

    @Test
    @Tag(EACH_CLIENT)
    void aLoginOverTlsIsPassedOnAndAWrongOneIsNamed() throws Exception {
        broker.create(topic, 1);
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1)));
        properties = broker.login("guessed");
        Running denied = run();
        await().atMost(LIMIT)
                .until(() -> server.telemetry.alarms().standing().getOrDefault("kafka-unreachable", "")
                        .contains("uthentication"));
        denied.stop();
        properties = broker.login("secret");
        run();

        await().atMost(LIMIT).until(() -> committed(0) == 1 && server.telemetry.alarms().standing().isEmpty());
    }

    @Test
    @Tag(EACH_CLIENT)
    void aTopicThatIsMissingAmongOthersIsNamedUntilItIsThere() throws Exception {
        alsoWanted = "legacy" + topic;
        broker.create(topic, 1);
        time.stop();
        run();

        await().atMost(LIMIT).until(() -> {
            time.pass(Duration.ofSeconds(1));
            return server.telemetry.alarms().standing().getOrDefault("kafka-topic-missing", "")
                    .contains("legacy" + topic);
        });
        assertThat(server.telemetry.alarms().standing()).containsOnlyKeys("kafka-topic-missing");
        broker.create("legacy" + topic, 1);
        await().atMost(LIMIT).until(() -> {
            time.pass(Duration.ofSeconds(1));
            return server.telemetry.alarms().standing().isEmpty();
        });
    }

    @Test
    void aTopicThatMayNotBeSeenIsToldFromOneThatIsMissing() throws Exception {
        alsoWanted = "hidden" + topic;
        broker.create(topic, 1);
        broker.create(alsoWanted, 1);
        allowNothingBut(AclOperation.CREATE, ResourceType.TOPIC, alsoWanted);
        time.stop();
        run();

        await().atMost(LIMIT).until(() -> {
            time.pass(Duration.ofSeconds(1));
            return server.telemetry.alarms().standing().getOrDefault("kafka-topic-missing", "")
                    .contains("no permission to see topic hidden" + topic);
        });
    }

    private static void allowNothingBut(AclOperation operation, ResourceType type, String name) throws Exception {
        broker.admin()
                .createAcls(List.of(new AclBinding(
                        new ResourcePattern(type, name, PatternType.LITERAL),
                        new AccessControlEntry("User:ANONYMOUS", "*", operation, AclPermissionType.ALLOW))))
                .all()
                .get();
    }

    private static void allowEverything(ResourceType type, String name) throws Exception {
        ResourcePatternFilter what = new ResourcePatternFilter(type, name, PatternType.LITERAL);
        broker.admin().deleteAcls(List.of(new AclBindingFilter(what, AccessControlEntryFilter.ANY))).all().get();
    }

    @Test
    @Tag(EACH_CLIENT)
    void aTopicThatMayNotBeReadAnyMoreHoldsUpNoOther() throws Exception {
        String forbidden = topic.replace("logs", "traces");
        broker.create(topic, 1);
        broker.create(forbidden, 2);
        run();
        await().atMost(LIMIT).until(() -> server.telemetry.metrics().kafkaPartitions.get() == 3);
        allowNothingBut(AclOperation.WRITE, ResourceType.TOPIC, forbidden);
        await().atMost(LIMIT).until(() -> {
            String unreadable = server.telemetry.alarms().standing().getOrDefault("kafka-partition-unreadable", "");
            return unreadable.contains(forbidden + "/0") && unreadable.contains(forbidden + "/1");
        });
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1)));

        await().atMost(LIMIT).until(() -> committed(0) == 1);
        assertThat(server.telemetry.alarms().standing()).containsOnlyKeys("kafka-partition-unreadable");
        allowEverything(ResourceType.TOPIC, forbidden);

        // No new record arrives that could clear the alarm.
        await().atMost(LIMIT).until(() -> server.telemetry.alarms().standing().isEmpty());
    }

    /// A batch that was damaged on the network is intact when it is fetched again.
    @Test
    void aDamagedBatchIsFetchedAgainBeforeItIsSkipped() throws Exception {
        broker.create(topic, 1);
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1)));
        broker.damage(topic, 0, 0);
        time.stop();
        run();
        await().atMost(LIMIT)
                .until(() -> server.telemetry.alarms().standing().containsKey("kafka-partition-unreadable"));
        broker.damage(topic, 0, 0);
        time.probeNext();

        await().atMost(LIMIT).until(() -> committed(0) == 1);
        assertThat(server.rows()).isEqualTo(1);
        assertThat(server.telemetry.alarms().standing()).isEmpty();
    }

    @Test
    void aRecordOnWhichOurReaderFailsBecomesADeadLetter() throws Exception {
        broker.create(topic, 1);
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1)));
        server.reading = () -> {
            throw new IllegalStateException("a mistake of ours");
        };
        run();
        await().atMost(LIMIT).until(() -> !letters().isEmpty());
        server.reading = () -> {};
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1)));

        await().atMost(LIMIT).until(() -> committed(0) == 2);
        assertThat(letters()).hasSize(1)
                .allMatch(letter -> letter.reason().contains("internal error in OpenWit: a mistake of ours"));
        assertThat(server.rows()).isEqualTo(1);
    }

    @Test
    void aRecordOnWhichTheSourceItselfFailsIsReadAgain() throws Exception {
        broker.create(topic, 1);
        broker.send(topic, 0, Collections.nCopies(3, SourceFixture.request(Signal.LOGS, 1)));
        AtomicInteger tries = new AtomicInteger();
        around = inner -> new TroubledClient(inner) {
            @Override
            void reading(KafkaRecord record) {
                if (record.offset() == 1 && tries.incrementAndGet() <= 2) {
                    throw new IllegalStateException("a mistake of ours");
                }
            }
        };
        run();

        await().atMost(LIMIT).until(() -> committed(0) == 3);
        assertThat(server.rows()).isEqualTo(3);
        assertThat(letters()).isEmpty();
    }

    /// A batch contains rows of many records, and fails as a whole.
    @Test
    void aRecordOnWhichSealingFailsBecomesADeadLetterAlone() throws Exception {
        broker.create(topic, 2);
        server.sealing = rows -> {
            if (rows % 2 == 1) {
                throw new IllegalStateException("a mistake of ours");
            }
        };
        sendWithOneOddRecord();
        run();

        await().atMost(LIMIT).until(() -> committed(0) == 21 && committed(1) == 20);
        assertThat(letters()).hasSize(1)
                .allMatch(letter -> letter.reason().contains("internal error in OpenWit: a mistake of ours")
                        && letter.record().first() == 10);
        assertThat(server.rows()).isEqualTo(80);
    }

    @Test
    void aRecordOnWhichSealingFailsStopsItsPartitionAloneWhereThatIsWanted() throws Exception {
        stopsOnError = true;
        broker.create(topic, 2);
        server.sealing = rows -> {
            if (rows % 2 == 1) {
                throw new IllegalStateException("a mistake of ours");
            }
        };
        sendWithOneOddRecord();
        run();

        await().atMost(LIMIT).until(() -> server.telemetry.alarms().standing().containsKey("kafka-partition-stopped"));
        await().atMost(LIMIT).until(() -> committed(0) == 10 && committed(1) == 20);
        assertThat(server.telemetry.alarms().standing().get("kafka-partition-stopped"))
                .contains(topic + "/0 offset 10: internal error");
        assertThat(letters()).isEmpty();
    }

    @Test
    void aBatchThatTheNodeRefusesCondemnsNoOtherRecord() throws Exception {
        broker.create(topic, 2);
        server.node = batch -> batch.header().rows() % 2 == 1
                ? new Outcome.Rejected(Refusal.TOO_LARGE, "it does not fit")
                : new Outcome.Accepted(batch.header().rows(), 0, 0, "");
        sendWithOneOddRecord();
        run();

        await().atMost(LIMIT).until(() -> committed(0) == 21 && committed(1) == 20);
        assertThat(letters()).hasSize(1)
                .allMatch(letter -> letter.reason().equals("it does not fit") && letter.record().first() == 10);
    }

    /// Sends 20 records of two rows to each partition, and a record with a single row in the middle of the first
    /// partition.
    private void sendWithOneOddRecord() {
        List<byte[]> even = Collections.nCopies(20, SourceFixture.request(Signal.LOGS, 2));
        List<byte[]> odd = new ArrayList<>(even);
        odd.add(10, SourceFixture.request(Signal.LOGS, 1));
        broker.send(topic, 0, odd);
        broker.send(topic, 1, even);
    }

    @Test
    void aFullHeapMakesNoDeadLetters() throws Exception {
        broker.create(topic, 1);
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1)));
        AtomicInteger tries = new AtomicInteger();
        server.reading = () -> {
            if (tries.incrementAndGet() <= 5) {
                throw new OutOfMemoryError("played");
            }
        };
        run();

        await().atMost(LIMIT).until(() -> committed(0) == 1);
        assertThat(letters()).isEmpty();
        assertThat(server.rows()).isEqualTo(1);
    }

    /// The gateway fails on the first record. Before the record is read again, compaction replaces it by a later
    /// one with the same key.
    @Test
    void aWaitingRecordThatCompactionRemovesHoldsUpNoCommit() throws Exception {
        broker.admin()
                .createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(Map.of(
                        "cleanup.policy", "compact", "segment.ms", "100", "min.cleanable.dirty.ratio", "0"))))
                .all()
                .get();
        server.reading = () -> {
            throw new IllegalStateException("a mistake of ours");
        };
        int sent = 0;
        try (KafkaProducer<byte[], byte[]> producer = broker.producer("none")) {
            producer.send(new ProducerRecord<>(topic, 0, new byte[] {1}, SourceFixture.request(Signal.LOGS, 1))).get();
            sent++;
            time.stop();
            run();
            await().atMost(LIMIT).until(() -> server.telemetry.metrics().kafkaPauses.labelValues(topic).get() > 0);
            do {
                producer.send(new ProducerRecord<>(topic, 0, new byte[] {1}, SourceFixture.request(Signal.LOGS, 1)))
                        .get();
                sent++;
            } while (oldest() == 0);
        }
        server.reading = () -> {};
        time.probeNext();
        long end = sent;
        elsewhere = sent;

        await().atMost(LIMIT).until(() -> committed(0) == end);
        assertThat(server.telemetry.alarms().standing()).isEmpty();
    }

    @Test
    @Tag(EACH_CLIENT)
    void aPausedPartitionThatGoesAndComesBackIsReadAgain() throws Exception {
        broker.create(topic, 2);
        server.node = _ -> new Outcome.Throttled(false, Duration.ofMillis(1), "busy");
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1)));
        broker.send(topic, 1, List.of(SourceFixture.request(Signal.LOGS, 1)));
        time.stop();
        run();
        await().atMost(LIMIT).until(() -> server.telemetry.metrics().kafkaPauses.labelValues(topic).get() == 2);
        Running other = run();
        await().atMost(LIMIT).until(() -> partitionsByMember().equals(List.of(1, 1)));
        other.stop();
        await().atMost(LIMIT).until(() -> partitionsByMember().equals(List.of(2)));
        server.node = batch -> new Outcome.Accepted(batch.header().rows(), 0, 0, "");
        time.probeNext();

        await().atMost(LIMIT).until(() -> committed(0) == 1 && committed(1) == 1);
    }

    /// Number of partitions of each member; empty while the group does not exist or is rebalancing.
    private List<Integer> partitionsByMember() throws InterruptedException {
        String name = "g-" + topic;
        ConsumerGroupDescription group;
        try {
            group = broker.admin().describeConsumerGroups(List.of(name)).all().get().get(name);
        } catch (ExecutionException e) {
            return List.of();
        }
        if (group.groupState() != GroupState.STABLE) {
            return List.of();
        }
        return group.members().stream()
                .map(member -> member.assignment().topicPartitions().size())
                .toList();
    }

    /// The offset of the oldest record that the broker still has.
    private long oldest() {
        Map<String, Object> properties = Map.of("bootstrap.servers", broker.address());
        try (var consumer = new KafkaConsumer<>(properties, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            TopicPartition partition = new TopicPartition(topic, 0);
            consumer.assign(List.of(partition));
            consumer.seekToBeginning(List.of(partition));
            while (true) {
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofSeconds(1))) {
                    return record.offset();
                }
            }
        }
    }

    /// Each write is forced, which takes time, and no other records are read meanwhile.
    @Test
    void recordsThatAreRefusedTogetherAreForcedTogether() throws Exception {
        AtomicInteger writes = new AtomicInteger();
        Disk disk = new DelegatingDisk(new FileSystemDisk()) {
            @Override
            public DiskFile create(Path path) throws IOException {
                writes.incrementAndGet();
                return super.create(path);
            }

            @Override
            public DiskFile open(Path path) throws IOException {
                writes.incrementAndGet();
                return super.open(path);
            }
        };
        letters = new InputDeadLetterStore(disk, directory.resolve(topic), Kind.RECORDS, 1 << 20, server.telemetry);
        broker.create(topic, 1);
        broker.send(topic, 0, Collections.nCopies(500, "\n\177poison".getBytes(UTF_8)));
        run();

        await().atMost(LIMIT).until(() -> committed(0) == 500);
        assertThat(letters()).hasSize(500);
        assertThat(writes).hasValueLessThan(100);
    }

    @Test
    void aDiskForDeadLettersThatHangsCostsNoPartition() throws Exception {
        Disk disk = new DelegatingDisk(new FileSystemDisk()) {
            @Override
            public DiskFile create(Path path) throws IOException {
                Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(POLL_INTERVAL_MILLIS + 2_000));
                return super.create(path);
            }
        };
        letters = new InputDeadLetterStore(disk, directory.resolve(topic), Kind.RECORDS, 1 << 20, server.telemetry);
        broker.create(topic, 1);
        broker.send(topic, 0, List.of("\n\177poison".getBytes(UTF_8), SourceFixture.request(Signal.LOGS, 1)));
        run();

        await().atMost(LIMIT).until(() -> committed(0) == 2);
        assertThat(letters()).hasSize(1);
        assertThat(server.rows()).isEqualTo(1);
        assertThat(server.telemetry.metrics().kafkaRebalances.get()).isEqualTo(1);
    }

    @Test
    void theAlarmForWantOfRoomEndsWithTheRecordThatWantedIt() throws Exception {
        letters = new InputDeadLetterStore(new FileSystemDisk(), directory.resolve(topic), Kind.RECORDS, 0,
                server.telemetry);
        broker.create(topic, 1);
        broker.send(topic, 0, List.of("\n\177poison".getBytes(UTF_8)));
        broker.send(topic, 0, Collections.nCopies(20, SourceFixture.request(Signal.LOGS, 1)));
        run();
        await().atMost(LIMIT)
                .until(() -> server.rows() == 20
                        && server.telemetry.alarms().standing().containsKey("kafka-dead-letters-full"));
        broker.admin()
                .deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(5)))
                .all()
                .get();

        await().atMost(LIMIT).until(() -> committed(0) == 21);
        assertThat(server.telemetry.alarms().standing()).containsOnlyKeys("kafka-records-lost");
        assertThat(server.telemetry.metrics().kafkaRecordsLost.labelValues(topic).get()).isEqualTo(1);
        assertThat(server.rows()).as("those behind it are not read again").isEqualTo(20);
    }

    /// The node recognises repeated records for an hour, which may be over by then.
    @Test
    void recordsStoredBehindABlockingRecordAreNotReadAgainAfterARestart() throws Exception {
        letters = new InputDeadLetterStore(new FileSystemDisk(), directory.resolve(topic), Kind.RECORDS, 0,
                server.telemetry);
        broker.create(topic, 1);
        broker.send(topic, 0, List.of("\n\177poison".getBytes(UTF_8)));
        broker.send(topic, 0, Collections.nCopies(20, SourceFixture.request(Signal.LOGS, 1)));
        Running first = run();
        await().atMost(LIMIT).until(() -> server.rows() == 20);
        first.stop();
        assertThat(committed(0)).isEqualTo(0);
        letters = new InputDeadLetterStore(new FileSystemDisk(), directory.resolve(topic), Kind.RECORDS, 1 << 20,
                server.telemetry);
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1)));
        run();

        await().atMost(LIMIT).until(() -> committed(0) == 22);
        assertThat(server.rows()).isEqualTo(21);
        assertThat(letters()).hasSize(1);
    }

    /// `offset.metadata.max.bytes` can be lower than the default.
    @Test
    void aBrokerThatKeepsNoLongTextsIsToldTheOffsetAlone() throws Exception {
        letters = new InputDeadLetterStore(new FileSystemDisk(), directory.resolve(topic), Kind.RECORDS, 0,
                server.telemetry);
        broker.create(topic, 1);
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1), "\n\177poison".getBytes(UTF_8),
                SourceFixture.request(Signal.LOGS, 1)));
        AtomicInteger tooLong = new AtomicInteger();
        around = inner -> new TroubledClient(inner) {
            @Override
            public void commit(Map<KafkaPartition, PartitionProgress> progress, boolean wait)
                    throws KafkaFailure {
                Map<KafkaPartition, PartitionProgress> told = new HashMap<>(progress);
                told.replaceAll(
                        (_, sent) -> sent.metadata().isEmpty() ? sent
                                : new PartitionProgress(sent.next(), "x".repeat(5_000)));
                tooLong.addAndGet(told.equals(progress) ? 0 : 1);
                super.commit(told, wait);
            }
        };
        run();

        await().atMost(LIMIT).until(() -> committed(0) == 1 && tooLong.get() > 0);
    }

    /// Otherwise an idle topic would always show a lag, and the transaction marker would count as a lost record when
    /// the broker deletes it.
    @Test
    @Tag(EACH_CLIENT)
    void theMarkThatATransactionLeavesAtTheEndIsPassed() throws Exception {
        broker.create(topic, 1);
        broker.sendInTransaction(topic, Collections.nCopies(3, SourceFixture.request(Signal.LOGS, 1)));
        run();

        await().atMost(LIMIT).until(() -> committed(0) == 4);
        assertThat(server.rows()).isEqualTo(3);
        elsewhere = 1; // the transaction marker
    }

    /// The first node reads uncommitted records, so the group's offset is after the start of both open transactions.
    @Test
    @Tag(EACH_CLIENT)
    void aNodeGoesOnAtACommittedOffsetBehindAnOpenTransaction() throws Exception {
        broker.create(topic, 2);
        List<byte[]> two = Collections.nCopies(2, SourceFixture.request(Signal.LOGS, 1));
        broker.send(topic, 0, two);
        broker.send(topic, 1, two);
        try (KafkaProducer<byte[], byte[]> committing = broker.openTransaction(topic, 0, two);
                KafkaProducer<byte[], byte[]> aborting = broker.openTransaction(topic, 1, two)) {
            broker.send(topic, 0, two);
            broker.send(topic, 1, two);
            properties = Map.of("isolation.level", "read_uncommitted");
            Running first = run();
            await().atMost(LIMIT).until(() -> committed(0) == 6 && committed(1) == 6);
            first.stop();
            properties = Map.of();
            broker.send(topic, 0, two);
            broker.send(topic, 1, two);
            run();

            await().atMost(LIMIT).until(() -> lag(0) == 2 && lag(1) == 2);
            committing.commitTransaction();
            aborting.abortTransaction();
        }

        await().atMost(LIMIT).until(() -> committed(0) == 9 && committed(1) == 9 && lag(0) == 0 && lag(1) == 0);
        assertThat(server.rows()).isEqualTo(2 * 8);
        assertThat(server.telemetry.alarms().standing()).isEmpty();
        elsewhere = 2; // the control records
    }

    @Test
    void anAbortedTransactionAtTheEndIsPassed() throws Exception {
        broker.create(topic, 1);
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1)));
        run();
        try (KafkaProducer<byte[], byte[]> producer =
                broker.openTransaction(topic, 0, Collections.nCopies(3, SourceFixture.request(Signal.LOGS, 1)))) {
            await().atMost(LIMIT).until(() -> committed(0) == 1 && lag(0) == 3);
            producer.abortTransaction();
        }

        await().atMost(LIMIT).until(() -> committed(0) == 5 && lag(0) == 0);
        assertThat(server.rows()).isEqualTo(1);
        elsewhere = 4; // the aborted records and the control record
    }

    /// Brokers that have lost the end of a partition reuse its offsets for new records, and the client goes back to the
    /// first of them. In this test the client goes back without a loss, so the records are the same.
    @Test
    void recordsToWhichTheClientGoesBackAreNewOnes() throws Exception {
        broker.create(topic, 1);
        broker.send(topic, 0, Collections.nCopies(4, SourceFixture.request(Signal.LOGS, 1)));
        AtomicBoolean goesBack = new AtomicBoolean();
        around = inner -> new TroubledClient(inner) {
            @Override
            public void poll(Duration limit, Receiver to) throws KafkaFailure {
                if (goesBack.getAndSet(false)) {
                    resume(new KafkaPartition(topic, 0), 2);
                }
                super.poll(limit, to);
            }
        };
        run();
        await().atMost(LIMIT).until(() -> committed(0) == 4);
        goesBack.set(true);

        await().atMost(LIMIT).until(() -> server.rows() == 4 + 2 && committed(0) == 4);
        assertThat(server.telemetry.alarms().standing()).isEmpty();
    }

    private double lag(int partition) {
        return server.telemetry.metrics().kafkaLag.labelValues(topic, Integer.toString(partition)).get();
    }

    @Test
    void aRecordThatRetentionRemovesBeforeItIsFetchedAgainIsNamedAsLost() throws Exception {
        server.reading = () -> {
            throw new IllegalStateException("a mistake of ours");
        };

        deleteThreeOfFiveWaitingRecords();

        assertThat(server.telemetry.alarms().standing().get("kafka-records-lost")).contains("offsets 0 to 2 are lost");
    }

    @Test
    void aThrottledRecordThatRetentionRemovesIsStoredFromMemory() throws Exception {
        server.node = _ -> new Outcome.Throttled(false, Duration.ofMillis(1), "busy");

        deleteThreeOfFiveWaitingRecords();

        assertThat(storedRecords()).isEqualTo(5);
        assertThat(server.telemetry.alarms().standing()).isEmpty();
    }

    private void deleteThreeOfFiveWaitingRecords() throws Exception {
        broker.create(topic, 1);
        broker.send(topic, 0, Collections.nCopies(5, SourceFixture.request(Signal.LOGS, 1)));
        time.stop();
        run();
        await().atMost(LIMIT).until(() -> server.telemetry.metrics().kafkaPauses.labelValues(topic).get() > 0);
        broker.admin()
                .deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(3)))
                .all()
                .get();
        server.node = batch -> new Outcome.Accepted(batch.header().rows(), 0, 0, "");
        server.reading = () -> {};
        time.probeNext();
        await().atMost(LIMIT).until(() -> committed(0) == 5);
    }
}
