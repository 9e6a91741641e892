package io.openwit.config.rules;

import io.openwit.base.objects.BucketConfig;
import io.openwit.base.objects.ObjectUrl;
import io.openwit.config.Config;
import io.openwit.config.ConfigException;
import io.openwit.config.ConfigKey;
import io.openwit.config.ConfigKeys;
import io.openwit.config.ConfigReader;
import io.openwit.config.HostPort;
import io.openwit.config.Overrides;
import io.openwit.config.Role;
import io.openwit.storage.lake.LakeConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Reads and checks the sections `object_store` and `lake`.
public final class LakeRules {
    /// What every engine takes as a name without quotes.
    private static final String NAMESPACE = "[a-z_][a-z0-9_]{0,62}";

    private LakeRules() {}

    public static BucketConfig buckets(Config config) {
        return new BucketConfig(
                config.get(ConfigKeys.OBJECTS_ENDPOINT),
                config.get(ConfigKeys.OBJECTS_REGION),
                config.get(ConfigKeys.OBJECTS_PATH_STYLE),
                config.get(ConfigKeys.OBJECTS_CREDENTIALS));
    }

    /// Reads only the section `object_store`, for a command on a machine that lacks the other files of the node.
    public static BucketConfig buckets(Optional<Path> file, Overrides overrides) throws ConfigException {
        return buckets(ConfigReader.read(file, overrides, System::getenv, _ -> List.of()));
    }

    /// Whether this node has a storage, and that uses the lake. The other roles may share the configuration.
    public static boolean isOn(Config config) {
        return config.get(ConfigKeys.LAKE_WAREHOUSE).isPresent() && FlightEndpoints.isStorageInside(config);
    }

    /// The lake of a configuration that has a warehouse.
    public static LakeConfig lake(Config config) {
        return new LakeConfig(
                config.get(ConfigKeys.LAKE_WAREHOUSE).orElseThrow(),
                config.get(ConfigKeys.LAKE_NAMESPACE),
                Duration.ofSeconds(config.get(ConfigKeys.LAKE_COMMIT_SECONDS)),
                config.get(ConfigKeys.LAKE_QUERY_CACHE),
                config.get(ConfigKeys.LAKE_CATALOG),
                config.all(ConfigKeys.LAKE_CATALOG_PROPERTIES));
    }

    /// Where the queries of other storage nodes reach this one. Port 0 stands for the port of the Flight server.
    ///
    /// @return empty if the server listens on all addresses, and no key names one
    /// @throws IllegalArgumentException an address is neither HOST nor HOST:PORT
    public static Optional<HostPort> advertised(Config config) {
        String bound = config.get(ConfigKeys.STORAGE_BIND).host();
        return config.get(ConfigKeys.LAKE_ADVERTISE).map(GossipRules::hostAndPort)
                .or(() -> GossipRules.isAnyAddress(bound) ? Optional.empty() : Optional.of(new HostPort(bound, 0)))
                .or(() -> config.get(ConfigKeys.ADVERTISE)
                        .map(address -> new HostPort(GossipRules.hostAndPort(address).host(), 0)));
    }

    static List<String> mistakes(Config config) {
        List<String> mistakes = new ArrayList<>();
        try {
            if (isOn(config) && advertised(config).filter(at -> GossipRules.isAnyAddress(at.host())).isPresent()) {
                throw new IllegalArgumentException("all addresses");
            }
        } catch (IllegalArgumentException _) {
            ConfigKey<?> key = config.get(ConfigKeys.LAKE_ADVERTISE).isPresent()
                    ? ConfigKeys.LAKE_ADVERTISE
                    : ConfigKeys.ADVERTISE;
            mistakes.add(config.where(key) + key.name() + " must be HOST or HOST:PORT of this machine");
        }
        if (config.get(ConfigKeys.ARCHIVE_URL).isPresent() && !config.get(ConfigKeys.ARCHIVE_ENABLED)) {
            mistakes.add(config.where(ConfigKeys.ARCHIVE_URL)
                    + "archive.url needs archive.enabled, because the node copies its own archive there");
        }
        mistakes.addAll(sharedWithCopy(config, ConfigKeys.ARCHIVE_URL));
        mistakes.addAll(sharedWithCopy(config, ConfigKeys.LAKE_WAREHOUSE));
        if (!config.get(ConfigKeys.LAKE_NAMESPACE).matches(NAMESPACE)) {
            mistakes.add(config.where(ConfigKeys.LAKE_NAMESPACE)
                    + "lake.namespace may have only small letters, digits and _, and begins with no digit");
        }
        if (isOn(config) && config.get(ConfigKeys.DEPLOYMENT_ROLE) == Role.STORAGE
                && config.get(ConfigKeys.POSTGRES).isEmpty()) {
            mistakes.add(config.where(ConfigKeys.LAKE_WAREHOUSE) + "lake.warehouse needs"
                    + " metastore.postgres.connection_string for role storage, the same on all storage nodes");
        }
        if (isOn(config)) {
            mistakes.addAll(sizeLimits(config));
        }
        return mistakes;
    }

    static Optional<String> warning(Config config) {
        return config.get(ConfigKeys.OBJECTS_ENDPOINT).filter(url -> !url.getRawPath().matches("/*"))
                .map(url -> config.where(ConfigKeys.OBJECTS_ENDPOINT) + "object_store.endpoint has the path "
                        + url.getRawPath() + "; if that is the name of a bucket, remove it, or listings find nothing");
    }

    /// Operators delete the directory of a node in the copy of the WAL as a whole, so nothing else may be there.
    private static List<String> sharedWithCopy(Config config, ConfigKey<Optional<ObjectUrl>> other) {
        return config.get(ConfigKeys.WAL_COPY_URL).stream()
                .filter(copy -> config.get(other).filter(url -> url.equals(copy) || copy.contains(url)).isPresent())
                .map(copy -> config.where(ConfigKeys.WAL_COPY_URL) + "processing.wal.copy.url needs a directory of its"
                        + " own, such as " + copy.resolve("wal") + ", because " + copy + " also has " + other.name())
                .toList();
    }

    private static List<String> sizeLimits(Config config) {
        String advice = " cannot apply to a lake: remove it, and limit the days with storage_node.retention.days";
        List<String> mistakes = new ArrayList<>();
        if (config.get(ConfigKeys.STORAGE_MAX_BYTES).isPresent()) {
            mistakes.add(config.where(ConfigKeys.STORAGE_MAX_BYTES) + ConfigKeys.STORAGE_MAX_BYTES.name() + advice);
        }
        RetentionRules.maxBytesOfTenants(config).keySet().stream().sorted().forEach(tenant -> mistakes.add(
                config.where(ConfigKeys.STORAGE_TENANT_MAX_BYTES, tenant.value())
                        + ConfigKeys.STORAGE_TENANT_MAX_BYTES.name().replace("<tenant>", tenant.value()) + advice));
        return mistakes;
    }
}
