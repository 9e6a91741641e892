package io.openwit.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.openwit.output.otlp.FakeBackend;
import io.openwit.output.otlp.FakeBackend.Answer;
import io.openwit.output.otlp.OtlpBackendConfig.Protocol;
import io.openwit.postgres.SharedPostgres;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A node whose output has `max_rows_per_second`.
@Tag(Effort.SLOW)
@Tag(Effort.WIDE)
class RateLimitedOutputTest {
    private static final Duration LIMIT = Duration.ofMinutes(3);

    @TempDir
    private Path directory;

    private final FakeBackend backend = FakeBackend.of(Protocol.GRPC);

    /// The numbers of the spans that the backend has kept.
    private final List<Long> kept = new CopyOnWriteArrayList<>();

    private NodeInJvm node;
    private int sent;

    @AfterEach
    void stop() {
        node.close();
        backend.close();
    }

    @Test
    void aBackendThatConfirmsAndDiscardsAFloodKeepsAWholeBacklog() throws Exception {
        backend.answerWith(_ -> Answer.unavailable());
        start(", max_rows_per_second: 1000");
        send(6_000);
        await().atMost(LIMIT).until(() -> !backend.requests().isEmpty());

        keepAtMost(1_000);
        node.awaitCaughtUp("output:tempo", LIMIT);

        assertThat(backend.takenRows()).isEqualTo(6_000);
        assertKept(6_000);
    }

    @Test
    void theLimitChangesWhileRowsWaitAndAStopLeavesThemInTheWal() throws Exception {
        keepAtMost(1_000_000);
        start(", max_rows_per_second: 1");
        send(6_000);
        await().atMost(LIMIT).untilAsserted(() -> assertThat(flowUnderLoad())
                .contains("Output tempo has reached its `max_rows_per_second`")
                .containsPattern("Try `max_rows_per_second: \\d+` instead of 1 in output tempo"));
        assertThat(node.metric("openwit_output_rate_limited_seconds_total")).isPositive();

        configure(", max_rows_per_second: 2");
        await().atMost(LIMIT).until(() -> flowUnderLoad().contains("instead of 2 in output tempo"));
        assertThat(node.errors()).doesNotContain("outputs changed", "alarm raised");
        node.stop();
        assertThat(kept.size()).isBetween(1, 5_000);

        node.startAgain();
        configure("");
        node.awaitCaughtUp("output:tempo", LIMIT);
        await().atMost(LIMIT).until(() -> kept.size() >= sent);

        assertKept(sent);
    }

    /// Only a backlog that grows gets advice.
    private String flowUnderLoad() throws Exception {
        send(20);
        return node.admin("/api/flow");
    }

    /// Lets the backend confirm all spans, and discard those beyond a rate, as Tempo does. The rate counts from now on,
    /// and a burst of three seconds is free, so that late requests on a slow machine lose nothing.
    private void keepAtMost(int spansPerSecond) {
        long began = System.nanoTime();
        backend.answerWith(request -> {
            double room = spansPerSecond * (3 + (System.nanoTime() - began) / 1e9) - kept.size();
            kept.addAll(request.spans().stream().limit((long) room)
                    .map(span -> span.getAttributes(0).getValue().getIntValue()).toList());
            return Answer.ok();
        });
    }

    private void assertKept(int spans) {
        assertThat(kept).hasSize(spans);
        assertThat(kept.stream().sorted().toList()).isEqualTo(LongStream.range(0, spans).boxed().toList());
    }

    private void start(String keys) throws IOException {
        Map<String, String> settings = Shape.withoutPostgres(directory.resolve("data"), "n1");
        settings.put("metastore.postgres.connection_string", SharedPostgres.databaseOf(directory));
        settings.put("handoff.enabled", "false");
        node = NodeInJvm.startWithFile(directory, configure(keys), settings);
    }

    private Path configure(String keys) throws IOException {
        return Files.writeString(directory.resolve("openwit.yaml"),
                "outputs: [{name: tempo, otlp: {endpoint: \"%s\", protocol: grpc, timeout: 5m}%s}]\n...\n"
                        .formatted(backend.url(), keys));
    }

    private void send(int spans) throws Exception {
        assertThat(Otlp.post(node, "traces", Otlp.traces("shop", sent, spans)).statusCode()).isEqualTo(200);
        sent += spans;
    }
}
