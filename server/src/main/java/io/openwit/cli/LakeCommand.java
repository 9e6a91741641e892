package io.openwit.cli;

import io.openwit.admin.api.LakeForgetPage;
import io.openwit.admin.api.LakeImportPages.State;
import io.openwit.admin.api.LakeRepairPage;
import io.openwit.cli.client.AdminClient;
import io.openwit.cli.client.NodeProgressPoller;
import io.openwit.cli.terminal.ProgressBar;
import io.openwit.cli.terminal.ProgressBar.Unit;
import io.openwit.process.CommandException;
import io.openwit.process.ExitCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// The commands for the Iceberg tables of `lake.warehouse`.
@Command(
        name = "lake",
        description = "Works on the Iceberg tables of lake.warehouse.",
        subcommands = {LakeCommand.Import.class, LakeCommand.Repair.class, LakeCommand.Forget.class})
final class LakeCommand extends CommandGroup {

    /// `lake import`.
    @Command(
            name = "import",
            description = {
                "Moves the Parquet files of a running storage node into its lake, and deletes them on its disk.",
                "The node goes on if this command is interrupted. After a restart of the node, run the command again.",
                "No batch is imported twice, however often it runs. Exit code 1 if a file is damaged or stays behind.",
                "If two ingest nodes have sent the same rows to two storage nodes, the lake gets both copies."
            })
    static final class Import extends AdminClientCommand {

        private static final String PATH = "/api/lake/import";
        private static final NodeProgressPoller POLLING = new NodeProgressPoller(Duration.ofMillis(250), 0);
        /// Polls between two lines about the progress.
        private static final int POLLS_PER_LINE = 40;

        /// Whether the last page has named a failure.
        private boolean isWaiting;

        @Override
        int run(AdminClient admin) throws CommandException, InterruptedException {
            State page = admin.post(PATH, "", State.class);
            try (ProgressBar bar = openBar("importing", Unit.BYTES)) {
                page = POLLING.until(
                        page, () -> admin.get(PATH + "/state", State.class), (seen, polls) -> isOver(seen, polls, bar));
            }
            return report(page);
        }

        private boolean isOver(State page, int polls, ProgressBar bar) {
            if (!page.running()) {
                return true;
            }
            if (page.failure() != null && !isWaiting) {
                printLine("the import waits, and tries again: " + page.failure());
            }
            isWaiting = page.failure() != null;
            if (bar.isShown()) {
                bar.showLeft(page.bytesLeft());
            } else if (polls % POLLS_PER_LINE == 0) {
                printLine("importing: files moved: " + page.files() + ", left: " + page.filesLeft());
            }
            return false;
        }

        private int report(State page) throws CommandException {
            if (!page.finished()) {
                throw CommandException.failed("the node was restarted, which ends an import: run this command again");
            }
            printLine(String.format(Locale.ROOT, "moved into the lake: files: %,d, bytes: %,d, new rows: %,d",
                    page.files(), page.bytes(), page.rows()));
            List<String> faults = new ArrayList<>();
            page.refused().forEach(reason -> faults.add("stays on the disk: " + reason));
            if (page.damaged() instanceof String finding) {
                faults.add("damaged: " + finding);
            }
            if (page.failure() instanceof String failure) {
                faults.add("the import is not complete: " + failure);
            }
            faults.forEach(err()::println);
            if (!faults.isEmpty()) {
                return ExitCode.FAILED;
            }
            printLine("this node has no more files to import; other engines see the rows after the next commit");
            return ExitCode.DONE;
        }
    }

    /// `lake repair`.
    @Command(
            name = "repair",
            description = {
                "Repairs the lake after Postgres or the catalog was restored from an older copy (alarm lake-set-back).",
                "Any running storage node does the work for all, and no node needs a restart.",
                "Prints the time from which to restore the archives. Changes nothing if Postgres and the catalog are up"
                        + " to date.",
                "The node goes on if this command is interrupted. After a restart of the node, run the command again."
            })
    static final class Repair extends AdminClientCommand {

        @Override
        int run(AdminClient admin) throws CommandException, InterruptedException {
            LakeRepairPage page = admin.post("/api/lake/repair", "", LakeRepairPage.class);
            if (page.repaired()) {
                printLine("Postgres or the catalog was older than the lake: " + page.finding().orElse(""));
                page.registered().orElse(List.of())
                        .forEach(table -> printLine("the catalog has the newest version of " + table + " again"));
                printLine("repaired: files in the tables: " + page.tableFiles().orElse(0L)
                        + ", files for the next commit: " + page.keptFiles().orElse(0L) + "; all nodes go on");
            } else {
                printLine("the lake needs no repair, and nothing was changed");
            }
            if (page.restoreFrom() instanceof String time) {
                printLine("the tables lack rows; files whose record in Postgres is lost: " + page.lostFiles());
                printLine("run this for the DATA_DIR of each ingest node; no row is stored twice:");
                // Without --all, an endpoint gets only its own batches, and those of the others stay lost.
                printLine("  openwit archive restore DATA_DIR --from " + time
                        + " --endpoint grpc://HOST:FLIGHT_PORT --all");
            } else {
                printLine("the lake has lost no rows, so no archive needs to be restored");
            }
            return ExitCode.DONE;
        }
    }

    /// `lake forget`.
    @Command(
            name = "forget",
            description = {
                "Lets queries go on without a storage node that is gone for good.",
                "Queries then lack the rows that the node had not uploaded, until you restore them from the archive.",
                "Any running storage node does the work for all. A forgotten node that starts again is known again."
            })
    static final class Forget extends AdminClientCommand {
        @Parameters(paramLabel = "NODE", description = "Its node.id, as the error of a query gives it.")
        private String node = "";

        @Override
        int run(AdminClient admin) throws CommandException, InterruptedException {
            printLine("queries go on without " + admin.post("/api/lake/forget", node, LakeForgetPage.class).node());
            return ExitCode.DONE;
        }
    }
}
