package io.openwit.cli.bench;

import io.openwit.cli.bench.LinuxProcess.LinuxThread;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The CPU time of this process by kind of thread, since this object was made. Not thread-safe.
///
/// Threads end while they are measured, so [#look] should be called often. What a thread uses between the last look and
/// its end does not count.
final class ThreadShares {
    /// A kind of thread, with the beginnings of the threads' names.
    enum ThreadKind {
        LOAD("load", SustainedBench.LOAD_THREAD, "HttpClient-"),
        GATEWAY("gateway and doors", "gateway-", "otlp-"),
        WAL("WAL and archive", "wal-", "archive"),
        HANDOFF("handoff over Flight", "handoff", "grpc-"),

        /// DuckDB's own threads have the name of the process.
        STORAGE("storage", "storage-", "lake-", "java"),

        /// Deliveries of batches, and the streams that storage receives.
        VIRTUAL_THREADS("virtual threads of all parts", "ForkJoinPool-"),
        JVM("compiler and garbage collector", "C1 ", "C2 ", "G1 ", "GC ", "VM ");

        private final String label;
        private final List<String> names;

        ThreadKind(String label, String... names) {
            this.label = label;
            this.names = List.of(names);
        }

        String label() {
            return label;
        }

        private boolean has(LinuxThread thread) {
            return names.stream().anyMatch(thread.name()::startsWith);
        }
    }

    private final Map<String, LinuxThread> before = LinuxProcess.otherThreads();
    private final Map<String, LinuxThread> last = new HashMap<>(before);

    void look() {
        last.putAll(LinuxProcess.otherThreads());
    }

    /// CPU time by kind, up to the last look. Threads that belong to no kind are left out.
    Map<ThreadKind, Long> nanos() {
        Map<ThreadKind, Long> nanos = new EnumMap<>(ThreadKind.class);
        last.forEach((number, thread) -> {
            LinuxThread earlier = before.get(number);
            long used = thread.cpuNanos() - (earlier == null ? 0 : earlier.cpuNanos());
            for (ThreadKind kind : ThreadKind.values()) {
                if (kind.has(thread)) {
                    nanos.merge(kind, used, Long::sum);
                }
            }
        });
        return nanos;
    }
}
