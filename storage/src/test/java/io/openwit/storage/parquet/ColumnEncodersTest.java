package io.openwit.storage.parquet;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.openwit.disk.Disk;
import io.openwit.disk.FileSystemDisk;
import io.openwit.model.Batch;
import io.openwit.model.BatchId;
import io.openwit.model.Invariant;
import io.openwit.model.Signal;
import io.openwit.otlp.decode.Reading;
import io.openwit.otlp.generate.OtlpGenerator;
import io.openwit.simulation.SimulatedDisk;
import io.openwit.stepper.BacklogPool;
import io.openwit.storage.RunningStorage;
import io.openwit.storage.SealedLogs;
import io.openwit.storage.SteppedPool;
import io.openwit.storage.SteppedStore;
import io.openwit.storage.SteppedStore.Rows;
import io.openwit.storage.files.StagingFileAppender.Arrival;
import io.openwit.testing.Effort;
import io.openwit.testing.TestClocks;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag(Effort.WIDE)
class ColumnEncodersTest {
    private static final Disk DISK = new FileSystemDisk();
    private static final ParquetSchema LOGS = ParquetSchema.of(Signal.LOGS);
    private static final LeafColumn BODY = LOGS.leaf("body");

    @TempDir
    Path dir;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private int files;

    /// Whether the calling thread is in a task of [#atOnce].
    private boolean isInPool;

    @AfterEach
    void end() {
        threads.close();
    }

    @ParameterizedTest
    @EnumSource
    void filesHaveTheSameBytesWithAnyThreadsAndInAnyOrder(Signal signal) throws Exception {
        List<ParquetWriter.Batch> batches = new ArrayList<>();
        for (int i = 0; i < 7; i++) {
            Batch batch = i % 3 == 0 ? generated(signal, i) : WrittenRows.drawn(signal, i, 5);
            batches.add(WrittenRows.measured(signal, BatchId.parse("n1-5e0f93aa-3-" + i), batch));
        }
        List<ColumnEncoders> all = new ArrayList<>();
        for (int count : List.of(1, 2, 8)) {
            all.add(new ColumnEncoders(new BacklogPool(count, threads), 1));
            all.add(new SteppedPool(count).encoders(count));
        }
        for (ParquetSchema schema : List.of(ParquetSchema.of(signal), LakeLayoutTest.schema(signal))) {
            Path written = write(schema, batches, ColumnEncoders.NONE);
            Path merged = merge(schema, written, ColumnEncoders.NONE);
            assertThat(Files.readString(written, ISO_8859_1)).as("a list of large pages").contains("OWPAGES1");

            for (ColumnEncoders encoders : all) {
                assertThat(Files.mismatch(write(schema, batches, encoders), written)).isEqualTo(-1);
                assertThat(Files.mismatch(merge(schema, written, encoders), merged)).isEqualTo(-1);
            }
        }
    }

    @Test
    void onlyLargeRowGroupsReachThePool() throws Exception {
        List<Runnable> tasks = new ArrayList<>();
        ColumnEncoders encoders = new ColumnEncoders(new BacklogPool(8, tasks::add), ColumnEncoders.MIN_ROWS);

        write(LOGS, List.of(logs(ColumnEncoders.MIN_ROWS - 1)), encoders);
        assertThat(tasks).isEmpty();

        Path file = write(LOGS, List.of(logs(ColumnEncoders.MIN_ROWS)), encoders);
        assertThat(tasks).hasSize(4);
        assertThat(ParquetFooter.read(DISK, file).rows()).as("written although the pool is busy")
                .isEqualTo(ColumnEncoders.MIN_ROWS);
    }

    @Test
    void theFailureOfAColumnReachesTheWriter() throws Exception {
        Throwable broken = catchThrowable(() -> Invariant.check(false, "%d is not %d", 1, 2));
        for (Throwable failure : List.of(new IOException("damaged"), new IllegalArgumentException("bad"), broken)) {
            try (ParquetWriter out = writer(atOnce(8))) {
                out.offerGroup(ofBodies(_ -> {
                    if (isInPool) {
                        raise(failure);
                    }
                }), 1);

                assertThatThrownBy(() -> out.finish(Map.of())).isSameAs(failure);
            }
        }
    }

    @Test
    void aBatchThatFailsInThePoolGoesToQuarantine() throws Exception {
        SteppedStore process = new SteppedStore(
                new SimulatedDisk(1), RunningStorage.config(SteppedStore.ROOT).withFlush(Duration.ofHours(1), 1_001),
                atOnce(8), new TestClocks(SealedLogs.MIDNIGHT), 1);
        Arrival good = new Rows(1, "acme", SealedLogs.MIDNIGHT, 1_000).from("n1");
        byte[] sealed = new byte[good.sealed().remaining()];
        good.sealed().get(sealed);
        // The magic number of the first lz4 frame, which has the times.
        sealed[new String(sealed, ISO_8859_1).indexOf("\004\042\115\030")]++;

        process.stage(new Arrival(good.metadata(), good.json(), ByteBuffer.wrap(sealed), good.newestNanos()));
        process.stage(new Rows(2, "acme", SealedLogs.MIDNIGHT, 1));
        SteppedStore.drain(process.converter);

        assertThat(process.bodies()).containsExactly("2-0");
        assertThat(process.alarms()).containsOnlyKeys("storage-batch-quarantined");
    }

    @Test
    void rowsAreFreedOnlyWhenNoThreadReadsThem() throws Exception {
        Thread owner = Thread.currentThread();
        Semaphore isReading = new Semaphore(0);
        AtomicBoolean isFreed = new AtomicBoolean();
        CompletableFuture<Boolean> wasFreedDuringRead = new CompletableFuture<>();
        AtomicBoolean isClosing = new AtomicBoolean();
        ParquetWriter out = writer(new ColumnEncoders(new BacklogPool(8, threads), 1));
        out.offerGroup(ofBodies(_ -> {
            isReading.release();
            await().until(() -> isFreed.get() || isClosing.get() && owner.getState() == Thread.State.WAITING);
            wasFreedDuringRead.complete(isFreed.get());
        }), 1);
        isReading.acquire();
        out.afterGroups(() -> isFreed.set(true));

        isClosing.set(true);
        out.close();

        assertThat(isFreed).isTrue();
        assertThat(wasFreedDuringRead.get()).isFalse();
    }

    @Test
    void aWriterReadsAheadOnlyWithinItsMemory() throws Exception {
        List<Integer> freed = new ArrayList<>();
        try (ParquetWriter out = writer(atOnce(8))) {
            for (int group = 0; group < 4; group++) {
                int number = group;
                out.offerGroup(ofBodies(_ -> {}), 6 << 20);
                out.afterGroups(() -> freed.add(number));
            }

            assertThat(freed).containsExactly(0, 1);
        }
    }

    @Test
    void aColumnThatLacksMemoryIsLeftToTheWriterAndLaterOnesGetMore() throws Exception {
        List<Boolean> inPool = new ArrayList<>();
        RowGroupSource large = ofBodies(memory -> {
            inPool.add(isInPool);
            // The levels count as 42 MiB. Four encoders have 36 MiB each, and three have 48 MiB.
            memory.values().ensureSlots(7 << 20);
        });
        try (ParquetWriter out = writer(atOnce(8))) {
            out.offerGroup(large, Long.MAX_VALUE);
            assertThat(inPool).containsExactly(true, false);

            out.offerGroup(large, Long.MAX_VALUE);
            assertThat(inPool).containsExactly(true, false, true);
        }
    }

    @Test
    void pagesThatExceedTheirMemoryAreLeftToTheWriter() throws Exception {
        byte[] noise = new byte[1 << 20];
        new Random(1).nextBytes(noise);
        List<Boolean> completedInPool = new ArrayList<>();
        RowGroupSource source = new RowGroupSource(12, RowGroupExpansion.NONE, _ -> false, (leaf, memory, sink) -> {
            for (int row = 0; row < 12; row++) {
                // Numbers never wait for a dictionary, so each call writes a page of 1 MiB.
                LeafValues values = new LeafValues();
                if (leaf.equals(LOGS.leaf("time"))) {
                    values.rows = values.slots = values.count = noise.length / Long.BYTES;
                    values.ensureSlots(values.slots);
                    values.numbers = noise;
                }
                sink.take(values);
            }
            if (leaf.equals(LOGS.leaf("time"))) {
                completedInPool.add(isInPool);
            }
        });

        try (ParquetWriter out = writer(atOnce(2))) {
            out.offerGroup(source, Long.MAX_VALUE);
        }

        assertThat(completedInPool).containsExactly(false);
    }

    private interface BodyReader {
        void read(ParquetWriter.Memory memory) throws IOException;
    }

    /// A row group whose only column with a value is the body.
    private static RowGroupSource ofBodies(BodyReader reader) {
        return new RowGroupSource(1, RowGroupExpansion.NONE, _ -> false, (leaf, memory, sink) -> {
            if (leaf.equals(BODY)) {
                reader.read(memory);
                new SealedLeafValueReader().repeat(new byte[1], 1, memory.values());
                sink.take(memory.values());
            }
        });
    }

    private static void raise(Throwable failure) throws IOException {
        switch (failure) {
            case IOException e -> throw e;
            case Error e -> throw e;
            default -> throw (RuntimeException) failure;
        }
    }

    /// A pool that runs each task when it arrives.
    private ColumnEncoders atOnce(int count) {
        BacklogPool pool = new BacklogPool(count, task -> {
            boolean before = isInPool;
            isInPool = true;
            task.run();
            isInPool = before;
        });
        return new ColumnEncoders(pool, 1);
    }

    private ParquetWriter writer(ColumnEncoders encoders) throws IOException {
        return new ParquetWriter(DISK, dir.resolve(files++ + ".parquet"), LOGS, new ParquetWriter.Memory(), encoders);
    }

    private static ParquetWriter.Batch logs(int rows) throws Exception {
        return WrittenRows.measured(Signal.LOGS, BatchId.parse("n1-5e0f93aa-3-1"), WrittenRows.withAttributes(rows, 1));
    }

    private static Batch generated(Signal signal, int seed) throws Exception {
        OtlpGenerator generator = new OtlpGenerator("test", seed, Reading.ARRIVAL - 1_000_000_000L, 1_000);
        generator.write(signal, 0, signal == Signal.METRICS ? 9_000 : 4_000);
        Reading reading = new Reading(signal);
        int from = generator.offset();
        reading.read(Arrays.copyOfRange(generator.array(), from, from + generator.length()));
        return reading.seal();
    }

    /// Writes a row group for each batch.
    private Path write(ParquetSchema schema, List<ParquetWriter.Batch> batches, ColumnEncoders encoders)
            throws IOException {
        Path file = dir.resolve(files++ + ".parquet");
        try (ParquetWriter out = new ParquetWriter(DISK, file, schema, new ParquetWriter.Memory(), encoders)) {
            for (ParquetWriter.Batch batch : batches) {
                out.writeGroup(List.of(new ParquetWriter.Slice(batch, 0, batch.columns().rows())));
            }
            out.finish(WrittenRows.METADATA);
        }
        return file;
    }

    private Path merge(ParquetSchema schema, Path source, ColumnEncoders encoders) throws IOException {
        Path file = dir.resolve(files++ + ".parquet");
        ParquetMerge.merge(DISK, file, schema, List.of(source), WrittenRows.METADATA, () -> false, encoders);
        return file;
    }
}
