package io.openwit.config;

import static io.openwit.base.keys.ConfigValueType.ANY;
import static io.openwit.base.keys.ConfigValueType.HOST_PORT;
import static io.openwit.base.keys.ConfigValueType.PATH;
import static io.openwit.base.keys.ConfigValueType.TEXT;
import static io.openwit.base.keys.ConfigValueType.integer;
import static io.openwit.base.keys.ConfigValueType.list;
import static io.openwit.base.keys.ConfigValueType.optional;

import io.openwit.base.keys.ConfigKey;
import io.openwit.base.keys.ConfigKeySection;
import io.openwit.base.keys.HostPort;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The keys for the control plane and gossip.
public final class ClusterSettings {
    public static final ConfigKeySection SECTION = new ConfigKeySection();

    public static final ConfigKey<HostPort> CONTROL_ENDPOINT = SECTION.unused(
            "control_plane.grpc_endpoint", HOST_PORT, new HostPort("127.0.0.1", 7019),
            "control nodes need no port of their own, because they use gossip and Postgres");
    public static final ConfigKey<Integer> CONTROL_INTERVAL = SECTION.key(
            "control_plane.monitoring.interval_seconds", integer(1, 3600), 5,
            "seconds between two checks of the nodes' load by the control plane");
    public static final ConfigKey<Integer> QUEUE_WARNING = SECTION.key(
            "control_plane.monitoring.thresholds.queue_depth_warning", integer(0, ANY), 1000,
            "waiting requests at which a node gets the alarm node-busy; 0 for no limit");
    public static final ConfigKey<Integer> QUEUE_CRITICAL = SECTION.key(
            "control_plane.monitoring.thresholds.queue_depth_critical", integer(0, ANY), 10_000,
            "waiting requests at which an ingest node gets no new work, until it has half as many; 0 for no limit");
    public static final ConfigKey<Integer> MEMORY_PERCENT = SECTION.key(
            "control_plane.monitoring.thresholds.memory_usage_percent", integer(1, 100), 85,
            "percentage of a buffer, its WAL or its disk in use at which an ingest node gets no new work, until it uses"
                    + " 15 points less");

    public static final ConfigKey<Optional<HostPort>> GOSSIP_LISTEN = SECTION.key(
            "networking.gossip.listen_addr", optional(HOST_PORT), Optional.empty(),
            "address on which this node talks to the others, over UDP; with seeds it is 127.0.0.1:7946 by default; without"
                    + " seeds the node belongs to no cluster by default");
    public static final ConfigKey<List<HostPort>> GOSSIP_SEEDS = SECTION.key(
            "networking.gossip.seeds", list(HOST_PORT), List.of(),
            "nodes that a new node asks for all others, such as [n1.example:7946, n2.example:7946]; all addresses of a"
                    + " name are asked");
    public static final ConfigKey<Optional<Path>> GOSSIP_SECRET = SECTION.key(
            "networking.gossip.secret_file", optional(PATH), Optional.empty(),
            "file with the secret that all nodes share; read again when it changes; required unless"
                    + " networking.gossip.listen_addr is on loopback or security.allow_unauthenticated is true");
    public static final ConfigKey<Optional<String>> ADVERTISE = SECTION.key(
            "networking.advertise_address", optional(TEXT), Optional.empty(),
            "HOST or HOST:PORT at which the other nodes reach this one; required if networking.gossip.listen_addr is"
                    + " 0.0.0.0");

    private ClusterSettings() {}
}
