package io.openwit.gateway;

import io.openwit.base.model.BatchHeader.SourceRange;

/// One partition from its assignment to its revocation. It knows which records may have reached an ingest node under
/// another origin. Synchronised on itself.
public final class KafkaAssignment {
    private final int maxInFlight;

    /// An earlier reader may have sent the records before this offset.
    private long inheritedEnd;

    /// Some records before this offset were sent in part and then refused, or a successor may have sent them.
    private long suspectEnd;

    private boolean isRevoked;

    /// @param end of the partition when it was assigned
    /// @param maxInFlight no reader sends a record that is so many offsets after an unsettled one
    public KafkaAssignment(long end, int maxInFlight) {
        inheritedEnd = end;
        this.maxInFlight = maxInFlight;
    }

    /// Ends the retries of this partition's batches. Its next reader finds out what they have stored.
    public synchronized void revoke() {
        isRevoked = true;
    }

    synchronized boolean isRevoked() {
        return isRevoked;
    }

    synchronized boolean mayRepeat(SourceRange records) {
        return records.first() < Math.max(inheritedEnd, suspectEnd);
    }

    /// Notes that no ingest node has these records, so that no earlier reader came far beyond them.
    synchronized void areNew(SourceRange records) {
        inheritedEnd = Math.min(inheritedEnd, records.last() + maxInFlight);
    }

    /// Notes that rows of these records may be stored under another origin.
    public synchronized void markPossiblyStored(SourceRange records) {
        suspectEnd = Math.max(suspectEnd, records.last() + 1);
    }
}
