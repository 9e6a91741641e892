package io.openwit.config.rules;

import io.openwit.base.keys.Config;
import io.openwit.base.model.Clocks;
import io.openwit.base.process.CommandException;
import io.openwit.base.reload.MistakenFileException;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.base.tls.Certificates;
import io.openwit.base.tls.ClientTls;
import io.openwit.base.tls.NodeTls;
import io.openwit.base.tls.ServerTls;
import io.openwit.base.tls.ServerTls.ClientCertificates;
import io.openwit.base.tls.TlsKeys;
import io.openwit.door.grpc.GrpcSettings;
import io.openwit.door.http.HttpSettings;
import io.openwit.follower.handoff.HandoffSettings;
import io.openwit.gateway.access.AccessSettings;
import io.openwit.wire.bulk.BulkSettings;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/// Reads the certificates that the doors and connections of a node use.
public final class TlsOpening {
    private TlsOpening() {}

    /// @throws CommandException a file has a mistake
    public static NodeTls open(Config config, Clocks clocks, Telemetry telemetry) throws CommandException {
        Certificates certificates = new Certificates(clocks, telemetry);
        Map<TlsKeys, ServerTls> doors = new HashMap<>();
        try {
            for (TlsKeys door : TlsRules.doors(config)) {
                doors.put(door, certificates.server(TlsRules.files(config, door), clients(config, door)));
            }
            Optional<ClientTls> toIngestNodes = TlsRules.isToIngestNodes(config)
                    ? Optional.of(certificates.client(TlsRules.files(config, BulkSettings.GATEWAY_TLS)))
                    : Optional.empty();
            Optional<ClientTls> toStorage = TlsRules.isToStorage(config)
                    ? Optional.of(certificates.client(TlsRules.files(config, HandoffSettings.FLIGHT_TLS)))
                    : Optional.empty();
            return new NodeTls(certificates, doors, toIngestNodes, toStorage);
        } catch (MistakenFileException e) {
            throw CommandException.usage(e.getMessage() + "; see docs/security.md#tls", e);
        }
    }

    /// Without authentication, a client of the OTLP doors has only its certificate to show. The other doors check each
    /// call, so that they can also take tokens, and so that probes of `/health` need neither.
    private static ClientCertificates clients(Config config, TlsKeys door) {
        boolean isForClients = door == GrpcSettings.GRPC_TLS || door == HttpSettings.HTTP_TLS;
        return isForClients && !config.get(AccessSettings.AUTHENTICATION)
                ? ClientCertificates.DEMANDED
                : ClientCertificates.ASKED;
    }
}
