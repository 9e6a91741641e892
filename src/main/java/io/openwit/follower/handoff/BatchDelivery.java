package io.openwit.follower.handoff;

import io.openwit.base.model.BatchId;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.wal.Frame;
import io.openwit.wal.FrameBookmark;
import io.openwit.wal.WalPosition;
import java.util.Optional;

/// One batch on its way to a recipient, from the moment that the handoff reads its header until the batch and
/// everything before it is answered. A delivery holds no rows and no header: both are read from the WAL again for each
/// sending. Each [HandoffProtocol] adds its own state.
///
/// Owned by the handoff's thread.
public abstract class BatchDelivery {
    public final BatchId id;
    public final String idText;

    /// The name that the gateway gave to the batch; empty if it is not known.
    public final Optional<BatchId> origin;

    public final TenantId tenant;
    public final Signal signal;
    public final FrameBookmark bookmark;
    public final WalPosition position;
    public final long arrivalNanos;

    private WalPosition end;

    protected BatchDelivery(Frame frame) {
        id = frame.id();
        idText = id.toString();
        origin = frame.header().origin();
        tenant = frame.header().tenant();
        signal = frame.header().signal();
        bookmark = frame.bookmark();
        position = bookmark.position();
        end = frame.end();
        arrivalNanos = frame.arrivalNanos();
    }

    /// Whether the follower's position may pass the batch.
    public abstract boolean isDone();

    /// Whether the recipient has taken the batch, and knows it by its id.
    public boolean isStored() {
        return false;
    }

    /// The end of the batch in the WAL, or of the batches behind it that go elsewhere.
    WalPosition end() {
        return end;
    }

    void extendTo(WalPosition later) {
        end = later;
    }
}
