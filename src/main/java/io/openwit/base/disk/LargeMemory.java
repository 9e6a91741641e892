package io.openwit.base.disk;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Zeroed memory off the heap. Linux is asked for pages of 2 MiB: with small pages, the address translation of a random
/// access costs more than the access itself, and a write past the page cache has to pin each page. There, memory that
/// is never touched takes no room. Not thread-safe.
public final class LargeMemory implements AutoCloseable {
    private static final long PAGE_BYTES = 2L << 20;
    private static final int READ_AND_WRITE = 1 | 2;
    private static final int PRIVATE_AND_ANONYMOUS = 0x02 | 0x20;
    private static final int MADV_HUGEPAGE = 14;

    private static final Optional<Pages> PAGES =
            System.getProperty("os.name", "").equals("Linux") ? Pages.find() : Optional.empty();

    private final long mapped;
    private final long mappedBytes;
    private final long address;

    /// Null if the memory was mapped by [#PAGES].
    private final @Nullable Arena arena;

    /// The system calls.
    private record Pages(MethodHandle map, MethodHandle advise, MethodHandle unmap) {
        static Optional<Pages> find() {
            Optional<MethodHandle> map = call("mmap", FunctionDescriptor.of(
                    JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_INT, JAVA_INT, JAVA_INT, JAVA_LONG));
            Optional<MethodHandle> advise =
                    call("madvise", FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT));
            Optional<MethodHandle> unmap = call("munmap", FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG));
            return map.isPresent() && advise.isPresent() && unmap.isPresent()
                    ? Optional.of(new Pages(map.get(), advise.get(), unmap.get()))
                    : Optional.empty();
        }

        @SuppressWarnings("restricted")
        private static Optional<MethodHandle> call(String name, FunctionDescriptor types) {
            Linker linker = Linker.nativeLinker();
            return linker.defaultLookup().find(name).map(at -> linker.downcallHandle(at, types));
        }
    }

    /// @throws OutOfMemoryError the system has no memory left
    @SuppressWarnings("MustBeClosedChecker") // close() closes it
    public LargeMemory(long bytes) {
        if (PAGES.isEmpty() || bytes < PAGE_BYTES) {
            arena = Arena.ofShared();
            mapped = 0;
            mappedBytes = 0;
            address = arena.allocate(bytes, DiskFile.BLOCK_BYTES).address();
            return;
        }
        arena = null;
        mappedBytes = bytes + PAGE_BYTES; // one page more, to align the address
        try {
            mapped = (long) PAGES.get().map.invokeExact(0L, mappedBytes, READ_AND_WRITE, PRIVATE_AND_ANONYMOUS, -1, 0L);
            if (mapped == -1) {
                throw new OutOfMemoryError("cannot allocate " + mappedBytes + " bytes off the heap");
            }
            address = mapped + PAGE_BYTES - 1 & -PAGE_BYTES;
            // If the system ignores the advice, pages are small and access is slower.
            int _ = (int) PAGES.get().advise.invokeExact(address, bytes, MADV_HUGEPAGE);
        } catch (Throwable e) {
            throw failed(e);
        }
    }

    private static Error failed(Throwable e) {
        return e instanceof Error error ? error : new AssertionError("a call without a callback does not throw", e);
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
        try {
            int _ = (int) PAGES.orElseThrow().unmap.invokeExact(mapped, mappedBytes);
        } catch (Throwable e) {
            throw failed(e);
        }
    }
}
