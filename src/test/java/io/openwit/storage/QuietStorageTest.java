package io.openwit.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.openwit.base.disk.DiskFile;
import io.openwit.base.disk.FileDisk;
import io.openwit.base.model.Stepper;
import io.openwit.follower.handoff.TestClocks;
import io.openwit.storage.files.LandedFile;
import io.openwit.storage.files.LandedRows;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class QuietStorageTest {
    private static final SteppedStore.Rows ROWS = new SteppedStore.Rows(1, "acme", SealedLogs.MIDNIGHT, 3);

    private final TestClocks clocks = new TestClocks(SealedLogs.MIDNIGHT);
    private SteppedStore storage;

    @BeforeEach
    void open(@TempDir Path dir) throws IOException {
        storage = new SteppedStore(new FileDisk(), RunningStorage.config(dir), clocks, 1);
    }

    @AfterEach
    void close() throws IOException {
        storage.lander.close();
        storage.store.close();
    }

    @Test
    void noLoopPollsWithoutWork() {
        assertThat(storage.keeper.polls()).isTrue();

        SteppedStore.drain(storage.keeper);
        SteppedStore.drain(storage.scrub);

        assertThat(storage.keeper.polls()).isFalse();
        assertThat(storage.lander.polls()).isFalse();
        assertThat(storage.converter.rest().nanos()).isGreaterThan(Stepper.POLL_NANOS);
        assertThat(storage.scrub.rest().nanos()).isGreaterThan(Stepper.POLL_NANOS);
    }

    @Test
    void aRequestToCloseAFileWakesTheLanderAndThenTheConverter() {
        AtomicBoolean isConverterWoken = new AtomicBoolean();
        storage.converter.rest().wakeup().listen(() -> isConverterWoken.set(true));
        storage.land(ROWS);
        storage.lander.awaitWork(0);
        long began = System.nanoTime();

        storage.store.catalogue.requestClose(1);
        storage.lander.awaitWork(Duration.ofSeconds(10).toNanos());

        assertThat(Duration.ofNanos(System.nanoTime() - began)).isLessThan(Duration.ofSeconds(9));
        assertThat(isConverterWoken).isFalse();
        storage.lander.step();
        assertThat(isConverterWoken).isTrue();
    }

    @Test
    void rowsThatWereReadAreFreedWithoutAGarbageCollection() throws IOException {
        storage.land(ROWS);
        storage.lander.close();
        LandedFile landing = storage.store.catalogue.oldestClosed().orElseThrow();
        try (DiskFile in = new FileDisk().openForReading(landing.file())) {
            LandedRows landed = new LandedRows(landing.file(), in);
            ByteBuffer rows = landed.read(landing.batches().getFirst());

            landed.clear();

            assertThatThrownBy(rows::get).isInstanceOf(IllegalStateException.class);
        }
    }

    @Test
    void theConverterWakesOnceAfterAFileToGiveUpItsMemory() throws IOException {
        storage.land(ROWS);
        storage.lander.close();

        SteppedStore.drain(storage.converter);
        assertThat(Duration.ofNanos(storage.converter.rest().nanos())).hasSeconds(5);

        clocks.advanceMillis(5_000);
        storage.converter.step();
        assertThat(Duration.ofNanos(storage.converter.rest().nanos())).hasMinutes(1);
    }
}
