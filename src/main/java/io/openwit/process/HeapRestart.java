package io.openwit.process;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Gives a node the heap of its memory plan, which only a running JVM can calculate. It also takes the AOT cache away
/// from a node whose plan has no room for it.
///
/// The script `openwit` starts a node with the heap of the default plan, and marks that heap as provisional. If the
/// plan differs, the JVM replaces itself by `execv`. The process keeps its id, its environment and its standard
/// streams, so a supervisor notices nothing.
public final class HeapRestart {
    private static final String PROPERTY = "openwit.heap";

    /// Follows the `-Xmx` flag that it marks.
    static final String MARK = "-D" + PROPERTY + "=provisional";

    /// Follows [#MARK] if the script has an AOT cache.
    private static final String CACHE_FLAG = "-XX:AOTCache=";

    /// SIGHUP, SIGINT and SIGTERM, and two of their dispositions. Source: signal(2), signal(7).
    private static final List<Integer> STOP_SIGNALS = List.of(1, 2, 15);
    private static final long SIG_DFL = 0;
    private static final long SIG_IGN = 1;

    /// Source: fcntl(2).
    private static final int F_SETFD = 2;
    private static final int FD_CLOEXEC = 1;

    /// Within this time, a signal that the JVM has caught begins its shutdown.
    private static final Duration CAUGHT_SIGNAL_TIME = Duration.ofMillis(100);

    private HeapRestart() {}

    public static boolean isProvisional() {
        return System.getProperty(PROPERTY) != null;
    }

    /// Returns only if the JVM fits the plan already. Call this before the process opens a port or takes a lock.
    ///
    /// @param heapFlag such as `-Xmx896m`
    /// @param mayKeepCache whether the plan has room for the AOT cache
    /// @throws CommandException the JVM cannot be started again
    public static void ensure(String heapFlag, boolean mayKeepCache) throws CommandException, InterruptedException {
        String advice = "the JVM cannot start again with the planned heap: set OPENWIT_JAVA_OPTS=" + heapFlag;
        try {
            // This charset keeps each byte of the arguments as it is.
            String line = Files.readString(Path.of("/proc/self/cmdline"), ISO_8859_1);
            List<String> ended = List.of(line.split("\0", -1));
            Optional<List<String>> changed = asPlanned(ended.subList(0, ended.size() - 1), heapFlag, mayKeepCache);
            if (changed.isEmpty()) {
                return;
            }
            leaveSignalsToTheSystem();
            closeJarsAtExecute();
            execute(changed.get());
        } catch (IOException e) {
            throw CommandException.failed(advice, e);
        }
    }

    /// The command with `heapFlag` in place of the provisional heap and its mark; empty if it needs no change.
    static Optional<List<String>> asPlanned(List<String> command, String heapFlag, boolean mayKeepCache) {
        int mark = command.indexOf(MARK);
        if (mark < 1) {
            return Optional.empty();
        }
        boolean dropsCache = !mayKeepCache && command.get(mark + 1).startsWith(CACHE_FLAG);
        if (!dropsCache && command.get(mark - 1).equals(heapFlag)) {
            return Optional.empty();
        }
        List<String> changed = new ArrayList<>(command);
        changed.subList(mark, mark + (dropsCache ? 2 : 1)).clear();
        changed.set(mark - 1, heapFlag);
        return Optional.of(changed);
    }

    /// The JVM handles a signal on threads of its own, which `execv` would end before they end the process.
    @SuppressWarnings("restricted")
    private static void leaveSignalsToTheSystem() throws IOException, InterruptedException {
        Linker linker = Linker.nativeLinker();
        MethodHandle signal = linker.downcallHandle(
                linker.defaultLookup().findOrThrow("signal"), FunctionDescriptor.of(JAVA_LONG, JAVA_INT, JAVA_LONG));
        try {
            for (int number : STOP_SIGNALS) {
                if ((long) signal.invokeExact(number, SIG_DFL) == SIG_IGN) {
                    long _ = (long) signal.invokeExact(number, SIG_IGN);
                }
            }
        } catch (Throwable e) {
            throw new IOException("signal cannot be called", e);
        }
        Thread.sleep(CAUGHT_SIGNAL_TIME);
        try {
            Runtime.getRuntime().removeShutdownHook(Thread.currentThread());
        } catch (IllegalStateException _) {
            // The JVM is shutting down, and ends this thread.
            Thread.currentThread().join();
        }
    }

    /// Java's files would stay open in the next JVM. Other descriptors have to, such as that of `--config /dev/fd/63`.
    @SuppressWarnings("restricted")
    private static void closeJarsAtExecute() throws IOException {
        Linker linker = Linker.nativeLinker();
        MethodHandle fcntl = linker.downcallHandle(
                linker.defaultLookup().findOrThrow("fcntl"),
                FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT),
                Linker.Option.firstVariadicArg(2));
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
            for (Path descriptor : descriptors) {
                if (isOfClasses(descriptor)) {
                    int number = Integer.parseInt(descriptor.toFile().getName());
                    int _ = (int) fcntl.invokeExact(number, F_SETFD, FD_CLOEXEC);
                }
            }
        } catch (Throwable e) {
            throw new IOException("the jars cannot be closed", e);
        }
    }

    private static boolean isOfClasses(Path descriptor) throws IOException {
        try {
            Path file = Files.readSymbolicLink(descriptor);
            return file.toString().endsWith(".jar") || file.endsWith("lib/modules");
        } catch (NoSuchFileException _) {
            return false; // another thread has closed the file
        }
    }

    /// Never returns normally.
    @SuppressWarnings("restricted")
    private static void execute(List<String> command) throws IOException {
        Linker linker = Linker.nativeLinker();
        MethodHandle execv = linker.downcallHandle(
                linker.defaultLookup().findOrThrow("execv"), FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS));
        int result;
        try (Arena arena = Arena.ofConfined()) {
            // The last pointer stays null, and so ends the list.
            MemorySegment arguments = arena.allocate(ADDRESS, command.size() + 1L);
            for (int i = 0; i < command.size(); i++) {
                arguments.setAtIndex(ADDRESS, i, arena.allocateFrom(command.get(i), ISO_8859_1));
            }
            result = (int) execv.invokeExact(arguments.getAtIndex(ADDRESS, 0), arguments);
        } catch (Throwable e) {
            throw new IOException("execv cannot be called", e);
        }
        throw new IOException("execv of " + command.getFirst() + " returned " + result);
    }
}
