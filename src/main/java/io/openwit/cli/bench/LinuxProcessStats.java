package io.openwit.cli.bench;

import com.sun.management.ThreadMXBean;
import io.openwit.base.system.OperatingSystem;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/// What Linux counts for this process, or for another one. On other systems every number is 0.
///
/// Source: the manual pages proc_pid_io(5), proc_pid_stat(5) and proc_pid_status(5).
final class LinuxProcessStats {
    /// The unit of the times in `stat` is a hundredth of a second.
    private static final long NANOS_PER_TICK = 10_000_000;

    /// Places of the times in `stat`, counted from the field behind the name.
    private static final int USER_TICKS = 11;

    private static final int CHILDREN_SYSTEM_TICKS = 14;

    private LinuxProcessStats() {}

    /// The CPU time of a process, and of the children whose end it has waited for. 0 if the process has ended.
    static long cpuNanos(ProcessHandle process) {
        String stat = OperatingSystem.CURRENT.kernelText(process.pid() + "/stat");
        return stat.isEmpty() ? 0 : sumOfTimes(stat);
    }

    /// The CPU time of the live threads whose names begin with one of some texts.
    static long cpuNanosOfThreads(ProcessHandle process, List<String> names) throws IOException {
        Path tasks = Path.of("/proc/" + process.pid() + "/task");
        try (Stream<Path> threads = Files.isDirectory(tasks) ? Files.list(tasks) : Stream.empty()) {
            return threads.map(thread -> process.pid() + "/task/" + thread.getFileName())
                    .filter(thread -> names.stream()
                            .anyMatch(OperatingSystem.CURRENT.kernelText(thread + "/comm")::startsWith))
                    .mapToLong(thread -> Long.parseLong(
                            "0" + OperatingSystem.CURRENT.kernelText(thread + "/schedstat").split(" ", -1)[0]))
                    .sum();
        }
    }

    /// Adds the times of a file `stat`, `NUMBER (NAME) STATE …`, in nanoseconds. The name may contain anything.
    static long sumOfTimes(String stat) {
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
        return Arrays.stream(fields, USER_TICKS, CHILDREN_SYSTEM_TICKS + 1).mapToLong(Long::parseLong).sum()
                * NANOS_PER_TICK;
    }

    /// The most memory that a process has occupied.
    static long peakResidentBytes(ProcessHandle process) {
        return number(process.pid() + "/status", "VmHWM:") << 10;
    }

    /// The memory that a process occupies, with each shared page divided among the processes that use it.
    static long proportionalBytes(ProcessHandle process) {
        return number(process.pid() + "/smaps_rollup", "Pss:") << 10;
    }

    /// Bytes that this process has caused to be written to disks.
    static long writtenBytes() {
        return number("self/io", "write_bytes:");
    }

    /// Bytes that the live threads with this name have allocated on the heap, as the JVM counts them.
    static long allocatedBy(String name) {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        return Arrays.stream(threads.getThreadInfo(threads.getAllThreadIds()))
                .filter(thread -> thread != null && thread.getThreadName().equals(name))
                .mapToLong(thread -> threads.getThreadAllocatedBytes(thread.getThreadId()))
                .sum();
    }

    private static long number(String file, String key) {
        return OperatingSystem.CURRENT.kernelText(file).lines().filter(line -> line.startsWith(key))
                .mapToLong(line -> Long.parseLong(line.substring(key.length()).replace("kB", "").strip()))
                .findFirst()
                .orElse(0);
    }
}
