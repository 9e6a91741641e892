package io.openwit.config.check;

import static io.openwit.gateway.access.AccessSettings.AUTHENTICATION;
import static io.openwit.keys.NodeSettings.DEPLOYMENT_ROLE;
import static io.openwit.postgres.PostgresSettings.POSTGRES;
import static io.openwit.postgres.PostgresSettings.POSTGRES_EMBEDDED;
import static io.openwit.postgres.PostgresSettings.POSTGRES_PASSWORD_FILE;

import io.openwit.keys.Config;
import io.openwit.keys.ProcessRole;
import io.openwit.postgres.address.PostgresAddressException;
import io.openwit.postgres.address.PostgresConnector;
import java.util.List;
import java.util.Optional;

/// Reads and checks the keys that say which Postgres a node uses.
public final class PostgresConfigCheck {
    private PostgresConfigCheck() {}

    /// The Postgres of a configuration that has a connection string.
    public static PostgresConnector address(Config config) throws PostgresAddressException {
        return PostgresConnector.parse(config.get(POSTGRES).orElseThrow(), config.get(POSTGRES_PASSWORD_FILE));
    }

    static Optional<String> error(Config config) {
        ProcessRole role = config.get(DEPLOYMENT_ROLE);
        boolean embedded = config.get(POSTGRES_EMBEDDED).orElse(false);
        boolean refused = !config.get(POSTGRES_EMBEDDED).orElse(true);
        boolean connection = config.get(POSTGRES).isPresent();
        String atEmbedded = config.where(POSTGRES_EMBEDDED);
        if (embedded && role != ProcessRole.STANDALONE) {
            return Optional.of(atEmbedded + "metastore.postgres.embedded is only for role standalone: set"
                    + " metastore.postgres.connection_string instead");
        } else if ((role == ProcessRole.INGEST || role == ProcessRole.CONTROL) && !connection) {
            return Optional.of(config.where(POSTGRES) + "metastore.postgres.connection_string is required for role "
                    + role.label());
        } else if (embedded && connection) {
            return Optional.of(atEmbedded
                    + "set either metastore.postgres.embedded or metastore.postgres.connection_string, not both");
        } else if (role == ProcessRole.STANDALONE && refused && !connection) {
            return Optional.of(atEmbedded
                    + "metastore.postgres.embedded is false, so metastore.postgres.connection_string is required");
        } else if (role == ProcessRole.STANDALONE && !connection && config.get(POSTGRES_PASSWORD_FILE).isPresent()) {
            return Optional.of(config.where(POSTGRES_PASSWORD_FILE)
                    + "metastore.postgres.password_file needs metastore.postgres.connection_string");
        }
        try {
            return connects(config) ? sslModeError(config, address(config)) : Optional.empty();
        } catch (PostgresAddressException e) {
            return Optional.of(config.where(POSTGRES) + e.getMessage());
        }
    }

    /// Postgres holds secrets of the nodes, so a node with TLS or tokens must not allow clear text by default.
    private static Optional<String> sslModeError(Config config, PostgresConnector address) {
        if (address.hasCertificateWithoutSslMode()) {
            return Optional.of(config.about(POSTGRES) + " names a certificate, but allows clear text: add"
                    + " sslmode=verify-full, or sslmode=prefer if you want that");
        }
        boolean isSecured = config.get(AUTHENTICATION) || !TlsConfigCheck.ports(config).isEmpty();
        if (isSecured && address.isRemoteWithoutSslMode()) {
            return Optional.of(config.about(POSTGRES) + " allows clear text to another machine, although this node"
                    + " uses TLS or tokens: add sslmode=verify-full and sslrootcert, or sslmode=prefer if you want"
                    + " that");
        }
        return Optional.empty();
    }

    static List<String> warnings(Config config) {
        try {
            List<String> ignored = connects(config) ? address(config).ignored() : List.of();
            return ignored.stream()
                    .map(name -> config.about(POSTGRES) + ": the option " + name
                            + " has no effect; see docs/reference/operation.md#postgres-options")
                    .toList();
        } catch (PostgresAddressException e) {
            return List.of(); // reported by [#error]
        }
    }

    /// The other roles may share the configuration, and lack the files that it names.
    private static boolean connects(Config config) {
        return (config.get(DEPLOYMENT_ROLE).hasMetadata() || LakeConfigCheck.isOn(config))
                && config.get(POSTGRES).isPresent();
    }
}
