package io.openwit.storage.lake.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.openwit.model.NodeId;
import io.openwit.model.Signal;
import io.openwit.objects.ObjectStore;
import io.openwit.objects.ObjectUrl;
import io.openwit.postgres.SharedPostgres;
import io.openwit.storage.RawPut;
import io.openwit.storage.RunningStorage;
import io.openwit.storage.SealedLogs;
import io.openwit.storage.SteppedStore;
import io.openwit.storage.files.StagedBatchLocation;
import io.openwit.storage.files.StagingFileAppender.Arrival;
import io.openwit.storage.lake.Lake;
import io.openwit.storage.lake.TestLake;
import io.openwit.storage.lake.ledger.LedgerRepair;
import io.openwit.storage.lake.ledger.OutdatedLedgerException;
import io.openwit.storage.lake.ledger.PostgresLakeLedger;
import io.openwit.storage.sql.ForeignParquetBatchIdReader;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.DataFiles;
import org.apache.iceberg.HasTableOperations;
import org.apache.iceberg.Table;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Postgres is replaced by an older copy of itself while the storage nodes run.
@Tag(Effort.WIDE)
class RepairTest {
    private static final int ROWS = 10;
    private static final Duration LIMIT = Duration.ofMinutes(2);

    @TempDir
    Path dir;

    private TestLake lake;
    private RunningStorage first;
    private RunningStorage second;

    @BeforeEach
    void start() throws Exception {
        lake = TestLake.inDirectory(dir.resolve("lake"));
        first = lake.storage("s1", RunningStorage.eager(dir.resolve("s1")));
        second = lake.storage("s2", RunningStorage.eager(dir.resolve("s2")));
    }

    @AfterEach
    void stop() throws IOException {
        first.close();
        second.close();
        lake.close();
    }

    @Test
    void everyNodeStopsAndAfterTheRepairEachRowIsInTheTableOnce() throws Exception {
        publish(first, 1);
        lake.commit();
        publish(first, 2);
        String backup = backUp();
        publish(first, 3);
        lake.commit();
        publish(first, 4);

        restore(backup);

        assertThat(alarmsAfterRound(first).get("lake-set-back")).contains("lacks upload 4 of s1");
        assertThat(alarmsAfterRound(second)).containsKey("lake-set-back");
        LakeRepair.Result result = repair(lake.lake);
        assertThat(result.changes().orElseThrow().registered()).containsExactly(Signal.LOGS);
        assertThat(result.lostFiles()).isEqualTo(1);
        assertThat(result.restoreFrom()).contains(Instant.EPOCH.plusNanos(SealedLogs.MIDNIGHT).minusSeconds(3600));
        assertThat(alarmsAfterRound(first)).isEmpty();
        assertThat(rows()).isEqualTo(3 * ROWS);
        assertThat(repair(lake.lake)).isEqualTo(new LakeRepair.Result(Optional.empty(), 1, result.restoreFrom()));

        publish(second, 1, 2, 3, 4);
        publish(first, 5);
        assertThat(rows()).isEqualTo(5 * ROWS);
        assertThat(repair(lake.lake).restoreFrom()).isEmpty();
    }

    @Test
    void lostPublishesAreCountedOnceAmongTenTimesMoreFilesThanTheSearchHolds() throws Exception {
        for (int batch = 0; batch < 20; batch++) {
            publish(first, batch);
        }
        lake.commit();
        // Without claims, a file of the table that the search overlooks counts as lost too.
        lake.database.changeAndAsk(
                connection -> connection.createStatement().execute("delete from openwit_lake_claims"));
        Path known = RunningStorage.files(dir.resolve("lake"), ".parquet").getFirst();
        for (int copy = 0; copy < 30; copy++) {
            Files.copy(known, known.resolveSibling("lost" + copy + ".parquet"));
        }
        UncommittedUploadFinder lost = new UncommittedUploadFinder(lake.lake, Instant.MAX, 2);

        lost.search(Signal.LOGS);

        assertThat(lost.files()).isEqualTo(30);
    }

    @Test
    void filesThatOnlyTheRestoredLedgerListsAreCommitted() throws Exception {
        publish(first, 1);
        lake.commit();
        publish(first, 2);
        String backup = backUp();
        publish(first, 3);

        restore(backup);
        alarmsAfterRound(first);

        assertThat(repair(lake.lake).changes().orElseThrow().keptFiles()).isEqualTo(1);
        assertThat(rows()).isEqualTo(2 * ROWS);
    }

    @Test
    void anEmptiedDatabaseGetsItsTablesBack() throws Exception {
        publish(first, 1, 2);
        lake.commit();

        restore("template0");

        await().atMost(LIMIT).untilAsserted(
                () -> assertThatThrownBy(lake::commit).isInstanceOf(OutdatedLedgerException.class));
        LakeRepair.Result result = repair(lake.lake);
        assertThat(result.changes().orElseThrow().registered()).containsExactly(Signal.values());
        assertThat(result.restoreFrom()).isEmpty();
        publish(first, 1, 2, 3);
        assertThat(rows()).isEqualTo(3 * ROWS);
    }

    @Test
    void aCatalogWhoseMetadataIsDeletedCountsAsSetBack() throws Exception {
        publish(first, 1);
        lake.commit();
        String old = metadataOfLogs();
        String backup = backUp();
        publish(first, 2);
        lake.commit();
        lake.lake.objects().delete(ObjectUrl.parse(old));

        restore(backup);

        assertThatThrownBy(lake::commit).isInstanceOf(OutdatedLedgerException.class);
        repair(lake.lake);
        assertThat(rows()).isEqualTo(2 * ROWS);
    }

    /// The catalog keeps its state, as one behind REST does.
    @Test
    void publishesUnderNumbersThatTheTableHasHadAreNeitherSkippedNorDoubled() throws Exception {
        lake.commit();
        String backup = backUp();
        publish(first, 1);
        publish(first, 2);
        lake.commit();
        String newest = metadataOfLogs();
        restore(backup);
        lake.database.changeAndAsk(connection -> connection.createStatement().executeUpdate(
                "update iceberg_tables set metadata_location = '" + newest + "' where table_name = 'logs'"));

        publish(second, 3);
        publish(second, 4);
        publish(second, 2);

        assertThatThrownBy(lake::commit).isInstanceOf(OutdatedLedgerException.class)
                .hasMessageContaining("another upload");
        assertThat(repair(lake.lake).restoreFrom()).isEmpty();
        assertThat(rows()).isEqualTo(4 * ROWS);
    }

    @Test
    void aFileOfAnotherEngineKeepsTheClaimsOfTheBatchesThatItHas() throws Exception {
        publish(first, 1, 2);
        lake.commit();
        rewriteWithout("n1-5e0f93aa-3-2");
        lake.lake.ledger().noteOutdated("a test says so");

        repair(lake.lake);

        assertThat(first.missing(StagedBatchLocation.dayOf(SealedLogs.MIDNIGHT), "n1-5e0f93aa-3-1", "n1-5e0f93aa-3-2"))
                .containsExactly("n1-5e0f93aa-3-2");
        publish(first, 1, 2);
        assertThat(rows()).isEqualTo(2 * ROWS);
    }

    @Test
    @Tag("nightly")
    void aRepairThatFailsAtAnyCallToTheWarehouseOnlyHasToRunAgain() throws Exception {
        publish(first, 1);
        String backup = backUp();
        lake.commit();
        publish(first, 2);
        lake.commit();
        restore(backup);
        alarmsAfterRound(first);

        int failures = 0;
        while (failsAtCall(failures)) {
            failures++;
        }

        assertThat(failures).isGreaterThan(10);
        publish(first, 1, 2, 3);
        assertThat(rows()).isEqualTo(3 * ROWS);
    }

    @Test
    void aRepairEndsWhenALaterOneHasBegun() throws Exception {
        PostgresLakeLedger ledger = lake.lake.postgres();
        LedgerRepair earlier = LedgerRepair.begin(ledger, "one");
        var _ = LedgerRepair.begin(ledger, "two");

        assertThatThrownBy(earlier::finish).hasMessageContaining("another repair has begun");
        assertThatThrownBy(lake::commit).isInstanceOf(OutdatedLedgerException.class);
    }

    /// All later calls fail too, as if the process had ended.
    private boolean failsAtCall(int number) throws IOException {
        AtomicInteger left = new AtomicInteger(number);
        ObjectStore failing = (ObjectStore) java.lang.reflect.Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ObjectStore.class}, (_, method, arguments) -> {
                    if (left.getAndDecrement() <= 0) {
                        // No IOException, because Iceberg would wait and try again.
                        throw new Killed();
                    }
                    try {
                        return method.invoke(lake.lake.objects(), arguments);
                    } catch (java.lang.reflect.InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
        try {
            repair(Lake.open(new NodeId("s3"), lake.config, failing, lake.database, RunningStorage.CLOCKS));
            return false;
        } catch (Killed | IOException e) {
            assertThat(left).as(e.toString()).hasNegativeValue();
            return true;
        }
    }

    private static final class Killed extends Error {
        private static final long serialVersionUID = 1;
    }

    private void rewriteWithout(String batch) throws Exception {
        List<DataFile> sources = lake.files(Signal.LOGS);
        Path target = dir.resolve("lake/foreign.parquet");
        try (Connection engine = DriverManager.getConnection("jdbc:duckdb:")) {
            engine.createStatement().execute("""
                    copy (from read_parquet('%s/lake/openwit/logs/data/**/*.parquet', hive_partitioning = false)
                          where batch_id <> '%s') to '%s'""".formatted(dir, batch, target));
        }
        Table table = lake.lake.tables().load(Signal.LOGS).iceberg();
        var rewrite = table.newOverwrite().addFile(DataFiles.builder(table.spec())
                .withPath(ObjectUrl.of(target).toString())
                .withPartition(sources.getFirst().partition())
                .withFileSizeInBytes(Files.size(target))
                .withRecordCount(ROWS)
                .build());
        sources.forEach(rewrite::deleteFile);
        rewrite.commit();
    }

    private String metadataOfLogs() throws IOException {
        return ((HasTableOperations) lake.lake.tables().load(Signal.LOGS).iceberg())
                .operations().current().metadataFileLocation();
    }

    private String backUp() throws SQLException {
        String copy = SharedPostgres.backUp(lake.postgres);
        awaitConnections();
        return copy;
    }

    private void restore(String copy) throws SQLException {
        SharedPostgres.restore(lake.postgres, copy);
        awaitConnections();
    }

    /// The pool drops its connections when the tables are prepared again after a failure.
    private void awaitConnections() {
        assertThatThrownBy(() -> lake.database.changeAndAsk(connection -> connection.createStatement().execute("fail")))
                .isInstanceOf(IOException.class);
        await().atMost(LIMIT).pollDelay(Duration.ZERO).ignoreExceptions().untilAsserted(lake.database::prepare);
    }

    private LakeRepair.Result repair(Lake through) throws IOException {
        ForeignParquetBatchIdReader batches = new ForeignParquetBatchIdReader(first.node.store().layout.temporary());
        return new LakeRepair(through, batches, Runnable::run, RunningStorage.CLOCKS).run();
    }

    private long rows() throws IOException {
        lake.commit();
        return lake.rows(Signal.LOGS);
    }

    private static Map<String, String> alarmsAfterRound(RunningStorage storage) {
        storage.node.lakeWatch().orElseThrow().round();
        return storage.telemetry.alarms().standing();
    }

    private static void publish(RunningStorage storage, int... batches) {
        for (int batch : batches) {
            Arrival arrival = new SteppedStore.Rows(batch, "acme", SealedLogs.MIDNIGHT, ROWS).from("n1");
            try (RawPut put = storage.put().schema(Signal.LOGS)) {
                put.batch(new String(arrival.json(), StandardCharsets.UTF_8), arrival.sealed());
                assertThat(put.finish().isOk()).isTrue();
            }
        }
        storage.convertAll();
    }
}
