package io.openwit.storage;

import io.grpc.ManagedChannel;
import io.openwit.base.disk.Disk;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.Erased;
import io.openwit.base.model.Errands;
import io.openwit.base.model.NodeId;
import io.openwit.base.model.Stepper;
import io.openwit.base.model.TenantId;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.storage.config.StorageConfig;
import io.openwit.storage.files.Store;
import io.openwit.storage.files.StoredTenant;
import io.openwit.storage.lake.Lake;
import io.openwit.storage.lake.scan.LakeCache;
import io.openwit.storage.maintenance.Conversion;
import io.openwit.storage.maintenance.Converter;
import io.openwit.storage.maintenance.LocalConversion;
import io.openwit.storage.maintenance.ParquetKeeper;
import io.openwit.storage.maintenance.Scrub;
import io.openwit.storage.peers.Announcer;
import io.openwit.storage.peers.LandedService;
import io.openwit.storage.peers.Peers;
import io.openwit.storage.publish.LakeConversion;
import io.openwit.storage.publish.LakeWatch;
import io.openwit.storage.publish.move.ImportLimits;
import io.openwit.storage.publish.move.LakeImport;
import io.openwit.storage.receive.BatchCheck;
import io.openwit.storage.receive.FlightServers;
import io.openwit.storage.receive.Lander;
import io.openwit.storage.receive.SharedSenders;
import io.openwit.storage.sql.ForeignBatches;
import io.openwit.storage.sql.LakeReader;
import io.openwit.storage.sql.LandedCopies;
import io.openwit.storage.sql.SqlQuery;
import io.openwit.storage.sql.SqlStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;

/// The storage endpoint. It receives batches over Arrow Flight, acknowledges them when they are on its disk, and
/// answers SQL queries. [io.openwit.storage.files.Layout] shows its files.
public final class StorageNode implements AutoCloseable {
    private final Deque<AutoCloseable> opened;
    private final Lander lander;
    private final SqlStore sql;
    private final Converter converter;
    private final Errands landerErrands;
    private final Errands keeper;
    private final Optional<LakeImport> lakeImport;
    private final Scrub scrub;
    private final Store store;
    private final Optional<LakeWatch> watch;
    private final Optional<Peers> peers;
    private final Optional<Announcer> announcer;
    private final SharedSenders shared;
    private final FlightServers servers;
    private final Executor executor;

    /// Opens the data directory, and repairs what an earlier run left unfinished.
    ///
    /// @param disk has real files, because the SQL engine reads them by itself
    /// @param lake takes the rows in place of the Parquet files on this disk; the caller closes it
    /// @param tokens accepts the valid bearer tokens; if empty, no token is needed
    /// @param random thread-safe and unpredictable; for nonces, secrets and the names of objects
    /// @param executor runs the streams; a stream blocks its thread while there is no room, so use one virtual thread
    ///     per task
    /// @param queryThreads builds a thread for each running query; storage sets its name and its stack size
    /// @throws IOException the directory cannot be read or written, or has an unknown format
    public static StorageNode open(
            Disk disk,
            StorageConfig config,
            Optional<Lake> lake,
            Optional<Predicate<String>> tokens,
            Clocks clocks,
            RandomGenerator random,
            Telemetry telemetry,
            Executor executor,
            Thread.Builder.OfPlatform queryThreads)
            throws IOException {
        Deque<AutoCloseable> opened = new ArrayDeque<>();
        try {
            Store store = Store.open(disk, config, clocks, telemetry);
            opened.push(store);
            LandedCopies copies = new LandedCopies(store);
            opened.push(copies);
            BufferAllocator allocator = new RootAllocator();
            opened.push(allocator);
            Optional<Peers> peers = lake.map(its -> new Peers(store, its, random, executor));
            Optional<LakeReader> reader = lake.isPresent()
                    ? Optional.of(new LakeReader(store, copies, lake.get(), peers.orElseThrow(), executor))
                    : Optional.empty();
            SqlStore sql = new SqlStore(store, copies, reader, allocator, queryThreads);
            opened.push(sql);
            Conversion conversion;
            Optional<LakeWatch> watch = Optional.empty();
            if (lake.isPresent()) {
                LakeConversion publishing = new LakeConversion(store, lake.get(), random, executor);
                conversion = publishing;
                watch = LakeWatch.of(store, lake.get(), publishing);
                watch.ifPresent(store.known::publishTo);
            } else {
                conversion = new LocalConversion(store);
                LakeWatch.warnOfFormerLake(store);
            }
            Optional<Announcer> announcer = lake.map(its -> new Announcer(store, its, random, executor));
            announcer.ifPresent(its -> opened.push(its::close));
            Lander lander = new Lander(store, random);
            opened.push(lander);
            BatchCheck check = new BatchCheck(allocator, config.maxBatchBytes());
            SharedSenders shared = new SharedSenders(store.layout, store.quarantine, clocks);
            FlightServers servers = new FlightServers(store, tokens, check, lander, shared);
            watch.ifPresent(its -> its.afterEachReport(lander::checkSettledInLake));
            Stepper keeper = new ParquetKeeper(store);
            if (conversion instanceof LakeConversion publisher) {
                ImportLimits limits = ImportLimits.ofHeap(Runtime.getRuntime().maxMemory());
                keeper = new LakeImport(store, lake.orElseThrow(), publisher, limits, random, keeper);
            }
            return new StorageNode(
                    opened, store, conversion, watch, peers, announcer, keeper, copies, lander, sql, shared, servers,
                    executor);
        } catch (IOException | RuntimeException e) {
            closeAll(opened, e);
            throw e;
        }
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

    private StorageNode(
            Deque<AutoCloseable> opened,
            Store store,
            Conversion conversion,
            Optional<LakeWatch> watch,
            Optional<Peers> peers,
            Optional<Announcer> announcer,
            Stepper keeping,
            LandedCopies copies,
            Lander lander,
            SqlStore sql,
            SharedSenders shared,
            FlightServers servers,
            Executor executor) {
        this.opened = opened;
        this.store = store;
        this.watch = watch;
        this.peers = peers;
        this.announcer = announcer;
        this.lander = lander;
        this.sql = sql;
        converter = new Converter(store, conversion, converted -> {
            copies.converted(converted);
            lander.roomMade();
        });
        landerErrands = new Errands("the lander of storage", lander);
        keeper = new Errands("the merge of Parquet files", keeping);
        lakeImport = keeping instanceof LakeImport found ? Optional.of(found) : Optional.empty();
        scrub = new Scrub(store);
        this.shared = shared;
        this.servers = servers;
        this.executor = executor;
    }

    /// Loads the SQL engine, which the first query does otherwise. May be called by any thread.
    public void openSql() throws IOException {
        sql.openEngine();
    }

    /// Starts the Flight server.
    ///
    /// @throws IOException the server cannot bind its address
    public void start() throws IOException {
        announcer.ifPresent(its -> its.open(store.config.port()));
        servers.start(executor, announcer.map(its -> new LandedService(store, sql, its, executor)));
        announcer.ifPresent(its -> its.open(servers.port()));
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
        return landerErrands;
    }

    /// Converts landing files to Parquet. Runs on the thread `storage-parquet`.
    public Stepper converter() {
        return converter;
    }

    /// Merges small Parquet files and drops old ones. Runs on the thread `storage-keeper`.
    public Stepper keeper() {
        return keeper;
    }

    /// Empty without a lake. Its steps are part of those of the [#keeper].
    public Optional<LakeImport> lakeImport() {
        return lakeImport;
    }

    /// Checks the files that no query reads. Runs on the thread `storage-scrub`.
    public Stepper scrub() {
        return scrub;
    }

    /// Reports to the ledger of the lake. Runs on the thread `lake-watch`; empty without a lake.
    public Optional<LakeWatch> lakeWatch() {
        return watch;
    }

    /// For a repair of the lake.
    public ForeignBatches foreignBatches() {
        return new ForeignBatches(store.layout.temporary());
    }

    public boolean hasLake() {
        return peers.isPresent();
    }

    public SqlQuery sql() {
        return sql;
    }

    /// The other storage nodes of the lake; empty without a lake.
    public Optional<Peers> peers() {
        return peers;
    }

    /// Tells the other storage nodes where this one is. Runs on the thread `lake-announce`; empty without a lake.
    public Optional<Announcer> announcer() {
        return announcer;
    }

    /// The files of the lake that queries have downloaded; empty without a lake. Runs on the thread `lake-cache`.
    public Optional<LakeCache> lakeCache() {
        return sql.lake().map(LakeReader::cache);
    }

    /// HOST:PORT of the other endpoints that the senders of this storage have.
    public List<String> otherEndpoints() {
        return shared.otherEndpoints();
    }

    /// Call this before the steppers and the Flight servers start.
    public void obey(Erased erased) {
        lander.obey(erased);
        lakeImport.ifPresent(importer -> importer.obey(erased));
    }

    public StoredTenant.Size sizeOf(TenantId tenant) throws IOException {
        return new StoredTenant(store, tenant).size();
    }

    public StorageErasure erasureOf(TenantId tenant) {
        return new StorageErasure(new StoredTenant(store, tenant), landerErrands, keeper);
    }

    /// The files in quarantine that may have rows of any tenant.
    public List<Path> filesOfUnknownTenants() throws IOException {
        return store.quarantine.ofUnknownTenants();
    }

    /// The nodes that have ever sent batches to this storage.
    public Set<NodeId> senders() throws IOException {
        return landerErrands.call(lander::senders);
    }

    /// The name by which senders tell this start of this storage from all others.
    public String startName() {
        return servers.startName();
    }

    /// For the threads that keep the lake.
    public Store store() {
        return store;
    }

    /// Rows that are stored but not yet in Parquet.
    public long pendingRows() {
        return store.catalogue.pendingRows();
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
        store.stopWriting();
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
