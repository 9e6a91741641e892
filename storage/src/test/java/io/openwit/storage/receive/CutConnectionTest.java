package io.openwit.storage.receive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.opentelemetry.api.OpenTelemetry;
import io.openwit.deadletter.BatchDeadLetterStore;
import io.openwit.disk.FileSystemDisk;
import io.openwit.handoff.FlightEndpoint;
import io.openwit.handoff.FollowedWal;
import io.openwit.handoff.Handoff;
import io.openwit.handoff.TestBatches;
import io.openwit.handoff.UsualWays;
import io.openwit.handoff.flight.FlightHandoff;
import io.openwit.model.TenantId;
import io.openwit.net.CutProxy;
import io.openwit.net.CutProxy.Direction;
import io.openwit.storage.RunningStorage;
import io.openwit.telemetry.Telemetry;
import io.openwit.testing.Effort;
import io.openwit.testing.Guarantee;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The handoff sends to the storage that ships with OpenWit, over a connection that is cut again and again.
@Tag(Effort.WIDE)
class CutConnectionTest {
    private static final int CUTS = 16;
    private static final Duration LIMIT = Duration.ofSeconds(60);

    @TempDir
    Path dir;

    private volatile boolean stopping;

    @Guarantee("a network that loses, delays or repeats messages")
    @Test
    void rowsAreStoredOnceThoughAnswersAndDataAreLost() throws Exception {
        long seed = Effort.SEED;
        Random random = new Random(seed);
        Telemetry telemetry = new Telemetry(RunningStorage.CLOCKS, OpenTelemetry.noop());
        try (RunningStorage storage = RunningStorage.start(RunningStorage.eager(dir.resolve("storage"))).convert();
                CutProxy proxy = new CutProxy(storage.node.port());
                FollowedWal wal = new FollowedWal(dir.resolve("data"), RunningStorage.CLOCKS)) {
            Handoff handoff = FlightHandoff.handoff(
                    UsualWays.flight(new FlightEndpoint("127.0.0.1", proxy.port())),
                    wal.follower("handoff", true),
                    batch -> true,
                    new BatchDeadLetterStore(new FileSystemDisk(), dir.resolve("deadletter"), 1 << 20, telemetry),
                    Runnable::run,
                    FollowedWal.NODE,
                    wal.epoch(),
                    RunningStorage.CLOCKS,
                    random,
                    telemetry);
            Thread thread = Thread.ofPlatform().start(() -> {
                while (!stopping) {
                    if (!handoff.step()) {
                        handoff.awaitWork(20_000_000);
                    }
                }
            });
            try {
                int batches = 0;
                for (int cut = 0; cut < CUTS; cut++) {
                    // Establishes a working connection first, so that there is one that can lose data.
                    append(wal, batches++);
                    await().atMost(LIMIT).until(() -> handoff.storedBytes() >= wal.endBytes());
                    Direction lost = random.nextBoolean() ? Direction.ANSWERS : Direction.DATA;
                    proxy.lose(lost);
                    int more = 1 + random.nextInt(5);
                    for (int i = 0; i < more; i++) {
                        append(wal, batches++);
                    }
                    int sent = batches;
                    await().atMost(LIMIT).until(() -> lost == Direction.DATA
                            ? proxy.bytesLost() > 0
                            : storage.number("select count(distinct batch_id) from logs") == sent);
                    proxy.endConnections();
                }
                await().atMost(LIMIT).until(() -> handoff.storedBytes() >= wal.endBytes());

                assertThat(storage.number("select count(*) from logs")).as("seed %s", seed).isEqualTo(2L * batches);
                assertThat(storage.number("select count(distinct body) from logs")).as("seed %s", seed)
                        .isEqualTo(2L * batches);
                String endpoint = "grpc://127.0.0.1:" + proxy.port();
                double resent = telemetry.metrics().handoffBatches.labelValues(endpoint, "resent").get();
                double again = storage.telemetry.metrics().storageBatches.labelValues("logs", "again").get();
                System.out.printf("%d batches, %d cuts: %.0f retransmits, %.0f of them stored before%n", batches, CUTS,
                        resent, again);
                assertThat(resent).isGreaterThanOrEqualTo(CUTS);
                assertThat(again).as("seed %s", seed).isPositive();
            } finally {
                stopping = true;
                thread.join();
                handoff.close();
            }
        }
    }

    private static void append(FollowedWal wal, int batch) throws Exception {
        wal.append(TestBatches.logs(new TenantId("acme"), "a" + batch, "b" + batch));
    }
}
