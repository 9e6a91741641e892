package io.openwit.simulation.cluster;

import io.openwit.base.model.ClusterView;
import io.openwit.base.model.Signal;
import io.openwit.base.stepper.Stepper;
import io.openwit.cluster.IngestNodeRouteUpdater;
import io.openwit.cluster.StandaloneMemberRoutes;
import io.openwit.gateway.ExportRequest;
import io.openwit.gateway.Gateway;
import io.openwit.gateway.GatewayConfig;
import io.openwit.gateway.GatewayKeys;
import io.openwit.gateway.IngestNodeRoutes;
import io.openwit.gateway.PendingAnswer;
import io.openwit.gateway.RejectedRowSink;
import io.openwit.gateway.RequestEncoding;
import io.openwit.gateway.access.Caller;
import io.openwit.gateway.limits.BodyRejectedException;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.wire.rules.RowContentLimits;
import io.openwit.wire.rules.RowRules;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// The real gateway of one process, with the routes that follow from its view of the cluster.
final class RunningGateway {
    private static final Duration BATCH_TIMEOUT = Duration.ofMillis(200);
    private static final String PORT_NAME = "http";

    /// One worker, so that requests are read in the order of their arrival.
    private static final GatewayConfig CONFIG = new GatewayConfig(
            GatewayKeys.of(1_000, 1 << 20, BATCH_TIMEOUT, 32 << 20, 1_000), 1 << 20, RowContentLimits.DEFAULT,
            GatewayConfig.Limits.of(1));

    private final SimulatedProcess process;
    private final BulkLinks links;
    private final Stepper routing;
    private final BooleanSupplier hasRoutes;
    private final Gateway gateway;
    private boolean hasOpened;

    RunningGateway(Machine machine, Supplier<ClusterView> view, Surroundings around) {
        process = machine.process();
        links = new BulkLinks(machine.name(), process, view, around);
        Supplier<IngestNodeRoutes> routes;
        if (machine.hasIngest()) {
            StandaloneMemberRoutes.Own own = new StandaloneMemberRoutes.Own(
                    machine.name(), machine.server(), links.open(machine.server(), machine.name()), () -> false);
            StandaloneMemberRoutes ofMember =
                    new StandaloneMemberRoutes(own, links, view, process, process.telemetry());
            routing = ofMember;
            routes = ofMember::current;
            hasRoutes = ofMember::hasTriedAll;
        } else {
            IngestNodeRouteUpdater ofGateway = new IngestNodeRouteUpdater(links, view, process, process.telemetry());
            routing = ofGateway;
            routes = ofGateway::current;
            hasRoutes = () -> ofGateway.current() != null && ofGateway.key() != null;
        }
        gateway = new Gateway(
                CONFIG,
                null,
                Map::of,
                routes,
                RunningIngest.KEY,
                process,
                () -> false,
                (_, _) -> RowRules.NONE,
                RejectedRowSink.COUNTED,
                process.telemetry(),
                process.turns(),
                around.timeline().random());
    }

    SimulatedProcess process() {
        return process;
    }

    /// Whether clients can connect.
    boolean isOpen() {
        return hasOpened && !process.hasEnded();
    }

    /// Passes a request to the gateway, as a source does.
    PendingAnswer submit(Request request) {
        try {
            RequestBody body = gateway.newBody(request.tenant(), PORT_NAME);
            body.write(request.body(), 0, request.body().length);
            Caller caller = new Caller(request.tenant(), "client", EnumSet.allOf(Signal.class));
            PendingAnswer answer = gateway.submit(new ExportRequest(
                    caller, request.signal(), RequestEncoding.PROTOBUF, body, request.key().orElse(null), PORT_NAME));
            var _ = answer.outcome().thenRun(body::close);
            process.after(Duration.ZERO, this::work);
            process.after(BATCH_TIMEOUT.dividedBy(4), this::work);
            return answer;
        } catch (BodyRejectedException e) {
            throw new AssertionError("the clients of the simulation cannot fill a gateway", e);
        }
    }

    private void work() {
        gateway.workers().getFirst().step();
    }

    void tick() {
        links.tick();
        routing.step();
        hasOpened |= hasRoutes.getAsBoolean();
        work();
    }
}
