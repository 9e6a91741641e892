package io.openwit.node;

import com.google.common.util.concurrent.Uninterruptibles;
import io.openwit.disk.FileSystemDisk;
import io.openwit.keys.NodeSettings;
import io.openwit.metastore.PostgresEpochFile;
import io.openwit.model.Deadline;
import io.openwit.model.FailureText;
import io.openwit.postgres.EmbeddedPostgresServer;
import io.openwit.postgres.MetadataDatabase;
import io.openwit.postgres.MetastoreConfigException;
import io.openwit.postgres.PostgresPrograms;
import io.openwit.postgres.PostgresSettings;
import io.openwit.process.CommandException;
import io.openwit.process.Release;
import io.openwit.process.Wiring;
import io.openwit.telemetry.Alarm;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Starts the embedded Postgres and migrates its tables in the background, because that takes seconds. The node opens
/// its ports first, if it can tell without Postgres which epochs Postgres knows.
///
/// Only the deadline of the node's stop ends a start, however slow the machine is. Thread-safe.
final class EmbeddedPostgresStarter {
    private static final Logger LOG = Logger.getLogger(EmbeddedPostgresStarter.class.getName());

    /// When a start has taken this long, the node raises an alarm, and calls fail as in an outage instead of waiting.
    private static final Duration SLOW_START = Duration.ofMinutes(1);

    /// An abandoned start gets this long to kill its processes. One that is still unpacking has none.
    private static final Duration ABANDONING = Duration.ofSeconds(3);

    private final Wiring wiring;
    private final Path directory;
    private final PostgresEpochFile epochFile;
    private final boolean isNew;

    /// A thread that needs the database before [#begin] begins the start itself, instead of waiting for ever.
    private final CompletableFuture<MetadataDatabase> database = new CompletableFuture<>() {
        @Override
        public MetadataDatabase get() throws InterruptedException, ExecutionException {
            begin();
            try {
                return get(slowStart.nanosLeft(wiring.clocks().monotonicNanos()), TimeUnit.NANOSECONDS);
            } catch (TimeoutException _) {
                return reportSlowStart();
            }
        }
    };

    // Set by `begin`.
    private volatile @Nullable Thread thread;
    private final Deadline slowStart = new Deadline(0);

    // Set by `thread`.
    private volatile @Nullable MetadataDatabase opened;
    private volatile @Nullable EmbeddedPostgresServer server;
    private volatile @Nullable CommandException failure;

    EmbeddedPostgresStarter(Wiring wiring) {
        this.wiring = wiring;
        directory = wiring.directory().resolve("postgres");
        epochFile = new PostgresEpochFile(new FileSystemDisk(), directory, Release.version(),
                wiring.get(NodeSettings.NODE_ID_KEY));
        isNew = !EmbeddedPostgresServer.hasData(directory);
        // Time counts as progress, so a stop waits for the start until its deadline.
        wiring.shutdownDeadline().watch("the start of the embedded Postgres", () -> thread != null && isStarting(),
                wiring.clocks()::monotonicNanos, this::abandon);
    }

    /// Called when the ports are open, because Postgres competes with them for the processor. May be called again.
    synchronized void begin() {
        if (thread == null && isStarting()) {
            slowStart.set(wiring.clocks().monotonicNanos(), SLOW_START.toNanos());
            thread = Thread.ofPlatform().name("metadata-start").daemon(true).start(this::start);
        }
    }

    private void start() {
        try {
            EmbeddedPostgresServer started = EmbeddedPostgresServer.start(
                    directory,
                    PostgresPrograms.chooseCache(wiring.directory().resolve("postgres-binaries")),
                    wiring.random());
            server = started;
            MetadataDatabase connected =
                    new MetadataDatabase(started.connectionString(), wiring.get(PostgresSettings.POSTGRES_CONNECTIONS));
            opened = connected;
            succeed(prepared(connected));
        } catch (IOException | MetastoreConfigException e) {
            fail(e);
        } catch (RuntimeException | Error e) {
            database.completeExceptionally(e);
        }
    }

    private synchronized void succeed(MetadataDatabase ready) {
        wiring.telemetry().alarms().clear(Alarm.EMBEDDED_POSTGRES);
        database.complete(ready);
    }

    private synchronized void fail(Exception cause) {
        if (!isStarting()) {
            LOG.log(Level.FINE, "the start of the embedded Postgres was abandoned", cause);
            return;
        }
        String why = "the embedded Postgres does not start: " + FailureText.of(cause);
        failure = CommandException.failed(why, cause).see("docs/cluster.md#postgres");
        wiring.telemetry().alarms().raise(Alarm.EMBEDDED_POSTGRES,
                why + "; batches are still accepted, and are added to Postgres after a start at which it runs;"
                        + " see docs/cluster.md#postgres");
        database.complete(MetadataDatabase.absent(why));
    }

    /// @return the database for a call that waits no longer
    private synchronized MetadataDatabase reportSlowStart() {
        String why = "the embedded Postgres has been starting for more than " + SLOW_START.toSeconds() + " s";
        if (isStarting()) {
            wiring.telemetry().alarms().raise(Alarm.EMBEDDED_POSTGRES, why + ", and goes on; batches are still"
                    + " accepted, and are added to Postgres when it runs; see the logs in " + directory);
        }
        return MetadataDatabase.absent(why);
    }

    private static MetadataDatabase prepared(MetadataDatabase database) {
        try {
            database.prepare();
        } catch (IOException | MetastoreConfigException e) {
            LOG.log(Level.FINE, "the tables are not ready; their first user tries again and reports the failure", e);
        }
        return database;
    }

    /// A database whose calls wait for the end of the start, or for [#SLOW_START].
    MetadataDatabase database() {
        return MetadataDatabase.later(database);
    }

    boolean isStarting() {
        return !database.isDone();
    }

    /// Whether this start creates the Postgres, which therefore knows nothing.
    boolean isNew() {
        return isNew;
    }

    /// No epoch of the node in Postgres is higher than this one. Empty if only Postgres can tell.
    OptionalLong epochBound() {
        return isNew ? OptionalLong.of(0) : epochFile.read();
    }

    /// Call this before Postgres is told the epoch.
    void noteEpoch(long epoch) throws IOException {
        epochFile.write(epoch);
    }

    /// Waits until Postgres runs.
    ///
    /// @throws CommandException it does not start; the message says why
    void await() throws CommandException, InterruptedException {
        try {
            // The first wait reports a slow start. The copy waits without a limit.
            database.get();
            database.copy().get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("the embedded Postgres does not start", e.getCause());
        }
        CommandException failed = failure;
        if (failed != null) {
            throw failed;
        }
    }

    /// Lets the start go on until the deadline of the stop, so that the next start need not repeat its work.
    void stop() throws IOException {
        awaitThread(wiring.shutdownDeadline().timeToFlush());
        abandon();
        awaitThread(ABANDONING);
        MetadataDatabase connected = opened;
        if (connected != null) {
            PostgresComponent.close(connected);
        }
        EmbeddedPostgresServer started = server;
        if (started != null) {
            started.close(wiring.stopTimeout());
        }
    }

    private void awaitThread(Duration limit) {
        Thread starting = thread;
        if (starting != null) {
            Uninterruptibles.joinUninterruptibly(starting, limit);
        }
    }

    /// Ends a start that has not finished, and the calls that wait for it.
    private synchronized void abandon() {
        Thread starting = thread;
        if (database.complete(MetadataDatabase.absent("the node is stopping")) && starting != null) {
            starting.interrupt();
        }
    }
}
