package io.openwit.archive;

import static io.openwit.archive.SmallArchives.large;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.opentelemetry.api.OpenTelemetry;
import io.openwit.archive.scan.ArchiveScan;
import io.openwit.archive.scan.MissingTimes;
import io.openwit.archive.scan.ScannedArchive;
import io.openwit.disk.FileSystemDisk;
import io.openwit.flight.FlightBatchMetadata;
import io.openwit.handoff.FakeStorage;
import io.openwit.handoff.FakeStorage.Received;
import io.openwit.handoff.FlightEndpoint;
import io.openwit.handoff.FollowedWal;
import io.openwit.handoff.Handoff;
import io.openwit.handoff.HandoffConfig;
import io.openwit.handoff.HandoffConfig.Acknowledge;
import io.openwit.handoff.TestBatches;
import io.openwit.handoff.resend.HeardLines;
import io.openwit.handoff.resend.Resend;
import io.openwit.handoff.resend.ResendProgress;
import io.openwit.handoff.resend.ResendTarget;
import io.openwit.model.BatchId;
import io.openwit.model.Clocks;
import io.openwit.model.GatewayBatchName;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.process.DataDirectory;
import io.openwit.restore.ArchiveRestore;
import io.openwit.restore.RestoreBatchFilter;
import io.openwit.restore.RestoreResult;
import io.openwit.stepper.BacklogPool;
import io.openwit.telemetry.Telemetry;
import io.openwit.testing.Effort;
import io.openwit.testing.TestClocks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.apache.arrow.flight.CallStatus;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests `archive ls`, `archive verify` and `archive restore` on the files of a node.
class ArchiveFilesTest {
    private static final TenantId ACME = new TenantId("acme");
    private static final TenantId BETA = new TenantId("beta");
    private static final long FIRST_DAY = Instant.parse("2026-11-24T23:59:00Z").getEpochSecond() * 1_000_000_000L;
    private static final int FLIPS = Effort.repeats(60, 400);

    @TempDir
    Path data;

    private final TestClocks clocks = new TestClocks(FIRST_DAY);
    private final Telemetry telemetry = new Telemetry(clocks, OpenTelemetry.noop());
    private final List<ArchiveDamage> damages = new ArrayList<>();
    private final List<String> refusals = new ArrayList<>();
    private final List<String> unsent = new ArrayList<>();
    private long resumed;
    private long maxInFlightBytes = 1 << 20;
    private FollowedWal wal;
    private ArchiveWriter archive;

    @BeforeEach
    void open() throws Exception {
        wal = new FollowedWal(data, clocks);
        archive = new ArchiveWriter(
                ArchiveConfig.at(data.resolve("archive"), 1 << 30), wal.follower("archive", true), new FileSystemDisk(),
                clocks,
                new Random(1), telemetry);
    }

    @AfterEach
    void close() throws Exception {
        archive.close();
        wal.close();
    }

    @Test
    void filesAreListedWithWhatTheyHold() throws Exception {
        BatchId first = wal.append(TestBatches.logs(ACME, "a", "b"));
        wal.append(TestBatches.logs(ACME, "b", "c"));
        wal.append(TestBatches.of(Signal.METRICS, BETA, "m"));
        drain();
        clocks.advanceMillis(120_000);
        wal.append(TestBatches.logs(ACME, "after midnight"));
        drain();

        List<CataloguedArchiveFile> all = list(ArchiveSelection.ALL);

        assertThat(all).hasSize(3);
        CataloguedArchiveFile logs = all.getFirst();
        assertThat(logs.path().getFileName()).hasToString(first + ".arrows");
        assertThat(logs.rows()).isEqualTo(3);
        assertThat(logs.length()).isEqualTo(Files.size(logs.path()));
        assertThat(logs.ended()).isTrue();
        assertThat(ArchivedBatches.byFile(reader(), damages::add).get(logs.path()))
                .extracting(ArchiveCatalogueEntry.Archived::id)
                .containsExactlyElementsOf(wal.ids().subList(0, 2));
        assertThat(logs.first().arrivalNanos()).isGreaterThanOrEqualTo(FIRST_DAY);
        assertThat(list(part("2026-11-25", ACME, Signal.LOGS))).extracting(CataloguedArchiveFile::rows)
                .containsExactly(1L);
        assertThat(list(part("2026-11-24", BETA, Signal.METRICS))).hasSize(1);
        assertThat(list(part("2026-11-24", BETA, Signal.LOGS))).isEmpty();
        assertThat(damages).isEmpty();
    }

    @Test
    void aRestoreWithoutATimeIsIncompleteWhileTheArchiveLacksTheNewestRows() throws Exception {
        wal.append(TestBatches.logs(ACME, "archived"));
        drain();
        wal.append(TestBatches.logs(ACME, "waits"));
        clocks.advanceMillis(30_000);

        try (FakeStorage storage = new FakeStorage(0)) {
            RestoreResult result = resultOfRestore(storage, ArchiveSelection.ALL, PER_BATCH);

            assertThat(result.isComplete()).isFalse();
            assertThat(result.missing()).singleElement().asString().contains("has not reached");
        }
    }

    @Test
    void aRestoreWaitsForTheArchiveOfARunningNodeThatIsFarBehind() throws Exception {
        wal.append(TestBatches.logs(ACME, "archived"));
        drain();
        wal.append(TestBatches.logs(ACME, "waits"));
        clocks.advanceMillis(30_000);

        try (FakeStorage storage = new FakeStorage(0); DataDirectory _ = DataDirectory.open(data)) {
            FutureTask<RestoreResult> restore =
                    new FutureTask<>(() -> resultOfRestore(storage, ArchiveSelection.ALL, PER_BATCH));
            Thread thread = Thread.ofPlatform().start(restore);
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> restore.isDone() || thread.getState() == Thread.State.TIMED_WAITING);
            drain();

            assertThat(restore.get().isComplete()).isTrue();
            assertThat(storage.received()).flatMap(Received::texts).containsExactly("archived", "waits");
        }
    }

    @Test
    void theSameFilesAreListedAndVerifiedWithAndWithoutTheCatalogue() throws Exception {
        for (int i = 0; i < 9; i++) {
            wal.append(TestBatches.logs(new TenantId("t" + i % 3), "row " + i));
        }
        drain();
        List<CataloguedArchiveFile> atOnce = verify();
        assertThat(atOnce).hasSize(3);

        assertThat(list(ArchiveSelection.ALL)).isEqualTo(atOnce);
        assertThat(verify()).isEqualTo(atOnce);
        assertThat(damages).isEmpty();

        Files.delete(data.resolve("archive/day=2026-11-24/batches.catalogue"));
        assertThat(verify()).extracting(CataloguedArchiveFile::path)
                .isEqualTo(atOnce.stream().map(CataloguedArchiveFile::path).toList());
        assertThat(damages).extracting(ArchiveDamage::what).singleElement().asString()
                .startsWith("the catalogue is missing");
    }

    @Test
    void aFileOfSomebodyElseIsNoStateOfARestore() throws Exception {
        wal.append(TestBatches.logs(ACME, "a"));
        drain();
        Files.writeString(state(), "notes without an end of line");

        try (FakeStorage storage = new FakeStorage(0)) {
            assertThatThrownBy(() -> restore(storage, ArchiveSelection.ALL, PER_BATCH))
                    .hasMessageContaining("begins with 'notes without an end of line'");
        }
        assertThat(state()).hasContent("notes without an end of line");
    }

    @Test
    void theVerifierIgnoresUnforcedWritesAndReportsNoDamage() throws Exception {
        wal.append(TestBatches.logs(ACME, "sure"));
        drain();
        wal.append(TestBatches.logs(ACME, large("on its way")));
        wal.append(TestBatches.logs(BETA, large("in a file of its own")));
        archive.step();

        List<CataloguedArchiveFile> verified = verify();

        assertThat(verified).extracting(CataloguedArchiveFile::rows).containsExactly(1L);
        assertThat(Files.size(verified.getFirst().path())).isGreaterThan(verified.getFirst().length());
        assertThat(damages).isEmpty();
    }

    @Test
    void anyFlippedByteIsFoundWithItsFileAndRows() throws Exception {
        wal.append(TestBatches.logs(ACME, "a", "b"));
        drain();
        wal.append(TestBatches.logs(ACME, "c"));
        drain();
        clocks.advanceMillis(120_000);
        wal.append(TestBatches.logs(ACME, "after midnight"));
        drain();
        Path stream = streams().getFirst();
        byte[] whole = Files.readAllBytes(stream);
        long seed = Effort.SEED;
        Random random = new Random(seed);
        long first = list(ArchiveSelection.ALL).getFirst().first().offset();

        for (int i = 0; i < FLIPS; i++) {
            int at = random.nextInt(whole.length);
            byte[] flipped = whole.clone();
            flipped[at] ^= (byte) (1 << random.nextInt(8));
            Files.write(stream, flipped);
            verify();

            assertThat(damages).as("byte %d of %d flipped, seed %d", at, whole.length, seed).hasSize(1);
            assertThat(damages.getFirst().file()).isEqualTo(stream);
            boolean inABatch = at >= first && at < whole.length - ArchiveDayWriter.END_MARK.length;
            assertThat(damages.getFirst().rows() > 0).as("rows lost, byte %d, seed %d", at, seed).isEqualTo(inABatch);
        }
    }

    @Test
    void smallBatchesShareOneArrowBatchAndAreRestoredAsTheyCame() throws Exception {
        List<List<String>> sent = new ArrayList<>();
        long alone = 0;
        for (int i = 0; i < 100; i++) {
            sent.add(List.of("a".repeat(i == 20 ? 200_000 : 1) + i, i == 70 ? large("b") : "b" + i));
            var batch = TestBatches.named(i + 1, ACME, sent.getLast().toArray(String[]::new));
            alone += batch.rows().remaining();
            wal.append(batch);
        }
        drain();
        List<CataloguedArchiveFile> listed = verify();

        assertThat(damages).isEmpty();
        assertThat(listed.getFirst().length()).isLessThan(alone / 5);
        Files.delete(data.resolve("archive/day=2026-11-24/batches.catalogue"));
        assertThat(verify()).as("without the catalogue").isEqualTo(listed);
        try (FakeStorage storage = new FakeStorage(0)) {
            restore(storage, ArchiveSelection.ALL, PER_BATCH);

            assertThat(storage.received()).map(batch -> batch.texts()).isEqualTo(sent);
            assertThat(storage.received()).zipSatisfy(
                    wal.ids(), (batch, id) -> assertThat(batch.metadata()).contains(id.toString()));
            assertThat(storage.received().getLast().metadata()).contains(TestBatches.origin(100).toString());
        }
    }

    @Test
    void aFlippedByteInJoinedBatchesNamesTheRowsOfEach() throws Exception {
        for (String text : List.of("a", "b", "c")) {
            wal.append(TestBatches.logs(ACME, text));
        }
        drain();
        CataloguedArchiveFile file = verify().getFirst();
        byte[] whole = Files.readAllBytes(file.path());

        for (int at = (int) file.schemaBytes(); at < whole.length; at += 13) {
            byte[] flipped = whole.clone();
            flipped[at] ^= 2;
            Files.write(file.path(), flipped);
            verify();

            assertThat(damages).as("byte %d", at).extracting(ArchiveDamage::rows).containsExactly(1L, 1L, 1L);
        }
    }

    @Test
    void aFileThatIsCutNamesTheRowsThatAreLost() throws Exception {
        wal.append(TestBatches.logs(ACME, "a", "b"));
        drain();
        wal.append(TestBatches.logs(ACME, "c"));
        drain();
        Path stream = streams().getFirst();
        byte[] whole = Files.readAllBytes(stream);
        Files.write(stream, Arrays.copyOf(whole, whole.length - 1));
        verify();
        assertThat(damages).extracting(ArchiveDamage::rows).containsExactly(1L);
        assertThat(damages.getFirst().offset()).isEqualTo(whole.length - 1);

        Files.delete(stream);
        verify();

        assertThat(damages).extracting(ArchiveDamage::rows).containsExactly(3L);
        assertThat(damages.getFirst().what()).contains("missing");
    }

    @Test
    void aStreamThatNoCatalogueKnowsIsNamed() throws Exception {
        wal.append(TestBatches.logs(ACME, "a"));
        drain();
        clocks.advanceMillis(120_000);
        wal.append(TestBatches.logs(ACME, "b"));
        drain();
        Path stranger = streams().getFirst().resolveSibling("stranger.arrows");
        Files.copy(streams().getFirst(), stranger);

        verify();

        assertThat(damages).extracting(ArchiveDamage::file).containsExactly(stranger);
    }

    @Test
    @Timeout(60)
    void aRestoreSendsEveryBatchUnderItsOwnIdAndFencesNobody() throws Exception {
        wal.append(TestBatches.logs(ACME, "a", "b"));
        wal.append(TestBatches.of(Signal.METRICS, BETA, "m"));
        wal.append(TestBatches.logs(ACME, "b", "c"));
        drain();

        try (FakeStorage storage = new FakeStorage(0)) {
            ResendProgress counts = restore(storage, ArchiveSelection.ALL, PER_BATCH);

            assertThat(counts.complete()).isTrue();
            assertThat(counts.answered()).isEqualTo(3);
            assertThat(counts.rows()).isEqualTo(4);
            assertThat(storage.received().stream().flatMap(batch -> batch.texts().stream()))
                    .containsExactlyInAnyOrder("a", "b", "c", "m");
            assertThat(storage.timesReceived().keySet())
                    .containsExactlyInAnyOrderElementsOf(wal.ids().stream().map(BatchId::toString).toList());
            assertThat(storage.received()).allSatisfy(batch -> assertThat(batch.metadata())
                    .contains("\"rows\":", "\"tenant\":", "\"signal\":\"" + batch.path() + "\"")
                    .doesNotContain("sender_epoch")
                    .doesNotContain("settled"));
        }
        assertThat(state()).doesNotExist();
    }

    @Test
    @Timeout(60)
    void aRestoredBatchHasTheNameThatItsGatewayGaveIt() throws Exception {
        wal.append(TestBatches.named(1, ACME, "a", "b"));
        wal.append(TestBatches.named(2, ACME, "b", "c"));
        wal.append(TestBatches.logs(ACME, "of an earlier release"));
        drain();
        assertThat(verify()).hasSize(1);
        assertThat(damages).isEmpty();

        try (FakeStorage storage = new FakeStorage(0)) {
            assertThat(restore(storage, ArchiveSelection.ALL, PER_BATCH).complete()).isTrue();

            assertThat(storage.received()).extracting(Received::texts).containsExactly(
                    List.of("a", "b"), List.of("c"), List.of("of an earlier release"));
            List<Optional<GatewayBatchName>> origins = new ArrayList<>();
            for (Received batch : storage.received()) {
                origins.add(FlightBatchMetadata.parse(batch.metadata().getBytes(UTF_8)).origin());
            }
            assertThat(origins)
                    .containsExactly(
                            Optional.of(new GatewayBatchName(TestBatches.origin(1), 0)),
                            Optional.of(new GatewayBatchName(TestBatches.origin(2), 1)),
                            Optional.empty());
        }
    }

    @Test
    @Timeout(60)
    void aRestoreIsOfTheChosenDayTenantSignalAndTimeOfArrival() throws Exception {
        wal.append(TestBatches.logs(ACME, "early"));
        wal.append(TestBatches.logs(BETA, "other tenant"));
        wal.append(TestBatches.of(Signal.TRACES, ACME, "other signal"));
        clocks.advanceMillis(10_000);
        wal.append(TestBatches.logs(ACME, "late"));
        drain();
        ArchiveSelection part = part("2026-11-24", ACME, Signal.LOGS);
        ArchiveSelection late = new ArchiveSelection(
                part.day(), part.tenant(), part.signal(), FIRST_DAY + 10_000_000_000L, Long.MAX_VALUE);

        try (FakeStorage storage = new FakeStorage(0)) {
            restore(storage, part, PER_BATCH);
            assertThat(storage.received().stream().flatMap(batch -> batch.texts().stream()))
                    .containsExactly("early", "late");
        }
        try (FakeStorage storage = new FakeStorage(0)) {
            restore(storage, late, PER_BATCH);
            assertThat(storage.received().stream().flatMap(batch -> batch.texts().stream())).containsExactly("late");
        }
    }

    @Test
    @Timeout(60)
    void aRestoreThatWasBrokenOffGoesOnWhereItWas() throws Exception {
        List<String> sent = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            wal.append(TestBatches.logs(ACME, "row " + i));
            sent.add("row " + i);
        }
        drain();

        try (FakeStorage storage = new FakeStorage(0)) {
            storage.react((id, answers) -> {
                if (answers.before() == 7) {
                    throw CallStatus.UNAVAILABLE.withDescription("gone for lunch").toRuntimeException();
                }
                answers.answer(id);
            });
            assertThatThrownBy(() -> restore(storage, ArchiveSelection.ALL, PER_BATCH))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("gone for lunch");
            long answeredBefore = Files.readAllLines(state()).size() - 1;
            assertThat(answeredBefore).isPositive().isLessThan(20);

            storage.react((id, answers) -> answers.answer(id));
            ResendProgress counts = restore(storage, ArchiveSelection.ALL, PER_BATCH);

            assertThat(resumed).isEqualTo(answeredBefore);
            assertThat(counts.complete()).isTrue();
            assertThat(counts.answeredBefore()).isEqualTo(answeredBefore);
            assertThat(counts.answered()).isEqualTo(20 - answeredBefore);
            assertThat(storage.received().stream().flatMap(batch -> batch.texts().stream()).distinct())
                    .containsExactlyInAnyOrderElementsOf(sent);
        }
        assertThat(state()).doesNotExist();
    }

    @Test
    @Timeout(60)
    void aBatchThatIsRefusedIsNamedAndTheOthersGoOn() throws Exception {
        BatchId bad = null;
        for (int i = 0; i < 6; i++) {
            BatchId id = wal.append(TestBatches.logs(ACME, "row " + i));
            bad = i == 3 ? id : bad;
        }
        drain();
        String badText = String.valueOf(bad);

        try (FakeStorage storage = new FakeStorage(0)) {
            storage.react((id, answers) -> {
                if (id.equals(badText)) {
                    throw CallStatus.INVALID_ARGUMENT.withDescription("not for me").toRuntimeException();
                }
                answers.answer(id);
            });
            ResendProgress counts = restore(storage, ArchiveSelection.ALL, PER_BATCH);

            assertThat(counts.answered()).isEqualTo(5);
            assertThat(counts.refused()).isEqualTo(1);
            assertThat(counts.complete()).isFalse();
        }
        assertThat(state()).as("another storage may need them all").doesNotExist();
        assertThat(refusals).hasSize(1);
        assertThat(refusals.getFirst()).contains(badText).contains("not for me");
    }

    @Test
    @Timeout(60)
    void anEndpointThatIsSilentEndsTheRestoreByItsDeadline() throws Exception {
        wal.append(TestBatches.logs(ACME, "a"));
        drain();

        try (FakeStorage storage = new FakeStorage(0)) {
            CountDownLatch hold = new CountDownLatch(1);
            storage.react((id, answers) -> hold.await());
            assertThatThrownBy(() -> restore(storage, ArchiveSelection.ALL, PER_BATCH))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("has not responded for")
                    .hasMessageContaining("1 batch unanswered");
            hold.countDown();
        }
    }

    @Test
    @Timeout(60)
    void anEndpointWithoutAnswersIsBelievedByTheEndOfTheStream() throws Exception {
        wal.append(TestBatches.logs(ACME, "a"));
        wal.append(TestBatches.logs(ACME, "b"));
        wal.append(TestBatches.logs(ACME, "c"));
        drain();

        try (FakeStorage storage = new FakeStorage(0)) {
            storage.react((id, answers) -> {});
            assertThat(restore(storage, ArchiveSelection.ALL, Acknowledge.PER_STREAM).answered()).isEqualTo(3);
            assertThat(storage.streams()).isEqualTo(2);
        }
    }

    @Test
    @Timeout(60)
    void aStreamWithoutAnswersEndsWhenNoFurtherBatchFitsInFlight() throws Exception {
        wal.append(TestBatches.logs(ACME, "a"));
        wal.append(TestBatches.logs(ACME, "b"));
        wal.append(TestBatches.logs(ACME, "c"));
        drain();
        maxInFlightBytes = 1;

        try (FakeStorage storage = new FakeStorage(0)) {
            storage.react((id, answers) -> {});
            assertThat(restore(storage, ArchiveSelection.ALL, Acknowledge.PER_STREAM).answered()).isEqualTo(3);
            assertThat(storage.streams()).isEqualTo(3);
        }
    }

    @Test
    @Timeout(60)
    void aDamagedBatchIsNotSentAndTheOthersAre() throws Exception {
        wal.append(TestBatches.logs(ACME, "a"));
        drain();
        wal.append(TestBatches.logs(ACME, "b"));
        drain();
        Path stream = streams().getFirst();
        byte[] bytes = Files.readAllBytes(stream);
        bytes[bytes.length - 20] ^= 4;
        Files.write(stream, bytes);

        try (FakeStorage storage = new FakeStorage(0)) {
            ResendProgress counts = restore(storage, ArchiveSelection.ALL, PER_BATCH);

            assertThat(storage.received().stream().flatMap(batch -> batch.texts().stream())).containsExactly("a");
            assertThat(counts.unsent()).isEqualTo(1);
            assertThat(counts.complete()).isFalse();
        }
        assertThat(unsent).singleElement().asString().contains(", 1 row lost: ");
    }

    @Test
    void aScanNamesADayThatIsDeletedWhileItReads() throws Exception {
        for (String row : List.of("a", "b", "c")) {
            wal.append(TestBatches.logs(new TenantId(row), row));
            drain();
        }
        ScannedArchive scanned = new ScannedArchive.OnDisk(new FileSystemDisk(), data);
        MissingTimes times = new MissingTimes(scanned, ArchiveSelection.ALL, Long.MAX_VALUE);

        try (ArchiveScan scan = new ArchiveScan(scanned, ArchiveSelection.ALL, times, unsent::add)) {
            assertThat(scan.next()).isNotNull();
            clocks.advanceMillis(Duration.ofDays(30).toMillis());
            drain();
            assertThat(scan.next()).isNull();
        }

        assertThat(unsent).isEmpty();
        assertThat(times.skipped()).isEmpty();
        assertThat(times.deleted()).get().asString().contains("lacks the time before");
    }

    private static final Acknowledge PER_BATCH = Acknowledge.PER_BATCH;

    private void drain() {
        for (int steps = 0; archive.step(); steps++) {
            assertThat(steps).as("steps until there is nothing left").isLessThan(100);
        }
        clocks.advanceMillis(1_000);
        archive.step();
    }

    private ArchiveReader reader() {
        return new ArchiveReader(new FileSystemDisk(), data);
    }

    private static ArchiveSelection part(String day, TenantId tenant, Signal signal) {
        return new ArchiveSelection(
                Optional.of(LocalDate.parse(day)), Optional.of(tenant), Optional.of(signal), Long.MIN_VALUE,
                Long.MAX_VALUE);
    }

    private List<CataloguedArchiveFile> list(ArchiveSelection selection) throws IOException {
        List<CataloguedArchiveFile> files = new ArrayList<>();
        reader().list(selection, files::add, damages::add);
        return files;
    }

    private List<CataloguedArchiveFile> verify() throws IOException {
        damages.clear();
        List<CataloguedArchiveFile> files = new ArrayList<>();
        new ArchiveVerifier(reader(), ArchiveSelection.ALL, damages::add).verify(new BacklogPool(2, Runnable::run),
                files::add);
        return files;
    }

    private Path state() {
        return data.resolve("restore.state");
    }

    private ResendProgress restore(FakeStorage storage, ArchiveSelection selection, Acknowledge acknowledge)
            throws Exception {
        return resultOfRestore(storage, selection, acknowledge).counts();
    }

    private RestoreResult resultOfRestore(FakeStorage storage, ArchiveSelection selection, Acknowledge acknowledge)
            throws Exception {
        HandoffConfig config = new HandoffConfig(
                new FlightEndpoint("127.0.0.1", storage.port()), Optional.empty(), acknowledge, 2, maxInFlightBytes,
                Duration.ofSeconds(3),
                Handoff.MAX_WINDOW, HandoffConfig.Compression.LZ4);
        ArchiveRestore restore = new ArchiveRestore(
                new ScannedArchive.OnDisk(new FileSystemDisk(), data), selection,
                RestoreBatchFilter.all(), ResendTarget.storage(config, new RealClocks()), clocks);
        return restore.toStorage(config.endpoint(), new FileSystemDisk(), state(), answered -> {
            resumed = answered.size();
            return new Resend(Optional.of(answered), new HeardLines(unsent, refusals));
        });
    }

    private List<Path> streams() throws IOException {
        try (Stream<Path> files = Files.walk(data.resolve("archive"))) {
            return files.filter(path -> path.toString().endsWith(".arrows")).sorted().toList();
        }
    }

    private static final class RealClocks implements Clocks {
        @Override
        public long wallNanos() {
            return System.currentTimeMillis() * 1_000_000L;
        }

        @Override
        public long monotonicNanos() {
            return System.nanoTime();
        }
    }
}
