package io.openwit.source.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import io.openwit.model.Outcome;
import io.openwit.model.Signal;
import io.openwit.source.SourceFixture;
import io.openwit.source.kafka.client.KafkaClientOpener;
import io.openwit.source.kafka.client.KafkaFailure;
import io.openwit.source.kafka.client.Librdkafka;
import io.openwit.source.kafka.client.PartitionProgress;
import io.openwit.testing.Effort;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/// The broker is killed and comes back. Other tests share the broker, so these tests run alone.
@Isolated
class KafkaBrokerOutageTest extends KafkaSourceFixture {
    /// The broker loses 100 of 200 records in the first partition, 100 in the second and none in the third. It gets
    /// 150, 20 and 150 new ones before the source polls again. A library that cannot notice that has to say so,
    /// and `auto` has to read all records beside it.
    @Test
    void recordsThatReplaceALostEndAreReadAndTheLossIsNamed() throws Exception {
        broker.create(topic, 3);
        needClient(client);
        if (client == KafkaClientOpener.LIBRDKAFKA && !Librdkafka.load().knowsEpochs()) {
            Running weak = run();
            await().atMost(LIMIT).untilAsserted(() -> assertThat(weak.source.status().guaranteesOff()).singleElement()
                    .satisfies(off -> assertThat(off.guarantee() + off.why()).startsWith("lost-end")
                            .contains("client: java")));
            await().atMost(LIMIT).until(() -> weak.source.status().partitions().size() == 3);
            weak.stop();
            client = KafkaClientOpener.AUTO;
        }
        for (int i = 0; i < 6; i++) {
            broker.sendTogether(topic, i % 3, Collections.nCopies(100, SourceFixture.request(Signal.LOGS, 1)));
        }
        Semaphore polls = pollOnlyWithAPermit();
        KafkaSource source = run().source;
        await().atMost(LIMIT).until(() -> committed(0) == 200 && committed(1) == 200
                && committed(2) == 200 && new PartitionProgress(200, told().metadata()).topic() != null);
        assertThat(source.status().guaranteesOff()).isEmpty();

        polls.acquire();
        broker.kill();
        broker.loseEnd(topic, 0, 100);
        broker.loseEnd(topic, 1, 100);
        broker.restart();
        List<Integer> added = List.of(150, 20, 150);
        for (int i = 0; i < 3; i++) {
            broker.send(topic, i, Collections.nCopies(added.get(i), SourceFixture.request(Signal.LOGS, 2)));
        }
        elsewhere = 200;
        polls.release();

        await().atMost(LIMIT).ignoreExceptions()
                .until(() -> committed(0) == 250 && committed(1) == 120 && committed(2) == 350);
        assertThat(server.rows()).isEqualTo(600 + 2 * 320);
        assertThat(server.telemetry.alarms().standing().get("kafka-records-lost"))
                .contains(topic + "/0 from offset 100", topic + "/1 from offset 100").doesNotContain(topic + "/2");
    }

    /// A new coordinator begins each session anew, but librdkafka has given its own up. It then sends heartbeats
    /// without a member's id until it is polled, and the broker answers that it is fenced.
    @Test
    void aMemberWithTheOperatorsIdThatOutlivesItsSessionDoesNotStopForGood() throws Exception {
        broker.create(topic, 1);
        properties = Map.of("group.instance.id", "a", "session.timeout.ms", "20000", "max.poll.interval.ms", "300000");
        Semaphore polls = pollOnlyWithAPermit();
        KafkaSource source = run().source;
        await().atMost(LIMIT).until(this::hasCommittedTopicId);

        polls.acquire();
        broker.kill();
        TimeUnit.SECONDS.sleep(21); // longer than the session
        broker.restart();
        sendToEach(1);
        await().atMost(LIMIT).ignoreExceptions().until(() -> committed(0) == 0);
        TimeUnit.SECONDS.sleep(3); // until a heartbeat has reached the coordinator
        polls.release();

        await().atMost(LIMIT).until(() -> source.needsReplacement() || committed(0) == 1);
        assertThat(server.telemetry.alarms().standing().getOrDefault("kafka-unreachable", "")).doesNotContain("enced");
    }

    /// The source waits before its next poll while the test holds the permit.
    private Semaphore pollOnlyWithAPermit() {
        Semaphore polls = new Semaphore(1, true);
        around = inner -> new TroubledClient(inner) {
            @Override
            public void poll(Duration limit, Receiver to) throws KafkaFailure {
                polls.acquireUninterruptibly();
                polls.release();
                super.poll(limit, to);
            }
        };
        return polls;
    }

    @Test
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

    @Test
    @Tag(Effort.NIGHTLY)
    void brokersThatGoAwayAreAnAlarmForAsLongAsTheyAre() throws Exception {
        broker.create(topic, 1);
        time.stop();
        KafkaSource source = run().source;
        await().atMost(LIMIT).until(() -> server.telemetry.metrics().kafkaPartitions.get() == 1);
        broker.kill();
        try {
            // The step that has taken the partition may still publish a status, so this waits for the failure itself.
            time.pass(Duration.ofSeconds(11));
            await().atMost(LIMIT).until(() -> source.status().failure() != null);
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
    @Tag(Effort.NIGHTLY)
    @Tag(Effort.TIMED)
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

    /// A restart raises the leader epochs, and the partitions of the new topic begin with lower ones.
    @Test
    @Tag(Effort.NIGHTLY)
    void aRecreatedTopicThatGrowsToItsOldSizeIsReadInAllItsPartitions() throws Exception {
        List<byte[]> one = List.of(SourceFixture.request(Signal.LOGS, 1));
        broker.create(topic, 6);
        run();
        await().atMost(LIMIT).until(() -> committed(5) == 0 && hasCommittedTopicId());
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
}
