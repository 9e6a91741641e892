package io.openwit.node;

import io.openwit.admin.AdminApi;
import io.openwit.admin.AdminConfig;
import io.openwit.admin.AdminServer;
import io.openwit.admin.NodeStatus;
import io.openwit.admin.api.Credentials;
import io.openwit.admin.api.RefusedInput;
import io.openwit.admin.api.SchemaPage;
import io.openwit.config.ConfigKeys;
import io.openwit.gateway.Tokens;
import io.openwit.model.MemberState;
import io.openwit.process.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/// Connects the admin address to the parts of this process.
final class AdminPart {
    private AdminPart() {}

    /// @param clients empty without authentication
    /// @param refused empty if the process has no gateway
    /// @param parts asked again for each request, because some of them start later or come and go
    static AdminServer server(
            Wiring wiring,
            Credentials credentials,
            Optional<Tokens> clients,
            Optional<RefusedInput> refused,
            ClusterPart cluster,
            ClusterPart.Parts parts)
            throws CommandException {
        Optional<IngestPart> ingest = Optional.ofNullable(parts.ingest().get());
        List<AdminApi.Letters> letters = new ArrayList<>();
        ingest.map(IngestPart::letters).ifPresent(letters::add);
        refused.map(RefusedInput::letters).ifPresent(letters::addAll);
        Optional<Supplier<String>> operators = credentials.ofOperators();
        AdminApi api = new AdminApi(
                () -> status(wiring, cluster),
                (certificateName, header) -> credentials.viewer(clients, operators, certificateName, header),
                ingest.map(part -> part.metadata().pages()),
                Optional.ofNullable(parts.storage().get()).map(StoragePart::queries),
                letters,
                () -> Optional.ofNullable(parts.kafka().get()).flatMap(KafkaDoor::page),
                () -> Optional.ofNullable(parts.gateway().get()).map(part -> new SchemaPage(part.gateway().schemas())),
                cluster.page());
        AdminConfig config = AdminConfig.of(
                        wiring.get(ConfigKeys.ADMIN_BIND),
                        wiring.get(ConfigKeys.ADMIN_PORT),
                        wiring.get(ConfigKeys.PROMETHEUS))
                .with(credentials.ofScrapers(), wiring.tls().door(ConfigKeys.ADMIN_TLS));
        return new AdminServer(config, api, wiring.telemetry(), wiring.virtualThreads());
    }

    private static NodeStatus status(Wiring wiring, ClusterPart cluster) {
        MemberState state = cluster.state();
        return new NodeStatus(
                state == MemberState.READY,
                state.label(),
                wiring.get(ConfigKeys.NODE_ID_KEY).value(),
                wiring.role().label(),
                wiring.doors().addresses(),
                wiring.get(ConfigKeys.WAL_SYNC));
    }
}
