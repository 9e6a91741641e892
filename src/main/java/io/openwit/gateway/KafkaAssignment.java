package io.openwit.gateway;

import io.openwit.base.model.BatchHeader.SourceRange;

/// One partition from its assignment to its revocation. It knows which records may have reached an ingest node under
/// another origin. Synchronised on itself.
public final class KafkaAssignment {
    private final int maxInFlight;

    /// An earlier reader may have sent the records before this offset.
    private long inheritedEnd;

    /// This reader may have sent some records before this offset, and then had to read them again.
    private long refusedEnd;

    private boolean isRevoked;

    /// @param end of the partition when it was assigned
    /// @param maxInFlight no reader sends a record that is so many offsets behind an unsettled one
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
        return records.first() < Math.max(inheritedEnd, refusedEnd);
    }

    /// Notes that no ingest node has these records, so that no earlier reader came far beyond them.
    synchronized void areNew(SourceRange records) {
        inheritedEnd = Math.min(inheritedEnd, records.last() + maxInFlight);
    }

    /// Notes that the records come again, although some of their rows may be stored.
    synchronized void willRepeat(SourceRange records) {
        refusedEnd = Math.max(refusedEnd, records.last() + 1);
    }
}
