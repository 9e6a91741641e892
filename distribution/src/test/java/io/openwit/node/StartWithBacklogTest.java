package io.openwit.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.opentelemetry.api.OpenTelemetry;
import io.openwit.cli.bench.BenchBatchSenders;
import io.openwit.cli.bench.BenchBatches;
import io.openwit.cli.bench.BenchIngestNode;
import io.openwit.cli.bench.BenchIngestNode.Behind;
import io.openwit.cli.bench.MeteredDisk;
import io.openwit.ingest.IngestConfig;
import io.openwit.ingest.IngestNode;
import io.openwit.model.Batch;
import io.openwit.model.NodeId;
import io.openwit.model.Outcome.Accepted;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.process.StepperThreads;
import io.openwit.process.SystemClocks;
import io.openwit.telemetry.Telemetry;
import io.openwit.testing.Effort;
import io.openwit.wal.WalConfig;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A start reads the heads files and the last segments of the WAL, but not the backlog.
@Tag(Effort.SLOW)
class StartWithBacklogTest {
    private static final long SMALL_SEGMENT_BYTES = 4L << 20;
    private static final long SMALL_BACKLOG_BYTES = 10 * SMALL_SEGMENT_BYTES;

    private static final long BACKLOG_BYTES = 1_000_000_000;

    /// Limit for the bytes read besides the heads files.
    private static final long MAX_LOG_BYTES_READ = 256L << 20;

    private static final Duration MAX_CPU = Duration.ofSeconds(2);
    private static final int ACCESSES = 1 << 23;

    /// Time of a random memory access on the reference machine without neighbours.
    private static final double QUIET_ACCESS_NANOS = 22;

    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final int REQUESTS = 8;
    private static final int ROWS_PER_REQUEST = 1_000;

    @TempDir
    Path dir;

    private final SystemClocks clocks = new SystemClocks();

    @Test
    void aStartReadsTheHeadsFilesAndAtMostThreeSegments() throws Exception {
        Batch batch = BenchBatches.ofRequests(Signal.LOGS, 2, ROWS_PER_REQUEST);
        MeteredDisk before = new MeteredDisk();
        IngestNode node = openWithSmallSegments(before);
        node.wal().follower("standing", true);
        StepperThreads.Group loops = new StepperThreads(
                new Telemetry(clocks, OpenTelemetry.noop()), Duration.ofSeconds(1), Assertions::fail)
                .group(() -> LIMIT);
        loops.start("wal-writer", node.writeLoop());
        loops.start("wal-keeper", node.housekeeper());
        try {
            for (int number = 0; number < SMALL_BACKLOG_BYTES / batch.bytes(); number++) {
                assertThat(node.consume(BenchBatches.anew(batch, number, TenantId.DEFAULT)))
                        .isInstanceOf(Accepted.class);
            }
            awaitHeads();
        } finally {
            assertThat(loops.stop()).isTrue();
            before.letGo();
        }
        long headsBytes = headsBytes();

        MeteredDisk disk = new MeteredDisk();
        long lag = openWithSmallSegments(disk).wal().follower("standing", true).lagBytes();
        disk.letGo();

        assertThat(lag).isGreaterThan(SMALL_BACKLOG_BYTES * 9 / 10);
        assertThat(headsBytes).isPositive();
        assertThat(disk.read.sum()).isLessThanOrEqualTo(3 * SMALL_SEGMENT_BYTES + headsBytes);
    }

    private IngestNode openWithSmallSegments(MeteredDisk disk) throws IOException {
        WalConfig ofWal = new WalConfig(
                dir.resolve("wal"), new NodeId("n1"), SMALL_SEGMENT_BYTES, 4 * SMALL_BACKLOG_BYTES, 0, true,
                Duration.ofHours(1), IngestConfig.MAX_TAIL_BYTES);
        IngestConfig config = new IngestConfig(
                ofWal, true, Map.of(), Duration.ofHours(1), 1 << 19, Duration.ofHours(1), 1 << 10, SMALL_SEGMENT_BYTES);
        Telemetry telemetry = new Telemetry(clocks, OpenTelemetry.noop());
        return IngestNode.open(config, disk, clocks, new SplittableRandom(1), telemetry, () -> 0, () -> {});
    }

    @Test
    @Tag(Effort.NIGHTLY)
    @Tag(Effort.TIMED)
    void aNodeThatWasKilledIsReadyInTwoSecondsWithAGigabyteThatNobodyHasRead() throws Exception {
        Batch batch = BenchBatches.ofRequests(Signal.LOGS, REQUESTS, ROWS_PER_REQUEST);
        BenchIngestNode before = new BenchIngestNode(dir, Behind.STANDING, 4 * BACKLOG_BYTES, true);
        BenchBatchSenders.Result result =
                before.send(2, batch, List.of(TenantId.DEFAULT), LIMIT, BACKLOG_BYTES / batch.bytes());
        assertThat(result.accepted().count()).isEqualTo(BACKLOG_BYTES / batch.bytes());
        awaitHeads();
        before.abandon();
        long headsBytes = headsBytes();

        // The limit applies to the CPU time of the thread that opens the WAL, because elapsed time includes other
        // processes. Neighbours on the machine slow down even the CPU time.
        double slower = slowdown();
        Duration cpu = start(headsBytes);
        slower = Math.max(slower, slowdown());
        assertThat(cpu.toMillis()).as("memory is %.1f times as slow as it can be", slower)
                .isLessThanOrEqualTo((long) (MAX_CPU.toMillis() * slower));
    }

    /// The current time of random memory accesses, which dominate a start, relative to the reference machine without
    /// neighbours. At least 1.
    private static double slowdown() {
        long[] table = new long[1 << 24];
        long random = 88_172_645_463_325_252L;
        long cpu = threadCpuNanos();
        for (int i = 0; i < ACCESSES; i++) {
            random ^= random << 13;
            random ^= random >>> 7;
            random ^= random << 17;
            table[(int) (random >>> 40)] += random;
        }
        double nanos = (threadCpuNanos() - cpu) / (double) ACCESSES;
        return Math.max(1, nanos / QUIET_ACCESS_NANOS);
    }

    private Duration start(long headsBytes) throws Exception {
        long cpu = threadCpuNanos();
        long began = clocks.monotonicNanos();
        BenchIngestNode started = new BenchIngestNode(dir, Behind.STANDING, 4 * BACKLOG_BYTES, true);
        long nanos = clocks.monotonicNanos() - began;
        long cpuNanos = threadCpuNanos() - cpu;
        long read = started.disk().read.sum();
        long lag = started.lagBytes();
        started.abandon();

        System.out.printf(
                "start with a backlog of 1 GB: %d ms, %d ms of CPU, %d MiB read, of which heads files %d MiB%n",
                nanos / 1_000_000, cpuNanos / 1_000_000, read >> 20, headsBytes >> 20);
        assertThat(lag).isGreaterThan(BACKLOG_BYTES * 9 / 10);
        assertThat(headsBytes).isPositive();
        assertThat(read).isLessThanOrEqualTo(MAX_LOG_BYTES_READ + headsBytes);
        return Duration.ofNanos(cpuNanos);
    }

    private static long threadCpuNanos() {
        return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    }

    private void awaitHeads() {
        await().atMost(LIMIT).until(() -> files(".heads").size() == segments() - 1);
    }

    private long headsBytes() throws IOException {
        long bytes = 0;
        for (Path each : files(".heads")) {
            bytes += Files.size(each);
        }
        return bytes;
    }

    /// Number of segments, including the open one.
    private long segments() throws IOException {
        return files(".wal").stream()
                .filter(path -> path.getFileName().toString().matches("\\d+\\.wal"))
                .count();
    }

    private List<Path> files(String suffix) throws IOException {
        try (Stream<Path> all = Files.list(dir.resolve("wal"))) {
            return all.filter(path -> path.toString().endsWith(suffix)).toList();
        }
    }
}
