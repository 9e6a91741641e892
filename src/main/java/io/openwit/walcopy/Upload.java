package io.openwit.walcopy;

import io.openwit.model.BatchId;
import io.openwit.objects.ObjectContent;
import io.openwit.wal.WalPosition;
import java.io.ByteArrayInputStream;
import java.io.SequenceInputStream;
import java.util.Collections;
import java.util.List;

/// An object on its way to the store. Owned by the thread of the [CopyFollower]; its content never changes.
final class Upload {
    /// A batch of the object, for the metrics.
    record Arrived(BatchId id, long arrivalNanos) {}

    final CopyHead head;
    final ObjectContent content;
    final List<Arrived> batches;
    final long begunNanos;

    /// The position that the follower has when this object and all before it are in the store.
    WalPosition covers;

    boolean isStored;
    int runningAttempts;
    int failures;
    long nextAttemptNanos;

    /// @param pieces the bytes of the object
    Upload(CopyHead head, List<byte[]> pieces, List<Arrived> batches, WalPosition covers, long nowNanos) {
        this.head = head;
        this.batches = batches;
        this.covers = covers;
        content = new ObjectContent(
                pieces.stream().mapToLong(piece -> piece.length).sum(),
                () -> new SequenceInputStream(
                        Collections.enumeration(pieces.stream().map(ByteArrayInputStream::new).toList())));
        begunNanos = nowNanos;
        nextAttemptNanos = nowNanos;
    }
}
