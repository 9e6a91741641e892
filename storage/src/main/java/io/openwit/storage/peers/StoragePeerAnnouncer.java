package io.openwit.storage.peers;

import io.openwit.job.Job;
import io.openwit.model.NodeId;
import io.openwit.stepper.Stepper;
import io.openwit.storage.config.QueryPeerConfig;
import io.openwit.storage.files.StorageOnDisk;
import io.openwit.storage.lake.Lake;
import io.openwit.storage.lake.ledger.StoragePeerTable;
import io.openwit.storage.lake.ledger.StoragePeerTable.Peer;
import java.io.IOException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.ReentrantLock;
import java.util.logging.Logger;
import java.util.random.RandomGenerator;

/// Keeps this node in the [StoragePeerTable]. Its steps run on the thread `lake-announce`, and any thread may call the
/// other methods.
///
/// Design note: no timer removes a silent node. A node stages rows without asking Postgres, so only its own stop can
/// show that it has none.
public final class StoragePeerAnnouncer implements Stepper {
    private static final Duration EVERY = Duration.ofSeconds(3);

    /// The start and the stop of the node wait this long for Postgres.
    private static final Duration MAX_WAIT = Duration.ofSeconds(2);

    private static final int SECRET_BYTES = 32;
    private static final Logger LOG = Logger.getLogger(StoragePeerAnnouncer.class.getName());

    private final StorageOnDisk store;
    private final StoragePeerTable table;
    private final NodeId node;
    private final String secret;
    private final Executor threads;

    /// Held during each call to Postgres. Guards [#job].
    private final ReentrantLock lock = new ReentrantLock();

    private final Job job;

    /// Empty before the start and after the stop.
    private volatile Optional<Peer> self = Optional.empty();

    /// @param random unpredictable
    public StoragePeerAnnouncer(StorageOnDisk store, Lake lake, RandomGenerator random, Executor threads) {
        this.store = store;
        table = lake.ledger().peers();
        node = lake.node();
        byte[] bytes = new byte[SECRET_BYTES];
        random.nextBytes(bytes);
        secret = HexFormat.of().formatHex(bytes);
        this.threads = threads;
        job = Job.every(EVERY, store.clocks, this::announce).describingFailure(
                e -> "this node cannot announce itself to the queries of others, and tries again: " + e.getMessage());
    }

    String secret() {
        return secret;
    }

    /// Announces the node. Call this before it takes rows, so that no query misses them without a warning.
    ///
    /// @param boundPort of the Flight server; 0 while it is not known
    public void open(int boundPort) {
        QueryPeerConfig config = store.config.peers();
        Optional<Peer> peer = Optional.of(new Peer(
                node, config.host(), config.port() == 0 ? boundPort : config.port(), store.config.tls().isPresent(),
                secret));
        if (!peer.equals(self)) {
            self = peer;
            job.runSoon();
            awaitBriefly(job::step);
        }
    }

    @Override
    public boolean step() {
        if (lock.tryLock()) {
            try {
                job.step();
            } finally {
                lock.unlock();
            }
        }
        return false;
    }

    private void announce() throws IOException {
        for (Peer peer : self.stream().toList()) {
            table.announce(peer);
        }
    }

    /// Withdraws the node, unless it has staged rows. Call this when no more rows can be staged.
    public void close() {
        Optional<Peer> announced = self;
        self = Optional.empty();
        if (announced.isPresent() && store.catalogue.pendingRows() == 0) {
            awaitBriefly(() -> withdraw(announced.get()));
        }
    }

    private void withdraw(Peer peer) {
        try {
            table.withdraw(peer);
        } catch (IOException e) {
            LOG.warning("this node has no staged rows, but cannot withdraw from the lake; if it stays stopped, run"
                    + " `openwit lake forget " + node + "`: " + e.getMessage());
        }
    }

    /// Runs a call under the lock, on another thread.
    private void awaitBriefly(Runnable call) {
        FutureTask<Boolean> task = new FutureTask<>(() -> {
            lock.lock();
            try {
                call.run();
                return true;
            } finally {
                lock.unlock();
            }
        });
        threads.execute(task);
        try {
            task.get(MAX_WAIT.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException _) {
            LOG.fine("the node goes on while Postgres has not answered its announcement");
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            throw new IllegalStateException("the announcement has failed", e.getCause());
        }
    }
}
