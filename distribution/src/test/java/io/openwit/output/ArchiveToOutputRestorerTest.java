package io.openwit.output;

import static java.util.Collections.disjoint;
import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.api.OpenTelemetry;
import io.openwit.archive.ArchiveConfig;
import io.openwit.archive.ArchiveSelection;
import io.openwit.archive.ArchiveWriter;
import io.openwit.archive.TestUploads;
import io.openwit.archive.scan.ScannedArchive;
import io.openwit.config.ConfigOverrides;
import io.openwit.config.check.SingleOutputConfigReader;
import io.openwit.disk.DelegatingDisk;
import io.openwit.disk.Disk;
import io.openwit.disk.DiskFile;
import io.openwit.disk.FileSystemDisk;
import io.openwit.handoff.FakeStorage;
import io.openwit.handoff.FollowedWal;
import io.openwit.handoff.TestBatches;
import io.openwit.handoff.WalRange;
import io.openwit.handoff.resend.HeardLines;
import io.openwit.handoff.resend.Resend;
import io.openwit.handoff.resend.ResendTarget;
import io.openwit.handoff.select.OutputRowSelection;
import io.openwit.handoff.sent.SentNote;
import io.openwit.handoff.sent.SentRecordDirectory;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.nodes.Ended;
import io.openwit.objects.ObjectUrl;
import io.openwit.output.otlp.FakeBackend;
import io.openwit.output.otlp.FakeBackend.Answer;
import io.openwit.output.otlp.OtlpBackendConfig;
import io.openwit.restore.ArchiveRestore;
import io.openwit.restore.RestoreResult;
import io.openwit.telemetry.Telemetry;
import io.openwit.testing.Effort;
import io.openwit.testing.TestClocks;
import io.openwit.wal.FollowerCursor;
import io.openwit.wal.Frame;
import io.openwit.wal.WalPosition;
import io.openwit.wal.WalVerifier;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.arrow.flight.CallStatus;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// `archive restore --output` on the files of a real WAL and archive.
@Tag(Effort.WIDE)
class ArchiveToOutputRestorerTest {
    private static final TenantId ACME = new TenantId("acme");
    private static final TenantId BETA = new TenantId("beta");
    private static final long DAY_MILLIS = 86_400_000;

    @TempDir
    Path dir;

    private final Disk disk = new FileSystemDisk();
    private final TestClocks clocks =
            new TestClocks(Instant.parse("2026-11-24T10:00:00Z").getEpochSecond() * 1_000_000_000L);
    private final FakeBackend backend = FakeBackend.of(OtlpBackendConfig.Protocol.HTTP);

    /// Where each row's batch stands in the WAL.
    private final Map<String, WalRange> places = new HashMap<>();

    private Path data;
    private String source;
    private FollowedWal wal;
    private ArchiveWriter archive;
    private String entry = "otlp: {endpoint: \"" + backend.url() + "\"}";

    @BeforeEach
    void open() throws IOException {
        data = dir.resolve("data");
        source = data.toString();
        wal = new FollowedWal(data, clocks);
        openArchive();
        Files.createDirectories(directory().path());
    }

    @AfterEach
    void close() throws IOException {
        archive.close();
        wal.close();
        backend.close();
    }

    @Test
    void selectedBatchesArriveOldestFirstAndOtherFilesAreNotRead() throws Exception {
        append(ACME, "a");
        append(BETA, "b");
        append(ACME, "c");
        append(new TenantId("other"), "x");
        wal.append(TestBatches.of(Signal.TRACES, ACME, "span"));
        archive();
        try (Stream<Path> files = Files.walk(data.resolve("archive"))) {
            for (Path file : files.filter(path -> path.toString().matches(".*(other|traces).*arrows")).toList()) {
                Files.delete(file);
            }
        }
        entry += ", signals: [logs], tenants: [acme, beta]";

        Ended ended = restore(0);

        assertThat(backend.takenBodies()).containsExactly("a", "b", "c");
        assertThat(ended.out().lines().findFirst().orElseThrow()).contains("stores again", "0 gaps", "--gaps");
        assertThat(ended.out()).contains("rows: 3 taken, 0 refused, 0 rejected");
        assertThat(stateFiles()).isEmpty();
    }

    @Test
    void allRowsIgnoresSelect() throws Exception {
        append(ACME, "a");
        archive();
        entry += ", select: {services: [checkout]}";

        assertThat(restore(0).out()).contains("rows: 0 taken");
        restore(0, "--all-rows");

        assertThat(backend.takenBodies()).containsExactly("a");
    }

    @Test
    void anOutputThatKeepsTracesNeedsAllTracesWhichLeavesItsOtherKeysInForce() throws Exception {
        append(ACME, "a", "secret");
        archive();
        entry += ", select: {keep_traces: {logs: severity > 16}, where: {logs: body != 'secret'}}";

        assertThat(restore(2).errors()).contains("add --all-traces");
        restore(0, "--all-traces");

        assertThat(backend.takenBodies()).containsExactly("a");
    }

    @Test
    void gapsSendsExactlyTheSkippedBatchesAlsoAcrossARestart() throws Exception {
        append(ACME, "before", "first", "delivered", "copied");
        archive.close();
        openArchive();
        append(ACME, "last", "after");
        archive();
        leaveGap(range("first", "first"), range("copied", "last"));

        restore(0, "--gaps");
        restore(0, "--gaps");

        assertThat(backend.takenBodies()).containsExactly("first", "copied", "last");
        assertThat(OutputGap.list(directory())).isEmpty();
        assertThat(stateFiles()).isEmpty();
    }

    @Test
    void runsWithFiltersFillAGapTogether() throws Exception {
        append(ACME, "a");
        append(BETA, "b");
        append(new TenantId("gamma"), "c");
        archive();
        leaveGap(range("a", "c"));

        restore(0, "--tenant", "unknown");
        assertThat(restore(1, "--tenant", "acme").errors()).contains("gap stays", "the options leave out");
        restore(1, "--gaps", "--tenant", "beta");
        assertThat(OutputGap.list(directory())).hasSize(1);
        restore(0, "--gaps");

        assertThat(backend.takenBodies()).containsExactly("a", "b", "c");
        assertThat(OutputGap.list(directory())).isEmpty();
    }

    @Test
    void gapStaysUntilTheArchiveHasReachedItsEnd() throws Exception {
        append(ACME, "a");
        archive();
        append(ACME, "b");
        leaveGap(range("a", "b"));

        assertThat(restore(1, "--gaps").errors()).contains("has not reached the end yet").containsOnlyOnce("gap stays");
        archive();
        restore(0, "--gaps");

        assertThat(backend.takenBodies()).containsExactly("a", "b");
    }

    @Test
    void gapOfARemovedOutputIsFilledWithoutAnyLaterBatch() throws Exception {
        wal.wal().followers().begin(directory().follower(), WalPosition.BEGINNING);
        append(ACME, "a", "b");
        archive();
        archive.close();
        openArchive();
        new OutputReconciler(disk, data, wal.wal()).plan(List.of(), Set.of(), _ -> wal.wal().durable(), true).apply();

        assertThat(restore(0).out()).contains("1 gap is recorded", "gaps: 1 of 1 filled");

        assertThat(backend.takenBodies()).containsExactly("a", "b");
    }

    @Test
    void gapStaysIfTheArchiveHasDeletedItsBeginningOrSkippedAPart() throws Exception {
        append(ACME, "expired");
        archive();
        clocks.advanceMillis(DAY_MILLIS);
        append(ACME, "a", "b", "c");
        archive();
        Files.move(data.resolve("archive/day=2026-11-24"), dir.resolve("expired"));
        WalRange skipped = range("b", "b");
        Files.createDirectories(data.resolve("archive/gaps"));
        Files.createFile(data.resolve("archive/gaps/" + skipped.first() + "-" + skipped.end() + ".json"));
        OutputGap expired = leaveGap(range("expired", "a"));
        OutputGap holed = leaveGap(skipped);
        leaveGap(range("c", "c"));

        Ended ended = restore(1, "--gaps");

        assertThat(ended.errors()).contains(
                expired.file() + ": the archive begins later",
                holed.file() + ": the archive has skipped this part too");
        assertThat(OutputGap.list(directory())).containsExactly(expired, holed);
    }

    @Test
    void gapNamesOnlyTheBatchesOfItsOwnWal() throws Exception {
        append(ACME, "old1", "old2", "old3", "old4");
        archive();
        leaveGap(range("old1", "old1"));
        archive.close();
        wal.lose();
        openArchive();
        append(ACME, "new1", "new2", "new3");
        archive();
        leaveGap(range("new2", "new3"));
        assertThat(range("new2", "new3")).isEqualTo(range("old2", "old3"));

        restore(0, "--gaps");

        assertThat(backend.takenBodies()).containsExactly("old1", "new2", "new3");
    }

    @Test
    void gapStaysIfItsWalWasLostBeforeTheArchiveHadItsEnd() throws Exception {
        append(ACME, "archived");
        archive();
        append(ACME, "lost");
        leaveGap(range("archived", "lost"));
        archive.close();
        wal.lose();
        openArchive();

        assertThat(restore(1, "--gaps").errors()).contains("does not follow that WAL any more");
    }

    @Test
    void refusedAndRejectedRowsKeepTheGapAndOnlyTheirBatchesAreSentAgain() throws Exception {
        append(ACME, "good", "bad");
        wal.append(TestBatches.of(Signal.TRACES, ACME, "old span", "young span"));
        append(ACME, "fine");
        archive();
        leaveGap(range("good", "fine"));
        backend.answerWith(request -> request.signal() == Signal.TRACES
                ? Answer.partial(1, "too old")
                : request.bodies().contains("bad") ? Answer.invalid("bad row") : Answer.ok());

        Ended ended = restore(1, "--gaps");
        assertThat(ended.out()).contains("rows: 3 taken, 1 refused, 1 rejected", "gaps: 0 of 1 filled");
        assertThat(ended.errors()).contains("bad row", "too old", "not all batches have arrived");

        backend.answerWith(_ -> Answer.ok());
        assertThat(restore(0, "--gaps").out()).contains("continuing: 2 batches", "rows: 3 taken");
        assertThat(backend.takenBodies()).containsExactlyInAnyOrder("good", "bad", "fine");
    }

    @Test
    void repeatedRestoreSendsOnlyTheRefusedRowsOfABatch() throws Exception {
        wal.append(TestBatches.logs(ACME, "a", "bad", "b", "worse", "c"));
        archive();
        List<String> refused = new ArrayList<>(List.of("bad", "worse"));
        backend.answerWith(request -> disjoint(request.bodies(), refused) ? Answer.ok() : Answer.invalid("bad row"));

        assertThat(restore(1).out()).contains("rows: 3 taken, 2 refused");
        assertThat(restore(1).out()).contains("rows: 0 taken, 2 refused");
        refused.remove("bad");
        assertThat(restore(1).out()).contains("rows: 1 taken, 1 refused");
        refused.clear();
        restore(0);

        assertThat(backend.takenBodies()).containsExactlyInAnyOrder("a", "bad", "b", "worse", "c");
    }

    @Test
    void gapStaysAfterARestoreWithAnotherSelectionOrAddress() throws Exception {
        wal.wal().followers().begin(directory().follower(), WalPosition.BEGINNING);
        append(ACME, "a");
        archive();
        String own = entry;
        ConfigOverrides none = new ConfigOverrides(List.of(), Optional.empty(), Optional.empty());
        directory().use(SingleOutputConfigReader.read("vendor", Optional.of(config()), none, _ -> null).identity());
        OutputGap gap = leaveGap(range("a", "a"));

        entry = own + ", signals: [traces]";
        assertThat(restore(1, "--gaps").errors()).contains("another address or selects other rows");
        directory().retire();
        try (FakeBackend other = FakeBackend.of(OtlpBackendConfig.Protocol.HTTP)) {
            entry = "otlp: {endpoint: \"" + other.url() + "\"}";
            assertThat(restore(0).out()).contains("gaps: 0 of 1 filled");
            assertThat(other.takenBodies()).containsExactly("a");
        }
        assertThat(OutputGap.list(directory())).containsExactly(gap);
        assertThat(OutputDirectory.withGaps(disk, data)).containsExactly("vendor");

        entry = own.replace("}", ", headers: {x-api-key: rotated}}");
        assertThat(restore(0, "--gaps").out()).contains("gaps: 1 of 1 filled");
        assertThat(backend.takenBodies()).containsExactly("a");
    }

    @Test
    void secondRestoreAtTheSameTimeSendsNothing() throws Exception {
        append(ACME, "a");
        archive();
        leaveGap(range("a", "a"));
        backend.answerWith(_ -> Answer.invalid("not yet"));
        restore(1, "--gaps");
        int requests = backend.requests().size();

        try (Closeable _ = disk.lock(stateFiles().getFirst()).orElseThrow()) {
            assertThat(restore(1, "--gaps").errors()).contains("another command is sending");
            assertThat(restore(1).errors()).contains("another command is sending");
        }

        assertThat(backend.requests()).hasSize(requests);
    }

    @Test
    void gapFromTheBeginningOfTheWalIsFilled() throws Exception {
        archive.close();
        openArchive();
        append(ACME, "a");
        archive();
        List<WalRange> skipped = List.of(new WalRange(WalPosition.BEGINNING.bytes(), wal.endBytes()));
        leaveGap(OutputGap.fromFirstBatch(new WalVerifier(disk, data), skipped).getFirst());

        assertThat(restore(0, "--gaps").out()).contains("gaps: 1 of 1 filled");
    }

    @Test
    void interruptedRestoreContinuesOnlyWithTheSameOptions() throws Exception {
        append(ACME, "a", "b", "c");
        archive();
        try (FakeStorage storage = new FakeStorage(0)) {
            entry = "flight: {endpoint: \"grpc://127.0.0.1:" + storage.port() + "\"}";
            storage.react((id, answers) -> {
                if (answers.before() == 2) {
                    throw CallStatus.UNAVAILABLE.withDescription("going away").toRuntimeException();
                }
                answers.answer(id);
            });
            assertThat(restore(1).errors()).contains("going away", "the same command continues it");
            storage.react((id, answers) -> answers.answer(id));

            String state = stateFiles().getFirst().toString();
            assertThat(restore(1, "--tenant", "acme", "--state", state).errors()).contains("is not the state of");
            assertThat(restore(0, "--tenant", "acme").out()).contains("3 answered, 0 answered before");
            assertThat(restore(0).out()).contains("1 answered, 2 answered before", "rows: 1 taken");
        }
    }

    @ParameterizedTest
    @CsvSource({"--left-out, --gaps", "--gaps, --left-out"})
    void theRowsOfAGapAreSentOnceWhicheverOptionComesFirst(String first, String second) throws Exception {
        append(ACME, "a", "debug");
        archive();
        leaveGap(range("a", "debug"));
        entry += ", select: {where: {logs: body != 'debug'}}";

        restore(0, first);
        restore(0, second);

        assertThat(backend.takenBodies()).containsExactly("a", "debug");
        assertThat(OutputGap.list(directory())).isEmpty();
    }

    @Test
    void aBackfillSkipsTheRowsOfAGapIfTheirRecordIsDamaged() throws Exception {
        append(ACME, "a", "b");
        archive();
        leaveGap(range("a", "b"));
        restore(0, "--left-out");
        try (Stream<Path> files = Files.walk(data.resolve("archive/sent"))) {
            Path record = files.filter(Files::isRegularFile).findFirst().orElseThrow();
            byte[] bytes = Files.readAllBytes(record);
            bytes[bytes.length - 6] ^= 1;
            Files.write(record, bytes);
        }

        assertThat(restore(1, "--left-out").errors()).contains("the record of sent rows is damaged");

        assertThat(backend.takenBodies()).containsExactly("a", "b");
    }

    @Test
    void rowsThatARemovedOutputOfTheAccountHasNeverPassedAreMissing() throws Exception {
        wal.wal().followers().begin(OutputDirectory.FOLLOWER_PREFIX + "second", WalPosition.BEGINNING);
        append(ACME, "a");
        archive();
        ConfigOverrides none = new ConfigOverrides(List.of(), Optional.empty(), Optional.empty());
        OutputConfig output = SingleOutputConfigReader.read("vendor", Optional.of(config()), none, _ -> null);
        try (SentRecordDirectory record =
                new SentRecordDirectory(disk, data.resolve("archive"), output.recordOwner(), new Random(1))) {
            Frame batch = wal.frames().getLast();
            BitSet twoOutputs = BitSet.valueOf(new byte[] {0b11});
            record.write(List.of(new SentNote(SentNote.Kind.SHARED, batch.id(), batch.arrivalNanos(), twoOutputs)));
        }
        assertThat(restore(0, "--left-out").out()).contains("has not processed them yet");

        Files.createDirectories(OutputDirectory.of(disk, data, "second").path());
        new OutputReconciler(disk, data, wal.wal()).plan(List.of(), Set.of(), _ -> wal.wal().durable(), true).apply();

        assertThat(restore(1, "--left-out").errors()).contains("no record says what the output has sent of 1 row ");
        assertThat(backend.requests()).isEmpty();
    }

    @Test
    void aTimeThatTheRecordOrTheArchiveLacksIsNamed() throws Exception {
        append(ACME, "expires");
        archive();
        clocks.advanceMillis(7 * DAY_MILLIS);
        append(ACME, "before the output");
        archive();

        assertThat(restore(1, "--left-out", "--from", "2026-11-24T00:00:00Z").errors())
                .contains("lacks the time before 2026-12-01", "1 row that arrived from 2026-12-01T10:00:03Z");
        assertThat(backend.requests()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"--left-out", "--all-rows", "--dry-run", "--where=body > ''"})
    void aTimeThatTheArchiveHasNotReachedIsNamed(String kind) throws Exception {
        append(ACME, "archived");
        archive();
        append(ACME, "waits");

        assertThat(restore(1, kind, "--from", "2026-11-24 10:00:01").errors())
                .contains("has not reached the rows that arrived from 2026-11-24T10:00:03Z on");
        restore(0, kind, "--from", "2026-11-24 10:00:01", "--to", "2026-11-24 10:00:03");
        archive();
        restore(0, "--dry-run", "--from", "2026-11-24 09:30");
    }

    @Test
    void withoutATimeARestoreFromADiskAsksForAllRowsUpToNow() throws Exception {
        append(ACME, "archived");
        archive();
        leaveGap(range("archived", "archived"));
        append(ACME, "waits");

        assertThat(restore(1, "--left-out").errors()).contains("has not reached");
        assertThat(restore(1).errors()).contains("missing: the archive has not reached");
        Ended cost = Ended.openwit(dir, "cost", data.toString(), "--from", "2026-11-24 10:00:01");
        assertThat(cost.out()).contains("the archive has no rows in this time range", "has not reached");
    }

    @Test
    void aRepeatedRestoreAfterTheArchiveHasCaughtUpSendsOnlyTheRest() throws Exception {
        append(ACME, "archived");
        archive();
        append(ACME, "waits");

        restore(1, "--from", "2026-11-24 10:00");
        archive();
        restore(0, "--from", "2026-11-24 10:00");

        assertThat(backend.takenBodies()).containsExactly("archived", "waits");
    }

    @Test
    void aRestoreWaitsForAnArchiveThatIsASecondBehind() throws Exception {
        append(ACME, "a");
        archive();
        append(ACME, "b");
        // The archive moves only when the restore has read its position, and looks into the WAL.
        ScannedArchive watched = new ScannedArchive.OnDisk(new DelegatingDisk(disk) {
            @Override
            public DiskFile openForReading(Path path) throws IOException {
                if (path.toString().endsWith(".wal")) {
                    archive();
                }
                return super.openForReading(path);
            }
        }, data);
        List<String> lines = new ArrayList<>();
        ResendTarget to = new ResendTarget(new OutputRowSelection(Set.of(), Set.of()), () -> null);
        clocks.advanceMillis(500);

        RestoreResult result = new ArchiveRestore(watched, ArchiveSelection.ALL.between(0, Long.MAX_VALUE),
                (_, _) -> true, to, clocks)
                .run(new Resend(Optional.empty(), new HeardLines(lines, lines)), true);

        assertThat(result.missing()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"0, true", "0, false", "2, true", "2, false"})
    void aTimeThatTheArchiveHasSkippedIsNamedAlsoAtItsEndAndAcrossDays(int days, boolean keepsFile) throws Exception {
        append(ACME, "before");
        archive();
        append(ACME, "skipped");
        Path file = skipInArchive("skipped");
        String[] hour = {"--from", "2026-11-24 10:00:02", "--to", "2026-11-24 10:30"};

        assertThat(restore(1, hour).errors()).contains("has skipped rows that arrived after 2026-11-24T10:00:00Z");

        clocks.advanceMillis(days * DAY_MILLIS + 3_600_000);
        openArchive();
        append(ACME, "after");
        archive();
        if (!keepsFile) {
            Files.delete(file);
        }
        String day = "2026-11-" + (24 + days);
        assertThat(restore(1, hour).errors()).contains("after 2026-11-24T10:00:00Z and before " + day + "T11:00:03");
        restore(1, "--from", day + " 10:40");
        restore(0, "--from", day + " 11:00:04");
        restore(keepsFile ? 1 : 0);
    }

    @Test
    void aTimeThatTheArchiveHasDeletedIsNamedOnlyIfItIsAskedFor() throws Exception {
        append(ACME, "a");
        archive();
        append(ACME, "b");
        archive();
        long second = Instant.parse("2026-11-24T10:00:01Z").getEpochSecond() * 1_000_000_000L;
        Files.createFile(data.resolve("archive/expired-before-" + second));

        assertThat(restore(1, "--from", "2026-11-24 10:00").errors())
                .contains("lacks the time before 2026-11-24T10:00:01Z");
        restore(1, "--day", "2026-11-24");
        restore(1, "--to", "2026-11-24T10:00:01Z");
        restore(0, "--from", "2026-11-24T10:00:01Z");
        restore(0);
    }

    @Test
    void aRestoreWithoutATimeAsksForRowsThatWereEvictedBeforeTheyExpired() throws Exception {
        append(ACME, "a");
        archive();
        append(ACME, "b");
        archive();
        long second = Instant.parse("2026-11-24T10:00:01Z").getEpochSecond() * 1_000_000_000L;
        Files.createFile(data.resolve("archive/evicted-before-" + second));

        assertThat(restore(1).errors()).contains("lacks the time before 2026-11-24T10:00:01Z");
        restore(0, "--from", "2026-11-24T10:00:01Z");
        Ended cost = Ended.openwit(dir, "cost", data.toString(), "--from", "2026-11-24 10:00");
        assertThat(cost.out()).contains("lacks the time before 2026-11-24T10:00:01Z");
        assertThat(cost.code()).isZero();
    }

    @Test
    void anIncompleteRestoreOfARelativeTimeNamesTheTimeThatContinuesIt() throws Exception {
        append(ACME, "archived");
        archive();
        append(ACME, "waits");

        String advice = restore(1, "--from", "400000h").errors();
        archive();
        restore(0, "--from", advice.replaceFirst("(?s).*repeat the command with --from (\\S+);.*", "$1"));

        assertThat(backend.takenBodies()).containsExactly("archived", "waits");
    }

    @Test
    void theBucketOfALostNodeRefillsStorageUpToItsEnd() throws Exception {
        append(ACME, "a");
        archive();
        ObjectUrl bucket = ObjectUrl.of(Files.createDirectories(dir.resolve("bucket")));
        TestUploads.upload(data.resolve("archive"), bucket, clocks);

        try (FakeStorage storage = new FakeStorage(0)) {
            Ended ended = Ended.openwit(dir, "archive", "restore", bucket.toString(), "--from", "2026-11-24 09:00",
                    "--endpoint", "grpc://127.0.0.1:" + storage.port(), "--state", dir.resolve("state").toString());

            assertThat(ended.code()).as(ended.errors()).isZero();
            assertThat(ended.out()).contains("1 answered", "note: the bucket has no rows that arrived from");
        }
    }

    @Test
    void rowsOfAPartialSuccessEndEachBackfillWithOneUntilTheyAreSentAgain() throws Exception {
        wal.append(TestBatches.logs(ACME, "a", "b", "c", "d"));
        archive();
        leaveGap(new WalRange(wal.frames().getLast().position().bytes(), wal.endBytes()));
        backend.answerWith(_ -> Answer.partial(3, "over the quota"));

        for (int run = 0; run < 2; run++) {
            assertThat(restore(1, "--left-out").errors()).contains(
                    "4 rows that arrived from 2026-11-24T10:00:00Z to 2026-11-24T10:00:00.001Z", "--rejected");
        }
        assertThat(backend.requests()).hasSize(1);
        backend.answerWith(_ -> Answer.ok());

        assertThat(restore(0, "--left-out", "--rejected").out()).contains("rows: 4 taken");
        assertThat(restore(0, "--left-out").out()).contains("4 rows were already sent");
    }

    @Test
    void aRestoreFromOneNodeSaysThatAClusterHasMore() throws Exception {
        append(ACME, "a");
        archive();

        assertThat(restore(1, "--trace", "abc").out()).contains("the rows of one node", "archive.url");
        assertThat(restore(0, "--where", "body = 'a'", "--set", "networking.gossip.seeds=[127.0.0.1:7946]").out())
                .contains("the rows of one node");
        assertThat(restore(0, "--where", "body = 'a'").out()).doesNotContain("one node");
    }

    @Test
    void aBackfillFromTheBucketNamesTheBacklogAndTheEndOfTheBucket() throws Exception {
        append(ACME, "waits in the backlog");
        archive();
        restoreFromBucket();

        assertThat(restore(1, "--left-out").errors()).contains("1 row that arrived", "backlog")
                .doesNotContain("--all-rows");
        assertThat(restore(1, "--dry-run", "--from", "2026-11-24 09:00").errors())
                .contains("the bucket has no rows that arrived from 2026-11-24T10:00:00.001Z on")
                .as("a restore with another range sends all rows again").doesNotContain("--to");
        restore(1, "--dry-run", "--to", "2026-11-20 00:00");
        assertThat(restore(1, "--left-out", "--from", "1m").errors()).contains("the bucket has no rows that arrived");
        restore(0, "--dry-run", "--from", "2026-11-24 09:00", "--to", "2026-11-24T10:00:00.001Z");
        assertThat(backend.requests()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void aBucketNamesTheTimeThatItsArchiveHasSkipped(int days) throws Exception {
        append(ACME, "before");
        archive();
        append(ACME, "skipped");
        skipInArchive("skipped");
        clocks.advanceMillis(days * DAY_MILLIS + 3_600_000);
        openArchive();
        append(ACME, "after");
        archive();
        append(ACME, "last");
        archive();
        restoreFromBucket();
        String day = "2026-11-" + (24 + days);

        assertThat(restore(1, "--from", "2026-11-24 10:00:02", "--to", "2026-11-24 10:30").errors())
                .contains("lacks rows of n1 that arrived after 2026-11-24T10:00:00Z and before " + day
                        + "T11:00:04Z");
        restore(1);
        assertThat(backend.takenBodies()).containsExactly("before", "after", "last");
        restore(0, "--from", day + " 11:00:04", "--to", day + " 11:00:06");
    }

    @Test
    void aBucketThatBeginsInTheMiddleOfADayLacksTheTimeBefore() throws Exception {
        archive.close();
        append(ACME, "first of the start", "second", "first in the bucket");
        FollowerCursor follower = wal.follower(ArchiveWriter.NAME, true);
        follower.advance(new WalPosition(places.get("second").end()));
        follower.commit();
        openArchive();
        archive();
        restoreFromBucket();

        assertThat(restore(1, "--from", "2026-11-24 09:00", "--to", "2026-11-24T10:00:00.001Z").errors())
                .contains("lacks the time before 2026-11-24T10:00:00Z");
        restore(0, "--from", "2026-11-24 10:00", "--to", "2026-11-24T10:00:00.001Z");
    }

    @Test
    void anArchiveWhosePositionIsDamagedMayLackAllAfterItsLastRow() throws Exception {
        append(ACME, "archived");
        archive();
        append(ACME, "waits");
        try (Stream<Path> files = Files.walk(data)) {
            Path position = files.filter(file -> file.endsWith("archive.position")).findAny().orElseThrow();
            Files.writeString(position, "x".repeat((int) Files.size(position)));
        }

        assertThat(restore(1, "--from", "2026-11-24 10:00").errors())
                .contains("has not reached the rows that arrived from 2026-11-24T10:00:00");
    }

    @ParameterizedTest
    @ValueSource(strings = {"2026-11-24 10:01", "2026-11-24 10:01:00", "2026-11-24 10:01:00.000 UTC",
        "2026-11-24T10:01", "2026-11-24T10:01Z", "2026-11-24 11:01:00+01:00", "2026-11-24T10:01:00Z"})
    void aTimeAsTheConsoleShowsItIsUtc(String time) throws Exception {
        clocks.advanceMillis(57_000);
        append(ACME, "early");
        archive();
        append(ACME, "late");
        archive();

        restore(0, "--from", time);
        restore(0, "--to", time);

        assertThat(backend.takenBodies()).containsExactly("late", "early");
    }

    @Test
    void aDryRunCountsWhatTheRealRunThenSendsAndChangesNothing() throws Exception {
        append(ACME, "before", "good", "bad");
        archive();
        leaveGap(range("good", "bad"));

        assertThat(restore(0, "--gaps", "--dry-run").out()).contains("would send 2 rows");
        assertThat(stateFiles()).isEmpty();
        assertThat(OutputGap.list(directory())).hasSize(1);
        assertThat(backend.requests()).isEmpty();

        backend.answerWith(request -> request.bodies().contains("bad") ? Answer.invalid("bad row") : Answer.ok());
        restore(1);
        backend.answerWith(_ -> Answer.ok());

        assertThat(restore(0, "--dry-run").out()).contains("would send 1 row,");
        assertThat(restore(0).out()).contains("rows: 1 taken");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--left-out", "--gaps", "--where=body > ''"})
    void everyKindOfRestoreWorksRoundALostCatalogue(String kind) throws Exception {
        append(ACME, "a", "b");
        append(BETA, "c");
        archive();
        leaveGap(range("a", "c"));
        Files.delete(data.resolve("archive/day=2026-11-24/batches.catalogue"));

        assertThat(restore(1, kind).errors()).contains("the catalogue is missing");

        assertThat(backend.takenBodies()).containsExactly("a", "b", "c");
    }

    @Test
    void whereNarrowsARestoreAndADryRunSendsNothing() throws Exception {
        append(ACME, "a", "b", "secret");
        archive();
        entry += ", select: {where: {logs: body != 'secret'}}";

        assertThat(restore(0, "--dry-run").out()).contains("would send 2 rows");
        restore(0, "--where", "body > 'a'");

        assertThat(backend.takenBodies()).containsExactly("b");
        assertThat(restore(2, "--where", "bod = 1").errors()).contains("nearest known one is body");
        assertThat(restore(2, "--trace", "xyz").errors()).contains("--trace must be");
        assertThat(restore(2, "--from", "yesterday").errors()).contains("an age such as 2h");
    }

    @Test
    void aBackfillKeepsToTheRateOfItsOutput() throws Exception {
        append(ACME, "a", "b", "c");
        append(BETA, "d", "e", "f");
        archive();
        entry += ", max_rows_per_second: 5";

        restore(0);

        assertThat(backend.takenBodies()).containsExactly("a", "b", "c", "d", "e", "f");
        assertThat(backend.requests()).allMatch(request -> request.rows() <= 5);
        assertThat(backend.requests().getFirst().rows()).isOne();
    }

    @Test
    void messagesHaveNoSecrets() throws Exception {
        append(ACME, "a");
        archive();
        backend.answerWith(_ -> Answer.invalid("no"));
        String url = backend.url().toString().replace("//", "//user:hunter2@") + "?key=hunter2";

        Ended ended = Ended.openwit(dir, "archive", "restore", data.toString(), "--forward", url);

        assertThat(ended.code()).isEqualTo(1);
        assertThat(ended.out() + ended.errors()).contains("output forward", "rejects 1 row ").doesNotContain("hunter2");
        assertThat(stateFiles()).singleElement()
                .satisfies(file -> assertThat(file).content().doesNotContain("hunter2"));
    }

    @Test
    void mistakesInTheOptionsAreNamed() throws Exception {
        append(ACME, "a");
        archive();

        assertThat(restore(2, "--all").errors()).contains("--all does not apply to an output");
        assertThat(Ended.openwit(dir, "archive", "restore", data.toString(), "--gaps").errors())
                .contains("--gaps needs --output");
        assertThat(Ended.openwit(dir, "archive", "restore", data.toString(), "--output", "typo").errors())
                .contains("has no output typo");
        Files.delete(directory().path());
        assertThat(restore(2, "--gaps").errors()).contains("no skipped rows are known");
        assertThat(backend.requests()).isEmpty();
    }

    /// A second call starts the node again.
    private void openArchive() throws IOException {
        archive = new ArchiveWriter(
                ArchiveConfig.at(data.resolve("archive"), 1 << 30), wal.follower(ArchiveWriter.NAME, true), disk,
                clocks,
                new Random(1), new Telemetry(clocks, OpenTelemetry.noop()));
    }

    /// Appends one batch for each row.
    private void append(TenantId tenant, String... rows) throws IOException {
        for (String row : rows) {
            wal.append(TestBatches.logs(tenant, row));
            places.put(row, new WalRange(wal.frames().getLast().position().bytes(), wal.endBytes()));
        }
    }

    private void archive() {
        for (int round = 0; round < 3; round++) {
            archive.step();
            clocks.advanceMillis(1_000);
        }
        assertThat(archive.archivedBytes()).isGreaterThanOrEqualTo(wal.endBytes());
    }

    /// Stops the archive, and leaves a gap for the batch of a row.
    ///
    /// @return the file of the gap
    private Path skipInArchive(String row) throws IOException {
        archive.close();
        WalRange skipped = range(row, row);
        FollowerCursor follower = wal.follower(ArchiveWriter.NAME, true);
        follower.advance(new WalPosition(skipped.end()));
        follower.commit();
        return Files.createFile(Files.createDirectories(data.resolve("archive/gaps"))
                .resolve(skipped.first() + "-" + skipped.end() + ".json"));
    }

    private void restoreFromBucket() throws IOException {
        ObjectUrl bucket = ObjectUrl.of(Files.createDirectories(dir.resolve("bucket")));
        TestUploads.upload(data.resolve("archive"), bucket, clocks);
        source = bucket.toString();
    }

    private WalRange range(String first, String last) {
        return new WalRange(places.get(first).first(), places.get(last).end());
    }

    private OutputGap leaveGap(WalRange... ranges) throws IOException {
        return OutputGap.leave(directory(), wal.wal().start(), List.of(ranges));
    }

    private OutputDirectory directory() {
        return OutputDirectory.of(disk, data, "vendor");
    }

    private List<Path> stateFiles() throws IOException {
        try (Stream<Path> files = Files.list(data.resolve("archive"))) {
            return files.filter(path -> path.toString().endsWith(".state")).toList();
        }
    }

    private Path config() throws IOException {
        return Files.writeString(dir.resolve("node.yaml"), "outputs: [{name: vendor, " + entry + "}]\n");
    }

    private Ended restore(int exitCode, String... options) throws Exception {
        List<String> words = new ArrayList<>(
                List.of("archive", "restore", source, "--output", "vendor", "--config", config().toString()));
        words.addAll(List.of(options));
        // The usual state file of a bucket is in the working directory.
        if (!source.equals(data.toString()) && !words.contains("--left-out")) {
            words.addAll(List.of("--state", dir.resolve(words.hashCode() + ".state").toString()));
        }
        Ended ended = Ended.openwit(dir, words.toArray(String[]::new));
        assertThat(ended.code()).as(ended.out() + ended.errors()).isEqualTo(exitCode);
        return ended;
    }
}
