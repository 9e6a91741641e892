package io.openwit.cli;

import io.openwit.base.process.CommandException;
import io.openwit.base.process.ExitCode;
import io.openwit.base.process.SystemClocks;
import io.openwit.cli.client.AdminClient;
import io.openwit.cli.terminal.ProgressBar;
import io.openwit.cli.terminal.ProgressBar.Unit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/// The commands for the Iceberg tables of `lake.warehouse`.
@Command(
        name = "lake",
        description = "Works on the Iceberg tables of lake.warehouse.",
        subcommands = {LakeCommand.Import.class, LakeRepairCommand.class})
final class LakeCommand extends CommandGroup {

    /// `lake import`.
    @Command(
            name = "import",
            description = {
                "Moves the Parquet files of a running storage node into its lake, and deletes them on its disk.",
                "The node goes on if this command is interrupted. After a restart of the node, run the command again.",
                "No row is stored twice, however often it runs. Exit code 1 if a file is damaged or stays behind."
            })
    static final class Import extends AdminCommand {

        private static final String PATH = "/api/lake/import";
        private static final long LOOK_MILLIS = 250;
        /// Looks between two lines about the progress.
        private static final int LOOKS_PER_LINE = 40;

        @Override
        int run(AdminClient admin) throws CommandException, InterruptedException {
            Map<String, @Nullable Object> page = admin.post(PATH, "");
            try (ProgressBar bar = ProgressBar.open(
                    spec.commandLine(), new SystemClocks(), "importing", Unit.BYTES)) {
                String shownFailure = "";
                for (int looks = 0; Boolean.TRUE.equals(page.get("running")); looks++) {
                    if (page.get("failure") instanceof String failure && shownFailure.isEmpty()) {
                        say("the import waits, and tries again: " + failure);
                    }
                    shownFailure = Objects.toString(page.get("failure"), "");
                    if (bar.isShown()) {
                        bar.showLeft(number(page, "bytes_left"));
                    } else if (looks % LOOKS_PER_LINE == 0) {
                        say("importing: files moved: " + number(page, "files")
                                + ", left: " + number(page, "files_left"));
                    }
                    TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
                    page = admin.get(PATH + "/state");
                }
            }
            return report(page);
        }

        private int report(Map<String, @Nullable Object> page) throws CommandException {
            if (!Boolean.TRUE.equals(page.get("finished"))) {
                throw CommandException.failed("the node was restarted, which ends an import: run this command again");
            }
            say(String.format(Locale.ROOT, "moved into the lake: files: %,d, bytes: %,d, new rows: %,d",
                    number(page, "files"), number(page, "bytes"), number(page, "rows")));
            List<String> faults = new ArrayList<>();
            if (page.get("refused") instanceof List<?> reasons) {
                reasons.forEach(reason -> faults.add("stays on the disk: " + reason));
            }
            if (page.get("damaged") instanceof String finding) {
                faults.add("damaged: " + finding);
            }
            if (page.get("failure") instanceof String failure) {
                faults.add("the import is not complete: " + failure);
            }
            faults.forEach(spec.commandLine().getErr()::println);
            if (!faults.isEmpty()) {
                return ExitCode.FAILED;
            }
            say("this node has no more files to import; other engines see the rows after the next commit");
            return ExitCode.DONE;
        }

        private static long number(Map<String, @Nullable Object> page, String name) {
            return page.get(name) instanceof Number number ? number.longValue() : 0;
        }

        private void say(String line) {
            spec.commandLine().getOut().println(line);
            spec.commandLine().getOut().flush();
        }
    }
}
