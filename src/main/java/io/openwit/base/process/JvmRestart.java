package io.openwit.base.process;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.openwit.base.disk.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.Charset;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/// Replaces this JVM by one with other flags, by `execv`. The process keeps its id, its environment and its standard
/// streams, so a supervisor notices nothing.
///
/// Each method takes the message with which the command ends if the restart fails.
final class JvmRestart {
    /// The options of the launcher that follow the flags of the JVM.
    private static final List<String> AFTER_FLAGS = List.of("-jar", "-cp", "-classpath", "--class-path");

    /// SIGHUP, SIGINT and SIGTERM, and two of their dispositions. Source: signal(2), signal(7).
    private static final List<Integer> STOP_SIGNALS = List.of(1, 2, 15);
    private static final long SIG_DFL = 0;
    private static final long SIG_IGN = 1;

    /// Source: fcntl(2).
    private static final int F_SETFD = 2;
    private static final int FD_CLOEXEC = 1;

    /// Within this time, a signal that the JVM has caught begins its shutdown.
    private static final Duration CAUGHT_SIGNAL_TIME = Duration.ofMillis(100);

    private JvmRestart() {}

    /// The command line of this JVM, with one character for each byte.
    static List<String> command(String advice) throws CommandException {
        try {
            List<String> ended = List.of(Files.readString(Path.of("/proc/self/cmdline"), ISO_8859_1).split("\0", -1));
            return ended.subList(0, ended.size() - 1);
        } catch (IOException e) {
            throw CommandException.failed(advice, e);
        }
    }

    /// Starts again with further flags, which override the earlier ones. Never returns normally.
    static void withFlags(List<String> flags, String advice) throws CommandException, InterruptedException {
        List<String> command = new ArrayList<>(command(advice));
        int end = IntStream.range(1, command.size())
                .filter(i -> AFTER_FLAGS.contains(command.get(i)))
                .findFirst()
                .orElse(1);
        Charset ofPaths = Charset.forName(System.getProperty("sun.jnu.encoding"));
        command.addAll(end, flags.stream().map(flag -> new String(flag.getBytes(ofPaths), ISO_8859_1)).toList());
        as(command, advice);
    }

    /// Never returns normally.
    ///
    /// @param command in the form of [#command]
    static void as(List<String> command, String advice) throws CommandException, InterruptedException {
        try {
            leaveSignalsToTheSystem();
            closeJarsAtExecute();
            execute(command);
        } catch (IOException e) {
            throw CommandException.failed(advice, e);
        }
    }

    /// The JVM handles a signal on threads of its own, which `execv` would end before they end the process.
    private static void leaveSignalsToTheSystem() throws InterruptedException {
        for (int number : STOP_SIGNALS) {
            if ((long) Libc.SIGNAL.call(number, SIG_DFL) == SIG_IGN) {
                Libc.SIGNAL.call(number, SIG_IGN);
            }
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
    private static void closeJarsAtExecute() throws IOException {
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
            for (Path descriptor : descriptors) {
                if (isOfClasses(descriptor)) {
                    int number = Integer.parseInt(descriptor.toFile().getName());
                    Libc.FCNTL.call(number, F_SETFD, FD_CLOEXEC);
                }
            }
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
    private static void execute(List<String> command) throws IOException {
        int result;
        try (Arena arena = Arena.ofConfined()) {
            // The last pointer stays null, and so ends the list.
            MemorySegment arguments = arena.allocate(ADDRESS, command.size() + 1L);
            for (int i = 0; i < command.size(); i++) {
                arguments.setAtIndex(ADDRESS, i, arena.allocateFrom(command.get(i), ISO_8859_1));
            }
            result = (int) Libc.EXECV.call(arena.allocateFrom(launcher()), arguments);
        }
        throw new IOException("execv of " + command.getFirst() + " returned " + result);
    }

    /// The first word of the command may be a name that only the `PATH` resolves.
    private static String launcher() {
        return Path.of(System.getProperty("java.home"), "bin", "java").toString();
    }
}
