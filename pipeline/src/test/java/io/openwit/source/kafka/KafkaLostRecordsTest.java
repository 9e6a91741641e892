package io.openwit.source.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.openwit.model.KafkaRecordHolders;
import io.openwit.model.Outcome;
import io.openwit.model.Signal;
import io.openwit.source.SourceFixture;
import io.openwit.source.kafka.client.KafkaClient;
import io.openwit.source.kafka.client.KafkaClientOpener;
import io.openwit.source.kafka.client.KafkaFailure;
import io.openwit.source.kafka.client.KafkaPartition;
import io.openwit.source.kafka.client.PartitionProgress;
import io.openwit.testing.BadInputCase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Logger;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/// Retention, compaction or the deletion of a topic removes records before they are stored.
class KafkaLostRecordsTest extends KafkaSourceFixture {
    private static final List<Logger> LOGS = List.of(Logger.getLogger(StartOffsetChooser.class.getName()),
            Logger.getLogger(RecreatedTopicRestarter.class.getName()));
    private static final List<String> LOGGED = new CopyOnWriteArrayList<>();

    @BeforeAll
    static void listen() {
        LOGS.forEach(log -> log.setFilter(line -> LOGGED.add(line.getMessage())));
    }

    @AfterAll
    static void stopListening() {
        LOGS.forEach(log -> log.setFilter(null));
    }

    @BadInputCase("49")
    @Test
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

    /// Offsets that expire are gone in the same way.
    @Test
    void recordsThatLatestSkipsAfterTheGroupWasDeletedAreNamed() throws Exception {
        broker.create(topic, 2);
        fromEarliest = false;
        Running first = run();
        await().atMost(LIMIT).until(() -> committed(0) == 0 && committed(1) == 0);
        sendToEach(2);
        await().atMost(LIMIT).until(() -> committed(0) == 1 && committed(1) == 1);
        first.stop();
        await().atMost(LIMIT).ignoreExceptions()
                .until(() -> broker.admin().deleteConsumerGroups(List.of("g-" + topic)).all().get() == null);
        broker.send(topic, 0, Collections.nCopies(100, SourceFixture.request(Signal.LOGS, 1)));

        run();

        await().atMost(LIMIT).until(() -> committed(0) == 101 && hasCommittedTopicId());
        assertThat(server.telemetry.alarms().standing().get("kafka-records-lost"))
                .contains(topic + "/0: offsets 1 to 100 are lost").doesNotContain(topic + "/1");
        // This client joins no group. Before 2.3, librdkafka aborts the process if it is closed during its first join.
        client = KafkaClientOpener.JAVA;
        try (KafkaClient other = open(broker.address())) {
            assertThat(other.queries().groupOffsets().get()).as("what another member would remember")
                    .hasEntrySatisfying(new KafkaPartition(topic, 0), its -> assertThat(its.next()).isEqualTo(101));
        }
    }

    @Test
    void earliestGoesOnAtTheSavedOffsetAfterTheGroupWasDeleted() throws Exception {
        broker.create(topic, 1);
        broker.send(topic, 0, Collections.nCopies(200, SourceFixture.request(Signal.LOGS, 1)));
        Running first = run();
        await().atMost(LIMIT).until(() -> committed(0) == 200 && hasCommittedTopicId());
        first.stop();
        await().atMost(LIMIT).ignoreExceptions()
                .until(() -> broker.admin().deleteConsumerGroups(List.of("g-" + topic)).all().get() == null);
        broker.send(topic, 0, List.of(SourceFixture.request(Signal.LOGS, 1)));

        run();

        await().atMost(LIMIT).until(() -> committed(0) == 201);
        assertThat(server.rows()).isEqualTo(201);
        assertThat(server.telemetry.alarms().standing()).doesNotContainKey("kafka-records-lost");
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
        time.resume();
        await().atMost(LIMIT).until(() -> committed(0) == 5);
    }

    /// The gateway fails on the first record. Before the record is read again, compaction replaces it by a later
    /// one with the same key.
    @BadInputCase("49")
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
        time.resume();
        long end = sent;
        elsewhere = sent;

        await().atMost(LIMIT).until(() -> committed(0) == end);
        assertThat(server.telemetry.alarms().standing()).isEmpty();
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
        assertThat(server.telemetry.alarms().standing()).containsOnlyKeys("kafka-records-lost");
        assertThat(server.telemetry.metrics().kafkaRecordsLost.labelValues(topic).get()).as("all were stored").isZero();
        assertThat(LOGGED).contains("the brokers have lost the end of a partition: " + new KafkaPartition(topic, 0)
                + " read again from=2");
    }

    @Test
    void aTopicWhoseIdTheBrokersRefuseDoesNotCountAsIntact() throws Exception {
        String hidden = topic + "_hidden";
        broker.create(topic, 1);
        broker.create(hidden, 1);
        sendToEach(1);
        try (KafkaClient kafka = open(broker.address())) {
            Map<KafkaPartition, PartitionProgress> known = new HashMap<>();
            await().atMost(LIMIT).until(() -> kafka.queries().topicIds(Set.of(topic, hidden)).get().size() == 2);
            kafka.queries().topicIds(Set.of(topic, hidden)).get().forEach((name, id) -> known.put(
                    new KafkaPartition(name, 0), new PartitionProgress(1, "").withTopicId(id)
                            .withNotes(new PartitionProgress.LastRecord(0, 0), KafkaRecordHolders.ANY)));
            allowNothingBut(AclOperation.CREATE, ResourceType.TOPIC, hidden);
            try {
                await().atMost(LIMIT).untilAsserted(() -> assertThat(kafka.queries().truncations(known))
                        .isEqualTo(Map.of(new KafkaPartition(topic, 0), OptionalLong.empty())));
            } finally {
                allowEverything(ResourceType.TOPIC, hidden);
            }
        }
    }

    /// A new topic with the same name starts at offset 0 again, so old offsets do not apply to it.
    @Test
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
        await().atMost(LIMIT).until(() -> committed(0) == 4 && hasCommittedTopicId());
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
        assertThat(LOGGED).contains("the topic was deleted and created again, and is read from its beginning: "
                + new KafkaPartition(topic, 0));
    }
}
