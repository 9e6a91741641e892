package io.openwit.storage;

import io.grpc.ManagedChannel;
import io.openwit.disk.Disk;
import io.openwit.flight.LostRowsNotice;
import io.openwit.job.Job;
import io.openwit.model.Clocks;
import io.openwit.model.ErasedTenants;
import io.openwit.model.NodeId;
import io.openwit.model.TenantId;
import io.openwit.process.ListenAddresses;
import io.openwit.process.ShutdownDeadline;
import io.openwit.process.StepperThreads;
import io.openwit.process.Wiring;
import io.openwit.stepper.BacklogPool;
import io.openwit.stepper.Stepper;
import io.openwit.stepper.TaskMailbox;
import io.openwit.storage.config.StorageConfig;
import io.openwit.storage.config.StorageSettings;
import io.openwit.storage.files.StorageOnDisk;
import io.openwit.storage.files.TenantStorageFiles;
import io.openwit.storage.lake.Lake;
import io.openwit.storage.lake.repair.LakeRepair;
import io.openwit.storage.lake.scan.LakeCache;
import io.openwit.storage.maintenance.ConversionTarget;
import io.openwit.storage.maintenance.LocalParquetConversion;
import io.openwit.storage.maintenance.ParquetConverter;
import io.openwit.storage.maintenance.ParquetHousekeeper;
import io.openwit.storage.maintenance.ParquetScrubber;
import io.openwit.storage.parquet.ColumnEncoders;
import io.openwit.storage.peers.LakeQueryInputFinder;
import io.openwit.storage.peers.StagedRowService;
import io.openwit.storage.peers.StoragePeerAnnouncer;
import io.openwit.storage.publish.LakeLedgerWatch;
import io.openwit.storage.publish.StagedBatchPublisher;
import io.openwit.storage.publish.move.LakeImport;
import io.openwit.storage.publish.move.LakeImportRoundLimits;
import io.openwit.storage.receive.IncomingBatchValidator;
import io.openwit.storage.receive.OtherStorageEndpointsFile;
import io.openwit.storage.receive.StagingWriter;
import io.openwit.storage.receive.StorageFlightServers;
import io.openwit.storage.search.TimeSlicer;
import io.openwit.storage.sql.ForeignParquetBatchIdReader;
import io.openwit.storage.sql.SqlQueryRunner;
import io.openwit.storage.sql.StagedRowCopies;
import io.openwit.storage.sql.StorageQueryRunner;
import io.openwit.telemetry.Telemetry;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.Predicate;
import java.util.logging.Logger;
import java.util.random.RandomGenerator;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.util.AutoCloseables;

/// The storage endpoint. It receives batches over Arrow Flight, acknowledges them when they are on its disk, and
/// answers SQL queries. [io.openwit.storage.files.StorageLayout] shows its files.
public final class StorageNode implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(StorageNode.class.getName());
    private static final Duration ROOM_CHECK = Duration.ofSeconds(5);

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private final StagingWriter stagingWriter;
    private final StorageQueryRunner sql;
    private final TimeSlicer slicer;
    private final ParquetConverter converter;
    private final TaskMailbox stagingWriterMailbox;
    private final TaskMailbox housekeeper;
    private final StorageOnDisk store;
    private final Optional<LakeParts> inLake;
    private final OtherStorageEndpointsFile otherEndpoints;
    private final StorageFlightServers servers;
    private final Executor executor;

    /// The parts that only a storage with a lake has.
    private record LakeParts(
            LakeQueryInputFinder reader, StagedBatchPublisher publisher, LakeLedgerWatch watch,
            StoragePeerAnnouncer announcer,
            LakeImport importer, LakeRepair repair) {
        static LakeParts open(
                StorageOnDisk store, Lake lake, StagedRowCopies copies, Stepper housekeeper, RandomGenerator random,
                Executor threads)
                throws IOException {
            LakeQueryInputFinder reader = new LakeQueryInputFinder(store, copies, lake, random, threads);
            StagedBatchPublisher publisher = new StagedBatchPublisher(store, lake, random, threads);
            LakeLedgerWatch watch = new LakeLedgerWatch(store, lake, publisher);
            store.known.publishTo(watch);
            LakeImportRoundLimits limits = LakeImportRoundLimits.ofHeap(Runtime.getRuntime().maxMemory());
            return new LakeParts(reader, publisher, watch, new StoragePeerAnnouncer(store, lake, random, threads),
                    new LakeImport(store, lake, publisher, limits, random, housekeeper),
                    new LakeRepair(lake, new ForeignParquetBatchIdReader(store.layout.temporary()), threads,
                            store.clocks));
        }
    }

    /// Opens the data directory, and repairs what an earlier run left unfinished.
    ///
    /// @param disk has real files, because the SQL engine reads them by itself
    /// @param lake takes the rows in place of the Parquet files on this disk; the caller closes it
    /// @param tokens accepts the valid bearer tokens; if empty, no token is needed
    /// @param random thread-safe and unpredictable; for nonces, secrets and the names of objects
    /// @param executor runs the streams; a stream blocks its thread while there is no room, so use one virtual thread
    ///     per task
    /// @param queryThreads builds a thread for each running query; storage sets its name and its stack size
    /// @param pool encodes the columns of large Parquet files
    /// @throws IOException the directory cannot be read or written, or has an unknown format
    public StorageNode(
            Disk disk, StorageConfig config, Optional<Lake> lake, Optional<Predicate<String>> tokens, Clocks clocks,
            RandomGenerator random, Telemetry telemetry, Executor executor, Thread.Builder.OfPlatform queryThreads,
            BacklogPool pool)
            throws IOException {
        this.executor = executor;
        try {
            ColumnEncoders encoders = new ColumnEncoders(pool, ColumnEncoders.MIN_ROWS);
            store = StorageOnDisk.open(disk, config, encoders, clocks, telemetry);
            opened.push(store);
            StagedRowCopies copies = new StagedRowCopies(store);
            opened.push(copies);
            BufferAllocator allocator = new RootAllocator();
            opened.push(allocator);
            Stepper housekeeping = new ParquetHousekeeper(store);
            if (lake.isPresent()) {
                inLake = Optional.of(LakeParts.open(store, lake.get(), copies, housekeeping, random, executor));
                opened.push(inLake.get().announcer::close);
            } else {
                inLake = Optional.empty();
                LakeLedgerWatch.warnOfFormerLake(store);
            }
            sql = new StorageQueryRunner(store, copies, inLake.map(LakeParts::reader), allocator, queryThreads);
            opened.push(sql);
            slicer = inLake.isPresent() ? inLake.get().reader.slicer() : TimeSlicer.onDisk(store, copies);
            stagingWriter = new StagingWriter(store, random);
            opened.push(stagingWriter);
            inLake.ifPresent(its -> its.watch.afterEachReport(stagingWriter::checkSettledInLake));
            otherEndpoints = new OtherStorageEndpointsFile(store);
            IncomingBatchValidator check = new IncomingBatchValidator(config.limits().batchBytes());
            servers = new StorageFlightServers(store, tokens, check, stagingWriter, otherEndpoints);
            ConversionTarget conversion =
                    inLake.isPresent() ? inLake.get().publisher : new LocalParquetConversion(store);
            converter = new ParquetConverter(store, conversion, converted -> {
                copies.converted(converted);
                stagingWriter.roomMade();
            });
            stagingWriterMailbox = new TaskMailbox("the writer of storage", stagingWriter);
            housekeeper = new TaskMailbox("the merge of Parquet files",
                    inLake.isPresent() ? inLake.get().importer : housekeeping);
        } catch (IOException | RuntimeException e) {
            closeAll(e);
            throw e;
        }
    }

    /// Closes in the reverse order of opening.
    private void closeAll(Exception cause) {
        AutoCloseables.close(cause, opened);
        opened.clear();
    }

    /// Loads the SQL engine, which the first query does otherwise. May be called by any thread.
    public void openSql() throws IOException {
        sql.openEngine();
    }

    /// Starts the threads of storage, and its server for the senders of this process.
    ///
    /// @param streams see [#startInside]; storage shuts them down
    /// @return closes the ports, publishes the last rows of a lake, ends the threads, and closes the files
    public Closeable run(Wiring wiring, ExecutorService streams) throws IOException {
        StepperThreads.Group withFiles = wiring.threads();
        withFiles.start("storage-scrub", new ParquetScrubber(store));
        inLake.ifPresent(its -> withFiles.start("lake-watch", its.watch.job()));
        withFiles.start("storage-keeper", housekeeper());
        withFiles.start("storage-parquet", converter());
        withFiles.start("storage-lander", stagingWriter());
        StepperThreads.Group others = wiring.threads();
        inLake.ifPresent(its -> others.start("lake-announce", its.announcer));
        lakeCache().ifPresent(cache -> others.start("lake-cache", cache));
        others.start("storage-watch", Job.every(ListenAddresses.ACCESS_CHECK, store.clocks, () -> {
            // Only a new start can tell which data is safe.
            if (poisoned()) {
                wiring.fatal().accept("storage's disk failed, so nothing is stored: see the log, repair the disk and"
                        + " start again");
            }
            checkAccess();
        }));
        others.start("storage-sql", Job.every(ROOM_CHECK, store.clocks, sql::openEngineIfDiskFills));
        startInside(streams);
        return () -> {
            servers.stop(Duration.ofSeconds(1));
            if (hasLake()) {
                publishStagedRows(wiring.shutdownDeadline());
            }
            store.stopWriting();
            streams.shutdown();
            others.stop();
            if (withFiles.stop()) {
                close();
            }
        };
    }

    /// Other nodes and engines cannot read the staged rows of a stopped node, so a stop waits for their upload.
    private void publishStagedRows(ShutdownDeadline deadline) {
        converter.retrySoon();
        while (pendingRows() > 0 && deadline.timeToFlush().isPositive() && !Thread.currentThread().isInterrupted()) {
            store.catalogue.requestCloseOfNewest();
            store.clocks.pause(Stepper.POLL_NANOS);
        }
        long rows = pendingRows();
        if (rows > 0) {
            LOG.warning("the lake lacks " + rows + " rows that this node could not publish within shutdown.timeout_ms:"
                    + " keep " + store.layout.staging() + ", and start the node again");
        }
    }

    /// Starts the Flight server.
    ///
    /// @throws IOException the server cannot bind its address
    public void start() throws IOException {
        Optional<StoragePeerAnnouncer> announcer = inLake.map(LakeParts::announcer);
        announcer.ifPresent(its -> its.open(store.config.get(StorageSettings.STORAGE_BIND).port()));
        servers.start(executor, announcer.map(its -> new StagedRowService(store, sql, its, executor)));
        announcer.ifPresent(its -> its.open(servers.port()));
    }

    /// Lets the senders of this process connect through [#connectInside].
    ///
    /// @param threads run their streams. A stream blocks its thread while there is no room. Threads without other work
    ///     keep the batches from waiting behind requests
    void startInside(Executor threads) throws IOException {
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

    /// Ends the streams whose token has expired or was removed.
    public void checkAccess() {
        servers.checkAccess();
    }

    /// Writes and acknowledges batches. Runs on the thread `storage-lander`.
    public Stepper stagingWriter() {
        return stagingWriterMailbox;
    }

    /// Converts staging files to Parquet. Runs on the thread `storage-parquet`.
    public Stepper converter() {
        return converter;
    }

    /// Merges small Parquet files and drops old ones. Runs on the thread `storage-keeper`.
    public Stepper housekeeper() {
        return housekeeper;
    }

    /// Empty without a lake. Its steps are part of those of the [#housekeeper].
    public Optional<LakeImport> lakeImport() {
        return inLake.map(LakeParts::importer);
    }

    /// Reports to the ledger of the lake. Runs on the thread `lake-watch`; empty without a lake.
    public Optional<LakeLedgerWatch> lakeWatch() {
        return inLake.map(LakeParts::watch);
    }

    /// Runs a [LakeRepair]. Only for a storage with a lake.
    public LakeRepair.Result repairLake() throws IOException {
        LakeParts parts = inLake.orElseThrow();
        // This node may not have noticed the restore yet.
        parts.watch.round();
        return parts.repair.run();
    }

    public boolean hasLake() {
        return inLake.isPresent();
    }

    public SqlQueryRunner sql() {
        return sql;
    }

    /// Takes the notice of the ingest node in this process.
    public void noteLostRows(LostRowsNotice notice) {
        store.losses.update(notice);
    }

    public TimeSlicer slicer() {
        return slicer;
    }

    /// The files of the lake that queries have downloaded; empty without a lake. Runs on the thread `lake-cache`.
    public Optional<LakeCache> lakeCache() {
        return inLake.map(its -> its.reader.cache());
    }

    /// HOST:PORT of the other endpoints that the senders of this storage have.
    public List<String> otherEndpoints() {
        return otherEndpoints.otherEndpoints();
    }

    /// Call this before the steppers and the Flight servers start.
    public void setErasures(ErasedTenants erased) {
        stagingWriter.setErasures(erased);
        lakeImport().ifPresent(importer -> importer.setErasures(erased));
    }

    /// What this disk has of a tenant, for the operator; empty if it has nothing.
    public Optional<String> describe(TenantId tenant) throws IOException {
        TenantStorageFiles.Size size = new TenantStorageFiles(store, tenant).size();
        return size.files() + size.stagedRows() == 0
                ? Optional.empty()
                : Optional.of("Parquet files: " + size.files() + ", bytes: " + size.bytes()
                        + ", rows that are not yet Parquet: " + size.stagedRows());
    }

    public StorageErasure erasureOf(TenantId tenant) {
        return new StorageErasure(new TenantStorageFiles(store, tenant), stagingWriterMailbox, housekeeper,
                lakeCache());
    }

    /// The files in quarantine that may have rows of any tenant.
    public List<Path> filesOfUnknownTenants() throws IOException {
        return store.quarantine.ofUnknownTenants();
    }

    /// The nodes that have ever sent batches to this storage.
    public Set<NodeId> senders() throws IOException {
        return stagingWriterMailbox.call(stagingWriter::senders);
    }

    /// The name by which senders tell this start of this storage from all others.
    public String startName() {
        return servers.startName();
    }

    /// For the threads that keep the lake.
    public StorageOnDisk store() {
        return store;
    }

    /// Rows that are stored but not yet in Parquet.
    public long pendingRows() {
        return store.catalogue.pendingRows();
    }

    /// When the oldest staging file was opened, or was found by this start; empty if all are converted.
    public OptionalLong oldestStagingNanos() {
        return store.catalogue.oldestOpenedNanos();
    }

    /// Whether a force has failed. Storage then accepts no batches until it is restarted.
    public boolean poisoned() {
        return stagingWriter.poisoned();
    }

    /// Stops the Flight servers. Open streams end with UNAVAILABLE, and senders send unacknowledged batches again.
    /// Parquet files that are being written are abandoned; the next start writes them again.
    ///
    /// @param timeout how long to wait for open streams to end
    public void stop(Duration timeout) {
        servers.stop(timeout);
        store.stopWriting();
    }

    /// Closes files and the database. Call this after [#stop], when the threads of all steppers have ended.
    @Override
    public void close() throws IOException {
        IOException failure = new IOException("storage cannot be closed");
        closeAll(failure);
        if (failure.getSuppressed().length > 0) {
            throw failure;
        }
    }
}
