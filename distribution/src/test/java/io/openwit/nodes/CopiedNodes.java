package io.openwit.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.openwit.disk.FileSystemDisk;
import io.openwit.net.CutProxy;
import io.openwit.objects.ObjectStore;
import io.openwit.objects.ObjectUploadBody;
import io.openwit.objects.ObjectUrl;
import io.openwit.objects.RoutingObjectStore;
import io.openwit.objects.SharedS3;
import io.openwit.postgres.SharedPostgres;
import io.openwit.storage.RunningStorage;
import io.openwit.telemetry.Metrics;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.awaitility.core.ConditionFactory;
import org.awaitility.core.ThrowingRunnable;

/// The surroundings of nodes that copy their WAL: a directory in a real S3 server, and a real storage. The nodes reach
/// each through a proxy that a test can cut; the test and its commands reach them directly.
final class CopiedNodes implements AutoCloseable {
    static final Duration LIMIT = Duration.ofMinutes(2);
    static final String KEEP_SECONDS = "processing.wal.copy.keep_seconds";

    /// The rows of each request of [#send].
    static final int ROWS = 10;

    /// Longer than a round of the watches for lost rows, and than two sweeps with the shortest grace.
    private static final Duration WHILE = Duration.ofSeconds(3);

    final ObjectUrl url;
    final ObjectStore store;
    final RunningStorage storage;
    final CutProxy toBucket;
    final CutProxy toStorage;
    private final Path directory;
    private final SharedS3 s3;
    private int sentRows;

    CopiedNodes(Path directory) throws IOException, InterruptedException {
        this.directory = directory;
        s3 = SharedS3.get();
        url = s3.newDirectory();
        store = new RoutingObjectStore(s3.config(), new Metrics());
        // A new server can hold up its second upload for seconds, while it adds volumes. With this one, that is the
        // probe of a starting node, and not the upload of a request.
        store.put(url.resolve("warm-up"), ObjectUploadBody.of(new byte[1 << 16]));
        storage = Loads.open(directory.resolve("storage"));
        toBucket = new CutProxy(s3.port());
        toStorage = new CutProxy(storage.node.port());
    }

    /// The settings of a node whose data directory has its name. All nodes share one Postgres.
    Map<String, String> settings(String node) {
        Map<String, String> settings = Shape.withoutPostgres(directory.resolve(node), node);
        settings.putAll(s3.settings());
        settings.put("object_store.endpoint", "http://127.0.0.1:" + toBucket.port());
        settings.put("processing.wal.copy.url", url.toString());
        settings.put("metastore.postgres.connection_string", SharedPostgres.databaseOf(directory));
        settings.put("handoff.flight.endpoint", "grpc://127.0.0.1:" + toStorage.port());
        // These nodes often stop with a backlog.
        settings.put("shutdown.timeout_ms", "500");
        return settings;
    }

    NodeInJvm start(Map<String, String> settings) throws IOException {
        return NodeInJvm.start(directory, "standalone", settings);
    }

    void deleteDisk(String node) throws IOException {
        new FileSystemDisk().deleteTree(directory.resolve(node));
    }

    /// Sends new rows until they are acknowledged. Each request waits for the one before it, and so has its own object.
    void send(RunningNode node, int requests, String... headers) {
        for (int i = 0; i < requests; i++, sentRows += ROWS) {
            sendUntilAccepted(node, Otlp.logs("shop", sentRows, ROWS), headers);
        }
    }

    /// A busy machine can delay an upload for so long that the node refuses a request.
    static void sendUntilAccepted(RunningNode node, byte[] logs, String... headers) {
        soon().until(() -> Otlp.post(node, "logs", logs, headers).statusCode() == 200);
    }

    /// The number of rows that [#send] has sent.
    int sentRows() {
        return sentRows;
    }

    long storedRows() throws IOException {
        return Account.count(storage, "logs");
    }

    /// Waits until storage has this many different log lines, and checks that it has none twice.
    void awaitStoredOnce(long rows) throws IOException {
        soon().untilAsserted(
                () -> assertThat(Account.count(storage, "(select distinct body from logs)")).isEqualTo(rows));
        assertThat(storedRows()).as("rows with their repeats").isEqualTo(rows);
    }

    /// The objects of all starts of a node in their order, without the marks.
    List<ObjectUrl> objects(String node) throws IOException {
        return objectsAndMarks(node).stream().filter(object -> object.name().matches("\\d+")).toList();
    }

    List<ObjectUrl> objectsAndMarks(String node) throws IOException {
        List<ObjectUrl> objects = new ArrayList<>();
        store.list(url.resolve(node), object -> objects.add(object.url()));
        objects.sort(Comparator.comparing(ObjectUrl::key));
        return objects;
    }

    /// Checks that a node with the shortest grace deletes none of these objects.
    void assertKept(String node, List<ObjectUrl> objects) {
        assertStays(() -> assertThat(objects(node)).containsAll(objects));
    }

    static void assertStays(ThrowingRunnable assertion) {
        soon().during(WHILE).failFast(assertion).until(() -> true);
    }

    /// Runs `wal replay` from the bucket to storage.
    Ended replay(String node) throws IOException, InterruptedException {
        return replay(node, "--endpoint", "grpc://127.0.0.1:" + storage.node.port());
    }

    Ended replay(String node, String... options) throws IOException, InterruptedException {
        List<String> words = new ArrayList<>(List.of("wal", "replay", url.resolve(node).toString()));
        s3.settings().forEach((key, value) -> words.addAll(List.of("--set", key + "=" + value)));
        words.addAll(List.of(options));
        return Ended.openwit(directory, words.toArray(String[]::new));
    }

    static void assertSucceeded(Ended command) {
        assertThat(command.code()).as(command.out() + command.errors()).isZero();
    }

    static void awaitAlarm(RunningNode node, String... words) {
        soon().untilAsserted(() -> assertThat(node.admin("/health/ready")).contains(words));
    }

    static void awaitNoAlarm(RunningNode node, String word) {
        soon().untilAsserted(() -> assertThat(node.admin("/health/ready")).doesNotContain(word));
    }

    /// Waits until a follower has passed the whole WAL.
    static void awaitPassed(RunningNode node, String follower) {
        node.awaitCaughtUp(follower, LIMIT);
    }

    static ConditionFactory soon() {
        return await().atMost(LIMIT).pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(100));
    }

    @Override
    public void close() throws IOException {
        try (store; storage; toBucket) {
            toStorage.close();
        }
    }
}
