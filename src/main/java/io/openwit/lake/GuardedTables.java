package io.openwit.lake;

import io.openwit.lake.ledger.LakeSetBackException;
import io.openwit.lake.ledger.Ledger.Backlog;
import io.openwit.model.Signal;
import io.openwit.objects.ObjectUrl;
import java.io.IOException;
import java.util.Optional;

/// Loads tables for work that must not run while the lake is set back. Thread-safe.
public final class GuardedTables {
    private final Lake lake;

    public GuardedTables(Lake lake) {
        this.lake = lake;
    }

    /// The table as it is at this moment. The version hint names it afterwards, so a call after a commit moves the
    /// hint, and `lake repair` never returns to metadata whose files the caller deletes.
    ///
    /// @throws LakeSetBackException the ledger has the flag, or the catalog or the ledger lacks commits
    public LakeTable load(Signal signal) throws IOException {
        ObjectUrl directory = lake.config().directoryOf(signal);
        // In this order, each is at least as new as the one before, unless it was set back.
        long pruned = numbers(signal).pruned();
        Optional<VersionHint> hint = VersionHint.read(lake.objects(), directory);
        LakeTable table = lake.tables().load(signal);
        long newest = numbers(signal).newest();
        VersionHint version = LakeTables.checked(table::version);
        long mark = LakeTables.checked(table::mark);
        if (hint.isPresent() && hint.get().isAheadOf(version)) {
            throw new LakeSetBackException("the catalog is behind the version hint of the table " + signal.label());
        }
        if (mark < pruned || mark > newest) {
            throw new LakeSetBackException("the table " + signal.label() + " ends at publish " + mark
                    + ", but the ledger expects " + pruned + " to " + newest);
        }
        if (!hint.equals(Optional.of(version))) {
            version.write(lake.objects(), directory);
        }
        return table;
    }

    private Backlog numbers(Signal signal) throws IOException {
        return lake.ledger().above(signal, Long.MAX_VALUE, 1);
    }
}
