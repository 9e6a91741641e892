package io.openwit.admin.console.verdict;

import static io.openwit.admin.console.verdict.UnitFormat.about;
import static io.openwit.admin.console.verdict.UnitFormat.duration;
import static io.openwit.admin.console.verdict.UnitFormat.percent;

import io.openwit.admin.console.verdict.FlowFigures.FollowerFlow;
import io.openwit.admin.console.verdict.FlowFigures.GatewayFlow;
import io.openwit.admin.console.verdict.FlowFigures.Load;
import io.openwit.admin.console.verdict.FlowFigures.StorageFlow;
import io.openwit.admin.console.verdict.FlowFigures.TenantFlow;
import io.openwit.admin.console.verdict.FlowFigures.WalFlow;
import io.openwit.admin.console.verdict.FlowVerdict.Grade;
import io.openwit.config.check.KeyAdvice;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.AlarmSeverity;
import io.openwit.telemetry.EndpointFault;
import io.openwit.telemetry.Metrics;
import io.openwit.wal.follower.FollowerDescription;
import io.openwit.walcopy.WalCopyWriter;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/// Finds the verdict for the operator: a pure function of the figures.
///
/// The first rule that applies gives the sentence. A stage that is held up blocks the stages before it, so the rules go
/// from the end of the write path to its beginning, and the culprit is the last stage that has a problem of its own.
/// The advisors add which limit holds that stage back.
///
/// Advice raises no alarm, and changes neither readiness nor `cluster --check`. A tenant's token gets no advice, and
/// the advice that travels to other nodes names no tenant. The advisors never suggest `sync_on_write: false`, because a
/// power cut would then lose acknowledged rows.
///
/// The verdict looks for a limit only after it has found a symptom, and blames a key only if a stage has reached that
/// key's limit. A small value that harms nothing is the operator's choice.
///
/// Design note: the node changes no key by itself, because a larger fetch or buffer takes memory, and another batch
/// size can store a retry twice. The verdict does not compare a node with its own past, because a node that has always
/// been slow would then look healthy.
final class BottleneckFinder {
    /// A stage is saturated from this share of busy time on.
    static final double SATURATED = 0.85;

    /// A stage is held up from this share of blocked time on.
    static final double HELD_UP = 0.5;

    /// A follower is slow from this age of its oldest row on.
    static final double SLOW_SECONDS = 5;

    /// The archive pauses for several times the duration of its last force, and its first forces are slow.
    private static final double SLOW_ARCHIVE_SECONDS = 30;

    /// A WAL that fills sooner is an emergency, and a backlog that is gone sooner needs no advice.
    static final double SOON_SECONDS = 15 * 60;

    /// The WAL's writer forces whatever waits, so it is busy all the time long before its limit. It is the bottleneck
    /// only if this many bytes wait for it, or if clients are throttled.
    private static final long LONG_QUEUE_BYTES = 8 << 20;

    /// One of several tenants floods the node if it has this share of the throttled rows, or of the rows.
    private static final double FLOOD_SHARE = 0.8;

    private static final int MAX_NAMED_ALARMS = 2;

    private final FlowFigures flow;

    // These three are empty for a verdict without advice.
    private final Optional<IntakeAdvisor> intake;
    private final Optional<KafkaLagAdvisor> kafka;
    private final Optional<BacklogAdvisor> backlogs;

    /// The clause for what throttling does.
    private final String throttled;

    private BottleneckFinder(FlowFigures flow, Optional<KeyAdvice> keys) {
        this.flow = flow;
        intake = keys.map(own -> new IntakeAdvisor(flow, own));
        kafka = keys.map(own -> new KafkaLagAdvisor(flow, own, new IntakeAdvisor(flow, own)));
        backlogs = keys.map(own -> new BacklogAdvisor(flow, own));
        throttled = keys.isPresent() && flow.hasOnlyKafka() ? "records wait in Kafka" : "clients are throttled";
    }

    /// The verdict of `top` and Flow.
    static FlowVerdict of(FlowFigures flow, KeyAdvice keys) {
        BottleneckFinder rules = new BottleneckFinder(flow, Optional.of(keys));
        FlowVerdict found = find(rules);
        FlowVerdict verdict = found.level() == Grade.BAD ? found : rules.criticalAlarm(found).orElse(found);
        return rules.kafka.flatMap(KafkaLagAdvisor::outlook).map(verdict::followedBy).orElse(verdict);
    }

    /// The verdict on each follower that is failing or slow, by its name.
    static Map<String, FlowVerdict> ofFollowers(FlowFigures flow, KeyAdvice keys) {
        BottleneckFinder rules = new BottleneckFinder(flow, Optional.of(keys));
        Map<String, FlowVerdict> verdicts = new HashMap<>();
        for (FollowerFlow follower : flow.followers()) {
            if (follower.failure().isPresent()) {
                verdicts.put(follower.description().name(), rules.ofFailing(follower));
            } else if (rules.isSlow(follower)) {
                verdicts.put(follower.description().name(), rules.ofSlow(follower));
            }
        }
        return verdicts;
    }

    /// What a tenant may learn of Kafka's lag and of slow answers; empty if the node has neither. A lag that a quota
    /// causes concerns only its tenant.
    static Optional<String> holdup(FlowFigures flow, KeyAdvice keys) {
        BottleneckFinder rules = new BottleneckFinder(flow, Optional.of(keys));
        return rules.intake.flatMap(IntakeAdvisor::slowAnswers).map(_ -> "The node answers slowly.")
                .or(() -> rules.lagging().filter(_ -> rules.quota().isEmpty())
                        .map(_ -> "The node does not keep up with Kafka."));
    }

    /// The verdict that counts for the level of the cluster, which advice must not change.
    static FlowVerdict withoutAdvice(FlowFigures flow) {
        return find(new BottleneckFinder(flow, Optional.empty()));
    }

    private static FlowVerdict find(BottleneckFinder rules) {
        String throttled = rules.throttled;
        // The copy holds up every answer, whatever the stages behind it do.
        return rules.badOn(Alarm.WAL_COPY_FAILING, WalCopyWriter.NAME, "The copy of the WAL is behind, so " + throttled)
                .or(() -> rules.failing(true))
                .or(() -> rules.badOn(
                        Alarm.STORAGE_WRITE_FAILED, "storage", "Storage cannot write, so it accepts no batches"))
                .or(() -> rules.slow(true).filter(verdict -> verdict.level() == Grade.BAD))
                .or(() -> rules.badOn(Alarm.WAL_FULL, "wal", "The WAL or its volume is full, so " + throttled)
                        .map(verdict -> verdict.with(rules.backlogs.map(BacklogAdvisor::ofFullWal))))
                .or(() -> rules.badOn(Alarm.NO_FREE_INGEST_NODE, null, "No ingest node is free to take rows"))
                .or(rules::unreachableIngestNode)
                .or(rules::notReady)
                .or(() -> rules.overload().filter(verdict -> verdict.level() == Grade.BAD))
                .or(rules::lagging)
                .or(rules::overload)
                .or(rules::unanswered)
                .or(() -> rules.intake.flatMap(IntakeAdvisor::slowAnswers))
                .or(() -> rules.slow(true))
                .or(() -> rules.failing(false))
                .or(() -> rules.slow(false))
                .or(rules::parquetBehind)
                .or(rules::rejectedRequests)
                .or(rules::alarms)
                .or(rules::quota)
                .or(rules::rejections)
                .orElseGet(rules::calm);
    }

    private Optional<FlowVerdict> badOn(Alarm alarm, @Nullable String stage, String words) {
        return stands(alarm) ? verdict(Grade.BAD, words + ".", stage) : Optional.empty();
    }

    /// @param isVital whether to look at the followers that can fill the WAL, or at the others
    private Optional<FlowVerdict> failing(boolean isVital) {
        return furthestBehind(isVital, follower -> follower.failure().isPresent()).map(this::ofFailing);
    }

    private FlowVerdict ofFailing(FollowerFlow follower) {
        FollowerDescription description = follower.description();
        boolean isStorageInside = description.isToStorage() && stands(Alarm.STORAGE_WRITE_FAILED);
        String cause =
                isStorageInside ? "Storage cannot write" : failure(description, follower.failure().orElseThrow());
        return new FlowVerdict(
                description.holdsWal() ? Grade.BAD : Grade.WARN,
                "failing " + description.name(),
                cause + (follower.lagRows() == 0 ? "" : ", so " + backlog(follower)) + outlook(follower) + ".",
                isStorageInside ? "storage" : description.name(),
                cause + ".")
                .with(backlogs.filter(_ -> description.holdsWal()).flatMap(BacklogAdvisor::ofOutage));
    }

    private Optional<FollowerFlow> furthestBehind(boolean isVital, Predicate<FollowerFlow> wanted) {
        return flow.followers().stream()
                .filter(follower -> follower.description().holdsWal() == isVital && wanted.test(follower))
                .max(Comparator.comparingLong(FollowerFlow::lagBytes));
    }

    private String failure(FollowerDescription description, FollowerDescription.Failure failure) {
        Map<Alarm, String> verbs = Map.of(
                Alarm.STORAGE_UNREACHABLE, " is unreachable",
                Alarm.POSTGRES_UNREACHABLE, " is unreachable",
                Alarm.STALE_SENDER, " rejects this node",
                Alarm.POSTGRES_REFUSES_NODE, " rejects this node",
                Alarm.EMBEDDED_POSTGRES, " did not start",
                Alarm.BATCH_REFUSED, " rejects a batch",
                Alarm.HANDOFF_CANNOT_READ, " gets no rows because the WAL's disk fails",
                Alarm.ARCHIVE_FULL, " is full",
                Alarm.ARCHIVE_FAILING, " cannot write");
        return description.receiver() + failure.fault()
                .map(EndpointFault::predicate)
                .orElse(verbs.getOrDefault(failure.alarm(), " takes no rows"));
    }

    private static String backlog(FollowerFlow follower) {
        long rows = follower.lagRows();
        String bound = follower.description().kind().equals(FollowerDescription.OUTPUT) ? "up to " : "";
        return bound + about((double) rows, "row") + (rows == 1 ? " waits" : " wait") + " in the WAL";
    }

    /// The end of a sentence about a backlog; empty if there is no forecast.
    private String outlook(FollowerFlow follower) {
        boolean holdsWal = follower.description().holdsWal();
        if (holdsWal && stands(Alarm.WAL_FULL)) {
            return "; the WAL is short of room, and " + throttled;
        }
        if (holdsWal && flow.isThrottling()) {
            return ", and " + throttled;
        }
        if (holdsWal && follower.growth() > 0 && secondsUntilFull().isPresent()) {
            return ", which will be full in " + duration(secondsUntilFull().getAsDouble());
        }
        OptionalDouble catchUp = follower.secondsToCatchUp();
        return catchUp.isPresent() ? "; the backlog will be gone in " + duration(catchUp.getAsDouble()) : "";
    }

    private Optional<FlowVerdict> slow(boolean isVital) {
        return furthestBehind(isVital, this::isSlow).map(this::ofSlow);
    }

    private FlowVerdict ofSlow(FollowerFlow follower) {
        FollowerDescription description = follower.description();
        Optional<Load> storage = flow.storage()
                .map(StorageFlow::load)
                .filter(load -> description.isToStorage() && load.busy() >= SATURATED);
        String cause = storage.map(load -> "Storage is " + percent(load.busy()) + " busy")
                .orElseGet(() -> slowness(follower));
        return new FlowVerdict(
                description.holdsWal() && endangersWal(follower) ? Grade.BAD : Grade.WARN,
                "slow " + description.name(),
                cause + ", so " + backlog(follower) + outlook(follower) + ".",
                storage.isPresent() ? "storage" : description.name(),
                cause + ".")
                .with(backlogs.flatMap(advisor -> advisor.ofBacklog(follower, storage)));
    }

    private boolean isSlow(FollowerFlow follower) {
        boolean mayPause = follower.description().kind().equals(FollowerDescription.ARCHIVE) && !endangersWal(follower);
        return follower.ageSeconds() >= (mayPause ? SLOW_ARCHIVE_SECONDS : SLOW_SECONDS);
    }

    private String slowness(FollowerFlow follower) {
        String receiver = follower.description().receiver();
        if (flow.tuning().isAtRateLimit(follower.description().name())) {
            return receiver + " has reached its `max_rows_per_second`";
        }
        if (follower.load().blocked() >= HELD_UP) {
            return receiver + (follower.rowsPerSecond() == 0 ? " does not answer" : " answers slowly");
        }
        return follower.load().busy() >= SATURATED
                ? "The WAL reader `" + follower.description().name() + "` is " + percent(follower.load().busy())
                        + " busy"
                : receiver + " is " + duration(follower.ageSeconds()) + " behind";
    }

    /// A backlog is the cause of throttling only if it takes a large part of the WAL. The largest of several tenants is
    /// throttled at about half.
    private boolean endangersWal(FollowerFlow follower) {
        WalFlow wal = flow.wal().orElseThrow();
        boolean isLarge = follower.lagBytes() >= wal.maxBytes() / 4;
        boolean fillsSoon = follower.growth() > 0 && secondsUntilFull().orElse(Double.MAX_VALUE) < SOON_SECONDS;
        return fillsSoon || (isLarge && (stands(Alarm.WAL_FULL) || flow.isThrottling()));
    }

    private Optional<FlowVerdict> unreachableIngestNode() {
        String prefix = Alarm.INGEST_NODE_UNREACHABLE.label("");
        return flow.alarms().keySet().stream()
                .filter(name -> name.startsWith(prefix))
                .findFirst()
                .map(name -> new FlowVerdict(
                        flow.isThrottling() ? Grade.BAD : Grade.WARN,
                        name,
                        "The ingest node at " + name.substring(prefix.length()) + " is unreachable"
                                + (flow.isThrottling() ? ", so " + throttled : "") + ".",
                        null));
    }

    private Optional<FlowVerdict> notReady() {
        long waiting = flow.followers().stream().mapToLong(FollowerFlow::lagRows).max().orElse(0);
        String rest = waiting == 0 ? "." : "; its WAL readers have " + about((double) waiting, "row") + " left.";
        return switch (flow.state()) {
            case READY -> Optional.empty();
            case JOINING -> alarms().or(() -> verdict(Grade.IDLE, "The node is starting.", null));
            case DRAINING -> Optional.of(new FlowVerdict(
                    Grade.WARN,
                    "drain",
                    "The node is drained, and takes no new work until `openwit undrain`" + rest,
                    null));
            case LEAVING -> Optional.of(new FlowVerdict(Grade.WARN, "stop", "The node is stopping" + rest, null));
        };
    }

    /// A saturated WAL or gateway, throttling for lack of room, and the tenant that causes it.
    private Optional<FlowVerdict> overload() {
        Optional<WalFlow> saturated = flow.wal().filter(this::isSaturated);
        Optional<Load> gateway = flow.gateway().map(GatewayFlow::load).filter(load -> load.busy() >= SATURATED);
        if (saturated.isEmpty() && gateway.isEmpty() && !flow.isThrottling()) {
            return Optional.empty();
        }
        boolean hangs = saturated.filter(busy -> busy.bytesPerSecond() == 0).isPresent();
        if (hangs) {
            return verdict(Grade.BAD, "The WAL's disk does not answer, so no row is acknowledged.", "wal");
        }
        Optional<Advice> advice = intake.flatMap(IntakeAdvisor::ofOverload);
        // A known limit explains the overload better than a busy writer or a lone tenant does.
        Optional<WalFlow> wal = saturated
                .filter(_ -> !flow.isThrottling() || advice.filter(its -> its.bottleneck().isInGateway()).isEmpty());
        String limit = wal.map(busy -> "WAL's writer is " + percent(busy.load().busy()) + " busy")
                .or(() -> gateway.map(load -> "gateway is " + percent(load.busy()) + " busy"))
                .orElseGet(this::lackOfRoom);
        Optional<TenantFlow> flooder = flooder(advice.isEmpty() && (wal.isPresent() || gateway.isPresent()));
        String sentence = flooder
                .map(tenant -> "Tenant " + tenant.name() + " floods the node with "
                        + about(tenant.rates().received(), "row") + " a second: the " + limit
                        + (flow.isThrottling() ? ", and its " + throttled : ""))
                .orElseGet(() -> "The " + limit + (flow.isThrottling() ? ", so " + throttled : ""));
        return Optional.of(new FlowVerdict(
                flow.isThrottling() ? Grade.BAD : Grade.WARN,
                "overload " + flooder.map(TenantFlow::name).orElse(""),
                sentence + ".",
                wal.isPresent() ? "wal" : "gateway").with(advice));
    }

    /// A quota makes the lag grow too, and its verdict names the tenant.
    private Optional<FlowVerdict> lagging() {
        return kafka.flatMap(advisor -> advisor.lagging(quota()));
    }

    private boolean isSaturated(WalFlow wal) {
        return wal.load().busy() >= SATURATED
                && (wal.queueBytes() >= LONG_QUEUE_BYTES || wal.bytesPerSecond() == 0 || flow.isThrottling());
    }

    /// Rows are throttled after the gateway has decoded them, and whole requests before.
    /// A clause without its first word, "the".
    private String lackOfRoom() {
        if (flow.gateway().filter(gateway -> gateway.rates().refused() > 0).isEmpty()) {
            return "gateway has no room for more requests";
        }
        return flow.wal().isPresent() ? "WAL has no room for more batches" : "ingest nodes have no room";
    }

    /// A tenant is to blame if the node serves others beside it, or throttles it because a stage is saturated. A node
    /// that throttles all tenants while its stages have time has another problem, such as full ingest nodes. The
    /// tenants that share a label may be thousands of small ones, so their sum is no flood.
    private Optional<TenantFlow> flooder(boolean isSaturated) {
        Collection<TenantFlow> tenants = flow.tenants().values();
        ToDoubleFunction<TenantFlow> amount =
                flow.isThrottling() ? TenantFlow::overload : tenant -> tenant.rates().received();
        double all = tenants.stream().mapToDouble(amount).sum();
        return tenants.stream()
                .filter(tenant -> all > 0 && amount.applyAsDouble(tenant) >= FLOOD_SHARE * all)
                .filter(tenant -> tenant.rates().received() > 0 && !tenant.name().equals(Metrics.OTHER_TENANTS))
                .filter(tenant -> (isSaturated && flow.isThrottling()) || servesOthers(tenant))
                .findFirst();
    }

    private boolean servesOthers(TenantFlow suspect) {
        return flow.tenants().values().stream()
                .filter(tenant -> !tenant.name().equals(suspect.name()))
                .anyMatch(tenant -> tenant.rates().accepted() > 0 && tenant.overload() == 0);
    }

    /// An ingest node that hangs throttles nothing, and has no alarm until its connection or a call times out.
    private Optional<FlowVerdict> unanswered() {
        if (flow.overdueRows() == 0) {
            return Optional.empty();
        }
        String sentence = "Clients wait, because at least " + about((double) flow.overdueRows(), "row")
                + " got no answer from an ingest node within " + duration(FlowFiguresReader.WINDOW) + ".";
        return Optional.of(new FlowVerdict(Grade.WARN, "unanswered", sentence, null)
                .with(intake.flatMap(IntakeAdvisor::ofOverload)));
    }

    private Optional<FlowVerdict> parquetBehind() {
        return flow.storage()
                .filter(storage -> storage.staging().blocked() >= HELD_UP)
                .map(storage -> new FlowVerdict(
                        Grade.WARN,
                        "parquet",
                        "Storage writes Parquet more slowly than rows arrive, so new batches wait.",
                        "storage").with(backlogs.flatMap(advisor -> advisor.ofStorage(storage))));
    }

    /// Some of these alarms stand until a restart, so they must not hide the advice of the lesser verdict.
    private Optional<FlowVerdict> criticalAlarm(FlowVerdict lesser) {
        return flow.alarms().keySet().stream()
                .filter(name -> Alarm.ofName(name).severity() == AlarmSeverity.CRITICAL)
                .findFirst()
                .map(name -> new FlowVerdict(Grade.BAD, name,
                        Alarm.ofName(name).headline() + " The alarm `" + name + "` has the remedy.", null))
                .map(verdict -> verdict.with(
                        lesser.advice().map(its -> new Advice(its.bottleneck(), lesser.sentence()))));
    }

    private Optional<FlowVerdict> alarms() {
        List<String> names = flow.alarms().keySet().stream().map(name -> "`" + name + "`").toList();
        if (names.isEmpty()) {
            return Optional.empty();
        }
        String sentence = names.size() == 1
                ? "The alarm " + names.getFirst() + " needs attention."
                : names.size() + " alarms need attention" + (names.size() > MAX_NAMED_ALARMS ? ", among them " : ": ")
                        + String.join(" and ", names.subList(0, MAX_NAMED_ALARMS)) + ".";
        return Optional.of(new FlowVerdict(Grade.WARN, "alarms", sentence, null));
    }

    private Optional<FlowVerdict> quota() {
        return flow.tenants().values().stream()
                .filter(tenant -> !tenant.quotaRefusals().isEmpty())
                .max(Comparator.comparingDouble(tenant -> tenant.refusals().getOrDefault("quota", 0.0)))
                .flatMap(tenant -> TenantBottleneckFinder.quota(tenant, flow)
                        .map(verdict -> verdict.with(intake.flatMap(advisor -> advisor.ofQuota(tenant)))))
                .or(() -> intake.flatMap(IntakeAdvisor::quotaOfUnnamedTenant));
    }

    private Optional<FlowVerdict> rejections() {
        return flow.gateway()
                .filter(gateway -> TenantBottleneckFinder.rejectsMany(gateway.rates()))
                .flatMap(gateway -> gateway.tenants().values().stream()
                        .max(Comparator.comparingDouble(tenant -> tenant.rates().rejected())))
                .flatMap(TenantBottleneckFinder::rejections);
    }

    private Optional<FlowVerdict> rejectedRequests() {
        return flow.gateway().map(GatewayFlow::manyRejected).map(many -> {
            String requests = about((double) many.requests(), "request") + " in " + duration(many.seconds());
            if (many.reason().equals(RejectedRequestMeter.NOT_UNDERSTOOD)) {
                String brief = "Requests arrive and are not understood";
                return new FlowVerdict(Grade.WARN, many.reason(), brief + ": the gateway has found no rows in "
                        + requests + ". Check the format that clients send, and the path of their signal.", "gateway",
                        brief + ".");
            }
            return new FlowVerdict(Grade.WARN, "rejected requests", "The gateway has rejected " + requests + " as `"
                    + many.reason() + "`, so their rows are not stored.", "gateway");
        });
    }

    private FlowVerdict calm() {
        if (flow.gateway().isEmpty() && flow.wal().isEmpty() && flow.storage().isEmpty()) {
            return new FlowVerdict(Grade.IDLE, "idle", "No rows pass through a control node.", null);
        }
        // Other gateways may send to the WAL of this process, and other ingest nodes to its storage.
        double rate = Math.max(
                flow.gateway().map(gateway -> gateway.rates().received()).orElse(0.0),
                flow.wal().map(WalFlow::rowsPerSecond)
                        .or(() -> flow.storage().map(StorageFlow::rowsPerSecond))
                        .orElse(0.0));
        long rows = flow.gateway().map(gateway -> gateway.balance().received()).orElse(0L)
                + flow.wal().map(WalFlow::rows).or(() -> flow.storage().map(StorageFlow::rows)).orElse(0L);
        return TenantBottleneckFinder.calm(flow, rows, rate);
    }

    private OptionalDouble secondsUntilFull() {
        return flow.wal().map(WalFlow::secondsUntilFull).orElse(OptionalDouble.empty());
    }

    private boolean stands(Alarm alarm) {
        return flow.alarms().containsKey(alarm.label());
    }

    /// A verdict whose sentence has no figures, and can therefore stand for its cause.
    private static Optional<FlowVerdict> verdict(Grade level, String sentence, @Nullable String stage) {
        return Optional.of(new FlowVerdict(level, sentence, sentence, stage));
    }
}
