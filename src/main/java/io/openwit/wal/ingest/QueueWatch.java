package io.openwit.wal.ingest;

import io.openwit.base.model.Stepper;
import io.openwit.base.model.Wakeup;

/// Throttles batches that have waited too long for the thread `wal-writer`, and ends late waits for the copy of the WAL.
/// It also drives the [ThrottleWatch]. It looks once a second, on a thread of its own, because it is needed
/// when a disk blocks the writer.
final class QueueWatch implements Stepper {
    private static final long LOOK_NANOS = 1_000_000_000L;

    private final WriteQueue queue;
    private final CopyWait copy;
    private final ThrottleWatch throttles;
    private final Wakeup never = new Wakeup();

    QueueWatch(WriteQueue queue, CopyWait copy, ThrottleWatch throttles) {
        this.throttles = throttles;
        this.copy = copy;
        this.queue = queue;
    }

    @Override
    public boolean step() {
        if (queue.expire()) {
            throttles.writerIsSlow();
        }
        copy.expire();
        throttles.look();
        return false;
    }

    @Override
    public void awaitWork(long maxNanos) {
        never.await(Math.min(maxNanos, LOOK_NANOS));
    }
}
