package io.openwit.gateway.limits;

import io.openwit.encoding.NoBufferMemoryException;
import java.util.concurrent.CompletionStage;

/// The permits for what a worker makes of a request while it reads it: its protobuf, its Arrow rows and its columns.
/// Owned by that worker.
public final class WorkPermits {
    /// A worker that needs more does without the pool, whose unused arrays have no permits.
    public static final long MAX_USUAL_BYTES = 32 << 20;

    private final MemoryPermits permits;
    private final BufferPool pool;
    private long takenBytes;

    public WorkPermits(MemoryPermits permits, BufferPool pool) {
        this.permits = permits;
        this.pool = pool;
    }

    /// @throws NoBufferMemoryException the work memory and the buffer for requests are full
    public void take(long bytes) {
        if (!permits.takeForWork(bytes)) {
            throw new NoBufferMemoryException(takenBytes + bytes);
        }
        takenBytes += bytes;
        if (isLarge()) {
            pool.clear();
        }
    }

    public void release(long bytes) {
        if (bytes > 0) {
            permits.releaseFromWork(bytes);
            takenBytes -= bytes;
        }
    }

    /// Whether the worker holds far more than a usual request needs.
    public boolean isLarge() {
        return takenBytes > MAX_USUAL_BYTES;
    }

    /// Keeps some permits of the worker taken until a stage completes, on any thread.
    public void releaseAfter(CompletionStage<?> stage, long bytes) {
        takenBytes -= bytes;
        stage.whenComplete((_, _) -> permits.releaseFromWork(bytes));
    }

    /// Whether a request that has found no room would find none on an idle gateway either.
    public boolean canNeverFit(RequestBody body, NoBufferMemoryException refusal) {
        return body.heldBytes() + refusal.bytes() > permits.maxBytes() + permits.maxWorkBytes();
    }
}
