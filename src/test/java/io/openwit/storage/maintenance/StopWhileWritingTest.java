package io.openwit.storage.maintenance;

import static io.openwit.storage.StorageNodeTest.id;
import static io.openwit.storage.StorageNodeTest.metadata;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.openwit.model.Signal;
import io.openwit.storage.RawPut;
import io.openwit.storage.RunningStorage;
import io.openwit.storage.SealedLogs;
import io.openwit.storage.config.StorageConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A shutdown does not wait until a large Parquet file is complete.
class StopWhileWritingTest {
    private static final int BATCHES = 60;
    private static final int ROWS = 10_000;

    @TempDir
    Path dir;

    @Test
    void theFileIsGivenUpAndMadeAfterTheNextStart() throws Exception {
        StorageConfig config = RunningStorage.config(dir).withFlush(Duration.ofHours(1), BATCHES * ROWS);
        try (RunningStorage storage = RunningStorage.start(config);
                RawPut put = storage.put().schema(Signal.LOGS)) {
            for (int i = 1; i <= BATCHES; i++) {
                put.batch(metadata("acme", id(i), ROWS), SealedLogs.of("acme", ROWS, "b" + i));
            }
            assertThat(put.finish().isOk()).isTrue();
            storage.convert();
            await().pollInterval(Duration.ofMillis(1)).until(() -> !files("tmp").isEmpty());
            storage.node.stop(Duration.ofSeconds(30));

            assertThat(storage.telemetry.alarms().standing()).isEmpty();
        }
        assertThat(files("parquet")).isEmpty();
        assertThat(files("landing")).hasSize(1);

        try (RunningStorage storage = RunningStorage.start(config).convert()) {
            await().atMost(Duration.ofMinutes(2)).until(() -> storage.node.pendingRows() == 0);
            assertThat(storage.number("select count(*) from logs")).isEqualTo((long) BATCHES * ROWS);
        }
    }

    private List<Path> files(String directory) throws IOException {
        return RunningStorage.files(dir.resolve(directory), "");
    }
}
