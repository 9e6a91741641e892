package io.openwit.cli;

import io.openwit.base.model.BatchId;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.ExitCode;
import io.openwit.cli.client.AdminClient;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// `batch ID`.
@Command(
        name = "batch",
        description = "Asks an ingest node where a batch is: tenant, signal, rows, duplicates, state with times,"
                + " segment, offset, sources, and its state at each output.")
final class BatchCommand extends AdminClientCommand {
    @Parameters(paramLabel = "ID", description = "As in the column batch_id: n1-5e0f93aa-3-8192.")
    private String id;

    @Override
    int run(AdminClient admin) throws CommandException, InterruptedException {
        BatchId batch = checked(() -> BatchId.parse(id));
        // The page is read as a map, so that the fields of a newer node are printed too.
        print("", admin.get("/api/batches/" + batch, Map.class), out());
        return ExitCode.DONE;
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
