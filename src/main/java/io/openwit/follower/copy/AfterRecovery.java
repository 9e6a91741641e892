package io.openwit.follower.copy;

import io.openwit.base.model.Stepper;
import io.openwit.base.model.Wakeup;

/// Keeps a watch for lost rows from working until the [CopyRecovery] is done, because the rows are on their way. Owned
/// by the thread that steps it.
public final class AfterRecovery implements Stepper {
    private final CopyRecovery recovery;
    private final Stepper watch;
    private final Wakeup never = new Wakeup();
    private boolean hasBegun;

    public AfterRecovery(CopyRecovery recovery, Stepper watch) {
        this.recovery = recovery;
        this.watch = watch;
    }

    @Override
    public boolean step() {
        hasBegun = hasBegun || recovery.isDone();
        return hasBegun && watch.step();
    }

    @Override
    public void awaitWork(long maxNanos) {
        if (hasBegun) {
            watch.awaitWork(maxNanos);
        } else {
            never.await(maxNanos);
        }
    }
}
