package io.openwit.follower.metastore;

import io.openwit.follower.metastore.MetadataTables.Known;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Inserts thousands of batches with one statement. Rows that exist already stay as they are.
final class BatchInsert {
    private static final long NANOS_PER_MICRO = 1_000;
    private static final long NANOS_PER_DAY = 86_400_000_000_000L;

    private BatchInsert() {}

    /// @param days creates the partitions that the batches need
    static void run(Connection connection, Known log, List<BatchRow> batches, BatchDays days) throws SQLException {
        List<BatchRow> fresh = withoutKnownCopies(connection, batches);
        if (fresh.isEmpty()) {
            return;
        }
        days.make(connection, daysOf(fresh));
        // Each parameter is the array of a whole column. So the statement is the same for any number of batches, and
        // Postgres plans it once.
        try (PreparedStatement insert = connection.prepareStatement("""
                insert into openwit_batches (node, log_epoch, id, incarnation, epoch, sequence, tenant, signal,
                follower, segment, segment_offset, position, end_position, rows, duplicates, bytes, min_time, max_time,
                sources, arrival)
                select ?, ?, id, incarnation, epoch, sequence, tenant, signal,
                follower, segment, segment_offset, position, end_position, rows, duplicates, bytes, min_time, max_time,
                sources::jsonb, timestamptz 'epoch' + arrival * interval '1 microsecond'
                from unnest(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?) batch (id, incarnation, epoch,
                sequence, tenant, signal, follower, segment, segment_offset, position, end_position, rows, duplicates,
                bytes, min_time, max_time, sources, arrival)
                on conflict do nothing""")) {
            Columns columns = new Columns(connection, insert, fresh);
            insert.setString(1, log.node().value());
            insert.setLong(2, log.logEpoch());
            columns.texts(3, batch -> batch.id().toString());
            columns.texts(4, batch -> HexFormat.of().toHexDigits(batch.id().incarnation()));
            columns.numbers(5, batch -> batch.id().epoch());
            columns.numbers(6, batch -> batch.id().sequence());
            columns.texts(7, batch -> batch.tenant().value());
            columns.texts(8, batch -> batch.signal().label());
            columns.texts(9, BatchRow::follower);
            columns.numbers(10, BatchRow::segment);
            columns.numbers(11, BatchRow::segmentOffset);
            columns.numbers(12, BatchRow::position);
            columns.numbers(13, BatchRow::endPosition);
            columns.numbers(14, batch -> (long) batch.rows());
            columns.numbers(15, batch -> (long) batch.duplicates());
            columns.numbers(16, BatchRow::sourceBytes);
            columns.numbers(17, batch -> batch.minTimeNanos() == Long.MAX_VALUE ? null : batch.minTimeNanos());
            columns.numbers(18, batch -> batch.maxTimeNanos() == Long.MIN_VALUE ? null : batch.maxTimeNanos());
            columns.texts(19, BatchRow::sourcesJson);
            columns.numbers(20, batch -> Math.floorDiv(batch.arrivalNanos(), NANOS_PER_MICRO));
            insert.executeUpdate();
        }
    }

    private static List<LocalDate> daysOf(List<BatchRow> batches) {
        return batches.stream()
                .mapToLong(batch -> Math.floorDiv(batch.arrivalNanos(), NANOS_PER_DAY))
                .distinct()
                .mapToObj(LocalDate::ofEpochDay)
                .toList();
    }

    /// Sets the parameters of the insert, one column of the batches at a time. The driver sends an array of `String` or
    /// `Long` in binary form, and an array of `Object` as text that Postgres has to parse.
    private record Columns(Connection connection, PreparedStatement insert, List<BatchRow> batches) {
        void texts(int index, Function<BatchRow, String> value) throws SQLException {
            String[] column = new String[batches.size()];
            for (int i = 0; i < column.length; i++) {
                column[i] = value.apply(batches.get(i));
            }
            insert.setArray(index, connection.createArrayOf("text", column));
        }

        void numbers(int index, Function<BatchRow, @Nullable Long> value) throws SQLException {
            @Nullable
            Long[] column = new Long[batches.size()];
            for (int i = 0; i < column.length; i++) {
                column[i] = value.apply(batches.get(i));
            }
            insert.setArray(index, connection.createArrayOf("int8", column));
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
}
