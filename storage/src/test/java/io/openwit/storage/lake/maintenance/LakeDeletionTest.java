package io.openwit.storage.lake.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.openwit.model.NodeId;
import io.openwit.model.Signal;
import io.openwit.objects.ObjectUploadBody;
import io.openwit.objects.ObjectUrl;
import io.openwit.storage.lake.TestLake;
import io.openwit.storage.lake.ledger.LakeFile;
import io.openwit.storage.lake.ledger.LakeLedger;
import io.openwit.storage.lake.ledger.LakePartition;
import io.openwit.storage.lake.ledger.OutdatedLedgerException;
import io.openwit.storage.lake.maintenance.KeptLake.Maintainer;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.DataFiles;
import org.apache.iceberg.GenericStatisticsFile;
import org.apache.iceberg.TableProperties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// Expiry of snapshots, and orphans.
@Tag(Effort.WIDE)
class LakeDeletionTest {
    private static final Duration EXPIRED = SnapshotExpiry.KEEP.plusHours(1);
    private static final Duration ORPHANED = OrphanCleanup.MIN_AGE.plusHours(1);

    @TempDir
    Path dir;

    private KeptLake lake;
    private Maintainer node;

    @BeforeEach
    void open() throws Exception {
        lake = new KeptLake(dir);
        node = lake.maintainer();
    }

    @AfterEach
    void close() throws IOException {
        lake.close();
    }

    /// Leaves two snapshots, and two replaced files that only the first has.
    private List<DataFile> mergeTwo() throws IOException {
        lake.add(2);
        List<DataFile> sources = lake.files();
        lake.pass(SmallFileMerger.QUIET.plusMinutes(10));
        node.merge();
        return sources;
    }

    @Test
    void expiryDeletesWhatOnlySnapshotsOlderThanSixHoursName() throws IOException {
        mergeTwo();
        node.expire();
        assertThat(lake.objects(".parquet")).hasSize(3);
        lake.pass(EXPIRED);

        node.expire();

        assertThat(lake.table().snapshots()).hasSize(1);
        assertThat(lake.objects(".parquet")).hasSize(1);
        assertThat(lake.objects(".avro"))
                .hasSize(1 + lake.table().currentSnapshot().allManifests(lake.table().io()).size());
        assertThat(lake.bodies()).containsExactlyInAnyOrderElementsOf(lake.published);
        lake.assertHintIsCurrent();
    }

    @Test
    void oldSnapshotStaysForSixHoursAfterItsReplacement() throws IOException {
        mergeTwo();
        long replaced = lake.table().currentSnapshot().timestampMillis();
        lake.pass(Duration.between(node.upkeep.now(), Instant.ofEpochMilli(replaced).plus(SnapshotExpiry.KEEP))
                .minusMillis(1));

        node.expire();

        assertThat(lake.table().snapshots()).hasSize(2);
    }

    enum Need {
        TAG,
        BRANCH,
        LEDGER,
        ADDED_AGAIN,
        NO_GC
    }

    @ParameterizedTest
    @EnumSource
    void replacedFileThatIsStillNeededIsNeverDeleted(Need need) throws IOException {
        DataFile source = mergeTwo().getFirst();
        long first = lake.table().currentSnapshot().parentId();
        switch (need) {
            case TAG -> lake.table().manageSnapshots().createTag("audit", first).commit();
            case BRANCH -> lake.table().manageSnapshots().createBranch("audit", first).commit();
            case LEDGER -> lake.test.lake.ledger().publish(new LakeLedger.Publication(
                    new NodeId("s9"), 0, Set.of(), Map.of(), List.of(new LakeFile(
                            new LakePartition(Signal.LOGS, lake.today, 0), ObjectUrl.parse(source.location()), 1, 1,
                            Map.of()))));
            case ADDED_AGAIN -> lake.table().newAppend().appendFile(DataFiles.builder(lake.table().spec()).copy(source)
                    .withPath(source.location().replace("file:///", "file:/")).build()).commit();
            case NO_GC -> lake.table().updateProperties().set(TableProperties.GC_ENABLED, "false").commit();
        }
        lake.age(ORPHANED);

        node.expire();
        node.deleteOrphans();

        assertThat(KeptLake.pathOf(source.location())).exists();
    }

    @Test
    void filesOfAnExpiryWhoseAnswerIsLostGoAsOrphans() throws IOException {
        mergeTwo();
        lake.age(ORPHANED);
        node.once("after commit", () -> {
            throw new IllegalStateException("lost");
        });
        assertThatThrownBy(node::expire).hasMessageContaining("lost");

        node.deleteOrphans();

        assertThat(lake.objects(".parquet")).hasSize(1);
        assertThat(lake.bodies()).containsExactlyInAnyOrderElementsOf(lake.published);
    }

    @Test
    void noOrphanIsDeletedWhileAnotherInstallationWritesToTheLake() throws IOException {
        mergeTwo();
        Path ofOther = stray("data/other.parquet");
        lake.age(ORPHANED);
        Files.writeString(lake.logs.resolveSibling("committer"), "s2.5e0f93aa shared");

        assertThatThrownBy(node::deleteOrphans).hasMessageContaining("another installation");

        assertThat(ofOther).exists();
    }

    @Test
    void twoMaintainersExpireTheSameSnapshots() throws IOException {
        mergeTwo();
        lake.pass(EXPIRED);
        node.once("before commit", () -> lake.maintainer().expire());

        node.expire();

        assertThat(lake.objects(".parquet")).hasSize(1);
        assertThat(lake.bodies()).containsExactlyInAnyOrderElementsOf(lake.published);
    }

    private Path stray(String name) throws IOException {
        Path file = lake.logs.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, "x");
    }

    @Test
    void onlyOldObjectsThatNothingNamesAreOrphans() throws IOException {
        lake.add(1);
        lake.table().newRowDelta().addDeletes(lake.deletesFor(lake.files().getFirst(), false)).commit();
        lake.table().updateStatistics().setStatistics(new GenericStatisticsFile(
                lake.table().currentSnapshot().snapshotId(), stray("metadata/a.stats").toString(), 1, 1, List.of()))
                .commit();
        lake.publish("acme", lake.today);
        stray("notes.txt");
        stray("data-of-others/a.parquet");
        List<Path> kept = new ArrayList<>(lake.objects(""));
        stray("data/lost.parquet");
        stray("data/elsewhere/" + ObjectUrl.parse(lake.files().getFirst().location()).name());
        stray("metadata/lost-m0.avro");
        lake.age(Duration.ofHours(2));
        kept.add(stray("data/young.parquet"));
        lake.age(OrphanCleanup.MIN_AGE.minusHours(1));

        node.deleteOrphans();

        assertThat(lake.objects("")).containsExactlyInAnyOrderElementsOf(kept);
        assertThat(node.metrics.deletedObjects.labelValues("logs", "orphans").get()).isEqualTo(3);
    }

    @Test
    void objectThatIsCommittedDuringTheListingStays() throws IOException {
        lake.add(1);
        DataFile late = lake.copyOf(lake.files().getFirst(), "late.parquet");
        lake.age(ORPHANED);
        node.once("after list .*/data", () -> lake.table().newAppend().appendFile(late).commit());

        node.deleteOrphans();

        assertThat(KeptLake.pathOf(late.location())).exists();
    }

    @Test
    void clockThatIsDaysAheadMakesNoOrphans() throws IOException {
        lake.add(1);
        Path upload = stray("data/upload.parquet");
        lake.pass(ORPHANED);

        node.deleteOrphans();

        assertThat(upload).exists();
    }

    @Test
    void searchForOrphansReadsTheClockOfABucket() throws Exception {
        try (TestLake bucket = TestLake.inBucket()) {
            bucket.commit();
            ObjectUrl upload = bucket.config.directoryOf(Signal.LOGS).resolve("data/upload.parquet");
            bucket.lake.objects().put(upload, ObjectUploadBody.of(new byte[1]));
            lake.pass(ORPHANED);

            new OrphanCleanup(new LakeMaintenanceContext(bucket.lake, node.store, new Random(1), () -> false),
                    Signal.LOGS)
                    .delete();

            assertThat(bucket.lake.objects().size(upload)).isPresent();
        }
    }

    @Test
    void manifestThatCannotBeReadStopsAllDeleting() throws IOException {
        lake.add(1);
        lake.age(ORPHANED);
        Files.delete(lake.objects("-m0.avro").getFirst());

        assertThatThrownBy(node::deleteOrphans).isInstanceOf(IOException.class);

        assertThat(lake.objects(".parquet")).hasSize(1);
    }

    @Test
    void everyMissingFileIsFoundAmongMoreObjectsThanOneFilterHolds() throws IOException {
        List<String> existing = new ArrayList<>();
        for (int n = 0; n < 200; n++) {
            existing.add(ObjectUrl.of(stray("data/file-" + n)).toString());
        }
        ObjectUrl table = ObjectUrl.of(lake.logs);
        MissingFileCheck files = new MissingFileCheck(node.upkeep, table, List.of(table.resolve("data")), 50);

        files.run(check -> {
            for (String location : existing) {
                check.check("manifest", location);
            }
        });

        assertThat(node.count("size .*/file-.*")).as("requests for listed files").isLessThan(75);
        for (int n = 0; n < 20; n++) {
            String missing = table.resolve("data").resolve("missing-" + n).toString();
            assertThatThrownBy(() -> files.run(check -> check.check("manifest", missing)))
                    .hasMessageContaining(missing + ", which does not exist");
        }
    }

    @Test
    void sweepDeletesWhenItHoldsItsLimitOfOffers() throws IOException {
        lake.add(1);
        UnreferencedObjectSweep sweep =
                new UnreferencedObjectSweep(node.upkeep, node.upkeep.load(Signal.LOGS), "orphans");
        node.once("before delete .*", () -> {
            throw new IOException("the first deletion");
        });
        for (int n = 1; n < UnreferencedObjectSweep.MAX_OFFERS; n++) {
            sweep.offer(sweep.roots().getFirst().resolve("object-" + n));
        }

        assertThatThrownBy(() -> sweep.offer(sweep.roots().getFirst().resolve("last")))
                .hasMessage("the first deletion");
    }

    @ParameterizedTest
    @CsvSource({"true,true", "true,false", "false,true", "false,false"})
    void nothingIsDeletedIfTheLakeIsSetBackJustBefore(boolean isExpiry, boolean isFlag) throws IOException {
        mergeTwo();
        stray("data/lost.parquet");
        lake.age(ORPHANED);
        // The sweep has loaded the table, and reads its references.
        String current = ObjectUrl.parse(lake.table().currentSnapshot().manifestListLocation()).name();
        node.once(isExpiry ? "after readAll .*-m0.avro" : "after list .*/metadata", () -> node.once(
                "after readAll .*" + current, () -> {
                    if (isFlag) {
                        lake.test.lake.ledger().noteOutdated("made by the test");
                    } else {
                        lake.setCatalogBack();
                    }
                }));

        assertThatThrownBy(isExpiry ? node::expire : node::deleteOrphans).isInstanceOf(OutdatedLedgerException.class);

        assertThat(node.count("delete .*/(data|metadata)/.*")).isZero();
    }
}
