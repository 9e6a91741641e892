package io.openwit.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.gateway.access.AccessControl;
import io.openwit.gateway.access.TokenLookup;
import io.openwit.gateway.access.UnauthenticatedClient;
import io.openwit.gateway.limits.Admission;
import io.openwit.gateway.limits.BodyRejectedException;
import io.openwit.gateway.limits.Jitter;
import io.openwit.gateway.limits.MemoryPermits;
import io.openwit.gateway.limits.Quota;
import io.openwit.gateway.limits.Quotas;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.gateway.limits.UnansweredRequests;
import io.openwit.gateway.rules.RowRuleSupplier;
import io.openwit.keys.ConfigValues;
import io.openwit.model.AsyncBatchConsumer;
import io.openwit.model.BatchId;
import io.openwit.model.Clocks;
import io.openwit.model.FingerprintKey;
import io.openwit.model.KafkaRecordHolders;
import io.openwit.model.NodeId;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Rejected;
import io.openwit.model.Outcome.Rejected.Cause;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.stepper.Stepper;
import io.openwit.system.OperatingSystem;
import io.openwit.telemetry.Metrics;
import io.openwit.telemetry.RequestTrace;
import io.openwit.telemetry.Telemetry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Takes the requests of all sources to a worker, and answers each when its rows are durable. Thread-safe.
///
/// A source authenticates its client with [#access], gets a body from [#admission], and writes it. Then it calls
/// [#submit], and closes the body after the answer. The gateway works only in these calls and in the steps of its
/// [#workers].
public final class Gateway implements AutoCloseable {
    /// Bits of a request's number that are reserved for its pieces.
    private static final int PIECE_BITS = 20;

    /// Most requests that wait for one worker. If the queue is full, the request is throttled.
    static final int MAX_QUEUE = 1 << 16;

    /// A worker with this many bytes of waiting requests has a backlog. It reads them in a few milliseconds.
    private static final int BACKLOG_BYTES = 1 << 20;

    /// A request of this size gains more from a worker that is free than from a batch that it shares.
    private static final int LARGE_BYTES = 256 << 10;

    /// An ordered run takes at most this fraction of the buffer, so that a worker finds the memory to read it.
    private static final int RUNS_PER_BUFFER = 16;

    private static final int MIN_ORDERED_BATCH_BYTES = 1 << 20;

    private final GatewayDependencies shared;
    private final Metrics metrics;
    private final AccessControl access;
    private final Admission admission;
    private final GatewayRules rules;

    /// Random number, drawn at every start. Together with the number of a request it is a unique name.
    private final long incarnation;

    private final AtomicLong requests = new AtomicLong();
    private final ExpectedRetries expectedRetries;
    private final UnansweredRequests unanswered;
    private final PoisonRequestTracker poisonRequests;
    private final List<GatewayWorker> workers = new ArrayList<>();
    private volatile boolean closed;

    /// What the operator lets clients send.
    ///
    /// @param tokens null if authentication is switched off
    /// @param quotas the present quotas; a tenant without one is not limited
    /// @param rejects keeps the rejected rows
    public record Policy(
            @Nullable TokenLookup tokens, Supplier<Map<TenantId, Quota>> quotas, RowRuleSupplier rules,
            RejectedRowSink rejects) {}

    /// What the gateway knows from its ingest nodes.
    ///
    /// @param routes the present ingest nodes; asked once for each request
    /// @param clockSuspect whether the wall clock may be wrong; then no row is rejected for its time
    public record IngestNodes(Supplier<IngestNodeRoutes> routes, FingerprintKey key, BooleanSupplier clockSuspect) {}

    /// What the process provides.
    ///
    /// @param virtualThreads runs the calls to ingest nodes, which block
    public record Environment(Clocks clocks, Telemetry telemetry, Executor virtualThreads, RandomGenerator random) {}

    public Gateway(GatewayConfig config, Policy policy, IngestNodes nodes, Environment environment) {
        Clocks clocks = environment.clocks();
        Telemetry telemetry = environment.telemetry();
        ConfigValues keys = config.keys();
        metrics = telemetry.metrics();
        incarnation = environment.random().nextLong();
        expectedRetries = new ExpectedRetries(clocks, metrics);
        unanswered = new UnansweredRequests(clocks);
        access = new AccessControl(policy.tokens(), keys, telemetry);
        rules = new GatewayRules(config, policy.rules(), clocks, nodes, telemetry);
        poisonRequests = new PoisonRequestTracker(policy.rejects(), rules::hidesSecrets, clocks);

        Jitter jitter = new Jitter(environment.random());
        Quotas quotas = new Quotas(policy.quotas(), clocks, telemetry, jitter);
        MemoryPermits permits = new MemoryPermits(keys.get(GatewaySettings.BUFFER_BYTES), config.limits().workBytes(),
                keys.get(GatewaySettings.BUFFER_MESSAGES), clocks, metrics, jitter);
        admission = new Admission(quotas, permits, config.maxRequestBytes(), clocks, metrics);

        shared = new GatewayDependencies(
                config, nodes.routes(), nodes.key(), clocks, nodes.clockSuspect(), policy.rules(), policy.rejects(),
                telemetry, permits, admission.buffers(), new BatchOriginGenerator(incarnation), rules.schemas(),
                rules.watch(), HeavyRequestTurn.turnsOf(config.limits().workers()), new SealedBatchOpener());
        IngestNodeDelivery delivery = new IngestNodeDelivery(shared, jitter, environment.virtualThreads());
        for (int i = 0; i < config.limits().workers(); i++) {
            workers.add(new GatewayWorker(shared, delivery));
        }
    }

    public AccessControl access() {
        return access;
    }

    public Admission admission() {
        return admission;
    }

    public GatewayRules rules() {
        return rules;
    }

    GatewayWorker firstWorker() {
        return workers.getFirst();
    }

    /// The workers. The caller steps each with its own thread as long as there are requests.
    public List<Stepper> workers() {
        return List.copyOf(workers);
    }

    /// How many processors the gateway may keep busy. A source has as many event loops and decompressors.
    public int processors() {
        return workers.size();
    }

    /// Whether this gateway has given the name to a batch since it started.
    public boolean hasNamed(BatchId origin) {
        return shared.origins().has(origin);
    }

    /// Begins the trace of a request. The source passes it on with the request, and ends it with the answer.
    ///
    /// @param header as in [UnauthenticatedClient#header]
    public RequestTrace trace(String source, Function<String, @Nullable String> header) {
        return shared.telemetry().spans().request(source, header);
    }

    /// Whether this gateway follows the cluster, and so asks the ingest nodes about Kafka's uncommitted records.
    public boolean isInCluster() {
        return shared.routes().get().nodes().getFirst().member().isPresent();
    }

    /// The ingest nodes that take new rows.
    public KafkaRecordHolders routedNodes() {
        return isInCluster()
                ? KafkaRecordHolders.of(shared.routes().get().table().nodes().stream().map(NodeId::new).toList())
                : KafkaRecordHolders.ANY;
    }

    /// Takes over a Kafka partition. Outside a cluster, its commits never list the nodes.
    ///
    /// @param listed the nodes that the partition's last commit lists; the others as in [KafkaAssignment]
    public KafkaAssignment newAssignment(long end, int maxInFlight, KafkaRecordHolders listed) {
        Optional<ClusterIngestNode> member = shared.routes().get().nodes().getFirst().member();
        if (member.isEmpty()) {
            return new KafkaAssignment(Long.MAX_VALUE, maxInFlight, KafkaRecordHolders.ANY);
        }
        member.get().inherit(listed);
        return new KafkaAssignment(end, maxInFlight, listed,
                other -> shared.routes().get().table().nodes().contains(other.value()));
    }

    /// Begins a run of Kafka records. It gets no larger than the tenant's quota allows in a second.
    public RecordRun newRun(KafkaAssignment assignment, TenantId tenant, Signal signal, String source)
            throws BodyRejectedException {
        ConfigValues keys = shared.config().keys();
        boolean isOrdered = signal == Signal.METRICS && isOrderCheap();
        long maxBytes = isOrdered
                ? Math.clamp(keys.get(GatewaySettings.BUFFER_BYTES) / RUNS_PER_BUFFER, RecordRun.MAX_BYTES,
                        RecordRun.MAX_ORDERED_BYTES)
                : RecordRun.MAX_BYTES;
        return new RecordRun(assignment, admission.newBodyDespiteQuota(tenant, source),
                keys.get(GatewaySettings.BATCH_SIZE), Math.min(maxBytes, admission.bytesPerSecond(tenant)), isOrdered);
    }

    /// A remote node takes a round trip for each batch of an ordered run, which is too slow if batches are small.
    private boolean isOrderCheap() {
        GatewayConfig config = shared.config();
        return config.maxBatchRows() >= GatewaySettings.BATCH_SIZE.defaultValue()
                && config.keys().get(GatewaySettings.BATCH_BYTES) >= MIN_ORDERED_BATCH_BYTES
                || shared.routes().get().nodes().stream().allMatch(route -> route.node() instanceof AsyncBatchConsumer);
    }

    /// Passes a request to a worker, and waits for neither a disk nor a node. The calling thread may decode a small
    /// request itself.
    ///
    /// The body is in use until the outcome is known. That takes at most the timeout of a batch plus the time for
    /// all attempts to deliver the batches to their nodes. A request with a [kept][RequestBody#keep] body may then be
    /// submitted again, and counts as a client's retry.
    public PendingAnswer submit(ExportRequest request) {
        return submit(request, false);
    }

    /// @param hasClientGone whether the answer is [PendingAnswer#undelivered] from the start
    public PendingAnswer submit(ExportRequest request, boolean hasClientGone) {
        return submit(request, null, hasClientGone);
    }

    /// Submits a run, whose body keeps its bytes. After the answer, [RecordRun#outcome] has the outcome of each record.
    public PendingAnswer submit(ExportRequest request, RecordRun run) {
        run.clearOutcomes();
        return submit(request, run, false);
    }

    private PendingAnswer submit(ExportRequest request, @Nullable RecordRun run, boolean hasClientGone) {
        if (request.body().submitted()) {
            metrics.bytesReceived.labelValues(request.source()).inc(request.body().length());
            metrics.balances.account(request.caller().tenant()).arrived(request.body().length());
        }
        request.trace().received(
                request.caller().tenant(), request.signal(), request.body().array(), request.body().length());
        if (closed) {
            return refused(request, "stopping", new Outcome.Unavailable("the gateway is stopping"));
        }
        String key = request.idempotencyKey();
        if (key != null && key.getBytes(UTF_8).length > ExportRequest.MAX_IDEMPOTENCY_KEY_BYTES) {
            return refused(
                    request,
                    "malformed",
                    new Rejected(
                            Cause.MALFORMED,
                            "Idempotency-Key has more than " + ExportRequest.MAX_IDEMPOTENCY_KEY_BYTES + " bytes"));
        }
        if (OperatingSystem.CURRENT.mayConfuse(request.caller().tenant().value())) {
            return refused(request, "malformed", new Rejected(
                    Cause.MALFORMED, "file names ignore case on this system, so a tenant must have no capitals"));
        }
        LongConsumer onDecoded;
        try {
            onDecoded = admission.takeQuota(request.caller().tenant(), request.body().length(), request.source());
        } catch (BodyRejectedException e) {
            return new PendingAnswer(CompletableFuture.completedFuture(e.outcome()), null);
        }
        RequestDedupName ownName = new RequestDedupName(incarnation, requests.incrementAndGet() << PIECE_BITS);
        // The Kafka source counts the failures of its records itself.
        boolean isRecord = request.record() != null;
        long content = isRecord ? 0 : request.body().checksum();
        boolean again = !isRecord && poisonRequests.hasFailed(content);
        RequestDedupNamer namer = new RequestDedupNamer(ownName, expectedRetries);
        if (hasClientGone) {
            namer.answerLost();
        }
        PendingRequest pending =
                new PendingRequest(again ? request.inOwnBatch() : request, run, namer, again || run != null, onDecoded);
        if (shared.routes().get().areMany()) {
            pending.countIn(unanswered.of(request.caller().tenant(), request.signal(), request.source()));
        }
        if (!pickWorker(request, pending.expectsOthers()).offer(pending)) {
            pending.uncount();
            return refused(request, "overload", shared.permits().throttled("the workers' queues are full"));
        }
        CompletableFuture<Outcome> answer = isRecord
                ? pending.outcome()
                : pending.outcome().thenCompose(outcome -> poisonRequests.answer(request, content, again, outcome));
        return new PendingAnswer(answer, pending);
    }

    /// Refuses new requests and lets the workers close their batches without delay. Requests in flight are answered as
    /// long as the workers are stepped.
    @Override
    public void close() {
        closed = true;
        workers.forEach(GatewayWorker::stopLingering);
    }

    /// Chooses the same worker for the small requests of a tenant and signal, so that they share batches. For large
    /// requests, and if that worker has a backlog, chooses the first of the workers that have the least to do. So a
    /// light load fills the pools of only a few workers.
    ///
    /// @param expectsOthers among many nodes, even a large request then shares its batches, if it is quick to read
    private GatewayWorker pickWorker(ExportRequest request, boolean expectsOthers) {
        int stream = request.caller().tenant().hashCode() + request.signal().ordinal();
        GatewayWorker usual = workers.get(Math.floorMod(stream, workers.size()));
        boolean shares = expectsOthers && request.encoding() == RequestEncoding.PROTOBUF
                && !shared.rules().of(request.caller().tenant(), request.signal()).mayBeSlow();
        if ((shares || request.body().length() < LARGE_BYTES) && usual.waitingBytes() < BACKLOG_BYTES) {
            return usual;
        }
        GatewayWorker freest = workers.getFirst();
        for (GatewayWorker worker : workers) {
            if (worker.waitingBytes() < freest.waitingBytes()) {
                freest = worker;
            }
        }
        return freest;
    }

    private PendingAnswer refused(ExportRequest request, String reason, Outcome outcome) {
        metrics.requestRefused(request.source(), request.caller().tenant(), reason);
        return new PendingAnswer(CompletableFuture.completedFuture(outcome), null);
    }
}
