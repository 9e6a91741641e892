package io.openwit.ingest;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.api.OpenTelemetry;
import io.openwit.model.NodeId;
import io.openwit.model.Outcome;
import io.openwit.simulation.SimulatedDisk;
import io.openwit.telemetry.Telemetry;
import io.openwit.testing.ManualClocks;
import io.openwit.wal.TestBatches;
import io.openwit.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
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

    @BeforeEach
    void pauseInTheSecondWrite() throws IOException {
        open();
        node.fencing().confirm(clocks.monotonicNanos());
        assertThat(send("before")).isEqualTo(NEW);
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
        assertThat(send("paused")).isInstanceOf(Outcome.Unavailable.class);
    }

    @Test
    void theWalOfAReplacedProcessLacksTheBatch() throws IOException {
        node.fencing().end("replaced");
        node.close();
        open();

        assertThat(send("before")).isEqualTo(KNOWN);
        assertThat(send("paused")).isEqualTo(NEW);
        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    @Test
    void aProcessWithoutASuccessorStoresTheRetry() throws IOException {
        node.fencing().confirm(clocks.monotonicNanos());

        assertThat(send("paused")).isEqualTo(NEW);

        disk = disk.afterPowerCut(_ -> false);
        open();
        assertThat(send("before")).isEqualTo(KNOWN);
        assertThat(send("paused")).isEqualTo(KNOWN);
        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    private void open() throws IOException {
        WalConfig wal = new WalConfig(
                Path.of("/wal"), new NodeId("n1"), 256 << 10, 2 << 20, 0, true, Duration.ofHours(1),
                IngestConfig.MAX_TAIL_BYTES);
        IngestConfig config =
                new IngestConfig(wal, true, Map.of(), Duration.ofMinutes(5), 1000, Duration.ofHours(1), 1000, 1 << 20);
        telemetry = new Telemetry(clocks, OpenTelemetry.noop());
        node = IngestNode.open(config, disk, clocks, new Random(1), telemetry, () -> 0, () -> {});
    }

    private Outcome send(String row) {
        PendingWalAppend pending =
                new PendingWalAppend(TestBatches.of(row), clocks.monotonicNanos(), Thread.currentThread());
        assertThat(node.offer(pending)).isNull();
        node.writeLoop().step();
        return pending.outcome();
    }
}
