package io.openwit.gateway.limits;

import io.openwit.wire.columnar.foreign.ForeignArrowStreamReader;
import io.openwit.wire.encoding.NoBufferMemoryException;

/// Takes permits for the rows of an Arrow request while they are being translated. Owned by one worker.
public final class ArrowMemoryPermits implements ForeignArrowStreamReader.Memory {
    private final MemoryPermits permits;
    private long takenBytes;

    /// What the request needed when it found no room; 0 if there was room.
    private long refusedBytes;

    public ArrowMemoryPermits(MemoryPermits permits) {
        this.permits = permits;
    }

    /// @throws NoBufferMemoryException the buffer for requests is full
    @Override
    public void take(long bytes) {
        if (!permits.takeBytes(bytes)) {
            refusedBytes = takenBytes + bytes;
            throw new NoBufferMemoryException(0);
        }
        takenBytes += bytes;
    }

    /// Bytes that the request has taken, with those for which there was no room.
    public long neededBytes() {
        return Math.max(takenBytes, refusedBytes);
    }

    public void release() {
        permits.releaseBytes(takenBytes);
        takenBytes = 0;
        refusedBytes = 0;
    }
}
