package io.openwit.admin.api;

import io.openwit.admin.AdminApi;
import io.openwit.base.model.ClusterView;
import io.openwit.base.model.ClusterView.Sighting;
import io.openwit.base.model.DrainOrder;
import io.openwit.base.model.Member;
import io.openwit.base.model.MemberRole;
import io.openwit.base.model.MemberState;
import io.openwit.base.model.NodeId;
import io.openwit.base.model.RoutingPlan;
import io.openwit.base.model.RoutingTable;
import io.openwit.cluster.Drain;
import io.openwit.cluster.control.ControlStore;
import io.openwit.cluster.control.Routing;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The cluster as this node sees it, and the commands that empty a node, for the admin address. Thread-safe.
///
/// @param node this node
/// @param view with this node in it
/// @param outOfReach the ingest nodes to which this standalone member sends no rows, whatever their state
/// @param store what the nodes with the same Postgres share; empty if this node has none
/// @param wake makes the control plane of this process look for a changed drain at once
public record ClusterPage(
        NodeId node,
        Supplier<ClusterView> view,
        Predicate<NodeId> outOfReach,
        Drain drain,
        Optional<ControlStore> store,
        Runnable wake,
        ArchiveSizes archives)
        implements
            AdminApi.Cluster {
    @Override
    public Map<String, @Nullable Object> page() {
        ClusterView seen = view.get();
        RoutingPlan plan = Routing.plan(seen);
        Optional<String> leader = seen.alive().stream()
                .filter(member -> plan.term() > 0 && member.plan().equals(plan))
                .map(member -> member.node().value())
                .findFirst();
        // Gateways may know more: they also avoid nodes that fail their requests.
        Map<NodeId, Routing.Fitness> usable = Routing.fitness(seen, plan, Set.of());
        usable.keySet().removeIf(outOfReach);
        List<String> working = Routing.table(usable).map(RoutingTable::nodes).orElse(List.of());
        List<Map<String, @Nullable Object>> members = new ArrayList<>();
        for (Sighting sighting : seen.members()) {
            boolean takesRows = working.contains(sighting.member().node().value());
            Map<String, @Nullable Object> member =
                    member(sighting, state(sighting, plan), takesRows ? 100.0 / working.size() : 0);
            List<String> awaited = sighting.member().node().equals(node) ? drain.waitsFor() : List.of();
            if (!awaited.isEmpty()) {
                member.put("waits_for", awaited);
            }
            members.add(member);
        }
        Map<String, @Nullable Object> page = new LinkedHashMap<>();
        page.put("node", node.value());
        page.put("leader", leader.orElse(null));
        page.put("term", plan.term());
        page.put("members", members);
        return page;
    }

    private static String state(Sighting sighting, RoutingPlan plan) {
        Member member = sighting.member();
        if (!sighting.alive()) {
            return member.state() == MemberState.LEAVING ? "stopped" : "lost";
        }
        if (member.state() == MemberState.DRAINING) {
            return member.waiting() == 0 ? "drained" : "draining";
        }
        if (member.state() != MemberState.READY) {
            return member.state().label();
        }
        if (plan.draining().contains(member.node())) {
            return "draining";
        }
        return plan.overloaded().contains(member.node()) ? "overloaded" : "ready";
    }

    private static Map<String, @Nullable Object> member(Sighting sighting, String state, double sharePercent) {
        Member member = sighting.member();
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("node", member.node().value());
        fields.put("roles", member.roles().stream().sorted().map(MemberRole::label).toList());
        fields.put("state", state);
        fields.put("alive", sighting.alive());
        fields.put("used_percent", Member.IDLE - member.capacity());
        fields.put("waiting", member.waiting());
        fields.put("share_percent", Math.round(sharePercent * 10) / 10.0);
        fields.put("heard", Instant.ofEpochSecond(0, sighting.heardNanos()).truncatedTo(ChronoUnit.SECONDS).toString());
        fields.put("doors", new TreeMap<>(member.doors()));
        fields.put("epoch", member.epoch());
        fields.put("program", member.program());
        return fields;
    }

    @Override
    public void drain(String name, boolean wanted) throws IOException {
        ClusterView seen = view.get();
        NodeId chosen = named(name);
        if (wanted || !isKnown(seen, chosen)) {
            check(seen, chosen);
        }
        if (chosen.equals(node)) {
            drain.command(wanted);
        } else if (store.isPresent()) {
            store.get().drain(chosen, wanted, DrainOrder.NONE);
        } else {
            throw new IllegalArgumentException(node + " can drain only itself: call this with --url of " + chosen
                    + ", of a control node or of an ingest node");
        }
        wake.run();
    }

    @Override
    public Map<String, @Nullable Object> archive(String name) throws IOException {
        return archives.of(named(name));
    }

    private NodeId named(String name) {
        return name.isBlank() ? node : new NodeId(name.strip());
    }

    /// A node that was drained and stopped is forgotten by the members, but not by Postgres.
    private boolean isKnown(ClusterView seen, NodeId chosen) throws IOException {
        return seen.find(chosen).isPresent() || store.isPresent() && store.get().orders().containsKey(chosen);
    }

    private static void check(ClusterView seen, NodeId chosen) {
        Member member = seen.find(chosen)
                .map(Sighting::member)
                .orElseThrow(() -> new IllegalArgumentException(
                        "no node " + chosen + " is known here; the cluster has " + names(seen)));
        if (!member.roles().contains(MemberRole.INGEST) && !member.roles().contains(MemberRole.GATEWAY)) {
            throw new IllegalArgumentException(chosen + " is neither an ingest node nor a gateway, so it has nothing to"
                    + " drain: it can be stopped at any time");
        }
    }

    private static String names(ClusterView seen) {
        return seen.members().stream().map(each -> each.member().node().value()).collect(Collectors.joining(", "));
    }
}
