package io.openwit.cli.bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/// What Linux counts for this process, or for another one. On other systems every number is 0, and there are no threads.
///
/// Source: the manual pages proc_pid_io(5), proc_pid_stat(5) and proc_pid_status(5).
final class LinuxProcess {
    private static final Path SELF = Path.of("/proc/self");

    /// The unit of the times in `stat` is a hundredth of a second.
    private static final long NANOS_PER_TICK = 10_000_000;

    /// Places of the times in `stat`, counted from the field behind the name.
    private static final int USER_TICKS = 11;

    private static final int SYSTEM_TICKS = 12;
    private static final int CHILDREN_SYSTEM_TICKS = 14;

    /// A thread, possibly one that the JVM does not know, such as a worker of DuckDB.
    ///
    /// @param name at most 15 characters
    record LinuxThread(String name, long cpuNanos) {
        /// @param stat the content of the thread's file `stat`: `NUMBER (NAME) STATE …`. The name may contain anything
        static LinuxThread of(String stat) {
            String name = stat.substring(stat.indexOf('(') + 1, stat.lastIndexOf(')'));
            return new LinuxThread(name, sumOfTimes(stat, SYSTEM_TICKS));
        }
    }

    private LinuxProcess() {}

    /// The CPU time of a process, and of the children whose end it has waited for. 0 if the process has ended.
    static long cpuNanos(ProcessHandle process) {
        try {
            return sumOfTimes(Files.readString(directoryOf(process).resolve("stat")), CHILDREN_SYSTEM_TICKS);
        } catch (IOException e) {
            return 0;
        }
    }

    /// Adds the times of a file `stat` from [#USER_TICKS] up to and including this place, in nanoseconds.
    private static long sumOfTimes(String stat, int last) {
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
        return Arrays.stream(fields, USER_TICKS, last + 1).mapToLong(Long::parseLong).sum() * NANOS_PER_TICK;
    }

    /// The most memory that a process has occupied.
    static long peakResidentBytes(ProcessHandle process) {
        return number(directoryOf(process).resolve("status"), "VmHWM:") << 10;
    }

    private static Path directoryOf(ProcessHandle process) {
        return Path.of("/proc", Long.toString(process.pid()));
    }

    /// Bytes that this process has caused to be written to disks.
    static long writtenBytes() {
        return number(SELF.resolve("io"), "write_bytes:");
    }

    /// The memory that this process occupies.
    static long residentBytes() {
        return number(SELF.resolve("status"), "VmRSS:") << 10;
    }

    /// The files and sockets that this process has open.
    static long openFiles() {
        try (Stream<Path> open = Files.list(SELF.resolve("fd"))) {
            return open.count();
        } catch (IOException | UncheckedIOException e) {
            return 0;
        }
    }

    private static long number(Path file, String key) {
        try (Stream<String> lines = Files.lines(file)) {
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
