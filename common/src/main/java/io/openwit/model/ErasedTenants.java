package io.openwit.model;

/// What the erasures of tenants mean for the components that carry batches. Thread-safe.
public interface ErasedTenants {
    /// No tenant was ever erased.
    ErasedTenants NOTHING = new ErasedTenants() {
        @Override
        public boolean covers(TenantId tenant, BatchId batch) {
            return false;
        }

        @Override
        public boolean mayCoverWrongly(TenantId tenant, BatchId batch, long senderEpoch) {
            return false;
        }

        @Override
        public boolean coversAnyOf(NodeId node, long epoch) {
            return false;
        }

        @Override
        public boolean isPaused(TenantId tenant) {
            return false;
        }

        @Override
        public boolean isLeavingStorage(TenantId tenant) {
            return false;
        }

        @Override
        public long changes() {
            return 0;
        }
    };

    /// Whether the batch was accepted before an erasure of its tenant. Such a batch is never stored or sent again.
    boolean covers(TenantId tenant, BatchId batch);

    /// Whether a batch that [#covers] names may have been accepted after the erasure all the same. A node that starts
    /// on a restored or empty disk can use an epoch below the cut, until storage tells it a higher one.
    ///
    /// @param senderEpoch of the running node that sends its own batch
    boolean mayCoverWrongly(TenantId tenant, BatchId batch, long senderEpoch);

    /// Whether [#covers] may be true for a batch that the node accepted in this epoch.
    boolean coversAnyOf(NodeId node, long epoch);

    /// Whether the WAL must not accept the tenant's batches, because an erasure would take them too.
    boolean isPaused(TenantId tenant);

    /// Whether the storage of this node is deleting all files of the tenant, and so must not begin new ones.
    boolean isLeavingStorage(TenantId tenant);

    /// Whether storage may take a batch that is not erased. Storage asks this for each batch that it is about to write.
    default boolean mayStage(TenantId tenant, BatchId batch) {
        return !isLeavingStorage(tenant);
    }

    /// Whether the data directory may be a copy from before an erasure, so that [#covers] may miss batches of earlier
    /// starts.
    default boolean mayBeIncomplete() {
        return false;
    }

    /// A number that rises after [#covers] has become true for further batches.
    long changes();
}
