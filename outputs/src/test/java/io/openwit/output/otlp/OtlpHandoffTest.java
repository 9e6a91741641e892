package io.openwit.output.otlp;

import static io.openwit.output.otlp.SteppedOutput.INVALID;
import static io.openwit.output.otlp.SteppedOutput.TAKEN;
import static io.openwit.output.otlp.SteppedOutput.THROTTLED;
import static io.openwit.output.otlp.SteppedOutput.UNANSWERED;
import static io.openwit.output.otlp.SteppedOutput.UNAVAILABLE;
import static io.openwit.output.otlp.SteppedOutput.marked;
import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.deadletter.BatchDeadLetter;
import io.openwit.disk.FileSystemDisk;
import io.openwit.handoff.DeadLetterMoveResult;
import io.openwit.handoff.TestBatches;
import io.openwit.handoff.WalRange;
import io.openwit.model.BatchId;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.output.otlp.SteppedOutput.Call;
import io.openwit.testing.Effort;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class OtlpHandoffTest {
    private static final TenantId SHOP = new TenantId("shop");
    private static final TenantId BANK = new TenantId("bank");
    private static final Map<String, String> BY_TENANT = Map.of("X-Scope-OrgID", "{tenant}");

    @TempDir
    Path data;

    private SteppedOutput output;

    @BeforeEach
    void openWal() throws IOException {
        output = new SteppedOutput(data);
    }

    @AfterEach
    void closeOutput() throws IOException {
        output.close();
    }

    @Test
    void smallBatchesShareARequestWithoutTheirDuplicates() throws IOException {
        output.start().append("a", "b");
        output.append(Signal.LOGS, SHOP, "b", "c");
        output.append("a");

        output.drain(_ -> TAKEN);

        assertThat(output.taken).containsExactly("a", "b", "c");
        assertThat(output.requests).isOne();
        assertThat(output.counted("sent")).isEqualTo(3);
    }

    @Test
    void lightTrafficLeavesInOneRequestForEachRound() throws IOException {
        output.start();
        trickle("early", 25);
        int before = output.requests;

        trickle("late", 30);

        assertThat(output.requests - before).isEqualTo(3);
    }

    @Test
    void aRestDoesNotDelayARetry() throws IOException {
        output.start();
        trickle("r", 25);
        output.append("last");
        output.pass(200);
        output.handoff.awaitWork(0);
        output.reply(output.open.getFirst(), UNAVAILABLE);
        output.pass(0);

        output.pass(150);

        assertThat(output.open).hasSize(1);
    }

    /// Appends a batch every 20 ms, and lets the output rest as its thread does.
    private void trickle(String prefix, int batches) throws IOException {
        for (int i = 0; i < batches; i++) {
            output.append(prefix + i);
            output.pass(20);
            List.copyOf(output.open).forEach(call -> output.reply(call, TAKEN));
            output.handoff.awaitWork(0);
        }
    }

    @Test
    void noRequestExceedsItsLimitAndTheirSumIsBounded() throws IOException {
        output.maxRequestBytes = 1_000;
        output.maxInFlightBytes = 2_500;
        output.start().append(rows("r", 500));

        output.drain(call -> {
            assertThat(call.bytes()).isLessThanOrEqualTo(1_000);
            assertThat(output.open.stream().mapToInt(Call::bytes).sum()).isLessThanOrEqualTo(2_500);
            return TAKEN;
        });

        assertThat(output.taken).containsExactly(rows("r", 500));
    }

    @Test
    void afterAnOutageTheOldestRowsGoFirstAndNoneCountsAsResent() throws IOException {
        output.maxRequestBytes = 1_000;
        output.start();
        List<String> all = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            output.append(rows("b" + i + "r", 20));
            all.addAll(List.of(rows("b" + i + "r", 20)));
            output.answerAll(_ -> UNAVAILABLE);
            output.pass(1_000);
        }
        assertThat(output.alarms().get("output-failing")).contains("output out", "logs", "503 busy");
        assertThat(output.handoff.storedBytes()).isLessThanOrEqualTo(output.wal.frames().getFirst().position().bytes());

        output.drain(_ -> TAKEN);

        assertThat(output.taken).isEqualTo(all);
        assertThat(output.resent()).isZero();
        assertThat(output.alarms()).isEmpty();
    }

    @Test
    void delayOfTheBackendIsHonouredAlsoIfAnotherRequestSucceeds() throws IOException {
        output.start().append("a");
        output.pass(1);
        output.append("b");
        output.pass(20);

        output.reply(output.open.getFirst(),
                new BackendRequestOutcome.Failed("429", Optional.of(Duration.ofSeconds(30)), false));
        output.reply(output.open.getFirst(), TAKEN);
        output.pass(1);
        output.append("c");
        output.pass(29_999);
        assertThat(output.open).isEmpty();

        output.drain(_ -> TAKEN);
        assertThat(output.taken).containsExactly("b", "a", "c");
    }

    @Test
    void metricsHaveOneRequestInFlight() throws IOException {
        output.start();
        for (String row : List.of("a", "b", "c")) {
            output.append(Signal.METRICS, SHOP, row);
            output.append(Signal.TRACES, SHOP, row + "2");
            output.pass(20);
        }

        assertThat(output.open).filteredOn(call -> call.signal() == Signal.METRICS).hasSize(1);
        assertThat(output.open).filteredOn(call -> call.signal() == Signal.TRACES).hasSize(3);
    }

    @Test
    void noYoungLogOvertakesAnOldBacklog() throws IOException {
        output.maxRequestBytes = 1_000;
        output.start().append(rows("old", 100));
        output.clocks.advanceMillis(301_000);
        long now = output.clocks.wallNanos();
        output.wal.append(TestBatches.timed(Signal.LOGS, SHOP, _ -> now, marked(rows("young", 500))));

        for (output.pass(1); !output.taken.contains("old99"); output.pass(1)) {
            assertThat(output.open).filteredOn(call -> call.rows().getLast().startsWith("young"))
                    .allSatisfy(call -> assertThat(output.open).containsExactly(call));
            output.reply(output.open.getFirst(), TAKEN);
        }

        assertThat(output.open).hasSize(4);
    }

    @Test
    void lateLogsThatSpanAnHourHaveOneRequestInFlight() throws IOException {
        output.maxRequestBytes = 1_000;
        output.clocks.advanceMillis(3_600_000);
        output.start().wal.append(TestBatches.timed(Signal.LOGS, SHOP,
                text -> 1 + Long.parseLong(text.replaceAll("\\D", "")) * 7_200_000_000L, marked(rows("late", 500))));

        output.pass(1);

        assertThat(output.open).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 70})
    void requestAboveTheBurstIsHalvedUntilItPassesAndGrowsAgainLater(int burstRows) throws Exception {
        output.start().append(rows("earlier", 400));
        output.drain(_ -> TAKEN);
        output.append(rows("r", 500));

        output.drain(call -> call.rows().size() > burstRows ? THROTTLED : TAKEN);

        assertThat(output.taken).hasSize(900).endsWith(rows("r", 500));
        assertThat(output.requests).isLessThan(40 + 2 * 500 / burstRows);
        int before = output.requests;
        output.append(rows("s", 5_000));
        output.drain(_ -> TAKEN);
        assertThat(output.requests - before).isLessThan(30);
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "1, 5", "5, 60"})
    @Tag(Effort.WIDE)
    void limitOfRequestsDoesNotMakeThemTiny(int allowed, int seconds) throws Exception {
        output.maxRequestBytes = 4_000;
        output.start().append(rows("r", 5_000));
        Map<Long, Integer> requestsByPeriod = new HashMap<>();
        List<Call> passed = new ArrayList<>();

        for (int i = 0; i < 10_000 && output.taken.size() < 5_000; i++) {
            long period = output.clocks.wallNanos() / (seconds * 1_000_000_000L);
            output.answerAll(
                    call -> requestsByPeriod.merge(period, 1, Integer::sum) <= allowed && passed.add(call)
                            ? TAKEN
                            : THROTTLED);
            output.pass(100);
        }

        assertThat(output.taken).hasSize(5_000);
        assertThat(new HashSet<>(output.taken)).isEqualTo(Set.of(rows("r", 5_000)));
        int fullRequests = passed.stream().mapToInt(Call::bytes).sum() / output.maxRequestBytes;
        assertThat(passed).hasSizeLessThan(2 * fullRequests);
    }

    @Test
    void alarmSaysHowLongTheBackendLetsAQueuePause() throws IOException {
        output.start().append("a");

        output.answerAll(_ -> new BackendRequestOutcome.Failed("429", Optional.of(Duration.ofHours(1)), false, true));

        assertThat(output.alarms().get("output-failing")).contains("the queue pauses for 3600 s");
    }

    @Test
    void refusalThatAnEmptyRequestGetsTooKeepsTheRows() throws Exception {
        Supplier<BackendRequestOutcome> wrongKey =
                () -> new BackendRequestOutcome.Invalid("HTTP 400", "HTTP 400: bad key, request a" + output.requests);
        output.toEmptyRequest = () -> output.requests % 5 == 0 ? UNAVAILABLE : wrongKey.get();
        output.start().append(rows("r", 50));
        for (int i = 0; i < 20; i++) {
            output.answerAll(_ -> wrongKey.get());
            output.pass(5_000);
        }
        output.toEmptyRequest = wrongKey;
        output.answerAll(_ -> wrongKey.get());
        assertThat(output.alarms().get("output-failing")).contains("HTTP 400: bad key", "a request without rows");

        output.drain(_ -> TAKEN);

        assertThat(output.taken).containsExactly(rows("r", 50));
        assertThat(output.alarms()).isEmpty();
    }

    @Test
    void refusalOfTheSetUpMayHaveOtherWordsForAnEmptyRequest() throws Exception {
        output.toEmptyRequest = () -> new BackendRequestOutcome.Invalid("HTTP 400", "HTTP 400: invalid endpoint");
        output.start().append(rows("r", 5));
        for (int i = 0; i < 10; i++) {
            output.answerAll(_ -> new BackendRequestOutcome.Invalid("HTTP 400", "HTTP 400: cannot route these logs"));
            output.pass(5_000);
        }

        output.drain(_ -> TAKEN);

        assertThat(output.taken).containsExactly(rows("r", 5));
    }

    static Stream<BackendRequestOutcome> repliesOfHealthyBackendsToAnEmptyRequest() {
        return Stream.of(
                TAKEN,
                new BackendRequestOutcome.Invalid("HTTP 422",
                        "HTTP 422: error at least one valid stream is required for ingestion"),
                new BackendRequestOutcome.Invalid("HTTP 400", "HTTP 400: the request is empty"),
                new BackendRequestOutcome.Failed("HTTP 500: error when ingesting payload", Optional.empty(), false));
    }

    @ParameterizedTest
    @MethodSource("repliesOfHealthyBackendsToAnEmptyRequest")
    void badRowHoldsUpNoQueueOfAHealthyBackend(BackendRequestOutcome toEmptyRequest) throws Exception {
        output.toEmptyRequest = () -> toEmptyRequest;
        output.start().append("bad", "good");

        output.drain(call -> call.rows().contains("bad")
                ? new BackendRequestOutcome.Invalid("HTTP 400", "HTTP 400: entry too old") : TAKEN);

        assertThat(output.refused()).containsExactly("bad");
        assertThat(output.taken).containsExactly("good");
    }

    @Test
    void deadLetterAndAlarmSayIfTheBackendMayHaveKeptTheRows() throws Exception {
        output.start().append("alone");
        output.drain(_ -> INVALID);
        output.append("kept", "late");

        output.drain(_ -> INVALID); // Mimir keeps the first point, and refuses its repeat

        assertThat(output.letters.all().getFirst().reason()).isEqualTo("400 bad row");
        assertThat(List.of(output.letters.all().getLast().reason(), output.alarms().get("dead-letters")))
                .allSatisfy(text -> assertThat(text).contains("400 bad row; the backend may have some of these rows"));
    }

    @Test
    void refusedTenantOrSignalHoldsUpNoOther() throws IOException {
        output.headers = BY_TENANT;
        output.start().append(Signal.LOGS, BANK, "bank");
        output.append(Signal.TRACES, SHOP, "span");
        for (String row : rows("shop", 5)) {
            output.append(Signal.LOGS, SHOP, row);
            output.answerAll(call -> call.tenant().equals(SHOP) && call.signal() == Signal.LOGS ? TAKEN : UNAVAILABLE);
            output.pass(1_000);
        }

        assertThat(output.taken).containsExactly(rows("shop", 5));
        assertThat(output.alarms().get("output-failing")).contains("rows by tenant: ");
    }

    @Test
    void fullWindowStopsTheOtherSignalsAndTheAlarmSaysSo() throws IOException {
        output.maxBatches = 4;
        output.start().append(Signal.TRACES, SHOP, "span");
        for (String row : rows("r", 6)) {
            output.append(row);
            output.answerAll(call -> call.signal() == Signal.LOGS ? TAKEN : UNAVAILABLE);
            output.pass(1_000);
        }
        assertThat(output.taken).containsExactly(rows("r", 3));
        assertThat(output.alarms().get("output-failing")).contains("traces", "all other rows of this output wait too");

        output.drain(_ -> TAKEN);

        assertThat(output.taken).hasSize(7);
    }

    @Test
    void deadBackendGetsFewRequestsHoweverManyTenantsWait() throws IOException {
        output.headers = BY_TENANT;
        output.start();
        for (int i = 0; i < 300; i++) {
            output.append(Signal.LOGS, new TenantId("t" + i), "r" + i);
        }

        for (int i = 0; i < 100; i++) {
            output.answerAll(_ -> UNAVAILABLE);
            output.pass(20);
        }

        assertThat(output.requests).isBetween(300, 360);
        output.drain(_ -> TAKEN);
        assertThat(output.taken).containsExactlyInAnyOrder(rows("r", 300));
    }

    @Test
    void tooLargeRequestIsHalvedAndTheLimitIsRemembered() throws Exception {
        Function<Call, BackendRequestOutcome> backend =
                call -> call.bytes() > 2_000 ? new BackendRequestOutcome.TooLarge("413") : TAKEN;
        output.start().append(rows("r", 500));
        output.append("huge " + "x".repeat(3_000), "last");
        output.drain(backend);
        assertThat(output.taken).hasSize(501).doesNotHaveDuplicates();
        assertThat(output.refused()).containsExactly("huge");

        output.append(rows("s", 500));
        output.drain(call -> {
            assertThat(call.bytes()).isLessThanOrEqualTo(2_000);
            return TAKEN;
        });
    }

    @Test
    void overloadThatLooksLikeASizeLimitMakesNoDeadLetter() throws Exception {
        output.start().append(rows("r", 50));
        for (int i = 0; i < 20; i++) {
            output.answerAll(_ -> THROTTLED);
            output.pass(5_000);
        }

        output.drain(_ -> TAKEN);

        assertThat(output.taken).containsExactly(rows("r", 50));
        assertThat(output.refused()).isEmpty();
    }

    @Test
    void refusedRequestIsNarrowedDownToTheRowsAtFault() throws Exception {
        BatchId first = output.start().append(rows("a", 300));
        output.append(rows("b", 300));
        BatchId third = output.append(rows("c", 300));
        List<String> bad = List.of("a0", "a17", "c299");

        output.drain(call -> Collections.disjoint(call.rows(), bad) ? TAKEN : INVALID);

        assertThat(output.refused()).isEqualTo(bad);
        assertThat(output.taken).hasSize(897).doesNotHaveDuplicates();
        assertThat(output.letters.all()).extracting(BatchDeadLetter::batch).containsExactly(first, third);
        assertThat(output.letters.all().getFirst().reason()).startsWith("400 bad row;");
        assertThat(output.counted("refused")).isEqualTo(3);
        assertThat(output.requests).isLessThan(60);
    }

    @Test
    void backendThatRefusesAllCostsFewRequestsAndIsTrustedAgain() throws Exception {
        output.start().append(rows("old", 5_000));
        output.drain(_ -> INVALID);
        assertThat(output.refused()).hasSize(5_000);
        assertThat(output.requests).isLessThan(3 * OtlpSender.MAX_REJECTED_IN_A_ROW);

        output.append(rows("fresh", 100));
        output.drain(call -> call.rows().contains("fresh0") ? INVALID : TAKEN);

        assertThat(output.taken).hasSize(99);
    }

    @Test
    void floodOfRefusedRowsTakesNoOtherBatchWithIt() throws Exception {
        output.start();
        for (int i = 0; i < 5; i++) {
            output.append(Signal.LOGS, BANK, rows("bad" + i + "r", 400));
            output.append(Signal.LOGS, SHOP, rows("good" + i + "r", 3));
        }

        output.drain(call -> call.rows().stream().anyMatch(row -> row.startsWith("bad")) ? INVALID : TAKEN);

        assertThat(output.taken).hasSize(15);
        assertThat(output.refused()).hasSize(2_000);
    }

    @Test
    void resourceAboveTheLimitIsNotRepeatedForEachRow() throws Exception {
        output.maxRequestBytes = 20_000;
        output.start().wal.append(TestBatches.ofService("s".repeat(30_000), marked(rows("r", 1_000))));

        output.drain(_ -> TAKEN);

        assertThat(output.taken).containsExactly(rows("r", 1_000));
        assertThat(output.requests).isLessThan(10);
    }

    @Test
    void resourceAboveTheLimitOfTheBackendIsNotOfferedForEachRow() throws Exception {
        output.start().wal.append(TestBatches.ofService("s".repeat(30_000), marked(rows("r", 300))));
        output.append("small");

        output.drain(call -> call.bytes() > 20_000 ? new BackendRequestOutcome.TooLarge("413") : TAKEN);

        assertThat(output.taken).containsExactly("small");
        assertThat(output.refused()).hasSize(300);
        assertThat(output.requests).isLessThan(60);
    }

    @Test
    void hangingQueueLeavesRoomForAnotherAndRaisesTheAlarmBeforeItsTimeout() throws IOException {
        output.maxRequestBytes = 1_000;
        output.maxInFlightBytes = 4_000;
        output.start().append(rows("r", 500));
        output.pass(1);

        output.append(Signal.TRACES, SHOP, "span");
        output.pass(100);
        assertThat(output.open.getLast().rows()).containsExactly("span");
        output.reply(output.open.getLast(), TAKEN);

        output.pass(10_000);
        assertThat(output.alarms().get("output-failing")).contains("logs", "no answer within 10000 ms so far");
        output.drain(_ -> TAKEN);
        assertThat(output.alarms()).isEmpty();
    }

    @Test
    void refusedRowsStayInTheWalWhileTheDeadLettersAreFull() throws Exception {
        output.maxLetterBytes = 0;
        output.start().append("good", "bad");
        for (int i = 0; i < 5; i++) {
            output.answerAll(call -> call.rows().contains("bad") ? INVALID : TAKEN);
            output.pass(1_000);
        }
        assertThat(output.alarms().get("batch-refused")).contains("400 bad row", "deadletter.max_bytes");
        assertThat(output.follower.lagBytes()).isPositive();

        output.drain(_ -> TAKEN);

        assertThat(output.taken).containsExactly("good", "bad");
        assertThat(output.alarms()).isEmpty();
    }

    @Test
    void partialSuccessIsCountedAndShownAndNotSentAgain() throws IOException {
        output.start().append("a", "b", "c");

        output.drain(_ -> new BackendRequestOutcome.Taken(2, "too old"));

        assertThat(output.requests).isOne();
        assertThat(List.of(output.counted("sent"), output.counted("refused"))).containsExactly(1L, 2L);
        assertThat(output.alarms().get("output-partial-success")).contains("2 rows", "too old");
        output.pass(601_000);
        assertThat(output.alarms()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 7})
    void requestThatIsRejectedWholeBecomesAGapAndHoldsUpNothing(int claimedRows) throws IOException {
        output.maxLetterBytes = 1;
        output.start().append("a", "b");
        output.drain(_ -> new BackendRequestOutcome.Taken(claimedRows, "over the quota"));
        output.append("c");
        output.drain(_ -> TAKEN);

        output.start().drain(_ -> TAKEN);

        assertThat(output.requests).isEqualTo(2);
        assertThat(output.wal.frames()).extracting(frame -> isInGap(frame.position().bytes()))
                .containsExactly(true, false);
        assertThat(List.of(output.counted("sent"), output.counted("refused"))).containsExactly(1L, 2L);
        assertThat(output.alarms().get("output-partial-success")).contains("2 rows", "over the quota");
    }

    @Test
    void rejectedBatchesInARowAreOneRange() throws IOException {
        output.start();
        for (String row : rows("r", 5)) {
            output.append(row);
        }

        output.drain(call -> new BackendRequestOutcome.Taken(call.rows().size(), "over the quota"));

        assertThat(output.gaps).singleElement().satisfies(ranges -> assertThat(ranges).hasSize(1));
    }

    @Test
    void positionPassesARejectedBatchOnlyWhenItsGapIsRecorded() throws IOException {
        output.isGapDiskFull = true;
        output.start().append("a");
        output.answerAll(_ -> new BackendRequestOutcome.Taken(1, "over the quota"));
        output.pass(1_000);
        assertThat(output.handoff.storedBytes()).isLessThan(output.wal.endBytes());

        output.isGapDiskFull = false;
        output.drain(_ -> TAKEN);

        assertThat(output.requests).isOne();
        assertThat(output.gaps).hasSize(1);
    }

    @Test
    void aKillBeforeTheGapIsRecordedLosesNoRejectedRow() throws IOException {
        output.start().append(Signal.TRACES, TenantId.DEFAULT, "waits");
        output.append("rejected");
        output.pass(1);
        output.reply(output.open.getLast(), new BackendRequestOutcome.Taken(1, "over the quota"));
        output.pass(1_000);
        output.taken.clear();

        output.start().drain(_ -> TAKEN);

        assertThat(output.taken).containsExactlyInAnyOrder("waits", "rejected");
        assertThat(output.gaps).isEmpty();
    }

    @Test
    void aStoppingOutputStartsNoRequestWhoseReplyWouldComeTooLate() throws IOException {
        output.start().handoff.beginStop(Duration.ofSeconds(15));
        for (String row : List.of("a", "b")) {
            output.append(row);
            output.pass(1);
            output.pass(6_000);
            output.reply(output.open.getFirst(), TAKEN);
        }

        output.append("late");
        output.answerAll(_ -> TAKEN);
        output.append(Signal.TRACES, TenantId.DEFAULT, "quick");
        output.pass(1_000);
        output.answerAll(_ -> TAKEN);

        assertThat(output.taken).containsExactly("a", "b", "quick");
    }

    @Test
    void aStopRecordsTheGapOfTheLastRejectedRequest() throws IOException {
        output.start().append("a");
        output.pass(1);
        output.reply(output.open.getFirst(), new BackendRequestOutcome.Taken(1, "over the quota"));

        output.handoff.close();

        assertThat(isInGap(output.wal.frames().getFirst().position().bytes())).isTrue();
        output.start();
    }

    @Test
    void aBatchWithADeadLetterHasTheRowsOfARejectedRequestThere() throws Exception {
        output.start().append("bad", "c");

        output.drain(call -> call.rows().contains("bad") ? INVALID : new BackendRequestOutcome.Taken(1, "quota"));

        assertThat(output.refused()).containsExactly("bad", "c");
        assertThat(output.counted("refused")).isEqualTo(2);
        assertThat(output.gaps).isEmpty();
    }

    @Test
    void afterAKillOnlyTheRequestWithoutAnAnswerIsSentAgain() throws IOException {
        output.maxRequestBytes = 1_000;
        output.start().append(rows("r", 300));
        output.append(rows("s", 5));
        output.pass(1);
        Call unanswered = output.open.getFirst();
        while (output.open.size() > 1) {
            output.reply(output.open.getLast(), TAKEN);
            output.pass(300);
        }

        output.start().drain(_ -> TAKEN);

        assertThat(output.taken).hasSize(305).doesNotHaveDuplicates().endsWith(unanswered.rows().getLast());
        assertThat(output.resent()).isEqualTo(unanswered.rows().size());
    }

    @Test
    void damagedProgressFileLosesNoRow() throws IOException {
        output.start().append("a");
        output.pass(1);
        String sent = Files.readString(output.progress);
        Files.writeString(output.progress, sent.replace("sent", "done") + "\0\0\0tor");

        output.start().drain(_ -> TAKEN);

        assertThat(output.taken).containsExactly("a");
    }

    @Test
    void outputGoesOnIfItsProgressCannotBeWritten() throws IOException {
        Files.createDirectories(output.progress.resolve("in the way"));
        output.start().append("a");

        output.drain(_ -> TAKEN);

        assertThat(output.taken).containsExactly("a");
    }

    @Test
    void operatorSetsAsideTheRowsThatTheBackendLacks() throws Exception {
        output.maxRequestBytes = 1;
        BatchId stuck = output.start().append("a", "crash");
        output.answerAll(call -> call.rows().contains("crash") ? UNAVAILABLE : TAKEN);
        output.append("b");

        CompletableFuture<DeadLetterMoveResult> result = output.handoff.setAside(stuck, _ -> true);
        output.drain(_ -> TAKEN);

        assertThat(result).isCompletedWithValue(new DeadLetterMoveResult.Done());
        assertThat(output.refused()).containsExactly("crash");
        assertThat(output.taken).containsExactly("a", "b");
    }

    @Test
    void gapHoldsExactlyTheBatchesThatWereNotDelivered() throws IOException {
        output.maxLagBytes = OptionalLong.of(100_000);
        output.start();
        Map<BatchId, String> rows = new HashMap<>();
        for (int i = 0; i < 100; i++) {
            rows.put(output.append(i % 3 == 0 ? Signal.TRACES : Signal.LOGS, SHOP, "r" + i), "r" + i);
            if (i < 30 || i > 80) {
                output.answerAll(call -> call.signal() == Signal.TRACES ? TAKEN : UNAVAILABLE);
                output.pass(300);
                assertThat(output.follower.lagBytes()).isLessThanOrEqualTo(100_000);
            }
        }
        output.drain(_ -> TAKEN);

        List<String> skipped = output.wal.frames().stream()
                .filter(frame -> isInGap(frame.position().bytes()))
                .map(frame -> rows.get(frame.id()))
                .toList();
        assertThat(skipped).isNotEmpty();
        assertThat(Stream.concat(skipped.stream(), output.taken.stream())).containsExactlyInAnyOrder(rows("r", 100));
    }

    @Test
    void batchesOfAGapAreOwedAgainIfAKillCancelsIt() throws IOException {
        output.maxLagBytes = OptionalLong.of(100_000);
        output.start();
        int appended = 0;
        while (output.gaps.isEmpty()) {
            output.append("r" + appended++);
            output.answerAll(_ -> UNAVAILABLE);
            output.pass(300);
        }
        output.pass(1);

        output.maxLagBytes = OptionalLong.empty();
        output.wal.forgetPosition("output:out"); // as if the kill had come before the position was forced
        output.start().drain(_ -> TAKEN);

        assertThat(output.taken).containsExactlyInAnyOrder(rows("r", appended));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void batchThatIsDamagedInTheWalBecomesAGap(boolean wasReadBefore) throws IOException {
        output.append("first");
        output.append("damaged");
        output.append("third");
        output.append("last");
        List<Long> positions = output.wal.frames().stream().map(frame -> frame.position().bytes()).toList();
        output.wal.restart();
        if (wasReadBefore) {
            output.maxRequestBytes = 1;
            output.maxInFlightBytes = 1;
            output.start().answerAll(_ -> UNAVAILABLE);
            // The reader has the segment in its buffer until it moves on to the next one.
            output.append(Signal.TRACES, SHOP, "span");
            output.answerAll(_ -> UNAVAILABLE);
        }
        flipBitOf("<damaged>");

        (wasReadBefore ? output : output.start()).drain(_ -> TAKEN);

        assertThat(output.taken).contains("first", "third", "last").doesNotContain("damaged");
        assertThat(positions).filteredOn(this::isInGap).containsExactly(positions.get(1));
    }

    @Test
    void backlogOfARemovedOutputLacksTheBatchesThatAreDone() throws IOException {
        output.start().append("taken");
        output.append(Signal.TRACES, SHOP, "stuck");
        output.append("taken2");
        output.append(Signal.TRACES, SHOP, "stuck2");
        output.answerAll(call -> call.signal() == Signal.LOGS ? TAKEN : UNAVAILABLE);
        List<Long> positions = output.wal.frames().stream().map(frame -> frame.position().bytes()).toList();

        try (OutputProgressFile progress = new OutputProgressFile(new FileSystemDisk(), output.progress)) {
            output.gaps.add(progress.withoutDone(new WalRange(positions.getFirst(), output.wal.endBytes())));
        }

        assertThat(positions).filteredOn(this::isInGap).containsExactly(positions.get(1), positions.get(3));
    }

    private boolean isInGap(long position) {
        return output.gaps.stream().flatMap(List::stream).anyMatch(range -> range.holds(position));
    }

    private void flipBitOf(String text) throws IOException {
        try (FileChannel segment = FileChannel.open(
                data.resolve("wal/000001.wal"), StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) segment.size());
            segment.read(bytes, 0);
            int at = new String(bytes.array(), StandardCharsets.ISO_8859_1).indexOf(text);
            segment.write(ByteBuffer.wrap(new byte[] {(byte) (bytes.get(at) ^ 1)}), at);
        }
    }

    static IntStream seeds() {
        return IntStream.range(0, Effort.repeats(8, 100));
    }

    /// A backend with every mood, and kills of the node.
    @ParameterizedTest
    @MethodSource("seeds")
    void everyRowArrivesOrIsADeadLetterAndOnlyUnansweredRowsAreRepeated(int seed) throws Exception {
        SplittableRandom random = new SplittableRandom(Effort.SEED * 1_000 + seed);
        output.headers = random.nextBoolean() ? BY_TENANT : Map.of();
        output.maxRequestBytes = random.nextInt(200, 4_000);
        output.drawPool(seed);
        output.start();
        List<String> all = new ArrayList<>();
        List<String> unanswered = new ArrayList<>();
        Function<Call, BackendRequestOutcome> honest = call -> call.rows().stream().anyMatch(row -> row.endsWith("13"))
                ? INVALID
                : call.bytes() > 1_500 ? new BackendRequestOutcome.TooLarge("413") : TAKEN;

        for (int step = 0; step < 400; step++) {
            int choice = random.nextInt(100);
            if (choice < 10) {
                String[] rows = rows("b" + step + "r", random.nextInt(1, 40));
                output.append(random.nextBoolean() ? Signal.LOGS : Signal.TRACES, random.nextBoolean() ? SHOP : BANK,
                        rows);
                all.addAll(List.of(rows));
            } else if (choice < 12) {
                output.open.forEach(call -> unanswered.addAll(call.rows()));
                output.start();
            } else if (!output.open.isEmpty()) {
                Call call = output.open.get(random.nextInt(output.open.size()));
                BackendRequestOutcome reply = choice < 20
                        ? UNANSWERED
                        : choice < 30 ? UNAVAILABLE : choice < 50 ? THROTTLED : honest.apply(call);
                unanswered.addAll(reply.equals(UNANSWERED) ? call.rows() : List.of());
                output.reply(call, reply);
            }
            output.pass(random.nextInt(300));
        }
        output.drain(honest);

        assertThat(output.refused())
                .containsExactlyInAnyOrderElementsOf(all.stream().filter(row -> row.endsWith("13")).toList());
        assertThat(output.taken)
                .containsExactlyInAnyOrderElementsOf(all.stream().filter(row -> !row.endsWith("13")).toList());
        assertThat(output.resent()).isEqualTo(unanswered.size());
    }

    private static String[] rows(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(i -> prefix + i).toArray(String[]::new);
    }
}
