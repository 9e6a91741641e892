package io.openwit.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.openwit.testing.Effort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `openwit backup` beside running nodes.
@Tag(Effort.WIDE)
class BackupUnderLoadTest {
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final int ROWS = 1_000;
    private static final Pattern LAST_LINE =
            Pattern.compile("is complete: \\d+ files, (\\d+) bytes copied, (\\d+) bytes kept");

    @TempDir
    Path directory;

    private final AtomicInteger acknowledged = new AtomicInteger();
    private final AtomicBoolean isSending = new AtomicBoolean(true);

    @Test
    void aNodeStartsFromTheBackupWithEveryEarlierRowOnceAndItsHistory() throws Exception {
        Path data = directory.resolve("data");
        Path backup = directory.resolve("backup");
        Map<String, String> settings = Shape.withEmbeddedPostgres(data, "n1");
        settings.put("storage_node.parquet.flush_rows", "" + 4 * ROWS);
        settings.put("processing.wal.segment_bytes", "4MiB");
        settings.put("ingestion.batching.batch_bytes", "1MiB");
        settings.put("ingestion.grpc.max_message_size", "1MiB");
        settings.put("ingestion.http.max_payload_size_mb", "1");
        int before;
        try (NodeInJvm node = NodeInJvm.start(directory, "standalone", settings)) {
            FutureTask<Void> load = new FutureTask<>(() -> send(node));
            Thread.ofVirtual().start(load);
            await().atMost(LIMIT).until(() -> !Files.exists(data.resolve("wal/000001.wal")));
            await().atMost(LIMIT).ignoreExceptions().until(() -> node.admin("/api/batches").contains("STORED"));
            backUp(data, backup);
            before = acknowledged.get();
            Matcher second = backUp(data, backup);
            isSending.set(false);
            load.get();

            // A new cluster of Postgres alone has more than 20 MB.
            assertThat(Long.parseLong(second.group(2))).as("bytes kept").isGreaterThan(20_000_000);
        }
        assertThat(Ended.openwit(directory, "backup", "--verify", backup.toString()).out())
                .contains("every checksum is right");

        settings.put("node.data_dir", backup.toString());
        try (NodeInJvm node = NodeInJvm.start(directory, "standalone", settings)) {
            assertThat(Otlp.post(node, "logs", Otlp.logs("new", 0, ROWS)).statusCode()).isEqualTo(200);
            for (String follower : new String[] {"handoff", "archive", "metastore"}) {
                node.awaitDone(follower, LIMIT);
            }

            Sql sql = Sql.of(node);
            String earlier = " from logs where service_name = 'shop' and cast(substr(body, 5) as bigint) < " + before;
            assertThat(sql.number("select count(*)" + earlier)).isEqualTo(before);
            assertThat(sql.number("select count(*) - count(distinct service_name || body) from logs")).isZero();
            assertThat(sql.number("select count(*) from logs where service_name = 'new'")).isEqualTo(ROWS);
            String oldest = sql.rows("select batch_id from logs where service_name = 'shop' and body = 'row 0'")
                    .getFirst().get("batch_id").asText();
            await().atMost(LIMIT)
                    .untilAsserted(() -> assertThat(node.admin("/api/batches/" + oldest)).contains("STORED"));
            await().atMost(LIMIT).untilAsserted(
                    () -> assertThat(node.admin("/health/ready")).containsPattern("\"alarms\"\\s*:\\s*\\[\\s*]"));
            assertThat(Ended.openwit(directory, "backup", backup.toString(), "--data-dir", data.toString()).errors())
                    .contains("a node has run on it");
        }
    }

    @Test
    void aRestoredIngestNodeIsNotTakenForItsOriginalThatWentOn() throws Exception {
        List<NodeInJvm> nodes = Shape.startRoles(
                directory, Map.of(), port -> port, (role, settings) -> NodeInJvm.start(directory, role, settings));
        try (NodeInJvm storage = nodes.get(2);
                NodeInJvm ingest = nodes.get(1);
                NodeInJvm gateway = nodes.get(0)) {
            post(gateway, 0);
            for (String role : List.of("gateway", "ingest", "storage")) {
                backUp(directory.resolve(role), directory.resolve(role + "-backup"));
            }
            ingest.stop();
            ingest.startAgain();
            post(gateway, ROWS);
            ingest.awaitDoneInPostgres("handoff", LIMIT);

            restore(ingest, "ingest");
            post(gateway, 2 * ROWS);
            ingest.awaitDoneInPostgres("handoff", LIMIT);
            assertThat(Sql.of(storage).number("select count(*) from logs")).isEqualTo(3 * ROWS);

            restore(storage, "storage");
            restore(gateway, "gateway");
            await().atMost(LIMIT).until(() -> ingest.admin("/health/ready").contains("storage-rows-lost"));
        }
    }

    @Test
    void aBackupDoesNotStartBesideItsRunningOriginal() throws Exception {
        Path data = directory.resolve("data");
        Path trial = directory.resolve("trial");
        Map<String, String> settings = Shape.common(data, "n1");
        Map<String, String> ofTrial = new HashMap<>(settings);
        ofTrial.put("node.data_dir", trial.toString());
        try (NodeInJvm original = NodeInJvm.start(directory, "standalone", settings)) {
            post(original, 0);
            backUp(data, trial);

            assertThatThrownBy(() -> NodeInJvm.start(directory, "standalone", ofTrial).close())
                    .hasStackTraceContaining("that node is running on " + data.toRealPath());
            post(original, ROWS);

            original.stop();
            try (NodeInJvm restored = NodeInJvm.start(directory, "standalone", ofTrial)) {
                post(restored, 2 * ROWS);
            }
        }
    }

    private void restore(RunningNode node, String role) throws Exception {
        node.stop();
        Files.move(directory.resolve(role), directory.resolve(role + "-lost"));
        Files.move(directory.resolve(role + "-backup"), directory.resolve(role));
        node.startAgain();
    }

    /// Retries as a client does, while the gateway finds its ingest node again.
    private static void post(RunningNode node, int first) {
        await().atMost(LIMIT).until(() -> Otlp.post(node, "logs", Otlp.logs("shop", first, ROWS)).statusCode() == 200);
    }

    private Void send(RunningNode node) throws Exception {
        while (isSending.get()) {
            assertThat(Otlp.post(node, "logs", Otlp.logs("shop", acknowledged.get(), ROWS)).statusCode())
                    .isEqualTo(200);
            acknowledged.addAndGet(ROWS);
            Thread.sleep(20);
        }
        return null;
    }

    private Matcher backUp(Path data, Path backup) throws Exception {
        Ended ended = Ended.openwit(directory, "backup", backup.toString(), "--set", "node.data_dir=" + data);
        Matcher line = LAST_LINE.matcher(ended.out());
        assertThat(line.find()).as(ended.errors()).isTrue();
        return line;
    }
}
