package io.openwit.base.deadletter;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.api.OpenTelemetry;
import io.openwit.base.deadletter.InputDeadLetter.Payload;
import io.openwit.base.deadletter.InputDeadLetterStore.Kind;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.wal.FaultDisk;
import io.openwit.wal.ManualClocks;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class InputDeadLetterWriteQueueTest {
    private static final int ROWS_BYTES = 1 << 20;

    @TempDir
    Path root;

    private final ManualClocks clocks = new ManualClocks();
    private final Telemetry telemetry = new Telemetry(clocks, OpenTelemetry.noop());
    private final FaultDisk disk = new FaultDisk();
    private InputDeadLetterStore letters;
    private InputDeadLetterWriteQueue queue;

    @BeforeEach
    void open() throws IOException {
        letters = new InputDeadLetterStore(disk, root, Kind.ROWS, 30 << 20, telemetry);
        queue = new InputDeadLetterWriteQueue(letters, clocks, telemetry);
    }

    private static InputDeadLetter letter() {
        Payload payload = new Payload("protobuf", null, List.of(), new byte[ROWS_BYTES]);
        return new InputDeadLetter(Instant.EPOCH, "http", new TenantId("acme"), Signal.LOGS, "too old", 1, null,
                payload);
    }

    private double dropped() {
        return telemetry.metrics().deadLettersDropped.labelValues("http").get();
    }

    private long kept() throws IOException {
        return letters.newest(_ -> true, 1000).size();
    }

    @Test
    void aFloodIsBoundedInMemoryAndOnTheDiskAndForcesNothing() throws IOException {
        disk.failForces(_ -> true);
        for (int i = 0; i < 100; i++) {
            assertThat(queue.add(letter(), false)).isCompletedWithValue(true);
        }
        assertThat(dropped()).isEqualTo(84);
        while (queue.step()) {
            assertThat(queue.hasRoom()).isTrue();
        }
        assertThat(kept()).isEqualTo(16);

        for (int i = 0; i < 16; i++) {
            queue.add(letter(), false);
        }
        while (queue.step()) {
            assertThat(queue.hasRoom()).as("the disk's share is full").isFalse();
        }
        assertThat(kept() + dropped()).isEqualTo(116);
        assertThat(kept()).isBetween(20L, 22L);
    }

    @Test
    void aWaitingCallerIsToldOfSuccessOnlyAfterItsLetterIsForced() throws IOException {
        disk.failForces(name -> name.startsWith("rows"));
        CompletableFuture<Boolean> first = queue.add(letter(), true);
        assertThat(first).isNotDone();
        queue.step();
        assertThat(first).as("it has to come again").isCompletedWithValue(false);

        disk.failForces(_ -> false);
        CompletableFuture<Boolean> second = queue.add(letter(), true);
        queue.step();

        assertThat(second).isCompletedWithValue(true);
        assertThat(telemetry.alarms().standing()).isEmpty();
    }
}
