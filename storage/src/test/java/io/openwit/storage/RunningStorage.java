package io.openwit.storage;

import static org.awaitility.Awaitility.await;

import io.opentelemetry.api.OpenTelemetry;
import io.openwit.columnar.Column;
import io.openwit.disk.Disk;
import io.openwit.disk.FileSystemDisk;
import io.openwit.flight.FindMissingBatchesRpc;
import io.openwit.handoff.FlightEndpoint;
import io.openwit.handoff.Handoff;
import io.openwit.handoff.HandoffConfig;
import io.openwit.handoff.LocalStorageConnection;
import io.openwit.handoff.UsualWays;
import io.openwit.handoff.flight.MissingBatchLookup;
import io.openwit.model.BatchId;
import io.openwit.model.Clocks;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.stepper.BacklogPool;
import io.openwit.stepper.Stepper;
import io.openwit.storage.lake.Lake;
import io.openwit.storage.sql.QueryFailedException;
import io.openwit.storage.sql.QueryResultSink;
import io.openwit.storage.sql.VisibleTenants;
import io.openwit.storage.sql.format.QueryResultFormat;
import io.openwit.telemetry.Telemetry;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A storage node with its threads. The converter runs only on request, so that a test decides which rows are still in
/// staging files.
public final class RunningStorage implements AutoCloseable {
    public static final Clocks CLOCKS = new Clocks() {
        @Override
        public long wallNanos() {
            Instant now = Instant.now();
            return now.getEpochSecond() * 1_000_000_000 + now.getNano();
        }

        @Override
        public long monotonicNanos() {
            return System.nanoTime();
        }
    };

    public final StorageNode node;
    public final Telemetry telemetry = new Telemetry(CLOCKS, OpenTelemetry.noop());
    private final ExecutorService streams = Executors.newVirtualThreadPerTaskExecutor();
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean stopping;

    public static StorageSetup config(Path dir) {
        return StorageSetup.of(dir, "127.0.0.1", 0)
                .withFlush(Duration.ofHours(1), 1_000_000)
                .withSql(256L << 20, 2, Duration.ofSeconds(20), 10_000);
    }

    /// A configuration that closes the staging file after each group.
    public static StorageSetup eager(Path dir) {
        return config(dir).withFlush(Duration.ofHours(1), 1);
    }

    public static RunningStorage start(StorageSetup config) throws IOException {
        return new RunningStorage(config, Optional.empty(), CLOCKS);
    }

    public RunningStorage(StorageSetup config, Optional<Predicate<String>> tokens, Clocks clocks) throws IOException {
        this(new FileSystemDisk(), config, tokens, clocks);
    }

    public RunningStorage(Disk disk, StorageSetup config, Optional<Predicate<String>> tokens, Clocks clocks)
            throws IOException {
        this(disk, config, Optional.empty(), tokens, clocks);
    }

    /// @param lake opens the lake, which counts in the telemetry of this storage
    public RunningStorage(
            Disk disk,
            StorageSetup config,
            Optional<Function<Telemetry, Lake>> lake,
            Optional<Predicate<String>> tokens,
            Clocks clocks)
            throws IOException {
        node = new StorageNode(
                disk, config.read(), lake.map(opener -> opener.apply(telemetry)), tokens, clocks, new SecureRandom(),
                telemetry, streams, Thread.ofPlatform(), new BacklogPool(8, streams));
        // Most tests of a lake ask no query, and the first query opens the engine.
        if (lake.isEmpty()) {
            node.openSql();
        }
        node.start();
        node.startInside(streams);
        run("storage-lander", node.stagingWriter());
    }

    public RunningStorage convert() {
        run("storage-parquet", node.converter());
        return this;
    }

    public RunningStorage keep() {
        run("storage-keeper", node.housekeeper());
        return this;
    }

    /// Converts all staging files on the calling thread. Requires the configuration [#eager].
    public void convertAll() {
        await().pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(5)).until(() -> {
            node.converter().step();
            return node.pendingRows() == 0;
        });
    }

    private void run(String name, Stepper stepper) {
        threads.add(Thread.ofPlatform().name(name).start(() -> {
            while (!stopping) {
                if (!stepper.step()) {
                    stepper.awaitWork(5_000_000);
                }
            }
        }));
    }

    /// The files below a directory with this suffix, in order. Files that storage deletes in the meantime may be
    /// missing.
    public static List<Path> files(Path home, String suffix) throws IOException {
        List<Path> files = new ArrayList<>();
        Files.walkFileTree(home, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                if (file.toString().endsWith(suffix)) {
                    files.add(file);
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
                if (e instanceof NoSuchFileException) {
                    return FileVisitResult.CONTINUE;
                }
                throw e;
            }
        });
        files.sort(null);
        return files;
    }

    /// The way of a handoff that runs in the process of this storage.
    HandoffConfig inside(Predicate<BatchId> isOwnOrigin, HandoffConfig.Compression compression) {
        return new HandoffConfig(
                new FlightEndpoint("127.0.0.1", node.port()),
                Optional.empty(),
                HandoffConfig.Acknowledge.PER_BATCH,
                HandoffConfig.DEFAULT_STREAM_BATCHES,
                HandoffConfig.DEFAULT_MAX_IN_FLIGHT_BYTES,
                HandoffConfig.DEFAULT_ANSWER_TIMEOUT,
                Handoff.MAX_WINDOW,
                compression,
                Optional.empty(),
                Optional.of(new LocalStorageConnection(node::connectInside, isOwnOrigin)), Optional.empty(), false);
    }

    /// Those of the batches that storage reports as missing to a sender without a token.
    public Set<String> missing(LocalDate day, String... ids) throws IOException {
        return missing(Optional.of(Signal.LOGS), day, ids);
    }

    public Set<String> missing(Optional<Signal> signal, LocalDate day, String... ids) throws IOException {
        HandoffConfig sender = UsualWays.flight(new FlightEndpoint("127.0.0.1", node.port(), false));
        try (MissingBatchLookup lookup = new MissingBatchLookup(sender)) {
            TenantId tenant = new TenantId("acme");
            return lookup
                    .findMissing(Stream.of(ids)
                            .map(id -> new FindMissingBatchesRpc.Wanted(BatchId.parse(id), day, tenant, signal))
                            .toList())
                    .orElseThrow()
                    .missing()
                    .stream()
                    .map(BatchId::toString)
                    .collect(Collectors.toSet());
        }
    }

    public RawPut put() {
        return new RawPut(node.port(), "");
    }

    /// The result of a query as JSON.
    public String json(String sql) throws QueryFailedException {
        return json(sql, VisibleTenants.ALL);
    }

    public String json(String sql, VisibleTenants visible) throws QueryFailedException {
        StringBuilder out = new StringBuilder();
        QueryResultSink json = QueryResultFormat.JSON.writer(out, false);
        try {
            node.sql().query(sql, visible, json);
            json.finish();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        return out.toString();
    }

    /// The result of a query that returns a single number.
    public long number(String sql) throws QueryFailedException {
        return number(sql, VisibleTenants.ALL);
    }

    public long number(String sql, VisibleTenants visible) throws QueryFailedException {
        long[] number = new long[1];
        try {
            node.sql().query(sql, visible, new QueryResultSink() {
                @Override
                public void columns(List<Column> columns) {}

                @Override
                public void row(List<@Nullable Object> values) {
                    number[0] = (Long) values.getFirst();
                }
            });
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        return number[0];
    }

    @Override
    public void close() throws IOException {
        node.stop(Duration.ofMillis(200));
        stopping = true;
        for (Thread thread : threads) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }
        node.close();
        streams.close();
    }
}
