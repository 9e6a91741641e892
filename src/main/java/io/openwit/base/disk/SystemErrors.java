package io.openwit.base.disk;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;

/// Texts of system errors, in the language of the process.
final class SystemErrors {
    private static final int LONGEST_TEXT = 1024;
    private static final MethodHandle STRERROR =
            LinuxFile.call("strerror", FunctionDescriptor.of(ADDRESS, JAVA_INT)).orElseThrow();

    private SystemErrors() {}

    @SuppressWarnings("restricted")
    static String text(int errno) {
        try {
            return ((MemorySegment) STRERROR.invokeExact(errno)).reinterpret(LONGEST_TEXT).getString(0);
        } catch (Throwable e) {
            throw unexpected(e);
        }
    }

    static Error unexpected(Throwable e) {
        return e instanceof Error error ? error : new AssertionError("a call without a callback does not throw", e);
    }
}
