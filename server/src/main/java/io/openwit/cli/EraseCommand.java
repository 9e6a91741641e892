package io.openwit.cli;

import io.openwit.cli.client.AdminClient;
import io.openwit.erase.ErasurePlace;
import io.openwit.model.TenantId;
import io.openwit.process.CommandException;
import io.openwit.process.ExitCode;
import java.io.Console;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// `erase`.
///
/// Design note: the command calls each node, because no store is read by all nodes, and only the command can say which
/// nodes it has not reached.
@Command(
        name = "erase",
        description = {
            "Erases a tenant permanently from storage, the archive, the dead letters, the WAL and Postgres.",
            "Asks first, showing what it would erase. Reaches all nodes of the cluster.",
            "The tenant's clients are throttled meanwhile, and the rows that they send afterwards are kept.",
            "Each node finishes a started erasure by itself, even after a crash.",
            "Exits with 0 only if all nodes have finished."
        })
final class EraseCommand extends AdminClientCommand {
    private static final long POLL_MILLIS = 100;
    private static final long RENEW_MILLIS = 1_000;

    /// The longest time for which the command keeps a tenant paused while another node's storage erases it.
    private static final Duration MAX_HOLD = Duration.ofMinutes(15);

    @Option(names = "--tenant", paramLabel = "T", required = true,
            description = "The exact name of the tenant. Upper and lower case differ.")
    private String name;

    @Option(names = "--yes", description = "Erases without asking. Needed without a terminal.")
    private boolean isConfirmed;

    @Option(names = "--status", description = "Erases nothing, and shows how far the last erasure has come.")
    private boolean isLooking;

    @Option(names = "--also", paramLabel = "ADMIN_URL",
            description = "A further node: one outside the cluster, or at an address other than the one it announces."
                    + " May be repeated.")
    private List<String> furtherUrls = List.of();

    @Option(names = "--without", paramLabel = "NAME",
            description = "Skips a node or Flight server that is gone, or was erased in another way. May be repeated.")
    private List<String> without = List.of();

    @Option(names = "--wait", paramLabel = "SECONDS", defaultValue = "60",
            description = "How long to wait for the nodes. Remote storage gets up to 15 minutes. Default:"
                    + " ${DEFAULT-VALUE}.")
    private int waitSeconds;

    @Override
    int run(AdminClient admin) throws CommandException, InterruptedException {
        TenantId tenant = tenant();
        try (ErasureNodeCoverage scope = new ErasureNodeCoverage(tenant, this::connect)) {
            scope.find(admin, furtherUrls, without);
            if (isLooking) {
                scope.refresh();
            } else {
                showPlan(scope);
                confirm();
                erase(scope);
            }
            return report(scope);
        }
    }

    private TenantId tenant() throws CommandException {
        try {
            return new TenantId(name);
        } catch (IllegalArgumentException e) {
            throw CommandException.usage("--tenant: " + e.getMessage() + "; it is no pattern", e);
        }
    }

    private void showPlan(ErasureNodeCoverage scope) {
        printLine("Tenant " + name + " has:");
        boolean isKnown = false;
        for (NodeErasureClient node : scope.nodes()) {
            for (Map.Entry<?, ?> place : node.plan().places().entrySet()) {
                if (place.getValue() != null) {
                    printLine("  " + node.name() + ": " + place.getKey() + ": " + place.getValue());
                    isKnown = true;
                }
            }
            for (String why : node.plan().turnedOff()) {
                printLine("  " + node.name() + ": out of reach: " + why);
                isKnown = true;
            }
        }
        if (!isKnown) {
            printLine("  nothing, unless its rows are only in a WAL. Check the name: upper and lower case differ.");
        }
        scope.missing().forEach((other, why) -> printLine("  " + other + ": out of reach: " + why));
    }

    private void confirm() throws CommandException {
        if (isConfirmed) {
            return;
        }
        Console terminal = System.console();
        if (terminal == null || !terminal.isTerminal()) {
            throw CommandException.usage("nothing was erased, because there is no terminal to ask on: add --yes");
        }
        String answer = terminal.readLine("This cannot be undone. Type the name of the tenant to erase it: ");
        if (answer == null || !answer.strip().equals(name)) {
            throw CommandException.failed("nothing was erased");
        }
    }

    /// With several nodes, all ingest nodes pause the tenant until each storage has deleted its files. Otherwise a
    /// storage would get later rows first and reject the order, or a former owner would take later rows for duplicates
    /// of erased ones.
    private void erase(ErasureNodeCoverage scope) throws InterruptedException {
        List<NodeErasureClient> held = new ArrayList<>();
        long began;
        try (ExecutorService holders = Executors.newVirtualThreadPerTaskExecutor()) {
            try {
                order(scope, node -> {
                    held.add(node);
                    holders.execute(() -> keepPaused(node));
                });
                began = System.nanoTime();
                await(scope, began + MAX_HOLD.toNanos(),
                        node -> held.isEmpty() || !node.answers() || !node.isErasing(ErasurePlace.STORAGE));
            } finally {
                holders.shutdownNow();
            }
        }
        for (NodeErasureClient node : held) {
            node.hold(false);
        }
        await(scope, began + TimeUnit.SECONDS.toNanos(waitSeconds), NodeErasureClient::hasDoneItsPart);
    }

    /// @param onHeld takes each node that has begun a pause for the other nodes
    private static void order(ErasureNodeCoverage scope, Consumer<NodeErasureClient> onHeld)
            throws InterruptedException {
        List<NodeErasureClient> nodes = scope.nodes();
        List<NodeErasureClient> ingestNodes = nodes.stream().filter(node -> node.has(ErasurePlace.WAL)).toList();
        String id = UUID.randomUUID().toString();
        for (NodeErasureClient node : nodes) {
            String cuts = ingestNodes.stream()
                    .map(each -> each.name() + each.cut().map(cut -> " " + cut).orElse(""))
                    .collect(Collectors.joining("\n"));
            boolean isHeld = nodes.size() > 1 && node.has(ErasurePlace.WAL);
            try {
                node.order(id, cuts, isHeld);
                if (isHeld) {
                    onHeld.accept(node);
                }
            } catch (CommandException e) {
                scope.lose(node, "it has not confirmed the order: " + e.getMessage());
                // The node may still make a cut, which no storage knows. `--status` must not take that for this order.
                id = node.has(ErasurePlace.WAL) ? UUID.randomUUID().toString() : id;
            }
        }
    }

    /// Runs on a thread for each node, so that no other node's delay ends the pause.
    private static void keepPaused(NodeErasureClient node) {
        try {
            for (long began = System.nanoTime(); System.nanoTime() - began < MAX_HOLD.toNanos();) {
                TimeUnit.MILLISECONDS.sleep(RENEW_MILLIS);
                node.hold(true);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt(); // the command ends the pause
        }
    }

    private static void await(ErasureNodeCoverage scope, long endNanos, Predicate<NodeErasureClient> isDone)
            throws InterruptedException {
        while (!scope.nodes().stream().allMatch(isDone) && System.nanoTime() - endNanos < 0) {
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            for (NodeErasureClient node : scope.nodes()) {
                if (!node.isFinished()) {
                    node.refresh();
                }
            }
        }
    }

    private int report(ErasureNodeCoverage scope) throws CommandException {
        List<NodeErasureClient> nodes = scope.nodes();
        nodes.forEach(node -> node.report().forEach(line -> printLine(node.name() + ": " + line)));
        scope.missing().forEach((other, why) -> printLine(other + ": NOT ERASED: " + why));
        List<String> beyond = new ArrayList<>(without);
        nodes.stream()
                .flatMap(node -> node.plan().outputs().stream())
                .distinct()
                .forEach(output -> beyond.add("the backend of output " + output));
        beyond.addAll(List.of("backups", "Kafka topics", "the tenant's name in logs, the audit file and metadata"));
        printLine("This command does not erase: " + String.join(", ", beyond) + ".");
        if (!scope.missing().isEmpty()) {
            throw CommandException.failed("tenant " + name + " is not erased on "
                    + String.join(", ", scope.missing().keySet()) + ": run the command again when it can reach them,"
                    + " which erases the tenant's later rows too; --without names one that is gone");
        }
        if (!nodes.stream().allMatch(NodeErasureClient::isFinished)) {
            throw CommandException.failed("tenant " + name + " is not erased yet; a node that has the order goes on by"
                    + " itself, and `openwit erase --tenant " + name + " --status` shows how far it has come");
        }
        printLine("Tenant " + name + " is erased on "
                + nodes.stream().map(NodeErasureClient::name).collect(Collectors.joining(", ")) + ".");
        return ExitCode.DONE;
    }
}
