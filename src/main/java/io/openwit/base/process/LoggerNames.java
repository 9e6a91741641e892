package io.openwit.base.process;

import java.util.Map;
import java.util.logging.LogRecord;

/// Names the logger of a record in the log. Operators filter by these names, so a class keeps the one under which it
/// was released.
final class LoggerNames {
    private static final String BASE = "io.openwit.";

    /// Packages with their names in the log. The longest match counts.
    private static final Map<String, String> RELEASED = Map.ofEntries(
            Map.entry("source.kafka.client", "source.kafka"),
            Map.entry("bulk", "wire.bulk"),
            Map.entry("ingest", "wal.ingest"),
            Map.entry("wal.follower", "follower"),
            Map.entry("archive", "follower.archive"),
            Map.entry("archive.service", "follower.archive.run"),
            Map.entry("handoff", "follower.handoff"),
            Map.entry("handoff.deadletter", "follower.deadletter"),
            Map.entry("handoff.resend", "follower.resend"),
            Map.entry("handoff.sent", "follower.sent"),
            Map.entry("handoff.service", "follower.output"),
            Map.entry("metastore", "follower.metastore"),
            Map.entry("cluster.routing", "cluster"),
            Map.entry("feature", "follower"),
            Map.entry("feature.otlp", "follower.handoff.otlp"),
            Map.entry("feature.sampling", "follower.traces"),
            Map.entry("feature.walcopy", "follower.copy"));

    private LoggerNames() {}

    /// The name without OpenWit's base package. Names of other packages are cut to their last two parts.
    static String of(LogRecord record) {
        String full = String.valueOf(record.getLoggerName());
        if (!full.startsWith(BASE)) {
            return full.substring(full.lastIndexOf('.', full.lastIndexOf('.') - 1) + 1);
        }
        String name = full.substring(BASE.length());
        for (int end = name.lastIndexOf('.'); end > 0; end = name.lastIndexOf('.', end - 1)) {
            if (RELEASED.get(name.substring(0, end)) instanceof String released) {
                return released + name.substring(end);
            }
        }
        return name;
    }
}
