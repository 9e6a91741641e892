package io.openwit.admin.console.verdict;

import com.google.common.collect.Maps;
import io.openwit.admin.console.verdict.FlowFigures.FollowerFlow;
import io.openwit.admin.console.verdict.FlowFigures.GatewayFlow;
import io.openwit.admin.console.verdict.FlowFigures.StorageFlow;
import io.openwit.metastore.MetastoreService;
import io.openwit.model.MemberState;
import io.openwit.telemetry.Alarm;
import io.openwit.wal.follower.FollowerDescription;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The figures that a node sends to the other members. They name no tenant, because gossip is not encrypted. Rates are
/// rows per second, and a stage that the node lacks is null.
///
/// Design note: `advice` is apart from `trouble`, because `trouble` can fail `cluster --check`, on which scripts wait.
///
/// @param trouble the node's verdict without its drain and most of its alarms; null if all is well
/// @param advice the node's verdict if it names a limit; null otherwise
/// @param sources the rate of each
/// @param kafkaLag the records of the node's partitions; null if it has none, or if their lag is unknown
/// @param delivery to storage, or to the outputs on a node without storage
/// @param gapRows at most this many rows lie in the gaps of the node's outputs; 0 if its report lacks the field
/// @param outputRows at most this many rows wait for any one output; 0 if its report lacks the field
public record FlowSummary(
        FlowPageResponse.@Nullable Judgement trouble, Map<String, Double> sources, int kafkaPartitions,
        @Nullable Long kafkaLag, @Nullable Double walRate, @Nullable Backlog delivery, @Nullable Backlog postgres,
        @Nullable Double storageRate, FlowPageResponse.@Nullable Judgement advice, long gapRows, long outputRows) {

    /// The acknowledged rows that a receiver does not have yet.
    ///
    /// @param upperBound whether `rows` also counts rows for other receivers
    /// @param failure the alarm that says why the receiver takes no rows
    public record Backlog(String receiver, boolean toStorage, long rows, boolean upperBound, double ageSeconds,
            double rate, @Nullable String failure) {
        /// Whether the rows are more than those on their way.
        public boolean isHeldUp() {
            return rows > 0 && (failure != null || ageSeconds >= BottleneckFinder.SLOW_SECONDS);
        }
    }

    /// @param enabledSources are listed also before their first row
    /// @param withoutTenants the verdict on these figures without their tenants
    static FlowSummary of(FlowFigures flow, FlowVerdict withoutTenants, List<String> enabledSources,
            int kafkaPartitions, long gapRows) {
        Map<String, Double> sources = new TreeMap<>();
        enabledSources.forEach(name -> sources.put(name, 0.0));
        flow.gateway().ifPresent(own -> own.sources().forEach((name, its) -> sources.put(name, its.rowsPerSecond())));
        FlowVerdict verdict = BottleneckFinder.withoutAdvice(new FlowFigures(MemberState.READY,
                flow.gateway().map(GatewayFlow::withoutTenants), flow.wal(), flow.followers(), flow.storage(),
                causesOfThrottling(flow), flow.tuning()));
        return new FlowSummary(
                verdict.level().compareTo(FlowVerdict.Grade.OK) > 0 ? verdict.briefJudgement() : null,
                sources, kafkaPartitions, flow.kafkaLag().map(Double::longValue).orElse(null),
                flow.wal().map(FlowFigures.WalFlow::rowsPerSecond).orElse(null),
                worst(flow, FollowerDescription.HANDOFF).or(() -> worst(flow, FollowerDescription.OUTPUT)).orElse(null),
                worst(flow, MetastoreService.PART.kind()).orElse(null),
                flow.storage().map(StorageFlow::rowsPerSecond).orElse(null),
                withoutTenants.advice().map(_ -> withoutTenants.judgement()).orElse(null), gapRows,
                flow.followers().stream().filter(its -> its.output().isPresent()).mapToLong(FollowerFlow::lagRows).max()
                        .orElse(0));
    }

    /// Without these alarms, the verdict would take an ingest node that is away for one that has no room.
    private static Map<String, String> causesOfThrottling(FlowFigures flow) {
        Set<Alarm> causes = Set.of(Alarm.NO_FREE_INGEST_NODE, Alarm.INGEST_NODE_UNREACHABLE);
        return Maps.filterKeys(flow.alarms(), name -> flow.isThrottling() && causes.contains(Alarm.ofName(name)));
    }

    private static Optional<Backlog> worst(FlowFigures flow, String kind) {
        List<FollowerFlow> all =
                flow.followers().stream().filter(its -> its.description().kind().equals(kind)).toList();
        boolean isUpperBound = all.size() > 1 || kind.equals(FollowerDescription.OUTPUT);
        return all.stream()
                .map(its -> new Backlog(its.description().receiver(), its.description().isToStorage(), its.lagRows(),
                        isUpperBound, its.ageSeconds(), its.rowsPerSecond(),
                        its.failure().map(failure -> failure.alarm().label()).orElse(null)))
                .max(Comparator.comparing(Backlog::isHeldUp).thenComparingLong(Backlog::rows));
    }
}
