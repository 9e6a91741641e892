package io.openwit.cli;

import io.openwit.admin.api.ClusterPage;
import io.openwit.admin.erase.ErasurePeers;
import io.openwit.base.erase.ErasurePlace;
import io.openwit.base.keys.ConfigException;
import io.openwit.base.keys.HostPort;
import io.openwit.base.model.MemberRole;
import io.openwit.base.model.TenantId;
import io.openwit.base.net.UrlHostParser;
import io.openwit.base.process.CommandException;
import io.openwit.cli.client.AdminClient;
import java.net.URI;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/// The nodes that `erase` reaches, and the nodes and endpoints that may have rows of the tenant but are not reached.
final class ErasureNodeCoverage implements AutoCloseable {
    private static final String HINT = "; --also gives its admin address";

    private final TenantId tenant;
    private final Connector connector;
    private final List<AdminClient> opened = new ArrayList<>();
    private final Map<String, NodeErasureClient> reached = new LinkedHashMap<>();

    /// Why each node or endpoint is not reached, by the name that `--without` takes.
    private final Map<String, String> missing = new TreeMap<>();

    /// Opens a client for an admin address.
    interface Connector {
        AdminClient connect(String url) throws CommandException, ConfigException;
    }

    ErasureNodeCoverage(TenantId tenant, Connector connector) {
        this.tenant = tenant;
        this.connector = connector;
    }

    /// Asks the given nodes, and the members of their clusters.
    ///
    /// @param without names that do not count as missing
    /// @throws CommandException a given node does not answer, or rejects the request
    void find(AdminClient first, List<String> furtherUrls, List<String> without)
            throws CommandException, InterruptedException {
        List<AdminClient> given = new ArrayList<>(List.of(first));
        for (String url : furtherUrls) {
            given.add(open(url));
        }
        for (AdminClient admin : given) {
            add(new NodeErasureClient(admin, tenant));
        }
        for (AdminClient admin : given) {
            for (ClusterPage.Shown member : admin.get(ClusterCommand.PATH, ClusterPage.Members.class).members()) {
                String name = member.node();
                boolean hasData = !List.of(MemberRole.CONTROL.label()).equals(member.roles());
                if (hasData && !reached.containsKey(name) && !missing.containsKey(name) && !without.contains(name)) {
                    reach(name, member, admin.url());
                }
            }
        }
        reached.values().forEach(this::noteNeighbours);
        noteRole(ErasurePlace.WAL, "ingest-nodes");
        noteRole(ErasurePlace.INPUT_LETTERS, "gateways");
        missing.keySet().removeAll(without);
    }

    private AdminClient open(String url) throws CommandException {
        try {
            opened.add(connector.connect(url));
            return opened.getLast();
        } catch (ConfigException e) {
            throw CommandException.usage(String.valueOf(e.getMessage()), e);
        }
    }

    private void add(NodeErasureClient node) {
        if (!node.plan().places().isEmpty()) {
            reached.putIfAbsent(node.name(), node);
        }
    }

    /// @param listing the admin address of the node that knows the member
    private void reach(String name, ClusterPage.Shown member, URI listing) throws InterruptedException {
        String address = member.doors().get("admin");
        if (!member.alive() || address == null) {
            missing.put(name, "it is " + member.state());
            return;
        }
        // The token must not go to whatever listens on that port of this machine.
        if (HostPort.isLoopback(HostPort.parse(address).host())
                && !HostPort.isLoopback(Objects.requireNonNull(UrlHostParser.of(listing)))) {
            missing.put(name, "its admin port listens only on its own machine" + HINT);
            return;
        }
        try {
            NodeErasureClient node = new NodeErasureClient(open(listing.getScheme() + "://" + address), tenant);
            if (name.equals(node.name())) {
                add(node);
            } else {
                missing.put(name, "the node at its admin address " + address + " is " + node.name() + HINT);
            }
        } catch (CommandException e) {
            missing.put(name, e.getMessage() + HINT);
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
        opened.forEach(AdminClient::close);
    }
}
