package io.openwit.pipeline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.openwit.guards.Effort;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The data directory of a node of an earlier release, killed in the middle of its work. It has 400 rows of each signal
/// with the attribute `seq` from 0 on: 200 in Parquet, 100 in staging files and 100 in the short-term WAL alone.
@Tag(Effort.SLOW)
class ReleasedDataTest {
    private static final int ROWS = 400;

    @ParameterizedTest
    @ValueSource(strings = {"89d7077", "50c5db9", "2fb4643", "9aab346"})
    void everyRowIsThere(String release, @TempDir Path directory) throws Exception {
        ReleasedData.unpack(release, directory);
        Path data = directory.resolve("data");
        // The archive has everything that the WAL had.
        assertThat(Ended.openwit(directory, "archive", "verify", data.toString()).code()).isZero();
        assertThat(Ended.openwit(directory, "wal", "verify", data.toString()).code()).isZero();

        // The node opens the data of the embedded Postgres of that release.
        Map<String, String> settings = Shape.withoutPostgres(data, "release");
        try (NodeInJvm node = NodeInJvm.start(directory, "standalone", settings)) {
            for (String signal : new String[] {"logs", "traces", "metrics"}) {
                String sql = "select count(*) as all_rows, count(distinct attributes['seq']) as different,"
                        + " max(attributes['seq']::int) as last from " + signal;
                await().atMost(Duration.ofSeconds(60)).ignoreExceptions().untilAsserted(() -> assertThat(
                        Sql.of(node).rows(sql).getFirst().toString())
                        .isEqualTo(
                                "{\"all_rows\":" + ROWS + ",\"different\":" + ROWS + ",\"last\":" + (ROWS - 1) + "}"));
            }
            assertThat(Ended.openwit(directory, "deadletter", "ls", "--url", node.url("admin", "").toString()).out())
                    .contains("rows-");
            await().atMost(Duration.ofSeconds(60)).until(() -> node.metric("openwit_storage_scrub_passes_total") >= 1);
            assertThat(node.admin("/health/ready")).doesNotContain("storage-");
        }
    }
}
