package io.openwit.bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/// What Linux counts for this process. On other systems every number is 0, and there are no threads.
///
/// Source: the manual pages proc_pid_io(5), proc_pid_stat(5) and proc_pid_status(5).
final class LinuxProcess {
    private static final Path SELF = Path.of("/proc/self");

    /// The unit of the times in `stat` is a hundredth of a second.
    private static final long NANOS_PER_TICK = 10_000_000;

    /// Places of the times in `stat`, counted from the field behind the name.
    private static final int USER_TICKS = 11;

    private static final int SYSTEM_TICKS = 12;

    /// A thread, possibly one that the JVM does not know, such as a worker of DuckDB.
    ///
    /// @param name at most 15 characters
    record LinuxThread(String name, long cpuNanos) {
        /// @param stat the content of the thread's file `stat`: `NUMBER (NAME) STATE …`. The name may contain anything
        static LinuxThread of(String stat) {
            int end = stat.lastIndexOf(')');
            String[] fields = stat.substring(end + 2).split(" ");
            long ticks = Long.parseLong(fields[USER_TICKS]) + Long.parseLong(fields[SYSTEM_TICKS]);
            return new LinuxThread(stat.substring(stat.indexOf('(') + 1, end), ticks * NANOS_PER_TICK);
        }
    }

    private LinuxProcess() {}

    /// Bytes that this process has caused to be written to disks.
    static long writtenBytes() {
        return number("io", "write_bytes:");
    }

    /// The memory that this process occupies.
    static long residentBytes() {
        return number("status", "VmRSS:") << 10;
    }

    /// The files and sockets that this process has open.
    static long openFiles() {
        try (Stream<Path> open = Files.list(SELF.resolve("fd"))) {
            return open.count();
        } catch (IOException | UncheckedIOException e) {
            return 0;
        }
    }

    private static long number(String file, String key) {
        try (Stream<String> lines = Files.lines(SELF.resolve(file))) {
            return lines.filter(line -> line.startsWith(key))
                    .mapToLong(line -> Long.parseLong(line.substring(key.length()).replace("kB", "").strip()))
                    .findFirst()
                    .orElse(0);
        } catch (IOException | UncheckedIOException e) {
            return 0;
        }
    }

    /// The live threads by their number, without the calling one.
    static Map<String, LinuxThread> otherThreads() {
        Map<String, LinuxThread> threads = new HashMap<>();
        try (Stream<Path> tasks = Files.list(SELF.resolve("task"))) {
            for (Path task : tasks.toList()) {
                try {
                    threads.put(task.getFileName().toString(), LinuxThread.of(Files.readString(task.resolve("stat"))));
                } catch (IOException e) {
                    // The thread has just ended.
                    continue;
                }
            }
            threads.remove(Files.readSymbolicLink(Path.of("/proc/thread-self")).getFileName().toString());
        } catch (IOException | UncheckedIOException e) {
            return Map.of();
        }
        return threads;
    }
}
