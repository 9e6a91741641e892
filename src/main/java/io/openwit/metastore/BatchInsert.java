package io.openwit.metastore;

import io.openwit.metastore.MetadataTables.Known;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Inserts thousands of batches with one statement. Rows that exist already stay as they are.
final class BatchInsert {
    private BatchInsert() {}

    /// @param days creates the partitions that the batches need
    static void run(Connection connection, Known log, List<BatchRow> batches, BatchDays days) throws SQLException {
        List<BatchRow> fresh = withoutKnownCopies(connection, batches);
        if (fresh.isEmpty()) {
            return;
        }
        days.make(connection, fresh.stream().map(batch -> arrival(batch).toLocalDate()).collect(Collectors.toSet()));
        // Each parameter is the array of a whole column. So the statement is the same for any number of batches, and
        // Postgres plans it once.
        try (PreparedStatement insert = connection.prepareStatement("""
                insert into openwit_batches (node, log_epoch, id, incarnation, epoch, sequence, tenant, signal,
                follower, segment, segment_offset, position, end_position, rows, duplicates, bytes, min_time, max_time,
                sources, arrival)
                select ?, ?, id, incarnation, epoch, sequence, tenant, signal,
                follower, segment, segment_offset, position, end_position, rows, duplicates, bytes, min_time, max_time,
                sources::jsonb, arrival
                from unnest(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?) batch (id, incarnation, epoch,
                sequence, tenant, signal, follower, segment, segment_offset, position, end_position, rows, duplicates,
                bytes, min_time, max_time, sources, arrival)
                on conflict do nothing""")) {
            Columns columns = new Columns(connection, insert, fresh);
            insert.setString(1, log.node().value());
            insert.setLong(2, log.logEpoch());
            columns.set(3, "text", batch -> batch.id().toString());
            columns.set(4, "text", batch -> HexFormat.of().toHexDigits(batch.id().incarnation()));
            columns.set(5, "int8", batch -> batch.id().epoch());
            columns.set(6, "int8", batch -> batch.id().sequence());
            columns.set(7, "text", batch -> batch.tenant().value());
            columns.set(8, "text", batch -> batch.signal().label());
            columns.set(9, "text", BatchRow::follower);
            columns.set(10, "int8", BatchRow::segment);
            columns.set(11, "int8", BatchRow::segmentOffset);
            columns.set(12, "int8", BatchRow::position);
            columns.set(13, "int8", BatchRow::endPosition);
            columns.set(14, "int4", BatchRow::rows);
            columns.set(15, "int4", BatchRow::duplicates);
            columns.set(16, "int8", BatchRow::sourceBytes);
            columns.set(17, "int8", batch -> batch.minTimeNanos() == Long.MAX_VALUE ? null : batch.minTimeNanos());
            columns.set(18, "int8", batch -> batch.maxTimeNanos() == Long.MIN_VALUE ? null : batch.maxTimeNanos());
            columns.set(19, "text", BatchRow::sourcesJson);
            columns.set(20, "timestamptz", batch -> arrival(batch).toString());
            insert.executeUpdate();
        }
    }

    /// Sets the parameters of the insert, one column of the batches at a time.
    private record Columns(Connection connection, PreparedStatement insert, List<BatchRow> batches) {
        void set(int index, String type, Function<BatchRow, @Nullable Object> value) throws SQLException {
            insert.setArray(index, connection.createArrayOf(type, batches.stream().map(value).toArray()));
        }
    }

    /// Removes copies of batches that Postgres has already.
    ///
    /// The arrival is part of the primary key, and a copy has another arrival than its original. So `on conflict` does
    /// not recognise it.
    private static List<BatchRow> withoutKnownCopies(Connection connection, List<BatchRow> batches)
            throws SQLException {
        Object[] copies = batches.stream()
                .filter(BatchRow::copy)
                .map(batch -> batch.id().toString())
                .toArray();
        if (copies.length == 0) {
            return batches;
        }
        Set<String> known = new HashSet<>();
        try (PreparedStatement select =
                connection.prepareStatement("select id from openwit_batches where id = any (?)")) {
            select.setArray(1, connection.createArrayOf("text", copies));
            try (ResultSet rows = select.executeQuery()) {
                while (rows.next()) {
                    known.add(rows.getString(1));
                }
            }
        }
        List<BatchRow> fresh = new ArrayList<>(batches);
        fresh.removeIf(batch -> batch.copy() && !known.add(batch.id().toString()));
        return fresh;
    }

    /// The arrival in microseconds, the precision of Postgres.
    private static OffsetDateTime arrival(BatchRow batch) {
        return MetadataDatabase.time(batch.arrivalNanos());
    }
}
