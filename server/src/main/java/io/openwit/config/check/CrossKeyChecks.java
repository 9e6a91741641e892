package io.openwit.config.check;

import static io.openwit.archive.ArchiveSettings.ARCHIVE_MAX_LAG;
import static io.openwit.archive.ArchiveSettings.ARCHIVE_ON_LAG;
import static io.openwit.bulk.IngestLinkSettings.INGEST_BIND;
import static io.openwit.bulk.IngestLinkSettings.INGEST_NODES;
import static io.openwit.bulk.IngestLinkSettings.INGEST_TLS;
import static io.openwit.bulk.IngestLinkSettings.INGEST_TOKENS;
import static io.openwit.cluster.ClusterSettings.GOSSIP_SEEDS;
import static io.openwit.config.AdminSettings.ADMIN_BIND;
import static io.openwit.config.AdminSettings.ADMIN_TLS;
import static io.openwit.gateway.GatewaySettings.BATCH_BYTES;
import static io.openwit.gateway.GatewaySettings.BUFFER_BYTES;
import static io.openwit.gateway.access.AccessSettings.ALLOW_UNAUTHENTICATED;
import static io.openwit.gateway.access.AccessSettings.AUTHENTICATION;
import static io.openwit.gateway.access.AccessSettings.TENANT_HEADER;
import static io.openwit.gateway.access.AccessSettings.TOKENS_FILE;
import static io.openwit.gateway.access.AccessSettings.TOKEN_HEADER;
import static io.openwit.handoff.HandoffSettings.FLIGHT_ENDPOINT;
import static io.openwit.handoff.HandoffSettings.FLIGHT_ENDPOINTS;
import static io.openwit.handoff.HandoffSettings.HANDOFF_ENABLED;
import static io.openwit.ingest.IngestSettings.DEDUP_TENANTS;
import static io.openwit.ingest.IngestSettings.WAL_MAX_BYTES;
import static io.openwit.ingest.IngestSettings.WAL_SEGMENT_BYTES;
import static io.openwit.keys.ConfigValueType.showSize;
import static io.openwit.keys.NodeSettings.DEPLOYMENT_MODE;
import static io.openwit.keys.NodeSettings.DEPLOYMENT_ROLE;
import static io.openwit.output.OutputSettings.OUTPUTS;
import static io.openwit.process.ProcessSettings.MEMORY_GB;
import static io.openwit.source.SourceSettings.GRPC_ENABLED;
import static io.openwit.source.SourceSettings.HTTP_ENABLED;
import static io.openwit.source.SourceSettings.KAFKA_ENABLED;
import static io.openwit.source.grpc.GrpcSettings.GRPC_BIND;
import static io.openwit.source.grpc.GrpcSettings.GRPC_MAX_MESSAGE;
import static io.openwit.source.grpc.GrpcSettings.GRPC_TLS;
import static io.openwit.source.http.HttpSettings.HTTP_BIND;
import static io.openwit.source.http.HttpSettings.HTTP_MAX_PAYLOAD_MB;
import static io.openwit.source.http.HttpSettings.HTTP_TLS;
import static io.openwit.source.kafka.KafkaSettings.KAFKA_BROKERS;
import static io.openwit.source.kafka.KafkaSettings.KAFKA_PROPERTIES;
import static io.openwit.source.kafka.KafkaSettings.KAFKA_TOPICS;
import static io.openwit.storage.config.StorageSettings.STORAGE_BIND;
import static io.openwit.storage.config.StorageSettings.STORAGE_SIGNAL_DAYS;
import static io.openwit.storage.config.StorageSettings.STORAGE_TENANT_DAYS;
import static io.openwit.storage.config.StorageSettings.STORAGE_TENANT_MAX_BYTES;
import static io.openwit.storage.config.StorageSettings.STORAGE_TENANT_SIGNAL_DAYS;
import static io.openwit.storage.config.StorageSettings.STORAGE_TLS;
import static io.openwit.storage.config.StorageSettings.STORAGE_TOKENS;

import io.openwit.archive.ArchiveConfig.OnLag;
import io.openwit.cluster.ClusterSettings;
import io.openwit.config.ConfigOverrides;
import io.openwit.config.ConfigReader;
import io.openwit.derive.DeriveConfigWarnings;
import io.openwit.handoff.HandoffSettings;
import io.openwit.keys.Config;
import io.openwit.keys.ConfigError;
import io.openwit.keys.ConfigException;
import io.openwit.keys.ConfigKey;
import io.openwit.keys.HostPort;
import io.openwit.keys.NodeSettings.Mode;
import io.openwit.keys.ProcessRole;
import io.openwit.model.RoutingTable;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Checks the keys that depend on each other. Each key alone has been checked already.
public final class CrossKeyChecks {
    private static final String HEADER_NAME = "[A-Za-z0-9-]{1,64}";

    /// The WAL needs a segment to write, a prepared one, and one that the followers still read.
    private static final int MIN_SEGMENTS = 3;

    private final Config config;
    private final ProcessRole role;
    private final List<ConfigError> errors = new ArrayList<>();

    private CrossKeyChecks(Config config) {
        this.config = config;
        role = config.get(DEPLOYMENT_ROLE);
    }

    /// Reads and checks the configuration of a node without `--forward`, in which the environment sets no key.
    public static Config read(
            Optional<Path> file,
            List<String> sets,
            Optional<String> role,
            Function<String, @Nullable String> environment)
            throws ConfigException {
        return read(file, new ConfigOverrides(sets, role, Optional.empty()), environment);
    }

    /// Reads and checks the configuration of a node. The parameters are those of [ConfigReader#read].
    public static Config read(Optional<Path> file, ConfigOverrides overrides,
            Function<String, @Nullable String> environment)
            throws ConfigException {
        return ConfigReader.read(file, overrides, environment, CrossKeyChecks::errors)
                .withStoredNodeId(StoredNodeId::read);
    }

    /// Empty if the configuration has no error.
    public static List<ConfigError> errors(Config config) {
        CrossKeyChecks rules = new CrossKeyChecks(config);
        rules.deployment();
        rules.sizes();
        rules.tenantsAndSignals();
        rules.neighbours();
        rules.kafka();
        rules.add("metastore", PostgresConfigCheck.error(config).stream().toList());
        rules.security();
        rules.add("observability", TracingConfigCheck.errors(config));
        rules.memory();
        rules.errors.addAll(ForgottenSwitchCheck.errors(config));
        rules.add("tls", TlsConfigCheck.errors(config));
        rules.add("security", TokenConfigCheck.errors(config));
        rules.add("validation", RowRulesCheck.errors(config));
        rules.add("outputs", OutputConfigCheck.errors(config));
        rules.add("networking", GossipConfigCheck.errors(config));
        rules.errors.addAll(LakeConfigCheck.errors(config));
        return rules.errors;
    }

    private void deployment() {
        Optional<Mode> mode = config.get(DEPLOYMENT_MODE);
        if (role == ProcessRole.CONTROL && ClusterSettings.gossipAddress(config).isEmpty()) {
            wrong(DEPLOYMENT_ROLE, "role control needs a cluster: set networking.gossip.seeds, or"
                    + " networking.gossip.listen_addr for its first node");
        }
        if (mode.equals(Optional.of(Mode.DISTRIBUTED)) && role == ProcessRole.STANDALONE) {
            wrong(DEPLOYMENT_MODE,
                    "deployment.mode is distributed: set deployment.role (or --role) to gateway, ingest, storage or"
                            + " control");
        }
        if (mode.equals(Optional.of(Mode.STANDALONE)) && role != ProcessRole.STANDALONE) {
            wrong(DEPLOYMENT_MODE, "deployment.mode is standalone, but the role is " + role.label()
                    + ": set it to distributed, or remove it");
        }
        if (role.hasGateway() && !config.get(GRPC_ENABLED) && !config.get(HTTP_ENABLED) && !config.get(KAFKA_ENABLED)) {
            wrong(GRPC_ENABLED, "ingestion.sources.{grpc, http, kafka}.enabled are all false: enable one of them");
        }
    }

    private void sizes() {
        long largest = GatewayConfigFactory.largestRequest(config);
        if (config.get(BUFFER_BYTES) < largest) {
            boolean isGrpc = (config.get(GRPC_ENABLED) || config.get(KAFKA_ENABLED))
                    && largest == config.get(GRPC_MAX_MESSAGE);
            ConfigKey<?> larger = isGrpc ? GRPC_MAX_MESSAGE : HTTP_MAX_PAYLOAD_MB;
            wrong(BUFFER_BYTES, "processing.buffer.max_size_bytes is " + config.get(BUFFER_BYTES)
                    + " bytes, but must hold the largest message: " + largest + " bytes ("
                    + larger.name() + ")");
        }
        long segmentBytes = config.get(WAL_SEGMENT_BYTES);
        if (segmentBytes < 2 * config.get(BATCH_BYTES)) {
            wrong(WAL_SEGMENT_BYTES, "processing.wal.segment_bytes must be at least "
                    + showSize(2 * config.get(BATCH_BYTES))
                    + ", twice ingestion.batching.batch_bytes: a segment holds a batch and what the WAL adds to it");
        }
        if (segmentBytes % 4096 != 0) {
            wrong(WAL_SEGMENT_BYTES, "processing.wal.segment_bytes must be a multiple of 4096");
        }
        Optional<Long> maxBytes = config.get(WAL_MAX_BYTES);
        if (maxBytes.isPresent() && maxBytes.get() < MIN_SEGMENTS * segmentBytes) {
            wrong(WAL_MAX_BYTES, "processing.wal.max_bytes must be at least " + showSize(MIN_SEGMENTS * segmentBytes)
                    + ", to hold " + MIN_SEGMENTS + " segments of processing.wal.segment_bytes");
        }
        if (config.get(ARCHIVE_ON_LAG) == OnLag.GAP) {
            lagTooLarge(config, config.get(ARCHIVE_MAX_LAG), "the archive")
                    .ifPresent(why -> wrong(ARCHIVE_MAX_LAG, ARCHIVE_MAX_LAG.name() + why));
        }
    }

    /// The end of a message about the largest lag of a follower that may leave gaps; empty if the lag is possible.
    static Optional<String> lagTooLarge(Config config, Optional<Long> maxLag, String follower) {
        Optional<Long> maxBytes = config.get(WAL_MAX_BYTES);
        return maxLag
                .filter(lag -> maxBytes.isPresent()
                        && lag > maxBytes.get() - MIN_SEGMENTS * config.get(WAL_SEGMENT_BYTES))
                .map(_ -> " must be " + MIN_SEGMENTS + " segments below processing.wal.max_bytes, or the WAL is full"
                        + " before " + follower + " skips rows");
    }

    private void memory() {
        MemoryPlan plan = MemoryPlan.of(config, ContainerMemoryLimit.limitBytes());
        if (errors.isEmpty() && !plan.fits()) {
            wrong(MEMORY_GB, excess(config, plan));
        }
    }

    /// What deserves the operator's attention, although the node starts; one line each.
    ///
    /// @param now decides which certificates expire soon
    public static List<String> warnings(Config config, Instant now) {
        List<String> warnings = new ArrayList<>();
        warnings.addAll(TlsConfigCheck.warnings(config, now));
        warnings.addAll(PostgresConfigCheck.warnings(config));
        ResourceRoutingConfigCheck.warning(config).ifPresent(warnings::add);
        KafkaConfigCheck.warning(config).ifPresent(warnings::add);
        warnings.addAll(KafkaClientCheck.warnings(config));
        LakeConfigCheck.warning(config).ifPresent(warnings::add);
        warnings.addAll(RowRulesCheck.warnings(config));
        warnings.addAll(RetentionConfigCheck.warnings(config));
        warnings.addAll(DeriveConfigWarnings.of(config));
        warnings.addAll(OutputConfigWarnings.of(config, now));
        if (config.get(ARCHIVE_ON_LAG) != OnLag.GAP && config.get(ARCHIVE_MAX_LAG).isPresent()) {
            warnings.add(config.where(ARCHIVE_MAX_LAG)
                    + "archive.max_lag_bytes has no effect without archive.on_lag: gap");
        }
        if (config.get(DEPLOYMENT_ROLE) == ProcessRole.GATEWAY
                && !config.get(INGEST_NODES).isEmpty()
                && !config.get(GOSSIP_SEEDS).isEmpty()) {
            warnings.add(config.where(INGEST_NODES)
                    + "gateway.ingest_nodes is set, so this gateway sends to these nodes"
                    + " alone, also while one of them is down: remove it to use all ingest nodes of the cluster");
        }
        config.get(TOKENS_FILE).filter(file -> !config.get(AUTHENTICATION) && !Files.exists(file))
                .ifPresent(file -> warnings.add(config.about(TOKENS_FILE) + ": " + file
                        + " does not exist, so no tenant has a quota"));
        warnings.addAll(SwitchedOffSectionCheck.warnings(config));
        return warnings;
    }

    private static String excess(Config config, MemoryPlan plan) {
        long outputs = OutputMemoryEstimate.heapBytes(config);
        return "memory.max_memory_gb: the limits of this configuration do not fit: " + plan
                + "; raise it, or lower processing.buffer.max_size_bytes (heap), ingestion.grpc.max_message_size"
                + " (arriving), processing.dedup.max_entries (dedup) or storage_node.sql.memory_bytes (sql)"
                + (outputs == 0 ? "" : "; the outputs need " + (outputs >> 20) + "MiB of the heap, which fewer outputs"
                        + " or a lower max_in_flight_bytes reduce");
    }

    private void tenantsAndSignals() {
        for (ConfigKey<?> key : List.of(DEDUP_TENANTS, STORAGE_TENANT_DAYS, STORAGE_TENANT_MAX_BYTES)) {
            config.all(key).keySet().forEach(tenant -> checkName(sectionOf(key), tenant, TenantId::new));
        }
        config.all(STORAGE_SIGNAL_DAYS).keySet()
                .forEach(signal -> checkName(sectionOf(STORAGE_SIGNAL_DAYS), signal, Signal::ofLabel));
        for (String names : config.all(STORAGE_TENANT_SIGNAL_DAYS).keySet()) {
            String[] parts = names.split("\\.", 2);
            checkName(sectionOf(STORAGE_TENANT_SIGNAL_DAYS), parts[0], TenantId::new);
            checkName(sectionOf(STORAGE_TENANT_SIGNAL_DAYS) + parts[0] + ".signals.", parts[1], Signal::ofLabel);
        }
    }

    /// The name of a key up to its first wildcard.
    private static String sectionOf(ConfigKey<?> key) {
        return key.name().substring(0, key.name().indexOf('<'));
    }

    private void checkName(String section, String name, Function<String, ?> parser) {
        try {
            var _ = parser.apply(name);
        } catch (IllegalArgumentException e) {
            errors.add(new ConfigError(section + name, section + name + ": " + e.getMessage()));
        }
    }

    private void neighbours() {
        List<HostPort> nodes = config.get(INGEST_NODES);
        if (role == ProcessRole.GATEWAY && nodes.isEmpty() && ClusterSettings.gossipAddress(config).isEmpty()) {
            wrong(INGEST_NODES, "gateway.ingest_nodes is required for role gateway: [host:port, …]. A gateway of a"
                    + " cluster needs networking.gossip.seeds instead");
        }
        if (nodes.size() > RoutingTable.MAX_NODES || new HashSet<>(nodes).size() != nodes.size()) {
            wrong(INGEST_NODES, "gateway.ingest_nodes must name each node only once, and " + RoutingTable.MAX_NODES
                    + " nodes at most");
        }
        if (nodes.stream().anyMatch(node -> node.port() == 0)) {
            wrong(INGEST_NODES, "gateway.ingest_nodes: a node cannot be reached at port 0");
        }
        try {
            if (StorageEndpointConfigReader.of(config).isEmpty() && role == ProcessRole.INGEST
                    && config.get(HANDOFF_ENABLED)) {
                wrong(FLIGHT_ENDPOINT, "handoff.flight.endpoint is required for role ingest: grpc://host:9401"
                        + (config.get(OUTPUTS).isEmpty() ? "" : "; for outputs alone, set handoff.enabled: false"));
            }
        } catch (IllegalArgumentException e) {
            ConfigKey<?> key = config.get(FLIGHT_ENDPOINTS).isEmpty() ? FLIGHT_ENDPOINT : FLIGHT_ENDPOINTS;
            wrong(key, String.valueOf(e.getMessage()));
        }
    }

    private void kafka() {
        if (!config.get(KAFKA_ENABLED)) {
            return;
        }
        if (config.get(KAFKA_BROKERS).isEmpty()) {
            wrong(KAFKA_BROKERS, "ingestion.kafka.brokers is required if ingestion.sources.kafka.enabled is true,"
                    + " such as broker:9092");
        }
        try {
            if (KafkaConfigCheck.topics(config).isEmpty()) {
                wrong(KAFKA_TOPICS, "ingestion.kafka.topics names no topic: add one, such as"
                        + " [{pattern: \"otlp_{signal}_{tenant}\", format: otlp_proto}]");
            }
        } catch (IllegalArgumentException e) {
            wrong(KAFKA_TOPICS, "ingestion.kafka.topics: " + e.getMessage());
        }
        List<String> ofProperties = KafkaConfigCheck.errors(config.all(KAFKA_PROPERTIES));
        add(KAFKA_PROPERTIES.name(), ofProperties.isEmpty() ? KafkaClientCheck.errors(config) : ofProperties);
    }

    private void security() {
        boolean authentication = config.get(AUTHENTICATION);
        boolean closed = role == ProcessRole.STANDALONE && authentication;
        boolean knowsGateways =
                config.get(INGEST_TOKENS).isPresent() || TlsConfigCheck.takesCertificates(config, INGEST_TLS);
        boolean knowsSenders =
                config.get(STORAGE_TOKENS).isPresent() || TlsConfigCheck.takesCertificates(config, STORAGE_TLS);
        if (authentication && role != ProcessRole.INGEST && config.get(TOKENS_FILE).isEmpty()) {
            wrong(AUTHENTICATION, "security.authentication.enabled needs security.authentication.tokens_file");
        }
        if (authentication && role == ProcessRole.INGEST && !knowsGateways) {
            wrong(AUTHENTICATION, "security.authentication.enabled needs ingest_node.tokens_file for role ingest");
        }
        if (authentication && role == ProcessRole.STORAGE && !knowsSenders) {
            wrong(AUTHENTICATION, "security.authentication.enabled needs storage_node.tokens_file for role storage");
        }
        if (!config.get(TOKEN_HEADER).matches(HEADER_NAME)) {
            wrong(TOKEN_HEADER, "security.authentication.token_header must be the name of a header, such as"
                    + " X-Auth-Token");
        }
        config.get(TENANT_HEADER).ifPresent(header -> {
            // gRPC takes a name with this ending for binary data.
            if (!header.matches(HEADER_NAME) || header.matches("(?i).*-bin")) {
                wrong(TENANT_HEADER, "security.tenant_header must be the name of a text header, such as X-Scope-OrgID");
            } else if (header.equalsIgnoreCase("Authorization") || header.equalsIgnoreCase(config.get(TOKEN_HEADER))) {
                wrong(TENANT_HEADER, "security.tenant_header must not be a header that holds the token");
            }
        });
        if (role.hasGateway()) {
            loopback(GRPC_BIND, config.get(GRPC_BIND),
                    authentication || !config.get(GRPC_ENABLED) || TlsConfigCheck.takesCertificates(config, GRPC_TLS));
            loopback(HTTP_BIND, config.get(HTTP_BIND),
                    authentication || !config.get(HTTP_ENABLED) || TlsConfigCheck.takesCertificates(config, HTTP_TLS));
        }
        if (role.hasIngest()) {
            loopback(INGEST_BIND, config.get(INGEST_BIND), closed || knowsGateways);
        }
        if (HandoffSettings.isStorageInside(config)) {
            loopback(STORAGE_BIND, config.get(STORAGE_BIND).host(), closed || knowsSenders);
        }
        loopback(
                ADMIN_BIND,
                config.get(ADMIN_BIND),
                authentication && config.get(TOKENS_FILE).isPresent()
                        || TlsConfigCheck.takesCertificates(config, ADMIN_TLS));
    }

    private void loopback(ConfigKey<?> key, String host, boolean asksForToken) {
        if (host.isBlank()) {
            wrong(key, key.name() + " must be an address, such as 127.0.0.1");
        } else if (!asksForToken && !config.get(ALLOW_UNAUTHENTICATED) && !HostPort.isLoopback(host)) {
            String remedy = key.equals(INGEST_BIND) ? INGEST_TOKENS.name()
                    : key.equals(STORAGE_BIND) ? STORAGE_TOKENS.name() : "security.authentication.enabled: true";
            errors.add(new ConfigError(ALLOW_UNAUTHENTICATED.name(), config.about(key) + " is " + host
                    + ", which other machines can reach without a token: set " + remedy
                    + ", or security.allow_unauthenticated: true"));
        }
    }

    private void wrong(ConfigKey<?> key, String error) {
        errors.add(new ConfigError(key.name(), config.where(key) + error));
    }

    private void add(String section, List<String> texts) {
        errors.addAll(ConfigError.allOf(section, texts));
    }
}
