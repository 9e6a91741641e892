package io.openwit.storage.lake.engines;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.api.OpenTelemetry;
import io.openwit.base.model.Signal;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.guards.Effort;
import io.openwit.storage.RunningStorage;
import io.openwit.storage.files.StagingFile.Arrival;
import io.openwit.storage.lake.SteppedPublisher;
import io.openwit.storage.lake.TestLake;
import java.nio.file.Path;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Spark reads and changes the tables in a directory through the catalog in Postgres.
@Tag(Effort.NIGHTLY)
@Tag(Effort.WIDE)
class SparkTest extends EngineContract {
    @Override
    TestLake newLake(Path dir) throws Exception {
        return TestLake.inDirectory(dir.resolve("lake"));
    }

    @Override
    OtherReader newEngine(Path dir) throws Exception {
        return OtherReader.spark(dir, lake.postgres, lake.config.warehouse());
    }

    /// It runs last, because it changes the files that the other tests count.
    @ParameterizedTest
    @CsvSource({"LOGS, copy-on-write", "TRACES, merge-on-read", "METRICS, copy-on-write"})
    @Order(Integer.MAX_VALUE)
    void commitsGoOnAfterSparkHasCompactedDeletedAndExpired(Signal signal, String deletes) throws Exception {
        String table = "openwit.openwit." + signal.label();
        Arrival deleted = sent.publish(signal, "acme", "deleted", "2026-01-01T13:00:00Z");
        lake.commit();
        sent.publish(signal, "acme", "waiting", "2026-01-01T14:00:00Z");

        engine.ask("sql call openwit.system.rewrite_data_files('" + table + "', options => map('rewrite-all', true))");
        engine.ask("sql alter table " + table + " set tblproperties ('write.delete.mode' = '" + deletes + "')");
        engine.ask("sql delete from " + table + " where service_name = 'deleted'");
        engine.ask("sql call openwit.system.expire_snapshots('" + table + "', timestamp '2200-01-01 00:00:00')");
        sent.of(signal).removeIf(row -> "deleted".equals(row.get("service_name")));
        assertThat(engine.ask("sql select count(*) from " + table + ".snapshots")).containsExactly("1");
        assertThat(lake.files(signal)).as("one for each partition").hasSize(5);

        Telemetry telemetry = new Telemetry(RunningStorage.CLOCKS, OpenTelemetry.noop());
        new SteppedPublisher(lake.open("s2", telemetry)).publish(deleted);
        sent.publish(signal, "acme", "later", "2026-01-01T15:00:00Z");
        lake.commit();

        returnsEveryValue(signal);
    }
}
