package io.openwit.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.base.fairness.TenantCapacityLimiter;
import io.openwit.base.keys.ConfigValues;
import io.openwit.base.model.BatchId;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.FingerprintKey;
import io.openwit.base.model.Outcome;
import io.openwit.base.model.Outcome.Refusal;
import io.openwit.base.model.Outcome.Rejected;
import io.openwit.base.model.Outcome.Throttled;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.base.stepper.Stepper;
import io.openwit.base.system.OperatingSystem;
import io.openwit.base.telemetry.Metrics;
import io.openwit.base.telemetry.RequestTrace;
import io.openwit.base.telemetry.Stage;
import io.openwit.base.telemetry.StageSpanAttribute;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.gateway.access.AuthenticationResult;
import io.openwit.gateway.access.Authenticator;
import io.openwit.gateway.access.Caller;
import io.openwit.gateway.access.TokenLookup;
import io.openwit.gateway.access.UnauthenticatedClient;
import io.openwit.gateway.limits.BodyRejectedException;
import io.openwit.gateway.limits.BufferPool;
import io.openwit.gateway.limits.Jitter;
import io.openwit.gateway.limits.MemoryPermits;
import io.openwit.gateway.limits.Quota;
import io.openwit.gateway.limits.QuotaCountedConnection;
import io.openwit.gateway.limits.Quotas;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.gateway.limits.TenantQuotaUsage;
import io.openwit.gateway.rules.RowRuleSupplier;
import io.openwit.gateway.rules.SeenAttributeTypes;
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

/// The interface of the gateway for all sources. It authenticates clients, limits memory, and answers a request when
/// its rows are durable. Thread-safe.
///
/// A source calls [#authenticate] with the headers, then [#newBody], and writes the body. Then it calls [#submit], and
/// closes the body after the answer. The gateway works only in these calls and in the steps of its [#workers].
public final class Gateway implements AutoCloseable {
    /// Bits of a request's number that are reserved for its pieces.
    private static final int PIECE_BITS = 20;

    /// Most requests that wait for one worker. If the queue is full, the request is throttled.
    static final int MAX_QUEUE = 1 << 16;

    /// A worker with this many bytes of waiting requests has a backlog. It reads them in a few milliseconds.
    private static final int BACKLOG_BYTES = 1 << 20;

    /// A request of this size gains more from a worker that is free than from a batch that it shares.
    private static final int LARGE_BYTES = 256 << 10;

    /// The buffer pool keeps unused arrays up to 1 / POOL_SHARE of the memory for requests.
    private static final int POOL_SHARE = 2;

    private final GatewayDependencies shared;
    private final Telemetry telemetry;
    private final Metrics metrics;
    private final Authenticator authenticator;
    private final Quotas quotas;
    /// Random number, drawn at every start. Together with the number of a request it is a unique name.
    private final long incarnation;

    private final AtomicLong requests = new AtomicLong();
    private final ExpectedRetries expectedRetries;
    private final PoisonRequestTracker poisonRequests;
    private final MemoryPermits permits;
    private final BufferPool pool;
    private final SeenAttributeTypes schemas = new SeenAttributeTypes();
    private final DryRun dryRun;
    private final List<GatewayWorker> workers = new ArrayList<>();
    private volatile boolean closed;

    /// @param tokens null if authentication is switched off
    /// @param quotas the present quotas; a tenant without one is not limited
    /// @param routes the present ingest nodes; asked once for each request
    /// @param clockSuspect whether the wall clock may be wrong; then no row is rejected for its time
    /// @param rules the operator's rules for the rows of each tenant
    /// @param rejects keeps the rejected rows
    /// @param virtualThreads runs the calls to ingest nodes, which block
    public Gateway(
            GatewayConfig config,
            @Nullable TokenLookup tokens,
            Supplier<Map<TenantId, Quota>> quotas,
            Supplier<IngestNodeRoutes> routes,
            FingerprintKey key,
            Clocks clocks,
            BooleanSupplier clockSuspect,
            RowRuleSupplier rules,
            RejectedRowSink rejects,
            Telemetry telemetry,
            Executor virtualThreads,
            RandomGenerator random) {
        this.telemetry = telemetry;
        metrics = telemetry.metrics();
        incarnation = random.nextLong();
        expectedRetries = new ExpectedRetries(clocks, metrics);
        poisonRequests = new PoisonRequestTracker(rejects);
        dryRun = new DryRun(config, clocks, clockSuspect, rules, schemas);
        ConfigValues keys = config.keys();
        authenticator = new Authenticator(tokens, keys);
        Jitter jitter = new Jitter(random);
        this.quotas = new Quotas(quotas, clocks, telemetry, jitter);
        long bufferBytes = keys.get(GatewaySettings.BUFFER_BYTES);
        permits = new MemoryPermits(bufferBytes, keys.get(GatewaySettings.BUFFER_MESSAGES), clocks, metrics, jitter);
        pool = new BufferPool(config.maxRequestBytes(), bufferBytes / POOL_SHARE,
                () -> permits.usedShare() > 1 - 1.0 / POOL_SHARE);
        shared = new GatewayDependencies(
                config, routes, key, clocks, clockSuspect, rules, rejects, telemetry, permits, pool,
                new BatchOriginGenerator(incarnation), schemas, new RuleWatch(rules, clocks, telemetry),
                HeavyRequestTurn.turnsOf(config.limits().workers()));
        IngestNodeDelivery delivery = new IngestNodeDelivery(shared, jitter, virtualThreads);
        for (int i = 0; i < config.limits().workers(); i++) {
            workers.add(new GatewayWorker(shared, delivery));
        }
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

    /// The attributes that rows have had, by tenant and signal.
    public SeenAttributeTypes schemas() {
        return schemas;
    }

    /// The caller lets it look at the workers once in each [RuleWatch#PERIOD].
    public RuleWatch ruleWatch() {
        return shared.ruleWatch();
    }

    /// Begins the trace of a request. The source passes it on with the request, and ends it with the answer.
    ///
    /// @param header as in [UnauthenticatedClient#header]
    public RequestTrace trace(String source, Function<String, @Nullable String> header) {
        return telemetry.spans().request(source, header);
    }

    /// Identifies the client by the headers or its certificate, and checks whether it may send this signal. Counts
    /// refusals.
    ///
    /// @param signal the signal that the client wants to send
    public AuthenticationResult authenticate(UnauthenticatedClient peer, Signal signal) {
        return authenticate(peer, signal, RequestTrace.NONE);
    }

    /// Identifies the client of an open stream again, because its token may have changed.
    public AuthenticationResult checkAgain(UnauthenticatedClient peer) {
        AuthenticationResult authentication = authenticator.authenticate(peer, null);
        if (authentication instanceof AuthenticationResult.Refused(Rejected(_, String detail))) {
            telemetry.audit().accessRefused(peer.source(), peer.address(), detail + "; its stream was ended");
        }
        return authentication;
    }

    /// As [#authenticate(UnauthenticatedClient, Signal)], as a stage of a trace.
    ///
    /// @param signal null for a stream, whose requests name their signals one by one
    public AuthenticationResult authenticate(UnauthenticatedClient peer, @Nullable Signal signal, RequestTrace trace) {
        try (var timing = telemetry.begin(Stage.AUTHENTICATE).in(trace)) {
            AuthenticationResult authentication = authenticator.authenticate(peer, signal);
            switch (authentication) {
                case AuthenticationResult.Known known ->
                    timing.with(StageSpanAttribute.TENANT, known.caller().tenant().value());
                case AuthenticationResult.Refused(Rejected(Refusal refusal, String detail)) -> {
                    metrics.requestRefused(peer.source(), null, refusal.label());
                    telemetry.audit().accessRefused(peer.source(), peer.address(), detail);
                    timing.failed(detail);
                }
            }
            return authentication;
        }
    }

    /// Counts the client's connection for its tenant. The source calls this for each request.
    ///
    /// @param connection asked for only if the tenant has a quota
    /// @return null if the request may go on; otherwise the tenant has too many connections
    public @Nullable Throttled enforceConnectionQuota(Caller caller, Supplier<QuotaCountedConnection> connection, String source) {
        TenantQuotaUsage use = quotas.of(caller.tenant());
        return use == null ? null : use.connect(connection.get(), source);
    }

    /// The open connections of a tenant; 0 if it has no quota.
    public long connections(TenantId tenant) {
        TenantQuotaUsage use = quotas.of(tenant);
        return use == null ? 0 : use.openConnections();
    }

    /// Divides a limit of a source among tenants.
    public TenantCapacityLimiter newShares() {
        return new TenantCapacityLimiter(shared.clocks());
    }

    /// Creates a body for the decompressed bytes of a request. The caller closes it.
    ///
    /// @param tenant the tenant that will own the rows
    /// @param source the source, as in [ExportRequest#source]
    /// @throws BodyRejectedException *Throttled*: too many requests are waiting for an answer, or the tenant has
    ///     reached a quota
    public RequestBody newBody(TenantId tenant, String source) throws BodyRejectedException {
        TenantQuotaUsage use = quotas.of(tenant);
        Throttled overQuota = use == null ? null : use.refuse(source);
        if (overQuota != null) {
            throw new BodyRejectedException(overQuota);
        }
        return newBodyDespiteQuota(tenant, source);
    }

    /// As [#newBody], for a request that can wait for its quota. [#submit] still applies the quota.
    public RequestBody newBodyDespiteQuota(TenantId tenant, String source) throws BodyRejectedException {
        if (!permits.takeRequest(tenant)) {
            metrics.requestRefused(source, tenant, "overload");
            throw new BodyRejectedException(permits.throttled("too many requests are waiting for an answer"));
        }
        return new RequestBody(permits, pool, metrics, shared.clocks(), tenant, source);
    }

    /// Begins a run of Kafka records. It gets no larger than a batch, or than the tenant's quota allows in a second.
    public RecordRun newRun(KafkaAssignment assignment, TenantId tenant, String source) throws BodyRejectedException {
        TenantQuotaUsage use = quotas.of(tenant);
        return new RecordRun(assignment, newBodyDespiteQuota(tenant, source),
                shared.config().keys().get(GatewaySettings.BATCH_SIZE),
                use == null ? RecordRun.MAX_BYTES : use.bytesPerSecond());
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
                            Refusal.MALFORMED,
                            "Idempotency-Key has more than " + ExportRequest.MAX_IDEMPOTENCY_KEY_BYTES + " bytes"));
        }
        if (OperatingSystem.CURRENT.mayConfuse(request.caller().tenant().value())) {
            return refused(request, "malformed", new Rejected(
                    Refusal.MALFORMED, "file names ignore case on this system, so a tenant must have no capitals"));
        }
        TenantQuotaUsage quota = quotas.of(request.caller().tenant());
        LongConsumer onDecoded = _ -> {};
        if (quota != null) {
            int bytes = request.body().length();
            long expectedRows = quota.expectedRows(bytes);
            Throttled overQuota = quota.take(bytes, expectedRows, request.source());
            if (overQuota != null) {
                return new PendingAnswer(CompletableFuture.completedFuture(overQuota), null);
            }
            onDecoded = rows -> quota.decoded(bytes, expectedRows, rows);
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
                new PendingRequest(again ? request.alone() : request, run, namer, again || run != null, onDecoded);
        if (!pickWorker(request).offer(pending)) {
            return refused(request, "overload", permits.throttled("the workers' queues are full"));
        }
        CompletableFuture<Outcome> answer = isRecord
                ? pending.outcome()
                : pending.outcome().thenCompose(outcome -> poisonRequests.answer(request, content, again, outcome));
        return new PendingAnswer(answer, pending);
    }

    /// Removes the secrets from the value of a rejected Kafka record. They are the same for all tenants and signals.
    ///
    /// @return empty if the value can be kept as it is
    public Optional<RedactedKafkaRecord> redact(byte[] value) {
        return RedactedKafkaRecord.of(
                value, shared.rules().of(TenantId.DEFAULT, Signal.LOGS), shared.config().reader(), false);
    }

    /// Shows what would happen to requests.
    public DryRun dryRun() {
        return dryRun;
    }

    /// Whether all requests have been answered.
    public boolean idle() {
        return permits.usedRequests() == 0;
    }

    /// Requests that have no answer yet.
    public int waiting() {
        return permits.usedRequests();
    }

    /// How many requests have found no room since the start.
    public long shortages() {
        return permits.shortages();
    }

    /// Whether a further request may hold memory while it is throttled.
    public boolean hasRoomToWait() {
        return permits.hasRoomToWait(0);
    }

    /// How much of the memory for requests is in use, 0 to 1.
    public double usedShare() {
        return permits.usedShare();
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
    private GatewayWorker pickWorker(ExportRequest request) {
        int stream = request.caller().tenant().hashCode() + request.signal().ordinal();
        GatewayWorker usual = workers.get(Math.floorMod(stream, workers.size()));
        if (request.body().length() < LARGE_BYTES && usual.waitingBytes() < BACKLOG_BYTES) {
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
