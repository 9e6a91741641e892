package io.openwit.cli.bench;

import io.openwit.cli.bench.BenchedProcess.CpuTime;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Divides the CPU time of a node among its stages, by the names of its threads. Linux keeps 15 characters of a name,
/// and ends it with a line feed.
final class CpuByStage {
    static final String ALL = "all";

    private static final List<Map.Entry<String, List<String>>> THREADS = List.of(
            Map.entry("HTTP", List.of("http-", "otlp-http")),
            Map.entry("gateway", List.of("gateway-")),
            Map.entry("WAL", List.of("wal-")),
            Map.entry("output", List.of("output:", "grpc-")),
            Map.entry("storage", List.of("handoff", "storage-lander", "storage-stream")),
            Map.entry("archive", List.of("archive\n")),
            Map.entry("metastore", List.of("metastore")),
            Map.entry("collector", List.of("GC Thread", "G1 ", "VM Thread")),
            Map.entry("compiler", List.of("C1 Compiler", "C2 Compiler")));

    private CpuByStage() {}

    /// The time of threads that have ended, or that jobs share, is part of `other`.
    static Map<String, Long> nanos(BenchedProcess process) throws IOException {
        Map<String, Long> nanos = new LinkedHashMap<>();
        for (Map.Entry<String, List<String>> stage : THREADS) {
            nanos.put(stage.getKey(), process.cpuNanosOfThreads(stage.getValue()));
        }
        CpuTime all = process.cpuTime();
        nanos.put("Postgres", all.postgresNanos());
        nanos.put("other", all.nanos() - nanos.values().stream().mapToLong(Long::longValue).sum());
        nanos.put(ALL, all.nanos());
        return nanos;
    }
}
