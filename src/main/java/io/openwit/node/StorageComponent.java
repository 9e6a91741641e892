package io.openwit.node;

import io.openwit.base.disk.FileDisk;
import io.openwit.base.job.Job;
import io.openwit.base.keys.HostPort;
import io.openwit.base.keys.NodeSettings;
import io.openwit.base.model.BatchId;
import io.openwit.base.model.Stepper;
import io.openwit.base.model.Wakeup;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.Doors;
import io.openwit.base.process.Wiring;
import io.openwit.config.rules.GossipRules;
import io.openwit.config.rules.LakeRules;
import io.openwit.config.rules.MemoryPlan;
import io.openwit.config.rules.RetentionRules;
import io.openwit.follower.handoff.FlightEndpoint;
import io.openwit.follower.handoff.StorageInside;
import io.openwit.gateway.Gateway;
import io.openwit.storage.StorageNode;
import io.openwit.storage.config.PeerConfig;
import io.openwit.storage.config.RetentionConfig;
import io.openwit.storage.config.StorageConfig;
import io.openwit.storage.config.StorageSettings;
import io.openwit.storage.files.Store;
import io.openwit.storage.lake.Lake;
import io.openwit.wal.ingest.IngestSettings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.function.Predicate;
import java.util.logging.Logger;

/// The storage of this process: its threads, its Flight door and its SQL.
final class StorageComponent {
    private static final Logger LOG = Logger.getLogger(StorageComponent.class.getName());

    /// The streams of this process that are served at the same time: three of the handoff, and more only while batches
    /// are refused or sent again.
    private static final int MAX_STREAMS_INSIDE = 32;

    private final Wiring wiring;
    private final StorageNode storage;

    /// Whether the gateway of this process has given the name to a batch since it started.
    private volatile Predicate<BatchId> isOwnOrigin = _ -> false;

    /// Serves the streams of this process. On the threads of the requests, batches would wait behind them.
    private final ForkJoinPool streams = new ForkJoinPool(
            MAX_STREAMS_INSIDE,
            pool -> {
                ForkJoinWorkerThread thread = ForkJoinPool.defaultForkJoinWorkerThreadFactory.newThread(pool);
                thread.setName("storage-stream-" + thread.getPoolIndex());
                return thread;
            },
            null,
            true);

    /// Recovers the data of earlier runs, and opens the Flight door.
    ///
    /// @param tokens accepts the tokens of senders; empty if every sender may send
    static StorageComponent start(
            Wiring wiring, MemoryPlan memory, Optional<Lake> lake, Optional<Predicate<String>> tokens,
            ErasureComponent erasure)
            throws IOException, CommandException {
        HostPort bind = wiring.get(StorageSettings.STORAGE_BIND);
        StorageConfig config = StorageConfig.of(wiring.directory().resolve("storage"), bind.host(), bind.port())
                .withFlush(
                        Duration.ofSeconds(wiring.get(StorageSettings.STORAGE_FLUSH_SECONDS)),
                        wiring.get(StorageSettings.STORAGE_FLUSH_ROWS))
                .withSql(
                        memory.sqlBytes(),
                        wiring.get(StorageSettings.STORAGE_SQL_THREADS),
                        Duration.ofSeconds(wiring.get(StorageSettings.STORAGE_SQL_TIMEOUT)),
                        wiring.get(StorageSettings.STORAGE_SQL_ROWS))
                .withRetention(retention(wiring))
                .withTls(wiring.tls().door(StorageSettings.STORAGE_TLS));
        if (lake.isPresent()) {
            HostPort at = LakeRules.advertised(wiring.config()).orElseGet(StorageComponent::ownAddress);
            config = config.withPeers(
                    new PeerConfig(at.host(), at.port(), wiring.tls().toStorage(), PeerConfig.SILENCE));
        }
        StorageNode storage = StorageNode.open(
                new FileDisk(), config, lake, tokens, wiring.clocks(), wiring.random(), wiring.telemetry(),
                wiring.virtualThreads(), Thread.ofPlatform());
        StorageComponent component = new StorageComponent(wiring, storage);
        erasure.add(storage);
        wiring.loops().start("storage-lander", storage.lander());
        wiring.loops().start("storage-parquet", storage.converter());
        wiring.loops().start("storage-keeper", storage.keeper());
        wiring.loops().start("storage-scrub", storage.scrub());
        storage.lakeWatch().ifPresent(watch -> wiring.loops().start("lake-watch", watch));
        wiring.loops().start("storage-watch", component.new Watch());
        wiring.loops().start("storage-access", Job.every(Doors.ACCESS_CHECK, wiring.clocks(), storage::checkAccess));
        storage.lakeCache().ifPresent(cache -> wiring.loops().start("lake-cache", cache));
        storage.announcer().ifPresent(announcer -> wiring.loops().start("lake-announce", announcer));
        storage.startInside(component.streams);
        wiring.doors().open("flight", StorageSettings.STORAGE_BIND, bind.host(), bind.port(), () -> {
            storage.start();
            return storage.port();
        });
        return component;
    }

    private static HostPort ownAddress() {
        try {
            return new HostPort(InetAddress.getLocalHost().getHostAddress(), 0);
        } catch (UnknownHostException e) {
            LOG.warning("set lake.advertise_address, or other storage nodes cannot query this one: " + e.getMessage());
            return new HostPort("127.0.0.1", 0);
        }
    }

    private static RetentionConfig retention(Wiring wiring) {
        return new RetentionConfig(
                RetentionRules.days(wiring.config()),
                wiring.get(StorageSettings.STORAGE_MAX_BYTES).orElse(RetentionConfig.NO_LIMIT),
                RetentionRules.maxBytesOfTenants(wiring.config()),
                wiring.get(NodeSettings.DEPLOYMENT_ROLE).hasIngest() ? IngestSettings.reserveBytes(wiring.config()) : 0);
    }

    private StorageComponent(Wiring wiring, StorageNode storage) {
        this.wiring = wiring;
        this.storage = storage;
    }

    /// Returns when queries can be answered.
    void openSql() throws IOException {
        storage.openSql();
    }

    /// Loads the SQL engine while the node takes rows. Queries wait for it.
    void openSqlInBackground() {
        Thread.ofPlatform().name("storage-sql-start").daemon(true).start(() -> {
            try {
                openSql();
            } catch (IOException e) {
                LOG.severe("rows are stored, but queries fail, and each of them tries again: " + e.getMessage());
            }
        });
    }

    /// The connection of this process's own handoff to the storage.
    StorageInside inside() {
        return new StorageInside(storage::connectInside, origin -> isOwnOrigin.test(origin));
    }

    /// Tells the storage which batches come from the gateway of this process, which starts later.
    void receiveFrom(Gateway gateway) {
        isOwnOrigin = gateway::hasNamed;
    }

    StorageNode node() {
        return storage;
    }

    Store store() {
        return storage.store();
    }

    /// The address of the storage, for other processes.
    FlightEndpoint endpoint() {
        String host = wiring.get(StorageSettings.STORAGE_BIND).host();
        return new FlightEndpoint(
                GossipRules.isAnyAddress(host) ? "127.0.0.1" : host, storage.port(),
                wiring.tls().door(StorageSettings.STORAGE_TLS).isPresent());
    }

    /// Closes the door, ends the threads, and closes the files.
    void stop() throws IOException {
        storage.stop(Duration.ofSeconds(1));
        streams.shutdown();
        wiring.loops().stop("storage-access", wiring.stopTimeout());
        wiring.loops().stop("storage-watch", wiring.stopTimeout());
        storage.lakeCache().ifPresent(_ -> wiring.loops().stop("lake-cache", wiring.stopTimeout()));
        storage.announcer().ifPresent(_ -> wiring.loops().stop("lake-announce", wiring.stopTimeout()));
        boolean ended = wiring.loops().stop("storage-lander", wiring.stopTimeout())
                & wiring.loops().stop("storage-parquet", wiring.stopTimeout())
                & wiring.loops().stop("storage-keeper", wiring.stopTimeout())
                & wiring.loops().stop("lake-watch", wiring.stopTimeout())
                & wiring.loops().stop("storage-scrub", wiring.stopTimeout());
        if (ended) {
            storage.close();
        }
    }

    /// Ends the process when the disk of the storage has failed, because only a new start can tell which data is safe.
    private final class Watch implements Stepper {
        private final Wakeup wakeup = new Wakeup();

        @Override
        public boolean step() {
            if (storage.poisoned()) {
                wiring.fatal().accept("storage's disk failed, so nothing is stored: see the log, repair the disk and"
                        + " start again");
            }
            return false;
        }

        @Override
        public void awaitWork(long maxNanos) {
            wakeup.await(maxNanos);
        }
    }
}
