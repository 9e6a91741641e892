package io.openwit.admin.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.disk.Disk;
import io.openwit.model.Clocks;
import io.openwit.postgres.PostgresBackupSession;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// Copies the embedded Postgres: as a [PostgresBackupSession] while its server runs, and otherwise as it is. The copy
/// has what Postgres knows at [#end].
///
/// Source: PostgreSQL documentation, "Making a Base Backup Using the Low Level API".
///
/// @param cluster `DATA_DIR/postgres/data`
/// @param session empty if no server answers
record PostgresBackup(Disk disk, BackupFileCollector collector, Path cluster,
        Optional<PostgresBackupSession> session) implements Closeable {
    /// Belong to the running server.
    private static final Set<String> LEFT_OUT = Set.of("postmaster.pid", "postmaster.opts", "pg_internal.init");

    /// Directories whose content is no part of a base backup.
    private static final Set<String> EMPTY_IN_BASE_BACKUP = Set.of(
            "pg_wal", "pg_replslot", "pg_dynshmem", "pg_notify", "pg_serial", "pg_snapshots", "pg_stat_tmp",
            "pg_subtrans", "pgsql_tmp");

    /// How long the backup waits for a server that is starting or stopping.
    private static final long PATIENCE_NANOS = 60_000_000_000L;

    private static final long PAUSE_NANOS = 500_000_000L;

    /// Copies the tables. Does nothing if the node has no embedded Postgres.
    ///
    /// @param directory `DATA_DIR/postgres`
    static PostgresBackup begin(Disk disk, Clocks clocks, BackupFileCollector collector, Path directory)
            throws IOException {
        long began = clocks.monotonicNanos();
        while (clocks.monotonicNanos() - began < PATIENCE_NANOS) {
            PostgresBackup copy =
                    new PostgresBackup(disk, collector, directory.resolve("data"),
                            PostgresBackupSession.begin(directory));
            try {
                if (copy.copyTables()) {
                    return copy;
                }
            } catch (IOException | RuntimeException e) {
                copy.close();
                throw e;
            }
            clocks.pause(PAUSE_NANOS);
        }
        throw new IOException("the embedded Postgres in " + directory + " runs, but does not answer on loopback;"
                + " run the backup on the node's machine, or in its pod");
    }

    /// @return false if a server that does not answer has changed the files; nothing is taken then
    private boolean copyTables() throws IOException {
        if (!disk.exists(cluster)) {
            return true;
        }
        Map<Path, String> before = stamps();
        for (Path path : before.keySet()) {
            collector.take(path);
        }
        collector.flush();
        boolean isValid = session.isPresent() || stamps().equals(before);
        for (Path path : before.keySet()) {
            if (!isValid) {
                collector.forget(path);
            } else if (collector.isDirectory(path)) {
                collector.takeDirectory(path);
            }
        }
        return isValid;
    }

    /// The files and directories to copy, each with its stamp.
    private Map<Path, String> stamps() throws IOException {
        Map<Path, String> stamps = new TreeMap<>();
        addStamps(cluster, stamps);
        return stamps;
    }

    private void addStamps(Path parent, Map<Path, String> stamps) throws IOException {
        for (String name : collector.list(parent)) {
            Path path = parent.resolve(name);
            Optional<BackupSourceFileStat> status =
                    LEFT_OUT.contains(name) ? Optional.empty() : BackupSourceFileStat.of(path);
            if (status.isPresent()) {
                stamps.put(path, status.get().stamp());
                if (status.get().isDirectory() && (session.isEmpty() || !EMPTY_IN_BASE_BACKUP.contains(name))) {
                    addStamps(path, stamps);
                }
            }
        }
    }

    /// Ends the base backup, and copies the changes since its beginning.
    void end() throws IOException {
        if (session.isPresent()) {
            PostgresBackupSession.Ended ended = session.get().end();
            collector.write(cluster.resolve("backup_label"), label -> disk.replace(label, UTF_8.encode(ended.label())));
            for (String name : ended.segments()) {
                Path segment = cluster.resolve("pg_wal").resolve(name);
                if (!collector.take(segment)) {
                    throw new IOException(segment + " is missing");
                }
            }
            // Postgres may reuse the segments in place when the session has ended.
            collector.flush();
            session.get().confirm();
        }
        if (collector.has(cluster.resolve("PG_VERSION"))) {
            collector.take(cluster.resolveSibling("password"));
            // The note is written before Postgres learns an epoch, so it is read after the tables.
            collector.take(cluster.resolveSibling("epoch"));
        }
    }

    @Override
    public void close() throws IOException {
        if (session.isPresent()) {
            session.get().close();
        }
    }
}
