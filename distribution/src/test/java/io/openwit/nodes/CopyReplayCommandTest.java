package io.openwit.nodes;

import static io.openwit.nodes.CopiedNodes.KEEP_SECONDS;
import static io.openwit.nodes.CopiedNodes.ROWS;
import static io.openwit.nodes.CopiedNodes.assertSucceeded;
import static io.openwit.nodes.CopiedNodes.awaitAlarm;
import static io.openwit.nodes.CopiedNodes.awaitNoAlarm;
import static io.openwit.nodes.CopiedNodes.awaitPassed;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.cli.load.LoadOptions;
import io.openwit.net.CutProxy;
import io.openwit.objects.ObjectUploadBody;
import io.openwit.objects.ObjectUrl;
import io.openwit.output.otlp.FakeBackend;
import io.openwit.output.otlp.FakeBackend.Answer;
import io.openwit.output.otlp.OtlpBackendConfig.Protocol;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `wal replay s3://…` beside a node that runs or returns, to an output, and from damaged or missing objects.
@Tag(Effort.WIDE)
class CopyReplayCommandTest {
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
    void aNodeMayRunOrReturnDuringAReplay() throws Exception {
        try (NodeInJvm node = nodes.start(nodes.settings("n1"));
                CutProxy ofReplay = new CutProxy(nodes.storage.node.port())) {
            nodes.toStorage.cut();
            nodes.send(node, 2);
            assertSucceeded(nodes.replay("n1"));
            nodes.awaitStoredOnce(nodes.sentRows());
            nodes.send(node, 3);
            node.stop();

            ofReplay.hold();
            FutureTask<Ended> replay =
                    new FutureTask<>(() -> nodes.replay("n1", "--endpoint", "grpc://127.0.0.1:" + ofReplay.port()));
            Thread.ofPlatform().start(replay);
            nodes.toStorage.heal();
            node.startAgain();
            nodes.send(node, 1);
            ofReplay.release();

            assertSucceeded(replay.get());
            nodes.send(node, 1);
            awaitPassed(node, "handoff");
            nodes.awaitStoredOnce(nodes.sentRows());
        }
    }

    @Test
    @Tag(Effort.NIGHTLY)
    void objectsThatARunningNodeAddsAndDeletesAreNoDamage() throws Exception {
        Map<String, String> settings = nodes.settings("n1");
        settings.put(KEEP_SECONDS, "1");
        try (NodeInJvm node = nodes.start(settings); Loads loads = new Loads(new Random(1))) {
            loads.start(LoadOptions.to("http://" + node.server("http"), LoadOptions.Protocol.HTTP)
                    .rowsPerRequest(10)
                    .duplicates(0.2));
            loads.awaitAcknowledged(100);

            while (loads.counts().rowsAcknowledged() < 3_000) {
                assertSucceeded(nodes.replay("n1"));
            }

            loads.finish();
            awaitPassed(node, "handoff");
            assertThat(nodes.objectsAndMarks("n1")).anyMatch(object -> object.name().startsWith("from-"));
            assertThat(loads.account(nodes.storage)).returns(0L, Account::lost).returns(0L, Account::twice);
        }
    }

    @Test
    void aDamagedAndAMissingObjectAreNamedAndTheRestIsSent() throws Exception {
        try (FakeBackend backend = FakeBackend.of(Protocol.HTTP).answerWith(_ -> Answer.unavailable())) {
            String outputs = "[{name: out, otlp: {endpoint: \"" + backend.url() + "\"}}]";
            Map<String, String> settings = nodes.settings("n1");
            settings.put("outputs", outputs);
            try (NodeInJvm node = nodes.start(settings)) {
                nodes.toStorage.cut();
                nodes.send(node, 5);
            }
            nodes.deleteDisk("n1");
            backend.answerWith(_ -> Answer.ok());
            List<ObjectUrl> objects = objectsWithRows();
            byte[] bytes = nodes.store.readAll(objects.get(1));
            bytes[bytes.length - 1] ^= 1;
            nodes.store.put(objects.get(1), ObjectUploadBody.of(bytes));
            nodes.store.delete(objects.get(3));
            String[] damage = {objects.get(1) + " is damaged", objects.get(3) + " is missing"};

            Ended toStorage = nodes.replay("n1");
            Ended toOutput = nodes.replay("n1", "--output", "out", "--set", "outputs=" + outputs,
                    "--state", directory.resolve("replay.state").toString());

            assertThat(List.of(toStorage, toOutput)).allSatisfy(replay -> {
                assertThat(replay.code()).as(replay.errors()).isEqualTo(1);
                assertThat(replay.errors()).contains(damage).contains("also not yet delivered");
                assertThat(replay.out()).contains("3 answered", "2 damaged places");
            });
            nodes.awaitStoredOnce(3 * ROWS);
            assertThat(backend.takenBodies()).hasSize(3 * ROWS).doesNotHaveDuplicates();
        }
    }

    @Test
    void aPartialSuccessIsToldByAReplayAndByAReplacement() throws Exception {
        try (FakeBackend backend = FakeBackend.of(Protocol.HTTP).answerWith(_ -> Answer.unavailable())) {
            String outputs = "[{name: out, otlp: {endpoint: \"" + backend.url() + "\"}}]";
            Map<String, String> settings = nodes.settings("n1");
            settings.put("outputs", outputs);
            try (NodeInJvm node = nodes.start(settings)) {
                nodes.send(node, 1);
            }
            nodes.deleteDisk("n1");
            backend.answerWith(_ -> Answer.partial(4, "too old"));

            Ended replay = nodes.replay("n1", "--output", "out", "--set", "outputs=" + outputs,
                    "--state", directory.resolve("replay.state").toString());

            assertThat(replay.code()).as(replay.out()).isEqualTo(1);
            assertThat(replay.out()).contains("0 answered",
                    "rows: 6 taken, 0 refused, 4 rejected in a partial success");
            assertThat(replay.errors()).contains("too old");
            try (NodeInJvm node = nodes.start(settings)) {
                awaitAlarm(node, "output-partial-success", "has rejected 4 rows", "too old");
                assertThat(node.metric("openwit_output_rejected_rows_total")).isEqualTo(4);
            }
        }
    }

    @Test
    @Tag(Effort.NIGHTLY)
    void aReplacementKeepsADamagedStartUntilTheOperatorDeletesIt() throws Exception {
        Map<String, String> settings = nodes.settings("n1");
        settings.put(KEEP_SECONDS, "1");
        try (NodeInJvm node = nodes.start(settings)) {
            nodes.toStorage.cut();
            nodes.send(node, 3);
            awaitPassed(node, "metastore");
        }
        nodes.deleteDisk("n1");
        ObjectUrl missing = objectsWithRows().get(1);
        nodes.store.delete(missing);
        List<ObjectUrl> rest = nodes.objects("n1");
        nodes.toStorage.heal();

        try (NodeInJvm node = nodes.start(settings)) {
            awaitAlarm(node, "wal-copy-damaged", missing + " is missing");
            nodes.awaitStoredOnce(2 * ROWS);
            awaitAlarm(node, "wal-rows-lost", ROWS + " acknowledged rows never reached storage");
            nodes.assertKept("n1", rest);

            for (ObjectUrl object : rest) {
                nodes.store.delete(object);
            }
            awaitNoAlarm(node, "wal-copy-damaged");
        }
    }

    /// On a busy machine, objects with only a head lie between those of the requests.
    private List<ObjectUrl> objectsWithRows() throws IOException {
        List<ObjectUrl> objects = new ArrayList<>();
        for (ObjectUrl object : nodes.objects("n1")) {
            if (new String(nodes.store.readAll(object), ISO_8859_1).contains("logs")) {
                objects.add(object);
            }
        }
        return objects;
    }
}
