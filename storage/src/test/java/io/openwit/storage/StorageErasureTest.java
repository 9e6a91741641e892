package io.openwit.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.openwit.erase.ErasureRunner;
import io.openwit.model.BatchId;
import io.openwit.model.TenantId;
import io.openwit.simulation.SimulatedDisk;
import io.openwit.stepper.TaskMailbox;
import io.openwit.storage.SteppedStore.Rows;
import io.openwit.storage.files.StagedBatchLocation;
import io.openwit.storage.files.StagingFileSnapshot;
import io.openwit.storage.files.StoredBatchIndex;
import io.openwit.storage.files.TenantStorageFiles;
import io.openwit.storage.receive.StagingWriter;
import io.openwit.storage.sql.LocalQueryInputFiles;
import io.openwit.storage.sql.QueryFailedException;
import io.openwit.storage.sql.QueryTimeRange;
import io.openwit.storage.sql.VisibleTenants;
import io.openwit.testing.TestClocks;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// An erasure meets queries, damage and a full disk.
class StorageErasureTest {
    private static final Rows ACME = new Rows(1, "acme", SealedLogs.MIDNIGHT, 1);
    private static final Rows MORE = new Rows(2, "acme", SealedLogs.MIDNIGHT, 1);
    private static final Rows OTHER = new Rows(3, "acme-2", SealedLogs.MIDNIGHT, 1);

    private final SimulatedDisk disk = new SimulatedDisk(1);
    private final TestClocks clocks = new TestClocks(SealedLogs.MIDNIGHT);
    private final SteppedStore process;
    private final TaskMailbox stagingWriter;
    private final TaskMailbox keeper;
    private final StorageErasure erasure;

    StorageErasureTest() throws IOException {
        process = new SteppedStore(disk, RunningStorage.eager(SteppedStore.ROOT), clocks, 1);
        stagingWriter = new TaskMailbox("lander", process.stagingWriter);
        keeper = new TaskMailbox("keeper", process.housekeeper);
        erasure =
                new StorageErasure(new TenantStorageFiles(process.store, new TenantId("acme")), stagingWriter, keeper,
                        Optional.empty());
    }

    @Test
    void aRunningQueryKeepsItsRowsAndTheErasureWaitsForIt() throws Exception {
        store(ACME, OTHER);

        try (LocalQueryInputFiles running = process.snapshot(QueryTimeRange.ALL, VisibleTenants.ALL)) {
            assertThat(erase()).get().asString().contains("no query reads them");
            assertThat(process.bodies(running)).containsExactlyInAnyOrder("1-0", "3-0");
            assertThat(process.bodies()).containsExactly("3-0");
        }

        assertThat(erase()).isEmpty();
        assertThat(files()).noneMatch(file -> file.contains("tenant=acme/"));
    }

    @Test
    void theErasureWaitsForAQueryThatReadsACopyOfStagedRows() throws Exception {
        process.stage(ACME);

        try (LocalQueryInputFiles _ = process.snapshot(QueryTimeRange.ALL, VisibleTenants.ALL)) {
            assertThat(erase()).isPresent();
        }

        assertThat(erase()).isEmpty();
        assertThat(files()).noneMatch(file -> file.endsWith(".parquet") || file.endsWith(".land"));
    }

    @Test
    void theTenantsGapsAndQuarantinedFilesGoWithTheirAlarmsAndThoseOfOthersStay() throws Exception {
        store(ACME, OTHER);
        for (Path file : SteppedStore.files(disk, process.store.layout.parquet())) {
            disk.flip(file, 40, 1);
        }
        assertThatThrownBy(process::bodies).isInstanceOf(QueryFailedException.class);
        process.scrubAll(clocks);
        process.stage(MORE);
        StagedBatchLocation poison = process.store.catalogue.oldestClosed().orElseThrow().batches().getFirst();
        process.store.quarantine.keep(poison, ByteBuffer.allocate(8), "it cannot be converted");
        assertThat(process.telemetry.metrics().storageGaps.get()).isEqualTo(2);

        assertThat(erase()).isEmpty();

        assertThat(disk.list(process.store.layout.quarantine()))
                .hasSize(2).allMatch(name -> name.startsWith("acme-2."));
        assertThat(process.alarms()).containsOnlyKeys("storage-parquet-damaged");
        assertThat(process.store.quarantine.ofUnknownTenants()).isEmpty();
    }

    @Test
    void aDamagedStagingFileStaysAndKeepsOnlyTheGapOfTheOtherTenant() throws Exception {
        process.stagingWriter.offer(ACME.from("n1"), _ -> {});
        process.stage(OTHER);
        StagingFileSnapshot staging = process.store.catalogue.oldestClosed().orElseThrow();
        for (StagedBatchLocation batch : staging.batches()) {
            disk.flip(staging.file(), batch.offset() + batch.metadataBytes() + batch.sealedBytes(), 1);
        }

        assertThat(erase()).isEmpty();

        assertThat(process.store.quarantine.ofUnknownTenants()).singleElement().asString().endsWith(".land");
        assertThat(process.store.gaps.alarmFor(partition -> partition.tenant().value().equals("acme"))).isEmpty();
        assertThat(process.store.gaps.alarmFor(_ -> true)).isPresent();
    }

    @Test
    void theTenantsFilesMakeRoomForTheConversionOnAFullDisk() throws Exception {
        store(new Rows(1, "acme", SealedLogs.MIDNIGHT, 5_000));
        process.stage(OTHER);
        disk.capacity(1L << 40);
        disk.capacity((1L << 40) - disk.usableBytes(SteppedStore.ROOT));
        assertThat(process.converter.step()).isFalse();

        assertThat(erase()).isEmpty();

        assertThat(process.bodies()).containsExactly("3-0");
    }

    @Test
    void newRowsOfANodeThatWasSetBackBelowTheCutAreStored() throws Exception {
        ErasureRunner erasures =
                new ErasureRunner(disk, SteppedStore.ROOT.resolveSibling("erasures"), clocks, process.telemetry);
        process.stagingWriter.setErasures(erasures);
        store(ACME);
        BatchId cut = BatchId.parse("n1-0000000a-7-1");
        erasures.order(new ErasureRunner.Order(
                new TenantId("acme"), "", "test", List.of(cut), Set.of(cut.node()), false, Set.of()));
        assertThat(erase()).isEmpty();
        StagingWriter.Verdict dropped = new StagingWriter.Stored(StoredBatchIndex.Copy.ERASED);

        assertThat(process.stage(new Rows(4, "acme", SealedLogs.MIDNIGHT, 1).from("n1"))).isEqualTo(dropped);
        assertThat(process.stage(new Rows(5, "acme", SealedLogs.MIDNIGHT, 1).handedOffBy("n1", 7))).isEqualTo(dropped);
        assertThat(process.stage(ACME.handedOffBy("n1", 8))).isEqualTo(dropped);
        process.stage(new Rows(6, "acme", SealedLogs.MIDNIGHT, 1).handedOffBy("n1", 8));
        process.stage(new Rows(7, "acme", SealedLogs.MIDNIGHT, 1).handedOffBy("n1", 8));

        assertThat(process.bodies()).containsExactlyInAnyOrder("6-0", "7-0");
    }

    @Test
    void anOrderIsRefusedIfALaterBatchHasStagedOrStorageHasRestartedSinceThePlan() throws Exception {
        Path directory = SteppedStore.ROOT.resolveSibling("erasures");
        ErasureRunner erasures = new ErasureRunner(disk, directory, clocks, process.telemetry);
        process.stagingWriter.setErasures(erasures);
        TenantId acme = new TenantId("acme");
        String watch = erasures.watch(acme);
        store(ACME, new Rows(5, "acme", SealedLogs.MIDNIGHT, 1), new Rows(6, "other", SealedLogs.MIDNIGHT, 1));
        clocks.advanceMillis(1);
        ErasureRunner restarted = new ErasureRunner(disk, directory, clocks, process.telemetry);
        restarted.watch(acme);

        assertThatThrownBy(() -> erasures.order(orderAt(4), watch)).hasMessageContaining("has later rows");
        assertThatThrownBy(() -> restarted.order(orderAt(5), watch)).hasMessageContaining("restarted");
        assertThat(erasures.find(acme)).isEmpty();
        assertThat(erasures.order(orderAt(5), watch).tenant()).isEqualTo(acme);
    }

    private static ErasureRunner.Order orderAt(int sequence) {
        BatchId cut = BatchId.parse("n1-5e0f93aa-3-" + sequence);
        return new ErasureRunner.Order(new TenantId("acme"), "", "test", List.of(cut), Set.of(cut.node()), false,
                Set.of());
    }

    private void store(Rows... batches) {
        List.of(batches).forEach(process::stage);
        SteppedStore.drain(process.converter);
    }

    /// @return what the erasure still waits for after some rounds of all threads
    private Optional<String> erase() throws IOException {
        Optional<String> wait = Optional.of("");
        for (int round = 0; round < 10 && wait.isPresent(); round++) {
            List.of(stagingWriter, process.converter, keeper).forEach(SteppedStore::drain);
            wait = erasure.advance();
            clocks.advanceMillis(1_000);
        }
        return wait;
    }

    private List<String> files() throws IOException {
        return SteppedStore.files(disk, SteppedStore.ROOT).stream().map(Path::toString).toList();
    }
}
