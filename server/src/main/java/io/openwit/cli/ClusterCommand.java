package io.openwit.cli;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toSet;

import io.openwit.admin.api.ClusterPage;
import io.openwit.admin.console.health.ClusterHealthPage;
import io.openwit.admin.console.health.KafkaLag;
import io.openwit.admin.console.verdict.FlowPageResponse.Judgement;
import io.openwit.admin.console.verdict.UnitFormat;
import io.openwit.cli.client.AdminClient;
import io.openwit.model.TextTable;
import io.openwit.process.CommandException;
import io.openwit.process.ExitCode;
import io.openwit.process.TerminalEscaper;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// `cluster`.
@Command(
        name = "cluster",
        description = "Lists the cluster's nodes as one node sees them: roles, state, load, share of the routing,"
                + " alarms. Then says whether all acknowledged rows are stored, what each node advises, how far Kafka"
                + " lags, which versions run, and what each alarm means.")
final class ClusterCommand extends AdminClientCommand {
    static final String PATH = "/api/cluster";

    @Option(names = "--check",
            description = "Exit with 1 unless the cluster is healthy: if rows wait, a node is lost, an alarm needs"
                    + " attention, or an ingest node's backlog is not known. The alarm config-differs does not count.")
    private boolean check;

    @Override
    int run(AdminClient admin) throws CommandException, InterruptedException {
        ClusterPage.Members page = admin.get(PATH, ClusterPage.Members.class);
        ClusterHealthPage.Page health = admin.get(PATH + "/health", ClusterHealthPage.Page.class);
        print(page, health.nodes().stream().filter(ClusterHealthPage.Node::slow).map(node -> node.member().node())
                .collect(toSet()));
        print(health);
        return !check || health.passesCheck() ? ExitCode.DONE : ExitCode.FAILED;
    }

    private void print(ClusterPage.Members page, Set<String> slow) {
        TextTable table = new TextTable().left("node", "roles", "state").right("used", "waiting", "share")
                .left("admin address", "alarms");
        for (ClusterPage.Shown member : page.members()) {
            table.add(
                    member.node(),
                    String.join(",", member.roles()) + (member.node().equals(page.leader()) ? " (leads)" : ""),
                    slow.contains(member.node()) && !member.alive() ? "slow" : member.state(),
                    member.usedPercent() + " %",
                    member.waiting(),
                    member.sharePercent() + " %",
                    member.adminAddress(),
                    String.join(",", member.alarms()));
        }
        table.takeLines().forEach(this::printLine);
    }

    private void print(ClusterHealthPage.Page health) {
        printLine("\n" + TerminalEscaper.line("[" + health.verdict().level() + "] " + health.verdict().sentence()));
        health.problems().stream().skip(1).forEach(each -> printLine("Also, " + TerminalEscaper.line(each.text())));
        for (ClusterHealthPage.Node node : health.nodes()) {
            if (!node.stale() && node.flow() != null && node.flow().advice() instanceof Judgement advice) {
                printLine(TerminalEscaper.line("Advice of " + node.member().node() + ": " + advice.sentence()));
            }
        }
        if (health.kafka() instanceof KafkaLag(Long lag)) {
            printLine("Kafka's lag is " + (lag == null ? "not known" : UnitFormat.about(lag, "record")) + ".");
        }
        Map<String, String> byVersion = health.nodes().stream().map(ClusterHealthPage.Node::member)
                .collect(groupingBy(ClusterPage.Shown::program, TreeMap::new,
                        mapping(ClusterPage.Shown::node, joining(", "))));
        byVersion.forEach((version, nodes) -> printLine(
                TerminalEscaper
                        .line("Version " + version + " is on " + (byVersion.size() == 1 ? "all nodes" : nodes) + ".")));
        health.alarms().forEach(alarm -> printLine(
                "\n" + TerminalEscaper.line(alarm.name() + ": " + alarm.meaning() + " Remedy: " + alarm.remedy())));
    }
}
