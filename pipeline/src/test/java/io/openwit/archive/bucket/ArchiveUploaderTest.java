package io.openwit.archive.bucket;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.opentelemetry.api.OpenTelemetry;
import io.openwit.archive.ArchiveConfig;
import io.openwit.archive.ArchiveReader;
import io.openwit.archive.ArchiveSelection;
import io.openwit.archive.ArchiveVerifier;
import io.openwit.archive.ArchiveWriter;
import io.openwit.archive.ArchivedRows;
import io.openwit.archive.TenantArchiveFiles;
import io.openwit.archive.bucket.ArchiveBucketReader.Damage;
import io.openwit.disk.Disk;
import io.openwit.disk.FileSystemDisk;
import io.openwit.handoff.FollowedWal;
import io.openwit.handoff.TestBatches;
import io.openwit.handoff.sent.SentNote;
import io.openwit.handoff.sent.SentRecordDirectory;
import io.openwit.handoff.sent.SentRecordOwner;
import io.openwit.handoff.sent.SentRecordStore;
import io.openwit.model.BatchId;
import io.openwit.model.NodeId;
import io.openwit.model.TenantId;
import io.openwit.objects.BucketConfig;
import io.openwit.objects.ObjectStore;
import io.openwit.objects.ObjectUploadBody;
import io.openwit.objects.ObjectUrl;
import io.openwit.objects.RoutingObjectStore;
import io.openwit.stepper.BacklogPool;
import io.openwit.stepper.Stepper;
import io.openwit.telemetry.Metrics;
import io.openwit.telemetry.Telemetry;
import io.openwit.testing.Effort;
import io.openwit.testing.TestClocks;
import io.openwit.wal.FollowerCursor;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The real archive and its shipper, stepped by the test, with a directory as the bucket.
@Tag(Effort.WIDE)
class ArchiveUploaderTest {
    private static final TenantId ACME = new TenantId("acme");
    private static final TenantId BETA = new TenantId("beta");
    private static final long DAY_MILLIS = 86_400_000;

    @TempDir
    Path directory;

    private final TestClocks clocks =
            new TestClocks(Instant.parse("2020-11-24T10:00:00Z").getEpochSecond() * 1_000_000_000L);
    private final Disk disk = new FileSystemDisk();
    private final Random random = new Random(1);
    private final FailingStore store = new FailingStore();
    private final List<BatchId> appended = new ArrayList<>();
    private final List<Damage> damages = new ArrayList<>();

    private Telemetry telemetry;
    private Path data;
    private Path bucket;
    private FollowedWal wal;
    private ArchiveWriter archive;
    private ArchiveUploader uploader;
    private NodeId node = FollowedWal.NODE;
    private long packBytes = ArchiveUploadConfig.DEFAULT_PACK_BYTES;
    private long fileBytes = ArchiveConfig.DEFAULT_FILE_BYTES;
    private long localBytes = 1 << 30;

    /// A process that dies in a put.
    private static final class Killed extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    private static final class FailingStore implements ObjectStore {
        final ObjectStore real = new RoutingObjectStore(
                new BucketConfig(Optional.empty(), Optional.empty(), false, Optional.empty()), new Metrics());
        boolean isAway;
        int puts;

        /// The number of the put after whose effect the process dies.
        int killAfter = -1;

        private ObjectStore reach() throws IOException {
            if (isAway) {
                throw new IOException("the bucket is away");
            }
            return real;
        }

        @Override
        public void put(ObjectUrl url, ObjectUploadBody content) throws IOException {
            reach().put(url, content);
            if (++puts == killAfter) {
                throw new Killed();
            }
        }

        @Override
        public InputStream read(ObjectUrl url, long offset) throws IOException {
            return reach().read(url, offset);
        }

        @Override
        public OptionalLong size(ObjectUrl url) throws IOException {
            return reach().size(url);
        }

        @Override
        public void list(ObjectUrl url, Visitor visitor) throws IOException {
            reach().list(url, visitor);
        }

        @Override
        public void delete(ObjectUrl url) throws IOException {
            reach().delete(url);
        }
    }

    @BeforeEach
    void open() throws IOException {
        bucket = directory.resolve("bucket");
        openDisk("first");
    }

    @AfterEach
    void close() throws IOException {
        archive.close();
        wal.close();
    }

    @Test
    void aRoundGoesOnAfterAnUncheckedExceptionAndDoesNotSpin() throws Exception {
        append(ACME, "a");
        store.killAfter = 1;
        assertThatThrownBy(this::round).isInstanceOf(Killed.class);

        for (int i = 0; i < 10; i++) {
            uploader.step();
        }

        assertThat(uploader.step()).isFalse();
        assertThat(shipped()).isEqualTo(appended);
    }

    @Test
    void manyTenantsShareOneObjectAndARoundWithoutRowsPutsNothing() throws Exception {
        round();
        for (int i = 0; i < 100; i++) {
            append(new TenantId("t" + i), "row " + i);
        }

        round();
        int puts = store.puts;
        round();

        assertThat(packs()).hasSize(1);
        assertThat(store.puts).isEqualTo(puts);
        assertThat(shipped()).isEqualTo(appended);
        assertThat(damages).isEmpty();
    }

    @Test
    void aRestartGoesOnWhereTheLastProcessEnded() throws Exception {
        append(ACME, "a");
        round();
        restart();
        append(ACME, "b");

        round();

        assertThat(shipped()).isEqualTo(appended);
    }

    @Test
    void aKillAfterAnyPutLosesNothing() throws Exception {
        packBytes = 1;
        for (int put = 1; put <= 7; put++) {
            restart();
            List.of("a", "b", "c").forEach(text -> append(new TenantId(text), text + store.puts));
            store.killAfter = store.puts + put;
            assertThatThrownBy(this::round).isInstanceOf(Killed.class);
            restart();
            round();

            assertThat(shipped().stream().distinct()).containsExactlyInAnyOrderElementsOf(appended);
            assertThat(damages).isEmpty();
        }
        assertThat(shipped()).as("with repeats").hasSizeGreaterThan(appended.size());
    }

    @Test
    void anOutageIsShownAndItsBacklogIsUploadedFromMergedFiles() throws Exception {
        fileBytes = 1;
        packBytes = 15_000;
        restart();
        append(ACME, "before the outage");
        round();
        store.isAway = true;
        for (int i = 0; i < 8; i++) {
            append(i % 2 == 0 ? ACME : BETA, "row " + i);
            round();
        }
        fileBytes = 1 << 30;
        restart();
        clocks.advanceMillis(DAY_MILLIS);
        append(ACME, "the next day");
        round();
        round();
        assertThat(files(data, ".arrows")).anyMatch(path -> path.toString().contains(".merged-"));
        assertThat(alarms().get("archive-bucket-failing")).contains("the bucket is away", "the oldest for 14");
        assertThat(telemetry.metrics().archiveUnshippedBytes.get()).isPositive();
        assertThat(telemetry.metrics().archiveUnshippedSeconds.get()).isGreaterThan(86_000);
        assertThat(uploader.isUploaded()).isFalse();

        store.isAway = false;
        round();

        assertThat(shipped()).containsExactlyInAnyOrderElementsOf(appended);
        assertThat(damages).isEmpty();
        assertThat(alarms()).isEmpty();
        assertThat(telemetry.metrics().archiveUnshippedBytes.get()).isZero();
        assertThat(uploader.isUploaded()).isTrue();
    }

    @Test
    void aRebuiltCatalogueIsUploadedFromItsBeginning() throws Exception {
        append(ACME, "a");
        append(BETA, "b");
        round();
        store.isAway = true;
        append(ACME, "c");
        round();
        archive.close();
        Files.delete(files(data, ".catalogue").getFirst());
        wal.restart();
        start();
        store.isAway = false;

        round();

        assertThat(shipped().stream().distinct()).containsExactlyInAnyOrderElementsOf(appended);
    }

    @Test
    void aSuccessorWithAnEmptyDiskAndAWrongClockKeepsWhatItsPredecessorUploaded() throws Exception {
        clocks.advanceMillis(System.currentTimeMillis() - clocks.wallNanos() / 1_000_000);
        close();
        openDisk("second");
        append(ACME, "a");
        round();
        close();
        openDisk("third");
        append(ACME, "b");
        round();
        close();

        clocks.advanceMillis(100 * DAY_MILLIS);
        openDisk("fourth");
        round();

        assertThat(bucket.resolve("n1/clock/now")).exists();
        assertThat(shipped()).containsExactlyInAnyOrderElementsOf(appended);
    }

    @Test
    void expiredDaysLeaveTheBucketAlsoIfAPredecessorUploadedThem() throws Exception {
        append(ACME, "expires");
        round();
        clocks.advanceMillis(DAY_MILLIS);
        BatchId kept = append(ACME, "stays");
        round();
        close();
        Path foreign = Files.writeString(bucket.resolve("n1/day=2020-11-24/notes.txt"), "of the operator");

        clocks.advanceMillis(6 * DAY_MILLIS);
        openDisk("second");
        round();

        assertThat(shipped()).containsExactly(kept);
        assertThat(damages).isEmpty();
        assertThat(files(foreign.getParent(), "")).containsExactly(foreign);
    }

    @Test
    void theSentRecordFollowsTheArchiveIntoTheBucketAndExpiresWithIt() throws Exception {
        List<SentNote> notes =
                List.of(new SentNote(SentNote.Kind.PASSED, append(ACME, "a"), clocks.wallNanos(), new BitSet()));
        try (SentRecordStore record = new SentRecordDirectory(
                disk, data.resolve("archive"), new SentRecordOwner("vendor", "", "", false), random)) {
            for (int block = 0; block < 2; block++) {
                record.write(notes);
                round();
                assertThat(files(bucket, ".sent")).singleElement()
                        .satisfies(
                                object -> assertThat(object).hasSameBinaryContentAs(files(data, ".sent").getFirst()));
            }
        }

        clocks.advanceMillis(7 * DAY_MILLIS);
        append(ACME, "b");
        round();

        assertThat(files(directory, ".sent")).isEmpty();
    }

    @Test
    void theSentRecordOfAnEvictedDayStaysUntilItIsUploaded() throws Exception {
        SentNote note = new SentNote(SentNote.Kind.PASSED, append(ACME, "a"), clocks.wallNanos(), new BitSet());
        round();
        try (SentRecordStore record = new SentRecordDirectory(
                disk, data.resolve("archive"), new SentRecordOwner("vendor", "", "", false), random)) {
            record.write(List.of(note));
        }

        localBytes = 1;
        clocks.advanceMillis(DAY_MILLIS);
        restart();
        round();
        assertThat(new ArchiveReader(disk, data.resolve("archive")).days()).isEmpty();
        assertThat(files(bucket, ".sent")).hasSize(1);

        clocks.advanceMillis(DAY_MILLIS);
        round();
        assertThat(SentRecordDirectory.days(disk, data.resolve("archive"))).isEmpty();
    }

    @Test
    void theOperatorIsToldOfRowsThatRetentionDeletesBeforeTheyAreUploaded() throws Exception {
        append(ACME, "shipped");
        round();
        store.isAway = true;
        append(ACME, "never", "shipped too");
        round();
        localBytes = 1;
        clocks.advanceMillis(DAY_MILLIS);
        restart();
        round();
        assertThat(alarms()).as("the size limit spares them").containsKey("archive-full")
                .doesNotContainKey("archive-not-shipped");
        for (int day = 1; day < 7; day++) {
            clocks.advanceMillis(DAY_MILLIS);
            round();
        }
        assertThat(alarms().get("archive-not-shipped")).contains("2020-11-24", "up to 2 of its rows");
        restart();
        round();
        assertThat(alarms().get("archive-not-shipped")).contains("up to 2 of its rows");

        Files.delete(data.resolve("archive/unshipped-2020-11-24.txt"));
        round();

        assertThat(alarms()).doesNotContainKey("archive-not-shipped");
    }

    @Test
    void anArchiveThatEvictsUploadsEachBatchOnceAndWaitsForABucketThatIsDown() throws Exception {
        localBytes = 100_000;
        restart();
        for (int i = 0; i < 90; i++) {
            store.isAway = i >= 30 && i < 65;
            append(i % 2 == 0 ? ACME : BETA, "row " + i);
            round();
            if (i == 64) {
                assertThat(alarms().get("archive-full")).contains("not yet uploaded to archive.url");
                assertThat(new ArchiveReader(disk, data).bytes()).isLessThan(localBytes * 5 / 4);
            } else if (i % 20 == 0) {
                restart();
            }
        }

        assertThat(shipped()).containsExactlyInAnyOrderElementsOf(appended);
        assertThat(alarms()).containsOnlyKeys("archive-reach-short");
    }

    @Test
    void aStreamThatIsMissingIsReportedAndHoldsUpNoOther() throws Exception {
        store.isAway = true;
        append(ACME, "lost");
        BatchId kept = append(BETA, "kept");
        round();
        Files.delete(files(data, ".arrows").getFirst());
        store.isAway = false;

        round();

        assertThat(shipped()).containsExactly(kept);
        assertThat(alarms().get("archive-not-shipped")).contains("1 or more rows");
        assertThat(new ArchiveBucketReader(store.real, ObjectUrl.of(bucket)).gaps()).hasSize(1);

        clocks.advanceMillis(8 * DAY_MILLIS);
        round();
        assertThat(files(bucket, ".gap")).as("expired with its day").isEmpty();
    }

    @Test
    void anyFlippedBitAndAnyMissingObjectIsNamed() throws Exception {
        for (String text : List.of("a", "b", "c")) {
            append(ACME, text);
            round();
        }
        List<Path> objects = files(bucket.resolve("n1/day=2020-11-24"), "");
        assertThat(objects).hasSize(4);

        for (Path object : objects) {
            byte[] whole = Files.readAllBytes(object);
            String name = object.getFileName().toString().replaceFirst("^\\d{6}-", "-");
            List<byte[]> changes = new ArrayList<>(
                    List.of(Arrays.copyOf(whole, whole.length - 1), Arrays.copyOf(whole, whole.length + 1)));
            for (int at = 0; at < whole.length; at += at < 100 ? 1 : 199) {
                changes.add(whole.clone());
                changes.getLast()[at] ^= 4;
            }
            for (byte[] changed : changes) {
                Files.write(object, changed);
                assertThat(verified()).as("%s at %s", name, Arrays.mismatch(whole, changed)).isNotEmpty()
                        .allMatch(damage -> damage.object().name().endsWith(name));
            }
            Files.delete(object);
            assertThat(verified()).singleElement().matches(damage -> damage.object().name().endsWith(name));
            Files.write(object, whole);
        }
        assertThat(verified()).isEmpty();
    }

    @Test
    void anErasureRewritesThePacksOfThisNodeAndOfAbsentOnes() throws Exception {
        List<BatchId> kept = new ArrayList<>();
        for (String name : List.of("gone", "n2", "n1")) {
            close();
            node = new NodeId(name);
            openDisk(name);
            BatchId ofAcme = append(ACME, "secret");
            kept.add(append(BETA, "public"));
            round();
            if (name.equals("n2")) {
                kept.add(ofAcme);
            }
        }
        append(ACME, "alone in its pack");
        round();
        store.isAway = true;
        append(ACME, "not shipped yet");
        kept.add(append(BETA, "later"));
        round();
        archive.erase(new TenantArchiveFiles(disk, data.resolve("archive"), ACME), "day=2020-11-24");

        ArchiveBucketEraser erasure = uploader.erase(new ArchiveBucketEraser.Order(
                ACME, Instant.ofEpochSecond(0, clocks.wallNanos()), Set.of(node, new NodeId("n2")), Map.of()));
        round();
        assertThat(erasure.waitsFor()).contains("the bucket is away");
        store.isAway = false;
        round();

        assertThat(erasure.waitsFor()).isEmpty();
        assertThat(shipped()).containsExactlyInAnyOrderElementsOf(kept);
        assertThat(verified()).isEmpty();
        for (Path object : files(bucket.resolve("n1"), "")) {
            assertThat(Files.readString(object, ISO_8859_1)).doesNotContain("acme");
        }
        assertThat(alarms()).isEmpty();
    }

    @Test
    void joinedBatchesStayInOnePackAndAnErasureCanPartThem() throws Exception {
        packBytes = 1;
        restart();
        BatchId cut = append(ACME, "secret");
        Instant ordered = Instant.ofEpochSecond(0, clocks.wallNanos()).plusMillis(1);
        clocks.advanceMillis(10);
        List<BatchId> later = List.of(append(ACME, "later"), append(ACME, "last"));
        round();
        assertThat(shipped()).isEqualTo(appended);
        assertThat(Files.readString(packs().getLast(), ISO_8859_1)).contains("secretlaterlast");

        uploader.erase(new ArchiveBucketEraser.Order(ACME, ordered, Set.of(node), Map.of(node, cut)));
        round();

        assertThat(shipped()).isEqualTo(later);
        assertThat(Files.readString(packs().getLast(), ISO_8859_1)).doesNotContain("secret");
    }

    @Test
    void anErasureDeletesTheDraftsOfKilledUploadsUnlessTheirNodeTakesPart() throws Exception {
        for (String name : List.of("n1", "n2", "n3")) {
            Path day = Files.createDirectories(bucket.resolve(name).resolve("day=2020-11-23"));
            Files.writeString(day.resolve(".7f1c2a9e-3b4d-4e5f-8a6b-0c1d2e3f4a5b.tmp"), "secret");
        }

        ArchiveBucketEraser erasure = uploader.erase(
                new ArchiveBucketEraser.Order(ACME, Instant.EPOCH, Set.of(node, new NodeId("n2")), Map.of()));
        round();

        assertThat(erasure.waitsFor()).isEmpty();
        assertThat(files(bucket, ".tmp")).singleElement().matches(draft -> draft.startsWith(bucket.resolve("n2")));
    }

    @Test
    void anErasureWaitsUntilAPackWithADamagedIndexIsDeleted() throws Exception {
        append(ACME, "secret");
        round();
        Path pack = Files.writeString(packs().getFirst(), "neither an index nor empty");

        ArchiveBucketEraser erasure =
                uploader.erase(new ArchiveBucketEraser.Order(ACME, Instant.EPOCH, Set.of(node), Map.of()));
        round();
        assertThat(erasure.waitsFor().orElseThrow()).contains(pack.toString(), "delete this object");
        Files.delete(pack);
        round();

        assertThat(erasure.waitsFor()).isEmpty();
    }

    @Test
    void theRowsOfATimeAreEstimatedFromSomePacks() throws Exception {
        long middle = 0;
        for (int pack = 0; pack < 80; pack++) {
            middle = pack == 40 ? clocks.wallNanos() : middle;
            append(ACME, "a" + pack, "b" + pack);
            round();
        }
        ArchiveBucketReader reader = new ArchiveBucketReader(store.real, ObjectUrl.of(bucket));

        assertThat(packs()).hasSize(80);
        assertThat(reader.estimate(ArchiveSelection.ALL, batch -> batch.rows())).isBetween(150L, 170L);
        assertThat(reader.estimate(ArchiveSelection.ALL.between(0, middle), batch -> batch.rows())).isBetween(75L, 85L);
    }

    private void openDisk(String name) throws IOException {
        data = Files.createDirectories(directory.resolve(name));
        wal = new FollowedWal(data, node, clocks);
        start();
    }

    private void restart() throws IOException {
        archive.close();
        wal.restart();
        start();
    }

    private void start() throws IOException {
        telemetry = new Telemetry(clocks, OpenTelemetry.noop());
        FollowerCursor follower = wal.follower("archive", true);
        Path dir = data.resolve("archive");
        archive = new ArchiveWriter(
                ArchiveConfig.at(dir, localBytes).withFiles(fileBytes, 128, 1_000), follower, disk, clocks, random,
                telemetry);
        uploader = new ArchiveUploader(
                new ArchiveUploadConfig(dir, data.resolve("tmp"), ObjectUrl.of(bucket), node, 7, packBytes), store,
                disk,
                new ArchiveUploader.Followed(follower::doneBytes, follower::nowNanos, follower::clockSuspect), clocks,
                random,
                telemetry);
        archive.setBucket(uploader);
    }

    private BatchId append(TenantId tenant, String... texts) {
        try {
            appended.add(wal.append(TestBatches.logs(tenant, texts)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return appended.getLast();
    }

    /// Archives the whole WAL, and lets the time of one round pass.
    private void round() {
        for (Stepper stepper : List.of(archive, archive, archive, uploader)) {
            for (int steps = 0; stepper.step(); steps++) {
                assertThat(steps).isLessThan(1_000);
            }
            clocks.advanceMillis(ArchiveUploader.ROUND.toMillis() / 3);
        }
    }

    /// Each copy of a batch in the bucket, after a check of its bytes.
    private List<BatchId> shipped() throws Exception {
        List<BatchId> ids = new ArrayList<>();
        try (BucketArchiveRows source = new BucketArchiveRows(new ArchiveBucketReader(store.real, ObjectUrl.of(bucket)),
                ArchiveSelection.ALL, ArchivedRows.Observer.NONE, damages::add)) {
            for (ArchivedRows rows = source.next(); rows != null; rows = source.next()) {
                ArchiveVerifier.verify(rows);
                rows.batches().forEach(batch -> ids.add(batch.id()));
            }
        }
        return ids;
    }

    private List<Damage> verified() throws Exception {
        List<Damage> found = new ArrayList<>();
        new ArchiveBucketReport(new PrintWriter(new StringWriter()), found::add)
                .print(new ArchiveBucketReader(store.real, ObjectUrl.of(bucket)), ArchiveSelection.ALL, true,
                        new BacklogPool(2, Runnable::run), _ -> {});
        return found;
    }

    private Map<String, String> alarms() {
        return telemetry.alarms().standing();
    }

    private List<Path> packs() throws IOException {
        return files(bucket, ".pack");
    }

    private static List<Path> files(Path below, String suffix) throws IOException {
        try (Stream<Path> all = Files.walk(below)) {
            return all.filter(path -> Files.isRegularFile(path) && path.toString().endsWith(suffix)).sorted().toList();
        }
    }
}
