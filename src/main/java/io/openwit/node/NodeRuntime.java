package io.openwit.node;

import io.openwit.admin.AdminServer;
import io.openwit.admin.api.AuditFile;
import io.openwit.admin.api.Credentials;
import io.openwit.admin.api.RefusedInput;
import io.openwit.columnar.CompressionCodecs;
import io.openwit.config.Config;
import io.openwit.config.ConfigKeys;
import io.openwit.config.rules.FlightEndpoints;
import io.openwit.config.rules.MemoryPlan;
import io.openwit.gateway.Quota;
import io.openwit.gateway.Tokens;
import io.openwit.handoff.Destination;
import io.openwit.model.BatchId;
import io.openwit.model.ClusterView;
import io.openwit.model.MemberState;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.process.CommandException;
import io.openwit.process.DataDirectory;
import io.openwit.process.Loops;
import io.openwit.process.StopSteps;
import io.openwit.process.SystemClocks;
import io.openwit.telemetry.Metrics;
import io.openwit.telemetry.Telemetry;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// One node in this process: starts the parts of its role in order, and stops them in reverse order.
///
/// Start: directory, storage, metadata and WAL with its followers, admin address, gateway, doors. Stop: doors (requests
/// in flight are answered), gateway, WAL (its followers get `shutdown.timeout_ms` to catch up), storage, Postgres,
/// directory.
public final class NodeRuntime {
    private static final Logger LOG = Logger.getLogger(NodeRuntime.class.getName());
    private static final Duration LOOP_PAUSE = Duration.ofSeconds(1);

    private final Config config;
    private final Consumer<String> fatal;
    private final Doors doors = new Doors();
    private final StopSteps stops = new StopSteps();
    private volatile MemberState state = MemberState.JOINING;

    /// Of this start of the node; 0 until it is known.
    private volatile long epoch;

    private volatile boolean isReplaced;
    private @Nullable Telemetry telemetry;
    private volatile @Nullable StoragePart storage;
    private volatile @Nullable IngestPart ingest;
    private volatile @Nullable GatewayPart gateway;
    private volatile @Nullable KafkaDoor kafka;
    private volatile @Nullable ClusterPart cluster;
    private final ClusterPart.Parts parts =
            new ClusterPart.Parts(() -> state, () -> ingest, () -> gateway, () -> kafka, () -> storage);

    /// @param fatal called when a disk has failed; does not return
    public NodeRuntime(Config config, Consumer<String> fatal) {
        this.config = config;
        this.fatal = fatal;
    }

    /// Opens everything up to the doors. The caller has to call [#stop] in any case. It closes what was opened before a
    /// failure.
    ///
    /// @throws CommandException the configuration does not fit the machine; the message says what to change
    /// @throws IOException a disk or another node failed
    /// @throws InterruptedException the node was asked to stop while it waited for another node
    public void start() throws CommandException, IOException, InterruptedException {
        CompressionCodecs.checkInstalled();
        DataDirectory directory = DataDirectory.open(config.get(ConfigKeys.DATA_DIR));
        stops.add("directory", directory::close);
        Tracing tracing = Tracing.of(config);
        stops.add("tracing", tracing::close);
        SystemClocks clocks = new SystemClocks();
        Telemetry counting = new Telemetry(clocks, tracing.spans());
        telemetry = counting;
        MemoryPlan memory = MemoryPlan.ofProcess(config);
        memory.parts().forEach((part, bytes) ->
                counting.metrics().memoryLimitBytes.labelValues(part).set(bytes));
        LOG.log(
                memory.fits() ? Level.INFO : Level.WARNING,
                "memory: {0}{1}",
                new Object[] {memory, memory.fits() ? "" : "; the sum exceeds the ceiling (memory.max_memory_gb)"});
        ExecutorService virtualThreads = Executors.newVirtualThreadPerTaskExecutor();
        stops.add("tasks", virtualThreads::shutdownNow);
        NodeTls tls = NodeTls.open(config, clocks, counting);
        Wiring wiring = new Wiring(
                config,
                memory,
                directory,
                clocks,
                counting,
                virtualThreads,
                new SecureRandom(),
                new Loops(counting.alarms(), LOOP_PAUSE),
                doors,
                tls,
                fatal);
        stops.add("watchers of files", wiring.loops()::endRemaining);
        wiring.loops().start("certificates", tls.certificates());
        startAudit(wiring);
        start(wiring);
    }

    /// Stopped last, so that the file has the events of the other parts.
    private void startAudit(Wiring wiring) {
        AuditFile audit = new AuditFile(wiring.directory().path(), wiring.telemetry(), AuditFile.MAX_BYTES);
        wiring.loops().start("audit", audit);
        stops.add("audit", () -> {
            if (wiring.loops().stop("audit", wiring.stopTimeout())) {
                wiring.telemetry().audit().summarise();
                audit.step();
            }
        });
    }

    private void start(Wiring wiring) throws CommandException, IOException, InterruptedException {
        Credentials credentials = new Credentials(
                config, wiring.directory().path(), wiring.clocks(), wiring.random(), wiring.telemetry(), wiring.loops());
        Optional<Tokens> clients = credentials.ofClients();
        Supplier<Map<TenantId, Quota>> quotas = credentials.quotas();
        Predicate<String> gateways = credentials.ofGateways();
        Optional<MetadataStart> metadata =
                wiring.role().hasMetadata() ? Optional.of(MetadataStart.begin(wiring)) : Optional.empty();
        metadata.ifPresent(starting -> stops.add("metadata", starting::stop));
        boolean ownStorage = FlightEndpoints.isStorageInside(config);
        Optional<String> ownToken =
                ownStorage && wiring.role().hasIngest() ? credentials.drawOwn() : Optional.empty();
        // Joins without an epoch, so that this process replaces no other one yet.
        ClusterPart joined = new ClusterPart(wiring, () -> epoch, parts);
        cluster = joined;
        stops.add("cluster", joined::stop);
        if (ownStorage) {
            StoragePart part = StoragePart.start(wiring, credentials.ofSenders(ownToken));
            storage = part;
            stops.add("storage", part::stop);
        }
        if (metadata.isPresent() && wiring.role().hasIngest()) {
            refuseSecondNode(wiring);
            IngestPart part = IngestPart.start(wiring, metadata.get().await(), target(ownToken, credentials),
                    gateways);
            ingest = part;
            stops.add("ingest node", part::stop);
            announce(part.node().epoch());
        } else {
            refuseSecondNode(wiring);
            announce(StartEpoch.ofClock(wiring));
        }
        Optional<MetadataPart> postgres = metadata.isPresent() ? Optional.of(metadata.get().await()) : Optional.empty();
        joined.follow(postgres);
        stops.add("drain", joined::stopFollowing);
        RefusedInput refused = wiring.role().hasGateway() ? new RefusedInput(config, wiring.deadLetters(), wiring.clocks(), wiring.telemetry(), wiring.loops()) : null;
        AdminServer admin =
                AdminPart.server(wiring, credentials, clients, Optional.ofNullable(refused), joined, parts);
        // The admin address is closed after the gateway, so that the draining of requests can be watched.
        stops.add("admin address", admin::close);
        // It is opened before the gateway, because a gateway that waits for its ingest nodes must be able to report
        // that.
        doors.open("admin", ConfigKeys.ADMIN_PORT, config.get(ConfigKeys.ADMIN_BIND),
                config.get(ConfigKeys.ADMIN_PORT), () -> {
            admin.start();
            return admin.port();
        });
        if (refused != null) {
            stops.add("refused input", () -> refused.stop(wiring.stopTimeout()));
            IngestPart own = ingest;
            GatewayPart part = own == null
                    ? GatewayPart.remote(wiring, clients, quotas, refused, joined.members())
                    : GatewayPart.direct(wiring, clients, quotas, refused, own.node());
            gateway = part;
            stops.add("gateway", part::stop);
            refused.redriveThrough(part.gateway());
        }
        openDoors(wiring, refused);
        Optional.ofNullable(ingest).ifPresent(IngestPart::replacePredecessor);
        if (joined.startControl()) {
            stops.add("control plane", joined::stopControl);
        }
        if (ingest != null) {
            Replacement replacement = new Replacement(wiring, ingest, joined, parts, this::leaveForSuccessor);
            replacement.start();
            stops.add("successor", replacement::stop);
        }
        enter(MemberState.READY);
        LOG.log(Level.INFO, "node ready: node={0} role={1} directory={2}", new Object[] {
            config.get(ConfigKeys.NODE_ID_KEY), wiring.role().label(), wiring.directory().path()
        });
    }

    private void enter(MemberState entered) {
        if (isReplaced && entered == MemberState.READY) {
            return;
        }
        state = entered;
        ClusterPart part = cluster;
        if (part != null) {
            part.tellDoors();
        }
    }

    private void leaveForSuccessor() {
        isReplaced = true;
        enter(MemberState.LEAVING);
    }

    /// @throws CommandException another process runs as the same node
    private void refuseSecondNode(Wiring wiring) throws CommandException, InterruptedException {
        Optional<ClusterView> seen = Objects.requireNonNull(cluster).firstView();
        if (seen.isPresent()) {
            SecondNode.check(seen.get(), config.get(ConfigKeys.NODE_ID_KEY), wiring.directory().path());
        }
    }

    /// Takes the place of earlier starts of this node in the cluster.
    private void announce(long epochOfStart) {
        epoch = epochOfStart;
        ClusterPart part = cluster;
        if (part != null) {
            part.announce();
        }
    }

    /// The endpoints that the handoff sends to.
    ///
    /// @param ownToken operators restore batches to the storage of this process with it
    private HandoffPart.Target target(Optional<String> ownToken, Credentials credentials) throws IOException {
        StoragePart own = storage;
        if (own == null) {
            return new HandoffPart.Target(
                    FlightEndpoints.of(config), config.get(ConfigKeys.FLIGHT_TOKEN_FILE), Optional.empty());
        }
        if (ownToken.isPresent()) {
            credentials.writeOwn(ownToken.get());
        }
        Destination inside = new Destination(Destination.ONLY, own.endpoint());
        return new HandoffPart.Target(
                List.of(inside),
                config.get(ConfigKeys.FLIGHT_TOKEN_FILE),
                Optional.of(own.inside(this::hasNamed)));
    }

    /// Whether the gateway of this process has given the name to a batch since it started.
    private boolean hasNamed(BatchId origin) {
        GatewayPart part = gateway;
        return part != null && part.gateway().hasNamed(origin);
    }

    private void openDoors(Wiring wiring, @Nullable RefusedInput refused) throws CommandException {
        IngestPart ingestPart = ingest;
        if (ingestPart != null) {
            ingestPart.openDoor();
            stops.add("bulk door", ingestPart::closeDoor);
        }
        GatewayPart gatewayPart = gateway;
        if (gatewayPart != null && refused != null) {
            gatewayPart.openDoors();
            if (config.get(ConfigKeys.KAFKA_ENABLED)) {
                ClusterPart joined = Objects.requireNonNull(cluster);
                KafkaDoor door = new KafkaDoor(
                        () -> new KafkaPart(wiring, gatewayPart.gateway(), refused.records()), joined.drains());
                kafka = door;
                stops.add("kafka", door::stop);
                // An operator may have changed it meanwhile.
                door.drain(joined.drains());
            }
        }
    }

    /// `ready grpc=HOST:PORT …`, with the doors that this role has.
    public String readyLine() {
        return doors.readyLine();
    }

    /// Maps the name of each open door to its HOST:PORT.
    public Map<String, String> doors() {
        return doors.addresses();
    }

    /// Rows of one signal that were acknowledged since the start.
    public long acceptedRows(Signal signal) {
        return rows(signal, metrics -> metrics.rowsAccepted);
    }

    /// Rows of one signal that were counted as duplicates since the start.
    public long duplicateRows(Signal signal) {
        return rows(signal, metrics -> metrics.rowsDuplicate);
    }

    /// Rows of one signal that the storage of this process has taken since the start. SQL finds them from then on.
    public long storedRows(Signal signal) {
        return rows(signal, metrics -> metrics.storageRows);
    }

    /// The metrics of this node.
    ///
    /// @throws IllegalStateException the node has not been started
    public Metrics metrics() {
        Telemetry counted = telemetry;
        if (counted == null) {
            throw new IllegalStateException("the node has not been started");
        }
        return counted.metrics();
    }

    private long rows(Signal signal, Function<Metrics, Counter> counter) {
        Telemetry counted = telemetry;
        if (counted == null) {
            return 0;
        }
        double sum = 0;
        for (CounterDataPointSnapshot point : counter.apply(counted.metrics()).collect().getDataPoints()) {
            if (signal.label().equals(point.getLabels().get("signal"))) {
                sum += point.getValue();
            }
        }
        return (long) sum;
    }

    /// Bytes of the WAL that the slowest follower of this process has not processed yet; 0 if there is no WAL.
    public long followerLagBytes() {
        IngestPart part = ingest;
        return part == null ? 0 : part.lagBytes();
    }

    /// Stops all started parts in reverse order. A part that fails to stop is logged, and the others are stopped all
    /// the same. Call this after [#start] has returned or thrown. A second call does nothing.
    public synchronized void stop() {
        enter(MemberState.LEAVING);
        ClusterPart part = cluster;
        cluster = null;
        if (part != null) {
            part.announce();
        }
        stops.run();
    }
}
