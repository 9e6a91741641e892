package io.openwit.metastore;

import io.openwit.postgres.SqlWithParameters;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.LocalDate;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.logging.Level;
import java.util.logging.Logger;

/// The partitions of the table of batches, one for each day of arrival in UTC.
///
/// Dropping a partition deletes a day at once and leaves no dead rows behind. Thread-safe; several nodes may create and
/// drop days of the same table.
///
/// A `pg_dump` holds a shared lock on the table for as long as it runs. A statement that waits for the exclusive lock
/// makes every insert wait behind it, so none here does. The functions `openwit_make_day` and `openwit_drop_day` do,
/// and only earlier releases call them.
///
/// A dump keeps old partitions until it ends, so the table can exceed `maxBytes` meanwhile. On Postgres 11, a dump also
/// delays new partitions.
///
/// Design note: `detach partition concurrently` does not help, because it waits for the dump too, and cannot run in a
/// transaction.
///
/// @param kept how many days are kept, today included
/// @param maxBytes the limit for all days together, indexes included
/// @param keepsRecentDays whether today and yesterday stay even beyond `maxBytes`
record BatchTablePartitions(int kept, long maxBytes, boolean keepsRecentDays) {
    private static final Logger LOG = Logger.getLogger(BatchTablePartitions.class.getName());

    /// Tries for 200 ms to find a moment at which no transaction uses the table, and drops the partition then.
    private static final String DROP = """
            do $$ begin
                for attempt in 1..20 loop
                    begin
                        lock table only openwit_batches, PARTITION in access exclusive mode nowait;
                        drop table PARTITION;
                        return;
                    exception
                        when lock_not_available then perform pg_sleep(0.01);
                        when undefined_table then return; -- another node has dropped it
                    end;
                end loop;
            end $$""";

    /// Creates the partitions that are missing.
    void make(Connection connection, Collection<LocalDate> days) throws SQLException {
        for (LocalDate day : days) {
            if (!exists(connection, day)) {
                // Two nodes may want the day at once.
                SqlWithParameters.execute(connection, "select pg_advisory_xact_lock(hashtext('openwit_batches'))");
                if (!exists(connection, day)) {
                    attach(connection, day);
                }
            }
        }
    }

    /// Unlike `create table … partition of`, `attach partition` needs no exclusive lock on the table of batches.
    private static void attach(Connection connection, LocalDate day) throws SQLException {
        SqlWithParameters.execute(connection,
                "create table " + name(day) + " (like openwit_batches including constraints)");
        SqlWithParameters.execute(connection,
                "alter table openwit_batches attach partition " + name(day) + " for values from ('"
                        + day + " 00:00+00') to ('" + day.plusDays(1) + " 00:00+00')");
    }

    /// Drops the days that are older than the retention. While the table is in use, they stay until a later call.
    void dropOld(Connection connection, LocalDate today) throws SQLException {
        LocalDate oldest = today.minusDays(kept - 1L);
        for (LocalDate day : sizes(connection).headMap(oldest).keySet()) {
            if (!drop(connection, day)) {
                return;
            }
            LOG.log(Level.INFO, "batches deleted from Postgres: day={0} reason=metastore.retention.days", day);
        }
    }

    /// Drops the oldest days until the rest is within `maxBytes`. While the table is in use, they stay until a later
    /// call.
    ///
    /// Without `keepsRecentDays` even today is dropped, because a full disk would stop Postgres altogether. Yesterday
    /// counts as recent, because after midnight its batches are only minutes old.
    ///
    /// @return whether a recent day was dropped
    boolean dropExcess(Connection connection) throws SQLException {
        // The clock of Postgres decides, so that one node with a wrong clock cannot drop the batches of all.
        LocalDate yesterday = SqlWithParameters.of(connection, "select (now() at time zone 'UTC')::date - 1")
                .value(LocalDate.class).orElseThrow();
        boolean hasDroppedRecent = false;
        TreeMap<LocalDate, Long> sizes = sizes(connection);
        long bytes = sizes.values().stream().mapToLong(Long::longValue).sum();
        while (bytes > maxBytes) {
            Map.Entry<LocalDate, Long> oldest = sizes.pollFirstEntry();
            boolean isRecent = !oldest.getKey().isBefore(yesterday);
            if ((isRecent && keepsRecentDays) || !drop(connection, oldest.getKey())) {
                break;
            }
            hasDroppedRecent |= isRecent;
            LOG.log(
                    Level.WARNING,
                    "batches deleted early from Postgres: day={0} bytes={1} reason=metastore.retention.max_bytes",
                    new Object[] {oldest.getKey(), oldest.getValue()});
            bytes -= oldest.getValue();
        }
        return hasDroppedRecent;
    }

    private static TreeMap<LocalDate, Long> sizes(Connection connection) throws SQLException {
        TreeMap<LocalDate, Long> sizes = new TreeMap<>();
        SqlWithParameters.of(connection, "select day, bytes from openwit_days()")
                .forEach(row -> sizes.put(row.getObject(1, LocalDate.class), row.getLong(2)));
        return sizes;
    }

    /// @return false if the table is in use
    private static boolean drop(Connection connection, LocalDate day) throws SQLException {
        SqlWithParameters.execute(connection, DROP.replace("PARTITION", name(day)));
        if (exists(connection, day)) {
            LOG.log(Level.INFO, "batches stay in Postgres while their table is in use, as by pg_dump: day={0}", day);
            return false;
        }
        return true;
    }

    /// Reads the catalogue with a query, because `to_regclass` may answer from a cache that predates a lock.
    private static boolean exists(Connection connection, LocalDate day) throws SQLException {
        return SqlWithParameters.of(connection, """
                select from pg_inherits join pg_class on pg_class.oid = inhrelid
                where inhparent = 'openwit_batches'::regclass and relname = ?""", name(day)).hasRows();
    }

    private static String name(LocalDate day) {
        return "openwit_batches_" + day.toString().replace('-', '_');
    }
}
