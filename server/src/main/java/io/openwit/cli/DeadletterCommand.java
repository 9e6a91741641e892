package io.openwit.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.openwit.admin.AdminPageJson;
import io.openwit.admin.api.DeadLetterCount;
import io.openwit.admin.api.DeadLetterPages;
import io.openwit.cli.client.AdminClient;
import io.openwit.deadletter.RedriveResult;
import io.openwit.model.TextTable;
import io.openwit.process.CommandException;
import io.openwit.process.ExitCode;
import io.openwit.process.TerminalEscaper;
import java.io.PrintWriter;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `deadletter ls`, `deadletter show`, `deadletter redrive` and `deadletter set-aside`.
@Command(
        name = "deadletter",
        description = "Lists and shows batches, Kafka records and rows that were rejected for their content, and sends"
                + " them again.",
        subcommands = {
            DeadletterCommand.Ls.class,
            DeadletterCommand.Show.class,
            DeadletterCommand.Redrive.class,
            DeadletterCommand.SetAside.class
        })
final class DeadletterCommand extends CommandGroup {
    private static final Logger LOG = Logger.getLogger(DeadletterCommand.class.getName());
    private static final String PATH = "/api/deadletters";

    /// Limits the calls for one count, because new dead letters may keep coming.
    private static final int MAX_COUNTS = 32;

    /// What the commands read of `/api/deadletters/groups`.
    record Totals(boolean complete, long total, List<Group> groups) {
        String inWords() {
            return new DeadLetterCount(total, complete).inWords();
        }
    }

    record Group(long letters, @Nullable String topic, @Nullable String source, @Nullable String tenant,
            String reason) {}

    /// A command that can be limited to the dead letters of one output.
    abstract static class OutputSubcommand extends AdminClientCommand {
        @Option(names = "--output", paramLabel = "NAME", description = "Only for this output.")
        @Nullable
        String output;

        /// @param separator `?`, or `&` if the path has parameters already
        String narrowed(String path, char separator) {
            return output == null ? path : path + separator + "output=" + URLEncoder.encode(output, UTF_8);
        }

        /// Counts the dead letters. The node reads a limited number of files for each call.
        Totals count(AdminClient admin) throws CommandException, InterruptedException {
            Totals all = admin.get(PATH + "/groups", Totals.class);
            for (long before = 0, calls = 1; !all.complete && all.total > before && calls < MAX_COUNTS; calls++) {
                before = all.total;
                all = admin.get(PATH + "/groups", Totals.class);
            }
            List<Group> chosen = all.groups.stream()
                    .filter(group -> output == null || ("output:" + output).equals(group.source)).toList();
            long listed = chosen.stream().mapToLong(Group::letters).sum();
            return new Totals(all.complete, Math.max(listed, output == null ? all.total : 0), chosen);
        }
    }

    /// A command for one node, which names the others, or with `--cluster` for all.
    abstract static class NodesSubcommand extends OutputSubcommand {
        @Mixin
        DeadLetterNodesOptions nodes = new DeadLetterNodesOptions();

        /// @param node empty without `--cluster`
        /// @return whether the node has done all that was asked
        abstract boolean runOn(Optional<String> node, AdminClient admin) throws CommandException, InterruptedException;

        /// Prints the sum of all nodes that have finished.
        abstract void printSum();

        @Override
        int run(AdminClient admin) throws CommandException, InterruptedException {
            nodes.check();
            if (!nodes.isCluster) {
                try {
                    return runOn(Optional.empty(), admin) ? ExitCode.DONE : ExitCode.FAILED;
                } finally {
                    nameOtherNodes(admin);
                }
            }
            List<Boolean> results = new ArrayList<>();
            Map<String, String> missing = nodes.forEachNode(
                    this, admin, output != null, (node, its) -> results.add(runOn(Optional.of(node), its)));
            if (!results.isEmpty()) {
                printSum();
            }
            missing.forEach((node, why) -> printError(node + ": NOT FINISHED: " + why));
            if (!missing.isEmpty()) {
                throw CommandException.failed("dead letters may be left on " + String.join(", ", missing.keySet())
                        + ": mend the cause above and run the command again; --without names a node that is gone");
            }
            return results.contains(false) ? ExitCode.FAILED : ExitCode.DONE;
        }

        private void nameOtherNodes(AdminClient admin) throws InterruptedException {
            try {
                List<String> others = DeadLetterNodesOptions.elsewhere(admin, output != null);
                if (!others.isEmpty()) {
                    printError("\nThis was only one node; --cluster reaches all:\n  " + String.join("\n  ", others));
                }
            } catch (CommandException e) {
                LOG.log(Level.FINE, "the node does not name the other nodes", e);
            }
        }
    }

    /// `deadletter ls`.
    @Command(
            name = "ls",
            description = "Lists batches, Kafka records and rows, and why each was rejected. The newest of each kind"
                    + " come first. The totals by topic and reason follow on standard error, and so do the other nodes"
                    + " that have dead letters.")
    static final class Ls extends NodesSubcommand {
        @Option(names = "--limit", paramLabel = "N", defaultValue = "100",
                description = "Dead letters of each kind, 1 to 1000. Default: ${DEFAULT-VALUE}")
        private int limit;

        private DeadLetterCount sum = new DeadLetterCount(0, true);
        private @Nullable TextTable table;

        @Override
        boolean runOn(Optional<String> node, AdminClient admin) throws CommandException, InterruptedException {
            PrintWriter out = out();
            List<?> deadLetters =
                    admin.get(narrowed(PATH + "?limit=" + limit, '&'), DeadLetterPages.Listing.class).deadLetters();
            if (deadLetters.isEmpty()) {
                if (node.isEmpty()) {
                    printLine("there are no dead letters");
                }
                return true;
            }
            if (table == null) {
                table = (node.isEmpty() ? new TextTable() : new TextTable().left("node"))
                        .left("id", "tenant", "signal").right("rows").left("at", "place: reason");
            }
            for (Object deadLetter : deadLetters) {
                Line of = AdminPageJson.as(Line.class, deadLetter);
                String why =
                        of.output.map(name -> "output " + name + " at ").orElse("") + of.place() + ": " + of.reason;
                table.add(Stream.concat(node.stream(),
                        Stream.of(known(of.id), known(of.tenant), known(of.signal), known(of.rows), known(of.at), why))
                        .toArray());
            }
            table.takeLines().forEach(out::println);
            out.flush();
            // Scripts take each line of the standard output for a dead letter.
            Totals totals = count(admin);
            err().printf("%n%s %s:%n", totals.inWords(), node.map(name -> "on " + name).orElse("in all"));
            for (Group group : totals.groups) {
                err().printf("%,10d  %s: %s (tenant %s)%n", group.letters,
                        group.topic == null ? known(group.source) : "topic " + group.topic, group.reason,
                        known(group.tenant));
            }
            err().flush();
            sum = new DeadLetterCount(sum.letters() + totals.total, sum.complete() && totals.complete);
            return true;
        }

        @Override
        void printSum() {
            printError("\n" + sum.inWords() + " in all");
        }

        /// What is printed of the dead letters of all kinds. A damaged dead letter may lack fields.
        private record Line(
                String id, @Nullable String tenant, @Nullable String signal, @Nullable Long rows, @Nullable String at,
                Optional<String> output, @Nullable String topic, long partition, long offset,
                Optional<String> endpoint, @Nullable String source, String reason) {
            /// The Kafka record, the endpoint that rejected the batch, or the source that rejected the rows.
            String place() {
                return topic != null ? topic + "/" + partition + " offset " + offset : endpoint.orElse(known(source));
            }
        }

        private static String known(@Nullable Object value) {
            return Objects.toString(value, "?");
        }
    }

    /// `deadletter show`.
    @Command(
            name = "show",
            description = "Prints one dead letter as lines of JSON: the rows of a batch or request as OTLP, or a record"
                    + " with key, headers and value.")
    static final class Show extends OutputSubcommand {
        @Parameters(paramLabel = "ID", description = "An id from `deadletter ls`, or a batch for all its dead letters.")
        private String id;

        @Override
        int run(AdminClient admin) throws CommandException, InterruptedException {
            admin.copy(narrowed(PATH + "/" + id, '?'), TerminalEscaper.filtered(System.out));
            return ExitCode.DONE;
        }
    }

    /// `deadletter redrive`.
    @Command(
            name = "redrive",
            description = "Resends dead letters and waits for the answers: batches go to storage or their output,"
                    + " records and rows to the gateway. Storage does not store accepted rows twice, but an OTLP output"
                    + " may get them twice if an answer is lost or the node is killed.")
    static final class Redrive extends NodesSubcommand {
        private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(2);

        @Parameters(paramLabel = "ID", arity = "0..*",
                description = "Ids from `deadletter ls`, or batches for all their dead letters. Default: all.")
        private @Nullable List<String> ids;

        private RedriveResult sum = RedriveResult.NONE;

        @Override
        int run(AdminClient admin) throws CommandException, InterruptedException {
            if (nodes.isCluster && ids != null) {
                throw CommandException.usage("--cluster takes no ids, because an id names another dead letter on each"
                        + " node: give the node's --url instead");
            }
            return super.run(admin);
        }

        @Override
        boolean runOn(Optional<String> node, AdminClient admin) throws CommandException, InterruptedException {
            String prefix = node.map(name -> name + ": ").orElse("");
            String chosen = String.join("\n", requireNonNullElse(ids, List.<String>of()));
            Thread progress = Thread.ofVirtual().start(() -> printProgress(prefix, admin));
            RedriveResult result;
            try {
                result = admin.post(narrowed(PATH + "/redrive", '?'), chosen, RedriveResult.class);
            } finally {
                progress.interrupt();
                progress.join();
            }
            result.reasons().forEach(reason -> printError(prefix + reason));
            printLine(prefix + inWords(result));
            sum = sum.plus(result);
            // A `partial_success` leaves no dead letter, but a reason.
            return result.refused() == 0 && result.reasons().isEmpty();
        }

        @Override
        void printSum() {
            printLine(inWords(sum));
        }

        private static String inWords(RedriveResult result) {
            return result.stored() + " stored, " + result.refused() + " refused";
        }

        private void printProgress(String prefix, AdminClient admin) {
            try {
                while (true) {
                    Thread.sleep(PROGRESS_INTERVAL);
                    err().println(prefix + "sending; the node still has " + count(admin).inWords());
                }
            } catch (InterruptedException | CommandException _) {
                // The redrive has ended, or reports the node's failure itself.
            }
        }
    }

    /// `deadletter set-aside`.
    @Command(
            name = "set-aside",
            description = "Makes a batch a dead letter for storage and each output that has not yet taken it. Only"
                    + " `deadletter redrive` sends it again.")
    static final class SetAside extends OutputSubcommand {
        @Parameters(paramLabel = "ID", description = "The batch that alarm batch-refused or output-failing names.")
        private String id;

        @Override
        int run(AdminClient admin) throws CommandException, InterruptedException {
            DeadLetterPages.Moved moved =
                    admin.post(narrowed(PATH + "/set-aside", '?'), id, DeadLetterPages.Moved.class);
            moved.letters().orElse(List.of(id)).forEach(deadLetter -> printLine(deadLetter + " is a dead letter"));
            return ExitCode.DONE;
        }
    }
}
