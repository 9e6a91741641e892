package io.openwit.cli.bench;

import com.sun.management.ThreadMXBean;
import io.opentelemetry.api.OpenTelemetry;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.NodeId;
import io.openwit.base.model.Stepper;
import io.openwit.base.process.Loops;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.follower.archive.Archive;
import io.openwit.follower.archive.ArchiveConfig;
import io.openwit.wal.Follower;
import io.openwit.wal.WalPosition;
import io.openwit.wal.ingest.IngestConfig;
import io.openwit.wal.ingest.IngestNode;
import io.openwit.wal.ingest.IngestSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// A single ingest node with one follower. It has the threads and the defaults of a real node, but no
/// doors and no storage; [WholeNode] has those.
public final class WalNode implements AutoCloseable {
    static final long SEGMENT_BYTES = IngestSettings.WAL_SEGMENT_BYTES.defaultValue();

    private static final int DEDUP_ROWS = 1 << 23;
    private static final int DEDUP_REQUESTS = 1 << 22;
    private static final NodeId NODE = new NodeId("bench");
    private static final Duration STOP_LIMIT = Duration.ofMinutes(1);
    private static final long QUEUE_BYTES = 32L << 20;
    private static final long PASS_NANOS = 50_000_000;
    private static final long LOOK_MILLIS = 2;

    private final MeteredDisk disk;
    private final Loops loops;
    private final IngestNode node;
    private final Follower follower;
    private final @Nullable Archive archive;
    private final WriterThread writer;

    /// The follower of the WAL.
    public enum Behind {
        /// The follower passes everything at once without reading it, so segments are recycled.
        PASSING,
        /// The follower never moves, so no segment is recycled.
        STANDING,
        /// The follower is the archive.
        ARCHIVING
    }

    /// Remembers its thread, so that the thread's allocations can be read.
    private static final class WriterThread implements Stepper {
        private final Stepper writeLoop;
        private volatile long id;

        private WriterThread(Stepper writeLoop) {
            this.writeLoop = writeLoop;
        }

        @Override
        public boolean step() {
            if (id == 0) {
                id = Thread.currentThread().threadId();
            }
            return writeLoop.step();
        }

        @Override
        public void awaitWork(long maxNanos) {
            writeLoop.awaitWork(maxNanos);
        }
    }

    /// Stands for storage that is never behind, so that the WAL can recycle every segment.
    private record Passing(Follower follower, IngestNode node) implements Stepper {
        @Override
        public boolean step() {
            WalPosition durable = node.wal().durable();
            if (durable.compareTo(follower.durable()) > 0) {
                try {
                    follower.rewind(durable);
                    follower.advance(durable);
                    follower.commit();
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
            return false;
        }

        @Override
        public void awaitWork(long maxNanos) {
            LockSupport.parkNanos(PASS_NANOS);
        }
    }

    /// @param maxBytes of the WAL
    /// @param dedup whether duplicates are searched for, in windows of the default size
    public static WalNode open(Path directory, Behind behind, long maxBytes, boolean dedup, Clocks clocks)
            throws IOException {
        MeteredDisk disk = new MeteredDisk();
        Telemetry telemetry = new Telemetry(clocks, OpenTelemetry.noop());
        IngestConfig config = new IngestConfig(
                directory,
                NODE,
                SEGMENT_BYTES,
                maxBytes,
                BenchDirectory.RESERVE_BYTES,
                true,
                dedup,
                Map.of(),
                Duration.ofSeconds(IngestSettings.DEDUP_WINDOW_SECONDS.defaultValue()),
                DEDUP_ROWS,
                Duration.ofSeconds(IngestSettings.DEDUP_REQUEST_WINDOW_SECONDS.defaultValue()),
                DEDUP_REQUESTS,
                QUEUE_BYTES,
                IngestConfig.MAX_TAIL_BYTES);
        SplittableRandom random = new SplittableRandom(clocks.wallNanos());
        IngestNode node = IngestNode.open(config, disk, clocks, random, telemetry, () -> 0, () -> {});
        return new WalNode(directory, behind, disk, node, clocks, random, telemetry);
    }

    private WalNode(
            Path directory,
            Behind behind,
            MeteredDisk disk,
            IngestNode node,
            Clocks clocks,
            SplittableRandom random,
            Telemetry telemetry)
            throws IOException {
        this.disk = disk;
        this.node = node;
        loops = new Loops(telemetry, Duration.ofSeconds(1));
        follower = node.wal().follower("bench", true);
        writer = new WriterThread(node.writeLoop());
        archive = behind == Behind.ARCHIVING
                ? new Archive(
                        ArchiveConfig.at(directory.resolve("archive"), Long.MAX_VALUE),
                        follower,
                        disk,
                        clocks,
                        random,
                        telemetry)
                : null;
        loops.start("wal-writer", writer);
        loops.start("wal-keeper", node.keeper());
        loops.start("wal-watch", node.queueWatch());
        if (archive != null) {
            loops.start("archive", archive);
        } else if (behind == Behind.PASSING) {
            loops.start("passing", new Passing(follower, node));
        }
    }

    public IngestNode node() {
        return node;
    }

    public MeteredDisk disk() {
        return disk;
    }

    /// Bytes that the WAL writer's thread has allocated on the heap since its start.
    long bytesAllocatedByWriter() {
        long thread = writer.id;
        // On a busy machine the thread may not have started yet.
        return thread == 0 ? 0 : ((ThreadMXBean) ManagementFactory.getThreadMXBean()).getThreadAllocatedBytes(thread);
    }

    /// Bytes of the WAL that the follower has not processed yet.
    public long lagBytes() {
        return follower.lagBytes();
    }

    /// Waits until the follower has durably processed everything.
    ///
    /// @return whether it did so in time
    boolean awaitFollower(Duration limit) throws InterruptedException {
        long end = System.nanoTime() + limit.toNanos();
        while (lagBytes() > 0) {
            if (System.nanoTime() - end >= 0) {
                return false;
            }
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        }
        return true;
    }

    /// Ends the threads and releases the directory. Everything else stays as a killed process leaves it.
    public void abandon() throws IOException {
        stopLoops();
        disk.letGo();
    }

    private void stopLoops() {
        boolean ended = loops.stop("archive", STOP_LIMIT)
                & loops.stop("passing", STOP_LIMIT)
                & loops.stop("wal-keeper", STOP_LIMIT)
                & loops.stop("wal-watch", STOP_LIMIT)
                & loops.stop("wal-writer", STOP_LIMIT);
        if (!ended) {
            throw new IllegalStateException("a thread of the WAL did not end within " + STOP_LIMIT.toSeconds() + " s");
        }
    }

    @Override
    public void close() throws IOException {
        node.stopAdmission();
        stopLoops();
        if (archive != null) {
            archive.close();
        }
        node.close();
    }
}
