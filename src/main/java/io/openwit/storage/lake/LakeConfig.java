package io.openwit.storage.lake;

import io.openwit.base.model.Signal;
import io.openwit.base.objects.ObjectUrl;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/// The section `lake` of the configuration.
///
/// @param queryCacheBytes room on the disk for the files that queries read
/// @param catalog of a REST catalog; empty for the JDBC catalog in Postgres
/// @param catalogProperties for Iceberg's REST client; they may be secret
public record LakeConfig(
        ObjectUrl warehouse,
        String namespace,
        Duration commitEvery,
        long queryCacheBytes,
        Optional<URI> catalog,
        Map<String, String> catalogProperties) {
    public LakeConfig {
        catalogProperties = Map.copyOf(catalogProperties);
    }

    /// The defaults.
    public static LakeConfig of(ObjectUrl warehouse) {
        return new LakeConfig(warehouse, "openwit", Duration.ofSeconds(60), 4L << 30, Optional.empty(), Map.of());
    }

    /// The directory of the three tables.
    public ObjectUrl directory() {
        return warehouse.resolve(namespace);
    }

    public ObjectUrl directoryOf(Signal signal) {
        return directory().resolve(signal.label());
    }

    @Override
    public String toString() {
        return directory().toString();
    }
}
