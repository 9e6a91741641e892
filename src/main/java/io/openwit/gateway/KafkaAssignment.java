package io.openwit.gateway;

import io.openwit.base.model.BatchHeader.SourceRange;

/// One partition from its assignment to its revocation. It knows which records may have reached an ingest node in
/// another batch, so that the gateway has to look for duplicates before it sends them. Synchronised on itself.
public final class KafkaAssignment {
    private final int maxInFlight;

    /// An earlier owner of the partition may have sent the records before this offset.
    private long inheritedEnd;

    /// Some records before this offset were sent in part and then refused, or the next owner may have sent them.
    private long possiblyStoredEnd;

    private boolean isRevoked;

    /// @param end of the partition when it was assigned
    /// @param maxInFlight no owner sends a record that is this many offsets after an unsettled one
    public KafkaAssignment(long end, int maxInFlight) {
        inheritedEnd = end;
        this.maxInFlight = maxInFlight;
    }

    /// Ends the retries of this partition's batches. Its next owner checks which records are already stored.
    public synchronized void revoke() {
        isRevoked = true;
    }

    synchronized boolean isRevoked() {
        return isRevoked;
    }

    synchronized boolean mayRepeat(SourceRange records) {
        return records.first() < Math.max(inheritedEnd, possiblyStoredEnd);
    }

    /// Notes that no ingest node has these records. An earlier owner can have sent only [#maxInFlight] later offsets.
    synchronized void markNotStored(SourceRange records) {
        inheritedEnd = Math.min(inheritedEnd, records.last() + maxInFlight);
    }

    /// Notes that rows of these records may already be stored in another batch.
    public synchronized void markPossiblyStored(SourceRange records) {
        possiblyStoredEnd = Math.max(possiblyStoredEnd, records.last() + 1);
    }
}
