package io.openwit.storage;

import io.grpc.ManagedChannel;
import io.openwit.model.Clocks;
import io.openwit.model.Stepper;
import io.openwit.telemetry.Telemetry;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;

/// The storage endpoint. It receives batches over Arrow Flight, acknowledges them when they are on its disk, and
/// answers SQL queries.
///
/// ```
/// landing/0000000017.land                                      acknowledged batches that are not yet in Parquet
/// parquet/tenant=T/signal=S/day=YYYY-MM-DD/0000000016.parquet  converted batches; day: UTC day of a batch's newest row
/// senders                                                      highest epoch of each sender of batches
/// started                                                      highest epoch that each node has told when it started
/// retention                                                    first day that has not been dropped
/// lock                                                         locked while a process uses the directory
/// quarantine/                                                  batches that could not be converted
/// known/                                                       index of the stored batches; rebuilt at every start
/// tmp/                                                         temporary files; emptied at every start
/// ```
///
/// [StorageRecovery] rebuilds the index of stored batches at every start.
public final class StorageNode implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(StorageNode.class.getName());

    private final Deque<AutoCloseable> opened;
    private final Lander lander;
    private final SqlStore sql;
    private final Converter converter;
    private final ParquetKeeper keeper;
    private final Catalogue catalogue;
    private final FlightServers servers;
    private final Executor executor;

    /// Opens the data directory, and repairs what an earlier run left unfinished.
    ///
    /// @param tokens accepts the valid bearer tokens; if empty, no token is needed
    /// @param random for the nonces of landing files
    /// @param executor runs the streams; a stream blocks its thread while there is no room, so use one virtual thread
    ///     per task
    /// @throws IOException the directory cannot be read or written, or has an unknown format
    public static StorageNode open(
            StorageConfig config,
            Optional<Predicate<String>> tokens,
            Clocks clocks,
            RandomGenerator random,
            Telemetry telemetry,
            Executor executor)
            throws IOException {
        Path directory = config.dir().toAbsolutePath().normalize();
        Path landing = directory.resolve("landing");
        Path parquet = directory.resolve("parquet");
        Path temporary = directory.resolve("tmp");
        ForcedFiles.createDirectories(directory);
        Deque<AutoCloseable> opened = new ArrayDeque<>();
        try {
            opened.push(lock(directory.resolve("lock")));
            deleteTree(temporary);
            Path knownPages = directory.resolve("known");
            deleteTree(knownPages);
            for (Path needed : List.of(landing, parquet, temporary, knownPages)) {
                ForcedFiles.createDirectories(needed);
            }
            Catalogue catalogue = new Catalogue(telemetry.metrics(), clocks);
            BufferAllocator allocator = new RootAllocator();
            opened.push(allocator);
            SqlStore sql = new SqlStore(config, parquet, temporary, catalogue, clocks, allocator, telemetry.metrics());
            opened.push(sql);
            KnownBatches known = new KnownBatches(knownPages);
            AtomicLong numbers = new AtomicLong(
                    StorageRecovery.run(directory, known, catalogue, clocks.monotonicNanos(), telemetry));
            Retention retention = Retention.open(directory.resolve("retention"), config.retentionDays(), clocks);
            Lander lander = new Lander(
                    config,
                    landing,
                    catalogue,
                    known,
                    Senders.open(directory.resolve("senders")),
                    Senders.open(directory.resolve("started")),
                    retention,
                    numbers,
                    clocks,
                    random,
                    telemetry);
            opened.push(lander);
            Converter converter = new Converter(directory, catalogue, known, sql, lander::roomMade, clocks, telemetry);
            Compaction compaction = new Compaction(temporary, sql::isStopping, numbers);
            ParquetKeeper keeper = new ParquetKeeper(catalogue, known, sql, compaction, retention, clocks, telemetry);
            BatchCheck check = new BatchCheck(allocator, config.maxBatchBytes());
            FlightServers servers = new FlightServers(config, tokens, check, lander, telemetry);
            return new StorageNode(opened, lander, sql, converter, keeper, catalogue, servers, executor);
        } catch (SQLException e) {
            IOException failure = new IOException("the SQL engine of storage failed: " + e.getMessage(), e);
            closeAll(opened, failure);
            throw failure;
        } catch (IOException | RuntimeException e) {
            closeAll(opened, e);
            throw e;
        }
    }

    /// @throws IOException another process is using the directory
    private static FileChannel lock(Path file) throws IOException {
        FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        try {
            if (channel.tryLock() != null) {
                return channel;
            }
        } catch (OverlappingFileLockException e) {
            LOG.log(Level.FINE, "locked by this process: {0}", file);
        }
        channel.close();
        throw new IOException(file.getParent()
                + " is in use by another storage process; each process needs its own directory");
    }

    /// Closes in the reverse order of opening.
    private static void closeAll(Deque<AutoCloseable> opened, Exception cause) {
        while (!opened.isEmpty()) {
            try {
                opened.pop().close();
            } catch (Exception e) {
                cause.addSuppressed(e);
            }
        }
    }

    private static void deleteTree(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            return;
        }
        try (Stream<Path> all = Files.walk(directory)) {
            for (Path each : all.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(each);
            }
        }
    }

    private StorageNode(
            Deque<AutoCloseable> opened,
            Lander lander,
            SqlStore sql,
            Converter converter,
            ParquetKeeper keeper,
            Catalogue catalogue,
            FlightServers servers,
            Executor executor) {
        this.opened = opened;
        this.lander = lander;
        this.sql = sql;
        this.converter = converter;
        this.keeper = keeper;
        this.catalogue = catalogue;
        this.servers = servers;
        this.executor = executor;
    }

    /// Starts the Flight server.
    ///
    /// @throws IOException the server cannot bind its address
    public void start() throws IOException {
        servers.start(executor);
    }

    /// Lets the senders of this process connect through [#connectInside].
    ///
    /// @param threads run their streams. A stream blocks its thread while there is no room. Threads without other work
    ///     keep the batches from waiting behind requests
    public void startInside(Executor threads) throws IOException {
        servers.startInside(threads);
    }

    /// Opens a channel that needs no network, token or certificate. The caller closes it.
    public ManagedChannel connectInside() {
        return servers.connectInside();
    }

    /// The port of the Flight server, after [#start].
    public int port() {
        return servers.port();
    }

    /// Ends the streams whose token has expired or was removed. The caller repeats this every few seconds.
    public void checkAccess() {
        servers.checkAccess();
    }

    /// Writes and acknowledges batches. Runs on the thread `storage-lander`.
    public Stepper lander() {
        return lander;
    }

    /// Converts landing files to Parquet. Runs on the thread `storage-parquet`.
    public Stepper converter() {
        return converter;
    }

    /// Merges small Parquet files and drops old ones. Runs on the thread `storage-keeper`.
    public Stepper keeper() {
        return keeper;
    }

    public SqlQuery sql() {
        return sql;
    }

    /// Rows that are stored but not yet in Parquet.
    public long pendingRows() {
        return catalogue.pendingRows();
    }

    /// Whether a force has failed. Storage then accepts no batches until it is restarted.
    public boolean poisoned() {
        return lander.poisoned();
    }

    /// Stops the Flight servers. Open streams end with UNAVAILABLE, and senders send unacknowledged batches again.
    /// Parquet files that are being written are abandoned; the next start writes them again.
    ///
    /// @param timeout how long to wait for open streams to end
    public void stop(Duration timeout) {
        servers.stop(timeout);
        sql.stopWriting();
    }

    /// Closes files and the database. Call this after [#stop], when the threads of all steppers have ended.
    @Override
    public void close() throws IOException {
        IOException failure = new IOException("storage cannot be closed");
        closeAll(opened, failure);
        if (failure.getSuppressed().length > 0) {
            throw failure;
        }
    }
}
