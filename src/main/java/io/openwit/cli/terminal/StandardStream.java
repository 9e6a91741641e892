package io.openwit.cli.terminal;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import io.openwit.base.disk.Libc;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/// Asks the system about standard output and standard error. Java's console tells only whether input and output are
/// both a terminal, and a stream notices a closed pipe only when it writes.
public enum StandardStream {
    OUTPUT(1),
    ERROR(2);

    /// `struct pollfd` has the descriptor, the wanted events, and the events that have occurred.
    private static final int POLLFD_BYTES = 8;
    private static final int REVENTS_AT = 6;
    private static final int POLLERR_OR_POLLHUP = 0x8 | 0x10;

    private final int descriptor;

    StandardStream(int descriptor) {
        this.descriptor = descriptor;
    }

    public boolean isTerminal() {
        return (int) Libc.ISATTY.call(descriptor) == 1;
    }

    /// Whether the reader of the pipe, or the terminal, has gone.
    public boolean isClosed() {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment pollfd = arena.allocate(POLLFD_BYTES, Integer.BYTES);
            pollfd.set(JAVA_INT, 0, descriptor);
            return (int) Libc.POLL.call(pollfd, 1L, 0) == 1
                    && (pollfd.get(JAVA_SHORT, REVENTS_AT) & POLLERR_OR_POLLHUP) != 0;
        }
    }
}
