package io.openwit.config.rules;

import io.openwit.base.keys.Config;
import io.openwit.base.model.Clocks;
import io.openwit.base.process.CommandException;
import io.openwit.base.reload.InvalidConfigFileException;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.base.tls.ClientTls;
import io.openwit.base.tls.NodeCertificates;
import io.openwit.base.tls.NodeTls;
import io.openwit.base.tls.ServerTls;
import io.openwit.base.tls.ServerTls.ClientCertificates;
import io.openwit.base.tls.TlsConfigKeys;
import io.openwit.bulk.IngestLinkSettings;
import io.openwit.gateway.access.AccessSettings;
import io.openwit.handoff.HandoffSettings;
import io.openwit.source.grpc.GrpcSettings;
import io.openwit.source.http.HttpSettings;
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
