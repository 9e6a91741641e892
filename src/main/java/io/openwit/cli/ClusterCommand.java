package io.openwit.cli;

import io.openwit.base.keys.HostPort;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.ExitCode;
import io.openwit.cli.client.AdminClient;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/// `cluster`.
@Command(
        name = "cluster",
        description = "Lists the members of the cluster as a node sees them: roles, state, load, share of the rows.")
final class ClusterCommand extends AdminCommand {
    static final String PATH = "/api/cluster";

    private static final String FORM = "%-16s %-38s %-10s %6s %8s %7s  %s%n";

    @Override
    int run(AdminClient admin) throws CommandException, InterruptedException {
        Map<String, @Nullable Object> page = admin.get(PATH);
        PrintWriter out = spec.commandLine().getOut();
        out.printf(FORM, "node", "roles", "state", "used", "waiting", "share", "admin address");
        for (Map<?, ?> member : members(page)) {
            boolean leads = member.get("node") != null && member.get("node").equals(page.get("leader"));
            out.printf(
                    FORM,
                    member.get("node"),
                    words(member.get("roles")) + (leads ? " (leads)" : ""),
                    member.get("state"),
                    member.get("used_percent") + " %",
                    member.get("waiting"),
                    member.get("share_percent") + " %",
                    member.get("doors") instanceof Map<?, ?> doors ? adminAddress(doors) : "");
        }
        return ExitCode.DONE;
    }

    /// An address on loopback is the same on all machines, so it gets the name of its machine.
    static String adminAddress(Map<?, ?> doors) {
        if (!(doors.get("admin") instanceof String admin)) {
            return "";
        }
        if (HostPort.isLoopback(HostPort.parse(admin).host()) && doors.get("gossip") instanceof String gossip) {
            String machine = HostPort.parse(gossip).host();
            return HostPort.isLoopback(machine) ? admin : admin + " on " + machine;
        }
        return admin;
    }

    private static String words(@Nullable Object roles) {
        return roles instanceof List<?> list
                ? list.stream().map(String::valueOf).collect(Collectors.joining(","))
                : String.valueOf(roles);
    }

    static List<Map<?, ?>> members(Map<String, @Nullable Object> page) {
        return page.get("members") instanceof List<?> list
                ? list.stream().<Map<?, ?>>map(member -> (Map<?, ?>) member).toList()
                : List.of();
    }
}
