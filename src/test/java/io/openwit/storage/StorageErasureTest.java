package io.openwit.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.openwit.base.erase.Erasures;
import io.openwit.base.model.BatchId;
import io.openwit.base.model.Errands;
import io.openwit.base.model.TenantId;
import io.openwit.follower.handoff.TestClocks;
import io.openwit.simulation.SimulatedDisk;
import io.openwit.storage.SteppedStore.Rows;
import io.openwit.storage.files.KnownBatches;
import io.openwit.storage.files.LandedBatch;
import io.openwit.storage.files.LandedFile;
import io.openwit.storage.files.StoredTenant;
import io.openwit.storage.receive.Lander;
import io.openwit.storage.sql.NeededTimes;
import io.openwit.storage.sql.QueryFailedException;
import io.openwit.storage.sql.Snapshot;
import io.openwit.storage.sql.Visible;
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
    private final Errands lander;
    private final Errands keeper;
    private final StorageErasure erasure;

    StorageErasureTest() throws IOException {
        process = new SteppedStore(disk, RunningStorage.eager(SteppedStore.ROOT), clocks, 1);
        lander = new Errands("lander", process.lander);
        keeper = new Errands("keeper", process.keeper);
        erasure = new StorageErasure(new StoredTenant(process.store, new TenantId("acme")), lander, keeper);
    }

    @Test
    void aRunningQueryKeepsItsRowsAndTheErasureWaitsForIt() throws Exception {
        store(ACME, OTHER);

        try (Snapshot running = process.snapshot(NeededTimes.ALL, Visible.ALL)) {
            assertThat(erase()).get().asString().contains("no query reads them");
            assertThat(process.bodies(running)).containsExactlyInAnyOrder("1-0", "3-0");
            assertThat(process.bodies()).containsExactly("3-0");
        }

        assertThat(erase()).isEmpty();
        assertThat(files()).noneMatch(file -> file.contains("tenant=acme/"));
    }

    @Test
    void theErasureWaitsForAQueryThatReadsACopyOfLandedRows() throws Exception {
        process.land(ACME);

        try (Snapshot _ = process.snapshot(NeededTimes.ALL, Visible.ALL)) {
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
        process.land(MORE);
        LandedBatch poison = process.store.catalogue.oldestClosed().orElseThrow().batches().getFirst();
        process.store.quarantine.keep(poison, ByteBuffer.allocate(8), "it cannot be converted");
        assertThat(process.telemetry.metrics().storageGaps.get()).isEqualTo(2);

        assertThat(erase()).isEmpty();

        assertThat(disk.list(process.store.layout.quarantine()))
                .hasSize(2).allMatch(name -> name.startsWith("acme-2."));
        assertThat(process.alarms()).containsOnlyKeys("storage-parquet-damaged");
        assertThat(process.store.quarantine.ofUnknownTenants()).isEmpty();
    }

    @Test
    void aDamagedLandingFileStaysAndKeepsOnlyTheGapOfTheOtherTenant() throws Exception {
        process.lander.offer(ACME.from("n1"), _ -> {});
        process.land(OTHER);
        LandedFile landing = process.store.catalogue.oldestClosed().orElseThrow();
        for (LandedBatch batch : landing.batches()) {
            disk.flip(landing.file(), batch.offset() + batch.metadataBytes() + batch.sealedBytes(), 1);
        }

        assertThat(erase()).isEmpty();

        assertThat(process.store.quarantine.ofUnknownTenants()).singleElement().asString().endsWith(".land");
        assertThat(process.store.gaps.alarmFor(partition -> partition.tenant().value().equals("acme"))).isEmpty();
        assertThat(process.store.gaps.alarmFor(_ -> true)).isPresent();
    }

    @Test
    void theTenantsFilesMakeRoomForTheConversionOnAFullDisk() throws Exception {
        store(new Rows(1, "acme", SealedLogs.MIDNIGHT, 5_000));
        process.land(OTHER);
        disk.capacity(1L << 40);
        disk.capacity((1L << 40) - disk.usableBytes(SteppedStore.ROOT));
        assertThat(process.converter.step()).isFalse();

        assertThat(erase()).isEmpty();

        assertThat(process.bodies()).containsExactly("3-0");
    }

    @Test
    void newRowsOfANodeThatWasSetBackBelowTheCutAreStored() throws Exception {
        Erasures erasures = new Erasures(disk, SteppedStore.ROOT.resolveSibling("erasures"), clocks, process.telemetry);
        process.lander.obey(erasures);
        store(ACME);
        BatchId cut = BatchId.parse("n1-0000000a-7-1");
        erasures.order(new Erasures.Order(
                new TenantId("acme"), "", "test", List.of(cut), Set.of(cut.node()), false, Set.of()));
        assertThat(erase()).isEmpty();
        Lander.Verdict dropped = new Lander.Stored(KnownBatches.Copy.ERASED);

        assertThat(process.land(new Rows(4, "acme", SealedLogs.MIDNIGHT, 1).from("n1"))).isEqualTo(dropped);
        assertThat(process.land(new Rows(5, "acme", SealedLogs.MIDNIGHT, 1).handedOffBy("n1", 7))).isEqualTo(dropped);
        assertThat(process.land(ACME.handedOffBy("n1", 8))).isEqualTo(dropped);
        process.land(new Rows(6, "acme", SealedLogs.MIDNIGHT, 1).handedOffBy("n1", 8));
        process.land(new Rows(7, "acme", SealedLogs.MIDNIGHT, 1).handedOffBy("n1", 8));

        assertThat(process.bodies()).containsExactlyInAnyOrder("6-0", "7-0");
    }

    @Test
    void anOrderIsRefusedIfALaterBatchHasLandedOrStorageHasRestartedSinceThePlan() throws Exception {
        Path directory = SteppedStore.ROOT.resolveSibling("erasures");
        Erasures erasures = new Erasures(disk, directory, clocks, process.telemetry);
        process.lander.obey(erasures);
        TenantId acme = new TenantId("acme");
        String watch = erasures.watch(acme);
        store(ACME, new Rows(5, "acme", SealedLogs.MIDNIGHT, 1), new Rows(6, "other", SealedLogs.MIDNIGHT, 1));
        clocks.advanceMillis(1);
        Erasures restarted = new Erasures(disk, directory, clocks, process.telemetry);
        restarted.watch(acme);

        assertThatThrownBy(() -> erasures.order(orderAt(4), watch)).hasMessageContaining("has later rows");
        assertThatThrownBy(() -> restarted.order(orderAt(5), watch)).hasMessageContaining("restarted");
        assertThat(erasures.find(acme)).isEmpty();
        assertThat(erasures.order(orderAt(5), watch).tenant()).isEqualTo(acme);
    }

    private static Erasures.Order orderAt(int sequence) {
        BatchId cut = BatchId.parse("n1-5e0f93aa-3-" + sequence);
        return new Erasures.Order(new TenantId("acme"), "", "test", List.of(cut), Set.of(cut.node()), false, Set.of());
    }

    private void store(Rows... batches) {
        List.of(batches).forEach(process::land);
        SteppedStore.drain(process.converter);
    }

    /// @return what the erasure still waits for after some rounds of all threads
    private Optional<String> erase() throws IOException {
        Optional<String> wait = Optional.of("");
        for (int round = 0; round < 10 && wait.isPresent(); round++) {
            List.of(lander, process.converter, keeper).forEach(SteppedStore::drain);
            wait = erasure.advance();
            clocks.advanceMillis(1_000);
        }
        return wait;
    }

    private List<String> files() throws IOException {
        return SteppedStore.files(disk, SteppedStore.ROOT).stream().map(Path::toString).toList();
    }
}
