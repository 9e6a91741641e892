package io.openwit.node;

import com.google.common.util.concurrent.Uninterruptibles;
import io.openwit.config.check.PostgresConfigCheck;
import io.openwit.metastore.BatchTables;
import io.openwit.metastore.NodeBacklogReader;
import io.openwit.metastore.PostgresStartupQueries;
import io.openwit.model.FingerprintKey;
import io.openwit.model.NodeId;
import io.openwit.postgres.MetadataDatabase;
import io.openwit.postgres.MetastoreConfigException;
import io.openwit.postgres.PostgresSettings;
import io.openwit.postgres.address.PostgresAddressException;
import io.openwit.process.CommandException;
import io.openwit.process.Wiring;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;

/// The Postgres of a node: an embedded one in the node's directory, or the one that the configuration names.
final class PostgresComponent {
    private static final Duration POOL_CLOSING = Duration.ofSeconds(1);

    private final Wiring wiring;
    private final @Nullable EmbeddedPostgresStarter embedded;
    private final MetadataDatabase database;
    private final BatchTables batches;
    private final PostgresStartupQueries queries;

    /// Does not connect yet. An embedded Postgres starts at its first use, or at [EmbeddedPostgresStarter#begin].
    PostgresComponent(Wiring wiring) throws CommandException {
        this.wiring = wiring;
        long maxBytes = maxBytes(wiring);
        // With --isolated, an embedded Postgres would take the batches and erasures that are meant for the external
        // one.
        boolean isExternal = wiring.config().beforeIsolation().get(PostgresSettings.POSTGRES).isPresent();
        embedded = isExternal ? null : new EmbeddedPostgresStarter(wiring);
        database = embedded == null ? external(wiring) : embedded.database();
        // This node's volume says too little about an external Postgres to justify dropping recent batches.
        boolean keepsRecentDays = isExternal && wiring.get(PostgresSettings.METADATA_MAX_BYTES).isEmpty();
        batches = new BatchTables(database, wiring.get(PostgresSettings.METADATA_DAYS), maxBytes, keepsRecentDays);
        queries = new PostgresStartupQueries(database, wiring.telemetry().alarms());
        wiring.shutdownDeadline().watch(
                "Postgres", () -> database.calls().isWaiting(), () -> database.calls().answers(),
                () -> database.calls().abort());
    }

    private static MetadataDatabase external(Wiring wiring) throws CommandException {
        if (wiring.config().isIsolated()) {
            return MetadataDatabase.absent("the node runs with --isolated");
        }
        try {
            return new MetadataDatabase(
                    PostgresConfigCheck.address(wiring.config()), wiring.get(PostgresSettings.POSTGRES_CONNECTIONS));
        } catch (PostgresAddressException e) {
            throw CommandException.usage(String.valueOf(e.getMessage()), e);
        }
    }

    static CommandException misconfigured(MetastoreConfigException e) {
        return CommandException.usage(e.messageWithKey(), e).see("docs/cluster.md#postgres");
    }

    /// The limit for the table of batches. The default is a twentieth of the node's volume, even if Postgres runs
    /// elsewhere, because the size of that volume is not known.
    private static long maxBytes(Wiring wiring) throws CommandException {
        Optional<Long> configured = wiring.get(PostgresSettings.METADATA_MAX_BYTES);
        if (configured.isPresent()) {
            return configured.get();
        }
        Path directory = wiring.directory().path();
        try {
            return Files.getFileStore(directory).getTotalSpace() / 20;
        } catch (IOException e) {
            throw CommandException.failed(
                    "the size of the volume of " + directory + " is unknown: " + e.getMessage(), e);
        }
    }

    MetadataDatabase database() {
        return database;
    }

    /// Waits for Postgres as long as it takes.
    void awaitPostgres() throws CommandException, InterruptedException {
        var _ = interruptibly(() -> {
            queries.awaitTables();
            return true;
        });
    }

    /// Runs a query of the start on a virtual thread. An interrupt closes the socket that such a thread reads, while
    /// a platform thread would go on waiting for a Postgres that hangs.
    private <T> T interruptibly(Callable<T> query) throws CommandException, InterruptedException {
        FutureTask<T> task = new FutureTask<>(query);
        wiring.virtualThreads().execute(task);
        try {
            return task.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof MetastoreConfigException refusal) {
                throw misconfigured(refusal);
            }
            throw new IllegalStateException("a query of the start has failed", e.getCause());
        } finally {
            task.cancel(true);
        }
    }

    /// Whether this start creates an embedded Postgres, which the start therefore need not ask.
    boolean isNew() {
        return embedded != null && embedded.isNew();
    }

    /// Whether the embedded Postgres has yet to finish its start.
    boolean isStarting() {
        return embedded != null && embedded.isStarting();
    }

    /// Empty if Postgres is external.
    Optional<EmbeddedPostgresStarter> embedded() {
        return Optional.ofNullable(embedded);
    }

    /// The last epoch of the node that Postgres knows, or a higher one; see [PostgresStartupQueries#lastEpoch].
    OptionalLong lastEpoch(NodeId node, boolean hasWal) throws CommandException, InterruptedException {
        if (embedded == null && !hasWal && wiring.config().isIsolated()) {
            throw CommandException.usage("--isolated: node.data_dir has no WAL, and a new one needs Postgres");
        }
        if (embedded != null && !hasWal && !embedded.isNew()) {
            // The node needs the key of this Postgres too, and would wait for ever for one that does not start.
            embedded.await();
        } else if (embedded != null) {
            OptionalLong bound = embedded.epochBound();
            if (bound.isPresent()) {
                return bound;
            }
        }
        return interruptibly(() -> queries.lastEpoch(batches, node, hasWal));
    }

    /// Call this before Postgres is told the epoch of this start.
    void noteEpoch(long epoch) throws IOException {
        if (embedded != null) {
            embedded.noteEpoch(epoch);
        }
    }

    /// The fingerprint key that all nodes of this Postgres share. Waits for Postgres as long as it takes, unless it is
    /// a new embedded one, which has no key and no other node.
    FingerprintKey sharedKey() throws CommandException, InterruptedException {
        FingerprintKey drawn = new FingerprintKey(wiring.random().nextLong(), wiring.random().nextLong());
        return isNew() ? drawn : interruptibly(() -> queries.sharedKey(drawn));
    }

    NodeBacklogReader backlogs() {
        return new NodeBacklogReader(database);
    }

    BatchTables batches() {
        return batches;
    }

    void stop() throws IOException {
        if (embedded != null) {
            embedded.stop();
        } else {
            close(database);
        }
    }

    /// The pool waits for its last attempt to connect, so the stop goes on without it after [#POOL_CLOSING].
    static void close(MetadataDatabase database) {
        Uninterruptibles.joinUninterruptibly(
                Thread.ofPlatform().name("stop-postgres").daemon().start(database::close), POOL_CLOSING);
    }
}
