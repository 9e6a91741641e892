package io.openwit.storage.lake.erase;

import static io.openwit.storage.lake.erase.ErasingStorage.ERASED;
import static io.openwit.storage.lake.erase.ErasingStorage.NEIGHBOUR;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.openwit.disk.FileSystemDisk;
import io.openwit.erase.Eraser;
import io.openwit.erase.ErasureRunner;
import io.openwit.erase.TenantErasureRecord;
import io.openwit.model.BatchId;
import io.openwit.model.NodeId;
import io.openwit.model.RetentionDays;
import io.openwit.model.Signal;
import io.openwit.objects.ObjectUrl;
import io.openwit.stepper.Stepper;
import io.openwit.storage.RunningStorage;
import io.openwit.storage.SealedLogs;
import io.openwit.storage.SteppedStore;
import io.openwit.storage.files.DroppedDays;
import io.openwit.storage.files.StagedBatchLocation;
import io.openwit.storage.lake.LakeTableSchema;
import io.openwit.storage.lake.TestLake;
import io.openwit.storage.lake.ledger.LakeFile;
import io.openwit.storage.lake.ledger.LakePartition;
import io.openwit.storage.lake.ledger.OutdatedLedgerException;
import io.openwit.storage.parquet.OpenedBytes;
import io.openwit.storage.parquet.ParquetFooter;
import io.openwit.storage.sql.ForeignFileRowRemover;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.avro.file.DataFileStream;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.iceberg.AppendFiles;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.DeleteFile;
import org.apache.iceberg.FileFormat;
import org.apache.iceberg.FileMetadata;
import org.apache.iceberg.ManifestFiles;
import org.apache.iceberg.Table;
import org.apache.iceberg.exceptions.CommitFailedException;
import org.apache.iceberg.inmemory.InMemoryOutputFile;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag(Effort.WIDE)
class LakeErasureTest {
    private static final String GONE = ERASED.value();
    private static final long DAY_NANOS = TimeUnit.DAYS.toNanos(1);

    @TempDir
    Path dir;

    private TestLake lake;
    private ErasingStorage first;

    /// The table has one file with the batches 1, 2 and 3, of which 2 is the neighbour's.
    @BeforeEach
    void fill() throws Exception {
        lake = TestLake.inDirectory(dir.resolve("warehouse"));
        first = new ErasingStorage(lake, "s1", dir);
        first.stage("n1", 1, GONE).stage("n1", 2, NEIGHBOUR).stage("n1", 3, GONE).publish();
        lake.commit();
    }

    @AfterEach
    void close() throws IOException {
        first.close();
        lake.close();
    }

    private Table table() throws IOException {
        return lake.lake.tables().load(Signal.LOGS).iceberg();
    }

    private static Path pathOf(DataFile file) {
        return Path.of("/", ObjectUrl.parse(file.location()).key());
    }

    /// The files that have the text, also in compressed form.
    private List<Path> filesWith(String text, String directory) throws IOException {
        List<Path> found = new ArrayList<>();
        for (Path file : RunningStorage.files(dir.resolve(directory), "")) {
            StringBuilder content = new StringBuilder(Files.readString(file, StandardCharsets.ISO_8859_1));
            if (file.toString().endsWith(".parquet")) {
                content.append(OpenedBytes.of(file));
            } else if (file.toString().endsWith(".avro")) {
                try (var records = new DataFileStream<>(Files.newInputStream(file), new GenericDatumReader<>())) {
                    records.forEach(content::append);
                }
            }
            if (content.indexOf(text) >= 0) {
                found.add(file);
            }
        }
        return found;
    }

    private List<Path> dataWithTenant() throws IOException {
        return filesWith(GONE, "warehouse/openwit/logs/data");
    }

    @Test
    void noObjectLedgerRowOrLocalFileKeepsTheTenant() throws Exception {
        DataFile source = lake.files(Signal.LOGS).getFirst();
        // What a merge leaves: an earlier snapshot, and its source.
        Path merged = Files.copy(pathOf(source), pathOf(source).resolveSibling("merged.parquet"));
        table().newRewrite().deleteFile(source).addFile(entryOf(merged)).commit();
        Files.copy(merged, merged.resolveSibling("orphan.parquet"));
        Files.write(merged.resolveSibling(".draft.tmp"), GONE.getBytes(StandardCharsets.UTF_8));
        first.stage("n1", 4, GONE, SealedLogs.MIDNIGHT + DAY_NANOS).stage("n1", 5, "other").publish();
        first.stage("n1", 6, GONE).stage("n1", 7, NEIGHBOUR).stage("gone", 8, GONE);
        assertThat(first.batches()).hasSize(8);
        assertThat(filesWith(GONE, "s1/tmp")).isNotEmpty();
        assertThat(first.eraser.describe(ERASED).orElseThrow())
                .contains("files of the lake that may have its rows: 2", "not yet Parquet: 4");

        first.finish(first.order(7));

        assertThat(filesWith(GONE, "warehouse")).isEmpty();
        assertThat(filesWith(GONE, "s1")).isEmpty();
        assertThat(lake.lake.ledger().above(Signal.LOGS, 0, 100).entries()).isEmpty();
        assertThat(first.eraser.describe(ERASED)).isEmpty();
        assertThat(first.batches()).containsExactly(2, 5, 7);
    }

    private DataFile entryOf(Path file) throws IOException {
        LakePartition partition =
                new LakePartition(Signal.LOGS, StagedBatchLocation.dayOf(SealedLogs.MIDNIGHT),
                        LakeTableSchema.bucketOf(ERASED));
        return lake.lake.tables().load(Signal.LOGS)
                .entryOf(LakeFile.of(partition, ObjectUrl.of(file), ParquetFooter.read(new FileSystemDisk(), file)));
    }

    @Test
    void tenTimesMoreFilesAndOrphansThanTheQueueTakesAreErased() throws Exception {
        Path source = pathOf(lake.files(Signal.LOGS).getFirst());
        AppendFiles append = table().newAppend();
        for (int copy = 0; copy < 10 * ErasingStorage.MAX_QUEUED; copy++) {
            append.appendFile(entryOf(Files.copy(source, source.resolveSibling("live" + copy + ".parquet"))));
            Files.copy(source, source.resolveSibling("orphan" + copy + ".parquet"));
        }
        append.commit();
        LakeTableErasure erasure = erasureOfLogs();
        double before = first.storage.telemetry.metrics().lake.filesSearched.get();

        while (erasure.step()) {
            String queued = erasure.progress().replaceAll("[^0-9]", "");
            assertThat(Integer.parseInt("0" + queued)).isLessThanOrEqualTo(ErasingStorage.MAX_QUEUED);
        }

        assertThat(erasure.isDone()).isTrue();
        assertThat(dataWithTenant()).isEmpty();
        assertThat(lake.rows(Signal.LOGS)).isEqualTo(2 * (1 + 10 * ErasingStorage.MAX_QUEUED));
        assertThat(first.storage.telemetry.metrics().lake.filesSearched.get() - before)
                .as("each object is read once").isEqualTo(1 + 20 * ErasingStorage.MAX_QUEUED);
        assertThat(RunningStorage.files(dir.resolve("s1/tmp"), "affected")).isEmpty();
    }

    @Test
    void erasureThatLosesItsTemporaryFilesBeginsAgain() throws Exception {
        LakeTableErasure erasure = erasureOfLogs();
        while (RunningStorage.files(dir.resolve("s1/tmp"), ".affected").isEmpty()) {
            assertThat(erasure.step()).isTrue();
        }
        Files.write(RunningStorage.files(dir.resolve("s1/tmp"), ".affected").getFirst(), new byte[0]);

        assertThatThrownBy(() -> finish(erasure)).hasMessageContaining("is damaged");
        finish(erasure);

        assertThat(filesWith(GONE, "warehouse")).isEmpty();
        assertThat(first.batches()).containsExactly(2);
    }

    private LakeTableErasure erasureOfLogs() throws IOException {
        first.order(3);
        LakeErasureRowSelector.Cuts order = new LakeErasureRowSelector.Cuts(ERASED, Instant.EPOCH, List.of());
        return new LakeTableErasure(first.parts, Signal.LOGS,
                LakeErasureRowSelector.open(order, first.erasures, first.storage.node.store(),
                        first.parts.rewriter().lake.postgres()));
    }

    private static void finish(LakeTableErasure erasure) throws IOException {
        while (!erasure.isDone()) {
            erasure.step();
        }
    }

    /// The first commit replaces the file, and the second one rewrites the manifests.
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void commitThatIsSentTwiceDoesNotUndoALaterOne(int repeated) throws Exception {
        // This file keeps the manifest of the replaced one in the table.
        first.stage("n1", 4, "other", SealedLogs.MIDNIGHT + DAY_NANOS).publish();
        lake.commit();
        table().rewriteManifests().clusterBy(_ -> 0).commit();
        AtomicInteger commits = new AtomicInteger();
        first.afterCommit = () -> {
            if (commits.incrementAndGet() == repeated) {
                first.stage("n1", 5, "other").publish();
                lake.commit();
                throw new CommitFailedException("the catalog has got the commit a second time");
            }
        };
        Eraser.Work work = first.order(4);

        Throwable failure = catchThrowable(() -> first.finish(work));
        first.finish(work);

        assertThat(first.batches()).containsExactly(2, 4, 5);
        assertThat(dataWithTenant()).isEmpty();
        assertThat(failure).hasMessageContaining("ancestry validation failed");
    }

    @Test
    void slowerNodeKeepsLaterRowsAndRemovesWhatItPublishesLate() throws Exception {
        try (ErasingStorage slow = new ErasingStorage(lake, "s2", dir);
                ErasingStorage later = new ErasingStorage(lake, "s3", dir)) {
            slow.stage("n1", 4, GONE).stage("n1", 5, NEIGHBOUR);
            first.finish(first.order(5));
            later.stage("n1", 6, GONE).publish();
            assertThat(slow.order(5).advance()).isPresent();
            // An ingest node without a cut joins, and an erased batch arrives at a node that has no order.
            later.stage("n9", 7, GONE).stage("n1", 1, GONE).publish();

            slow.finish(slow.resume());

            assertThat(slow.batches()).containsExactly(2, 5, 6, 7);
        }
    }

    @Test
    void lateErasureTakesTheSendersThatWereKnownAtTheOrderUpToTheirCuts() throws Exception {
        first.stage("n0", 4, GONE).publish();
        BatchId cut = BatchId.parse("n1-5e0f93aa-3-4");
        TenantErasureRecord erasure = first.erasures.order(new ErasureRunner.Order(
                ERASED, "", "test", List.of(cut), Set.of(cut.node()), false, Set.of(cut.node(), new NodeId("n0"))));
        first.stage("n1", 5, GONE).stage("n9", 6, GONE).publish();

        first.finish(first.eraser.beginInBucket(erasure));

        assertThat(first.batches()).containsExactly(2, 5, 6);
    }

    @Test
    void standaloneNodeErasesWhatItsLostDiskHasPublishedInHigherEpochs() throws Exception {
        try (ErasingStorage own = new ErasingStorage(lake, "n1", dir)) {
            BatchId cut = BatchId.parse("n1-0000000a-1-1");
            own.erasures.order(new ErasureRunner.Order(
                    ERASED, "", "test", List.of(cut), Set.of(cut.node()), false, Set.of()));

            own.finish(own.resume());

            assertThat(own.batches()).containsExactly(2);
        }
    }

    @Test
    void uploadOfAnotherNodeIsDeletedOnlyIfItCannotBePublishedAnyMore() throws Exception {
        try (ErasingStorage slow = new ErasingStorage(lake, "s2", dir)) {
            // Two files, and the erasure runs between their uploads and their publish.
            slow.stage("n1", 4, GONE).stage("n1", 5, NEIGHBOUR).stage("n1", 6, "z", SealedLogs.MIDNIGHT + DAY_NANOS);
            slow.before = (_, url) -> {
                if (url.key().contains("2026-01-02")) {
                    slow.before = (_, _) -> {};
                    Awaitility.await().ignoreExceptions().until(() -> dataWithTenant().size() == 2);
                    first.finish(first.order(6));
                }
            };

            slow.publish();

            assertThat(dataWithTenant()).isEmpty();
            assertThat(slow.batches()).containsExactly(2, 5, 6);
        }
    }

    @Test
    void erasureEndsWhicheverWriteItCrashesAt() throws Exception {
        first.order(3);
        int crashes = 0;
        // Each attempt gets further than the last, so the crashes are spread over all steps.
        for (int allowed = 0;; allowed++) {
            AtomicInteger left = new AtomicInteger(allowed);
            first.before = (operation, url) -> {
                if (left.getAndDecrement() <= 0 || operation.equals("delete") && url.name().endsWith(".parquet")
                        && left.get() % 2 == 0) {
                    left.set(0);
                    throw new IOException("crash");
                }
            };
            try {
                first.finish(first.resume());
                break;
            } catch (IOException e) {
                assertThat(e).hasMessageContaining("crash");
                assertThat(first.batches()).contains(2);
                crashes++;
            }
        }

        assertThat(crashes).isGreaterThan(3);
        assertThat(dataWithTenant()).isEmpty();
        assertThat(first.batches()).containsExactly(2);
    }

    @Test
    void filesAreDeletedAfterACrashBetweenExpiryAndDeletion() throws Exception {
        first.before = (operation, url) -> {
            if (operation.equals("delete") && url.name().endsWith(".parquet")) {
                throw new IOException("crash");
            }
        };
        assertThatThrownBy(() -> first.finish(first.order(3))).hasMessage("crash");
        assertThat(table().snapshots()).hasSize(1);
        assertThat(dataWithTenant()).hasSize(1);
        first.before = (_, _) -> {};

        first.finish(first.resume());

        assertThat(filesWith(GONE, "warehouse")).isEmpty();
    }

    @Test
    void mergeThatCommitsFirstMakesTheErasureBeginAgain() throws Exception {
        DataFile source = lake.files(Signal.LOGS).getFirst();
        first.before = (_, url) -> {
            if (url.name().endsWith(".parquet")) {
                first.before = (_, _) -> {};
                Path merged = Files.copy(pathOf(source), pathOf(source).resolveSibling("merged.parquet"));
                table().newRewrite().deleteFile(source).addFile(entryOf(merged)).commit();
            }
        };
        Eraser.Work work = first.order(3);

        assertThatThrownBy(() -> first.finish(work)).isInstanceOf(IOException.class);
        first.finish(work);

        assertThat(dataWithTenant()).isEmpty();
        assertThat(first.batches()).containsExactly(2);
    }

    @Test
    void uploadOfTheNodesOwnMergeIsAwaited() throws Exception {
        Path source = pathOf(lake.files(Signal.LOGS).getFirst());
        byte[] downloaded = Files.readAllBytes(source);
        Eraser.Work work = first.order(3);
        List<Optional<String>> waits = new ArrayList<>();
        first.copiers.add(new ErasureBlockingStepper(new Stepper() {
            @Override
            public boolean step() {
                Awaitility.await().pollInSameThread().atMost(Duration.ofMinutes(1))
                        .until(() -> waits.add(work.advance()) && waits.getLast().orElse("merge").contains("merge"));
                return false;
            }

            @Override
            public void awaitWork(long maxNanos) {}
        }));

        first.copiers.getFirst().step();
        Files.write(source.resolveSibling("late.parquet"), downloaded);
        first.finish(work);

        assertThat(waits.getLast()).isPresent();
        assertThat(dataWithTenant()).isEmpty();
    }

    @Test
    void tagWithTheRowsIsNamedAndAwaited() throws Exception {
        table().manageSnapshots().createTag("audit", table().currentSnapshot().snapshotId()).commit();
        Eraser.Work work = first.order(3);

        assertThatThrownBy(() -> first.finish(work)).hasMessageContaining("ALTER TABLE openwit.logs DROP TAG audit");
        assertThat(dataWithTenant()).hasSize(1);

        table().manageSnapshots().removeTag("audit").commit();
        first.finish(work);
        assertThat(filesWith(GONE, "warehouse")).isEmpty();
    }

    @Test
    void nothingIsDeletedWhileTheLakeIsSetBack() throws Exception {
        first.before = (_, url) -> {
            if (url.name().endsWith(".parquet")) {
                lake.lake.ledger().noteOutdated("restored");
            }
        };

        assertThatThrownBy(() -> first.finish(first.order(3))).isInstanceOf(OutdatedLedgerException.class);
        assertThatThrownBy(() -> first.finish(first.resume())).isInstanceOf(OutdatedLedgerException.class);
        assertThat(dataWithTenant()).hasSize(1);
    }

    /// The live file then looks like an orphan with erased rows, although it has the neighbour's rows too.
    @Test
    void manifestThatHasLostAnEntryStopsTheErasureUntilItIsPutBack() throws Exception {
        Table table = table();
        Path manifest = Path.of(URI.create(table.currentSnapshot().allManifests(table.io()).getFirst().path()));
        byte[] sound = Files.readAllBytes(manifest);
        // Like the manifests of other engines, this one has no checksum.
        InMemoryOutputFile empty = new InMemoryOutputFile("empty.avro");
        ManifestFiles.write(2, table.spec(), empty, table.currentSnapshot().snapshotId()).close();
        Files.write(manifest, empty.toByteArray());
        Eraser.Work work = first.order(3);

        Throwable failure = catchThrowable(() -> first.finish(work));

        assertThat(filesWith(NEIGHBOUR, "warehouse/openwit/logs/data")).hasSize(1);
        assertThat(failure).hasMessageContaining("has 0 files, but its list counts 1");

        Files.write(manifest, sound);
        first.finish(work);
        assertThat(filesWith(GONE, "warehouse")).isEmpty();
        assertThat(first.batches()).containsExactly(2);
    }

    @Test
    void wrongLocationOfTheTableIsNotTakenForAnErasedTenant() throws Exception {
        table().newDelete().deleteFile(lake.files(Signal.LOGS).getFirst()).commit();
        table().updateLocation().setLocation(table().location() + "x").commit();

        assertThatThrownBy(() -> first.finish(first.order(3))).hasMessageContaining("has the location");
    }

    @Test
    void missingFileStopsTheErasureBeforeItsFirstCommitUntilItHasLeftTheTable() throws Exception {
        DataFile erased = lake.files(Signal.LOGS).getFirst();
        first.stage("n1", 4, "other").publish();
        lake.commit();
        DataFile lost = lake.files(Signal.LOGS).stream().filter(file -> !file.location().equals(erased.location()))
                .findFirst().orElseThrow();
        Files.delete(pathOf(lost));
        Eraser.Work work = first.order(4);

        assertThatThrownBy(() -> first.finish(work)).hasMessageContaining(lost.location() + ", which does not exist");
        assertThat(table().snapshots()).hasSize(2);

        table().newDelete().deleteFile(lost).commit();
        first.finish(work);
        assertThat(first.batches()).containsExactly(2);
    }

    @Test
    void fileOfAnotherEngineIsRewrittenOnceItsDeleteFilesAreApplied() throws Exception {
        DataFile source = lake.files(Signal.LOGS).getFirst();
        Path foreign = pathOf(source).resolveSibling("spark.parquet");
        new ForeignFileRowRemover(new FileSystemDisk(), dir).rewrite(pathOf(source), foreign, (_, _) -> false);
        table().newRewrite().deleteFile(source).addFile(entryOf(foreign)).commit();
        Path positions = foreign.resolveSibling("deletes.parquet");
        try (Connection duck = DriverManager.getConnection("jdbc:duckdb:"); Statement copy = duck.createStatement()) {
            copy.execute("copy (select 'x' as file_path, 0 as pos) to '" + positions + "' (compression zstd)");
        }
        DeleteFile deletes = FileMetadata.deleteFileBuilder(table().spec()).ofPositionDeletes()
                .withPath(ObjectUrl.of(positions).toString()).withFormat(FileFormat.PARQUET)
                .withPartition(source.partition()).withFileSizeInBytes(1).withRecordCount(1).build();
        table().newRowDelta().addDeletes(deletes).commit();
        Eraser.Work work = first.order(3);

        assertThatThrownBy(() -> first.finish(work)).hasMessageContaining("rewrite_data_files");
        assertThatThrownBy(() -> first.finish(work)).hasMessageContaining("rewrite_data_files");

        table().newRewrite().deleteFile(deletes).commit();
        first.finish(work);
        assertThat(filesWith(GONE, "warehouse")).isEmpty();
        assertThat(first.batches()).containsExactly(2);
    }

    @Test
    void unknownTenantCostsNoSnapshot() throws Exception {
        first.finish(first.order(3));
        first.stage("n1", 4, NEIGHBOUR).publish();
        lake.commit();

        first.finish(first.order(4));

        assertThat(table().snapshots()).hasSize(2);
    }

    @Test
    void shorterRetentionOfATenantIsAppliedOnceForEachDay() throws Exception {
        long second = SealedLogs.MIDNIGHT + DAY_NANOS;
        first.stage("n1", 4, GONE, second).stage("n1", 5, NEIGHBOUR, second).stage("n1", 6, "other").publish();
        RetentionDays days = new RetentionDays(30, Map.of(ERASED, 2));

        apply(false, "2026-01-03", days);
        assertThat(first.batches()).hasSize(6);

        assertThat(apply(true, "2026-01-03", days)).isEqualTo(1);
        assertThat(first.batches()).containsExactly(2, 4, 5, 6);
        assertThat(apply(true, "2026-01-03", days)).isZero();

        // A node that was away publishes rows of the dropped day.
        first.stage("n1", 7, GONE).publish();
        assertThat(apply(true, "2026-01-04", days)).isEqualTo(2);
        assertThat(first.batches()).containsExactly(2, 5, 6);
    }

    @Test
    void passReadsTenTimesMoreFilesThanItsQueueTakesOnceEach() throws Exception {
        Path source = pathOf(lake.files(Signal.LOGS).getFirst());
        int files = 10 * ErasingStorage.MAX_QUEUED;
        AppendFiles append = table().newAppend();
        for (int copy = 1; copy < files; copy++) {
            append.appendFile(entryOf(Files.copy(source, source.resolveSibling(copy + ".parquet"))));
        }
        append.commit();

        assertThat(apply(true, "2026-01-03", new RetentionDays(2, Map.of(ERASED, 0)))).isEqualTo(files);

        assertThat(lake.rows(Signal.LOGS)).isEqualTo(4L * files);
        assertThat(table().snapshots()).as("a commit for each plan").hasSize(2 + 10);
    }

    @Test
    void longerRetentionOfATenantKeepsOnlyItsRows() throws Exception {
        first.stage("n1", 4, "other").stage("n1", 5, "other", SealedLogs.MIDNIGHT + DAY_NANOS).publish();
        RetentionDays days = new RetentionDays(2, Map.of(ERASED, 0));

        apply(true, "2026-01-03", days);

        assertThat(first.batches()).containsExactly(1, 3, 5);
    }

    /// Runs a new start of the stepper to its end.
    ///
    /// @return the number of files that it has read
    private long apply(boolean holdsLease, String today, RetentionDays days) {
        double before = first.storage.telemetry.metrics().lake.filesSearched.get();
        SteppedStore.drain(new LakeTenantRetention(
                first.rewriter, () -> holdsLease, () -> new DroppedDays(LocalDate.parse(today), days, Map.of()),
                ErasingStorage.MAX_QUEUED));
        assertThat(first.storage.telemetry.alarms().standing().toString()).doesNotContain("tenant-days");
        return (long) (first.storage.telemetry.metrics().lake.filesSearched.get() - before);
    }
}
