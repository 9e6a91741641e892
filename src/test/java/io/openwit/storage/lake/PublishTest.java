package io.openwit.storage.lake;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.lake.TestLake;
import io.openwit.model.Signal;
import io.openwit.storage.RawPut;
import io.openwit.storage.RunningStorage;
import io.openwit.storage.SealedLogs;
import io.openwit.storage.SteppedStore;
import io.openwit.storage.files.LandingFile.Arrival;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PublishTest {
    private static final int ROWS = 10;

    @TempDir
    Path dir;

    @Test
    void batchThatTwoStorageNodesHaveTakenIsInTheTableOnce() throws Exception {
        try (TestLake lake = TestLake.inBucket();
                RunningStorage first = lake.storage("s1", RunningStorage.eager(dir.resolve("s1")));
                RunningStorage second = lake.storage("s2", RunningStorage.eager(dir.resolve("s2")))) {
            put(first, "n1", 1);
            put(second, "n1", 1);
            put(first, "n1", 2);
            put(second, "n2", 2);

            first.convertAll();
            second.convertAll();
            lake.commit();
            lake.commit();

            assertThat(lake.rows(Signal.LOGS)).isEqualTo(2 * ROWS);
            assertThat(second.telemetry.metrics().lake.batches.labelValues("claimed").get()).isEqualTo(2);
        }
    }

    private static void put(RunningStorage storage, String node, int batch) {
        Arrival arrival = new SteppedStore.Rows(batch, "acme", SealedLogs.MIDNIGHT, ROWS).from(node);
        try (RawPut put = storage.put().schema(Signal.LOGS)) {
            put.batch(new String(arrival.json(), StandardCharsets.UTF_8), arrival.sealed());
            assertThat(put.finish().isOk()).isTrue();
        }
    }
}
