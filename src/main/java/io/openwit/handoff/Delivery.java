package io.openwit.handoff;

import io.openwit.model.BatchId;
import io.openwit.model.TenantId;
import io.openwit.telemetry.Telemetry;
import io.openwit.wal.Bookmark;
import io.openwit.wal.Frame;
import io.openwit.wal.WalPosition;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// One batch on its way to the endpoint, from the moment that the handoff reads its header until the batch and
/// everything before it is answered. A delivery holds no rows and no header: both are read from the WAL again for each
/// sending.
final class Delivery {
    /// Where a delivery is.
    enum State {
        /// The batch waits in a [Lane]. It may have been sent before.
        WAITING,
        /// The batch was sent on a stream that is still open.
        IN_FLIGHT,
        /// The batch is being written to the dead letters.
        LEAVING,
        /// The endpoint has the batch, or the dead letters have it, or there was nothing to send.
        ANSWERED
    }

    final BatchId id;
    final String idText;

    /// The name that the gateway gave to the batch; empty if it is not known.
    final Optional<BatchId> origin;

    final Bookmark bookmark;
    final WalPosition position;
    final long arrivalNanos;

    /// The batch's turn among those that wait. The lowest goes first.
    final long turn;

    /// The end of the batch in the WAL, or of the batches behind it that go elsewhere.
    WalPosition end;

    State state = State.WAITING;

    /// The lane in which the batch waits; null while it does not wait.
    @Nullable Lane lane;

    /// Whether the endpoint has answered the batch.
    boolean isStored;

    boolean sentBefore;
    long sentAtNanos;
    int bytesInFlight;

    /// The tenant of the batch, if it was sent alone; null before that.
    @Nullable TenantId sentAloneFor;

    /// How often the endpoint has refused the batch when it was sent alone.
    int refusals;

    /// Whether the endpoint has refused a stream with the batch in flight, and when it did so first.
    boolean isRefused;

    long refusedSinceNanos;

    /// How often the batch, sent alone, had no answer because the stream broke or was silent.
    int breaks;

    /// Whether a stream broke with the batch in flight, and the batch may be the reason. The time is that of the first
    /// such break.
    boolean mayBreakStreams;

    long breaksSinceNanos;

    /// Whether the batch waits for [#retryAtNanos]. Other batches are sent as soon as there is a stream for them.
    boolean postponed;

    long retryAtNanos;

    /// Why the endpoint has refused the batch. If this is set, the batch moves to the dead letters instead of being
    /// sent.
    @Nullable String refusal;

    Telemetry.@Nullable Timing transfer;

    Delivery(Frame frame, long turn) {
        id = frame.id();
        idText = id.toString();
        origin = frame.header().origin();
        bookmark = frame.bookmark();
        position = bookmark.position();
        end = frame.end();
        arrivalNanos = frame.arrivalNanos();
        this.turn = turn;
    }
}
