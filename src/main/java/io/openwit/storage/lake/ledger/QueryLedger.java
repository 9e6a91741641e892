package io.openwit.storage.lake.ledger;

import io.openwit.base.model.BatchId;
import io.openwit.base.model.Signal;
import java.io.IOException;
import java.time.LocalDate;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/// What queries read of the ledger. Thread-safe.
public interface QueryLedger {
    /// The files of a signal that a query may need.
    ///
    /// @param mark of the snapshot that the query reads
    /// @param buckets of the tenants that the query may see
    record Above(Signal signal, long mark, LocalDate firstDay, Set<Integer> buckets) {}

    /// The ledger at one moment, so a batch is claimed exactly if its file is published.
    ///
    /// @param isPruned whether files above one of the marks are not listed any more
    /// @param isSetBack whether the ledger is known or seen to be older than the tables or a node
    record Moment(List<LakeFile> files, Set<BatchId> claimed, boolean isPruned, boolean isSetBack) {}

    /// @param names those whose claims are read
    /// @param maxFiles further files are left out
    Moment read(List<Above> wanted, Collection<BatchId> names, int maxFiles) throws IOException;

    PeerTable peers();
}
