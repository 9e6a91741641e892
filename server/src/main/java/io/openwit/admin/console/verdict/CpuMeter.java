package io.openwit.admin.console.verdict;

import io.openwit.admin.console.verdict.TuningFigures.Cpu;
import io.openwit.system.OperatingSystem;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;

/// Measures how long the threads of this process run, and how long they wait for a core. Not thread-safe.
///
/// Source: Linux, `Documentation/scheduler/sched-stats.rst`. Other systems give [Cpu#UNKNOWN].
///
/// Design note: the wait for a core shows both a container's CPU limit and a busy neighbour, which the node's CPU time
/// does not.
final class CpuMeter {
    /// The oldest is first.
    private final Deque<Reading> readings = new ArrayDeque<>();

    private record Times(long runningNanos, long waitingNanos) {}

    /// @param threads by their ids
    private record Reading(long nanos, Map<String, Times> threads) {}

    /// @param isNeeded a reading opens a file for each thread, which a node that keeps up saves
    Cpu read(long nanos, boolean isNeeded) {
        if (!isNeeded) {
            readings.clear();
            return Cpu.UNKNOWN;
        }
        if (readings.size() > FlowFiguresReader.WINDOW) {
            readings.removeFirst();
        }
        readings.addLast(new Reading(nanos, threads()));
        Reading first = readings.getFirst();
        double running = 0;
        double waiting = 0;
        for (Map.Entry<String, Times> thread : readings.getLast().threads.entrySet()) {
            Times before = first.threads.getOrDefault(thread.getKey(), thread.getValue());
            running += thread.getValue().runningNanos - before.runningNanos;
            waiting += thread.getValue().waitingNanos - before.waitingNanos;
        }
        long window = nanos - first.nanos;
        return window == 0 ? Cpu.UNKNOWN : new Cpu(running / window, waiting / window);
    }

    private static Map<String, Times> threads() {
        Map<String, Times> threads = new HashMap<>();
        for (String id : OperatingSystem.CURRENT.threadIds()) {
            String[] fields = OperatingSystem.CURRENT.kernelText("self/task/" + id + "/schedstat").split(" ", -1);
            if (fields.length > 2) {
                threads.put(id, new Times(Long.parseLong(fields[0]), Long.parseLong(fields[1])));
            }
        }
        return threads;
    }
}
