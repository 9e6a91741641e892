package io.openwit.storage.lake;

import io.openwit.disk.IoTask;
import io.openwit.model.Clocks;
import io.openwit.model.Signal;
import io.openwit.objects.ObjectStore;
import io.openwit.objects.ObjectUrl;
import io.openwit.storage.files.OneLineText;
import io.openwit.storage.lake.ledger.OutdatedLedgerException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.iceberg.Schema;
import org.apache.iceberg.Table;
import org.apache.iceberg.TableProperties;
import org.apache.iceberg.catalog.Catalog;
import org.apache.iceberg.catalog.Namespace;
import org.apache.iceberg.catalog.SupportsNamespaces;
import org.apache.iceberg.catalog.TableIdentifier;
import org.apache.iceberg.exceptions.AlreadyExistsException;
import org.apache.iceberg.exceptions.BadRequestException;
import org.apache.iceberg.exceptions.ForbiddenException;
import org.apache.iceberg.exceptions.NoSuchTableException;
import org.apache.iceberg.exceptions.NotAuthorizedException;
import org.apache.iceberg.exceptions.NotFoundException;
import org.apache.iceberg.exceptions.RESTException;
import org.apache.iceberg.jdbc.UncheckedSQLException;
import org.jspecify.annotations.Nullable;

/// Loads the three tables from their catalog, and creates them at their first use. Thread-safe.
public final class LakeTables implements Closeable {
    private static final Logger LOG = Logger.getLogger(LakeTables.class.getName());

    /// How long [#recent] uses a table that it has loaded.
    private static final Duration RECENT = Duration.ofMinutes(5);

    /// Spark cannot read the nanosecond times of version 3, and Athena has only version 2.
    private static final Map<String, String> PROPERTIES = Map.of(
            TableProperties.FORMAT_VERSION, "2",
            // A merge rewrites each manifest that has one of its sources. By default, that would be months of files.
            TableProperties.MANIFEST_TARGET_SIZE_BYTES, Integer.toString(512 << 10),
            TableProperties.METADATA_DELETE_AFTER_COMMIT_ENABLED, "true");

    private final LakeConfig config;
    private final Supplier<OpenCatalog> opener;
    private final ObjectStore objects;
    private final Clocks clocks;
    private final Map<Signal, Loaded> loaded = new ConcurrentHashMap<>();

    /// Null until it has been opened. Guarded by this object.
    private @Nullable OpenCatalog catalog;

    /// A catalog that supports namespaces, and what ends its connections.
    public record OpenCatalog(Catalog catalog, Closeable connections) {}

    private record Loaded(LakeTable table, long nanos) {}

    /// @param opener called again after it has failed
    public LakeTables(LakeConfig config, Supplier<OpenCatalog> opener, ObjectStore objects, Clocks clocks) {
        this.config = config;
        this.opener = opener;
        this.objects = objects;
        this.clocks = clocks;
    }

    /// Turns Iceberg's failures, which are all unchecked, into an [IOException] with one line.
    public static <T> T checked(IoTask<T> work) throws IOException {
        try {
            return work.run();
        } catch (RuntimeException e) {
            throw failureOf(e);
        }
    }

    /// What [#checked] throws for a failure of Iceberg.
    public static IOException failureOf(RuntimeException e) {
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof IOException known && !(known instanceof NoSuchFileException)) {
                return known;
            }
        }
        return new IOException(OneLineText.of(e), e);
    }

    /// Asks the catalog for the namespace, so that a start finds a wrong token and missing rights.
    ///
    /// @return the answer of a REST catalog that refuses this node
    /// @throws IOException the catalog is away
    Optional<String> findRefusal() throws IOException {
        return checked(() -> {
            try {
                var _ = ((SupportsNamespaces) catalog()).namespaceExists(Namespace.of(config.namespace()));
                return Optional.empty();
            } catch (NotAuthorizedException | ForbiddenException | BadRequestException e) {
                return Optional.of(OneLineText.of(e));
            }
        });
    }

    /// The table as it is at this moment. The caller owns the result.
    ///
    /// @throws OutdatedLedgerException the warehouse has the table, and the catalog does not
    public LakeTable load(Signal signal) throws IOException {
        Catalog used = checked(this::catalog);
        try {
            return checked(() -> new LakeTable(signal, loadOrCreate(used, signal)));
        } catch (IOException e) {
            if (config.catalog().isEmpty()) {
                // After a failure an empty Postgres may answer, and only a new catalog creates its tables there.
                forgetJdbcCatalog();
            } else if (endsSession(used, e)) {
                return checked(() -> new LakeTable(signal, loadOrCreate(catalog(), signal)));
            }
            throw e;
        }
    }

    /// A table for its columns and its directory, which hardly ever change. The result is shared, so it takes no
    /// commit.
    public LakeTable recent(Signal signal) throws IOException {
        Loaded last = loaded.get(signal);
        if (last == null || clocks.monotonicNanos() - last.nanos > RECENT.toNanos()) {
            last = new Loaded(load(signal), clocks.monotonicNanos());
            loaded.put(signal, last);
        }
        return last.table;
    }

    private Table loadOrCreate(Catalog current, Signal signal) throws IOException {
        TableIdentifier name = TableIdentifier.of(config.namespace(), signal.label());
        try {
            return current.loadTable(name);
        } catch (IcebergFileIo.MetadataOutOfReachException e) {
            throw e;
        } catch (NotFoundException e) {
            // Superseded metadata is deleted after a hundred commits.
            Optional<VersionHint> hint = VersionHint.read(objects, config.directoryOf(signal));
            // A REST catalog names the file only in its message.
            String missing = e instanceof IcebergFileIo.MissingFileException own ? own.location : e.getMessage();
            if (hint.isEmpty() || String.valueOf(missing).contains(hint.get().name())) {
                throw e;
            }
            throw new OutdatedLedgerException(
                    "the catalog has an old version of the table " + name + ": " + e.getMessage());
        } catch (NoSuchTableException _) {
            // Another node may have created the table, and written its hint, since the line above.
            if (VersionHint.read(objects, config.directoryOf(signal)).isEmpty()) {
                create(current, name, signal);
            } else if (!current.tableExists(name)) {
                throw new OutdatedLedgerException(
                        "the catalog lacks the table " + name + ", which " + config.directoryOf(signal) + " has");
            }
            return current.loadTable(name);
        }
    }

    private void create(Catalog current, TableIdentifier name, Signal signal) {
        createNamespace(current, name.namespace());
        try {
            Schema schema = LakeTableSchema.schemaOf(signal);
            var _ = current.buildTable(name, schema)
                    .withPartitionSpec(LakeTableSchema.partitionsOf(schema))
                    .withLocation(config.directoryOf(signal).toString())
                    .withProperties(PROPERTIES)
                    .create();
            LOG.info("table created: table=" + name + " location=" + config.directoryOf(signal));
        } catch (AlreadyExistsException e) {
            LOG.log(Level.FINE, "another node was first: {0}", e.getMessage());
        }
    }

    private static void createNamespace(Catalog current, Namespace namespace) {
        SupportsNamespaces namespaces = (SupportsNamespaces) current;
        try {
            if (!namespaces.namespaceExists(namespace)) {
                namespaces.createNamespace(namespace);
            }
        } catch (AlreadyExistsException | UncheckedSQLException e) {
            // Another node or thread may have been first.
            if (!namespaces.namespaceExists(namespace)) {
                throw e;
            }
        }
    }

    /// Replaces the catalog's entry of a table. No file is deleted.
    void register(Signal signal, ObjectUrl metadata) throws IOException {
        TableIdentifier name = TableIdentifier.of(config.namespace(), signal.label());
        var _ = checked(() -> {
            Catalog current = catalog();
            createNamespace(current, name.namespace());
            var _ = current.dropTable(name, false);
            return current.registerTable(name, metadata.toString());
        });
        LOG.info("table registered: table=" + name + " metadata=" + metadata);
    }

    /// The catalog has no connections of its own.
    private synchronized void forgetJdbcCatalog() {
        catalog = null;
    }

    /// Closes a REST catalog that has answered with an error. Iceberg never asks for a token again after a refresh has
    /// failed, and catalogs refuse an expired token with 401, 403 or 419.
    ///
    /// @return whether this or another thread has closed it
    private synchronized boolean endsSession(Catalog used, IOException failure) throws IOException {
        OpenCatalog open = catalog;
        if (open == null || !open.catalog().equals(used)) {
            return true;
        }
        if (failure.getCause() instanceof RESTException) {
            catalog = null;
            open.connections().close();
        }
        return catalog == null;
    }

    private synchronized Catalog catalog() {
        if (catalog == null) {
            catalog = opener.get();
        }
        return catalog.catalog();
    }

    @Override
    public synchronized void close() throws IOException {
        if (catalog != null) {
            catalog.connections().close();
        }
    }
}
