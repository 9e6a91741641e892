package io.openwit.config.rules;

import io.openwit.base.keys.Config;
import io.openwit.base.model.Clocks;
import io.openwit.base.process.CommandException;
import io.openwit.base.reload.InvalidFileException;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.base.tls.Certificates;
import io.openwit.base.tls.ClientTls;
import io.openwit.base.tls.NodeTls;
import io.openwit.base.tls.ServerTls;
import io.openwit.base.tls.ServerTls.ClientCertificates;
import io.openwit.base.tls.TlsKeys;
import io.openwit.follower.handoff.HandoffSettings;
import io.openwit.gateway.access.AccessSettings;
import io.openwit.source.grpc.GrpcSettings;
import io.openwit.source.http.HttpSettings;
import io.openwit.wire.bulk.BulkSettings;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/// Reads the certificates that the ports and connections of a node use.
public final class CertificateLoader {
    private CertificateLoader() {}

    /// @throws CommandException a file has a mistake
    public static NodeTls open(Config config, Clocks clocks, Telemetry telemetry) throws CommandException {
        Certificates certificates = new Certificates(clocks, telemetry);
        Map<TlsKeys, ServerTls> ports = new HashMap<>();
        try {
            for (TlsKeys listener : TlsRules.ports(config)) {
                ports.put(listener, certificates.server(TlsRules.files(config, listener), clients(config, listener)));
            }
            Optional<ClientTls> toIngestNodes = TlsRules.isToIngestNodes(config)
                    ? Optional.of(certificates.client(TlsRules.files(config, BulkSettings.GATEWAY_TLS)))
                    : Optional.empty();
            Optional<ClientTls> toStorage = TlsRules.isToStorage(config)
                    ? Optional.of(certificates.client(TlsRules.files(config, HandoffSettings.FLIGHT_TLS)))
                    : Optional.empty();
            return new NodeTls(certificates, ports, toIngestNodes, toStorage);
        } catch (InvalidFileException e) {
            throw CommandException.usage(String.valueOf(e.getMessage()), e).see("docs/security.md#tls");
        }
    }

    /// Without authentication, a client of the OTLP ports has only its certificate to show. The other ports check each
    /// call, so that they can also take tokens, and so that probes of `/health` need neither.
    private static ClientCertificates clients(Config config, TlsKeys listener) {
        boolean isForClients = listener == GrpcSettings.GRPC_TLS || listener == HttpSettings.HTTP_TLS;
        return isForClients && !config.get(AccessSettings.AUTHENTICATION)
                ? ClientCertificates.DEMANDED
                : ClientCertificates.ASKED;
    }
}
