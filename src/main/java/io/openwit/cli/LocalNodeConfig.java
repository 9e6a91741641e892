package io.openwit.cli;

import io.openwit.base.keys.Config;
import io.openwit.base.keys.ConfigException;
import io.openwit.base.keys.HostPort;
import io.openwit.base.model.FailureText;
import io.openwit.base.process.CommandException;
import io.openwit.base.tls.TlsSettings;
import io.openwit.config.AdminSettings;
import io.openwit.config.ConfigOverrides;
import io.openwit.config.ConfigReader;
import io.openwit.config.rules.GossipConfigCheck;
import io.openwit.config.rules.TlsConfigCheck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// What a command learns from the configuration of the node on its machine.
record LocalNodeConfig(Config config) {
    /// Does not check the files that the configuration names, because the user of a command may not read all of them.
    static LocalNodeConfig read(Optional<Path> file, List<String> sets) throws ConfigException {
        return new LocalNodeConfig(
                ConfigReader.read(file, ConfigOverrides.ofProcess(sets), System::getenv, _ -> List.of()));
    }

    /// @throws CommandException the configuration leaves the port to chance
    String adminUrl() throws CommandException {
        int port = config.get(AdminSettings.ADMIN_PORT);
        if (port == 0) {
            throw CommandException.usage("admin.port is 0, so --url must give the address of the node");
        }
        String bind = config.get(AdminSettings.ADMIN_BIND);
        String host = GossipConfigCheck.isAnyAddress(bind) ? "127.0.0.1" : bind;
        return (usesTls() ? "https://" : "http://") + new HostPort(host, port);
    }

    /// The file with the certificate of the admin port; empty if the port uses no TLS.
    Optional<Path> adminCertificate() {
        return usesTls() ? TlsConfigCheck.files(config, AdminSettings.ADMIN_TLS).certificate() : Optional.empty();
    }

    private boolean usesTls() {
        return TlsConfigCheck.isEnabled(config, AdminSettings.ADMIN_TLS);
    }

    /// The CAs by which the node verifies other nodes.
    Optional<Path> authorities() {
        return config.get(TlsSettings.TLS_SERVER_AUTHORITIES);
    }

    /// @throws CommandException the file cannot be read
    Optional<String> operatorsToken() throws CommandException {
        Optional<Path> file = config.get(AdminSettings.ADMIN_TOKEN_FILE);
        try {
            return file.isEmpty() ? Optional.empty() : Optional.of(Files.readString(file.get()).strip());
        } catch (IOException e) {
            throw CommandException.usage(
                    "admin.token_file cannot be read (" + FailureText.of(e) + "): give a token with --token-file", e);
        }
    }
}
