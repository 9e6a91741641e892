package io.openwit.admin.console.flow;

import static io.openwit.admin.console.flow.JsonFields.object;

import io.openwit.admin.ConsolePage;
import io.openwit.admin.NodeStatus;
import io.openwit.admin.console.flow.FlowFigures.DoorFlow;
import io.openwit.admin.console.flow.FlowFigures.FollowerFlow;
import io.openwit.admin.console.flow.FlowFigures.GatewayFlow;
import io.openwit.admin.console.flow.FlowFigures.Load;
import io.openwit.admin.console.flow.FlowFigures.RowRates;
import io.openwit.admin.console.flow.FlowFigures.StorageFlow;
import io.openwit.admin.console.flow.FlowFigures.TenantFlow;
import io.openwit.admin.console.flow.FlowFigures.WalFlow;
import io.openwit.admin.console.flow.FlowWatch.Sample;
import io.openwit.base.keys.HostPort;
import io.openwit.base.model.TenantId;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Balance;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// `/api/flow`: the latest sample. A tenant's token gets only its own balance, rates and verdict.
public final class FlowPage implements ConsolePage {
    private static final Set<String> ALL_INTERFACES = Set.of("0.0.0.0", "::");

    private final FlowWatch watch;
    private final Facts facts;
    private final Supplier<NodeStatus> status;

    /// What stays the same while the node runs.
    ///
    /// @param kafkaBrokers empty if the node reads no Kafka
    /// @param hasBatches whether the node can look up batches
    /// @param hasHttpTls whether the OTLP/HTTP door uses TLS
    public record Facts(
            String version,
            Instant started,
            boolean hasAuthentication,
            Optional<String> kafkaBrokers,
            boolean hasBatches,
            boolean hasLetters,
            boolean hasHttpTls) {}

    public FlowPage(FlowWatch watch, Facts facts, Supplier<NodeStatus> status) {
        this.watch = watch;
        this.facts = facts;
        this.status = status;
    }

    @Override
    public Map<String, @Nullable Object> answer(Question question) throws IOException {
        Sample sample = watch.latest();
        NodeStatus node = status.get();
        Optional<String> tenant = question.viewer().tenant().map(TenantId::value);
        JsonFields page = object()
                .put("node", node.node())
                .put("role", node.role())
                .put("version", facts.version)
                .put("state", node.state())
                .put("ready", node.ready())
                .put("time", sample.time().truncatedTo(ChronoUnit.MILLIS))
                .put("started", facts.started.truncatedTo(ChronoUnit.MILLIS))
                .put("viewer", object()
                        .put("tenant", tenant.orElse(null))
                        .put("operator", tenant.isEmpty())
                        .put("authenticated", facts.hasAuthentication)
                        .map())
                .put("has", has())
                .put("http_url", httpUrl(node, question.host()));
        if (tenant.isPresent()) {
            putOwn(page, sample, tenant.get());
            putStages(page, sample.figures().withoutStages(), node);
        } else {
            Optional<GatewayFlow> gateway = sample.figures().gateway();
            putRows(page, sample.verdict(), gateway.map(GatewayFlow::balance), gateway.map(GatewayFlow::rates));
            putStages(page, sample.figures(), node);
        }
        return page.map();
    }

    private Map<String, @Nullable Object> has() {
        return object()
                .put("gateway", watch.parts.hasGateway())
                .put("wal", watch.parts.wal().isPresent())
                .put("storage", watch.parts.hasStorage())
                .put("batches", facts.hasBatches)
                .put("kafka", facts.kafkaBrokers.isPresent())
                .put("letters", facts.hasLetters)
                .map();
    }

    /// A door on all interfaces gets the name by which the viewer has reached the admin port.
    private @Nullable String httpUrl(NodeStatus node, String viewersHost) {
        String door = node.doors().get("http");
        if (door == null) {
            return null;
        }
        HostPort bound = HostPort.parse(door);
        String host = ALL_INTERFACES.contains(bound.host()) ? viewersHost.replaceAll("^\\[|]$", "") : bound.host();
        return (facts.hasHttpTls ? "https://" : "http://") + new HostPort(host, bound.port());
    }

    private static void putOwn(JsonFields page, Sample sample, String tenant) {
        Optional<TenantFlow> own = Optional.ofNullable(sample.figures().tenants().get(tenant));
        Optional<GatewayFlow> gateway = sample.figures().gateway();
        putRows(
                page,
                sample.tenants().getOrDefault(tenant, sample.unknownTenant()),
                gateway.map(_ -> own.map(TenantFlow::balance).orElse(Balance.ZERO)),
                gateway.map(_ -> own.map(TenantFlow::rates).orElse(RowRates.ZERO)));
    }

    private static void putRows(
            JsonFields page, FlowVerdict verdict, Optional<Balance> balance, Optional<RowRates> rates) {
        page.put("verdict", object()
                .put("level", verdict.level().label())
                .put("sentence", verdict.sentence())
                .put("stage", verdict.stage())
                .map())
                .put("balance", orNull(balance, rows -> object().putAll(rows).put("in_flight", rows.inFlight())))
                .put("rates", orNull(rates, rows -> object()
                        .put("received", rows.received())
                        .put("accepted", rows.accepted())
                        .put("duplicate", rows.duplicate())
                        .put("rejected", rows.rejected())
                        .put("refused", rows.refused())));
    }

    private void putStages(JsonFields page, FlowFigures flow, NodeStatus node) {
        long end = flow.wal().map(WalFlow::end).orElse(0L);
        page.put("doors", flow.gateway().map(gateway -> doors(gateway, node)).orElse(List.of()))
                .put("gateway", orNull(flow.gateway(), gateway -> object()
                        .put("load", load(gateway.load()))
                        .put("memory_share", gateway.memoryShare())))
                .put("wal", orNull(flow.wal(), FlowPage::wal))
                .put("followers", flow.followers().stream().map(follower -> follower(follower, end).map()).toList())
                .put("storage", orNull(flow.storage(), FlowPage::storage))
                .put("alarms", flow.alarms().entrySet().stream()
                        .map(alarm -> object()
                                .put("name", alarm.getKey())
                                .put("detail", alarm.getValue())
                                .put("remedy", Alarm.ofName(alarm.getKey()).remedy())
                                .map())
                        .toList());
    }

    private List<Map<String, @Nullable Object>> doors(GatewayFlow gateway, NodeStatus node) {
        Map<String, @Nullable String> addresses = new LinkedHashMap<>();
        addresses.put("grpc", node.doors().get("grpc"));
        addresses.put("http", node.doors().get("http"));
        // Exporters send Arrow to the gRPC door. The door `bulk` of the ready line is that for gateways.
        addresses.put("bulk", gateway.doors().containsKey("bulk") ? node.doors().get("grpc") : null);
        addresses.put("kafka", facts.kafkaBrokers.orElse(null));
        addresses.values().removeIf(Objects::isNull);
        List<Map<String, @Nullable Object>> doors = new ArrayList<>();
        addresses.forEach((name, address) -> {
            DoorFlow door = gateway.doors().getOrDefault(name, new DoorFlow(0, 0));
            doors.add(object()
                    .put("name", name)
                    .put("address", address)
                    .put("rows_per_second", door.rowsPerSecond())
                    .put("bytes_per_second", door.bytesPerSecond())
                    .map());
        });
        return doors;
    }

    private static JsonFields wal(WalFlow wal) {
        return object()
                .put("load", load(wal.load()))
                .put("rows_per_second", wal.rowsPerSecond())
                .put("used_bytes", wal.usedBytes())
                .put("max_bytes", wal.maxBytes())
                .put("oldest", wal.oldest())
                .put("end", wal.end())
                .put("seconds_until_full", wal.secondsUntilFull());
    }

    private static JsonFields follower(FollowerFlow follower, long walEnd) {
        return object()
                .put("name", follower.part().name())
                .put("kind", follower.part().kind())
                .put("target", follower.part().target())
                .put("load", load(follower.load()))
                .put("failing", follower.failure().isPresent())
                .put("position", walEnd - follower.lagBytes())
                .put("lag_bytes", follower.lagBytes())
                .put("lag_rows", follower.lagRows())
                .put("age_seconds", follower.ageSeconds())
                .put("rows_per_second", follower.rowsPerSecond())
                .put("seconds_to_catch_up", follower.secondsToCatchUp());
    }

    private static JsonFields storage(StorageFlow storage) {
        return object()
                .put("load", load(storage.load()))
                .put("rows_per_second", storage.rowsPerSecond())
                .put("pending_rows", storage.pendingRows())
                .put("bytes", storage.bytes())
                .put("free_bytes", storage.freeBytes());
    }

    private static @Nullable Map<String, @Nullable Object> load(Load load) {
        return load.equals(Load.UNKNOWN)
                ? null
                : object().put("busy", load.busy()).put("idle", load.idle()).put("blocked", load.blocked()).map();
    }

    private static <T> @Nullable Map<String, @Nullable Object> orNull(
            Optional<T> value, Function<T, JsonFields> fields) {
        return value.isPresent() ? fields.apply(value.get()).map() : null;
    }
}
