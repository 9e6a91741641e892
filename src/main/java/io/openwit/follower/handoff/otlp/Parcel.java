package io.openwit.follower.handoff.otlp;

import io.openwit.wire.columnar.read.SealedRows;
import java.util.BitSet;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The progress of one batch in the [OtlpSender]. Owned by the sender's thread.
final class Parcel {
    /// Mimir keeps the good points of a request that it refuses, and then refuses their repeats as out of order.
    private static final String MAY_HAVE_ROWS =
            "; the backend may have some of these rows: it may have kept them from an earlier request that failed";

    final OwedBatch batch;

    /// Orders the batches by age.
    final long sequence;

    /// Whether the last row that went into a request has exceeded its limit alone.
    boolean wasOversize;

    /// Whether a request with rows of this batch has failed in a way that may have left some of them at the backend.
    boolean mayHaveArrived;

    /// The rows that were in no request yet; null until the batch is first opened.
    private @Nullable BitSet unsent;

    private @Nullable BitSet refused;
    private String refusal = "";

    /// Rows that the backend has neither taken nor refused.
    private int openRows;

    private boolean isWithdrawn;

    /// The smallest request with one row of this batch that the backend has refused for its size, and its reply.
    private int tooLargeBytes = Integer.MAX_VALUE;

    private Optional<Reply> tooLarge = Optional.empty();

    Parcel(OwedBatch batch, long sequence) {
        this.batch = batch;
        this.sequence = sequence;
    }

    /// The rows that were in no request yet. The caller clears those that it puts into one.
    ///
    /// @param rows of this batch, just opened
    BitSet unsent(SealedRows rows) {
        BitSet known = unsent;
        if (known == null) {
            known = batch.wanted(rows);
            unsent = known;
            openRows = known.cardinality();
            finishIfDone();
        }
        return known;
    }

    void taken(BitSet rows) {
        openRows -= rows.cardinality();
        finishIfDone();
    }

    void refused(BitSet rows, String why) {
        BitSet all = refused;
        if (all == null) {
            all = new BitSet();
            refused = all;
            refusal = why;
        }
        all.or(rows);
        openRows -= rows.cardinality();
        finishIfDone();
    }

    /// Notes that the backend has refused a request with one row for its size.
    void rowIsTooLarge(int bytes, Reply.TooLarge reply) {
        tooLargeBytes = Math.min(tooLargeBytes, bytes);
        tooLarge = Optional.of(reply);
    }

    /// The reply to a request of this batch that need not be sent, because a single row was refused that was not
    /// larger. Thousands of rows can share a resource that is too large.
    Optional<Reply> knownReply(int bytes) {
        return bytes >= tooLargeBytes ? tooLarge : Optional.empty();
    }

    private void finishIfDone() {
        if (openRows == 0) {
            batch.finished(refused == null ? new BitSet() : refused, refusal + (mayHaveArrived ? MAY_HAVE_ROWS : ""));
        }
    }

    /// Ends the sending. The batch hears of no further answer.
    void withdraw() {
        isWithdrawn = true;
    }

    boolean isWithdrawn() {
        return isWithdrawn;
    }
}
