package io.openwit.base.disk;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.FunctionDescriptor;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;
import java.util.Optional;
import java.util.logging.Logger;

/// Frees the cached pages of a file. Source: posix_fadvise(2).
final class LinuxPageCache {
    private static final Logger LOG = Logger.getLogger(LinuxPageCache.class.getName());

    private static final Optional<MethodHandle> ADVISE = LinuxFile.IS_LINUX
            ? LinuxFile.call("posix_fadvise", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT))
            : Optional.empty();

    private static final int POSIX_FADV_DONTNEED = 4;
    private static final long PAGE_BYTES = 4096;

    private LinuxPageCache() {}

    /// Frees the whole pages before `end`. The page that holds `end` stays, because the next append would have to read
    /// it from the disk. Best effort.
    static void free(Path path, long end) {
        long bytes = end & -PAGE_BYTES;
        if (ADVISE.isEmpty() || bytes == 0) {
            return;
        }
        try (LinuxFile file = LinuxFile.open(path, LinuxFile.READ_ONLY)) {
            int error = (int) ADVISE.get().invokeExact(file.number(), 0L, bytes, POSIX_FADV_DONTNEED);
            if (error != 0) {
                throw new IOException(SystemErrors.text(error));
            }
        } catch (IOException e) {
            LOG.fine("file stays in the page cache: file=" + path + " reason=" + e.getMessage());
        } catch (Throwable e) {
            throw SystemErrors.unexpected(e);
        }
    }
}
