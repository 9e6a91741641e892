package io.openwit.admin.api;

import io.openwit.base.disk.FileDisk;
import io.openwit.base.model.NodeId;
import io.openwit.follower.archive.ArchiveReader;
import io.openwit.follower.metastore.ArchiveExtent;
import io.openwit.follower.metastore.ArchiveTables;
import io.openwit.follower.output.OutputDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// How much the archive of a node holds, for the admin address. Thread-safe.
///
/// @param node this node
/// @param own the archive of this node
/// @param data the data directory of this node
/// @param others the index of another node's archive; empty if this node shares no Postgres
public record ArchiveSizes(
        NodeId node, ArchiveReader own, Path data, Optional<Function<NodeId, ArchiveTables>> others) {
    /// @throws IllegalArgumentException this node cannot know the archive of that one
    Map<String, @Nullable Object> of(NodeId chosen) throws IOException {
        if (chosen.equals(node)) {
            Map<String, @Nullable Object> page = page(chosen, own.exists() ? own.days().size() : 0, own.bytes());
            page.put("outputs_with_gaps", OutputDirectory.withGaps(new FileDisk(), data));
            return page;
        }
        Optional<ArchiveExtent> extent = others
                .orElseThrow(() -> new IllegalArgumentException(node + " knows only its own archive"))
                .apply(chosen)
                .extent();
        return page(chosen, extent.map(ArchiveExtent::days).orElse(0L), extent.map(ArchiveExtent::bytes).orElse(0L));
    }

    private static Map<String, @Nullable Object> page(NodeId chosen, long days, long bytes) {
        Map<String, @Nullable Object> page = new LinkedHashMap<>();
        page.put("node", chosen.value());
        page.put("days", days);
        page.put("bytes", bytes);
        return page;
    }
}
