package io.openwit.cli;

import io.openwit.cli.client.AdminClient;
import io.openwit.model.BatchId;
import io.openwit.model.TextTable;
import io.openwit.process.CommandException;
import io.openwit.process.ExitCode;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// `batch [ID]`.
@Command(
        name = "batch",
        description = "Asks an ingest node where a batch is: tenant, signal, rows, duplicates, state with times,"
                + " segment, offset, sources, its state at each output, and the id of its trace. Without an id, lists"
                + " the newest batches.")
final class BatchCommand extends AdminClientCommand {
    private static final int LISTED_BATCHES = 20;

    private record Listing(List<Listed> batches) {}

    private record Listed(String batchId, String tenant, String signal, long rows, long duplicates, String state) {}

    @Parameters(paramLabel = "ID", arity = "0..1", description = "As in the column batch_id: n1-5e0f93aa-3-8192.")
    private @Nullable String id;

    @Override
    int run(AdminClient admin) throws CommandException, InterruptedException {
        String wanted = id;
        if (wanted == null) {
            list(admin.get("/api/batches?limit=" + LISTED_BATCHES, Listing.class));
            return ExitCode.DONE;
        }
        BatchId batch = checked(() -> BatchId.parse(wanted));
        // The page is read as a map, so that the fields of a newer node are printed too.
        Map<?, ?> page = admin.get("/api/batches/" + batch, Map.class);
        print("", page.get("trace_id_on") instanceof String owner ? askOwner(admin, owner, batch).orElse(page) : page,
                out());
        return ExitCode.DONE;
    }

    /// Only the batch's own node knows the id of its trace.
    private Optional<Map<?, ?>> askOwner(AdminClient admin, String owner, BatchId batch) throws InterruptedException {
        try (ClusterNodeFinder finder = new ClusterNodeFinder(this::connect)) {
            AdminClient own =
                    finder.find(admin, List.of(), List.of(), member -> member.node().equals(owner)).reached()
                            .get(owner);
            return own == null ? Optional.empty() : Optional.of(own.get("/api/batches/" + batch, Map.class));
        } catch (CommandException e) {
            warn("node " + owner + " does not give the id of the batch's trace: " + e.getMessage());
            return Optional.empty();
        }
    }

    private void list(Listing newest) {
        TextTable table =
                new TextTable().left("batch_id", "tenant", "signal").right("rows", "duplicates").left("state");
        for (Listed batch : newest.batches()) {
            table.add(batch.batchId(), batch.tenant(), batch.signal(), batch.rows(), batch.duplicates(), batch.state());
        }
        table.takeLines().forEach(this::printLine);
    }

    private static void print(String prefix, Map<?, ?> fields, PrintWriter out) {
        fields.forEach((key, value) -> {
            String name = prefix + key;
            switch (value) {
                case null -> {
                }
                case Map<?, ?> nested -> print(name + ".", nested, out);
                case List<?> items when items.isEmpty() -> {
                }
                default -> out.println("%-23s %s".formatted(name, value));
            }
        });
    }
}
