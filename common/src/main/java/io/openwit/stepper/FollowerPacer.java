package io.openwit.stepper;

import io.openwit.model.Deadline;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/// Keeps the rounds of a follower apart, so that each round finds many batches. The first batch after a quiet time
/// does not wait. Owned by one thread.
///
/// The interval is the time in which the bytes of a large round arrive, within its limits. From one round to the
/// next it doubles at most, and a quiet time resets it.
///
/// Design note: a follower that wakes for each group of the WAL spends more on waking, on system calls and on cold
/// caches than on the batches.
public final class FollowerPacer {
    /// A round with this many bytes of the WAL is usually worth its cost.
    static final long LARGE_ROUND_BYTES = 1 << 20;

    private final long shortestNanos;
    private final long longestNanos;
    private final long largeRoundBytes;
    private final Deadline nextRound;
    private long intervalNanos;

    /// The interval before the present round.
    private long gatheredNanos;
    private long roundBytes;
    private boolean hasRested;

    /// @param nowNanos the monotonic clock
    public FollowerPacer(Duration shortest, Duration longest, long nowNanos) {
        this(shortest, longest, LARGE_ROUND_BYTES, nowNanos);
    }

    public FollowerPacer(Duration shortest, Duration longest, long largeRoundBytes, long nowNanos) {
        this.largeRoundBytes = largeRoundBytes;
        shortestNanos = shortest.toNanos();
        longestNanos = longest.toNanos();
        intervalNanos = shortestNanos;
        nextRound = new Deadline(nowNanos);
    }

    /// Notes a step that has found batches. All steps between two rests are one round.
    public void worked(long nowNanos, long bytes) {
        boolean wasQuiet = nextRound.isDue(nowNanos - longestNanos);
        if (hasRested || wasQuiet) {
            gatheredNanos = wasQuiet ? 0 : intervalNanos;
            roundBytes = 0;
        }
        roundBytes += bytes;
        long forLargeRound = gatheredNanos * largeRoundBytes / Math.max(roundBytes, largeRoundBytes / 2);
        intervalNanos = Math.clamp(forLargeRound, shortestNanos, longestNanos);
        nextRound.set(nowNanos, intervalNanos);
        hasRested = false;
    }

    /// The time for which batches gather at present.
    public long intervalNanos() {
        return intervalNanos;
    }

    /// Whether a [#rest] has ended before the next round is due. A follower whose rounds are further apart than its
    /// thread sleeps at a time asks this before it reads.
    public boolean isResting(long nowNanos) {
        return hasRested && !nextRound.isDue(nowNanos);
    }

    /// Sleeps until the next round is due, for at most `maxNanos`.
    ///
    /// @return false if the round is due already; the caller then waits for the next batch
    public boolean rest(long nowNanos, long maxNanos) {
        long left = nextRound.nanosLeft(nowNanos);
        if (left == 0) {
            return false;
        }
        hasRested = true;
        LockSupport.parkNanos(this, Math.min(left, maxNanos));
        return true;
    }
}
