package io.openwit.storage.lake.ledger;

import io.openwit.base.model.Signal;
import java.io.IOException;
import java.time.LocalDate;
import java.util.Map;

/// Deletes the claims of the days that retention has dropped. Thread-safe.
public interface OldClaims {
    /// Deletes some claims of the days before `firstKept`, in one transaction. It keeps those of 1970-01-01, and those
    /// of a day with a file above a mark, because the rows of that file are still stored.
    ///
    /// @param marks of all tables, at a moment at which each had no rows of those days
    /// @return the number of deleted pages; 0 if none is left to delete
    /// @throws LakeSetBackException the ledger is known to be set back
    int deleteBefore(LocalDate firstKept, Map<Signal, Long> marks) throws IOException;
}
