package io.openwit.follower.handoff;

import io.openwit.wal.WalPosition;
import io.openwit.wal.WalVerifier.StoredBatch;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;

/// What a lost node owes to storage or to one output, and where a [WalReplay] sends it. Owned by one thread.
public interface ReplayDebt {
    /// The position before which nothing is owed.
    WalPosition first();

    /// The open connections. The replay closes them.
    List<Resender> connections();

    /// The rows of a batch that are owed; empty if there are none.
    BitSet rowsOf(StoredBatch batch);

    /// The connection for a batch that is owed; empty if none leads to its endpoint.
    Optional<Resender> connectionFor(StoredBatch batch);
}
