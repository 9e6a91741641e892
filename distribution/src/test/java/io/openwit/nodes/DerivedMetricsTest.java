package io.openwit.nodes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Derived metrics in a running node.
@Tag(Effort.SLOW)
class DerivedMetricsTest {
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final String CALLS = " from metrics where name = 'traces.span.metrics.calls'";

    @TempDir
    private Path directory;

    private Path file(String yaml) throws IOException {
        return Files.writeString(directory.resolve("openwit.yaml"), yaml + "...\n");
    }

    private static JsonNode ask(RunningNode node, String sql) throws Exception {
        HttpResponse<byte[]> answer = Otlp.post(node.url("admin", "/api/query"), "", sql.getBytes(UTF_8));
        assertThat(answer.statusCode()).as(new String(answer.body(), UTF_8)).isEqualTo(200);
        return new ObjectMapper().readTree(answer.body()).findValue("n");
    }

    private static void awaitCalls(RunningNode node, int calls) {
        await().atMost(LIMIT).untilAsserted(
                () -> assertThat(ask(node, "select arg_max(value_int, time) as n" + CALLS).asInt()).isEqualTo(calls));
    }

    @Test
    @Tag(Effort.WIDE)
    void theLastPointEqualsTheStoredSpansThroughKillsAndRetriesAndTheHeapLimitsAChange() throws Exception {
        Random random = new Random(Effort.SEED);
        List<String> options = List.of("--config", file("derive: {interval: 1s, spans: {}}\n").toString());
        try (NodeProcess node =
                NodeProcess.startWithOptions(directory, options, Shape.common(directory.resolve("data"), "n1"))) {
            int sent = 0;
            for (int kill = Effort.faults(2, 8); kill > 0; kill--) {
                for (int left = 20 + random.nextInt(40); left > 0; left--, sent += 50) {
                    assertThat(
                            Otlp.post(node, "traces", Otlp.traces("shop", Math.max(0, sent - 10), sent == 0 ? 50 : 60))
                                    .statusCode())
                            .isEqualTo(200);
                    Thread.sleep(40);
                }
                node.kill();
                node.startAgain();
            }

            awaitCalls(node, sent);
            assertThat(ask(node, "select count(*) as n from traces").asInt()).isEqualTo(sent);
            assertThat(ask(node, "select count(distinct start_time) as n" + CALLS).asInt()).isOne();
            assertThat(ask(node, "select min(rise) as n from (select value_int - lag(value_int) over (order by time)"
                    + " as rise" + CALLS + ")").asInt(-1)).isNotNegative();

            file("derive: {interval: 1s, spans: {}, max_series: 200000}\nnormalisation.drop: [user]\n");
            await().atMost(LIMIT).until(() -> node.admin("/health/ready").contains("derive.max_series needs 402MiB"));
            // The stricter rules end the series all the same.
            await().atMost(LIMIT).until(() -> node.admin("/metrics").contains("openwit_derived_series 0.0"));
            file("derive: {interval: 1s, spans: {}, max_series: 25000}\nnormalisation.drop: [user]\n");
            await().atMost(LIMIT).until(() -> !node.admin("/health/ready").contains("config-file"));
        }
    }

    @Test
    @Tag(Effort.WIDE)
    void theyBeginAndEndWithoutARestartAndAnErasureAndADrainReachThem() throws Exception {
        Path data = directory.resolve("data");
        String others = "archive.enabled: false\n";
        try (NodeInJvm node = NodeInJvm.startWithFile(directory, file(others), Shape.common(data, "n1"))) {
            String admin = node.url("admin", "").toString();
            Otlp.post(node, "traces", Otlp.traces("shop", 0, 1));
            file(others + "derive: {interval: 10m, spans: {}}\n");
            await().atMost(LIMIT).until(() -> Files.exists(data.resolve("derive/series.txt")));
            Otlp.post(node, "traces", Otlp.traces("shop", 1, 5));
            node.awaitCaughtUp("derive", LIMIT);

            assertThat(Ended.openwit(directory, "erase", "--tenant", "default", "--yes", "--url", admin))
                    .satisfies(erase -> assertThat(erase.code()).as(erase.toString()).isZero());
            Otlp.post(node, "traces", Otlp.traces("shop", 6, 3));
            assertThat(Ended.openwit(directory, "drain", "--url", admin).code()).isZero();

            assertThat(ask(node, "select max(value_int) as n" + CALLS).asInt()).isEqualTo(3);

            file(others + "derive.interval: 10m\n");
            await().atMost(LIMIT).until(() -> !Files.exists(data.resolve("wal/derive.position")));
            assertThat(data.resolve("derive")).doesNotExist();
            assertThat(node.errors()).doesNotContain("alarm raised: derive", "alarm raised: config", "restart-needed");
        }
    }
}
