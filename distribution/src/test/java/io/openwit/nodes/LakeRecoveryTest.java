package io.openwit.nodes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.openwit.net.CutProxy;
import io.openwit.objects.ObjectUrl;
import io.openwit.objects.SharedS3;
import io.openwit.postgres.SharedPostgres;
import io.openwit.process.CommandException;
import io.openwit.process.ExitCode;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.iceberg.TableMetadataParser;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Real nodes with a lake meet mistakes, outages, a lost storage node and a restored Postgres.
@Tag(Effort.WIDE)
class LakeRecoveryTest {
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final String SECRET = "not-the-secret";

    @TempDir
    Path directory;

    @Test
    void wrongKeysEndTheStartWithOneLineWithoutTheSecret() throws Exception {
        String key = "aws_access_key_id = " + SharedS3.KEY + "\n";

        assertRefused(withKeys("[default]\n" + key + "aws_secret_access_key = " + SECRET), "correct the keys");
        assertRefused(withKeys(key + "aws_secret_access_key = " + SECRET), "must be readable");
        assertRefused(withKeys("[default]\n" + key + "aws_secret_access_key " + SECRET), "must be readable");
        assertRefused(withKeys("[other]\n" + key + "aws_secret_access_key = " + SECRET), "must be readable");
        Map<String, String> withoutFile = withKeys("");
        Files.delete(directory.resolve("keys"));
        assertRefused(withoutFile, "keys");
    }

    private Map<String, String> withKeys(String text) throws Exception {
        Map<String, String> settings = inBucket(settings("s1"));
        settings.put("object_store.credentials_file", Files.writeString(directory.resolve("keys"), text).toString());
        return settings;
    }

    private void assertRefused(Map<String, String> settings, String words) {
        assertThatThrownBy(() -> NodeInJvm.start(directory, "storage", settings).close())
                .hasMessageNotContaining(SECRET)
                .cause().isInstanceOfSatisfying(CommandException.class, refusal -> {
                    assertThat(refusal.exitCode()).isEqualTo(ExitCode.USAGE);
                    assertThat(refusal.getMessage()).contains(words).doesNotContain("\n");
                });
    }

    @Test
    void aStandaloneNodeFromItsBackupIsRepairedAndLaterWarnsWithoutItsLake() throws Exception {
        Path backup = directory.resolve("backup");
        Map<String, String> settings = withLake(Shape.withEmbeddedPostgres(directory.resolve("data"), "n1"));
        try (NodeInJvm node = NodeInJvm.start(directory, "standalone", settings)) {
            post(node, 0, 10);
            awaitRowsInTable(10);
            Ended copied = Ended.openwit(directory, "backup", backup.toString(), "--data-dir", directory + "/data");
            assertThat(copied.code()).as(copied.errors()).isZero();
            post(node, 10, 20);
            awaitRowsInTable(30);
        }

        settings.put("node.data_dir", backup.toString());
        try (NodeInJvm node = NodeInJvm.start(directory, "standalone", settings)) {
            awaitAlarm(node, "lake-set-back");
            post(node, 30, 5);
            Ended repaired = Ended.openwit(directory, "lake", "repair", "--url", node.url("admin", "").toString());

            assertThat(repaired.out()).as(repaired.errors()).contains("newest version of logs", "has lost no rows");
            awaitRowsInTable(35);
            awaitNoAlarm(node, "lake-");
            assertThat(Sql.of(node).number("select count(*) from logs")).isEqualTo(35);
        }
        assertThat(backup.resolve("audit.jsonl")).content()
                .containsOnlyOnce("\"event\":\"lake_repair_ordered\",\"client\":\"127.0.0.1:");

        settings.keySet().removeIf(key -> key.startsWith("lake."));
        try (NodeInJvm node = NodeInJvm.start(directory, "standalone", settings)) {
            assertThat(node.errors()).contains("has stored rows in a lake, but lake.warehouse is not set");
        }
    }

    @Test
    void aCleanStopPutsTheLastRowsIntoTheTable() throws Exception {
        Map<String, String> settings = withLongIntervals();
        settings.put("shutdown.timeout_ms", Long.toString(LIMIT.toMillis()));
        try (NodeInJvm node = NodeInJvm.start(directory, "standalone", settings)) {
            post(node, 0, 100);

            node.stop();

            assertRowsInTable(100);
            assertThat(node.errors()).doesNotContain("the lake lacks", "may lack");
        }
    }

    @Test
    void aStopThatCannotPublishSaysSoAndTheNextStartPublishes() throws Exception {
        Map<String, String> settings = withLongIntervals();
        settings.put("shutdown.timeout_ms", "500");
        try (NodeInJvm node = NodeInJvm.start(directory, "standalone", settings)) {
            post(node, 0, 100);
            node.awaitDone("handoff", LIMIT);
            await().atMost(LIMIT).until(() -> Files.exists(directory.resolve("lake/openwit/logs/metadata")));
            // A file in place of the directory lets each upload fail.
            Path obstacle = Files.createFile(directory.resolve("lake/openwit/logs/data"));

            node.stop();

            assertThat(node.errors()).contains("the lake lacks 100 rows");
            Files.delete(obstacle);
            withLake(node.settings);
            node.startAgain();
            awaitRowsInTable(100);
        }
    }

    /// Only a stop publishes and commits.
    private Map<String, String> withLongIntervals() {
        Map<String, String> settings = withLake(settings("n1"));
        settings.put("lake.commit_seconds", "1800");
        settings.put("storage_node.parquet.flush_seconds", "3600");
        settings.put("shutdown.stall_ms", Long.toString(LIMIT.toMillis()));
        return settings;
    }

    @Test
    void theRestoreThatARepairNamesSendsTheBatchesOfAllEndpoints() throws Exception {
        byte[] page = "{\"restore_from\": \"2026-11-24T12:58:00Z\", \"lost_files\": 2}".getBytes(UTF_8);
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        HttpServer node = HttpServer.create(address, 0, "/api/lake/repair", exchange -> {
            try (exchange) {
                exchange.sendResponseHeaders(200, page.length);
                exchange.getResponseBody().write(page);
            }
        });
        node.start();
        try {
            String url = "http://127.0.0.1:" + node.getAddress().getPort();
            Ended repaired = Ended.openwit(directory, "lake", "repair", "--url", url);

            assertThat(repaired.out()).as(repaired.errors())
                    .contains("--from 2026-11-24T12:58:00Z --endpoint grpc://HOST:FLIGHT_PORT --all");
        } finally {
            node.stop(0);
        }
    }

    @Test
    void theStagedRowsOfALostStorageNodeAreCountedAndRestoredOnce() throws Exception {
        Map<String, String> ofStorage = withLake(settings("s1"));
        Map<String, String> ofIngest = settings("n1");
        try (NodeInJvm storage = NodeInJvm.start(directory, "storage", ofStorage)) {
            ofIngest.put("handoff.flight.endpoint", "grpc://" + storage.server("flight"));
            try (NodeInJvm node = NodeInJvm.start(directory, "standalone", ofIngest)) {
                post(node, 0, 10);
                awaitRowsInTable(10);
                storage.stop();
                storage.settings.put("storage_node.parquet.flush_seconds", "3600");
                // The next stop has no time to publish.
                storage.settings.put("shutdown.timeout_ms", "0");
                storage.startAgain();
                post(node, 10, 25);
                node.awaitDoneInPostgres("handoff", LIMIT);
                node.awaitDone("archive", LIMIT);
                assertThat(node.admin("/health/ready") + storage.errors()).doesNotContain("rows-lost", "set-back");

                storage.stop();
                Files.move(directory.resolve("s1"), directory.resolve("gone"));
                storage.settings.put("storage_node.parquet.flush_seconds", "1");
                storage.startAgain();

                awaitAlarm(node, "storage-rows-lost", "lacks 25 rows");
                Ended restored = Ended.openwit(directory, "archive", "restore", directory + "/n1", "--endpoint",
                        "grpc://" + storage.server("flight"));
                assertThat(restored.out()).as(restored.errors()).contains("2 batches: 2 answered");
                awaitNoAlarm(node, "rows-lost");
                awaitRowsInTable(35);
                awaitNoAlarm(storage, "set-back");
            }
        }
    }

    @Test
    void queriesNameAGoneStorageNodeUntilTheOperatorForgetsIt() throws Exception {
        try (NodeInJvm node = NodeInJvm.start(directory, "storage", withLake(settings("s1")))) {
            String url = node.url("admin", "").toString();
            try (Connection postgres = SharedPostgres.connect(SharedPostgres.databaseOf(directory));
                    Statement insert = postgres.createStatement()) {
                insert.execute("insert into openwit_lake_peers values ('s9', '127.0.0.1', 0, false, '', '2000-01-01')");
            }
            Ended before = Ended.openwit(directory, "query", "--url", url, "select count(*) from logs");

            Ended forgotten = Ended.openwit(directory, "lake", "forget", "s9", "--url", url);

            assertThat(before.errors()).contains("do not answer: s9", "openwit lake forget NODE");
            assertThat(forgotten.out()).as(forgotten.errors()).contains("queries go on without s9");
            assertThat(Ended.openwit(directory, "query", "--url", url, "select count(*) from logs").code()).isZero();
            assertThat(Ended.openwit(directory, "lake", "forget", "s9", "--url", url).errors())
                    .contains("the lake knows no storage node s9");
        }
    }

    @Test
    @Tag("nightly")
    void rowsWaitWhileTheBucketOrPostgresIsAwayAndAStopDoesNotWaitForEver() throws Exception {
        Map<String, String> settings = inBucket(settings("n1"));
        String address = settings.get("metastore.postgres.connection_string");
        int port = URI.create(address).getPort();
        try (CutProxy bucket = new CutProxy(SharedS3.get().port()); CutProxy postgres = new CutProxy(port)) {
            settings.put("object_store.endpoint", "http://127.0.0.1:" + bucket.port());
            settings.put("metastore.postgres.connection_string",
                    address.replace(":" + port + "/", ":" + postgres.port() + "/"));
            settings.put("shutdown.timeout_ms", "1000");
            try (NodeProcess node = NodeProcess.start(directory, "standalone", settings)) {
                int rows = 0;
                for (CutProxy away : List.of(bucket, postgres)) {
                    away.cut();
                    post(node, rows, 10);
                    awaitAlarm(node, "lake-publish-failed");
                    assertThatThrownBy(() -> Sql.of(node).number("select count(*) from logs"))
                            .hasMessageContaining("refused");
                    away.heal();
                    awaitNoAlarm(node, "lake-");
                    rows += 10;
                    assertThat(Sql.of(node).number("select count(*) from logs")).isEqualTo(rows);
                }
                assertThat(node.errors()).doesNotContain("rows-lost", "set-back");

                bucket.hold();
                post(node, rows, 10);
                node.awaitDone("handoff", LIMIT);
                await().atMost(LIMIT).until(bucket::isHoldingData);
                node.stop();
                bucket.release();
                node.startAgain();
                assertThat(Sql.of(node).number("select count(*) from logs")).isEqualTo(30);
            }
        }
    }

    private Map<String, String> settings(String node) {
        Map<String, String> settings = Shape.withoutPostgres(directory.resolve(node), node);
        settings.put("metastore.postgres.connection_string", SharedPostgres.databaseOf(directory));
        return settings;
    }

    private Map<String, String> withLake(Map<String, String> settings) {
        settings.put("lake.warehouse", ObjectUrl.of(directory.resolve("lake")).toString());
        settings.put("lake.commit_seconds", "1");
        settings.put("storage_node.parquet.flush_seconds", "1");
        return settings;
    }

    private Map<String, String> inBucket(Map<String, String> settings) throws Exception {
        withLake(settings).putAll(SharedS3.get().settings());
        settings.put("lake.warehouse", SharedS3.get().newDirectory().toString());
        return settings;
    }

    private void awaitRowsInTable(long rows) {
        await().atMost(LIMIT).ignoreExceptions().untilAsserted(() -> assertRowsInTable(rows));
    }

    /// As an engine finds them by the hint.
    private void assertRowsInTable(long rows) throws IOException {
        Path metadata = directory.resolve("lake/openwit/logs/metadata");
        String hint = Files.readString(metadata.resolve("version-hint.text"));
        String json = Files.readString(metadata.resolve(hint + ".metadata.json"));
        assertThat(TableMetadataParser.fromJson(json).currentSnapshot().summary())
                .containsEntry("total-records", Long.toString(rows));
    }

    private static void post(RunningNode node, int first, int rows) throws Exception {
        assertThat(Otlp.post(node, "logs", Otlp.logs("shop", first, rows)).statusCode()).isEqualTo(200);
    }

    private static void awaitAlarm(RunningNode node, String... words) {
        await().atMost(LIMIT).untilAsserted(() -> assertThat(node.admin("/health/ready")).contains(words));
    }

    private static void awaitNoAlarm(RunningNode node, String word) {
        await().atMost(LIMIT).untilAsserted(() -> assertThat(node.admin("/health/ready")).doesNotContain(word));
    }
}
