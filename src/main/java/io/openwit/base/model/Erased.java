package io.openwit.base.model;

/// What the erasures of tenants mean for the components that carry batches. Thread-safe.
///
/// The default answers are those of a node that has never erased a tenant.
public interface Erased {
    /// No tenant was ever erased.
    Erased NOTHING = new Erased() {};

    /// Whether the batch was accepted before an erasure of its tenant. Such a batch is never stored or sent again.
    default boolean covers(TenantId tenant, BatchId batch) {
        return false;
    }

    /// Whether a batch that [#covers] names may have been accepted after the erasure all the same. A node that starts
    /// on a restored or empty disk can use an epoch below the cut, until storage tells it a higher one.
    ///
    /// @param senderEpoch of the running node that sends its own batch
    default boolean mayCoverWrongly(TenantId tenant, BatchId batch, long senderEpoch) {
        return false;
    }

    /// Whether [#covers] may be true for a batch that the node accepted in this epoch.
    default boolean coversAnyOf(NodeId node, long epoch) {
        return false;
    }

    /// Whether the WAL must refuse the tenant's batches, because an erasure would take them too.
    default boolean isPaused(TenantId tenant) {
        return false;
    }

    /// Whether the storage of this node is deleting all files of the tenant, and so must not begin new ones.
    default boolean isLeavingStorage(TenantId tenant) {
        return false;
    }

    /// Whether storage may take a batch that is not erased. Storage asks this for each batch that it is about to write.
    default boolean mayLand(TenantId tenant, BatchId batch) {
        return !isLeavingStorage(tenant);
    }

    /// A number that rises after [#covers] has become true for further batches.
    default long changes() {
        return 0;
    }
}
