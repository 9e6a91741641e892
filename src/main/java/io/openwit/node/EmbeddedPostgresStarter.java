package io.openwit.node;

import io.openwit.base.disk.FileSystemDisk;
import io.openwit.base.keys.NodeSettings;
import io.openwit.base.model.FailureText;
import io.openwit.base.postgres.EmbeddedPostgresServer;
import io.openwit.base.postgres.MetadataDatabase;
import io.openwit.base.postgres.MetastoreConfigException;
import io.openwit.base.postgres.PostgresPrograms;
import io.openwit.base.postgres.PostgresSettings;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.Release;
import io.openwit.base.process.Wiring;
import io.openwit.base.telemetry.Alarm;
import io.openwit.follower.metastore.PostgresEpochFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Starts the embedded Postgres and migrates its tables in the background, because that takes seconds. The node opens
/// its ports first, if it can tell without Postgres which epochs Postgres knows.
final class EmbeddedPostgresStarter {
    private static final Logger LOG = Logger.getLogger(EmbeddedPostgresStarter.class.getName());

    private final Wiring wiring;
    private final Path directory;
    private final PostgresEpochFile note;
    private final boolean isNew;
    private final AtomicBoolean hasBegun = new AtomicBoolean();

    /// A thread that needs the database before [#begin] begins the start itself, instead of waiting for ever.
    private final CompletableFuture<MetadataDatabase> database = new CompletableFuture<>() {
        @Override
        public MetadataDatabase get() throws InterruptedException, ExecutionException {
            begin();
            return super.get();
        }
    };

    // Both are set before `database` is complete.
    private volatile @Nullable EmbeddedPostgresServer server;
    private volatile @Nullable CommandException failure;

    EmbeddedPostgresStarter(Wiring wiring) {
        this.wiring = wiring;
        directory = wiring.directory().resolve("postgres");
        note = new PostgresEpochFile(new FileSystemDisk(), directory, Release.version(),
                wiring.get(NodeSettings.NODE_ID_KEY));
        isNew = !EmbeddedPostgresServer.hasData(directory);
    }

    /// Called when the ports are open, because Postgres competes with them for the processor. May be called again.
    void begin() {
        if (hasBegun.compareAndSet(false, true)) {
            var _ = database.completeAsync(
                    this::start, task -> Thread.ofPlatform().name("metadata-start").daemon(true).start(task));
        }
    }

    private MetadataDatabase start() {
        try {
            EmbeddedPostgresServer started = EmbeddedPostgresServer.start(
                    directory,
                    PostgresPrograms.chooseCache(wiring.directory().resolve("postgres-binaries")),
                    wiring.random());
            server = started;
            return prepared(
                    new MetadataDatabase(started.connectionString(),
                            wiring.get(PostgresSettings.POSTGRES_CONNECTIONS)));
        } catch (IOException | MetastoreConfigException e) {
            String why = "the embedded Postgres does not start: " + FailureText.of(e);
            failure = CommandException.failed(why, e).see("docs/postgres.md");
            wiring.telemetry().alarms().raise(Alarm.EMBEDDED_POSTGRES,
                    why + "; batches are still accepted, and are added to Postgres after a start at which it runs;"
                            + " see docs/postgres.md");
            return MetadataDatabase.absent(why);
        }
    }

    private static MetadataDatabase prepared(MetadataDatabase database) {
        try {
            database.prepare();
        } catch (IOException | MetastoreConfigException e) {
            LOG.log(Level.FINE, "the tables are not ready; their first user tries again and reports the failure", e);
        }
        return database;
    }

    /// A database whose calls wait for the end of the start.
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
        return isNew ? OptionalLong.of(0) : note.read();
    }

    /// Call this before Postgres is told the epoch.
    void noteEpoch(long epoch) throws IOException {
        note.write(epoch);
    }

    /// Waits until Postgres runs.
    ///
    /// @throws CommandException it does not start; the message says why
    void await() throws CommandException, InterruptedException {
        try {
            database.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("the embedded Postgres does not start", e.getCause());
        }
        CommandException failed = failure;
        if (failed != null) {
            throw failed;
        }
    }

    /// Waits for the end of the start, so that no server is left behind.
    void stop() throws IOException {
        if (hasBegun.compareAndSet(false, true)) {
            database.complete(MetadataDatabase.absent("the node has stopped"));
        }
        try {
            database.join().close();
        } finally {
            EmbeddedPostgresServer started = server;
            if (started != null) {
                started.close();
            }
        }
    }
}
