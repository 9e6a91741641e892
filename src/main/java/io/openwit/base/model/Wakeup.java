package io.openwit.base.model;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// Wakes one waiting thread. A wake-up is never lost; several wake-ups before a wait count as one.
///
/// Any thread may call [#wake]. It costs only one volatile read if a wake-up is already pending. Only one thread may
/// call [#await].
public final class Wakeup {
    private final AtomicBoolean pending = new AtomicBoolean();
    private volatile @Nullable Thread waiter;

    /// Ends the current or the next [#await].
    public void wake() {
        if (!pending.getAndSet(true)) {
            Thread thread = waiter;
            if (thread != null) {
                LockSupport.unpark(thread);
            }
        }
    }

    /// Waits for a wake-up, at most `maxNanos`. An interrupt also ends the wait; the thread stays interrupted.
    public void await(long maxNanos) {
        waiter = Thread.currentThread();
        if (!pending.get()) {
            LockSupport.parkNanos(this, maxNanos);
        }
        waiter = null;
        pending.set(false);
    }
}
