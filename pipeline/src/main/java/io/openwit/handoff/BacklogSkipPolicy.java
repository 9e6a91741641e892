package io.openwit.handoff;

import io.openwit.model.Clocks;
import io.openwit.model.Deadline;
import io.openwit.wal.FollowerCursor;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/// Decides when the archive or an output with `on_lag: gap` skips a part of the WAL, and how much. It writes nothing.
///
/// If such a follower is more than `max_lag_bytes` behind, it skips all but the last half of that. If it is stalled or
/// far behind, and the WAL needs the room of its oldest segment, it skips that segment.
///
/// An output can still throttle clients if it cannot write the record of a gap, or if `max_lag_bytes` is near the size
/// of the WAL. A skip does not end the alarm `output-failing`, which stands until the backend takes rows again.
///
/// Owned by the follower's thread.
public final class BacklogSkipPolicy {
    /// Minimum time between two gaps, so that the WAL can recycle the freed segments first.
    private static final long GAP_PAUSE_NANOS = 200_000_000L;

    private final LongSupplier maxLagBytes;
    private final FollowerCursor follower;
    private final BooleanSupplier isStalled;
    private final Clocks clocks;

    /// The smallest lag since startup, in bytes.
    private long leastLag = Long.MAX_VALUE;

    private final Deadline gapPauseEnd;

    public BacklogSkipPolicy(
            LongSupplier maxLagBytes, FollowerCursor follower, BooleanSupplier isStalled, Clocks clocks) {
        this.maxLagBytes = maxLagBytes;
        this.follower = follower;
        this.isStalled = isStalled;
        this.clocks = clocks;
        gapPauseEnd = new Deadline(clocks.monotonicNanos() + GAP_PAUSE_NANOS);
    }

    /// Whether the follower must skip data.
    public boolean isGapDue() {
        long lag = follower.lagBytes();
        leastLag = Math.min(leastLag, lag);
        return isTooMuch(lag)
                || (isStalled.getAsBoolean() || follower.isFarBehind())
                        && gapPauseEnd.isDue(clocks.monotonicNanos())
                        && follower.heldUpTo() > 0;
    }

    /// The WAL position at which a gap from `first` ends; not above `first` if the reason for the gap has passed.
    public long gapEnd(long first) {
        long lag = follower.lagBytes();
        return isTooMuch(lag) ? first + lag - maxLagBytes.getAsLong() / 2 : follower.heldUpTo();
    }

    /// Called when the follower's position has passed a gap.
    public void onGapCommitted() {
        gapPauseEnd.set(clocks.monotonicNanos(), GAP_PAUSE_NANOS);
    }

    /// After a start the lag may already be too large, for example if the position was lost. That alone causes no gap,
    /// as long as the follower is catching up.
    private boolean isTooMuch(long lag) {
        long limit = maxLagBytes.getAsLong();
        return lag > limit && (isStalled.getAsBoolean() || lag - leastLag >= limit / 2 || follower.heldUpTo() > 0);
    }
}
