package io.openwit.handoff;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Status;
import io.opentelemetry.api.OpenTelemetry;
import io.openwit.deadletter.BatchDeadLetter;
import io.openwit.deadletter.BatchDeadLetterStore;
import io.openwit.disk.FileSystemDisk;
import io.openwit.flight.SenderEpochAnnouncement;
import io.openwit.handoff.FakeStorage.Received;
import io.openwit.handoff.HandoffConfig.Acknowledge;
import io.openwit.handoff.HandoffConfig.Compression;
import io.openwit.handoff.flight.FlightDelivery;
import io.openwit.handoff.flight.FlightDeliveryStates;
import io.openwit.handoff.flight.FlightHandoff;
import io.openwit.model.Batch;
import io.openwit.model.BatchId;
import io.openwit.model.Clocks;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.net.CutProxy;
import io.openwit.net.MockProxy;
import io.openwit.telemetry.Telemetry;
import io.openwit.testing.Effort;
import io.openwit.testing.TestClocks;
import io.openwit.wal.FollowerCursor;
import io.openwit.wal.Frame;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.apache.arrow.flight.CallStatus;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.ipc.ArrowStreamReader;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag(Effort.SLOW)
class HandoffTest {
    private static final TenantId ACME = new TenantId("acme");
    private static final Clocks CLOCKS = new Clocks() {
        @Override
        public long wallNanos() {
            return System.currentTimeMillis() * 1_000_000;
        }

        @Override
        public long monotonicNanos() {
            return System.nanoTime();
        }
    };

    @TempDir
    Path dir;

    private final Telemetry telemetry = new Telemetry(CLOCKS, OpenTelemetry.noop());
    private FollowedWal wal;
    private FakeStorage storage;
    private BatchDeadLetterStore letters;
    private FollowerCursor follower;
    private HandoffDeliveryContext<FlightDelivery> context;
    private HandoffProtocol protocol;
    private Handoff handoff;
    private Clocks clocks = CLOCKS;
    private Predicate<Frame> share = batch -> true;
    private final ExecutorService letterWriter = Executors.newSingleThreadExecutor();
    private final AtomicLong steps = new AtomicLong();
    private Thread thread;
    private volatile boolean stopping;

    @BeforeEach
    void open() throws Exception {
        wal = new FollowedWal(dir.resolve("data"), CLOCKS);
        letters = new BatchDeadLetterStore(new FileSystemDisk(), dir.resolve("deadletter"), 1 << 20, telemetry);
        storage = new FakeStorage(0);
    }

    @AfterEach
    void close() throws Exception {
        stopHandoff();
        letterWriter.close();
        storage.close();
        wal.close();
    }

    @Test
    void aStockFlightServerReadsEveryBatchOfEverySignal() throws Exception {
        List<BatchId> ids = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            for (Signal signal : Signal.values()) {
                ids.add(append(TestBatches.of(signal, ACME, signal + " a" + i, signal + " b" + i)));
            }
        }

        start(config());

        awaitStored();
        assertThat(storage.received()).hasSize(150);
        assertThat(storage.streams()).isEqualTo(3);
        for (Received batch : storage.received()) {
            assertThat(batch.path()).isEqualTo(batch.texts().getFirst().split(" ")[0].toLowerCase(Locale.ROOT));
            assertThat(batch.texts()).hasSize(2);
        }
        assertThat(storage.timesReceived()).hasSize(150).containsOnlyKeys(ids.stream().map(BatchId::toString).toList());
        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    @Test
    void theMetadataSaysWhatTheManualPromises() throws Exception {
        BatchId first = append(TestBatches.logs(ACME, "a", "b"));
        start(config());
        awaitStored();
        BatchId second = append(TestBatches.logs(ACME, "c"));
        awaitStored();

        String common = "\",\"tenant\":\"acme\",\"signal\":\"logs\",\"rows\":";
        String sender = ",\"sender\":\"n1\",\"sender_epoch\":" + wal.epoch();
        assertThat(storage.received())
                .extracting(Received::metadata)
                .containsExactly(
                        "{\"batch_id\":\"" + first + common + "2" + sender + "}",
                        "{\"batch_id\":\"" + second + common + "1" + sender + ",\"settled\":\"" + first + "\"}");
    }

    @Test
    void duplicatesAreLeftOutAndABatchOfNothingElseIsNotSent() throws Exception {
        append(TestBatches.logs(ACME, "a", "b"));
        append(TestBatches.logs(ACME, "a", "b"));
        append(TestBatches.logs(ACME, "x", "b", "y"));

        start(config());

        awaitStored();
        assertThat(storage.received())
                .extracting(Received::texts)
                .containsExactly(List.of("a", "b"), List.of("x", "y"));
        assertThat(storage.received().getLast().metadata()).contains("\"rows\":2,");
    }

    @Test
    void thePositionIsTheEndOfTheAnsweredPrefix() throws Exception {
        CountDownLatch mayAnswerFirst = new CountDownLatch(1);
        Set<String> early = ConcurrentHashMap.newKeySet();
        BatchId first = append(TestBatches.logs(ACME, "a"));
        storage.react((id, answers) -> {
            if (!id.equals(first.toString())) {
                answers.answer(id);
                early.add(id);
            }
            if (early.size() == 2) {
                mayAnswerFirst.await();
                answers.answer(first.toString());
            }
        });
        append(TestBatches.logs(ACME, "b"));
        append(TestBatches.logs(ACME, "c"));
        start(config());

        await().atMost(60, SECONDS).until(() -> handoff.sentBytes() >= wal.endBytes() && early.size() == 2);
        assertThat(handoff.storedBytes()).isLessThan(wal.endBytes());
        assertThat(storage.timesReceived()).containsValue(1).hasSize(3);

        mayAnswerFirst.countDown();
        awaitStored();
    }

    @Test
    void aBatchWhoseAnswerIsLostComesAgainWithTheSameIdAndNoOtherDoes() throws Exception {
        CountDownLatch third = new CountDownLatch(1);
        storage.react((id, answers) -> {
            if (answers.before() == 2) {
                third.countDown();
            } else {
                answers.answer(id);
            }
        });
        BatchId first = append(TestBatches.logs(ACME, "a"));
        BatchId second = append(TestBatches.logs(ACME, "b"));
        long endOfAnswered = wal.endBytes();
        BatchId unanswered = append(TestBatches.logs(ACME, "c"));
        try (CutProxy proxy = new CutProxy(storage.port())) {
            start(UsualWays.flight(new FlightEndpoint("127.0.0.1", proxy.port())));
            assertThat(third.await(60, SECONDS)).isTrue();
            await().atMost(60, SECONDS).until(() -> handoff.storedBytes() >= endOfAnswered);

            proxy.cut();
            await().atMost(60, SECONDS).until(() -> telemetry.alarms().standing().containsKey("storage-unreachable"));
            proxy.heal();

            awaitStored();
            assertThat(storage.timesReceived())
                    .isEqualTo(Map.of(first.toString(), 1, second.toString(), 1, unanswered.toString(), 2));
            assertThat(telemetry.alarms().standing()).isEmpty();
            stopHandoff();
        }
    }

    @Test
    void oneLostAnswerIsNoticedWhileOthersCome() throws Exception {
        TestClocks slow = new TestClocks(CLOCKS.wallNanos());
        clocks = slow;
        BatchId first = append(TestBatches.logs(ACME, "a"));
        Set<String> sentBefore = ConcurrentHashMap.newKeySet();
        storage.react((id, answers) -> {
            if (!id.equals(first.toString()) || !sentBefore.add(id)) {
                answers.answer(id);
            }
        });
        start(withTimeout(Acknowledge.PER_BATCH, Duration.ofMillis(300)));
        await().atMost(60, SECONDS).until(() -> storage.received().size() == 1);

        // The stream is never silent for that long.
        for (int answered = 1; answered <= 2; answered++) {
            slow.advanceMillis(200);
            append(TestBatches.logs(ACME, "b" + answered));
            double expected = answered;
            await().atMost(60, SECONDS).until(() -> counted("answered") == expected);
        }

        await().atMost(60, SECONDS).untilAsserted(() -> assertThat(
                telemetry.alarms().standing().getOrDefault("storage-unreachable", ""))
                .contains("has not answered batch " + first));
        await().atMost(60, SECONDS).until(() -> {
            slow.advanceMillis(50);
            return handoff.storedBytes() >= wal.endBytes();
        });
        assertThat(storage.timesReceived()).containsEntry(first.toString(), 2).hasSize(3);
        assertThat(storage.received()).hasSize(4);
    }

    private double counted(String result) {
        return telemetry.metrics().handoffBatches.labelValues(endpoint().toString(), result).get();
    }

    @Test
    void anAnswerThatComesTwiceEndsTheStreamAndNothingIsSentAgain() throws Exception {
        BatchId first = append(TestBatches.logs(ACME, "a"));
        CountDownLatch mayAnswerFirst = new CountDownLatch(1);
        storage.react((id, answers) -> {
            if (id.equals(first.toString())) {
                mayAnswerFirst.await();
            } else {
                answers.answer(id);
            }
            answers.answer(id);
        });
        BatchId twice = append(TestBatches.of(Signal.TRACES, ACME, "b"));

        start(config());

        await().atMost(60, SECONDS).until(() -> counted("unknown_answer") == 1);
        mayAnswerFirst.countDown();
        awaitStored();
        assertThat(storage.timesReceived()).containsEntry(first.toString(), 1).containsEntry(twice.toString(), 1);
    }

    @Test
    void noMoreIsOnItsWayThanAllowed() throws Exception {
        storage.react((id, answers) -> {});
        for (int i = 1; i <= 9; i++) {
            append(TestBatches.logs(ACME, "row " + i));
        }
        long one = sentAtOnce(1, Handoff.MAX_WINDOW);

        assertThat(sentAtOnce(3 * one + one / 2, Handoff.MAX_WINDOW) / one).as("by bytes").isEqualTo(3);
        assertThat(sentAtOnce(1 << 20, 4) / one).as("by batches").isEqualTo(4);
        assertThat(sentAtOnce(1 << 20, Handoff.MAX_WINDOW) / one).isEqualTo(9);
    }

    @Test
    @Tag(Effort.WIDE)
    void theBatchOfATenantOvertakesTheBacklogOfAnother() throws Exception {
        for (int i = 0; i < 200; i++) {
            append(TestBatches.logs(ACME, "flood " + i));
        }
        append(TestBatches.logs(new TenantId("other"), "other"));
        append(TestBatches.of(Signal.TRACES, new TenantId("other"), "other span"));

        start(new HandoffConfig(endpoint(), Optional.empty(), Acknowledge.PER_BATCH, 4, 1, Duration.ofSeconds(60),
                Handoff.MAX_WINDOW, HandoffConfig.Compression.LZ4));

        awaitStored();
        List<String> order = storage.received().stream().map(batch -> batch.texts().getFirst()).toList();
        assertThat(order).hasSize(202);
        assertThat(order.indexOf("other")).isLessThan(20);
        assertThat(order.indexOf("other span")).isLessThan(20);
        assertThat(order.stream().filter(text -> text.startsWith("flood")))
                .as("the batches of one tenant keep their order")
                .containsExactlyElementsOf(
                        java.util.stream.IntStream.range(0, 200).mapToObj(i -> "flood " + i).toList());
    }

    /// The bytes that go to an endpoint that answers nothing.
    private long sentAtOnce(long maxInFlightBytes, int maxBatches) throws IOException {
        open(new HandoffConfig(
                endpoint(),
                Optional.empty(),
                Acknowledge.PER_BATCH,
                4,
                maxInFlightBytes,
                Duration.ofSeconds(60),
                maxBatches,
                Compression.LZ4));
        double before = bytesSent();
        await().atMost(60, SECONDS).pollInterval(Duration.ofMillis(5)).until(() -> {
            handoff.step(); // what may go goes in one step
            return bytesSent() > before;
        });
        handoff.step();
        handoff.close();
        return (long) (bytesSent() - before);
    }

    private double bytesSent() {
        return telemetry.metrics().handoffBytesSent.labelValues(endpoint().toString()).get();
    }

    @Test
    void aServerThatHangsIsGivenUpAfterTheDeadlineAndTriedAgain() throws Exception {
        storage.react((id, answers) -> {});
        append(TestBatches.logs(ACME, "a"));

        start(withTimeout(Acknowledge.PER_BATCH, Duration.ofMillis(300)));

        await().atMost(60, SECONDS).untilAsserted(() -> assertThat(
                telemetry.alarms().standing().getOrDefault("storage-unreachable", ""))
                .contains("not responded for 300 ms")
                .contains("grpc://127.0.0.1:" + storage.port()));
        // A cold JVM may need the whole timeout to connect.
        await().until(() -> !storage.received().isEmpty());
        storage.react((id, answers) -> answers.answer(id));
        awaitStored();
        assertThat(storage.timesReceived()).hasSize(1);
        assertThat(storage.received()).hasSizeGreaterThan(1);
        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    @Test
    void aConnectionThatLeadsNowhereAnyMoreIsLeft() throws Exception {
        try (CutProxy proxy = new CutProxy(storage.port())) {
            start(new HandoffConfig(
                    new FlightEndpoint("127.0.0.1", proxy.port()),
                    Optional.empty(),
                    Acknowledge.PER_BATCH,
                    2,
                    1 << 20,
                    Duration.ofMillis(300),
                    Handoff.MAX_WINDOW, HandoffConfig.Compression.LZ4));
            append(TestBatches.logs(ACME, "a"));
            awaitStored();
            proxy.forgetConnections();

            append(TestBatches.logs(ACME, "b"));

            awaitStored();
        }
    }

    @ParameterizedTest
    @EnumSource(Acknowledge.class)
    void anOutputGoesThroughTheProxyAndLeavesAnOldConnectionWithoutSendingTwice(Acknowledge acknowledge)
            throws Exception {
        TestClocks time = new TestClocks(CLOCKS.wallNanos());
        clocks = time;
        try (MockProxy proxy = new MockProxy(storage.port())) {
            start(new HandoffConfig(
                    FlightEndpoint.parse("grpc://store_1.invalid:9401"), Optional.empty(), acknowledge, 4, 1 << 20,
                    Duration.ofHours(1), Handoff.MAX_WINDOW, HandoffConfig.Compression.LZ4, Optional.empty(),
                    Optional.empty(), Optional.of(proxy.in("HTTPS_PROXY")), false));

            for (int i = 0; i < 6; i++) {
                append(TestBatches.logs(ACME, "row " + i));
                time.advanceMillis(30_000);
                await().atMost(60, SECONDS).pollInterval(Duration.ofMillis(20)).until(() -> {
                    time.advanceMillis(10);
                    return handoff.storedBytes() >= wal.endBytes();
                });
            }

            assertThat(proxy.lines()).hasSize(2).containsOnly("CONNECT store_1.invalid:9401");
            assertThat(storage.received()).hasSize(6);
            assertThat(telemetry.alarms().standing()).isEmpty();
        }
    }

    @Test
    void anEndpointWithoutAnswersIsTakenAtItsFinalWord() throws Exception {
        storage.react((id, answers) -> {});
        for (int i = 0; i < 10; i++) {
            append(TestBatches.logs(ACME, "row " + i));
        }

        start(withTimeout(Acknowledge.PER_STREAM, Duration.ofSeconds(10)));

        awaitStored();
        assertThat(storage.received()).hasSize(10);
        assertThat(storage.streams()).isBetween(3, 10);
    }

    /// The connection is alive, so the batches are not sent again, and only the alarm shows that the endpoint hangs.
    @Test
    void anEndpointThatDoesNotEndAStreamRaisesAnAlarm() throws Exception {
        CountDownLatch mayEnd = new CountDownLatch(1);
        storage.react((id, answers) -> mayEnd.await());
        append(TestBatches.logs(ACME, "a"));

        start(withTimeout(Acknowledge.PER_STREAM, Duration.ofMillis(100)));

        await().atMost(60, SECONDS).untilAsserted(() -> assertThat(
                telemetry.alarms().standing().getOrDefault("storage-slow", ""))
                .contains("has not ended a stream", wal.ids().getFirst().toString()));
        mayEnd.countDown();
        awaitStored();
        assertThat(storage.received()).hasSize(1);
        await().atMost(60, SECONDS).until(() -> telemetry.alarms().standing().isEmpty());
    }

    /// Ten batches, of which the endpoint refuses the third.
    private BatchId refuseOne() throws IOException {
        storage.react((id, answers) -> {
            if (id.endsWith("-3")) {
                throw CallStatus.INVALID_ARGUMENT.withDescription("no such column").toRuntimeException();
            }
            answers.answer(id);
        });
        for (int i = 0; i < 10; i++) {
            append(TestBatches.logs(ACME, "row " + i, "row " + i / 2));
        }
        BatchId bad = wal.ids().get(2);
        assertThat(bad.toString()).endsWith("-3");
        return bad;
    }

    @Test
    void aRefusedBatchIsKeptAndTheLogIsDoneWithIt() throws Exception {
        BatchId bad = refuseOne();

        start(config());

        awaitStored();
        BatchDeadLetter letter =
                new BatchDeadLetterStore(new FileSystemDisk(), dir.resolve("deadletter"), 1 << 20, telemetry).all()
                        .getFirst();
        assertThat(letter.batch()).isEqualTo(bad);
        assertThat(letter.rows()).as("one repeats the batch before").isEqualTo(1);
        assertThat(letter.reason()).contains("INVALID_ARGUMENT", "no such column");
        assertThat(letter.endpoint()).isEqualTo("grpc://127.0.0.1:" + storage.port());
        assertThat(telemetry.alarms().standing()).containsOnlyKeys("dead-letters");
        assertThat(telemetry.alarms().standing().get("dead-letters")).contains(bad.toString(), "no such column");
        try (ArrowStreamReader rows = new ArrowStreamReader(
                Files.newInputStream(dir.resolve("deadletter/" + bad + ".arrows")), new RootAllocator())) {
            assertThat(rows.loadNextBatch()).isTrue();
            assertThat(rows.getVectorSchemaRoot().getRowCount()).isEqualTo(1);
            assertThat(rows.loadNextBatch()).isFalse();
        }

        assertThat(Redrives.all(config(), letters, CLOCKS).refused())
                .singleElement().asString().contains(bad.toString(), "no such column");
        assertThat(letters.all()).hasSize(1);
        storage.react((id, answers) -> answers.answer(id));
        assertThat(Redrives.all(config(), letters, CLOCKS).stored()).containsExactly(bad);

        assertThat(storage.received().getLast().metadata())
                .contains("\"batch_id\":\"" + bad + "\"")
                .contains("\"rows\":1,");
        assertThat(letters.all()).isEmpty();
        assertThat(dir.resolve("deadletter")).isEmptyDirectory();
        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    /// Each refusal ends a stream with all batches that are in flight on it.
    @Test
    void aTenantWhoseBatchesAreRefusedAgainAndAgainEndsNoStreamOfOthers() throws Exception {
        Set<String> refused = ConcurrentHashMap.newKeySet();
        storage.react((id, answers) -> {
            if (storage.received().stream()
                    .anyMatch(batch -> batch.metadata()
                            .contains("\"batch_id\":\"" + id + "\",\"tenant\":\"careless\""))) {
                refused.add(id);
                Thread.sleep(20); // meanwhile others come
                throw CallStatus.INVALID_ARGUMENT.withDescription("no such column").toRuntimeException();
            }
            answers.answer(id);
        });
        start(config());
        append(TestBatches.logs(new TenantId("careless"), "the first"));
        goOnUntilLetters(1);
        awaitStored();
        int before = resentOfOthers(refused);

        for (int round = 0; round < 10; round++) {
            append(TestBatches.logs(new TenantId("careless"), "row " + round));
            for (int i = 0; i < 5; i++) {
                append(TestBatches.logs(ACME, "row " + round + " " + i));
            }
        }
        goOnUntilLetters(11);

        awaitStored();
        assertThat(resentOfOthers(refused)).isEqualTo(before);
    }

    /// A batch is at fault when the endpoint takes others.
    private void goOnUntilLetters(int count) {
        AtomicInteger rows = new AtomicInteger();
        await().atMost(60, SECONDS).pollInterval(Duration.ofMillis(20)).until(() -> {
            append(TestBatches.logs(ACME, count + " letters, row " + rows.incrementAndGet()));
            return letters.all().size() == count;
        });
    }

    /// Good batches that were sent again.
    private int resentOfOthers(Set<String> refused) {
        int resent = (int) telemetry.metrics().handoffBatches.labelValues(endpoint().toString(), "resent").get();
        Map<String, Integer> times = storage.timesReceived();
        return resent - refused.stream().mapToInt(id -> times.get(id) - 1).sum();
    }

    /// Rust, Python and Java servers report most errors as INTERNAL or UNKNOWN.
    @Test
    void aBatchThatIsRefusedAloneThreeTimesMovesToTheDeadLettersWhateverTheStatus() throws Exception {
        for (CallStatus status : List.of(CallStatus.INTERNAL, CallStatus.UNKNOWN, CallStatus.RESOURCE_EXHAUSTED)) {
            storage.react((id, answers) -> {
                if (id.endsWith("-3")) {
                    throw status.withDescription("index out of bounds").toRuntimeException();
                }
                answers.answer(id);
            });
            for (int i = 0; i < 10; i++) {
                append(TestBatches.logs(ACME, status.code() + " row " + i));
            }
            String bad = wal.ids().get(2).toString();

            start(config());

            awaitStored();
            assertThat(letters.all()).singleElement().satisfies(letter -> {
                assertThat(letter.batch()).hasToString(bad);
                assertThat(letter.reason()).contains(status.code().name(), "index out of bounds");
            });
            assertThat(storage.timesReceived().get(bad)).isGreaterThanOrEqualTo(3);
            assertThat(telemetry.alarms().standing()).containsOnlyKeys("dead-letters");
            stopHandoff();
            storage.close();
            wal.close();
            letters.remove(BatchId.parse(bad));
            Path next = Files.createTempDirectory(dir, "next");
            wal = new FollowedWal(next, CLOCKS);
            storage = new FakeStorage(0);
        }
    }

    /// A stream without PutResults does not say which of its batches was refused.
    @Test
    void amongManyInFlightTheRefusedBatchIsFound() throws Exception {
        storage.react((id, answers) -> {
            if (id.endsWith("-7")) {
                throw CallStatus.INTERNAL.withDescription("index out of bounds").toRuntimeException();
            }
        });
        for (int i = 0; i < 10; i++) {
            append(TestBatches.logs(ACME, "row " + i));
        }

        start(withTimeout(Acknowledge.PER_STREAM, Duration.ofSeconds(10)));

        awaitStored();
        assertThat(letters.all()).extracting(BatchDeadLetter::batch).containsExactly(wal.ids().get(6));
    }

    /// Also when the dead letters are full, and the refused batches stay in the WAL.
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag(Effort.WIDE)
    void manyRefusedBatchesOfOneTenantDoNotHoldUpTheOthers(boolean lettersFill) throws Exception {
        // More batches than the handoff looks at in one step.
        int batches = Effort.of(300, 1_000);
        int lettersWithRoom = lettersFill ? 100 : batches;
        letters =
                new BatchDeadLetterStore(new FileSystemDisk(), dir.resolve("deadletter"), (long) lettersWithRoom << 16,
                        telemetry);
        Set<String> bad = ConcurrentHashMap.newKeySet();
        Set<String> good = ConcurrentHashMap.newKeySet();
        storage.react((id, answers) -> {
            if (bad.contains(id)) {
                throw CallStatus.INTERNAL.withDescription("index out of bounds").toRuntimeException();
            }
            answers.answer(id);
            good.add(id);
        });
        for (int i = 0; i < batches; i++) {
            bad.add(append(TestBatches.logs(new TenantId("careless"), "bad row " + i)).toString());
            append(TestBatches.logs(ACME, "row " + i));
        }

        start(config());

        await().atMost(60, SECONDS).until(() -> good.size() == batches);
        await().atMost(60, SECONDS).until(() -> letters.all().size() == lettersWithRoom);
        assertThat(steps).as("the handoff rests while letters are written").hasValueLessThan(150L * batches);
    }

    /// The endpoint takes nothing at all, so it may be at fault itself. The WAL is freed all the same.
    @Test
    void aTenantThatSendsNothingButRefusedBatchesDoesNotFillTheWal() throws Exception {
        TestClocks standing = new TestClocks(CLOCKS.wallNanos());
        clocks = standing;
        storage.react((id, answers) -> {
            throw CallStatus.INTERNAL.withDescription("index out of bounds").toRuntimeException();
        });
        for (int i = 0; i < 5; i++) {
            append(TestBatches.logs(ACME, "row " + i));
        }
        open(config());

        try (Handoff _ = handoff) {
            passSeconds(standing, 50);
            assertThat(letters.all()).isEmpty();
            assertThat(telemetry.alarms().standing()).containsOnlyKeys("batch-refused");
            passSeconds(standing, 30);
            assertThat(letters.all()).as("one batch a minute").hasSize(1);
            passSeconds(standing, 600);

            assertThat(letters.all()).hasSize(5);
            awaitStored();
        }
    }

    /// Steps the handoff on the test's thread. The clock stands still while an answer or a dead letter is outstanding.
    private void passSeconds(TestClocks standing, int seconds) {
        for (int i = 0; i < seconds; i++) {
            standing.advanceMillis(1_000);
            await().pollInSameThread().pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(1))
                    .until(() -> !handoff.step() && waitsOnlyForTheClock());
        }
    }

    private boolean waitsOnlyForTheClock() {
        return !protocol.isCongested() && context.deadLetters.isIdle()
                && context.window.unansweredBefore(Long.MAX_VALUE).stream()
                        .noneMatch(batch -> FlightDeliveryStates.waitsForEndpoint(batch, clocks.monotonicNanos()));
    }

    @Test
    void aRestartBetweenTheRefusalsChangesNothing() throws Exception {
        BatchId bad = refuseOne();
        start(config());
        await().atMost(60, SECONDS).until(() -> storage.timesReceived().getOrDefault(bad.toString(), 0) >= 2);
        stopHandoff();

        start(config());
        append(TestBatches.logs(ACME, "later"));

        awaitStored();
        assertThat(letters.all()).extracting(BatchDeadLetter::batch).containsExactly(bad);
        assertThat(storage.timesReceived()).hasSize(11);
    }

    /// An endpoint that does not answer a batch never refuses it, so an operator has to decide.
    @Test
    void anOperatorSetsAsideABatchThatIsInFlightOrWaits() throws Exception {
        Set<String> silentOver = ConcurrentHashMap.newKeySet();
        storage.react((id, answers) -> {
            if (!silentOver.contains(id)) {
                answers.answer(id);
            }
        });
        start(config());
        append(TestBatches.logs(ACME, "a"));
        awaitStored();
        silentOver.add(wal.ids().getFirst().toString().replaceFirst("-1$", "-2"));
        BatchId stuck = append(TestBatches.logs(ACME, "b"));
        append(TestBatches.logs(ACME, "c"));
        await().atMost(60, SECONDS).until(() -> storage.timesReceived().size() == 3);

        assertThat(handoff.setAside(stuck, tenant -> !tenant.equals(ACME)).get())
                .isInstanceOf(DeadLetterMoveResult.NotWaiting.class);
        assertThat(handoff.setAside(BatchId.parse("n1-ba419d35-1-99"), _ -> true).get())
                .isInstanceOf(DeadLetterMoveResult.NotWaiting.class);
        assertThat(handoff.setAside(stuck, _ -> true).get()).isInstanceOf(DeadLetterMoveResult.Done.class);

        awaitStored();
        assertThat(letters.all()).singleElement().satisfies(letter -> {
            assertThat(letter.batch()).isEqualTo(stuck);
            assertThat(letter.reason()).contains("set aside by an operator");
        });
    }

    @Test
    void theFirstBatchAfterAnIdleTimeGoesOverANewConnection() throws Exception {
        TestClocks standing = new TestClocks(CLOCKS.wallNanos());
        clocks = standing;
        try (CutProxy proxy = new CutProxy(storage.port())) {
            start(UsualWays.flight(new FlightEndpoint("127.0.0.1", proxy.port())));
            append(TestBatches.logs(ACME, "a"));
            await().atMost(60, SECONDS).until(() -> {
                standing.advanceMillis(1);
                return handoff.storedBytes() > 0;
            });
            proxy.forgetConnections();
            standing.advanceMillis(70_000);
            // The running step may have read the clock before, so the next one has to end too.
            long running = steps.get();
            await().until(() -> steps.get() >= running + 2);

            append(TestBatches.logs(ACME, "b"));

            // The test's clock stands still, so the answer timeout cannot help.
            await().atMost(60, SECONDS).until(() -> storage.received().size() == 2);
            assertThat(telemetry.alarms().standing()).isEmpty();
            stopHandoff();
        }
    }

    /// UNAVAILABLE is what a client sees when the server's process dies.
    @Test
    void aBatchThatBreaksTheConnectionIsNamedStaysInTheWalAndHoldsUpNoOther() throws Exception {
        storage.react((id, answers) -> {
            if (id.endsWith("-3")) {
                throw CallStatus.UNAVAILABLE.withDescription("connection reset").toRuntimeException();
            }
            answers.answer(id);
        });
        for (int i = 0; i < 10; i++) {
            append(TestBatches.logs(ACME, "row " + i));
        }
        String bad = wal.ids().get(2).toString();

        start(config());

        await().atMost(60, SECONDS).untilAsserted(() -> {
            assertThat(telemetry.alarms().standing().getOrDefault("batch-refused", ""))
                    .contains(bad, "connection reset", "openwit deadletter set-aside " + bad);
            assertThat(storage.timesReceived()).hasSize(10);
        });
        append(TestBatches.logs(ACME, "later"));
        await().atMost(60, SECONDS).until(() -> storage.timesReceived().size() == 11);
        assertThat(letters.all()).isEmpty();
        assertThat(handoff.storedBytes()).isLessThan(wal.endBytes());

        storage.react((id, answers) -> answers.answer(id));
        awaitStored();
        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    /// An endpoint without PutResults cannot recognise a batch that comes again: it would store its rows twice.
    @Test
    void aCommitThatTakesLongerThanTheAnswerTimeoutStoresAStreamOnce() throws Exception {
        storage.react((id, answers) -> {
            if (answers.before() == 2) {
                Thread.sleep(2_000);
            }
        });
        for (int i = 0; i < 3; i++) {
            append(TestBatches.logs(ACME, "row " + i));
        }

        start(withTimeout(Acknowledge.PER_STREAM, Duration.ofMillis(300)));

        awaitStored();
        assertThat(storage.received()).hasSize(3);
    }

    /// Like a storage whose disk is full.
    @Test
    void anEndpointThatFailsOverEverythingIsUnreachableAndNoBatchIsBlamed() throws Exception {
        storage.react((id, answers) -> {
            throw CallStatus.UNAVAILABLE.withDescription("no room").toRuntimeException();
        });
        for (int i = 0; i < 3; i++) {
            append(TestBatches.logs(ACME, "row " + i));
        }

        start(config());

        await().atMost(60, SECONDS).until(() -> storage.received().size() > 8); // three times at once, then alone
        assertThat(telemetry.alarms().standing()).containsOnlyKeys("storage-unreachable");
        storage.react((id, answers) -> answers.answer(id));
        awaitStored();
        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    @Test
    void anEndpointThatRefusesEverythingIsAtFaultItselfAndLosesNothing() throws Exception {
        storage.react((id, answers) -> {
            throw CallStatus.UNIMPLEMENTED.withDescription("nobody is here").toRuntimeException();
        });
        append(TestBatches.logs(ACME, "a"));
        append(TestBatches.logs(ACME, "b"));

        start(config());

        await().atMost(60, SECONDS)
                .untilAsserted(() -> assertThat(telemetry.alarms().standing().getOrDefault("batch-refused", ""))
                        .contains("nobody is here"));
        await().atMost(60, SECONDS).until(() -> storage.timesReceived().values().stream().allMatch(times -> times > 2));
        assertThat(letters.all()).isEmpty();

        storage.react((id, answers) -> answers.answer(id));
        awaitStored();
        assertThat(letters.all()).isEmpty();
        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    @Test
    void aDeadLetterThatIsTakenAfterAStartIsForgotten() throws Exception {
        BatchId id = append(TestBatches.logs(ACME, "a"));
        letters.keep(
                new BatchDeadLetter(
                        id, Optional.empty(), ACME, Signal.LOGS, 1, Instant.EPOCH, "transfer", "grpc://x",
                        "no such column",
                        0, 0),
                ByteBuffer.wrap(new byte[100]));

        start(config());

        awaitStored();
        await().atMost(60, SECONDS).until(() -> letters.all().isEmpty());
        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    @Test
    void aRefusedBatchIsRetriedAndBlocksNoOtherWhenDeadLettersAreFull() throws Exception {
        letters = new BatchDeadLetterStore(new FileSystemDisk(), dir.resolve("deadletter"), 10, telemetry);
        String bad = refuseOne().toString();

        start(config());

        await().atMost(60, SECONDS).untilAsserted(() -> {
            assertThat(telemetry.alarms().standing().getOrDefault("batch-refused", ""))
                    .contains(bad)
                    .contains("no such column")
                    .contains("deadletter.max_bytes");
            assertThat(storage.timesReceived()).hasSize(10);
        });
        append(TestBatches.logs(ACME, "later"));
        await().atMost(60, SECONDS).until(() -> storage.timesReceived().size() == 11);
        assertThat(handoff.storedBytes()).isLessThan(wal.endBytes());

        storage.react((id, answers) -> answers.answer(id));
        awaitStored();
        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    @Test
    void theAlarmSaysWhenARefusedBatchHasStoppedAllDelivery() throws Exception {
        letters = new BatchDeadLetterStore(new FileSystemDisk(), dir.resolve("deadletter"), 10, telemetry);
        String bad = refuseOne().toString();

        start(new HandoffConfig(
                endpoint(),
                Optional.empty(),
                Acknowledge.PER_BATCH,
                4,
                1 << 20,
                Duration.ofSeconds(30),
                5,
                Compression.LZ4));

        await().atMost(60, SECONDS)
                .untilAsserted(() -> assertThat(telemetry.alarms().standing().getOrDefault("batch-refused", ""))
                        .contains("has stopped", bad, "deadletter.max_bytes"));
        assertThat(storage.timesReceived()).as("two before it, and the window").hasSize(7);

        storage.react((id, answers) -> answers.answer(id));
        awaitStored();
        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    @Test
    void batchesForOtherEndpointsAreSkippedAndBlockNothing() throws Exception {
        TenantId other = new TenantId("other");
        share = batch -> batch.header().tenant().equals(ACME);
        append(TestBatches.logs(other, "first"));
        start(config());
        awaitStored();
        assertThat(storage.received()).isEmpty();

        CountDownLatch mayAnswer = new CountDownLatch(1);
        storage.react((id, answers) -> {
            mayAnswer.await();
            answers.answer(id);
        });
        append(TestBatches.logs(ACME, "mine"));
        long mine = wal.endBytes();
        for (int i = 0; i < 1_000; i++) {
            append(TestBatches.logs(other, "other " + i));
        }
        await().atMost(60, SECONDS).until(() -> handoff.sentBytes() >= wal.endBytes());
        assertThat(handoff.storedBytes()).as("the one that is not answered").isLessThan(mine);

        mayAnswer.countDown();
        awaitStored();
        assertThat(storage.received()).extracting(Received::texts).containsExactly(List.of("mine"));
    }

    @Test
    void anAnswerForABatchThatWasNeverSentEndsTheStream() throws Exception {
        storage.react((id, answers) -> answers.answer(storage.streams() > 1 ? id : "n1-00000000-1-99"));
        append(TestBatches.logs(ACME, "a"));

        start(config());

        awaitStored();
        assertThat(storage.streams()).isEqualTo(2);
        assertThat(telemetry
                .metrics().handoffBatches
                .labelValues("grpc://127.0.0.1:" + storage.port(), "unknown_answer")
                .get())
                .isEqualTo(1);
    }

    @Test
    void aServerThatAnswersInItsOwnWordsGetsABatchAgainOnlyAfterLongPauses() throws Exception {
        List<Long> arrivals = new CopyOnWriteArrayList<>();
        storage.react((_, answers) -> {
            arrivals.add(System.nanoTime());
            answers.answer("{\"affected_rows\":1}");
        });
        append(TestBatches.logs(ACME, "a"));

        start(config());

        await().atMost(120, SECONDS).until(() -> arrivals.size() >= 2);
        assertThat(Duration.ofNanos(arrivals.get(1) - arrivals.get(0))).isGreaterThan(Duration.ofSeconds(2));
        assertThat(counted("answered")).isZero();
        assertThat(telemetry.alarms().standing().values()).singleElement().asString()
                .contains("affected_rows", "acknowledge: per_stream");
    }

    @Test
    void aThirdPartyServerThatNeverAnswersGetsABatchAgainOnlyAfterLongPauses() throws Exception {
        List<Long> arrivals = new CopyOnWriteArrayList<>();
        storage.react((_, _) -> arrivals.add(System.nanoTime()));
        append(TestBatches.logs(ACME, "a"));

        start(withTimeout(Acknowledge.PER_BATCH, Duration.ofMillis(300)));

        await().atMost(120, SECONDS).until(() -> arrivals.size() >= 4);
        assertThat(Duration.ofNanos(arrivals.get(3) - arrivals.get(0))).isGreaterThan(Duration.ofMillis(2_500));
        assertThat(telemetry.alarms().standing().values()).singleElement().asString()
                .contains("has not responded", "acknowledge: per_stream");
    }

    @Test
    void aStaleSenderIsToldSoAndKeepsTrying() throws Exception {
        storage.react((id, answers) -> {
            throw Status.ABORTED.withDescription("epoch 9 has been here").asRuntimeException();
        });
        append(TestBatches.logs(ACME, "a"));

        start(config());

        await().atMost(60, SECONDS)
                .untilAsserted(() -> assertThat(telemetry.alarms().standing().getOrDefault("stale-sender", ""))
                        .contains("epoch 9 has been here"));
        storage.react((id, answers) -> answers.answer(id));
        awaitStored();
        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    @Test
    void theTokenIsReadAnewForEachStream() throws Exception {
        Path token = Files.writeString(dir.resolve("token"), "first\n");
        storage.react((id, answers) -> {
            if (storage.streams() == 1) {
                Files.writeString(token, "second\n");
                throw CallStatus.UNAUTHENTICATED.toRuntimeException();
            }
            answers.answer(id);
        });
        append(TestBatches.logs(ACME, "a"));

        start(new HandoffConfig(
                endpoint(), Optional.of(token), Acknowledge.PER_BATCH, 4, 1 << 20, Duration.ofSeconds(5),
                Handoff.MAX_WINDOW, HandoffConfig.Compression.LZ4));

        awaitStored();
        assertThat(storage.tokens()).containsExactly("Bearer first", "Bearer second");
    }

    @Test
    void aRestartSendsWhatHadNoForcedAnswerAndNothingElse() throws Exception {
        append(TestBatches.logs(ACME, "a"));
        start(config());
        awaitStored();
        stopHandoff();
        append(TestBatches.logs(ACME, "b"));

        start(config());

        awaitStored();
        assertThat(storage.received()).extracting(Received::texts).containsExactly(List.of("a"), List.of("b"));
    }

    private BatchId append(Batch batch) throws IOException {
        return wal.append(batch);
    }

    private FlightEndpoint endpoint() {
        return new FlightEndpoint("127.0.0.1", storage.port());
    }

    private HandoffConfig config() {
        return UsualWays.flight(endpoint());
    }

    private HandoffConfig withTimeout(Acknowledge acknowledge, Duration answerTimeout) {
        return new HandoffConfig(endpoint(), Optional.empty(), acknowledge, 4, 1 << 20, answerTimeout,
                Handoff.MAX_WINDOW, HandoffConfig.Compression.LZ4);
    }

    private void open(HandoffConfig config) throws IOException {
        follower = wal.follower("handoff", true);
        context = new HandoffDeliveryContext<>(
                follower, new HandoffRecipient.Storage(config.endpoint().toString(), share), config.maxBatches(),
                letters, letterWriter, clocks, new Random(1), telemetry);
        protocol = new FlightHandoff(config, context, new SenderEpochAnnouncement(FollowedWal.NODE, wal.epoch()));
        handoff = new Handoff(context, protocol);
    }

    private void start(HandoffConfig config) throws IOException {
        open(config);
        stopping = false;
        thread = new Thread(() -> {
            while (!stopping) {
                steps.incrementAndGet();
                if (!handoff.step()) {
                    handoff.awaitWork(20_000_000);
                }
            }
        });
        thread.start();
    }

    private void stopHandoff() throws InterruptedException, IOException {
        if (thread != null) {
            stopping = true;
            thread.join();
            thread = null;
            handoff.close();
        }
    }

    private void awaitStored() {
        await().atMost(60, SECONDS).until(() -> handoff.storedBytes() >= wal.endBytes());
    }
}
