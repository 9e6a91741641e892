package io.openwit.cli.bench;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// The stages of a node, each with the beginnings of the names of its threads.
enum CpuByStage {
    CLIENTS("HTTP and gRPC", true, "otlp-http", "otlp-grpc"),
    GATEWAY("gateway", true, "gateway-"),
    WAL("WAL", false, "wal-"),
    /// Includes the gRPC client of the handoff.
    OUTPUT("output", false, "output", "grpc-"),
    STORAGE("handoff and storage", false, "handoff", "storage-"),
    POOL("backlog pool", true, "backlog-"),
    ARCHIVE("archive", false, "archive"),
    METASTORE("metastore", false, "metastore"),
    COLLECTOR("garbage collector", true, "GC Thread", "G1 ", "VM Thread"),
    COMPILER("compiler", true, "C1 Compiler", "C2 Compiler");

    private final String label;

    /// Whether a larger machine gives the stage more threads.
    private final boolean multiplies;

    private final List<String> prefixes;

    CpuByStage(String label, boolean multiplies, String... prefixes) {
        this.label = label;
        this.multiplies = multiplies;
        this.prefixes = List.of(prefixes);
    }

    /// Whether a larger machine leaves the work of this thread on one core. True for a thread of no stage.
    static boolean isSingle(String thread) {
        return Stream.of(values()).noneMatch(stage -> stage.multiplies && stage.has(thread));
    }

    String label() {
        return label;
    }

    /// Adds the times of this stage's threads.
    double sum(Map<String, Double> byThread) {
        return byThread.entrySet().stream().filter(each -> has(each.getKey())).mapToDouble(Map.Entry::getValue).sum();
    }

    private boolean has(String thread) {
        return prefixes.stream().anyMatch(thread::startsWith);
    }
}
