package io.openwit.storage.lake.ledger;

import io.openwit.base.model.BatchId;
import java.io.IOException;
import java.time.LocalDate;
import java.util.List;

/// What the erasure of a tenant needs of the ledger, besides the [Ledger]. Each call is one transaction. Thread-safe.
public interface ErasingLedger {
    /// The last claimed name of each run.
    List<BatchId> lastClaims() throws IOException;

    /// Claims a batch without storing it, unless it has a claim. No file with this batch can be published afterwards.
    ///
    /// @throws LakeSetBackException the ledger is known to be set back
    void bar(BatchId batch, LocalDate day) throws IOException;
}
