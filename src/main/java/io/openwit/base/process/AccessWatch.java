package io.openwit.base.process;

import io.openwit.base.model.Clocks;
import io.openwit.base.model.Stepper;
import io.openwit.base.model.Wakeup;

/// Lets a door check the clients of its open streams once a second, because tokens expire and are removed.
public final class AccessWatch implements Stepper {
    private static final long CHECK_NANOS = 1_000_000_000L;

    private final Clocks clocks;
    private final Runnable check;
    private final Wakeup wakeup = new Wakeup();
    private long checkedNanos;

    /// @param check ends the streams whose client has lost its access
    public AccessWatch(Clocks clocks, Runnable check) {
        this.clocks = clocks;
        this.check = check;
        checkedNanos = clocks.monotonicNanos();
    }

    @Override
    public boolean step() {
        long now = clocks.monotonicNanos();
        if (now - checkedNanos >= CHECK_NANOS) {
            checkedNanos = now;
            check.run();
        }
        return false;
    }

    @Override
    public void awaitWork(long maxNanos) {
        wakeup.await(maxNanos);
    }
}
