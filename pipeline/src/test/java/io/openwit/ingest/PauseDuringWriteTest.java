package io.openwit.ingest;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.api.OpenTelemetry;
import io.openwit.model.NodeId;
import io.openwit.model.Outcome;
import io.openwit.simulation.SimulatedDisk;
import io.openwit.telemetry.Telemetry;
import io.openwit.testing.ManualClocks;
import io.openwit.testing.RandomCases;
import io.openwit.wal.FollowerCursor;
import io.openwit.wal.Frame;
import io.openwit.wal.TestBatches;
import io.openwit.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// A process freezes after it has decided to write a batch, and before its file has that batch. The client may have
/// sent the rows to a successor meanwhile, so the WAL must not keep them.
class PauseDuringWriteTest {
    private static final Outcome NEW = new Outcome.Accepted(1, 0, 0, "");
    private static final Outcome KNOWN = new Outcome.Accepted(0, 1, 0, "");

    private final ManualClocks clocks = new ManualClocks();
    private SimulatedDisk disk = new SimulatedDisk(1);
    private Telemetry telemetry;
    private IngestNode node;
    private FollowerCursor follower;

    @Test
    void theWalOfAReplacedProcessLacksTheBatchEvenAfterAPowerCut() throws IOException {
        open();
        assertThat(send("before", 100)).isEqualTo(NEW);
        sendIntoAPause("paused", 100);
        node.fencing().end("replaced");

        disk = disk.afterPowerCut(_ -> false);
        open();

        assertThat(send("before", 100)).isEqualTo(KNOWN);
        assertThat(send("paused", 100)).isEqualTo(NEW);
    }

    /// A backup from the time of the pause can have the group.
    @Test
    void noLaterBatchGetsThePositionsOfTheWithdrawnGroup() throws IOException {
        open();
        long first = node.wal().durable().bytes();
        sendIntoAPause("paused", 50_000);

        assertThat(send("later", 100)).isEqualTo(NEW);

        assertThat(node.wal().lastGroup().bytes()).isGreaterThan(first + 50_000);
    }

    @Test
    void theWalHasExactlyTheAcknowledgedBatchesAfterRandomPausesAndRestarts() {
        RandomCases.check(30, seed -> {
            Random random = new Random(seed);
            disk = new SimulatedDisk(seed);
            open();
            List<String> acknowledged = new ArrayList<>();
            for (int i = 0; i < 30; i++) {
                int bytes = 100 + random.nextInt(random.nextBoolean() ? 3_000 : 150_000);
                boolean isPaused = random.nextBoolean();
                if (isPaused) {
                    sendIntoAPause("row " + i, bytes);
                }
                if (!isPaused || random.nextBoolean()) {
                    Outcome outcome = send("row " + i, bytes);
                    assertThat(outcome).isEqualTo(NEW);
                    acknowledged.add(String.valueOf(((Outcome.Accepted) outcome).batch()));
                }
                restartSometimes(random);
                assertThat(telemetry.alarms().standing()).isEmpty();
            }

            List<String> read = new ArrayList<>();
            for (Frame frame = follower.next(); frame != null; frame = follower.next()) {
                read.add(frame.id().toString());
            }
            assertThat(read).isEqualTo(acknowledged);
        });
    }

    private void restartSometimes(Random random) throws IOException {
        switch (random.nextInt(12)) {
            case 0 -> node.close();
            case 1 -> disk = disk.afterKill();
            case 2 -> disk = disk.afterPowerCut(_ -> random.nextBoolean());
            default -> {
                return;
            }
        }
        open();
    }

    private void sendIntoAPause(String row, int bytes) {
        node.fencing().confirm(clocks.monotonicNanos());
        disk.watch(new SimulatedDisk.Watcher() {
            private boolean hasPaused;

            @Override
            public void before(SimulatedDisk.Operation operation, Path path) {
                if (operation == SimulatedDisk.Operation.WRITE && !hasPaused) {
                    hasPaused = true;
                    clocks.pass(ReplacedProcessGuard.MAX_SILENCE.toNanos() + 1);
                }
            }
        });
        assertThat(send(row, bytes)).isInstanceOf(Outcome.Unavailable.class);
        node.fencing().confirm(clocks.monotonicNanos());
    }

    private void open() throws IOException {
        WalConfig wal = new WalConfig(
                Path.of("/wal"), new NodeId("n1"), 256 << 10, 32 << 20, 0, true, Duration.ofHours(1),
                IngestConfig.MAX_TAIL_BYTES);
        IngestConfig config =
                new IngestConfig(wal, true, Map.of(), Duration.ofMinutes(5), 1000, Duration.ofHours(1), 1000, 1 << 20);
        telemetry = new Telemetry(clocks, OpenTelemetry.noop());
        node = IngestNode.open(config, disk, clocks, new Random(1), telemetry, () -> 0, () -> {});
        follower = node.wal().follower("handoff", true);
    }

    private Outcome send(String row, int bytes) {
        PendingWalAppend pending =
                new PendingWalAppend(TestBatches.ofBytes(row, bytes), clocks.monotonicNanos(), Thread.currentThread());
        assertThat(node.offer(pending)).isNull();
        node.writeLoop().step();
        return pending.outcome();
    }
}
