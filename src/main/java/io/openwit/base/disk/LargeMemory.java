package io.openwit.base.disk;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// Zeroed memory off the heap. Linux is asked for pages of 2 MiB: with small pages, the address translation of a random
/// access costs more than the access itself, and a write past the page cache has to pin each page. There, memory that
/// is never touched takes no room. Not thread-safe.
public final class LargeMemory implements AutoCloseable {
    private static final long PAGE_BYTES = 2L << 20;
    private static final int READ_AND_WRITE = 1 | 2;
    private static final int PRIVATE_AND_ANONYMOUS = 0x02 | 0x20;
    private static final int MADV_HUGEPAGE = 14;

    private final long mapped;
    private final long mappedBytes;
    private final long address;

    /// Null if the memory was mapped by `mmap`.
    private final @Nullable Arena arena;

    /// @throws OutOfMemoryError the system has no memory left
    @SuppressWarnings("MustBeClosedChecker") // close() closes it
    public LargeMemory(long bytes) {
        if (!Libc.MMAP.isThere() || bytes < PAGE_BYTES) {
            arena = Arena.ofShared();
            mapped = 0;
            mappedBytes = 0;
            address = arena.allocate(bytes, DiskFile.BLOCK_BYTES).address();
            return;
        }
        arena = null;
        mappedBytes = bytes + PAGE_BYTES; // one page more, to align the address
        mapped = (long) Libc.MMAP.call(0L, mappedBytes, READ_AND_WRITE, PRIVATE_AND_ANONYMOUS, -1, 0L);
        if (mapped == -1) {
            throw new OutOfMemoryError("cannot allocate " + mappedBytes + " bytes off the heap");
        }
        address = mapped + PAGE_BYTES - 1 & -PAGE_BYTES;
        // If the system ignores the advice, pages are small and access is slower.
        Libc.MADVISE.call(address, bytes, MADV_HUGEPAGE);
    }

    /// Memory that is freed when neither the buffer nor a view of it is reachable. The garbage collector does not know
    /// its size, so this suits only buffers that are allocated once and then reused.
    @SuppressWarnings("restricted")
    public static ByteBuffer buffer(int bytes) {
        LargeMemory memory = new LargeMemory(bytes);
        return MemorySegment.ofAddress(memory.address)
                .reinterpret(bytes, Arena.ofAuto(), _ -> memory.close())
                .asByteBuffer();
    }

    /// A multiple of [DiskFile#BLOCK_BYTES].
    public long address() {
        return address;
    }

    @Override
    public void close() {
        if (arena != null) {
            arena.close();
            return;
        }
        Libc.MUNMAP.call(mapped, mappedBytes);
    }
}
