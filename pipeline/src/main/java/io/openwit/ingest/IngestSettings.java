package io.openwit.ingest;

import static io.openwit.keys.ConfigValueType.BOOLEAN;
import static io.openwit.keys.ConfigValueType.GIB;
import static io.openwit.keys.ConfigValueType.MIB;
import static io.openwit.keys.ConfigValueType.TIB;
import static io.openwit.keys.ConfigValueType.integer;
import static io.openwit.keys.ConfigValueType.optional;
import static io.openwit.keys.ConfigValueType.size;
import static io.openwit.objects.ObjectStoreSettings.OBJECT_URL;

import io.openwit.keys.Config;
import io.openwit.keys.ConfigKey;
import io.openwit.keys.ConfigKeySection;
import io.openwit.keys.NodeSettings;
import io.openwit.model.TenantId;
import io.openwit.objects.ObjectUrl;
import io.openwit.process.DataDirectory;
import io.openwit.wal.WalConfig;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;

/// The keys for the dedup windows and the short-term WAL.
public final class IngestSettings {
    public static final ConfigKeySection DEDUP = new ConfigKeySection();

    public static final ConfigKey<Boolean> DEDUP_ENABLED = DEDUP.key(
            "processing.dedup_enabled", BOOLEAN, true, "whether duplicate rows and requests are dropped");
    public static final ConfigKey<Integer> DEDUP_WINDOW_SECONDS = DEDUP.key(
            "processing.dedup_window_seconds", integer(1, 86_400), 300,
            "seconds for which a row's fingerprint is remembered; time while the node is stopped does not count; an"
                    + " equal request is still dropped within processing.dedup.request_window_seconds");
    public static final ConfigKey<Optional<Integer>> DEDUP_MAX_ENTRIES = DEDUP.key(
            "processing.dedup.max_entries", optional(integer(1024, 1 << 28)), Optional.empty(),
            "maximum row fingerprints; beyond it the oldest are evicted early, and counted; by default as many as fit"
                    + " into memory.max_memory_gb, up to 8,388,608");
    public static final ConfigKey<Optional<Integer>> DEDUP_MAX_REQUESTS = DEDUP.key(
            "processing.dedup.max_requests", optional(integer(1024, 1 << 28)), Optional.empty(),
            "maximum request fingerprints; through a gateway or in a cluster, a request takes up to one for each"
                    + " resource; by default half as many as for rows");
    public static final ConfigKey<Integer> DEDUP_REQUEST_WINDOW_SECONDS = DEDUP.key(
            "processing.dedup.request_window_seconds", integer(1, 604_800), 3600,
            "seconds for which a request's fingerprint is remembered; time while the node is stopped does not count");
    public static final ConfigKey<Boolean> DEDUP_TENANTS = DEDUP.key(
            "processing.dedup.tenants.<tenant>.enabled", BOOLEAN, true,
            "overrides processing.dedup_enabled for single tenants, such as {acme: {enabled: false}}");

    public static final ConfigKeySection WAL = new ConfigKeySection();

    public static final ConfigKey<Boolean> WAL_SYNC = WAL.key(
            "processing.wal.sync_on_write", BOOLEAN, true,
            "whether rows are synced to disk before the answer; with false, a power cut loses acknowledged rows");
    public static final ConfigKey<Optional<ObjectUrl>> WAL_COPY_URL = WAL.key(
            "processing.wal.copy.url", optional(OBJECT_URL), Optional.empty(),
            "s3://BUCKET/PATH or file:///PATH; if set, the node copies its WAL there before it acknowledges rows");
    public static final ConfigKey<Integer> WAL_COPY_KEEP_SECONDS = WAL.key(
            "processing.wal.copy.keep_seconds", integer(1, 86_400), 600,
            "how long the copy keeps a batch after storage and all outputs have acknowledged it");
    public static final ConfigKey<Long> WAL_SEGMENT_BYTES = WAL.key(
            "processing.wal.segment_bytes", size(4 * MIB, GIB), 128 * MIB,
            "bytes of one file of a busy WAL; a multiple of 4096, and at least twice ingestion.batching.batch_bytes");
    public static final ConfigKey<Optional<Long>> WAL_MAX_BYTES = WAL.key(
            "processing.wal.max_bytes", optional(size(12 * MIB, 1024 * TIB)), Optional.empty(),
            "largest size of the WAL, at least three times processing.wal.segment_bytes; requests are throttled when it"
                    + " is full; by default half of the volume, also after the volume has grown");
    public static final ConfigKey<Optional<Long>> WAL_RESERVE_BYTES = WAL.key(
            "processing.wal.reserve_bytes", optional(size(0, TIB)), Optional.empty(),
            "bytes of the volume that must stay free; requests are throttled when less is free; by default two"
                    + " segments and the largest group of batches that is written at once");

    /// Limits the bytes of batches that wait for the WAL writer. Further requests are throttled, which keeps the
    /// latency flat.
    private static final long MAX_QUEUE_BYTES = 32L << 20;

    /// Room for the largest group of batches. The default reserve of the volume is this and two segments.
    private static final long LARGEST_GROUP_BYTES = 64L << 20;

    private static final int MIN_SEGMENTS = 4;

    private IngestSettings() {}

    /// The bytes of the volume that the WAL keeps free.
    public static long reserveBytes(Config config) {
        long segment = config.get(WAL_SEGMENT_BYTES);
        return config.get(WAL_RESERVE_BYTES).orElse(2 * segment + Math.min(segment, LARGEST_GROUP_BYTES));
    }

    public static IngestConfig read(
            Config config, DataDirectory directory, int maxRows, int maxRequests, long tailBytes) {
        LongSupplier volume = directory.volumeBytes("wal");
        long segment = config.get(WAL_SEGMENT_BYTES);
        Map<TenantId, Boolean> dedupOfTenant = new HashMap<>();
        config.all(DEDUP_TENANTS)
                .forEach((tenant, enabled) -> dedupOfTenant.put(new TenantId(tenant), enabled));
        Duration rowWindow = Duration.ofSeconds(config.get(DEDUP_WINDOW_SECONDS));
        Duration requestWindow = Duration.ofSeconds(config.get(DEDUP_REQUEST_WINDOW_SECONDS));
        WalConfig ofWal = new WalConfig(
                directory.resolve("wal"),
                config.get(NodeSettings.NODE_ID_KEY),
                segment,
                config.get(WAL_MAX_BYTES).map(WalConfig.Limit::configured).orElse(new WalConfig.Limit(
                        () -> Math.max(MIN_SEGMENTS * segment, volume.getAsLong() / 2), "it grows with the volume")),
                reserveBytes(config),
                config.get(WAL_SYNC),
                rowWindow.compareTo(requestWindow) > 0 ? rowWindow : requestWindow,
                tailBytes);
        return new IngestConfig(
                ofWal,
                config.get(DEDUP_ENABLED),
                dedupOfTenant,
                rowWindow,
                maxRows,
                requestWindow,
                maxRequests,
                MAX_QUEUE_BYTES);
    }
}
