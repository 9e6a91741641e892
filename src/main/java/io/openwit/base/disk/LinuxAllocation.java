package io.openwit.base.disk;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.FunctionDescriptor;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;
import java.util.Optional;

/// Reserves disk space for a file with one system call, `posix_fallocate`.
final class LinuxAllocation {
    private static final Optional<MethodHandle> ALLOCATE = LinuxFile.IS_LINUX
            ? LinuxFile.call("posix_fallocate", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG))
            : Optional.empty();

    private LinuxAllocation() {}

    static boolean isThere() {
        return ALLOCATE.isPresent();
    }

    /// @param path an empty file
    /// @throws IOException there is not enough space, or the file system cannot reserve any
    static void allocate(Path path, long bytes) throws IOException {
        int error;
        try (LinuxFile file = LinuxFile.open(path, LinuxFile.WRITE_ONLY)) {
            error = (int) ALLOCATE.orElseThrow().invokeExact(file.number(), 0L, bytes);
        } catch (IOException e) {
            throw e;
        } catch (Throwable e) {
            throw SystemErrors.unexpected(e);
        }
        if (error != 0) {
            throw new IOException("cannot reserve " + bytes + " bytes for " + path + ": " + SystemErrors.text(error));
        }
    }
}
