package io.openwit.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.openwit.net.CutProxy;
import io.openwit.output.otlp.FakeBackend;
import io.openwit.output.otlp.FakeBackend.Answer;
import io.openwit.output.otlp.OtlpBackendConfig.Protocol;
import io.openwit.postgres.SharedPostgres;
import io.openwit.testing.Effort;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A stop does not wait for a peer that hangs. Its timeout is an hour here, so only giving up can end it.
/// A request to an OTLP backend is awaited within its own timeout.
@Timeout(300)
@Tag(Effort.SLOW)
class StopWithoutPeersTest {
    private static final Duration LIMIT = Duration.ofMinutes(2);

    @TempDir
    Path directory;

    @Test
    void storageAnOutputAndPostgresThatHangGetTheRowsAfterTheNextStart() throws Exception {
        String database = SharedPostgres.newDatabase();
        Matcher port = Pattern.compile("(?<=127\\.0\\.0\\.1:)\\d+").matcher(database);
        assertThat(port.find()).isTrue();
        try (NodeInJvm storage = NodeInJvm.start(directory, "storage", settings("s1"));
                CutProxy toStorage = new CutProxy(storage.port("flight"));
                CutProxy toOutput = new CutProxy(storage.port("admin"));
                CutProxy toPostgres = new CutProxy(Integer.parseInt(port.group()))) {
            Map<String, String> settings = settings("n1");
            settings.put("metastore.postgres.connection_string", port.replaceFirst("" + toPostgres.port()));
            settings.put("handoff.flight.endpoint", "grpc://127.0.0.1:" + toStorage.port());
            settings.put("outputs",
                    "[{name: a, otlp: {endpoint: 'http://127.0.0.1:" + toOutput.port() + "', timeout: 5s}}]");
            try (NodeInJvm node = NodeInJvm.start(directory, "standalone", settings)) {
                node.awaitDoneInPostgres("handoff", LIMIT);
                toStorage.hold();
                toOutput.hold();
                toPostgres.hold();
                assertThat(Otlp.post(node, "logs", Otlp.logs("shop", 0, 10)).statusCode()).isEqualTo(200);

                node.stop();

                assertThat(node.errors())
                        .contains("continues at the next start: follower=handoff", "waits no longer: for=Postgres")
                        .doesNotContain("did not end", "not stopped cleanly");
                toStorage.release();
                toPostgres.release();
                node.startAgain();
                node.awaitDone("handoff", LIMIT);
                assertThat(Sql.of(storage).number("select count(*) from logs")).isEqualTo(10);
            }
        }
    }

    @Test
    void aSlowBackendGetsItsRequestOnceAndOneThatRefusesConnectionsIsNotAwaited() throws Exception {
        CompletableFuture<Answer> answer = new CompletableFuture<>();
        try (FakeBackend slow = FakeBackend.of(Protocol.HTTP)) {
            FakeBackend dead = FakeBackend.of(Protocol.HTTP);
            slow.answerWith(_ -> Answer.later(answer));
            Map<String, String> settings = settings("n1");
            settings.putAll(Map.of("handoff.enabled", "false", "metastore.postgres.connection_string",
                    SharedPostgres.newDatabase(), "outputs", "[{name: a, otlp: {endpoint: '" + slow.url()
                            + "', timeout: 1h}}, {name: b, otlp: {endpoint: '" + dead.url() + "', timeout: 1h}}]"));
            try (NodeInJvm node = NodeInJvm.start(directory, "standalone", settings)) {
                dead.close();
                Otlp.post(node, "logs", Otlp.logs("shop", 0, 10));
                await().atMost(LIMIT).until(() -> slow.requests().size() == 1);
                var _ = answer.completeOnTimeout(Answer.ok(), 8, TimeUnit.SECONDS);

                node.stop();

                node.startAgain();
                node.awaitDone("output:a", LIMIT);
                assertThat(slow.requests()).hasSize(1);
            }
        }
    }

    @Test
    void aGatewayTellsItsClientsToRetryIfItsIngestNodeHangs() throws Exception {
        Map<String, String> ofIngest = settings("n1");
        ofIngest.put("metastore.postgres.connection_string", SharedPostgres.newDatabase());
        ofIngest.put("handoff.flight.endpoint", "grpc://127.0.0.1:1");
        try (NodeInJvm ingest = NodeInJvm.start(directory, "ingest", ofIngest);
                CutProxy toIngest = new CutProxy(ingest.port("bulk"))) {
            Map<String, String> settings = settings("g1");
            settings.put("gateway.ingest_nodes", "127.0.0.1:" + toIngest.port());
            try (NodeInJvm gateway = NodeInJvm.start(directory, "gateway", settings)) {
                toIngest.lose(CutProxy.Direction.ANSWERS);
                FutureTask<Integer> request =
                        new FutureTask<>(() -> Otlp.post(gateway, "logs", Otlp.logs("shop", 0, 10)).statusCode());
                Thread.ofVirtual().start(request);
                await().atMost(LIMIT).until(() -> ingest.metric("openwit_follower_lag_bytes") > 0);

                gateway.stop();

                assertThat(request.get()).isEqualTo(503);
                assertThat(gateway.errors()).contains("waits no longer: for=ingest node");
            }
        }
    }

    private Map<String, String> settings(String node) {
        Map<String, String> settings = Shape.withoutPostgres(directory.resolve(node), node);
        settings.put("shutdown.timeout_ms", "3600000");
        settings.put("shutdown.stall_ms", "200");
        return settings;
    }
}
