package io.openwit.tls;

import static io.openwit.keys.ConfigValueType.BOOLEAN;
import static io.openwit.keys.ConfigValueType.PATH;
import static io.openwit.keys.ConfigValueType.optional;

import io.openwit.keys.ConfigKey;
import io.openwit.keys.ConfigKeySection;
import java.nio.file.Path;
import java.util.Optional;

/// The keys for the section `tls`, which stands in for the [TlsConfigKeys] of each port and client.
public final class TlsSettings {
    public static final ConfigKeySection SECTION = new ConfigKeySection();

    public static final ConfigKey<Boolean> TLS_ENABLED = SECTION.key(
            "tls.enabled", BOOLEAN, false,
            "whether all ports except those of gossip and probes use TLS, and the connections to ingest nodes and"
                    + " storage too; the keys of a single port or connection override this section");
    public static final ConfigKey<Optional<Path>> TLS_CERTIFICATE = SECTION.key(
            "tls.cert_path", optional(PATH), Optional.empty(),
            "PEM file with the node's certificate chain; read again when it changes");
    public static final ConfigKey<Optional<Path>> TLS_KEY = SECTION.key(
            "tls.key_path", optional(PATH), Optional.empty(),
            "PEM file with the private key of tls.cert_path; read again when it changes");
    public static final ConfigKey<Optional<Path>> TLS_SERVER_AUTHORITIES = SECTION.key(
            "tls.ca_path", optional(PATH), Optional.empty(),
            "PEM file with the CAs that verify the nodes that this node calls; read again when it changes; not used"
                    + " for client certificates; by default the JVM's trust store");
    public static final ConfigKey<Optional<Path>> TLS_TENANT_AUTHORITIES = SECTION.key(
            "tls.client_ca_path", optional(PATH), Optional.empty(),
            "PEM file with the CAs of client certificates at the OTLP ports and the admin address, but not at the ports"
                    + " for nodes; read again when it changes" + TlsConfigKeys.AS_TENANT);

    private TlsSettings() {}
}
