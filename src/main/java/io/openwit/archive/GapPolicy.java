package io.openwit.archive;

import io.openwit.archive.ArchiveConfig.OnLag;
import io.openwit.model.Clocks;
import io.openwit.wal.Follower;

/// Decides when the archive skips a part of the WAL, and how much. It writes nothing.
///
/// With `archive.on_lag: gap` a lagging archive does not hold up the WAL indefinitely. If it is more than
/// `archive.max_lag_bytes` behind, it skips all but the last half of that. If it is stalled and the WAL needs the room
/// of its oldest segment, it skips that segment.
///
/// Owned by the archive's thread.
final class GapPolicy {
    /// Minimum time between two gaps, so that the WAL can recycle the freed segments first.
    private static final long GAP_PAUSE_NANOS = 200_000_000L;

    private final ArchiveConfig config;
    private final Follower follower;
    private final ArchiveStall stall;
    private final Clocks clocks;

    /// The smallest lag since startup, in bytes.
    private long leastLag = Long.MAX_VALUE;

    /// Monotonic time of the last gap.
    private long gapNanos;

    GapPolicy(ArchiveConfig config, Follower follower, ArchiveStall stall, Clocks clocks) {
        this.config = config;
        this.follower = follower;
        this.stall = stall;
        this.clocks = clocks;
        gapNanos = clocks.monotonicNanos();
    }

    /// Whether the archive must skip data.
    boolean isGapDue() {
        long lag = follower.lagBytes();
        leastLag = Math.min(leastLag, lag);
        return config.onLag() == OnLag.GAP
                && (isTooMuch(lag)
                        || stall.isStalled()
                                && clocks.monotonicNanos() - gapNanos >= GAP_PAUSE_NANOS
                                && follower.heldUpTo() > 0);
    }

    /// The WAL position at which a gap from `first` ends; not above `first` if the reason for the gap has passed.
    long gapEnd(long first) {
        long lag = follower.lagBytes();
        return isTooMuch(lag) ? first + lag - config.maxLagBytes() / 2 : follower.heldUpTo();
    }

    /// Called when the archive's position has passed a gap.
    void gapLeft() {
        gapNanos = clocks.monotonicNanos();
    }

    /// After a start the lag may already be too large, for example if the position was lost. That alone causes no gap,
    /// as long as the archive is catching up.
    private boolean isTooMuch(long lag) {
        return lag > config.maxLagBytes()
                && (stall.isStalled() || lag - leastLag >= config.maxLagBytes() / 2 || follower.heldUpTo() > 0);
    }
}
