package io.openwit.cli;

import static io.openwit.cli.ClusterNodeFinder.HINT;

import io.openwit.admin.erase.ErasurePeers;
import io.openwit.cli.client.AdminClient;
import io.openwit.erase.ErasurePlace;
import io.openwit.model.MemberRole;
import io.openwit.model.TenantId;
import io.openwit.process.CommandException;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// The nodes that `erase` reaches, and the nodes and endpoints that may have rows of the tenant but are not reached.
///
/// An erasure is incomplete unless it reaches each node of the cluster other than control nodes, each node that has
/// ever sent rows to one of the storage nodes, each storage node or Flight server of the ingest nodes, and at least one
/// gateway and one ingest node.
final class ErasureNodeCoverage implements AutoCloseable {
    private final TenantId tenant;
    private final ClusterNodeFinder finder;
    private final Map<String, NodeErasureClient> reached = new LinkedHashMap<>();

    /// Why each node or endpoint is not reached, by the name that `--without` takes.
    private final Map<String, String> missing = new TreeMap<>();

    ErasureNodeCoverage(TenantId tenant, ClusterNodeFinder.Connector connector) {
        this.tenant = tenant;
        finder = new ClusterNodeFinder(connector);
    }

    /// Asks the given nodes, and the members of their clusters.
    ///
    /// @param without names that do not count as missing
    /// @throws CommandException a given node does not answer, or rejects the request
    void find(AdminClient first, List<String> furtherUrls, List<String> without)
            throws CommandException, InterruptedException {
        ClusterNodeFinder.Nodes nodes = finder.find(
                first, furtherUrls, without, member -> !List.of(MemberRole.CONTROL.label()).equals(member.roles()));
        missing.putAll(nodes.missing());
        add(new NodeErasureClient(first, tenant));
        for (Map.Entry<String, AdminClient> node : nodes.reached().entrySet()) {
            try {
                if (!reached.containsKey(node.getKey())) {
                    add(new NodeErasureClient(node.getValue(), tenant));
                }
            } catch (CommandException e) {
                missing.put(node.getKey(), String.valueOf(e.getMessage()));
            }
        }
        reached.values().forEach(this::noteNeighbours);
        noteRole(ErasurePlace.WAL, "ingest-nodes");
        noteRole(ErasurePlace.INPUT_LETTERS, "gateways");
        missing.keySet().removeAll(without);
    }

    private void add(NodeErasureClient node) {
        if (!node.plan().places().isEmpty()) {
            reached.put(node.name(), node);
        }
    }

    private void noteNeighbours(NodeErasureClient node) {
        for (String sender : node.plan().senders()) {
            if (!reached.containsKey(sender)) {
                missing.putIfAbsent(sender, "it has sent rows to " + node.name() + HINT);
            }
        }
        node.plan().cutOff().forEach(other -> missing.putIfAbsent(other, node.name() + " runs with --isolated"));
        for (ErasurePeers.Endpoint endpoint : node.plan().endpoints()) {
            if (endpoint.storage().filter(this::isReached).isEmpty()) {
                missing.putIfAbsent(endpoint.address(), "it stores rows of " + node.name()
                        + endpoint.problem().map(problem -> "; " + problem).orElse(HINT));
            }
        }
    }

    private boolean isReached(String storage) {
        return reached.values().stream().anyMatch(node -> storage.equals(node.plan().storage()));
    }

    /// Nodes without gossip do not know their gateways, and gateways do not name their ingest nodes.
    private void noteRole(ErasurePlace typical, String name) {
        if (reached.values().stream().noneMatch(node -> node.has(typical))) {
            missing.put(name, "none was reached; --also gives the admin address of each");
        }
    }

    /// In the order in which they get the order: a storage needs the cuts of the nodes that send to it.
    List<NodeErasureClient> nodes() {
        return reached.values().stream()
                .sorted(Comparator.comparing((NodeErasureClient node) -> node.has(ErasurePlace.STORAGE))
                        .thenComparing(node -> !node.has(ErasurePlace.WAL)))
                .toList();
    }

    Map<String, String> missing() {
        return missing;
    }

    /// Reads the state of each node. One that has finished an earlier erasure of the tenant, but has missed the last
    /// order, counts as missing.
    void refresh() throws InterruptedException {
        for (NodeErasureClient node : nodes()) {
            node.refresh();
        }
        List<NodeErasureClient> ordered = nodes().stream()
                .filter(node -> node.ordered().isPresent())
                .sorted(Comparator.comparing(node -> node.ordered().orElseThrow()))
                .toList();
        for (NodeErasureClient node : ordered) {
            NodeErasureClient last = ordered.getLast();
            if (!node.hasOrderOf(last)) {
                lose(node, "it has missed the order that " + last.name() + " got at " + last.ordered().orElseThrow());
            }
        }
    }

    /// Notes that a node has not confirmed the order.
    void lose(NodeErasureClient node, String why) {
        reached.remove(node.name());
        missing.put(node.name(), why);
    }

    @Override
    public void close() {
        finder.close();
    }
}
