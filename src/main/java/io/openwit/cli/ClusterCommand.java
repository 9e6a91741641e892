package io.openwit.cli;

import io.openwit.admin.api.ClusterPage;
import io.openwit.base.keys.HostPort;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.ExitCode;
import io.openwit.cli.client.AdminClient;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;

/// `cluster`.
@Command(
        name = "cluster",
        description = "Lists the cluster's nodes as one node sees them: roles, state, load, share of rows, alarms.")
final class ClusterCommand extends AdminClientCommand {
    static final String PATH = "/api/cluster";

    private static final String FORM = "%-16s %-38s %-10s %6s %8s %7s  %-21s  %s";

    @Override
    int run(AdminClient admin) throws CommandException, InterruptedException {
        ClusterPage.Members page = admin.get(PATH, ClusterPage.Members.class);
        PrintWriter out = out();
        out.println(FORM.formatted("node", "roles", "state", "used", "waiting", "share", "admin address", "alarms"));
        for (ClusterPage.Shown member : page.members()) {
            out.println(FORM.formatted(
                    member.node(),
                    String.join(",", member.roles()) + (member.node().equals(page.leader()) ? " (leads)" : ""),
                    member.state(),
                    member.usedPercent() + " %",
                    member.waiting(),
                    member.sharePercent() + " %",
                    adminAddress(member.doors()),
                    String.join(",", member.alarms().orElse(List.of()))).stripTrailing());
        }
        return ExitCode.DONE;
    }

    /// An address on loopback is the same on all machines, so it gets the name of its machine.
    static String adminAddress(Map<String, String> ports) {
        if (!(ports.get("admin") instanceof String admin)) {
            return "";
        }
        if (HostPort.isLoopback(HostPort.parse(admin).host()) && ports.get("gossip") instanceof String gossip) {
            String machine = HostPort.parse(gossip).host();
            return HostPort.isLoopback(machine) ? admin : admin + " on " + machine;
        }
        return admin;
    }
}
