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
    private final Set<ServerStream> waiting = ConcurrentHashMap.newKeySet();

    ReadBudget(long maxBytes, Metrics metrics) {
        this.maxBytes = maxBytes;
        this.metrics = metrics;
    }

    /// Whether a stream may read one more message. If not, [ServerStream#readOn] is called when there is room.
    boolean admits(ServerStream stream) {
        if (usedBytes.get() < maxBytes) {
            return true;
        }
        waiting.add(stream);
        // Bytes may have come back after the first check, when this stream was not in the set yet.
        return usedBytes.get() < maxBytes && waiting.remove(stream);
    }

    void take(long bytes) {
        usedBytes.addAndGet(bytes);
        metrics.bulkQueuedBytes.inc(bytes);
    }

    /// Gives bytes back. The caller holds no stream's lock, because this may take the lock of another stream.
    void give(long bytes) {
        usedBytes.addAndGet(-bytes);
        metrics.bulkQueuedBytes.dec(bytes);
        for (ServerStream stream : waiting) {
            if (usedBytes.get() >= maxBytes) {
                return;
            }
            if (waiting.remove(stream)) {
                stream.readOn();
            }
        }
    }
}
