package io.openwit.nodes;

import static io.openwit.nodes.CopiedNodes.ROWS;
import static io.openwit.nodes.CopiedNodes.assertSucceeded;
import static io.openwit.nodes.CopiedNodes.awaitAlarm;
import static io.openwit.nodes.CopiedNodes.awaitNoAlarm;
import static io.openwit.nodes.CopiedNodes.awaitPassed;
import static io.openwit.nodes.CopiedNodes.sendUntilAccepted;
import static io.openwit.nodes.CopiedNodes.soon;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.collector.logs.v1.ExportLogsServiceRequest;
import io.openwit.net.CutProxy.Direction;
import io.openwit.objects.SharedS3;
import io.openwit.source.kafka.KafkaBroker;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/// The bucket hangs, is away or is slow, and the node acknowledges nothing that has only one copy.
@Tag(Effort.WIDE)
@Isolated
class CopyOutageTest {
    private static final String WAITING = "openwit_wal_copy_waiting_batches";

    @TempDir
    Path directory;

    private CopiedNodes nodes;

    @BeforeEach
    void open() throws Exception {
        nodes = new CopiedNodes(directory);
    }

    @AfterEach
    void close() throws Exception {
        nodes.close();
    }

    @Test
    void whileUploadsHangClientsRetryAndEachRowIsStoredOnce() throws Exception {
        try (NodeInJvm node = nodes.start(nodes.settings("n1"))) {
            passOutage(node, node, nodes.toBucket::hold, nodes.toBucket::release);
        }
    }

    @Test
    @Tag(Effort.NIGHTLY)
    void whileTheBucketIsAwayTheClientsOfAGatewayRetryAndEachRowIsStoredOnce() throws Exception {
        try (NodeInJvm node = startMember("ingest", nodes.settings("n1"));
                NodeInJvm gateway =
                        startMember("gateway", Shape.withoutPostgres(directory.resolve("g1"), "g1"), node)) {
            passOutage(gateway, node, nodes.toBucket::cut, nodes.toBucket::heal);
        }
    }

    @Test
    @Tag(Effort.NIGHTLY)
    void whileTheAnswersOfTheBucketAreLostClientsRetryAndEachRowIsStoredOnce() throws Exception {
        try (NodeInJvm node = nodes.start(nodes.settings("n1"))) {
            passOutage(node, node, () -> nodes.toBucket.lose(Direction.ANSWERS), nodes.toBucket::endConnections);
        }
    }

    private interface Change {
        void make() throws IOException;
    }

    /// @param source the node to which the clients send
    private void passOutage(RunningNode source, RunningNode ingest, Change begin, Change end) throws Exception {
        byte[] original = Otlp.logs("shop", 0, ROWS);
        byte[] anonymous = withMillisecondTimes(Otlp.logs("shop", ROWS, ROWS));
        sendUntilAccepted(source, Otlp.logs("shop", 2 * ROWS, ROWS));

        begin.make();
        List<Future<HttpResponse<byte[]>>> waiting = new ArrayList<>();
        waiting.add(post(source, anonymous));
        waiting.add(post(source, original));
        soon().until(() -> ingest.metric(WAITING) > 0 || waiting.getFirst().isDone());
        waiting.add(post(source, original));
        for (Future<HttpResponse<byte[]>> answer : waiting) {
            assertRetryable(answer.get());
        }
        // The first attempt was written, and this one is refused before that.
        assertRetryable(Otlp.post(source, "logs", anonymous));
        assertRetryable(Otlp.post(source, "logs", Otlp.logs("shop", 3 * ROWS, ROWS)));
        awaitAlarm(ingest, "wal-copy-failing");
        soon().untilAsserted(() -> assertThat(ingest.admin("/api/flow")).contains("The copy of the WAL is behind"));

        end.make();
        sendUntilAccepted(source, anonymous);
        sendUntilAccepted(source, original);
        awaitNoAlarm(ingest, "wal-copy");
        awaitPassed(ingest, "handoff");
        nodes.awaitStoredOnce(3 * ROWS);
    }

    @Test
    @Tag(Effort.NIGHTLY)
    void aSlowUploadDelaysItsAnswer() throws Exception {
        try (NodeInJvm node = nodes.start(nodes.settings("n1"))) {
            nodes.send(node, 1);
            nodes.toBucket.hold();

            Future<HttpResponse<byte[]>> answer = post(node, Otlp.logs("shop", ROWS, ROWS));
            soon().until(() -> node.metric("openwit_wal_copy_uploads") >= 2);
            assertThat(answer).isNotDone();
            nodes.toBucket.release();

            assertThat(answer.get().statusCode()).isEqualTo(200);
        }
    }

    @Test
    @Tag(Effort.NIGHTLY)
    void aReplacementStartsWithoutTheBucketAndIsDrainedOnlyAfterItsRecovery() throws Exception {
        try (NodeInJvm node = nodes.start(nodes.settings("n1"))) {
            nodes.toStorage.cut();
            nodes.send(node, 2);
            awaitPassed(node, "metastore");
        }
        nodes.deleteDisk("n1");
        nodes.toStorage.heal();
        nodes.toBucket.cut();

        try (NodeInJvm node = nodes.start(nodes.settings("n1"))) {
            String admin = node.url("admin", "").toString();
            FutureTask<Ended> drain = new FutureTask<>(() -> Ended.openwit(directory, "drain", "--url", admin));
            Thread.ofPlatform().start(drain);
            soon().until(() -> node.admin("/health/ready").contains("for the recovery from the copy of the WAL"));
            assertThat(drain).isNotDone();
            nodes.toBucket.heal();

            assertSucceeded(drain.get());
            assertThat(nodes.storedRows()).isEqualTo(nodes.sentRows());
            awaitNoAlarm(node, "wal-copy");
            assertThat(node.errors()).doesNotContain("rows-lost");
        }
    }

    @Test
    @Tag(Effort.NIGHTLY)
    void aBatchThatAGatewaySendsToASecondNodeIsReplayedFromBothAndStoredOnce() throws Exception {
        int services = 40;
        Map<String, String> ofSecond = nodes.settings("n2");
        ofSecond.putAll(SharedS3.get().settings());
        try (NodeInJvm first = startMember("ingest", nodes.settings("n1"));
                NodeInJvm second = startMember("ingest", ofSecond, first);
                NodeInJvm gateway =
                        startMember("gateway", Shape.withoutPostgres(directory.resolve("g1"), "g1"), first, second)) {
            soon().until(() -> gateway.metric("openwit_routed_nodes") == 2);
            nodes.toStorage.cut();
            nodes.toBucket.hold();

            assertThat(Otlp.post(gateway, "logs", Otlp.ofServices(services, Otlp::logs)).statusCode()).isEqualTo(200);

            assertThat(gateway.metric("openwit_reroutes_total{reason=\"no_answer\"}")).isPositive();
            nodes.toBucket.release();
            awaitPassed(first, "copy");
        }

        assertSucceeded(nodes.replay("n1"));
        assertThat(nodes.storedRows()).isPositive();
        Ended ofAll = nodes.replay("n2");
        assertThat(ofAll.out()).as(ofAll.errors()).contains(services + " rows");
        nodes.awaitStoredOnce(services);
    }

    @Test
    @Tag(Effort.NIGHTLY)
    void anOffsetOfKafkaIsCommittedOnlyWhenTheBucketHasItsRecord() throws Exception {
        String topic = "otlp_logs_copied";
        String group = "copy-" + UUID.randomUUID();
        try (KafkaBroker broker = KafkaBroker.shared()) {
            broker.create(topic, 1);
            Map<String, String> settings = nodes.settings("n1");
            settings.put("ingestion.sources.kafka.enabled", "true");
            settings.put("ingestion.kafka.group_id", group);
            settings.put("ingestion.kafka.brokers", broker.address());
            settings.put("ingestion.kafka.topics", "[{pattern: \"otlp_{signal}_{tenant}\"}]");
            settings.put("ingestion.kafka.properties.auto.commit.interval.ms", "100");
            Callable<Long> committed = () -> broker.admin().listConsumerGroupOffsets(group)
                    .partitionsToOffsetAndMetadata().get().values().stream().mapToLong(OffsetAndMetadata::offset).sum();
            try (NodeInJvm node = nodes.start(settings)) {
                broker.send(topic, 0, List.of(Otlp.logs("shop", 0, ROWS)));
                soon().until(committed, offset -> offset == 1);

                nodes.toBucket.cut();
                broker.send(topic, 0, List.of(withMillisecondTimes(Otlp.logs("shop", ROWS, ROWS))));
                nodes.awaitStoredOnce(2 * ROWS);
                soon().until(() -> node.metric("openwit_rows_refused_total") > 0);
                assertThat(committed.call()).isEqualTo(1);
                nodes.toBucket.heal();

                soon().until(committed, offset -> offset == 2);
                awaitPassed(node, "handoff");
                nodes.awaitStoredOnce(2 * ROWS);
            }
        }
    }

    private NodeInJvm startMember(String role, Map<String, String> settings, RunningNode... seeds) throws IOException {
        settings.put("networking.gossip.listen_addr", "127.0.0.1:0");
        settings.put("networking.gossip.seeds",
                Stream.of(seeds).map(seed -> seed.server("gossip")).toList().toString());
        return NodeInJvm.start(directory, role, settings);
    }

    private static Future<HttpResponse<byte[]>> post(RunningNode node, byte[] logs) {
        FutureTask<HttpResponse<byte[]>> answer = new FutureTask<>(() -> Otlp.post(node, "logs", logs));
        Thread.startVirtualThread(answer);
        return answer;
    }

    private static void assertRetryable(HttpResponse<byte[]> answer) {
        assertThat(answer.statusCode()).isEqualTo(503);
        assertThat(new String(answer.body(), UTF_8)).contains("processing.wal.copy.url is behind");
    }

    /// Nothing in such a request tells its retry from an equal event.
    private static byte[] withMillisecondTimes(byte[] logs) throws IOException {
        ExportLogsServiceRequest.Builder request = ExportLogsServiceRequest.parseFrom(logs).toBuilder();
        request.getResourceLogsBuilder(0).getScopeLogsBuilder(0).getLogRecordsBuilderList()
                .forEach(row -> row.setTimeUnixNano(row.getTimeUnixNano() / 1_000_000 * 1_000_000));
        return request.build().toByteArray();
    }
}
