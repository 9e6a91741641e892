package io.openwit.bulk;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.opentelemetry.api.OpenTelemetry;
import io.openwit.keys.HostPort;
import io.openwit.model.Batch;
import io.openwit.model.BatchHeader;
import io.openwit.model.Clocks;
import io.openwit.model.DuplicateLookup;
import io.openwit.model.FingerprintKey;
import io.openwit.model.NodeId;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Accepted;
import io.openwit.model.Outcome.Unavailable;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.net.CutProxy;
import io.openwit.stepper.Backoff;
import io.openwit.telemetry.Telemetry;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// A node of a cluster that does not answer a batch: because it is dead, because it hangs, or because its disk is slow.
/// The times are those of docs/reference/operation.md#the-cluster, "What happens when".
class HangingNodeTest {
    private static final NodeId NODE = new NodeId("n1");
    private static final Duration LIMIT = Duration.ofMinutes(2);

    private static final Duration TICK = Duration.ofMillis(10);

    /// Only the test moves the clock.
    private final AtomicLong passedNanos = new AtomicLong();

    private final Clocks clocks = new Clocks() {
        @Override
        public long wallNanos() {
            return System.currentTimeMillis() * 1_000_000L;
        }

        @Override
        public long monotonicNanos() {
            return passedNanos.get();
        }
    };

    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final Telemetry telemetry = new Telemetry(clocks, OpenTelemetry.noop());
    private final CountDownLatch arrived = new CountDownLatch(1);
    private final CountDownLatch written = new CountDownLatch(1);
    private IngestServer server;
    private CutProxy network;
    private IngestClient client;

    @BeforeEach
    void serve() throws Exception {
        server = new IngestServer(new HostPort("127.0.0.1", 0), Optional.empty(), IngestServer.MAX_QUEUED_BYTES,
                NODE, new FingerprintKey(1, 2), new ThreadPerBatch(_ -> {
                    arrived.countDown();
                    try {
                        written.await();
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                    return new Accepted(1, 0, 0, "");
                }, threads), _ -> DuplicateLookup.NO_ANSWER, _ -> true, () -> "port 4317", telemetry, threads).start();
        network = new CutProxy(server.port());
    }

    private void connect() {
        IngestClientConfig config = new IngestClientConfig(
                "127.0.0.1", network.port(), () -> "", 1 << 20, LIMIT, Duration.ofSeconds(2),
                new Backoff(IngestClientConfig.DEFAULT_MIN_BACKOFF, IngestClientConfig.DEFAULT_MAX_BACKOFF),
                Optional.empty(), Optional.of(NODE));
        client = new IngestClient(config, clocks, telemetry, new Random(1));
        await().atMost(LIMIT).until(() -> {
            passedNanos.addAndGet(IngestClientConfig.DEFAULT_MAX_BACKOFF.toNanos());
            return client.step();
        });
    }

    @AfterEach
    void close() throws Exception {
        written.countDown();
        client.close();
        network.close();
        server.close();
        threads.shutdownNow();
    }

    @Test
    void aKilledNodeIsLeftOutWithinASecond() {
        connect();
        server.close();
        await().atMost(LIMIT).until(() -> !client.connected());

        assertThat(timeUntilFailing()).isLessThanOrEqualTo(Duration.ofSeconds(1));
    }

    /// The port of a node that stops closes before gossip has told the gateway.
    @Test
    void aNodeThatWasConnectedRaisesTheAlarmOnlyIfItStaysAway() {
        connect();
        server.close();
        await().atMost(LIMIT).until(() -> !client.connected());

        timeUntilFailing();
        assertThat(telemetry.alarms().standing()).isEmpty();

        passedNanos.addAndGet(IngestClient.ALARM_DELAY.toNanos());
        client.step();
        assertThat(telemetry.alarms().standing())
                .containsOnlyKeys("ingest-node-unreachable:127.0.0.1:" + network.port());
    }

    @Test
    void aClientThatIsClosedWhileItConnectsLeavesNoAlarm() {
        Supplier<String> closesMeanwhile = () -> {
            client.close();
            return "";
        };
        client = new IngestClient(
                IngestClientConfig.of("127.0.0.1", network.port(), closesMeanwhile, Optional.empty(),
                        Optional.of(NODE)),
                clocks, telemetry, new Random(1));

        assertThat(client.step()).isFalse();

        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    @Test
    void aNodeThatHangsIsLeftOutAndItsBatchesCanGoElsewhere() throws Exception {
        connect();
        Future<Outcome> answer = send();
        network.lose(CutProxy.Direction.ANSWERS);

        client.abandonHung("the node does not answer");

        assertThat(client.isFailing()).isTrue();
        assertThat(answer.get(LIMIT.toSeconds(), SECONDS)).isInstanceOf(Unavailable.class);

        network.endConnections();
        await().atMost(LIMIT).until(() -> {
            passedNanos.addAndGet(IngestNodeFailureDetector.FIRST_PAUSE.toNanos());
            client.step();
            return !client.isFailing();
        });
    }

    @Test
    void aNodeWithASlowDiskKeepsItsBatches() throws Exception {
        connect();
        Future<Outcome> answer = send();

        for (int i = 0; i < 3; i++) {
            stepAfterASecond();
        }

        assertThat(client.isFailing()).isFalse();
        written.countDown();
        assertThat(answer.get(LIMIT.toSeconds(), SECONDS)).isEqualTo(new Accepted(1, 0, 0, ""));
    }

    private static BatchHeader header() {
        BatchHeader.Writer header = new BatchHeader.Writer(Signal.LOGS, new TenantId("acme"), 1, 1, List.of());
        header.row(0, 1, true);
        return header.part(1, 2, 1, true).finish();
    }

    private Future<Outcome> send() throws InterruptedException {
        Batch batch = new Batch(header(), ByteBuffer.allocate(100));
        Future<Outcome> answer = threads.submit(() -> client.consume(batch));
        assertThat(arrived.await(LIMIT.toSeconds(), SECONDS)).isTrue();
        return answer;
    }

    /// Moves the clock until the client calls the node failing, or [#LIMIT] has passed.
    private Duration timeUntilFailing() {
        Duration passed = Duration.ZERO;
        while (!client.isFailing() && passed.compareTo(LIMIT) < 0) {
            passedNanos.addAndGet(TICK.toNanos());
            passed = passed.plus(TICK);
            client.step();
        }
        return passed;
    }

    private void stepAfterASecond() {
        passedNanos.addAndGet(SECONDS.toNanos(1));
        client.step();
    }
}
