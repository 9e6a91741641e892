package io.openwit.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.openwit.cli.load.LoadOptions;
import io.openwit.ingest.ReplacedProcessGuard;
import io.openwit.net.CutProxy;
import io.openwit.storage.RunningStorage;
import io.openwit.storage.StorageSetup;
import io.openwit.testing.Effort;
import io.openwit.testing.Guarantee;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A node freezes and is considered dead. Its successor starts, and takes over its clients. Then the old process
/// resumes.
@Tag(Effort.WIDE)
class ZombieTest {
    private static final long ROWS = 5_000;
    private static final Duration LIMIT = Duration.ofMinutes(3);

    /// A process that was paused for this long accepts nothing before it has asked for a successor.
    private static final Duration PAUSE = ReplacedProcessGuard.MAX_SILENCE.plusSeconds(1);

    @TempDir
    Path directory;

    @Guarantee("a paused process")
    @Test
    @Tag(Effort.NIGHTLY)
    void underLoadEveryRowIsStoredOnce() throws Exception {
        long seed = Effort.SEED;
        StorageSetup config = StorageSetup.of(directory.resolve("storage"), "127.0.0.1", 0);
        try (RunningStorage storage = RunningStorage.start(config);
                CutProxy toStorage = new CutProxy(storage.node.port());
                Loads loads = new Loads(new Random(seed))) {
            Map<String, String> settings = settings(toStorage);
            try (NodeProcess first = NodeProcess.start(directory, "standalone", settings);
                    CutProxy clients = new CutProxy(first.port("http"))) {
                loads.start(LoadOptions.to("http://127.0.0.1:" + clients.port(), LoadOptions.Protocol.HTTP)
                        .rowsPerRequest(50)
                        .rowsPerSecond(5_000)
                        .connections(16)
                        .duplicates(0.1));
                loads.awaitAcknowledged(ROWS);
                // Rows that the old node still accepts are in its WAL, but not in storage.
                toStorage.cut();
                loads.awaitAcknowledged(2 * ROWS);
                signal("STOP", first);
                long stopped = System.nanoTime();

                copy(directory.resolve("first"), directory.resolve("second"));
                toStorage.heal();
                settings.put("node.data_dir", directory.resolve("second").toString());
                try (NodeInJvm second = NodeInJvm.start(directory, "standalone", settings)) {
                    clients.moveTo(second.port("http"));
                    loads.awaitAcknowledged(loads.counts().rowsAcknowledged() + ROWS);
                    awaitSince(stopped);
                    signal("CONT", first);
                    assertReplaced(first);
                    assertThat(first.terminate()).isZero();

                    loads.finish();
                    second.awaitDone("handoff", LIMIT);
                    replay(toStorage);
                    assertThat(second.admin("/health/ready")).doesNotContain("stale-sender", "node-replaced");
                }
            }
            Account account = loads.account(storage);

            System.out.printf("faults: a replaced node comes back: %s seed=%d%n", account, seed);
            assertThat(account.lost()).as("lost, seed " + seed).isZero();
            assertThat(account.twice()).as("stored twice, seed " + seed).isZero();
        }
    }

    @Test
    void aSuccessorWithoutDataKeepsItsPredecessorOutBeforeItHasSentAnything() throws Exception {
        StorageSetup config = StorageSetup.of(directory.resolve("storage"), "127.0.0.1", 0);
        try (RunningStorage storage = RunningStorage.start(config);
                CutProxy toStorage = new CutProxy(storage.node.port())) {
            Map<String, String> settings = settings(toStorage);
            try (NodeProcess first = NodeProcess.start(directory, "standalone", settings)) {
                post(first, "stored");
                await().atMost(LIMIT).until(() -> count(storage) == 10);
                toStorage.cut();
                post(first, "owed");
                signal("STOP", first);
                long stopped = System.nanoTime();
                toStorage.heal();

                settings.put("node.data_dir", directory.resolve("second").toString());
                try (NodeInJvm second = NodeInJvm.start(directory, "standalone", settings)) {
                    awaitSince(stopped);
                    signal("CONT", first);
                    var late = Otlp.post(first.url("http", "/v1/logs"), "application/x-protobuf",
                            Otlp.logs("late", 0, 10));
                    assertThat(late.statusCode()).isEqualTo(503);
                    assertReplaced(first);
                    await().atMost(LIMIT).until(() -> first.admin("/health/ready").contains("\"stale-sender\""));
                    assertThat(count(storage)).isEqualTo(10);
                    assertThat(first.terminate()).isZero();
                    assertThat(first.errors()).doesNotContain("WAL reader continues at the next start");

                    replay(toStorage);
                    assertThat(count(storage)).isEqualTo(20);
                    post(second, "new");
                    await().atMost(LIMIT).until(() -> count(storage) == 30);
                }
            }
        }
    }

    private Map<String, String> settings(CutProxy toStorage) {
        Map<String, String> settings = Shape.common(directory.resolve("first"), "n1");
        settings.put("handoff.flight.endpoint", "grpc://127.0.0.1:" + toStorage.port());
        return settings;
    }

    private static void post(RunningNode node, String service) throws Exception {
        assertThat(Otlp.post(node, "logs", Otlp.logs(service, 0, 10)).statusCode()).as(service).isEqualTo(200);
    }

    private static long count(RunningStorage storage) throws IOException {
        return Account.count(storage, "logs");
    }

    private static void awaitSince(long nanos) throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(PAUSE.toNanos() - (System.nanoTime() - nanos));
    }

    private static void assertReplaced(NodeProcess first) {
        await().atMost(LIMIT)
                .until(() -> first.admin("/health/ready"), answer -> answer.contains("\"node-replaced\"")
                        && answer.contains("\"ready\" : false"));
        assertThat(first.errors().lines().filter(line -> line.contains("alarm raised: node-replaced")))
                .singleElement()
                .asString()
                .contains("another one has replaced it as node n1", "openwit wal replay");
    }

    /// Sends what only the replaced node has.
    private void replay(CutProxy toStorage) throws IOException, InterruptedException {
        Ended replay = Ended.openwit(
                directory, "wal", "replay", directory.resolve("first").toString(), "--endpoint",
                "grpc://127.0.0.1:" + toStorage.port());
        assertThat(replay.code()).as(replay.errors()).isZero();
    }

    private static void signal(String name, NodeProcess node) throws IOException, InterruptedException {
        assertThat(PostgresProcess.signal(name, node.pid())).isZero();
    }

    private static void copy(Path from, Path to) throws IOException {
        List<Path> all;
        try (Stream<Path> tree = Files.walk(from)) {
            all = tree.toList();
        }
        for (Path path : all) {
            Files.copy(path, to.resolve(from.relativize(path)));
        }
    }
}
