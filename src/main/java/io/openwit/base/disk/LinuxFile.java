package io.openwit.base.disk;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;
import java.util.Optional;

/// An open file or directory with its file descriptor, for Linux system calls that Java does not offer. Used by one
/// thread at a time.
final class LinuxFile implements AutoCloseable {
    static final boolean IS_LINUX = System.getProperty("os.name", "").equals("Linux");

    /// O_RDONLY and O_WRONLY, each with O_CLOEXEC.
    static final int READ_ONLY = 0x80000;

    static final int WRITE_ONLY = 0x80001;

    private static final MethodHandle OPEN = call(
            "open", FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT), Linker.Option.firstVariadicArg(2))
            .orElseThrow();
    private static final MethodHandle CLOSE = call("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT)).orElseThrow();

    private static final Optional<MethodHandle> MEMFD_CREATE =
            call("memfd_create", FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT));
    private static final int MFD_CLOEXEC = 1;

    private int number;

    private LinuxFile(int number) {
        this.number = number;
    }

    /// @return empty if the system does not have this function
    @SuppressWarnings("restricted")
    static Optional<MethodHandle> call(String name, FunctionDescriptor types, Linker.Option... options) {
        Linker linker = Linker.nativeLinker();
        return linker.defaultLookup().find(name).map(at -> linker.downcallHandle(at, types, options));
    }

    /// @param access [#READ_ONLY] or [#WRITE_ONLY]
    static LinuxFile open(Path path, int access) throws IOException {
        int number;
        try (Arena arena = Arena.ofConfined()) {
            number = (int) OPEN.invokeExact(arena.allocateFrom(path.toString()), access);
        } catch (Throwable e) {
            throw SystemErrors.unexpected(e);
        }
        if (number < 0) {
            throw new IOException(path + " cannot be opened for a system call");
        }
        return new LinuxFile(number);
    }

    /// Creates an empty file in memory. Source: memfd_create(2).
    static LinuxFile inMemory() throws IOException {
        MethodHandle create = MEMFD_CREATE.orElseThrow(() -> new IOException("this system has no files in memory"));
        int number;
        try (Arena arena = Arena.ofConfined()) {
            number = (int) create.invokeExact(arena.allocateFrom("openwit"), MFD_CLOEXEC);
        } catch (Throwable e) {
            throw SystemErrors.unexpected(e);
        }
        if (number < 0) {
            throw new IOException("a file in memory cannot be created");
        }
        return new LinuxFile(number);
    }

    int number() {
        return number;
    }

    /// Ignores errors: nothing was written through this descriptor.
    @Override
    public void close() {
        int open = number;
        number = -1; // the system may give the same number to another file
        try {
            int _ = (int) CLOSE.invokeExact(open);
        } catch (Throwable e) {
            throw SystemErrors.unexpected(e);
        }
    }
}
