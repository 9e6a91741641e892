package io.openwit.storage.lake.ledger;

import static io.openwit.storage.lake.ledger.Statements.update;
import static io.openwit.storage.lake.ledger.Statements.value;

import io.openwit.base.model.Signal;
import io.openwit.base.postgres.MetadataDatabase;
import java.io.IOException;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/// The [OldClaims] of a [PostgresLedger].
public final class PostgresOldClaims implements OldClaims {
    /// Publishes wait for the transaction, so it deletes at most this many pages.
    private static final int MAX_PAGES = 5_000;

    /// Files above a mark that are pruned already have unknown days, so then nothing is deleted.
    private static final String DELETE = """
            with marks (signal, mark) as (select * from unnest(?::text[], ?::bigint[]))
            delete from openwit_lake_claims where (run, page, day) in (
                select run, page, day from openwit_lake_claims
                where day < ? and day <> date '1970-01-01'
                  and day not in (select day from openwit_lake_files join marks using (signal) where number > mark)
                  and not exists (select from openwit_lake_pruned join marks using (signal) where number > mark)
                limit ?)""";

    private final MetadataDatabase database;

    public PostgresOldClaims(MetadataDatabase database) {
        this.database = database;
    }

    @Override
    public int deleteBefore(LocalDate firstKept, Map<Signal, Long> marks) throws IOException {
        List<Signal> signals = List.of(Signal.values());
        OptionalInt deleted = database.changeAndAsk(connection -> {
            // The lock keeps a publish from adding claims whose files the statement would not see.
            if (value(connection, String.class, "select set_back from openwit_lake for update").isPresent()) {
                return OptionalInt.empty();
            }
            return OptionalInt.of(update(connection, DELETE,
                    connection.createArrayOf("text", signals.stream().map(Signal::label).toArray()),
                    connection.createArrayOf(
                            "int8", signals.stream().map(signal -> marks.getOrDefault(signal, 0L)).toArray()),
                    firstKept, MAX_PAGES));
        });
        return deleted.orElseThrow(() -> new LakeSetBackException("the ledger is set back"));
    }
}
