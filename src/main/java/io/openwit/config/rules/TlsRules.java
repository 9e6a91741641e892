package io.openwit.config.rules;

import io.openwit.config.Config;
import io.openwit.config.ConfigKey;
import io.openwit.config.ConfigKeys;
import io.openwit.config.Role;
import io.openwit.config.TlsKeys;
import io.openwit.tls.TlsFiles;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Tells where a node uses TLS, and checks the certificate files for it.
public final class TlsRules {
    private static final List<TlsKeys> DOORS = List.of(
            ConfigKeys.GRPC_TLS,
            ConfigKeys.HTTP_TLS,
            ConfigKeys.INGEST_TLS,
            ConfigKeys.STORAGE_TLS,
            ConfigKeys.ADMIN_TLS);

    /// The doors for other nodes. The others are for tenants.
    private static final List<TlsKeys> OF_NODES = List.of(ConfigKeys.INGEST_TLS, ConfigKeys.STORAGE_TLS);

    private TlsRules() {}

    /// The doors of this node's role that use TLS.
    public static List<TlsKeys> doors(Config config) {
        Role role = config.get(ConfigKeys.DEPLOYMENT_ROLE);
        return DOORS.stream()
                .filter(keys -> config.get(keys.enabled()))
                .filter(keys -> keys != ConfigKeys.GRPC_TLS || role.hasGateway() && config.get(ConfigKeys.GRPC_ENABLED))
                .filter(keys -> keys != ConfigKeys.HTTP_TLS || role.hasGateway() && config.get(ConfigKeys.HTTP_ENABLED))
                .filter(keys -> keys != ConfigKeys.INGEST_TLS || role.hasIngest())
                .filter(keys -> keys != ConfigKeys.STORAGE_TLS || FlightEndpoints.isStorageInside(config))
                .toList();
    }

    /// Whether gateways of this role reach their ingest nodes with TLS.
    public static boolean isToIngestNodes(Config config) {
        return config.get(ConfigKeys.DEPLOYMENT_ROLE) == Role.GATEWAY && config.get(ConfigKeys.GATEWAY_TLS.enabled());
    }

    /// Whether a storage endpoint outside of this process uses TLS.
    public static boolean isToStorage(Config config) {
        return config.get(ConfigKeys.DEPLOYMENT_ROLE).hasIngest()
                && FlightEndpoints.of(config).stream().anyMatch(to -> to.endpoint().tls());
    }

    /// Whether a door takes a client certificate in place of a token.
    public static boolean takesCertificates(Config config, TlsKeys door) {
        return config.get(door.enabled()) && config.get(door.authorities()).isPresent();
    }

    public static TlsFiles files(Config config, TlsKeys keys) {
        return new TlsFiles(config.get(keys.certificate()), config.get(keys.key()), config.get(keys.authorities()));
    }

    /// All mistakes in the keys for TLS and in their files, one line each.
    static List<String> mistakes(Config config) {
        List<String> mistakes = new ArrayList<>();
        for (TlsKeys door : doors(config)) {
            require(config, door.enabled(), door.certificate(), mistakes);
            require(config, door.enabled(), door.key(), mistakes);
            files(config, door, mistakes);
        }
        for (TlsKeys client : clients(config)) {
            if (config.get(client.certificate()).isPresent()) {
                require(config, client.certificate(), client.key(), mistakes);
            } else if (config.get(client.key()).isPresent()) {
                require(config, client.key(), client.certificate(), mistakes);
            }
            files(config, client, mistakes);
        }
        return mistakes;
    }

    /// This is no mistake, because the server may not ask for a certificate.
    private static Optional<String> unfit(Config config, TlsKeys client) {
        return files(config, client).unfitForClients().map(words -> placed(config, client.certificate(), words));
    }

    private static String placed(Config config, ConfigKey<?> key, String words) {
        return config.where(key) + key.name() + ": " + words;
    }

    private static List<TlsKeys> clients(Config config) {
        List<TlsKeys> clients = new ArrayList<>();
        if (isToIngestNodes(config)) {
            clients.add(ConfigKeys.GATEWAY_TLS);
        }
        try {
            if (isToStorage(config)) {
                clients.add(ConfigKeys.FLIGHT_TLS);
            }
        } catch (IllegalArgumentException e) {
            return clients; // [ConfigRules] reports the mistake in the endpoint
        }
        return clients;
    }

    private static void require(
            Config config, ConfigKey<?> because, ConfigKey<Optional<Path>> needed, List<String> mistakes) {
        if (config.get(needed).isEmpty()) {
            mistakes.add(config.where(because) + because.name() + " needs " + needed.name() + ": a PEM file");
        }
    }

    private static void files(Config config, TlsKeys keys, List<String> mistakes) {
        for (String mistake : files(config, keys).mistakes()) {
            ConfigKey<?> key = Stream.of(keys.certificate(), keys.key(), keys.authorities())
                    .filter(each -> config.get(each).filter(file -> mistake.startsWith(file + ":")).isPresent())
                    .findFirst()
                    .orElse(keys.certificate());
            mistakes.add(placed(config, key, mistake));
        }
    }

    /// What the operator should know, although the node starts.
    static List<String> warnings(Config config, Instant now) {
        List<String> warnings = new ArrayList<>();
        for (TlsKeys door : DOORS) {
            if (!config.get(door.enabled()) && config.get(door.certificate()).isPresent()) {
                warnings.add(config.where(door.certificate()) + door.certificate().name() + " has no effect, because "
                        + door.enabled().name() + " is false");
            }
        }
        List<TlsKeys> used = new ArrayList<>(doors(config));
        used.addAll(clients(config));
        for (TlsKeys keys : used) {
            files(config, keys).ending(now).ifPresent(words -> warnings.add(placed(config, keys.certificate(), words)));
        }
        for (TlsKeys client : clients(config)) {
            unfit(config, client).ifPresent(warnings::add);
        }
        if (config.get(ConfigKeys.AUTHENTICATION)) {
            sharedAuthorities(config, warnings);
        }
        return warnings;
    }

    /// Doors for nodes accept every certificate of their CA.
    private static void sharedAuthorities(Config config, List<String> warnings) {
        List<TlsKeys> doors = doors(config).stream().filter(door -> takesCertificates(config, door)).toList();
        for (TlsKeys node : doors) {
            if (!OF_NODES.contains(node)) {
                continue;
            }
            doors.stream()
                    .filter(door -> !OF_NODES.contains(door))
                    .filter(door -> config.get(door.authorities()).equals(config.get(node.authorities())))
                    .findFirst()
                    .ifPresent(door -> warnings.add(config.where(node.authorities()) + node.authorities().name()
                            + " is also " + door.authorities().name() + ", so the certificate of a tenant counts as"
                            + " that of a node: use another CA for nodes"));
        }
    }
}
