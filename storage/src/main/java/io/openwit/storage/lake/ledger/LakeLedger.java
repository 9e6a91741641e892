package io.openwit.storage.lake.ledger;

import io.openwit.model.BatchId;
import io.openwit.model.NodeId;
import io.openwit.model.Signal;
import java.io.IOException;
import java.time.Duration;
import java.time.LocalDate;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/// Decides which node stores a batch, and lists the files that wait for their commit. Thread-safe.
///
/// A *claim* is the id or the origin of a batch whose rows are in a published file. Each call is one transaction. A
/// call that fails may have had its effect all the same.
///
/// Design note: claims are bitmaps, because ranges would fragment, and `int8multirange` needs Postgres 14.
public interface LakeLedger {
    /// Files, and the claims of their batches.
    ///
    /// @param previous the number of the node's last publish, as its disk has it; 0 if there is none
    /// @param unclaimed the names that must have no claim yet
    /// @param claims the names to claim, each with the day of its batch
    record Publication(
            NodeId node, long previous, Set<BatchId> unclaimed, Map<BatchId, LocalDate> claims, List<LakeFile> files) {}

    /// A published file, with the number of its publish.
    record Entry(long number, LakeFile file) {}

    /// The files of a signal above a mark, at one moment.
    ///
    /// @param entries in the order of their numbers; all files of a number, or none
    /// @param newest the number of the last publish of any signal
    /// @param pruned files up to this number are no longer listed
    record FilesAbove(List<Entry> entries, long newest, long pruned) {}

    /// The files of a signal that a query may need.
    ///
    /// @param mark of the snapshot that the query reads
    /// @param buckets of the tenants that the query may see
    record Above(Signal signal, long mark, LocalDate firstDay, Set<Integer> buckets) {}

    /// The ledger at one moment, so a batch is claimed exactly if its file is published.
    ///
    /// @param isPruned whether files above one of the marks are not listed any more
    /// @param isOutdated whether the ledger is known or seen to be older than the tables or a node
    record Moment(List<LakeFile> files, Set<BatchId> claimed, boolean isPruned, boolean isOutdated) {}

    /// Those of the names that are claimed, on any day.
    ///
    /// @throws OutdatedLedgerException the ledger is known to have been restored from an older copy
    Set<BatchId> claimed(Collection<BatchId> names) throws IOException;

    /// Claims the batches and lists the files under the next number, or does neither.
    ///
    /// @return the number; empty if one of [Publication#unclaimed] has a claim
    /// @throws OutdatedLedgerException the ledger lacks the node's previous publish, or is known to have been restored
    ///     from an older copy
    OptionalLong publish(Publication publication) throws IOException;

    /// @param maxNumbers limits the publishes whose files are listed
    /// @throws OutdatedLedgerException the ledger is known to have been restored from an older copy
    FilesAbove above(Signal signal, long mark, int maxNumbers) throws IOException;

    /// Notes that the table has the files up to the mark, and forgets those that it has had for this long.
    void prune(Signal signal, long mark, Duration keep) throws IOException;

    /// Takes or renews the lease of the committer.
    ///
    /// @return whether the candidate holds it
    boolean lease(String candidate, Duration length) throws IOException;

    /// Ends the lease, if the candidate holds it.
    void release(String candidate) throws IOException;

    /// Makes all nodes stop, until the ledger is repaired. The first finding stays.
    void noteOutdated(String finding) throws IOException;

    /// @param names those whose claims are read
    /// @param maxFiles further files are left out
    Moment read(List<Above> wanted, Collection<BatchId> names, int maxFiles) throws IOException;

    StoragePeerTable peers();
}
