package io.openwit.wire.bulk;

import io.openwit.base.telemetry.Metrics;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/// Limits the size of batches without an answer, over all streams of a server. A stream that finds no room is
/// remembered, and reads on when there is room again. Thread-safe.
final class ReadBudget {
    private final long maxBytes;
    private final Metrics metrics;
    private final AtomicLong usedBytes = new AtomicLong();
    private final Set<Runnable> waiting = ConcurrentHashMap.newKeySet();

    ReadBudget(long maxBytes, Metrics metrics) {
        this.maxBytes = maxBytes;
        this.metrics = metrics;
    }

    /// Whether a stream may read one more message. If not, `readOn` runs when there is room.
    boolean admits(Runnable readOn) {
        if (usedBytes.get() < maxBytes) {
            return true;
        }
        waiting.add(readOn);
        // Bytes may have come back after the first check, when this stream was not in the set yet.
        return usedBytes.get() < maxBytes && waiting.remove(readOn);
    }

    void take(long bytes) {
        usedBytes.addAndGet(bytes);
        metrics.bulkQueuedBytes.inc(bytes);
    }

    /// Gives bytes back. The caller holds no stream's lock, because this may take the lock of another stream.
    void give(long bytes) {
        usedBytes.addAndGet(-bytes);
        metrics.bulkQueuedBytes.dec(bytes);
        for (Runnable readOn : waiting) {
            if (usedBytes.get() >= maxBytes) {
                return;
            }
            if (waiting.remove(readOn)) {
                readOn.run();
            }
        }
    }
}
