package io.openwit.cli;

import io.openwit.admin.api.LakeRepairPage;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.ExitCode;
import io.openwit.cli.client.AdminClient;
import java.util.List;
import picocli.CommandLine.Command;

/// `lake repair`.
@Command(
        name = "repair",
        description = {
            "Repairs the lake's records in Postgres and its catalog after a restore from an older copy, which raises"
                    + " the alarm lake-set-back.",
            "Any running storage node does the work for all, and no node needs a restart.",
            "Names the time from which to restore the archives. If neither is older than the lake, it changes nothing.",
            "The node goes on if this command is interrupted. After a restart of the node, run the command again."
        })
final class LakeRepairCommand extends AdminCommand {

    @Override
    int run(AdminClient admin) throws CommandException, InterruptedException {
        LakeRepairPage page = admin.post("/api/lake/repair", "", LakeRepairPage.class);
        if (page.repaired()) {
            say("Postgres or the catalog was older than the lake: " + page.finding().orElse(""));
            page.registered().orElse(List.of())
                    .forEach(table -> say("the catalog has the newest version of " + table + " again"));
            say("repaired: files in the tables: " + page.tableFiles().orElse(0L) + ", files for the next commit: "
                    + page.keptFiles().orElse(0L) + "; all nodes go on");
        } else {
            say("the lake needs no repair, and nothing was changed");
        }
        if (page.restoreFrom() instanceof String time) {
            say("the tables lack rows; files whose record in Postgres is lost: " + page.lostFiles());
            say("run this for the DATA_DIR of each ingest node; no row is stored twice:");
            // Without --all, an endpoint gets only its own batches, and those of the others stay lost.
            say("  openwit archive restore DATA_DIR --from " + time
                    + " --endpoint grpc://HOST:FLIGHT_PORT --all");
        } else {
            say("the lake has lost no rows, so no archive needs to be restored");
        }
        return ExitCode.DONE;
    }
}
