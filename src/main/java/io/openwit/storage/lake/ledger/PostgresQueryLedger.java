package io.openwit.storage.lake.ledger;

import io.openwit.base.model.BatchId;
import io.openwit.base.model.Signal;
import io.openwit.storage.lake.ledger.ClaimTable.Page;
import java.io.IOException;
import java.sql.Array;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/// The [QueryLedger] in Postgres.
public final class PostgresQueryLedger implements QueryLedger {
    /// One statement, because all of its parts then see the same publishes. It takes no lock for which a publish waits.
    private static final String READ = """
            with wanted (signal, mark, first_day, buckets) as (
                select * from unnest(?::text[], ?::bigint[], ?::bigint[], ?::bigint[]))
            (select 'file' as kind, signal, url, day, bucket, bytes, rows, bounds,
                    null::text as run, null::bigint as page, null::bytea as bits
             from wanted join openwit_lake_files using (signal)
             where number > mark and day - date '1970-01-01' >= first_day and (buckets >> bucket) & 1 = 1
             limit ?)
            union all
            select 'claims', null, null, null, null, null, null, null, run, page, bits
            from unnest(?::text[], ?::bigint[]) pages (run, page) join openwit_lake_claims using (run, page)
            union all
            select 'pruned', null, null, null, null, null, null, null, null, null, null
            from wanted join openwit_lake_pruned using (signal) where number > mark
            union all
            select 'set back', null, null, null, null, null, null, null, null, null, null
            from openwit_lake where set_back is not null or number < (select max(mark) from wanted)""";

    private final PostgresLedger ledger;

    public PostgresQueryLedger(PostgresLedger ledger) {
        this.ledger = ledger;
    }

    @Override
    public Moment read(List<Above> wanted, Collection<BatchId> names, int maxFiles) throws IOException {
        Map<Page, List<BatchId>> pages = names.stream().collect(Collectors.groupingBy(Page::of));
        return ledger.transaction(connection -> {
            try (PreparedStatement select = connection.prepareStatement(READ)) {
                Statements.bind(
                        select,
                        array(connection, "text", wanted, above -> above.signal().label()),
                        array(connection, "int8", wanted, Above::mark),
                        array(connection, "int8", wanted, above -> above.firstDay().toEpochDay()),
                        array(connection, "int8", wanted, above -> bitsOf(above.buckets())),
                        maxFiles,
                        array(connection, "text", pages.keySet(), Page::run),
                        array(connection, "int8", pages.keySet(), Page::number));
                try (ResultSet rows = select.executeQuery()) {
                    return momentOf(rows, wanted, pages);
                }
            }
        });
    }

    @Override
    public PeerTable peers() {
        return new PostgresPeerTable(ledger);
    }

    private static <T> Array array(Connection connection, String type, Collection<T> all, Function<T, Object> value)
            throws SQLException {
        return connection.createArrayOf(type, all.stream().map(value).toArray());
    }

    private static long bitsOf(Set<Integer> buckets) {
        return buckets.stream().mapToLong(bucket -> 1L << bucket).sum();
    }

    private static Moment momentOf(ResultSet row, List<Above> wanted, Map<Page, List<BatchId>> pages)
            throws SQLException {
        Map<String, Signal> signals = wanted.stream().collect(
                Collectors.toMap(above -> above.signal().label(), Above::signal));
        List<LakeFile> files = new ArrayList<>();
        Set<BatchId> claimed = new HashSet<>();
        Set<String> kinds = new HashSet<>();
        while (row.next()) {
            String kind = row.getString("kind");
            kinds.add(kind);
            if (kind.equals("file")) {
                files.add(FileTable.fileOf(Objects.requireNonNull(signals.get(row.getString("signal"))), row));
            } else if (kind.equals("claims")) {
                BitSet bits = BitSet.valueOf(row.getBytes("bits"));
                pages.getOrDefault(new Page(row.getString("run"), row.getLong("page")), List.of()).stream()
                        .filter(name -> bits.get(ClaimTable.bitOf(name)))
                        .forEach(claimed::add);
            }
        }
        return new Moment(files, claimed, kinds.contains("pruned"), kinds.contains("set back"));
    }
}
