package io.openwit.nodes;

import static io.openwit.nodes.CopiedNodes.KEEP_SECONDS;
import static io.openwit.nodes.CopiedNodes.ROWS;
import static io.openwit.nodes.CopiedNodes.assertSucceeded;
import static io.openwit.nodes.CopiedNodes.soon;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.openwit.disk.FileSystemDisk;
import io.openwit.objects.ObjectUrl;
import io.openwit.objects.SharedS3;
import io.openwit.process.CommandException;
import io.openwit.process.ExitCode;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// When a running node deletes its objects, and what a change of its settings does.
@Tag(Effort.WIDE)
class CopyUpkeepTest {
    private static final String URL = "processing.wal.copy.url";

    @TempDir
    Path directory;

    private CopiedNodes nodes;

    @BeforeEach
    void open() throws Exception {
        nodes = new CopiedNodes(directory);
    }

    @AfterEach
    void close() throws Exception {
        nodes.close();
    }

    @Test
    void objectsStayWhileStorageIsAwayAndGoAfterwards() throws Exception {
        Map<String, String> settings = nodes.settings("n1");
        settings.put(KEEP_SECONDS, "1");
        try (NodeInJvm node = nodes.start(settings)) {
            nodes.toStorage.cut();
            nodes.send(node, 3);
            List<ObjectUrl> objects = nodes.objects("n1");

            nodes.assertKept("n1", objects);
            assertThat(node.metric("openwit_wal_copy_objects")).isPositive();
            assertThat(new ObjectMapper().readTree(node.admin("/api/flow")).findValues("kind"))
                    .extracting(JsonNode::asText).contains("copy");
            nodes.toStorage.heal();

            soon().until(() -> nodes.objects("n1").isEmpty());
            assertThat(nodes.storedRows()).isEqualTo(nodes.sentRows());
        }
    }

    @Test
    void anErasureLeavesNoObjectWithTheRowsOfItsTenant() throws Exception {
        Map<String, String> settings = nodes.settings("n1");
        settings.remove("handoff.flight.endpoint");
        try (NodeInJvm node = nodes.start(settings)) {
            nodes.send(node, 1, "X-OpenWit-Tenant", "leaving");
            node.stop();
            node.startAgain();
            nodes.send(node, 1, "X-OpenWit-Tenant", "leaving");
            nodes.send(node, 1, "X-OpenWit-Tenant", "staying");
            assertThat(contents()).filteredOn(content -> content.contains("leaving")).hasSize(2);

            assertSucceeded(Ended.openwit(
                    directory, "erase", "--url", node.url("admin", "").toString(), "--tenant", "leaving", "--yes"));

            assertThat(contents()).noneMatch(content -> content.contains("leaving"));
            assertThat(Sql.of(node).number("select count(*) from logs")).isEqualTo(ROWS);
        }
    }

    private List<String> contents() throws IOException {
        List<String> contents = new ArrayList<>();
        for (ObjectUrl object : nodes.objects("n1")) {
            try {
                contents.add(new String(nodes.store.readAll(object), ISO_8859_1));
            } catch (NoSuchFileException _) {
                // The node has deleted the object since the listing.
            }
        }
        return contents;
    }

    @Test
    void aDirectoryThatHasLostItsMountTakesNoRowsEvenAfterARestart() throws Exception {
        Path mount = directory.resolve("mount");
        Map<String, String> settings = nodes.settings("n1");
        settings.put(URL, "file://" + mount + "/wal");
        try (NodeInJvm node = nodes.start(settings)) {
            nodes.send(node, 1);
            byte[] logs = Otlp.logs("late", 0, ROWS);

            Path volume = Files.move(mount, directory.resolve("volume"));
            assertThat(Otlp.post(node, "logs", logs).statusCode()).isNotEqualTo(200);
            CopiedNodes.awaitAlarm(node, "wal-copy-failing", "mount the volume");
            node.stop();
            new FileSystemDisk().deleteTree(mount);
            node.startAgain();
            assertThat(Otlp.post(node, "logs", logs).statusCode()).isNotEqualTo(200);
            assertThat(mount).doesNotExist();

            Files.move(volume, mount);
            CopiedNodes.sendUntilAccepted(node, logs);
        }
    }

    @Test
    void wrongKeysEndTheStartWithOneLine() throws Exception {
        Path keys = Files.writeString(directory.resolve("keys"),
                "[default]\naws_access_key_id = " + SharedS3.KEY + "\naws_secret_access_key = not-the-secret\n");
        Map<String, String> settings = nodes.settings("n1");
        settings.put("object_store.credentials_file", keys.toString());

        assertThatThrownBy(() -> nodes.start(settings).close())
                .cause().isInstanceOfSatisfying(CommandException.class, refusal -> {
                    assertThat(refusal.exitCode()).isEqualTo(ExitCode.USAGE);
                    assertThat(refusal.getMessage())
                            .contains(URL, "correct the keys")
                            .doesNotContain("\n", "not-the-secret");
                });
    }

    @Test
    @Tag(Effort.NIGHTLY)
    void aNodeThatGetsTheKeyAgainCopiesItsBacklogAndFindsNoDamage() throws Exception {
        try (NodeInJvm node = nodes.start(nodes.settings("n1"))) {
            nodes.send(node, 1);
            nodes.awaitStoredOnce(ROWS);
            node.stop();
            node.settings.remove(URL);
            node.startAgain();
            assertThat(node.errors()).contains("the WAL has no copy any more");
            nodes.send(node, 1);
            nodes.awaitStoredOnce(2 * ROWS);
            nodes.toStorage.cut();
            nodes.send(node, 2);
            node.stop();

            node.settings.put(URL, nodes.url.toString());
            node.startAgain();
            nodes.send(node, 1);

            assertThat(node.errors()).doesNotContain("damaged", "from the copy of the WAL");
        }
        assertSucceeded(nodes.replay("n1"));
        nodes.awaitStoredOnce(nodes.sentRows());
    }
}
