package io.openwit.cluster.routing;

import io.openwit.cluster.routing.IngestNodeRouteUpdater.Connection;
import io.openwit.gateway.ClusterIngestNode;
import io.openwit.gateway.ClusterIngestNode.Claim;
import io.openwit.model.BatchHeader;
import io.openwit.model.Clocks;
import io.openwit.model.ClusterView;
import io.openwit.model.ClusterView.SeenMember;
import io.openwit.model.DuplicateLookup;
import io.openwit.model.KafkaRecordHolders;
import io.openwit.model.Member;
import io.openwit.model.MemberRole;
import io.openwit.model.MemberState;
import io.openwit.model.NodeId;
import io.openwit.model.RowMask;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Claims Kafka offsets at the ingest nodes that may have their records, including those that are down.
///
/// The thread `routing` calls [#onAnswer] and [#updateNodes]. The other methods are thread-safe.
///
/// A reader's claims end at the offset that was the partition's end at the assignment. They end earlier 24,000 offsets
/// after a record that no node has, because no reader runs further ahead of an unsettled record. The nodes keep claims
/// in memory only.
///
/// A reader has no list of such nodes in a new group, after a reset of the offsets, or if the list did not fit into the
/// commit. It then asks every ingest node, but does not wait for a standalone node that was stopped cleanly, or that
/// died before the reader's first start.
public final class KafkaOffsetClaimer {
    /// Limits one wait for the answers. The batch then asks again.
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /// A node that has been down for this long has only records that are committed or were taken over.
    private static final Duration RETENTION = Duration.ofMinutes(5);

    /// Further batches wait for their turn. Each claim may make a node's writer read its WAL, which delays its appends.
    private static final int MAX_CLAIMS_IN_FLIGHT = 16;

    private static final Duration ALARM_TIME = Duration.ofHours(1);

    private static final Logger LOG = Logger.getLogger(KafkaOffsetClaimer.class.getName());

    private final Clocks clocks;
    private final Telemetry telemetry;
    private final Semaphore turns = new Semaphore(MAX_CLAIMS_IN_FLIGHT, true);

    /// When each node answered last, or became known.
    private final Map<NodeId, Long> answeredNanos = new ConcurrentSkipListMap<>();

    /// Since when each drained node has been empty. Owned by the thread `routing`.
    private final Map<NodeId, Long> drainedNanos = new HashMap<>();

    /// The nodes that have answered, also before this start.
    private final Set<NodeId> reached = ConcurrentHashMap.newKeySet();

    /// The silent nodes for which the log says that records wait.
    private final Set<NodeId> logged = ConcurrentHashMap.newKeySet();

    private volatile List<Holder> holders = List.of();
    private volatile long alarmNanos;

    /// When the gateway last reached no node at all. Each node then has [ClusterIngestNode#CLAIM_LIMIT] to return.
    private volatile long cutOffNanos;

    /// @param connection null if the node is known not to answer
    /// @param mayReturn whether the node has been silent for so short a time that records wait for it
    /// @param hasStopped whether the node is also a gateway, and has stopped after it committed its records. Its
    ///     partitions always move then, so it only counts if a commit lists it
    private record Holder(NodeId node, @Nullable Connection connection, boolean mayReturn, boolean hasStopped) {
        boolean matters(KafkaRecordHolders asked) {
            return !hasStopped || !asked.isAnyNode();
        }

        boolean isAwaited(KafkaRecordHolders asked) {
            return mayReturn && matters(asked);
        }
    }

    KafkaOffsetClaimer(Clocks clocks, Telemetry telemetry) {
        this.clocks = clocks;
        this.telemetry = telemetry;
        cutOffNanos = clocks.monotonicNanos();
    }

    /// Adds the [#nodes] of the gateway's last start. Gossip does not name a node that died before this start.
    public void expect(List<String> nodes) {
        nodes.forEach(node -> onAnswer(new NodeId(node)));
    }

    public List<String> nodes() {
        return reached.stream().map(NodeId::value).sorted().toList();
    }

    void onAnswer(NodeId node) {
        answeredNanos.put(node, clocks.monotonicNanos());
        reached.add(node);
        logged.remove(node);
    }

    /// @param connections all that are open
    void updateNodes(ClusterView view, Map<NodeId, Connection> connections, Predicate<NodeId> isHung) {
        long now = clocks.monotonicNanos();
        view.members().stream()
                .filter(seen -> seen.alive() || clocks.wallNanos() - seen.lastSeenNanos() < RETENTION.toNanos() / 2)
                .map(SeenMember::member).filter(member -> member.roles().contains(MemberRole.INGEST))
                .forEach(member -> answeredNanos.putIfAbsent(member.node(), now));
        Set<NodeId> drained = view.members().stream().map(SeenMember::member).filter(its -> its.health().isDrained())
                .map(Member::node).collect(Collectors.toSet());
        drainedNanos.keySet().retainAll(drained);
        drained.forEach(node -> drainedNanos.putIfAbsent(node, now));
        List<Holder> found = new ArrayList<>();
        answeredNanos.forEach((node, since) -> {
            Connection connection = connections.get(node);
            Optional<SeenMember> seen = view.find(node);
            boolean answers = connection != null && connection.isConnected() && !isHung.test(node);
            // A node that has answered for so long since its drain has only committed records.
            boolean isRetired = !answers
                    && since - drainedNanos.getOrDefault(node, since) >= ClusterIngestNode.CLAIM_LIMIT.toNanos();
            if (isRetired || now - since >= RETENTION.toNanos() && seen.filter(SeenMember::alive).isEmpty()) {
                answeredNanos.remove(node);
                reached.remove(node);
                logged.remove(node);
            } else {
                boolean hasStopped = seen.map(SeenMember::member)
                        .filter(its -> its.state() == MemberState.LEAVING && its.roles().contains(MemberRole.GATEWAY))
                        .isPresent();
                boolean mayReturn = now - since < ClusterIngestNode.CLAIM_LIMIT.toNanos()
                        && (reached.contains(node) || connection == null || !connection.isMisconfigured());
                if (hasStopped) {
                    reached.remove(node);
                }
                found.add(new Holder(node, answers ? connection : null, mayReturn, hasStopped));
            }
        });
        holders = found;
        if (found.stream().allMatch(holder -> holder.connection == null)) {
            cutOffNanos = now;
            answeredNanos.replaceAll((_, _) -> now);
        }
        if (now - alarmNanos >= ALARM_TIME.toNanos()) {
            telemetry.alarms().clear(Alarm.KAFKA_DUPLICATES_POSSIBLE);
        }
    }

    /// As [ClusterIngestNode#inherit]. A listed node may have died before this gateway could learn of it.
    void inherit(KafkaRecordHolders listed) {
        listed.nodes().forEach(node -> answeredNanos.putIfAbsent(node, clocks.monotonicNanos()));
    }

    /// As [ClusterIngestNode#claim].
    ///
    /// The node that is to store the batch, `own`, is asked first. So of two gateways that claim at all nodes at the
    /// same time, at least one loses its claim at that node, or sees the rows of the other.
    Optional<Claim> claim(BatchHeader plain, Connection own, KafkaRecordHolders asked, boolean isWithinLimit) {
        clocks.awaitPermit(turns);
        try {
            return claimInTurn(plain, own, asked, isWithinLimit);
        } finally {
            turns.release();
        }
    }

    private Optional<Claim> claimInTurn(BatchHeader plain, Connection own, KafkaRecordHolders asked,
            boolean isWithinLimit) {
        boolean mayWait =
                isWithinLimit || clocks.monotonicNanos() - cutOffNanos < ClusterIngestNode.CLAIM_LIMIT.toNanos();
        List<Holder> all =
                holders.stream().filter(each -> asked.contains(each.node) || own.equals(each.connection)).toList();
        // Without its own node the batch cannot be stored, so it loses nothing by waiting.
        if (all.stream().noneMatch(holder -> own.equals(holder.connection)) || !hasHolders(asked, all)) {
            return Optional.empty();
        }
        for (Holder holder : all) {
            if (mayWait && holder.isAwaited(asked) && holder.connection == null) {
                if (logged.add(holder.node)) {
                    LOG.info("Kafka's records wait for an ingest node that may have them already: node=" + holder.node
                            + " limit_seconds=" + ClusterIngestNode.CLAIM_LIMIT.toSeconds());
                }
                return Optional.empty();
            }
        }
        BatchHeader header = plain.asClaim();
        List<Holder> silent = new ArrayList<>();
        Map<Boolean, List<Holder>> byOwn =
                all.stream().collect(Collectors.partitioningBy(each -> own.equals(each.connection)));
        RowMask known = lookUpAt(header, byOwn.getOrDefault(true, List.of()), silent)
                .union(lookUpAt(header, byOwn.getOrDefault(false, List.of()), silent));
        if (!silent.isEmpty() && known.count() < header.rows()) {
            if (mayWait && silent.stream().anyMatch(holder -> holder.isAwaited(asked))) {
                return Optional.empty();
            }
            report(header.rows() - known.count(), silent, asked);
        }
        return Optional.of(new Claim(known, silent.isEmpty()));
    }

    /// A node that [#inherit] has added becomes a [Holder] only with the next [#updateNodes].
    private boolean hasHolders(KafkaRecordHolders asked, List<Holder> found) {
        return asked.nodes().stream().filter(answeredNanos::containsKey)
                .allMatch(node -> found.stream().anyMatch(holder -> holder.node.equals(node)));
    }

    /// @param silent gets the nodes that do not answer
    private RowMask lookUpAt(BatchHeader header, List<Holder> nodes, List<Holder> silent) {
        long deadlineNanos = clocks.monotonicNanos() + TIMEOUT.toNanos();
        List<Future<Optional<RowMask>>> lookups = nodes.stream()
                .map(node -> node.connection == null ? DuplicateLookup.NO_ANSWER : node.connection.recognise(header))
                .toList();
        RowMask known = RowMask.NONE;
        for (int i = 0; i < nodes.size(); i++) {
            Optional<RowMask> answer = DuplicateLookup.await(lookups.get(i), deadlineNanos - clocks.monotonicNanos());
            known = known.union(answer.orElse(RowMask.NONE));
            if (answer.isEmpty()) {
                silent.add(nodes.get(i));
            }
        }
        return known;
    }

    private void report(int rows, List<Holder> silent, KafkaRecordHolders asked) {
        telemetry.metrics().possibleDuplicates.labelValues("node_not_asked").inc(rows);
        if (silent.stream().noneMatch(holder -> holder.matters(asked))) {
            return;
        }
        alarmNanos = clocks.monotonicNanos();
        telemetry.alarms().raise(Alarm.KAFKA_DUPLICATES_POSSIBLE, "records from Kafka may be stored twice, because"
                + " these ingest nodes have not said which they have: " + silent.stream().map(Holder::node).toList());
    }
}
