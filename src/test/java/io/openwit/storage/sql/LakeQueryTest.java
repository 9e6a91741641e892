package io.openwit.storage.sql;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.lake.TestLake;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.storage.RawPut;
import io.openwit.storage.RunningStorage;
import io.openwit.storage.SealedLogs;
import io.openwit.storage.SteppedStore;
import io.openwit.storage.files.LandingFile.Arrival;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LakeQueryTest {
    private static final int ROWS = 10;

    @TempDir
    Path dir;

    @Test
    void rowsCountOnceAtEachStep() throws Exception {
        try (TestLake lake = TestLake.inDirectory(dir.resolve("lake"));
                RunningStorage first = lake.storage("s1", RunningStorage.eager(dir.resolve("s1")))) {
            put(first, "n1", 1);
            assertThat(first.number("select count(*) from logs")).isEqualTo(ROWS);
            first.convertAll();
            assertThat(first.number("select count(*) from logs")).isEqualTo(ROWS);
            lake.commit();
            assertThat(first.number("select count(*) from logs", Visible.only(new TenantId("acme")))).isEqualTo(ROWS);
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
