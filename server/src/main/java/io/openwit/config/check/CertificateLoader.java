package io.openwit.config.check;

import io.openwit.bulk.IngestLinkSettings;
import io.openwit.gateway.access.AccessSettings;
import io.openwit.handoff.HandoffSettings;
import io.openwit.keys.Config;
import io.openwit.model.Clocks;
import io.openwit.process.CommandException;
import io.openwit.reload.InvalidConfigFileException;
import io.openwit.source.grpc.GrpcSettings;
import io.openwit.source.http.HttpSettings;
import io.openwit.telemetry.Telemetry;
import io.openwit.tls.ClientTls;
import io.openwit.tls.NodeCertificates;
import io.openwit.tls.NodeTls;
import io.openwit.tls.ServerTls;
import io.openwit.tls.ServerTls.ClientCertificates;
import io.openwit.tls.TlsConfigKeys;
import io.openwit.tls.TlsFiles;
import io.openwit.tls.TlsSettings;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/// Reads the certificates that the ports and connections of a node use.
public final class CertificateLoader {
    private CertificateLoader() {}

    /// @throws CommandException a file has an error
    public static NodeTls open(Config config, Clocks clocks, Telemetry telemetry) throws CommandException {
        NodeCertificates certificates = new NodeCertificates(clocks, telemetry);
        Map<TlsConfigKeys, ServerTls> ports = new HashMap<>();
        try {
            for (TlsConfigKeys listener : TlsConfigCheck.ports(config)) {
                ports.put(listener,
                        certificates.server(TlsConfigCheck.files(config, listener), clients(config, listener)));
            }
            Optional<ClientTls> toIngestNodes = TlsConfigCheck.isToIngestNodes(config)
                    ? Optional.of(certificates.client(TlsConfigCheck.files(config, IngestLinkSettings.GATEWAY_TLS)))
                    : Optional.empty();
            Optional<ClientTls> toStorage = TlsConfigCheck.isToStorage(config)
                    ? Optional.of(certificates.client(TlsConfigCheck.files(config, HandoffSettings.FLIGHT_TLS)))
                    : Optional.empty();
            // A node that calls no other node still needs its root CA for the alarm about the root's expiry.
            TlsFiles roots =
                    new TlsFiles(Optional.empty(), Optional.empty(), config.get(TlsSettings.TLS_SERVER_AUTHORITIES));
            if (!ports.isEmpty() && roots.errors().isEmpty()) {
                var _ = certificates.trustManager(roots);
            }
            return new NodeTls(certificates, ports, toIngestNodes, toStorage);
        } catch (InvalidConfigFileException e) {
            throw CommandException.usage(String.valueOf(e.getMessage()), e).see("docs/security.md#tls");
        }
    }

    /// Without authentication, a client of the OTLP ports has only its certificate to show. The other ports check each
    /// call, so that they can also take tokens, and so that probes of `/health` need neither.
    private static ClientCertificates clients(Config config, TlsConfigKeys listener) {
        boolean isForClients = listener == GrpcSettings.GRPC_TLS || listener == HttpSettings.HTTP_TLS;
        return isForClients && !config.get(AccessSettings.AUTHENTICATION)
                ? ClientCertificates.DEMANDED
                : ClientCertificates.ASKED;
    }
}
