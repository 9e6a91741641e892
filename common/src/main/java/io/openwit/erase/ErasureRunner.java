package io.openwit.erase;

import static java.util.Objects.requireNonNull;

import io.openwit.disk.Disk;
import io.openwit.model.BatchId;
import io.openwit.model.Clocks;
import io.openwit.model.ErasedTenants;
import io.openwit.model.FailureText;
import io.openwit.model.NodeId;
import io.openwit.model.TenantId;
import io.openwit.stepper.OnDemandStepper;
import io.openwit.stepper.Wakeup;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Alarms;
import io.openwit.telemetry.Telemetry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Takes the orders to erase a tenant, and carries them out on the thread `erase`. Thread-safe.
///
/// An order pauses the tenant, takes the id of the WAL's last batch as its *cut*, and is forced to a file. From then on
/// all followers, the dead letters and storage drop the tenant's batches up to the cut ([ErasedTenants]). Each [Eraser]
/// then deletes what its place already has, and the file notes that. A start repeats the places that the file lacks.
/// An order is also pending for each of the [ErasureBucketHistory], until a start that has it turned on has erased it.
///
/// The pause ends when the file notes all of [ErasurePlace#WITH_PAUSE], and no command holds it for another node.
///
/// Design note: an erasure cannot overwrite the tenant's frames in the WAL, because a group has one checksum for all
/// tenants.
public final class ErasureRunner implements ErasedTenants, OnDemandStepper {
    /// How long a pause lasts after the last call of [#hold], so that a command that is killed leaves none behind.
    public static final Duration HOLD = Duration.ofSeconds(30);

    /// An erasure that takes longer raises an alarm.
    private static final Duration USUAL = Duration.ofMinutes(1);

    /// The pause after a place has failed.
    private static final Duration RETRY = Duration.ofSeconds(1);

    /// A further watch ends all others, so that their orders are rejected.
    private static final int MAX_WATCHES = 256;

    private static final Optional<String> PAUSE_FIRST = Optional.of("storage and the archive come first");
    private static final Logger LOG = Logger.getLogger(ErasureRunner.class.getName());

    private final ErasureRecordStore files;
    private final ErasureBucketHistory buckets;
    private final Clocks clocks;
    private final Telemetry telemetry;
    private final Wakeup wakeup = new Wakeup();

    /// Complete before the first order and the first step.
    private final Map<ErasurePlace, Eraser> erasers = new EnumMap<>(ErasurePlace.class);

    private final Map<TenantId, Run> runs = new ConcurrentHashMap<>();

    /// When each held pause ends, by the monotonic clock.
    private final Map<TenantId, Long> heldUntilNanos = new ConcurrentHashMap<>();

    private final Map<TenantId, ErasureCutGuard> watches = new ConcurrentHashMap<>();
    private final AtomicLong changes = new AtomicLong();
    private volatile Optional<Intake> intake = Optional.empty();

    private volatile boolean mayBeIncomplete;

    /// The tenant whose order is being recorded.
    private volatile @Nullable TenantId ordering;

    /// The writer of this node's WAL.
    public interface Intake {
        /// The id of the last batch, when no group is being written.
        BatchId lastId() throws IOException;

        /// Keeps the tenant's later rows from counting as duplicates of its earlier ones.
        void forget(TenantId tenant);
    }

    /// What an operator has ordered.
    ///
    /// @param id as [TenantErasureRecord#orderId]
    /// @param client the operator's address
    /// @param cuts of the ingest nodes that have got the order before this node
    /// @param takingPart all ingest nodes that get the order
    /// @param isHeld whether the pause begins with a [#hold]
    /// @param senders the nodes that have sent rows to this node's storage
    public record Order(
            TenantId tenant, String id, String client, List<BatchId> cuts, Set<NodeId> takingPart, boolean isHeld,
            Set<NodeId> senders) {
        public Order {
            if (!id.matches("[0-9A-Za-z-]{0,64}")) {
                throw new IllegalArgumentException("the id of an order has at most 64 letters, digits and hyphens");
            }
        }
    }

    /// The work of this process on one order. A later order for the tenant replaces it.
    private static final class Run {
        final long beganNanos;

        // By the label of a place, or the name of a bucket.
        final Map<String, Eraser.Work> works = new HashMap<>();
        final Map<String, Long> retryAtNanos = new HashMap<>();
        final Map<String, String> waits = new ConcurrentHashMap<>();

        /// The buckets that have their note.
        final Set<String> noted = new HashSet<>();

        Run(long beganNanos) {
            this.beganNanos = beganNanos;
        }
    }

    /// Reads the erasures of earlier starts.
    public ErasureRunner(Disk disk, Path directory, Clocks clocks, Telemetry telemetry) throws IOException {
        this.clocks = clocks;
        buckets = new ErasureBucketHistory(disk, directory.resolveSibling("buckets"));
        this.telemetry = telemetry;
        files = new ErasureRecordStore(disk, directory, telemetry.alarms());
        for (TenantErasureRecord erasure : files.all()) {
            if (!erasure.isFinished()) {
                LOG.info("erasure resumed: tenant=" + erasure.tenant() + " ordered=" + erasure.ordered());
                // The audit file is written in the background, so a crash may have lost the line of the order.
                telemetry.audit().erasure(false, erasure.tenant().value(), erasure.client(), erasure.ordered());
                runs.put(erasure.tenant(), new Run(clocks.monotonicNanos()));
            }
        }
    }

    /// Sets the eraser of a place, in place of any earlier one. Call this before the first order and the first step.
    public void add(Eraser eraser) {
        erasers.put(eraser.place(), eraser);
    }

    /// Call this before the first order, if the node has a WAL.
    public void cutAt(Intake own) {
        intake = Optional.of(own);
    }

    public ErasureBucketHistory buckets() {
        return buckets;
    }

    public Collection<Eraser> erasers() {
        return erasers.values();
    }

    // --- orders

    /// Notes from now on which batches of the tenant storage takes.
    ///
    /// @return the id for [#order]
    public synchronized String watch(TenantId tenant) {
        if (watches.size() >= MAX_WATCHES && !watches.containsKey(tenant)) {
            watches.clear();
        }
        return watches
                .computeIfAbsent(tenant,
                        _ -> new ErasureCutGuard(clocks.wallNanos() + "." + clocks.monotonicNanos())).id;
    }

    /// As [#order(Order)], if storage has no batch of the tenant behind the order's cuts.
    ///
    /// @param watchId from a call of [#watch] before the first cut; empty to skip the check
    public synchronized TenantErasureRecord order(Order order, String watchId) throws IOException {
        if (watchId.isEmpty() || order.cuts.isEmpty()) {
            return order(order);
        }
        ErasureCutGuard guard = watches.get(order.tenant);
        if (guard == null || !guard.id.equals(watchId)) {
            throw new IOException("storage cannot tell whether it has later rows of the tenant, probably because it"
                    + " has restarted since the command began; it has erased nothing");
        }
        synchronized (guard) {
            guard.refuseIfPassed(order.cuts);
            return order(order);
        }
    }

    /// Begins an erasure of all that the node has of the tenant. It replaces an unfinished one.
    ///
    /// @throws IOException the order is not recorded, and nothing is erased
    public synchronized TenantErasureRecord order(Order order) throws IOException {
        TenantId tenant = order.tenant;
        ordering = tenant;
        try {
            TenantErasureRecord erasure = erasureOf(order);
            files.saveOrder(erasure);
            changes.incrementAndGet();
            intake.ifPresent(own -> own.forget(tenant));
            runs.put(tenant, new Run(clocks.monotonicNanos()));
            if (order.isHeld) {
                hold(tenant);
            }
            telemetry.audit().erasure(false, tenant.value(), erasure.client(), erasure.ordered());
            LOG.info("erasure ordered: tenant=" + tenant + " client=" + erasure.client());
            wakeup.wake();
            return erasure;
        } finally {
            ordering = null;
        }
    }

    private TenantErasureRecord erasureOf(Order order) throws IOException {
        Map<NodeId, BatchId> cuts = new HashMap<>(find(order.tenant).map(TenantErasureRecord::cuts).orElse(Map.of()));
        Set<NodeId> takingPart = new HashSet<>(order.takingPart);
        order.cuts.forEach(cut -> cuts.put(cut.node(), cut));
        if (intake.isPresent()) {
            BatchId own = intake.get().lastId();
            cuts.put(own.node(), own);
            takingPart.add(own.node());
        }
        Set<NodeId> absent = new HashSet<>(order.senders);
        absent.removeAll(takingPart);
        Set<ErasurePlace> lacking = EnumSet.allOf(ErasurePlace.class);
        lacking.removeAll(erasers.keySet());
        Instant now = Instant.ofEpochSecond(0, clocks.wallNanos());
        return new TenantErasureRecord(
                order.tenant, order.id, now, order.client, cuts, takingPart, absent, buckets.names(), lacking);
    }

    /// Whether the node has made this cut for the tenant, or a later one. A damaged file, which has its own alarm, may
    /// have had it.
    boolean has(TenantId tenant, BatchId cut) {
        return files.isDamaged(tenant) || find(tenant).map(erasure -> erasure.cuts().get(cut.node()))
                .filter(own -> own.compareTo(cut) >= 0).isPresent();
    }

    /// Whether the tenant was erased here after an erasure in another copy of this directory.
    public boolean hasOrderAfter(TenantErasureRecord other) {
        return find(other.tenant()).filter(own -> own.ordered().isAfter(other.ordered())).isPresent();
    }

    /// Repeats an erasure of the original, with its cuts. Call this before a restored backup accepts any row.
    public synchronized void repeat(TenantErasureRecord original, NodeId node) throws IOException {
        TenantId tenant = original.tenant();
        if (!has(tenant, requireNonNull(original.cuts().get(node)))) {
            files.saveOrder(
                    new TenantErasureRecord(tenant, original.orderId(), original.ordered(), TenantErasureRecord.RESTORE,
                            original.cuts(), original.takingPart(), original.absent(), buckets.names(), Set.of()));
            changes.incrementAndGet();
            runs.put(tenant, new Run(clocks.monotonicNanos()));
            telemetry.audit().erasure(false, tenant.value(), TenantErasureRecord.RESTORE, original.ordered());
            wakeup.wake();
            LOG.warning("erasure repeated, because the backup is older: tenant=" + tenant + " ordered="
                    + original.ordered());
        }
    }

    /// Keeps the tenant paused for [#HOLD], while other nodes erase it.
    public void hold(TenantId tenant) {
        heldUntilNanos.put(tenant, clocks.monotonicNanos() + HOLD.toNanos());
    }

    public void release(TenantId tenant) {
        heldUntilNanos.remove(tenant);
    }

    /// The tenant's last erasure.
    public Optional<TenantErasureRecord> find(TenantId tenant) {
        return Optional.ofNullable(files.find(tenant));
    }

    /// The highest epoch among the cuts of a node; 0 without any. Its start must exceed it, or new batches would count
    /// as erased.
    public long lastEpochOf(NodeId node) {
        return files.all().stream().flatMap(erasure -> Stream.ofNullable(erasure.cuts().get(node)))
                .mapToLong(BatchId::epoch).max().orElse(0);
    }

    /// What the unfinished places and buckets of the tenant's erasure wait for, as far as they have said it.
    public Map<String, String> waits(TenantId tenant) {
        Run run = runs.get(tenant);
        return run == null ? Map.of() : new TreeMap<>(run.waits);
    }

    // --- what the erasures mean for batches

    @Override
    public boolean covers(TenantId tenant, BatchId batch) {
        TenantErasureRecord erasure = files.find(tenant);
        return erasure != null && erasure.covers(batch);
    }

    @Override
    public boolean mayCoverWrongly(TenantId tenant, BatchId batch, long senderEpoch) {
        return find(tenant).map(erasure -> erasure.cuts().get(batch.node()))
                .filter(cut -> batch.epoch() < cut.epoch() && cut.epoch() < senderEpoch)
                .isPresent();
    }

    @Override
    public boolean coversAnyOf(NodeId node, long epoch) {
        return files.all().stream()
                .map(erasure -> erasure.cuts().get(node))
                .anyMatch(cut -> cut != null && epoch <= cut.epoch());
    }

    @Override
    public boolean isPaused(TenantId tenant) {
        // This is read first, because an order sets the other two conditions before it ends this one.
        if (tenant.equals(ordering)) {
            return true;
        }
        TenantErasureRecord erasure = files.find(tenant);
        if (erasure == null) {
            return false;
        }
        Long until = heldUntilNanos.get(tenant);
        return !erasure.done().containsAll(ErasurePlace.WITH_PAUSE)
                || (until != null && clocks.monotonicNanos() - until < 0);
    }

    @Override
    public boolean isLeavingStorage(TenantId tenant) {
        TenantErasureRecord erasure = files.find(tenant);
        return erasure != null && !erasure.done().contains(ErasurePlace.STORAGE);
    }

    @Override
    public boolean mayStage(TenantId tenant, BatchId batch) {
        ErasureCutGuard guard = watches.get(tenant);
        if (guard == null) {
            return !isLeavingStorage(tenant);
        }
        synchronized (guard) {
            guard.note(batch);
            return !isLeavingStorage(tenant);
        }
    }

    @Override
    public boolean mayBeIncomplete() {
        return mayBeIncomplete;
    }

    public void setMayBeIncomplete(boolean value) {
        mayBeIncomplete = value;
    }

    @Override
    public long changes() {
        return changes.get();
    }

    // --- the work

    @Override
    public boolean step() {
        boolean hasFinishedSome = false;
        for (Map.Entry<TenantId, Run> each : runs.entrySet()) {
            TenantId tenant = each.getKey();
            Run run = each.getValue();
            for (ErasurePlace place : ErasurePlace.values()) {
                hasFinishedSome |= advance(tenant, run, place);
            }
            for (String name : requireNonNull(files.find(tenant)).pendingBuckets()) {
                hasFinishedSome |= attempt(
                        tenant, run, name, own -> own.withoutUndelivered(name), () -> advanceBucket(tenant, run, name));
            }
            report(tenant, run);
        }
        return hasFinishedSome;
    }

    @Override
    public Rest rest() {
        return new Rest(runs.isEmpty() ? Long.MAX_VALUE : POLL_NANOS, wakeup);
    }

    /// @return whether the place has been finished
    private boolean advance(TenantId tenant, Run run, ErasurePlace place) {
        TenantErasureRecord erasure = requireNonNull(files.find(tenant));
        return !erasure.done().contains(place) && attempt(tenant, run, place.label(), own -> own.with(place), () -> {
            if (ErasurePlace.AFTER_PAUSE.contains(place) && !erasure.done().containsAll(ErasurePlace.WITH_PAUSE)) {
                return PAUSE_FIRST;
            }
            // The node may have had another role when it got the order.
            Eraser eraser = erasers.get(place);
            return eraser == null
                    ? Optional.empty()
                    : run.works.computeIfAbsent(place.label(), _ -> eraser.begin(erasure)).advance();
        });
    }

    /// Leaves a note in a bucket, and erases the tenant there unless the bucket's place has done that.
    ///
    /// @return what the erasure waits for
    private Optional<String> advanceBucket(TenantId tenant, Run run, String name) throws IOException {
        TenantErasureRecord erasure = requireNonNull(files.find(tenant));
        Optional<ErasureBucket> bucket = buckets.findTurnedOn(name);
        if (bucket.isEmpty()) {
            return buckets.whyOutOfReach(name);
        }
        if (!erasure.done().containsAll(ErasurePlace.WITH_PAUSE)) {
            return PAUSE_FIRST;
        }
        if (!run.noted.contains(name)) {
            buckets.notesIn(bucket.get()).put(erasure);
            run.noted.add(name);
        }
        ErasurePlace place = bucket.get().kind().place;
        if (!erasure.done().contains(place)) {
            return Optional.of(place.label() + " comes first");
        }
        return run.works.containsKey(place.label())
                ? Optional.empty()
                : run.works.computeIfAbsent(name, _ -> requireNonNull(erasers.get(place)).beginInBucket(erasure))
                        .advance();
    }

    /// @param part the label of a place, or the name of a bucket
    /// @param done records that the part is finished
    /// @return whether the part has been finished
    private boolean attempt(TenantId tenant, Run run, String part, UnaryOperator<TenantErasureRecord> done,
            Eraser.Work work) {
        long now = clocks.monotonicNanos();
        if (now - run.retryAtNanos.getOrDefault(part, now) < 0) {
            return false;
        }
        try {
            Optional<String> wait = work.advance();
            wait.ifPresent(what -> run.waits.put(part, what));
            return wait.isEmpty() && noteDone(tenant, run, part, done);
        } catch (IOException e) {
            run.waits.put(part, FailureText.of(e));
            run.retryAtNanos.put(part, clocks.monotonicNanos() + RETRY.toNanos());
            return false;
        }
    }

    /// @return false if a later order has replaced the run
    private synchronized boolean noteDone(TenantId tenant, Run run, String part,
            UnaryOperator<TenantErasureRecord> done)
            throws IOException {
        if (!run.equals(runs.get(tenant))) {
            return false;
        }
        files.save(done.apply(requireNonNull(files.find(tenant))));
        run.waits.remove(part);
        return true;
    }

    private synchronized void report(TenantId tenant, Run run) {
        TenantErasureRecord erasure = requireNonNull(files.find(tenant));
        if (erasure.isFinished() && runs.remove(tenant, run)) {
            telemetry.alarms().clear(Alarm.ERASURE_UNFINISHED, tenant.value());
            telemetry.audit().erasure(true, tenant.value(), erasure.client(), erasure.ordered());
            LOG.info("erasure finished: tenant=" + tenant);
        } else if (!erasure.isFinished() && clocks.monotonicNanos() - run.beganNanos > USUAL.toNanos()) {
            String waits = waits(tenant).entrySet().stream()
                    .map(wait -> wait.getKey() + ": " + wait.getValue())
                    .collect(Collectors.joining("; "));
            telemetry.alarms().raise(Alarm.ERASURE_UNFINISHED, tenant.value(), "an erasure is not finished (ordered "
                    + erasure.ordered() + Alarms.rowsByTenant("all of " + tenant) + ")"
                    + (isPaused(tenant) ? ", and the tenant's new rows are throttled; " : "; ") + waits);
        }
    }
}
