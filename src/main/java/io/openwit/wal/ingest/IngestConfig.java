package io.openwit.wal.ingest;

import io.openwit.base.model.NodeId;
import io.openwit.base.model.TenantId;
import io.openwit.wal.TailCache;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/// Configuration of an ingest node.
///
/// @param dataDir the node's data directory; the WAL is in its folder `wal`
/// @param segmentBytes size of one segment file of the WAL
/// @param maxBytes size of all segment files together, at least two segments
/// @param reserveBytes bytes that stay free on the volume
/// @param syncOnWrite `false` acknowledges batches before they are forced to the disk
/// @param dedup whether duplicates are dropped
/// @param dedupOfTenant overrides `dedup` for single tenants
/// @param rowWindow how long a single row is recognised as a duplicate
/// @param maxRows capacity of the window for rows, in fingerprints
/// @param partWindow how long a whole request is recognised as a duplicate
/// @param maxParts capacity of the window for requests, in fingerprints
/// @param maxQueueBytes bytes of all batches without an answer; further batches are throttled
/// @param tailBytes memory for the latest groups of the WAL
public record IngestConfig(
        Path dataDir,
        NodeId node,
        long segmentBytes,
        long maxBytes,
        long reserveBytes,
        boolean syncOnWrite,
        boolean dedup,
        Map<TenantId, Boolean> dedupOfTenant,
        Duration rowWindow,
        int maxRows,
        Duration partWindow,
        int maxParts,
        long maxQueueBytes,
        long tailBytes) {
    /// The most memory that the tail of the WAL can use well.
    public static final long MAX_TAIL_BYTES = TailCache.MAX_BYTES;

    /// The tail uses its memory in pieces of this size.
    public static final long TAIL_STEP_BYTES = TailCache.CHUNK_BYTES;

    public IngestConfig {
        dedupOfTenant = Map.copyOf(dedupOfTenant);
        if (maxQueueBytes < 1) {
            throw new IllegalArgumentException("the queue needs room for at least 1 byte: " + maxQueueBytes);
        }
    }

    /// The directory of the WAL.
    public Path walDirectory() {
        return dataDir.resolve("wal");
    }

    boolean dedups(TenantId tenant) {
        return dedupOfTenant.isEmpty() ? dedup : dedupOfTenant.getOrDefault(tenant, dedup);
    }

    /// Whether duplicates of every tenant are dropped.
    boolean dedupsAll() {
        return dedup && !dedupOfTenant.containsValue(false);
    }

    /// Whether duplicates of any tenant are dropped.
    boolean dedupsAny() {
        return dedup || dedupOfTenant.containsValue(true);
    }

    Duration longestWindow() {
        return rowWindow.compareTo(partWindow) > 0 ? rowWindow : partWindow;
    }
}
