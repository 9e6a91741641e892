package io.openwit.follower.metastore;

import io.openwit.base.model.NodeId;
import io.openwit.base.postgres.MetadataDatabase;
import io.openwit.base.postgres.MetastoreConfigException;
import io.openwit.follower.metastore.ArchiveFileRow.Place;
import java.io.IOException;
import java.sql.Array;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.time.LocalDate;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The Postgres tables that list the contents of a node's archive. Thread-safe.
public final class ArchiveTables {
    private static final String UPSERT = """
            insert into openwit_archive_files (node, file, day, tenant, signal, ended, batches, rows, bytes, min_time,
            max_time, first_batch, last_batch, first_position, last_position)
            values (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
            on conflict (node, file) do update set ended = excluded.ended, batches = excluded.batches,
            rows = excluded.rows, bytes = excluded.bytes, min_time = excluded.min_time, max_time = excluded.max_time,
            first_batch = excluded.first_batch, last_batch = excluded.last_batch,
            first_position = excluded.first_position, last_position = excluded.last_position""";

    private final MetadataDatabase database;
    private final NodeId node;
    private final long epoch;

    /// @param epoch the epoch of the node's current start; after a later start of the node all writes are refused
    public ArchiveTables(MetadataDatabase database, NodeId node, long epoch) {
        this.database = database;
        this.node = node;
        this.epoch = epoch;
    }

    /// Connects and migrates the tables to the version of this program. May be called again.
    ///
    /// @throws MetastoreConfigException credentials or database are refused, or the tables are newer than this program
    /// @throws IOException Postgres cannot be reached, or failed
    public void prepare() throws MetastoreConfigException, IOException {
        database.prepare();
    }

    /// The files and rows of a node's archive that Postgres knows.
    public record Total(long files, long rows) {}

    /// The changes to one day of the archive.
    ///
    /// @param anew whether `files` is the whole day, so that all its other rows are deleted
    /// @param files the files that are new or have grown
    /// @param gone the paths of files that no longer exist
    public record Change(LocalDate day, boolean anew, Collection<ArchiveFileRow> files, Collection<String> gone) {}

    /// Writes the change in one transaction. The same change may be written again.
    ///
    /// @throws IOException Postgres cannot be reached, or failed
    public void write(Change change) throws IOException {
        change(connection -> {
            if (change.anew()) {
                deleteDay(connection, change.day());
            }
            deleteFiles(connection, change.gone());
            upsertFiles(connection, change);
        });
    }

    private void change(MetadataDatabase.Change change) throws IOException {
        database.change(connection -> {
            BatchTables.refuseStale(connection, node, epoch);
            change.run(connection);
        });
    }

    private void deleteDay(Connection connection, LocalDate day) throws SQLException {
        try (PreparedStatement delete =
                connection.prepareStatement("delete from openwit_archive_files where node = ? and day = ?")) {
            delete.setString(1, node.value());
            delete.setObject(2, day);
            delete.executeUpdate();
        }
    }

    private void deleteFiles(Connection connection, Collection<String> files) throws SQLException {
        try (PreparedStatement delete =
                connection.prepareStatement("delete from openwit_archive_files where node = ? and file = ?")) {
            for (String file : files) {
                delete.setString(1, node.value());
                delete.setString(2, file);
                delete.addBatch();
            }
            delete.executeBatch();
        }
    }

    private void upsertFiles(Connection connection, Change change) throws SQLException {
        try (PreparedStatement upsert = connection.prepareStatement(UPSERT)) {
            for (ArchiveFileRow row : change.files()) {
                upsert.setString(1, node.value());
                upsert.setString(2, row.file());
                upsert.setObject(3, change.day());
                upsert.setString(4, row.tenant().value());
                upsert.setString(5, row.signal().label());
                upsert.setBoolean(6, row.ended());
                upsert.setLong(7, row.batches());
                upsert.setLong(8, row.rows());
                upsert.setLong(9, row.bytes());
                upsert.setObject(10, row.minTimeNanos() == Long.MAX_VALUE ? null : row.minTimeNanos(), Types.BIGINT);
                upsert.setObject(11, row.maxTimeNanos() == Long.MIN_VALUE ? null : row.maxTimeNanos(), Types.BIGINT);
                setPlace(upsert, 12, row.first());
                setPlace(upsert, 13, row.last());
                upsert.addBatch();
            }
            upsert.executeBatch();
        }
    }

    private static void setPlace(PreparedStatement upsert, int index, @Nullable Place place) throws SQLException {
        upsert.setString(index, place == null ? null : place.id().toString());
        upsert.setObject(index + 2, place == null ? null : place.position(), Types.BIGINT);
    }

    /// Replaces the list of gaps: the parts of the WAL that the node's archive left out.
    ///
    /// @param gaps the position where each gap begins, mapped to the position where it ends
    /// @throws IOException Postgres cannot be reached, or failed
    public void writeGaps(Map<Long, Long> gaps) throws IOException {
        change(connection -> {
            try (PreparedStatement delete =
                    connection.prepareStatement("delete from openwit_archive_gaps where node = ?")) {
                delete.setString(1, node.value());
                delete.executeUpdate();
            }
            try (PreparedStatement insert = connection.prepareStatement(
                    "insert into openwit_archive_gaps (node, first_position, end_position) values (?, ?, ?)")) {
                for (Map.Entry<Long, Long> gap : gaps.entrySet()) {
                    insert.setString(1, node.value());
                    insert.setLong(2, gap.getKey());
                    insert.setLong(3, gap.getValue());
                    insert.addBatch();
                }
                insert.executeBatch();
            }
        });
    }

    /// Deletes the rows of all other days of this node.
    ///
    /// @throws IOException Postgres cannot be reached, or failed
    public void keepDays(Collection<LocalDate> days) throws IOException {
        change(connection -> {
            Array kept = connection.createArrayOf("date", days.toArray());
            try (PreparedStatement delete = connection.prepareStatement(
                    "delete from openwit_archive_files where node = ? and day <> all (?)")) {
                delete.setString(1, node.value());
                delete.setArray(2, kept);
                delete.executeUpdate();
            }
        });
    }

    /// @return empty if Postgres knows no file of the node's archive
    /// @throws IOException Postgres cannot be reached, or failed
    public Optional<ArchiveExtent> extent() throws IOException {
        return database.ask(connection -> {
            try (PreparedStatement select = connection.prepareStatement("""
                    select count(distinct day), min(day), max(day), sum(rows)::bigint, sum(bytes)::bigint
                    from openwit_archive_files where node = ? having count(*) > 0""")) {
                select.setString(1, node.value());
                try (ResultSet row = select.executeQuery()) {
                    if (!row.next()) {
                        return Optional.empty();
                    }
                    return Optional.of(new ArchiveExtent(
                            row.getLong(1),
                            row.getObject(2, LocalDate.class),
                            row.getObject(3, LocalDate.class),
                            row.getLong(4),
                            row.getLong(5)));
                }
            }
        });
    }

    /// Counts all files of the node's archive and their rows.
    ///
    /// @throws IOException Postgres cannot be reached, or failed
    public Total total() throws IOException {
        return database.ask(connection -> {
            try (PreparedStatement select = connection.prepareStatement(
                    "select count(*), coalesce(sum(rows), 0)::bigint from openwit_archive_files where node = ?")) {
                select.setString(1, node.value());
                try (ResultSet row = select.executeQuery()) {
                    row.next();
                    return new Total(row.getLong(1), row.getLong(2));
                }
            }
        });
    }
}
