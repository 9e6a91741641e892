package io.openwit.gateway.limits;

import io.openwit.wire.encoding.ByteSink;
import org.jspecify.annotations.Nullable;

/// Lends pooled arrays for requests that are converted to protobuf, and takes permits for them as for request bodies.
///
/// Owned by one worker. While a sink grows, its old array exists for the time of one copy without permits, as in
/// [RequestBody].
public final class TranscodingBuffers implements ByteSink.Memory {
    private final MemoryPermits permits;
    private final BufferPool pool;
    private long takenBytes;

    public TranscodingBuffers(MemoryPermits permits, BufferPool pool) {
        this.permits = permits;
        this.pool = pool;
    }

    /// Permits for a body of `bodyBytes` and a sink's array of `size` bytes together.
    public long permitsFor(int bodyBytes, int size) {
        return (long) pool.capacityFor(bodyBytes) + pool.capacityFor(size - ByteSink.SLACK_BYTES);
    }

    @Override
    public byte @Nullable [] grow(byte[] array, int used, int size) {
        int capacity = pool.capacityFor(size - ByteSink.SLACK_BYTES);
        if (!permits.takeBytes(capacity - takenBytes)) {
            return null;
        }
        byte[] larger = pool.take(capacity);
        System.arraycopy(array, 0, larger, 0, used);
        if (takenBytes > 0) {
            pool.release(array);
        }
        takenBytes = capacity;
        return larger;
    }

    @Override
    public void release(byte[] array) {
        pool.release(array);
        permits.releaseBytes(takenBytes);
        takenBytes = 0;
    }
}
