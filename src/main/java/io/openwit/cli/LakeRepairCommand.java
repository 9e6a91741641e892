package io.openwit.cli;

import io.openwit.base.process.CommandException;
import io.openwit.base.process.ExitCode;
import io.openwit.cli.client.AdminClient;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/// `lake repair`.
@Command(
        name = "repair",
        description = {
            "Repairs the ledger and the catalog after Postgres was restored, which raises the alarm lake-set-back.",
            "Any running storage node does the work for all, and no node needs a restart.",
            "Names the time from which to restore the archives. If the lake is not set back, it changes nothing.",
            "The node goes on if this command is interrupted. After a restart of the node, run the command again."
        })
final class LakeRepairCommand extends AdminCommand {

    @Override
    int run(AdminClient admin) throws CommandException, InterruptedException {
        Map<String, @Nullable Object> page = admin.post("/api/lake/repair", "");
        PrintWriter out = spec.commandLine().getOut();
        if (Boolean.TRUE.equals(page.get("repaired"))) {
            out.println("the lake was set back: " + page.get("finding"));
            if (page.get("registered") instanceof List<?> tables) {
                tables.forEach(table -> out.println("the catalog has the newest version of " + table + " again"));
            }
            out.println("repaired: files in the tables: " + page.get("table_files") + ", files for the next commit: "
                    + page.get("kept_files") + "; all nodes go on");
        } else {
            out.println("the lake is not set back, and nothing was changed");
        }
        if (page.get("restore_from") instanceof String time) {
            out.println("the tables lack rows; files whose publish is lost: " + page.get("lost_files"));
            out.println("run this for the DATA_DIR of each ingest node; no row is stored twice:");
            // Without --all, an endpoint gets only its own batches, and those of the others stay lost.
            out.println("  openwit archive restore DATA_DIR --from " + time
                    + " --endpoint grpc://HOST:FLIGHT_PORT --all");
        } else {
            out.println("no published rows are lost, so no archive must be restored");
        }
        out.flush();
        return ExitCode.DONE;
    }
}
