package io.openwit.nodes;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.openwit.admin.erase.ErasurePages;
import io.openwit.cli.client.AdminClient;
import io.openwit.disk.FileSystemDisk;
import io.openwit.handoff.FakeStorage;
import io.openwit.net.CutProxy;
import io.openwit.net.FreePort;
import io.openwit.output.otlp.FakeBackend;
import io.openwit.output.otlp.FakeBackend.Answer;
import io.openwit.output.otlp.OtlpBackendConfig.Protocol;
import io.openwit.postgres.SharedPostgres;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// An operator erases a tenant on running nodes.
@Tag(Effort.WIDE)
class EraseTest {
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final String TENANT = "X-OpenWit-Tenant";

    /// The service of the erased rows. It has no repetition, so compression leaves it as it is.
    private static final String MARKER = "Zq8xK3vwPm";

    @TempDir
    Path directory;

    private final List<RunningNode> nodes = new ArrayList<>();

    @AfterEach
    void close() {
        nodes.forEach(RunningNode::close);
    }

    @Test
    void aTenantLeavesTheWholeNodeWhileOthersSendAndQuery() throws Exception {
        Path data = directory.resolve("data");
        Map<String, String> settings = Shape.common(data, "n1");
        settings.put("storage_node.parquet.flush_rows", "8");
        RunningNode node = start("standalone", settings);
        for (String tenant : List.of("acme", "Acme", "acme-2")) {
            send(node, tenant, tenant.equals("acme") ? MARKER : tenant, 0, 10);
            Otlp.post(node, "traces", spanWithoutId(), TENANT, tenant);
        }
        await().atMost(LIMIT).until(() -> node.admin("/api/deadletters").contains("\"acme-2\""));
        node.awaitDoneInPostgres("handoff", LIMIT);
        node.awaitDone("archive", LIMIT);
        await().atMost(LIMIT).until(() -> inPostgres(settings, "acme-2") > 0);
        Path backup = directory.resolve("backup");
        copy(data.resolve("archive"), backup);
        assertThat(filesWith(data, MARKER)).isNotEmpty();

        assertThat(erase(node, "--tenant", "..", "--yes").code()).isEqualTo(2);
        assertThat(erase(node, "--tenant", "acme*", "--yes").code()).isEqualTo(2);
        assertThat(erase(node, "--tenant", "acm", "--yes").out()).contains("nothing", "Check the name");
        Ended unasked = erase(node, "--tenant", "acme");
        assertThat(unasked.code()).isEqualTo(2);
        assertThat(unasked.errors()).contains("nothing was erased", "--yes");
        assertThat(unasked.out()).contains("n1: storage: ", "archive: days: ", "letters: 1", "postgres: batches: 1");
        assertThat(erase(node, "--tenant", "acme", "--status").code()).isEqualTo(1);

        AtomicBoolean isOver = new AtomicBoolean();
        FutureTask<Integer> others = new FutureTask<>(() -> {
            int rows = 0;
            for (; rows == 0 || !isOver.get(); rows++) {
                send(node, "busy", "busy", rows, 1);
                Sql.of(node).linesByService();
            }
            return rows;
        });
        Thread.ofVirtual().start(others);
        send(node, "acme", MARKER, 10, 3);
        Ended erased = erase(node, "--tenant", "acme", "--yes", "--wait", "120");
        isOver.set(true);

        assertThat(erased.code()).as(erased.out()).isZero();
        Map<String, Integer> kept = new TreeMap<>(Map.of("Acme", 10, "acme-2", 10, "busy", others.get()));
        assertThat(filesWith(data, MARKER)).isEmpty();
        assertThat(filesWith(data.resolve("deadletter"), "\"acme\"")).isEmpty();
        assertThat(node.admin("/api/deadletters")).contains("\"Acme\"", "\"acme-2\"");
        assertThat(inPostgres(settings, "acme")).isZero();
        assertThat(inPostgres(settings, "Acme")).isPositive();

        assertThat(Ended.openwit(directory, "archive", "restore", backup.toString(), "--endpoint",
                "grpc://" + node.server("flight")).code()).isZero();
        send(node, "acme", MARKER, 10, 3);
        kept.put(MARKER, 3);
        node.stop();
        // A new database makes the metastore read all heads again.
        node.settings.put("metastore.postgres.connection_string", SharedPostgres.newDatabase());
        node.startAgain();
        send(node, "acme", MARKER, 10, 3);
        node.awaitDone("handoff", LIMIT);
        node.awaitDone("archive", LIMIT);

        assertThat(Sql.of(node).linesByService()).isEqualTo(kept);
        assertThat(Ended.openwit(directory, "archive", "verify", data.toString()).code()).isZero();
        assertThat(Ended.openwit(directory, "wal", "verify", data.toString()).code()).isZero();
        assertThat(node.errors()).doesNotContainPattern("alarm raised: [a-z-]*(damaged|lost|gap|missing|set-back)");
        await().atMost(LIMIT).until(() -> node.admin("/api/batches?tenant=busy").contains("busy"));
        node.awaitDone("metastore", LIMIT);
        assertThat(node.admin("/api/batches?tenant=acme").lines().filter(line -> line.contains("batch_id")))
                .hasSize(2);
        assertThat(Files.readString(data.resolve("audit.jsonl")))
                .contains("\"erasure_ordered\",\"tenant\":\"acme\",\"client\":\"127.0.0.1:", "erasure_finished");
    }

    @Test
    void theBacklogAndTheLettersAreNeverSentAndAStartFinishesWhatPostgresHeldUp() throws Exception {
        Path data = directory.resolve("data");
        Map<String, String> direct = Shape.common(data, "n1");
        String database = direct.get("metastore.postgres.connection_string");
        try (FakeBackend backend = FakeBackend.of(Protocol.HTTP);
                FakeStorage foreign = new FakeStorage(0);
                CutProxy toPostgres = new CutProxy(URI.create(database).getPort())) {
            Map<String, String> settings = new LinkedHashMap<>(direct);
            settings.put("metastore.postgres.connection_string",
                    database.replaceFirst("@[^/]+", "@127.0.0.1:" + toPostgres.port()));
            String endpoint = "grpc://127.0.0.1:" + foreign.port();
            settings.put("handoff.flight.endpoint", endpoint);
            settings.put("outputs", "[{name: cloud, otlp: {endpoint: \"" + backend.url() + "\"}}]");
            settings.put("shutdown.timeout_ms", "1000");
            backend.answerWith(_ -> Answer.invalid("no"));
            RunningNode node = start("standalone", settings);
            send(node, "acme", MARKER, 0, 1);
            await().atMost(LIMIT).until(() -> node.admin("/api/deadletters").contains("@cloud"));
            node.awaitDone("metastore", LIMIT);
            backend.answerWith(_ -> Answer.unavailable());
            toPostgres.cut();
            send(node, "acme", MARKER, 1, 1);
            send(node, "other", "other", 2, 1);
            await().atMost(LIMIT).until(() -> foreign.timesReceived().size() == 3);

            Ended held = erase(node, "--tenant", "acme", "--yes", "--wait", "0");

            assertThat(held.code()).isEqualTo(1);
            assertThat(held.out()).contains("n1: NOT FINISHED: postgres", "the backend of output cloud",
                    endpoint + ": NOT ERASED: it stores rows of n1; it is not OpenWit's storage");
            await().atMost(LIMIT)
                    .until(() -> node.admin("/api/erase/state?tenant=acme").contains("wait for output:cloud"));
            node.stop();
            toPostgres.heal();
            node.startAgain();
            backend.answerWith(_ -> Answer.ok());
            await().atMost(LIMIT)
                    .until(() -> erase(node, "--tenant", "acme", "--status", "--without", endpoint).code() == 0);
            assertThat(backend.takenBodies()).containsExactly("row 2");
            assertThat(filesWith(data, MARKER)).isEmpty();
            assertThat(inPostgres(direct, "acme")).isZero();
            node.close();
        }
    }

    @Test
    void whatWaitsForAnOutputGoesAndSoDoAnUnusedArchiveAndTheLettersOfARemovedOutput() throws Exception {
        try (FakeBackend backend = FakeBackend.of(Protocol.HTTP)) {
            Path data = directory.resolve("data");
            Map<String, String> settings = Shape.common(data, "n1");
            settings.put("handoff.enabled", "false");
            settings.put("outputs", "[{name: old, otlp: {endpoint: \"" + backend.url() + "/old\"}}]");
            backend.answerWith(_ -> Answer.invalid("no"));
            RunningNode earlier = start("standalone", settings);
            send(earlier, "acme", MARKER, 2, 1);
            send(earlier, "other", "other", 3, 1);
            await().atMost(LIMIT).until(() -> earlier.admin("/health/ready").contains("2 batches were rejected"));
            earlier.close();
            backend.answerWith(_ -> Answer.unavailable());
            settings.put("archive.enabled", "false");
            settings.put("outputs", "[{name: cloud, otlp: {endpoint: \"" + backend.url() + "\"}}]");
            RunningNode node = start("standalone", settings);
            send(node, "acme", MARKER, 0, 1);

            Ended erased = erase(node, "--tenant", "acme", "--yes", "--wait", "120");
            assertThat(filesWith(data, MARKER)).isEmpty();
            backend.answerWith(_ -> Answer.ok());
            send(node, "acme", "later", 1, 1);

            assertThat(erased.code()).as(erased.out()).isZero();
            await().atMost(LIMIT).until(() -> !backend.takenBodies().isEmpty());
            assertThat(backend.takenBodies()).containsExactly("row 1");
            assertThat(erased.out()).contains("archive: days: ", "batch-letters: letters: 1");
            assertThat(filesWith(data.resolve("outputs"), "row 3")).hasSize(1);
            assertThat(Ended.openwit(directory, "archive", "verify", data.toString()).code()).isZero();
            node.close();
        }
    }

    @Test
    void theCommandReachesTheMembersOfAClusterAndNamesTheNodesThatItLacks() throws Exception {
        Path secret = Files.writeString(directory.resolve("gossip.secret"), "0123456789abcdef".repeat(4));
        String seed = "127.0.0.1:" + FreePort.find();
        nodes.addAll(Shape.startRoles(directory, Map.of(), port -> port, (role, settings) -> {
            // Storage belongs to no cluster.
            if (!role.equals("storage")) {
                settings.put("networking.gossip.listen_addr",
                        role.equals("ingest") ? seed : "127.0.0.1:" + FreePort.find());
                settings.put("networking.gossip.seeds", "[" + seed + "]");
                settings.put("networking.gossip.secret_file", secret.toString());
                settings.remove("gateway.ingest_nodes");
            }
            return NodeInJvm.start(directory, role, settings);
        }));
        RunningNode gateway = nodes.get(0);
        RunningNode ingest = nodes.get(1);
        RunningNode storage = nodes.get(2);
        send(gateway, "acme", MARKER, 0, 5);
        send(gateway, "other", "other", 0, 5);
        await().atMost(LIMIT).until(() -> Sql.of(storage).linesByService().size() == 2);
        ingest.awaitDone("handoff", LIMIT);
        ingest.awaitDone("archive", LIMIT);

        assertThat(erase(storage, "--tenant", "acme").out()).contains("n1: out of reach: it has sent rows to s1");
        assertThat(erase(gateway, "--tenant", "acme").out())
                .contains("n1: archive", storage.server("flight") + ": out of reach: it stores rows of n1");
        Ended erased = erase(
                gateway, "--tenant", "acme", "--yes", "--wait", "120", "--also", storage.url("admin", "").toString());

        assertThat(erased.out()).contains("Tenant acme is erased on n1, g1, s1.");
        assertThat(filesWith(directory, MARKER)).isEmpty();
        send(gateway, "acme", MARKER, 0, 5);
        await().atMost(LIMIT).until(() -> Sql.of(storage).linesByService().equals(Map.of(MARKER, 5, "other", 5)));

        await().atMost(LIMIT).until(() -> ingest.admin("/api/cluster").contains("\"g1\""));
        gateway.stop();
        Ended partly = erase(
                ingest, "--tenant", "acme", "--yes", "--wait", "120", "--also", storage.url("admin", "").toString());

        assertThat(partly.code()).isEqualTo(1);
        assertThat(partly.out()).contains("g1: NOT ERASED", "s1: erased: storage").doesNotContain("is erased on");

        // Storage has finished an earlier erasure, but does not get this one.
        String[] status = {"--tenant", "acme", "--status", "--without", "g1", "--without", "gateways", "--also",
            storage.url("admin", "").toString()};
        assertThat(erase(ingest, status).code()).isZero();
        erase(ingest, "--tenant", "acme", "--yes", "--wait", "120");
        Ended missed = erase(ingest, status);

        assertThat(missed.code()).isEqualTo(1);
        assertThat(missed.out()).contains("s1: NOT ERASED: it has missed the order that n1 got at ");
    }

    @Test
    void rowsThatAreAcceptedAfterALapsedPauseAreKeptAndTheCommandFails() throws Exception {
        nodes.addAll(Shape.startRoles(
                directory, Map.of(), port -> port, (role, settings) -> NodeInJvm.start(directory, role, settings)));
        RunningNode ingest = nodes.get(1);
        RunningNode storage = nodes.get(2);
        send(nodes.getFirst(), "acme", MARKER, 0, 5);
        CompletableFuture<String> slowOrder = new CompletableFuture<>();
        CompletableFuture<String> mayAnswer = new CompletableFuture<>();
        HttpServer slow = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        slow.createContext("/", exchange -> {
            if (exchange.getRequestMethod().equals("POST") && slowOrder.complete("")) {
                mayAnswer.join();
            }
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write("""
                    {"node": "slow", "places": {"input-letters": null}, "finished": true, "members": []}"""
                    .getBytes(ISO_8859_1));
            exchange.close();
        });
        slow.start();
        FutureTask<Ended> command = new FutureTask<>(() -> erase(ingest, "--tenant", "acme", "--yes", "--also",
                storage.url("admin", "").toString(), "--also", "http://127.0.0.1:" + slow.getAddress().getPort()));
        Thread.ofVirtual().start(command);

        try (AdminClient admin =
                new AdminClient(ingest.url("admin", "").toString(), Optional.empty(), Optional.empty())) {
            slowOrder.get(LIMIT.toSeconds(), TimeUnit.SECONDS);
            await().atMost(LIMIT).until(() -> {
                admin.post("/api/erase/hold?tenant=acme&hold=false", "", ErasurePages.State.class);
                return Otlp.post(nodes.getFirst(), "logs", Otlp.logs("later", 5, 3), TENANT, "acme")
                        .statusCode() == 200;
            });
            await().atMost(LIMIT).until(() -> Sql.of(storage).linesByService().containsKey("later"));
            // The command renews the pause while it waits for the slow node.
            await().atMost(LIMIT)
                    .until(() -> admin.get("/api/erase/state?tenant=acme", ErasurePages.State.class).paused());
        } finally {
            mayAnswer.complete("");
        }
        Ended ended = command.get();
        slow.stop(0);

        assertThat(ended.code()).isEqualTo(1);
        assertThat(ended.out()).contains("s1: NOT ERASED", "the pause on n1 ended before this order arrived");
        assertThat(Sql.of(storage).linesByService()).containsEntry("later", 3);
    }

    @Test
    void bucketsThatAreTurnedOffAreNamedAndLoseOnlyTheEarlierRowsWhenTheyAreOnAgain() throws Exception {
        Path data = directory.resolve("data");
        Path bucket = directory.resolve("bucket");
        Map<String, String> on = Map.of("lake.warehouse", "file://" + bucket + "/lake",
                "processing.wal.copy.url", "file://" + bucket + "/copy",
                "archive.url", "file://" + bucket + "/archive");
        Map<String, String> settings = Shape.common(data, "n1");
        settings.putAll(on);
        settings.put("storage_node.parquet.flush_rows", "1");
        NodeInJvm node = NodeInJvm.start(directory, "standalone", settings);
        nodes.add(node);
        send(node, "acme", MARKER, 0, 2);
        send(node, "other", "other", 0, 2);
        await().atMost(LIMIT).until(() -> Files.exists(data.resolve("storage/published")));
        node.stop();
        for (String place : List.of("lake", "copy", "archive")) {
            assertThat(filesWith(bucket.resolve(place), MARKER)).as(place).isNotEmpty();
        }
        // Release 0.3.0 has no such directory.
        new FileSystemDisk().deleteTree(data.resolve("buckets"));
        node.settings.keySet().removeAll(on.keySet());
        node.settings.put("archive.url", "file://" + bucket + "/moved");
        node.startAgain();

        Ended erased = erase(node, "--tenant", "acme", "--yes", "--wait", "120");
        send(node, "acme", "later", 2, 3);

        assertThat(erased.code()).isEqualTo(1);
        assertThat(erased.out()).doesNotContain("NOT FINISHED").contains("NOT ERASED: the lake at an unknown URL",
                "NOT ERASED: the copy of the WAL at ", "NOT ERASED: the archive at " + on.get("archive.url") + " ");

        node.stop();
        node.settings.putAll(on);
        node.startAgain();
        send(node, "acme", "later", 5, 1);
        await().atMost(LIMIT).until(() -> erase(node, "--tenant", "acme", "--status").code() == 0);
        assertThat(filesWith(bucket, MARKER)).isEmpty();
        assertThat(Ended.openwit(directory, "lake", "import", "--url", node.url("admin", "").toString()).code())
                .isZero();
        node.awaitDone("handoff", LIMIT);
        assertThat(Sql.of(node).linesByService()).isEqualTo(Map.of("other", 2, "later", 4));

        Ended again = erase(node, "--tenant", "other", "--yes", "--wait", "120");
        assertThat(again.code()).isEqualTo(1);
        assertThat(again.out()).contains("NOT ERASED: the archive at file://" + bucket + "/moved ");
        Files.delete(Path.of(again.out().replaceFirst("(?s).*gone for good, delete (\\S+).*", "$1")));
        await().atMost(LIMIT).until(() -> erase(node, "--tenant", "other", "--status").code() == 0);
    }

    @Test
    void aTrialOfABackupChangesNothingOutsideAndARestoreRepeatsTheErasure() throws Exception {
        try (FakeBackend backend = FakeBackend.of(Protocol.HTTP)) {
            Path data = directory.resolve("data");
            Path bucket = directory.resolve("bucket");
            Map<String, String> settings = Shape.common(data, "n1");
            settings.put("archive.url", "file://" + bucket);
            settings.put("outputs", "[{name: cloud, otlp: {endpoint: \"" + backend.url() + "\"}}]");
            backend.answerWith(_ -> Answer.unavailable());
            NodeInJvm node = NodeInJvm.start(directory, "standalone", settings);
            nodes.add(node);
            send(node, "acme", MARKER, 0, 1);
            send(node, "other", "other", 1, 1);
            Path backup = directory.resolve("backup");
            assertThat(Ended.openwit(directory, "backup", backup.toString(), "--data-dir", data.toString()).code())
                    .isZero();
            erase(node, "--tenant", "acme", "--yes", "--wait", "0");
            await().atMost(LIMIT).until(() -> !filesWith(bucket.resolve("erasures"), "openwit erasure").isEmpty());
            send(node, "acme", "Kd7pL2mQxz", 2, 1);
            node.stop();
            backend.answerWith(_ -> Answer.ok());
            List<Path> shipped = filesWith(bucket, "");

            restore(node, backup, "trial", true);
            send(node, "other", "other", 3, 1);
            assertThat(erase(node, "--tenant", "other", "--yes", "--wait", "0").out())
                    .contains("NOT ERASED: the archive at file://" + bucket, "NOT FINISHED: postgres");
            node.stop();
            assertThat(filesWith(bucket, "")).isEqualTo(shipped);
            assertThat(backend.takenBodies()).isEmpty();
            node.isIsolated = false;
            assertThatThrownBy(node::startAgain).hasStackTraceContaining("tenant acme was erased at");

            restore(node, backup, "restored", false);
            await().atMost(LIMIT).until(() -> erase(node, "--tenant", "acme", "--status").code() == 0);
            send(node, "acme", "later", 4, 1);
            node.stop();
            node.isIsolated = true;
            node.startAgain();
            send(node, "other", "other", 5, 1);
            // An erasure makes the WAL drop each segment that no follower needs.
            erase(node, "--tenant", "nobody", "--yes", "--wait", "0");
            await().atMost(LIMIT).until(() -> node.admin("/api/erase/state?tenant=nobody")
                    .contains("wait for output:cloud"));
            node.stop();
            node.isIsolated = false;
            node.startAgain();

            await().atMost(LIMIT).until(() -> backend.takenBodies().contains("row 5"));
            assertThat(backend.takenBodies()).containsExactlyInAnyOrder("row 1", "row 4", "row 5");
            assertThat(Sql.of(node).linesByService()).isEqualTo(Map.of("other", 2, "later", 1));
            node.close();
            assertThat(filesWith(bucket, MARKER)).isEmpty();
            assertThat(filesWith(bucket, "Kd7pL2mQxz")).as("the original's later row").isNotEmpty();
            assertThat(Ended.openwit(directory, "archive", "verify", "file://" + bucket).code()).isZero();
        }
    }

    @Test
    void aSnapshotSendsNoEarlierRowToAnOutputUntilItHasReadTheErasuresInItsBucket() throws Exception {
        try (FakeBackend backend = FakeBackend.of(Protocol.HTTP)) {
            Path data = directory.resolve("data");
            Path bucket = directory.resolve("bucket");
            Map<String, String> settings = Shape.common(data, "n1");
            settings.put("archive.url", "file://" + bucket);
            settings.put("outputs", "[{name: cloud, otlp: {endpoint: \"" + backend.url() + "\"}}]");
            settings.put("shutdown.timeout_ms", "500");
            backend.answerWith(_ -> Answer.unavailable());
            NodeInJvm node = NodeInJvm.start(directory, "standalone", settings);
            nodes.add(node);
            send(node, "acme", MARKER, 0, 1);
            send(node, "other", "other", 1, 1);
            node.stop();
            copy(data, directory.resolve("snapshot"));
            node.startAgain();
            erase(node, "--tenant", "acme", "--yes", "--wait", "0");
            await().atMost(LIMIT).until(() -> !filesWith(bucket.resolve("erasures"), "openwit erasure").isEmpty());
            node.stop();
            Path note = filesWith(bucket.resolve("erasures"), "openwit erasure").getFirst();
            byte[] content = Files.readAllBytes(note);
            Files.writeString(note, "unreadable");
            backend.answerWith(_ -> Answer.ok());

            restore(node, directory.resolve("snapshot"), "restored", false);
            send(node, "other", "other", 2, 1);
            await().atMost(LIMIT).until(() -> !backend.takenBodies().isEmpty()
                    || node.admin("/health/ready").contains("cannot be read"));
            assertThat(backend.takenBodies()).isEmpty();

            Files.write(note, content);
            await().atMost(LIMIT).until(() -> node.admin("/health/ready").contains("tenant acme was erased at"));
            assertThat(backend.takenBodies()).isEmpty();

            erase(node, "--tenant", "acme", "--yes", "--wait", "0");
            await().atMost(LIMIT).until(() -> backend.takenBodies().contains("row 2"));
            assertThat(backend.takenBodies()).containsExactlyInAnyOrder("row 1", "row 2");

            // An output without a backlog does not depend on the bucket.
            node.awaitDone("output:cloud", LIMIT);
            node.stop();
            Files.move(bucket, directory.resolve("unmounted"));
            node.startAgain();
            send(node, "other", "other", 3, 1);
            await().atMost(LIMIT).until(() -> backend.takenBodies().contains("row 3")
                    && node.admin("/health/ready").contains("the erasures in"));
        }
    }

    @Test
    void aReplacementOnAnEmptyDiskRecoversNoRowOfAnUnfinishedErasure() throws Exception {
        try (FakeBackend backend = FakeBackend.of(Protocol.HTTP)) {
            Path copy = directory.resolve("copy");
            Map<String, String> settings = Shape.common(directory.resolve("lost"), "n1");
            settings.put("processing.wal.copy.url", "file://" + copy);
            settings.put("outputs", "[{name: cloud, otlp: {endpoint: \"" + backend.url() + "\"}}]");
            backend.answerWith(_ -> Answer.unavailable());
            NodeInJvm node = NodeInJvm.start(directory, "standalone", settings);
            nodes.add(node);
            send(node, "other", "other", 0, 1);
            send(node, "acme", MARKER, 1, 1);
            erase(node, "--tenant", "acme", "--yes", "--wait", "0");
            await().atMost(LIMIT).until(() -> !filesWith(copy.resolve("erasures"), "openwit erasure").isEmpty());
            send(node, "acme", "later", 2, 1);
            node.stop();
            backend.answerWith(_ -> Answer.ok());

            node.settings.put("node.data_dir", directory.resolve("empty").toString());
            node.startAgain();

            await().atMost(LIMIT).until(() -> backend.takenBodies().containsAll(List.of("row 0", "row 2")));
            assertThat(Sql.of(node).linesByService()).isEqualTo(Map.of("other", 1, "later", 1));
            assertThat(backend.takenBodies()).hasSize(2);
        }
    }

    @Test
    void theConsoleForgetsTheCappedGroupsOfAnErasedTenant() throws Exception {
        try (FakeStorage backend = new FakeStorage(0)) {
            Path file = Files.writeString(directory.resolve("capping.yaml"), """
                    outputs:
                      - name: vendor
                        flight.endpoint: grpc://127.0.0.1:%d
                        select.cap: [{signal: logs, by: [service_name], per_minute: 1}]
                    """.formatted(backend.port()));
            RunningNode node = NodeInJvm.startWithFile(directory, file, Shape.common(directory.resolve("data"), "n1"));
            nodes.add(node);
            send(node, "acme", MARKER, 0, 3);
            node.awaitDone("output:vendor", LIMIT);
            assertThat(node.admin("/api/caps")).contains(MARKER);
            assertThat(node.metric("openwit_output_cap_groups")).isEqualTo(1);

            assertThat(erase(node, "--tenant", "acme", "--yes", "--wait", "120").code()).isZero();

            assertThat(node.admin("/api/caps")).contains("vendor").doesNotContain(MARKER);
        }
    }

    private void restore(NodeInJvm node, Path backup, String name, boolean isIsolated) throws IOException {
        copy(backup, directory.resolve(name));
        node.settings.put("node.data_dir", directory.resolve(name).toString());
        node.isIsolated = isIsolated;
        node.startAgain();
    }

    private RunningNode start(String role, Map<String, String> settings) throws IOException {
        nodes.add(NodeInJvm.start(directory, role, settings));
        return nodes.getLast();
    }

    private static void send(RunningNode node, String tenant, String service, int first, int rows) throws Exception {
        assertThat(Otlp.post(node, "logs", Otlp.logs(service, first, rows), TENANT, tenant).statusCode())
                .isEqualTo(200);
    }

    private static byte[] spanWithoutId() {
        var request = ExportTraceServiceRequest.newBuilder();
        request.addResourceSpansBuilder().addScopeSpansBuilder().addSpansBuilder().setName("span");
        return request.build().toByteArray();
    }

    private Ended erase(RunningNode node, String... options) throws IOException, InterruptedException {
        Stream<String> command = Stream.of("erase", "--url", node.url("admin", "").toString());
        return Ended.openwit(directory, Stream.concat(command, Stream.of(options)).toArray(String[]::new));
    }

    private static long inPostgres(Map<String, String> settings, String tenant) throws SQLException {
        URI uri = URI.create(settings.get("metastore.postgres.connection_string"));
        String[] user = uri.getUserInfo().split(":", -1);
        try (Connection connection = DriverManager.getConnection(
                "jdbc:postgresql://" + uri.getHost() + ":" + uri.getPort() + uri.getPath(),
                user[0], user[user.length - 1]);
                PreparedStatement count = connection.prepareStatement("""
                        select count(*) from (select tenant from openwit_batches
                            union all select tenant from openwit_archive_files) both_tables where tenant = ?""")) {
            count.setString(1, tenant);
            try (ResultSet row = count.executeQuery()) {
                row.next();
                return row.getLong(1);
            }
        }
    }

    /// The directory may change meanwhile.
    private static List<Path> filesWith(Path path, String text) throws IOException {
        List<Path> found = new ArrayList<>();
        try {
            if (!Files.isDirectory(path)) {
                return Files.readString(path, ISO_8859_1).contains(text) ? List.of(path) : List.of();
            }
            for (String name : new FileSystemDisk().list(path)) {
                found.addAll(filesWith(path.resolve(name), text));
            }
        } catch (NoSuchFileException _) {
            // The node has deleted the file.
        }
        return found;
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }
}
