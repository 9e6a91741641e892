package io.openwit.cli;

import io.openwit.base.model.BatchId;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.ExitCode;
import io.openwit.cli.client.AdminClient;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// `batch [ID]`.
@Command(
        name = "batch",
        description = "Asks an ingest node where a batch is: tenant, signal, rows, duplicates, state with times,"
                + " segment, offset, sources, and its state at each output. Without an id, lists the newest batches.")
final class BatchCommand extends AdminClientCommand {
    private static final int LISTED_BATCHES = 20;
    private static final String COLUMNS = "%-36s %-16s %-8s %8s %10s  %s";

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
        print("", admin.get("/api/batches/" + batch, Map.class), out());
        return ExitCode.DONE;
    }

    private void list(Listing newest) {
        printLine(COLUMNS.formatted("batch_id", "tenant", "signal", "rows", "duplicates", "state"));
        for (Listed batch : newest.batches()) {
            printLine(
                    COLUMNS.formatted(batch.batchId(), batch.tenant(), batch.signal(), batch.rows(), batch.duplicates(),
                            batch.state()));
        }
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
                default -> out.println(name + " ".repeat(Math.max(1, 24 - name.length())) + value);
            }
        });
    }
}
