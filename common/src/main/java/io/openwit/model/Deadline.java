package io.openwit.model;

/// When something is next due, or when a wait ends.
///
/// Each time is a reading of [Clocks#monotonicNanos] that the caller passes in, so a step can read the clock once. That
/// clock may overflow, so times are compared by their difference. Any thread may call the methods, but [#renewIfDue] is
/// not atomic.
public final class Deadline {
    private volatile long dueNanos;

    /// @param dueNanos the present time for a deadline that is due at once; 0 if the owner sets it before its first use
    public Deadline(long dueNanos) {
        this.dueNanos = dueNanos;
    }

    public boolean isDue(long now) {
        return now - dueNanos >= 0;
    }

    /// @return 0 if the deadline is due
    public long nanosLeft(long now) {
        return Math.max(0, dueNanos - now);
    }

    /// Makes the deadline due after the delay, whether that is earlier or later than before.
    public void set(long now, long delayNanos) {
        dueNanos = now + delayNanos;
    }

    /// @param atNanos the present time, or a later one
    public void makeDue(long atNanos) {
        dueNanos = atNanos;
    }

    /// Returns whether the deadline is due. If so, it is next due one period after `now`.
    public boolean renewIfDue(long now, long periodNanos) {
        if (!isDue(now)) {
            return false;
        }
        set(now, periodNanos);
        return true;
    }
}
