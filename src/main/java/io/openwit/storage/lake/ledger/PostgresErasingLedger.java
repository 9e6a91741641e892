package io.openwit.storage.lake.ledger;

import io.openwit.base.model.BatchId;
import java.io.IOException;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.LocalDate;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The [ErasingLedger] in the tables of a [PostgresLedger].
public record PostgresErasingLedger(PostgresLedger ledger) implements ErasingLedger {
    private static final int PAGE_BITS = 4096;

    @Override
    public List<BatchId> lastClaims() throws IOException {
        return ledger.transaction(connection -> {
            Map<String, Long> last = new HashMap<>();
            try (Statement statement = connection.createStatement(); ResultSet row = statement.executeQuery("""
                    select run, page, bits from openwit_lake_claims
                    where (run, page) in (select run, max(page) from openwit_lake_claims group by run)""")) {
                while (row.next()) {
                    int bit = Math.max(0, BitSet.valueOf(row.getBytes(3)).length() - 1);
                    last.merge(row.getString(1), row.getLong(2) * PAGE_BITS + bit, Math::max);
                }
            }
            return last.entrySet().stream().map(run -> BatchId.parse(run.getKey() + "-" + run.getValue())).toList();
        });
    }

    @Override
    public void bar(BatchId batch, LocalDate day) throws IOException {
        Optional<String> setBack = ledger.transaction(connection -> {
            // Each publish checks its claims under this lock.
            Optional<String> known =
                    Statements.value(connection, String.class, "select set_back from openwit_lake for update");
            ClaimTable claims = new ClaimTable(connection);
            if (known.isEmpty() && claims.claimed(List.of(batch)).isEmpty()) {
                claims.claim(Map.of(batch, day));
            }
            return known;
        });
        if (setBack.isPresent()) {
            throw new LakeSetBackException(setBack.get());
        }
    }
}
