package io.openwit.config;

import io.openwit.handoff.HandoffSettings;
import io.openwit.keys.Config;
import io.openwit.keys.ConfigKey;
import io.openwit.keys.ConfigValues;
import java.util.List;
import java.util.Map;

/// The keys that `run --isolated` ignores, because they lead to other machines, or to objects that another node uses.
///
/// An isolated node raises `postgres-unreachable` if its Postgres is external. With a lake, it sees only the rows on
/// its disk, raises `storage-rows-lost`, and later needs `lake import`. A later normal start sends the rows that the
/// node has accepted meanwhile, and finishes any erasure in the buckets.
public final class IsolatedRunIgnoredKeys {
    /// The beginnings of their names.
    private static final List<String> OUTSIDE = List.of(
            "outputs", "archive.url", "processing.wal.copy.", "lake.", "object_store.", "ingestion.sources.kafka.",
            "ingestion.kafka.", "networking.", "gateway.", "metastore.postgres.connection_string",
            "handoff.flight.endpoint", "observability.tracing.");

    private IsolatedRunIgnoredKeys() {}

    static boolean leadsOutside(ConfigKey<?> key) {
        return OUTSIDE.stream().anyMatch(key.name()::startsWith);
    }

    public static Config of(Config whole) {
        return whole.isolated(IsolatedRunIgnoredKeys::apply);
    }

    private static ConfigValues apply(ConfigValues all) {
        ConfigValues inside =
                all.withValuesOf(new ConfigValues(ConfigKeys.all(), Map.of()), IsolatedRunIgnoredKeys::leadsOutside);
        // A storage in this process would otherwise take the undelivered batches of the endpoints.
        boolean hasEndpoints = all.get(HandoffSettings.FLIGHT_ENDPOINT).isPresent()
                || !all.get(HandoffSettings.FLIGHT_ENDPOINTS).isEmpty();
        return hasEndpoints ? inside.with(HandoffSettings.HANDOFF_ENABLED, false, "--isolated") : inside;
    }
}
