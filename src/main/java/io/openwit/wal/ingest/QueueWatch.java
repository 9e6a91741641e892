package io.openwit.wal.ingest;

import io.openwit.base.model.Stepper;

/// Throttles batches that have waited too long for the thread `wal-writer`, and ends late waits for the copy of the WAL.
/// It also drives the [ThrottleWatch]. It has a thread of its own, because it is needed when a disk blocks the writer.
final class QueueWatch implements Stepper {
    private final WriteQueue queue;
    private final CopyWait copy;
    private final ThrottleWatch throttles;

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
}
