package io.openwit.nodes;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.opentelemetry.proto.collector.logs.v1.ExportLogsServiceRequest;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs `examples/python/index_logs.py` as docs/sql.md#a-full-text-index says. Each archive begins with a past day, in
/// which a node of an earlier release has archived the logs `row 0` to `row 299` in two batches.
@Tag(Effort.WIDE)
class LogIndexExampleTest {
    private static final Duration LIMIT = Duration.ofMinutes(1);
    private static final String PAST = "day=2026-12-30";
    private static final String TENANT = "X-OpenWit-Tenant";

    @TempDir
    Path directory;

    private Path archive;
    private Path index;
    private Path pastFile;

    @BeforeEach
    void unpack() throws Exception {
        ReleasedData.unpack("3fee4ea", directory);
        archive = directory.resolve("data/archive");
        index = directory.resolve("index");
        pastFile = files(archive.resolve(PAST + "/tenant=default/signal=logs")).getFirst();
    }

    @Test
    void theIndexFollowsNewRowsAnErasureAndRetention() throws Exception {
        assertThat(update()).isEqualTo(PAST + " rebuilt with 300 rows\n");

        try (NodeInJvm node = startNode(36_500)) {
            send(node, "acme", withUids(Otlp.logs("shop", 1_000, 10)));
            assertThat(update()).contains(PAST + " rebuilt with 400 rows", "rebuilt with 10 rows");
            assertThat(script("search", index, "1003", "ROW").out()).isEqualTo("""
                    {"time": "2026-03-01 00:00:00.000001004", "tenant": "acme", "service_name": "shop", \
                    "severity_text": null, "body": "row 1003"}
                    """);

            // Five of the small batch's rows are duplicates. The large batch is not joined, and has another codec.
            Object pastDatabase = Files.getAttribute(index.resolve(PAST + ".sqlite"), "fileKey");
            send(node, "acme", withUids(Otlp.logs("shop", 1_005, 10)));
            send(node, "leaving", Otlp.logs("farewell", 2_000, 5_000));
            assertThat(update()).contains(PAST + " unchanged", "rebuilt with ");
            assertThat(Files.getAttribute(index.resolve(PAST + ".sqlite"), "fileKey")).isEqualTo(pastDatabase);
            assertThat(search("row")).containsExactlyInAnyOrderElementsOf(rows(0, 400, 1_000, 1_015, 2_000, 7_000));
            assertThat(bytesOfIndex()).contains("farewell");

            assertThat(Ended.openwit(directory, "erase", "--url", node.url("admin", "").toString(), "--tenant",
                    "leaving", "--yes").code()).isZero();
            update();
            assertThat(search("row")).containsExactlyInAnyOrderElementsOf(rows(0, 400, 1_000, 1_015));
            assertThat(bytesOfIndex()).doesNotContain("farewell");
        }

        try (NodeInJvm _ = startNode(2)) {
            await("the expiry").atMost(LIMIT).until(() -> !Files.exists(archive.resolve(PAST)));
            assertThat(update()).contains(PAST + " removed");
            assertThat(search("row")).containsExactlyElementsOf(rows(1_000, 1_015).reversed());
        }
    }

    /// An archive that has lost its position writes the WAL's batches again to new files. It merges the files of the
    /// past day, and joins today's small batches in other groups than at first.
    @Test
    void aBatchThatIsInTwoFilesIsIndexedOnce() throws Exception {
        byte[] source = Files.readAllBytes(pastFile);
        loseArchivePosition();
        try (NodeInJvm node = startNode(36_500)) {
            for (int first = 1_000; first < 1_030; first += 10) {
                send(node, "acme", Otlp.logs("shop", first, 10));
            }
            await("the merge").atMost(LIMIT).until(() -> !Files.exists(pastFile));
            node.stop();
            loseArchivePosition();
            node.startAgain();
            send(node, "acme", Otlp.logs("shop", 1_030, 10));
        }
        // A merge deletes its sources last.
        Files.write(pastFile, source);
        assertThat(files(pastFile.getParent())).anyMatch(file -> file.toString().contains(".merged-"));
        assertThat(files(archive)).anyMatch(file -> file.toString().matches(".*=acme/.*again-1\\.arrows"));

        update();

        assertThat(search("row")).containsExactlyInAnyOrderElementsOf(rows(0, 400, 1_000, 1_040));
    }

    @Test
    void anUnfinishedBatchIsIndexedWhenItIsWhole() throws Exception {
        byte[] whole = Files.readAllBytes(pastFile);

        for (int length : new int[] {0, 100}) {
            Files.write(pastFile, Arrays.copyOf(whole, length));
            assertThat(update()).isEqualTo(PAST + " rebuilt with 0 rows\n");
        }
        Files.write(pastFile, Arrays.copyOf(whole, whole.length - 1));
        assertThat(script("update", archive, index).errors()).contains(pastFile.getFileName() + ": the rest is");
        assertThat(search("row")).containsExactlyInAnyOrderElementsOf(rows(0, 200));

        Files.write(pastFile, new byte[] {whole[whole.length - 1]}, StandardOpenOption.APPEND);
        update();
        assertThat(search("row")).containsExactlyInAnyOrderElementsOf(rows(0, 300));
    }

    @Test
    void aKilledUpdateLeavesTheEarlierRowsAndTheNextOneRepairsTheIndex() throws Exception {
        update();
        // The script waits at a named pipe, after it has inserted the rows of the day's first file.
        Path pipe = pastFile.resolveSibling("waiting.arrows");
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
        Path draft = index.resolve(PAST + ".draft");
        Process killed = command("update", archive, index).start();
        try {
            await().atMost(LIMIT).until(() -> Files.exists(draft) && Files.size(draft) > 0);
        } finally {
            killed.destroyForcibly().waitFor();
        }
        assertThat(search("row")).hasSize(300);

        Files.delete(pipe);
        Files.move(pastFile, pastFile.resolveSibling("renamed.arrows"));

        assertThat(update()).isEqualTo(PAST + " rebuilt with 300 rows\n");
        assertThat(draft).doesNotExist();
    }

    @Test
    void aDayThatCannotBeReadKeepsItsRowsAndFailsTheUpdate() throws Exception {
        update();
        Files.createFile(archive.resolve(PAST + "/tenant=no-directory"));

        Ended failed = script("update", archive, index);

        assertThat(failed.code()).isOne();
        assertThat(failed.errors()).contains(PAST + " keeps its earlier rows", "tenant=no-directory");
        assertThat(search("row")).hasSize(300);
    }

    @Test
    void aWrongDirectoryIsRefusedAndTheIndexStays() throws Exception {
        update();
        Path other = Files.createDirectory(directory.resolve("other"));
        Files.copy(archive.resolve("state"), other.resolve("state"));

        List<Ended> refused = List.of(
                script("update", directory.resolve("data"), index), script("update", directory.resolve("no"), index),
                script("update", other, index), script("search", archive, "row"));

        assertThat(refused).allMatch(ended -> ended.code() == 1 && ended.errorLines().size() == 1)
                .extracting(Ended::errors).satisfiesExactly(
                        errors -> assertThat(errors).contains("give DATA_DIR/archive"),
                        errors -> assertThat(errors).contains("No such file or directory"),
                        errors -> assertThat(errors).contains("give each archive its own index"),
                        errors -> assertThat(errors).contains("is not an index"));
        assertThat(search("row")).hasSize(300);
    }

    @Test
    void theTextOfASearchIsNeverAQuery() throws Exception {
        update();

        for (String text : List.of("row 17", "\"17", "17*", "-17", "(17'", "row:17")) {
            assertThat(search(text)).as(text).containsExactly("row 17");
        }
        for (String text : List.of("17 OR 18", "17\" OR \"18", "body:17", "'; drop table logs; --", "")) {
            assertThat(search(text)).as(text).isEmpty();
        }
    }

    private NodeInJvm startNode(int retentionDays) throws IOException {
        Map<String, String> settings = Shape.common(directory.resolve("data"), "release");
        settings.put("archive.retention.days", String.valueOf(retentionDays));
        return NodeInJvm.start(directory, "standalone", settings);
    }

    private void loseArchivePosition() throws IOException {
        Files.delete(archive.resolve("state"));
        Files.delete(directory.resolve("data/wal/archive.position"));
    }

    /// Returns when the rows are in the archive.
    private static void send(RunningNode node, String tenant, byte[] logs) throws Exception {
        assertThat(Otlp.post(node, "logs", logs, TENANT, tenant).statusCode()).isEqualTo(200);
        node.awaitDone("archive", LIMIT);
    }

    /// The node recognises each of these rows on its own, and marks its duplicates in the WAL.
    private static byte[] withUids(byte[] logs) throws IOException {
        ExportLogsServiceRequest.Builder request = ExportLogsServiceRequest.parseFrom(logs).toBuilder();
        request.getResourceLogsBuilder(0).getScopeLogsBuilder(0).getLogRecordsBuilderList()
                .forEach(row -> row.addAttributesBuilder().setKey("log.record.uid").setValue(row.getBody()));
        return request.build().toByteArray();
    }

    private String update() throws Exception {
        return succeed("update", archive, index);
    }

    /// The bodies that are found.
    private List<String> search(String text) throws Exception {
        return succeed("search", index, text).lines().map(row -> row.replaceAll(".*\"body\": \"(.*)\"}", "$1"))
                .toList();
    }

    private String succeed(Object... arguments) throws Exception {
        Ended ended = script(arguments);
        assertThat(ended.code()).as(ended.errors()).isZero();
        return ended.out();
    }

    private Ended script(Object... arguments) throws Exception {
        Path errors = Files.createTempFile(directory, "script", ".err");
        return Ended.of(command(arguments).redirectError(errors.toFile()).start(), errors);
    }

    private static ProcessBuilder command(Object... arguments) throws Exception {
        List<String> words =
                new ArrayList<>(List.of(ForeignClients.python().toString(), "examples/python/index_logs.py"));
        Stream.of(arguments).map(String::valueOf).forEach(words::add);
        return new ProcessBuilder(words);
    }

    /// @param ranges pairs of a first number and the number after the last
    private static List<String> rows(int... ranges) {
        return IntStream.range(0, ranges.length / 2).flatMap(i -> IntStream.range(ranges[2 * i], ranges[2 * i + 1]))
                .mapToObj(n -> "row " + n).toList();
    }

    private String bytesOfIndex() throws IOException {
        StringBuilder all = new StringBuilder();
        for (Path file : files(index)) {
            all.append(Files.readString(file, ISO_8859_1));
        }
        return all.toString();
    }

    private static List<Path> files(Path folder) throws IOException {
        try (Stream<Path> all = Files.walk(folder)) {
            return all.filter(Files::isRegularFile).toList();
        }
    }
}
