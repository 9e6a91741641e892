package io.openwit.cli;

import io.openwit.admin.api.ClusterPage;
import io.openwit.admin.api.DeadLetterCount;
import io.openwit.admin.console.health.ClusterHealthPage;
import io.openwit.cli.client.AdminClient;
import io.openwit.model.MemberRole;
import io.openwit.process.CommandException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.Option;

/// The options that let `deadletter ls` and `deadletter redrive` reach all nodes, each of which keeps its own dead
/// letters.
///
/// The commands do not know a node that has been down for an hour, or that went down before all the others last
/// started.
final class DeadLetterNodesOptions {
    @Option(names = "--cluster",
            description = "Reaches all gateways and ingest nodes of the cluster, and exits with 0 only if all have"
                    + " finished.")
    boolean isCluster;

    @Option(names = "--also", paramLabel = "ADMIN_URL",
            description = "With --cluster, a further node: one outside the cluster, or at an address other than the one"
                    + " it announces. May be repeated.")
    private List<String> furtherUrls = List.of();

    @Option(names = "--without", paramLabel = "NAME",
            description = "With --cluster, skips a node that is gone. May be repeated.")
    private List<String> without = List.of();

    /// What the command does on one node.
    interface Step {
        void run(String node, AdminClient admin) throws CommandException, InterruptedException;
    }

    void check() throws CommandException {
        if (!isCluster && !(furtherUrls.isEmpty() && without.isEmpty())) {
            throw CommandException.usage("--also and --without need --cluster");
        }
    }

    /// Runs the step on one node after the other, also if it fails on some.
    ///
    /// @param isOfOutput whether only the nodes with a WAL count
    /// @return the nodes that were not reached, or on which the step has failed, each with the reason
    Map<String, String> forEachNode(AdminClientCommand command, AdminClient first, boolean isOfOutput, Step step)
            throws CommandException, InterruptedException {
        try (ClusterNodeFinder finder = new ClusterNodeFinder(command::connect)) {
            ClusterNodeFinder.Nodes nodes = finder.find(first, furtherUrls, without,
                    member -> keepsDeadLetters(member, isOfOutput) && !without.contains(member.node()));
            if (nodes.reached().isEmpty() && nodes.missing().isEmpty()) {
                throw CommandException.failed("this node knows no node that keeps dead letters; --also gives one");
            }
            for (Map.Entry<String, AdminClient> node : new TreeMap<>(nodes.reached()).entrySet()) {
                try {
                    step.run(node.getKey(), node.getValue());
                } catch (CommandException e) {
                    nodes.missing().put(node.getKey(), String.valueOf(e.getMessage()));
                }
            }
            return nodes.missing();
        }
    }

    /// One line for each other member that has dead letters, or may have some, as of its last report.
    static List<String> elsewhere(AdminClient admin, boolean isOfOutput) throws CommandException, InterruptedException {
        ClusterPage.Members page = admin.get(ClusterCommand.PATH, ClusterPage.Members.class);
        if (page.members().size() < 2) {
            return List.of();
        }
        return admin.get(ClusterCommand.PATH + "/health", ClusterHealthPage.Page.class).nodes().stream()
                .filter(node -> !node.member().node().equals(page.node())
                        && keepsDeadLetters(node.member(), isOfOutput))
                .filter(node -> !new DeadLetterCount(0, true).equals(node.deadLetters()))
                .map(node -> "node " + node.member().node() + (node.deadLetters() instanceof DeadLetterCount count
                        ? " has " + count.inWords() + (isOfOutput ? " of all kinds" : "")
                        : " may have dead letters"))
                .toList();
    }

    private static boolean keepsDeadLetters(ClusterPage.Shown member, boolean isOfOutput) {
        return member.roles().contains(MemberRole.INGEST.label())
                || !isOfOutput && member.roles().contains(MemberRole.GATEWAY.label());
    }
}
