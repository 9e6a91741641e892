package io.openwit.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.openwit.model.Signal;
import io.openwit.storage.RunningStorage;
import io.openwit.testing.Effort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Follows the import of docs/storage.md#the-lake with the data directories of earlier releases.
@Tag(Effort.WIDE)
class ReleasedImportTest {

    @TempDir
    Path dir;

    @ParameterizedTest
    @ValueSource(strings = {"89d7077", "50c5db9", "9aab346", "3fee4ea"})
    void commandMovesEveryValueOnceAndMayBeRepeated(String release) throws Exception {
        ReleasedData.unpack(release, dir);
        Path local = dir.resolve("data/storage/parquet");
        for (Signal signal : Signal.values()) {
            Path file = RunningStorage.files(local.resolve("tenant=default/signal=" + signal.label()), ".parquet")
                    .getFirst();
            Files.copy(file, dir.resolve(signal.label() + ".parquet"));
        }
        Map<String, String> settings = new HashMap<>(Shape.withoutPostgres(dir.resolve("data"), "release"));
        settings.put("lake.warehouse", dir.resolve("lake").toString());
        settings.put("storage_node.parquet.flush_seconds", "1");

        try (NodeInJvm node = NodeInJvm.start(dir, "standalone", settings)) {
            String url = node.url("admin", "").toString();
            await().atMost(Duration.ofMinutes(2)).until(() -> node.admin("/health/ready").contains("lake import"));

            Ended first = Ended.openwit(dir, "lake", "import", "--url", url);
            Ended second = Ended.openwit(dir, "lake", "import", "--url", url);

            assertThat(first.code()).as("%s", first).isZero();
            assertThat(first.out()).contains("files: 3,", "new rows: 600");
            assertThat(second.code()).isZero();
            assertThat(second.out()).contains("files: 0,", "new rows: 0");
            assertThat(RunningStorage.files(local, ".parquet")).isEmpty();
            assertThat(node.admin("/health/ready")).doesNotContain("lake-import", "storage-");
            for (String signal : List.of("logs", "traces", "metrics")) {
                await().atMost(Duration.ofMinutes(2)).ignoreExceptions().untilAsserted(() -> assertThat(
                        Sql.of(node).rows("select count(*) as n, count(distinct attributes['seq']) as d from " + signal)
                                .getFirst().toString())
                        .isEqualTo("{\"n\":400,\"d\":400}"));
            }
        }
        for (Signal signal : Signal.values()) {
            assertSameValues(signal);
        }
    }

    /// DuckDB reads both layouts. It converts each time to the number that the lake has.
    private void assertSameValues(Signal signal) throws Exception {
        String before = "read_parquet('" + dir.resolve(signal.label() + ".parquet") + "')";
        String after = "read_parquet('" + dir.resolve("lake/openwit/" + signal.label()) + "/data/*/*/*.parquet',"
                + " hive_partitioning = false) where batch_id in (select batch_id from " + before + ")";
        try (Connection engine = DriverManager.getConnection("jdbc:duckdb:");
                Statement statement = engine.createStatement()) {
            List<String> expected = rows(statement, before, before);
            assertThat(expected).hasSize(200);
            assertThat(rows(statement, before, after)).isEqualTo(expected);
        }
    }

    private static List<String> rows(Statement statement, String local, String source) throws Exception {
        StringJoiner values = new StringJoiner(", ");
        try (ResultSet column = statement.executeQuery("describe from " + local)) {
            while (column.next()) {
                values.add(valueOf(column.getString(1), column.getString(2), source.equals(local)));
            }
        }
        List<String> rows = new ArrayList<>();
        try (ResultSet row = statement.executeQuery("select row(" + values + ")::text from " + source)) {
            while (row.next()) {
                rows.add(row.getString(1));
            }
        }
        return rows;
    }

    private static String valueOf(String column, String type, boolean isLocal) {
        if (type.startsWith("TIMESTAMP")) {
            return isLocal ? "epoch_ns(" + column + ")" : column + "_unix_nano";
        }
        if (type.contains("TIMESTAMP")) {
            String members = column.equals("events")
                    ? "e.name, e.attributes, e.types, e.dropped"
                    : "e.value, e.value_int, e.trace_id, e.span_id, e.attributes, e.types";
            return "[row(" + (isLocal ? "epoch_ns(e.time), " : "e.time_unix_nano, ") + members + ") for e in " + column
                    + "]";
        }
        return '"' + column + '"';
    }
}
