package io.openwit.storage.receive;

import java.lang.foreign.Arena;
import org.apache.arrow.memory.AllocationManager;
import org.apache.arrow.memory.ArrowBuf;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;

/// Memory for decompressing one batch. Closing it frees all of the memory.
///
/// Arrow's reader leaks buffers when it fails halfway through a batch. With an ordinary allocator, malformed batches
/// would use up all memory.
final class BatchDecompressionAllocator implements AutoCloseable {
    private static final long ALIGNMENT = 64;

    private final Arena arena = Arena.ofShared();
    private final BufferAllocator allocator;

    /// @param empty a buffer without bytes
    /// @param maxBytes limit of allocated memory; above it Arrow throws an OutOfMemoryException
    BatchDecompressionAllocator(ArrowBuf empty, long maxBytes) {
        allocator = new RootAllocator(RootAllocator.configBuilder()
                .allocationManagerFactory(new AllocationManager.Factory() {
                    @Override
                    public AllocationManager create(BufferAllocator accounting, long size) {
                        return new InArena(accounting, size);
                    }

                    @Override
                    public ArrowBuf empty() {
                        return empty;
                    }
                })
                .maxAllocation(maxBytes)
                .build());
    }

    BufferAllocator allocator() {
        return allocator;
    }

    @Override
    public void close() {
        // The allocator is not closed, because it would report the buffers that the arena frees here as leaks.
        arena.close();
    }

    /// An allocation in the arena. It is freed together with the arena.
    private final class InArena extends AllocationManager {
        private final long address;
        private final long size;

        InArena(BufferAllocator accounting, long size) {
            super(accounting);
            this.address = arena.allocate(size, ALIGNMENT).address();
            this.size = size;
        }

        @Override
        public long getSize() {
            return size;
        }

        @Override
        protected long memoryAddress() {
            return address;
        }

        @Override
        protected void release0() {}
    }
}
