package io.openwit.simulation;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.admin.erase.InputDeadLetterEraser;
import io.openwit.admin.erase.WalEraser;
import io.openwit.archive.ArchiveConfig;
import io.openwit.archive.ArchiveDamage;
import io.openwit.archive.ArchiveReader;
import io.openwit.archive.ArchiveSelection;
import io.openwit.archive.ArchiveVerifier;
import io.openwit.archive.ArchiveWriter;
import io.openwit.archive.ArchivedBatches;
import io.openwit.archive.service.ArchiveEraser;
import io.openwit.deadletter.BatchDeadLetter;
import io.openwit.deadletter.BatchDeadLetterStore;
import io.openwit.deadletter.InputDeadLetter;
import io.openwit.deadletter.InputDeadLetterStore;
import io.openwit.deadletter.InputDeadLetterWriteQueue;
import io.openwit.erase.Eraser;
import io.openwit.erase.ErasurePlace;
import io.openwit.erase.ErasureRunner;
import io.openwit.erase.TenantErasureRecord;
import io.openwit.handoff.TestBatches;
import io.openwit.handoff.deadletter.BatchDeadLetterEraser;
import io.openwit.ingest.IngestNode;
import io.openwit.ingest.SteppedNode;
import io.openwit.model.BatchId;
import io.openwit.model.Outcome;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.simulation.SimulatedDisk.Operation;
import io.openwit.stepper.BacklogPool;
import io.openwit.stepper.Stepper;
import io.openwit.stepper.TaskMailbox;
import io.openwit.storage.RunningStorage;
import io.openwit.storage.SteppedStore;
import io.openwit.storage.SteppedStore.Rows;
import io.openwit.storage.StorageErasure;
import io.openwit.storage.files.StorageOnDisk;
import io.openwit.storage.files.StoredBatchIndex;
import io.openwit.storage.files.TenantStorageFiles;
import io.openwit.storage.receive.StagingWriter;
import io.openwit.storage.sql.QueryFailedException;
import io.openwit.telemetry.Telemetry;
import io.openwit.testing.Effort;
import io.openwit.wal.Wal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Cuts the power after each disk operation of an erasure. The next start must have either all of the tenant or, when
/// it has finished the erasure, nothing but the tenant's later rows.
@Tag(Effort.WIDE)
class ErasureCrashTest {
    private static final Path ARCHIVE = Setup.DATA.resolve("archive");
    private static final Path LETTERS = Setup.DATA.resolve("deadletter");
    private static final TenantId ACME = new TenantId("acme");
    private static final TenantId OTHER = new TenantId("acme-2");
    private static final String MARKER = "Zq8xK3vw";
    private static final long SECOND_NANOS = 1_000_000_000L;
    private static final long OVER_MIDNIGHT_NANOS = 17 * 3_600 * SECOND_NANOS;

    /// A build starts from every so many images. The number is odd, because two kinds of images take turns.
    private static final int STRIDE = Effort.of(3, 1);

    /// Storage gets its batches from another node, whose cut this is.
    private static final BatchId CUT = BatchId.parse("n2-5e0f93aa-3-100");

    private final SimulatedDisk disk = new SimulatedDisk(1);
    private final SimulatedClocks clocks = new SimulatedClocks();
    private final List<BatchId> ofOther = new ArrayList<>();
    private final List<String> storedOfOther = new ArrayList<>();
    private final List<BatchId> later = new ArrayList<>();
    private final List<String> storedLater = new ArrayList<>();
    private boolean isOrdered;
    private int images;

    @Test
    void aPowerCutAtAnyStepNeitherUndoesAnErasureNorCostsOtherRows() throws IOException {
        Simulation.quietly(() -> {
            try {
                run();
            } catch (IOException | QueryFailedException e) {
                throw new AssertionError(e);
            }
        });

        assertThat(images).isGreaterThan(200 / STRIDE);
    }

    private void run() throws IOException, QueryFailedException {
        Node node = new Node(disk, clocks);
        fill(node);
        assertThat(filesWithMarker(disk)).extracting(path -> path.getName(2).toString())
                .contains("wal", "archive", "deadletter", "landing");
        List<Image> taken = new ArrayList<>();
        Random random = new Random(Effort.SEED);
        disk.watch(new SimulatedDisk.Watcher() {
            @Override
            public void after(Operation operation, Path path) {
                if (Operation.CHANGES.contains(operation)) {
                    long salt = random.nextLong();
                    taken.add(image(_ -> false));
                    taken.add(image(index -> Sent.mix(index ^ salt, 9) > 0));
                }
            }
        });

        node.erasures.order(new ErasureRunner.Order(ACME, "", "test", List.of(CUT), Set.of(), false, Set.of()));
        isOrdered = true;
        assertThat(node.send(ACME, "too early")).isInstanceOf(Outcome.Throttled.class);
        assertThat(node.stage(new Rows(101, "acme", 1, 1))).isNotInstanceOf(StagingWriter.Stored.class);
        node.stepUntil(() -> !node.erasures.isPaused(ACME));
        assertThat(node.send(ACME, "again")).isEqualTo(new Outcome.Accepted(1, 0, 0, ""));
        later.add(node.wal.lastId());
        node.stage(new Rows(101, "acme", 1, 1));
        storedLater.add("101-0");
        node.finish();
        taken.add(image(_ -> false));

        for (int i = taken.size() - 1; i >= 0; i -= STRIDE) {
            audit(taken.get(i));
        }
    }

    /// Leaves rows of both tenants in a past and the present day of the archive, in spare segments, in the backlog of
    /// the WAL, in Parquet files, in a staging file and in the dead letters.
    private void fill(Node node) throws IOException {
        for (int i = 1; i <= 18; i++) {
            node.send(ACME, MARKER + i);
            node.send(OTHER, "row " + i);
            ofOther.add(node.wal.lastId());
            if (i <= 16) {
                clocks.pass(i == 4 ? OVER_MIDNIGHT_NANOS : SECOND_NANOS);
                node.step();
            }
            if (i % 6 == 0) {
                node.stage(new Rows(i, "acme", i * 86_400L * SECOND_NANOS, 2));
                node.stage(new Rows(i + 1, "acme-2", 1, 1));
                storedOfOther.add((i + 1) + "-0");
            }
        }
        assertThat(node.send(ACME, "again")).isEqualTo(node.send(OTHER, "other"));
        ofOther.add(node.wal.lastId());
        assertThat(node.send(ACME, "again")).isEqualTo(new Outcome.Accepted(0, 1, 0, ""));
        for (TenantId tenant : List.of(OTHER, ACME, OTHER)) {
            node.input.keep(new InputDeadLetter(Instant.EPOCH, "http", tenant, Signal.LOGS,
                    tenant.equals(ACME) ? MARKER : "kept", 1, null,
                    new InputDeadLetter.Payload(null, null, List.of(), null)));
        }
        node.batches.keep(
                new BatchDeadLetter(BatchId.parse("n2-5e0f93aa-3-99"), Optional.empty(), ACME, Signal.LOGS, 1,
                        Instant.EPOCH, "refused", "grpc://127.0.0.1:1", "no", 0, 0),
                ByteBuffer.wrap(MARKER.getBytes(UTF_8)));
    }

    /// What a power cut leaves, and what had been acknowledged by then.
    private record Image(
            SimulatedDisk disk, SimulatedClocks clocks, boolean isOrdered, List<BatchId> later, List<String> stored) {}

    private Image image(IntPredicate kept) {
        return new Image(
                disk.afterPowerCut(kept), clocks.copy(), isOrdered, List.copyOf(later), List.copyOf(storedLater));
    }

    private void audit(Image image) throws IOException, QueryFailedException {
        String name = "image " + images++;
        Node node = new Node(image.disk, image.clocks);
        if (node.erasures.find(ACME).isEmpty()) {
            assertThat(image.isOrdered).as(name).isFalse();
            assertThat(node.storage.bodies()).as(name).hasSize(storedOfOther.size() + 6);
            return;
        }
        boolean isResumed = node.erasures.find(ACME).orElseThrow().done().size() < ErasurePlace.values().length;
        node.finish();

        assertThat(node.storage.telemetry.audit().take()).as(name).hasSize(isResumed ? 2 : 0);
        List<BatchId> archived = new ArrayList<>();
        List<ArchiveDamage> damages = new ArrayList<>();
        ArchiveReader reader = new ArchiveReader(image.disk, ARCHIVE);
        ArchivedBatches.of(reader, damages::add).forEach(each -> archived.add(each.id()));
        new ArchiveVerifier(reader, ArchiveSelection.ALL, damages::add).verify(new BacklogPool(2, Runnable::run),
                _ -> {});
        assertThat(damages).as(name).isEmpty();
        assertThat(archived).as(name).doesNotHaveDuplicates().containsAll(ofOther).containsAll(image.later)
                .isSubsetOf(Stream.concat(ofOther.stream(), later.stream()).toList());
        assertThat(node.stage(new Rows(6, "acme", 1, 2)))
                .isEqualTo(new StagingWriter.Stored(StoredBatchIndex.Copy.ERASED));
        assertThat(node.storage.bodies()).as(name).doesNotHaveDuplicates().containsAll(storedOfOther)
                .containsAll(image.stored)
                .isSubsetOf(Stream.concat(storedOfOther.stream(), storedLater.stream()).toList());
        assertThat(node.input.newest(_ -> true, 10)).as(name).extracting(kept -> kept.letter().reason())
                .containsExactly("kept", "kept");
        assertThat(filesWithMarker(image.disk.afterPowerCut(_ -> false))).as(name).isEmpty();
        assertThat(node.storage.alarms()).as(name).isEmpty();
        int repeats = archived.containsAll(later) ? 1 : 0;
        assertThat(node.send(ACME, "again")).as(name).isEqualTo(new Outcome.Accepted(1 - repeats, repeats, 0, ""));
        assertThat(node.send(OTHER, "other")).as(name).isEqualTo(new Outcome.Accepted(0, 1, 0, ""));
    }

    /// The rows that storage gets have no marker, so their sealed bytes are found by the id of their last batch.
    private static List<Path> filesWithMarker(SimulatedDisk on) throws IOException {
        return SteppedStore.files(on, Path.of("/simulated")).stream()
                .filter(file -> {
                    String content = new String(on.content(file), ISO_8859_1);
                    return content.contains(MARKER) || content.contains("\"n2-5e0f93aa-3-18\"");
                })
                .toList();
    }

    /// The places of a node that have files, without threads.
    private static final class Node {
        final SimulatedClocks clocks;
        final SteppedStore storage;
        final ErasureRunner erasures;
        final Wal wal;
        final SteppedNode ingest;
        final InputDeadLetterStore input;
        final BatchDeadLetterStore batches;
        final List<Stepper> steppers;

        Node(SimulatedDisk disk, SimulatedClocks clocks) throws IOException {
            this.clocks = clocks;
            storage = new SteppedStore(
                    disk, RunningStorage.config(SteppedStore.ROOT).withFlush(Duration.ofSeconds(3), 1_000), clocks, 1);
            Telemetry telemetry = storage.telemetry;
            erasures = new ErasureRunner(disk, Setup.DATA.resolve("erasures"), clocks, telemetry);
            storage.stagingWriter.setErasures(erasures);
            Random random = new Random(disk.operations() + clocks.monotonicNanos());
            wal = Wal.open(Setup.config(64).wal(), disk, clocks, random, telemetry, () -> 0);
            wal.setErasures(erasures);
            ingest = new SteppedNode(
                    IngestNode.over(wal, Setup.config(64), disk, clocks, random, telemetry, () -> {}), clocks);
            ArchiveWriter archive = new ArchiveWriter(ArchiveConfig.at(ARCHIVE, 1 << 30).withFiles(12_000, 2, 8),
                    wal.follower("archive", true), disk, clocks, random, telemetry);
            input = new InputDeadLetterStore(disk, LETTERS, InputDeadLetterStore.Kind.ROWS, 1 << 20, telemetry);
            batches = new BatchDeadLetterStore(disk, LETTERS, 1 << 20, telemetry);

            TaskMailbox writer = new TaskMailbox("writer", ingest.node().writeLoop());
            TaskMailbox archiving = new TaskMailbox("archive", archive);
            TaskMailbox stagingWriter = new TaskMailbox("lander", storage.stagingWriter);
            TaskMailbox keeper = new TaskMailbox("keeper", storage.housekeeper);
            WalEraser walEraser = new WalEraser(ingest.node(), writer, Optional.empty());
            erasures.cutAt(walEraser);
            erasures.add(walEraser);
            erasures.add(new ArchiveEraser(disk, ARCHIVE, archive::erase, Optional.of(archiving), Optional.empty()));
            erasures.add(new BatchDeadLetterEraser(disk, List.of(batches), List.of(), erasures, () -> {}));
            erasures.add(new InputDeadLetterEraser(List.of(new InputDeadLetterWriteQueue(input, clocks, telemetry))));
            erasures.add(new OfStore(storage.store, stagingWriter, keeper));
            steppers =
                    List.of(writer, wal.housekeeper(), archiving, stagingWriter, storage.converter, keeper, erasures);
        }

        Outcome send(TenantId tenant, String row) {
            SteppedNode.Call call = ingest.offer(TestBatches.of(Signal.LOGS, tenant, row));
            ingest.stepWriter();
            return call.outcome().orElseThrow();
        }

        StagingWriter.Verdict stage(Rows rows) {
            List<StagingWriter.Verdict> verdicts = new ArrayList<>();
            storage.stagingWriter.offer(rows.from("n2"), verdicts::add);
            storage.stagingWriter.step();
            return verdicts.getFirst();
        }

        void step() {
            steppers.forEach(Stepper::step);
        }

        void stepUntil(BooleanSupplier isDone) {
            for (int steps = 0; !isDone.getAsBoolean(); steps++) {
                assertThat(steps).as("steps without an end: %s", storage.alarms()).isLessThan(200);
                step();
                clocks.pass(SECOND_NANOS / 2);
            }
        }

        /// Finishes the erasure, and lets the archive force all batches.
        void finish() {
            stepUntil(() -> erasures.find(ACME).orElseThrow().done().size() == ErasurePlace.values().length
                    && wal.room().rowsPassed() == wal.durable().bytes());
            step();
        }
    }

    /// Stands in for the eraser of a storage that has threads.
    private record OfStore(StorageOnDisk store, TaskMailbox stagingWriter, TaskMailbox keeper) implements Eraser {
        @Override
        public ErasurePlace place() {
            return ErasurePlace.STORAGE;
        }

        @Override
        public Optional<String> describe(TenantId tenant) {
            return Optional.empty();
        }

        @Override
        public Work begin(TenantErasureRecord erasure) {
            return new StorageErasure(new TenantStorageFiles(store, erasure.tenant()), stagingWriter, keeper,
                    Optional.empty())::advance;
        }
    }
}
