package io.openwit.storage.lake.ledger;

import io.openwit.base.model.BatchId;
import io.openwit.storage.files.BatchRanges;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.LocalDate;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/// The table `openwit_lake_claims`, within one transaction.
///
/// Design note: a page is a bitmap, because batches of several nodes, signals and days alternate. Ranges would then
/// take a hundred times the room.
final class ClaimTable {
    private static final int PAGE_SHIFT = 12;

    private final Connection connection;

    record Page(String run, long number) {
        static Page of(BatchId name) {
            return new Page(BatchRanges.Run.of(name).toString(), name.sequence() >> PAGE_SHIFT);
        }
    }

    private record PageOfDay(Page page, LocalDate day) {}

    ClaimTable(Connection connection) {
        this.connection = connection;
    }

    static int bitOf(BatchId name) {
        return (int) (name.sequence() & (1 << PAGE_SHIFT) - 1);
    }

    Set<BatchId> claimed(Collection<BatchId> names) throws SQLException {
        Map<Page, BitSet> ofAnyDay = new HashMap<>();
        read(names).forEach((key, bits) -> ofAnyDay.computeIfAbsent(key.page, _ -> new BitSet()).or(bits));
        BitSet none = new BitSet();
        return names.stream()
                .filter(name -> ofAnyDay.getOrDefault(Page.of(name), none).get(bitOf(name)))
                .collect(Collectors.toSet());
    }

    /// The caller holds the lock of the counter, so no other transaction adds claims.
    void claim(Map<BatchId, LocalDate> names) throws SQLException {
        Map<PageOfDay, BitSet> stored = read(names.keySet());
        Map<PageOfDay, BitSet> changed = new HashMap<>();
        names.forEach((name, day) -> changed
                .computeIfAbsent(new PageOfDay(Page.of(name), day), key -> stored.getOrDefault(key, new BitSet()))
                .set(bitOf(name)));
        try (PreparedStatement upsert = connection.prepareStatement("""
                insert into openwit_lake_claims (run, page, day, bits) values (?, ?, ?, ?)
                on conflict (run, page, day) do update set bits = excluded.bits""")) {
            for (Map.Entry<PageOfDay, BitSet> each : changed.entrySet()) {
                upsert.setString(1, each.getKey().page.run);
                upsert.setLong(2, each.getKey().page.number);
                upsert.setObject(3, each.getKey().day);
                upsert.setBytes(4, each.getValue().toByteArray());
                upsert.addBatch();
            }
            upsert.executeBatch();
        }
    }

    /// The pages that may have these names, of all days.
    private Map<PageOfDay, BitSet> read(Collection<BatchId> names) throws SQLException {
        List<Page> pages = names.stream().map(Page::of).distinct().toList();
        Map<PageOfDay, BitSet> found = new HashMap<>();
        try (PreparedStatement select = connection.prepareStatement("""
                select run, page, day, bits
                from unnest(?::text[], ?::bigint[]) wanted (run, page) join openwit_lake_claims using (run, page)""")) {
            select.setArray(1, connection.createArrayOf("text", pages.stream().map(Page::run).toArray()));
            select.setArray(2, connection.createArrayOf("int8", pages.stream().map(Page::number).toArray()));
            try (ResultSet row = select.executeQuery()) {
                while (row.next()) {
                    found.put(
                            new PageOfDay(
                                    new Page(row.getString(1), row.getLong(2)), row.getObject(3, LocalDate.class)),
                            BitSet.valueOf(row.getBytes(4)));
                }
            }
        }
        return found;
    }
}
